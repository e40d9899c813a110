#include "shard/invariants/entry.h"

#include <functional>

#include "base/check.h"

namespace drumlin::shard {
namespace {

// Stamps are not validated. Between 1970 and 2116 the arithmetic of LogTime cannot overflow.
bool is_in_safe_range(const LogTime& time) {
  return time.date >= WallTime() && time.instant < WallTime(Duration(int64_t{1} << 62));
}

// Usage, feeds and indexes are all derived from `before` and `after`, so these must fit `what`.
void check_object_change(const Change& change) {
  using What = Change::What;
  switch (change.what) {
    case What::kObjectWritten:
      DRUMLIN_CHECK(change.after && !change.kept);
      DRUMLIN_CHECK_EQ(change.after->version, change.version);
      DRUMLIN_CHECK_EQ(change.after->id, change.named ? change.named->id : 0);
      DRUMLIN_CHECK(!change.named || !change.named->marker);
      return;
    case What::kObjectDescribed:
      DRUMLIN_CHECK(change.before && change.after && !change.kept);
      DRUMLIN_CHECK_EQ(change.after->version, change.version);
      return;
    case What::kObjectDeleted:
    case What::kMarkerAdded:
      DRUMLIN_CHECK(!change.after);
      DRUMLIN_CHECK_EQ(static_cast<bool>(change.before), change.what == What::kObjectDeleted);
      DRUMLIN_CHECK(change.before || change.named, "a delete that changed nothing");
      DRUMLIN_CHECK_EQ(static_cast<bool>(change.kept), change.named.has_value());
      DRUMLIN_CHECK(!change.named || (change.named->marker && change.named->id == change.kept->id));
      return;
    case What::kVersionDeleted:
      DRUMLIN_CHECK(change.named && !change.kept);
      return;
    case What::kVersionDescribed:
      DRUMLIN_CHECK(change.kept && !change.before && !change.after);
      DRUMLIN_CHECK_EQ(change.kept->version, change.version);
      return;
    case What::kBucketCreated:
    case What::kBucketDeleted:
      break;
  }
  DRUMLIN_UNREACHABLE("a change of a bucket");
}

}  // namespace

void check_counters(const State& before, const State& after) {
  DRUMLIN_CHECK_EQ(after.applied, before.applied + 1);
  DRUMLIN_CHECK_GE(after.level, before.level);
  // Modulo 2^64, because a damaged meta record can hold any base.
  DRUMLIN_CHECK_GT(static_cast<int64_t>(after.version() - before.version()), 0);
  DRUMLIN_CHECK(after.last_delete == before.last_delete || after.last_delete == after.version());
  DRUMLIN_CHECK(after.dated == before.dated || after.dated == after.applied_term);
  if (after.era == before.era) return;
  DRUMLIN_CHECK_GE(before.level, kVersionsAfterRestore);
  DRUMLIN_CHECK_EQ(after.era.first, after.applied.value());
}

void check_time(const LogTime& before, const LogTime& after, bool corrects) {
  DRUMLIN_CHECK(corrects || after.date >= before.date);
  if (is_in_safe_range(before) && is_in_safe_range(after)) {
    DRUMLIN_CHECK(after.instant >= before.instant);
  }
}

void check_bucket_row(const BucketRow& before, const BucketRow& after) {
  DRUMLIN_CHECK_GE(after.incarnation, before.incarnation);
  if (after.incarnation != before.incarnation) return;
  DRUMLIN_CHECK_GE(after.epoch, before.epoch);
  DRUMLIN_CHECK(before.state != RowState::kTombstone || after.state == RowState::kTombstone);
  DRUMLIN_CHECK(before.state != RowState::kOpen || after.state != RowState::kTombstone);
  DRUMLIN_CHECK_GE(after.rank_offset, before.rank_offset);
  // Each event is written with its row, so serial numbers have no gaps.
  DRUMLIN_CHECK_LE(after.capture.count - before.capture.count, 1u);
  if (after.epoch != before.epoch) return;
  // A router that knows the epoch relies on what the row had in that epoch.
  DRUMLIN_CHECK(before.state != RowState::kClosed || after.state != RowState::kOpen);
  DRUMLIN_CHECK(after.versioning == before.versioning);
  DRUMLIN_CHECK(before.retention == after.retention ||
                before.retention == after.retention.without_years());
}

void check_command(const Context& c, Locking locking, bool obeys_locks, const Reply& reply) {
  const std::vector<Change>& changes = c.applied.changes;
  // A command that gets kLocked is proposed again, so it must not have run.
  DRUMLIN_CHECK(reply.detail != Detail::kLocked);
  DRUMLIN_CHECK(reply.code == Code::kOk || changes.empty(), "a refused command made changes");
  DRUMLIN_CHECK(locking != Locking::kKey || changes.size() <= 1);
  const bool ends_transaction = !c.transaction.empty();
  DRUMLIN_CHECK(!ends_transaction || locking == Locking::kSelfManaged);
  DRUMLIN_CHECK(ends_transaction || c.participants.empty());
  for (const Change& change : changes) {
    if (change.what == Change::What::kBucketCreated ||
        change.what == Change::What::kBucketDeleted) {
      DRUMLIN_CHECK(change.key.empty() && !change.before && !change.after);
      continue;
    }
    check_object_change(change);
    DRUMLIN_CHECK(locking != Locking::kNone, "an object was changed under Locking::kNone");
    // A transaction writes keys that it holds, with the version of its Prepare.
    if (ends_transaction) continue;
    DRUMLIN_CHECK_EQ(change.version, c.version());
    if (c.locks.free() || !obeys_locks) continue;
    DRUMLIN_CHECK(!c.locks.refuse(Claim{lock_name(change.incarnation, change.key), true, false}),
                  "a locked key was changed");
  }
}

void check_bodies(const Applied& applied, uint64_t index, std::string_view command) {
  const std::less_equal<const char*> not_after;
  for (const BodyEffect& effect : applied.bodies) {
    DRUMLIN_CHECK_GT(effect.size, 0u);
    DRUMLIN_CHECK_EQ(effect.bytes.size(), effect.put ? effect.size : 0);
    DRUMLIN_CHECK(effect.put || effect.id.kind == BodyKind::kInline);
    if (!effect.put) continue;
    DRUMLIN_CHECK(effect.id.kind != BodyKind::kInline || effect.id.index == index);
    // The replica stores a slice of the entry, after the decoded command is gone.
    DRUMLIN_CHECK(not_after(command.data(), effect.bytes.data()) &&
                  not_after(effect.bytes.data() + effect.size, command.data() + command.size()));
  }
}

}  // namespace drumlin::shard
