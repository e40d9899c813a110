// Quotas: refuses writes that would exceed the quota of their bucket, of its owner, or of the
// owner's tenant (decision 59).
//
// Partitions count what they hold, and know no quota. For each quota, a node measures the sum, and
// adds the writes that it has admitted since. It admits a write that fits if
//
//   - the measurement began after the write arrived, or
//   - the measurement is at most kMaxAge old, and the node's writes since then stay within its
//     allowance: kSlackPercent of the quota, divided among the nodes.
//
// So usage exceeds a quota by at most kSlackPercent, plus writes that were in progress together.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "router/buckets/buckets.h"
#include "router/buckets/users.h"
#include "router/origin.h"

namespace drumlin::router {

class Quotas {
  struct Meter;

 public:
  static constexpr Duration kMaxAge = 1s;
  static constexpr uint64_t kSlackPercent = 1;

  struct Amount {
    uint64_t bytes = 0;
    uint64_t objects = 0;
    uint64_t metadata = 0;  // bytes, as in shard/buckets/metadata_size.h
  };
  // What a write frees of the object that it finds.
  enum class Replaces : uint8_t {
    kObject,  // unless the bucket keeps versions
    kAttributes,
    kTags,
    kAcl,
    // Nothing, but the delete marker that hides an object is always admitted.
    kVisibility,
  };
  struct Write {
    const shard::BucketRecord* bucket = nullptr;
    Amount adds;
    std::string key = {};  // of the object that it changes, if any
    Replaces replaces = Replaces::kObject;
    std::optional<uint64_t> version = {};  // of that key; else the present one
  };
  // What the command may add to the bucket. growth.cpp must declare that for each type of command.
  static std::optional<Write> write_of(const shard::BucketRecord& bucket,
                                       const shard::Payload& command);
  // The write that deletes a key's present object.
  static Write deletion(const shard::BucketRecord& bucket, const std::string& key);

  // Admitted writes count as in progress while it lives.
  class Reservation {
   public:
    Reservation() = default;
    Reservation(Reservation&& other) noexcept : held_(std::exchange(other.held_, {})) {}
    Reservation& operator=(Reservation&& other) noexcept {
      held_.swap(other.held_);
      return *this;
    }
    ~Reservation();

   private:
    friend class Quotas;
    std::vector<std::pair<std::shared_ptr<Meter>, Amount>> held_;
  };

  // All references must outlive it.
  Quotas(Runtime& runtime, observe::Observer observer, ShardClient& shards, Buckets& buckets,
         Users& users);

  // Whether a quota covers the bucket. Yields only if the table of users is outdated.
  Result<bool> cover(const shard::BucketRecord& bucket, Instant deadline);
  // `atomic`: all writes are applied or none, so what one frees makes room for another. kNoSpace
  // with Reason::kOverQuota; kUnavailable: the usage cannot be measured. Yields.
  Result<Reservation> reserve(std::span<const Write> writes, bool atomic, Instant deadline);

 private:
  enum class Kind : uint8_t { kBucket, kUser, kTenant };
  using Scope = std::pair<Kind, uint64_t>;  // an incarnation, a user's id, or a tenant's number
  struct Demand;

  Result<std::map<Scope, Demand>> demands_of(std::span<const Write> writes, Instant deadline);
  Result<Amount> admit(Scope scope, const Demand& demand, Meter& meter, bool atomic,
                       Instant deadline);
  Result<Amount> net_growth(const Demand& demand, bool atomic, Instant deadline);
  Result<Amount> freed_by(const Write& write, Instant deadline);
  Status await_measurement(Scope scope, const Demand& demand, Meter& meter, Instant deadline);
  Result<Amount> measure(Scope scope, const Demand& demand, Instant deadline);
  std::shared_ptr<Meter> meter_of(Scope scope);

  Runtime& runtime_;
  ShardClient& shards_;
  Buckets& buckets_;
  Users& users_;
  std::map<Scope, std::shared_ptr<Meter>> meters_;
  observe::Counter& refusals_;
  observe::Counter& measurements_;
};

}  // namespace drumlin::router
