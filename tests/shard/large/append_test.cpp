// Append, entry by entry: offsets, and the owners of the bodies that versions share.
#include <gtest/gtest.h>

#include <map>
#include <set>

#include "base/rng.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/body_owners.h"
#include "shard/large/parts.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct AppendTest : testing::Test {
  void open(Versioning versioning) {
    for (uint32_t level = 1; level <= kFirstSettings; ++level)
      r.run(RaiseLevel{level, std::string(kFeatures.at(level))});
    InstallRow install = row();
    install.versioning = versioning;
    ASSERT_EQ(r.run(install).code, Code::kOk);
  }
  void TearDown() override { EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), ""); }

  // At the object's end.
  Append command(uint64_t size = 10) {
    Append out;
    static_cast<Put&>(out) = put("k", {});
    out.large = {r.run(BeginBody{"b", kIncarnation, 1, 2, 3}).version, size, 100, {7}};
    if (const auto object = r.get("k").object) {
      out.offset = object->size;
      out.onto = object->body;
    }
    return out;
  }
  uint64_t append(uint64_t size = 10) {
    const Append sent = command(size);
    EXPECT_EQ(r.run(sent).code, Code::kOk);
    return sent.large.number;
  }
  std::vector<uint64_t> bodies(uint64_t first, uint64_t count) const {
    std::vector<uint64_t> out;
    for (const ObjectPart& part : r.parts_in("k", first, count))
      out.push_back(part.body);
    return out;
  }
  void delete_version(uint64_t id) {
    DeleteIf command;
    static_cast<Delete&>(command) = del("k");
    command.id = id;
    ASSERT_EQ(r.run(command).code, Code::kOk);
  }

  Replica r;
};

using Bodies = std::vector<uint64_t>;

TEST_F(AppendTest, AReaderOfAnEarlierLengthKeepsItsPartsAfterTheDeletion) {
  open(Versioning::kNever);
  r.run(RaiseLevel{kPins, "pins"});
  const uint64_t first = append();
  const BodyId shorter = r.get("k").object->body;
  const uint64_t second = append();
  const BodyId longer = r.get("k").object->body;
  ASSERT_EQ(r.run(del("k")).code, Code::kOk);
  EXPECT_TRUE(r.applied.held_for_readers);
  EXPECT_EQ(r.applied.gone, Bodies());
  r.run(ReleaseHeld{kIncarnation, {longer}});
  EXPECT_EQ(r.applied.gone, Bodies{second});
  EXPECT_EQ(check_rows(r.kv, r.shard.keys()).value(), "");
  r.run(ReleaseHeld{kIncarnation, {shorter}});
  EXPECT_EQ(r.applied.gone, Bodies{first});
}

// Counts the rows that are read.
struct CountingView final : kv::View {
  explicit CountingView(const kv::View& all) : rows(all) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    ++reads;
    return rows.get(key);
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return rows.cursor(lower, upper);
  }
  const kv::View& rows;
  mutable size_t reads = 0;
};

TEST_F(AppendTest, ARangeOfTenThousandAppendsReadsFewRows) {
  constexpr size_t kBeforeTheUpgrade = 20;
  open(Versioning::kNever);
  Rng rng(1);
  Bodies all;
  std::vector<uint64_t> ends;
  while (all.size() < kMaxParts) {
    for (uint32_t level = kPins; all.size() == kBeforeTheUpgrade && level <= kShortcuts; ++level)
      r.run(RaiseLevel{level, std::string(kFeatures.at(level))});
    const uint64_t size = rng.between(1, 4);
    all.push_back(append(size));
    ends.push_back((ends.empty() ? 0 : ends.back()) + size);
  }
  const std::string answer = encode(r.get("k"));
  const auto part_with = [&](uint64_t offset) {
    return all.begin() + (std::ranges::upper_bound(ends, offset) - ends.begin());
  };
  for (uint64_t first = 0; first < ends.back(); first += rng.between(1, 12)) {
    const uint64_t count = std::min(rng.between(1, 9), ends.back() - first);
    const CountingView view(r.kv);
    const auto parts =
        decode_get_object_reply(with_parts(view, r.shard.keys(), answer, first, count).value())
            .value()
            .parts;
    Bodies found;
    uint64_t end = 0;
    for (const ObjectPart& part : parts) {
      end += part.size;
      if (part.body != 0) found.push_back(part.body);
    }
    const auto last = part_with(first + count - 1);
    ASSERT_EQ(found, Bodies(part_with(first), last + 1)) << first << " " << count;
    ASSERT_EQ(end, ends.at(static_cast<size_t>(last - all.begin())));
    ASSERT_LE(view.reads, found.size() + 40 + kBeforeTheUpgrade) << first;
  }
}

TEST_F(AppendTest, AddsAPartAndKeepsTheMetadata) {
  open(Versioning::kNever);
  Append first = command();
  first.attributes.user = {{"colour", "red"}};
  EXPECT_EQ(r.run(first).message, "etag");
  const uint64_t second = append(20);
  EXPECT_TRUE(r.applied.gone.empty());
  const uint64_t third = append(30);
  const ObjectRecord object = r.get("k").object.value();
  EXPECT_EQ(object.size, 60U);
  EXPECT_EQ(object.attributes.user, first.attributes.user);
  EXPECT_TRUE(object.attributes.etag.ends_with("-3"));
  EXPECT_EQ(bodies(0, 60), (Bodies{first.large.number, second, third}));
  EXPECT_EQ(bodies(10, 20), (Bodies{0, second}));
  EXPECT_EQ(r.parts_in("k", 59, 1).front().size, 30U) << "it stands for the earlier parts";
  EXPECT_EQ(owners_of(r.kv, r.shard.keys(), {{first.large.number, true}})->size(), 1U);
  r.run(del("k"));
  EXPECT_EQ(r.applied.gone, (Bodies{third, second, first.large.number}));
}

TEST_F(AppendTest, IsRefusedUnlessTheObjectIsAsSeen) {
  open(Versioning::kNever);
  Append missing = command();
  missing.offset = 5;
  EXPECT_EQ(r.run(missing).code, Code::kNotFound);
  const Append creates = command();
  append();
  EXPECT_EQ(r.run(creates).detail, Detail::kWrongOffset);
  const Append late = command();
  r.run(put("k", "ten  bytes"));
  EXPECT_EQ(r.run(late).detail, Detail::kPartChanged) << "the size is right, and the bytes differ";
  Append conditional = command(20);
  conditional.when.etags = {"another"};
  EXPECT_EQ(r.run(conditional).detail, Detail::kCondition);
  Append dropped = command(20);
  r.run(DropBody{dropped.large.number});
  EXPECT_EQ(r.run(dropped).detail, Detail::kNoBody);
}

TEST_F(AppendTest, ReplacesAnInlineBody) {
  open(Versioning::kNever);
  r.run(put("k", "abc"));
  const uint64_t all = append(13);
  ASSERT_EQ(r.applied.bodies.size(), 1U);
  EXPECT_FALSE(r.applied.bodies.front().put);
  EXPECT_EQ(r.get("k").object->size, 13U);
  EXPECT_EQ(bodies(0, 13), Bodies{all});
}

TEST_F(AppendTest, EndsAtTheLimitOfParts) {
  open(Versioning::kNever);
  for (uint32_t i = 0; i < kMaxParts; ++i)
    append(1);
  EXPECT_EQ(r.run(command(1)).detail, Detail::kTooManyParts);
  EXPECT_EQ(r.parts_in("k", 0, kMaxParts).back().number, kMaxParts);
  r.run(del("k"));
  EXPECT_EQ(r.applied.gone.size(), kMaxParts);
}

// Deleting the latest version uncovers an older one, and the next append continues that.
TEST_F(AppendTest, ABodyGoesWithTheLastVersionThatHasIt) {
  open(Versioning::kEnabled);
  Rng rng(1);
  std::map<uint64_t, Bodies> versions;  // by id
  std::set<uint64_t> stored;
  for (int step = 0; step < 400; ++step) {
    if (versions.empty() || rng.chance(1, 2)) {
      Bodies parts = versions.empty() ? Bodies() : versions.rbegin()->second;
      parts.push_back(append());
      stored.insert(parts.back());
      versions[r.get("k").object->id] = parts;
      ASSERT_EQ(bodies(0, 10 * parts.size()), parts);
    } else {
      const auto victim =
          std::next(versions.begin(), static_cast<ptrdiff_t>(rng.below(versions.size())));
      delete_version(victim->first);
      versions.erase(victim);
    }
    for (const uint64_t body : r.applied.gone)
      ASSERT_EQ(stored.erase(body), 1U);
    std::set<uint64_t> needed;
    for (const auto& [id, parts] : versions)
      needed.insert(parts.begin(), parts.end());
    ASSERT_EQ(stored, needed) << step;
    ASSERT_EQ(check_rows(r.kv, r.shard.keys()).value(), "") << step;
  }
}

}  // namespace
}  // namespace drumlin::shard::test
