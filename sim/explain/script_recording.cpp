// The parts of Recorder for plans with a script.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "sim/explain/recorder.h"
#include "sim/explain/words.h"

namespace drumlin::sim {

void Recorder::on_action(std::string_view verb, uint32_t node, Duration length,
                         std::string_view words) {
  if (!over_) faults.add({now(), text("action"), node, to_ms(length), text(words), text(verb)});
}

// Each request gets the first client that is free, so that requests do not overlap in the diagram.
void Recorder::on_script_request(uint32_t node, std::string_view words) {
  uint32_t client = 0;
  while (asked_.contains(client))
    ++client;
  asked_[client] = requests.rows();
  requests.add({now(), -1, client, node, text(words), -1, 0, 0, text("")});
}

void Recorder::on_script_answer(size_t request, int status, std::string_view words,
                                std::string_view wrong) {
  asked_.erase(static_cast<uint32_t>(requests.cell(request, 2)));
  requests.cell(request, 1) = now() - requests.cell(request, 0);
  requests.cell(request, 6) = status;
  requests.cell(request, 8) = text(words);
  if (!wrong.empty()) wrong_answers.add({now(), static_cast<int64_t>(request), text(wrong)});
}

void Recorder::on_log(std::string_view line) {
  constexpr std::string_view kOfStandby = "site 1: ";
  const uint32_t site = line.starts_with(kOfStandby) ? 1 : 0;
  boost::json::error_code error;
  const boost::json::value all = boost::json::parse(line.substr(site * kOfStandby.size()), error);
  if (error || over_) return;
  const auto field = [&](std::string_view name) -> std::string_view {
    const boost::json::value* const found = all.as_object().if_contains(name);
    return found != nullptr && found->is_string() ? found->get_string().subview() : "";
  };
  const boost::json::value* const node = all.as_object().if_contains("node");
  if (node == nullptr || !node->is_number()) return;
  const int64_t number = node_number(site, node->to_number<uint64_t>());
  // Nodes repeat a warning at each attempt.
  constexpr int64_t kRepeatAfterMicros = 10'000'000;
  int64_t& next = next_warnings_[{number, text(field("msg"))}];
  if (now() < next) return;
  next = now() + kRepeatAfterMicros;
  const std::string_view why = field("why");
  note(static_cast<uint64_t>(number),
       shortened(fmt::format("node {} logs: {}{}{}", number, field("msg"), why.empty() ? "" : ": ",
                             why)));
}

}  // namespace drumlin::sim
