// The hash of a shard's state that each apply keeps up to date, against the one over all rows.
#include "shard/state_hash.h"

#include "base/rng.h"
#include "tests/shard/replica.h"
#include "tests/support/property.h"

namespace drumlin::shard::test {
namespace {

constexpr const char* kSecret = "0123456789abcdef";

// All that a log may hold, over few names, so that rows are made, written over and removed, some by one entry.
class Drawer {
 public:
  explicit Drawer(uint64_t seed) : rng_(seed) {}

  std::string next() {
    if (rng_.chance(1, 20)) return {};
    if (rng_.chance(1, 30)) now_ += Outcomes::kKeep / 2;
    now_ += Duration(rng_.below(1000));
    if (rng_.chance(1, 30)) now_ -= std::min(now_, 2 * LogTime::kTolerated);
    Session session;
    if (rng_.chance(3, 4)) {
      if (rng_.chance(1, 40)) ++boot_;
      session = {1 + rng_.below(2), boot_, ++number_ - rng_.below(3), number_ - rng_.below(8)};
    }
    return encode(command_of(payload(), session, WallTime(now_)));
  }

 private:
  std::string name() { return std::string(1, static_cast<char>('a' + rng_.below(3))); }
  RequestDigest request() { return {rng_.below(2), rng_.below(30)}; }
  InstallRow any_row() {
    const uint64_t incarnation = kIncarnation + rng_.below(2);
    const uint64_t epoch = 1 + rng_.below(2);
    return row(incarnation, epoch);
  }

  Payload payload() {
    static const std::string kBody(70, 'x');
    const std::string_view body = std::string_view(kBody).substr(rng_.below(70));
    const Put some = put(name(), body);
    PutIf put_if;
    static_cast<Put&>(put_if) = some;
    put_if.when.absent = rng_.chance(1, 2);
    put_if.request = request();
    DeleteIf delete_if;
    static_cast<Delete&>(delete_if) = del(name());
    delete_if.request = request();
    const std::array<Payload, 33> all = {
        some,
        some,
        put_if,
        put_if,
        del(name()),
        delete_if,
        any_row(),
        CloseRowIfEmpty{any_row()},
        ReopenRow{any_row()},
        RemoveRow{any_row()},
        CreateBucket{name(), 4, rng_.below(40), 3},
        ActivateBucket{name(), 1 + rng_.below(60)},
        BeginDelete{name()},
        DecideDelete{name(), 1 + rng_.below(60), 1, rng_.chance(1, 2)},
        FinishRemove{name(), 1 + rng_.below(60)},
        CreateUser{name()},
        CreateUser{name()},
        DeleteUser{name()},
        SetUserState{name(), UserState::kDisabled},
        CreateKey{name(), "K" + name(), kSecret},
        DeleteKey{"K" + name()},
        PutPolicy{name(), "text"},
        DeletePolicy{name()},
        CreateGroup{name()},
        PutEntity{{EntityKind::kGroup, name()}, rng_.chance(1, 2)},
        AttachPolicy{name(), name(), rng_.chance(1, 2), rng_.chance(3, 4)},
        JoinGroup{name(), name(), rng_.chance(3, 4)},
        CreateTenant{name()},
        DeleteTenant{name()},
        SetQuota{name(), rng_.chance(1, 2), {1000}},
        CreateGroup{"a/" + name()},
        Audit{rng_.below(9), rng_.below(9)},
        CorrectTime{}};
    return all[rng_.below(all.size())];
  }

  Rng rng_;
  Duration now_{};
  uint64_t boot_ = 1;
  uint64_t number_ = 10;
};

TEST(StateHash, IsThatOfTheRowsWhateverIsApplied) {
  drumlin::test::hold([](uint64_t seed) {
    Drawer drawer(seed);
    auto replica = std::make_unique<Replica>();
    replica->open_row();
    for (int i = 0; i < 120; ++i) {
      replica->entry(drawer.next());
      RC_ASSERT(replica->digest().state == replica->shard.state_hash());
      if (i % 50 != 49) continue;
      auto reborn =
          std::make_unique<Replica>();  // what it knew of its rows is what it reads of them
      reborn->kv.state() = replica->kv.state();
      RC_ASSERT(reborn->shard.load(reborn->kv).ok());
      RC_ASSERT(reborn->shard.state_hash() == replica->shard.state_hash());
      replica = std::move(reborn);
    }
  });
}

TEST(StateHash, ManyRowsThatGoAtOnce) {
  Replica r;
  r.open_row();
  for (uint64_t n = 1; n <= 300; ++n)
    r.run(del("z"), {1, 1, n, 0});
  r.run(del("z"), {1, 2, 1, 0});
  EXPECT_EQ(r.digest().state, r.shard.state_hash());
}

TEST(StateHash, IsTheSameInEveryGeneration) {
  const std::string value = "v";
  EXPECT_EQ(row_hash(Keys(1, 1).row("b"), value), row_hash(Keys(1, 2).row("b"), value));
  EXPECT_NE(row_hash(Keys(1, 1).row("b"), value), row_hash(Keys(1, 1).row("c"), value));
}

// As the simulator does it.
TEST(StateHash, WhatIsInTheBatchBeforehandIsPartOfTheState) {
  Replica sound;
  Replica spoiled;
  const std::string entry = encode(command_of(row()));
  sound.entry(entry);
  spoiled.batch.put(Keys(kShard, 1).all() + "\x7f", "stray");
  ASSERT_TRUE(spoiled.shard.apply(spoiled.kv, spoiled.batch, LogIndex(1), Term(1), entry).ok());
  DRUMLIN_CHECK_OK(spoiled.kv.write(spoiled.batch, kv::Access::kBlocking));
  spoiled.shard.commit_applied();
  EXPECT_NE(spoiled.shard.state_hash(), sound.shard.state_hash());
  EXPECT_EQ(spoiled.shard.state_hash(), spoiled.digest().state);
}

}  // namespace
}  // namespace drumlin::shard::test
