// Reach: everything that one caller may do in one bucket, and what allows it (decision 87).
//
// authorize() judges one request. This judges all requests at once, from the same compiled
// statements, and errs only towards more access: a request that authorize() allows is within a
// grant, unless an object's own ACL or owner allows it. A condition on the caller or the bucket is
// decided; one on the request makes its scope conditional.
//
// Pure.
#pragma once

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "auth/access.h"
#include "auth/policy/names.h"
#include "auth/reach/key_pattern.h"
#include "auth/rights.h"

namespace drumlin::auth {

// A set of requests.
struct ReachScope {
  PolicyActions actions = {};
  std::optional<KeyPattern> keys = {};  // nullopt: the actions are on the bucket itself
  std::vector<KeyPattern> except = {};  // without variables
  bool conditional = false;             // not all such requests are in the set

  // "s3:*" or "kv:*" if it has all actions on objects, or all on the bucket.
  std::vector<std::string_view> action_names() const;
};
// Some of "list", "read", "write", "delete", "view settings", "change settings", "change access".
std::vector<std::string_view> kinds_of_access(const PolicyActions& actions);

struct ReachRule {
  enum class Source : uint8_t { kRoot, kOwnership, kAcl, kBucketPolicy, kUserPolicy };
  Source source = Source::kRoot;
  std::vector<ReachScope> scopes = {};
  bool for_everybody = false;             // it is the same for all users
  size_t statement = 0;                   // of a policy: the index
  std::optional<UserPolicy> policy = {};  // of kUserPolicy
};

struct Reach {
  // Without what a Deny always takes, and without what the limits of a key or session exclude.
  std::vector<ReachRule> grants;
  std::vector<ReachRule> denials;  // those that take a part of the grants, or may
  std::vector<ReachRule> limits;   // the statements of limits that let the grants pass
  bool personal = false;           // it may exceed BucketReach::of_any_user()
  bool approximate = false;        // the policies were too large to be compared in full

  // Whether one grant allows the action on every key with this prefix, and no denial takes any of
  // them. False in doubt. `ownership` is the bucket's.
  bool has_all_objects(Action action, std::string_view prefix, Ownership ownership) const;
};

// Remembers what is the same for all callers, so such a statement is analysed once.
class BucketReach {
 public:
  // `bucket` may be that of a namespace. `rules` must outlive this.
  BucketReach(std::string bucket, uint64_t owner, const BucketRules& rules,
              std::string root_access_key);

  Reach of(const Principal& who);
  // Also decides the conditions on this request, so that only those on objects stay open. It
  // consumes this object, because what it remembers does not hold for other requests.
  Reach of_request(const Access& access) &&;
  // A user of another tenant, without anything that would show its name or its policies.
  Reach of_stranger(const Principal& who);
  // A user of any tenant whom the bucket does not name.
  Reach of_any_user();
  // What these policies give to a user of the owner's tenant.
  Reach of_holder(const Rights& rights);

  // The steps taken so far. Each takes some nanoseconds.
  size_t work() const { return work_; }

 private:
  enum class Identity : uint8_t { kKnown, kHidden, kAnyHolder };
  struct Subject;
  struct Rules;
  using Scopes = std::vector<ReachScope>;
  using Analysed = std::vector<std::optional<Scopes>>;  // by statement
  struct Remembered {
    UserPolicy policy;
    Analysed statements;
  };

  Reach analyse(const Principal& who, Identity identity, const PolicyContext* request = nullptr);
  Scopes whole(const PolicyActions& actions) const;
  PolicyActions allowed_by_acl(const Principal& who) const;
  void add_resources(const PolicyStatement& statement, const Subject& subject, Scopes& out);
  Scopes scopes_of(const PolicyStatement& statement, const Subject& subject,
                   std::optional<Scopes>* remembered);
  void add_policy(const Rights::Named& named, const Subject& subject, Rules& out);
  void add_bucket_policy(const Subject& subject, Rules& out);
  void add_acl(const Principal& who, Rules& out) const;
  bool exceeds_work(const ReachScope& a, const ReachScope& b);
  void apply_limit(const std::vector<ReachRule>& allows, Reach& reach);
  void apply_denials(const std::vector<ReachRule>& denials, Reach& reach);

  const std::string bucket_;
  const uint64_t owner_;
  const BucketRules& rules_;
  const std::string root_access_key_;
  const bool is_namespace_;
  const bool policy_is_restricted_;
  PolicyActions on_bucket_;
  PolicyActions on_keys_;
  PolicyActions acl_of_anonymous_;
  PolicyActions acl_of_any_user_;
  std::vector<AclGrant> acl_;
  Analysed bucket_policy_;
  std::map<std::string, Remembered> policies_;  // by name
  size_t work_ = 0;
  size_t work_limit_ = 0;     // of the present analysis
  bool approximate_ = false;  // the same
};

}  // namespace drumlin::auth
