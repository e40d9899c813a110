// Context: what a command is applied to. Reads see the shard's rows with the entry's own changes on
// top. The command writes rows, effects on bodies, and Changes.
//
// One entry may change several objects: each has its own row, its own inline body
// (new_inline_body()) and its own Change.
#pragma once

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/probe.h"
#include "base/status.h"
#include "shard/buckets/bucket_rows.h"
#include "shard/change.h"
#include "shard/keys.h"
#include "shard/large/types.h"
#include "shard/overlay.h"
#include "shard/read_value.h"
#include "shard/state.h"
#include "shard/txn/locks.h"

namespace drumlin::shard {

// An inline body that an entry stores or deletes.
struct BodyEffect {
  bool put = false;  // else it is deleted
  BodyId id;
  std::string_view bytes;  // put: a view into the command
  uint64_t size = 0;       // of the body
  std::string label;       // put: "<bucket>/<key>", for operators
};

// What an entry did besides changing rows.
struct Applied {
  std::string reply;  // encode(Reply)
  std::vector<BodyEffect> bodies;
  std::vector<uint64_t> gone;     // numbers of large bodies that no object or part has any more
  std::vector<uint64_t> coded;    // those whose whole copies were replaced by fragments
  bool held_for_readers = false;  // a deleted version waits for the leader to release it
  std::vector<Change> changes;
  std::vector<std::string> reshaped;  // buckets whose BucketItem (site/items.h) may have changed
  bool has_events = false;            // of feeds (shard/feed/apply.h)
  // The earliest expiry that the entry has set, and the earliest of the whole shard if the entry
  // has looked it up.
  WallTime first_expiry = WallTime::max();
  std::optional<WallTime> remaining_expiry = {};
};

class Context {
 public:
  // `after`: the state as this entry leaves it. `out`: the entry's other results.
  Context(const Keys& of_shard, State& after, Overlay& changes, BucketRows& buckets, Locks& held,
          Applied& out, ProbeSink* sink)
      : keys(of_shard),
        state(after),
        rows(changes),
        locks(held),
        applied(out),
        probes(sink),
        buckets_(buckets) {}

  uint64_t index() const { return state.applied.value(); }  // of the entry
  uint64_t version() const { return state.version(); }      // as clients see it: time/eras.h
  // The time of the entry's changes, on both clocks of time/log_time.h.
  WallTime date() const { return state.time.date - late; }
  WallTime instant() const { return state.time.instant - late; }
  // The date by which a retention has ended.
  WallTime earliest() const {
    return entry_time ? std::min(date(), entry_time->earliest()) : date();
  }
  // Where a span begins that must not end early, whether or not a jump of the clocks will count.
  WallTime latest_instant() const {
    return entry_time ? std::max(state.time.instant, entry_time->stamp) : state.time.instant;
  }
  // What turns a sender's date into an instant. The shard's date follows a step back late, perhaps
  // later than the shard that the sender has read. Older levels take a date for an instant.
  Duration ahead() const {
    if (!entry_time) return {};
    return entry_time->has_doubt() ? latest_instant() - entry_time->stamp : state.time.ahead();
  }

  // `what`: for the message of kCorrupt and kUnsupported.
  template <typename T>
  Result<std::optional<T>> read(const std::string& key, const char* what) const {
    return read_value<T>(rows, key, what);
  }
  template <typename T>
  void write(const std::string& key, const T& value) {
    rows.put(key, encode_value(value));
  }

  Result<std::optional<BucketRow>> bucket_row(const std::string& bucket) const;
  void write_bucket_row(const std::string& bucket, const BucketRow& row);
  // Without the checks of invariants/entry.h: a standby skips states, and may leave a lost history.
  void replace_bucket_row(const std::string& bucket, const BucketRow& row);
  // kNone if the bucket row admits a write whose sender knows (incarnation, epoch).
  Result<Detail> refuse_write(const std::string& bucket, uint64_t incarnation,
                              uint64_t epoch) const;

  // Unique ids for the bodies that this entry creates.
  BodyId new_inline_body();
  BodyId new_list_of_parts();

  const Keys& keys;
  State& state;  // after this entry
  Overlay& rows;
  Locks& locks;
  Applied& applied;
  ProbeSink* const probes;
  std::optional<EntryTime> entry_time;   // from the level kTimeBounds on
  Author author;                         // of the command, or of the transaction it ends
  std::string transaction;               // id of the transaction that the entry ends
  std::vector<PreparedAt> participants;  // of that transaction, if it commits
  // Versions whose shared parts have become their own: see move_unshared_parts().
  std::vector<SharedBody::Waiting> unshared;
  uint32_t events = 0;   // that the entry has written so far
  Duration late{};       // from the date of that transaction to this entry's
  Duration was_ahead{};  // ahead() when that transaction was prepared

 private:
  BucketRows& buckets_;
  uint32_t inline_bodies_ = 0;
  uint32_t lists_of_parts_ = 0;
};

}  // namespace drumlin::shard
