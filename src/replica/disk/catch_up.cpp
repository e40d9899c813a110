#include "replica/disk/catch_up.h"

#include <algorithm>
#include <utility>

#include "replica/read_state.h"
#include "replica/transport/wire.h"
#include "shard/coding/rows.h"
#include "shard/read_value.h"
#include "shard/tiers/rows.h"

namespace drumlin::replica {
namespace {

constexpr Duration kCatchUpInterval = 1s;
constexpr Duration kTransferPollInterval = 100ms;
constexpr Duration kTransferTimeout = 30s;     // without a part
constexpr uint64_t kRowBytesOfAnObject = 256;  // an estimate, so that empty objects count
constexpr uint64_t kMaxCountedOfABody = 1 << 20;
constexpr uint64_t kShrunkByPart = 64;
constexpr uint64_t kMoreRoomByPart = 8;  // of the reserve
// Other shards get their turn if a snapshot waits for a body that cannot be fetched.
constexpr Duration kLongestTransfer = 120s;

}  // namespace

void CatchUp::run(Cancellation& stop) {
  while (services_.runtime.sleep_for(kCatchUpInterval, &stop).ok()) {
    for (const GroupId id : std::exchange(behind_, {})) {
      if (stop.cancelled() || space_.level() == Space::Level::kPlenty) break;
      if (const auto group = groups_.find(id); group != groups_.end())
        ask_leader(*group->second, stop);
    }
    if (space_.level() == Space::Level::kPlenty) too_large_.clear();
  }
}

bool CatchUp::admit_snapshot(GroupId group, size_t bytes) {
  const bool asked_for = transfer_ && transfer_->group == group;
  if (asked_for) transfer_->last_part = services_.runtime.clock().now();
  if (space_.level() == Space::Level::kPlenty) return true;
  if (!asked_for) {
    fell_behind(group);
    return false;
  }
  transfer_->too_large = transfer_->too_large || !space_.admits_snapshot(bytes);
  if (!transfer_->too_large) space_.took(bytes);
  return !transfer_->too_large;
}

bool CatchUp::keeps_snapshot(GroupId group) const {
  return space_.level() == Space::Level::kPlenty || (transfer_ && transfer_->group == group);
}

Result<ShardSize> CatchUp::size_of(Group& group) {
  const shard::PackTotals packs = group.applier().packs();
  ShardSize size{.copied = packs.waste_bytes()};
  const auto add = [&size](auto /*bucket*/, const shard::BucketRow& row) {
    for (const shard::Usage& usage : {row.usage, row.retained}) {
      if (usage.partial) continue;
      size.capped += std::min(usage.bytes, usage.objects * kMaxCountedOfABody) +
                     usage.objects * kRowBytesOfAnObject;
      size.copied += usage.bytes;
    }
    return Status();
  };
  const auto read = [&](const kv::View& view, const shard::Keys& keys) -> Status {
    DRUMLIN_TRY(shard::each_row<shard::BucketRow>(view, keys.row(""), add));
    const auto add_held = [&](Reader /*key*/, const shard::ObjectRecord& held) -> Status {
      // The version that extends a shared body has counted its bytes.
      DRUMLIN_ASSIGN(const auto shared, view.get(keys.shared(held.body)));
      const uint64_t bytes = shared ? 0 : held.size;
      size.capped += std::min(bytes, kMaxCountedOfABody) + kRowBytesOfAnObject;
      size.copied += bytes;
      return {};
    };
    DRUMLIN_TRY(shard::each_row<shard::ObjectRecord>(view, keys.all_held(), add_held));
    DRUMLIN_ASSIGN(const shard::TierUsages tiers, shard::read_tier_usages(view, keys));
    for (const shard::TierUsage& tier : tiers.each)
      size.copied -= std::min(size.copied, tier.bytes);
    DRUMLIN_ASSIGN(const shard::Stripes stripes, shard::read_stripes(view, keys));
    for (const shard::StripeSet& set : stripes.sets)
      size.copied -= std::min(size.copied, set.bytes);
    return {};
  };
  DRUMLIN_TRY(read_state(services_, group, read));
  size.capped -= std::min(size.capped, packs.member_bytes);
  return size;
}

void CatchUp::ask_leader(Group& group, Cancellation& stop) {
  const Clock& clock = services_.runtime.clock();
  const NodeId leader = group.core().leader();
  if (leader == NodeId() || leader == services_.options.self || !services_.kv.durable()) return;
  if (!group.core().is_voter()) return;
  const Result<ShardSize> own = size_of(group);
  if (!own.ok()) return;
  const uint64_t free_bytes = space_.free_bytes();
  ShardSize size = *own;
  if (space_.copies_on_drives()) size.copied = 0;  // they take no room on this disk
  if (const auto failed = too_large_.find(group.id());
      failed != too_large_.end() &&
      free_bytes <= failed->second.free_bytes + space_.reserve_bytes() / kMoreRoomByPart) {
    size = {std::min(size.capped, failed->second.size.capped),
            std::min(size.copied, failed->second.size.copied)};
  }
  const SnapshotIfSmaller request{
      static_cast<uint32_t>(group.id().value()),
      {size.capped - size.capped / kShrunkByPart, size.copied - size.copied / kShrunkByPart}};
  const auto promise =
      services_.nodes.call(leader, request, after(clock, services_.options.request_timeout));
  if (!promise.ok()) return;
  const LogIndex index = promise->index;
  transfer_ = Transfer{group.id(), clock.now()};
  const Instant limit = after(clock, kLongestTransfer);
  while (group.applied() < index && !transfer_->too_large && clock.now() < limit &&
         clock.now() - transfer_->last_part < kTransferTimeout) {
    if (!services_.runtime.sleep_for(kTransferPollInterval, &stop).ok()) return;
  }
  if (group.applied() >= index) services_.runtime.probe("disk.caught_up_with_deletions");
  if (transfer_->too_large) too_large_[group.id()] = {promise->size, free_bytes};
  transfer_.reset();
  group.snapshots().sweep(keeps_snapshot(group.id()));
}

// The leader sends a snapshot to a follower that needs entries which the log no longer has.
rpc::Reply<SnapshotIfSmaller> CatchUp::answer(NodeId from, const SnapshotIfSmaller& request) {
  const auto found = groups_.find(GroupId(request.shard));
  if (found == groups_.end()) return Status(Code::kInvalidArgument, "no such shard");
  Group& group = *found->second;
  const raft::Raft& core = group.core();
  const auto progress = core.progress().find(from);
  if (core.role() != raft::Role::kLeader || progress == core.progress().end())
    return not_leader({});
  if (progress->second.match >= group.applied())
    return Status(Code::kFailedPrecondition, "the replica is not behind");
  DRUMLIN_ASSIGN(const ShardSize size, size_of(group));
  if (size.capped >= request.below.capped && size.copied >= request.below.copied)
    return Status(Code::kFailedPrecondition, "the shard is not smaller");
  compaction_.drop_applied(group.id());
  return SnapshotIfSmaller::Promise{size, group.applied()};
}

}  // namespace drumlin::replica
