// What commands add to quotas.
#include <gtest/gtest.h>

#include "router/buckets/quotas.h"

namespace drumlin::router {
namespace {

TEST(QuotaGrowth, TheTagsOfEncryptedChunksDoNotCount) {
  const shard::BucketRecord bucket;
  shard::PutPart part;
  part.body.size = 1000 + 2 * shard::kSealTagBytes;
  part.body.crcs = {1, 2};
  EXPECT_EQ(Quotas::write_of(bucket, part)->adds.bytes, part.body.size);
  part.encrypted = true;
  EXPECT_EQ(Quotas::write_of(bucket, part)->adds.bytes, 1000U);
}

}  // namespace
}  // namespace drumlin::router
