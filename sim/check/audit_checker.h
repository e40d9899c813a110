// AuditChecker: compares the states of a shard's replicas at every audit (replica/repair/audit.h).
//
//   digest  two nodes have the same state after the same entry, unless one was made to differ
//   audit   a node discards its state only if a majority of the shard's replicas has another one;
//           from then on it neither leads nor serves reads until its state is replaced
//
// It also causes the fault `diverge`: with the next entry that it applies, the replica writes a row
// that no query reads, so answers to clients stay correct.
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <set>
#include <string_view>
#include <utility>
#include <vector>

#include "base/strong_id.h"
#include "kv/api/kv.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

class AuditChecker {
 public:
  // The number of replicas that the shard has at an index.
  using Replicas = std::function<size_t(GroupId, LogIndex)>;
  // `felt`: called when a replica was made to differ.
  AuditChecker(Verdict& verdict, Replicas replicas, std::function<void()> felt)
      : verdict_(verdict), replicas_(std::move(replicas)), felt_(std::move(felt)) {}

  void spoil(NodeId node, GroupId group);
  // Groups in which a replica was to be made to differ, even if that did not succeed.
  const std::set<GroupId>& spoiled() const { return spoiled_; }

  // Events from the hooks of a node.
  void applying(NodeId node, GroupId group, std::string_view rows, kv::Batch& batch) const;
  void applied(NodeId node, GroupId group);
  void audited(NodeId node, GroupId group, LogIndex index, uint64_t hash);
  void diverged(NodeId node, GroupId group, LogIndex index, uint64_t hash);
  // The replica's state was replaced, or the node has restarted and does not know that it was
  // wrong.
  void has_another_state(NodeId node, GroupId group) { wrong_.erase({node, group}); }
  // Salvage has given the shard a state with losses, whose hashes differ from those so far.
  void salvaged(GroupId group) { held_.erase(group); }
  void served(NodeId node, GroupId group);

 private:
  using Replica = std::pair<NodeId, GroupId>;
  // For each question, the state hashes and their nodes.
  using Held = std::map<LogIndex, std::set<std::pair<uint64_t, NodeId>>>;

  Verdict& verdict_;
  Replicas replicas_;
  std::function<void()> felt_;
  std::optional<Replica> armed_;
  std::set<GroupId> spoiled_;
  std::map<GroupId, Held> held_;
  std::set<Replica> wrong_;
};

}  // namespace drumlin::sim
