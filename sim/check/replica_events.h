// ReplicaEvents: publishes what the replicas of all nodes do. Checkers, triggered faults, state
// probes and the recorder of `explain` listen to it.
//
// Listeners run on the replica's fiber, in the middle of its work. They must not suspend or change
// the cluster directly; they schedule changes with World::at().
#pragma once

#include <cstdint>
#include <functional>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

#include "base/strong_id.h"
#include "base/time.h"
#include "raft/log.h"
#include "raft/types.h"
#include "replica/pins/messages.h"
#include "shard/large/types.h"

namespace drumlin::sim {

struct ReplicaEvent {
  enum class What : uint8_t {
    kStarted,    // the node has read the group's log, which ends at `index`
    kSending,    // `message` goes to the network
    kReceived,   // `message` has arrived
    kElected,    // the node leads the group; its log ends at `index`
    kAppended,   // entries up to `index` go to the log; `replaced`: they overwrite this many
    kDurable,    // the log is on the disk up to `index`
    kVoted,      // the vote for `peer` is durable
    kCommitted,  // the node's commit index is `index`
    kApplied,
    kInstalled,  // a snapshot of the state after `index`
    kServed,     // a read, from the state after `index`
    kAudited,    // the state after `index` has this `hash`
    kConfirmed,  // a read at `index`, which has `waited`; `peer` has confirmed the leader, if any
    kReliedOn,   // files or entries are removed on the word of the state after `index`
  };
  What what = What::kStarted;
  NodeId node;
  GroupId group;
  Term term;
  LogIndex index;
  uint64_t replaced = 0;
  NodeId peer;
  const raft::Message* message = nullptr;
  std::span<const raft::Entry> entries = {};  // of kAppended
  const raft::Log* log = nullptr;             // of kStarted
  uint64_t hash = 0;
  std::string_view reply = {};  // of kApplied
  Duration waited{};
};

// As ReplicaObserver::pins_ignored().
struct IgnoredPins {
  NodeId leader;
  replica::PinnedBody body;
  bool of_draft = false;
  NodeId node;
  Duration silent_for{};
};

// A node's use of the chunks of a large body.
struct BodyUse {
  enum class What : uint8_t {
    kRead,
    kGivenUp,  // the body was deleted, and the node assumes that no reader is left
  };
  What what = What::kRead;
  NodeId node;
  GroupId group;
  uint64_t body = 0;
};

// As ReplicaObserver::all_voters_confirmed().
struct ConfirmedBody {
  GroupId group;
  const shard::LargeBody& body;
  const raft::Membership& members;
};

class ReplicaEvents {
 public:
  using Listener = std::function<void(const ReplicaEvent&)>;
  void listen(Listener listener) { listeners_.push_back(std::move(listener)); }
  void publish(const ReplicaEvent& event) const {
    for (const Listener& listener : listeners_)
      listener(event);
  }
  using BodyListener = std::function<void(const BodyUse&)>;
  void listen_to_bodies(BodyListener listener) { body_listeners_.push_back(std::move(listener)); }
  void publish_body_use(const BodyUse& use) const {
    for (const BodyListener& listener : body_listeners_)
      listener(use);
  }
  using PinListener = std::function<void(const IgnoredPins&)>;
  void listen_to_pins(PinListener listener) { pin_listener_ = std::move(listener); }
  void publish_ignored(const IgnoredPins& ignored) const {
    if (pin_listener_) pin_listener_(ignored);
  }
  using ReceiptListener = std::function<void(const ConfirmedBody&)>;
  void listen_to_receipts(ReceiptListener listener) { receipt_listener_ = std::move(listener); }
  void publish_confirmed(const ConfirmedBody& confirmed) const {
    if (receipt_listener_) receipt_listener_(confirmed);
  }

 private:
  ReceiptListener receipt_listener_;
  PinListener pin_listener_;
  std::vector<Listener> listeners_;
  std::vector<BodyListener> body_listeners_;
};

}  // namespace drumlin::sim
