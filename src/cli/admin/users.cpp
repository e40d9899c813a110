#include "cli/admin/users.h"

#include <fmt/format.h>

#include <cstdio>

#include "auth/reach/outline.h"
#include "base/text/text.h"
#include "base/text/uri.h"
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

// Appends the names of a list, each with `mark`. Nodes of earlier releases lack some lists.
void add_marked_names(const json::value& holder, std::string_view list, std::string_view mark,
                      std::vector<std::string>& out) {
  const json::value* const names =
      holder.is_object() ? holder.get_object().if_contains(list) : nullptr;
  if (names == nullptr) return;
  for (const json::value& each : names->as_array())
    out.push_back(
        std::string((each.is_object() ? each.at("name") : each).as_string()).append(mark));
}

std::string rights_in_words(const json::value& user) {
  const json::value* const sign_in = user.as_object().if_contains("last_sign_in");
  std::vector<std::string> parts;
  if (const json::value* const identity = user.as_object().if_contains("identity");
      identity != nullptr && identity->is_string()) {
    parts.emplace_back(*identity == "role" ? "role" : "single sign-on");
  }
  for (const std::string_view list : {"groups", "policies"}) {
    std::vector<std::string> names;
    add_marked_names(user, list, "", names);
    if (list == "policies") add_marked_names(user, "inline_policies", " (inline)", names);
    if (sign_in != nullptr) add_marked_names(*sign_in, list, " (last sign-in)", names);
    if (!names.empty()) parts.push_back(fmt::format("{}: {}", list, fmt::join(names, ", ")));
  }
  const json::value* const trust = user.as_object().if_contains("trust_policy");
  if (trust != nullptr && trust->is_string()) {
    for (const auto& statement : auth::outline_policy(trust->get_string())) {
      std::vector<std::string> names;
      for (const std::string& each : statement.principals)
        names.push_back(quote_for_terminal(each));
      parts.push_back(fmt::format("{}: {}{}", statement.effect == "Allow" ? "trusts" : "refuses",
                                  fmt::join(names, ", "),
                                  statement.condition.empty() ? "" : " (with a condition)"));
    }
  }
  return parts.empty() ? "" : fmt::format("  {}", fmt::join(parts, "; "));
}

void print_users(const json::array& users) {
  fmt::print("{:<24} {:<9} {:>4}  {:<28} {:<64}  {}\n", "user", "state", "keys", "created",
             "owner id", "rights");
  for (const json::value& item : users) {
    const json::object& user = item.as_object();
    fmt::print("{:<24} {:<9} {:>4}  {:<28} {}{}\n", text_in(user, "name"), text_in(user, "state"),
               user.at("keys").as_array().size(), text_in(user, "created"),
               text_in(user, "owner_id"), rights_in_words(item));
  }
}

// Nodes of earlier releases send fewer fields.
std::string field_or(const json::object& key, std::string_view field, const char* otherwise) {
  const json::value* const value = key.if_contains(field);
  return value != nullptr && value->is_string() && !value->get_string().empty()
             ? text_in(key, field)
             : otherwise;
}

std::string notes_on(const json::object& key) {
  std::string out;
  if (!field_or(key, "policy", "").empty() || !optional_list(key, "inherited_policies").empty())
    out += "  limited by a policy";
  for (const char* const field : {"name", "description"}) {
    if (const std::string text = field_or(key, field, ""); !text.empty())
      out += "  " + quote_for_terminal(text);
  }
  return out;
}

void print_key(const json::object& key, const std::string& user) {
  // The user stays the last word of the line, where scripts look for it.
  fmt::print("{:<22} {:<9} {:<25} {:<25} {:<25} {}\n", text_in(key, "access_key"),
             optional_flag(key, "expired") ? "expired" : text_in(key, "state"),
             text_in(key, "created"), field_or(key, "expires", "never"),
             field_or(key, "last_used", "-"), user);
  if (const std::string notes = notes_on(key); !notes.empty()) fmt::print("  {}\n", notes);
}

void print_list(const UsersCommand& command, const json::object& answer) {
  json::array users;
  if (answer.contains("users")) {
    users = answer.at("users").as_array();
  } else {
    users.push_back(answer);
  }
  if (!command.keys) return print_users(users);
  fmt::print("{:<22} {:<9} {:<25} {:<25} {:<25} {}\n", "access key", "state", "created", "expires",
             "last used", "user");
  for (const json::value& item : users) {
    const json::object& holder = item.as_object();
    for (const json::value& key : holder.at("keys").as_array())
      print_key(key.as_object(),
                field_or(key.as_object(), "user", field_or(holder, "name", "").c_str()));
  }
}

void print_answer(const UsersCommand& command, const std::string& body) {
  if (command.verb == "list") return print_list(command, json::parse(body).as_object());
  if (command.verb == "create" && command.keys) {
    const json::object key = json::parse(body).as_object();
    fmt::print("access_key  {}\nsecret_key  {}\n", text_in(key, "access_key"),
               text_in(key, "secret_key"));
    if (const std::string expires = field_or(key, "expires", ""); !expires.empty())
      fmt::print(stderr, "It expires at {}.\n", expires);
    if (!command.policy_file && optional_flag(key, "limited"))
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
