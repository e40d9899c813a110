// Authorization: decides whether a principal may perform an action on a bucket or object.
//
// Root may do everything. A user without policies may create buckets and has full access to its
// own. A user with policies may do what they allow instead (auth/rights.h), and a session is
// limited by its policy. The bucket policy (auth/policy/policy.h) grants access to others, except
// for a few actions (auth/reserved_actions.h). Its denials also apply to the owner and to root, but
// root may always read, set and remove a policy.
// If no policy decides, the ACLs of the bucket and the object may allow the request (auth/acl.h).
// The metrics token allows metrics and health checks. Everything else is denied.
//
// A user's policies grant nothing in another tenant (base/tenant.h). Only the bucket's own policy
// or ACL can. Of the admin actions, users outside the default tenant get only those about their
// tenant, and users inside it need admin:ManageTenants to reach other tenants.
//
// Pure. The owner and the policy come from the bucket's record as it was read. A command that
// changes that record must compare the owner again when it is applied.
#pragma once

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "auth/acl.h"
#include "auth/policy/policy.h"
#include "auth/principal.h"
#include "base/status.h"

namespace drumlin::auth {

// An action, named as in policies: "s3:GetObject" for S3, "kv:GetValue" for the key-value API and
// "admin:ViewStatus" for the admin API. Those with "drumlin:" are root's alone, and no policy names
// them. It is built from literals only, so it never dangles.
class Action {
 public:
  template <size_t N>
  constexpr Action(const char (&name)[N]) : name_(name, N - 1) {}  // NOLINT
  constexpr std::string_view name() const { return name_; }
  constexpr bool operator==(const Action&) const = default;

  // The action of policies with this name, in any letter case.
  static std::optional<Action> named(std::string_view name);
  static std::vector<Action> of_administration();

 private:
  constexpr explicit Action(std::string_view name) : name_(name) {}

  std::string_view name_;
};

inline constexpr Action kManageTenants = "admin:ManageTenants";
inline constexpr Action kManageOwnKeys = "admin:ManageOwnKeys";

// The access settings of a bucket.
struct BucketRules {
  const BucketPolicy* policy = nullptr;  // nullptr: it has none
  std::string_view acl = {};
  Ownership ownership = Ownership::kUnset;
  PublicAccessBlock block = {};
  bool unversioned = false;  // versioning has never been enabled
};
// The access settings of a stored object.
struct ObjectRules {
  std::optional<uint64_t> owner = {};  // nullopt: the bucket's owner
  std::string_view acl = {};
  const std::vector<std::pair<std::string, std::string>>* tags = nullptr;
};
// A bucket, or an object in it. All fields are empty for actions on the node. A request for several
// objects is first authorized without a key, which succeeds, and later once for each object.
struct Resource {
  std::string_view bucket = {};
  std::optional<uint64_t> owner = {};  // of the bucket; nullopt: it does not exist yet
  std::string_view key = {};
  const BucketRules* rules = nullptr;   // nullptr: it has none
  const ObjectRules* object = nullptr;  // nullptr: it has not been read yet
};

// The facts about a request that matter besides principal, action and resource.
struct RequestFacts {
  // The user that x-amz-expected-bucket-owner names.
  std::optional<uint64_t> expected_owner = {};
  // For policies. If it is null and a policy needs it, authorize() returns kUnavailable.
  std::shared_ptr<const PolicyContext> context = {};
};
// Stands for an expected owner that does not exist.
inline constexpr uint64_t kNoOwner = kNobodysUser;

// Returns OK, or kPermissionDenied with a reason for the log. kUnavailable: see
// RequestFacts::context. kFailedPrecondition: the object's ACL or tags decide, so call again with
// Resource::object. Only a caller who may list the bucket may learn that the object is missing.
Status authorize(const Principal& who, Action action, const Resource& on, const RequestFacts& in);

// An action of IAM or STS, such as "iam:CreateUser".
struct IdentityAction {
  std::string_view name;
  std::vector<std::string> target = {};  // each spelling of it, such as "role/PATH/NAME"
  // Otherwise only a denial counts, since an admin: action or a trust policy grants it.
  bool needs_allow = false;
};
// Errors as above. The policy of a key or session can deny such an action, but need not allow it:
// that policy also limits the credentials that the action creates.
Status authorize_identity(const Principal& who, const IdentityAction& action,
                          const RequestFacts& in);

// For listing and creating buckets: returns the owner whose buckets the caller may use without a
// policy, or nullopt for all owners. kPermissionDenied: the caller may use no buckets.
Result<std::optional<uint64_t>> owner_filter(const Principal& who, const RequestFacts& in);

// What to authorize. It accompanies every call that is made for a request.
struct Access {
  Principal who;
  Action action;
  std::vector<Action> also = {};  // further actions needed on the same resource
  RequestFacts in = {};
};
Status authorize(const Access& access, const Resource& on);

}  // namespace drumlin::auth
