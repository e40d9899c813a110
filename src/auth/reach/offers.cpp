#include "auth/reach/offers.h"

#include <algorithm>
#include <set>

#include "auth/policy/statement.h"
#include "auth/reach/reach.h"

namespace drumlin::auth {
namespace {

constexpr size_t kMaxOfferedCandidates = 200;

void add_allowing(const std::vector<Rights::Named>& policies,
                  std::vector<const PolicyStatement*>& out) {
  for (const Rights::Named& named : policies) {
    for (const PolicyStatement& statement : named.policy.statements()) {
      if (statement.allows && named.policy.in_force(statement)) out.push_back(&statement);
    }
  }
}

// Of the user, its key and its session.
std::vector<const PolicyStatement*> allowing_statements(const Principal& who) {
  std::vector<const PolicyStatement*> out;
  if (!who.rights) return out;
  add_allowing(who.rights->policies, out);
  for (const Rights::Limit& limit : who.rights->limits)
    add_allowing(limit.policies, out);
  return out;
}

std::optional<KeyPattern> for_caller(const PolicyPattern& pattern, const PolicyContext& context) {
  return KeyPattern::of(pattern, context, [&](PolicyKey key) { return context.has(key); });
}

class OfferFinder {
 public:
  OfferFinder(const Resource& bucket, const OfferQuery& query)
      : bucket_(bucket),
        query_(query),
        reach_(BucketReach(std::string(bucket.bucket), *bucket.owner, *bucket.rules,
                           query.root_access_key)
                   .of(query.who)) {}

  Offers find() const {
    using enum PolicyTarget;
    const bool is_namespace = bucket_.bucket.starts_with('~');  // see shard/buckets/namespaces.h
    Offers out;
    const PolicyActions direct = granted(/*at_any_depth=*/false) & ~denied();
    const PolicyActions below = granted(/*at_any_depth=*/true) & ~denied();
    const auto table = policy_actions();
    for (size_t i = 1; i < table.size(); ++i) {
      const bool on_objects = table[i].target == (is_namespace ? kValue : kObject);
      if (!on_objects && table[i].target != (is_namespace ? kNamespace : kBucket)) continue;
      const Action action = *Action::named(table[i].name);
      const bool allowed = on_objects ? may_on_object(action) : may_on_bucket(action, query_.path);
      if (allowed || (on_objects && direct[i])) out.actions.push_back(action.name());
      if (on_objects && !query_.is_object && (allowed || below[i]))
        out.actions_below.push_back(action.name());
    }
    if (is_namespace || query_.is_object || may_on_bucket("s3:ListBucket", query_.path)) return out;
    for (const std::string& folder : named_folders()) {
      const bool nested = !out.prefixes.empty() && folder.starts_with(out.prefixes.back());
      if (!nested && may_on_bucket("s3:ListBucket", folder)) out.prefixes.push_back(folder);
    }
    return out;
  }

 private:
  bool may_on_bucket(Action action, const std::string& prefix) const {
    RequestFacts facts{{}, query_.context};
    if ((policy_actions()[policy_action(action.name())].takes & kKeysOfLists) != 0) {
      auto listing = std::make_shared<PolicyContext>(*query_.context);
      listing->add(PolicyKey::kPrefix, prefix);
      listing->add(PolicyKey::kDelimiter, "/");
      listing->add(PolicyKey::kMaxKeys, "100");
      facts.context = std::move(listing);
    }
    return authorize(query_.who, action, bucket_, facts).ok();
  }

  // Finds what Reach does not know, such as the actions that MinIO's policies imply.
  bool may_on_object(Action action) const {
    const std::string key = query_.is_object ? query_.path : query_.path + "any";
    Resource on = bucket_;
    on.key = key;
    return authorize(query_.who, action, on, {{}, query_.context}).ok();
  }

  bool matches_some(const KeyPattern& keys, bool at_any_depth) const {
    return std::ranges::any_of(keys.after(query_.path), [&](const KeyPattern& rest) {
      if (query_.is_object) return rest.matches_empty();
      return !rest.is_empty() && (at_any_depth || !rest.has_byte('/'));
    });
  }

  bool matches_all(const KeyPattern& keys) const {
    return std::ranges::any_of(keys.after(query_.path), [&](const KeyPattern& rest) {
      return query_.is_object ? rest.matches_empty() : rest.covers(KeyPattern::all());
    });
  }

  PolicyActions granted(bool at_any_depth) const {
    PolicyActions out;
    const auto excludes = [&](const KeyPattern& keys) { return matches_all(keys); };
    for (const ReachRule& grant : reach_.grants) {
      for (const ReachScope& scope : grant.scopes) {
        if (scope.keys && matches_some(*scope.keys, at_any_depth) &&
            std::ranges::none_of(scope.except, excludes))
          out |= scope.actions;
      }
    }
    return out;
  }

  PolicyActions denied() const {
    PolicyActions out;
    const auto spares = [&](const KeyPattern& keys) { return matches_some(keys, true); };
    for (const ReachRule& denial : reach_.denials) {
      for (const ReachScope& scope : denial.scopes) {
        if (scope.keys && !scope.conditional && matches_all(*scope.keys) &&
            std::ranges::none_of(scope.except, spares))
          out |= scope.actions;
      }
    }
    return out;
  }

  // From the conditions on s3:prefix, and from the keys that the caller may use.
  std::set<std::string> named_folders() const {
    std::set<std::string> out;
    const auto add = [&](const KeyPattern& keys) {
      std::string folder = keys.fixed_start();
      if (!folder.ends_with('/')) folder += '/';
      if (folder != "/" && folder.starts_with(query_.path) && out.size() < kMaxOfferedCandidates)
        out.insert(std::move(folder));
    };
    std::vector<const PolicyStatement*> statements = allowing_statements(query_.who);
    if (const BucketPolicy* const policy = bucket_.rules->policy) {
      for (const PolicyStatement& statement : policy->statements()) {
        if (statement.is_about(query_.context->caller())) statements.push_back(&statement);
      }
    }
    for (const PolicyStatement* const statement : statements) {
      for (const PolicyCondition& condition : statement->conditions) {
        if (condition.key() != PolicyKey::kPrefix) continue;
        for (const PolicyPattern& value : condition.text_values()) {
          if (const auto keys = for_caller(value, *query_.context)) add(*keys);
        }
      }
    }
    // MinIO's policies allow a listing by its resource, without a condition.
    for (const ReachRule& grant : reach_.grants) {
      for (const ReachScope& scope : grant.scopes) {
        if (scope.keys) add(*scope.keys);
      }
    }
    return out;
  }

  const Resource& bucket_;
  const OfferQuery& query_;
  const Reach reach_;
};

}  // namespace

Offers offers_in(const Resource& bucket, const OfferQuery& query) {
  return OfferFinder(bucket, query).find();
}

bool may_on_some_bucket(const Principal& who, Action action) {
  if (!owner_filter(who, {}).ok()) return false;
  if (!who.rights) return true;
  const auto allow = [&](const std::vector<Rights::Named>& policies) {
    std::vector<const PolicyStatement*> statements;
    add_allowing(policies, statements);
    return std::ranges::any_of(statements, [&](const PolicyStatement* statement) {
      return statement->actions.test(policy_action(action.name()));
    });
  };
  return (!who.rights->govern() || allow(who.rights->policies)) &&
         std::ranges::all_of(who.rights->limits,
                             [&](const Rights::Limit& limit) { return allow(limit.policies); });
}

std::vector<std::string> buckets_named_for(const OfferQuery& query) {
  std::set<std::string> out;
  for (const PolicyStatement* const statement : allowing_statements(query.who)) {
    for (const PolicyResource& resource : statement->resources) {
      if (resource.of != PolicyResource::Of::kBuckets) continue;
      const auto path = for_caller(resource.names, *query.context);
      const std::string start = path ? path->fixed_start() : "";
      const size_t slash = start.find('/');
      if (start.empty() || (slash == std::string::npos && start.size() < path->size())) continue;
      if (out.size() < kMaxOfferedCandidates) out.insert(start.substr(0, slash));
    }
  }
  return {out.begin(), out.end()};
}

}  // namespace drumlin::auth
