#include "replica/packs/packer.h"

#include <algorithm>
#include <utility>

namespace drumlin::replica {
namespace {

constexpr Duration kPackerTick = 500ms;
constexpr Duration kPressedPackerTick = 100ms;
constexpr size_t kPackingWorkers = 4;
constexpr uint64_t kWaitingPartOfDrive = 8;  // that bodies may take while they wait for others
// The space of packed bodies is free only after a flush and a compaction.
constexpr Duration kRoomExpectedFor = 15s;

}  // namespace

Packer::Packer(Services& services, const Groups& groups, Requests& requests, const Space& space,
               const DiskHealth& health, FindLost find_lost, Cancellation& stop)
    : services_(services),
      groups_(groups),
      parts_{services,
             requests,
             space,
             health,
             stop,
             services.observer.metrics.counter("drumlin_packs_packed_bytes_total",
                                               "Bytes of small bodies that this node has packed"),
             services.observer.metrics.counter(
                 "drumlin_packs_repacked_bytes_total",
                 "Bytes that this node has copied from older packs into new ones")},
      find_lost_(std::move(find_lost)),
      queued_(services.runtime.scheduler(), services.runtime.clock()) {}

void Packer::start() {
  services_.runtime.spawn("packer ticks", [this] { run_ticks(); });
}

void Packer::run_ticks() {
  for (;;) {
    const bool hurries = waiting_shards_ > 0 && is_pressed();
    const Duration pause = hurries ? kPressedPackerTick : kPackerTick;
    if (!services_.runtime.sleep_for(pause, &parts_.stop).ok()) return;
    tick();
  }
}

bool Packer::is_pressed() const {
  const Space& space = parts_.space;
  return space.copies_on_drives() && space.free_bytes() < space.total_bytes() / 2;
}

ShardPacker::Conditions Packer::conditions_of(GroupId id) const {
  ShardPacker::Conditions out{shards_.at(id).history.aged(), std::nullopt,
                              find_lost_(static_cast<uint32_t>(id.value()))};
  if (parts_.health.lacks_room_for_small_bodies(*groups_.at(id))) {
    out.pressed_bytes = 1;
  } else if (is_pressed() || services_.runtime.buggify("packs.pressed")) {
    const uint64_t share =
        parts_.space.total_bytes() / kWaitingPartOfDrive / std::max<uint64_t>(waiting_shards_, 1);
    // Only a small drive gets smaller packs, since those are copied again when they are merged.
    out.pressed_bytes = std::min(share, services_.options.packs.min_bytes);
  }
  return out;
}

// Other nodes pack for the shards that this one follows, so only the rows show their progress.
void Packer::watch_progress(const shard::PackTotals& totals) {
  const PackingPolicy& policy = services_.cluster.packing();
  const Space& space = parts_.space;
  const bool has_begun = std::exchange(last_changes_, policy.changes) != policy.changes;
  const bool has_packed = totals.waiting_bytes < std::exchange(last_totals_, totals).waiting_bytes;
  const bool will_pack = totals.waiting_bodies > 0 && !space.runs_low();
  if (!space.copies_on_drives() || space.drives_are_full()) {
    services_.room_expected_until = {};
  } else if (!policy.on || has_begun || has_packed || will_pack) {
    // Also while packing is off, so that the time is set at the moment when it is turned on.
    services_.room_expected_until = after(services_.runtime.clock(), kRoomExpectedFor);
  }
}

// Followers keep the history too, so that a new leader need not wait for bodies to age again.
void Packer::tick() {
  const Instant now = services_.runtime.clock().now();
  const bool is_chosen = services_.cluster.packing().changes != 0;
  PackingReport here;
  waiting_shards_ = 0;
  for (const auto& [id, group] : groups_) {
    const Applier& applier = group->applier();
    const shard::PackTotals totals = applier.packs();
    if (!is_chosen && totals.min_body_bytes == 0) continue;
    here.add(totals);
    waiting_shards_ += totals.waiting_bodies > 0 ? 1 : 0;
    Shard& shard = shards_[id];
    shard.history.note(now, group->applied(), services_.options.coding_age);
    if (shard.packer != nullptr && !shard.packer->leads()) shard.packer.reset();
    const raft::Raft& core = group->core();
    if (shard.packer == nullptr && core.role() == raft::Role::kLeader &&
        applier.applied_term() == core.term() && applier.level() >= shard::kPacks) {
      shard.packer = std::make_shared<ShardPacker>(parts_, *group);
    }
  }
  watch_progress(here.totals);
  for (auto& [id, shard] : shards_) {
    if (shard.packer == nullptr || shard.busy || !shard.packer->has_work(conditions_of(id)))
      continue;
    shard.busy = true;
    queue_.push_back(id);
  }
  if (queue_.empty()) return;
  for (size_t i = 0; i < kPackingWorkers && !has_workers_; ++i)
    services_.runtime.spawn("packer", [this] { work(); });
  has_workers_ = true;
  queued_.notify_all();
}

void Packer::work() {
  while (!parts_.stop.cancelled()) {
    if (queue_.empty()) {
      (void)queued_.wait(kNever, &parts_.stop);
      continue;
    }
    const GroupId id = queue_.front();
    queue_.pop_front();
    Shard& shard = shards_.at(id);
    const std::shared_ptr<ShardPacker> packer = shard.packer;
    const ShardPacker::Conditions conditions = conditions_of(id);
    const bool has_work = packer != nullptr && packer->has_work(conditions);
    if (has_work) packer->step(conditions);
    shard.busy = has_work && packer->has_work(conditions);
    if (shard.busy) queue_.push_back(id);
  }
}

PackingReport Packer::report() const {
  PackingReport out;
  for (const auto& [id, shard] : shards_) {
    if (shard.packer != nullptr && shard.packer->leads()) out.add(shard.packer->report());
  }
  return out;
}

PackingBlockage Packer::oldest_blockage() const {
  PackingBlockage out;
  for (const auto& [id, shard] : shards_) {
    if (shard.packer != nullptr && shard.packer->leads() &&
        shard.packer->blockage().since < out.since)
      out = shard.packer->blockage();
  }
  return out;
}

}  // namespace drumlin::replica
