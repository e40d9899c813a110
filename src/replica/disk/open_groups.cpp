#include "replica/disk/open_groups.h"

#include <algorithm>

#include "replica/disk/space.h"

namespace drumlin::replica {
namespace {

constexpr size_t kRepairBatchBytes = 128u << 20;

raft::LossKind kind_of_loss(wal::Loss::Cause cause) {
  using Cause = wal::Loss::Cause;
  if (cause == Cause::kTornTail) return raft::LossKind::kPossible;
  const bool by_command = cause == Cause::kNewDisk || cause == Cause::kGivenUp;
  return by_command ? raft::LossKind::kAccepted : raft::LossKind::kCertain;
}

class OpeningGroups {
 public:
  OpeningGroups(Services& services, Loop& loop, const Voters& voters)
      : services_(services), loop_(loop), voters_(voters) {}

  Result<Groups> run(RecoveredLogs& recovered) {
    std::map<GroupId, std::unique_ptr<Applier>> appliers;
    DRUMLIN_TRY(open_appliers(appliers));
    std::map<GroupId, RecoveredLog> logs;
    for (const auto& [id, voters] : voters_)
      logs.emplace(id, recovered.take(id));
    for (auto& [id, log] : logs) {
      count_lost_end(id, *appliers.at(id), log);
      const bool has_entries = log.log.last_index() != LogIndex() || log.known_index != LogIndex();
      log.lost =
          log.lost && (has_entries || has_taken_part(services_.hard_states, id, voters_.at(id),
                                                     services_.options.self));
    }
    DRUMLIN_TRY(check_room(logs));
    DRUMLIN_TRY(record_losses(logs));
    DRUMLIN_TRY(record_new_beginnings(logs));
    Groups out;
    for (const auto& [id, voters] : voters_) {
      DRUMLIN_ASSIGN(auto group, open(id, std::move(appliers.at(id)), std::move(logs.at(id).log)));
      out.emplace(id, std::move(group));
    }
    DRUMLIN_TRY(store_bounds(out));
    return out;
  }

 private:
  Status open_appliers(std::map<GroupId, std::unique_ptr<Applier>>& out);
  void count_lost_end(GroupId id, const Applier& applier, RecoveredLog& log) const;
  Status check_room(const std::map<GroupId, RecoveredLog>& logs) const;
  Status record_losses(const std::map<GroupId, RecoveredLog>& logs);
  Status record_new_beginnings(const std::map<GroupId, RecoveredLog>& logs);
  Status store_bounds(const Groups& groups);
  Status write_durably(std::vector<wal::Record> records);
  raft::Damage damage_of(GroupId id) const;
  Result<std::unique_ptr<Group>> open(GroupId id, std::unique_ptr<Applier> applier, raft::Log log);
  Status adopt_snapshot(GroupId id, const Applier& applier, raft::Log& log);
  Status adopt_state(GroupId id, const Applier& applier, raft::Log& log);
  Status begin_log_at(GroupId id, const RecoveredLogs::Base& base, raft::Log& log);
  Status check_state(GroupId id, const Applier& applier, const raft::Log& log) const;
  raft::Membership founders_of(GroupId id) const;
  raft::Membership members_of(GroupId id, const raft::Log& log) const;
  Status reset_members(GroupId id, raft::Log& log);
  raft::Raft::Config config_of(GroupId id) const;

  Services& services_;
  Loop& loop_;
  const Voters& voters_;
};

Status OpeningGroups::open_appliers(std::map<GroupId, std::unique_ptr<Applier>>& out) {
  Status opened;
  services_.runtime.offload([&] {
    for (const auto& [id, voters] : voters_) {
      auto applier = Applier::open(services_, static_cast<uint32_t>(id.value()));
      opened = applier.status();
      if (!opened.ok()) return;
      out.emplace(id, std::move(*applier));
    }
  });
  return opened;
}

// Only durable entries are applied. So if the kv is ahead of the log, what looked like a torn tail
// was damage, and the loss is certain. No loss is on record if no other replica can restore it.
void OpeningGroups::count_lost_end(GroupId id, const Applier& applier, RecoveredLog& log) const {
  const bool is_damaged =
      log.is_too_short && !log.begins_anew && !services_.options.log_may_be_short;
  if (!is_damaged || damage_of(id).mark == 0) return;
  log.log.reset(applier.applied(), applier.applied_term(), applier.loaded_members());
  log.lost = true;
  log.where = "the end of the log";
}

// The entries before a hole are written again, and may not fit into the reserve. They are not
// dropped to save space, because the other replicas may have lost them, too.
Status OpeningGroups::check_room(const std::map<GroupId, RecoveredLog>& logs) const {
  uint64_t bytes = 0;
  for (const auto& [id, log] : logs) {
    for (const raft::Entry& entry : log.again)
      bytes += entry.data.size();
  }
  if (bytes == 0) return {};
  return check_room_at_start(services_, bytes)
      .with_context("the log is damaged, and its intact entries must be written again");
}

// Writes the superblock before the log, because the changed log no longer shows the loss.
Status OpeningGroups::record_losses(const std::map<GroupId, RecoveredLog>& logs) {
  const bool any =
      std::any_of(logs.begin(), logs.end(), [](const auto& entry) { return entry.second.lost; });
  if (!any) return {};
  DRUMLIN_TRY(services_.superblock.change([&](wal::Superblock& block) {
    for (const auto& [id, log] : logs) {
      if (!log.lost) continue;
      block.add_loss(id, {block.boot_counter, wal::Loss::Cause::kHole, log.known_term,
                          log.known_index, log.where});
    }
  }));
  std::vector<wal::Record> records;
  for (const auto& [id, log] : logs) {
    if (!log.lost) continue;
    services_.runtime.probe("replica.entries_lost");
    services_.observer.log.error(
        "raft",
        services_.cluster.placement_of(id).holders.size() == 1
            ? "log entries lost, and the shard has no other replica; the shard is stopped"
            : "log entries lost; they will be restored from other replicas",
        {{"shard", id},
         {"where", log.where},
         {"has_up_to", log.log.last_index()},
         {"had_up_to", log.known_index}});
    records.push_back(restart_of(id, log.log));
    for (const raft::Entry& entry : log.again)
      records.push_back(record_of(id, entry));
  }
  return write_durably(std::move(records));
}

Status OpeningGroups::record_new_beginnings(const std::map<GroupId, RecoveredLog>& logs) {
  std::vector<wal::Record> records;
  for (const auto& [id, log] : logs) {
    if (log.begins_anew) records.push_back(restart_of(id, log.log));
  }
  return write_durably(std::move(records));
}

// Otherwise a replica that a leader has restored just before a crash would be in doubt again.
Status OpeningGroups::store_bounds(const Groups& groups) {
  const auto is_stored = [this](const auto& each) {
    return each.second->core().damage() == damage_of(each.first);
  };
  if (std::ranges::all_of(groups, is_stored)) return {};
  return services_.superblock.change([&](wal::Superblock& block) {
    for (const auto& [id, group] : groups)
      store_bound(block, id, group->core().damage());
  });
}

// A batch is written atomically, but its size is limited. So a group's records are split only if
// they exceed one batch; a crash in between then loses further entries, as the superblock allows.
Status OpeningGroups::write_durably(std::vector<wal::Record> records) {
  const size_t limit = services_.runtime.buggify("replica.small_repair_batches", kRepairBatchBytes,
                                                 size_t{1}, size_t{10'000});
  for (auto next = records.begin(); next != records.end();) {
    auto end = next;
    for (size_t bytes = 0; bytes < limit && end != records.end(); ++end)
      bytes += end->data.size();
    if (end != records.end() && end->group != next->group) {
      end = std::find_if(next, end, [&](const auto& record) { return record.group == end->group; });
    }
    std::vector<wal::Record> batch(std::make_move_iterator(next), std::make_move_iterator(end));
    DRUMLIN_TRY(services_.wal.wait_durable(services_.wal.append(std::move(batch)), kNever));
    next = end;
  }
  return {};
}

raft::Damage OpeningGroups::damage_of(GroupId id) const {
  const auto& losses = services_.superblock.get().losses;
  const auto loss = losses.find(id);
  if (loss == losses.end()) return {};
  return {loss->second.mark, kind_of_loss(loss->second.cause), loss->second.known_term,
          loss->second.known_index};
}

Result<std::unique_ptr<Group>> OpeningGroups::open(GroupId id, std::unique_ptr<Applier> applier,
                                                   raft::Log log) {
  DRUMLIN_TRY(adopt_snapshot(id, *applier, log));
  if (services_.options.log_may_be_short) DRUMLIN_TRY(adopt_state(id, *applier, log));
  DRUMLIN_TRY(check_state(id, *applier, log));
  // Entries that a restart record has invalidated would keep their files for ever.
  services_.wal.cut(id,
                    log.start() == log.last_index() ? services_.wal.last_index(id) : log.start());
  if (services_.options.reset_members) DRUMLIN_TRY(reset_members(id, log));
  const raft::Membership members = members_of(id, log);
  const NodeId self = services_.options.self;
  const bool votes = members.votes(self) && members.disk_of(self) == services_.options.disk;
  const bool state_lost = applier->applied() < log.start();
  raft::Raft::Config config = config_of(id);
  const auto slot = services_.hard_states.get(id);
  const raft::Damage damage = damage_of(id);
  if (services_.watch != nullptr) {
    services_.watch->recovered(id, {slot.term, slot.vote}, log, damage);
  }
  const LogIndex committed = std::max(applier->applied(), log.start());
  auto core = std::make_unique<raft::Raft>(std::move(config), raft::HardState{slot.term, slot.vote},
                                           std::move(log), committed, damage);
  if (state_lost && votes) {
    services_.runtime.probe("replica.state_lost");
    services_.observer.log.error(
        "raft", "shard state lost; it will be restored from other replicas", {{"shard", id}});
  }
  // A new replica is filled by a snapshot, not by the shard's whole history.
  if (state_lost || (!votes && applier->applied() == LogIndex())) core->set_state_lost(true);
  return std::make_unique<Group>(services_, loop_, id, std::move(core), std::move(applier));
}

Status OpeningGroups::check_state(GroupId id, const Applier& applier, const raft::Log& log) const {
  const std::string applied = "shard " + id.to_string() +
                              ": the key-value store has applied entry " +
                              applier.applied().to_string() + ", but the log ";
  if (applier.applied() > log.last_index()) {
    return {Code::kCorrupt, applied + "ends at " + log.last_index().to_string()};
  }
  if (applier.applied() < log.start() &&
      members_of(id, log).all() == raft::Nodes{services_.options.self}) {
    return {Code::kCorrupt, applied + "begins after entry " + log.start().to_string()};
  }
  return {};
}

raft::Membership OpeningGroups::founders_of(GroupId id) const {
  return {{voters_.at(id).begin(), voters_.at(id).end()}, {}, {}};
}

raft::Membership OpeningGroups::members_of(GroupId id, const raft::Log& log) const {
  const auto* const entry = log.membership_at(log.last_index());
  return entry == nullptr ? founders_of(id) : entry->members;
}

// The entry has a term of its own, as no leader has made it.
Status OpeningGroups::reset_members(GroupId id, raft::Log& log) {
  raft::Membership alone{{services_.options.self}, {}, {}};
  alone.set_disk(services_.options.self, services_.options.disk);
  if (members_of(id, log) == alone) return {};
  const Term term = std::max(services_.hard_states.get(id).term, log.last_term()) + 1;
  const raft::Entry entry{term, log.last_index() + 1, raft::EntryKind::kMembership,
                          Blob(alone.encode())};
  log.append(entry);
  if (services_.watch != nullptr) services_.watch->appended(id, {&entry, 1});
  return write_durably({record_of(id, entry)});
}

raft::Raft::Config OpeningGroups::config_of(GroupId id) const {
  const Options& options = services_.options;
  raft::Raft::Config config;
  config.self = options.self;
  config.voters = voters_.at(id);
  config.heartbeat_ticks = options.heartbeat_ticks;
  config.election_ticks_min = options.election_ticks_min;
  config.election_ticks_max = options.election_ticks_max;
  config.max_append_bytes = options.append_bytes;
  config.max_inflight_bytes = options.append_inflight_bytes;
  config.max_inflight_messages = options.append_inflight_messages;
  config.max_uncommitted_bytes = options.uncommitted_bytes;
  config.probes = services_.runtime.probes();
  config.witnesses = [&cluster = services_.cluster, id] { return cluster.witnesses_of(id); };
  config.disk = options.disk;
  config.is_retired = std::bind_front(&ClusterView::is_retired, &services_.cluster);
  config.rng = services_.runtime.random().stream("raft/" + id.to_string());
  return config;
}

// Handles a crash after a snapshot was installed, and before the log recorded it.
Status OpeningGroups::adopt_snapshot(GroupId id, const Applier& applier, raft::Log& log) {
  const LogIndex index = applier.installed();
  if (index <= log.start() || log.matches(index, applier.installed_term())) return {};
  services_.runtime.probe("replica.snapshot_adopted");
  return begin_log_at(id, {index, applier.installed_term(), applier.loaded_members()}, log);
}

// The log lost its end, and the kv has the effects of the lost entries: the log now begins after
// the last applied entry.
Status OpeningGroups::adopt_state(GroupId id, const Applier& applier, raft::Log& log) {
  const LogIndex index = applier.applied();
  if (index <= log.start() || log.matches(index, applier.applied_term())) return {};
  services_.runtime.probe("replica.state_adopted");
  return begin_log_at(id, {index, applier.applied_term(), applier.loaded_members()}, log);
}

Status OpeningGroups::begin_log_at(GroupId id, const RecoveredLogs::Base& base, raft::Log& log) {
  log.reset(base.applied, base.term, base.members);
  const Lsn lsn = services_.wal.append({restart_of(id, log)});
  return services_.wal.wait_durable(lsn, kNever);
}

}  // namespace

bool has_taken_part(const wal::HardStateStore& hard_states, GroupId group,
                    const std::vector<NodeId>& founders, NodeId self) {
  return std::ranges::count(founders, self) != 0 || hard_states.get(group).term != Term();
}

Result<Groups> open_groups(Services& services, Loop& loop, const Voters& voters,
                           RecoveredLogs& logs) {
  return OpeningGroups(services, loop, voters).run(logs);
}

}  // namespace drumlin::replica
