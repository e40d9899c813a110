// bodies/log: values that stay in files of the log.
#include <gtest/gtest.h>

#include <string>
#include <vector>

#include "tests/bodies/separated_fixture.h"

namespace drumlin::bodies {
namespace {

constexpr size_t kBody = 4000;

std::string value_of(const std::string& key) {
  return "head" + noise(kBody, xxh3(key));
}

class InLog : public Separated {
 protected:
  // Like the log and the applier: the entry is written to the file before its body is put.
  Status log_and_put(const std::string& path, const std::string& key,
                     Access access = Access::kBlocking) {
    Bytes& file = disk.files[path];
    if (file == nullptr) file = std::make_shared<std::string>("DrWF");
    const Blob entry("command" + value_of(key).substr(4));
    kv::Batch batch;
    batch.set_origin(entry.view(), path, file->size());
    file->append(entry.view());
    batch.put(key, "head", entry.slice(entry.view().substr(7)));
    return kv->write(batch, access);
  }
  std::vector<std::string> segment_names() {
    std::vector<std::string> out;
    for (const auto& [path, bytes] : disk.files) {
      if (path.starts_with("segments/")) out.push_back(path.substr(9));
    }
    return out;
  }
  // Runs the garbage collection that normally starts once enough has been written.
  void collect() {
    ASSERT_TRUE(kv->upkeep().tidy().ok());
    tidy();
  }
  using Names = std::vector<std::string>;
};

TEST_F(InLog, AValueIsNotWrittenAgainAndOutlivesTheLogAndARestart) {
  disk.write = Status(Code::kIo, "nothing may be written");
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  ASSERT_TRUE(log_and_put("wal/1", "b2").ok());
  EXPECT_EQ(segment_names(), Names{"00000001.wal"});
  disk.files.erase("wal/1");
  EXPECT_EQ(get("b1"), value_of("b1"));
  open();
  EXPECT_EQ(get("b2"), value_of("b2"));
  std::string buffer(kBody + 10, '\0');
  const auto copied = kv->cursor("b2", {})->copy_value(buffer);
  ASSERT_TRUE(copied.ok());
  EXPECT_EQ(buffer.substr(0, copied->size), value_of("b2"));
  EXPECT_EQ(copied->crc, crc32c(value_of("b2")));
}

TEST_F(InLog, BytesFromElsewhereAreWritten) {
  const Blob entry(noise(kBody, 1));
  const Blob other(noise(kBody, 2));
  disk.files["wal/1"] = std::make_shared<std::string>(entry.view());
  kv::Batch batch;
  batch.set_origin(entry.view(), "wal/1", 0);
  batch.put("b1", "head", other);
  batch.put("b2", "head", entry);
  batch.put("b3", std::string(kMaxHeadBytes + 1, 'h'), entry);
  ASSERT_TRUE(kv->write(batch, Access::kBlocking).ok());
  EXPECT_FALSE(decode_place(*below->get("b1").value())->in_log);
  EXPECT_TRUE(decode_place(*below->get("b2").value())->in_log);
  EXPECT_FALSE(decode_place(*below->get("b3").value())->in_log);
  EXPECT_EQ(get("b1"), "head" + noise(kBody, 2));
  EXPECT_EQ(get("b2"), "head" + noise(kBody, 1));
}

TEST_F(InLog, WithoutHardLinksValuesAreCopied) {
  disk.links = false;
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  ASSERT_TRUE(log_and_put("wal/1", "b2", Access::kNonBlocking).ok()) << "the link is tried once";
  EXPECT_EQ(segment_names(), Names{"00000002.seg"});
  disk.files.erase("wal/1");
  EXPECT_EQ(get("b2"), value_of("b2"));
}

TEST_F(InLog, OnlyANewLinkBlocks) {
  EXPECT_TRUE(log_and_put("wal/1", "b1", Access::kNonBlocking).is(Code::kWouldBlock));
  EXPECT_EQ(get("b1"), std::nullopt);
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  EXPECT_TRUE(log_and_put("wal/1", "b2", Access::kNonBlocking).ok());
}

TEST_F(InLog, ValuesOfAFileThatTheLogHasLongLeftAreCopied) {
  for (const char* path : {"wal/1", "wal/2", "wal/3", "wal/2"})
    ASSERT_TRUE(log_and_put(path, "b1").ok());
  EXPECT_EQ(segment_names(), (Names{"00000001.wal", "00000002.wal", "00000003.wal"}));
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  EXPECT_EQ(segment_names().back(), "00000004.seg");
}

// Copying the data directory may have turned the two hard links into two files.
TEST_F(InLog, ALinkFromBeforeARestartGetsNoValues) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  disk.files["wal/1"] = std::make_shared<std::string>(*disk.files["wal/1"]);
  open();
  ASSERT_TRUE(log_and_put("wal/1", "b2").ok());
  EXPECT_EQ(get("b1"), value_of("b1"));
  EXPECT_EQ(get("b2"), value_of("b2"));
}

TEST_F(InLog, TheNewestFileIsKeptForValuesThatAreStillToCome) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  ASSERT_TRUE(log_and_put("wal/2", "b2").ok());
  remove("b1");
  remove("b2");
  collect();
  EXPECT_EQ(segment_names(), Names{"00000002.wal"});
  ASSERT_TRUE(log_and_put("wal/2", "b3").ok());
  ASSERT_TRUE(log_and_put("wal/1", "b4").ok());
  EXPECT_EQ(get("b3"), value_of("b3"));
  EXPECT_EQ(get("b4"), value_of("b4"));
}

TEST_F(InLog, AFileThatTheLogFilledWithOtherEntriesIsEmptied) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  disk.files["wal/1"]->append(3 * kBody, 'x');
  ASSERT_TRUE(log_and_put("wal/2", "b2").ok());
  const auto before = kv->snapshot(Access::kBlocking);
  collect();
  EXPECT_EQ(segment_names(), (Names{"00000002.wal", "00000003.seg"}));
  EXPECT_EQ(get("b1"), value_of("b1"));
  EXPECT_EQ(before->get("b1").value(), value_of("b1"));
}

TEST_F(InLog, TheNewestFileGoesOnceTheLogHasRemovedIt) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  disk.files.erase("wal/1");
  remove("b1");
  collect();
  EXPECT_EQ(segment_names(), Names{});
}

TEST_F(InLog, WhatTheLogAddsAfterARestartCountsAsWaste) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  open();
  disk.files["wal/1"]->append(3 * kBody, 'x');
  collect();
  EXPECT_EQ(segment_names(), Names{"00000002.seg"});
  EXPECT_EQ(get("b1"), value_of("b1"));
}

TEST_F(InLog, ADiskThatIsShortOfSpaceLooksForWasteInNewLinksOnce) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  EXPECT_FALSE(kv->upkeep().untidy(false));
  EXPECT_TRUE(kv->upkeep().untidy(true));
  ASSERT_TRUE(kv->upkeep().tidy().ok());
  EXPECT_FALSE(kv->upkeep().untidy(true));
}

TEST_F(InLog, AnOperatorCanCompactTheNewestFileToo) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  ASSERT_TRUE(log_and_put("wal/1", "b2").ok());
  remove("b1");
  segments->compact(10);
  tidy();
  EXPECT_EQ(segment_names(), Names{"00000002.seg"});
  ASSERT_TRUE(log_and_put("wal/1", "b3").ok());
  EXPECT_EQ(get("b2"), value_of("b2"));
  EXPECT_EQ(get("b3"), value_of("b3"));
}

TEST_F(InLog, AFlippedByteIsNotServedAndIsRepairedElsewhere) {
  ASSERT_TRUE(log_and_put("wal/1", "b1").ok());
  (*disk.files["wal/1"])[100] ^= 1;
  const std::string log = *disk.files["wal/1"];
  const auto read = kv->snapshot(Access::kBlocking)->get("b1");
  EXPECT_TRUE(read.is(Code::kCorrupt));
  EXPECT_NE(read.status().message().find("00000001.wal"), std::string::npos);
  EXPECT_EQ(kv->upkeep().take_damaged(), Names{"b1"});
  EXPECT_TRUE(kv->upkeep().restore("b1", value_of("b2")).is(Code::kFailedPrecondition));
  ASSERT_TRUE(kv->upkeep().restore("b1", value_of("b1")).ok());
  EXPECT_EQ(get("b1"), value_of("b1"));
  EXPECT_EQ(*disk.files["wal/1"], log);
}

TEST(PlaceInLog, Golden) {
  const Place place = place_in_log(2, 0x67, 3, "hello");
  EXPECT_EQ(hex(encode(place)), "4472534c4cbb719affffffff0200000067000000030000006865");
  EXPECT_EQ(decode_place(encode(place)), place);
}

// Earlier releases kept every short piece in the kv, whatever the bytes of its checksum.
TEST(PlaceInLog, NoPieceOfABodyLooksLikeOne) {
  kv::Batch batch;
  ASSERT_TRUE(KvBodyStore().put({1, 1, 1, 0}, Blob(std::string(24, '\xff')), batch).ok());
  EXPECT_EQ(decode_place("DrSL" + batch.changes()[0].value->joined().substr(4)), std::nullopt);
}

}  // namespace
}  // namespace drumlin::bodies
