#include "cli/admin/user_policies.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <cstdio>
#include <functional>

#include "auth/policy/user_policy.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "cli/admin/policy.h"
#include "cli/api_call.h"
#include "host/host.h"

namespace drumlin::cli {
namespace {

namespace json = boost::json;

struct ApiRequest {
  std::string method;
  std::string target;
  std::string body;
};

std::string text_in(const json::object& object, std::string_view field) {
  const json::value& value = object.at(field);
  return value.is_string() ? std::string(value.as_string()) : "-";
}

std::string names_in(const json::object& object, std::string_view field) {
  std::string out;
  for (const json::value& name : object.at(field).as_array())
    out.append(out.empty() ? "" : " ").append(name.as_string());
  return out.empty() ? "-" : out;
}

void print_policies(const std::string& body) {
  fmt::print("{:<24} {:<28} {:<24} {}\n", "policy", "changed", "users", "groups");
  const json::value answer = json::parse(body);
  for (const json::value& each : answer.as_object().at("policies").as_array()) {
    const json::object& policy = each.as_object();
    fmt::print("{:<24} {:<28} {:<24} {}\n", text_in(policy, "name"), text_in(policy, "changed"),
               names_in(policy, "users"), names_in(policy, "groups"));
  }
}

void print_groups(const std::string& body) {
  fmt::print("{:<24} {:<24} {}\n", "group", "policies", "members");
  const json::value answer = json::parse(body);
  for (const json::value& each : answer.as_object().at("groups").as_array()) {
    json::object group = each.as_object();
    if (const json::value* const inlined = group.if_contains("inline_policies")) {
      json::array& policies = group.at("policies").as_array();
      for (const json::value& policy : inlined->as_array())
        policies.emplace_back(text_in(policy.as_object(), "name") + "(inline)");
    }
    fmt::print("{:<24} {:<24} {}\n", text_in(group, "name"), names_in(group, "policies"),
               names_in(group, "members"));
  }
}

int ask_and_print(const Settings& settings, const ApiRequest& request, bool as_json,
                  const std::function<void(const std::string&)>& print) {
  return run_client([&](Runtime& runtime) {
    const auto body = ask_api(runtime, settings, request.method, request.target, request.body);
    if (!body.ok()) return print_error(body.status());
    if (as_json) {
      std::fputs(body->c_str(), stdout);
      return 0;
    }
    print(*body);
    return 0;
  });
}

int complain_of_words(const std::string& what) {
  fmt::print(stderr, "drumlin: {}\n", what);
  return 2;
}

}  // namespace

int run_admin_user_policies(const Settings& settings, const UserPolicyCommand& command) {
  const std::string policy = "/v1/policies/" + percent_encode(command.name, false);
  if (command.verb == "list") {
    return ask_and_print(settings, {"GET", "/v1/policies", ""}, command.json, print_policies);
  }
  if (command.verb == "show") {
    return ask_and_print(settings, {"GET", policy, ""}, false, [](const std::string& text) {
      fmt::print("{}{}", text, text.ends_with('\n') ? "" : "\n");
    });
  }
  if (command.verb == "put") {
    const auto file = host::read_file(command.file);
    if (!file.ok()) return complain_of_words(file.status().message());
    return ask_and_print(settings, {"PUT", policy, *file}, false, [&](const std::string&) {
      fmt::print("policy {} written\n", command.name);
      if (const auto parsed = auth::UserPolicy::parse(text_of(*file)); parsed.ok())
        print_warnings(parsed->warnings());
    });
  }
  if (command.verb == "delete") {
    return ask_and_print(settings, {"DELETE", policy, ""}, false, [&](const std::string&) {
      fmt::print("policy {} deleted\n", command.name);
    });
  }
  if (command.user.empty() == command.group.empty()) {
    return complain_of_words("name one: --user USER or --group GROUP");
  }
  const bool attaches = command.verb == "attach";
  const std::string holder = command.user.empty()
                                 ? "/v1/groups/" + percent_encode(command.group, false)
                                 : "/v1/users/" + percent_encode(command.user, false);
  return ask_and_print(
      settings,
      {attaches ? "PUT" : "DELETE", holder + "/policies/" + percent_encode(command.name, false),
       ""},
      false, [&](const std::string&) {
        fmt::print("policy {} {} {}\n", command.name, attaches ? "attached to" : "detached from",
                   command.user.empty() ? "group " + command.group : "user " + command.user);
      });
}

int run_admin_groups(const Settings& settings, const GroupsCommand& command) {
  const std::string group = "/v1/groups/" + percent_encode(command.group, false);
  if (command.verb == "list") {
    return ask_and_print(settings, {"GET", "/v1/groups", ""}, command.json, print_groups);
  }
  ApiRequest request{"DELETE", group, ""};
  std::string done = fmt::format("group {} deleted", command.group);
  if (command.verb == "create") {
    request = {"POST", "/v1/groups", json::serialize(json::object{{"name", command.group}})};
    done = fmt::format("group {} created", command.group);
  } else if (command.verb != "delete") {
    const bool joins = command.verb == "add";
    request = {joins ? "PUT" : "DELETE", group + "/members/" + percent_encode(command.user, false),
               ""};
    done = fmt::format("user {} {} group {}", command.user, joins ? "is now in" : "left",
                       command.group);
  }
  return ask_and_print(settings, request, false,
                       [&](const std::string&) { fmt::print("{}\n", done); });
}

}  // namespace drumlin::cli
