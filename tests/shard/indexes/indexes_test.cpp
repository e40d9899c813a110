// Terms against plain comparisons, and indexes that are built while objects change.
#include <gtest/gtest.h>

#include "base/rng.h"
#include "shard/indexes/rows.h"
#include "shard/invariants/check_rows.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

ObjectRecord with_field(const std::string& value) {
  ObjectRecord out;
  out.attributes.user = {{"f", value}};
  return out;
}

TEST(Terms, AgreeWithPlainComparisons) {
  using enum IndexRange::Relation;
  const std::vector<std::string> numbers = {"-1e300", "-2", "-0.5", "-0", "0",
                                            "1e-300", "+2", "2.0",  "10"};
  Rng rng(1);
  for (int i = 0; i < 5000; ++i) {
    const IndexSpec spec{"i", IndexSpec::Source::kMetadata, "f", rng.chance(1, 2),
                         rng.chance(1, 2)};
    const auto draw = [&] {
      std::string text(rng.below(4), ' ');
      for (char& c : text)
        c = "\0\1\xfe\xff"[rng.below(4)];
      return spec.numeric ? numbers[rng.below(numbers.size())] : text;
    };
    const std::string a = draw();
    const std::string b = draw();
    const bool less = spec.numeric ? std::stod(a) < std::stod(b) : a < b;
    const bool more = spec.numeric ? std::stod(a) > std::stod(b) : a > b;
    const std::string entry = *term_of(spec, with_field(a)) + "\xffkey";
    ASSERT_EQ(entry < *term_of(spec, with_field(b)) + "a", spec.descending ? more : less);
    const IndexEntry parts = split_entry(spec, entry).value();
    ASSERT_EQ(parts.key, "\xffkey");
    ASSERT_TRUE(spec.numeric ? parts.number == std::stod(a) : parts.text == a);
    for (const auto& [relation, holds] : {std::pair{kEqual, !less && !more},
                                          {kLess, less},
                                          {kAtMost, !more},
                                          {kGreater, more},
                                          {kAtLeast, !less},
                                          {kBeginsWith, a.starts_with(b)}}) {
      if (spec.numeric && relation == kBeginsWith) continue;
      IndexRange range{spec};
      ASSERT_TRUE(range.narrow(relation, b).ok());
      ASSERT_EQ(range.contains(with_field(a)), holds);
      ASSERT_EQ(entry >= range.first && entry < range.end, holds);
    }
  }
}

TEST(Indexes, AreBuiltAroundWritesAndDroppedCompletely) {
  Replica r;
  r.run(RaiseLevel{kNewestLevel, "a name"});
  r.open_row();
  BuildIndex step{kIncarnation, 0, {}, {}};
  for (const char* const key : {"deleted", "overwritten", "untouched"}) {
    r.run(put(key, "body"));
    step.objects.push_back({key, r.get(key).object->body, "old"});
  }
  const IndexSpec spec{"i", IndexSpec::Source::kJson, "/f"};
  ReopenRow declare{row(kIncarnation, 2)};
  declare.indexes = {spec};
  r.run(declare);
  step.id = read_indexes(r.kv, r.shard.keys(), kIncarnation)->each.at(0).id;
  Put newer = put("overwritten", "body", kIncarnation, 2);
  newer.attributes.terms = {{"/f", "young"}};
  r.run(newer);
  r.run(del("deleted", kIncarnation, 2));
  EXPECT_EQ(r.run(step).code, Code::kOk);
  EXPECT_EQ(r.run(step).code, Code::kAborted);
  ListPartition search{"b", kIncarnation, 2, {}, {}, {}};
  search.search = {{spec}};
  EXPECT_EQ(r.list(search).code, Code::kFailedPrecondition);
  r.run(BuildIndex{kIncarnation, step.id, "untouched", {}});
  std::string found;
  for (const ListedKey& item : r.list(search).items)
    found += split_entry(spec, item.key)->key + "=" + split_entry(spec, item.key)->text + " ";
  EXPECT_EQ(found, "untouched=old overwritten=young ");
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
  EXPECT_TRUE(indexes_to_drop(r.kv, r.shard.keys())->empty());
  r.run(ReopenRow{row(kIncarnation, 3)});
  r.run(indexes_to_drop(r.kv, r.shard.keys())->at(0));
  EXPECT_TRUE(indexes_to_drop(r.kv, r.shard.keys())->empty());
}

}  // namespace
}  // namespace drumlin::shard::test
