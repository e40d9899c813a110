#include "auth/policy/trust_policy.h"

#include <algorithm>
#include <initializer_list>
#include <set>

#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::auth {
namespace {

using Json = PolicyJson;

Status invalid_trust(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Status check_object(const Json& json, const std::string& what,
                    std::initializer_list<std::string_view> known) {
  if (!json.is(Json::Kind::kObject)) return invalid_trust(what + " must be a JSON object");
  for (size_t i = 0; i < json.names.size(); ++i) {
    const std::string& name = json.names[i];
    if (std::ranges::count(known, name) == 0)
      return invalid_trust(what + " cannot have the field " + name);
    if (json.find(name) != &json.items[i]) return invalid_trust(what + " has " + name + " twice");
  }
  return {};
}

// One value, or a list of them.
Result<std::vector<std::string>> values_in(const Json& json, const std::string& what) {
  std::vector<std::string> out;
  for (const Json& each : json.is(Json::Kind::kArray) ? json.items : std::vector<Json>{json}) {
    if (!each.is(Json::Kind::kString) && !each.is(Json::Kind::kScalar))
      return invalid_trust(what + " must be a string, or a list of strings");
    out.push_back(each.text);
  }
  if (out.empty()) return invalid_trust(what + " is empty");
  return out;
}

// What follows the account. An ARN of another account must not name a user of this cluster.
std::string_view local_resource(std::string_view arn) {
  for (const std::string_view prefix : {"arn:aws:iam:::", "arn:aws:iam::000000000000:"}) {
    if (arn.starts_with(prefix)) return arn.substr(prefix.size());
  }
  return {};
}

}  // namespace

Status TrustPolicy::add_actions(const Json& json, Statement& out) {
  DRUMLIN_ASSIGN(const std::vector<std::string> actions, values_in(json, "Action"));
  const PolicyContext nobody{PolicyCaller()};
  for (const std::string& action : actions) {
    const auto pattern = PolicyPattern::parse(action, {.wildcards = true, .ignore_case = true});
    const auto covers = [&](std::string_view name) {
      return pattern && pattern->match(name, nobody) == PolicyMatch::kYes;
    };
    const bool by_key = covers("sts:AssumeRole");
    const bool by_token = covers("sts:AssumeRoleWithWebIdentity");
    out.by_key = out.by_key || by_key;
    out.by_token = out.by_token || by_token;
    if (by_key || by_token || covers("sts:TagSession") || covers("sts:SetSourceIdentity") ||
        covers("sts:SetContext") || covers("sts:AssumeRoleWithSAML")) {
      continue;
    }
    return invalid_trust("the action \"" + action +
                         "\" is neither sts:AssumeRole nor sts:AssumeRoleWithWebIdentity");
  }
  return {};
}

Status TrustPolicy::add_principal(std::string_view kind, std::string_view text, Statement& out) {
  const std::string_view resource = local_resource(text);
  const auto [type, name] = cut(resource, '/');
  const bool is_named = !name.empty() && name.find_first_of("*?") == std::string_view::npos;
  if (kind == "Service") return {};  // no service of AWS calls
  if (kind == "Federated" && type == "oidc-provider" && is_named) {
    out.providers.emplace_back(name);
  } else if (kind == "AWS" && text == "*") {
    out.principals.everybody = true;
  } else if (kind == "AWS" && resource == "root") {
    out.principals.root = true;
  } else if (kind == "AWS" && type == "user" && is_named) {
    out.principals.users.emplace_back(name);
  } else {
    return invalid_trust("the principal \"" + std::string(text) + "\" is not " +
                         (kind == "AWS" ? "arn:aws:iam:::user/NAME, arn:aws:iam:::root or *"
                                        : "arn:aws:iam:::oidc-provider/HOST"));
  }
  return {};
}

// A key that can have no value is refused: a denial that depends on it would be ignored.
Status TrustPolicy::add_conditions(const Json& json, bool variables, Statement& out) {
  if (!json.is(Json::Kind::kObject)) return invalid_trust("Condition must be a JSON object");
  for (size_t i = 0; i < json.names.size(); ++i) {
    const Json& keys = json.items[i];
    if (!keys.is(Json::Kind::kObject))
      return invalid_trust(json.names[i] + " must be a JSON object");
    for (size_t k = 0; k < keys.names.size(); ++k) {
      const std::string& key = keys.names[k];
      const std::string folded = lower(key);
      const bool is_claim = std::ranges::any_of(
          out.providers, [&](const std::string& each) { return key.starts_with(each + ":"); });
      std::optional<PolicyKeyName> name;
      if (is_claim || folded == kExternalIdKey || folded == kSessionNameKey) {
        name = PolicyKeyName{PolicyKey::kOfTrust, is_claim ? key : folded};
        keys_.push_back(name->tag);
      } else if (folded.starts_with("aws:")) {
        name = policy_key(key);
      }
      if (!name || name->key == PolicyKey::kUnsupported) {
        return invalid_trust("the condition key " + key +
                             " never has a value here. That of a claim is PROVIDER:CLAIM, with a "
                             "provider that the statement names as Federated");
      }
      DRUMLIN_ASSIGN(const std::vector<std::string> values, values_in(keys.items[k], key));
      DRUMLIN_ASSIGN(PolicyCondition condition,
                     PolicyCondition::parse(json.names[i], key, values, variables, name));
      out.conditions.push_back(std::move(condition));
    }
  }
  return {};
}

Status TrustPolicy::add_statement(const Json& json, bool variables) {
  DRUMLIN_TRY(check_object(json, "a statement of a trust policy",
                           {"Sid", "Effect", "Principal", "Action", "Condition"}));
  const Json* const effect = json.find("Effect");
  const Json* const principal = json.find("Principal");
  const Json* const action = json.find("Action");
  if (effect == nullptr || principal == nullptr || action == nullptr)
    return invalid_trust("Effect, Principal and Action are required");
  if (effect->text != "Allow" && effect->text != "Deny")
    return invalid_trust("Effect must be Allow or Deny");
  Statement out;
  out.allows = effect->text == "Allow";
  DRUMLIN_TRY(add_actions(*action, out));
  out.principals.everybody = principal->text == "*";
  if (!out.principals.everybody) {
    DRUMLIN_TRY(check_object(*principal, "Principal", {"AWS", "Federated", "Service"}));
    if (principal->names.empty()) return invalid_trust("Principal is empty");
  }
  for (size_t i = 0; i < principal->names.size(); ++i) {
    DRUMLIN_ASSIGN(const auto texts, values_in(principal->items[i], "Principal"));
    for (const std::string& text : texts)
      DRUMLIN_TRY(add_principal(principal->names[i], text, out));
  }
  if (const Json* const condition = json.find("Condition"))
    DRUMLIN_TRY(add_conditions(*condition, variables, out));
  statements_.push_back(std::move(out));
  return {};
}

Result<TrustPolicy> TrustPolicy::parse(std::string_view text) {
  if (text.size() > kMaxPolicyBytes)
    return invalid_trust("a policy has at most " + std::to_string(kMaxPolicyBytes) + " bytes");
  const auto document = parse_policy_json(text);
  if (!document) return invalid_trust("the trust policy is not valid JSON");
  DRUMLIN_TRY(check_object(*document, "a trust policy", {"Version", "Id", "Statement"}));
  const Json* const version = document->find("Version");
  const bool variables = version != nullptr && version->text == "2012-10-17";
  if (version != nullptr && !variables && version->text != "2008-10-17")
    return invalid_trust("Version must be 2012-10-17");
  const Json* const given = document->find("Statement");
  if (given == nullptr) return invalid_trust("the trust policy has no Statement");
  TrustPolicy out;
  for (const Json& each :
       given->is(Json::Kind::kArray) ? given->items : std::vector<Json>{*given}) {
    const std::string where = "statement " + std::to_string(out.statements_.size() + 1);
    DRUMLIN_TRY(out.add_statement(each, variables).with_context(where));
  }
  if (out.statements_.empty()) return invalid_trust("Statement is empty");
  return out;
}

bool TrustPolicy::allows(std::string_view provider, const PolicyContext& context) const {
  bool allowed = false;
  for (const Statement& each : statements_) {
    // "*" denies the holders of tokens, but admits none: anyone can get one from a public provider.
    const bool is_named =
        provider.empty() ? each.by_key && each.principals.include(context.caller())
                         : each.by_token && (std::ranges::count(each.providers, provider) > 0 ||
                                             (each.principals.everybody && !each.allows));
    const auto holds = [&](const PolicyCondition& test) {
      return test.holds(context, each.allows);
    };
    if (!is_named || !std::ranges::all_of(each.conditions, holds)) continue;
    if (!each.allows) return false;
    allowed = true;
  }
  return allowed;
}

std::vector<std::string> TrustPolicy::claims_of(std::string_view provider) const {
  const std::string prefix = std::string(provider) + ":";
  std::set<std::string> out;
  for (const std::string& key : keys_) {
    if (key.starts_with(prefix)) out.insert(key.substr(prefix.size()));
  }
  return {out.begin(), out.end()};
}

}  // namespace drumlin::auth
