// Model: the bucket as a map that executes the clients' writes one at a time, and the judge of what
// clients are told.
//
// The logs supply only the order: a write takes effect at the entry that commits it. At that entry
// the model evaluates the conditions, and applies the whole write as the client asked for it. The
// shards must then make exactly these changes, and each answer must fit a state of the model
// between the start and the end of its request.
#pragma once

#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/rigs/shards/layout.h"
#include "sim/rigs/shards/shard_log.h"
#include "store/transactions.h"

namespace drumlin::sim::routers {

// Logical time: the number of entries that all shards have applied.
using Tick = uint64_t;
inline constexpr Tick kNoTick = UINT64_MAX;

// What a write does with one key.
struct Access {
  enum class Kind : uint8_t { kCheck, kPut, kDelete, kMove };
  enum class When : uint8_t { kAlways, kAbsent, kPresent, kEtag };
  Key key = 0;
  Kind kind = Kind::kCheck;
  When when = When::kAlways;
  std::string etag = {};  // kEtag
  Key source = 0;         // kMove
  Duration ttl{};         // kPut; 0: none
};

// A client's write, with all attempts under its request id.
struct Write {
  uint32_t number = 0;  // from 1
  std::vector<Access> accesses;
  bool named = false;
  Tick began = 0;
  uint32_t open_attempts = 0;  // that are running, or have an unknown outcome
  Tick committed = kNoTick;
  bool refused = false;  // a client was told that a condition has failed

  // The ETag and the body of what it puts.
  std::string value_of(Key key) const;
  // An ETag that no object has. Conditional commands carry it, so that entries name their write.
  std::string mark() const;
};

// A change of an object that a shard has made.
struct ObjectChange {
  Key key = 0;
  uint64_t incarnation = 0;
  uint64_t index = 0;  // of the entry
  Tick at = 0;
  uint64_t version = 0;
  std::string etag;    // empty: deleted
  uint32_t write = 0;  // 0: the object has expired
};

// What a read says about one key.
struct Seen {
  Key key = 0;
  std::string etag;                 // empty: absent
  std::optional<uint64_t> version;  // a list has none for absent keys
};

class Model {
 public:
  Model(Environment& environment, const Layout& layout);

  void applied(const AppliedEntry& entry);

  Tick now() const { return now_; }
  // Empty: the key is absent.
  const std::string& etag_of(Key key) const { return states_[key].back().etag; }
  // Of the bucket; 0: it does not exist.
  uint64_t incarnation() const { return lives_.back().incarnation; }
  uint64_t incarnation_at(Tick at) const;
  // Whether the bucket was missing, or existed, at some time from `since` on.
  bool was_missing(Tick since) const;
  bool existed(Tick since) const;
  // In the order in which the shards made them.
  const std::vector<ObjectChange>& changes() const { return changes_; }
  // Whether the write is committed, and a shard has yet to make one of its changes.
  bool is_unfinished(uint32_t write) const;
  // When the shard applied the entry; kNoTick: not yet.
  Tick applied_at(uint32_t shard, uint64_t index) const;

  // Each attempt of a write calls attempt(), and one of the next three unless its outcome is
  // unknown. `versions`: by access.
  Write& add_write(std::vector<Access> accesses, bool named);
  static void attempt(Write& write) { ++write.open_attempts; }
  void succeeded(Write& write, const std::vector<uint64_t>& versions);
  void refused(Write& write);
  void not_done(Write& write);

  void read(Tick began, const Seen& seen);
  // Also checks that the list shows all of a transaction or none. `seen`: by key.
  void listed(Tick began, const std::vector<Seen>& seen);
  // Checks that the bucket was in that state at one moment.
  void listed_at_once(Tick began, const std::vector<Seen>& seen);

  // Requests that may yet change the bucket, as they are running or have an unknown outcome.
  struct OpenRequests {
    uint32_t creations = 0;
    uint32_t deletions = 0;
  };
  OpenRequests& open_requests() { return open_; }
  bool had_objects(Tick since) const;
  // Whether a lifecycle rule may be in force.
  void allow_rule(bool allowed) { rule_allowed_ = allowed; }

  // Describes a change that a shard must still make; empty: there is none. `has_rule`: the
  // lifecycle rule is in force.
  std::string outstanding(bool has_rule) const;

 private:
  struct KeyState {
    Tick since = 0;
    std::string etag = {};  // empty: absent
    Duration ttl{};
    WallTime written{};
    uint32_t write = 0;
    bool made = true;  // by the key's shard
    // Of the object; 0: not known yet. If it is absent: the highest version that reads were given.
    uint64_t version = 0;
    WallTime committed{};
  };
  struct BucketLife {
    Tick since = 0;
    uint64_t incarnation = 0;
  };
  // One run of the two-phase commit.
  struct Attempt {
    Write* write = nullptr;
    bool committed = false;
    // If it is staged, it takes effect when a client is told so, or a shard commits it.
    size_t participants = 0;  // 0: not staged, or the anchor has not prepared
    size_t prepared = 0;
    bool aborted = false;
    WallTime prepared_at{};  // in the last shard: the date of its writes
    bool lists = false;      // it only locks the range of a consistent list
  };
  // The first and the last state of a key that fit a read.
  struct Fit {
    size_t first = 0;
    size_t last = 0;
  };

  Write* write_marked(std::string_view mark);
  Write* write_of(const std::vector<shard::Operation>& operations);
  Write* follow_command(const AppliedEntry& entry, const shard::Command& command,
                        const shard::Reply& reply);
  void commit_staged(Attempt& attempt);
  void forgotten(const Attempt& attempt);
  void commit(Write& write, WallTime time);
  void set(Key key, KeyState state);
  void object_changed(const AppliedEntry& entry, const shard::Change& change, const Write* write);
  void expired(Key key, bool by_rule);
  void bucket_changed(const shard::Change& change);
  void learn_version(Key key, size_t state, uint64_t version);
  size_t state_at(Key key, Tick at) const;
  bool could_fail(const Access& access, Tick since) const;
  std::optional<Fit> fit(Tick began, const Seen& seen);

  Environment& environment_;
  const Layout& layout_;
  Tick now_ = 0;
  std::vector<std::vector<Tick>> applied_at_;  // by shard and index
  std::vector<std::vector<KeyState>> states_;  // by key, oldest first
  std::vector<BucketLife> lives_;
  std::deque<Write> writes_;
  std::vector<ObjectChange> changes_;
  std::map<txn::TransactionId, Attempt> transactions_;
  OpenRequests open_;
  bool rule_allowed_ = false;
};

}  // namespace drumlin::sim::routers
