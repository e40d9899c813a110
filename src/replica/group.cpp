#include "replica/group.h"

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "replica/chunks/chunk_tracker.h"
#include "replica/disk/recovery.h"
#include "replica/packs/pack_reader.h"
#include "shard/command.h"
#include "shard/query.h"

namespace drumlin::replica {
namespace {

// The most entries that one group applies in a turn before other groups run. With more, requests
// that span many shards would all end together, and the other reactors would idle until then.
constexpr size_t kEntriesPerTurn = 16;
constexpr size_t kEntriesPerRun = 64;
constexpr size_t kBytesPerTurn = 4u << 20;
// An expiry that is this late has probably met a lock.
constexpr Duration kExpiryPatience = 200ms;

// The transaction's client has its answer by then.
bool ends_transaction(std::string_view command) {
  return shard::is_kind<shard::Finish>(command) || shard::is_kind<shard::Forget>(command);
}

// It must not wait for its own locks. Its session has the reply.
bool is_resent_prepare(std::string_view command, const shard::Locks& locks) {
  const auto decoded = shard::decode_command(command);
  const auto* const prepare = decoded.ok() ? decoded->payload.get_if<shard::Prepare>() : nullptr;
  return prepare != nullptr && locks.prepared(prepare->id);
}

}  // namespace

Group::Group(Services& services, Loop& loop, GroupId id, std::unique_ptr<raft::Raft> core,
             std::unique_ptr<Applier> applier)
    : services_(services),
      loop_(loop),
      id_(id),
      core_(std::move(core)),
      applier_(std::move(applier)),
      recovered_(core_->last_index()),
      reported_commit_(core_->commit()),
      log_(services, loop, id, *core_),
      snapshots_(services, loop, id, *core_, *applier_,
                 [this](LogIndex index, Term term) { snapshot_installed(index, term); }),
      waiters_(services.runtime),
      lock_waits_(services.runtime,
                  services.observer.metrics.latency(
                      "drumlin_lock_wait_seconds",
                      "How long requests have waited for keys that transactions had locked."),
                  [this]() -> const shard::Locks& { return applier_->transactions(); }),
      pause_(services.runtime),
      applied_(services.runtime.scheduler(), services.runtime.clock()),
      objects_written_(services.observer.metrics.counter(
          "drumlin_objects_written_total",
          "Objects created or overwritten in shards that this node leads")),
      objects_deleted_(services.observer.metrics.counter(
          "drumlin_objects_deleted_total", "Objects deleted in shards that this node leads")),
      auditor_(services, loop, id, *core_, *applier_, snapshots_, applied_,
               [this](shard::Payload command) { return propose_own(std::move(command)); }),
      migrator_(services, id, *core_, *applier_, applied_,
                [this](shard::Payload command) { return propose_own(std::move(command)); }),
      cuts_(static_cast<uint32_t>(id.value()), *core_, *applier_, pause_, applied_,
            [this](Instant deadline) {
              return stopped_ ? not_leader({}) : read_barrier({}, deadline).status();
            }),
      life_(*this) {}

Group::~Group() = default;

LedShard Group::led_shard() {
  return {
      services_, loop_, id_, *core_, *applier_, pause_, std::bind_front(&Group::propose_own, this)};
}

// A lease begins at the earliest time, so it would end as soon as the stop is counted.
Status Group::await_counted_stop(Instant deadline) {
  constexpr Duration kClocksPoll = 10ms;
  while (!stopped_ && core_->role() == raft::Role::kLeader && loop_.clocks() != nullptr &&
         loop_.clocks()->is_about_to_count_its_stop()) {
    if (services_.runtime.clock().now() >= deadline)
      return {Code::kUnavailable, "the node has just started, and asks the other clocks"};
    DRUMLIN_TRY(services_.runtime.sleep_for(kClocksPoll));
  }
  return {};
}

Result<std::string> Group::propose(Buffer command, Instant deadline) {
  DRUMLIN_TRY(await_counted_stop(deadline));
  std::optional<LockWaitQueue::Ticket> ticket;
  bool after_expiry = false;
  if (!lock_waits_.free() || pause_.draining()) {
    auto [claims, waits] = shard::claims_of_command(command.view());
    // Transactions whose locks overlap would keep a key from expiring, so they take turns.
    after_expiry = expirer_.is_due(kExpiryPatience);
    for (shard::Claim& claim : claims)
      claim.exclusive = claim.exclusive || after_expiry;
    // A Prepare that cannot wait must not overtake a queued command, which would starve. Nor may it
    // wait for the end of a backup's pause, because the backup waits for staged transactions.
    if (!waits && (after_expiry || pause_.draining() || lock_waits_.is_awaited(claims)))
      return Status(Code::kAborted, "the transaction would have to wait");
    if (waits && lock_waits_.blocks(claims) &&
        !is_resent_prepare(command.view(), applier_->transactions()))
      ticket.emplace(lock_waits_, std::move(claims));
  }
  for (;;) {
    if (ticket) {
      hurry();
      DRUMLIN_TRY(ticket->wait(deadline));
    }
    if (after_expiry && !stopped_ && core_->role() == raft::Role::kLeader) expirer_.tick();
    if (pause_.active()) pause_.wait(shard::is_kind<shard::Finish>(command.view()), deadline);
    Blob sent;
    auto reply = propose_once(std::move(command), deadline, sent);
    if (!reply.ok() || !shard::was_locked(*reply)) {
      if (reply.ok() && ticket) {
        shard::add_lock_wait(*reply, static_cast<uint64_t>(to_us(ticket->waited())));
      }
      return reply;
    }
    // A transaction was prepared while the command was in the log.
    services_.runtime.probe("replica.locked_on_the_way");
    command = std::string(sent.view());
    if (!ticket) ticket.emplace(lock_waits_, shard::claims_of_command(command.view()).claims);
  }
}

// `sent`: the bytes that are in the log, if it has taken the command.
Result<std::string> Group::propose_once(Buffer command, Instant deadline, Blob& sent) {
  if (stopped_ || core_->role() != raft::Role::kLeader) return not_leader(core_->leader());
  if (services_.wal.overloaded(wal::Wal::Source::kOwn)) {
    services_.runtime.probe("replica.log_queue_full");
    return Status(Code::kExhausted, "the log's queue is full");
  }
  const size_t most = services_.runtime.buggify("replica.few_uncommitted",
                                                services_.options.uncommitted_bytes_total,
                                                size_t{1}, size_t{64} << 10);
  // As within a group, a single command is always accepted, whatever its size.
  if (services_.uncommitted_bytes > 0 && services_.uncommitted_bytes + command.size() > most) {
    services_.runtime.probe("replica.uncommitted_full");
    return Status(Code::kExhausted, "too many uncommitted bytes on this node");
  }
  DRUMLIN_TRY(shard::stamp(command, entry_clock_.now()));
  services_.proposed.add(command.size());
  sent = std::move(command).into_blob();
  DRUMLIN_ASSIGN(const raft::Proposed at, core_->propose(sent));
  count_uncommitted();
  ends_transaction(sent.view()) && !lock_waits_.has_waiters() ? loop_.wake_soon(id_)
                                                              : loop_.wake(id_);
  shard::LogTimes times;
  auto reply = waiters_.await_applied(at, deadline, times);
  if (services_.watch != nullptr && !reply.is(Code::kOutcomeUnknown)) {
    reply.ok() ? services_.watch->acknowledged(id_, at.index, at.term, *reply)
               : services_.watch->refused(id_, at.index, at.term);
  }
  if (reply.ok()) shard::add_log_times(*reply, times);
  return reply;
}

// A request may be about to wait for an entry that Loop::wake_soon() holds back.
void Group::hurry() {
  if (core_->has_output()) loop_.wake(id_);
}

// Proposes a command of the group itself, without waiting for the reply.
Result<raft::Proposed> Group::propose_own(shard::Payload command) {
  if (services_.wal.overloaded(wal::Wal::Source::kOwn)) {
    return Status(Code::kExhausted, "the log's queue is full");
  }
  shard::Command stamped;
  const shard::EntryTime time = entry_clock_.now();
  stamped.log_time = time.stamp;
  stamped.doubt = time.doubt;
  stamped.payload = std::move(command);
  DRUMLIN_ASSIGN(const raft::Proposed at, core_->propose(Blob(shard::encode(stamped))));
  loop_.wake(id_);
  return at;
}

Result<LogIndex> Group::read_barrier(const QueryRequest& request, Instant deadline) {
  ReplicaObserver* const watch = services_.watch;
  const Term term = core_->term();
  if (const auto index = core_->read_index_with(request.asker, request.term, request.disk)) {
    if (watch != nullptr) watch->read_confirmed(id_, *index, term, Duration(0), request.asker);
    return *index;
  }
  const Instant asked = watch != nullptr ? services_.runtime.clock().now() : Instant();
  const uint64_t id = waiters_.next_read();
  DRUMLIN_TRY(core_->read_index(id));
  loop_.wake(id_);
  auto index = waiters_.await_confirmed(id, deadline);
  if (index.is(Code::kTimeout)) core_->forget_read(id);
  if (index.ok() && watch != nullptr)
    watch->read_confirmed(id_, *index, term, services_.runtime.clock().now() - asked, NodeId());
  return index;
}

Result<QueryReply> Group::query(const QueryRequest& request, Instant deadline) {
  if (request.confirmed != LogIndex()) return query_confirmed(request, deadline);
  if (stopped_ || core_->role() != raft::Role::kLeader) return not_leader(core_->leader());
  if (const auto pause = shard::pause_in(request.query)) pause_.set(*pause);
  if (const auto node = shard::node_to_tell(request.query)) {
    to_tell_.insert(NodeId(*node));
    return query_feed(request, deadline);
  }
  const uint64_t state = life_.states_discarded();
  DRUMLIN_ASSIGN(const LogIndex index, read_barrier(request, deadline));
  while (applied() < index) {
    if (stopped_ || state != life_.states_discarded()) return not_leader({});
    if (applied_.wait(deadline) != Wake::kNotified) {
      return Status(Code::kTimeout, "the read index was not applied in time");
    }
  }
  if (!lock_waits_.free()) hurry();
  DRUMLIN_TRY(lock_waits_.await_writers(request.query, deadline));
  // A follower does not measure the instant, so it could not give expiries their exact dates.
  if (request.applied != LogIndex() && request.applied >= applied() && !is_instant_ahead()) {
    if (state != life_.states_discarded()) return not_leader({});
    QueryReply confirmation;
    confirmation.confirmed = applied();
    return confirmation;
  }
  PackedReads packed;
  auto reply = answer(request, deadline, packed);
  // Other replicas may have an intact copy of a damaged body. For a packed one they were asked.
  const auto is_damaged_here = [&] { return reply.is(Code::kCorrupt) && !packed.met_lost_body; };
  if (is_damaged_here() && !life_.alone() && loop_.bodies() != nullptr) {
    (void)loop_.bodies()->restore_damaged(deadline);
    if (stopped_ || core_->role() != raft::Role::kLeader) return not_leader(core_->leader());
    reply = answer(request, deadline, packed);
    if (is_damaged_here()) reply = Status(Code::kUnavailable, reply.status().message());
  }
  if (packed.met_absent_body && loop_.bodies() != nullptr)
    loop_.bodies()->body_absent(static_cast<uint32_t>(id_.value()));
  // The answer came from a wrong state.
  if (state != life_.states_discarded()) return not_leader({});
  if (reply.ok() && services_.watch != nullptr) services_.watch->read_served(id_, index, applied());
  return reply;
}

bool Group::is_instant_ahead() const {
  return applier_->level() >= shard::kTimeBounds && applier_->time().ahead() > Duration(0);
}

Result<QueryReply> Group::answer(const QueryRequest& request, Instant deadline,
                                 PackedReads& packed) {
  for (;;) {
    std::optional<QueryRequest> timed;
    if (is_instant_ahead())
      timed.emplace(request).query = shard::with_max_ahead(request.query, entry_clock_.ahead());
    Result<QueryReply> reply = applier_->query(timed ? *timed : request, deadline, packed);
    if (packed.wanted.empty()) return reply;
    if (loop_.packs() == nullptr) return Status(Code::kUnavailable, "packs cannot be read here");
    DRUMLIN_TRY(loop_.packs()->fetch(static_cast<uint32_t>(id_.value()), packed, deadline));
    if (stopped_) return not_leader({});
  }
}

// The leader has passed the read barrier, and waited for the transactions that write these keys.
// Any state from then on is as good as the leader's.
Result<QueryReply> Group::query_confirmed(const QueryRequest& request, Instant deadline) {
  if (stopped_ || life_.vacant() || !life_.sound() || applied() < request.confirmed)
    return not_leader({});
  services_.runtime.probe("replica.follower_answered");
  return query_feed(request, deadline);
}

// Only committed entries are applied, so events are never wrong, even if this leader was deposed: they
// may be late.
Result<QueryReply> Group::query_feed(const QueryRequest& request, Instant deadline) {
  const uint64_t state = life_.states_discarded();
  PackedReads packed;
  auto reply = answer(request, deadline, packed);
  return state == life_.states_discarded() ? std::move(reply) : not_leader({});
}

// Also when this leader is deposed: then they find the next one.
void Group::tell_of_events() {
  const auto shard = static_cast<uint32_t>(id_.value());
  for (const NodeId node : std::exchange(to_tell_, {})) {
    if (node == services_.options.self) {
      if (services_.on_news) services_.on_news(shard);
      continue;
    }
    std::string payload;
    Writer(payload).u32(shard);
    loop_.tell(node, kNews, std::move(payload));
  }
}

// Entries that were in the log at the start count as lacking their bodies until they are applied.
void Group::note_missing_bodies() {
  const LogIndex lacking = loop_.lacks_from(id_);
  const bool replays = applied() < recovered_ && (lacking == LogIndex() || lacking > applied());
  core_->set_lacks_from(replays ? applied() + 1 : lacking);
}

bool Group::is_idle(Duration within) const {
  if (!core_->is_idle() || applied() != core_->commit() || !life_.takes_ticks() || waiting() > 0 ||
      lost_leadership_ != kNever || migrator_.running()) {
    return false;
  }
  if (core_->role() != raft::Role::kLeader) return true;
  const ShardPlacement& placement = services_.cluster.placement_of(id_);
  const Options& options = services_.options;
  const auto preferred = core_->progress().find(placement.preferred_leader);
  const bool hands_over = options.leader_balance > Duration(0) &&
                          preferred != core_->progress().end() &&
                          options.tick * preferred->second.can_lead_ticks >= options.leader_balance;
  return !hands_over && (!placement.target || *placement.target == core_->members()) &&
         !migrator_.has_work() && !expirer_.is_due(-within);
}

void Group::tick(uint64_t number) {
  note_missing_bodies();
  if (life_.tick()) core_->tick(number);
  if (!is_down()) leaderless_ticks_ = core_->leader() == NodeId() ? leaderless_ticks_ + 1 : 0;
  const Duration patience = services_.options.tick * services_.options.election_ticks_max;
  if (lost_leadership_ != kNever && services_.runtime.clock().now() - lost_leadership_ > patience) {
    lost_leadership_ = kNever;
    waiters_.abandon(applied());
  }
  if (core_->has_output()) loop_.wake(id_);
}

void Group::run_duties() {
  if (!stopped_) date_corrector_.watch();
  for (LeaderDuty* const duty : std::array<LeaderDuty*, 5>{
           &level_raiser_, &mover_, &date_corrector_, &entry_clock_, &expirer_}) {
    if (!stopped_ && core_->role() == raft::Role::kLeader) duty->tick();
  }
}

void Group::set_disk_stalled(bool stalled) {
  if (stopped_) return;
  core_->set_disk_stalled(stalled);
  if (core_->has_output()) loop_.wake(id_);
}

Status Group::transfer_leadership(NodeId to) {
  if (stopped_) return not_leader({});
  DRUMLIN_TRY(core_->transfer_leadership(to));
  loop_.wake(id_);
  return {};
}

void Group::step(raft::Message message) {
  if (stopped_ || !life_.occupy()) return;
  if (services_.watch != nullptr) services_.watch->received(id_, message);
  if (message.type == raft::MessageType::kHeartbeat && message.term >= core_->term())
    life_.heard_leader();
  note_missing_bodies();
  core_->step(std::move(message));
  waiters_.reached(core_->durable(), core_->commit());
  if (core_->has_output()) loop_.wake(id_);
}

void Group::appended(uint64_t append, LogIndex last, Term term) {
  if (stopped_) return;
  core_->log_persisted(append);
  waiters_.reached(core_->durable(), core_->commit());
  // A snapshot may have replaced these entries since.
  const bool of_the_log = last > core_->log().start();
  if (of_the_log && services_.watch != nullptr) services_.watch->durable(id_, last, term);
  loop_.wake(id_);
}

void Group::voted(Term term, NodeId vote) {
  if (stopped_) return;
  if (services_.watch != nullptr) services_.watch->voted(id_, term, vote);
  core_->hard_state_persisted(raft::HardState{term, vote});
  loop_.wake(id_);
}

void Group::compact(LogIndex index, bool pressed) {
  if (stopped_) return;
  pressed = pressed || services_.runtime.buggify("replica.log_pressed");
  for (const auto& [peer, progress] : core_->progress()) {
    if (pressed) break;
    const bool sending = progress.state == raft::Progress::State::kSnapshot;
    index = std::min(index, sending ? snapshots_.pinned(progress.match) : progress.match);
  }
  index = std::min(index, applied());  // applied() has decreased if the state was discarded since
  if (index <= core_->log().start()) return;
  if (services_.watch != nullptr) services_.watch->state_relied_on(id_, index);
  core_->compact(index);
}

bool Group::has_work() const {
  return !stopped_ && (core_->has_output() || (applied() < may_apply() && !applying_slowly_));
}

void Group::take_output(std::vector<raft::Message>& out) {
  if (stopped_) return;
  if (!held_replies_.empty() && !log_.awaits_snapshot_mark()) {
    std::ranges::move(held_replies_, std::back_inserter(out));
    held_replies_.clear();
  }
  while (core_->has_output()) {
    raft::Output output = core_->take_output();
    if (output.role_changed) role_changed();
    if (output.hard_state) {
      services_.hard_states.put(id_, {output.hard_state->term, output.hard_state->vote});
    }
    for (raft::Output::Append& batch : output.appends)
      log_.append(std::move(batch));
    for (raft::Message& message : output.messages) {
      if (services_.watch != nullptr) services_.watch->sending(id_, message);
      const bool waits =
          message.type == raft::MessageType::kAppendReply && log_.awaits_snapshot_mark();
      (waits ? held_replies_ : out).push_back(std::move(message));
    }
    for (const raft::Output::Fetch& wanted : output.fetches)
      log_.fetch(wanted);
    for (const raft::Output::Snapshot& wanted : output.snapshots) {
      services_.runtime.spawn("snapshot", [this, wanted] { snapshots_.send(wanted); });
    }
    // An entry of an earlier term may be committed, and yet be missing on a leader of the past.
    if (output.commit_changed && core_->log().term_at(core_->commit()) == core_->term())
      life_.remember_commit(core_->commit(), core_->term());
    if (output.commit_changed && services_.watch != nullptr) {
      const bool leads = core_->role() == raft::Role::kLeader;
      services_.watch->committed(id_, core_->commit(), core_->log().term_at(core_->commit()),
                                 leads ? core_->term() : Term());
    }
    reported_commit_ = core_->commit();
    finish_reads(output);
    if (output.healed != 0) life_.heal(output.healed);
    if (!output.passed_over.empty()) life_.report_full_election(output.passed_over);
  }
  count_uncommitted();
}

// Called in each turn, as the core's uncommitted bytes change only with proposals, commits and
// changes of role, which all end in one.
void Group::count_uncommitted() {
  services_.uncommitted_bytes -= counted_uncommitted_;
  counted_uncommitted_ = core_->uncommitted_bytes();
  services_.uncommitted_bytes += counted_uncommitted_;
}

// The snapshot contains the effects of earlier entries, but not the replies for their proposers.
void Group::snapshot_installed(LogIndex index, Term term) {
  if (stopped_) return;
  const bool repairs = core_->is_voter();
  services_.observer.log.write(repairs ? observe::Level::kInfo : observe::Level::kDebug, "raft",
                               "installed a snapshot", {{"shard", id_}, {"index", index}});
  if (services_.watch != nullptr) services_.watch->installed(id_, index, term);
  auditor_.snapshot_installed();
  if (loop_.bodies() != nullptr) loop_.bodies()->reconcile(static_cast<uint32_t>(id_.value()));
  note_missing_bodies();
  core_->set_state_lost(false);
  if (core_->install_snapshot(index, term, applier_->loaded_members())) log_.begin_after_snapshot();
  waiters_.snapshot_installed(index);
  lock_waits_.unlocked();
  applied_.notify_all();
  loop_.wake(id_);
}

void Group::finish_reads(const raft::Output& output) {
  for (const raft::Output::ReadReady& ready : output.reads_ready)
    waiters_.confirmed(ready.id, ready.index);
  for (const uint64_t id : output.reads_failed)
    waiters_.not_confirmed(id, core_->leader());
}

void Group::role_changed() {
  const bool leader = core_->role() == raft::Role::kLeader;
  services_.observer.trace("raft.role", id_.value(), static_cast<uint64_t>(core_->role()));
  if (leader == was_leader_) return;
  was_leader_ = leader;
  if (leader) {
    lost_leadership_ = kNever;
    expirer_.became_leader();
    auditor_.became_leader();
    services_.observer.log.debug("raft", "leader", {{"shard", id_}, {"term", core_->term()}});
    if (services_.watch != nullptr) {
      services_.watch->became_leader(id_, core_->term(), core_->last_index());
    }
  } else {
    lost_leadership_ = services_.runtime.clock().now();
    lock_waits_.interrupt();
    auditor_.lost_leadership();
    tell_of_events();
    services_.observer.log.debug(
        "raft", "no longer leader",
        {{"shard", id_}, {"term", core_->term()}, {"leader", core_->leader()}});
  }
}

// Only entries that are durable in our own log. Otherwise a crash could leave the kv ahead of the
// log.
LogIndex Group::may_apply() const {
  if (core_->state_lost()) return applied();
  return std::min(core_->commit(), core_->durable());
}

// The kv cannot return rows that the next entry needs, and no other node has them: this shard stops
// applying entries.
void Group::stand_still(const Status& why) {
  services_.observer.log.error(
      "raft", "shard stopped: the key-value store is damaged, and there is no other copy",
      {{"shard", id_}, {"why", why.to_string()}});
  core_->set_state_lost(true);
  loop_.wake(id_);
}

void Group::apply_committed() {
  if (stopped_) return;
  size_t bytes = 0;
  const size_t most =
      services_.runtime.buggify("replica.short_turns", kEntriesPerTurn, size_t{1}, size_t{3});
  // Between two turns, the core may have committed more than it has reported.
  for (size_t n = 0; applied() < std::min(may_apply(), reported_commit_); ++n) {
    if (applying_slowly_) return;
    if (n >= most || bytes >= kBytesPerTurn) {
      loop_.wake(id_);
      return;
    }
    const auto entry = core_->log().cached(applied() + 1);
    std::string reply;
    const bool here = entry && !applier_->locked();
    const Status done = here ? applier_->try_apply(*entry, reply) : Status(Code::kWouldBlock);
    if (done.is(Code::kCorrupt)) {
      stand_still(done);
      return;
    }
    if (!done.ok()) {
      applying_slowly_ = true;
      services_.runtime.spawn("apply", [this] { apply_slowly(); });
      return;
    }
    bytes += entry->data.size();
    finish_apply(*entry, reply, applier_->effects());
  }
}

uint64_t Group::entries_to_apply() const {
  return stopped_ || applying_slowly_ || may_apply() < applied() ? 0 : may_apply() - applied();
}

std::optional<Applier::Run> Group::begin_run() {
  const size_t most = std::min<uint64_t>(entries_to_apply(), kEntriesPerRun);
  std::vector<Applier::Run::Step> steps;
  steps.reserve(most);
  for (size_t bytes = 0; steps.size() < most && bytes < kBytesPerTurn;) {
    const LogIndex index = applied() + steps.size() + 1;
    const auto entry = core_->log().cached(index);
    if (!entry || !Applier::fits_run(*entry)) break;
    bytes += entry->data.size();
    steps.push_back({*entry});
    if (cuts_.wants_position_after(index)) break;
  }
  if (steps.empty()) return std::nullopt;
  std::optional<Applier::Run> run = applier_->begin_run(std::move(steps));
  applying_slowly_ = run.has_value();
  return run;
}

void Group::end_run(Applier::Run& run) {
  const Status ended = applier_->end_run(run);
  applying_slowly_ = false;
  if (run.steps.size() > 1) services_.runtime.probe("replica.several_entries_in_a_run");
  for (const Applier::Run::Step& step : run.steps)
    finish_apply(step.entry, step.reply, step.effects);
  if (ended.is(Code::kCorrupt)) stand_still(ended);
  if (ended.is(Code::kWouldBlock)) apply_committed();  // another run would fail there again
  if (has_work()) loop_.wake(id_);
}

// The next entries to apply, from the core's memory or from disk. Empty if a snapshot has replaced
// them.
std::vector<raft::Entry> Group::next_entries() {
  const LogIndex next = applied() + 1;
  // A snapshot may have been installed since this fiber was spawned.
  const LogIndex last = std::min(may_apply(), reported_commit_);
  if (next > last) return {};
  if (const auto entry = core_->log().cached(next)) return {*entry};
  auto found = log_.read(next, last, kBytesPerTurn);
  if (found.ok()) return std::move(*found);
  if (applied() < next && !core_->state_lost()) {
    services_.runtime.halt("the log cannot be read back: " + found.status().to_string());
  }
  return {};
}

// Does one round of the work that would block the reactor: reads entries from the log and applies
// them in offload jobs. Then turns continue.
void Group::apply_slowly() {
  services_.runtime.probe("replica.applied_slowly");
  const std::vector<raft::Entry> entries = next_entries();
  for (const raft::Entry& entry : entries) {
    if (stopped_ || core_->state_lost()) break;
    if (entry.index <= applied()) continue;  // a snapshot was installed meanwhile
    std::string reply;
    Status done(Code::kWouldBlock);
    if (!applier_->locked()) done = applier_->try_apply(entry, reply);
    if (done.is(Code::kWouldBlock)) done = applier_->apply(entry, reply);
    if (done.ok()) finish_apply(entry, reply, applier_->effects());
    if (done.is(Code::kCorrupt)) {
      stand_still(done);
      break;
    }
  }
  applying_slowly_ = false;
  loop_.wake(id_);
}

// Chunks are checked again if the kv may have been rebuilt since the entry arrived.
void Group::tell_bodies(const raft::Entry& entry, const Applier::Effects& effects) {
  ChunkTracker* const bodies = loop_.bodies();
  if (bodies == nullptr) return;
  const auto shard = static_cast<uint32_t>(id_.value());
  for (const shard::LargeBody& body : shard::chunks_in(entry.command()))
    bodies->used(shard, body, entry.index <= recovered_);
  if (!effects.gone.empty()) bodies->gone(shard, effects.gone);
  if (effects.held_for_readers) bodies->held(shard);
  if (!effects.coded.empty()) bodies->coded(shard, effects.coded);
}

// Only the leader counts changes, so that each counts once in the cluster.
void Group::count_changes(const Applier::Effects& effects) {
  if (core_->role() != raft::Role::kLeader) return;
  objects_written_.Increment(static_cast<double>(effects.objects_written));
  objects_deleted_.Increment(static_cast<double>(effects.objects_deleted));
}

void Group::finish_apply(const raft::Entry& entry, const std::string& reply,
                         const Applier::Effects& effects) {
  core_->applied(entry.index);
  migrator_.applied(entry.index);
  cuts_.on_applied(entry.index);
  count_changes(effects);
  tell_bodies(entry, effects);
  waiters_.applied(entry, reply);
  if (effects.unlocked) lock_waits_.unlocked();
  if (!to_tell_.empty() && applier_->last_event() == entry.index) tell_of_events();
  applied_.notify_all();
  if (const auto question = shard::audit_in(entry.command())) {
    auditor_.applied(entry.index, *question);
  }
}

void Group::stop() {
  if (std::exchange(stopped_, true)) return;
  snapshots_.stop();
  log_.stop();
  auditor_.stop();
  migrator_.stop();
  waiters_.stop();
  pause_.set(Duration(0));
  pause_.hold_all(Duration(0));
  lock_waits_.interrupt();
  applied_.notify_all();
}

}  // namespace drumlin::replica
