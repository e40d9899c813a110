// Shard: the deterministic state machine of one shard. An entry and the state before it make a
// batch of changes, effects on bodies, and a reply; nothing else goes in, so all replicas come out
// the same. Time is the leader's, carried in the entry (log_time.h).
//
// Where to read on: command.h has what an entry can say, apply.h what each command does,
// query.h and read.h how reads are answered, keys.h where everything is stored.
//
// Pure: what a shard reads it gets as a View, what it writes it puts into a Batch. It keeps
// counters, sessions, outcomes, locks and some bucket rows in memory, which change only at
// commit_applied(); so the views that it is given must be of applied().
//
// Invariants. Those of every entry are checked in invariants/entry.h, the others where they are
// established.
//   counters    The index, the version and the level only rise. So does LogTime::instant, except
//               at a standby.
//   staging     Memory changes only by commit_applied(), once after each successful apply().
//   memory      Memory is what load() would read from the rows: see compare_with_rows().
//   locks       A key is held by one exclusive claim or by any number of shared ones. Only the
//               holder changes a locked key, and no lock outlives its transaction.
//   retries     A session's number and a client's request id get one reply. Both tables are bounded.
//   changes     A refused command makes no Change. Usage, events and index entries are derived
//               from the Changes, so each change of an object has one.
//   buckets     A row's incarnation and epoch never fall, a tombstone stays, and the serial numbers
//               of events have no gaps. The cursor of a consumer never moves back.
//   versions    A key has at most one version with each id. New metadata keeps the id and the body.
//   references  Each large body has one owner: a draft, a part, a version, a prepared write, a
//               held row, the contents of a pack, or at a standby a staged row or a copy.
//
// A failed check stops every replica, and again at each restart. So checks cover only what this
// code guarantees for any command in any order, and for any stored row: salvage replays entries
// over newer rows. What relates several rows (counts, ids of versions, owners of bodies) also
// depends on the senders and the disk. Apply reports a missing row as kCorrupt, and check_rows.h
// verifies the rest by a scan.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/probe.h"
#include "base/status.h"
#include "base/strong_id.h"
#include "kv/api/kv.h"
#include "shard/buckets/bucket_rows.h"
#include "shard/command.h"
#include "shard/context.h"
#include "shard/deduplication/older_levels/outcomes_in_memory.h"
#include "shard/deduplication/sessions.h"
#include "shard/features.h"
#include "shard/keys.h"
#include "shard/query.h"
#include "shard/query_bodies.h"
#include "shard/state.h"
#include "shard/txn/locks.h"

namespace drumlin::shard {

// Hashes of everything that a shard holds: equal on all replicas at the same applied().
struct Digest {
  uint64_t state = 0;   // as Shard::state_hash()
  uint64_t bodies = 0;  // of the bytes of objects
  bool operator==(const Digest&) const = default;
};

class Shard {
 public:
  // `known_level`: the highest feature level that this node may serve (features.h). The entry that
  // raises the shard beyond it is refused, and so is all that follows; the commands of a level are
  // not, since logs of 11cb347 have a kind that belongs to level 1 today.
  Shard(uint32_t shard, uint32_t generation, uint32_t known_level = kNewestLevel)
      : known_level_(known_level), keys_(shard, generation) {}
  // May be null, as it is at first.
  void set_probes(ProbeSink* probes) { probes_ = probes; }

  // Reads counters, sessions and outcomes. kCorrupt, kIo, kWouldBlock; kUnsupported: a later
  // release wrote the data, or a level is needed that this node does not know.
  Status load(const kv::View& view);
  // Only what applied() and applied_term() tell.
  Status load_meta(const kv::View& view);

  // The entry at applied() + 1, of that term; an empty command is a no-op. Fills `batch`, which
  // also carries the applied index; changes that are in it already count as if the entry had made
  // them, and must be of other keys. kWouldBlock, kCorrupt, kIo, kUnsupported: nothing has
  // happened, drop the batch. A refusal of the command itself is OK here and stands in the reply.
  Result<Applied> apply(const kv::View& view, kv::Batch& batch, LogIndex index, Term term,
                        std::string_view command);
  // The batch of the last apply() has been written. Returns whether keys were unlocked.
  bool commit_applied();

  // A query that bypasses the cache of bucket rows changes nothing, so it may run on another thread
  // beside other queries.
  enum class Cache : uint8_t { kUse, kBypass };
  // The reply's bytes (query.h). kWouldBlock, kCorrupt, kIo, kUnsupported.
  // `max_listed_bytes`: see ListPartition; smaller only in tests and simulation.
  Result<std::string> query(const kv::View& view, std::string_view query,
                            size_t max_listed_bytes = kMaxListedBytes, Cache cache = Cache::kUse,
                            QueryBodies* bodies = nullptr) const;

  const Keys& keys() const { return keys_; }
  // The transactions that hold keys of this shard, after applied().
  const Locks& locks() const { return locks_; }
  LogIndex applied() const { return state_.applied; }
  // No later entry has made an event of a feed (shard/feed/types.h).
  LogIndex last_event() const { return last_event_; }
  // No object's time to live ends before this.
  WallTime next_expiry() const { return next_expiry_; }
  Term applied_term() const { return state_.applied_term; }
  // After applied().
  const LogTime& time() const { return state_.time; }
  uint32_t level() const { return state_.level; }
  const ShardSite& site() const { return state_.site; }
  const PackTotals& packs() const { return state_.packs; }
  ShardPosition position() const;
  // A hash of the state after applied(), kept up to date by each apply (state_hash.h). Costs
  // nothing.
  uint64_t state_hash() const;
  // Reads everything that the shard holds.
  Result<Digest> digest(const kv::View& view) const;
  // Loads another Shard from `view` and names the first difference to this one; empty if there is
  // none. Every member must be equal, except these four:
  //   cached bucket rows  any subset of the stored ones
  //   next_expiry()       at most the first stored expiry
  //   last_event()        at least the index of each stored event, and at most applied()
  //   stamp of records    the state_hash() of any state since the last change of a bucket record
  // For checkers and tests. Errors as load(). REQUIRES: no apply() since the last commit or load.
  Result<std::string> compare_with_rows(const kv::View& view) const;

 private:
  bool operator==(const Shard&) const = default;
  Result<State> read_state(const kv::View& view) const;
  Status change_base(const kv::View& view, kv::Batch& batch, uint64_t base);
  Result<std::string> perform(Context& c, kv::Batch& batch, const Command& command);

  uint32_t known_level_;
  Keys keys_;
  State state_;
  State staged_;             // after the entry of the last apply()
  bool can_commit_ = false;  // the last apply() succeeded, and is not committed yet
  LogIndex last_event_;
  LogIndex staged_event_;
  WallTime next_expiry_ = WallTime::max();
  WallTime staged_expiry_{};
  uint64_t records_stamp_ = 0;
  bool staged_records_ = false;  // the staged entry changes a bucket record
  Sessions sessions_;
  mutable BucketRows buckets_;  // a query fills the cache, too
  Outcomes outcomes_;
  Locks locks_;
  ProbeSink* probes_ = nullptr;
};

}  // namespace drumlin::shard
