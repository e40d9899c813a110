#include "node/admin/recent_events.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "schema/schema.h"

namespace drumlin::node {
namespace {

constexpr Duration kBetweenLooks = 2s;
constexpr Duration kEventsTimeout = 2s;
// Nodes that report the same within this time have seen one event.
constexpr Duration kSameEventWithin = 30s;
constexpr size_t kMaxEvents = 200;

// A condition stays the same while only the amounts in its cause change.
std::string subject_of(const health::Condition& condition) {
  std::string out = condition.id + " ";
  for (const char c : condition.cause) {
    const bool of_number = (c >= '0' && c <= '9') || c == '.';
    if (!of_number || !out.ends_with(' ') || out.ends_with("node ")) out += c;
  }
  return out;
}

// For each subject, the text of the event that sets it to its present value.
std::map<std::string, std::string> choices_of(const placement::Registry& registry) {
  const coding::Scheme scheme = registry.coding.scheme;
  std::map<std::string, std::string> out{
      {"replicas", fmt::format("the number of copies was set to {}", registry.factor)},
      {"coding", scheme.data == 0
                     ? "erasure coding was turned off"
                     : fmt::format("erasure coding was set to {}+{}", scheme.data, scheme.parity)},
      {"balance", registry.balance == placement::Registry::Balance::kOff
                      ? "balancing was turned off"
                      : "balancing was turned on"}};
  for (const auto& [id, node] : registry.nodes) {
    const std::string name = "node " + id.to_string();
    out[name] = fmt::format("{} is now {}", name, name_of(node.state));
  }
  return out;
}

// The newest first. `all` has one node for each event.
std::vector<schema::ClusterEvent> merged_events(std::vector<schema::ClusterEvent> all) {
  std::ranges::stable_sort(all, {}, &schema::ClusterEvent::time);
  std::vector<schema::ClusterEvent> out;
  std::map<std::pair<std::string, std::string>, size_t> latest;  // by kind and text
  for (schema::ClusterEvent& each : all) {
    const auto [found, is_new] = latest.try_emplace({each.kind, each.text});
    if (!is_new && each.time - out[found->second].time <= kSameEventWithin &&
        out[found->second].nodes.insert(*each.nodes.begin()).second)
      continue;
    found->second = out.size();
    out.push_back(std::move(each));
  }
  std::ranges::reverse(out);
  out.resize(std::min(out.size(), kMaxEvents));
  return out;
}

}  // namespace

RecentEvents::RecentEvents(const Parts& parts)
    : parts_(parts), choices_(choices_of(parts.registry.get())) {
  parts.nodes.serve<ListEvents>([this](const ListEvents&) { return own_; });
  record({parts.runtime.clock().wall(), "started", "notice",
          fmt::format("node {} started with version {}", parts.config.id.value(), parts.version)});
}

void RecentEvents::record(ClusterEvent event) {
  if (own_.events.size() == kMaxEvents) own_.events.erase(own_.events.begin());
  own_.events.push_back(std::move(event));
}

void RecentEvents::look() {
  if (parts_.runtime.clock().now() < next_look_) return;
  next_look_ = after(parts_.runtime.clock(), kBetweenLooks);
  const WallTime now = parts_.replicas.clocks()->now().time;
  compare_registry(now);
  compare_conditions(now);
}

// A condition counts once it was seen twice, or every start and election would add several.
void RecentEvents::compare_conditions(WallTime now) {
  std::map<std::string, OpenCondition> present;
  for (const health::Condition& condition : parts_.monitor.conditions()) {
    const std::string subject = subject_of(condition);
    auto known = conditions_.extract(subject);
    if (!known) {
      const std::string severity(health::name_of(condition.severity));
      present.emplace(subject, OpenCondition{{now, "began", severity, condition.cause}});
      continue;
    }
    if (!std::exchange(known.mapped().recorded, true)) record(known.mapped().began);
    present.insert(std::move(known));
  }
  for (const auto& [subject, gone] : std::exchange(conditions_, std::move(present))) {
    if (gone.recorded) record({now, "ended", gone.began.severity, gone.began.text});
  }
}

void RecentEvents::compare_registry(WallTime now) {
  auto before = std::exchange(choices_, choices_of(parts_.registry.get()));
  for (const auto& [subject, text] : choices_) {
    const auto known = before.extract(subject);
    if (!known) {
      record({now, "changed", "notice", subject + " joined"});
    } else if (known.mapped() != text) {
      record({now, "changed", "notice", text});
    }
  }
  for (const auto& [subject, text] : before)
    record({now, "changed", "notice", subject + " was removed"});
}

schema::EventList RecentEvents::on(const api::GetEvents& /*request*/) const {
  auto answers = parts_.nodes.call_all(parts_.nodes.peers(), ListEvents{},
                                       after(parts_.runtime.clock(), kEventsTimeout));
  answers.emplace(parts_.nodes.self(), own_);
  schema::EventList out;
  for (const auto& [node, answer] : answers) {
    if (!answer.ok()) {
      out.missing_nodes.insert(node);
      continue;
    }
    for (const ClusterEvent& event : answer->events)
      out.events.push_back({event.time, event.kind, event.severity, event.text, {node}});
  }
  out.events = merged_events(std::move(out.events));
  return out;
}

}  // namespace drumlin::node
