#include "router/cut/long_cut.h"
#include <algorithm>
#include <set>
#include "router/ask_shard.h"
#include "runtime/fan_out.h"

namespace drumlin::router {
namespace {

using Positions = std::vector<shard::LogPosition>;

constexpr size_t kPositionsAtOnce = 64;
// A pause is ended as soon as the cut is found. These bound it if this node fails, or a shard
// hangs.
constexpr Duration kShortestPause = 250ms;
constexpr Duration kLongestPause = 2s;
constexpr int kRoundsInPause = 8;

Result<Positions> collect_positions(Runtime& runtime, ShardClient& shards, shard::GetPosition query,
                                    Instant deadline) {
  const auto answers = results_of(runtime, "cut", shards.shards(), kPositionsAtOnce, [&](size_t i) {
    return ask_shard(shards, static_cast<uint32_t>(i), query, deadline);
  });
  Positions out;
  for (const Result<std::string>& answer : answers) {
    DRUMLIN_TRY(answer.status());
    DRUMLIN_ASSIGN(auto position, shard::decode_log_position(*answer));
    out.push_back(std::move(position));
  }
  return out;
}

bool is_cut(const Positions& before, const Positions& now) {
  std::set<txn::TransactionId> committed;
  for (size_t i = 0; i < now.size(); ++i) {
    if (now[i].applied != before[i].applied) return false;
    committed.insert(now[i].decided.begin(), now[i].decided.end());
  }
  for (const shard::LogPosition& position : now) {
    for (const txn::TransactionId& id : position.prepared) {
      if (committed.contains(id)) return false;
    }
  }
  return true;
}

Result<Positions> collect_paused(Runtime& runtime, ShardClient& shards,
                                 const std::function<Status()>& between, Duration pause) {
  const Instant end = after(runtime.clock(), pause);
  // A new leader knows nothing of the pause, so a cut must be consistent without it.
  const auto pause_ms = runtime.buggify("router.cut_without_pause") ? 0 : to_ms(pause);
  DRUMLIN_ASSIGN(Positions before,
                 collect_positions(runtime, shards, {static_cast<uint32_t>(pause_ms)}, end));
  while (runtime.clock().now() < end) {
    DRUMLIN_TRY(between());
    DRUMLIN_ASSIGN(Positions now, collect_positions(runtime, shards, {}, end));
    if (is_cut(before, now)) return now;
    before = std::move(now);
    (void)runtime.sleep_for(1ms);  // for the commands that are in the logs already
  }
  return Status(Code::kUnavailable, "the shards did not stand still for a consistent cut");
}

}  // namespace

Result<Positions> take_cut(Runtime& runtime, ShardClient& shards,
                           const std::function<Status()>& between, Instant deadline) {
  // Writes are not held back unless all shards answer.
  const Instant began = runtime.clock().now();
  DRUMLIN_TRY(collect_positions(runtime, shards, {}, deadline).status());
  DRUMLIN_TRY(between());
  const Duration pause =
      std::clamp(kRoundsInPause * (runtime.clock().now() - began), kShortestPause, kLongestPause);
  auto cut = collect_paused(runtime, shards, between, pause);
  (void)collect_positions(runtime, shards, {0}, after(runtime.clock(), pause));
  return cut;
}

}  // namespace drumlin::router
