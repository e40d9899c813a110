#include "cli/admin/access/reach.h"

#include <fmt/format.h>

#include "base/text/uri.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

// Above this, the actions of a scope are shown by their kinds.
constexpr size_t kMaxActionsShown = 6;

// Merges all pages into one response.
Result<json::object> whole_reach(Runtime& runtime, const Settings& settings,
                                 const AccessCommand& command) {
  const std::string target = fmt::format(
      "/v1/access?{}={}&limit=1000&after=", command.of_namespace ? "namespace" : "bucket",
      percent_encode(command.name, false));
  json::array principals;
  for (std::string after;;) {
    DRUMLIN_ASSIGN(json::object page,
                   ask_json(runtime, settings, "GET", target + percent_encode(after, false)));
    for (json::value& each : page.at("principals").as_array())
      principals.push_back(std::move(each));
    if (page.at("next").is_null()) {
      page["principals"] = std::move(principals);
      return page;
    }
    after = text_in(page, "next");
  }
}

std::string joined_texts(const json::array& texts, bool quoted = false) {
  std::string out;
  for (const json::value& each : texts) {
    if (!out.empty()) out += ", ";
    out += quoted ? quote_for_terminal(each.as_string()) : std::string(each.as_string());
  }
  return out;
}

std::string statement_words(const json::value& rule) {
  if (!rule.as_object().contains("statement")) return {};
  const std::string_view sid = optional_text(rule, "sid");
  return fmt::format("statement {}{}", count_in(rule, "statement"),
                     sid.empty() ? "" : " " + quote_for_terminal(sid));
}

std::string source_words(const json::value& rule) {
  const std::string_view source = optional_text(rule, "source");
  if (source == "root") return "being root";
  if (source == "acl") return "the bucket's ACL";
  std::string out(source);
  std::replace(out.begin(), out.end(), '_', ' ');
  if (const auto policy = optional_text(rule, "policy"); !policy.empty())
    out.append(" ").append(policy);
  if (const json::array& groups = optional_list(rule, "groups"); !groups.empty())
    out += " of group " + joined_texts(groups);
  if (rule.as_object().contains("from_sign_in")) out += " (last sign-in)";
  const std::string statement = statement_words(rule);
  return statement.empty() ? out : out + ", " + statement;
}

void print_condition(const json::value& rule, const std::string& indent) {
  const std::string_view condition = optional_text(rule, "condition");
  if (condition.empty()) return;
  // It is JSON, so its own quotes and backslashes need no escapes.
  const std::string quoted = quote_for_terminal(condition);
  std::string text;
  for (size_t i = 1; i + 1 < quoted.size(); ++i) {
    if (quoted[i] == '\\' && (quoted[i + 1] == '"' || quoted[i + 1] == '\\')) ++i;
    text += quoted[i];
  }
  fmt::print("{}  condition: {}\n", indent, text);
}

void print_reach_rule(const json::value& rule, std::string_view verb, std::string_view whole,
                      const std::string& indent) {
  fmt::print("{}{} by {}\n", indent, verb, source_words(rule));
  for (const json::value& scope : optional_list(rule, "scopes")) {
    const json::array& actions = optional_list(scope, "actions");
    std::string text = actions.size() <= kMaxActionsShown
                           ? joined_texts(actions)
                           : fmt::format("{} actions ({})", actions.size(),
                                         joined_texts(optional_list(scope, "can")));
    const std::string_view keys = optional_text(scope, "keys");
    text += keys.empty() ? " on the " + std::string(whole) : " on keys " + quote_for_terminal(keys);
    if (const json::array& except = optional_list(scope, "except"); !except.empty())
      text += " except " + joined_texts(except, true);
    if (scope.at("conditional").as_bool()) text += ", depending on the request";
    fmt::print("{}  {}\n", indent, text);
  }
  print_condition(rule, indent);
}

std::string principal_words(const json::value& principal) {
  const std::string_view kind = optional_text(principal, "kind");
  const std::string name(optional_text(principal, "name"));
  if (kind == "anonymous") return "everybody, without credentials";
  if (kind == "authenticated") return "every user of every tenant";
  if (kind == "root") return "root";
  if (kind == "other_tenant") return "a user of another tenant, with the id " + name;
  if (kind == "sso_user") return "user " + name + " (single sign-on)";
  if (kind != "key") return std::string(kind) + " " + name;
  std::string out = "key " + name;
  if (const auto label = optional_text(principal, "key_name"); !label.empty())
    out += " " + quote_for_terminal(label);
  if (const auto state = optional_text(principal, "state"); state != "active")
    return out + " (" + std::string(state) + ")";
  const std::string_view expires = optional_text(principal, "expires");
  return expires.empty() ? out : out + " (until " + std::string(expires) + ")";
}

void print_principal(const json::value& principal, std::string_view whole,
                     const std::string& indent) {
  const std::string can = joined_texts(optional_list(principal, "can"));
  fmt::print("{}{}: {}\n", indent, principal_words(principal), can.empty() ? "nothing" : can);
  const std::string inner = indent + "  ";
  for (const json::value& rule : optional_list(principal, "grants"))
    print_reach_rule(rule, "allowed", whole, inner);
  for (const json::value& rule : optional_list(principal, "limits"))
    print_reach_rule(rule, "limited", whole, inner);
  for (const json::value& rule : optional_list(principal, "denials"))
    print_reach_rule(rule, "denied", whole, inner);
  if (principal.at("approximate").as_bool())
    fmt::print("{}the policies are too large to compare in full: it may have less access\n", inner);
  for (const json::value& statement : optional_list(principal, "trust")) {
    fmt::print("{}{} assumed by {} (trust policy, {})\n", inner,
               optional_text(statement, "effect") == "Allow" ? "may be" : "may not be",
               joined_texts(optional_list(statement, "principals"), true),
               statement_words(statement));
    print_condition(statement, inner);
  }
  for (const json::value& key : optional_list(principal, "keys"))
    print_principal(key, whole, inner);
  if (const uint64_t others = optional_count(principal, "other_keys"); others > 0)
    fmt::print("{}keys with all of this access: {}\n", inner, others);
}

void print_reach(const json::value& all, std::string_view whole) {
  fmt::print("{} {}, owned by {}{}\n", whole, optional_text(all, whole),
             optional_text(all, "owner"), all.at("public").as_bool() ? ", is PUBLIC" : "");
  for (const json::value& principal : optional_list(all, "principals")) {
    fmt::print("\n");
    print_principal(principal, whole, "");
  }
  fmt::print("\nNot checked:\n");
  for (const json::value& each : optional_list(all, "not_checked"))
    fmt::print("- {}\n", std::string_view(each.as_string()));
}

}  // namespace

int run_admin_access(const Settings& settings, const AccessCommand& command, bool as_json) {
  return run_client([&](Runtime& runtime) {
    auto all = whole_reach(runtime, settings, command);
    if (!all.ok()) return print_error(all.status());
    if (as_json) {
      fmt::print("{}\n", json::serialize(*all));
    } else {
      print_reach(std::move(*all), command.of_namespace ? "namespace" : "bucket");
    }
    return 0;
  });
}

}  // namespace drumlin::cli
