// Objects in tiers as S3 clients see them. Internal to the room.
// https://docs.aws.amazon.com/AmazonS3/latest/API/API_RestoreObject.html
#pragma once

#include "s3/protocol/operations.h"

namespace drumlin::s3 {

// Its storage class, and x-amz-restore.
void add_tier(const store::GotObject& got, http::Headers& headers);

// kInvalidObjectState if the object must be restored before its bytes are read.
Check check_restored(const store::GotObject& got);

}  // namespace drumlin::s3
