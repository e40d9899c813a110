// The parts of Recorder for plans with a script.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "node/parts.h"
#include "router/site_gate.h"
#include "sim/explain/recorder.h"
#include "sim/explain/words.h"
#include "sim/plan/script.h"

namespace drumlin::sim {
namespace {

std::string_view role_words(const shard::SiteRecord& record) {
  if (record.step == shard::SiteStep::kPromoting) return "standby, being promoted";
  if (record.role == shard::SiteRole::kStandby) return "standby";
  return record.role == shard::SiteRole::kFenced ? "fenced former primary" : "primary";
}

// What its Raft roles do not show. It only reads, so that the run stays the same.
std::string_view condition_of(Cluster& cluster, uint32_t number, bool has_standby) {
  const bool has_empty_disk = cluster.raft().is_refused(NodeId(number));
  if (has_empty_disk && !cluster.takes_part(number)) return "empty disk, not admitted";
  node::Node* const node = cluster.node(number);
  if (node == nullptr || !cluster.running(number) || !cluster.takes_part(number)) return {};
  for (const auto& [shard, group] : node->parts().replicas->groups()) {
    if (group->life().set_aside()) return "its copy is set aside";
  }
  if (has_empty_disk) return "new disk, admitted";
  if (!has_standby || node->parts().router == nullptr) return {};
  const router::SiteGate& gate = node->parts().router->site();
  return gate.is_known() ? role_words(gate.known().record) : "";
}

}  // namespace

void Recorder::note_conditions() {
  constexpr int64_t kLookEveryMicros = 20'000;
  if (now() < next_look_) return;
  next_look_ = now() + kLookEveryMicros;
  for (Cluster* const cluster : clusters_) {
    for (uint32_t node = 1; node <= cluster->nodes(); ++node) {
      const int64_t number = node_number(cluster->site(), node);
      const int64_t words = text(condition_of(*cluster, node, shows_both_sites()));
      if (std::exchange(conditions_[number], words) != words)
        conditions.add({now(), number, words});
    }
  }
}

// The event of ScriptFaults. The message has just been recorded, with others of the same moment.
void Recorder::traced_hold(const Trace::Entry& entry) {
  const auto type = 1 + (std::ranges::find(kHeldKinds, entry.text) - kHeldKinds.begin());
  for (size_t row = messages.rows(); row-- > 0 && messages.cell(row, 0) == now();) {
    if (messages.cell(row, 3) / 2 == type &&
        std::cmp_equal(messages.cell(row, 4), entry.a >> 32U) &&
        std::cmp_equal(messages.cell(row, 5), entry.a & UINT32_MAX)) {
      held.add({now(), static_cast<int64_t>(row), static_cast<int64_t>(entry.b / 1000)});
    }
  }
}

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
  // Without the ids and the advice that follow.
  const std::string_view why = field("why").substr(0, field("why").find(" ("));
  note(static_cast<uint64_t>(number),
       shortened(fmt::format("node {} logs: {}{}{}", number, field("msg"), why.empty() ? "" : ": ",
                             why)));
}

}  // namespace drumlin::sim
