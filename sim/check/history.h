// History: the requests and answers of the clients, and the checks of them against the shards'
// logs.
//
// A version names an entry of a shard's log, so the commit order proves linearizability without a
// search (Gibbons and Korach's NP-hard problem). Each answer only has to fit one moment of its
// window: not before what was committed when the call began, and not after what was committed when
// it ended.
//
//   floor        no answer is older than what any client already knew of the key, and no write
//                older than what any client knew of its shard; checked without the log
//   linearizable a read returns what the key held at an index of its window; an acknowledged write
//                is in the log once, at its version and inside its window; a write that was
//                answered as "not done" is not in the log
//   condition    a conditional write took effect exactly if its condition held at its index, so
//                only one of several concurrent creations succeeds; a refusal fits a state of the
//                key in the window
//   retry        a retry under the same id gets the same answer, and has no second effect
//   listing      at some index of each shard in the window, every key of the page existed, and no
//                key in between
//   bucket       after an acknowledged create (delete) the bucket was visible (invisible) at an
//                index of the catalogue in the window; the same for the answer to a HEAD
//   quota        no owner ever has more buckets than allowed, from creation to the end of removal;
//                a refused creation fits an index of the window at which the owner had reached the
//                limit
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "base/time.h"
#include "shard/command.h"
#include "shard/time/log_time.h"
#include "sim/check/raft_checker.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

// The tags of an object count as an object of the same key in a bucket of this name.
inline std::string tags_of(std::string_view bucket) {
  return "tags of " + std::string(bucket);
}

enum class Outcome : uint8_t {
  kDone,     // answered
  kNotDone,  // answered: it was not done and will not be; or the request was never sent
  kUnknown,  // no answer, or an answer that says so
};

class History {
 public:
  History(Verdict& verdict, const RaftChecker& raft, uint32_t shards,
          uint64_t buckets_per_user = UINT64_MAX)
      : verdict_(verdict),
        raft_(raft),
        shards_(shards),
        floor_(shards),
        entries_(shards),
        buckets_per_user_(buckets_per_user),
        log_times_(shards) {}

  // Created when a call begins, and passed back when it ends.
  struct Start {
    std::vector<uint64_t> floor;      // per shard: newest version that a client has seen
    std::vector<LogIndex> committed;  // per shard
    uint64_t key_floor = 0;           // newest version of the key that a client has seen
  };
  Start begin(std::string_view bucket = {}, std::string_view key = {}) const;

  // State of an object: `id` is stored in its user metadata and is unique in the run.
  struct Value {
    std::string id;
    std::string etag;
    uint64_t size = 0;
    bool operator==(const Value&) const = default;
  };
  // A write; without a value it is a delete. `version` as answered.
  void wrote(const Start& start, std::string_view bucket, std::string_view key,
             std::optional<Value> value, Outcome outcome, uint64_t version);
  // A copy that keeps its source's metadata, and so its id. `value` without the id.
  void copied(const Start& start, std::string_view bucket, std::string_view key, Value value,
              Outcome outcome, uint64_t version);
  // One key of a DeleteObjects request, whose answer has no versions.
  void deleted(const Start& start, std::string_view bucket, std::string_view key, Outcome outcome);
  // The condition of a write. All empty: the key must exist.
  struct Demand {
    bool absent = false;
    std::string etag;
    std::optional<uint64_t> size = std::nullopt;
    bool dated = false;  // and a Last-Modified, which is not compared here
    bool met_by(const std::optional<Value>& value, bool is_delete) const {
      if (absent) return !value;
      if (!value) return is_delete && etag.empty() && (size || dated);
      return (etag.empty() || value->etag == etag) && (!size || value->size == *size);
    }
  };
  // A conditional write that was not refused, as wrote().
  void wrote_if(const Start& start, std::string_view bucket, std::string_view key,
                std::optional<Value> value, Demand demand, Outcome outcome, uint64_t version);
  // A conditional write that was refused: 412, or 404 for a put with nothing to match. `value`:
  // what it would have written, if anything; the version as answered. All attempts under one id are
  // one call.
  void refused(const Start& start, std::string_view bucket, std::string_view key,
               std::optional<Value> value, Demand demand, uint64_t version);
  // The same request under the same id was answered twice; both answers as text.
  void answered_again(const Start& start, std::string_view bucket, std::string_view key,
                      std::string first, std::string again);
  // A GET or HEAD and its result; nothing for 404 NoSuchKey.
  void read(const Start& start, std::string_view bucket, std::string_view key,
            std::optional<Value> value, uint64_t version);
  // An answer with only version and size (416).
  void read_size(const Start& start, std::string_view bucket, std::string_view key, uint64_t size,
                 uint64_t version);
  struct Listed {
    std::string key;
    std::string etag;
    uint64_t size = 0;
  };
  // A page of the keys that begin with `prefix` and come after `after`. Keys with the delimiter
  // after the prefix are grouped under the common prefix that ends with it.
  struct Page {
    std::string prefix;
    std::string delimiter;
    std::string after;
    bool after_is_prefix = false;  // keys that begin with `after` are skipped, too
    std::vector<Listed> items;
    std::vector<std::string> prefixes;
    bool truncated = false;

    // Empty: the key is listed itself.
    std::string common_prefix(std::string_view key) const;
    bool before_page(std::string_view key) const;
    // The last item of the page. REQUIRES: the page has items.
    std::pair<std::string, bool> last() const;
    // Continues the listing after that page.
    void goes_on_after(const Page& page);
  };
  void listed(const Start& start, std::string_view bucket, Page page);
  // The Last-Modified of a version, received at `now`. It never decreases in a shard's order,
  // unless the leader has corrected a date in the future.
  void saw_time(std::string_view bucket, std::string_view key, uint64_t version, WallTime time,
                WallTime now);
  // All clocks have been correct for so long that new objects must have the right time.
  void expect_right_times(WallTime now);
  // An answer that shows whether the bucket exists.
  void saw_bucket(const Start& start, std::string_view bucket, bool visible);
  // A creation that was refused because its owner has reached the limit.
  void refused_bucket(const Start& start, std::string_view bucket);

  // Runs the checks that need the whole log, after the run.
  void check();

 private:
  // Range of indexes in a shard's log at which an operation took effect: (low, high] for writes,
  // [low, high] for reads.
  struct Window {
    LogIndex low;
    LogIndex high;
  };
  struct Write {
    std::string bucket, key;
    std::optional<Value> value;
    Outcome outcome;
    uint64_t version;
    Window window;
    std::optional<Demand> demand = std::nullopt;
    bool keeps_id = false;
  };
  struct Refusal {
    std::string bucket, key;
    std::optional<Value> value;
    Demand demand;
    uint64_t version;
    Window window;
  };
  struct Repetition {
    std::string bucket, key;
    std::string first, again;
    Window window;
  };
  // The answer to a request under a client's own id, and its log time.
  struct Told {
    std::string reply;
    WallTime log_time;
  };
  struct Read {
    std::string bucket, key;
    std::optional<Value> value;
    bool size_only;
    uint64_t version;
    Window window;
  };
  struct List {
    std::string bucket;
    Page page;
    std::vector<Window> windows;  // per shard
  };
  struct Seen {
    std::string bucket;
    bool visible;
    Window window;
  };
  struct RefusedBucket {
    std::string bucket;
    Window window;
  };
  // The states of one key or bucket, each by the index from which it holds.
  template <typename T>
  using Timeline = std::map<LogIndex, T>;

  uint32_t shard_of(std::string_view bucket, std::string_view key) const;
  Window window(const Start& start, uint32_t shard) const;
  // The entry that has written an object under this version; 0: none has.
  LogIndex entry_of(uint32_t shard, uint64_t version);
  void check_floor(const Start& start, std::string_view bucket, std::string_view key,
                   uint64_t version, bool write);
  void build_timelines();
  void note_tags(std::string_view bucket, std::string_view key, LogIndex index,
                 const shard::Pairs& tags);
  void note_parts(uint32_t shard, const shard::Command& command, const shard::Reply& reply);
  Value value_of(uint32_t shard, const shard::Put& put, const shard::Payload& payload) const;
  bool note_effect(uint32_t shard, LogIndex index, const RaftChecker::Applied& applied);
  void note_bucket(LogIndex index, const shard::Command& command, const shard::Reply& reply);
  void note_owner(LogIndex index, const shard::Command& command, const shard::Reply& reply);
  void check_refused_bucket(const RefusedBucket& refused);
  bool told_before(uint32_t shard, LogIndex index, const shard::Command& command,
                   const shard::Reply& reply, const std::string& bytes);
  void check_condition(uint32_t shard, LogIndex index, const shard::Command& command,
                       const shard::Reply& reply);
  bool taken_back(uint32_t shard, uint64_t from, uint64_t to) const;
  bool keeps_date(uint32_t shard, LogIndex index) const;
  bool remembers(uint32_t shard, Window window) const;
  bool remembers_all(const std::string& bucket, const std::string& key, Window window) const;
  size_t effects_of(const Write& write) const;
  void check_write(const Write& write);
  void check_version(const Write& write, const std::string& what);
  void check_demand(const Write& write, const std::string& what);
  void check_refusal(const Refusal& refusal);
  void check_repetition(const Repetition& repetition);
  void check_read(const Read& read);
  void check_listed(const List& list);
  void check_prefixes(const List& list);
  void check_list(const List& list);
  bool may_be_created_by_restart(const Seen& seen) const;
  void check_seen(const Seen& seen);
  const Timeline<std::optional<Value>>* timeline(std::string_view bucket,
                                                 std::string_view key) const;
  // Whether `fits` accepts the key's state at some index of the window.
  template <typename T, typename Fits>
  static bool held(const Timeline<T>* timeline, const T& before, Window window, Fits&& fits);

  Verdict& verdict_;
  const RaftChecker& raft_;
  uint32_t shards_;
  std::vector<uint64_t> floor_;
  struct Entries {
    LogIndex read;  // the log up to here
    std::map<uint64_t, LogIndex> by_version;
  };
  std::vector<Entries> entries_;                            // per shard
  std::map<std::string, uint64_t, std::less<>> key_floor_;  // "bucket/key"
  std::vector<Write> writes_;
  std::vector<Refusal> refusals_;
  std::vector<Repetition> repetitions_;
  std::vector<Read> reads_;
  std::vector<List> lists_;
  std::vector<Seen> seen_;
  std::vector<RefusedBucket> refused_buckets_;
  uint64_t buckets_per_user_;
  bool counts_internal_ = true;                          // namespaces, in that limit
  std::map<std::string, uint64_t, std::less<>> owners_;  // of the existing buckets, in any state
  std::map<uint64_t, uint64_t> owned_;                   // number of buckets by owner
  std::map<std::string, std::vector<LogIndex>, std::less<>> full_;  // refused creations, by bucket
  std::map<uint32_t, std::map<uint64_t, WallTime>> times_;          // by shard and index
  std::optional<WallTime> right_from_;
  std::vector<LogIndex> right_after_;  // per shard, the last entry before that time
  std::map<std::string, Timeline<std::optional<Value>>, std::less<>> objects_;  // "bucket/key"
  // Of uploads, by shard and number: the attributes of the future object. Of parts, by shard and body: the
  // size.
  std::map<std::pair<uint32_t, uint64_t>, shard::ObjectAttributes> uploads_;
  std::map<std::pair<uint32_t, uint64_t>, uint64_t> part_bytes_;
  std::map<std::string, Timeline<bool>, std::less<>> buckets_;  // visible or not
  std::map<std::string, std::map<LogIndex, bool>> is_being_created_;
  std::map<std::string, std::vector<std::string>> effects_;  // by Value::id: "bucket/key"
  std::map<std::string, size_t, std::less<>> copies_;        // that keep an id, by "bucket/key"
  std::set<std::pair<std::pair<uint64_t, uint64_t>, std::pair<uint32_t, uint64_t>>> sessions_;
  std::map<std::pair<uint32_t, shard::RequestDigest>, Told> told_;
  // "bucket/key" that a batch or transaction may have written. Timelines lack those writes.
  std::set<std::string, std::less<>> transacted_;
  std::vector<std::map<LogIndex, shard::LogTime>> log_times_;  // per shard, as apply sees it
  std::map<uint32_t, uint32_t> levels_;  // of each shard, after the entries in log_times_
};

template <typename T, typename Fits>
bool History::held(const Timeline<T>* timeline, const T& before, Window window, Fits&& fits) {
  if (timeline == nullptr) return fits(before);
  auto state = timeline->upper_bound(window.low);  // begin with the state at the low end
  if (state == timeline->begin()) {
    if (fits(before)) return true;
  } else {
    --state;
  }
  for (; state != timeline->end() && state->first <= window.high; ++state) {
    if (fits(state->second)) return true;
  }
  return false;
}

}  // namespace drumlin::sim
