// MissingBodies: the whole copies that the replicas of this node should have, and lack. Plain data.
//
// A current log does not imply its bodies. So whatever asks whether a replica is complete asks this
// set: Repair, which empties it, the promotion of learners, `can-stop`, costs, status and health.
// Entries add to it when they arrive, and a census (chunks/census.h) adds what the rows name.
// Bodies in the files of the kv are in it by their files, for all shards at once (file_checker.h).
// Fragments are not in it, because their holders have no rows: see coding/rebuilder.h.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <map>
#include <optional>
#include <set>
#include <tuple>

#include "base/strong_id.h"
#include "base/time.h"
#include "replica/repair/faulty_files.h"
#include "shard/large/types.h"

namespace drumlin::replica {

class MissingBodies {
 public:
  enum class State : uint8_t {
    kArriving,  // its entry has come first, as is usual at the slowest replica
    kWanted,
    kOverdue,   // an attempt has run out of time or space
    kDeferred,  // the leader lacks it too, and a node that may have it is silent
    kAway,      // only a drive that is away may have it
    kLost,      // no replica has it
  };
  // Stands for the entry of a body that the state names.
  static constexpr LogIndex kFromState{1};
  struct Body {
    uint32_t shard = 0;
    shard::LargeBody row;
    LogIndex entry = kFromState;  // that names it
    State state = State::kWanted;
    Instant due{};  // of the next attempt
  };

  // Bodies that are only arriving do not count.
  struct Summary {
    size_t uncounted_shards = 0;  // they may lack further bodies
    size_t wanted = 0;
    size_t overdue = 0;  // with the deferred ones
    size_t away = 0;
    size_t lost = 0;
    Instant since = kNever;     // when the oldest was missed
    bool checks_files = false;  // or fetches their values
    bool lacks_files = false;

    bool fetching() const { return uncounted_shards + wanted + overdue > 0 || checks_files; }
    // Nothing more can be had from other nodes, even if their drives return.
    bool settled() const { return !fetching() && away == 0; }
    bool complete() const { return settled() && lost == 0 && !lacks_files; }
  };
  Summary summary() const;
  Summary summary(uint32_t shard) const;
  // The first entry whose body is missing although the leader may have it. 0: none.
  LogIndex lacks_from(uint32_t shard) const;
  bool contains(uint32_t shard, uint64_t body) const;
  // The bodies in that state, in order.
  const std::set<uint64_t>& in_state(uint32_t shard, State state) const;

  FaultyFiles& files() { return files_; }
  const FaultyFiles& files() const { return files_; }

  // A census is due. With `unknown`, any body may be missing: after a start, a snapshot, or a
  // change of drives. counted() takes the doubts() of before the census.
  void doubt(uint32_t shard, bool unknown);
  uint64_t doubts(uint32_t shard) const { return of(shard).doubts; }
  void counted(uint32_t shard, uint64_t doubts);

  // A body that has failed keeps its due time, or two replicas that lack it would ask each other
  // without end.
  void add(Body body, Instant now);
  void remove(uint32_t shard, uint64_t body);
  // Changes the state of a body, if it is in the set.
  void reschedule(uint32_t shard, uint64_t body, State state, Instant due);

  Instant next_due() const { return by_time_.empty() ? kNever : std::get<0>(*by_time_.begin()); }
  // Bodies that have been arriving since before that time count as wanted.
  void end_arrivals(Instant before);
  // A body that is due. It stays in the set, but is not returned again before end_attempt().
  std::optional<Body> begin_attempt(Instant now);
  // The attempt has fetched a chunk.
  void note_progress(uint32_t shard, uint64_t body);
  bool has_progressed(uint32_t shard, uint64_t body) const {
    return contains(shard, body) && of(shard).entries.at(body).progressed;
  }
  bool is_busy(uint32_t shard, uint64_t body) const {
    return contains(shard, body) && of(shard).entries.at(body).busy;
  }
  // Without a `failure` the body leaves the set, unless it was added again meanwhile.
  void end_attempt(uint32_t shard, uint64_t body, std::optional<State> failure, Instant due);

 private:
  struct Entry {
    Body body;
    Instant since{};
    bool busy = false;
    bool added_again = false;
    bool progressed = false;
  };
  struct Shard {
    std::map<uint64_t, Entry> entries;
    std::array<std::set<uint64_t>, static_cast<size_t>(State::kLost) + 1> by_state;
    std::multiset<LogIndex> obtainable;
    std::multiset<Instant> since;
    uint64_t doubts = 0;
    bool uncounted = false;
    bool unknown = false;
  };
  const Shard& of(uint32_t shard) const;
  Shard& add(uint32_t shard);  // unless it is there
  void insert(Entry entry);
  std::optional<Entry> extract(uint32_t shard, uint64_t body);
  Summary summary_of_files() const;
  static void add_to(Summary& out, const Shard& shard);

  std::deque<Shard> shards_;  // by number, because each Raft message looks one up
  size_t arriving_ = 0;       // of all shards, so that an idle tick looks at none
  FaultyFiles files_;
  std::set<std::tuple<Instant, uint32_t, uint64_t>> by_time_;  // of those that are not busy
};

}  // namespace drumlin::replica
