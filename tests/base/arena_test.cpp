#include "base/arena.h"

#include <gtest/gtest.h>

#include <optional>
#include <string>
#include <vector>

namespace drumlin {
namespace {

TEST(Arena, KeepsTextsOfAnySizeInPlace) {
  Arena arena;
  std::vector<std::string> texts;
  std::vector<std::string_view> views;
  for (const size_t size : {0u, 1u, 8191u, 1u, 0u, 8192u, 100'000u, 5u, 5000u, 5000u}) {
    texts.emplace_back(size, static_cast<char>('a' + texts.size()));
    views.push_back(arena.copy(std::string(texts.back())));
  }
  for (size_t i = 0; i < texts.size(); ++i)
    EXPECT_TRUE(views[i] == texts[i]) << i;
}

TEST(Arena, ViewsOutliveTheArenaThatMadeThem) {
  std::optional<Arena> first(std::in_place);
  const std::string_view text = first->copy("text");
  Arena sharing;
  sharing.share(*first);
  first.reset();
  EXPECT_EQ(Arena().copy("over"), "over");  // would get the freed block
  EXPECT_EQ(text, "text");
}

TEST(Arena, CopiesDoNotWriteOverEachOther) {
  Arena one;
  one.copy("shared");
  Arena copied = one;
  Arena assigned;
  assigned = one;
  const std::vector views{one.copy("1"), copied.copy("2"), assigned.copy("3")};
  EXPECT_EQ(views, (std::vector<std::string_view>{"1", "2", "3"}));
}

}  // namespace
}  // namespace drumlin
