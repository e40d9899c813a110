// The actions on a bucket that its policy cannot give away, not even by "s3:*" for "*".
//
// As at AWS, only the owner's account, which here is its tenant, reads and changes the policy:
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_PutBucketPolicy.html
// An unsigned request has no known caller. So it also cannot change a setting that decides who has
// access, or that makes the cluster write outside the bucket on its owner's behalf.
#pragma once

#include <cstdint>
#include <string_view>

#include "auth/principal.h"

namespace drumlin::auth {

// Why no policy of a bucket of `owner` allows `who` the action. Empty: a policy can allow it.
std::string_view why_reserved(const Principal& who, uint64_t owner, std::string_view action);

}  // namespace drumlin::auth
