// QuotaClient: a user of the tenant "north" that stores and removes objects, versions, unfinished
// uploads and values, and tells UsageChecker. It sends each request once, to a random node, and
// never uses a key again after an unknown outcome. Internal to sim/workload/tenants.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "sim/check/usage_checker.h"
#include "sim/workload/api_client.h"
#include "sim/workload/persistent_client.h"

namespace drumlin::sim {

// Who has the quota: the bucket "ann-plain", the user "north/ann", or the tenant.
enum class QuotaScope : uint8_t { kBucket, kUser, kTenant };
inline constexpr uint64_t kQuotaBytes = 60'000;  // at most

// The access key is the name without its tenant.
auth::Credentials keys_of_tenant_user(const std::string& name);

class QuotaClient {
 public:
  QuotaClient(World& world, Runtime& runtime, Cluster& cluster, CallRecorder& recorder,
              UsageChecker& usage, QuotaScope scope, uint32_t number, bool with_uploads);

  void step();

 private:
  using Item = UsageChecker::Item;
  // An acknowledged write.
  struct Stored {
    std::string bucket;
    std::string target;  // for DELETE
    StoredAmount amount = {};
    std::vector<Item> items = {};  // none if the quota does not cover the bucket
    bool may_overwrite = false;
  };
  struct Result {
    Outcome outcome = Outcome::kUnknown;
    int status = 0;
    bool over_quota = false;
    std::string body = {};
    std::string version = {};
  };

  Result send(const std::string& bucket, std::string_view method, const std::string& target,
              std::string_view body = {});
  // Sends a request that adds `amount`. If it is acknowledged, the amount is added to `into`.
  std::optional<Result> write(Stored& into, std::string_view method, const std::string& target,
                              std::string_view body, StoredAmount amount,
                              const Stored* replaced = nullptr);
  void put_object(const std::string& bucket);
  void upload(const std::string& bucket);
  void transact();
  void overwrite();
  void remove();
  bool covers(const std::string& bucket) const;
  std::string new_key();
  std::string new_body();

  const bool never_retry_ = true;
  World& world_;
  Cluster& cluster_;
  UsageChecker& usage_;
  const QuotaScope scope_;
  const uint32_t number_;
  const bool with_uploads_;
  PersistentClient client_;
  ApiClient api_;
  std::vector<Stored> stored_;
  uint32_t keys_ = 0;
  bool full_ = false;  // a write was refused since the last removal
};

}  // namespace drumlin::sim
