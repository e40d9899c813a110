#include "raft/contradiction.h"

#include <gtest/gtest.h>

namespace drumlin::raft {
namespace {

Entry command_at(uint64_t index, uint64_t term, const char* data = "x") {
  return {Term(term), LogIndex(index), EntryKind::kCommand, Blob(std::string(data))};
}

// Entries 11 to 14, of terms 2, 3, 3 and 3, after a start of term 2.
Log log_after_ten() {
  Log log(1 << 20);
  log.reset(LogIndex(10), Term(2));
  for (const Entry& entry :
       {command_at(11, 2), command_at(12, 3), command_at(13, 3), command_at(14, 3)})
    log.append(entry);
  return log;
}

TEST(Contradiction, OnlyCommittedEntriesCanBeContradicted) {
  struct Case {
    uint64_t index, term;
    bool contradicts;
  };
  for (const Case each :
       {Case{0, 0, false}, Case{5, 1, false}, Case{5, 3, true}, Case{10, 2, false},
        Case{10, 1, true}, Case{12, 3, false}, Case{12, 4, true}, Case{13, 2, true},
        Case{14, 4, false}, Case{99, 3, false}, Case{99, 2, true}}) {
    EXPECT_EQ(contradicts(log_after_ten(), LogIndex(13), LogIndex(each.index), Term(each.term)),
              each.contradicts)
        << each.index << " of term " << each.term;
  }
}

TEST(Contradiction, AnAppendIsJudgedByItsPredecessorItsTermsAndItsData) {
  const auto first = [](uint64_t index, uint64_t term, std::vector<Entry> entries) {
    Message append;
    append.index = LogIndex(index);
    append.log_term = Term(term);
    append.entries = std::move(entries);
    return first_contradiction(log_after_ten(), LogIndex(13), append).value_or(LogIndex()).value();
  };
  EXPECT_EQ(first(11, 2, {command_at(12, 3), command_at(13, 3), command_at(14, 4, "y")}), 0U);
  EXPECT_EQ(first(12, 4, {}), 12U);
  EXPECT_EQ(first(11, 2, {command_at(12, 3), command_at(13, 4)}), 13U);
  EXPECT_EQ(first(12, 3, {command_at(13, 3, "of another leader of term 3")}), 13U);
}

}  // namespace
}  // namespace drumlin::raft
