#include "sim/rigs/requests/state.h"

#include <fmt/format.h>

#include <algorithm>

namespace drumlin::sim::requests {

State::State(Service& service, NodeId node, const Watched& watched) {
  for (const std::string& bucket : watched.buckets)
    add_versions(service, node, bucket);
  for (const std::string& text : watched.requests)
    lines_.push_back(text + ": " + service.ask(node, Request::parse(text)).essence(&versions_));
}

void State::add_versions(Service& service, NodeId node, const std::string& bucket) {
  constexpr std::string_view kOpening = "<Version>";
  const Answer list = service.ask(node, {"GET", fmt::format("/{}?versions", bucket)});
  lines_.push_back(fmt::format("versions of {}: {}", bucket, list.essence(&versions_)));
  for (size_t at = 0; (at = list.body.find(kOpening, at)) != std::string::npos; ++at) {
    const std::string_view entry = std::string_view(list.body).substr(at);
    const std::string_view key = between(entry, "<Key>", "<");
    const std::string target =
        fmt::format("/{}/{}?versionId={}", bucket, key, between(entry, "<VersionId>", "<"));
    const Answer got = service.ask(node, {"GET", target});
    const auto header = [&](std::string_view name) { return std::string(got.headers.get(name)); };
    stored_.push_back({target, header("ETag"), header("x-amz-object-lock-mode"),
                       header("x-amz-object-lock-retain-until-date"),
                       header("x-amz-object-lock-legal-hold") == "ON"});
    // A default retention counts from the time of the write, so only the day is the same.
    lines_.push_back(fmt::format("a version of {}: {} {}", key, got.essence(),
                                 stored_.back().until.substr(0, 10)));
  }
}

std::string State::difference_from(const State& other) const {
  const auto [own, others] = std::ranges::mismatch(lines_, other.lines_);
  if (own == lines_.end() && others == other.lines_.end()) return {};
  return fmt::format("[{}] instead of [{}]", own == lines_.end() ? "" : *own,
                     others == other.lines_.end() ? "" : *others);
}

// No retention of a schedule ends while it is played.
std::string State::broken_lock(const State& later, bool bypassed, bool unheld) const {
  for (const LockedVersion& before : stored_) {
    const bool held = before.held && !unheld;
    const bool retained = before.mode == "COMPLIANCE" || (!before.mode.empty() && !bypassed);
    if (!held && !retained) continue;
    const auto after = std::ranges::find(later.stored_, before.target, &LockedVersion::target);
    if (after == later.stored_.end() || after->etag != before.etag)
      return fmt::format("{} was locked, and is gone", before.target);
    if (held && !after->held) return fmt::format("{} has lost its legal hold", before.target);
    if (retained && (after->mode != before.mode || after->until < before.until))
      return fmt::format("the retention of {} was weakened", before.target);
  }
  return {};
}

std::string State::with_versions(std::string_view text) const {
  std::string out;
  for (size_t i = 0; i < text.size(); ++i) {
    const bool in_capitals = text[i] == '^';
    if ((text[i] != '$' && !in_capitals) || i + 1 == text.size() || text[i + 1] < '0' ||
        text[i + 1] > '9') {
      out += text[i];
    } else {
      const auto number = static_cast<size_t>(text[++i] - '0');
      const std::string id = versions_.empty() ? "1" : versions_[number % versions_.size()];
      const bool has_capitals = in_capitals && id.starts_with('v');
      for (const char c : id)
        out += has_capitals && c >= 'a' && c <= 'f' ? static_cast<char>(c - 'a' + 'A') : c;
    }
  }
  return out;
}

}  // namespace drumlin::sim::requests
