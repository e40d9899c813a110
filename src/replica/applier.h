// Applier: the state machine of one shard on this node. Applies committed and durable entries in
// order, each with its changes to the kv and the bodies in one batch, and answers queries from the
// resulting state.
//
// A call is tried on the reactor first. If it would block for the disk, it runs again from the
// start in an offload job; shard_jobs.h says what else may run until that ends.
#pragma once

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "raft/types.h"
#include "replica/disk/recovery.h"
#include "replica/services.h"
#include "replica/shard_jobs.h"
#include "replica/snapshots/staging.h"
#include "replica/transport/wire.h"
#include "shard/shard.h"

namespace drumlin::shard {
struct Restart;
}  // namespace drumlin::shard

namespace drumlin::replica {

struct PackedReads;

class Applier {
 public:
  // Reads the state of the shard from the kv: in an offload job. kCorrupt, kIo.
  static Result<std::unique_ptr<Applier>> open(Services& services, uint32_t shard);

  // The last entry that the kv has applied, without opening the shard. Blocks for the disk.
  // kCorrupt, kIo.
  static Result<RecoveredLogs::Base> base(kv::Kv& kv, uint32_t shard);

  LogIndex applied() const { return before_run_ ? before_run_->applied : shard_->applied(); }
  Term applied_term() const { return before_run_ ? before_run_->term : shard_->applied_term(); }
  shard::LogTime time() const { return before_run_ ? before_run_->time : shard_->time(); }
  uint32_t level() const { return before_run_ ? before_run_->level : shard_->level(); }
  shard::ShardSite site() const { return before_run_ ? before_run_->site : shard_->site(); }
  shard::PackTotals packs() const { return before_run_ ? before_run_->packs : shard_->packs(); }
  shard::ShardPosition position() const {
    return before_run_ ? before_run_->position : shard_->position();
  }
  LogIndex last_event() const {
    return before_run_ ? before_run_->last_event : shard_->last_event();
  }
  WallTime next_expiry() const {
    return before_run_ ? before_run_->next_expiry : shard_->next_expiry();
  }
  bool locked() const { return !jobs_.reactor_may_change(); }  // a job uses the state
  // The transactions in the shard. The reference is good until a call of this yields.
  const shard::Locks& transactions() const { return shard_->locks(); }

  // Applies the entry after applied(). Never yields. kWouldBlock: nothing has changed, use apply().
  // REQUIRES: !locked(). Errors as apply().
  Status try_apply(const raft::Entry& entry, std::string& reply);
  // The same, in an offload job. Yields. kCancelled if a snapshot that includes the entry was
  // installed first. kCorrupt if the kv is damaged and no other node has its data: nothing has
  // changed. Otherwise a damaged or broken kv halts the node, and the next start rebuilds a damaged
  // one.
  Status apply(const raft::Entry& entry, std::string& reply);

  // What an entry has done besides its reply.
  struct Effects {
    std::vector<uint64_t> gone;   // large bodies that lost their last owner
    std::vector<uint64_t> coded;  // those whose copies it replaced by fragments
    size_t objects_written = 0;
    size_t objects_deleted = 0;
    bool held_for_readers = false;
    bool unlocked = false;  // it has ended a transaction, and unlocked its keys
  };
  // Of the last try_apply() or apply().
  const Effects& effects() const { return effects_; }

  // Consecutive entries that another thread applies. The reactor sees all of them at end_run().
  struct Run {
    struct Step {
      raft::Entry entry;
      kv::Batch batch = {};
      std::string reply = {};
      Effects effects = {};
    };
    ShardJobs::Permit permit;
    std::vector<Step> steps;  // apply_run() drops those that it has not applied
    Status failure = {};      // of the first of those
  };
  // Only writes of one object may be in a run: the reactor reads transactions() meanwhile, and
  // other entries need the state that directly follows them.
  static bool fits_run(const raft::Entry& entry);
  // Nothing: a job uses the state, or waits for it. Does not yield.
  std::optional<Run> begin_run(std::vector<Run::Step> steps);
  // On any thread. Does not block for the disk.
  void apply_run(Run& run);
  // Returns the failure, as try_apply() would. Does not yield.
  Status end_run(Run& run);

  // The keys under which the kv has the state.
  const shard::Keys& keys() const { return shard_->keys(); }
  // As shard::Shard's. Yields, and halts the node if the kv fails.
  struct Leftovers : shard::Leftovers {
    std::vector<shard::Payload> upkeep;  // see shard/upkeep.h
  };
  // Empty if their rows are damaged and the node can go on. `earliest`: that the time can be.
  Leftovers leftovers(const shard::FeedLimits& limits, WallTime earliest);

  // Answers from the state that is applied when the query runs. May yield. Errors of
  // shard::Shard::query; kCorrupt if the body is damaged; kTimeout if the query has not begun by
  // the deadline, as only a few reads that need the disk run at a time. The result counts only if
  // `packed` then wants no bodies.
  Result<QueryReply> query(const QueryRequest& request, Instant deadline, PackedReads& packed);

  // The whole state after entry `index`.
  struct Image {
    std::unique_ptr<kv::View> view;  // for offload jobs
    std::string prefix;              // of the shard's rows in it
    LogIndex index;
  };
  // Yields while a job works on the shard.
  Image image();

  // A snapshot from another node is written to an unused generation of the shard's rows, which then
  // replaces the current one. Each of these calls yields, works in an offload job, and halts the
  // node if the kv fails.
  void discard_staged();  // empties that generation
  // As in staging.h. `flush`: all staged rows are durable on return.
  std::vector<uint32_t> lacking(const std::vector<SnapshotPart::Row>& rows);
  void stage(const RowRange& range, bool flush);
  // Makes the received rows, the state after entry `index`, the durable state of the shard;
  // applied() is then `index`. Returns false and changes nothing if applied() is already there, or
  // if the rows are not a valid state.
  bool install(LogIndex index, Term term);
  // Replaces the state durably by an empty one; applied() is then 0. Yields and halts as above. No
  // snapshot may be in progress.
  void rebuild();
  // As shard::restart_shard(), durably. The result counts as an installed snapshot. Yields and halts
  // as above.
  void restart(const shard::Restart& order);
  // Removes the rows of earlier generations.
  void sweep();

  // The index of the last installed snapshot; 0: none.
  LogIndex installed() const { return installed_; }
  Term installed_term() const { return installed_term_; }
  // The members in the state that was opened or installed last. Nothing: the founders.
  const std::optional<raft::Membership>& loaded_members() const { return loaded_members_; }
  // Whether the kv had any row or chunk of the shard when it was opened.
  bool found_rows() const { return found_rows_; }
  struct Bytes {
    uint64_t objects = 0;  // the sum of the sizes of all present objects
    uint64_t local =
        0;  // with older versions, uploads and waste in packs, without what tiers store
    uint64_t striped = 0;  // the part of `local` whose fragments do not follow the replicas
  };
  // Yields; nothing if the kv cannot be read.
  std::optional<Bytes> count_bytes();

  // As shard::Shard's.
  uint64_t state_hash() const { return before_run_ ? before_run_->hash : shard_->state_hash(); }
  // For checkers. The reference is valid until a call of this yields.
  const shard::Shard& state_machine() const { return *shard_; }
  // Digest of the whole state. Blocks for the disk; for checkers and tests. REQUIRES: !locked().
  Result<shard::Digest> digest() {
    return shard_->digest(*services_.kv.snapshot(kv::Access::kBlocking));
  }

 private:
  Applier(Services& services, uint32_t shard)
      : services_(services), group_(shard), number_(shard), jobs_(services.runtime) {}
  Status apply_on(const kv::View& view, kv::Access access, const raft::Entry& entry,
                  kv::Batch batch, std::string& reply, Effects& effects);
  kv::Batch batch_for(const raft::Entry& entry);
  Result<QueryReply> query_on(const kv::View& view, const QueryRequest& request,
                              shard::Shard::Cache cache, PackedReads& packed) const;
  Status or_broken(Status status);
  Result<QueryReply> or_broken(Result<QueryReply> reply);

  Status load(const kv::View& view);
  std::string rows_of(uint32_t generation) const;
  std::unique_ptr<shard::Shard> next_shard() const;
  Status turn_to(const shard::Installed& next);
  void turned(const shard::Installed& next, std::unique_ptr<shard::Shard> shard);
  void in_job(const std::function<Status()>& work);

  Services& services_;
  const GroupId group_;
  const uint32_t number_;  // the shard's number
  uint32_t generation_ = 1;
  LogIndex installed_;
  Term installed_term_;
  std::optional<raft::Membership> loaded_members_;
  bool found_rows_ = false;
  std::unique_ptr<shard::Shard> shard_;
  // What the reactor reads instead of `shard_` while a run changes that.
  struct Counters {
    LogIndex applied;
    Term term;
    shard::LogTime time;
    uint32_t level;
    shard::ShardSite site;
    shard::ShardPosition position;
    LogIndex last_event;
    WallTime next_expiry;
    uint64_t hash;
    shard::PackTotals packs;
  };
  std::optional<Counters> before_run_;
  Effects effects_;
  ShardJobs jobs_;
};

}  // namespace drumlin::replica
