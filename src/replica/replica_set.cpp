#include "replica/replica_set.h"

#include <algorithm>

#include "base/concurrency/no_yield.h"
#include "replica/coding/coder.h"
#include "replica/cut/cut_requests.h"
#include "replica/disk/open_groups.h"
#include "replica/leadership_log.h"
#include "replica/packs/pack_reader.h"
#include "replica/packs/packer.h"

namespace drumlin::replica {
namespace {

constexpr Duration kArrivalTime = 1s;   // after which a new entry's body counts as missing
constexpr size_t kSnapshotsAtOnce = 2;  // to one peer
constexpr Duration kSweepPause = 10s;

ClusterTime::Peers clocks_of(const Outbox::Peers& peers) {
  ClusterTime::Peers out;
  for (const auto& [node, peer] : peers)
    out.emplace(node, &peer->clock());
  return out;
}

}  // namespace

ReplicaSet::ReplicaSet(Services& services, Voters voters, Outbox::Peers peers)
    : services_(services),
      voters_(std::move(voters)),
      clocks_(services.runtime, services.observer, services.options.self, clocks_of(peers),
              services.options.clock_steps),
      outbox_(services, std::move(peers)),
      driver_(services, outbox_),
      space_(services),
      compaction_(services, groups_, space_),
      health_(services, groups_, outbox_, space_, compaction_),
      catch_up_(services, groups_, space_, compaction_),
      balancer_(services, groups_, outbox_),
      chunks_(services, groups_, space_),
      repair_(services, static_cast<Loop&>(*this), groups_, space_, chunks_),
      leftovers_(services, groups_, space_, health_),
      gate_(services, chunks_, repair_),
      upkeep_(services, groups_, space_, leftovers_, chunks_, repair_, gate_),
      proof_(services, groups_, chunks_, repair_),
      collector_(services, groups_, upkeep_, chunks_, proof_),
      eviction_(services, static_cast<Loop&>(*this), groups_, repair_, proof_, collector_),
      scrub_(services, groups_, repair_),
      file_checker_(services, space_, repair_),
      verifier_(services, groups_, upkeep_, repair_, scrub_, file_checker_, stopping_),
      receipts_(services, outbox_),
      requests_(services, groups_, space_, health_, repair_, receipts_),
      inbox_({services, groups_, requests_, gate_, space_, health_, catch_up_, chunks_, repair_,
              receipts_, ticker_}),
      cached_bytes_(services.observer.metrics.counter(
          "drumlin_body_cached_bytes_total",
          "Bytes of bodies that a client's own reactor read from this node's caches")) {
  space_.set_on_change([this](Space::Level level) { health_.space_changed(level); });
  services.nodes.listen([this](NodeId from, uint8_t kind, Buffer payload) {
    if (!stopping_.cancelled()) inbox_.on_message(from, kind, std::move(payload));
  });
  serve_cut_requests(services, groups_);
  services.nodes.serve<AskCopies>([this](const AskCopies& request) -> Result<CopyAnswers> {
    if (!admitted()) return Status(Code::kUnavailable, "this node does not take part yet");
    return proof_.answer(request);
  });
}

ReplicaSet::~ReplicaSet() = default;

Status ReplicaSet::open(RecoveredLogs& logs) {
  services_.wal.allow_growth(false);  // until the free space is known
  if (services_.files != nullptr) DRUMLIN_TRY(time_recorder_.load());
  if (services_.files != nullptr) DRUMLIN_TRY(damage_record_.load());
  DRUMLIN_ASSIGN(groups_, open_groups(services_, static_cast<Loop&>(*this), voters_, logs));
  services_.wal.set_on_durable([this](Lsn lsn) { wal_durable(lsn); });
  services_.hard_states.set_on_durable([this](GroupId group, wal::HardStateStore::Slot slot) {
    const auto it = groups_.find(group);
    if (it != groups_.end()) it->second->voted(slot.term, slot.vote);
  });
  return space_.look().with_context("free space");
}

Semaphore& ReplicaSet::snapshot_turns(NodeId peer) {
  Runtime& runtime = services_.runtime;
  return snapshot_turns_.try_emplace(peer, runtime.scheduler(), runtime.clock(), kSnapshotsAtOnce)
      .first->second;
}

void ReplicaSet::start() {
  services_.runtime.spawn("replica driver", [this] { driver_.run(stopping_); });
  services_.runtime.spawn("replica ticks", [this] { tick(); });
  services_.runtime.spawn("sweep", [this] { sweep(); });
  services_.runtime.spawn("compaction", [this] { compaction_.run(stopping_); });
  services_.runtime.spawn("chunks", [this] { upkeep_.run(stopping_); });
  services_.runtime.spawn("leftovers", [this] { leftovers_.run(stopping_); });
  services_.runtime.spawn("repair", [this] { repair_.run(stopping_); });
  services_.runtime.spawn("scrub", [this] { scrub_.run(stopping_); });
  services_.runtime.spawn("check files", [this] { file_checker_.run(stopping_); });
  services_.runtime.spawn("space", [this] { space_.run(stopping_); });
  collector_.drives_changed();
  services_.runtime.spawn("collector", [this] { collector_.run(stopping_); });
  services_.runtime.spawn("catch up", [this] { catch_up_.run(stopping_); });
  if (services_.files != nullptr) start_files();
  if (services_.pack_transport != nullptr) start_packs();
}

void ReplicaSet::start_packs() {
  const auto find_lost = [this](uint32_t shard) {
    std::set<uint64_t> lost = repair_.lost_bodies(shard);
    if (coder_ != nullptr) lost.merge(coder_->lost_bodies(shard));
    return lost;
  };
  pack_reader_ = std::make_unique<PackReader>(services_);
  packer_ = std::make_unique<Packer>(services_, groups_, requests_, space_, health_, find_lost,
                                     stopping_);
  packer_->start();
}

PackingReport ReplicaSet::packing_report() const {
  return packer_ == nullptr ? PackingReport() : packer_->report();
}

PackingBlockage ReplicaSet::packing_blockage() const {
  return packer_ == nullptr ? PackingBlockage() : packer_->oldest_blockage();
}

void ReplicaSet::start_files() {
  drives::BodyFiles& files = *services_.files;
  coder_ = std::make_unique<Coder>(services_, groups_, requests_, space_, chunks_, collector_,
                                   stopping_);
  relocation_ = std::make_unique<drives::Relocation>(
      services_.runtime, files, static_cast<uint32_t>(voters_.size()), [this](uint64_t bytes) {
        return services_.coding_rate.pass(services_.runtime, bytes,
                                          services_.options.coding_bytes_per_s, &stopping_);
      });
  files.set_events({[this] {
                      upkeep_.drives_changed();
                      collector_.drives_changed();
                      coder_->drives_changed();
                    },
                    [this](const drives::FileId& id) {
                      id.is_copy() ? repair_.copy_damaged(id.shard, id.body)
                                   : coder_->fragment_damaged(id.shard);
                    }});
  proof_.fragments() = {std::bind_front(&Coder::ask_holders, coder_.get()),
                        std::bind_front(&Coder::fragments_suffice, coder_.get())};
  coder_->start();
  services_.runtime.spawn("record the time", [this] { time_recorder_.run(stopping_); });
  verifier_.use_coder(*coder_);
  services_.runtime.spawn("record damage", [this] { damage_record_.run(stopping_); });
  services_.runtime.spawn("drives", [this] { services_.files->drives().run(stopping_); });
  services_.runtime.spawn("relocation", [this] { relocation_->run(stopping_); });
}

size_t ReplicaSet::shards_with_unproven_files() const {
  return std::max(collector_.shards_with_stray_copies(), collector_.unjudged_shards());
}

CodingReport ReplicaSet::coding_without(NodeId node) const {
  return coder_ == nullptr ? CodingReport() : coder_->without(node);
}

void ReplicaSet::refresh_coding_report() {
  if (coder_ != nullptr) coder_->refresh_epochs();
}

CodingReport ReplicaSet::coding_report() const {
  return coder_ == nullptr ? CodingReport() : coder_->report();
}

void ReplicaSet::admit() {
  requests_.admit();
  // A group begins with work if its log has a later term than its hard state.
  for (auto& [id, group] : groups_) {
    if (group->has_work()) driver_.wake(*group);
  }
}

void ReplicaSet::set_disk(DiskId disk) {
  DRUMLIN_CHECK(!admitted());
  services_.options.disk = disk;
  for (auto& [id, group] : groups_)
    group->set_disk(disk);
}

void ReplicaSet::set_peers(const Outbox::Peers& peers) {
  const NoYield no_yield;
  outbox_.set_peers(peers);
  clocks_.set_peers(clocks_of(peers));
  for (auto& [id, group] : groups_)
    group->log().set_cache_bytes(peers.empty() ? 0 : services_.options.log_cache_bytes);
}

void ReplicaSet::stop() {
  const NoYield no_yield;
  stopping_.cancel();
  for (auto& [id, group] : groups_)
    group->stop();
}

void ReplicaSet::wake(GroupId group) {
  ticker_.touch(group);
  driver_.wake(*groups_.at(group));
}

void ReplicaSet::wake_soon(GroupId group) {
  ticker_.touch(group);
  driver_.wake_soon(*groups_.at(group));
}

void ReplicaSet::wal_durable(Lsn lsn) {
  driver_.wal_durable(lsn);
  compaction_.look();
  space_.log_grew();
}

void ReplicaSet::tick() {
  LeadershipLog leadership(services_.observer.log);
  std::vector<bool> leads(groups_.size());
  Instant next = after(services_.runtime.clock(), services_.options.tick);
  while (services_.runtime.sleep_until(next, &stopping_).ok()) {
    if (stopping_.cancelled()) return;
    const NoYield no_yield;
    const std::span<Group* const> awake = ticker_.begin_tick();
    health_.tick(awake);
    if (services_.watch != nullptr && !clocks_.record()) services_.watch->believes_clocks();
    clocks_.look();
    compaction_.look();
    if (pack_reader_ != nullptr) pack_reader_->forget_old();
    repair_.missing().end_arrivals(services_.runtime.clock().now() - kArrivalTime);
    if (admitted()) {
      tick_groups(awake, leads);
      leadership.look(services_.runtime.clock().now(), leads);
    }
    // Ticks that were missed in a stall are skipped: running them all at once would cause
    // elections.
    next = std::max(next + services_.options.tick,
                    after(services_.runtime.clock(), services_.options.tick / 2));
  }
}

// Updates `leads`, which says for each shard whether this node is its leader.
void ReplicaSet::tick_groups(std::span<Group* const> awake, std::vector<bool>& leads) {
  const bool room = space_.level() == Space::Level::kPlenty;
  // Migrates one shard at a time, to keep the load on clients low.
  bool migrates =
      std::ranges::any_of(awake, [](Group* group) { return group->migrator().running(); });
  for (Group* const group : awake) {
    if (group->life().vacant()) {
      group->run_duties();  // so that they forget the replica that was here
    } else {
      // The tick would hide a lost wake-up, which only costs time.
      if (services_.watch != nullptr && group->has_work() && !driver_.has_turn(group->id()))
        services_.runtime.probe("never.work_without_a_turn");
      ticker_.tick(*group);
      group->run_duties();
      if (room && !migrates) group->migrator().tick();
      migrates = migrates || group->migrator().running();
      if (room) group->auditor().tick();
    }
    leads.at(group->id().value()) = group->core().role() == raft::Role::kLeader;
  }
  balancer_.tick(awake, room && !space_.drives_are_full());
  eviction_.tick(awake);
  ticker_.end_tick();
}

// A body that no replica has is not waited for.
bool ReplicaSet::has_all_bodies(GroupId group) const {
  return repair_.missing().summary(static_cast<uint32_t>(group.value())).settled() &&
         repair_.tally().waiting == 0;
}

// Removes rows in the kv that the shards no longer need.
void ReplicaSet::sweep() {
  for (auto& [id, group] : groups_) {
    if (stopping_.cancelled()) return;
    group->applier().sweep();
  }
  do {
    for (auto& [id, group] : groups_) {
      if (stopping_.cancelled()) return;
      group->snapshots().sweep(catch_up_.keeps_snapshot(id));
    }
  } while (services_.runtime.sleep_for(kSweepPause, &stopping_).ok());
}

Result<Blob> ReplicaSet::read_cached(Runtime& runtime, const bodies::BodyKey& body, uint64_t first,
                                     uint64_t count) {
  if (!voters_.contains(GroupId(body.shard)) || runtime.buggify("replica.not_cached")) {
    return Status(Code::kWouldBlock);
  }
  const bool chunk = body.generation == bodies::BodyKey::kChunks;
  if (chunk && groups_.at(GroupId(body.shard))->life().set_aside_anywhere())
    return Status(Code::kWouldBlock);
  if (chunk) chunks_.readers().note_read(body.shard, body.index, runtime.clock().now());
  Result<Blob> bytes = Status(Code::kWouldBlock);
  if (chunk && services_.files != nullptr)
    bytes =
        services_.files->read_cached(file_of_copy(body.shard, body.index), body.n, first, count);
  if (!bytes.ok()) bytes = services_.bodies.read(body, first, count, services_.kv);
  if (!bytes.ok() || bytes->size() != count) {
    if (bytes.is(Code::kNotFound) && !chunk) runtime.probe("replica.cached_body_gone");
    return Status(Code::kWouldBlock);
  }
  cached_bytes_.Increment(static_cast<double>(count));
  if (chunk) runtime.probe("replica.cached_chunk_read");
  if (!chunk) runtime.probe("replica.cached_body_read");
  // For fewer bytes, a second system call costs more than their copy.
  constexpr uint64_t kMinFromFileBytes = 128 << 10;
  std::optional<FileOrigin> origin = bytes->origin();
  if (!origin || (count < kMinFromFileBytes && !runtime.buggify("replica.small_from_file")))
    return bytes;
  origin->turn = runtime.scheduler().switches();
  return bytes->with_origin(std::move(*origin));
}

Group* ReplicaSet::group(uint32_t shard) {
  const auto it = groups_.find(GroupId(shard));
  return it == groups_.end() ? nullptr : it->second.get();
}

std::vector<std::pair<uint32_t, shard::Locks::Open>> ReplicaSet::open_transactions() const {
  std::vector<std::pair<uint32_t, shard::Locks::Open>> out;
  for (const auto& [id, group] : groups_) {
    const shard::Locks& locks = group->applier().transactions();
    if (locks.size() == 0 || group->core().role() != raft::Role::kLeader) continue;
    for (shard::Locks::Open& open : locks.open())
      out.emplace_back(static_cast<uint32_t>(id.value()), std::move(open));
  }
  return out;
}

std::vector<std::pair<uint32_t, LockWaitQueue::Wait>> ReplicaSet::lock_waits() const {
  std::vector<std::pair<uint32_t, LockWaitQueue::Wait>> out;
  for (const auto& [id, group] : groups_) {
    for (LockWaitQueue::Wait& wait : group->lock_waits().waits())
      out.emplace_back(static_cast<uint32_t>(id.value()), std::move(wait));
  }
  return out;
}

size_t ReplicaSet::waiting() const {
  size_t calls = 0;
  for (const auto& [id, group] : groups_)
    calls += group->waiting();
  return calls;
}

bool ReplicaSet::holds(uint32_t shard) const {
  const auto it = groups_.find(GroupId(shard));
  return it != groups_.end() && it->second->life().held();
}

NodeId ReplicaSet::leader(uint32_t shard) const {
  const auto it = groups_.find(GroupId(shard));
  return it == groups_.end() ? NodeId() : it->second->core().leader();
}

Term ReplicaSet::term(uint32_t shard) const {
  return requests_.term(shard);
}

LogIndex ReplicaSet::applied(uint32_t shard) const {
  return term(shard) == Term() ? LogIndex() : groups_.at(GroupId(shard))->applied();
}

// Raft compares a follower with what was committed an election timeout ago. A new leader does not
// know that yet, so there a follower must have all that is committed now.
raft::Nodes ReplicaSet::complete_replicas(const Group& group) const {
  const raft::Raft& core = group.core();
  const bool is_new = core.copies() == 0;
  if (core.role() != raft::Role::kLeader || (is_new && !core.committed_members())) return {};
  raft::Nodes out;
  if (core.is_complete(services_.options.self)) out.insert(services_.options.self);
  for (const auto& [node, progress] : core.progress()) {
    if (core.is_complete(node) && !progress.sending_state && services_.nodes.connected(node) &&
        (!is_new || progress.match >= core.commit())) {
      out.insert(node);
    }
  }
  return out;
}

std::vector<ShardStatus> ReplicaSet::status() const {
  std::vector<ShardStatus> out;
  for (const auto& [id, group] : groups_) {
    if (!group->life().held()) continue;
    const raft::Raft& core = group->core();
    const size_t copies = core.copies() != 0 ? core.copies() : complete_replicas(*group).size();
    out.push_back(ShardStatus{
        static_cast<uint32_t>(id.value()), core.role(), core.leader(), core.term(), core.commit(),
        group->applied(), core.durable(), core.last_index(), group->life().loss(), copies,
        core.members().all().size(), group->applier().level(), group->migrator().pending(),
        group->is_down(), group->life().sound()});
  }
  return out;
}

}  // namespace drumlin::replica
