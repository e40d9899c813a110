#include "s3/config/acl.h"

#include <algorithm>
#include <array>
#include <utility>
#include <vector>

#include "auth/acl.h"
#include "base/search.h"
#include "base/text/text.h"
#include "s3/access/canonical_users.h"
#include "s3/body/body.h"
#include "s3/object/get.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

using auth::AclGrant;
using auth::AclPermission;

constexpr std::string_view kAclHeader = "x-amz-acl";
constexpr std::string_view kGrantPrefix = "x-amz-grant-";
constexpr std::string_view kToBucketOwner = "bucket-owner-full-control";
constexpr std::string_view kXsi = "http://www.w3.org/2001/XMLSchema-instance";
constexpr uint64_t kMaxAclDocument = 64 << 10;
constexpr size_t kMaxGrants = 100;  // as at Amazon
constexpr int kAclAttempts = 4;     // the object may change while its ACL is replaced

struct GrantHeader {
  std::string_view name;
  AclPermission permission;
};
constexpr std::array kGrantHeaders = {
    GrantHeader{"x-amz-grant-read", AclPermission::kRead},
    GrantHeader{"x-amz-grant-write", AclPermission::kWrite},
    GrantHeader{"x-amz-grant-read-acp", AclPermission::kReadAcp},
    GrantHeader{"x-amz-grant-write-acp", AclPermission::kWriteAcp},
    GrantHeader{"x-amz-grant-full-control", AclPermission::kFullControl},
};

struct GroupUri {
  std::string_view uri;
  AclGrant::To to;
};
constexpr std::array kGroupUris = {
    GroupUri{"http://acs.amazonaws.com/groups/global/AllUsers", AclGrant::To::kAllUsers},
    GroupUri{"http://acs.amazonaws.com/groups/global/AuthenticatedUsers",
             AclGrant::To::kAuthenticated},
    GroupUri{"http://acs.amazonaws.com/groups/s3/LogDelivery", AclGrant::To::kLogDelivery},
};

Outcome<AclGrant> grant_to(CanonicalUsers& owners, AclPermission permission, std::string_view kind,
                           std::string_view value) {
  if (http::iequals(kind, "uri")) {
    for (const GroupUri& group : kGroupUris) {
      if (group.uri == value) return AclGrant{permission, group.to, 0};
    }
    return invalid_argument("Invalid group uri", "URI", value);
  }
  if (http::iequals(kind, "emailAddress")) {
    return Error(ErrorCode::kUnresolvableGrantByEmailAddress)
        .with("EmailAddress", std::string(value));
  }
  if (!http::iequals(kind, "id"))
    return invalid_argument("Argument format not recognized", "Grantee", kind);
  DRUMLIN_S3_ASSIGN(const auto user, owners.find(value));
  if (!user) return invalid_argument("Invalid id", "CanonicalUser/ID", value);
  return AclGrant{permission, AclGrant::To::kUser, *user};
}

// id="...", uri="...": quotes are optional.
Check add_grants(CanonicalUsers& owners, AclPermission permission, std::string_view list,
                 std::vector<AclGrant>& out) {
  for (const std::string_view item : split(list, ',')) {
    const std::string_view grantee = trim(item);
    if (grantee.empty()) continue;
    const size_t equals = grantee.find('=');
    if (equals == std::string_view::npos) {
      return invalid_argument("Argument format not recognized", kGrantPrefix, grantee);
    }
    std::string_view value = trim(grantee.substr(equals + 1));
    if (value.size() >= 2 && value.front() == '"' && value.back() == '"') {
      value = value.substr(1, value.size() - 2);
    }
    DRUMLIN_S3_ASSIGN(const AclGrant grant,
                      grant_to(owners, permission, trim(grantee.substr(0, equals)), value));
    out.push_back(grant);
  }
  return good();
}

Error malformed_acl() {
  return ErrorCode::kMalformedAcl;
}

// For detecting a request that has an ACL in neither its headers nor its body.
bool is_blank(std::string_view document) {
  return document.find_first_not_of(" \t\r\n") == std::string_view::npos;
}

Outcome<AclGrant> read_grant_element(CanonicalUsers& owners, const XmlElement& grant) {
  const XmlElement* const grantee = find_named(grant.children, "Grantee");
  const XmlElement* const name = find_named(grant.children, "Permission");
  if (grantee == nullptr || name == nullptr) return malformed_acl();
  const auto permission = auth::acl_permission(trim(name->text));
  if (!permission) return malformed_acl();
  for (const std::string_view kind : {"ID", "URI", "EmailAddress"}) {
    if (const XmlElement* const who = find_named(grantee->children, kind)) {
      return grant_to(owners, *permission, kind, trim(who->text));
    }
  }
  return malformed_acl();
}

// Parses the ACL document for a bucket or an object of `owner`.
Outcome<std::string> read_acl_document(const Context& context, std::string_view document,
                                       uint64_t owner) {
  const auto root = read_xml(document, "AccessControlPolicy");
  if (!root.ok()) return Error(ErrorCode::kMalformedAcl, root.error().message);
  CanonicalUsers owners(context);
  const XmlElement* const named = find_named(root->children, "Owner");
  const XmlElement* const id = named == nullptr ? nullptr : find_named(named->children, "ID");
  const XmlElement* const list = find_named(root->children, "AccessControlList");
  if (id == nullptr || list == nullptr) return malformed_acl();
  DRUMLIN_S3_ASSIGN(const auto user, owners.find(trim(id->text)));
  if (user != owner) return ErrorCode::kAccessDenied;
  std::vector<AclGrant> grants;
  for (const XmlElement& grant : list->children) {
    DRUMLIN_S3_ASSIGN(const AclGrant read, read_grant_element(owners, grant));
    grants.push_back(read);
  }
  if (grants.size() > kMaxGrants)
    return Error(ErrorCode::kMalformedAcl, "An ACL has at most 100 grants.");
  return auth::acl_text(grants);
}

// As at Amazon, only the grants that are in effect under `block`, the bucket's public access block.
Response show_acl(const Context& context, std::string_view acl, uint64_t owner,
                  uint64_t bucket_owner, std::string_view block) {
  const bool ignores_public = auth::PublicAccessBlock::parse(block).ignore_acls;
  CanonicalUsers owners(context);
  XmlDocument document("AccessControlPolicy", kNamespace);
  const XmlNode root = document.root();
  owners.describe(root.child("Owner"), owner);
  const XmlNode list = root.child("AccessControlList");
  list.set_text({});
  for (const AclGrant& each : auth::acl_grants(acl, owner, bucket_owner)) {
    const bool is_public =
        each.to == AclGrant::To::kAllUsers || each.to == AclGrant::To::kAuthenticated;
    if (is_public && ignores_public) continue;
    const XmlNode grant = list.child("Grant");
    const XmlNode grantee = grant.child("Grantee");
    grantee.attribute("xmlns:xsi", kXsi);
    const auto group = std::find_if(kGroupUris.begin(), kGroupUris.end(),
                                    [&](const GroupUri& known) { return known.to == each.to; });
    if (group == kGroupUris.end()) {
      grantee.attribute("xsi:type", "CanonicalUser");
      owners.describe(grantee, each.user);
    } else {
      grantee.attribute("xsi:type", "Group");
      grantee.text("URI", group->uri);
    }
    grant.text("Permission", auth::acl_permission_name(each.permission));
  }
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.text = document.to_string();
  return response;
}

// Translates the store's error for an ACL that the bucket does not allow.
Error acl_refused(const Status& status, std::string_view bucket) {
  if (status.is(Code::kFailedPrecondition)) return ErrorCode::kAccessControlListNotSupported;
  return bucket_error(status, bucket);
}

bool is_enforced(std::string_view ownership) {
  return auth::ownership_named(ownership) == auth::Ownership::kEnforced;
}

// The only ACL that a bucket with ACLs disabled accepts. Explicit grants map to its canned name.
std::string by_canned_name(std::string acl, uint64_t bucket_owner) {
  const AclGrant all{AclPermission::kFullControl, AclGrant::To::kUser, bucket_owner};
  if (acl == auth::acl_text({all})) return std::string(kToBucketOwner);
  return acl;
}

struct FoundAcl {
  store::GotObject got;
  uint64_t owner = 0;
  uint64_t bucket_owner = 0;
  bool enforced = false;  // the bucket's owner owns it, whatever ACL and owner are stored
};

Outcome<FoundAcl> find_object(const Context& context, const Request& request,
                              std::optional<uint64_t> version) {
  const Target& target = request.target;
  auto got = context.ask(store::GetObject{target.bucket, target.key, false, {}, 0, version});
  if (!got.ok()) return bucket_error(got.status(), target.bucket);
  if (!got->found) return missing(request, *got);
  const auto ownership = context.store.ask(
      store::GetBucketItem{target.bucket, std::string(shard::kOwnershipItem), /*now=*/true},
      store::for_front(context.deadline()));
  if (!ownership.ok()) return bucket_error(ownership.status(), target.bucket);
  const bool enforced = is_enforced(ownership->value);
  const uint64_t bucket_owner = got->bucket_owner;
  const uint64_t owner =
      enforced ? bucket_owner : got->object.attributes.owner.value_or(bucket_owner);
  return FoundAcl{std::move(*got), owner, bucket_owner, enforced};
}

}  // namespace

bool is_shared(const shard::BucketRecord& bucket) {
  const auto grants = auth::acl_grants(bucket.setting(shard::kAclItem), bucket.owner, bucket.owner);
  return std::any_of(grants.begin(), grants.end(), [&](const AclGrant& each) {
    return each.to != AclGrant::To::kUser || each.user != bucket.owner;
  });
}

bool is_acl_header(std::string_view name) {
  return http::iequals(name, kAclHeader) ||
         std::any_of(kGrantHeaders.begin(), kGrantHeaders.end(),
                     [&](const GrantHeader& each) { return http::iequals(name, each.name); });
}

bool has_acl(const http::Headers& headers) {
  if (headers.has(kAclHeader)) return true;
  return std::any_of(kGrantHeaders.begin(), kGrantHeaders.end(),
                     [&](const GrantHeader& each) { return headers.has(each.name); });
}

Outcome<std::string> acl_in_headers(const Context& context, const http::Headers& headers,
                                    bool of_bucket) {
  const auto canned = headers.find(kAclHeader);
  std::vector<AclGrant> grants;
  bool granted = false;
  CanonicalUsers owners(context);
  for (const GrantHeader& each : kGrantHeaders) {
    const auto list = headers.find(each.name);
    if (!list) continue;
    granted = true;
    DRUMLIN_S3_TRY(add_grants(owners, each.permission, *list, grants));
  }
  if (granted && canned) {
    return Error(ErrorCode::kInvalidRequest,
                 "Specifying both Canned ACLs and Header Grants is not allowed");
  }
  if (granted) return auth::acl_text(grants);
  if (!canned || canned->empty()) return std::string();
  if (auth::is_canned_acl(*canned, of_bucket)) return std::string(*canned);
  // Amazon also accepts them for buckets, where they grant nothing.
  if (of_bucket && auth::is_canned_acl(*canned, false)) return std::string("private");
  return invalid_argument("The canned ACL is not valid", kAclHeader, *canned);
}

Outcome<std::string> acl_of_new_object(const Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(std::string acl, acl_in_headers(context, request.head.headers, false));
  if (acl.empty()) return acl;
  const Target& target = request.target;
  const auto taken = context.ask(store::CheckBucket{target.bucket, target.key, acl});
  if (taken.is(Code::kFailedPrecondition)) {
    const auto bucket = context.ask(store::GetBucket{target.bucket});
    if (!bucket.ok()) return bucket_error(bucket.status(), target.bucket);
    acl = by_canned_name(std::move(acl), bucket->owner);
    if (acl == kToBucketOwner) return acl;
  }
  if (!taken.ok()) return acl_refused(taken.status(), target.bucket);
  return acl;
}

Check check_bucket_acl(const Context& context, const std::string& bucket, const std::string& acl) {
  const auto taken = context.ask(store::CheckBucket{bucket, {}, acl});
  return taken.ok() ? good() : Check(acl_refused(taken.status(), bucket));
}

Outcome<std::string> read_bucket_acl(const Context& context, const Request& request,
                                     std::string_view document) {
  const std::string& name = request.target.bucket;
  DRUMLIN_S3_ASSIGN(std::string acl, acl_in_headers(context, request.head.headers, true));
  if (acl.empty()) {
    if (is_blank(document)) return ErrorCode::kMissingSecurityHeader;
    const auto bucket = context.ask(store::GetBucket{name});
    if (!bucket.ok()) return bucket_error(bucket.status(), name);
    DRUMLIN_S3_ASSIGN(acl, read_acl_document(context, document, bucket->owner));
  }
  DRUMLIN_S3_TRY(check_bucket_acl(context, name, acl));
  return acl == "private" ? std::string() : acl;
}

Response show_bucket_acl(const Context& context, const shard::BucketRecord& bucket) {
  const bool enforced = is_enforced(bucket.setting(shard::kOwnershipItem));
  const std::string_view acl = enforced ? std::string_view() : bucket.setting(shard::kAclItem);
  return show_acl(context, acl, bucket.owner, bucket.owner,
                  bucket.setting(shard::kPublicAccessItem));
}

Outcome<Response> get_object_acl(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  DRUMLIN_S3_ASSIGN(const FoundAcl found, find_object(context, request, version));
  const std::string_view stored = found.got.object.attributes.acl;
  const std::string& bucket = request.target.bucket;
  const auto block = context.store.ask(
      store::GetBucketItem{bucket, std::string(shard::kPublicAccessItem), /*now=*/true},
      store::for_front(context.deadline()));
  if (!block.ok()) return bucket_error(block.status(), bucket);
  Response response = show_acl(context, found.enforced ? std::string_view() : stored, found.owner,
                               found.bucket_owner, block->value);
  add_version(request, found.got.named, response.headers);
  return response;
}

Outcome<Response> put_object_acl(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, plan_body(request, kMaxAclDocument, false));
  DRUMLIN_S3_ASSIGN(const auto memory, acquire_body_bytes(context, plan.size, context.deadline()));
  DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, request.target));
  DRUMLIN_S3_ASSIGN(const std::string named, acl_in_headers(context, request.head.headers, false));
  if (named.empty() && is_blank(body.bytes)) return ErrorCode::kMissingSecurityHeader;
  const Target& target = request.target;
  for (int round = 0; round < kAclAttempts; ++round) {
    DRUMLIN_S3_ASSIGN(const FoundAcl found, find_object(context, request, version));
    std::string acl = named;
    if (acl.empty()) {
      DRUMLIN_S3_ASSIGN(acl, read_acl_document(context, body.bytes, found.owner));
    }
    if (found.enforced) acl = by_canned_name(std::move(acl), found.bucket_owner);
    const auto& object = found.got.object;
    const auto set = context.ask(store::SetAcl{target.bucket, target.key, version, std::move(acl),
                                               object.attributes, object.version});
    if (!set.ok()) return acl_refused(set.status(), target.bucket);
    if (set->outcome == store::Written::Outcome::kChanged) continue;
    if (set->outcome != store::Written::Outcome::kDone) return no_such_key(request, set->version);
    Response response;
    add_version(request, set->named, response.headers);
    return response;
  }
  return ErrorCode::kOperationAborted;
}

}  // namespace drumlin::s3
