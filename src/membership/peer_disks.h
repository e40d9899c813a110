// PeerDisks: decides which disks this node accepts from its peers, and handles their answers about
// its own.
//
// Every disk has an incarnation, a random number from when it was formatted. The registry says
// which disk each node has, and disk_admission.h judges by it.
//
// Until the registry names disks (first_disks.h), each node stores in its superblock the first
// incarnation that it met of every other node, and refuses any other. A fresh disk then takes no
// part until every other node has recorded it. older_levels/ has the rest of those rules.
//
// A copied or restored disk has forgotten votes too, but has the right incarnation. So every node
// also records of each peer the boot counter, the run that had it, and the disk's position (its
// durable log, its votes). It refuses
//   - a lower boot counter than the recorded one;
//   - a boot counter that was met with another run, either the present one or an earlier one. Every
//     disk records the runs of its last boots. A restored disk may be restarted until its boot
//     counter is high enough, but it lacks a run that we have met;
//   - a later boot that began at a lower position than recorded: synced data is missing.
// A boot is durable in our superblock before anything is accepted from it; from then on earlier
// boots are refused. The position comes with the handshake and every few seconds after it. It is
// kept in memory, and written when the peer's connection ends (a disk can be restored only while
// its node is down), with every other change, at a stop, and once a minute. A disk that lost only
// the seconds since its last reported position is not detected.
//
// If it is proven that this node's own disk is outdated, the node stops, and never starts on that
// disk again: see refused_by().
#pragma once

#include <functional>
#include <map>
#include <set>
#include <vector>

#include "membership/older_levels/known_disks.h"
#include "node/config/config.h"
#include "observe/observer.h"
#include "placement/registry.h"
#include "rpc/identity.h"
#include "runtime/runtime.h"
#include "wal/superblock.h"

namespace drumlin::membership {

using node::Config;
using node::Member;

class PeerDisks : public rpc::PeerAdmission {
 public:
  struct Events {
    std::function<void()> admitted;  // called once, when our disk is accepted as a member
    std::function<void(const Status&)> refused;   // our disk is refused: the node must stop
    std::function<rpc::DiskPosition()> position;  // position of our disk; must not yield
    // Called once, when all others have recorded our fresh disk. The callee calls join() when the
    // disk may take part. Null: it takes part at once.
    std::function<void()> recorded = nullptr;
  };
  // `registry`: this node's copy, which may change at any wait.
  PeerDisks(Runtime& runtime, observe::Observer observer, const Config& config,
            const placement::Registry& registry, wal::SuperblockStore& superblock, Events events);

  bool follows_registry() const { return registry_.names_disks; }
  // Whether this node or a peer does. Only the registry may admit a fresh disk then.
  bool awaits_registry() const;

  // Whether our disk takes part: all others have recorded it, now or before the last start.
  bool admitted() const { return superblock_.get().admitted; }
  bool just_admitted() const { return just_admitted_; }  // since this start
  // Admits the disk in a cluster of one node, where no other node can. Yields.
  void admit_if_complete();
  // Marks our disk as a member. Yields.
  void join();
  // The nodes that have not recorded this run, as "nodes 2, 3", with the reasons of those that
  // refuse it. Empty: all have.
  std::string waits_for() const;
  // Yields until all other nodes have recorded this run, or for `patience`. Any of them may know
  // that our disk is outdated, so all are asked; but a node that is down must not prevent the
  // start.
  void await_recorded(Duration patience, Cancellation& stop);

  // Ends the connections of nodes and disks that have left the cluster. Does not yield.
  void forget_removed();
  bool is_member(NodeId node) const;

  // The latest known state of the peers' disks.
  const std::map<NodeId, wal::LastSeen>& seen() const { return seen_; }
  // Whether the node's last disk is retired, and no other has taken its place.
  bool awaits_new_disk(NodeId node) const;

  // These four are for the time before follows_registry(): older_levels/peer_records.cpp.
  KnownDisks known() const { return {seen_, superblock_.get().retired}; }
  // Adds the records of a member. Durable on return; yields.
  Status learn(const KnownDisks& theirs);
  // Declares these disks of the node lost: they are refused for good. Durable on return; yields.
  // kFailedPrecondition: this node still hears from one of them.
  Status retire(NodeId node, const std::vector<uint64_t>& incarnations);
  const std::vector<wal::Retired>& retired(NodeId node) const;

  // Whether this disk has sent anything within the last seconds.
  bool hears(NodeId node, uint64_t incarnation) const;
  // Whether this node has run long enough to have heard from a running disk.
  bool has_listened() const;

  // Writes the positions of the peers' disks at intervals until `stop`, in a fiber of its own.
  void keep_records(Cancellation& stop);
  // Writes them now if anything has changed. Yields.
  Status write_records();

  // Unknown nodes pass too: a new one may bring the registry that names it, and a removed one must
  // get the proven refusal of admit().
  Status check_member(NodeId node) const override;
  rpc::DiskPosition position() const override { return events_.position(); }
  rpc::Standing standing() const override;
  rpc::Judgement admit(const rpc::PeerIdentity& peer) override;
  bool current(const rpc::PeerIdentity& peer) const override;
  void advanced(NodeId peer, const rpc::DiskPosition& disk) override;
  void parted(NodeId peer) override;
  void recorded_by(NodeId peer) override;
  // A fresh disk that most others refuse is useless, and its node stops. If fewer refuse it, the
  // mistake may be theirs, such as a typing error in one configuration, and it waits. Other fresh
  // disks do not count: all that they know may come from a retired machine. A refusal by a registry
  // counts only once it has lasted, because that copy may lack the disk's replacement.
  //
  // A member stops and marks its disk if a single peer proves it to be outdated: that peer has met
  // a later boot of this disk, and peers that have not cannot disprove it. Without proof no member
  // stops, because any sender could claim it.
  void refused_by(NodeId peer, const Status& why, bool outdated) override;
  void mistaken_by(NodeId dialer) override;

  // The founder of a cluster that has grown has no peers in its configuration. With a wiped disk it
  // therefore starts a new cluster, and only the calls of its former peers reveal the mistake.
  // Returns such a caller, or 0. Calls prove nothing, so they count only if they began just after
  // the start of a node that is alone, and only while they go on.
  NodeId former_peer() const;
  bool is_first_boot() const { return superblock_.get().boot_counter == 1; }

 private:
  // Repeated without a longer pause.
  struct Refusal {
    std::string why;
    Instant first{};
    Instant last{};
  };
  bool counts_against_us(NodeId peer, const Refusal& refusal) const;
  bool was_removed(NodeId node) const;
  bool awaits_record_of(NodeId node) const;
  bool recorded_by_all() const;
  bool has_just_founded() const;
  bool is_retired(NodeId node, uint64_t incarnation) const;
  rpc::Judgement judge_by_records(const rpc::PeerIdentity& peer) const;
  rpc::Judgement judge(const rpc::PeerIdentity& peer, const wal::LastSeen& seen) const;
  void fill(wal::Superblock& block) const;

  Runtime& runtime_;
  const Instant began_;
  observe::Observer observer_;
  const Config& config_;
  const placement::Registry& registry_;
  wal::SuperblockStore& superblock_;
  Events events_;
  Mutex changing_;  // makes reading, deciding and writing the superblock one step
  std::set<NodeId> recorded_;
  WaitQueue recording_;  // notified when a node has recorded us
  bool told_recorded_ = false;
  bool just_admitted_ = false;
  std::map<NodeId, Refusal> refusals_;  // of our fresh disk
  // As in the superblock, but with the latest positions of the disks.
  std::map<NodeId, wal::LastSeen> seen_;
  std::map<NodeId, rpc::Standing> standings_;  // of the disks in seen_, at their last handshakes
  mutable std::map<NodeId, Instant> heard_;    // when the disk in seen_ last sent anything
  WaitQueue noting_;                           // keep_records() waits here
  NodeId former_peer_;
  Instant former_peer_called_;
  bool parted_ = false;  // a peer whose position has changed disconnected since the last record
};

}  // namespace drumlin::membership
