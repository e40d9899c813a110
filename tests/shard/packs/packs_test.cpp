// Packs entry by entry: which bodies become members, when a pack goes, and what is packed next.
#include <gtest/gtest.h>

#include <map>

#include "shard/invariants/check_rows.h"
#include "shard/large/body_owners.h"
#include "shard/large/rows.h"
#include "shard/packs/choice.h"
#include "shard/packs/rows.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct PacksTest : testing::Test {
  static constexpr uint32_t kChunkBytes = 8;

  void SetUp() override {
    r.open_row();
    for (uint32_t level = 1; level <= kPacks; ++level)
      r.run(RaiseLevel{level, std::string(kFeatures.at(level))});
  }
  void TearDown() override { EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), ""); }

  void turn_on() { ASSERT_EQ(r.run(ScanForPacks{4, 100}).detail, Detail::kNone); }
  InlineId write(const std::string& key, const std::string& bytes) {
    EXPECT_EQ(r.run(put(key, bytes)).code, Code::kOk);
    const InlineId id = InlineId::of(r.get(key).object.value().body);
    bodies[id] = bytes;
    return id;
  }
  KeepPack draft_of(const std::vector<InlineId>& ids, std::vector<uint64_t> sources = {}) {
    KeepPack out{{r.run(BeginPack{1, 1}).version, 0, kChunkBytes, {}}, {}, std::move(sources)};
    std::string joined;
    for (const InlineId& id : ids) {
      out.bodies.push_back({id, bodies.at(id).size(), crc32c(bodies.at(id))});
      joined += bodies.at(id);
    }
    out.large.size = joined.size();
    for (size_t at = 0; at < joined.size(); at += kChunkBytes)
      out.large.crcs.push_back(crc32c(joined.substr(at, kChunkBytes)));
    return out;
  }
  uint64_t pack(const std::vector<InlineId>& ids, std::vector<uint64_t> sources = {}) {
    const KeepPack keep = draft_of(ids, std::move(sources));
    EXPECT_EQ(r.run(keep).code, Code::kOk);
    return keep.large.number;
  }
  std::optional<PackMember> member(const InlineId& id) {
    return read_member(r.kv, r.shard.keys(), id).value();
  }
  bool exists(uint64_t pack) {
    return read_large_body(r.kv, r.shard.keys(), pack).value().has_value();
  }
  ChosenSources sources(uint64_t aged, const PackLimits& limits = {}) {
    const Packing packing = read_packing(r.kv, r.shard.keys()).value();
    return choose_sources(r.kv, r.shard.keys(), {limits, packing, aged}).value();
  }

  Replica r;
  std::map<InlineId, std::string> bodies;
};

using Numbers = std::vector<uint64_t>;

TEST_F(PacksTest, AShardThatNeverPacksHasNoRowsForIt) {
  write("k", "some bytes");
  EXPECT_EQ(r.shard.packs(), PackTotals());
  EXPECT_EQ(count_packs(r.kv, r.shard.keys()).value(), PackTotals());
}

TEST_F(PacksTest, TheScanNotesEachOlderBodyOnceAndNoSmallOne) {
  const InlineId first = write("a", "first");
  write("b", "two");
  write("c", "third");
  ASSERT_EQ(r.run(ScanForPacks{4, 1}).detail, Detail::kCut);
  EXPECT_EQ(r.shard.packs().waiting_bodies, 1U);
  pack({first, write("d", "fourth")});
  write("e", "fifth");
  ASSERT_EQ(r.run(ScanForPacks{1, 100}).detail, Detail::kNone);
  EXPECT_EQ(r.shard.packs(), (PackTotals{4, 2, 10, 1, 11, 2, 11}));
}

TEST_F(PacksTest, ValuesOfNamespacesAreNeverPacked) {
  InstallRow space{"~values", kIncarnation + 1, 1, true};
  ASSERT_EQ(r.run(space).code, Code::kOk);
  const std::string value(kMaxValueInRecord + 1, 'v');
  Put old = put("old", value, space.incarnation);
  old.bucket = space.bucket;
  ASSERT_EQ(r.run(old).code, Code::kOk);
  turn_on();
  old.key = "new";
  ASSERT_EQ(r.run(old).code, Code::kOk);
  EXPECT_EQ(r.shard.packs().waiting_bodies, 0U);
}

TEST_F(PacksTest, ABodyThatWasDeletedMeanwhileIsWasteAndKeepsItsPlace) {
  turn_on();
  const InlineId gone = write("a", "deleted");
  const InlineId kept = write("b", "stays");
  const ObjectRecord before = r.get("b").object.value();
  const KeepPack keep = draft_of({gone, kept});
  r.run(del("a"));
  ASSERT_EQ(r.run(keep).code, Code::kOk);
  ASSERT_EQ(r.applied.bodies.size(), 1U);
  EXPECT_EQ(InlineId::of(r.applied.bodies[0].id), kept);
  EXPECT_TRUE(r.applied.changes.empty());
  EXPECT_FALSE(member(gone));
  EXPECT_EQ(member(kept), (PackMember{keep.large.number, kChunkBytes, 7, 5, crc32c("stays")}));
  EXPECT_EQ(r.shard.packs().waste_bytes(), 7U);
  EXPECT_EQ(r.get("b").object, before);
}

TEST_F(PacksTest, BodiesThatAreNotThePacksBytesAreRefused) {
  turn_on();
  const InlineId one = write("a", "first");
  const InlineId two = write("b", "other");
  const KeepPack right = draft_of({one, two});
  KeepPack swapped = right;
  std::swap(swapped.bodies[0], swapped.bodies[1]);
  KeepPack shorter = right;
  shorter.bodies.pop_back();
  for (const KeepPack& wrong : {swapped, shorter})
    EXPECT_EQ(r.run(wrong).code, Code::kInvalidArgument);
  r.run(DropBody{right.large.number});
  EXPECT_EQ(r.run(right).detail, Detail::kNoBody);
  EXPECT_EQ(r.shard.packs().waiting_bodies, 2U);
}

TEST_F(PacksTest, ASecondPackOfTheSameBodiesTakesNone) {
  turn_on();
  const InlineId id = write("a", "first");
  const KeepPack late = draft_of({id});
  const uint64_t first = pack({id});
  ASSERT_EQ(r.run(late).code, Code::kOk);
  EXPECT_EQ(member(id).value().pack, first);
  EXPECT_EQ(sources(0).unused, Numbers{late.large.number});
}

TEST_F(PacksTest, ASourceGoesOnlyWithItsLastMember) {
  turn_on();
  const InlineId one = write("a", "first");
  const InlineId two = write("b", "other");
  const uint64_t source = pack({one, two});
  const uint64_t next = pack({one}, {source});
  EXPECT_TRUE(r.applied.bodies.empty());
  EXPECT_EQ(member(one).value().pack, next);
  EXPECT_TRUE(exists(source));
  r.run(del("b"));
  EXPECT_TRUE(r.applied.bodies.empty());
  r.run(KeepPack{{}, {}, {source, next}});
  EXPECT_EQ(r.applied.gone, Numbers{source});
  EXPECT_TRUE(exists(next));
}

TEST_F(PacksTest, APackIsNamedByAllItsObjects) {
  turn_on();
  const uint64_t number = pack({write("a", "first"), write("b", "other")});
  write("c", "not packed");
  const BodyName name{number, true};
  EXPECT_EQ(owners_of(r.kv, r.shard.keys(), {name}).value(),
            (BodyOwners{{name, "b/a"}, {name, "b/b"}}));
}

TEST_F(PacksTest, TheOldestBodiesAreChosenUpToALimit) {
  turn_on();
  const InlineId one = write("z", "first");
  const InlineId two = write("y", "other");
  const InlineId three = write("x", "third");
  const auto choose = [&](const PackLimits& limits, uint64_t aged,
                          const std::set<InlineId>& skipped) {
    std::vector<InlineId> out;
    for (const ChosenBodies chosen = *choose_waiting(r.kv, r.shard.keys(), limits, aged, skipped);
         const PackedBody& body : chosen.bodies)
      out.push_back(body.id);
    return out;
  };
  EXPECT_EQ(choose({}, two.index, {}), (std::vector{one, two}));
  EXPECT_EQ(choose({.max_bytes = 1}, three.index, {}), std::vector{one});
  EXPECT_EQ(choose({.max_bodies = 2}, three.index, {one}), (std::vector{two, three}));
}

TEST_F(PacksTest, AThirdOfWasteIsRepackedOnceItIsOldOrAskedFor) {
  turn_on();
  const uint64_t number =
      pack({write("a", "1111"), write("b", "2222"), write("c", "3333"), write("d", "4444")});
  r.run(del("a"));
  EXPECT_TRUE(sources(UINT64_MAX).sources.empty());
  r.run(HurryPacks{0, 1, 26});
  EXPECT_TRUE(sources(0).sources.empty());
  r.run(del("b"));
  r.run(HurryPacks{0, 2, 51});
  EXPECT_TRUE(sources(r.shard.applied().value() - 2).sources.empty());
  EXPECT_EQ(sources(r.shard.applied().value()).sources, Numbers{number});
  EXPECT_FALSE(sources(UINT64_MAX).is_requested);
  r.run(HurryPacks{1, 2, 51});
  EXPECT_EQ(sources(0).sources, Numbers{number});
  EXPECT_TRUE(sources(0).is_requested);
}

TEST_F(PacksTest, ACompactionAsksOnlyForTheWasteThatExists) {
  turn_on();
  const uint64_t early = pack({write("a", "1111"), write("b", "a much longer body")});
  pack({write("c", "3333"), write("d", "a much longer body")});
  r.run(del("a"));
  r.run(HurryPacks{0, 1, 0});
  r.run(del("c"));
  EXPECT_EQ(sources(0).sources, Numbers{early});
}

TEST_F(PacksTest, SmallPacksAreMergedOnceTheyFillOne) {
  turn_on();
  const PackLimits limits{.min_bytes = 12};
  Numbers small = {pack({write("a", "1111")}), pack({write("b", "2222")})};
  pack({write("c", "not so small")});
  EXPECT_TRUE(sources(UINT64_MAX, limits).sources.empty());
  small.push_back(pack({write("d", "4444")}));
  EXPECT_EQ(sources(UINT64_MAX, limits).sources, small);
  EXPECT_TRUE(sources(begun_at(small[1]).value(), limits).sources.empty());
}

TEST_F(PacksTest, TheCheckFindsAMemberWithoutItsObject) {
  turn_on();
  pack({write("a", "first")});
  const std::string key = r.shard.keys().object(kIncarnation, "a");
  const std::string record = r.kv.get(key).value().value();
  kv::Batch batch;
  batch.remove(key);
  ASSERT_TRUE(r.kv.write(batch, kv::Access::kBlocking).ok());
  EXPECT_EQ(check_packs(r.kv, r.shard.keys()).value(), "a waiting or packed body has no owner");
  batch.clear();
  batch.put(key, record);
  ASSERT_TRUE(r.kv.write(batch, kv::Access::kBlocking).ok());
}

}  // namespace
}  // namespace drumlin::shard::test
