// Snapshots: the receiving side.
#include "replica/snapshots/snapshots.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "replica/chunks/chunk_tracker.h"

namespace drumlin::replica {

Snapshots::Snapshots(Services& services, Loop& loop, GroupId group, raft::Raft& core,
                     Applier& applier, Installed installed)
    : services_(services),
      loop_(loop),
      group_(group),
      core_(core),
      applier_(applier),
      installed_(std::move(installed)),
      useful_until_(core.last_index() + 1),
      last_part_(services.runtime.clock().now()),
      receiving_(services.runtime.scheduler(), services.runtime.clock()),
      sent_bytes_(services.observer.metrics.counter(
          "drumlin_snapshot_sent_bytes_total", "Bytes of snapshots sent to lagging replicas")) {}

uint64_t Snapshots::hash_with(uint64_t hash, const SnapshotPart& part) {
  for (const SnapshotPart::Row& row : part.rows)
    hash = xxh3(row.value, xxh3(row.key, hash));
  return hash;
}

Result<SnapshotReply> Snapshots::receive(const SnapshotPart& part) {
  if (stopped_) return Status(Code::kUnavailable, "stopping");
  if (!services_.kv.durable()) {
    return Status(Code::kUnsupported, "a key-value store in memory cannot install a snapshot");
  }
  if (part.term < core_.term() || core_.role() == raft::Role::kLeader) {
    return Status(Code::kAborted, "the sender is no longer the leader");
  }
  if (part.index < core_.log().start()) {
    return Status(Code::kAborted, "older than where our log begins");
  }
  // Applied entries are committed, and durable in our log.
  if (applier_.applied() >= part.index) return SnapshotReply{0, part.index};
  if (receiving_.locked()) return Status(Code::kUnavailable, "a part is being taken");
  const Mutex::Guard guard(receiving_);
  last_part_ = services_.runtime.clock().now();
  return take(part);
}

void Snapshots::rebuild() {
  const Mutex::Guard guard(receiving_);
  if (stopped_ || !core_.state_lost()) return;
  incoming_.reset();
  applier_.rebuild();
  rows_left_ = false;
}

void Snapshots::sweep(bool room) {
  const Duration idle = services_.runtime.clock().now() - last_part_;
  const bool may_go_on =
      applier_.applied() < useful_until_ && idle < services_.options.draft_patience;
  if (stopped_ || !rows_left_ || (room && may_go_on) || receiving_.locked()) return;
  const Mutex::Guard guard(receiving_);
  incoming_.reset();
  applier_.discard_staged();
  rows_left_ = false;
}

Status Snapshots::begin(const SnapshotPart& part) {
  // Pieces are offered without hashes only if nothing has happened to them since that round.
  const bool follows = incoming_ && incoming_->whole && incoming_->transfer == part.continues;
  if (part.continues != 0 && !follows) return {Code::kAborted, "the previous round is gone"};
  incoming_ = Incoming{part.transfer};
  rows_left_ = true;
  useful_until_ = part.index;
  return {};
}

// Returns the positions of the offered rows that are not here. If there are any, nothing is staged.
Result<std::vector<uint32_t>> Snapshots::stage(const SnapshotPart& part) {
  std::vector<uint32_t> lacking = applier_.lacking(part.rows);
  if (!lacking.empty()) return lacking;
  if (loop_.bodies() != nullptr) DRUMLIN_TRY(loop_.bodies()->await_bodies_of(part));
  for (const SnapshotPart::Row& row : part.rows)
    unflushed_bytes_ += row.value.size();
  // The kv flushes by the size of its rows, which says nothing about the bodies that a crash costs.
  const bool flush = unflushed_bytes_ >= services_.options.kv_flush_wal_bytes;
  if (flush) unflushed_bytes_ = 0;
  applier_.stage({incoming_->last_key, part.rows, part.last}, flush);
  if (std::ranges::any_of(part.rows, &SnapshotPart::Row::offered))
    services_.runtime.probe("replica.staged_piece_kept");
  if (!part.rows.empty()) incoming_->last_key = part.rows.back().key;
  incoming_->hash = hash_with(incoming_->hash, part);
  incoming_->received += part.rows.size();
  return lacking;
}

Result<SnapshotReply> Snapshots::take(const SnapshotPart& part) {
  if (part.offset == 0 && (!incoming_ || incoming_->transfer != part.transfer))
    DRUMLIN_TRY(begin(part));
  if (!incoming_ || incoming_->transfer != part.transfer || part.offset > incoming_->received) {
    return Status(Code::kAborted, "the transfer has ended");
  }
  SnapshotReply reply;
  reply.takes_offers = true;
  if (part.offset == incoming_->received && !incoming_->whole) {
    DRUMLIN_ASSIGN(reply.lacking, stage(part));
  }
  reply.received = incoming_->received;
  if (!part.last || !reply.lacking.empty()) return reply;
  incoming_->whole = incoming_->hash == part.hash;
  if (incoming_->whole && part.again) return reply;
  if (!std::exchange(incoming_, {})->whole)
    return Status(Code::kAborted, "the rows do not match their hash");
  if (!applier_.install(part.index, part.index_term)) {
    if (applier_.applied() < part.index)
      return Status(Code::kAborted, "the rows are not a valid state");
    return SnapshotReply{0, part.index};
  }
  rows_left_ = false;
  installed_(part.index, part.index_term);
  const Lsn mark = services_.wal.last();
  applier_.sweep();
  // See GroupLog::awaits_snapshot_mark().
  if (services_.wal.durable() < mark) DRUMLIN_TRY(services_.wal.wait_durable(mark, kNever));
  loop_.wake(group_);
  reply.installed = part.index;
  return reply;
}

}  // namespace drumlin::replica
