#include "auth/access.h"

#include <algorithm>
#include <array>
#include <string>

#include "auth/minio_rules.h"
#include "auth/policy/names.h"
#include "auth/reserved_actions.h"
#include "auth/rights.h"
#include "base/search.h"
#include "base/tenant.h"
#include "base/text/text.h"

namespace drumlin::auth {
namespace {

constexpr std::string_view kOfNodes = "drumlin:";
constexpr std::string_view kInternalNamespaces = "~.";  // see shard/buckets/namespaces.h
constexpr Action kCreateBucket = "s3:CreateBucket";
constexpr Action kCreateNamespace = "kv:CreateNamespace";
constexpr Action kGetMetrics = "admin:ViewMetrics";
constexpr Action kGetHealth = "drumlin:GetHealth";

Status denied(const Principal& who, Action action, const Resource& on, std::string_view why) {
  std::string text = who.name.empty() ? "an unknown caller" : who.name;
  text.append(" may not ").append(action.name());
  if (!on.bucket.empty()) text.append(" on ").append(on.bucket);
  if (!on.key.empty()) text.append("/").append(on.key);
  return {Code::kPermissionDenied, text.append(": ").append(why)};
}

bool needs_no_policy(const Principal& who, Action action) {
  const bool watches = action == kGetMetrics || action == kGetHealth;
  return (who.is_root() && !who.rights) || (who.kind == Principal::Kind::kMetrics && watches);
}

constexpr std::string_view kNoBuckets = "only root and users may use buckets";

bool may_have_buckets(const Principal& who) {
  return who.kind == Principal::Kind::kRoot || who.kind == Principal::Kind::kUser;
}

struct ByList {
  Action action;
  std::optional<AclPermission> permission;  // nullopt: only the object's owner has it
};
// The actions that a bucket's ACL can allow.
constexpr std::array kByBucket = {
    ByList{"s3:ListBucket", AclPermission::kRead},
    ByList{"s3:ListBucketVersions", AclPermission::kRead},
    ByList{"s3:ListBucketMultipartUploads", AclPermission::kRead},
    ByList{"s3:PutObject", AclPermission::kWrite},
    ByList{"s3:DeleteObject", AclPermission::kWrite},
    ByList{"s3:AbortMultipartUpload", AclPermission::kWrite},
    ByList{"s3:ListMultipartUploadParts", AclPermission::kWrite},
    ByList{"s3:GetBucketAcl", AclPermission::kReadAcp},
    ByList{"s3:PutBucketAcl", AclPermission::kWriteAcp},
};
// The actions that an object's ACL or tags can allow.
constexpr std::array kByObject = {
    ByList{"s3:GetObject", AclPermission::kRead},
    ByList{"s3:GetObjectVersion", AclPermission::kRead},
    ByList{"s3:GetObjectAcl", AclPermission::kReadAcp},
    ByList{"s3:GetObjectVersionAcl", AclPermission::kReadAcp},
    ByList{"s3:PutObjectAcl", AclPermission::kWriteAcp},
    ByList{"s3:PutObjectVersionAcl", AclPermission::kWriteAcp},
    ByList{"s3:GetObjectAttributes", std::nullopt},
    ByList{"s3:GetObjectVersionAttributes", std::nullopt},
    ByList{"s3:GetObjectTagging", std::nullopt},
    ByList{"s3:GetObjectVersionTagging", std::nullopt},
    ByList{"s3:PutObjectTagging", std::nullopt},
    ByList{"s3:PutObjectVersionTagging", std::nullopt},
    ByList{"s3:DeleteObjectTagging", std::nullopt},
    ByList{"s3:DeleteObjectVersionTagging", std::nullopt},
};

template <typename Table>
const ByList* find_action(const Table& table, Action action) {
  return find_or_null(table, [&](const ByList& each) { return each.action == action; });
}

bool is_user(const Principal& who) {
  return who.kind == Principal::Kind::kUser || who.is_root();
}

// Whether a user may do only what its policies allow, so that owning something means nothing.
bool is_governed(const Principal& who) {
  return who.rights && who.rights->govern();
}

bool owns_as(const Principal& who, uint64_t owner) {
  return is_user(who) && who.user == owner && !is_governed(who);
}

bool grants(std::string_view acl, uint64_t owner, uint64_t bucket_owner, const Principal& who,
            AclPermission wanted, bool ignore_public) {
  if (acl.empty()) return false;
  const std::vector<AclGrant> all = acl_grants(acl, owner, bucket_owner);
  return std::any_of(all.begin(), all.end(), [&](const AclGrant& each) {
    if (each.permission != wanted && each.permission != AclPermission::kFullControl) return false;
    if (each.to == AclGrant::To::kUser) {
      return is_user(who) && who.user == each.user && (each.user != owner || !is_governed(who));
    }
    if (ignore_public) return false;
    return each.to == AclGrant::To::kAllUsers ||
           (each.to == AclGrant::To::kAuthenticated && is_user(who));
  });
}

bool is_about_policies(Action action) {
  return action == "s3:GetBucketPolicy" || action == "s3:PutBucketPolicy" ||
         action == "s3:DeleteBucketPolicy";
}

const BucketRules kNoRules;
constexpr Action kDelete = "s3:DeleteObject";
constexpr Action kDeleteVersion = "s3:DeleteObjectVersion";

Status object_decides() {
  return {Code::kFailedPrecondition, "the object itself decides"};
}

bool in_one_tenant(const Principal& who, uint64_t owner) {
  return tenant_of_user(who.user) == tenant_of_user(owner);
}

Status context_missing() {
  return {Code::kUnavailable, "the caller has policies, which must know more of the request"};
}

// The request's context, extended by the resource's keys. `tags`, `account`: whether policies use
// the object's tags and the bucket's owner.
struct Told {
  const PolicyContext* context = nullptr;
  std::optional<PolicyContext> more = {};

  Status read(const Principal& who, const Resource& on, const RequestFacts& in, bool tags,
              bool account) {
    context = in.context.get();
    const bool foreign =
        who.kind == Principal::Kind::kUser && on.owner && !in_one_tenant(who, *on.owner);
    if (!tags && !account && !foreign) return {};
    if (tags && on.object == nullptr) return object_decides();
    more.emplace(*context);
    if (foreign) more->set_foreign();
    if (account && on.owner) more->add(PolicyKey::kResourceAccount, account_of_user(*on.owner));
    if (tags && on.object->tags != nullptr) {
      for (const auto& [key, value] : *on.object->tags)
        more->add({PolicyKey::kExistingObjectTag, key}, value);
    }
    context = &*more;
    return {};
  }

  // Unless the request says otherwise. REQUIRES: read() has succeeded.
  void assume(PolicyKey key, const char* value) {
    if (context->has(key)) return;
    if (!more) more.emplace(*context);
    more->add(key, value);
    context = &*more;
  }
  // Every write creates an object, through whichever API.
  void assume_creation() { assume(PolicyKey::kObjectCreation, "true"); }
};

// Whether the caller's own policies allow the action. A denial is an error.
Result<bool> by_rights(const Principal& who, Action action, const Resource& on,
                       const RequestFacts& in, bool about_object) {
  if (!who.rights) return false;
  if (!in.context) return context_missing();
  const bool of_keys = is_object_action(action.name()) || is_value_action(action.name());
  if (of_keys && on.key.empty()) return true;  // each key is authorized later
  const Rights& rights = *who.rights;
  std::string path(on.bucket);
  if (of_keys) path.append("/").append(on.key);
  const bool lists_buckets = action == "s3:ListAllMyBuckets";
  const auto asks = [&](PolicyKey key) {
    return rights.ask_about(key, action.name(), path, *in.context);
  };
  Told told;
  DRUMLIN_TRY(told.read(who, on, in, about_object && asks(PolicyKey::kExistingObjectTag),
                        lists_buckets || asks(PolicyKey::kResourceAccount)));
  if (action == "s3:PutObject" && asks(PolicyKey::kObjectCreation)) told.assume_creation();
  auto allowed = rights.allow(action.name(), path, *told.context);
  if ((!allowed.ok() || !*allowed) &&
      implied_by_minio_policy(rights, action.name(), path, *told.context)) {
    return true;
  }
  // ListBuckets shows a bucket to callers who may list its objects.
  if (lists_buckets && (!allowed.ok() || !*allowed) && !has_minio_policy(rights) &&
      !rights.deny(action.name(), path, *told.context)) {
    allowed = rights.allow("s3:ListBucket", path, *told.context);
  }
  if (!allowed.ok()) return denied(who, action, on, allowed.status().message());
  return allowed;
}

// Whether the bucket's policy allows the action. A denial is an error.
Result<bool> by_policy(const Principal& who, Action action, const Resource& on,
                       const RequestFacts& in, bool owns, bool about_object) {
  if (!in.context) {
    return Status(Code::kUnavailable,
                  "the bucket has a policy, which must know more of the request");
  }
  if (on.key.empty() && is_object_action(action.name())) return true;
  const BucketPolicy& policy = *on.rules->policy;
  using enum PolicyDecision::Effect;
  // Writes are authorized without their object, so its tags are required only if they matter.
  const bool needs_grant = !who.is_root() && (!owns || on.rules->ownership == Ownership::kWriter);
  const auto by_tags = [&](PolicyDecision::Effect effect) {
    return about_object && policy.asks_about(PolicyKey::kExistingObjectTag, action.name(), on.key,
                                             *in.context, effect);
  };
  Told told;
  DRUMLIN_TRY(told.read(who, on, in, by_tags(kDeny) || (needs_grant && by_tags(kAllow)),
                        policy.asks_about(PolicyKey::kResourceAccount)));
  // An operation on an object may also need an action on the bucket.
  const std::string_view key = is_object_action(action.name()) ? on.key : std::string_view();
  if (action == "s3:PutObject" && policy.asks_about(PolicyKey::kObjectCreation))
    told.assume_creation();
  const PolicyDecision decision = policy.evaluate(action.name(), key, *told.context);
  if (decision.effect == kDeny && !(who.is_root() && is_about_policies(action))) {
    return denied(who, action, on, "of the bucket's policy, " + policy.explain(decision));
  }
  // Without versions both kinds of delete remove the same object, so a denial of either counts.
  if (on.rules->unversioned && (action == kDelete || action == kDeleteVersion)) {
    if (action == kDelete) told.assume(PolicyKey::kVersionId, "null");
    const Action twin = action == kDelete ? kDeleteVersion : kDelete;
    if (const auto other = policy.evaluate(twin.name(), key, *told.context); other.effect == kDeny)
      return denied(who, twin, on, "of the bucket's policy, " + policy.explain(other));
  }
  const bool restricted = !owns && on.rules->block.restrict_policy && policy.is_public();
  return decision.effect == kAllow && !restricted;
}

Status may_administer(const Principal& who, Action action, const Resource& on,
                      const RequestFacts& in) {
  if (needs_no_policy(who, action)) return {};
  const bool of_tenant = is_tenant_action(action.name());
  if (!of_tenant && tenant_of_user(who.user) != 0)
    return denied(who, action, {}, "only users of the default tenant administer the cluster");
  DRUMLIN_ASSIGN(const bool allowed, by_rights(who, action, {}, in, false));
  const bool by_setting = action == kManageOwnKeys && who.manages_own_keys;
  if (!allowed && !by_setting && !who.is_root())
    return denied(who, action, {}, "no policy allows it");
  if (!of_tenant || !on.owner || in_one_tenant(who, *on.owner)) return {};
  return may_administer(who, kManageTenants, {}, in);
}

}  // namespace

std::optional<Action> Action::named(std::string_view name) {
  for (const PolicyActionRow& row : policy_actions().subspan(1)) {
    if (lower(row.name) == lower(name)) return Action(row.name);
  }
  return std::nullopt;
}

std::vector<Action> Action::of_administration() {
  std::vector<Action> out;
  for (const PolicyActionRow& row : policy_actions()) {
    if (row.name.starts_with(kAdminPrefix)) out.push_back(Action(row.name));
  }
  return out;
}

Result<std::optional<uint64_t>> owner_filter(const Principal& who, const RequestFacts& in) {
  if (!may_have_buckets(who)) return Status(Code::kPermissionDenied, std::string(kNoBuckets));
  const bool known = !in.expected_owner || *in.expected_owner != kNoOwner;
  const bool any = who.is_root() || is_governed(who);
  if (!known || (!any && in.expected_owner.value_or(who.user) != who.user)) {
    return Status(Code::kPermissionDenied, "the expected owner has no bucket for this caller");
  }
  return any ? in.expected_owner : std::optional(who.user);
}

Status authorize(const Principal& who, Action action, const Resource& on, const RequestFacts& in) {
  if (action.name().starts_with(kOfNodes)) {
    return needs_no_policy(who, action) ? Status() : denied(who, action, on, "it is not root");
  }
  // They hold secrets, so no policy opens them, not even that of a session of root.
  if (on.bucket.starts_with(kInternalNamespaces) && (!who.is_root() || who.rights)) {
    return denied(who, action, on, "the cluster uses this namespace itself");
  }
  if (action.name().starts_with(kAdminPrefix)) return may_administer(who, action, on, in);
  if (!on.owner) {
    const auto owner = owner_filter(who, in);
    if (!owner.ok()) return denied(who, action, on, owner.status().message());
    const bool creates = action == kCreateBucket || action == kCreateNamespace;
    DRUMLIN_ASSIGN(const bool allowed, by_rights(who, action, on, in, false));
    if (who.is_root() || (creates && (allowed || !is_governed(who)))) return {};
    return denied(who, action, on,
                  creates ? "no policy of the user allows it" : "there is no such bucket");
  }
  if (!may_have_buckets(who) && who.kind != Principal::Kind::kAnonymous) {
    return denied(who, action, on, kNoBuckets);
  }
  if (in.expected_owner.value_or(*on.owner) != *on.owner) {
    return denied(who, action, on, "the bucket has another owner than was expected");
  }
  const BucketRules& rules = on.rules == nullptr ? kNoRules : *on.rules;
  const ByList* const by_object = on.key.empty() ? nullptr : find_action(kByObject, action);
  DRUMLIN_ASSIGN(const bool by_own_policy, by_rights(who, action, on, in, by_object != nullptr));
  const bool granted = by_own_policy && in_one_tenant(who, *on.owner);
  const bool owns = who.is_root() || granted || owns_as(who, *on.owner);
  if (owns && rules.policy == nullptr && rules.ownership != Ownership::kWriter) return {};
  if (rules.policy != nullptr) {
    DRUMLIN_ASSIGN(const bool allowed, by_policy(who, action, on, in, owns, by_object != nullptr));
    if (allowed) {
      const std::string_view reserved = why_reserved(who, *on.owner, action.name());
      if (reserved.empty()) return {};
      // As at AWS, an ACL that says so lets everybody replace it.
      if (find_action(kByBucket, action) == nullptr) return denied(who, action, on, reserved);
    }
  }
  // With ObjectWriter, the bucket's owner has no access to objects that others wrote.
  const bool by_writer = rules.ownership == Ownership::kWriter && by_object != nullptr;
  if (who.is_root() || (owns && !by_writer)) return {};
  if (rules.ownership == Ownership::kEnforced) {
    return denied(who, action, on, "the bucket is another's, and has no access control lists");
  }
  if (by_object != nullptr) {
    if (on.object == nullptr) return object_decides();
    const uint64_t owner = on.object->owner.value_or(*on.owner);
    // An Allow grants the access that the caller, or the bucket's owner, would have without
    // policies.
    if (owns_as(who, owner) || (granted && (owner == who.user || owner == *on.owner))) return {};
    const bool open =
        by_object->permission && grants(on.object->acl, owner, *on.owner, who,
                                        *by_object->permission, rules.block.ignore_acls);
    return open ? Status() : denied(who, action, on, "the object is another's, and not open to it");
  }
  const ByList* const by_bucket = find_action(kByBucket, action);
  const bool open = by_bucket != nullptr && grants(rules.acl, *on.owner, *on.owner, who,
                                                   *by_bucket->permission, rules.block.ignore_acls);
  return open ? Status() : denied(who, action, on, "the bucket is another's, and not open to it");
}

Status authorize_identity(const Principal& who, const IdentityAction& action,
                          const RequestFacts& in) {
  const auto refusal = [&](const std::string& why) {
    const std::string on = action.target.empty() ? "" : " on " + action.target.front();
    return Status(Code::kPermissionDenied,
                  who.name + " may not " + std::string(action.name) + on + ": " + why);
  };
  bool allowed = !action.needs_allow || who.is_root();
  if (who.rights) {
    if (!in.context) return context_missing();
    PolicyContext context = *in.context;
    context.add(PolicyKey::kResourceAccount, account_of_user(who.user));
    for (const std::string& spelling : action.target)
      context.add(PolicyKey::kTarget, spelling);
    const auto judge = [&](const UserPolicy& policy, const std::string& source) -> Result<bool> {
      const PolicyDecision decision = policy.evaluate(action.name, {}, context);
      if (decision.effect == PolicyDecision::Effect::kDeny)
        return refusal("of " + source + ", " + policy.explain(decision));
      return decision.effect == PolicyDecision::Effect::kAllow;
    };
    for (const Rights::Limit& limit : who.rights->limits) {
      for (const Rights::Named& each : limit.policies)
        DRUMLIN_TRY(judge(each.policy, std::string(limit.source)).status());
    }
    for (const Rights::Named& each : who.rights->policies) {
      DRUMLIN_ASSIGN(const bool allows,
                     judge(each.policy, "the user's policy \"" + each.name + "\""));
      allowed = allowed || allows;
    }
  }
  return allowed ? Status() : refusal("no policy of the user allows it");
}

Status authorize(const Access& access, const Resource& on) {
  DRUMLIN_TRY(authorize(access.who, access.action, on, access.in));
  for (const Action& action : access.also) {
    // A caller who may write an object may also set its ACL, unless a policy denies that.
    const bool nobody = access.who.kind == Principal::Kind::kAnonymous;
    const ObjectRules written{access.who.user, nobody ? "WRITE_ACP:all" : "", nullptr};
    Resource own = on;
    if (access.action == "s3:PutObject" && action == "s3:PutObjectAcl") own.object = &written;
    // The settings of a new bucket are authorized as if its creator already owned it.
    if (access.action == kCreateBucket && !own.owner) own.owner = access.who.user;
    DRUMLIN_TRY(authorize(access.who, action, own, access.in));
  }
  return {};
}

}  // namespace drumlin::auth
