// Blobs that share their bytes, and the pool of buffers.
#include <gtest/gtest.h>

#include <algorithm>
#include <vector>

#include "base/blob.h"
#include "base/buffer_pool.h"

namespace drumlin {
namespace {

constexpr size_t kPooled = 1 << 20;

TEST(Blob, SharesMostOfItsBytesAndCopiesFew) {
  Blob whole(std::string(60, 'a') + std::string(40, 'b'));
  const std::string_view max = whole.view().substr(10, 51);
  const std::string_view few = whole.view().substr(50);
  const Blob shared = whole.share(max);
  const Blob copied = whole.share(few);
  EXPECT_EQ(shared.view().data(), max.data());
  EXPECT_NE(copied.view().data(), few.data());
  EXPECT_EQ(whole.share(std::string(99, 'c')).view(), std::string(99, 'c')) << "bytes of another";
  whole = Blob();
  EXPECT_EQ(shared.view(), std::string(50, 'a') + "b");
  EXPECT_EQ(copied.view(), std::string(10, 'a') + std::string(40, 'b'));
}

TEST(BufferPool, ABlockIsUsedAgainOnlyAfterItsLastBlob) {
  const BufferPool pool;
  Buffer buffer = pool.take(kPooled);
  const char* const block = buffer.bytes().data();
  std::ranges::fill(buffer.bytes(), 'x');
  Blob blob = std::move(buffer).into_blob(kPooled - 1);
  Blob part = blob.share(blob.view().substr(1));
  blob = Blob();
  EXPECT_EQ(pool.idle_bytes(), 0U);
  EXPECT_EQ(part.view(), std::string(kPooled - 2, 'x'));
  part = Blob();
  EXPECT_EQ(pool.idle_bytes(), kPooled);
  const Buffer larger = pool.take(kPooled + 1);
  const Buffer much_smaller = pool.take(kPooled / 2);
  EXPECT_EQ(pool.idle_bytes(), kPooled);
  const Buffer similar = pool.take(kPooled - 1000);
  EXPECT_EQ(similar.bytes().data(), block);
  EXPECT_EQ(similar.bytes().size(), kPooled - 1000);
}

TEST(BufferPool, KeepsFewIdleBytesAndMayEndBeforeItsBuffers) {
  std::vector<Buffer> buffers;
  const BufferPool pool;
  while (buffers.size() * kPooled < 3 * BufferPool::kMaxIdleBytes)
    buffers.push_back(pool.take(kPooled));
  buffers.erase(buffers.begin() + 1, buffers.end());
  EXPECT_EQ(pool.idle_bytes(), BufferPool::kMaxIdleBytes);
}

}  // namespace
}  // namespace drumlin
