// Snapshots: the sending side.
#include <algorithm>
#include <array>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "bodies/keys/piece_key.h"
#include "replica/snapshots/snapshots.h"

namespace drumlin::replica {
namespace {

constexpr Duration kRetryPause = 300ms;
constexpr int kTries = 5;  // attempts to send a part
constexpr Duration kFullPause = 3s;
// Each piece has at most 64 KiB, so a part stays below 16 MiB if the receiver lacks them all.
constexpr size_t kMaxKeysOffered = 256;
// If writes are faster than the transfer, further rounds would not get shorter.
constexpr int kMaxRounds = 8;

// Waits until the limit would let further bytes pass. False: it did so at once, or the node stops.
bool waited_for_rate_limit(Services& services, Cancellation* stop) {
  const Instant began = services.runtime.clock().now();
  const Status passed =
      services.snapshots.pass(services.runtime, 0, services.options.snapshot_bytes_per_s, stop);
  return passed.ok() && services.runtime.clock().now() - began > 1ms;
}

size_t bytes_of(const SnapshotPart::Row& row) {
  return row.key.size() + row.value.size() + 16;
}

}  // namespace

// Reads the rows of an image, one part at a time.
class Snapshots::Source {
 public:
  // What a part has of the pieces of bodies at first.
  enum class Pieces : uint8_t { kValues, kHashes, kKeys };

  Source(Runtime& runtime, size_t part_bytes, const Applier::Image& image)
      : runtime_(runtime),
        part_bytes_(part_bytes),
        image_(image),
        cursor_(image.view->cursor(image.prefix, shard::Keys::after_prefix(image.prefix))) {}

  // Fills `part` with the next rows. Yields.
  Status next(SnapshotPart& part, Pieces pieces) {
    const size_t max =
        runtime_.buggify("replica.small_snapshot_parts", part_bytes_, size_t{1}, size_t{4096});
    part.offset += part.rows.size();
    part.rows.clear();
    withheld_.clear();
    Status status;
    runtime_.offload([&] {
      size_t bytes = 0;
      size_t keys = 0;
      for (; cursor_->valid() && bytes < max && keys < kMaxKeysOffered; cursor_->next()) {
        // The answer to the first part says whether the receiver takes offers.
        const bool piece = bodies::PieceKey::is_piece(cursor_->key());
        if (piece && part.offset == 0 && part.continues == 0 && !part.rows.empty()) break;
        SnapshotPart::Row& row = part.rows.emplace_back();
        row.key = cursor_->key().substr(image_.prefix.size());
        row.offered = pieces != Pieces::kValues && piece;
        if (row.offered && pieces == Pieces::kKeys) {
          ++keys;
        } else {
          row.value = cursor_->value();
        }
        bytes += bytes_of(row);
        if (!row.offered || pieces == Pieces::kKeys) continue;
        row.hash = hash_of_offer(row.value);
        withheld_[part.rows.size() - 1] = std::exchange(row.value, {});
      }
      part.last = !cursor_->valid();
      status = cursor_->status();
    });
    return status;
  }

  // Gives their values to the offered rows at these positions. Yields.
  Status supply(SnapshotPart& part, const std::vector<uint32_t>& lacking) {
    Status status;
    runtime_.offload([&] {
      for (size_t i = 0; i < lacking.size() && status.ok(); ++i)
        status = supply(part, lacking[i]);
    });
    return status;
  }

 private:
  Status supply(SnapshotPart& part, size_t position) {
    if (position >= part.rows.size() || !part.rows[position].offered)
      return {Code::kAborted, "the receiver asks for a row that was not offered"};
    SnapshotPart::Row& row = part.rows[position];
    row.offered = false;
    if (const auto withheld = withheld_.find(position); withheld != withheld_.end()) {
      row.value = std::move(withheld->second);
      return {};
    }
    DRUMLIN_ASSIGN(auto value, image_.view->get(image_.prefix + row.key));
    if (!value) return {Code::kCorrupt, "a piece has vanished from a view"};
    row.value = std::move(*value);
    return {};
  }

  Runtime& runtime_;
  size_t part_bytes_;
  const Applier::Image& image_;
  std::unique_ptr<kv::Cursor> cursor_;
  std::map<size_t, std::string> withheld_;  // values that were read for their hashes, by position
};

bool Snapshots::wanted_still(const raft::Output::Snapshot& wanted) const {
  return !stopped_ && core_.role() == raft::Role::kLeader && core_.term() == wanted.term &&
         core_.members().contains(wanted.peer) &&
         core_.members().disk_of(wanted.peer) == wanted.disk;
}

void Snapshots::send(const raft::Output::Snapshot& wanted) {
  Result<LogIndex> sent = Status(Code::kCancelled);
  // At the rate limit, a further transfer of any shard only makes the others slower, and the log
  // may then outrun them all for ever. So a learner waits. A voter does not: commits may need it.
  while (services_.snapshots_in_transfer > 0 && wanted_still(wanted) &&
         !core_.members().votes(wanted.peer) &&
         waited_for_rate_limit(services_, loop_.stopping())) {
  }
  Semaphore& turns = loop_.snapshot_turns(wanted.peer);
  if (turns.acquire(1).ok()) {
    if (wanted_still(wanted)) sent = send_all(wanted);
    turns.release(1);
  }
  // A full disk does not have space again at once, so wait longer.
  if (sent.is(Code::kNoSpace)) services_.runtime.sleep_for(kFullPause, loop_.stopping()).ignore();
  if (stopped_) return;
  if (!sent.ok() && wanted_still(wanted)) {
    services_.observer.log.warn(
        "raft", "a snapshot did not get there",
        {{"shard", group_}, {"to", wanted.peer}, {"why", sent.status().to_string()}});
  }
  core_.snapshot_sent(wanted, sent.ok() ? *sent : LogIndex());
  loop_.wake(group_);
}

Result<LogIndex> Snapshots::send_all(const raft::Output::Snapshot& wanted) {
  for (Round round;; ++round.number) {
    const Applier::Image image = applier_.image();
    // The log may have been truncated past this image while it was taken; another attempt can
    // succeed.
    if (image.index < core_.log().start())
      return Status(Code::kAborted, "the log was cut meanwhile");
    const auto pin = sending_.insert(image.index);
    ++services_.snapshots_in_transfer;
    auto sent = send_image(image, wanted, round);
    --services_.snapshots_in_transfer;
    sending_.erase(pin);
    if (!sent.ok() || *sent != LogIndex()) return sent;
    services_.runtime.probe("replica.snapshot_round_repeated");
  }
}

// Whether the log may lose the entries after the image before the receiver has them. Compaction
// keeps the newest half of storage.wal_max_bytes for followers.
bool Snapshots::is_outdated(const Applier::Image& image, uint64_t wal_bytes_before) const {
  const uint64_t written = services_.wal.bytes_appended() - wal_bytes_before;
  return image.index < core_.log().start() ||
         (image.index < core_.last_index() && written > services_.options.wal_max_bytes / 4);
}

// Returns 0 if the receiver has all rows, but another round must follow.
Result<LogIndex> Snapshots::send_image(const Applier::Image& image,
                                       const raft::Output::Snapshot& wanted, Round& round) {
  using Pieces = Source::Pieces;
  const uint64_t wal_bytes_before = services_.wal.bytes_appended();
  SnapshotPart part;
  part.shard = static_cast<uint32_t>(group_.value());
  part.term = wanted.term;
  part.to_disk = wanted.disk;
  part.index = image.index;
  part.index_term = core_.log().term_at(image.index);
  // two transfers must not have the same id
  part.transfer = (services_.runtime.secure_u64() + 2 * static_cast<uint64_t>(round.number)) | 1U;
  part.continues = std::exchange(round.transfer, part.transfer);
  // Snapshots are the usual way to fill a new replica, and a join would log hundreds.
  const bool repairs = core_.members().votes(wanted.peer);
  services_.observer.log.write(
      repairs ? observe::Level::kInfo : observe::Level::kDebug, "raft", "sending a snapshot",
      {{"shard", group_}, {"to", wanted.peer}, {"index", image.index}, {"round", round.number}});
  Source source(services_.runtime, services_.options.snapshot_part_bytes, image);
  while (wanted_still(wanted)) {
    if (part.offset > 0 && services_.runtime.buggify("replica.cut_snapshot"))
      return Status(Code::kAborted, "buggify");
    const Pieces offers = part.continues == 0 ? Pieces::kHashes : Pieces::kKeys;
    DRUMLIN_TRY(source.next(part, round.takes_offers ? offers : Pieces::kValues));
    part.again = part.last && round.takes_offers && round.number < kMaxRounds &&
                 is_outdated(image, wal_bytes_before);
    DRUMLIN_ASSIGN(const SnapshotReply reply, deliver(source, part, wanted));
    if (reply.installed != LogIndex()) return std::min(reply.installed, image.index);
    round.takes_offers = reply.takes_offers;
    if ((part.last && !part.again) || reply.received != part.offset + part.rows.size()) {
      return Status(Code::kAborted, "the receiver has lost the earlier parts");
    }
    if (part.again) return LogIndex();
  }
  return Status(Code::kAborted, "no longer leader");
}

// Sends the part, and once more with the offered values that the receiver lacks.
Result<SnapshotReply> Snapshots::deliver(Source& source, SnapshotPart& part,
                                         const raft::Output::Snapshot& wanted) {
  const uint64_t hash_before = part.hash;
  const auto send = [&]() -> Result<SnapshotReply> {
    size_t bytes = 0;
    services_.runtime.offload([&] { part.hash = hash_with(hash_before, part); });
    for (const SnapshotPart::Row& row : part.rows)
      bytes += bytes_of(row);
    DRUMLIN_TRY(services_.snapshots.pass(services_.runtime, bytes,
                                         services_.options.snapshot_bytes_per_s, loop_.stopping()));
    sent_bytes_.Increment(static_cast<double>(bytes));
    return send_part(wanted.peer, part, wanted);
  };
  DRUMLIN_ASSIGN(SnapshotReply reply, send());
  if (reply.lacking.empty()) return reply;
  DRUMLIN_TRY(source.supply(part, reply.lacking));
  return send();
}

Result<SnapshotReply> Snapshots::send_part(NodeId to, const SnapshotPart& part,
                                           const raft::Output::Snapshot& wanted) {
  Status last;
  for (int i = 0; i < kTries && wanted_still(wanted); ++i) {
    if (i > 0) {
      services_.runtime.probe("replica.snapshot_part_again");
      DRUMLIN_TRY(services_.runtime.sleep_for(kRetryPause, loop_.stopping()));
    }
    auto reply = services_.nodes.call(to, part, after(services_.runtime.clock(), kPartTimeout));
    if (reply.ok()) return reply;
    last = reply.status();
    if (last.is(Code::kExhausted)) i = 0;  // the receiver is still fetching chunks
    if (last.is(Code::kAborted) || last.is(Code::kUnsupported)) break;
  }
  return last.ok() ? Status(Code::kAborted, "no longer leader") : last;
}

}  // namespace drumlin::replica
