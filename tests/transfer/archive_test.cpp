#include <gtest/gtest.h>

#include <algorithm>

#include "tar/headers.h"
#include "tests/transfer/archives.h"

namespace drumlin::transfer::test {
namespace {

class Archive : public ::testing::TestWithParam<Format> {};
INSTANTIATE_TEST_SUITE_P(Formats, Archive, ::testing::Values(Format::kTar, Format::kJsonLines));

TEST_P(Archive, keeps_odd_keys_and_all_sizes) {
  std::vector<Item> items;
  for (const char* key : {"..", "/a", "a/", "a//b", "ü漢", "a\nb", " "})
    items.push_back(object_item(key, key));
  for (size_t size = 1; size <= 1024; ++size)
    items.push_back(object_item(std::string(size, 'k'), std::string(size - 1, 'v')));
  items.push_back(object_item("large", std::string((2 << 20) - 1, 'a') + "漢"));
  const ReadArchive read = read_archive(write_archive(GetParam(), items), 1000);
  EXPECT_EQ(read.status.message(), "");
  EXPECT_TRUE(read.items == items);
  EXPECT_EQ(read.totals.keys, items.size());
}

TEST_P(Archive, every_truncation_is_detected_and_can_be_resumed) {
  const std::vector<Item> items = sample_items();
  const std::string whole = write_archive(GetParam(), items);
  const size_t optional_tail = GetParam() == Format::kTar ? kTarBlock : 1;
  for (size_t size = 1; size < whole.size() - optional_tail; ++size) {
    const ReadArchive read = read_archive(whole.substr(0, size));
    ASSERT_TRUE(read.status.is(Code::kCorrupt)) << size;
    if (read.verified_bytes == 0) continue;
    MemoryFile file(whole.substr(0, read.verified_bytes));
    ArchiveWriter writer(file, GetParam(), read.totals);
    for (size_t i = read.items.size(); i < items.size(); ++i)
      ASSERT_TRUE(writer.add(items[i].entry, body_of(items[i].content)).ok());
    ASSERT_TRUE(writer.finish().ok());
    ASSERT_TRUE(file.content() == whole) << size;
  }
}

TEST_P(Archive, a_damaged_byte_never_yields_a_wrong_entry) {
  const std::vector<Item> items = sample_items();
  const std::string whole = write_archive(GetParam(), items);
  for (size_t at = 0; at < whole.size(); ++at) {
    std::string damaged = whole;
    damaged[at] ^= 1;
    const ReadArchive read = read_archive(damaged);
    std::vector<Item> expected = items;
    if (!read.status.ok()) expected.resize(std::min(items.size(), read.items.size()));
    ASSERT_TRUE(read.items == expected) << at;
  }
}

TEST_P(Archive, a_second_archive_after_the_end_is_an_error) {
  const std::string one = write_archive(GetParam(), sample_items());
  EXPECT_TRUE(read_archive(one + one).status.is(Code::kCorrupt));
}

TEST(JsonLines, a_missing_line_is_detected) {
  std::string text = write_archive(Format::kJsonLines, sample_items());
  const size_t line = text.find("{\"type\":\"object\"");
  text.erase(line, text.find('\n', line) + 1 - line);
  EXPECT_TRUE(read_archive(text).status.message().ends_with("3 keys were exported, 2 were read"));
}

TEST(JsonLines, errors_name_the_line) {
  for (const char* line :
       {R"({"key":"a"})", R"({"value":"a"})", R"({"key":"a","value":1})", "[]",
        R"({"key":"a","value_base64":"?"})", R"({"key":"a","value":"ab","size":1})",
        R"({"key":"a","value":"","TTL":5})", R"({"key":"a","value":"","ttl":0})",
        R"({"key":"a","value":"","ttl":"soon"})", R"({"key":"a","value":"","ttl":3153600000001})",
        R"({"key":"a","value":"","bucket":"b","namespace":"n"})",
        R"({"type":"bucket","bucket":"b","ttl":5})",
        R"({"key":"a","value":"","content_type":"a/b","attributes":{"content-type":"c/d"}})",
        R"({"key":"a","value":"","attributes":{"x-amz-copy-source":"b/k"}})"}) {
    const ReadArchive read = read_archive(std::string("{\"key\":\"k\",\"value\":\"\"}\n\n") + line);
    EXPECT_EQ(read.items.size(), 1u) << line;
    EXPECT_TRUE(read.status.message().starts_with("the archive is invalid at line 3: ")) << line;
  }
}

TEST(JsonLines, a_row_has_the_fields_of_the_key_value_api) {
  const ReadArchive read = read_archive(
      R"({"key":"k","value":"v","ttl":5000,"content_type":"a/b","metadata":{"Size":"2"},"version":7})");
  ASSERT_EQ(read.items.size(), 1u) << read.status.message();
  EXPECT_EQ(read.items[0].entry.ttl_ms, 5000u);
  EXPECT_EQ(read_archive(R"({"key":"k","value":"v","ttl":"1m30s"})").items.at(0).entry.ttl_ms,
            90'000u);
  EXPECT_EQ(read.items[0].entry.info.attributes,
            (Attributes{{"content-type", "a/b"}, {"x-amz-meta-size", "2"}}));
}

TEST(JsonLines, a_further_line_of_a_value_has_no_other_fields) {
  const ReadArchive read =
      read_archive("{\"key\":\"k\",\"size\":2,\"value\":\"a\"}\n{\"value\":\"b\",\"ttl\":5}");
  EXPECT_NE(read.status.message().find("the field \"ttl\" is not known"), std::string::npos);
}

TEST(Tar, sizes_above_8_gib_are_kept) {
  TarHeader header;
  header.path = "huge";
  header.size = uint64_t{1} << 40;
  std::string bytes;
  write_tar_header(header, bytes);
  MemoryFile file(bytes);
  SourceReader input(file);
  EXPECT_EQ(read_tar_header(input)->value().size, header.size);
}

}  // namespace
}  // namespace drumlin::transfer::test
