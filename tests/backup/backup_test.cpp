// Files of a backup, and the choice of changes for a moment. Whole backups are tested by
// tests/clients/sites/backup_test.py and in the simulator.
#include <gtest/gtest.h>

#include "backup/replay.h"
#include "tests/backup/fakes.h"

namespace drumlin::backup {
namespace {

using test::Files;

TEST(BackupFiles, AMissingManifestDoesNotHideLaterCuts) {
  Files files;
  Manifest manifest;
  for (manifest.number = 1; manifest.number <= 20; ++manifest.number) {
    EXPECT_EQ(read_cuts(files)->last, manifest.number - 1);
    EXPECT_TRUE(write_manifest(files, manifest).ok());
    EXPECT_TRUE(write_manifest(files, manifest).is(Code::kAlreadyExists));
  }
  for (uint64_t lost = 1; lost < 20; ++lost) {
    Files others = files;
    others.all.erase(std::next(others.all.begin(), static_cast<std::ptrdiff_t>(lost) - 1));
    EXPECT_EQ(read_cuts(others)->last, 20u);
    EXPECT_TRUE(read_manifest(others, lost).is(Code::kCorrupt));
  }
}

TEST(BackupFiles, EveryFlippedByteIsFound) {
  Files files;
  PackWriter packs(files, 7);
  const Page page{{{{}, {packs.add("one").value(), packs.add("two").value()}}}};
  Manifest manifest;
  manifest.number = 1;
  manifest.buckets.emplace_back().partitions.push_back({{}, {packs.add(page).value()}});
  ASSERT_TRUE(packs.flush().ok() && write_manifest(files, manifest).ok());
  const auto check = [&]() -> Status {
    DRUMLIN_ASSIGN(const Manifest read, read_manifest(files, 1));
    return verify(files, read);
  };
  EXPECT_TRUE(check().ok());
  for (auto& [name, bytes] : files.all) {
    for (char& byte : bytes) {
      byte ^= 1;
      EXPECT_TRUE(check().is(Code::kCorrupt)) << name;
      byte ^= 1;
    }
  }
}

// The version `id` after append number `last`. It lists the parts from `first` on.
SavedVersion appended(uint64_t id, uint32_t first, uint32_t last) {
  const auto body = [](uint64_t append) {
    return shard::BodyId{0, append, shard::BodyKind::kParts};
  };
  SavedVersion out{{Version::What::kObject, "log", {{}, last, last, {}, body(last), id}}, {}};
  if (first > 1) out.version.extends = body(first - 1);
  for (uint32_t part = first; part <= last; ++part) {
    out.version.parts.push_back({part, part, 1, 10, {}});
    out.bytes.push_back({0, 0, part, 1, {}});
  }
  return out;
}

std::vector<std::string> parts_of(Replay replay) {
  std::vector<std::string> out;
  for (const SavedVersion& saved : std::move(replay).take()) {
    std::string& text = out.emplace_back(saved.version.extends ? "+" : "");
    for (const Extent& extent : saved.bytes)
      text += std::to_string(extent.offset);
    if (!saved.version.lost.empty()) text = "lost";
  }
  return out;
}

TEST(ReplayOfAppends, PartsPassToTheNextVersionWhenTheirsIsRemoved) {
  using Texts = std::vector<std::string>;
  Replay replay;
  for (const uint32_t append : {3U, 2U, 1U, 4U})  // a scan has the newest first
    replay.apply(appended(append, append, append));
  EXPECT_EQ(parts_of(replay), (Texts{"1", "+2", "+3", "+4"}));
  replay.apply(appended(2, 1, 2));  // the log has again what the scan has seen
  EXPECT_EQ(parts_of(replay), (Texts{"1", "12", "+3", "+4"}));
  for (const uint32_t append : {3U, 2U}) {
    SavedVersion removal = appended(append, 1, 1);
    removal.version.what = Version::What::kRemoved;
    replay.apply(removal);
  }
  EXPECT_EQ(parts_of(replay), (Texts{"1", "1234"}));
  for (const uint32_t append : {5U, 6U})  // versioning is suspended
    replay.apply(appended(0, append, append));
  EXPECT_EQ(parts_of(replay), (Texts{"1", "1234", "+56"}));
  replay.apply(appended(9, 9, 9));
  EXPECT_EQ(parts_of(replay).back(), "lost") << "it must not be restored without its beginning";
}

TEST(PointInTime, IncludesWholeTransactionsAndEarlierChangesOfTheirKeys) {
  const auto change = [](const char* key, uint64_t serial, Duration time, const char* batch) {
    return Version{Version::What::kObject, key, {}, {}, {}, WallTime(time), serial, batch};
  };
  // The shard of "c" has a clock that is behind.
  const std::vector<Version> changes = {
      change("a", 1, 11s, "first"), change("b", 2, 11s, "first"), change("b", 3, 12s, "second"),
      change("c", 1, 9s, "second"), change("a", 4, 13s, "third"), change("d", 1, 11s, "other")};
  PointInTime moment{WallTime(10s)};
  for (size_t round = 0; round < changes.size(); ++round) {
    for (const Version& each : changes)
      moment.extend("b", each);
  }
  for (const Version& each : changes) {
    EXPECT_FALSE(moment.extend("b", each));
    EXPECT_EQ(moment.includes("b", each), each.batch == "first" || each.batch == "second")
        << each.batch;
  }
}

}  // namespace
}  // namespace drumlin::backup
