#include "cli/admin/user_policies.h"

#include <fmt/format.h>

#include <cstdio>

#include "auth/policy/user_policy.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"
#include "cli/admin/policy.h"
#include "cli/api_call.h"
#include "host/host.h"

namespace drumlin::cli {
namespace {

std::string names_or_dash(const schema::Strings& names) {
  return names.empty() ? "-" : join(names, " ");
}

void print_policies(const schema::PolicyList& answer) {
  fmt::print("{:<24} {:<28} {:<24} {}\n", "policy", "changed", "users", "groups");
  for (const schema::Policy& policy : answer.policies) {
    fmt::print("{:<24} {:<28} {:<24} {}\n", policy.name,
               policy.changed ? rfc3339(*policy.changed) : "-", names_or_dash(policy.users),
               names_or_dash(policy.groups));
  }
}

void print_groups(const schema::GroupList& answer) {
  fmt::print("{:<24} {:<24} {}\n", "group", "policies", "members");
  for (schema::Group group : answer.groups) {
    for (const schema::InlinePolicy& policy : group.inline_policies)
      group.policies.push_back(policy.name + "(inline)");
    fmt::print("{:<24} {:<24} {}\n", group.name + (group.state == "disabled" ? " (disabled)" : ""),
               names_or_dash(group.policies), names_or_dash(group.members));
  }
}

int complain_of_words(const std::string& what) {
  fmt::print(stderr, "drumlin: {}\n", what);
  return 2;
}

}  // namespace

int run_admin_user_policies(const Settings& settings, const UserPolicyCommand& command) {
  const std::string policy = "/v1/policies/" + percent_encode(command.name, false);
  if (command.verb == "list") {
    return ask_and_print(settings, {"GET", "/v1/policies"}, command.json, print_policies);
  }
  if (command.verb == "show") {
    return run_steps([&](Runtime& runtime) -> Status {
      DRUMLIN_ASSIGN(const std::string text, ask_api(runtime, settings, "GET", policy));
      fmt::print("{}{}", text, text.ends_with('\n') ? "" : "\n");
      return {};
    });
  }
  if (command.verb == "put") {
    const auto file = host::read_file(command.file);
    if (!file.ok()) return complain_of_words(file.status().message());
    const int code =
        ask_and_confirm(settings, {"PUT", policy, *file}, "policy " + command.name + " written");
    if (const auto parsed = auth::UserPolicy::parse(text_of(*file)); code == 0 && parsed.ok())
      print_warnings(parsed->warnings());
    return code;
  }
  if (command.verb == "delete") {
    return ask_and_confirm(settings, {"DELETE", policy}, "policy " + command.name + " deleted");
  }
  if (command.user.empty() == command.group.empty()) {
    return complain_of_words("name one: --user USER or --group GROUP");
  }
  const bool attaches = command.verb == "attach";
  const std::string holder = command.user.empty()
                                 ? "/v1/groups/" + percent_encode(command.group, false)
                                 : "/v1/users/" + percent_encode(command.user, false);
  return ask_and_confirm(
      settings,
      {attaches ? "PUT" : "DELETE", holder + "/policies/" + percent_encode(command.name, false)},
      fmt::format("policy {} {} {}", command.name, attaches ? "attached to" : "detached from",
                  command.user.empty() ? "group " + command.group : "user " + command.user));
}

int run_admin_groups(const Settings& settings, const GroupsCommand& command) {
  const std::string group = "/v1/groups/" + percent_encode(command.group, false);
  if (command.verb == "list") {
    return ask_and_print(settings, {"GET", "/v1/groups"}, command.json, print_groups);
  }
  ApiRequest request{"DELETE", group};
  std::string done = fmt::format("group {} deleted", command.group);
  if (command.verb == "create") {
    request = {"POST", "/v1/groups", json::serialize(json::object{{"name", command.group}})};
    done = fmt::format("group {} created", command.group);
  } else if (command.verb == "enable" || command.verb == "disable") {
    request = {"POST", group + "/" + command.verb};
    done = fmt::format("group {} {}d", command.group, command.verb);
  } else if (command.verb != "delete") {
    const bool joins = command.verb == "add";
    request = {joins ? "PUT" : "DELETE", group + "/members/" + percent_encode(command.user, false)};
    done = fmt::format("user {} {} group {}", command.user, joins ? "is now in" : "left",
                       command.group);
  }
  return ask_and_confirm(settings, request, done);
}

}  // namespace drumlin::cli
