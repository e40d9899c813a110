#include "auth/policy/policy.h"

#include <algorithm>
#include <utility>

#include "auth/minio_rules.h"
#include "auth/policy/json.h"
#include "auth/policy/statement.h"
#include "auth/policy/warnings.h"
#include "base/search.h"

namespace drumlin::auth {
namespace {

Status malformed_policy(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

// Rejects duplicate and unknown members.
Status check_members(const PolicyJson& json, std::initializer_list<std::string_view> known) {
  for (size_t i = 0; i < json.names.size(); ++i) {
    const std::string& name = json.names[i];
    if (!contains(known, name)) {
      return malformed_policy("Unknown field " + name);
    }
    if (json.find(name) != &json.items[i]) {
      return malformed_policy("Statement/policy already has instance of " + name);
    }
  }
  return {};
}

// Whether the policy's version supports variables. A missing version means the older one.
Result<bool> parse_version(const PolicyJson& document) {
  const PolicyJson* version = document.find("Version");
  if (version == nullptr || version->text == "2008-10-17") return false;
  if (version->text == "2012-10-17") return true;
  return malformed_policy("The policy must contain a valid version string");
}

}  // namespace

bool is_policy_action(std::string_view action) {
  const PolicyTarget target = policy_actions()[policy_action(action)].target;
  return target == PolicyTarget::kBucket || target == PolicyTarget::kObject;
}

bool is_user_policy_action(std::string_view action) {
  return policy_action(action) != 0;
}

bool is_object_action(std::string_view action) {
  return policy_actions()[policy_action(action)].target == PolicyTarget::kObject;
}

Result<PolicyStatements> parse_policy(std::string_view text, std::string_view bucket,
                                      std::string* detail) {
  // UserPolicy::parse_new() has the lower limit for the policies that users write.
  const size_t max = bucket.empty() ? kMaxTranslatedPolicyBytes : kMaxPolicyBytes;
  if (text.size() > max) {
    return malformed_policy("Policy document exceeds the maximum allowed size of " +
                            std::to_string(max) + " bytes");
  }
  const auto document = parse_policy_json(text);
  if (!document || !document->is(PolicyJson::Kind::kObject)) {
    return malformed_policy("Policies must be valid JSON and the first byte must be '{'");
  }
  DRUMLIN_TRY(check_members(*document, {"Version", "Id", "ID", "Statement"}));
  DRUMLIN_ASSIGN(const bool variables, parse_version(*document));
  const PolicyJson* id = document->find("Id");
  if (id == nullptr) id = document->find("ID");  // as other servers write it
  if (id != nullptr && !id->is(PolicyJson::Kind::kString)) {
    return malformed_policy("Invalid policy syntax.");
  }
  const PolicyJson* given = document->find("Statement");
  if (given == nullptr) return malformed_policy("Missing required field Statement");
  const bool list = given->is(PolicyJson::Kind::kArray);
  const std::vector<PolicyJson> statements = list ? given->items : std::vector<PolicyJson>{*given};
  if (statements.empty()) {
    return malformed_policy("Could not parse the policy: Statement is empty!");
  }
  PolicyStatements out;
  for (const PolicyJson& each : statements) {
    if (!each.is(PolicyJson::Kind::kObject)) return malformed_policy("Invalid policy syntax.");
    std::string wrong;
    Status checked = check_members(each, {"Sid", "Effect", "Principal", "NotPrincipal", "Action",
                                          "NotAction", "Resource", "NotResource", "Condition"});
    if (checked.ok()) {
      auto statement = PolicyStatement::parse(each, bucket, variables, wrong);
      checked = statement.status();
      if (statement.ok()) out.push_back(std::move(*statement));
    }
    if (checked.ok()) continue;
    if (detail != nullptr) {
      *detail = "statement " + std::to_string(out.size() + 1) + (wrong.empty() ? "" : ": ") + wrong;
    }
    return checked;
  }
  return out;
}

PolicyDecision decide(const PolicyStatements& statements, std::string_view action,
                      std::string_view name, const PolicyContext& context) {
  const bool of_identity = is_identity_action(action);
  const size_t number = policy_action(action);
  PolicyDecision out;
  for (size_t i = 0; i < statements.size(); ++i) {
    const PolicyStatement& statement = statements[i];
    if (statement.allows && out.effect == PolicyDecision::Effect::kAllow) continue;
    const bool applies = of_identity
                             ? statement.identity && statement.identity->applies(action, context)
                             : statement.applies(number, name, context);
    if (!applies) continue;
    if (!statement.allows) return {PolicyDecision::Effect::kDeny, i};
    out = {PolicyDecision::Effect::kAllow, i};
  }
  return out;
}

std::string explain(const PolicyStatements& statements, const PolicyDecision& decision) {
  if (decision.effect == PolicyDecision::Effect::kNone) return "no statement applies";
  const std::string& sid = statements[decision.statement].sid;
  return "statement " + std::to_string(decision.statement + 1) +
         (sid.empty() ? "" : " (\"" + sid + "\")") +
         (decision.effect == PolicyDecision::Effect::kAllow ? " allows it" : " denies it");
}

bool is_tenant_action(std::string_view action) {
  return policy_actions()[policy_action(action)].target == PolicyTarget::kTenant;
}

bool is_value_action(std::string_view action) {
  return policy_actions()[policy_action(action)].target == PolicyTarget::kValue;
}

Status check_condition_keys(const PolicyStatements& statements) {
  const PolicyContext without_values{PolicyCaller()};
  for (const PolicyStatement& statement : statements) {
    if (statement.actions.none()) continue;  // about another service
    if (!statement.unreadable.empty()) return malformed_policy(statement.unreadable);
    for (const PolicyCondition& condition : statement.conditions) {
      if (!condition.is_unsupported()) continue;
      if (statement.allows && !condition.holds(without_values, /*allows=*/true)) continue;
      return {Code::kInvalidArgument,
              "Policy has the condition key " + condition.key_name() +
                  ", which never has a value here. Correct its name, or remove the condition"};
    }
  }
  return {};
}

BucketPolicy::BucketPolicy(std::shared_ptr<const Statements> statements)
    : statements_(std::move(statements)) {}

Result<BucketPolicy> BucketPolicy::parse(std::string_view text, std::string_view bucket,
                                         std::string* detail) {
  DRUMLIN_ASSIGN(Statements statements, parse_policy(text, bucket, detail));
  return BucketPolicy(std::make_shared<const Statements>(std::move(statements)));
}

Result<BucketPolicy> BucketPolicy::parse_new(std::string_view text, std::string_view bucket,
                                             std::string* detail) {
  DRUMLIN_ASSIGN(BucketPolicy out, parse(text, bucket, detail));
  DRUMLIN_TRY(check_condition_keys(*out.statements_));
  return out;
}

PolicyDecision BucketPolicy::evaluate(std::string_view action, std::string_view key,
                                      const PolicyContext& context) const {
  return decide(*statements_, action, key, context);
}

std::string BucketPolicy::explain(const PolicyDecision& decision) const {
  return auth::explain(*statements_, decision);
}

bool BucketPolicy::is_public() const {
  return std::any_of(statements_->begin(), statements_->end(),
                     [](const PolicyStatement& each) { return each.is_public(); });
}

bool BucketPolicy::asks_about(PolicyKey key) const {
  return std::ranges::any_of(*statements_, [&](const auto& each) { return each.asks_about(key); });
}

bool BucketPolicy::asks_about(PolicyKey key, std::string_view action, std::string_view object,
                              const PolicyContext& context, PolicyDecision::Effect effect) const {
  const size_t number = policy_action(action);
  const bool allows = effect == PolicyDecision::Effect::kAllow;
  return std::any_of(statements_->begin(), statements_->end(), [&](const PolicyStatement& each) {
    return each.allows == allows && each.asks_about(key, number, object, context);
  });
}

std::vector<std::string> BucketPolicy::warnings() const {
  return warnings_of(*statements_);
}

bool BucketPolicy::depends_on_name(const PolicyContext& before, const PolicyContext& after) const {
  return std::ranges::any_of(*statements_, [&](const PolicyStatement& each) {
    return each.depends_on_name(before, after);
  });
}

std::vector<std::string> BucketPolicy::named_accounts() const {
  std::vector<std::string> out;
  for (const PolicyStatement& each : *statements_)
    out.insert(out.end(), each.principals.accounts.begin(), each.principals.accounts.end());
  return out;
}

std::vector<std::string> BucketPolicy::named_users() const {
  std::vector<std::string> out;
  for (const PolicyStatement& each : *statements_)
    out.insert(out.end(), each.principals.users.begin(), each.principals.users.end());
  return out;
}

std::vector<std::string> BucketPolicy::named_ids() const {
  std::vector<std::string> out;
  for (const PolicyStatement& each : *statements_)
    out.insert(out.end(), each.principals.ids.begin(), each.principals.ids.end());
  return out;
}

}  // namespace drumlin::auth
