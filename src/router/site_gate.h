// SiteGate: what the role of this site means for the requests of clients.
//
// Shards refuse writes by themselves (shard/site/roles.h); the gate says why. Its real work is at a
// standby, whose shards apply a cut one by one. A read waits until no cut is being published, runs,
// and is repeated if a publication has begun meanwhile, like the reader of a seqlock. So it sees
// one cut in all shards, and no later read sees an earlier one.
//
// The gate starts closed: no request passes before shard 0 has told the role. A write is
// acknowledged only if the gate knows the site's record as well as the shard that has applied it,
// and the standby cannot have been promoted yet by its `max_lag`.
//
// In a cluster that never had a second site, the gate asks once at its start.
#pragma once

#include <functional>
#include <optional>

#include "router/shard_client.h"
#include "shard/site/record.h"
#include "store/call.h"

namespace drumlin::router {

enum class SiteUse : uint8_t {
  kAny,        // it needs no data, or goes on with what an earlier request has found
  kRead,       // it may be repeated
  kNoStandby,  // it reads what only the primary has, and may write on the way
  kWrite,
  kRevoke,  // a write that a fenced site takes too
};

class SiteGate {
 public:
  // `on_new_contents` runs when this node learns that the cluster has got, or will get, another
  // site's contents. All references must outlive it.
  SiteGate(Runtime& runtime, ShardClient& shards, const replica::LocalReplicas& local,
           std::function<void()> on_new_contents);

  // Keeps known() up to date. Yields until `stop` is cancelled.
  void run(Cancellation& stop);

  // About a second old if shard 0 answers; without its cuts.
  const shard::SiteView& known() const { return known_; }
  bool is_known() const { return !unread_; }
  // Whether a write would pass now, by known().
  bool takes_writes() const { return !unread_ && refusal(SiteUse::kWrite).ok(); }
  // Whether known() says that this is a standby. Any reactor may call it.
  bool follows() const { return published_.get().follows; }
  // The same as known(), as of now. Calls at the same time share one query. Yields. kUnavailable;
  // kUnsupported: the leader of shard 0 runs an earlier release.
  Result<shard::SiteView> read(Instant deadline);

  // Nothing if a request must take a Passage. Else it may run, and a Passage would have changed
  // nothing if the value is the same afterwards, and the result is not kReadOnly. Any reactor may
  // call it.
  std::optional<uint64_t> open_stamp() const;

  // One request.
  class Passage {
   public:
    Passage(SiteGate& gate, SiteUse use, const store::Call& call)
        : gate_(gate), use_(use), call_(call) {}
    // Before each attempt. kReadOnly, kUnavailable. May yield.
    Status begin();
    // Whether the attempt must leave the request as it is.
    bool may_repeat() const { return moment_.has_value(); }
    // OK: the attempt's result stands. kWouldBlock: make another attempt. Else the request's
    // failure. May yield.
    Status end(const Status& result);

   private:
    Status begin_read();
    Status end_write();
    SiteGate& gate_;
    const SiteUse use_;
    const store::Call& call_;
    uint64_t standby_answers_ = 0;
    std::optional<shard::SiteMoment> moment_;
  };

 private:
  // What other reactors may know.
  struct Published {
    uint64_t open_at = UINT64_MAX;  // `standby_answers_`, or the maximum: see open_stamp()
    uint64_t revision = 0;
    bool follows = false;
  };
  bool in_doubt() const;
  bool is_outdated() const;
  std::optional<Instant> instant_of(const shard::SiteMoment& moment) const;
  bool exceeds_max_lag() const;
  bool has_site() const;
  void publish();
  void query(Instant deadline);
  Status refusal(SiteUse use) const;

  Runtime& runtime_;
  ShardClient& shards_;
  const replica::LocalReplicas& local_;
  const std::function<void()> on_new_contents_;
  shard::SiteView known_;
  // Of `known_.moment`. Nothing: the clocks have jumped, and its age is not known.
  std::optional<Instant> moment_at_;
  Instant asked_at_{};            // for `known_`
  bool unread_ = true;            // `known_` says nothing yet
  uint64_t standby_answers_ = 0;  // ShardClient's count before the query of `known_`
  uint64_t begun_ = 0;            // queries
  uint64_t ended_ = 0;
  uint64_t answered_ = 0;  // the latest that has succeeded
  Guarded<Published> published_;
  Status failure_;
  WaitQueue on_end_;
};

// For clients and operators: "https://a:9001 or https://b:9001".
std::string addresses_of_peer(const shard::SiteRecord& record);

}  // namespace drumlin::router
