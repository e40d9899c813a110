// TransactionRequests: handles the requests about several objects at once (store/transactions.h),
// and the listing of open transactions (store/open_transactions.h).
#pragma once

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "router/bucket_access.h"
#include "store/store.h"

namespace drumlin::router {

class Encryptor;
class Explanation;
class FeatureLevels;
class LargeRequests;
class SourceChecks;
class Transactions;

class TransactionRequests {
 public:
  // All references must outlive it.
  TransactionRequests(Runtime& runtime, store::Store& store, BucketAccess& access,
                      ShardClient& shards, const rpc::Nodes& nodes, Buckets& buckets,
                      Transactions& transactions, LargeRequests& large, Encryptor& encryptor,
                      const FeatureLevels& levels)
      : runtime_(runtime),
        store_(store),
        access_(access),
        shards_(shards),
        nodes_(nodes),
        buckets_(buckets),
        transactions_(transactions),
        large_(large),
        encryptor_(encryptor),
        levels_(levels) {}

  // transact.cpp
  Result<store::Transacted> on(store::Transact& request, const store::Call& call);
  // batches.cpp
  Result<store::Transacted> on(store::RunBatch& request, const store::Call& call);
  // stored_answers.cpp
  Result<store::FoundTransaction> on(store::FindTransaction& request, const store::Call& call);
  Result<Blob> on(store::Remember& request, const store::Call& call);
  // reads.cpp
  Result<store::GotObjects> on(store::GetObjects& request, const store::Call& call);
  // open_transactions.cpp
  Result<store::OpenTransactions> on(store::ListTransactions& request, const store::Call& call);

 private:
  // Attempts of a request whose bucket records turn out to be stale.
  static constexpr int kFreshRecords = 4;
  static Status too_many_changes() {
    return {Code::kAborted, "a bucket or namespace of the request is being deleted"};
  }

  struct Parts;  // the operations of a request, by shard
  enum class Purpose : uint8_t {
    kTransaction,
    kBatch,
    // A retry must split the operations into the same log entries, whatever has changed.
    kRepeatableBatch,
  };
  Result<Parts> parts_of(const std::vector<store::Operation>& operations, const store::Call& call,
                         bool fresh, Purpose purpose);
  Status prepare_closed(const std::vector<store::Operation>& operations,
                        const std::vector<shard::OperationResult>& last, Parts& parts,
                        Instant deadline);
  Status add_ranges(const std::vector<store::RangeOperation>& ranges, const store::Call& call,
                    bool fresh, Parts& parts);
  Result<shard::Addition> addition_of(const store::Operation& op, const store::Call& call,
                                      bool with_value);
  Result<std::vector<shard::LargePiece>> large_of(const store::Operation& op,
                                                  const shard::BucketRecord& bucket) const;
  Status encrypt_all(std::vector<store::Operation>& all, const store::Call& call);

  Result<store::Transacted> transact_with_sources(store::Transact& request,
                                                  const store::Call& call);
  struct Results;
  Result<Results> transact(Parts parts, const std::vector<store::Operation>& all,
                           const store::Transact& request, const SourceChecks& source_checks,
                           const std::shared_ptr<Explanation>& explanation,
                           const store::Call& call);
  Result<std::optional<store::Transacted>> transact_with(
      SourceChecks& source_checks, const std::vector<store::Operation>& all,
      const store::Transact& request, const std::shared_ptr<Explanation>& explanation,
      const store::Call& call);
  void mark_drafts_used(const std::vector<store::Operation>& all);
  static store::Transacted transacted(std::vector<shard::OperationResult> results,
                                      std::vector<store::RangeResult> ranges,
                                      std::string note = {});
  static Result<store::Transacted> stored_answer(std::string_view bytes);
  Result<store::Transacted> first_answer_or(const Status& failure, const store::Transact& request,
                                            const store::Call& call);
  Result<store::Transacted> checked_answer(std::string_view bytes, const store::Transact& request,
                                           const store::Call& call);
  uint32_t anchor_of(const shard::RequestDigest& name) const;
  Result<shard::GetOutcomeReply> outcome_under(const shard::RequestDigest& name, Instant deadline);

  struct PartitionRead;  // the keys that GetObjects reads from one partition
  Status get_part(const PartitionRead& wanted, const store::GetObjects& request,
                  std::vector<store::GotObject>& out, Instant deadline);

  Status name_buckets(std::vector<store::AwaitedLock>& waits, const store::Call& call);

  Runtime& runtime_;
  store::Store& store_;
  BucketAccess& access_;
  ShardClient& shards_;
  const rpc::Nodes& nodes_;
  Buckets& buckets_;
  Transactions& transactions_;
  LargeRequests& large_;
  Encryptor& encryptor_;
  const FeatureLevels& levels_;
};

}  // namespace drumlin::router
