// Transactions: drives the two-phase commit of txn/coordinator.h. Transactions of failed
// coordinators are resolved by recovery.h.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <vector>

#include "base/blob.h"
#include "observe/observer.h"
#include "replica/local_replicas.h"
#include "router/feature_levels.h"
#include "router/shard_client.h"
#include "router/txn/explanation.h"
#include "router/txn/recovery.h"
#include "shard/command.h"
#include "shard/txn/types.h"
#include "store/ranges.h"
#include "txn/coordinator.h"

namespace drumlin::router {

class Transactions {
 public:
  // All references must outlive it.
  Transactions(Runtime& runtime, observe::Observer observer, Origin origin, ShardClient& shards,
               replica::LocalReplicas& local, const FeatureLevels& levels);

  // The replies of the participants that have answered, by shard.
  using Votes = std::map<uint32_t, shard::Reply>;
  using Ranges = std::vector<store::RangeResult>;
  struct Work {
    // The operations of each participant, including the anchor, by shard. Bodies are views into
    // `bodies`.
    std::map<uint32_t, std::vector<shard::Operation>> parts;
    std::map<uint32_t, shard::Author> authors;  // by shard, for buckets that record changes
    std::vector<Blob> bodies;
    uint32_t anchor = 0;
    // The client's name for the transaction, if any, and a function that encodes the answer to
    // store under it; empty if a refusal is not final. The anchor must follow from the name alone.
    shard::RequestDigest request = {};
    std::function<std::string(const Votes&, const Ranges&)> answer = {};
    std::shared_ptr<Explanation> explanation = {};  // null: not asked for
    // Reads the locked ranges, once all participants have prepared. It is called only within run().
    std::function<Result<Ranges>()> read_ranges = {};
  };
  struct Ended {
    bool committed = false;
    Votes votes;         // if not committed: the reason, from at least one participant
    std::string answer;  // if named: the first stored answer, maybe of an earlier attempt
    Ranges ranges = {};  // if committed, or if one of them has failed
  };
  // Yields. Retries lock conflicts until the deadline. kUnavailable: nothing was done;
  // kOutcomeUnknown. With an explanation it also waits briefly for the steps after the decision.
  Result<Ended> run(const std::shared_ptr<const Work>& work, Instant deadline);
  // The same for an unnamed transaction within one shard, which takes one log entry. Yields.
  Result<shard::Reply> run_in_one(uint32_t shard, std::vector<shard::Operation> operations,
                                  shard::Author author, Explanation* explanation, Instant deadline);

  // As TransactionRecovery::open().
  store::OpenTransactions open() const { return recovery_.open(); }

  // Whether a participant that refused to prepare may agree to another attempt.
  static bool is_retryable(const shard::Reply& vote) {
    if (vote.code != Code::kAborted) return false;
    // Without a detail: a resolver has aborted the attempt.
    return vote.detail == shard::Detail::kConflict || vote.detail == shard::Detail::kNone;
  }

  void start();
  void stop() { stopping_.cancel(); }

 private:
  struct Run;
  using RunPtr = std::shared_ptr<Run>;
  Result<Ended> try_until(const std::shared_ptr<const Work>& work, Instant deadline);
  Result<Ended> try_once(const std::shared_ptr<const Work>& work, Instant deadline);
  bool may_stage(const Work& work) const;
  Status read_ranges(const RunPtr& run);
  void send_all(const RunPtr& run, const txn::Sends& sends);
  txn::Sends perform(Run& run, const txn::Send& send);
  // Each sets `reply`, if there is one.
  txn::Sends take_step(Run& run, const txn::Send& send, std::optional<shard::Reply>& reply);
  txn::Sends prepare(Run& run, uint32_t shard, std::optional<shard::Reply>& reply);
  txn::Sends decide(Run& run, std::optional<shard::Reply>& reply);
  txn::Sends withdraw(Run& run, std::optional<shard::Reply>& reply);
  Result<Ended> record_refusal(const Work& work, Ended ended, Instant deadline);
  template <typename Write>
  std::optional<shard::Reply> retry_until_answered(Write&& write);

  bool contended(const Work& work) const;
  void remember_conflict(const Work& work);

  void forget();

  Runtime& runtime_;
  const Origin origin_;
  ShardClient& shards_;
  const replica::LocalReplicas& local_;
  const FeatureLevels& levels_;
  TransactionRecovery recovery_;
  std::map<uint32_t, Instant> contended_until_;                    // by shard
  std::map<uint32_t, std::vector<txn::TransactionId>> forgotten_;  // by shard; not yet sent
  Cancellation stopping_;
  observe::Counter& in_one_shard_;
  observe::Counter& committed_;
  observe::Counter& repeated_;
  observe::Counter& conflicts_;
  observe::Counter& fenced_;
};

}  // namespace drumlin::router
