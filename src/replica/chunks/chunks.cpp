#include "replica/chunks/chunks.h"

#include <algorithm>
#include <utility>

#include "base/hash/digest.h"
#include "shard/large/rows.h"

namespace drumlin::replica {
namespace {

// Bytes of a body between syncs, so that the sync at its end is short.
constexpr uint64_t kSyncBytes = 8 << 20;
// Without a new chunk for so long, a body counts as no longer arriving.
constexpr Duration kStreamPause = 1s;
constexpr Duration kForgetPause = 60s;

bodies::BodyKey key_of(const ChunkId& id) {
  return {id.shard, bodies::BodyKey::kChunks, id.body, id.number};
}

// The common prefix of the keys of a body's chunks.
std::string rows_of(uint32_t shard, uint64_t body) {
  return bodies::PieceKey::prefix(shard, bodies::BodyKey::kChunks, body);
}

}  // namespace

Chunks::Chunks(Services& services, const Groups& groups, Space& space)
    : services_(services),
      groups_(groups),
      space_(space),
      changed_(services.runtime.scheduler(), services.runtime.clock()),
      stored_(services.observer.metrics.counter("drumlin_chunk_bytes_stored_total",
                                                "Bytes of large bodies written on this node")),
      removed_(services.observer.metrics.counter(
          "drumlin_large_bodies_removed_total",
          "Large bodies whose chunks were removed because no object owns them any more")) {}

bool Chunks::occupies(uint32_t shard) const {
  const auto group = groups_.find(GroupId(shard));
  return group != groups_.end() && group->second->occupy();
}

// Reads the disk if necessary.
Result<bool> Chunks::is_gone(uint32_t shard, uint64_t body) {
  const auto group = groups_.find(GroupId(shard));
  if (group == groups_.end()) return Status(Code::kUnavailable, "not a replica");
  const Applier& applier = group->second->applier();
  if (applier.applied() < shard::begun_at(body)) return false;
  const shard::Keys keys = applier.keys();
  auto known = shard::has_large(services_.kv, keys, body);
  if (known.is(Code::kWouldBlock)) {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    services_.runtime.offload([&] { known = shard::has_large(*view, keys, body); });
  }
  if (!known.ok()) return known.status();
  return !*known;
}

Status Chunks::store(const ChunkId& id, uint32_t crc, const Blob& bytes, std::string_view label,
                     bool wanted) {
  if (!services_.kv.durable()) {
    return {Code::kUnsupported, "a key-value store in memory cannot store large bodies"};
  }
  DRUMLIN_ASSIGN(bool gone, is_gone(id.shard, id.body));
  if (gone) return {Code::kNotFound, "the body is gone"};
  if (!occupies(id.shard)) return {Code::kUnavailable, "not a replica"};
  const bool welcome = wanted || space_.level() == Space::Level::kPlenty;
  if (!welcome || !space_.admits_entries(bytes.size())) {
    return {Code::kNoSpace, "the disk of node " + services_.options.self.to_string() + " is full"};
  }
  space_.took(bytes.size());
  const BodyKey key{id.shard, id.body};
  arriving_[key].last = services_.runtime.clock().now();
  Status written;
  ++storing_[id.shard];
  services_.runtime.offload([&] {
    if (bytes.crc32c() != crc) {
      written = Status(Code::kInvalidArgument, "a chunk does not match its checksum");
      return;
    }
    kv::Batch batch;
    batch.set_label(std::string(label));
    written = services_.bodies.put(key_of(id), bytes, batch);
    if (written.ok()) written = services_.kv.write_logged(batch);
  });
  const bool passes = written.is(Code::kNoSpace) || written.is(Code::kInvalidArgument);
  if (!written.ok() && !passes) kv_is_broken(services_, written);
  if (written.ok()) {
    Arriving& arriving = arriving_[key];
    arriving.crcs[id.number] = crc;
    ++arriving.written;
    arriving.bytes += bytes.size();
    arriving.last = services_.runtime.clock().now();
    stored_.Increment(static_cast<double>(bytes.size()));
    if (arriving.bytes >= kSyncBytes) sync(id.shard, id.body);
  }
  --storing_[id.shard];
  changed_.notify_all();
  // The body may have been deleted during the write.
  DRUMLIN_ASSIGN(gone, is_gone(id.shard, id.body));
  if (gone) {
    services_.runtime.probe("chunks.gone_while_stored");
    events_.gone(id.shard, id.body);
    return {Code::kNotFound, "the body is gone"};
  }
  return written;
}

// Makes all chunks durable that were written so far.
void Chunks::sync(uint32_t shard, uint64_t body) {
  Arriving& arriving = known(shard, body);
  arriving.bytes = 0;
  const uint64_t written = arriving.written;
  Status synced;
  services_.runtime.offload([&] { synced = services_.kv.sync_log(); });
  if (!synced.ok()) kv_is_broken(services_, synced);
  const auto still = arriving_.find({shard, body});
  if (still != arriving_.end()) still->second.durable = std::max(still->second.durable, written);
}

Result<Blob> Chunks::read(const ChunkId& id, uint64_t first, uint64_t count) {
  const auto group = groups_.find(GroupId(id.shard));
  if (group == groups_.end()) return Status(Code::kUnavailable, "not a replica");
  if (group->second->vacant()) return Status(Code::kFailedPrecondition, "not a replica");
  note_reader(id.shard, id.body, services_.runtime.clock().now());
  Result<Blob> bytes = Status(Code::kCancelled);
  services_.runtime.offload([&] {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    bytes = services_.bodies.read(key_of(id), first, count, *view);
  });
  if (bytes.ok()) return bytes;
  if (!bytes.is(Code::kNotFound) && !bytes.is(Code::kCorrupt)) {
    kv_is_broken(services_, bytes.status());
  }
  DRUMLIN_ASSIGN(const bool gone, is_gone(id.shard, id.body));
  if (gone) return Status(Code::kNotFound, "the body is gone");
  if (bytes.is(Code::kNotFound)) events_.missing(id.shard);  // otherwise Repair has noted it
  // The asker may be rebuilding too, and would give up on a chunk that is not adopted here yet.
  if (const auto chunk = read_former(id)) {
    return chunk->share(chunk->view().substr(std::min<uint64_t>(first, chunk->size()), count));
  }
  if (bytes.is(Code::kCorrupt) && group->second->alone()) return bytes;
  return Status(Code::kFailedPrecondition, "the chunk is not here: " + bytes.status().message());
}

std::optional<Blob> Chunks::read_former(const ChunkId& id) {
  const auto read = services_.former_body;  // a copy, as it may be cleared meanwhile
  if (!read) return std::nullopt;
  Result<Blob> chunk = Status(Code::kCancelled);
  services_.runtime.offload([&] { chunk = read(key_of(id)); });
  if (!chunk.ok()) return std::nullopt;
  return std::move(*chunk);
}

bool Chunks::here(uint32_t shard, const shard::LargeBody& body) const {
  const auto arriving = arriving_.find({shard, body.number});
  if (arriving == arriving_.end()) return false;
  const auto& crcs = arriving->second.crcs;
  if (crcs.size() < body.crcs.size() || arriving->second.durable < arriving->second.written) {
    return false;
  }
  for (uint32_t n = 0; n < body.crcs.size(); ++n) {
    const auto crc = crcs.find(n);
    if (crc == crcs.end() || crc->second != body.crcs[n]) return false;
  }
  return true;
}

// The record of a body. A new record says that a chunk has come, but not recently.
Chunks::Arriving& Chunks::known(uint32_t shard, uint64_t body) {
  const auto [it, fresh] = arriving_.try_emplace({shard, body});
  if (fresh) it->second.last = services_.runtime.clock().now() - kStreamPause;
  return it->second;
}

// Numbers of the missing chunks. They are looked up by key; chunks stored since the start are known
// to be correct.
std::vector<uint32_t> Chunks::absent(uint32_t shard, const shard::LargeBody& body) {
  std::vector<uint32_t> out;
  Status status;
  std::map<uint32_t, uint32_t> came;
  if (const auto known = arriving_.find({shard, body.number}); known != arriving_.end()) {
    came = known->second.crcs;
  }
  services_.runtime.offload([&] {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    for (uint32_t n = 0; n < body.crcs.size() && status.ok(); ++n) {
      const auto found = services_.bodies.has(key_of({shard, body.number, n}), *view);
      const auto crc = came.find(n);
      const bool another = crc != came.end() && crc->second != body.crcs[n];
      const bool lacking = found.ok() ? !*found || another : can_go_on(services_, found.status());
      if (lacking) out.push_back(n);
      if (!lacking) status = found.status();
    }
  });
  if (!status.ok()) kv_is_broken(services_, status);
  return out;
}

std::vector<shard::LargeBody> Chunks::incomplete(uint32_t shard,
                                                 std::vector<shard::LargeBody> bodies) {
  std::vector<shard::LargeBody> out;
  Status status;
  services_.runtime.offload([&] {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    for (shard::LargeBody& body : bodies) {
      Result<bool> whole = true;
      for (uint32_t n = 0; n < body.crcs.size() && whole.ok() && *whole; ++n)
        whole = services_.bodies.has(key_of({shard, body.number, n}), *view);
      status = whole.status();
      if (!status.ok()) return;
      if (!*whole) out.push_back(std::move(body));
    }
    if (out.size() < bodies.size()) status = services_.kv.sync_log();
  });
  if (!status.ok()) kv_is_broken(services_, status);
  return out;
}

bool Chunks::still_coming(uint32_t shard, uint64_t body) const {
  const auto arriving = arriving_.find({shard, body});
  return arriving != arriving_.end() &&
         services_.runtime.clock().now() - arriving->second.last < kStreamPause;
}

void Chunks::await_more(Instant deadline) {
  (void)changed_.wait(deadline);
}

void Chunks::used(uint32_t shard, uint64_t body) {
  const auto known = arriving_.find({shard, body});
  if (known != arriving_.end()) known->second.used = true;
}

// For a body without any chunk, the first call counts as the arrival of one.
Instant Chunks::last_came(uint32_t shard, uint64_t body) {
  const auto [known, fresh] = arriving_.try_emplace({shard, body});
  if (fresh) known->second.last = services_.runtime.clock().now();
  return known->second.last;
}

void Chunks::note_reader(uint32_t shard, uint64_t body, Instant now) {
  read_at_.with([&](auto& read_at) { read_at[{shard, body}] = now; });
  if (services_.watch != nullptr) services_.watch->body_read(GroupId(shard), body);
}

bool Chunks::has_reader(uint32_t shard, uint64_t body) const {
  const Instant now = services_.runtime.clock().now();
  return read_at_.with([&](const auto& read_at) {
    const auto read = read_at.find({shard, body});
    return read != read_at.end() && now - read->second < services_.options.reader_patience;
  });
}

// Forgets bodies that are not asked for any more, and drafts that were dropped long ago. An entry
// that uses a body may be applied again.
void Chunks::forget_old() {
  const Instant now = services_.runtime.clock().now();
  read_at_.with([&](auto& read_at) {
    std::erase_if(read_at, [&](const auto& read) {
      return now - read.second > 2 * services_.options.reader_patience;
    });
  });
  std::erase_if(arriving_, [&](const auto& arriving) {
    return now - arriving.second.last >
           (arriving.second.used ? kForgetPause : 2 * services_.options.draft_patience);
  });
}

// Asks again whether the body is gone, because the state that said so may have been discarded
// since.
Status Chunks::remove(uint32_t shard, uint64_t body) {
  DRUMLIN_ASSIGN(const bool gone, is_gone(shard, body));
  if (!gone) return {};
  const std::string rows = rows_of(shard, body);
  Status status;
  services_.runtime.offload(
      [&] { status = erase(services_.kv, rows, shard::Keys::after_prefix(rows)); });
  if (!status.ok() && !can_go_on(services_, status)) kv_is_broken(services_, status);
  if (status.ok()) removed_.Increment();
  return status;
}

void Chunks::erase_all(uint32_t shard) {
  while (storing_[shard] > 0)
    await_more(kNever);
  const std::string rows = bodies::PieceKey::prefix(shard, bodies::BodyKey::kChunks);
  Status status;
  services_.runtime.offload(
      [&] { status = erase(services_.kv, rows, shard::Keys::after_prefix(rows)); });
  if (!status.ok() && !can_go_on(services_, status)) kv_is_broken(services_, status);
  std::erase_if(arriving_, [shard](const auto& each) { return each.first.shard == shard; });
}

Result<Chunks::Census> Chunks::count(const kv::View& view, const bodies::BodyStore& bodies,
                                     uint32_t shard, const shard::Keys& state, LogIndex applied) {
  Census out;
  const std::string chunks = bodies::PieceKey::prefix(shard, bodies::BodyKey::kChunks);
  auto cursor = view.cursor(chunks, shard::Keys::after_prefix(chunks));
  while (cursor->valid()) {
    const auto piece = bodies::PieceKey::decode(cursor->key());
    if (!piece) return Status(Code::kCorrupt, "not the key of a piece: " + hex(cursor->key()));
    const uint64_t body = piece->body.index;
    out.newest = std::max(out.newest, shard::begun_at(body));
    if (shard::begun_at(body) <= applied) {
      DRUMLIN_ASSIGN(const bool known, shard::has_large(view, state, body));
      if (!known) out.orphans.push_back(body);
    }
    cursor->seek(shard::Keys::after_prefix(rows_of(shard, body)));
  }
  DRUMLIN_TRY(cursor->status());
  cursor = view.cursor(state.drafts(), shard::Keys::after_prefix(state.drafts()));
  for (; cursor->valid(); cursor->next())
    ++out.drafts;
  DRUMLIN_TRY(cursor->status());
  cursor = view.cursor(state.large_bodies(), shard::Keys::after_prefix(state.large_bodies()));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(shard::LargeBody body, shard::decode_large_body(cursor->value()));
    uint64_t lacking = 0;
    for (uint32_t n = 0; n < body.crcs.size(); ++n) {
      DRUMLIN_ASSIGN(const bool has, bodies.has(key_of({shard, body.number, n}), view));
      if (!has) ++lacking;
    }
    out.lacking_chunks += lacking;
    if (lacking > 0) out.lacking.push_back(std::move(body));
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

}  // namespace drumlin::replica
