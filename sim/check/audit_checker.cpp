#include "sim/check/audit_checker.h"

#include <fmt/format.h>

#include <algorithm>

namespace drumlin::sim {

void AuditChecker::spoil(NodeId node, GroupId group) {
  armed_ = Replica(node, group);
  spoiled_.insert(group);
}

void AuditChecker::applying(NodeId node, GroupId group, std::string_view rows,
                            kv::Batch& batch) const {
  if (armed_ != Replica(node, group)) return;
  batch.put(std::string(rows) + "\x7f", "a row too many");
}

void AuditChecker::applied(NodeId node, GroupId group) {
  if (armed_ != Replica(node, group)) return;
  armed_.reset();
  felt_();
}

void AuditChecker::audited(NodeId node, GroupId group, LogIndex index, uint64_t hash) {
  auto& held = held_[group][index];
  held.emplace(hash, node);
  verdict_.evaluated("digest");
  const auto& [other_hash, other] = held.begin()->first == hash ? *held.rbegin() : *held.begin();
  // A state that the simulator made wrong can reach any replica, in a snapshot.
  if (other_hash == hash || spoiled_.contains(group)) return;
  verdict_.safety("digest",
                  fmt::format("shard {} at index {}: nodes {} and {} hold different states",
                              group.value(), index.value(), other.value(), node.value()));
}

void AuditChecker::diverged(NodeId node, GroupId group, LogIndex index, uint64_t hash) {
  verdict_.evaluated("audit");
  wrong_.emplace(node, group);
  const auto& held = held_[group][index];
  const size_t voters = replicas_(group, index);
  const auto holders = static_cast<size_t>(std::count_if(
      held.begin(), held.end(), [&](const auto& entry) { return entry.first == hash; }));
  if (holders * 2 > voters) return;
  verdict_.safety("audit",
                  fmt::format("node {}, shard {}, index {}: gives up its state for one that "
                              "{} of {} replicas have held",
                              node.value(), group.value(), index.value(), holders, voters));
}

void AuditChecker::served(NodeId node, GroupId group) {
  if (!wrong_.contains({node, group})) return;
  verdict_.safety("audit", fmt::format("node {}, shard {}: serves a read with a state that "
                                       "it knows to be wrong",
                                       node.value(), group.value()));
}

}  // namespace drumlin::sim
