#include "cli/admin/policy.h"

#include <fmt/format.h>

#include <cstdio>
#include <string_view>

#include "auth/policy/policy.h"
#include "auth/policy/user_policy.h"
#include "auth/reserved_actions.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "host/host.h"

namespace drumlin::cli {
namespace {

constexpr std::string_view kArn = "arn:aws:s3:::";

Status wrong(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Result<auth::PolicyContext> context_of(const SimulateCommand& command) {
  using Kind = auth::PolicyCaller::Kind;
  auth::PolicyCaller caller{command.user.empty() ? Kind::kAnonymous : Kind::kUser};
  const bool is_id = command.user.size() == 64 &&
                     command.user.find_first_not_of("0123456789abcdef") == std::string::npos;
  (is_id ? caller.id : caller.name) = command.user;
  if (command.user == "root") caller = {Kind::kRoot};
  auth::PolicyContext out(std::move(caller));
  for (const std::string& each : command.given) {
    const auto [name, value] = cut(each, '=');
    const auto key = auth::policy_key(name);
    if (name.size() == each.size()) return wrong("--with wants KEY=VALUE, not \"" + each + "\"");
    if (!key || key->key >= auth::PolicyKey::kAbsent) {
      return wrong("no request has the condition key \"" + std::string(name) + "\"");
    }
    out.add(*key, std::string(value));
  }
  // The condition keys that every real request has.
  using auth::PolicyKey;
  if (!out.has(PolicyKey::kCurrentTime) && !out.has(PolicyKey::kEpochTime)) {
    DRUMLIN_ASSIGN(const auto host, host::Host::create({}));
    host->run([&](Runtime& runtime, Cancellation& /*stop*/) {
      out.add_time(runtime.clock().wall());
      return 0;
    });
  }
  if (command.action == "s3:PutObject" && !out.has(PolicyKey::kObjectCreation)) {
    out.add(PolicyKey::kObjectCreation, "true");
  }
  return out;
}

// A user or group policy names no principal.
Result<auth::PolicyDecision> simulate_user_policy(const SimulateCommand& command,
                                                  const auth::UserPolicy& policy,
                                                  std::string& why) {
  if (!auth::is_user_policy_action(command.action)) {
    return wrong("\"" + command.action + "\" is no action: s3:GetObject is one");
  }
  constexpr std::string_view kNamespaces = "arn:drumlin:kv:::";
  std::string path = command.resource;
  if (path.starts_with(kArn)) path.erase(0, kArn.size());
  if (path.starts_with(kNamespaces)) path.replace(0, kNamespaces.size(), "~");
  if (command.action.starts_with("kv:") && !path.starts_with('~')) path.insert(0, "~");
  DRUMLIN_ASSIGN(const auth::PolicyContext context, context_of(command));
  const auth::PolicyDecision decision = policy.evaluate(command.action, path, context);
  why = policy.explain(decision);
  return decision;
}

Result<auth::PolicyDecision> simulate(const SimulateCommand& command, std::string& why,
                                      bool& of_user) {
  DRUMLIN_ASSIGN(const std::string file, host::read_file(command.file));
  const std::string text = text_of(file);
  std::string detail;
  const auto malformed = [&](const Status& status) {
    return wrong(status.message() + (detail.empty() ? "" : " (" + detail + ")"));
  };
  // A user's policy may have a principal too, but ignores it.
  of_user = text.find("Principal\"") == std::string::npos;
  if (of_user) {
    const auto of_users = auth::UserPolicy::parse(text, &detail);
    if (!of_users.ok()) return malformed(of_users.status());
    print_warnings(of_users->warnings());
    return simulate_user_policy(command, *of_users, why);
  }
  if (!auth::is_policy_action(command.action)) {
    return wrong("\"" + command.action +
                 "\" is no action of a bucket's policy: s3:GetObject is one");
  }
  std::string_view resource = command.resource;
  if (resource.starts_with(kArn)) resource.remove_prefix(kArn.size());
  const auto [bucket, key] = cut(resource, '/');
  const bool of_object = auth::is_object_action(command.action);
  if (of_object == key.empty()) {
    return wrong(command.action + (of_object ? " is done to an object: name it as BUCKET/KEY"
                                             : " is done to a bucket: name no key"));
  }
  detail.clear();
  const auto policy = auth::BucketPolicy::parse(text, bucket, &detail);
  if (!policy.ok()) return malformed(policy.status());
  print_warnings(policy->warnings());
  DRUMLIN_ASSIGN(const auth::PolicyContext context, context_of(command));
  const auth::PolicyDecision decision = policy->evaluate(command.action, key, context);
  why = policy->explain(decision);
  if (decision.effect != auth::PolicyDecision::Effect::kAllow || !command.user.empty())
    return decision;
  const auto reserved = auth::why_reserved(auth::Principal::anonymous(), 0, command.action);
  if (reserved.empty()) return decision;
  why = reserved;
  return auth::PolicyDecision{auth::PolicyDecision::Effect::kDeny};
}

}  // namespace

void print_warnings(const std::vector<std::string>& warnings) {
  for (const std::string& warning : warnings)
    fmt::print(stderr, "drumlin: warning: {}\n", warning);
}

int run_simulate(const SimulateCommand& command) {
  using Effect = auth::PolicyDecision::Effect;
  std::string why;
  bool of_user = false;
  const auto decision = simulate(command, why, of_user);
  if (!decision.ok()) {
    fmt::print(stderr, "drumlin: {}\n", decision.status().message());
    return 2;
  }
  const bool allowed = decision->effect == Effect::kAllow;
  fmt::print("{}: {}{}\n", allowed ? "allowed" : "denied", why,
             decision->effect != Effect::kNone ? ""
             : of_user                         ? ""
                                               : ", so only the bucket's owner and root may");
  return allowed ? 0 : 1;
}

}  // namespace drumlin::cli
