#include "auth/reserved_actions.h"

#include <array>

#include "base/search.h"
#include "base/tenant.h"

namespace drumlin::auth {
namespace {

constexpr auto kOfOwnersTenant = std::to_array<std::string_view>({
    "s3:DeleteBucketPolicy",
    "s3:GetBucketPolicy",
    "s3:PutBucketPolicy",
});
constexpr auto kOfSigners = std::to_array<std::string_view>({
    "s3:PutBucketAcl",
    "s3:PutBucketLogging",
    "s3:PutBucketNotification",
    "s3:PutBucketOwnershipControls",
    "s3:PutBucketPublicAccessBlock",
    "s3:PutReplicationConfiguration",
});

}  // namespace

std::string_view why_reserved(const Principal& who, uint64_t owner, std::string_view action) {
  if (who.kind == Principal::Kind::kAnonymous &&
      (contains(kOfOwnersTenant, action) || contains(kOfSigners, action))) {
    return "a bucket's policy allows this only to signed requests";
  }
  if (who.kind == Principal::Kind::kUser && tenant_of_user(who.user) != tenant_of_user(owner) &&
      contains(kOfOwnersTenant, action)) {
    return "a bucket's policy allows this only to users of the owner's tenant";
  }
  return {};
}

}  // namespace drumlin::auth
