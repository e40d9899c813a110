#include <string>
#include <utility>

#include "tests/bodies/file_pass.h"
#include "tests/bodies/separated_fixture.h"

namespace drumlin::bodies {
namespace {

class SegmentFiles : public Separated {
 protected:
  using Fault = FilePass::Fault;
  using Faults = FilePass::Faults;
  using Keys = FilePass::Keys;

  static std::string value_of(size_t n) { return noise(6000, n); }
  static std::string key_of(size_t n) { return "b" + std::to_string(n); }
  static std::string path_of(int number) {
    return "segments/0000000" + std::to_string(number) + ".seg";
  }
  // Each segment gets two.
  void put_values(size_t first, size_t end) {
    for (size_t n = first; n < end; ++n)
      ASSERT_TRUE(put(key_of(n), value_of(n)).ok());
  }
  void expect_values(size_t end) {
    for (size_t n = 0; n < end; ++n)
      EXPECT_TRUE(get(key_of(n)) == value_of(n)) << n;
  }
};

TEST_F(SegmentFiles, OnlyThoseThatWereGrowingHaveTheirRowsRead) {
  put_values(0, 16);
  open();
  size_t snapshots = 0;
  below_on_snapshot = [&] { ++snapshots; };
  EXPECT_EQ(FilePass(*kv).faults, Faults());
  EXPECT_EQ(std::exchange(snapshots, 0), 2U) << "one for the summaries, and one for the last file";
  open();
  EXPECT_EQ(FilePass(*kv).faults, Faults());
  EXPECT_EQ(snapshots, 1U);
}

TEST_F(SegmentFiles, ThatAreMissingAreNamedWithTheirKeys) {
  put_values(0, 6);
  remove("b2");
  disk.files.erase(path_of(2));
  open();
  tidy();
  const FilePass pass(*kv);
  EXPECT_EQ(pass.faults, (Faults{{path_of(2), Fault::kMissing}}));
  EXPECT_EQ(pass.lost, Keys{"b3"});
  ASSERT_TRUE(kv->upkeep().restore("b3", value_of(3)).ok());
  EXPECT_EQ(FilePass(*kv).faults, Faults());
}

TEST_F(SegmentFiles, ThatLackTheLastByteOfAValueAreShort) {
  put_values(0, 6);
  for (const int number : {1, 3}) {  // one whose end is stored, and one that was growing
    std::string& bytes = *disk.files.at(path_of(number));
    const std::string last = value_of(static_cast<size_t>(2 * number - 1));
    bytes.resize(bytes.find(last) + last.size() - 1);
  }
  open();
  const FilePass pass(*kv);
  EXPECT_EQ(pass.faults, (Faults{{path_of(1), Fault::kShort}, {path_of(3), Fault::kShort}}));
  EXPECT_EQ(pass.lost, (Keys{"b1", "b5"}));
}

TEST_F(SegmentFiles, ThatNoRowNeedsAreNoFault) {
  put_values(0, 6);
  for (const char* key : {"b0", "b1", "b3"})
    remove(key);
  disk.files.erase(path_of(1));
  disk.files.at(path_of(2))->resize(7000);
  open();
  EXPECT_EQ(FilePass(*kv).faults, Faults());
  tidy();
  below_on_snapshot = [] { ADD_FAILURE() << "their rows are read again"; };
  EXPECT_EQ(FilePass(*kv).faults, Faults());
}

TEST_F(SegmentFiles, ThatMayNotBeReadDoNotFailTheCleaner) {
  put_values(0, 6);
  for (const char* key : {"b0", "b2", "b3"})
    remove(key);
  for (const int number : {1, 2}) {
    disk.forbidden = path_of(number);
    open();
    segments->compact(1);
    tidy();
    EXPECT_EQ(disk.files.contains(path_of(1)), number == 1);
  }
  EXPECT_TRUE(get("b1") == value_of(1));
}

TEST_F(SegmentFiles, ThatMayNotBeReadAreNamedAndTheirValuesAreNotLost) {
  put_values(0, 4);
  disk.forbidden = path_of(2);
  open();
  const FilePass pass(*kv);
  EXPECT_EQ(pass.faults, (Faults{{path_of(2), Fault::kUnreadable}}));
  EXPECT_EQ(pass.lost, Keys());
  disk.forbidden.clear();
  EXPECT_EQ(FilePass(*kv).faults, Faults());
  expect_values(4);
}

TEST_F(SegmentFiles, ThatAreCopiedBackOverwriteNothingAndAreUsedAgain) {
  for (const bool restarts : {false, true}) {
    const size_t before = restarts ? 8 : 0;
    put_values(before, before + 4);
    const auto away = std::exchange(disk.files, {});
    open();
    tidy();
    put_values(before + 4, before + 8);
    EXPECT_EQ(FilePass(*kv).lost.size(), before + 4);
    tidy();
    for (const auto& [path, bytes] : away)
      disk.files[path] = bytes;
    if (restarts) open();
    EXPECT_EQ(FilePass(*kv).faults, Faults());
    tidy();
    expect_values(before + 8);
  }
}

TEST_F(SegmentFiles, ThatReturnBitByBitAreFaultyUntilTheyAreWhole) {
  put_values(0, 4);
  const Bytes whole = disk.files.extract(path_of(1)).mapped();
  open();
  EXPECT_EQ(FilePass(*kv).lost, (Keys{"b0", "b1"}));
  disk.files[path_of(1)] = std::make_shared<std::string>(whole->substr(0, 7000));
  EXPECT_EQ(FilePass(*kv).lost, Keys{"b1"});
  EXPECT_TRUE(get("b0") == value_of(0));
  disk.files[path_of(1)] = whole;  // another file, as rsync makes it
  EXPECT_EQ(FilePass(*kv).faults, Faults());
  expect_values(4);
}

TEST_F(SegmentFiles, ThatVanishWhileTheyGrowGetNoFurtherValues) {
  put_values(0, 1);
  disk.files.clear();
  EXPECT_EQ(FilePass(*kv).lost, Keys{"b0"});
  ASSERT_TRUE(kv->upkeep().flush_ahead().ok());
  expect_values(1);  // the file stays open
  ASSERT_TRUE(kv->upkeep().restore("b0", value_of(0)).ok());
  EXPECT_EQ(FilePass(*kv).faults, Faults());
  open();
  expect_values(1);
}

TEST_F(SegmentFiles, NeverGetTheNumberOfOneThatWasRemoved) {
  put_values(0, 2);
  remove("b0");
  remove("b1");
  segments->compact(1);
  tidy();
  ASSERT_TRUE(disk.files.empty());
  open();
  put_values(0, 1);
  EXPECT_EQ(disk.files.begin()->first, path_of(2));
}

TEST_F(SegmentFiles, NeverGetTheNumberOfOneThatTheKvHasForgotten) {
  std::set<std::string> names;
  for (boot = 1; boot <= 3; ++boot) {
    kv.reset();
    delete std::exchange(below,
                         nullptr);  // NOLINT(cppcoreguidelines-owning-memory): as the fixture
    open();
    put_values(0, 4);
    for (const auto& [path, bytes] : std::exchange(disk.files, {}))
      EXPECT_TRUE(names.insert(path).second) << path;
  }
}

}  // namespace
}  // namespace drumlin::bodies
