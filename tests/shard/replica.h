// One replica of a shard on a MapKv, driven entry by entry: shared by the tests of shard.
#pragma once

#include <gtest/gtest.h>

#include <string>
#include <utility>
#include <vector>

#include "base/hash/digest.h"
#include "shard/feed/rows.h"
#include "shard/invariants/lock_holders.h"
#include "shard/large/parts.h"
#include "shard/query.h"
#include "shard/shard.h"
#include "tests/support/map_kv.h"

namespace drumlin::shard::test {

inline constexpr uint32_t kShard = 7;
inline constexpr uint64_t kIncarnation = 5;

inline WallTime at(int64_t nanos) {
  return WallTime(Duration(nanos));
}

inline InstallRow row(uint64_t incarnation = kIncarnation, uint64_t epoch = 1) {
  return {"b", incarnation, epoch};
}
template <typename T>
T row_as(uint64_t incarnation = kIncarnation, uint64_t epoch = 1) {
  return T{row(incarnation, epoch)};
}

inline Put put(std::string key, std::string_view body, uint64_t incarnation = kIncarnation,
               uint64_t epoch = 1) {
  Put out;
  out.bucket = "b";
  out.incarnation = incarnation;
  out.epoch = epoch;
  out.key = std::move(key);
  out.attributes.etag = "etag";
  out.body = body;
  return out;
}
inline Delete del(std::string key, uint64_t incarnation = kIncarnation, uint64_t epoch = 1) {
  return {"b", incarnation, epoch, std::move(key)};
}

struct Replica {
  drumlin::test::MapKv kv;
  Shard shard{kShard, 1};
  kv::Batch batch;  // of the last apply
  Applied applied;  // of the last apply; bodies are views into `bytes`
  std::string bytes;
  Term term{1};  // of the next entries

  // Applies the next entry; empty bytes are a no-op.
  void entry(std::string encoded) {
    bytes = std::move(encoded);
    batch.clear();
    auto done = shard.apply(kv, batch, shard.applied() + 1, term, bytes);
    ASSERT_TRUE(done.ok()) << done.status().to_string();
    applied = std::move(*done);
    DRUMLIN_CHECK_OK(kv.write(batch, kv::Access::kBlocking));
    shard.commit_applied();
    // Whatever a test is about; of large states, where it would take long, by state_hash_test.cpp alone.
    if (kv.state().size() < 100) {
      ASSERT_EQ(digest().state, shard.state_hash());
      ASSERT_EQ(shard.compare_with_rows(kv).value(), "");
      ASSERT_EQ(check_lock_holders(kv, shard.keys(), shard.locks()).value(), "");
    }
  }
  Reply apply(const Command& command) {
    entry(encode(command));
    return decode_reply(applied.reply).value();
  }
  template <typename T>
  Reply run(T payload, Session session = {}, WallTime time = {}) {
    return apply(command_of(std::move(payload), session, time));
  }
  // Releases the held bodies that no backup or standby needs, as a leader does without readers.
  void release_held(WallTime time = {}) {
    const auto unneeded = held_to_release(kv, shard.keys(), shard.site(), UINT64_MAX).value();
    for (const ReleaseHeld& each : unneeded)
      run(each, {}, time);
  }
  void open_row(uint64_t incarnation = kIncarnation) {
    ASSERT_EQ(run(row(incarnation)).code, Code::kOk);
  }

  GetObjectReply get(std::string key, uint64_t incarnation = kIncarnation,
                     uint64_t epoch = 1) const {
    const Query query = GetObject{"b", incarnation, epoch, std::move(key)};
    return decode_get_object_reply(shard.query(kv, encode_query(query)).value()).value();
  }
  std::vector<ObjectPart> parts_in(std::string key, uint64_t first, uint64_t count) const {
    const Query query = GetObject{"b", kIncarnation, 1, std::move(key)};
    const std::string answer = shard.query(kv, encode_query(query)).value();
    return decode_get_object_reply(
               shard::with_parts(kv, shard.keys(), answer, first, count).value())
        ->parts;
  }
  ListPartitionReply list(const ListPartition& request) const {
    return decode_list_partition_reply(shard.query(kv, encode_query(Query(request))).value())
        .value();
  }
  std::optional<BucketRecord> bucket(std::string name = "b") const {
    const Query query = GetBucket{std::move(name)};
    return decode_get_bucket_reply(shard.query(kv, encode_query(query)).value()).value().record;
  }
  Digest digest() const { return shard.digest(kv).value(); }
};

}  // namespace drumlin::shard::test
