#include "sim/check/hang_checker.h"

#include <fmt/format.h>

#include "node/parts.h"

namespace drumlin::sim {
namespace {

constexpr Duration kHangPoll = 100ms;
constexpr Duration kTimeToNoticeHang = 6s;

}  // namespace

void HangChecker::watch(uint32_t node) {
  // A hold may stop the fiber that counts the time.
  if (plan_.holds.empty() && waited_.emplace(node, Duration(0)).second) look(node);
}

// A node that has the last copies waits for longer than any drawn stall.
bool HangChecker::is_waiting(uint32_t node) {
  if (!cluster_.takes_commands(node) || cluster_.machine(node).slow(world_.now())) return false;
  const replica::Services& services = *cluster_.node(node)->parts().services;
  return services.wal.writing_since() && !services.wal.out_of_space() &&
         !replica::has_last_copy(services);
}

void HangChecker::look(uint32_t node) {
  if (!cluster_.machine(node).disk().stalled(world_.now())) return void(waited_.erase(node));
  Duration& waited = waited_.at(node);
  waited = is_waiting(node) ? waited + kHangPoll : Duration(0);
  if (waited < kTimeToNoticeHang)
    return world_.at(world_.now() + kHangPoll, [=, this] { look(node); });
  waited_.erase(node);
  cluster_.verdict().evaluated("hang");
  const node::health::Conditions conditions = cluster_.node(node)->parts().monitor->conditions();
  const node::health::Condition* const found = node::health::find(conditions, "disk_hangs");
  if (found != nullptr && found->not_ready) return;
  cluster_.verdict().safety(
      "hang", fmt::format("the log of node {} has waited for {} s, and the node {}", node,
                          to_seconds(kTimeToNoticeHang),
                          found == nullptr ? "does not say so" : "is ready"));
}

}  // namespace drumlin::sim
