// Bytes of commands, answers, stored values and keys: golden, round trips, damage.
#include <gtest/gtest.h>

#include <set>

#include "base/hash/digest.h"
#include "shard/codec.h"
#include "shard/large/codec.h"
#include "shard/placement.h"
#include "tests/shard/replica.h"
#include "tests/support/bytes.h"
#include "tests/support/property.h"

namespace drumlin::shard::test {
namespace {

using drumlin::test::each_flip;
using drumlin::test::each_truncation;
using drumlin::test::from_hex;
using drumlin::test::to_hex;

#define EXPECT_HEX(bytes, text) EXPECT_EQ(to_hex(bytes), to_hex(from_hex(text)))

// version 1, the kind, log time 1000, node 2, boot 3, number 4, low water 3
std::string head(const std::string& kind) {
  return "01" + kind +
         "e803000000000000 0200000000000000 0300000000000000 0400000000000000 0300000000000000";
}
template <typename T>
std::string encoded(T payload) {
  return encode(command_of(std::move(payload), {2, 3, 4, 3}, at(1000)));
}

constexpr const char* kInc5 = "0500000000000000";
constexpr const char* kEpoch6 = "0600000000000000";
constexpr const char* kBucketB = "01000000 62";

TEST(Golden, Commands) {
  Put put;
  put.bucket = "b";
  put.incarnation = 5;
  put.epoch = 6;
  put.key = "k\xff";
  put.attributes = {"e", {{"H", "v"}}, {}, {{"crc32", "AA"}}};
  put.body = "body";
  EXPECT_HEX(encoded(put), head("00") + kBucketB + kInc5 + kEpoch6 + "02000000 6bff" +
                               "01000000 65" + "01000000 01000000 48 01000000 76" + "00000000" +
                               "01000000 05000000 6372633332 02000000 4141" + "04000000 626f6479");
  EXPECT_HEX(encoded(Delete{"b", 5, 6, "k"}),
             head("01") + kBucketB + kInc5 + kEpoch6 + "01000000 6b");
  EXPECT_HEX(encoded(ActivateBucket{"b", 5}), head("03") + kBucketB + kInc5);
  EXPECT_HEX(encoded(BeginDelete{"b"}), head("04") + kBucketB);
  EXPECT_HEX(encoded(DecideDelete{"b", 5, 6, true}),
             head("05") + kBucketB + kInc5 + kEpoch6 + "01");
  EXPECT_HEX(encoded(FinishRemove{"b", 5}), head("06") + kBucketB + kInc5);
  EXPECT_HEX(encoded(FinishReopen{"b", 5, 6}), head("07") + kBucketB + kInc5 + kEpoch6);
  EXPECT_HEX(encoded(row(5, 6)), head("08") + kBucketB + kInc5 + kEpoch6);
  EXPECT_HEX(encoded(row_as<CloseRowIfEmpty>(5, 6)), head("09") + kBucketB + kInc5 + kEpoch6);
  EXPECT_HEX(encoded(row_as<ReopenRow>(5, 6)), head("0a") + kBucketB + kInc5 + kEpoch6);
  EXPECT_HEX(encoded(row_as<RemoveRow>(5, 6)), head("0b") + kBucketB + kInc5 + kEpoch6);
  EXPECT_HEX(encoded(CreateBucket{"b", 16, 7, 1000}),
             head("16") + kBucketB + "10000000 0700000000000000 e803000000000000");
  EXPECT_HEX(encoded(Audit{5, 6}), head("17") + kInc5 + kEpoch6);
}

TEST(AuditIn, FindsQuestionsAndNothingElse) {
  const auto found = audit_in(encoded(Audit{5, 6}));
  ASSERT_TRUE(found);
  EXPECT_EQ(found->index, 5u);
  EXPECT_EQ(found->hash, 6u);
  EXPECT_FALSE(audit_in(encoded(BeginDelete{"b"})));
  EXPECT_FALSE(audit_in({})) << "a no-op";
}

TEST(Golden, ConditionalCommands) {
  PutIf put_if;
  static_cast<Put&>(put_if) = put("k", "body", 5, 6);
  put_if.when.absent = true;
  put_if.request = {7, 8};
  const std::string request = "0700000000000000 0800000000000000";
  EXPECT_HEX(encoded(put_if), head("0c") + kBucketB + kInc5 + kEpoch6 + "01000000 6b" +
                                  "04000000 65746167" + "00000000 00000000 00000000" +
                                  "04000000 626f6479" + "01 00 00000000 00 00" + request);
  DeleteIf del_if;
  static_cast<Delete&>(del_if) = del("k", 5, 6);
  del_if.when.present = true;
  del_if.when.etags = {"e"};
  del_if.when.size = 9;
  del_if.when.modified = at(1000);
  EXPECT_HEX(encoded(del_if), head("0d") + kBucketB + kInc5 + kEpoch6 + "01000000 6b" +
                                  "00 01 01000000 01000000 65" + "01 0900000000000000" +
                                  "01 e803000000000000" + "0000000000000000 0000000000000000");
}

const LargeBody kTwoChunks{7, 25, 20, {0xa, 0xb}};
constexpr const char* kTwoChunksHex =
    "0700000000000000 1900000000000000 14000000 02000000 0a000000 0b000000";

PutLarge put_large() {
  PutLarge out;
  static_cast<Put&>(out) = put("k", {}, 5, 6);
  out.large = kTwoChunks;
  return out;
}

CompleteUpload complete_upload() {
  CompleteUpload out;
  static_cast<Put&>(out) = put("k", {}, 5, 6);
  out.upload = 9;
  out.parts = {{1, 7}};
  return out;
}

TEST(Golden, CommandsOfLargeBodies) {
  const std::string bucket = std::string(kBucketB) + kInc5 + kEpoch6;
  const std::string key = "01000000 6b";
  const std::string put_if = bucket + key + "04000000 65746167 00000000 00000000 00000000" +
                             "00000000" + "00 00 00000000 00 00" +
                             "0000000000000000 0000000000000000";
  EXPECT_HEX(encoded(BeginBody{"b", 5, 6, 2, 3}),
             head("18") + bucket + "0200000000000000 0300000000000000");
  EXPECT_HEX(encoded(DropBody{7}), head("19") + "0700000000000000");
  EXPECT_HEX(encoded(put_large()), head("1a") + put_if + kTwoChunksHex);
  EXPECT_HEX(encoded(BeginUpload{"b", 5, 6, "k", {"", {{"H", "v"}}, {}, {}}, "c"}),
             head("1b") + bucket + key + "00000000 01000000 01000000 48 01000000 76" +
                 "00000000 00000000 01000000 63");
  EXPECT_HEX(
      encoded(PutPart{"b", 5, 6, "k", 9, 1, "e", {}, kTwoChunks}),
      head("1c") + bucket + key + "0900000000000000 01000000 01000000 65 00000000" + kTwoChunksHex);
  EXPECT_HEX(encoded(complete_upload()),
             head("1d") + put_if + "0900000000000000" + "01000000 01000000 0700000000000000");
  EXPECT_HEX(encoded(AbortUpload{"b", 5, 6, "k", 9}),
             head("1e") + bucket + key + "0900000000000000");
  ReplaceMetadata replace_metadata;
  static_cast<Put&>(replace_metadata) = put("k", {}, 5, 6);
  replace_metadata.version = 8;
  EXPECT_HEX(encoded(replace_metadata), head("1f") + put_if + "0800000000000000");
  EXPECT_HEX(encoded(CorrectTime{}), head("20"));
  EXPECT_HEX(encoded(SetTags{"b", 5, 6, "k", {{"t", "v"}}}),
             head("24") + bucket + key + "01000000 01000000 74 01000000 76");
}

DeleteIf some_delete_if() {
  DeleteIf out;
  static_cast<Delete&>(out) = del("k", 5, 6);
  out.when.etags = {"e", "f"};
  out.when.size = 9;
  out.request = {7, 8};
  return out;
}

BucketRecord bucket_record() {
  return {"b", 5, 16, 6, BucketState::kActive, at(1000)};
}
constexpr const char* kBucketRecord =
    "01000000 62 0500000000000000 10000000 0600000000000000 02 e803000000000000";

TEST(Golden, Replies) {
  Reply reply;
  reply.code = Code::kAborted;
  reply.detail = Detail::kRowClosed;
  reply.version = 9;
  reply.message = "m";
  EXPECT_HEX(encode(reply), "01 05 02 0900000000000000 01000000 6d 00");
  reply.bucket = bucket_record();
  EXPECT_HEX(encode(reply),
             std::string("01 05 02 0900000000000000 01000000 6d 01") + kBucketRecord);
}

TEST(Golden, Queries) {
  EXPECT_HEX(encode_query(GetObject{"b", 5, 6, "k"}),
             std::string("01 00") + kBucketB + kInc5 + kEpoch6 + "01000000 6b");
  EXPECT_HEX(encode_query(ListPartition{"b", 5, 6, "p", "/", "a", true, 7}),
             std::string("01 01") + kBucketB + kInc5 + kEpoch6 +
                 "01000000 70 01000000 2f 01000000 61 01 07000000");
  EXPECT_HEX(encode_query(GetBucket{"b"}), std::string("01 02") + kBucketB);
  EXPECT_HEX(encode_query(ListBuckets{}), "01 03 00000000 00000000 e8030000 00");
  EXPECT_HEX(encode_query(ListBuckets{"p", "a", 7, 9}),
             "01 03 01000000 70 01000000 61 07000000 01 0900000000000000");
}

ObjectRecord object_record() {
  ObjectRecord out;
  out.attributes.etag = "e";
  out.size = 4;
  out.version = 9;
  out.modified = at(1000);
  out.body = {7, 9, BodyKind::kLarge};
  return out;
}
constexpr const char* kObjectRecord =
    "01000000 65 00000000 00000000 00000000 0400000000000000 0900000000000000 e803000000000000"
    "07000000 0900000000000000 01000000";

ListPartitionReply listing() {
  ListPartitionReply out;
  out.items.push_back({"k", false, 4, 9, at(1000), "e", ""});
  out.items.push_back({"p/", true, 0, 0, at(0), "", ""});
  return out;
}

TEST(ObjectRecordView, ShowsEachRecordAndNothingOfTheOneBefore) {
  ObjectRecord full = object_record();
  full.attributes.headers = {{"Content-Type", "a/b"},
                             {std::string(kStorageClassHeader), "GLACIER"}};
  full.attributes.checksums = {{"crc32", "AAAA-2"}};
  full.attributes.tags = {{"tag", "value"}};
  full.attributes.owner = 7;
  full.attributes.acl = "public-read";
  full.id = 5;
  full.rank = 6;  // has the number of the owner, in another record
  ObjectRecord ranked;
  ranked.rank = 9;
  ObjectRecordView glance;
  for (const ObjectRecord& record : {full, ObjectRecord(), ranked, object_record()}) {
    const std::string bytes = encode_value(record);
    ASSERT_TRUE(glance.read(bytes).ok());
    EXPECT_EQ(glance.attributes.etag, record.attributes.etag);
    EXPECT_EQ(storage_class(glance.attributes), storage_class(record.attributes));
    EXPECT_EQ(Pairs(glance.attributes.checksums.begin(), glance.attributes.checksums.end()),
              record.attributes.checksums);
    EXPECT_EQ(glance.attributes.owner, record.attributes.owner);
    EXPECT_EQ(std::tie(glance.size, glance.version, glance.modified, glance.body),
              std::tie(record.size, record.version, record.modified, record.body));
    EXPECT_TRUE(glance.read(bytes.substr(0, bytes.size() - 1)).is(Code::kCorrupt));
  }
}

TEST(Golden, Answers) {
  const ObjectPart part{1, 7, 25, 20, {}};
  const std::string part_hex = "01000000 0700000000000000 1900000000000000 14000000 00000000";
  EXPECT_HEX(encode(GetObjectReply{Code::kOk, Detail::kNone, 9, object_record(), {part}}),
             std::string("01 00 00 0900000000000000 01") + kObjectRecord + "01000000" + part_hex);
  ObjectRecord inside = object_record();
  inside.body.kind = BodyKind::kInline;
  EXPECT_HEX(encode(GetObjectReply{Code::kOk, Detail::kNone, 9, inside, {part}}),
             "01 00 00 0900000000000000 01" + to_hex(encode_value(inside)).substr(2))
      << "as ever";
  EXPECT_HEX(encode_value(ObjectParts{{part}}), "01 01000000" + part_hex);
  EXPECT_HEX(encode_value(kTwoChunks), std::string("01") + kTwoChunksHex);
  EXPECT_HEX(encode_value(Draft{2, 3, at(1000)}),
             "01 0200000000000000 0300000000000000 e803000000000000");
  EXPECT_HEX(encode_value(Upload{"b", {}, "c", at(1000)}),
             "01 01000000 62 00000000 00000000 00000000 00000000 01000000 63 e803000000000000");
  EXPECT_HEX(encode_value(Part{1, "e", {}, 7, 25, 20, at(1000)}),
             "01 01000000 01000000 65 00000000 0700000000000000 1900000000000000 14000000"
             "e803000000000000");
  EXPECT_HEX(encode(listing()),
             "01 00 00 02000000"
             "01000000 6b 00 0400000000000000 0900000000000000 e803000000000000 01000000 65"
             "02000000 702f 01 0000000000000000 0000000000000000 0000000000000000 00000000");
  // What has a storage class carries it, and 0x80 where a node that knows of none takes 0 or 1.
  ListPartitionReply classed = listing();
  classed.items.pop_back();
  classed.items[0].storage_class = "C";
  EXPECT_HEX(encode(classed),
             "01 00 00 01000000"
             "01000000 6b 80 0400000000000000 0900000000000000 e803000000000000 01000000 65"
             "01000000 43");
  ListUploadsReply uploads;
  uploads.items = {{"k", 4, at(1000), ""}, {"l", 5, at(1000), ""}};
  const std::string items =
      "01 00 00 02000000"
      "01000000 6b 0400000000000000 e803000000000000 01000000 6c 0500000000000000 e803000000000000";
  uploads.more = true;
  EXPECT_HEX(encode(uploads), items + "01");
  uploads.items[1].storage_class = "C";
  EXPECT_HEX(encode(uploads), items + "81 00000000 01000000 43");
  const auto read = decode_list_uploads_reply(encode(uploads)).value();
  EXPECT_TRUE(read.more);
  EXPECT_EQ(read.items[1].storage_class, "C");
  EXPECT_TRUE(
      decode_list_uploads_reply(from_hex(items + "81 00000000 00000000")).is(Code::kCorrupt));
  EXPECT_HEX(encode(GetBucketReply{bucket_record()}), std::string("01 01") + kBucketRecord);
  EXPECT_HEX(encode(ListBucketsReply{{bucket_record()}, false, ""}),
             std::string("01 01000000") + kBucketRecord + "00");
  EXPECT_HEX(encode(ListBucketsReply{{bucket_record()}, true, "b"}),
             std::string("01 01000000") + kBucketRecord + "01");
  EXPECT_HEX(encode(ListBucketsReply{{bucket_record()}, true, "c"}),
             std::string("01 01000000") + kBucketRecord + "02 01000000 63");
  EXPECT_HEX(encode(ListBucketsReply{{}, true, "c"}), "01 00000000 02 01000000 63");
}

TEST(Golden, StoredValues) {
  EXPECT_HEX(encode_value(object_record()), std::string("01") + kObjectRecord);
  EXPECT_HEX(encode_value(bucket_record()), std::string("01") + kBucketRecord);
  EXPECT_HEX(encode_value(BucketRow{5, 6, RowState::kTombstone}),
             "01 0500000000000000 0600000000000000 03");
  EXPECT_HEX(encode_value(BucketCount{5}), "01 0500000000000000");
  Replica r;
  r.open_row();
  r.run(put("k", "x"), {2, 3, 4, 3}, at(1000));
  r.run(del("gone"), {}, at(1000));
  const Keys keys(kShard, 1);
  // applied, its term, log time, last delete, hash of the rows
  EXPECT_HEX(r.kv.state().at(keys.meta()),
             "05 0300000000000000 0100000000000000 e803000000000000 0300000000000000"
             "2d26170473df2258");
  DeleteIf counted = some_delete_if();
  counted.incarnation = kIncarnation;
  counted.epoch = 1;
  r.run(counted, {}, at(2000));
  // log time, request, and the reply as it was sent
  EXPECT_HEX(r.kv.state().at(keys.outcome(4)),
             "01 d007000000000000 0700000000000000 0800000000000000"
             "10000000 01 04 04 0200000000000000 00000000 00");
  // boot, low water, number, and the reply as it was sent
  EXPECT_HEX(r.kv.state().at(keys.reply(2, 0)),
             "02 0300000000000000 0300000000000000 0400000000000000"
             "01 00 00 0200000000000000 00000000 00");
}

TEST(Golden, Keys) {
  const Keys keys(0x0102, 0x03040506);
  EXPECT_HEX(keys.all(), "0102 03040506");
  EXPECT_HEX(keys.meta(), "0102 03040506 01");
  EXPECT_HEX(keys.reply(0x0a, 0x0b), "0102 03040506 03 000000000000000a 0000000b");
  EXPECT_HEX(keys.outcome(0x0a), "0102 03040506 04 000000000000000a");
  EXPECT_HEX(keys.record("b"), "0102 03040506 10 62");
  EXPECT_HEX(keys.row("b"), "0102 03040506 11 62");
  EXPECT_HEX(keys.bucket_count(0x0c), "0102 03040506 16 000000000000000c");
  EXPECT_HEX(keys.object(0x0c, "k"), "0102 03040506 20 000000000000000c 6b");
  EXPECT_HEX(keys.draft(0x0c), "0102 03040506 21 000000000000000c");
  EXPECT_HEX(keys.large_body(0x0c), "0102 03040506 22 000000000000000c");
  const BodyId parts{0x0102, 0x0c, BodyKind::kParts};
  EXPECT_HEX(keys.parts_of_object(parts), "0102 03040506 23 000000000000000c");
  const BodyId second{0x0102, 0x0c, BodyKind::kParts, 1};
  EXPECT_HEX(keys.parts_of_object(second), "0102 03040506 23 000000000000000c 00000001");
  EXPECT_HEX(keys.upload(0x0c, "k", 9), "0102 03040506 24 000000000000000c 6b 00 0000000000000009");
  EXPECT_HEX(keys.part(0x0c, 9), "0102 03040506 25 000000000000000c 00000009");
}

TEST(Golden, Generation) {
  const Installed last{5, LogIndex(0x0102), Term(3)};
  EXPECT_HEX(encode(last), "01 05000000 0201000000000000 0300000000000000");
  const Installed read = decode_installed(encode(last)).value();
  EXPECT_EQ(read.generation, 5u);
  EXPECT_EQ(read.index, LogIndex(0x0102));
  EXPECT_EQ(read.term, Term(3));
  EXPECT_TRUE(decode_installed(encode(last) + "x").is(Code::kCorrupt));
  EXPECT_TRUE(decode_installed(encode(Installed{0, LogIndex(2), Term(3)})).is(Code::kCorrupt));
  EXPECT_EQ(decode_installed(encode(Installed{1, LogIndex(2), Term(3)})).value().generation, 1u)
      << "the restart of a shard writes the record, and keeps the generation";
  EXPECT_TRUE(decode_installed("\2" + encode(last).substr(1)).is(Code::kUnsupported));
}

TEST(Golden, Stamp) {
  std::string bytes = encode(command_of(BeginDelete{"b"}, {2, 3, 4, 3}));
  stamp(bytes, at(1000));
  EXPECT_HEX(bytes, head("04") + kBucketB);
}

TEST(Command, IsEncodedAroundItsBodyOnceAndThenCopiesIt) {
  PutIf put;  // it has fields behind the body too
  put.key = "k";
  put.when.absent = true;
  Command command;
  command.body = drumlin::test::checksummed(std::string(10'000, 'b'));
  put.body = command.body.view();
  command.payload = put;
  const Buffer first = encode_around_body(command);
  const Buffer second = encode_around_body(command);
  EXPECT_TRUE(lies_in(put.body, first.view()));
  EXPECT_FALSE(lies_in(put.body, second.view()));
  stamp(second.bytes(), at(1000));
  EXPECT_EQ(first.view(), encode(command));
  command.log_time = at(1000);
  EXPECT_EQ(second.view(), encode(command));

  command.body = drumlin::test::checksummed("of another command");
  EXPECT_EQ(encode_around_body(command).view(), encode(command));
}

TEST(TakesSpace, WhatAddsForGoodAndNothingElse) {
  const auto takes = [](Payload payload) {
    Command command;
    command.payload = std::move(payload);
    return takes_space(encode(command));
  };
  EXPECT_TRUE(takes(Put()));
  EXPECT_TRUE(takes(PutIf()));
  PutIf of_tier;
  of_tier.bucket = "~.remotes";
  EXPECT_FALSE(takes(of_tier));
  EXPECT_TRUE(takes(CreateBucket()));
  EXPECT_TRUE(takes(CreateUser()));
  EXPECT_TRUE(takes(CreateKey()));
  EXPECT_TRUE(takes(PutPolicy()));
  EXPECT_TRUE(takes(CreateGroup()));
  EXPECT_TRUE(takes(BeginBody()));
  EXPECT_TRUE(takes(PutPart()));
  EXPECT_FALSE(takes(DropBody()));
  EXPECT_FALSE(takes(AbortUpload()));
  EXPECT_FALSE(takes(Delete()));
  EXPECT_FALSE(takes(DeleteIf()));
  EXPECT_FALSE(takes(BeginDelete()));
  EXPECT_FALSE(takes(DeleteKey()));
  EXPECT_FALSE(takes(SetKeyState()));
  EXPECT_FALSE(takes(DeletePolicy()));
  EXPECT_FALSE(takes(AttachPolicy()));
  // Steps of what has begun: without them it would stand half done until there is room.
  EXPECT_FALSE(takes(InstallRow()));
  EXPECT_FALSE(takes(CloseRowIfEmpty()));
  EXPECT_FALSE(takes(ActivateBucket()));
  EXPECT_FALSE(takes(DecideDelete()));
  EXPECT_FALSE(takes(CompleteUpload()))
      << "its bytes are there, and it may be one that was done already";
  EXPECT_FALSE(takes(Audit()));
  const auto setting = [&](std::string_view item, std::string_view value) {
    return takes(Configure{"b", 1, 1, std::string(item), std::string(value)});
  };
  EXPECT_FALSE(setting(kLifecycleItem, "rules"));
  EXPECT_FALSE(setting(kQuotaItem, "1"));
  EXPECT_FALSE(setting(kPolicyItem, "{}"));
  EXPECT_FALSE(setting(kVersioningItem, kVersioningSuspended));
  EXPECT_TRUE(setting(kVersioningItem, kVersioningEnabled));
  EXPECT_TRUE(setting(kFeedItem, "1"));
  EXPECT_FALSE(takes(SetTags())) << "it removes them";
  std::string later = encode(Command());
  later[1] = '\x7f';
  EXPECT_TRUE(takes_space(later)) << "a kind that only a later version knows";
}

TEST(Placement, Vectors) {
  EXPECT_EQ(partition_of("", 1), 0u);
  EXPECT_EQ(xxh3(""), 0x2d06800538d394c2u) << "XXH3-64 with seed 0, as published";
  EXPECT_EQ(partition_of("", 16), 0x2u);
  EXPECT_EQ(shard_of_partition("", 0, 256), 0xc2u);
  EXPECT_EQ(shard_of_partition("", 0x3f, 256), 0x01u) << "wraps";
  EXPECT_EQ(shard_of("", "", 16, 256), 0xc4u);
  std::set<uint32_t> seen;
  for (uint32_t i = 0; i < 16; ++i)
    seen.insert(shard_of_partition("bucket", i, 16));
  EXPECT_EQ(seen.size(), 16u) << "partitions of a bucket never share a shard";
}

TEST(AfterPrefix, IsTheFirstKeyBehind) {
  EXPECT_EQ(Keys::after_prefix("a"), "b");
  EXPECT_EQ(Keys::after_prefix("a\xff"), "b");
  EXPECT_EQ(Keys::after_prefix("\x7f"), "\x80");
  EXPECT_EQ(Keys::after_prefix("\xff\xff"), "");
  EXPECT_EQ(Keys::after_prefix(""), "");
}

// Every decoder, over bytes that are good: cut, bent, and prolonged. Not all damage can be seen
// here (checksums are the log's and the connection's), but none may crash, and length errors always
// show.
template <typename Decode>
void damage(const std::string& good, Decode&& decode) {
  ASSERT_TRUE(decode(good).ok()) << to_hex(good);
  each_truncation(good, [&](const std::string& bytes) {
    EXPECT_TRUE(decode(bytes).is(Code::kCorrupt)) << to_hex(bytes);
  });
  EXPECT_TRUE(decode(good + "x").is(Code::kCorrupt));
  each_flip(good, [&](const std::string& bytes) {
    const auto result = decode(bytes);
    EXPECT_TRUE(result.ok() || result.is(Code::kCorrupt) || result.is(Code::kUnsupported))
        << result.status().to_string();
  });
  std::string later = good;
  later[0] = 2;
  EXPECT_TRUE(decode(later).is(Code::kUnsupported));
}

TEST(Damage, Commands) {
  const auto decode = [](std::string_view bytes) { return decode_command(bytes); };
  Put full = put("key", "body");
  full.attributes = {"e", {{"H", "v"}}, {{"u", "w"}}, {{"crc32", "AA"}}};
  damage(encoded(full), decode);
  damage(encoded(Delete{"b", 5, 6, "k"}), decode);
  damage(encoded(some_delete_if()), decode);
  damage(encoded(put_large()), decode);
  damage(encoded(complete_upload()), decode);
  PutIf put_if;
  static_cast<Put&>(put_if) = full;
  put_if.when.absent = true;
  damage(encoded(put_if), decode);
  damage(encoded(CreateBucket{"b", 16, 7, 1000}), decode);
  damage(encoded(DecideDelete{"b", 5, 6, true}), decode);
  damage(encoded(row_as<RemoveRow>(5, 6)), decode);
  std::string unknown = encoded(BeginDelete{"b"});
  for (const size_t kind : {Payload::kCount, size_t{2}, size_t{14}}) {
    unknown[1] = static_cast<char>(kind);
    EXPECT_TRUE(decode_command(unknown).is(Code::kUnsupported)) << kind;
  }
}

TEST(Damage, Queries) {
  const auto decode = [](std::string_view bytes) { return decode_query(bytes); };
  damage(encode_query(GetObject{"b", 5, 6, "k"}), decode);
  damage(encode_query(ListPartition{"b", 5, 6, "p", "/", "a", true, 7}), decode);
  damage(encode_query(GetBucket{"b"}), decode);
  std::string unknown = encode_query(ListBuckets{});
  unknown[1] = static_cast<char>(Query::kCount);
  EXPECT_TRUE(decode_query(unknown).is(Code::kUnsupported));
  Replica r;
  EXPECT_TRUE(r.shard.query(r.kv, "garbage").is(Code::kUnsupported));
}

TEST(Damage, Answers) {
  Reply reply;
  reply.message = "m";
  reply.bucket = bucket_record();
  damage(encode(reply), [](std::string_view bytes) { return decode_reply(bytes); });
  damage(encode(GetObjectReply{Code::kOk, Detail::kNone, 9, object_record(), {}}),
         [](std::string_view bytes) { return decode_get_object_reply(bytes); });
  damage(encode(listing()),
         [](std::string_view bytes) { return decode_list_partition_reply(bytes); });
  damage(encode(GetBucketReply{bucket_record()}),
         [](std::string_view bytes) { return decode_get_bucket_reply(bytes); });
  for (const char* next : {"b", "c"}) {
    damage(encode(ListBucketsReply{{bucket_record()}, true, next}),
           [](std::string_view bytes) { return decode_list_buckets_reply(bytes); });
  }
}

// A reader that goes on from there must come further.
TEST(Damage, AListOfBucketsThatLeadsNowhere) {
  const std::string record = std::string("01 01000000") + kBucketRecord;
  for (const std::string& hex :
       std::vector<std::string>{"01 00000000 01",           // after the last of none
                                "01 00000000 02 00000000",  // after no name
                                record + "02 01000000 61",  // back
                                record + "02 01000000 62",  // the other encoding of 01
                                record + "03 01000000 63"}) {
    EXPECT_TRUE(decode_list_buckets_reply(from_hex(hex)).is(Code::kCorrupt)) << hex;
  }
}

TEST(Damage, LengthsThatLieCostNothing) {
  std::string list = encode(listing());
  store_le(list.data() + 3, uint32_t{0xffffffff});
  EXPECT_TRUE(decode_list_partition_reply(list).is(Code::kCorrupt));
  // As many items as bytes: within the bound, and still not there.
  std::string padded = from_hex("01 00 00 00000100") + std::string(65536, '\0');
  EXPECT_TRUE(decode_list_partition_reply(padded).is(Code::kCorrupt));
}

TEST(RoundTrip, AnyPut) {
  drumlin::test::hold([] {
    Put in;
    const auto body = *rc::gen::arbitrary<std::string>();
    in.bucket = *rc::gen::arbitrary<std::string>();
    in.incarnation = *rc::gen::arbitrary<uint64_t>();
    in.epoch = *rc::gen::arbitrary<uint64_t>();
    in.key = *rc::gen::arbitrary<std::string>();
    in.attributes.etag = *rc::gen::arbitrary<std::string>();
    in.attributes.headers = *rc::gen::arbitrary<Pairs>();
    in.attributes.user = *rc::gen::arbitrary<Pairs>();
    in.attributes.checksums = *rc::gen::arbitrary<Pairs>();
    in.body = body;
    const Session session{*rc::gen::arbitrary<uint64_t>(), *rc::gen::arbitrary<uint64_t>(),
                          *rc::gen::arbitrary<uint64_t>(), *rc::gen::arbitrary<uint64_t>()};
    const WallTime time = at(*rc::gen::arbitrary<int64_t>());
    const std::string bytes = encode(command_of(in, session, time));
    const auto out = decode_command(bytes);
    RC_ASSERT(out.ok());
    RC_ASSERT(out->log_time == time);
    RC_ASSERT(out->session.node == session.node && out->session.low_water == session.low_water);
    const Put& got = get<Put>(out->payload);
    RC_ASSERT(got.bucket == in.bucket && got.key == in.key && got.body == in.body);
    RC_ASSERT(got.attributes.headers == in.attributes.headers);
    RC_ASSERT(got.attributes.user == in.attributes.user);
    RC_ASSERT(got.attributes.checksums == in.attributes.checksums);
    RC_ASSERT(encode(*out) == bytes);
  });
}

TEST(RoundTrip, AnyBytesThatDecodeEncodeToThemselves) {
  drumlin::test::hold(
      [] {
        // Near-valid: a good command with some bytes overwritten.
        std::string bytes = encoded(DecideDelete{"bucket", 5, 6, true});
        const auto hits = *rc::gen::container<std::vector<std::pair<uint8_t, char>>>(
            rc::gen::arbitrary<std::pair<uint8_t, char>>());
        for (const auto& [where, what] : hits)
          bytes[where % bytes.size()] = what;
        const auto command = decode_command(bytes);
        // Behind them there may be added fields of a later release.
        if (command.ok()) RC_ASSERT(bytes.starts_with(encode(*command)));
        const auto reply = decode_reply(bytes);
        if (reply.ok()) RC_ASSERT(bytes.starts_with(encode(*reply)));
        const auto query = decode_query(bytes);
        if (query.ok()) RC_ASSERT(bytes.starts_with(encode_query(*query)));
      },
      1000);
}

}  // namespace
}  // namespace drumlin::shard::test
