// Principal: who a request is from, once that is known. What it may do is decided in auth/access.h.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "base/time.h"

namespace drumlin::auth {

struct Credential;
struct Rights;

// The id of no user.
inline constexpr uint64_t kNobodysUser = UINT64_MAX;

// Per second, on each node. 0: no limit.
struct Rates {
  uint64_t requests = 0;
  uint64_t bytes = 0;
  bool any() const { return requests != 0 || bytes != 0; }
};

struct Principal {
  enum class Kind : uint8_t {
    kNobody,     // nothing has been verified
    kAnonymous,  // has sent no credentials, and wants what is open to everybody
    kMetrics,    // holds the token of the configuration that is good for metrics
    kUser,       // of the table of users
    kRoot,       // holds the key of the configuration
  };
  Kind kind = Kind::kNobody;
  uint64_t user = 0;  // as whose the buckets that it makes are stored; root's are 0's
  std::string name;   // for people
  // What policies of users say of it; nullptr: nothing. See auth/rights.h.
  std::shared_ptr<const Rights> rights = nullptr;
  std::optional<WallTime> token_issued = {};  // of temporary credentials
  std::string address = {};                   // that the request came from; empty: not known
  Rates own_rates = {};
  Rates tenant_rates = {};
  // What the caller has shown (auth/session_token.h); nullptr if the node acts for itself.
  std::shared_ptr<const Credential> credential = nullptr;
  bool manages_own_keys = false;  // by the setting auth.own_keys, unless a policy denies it
  // Of its ARN (decision 82).
  std::string account_id = {};  // the setting auth.account_id
  std::string path = {};        // such as "staff/"; empty: none
  bool shares_arn = false;      // "user/TENANT/NAME" also names a default user, by its path
  uint64_t table_version = 0;   // of the table of users that it was made from; 0: of none

  static Principal root() { return {Kind::kRoot, 0, "drumlin"}; }
  static Principal anonymous() { return {Kind::kAnonymous, kNobodysUser, "anonymous"}; }
  static Principal root(std::string_view of_account) {
    Principal out = root();
    out.account_id = of_account;
    return out;
  }
  static Principal metrics() { return {Kind::kMetrics, 0, "metrics token"}; }
  static Principal of_user(uint64_t id, std::string name) {
    return {Kind::kUser, id, std::move(name)};
  }
  bool is_root() const { return kind == Kind::kRoot; }
};

// As Amazon's canonical ids look: 64 hex digits. No secret. Root's follows from its access key.
std::string canonical_user_id(uint64_t user, std::string_view root_access_key);

}  // namespace drumlin::auth
