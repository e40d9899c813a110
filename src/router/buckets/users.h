// Users: the users besides root and their keys, as every node caches them. The records are in the
// catalogue; a node caches the whole table and refreshes it while it is used, so that neither a
// valid nor an unknown key costs a read. A refresh brings only the records that have changed.
//
// A returned table was read, linearizably, at most kFresh before the call. So it includes every
// change that was acknowledged a second earlier, even if the clock runs ten percent slow. Without
// an answer of shard 0 there is no table, and only root has access.
#pragma once

#include "base/concurrency/guarded.h"
#include "router/observer.h"
#include "router/shard_client.h"
#include "store/users.h"

namespace drumlin::router {

class Users {
 public:
  static constexpr Duration kFresh = 900ms;
  // A used table of this age is refreshed in the background, so that no request waits for it.
  static constexpr Duration kRefreshAfter = 450ms;

  Users(Runtime& runtime, observe::Observer observer, ShardClient& shards,
        store::UserSettings settings = {}, RouterObserver* watch = nullptr);

  const store::UserSettings& settings() const { return settings_; }
  // A table that is at most kFresh old. Yields only if there is none. kUnavailable.
  Result<store::UserTablePtr> users(Instant deadline);
  // As users(), but an older table if shard 0 does not answer soon.
  Result<store::UserTablePtr> latest(Instant deadline);
  // A table that needs no refresh yet, or null. Any reactor may call it, with its time.
  store::UserTablePtr cached(Instant now) const;
  // The present table. Yields. kUnavailable.
  Result<store::UserTablePtr> users_now(Instant deadline);
  // Runs a command of shard/users/types.h. Yields. Returns the shard's own answer, or the errors of
  // ShardClient::write.
  Result<shard::Reply> change(shard::Payload command, Instant deadline);

 private:
  // Whether the table is from a read that began at `since` or later, and not before read number
  // `read`.
  bool known(Instant since, uint64_t read) const {
    return table_ != nullptr && as_of_ >= since && as_of_read_ >= read;
  }
  Result<store::UserTablePtr> wait_for(Instant since, uint64_t read, Instant deadline);
  void begin_refresh(Instant deadline);
  Status refresh(Instant deadline);

  Runtime& runtime_;
  ShardClient& shards_;
  const store::UserSettings settings_;
  RouterObserver* const watch_;
  store::UserTablePtr table_;
  Instant as_of_{};          // when the read of table_ began
  uint64_t as_of_read_ = 0;  // and its number
  uint64_t begun_ = 0;       // number of reads begun
  uint64_t needed_ = 0;      // earlier reads may lack our last change
  struct Published {
    store::UserTablePtr table;
    Instant until{};
  };
  Guarded<Published> published_;  // for cached()
  bool refreshing_ = false;
  Status last_refresh_;
  WaitQueue refreshed_;
  observe::Counter& reads_;
  observe::Counter& read_bytes_;
};

}  // namespace drumlin::router
