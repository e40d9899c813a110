// Versions of objects: what a bucket keeps, and that reads, deletes and lists agree with a model
// that has a plain list for each key.
#include <gtest/gtest.h>

#include <algorithm>
#include <map>

#include "base/rng.h"
#include "base/text/utc.h"
#include "shard/invariants/check_rows.h"
#include "shard/invariants/row_owners.h"
#include "tests/shard/replica.h"

namespace drumlin::shard::test {
namespace {

struct VersionsTest : ::testing::Test {
  void SetUp() override {
    r.run(RaiseLevel{kNewestLevel, "a name"});
    r.open_row();
  }
  void set(Versioning versioning) {
    ++epoch;
    const ReopenRow reopen{{"b", kIncarnation, epoch, false, versioning}};
    ASSERT_EQ(r.run(reopen).code, Code::kOk);
  }
  Reply write(const std::string& key, std::string_view body) {
    return r.run(put(key, body, kIncarnation, epoch));
  }
  Reply remove(const std::string& key) { return r.run(del(key, kIncarnation, epoch)); }
  Reply remove(const std::string& key, uint64_t id) {
    return r.run(DeleteIf{del(key, kIncarnation, epoch), {}, {}, id});
  }
  GetObjectReply get(const std::string& key, std::optional<uint64_t> id = {}) const {
    const Query query = GetObject{"b", kIncarnation, epoch, key, id};
    return decode_get_object_reply(r.shard.query(r.kv, encode_query(query)).value()).value();
  }
  ListPartitionReply list(uint32_t limit, const std::string& after = {},
                          ListPartition::Versions from = {}, bool after_is_prefix = false,
                          const std::string& delimiter = {}) const {
    ListPartition request{"b", kIncarnation, epoch, {}, delimiter, after, after_is_prefix, limit};
    request.versions = from;
    return r.list(request);
  }
  std::string check() const { return check_rows(r.kv, r.shard.keys()).value(); }

  Replica r;
  uint64_t epoch = 1;
};

TEST_F(VersionsTest, AListThatIsCutShortFailsIfThePresentObjectCannotBeRead) {
  set(Versioning::kEnabled);
  for (const char* body : {"1", "2", "3"})
    write("k", body);
  ListPartition request{"b", kIncarnation, epoch, {}, {}, {}, false, 100};
  request.versions = ListPartition::Versions{};
  const auto cut_short = [&] { return r.shard.query(r.kv, encode_query(request), 1); };
  EXPECT_TRUE(cut_short().ok());
  r.kv.bad = r.shard.keys().object(kIncarnation, "k");
  EXPECT_FALSE(cut_short().ok());
}

TEST_F(VersionsTest, ImportedVersionsCountAsReplacedWhenTheyAreRestored) {
  set(Versioning::kEnabled);
  const WallTime now = at(0) + 1000h;
  uint64_t rank = 0;
  for (const auto kind : {Operation::Kind::kPut, Operation::Kind::kPut, Operation::Kind::kDelete}) {
    Operation op{kind, "b", kIncarnation, epoch, "k", {}, {}, {}};
    op.restored = RestoredVersion{++rank, false, {}, /*source_date=*/true};
    op.modified = at(0) + static_cast<int>(rank) * 1h;
    r.run(Batch{{op}, false, {}}, {}, now);
  }
  const ListPartitionReply page = list(100);
  ASSERT_EQ(page.items.size(), 3u);
  EXPECT_EQ(page.items[1].replaced, now) << "by a delete marker";
  EXPECT_EQ(page.items[2].replaced, now) << "by an object";
}

TEST_F(VersionsTest, AListAfterAKeyHasNoneOfItsVersions) {
  set(Versioning::kEnabled);
  for (const char* key : {"a", "a", "a", "a\1", "a\1"})
    write(key, "x");
  for (const std::string& after : {std::string("a"), std::string("a\0z", 3)}) {
    const ListPartitionReply page = list(100, after);
    ASSERT_EQ(page.items.size(), 2u);
    EXPECT_EQ(page.items[0].key, "a\1");
    EXPECT_EQ(page.items[1].key, "a\1");
  }
}

TEST_F(VersionsTest, WritesNameTheirVersionOnlyInBucketsThatHaveVersions) {
  EXPECT_FALSE(write("k", "x").named);
  EXPECT_FALSE(remove("k").named);
  EXPECT_FALSE(get("k").named);
  set(Versioning::kEnabled);
  const Reply made = write("k", "y");
  EXPECT_EQ(made.named, (NamedVersion{made.version, false}));
  EXPECT_EQ(get("k").named, made.named);
  const Reply marker = remove("k");
  EXPECT_EQ(marker.named, (NamedVersion{marker.version, true}));
  set(Versioning::kSuspended);
  EXPECT_EQ(write("k", "z").named, (NamedVersion{0, false}));
}

TEST_F(VersionsTest, ASourceIdLeadsToItsVersionUntilThatIsDeleted) {
  set(Versioning::kEnabled);
  const auto import = [&](const std::string& id) {
    return r.run(PutIf{put("k", "x", kIncarnation, epoch), {}, {}, {at(7), id}});
  };
  const auto find = [&](const std::string& id) {
    const Query query = GetObject{"b", kIncarnation, epoch, "k", {}, {}, id};
    return decode_get_object_reply(r.shard.query(r.kv, encode_query(query)).value())->named;
  };
  const Reply older = import("older");
  DeleteIf marker{del("k", kIncarnation, epoch), {}, {}};
  marker.source = {at(8), "marker"};
  const Reply marked = r.run(marker);
  const Reply newer = import("newer");
  EXPECT_EQ(import("older").detail, Detail::kCondition);
  EXPECT_EQ(get("k").object->modified, at(7));
  EXPECT_EQ(get("k", marked.version).marked, at(8));
  // The present object, a marker, and a version that has become the present object again.
  for (const Reply& each : {newer, marked, older}) {
    const std::string& id = each.named->source_id;
    ASSERT_TRUE(find(id));
    EXPECT_EQ(find(id)->id, each.version);
    EXPECT_EQ(remove("k", each.version).named, each.named);
    EXPECT_FALSE(find(id));
    EXPECT_EQ(check_row_owners(r.kv, r.shard.keys(), std::nullopt).value().find("no owner"),
              std::string::npos);
  }
}

TEST_F(VersionsTest, WhatIsOverwrittenOrDeletedStaysUntilItsVersionIsDeleted) {
  set(Versioning::kEnabled);
  const uint64_t one = write("k", "one").version;
  const uint64_t two = write("k", "two!").version;
  EXPECT_EQ(r.applied.bodies.size(), 1u) << "nothing is dropped";
  const uint64_t marker = remove("k").version;
  EXPECT_TRUE(r.applied.bodies.empty());
  EXPECT_FALSE(get("k").object);
  EXPECT_EQ(get("k").named, (NamedVersion{marker, true}));
  EXPECT_EQ(get("k", one).object->size, 3u);
  EXPECT_EQ(get("k", two).object->size, 4u);
  EXPECT_FALSE(get("k", marker).object);
  EXPECT_TRUE(get("k", marker).marked);
  EXPECT_FALSE(get("k", 999).named);
  EXPECT_EQ(r.run(row_as<CloseRowIfEmpty>(kIncarnation, epoch)).code, Code::kFailedPrecondition);

  EXPECT_EQ(remove("k", marker).named, (NamedVersion{marker, true}));
  EXPECT_EQ(get("k").object->size, 4u) << "what the marker hid is present again";
  remove("k", two);
  ASSERT_EQ(r.applied.bodies.size(), 1u);
  EXPECT_FALSE(r.applied.bodies[0].put);
  EXPECT_EQ(get("k").object->size, 3u);
  remove("k", one);
  EXPECT_FALSE(get("k").named);
  EXPECT_EQ(r.run(row_as<CloseRowIfEmpty>(kIncarnation, epoch)).code, Code::kOk);
}

TEST_F(VersionsTest, ABatchThatWritesAKeyTwiceAddsOneVersion) {
  set(Versioning::kEnabled);
  Batch batch;
  for (const auto kind : {Operation::Kind::kPut, Operation::Kind::kDelete, Operation::Kind::kPut}) {
    Operation& op = batch.operations.emplace_back();
    op.kind = kind;
    op.bucket = "b";
    op.incarnation = kIncarnation;
    op.epoch = epoch;
    op.key = "k";
    op.body = kind == Operation::Kind::kPut ? "x" : "";
  }
  const Reply reply = r.run(batch);
  EXPECT_EQ(reply.results.back().named, (NamedVersion{reply.version, false}));
  EXPECT_EQ(list(10).items.size(), 1u);
  EXPECT_EQ(check(), "");
}

TEST_F(VersionsTest, ThePlaceOfAVersionCountsMarkersButNotTheCurrentVersion) {
  set(Versioning::kEnabled);
  const uint64_t oldest = write("k", "1").version;
  const auto remove_from = [&](uint32_t place) {
    DeleteIf request{del("k", kIncarnation, epoch), {}, {}, oldest};
    request.place = place;
    return r.run(request).code;
  };
  EXPECT_EQ(remove_from(1), Code::kFailedPrecondition);
  remove("k");
  EXPECT_EQ(remove_from(2), Code::kFailedPrecondition);
  write("k", "2");
  EXPECT_EQ(remove_from(3), Code::kFailedPrecondition);
  EXPECT_EQ(remove_from(2), Code::kOk);
}

TEST_F(VersionsTest, TheMetadataOfAKeptVersionIsNotReplacedInPlace) {
  set(Versioning::kEnabled);
  const uint64_t version = write("k", "x").version;
  ReplaceMetadata replace_metadata;
  static_cast<Put&>(replace_metadata) = put("k", "", kIncarnation, epoch);
  replace_metadata.version = version;
  EXPECT_EQ(r.run(replace_metadata).detail, Detail::kKeptVersion);
}

TEST_F(VersionsTest, ALockedVersionStaysUntilItsTimeIsOver) {
  using Mode = ObjectLock::Mode;
  set(Versioning::kEnabled);
  const auto locked_put = [&](Mode mode, bool hold) {
    Put request = put("k", "x", kIncarnation, epoch);
    request.attributes.lock = {mode, at(1000), hold};
    return r.run(request, {}, at(10)).version;
  };
  const auto remove_at = [&](uint64_t id, int64_t date, bool bypasses) {
    return r.run(DeleteIf{del("k", kIncarnation, epoch), {}, {}, id, bypasses}, {}, at(date)).code;
  };
  const auto retain_at = [&](uint64_t id, int64_t date, Mode mode, int64_t until, bool bypasses) {
    const ObjectLock lock{mode, at(until), false};
    return r.run(SetLock{"b", kIncarnation, epoch, "k", id, false, lock, bypasses}, {}, at(date))
        .code;
  };
  const uint64_t governed = locked_put(Mode::kGovernance, false);
  const uint64_t compliant = locked_put(Mode::kCompliance, false);
  const uint64_t held = locked_put(Mode::kNone, true);
  EXPECT_EQ(remove("k").code, Code::kOk) << "a marker removes nothing";

  EXPECT_EQ(remove_at(governed, 20, false), Code::kPermissionDenied);
  EXPECT_EQ(remove_at(compliant, 20, true), Code::kPermissionDenied);
  EXPECT_EQ(remove_at(held, 20, true), Code::kPermissionDenied);
  EXPECT_EQ(retain_at(governed, 30, Mode::kNone, 0, false), Code::kPermissionDenied);
  EXPECT_EQ(retain_at(governed, 30, Mode::kNone, 0, true), Code::kOk);
  EXPECT_EQ(retain_at(compliant, 30, Mode::kCompliance, 999, true), Code::kPermissionDenied);
  EXPECT_EQ(retain_at(compliant, 30, Mode::kCompliance, 2000, false), Code::kOk);
  EXPECT_EQ(remove_at(governed, 40, false), Code::kOk);
  EXPECT_EQ(remove_at(compliant, 1999, true), Code::kPermissionDenied);
  EXPECT_EQ(remove_at(compliant, 2000, false), Code::kOk);
  EXPECT_EQ(remove_at(held, 3000, true), Code::kPermissionDenied);
}

TEST_F(VersionsTest, TheRefusalByALockIsNotStoredForRetries) {
  set(Versioning::kEnabled);
  Put held = put("k", "x", kIncarnation, epoch);
  held.attributes.lock.hold = true;
  const uint64_t id = r.run(held).version;
  const DeleteIf request{del("k", kIncarnation, epoch), {}, {1, 2}, id};
  EXPECT_EQ(r.run(request).detail, Detail::kRetained);
  r.run(SetLock{"b", kIncarnation, epoch, "k", id, true, {}});
  EXPECT_EQ(r.run(request).code, Code::kOk);
}

TEST_F(VersionsTest, NoWriteReplacesALockedNullVersion) {
  Put held = put("k", "x");
  held.attributes.lock.hold = true;
  r.run(held);
  const auto expect_refusals = [&] {
    EXPECT_EQ(write("k", "y").detail, Detail::kRetained);
    EXPECT_EQ(remove("k").detail, Detail::kRetained);
    ReplaceMetadata describe;
    static_cast<Put&>(describe) = put("k", "", kIncarnation, epoch);
    describe.version = get("k").version;
    EXPECT_EQ(r.run(describe).detail, Detail::kRetained);
    Append append;
    static_cast<Put&>(append) = put("k", "", kIncarnation, epoch);
    append.offset = 1;
    append.onto = get("k").object->body;
    append.large = {r.run(BeginBody{"b", kIncarnation, epoch, 2, 3}).version, 2, 10, {1}};
    EXPECT_EQ(r.run(append).detail, Detail::kRetained);
    Batch batch;
    Operation& op = batch.operations.emplace_back();
    op.kind = Operation::Kind::kDelete;
    op.bucket = "b";
    op.incarnation = kIncarnation;
    op.epoch = epoch;
    op.key = "k";
    EXPECT_EQ(r.run(batch).results.at(0).detail, Detail::kRetained);
  };
  expect_refusals();
  set(Versioning::kSuspended);
  expect_refusals();
  set(Versioning::kEnabled);
  ASSERT_EQ(write("k", "z").code, Code::kOk);
  set(Versioning::kSuspended);
  expect_refusals();
  r.run(SetLock{"b", kIncarnation, epoch, "k", 0, true, {}});
  EXPECT_EQ(remove("k").code, Code::kOk);
  EXPECT_EQ(check(), "");
}

TEST_F(VersionsTest, ATimeToLiveDeletesNoLockedVersion) {
  const auto expire = [&](const std::string& key, int64_t seconds) {
    Put held = put(key, "x", kIncarnation, epoch);
    held.attributes.lock.hold = true;
    held.attributes.ttl_ms = 1;
    r.run(held, {}, at(0) + seconds * 1s);
    r.run(ExpireObjects(), {}, at(0) + seconds * 1s + 5ms);
  };
  expire("plain", 1);
  EXPECT_EQ(get("plain").object.value().expires, WallTime());
  set(Versioning::kSuspended);
  expire("suspended", 2);
  EXPECT_FALSE(get("suspended").object.has_value());
  EXPECT_TRUE(get("suspended", 0).object.has_value());
  EXPECT_EQ(check(), "");
}

TEST_F(VersionsTest, ARetentionOfTheBucketIsForObjectsWithoutOne) {
  const Retention days{ObjectLock::Mode::kCompliance, 2};
  ++epoch;
  const ReopenRow reopen{{"b", kIncarnation, epoch, false, Versioning::kEnabled, days}};
  ASSERT_EQ(r.run(reopen).code, Code::kOk);
  r.run(put("k", "x", kIncarnation, epoch), {}, at(7));
  const ObjectLock lock = get("k").object->attributes.lock;
  EXPECT_EQ(lock, (ObjectLock{ObjectLock::Mode::kCompliance, at(7) + 48h, false}));
  EXPECT_EQ(retention_in("Enabled GOVERNANCE 2 Years"),
            (Retention{ObjectLock::Mode::kGovernance, 730, 2}));
  EXPECT_EQ(retention_in("Enabled"), Retention());
}

TEST_F(VersionsTest, ARetentionInYearsFollowsTheCalendar) {
  const auto until = [&](const std::string& years, std::string_view written) {
    ++epoch;
    const Retention retention = retention_in("Enabled COMPLIANCE " + years + " Years");
    const WallTime date = parse_rfc3339(written).value();
    r.run(ReopenRow{{"b", kIncarnation, epoch, false, Versioning::kEnabled, retention}}, {}, date);
    r.run(put("k", "x", kIncarnation, epoch), {}, date);
    return rfc3339(get("k").object.value().attributes.lock.until);
  };
  EXPECT_EQ(until("10", "2027-01-10T12:30:00Z"), "2037-01-10T12:30:00.000Z");
  EXPECT_EQ(until("1", "2028-02-29T23:00:00Z"), "2029-03-01T23:00:00.000Z");
  EXPECT_EQ(until("4", "2028-02-29T23:00:00Z"), "2032-02-29T23:00:00.000Z");
}

// What a client knows of a key: its versions, the latest first.
struct Version {
  uint64_t id = 0;
  std::optional<size_t> size;  // nothing: a marker
  Pairs tags = {};
};
using Model = std::map<std::string, std::vector<Version>>;

void add(std::vector<Version>& versions, const Version& version) {
  if (version.id == 0) std::erase_if(versions, [](const Version& each) { return each.id == 0; });
  versions.insert(versions.begin(), version);
}

struct VersionsModelTest : VersionsTest {
  void step(Rng& rng) {
    const std::string key = keys[rng.below(keys.size())];
    std::vector<Version>& versions = model[key];
    const uint64_t what = rng.below(10);
    const auto some_id = [&] {
      return versions.empty() ? rng.below(3) : versions[rng.below(versions.size())].id;
    };
    if (what < 4) {
      const std::string body(rng.below(30), 'x');
      const Reply reply = write(key, body);
      if (now == Versioning::kNever) versions.clear();
      add(versions, {now == Versioning::kEnabled ? reply.version : 0, body.size()});
    } else if (what < 6) {
      const Reply reply = remove(key);
      if (now == Versioning::kNever) {
        versions.clear();
      } else {
        add(versions, {now == Versioning::kEnabled ? reply.version : 0, std::nullopt});
      }
    } else if (what < 8) {
      const uint64_t id = some_id();
      remove(key, id);
      std::erase_if(versions, [&](const Version& each) { return each.id == id; });
    } else if (what < 9) {
      const uint64_t id = some_id();
      const Pairs tags = {{"t", std::to_string(rng.below(100))}};
      const Reply reply = r.run(SetTags{"b", kIncarnation, epoch, key, tags, id});
      const auto it = std::find_if(versions.begin(), versions.end(),
                                   [&](const Version& each) { return each.id == id; });
      const bool there = it != versions.end() && it->size;
      ASSERT_EQ(reply.code, there ? Code::kOk : Code::kNotFound);
      if (there) it->tags = tags;
    } else if (rng.below(2) == 0) {
      now = rng.below(2) == 0 ? Versioning::kEnabled : Versioning::kSuspended;
      set(now);
    }
  }
  void compare_reads() {
    for (const auto& [key, versions] : model) {
      const bool present = !versions.empty() && versions[0].size;
      const GetObjectReply got = get(key);
      ASSERT_EQ(got.object.has_value(), present) << key;
      if (present) {
        ASSERT_EQ(got.object->size, *versions[0].size);
      }
      if (now != Versioning::kNever && !versions.empty()) {
        ASSERT_EQ(got.named, (NamedVersion{versions[0].id, !present}));
      }
      for (const Version& version : versions) {
        const GetObjectReply one = get(key, version.id);
        ASSERT_EQ(one.object.has_value(), version.size.has_value()) << key << " " << version.id;
        if (!version.size) continue;
        ASSERT_EQ(one.object->size, *version.size);
        ASSERT_EQ(one.object->attributes.tags, version.tags);
      }
    }
  }
  // In pages, as a client that knows only ids, and as a router that knows the ranks.
  void compare_lists(Rng& rng) {
    std::vector<std::pair<std::string, uint64_t>> expected;
    for (const auto& [key, versions] : model) {
      for (const Version& version : versions)
        expected.emplace_back(key, version.id);
    }
    std::vector<std::pair<std::string, uint64_t>> listed;
    std::string after;
    ListPartition::Versions from;
    const bool by_id = rng.below(2) == 0;
    for (bool more = true; more;) {
      const auto limit = static_cast<uint32_t>(rng.between(1, 6));
      const ListPartitionReply page = list(limit, after, from);
      more = page.items.size() == limit;
      for (const ListedKey& item : page.items) {
        ASSERT_EQ(item.of->latest, listed.empty() || listed.back().first != item.key) << item.key;
        listed.emplace_back(item.key, item.of->id);
        after = item.key;
        from = by_id ? ListPartition::Versions{{}, item.of->id}
                     : ListPartition::Versions{item.of->rank, {}};
      }
      ASSERT_LE(listed.size(), expected.size());
    }
    ASSERT_EQ(listed, expected);
  }

  const std::vector<std::string> keys = {"a", "a/b", "a/c", "b"};
  Model model;
  Versioning now = Versioning::kNever;
};

TEST_F(VersionsModelTest, AgreesWithAPlainList) {
  for (uint64_t seed = 1; seed <= 30; ++seed) {
    SCOPED_TRACE(seed);
    r = Replica();
    model.clear();
    now = Versioning::kNever;
    epoch = 1;
    SetUp();
    Rng rng(seed);
    for (int i = 0; i < 60; ++i) {
      step(rng);
      compare_reads();
      compare_lists(rng);
      ASSERT_EQ(check(), "");
      if (HasFatalFailure()) return;
    }
  }
}

TEST_F(VersionsTest, AListResumesAfterAVersionThatHasChangedOrIsDeleted) {
  set(Versioning::kEnabled);
  std::vector<uint64_t> ids;
  for (int i = 0; i < 4; ++i)
    ids.push_back(write("k", "x").version);
  const ListedVersion last = *list(1).items.back().of;
  ASSERT_EQ(last.id, ids[3]);
  const auto rest = [&] {
    std::vector<uint64_t> out;
    for (const ListedKey& item : list(10, "k", {last.rank, {}}).items)
      out.push_back(item.of->id);
    return out;
  };
  const std::vector<uint64_t> others = {ids[2], ids[1], ids[0]};
  EXPECT_EQ(rest(), others);
  const uint64_t later = write("k", "y").version;
  EXPECT_EQ(rest(), others) << "it is no longer the present object";
  remove("k", later);
  remove("k", ids[3]);
  EXPECT_EQ(rest(), others) << "the next one has become the present object";
}

TEST_F(VersionsTest, AMarkerIsTheLatestOnceTheVersionsOfEarlierPagesAreDeleted) {
  set(Versioning::kEnabled);
  write("k", "x");
  const uint64_t older = remove("k").version;
  const uint64_t newer = remove("k").version;
  const ListedVersion last = *list(1).items.back().of;
  ASSERT_EQ(last.id, newer);
  const auto next = [&] { return *list(1, "k", {last.rank, {}}).items.at(0).of; };
  EXPECT_EQ(next().id, older);
  EXPECT_FALSE(next().latest);
  remove("k", newer);
  EXPECT_EQ(next().id, older);
  EXPECT_TRUE(next().latest) << "a client that removes all other versions would uncover the object";
}

TEST_F(VersionsTest, AVersionThatIsPresentAgainIsNotDeletedAsAnOlderOne) {
  set(Versioning::kEnabled);
  const uint64_t old = write("k", "x").version;
  const auto expire_behind = [&](uint64_t rank) {
    DeleteIf expire{del("k", kIncarnation, epoch), {}, {}, old};
    expire.behind = rank;
    return r.run(expire).code;
  };
  const uint64_t marker = remove("k").version;
  remove("k", marker);
  EXPECT_EQ(expire_behind(marker), Code::kFailedPrecondition);
  EXPECT_TRUE(get("k").object.has_value());
  const uint64_t later = write("k", "y").version;
  remove("k");
  EXPECT_EQ(expire_behind(later), Code::kOk);
  EXPECT_FALSE(get("k", old).object.has_value());
}

TEST_F(VersionsTest, AGroupIsListedOnceAndStandsForAllVersionsInIt) {
  set(Versioning::kEnabled);
  for (const char* key : {"a", "a/b", "a/c", "b"}) {
    write(key, "x");
    write(key, "y");
  }
  remove("a/b");
  const auto page = list(10, {}, {}, false, "/");
  std::vector<std::string> names;
  for (const ListedKey& item : page.items)
    names.emplace_back(item.key);
  EXPECT_EQ(names, (std::vector<std::string>{"a", "a", "a/", "b", "b"}));
  EXPECT_EQ(list(10, "a/", {}, true, "/").items.size(), 2u);
}

}  // namespace
}  // namespace drumlin::shard::test
