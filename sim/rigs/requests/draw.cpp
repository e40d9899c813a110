// A schedule uses a few kinds of requests of one topic, on one or two names, so that they meet.
#include "sim/rigs/requests/draw.h"

#include <fmt/format.h>

#include <algorithm>

#include "sim/rigs/requests/topics.h"

namespace drumlin::sim::requests {
namespace {

// Replaces each ⟨a|b|…⟩ by one of its choices. They may nest.
std::string with_choices(Rng& rng, std::string text) {
  constexpr std::string_view kOpening = "⟨";
  constexpr std::string_view kClosing = "⟩";
  for (size_t closing = 0; (closing = text.find(kClosing)) != std::string::npos;) {
    const size_t opening = text.rfind(kOpening, closing);
    std::vector<std::string> choices(1);
    for (size_t at = opening + kOpening.size(); at < closing; ++at) {
      if (text[at] == '|') {
        choices.emplace_back();
      } else {
        choices.back() += text[at];
      }
    }
    text.replace(opening, closing + kClosing.size() - opening, rng.pick(choices));
  }
  return text;
}

std::string draw_trap(Rng& rng) {
  const uint64_t skip = rng.chance(1, 6) ? rng.below(12) : rng.below(3);
  const std::string how = rng.chance(1, 6) ? "⟨lose|late⟩ ⟨request|reply⟩"
                                           : "hold ⟨request|request|request|entry|reply⟩";
  return fmt::format("{} {}", how, skip);
}

}  // namespace

Schedule draw_schedule(Rng rng) {
  const Topic& topic = rng.pick(topics());
  const uint64_t shards = rng.between(1, 3);
  Schedule out;
  const auto add = [&](const std::string& line) { out.push_back(with_choices(rng, line)); };
  add(fmt::format("requests {} ⟨1|4|4⟩", shards));
  for (const std::string_view line : topic.beginning)
    add(std::string(line));
  std::vector<Form> forms = topic.forms;
  rng.shuffle(forms);
  forms.resize(std::min<size_t>(forms.size(), rng.between(3, 8)));
  const auto add_fault = [&] { add(fmt::format("⟨restart|leader {}⟩ ⟨1|2⟩", rng.below(shards))); };
  const auto add_request = [&](const Form& form) { add("ask ⟨1|2⟩ " + std::string(form.text)); };
  for (const size_t length = out.size() + 24; out.size() < length;) {
    // A request from the whole topic now and then brings back what the few others have deleted.
    const Form& form = rng.pick(rng.chance(1, 5) ? topic.forms : forms);
    if (!form.is_atomic || rng.chance(2, 5)) {
      add_request(form);
      if (rng.chance(1, 12)) add_fault();
      continue;
    }
    add(fmt::format("begin ⟨1|2⟩ {} {}", draw_trap(rng), form.text));
    for (uint64_t others = rng.chance(1, 3) ? 2 : 1; others > 0; --others) {
      if (const Form& other = rng.pick(forms); other.is_atomic) add_request(other);
    }
    if (rng.chance(1, 10)) add_fault();
    add("end");
  }
  return out;
}

}  // namespace drumlin::sim::requests
