// UserPolicyWorkload: grants a user access to one of root's objects and revokes it again, in every
// way that the API has, while that user reads through any node. The user, its key, its group and
// its policy are deleted and made again under the same names.
//
//   visitors  an answer that no state of the catalogue explains, from a second before the request
//             on (CatalogueHistory)
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "sim/check/catalogue_history.h"
#include "sim/check/verdict.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/api_client.h"
#include "sim/workload/call_recorder.h"
#include "sim/workload/persistent_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class UserPolicyWorkload final : public Workload {
 public:
  UserPolicyWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict);

  // Creates the objects, then changes the access and reads. Runs only if the plan has `users`.
  void start() override;
  void read_back() override {}  // the clients check each answer at once

 private:
  bool prepare(PersistentClient& client);
  void run(PersistentClient& client, ApiClient& api);
  void grant(ApiClient& api);
  void revoke(ApiClient& api);
  void create_key(ApiClient& api);
  void put_policy(ApiClient& api, uint32_t door);
  void change(ApiClient& api, std::string_view method, const std::string& target,
              std::string_view body = {});
  void visit_meanwhile(Runtime& runtime, uint32_t round);
  // Reads the object `door`, with the secret of this number.
  void visit(PersistentClient& client, uint32_t secret, uint32_t door);

  World& world_;
  Cluster& cluster_;
  Verdict& verdict_;
  const uint32_t rounds_;   // of granting or revoking
  CallRecorder unchecked_;  // never checked: the model has no policies
  CatalogueHistory catalogue_;
  uint32_t secret_ = 0;  // the number of the latest one
  uint32_t door_ = 0;    // the object of the latest grant
};

}  // namespace drumlin::sim
