#include "drives/deletion.h"

#include <gtest/gtest.h>

#include <string_view>
#include <vector>

namespace drumlin::drives {
namespace {

// `witnesses` has a letter for each, in the order of Testimony.
std::string_view decision_of(std::string_view witnesses, Quorum quorum) {
  std::vector<Testimony> said;
  for (const char letter : witnesses)
    said.push_back(static_cast<Testimony>(std::string_view("?usl").find(letter)));
  const FileId file{1, 2};
  const Decision decision = decide(file, said, quorum);
  if (!decision.proof) return decision.hand_over ? "hand over" : "keep";
  EXPECT_EQ(decision.proof->file(), file);
  EXPECT_FALSE(decision.hand_over);
  return "delete";
}

TEST(Deletion, NeedsTheWordOfItsQuorum) {
  struct Case {
    std::string_view witnesses, by_majority, by_all;
  };
  for (const Case& each : std::vector<Case>{{"", "keep", "keep"},
                                            {"?", "keep", "keep"},
                                            {"u", "delete", "delete"},
                                            {"s", "delete", "delete"},
                                            {"l", "hand over", "hand over"},
                                            {"s?", "keep", "keep"},
                                            {"u??", "keep", "keep"},
                                            {"su?", "delete", "keep"},
                                            {"sss", "delete", "delete"},
                                            {"ssl", "hand over", "hand over"},
                                            {"uul", "delete", "hand over"},
                                            {"ss??", "keep", "keep"},
                                            {"sssss?", "delete", "keep"}}) {
    EXPECT_EQ(decision_of(each.witnesses, Quorum::kMajority), each.by_majority) << each.witnesses;
    EXPECT_EQ(decision_of(each.witnesses, Quorum::kAll), each.by_all) << each.witnesses;
  }
}

}  // namespace
}  // namespace drumlin::drives
