#include "cli/admin/users.h"

#include <fmt/format.h>

#include <cstdio>

#include "auth/reach/outline.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"
#include "host/host.h"

namespace drumlin::cli {
namespace {

constexpr int kMissingArgument = 2;  // the exit code of any invalid command line

// Empty for a random key.
Result<std::string> key_body(const UsersCommand& command) {
  json::object out;
  if (command.key_name) out["name"] = *command.key_name;
  if (command.description) out["description"] = *command.description;
  if (command.expires) out["expires"] = *command.expires;
  if (command.policy_file == "none") {
    out["policy"] = "none";
  } else if (command.policy_file) {
    DRUMLIN_ASSIGN(const std::string file, host::read_file(*command.policy_file));
    out["policy"] = text_of(file);
  }
  if (command.access_key) out["access_key"] = *command.access_key;
  if (command.secret_key == "-") {
    std::string line;
    for (int c = std::getchar(); c != EOF && c != '\n' && c != '\r'; c = std::getchar())
      line += static_cast<char>(c);
    out["secret_key"] = line;
  } else if (command.secret_key) {
    out["secret_key"] = *command.secret_key;
  }
  return out.empty() ? std::string() : json::serialize(out);
}

Result<ApiRequest> request_of(const UsersCommand& command) {
  const std::string user = "/v1/users/" + percent_encode(command.name, false);
  const std::string target =
      command.keys ? "/v1/keys/" + percent_encode(command.name, false) : user;
  const std::string all = command.keys ? "/v1/users?last_used=true" : "/v1/users";
  if (command.verb == "list") return ApiRequest{"GET", command.name.empty() ? all : user, ""};
  if (command.verb == "delete") return ApiRequest{"DELETE", target, ""};
  if (command.verb == "create" && !command.keys)
    return ApiRequest{"POST", "/v1/users", json::serialize(json::object{{"name", command.name}})};
  DRUMLIN_ASSIGN(const std::string body, key_body(command));
  if (command.verb == "create")
    return ApiRequest{"POST", command.name.empty() ? "/v1/keys" : user + "/keys", body};
  if (command.verb == "update" && body.empty()) {
    return Status(Code::kInvalidArgument,
                  "give one of --name, --description, --expires, --policy and --secret-key");
  }
  return ApiRequest{"POST", target + "/" + command.verb, body};
}

std::string rights_in_words(const schema::User& user) {
  std::vector<std::string> parts;
  if (user.identity) parts.emplace_back(user.identity == "role" ? "role" : "single sign-on");
  const auto add = [&](std::string_view list, schema::Strings names,
                       const schema::Strings& claimed) {
    for (const std::string& each : claimed)
      names.push_back(each + " (last sign-in)");
    if (!names.empty()) parts.push_back(fmt::format("{}: {}", list, fmt::join(names, ", ")));
  };
  const schema::SignIn sign_in = user.last_sign_in.value_or(schema::SignIn());
  schema::Strings policies = user.policies;
  for (const schema::InlinePolicy& each : user.inline_policies)
    policies.push_back(each.name + " (inline)");
  add("groups", user.groups, sign_in.groups);
  add("policies", policies, sign_in.policies);
  for (const auto& statement : auth::outline_policy(user.trust_policy.value_or(""))) {
    std::vector<std::string> names;
    for (const std::string& each : statement.principals)
      names.push_back(quote_for_terminal(each));
    parts.push_back(fmt::format("{}: {}{}", statement.effect == "Allow" ? "trusts" : "refuses",
                                fmt::join(names, ", "),
                                statement.condition.empty() ? "" : " (with a condition)"));
  }
  return parts.empty() ? "" : fmt::format("  {}", fmt::join(parts, "; "));
}

void print_users(const std::vector<schema::User>& users) {
  fmt::print("{:<24} {:<9} {:>4}  {:<28} {:<64}  {}\n", "user", "state", "keys", "created",
             "owner id", "rights");
  for (const schema::User& user : users) {
    fmt::print("{:<24} {:<9} {:>4}  {:<28} {}{}\n", user.name, user.state, user.keys.size(),
               rfc3339(user.created), user.owner_id, rights_in_words(user));
  }
}

void print_key(const schema::AccessKey& key, const std::string& user) {
  const std::optional<WallTime> last_used = key.last_used.value_or(std::nullopt);
  // The user stays the last word of the line, where scripts look for it.
  fmt::print("{:<22} {:<9} {:<25} {:<25} {:<25} {}\n", key.access_key,
             key.expired ? "expired" : key.state, rfc3339(key.created),
             key.expires ? rfc3339(*key.expires) : "never", last_used ? rfc3339(*last_used) : "-",
             key.user.empty() ? user : key.user);
  std::string notes = key.policy || !key.inherited_policies.empty() ? "  limited by a policy" : "";
  for (const std::string& text : {key.name, key.description}) {
    if (!text.empty()) notes += "  " + quote_for_terminal(text);
  }
  if (!notes.empty()) fmt::print("  {}\n", notes);
}

// The answer lists users, or is one user, or lists the caller's own keys.
std::vector<schema::User> users_in(const AnyAnswer& answer) {
  if (answer.value.as_object().contains("users")) return answer.as<schema::UserList>().users;
  if (answer.value.as_object().contains("name")) return {answer.as<schema::User>()};
  return {schema::User{.keys = answer.as<schema::AccessKeyList>().keys}};
}

void print_list(const UsersCommand& command, const std::vector<schema::User>& users) {
  if (!command.keys) return print_users(users);
  fmt::print("{:<22} {:<9} {:<25} {:<25} {:<25} {}\n", "access key", "state", "created", "expires",
             "last used", "user");
  for (const schema::User& user : users) {
    for (const schema::AccessKey& key : user.keys)
      print_key(key, user.name);
  }
}

void print_answer(const UsersCommand& command, const std::string& body) {
  if (command.verb == "list") return print_list(command, users_in({json::parse(body)}));
  if (command.verb == "create" && command.keys) {
    const schema::NewAccessKey key = AnyAnswer{json::parse(body)};
    fmt::print("access_key  {}\nsecret_key  {}\n", key.access_key, key.secret_key);
    if (key.expires) fmt::print(stderr, "It expires at {}.\n", rfc3339(*key.expires));
    if (!command.policy_file && key.limited)
      std::fputs("It is limited by the policy of the credentials that created it.\n", stderr);
    std::fputs("The secret key is shown this once and never again.\n", stderr);
    return;
  }
  static constexpr std::string_view kDone[] = {"created", "deleted", "disabled", "enabled",
                                               "updated"};
  for (std::string_view done : kDone) {
    if (done.starts_with(command.verb)) {
      fmt::print("{} {} {}\n", command.keys ? "key" : "user", command.name, done);
    }
  }
}

}  // namespace

int run_admin_users(const Settings& settings, const UsersCommand& command) {
  return run_client([&](Runtime& runtime) {
    const auto request = request_of(command);
    if (!request.ok()) return print_error(request.status());
    auto body = ask_api(runtime, settings, request->method, request->target, request->body);
    if (body.is(Code::kPermissionDenied) && command.keys && command.verb == "list") {
      // A user who is no administrator may still see its own keys.
      const std::string query =
          command.name.empty() ? "" : "?user=" + percent_encode(command.name, false);
      if (auto own = ask_api(runtime, settings, "GET", "/v1/keys" + query, ""); own.ok())
        body = std::move(own);
    }
    if (!body.ok()) {
      const int code = print_error(body.status());
      // Root must name a user, so leaving it out is still an error of usage.
      const bool lacks_user = command.verb == "create" && command.name.empty();
      return lacks_user && body.is(Code::kInvalidArgument) ? kMissingArgument : code;
    }
    if (command.json) {
      std::fputs(body->c_str(), stdout);
      return 0;
    }
    print_answer(command, *body);
    return 0;
  });
}

}  // namespace drumlin::cli
