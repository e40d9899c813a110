#include "cli/admin/access/reach.h"

#include <fmt/format.h>

#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"

namespace drumlin::cli {
namespace {

// Above this, the actions of a scope are shown by their kinds.
constexpr size_t kMaxActionsShown = 6;

// Merges all pages into one.
Result<schema::AccessPage> whole_reach(Runtime& runtime, const Settings& settings,
                                       const AccessCommand& command) {
  const std::string target = fmt::format(
      "/v1/access?{}={}&limit=1000&after=", command.of_namespace ? "namespace" : "bucket",
      percent_encode(command.name, false));
  DRUMLIN_ASSIGN(schema::AccessPage all, ask_node(runtime, settings, "GET", target));
  while (all.next) {
    DRUMLIN_ASSIGN(const schema::AccessPage page,
                   ask_node(runtime, settings, "GET", target + percent_encode(*all.next, false)));
    all.principals.insert(all.principals.end(), page.principals.begin(), page.principals.end());
    all.next = page.next;
  }
  return all;
}

std::string joined_texts(const schema::Strings& texts, bool quoted = false) {
  std::string out;
  for (const std::string& each : texts)
    out += (out.empty() ? "" : ", ") + (quoted ? quote_for_terminal(each) : each);
  return out;
}

std::string statement_words(size_t statement, const std::string& sid) {
  if (statement == 0) return {};
  return fmt::format("statement {}{}", statement, sid.empty() ? "" : " " + quote_for_terminal(sid));
}

std::string source_words(const schema::AccessRule& rule) {
  const std::string_view source = rule.source;
  if (source == "root") return "being root";
  if (source == "acl") return "the bucket's ACL";
  std::string out(source);
  std::replace(out.begin(), out.end(), '_', ' ');
  if (!rule.policy.empty()) out.append(" ").append(rule.policy);
  if (!rule.groups.empty()) out += " of group " + joined_texts(rule.groups);
  if (rule.from_sign_in) out += " (last sign-in)";
  const std::string statement = statement_words(rule.statement, rule.sid);
  return statement.empty() ? out : out + ", " + statement;
}

void print_condition(const std::string& condition, const std::string& indent) {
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

void print_reach_rule(const schema::AccessRule& rule, std::string_view verb, std::string_view whole,
                      const std::string& indent) {
  fmt::print("{}{} by {}\n", indent, verb, source_words(rule));
  for (const schema::AccessScope& scope : rule.scopes) {
    const schema::Strings& actions = scope.actions;
    std::string text =
        actions.size() <= kMaxActionsShown
            ? joined_texts(actions)
            : fmt::format("{} actions ({})", actions.size(), joined_texts(scope.can));
    const std::string keys = scope.keys.value_or("");
    text += keys.empty() ? " on the " + std::string(whole) : " on keys " + quote_for_terminal(keys);
    if (!scope.except.empty()) text += " except " + joined_texts(scope.except, true);
    if (scope.conditional) text += ", depending on the request";
    fmt::print("{}  {}\n", indent, text);
  }
  print_condition(rule.condition, indent);
}

std::string principal_words(const schema::AccessPrincipal& principal) {
  const std::string& kind = principal.kind;
  if (kind == "anonymous") return "everybody, without credentials";
  if (kind == "authenticated") return "every user of every tenant";
  if (kind == "root") return "root";
  if (kind == "other_tenant") return "a user of another tenant, with the id " + principal.name;
  if (kind == "sso_user") return "user " + principal.name + " (single sign-on)";
  return kind + " " + principal.name;
}

std::string principal_words(const schema::AccessOfKey& key) {
  std::string out = "key " + key.name;
  if (!key.key_name.empty()) out += " " + quote_for_terminal(key.key_name);
  if (key.state != "active") return out + " (" + key.state + ")";
  return key.expires == WallTime() ? out : out + " (until " + rfc3339(key.expires) + ")";
}

// Of a principal, or of one of its keys.
void print_access(const auto& principal, std::string_view whole, const std::string& indent) {
  const std::string can = joined_texts(principal.can);
  fmt::print("{}{}: {}\n", indent, principal_words(principal), can.empty() ? "nothing" : can);
  const std::string inner = indent + "  ";
  for (const schema::AccessRule& rule : principal.grants)
    print_reach_rule(rule, "allowed", whole, inner);
  for (const schema::AccessRule& rule : principal.limits)
    print_reach_rule(rule, "limited", whole, inner);
  for (const schema::AccessRule& rule : principal.denials)
    print_reach_rule(rule, "denied", whole, inner);
  if (principal.approximate)
    fmt::print("{}the policies are too large to compare in full: it may have less access\n", inner);
}

void print_principal(const schema::AccessPrincipal& principal, std::string_view whole) {
  print_access(principal, whole, "");
  for (const auto& each : principal.trust.value_or(std::vector<schema::TrustStatement>())) {
    fmt::print("  {} assumed by {} (trust policy, {})\n",
               each.effect == "Allow" ? "may be" : "may not be",
               joined_texts(each.principals, true), statement_words(each.statement, each.sid));
    print_condition(each.condition, "  ");
  }
  for (const auto& key : principal.keys.value_or(std::vector<schema::AccessOfKey>()))
    print_access(key, whole, "  ");
  if (const size_t others = principal.other_keys.value_or(0); others > 0)
    fmt::print("  keys with all of this access: {}\n", others);
}

void print_reach(const schema::AccessPage& all, std::string_view whole) {
  fmt::print("{} {}, owned by {}{}\n", whole, all.namespace_ + all.bucket, all.owner,
             all.public_ ? ", is PUBLIC" : "");
  for (const schema::AccessPrincipal& principal : all.principals) {
    fmt::print("\n");
    print_principal(principal, whole);
  }
  fmt::print("\nNot checked:\n");
  for (const std::string& each : all.not_checked)
    fmt::print("- {}\n", each);
}

}  // namespace

int run_admin_access(const Settings& settings, const AccessCommand& command, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const schema::AccessPage all, whole_reach(runtime, settings, command));
    as_json ? fmt::print("{}", schema::text_of(all))
            : print_reach(all, command.of_namespace ? "namespace" : "bucket");
    return {};
  });
}

}  // namespace drumlin::cli
