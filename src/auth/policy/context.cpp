#include "auth/policy/context.h"

#include <chrono>
#include <utility>

#include "auth/canonical.h"
#include "auth/policy/names.h"
#include "auth/session_token.h"
#include "base/text/role_name.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utc.h"

namespace drumlin::auth {
namespace {

constexpr std::string_view kRootAccount = "000000000000";

std::string with_path(std::string name, std::string_view path) {
  return name.insert(name.size() - without_tenant(name).size(), path);
}

std::string arn_of(const PolicyCaller& caller, std::string_view account, std::string_view path) {
  std::string out = std::string("arn:aws:iam::").append(account);
  if (caller.kind == PolicyCaller::Kind::kRoot) return out.append(":root");
  const bool role = is_role_name(caller.name);
  return out.append(role ? ":role/" : ":user/")
      .append(with_path(role ? role_of_user(caller.name) : caller.name, path));
}

std::string iso_time(WallTime time) {
  return format_utc("%Y-%m-%dT%H:%M:%SZ", time);
}

// A path in the default tenant may begin with another tenant's name, so that
// "user/acme/alice" has two meanings. It then grants nothing outside the tenant acme.
bool path_may_grant(const PolicyCaller& caller) {
  return !caller.foreign && !(caller.shares_arn && tenant_of_name(caller.name) == kDefaultTenant);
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
  if (kind != Kind::kRoot && name.empty()) return {};
  return arn_of(*this, account_id, account_id.empty() ? std::string_view() : path);
}

bool PolicyCaller::has_name(std::string_view principal, bool restricts) const {
  if (principal == name)
    return restricts || !foreign || !shares_arn || tenant_of_name(name) == kDefaultTenant;
  return (restricts || path_may_grant(*this)) && !path.empty() &&
         principal == with_path(name, path);
}

bool is_account_id(std::string_view text) {
  return text.size() == kRootAccount.size() &&
         text.find_first_not_of("0123456789") == std::string_view::npos;
}

bool is_local_account(std::string_view account, std::string_view own) {
  return account.empty() || account == kRootAccount || account == own;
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
  PolicyCaller out{user ? PolicyCaller::Kind::kUser : PolicyCaller::Kind::kRoot,
                   user ? who.name : std::string(),
                   canonical_user_id(who.user, root_access_key),
                   account_of_user(who.user),
                   who.account_id,
                   who.path,
                   who.shares_arn};
  if (is_role_name(out.name) && who.credential && who.credential->session)
    out.session = who.credential->session->name;
  return out;
}

PolicyContext::PolicyContext(PolicyCaller caller) : caller_(std::move(caller)) {
  entries_.reserve(24);
  // Stored policies rely on the values that roles had before auth.account_id existed.
  const bool as_at_aws = is_role_name(caller_.name) && !caller_.account_id.empty();
  add(PolicyKey::kPrincipalType, std::string(as_at_aws ? "AssumedRole" : type_of(caller_.kind)));
  // No AWS service calls Drumlin, but policies rely on these two keys having values.
  add(PolicyKey::kPrincipalIsService, "false");
  add(PolicyKey::kViaService, "false");
  if (caller_.kind == PolicyCaller::Kind::kAnonymous) {
    add(PolicyKey::kUserId, "anonymous");
    return;
  }
  if (!caller_.id.empty()) {
    add(PolicyKey::kUserId,
        as_at_aws && !caller_.session.empty() ? caller_.id + ":" + caller_.session : caller_.id);
  }
  if (!caller_.account.empty()) add(PolicyKey::kPrincipalAccount, caller_.account);
  // Only this spelling tells the users of all tenants apart.
  if (caller_.kind == PolicyCaller::Kind::kRoot || !caller_.name.empty())
    add(PolicyKey::kPrincipalArn, arn_of(caller_, {}, {}));
  if (!caller_.name.empty()) add(PolicyKey::kUsername, caller_.name);
}

void PolicyContext::add(PolicyKeyName name, std::string value) {
  if (name.key == PolicyKey::kSourceIp) source_ = PolicyNetwork::parse(value);
  entries_.push_back({std::move(name), std::move(value)});
}

void PolicyContext::add_former(PolicyKeyName name, std::string value) {
  former_.push_back({std::move(name), std::move(value)});
}

std::vector<std::string> PolicyContext::aliases(const PolicyKeyName& name, bool restricts) const {
  std::vector<std::string> out;
  for (const Entry& entry : former_) {
    if (restricts && entry.name == name) out.push_back(entry.value);
  }
  const bool is_root = caller_.kind == PolicyCaller::Kind::kRoot;
  const std::string& account_id = caller_.account_id;
  // The account stands for the resource's tenant, so it grants nothing to the users of others.
  // Without one, other spellings only restrict, or stored policies would allow more than they did.
  const bool counts = restricts || (!account_id.empty() && !caller_.foreign);
  if (name.key == PolicyKey::kUserId) {
    if (!caller_.session.empty())
      out.push_back(account_id.empty() ? caller_.id + ":" + caller_.session : caller_.id);
    if (is_root && !account_id.empty()) out.push_back(account_id);
  } else if (name.key == PolicyKey::kPrincipalType) {
    if (restricts && is_role_name(caller_.name))
      out.emplace_back(account_id.empty() ? "AssumedRole" : "User");
  } else if (name.key == PolicyKey::kPrincipalAccount || name.key == PolicyKey::kResourceAccount) {
    // If it were the caller's own number, all buckets would pass for the caller's.
    if (counts && !account_id.empty() && account_id != caller_.account) out.push_back(account_id);
  } else if (name.key == PolicyKey::kPrincipalArn && counts) {
    const bool by_path = !caller_.path.empty() && (restricts || path_may_grant(caller_));
    for (const std::string_view account : {std::string_view(), kRootAccount, {account_id}}) {
      out.push_back(arn_of(caller_, account, {}));
      if (by_path) out.push_back(arn_of(caller_, account, caller_.path));
    }
  }
  return out;
}

void PolicyContext::remove(PolicyKey key) {
  std::erase_if(entries_, [&](const Entry& entry) { return entry.name.key == key; });
}

PolicyContext PolicyContext::renewed(PolicyCaller caller, WallTime now) const {
  PolicyContext out = *this;
  PolicyContext outdated(caller_);
  outdated.add_time(now);
  for (const Entry& entry : outdated.entries_)
    out.remove(entry.name.key);
  PolicyContext present(std::move(caller));
  present.add_time(now);
  out.entries_.insert(out.entries_.end(), present.entries_.begin(), present.entries_.end());
  out.caller_ = std::move(present.caller_);
  return out;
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
