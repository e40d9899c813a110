#include "sim/plan/plan_limits.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "sim/plan/draw_history.h"
#include "sim/plan/draw_packs.h"
#include "sim/plan/draw_sites.h"

namespace drumlin::sim {
namespace {

bool within(int64_t n, int64_t low, int64_t high) {
  return n >= low && n <= high;
}

bool has_sane_numbers(const Plan& plan, const Fault& fault) {
  constexpr int64_t kDay = 86'400'000;
  const int64_t min = fault.kind == FaultKind::kClock ? -kDay : 0;
  const int64_t max_d = fault.kind == FaultKind::kDriveError
                            ? static_cast<int64_t>(DriveErrorForm::kNoDescriptors)
                            : kDay;
  const int64_t max_c =
      fault.kind == FaultKind::kReadError ? static_cast<int64_t>(ReadErrorForm::kForbidden) : kDay;
  return fault.at_ms <= plan.duration_ms && within(fault.b, min, kDay) &&
         within(fault.c, min, max_c) && within(fault.d, 0, max_d);
}

bool is_storage_choice(const Fault& fault) {
  if (fault.kind == FaultKind::kPacking) return fault.b <= 1 && fault.c <= 2;
  return fault.b % 2 == 0 && fault.b != 6 && fault.b <= 8 && fault.c <= 1;
}

bool sane(const Plan& plan, const Fault& fault) {
  const auto node = [&](int64_t n) { return n >= 1 && n <= plan.nodes; };
  if (!has_sane_numbers(plan, fault)) return false;
  switch (fault.kind) {
    case FaultKind::kClock:
      return node(fault.a) && within(fault.c, -100'000, 100'000);
    case FaultKind::kSlowDisk:
    case FaultKind::kClog:
      return node(fault.a) && fault.b >= 1;
    case FaultKind::kCrash:
    case FaultKind::kPower:
    case FaultKind::kPowerAll:
    case FaultKind::kStop:
    case FaultKind::kUpgrade:
    case FaultKind::kRestart:
    case FaultKind::kPause:
    case FaultKind::kSlowCpu:
    case FaultKind::kReadError:
    case FaultKind::kWriteError:
    case FaultKind::kSyncError:
    case FaultKind::kFull:
    case FaultKind::kDrivesFull:
    case FaultKind::kRecreate:
    case FaultKind::kStall:
    case FaultKind::kImage:
    case FaultKind::kRollback:
    case FaultKind::kReplace:
    case FaultKind::kNewDisk:
    case FaultKind::kCutClients:
    case FaultKind::kRefuse:
    case FaultKind::kDrain:
    case FaultKind::kResume:
    case FaultKind::kReplicas:
      return node(fault.a);
    case FaultKind::kDriveDies:
    case FaultKind::kDriveError:
    case FaultKind::kDriveStall:
    case FaultKind::kDriveFull:
    case FaultKind::kUnmount:
    case FaultKind::kSwapDrives:
    case FaultKind::kDriveRollback:
    case FaultKind::kAddDrive:
    case FaultKind::kRemoveDrive:
      return node(fault.a) && within(fault.b, 1, kMaxDrives) && plan.kv != KvEngine::kMemory;
    case FaultKind::kReaddress:
      return plan.names == 0 && fault.a >= 1 && fault.a < (1u << plan.nodes) && fault.c <= 1;
    case FaultKind::kDisplace:
      return plan.names == 0 && node(fault.a) && node(fault.b) && fault.b > plan.founders() &&
             fault.a < fault.b;
    case FaultKind::kStoreStall:
    case FaultKind::kStoreError:
      return node(fault.a) && fault.c <= 1 && plan.kv != KvEngine::kMemory;
    case FaultKind::kNodeOff:
    case FaultKind::kLoseNode:
    case FaultKind::kFirewall:
    case FaultKind::kDeleteFiles:
      return node(fault.a) && plan.oracle != 0 && fault.c <= 1000;
    case FaultKind::kRot:
      return node(fault.a) && fault.d <= static_cast<int64_t>(RotForm::kForbid);
    case FaultKind::kRotFiles:
      return node(fault.a) && fault.c <= 1000;
    case FaultKind::kCoding:
    case FaultKind::kPacking:
      return node(fault.a) && is_storage_choice(fault);
    case FaultKind::kJoin:
      return node(fault.a) && fault.a > plan.founders();
    case FaultKind::kMoveReplica:
      return node(fault.a) && node(fault.b) && fault.c < plan.shards;
    case FaultKind::kNameLost:
      return plan.names != 0 && node(fault.a) && fault.c <= 1;
    case FaultKind::kNameSlow:
    case FaultKind::kMove:
      return plan.names != 0 && node(fault.a);
    case FaultKind::kPartition:
    case FaultKind::kOneWay:
      return fault.a >= 1 && fault.a < (1u << plan.nodes) - 1;
    case FaultKind::kCut:
      return node(fault.a) && node(fault.b) && fault.a != fault.b;
    case FaultKind::kHalfOpen:
      return node(fault.a) && (fault.b == 0 || (node(fault.b) && fault.a != fault.b));
    case FaultKind::kSlowLink:
      return node(fault.a) && (fault.b == 0 || (node(fault.b) && fault.a != fault.b));
    case FaultKind::kHoldMessages:
      return node(fault.a) && fault.b < kHeldRaft + 100;
    case FaultKind::kKillAll:
    case FaultKind::kChangeSecret:
      return node(fault.a);
    case FaultKind::kReset:
    case FaultKind::kCorrupt:
      return fault.a <= 1'000'000;
    case FaultKind::kPartialIo:
      return fault.a <= 1024;
    case FaultKind::kDiverge:
      return node(fault.a) && fault.b < plan.shards && plan.audit_ms != 0;
    case FaultKind::kHeal:
    case FaultKind::kLatency:
      return true;
  }
  return false;
}

bool sane(const Plan& plan, const Aim& aim) {
  constexpr std::array kKinds = {FaultKind::kCrash,  FaultKind::kPower,     FaultKind::kPause,
                                 FaultKind::kStall,  FaultKind::kPartition, FaultKind::kOneWay,
                                 FaultKind::kKillAll};
  constexpr uint32_t kHour = 3'600'000;
  return aim.shard < plan.shards && aim.every >= 1 && aim.after_ms <= kHour &&
         aim.lasts_ms <= kHour && aim.b >= 0 && aim.b <= kHour &&
         std::find(kKinds.begin(), kKinds.end(), aim.kind) != kKinds.end();
}

bool sane(const HoldRule& hold) {
  constexpr uint32_t kHour = 3'600'000;
  return hold.percent <= 100 && hold.every_ms <= kHour && hold.longest_ms >= 1 &&
         hold.longest_ms <= kHour;
}

bool has_sane_hardware(const Plan& plan) {
  const auto is_sane = [&plan](const NodeSetup& setup) {
    return setup.node >= 1 && setup.node <= plan.nodes && setup.drives <= kMaxDrives &&
           (setup.drives == 0 || plan.drives > 0) && (setup.zone == 0 || plan.zones > 0) &&
           (setup.host != 0) == plan.has_hosts();
  };
  return plan.full_node <= plan.nodes && plan.fill_kib <= (1u << 20) &&
         (plan.fill_kib == 0 || plan.kv != KvEngine::kMemory) &&
         std::ranges::all_of(plan.setups, is_sane);
}

Status check_site_limits(const Plan& plan) {
  const bool numbers = within(plan.cut_ms, 100, 10'000) && plan.link_ms <= 10'000 &&
                       (plan.feed_bytes == 0 || plan.feed_bytes >= 4096) && plan.remotes <= 1 &&
                       plan.gaps <= plan.remotes;
  if (!numbers) return {Code::kInvalidArgument, "a number for sites or remotes is out of range"};
  if (const std::string why = why_not_with_sites(plan); !why.empty())
    return {Code::kInvalidArgument, why};
  return plan.standby.empty() ? Status() : check_limits(standby_of(plan)).with_context("standby");
}

}  // namespace

Status check_limits(const Plan& plan) {
  const auto refuse = [](std::string why) {
    return Status(Code::kInvalidArgument, std::move(why));
  };
  if (plan.oracle == 0 && plan.lost_objects + plan.lost_disks + plan.old_disk != 0)
    return refuse("lost_objects, lost_disks and old_disk need \"oracle 1\"");
  if (plan.pack_drill != 0 && !suits_pack_drill(plan)) {
    return refuse(
        "pack_drill needs a packing fault, \"kv segment\" without compression, and a plan without "
        "sites, a history, older_levels, buckets_per_user, dead_drives or a survivor");
  }
  if (!plan.history.empty() && !suits_history(plan))
    return refuse("a history needs an unchanged cluster with sound disks, and no data drives");
  const bool numbers =
      plan.nodes >= 1 && plan.nodes <= 16 && plan.shards >= 1 && plan.shards <= 512 &&
      plan.buckets >= 1 && plan.buckets <= 1000 && plan.clients >= 1 && plan.clients <= 200 &&
      plan.wal_segment_kib >= 1 && plan.wal_segment_kib <= (1u << 20) &&
      plan.wal_grow_kib <= (1u << 20) && plan.wal_spares <= 100 && plan.write_once_percent <= 100 &&
      plan.append_kib >= 1 && plan.append_kib <= (32u << 10) && plan.log_cache_kib <= (1u << 20) &&
      plan.inflight_messages >= 1 && plan.early <= 1 && plan.wal_queue_kib >= 16 &&
      plan.wal_queue_kib <= (1u << 20) && plan.kv_buffer_kib >= 1 &&
      plan.kv_buffer_kib <= (1u << 20) && plan.kv_cache_kib <= (1u << 20) &&
      plan.inline_bytes < (8u << 20) && plan.chunk_bytes >= 1024 &&
      plan.chunk_bytes <= (2u << 20) && plan.kv_flush_kib >= 1 && plan.reserve_kib >= 1 &&
      plan.reserve_kib <= (1u << 20) && plan.compression < kCompressions &&
      (plan.kv == KvEngine::kMemory || plan.reserve_kib >= 2 * plan.kv_buffer_kib) &&
      plan.buggify <= 100 && plan.schedules <= 1'000'000 && plan.site_schedules <= 1000 &&
      plan.remote_schedules <= 1000 && plan.host_schedules <= 1000 && plan.client_skew_s <= 600 &&
      plan.odd_keys <= 1 && plan.oracle <= 1 && plan.final_repair <= 1 - plan.oracle &&
      plan.lost_objects <= 10 * plan.oracle && plan.lost_disks <= 16 * plan.oracle &&
      plan.old_disk <= plan.oracle && plan.budget <= 1 && plan.tight <= 1 && plan.reactors >= 1 &&
      plan.reactors <= kMaxReactors && plan.slow_clients <= plan.clients &&
      plan.transfers <= 10'000 && plan.revisions <= 10'000 && plan.curator_steps <= 500 &&
      plan.comeback <= 1 && plan.damaged_bits <= 100 && plan.damaged_log <= 3 &&
      (plan.survivor == 0 || (plan.survivor <= plan.nodes && plan.nodes <= 3)) && plan.names <= 1 &&
      plan.users <= 16 && plan.ledger_steps <= 500 && plan.model_steps <= 10'000 &&
      plan.operator_steps <= 10'000 && plan.tenant_steps <= 10'000 && plan.serial_steps <= 10'000 &&
      plan.reactions <= 10'000 && plan.key_steps <= 10'000 && plan.appenders <= 32 &&
      plan.races <= 500 && plan.listed_milliseconds <= 1 && plan.core < (1u << plan.nodes) &&
      plan.old_nodes < (1u << plan.nodes) && plan.joiners < plan.nodes && plan.peer_tls <= 1 &&
      plan.drives <= kMaxDrives && (plan.drives == 0 || plan.kv != KvEngine::kMemory) &&
      plan.coding_age_ms >= 1 && plan.fragment_check_ms >= 1 && plan.pack_from_bytes >= 1 &&
      plan.pack_bodies >= 1 && plan.pack_bodies <= 1024 && plan.pack_drill <= 2 &&
      (plan.buckets_per_user == 0 || plan.buckets_per_user >= plan.own_buckets());
  for (uint32_t node = 1; node <= plan.nodes && numbers && plan.has_hosts(); ++node) {
    if (plan.setup_of(node).host == 0)
      return refuse(
          fmt::format("node {} needs a setup line with a host, as others have one", node));
  }
  if (!has_sane_hardware(plan) || !numbers) return refuse("a number of the plan is out of range");
  const auto op = std::ranges::find_if_not(plan.ops, [&](const Op& each) {
    return each.client < plan.clients && each.node >= 1 && each.node <= plan.nodes &&
           each.number < (8u << 20) && each.bucket < plan.buckets + plan.churn_buckets() &&
           each.key < kKeysPerBucket &&
           (each.kind < OpKind::kIntrude || plan.users > (each.kind == OpKind::kIntrude ? 1u : 0u));
  });
  if (op != plan.ops.end())
    return refuse(fmt::format("a number of op {} is out of range", op - plan.ops.begin() + 1));
  if (!std::ranges::all_of(plan.aims, [&](const Aim& aim) { return sane(plan, aim); }))
    return refuse("a number of an aim is out of range");
  if (!std::ranges::all_of(plan.holds, [](const HoldRule& hold) { return sane(hold); }))
    return refuse("a number of a hold is out of range");
  for (const Fault& fault : plan.faults) {
    if (sane(plan, fault)) continue;
    return refuse(fmt::format(
        "the fault {} at {} ms has a number out of range, or needs a setting such as \"oracle 1\"",
        word_of(fault.kind), fault.at_ms));
  }
  return check_site_limits(plan);
}

}  // namespace drumlin::sim
