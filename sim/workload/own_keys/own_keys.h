// OwnKeysWorkload: one client changes a user's keys in every way of docs/KEYS.md, `key_steps`
// times: expiry, narrowing policy, state and secret. The key and the user are deleted and created
// again, often with the same secret. The key creates a second key, and temporary credentials.
// Meanwhile other clients read objects and values with all credentials that there ever were.
//
//   keys  an answer that no state of the catalogue explains, from a second before the request on
//         (CatalogueHistory); an acknowledged change that is in no state; a key that is wider than
//         the key that created it
#pragma once

#include <cstdint>
#include <functional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "auth/credentials.h"
#include "sim/check/catalogue_history.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/api_client.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class OwnKeysWorkload final : public Workload {
 public:
  OwnKeysWorkload(World& world, const Plan& plan, Cluster& cluster);

  void start() override;
  // Reads once with each of the credentials.
  void read_back() override;

 private:
  struct Caller {
    auth::Credentials key;  // the lasting one
    // Of temporary credentials: they belong to one of these generations of the key.
    std::set<uint64_t> generations = {};
    auth::Credentials temporary = {};
    std::string token = {};
    WallTime expires{};  // early, if the key had an expiry at the time
  };
  using Effect = std::function<bool(const UsersState::Key&)>;

  void spawn(void (OwnKeysWorkload::*body)(ApiClient&));
  void administer(ApiClient& api);
  bool prepare(ApiClient& api);
  void repair(ApiClient& api);
  void take_step(ApiClient& api);
  bool change(ApiClient& api, std::string_view method, const std::string& target,
              std::string_view body = {});
  void update(ApiClient& api, std::string_view field, const std::string& value,
              const Effect& effect);
  void create_second_key(ApiClient& api);
  void begin_session(ApiClient& api);
  void try_narrowed_session_of_root(ApiClient& api);
  void keep_reading(ApiClient& api);
  void read_with_all(ApiClient& api);
  void read(ApiClient& api, const Caller& caller, bool may_write);
  // What a read of the object may get in this state. `asked`: when it was sent.
  std::set<int> statuses_in(const UsersState& state, const Caller& caller, uint32_t door,
                            WallTime asked) const;
  auth::Credentials present_key() const;

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  CatalogueHistory catalogue_;
  Runtime* runtime_ = nullptr;
  std::vector<Caller> callers_;  // empty until the objects exist
  uint32_t fibers_ = 0;
  bool changing_ = true;
};

}  // namespace drumlin::sim
