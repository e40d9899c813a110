#include "replica/repair/repair.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <utility>

#include "base/hash/digest.h"
#include "replica/read_state.h"
#include "runtime/fan_out.h"
#include "runtime/hedge.h"
#include "shard/large/body_owners.h"
#include "shard/large/rows.h"
#include "shard/packs/types.h"
#include "shard/read_value.h"

namespace drumlin::replica {
namespace {

constexpr Duration kGivenUpRetryDelay = 600s;  // until a given-up job is retried
constexpr Duration kOtherSiteRetryDelay = 10s;
constexpr Duration kRepairHedgeDelay = 1s;  // until another replica is asked too

constexpr size_t kRepairWorkers = 4;
constexpr Duration kRouterFirst = 100ms;  // until a body that the router sends is looked after
constexpr size_t kMaxRequestsPerReplica = 8;
constexpr size_t kMaxConcurrentFetches = 4;
constexpr Duration kChunkFetchTimeout = 5s;  // per request
constexpr Duration kChunkPollInterval = 100ms;
constexpr Duration kBodyRetryDelay = 1s;
constexpr Duration kLeaderAnswerTimeout = 1s;

constexpr size_t kMaxQueuedPieces = 10'000;
constexpr Duration kDamagePollInterval = 2s;
constexpr Duration kPieceFetchTimeout = 2s;    // per request
constexpr Duration kRestoreRoundTimeout = 8s;  // for all pieces of a round

}  // namespace

Repair::Repair(Services& services, Loop& loop, const Groups& groups, Space& space, Chunks& chunks)
    : services_(services),
      loop_(loop),
      groups_(groups),
      space_(space),
      chunks_(chunks),
      wanted_(services.runtime.scheduler(), services.runtime.clock()),
      restoring_(services.runtime.scheduler(), services.runtime.clock()),
      restoring_lost_(services.runtime.scheduler(), services.runtime.clock()),
      fetched_(services.observer.metrics.counter(
          "drumlin_chunks_fetched_total",
          "Chunks that this node lacked and fetched from other replicas")),
      adopted_(services.observer.metrics.counter("drumlin_chunks_adopted_total",
                                                 "Chunks taken from a damaged key-value store or a "
                                                 "failed drive instead of being fetched")),
      repaired_(services.observer.metrics.counter(
          "drumlin_values_mended_total", "Damaged pieces of bodies repaired from a replica")),
      damaged_(services.observer.metrics.counter("drumlin_values_damaged_total",
                                                 "Pieces of bodies that were found damaged")) {}

void Repair::run(Cancellation& stop) {
  services_.runtime.spawn("absent bodies", [this, &stop] { watch_absent(stop); });
  fan_out(services_.runtime, "repair", kRepairWorkers, kRepairWorkers,
          [this, &stop](size_t worker) { work(stop, /*restores_pieces=*/worker == 0); });
}

// Damaged pieces are repaired first: they are few, and clients read them.
void Repair::work(Cancellation& stop, bool restores_pieces) {
  Instant look = restores_pieces ? after(services_.runtime.clock(), kDamagePollInterval) : kNever;
  while (!stop.cancelled()) {
    const Instant now = services_.runtime.clock().now();
    if (now >= look) {
      (void)restore_damaged(after(services_.runtime.clock(), kRestoreRoundTimeout));
      (void)restore_lost(after(services_.runtime.clock(), kRestoreRoundTimeout));
      probe_absent_drives();
      probe_lost_bodies();
      look = after(services_.runtime.clock(), kDamagePollInterval);
    } else if (const auto body = missing_.begin_attempt(now)) {
      if (missing_.next_due() != kNever) wanted_.notify_one();
      attempt(*body);
    } else if (wanted_.wait(std::min(look, missing_.next_due()), &stop) == Wake::kCancelled) {
      return;
    }
  }
}

// Orders the leader first or, on the leader, the followers that answer. Other replicas may be
// unreachable, and asking them delays the writes that wait for their chunks.
std::vector<NodeId> Repair::others(uint32_t shard) const {
  const Group& group = *groups_.at(GroupId(shard));
  const raft::Raft& core = group.core();
  // The log of a replica that is being filled does not know the members yet.
  raft::Nodes nodes = services_.cluster.placement_of(group.id()).holders;
  if (group.life().held()) nodes.merge(core.members().all());
  nodes.insert(core.leader());
  std::vector<NodeId> out;
  std::ranges::copy_if(nodes, std::back_inserter(out), [this](NodeId node) {
    return node != NodeId() && node != services_.options.self;
  });
  std::stable_partition(out.begin(), out.end(), [&core](NodeId peer) {
    const auto follower = core.progress().find(peer);
    return peer == core.leader() || (follower != core.progress().end() &&
                                     (follower->second.active || follower->second.recently_active));
  });
  return out;
}

// A replica that fails at once may only be busy. It is asked again while another one is silent,
// which can last for the whole timeout.
template <typename Request>
Repair::Found Repair::ask(uint32_t shard, const Request& request, Duration each, Instant deadline,
                          const Take& take) {
  using Answer = std::optional<std::pair<NodeId, Result<Blob>>>;
  const std::vector<NodeId> peers = others(shard);
  const auto asked = std::make_shared<std::set<NodeId>>();
  Hedged<Answer> answers(
      services_.runtime, "ask replica", kMaxRequestsPerReplica * peers.size(), kRepairHedgeDelay,
      [this, peers, asked, request, each, deadline](size_t i) -> Answer {
        const NodeId peer = peers[i % peers.size()];
        if (!asked->insert(peer).second) {
          services_.runtime.sleep_for(kChunkPollInterval).ignore();
          return std::nullopt;
        }
        const Instant until = std::min(deadline, after(services_.runtime.clock(), each));
        return std::pair(peer, services_.nodes.call(peer, request, until));
      });
  Found worst = Found::kNowhere;
  for (std::set<NodeId> answered; answered.size() < peers.size();) {
    Answer answer = answers.next().value_or(std::nullopt);
    if (!answer) continue;
    const Found found = take(answer->second);
    if (found == Found::kFetched || found >= Found::kNoRoom) return found;
    worst = std::max(worst, found);
    answered.insert(answer->first);
    if (found == Found::kNotYet) asked->erase(answer->first);
  }
  return worst;
}

// --- Large bodies

bool Repair::stops() const {
  const Cancellation* stop = loop_.stopping();
  return stop != nullptr && stop->cancelled();
}

void Repair::want(uint32_t shard, const shard::LargeBody& body) {
  if (!services_.kv.durable()) return;  // the disk accepts no writes
  chunks_.forget(shard, body.number);
  missing_.add({.shard = shard, .row = body, .due = services_.runtime.clock().now()},
               services_.runtime.clock().now());
  wanted_.notify_one();
}

void Repair::expect(uint32_t shard, const shard::LargeBody& body, LogIndex entry) {
  if (!services_.kv.durable() || chunks_.here(shard, body)) return;
  services_.runtime.probe("chunks.entry_came_first");
  const Instant now = services_.runtime.clock().now();
  if (missing_.next_due() > now + kRouterFirst) wanted_.notify_one();
  missing_.add({shard, body, entry, State::kArriving, now + kRouterFirst}, now);
}

void Repair::retry_all(uint32_t shard, State from, State to) {
  for (const uint64_t body : std::set(missing_.in_state(shard, from)))
    missing_.reschedule(shard, body, to, services_.runtime.clock().now());
  wanted_.notify_one();
}

void Repair::retry_given_up(uint32_t shard) {
  retry_all(shard, State::kAway, State::kDeferred);
  retry_all(shard, State::kLost, State::kDeferred);
}

// A drive may hold a million bodies, so one of each shard finds out whether it has returned.
void Repair::probe_absent_drives() {
  for (const auto& [id, group] : groups_) {
    const auto shard = static_cast<uint32_t>(id.value());
    if (const std::set<uint64_t>& awaited = missing_.in_state(shard, State::kAway);
        !awaited.empty())
      missing_.reschedule(shard, *awaited.begin(), State::kAway, services_.runtime.clock().now());
  }
}

// Another node may have adopted a drive. The lost bodies take turns in finding that out.
void Repair::probe_lost_bodies() {
  auto& [shard, body] = probed_;
  if (missing_.is_busy(shard, body) || missing_.summary().lost == 0) return;
  while (missing_.in_state(shard, State::kLost).upper_bound(body) ==
         missing_.in_state(shard, State::kLost).end())
    probed_ = {(shard + 1) % services_.cluster.shards(), 0};
  body = *missing_.in_state(shard, State::kLost).upper_bound(body);
  missing_.reschedule(shard, body, State::kLost, services_.runtime.clock().now());
  wanted_.notify_one();
}

Status Repair::complete(uint32_t shard, const shard::LargeBody& body, Instant deadline, Rate rate) {
  for (bool first = true; !chunks_.here(shard, body);) {
    if (stops()) return {Code::kUnavailable, "this node stops"};
    if (groups_.at(GroupId(shard))->life().vacant()) return {Code::kUnavailable, "not a replica"};
    const Instant began = services_.runtime.clock().now();
    const bool drive_was_away = services_.files != nullptr && services_.files->drives().away();
    const auto lacking = chunks_.try_finish(shard, body);
    if (lacking.ok() && lacking->empty()) return {};
    // Reading a large damaged file may take longer than any deadline, and must lead to its repair.
    if (std::exchange(first, false) && is_damaged(file_of_copy(shard, body.number)))
      deadline = std::max(deadline, after(services_.runtime.clock(),
                                          std::min(kChunkFetchTimeout, deadline - began)));
    DRUMLIN_ASSIGN(const bool gone, chunks_.is_gone(shard, body.number));
    if (gone) return {};
    if (services_.runtime.clock().now() >= deadline) {
      return {Code::kUnavailable, "not all chunks of the body are here"};
    }
    if (!lacking.ok() || chunks_.still_coming(shard, body.number)) {
      chunks_.await_more(std::min(deadline, after(services_.runtime.clock(), kChunkPollInterval)));
      continue;
    }
    services_.runtime.probe("chunks.fetched");
    switch (fetch_all(shard, body, *lacking, deadline, rate)) {
      case Found::kFetched:
        break;
      case Found::kGone:
        return {};
      case Found::kNowhere:
        if (drive_was_away) break;  // it has returned since the look for the file
        return {Code::kNotFound, "no replica has all chunks of the body"};
      case Found::kAway:
        return {Code::kNotFound, Reason::kDriveAway, "only a drive that is away may have the body"};
      case Found::kNoRoom:
        space_.body_did_not_fit();
        return {Code::kNoSpace, "node " + services_.options.self.to_string() + " has no room"};
      case Found::kNotYet:
        services_.runtime.sleep_for(kChunkPollInterval).ignore();
        break;
    }
  }
  return {};
}

// Whether the leader says that it lacks a chunk which this replica lacks too.
bool Repair::leader_lacks(uint32_t shard, const shard::LargeBody& body) {
  const Group& group = *groups_.at(GroupId(shard));
  if (stops() || group.life().vacant()) return false;
  const auto lacking = chunks_.try_finish(shard, body);
  const NodeId leader = group.core().leader();
  if (!lacking.ok() || lacking->empty() || leader == NodeId() || leader == services_.options.self)
    return false;
  // All of it, because a read finds only the damage in the pieces that it covers.
  const ReadChunk chunk{{shard, body.number, lacking->front()}, 0, UINT64_MAX};
  const auto answer =
      services_.nodes.call(leader, chunk, after(services_.runtime.clock(), kLeaderAnswerTimeout));
  return answer.is(Code::kFailedPrecondition) || answer.is(kOnAbsentDrive);
}

Status Repair::complete_or_defer(uint32_t shard, const shard::LargeBody& body, Instant deadline,
                                 Rate rate) {
  // Otherwise the lost bodies would use up the time of each attempt, and leave none for the others.
  const bool asks_first =
      !missing_.in_state(shard, State::kDeferred).empty() && !chunks_.here(shard, body);
  if (!asks_first || !leader_lacks(shard, body)) {
    const Status here = complete(shard, body, deadline, rate);
    if (!here.is(Code::kUnavailable) || !leader_lacks(shard, body)) return here;
  }
  services_.runtime.probe("chunks.deferred");
  if (!missing_.contains(shard, body.number)) want(shard, body);
  missing_.reschedule(shard, body.number, State::kDeferred, services_.runtime.clock().now());
  return {Code::kNotFound, "the leader has lost the body; it is fetched in the background"};
}

Repair::Found Repair::fetch_all(uint32_t shard, const shard::LargeBody& body,
                                const std::vector<uint32_t>& numbers, Instant deadline, Rate rate) {
  struct Shared {
    shard::LargeBody body;
    std::vector<uint32_t> numbers;
    Found worst = Found::kFetched;
  };
  const auto shared = std::make_shared<Shared>(Shared{body, numbers, Found::kFetched});
  fan_out(services_.runtime, "fetch chunk", numbers.size(), kMaxConcurrentFetches,
          [this, shared, shard, deadline, rate](size_t i) {
            if (shared->worst == Found::kGone || shared->worst == Found::kAway) return;
            const uint32_t n = shared->numbers[i];
            const Found found = fetch({{shard, shared->body.number, n},
                                       shared->body.crcs[n],
                                       {},
                                       {},
                                       shared->body.chunk_bytes},
                                      deadline);
            shared->worst = std::max(shared->worst, found);
            if (found != Found::kFetched) return;
            missing_.note_progress(shard, shared->body.number);
            if (rate == Rate::kUnlimited) return;
            // Afterwards, because a wait before the fetch could use up the deadline every time.
            const uint64_t bytes = shared->body.size / shared->body.crcs.size();
            services_.snapshots
                .pass(services_.runtime, bytes, services_.options.snapshot_bytes_per_s,
                      loop_.stopping())
                .ignore();
          });
  return shared->worst;
}

Repair::Found Repair::store(StoreChunk chunk, Blob bytes, observe::Counter& counter) {
  if (bytes.crc32c() != chunk.crc) return Found::kNowhere;
  chunk.bytes = std::move(bytes);
  const Status stored = chunks_.store(chunk, /*wanted=*/true);
  if (stored.is(Code::kNotFound)) return Found::kGone;
  if (!stored.ok()) return stored.is(Code::kNoSpace) ? Found::kNoRoom : Found::kNotYet;
  counter.Increment();
  return Found::kFetched;
}

Repair::Found Repair::fetch(const StoreChunk& chunk, Instant deadline) {
  const ChunkId& id = chunk.id;
  if (!space_.admits_fetched_chunks()) return Found::kNoRoom;
  if (const auto former = chunks_.read_former(id)) {
    const Found found = store(chunk, *former, adopted_);
    if (found == Found::kFetched) services_.runtime.probe("chunks.adopted");
    if (found != Found::kNowhere) return found;
  }
  const auto take = [&](const Result<Blob>& answer) {
    if (answer.is(kCoded)) services_.runtime.probe("coding.no_copy_to_fetch");
    if (answer.is(Code::kNotFound) || answer.is(kCoded)) return Found::kGone;
    // A replica that lacks the chunk says so. All other errors may be temporary.
    if (answer.is(Code::kFailedPrecondition)) return Found::kNowhere;
    if (answer.is(kOnAbsentDrive)) return Found::kAway;
    if (!answer.ok()) return Found::kNotYet;
    return store(chunk, *answer, fetched_);
  };
  const Found found =
      ask(id.shard, ReadChunk{id, 0, UINT64_MAX}, kChunkFetchTimeout, deadline, take);
  const bool own_drive_away = services_.files != nullptr && services_.files->drives().away();
  if (found != Found::kNowhere) return found;
  if (own_drive_away) return Found::kAway;
  const auto theirs = ask_other_site(key_of_chunk(id), deadline);
  return theirs ? store(chunk, *theirs, fetched_) : found;
}

std::optional<Blob> Repair::ask_other_site(const bodies::BodyKey& body, Instant deadline) {
  if (!services_.from_other_site) return std::nullopt;
  Result<Blob> bytes = services_.from_other_site(body, deadline);
  other_site_is_away_ = bytes.is(Code::kUnavailable);
  return bytes.ok() ? std::optional(std::move(*bytes)) : std::nullopt;
}

// For a job that is given up.
Instant Repair::time_of_next_attempt() const {
  return after(services_.runtime.clock(),
               other_site_is_away_ ? kOtherSiteRetryDelay : kGivenUpRetryDelay);
}

void Repair::attempt(const MissingBodies::Body& body) {
  const uint32_t shard = body.shard;
  const uint64_t number = body.row.number;
  const Group& group = *groups_.at(GroupId(shard));
  const Clock& clock = services_.runtime.clock();
  const auto drive_changes = [this] {
    return services_.files == nullptr ? 0 : services_.files->drives().changes();
  };
  const uint64_t changes = drive_changes();
  // The bodies of new entries must come as fast as clients write them.
  const Rate rate = body.entry == MissingBodies::kFromState ? Rate::kLimited : Rate::kUnlimited;
  const Instant deadline = after(clock, 2 * kChunkFetchTimeout);
  const bool is_deferred = body.state >= State::kDeferred;
  const Status here = is_deferred ? complete(shard, body.row, deadline, rate)
                                  : complete_or_defer(shard, body.row, deadline, rate);
  if (here.is(Code::kNoSpace)) services_.runtime.sleep_for(kChunkPollInterval).ignore();
  const Result<bool> gone = here.ok() ? false : chunks_.is_gone(shard, number);
  // A node with a stray copy may have handed the body over since the replicas were asked.
  if (group.life().vacant() || here.ok() || (gone.ok() && *gone) || chunks_.here(shard, body.row)) {
    missing_.end_attempt(shard, number, std::nullopt, clock.now());
    for (const auto& [id, each] : groups_) {
      if (body.state != State::kLost || !chunks_.here(shard, body.row)) break;
      retry_all(static_cast<uint32_t>(id.value()), State::kLost, State::kDeferred);
    }
  } else if (body.state == State::kLost && !here.is(Reason::kDriveAway) &&
             changes == drive_changes() &&
             (here.is(Code::kNotFound) || !missing_.has_progressed(shard, number))) {
    // A node that is silent now had said that it lacks the body.
    return missing_.end_attempt(shard, number, State::kLost, time_of_next_attempt());
  } else if (!is_deferred && missing_.in_state(shard, State::kDeferred).contains(number)) {
    return missing_.end_attempt(shard, number, State::kDeferred, after(clock, kBodyRetryDelay));
  } else if (!here.is(Code::kNotFound) || changes != drive_changes()) {
    // A drive that was adopted since the look for the file may have it.
    const bool leads = group.core().role() == raft::Role::kLeader;
    const bool waits_for_node = !here.is(Code::kNoSpace) &&
                                !missing_.has_progressed(shard, number) &&
                                (leads || (is_deferred && leader_lacks(shard, body.row)));
    return missing_.end_attempt(shard, number, waits_for_node ? State::kDeferred : State::kOverdue,
                                after(clock, kBodyRetryDelay));
  } else if (here.is(Reason::kDriveAway)) {
    services_.runtime.probe("chunks.await_drive");
    return missing_.end_attempt(shard, number, State::kAway, time_of_next_attempt());
  } else {
    services_.observer.log.error(
        "repair", "no replica has all chunks of an object",
        {{"shard", GroupId(shard)}, {"body", shard::body_name(number)}, {"why", here.message()}});
    missing_.end_attempt(shard, number, State::kLost, time_of_next_attempt());
  }
  // The drive has returned, or was given up.
  if (body.state == State::kAway) retry_all(shard, State::kAway, State::kDeferred);
  chunks_.used(shard, number);
}

std::set<uint64_t> Repair::unusable_bodies(uint32_t shard) const {
  std::set<uint64_t> out = lost_bodies(shard);
  for (const State state : {State::kWanted, State::kOverdue, State::kDeferred, State::kAway})
    out.insert(missing_.in_state(shard, state).begin(), missing_.in_state(shard, state).end());
  return out;
}

std::set<uint64_t> Repair::lost_bodies(uint32_t shard) const {
  std::set<uint64_t> out = missing_.in_state(shard, State::kLost);
  const std::string chunks = bodies::PieceKey::prefix(shard, bodies::BodyKey::kChunks);
  for (auto each = given_up_pieces_.lower_bound(chunks);
       each != given_up_pieces_.end() && each->first.starts_with(chunks); ++each)
    out.insert(bodies::PieceKey::decode(each->first)->body.index);
  return out;
}

// --- Damaged pieces

bool Repair::is_damaged(const drives::FileId& id) const {
  return services_.files != nullptr && services_.files->damaged().contains(id);
}

// A damaged file counts as one piece: its first.
void Repair::copy_damaged(uint32_t shard, uint64_t body) {
  chunks_.distrust(shard, body);
  damaged_files_.push_back(bodies::PieceKey{key_of_chunk({shard, body, 0}), 0}.encode());
}

bool Repair::has_damage() {
  const auto is_of_replica = [this](const drives::FileId& id) {
    const auto group = groups_.find(GroupId(id.shard));
    return id.is_copy() && group != groups_.end() && group->second->life().held();
  };
  if (services_.files != nullptr && std::ranges::any_of(services_.files->damaged(), is_of_replica))
    return true;
  const FaultyFiles files = faulty_files();
  if (!files.lost.empty() || !files.unreadable.empty() || !lost_rows().empty()) return true;
  return tally().waiting > 0 || awaits_repair() || (has_unrepairable() && !unrepairable().empty());
}

std::optional<drives::FileId> Repair::damaged_file_of(const std::string& key) const {
  const auto piece = bodies::PieceKey::decode(key);
  if (!piece || piece->body.generation != bodies::BodyKey::kChunks) return std::nullopt;
  const drives::FileId id = file_of_copy(piece->body.shard, piece->body.index);
  return is_damaged(id) ? std::optional(id) : std::nullopt;
}

// The row of a draft or of an entry that is not applied yet has no checksums: that has to wait.
Repair::Found Repair::restore_file(const drives::FileId& id, Instant deadline) {
  const auto body = read_state(services_, *groups_.at(GroupId(id.shard)),
                               [&](const auto& view, const auto& keys) {
                                 return shard::read_large_body(view, keys, id.body);
                               });
  const Result<bool> gone = chunks_.is_gone(id.shard, id.body);
  if (gone.ok() && *gone) return Found::kGone;
  if (!body.ok() || !*body) return Found::kNotYet;
  chunks_.forget(id.shard, id.body);
  const Status whole = complete(id.shard, **body, deadline);
  chunks_.used(id.shard, id.body);
  if (whole.is(Code::kNotFound) && !whole.is(Reason::kDriveAway)) return Found::kNowhere;
  if (!whole.ok() || is_damaged(id)) return Found::kNotYet;
  services_.runtime.probe("drives.copy_repaired");
  repaired_.Increment();
  return Found::kFetched;
}

void Repair::count_damaged() {
  ++found_;
  damaged_.Increment();
  if (services_.watch != nullptr) services_.watch->value_damaged();
}

void Repair::collect_damaged() {
  std::vector<std::string> keys = services_.kv.upkeep().take_damaged();
  keys.insert(keys.end(), damaged_files_.begin(), damaged_files_.end());
  damaged_files_.clear();
  for (std::string& key : keys) {
    if (damaged_pieces_.keys.size() >= kMaxQueuedPieces) return;
    given_up_pieces_.erase(key);  // a reader has found it damaged again
    if (damaged_pieces_.keys.insert(std::move(key)).second) count_damaged();
  }
}

// Tries each piece once. `nowhere` gets those that no replica has.
size_t Repair::restore_all(PieceQueue& queue, Restore restore_one, Instant deadline,
                           std::vector<std::string>& nowhere) {
  const Clock& clock = services_.runtime.clock();
  size_t whole = 0;
  for (size_t left = queue.keys.size(); left > 0 && clock.now() < deadline; --left) {
    const auto next = queue.keys.upper_bound(queue.last);
    queue.last = next == queue.keys.end() ? *queue.keys.begin() : *next;
    const Found found = (this->*restore_one)(queue.last, deadline);
    if (found == Found::kNoRoom) break;
    if (found == Found::kNowhere) {
      nowhere.push_back(queue.last);
      ++given_up_;
    } else if (found == Found::kFetched || found == Found::kGone) {
      ++whole;
      ++restored_;
    } else {
      continue;
    }
    queue.keys.erase(queue.last);
  }
  return whole;
}

size_t Repair::restore_damaged(Instant deadline) {
  if (!restoring_.lock(deadline).ok()) return 0;
  const Mutex::Guard guard(restoring_, Mutex::Adopt());
  collect_damaged();
  const Clock& clock = services_.runtime.clock();
  for (auto each = given_up_pieces_.begin(); each != given_up_pieces_.end();) {
    const bool is_due = each->second <= clock.now();
    if (is_due && needs_repair(each->first)) damaged_pieces_.keys.insert(each->first);
    each = is_due ? given_up_pieces_.erase(each) : std::next(each);
  }
  const size_t whole = restore_all(damaged_pieces_, &Repair::restore, deadline, giving_up_);
  for (const std::string& key : giving_up_)
    given_up_pieces_[key] = time_of_next_attempt();
  std::erase_if(giving_up_, [this](const std::string& key) { return unrepairable_.contains(key); });
  log_unrepairable(giving_up_);
  giving_up_.clear();
  return whole;
}

// The piece may have been removed or written again since the repair was given up.
bool Repair::needs_repair(const std::string& key) {
  if (damaged_file_of(key)) return true;
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  return services_.runtime.offload([&] { return !view->get(key).ok(); });
}

// kNowhere: the row is not for this value.
Repair::Found Repair::store_piece(const std::string& key, const std::string& value) {
  const Status restored =
      services_.runtime.offload([&] { return services_.kv.upkeep().restore(key, value); });
  if (restored.is(Code::kNoSpace)) return Found::kNoRoom;
  if (restored.is(Code::kFailedPrecondition)) return Found::kNowhere;
  if (!restored.ok()) kv_is_broken(services_, restored);
  services_.runtime.probe("replica.value_mended");
  repaired_.Increment();
  return Found::kFetched;
}

Repair::Found Repair::ask_for_piece(const bodies::PieceKey& piece, Instant deadline,
                                    const std::function<Found(const Blob& value)>& take) {
  const RowRequest request{piece.body.shard, piece.body.generation == bodies::BodyKey::kChunks,
                           piece.encode().substr(bodies::PieceKey::kGenerationEnd)};
  return ask(request.shard, request, kPieceFetchTimeout, deadline, [&](const Result<Blob>& answer) {
    if (answer.is(Code::kNotFound) || answer.is(Code::kCorrupt)) return Found::kNowhere;
    return answer.ok() ? take(*answer) : Found::kNotYet;
  });
}

Repair::Found Repair::restore(const std::string& key, Instant deadline) {
  const auto piece = bodies::PieceKey::decode(key);
  if (!piece || !groups_.contains(GroupId(piece->body.shard))) return Found::kNowhere;
  if (const auto file = damaged_file_of(key)) return restore_file(*file, deadline);
  if (absent_.contains(key)) return fetch_absent(key, piece->body, deadline);
  // The file was repaired or removed meanwhile, or the rows have moved to a file.
  if (piece->body.generation == bodies::BodyKey::kChunks && !needs_repair(key)) return Found::kGone;
  const auto take = [&](const Blob& value) { return store_piece(key, std::string(value.view())); };
  const Found found = ask_for_piece(*piece, deadline, take);
  if (found != Found::kNowhere) return found;
  // The other site has other keys, so it sends the whole body or chunk.
  const auto theirs = ask_other_site(piece->body, deadline);
  kv::Batch rows;
  if (!theirs || !services_.bodies.put(piece->body, *theirs, rows).ok() ||
      piece->piece >= rows.changes().size()) {
    return found;
  }
  return take(Blob(rows.changes()[piece->piece].value->joined()));
}

// Logs the object's name, because only a new upload can repair it.
// NOLINTNEXTLINE(performance-unnecessary-value-param): it yields, so it owns the keys
void Repair::log_unrepairable(std::vector<std::string> keys) {
  if (keys.empty()) return;
  const auto shard_of = [](const std::string& key) {
    return bodies::PieceKey::decode(key)->body.shard;
  };
  std::map<uint32_t, std::set<shard::BodyName>> wanted_of;
  for (const std::string& key : keys) {
    if (const auto body = shard::BodyName::of_row(key)) wanted_of[shard_of(key)].insert(*body);
  }
  std::multimap<std::pair<uint32_t, shard::BodyName>, std::string> owners;
  std::set<uint32_t> searched;
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  for (const auto& [shard, wanted] : wanted_of) {
    const auto group = groups_.find(GroupId(shard));
    if (group == groups_.end()) continue;
    const shard::Keys rows = group->second->applier().keys();
    Result<shard::BodyOwners> found =
        services_.runtime.offload([&, &wanted = wanted] { return owners_of(*view, rows, wanted); });
    if (!found.ok()) continue;  // the next reader of this metadata reports the error
    searched.insert(shard);
    for (auto& [body, owner] : *found)
      owners.emplace(std::pair(shard, body), std::move(owner));
  }
  std::set<std::string> logged;
  for (const std::string& key : keys) {
    const auto body = shard::BodyName::of_row(key);
    if (!body || !searched.contains(shard_of(key))) continue;
    for (auto [known, end] = unrepairable_.equal_range(key); known != end; ++known)
      logged.insert(known->second);
    unrepairable_.erase(key);
    // A piece that no object owns any more gets no entry.
    for (auto [owner, end] = owners.equal_range({shard_of(key), *body}); owner != end; ++owner) {
      unrepairable_.emplace(key, owner->second);
      if (!logged.insert(owner->second).second) continue;
      services_.observer.log.error("replica",
                                   "an object is damaged, and there is no good copy: restore its "
                                   "missing files, or upload it again",
                                   {{"object", owner->second}});
    }
  }
}

void Repair::rename_unrepairable() {
  std::vector<std::string> keys;
  for (const auto& [key, owner] : unrepairable_) {
    if (keys.empty() || keys.back() != key) keys.push_back(key);
  }
  log_unrepairable(std::move(keys));
}

std::vector<std::string> Repair::unrepairable() {
  std::vector<std::string> whole;
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  services_.runtime.offload([&, keys = unrepairable_] {
    for (const auto& [key, owner] : keys) {
      if (view->get(key).ok()) whole.push_back(key);  // repaired, written again, or removed
    }
  });
  for (const std::string& key : whole) {
    if (!damaged_file_of(key) && !absent_.contains(key)) unrepairable_.erase(key);
  }
  // A pack that has lost members since is named anew: they were deleted, or are in another pack.
  std::vector<std::string> outdated;
  std::map<std::string, std::pair<std::string, size_t>> uses;  // the row, and the names, by key
  for (const auto& [key, owner] : unrepairable_) {
    const bodies::BodyKey body = bodies::PieceKey::decode(key)->body;
    const auto group = groups_.find(GroupId(body.shard));
    if (body.generation != bodies::BodyKey::kChunks || group == groups_.end()) continue;
    auto& [row, names] = uses[key];
    if (names++ == 0) row = group->second->applier().keys().pack_use(body.index);
  }
  services_.runtime.offload([&] {
    for (const auto& [key, use] : uses) {
      const auto now = shard::read_value<shard::PackUse>(*view, use.first, "use of a pack");
      if (now.ok() && *now && (*now)->members < use.second) outdated.push_back(key);
    }
  });
  log_unrepairable(std::move(outdated));
  std::set<std::string> out;
  for (const auto& [key, owner] : unrepairable_)
    out.insert(owner);
  return {out.begin(), out.end()};
}

Result<std::string> Repair::piece(uint32_t shard, bool chunk, std::string_view suffix) {
  const auto group = groups_.find(GroupId(shard));
  // The shard's present history may have another body under the name of one that is set aside.
  if (group == groups_.end() || group->second->life().set_aside())
    return Status(Code::kNotFound, "not a replica");
  const shard::Keys keys =
      chunk ? shard::Keys(shard, bodies::BodyKey::kChunks) : group->second->applier().keys();
  const std::string key = keys.all() + std::string(suffix);
  if (!bodies::PieceKey::is_piece(key)) {
    return Status(Code::kInvalidArgument, "not the row of a body");
  }
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  Result<std::optional<std::string>> value =
      services_.runtime.offload([&] { return view->get(key); });
  if (!value.ok()) return value.status();
  if (*value) return std::move(**value);
  const auto wanted = bodies::PieceKey::decode(key);
  if (!chunk || !wanted) return Status(Code::kNotFound, "there is no such row");
  // The asker has rows where this node has a file.
  const auto bytes = chunks_.read({shard, wanted->body.index, wanted->body.n}, 0, UINT64_MAX);
  if (bytes.is(Code::kUnavailable) || bytes.is(kOnAbsentDrive)) return bytes.status();
  kv::Batch rows;
  if (bytes.ok()) DRUMLIN_TRY(services_.bodies.put(wanted->body, *bytes, rows));
  if (wanted->piece >= rows.changes().size())
    return Status(Code::kNotFound, "there is no such row");
  return rows.changes()[wanted->piece].value->joined();
}

}  // namespace drumlin::replica
