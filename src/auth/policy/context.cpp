#include "auth/policy/context.h"

#include <chrono>
#include <utility>

#include "auth/canonical.h"
#include "auth/policy/names.h"
#include "base/text/role_name.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"

namespace drumlin::auth {
namespace {

std::string iso_time(WallTime time) {
  return format_utc("%Y-%m-%dT%H:%M:%SZ", time);
}

std::string_view type_of(PolicyCaller::Kind kind) {
  switch (kind) {
    case PolicyCaller::Kind::kAnonymous:
      return "Anonymous";
    case PolicyCaller::Kind::kUser:
      return "User";
    case PolicyCaller::Kind::kRoot:
      return "Account";
  }
  return {};
}

}  // namespace

std::string PolicyCaller::arn() const {
  if (kind == Kind::kRoot) return "arn:aws:iam:::root";
  if (is_role_name(name)) return "arn:aws:iam:::role/" + role_of_user(name);
  return name.empty() ? std::string() : "arn:aws:iam:::user/" + name;
}

std::string account_of_user(uint64_t user) {
  constexpr size_t kDigits = 12;
  std::string out = std::to_string(user);
  if (out.size() < kDigits) out.insert(0, kDigits - out.size(), '0');
  return out;
}

PolicyCaller policy_caller(const Principal& who, std::string_view root_access_key) {
  const bool user = who.kind == Principal::Kind::kUser;
  if (!user && !who.is_root()) return {};
  return {user ? PolicyCaller::Kind::kUser : PolicyCaller::Kind::kRoot,
          user ? who.name : std::string(), canonical_user_id(who.user, root_access_key),
          account_of_user(who.user)};
}

PolicyContext::PolicyContext(PolicyCaller caller) : caller_(std::move(caller)) {
  entries_.reserve(24);
  add(PolicyKey::kPrincipalType, std::string(type_of(caller_.kind)));
  // No AWS service calls Drumlin, but policies rely on these two keys having values.
  add(PolicyKey::kPrincipalIsService, "false");
  add(PolicyKey::kViaService, "false");
  if (caller_.kind == PolicyCaller::Kind::kAnonymous) {
    add(PolicyKey::kUserId, "anonymous");
    return;
  }
  if (!caller_.id.empty()) add(PolicyKey::kUserId, caller_.id);
  if (!caller_.account.empty()) add(PolicyKey::kPrincipalAccount, caller_.account);
  if (std::string arn = caller_.arn(); !arn.empty()) add(PolicyKey::kPrincipalArn, std::move(arn));
  if (!caller_.name.empty()) add(PolicyKey::kUsername, caller_.name);
}

void PolicyContext::add(PolicyKeyName name, std::string value) {
  if (name.key == PolicyKey::kSourceIp) source_ = PolicyNetwork::parse(value);
  entries_.push_back({std::move(name), std::move(value)});
}

void PolicyContext::remove(PolicyKey key) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.name.key == key; });
}

void PolicyContext::add_time(WallTime now) {
  const auto seconds = std::chrono::floor<std::chrono::seconds>(now.time_since_epoch());
  add(PolicyKey::kCurrentTime, iso_time(now));
  add(PolicyKey::kEpochTime, std::to_string(seconds.count()));
}

void PolicyContext::add_endpoint(std::string_view region, std::string_view tls_version) {
  add(PolicyKey::kRequestedRegion, std::string(region));
  if (!tls_version.empty()) add(PolicyKey::kTlsVersion, std::string(cut(tls_version, 'v').second));
}

// Long-term credentials have neither value, as at Amazon.
void PolicyContext::add_session(WallTime issued) {
  add(PolicyKey::kTokenIssueTime, iso_time(issued));
  add(PolicyKey::kMultiFactor, "false");
}

void PolicyContext::add_new_tag(std::string_view key, std::string_view value) {
  add({PolicyKey::kRequestObjectTag, std::string(key)}, std::string(value));
  add(PolicyKey::kRequestObjectTagKeys, std::string(key));
}

void PolicyContext::add_retention(WallTime until, WallTime now) {
  add(PolicyKey::kRetainUntil, iso_time(until));
  add(PolicyKey::kRetentionDays,
      std::to_string(std::chrono::ceil<std::chrono::days>(until - now).count()));
}

std::optional<PolicyKeyName> policy_key(std::string_view name) {
  const std::string_view before = name.substr(0, name.find('/'));
  const bool has_tag = before.size() < name.size();
  const std::string wanted = lower(before);
  for (const PolicyKeyRow& row : policy_keys()) {
    if (row.name != wanted) continue;
    if (row.tagged != has_tag) return std::nullopt;
    return PolicyKeyName{row.key,
                         has_tag ? std::string(name.substr(before.size() + 1)) : std::string()};
  }
  // Amazon accepts any global key, and adds new ones over time.
  if (wanted.starts_with("aws:") && wanted.size() > 4)
    return PolicyKeyName{PolicyKey::kUnsupported};
  return std::nullopt;
}

}  // namespace drumlin::auth
