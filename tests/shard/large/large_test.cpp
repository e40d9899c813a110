// Large bodies and uploads in parts, entry by entry.
#include <gtest/gtest.h>

#include "bodies/keys/piece_key.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/body_owners.h"
#include "shard/large/rows.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

BeginBody begin_body() {
  return {"b", kIncarnation, 1, 2, 3};
}
LargeBody body(uint64_t number, uint64_t size = 25) {
  LargeBody out{number, size, 10, {}};
  for (uint64_t at = 0; at < size; at += 10)
    out.crcs.push_back(static_cast<uint32_t>(number + at));
  return out;
}
PutLarge put_large(std::string key, uint64_t number) {
  PutLarge out;
  static_cast<Put&>(out) = put(std::move(key), {});
  out.large = body(number);
  return out;
}
BeginUpload begin_upload(std::string key) {
  BeginUpload out{"b", kIncarnation, 1, std::move(key), {}, "crc32"};
  out.attributes.headers = {{"Content-Type", "text/x"}};
  return out;
}
PutPart put_part(std::string key, uint64_t upload, uint32_t number, LargeBody large) {
  return {"b", kIncarnation, 1, std::move(key), upload, number, "part", {}, std::move(large)};
}
CompleteUpload complete(std::string key, uint64_t upload, std::vector<ChosenPart> parts) {
  CompleteUpload out;
  static_cast<Put&>(out) = put(std::move(key), {});
  out.attributes.etag = "whole";
  out.upload = upload;
  out.parts = std::move(parts);
  return out;
}

struct LargeTest : testing::Test {
  void SetUp() override { r.open_row(); }
  void TearDown() override { EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), ""); }
  uint64_t draft() { return r.run(begin_body()).version; }
  uint64_t upload(std::string key) { return r.run(begin_upload(std::move(key))).version; }
  // The body of a part that was taken.
  uint64_t part(const std::string& key, uint64_t upload, uint32_t number, uint64_t size = 25) {
    const uint64_t n = draft();
    EXPECT_EQ(r.run(put_part(key, upload, number, body(n, size))).code, Code::kOk);
    return n;
  }
  ListPartsReply parts(std::string key, uint64_t upload, uint32_t after = 0,
                       uint32_t limit = 1000) {
    const Query query = ListParts{"b", kIncarnation, 1, std::move(key), upload, after, limit};
    return decode_list_parts_reply(r.shard.query(r.kv, encode_query(query)).value()).value();
  }
  std::vector<std::pair<std::string, uint64_t>> uploads(ListUploads list) {
    list.bucket = "b";
    list.incarnation = kIncarnation;
    list.epoch = 1;
    const auto reply =
        decode_list_uploads_reply(r.shard.query(r.kv, encode_query(Query(list))).value()).value();
    std::vector<std::pair<std::string, uint64_t>> out;
    for (const ListedUpload& item : reply.items)
      out.emplace_back(item.key, item.upload);
    if (reply.more) out.emplace_back("...", 0);
    return out;
  }
  bool known(uint64_t number) { return needs_copies(r.kv, r.shard.keys(), number).value(); }
  Replica r;
};

using Gone = std::vector<uint64_t>;

TEST_F(LargeTest, BodiesAreNamedByTheirObjects) {
  const uint64_t large = draft();
  ASSERT_EQ(r.run(put_large("film.mp4", large)).code, Code::kOk);
  const uint64_t small = r.run(put("dir/cat.jpg", "x")).version;
  const uint64_t open = upload("new");
  const uint64_t first = part("new", open, 1);
  const uint64_t done = upload("parts");
  const uint64_t second = part("parts", done, 1);
  ASSERT_EQ(r.run(complete("parts", done, {{1, second}})).code, Code::kOk);
  const std::set<BodyName> wanted = {
      {large, true}, {small, false}, {first, true}, {second, true}, {12345, true}};
  EXPECT_EQ(
      owners_of(r.kv, r.shard.keys(), wanted).value(),
      (std::multimap<BodyName, std::string>{{{large, true}, "b/film.mp4"},
                                            {{small, false}, "b/dir/cat.jpg"},
                                            {{first, true}, "b/new, an upload that has not ended"},
                                            {{second, true}, "b/parts"}}));
  EXPECT_EQ(BodyName::of_row(bodies::PieceKey{{0, 1, 5, 0}, 0}.encode()), (BodyName{5, false}));
  EXPECT_EQ(BodyName::of_row(bodies::PieceKey{{0, 0, 5, 0}, 0}.encode()), (BodyName{5, true}));
  EXPECT_EQ(BodyName::of_row(r.shard.keys().meta()), std::nullopt);
}

TEST_F(LargeTest, ADraftBecomesAnObject) {
  const uint64_t n = draft();
  EXPECT_TRUE(known(n));
  EXPECT_EQ(r.get("k").object, std::nullopt);
  EXPECT_EQ(r.run(put_large("k", n)).code, Code::kOk);
  EXPECT_TRUE(r.applied.gone.empty());
  const GetObjectReply got = r.get("k");
  EXPECT_EQ(got.object->size, 25u);
  EXPECT_EQ(got.object->body, (BodyId{kShard, n, BodyKind::kLarge, 0}));
  EXPECT_EQ(got.parts.size(), 0u) << "nobody has asked for them";
  EXPECT_EQ(r.parts_in("k", 0, 25), (std::vector<ObjectPart>{{0, n, 25, 10, {}}}));

  EXPECT_EQ(r.run(put_large("k2", n)).detail, Detail::kNoBody) << "it is somebody's";
  EXPECT_EQ(r.run(DropBody{n}).code, Code::kOk);
  EXPECT_TRUE(r.applied.gone.empty()) << "no draft any more";
  r.run(put("k", "small"));
  EXPECT_EQ(r.applied.gone, Gone{n});
  EXPECT_FALSE(known(n));
}

TEST_F(LargeTest, ADraftThatWasDroppedIsGoneForGood) {
  const uint64_t n = draft();
  r.run(DropBody{n});
  EXPECT_EQ(r.applied.gone, Gone{n});
  EXPECT_FALSE(known(n));
  EXPECT_EQ(r.run(put_large("k", n)).detail, Detail::kNoBody);
  EXPECT_EQ(r.get("k").object, std::nullopt);
}

TEST_F(LargeTest, ARefusedPutLeavesTheDraft) {
  r.run(put("k", "there"));
  const uint64_t n = draft();
  PutLarge put = put_large("k", n);
  put.when.absent = true;
  EXPECT_EQ(r.run(put).detail, Detail::kCondition);
  EXPECT_TRUE(known(n));
  EXPECT_TRUE(r.applied.gone.empty());
}

TEST_F(LargeTest, PartsBecomeAnObject) {
  const uint64_t up = upload("k");
  const uint64_t one = part("k", up, 1);
  const uint64_t unused = part("k", up, 2);
  const uint64_t three = part("k", up, 3, 7);
  EXPECT_EQ(parts("k", up).parts.size(), 3u);
  EXPECT_EQ(parts("k", up, 1, 1).parts.front().number, 2u);
  EXPECT_TRUE(parts("k", up, 1, 1).more);
  const Reply done = r.run(complete("k", up, {{1, one}, {3, three}}));
  EXPECT_EQ(done.code, Code::kOk);
  EXPECT_EQ(r.applied.gone, Gone{unused});
  const GetObjectReply got = r.get("k");
  EXPECT_EQ(got.object->size, 32u);
  EXPECT_EQ(got.object->attributes.etag, "whole");
  EXPECT_EQ(got.object->attributes.headers.size(), 1u) << "as said at the beginning";
  const ObjectPart first{1, one, 25, 10, {}};
  const ObjectPart last{3, three, 7, 10, {}};
  using Parts = std::vector<ObjectPart>;
  EXPECT_EQ(r.parts_in("k", 0, 32), (Parts{first, last}));
  EXPECT_EQ(r.parts_in("k", 24, 2), (Parts{first, last}));
  EXPECT_EQ(r.parts_in("k", 3, 22), Parts{first});
  EXPECT_EQ(r.parts_in("k", 25, 1), (Parts{{0, 0, 25, 0, {}}, last}));
  EXPECT_EQ(parts("k", up).code, Code::kNotFound);
  r.run(del("k"));
  EXPECT_EQ(r.applied.gone, (Gone{one, three}));
  EXPECT_EQ(r.digest().state, r.shard.state_hash());
}

// Who asks for all of an object learns of every part, also of those that no range has a byte of.
TEST_F(LargeTest, PartsThatAreNotAscendingAreRefused) {
  const uint64_t up = upload("k");
  const ChosenPart one{1, part("k", up, 1)};
  const ChosenPart two{2, part("k", up, 2)};
  for (const auto& chosen : {std::vector{two, one}, std::vector{one, one}}) {
    EXPECT_EQ(r.run(complete("k", up, chosen)).code, Code::kInvalidArgument);
    EXPECT_EQ(r.applied.gone, Gone{});
  }
  EXPECT_EQ(r.run(complete("k", up, {one, two})).code, Code::kOk) << "the upload is still open";
}

TEST_F(LargeTest, EmptyPartsCount) {
  const uint64_t up = upload("k");
  EXPECT_EQ(r.run(put_part("k", up, 1, {})).code, Code::kOk);
  const uint64_t two = part("k", up, 2);
  EXPECT_EQ(r.run(put_part("k", up, 3, {})).code, Code::kOk);
  EXPECT_EQ(r.run(complete("k", up, {{1, 0}, {2, two}, {3, 0}})).code, Code::kOk);
  EXPECT_EQ(r.parts_in("k", 0, 25).size(), 3u);
  EXPECT_EQ(r.parts_in("k", 0, 24).size(), 1u);
}

// 10,000 parts of 5 GiB, 48.8 TiB: sizes, places and the list of parts hold them.
TEST_F(LargeTest, TheLargestObject) {
  constexpr uint64_t kPart = 5ull << 30;
  const uint64_t up = upload("k");
  std::vector<ChosenPart> chosen;
  for (uint32_t n = 1; n <= kMaxParts; ++n) {
    const uint64_t number = draft();
    LargeBody large{number, kPart, 1u << 30, {1, 2, 3, 4, 5}};
    ASSERT_EQ(r.run(put_part("k", up, n, std::move(large))).code, Code::kOk);
    chosen.push_back({n, number});
  }
  ASSERT_EQ(r.run(complete("k", up, std::move(chosen))).code, Code::kOk);
  const uint64_t size = kMaxParts * kPart;
  EXPECT_EQ(r.get("k").object->size, size);
  EXPECT_EQ(r.parts_in("k", 0, size).size(), kMaxParts);
  const std::vector<ObjectPart> last = r.parts_in("k", size - 1, 1);
  ASSERT_EQ(last.size(), 2u);
  EXPECT_EQ(last[0].size, size - kPart);
  EXPECT_EQ(last[1].number, kMaxParts);
  ListPartition list;
  list.bucket = "b";
  list.incarnation = kIncarnation;
  list.epoch = 1;
  EXPECT_EQ(r.list(list).items.at(0).size, size);
}

TEST_F(LargeTest, NumbersOfUploadsNameTheirShardOnceAllReplicasKnowThat) {
  ASSERT_EQ(r.run(RaiseLevel{kUniqueUploads - 1, "the one before"}).code, Code::kOk);
  const uint64_t before = upload("k");
  EXPECT_EQ(before, r.shard.applied().value());
  ASSERT_EQ(r.run(RaiseLevel{kUniqueUploads, "unique"}).code, Code::kOk);
  const uint64_t after = upload("k");
  EXPECT_EQ(after >> kUploadIndexBits, kShard);
  EXPECT_EQ(index_of_upload(after), r.shard.applied().value());
  for (const uint64_t up : {before, after})
    EXPECT_EQ(r.run(complete("k", up, {{1, part("k", up, 1)}})).code, Code::kOk);
}

TEST_F(LargeTest, StorageClassesAreListed) {
  BeginUpload begin = begin_upload("k");
  begin.attributes.headers.emplace_back(kStorageClassHeader, "COLD");
  const uint64_t up = r.run(begin).version;
  const Query query = ListUploads{"b", kIncarnation, 1, "", "", 0, 10};
  EXPECT_EQ(decode_list_uploads_reply(r.shard.query(r.kv, encode_query(query)).value())
                .value()
                .items.at(0)
                .storage_class,
            "COLD");
  const uint64_t one = part("k", up, 1);
  EXPECT_EQ(r.run(complete("k", up, {{1, one}})).code, Code::kOk);
  r.run(put("l", "x"));
  ListPartition list;
  list.bucket = "b";
  list.incarnation = kIncarnation;
  list.epoch = 1;
  const auto listed = r.list(list);
  const auto& items = listed.items;
  EXPECT_EQ(items.at(0).storage_class, "COLD");
  EXPECT_EQ(items.at(1).storage_class, "");
}

TEST_F(LargeTest, AnUploadEndsOnce) {
  const uint64_t up = upload("k");
  const uint64_t one = part("k", up, 1);
  EXPECT_EQ(r.run(complete("k", up, {{1, one}})).code, Code::kOk);
  EXPECT_EQ(r.run(complete("k", up, {{1, one}})).detail, Detail::kNoUpload);
  EXPECT_EQ(r.run(AbortUpload{"b", kIncarnation, 1, "k", up}).detail, Detail::kNoUpload);
  EXPECT_TRUE(r.applied.gone.empty());
  EXPECT_TRUE(known(one)) << "an abort that comes late costs nothing";
  const uint64_t late = draft();
  EXPECT_EQ(r.run(put_part("k", up, 1, body(late))).detail, Detail::kNoUpload);
  EXPECT_EQ(r.get("k").object->size, 25u);
}

TEST_F(LargeTest, AbortLeavesNothing) {
  const uint64_t up = upload("k");
  const uint64_t one = part("k", up, 1);
  const uint64_t two = part("k", up, 2);
  EXPECT_EQ(r.run(AbortUpload{"b", kIncarnation, 1, "k", up}).code, Code::kOk);
  EXPECT_EQ(r.applied.gone, (Gone{one, two}));
  EXPECT_EQ(uploads({}).size(), 0u);
  EXPECT_EQ(r.run(complete("k", up, {{1, one}})).detail, Detail::kNoUpload);
}

TEST_F(LargeTest, APartThatComesAgainTakesThePlaceOfTheFirst) {
  const uint64_t up = upload("k");
  const uint64_t first = part("k", up, 1);
  const uint64_t second = part("k", up, 1);
  EXPECT_EQ(r.applied.gone, Gone{first});
  EXPECT_EQ(r.run(complete("k", up, {{1, first}})).detail, Detail::kPartChanged);
  EXPECT_EQ(r.run(complete("k", up, {{1, second}, {2, 99}})).detail, Detail::kPartChanged);
  EXPECT_EQ(r.run(complete("k", up, {{1, second}})).code, Code::kOk);
}

TEST_F(LargeTest, UploadsAreListedByKeyThenByAge) {
  const uint64_t b1 = upload("b");
  const uint64_t a = upload("a");
  const uint64_t b2 = upload("b");
  const uint64_t ba = upload("b/a");
  using List = std::vector<std::pair<std::string, uint64_t>>;
  EXPECT_EQ(uploads({}), (List{{"a", a}, {"b", b1}, {"b", b2}, {"b/a", ba}}));
  ListUploads list;
  list.prefix = "b";
  list.limit = 2;
  EXPECT_EQ(uploads(list), (List{{"b", b1}, {"b", b2}, {"...", 0}}));
  list.after = "b";
  EXPECT_EQ(uploads(list), (List{{"b/a", ba}}));
  list.after_upload = b1;
  EXPECT_EQ(uploads(list), (List{{"b", b2}, {"b/a", ba}}));
}

TEST_F(LargeTest, WhatABucketLeavesIsFound) {
  const uint64_t up = upload("k");
  const uint64_t one = part("k", up, 1);
  const uint64_t open = draft();
  EXPECT_EQ(leftovers(r.kv, r.shard.keys()).value().drafts.size(), 1u);
  EXPECT_EQ(leftovers(r.kv, r.shard.keys()).value().uploads.size(), 0u);
  EXPECT_EQ(r.run(row_as<CloseRowIfEmpty>()).code, Code::kOk) << "an upload is no object";
  EXPECT_EQ(leftovers(r.kv, r.shard.keys()).value().uploads.size(), 0u) << "it may open again";
  EXPECT_EQ(r.run(row_as<RemoveRow>()).code, Code::kOk);
  const Leftovers left = leftovers(r.kv, r.shard.keys()).value();
  ASSERT_EQ(left.uploads.size(), 1u);
  EXPECT_EQ(left.drafts[0].number, open);
  EXPECT_EQ(left.drafts[0].draft.node, 2u);
  EXPECT_EQ(r.run(left.uploads[0]).code, Code::kOk);
  EXPECT_EQ(r.applied.gone, Gone{one});
}

TEST_F(LargeTest, AttributesChangeAndBytesStay) {
  const uint64_t n = draft();
  const uint64_t version = r.run(put_large("k", n)).version;
  ReplaceMetadata change;
  static_cast<Put&>(change) = put("k", {});
  change.attributes.user = {{"a", "b"}};
  change.version = version - 1;
  EXPECT_EQ(r.run(change).detail, Detail::kPartChanged);
  change.version = version;
  EXPECT_GT(r.run(change).version, version);
  EXPECT_TRUE(r.applied.gone.empty());
  EXPECT_EQ(r.get("k").object->attributes.user.size(), 1u);
  EXPECT_EQ(r.parts_in("k", 0, 1).front().body, n);
}

TEST(ChunksIn, FindsWhatMustBeThereFirst) {
  EXPECT_EQ(chunks_in(encode(command_of(put_large("k", 7)))), std::vector{body(7)});
  EXPECT_EQ(chunks_in(encode(command_of(put_part("k", 1, 2, body(7))))), std::vector{body(7)});
  EXPECT_TRUE(chunks_in(encode(command_of(put_part("k", 1, 2, {})))).empty());
  EXPECT_TRUE(chunks_in(encode(command_of(put("k", "x")))).empty());
  EXPECT_TRUE(chunks_in({}).empty());
}

TEST(LargeBody, HasAsManyChunksAsItShould) {
  EXPECT_TRUE(LargeBody().sound());
  EXPECT_TRUE(body(1, 20).sound());
  EXPECT_EQ(body(1, 20).crcs.size(), 2u);
  LargeBody wrong = body(1, 20);
  wrong.size = 21;
  EXPECT_FALSE(wrong.sound());
  EXPECT_FALSE((LargeBody{0, 5, 10, {1}}).sound());
  EXPECT_FALSE((LargeBody{1, 5, 0, {1}}).sound());
}

}  // namespace
}  // namespace drumlin::shard::test
