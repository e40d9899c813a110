// Prunes: what they keep and free, also beside other processes and when they are killed.
#include "backup/prune.h"

#include <fmt/format.h>
#include <gtest/gtest.h>

#include <array>

#include "backup/header.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "runtime/fan_out.h"
#include "tests/backup/fakes.h"

namespace drumlin::backup {
namespace {

constexpr size_t kSmallPacks = 2000;

// One process's access to the files. After `calls` calls it is killed: the last call may still take
// effect, or leave a temporary file, and all later ones fail.
struct Process final : Medium {
  Process(test::SeededWorld& its_world, test::Files& its_files, uint64_t its_calls = UINT64_MAX)
      : world(its_world), files(its_files), calls(its_calls) {}

  template <typename Call>
  auto call(const std::string& name, Call effect) -> decltype(effect()) {
    if (calls == 0) return Status(Code::kCancelled);
    if (before) before(name);
    if (slow) wait();
    if (calls == 0) return Status(Code::kCancelled);
    const bool last = --calls == 0;
    if (last && world.rng.chance(1, 2)) return Status(Code::kCancelled);
    auto out = effect();
    if (last) return Status(Code::kCancelled);
    if (slow) wait();
    return out;
  }
  void wait() { world.pause(world.rng.duration_between(1us, world.rng.chance(1, 60) ? 2s : 2ms)); }

  Status create(const std::string& name, std::string_view bytes) override {
    return call(name, [&]() -> Status {
      if (read_only) return Status(Code::kPermissionDenied);
      if (files.bytes_under("") + bytes.size() > capacity) return Status(Code::kNoSpace);
      if (calls == 0 && world.rng.chance(1, 2))
        return files.create(name + ".tmp-abcdef", bytes.substr(0, bytes.size() / 2));
      return files.create(name, bytes);
    });
  }
  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    return call(name, [&] { return files.read(name, offset, size); });
  }
  Status replace(const std::string& name, std::string_view bytes) override {
    return call(name, [&] { return files.replace(name, bytes); });
  }
  Status remove(const std::string& name) override {
    return call(name, [&] { return files.remove(name); });
  }
  Result<std::vector<Entry>> list(const std::string& prefix) override {
    return call(prefix, [&] { return files.list(prefix); });
  }

  test::SeededWorld& world;
  test::Files& files;
  uint64_t calls;
  bool slow = false;
  bool read_only = false;
  uint64_t capacity = UINT64_MAX;
  std::function<void(const std::string& name)> before;
};

// A cluster with its backup. All calls need a fiber of `world`.
struct Site {
  explicit Site(uint64_t seed = 1) : world(seed) {}

  void change(int times) {
    for (int i = 0; i < times; ++i) {
      const std::string bucket = world.rng.chance(3, 4) ? "one" : "two";
      const std::string name = fmt::format("key{}", world.rng.below(12));
      const uint64_t what = world.rng.below(100);
      std::string body(world.rng.below(800), '\0');
      world.secure_random(body);
      if (what < 70) {
        cluster.put(bucket, name, body);
      } else if (what < 85) {
        cluster.describe(bucket, name);
      } else if (what < 98) {
        cluster.erase(bucket, name);
      } else {
        cluster.drop("two");
      }
    }
  }
  Result<Manifest> save_to(Medium& medium) {
    SaveOptions options;
    options.key = key;
    options.pack_bytes = kSmallPacks;
    return save(cluster, medium, options);
  }
  void add_cuts(int count, Duration apart = 1s) {
    for (int i = 0; i < count; ++i) {
      world.pause(apart);
      change(8);
      ASSERT_TRUE(save_to(files).ok());
    }
  }
  Result<Pruned> keep(uint64_t last, Medium& medium, std::optional<Duration> within = {},
                      bool dry_run = false) {
    return prune(world, medium, {last, within, dry_run, key, kSmallPacks});
  }
  // Fails the test if the restore succeeds with other content than the cluster had.
  Status restore_cut(Medium& medium, uint64_t cut) {
    test::FakeCluster target(world);
    RestoreOptions options;
    options.cut = cut;
    options.key = key;
    DRUMLIN_ASSIGN(const Restored done, restore(target, medium, options));
    EXPECT_TRUE(target.content == cluster.at_cuts.at(done.time)) << "cut " << done.cut;
    return {};
  }
  Cuts cuts() { return read_cuts(OpenBackup::open(world, files, key)->files()).value(); }
  void expect_all_cuts_restore() {
    const Cuts all = cuts();
    for (uint64_t cut = all.first; cut <= all.last; ++cut) {
      const Status restored = restore_cut(files, cut);
      EXPECT_TRUE(restored.ok()) << "cut " << cut << ": " << restored.to_string();
    }
  }
  // After a prune to the latest cut, the packs are exactly those of its base.
  void expect_no_waste() {
    const auto pruned = keep(1, files);
    ASSERT_TRUE(pruned.ok()) << pruned.status().to_string();
    const Cuts left = cuts();
    const Base base = read_base(OpenBackup::open(world, files, key)->files(), *left.base).value();
    EXPECT_EQ(files.list("packs/")->size(), base.packs.size());
    EXPECT_EQ(files.list("bases/")->size(), 1u);
    for (const StoredFile& cut : list_files(files, FileName::Kind::kCut).value())
      EXPECT_GE(cut.name.number, left.last);
    EXPECT_TRUE(files.list("restore-")->empty());
    expect_all_cuts_restore();
  }

  test::SeededWorld world;
  test::FakeCluster cluster{world};
  test::Files files;
  std::string key;
};

struct Prunes : testing::Test, Site {};

TEST_F(Prunes, KeepWhatEitherRuleKeeps) {
  world.run([&] {
    add_cuts(10, 1h);
    const auto first_kept = [&](uint64_t last, std::optional<Duration> within) {
      return keep(last, files, within, /*dry_run=*/true)->first;
    };
    EXPECT_EQ(first_kept(0, {}), 10u);
    EXPECT_EQ(first_kept(3, {}), 8u);
    EXPECT_EQ(first_kept(99, {}), 1u);
    EXPECT_EQ(first_kept(1, 2h), 8u);
    EXPECT_EQ(first_kept(1, 2h + 1s), 7u);  // the period begins between cuts 7 and 8
    EXPECT_EQ(first_kept(6, 2h), 5u);
    EXPECT_EQ(first_kept(1, parse_period("36500d").value()), 1u);
    world.pause(1000h);
    EXPECT_EQ(first_kept(1, 2h), 8u);
    ASSERT_TRUE(keep(3, files).ok());
    EXPECT_EQ(first_kept(99, {}), 8u);
    EXPECT_TRUE(restore_cut(files, 7).is(Code::kInvalidArgument));
    expect_all_cuts_restore();
  });
}

TEST_F(Prunes, KeepTheMomentsAfterTheFirstCut) {
  world.run([&] {
    add_cuts(3);
    world.pause(1s);
    cluster.put("one", "key1", "before the moment");
    RestoreOptions options;
    options.at = world.clock().wall();
    const test::Content then = cluster.content;
    world.pause(1s);
    cluster.put("one", "key1", "after the moment");
    ASSERT_TRUE(save_to(files).ok() && keep(1, files, 1s).ok());
    EXPECT_EQ(cuts().first, 3u);
    test::FakeCluster target(world);
    ASSERT_TRUE(restore(target, files, options).ok());
    EXPECT_TRUE(target.content == then);
  });
}

TEST_F(Prunes, ADryRunChangesNothingAndPredictsThePrune) {
  world.run([&] {
    for (int round = 0; round < 2; ++round) {
      add_cuts(10);
      const auto before = files.all;
      const Pruned predicted = keep(2, files, {}, /*dry_run=*/true).value();
      EXPECT_TRUE(files.all == before);
      const uint64_t bytes = files.bytes_under("");
      const Pruned done = keep(2, files).value();
      EXPECT_EQ(predicted.removed_cuts, done.removed_cuts);
      EXPECT_EQ(predicted.deleted_files, done.deleted_files);
      EXPECT_EQ(predicted.deleted_bytes, done.deleted_bytes);
      EXPECT_EQ(predicted.written_bytes, done.written_bytes);
      EXPECT_LT(files.bytes_under(""), bytes / 2 + 5000);
      EXPECT_EQ(keep(2, files)->deleted_files, 0u);
    }
  });
}

TEST_F(Prunes, WriteAPartitionOneRangeOfKeysAtATime) {
  world.run([&] {
    for (int i = 0; i < 400; ++i)
      cluster.put("one", fmt::format("key{}", i), std::to_string(i));
    add_cuts(3);
    PruneOptions options{.pack_bytes = kSmallPacks, .versions_at_once = 50};
    ASSERT_TRUE(prune(world, files, options).ok());
    const Manifest base = read_cut(files, cuts(), 3).value();
    for (const SavedPartition& partition : base.find("one")->partitions) {
      for (const Extent& page : partition.pages)
        EXPECT_LE(read_page(files, page)->versions.size(), options.versions_at_once);
    }
    expect_no_waste();
  });
}

TEST_F(Prunes, CopyOnlyPacksThatArePartlyUnneeded) {
  world.run([&] {
    for (int i = 0; i < 20; ++i)
      cluster.put("one", fmt::format("key{}", i), std::string(20'000, 'a'));
    ASSERT_TRUE(save_to(files).ok());
    for (int i = 0; i < 20; i += 2)
      cluster.erase("one", fmt::format("key{}", i));
    world.pause(1s);
    ASSERT_TRUE(save_to(files).ok());
    const Pruned done = keep(1, files).value();
    EXPECT_LT(done.written_bytes, 200'000u / 3);
    EXPECT_LT(files.bytes_under("packs/"), 200'000u * 5 / 4);
    expect_all_cuts_restore();
  });
}

TEST_F(Prunes, LeaveFilesThatTheyCannotProveUnneeded) {
  world.run([&] {
    add_cuts(3);
    const std::string own = files.list("packs/")->front().name;
    const std::vector<std::string> others = {"notes",
                                             "cuts/1",
                                             "cuts/00000001.bak",
                                             "bases/0",
                                             "restore-me",
                                             own + ".tmp-copy",
                                             own + "/x",
                                             "packs/00000000000000aa-000000",  // of no known run
                                             "runs/00000004-00000000000000bb",
                                             "packs/00000000000000bb-000000"};
    for (const std::string& name : others)
      files.all[name] = "x";
    ASSERT_TRUE(keep(1, files).ok());
    for (const std::string& name : others)
      EXPECT_TRUE(files.all.contains(name)) << name;
    add_cuts(1);  // now the run of the marker can never add cut 4
    ASSERT_TRUE(keep(9, files).ok());
    EXPECT_FALSE(files.all.contains(others.back()));
  });
}

TEST_F(Prunes, FreeTheCutsOfReleasesWithoutMarkers) {
  world.run([&] {
    add_cuts(5);
    std::erase_if(files.all, [](const auto& file) { return file.first.starts_with("runs/"); });
    ASSERT_TRUE(keep(5, files).ok());
    EXPECT_EQ(parse_header(files.all["drumlin-backup"])->format, 1u);
    expect_no_waste();
    EXPECT_EQ(parse_header(files.all["drumlin-backup"])->format, 2u);
  });
}

TEST_F(Prunes, ChangeNothingIfAFileIsMissingOrTheDiskIsFull) {
  world.run([&] {
    add_cuts(8);
    const auto good = files.all;
    const auto expect_failure = [&](Medium& medium, Code code) {
      const auto before = files.all;
      EXPECT_TRUE(keep(4, medium).is(code));
      EXPECT_TRUE(files.all == before);
      files.all = good;
    };
    files.all.erase("cuts/00000002");
    expect_failure(files, Code::kCorrupt);
    files.all.erase("cuts/00000006");
    files.all.erase("cuts/00000007");
    expect_failure(files, Code::kCorrupt);
    Process full(world, files);
    full.capacity = files.bytes_under("") + 2 * kSmallPacks;
    expect_failure(full, Code::kNoSpace);
  });
}

TEST_F(Prunes, RemoveTheCutsThatARunHasFoundBroken) {
  world.run([&] {
    add_cuts(6);
    files.all.erase("cuts/00000004");
    files.all.erase("cuts/00000005");
    add_cuts(2);
    EXPECT_TRUE(restore_cut(files, 7).ok());
    ASSERT_TRUE(keep(1, files, 1s).ok());
    EXPECT_EQ(cuts().first, 7u);
    expect_all_cuts_restore();
  });
}

TEST_F(Prunes, ALostBaseIsNoEmptyBackup) {
  world.run([&] {
    add_cuts(5);
    ASSERT_TRUE(keep(1, files).ok());
    files.all.erase(cuts().base->text());
    EXPECT_TRUE(save_to(files).is(Code::kCorrupt));
    EXPECT_TRUE(restore_cut(files, 0).is(Code::kCorrupt));
  });
}

TEST_F(Prunes, WaitForARestoreHoweverLongItTakes) {
  world.run([&] {
    add_cuts(6);
    Process restorer(world, files);
    int refusals = 0;
    restorer.before = [&](const std::string& name) {
      if (!name.starts_with("packs/")) return;
      world.pause(300s);
      EXPECT_TRUE(keep(1, files).is(Code::kAborted));
      ++refusals;
    };
    EXPECT_TRUE(restore_cut(restorer, 5).ok());
    EXPECT_GT(refusals * 300s, 1h);
    expect_no_waste();
  });
}

TEST_F(Prunes, ARestoreThatCannotWriteContinuesFromTheNewBase) {
  world.run([&] {
    add_cuts(6);
    Process restorer(world, files);
    restorer.read_only = true;
    uint64_t kept = 2;
    restorer.before = [&](const std::string& name) {
      if (!name.starts_with("packs/")) return;
      EXPECT_TRUE(keep(kept, files).ok());
    };
    EXPECT_TRUE(restore_cut(restorer, 5).ok());
    kept = 1;
    EXPECT_TRUE(restore_cut(restorer, 5).is(Code::kInvalidArgument));
  });
}

TEST_F(Prunes, ARunIsRefusedIfItsCutWasAddedAndRemovedMeanwhile) {
  world.run([&] {
    add_cuts(1);
    Process late(world, files);
    late.before = [&](const std::string& name) {
      if (!name.starts_with("runs/") || cuts().last > 1) return;
      add_cuts(2);
      EXPECT_TRUE(keep(1, files).ok());
    };
    cluster.put("one", "key1", "late");
    EXPECT_TRUE(save_to(late).is(Code::kAlreadyExists));
    expect_no_waste();
  });
}

// Runs `other` before each call of a prune in turn, always on the same backup.
void at_each_call(Site& site, const std::function<void(Process& pruner)>& other) {
  site.add_cuts(4);
  ASSERT_TRUE(site.keep(3, site.files).ok());
  site.add_cuts(3);
  const auto before = site.files.all;
  for (uint64_t point = 1, calls = 1; point <= calls && !testing::Test::HasFailure(); ++point) {
    SCOPED_TRACE(point);
    site.files.all = before;
    Process pruner(site.world, site.files);
    calls = 0;
    pruner.before = [&](const std::string& /*name*/) {
      if (++calls == point) other(pruner);
    };
    const auto pruned = site.keep(3, pruner);
    EXPECT_TRUE(pruned.ok() || pruned.is(Code::kAborted) || pruned.is(Code::kCancelled))
        << pruned.status().to_string();
    calls += pruned.ok() ? 0u : 1u;
    EXPECT_EQ(site.cuts().last, 7u);
    site.expect_all_cuts_restore();
    EXPECT_TRUE(site.keep(99, site.files).ok());
    site.expect_all_cuts_restore();
    site.expect_no_waste();
  }
}

TEST_F(Prunes, MayBeKilledAtEveryCall) {
  world.run([&] { at_each_call(*this, [](Process& pruner) { pruner.calls = 1; }); });
}

TEST_F(Prunes, MayBeOvertakenAtEveryCall) {
  world.run([&] {
    at_each_call(*this, [&](Process& /*pruner*/) {
      EXPECT_TRUE(keep(world.rng.between(1, 5), files).ok());
    });
  });
}

// The first program stalls at a step, then the second, and they end in the same order. This is
// tried for each pair of steps. Consecutive calls for files of one kind count as one step.
using Program = std::function<void(Process& process)>;
void at_each_pair_of_steps(Site& site, const std::array<Program, 2>& programs) {
  const auto before = site.files.all;
  std::array<int, 2> max = {1, 1};
  for (int first = 1; first <= max[0]; ++first) {
    for (int second = 1; second <= max[1] && !testing::Test::HasFailure(); ++second) {
      SCOPED_TRACE(fmt::format("steps {} and {}", first, second));
      site.files.all = before;
      fan_out(site.world, "process", 2, 2, [&](size_t i) {
        site.world.pause(i == 0 ? 1s : 2s);
        Process process(site.world, site.files);
        int step = 0;
        std::string kind;
        process.before = [&](const std::string& name) {
          if (std::exchange(kind, name.substr(0, 4)) == name.substr(0, 4)) return;
          max[i] = std::max(max[i], ++step);
          if (step == (i == 0 ? first : second)) site.world.pause(10s);
        };
        programs[i](process);
      });
      site.expect_all_cuts_restore();
    }
  }
}

Program pruner_that_keeps(Site& site, uint64_t last) {
  return [&site, last](Process& process) {
    const auto pruned = site.keep(last, process);
    EXPECT_TRUE(pruned.ok() || pruned.is(Code::kAborted)) << pruned.status().to_string();
  };
}

TEST_F(Prunes, TwoMayStallAtAnySteps) {
  world.run([&] {
    add_cuts(4);
    const auto before = files.all;
    at_each_pair_of_steps(*this, {pruner_that_keeps(*this, 1), pruner_that_keeps(*this, 3)});
    files.all = before;
    at_each_pair_of_steps(*this, {pruner_that_keeps(*this, 3), pruner_that_keeps(*this, 1)});
  });
}

TEST_F(Prunes, ARestoreThatHasBegunToCopyEnds) {
  world.run([&] {
    add_cuts(4);
    const Program restorer = [&](Process& process) {
      bool reads_packs = false;
      process.before = [&, stall = process.before](const std::string& name) {
        reads_packs |= name.starts_with("packs/");
        stall(name);
      };
      const Status restored = restore_cut(process, 2);
      EXPECT_EQ(restored.code(), reads_packs ? Code::kOk : Code::kInvalidArgument);
    };
    at_each_pair_of_steps(*this, {pruner_that_keeps(*this, 1), restorer});
  });
}

// Two backups, three prunes, a restore and a check of all files run at once, and are killed.
void run_processes(Site& site, std::map<std::string, int>& seen) {
  Rng& rng = site.world.rng;
  uint64_t latest = 1;  // that a run has reported
  const auto one_process = [&](size_t role) -> Status {
    Process process(site.world, site.files, rng.chance(1, 3) ? rng.between(2, 120) : UINT64_MAX);
    process.slow = true;
    if (role < 2) {
      site.change(6);
      DRUMLIN_ASSIGN(const Manifest cut, site.save_to(process));
      latest = std::max(latest, cut.number);
      return {};
    }
    if (role < 5) return site.keep(rng.between(1, 4), process).status();
    if (role == 5) {
      process.calls = UINT64_MAX;  // the hold of a killed restore would stop all later prunes
      process.read_only = rng.chance(1, 2);
      bool reads_packs = false;
      process.before = [&](const std::string& name) { reads_packs |= name.starts_with("packs/"); };
      const Status restored = site.restore_cut(process, site.cuts().first);
      EXPECT_TRUE(restored.ok() || process.read_only || !reads_packs) << restored.to_string();
      return restored;
    }
    DRUMLIN_ASSIGN(const auto backup, OpenBackup::open(site.world, process, site.key));
    return visit_cuts(backup.files(), true, [](const Manifest& /*cut*/) {});
  };
  const std::vector<std::pair<std::string, Code>> roles = {{"backup", Code::kAlreadyExists},
                                                           {"backup", Code::kAlreadyExists},
                                                           {"prune", Code::kAborted},
                                                           {"prune", Code::kAborted},
                                                           {"prune", Code::kAborted},
                                                           {"restore", Code::kInvalidArgument},
                                                           {"verify", Code::kOk}};
  fan_out(site.world, "process", roles.size(), roles.size(), [&](size_t role) {
    for (int round = 0; round < (role < 2 ? 10 : 3); ++round) {
      site.world.pause(rng.duration_between(1ms, role < 2 ? 3s : 12s));
      const Status done = one_process(role);
      EXPECT_TRUE(done.ok() || done.is(Code::kCancelled) || done.is(roles[role].second))
          << roles[role].first << ": " << done.to_string();
      ++seen[fmt::format("{} {}", roles[role].first, code_name(done.code()))];
      EXPECT_GE(site.cuts().last, latest);
      if (roles[role].first != "prune") continue;
      test::Files snapshot = site.files;
      const Cuts cuts = site.cuts();
      for (const uint64_t cut : {cuts.first, cuts.last})
        EXPECT_TRUE(site.restore_cut(snapshot, cut).ok()) << "cut " << cut;
    }
  });
}

TEST(SeededPrunes, EveryKeptCutRestoresAndNothingElseStays) {
  std::map<std::string, int> seen;
  for (uint64_t seed = 1; seed <= 100 && !HasFailure(); ++seed) {
    // --gtest_shuffle with --gtest_repeat tries other seeds.
    const int shift = GTEST_FLAG_GET(shuffle) ? testing::UnitTest::GetInstance()->random_seed() : 0;
    Site site(seed + 100 * static_cast<uint64_t>(shift));
    SCOPED_TRACE(site.world.rng.seed());
    if (seed % 4 == 0) site.key.assign(32, 'k');
    site.world.run([&] {
      site.add_cuts(1);
      run_processes(site, seen);
      site.expect_all_cuts_restore();
      site.add_cuts(1, 2h);
      site.expect_no_waste();
    });
  }
  for (const char* const outcome : {"backup ok", "backup cancelled", "backup already_exists",
                                    "prune ok", "prune cancelled", "prune aborted", "restore ok"})
    EXPECT_GT(seen[outcome], 10) << outcome;
}

TEST(PrunePeriods, NeedAUnit) {
  EXPECT_EQ(parse_period("90s").value(), 90s);
  EXPECT_EQ(parse_period("15m").value(), 900s);
  EXPECT_EQ(parse_period("36h").value(), 36h);
  EXPECT_EQ(parse_period("30d").value(), 720h);
  for (const char* const bad : {"", "30", "d", "0d", "-1d", "1.5h", "1w", "36501d", "1d2h"})
    EXPECT_TRUE(parse_period(bad).is(Code::kInvalidArgument)) << bad;
}

}  // namespace
}  // namespace drumlin::backup
