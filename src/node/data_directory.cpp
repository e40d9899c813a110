#include "node/data_directory.h"

#include <algorithm>

#include "replica/disk/open_groups.h"

namespace drumlin::node {
namespace {

// For damage of a kv whose data no other node may have.
Status with_salvage_remedy(const Status& damage) {
  return damage.with_suffix(
      ". This node may have the last copy of its data, and has deleted nothing: run `drumlin admin "
      "salvage`");
}

}  // namespace

// As replica::has_last_copy().
bool DataDirectory::has_last_copy() const {
  return registry_.has_sole_copies() || (superblock != nullptr && superblock->get().others_lack);
}

void DataDirectory::change_superblock(const std::function<void(wal::Superblock&)>& change) {
  const Status written = superblock->change(change);
  if (!written.ok()) runtime_.halt("the superblock cannot be written: " + written.to_string());
}

Status DataDirectory::note_damaged_kv() {
  return superblock->change([](wal::Superblock& block) { block.kv_damaged = true; });
}

// Sets a damaged kv aside, and begins an empty one for the log and the other replicas to fill. Not
// without other replicas, unless the disk has never voted, as after an interrupted first start.
Status DataDirectory::open_or_rebuild_kv() {
  const bool known = superblock != nullptr && superblock->get().kv_damaged && !has_last_copy();
  Status opened = known ? Status(Code::kCorrupt, "damaged") : open_kv(false);
  if (!opened.is(Code::kCorrupt)) return opened;
  if (superblock == nullptr && hard_states->changes() == 0) return open_kv(true);
  if (superblock == nullptr) return opened;
  if (has_last_copy()) return with_salvage_remedy(opened);
  observer_.log.error("node", "the key-value store is damaged: setting it aside and rebuilding it",
                      {{"why", known ? "an earlier run has found it so" : opened.message()}});
  runtime_.probe("node.kv_begun_anew");
  DRUMLIN_TRY(note_damaged_kv());
  DRUMLIN_TRY(open_kv(true));
  return superblock->change([](wal::Superblock& block) { block.kv_damaged = false; });
}

Status DataDirectory::open_kv(bool set_aside) {
  const uint64_t boot = superblock == nullptr ? 1 : superblock->get().boot_counter + 1;
  DRUMLIN_ASSIGN(static_cast<Storage&>(*this),
                 open_storage(runtime_, observer_.metrics, config_, hooks_, set_aside, boot));
  return {};
}

// The kv knows the last applied entry of each shard, after which its log must continue.
Result<replica::RecoveredLogs> DataDirectory::known_logs(const replica::Voters& voters) {
  std::map<GroupId, replica::RecoveredLogs::Base> bases;
  Status read;
  runtime_.offload([&] {
    for (const auto& [group, founders] : voters) {
      const auto base = replica::Applier::base(*kv, static_cast<uint32_t>(group.value()));
      read = base.status();
      if (!read.ok()) return;
      bases.emplace(group, *base);
    }
  });
  DRUMLIN_TRY(read);
  // Keeps entries in memory for followers that are slightly behind.
  return replica::RecoveredLogs(bases,
                                config_.members.size() == 1 ? 0 : config_.limits.log_cache_bytes);
}

// The torn tail, which is removed right after this, may have held acknowledged entries. They are
// recorded as lost if the shard has other replicas.
Status DataDirectory::note_torn_end(const wal::Hole& hole, const replica::Voters& voters) {
  return superblock->change([&](wal::Superblock& block) {
    for (const auto& [group, founders] : voters) {
      const bool alone = registry_.get().shards[group.value()].holders == raft::Nodes{config_.id};
      if (alone) continue;
      if (!replica::has_taken_part(*hard_states, group, founders, config_.id)) continue;
      block.add_loss(group, {block.boot_counter + 1, wal::Loss::Cause::kTornTail, Term(),
                             LogIndex(), hole.file + " at offset " + std::to_string(hole.offset)});
    }
  });
}

// The log did not wait for its syncs, and the node was not stopped in order: each shard may lack
// the entries that this node acknowledged last.
Status DataDirectory::note_lost_end(const replica::Voters& voters) {
  observer_.log.warn("wal", "the last run did not stop in order: the end of its log may be lost",
                     {{"storage.sync", "was not always"}});
  wal::Hole everywhere;
  everywhere.file = "the end of the log";
  return note_torn_end(everywhere, voters);
}

// A power cut explains neither a torn write after an orderly stop, nor a kv that is ahead of a
// synced log. Such damage may have taken the last entries of any shard, even without a torn write.
Status DataDirectory::judge_end_of_log(const InitialDisk& found, const replica::Voters& voters,
                                       const replica::RecoveredLogs& logs, bool was_torn) {
  const bool was_synced = !found.block.loose || found.block.clean;
  end_is_damaged_ = (was_torn && found.block.clean) || (was_synced && logs.any_is_too_short());
  if (!end_is_damaged_) return {};
  observer_.log.warn("wal", "the end of the log is damaged: it lacks writes that were synced", {});
  wal::Hole everywhere;
  everywhere.file = "the end of the log";
  return was_torn ? Status() : note_torn_end(everywhere, voters);
}

Status DataDirectory::open_log(const InitialDisk& found, const replica::Voters& voters,
                               replica::RecoveredLogs& logs, Cancellation& stop) {
  wal::Wal::Options options;
  options.segment_bytes = config_.wal_segment_bytes;
  options.grow_bytes = config_.wal_grow_bytes;
  options.spare_files = config_.wal_spare_files;
  options.sync = *wal::sync_policy(config_.wal_sync);
  // Under another policy few entries are synced when they are applied, and each would keep a file.
  if (config_.kv_engine == "segment" && config_.compression == "none" &&
      options.sync == wal::SyncPolicy::kAlways) {
    options.lend_bytes = config_.write_once_bytes;
    options.lend_percent = config_.write_once_percent;
  }
  options.direct_io = config_.direct_io;
  options.sync_interval = config_.wal_sync_interval;
  options.gather = std::chrono::microseconds(config_.wal_gather_us);
  options.queue_bytes = config_.limits.wal_queue_bytes;
  options.epoch = found.block.boot_counter + 1;
  options.must_exist = !found.fresh;
  if (found.block.all_applied) logs.trust_kv();
  const Instant began = runtime_.clock().now();
  const auto visit = [&](const wal::Record& record, const wal::Location&) -> Status {
    if (found.fresh) {
      return {Code::kCorrupt, "there is a log, but no superblock: refusing to start as a new node"};
    }
    if (stop.cancelled()) return {Code::kCancelled, "stopped while reading the log"};
    if ((logs.records() + 1) % 1'000'000 == 0) {
      observer_.log.info("wal", "reading the log", {{"records", logs.records() + 1}});
    }
    return logs.visit(record);
  };
  bool was_torn = false;
  const auto hole = [&](const wal::Hole& lost, const wal::Wal::Reread& reread) -> Status {
    if (found.fresh) return {Code::kCorrupt, "there is a damaged log, but no superblock"};
    was_torn = lost.torn;
    return lost.torn ? note_torn_end(lost, voters) : logs.hole(lost, reread);
  };
  DRUMLIN_ASSIGN(wal, wal::Wal::open(runtime_, observer_, options, visit, hole));
  if (!has_last_copy()) logs.allow_lost_marks();
  DRUMLIN_TRY(logs.finish());
  DRUMLIN_TRY(judge_end_of_log(found, voters, logs, was_torn));
  observer_.log.info("wal", "log read",
                     {{"records", logs.records()},
                      {"bytes", wal->bytes_appended()},
                      {"ms", to_ms(runtime_.clock().now() - began)}});
  return {};
}

Status DataDirectory::open_drives() {
  if (!kv->durable()) return {};
  drives::DriveSet::Options options{config_.drives, config_.id.value(),
                                    superblock->get().incarnation, config_.reserve_bytes,
                                    [this] { return has_last_copy(); }};
  options.direct_io = config_.direct_io;
  options.max_partial_files = config_.limits.partial_files;
  auto opened = drives::DriveSet::open(runtime_, observer_, std::move(options));
  if (!opened.ok()) return opened.status().with_context("drives");
  drives = std::move(*opened);
  files = std::make_unique<drives::BodyFiles>(runtime_, observer_, *drives);
  return {};
}

Result<replica::RecoveredLogs> DataDirectory::open(const InitialDisk& found,
                                                   const replica::Voters& voters,
                                                   Cancellation& stop) {
  if (!found.fresh) {
    DRUMLIN_ASSIGN(superblock, wal::SuperblockStore::open(runtime_, observer_));
  }
  wal::HardStateStore::Options slots;
  slots.must_exist = !found.fresh;
  DRUMLIN_ASSIGN(hard_states, wal::HardStateStore::open(runtime_, observer_, slots,
                                                        static_cast<uint32_t>(voters.size())));
  DRUMLIN_TRY(open_or_rebuild_kv());
  auto known = known_logs(voters);
  if (known.is(Code::kCorrupt) && !kv->upkeep().damage().ok() && !has_last_copy()) {
    DRUMLIN_TRY(note_damaged_kv());
    kv.reset();
    DRUMLIN_TRY(open_or_rebuild_kv());
    known = known_logs(voters);
  }
  if (known.is(Code::kCorrupt) && has_last_copy()) return with_salvage_remedy(known.status());
  DRUMLIN_ASSIGN(replica::RecoveredLogs logs, std::move(known));
  // It is not known whether only the process died, or unsynced writes were lost too. A disk that
  // the cluster has not admitted yet has acknowledged nothing.
  const bool end_lost = found.block.loose && !found.block.clean && found.block.admitted;
  if (end_lost) DRUMLIN_TRY(note_lost_end(voters));
  DRUMLIN_TRY(open_log(found, voters, logs, stop));
  DRUMLIN_TRY(enter_disk(runtime_, observer_, config_, found, superblock));
  if (hooks_.identified) DRUMLIN_TRY(hooks_.identified(config_));
  DRUMLIN_TRY(open_drives());
  return logs;
}

Status DataDirectory::explain(const Status& failure) {
  if (has_last_copy()) return failure.is(Code::kCorrupt) ? with_salvage_remedy(failure) : failure;
  if (!kv->upkeep().damage().ok()) DRUMLIN_TRY(note_damaged_kv());
  return failure;
}

}  // namespace drumlin::node
