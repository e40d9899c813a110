// The rows of a pack after each kind of them was lost on all replicas.
#include <gtest/gtest.h>

#include "salvage/reconcile.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/codec.h"
#include "shard/packs/rows.h"

namespace drumlin::salvage {
namespace {

using shard::Keys;

// A pack of three bodies of ten bytes, the first of which is deleted.
struct SalvagedPack : testing::Test {
  static constexpr uint64_t kIncarnation = 3;
  static constexpr uint64_t kPack = uint64_t{20} << 16U;

  SalvagedPack() {
    rows.state.applied = LogIndex(30);
    rows.put(rows.keys.row("b"), shard::BucketRow{kIncarnation});
    rows.put(rows.keys.packing(), shard::Packing{4});
    rows.put(rows.keys.large_body(kPack), body);
    rows.put(rows.keys.pack_contents(kPack),
             shard::PackContents{{{{10, 0}, 10, 100}, {{11, 0}, 10, 111}, {{12, 0}, 10, 122}}});
    rows.put(rows.keys.pack_use(kPack), shard::PackUse{30, 2, 20, 25, 25});
    for (const uint64_t index : {11U, 12U}) {
      shard::ObjectRecord object;
      object.size = 10;
      object.body = {1, index, shard::BodyKind::kInline, 0};
      rows.put(rows.keys.object(kIncarnation, std::to_string(index)), object);
      rows.put(rows.keys.pack_member(index, 0), place_of(index));
    }
  }
  static shard::PackMember place_of(uint64_t index) {
    return {kPack, 16, (index - 10) * 10, 10, static_cast<uint32_t>(100 + ((index - 10) * 11))};
  }
  void salvage(bool has_file) {
    const auto describe = [&](uint64_t number, uint64_t /*size*/, bool /*sealed*/) {
      return has_file && number == kPack ? std::optional(body) : std::nullopt;
    };
    ASSERT_TRUE(reconcile(merged, describe, losses).ok());
    EXPECT_EQ(shard::check_rows(rows.view(), rows.keys).value(), "");
    EXPECT_EQ(rows.state.packs, shard::count_packs(rows.view(), rows.keys).value());
  }
  std::optional<shard::PackMember> member(uint64_t index) {
    return shard::read_member(rows.view(), rows.keys, {index, 0}).value();
  }

  const shard::LargeBody body{kPack, 30, 16, {1, 2}};
  Merged merged{1};
  ShardRows& rows = merged.rows;
  Losses losses;
};

TEST_F(SalvagedPack, SurvivesTheLossOfAnyOneKindOfRow) {
  using Row = Keys::PackRow;
  for (const std::string& lost :
       {rows.keys.packing(), rows.keys.packs(Row::kMember), rows.keys.packs(Row::kContents),
        rows.keys.packs(Row::kUse), rows.keys.large_bodies()}) {
    rows.clear(lost);
    salvage(/*has_file=*/true);
    EXPECT_EQ(member(11), place_of(11));
    EXPECT_EQ(member(12), place_of(12));
    EXPECT_EQ(rows.state.packs.waste_bytes(), 10U);
    EXPECT_TRUE(rows.state.packs.covers(10));
  }
}

TEST_F(SalvagedPack, LosesTheMembersOfLostObjects) {
  rows.remove(rows.keys.object(kIncarnation, "11"));
  salvage(/*has_file=*/true);
  EXPECT_FALSE(member(11));
  EXPECT_EQ(member(12), place_of(12));
  rows.remove(rows.keys.object(kIncarnation, "12"));
  salvage(/*has_file=*/true);
  EXPECT_FALSE(rows.has(rows.keys.large_body(kPack)));
}

TEST_F(SalvagedPack, LeavesItsBodiesToTheSearchOfTheLogIfItCannotBeDescribed) {
  rows.clear(rows.keys.large_bodies());
  salvage(/*has_file=*/false);
  EXPECT_FALSE(member(11));
  EXPECT_EQ(rows.state.packs.waiting_bodies, 2U);
}

}  // namespace
}  // namespace drumlin::salvage
