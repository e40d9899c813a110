#include "auth/reach/reach.h"

#include <algorithm>
#include <array>
#include <utility>

#include "auth/policy/statement.h"
#include "auth/reserved_actions.h"
#include "base/search.h"
#include "base/tenant.h"
#include "base/text/role_name.h"
#include "base/text/uri.h"

namespace drumlin::auth {
namespace {

using ReachSource = ReachRule::Source;
using PolicyKeySet = decltype(PolicyStatement::keys);

constexpr size_t kMaxScopesOfRule = 256;
constexpr size_t kMaxWorkOfCaller = 4'000'000;
constexpr size_t kWorkOfStatement = 20;
constexpr size_t kWorkOfScope = 200;
constexpr char kNamespaceMark = '~';  // see shard/buckets/namespaces.h

PolicyKeySet set_of(std::initializer_list<PolicyKey> keys) {
  PolicyKeySet out;
  for (const PolicyKey key : keys)
    out.set(static_cast<size_t>(key));
  return out;
}

// The keys that are not listed here count as depending on the request, which is always safe.
PolicyKeySet keys_of_bucket() {
  return set_of({PolicyKey::kPrincipalIsService, PolicyKey::kViaService, PolicyKey::kAbsent,
                 PolicyKey::kUnsupported});
}
PolicyKeySet keys_of_one_caller() {
  return set_of({PolicyKey::kPrincipalAccount, PolicyKey::kPrincipalArn, PolicyKey::kUserId,
                 PolicyKey::kUsername});
}
PolicyKeySet keys_of_caller() {
  // auth.account_id is the resource's account only for the callers of its tenant.
  return keys_of_one_caller() | set_of({PolicyKey::kPrincipalType, PolicyKey::kResourceAccount});
}

PolicyActions actions_named(std::initializer_list<std::string_view> names) {
  PolicyActions out;
  for (const std::string_view name : names)
    out.set(policy_action(name));
  return out;
}

// Without those that only create a namespace or show its name.
PolicyActions actions_on(PolicyTarget target) {
  PolicyActions out;
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i)
    out[i] = table[i].target == target;
  return out & ~actions_named({"kv:CreateNamespace", "kv:ListNamespaces"});
}

PolicyActions reserved_actions(const Principal& who, uint64_t owner) {
  PolicyActions out;
  // "Any user" includes those of the owner's tenant.
  if (who.kind == Principal::Kind::kUser && who.user == kNobodysUser) return out;
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i)
    out[i] = !why_reserved(who, owner, table[i].name).empty();
  return out;
}

constexpr std::array<std::string_view, 7> kKindsOfAccess = {
    "list", "read", "write", "delete", "view settings", "change settings", "change access"};

std::string_view kind_of_access(const PolicyActionRow& row) {
  const std::string_view name = cut(row.name, ':').second;
  const auto has = [&](std::string_view part) { return name.find(part) != std::string_view::npos; };
  const bool on_keys = row.target == PolicyTarget::kObject || row.target == PolicyTarget::kValue;
  if (name.starts_with("Get")) return on_keys && !has("Acl") ? "read" : "view settings";
  if (name == "ListTagsForResource") return "view settings";
  if (has("Policy") || has("Acl") || has("PublicAccess") || has("Ownership"))
    return "change access";
  if (on_keys && !has("List")) return has("Delete") && !has("Tagging") ? "delete" : "write";
  return has("List") || has("Search") || has("Watch") || has("Consume") ? "list"
                                                                        : "change settings";
}

bool any_covers(const std::vector<KeyPattern>& patterns, const KeyPattern& inner) {
  return std::any_of(patterns.begin(), patterns.end(),
                     [&](const KeyPattern& each) { return each.covers(inner); });
}

// Whether a request may be in both. True in doubt.
bool scopes_overlap(const ReachScope& a, const ReachScope& b) {
  if ((a.actions & b.actions).none()) return false;
  if (!a.keys || !b.keys) return true;
  return a.keys->may_overlap(*b.keys) && !any_covers(a.except, *b.keys) &&
         !any_covers(b.except, *a.keys);
}

// Whether `outer` has all keys of `inner`. False in doubt. REQUIRES: they share an action.
bool has_keys_of(const ReachScope& outer, const ReachScope& inner) {
  if (!outer.keys || !inner.keys) return true;
  return outer.keys->covers(*inner.keys) &&
         std::all_of(outer.except.begin(), outer.except.end(), [&](const KeyPattern& each) {
           return !each.may_overlap(*inner.keys) || any_covers(inner.except, each);
         });
}

// REQUIRES: scopes_overlap(a, b).
ReachScope intersection(const ReachScope& a, const ReachScope& b) {
  ReachScope out{a.actions & b.actions, a.keys, {}, a.conditional || b.conditional};
  if (!a.keys || !b.keys) return out;
  if (a.keys->covers(*b.keys)) {
    out.keys = b.keys;
  } else if (!b.keys->covers(*a.keys)) {
    out.conditional = true;  // no single pattern describes it
  }
  for (const ReachScope* const each : {&a, &b}) {
    for (const KeyPattern& except : each->except) {
      if (except.may_overlap(*out.keys) && !any_covers(out.except, except))
        out.except.push_back(except);
    }
  }
  return out;
}

void merge_scope(ReachScope scope, std::vector<ReachScope>& scopes) {
  if (scope.actions.none()) return;
  if (scope.keys && any_covers(scope.except, *scope.keys)) return;
  for (ReachScope& each : scopes) {
    if (each.keys != scope.keys || each.except != scope.except ||
        each.conditional != scope.conditional) {
      continue;
    }
    each.actions |= scope.actions;
    return;
  }
  scopes.push_back(std::move(scope));
}

void drop_empty_rules(std::vector<ReachRule>& rules) {
  for (ReachRule& rule : rules)
    std::erase_if(rule.scopes, [](const ReachScope& each) { return each.actions.none(); });
  std::erase_if(rules, [](const ReachRule& each) { return each.scopes.empty(); });
}

size_t size_of_scope(const ReachScope& scope) {
  size_t out = 1 + (scope.keys ? scope.keys->size() : 0);
  for (const KeyPattern& each : scope.except)
    out += 1 + each.size();
  return out;
}

// What the resources of a statement match in one bucket.
struct MatchedNames {
  bool bucket = false;
  bool bucket_if = false;  // depending on the request
  bool unresolved_bucket = false;
  bool unresolved_keys = false;
  std::vector<KeyPattern> keys;
  std::vector<KeyPattern> keys_if;

  // `path`: the bucket's name at the start of the pattern; empty if the pattern is one of keys.
  void add(const std::optional<KeyPattern>& pattern, std::string_view path) {
    if (!pattern) {
      unresolved_keys = true;
      unresolved_bucket = unresolved_bucket || !path.empty();
      return;
    }
    const bool varies = pattern->has_variables();
    if (!path.empty()) {
      for (const KeyPattern& rest : pattern->after(path))
        (varies ? bucket_if : bucket) |= rest.matches_empty();
    }
    for (KeyPattern& rest : pattern->after(path.empty() ? "" : std::string(path) + "/")) {
      if (!rest.is_empty()) (varies ? keys_if : keys).push_back(std::move(rest));
    }
  }
};

}  // namespace

std::vector<std::string_view> ReachScope::action_names() const {
  using enum PolicyTarget;
  if (actions == actions_on(keys ? kObject : kBucket)) return {"s3:*"};
  if (actions == actions_on(keys ? kValue : kNamespace)) return {"kv:*"};
  std::vector<std::string_view> out;
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i) {
    if (actions[i]) out.push_back(table[i].name);
  }
  return out;
}

std::vector<std::string_view> kinds_of_access(const PolicyActions& actions) {
  std::vector<std::string_view> found;
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i) {
    if (actions[i]) found.push_back(kind_of_access(table[i]));
  }
  std::vector<std::string_view> out;
  for (const std::string_view kind : kKindsOfAccess) {
    if (contains(found, kind)) out.push_back(kind);
  }
  return out;
}

struct BucketReach::Subject {
  const Principal& who;
  Identity identity = Identity::kKnown;
  PolicyContext context;
  PolicyKeySet known;  // the keys whose values in the context are those of every request
};

struct BucketReach::Rules {
  std::vector<ReachRule> allows;
  std::vector<ReachRule> denials;
  bool exempt = false;  // by NotPrincipal, from a denial that other users get
};

bool Reach::has_all_objects(Action action, std::string_view prefix, Ownership ownership) const {
  const ReachScope wanted{actions_named({action.name()}), KeyPattern::starting_with(prefix)};
  const auto overlaps = [&](const ReachScope& each) { return scopes_overlap(each, wanted); };
  const auto covers = [&](const ReachScope& each) {
    return !each.conditional && overlaps(each) && has_keys_of(each, wanted);
  };
  const auto gives = [&](const ReachRule& grant) {
    const bool of_all_writers = ownership != Ownership::kWriter ||
                                grant.source == ReachSource::kRoot ||
                                grant.source == ReachSource::kBucketPolicy;
    return of_all_writers && std::ranges::any_of(grant.scopes, covers);
  };
  const auto takes = [&](const ReachRule& denial) {
    return std::ranges::any_of(denial.scopes, overlaps);
  };
  return !approximate && std::ranges::any_of(grants, gives) && std::ranges::none_of(denials, takes);
}

BucketReach::BucketReach(std::string bucket, uint64_t owner, const BucketRules& rules,
                         std::string root_access_key)
    : bucket_(std::move(bucket)),
      owner_(owner),
      rules_(rules),
      root_access_key_(std::move(root_access_key)),
      is_namespace_(bucket_.starts_with(kNamespaceMark)),
      policy_is_restricted_(rules.policy != nullptr && rules.block.restrict_policy &&
                            rules.policy->is_public()),
      on_bucket_(actions_on(is_namespace_ ? PolicyTarget::kNamespace : PolicyTarget::kBucket)),
      on_keys_(actions_on(is_namespace_ ? PolicyTarget::kValue : PolicyTarget::kObject)),
      acl_of_anonymous_(allowed_by_acl(Principal::anonymous())),
      acl_of_any_user_(allowed_by_acl(Principal::of_user(kNobodysUser, {}))),
      acl_(acl_grants(rules.acl, owner, owner)),
      bucket_policy_(rules.policy == nullptr ? 0 : rules.policy->statements().size()) {}

Reach BucketReach::of(const Principal& who) {
  return analyse(who, Identity::kKnown);
}

Reach BucketReach::of_request(const Access& access) && {
  return analyse(access.who, Identity::kKnown, access.in.context.get());
}

Reach BucketReach::of_stranger(const Principal& who) {
  Principal bare = who;
  bare.rights = nullptr;
  return analyse(bare, Identity::kHidden);
}

Reach BucketReach::of_any_user() {
  return of_stranger(Principal::of_user(kNobodysUser, {}));
}

Reach BucketReach::of_holder(const Rights& rights) {
  Principal who = Principal::of_user(kNobodysUser, {});
  who.rights = std::make_shared<const Rights>(rights);
  return analyse(who, Identity::kAnyHolder);
}

BucketReach::Scopes BucketReach::whole(const PolicyActions& actions) const {
  Scopes out;
  merge_scope({actions & on_bucket_}, out);
  merge_scope({actions & on_keys_, KeyPattern::all()}, out);
  return out;
}

// REQUIRES: the caller is not the owner, and has no policies.
PolicyActions BucketReach::allowed_by_acl(const Principal& who) const {
  PolicyActions out;
  if (rules_.acl.empty()) return out;
  BucketRules only_acl = rules_;
  only_acl.policy = nullptr;
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i) {
    const auto action = on_bucket_[i] || on_keys_[i] ? Action::named(table[i].name) : std::nullopt;
    const Resource on{bucket_, owner_, on_keys_[i] ? "any" : "", &only_acl};
    out[i] = action && authorize(who, *action, on, {}).ok();
  }
  return out;
}

// Follows PolicyStatement::covers().
void BucketReach::add_resources(const PolicyStatement& statement, const Subject& subject,
                                Scopes& out) {
  using Of = PolicyResource::Of;
  const auto is_known = [&](PolicyKey key) { return subject.known.test(static_cast<size_t>(key)); };
  const std::string_view name = std::string_view(bucket_).substr(is_namespace_ ? 1 : 0);
  MatchedNames matched;
  for (const PolicyResource& resource : statement.resources) {
    if (resource.of == Of::kBucket) {
      matched.bucket = true;
    } else if (resource.of == Of::kAll) {
      matched.add(KeyPattern::all(), name);
    } else if (resource.of == Of::kObjects || (resource.of == Of::kNamespaces) == is_namespace_) {
      const auto pattern = KeyPattern::of(resource.names, subject.context, is_known);
      work_ += kWorkOfScope + (pattern ? pattern->size() : 0);
      matched.add(pattern, resource.of == Of::kObjects ? std::string_view() : name);
    }
  }
  const PolicyActions on_bucket = statement.actions & on_bucket_;
  const PolicyActions on_keys = statement.actions & on_keys_;
  if (!statement.not_resource) {
    if (matched.bucket || matched.bucket_if) merge_scope({on_bucket, {}, {}, !matched.bucket}, out);
  } else if (!matched.bucket && !(statement.allows && matched.unresolved_bucket)) {
    // A variable without a value keeps an Allow with NotResource from applying to anything.
    const auto is_unknown = (statement.keys & ~subject.known).any();
    merge_scope({on_bucket, {}, {}, matched.bucket_if || (statement.allows && is_unknown)}, out);
  }
  if (matched.keys.size() + matched.keys_if.size() > kMaxScopesOfRule) {
    merge_scope({on_keys, KeyPattern::all(), {}, true}, out);
    approximate_ = true;
  } else if (!statement.not_resource) {
    for (KeyPattern& keys : matched.keys)
      merge_scope({on_keys, std::move(keys)}, out);
    for (KeyPattern& keys : matched.keys_if)
      merge_scope({on_keys, std::move(keys), {}, true}, out);
  } else if (!(statement.allows && matched.unresolved_keys)) {
    const auto is_unknown = (statement.keys & ~subject.known).any();
    merge_scope({on_keys, KeyPattern::all(), std::move(matched.keys),
                 !matched.keys_if.empty() || (statement.allows && is_unknown)},
                out);
  }
}

// `remembered`, if it is not null, keeps the result unless that depends on the caller.
BucketReach::Scopes BucketReach::scopes_of(const PolicyStatement& statement, const Subject& subject,
                                           std::optional<Scopes>* remembered) {
  work_ += kWorkOfStatement;
  if ((statement.actions & (on_bucket_ | on_keys_)).none()) return {};
  if (remembered != nullptr && remembered->has_value()) {
    work_ += kWorkOfScope * (*remembered)->size();
    return **remembered;
  }
  const PolicyKeySet unknown = statement.keys & ~subject.known;
  bool conditional = false;
  for (const PolicyCondition& condition : statement.conditions) {
    bool is_open = false;
    for (size_t key = 0; key < unknown.size(); ++key)
      is_open = is_open || (unknown[key] && condition.asks_about(static_cast<PolicyKey>(key)));
    work_ += kWorkOfStatement;
    if (!is_open && !condition.holds(subject.context, statement.allows)) return {};
    conditional = conditional || is_open;
  }
  Scopes out;
  const bool was_approximate = std::exchange(approximate_, false);
  add_resources(statement, subject, out);
  for (ReachScope& scope : out)
    scope.conditional = scope.conditional || conditional;
  if (remembered != nullptr && !approximate_ && (statement.keys & keys_of_caller()).none())
    *remembered = out;
  approximate_ = approximate_ || was_approximate;
  return out;
}

void BucketReach::add_policy(const Rights::Named& named, const Subject& subject, Rules& out) {
  const auto& statements = named.policy.statements();
  Analysed* analysed = nullptr;
  if (!named.name.empty()) {
    auto found = policies_.find(named.name);
    if (found == policies_.end()) {
      found = policies_.emplace(named.name, Remembered{named.policy, Analysed(statements.size())})
                  .first;
    }
    // Inline policies of a user and a group may have the same name.
    if (&found->second.policy.statements() == &statements) analysed = &found->second.statements;
  }
  for (size_t i = 0; i < statements.size(); ++i) {
    if (!named.policy.in_force(statements[i])) continue;
    Scopes scopes =
        scopes_of(statements[i], subject, analysed == nullptr ? nullptr : &(*analysed)[i]);
    if (scopes.empty()) continue;
    (statements[i].allows ? out.allows : out.denials)
        .push_back({ReachSource::kUserPolicy, std::move(scopes), false, i, named.policy});
  }
}

void BucketReach::add_bucket_policy(const Subject& subject, Rules& out) {
  if (rules_.policy == nullptr) return;
  const bool is_holder = subject.identity == Identity::kAnyHolder;
  const PolicyActions deletes = actions_named({"s3:DeleteObject", "s3:DeleteObjectVersion"});
  const PolicyActions reserved = reserved_actions(subject.who, owner_);
  const auto& statements = rules_.policy->statements();
  for (size_t i = 0; i < statements.size(); ++i) {
    const PolicyStatement& statement = statements[i];
    // A restricted policy allows only what the caller may do anyway.
    if (statement.allows && (is_holder || policy_is_restricted_)) continue;
    const PolicyPrincipals& principals = statement.principals;
    work_ += principals.users.size() + principals.ids.size();
    if (!statement.is_about(subject.context.caller())) {
      out.exempt = out.exempt || (statement.others && !principals.everybody);
      continue;
    }
    Scopes scopes = scopes_of(statement, subject, &bucket_policy_[i]);
    if (statement.allows) {
      for (ReachScope& scope : scopes)
        scope.actions &= ~reserved;
      std::erase_if(scopes, [](const ReachScope& each) { return each.actions.none(); });
    }
    if (scopes.empty()) continue;
    for (ReachScope& scope : scopes) {
      if (statement.allows) break;
      if (is_holder && statement.others) scope.conditional = true;
      if (rules_.unversioned && (scope.actions & deletes).any()) scope.actions |= deletes;
      if (subject.who.is_root()) {
        scope.actions &=
            ~actions_named({"s3:GetBucketPolicy", "s3:PutBucketPolicy", "s3:DeleteBucketPolicy"});
      }
    }
    const bool for_everybody =
        principals.everybody && (statement.keys & keys_of_one_caller()).none();
    (statement.allows ? out.allows : out.denials)
        .push_back({ReachSource::kBucketPolicy, std::move(scopes), for_everybody, i});
  }
}

void BucketReach::add_acl(const Principal& who, Rules& out) const {
  const bool is_anonymous = who.kind == Principal::Kind::kAnonymous;
  const bool is_named = !is_anonymous && who.user != owner_ &&
                        std::any_of(acl_.begin(), acl_.end(), [&](const AclGrant& each) {
                          return each.to == AclGrant::To::kUser && each.user == who.user;
                        });
  const PolicyActions actions = is_anonymous ? acl_of_anonymous_
                                : is_named   ? allowed_by_acl(Principal::of_user(who.user, {}))
                                             : acl_of_any_user_;
  if (actions.any()) out.allows.push_back({ReachSource::kAcl, whole(actions), !is_named});
}

// Counts a comparison of the two. Once the limit is reached, scopes are no longer compared.
bool BucketReach::exceeds_work(const ReachScope& a, const ReachScope& b) {
  work_ += (size_of_scope(a) + size_of_scope(b)) * (1 + std::min(a.except.size(), b.except.size()));
  approximate_ = approximate_ || work_ > work_limit_;
  return work_ > work_limit_;
}

void BucketReach::apply_limit(const std::vector<ReachRule>& allows, Reach& reach) {
  std::vector<bool> used(allows.size());
  const auto narrow_scopes = [&](const Scopes& scopes) -> std::optional<Scopes> {
    Scopes out;
    for (const ReachScope& scope : scopes) {
      for (size_t i = 0; i < allows.size(); ++i) {
        for (const ReachScope& passed : allows[i].scopes) {
          if (exceeds_work(scope, passed) || out.size() > kMaxScopesOfRule) return std::nullopt;
          if (!scopes_overlap(scope, passed)) continue;
          used[i] = true;
          merge_scope(intersection(scope, passed), out);
        }
      }
    }
    return out;
  };
  for (ReachRule& grant : reach.grants) {
    if (auto narrowed = narrow_scopes(grant.scopes)) {
      grant.scopes = std::move(*narrowed);
    } else {
      approximate_ = true;
    }
  }
  drop_empty_rules(reach.grants);
  for (size_t i = 0; i < allows.size(); ++i) {
    if (used[i]) reach.limits.push_back(allows[i]);
  }
}

void BucketReach::apply_denials(const std::vector<ReachRule>& denials, Reach& reach) {
  // Calls `each(granted)` for the scopes that `denied` may overlap. False: it has not got to all.
  const auto for_overlaps = [&](const ReachScope& denied, const auto& each) {
    for (ReachRule& grant : reach.grants) {
      for (ReachScope& granted : grant.scopes) {
        if (exceeds_work(denied, granted)) return false;
        if (scopes_overlap(denied, granted)) each(granted);
      }
    }
    return true;
  };
  for (const ReachRule& denial : denials) {
    for (const ReachScope& denied : denial.scopes) {
      if (denied.conditional) continue;
      for_overlaps(denied, [&](ReachScope& granted) {
        if (has_keys_of(denied, granted)) granted.actions &= ~denied.actions;
      });
    }
  }
  drop_empty_rules(reach.grants);
  reach.denials = denials;
  for (ReachRule& denial : reach.denials) {
    for (ReachScope& denied : denial.scopes) {
      PolicyActions taken;
      if (for_overlaps(denied, [&](const ReachScope& granted) { taken |= granted.actions; }))
        denied.actions &= taken;
    }
  }
  drop_empty_rules(reach.denials);
}

// Follows authorize().
Reach BucketReach::analyse(const Principal& who, Identity identity, const PolicyContext* request) {
  work_limit_ = work_ + kMaxWorkOfCaller;
  approximate_ = false;
  Subject subject{
      who, identity,
      request != nullptr ? *request : PolicyContext(policy_caller(who, root_access_key_)),
      keys_of_bucket()};
  subject.context.add(PolicyKey::kResourceAccount, account_of_user(owner_));
  if (who.kind == Principal::Kind::kUser && identity != Identity::kAnyHolder &&
      tenant_of_user(who.user) != tenant_of_user(owner_)) {
    subject.context.set_foreign();
  }
  if (identity == Identity::kKnown) subject.known |= keys_of_caller();
  // That of a role has the name of the session.
  if (is_role_name(who.name)) subject.known &= ~set_of({PolicyKey::kUserId});
  if (request != nullptr)
    subject.known = ~set_of({PolicyKey::kExistingObjectTag, PolicyKey::kVersionId});

  Rules rules;
  if (who.rights) {
    for (const Rights::Named& each : who.rights->policies)
      add_policy(each, subject, rules);
  }
  const bool is_holder = identity == Identity::kAnyHolder;
  if (!is_holder && tenant_of_user(who.user) != tenant_of_user(owner_)) rules.allows.clear();
  const bool is_governed = who.rights && who.rights->govern();
  if (who.is_root()) {
    rules.allows.push_back({ReachSource::kRoot, whole(on_bucket_ | on_keys_)});
  } else if (who.kind == Principal::Kind::kUser && who.user == owner_ && !is_governed) {
    rules.allows.push_back({ReachSource::kOwnership, whole(on_bucket_ | on_keys_)});
  }
  const bool has_all = !is_governed && !rules.allows.empty();
  add_bucket_policy(subject, rules);
  // Further grants would add nothing but the objects of other writers, which reports leave out.
  if (has_all && request == nullptr) rules.allows.resize(1);
  if (!has_all && !is_holder) add_acl(who, rules);

  Reach out;
  out.grants = std::move(rules.allows);
  if (out.grants.empty()) return out;
  if (who.rights) {
    for (const Rights::Limit& limit : who.rights->limits) {
      Rules of_limit;
      for (const Rights::Named& each : limit.policies)
        add_policy(each, subject, of_limit);
      apply_limit(of_limit.allows, out);
      rules.denials.insert(rules.denials.end(), of_limit.denials.begin(), of_limit.denials.end());
    }
  }
  apply_denials(rules.denials, out);
  if (out.grants.empty()) return {};
  out.personal = rules.exempt || std::any_of(out.grants.begin(), out.grants.end(),
                                             [](const auto& each) { return !each.for_everybody; });
  out.approximate = approximate_;
  return out;
}

}  // namespace drumlin::auth
