#include "auth/policy/statement.h"

#include <algorithm>
#include <tuple>
#include <utility>

#include "auth/canonical.h"
#include "auth/policy/arn.h"
#include "auth/policy/warnings.h"
#include "base/search.h"
#include "base/text/role_name.h"
#include "base/text/text.h"

namespace drumlin::auth {
namespace {

using Json = PolicyJson;

constexpr std::string_view kArnOfBuckets = "arn:aws:s3:::";
constexpr std::string_view kArnOfNamespaces = "arn:drumlin:kv:::";
// Amazon's S3 resource types other than buckets.
constexpr std::string_view kOtherResources[] = {"accesspoint/", "access-grants/", "job/",
                                                "storage-lens/", "storage-lens-group/"};
constexpr char kMarkOfNamespaces = '~';  // before their names in paths
constexpr std::string_view kArnOfIam = "arn:aws:iam::";

Status malformed_statement(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Status bad_syntax() {
  return malformed_statement("Invalid policy syntax.");
}

// A string or a list of strings. Numbers and Booleans are accepted only with `scalars`.
Result<std::vector<std::string>> texts_of(const Json& json, bool scalars) {
  const auto fits = [&](const Json& each) {
    return each.is(Json::Kind::kString) || (scalars && each.is(Json::Kind::kScalar));
  };
  std::vector<std::string> out;
  if (fits(json)) {
    out.push_back(json.text);
    return out;
  }
  if (!json.is(Json::Kind::kArray)) return bad_syntax();
  for (const Json& each : json.items) {
    if (!fits(each)) return bad_syntax();
    out.push_back(each.text);
  }
  return out;
}

bool add_principal(std::string_view kind, const std::string& text, PolicyPrincipals& out) {
  if (kind == "AWS") return out.add(text);
  if (kind == "CanonicalUser") {
    if (!is_hex_digest(text)) return false;
    out.ids.push_back(text);
    return true;
  }
  out.federated = out.federated || kind == "Federated";
  return !text.empty() && text != "*";
}

Status parse_principals(const Json& json, PolicyPrincipals& out, std::string& detail) {
  if (json.is(Json::Kind::kString) && json.text == "*") {
    out.everybody = true;
    return {};
  }
  if (!json.is(Json::Kind::kObject)) return bad_syntax();
  bool any = false;
  for (size_t i = 0; i < json.names.size(); ++i) {
    const std::string& kind = json.names[i];
    if (kind != "AWS" && kind != "CanonicalUser" && kind != "Service" && kind != "Federated") {
      return bad_syntax();
    }
    DRUMLIN_ASSIGN(const std::vector<std::string> texts, texts_of(json.items[i], false));
    for (const std::string& text : texts) {
      any = true;
      if (add_principal(kind, text, out)) continue;
      detail = "\"" + kind + "\" : \"" + text + "\"";
      return malformed_statement("Invalid principal in policy");
    }
  }
  return any ? Status() : malformed_statement("Missing required field Principal cannot be empty!");
}

// S3 actions of Amazon and MinIO for features that do not exist here. Imported policies name them.
bool is_action_elsewhere(std::string_view text) {
  static constexpr std::string_view kNames[] = {
      "s3:CreateJob",         "s3:DescribeJob",       "s3:ListJobs",
      "s3:UpdateJobPriority", "s3:UpdateJobStatus",   "s3:GetJobTagging",
      "s3:PutJobTagging",     "s3:DeleteJobTagging",  "s3:GetAccountPublicAccessBlock",
      "s3:HeadBucket",        "s3:ForceDeleteBucket", "s3:PutAccountPublicAccessBlock",
      "s3:ListenNotification"};
  const auto pattern = PolicyPattern::parse(text, {.wildcards = true, .ignore_case = true});
  const PolicyContext context{PolicyCaller()};
  const auto is_named = [&](std::string_view name) {
    return pattern->match(name, context) == PolicyMatch::kYes;
  };
  const std::string name = lower(text);
  const auto has = [&](std::string_view part) { return name.find(part) != std::string::npos; };
  return std::ranges::any_of(kNames, is_named) ||
         (name.starts_with("s3:") &&
          (has("accesspoint") || has("accessgrant") || has("storagelens")));
}

// The actions whose names match.
PolicyActions matching_actions(std::string_view text) {
  PolicyActions out;
  if (const size_t place = policy_action(text); place > 0) return out.set(place);
  const PolicyContext nobody{PolicyCaller()};
  const auto pattern = PolicyPattern::parse(text, {.wildcards = true, .ignore_case = true});
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i)
    out[i] = pattern->match(table[i].name, nobody) == PolicyMatch::kYes;
  return out;
}

bool acts_on(const PolicyActionRow& row, PolicyTarget target) {
  return (static_cast<unsigned>(row.target) & static_cast<unsigned>(target)) != 0;
}

// User policies imported from AWS may name actions of other services.
bool is_of_other_service(std::string_view action) {
  const auto [service, name] = cut(action, ':');
  const std::string known = lower(service);
  return !service.empty() && !name.empty() && known != "s3" && known != "kv" &&
         service.find_first_of("*?") == std::string_view::npos;
}

bool names(const Json& json, std::string_view lower_name) {
  return lower(json.text) == lower_name ||
         std::ranges::any_of(json.items, [&](const Json& each) { return names(each, lower_name); });
}

PolicyActions admin_actions() {
  PolicyActions out;
  const auto table = policy_actions();
  for (size_t i = 0; i < table.size(); ++i)
    out[i] = table[i].name.starts_with(kAdminPrefix);
  return out;
}

// The admin actions that strings with their prefix match.
PolicyActions named_admin_actions(const Json& json) {
  PolicyActions out;
  if (lower(json.text).starts_with(kAdminPrefix)) out = matching_actions(json.text);
  for (const Json& each : json.items)
    out |= named_admin_actions(each);
  return out;
}

bool names_unknown_admin_action(const Json& json) {
  return (lower(json.text).starts_with(kAdminPrefix) && matching_actions(json.text).none()) ||
         std::ranges::any_of(json.items, names_unknown_admin_action);
}

// Each string must match an action that the policy can decide.
Result<std::vector<PolicyActions>> parse_actions(const Json& json, bool of_bucket,
                                                 std::string& detail) {
  DRUMLIN_ASSIGN(const std::vector<std::string> texts, texts_of(json, false));
  if (texts.empty()) return malformed_statement("Missing required field Action cannot be empty!");
  std::vector<PolicyActions> out;
  for (const std::string& text : texts) {
    out.push_back(matching_actions(text));
    const bool decidable = any_action(out.back(), [&](const PolicyActionRow& row) {
      return !of_bucket || row.target == PolicyTarget::kBucket ||
             row.target == PolicyTarget::kObject;
    });
    if (decidable || (!of_bucket && (is_of_other_service(text) || is_action_elsewhere(text))))
      continue;
    detail = text;
    return malformed_statement("Policy has invalid action");
  }
  return out;
}

// For user policies. Resources of other services are ignored. `opens`: a match grants access.
// Otherwise any partition matches, so that a denial for "arn:aws-cn:s3:::" holds.
std::optional<PolicyResource> parse_path(std::string_view text, bool variables, bool opens,
                                         bool& other) {
  using Of = PolicyResource::Of;
  if (text == "*") return PolicyResource{Of::kAll, {}};
  const auto arn = parse_arn(text);
  if (!arn) return std::nullopt;
  const auto is_open = [](std::string_view piece) { return piece.empty() || piece == "*"; };
  const bool of_s3 = arn->service == "s3" || (!opens && arn->service == "*");
  const bool is_here =
      !opens || arn->partition == "*" || arn->partition == (of_s3 ? "aws" : "drumlin");
  const bool of_feature = of_s3 && !arn->region.empty() &&
                          std::ranges::any_of(kOtherResources, [&](std::string_view each) {
                            return arn->path.starts_with(each);
                          });
  if (is_here && (of_s3 || arn->service == "kv") && !of_feature && is_open(arn->region) &&
      is_open(arn->account) && !arn->path.empty()) {
    auto pattern = PolicyPattern::parse(arn->path, {.wildcards = true, .variables = variables});
    if (pattern) return PolicyResource{of_s3 ? Of::kBuckets : Of::kNamespaces, std::move(*pattern)};
    if (text.starts_with(kArnOfNamespaces)) return std::nullopt;
  }
  other = of_feature || !text.starts_with("arn:aws:s3:");
  return std::nullopt;
}

Result<std::vector<PolicyResource>> parse_paths(const Json& json, bool variables, bool opens,
                                                std::string& detail) {
  DRUMLIN_ASSIGN(const std::vector<std::string> texts, texts_of(json, false));
  std::vector<PolicyResource> out;
  for (const std::string& text : texts) {
    bool other = false;
    auto resource = parse_path(text, variables, opens, other);
    if (resource) out.push_back(std::move(*resource));
    if (resource || other) continue;
    detail = text;
    return malformed_statement("Policy has invalid resource");
  }
  return out;
}

Result<std::vector<PolicyResource>> parse_resources(const Json& json, std::string_view bucket,
                                                    bool variables, std::string& detail) {
  DRUMLIN_ASSIGN(const std::vector<std::string> texts, texts_of(json, false));
  std::vector<PolicyResource> out;
  for (const std::string& text : texts) {
    const auto invalid = [&] {
      detail = text;
      return malformed_statement("Policy has invalid resource");
    };
    if (!text.starts_with(kArnOfBuckets)) return invalid();
    const std::string_view path = std::string_view(text).substr(kArnOfBuckets.size());
    const auto [name, key] = cut(path, '/');
    const bool starred = name.ends_with('*') && name.substr(0, name.size() - 1) == bucket;
    if (name != bucket && !starred) return invalid();
    using Of = PolicyResource::Of;
    const Of of = name.size() < path.size() ? Of::kObjects : Of::kBucket;
    std::vector<std::pair<Of, std::string>> parts = {{of, std::string(key)}};
    // The star of "bucket*" also matches the beginning of any key.
    if (starred)
      parts.emplace_back(Of::kObjects, of == Of::kBucket ? "*" : "*/" + std::string(key));
    for (const auto& [kind, names] : parts) {
      auto pattern = PolicyPattern::parse(names, {.wildcards = true, .variables = variables});
      if (!pattern) return invalid();
      out.push_back({kind, std::move(*pattern)});
    }
  }
  return out;
}

// Each list of actions must have one that applies to one of the resources.
bool actions_fit(const std::vector<PolicyActions>& lists,
                 const std::vector<PolicyResource>& resources) {
  return std::all_of(lists.begin(), lists.end(), [&](const PolicyActions& actions) {
    return std::any_of(resources.begin(), resources.end(), [&](const PolicyResource& resource) {
      const bool objects = resource.of == PolicyResource::Of::kObjects;
      const PolicyTarget target = objects ? PolicyTarget::kObject : PolicyTarget::kBucket;
      return any_action(actions, [&](const auto& row) { return acts_on(row, target); });
    });
  });
}

// Each list of actions must have one whose requests can have the key.
bool takes_key(const std::vector<PolicyActions>& lists, std::string_view key) {
  const uint16_t group = policy_key_group(key);
  return group == kKeysOfAll ||
         std::all_of(lists.begin(), lists.end(), [&](const PolicyActions& actions) {
           return any_action(actions, [&](const auto& row) {
             return (row.takes & group) != 0 || row.target == PolicyTarget::kAny;
           });
         });
}

Result<std::vector<PolicyCondition>> parse_conditions(const Json& json,
                                                      const std::vector<PolicyActions>& actions,
                                                      bool of_bucket, bool variables,
                                                      std::string& detail) {
  std::vector<PolicyCondition> out;
  if (json.is(Json::Kind::kNull)) return out;
  if (!json.is(Json::Kind::kObject)) return bad_syntax();
  for (size_t i = 0; i < json.names.size(); ++i) {
    const Json& keys = json.items[i];
    if (!keys.is(Json::Kind::kObject)) return bad_syntax();
    for (size_t k = 0; k < keys.names.size(); ++k) {
      DRUMLIN_ASSIGN(const std::vector<std::string> values, texts_of(keys.items[k], true));
      detail = json.names[i] + " " + keys.names[k];
      DRUMLIN_ASSIGN(PolicyCondition condition,
                     PolicyCondition::parse(json.names[i], keys.names[k], values, variables));
      if (of_bucket && !takes_key(actions, keys.names[k])) {
        return malformed_statement(
            "Conditions do not apply to combination of actions and resources in statement");
      }
      out.push_back(std::move(condition));
    }
  }
  detail.clear();
  return out;
}

// An element or its negation, such as Action or NotAction, and which of the two was found.
struct Element {
  const Json* json = nullptr;
  bool negated = false;
};
Result<Element> one_of(const Json& statement, const std::string& name) {
  const Json* plain = statement.find(name);
  const Json* negated = statement.find("Not" + name);
  if (plain != nullptr && negated != nullptr) {
    return malformed_statement("Statement/policy already has instance of " + name);
  }
  if (plain == nullptr && negated == nullptr) {
    return malformed_statement(name == "Resource" ? "Statement is missing required element"
                                                  : "Missing required field " + name);
  }
  return Element{plain != nullptr ? plain : negated, negated != nullptr};
}

Result<bool> parse_effect(const Json& statement) {
  const Json* effect = statement.find("Effect");
  if (effect == nullptr) return malformed_statement("Missing required field Effect");
  if (!effect->is(Json::Kind::kString)) return bad_syntax();
  const std::string word = lower(effect->text);
  if (word == "allow") return true;
  if (word == "deny") return false;
  return malformed_statement("Invalid effect: " + effect->text);
}

}  // namespace

Result<PolicyStatement> PolicyStatement::parse(const PolicyJson& json, std::string_view bucket,
                                               bool variables, std::string& detail) {
  PolicyStatement out;
  if (const Json* sid = json.find("Sid")) {
    if (!sid->is(Json::Kind::kString)) return bad_syntax();
    out.sid = sid->text;
  }
  DRUMLIN_ASSIGN(out.allows, parse_effect(json));
  const bool of_bucket = !bucket.empty();
  out.principals.everybody = !of_bucket;
  if (of_bucket) {
    DRUMLIN_ASSIGN(const Element principal, one_of(json, "Principal"));
    out.others = principal.negated;
    if (out.others && out.allows) {
      return malformed_statement("Allow with NotPrincipal is not allowed.");
    }
    DRUMLIN_TRY(parse_principals(*principal.json, out.principals, detail));
  } else if (json.find("NotPrincipal") != nullptr) {
    // "Principal" is ignored, as by MinIO: a user policy applies to the users that have it.
    return malformed_statement("Policy document should not specify a principal.");
  }
  DRUMLIN_ASSIGN(const Element action, one_of(json, "Action"));
  DRUMLIN_ASSIGN(std::vector<PolicyActions> actions,
                 parse_actions(*action.json, of_bucket, detail));
  for (const PolicyActions& each : actions)
    out.actions |= each;
  if (action.negated) {
    out.actions.flip();
    actions = {out.actions};
  }
  // HeadBucket is authorized as s3:ListBucket, so this denial would be ignored.
  if (!out.allows && !action.negated && names(*action.json, "s3:headbucket")) {
    detail = "s3:HeadBucket";
    return malformed_statement("Policy has invalid action");
  }
  // A policy that allows "*" was not written to give away the cluster.
  const PolicyActions admin = admin_actions();
  if (out.allows)
    out.actions &= action.negated ? ~admin : ~admin | named_admin_actions(*action.json);
  // A misspelt denial, or one written for another product, must not leave "admin:*" in force.
  if (!out.allows && !action.negated && names_unknown_admin_action(*action.json))
    out.actions |= admin;
  if (auto rule = of_bucket ? std::nullopt
                            : IdentityRule::parse(json, out.allows, variables, out.warnings)) {
    out.identity = std::make_shared<const IdentityRule>(std::move(*rule));
  }
  // Other services have their own resources and keys.
  if (!of_bucket && out.actions.none()) {
    if (out.identity) find_warnings(json, actions, of_bucket, variables, out);
    return out;
  }
  const bool only_admin = !of_bucket && (out.actions & ~admin).none();
  const auto read_scope = [&]() -> Status {
    if (only_admin && json.find("Resource") == nullptr && json.find("NotResource") == nullptr) {
      out.not_resource = true;  // all but none
    } else {
      DRUMLIN_ASSIGN(const Element resource, one_of(json, "Resource"));
      out.not_resource = resource.negated;
      DRUMLIN_ASSIGN(out.resources, of_bucket
                                        ? parse_resources(*resource.json, bucket, variables, detail)
                                        : parse_paths(*resource.json, variables,
                                                      out.allows != out.not_resource, detail));
    }
    if (of_bucket && !out.not_resource && !actions_fit(actions, out.resources))
      return malformed_statement("Action does not apply to any resource(s) in statement");
    if (const Json* condition = json.find("Condition")) {
      DRUMLIN_ASSIGN(out.conditions,
                     parse_conditions(*condition, actions, of_bucket, variables, detail));
    }
    return {};
  };
  if (const Status scope = read_scope(); !scope.ok()) {
    if (!only_admin) return scope;
    // Earlier releases stored such statements unread, and the rest of the policy must keep working.
    out.unreadable = scope.message();
    out.not_resource = !out.allows;
    out.resources.clear();
  }
  out.note_keys();
  find_warnings(json, actions, of_bucket, variables, out);
  return out;
}

bool PolicyPrincipals::add(std::string_view text) {
  if (text == "*") {
    everybody = true;
    return true;
  }
  const bool is_arn = text.starts_with(kArnOfIam);
  std::string_view owner = text;  // alone, it stands for its root
  std::string_view who = "root";
  if (is_arn) std::tie(owner, who) = cut(text.substr(kArnOfIam.size()), ':');
  if (who == "root" && is_hex_digest(owner)) {
    ids.emplace_back(owner);
    return true;
  }
  if (!is_account_id(owner) && !(is_arn && owner.empty())) return false;
  if (!owner.empty()) accounts.emplace_back(owner);
  if (who == "root") {
    root = true;
    account = account || !owner.empty();
    return true;
  }
  const auto [type, name] = cut(who, '/');
  if ((type != "user" && type != "role") || name.empty() ||
      name.find_first_of("*?") != std::string_view::npos) {
    return false;
  }
  users.emplace_back(name);
  if (type == "role") users.back().insert(name.rfind('/') + 1, kRolePrefix);
  return true;
}

bool PolicyPrincipals::include(const PolicyCaller& caller, bool restricts) const {
  if (everybody) return true;
  if (caller.kind == PolicyCaller::Kind::kAnonymous) return false;
  const auto is_caller = [&](const std::string& each) { return caller.has_name(each, restricts); };
  const bool named = caller.kind == PolicyCaller::Kind::kRoot
                         ? root
                         : (account && restricts) || std::ranges::any_of(users, is_caller);
  return named || contains(ids, caller.id);  // none is empty
}

PolicyMatch PolicyResource::match(std::string_view name, const PolicyContext& context) const {
  const bool in_namespace = name.starts_with(kMarkOfNamespaces);
  switch (of) {
    case Of::kBucket:
      return name.empty() ? PolicyMatch::kYes : PolicyMatch::kNo;
    case Of::kObjects:
      return name.empty() ? PolicyMatch::kNo : names.match(name, context);
    case Of::kBuckets:
      return in_namespace ? PolicyMatch::kNo : names.match(name, context);
    case Of::kNamespaces:
      return in_namespace ? names.match(name.substr(1), context) : PolicyMatch::kNo;
    case Of::kAll:
      return PolicyMatch::kYes;
  }
  DRUMLIN_UNREACHABLE();
}

bool PolicyStatement::covers(std::string_view name, const PolicyContext& context) const {
  PolicyMatch found = PolicyMatch::kNo;
  for (const PolicyResource& resource : resources) {
    const PolicyMatch match = resource.match(name, context);
    if (match == PolicyMatch::kNo) continue;
    found = match;
    if (match == PolicyMatch::kYes) break;
  }
  // As with conditions, a variable without a value never grants access.
  if (found == PolicyMatch::kUnresolved) return not_resource && !allows;
  return (found == PolicyMatch::kYes) != not_resource;
}

bool PolicyStatement::applies(size_t action, std::string_view name,
                              const PolicyContext& context) const {
  return actions[action] && is_about(context.caller()) && covers(name, context) &&
         std::all_of(conditions.begin(), conditions.end(), [&](const PolicyCondition& condition) {
           return condition.holds(context, allows);
         });
}

void PolicyStatement::note_keys() {
  for (const PolicyKeyRow& row : policy_keys()) {
    const auto in_resource = [&](const auto& each) { return each.names.has_variable(row.key); };
    const auto in_condition = [&](const auto& each) { return each.asks_about(row.key); };
    keys.set(static_cast<size_t>(row.key), std::ranges::any_of(resources, in_resource) ||
                                               std::ranges::any_of(conditions, in_condition));
  }
}

bool PolicyStatement::asks_about(PolicyKey key, size_t action, std::string_view name,
                                 const PolicyContext& context) const {
  if (!actions[action] || !asks_about(key)) return false;
  // The context does not have these two yet, so it cannot tell what such a resource covers.
  const auto may_match = [&](const PolicyResource& each) {
    if (!each.names.has_variable(PolicyKey::kExistingObjectTag) &&
        !each.names.has_variable(PolicyKey::kResourceAccount)) {
      return false;
    }
    return not_resource || each.of == PolicyResource::Of::kNamespaces || each.names.may_begin(name);
  };
  return std::ranges::any_of(resources, may_match) || covers(name, context);
}

bool denial_ends_with_name(const std::vector<PolicyCondition>& conditions,
                           const PolicyContext& before, const PolicyContext& after) {
  const bool renamed = before.caller().name != after.caller().name;
  return std::ranges::any_of(conditions, [&](const PolicyCondition& each) {
    if (renamed &&
        (each.looks_for(PolicyKey::kUsername) || each.looks_for(PolicyKey::kPrincipalArn)))
      return true;
    return each.holds(before, /*allows=*/false) && !each.holds(after, /*allows=*/false);
  });
}

bool PolicyStatement::depends_on_name(const PolicyContext& before,
                                      const PolicyContext& after) const {
  const bool was_named = principals.include(before.caller(), /*restricts=*/true);
  const bool is_named = principals.include(after.caller(), /*restricts=*/true);
  if (was_named != is_named) return was_named || others;
  if (allows || was_named == others) return false;
  // A rename moves no objects, and a Deny with NotResource still covers those of the old name.
  const auto has_name = [](const PolicyResource& each) {
    return each.names.has_variable(PolicyKey::kUsername) ||
           each.names.has_variable(PolicyKey::kPrincipalArn);
  };
  if (before.caller().name != after.caller().name && !not_resource &&
      std::ranges::any_of(resources, has_name)) {
    return true;
  }
  return denial_ends_with_name(conditions, before, after) ||
         (identity && denial_ends_with_name(identity->conditions(), before, after));
}

bool PolicyStatement::is_public() const {
  const bool open = principals.everybody || principals.federated;
  return allows && open &&
         std::none_of(conditions.begin(), conditions.end(),
                      [](const PolicyCondition& each) { return each.limits_callers(); });
}

}  // namespace drumlin::auth
