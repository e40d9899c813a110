// From the records of the log to the Raft logs of the groups.
#include "replica/disk/recovery.h"

#include <gtest/gtest.h>

#include <optional>

namespace drumlin::replica {
namespace {

constexpr size_t kCache = 1 << 20;

wal::Record record(uint64_t group, uint64_t index, uint64_t term, std::string data = "x") {
  return {GroupId(group), static_cast<uint8_t>(raft::EntryKind::kCommand), Term(term),
          LogIndex(index), Blob(std::move(data))};
}

TEST(RecoveredLogs, SortsTheRecordsOfManyGroups) {
  RecoveredLogs logs({GroupId(1), GroupId(2), GroupId(3)}, kCache);
  for (const wal::Record& r :
       {record(1, 1, 1), record(2, 1, 4), record(1, 2, 1), record(2, 2, 5)}) {
    ASSERT_TRUE(logs.visit(r).ok());
  }
  EXPECT_EQ(logs.records(), 4u);
  const raft::Log one = logs.take(GroupId(1)).log;
  const raft::Log two = logs.take(GroupId(2)).log;
  EXPECT_EQ(one.last_index(), LogIndex(2));
  EXPECT_EQ(one.last_term(), Term(1));
  EXPECT_EQ(two.last_index(), LogIndex(2));
  EXPECT_EQ(two.term_at(LogIndex(1)), Term(4));
  EXPECT_EQ(two.last_term(), Term(5));
  EXPECT_EQ(logs.take(GroupId(3)).log.last_index(), LogIndex(0)) << "nothing was ever written";
}

TEST(RecoveredLogs, LaterRecordReplacesWhatItOverwrote) {
  RecoveredLogs logs({GroupId(1)}, kCache);
  for (const wal::Record& r :
       {record(1, 1, 1), record(1, 2, 1, "old"), record(1, 3, 1, "old"), record(1, 2, 2, "new")}) {
    ASSERT_TRUE(logs.visit(r).ok());
  }
  const raft::Log log = logs.take(GroupId(1)).log;
  EXPECT_EQ(log.last_index(), LogIndex(2));
  EXPECT_EQ(log.cached(LogIndex(2))->data.view(), "new");
  EXPECT_FALSE(log.cached(LogIndex(3)));
}

TEST(RecoveredLogs, KeepsKindTermAndData) {
  RecoveredLogs logs({GroupId(1)}, kCache);
  wal::Record noop = record(1, 1, 3, "");
  noop.kind = static_cast<uint8_t>(raft::EntryKind::kNoop);
  ASSERT_TRUE(logs.visit(noop).ok());
  const raft::Entry expected{Term(3), LogIndex(1), raft::EntryKind::kNoop, Blob()};
  EXPECT_EQ(logs.take(GroupId(1)).log.cached(LogIndex(1)), expected);
}

TEST(RecoveredLogs, AGroupThatIsNotOursIsNotLostUnseen) {
  RecoveredLogs logs({GroupId(1)}, kCache);
  const Status status = logs.visit(record(7, 1, 1));
  EXPECT_TRUE(status.is(Code::kCorrupt));
  EXPECT_NE(status.message().find("shard 7"), std::string::npos) << status.message();
}

TEST(RecoveredLogs, GapsAndFallingTermsAreCorrupt) {
  RecoveredLogs gap({GroupId(1)}, kCache);
  ASSERT_TRUE(gap.visit(record(1, 1, 1)).ok());
  ASSERT_TRUE(gap.visit(record(1, 3, 1)).ok()) << "a mark may follow";
  EXPECT_TRUE(gap.finish().is(Code::kCorrupt));
  RecoveredLogs term({GroupId(1)}, kCache);
  ASSERT_TRUE(term.visit(record(1, 1, 5)).ok());
  EXPECT_TRUE(term.visit(record(1, 2, 4)).is(Code::kCorrupt));
}

// What is left of the log of group 1; `ends` is what it must be: start, term there, last. No last:
// kCorrupt.
struct Front {
  const char* name;
  std::vector<wal::Record> records;
  uint64_t start;
  uint64_t start_term;
  std::optional<uint64_t> last;
};

raft::Log log_after(uint64_t index, uint64_t term,
                    const std::optional<raft::Membership>& members = {}) {
  raft::Log log(0);
  log.reset(LogIndex(index), Term(term), members);
  return log;
}

wal::Record mark(uint64_t index, uint64_t term) {
  return mark_of(GroupId(1), log_after(index, term));
}

TEST(RecoveredLogs, ALogThatWasCutBeginsWhereAMarkSays) {
  const std::vector<Front> fronts = {
      {"cut inside the log",
       {record(1, 1, 1), record(1, 2, 2), record(1, 3, 2), mark(2, 2)},
       2,
       2,
       3},
      {"files gone up to the mark", {record(1, 6, 2), record(1, 7, 2), mark(5, 1)}, 5, 1, 7},
      {"marked further than the files went",
       {record(1, 6, 2), record(1, 7, 3), mark(6, 2)},
       6,
       2,
       7},
      {"marked at its end", {record(1, 6, 2), record(1, 7, 3), mark(7, 3)}, 7, 3, 7},
      {"nothing but the mark", {mark(9, 4)}, 9, 4, 9},
      {"entries after the mark", {mark(9, 4), record(1, 10, 4)}, 9, 4, 10},
      {"entries between two marks are in files that are gone",
       {mark(4, 1), record(1, 8, 2), record(1, 9, 2), mark(8, 2)},
       8,
       2,
       9},
      {"begins with what replaces older ones",
       {record(1, 6, 2), record(1, 4, 3), mark(3, 1)},
       3,
       1,
       4},
      {"no mark", {record(1, 6, 2)}, 0, 0, std::nullopt},
      {"the mark is too old", {mark(4, 1), record(1, 8, 2)}, 0, 0, std::nullopt},
      {"only a mark before it", {record(1, 6, 2), mark(4, 1)}, 0, 0, std::nullopt},
      {"a snapshot took the log's place", {record(1, 1, 1), record(1, 2, 1), mark(2, 3)}, 2, 3, 2},
      {"a snapshot replaced entries whose predecessor is gone",
       {record(1, 3, 1), record(1, 4, 1), mark(2, 3)},
       2,
       3,
       2},
      {"the same, further on", {record(1, 4, 1), mark(2, 3)}, 2, 3, 2},
      {"a snapshot beyond the log", {record(1, 1, 1), mark(8, 3), record(1, 9, 3)}, 8, 3, 9},
  };
  for (const Front& front : fronts) {
    SCOPED_TRACE(front.name);
    RecoveredLogs logs({GroupId(1)}, kCache);
    for (const wal::Record& r : front.records)
      ASSERT_TRUE(logs.visit(r).ok());
    ASSERT_EQ(logs.finish().is(Code::kCorrupt), !front.last);
    if (!front.last) continue;
    const raft::Log log = logs.take(GroupId(1)).log;
    EXPECT_EQ(log.start(), LogIndex(front.start));
    EXPECT_EQ(log.term_at(log.start()), Term(front.start_term));
    EXPECT_EQ(log.last_index(), LogIndex(*front.last));
  }
}

TEST(RecoveredLogs, ALogWithoutMarkAndStateIsLostIfOthersCanRestoreIt) {
  for (const uint64_t applied : {0U, 5U}) {
    const std::map<GroupId, RecoveredLogs::Base> bases{
        {GroupId(1), {LogIndex(applied), Term(applied == 0 ? 0 : 1)}}};
    RecoveredLogs logs(bases, kCache);
    ASSERT_TRUE(logs.visit(record(1, 6, 2)).ok());
    logs.allow_lost_marks();
    ASSERT_TRUE(logs.finish().ok());
    const RecoveredLog found = logs.take(GroupId(1));
    EXPECT_EQ(found.lost, applied == 0);
    EXPECT_EQ(found.lost ? found.known_index : found.log.last_index(), LogIndex(6));
  }
}

// What group 1 makes of a log with a hole: `kept` is what the kv has applied, all of term 1.
struct Holed {
  const char* name;
  std::vector<wal::Record> before;
  wal::Hole::AffectedGroup affected;  // index 0 and group 0: it is not known whose
  std::vector<wal::Record> after;
  uint64_t kept;
  std::vector<uint64_t> log;      // the terms of the entries after `kept`
  std::optional<uint64_t> known;  // lost, and the log ended there; 0: it is not known where
  uint64_t start = 0;  // if not 0: the log begins after this entry, and nothing else is asked of it
};

const wal::Hole::AffectedGroup kAnybody;
wal::Hole::AffectedGroup ended(uint64_t index, uint64_t term) {
  return {GroupId(1), LogIndex(index), Term(term)};
}

std::vector<Holed> logs_with_holes() {
  return {
      {"all of it is in the kv, and the log goes on",
       {record(1, 1, 1), record(1, 2, 1)},
       ended(3, 1),
       {record(1, 4, 1), record(1, 5, 2)},
       4,
       {2},
       std::nullopt},
      {"it goes on right after what the kv has",
       {record(1, 1, 1)},
       ended(3, 1),
       {record(1, 4, 2)},
       3,
       {2},
       std::nullopt},
      {"the kv has all, and nothing follows",
       {record(1, 1, 1)},
       ended(2, 1),
       {},
       2,
       {},
       std::nullopt},
      {"marks only", {record(1, 1, 1)}, ended(0, 0), {record(1, 2, 1)}, 1, {1}, std::nullopt},
      {"marks only, but without the kv that may have been a snapshot",
       {record(1, 1, 1)},
       ended(0, 0),
       {record(1, 2, 2)},
       0,
       {1},
       2},
      {"an entry in the middle: what is before stays, the end is known",
       {record(1, 1, 1), record(1, 2, 1)},
       ended(3, 1),
       {record(1, 4, 2)},
       1,
       {1},
       4},
      {"the last entry", {record(1, 1, 1), record(1, 2, 1)}, ended(3, 2), {}, 1, {1}, 3},
      {"nobody knows whose, and the log goes on",
       {record(1, 1, 1)},
       kAnybody,
       {record(1, 2, 1), record(1, 3, 1)},
       0,
       {1},
       3},
      {"nobody knows whose, and nothing follows", {record(1, 1, 1)}, kAnybody, {}, 1, {}, 0},
      {"entries in it replaced some from before: these are not spliced",
       {record(1, 1, 1), record(1, 2, 1), record(1, 3, 1)},
       ended(2, 2),
       {record(1, 3, 2)},
       1,
       {1, 1},
       3},
      {"a mark right after it says nothing of what was in it",
       {record(1, 1, 1)},
       ended(4, 1),
       {mark(2, 1)},
       3,
       {},
       4},
      {"a mark further on does",
       {record(1, 1, 1)},
       ended(2, 1),
       {record(1, 3, 1), record(1, 4, 1), mark(3, 1)},
       3,
       {1},
       std::nullopt},
  };
}

// The beginning of these logs is not their first entry.
std::vector<Holed> logs_with_a_later_start() {
  return {
      {"the kv is lost: what the log rests on is elsewhere",
       {mark(5, 1), record(1, 6, 1)},
       ended(7, 1),
       {record(1, 8, 2)},
       0,
       {},
       8,
       5},
      {"the kv is lost, and a mark after the hole says where the log begins",
       {record(1, 4, 1)},
       ended(5, 1),
       {record(1, 6, 1), record(1, 7, 2), mark(6, 1)},
       0,
       {},
       std::nullopt,
       6},
      {"the mark is lost, and so is the kv that would do without",
       {record(1, 4, 1), record(1, 5, 2)},
       ended(0, 0),
       {},
       0,
       {},
       0},
      {"the mark is lost, and the kv does without",
       {record(1, 4, 1), record(1, 5, 2)},
       ended(0, 0),
       {},
       4,
       {2},
       std::nullopt},
      {"a restart record repairs it",
       {record(1, 1, 1)},
       ended(3, 1),
       {record(1, 4, 1), restart_of(GroupId(1), log_after(1, 1)), record(1, 2, 2)},
       1,
       {2},
       std::nullopt},
  };
}

// Cut to their end, so that the mark that is lost was all there was.
std::vector<Holed> logs_of_a_mark() {
  return {
      {"nothing but a mark, which is lost: the kv does without",
       {},
       ended(0, 0),
       {},
       4,
       {},
       std::nullopt},
      {"the mark is further than the log, and lost",
       {record(1, 1, 1)},
       ended(0, 0),
       {},
       4,
       {},
       std::nullopt},
      {"nothing but a mark, and the kv is lost, too", {}, ended(0, 0), {}, 0, {}, 0},
  };
}

TEST(RecoveredLogs, AHoleCostsOnlyWhatTheKvHasNot) {
  std::vector<Holed> all = logs_with_holes();
  all.append_range(logs_with_a_later_start());
  for (Holed& holed : logs_of_a_mark())
    all.push_back(std::move(holed));
  for (const Holed& holed : all) {
    SCOPED_TRACE(holed.name);
    RecoveredLogs logs(
        std::map<GroupId, RecoveredLogs::Base>{
            {GroupId(1), {LogIndex(holed.kept), Term(holed.kept == 0 ? 0 : 1)}}},
        kCache);
    for (const wal::Record& r : holed.before)
      ASSERT_TRUE(logs.visit(r).ok());
    wal::Hole hole{"wal/x", 64, "why", {}, holed.affected == kAnybody, false};
    if (!hole.any_group) hole.groups.push_back(holed.affected);
    const auto reread = [&](GroupId, LogIndex first, LogIndex last) {
      std::vector<wal::Record> out;
      for (const wal::Record& r : holed.before) {
        if (r.index >= first && r.index <= last) out.push_back(r);
      }
      return Result<std::vector<wal::Record>>(out);
    };
    ASSERT_TRUE(logs.hole(hole, reread).ok());
    for (const wal::Record& r : holed.after)
      ASSERT_TRUE(logs.visit(r).ok());
    ASSERT_TRUE(logs.finish().ok());
    const RecoveredLog found = logs.take(GroupId(1));
    EXPECT_EQ(found.lost, holed.known.has_value());
    EXPECT_EQ(found.known_index.value(), holed.known.value_or(0));
    if (holed.start != 0) {
      EXPECT_EQ(found.log.start(), LogIndex(holed.start));
      EXPECT_GT(found.log.last_index(), found.log.start());
      continue;
    }
    std::vector<uint64_t> terms;
    ASSERT_LE(found.log.start(), LogIndex(holed.kept));
    ASSERT_GE(found.log.last_index(), LogIndex(holed.kept));
    for (LogIndex i(holed.kept + 1); i <= found.log.last_index(); ++i)
      terms.push_back(found.log.term_at(i).value());
    EXPECT_EQ(terms, holed.log);
    EXPECT_EQ(found.again.size(), found.lost ? holed.log.size() : 0u);
    if (found.lost) {
      EXPECT_EQ(found.where, "wal/x at offset 64");
    }
  }
}

// A deposed leader has the entries `first` to 4 of term 1. A snapshot after entry 2 of term 2 has
// replaced them, and its record is lost.
RecoveredLog after_lost_snapshot(uint64_t first, const wal::Hole& hole,
                                 const std::vector<wal::Record>& later, uint64_t applied) {
  RecoveredLogs logs(
      std::map<GroupId, RecoveredLogs::Base>{{GroupId(1), {LogIndex(applied), Term(2)}}}, kCache);
  for (uint64_t index = first; index <= 4; ++index)
    EXPECT_TRUE(logs.visit(record(1, index, 1)).ok());
  const auto reread = [](GroupId, LogIndex from, LogIndex last) {
    std::vector<wal::Record> out;
    for (; from <= last; ++from)
      out.push_back(record(1, from.value(), 1));
    return Result<std::vector<wal::Record>>(out);
  };
  EXPECT_TRUE(logs.hole(hole, reread).ok());
  for (const wal::Record& r : later)
    EXPECT_TRUE(logs.visit(r).ok());
  EXPECT_TRUE(logs.finish().ok());
  return logs.take(GroupId(1));
}

TEST(RecoveredLogs, EntriesThatASnapshotReplacedDoNotReturnWithoutItsRecord) {
  const wal::Hole only_mark{"wal/x", 64, "why", {ended(0, 0)}, false, false};
  const wal::Hole whole_batch{"wal/x", 64, "why", {}, true, false};
  for (const uint64_t first : {1U, 2U, 3U}) {
    SCOPED_TRACE(first);
    for (const uint64_t applied : {2U, 3U}) {
      const RecoveredLog went_on =
          after_lost_snapshot(first, only_mark, {record(1, 3, 2), record(1, 4, 2)}, applied);
      EXPECT_FALSE(went_on.lost);
      EXPECT_EQ(went_on.log.start(), LogIndex(applied));
      EXPECT_TRUE(went_on.log.matches(LogIndex(applied), Term(2)));
      EXPECT_TRUE(went_on.log.matches(LogIndex(4), Term(2)));
    }
    for (const wal::Hole& hole : {only_mark, whole_batch}) {
      const RecoveredLog idle = after_lost_snapshot(first, hole, {}, 2);
      EXPECT_EQ(idle.lost, hole.any_group);
      EXPECT_EQ(idle.begins_anew, !hole.any_group);
      EXPECT_EQ(idle.log.last_index(), LogIndex(2));
      EXPECT_EQ(idle.log.last_term(), Term(2));
      EXPECT_TRUE(idle.again.empty());
    }
  }
}

TEST(RecoveredLogs, ATrustedKvMakesUpForAHoleUnlessItIsBehind) {
  for (const uint64_t applied : {0U, 1U, 2U, 3U}) {
    RecoveredLogs logs(
        std::map<GroupId, RecoveredLogs::Base>{
            {GroupId(1), {LogIndex(applied), Term(applied == 0 ? 0 : 1)}}},
        kCache);
    logs.trust_kv();
    ASSERT_TRUE(logs.visit(record(1, 1, 1)).ok());
    ASSERT_TRUE(logs.visit(record(1, 2, 1)).ok());
    const auto reread = [](GroupId, LogIndex from, LogIndex) {
      return Result<std::vector<wal::Record>>(std::vector{record(1, from.value(), 1)});
    };
    ASSERT_TRUE(logs.hole({"wal/x", 64, "why", {}, true, false}, reread).ok());
    ASSERT_TRUE(logs.finish().ok());
    EXPECT_EQ(logs.take(GroupId(1)).lost, applied < 2) << applied;
  }
}

TEST(RecoveredLogs, AMalformedMarkIsCorrupt) {
  for (const std::string& data : {std::string("short"), std::string(9, 'x')}) {
    RecoveredLogs logs({GroupId(1)}, kCache);
    wal::Record bad = mark(1, 1);
    bad.data = Blob(data);
    EXPECT_TRUE(logs.visit(bad).is(Code::kCorrupt));
  }
}

TEST(RecoveredLogs, UnknownKindIsNotAnEntry) {
  RecoveredLogs logs({GroupId(1)}, kCache);
  wal::Record strange = record(1, 1, 1);
  strange.kind = 9;
  EXPECT_TRUE(logs.visit(strange).is(Code::kUnsupported));
}

}  // namespace
}  // namespace drumlin::replica
