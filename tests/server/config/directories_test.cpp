#include "server/config/directories.h"

#include <gtest/gtest.h>

#include "base/text/text.h"

namespace drumlin::server {
namespace {

std::string expanded(const std::vector<std::string>& words) {
  const auto paths = expand_directories(words);
  return paths.ok() ? join(*paths, " ") : "refused";
}

TEST(Directories, PatternsAreExpandedAsMinioDoes) {
  EXPECT_EQ(expanded({"/d{1...3}"}), "/d1 /d2 /d3");
  EXPECT_EQ(expanded({"/d{08...10}/x", "/e"}), "/d08/x /d09/x /d10/x /e");
  EXPECT_EQ(expanded({"/{0...1}/{a}/{1...2}"}), "/0/{a}/1 /0/{a}/2 /1/{a}/1 /1/{a}/2");
}

TEST(Directories, MistypedAndHugePatternsAreRefused) {
  for (const char* word :
       {"/d{1..4}", "/d{4...1}", "/d{a...d}", "/d{1....4}", "/d{...4}", "/d{1...17}", "",
        "/d{0...18446744073709551615}", "/{1...9}{1...9}{1...9}", "http://host{1...4}/d"}) {
    EXPECT_EQ(expanded({word}), "refused") << word;
  }
}

TEST(Directories, APathHasOneSpelling) {
  EXPECT_EQ(plain_path("//mnt/./d1/"), "/mnt/d1");
  EXPECT_EQ(plain_path("./d1"), plain_path("d1/"));
  EXPECT_TRUE(plain_path("d1").starts_with('/'));
}

}  // namespace
}  // namespace drumlin::server
