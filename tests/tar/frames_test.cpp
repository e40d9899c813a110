#include <bzlib.h>
#include <gtest/gtest.h>
#include <lz4frame.h>
#include <zstd.h>

#include <array>

#include "tests/tar/tars.h"

namespace drumlin::tar_test {
namespace {

std::string zstd_of(std::string bytes) {
  std::string out(ZSTD_compressBound(bytes.size()), '\0');
  out.resize(ZSTD_compress(out.data(), out.size(), bytes.data(), bytes.size(), 1));
  return out;
}

std::string lz4_of(std::string bytes) {
  std::string out(LZ4F_compressFrameBound(bytes.size(), nullptr), '\0');
  out.resize(LZ4F_compressFrame(out.data(), out.size(), bytes.data(), bytes.size(), nullptr));
  return out;
}

std::string bzip2_of(std::string bytes) {
  auto size = static_cast<unsigned>((2 * bytes.size()) + 600);
  std::string out(size, '\0');
  BZ2_bzBuffToBuffCompress(out.data(), &size, bytes.data(), static_cast<unsigned>(bytes.size()), 1,
                           0, 0);
  out.resize(size);
  return out;
}

constexpr std::array kCompressors = {zstd_of, lz4_of, bzip2_of};

TEST(Frames, are_read_in_any_number_and_in_pieces_of_any_size) {
  // The second size makes a frame end exactly with a piece of the output.
  for (const size_t size : {600'000U, (512U << 10U) - 1536U}) {
    const Files files = {{"a", std::string(size, 'x')}};
    const std::string tar = tar_of(files);
    for (const auto compress : kCompressors) {
      const std::string several =
          compress(tar.substr(0, 1000)) + compress("") + compress(tar.substr(1000)) + compress("");
      for (const std::string& bytes : {compress(tar), several}) {
        for (const size_t piece_bytes : {1U, 100'000U}) {
          const Unpacked read = unpack(bytes, piece_bytes);
          EXPECT_TRUE(read.status.ok()) << read.status.to_string();
          EXPECT_TRUE(read.files == files);
        }
      }
    }
  }
}

TEST(Frames, that_are_cut_or_followed_by_other_bytes_are_noticed) {
  for (const auto compress : kCompressors) {
    const std::string whole = compress(tar_of({{"a", "one"}}));
    for (size_t size = 1; size < whole.size(); ++size)
      EXPECT_TRUE(unpack(whole.substr(0, size)).status.is(Code::kCorrupt)) << size;
    EXPECT_TRUE(unpack(whole + "more").status.is(Code::kCorrupt));
  }
}

TEST(Frames, may_not_ask_for_a_large_window) {
  const auto with_window = [](char descriptor) {
    return unpack(std::string("\x28\xb5\x2f\xfd\0", 5) + descriptor + std::string("\1\0\0", 3));
  };
  EXPECT_TRUE(with_window(13 << 3).status.ok());  // 8 MiB
  EXPECT_TRUE(with_window(14 << 3).status.is(Code::kUnsupported));
}

}  // namespace
}  // namespace drumlin::tar_test
