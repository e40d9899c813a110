// Uploads that share the jobs of the MD5 queue.
#include "s3/md5_queue.h"

#include <gtest/gtest.h>

#include "tests/support/world.h"

namespace drumlin::s3 {
namespace {

TEST(Md5Queue, UploadsShareJobsAndGetTheirOwnDigests) {
  constexpr size_t kUploads = 40;
  constexpr size_t kPieces = 5;
  drumlin::test::World world;
  world.job_time = 1ms;  // so that pieces come meanwhile
  const Md5Queue queue(world);
  size_t finished = 0;
  const auto upload = [&](size_t number) {
    Md5Queue::Stream stream(queue);
    std::string all;
    for (size_t i = 0; i < kPieces; ++i) {
      // One piece needs several jobs, one is empty.
      const size_t size = number == 0 && i == 1 ? 2'500'000 : 37 * (number + 1) * i;
      const std::string piece(size, static_cast<char>(number + i));
      all += piece;
      stream.add(Blob(piece));
      if (number % 10 == 9 && i == 2) return;  // the client is gone
    }
    EXPECT_EQ(stream.finish(), md5(all)) << number;
    ++finished;
  };
  world.run([&] {
    for (size_t number = 0; number < kUploads; ++number)
      world.spawn("upload", [&upload, number] { upload(number); });
  });
  EXPECT_EQ(finished, kUploads - 4);
  EXPECT_LT(static_cast<size_t>(world.jobs), kUploads * kPieces / 8);
}

}  // namespace
}  // namespace drumlin::s3
