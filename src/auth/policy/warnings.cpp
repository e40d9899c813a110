#include "auth/policy/warnings.h"

#include <algorithm>

#include "auth/policy/arn.h"

namespace drumlin::auth {
namespace {

// Why a resource of a user policy matches nothing here, though it seems meant to. Empty: no reason.
std::string_view resource_defect(const ResourceName& arn, bool opens) {
  const std::string service = lower(trim(arn.service));
  if (service != "s3" && service != "kv") return {};
  if (service != arn.service) return "write its service as s3 or kv, in lower case";
  if (opens && arn.partition != "*" && arn.partition != (service == "s3" ? "aws" : "drumlin"))
    return "it must begin with arn:aws:s3::: or arn:drumlin:kv:::";
  const auto is_open = [](std::string_view piece) { return piece.empty() || piece == "*"; };
  if (!is_open(arn.region) || !is_open(arn.account))
    return service == "kv" ? "leave out its region and account" : "";
  const std::string_view start = arn.path.substr(0, arn.path.find_first_of("*?$"));
  const std::string_view name = cut(start, '/').first;
  if (start.starts_with('/')) return "remove the slash before the name";
  if (name.find_first_not_of("abcdefghijklmnopqrstuvwxyz0123456789.-_") != std::string_view::npos)
    return "names have only lower-case letters, digits, dots and hyphens";
  return arn.path.size() == name.size() + 1 && arn.path.ends_with('/') ? "add * after the slash"
                                                                       : "";
}

bool can_match(const PolicyActionRow& action, const PolicyResource& resource) {
  if (resource.of == PolicyResource::Of::kAll) return true;
  const bool in_namespaces = resource.of == PolicyResource::Of::kNamespaces;
  const bool whole = !resource.names.has_byte('/');
  const bool keys = !whole || !resource.names.fixed();
  switch (action.target) {
    case PolicyTarget::kAny:
      return !in_namespaces;
    case PolicyTarget::kAccount:
    case PolicyTarget::kBucket:
      return !in_namespaces && whole;
    case PolicyTarget::kObject:
      return !in_namespaces && keys;
    case PolicyTarget::kNamespace:
      return in_namespaces && whole;
    case PolicyTarget::kValue:
      return in_namespaces && keys;
    case PolicyTarget::kCluster:
    case PolicyTarget::kTenant:
      return resource.match({}, PolicyContext(PolicyCaller())) == PolicyMatch::kYes;
  }
  return true;
}

void check_resources(const PolicyJson& json, const std::vector<PolicyActions>& actions,
                     PolicyStatement& statement) {
  const size_t known = statement.warnings.size();
  for (const std::string& text :
       policy_texts(json.find(statement.not_resource ? "NotResource" : "Resource"))) {
    const auto arn = parse_arn(text);
    const std::string_view defect =
        arn ? resource_defect(*arn, statement.allows != statement.not_resource) : "";
    if (defect.empty()) continue;
    statement.warnings.push_back("the resource " + quoted_for_warning(text) +
                                 " never matches: " + std::string(defect));
  }
  if (statement.not_resource || statement.warnings.size() > known) return;
  const std::vector<std::string> texts = policy_texts(json.find("Action"));
  const auto fits = [&](const PolicyActionRow& action) {
    return std::ranges::any_of(statement.resources,
                               [&](const PolicyResource& each) { return can_match(action, each); });
  };
  for (size_t i = 0; i < texts.size(); ++i) {
    if (actions[i].none() || any_action(actions[i], fits)) continue;
    if (texts[i] == "*" && statement.identity && statement.identity->names_targets()) continue;
    statement.warnings.push_back(
        "the action " + quoted_for_warning(texts[i]) +
        " applies to none of the resources: objects and values are NAME/KEY, buckets and "
        "namespaces NAME, and administration is *");
  }
}

void check_conditions(PolicyStatement& statement) {
  const PolicyContext without_values{PolicyCaller()};
  const bool lists = any_action(statement.actions, [](const PolicyActionRow& each) {
    return (each.takes & kKeysOfLists) != 0;
  });
  for (const PolicyCondition& condition : statement.conditions) {
    const bool absent = condition.key() >= PolicyKey::kAbsent ||
                        (!lists && policy_key_group(condition.key_name()) == kKeysOfLists);
    if (!absent || condition.holds(without_values, statement.allows)) continue;
    statement.warnings.push_back("it never applies: the condition key " +
                                 quoted_for_warning(condition.key_name()) +
                                 " has no value for its actions");
  }
}

bool has_variable_text(const PolicyJson& json) {
  return json.text.find("${") != std::string::npos ||
         std::ranges::any_of(json.items, has_variable_text);
}

}  // namespace

std::string quoted_for_warning(std::string_view text) {
  constexpr size_t kMaxBytes = 100;
  std::string out = "\"";
  for (const char c : text.substr(0, kMaxBytes))
    out += c >= ' ' && c <= '~' ? std::string(1, c) : percent_encode({&c, 1}, false);
  return out + (text.size() > kMaxBytes ? "...\"" : "\"");
}

void find_warnings(const PolicyJson& json, const std::vector<PolicyActions>& actions,
                   bool of_bucket, bool variables, PolicyStatement& statement) {
  if (!variables && has_variable_text(json)) {
    statement.warnings.emplace_back(
        "its variables are taken as plain text: give the policy \"Version\": \"2012-10-17\"");
  }
  if (statement.actions.none()) return;
  const PolicyPrincipals& named = statement.principals;
  if (!statement.others && !named.everybody && !named.root && named.users.empty() &&
      named.ids.empty()) {
    statement.warnings.emplace_back("it never applies: Service and Federated match nobody here");
  }
  if (!of_bucket && statement.unreadable.empty()) check_resources(json, actions, statement);
  check_conditions(statement);
}

std::vector<std::string> warnings_of(const PolicyStatements& statements) {
  std::vector<std::string> out;
  for (size_t i = 0; i < statements.size(); ++i) {
    for (const std::string& text : statements[i].warnings)
      out.push_back("statement " + std::to_string(i + 1) + ": " + text);
  }
  return out;
}

std::string warning_header_value(const std::vector<std::string>& warnings) {
  constexpr size_t kMaxBytes = 2000;  // proxies limit the head of a response to as little as 4 KiB
  std::string out;
  for (size_t i = 0; i < warnings.size(); ++i) {
    if (i > 0) out += "; ";
    if (out.size() + warnings[i].size() > kMaxBytes)
      return out + "and " + std::to_string(warnings.size() - i) + " more";
    out += warnings[i];
  }
  return out;
}

}  // namespace drumlin::auth
