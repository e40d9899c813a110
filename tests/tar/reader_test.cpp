#include <gtest/gtest.h>

#include "tests/tar/tars.h"

namespace drumlin::tar_test {
namespace {

using namespace std::string_literals;

Files sample() {
  return {{"a", "one"}, {std::string(300, 'n'), std::string(700, 'x')}, {"empty", ""}};
}

Result<std::string> decode_s2(const std::string& frames) {
  const std::string bytes = s2_start() + frames;
  PieceSource source(bytes, 3);
  SourceReader input(source);
  const RunJob run = run_here;
  const auto decoder = s2_source(input, run);
  for (std::string out;;) {
    DRUMLIN_ASSIGN(const std::string piece, decoder->read());
    if (piece.empty()) return out;
    out += piece;
  }
}

TEST(TarReader, reads_each_compression_in_pieces_of_any_size) {
  const std::string open = tar_of(sample());
  for (const std::string& tar : {open, open + std::string(1024, '\0')}) {
    const std::string head = tar.substr(0, 1000);
    const std::string tail = tar.substr(1000);
    for (const std::string& bytes :
         {tar, gzip_of(tar), gzip_of(head) + gzip_of("") + gzip_of(tail),
          s2_start() + s2_block(1, head, head) + s2_frame(0x99, "an index") + s2_start() +
              s2_block(1, "", "") + s2_block(1, tail, tail)}) {
      for (const size_t piece_bytes : {1U, 511U, 100'000U}) {
        const Unpacked read = unpack(bytes, piece_bytes);
        EXPECT_TRUE(read.status.ok()) << read.status.to_string();
        EXPECT_EQ(read.files, sample());
      }
    }
  }
}

TEST(TarReader, a_tar_can_end_only_between_its_members) {
  const std::string tar = tar_of(sample());
  std::vector<size_t> ends;
  for (size_t size = 0; size < tar.size(); ++size) {
    const Status status = unpack(tar.substr(0, size)).status;
    EXPECT_TRUE(status.ok() || status.is(Code::kCorrupt));
    if (status.ok()) ends.push_back(size);
  }
  EXPECT_EQ(ends, (std::vector<size_t>{0, 4 * kTarBlock, 9 * kTarBlock}));
}

TEST(TarReader, compression_that_is_cut_or_changed_is_noticed) {
  const std::string tar = tar_of({{"a", "one"}});
  const std::string gzip = gzip_of(tar);
  for (size_t size = 1; size < gzip.size(); ++size)
    EXPECT_TRUE(unpack(gzip.substr(0, size)).status.is(Code::kCorrupt)) << size;
  EXPECT_TRUE(unpack(gzip + "more").status.is(Code::kCorrupt));
  for (const std::string& whole : {gzip, s2_start() + s2_block(1, tar, tar)}) {
    std::string changed = whole;
    changed[changed.size() - 6] ^= 1;
    EXPECT_TRUE(unpack(changed).status.is(Code::kCorrupt));
    EXPECT_TRUE(unpack(whole.substr(0, whole.size() - 1)).status.is(Code::kCorrupt));
  }
}

TEST(TarReader, other_compressions_are_named_unless_they_are_a_name) {
  const Status refused = unpack("PK\x03\x04 and more").status;
  EXPECT_TRUE(refused.is(Code::kUnsupported));
  EXPECT_NE(refused.message().find("ZIP"), std::string::npos);
  const Files files = {{"BZh", "content"}};
  EXPECT_EQ(unpack(tar_of(files).substr(2 * kTarBlock)).files, files);
}

TEST(TarReader, the_limit_counts_all_bytes_after_decompression) {
  constexpr uint64_t kLimit = 1 << 20;
  const std::string zeros(2 * kLimit, '\0');
  const std::string extension = tar_of({{"a", ""}}).substr(0, 2 * kTarBlock);
  std::string extensions;
  while (extensions.size() <= kLimit)
    extensions += extension;
  for (const std::string& tar : {tar_of({{"a", zeros}}), zeros, extensions})
    EXPECT_TRUE(unpack(gzip_of(tar), 1000, kLimit).status.is(Code::kTooLarge));
  const std::string tar = tar_of(sample());
  EXPECT_TRUE(unpack(tar, 1000, tar.size()).status.ok());
  EXPECT_TRUE(unpack(tar, 1000, tar.size() - 1).status.is(Code::kTooLarge));
}

TEST(S2, decodes_each_kind_of_element) {
  const auto repeated = [](size_t size) {
    std::string out;
    while (out.size() < size)
      out += "abc";
    return out.substr(0, size);
  };
  const std::string start = "\x08"s + "abc" + "\x01\x03";  // 3 bytes, and a copy of 4 from 3 back
  for (const auto& [block, size] : std::vector<std::pair<std::string, size_t>>{
           {"\x07" + start, 7},
           {"\x09" + start + "\x06\x06\x00"s, 9},
           {"\x09" + start + "\x07\x06\x00\x00\x00"s, 9},
           {"\x0f" + start + "\x11\x00"s, 15},
           {"\x10" + start + "\x15\x00\x01"s, 16},
           {"\x8c\x02" + start + "\x19\x00\x01\x00"s, 268},
           {"\x8c\x80\x04" + start + "\x1d\x00\x01\x00\x00"s, 65548},
           {"\x46\xf0\x45" + repeated(70), 70}}) {
    const auto decoded = decode_s2(s2_block(0, block, repeated(size)));
    ASSERT_TRUE(decoded.ok()) << size;
    EXPECT_EQ(*decoded, repeated(size));
  }
}

TEST(S2, refuses_blocks_that_reach_beyond_their_bytes) {
  for (const std::string& block : {"\x05\x00x\x01\x02"s,        // a copy from before the start
                                   "\x05\x00x\x01\x00"s,        // a repeat without a copy
                                   "\x04\x00x\x01\x01"s,        // more than its size
                                   "\x06\x00x\x01\x01"s,        // less than its size
                                   "\x05\x10xxxx"s,             // a literal that is cut
                                   "\x80\x80\x80\x80\x80"s}) {  // a size without an end
    EXPECT_TRUE(decode_s2(s2_block(0, block, "xxxxx")).is(Code::kCorrupt));
  }
  EXPECT_TRUE(decode_s2(s2_block(0, "\x05\x00x\x01\x01"s, "xxxxx")).ok());
  EXPECT_TRUE(decode_s2(s2_block(2, "x", "x")).is(Code::kCorrupt));
  EXPECT_TRUE(decode_s2(s2_block(0, "\x81\x80\x40", "")).is(Code::kUnsupported));
}

}  // namespace
}  // namespace drumlin::tar_test
