// BucketAccess: what all requests about a bucket have in common. It finds the bucket's record,
// checks the caller's permissions, and retries a request whose cached record was stale.
//
// Each frontend has one too. All else of the router belongs to the first reactor, and is used
// through on_router().
#pragma once

#include <cstdint>
#include <optional>
#include <string_view>

#include "router/buckets/buckets.h"
#include "router/buckets/quotas.h"
#include "router/function_ref.h"
#include "router/shard_client.h"
#include "runtime/reactors.h"
#include "shard/query.h"
#include "store/objects.h"

namespace drumlin::router {

// What to do if access depends on the object itself, such as on its tags (auth/access.h).
enum class ObjectCheck : uint8_t {
  kDeny,
  kDeferred,  // the request's handler checks access once it has the object
};

class BucketAccess {
 public:
  // All references must outlive it.
  BucketAccess(Runtime& runtime, ShardClient& shards, Buckets& buckets, Quotas& quotas)
      : runtime_(runtime),
        router_(runtime),
        shards_(shards),
        buckets_(buckets),
        quotas_(quotas),
        policies_(buckets.policies()) {}
  // For another reactor, which must not call quotas() or reserve().
  BucketAccess(Runtime& runtime, Policies& policies, const BucketAccess& first)
      : runtime_(runtime),
        router_(first.router_),
        shards_(first.shards_),
        buckets_(first.buckets_),
        quotas_(first.quotas_),
        policies_(policies) {}

  // Returns step(), which runs on the router's reactor.
  template <typename Step>
  auto on_router(const Step& step) {
    return call_on(runtime_, router_, "front request", step);
  }
  // The same for a step that may wait for long. kExhausted: that reactor has no fibers to spare.
  template <typename Step>
  auto ask_router(const Step& step) {
    return on_router([&]() -> decltype(step()) {
      if (&runtime_ == &router_ || !router_.scheduler().crowded()) return step();
      return Status(Code::kExhausted, "the node has too many connections and requests");
    });
  }

  // Runs `use` with the bucket's record, and again with a fresh one whenever a partition reports
  // ours as stale. `call` must have access to the bucket, and to the key if there is one.
  template <typename T>
  Result<T> with_bucket(std::string_view bucket, std::string_view key, const store::Call& call,
                        FunctionRef<Result<T>(const shard::BucketRecord&)> use,
                        ObjectCheck object_check = ObjectCheck::kDeny);
  // Returns the record if `call` has access to the bucket, and to the key if there is one. Asks the
  // catalogue before access is denied.
  Result<shard::BucketRecord> lookup_for(std::string_view bucket, std::string_view key,
                                         const store::Call& call, bool fresh,
                                         ObjectCheck object_check = ObjectCheck::kDeny);
  // Checks access without reading the object: if the answer depends on it, access is denied.
  Status may_use_now(const shard::BucketRecord& bucket, std::string_view key,
                     const store::Call& call);
  Policies& policies() { return policies_; }
  Quotas& quotas() { return quotas_; }
  // Quotas::reserve() for one write. kAborted: it was refused by an outdated record of the bucket.
  Result<Quotas::Reservation> reserve(const Quotas::Write& write, Instant deadline);

  // Call it when a partition has closed itself for a delete. If the delete is decided, the bucket
  // is gone, even if the cached record still shows it. kNotFound, kAborted.
  Status check_unchanged(const shard::BucketRecord& bucket, Instant deadline);

  uint32_t shard_of(const shard::BucketRecord& bucket, std::string_view key) const;
  // Sends `command` to the key's shard, with the caller as its author, and translates the reply.
  // Obeys quotas. kNotFound: it brings an object lock, and the bucket has none.
  Result<store::Written> write_object(const shard::BucketRecord& bucket, std::string_view key,
                                      shard::Command& command, const store::Call& call,
                                      CallSite site = CallSite::here());
  // For a write that a quota has refused: the answer to its earlier attempt. kNoSpace with
  // Reason::kOverQuota: no earlier attempt was answered.
  Result<store::Written> repeat_answer(const shard::BucketRecord& bucket, std::string_view key,
                                       const shard::RequestDigest& request, Instant deadline);
  Result<store::Written> write_object(const shard::BucketRecord& bucket, std::string_view key,
                                      shard::Command&& command, const store::Call& call,
                                      CallSite site = CallSite::here()) {
    return write_object(bucket, key, command, call, site);
  }

 private:
  Result<shard::BucketRecord> lookup(std::string_view bucket, bool fresh, Instant deadline);
  // kAborted: there is no newer record.
  Result<shard::BucketRecord> newer(const shard::BucketRecord& used, std::string_view key,
                                    const store::Call& call, ObjectCheck object_check);
  static bool may_be_stale(const Status& failure);

  Runtime& runtime_;
  Runtime& router_;
  ShardClient& shards_;
  Buckets& buckets_;
  Quotas& quotas_;
  Policies& policies_;
};

template <typename T>
Result<T> BucketAccess::with_bucket(std::string_view bucket, std::string_view key,
                                    const store::Call& call,
                                    FunctionRef<Result<T>(const shard::BucketRecord&)> use,
                                    ObjectCheck object_check) {
  Result<shard::BucketRecord> record = lookup_for(bucket, key, call, /*fresh=*/false, object_check);
  while (record.ok()) {
    Result<T> answer = use(*record);
    if (answer.ok() || !may_be_stale(answer.status())) return answer;
    // The cached record may be of a deleted bucket, or the bucket is being changed.
    record = newer(*record, key, call, object_check);
    if (record.is(Code::kAborted)) return answer;
  }
  return record.status();
}

// The version to request from a partition. In a bucket that never had versioning, the "null"
// version is the current object, which releases without versions can also serve.
std::optional<uint64_t> version_in(const shard::BucketRecord& bucket, std::optional<uint64_t> id);

// What the shard has stored under a client's id for a request.
Result<shard::GetOutcomeReply> stored_outcome(ShardClient& shards, uint32_t shard,
                                              const shard::RequestDigest& request,
                                              Instant deadline);

// The author for the bucket's change feed. Empty if the bucket records no changes.
shard::Author author_in(const shard::BucketRecord& bucket, const store::Call& call,
                        shard::Author::Means means = shard::Author::Means::kRequest);

// Translates a partition's answer into an error of the store. Only kAborted means that our bucket
// record may be stale.
Status refusal(Code code, shard::Detail detail, std::string_view bucket);

}  // namespace drumlin::router
