// Cluster: the machines of one run, each with a node, observed by RaftChecker. Starts and kills
// nodes; a node that stops without a fault is a violation.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <tuple>
#include <vector>

#include "node/node.h"
#include "placement/registry.h"
#include "shard/features.h"
#include "sim/check/audit_checker.h"
#include "sim/check/clock_checker.h"
#include "sim/check/disk_owners.h"
#include "sim/check/memory_checker.h"
#include "sim/check/node_watch.h"
#include "sim/check/quiescence_checker.h"
#include "sim/check/raft_checker.h"
#include "sim/check/router_watchers.h"
#include "sim/check/verdict.h"
#include "sim/plan/plan.h"
#include "sim/runtime/sites.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

inline constexpr std::string_view kAccessKey = "SIMULATOR";
inline constexpr std::string_view kSecretKey = "simulated-secret";
inline constexpr std::string_view kWebhookReceiver = "10.0.1.1:80";  // the first simulated client
inline constexpr uint16_t kS3Port = 9000;
inline constexpr uint16_t kApiPort = 9001;

inline std::string name_of_node(uint32_t node, uint32_t site = 0) {
  return "node-" + std::to_string(machine_number(site, node));
}

// As long as a day of lifecycle rules lasts here.
inline constexpr Duration kSimulatedDay = 3s;

class Cluster {
 public:
  // A set of nodes: bit n - 1 stands for node n.
  using Nodes = uint32_t;
  static constexpr uint32_t kMaxNodes = 16;  // of a plan

  // `log`: receives the nodes' log lines; may be null. The world must be destroyed before the
  // cluster, because its fibers use the cluster while they are unwound.
  Cluster(World& world, const Plan& plan, Verdict& verdict, observe::LogSink log,
          uint32_t site = 0);

  // 0, or 1 for the cluster that begins as the standby.
  uint32_t site() const { return site_; }
  uint32_t nodes() const { return static_cast<uint32_t>(slots_.size()); }
  // Adds the machine with the next number. Unless it is a founder, it waits for let_join().
  void add_node(const Plan& plan);
  Machine& machine(uint32_t node) { return slots_.at(node - 1)->machine; }
  // The node's name, if the plan has names.
  Endpoint s3(uint32_t node) const { return {config(node).listen, kS3Port}; }
  Endpoint api(uint32_t node) const { return {config(node).listen, kApiPort}; }
  // Null unless the node runs.
  node::Node* node(uint32_t number) { return slots_.at(number - 1)->node; }
  bool running(uint32_t node) { return machine(node).running(); }
  // No effect if the node runs.
  void boot(uint32_t node);
  // When any node was last started.
  Instant last_boot() const { return last_boot_; }
  // While the node is held down, boot() has no effect.
  void hold_down(uint32_t node, bool held) { slots_.at(node - 1)->held_down = held; }
  // Called with the number of a node that is about to start.
  void on_boot(std::function<void(uint32_t)> callback) { on_boot_.push_back(std::move(callback)); }
  // From their next start on, nodes use what these functions make of their RocksDB.
  using StoreWrapper =
      std::function<std::unique_ptr<kv::Kv>(uint32_t node, std::unique_ptr<kv::Kv>)>;
  void wrap_stores(StoreWrapper wrapper) { store_wrappers_.push_back(std::move(wrapper)); }
  // From their next start on, the routers of all nodes report to `watch`.
  void watch_routers(router::RouterObserver& watch) { router_watchers_.add(watch); }
  // As SIGTERM: the process ends by itself after syncing its data. No effect if the node does not
  // run.
  void stop(uint32_t node);
  // The same, and from its next start the node runs the present release.
  void upgrade(uint32_t node);
  bool is_upgraded(uint32_t node) const { return config(node).feature_level >= full_level_; }
  // Nodes of the set that were told to stop and still run, with the reasons. Empty: none.
  std::string still_stopping(Nodes set) const;
  // Whether a power cut or a failed sync may cost the node its unsynced data: see Plan::sync. After
  // an orderly stop there is none.
  bool may_lose_syncs(uint32_t node) const {
    return weak_ == kAll || weak_ == node || slots_.at(node - 1)->in_order;
  }
  // Cuts the node's power, or kills only its process if it must not lose unsynced data.
  void cut_power(uint32_t node) {
    may_lose_syncs(node) ? machine(node).power_off() : machine(node).kill();
  }
  Nodes everybody() const { return (1u << nodes()) - 1; }
  static bool holds(Nodes set, uint32_t node) { return ((set >> (node - 1)) & 1) != 0; }
  // Whether the set has a majority of the voters of every shard.
  bool holds_majorities(Nodes set) const;
  // Whether every shard serves all features: it does once all of its nodes have met.
  bool serves_all_features() const;
  // Starts the nodes of the set that do not run, and ends all armed faults on them.
  void boot_all(Nodes set);

  // Called when the process of a node has ended, with the node's number and the way it ended. Not
  // called after an unexplained end, which is a violation.
  void on_exit(std::function<void(uint32_t, Exit)> callback) {
    on_exit_.push_back(std::move(callback));
  }
  // The node's disk accepts this many more bytes. If at least half of its reserve is left, the node
  // must not fill the disk by itself. Evaluates "room".
  void limit_disk(uint32_t node, uint64_t bytes, bool of_inodes = false);
  // Synced bytes of this node are damaged from now on, so it may refuse to start.
  void damaged(uint32_t node) {
    slots_.at(node - 1)->damaged = true;
    raft_.damaged(NodeId(node));
  }

  // A fault has removed this file from the node's system drive.
  void file_taken_away(uint32_t node, const std::string& path) {
    slots_.at(node - 1)->owners.taken_away(path);
  }
  bool is_damaged(uint32_t node) const { return slots_.at(node - 1)->damaged; }

  // It has exited because of that damage, and has not taken part since.
  bool refuses_to_start(uint32_t node) const {
    return is_damaged(node) && slots_.at(node - 1)->found_corruption && !takes_part(node);
  }
  // A fault has damaged this body file of the node, or taken it away for some time.
  void lose_file(uint32_t node, const std::string& path) {
    slots_.at(node - 1)->lost_files.insert(path);
    raft_.damaged(NodeId(node));
  }
  // The operator has removed the drive with this id, whether or not it was there.
  void give_up_drive(uint64_t id) { given_up_drives_.insert(id); }
  bool is_given_up_drive(uint64_t id) const { return given_up_drives_.contains(id); }
  bool has_lost_files(uint32_t node) const { return !slots_.at(node - 1)->lost_files.empty(); }
  // That has happened to this file, or the node's system drive was damaged or replaced.
  bool may_have_lost(uint32_t node, const std::string& path) const {
    return slots_.at(node - 1)->damaged || slots_.at(node - 1)->lost_files.contains(path);
  }

  // Salvage writes a state of the shard at this index that differs from the one that it had.
  void salvaged_with_losses(GroupId shard, LogIndex index) {
    raft_.salvaged(shard, index);
    audits_.salvaged(shard);
  }

  // Whether the others have admitted the node since its start.
  bool takes_part(uint32_t node) const;
  // Whether all founders do.
  bool has_begun() const;
  // Whether it takes part, and is not about to end.
  bool takes_commands(uint32_t node) const;
  // An operator tells a running node to replace the disk of `node`. `done`: called if all nodes
  // have agreed and the answer arrived.
  void order_replacement(uint32_t node, uint32_t attempt, std::function<void()> done);

  // All nodes but this one get empty disks, and this one creates a new cluster with them at its
  // next start. REQUIRES: no node runs.
  void lose_all_but(uint32_t survivor);
  // Whether the replicas of each shard are in the same term.
  bool same_terms() const;

  // Makes this replica of the shard differ from the others, from its next entry on. Only if a
  // majority of three or more is intact, and all of them run at the end.
  void diverge(uint32_t node, uint32_t shard);

  // The position of a node that takes part: its boot, and the last record passed to its log.
  struct Life {
    uint64_t boot = 0;
    uint64_t lsn = 0;
  };
  // Empty if the node does not run, is damaged, or has not been met by all others.
  std::optional<Life> life(uint32_t node) const;
  // Whether `observer` runs, and has durably recorded a later position of the other's disk.
  bool knows_later(uint32_t observer, uint32_t node, const Life& life) const;

  // The time by which the node judges signatures now, for comparison with the true time. Nothing if
  // the node does not run.
  std::optional<WallTime> goes_by(uint32_t node);
  // How often the clocks were set, in total.
  uint64_t clock_changes() const;

  // What LivenessTracker knows, for the workloads.
  struct Calm {
    Instant since = kNever;  // from when every request must be served
    Nodes away = 0;          // dead or isolated
  };
  void set_calm_source(std::function<Calm()> source) { calm_ = std::move(source); }
  Instant calm_since() const { return calm_().since; }
  // Whether a node has refused a write since then, while its log's queue was at its limit. A burst
  // of writes can fill the small queue of a plan without any fault.
  bool was_overloaded(Instant since) const { return overloaded_at_ && *overloaded_at_ >= since; }
  bool is_calm_and_complete(Instant from) const {
    const Calm calm = calm_();
    return from >= calm.since && calm.away == 0;
  }

  // The checkers of the replicas assume that no committed entry is ever lost. Before a disaster
  // that breaks this assumption they are detached from all nodes.
  void stop_observing();
  bool is_observed() const { return observed_; }

  // A standby gets rows instead of the clients' commands, so models that follow these must end.
  void expect_other_role() { keeps_role_ = false; }
  bool keeps_role() const { return keeps_role_; }

  RaftChecker& raft() { return raft_; }
  const RaftChecker& raft() const { return raft_; }
  // Whether a replica was made to differ from the others.
  bool diverges() const { return !audits_.spoiled().empty(); }
  Verdict& verdict() { return verdict_; }
  uint32_t shards() const { return shards_; }
  // The committed members of the shard.
  raft::Nodes replicas_of(uint32_t shard) const;

  // As MemoryChecker::newest_rows(), after the last entry that any replica has applied.
  std::unique_ptr<kv::View> newest_rows(GroupId shard, const std::string& prefix);

  // In cluster_members.cpp. From now on this node, which is no founder, can be started. `token`: if
  // empty, it joins with the secret.
  void let_join(uint32_t node, const std::string& token);
  // A token is valid once, so a node that has used one joins again with the cluster's secret.
  void insert_new_disk(uint32_t node, bool with_data_drives = true);
  // Whether the others may refuse the node's present disk, so that it may exit.
  void expect_refusal(uint32_t node, bool expected) { slots_.at(node - 1)->unwanted = expected; }
  // Puts what an operator does into the trace, and between the nodes' log lines.
  void log_event(std::string_view text);
  // An operator has accepted that shards go on without their majorities.
  void expect_restarts();
  // The newest that any node has had.
  const placement::Registry& registry() const;
  // Whether the node has got its id, or is a founder.
  bool has_joined(uint32_t node) const { return NodeId(node) <= registry().last_id; }
  bool was_removed(uint32_t node) const { return registry().was_removed(NodeId(node)); }
  // Whether the node runs, was not told to stop, and has a disk that never lost synced data.
  bool is_sound(uint32_t node) const;
  // Whether the node's replica has kept all that it has acknowledged, as far as it can know.
  bool is_whole(NodeId node, GroupId shard) const;
  // Of all nodes, from now on.
  ReplicaEvents& replica_events() { return replica_events_; }
  // Why these nodes have not converged: all must run, know the preferred leader of every shard,
  // have applied all committed entries, have exactly the chunks of the existing large bodies, have
  // come to rest (quiescence_checker.h), and have no row or file without an owner (disk_owners.h).
  // All shards must have reached their targets. Empty: they have converged.
  std::string unconverged(Nodes set);
  // Paired sites record a new moment all the time, so no look finds all entries applied. After this
  // call, those count that were committed by now, or by the last look that found these applied.
  void expect_steady_entries();
  // A further condition of that, which says why it does not hold.
  void add_condition(std::function<std::string(Nodes)> condition) {
    conditions_.push_back(std::move(condition));
  }
  // The first part of that: it does not look at chunks, and allows work in progress.
  std::string behind(Nodes set);
  // Replicas that have applied the same entries must have the same state. Evaluates "digest".
  // `converged`: this includes replicas that the simulator made differ.
  void check_digests(bool converged);
  const node::Config& config(uint32_t node) const { return slots_.at(node - 1)->config; }
  // Changes take effect at the node's next start.
  node::Config& edit_config(uint32_t node) { return slots_.at(node - 1)->config; }

  // A client reports that the node has just acknowledged its transaction.
  void acknowledged(uint32_t node) const { on_acknowledged_(node); }
  void on_acknowledged(std::function<void(uint32_t node)> callback) {
    on_acknowledged_ = std::move(callback);
  }

 private:
  struct Slot {
    Slot(NodeId number, Machine& m, RaftChecker& raft, AuditChecker& audits, ClockChecker& clocks,
         MemoryChecker& memory, const ReplicaEvents& replica_events)
        : id(number), machine(m), watch(raft, audits, clocks, memory, replica_events, number) {}
    const NodeId id;
    Machine& machine;
    NodeWatch watch;
    DiskOwners owners;
    node::Config config;
    node::Node* node = nullptr;    // while its main fiber is in run()
    Cancellation* stop = nullptr;  // the same
    bool told_to_stop = false;     // the same
    bool in_order = false;         // the last run ended with an orderly stop
    bool damaged = false;
    bool found_corruption = false;  // that has ended its last run
    std::set<std::string> lost_files;
    bool held_down = false;
    bool may_start = true;     // it does not wait for its join, and has not left for good
    uint32_t refusals = 0;     // starts that have failed since its removal
    bool join_failed = false;  // at its last start
    bool founds = false;       // it must create a new cluster at its next start
    bool unwanted = false;     // the others may refuse its disk
  };
  void main(Slot& slot, Runtime& runtime);
  void exited(Slot& slot, Exit how);
  void reached(uint32_t node, std::string_view probe);
  void disk_full(const Slot& slot, uint64_t left);
  bool excused(const Slot& slot, std::string_view why) const;
  bool on_platter(NodeId node, GroupId group, LogIndex index);
  bool all_in(Nodes set, uint32_t shard) const;
  std::string busy(Nodes set);
  static size_t unknown_log_files(const Slot& slot);
  std::string unequal(uint32_t shard);
  std::string candidates(uint32_t shard);
  std::string below_newest_level(Nodes set);
  std::string untidy(Nodes set);
  std::string untidy(Slot& slot);
  // cluster_members.cpp
  Nodes without_removed(Nodes set) const;
  void choose_member_to_join(Slot& slot);
  bool ends_outside(Slot& slot);
  std::string unsettled(Nodes set);
  std::string misplaced(uint32_t shard, Nodes set) const;
  // cluster_state.cpp
  const shard::Shard* state_machine(NodeId node, GroupId group) const;
  void compare_memory(Nodes set);
  std::string unbalanced(Nodes set);
  std::string unowned(Nodes set);

  static constexpr uint32_t kAll = UINT32_MAX;
  World& world_;
  Verdict& verdict_;
  observe::LogSink log_;
  const uint32_t site_;
  uint32_t weak_ = kAll;
  std::vector<std::function<void(uint32_t, Exit)>> on_exit_;
  std::vector<std::function<void(uint32_t)>> on_boot_;
  Instant last_boot_{};
  std::vector<StoreWrapper> store_wrappers_;
  RouterWatchers router_watchers_;
  std::function<Calm()> calm_ = [] { return Calm(); };
  std::function<void(uint32_t)> on_acknowledged_ = [](uint32_t) {};
  std::vector<std::function<std::string(Nodes)>> conditions_;
  ReplicaEvents replica_events_;
  std::vector<std::unique_ptr<Slot>> slots_;
  const uint32_t shards_;
  const uint32_t full_level_;             // that has all features of clients
  mutable placement::Registry registry_;  // the newest that any node has had
  RaftChecker raft_;
  AuditChecker audits_;
  ClockChecker clocks_;
  MemoryChecker memory_{verdict_,
                        [this](NodeId node, GroupId group) { return state_machine(node, group); }};
  QuiescenceChecker quiescence_;
  std::vector<LogIndex> entries_due_;  // by shard; empty: all that are committed
  Nodes at_the_end_ = 0;               // nodes that run at the end, and must make progress
  std::optional<Instant> overloaded_at_;
  bool observed_ = true;
  bool keeps_role_ = true;
  std::set<uint64_t> given_up_drives_;
  // Shard, applied index and hash of the states in which check_rows() has found nothing.
  std::set<std::tuple<uint32_t, LogIndex, uint64_t>> tidy_states_;
};

}  // namespace drumlin::sim
