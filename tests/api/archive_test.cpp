// The pure parts of archives. tests/clients/s3/archive_test.py has whole ones.
#include <gtest/gtest.h>

#include <array>
#include <set>
#include <string>

#include "api/archive/entry_names.h"
#include "api/archive/zip_format.h"
#include "base/codec.h"
#include "base/rng.h"
#include "base/text/text.h"
#include "base/text/utf8.h"

namespace drumlin::api {
namespace {

std::set<std::string, std::less<>> awkward_keys(Rng& rng) {
  // Unsafe segments, and what they are renamed to.
  constexpr std::array kPieces = {"/", "/",  "/",  ".",  "..",  "%2E", "%",    "%25",
                                  "a", "~1", "~2", "\\", "%5C", "C:",  "C%3A", "\xff"};
  std::set<std::string, std::less<>> out;
  while (out.size() < 400) {
    std::string key;
    for (uint64_t pieces = 1 + rng.below(4); pieces > 0; --pieces)
      key += kPieces.at(rng.below(kPieces.size()));
    out.insert(key);
  }
  return out;
}

TEST(EntryNames, AreSafeAndCanAllBeExtracted) {
  Rng rng(1);
  for (int round = 0; round < 50; ++round) {
    const auto keys = awkward_keys(rng);
    EntryNames names([&](std::string_view key) {
      const auto found = keys.lower_bound(key);
      return found == keys.end() ? std::string_view() : *found;
    });
    std::set<std::string> files;
    std::set<std::string> folders;
    for (const std::string& key : keys) {
      const std::string name = names.name_of(key, /*is_folder=*/false);
      ASSERT_TRUE(files.insert(name).second) << key << " becomes " << name;
      ASSERT_TRUE(valid_utf8(name) && name.find('\\') == std::string::npos) << name;
      for (const std::string_view segment : split(name, '/')) {
        ASSERT_NE(segment.find_first_not_of('.'), std::string_view::npos) << name;
        ASSERT_FALSE(segment.starts_with("C:")) << name;
      }
      for (size_t at = name.find('/'); at != std::string::npos; at = name.find('/', at + 1))
        folders.insert(name.substr(0, at));
    }
    for (const std::string& folder : folders)
      ASSERT_FALSE(files.contains(folder)) << folder;
  }
}

TEST(ZipFormat, NumbersThatDoNotFitGoIntoZip64Records) {
  constexpr uint64_t kLarge = uint64_t{5} << 30U;
  const auto last = [](const std::string& bytes, size_t back) {
    return load_le<uint64_t>(&bytes.at(bytes.size() - back));
  };
  const std::string small = zip::central_header("a", {.size = 7, .offset = 9});
  const std::string late = zip::central_header("a", {.size = 7, .offset = kLarge});
  EXPECT_EQ(late.size(), small.size() + 28);
  EXPECT_EQ(load_le<uint32_t>(&late.at(42)), UINT32_MAX);
  EXPECT_EQ(last(late, 8), kLarge);
  EXPECT_EQ(last(late, 16), 7U);
  EXPECT_EQ(last(zip::local_header("a", {.size = kLarge}), 8), kLarge);
  EXPECT_EQ(last(zip::data_descriptor({.size = kLarge}), 8), kLarge);
  EXPECT_EQ(zip::end_records(65'534, 1, 1).size(), 22U);
  EXPECT_EQ(load_le<uint64_t>(&zip::end_records(65'535, 1, 1).at(32)), 65'535U);
  EXPECT_EQ(load_le<uint64_t>(&zip::end_records(1, kLarge, 1).at(48)), kLarge);
}

}  // namespace
}  // namespace drumlin::api
