#include "sim/cluster/cluster.h"

#include "replica/chunks/census.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <utility>

#include "node/parts.h"
#include "node/recovery/new_cluster.h"
#include "shard/buckets/usage.h"
#include "shard/invariants/check_rows.h"
#include "shard/read_value.h"
#include "sim/check/stored_bodies.h"
#include "sim/cluster/node_config.h"
#include "sim/cluster/node_hooks.h"
#include "sim/plan/old_release.h"
#include "sim/rocksdb/rocksdb.h"

namespace drumlin::sim {
namespace {

void install_drives(const Plan& plan, uint32_t node, DataDrives& drives) {
  const NodeSetup setup = plan.setup_of(node);
  drives.renew(setup.drives);
  for (uint32_t bay = 1; bay <= setup.drives && setup.drive_kib != 0; ++bay)
    drives.in(bay)->disk.resize((plan.reserve_kib + (uint64_t{setup.drive_kib} << (bay - 1)))
                                << 10);
}

std::map<GroupId, std::vector<NodeId>> voters_of(const placement::ShardTable& table) {
  std::map<GroupId, std::vector<NodeId>> out;
  for (size_t s = 0; s < table.shards(); ++s)
    out.emplace(GroupId(s), table.replicas[s]);
  return out;
}

// The name of a bucket that is being created, configured or deleted, or an empty string.
std::string bucket_in_change(const kv::View& view, const shard::Keys& keys) {
  std::string out;
  const auto look = [&](auto, const shard::BucketRecord& bucket) -> Status {
    if (bucket.state != shard::BucketState::kActive) out = bucket.name;
    return {};
  };
  // Damage from `rot` is reported by the next reader.
  shard::each_row<shard::BucketRecord>(view, keys.records(), look).ignore();
  return out;
}

// Each damaged value that a node has found is restored, given up, or still waits. The next scrub
// finds a forgotten one again, but outside the simulator that is days later.
uint64_t forgotten(const replica::Repair::Tally& tally) {
  return tally.found - std::min(tally.found, tally.restored + tally.given_up + tally.waiting);
}

}  // namespace

Cluster::Cluster(World& world, const Plan& plan, Verdict& verdict, observe::LogSink log,
                 uint32_t site)
    : world_(world),
      verdict_(verdict),
      log_(std::move(log)),
      site_(site),
      weak_(plan.sync == LogSync::kAlways ? kAll : plan.weak()),
      shards_(plan.shards),
      full_level_(plan.older_levels != 0 ? shard::kNamedDisks - 1 : shard::kNewestLevel),
      raft_(verdict, voters_of(membership::planned_table(make_config(plan, site, 1))),
            [this](NodeId node, GroupId group, LogIndex index) {
              return on_platter(node, group, index);
            }),
      audits_(
          verdict,
          [this](GroupId group, LogIndex index) {
            return raft_.members(group, index).all().size();
          },
          [&world] { world.counters().effective("diverge"); }),
      clocks_(
          verdict, [&world] { return world.true_time(); },
          [this] {
            std::vector<ClockChecker::Errors> out;
            for (const auto& slot : slots_) {
              const Machine& machine = slot->machine;
              const Instant known = world_.now() - ClockChecker::kMemory;
              const auto [least, most] = machine.wall_errors(known);
              out.push_back({least, most,
                             machine.wall_errors(world_.now() - ClockChecker::kLasting).first,
                             machine.wall_errors(known, clocks_.like_a_stop()).second});
            }
            return out;
          }),
      at_the_end_(plan.budget == 0     ? 0
                  : plan.comeback != 0 ? (1u << plan.nodes) - 1
                                       : plan.core) {
  for (uint32_t n = 1; n <= plan.nodes; ++n)
    add_node(plan);
  raft_.watch_disks([this](NodeId id) {
    return node(static_cast<uint32_t>(id.value()))->parts().services->options.disk;
  });
  if (weak_ != kAll) raft_.damaged(NodeId(weak_));
  world.chaos().listen([this](uint32_t machine, std::string_view probe) {
    if (site_of_machine(machine) == site_) reached(node_on_machine(machine), probe);
  });
}

void Cluster::add_node(const Plan& plan) {
  const uint32_t n = nodes() + 1;
  Machine& machine = world_.add_machine(NodeId(machine_number(site_, n)));
  auto slot =
      std::make_unique<Slot>(NodeId(n), machine, raft_, audits_, clocks_, memory_, replica_events_);
  slot->config = make_config(plan, site_, n);
  install_drives(plan, n, machine.drives());
  slot->may_start = !slot->config.joins;
  slot->config.feature_level = full_level_;
  if (holds(plan.old_nodes, n)) slot->config.feature_level = old_feature_level(plan);
  machine.on_exit([this, s = slot.get()](Exit how) { exited(*s, how); });
  machine.disk().set_full_hook([this, s = slot.get()](uint64_t left) { disk_full(*s, left); });
  slots_.push_back(std::move(slot));
}

// Some probes say that the node's disk has lost data, or is an old or another one.
void Cluster::reached(uint32_t node, std::string_view probe) {
  static constexpr std::array<std::pair<std::string_view, std::string_view>, 7> kClaims = {{
      {"wal.hole", "lost records in its log"},
      {"wal.damage_mended", "damage to its log"},
      {"replica.entries_lost", "lost entries"},
      {"replica.state_lost", "the lost state of a shard"},
      {"replica.kv_damaged", "a damaged key-value store"},
      {"node.kv_begun_anew", "a damaged key-value store"},
      {"membership.refused", "that the others refuse its disk"},
  }};
  // A node that keeps its reserve feels a full disk without ever getting ENOSPC.
  if (probe == "disk.short" || probe == "disk.full") world_.counters().effective("full_disk");
  if (probe == "replica.log_queue_full" && this->node(node) != nullptr &&
      this->node(node)->parts().data->wal->queued_bytes() >= config(node).limits.wal_queue_bytes)
    overloaded_at_ = world_.now();
  // The code says that this branch cannot be reached.
  if (probe.starts_with("never."))
    verdict_.safety("never", fmt::format("node {}: {}", node, probe));
  // That stops the whole node for as long as its disk hangs. RocksDB does it when it is closed.
  if (probe == "sim.reactor_wrote" && takes_commands(node))
    verdict_.safety("never", fmt::format("a reactor of node {} has changed a file", node));
  const auto claim = std::find_if(kClaims.begin(), kClaims.end(),
                                  [&](const auto& each) { return each.first == probe; });
  if (claim == kClaims.end() || !observed_) return;
  if (probe == "membership.refused" && was_removed(node)) return;
  // A node that dials an outdated address is told that it has reached another node.
  if (probe == "membership.refused" && world_.chaos().probes().contains("sim.address_reused"))
    return;
  // An earlier release cannot finish its join once the cluster names its disks.
  if (probe == "membership.refused" && this->node(node) != nullptr &&
      this->node(node)->parts().config.feature_level < shard::kNamedDisks &&
      registry().names_disks && registry().is_joining(NodeId(node))) {
    return;
  }
  // A replica that was made to differ discards its state.
  if (probe == "replica.state_lost" && diverges()) return;
  raft_.claims_damage(NodeId(node), claim->second);
}

raft::Nodes Cluster::replicas_of(uint32_t shard) const {
  return raft_.members(GroupId(shard)).all();
}

bool Cluster::is_sound(uint32_t node) const {
  const Slot& slot = *slots_.at(node - 1);
  return slot.node != nullptr && !slot.told_to_stop && !slot.damaged && weak_ != node &&
         !was_removed(node);
}

bool Cluster::is_whole(NodeId node, GroupId shard) const {
  return !raft_.doubts(node, shard) && !audits_.spoiled().contains(shard);
}

std::optional<WallTime> Cluster::goes_by(uint32_t node) {
  const Slot& slot = *slots_.at(node - 1);
  if (!slot.machine.running() || slot.node == nullptr) return std::nullopt;
  const replica::ReplicaSet* const replicas = slot.node->parts().replicas.get();
  if (replicas == nullptr) return std::nullopt;
  const replica::ClusterTime::Now now = replicas->clocks()->now();
  size_t members = slot.node->parts().peers.all().size() + 1;
  // The nodes of a host have one vote, once this node knows that they share it.
  std::set<std::string> hosts;
  for (const auto& [id, record] : slot.node->parts().registry->get().nodes) {
    if (!record.host.empty() && !hosts.insert(record.host).second) --members;
  }
  clocks_.knows_members(NodeId(node), members);
  clocks_.goes_by(NodeId(node), now.time, now.clocks);
  if (now.sure && 2 * now.clocks > members) clocks_.confirmed(NodeId(node));
  // Until then no stop can have been longer than an ordinary one.
  const bool has_no_cause =
      world_.now().time_since_epoch() <= kClockSteps.ordinary_stop && clock_changes() == 0;
  if (has_no_cause && world_.chaos().probes().contains("clock.jumped") &&
      replicas->clocks()->report().step) {
    verdict().safety("clock", fmt::format("node {} sees a jump, but no clock was set", node));
  }
  return now.time;
}

uint64_t Cluster::clock_changes() const {
  uint64_t changes = 0;
  for (const auto& slot : slots_)
    changes += slot->machine.clock_changes();
  return changes;
}

void Cluster::main(Slot& slot, Runtime& runtime) {
  node::Hooks hooks;
  hooks.log = log_;
  hooks.trace = &slot.machine.trace_sink();
  if (observed_) hooks.replicas = &slot.watch;
  if (!router_watchers_.empty()) hooks.router = &router_watchers_;
  hooks.open_rocksdb = [this, &runtime, &slot](const kv::RocksOptions& options) {
    auto store = open_rocksdb(runtime, options);
    if (!store.ok()) return store;
    for (const StoreWrapper& wrap : store_wrappers_)
      *store = wrap(static_cast<uint32_t>(slot.id.value()), std::move(*store));
    if (slot.config.kv_engine == "file") *store = slot.owners.watch(std::move(*store));
    return store;
  };
  add_daemon_hooks(runtime, slot.config, hooks);
  if (slot.founds) {
    observe::Log log(runtime.clock(), slot.config.id, observe::Level::kInfo, log_);
    observe::Metrics metrics;
    const Status founded = node::found_new_cluster(runtime, {log, metrics}, slot.config);
    if (!founded.ok()) verdict_.crash("no new cluster: " + founded.to_string());
    slot.founds = false;
  }
  node::Node node(runtime, slot.config, std::move(hooks));
  // Restores the value also when the fiber is unwound.
  struct Current {
    Current(Cluster& c, Slot& s, node::Node& n) : cluster(c), slot(s) {
      slot.node = &n;
      slot.stop = &stop;
    }
    ~Current() {
      (void)cluster.registry();  // all nodes with the newest one may die before the next look
      slot.node = nullptr;
      slot.stop = nullptr;
      slot.told_to_stop = false;
    }
    Cluster& cluster;
    Slot& slot;
    Cancellation stop;
  };
  Current current(*this, slot, node);
  const Status ended = node.run(current.stop);
  slot.found_corruption = ended.is(Code::kCorrupt);
  if (current.stop.cancelled() && (ended.ok() || ended.is(Code::kCancelled))) {
    slot.in_order = ended.ok();
    if (ended.ok()) world_.counters().effective("stop");
    return;
  }
  observe::Log(runtime.clock(), slot.config.id, observe::Level::kInfo, log_)
      .error("node", "exits", {{"why", ended.to_string()}});
  slot.join_failed = node.parts().config.joins;
  if (excused(slot, ended.to_string()) || ends_outside(slot)) return;
  // A node stores a registry before it publishes it, so after a power cut no other node may know
  // of the removal yet.
  if (ended.message().contains("was removed from its cluster")) {
    return add_condition([this, number = static_cast<uint32_t>(slot.id.value())](Nodes /*set*/) {
      return was_removed(number) ? ""
                                 : fmt::format("node {} wrongly takes itself for removed", number);
    });
  }
  const bool refused = ended.is(Code::kRefused) || ended.is(Code::kFailedPrecondition);
  if (slot.unwanted && (refused || ended.ok())) return;
  verdict_.crash(fmt::format("node {} stopped: {}", slot.id.value(), ended.to_string()));
}

// Whether a node may halt for this reason: its disk failed, and the message says so, as an operator
// sees only that line.
bool Cluster::excused(const Slot& slot, std::string_view why) const {
  if (slot.damaged) return true;
  constexpr std::array kCauses = {"input/output error", "disk full", "the disk is full",
                                  "too many open files", "permission denied"};
  const bool named =
      std::ranges::any_of(kCauses, [&](const char* each) { return why.contains(each); });
  return named && slot.machine.felt_disk_error();
}

bool Cluster::all_in(Nodes set, uint32_t shard) const {
  return std::ranges::all_of(replicas_of(shard), [&](NodeId voter) {
    return holds(set, static_cast<uint32_t>(voter.value()));
  });
}

void Cluster::diverge(uint32_t node, uint32_t shard) {
  const raft::Nodes voters = replicas_of(shard);
  if (!voters.contains(NodeId(node)) || voters.size() < 3 || !all_in(at_the_end_, shard)) return;
  world_.counters().injected("diverge");
  audits_.spoil(NodeId(node), GroupId(shard));
}

void Cluster::limit_disk(uint32_t node, uint64_t bytes, bool of_inodes) {
  using Superblock = wal::SuperblockStore;
  SimDisk& disk = machine(node).disk();
  if (bytes >= config(node).reserve_bytes / 2) {
    verdict_.evaluated("room");
    // A new node cannot do without its superblock, which is larger than the reserves of some plans.
    if (disk.cache_read(Superblock::kPath, 0, 1).empty())
      bytes += Superblock::kCopies * Superblock::kCopyBytes;
  }
  disk.limit_free(bytes, of_inodes);
}

void Cluster::disk_full(const Slot& slot, uint64_t left) {
  if (left < slot.config.reserve_bytes / 2) return;
  verdict_.safety(
      "room", fmt::format("node {} had {} bytes left, of a reserve of {}, and has filled its disk",
                          slot.id.value(), left, slot.config.reserve_bytes));
}

void Cluster::exited(Slot& slot, Exit how) {
  const auto node = static_cast<uint32_t>(slot.id.value());
  if (how == Exit::kHalted && !excused(slot, slot.machine.halt_reason())) {
    verdict_.crash(fmt::format("node {} halted: {}", node, slot.machine.halt_reason()));
  }
  for (const auto& callback : on_exit_)
    callback(node, how);
}

void Cluster::boot(uint32_t node) {
  Slot& slot = *slots_.at(node - 1);
  if (slot.machine.running() || !slot.may_start || slot.held_down) return;
  if (slot.config.joins) choose_member_to_join(slot);
  for (const auto& callback : on_boot_)
    callback(node);
  slot.in_order = false;
  last_boot_ = world_.now();
  clocks_.started(NodeId(node));
  slot.machine.boot([this, &slot](Runtime& runtime) { main(slot, runtime); });
}

void Cluster::upgrade(uint32_t node) {
  uint32_t& level = slots_.at(node - 1)->config.feature_level;
  if (level == shard::kNewestLevel) return;
  world_.counters().injected("upgrade");
  world_.counters().effective("upgrade");
  level = shard::kNewestLevel;
  stop(node);
}

void Cluster::stop(uint32_t node) {
  Slot& slot = *slots_.at(node - 1);
  if (slot.stop == nullptr || std::exchange(slot.told_to_stop, true)) return;
  world_.counters().injected("stop");
  slot.machine.runtime().spawn("signal", [&slot] { slot.stop->cancel(); });
}

std::string Cluster::still_stopping(Nodes set) const {
  std::string out;
  for (const auto& slot : slots_) {
    const uint64_t id = slot->id.value();
    if (!holds(set, static_cast<uint32_t>(id)) || !slot->told_to_stop) continue;
    out += fmt::format("{}node {}: {}", out.empty() ? "" : "; ", id,
                       fiber_names(slot->machine.runtime().domain()));
  }
  return out;
}

void Cluster::boot_all(Nodes set) {
  for (uint32_t n = 1; n <= nodes(); ++n) {
    if (!holds(set, n)) continue;
    machine(n).crash_at_io(0, false);
    boot(n);
  }
}

bool Cluster::holds_majorities(Nodes set) const {
  const auto has_majority = [set](const raft::Nodes& voters) {
    const auto in = std::ranges::count_if(
        voters, [&](NodeId voter) { return holds(set, static_cast<uint32_t>(voter.value())); });
    return static_cast<size_t>(in) * 2 > voters.size();
  };
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    if (!std::ranges::all_of(raft_.deciding(GroupId(shard)), has_majority)) return false;
  }
  return true;
}

std::optional<Cluster::Life> Cluster::life(uint32_t node) const {
  const Slot& slot = *slots_.at(node - 1);
  if (slot.damaged || slot.node == nullptr) return std::nullopt;
  const node::Node::Parts& parts = slot.node->parts();
  if (parts.replicas == nullptr || !parts.replicas->admitted()) return std::nullopt;
  return Life{parts.identity.boot, parts.data->wal->last().value()};
}

bool Cluster::takes_part(uint32_t node) const {
  const Slot& slot = *slots_.at(node - 1);
  if (slot.node == nullptr) return false;
  const auto& replicas = slot.node->parts().replicas;
  return replicas != nullptr && replicas->admitted();
}

// Asks one node after the other, as some may be down or isolated. After some refusals the command
// accepts a loss. There is no real loss in a run, but PeerDisks cannot know that.
void Cluster::order_replacement(uint32_t node, uint32_t attempt, std::function<void()> done) {
  const uint32_t asked = 1 + (node + attempt % (nodes() - 1)) % nodes();
  Slot& slot = *slots_.at(asked - 1);
  if (slot.node == nullptr || slot.node->parts().replacement == nullptr) return;
  node::Replacement& replacement = *slot.node->parts().replacement;
  slot.machine.runtime().spawn("operator",
                               [&replacement, node, accept = attempt >= 3, done = std::move(done)] {
                                 if (replacement.replace({NodeId(node)}, accept).ok()) done();
                               });
}

bool Cluster::same_terms() const {
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    std::set<Term> terms;
    for (const NodeId id : replicas_of(shard)) {
      node::Node* const node = slots_.at(id.value() - 1)->node;
      if (node == nullptr || node->parts().replicas == nullptr) return false;
      terms.insert(node->parts().replicas->group(shard)->core().term());
    }
    if (terms.size() != 1) return false;
  }
  return true;
}

// An observer knows a later boot from the moment of the handshake, and the disk's position in a
// boot once it is recorded.
bool Cluster::knows_later(uint32_t observer, uint32_t node, const Life& life) const {
  const Slot& slot = *slots_.at(observer - 1);
  if (slot.damaged || slot.node == nullptr || slot.node->parts().peer_disks == nullptr)
    return false;
  const auto& seen = slot.node->parts().peer_disks->seen();
  const auto& written = slot.node->parts().data->superblock->get().peers;
  const auto newest = seen.find(NodeId(node));
  const auto record = written.find(NodeId(node));
  if (newest == seen.end() || record == written.end()) return false;
  if (newest->second.boot != life.boot) return newest->second.boot > life.boot;
  return record->second.boot == life.boot && record->second.lsn > life.lsn;
}

bool Cluster::on_platter(NodeId node, GroupId group, LogIndex index) {
  const Slot& slot = *slots_.at(node.value() - 1);
  DRUMLIN_CHECK(slot.node != nullptr);
  const auto place = slot.node->parts().data->wal->locate(group, index);
  if (weak_ != kAll) return place.has_value();  // only the write is guaranteed, not the sync
  return place && slot.machine.disk().durable(place->file, place->offset, place->length);
}

// Lists the replicas, the ends of their logs, and which may not lead.
std::string Cluster::candidates(uint32_t shard) {
  std::string out;
  for (const NodeId id : replicas_of(shard)) {
    node::Node* const node = slots_.at(id.value() - 1)->node;
    if (node == nullptr || node->parts().replicas == nullptr) continue;
    const auto* const group = node->parts().replicas->group(shard);
    if (group == nullptr) continue;  // not opened yet
    const raft::Raft& core = group->core();
    out += fmt::format(" {} ({}@{}{}{})", id.value(), core.log().last_index().value(),
                       core.log().last_term().value(), core.state_lost() ? ", without state" : "",
                       core.damage().mark != 0 ? ", may have lost entries" : "");
  }
  return out;
}

bool Cluster::serves_all_features() const {
  std::vector<uint32_t> levels(shards_);
  for (const auto& slot : slots_) {
    if (slot->node == nullptr || slot->node->parts().replicas == nullptr) continue;
    for (const replica::ShardStatus& shard : slot->node->parts().replicas->status())
      levels.at(shard.shard) = std::max(levels.at(shard.shard), shard.level);
  }
  return std::all_of(levels.begin(), levels.end(),
                     [this](uint32_t level) { return level >= full_level_; });
}

// Checks shards whose replicas all run the present release. A node whose upgrade was due after the
// last operation of the clients still runs the old one.
std::string Cluster::below_newest_level(Nodes set) {
  for (auto& slot : slots_) {
    if (!holds(set, static_cast<uint32_t>(slot->id.value()))) continue;
    for (const replica::ShardStatus& shard : slot->node->parts().replicas->status()) {
      const raft::Nodes voters = replicas_of(shard.shard);
      const bool old = std::any_of(voters.begin(), voters.end(), [this](NodeId voter) {
        return config(static_cast<uint32_t>(voter.value())).feature_level < shard::kNewestLevel;
      });
      if (old || !all_in(set, shard.shard) || shard.level == shard::kNewestLevel) continue;
      return fmt::format("node {}, shard {}: at feature level {}", slot->id.value(), shard.shard,
                         shard.level);
    }
  }
  return {};
}

std::string Cluster::unconverged(Nodes set) {
  set = without_removed(set);
  std::string why = behind(set);
  if (why.empty()) why = unbalanced(set);
  if (why.empty()) why = untidy(set);
  for (const auto& condition : conditions_) {
    if (why.empty()) why = condition(set);
  }
  if (!why.empty()) {
    quiescence_.begin();
    return why;
  }
  compare_memory(set);
  why = busy(set);
  if (why.empty()) why = unowned(set);  // last, because it reads all rows
  if (why.empty()) quiescence_.begin();
  return why;
}

// Only once everything else is done, as that takes calls and memory, too.
std::string Cluster::busy(Nodes set) {
  std::string why;
  for (auto& slot : slots_) {
    const uint64_t id = slot->id.value();
    if (!holds(set, static_cast<uint32_t>(id))) continue;
    node::Node::Parts& parts = slot->node->parts();
    if (parts.gauges == nullptr) return fmt::format("node {} is starting", id);
    parts.gauges->measure();
    verdict_.evaluated("rest");
    const uint64_t boot = parts.identity.boot;
    for (const std::string& found :
         {quiescence_.above(id, boot, parts.metrics),
          quiescence_.above(id, boot, "the number of unknown files of the log",
                            static_cast<double>(unknown_log_files(*slot))),
          quiescence_.above(id, boot, "the number of damaged values that it has forgotten",
                            static_cast<double>(forgotten(parts.replicas->repair().tally())))}) {
      if (why.empty()) why = found;
    }
  }
  return why;
}

// Files of the log that the node does not know, and spare ones beyond their limit.
size_t Cluster::unknown_log_files(const Slot& slot) {
  const auto entries = slot.machine.disk().list("wal");
  if (!entries.ok()) return 0;
  const std::vector<wal::Wal::FileStatus> known = slot.node->parts().data->wal->files();
  size_t spares = 0;
  size_t unknown = 0;
  bool has_note = false;
  for (const DirEntry& entry : *entries) {
    if (entry.name.starts_with("free-")) {
      ++spares;
    } else if (entry.name.starts_with("newest-")) {
      unknown += std::exchange(has_note, true) ? 1 : 0;
    } else if (std::none_of(known.begin(), known.end(),
                            [&](const auto& file) { return file.path.ends_with(entry.name); })) {
      ++unknown;
    }
  }
  return unknown + spares - std::min<size_t>(spares, slot.config.wal_spare_files);
}

void Cluster::expect_steady_entries() {
  quiescence_.allow_steady_writes();
  entries_due_.clear();
  for (uint32_t shard = 0; shard < shards_; ++shard)
    entries_due_.push_back(raft_.committed(GroupId(shard)));
}

std::string Cluster::behind(Nodes set) {
  set = without_removed(set);
  const std::string stopping = still_stopping(set);
  if (!stopping.empty()) return "told to stop, and still at work: " + stopping;
  for (auto& slot : slots_) {
    const uint64_t id = slot->id.value();
    if (!holds(set, static_cast<uint32_t>(id))) continue;
    if (slot->node == nullptr || slot->node->parts().replicas == nullptr) {
      return fmt::format("node {} does not run", id);
    }
    auto& replicas = *slot->node->parts().replicas;
    if (!replicas.admitted()) return fmt::format("node {} is not a member yet", id);
    for (const replica::ShardStatus& shard : replicas.status()) {
      const LogIndex committed = raft_.committed(GroupId(shard.shard));
      if (shard.leader == NodeId())
        return fmt::format("node {}, shard {}: no leader of{}", id, shard.shard,
                           candidates(shard.shard));
      const bool lags = entries_due_.empty()
                            ? shard.applied < committed || shard.last != shard.commit
                            : shard.applied < entries_due_[shard.shard];
      if (lags) {
        return fmt::format(
            "node {}, shard {}: applied {}, commit {}, last {}; committed anywhere {}", id,
            shard.shard, shard.applied.value(), shard.commit.value(), shard.last.value(),
            committed.value());
      }
    }
  }
  if (!entries_due_.empty()) expect_steady_entries();
  if (std::string why = unsettled(set); !why.empty()) return why;
  for (const GroupId group : audits_.spoiled()) {
    const auto shard = static_cast<uint32_t>(group.value());
    std::string why = all_in(set, shard) ? unequal(shard) : "";
    if (!why.empty()) return why;
  }
  return below_newest_level(set);
}

// Looks for leftovers of clients and faults on replicas that have applied everything: by then all
// must be completed or removed.
std::string Cluster::untidy(Nodes set) {
  std::string why;
  for (auto& slot : slots_) {
    if (!holds(set, static_cast<uint32_t>(slot->id.value())) || !why.empty()) continue;
    slot->machine.look([&] { why = untidy(*slot); });
  }
  return why;
}

std::string Cluster::untidy(Slot& slot) {
  node::Node::Parts& parts = slot.node->parts();
  const auto view = parts.data->kv->snapshot(kv::Access::kBlocking);
  // A change waits for the feature level of each partition, and so maybe for an absent node.
  if (parts.replicas->holds(0) && serves_all_features()) {
    const std::string bucket = bucket_in_change(*view, parts.replicas->group(0)->applier().keys());
    if (!bucket.empty())
      return fmt::format("node {}: an unfinished change of bucket {}", slot.id.value(), bucket);
  }
  if (!parts.data->kv->durable()) return {};
  if (const std::string& why = parts.completeness->why_protected(); !why.empty()) {
    return fmt::format("node {} frees no old files: {}", slot.id.value(), why);
  }
  for (uint32_t shard = 0; shard < shards_; ++shard) {
    if (!parts.replicas->holds(shard)) continue;
    const replica::Applier& applier = parts.replicas->group(shard)->applier();
    const auto census = replica::Census::count(*view, parts.data->bodies, applier.keys(),
                                               applier.applied(), copies_on(slot.machine, shard));
    if (!census.ok()) continue;  // damage from `rot`, which the next reader reports
    verdict_.evaluated("chunks");
    const auto say = [&](std::string_view what, std::optional<uint64_t> number = {}) {
      return fmt::format("node {}, shard {}: {}{}", slot.id.value(), shard, what,
                         number ? fmt::format(" {}", *number) : "");
    };
    if (!census->lacking.empty()) return say("lacks chunks of body", census->lacking[0].number);
    if (!census->orphans.empty()) return say("still has chunks of body", census->orphans[0]);
    if (census->drafts > 0) return say("drafts that nobody writes:", census->drafts);
    const size_t open = applier.transactions().size();
    if (open > 0) return say("transactions that nobody ends:", open);
    const auto uncounted = shard::next_uncounted(*view, applier.keys(), {});
    if (applier.level() > 0 && uncounted.ok() && *uncounted) return say("does not count a bucket");
    // This is expensive, and check_digests() makes sure that the hash stands for the rows.
    const std::tuple state(shard, applier.applied(), applier.state_hash());
    if (tidy_states_.contains(state)) continue;
    const auto owners = shard::check_rows(*view, applier.keys());
    if (owners.ok() && !owners->empty()) return say(*owners);
    if (owners.ok()) tidy_states_.insert(state);
  }
  return {};
}

}  // namespace drumlin::sim
