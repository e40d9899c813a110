#include "api/access/reach_report.h"

#include <algorithm>
#include <set>
#include <utility>

#include "api/admin/buckets.h"
#include "api/admin/user_details.h"
#include "auth/reach/outline.h"
#include "auth/reach/reach.h"
#include "base/search.h"
#include "base/tenant.h"
#include "shard/buckets/namespaces.h"
#include "store/access_settings.h"

namespace drumlin::api {
namespace {

constexpr std::string_view kGroupCursor = "group:";
constexpr std::string_view kUserCursor = "user:";
// In the steps of auth::BucketReach::work().
constexpr size_t kMaxWorkOfPage = 20'000'000;
constexpr size_t kWorkOfUser = 1000;
constexpr size_t kWorkOfPolicyByte = 20;

// How a caller has got a policy.
struct PolicyOrigin {
  const auth::UserPolicy* policy;
  std::string_view source;
  std::string_view name;  // empty for that of a key
  std::string_view text;
  std::vector<std::string_view> groups = {};
  bool from_sign_in = false;  // and in no other way
};

class PolicyOrigins {
 public:
  explicit PolicyOrigins(const store::UserTable& table) : table_(table) {}

  void add(PolicyOrigin origin) {
    const auto known = std::find_if(all_.begin(), all_.end(), [&](const PolicyOrigin& each) {
      return each.policy == origin.policy;
    });
    if (known == all_.end()) return all_.push_back(std::move(origin));
    for (const std::string_view group : origin.groups) {
      if (std::count(known->groups.begin(), known->groups.end(), group) == 0)
        known->groups.push_back(group);
    }
  }
  void add_group(const std::string& name, bool from_sign_in) {
    if (const shard::GroupRecord* const group = table_.group(name))
      add_policies(group->policies, {name}, from_sign_in);
    add_inline(shard::EntityKind::kGroup, name, {name}, from_sign_in);
  }
  void add_user(const shard::UserRecord& user) {
    add_inline(shard::EntityKind::kUser, user.name, {}, false);
    add_policies(user.policies, {}, false);
    for (const std::string& group : user.groups)
      add_group(group, false);
    add_claims(user.last_sign_in);
  }
  void add_claims(const shard::Claims& claims) {
    add_policies(claims.policies, {}, true);
    for (const std::string& group : claims.groups)
      add_group(group, true);
  }

  const PolicyOrigin* find(const auth::UserPolicy& policy) const {
    return find_or_null(all_, [&](const PolicyOrigin& each) {
      return &each.policy->statements() == &policy.statements();
    });
  }

 private:
  std::string_view text_of_policy(std::string_view name) const {
    if (const store::StoredPolicy* const stored = table_.policies().find(name)) return stored->text;
    for (const auth::BuiltInPolicy& each : auth::built_in_policies()) {
      if (each.name == without_tenant(name)) return each.text;
    }
    return {};
  }
  void add_policies(const std::vector<std::string>& names,
                    const std::vector<std::string_view>& groups, bool from_sign_in) {
    for (const std::string& name : names) {
      if (const auth::UserPolicy* const policy = table_.policy(name))
        add({policy, "policy", name, text_of_policy(name), groups, from_sign_in});
    }
  }
  void add_inline(shard::EntityKind kind, std::string_view holder,
                  const std::vector<std::string_view>& groups, bool from_sign_in) {
    for (const InlinePolicy& each : inline_policies_of(table_, kind, holder))
      add({each.parsed, "inline_policy", each.name, each.text, groups, from_sign_in});
  }

  const store::UserTable& table_;
  std::vector<PolicyOrigin> all_;
};

using schema::strings_of;

schema::AccessScope describe_scope(const auth::ReachScope& scope) {
  schema::AccessScope out{.actions = strings_of(scope.action_names()),
                          .can = strings_of(auth::kinds_of_access(scope.actions)),
                          .conditional = scope.conditional};
  if (scope.keys) out.keys = scope.keys->text();
  for (const auth::KeyPattern& each : scope.except)
    out.except.emplace_back(each.text());
  return out;
}

void add_statement(const std::vector<auth::StatementOutline>& outline, size_t index,
                   schema::AccessRule& out) {
  out.statement = index + 1;
  if (index >= outline.size()) return;
  out.sid = outline[index].sid;
  out.condition = outline[index].condition;
}

std::vector<schema::TrustStatement> describe_trust(std::string_view text) {
  std::vector<schema::TrustStatement> out;
  for (const auth::StatementOutline& each : auth::outline_policy(text))
    out.push_back({each.effect, each.principals, out.size() + 1, each.sid, each.condition});
  return out;
}

class ReachReport {
 public:
  explicit ReachReport(const ReachQuery& query)
      : query_(query),
        table_(*query.table),
        settings_(query.bucket),
        reach_(query.bucket.name, query.bucket.owner, settings_.rules(), query.root_access_key),
        bucket_policy_(auth::outline_policy(query.bucket.setting(shard::kPolicyItem))) {
    const shard::TenantRecord* const tenant = table_.tenant_of(query.bucket.owner);
    tenant_ = tenant != nullptr ? std::string_view(tenant->name) : kDefaultTenant;
  }

  schema::AccessPage page() {
    const std::string_view after = query_.after;
    if (after.empty()) add_first();
    first_ = principals_.size();
    if (after.starts_with(kUserCursor)) {
      add_users(after.substr(kUserCursor.size()));
    } else {
      add_groups(after.empty() ? after : after.substr(kGroupCursor.size()));
      if (!is_cut_) add_users({});
    }
    schema::AccessPage out;
    shard::name_bucket(query_.bucket.name, out);
    out.owner = owner_name(table_, query_.bucket.owner);
    out.public_ = settings_.is_public();
    if (const auth::BucketPolicy* const policy = settings_.rules().policy)
      out.warnings = policy->warnings();
    out.principals = std::move(principals_);
    out.not_checked = not_checked();
    if (is_cut_) out.next = cursor_;
    return out;
  }

 private:
  schema::Strings not_checked() const {
    schema::Strings out;
    if (!shard::is_namespace(query_.bucket.name) &&
        settings_.rules().ownership != auth::Ownership::kEnforced) {
      out.emplace_back(
          "The ACLs and owners of single objects. They can open an object to others. The object "
          "ownership BucketOwnerEnforced turns them off.");
    }
    if (query_.has_providers) {
      out.emplace_back(
          "The tokens of identity providers. A token can name any group or policy, and a session "
          "keeps those of its token. Users are listed with those of their last sign-in.");
    }
    out.emplace_back(
        "Administration. Users with admin:ManageUsers can give themselves access, and those with "
        "admin:Backup can read all data.");
    return out;
  }

  std::vector<schema::AccessRule> describe_rules(const std::vector<auth::ReachRule>& rules,
                                                 const PolicyOrigins& origins) {
    using enum auth::ReachRule::Source;
    std::vector<schema::AccessRule> out;
    const PolicyOrigin* outlined = nullptr;
    std::vector<auth::StatementOutline> outline;
    for (const auth::ReachRule& rule : rules) {
      schema::AccessRule item{rule.source == kRoot           ? "root"
                              : rule.source == kOwnership    ? "ownership"
                              : rule.source == kAcl          ? "acl"
                              : rule.source == kBucketPolicy ? "bucket_policy"
                                                             : "policy"};
      if (rule.source == kBucketPolicy) add_statement(bucket_policy_, rule.statement, item);
      if (const PolicyOrigin* const origin = rule.policy ? origins.find(*rule.policy) : nullptr) {
        item.source = origin->source;
        item.policy = origin->name;
        item.groups = shown_groups(origin->groups);
        item.from_sign_in = origin->from_sign_in;
        if (std::exchange(outlined, origin) != origin) {
          outline = auth::outline_policy(origin->text);
          work_ += kWorkOfPolicyByte * origin->text.size();
        }
        add_statement(outline, rule.statement, item);
      }
      for (const auth::ReachScope& scope : rule.scopes) {
        item.scopes.push_back(describe_scope(scope));
        work_ += kWorkOfUser * (1 + scope.except.size());
      }
      out.push_back(std::move(item));
    }
    return out;
  }

  template <typename Entry = schema::AccessPrincipal>
  Entry entry(std::string_view kind, std::string_view name, const auth::Reach& reach,
              const PolicyOrigins& origins) {
    auth::PolicyActions actions;
    for (const auth::ReachRule& grant : reach.grants) {
      for (const auth::ReachScope& scope : grant.scopes)
        actions |= scope.actions;
    }
    Entry out{std::string(kind), std::string(name)};
    out.can = strings_of(auth::kinds_of_access(actions));
    out.grants = describe_rules(reach.grants, origins);
    out.denials = describe_rules(reach.denials, origins);
    out.limits = describe_rules(reach.limits, origins);
    out.approximate = reach.approximate;
    return out;
  }

  void add_plain(std::string_view kind, std::string_view name, const auth::Reach& reach) {
    if (!reach.grants.empty())
      principals_.push_back(entry(kind, name, reach, PolicyOrigins(table_)));
  }

  void add_first() {
    add_plain("anonymous", "", reach_.of(auth::Principal::anonymous()));
    add_plain("authenticated", "", reach_.of_any_user());
    add_plain("root", "root", reach_.of(auth::Principal::root(table_.settings().account_id)));
    if (const shard::UserRecord* const owner = table_.user(query_.bucket.owner)) add_user(*owner);
    if (!query_.sees_all_tenants) add_strangers();
  }

  // Users of other tenants get more than any user only where the bucket names them.
  void add_strangers() {
    const auth::BucketRules& rules = settings_.rules();
    std::set<uint64_t> named;
    const auto add = [&](const shard::UserRecord* user) {
      if (user != nullptr && tenant_of_name(user->name) != tenant_) named.insert(user->id);
    };
    for (const auth::AclGrant& grant : auth::acl_grants(rules.acl, 0, 0))
      add(table_.user(grant.user));
    if (rules.policy != nullptr) {
      for (const std::string& name : rules.policy->named_users())
        std::ranges::for_each(table_.users_named(name), add);
      for (const std::string& id : rules.policy->named_ids())
        add(table_.user_with_canonical_id(id));
    }
    for (const uint64_t id : named) {
      const auth::Reach reach = reach_.of_stranger(table_.principal(*table_.user(id)));
      if (reach.personal)
        add_plain("other_tenant", auth::canonical_user_id(id, query_.root_access_key), reach);
    }
  }

  // Whether the page takes this record. Each page takes at least one, so that paging ends.
  bool takes(std::string_view kind, std::string_view name) {
    is_cut_ = !cursor_.empty() && (principals_.size() - first_ >= query_.limit ||
                                   work_ + reach_.work() > kMaxWorkOfPage);
    if (is_cut_) return false;
    cursor_.assign(kind).append(name);
    work_ += kWorkOfUser;
    return true;
  }

  void add_groups(std::string_view after) {
    for_each_named(table_.groups(), tenant_, after, [&](const shard::GroupRecord& group) {
      if (!takes(kGroupCursor, group.name)) return false;
      const auth::Reach reach = reach_.of_holder(table_.rights_of({}, {{group.name}}));
      if (reach.grants.empty()) return true;
      PolicyOrigins origins(table_);
      origins.add_group(group.name, false);
      principals_.push_back(entry("group", shown_group(group.name), reach, origins));
      return true;
    });
  }

  void add_users(std::string_view after) {
    const auth::BucketRules& rules = settings_.rules();
    const bool of_all = query_.sees_all_tenants && (rules.policy != nullptr || !rules.acl.empty());
    for_each_named(table_.users_by_name(), of_all ? std::string_view() : tenant_, after,
                   [&](const shard::UserRecord& user) {
                     if (!takes(kUserCursor, user.name)) return false;
                     if (user.id != query_.bucket.owner) add_user(user);
                     return true;
                   });
  }

  // Returns nullopt if the key can do just what its user can. `personal` is as that of a Reach.
  std::optional<schema::AccessOfKey> key_entry(const shard::UserRecord& user,
                                               const shard::AccessKey& key, PolicyOrigins origins,
                                               bool& personal) {
    const shard::KeyDetails& details = key.details;
    const bool expired = key.has_expired(query_.now);
    const bool works = key.state == shard::UserState::kActive && !expired;
    if (works && details.expires == WallTime() && details.policy.empty() &&
        details.inherited.empty() &&
        details.claims.value_or(shard::Claims()) == user.last_sign_in) {
      return std::nullopt;
    }
    const auth::Principal who = table_.principal({&user, &key});
    // In the order of store::limits_of().
    size_t place = 0;
    const auto add_limit = [&](std::string_view source, const std::string& text) {
      origins.add({&who.rights->limits.at(place++).policies.at(0).policy, source, {}, text});
      work_ += kWorkOfPolicyByte * text.size();
    };
    if (!details.policy.empty()) add_limit("key_policy", details.policy);
    for (const std::string& text : details.inherited)
      add_limit("inherited_policy", text);
    if (details.claims) origins.add_claims(*details.claims);
    const auth::Reach reach = works ? reach_.of(who) : auth::Reach();
    personal = personal || reach.personal;
    auto out = entry<schema::AccessOfKey>("key", key.id, reach, origins);
    out.key_name = details.name;
    out.state = works ? "active" : expired ? "expired" : "disabled";
    out.expires = details.expires;
    return out;
  }

  void add_user(const shard::UserRecord& user) {
    if (user.state != shard::UserState::kActive) return;
    const auth::Reach reach = reach_.of(table_.principal(user, user.last_sign_in));
    // A key from an administrator has no claims, and so lacks their denials too.
    if (!reach.personal &&
        (user.last_sign_in == shard::Claims() || !reach_.of(table_.principal(user)).personal)) {
      return;
    }
    PolicyOrigins origins(table_);
    origins.add_user(user);
    bool personal = reach.personal;
    std::vector<schema::AccessOfKey> keys;
    for (const shard::AccessKey& key : user.keys) {
      if (auto item = key_entry(user, key, origins, personal)) keys.push_back(std::move(*item));
    }
    if (!personal) return;
    schema::AccessPrincipal out = entry(kind_of_user(user), user.name, reach, origins);
    out.other_keys = user.keys.size() - keys.size();
    out.keys = std::move(keys);
    if (user.identity == shard::kRoleIdentity)
      out.trust = describe_trust(trust_policy_of(table_, user));
    principals_.push_back(std::move(out));
  }

  const ReachQuery& query_;
  const store::UserTable& table_;
  const store::AccessSettings settings_;
  auth::BucketReach reach_;
  const std::vector<auth::StatementOutline> bucket_policy_;
  std::string_view tenant_;  // of the bucket
  std::vector<schema::AccessPrincipal> principals_;
  size_t first_ = 0;    // how many of them come before the groups
  std::string cursor_;  // of the last record that was looked at
  bool is_cut_ = false;
  size_t work_ = 0;  // besides that of `reach_`
};

}  // namespace

bool is_reach_cursor(std::string_view text) {
  return text.empty() || text.starts_with(kGroupCursor) || text.starts_with(kUserCursor);
}

schema::AccessPage report_reach(const ReachQuery& query) {
  return ReachReport(query).page();
}

}  // namespace drumlin::api
