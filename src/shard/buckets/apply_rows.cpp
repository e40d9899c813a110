// Commands on the bucket rows of partitions, which every write of an object checks. They follow the
// catalogue's record (apply.cpp).
#include "shard/apply.h"
#include "shard/codec.h"
#include "shard/consumers/apply.h"
#include "shard/indexes/apply.h"
#include "shard/objects/apply.h"
#include "shard/objects/object_lock.h"

namespace drumlin::shard {
namespace {

Reply only(Code code) {
  Reply reply;
  reply.code = code;
  return reply;
}

}  // namespace

Result<Reply> apply(Context& c, const InstallRow& install) {
  DRUMLIN_ASSIGN(const auto found, c.bucket_row(install.bucket));
  if (!found || found->incarnation < install.incarnation) {
    BucketRow row{install.incarnation, install.epoch, RowState::kOpen, {}};
    if (c.state.level > 0) row.usage.since = c.index();
    if (c.state.level >= kTenants) row.retained.since = c.index();
    if (c.state.level >= kMetadataUsage) row.metadata.since = c.index();
    row.versioning = install.versioning;
    c.write_bucket_row(install.bucket, row);
    return only(Code::kOk);
  }
  const bool there = found->incarnation == install.incarnation && found->epoch == install.epoch &&
                     found->state == RowState::kOpen;
  return only(there ? Code::kOk : Code::kAborted);
}

Result<Reply> apply(Context& c, const CloseRowIfEmpty& close) {
  DRUMLIN_ASSIGN(auto found, c.bucket_row(close.bucket));
  if (!found || found->incarnation != close.incarnation || found->epoch != close.epoch ||
      found->state == RowState::kTombstone) {
    return only(Code::kAborted);
  }
  if (found->state == RowState::kClosed) return only(Code::kOk);
  for (const std::string& rows :
       {c.keys.objects(close.incarnation), c.keys.versions(close.incarnation)}) {
    const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
    DRUMLIN_TRY(cursor->status());
    if (cursor->valid()) return only(Code::kFailedPrecondition);
  }
  for (const std::string& remote : close.awaited) {
    const std::string rows = c.keys.removals(close.incarnation, remote);
    // Doubts come first. They are not awaited, because each lasts for many minutes.
    const auto cursor = c.rows.cursor(Keys::after_prefix(c.keys.doubts(close.incarnation, remote)),
                                      Keys::after_prefix(rows));
    DRUMLIN_TRY(cursor->status());
    if (cursor->valid()) return reply_of(Code::kFailedPrecondition, Detail::kCut, 0);
  }
  found->state = RowState::kClosed;
  c.write_bucket_row(close.bucket, *found);
  return only(Code::kOk);
}

Result<Reply> apply(Context& c, const ReopenRow& reopen) {
  DRUMLIN_ASSIGN(auto found, c.bucket_row(reopen.bucket));
  if (!found || found->incarnation != reopen.incarnation || found->epoch > reopen.epoch ||
      found->state == RowState::kTombstone) {
    return only(Code::kAborted);
  }
  const Retention retention = retention_at_level(reopen.retention, c.state.level);
  if (found->epoch < reopen.epoch) {
    found->epoch = reopen.epoch;
    found->state = RowState::kOpen;
    found->versioning = reopen.versioning;
    found->retention = retention;
    if (reopen.feed_until != WallTime()) {
      // What has changed since the feed ended is not in it.
      if (!found->records(c.state.time.instant)) found->feed.since = c.index();
      // The sender's date, as an instant.
      const Duration ahead = c.entry_time ? c.latest_instant() - c.entry_time->stamp : Duration(0);
      found->feed.until = reopen.feed_until + ahead;
    }
    DRUMLIN_TRY(declare_consumers(c, *found, reopen.consumers));
    DRUMLIN_TRY(declare_indexes(c, *found, reopen.indexes));
    c.write_bucket_row(reopen.bucket, *found);
    return only(Code::kOk);
  }
  // The row may have got this epoch at an older level, or from an earlier release.
  if (retention.years != 0 && found->retention == retention.without_years()) {
    found->retention = retention;
    c.write_bucket_row(reopen.bucket, *found);
  }
  return only(found->state == RowState::kOpen ? Code::kOk : Code::kAborted);
}

Result<Reply> apply(Context& c, const RemoveRow& remove) {
  DRUMLIN_ASSIGN(auto found, c.bucket_row(remove.bucket));
  if (!found || found->incarnation != remove.incarnation || found->epoch != remove.epoch ||
      found->state == RowState::kOpen) {
    return only(Code::kAborted);
  }
  if (found->state == RowState::kClosed) {
    found->state = RowState::kTombstone;
    DRUMLIN_TRY(declare_consumers(c, *found, {}));
    DRUMLIN_TRY(declare_indexes(c, *found, {}));
    c.write_bucket_row(remove.bucket, *found);
    c.rows.remove(c.keys.dependencies(remove.incarnation));
  }
  return only(Code::kOk);
}

}  // namespace drumlin::shard
