// TenantWorkload: two tenants. The users of "north" fill a quota of their tenant, of one user or of
// one bucket, through all nodes (QuotaClient). Meanwhile an operator changes the quota and reads
// the usage, and the users of "south" try to reach north's data and to exceed their request rate.
//
//   over_quota, under_quota, usage   see UsageChecker
//   isolation    a tenant's administrator has seen or changed something of another tenant
//   rate         more or fewer requests were served than the rate limit allows
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/check/usage_checker.h"
#include "sim/workload/api_client.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/persistent_client.h"
#include "sim/workload/tenants/quota_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class TenantWorkload final : public Workload {
 public:
  TenantWorkload(World& world, const Plan& plan, Cluster& cluster);

  // Creates the tenants, and then takes the plan's `tenant_steps`.
  void start() override;
  // Compares the reported usage with what was acknowledged.
  void read_back() override;

 private:
  bool prepare(PersistentClient& client, ApiClient& api);
  bool create_user(ApiClient& api, const std::string& name);
  bool create_bucket(PersistentClient& client, const std::string& owner, const std::string& name);
  ApiClient::Answer change(ApiClient& api, std::string_view method, const std::string& target,
                           std::string_view body = {});
  void spawn_writer(Runtime& runtime, uint32_t number);
  bool set_quota(ApiClient& api);
  bool check_usage(ApiClient& api, const bool& stopped);
  void intrude(PersistentClient& client, ApiClient& api);
  void exceed_rate(PersistentClient& client);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  CallRecorder unchecked_{{}, false};  // never checked: the model has no quotas
  UsageChecker usage_;
  QuotaScope scope_ = QuotaScope::kTenant;
  bool prepared_ = false;
  uint32_t steps_ = 0;  // taken by all writers
};

}  // namespace drumlin::sim
