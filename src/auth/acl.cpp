#include "auth/acl.h"

#include <algorithm>
#include <array>

#include "base/search.h"
#include "base/text/text.h"

namespace drumlin::auth {
namespace {

using To = AclGrant::To;

constexpr std::array<std::string_view, 5> kPermissionNames = {"READ", "WRITE", "READ_ACP",
                                                              "WRITE_ACP", "FULL_CONTROL"};
constexpr std::string_view kNoGrants = "none";

struct GroupName {
  std::string_view name;
  To to;
};
constexpr std::array kGroupNames = {
    GroupName{"all", To::kAllUsers},
    GroupName{"users", To::kAuthenticated},
    GroupName{"logs", To::kLogDelivery},
};

struct Canned {
  std::string_view name;
  bool of_bucket;
  bool of_object;
  std::array<std::optional<AclGrant>, 2> grants;  // besides the owner's
  bool to_bucket_owner = false;                   // then these are the bucket owner's
};
constexpr AclGrant grant(AclPermission permission, To to) {
  return {permission, to, 0};
}
constexpr std::array kCanned = {
    Canned{"private", true, true, {}},
    Canned{"public-read", true, true, {grant(AclPermission::kRead, To::kAllUsers)}},
    Canned{
        "public-read-write",
        true,
        true,
        {grant(AclPermission::kRead, To::kAllUsers), grant(AclPermission::kWrite, To::kAllUsers)}},
    Canned{"authenticated-read", true, true, {grant(AclPermission::kRead, To::kAuthenticated)}},
    // Grants to an AWS service, which never calls Drumlin.
    Canned{"aws-exec-read", true, true, {}},
    Canned{"log-delivery-write",
           true,
           false,
           {grant(AclPermission::kWrite, To::kLogDelivery),
            grant(AclPermission::kReadAcp, To::kLogDelivery)}},
    Canned{"bucket-owner-read", false, true, {grant(AclPermission::kRead, To::kUser)}, true},
    Canned{"bucket-owner-full-control",
           false,
           true,
           {grant(AclPermission::kFullControl, To::kUser)},
           true},
};

std::optional<AclGrant> read_grant(std::string_view word) {
  const size_t colon = word.find(':');
  if (colon == std::string_view::npos) return std::nullopt;
  const auto permission = acl_permission(word.substr(0, colon));
  if (!permission) return std::nullopt;
  const std::string_view grantee = word.substr(colon + 1);
  for (const GroupName& group : kGroupNames) {
    if (group.name == grantee) return AclGrant{*permission, group.to, 0};
  }
  const auto user = parse_unsigned(grantee);
  if (!user) return std::nullopt;
  return AclGrant{*permission, To::kUser, *user};
}

// Calls `each(word)` for the words of a text with single blanks.
template <typename Each>
void for_words(std::string_view text, Each each) {
  while (!text.empty()) {
    const size_t blank = std::min(text.find(' '), text.size());
    each(text.substr(0, blank));
    text.remove_prefix(std::min(blank + 1, text.size()));
  }
}

}  // namespace

std::string_view acl_permission_name(AclPermission permission) {
  return kPermissionNames[static_cast<size_t>(permission)];
}

std::optional<AclPermission> acl_permission(std::string_view name) {
  const auto it = std::find(kPermissionNames.begin(), kPermissionNames.end(), name);
  if (it == kPermissionNames.end()) return std::nullopt;
  return static_cast<AclPermission>(it - kPermissionNames.begin());
}

bool is_canned_acl(std::string_view name, bool of_bucket) {
  const Canned* const found = find_named(kCanned, name);
  return found != nullptr && (of_bucket ? found->of_bucket : found->of_object);
}

std::vector<AclGrant> acl_grants(std::string_view acl, uint64_t owner, uint64_t bucket_owner) {
  std::vector<AclGrant> out;
  const Canned* const known = find_named(kCanned, acl.empty() ? "private" : acl);
  if (known == nullptr) {
    for_words(acl, [&](std::string_view word) {
      if (const auto read = read_grant(word)) out.push_back(*read);
    });
    return out;
  }
  out.push_back({AclPermission::kFullControl, To::kUser, owner});
  for (const std::optional<AclGrant>& each : known->grants) {
    if (!each || (known->to_bucket_owner && owner == bucket_owner)) continue;
    out.push_back(*each);
    if (known->to_bucket_owner) out.back().user = bucket_owner;
  }
  return out;
}

std::string acl_text(const std::vector<AclGrant>& grants) {
  std::string out;
  for (const AclGrant& each : grants) {
    if (!out.empty()) out += ' ';
    out.append(acl_permission_name(each.permission)) += ':';
    const auto group = std::find_if(kGroupNames.begin(), kGroupNames.end(),
                                    [&](const GroupName& name) { return name.to == each.to; });
    out.append(group == kGroupNames.end() ? std::to_string(each.user) : std::string(group->name));
  }
  return out.empty() ? std::string(kNoGrants) : out;
}

bool is_public_acl(std::string_view acl) {
  const std::vector<AclGrant> grants = acl_grants(acl, 0, 0);
  return std::any_of(grants.begin(), grants.end(), [](const AclGrant& each) {
    return each.to == To::kAllUsers || each.to == To::kAuthenticated;
  });
}

std::optional<Ownership> ownership_named(std::string_view name) {
  if (name == "BucketOwnerEnforced") return Ownership::kEnforced;
  if (name == "BucketOwnerPreferred") return Ownership::kPreferred;
  if (name == "ObjectWriter") return Ownership::kWriter;
  return std::nullopt;
}

PublicAccessBlock PublicAccessBlock::parse(std::string_view text) {
  const auto has = [&](size_t i) {
    bool found = false;
    for_words(text, [&](std::string_view word) { found |= word == kPublicAccessNames[i]; });
    return found;
  };
  return {has(0), has(1), has(2), has(3)};
}

}  // namespace drumlin::auth
