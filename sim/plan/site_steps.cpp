#include "sim/plan/site_steps.h"

#include <algorithm>
#include <array>
#include <span>
#include <vector>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

using StepWords = std::span<const std::string_view>;

// Each in the order of its enumeration.
constexpr std::array<std::string_view, 14> kStepNames = {
    "run",    "await", "settle", "follow", "enrol", "switch", "promote",
    "verify", "hasty", "link",   "remote", "skew",  "aim",    "drill"};
constexpr std::array<std::string_view, 10> kSiteDrillNames = {
    "rot",         "remove_tier", "fork",    "abandon",  "delete_bucket",
    "lose_copies", "damage_tier", "restore", "describe", "compare"};
constexpr std::array<std::string_view, 6> kNodeFaultNames = {"kill",  "power",   "stop",
                                                             "pause", "isolate", "depose"};
constexpr std::array<std::string_view, 5> kLinkFaultNames = {"down", "one_way", "silent", "reset",
                                                             "slow"};
constexpr std::array<std::string_view, 6> kRemoteFaultNames = {"down",    "hang",    "lossy",
                                                               "refuses", "garbles", "slow"};

template <typename Enum>
bool read_name(std::string_view word, StepWords names, Enum& out) {
  const auto found = std::ranges::find(names, word);
  if (found != names.end()) out = static_cast<Enum>(found - names.begin());
  return found != names.end();
}

bool read_number(std::string_view word, uint32_t max, uint32_t& out) {
  const uint64_t number = parse_unsigned(word).value_or(UINT64_MAX);
  out = static_cast<uint32_t>(number);
  return number <= max;
}

bool read_length(std::string_view word, Duration& out) {
  uint32_t ms = 0;
  if (!read_number(word, 3'600'000, ms)) return false;
  out = std::chrono::milliseconds(ms);
  return true;
}

bool read_aim(StepWords words, SiteStep& step) {
  step.hasty = words.size() == 5 && words[4] == "hasty";
  if (words.size() != (step.hasty ? 5 : 4)) return false;
  step.probe = words[0];
  return read_number(words[1], UINT32_MAX, step.skip) && read_length(words[2], step.length) &&
         (words[3] == "down" || read_name(words[3], kNodeFaultNames, step.of_node.emplace()));
}

bool read_skew(StepWords words, SiteStep& step) {
  const bool behind = words.size() == 3 && words[2] == "behind";
  if (words.size() != (behind ? 3 : 2) || !read_length(words[1], step.length)) return false;
  if (behind) step.length = -step.length;
  return read_number(words[0], 1, step.site);
}

// `words`: those after the step's name.
bool read_arguments(StepWords words, SiteStep& step) {
  using Kind = SiteStep::Kind;
  switch (step.kind) {
    case Kind::kRun:
    case Kind::kAwait:
      return words.size() == 1 && read_length(words[0], step.length);
    case Kind::kLink:
      return words.size() == 2 && read_name(words[0], kLinkFaultNames, step.of_link) &&
             read_length(words[1], step.length);
    case Kind::kRemote:
      return words.size() == 2 && read_name(words[0], kRemoteFaultNames, step.of_remotes) &&
             read_length(words[1], step.length);
    case Kind::kSkew:
      return read_skew(words, step);
    case Kind::kAim:
      return read_aim(words, step);
    case Kind::kDrill:
      return words.size() == 1 && read_name(words[0], kSiteDrillNames, step.drill);
    case Kind::kNodeFault:
      return words.size() == 3 && read_number(words[0], 1, step.site) &&
             read_number(words[1], 16, step.node) && read_length(words[2], step.length) &&
             (step.of_node != NodeFault::kStop || step.length == Duration(0));
    default:
      return words.empty();
  }
}

}  // namespace

std::optional<SiteStep> SiteStep::parse(std::string_view line) {
  const std::vector<std::string_view> words = split(line, ' ');
  if (words.empty()) return std::nullopt;
  SiteStep step;
  if (!read_name(words[0], kStepNames, step.kind)) {
    step.kind = Kind::kNodeFault;
    if (!read_name(words[0], kNodeFaultNames, step.of_node.emplace())) return std::nullopt;
  }
  return read_arguments(StepWords(words).subspan(1), step) ? std::optional(step) : std::nullopt;
}

}  // namespace drumlin::sim
