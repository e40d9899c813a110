// SmallCluster: the machines of one shard as a value, which the enumeration (enumerate.h) copies
// for each move. A machine is one disk with a real Raft core and a copy of the registry. Admission,
// changes of the registry, restarts and changes of members are decided by the product's pure
// functions; what calls those in a node is repeated here. As in SmallGroup, disks complete their
// writes at once, and a move is a whole exchange of messages.
//
// A lost machine is one that the operator has given up. It goes on running, and talks to whoever
// admits it. A history is the shard's log from one restart to the next.
//
// Each move throws Violation if
//   - two disks of a node get the same id;
//   - a machine gets a message from a disk that it knows to be retired;
//   - two replicas lead one term of a history, or commit different entries at one index;
//   - a leader lacks a committed entry. If it has reported a full election, has a log as new as
//     each remaining voter's, and a torn tail has really taken a committed entry, the move throws
//     PermittedLoss instead;
//   - a restart that is called lossless lacks a committed entry;
//   - a history goes on after its restart, unless among lost machines and after an accepted loss.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <unordered_set>
#include <vector>

#include "placement/restarts.h"
#include "sim/rigs/disks/enumerate.h"
#include "sim/rigs/raft/invariants.h"

namespace drumlin::raft::sim {

class SmallCluster {
 public:
  using Machines = std::vector<size_t>;  // numbered in the order of their arrival
  // What the controller and the operator do to the registry, besides a replacement.
  enum class Chore : uint8_t { kNewDisk, kJoin, kRetarget, kEndMove, kRemove };
  enum class Restart : uint8_t { kNone, kLossless, kLossy };

  explicit SmallCluster(const DiskCase& small);  // which must outlive it and its copies

  // --- The shard (small_cluster.cpp)

  // `reached`: machines of different other nodes. Returns whether it leads.
  bool elect(size_t machine, const Machines& reached);
  // What the leader sends to the follower's node arrives at that machine: one more entry, a
  // snapshot, or only a heartbeat.
  void replicate(size_t leader, size_t follower);
  void propose(size_t leader);
  void change_members(size_t leader);  // as replica::Mover
  void crash(size_t machine);
  void tear(size_t machine, LogIndex last_kept);
  // Throws Violation if the leader confirms a read with a wrong disk, or a stale one.
  void check_reads(size_t leader) const;

  // --- The registry and the operator (small_cluster_registry.cpp). False: nothing was done

  bool connects(size_t one, size_t other) const;
  bool learn(size_t machine, size_t from);
  bool refresh(size_t machine);  // from shard 0, if that is another shard
  // `node`: of kNewDisk and kRemove. `leader`: of the shard, for kEndMove or if it is shard 0.
  bool do_chore(Chore chore, NodeId node, std::optional<size_t> leader);
  // The two steps of `drumlin admin replace`. The first gives these machines up. The second is also
  // `drumlin admin recover` of a log that names a removed voter.
  bool retire(const Machines& lost);
  Restart restart_shard();
  // These machines are lost too, and all lost ones silent from now on. Throws Violation unless
  // `replace` and new disks lead to a leader with all members restored.
  void recover(const Machines& lost);

  size_t size() const { return machines_.size(); }
  const Raft& core(size_t machine) const { return at(machine).core; }
  NodeId node(size_t machine) const { return at(machine).node; }
  bool leads(size_t machine) const { return core(machine).role() == Role::kLeader; }
  bool is_lost(size_t machine) const { return at(machine).lost; }
  bool is_silent(size_t machine) const { return lost_are_silent_ && is_lost(machine); }
  std::string name(size_t machine) const;  // node 2 has "2", then "2'"
  bool is_within_terms() const;
  // Equal for clusters in which all moves and checks have equal results.
  std::string fingerprint() const;

 private:
  // One value of the registry. Equal ones are one object.
  struct Version {
    placement::Registry registry;
    size_t number = 0;
    Nodes witnesses;
  };
  struct Shared {
    std::map<std::string, Version> versions;
    // That of the machine that is being edited. A core's callback cannot point to its machine,
    // which is copied.
    const Version* current = nullptr;
    std::unordered_set<std::string> recovered;  // order: only looked up
  };
  struct Machine {
    NodeId node;
    Raft core;
    const Version* copy = nullptr;
    size_t history = 0;
    bool lost = false;
    std::vector<LogEnd> torn = {};  // entries that a torn tail has taken
  };
  struct Committed {
    Term term;
    Term by_leader_of;
  };
  struct History {
    LogIndex start;
    Term last_term;                    // that the search continues from
    std::vector<Committed> committed;  // from the entry after `start` on
    Membership members;                // the committed ones
    const Version* stored = nullptr;   // in shard 0. Only the first, if that is another shard
    Restart end = Restart::kNone;
  };
  // What a machine wants to send.
  struct Outbox {
    std::vector<std::pair<size_t, Message>> messages;
    std::vector<std::pair<size_t, Output::Snapshot>> snapshots;
    std::optional<LogIndex> read;  // that it has confirmed
  };
  // The machines that answer the operator, and the newest registry that they have.
  struct Remaining {
    Machines machines;
    const Version* newest = nullptr;
  };
  using Edit = std::function<void(placement::Registry&)>;

  static uint64_t incarnation_of(size_t machine) { return machine + 1; }
  const Machine& at(size_t machine) const { return *machines_.at(machine); }
  Machine& edit(size_t machine);
  bool is_catalogue() const { return case_->catalogue == DiskCase::Catalogue::kThisShard; }

  Raft start(NodeId id, DiskId disk, HardState state, Log log, const Damage& damage) const;
  void add_machine(NodeId id, const Version* copy);
  void reopen(size_t machine, LogIndex last_kept, const Damage& damage);
  void complete_writes(size_t machine, Outbox& out);
  void complete_writes(size_t machine);
  bool is_vacant(size_t machine) const;
  std::optional<size_t> receiver(size_t sender, NodeId to, const Machines& among) const;
  bool send_snapshot(size_t leader, const Output::Snapshot& wanted, std::optional<size_t> to,
                     Outbox& out);
  void exchange(Outbox& out, const Machines& among, size_t entries);
  std::optional<LogIndex> read(size_t leader, Machines reached) const;
  void check_serves(size_t machine, const char* what) const;
  void check_commit(size_t machine);
  void check_leader(size_t machine, bool full_election) const;
  bool has_committed(size_t machine, Term up_to) const;
  bool may_lack_entries(size_t leader) const;

  const Version* intern(placement::Registry registry) const;
  const Version* edited(const Version* base, uint64_t step, const Edit& change) const;
  static const Version* newer(const Version* one, const Version* other);
  static bool admits(const Version& judge, NodeId id, size_t machine, const Version& shown);
  bool names(const Version& version, size_t machine) const;
  bool adopt(size_t machine, const Version* version);
  void spread();
  const Version*& stored(std::optional<size_t> leader);
  bool can_commit(size_t leader) const;
  const Version* after_chore(Chore chore, NodeId id, std::optional<size_t> leader,
                             const Version* base) const;
  bool has_settled(size_t leader, const Version& version) const;
  Remaining remaining(bool with_stored) const;
  Nodes lost_nodes(const Version& version) const;
  placement::ReplicaView view_of(size_t machine) const;
  std::optional<placement::ShardRestart> plan(const Remaining& left) const;
  bool retire_lost();
  bool names_removed_voter(const Remaining& left) const;
  void carry_out(const placement::ShardRestart& restart, size_t host, const Machines& left);
  std::optional<size_t> find_leader(const Machines& among);
  bool restore_members(size_t leader, const Machines& among);

  const DiskCase* case_;
  std::shared_ptr<Shared> shared_ = std::make_shared<Shared>();
  std::vector<std::shared_ptr<Machine>> machines_;  // shared between copies until one changes
  std::vector<History> histories_;
  bool lost_are_silent_;
};

}  // namespace drumlin::raft::sim
