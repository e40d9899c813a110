#include "shard/shard.h"

#include <algorithm>
#include <utility>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "bodies/keys/piece_key.h"
#include "shard/apply.h"
#include "shard/buckets/usage.h"
#include "shard/feed/apply.h"
#include "shard/indexes/apply.h"
#include "shard/invariants/entry.h"
#include "shard/placement.h"
#include "shard/read.h"
#include "shard/site/feed.h"
#include "shard/site/roles.h"
#include "shard/state_hash.h"
#include "shard/tiers/apply.h"
#include "shard/time/era_rows.h"

namespace drumlin::shard {
namespace {

// What changes that are in `batch` already add to the sum of the hashes of all rows.
Result<uint64_t> rows_added_by(const kv::Batch& batch, const kv::View& view) {
  Overlay rows(view);
  for (const auto& [key, value] : batch.changes())
    value ? rows.put(key, value->joined()) : rows.remove(key);
  kv::Batch again;
  return rows.flush(again);
}

bool changes_rows(const kv::Batch& batch, const std::string& prefix) {
  return std::ranges::any_of(batch.changes(), [&](const kv::Batch::Change& change) {
    return change.key.starts_with(prefix);
  });
}

// Whether a retry of the client gets the same reply, under the id that the client gave the request.
bool is_outcome(const Payload& payload, const Reply& reply, uint32_t level) {
  // A sender with a stale bucket record asks again: that was no answer to the client yet.
  if (reply.code == Code::kAborted) return false;
  // As any other denial, that of an object lock ends with its cause.
  if (reply.detail == Detail::kRetained && level >= kUnstoredLockRefusals) return false;
  // An upload that was not completed may be tried again, under the one id that it has.
  if (holds_alternative<CompleteUpload>(payload)) return reply.code == Code::kOk;
  // A transaction has its outcome when its anchor has decided.
  if (holds_alternative<Prepare>(payload)) return false;
  return !holds_alternative<Decide>(payload) || reply.detail == Detail::kAnswered;
}

// Releases before level 8 applied these two to a locked key, and all replicas must agree.
bool obeys_locks(const Payload& payload, uint32_t level) {
  return level >= kCapture ||
         !(holds_alternative<SetLock>(payload) || holds_alternative<SetAcl>(payload));
}

void pass_time(State& state, const EntryTime& time, bool corrects) {
  if (state.level >= kTimeBounds && state.site.role == SiteRole::kStandby) {
    state.time.pass_at_standby(time, corrects);
    return;
  }
  const LogTime before = state.time;
  state.level >= kTimeBounds ? state.time.pass(time, corrects)
                             : state.time.pass_at_older_level(time.stamp, corrects);
  check_time(before, state.time, corrects);
}

}  // namespace

Result<State> Shard::read_state(const kv::View& view) const {
  DRUMLIN_ASSIGN(const auto meta, view.get(keys_.meta()));
  return meta ? decode_state(*meta) : State{};
}

Status Shard::load_meta(const kv::View& view) {
  state_ = State{};
  can_commit_ = false;
  DRUMLIN_ASSIGN(state_, read_state(view));
  if (state_.level <= known_level_) return {};
  DRUMLIN_ASSIGN(const auto name, view.get(keys_.level()));
  return needs_level(state_.level, name.value_or(std::string()), known_level_);
}

Status Shard::load(const kv::View& view) {
  DRUMLIN_TRY(load_meta(view));
  last_event_ = state_.applied;
  records_stamp_ = state_hash();
  next_expiry_ = WallTime::max();
  const std::string expiries = keys_.expiries();
  const auto first = view.cursor(expiries, Keys::after_prefix(expiries));
  DRUMLIN_TRY(first->status());
  if (first->valid()) {
    const uint64_t at = Reader(first->key().substr(expiries.size())).u64_be();
    next_expiry_ = WallTime(Duration(static_cast<int64_t>(at)));
  }
  buckets_.clear();
  DRUMLIN_TRY(sessions_.load(view, keys_));
  DRUMLIN_TRY(locks_.load(view, keys_));
  return outcomes_.load(view, keys_);
}

Result<Applied> Shard::apply(const kv::View& view, kv::Batch& batch, LogIndex index, Term term,
                             std::string_view bytes) {
  DRUMLIN_CHECK_EQ(index, state_.applied + 1);
  can_commit_ = false;
  staged_ = state_;
  staged_.applied = index;
  staged_.applied_term = term;
  sessions_.discard();
  buckets_.discard();
  outcomes_.discard();
  locks_.discard();
  Applied out;
  if (!batch.empty()) {
    DRUMLIN_ASSIGN(const uint64_t added, rows_added_by(batch, view));
    staged_.rows += added;
  }
  const bool has_eras = state_.level >= kVersionsAfterRestore;
  if (bytes.empty()) {
    if (has_eras && term != state_.applied_term)
      DRUMLIN_TRY(change_base(view, batch, state_.era.base + 1));
  } else {
    DRUMLIN_ASSIGN(const Command command, decode_command(bytes));
    if (const auto* raise = get_if<RaiseLevel>(&command.payload)) {
      if (raise->level > known_level_) return needs_level(raise->level, raise->name, known_level_);
    }
    if (auto known = sessions_.answered(command.session)) {
      probe(probes_, "shard.session_answered_before");
      out.reply = std::move(*known);
    } else {
      const bool corrects = holds_alternative<CorrectTime>(command.payload);
      const EntryTime time{command.log_time, command.doubt};
      pass_time(staged_, time, corrects);
      uint64_t base = state_.era.base;
      if (has_eras && term != state_.dated) {
        staged_.dated = term;
        base = base_by_clock(base, index.value(), command.log_time,
                             state_.level >= kFloorByClock ? state_.site.floor : 0);
      }
      if (has_eras && state_.site.floor > index.value() + base)
        base = state_.site.floor - index.value();
      DRUMLIN_TRY(change_base(view, batch, base));
      Overlay rows(view);
      Context context(keys_, staged_, rows, buckets_, locks_, out, probes_);
      context.author = command.author;
      if (state_.level >= kTimeBounds) context.entry_time = time;
      if (staged_.level < kEventDetails) context.author.address.clear();
      DRUMLIN_ASSIGN(out.reply, perform(context, batch, command));
      // The leader proposes it again, under the same number.
      if (!was_locked(out.reply)) {
        staged_.rows += sessions_.record(command.session, out.reply, keys_, batch);
      }
    }
  }
  check_counters(state_, staged_);
  DRUMLIN_CHECK(staged_.level == state_.level || staged_.level <= known_level_);
  check_bodies(out, index.value(), bytes);
  batch.put(keys_.meta(), encode(staged_));
  staged_event_ = out.has_events ? index : last_event_;
  staged_expiry_ = std::min(out.remaining_expiry.value_or(next_expiry_), out.first_expiry);
  staged_records_ = keys_.shard() == kCatalogueShard && changes_rows(batch, keys_.records());
  can_commit_ = true;
  return out;
}

// From the entry that is being applied on.
Status Shard::change_base(const kv::View& view, kv::Batch& batch, uint64_t base) {
  if (base == staged_.era.base) return {};
  Overlay rows(view);
  DRUMLIN_TRY(begin_era(rows, keys_, staged_.era, {staged_.applied.value(), base}));
  DRUMLIN_ASSIGN(const uint64_t added, rows.flush(batch));
  staged_.rows += added;
  return {};
}

// The command's own reply, or the one that an earlier try of the same client's request was given.
Result<std::string> Shard::perform(Context& c, kv::Batch& batch, const Command& command) {
  State& state = c.state;
  state.rows += outcomes_.purge(state.time.instant, keys_, batch);
  const RequestDigest request = request_of(command.payload);
  if (auto known = outcomes_.answered(request, state.time.instant)) return std::move(*known);
  const bool on_disk = state.level >= kOutcomesOnDisk;
  if (on_disk && request) {
    DRUMLIN_ASSIGN(auto known, find_outcome(c.rows, keys_, request, state.time.instant));
    if (known) return std::move(*known);
  }
  if (!role_admits(state.site, state.level, command.payload))
    return encode(Reply{.code = Code::kReadOnly, .message = {}, .bucket = {}});
  if (is_step_of_earlier_epoch(state.site, state.level, command))
    return encode(Reply{.code = Code::kUnavailable, .message = {}, .bucket = {}});
  const bool obeys = obeys_locks(command.payload, state.level);
  if (!locks_.free() && obeys && locks_.refuse(claims_of(command.payload))) {
    const auto* const prepare = get_if<Prepare>(&command.payload);
    const bool gives_up = prepare != nullptr && !prepare->waits;
    return encode(refused(gives_up ? Detail::kConflict : Detail::kLocked));
  }
  DRUMLIN_ASSIGN(const Reply reply, command.payload.visit([&](const auto& payload) {
    return shard::apply(c, payload);
  }));
  check_command(c, traits_of(command.payload).locking, obeys, reply);
  DRUMLIN_TRY(move_unshared_parts(c));
  DRUMLIN_TRY(count_changes(c));
  DRUMLIN_TRY(record_events(c));
  DRUMLIN_TRY(index_changes(c));
  DRUMLIN_TRY(record_for_site(c));
  std::string encoded = encode(reply);
  const uint64_t index = state.applied.value();
  if (on_disk) DRUMLIN_TRY(purge_outcomes(c.rows, keys_, index, state.time.instant));
  const bool is_kept = request && is_outcome(command.payload, reply, state.level);
  if (is_kept && on_disk)
    DRUMLIN_TRY(record_outcome(c.rows, keys_, request, index, c.latest_instant(), encoded));
  DRUMLIN_ASSIGN(const uint64_t added, c.rows.flush(batch));
  state.rows += added;
  if (is_kept && !on_disk)
    state.rows += outcomes_.record(request, encoded, index, state.time.instant, keys_, batch);
  return encoded;
}

bool Shard::commit_applied() {
  DRUMLIN_CHECK(can_commit_, "no entry is staged");
  can_commit_ = false;
  state_ = staged_;
  last_event_ = staged_event_;
  next_expiry_ = staged_expiry_;
  if (staged_records_) records_stamp_ = state_hash();
  sessions_.commit();
  buckets_.commit();
  outcomes_.commit();
  return locks_.commit();
}

Result<std::string> Shard::query(const kv::View& view, std::string_view bytes,
                                 size_t max_listed_bytes, Cache cache, QueryBodies* bodies) const {
  DRUMLIN_ASSIGN(const Query query, decode_query(bytes));
  BucketRows own;
  BucketRows& buckets = cache == Cache::kUse ? buckets_ : own;
  const Source from{view,   keys_,         state_, buckets, locks_, outcomes_, max_listed_bytes,
                    bodies, records_stamp_};
  return query.visit([&](const auto& q) { return answer(from, q); });
}

ShardPosition Shard::position() const {
  return {{state_.applied.value(), state_.era.base},
          locks_.settled(state_.site.below_next(state_.version())),
          !locks_.free(),
          state_.site.revision,
          state_.site.feed,
          state_.site.copy.shown};
}

uint64_t Shard::state_hash() const {
  return xxh3(encode(state_));
}

Result<Digest> Shard::digest(const kv::View& view) const {
  Digest out;
  DRUMLIN_ASSIGN(State state, read_state(view));
  state.rows = 0;
  const std::string meta = keys_.meta();
  auto cursor = view.cursor(keys_.all(), Keys::after_prefix(keys_.all()));
  for (; cursor->valid(); cursor->next()) {
    if (cursor->key() == meta) continue;
    const uint64_t hash = row_hash(cursor->key(), cursor->value());
    (bodies::PieceKey::is_piece(cursor->key()) ? out.bodies : state.rows) += hash;
  }
  DRUMLIN_TRY(cursor->status());
  out.state = xxh3(encode(state));
  return out;
}

}  // namespace drumlin::shard
