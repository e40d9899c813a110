#include "replica/snapshots.h"

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "replica/chunks/chunk_tracker.h"
#include "shard/large/rows.h"

namespace drumlin::replica {
namespace {

constexpr Duration kPartTimeout = 10s;
constexpr Duration kRetryPause = 300ms;
constexpr int kTries = 5;  // attempts to send a part
constexpr Duration kChunksTime =
    kPartTimeout * 8 / 10;  // time to fetch the chunks of a part before its answer is due
constexpr Duration kFullPause = 3s;

size_t bytes_of(const SnapshotPart::Row& row) {
  return row.key.size() + row.value.size() + 16;
}

// Adds a row to the hash over all rows of a snapshot.
uint64_t add_row(uint64_t hash, const SnapshotPart::Row& row) {
  return xxh3(row.value, xxh3(row.key, hash));
}

}  // namespace

// Reads the rows of an image, one part at a time.
class Snapshots::Source {
 public:
  Source(Runtime& runtime, size_t part_bytes, const Applier::Image& image)
      : runtime_(runtime),
        part_bytes_(part_bytes),
        prefix_(image.prefix.size()),
        cursor_(image.view->cursor(image.prefix, shard::Keys::after_prefix(image.prefix))) {}

  // Fills `part` with the next rows. Yields.
  Status next(SnapshotPart& part) {
    const size_t most =
        runtime_.buggify("replica.small_snapshot_parts", part_bytes_, size_t{1}, size_t{4096});
    part.offset += part.rows.size();
    part.rows.clear();
    Status status;
    runtime_.offload([&] {
      size_t bytes = 0;
      for (; cursor_->valid() && bytes < most; cursor_->next()) {
        part.rows.push_back(
            {std::string(cursor_->key().substr(prefix_)), std::string(cursor_->value())});
        part.hash = add_row(part.hash, part.rows.back());
        bytes += bytes_of(part.rows.back());
      }
      part.last = !cursor_->valid();
      status = cursor_->status();
      bytes_ = bytes;
    });
    return status;
  }
  size_t bytes() const { return bytes_; }  // size of the last part

 private:
  Runtime& runtime_;
  size_t part_bytes_;
  size_t prefix_;
  std::unique_ptr<kv::Cursor> cursor_;
  size_t bytes_ = 0;
};

Snapshots::Snapshots(Services& services, Loop& loop, GroupId group, raft::Raft& core,
                     Applier& applier, Installed installed)
    : services_(services),
      loop_(loop),
      group_(group),
      core_(core),
      applier_(applier),
      installed_(std::move(installed)),
      rows_left_(!services.options.alone),
      receiving_(services.runtime.scheduler(), services.runtime.clock()) {}

bool Snapshots::wanted_still(const raft::Output::Snapshot& wanted) const {
  return !stopped_ && core_.role() == raft::Role::kLeader && core_.term() == wanted.term;
}

void Snapshots::send(const raft::Output::Snapshot& wanted) {
  Result<LogIndex> sent = Status(Code::kCancelled);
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
  const Applier::Image image = applier_.image();
  // The log may have been truncated past this image while it was taken; another attempt can
  // succeed.
  if (image.index < core_.log().start()) return Status(Code::kAborted, "the log was cut meanwhile");
  const auto pin = sending_.insert(image.index);
  auto sent = send_image(image, wanted);
  sending_.erase(pin);
  return sent;
}

Result<LogIndex> Snapshots::send_image(const Applier::Image& image,
                                       const raft::Output::Snapshot& wanted) {
  SnapshotPart part;
  part.shard = static_cast<uint32_t>(group_.value());
  part.term = wanted.term;
  part.index = image.index;
  part.index_term = core_.log().term_at(image.index);
  std::array<char, 8> id{};
  services_.runtime.secure_random(id);  // two transfers must not have the same id
  part.transfer = load_le<uint64_t>(id.data()) | 1;
  services_.observer.log.info("raft", "sending a snapshot",
                              {{"shard", group_}, {"to", wanted.peer}, {"index", image.index}});
  Source source(services_.runtime, services_.options.snapshot_part_bytes, image);
  while (wanted_still(wanted)) {
    if (part.offset > 0 && services_.runtime.buggify("replica.cut_snapshot"))
      return Status(Code::kAborted, "buggify");
    DRUMLIN_TRY(source.next(part));
    DRUMLIN_TRY(services_.snapshots.pass(services_.runtime, source.bytes(),
                                         services_.options.snapshot_bytes_per_s, loop_.stopping()));
    DRUMLIN_ASSIGN(const SnapshotReply reply, send_part(wanted.peer, part, wanted));
    if (reply.installed != LogIndex()) return std::min(reply.installed, image.index);
    if (part.last || reply.received != part.offset + part.rows.size()) {
      return Status(Code::kAborted, "the receiver has lost the earlier parts");
    }
  }
  return Status(Code::kAborted, "no longer leader");
}

Result<SnapshotReply> Snapshots::send_part(NodeId to, const SnapshotPart& part,
                                           const raft::Output::Snapshot& wanted) {
  Status last;
  for (int i = 0; i < kTries && wanted_still(wanted); ++i) {
    if (i > 0) {
      services_.runtime.probe("replica.snapshot_part_again");
      DRUMLIN_TRY(services_.runtime.sleep_for(kRetryPause, loop_.stopping()));
    }
    auto reply =
        loop_.call(to, kSnapshot, encode(part), after(services_.runtime.clock(), kPartTimeout));
    if (reply.ok()) return decode_snapshot_reply(*reply);
    last = reply.status();
    if (last.is(Code::kExhausted)) i = 0;  // the receiver is still fetching chunks
    if (last.is(Code::kAborted) || last.is(Code::kUnsupported)) break;
  }
  return last.ok() ? Status(Code::kAborted, "no longer leader") : last;
}

Result<SnapshotReply> Snapshots::receive(SnapshotPart part) {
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
  return take(part);
}

void Snapshots::rebuild() {
  const Mutex::Guard guard(receiving_);
  if (stopped_ || !core_.state_lost()) return;
  incoming_.reset();
  applier_.rebuild();
}

void Snapshots::sweep(bool room) {
  const bool comes = incoming_ && room && applier_.applied() < incoming_->index;
  if (stopped_ || !rows_left_ || comes || receiving_.locked()) return;
  const Mutex::Guard guard(receiving_);
  incoming_.reset();
  applier_.begin_install();
  rows_left_ = false;
}

Status Snapshots::get_chunks(const SnapshotPart& part) {
  if (loop_.bodies() == nullptr) return {};
  const Duration patience =
      services_.runtime.buggify("replica.hasty_snapshot") ? 10ms : Duration(kChunksTime);
  const Instant deadline = after(services_.runtime.clock(), patience);
  std::vector<shard::LargeBody> named;
  for (const SnapshotPart::Row& row : part.rows) {
    auto body = shard::large_body_in_row(row.key, row.value);
    if (!body.ok()) return {Code::kAborted, body.status().message()};
    if (*body) named.push_back(std::move(**body));
  }
  if (named.empty()) return {};
  for (const auto& body : loop_.bodies()->incomplete(part.shard, std::move(named))) {
    const Status here = loop_.bodies()->complete(part.shard, body, deadline);
    if (here.is(Code::kUnavailable)) {
      services_.runtime.probe("replica.snapshot_awaits_chunks");
      return {Code::kExhausted, "fetching the chunks of large bodies"};
    }
    // Chunks that no replica has are lost in any case, so the snapshot is accepted without them.
    if (!here.ok()) {
      services_.observer.log.error("raft", "a snapshot refers to chunks that no replica has",
                                   {{"shard", group_}, {"why", here.message()}});
    }
  }
  return {};
}

Result<SnapshotReply> Snapshots::take(SnapshotPart& part) {
  if (part.offset == 0 && (!incoming_ || incoming_->transfer != part.transfer)) {
    incoming_ = Incoming{part.transfer, part.index};
    rows_left_ = true;
    applier_.begin_install();
  }
  if (!incoming_ || incoming_->transfer != part.transfer || part.offset > incoming_->received) {
    return Status(Code::kAborted, "the transfer has ended");
  }
  if (part.offset == incoming_->received) {
    DRUMLIN_TRY(get_chunks(part));
    applier_.fill(part.rows);
    for (const SnapshotPart::Row& row : part.rows)
      incoming_->hash = add_row(incoming_->hash, row);
    incoming_->received += part.rows.size();
  }
  const SnapshotReply so_far{incoming_->received, LogIndex()};
  if (!part.last) return so_far;
  const bool whole = incoming_->hash == part.hash;
  incoming_.reset();
  if (!whole) return Status(Code::kAborted, "the rows do not match their hash");
  if (!applier_.install(part.index, part.index_term)) {
    if (applier_.applied() < part.index)
      return Status(Code::kAborted, "the rows are not a valid state");
    return SnapshotReply{0, part.index};
  }
  rows_left_ = false;
  installed_(part.index, part.index_term);
  applier_.sweep();
  return SnapshotReply{so_far.received, part.index};
}

}  // namespace drumlin::replica
