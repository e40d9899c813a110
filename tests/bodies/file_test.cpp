// bodies/file: what an operator sees in the directory, and golden bytes of the rows.
#include "bodies/file/file_values.h"

#include <gtest/gtest.h>

#include "base/hash/digest.h"
#include "bodies/separated/separated_kv.h"
#include "kv/memory/memory.h"
#include "tests/bodies/file_pass.h"
#include "tests/bodies/memory_disk.h"

namespace drumlin::bodies {
namespace {

using kv::Access;

// A key is "<file>/<piece>"; a value has a head of two bytes.
Home home_of(std::string_view key, uint64_t piece_bytes) {
  Home out;
  const size_t slash = key.find('/');
  out.rows = key.substr(0, slash + 1);
  out.name = "7." + std::string(key.substr(0, slash));
  out.offset = static_cast<uint64_t>(key.back() - '0') * piece_bytes;
  out.head_bytes = 2;
  return out;
}

class Files : public testing::Test {
 protected:
  Files() { open(); }
  void open() {
    kv.reset();
    FileValues::Options options;
    options.directory = "bodies";
    options.home = [this](std::string_view key, std::string_view /*value*/) {
      return home_of(key, piece_bytes);
    };
    options.twins = [](std::string_view key) {
      return std::vector<std::string>{key.starts_with("1/") ? "2/" : "1/"};
    };
    options.tidy_rows = tidy_rows;
    auto opened = FileValues::open(disk, options);
    ASSERT_TRUE(opened.ok()) << opened.status().to_string();
    values = std::move(*opened);
    SeparatedOptions apart;
    apart.engine = "file";
    apart.keys = [](std::string_view /*key*/) { return true; };
    apart.least_bytes = 0;
    apart.former_rows = [this](std::string_view /*key*/) { return former_rows; };
    // Rows of before are gone: as after a crash that the kv has not survived.
    auto memory = kv::make_memory();
    below = memory.get();
    kv = separate_values(std::move(memory), values, apart);
  }
  // Writes "1/0", and loses its row, which any key can then adopt.
  void lose_a_row() {
    ASSERT_TRUE(put("1/0", "H0cat").ok());
    former_rows = {below->get("1/0").value().value()};
    open();
    values->protect_old_files(true);
  }
  Status put(std::string_view key, std::string value, std::string label = {}) {
    kv::Batch batch;
    batch.set_label(std::move(label));
    batch.put(key, std::move(value));
    return kv->write(batch, Access::kBlocking);
  }
  void remove(std::string_view key) {
    kv::Batch batch;
    batch.remove(key);
    ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
  }
  void tidy() {
    while (kv->upkeep().untidy(false))
      ASSERT_TRUE(kv->upkeep().tidy().ok());
  }
  // Name and content.
  std::map<std::string, std::string> there() const {
    std::map<std::string, std::string> out;
    for (const auto& [path, bytes] : disk.files)
      out.emplace(path, *bytes);
    return out;
  }
  using There = std::map<std::string, std::string>;

  uint64_t piece_bytes = 10;
  uint64_t tidy_rows = 1;
  std::vector<std::string> former_rows;
  MemoryDisk disk;
  kv::Kv* below = nullptr;
  std::shared_ptr<FileValues> values;
  std::unique_ptr<kv::Kv> kv;
};

TEST_F(Files, HoldTheBytesOfABodyAndNothingElse) {
  ASSERT_TRUE(put("4711/1", "H1klm").ok());  // pieces come in any order
  ASSERT_TRUE(put("4711/0", "H0abcdefghij").ok());
  ASSERT_TRUE(put("4712/0", "H0").ok());
  EXPECT_EQ(there(), (There{{"bodies/_/7.4711", "abcdefghijklm"}, {"bodies/_/7.4712", ""}}));
  EXPECT_EQ(kv->snapshot(Access::kBlocking)->get("4711/1").value(), "H1klm");
  EXPECT_TRUE(kv->get("4711/1").is(Code::kWouldBlock));
}

TEST_F(Files, ThatAreMissingShortOrUnreadableAreFound) {
  using Fault = FilePass::Fault;
  for (int n = 0; n < 1500; ++n)
    ASSERT_TRUE(put(std::to_string(n) + "/0", "H0abcdefghij").ok());
  ASSERT_TRUE(put("998/1", "H1klm").ok());
  EXPECT_EQ(FilePass(*kv).faults, FilePass::Faults());
  disk.files.erase("bodies/_/7.1");
  disk.files.at("bodies/_/7.998")->pop_back();
  disk.forbidden = "bodies/_/7.999";
  const FilePass pass(*kv);
  EXPECT_EQ(pass.faults, (FilePass::Faults{{"bodies/_/7.1", Fault::kMissing},
                                           {"bodies/_/7.998", Fault::kShort},
                                           {"bodies/_/7.999", Fault::kUnreadable}}));
  EXPECT_EQ(pass.lost, (FilePass::Keys{"1/0", "998/1"}));
  EXPECT_EQ(pass.steps, 2U);
}

// With `ls`, and without a look into the kv.
TEST_F(Files, AreCalledWhatPeopleCallThem) {
  const auto many = [](int n) {
    std::string out;
    while (n-- > 0)
      out += "\xC3\xA9";  // an accent: two bytes that stay together
    return out;
  };
  ASSERT_TRUE(put("1/0", "H0cat", "photos/2024/my cat@home.jpg").ok());
  ASSERT_TRUE(put("2/0", "H0odd", "photos/.%\n~2").ok());
  ASSERT_TRUE(put("3/0", "H0long", "photos/" + std::string(79, 'x') + many(60)).ok());
  ASSERT_TRUE(put("1/0", "H0dog", "photos/2024/my cat@home.jpg").ok());
  ASSERT_TRUE(put("1/1", "H1gy", "another/name").ok()) << "the file has one";
  EXPECT_EQ(
      there(),
      (There{{"bodies/photos/%2E%25%0A~2@7.2", "odd"},
             {"bodies/photos/2024%2Fmy cat@home.jpg@7.1", "cat"},
             {"bodies/photos/2024%2Fmy cat@home.jpg@7.1~2", "dog" + std::string(7, '\0') + "gy"},
             {"bodies/photos/" + std::string(79, 'x') + many(40) + "...@7.3", "long"}}));
}

// A rebuilt node applies its log, and then gets a snapshot with the same body.
TEST_F(Files, TwoGenerationsDoNotAdoptTheSameFile) {
  lose_a_row();
  ASSERT_TRUE(put("1/0", "H0cat").ok());
  ASSERT_TRUE(put("2/0", "H0cat").ok());
  remove("1/0");
  tidy();
  EXPECT_EQ(there(), (There{{"bodies/_/7.2", "cat"}}));
}

TEST_F(Files, AFileThatIsAboutToBeRemovedIsNotAdopted) {
  lose_a_row();
  ASSERT_TRUE(put("1/0", "H0cat").ok());
  remove("1/0");
  ASSERT_TRUE(put("2/0", "H0cat").ok());
  tidy();
  EXPECT_EQ(there(), (There{{"bodies/_/7.2", "cat"}}));
}

TEST_F(Files, AnotherGenerationAdoptsAFileThatIsNotInUse) {
  lose_a_row();
  ASSERT_TRUE(put("2/0", "H0cat").ok());
  EXPECT_EQ(there(), (There{{"bodies/_/7.1", "cat"}}));
}

TEST_F(Files, RowsAreAsDocumented) {
  const auto rows = kv::make_memory();
  const Rope data("H1klm");
  const Values::Value value{"4711/1", &data};
  std::vector<std::string> out;
  ASSERT_TRUE(values->append({&value, 1}, *rows, Access::kBlocking, out).ok());
  ASSERT_EQ(out.size(), 1u);
  EXPECT_EQ(hex(out[0]), "44724650acc5f22d050000000a000000000000000200000048315f2f372e34373131");
  for (size_t size = 0; size < out[0].size(); ++size) {
    const std::string_view part = std::string_view(out[0]).substr(0, size);
    EXPECT_EQ(values->is_row(part), size > 26) << size;  // the path has no end of its own
  }
  EXPECT_TRUE(values->matches(out[0], "H1klm"));
  EXPECT_FALSE(values->matches(out[0], "H1klx"));
}

TEST_F(Files, AreNeverWrittenOver) {
  ASSERT_TRUE(put("1/0", "H0old").ok());
  const auto before = kv->snapshot(Access::kBlocking);
  ASSERT_TRUE(put("1/0", "H0new").ok());
  EXPECT_EQ(there(), (There{{"bodies/_/7.1", "old"}, {"bodies/_/7.1~2", "new"}}));
  tidy();
  EXPECT_EQ(before->get("1/0").value(), "H0old");
  EXPECT_EQ(kv->snapshot(Access::kBlocking)->get("1/0").value(), "H0new");
}

// A power cut during the write could damage what is durable already.
TEST_F(Files, ThatAreSoundAreNotWrittenAgain) {
  ASSERT_TRUE(put("1/0", "H0abc").ok());
  disk.write = Status(Code::kIo, "written");
  EXPECT_TRUE(put("1/0", "H0abc").ok());
  EXPECT_EQ(kv->snapshot(Access::kBlocking)->get("1/0").value(), "H0abc");
}

// Without a row nothing would tell that such a file can go.
TEST_F(Files, AreNotMadeForWhatTheSameBatchRemoves) {
  kv::Batch batch;
  batch.put("1/0", "H0abc");
  batch.remove("1/0");
  batch.put("2/0", "H0old");
  batch.put("2/0", "H0new");
  ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
  EXPECT_EQ(there(), (There{{"bodies/_/7.2", "new"}}));
}

TEST_F(Files, GoWhenNobodyReadsThem) {
  tidy();
  ASSERT_TRUE(put("1/0", "H0a").ok());
  ASSERT_TRUE(put("2/0", "H0b").ok());
  auto reader = kv->snapshot(Access::kBlocking);
  remove("1/0");
  tidy();
  EXPECT_EQ(reader->get("1/0").value(), "H0a");
  reader.reset();
  tidy();
  EXPECT_EQ(there(), (There{{"bodies/_/7.2", "b"}}));
}

TEST_F(Files, OfWhichNoRowIsLeftGoAfterAStart) {
  ASSERT_TRUE(put("1/0", "H0a long one").ok());
  ASSERT_TRUE(put("2/0", "H0b").ok());
  open();
  ASSERT_TRUE(put("1/0", "H0a").ok());  // the log is applied anew
  tidy();
  EXPECT_EQ(there(), (There{{"bodies/_/7.1", "a"}}));
}

TEST_F(Files, OfOthersStay) {
  const There others = {{"bodies/lost+found/#1", ""},
                        {"bodies/photos/@eaDir/thumb@7.1", ""},
                        {"bodies/photos/notes.txt", ""}};
  for (const auto& [path, bytes] : others)
    disk.files[path] = std::make_shared<std::string>();
  ASSERT_TRUE(put("1/0", "H0a", "photos/cat").ok());
  open();
  tidy();
  EXPECT_EQ(there(), others);
}

TEST_F(Files, ThatDidNotFitLeaveNothing) {
  tidy();
  disk.write = Status(Code::kNoSpace, "full");
  EXPECT_TRUE(put("1/0", "H0a").is(Code::kNoSpace));
  tidy();
  EXPECT_EQ(there(), There());
  disk.write = Status();
  ASSERT_TRUE(put("1/0", "H0a").ok());
  tidy();
  EXPECT_EQ(there(), (There{{"bodies/_/7.1", "a"}}));
}

TEST_F(Files, OneDeletedFileIsWorthAFlushIfTheDiskRunsLow) {
  tidy_rows = 100;
  open();
  tidy();
  ASSERT_TRUE(put("1/0", std::string(1 << 20, 'x')).ok());
  remove("1/0");
  ASSERT_FALSE(kv->upkeep().untidy(false));
  while (kv->upkeep().untidy(true))
    ASSERT_TRUE(kv->upkeep().tidy().ok());
  EXPECT_FALSE(there().contains("bodies/_/7.1"));
}

// A body's rows go in several batches.
TEST_F(Files, LargeOnesGoThoughTheyWereLookedAtTooEarly) {
  tidy_rows = 100;
  open();
  tidy();
  const std::string large(9 << 20, 'x');
  for (const char* key : {"1/0", "1/1", "2/0"})
    ASSERT_TRUE(put(key, large).ok());
  remove("1/0");
  EXPECT_FALSE(kv->upkeep().untidy(false)) << "not worth a flush";
  remove("2/0");
  tidy();
  EXPECT_TRUE(there().contains("bodies/_/7.1"));
  remove("1/1");
  tidy();
  EXPECT_EQ(there().size(), 0u);
}

TEST_F(Files, ThatWereRemovedAreNotRemovedAgain) {
  for (const auto& [stays, goes] : {std::pair("1", "2"), std::pair("2", "1")}) {
    disk.files.clear();
    open();
    tidy();
    for (const char* key : {"1/0", "2/0"})
      ASSERT_TRUE(put(key, "H0old").ok());
    for (const char* key : {"1/0", "2/0"})
      remove(key);
    disk.stays = "bodies/_/7." + std::string(stays);
    while (kv->upkeep().tidy().ok()) {
    }
    ASSERT_TRUE(put(goes + std::string("/0"), "H0new").ok());
    disk.stays.clear();
    tidy();
    const There left = there();
    ASSERT_EQ(left.size(), 1u);
    EXPECT_EQ(left.begin()->second, "new");
  }
}

TEST_F(Files, AFailedSyncIsTheLast) {
  ASSERT_TRUE(put("1/0", "H0a").ok());
  disk.sync = Status(Code::kIo, "lost");
  EXPECT_TRUE(values->sync().is(Code::kIo));
  disk.sync = Status();
  EXPECT_TRUE(values->sync().is(Code::kIo));
  EXPECT_TRUE(put("2/0", "H0a").is(Code::kIo));
}

// An error of the disk is told to whoever has the file open: one that is closed must have been
// synced.
TEST_F(Files, ThatAreNotKeptOpenAreSyncedFirst) {
  for (int n = 0; n < 32; ++n)
    ASSERT_TRUE(put(std::to_string(n) + "/0", "H0a").ok());
  disk.sync = Status(Code::kIo, "lost");
  EXPECT_TRUE(put("32/0", "H0a").is(Code::kIo));
  disk.sync = Status();
  EXPECT_TRUE(values->sync().is(Code::kIo)) << "for good";
}

TEST_F(Files, WhatWasChangedIsNeverServedAndCanBeRestored) {
  ASSERT_TRUE(put("1/0", "H0abc").ok());
  (*disk.files.at("bodies/_/7.1"))[1] = 'x';
  EXPECT_TRUE(kv->snapshot(Access::kBlocking)->get("1/0").is(Code::kCorrupt));
  EXPECT_EQ(kv->upkeep().take_damaged(), std::vector<std::string>{"1/0"});
  ASSERT_TRUE(kv->upkeep().restore("1/0", "H0abc").ok());
  EXPECT_EQ(there(), (There{{"bodies/_/7.1", "abc"}}));
  disk.files.clear();  // by somebody who should not
  EXPECT_TRUE(kv->snapshot(Access::kBlocking)->get("1/0").is(Code::kCorrupt));
  ASSERT_TRUE(kv->upkeep().restore("1/0", "H0abc").ok());
  EXPECT_EQ(there(), (There{{"bodies/_/7.1", "abc"}}));
}

// Where a value goes depends on settings. Where one is does not.
TEST_F(Files, AreMendedWhereTheyWereDamaged) {
  for (const char piece : {'0', '1', '2'})
    ASSERT_TRUE(put(std::string("1/") + piece, "H0" + std::string(10, piece)).ok());
  const There before = there();
  for (const uint64_t now : {uint64_t{20}, uint64_t{5}}) {
    piece_bytes = now;
    (*disk.files.at("bodies/_/7.1"))[12] = 'x';
    ASSERT_TRUE(kv->upkeep().restore("1/1", "H0" + std::string(10, '1')).ok());
    EXPECT_EQ(there(), before) << now;
  }
}

}  // namespace
}  // namespace drumlin::bodies
