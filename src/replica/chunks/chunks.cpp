#include "replica/chunks/chunks.h"

#include <algorithm>
#include <utility>

#include "replica/read_state.h"
#include "shard/coding/rows.h"
#include "shard/large/rows.h"

namespace drumlin::replica {
namespace {

// Without a new chunk for so long, a body counts as no longer arriving.
constexpr Duration kStreamPause = 1s;
constexpr Duration kForgetPause = 60s;

}  // namespace

Chunks::Chunks(Services& services, const Groups& groups, Space& space)
    : services_(services),
      groups_(groups),
      space_(space),
      store_(services),
      readers_(services, groups),
      changed_(services.runtime.scheduler(), services.runtime.clock()),
      stored_(services.observer.metrics.counter("drumlin_chunk_bytes_stored_total",
                                                "Bytes of large bodies written on this node")),
      removed_(services.observer.metrics.counter(
          "drumlin_large_bodies_removed_total",
          "Large bodies whose chunks were removed because no object owns them any more")) {}

bool Chunks::occupies(uint32_t shard) const {
  const auto group = groups_.find(GroupId(shard));
  return group != groups_.end() && group->second->life().occupy();
}

// Reads the disk if necessary.
Result<shard::BodyFate> Chunks::fate_of(uint32_t shard, uint64_t body) {
  const auto group = groups_.find(GroupId(shard));
  if (group == groups_.end()) return Status(Code::kUnavailable, "not a replica");
  const Applier& applier = group->second->applier();
  if (applier.applied() < shard::begun_at(body)) return shard::BodyFate::kCopied;
  const shard::Keys keys = applier.keys();
  auto known = shard::fate_of_body(services_.kv, keys, body);
  if (known.is(Code::kWouldBlock)) {
    const auto view = services_.kv.snapshot(kv::Access::kBlocking);
    services_.runtime.offload([&] { known = shard::fate_of_body(*view, keys, body); });
  }
  return known;
}

Result<bool> Chunks::is_gone(uint32_t shard, uint64_t body) {
  DRUMLIN_ASSIGN(const shard::BodyFate fate, fate_of(shard, body));
  return fate != shard::BodyFate::kCopied;
}

// A replica that is being filled has no level yet. If all its peers serve the level, it is about to
// be raised in any case.
bool Chunks::has_level(uint32_t shard, uint32_t level) const {
  Group& group = *groups_.at(GroupId(shard));
  if (group.applied() != LogIndex()) return group.applier().level() >= level;
  const auto serves_level = [this, level](NodeId node) {
    if (node == services_.options.self) return services_.options.known_level >= level;
    return services_.cluster.level_of(node).value_or(0) >= level;
  };
  const raft::Nodes& holders = services_.cluster.placement_of(group.id()).holders;
  return serves_level(services_.options.self) && std::ranges::all_of(holders, serves_level);
}

bool Chunks::uses_files(uint32_t shard) const {
  return services_.files != nullptr && services_.options.copies_in_files &&
         has_level(shard, shard::kBodyFiles);
}

// Runs `write`, which stores bytes of the body. kNotFound: the body was deleted meanwhile.
Status Chunks::while_storing(uint32_t shard, uint64_t body, const std::function<Status()>& write) {
  ++storing_[shard];
  Status written = write();
  --storing_[shard];
  changed_.notify_all();
  DRUMLIN_ASSIGN(const bool gone, is_gone(shard, body));
  if (!gone) return written;
  services_.runtime.probe("chunks.gone_while_stored");
  events_.gone(shard, body);
  return {Code::kNotFound, "the body is gone"};
}

Status Chunks::store(const StoreChunk& chunk, bool wanted) {
  const ChunkId& id = chunk.id;
  if (!services_.kv.durable()) {
    return {Code::kUnsupported, "a key-value store in memory cannot store large bodies"};
  }
  DRUMLIN_ASSIGN(const bool gone, is_gone(id.shard, id.body));
  if (gone) return {Code::kNotFound, "the body is gone"};
  if (!occupies(id.shard)) return {Code::kUnavailable, "not a replica"};
  const bool to_file = chunk.chunk_bytes != 0 && uses_files(id.shard);
  DRUMLIN_TRY(space_.admit_body(chunk.bytes.size(), wanted || chunk.frees_space, to_file));
  if (to_file && chunk.frees_space)
    services_.files->drives().let_use_reserve(file_of_copy(id.shard, id.body));
  if (to_file && !wanted) DRUMLIN_TRY(services_.files->admit(file_of_copy(id.shard, id.body)));
  const BodyKey key{id.shard, id.body};
  Arriving& before = arriving_[key];
  // A slow transfer may end after the chunk was fetched from another replica.
  if (!wanted && before.durable && before.crcs.contains(id.number) &&
      before.crcs[id.number] == chunk.crc)
    return {};
  before.last = services_.runtime.clock().now();
  return while_storing(id.shard, id.body, [&]() -> Status {
    DRUMLIN_TRY(store_.write(chunk, to_file));
    Arriving& arriving = arriving_[key];
    arriving.crcs[id.number] = chunk.crc;
    arriving.durable = false;
    ++arriving.writes;
    arriving.last = services_.runtime.clock().now();
    stored_.Increment(static_cast<double>(chunk.bytes.size()));
    return {};
  });
}

Result<std::vector<uint32_t>> Chunks::try_finish(uint32_t shard, const shard::LargeBody& body) {
  const uint64_t drives_changed = drives_changed_;
  const Arriving before = known(shard, body.number);
  bool has_file = false;
  std::vector<uint32_t> lacking = store_.lacking(shard, body, before.crcs, has_file);
  if (!lacking.empty()) return lacking;
  DRUMLIN_TRY(
      while_storing(shard, body.number, [&] { return store_.finish(shard, body, has_file); }));
  Arriving& arriving = known(shard, body.number);
  if (arriving.writes != before.writes || drives_changed != drives_changed_) return lacking;
  for (uint32_t number = 0; number < body.crcs.size(); ++number)
    arriving.crcs[number] = body.crcs[number];
  arriving.durable = true;
  return lacking;
}

Result<uint64_t> Chunks::move_to_file(uint32_t shard, uint64_t number) {
  Group& group = *groups_.at(GroupId(shard));
  DRUMLIN_ASSIGN(const auto body,
                 read_state(services_, group, [&](const auto& view, const auto& keys) {
                   return shard::read_large_body(view, keys, number);
                 }));
  if (!body || body->coded() || group.life().vacant() || !uses_files(shard)) return 0;
  DRUMLIN_TRY(space_.admit_body(body->size, /*wanted=*/false, /*to_file=*/true));
  const auto move = [&]() -> Status {
    DRUMLIN_TRY(store_.finish(shard, *body, /*in_file=*/true));
    // The file may be from before a crash, which has brought the rows back.
    return store_.erase_rows(bodies::PieceKey::prefix(shard, bodies::BodyKey::kChunks, number));
  };
  DRUMLIN_TRY(while_storing(shard, number, move));
  return body->size;
}

void Chunks::drives_changed() {
  ++drives_changed_;
  for (auto& [key, arriving] : arriving_)
    arriving.durable = false;
}

Result<Blob> Chunks::read(const ChunkId& id, uint64_t first, uint64_t count) {
  const auto group = groups_.find(GroupId(id.shard));
  if (group == groups_.end()) return Status(Code::kUnavailable, "not a replica");
  if (group->second->life().vacant()) {
    // A stray is like a copy on a drive that is away: it cannot be served, but may come back.
    return Status(read_stray(id).ok() ? kOnAbsentDrive : Code::kFailedPrecondition,
                  "not a replica");
  }
  // The shard's present history may have another body under this number.
  if (group->second->life().set_aside())
    return Status(Code::kUnavailable, wal::Loss::kSetAsideText);
  readers_.note_read(id.shard, id.body, services_.runtime.clock().now());
  Result<Blob> bytes = store_.read(id, first, count);
  if (bytes.ok()) return bytes;
  DRUMLIN_ASSIGN(const bool gone, is_gone(id.shard, id.body));
  if (gone) {
    DRUMLIN_ASSIGN(const auto layout,
                   read_state(services_, *group->second, [&](const auto& view, const auto& keys) {
                     return shard::layout_of(view, keys, id.body);
                   }));
    return layout ? Status(kCoded, "the body is coded")
                  : Status(Code::kNotFound, "the body is gone");
  }
  const bool away = bytes.status().is(Reason::kDriveAway);
  if (bytes.is(Code::kUnavailable) && !away) return bytes;
  if (!bytes.is(Code::kCorrupt)) events_.missing(id.shard, id.body);  // Repair has noted damage
  // The asker may be rebuilding too, and would give up on a chunk that is not adopted here yet.
  if (const auto chunk = read_former(id)) {
    return chunk->share(chunk->view().substr(std::min<uint64_t>(first, chunk->size()), count));
  }
  if (away) return Status(kOnAbsentDrive, bytes.status().message());
  if (bytes.is(Code::kCorrupt) && group->second->life().alone()) return bytes;
  return Status(Code::kFailedPrecondition, "the chunk is not here: " + bytes.status().message());
}

// The row says what the bytes must be: the drive may have missed a restart of the shard's history.
std::optional<Blob> Chunks::read_from_failed_drive(const ChunkId& id) {
  drives::BodyFiles* const files = services_.files;
  if (files == nullptr || !files->drives().away() || files->drives().mount_failed().empty())
    return std::nullopt;
  const auto row = read_state(services_, *groups_.at(GroupId(id.shard)),
                              [&](const auto& view, const auto& keys) {
                                return shard::read_large_body(view, keys, id.body);
                              });
  const shard::LargeBody body = row.ok() ? row->value_or(shard::LargeBody()) : shard::LargeBody();
  if (id.number >= body.crcs.size()) return std::nullopt;
  Result<Blob> chunk = files->read_from_failed(file_of_copy(id.shard, id.body),
                                               {body.size, body.chunk_bytes, body.crcs}, id.number);
  return chunk.ok() ? std::optional(std::move(*chunk)) : std::nullopt;
}

std::optional<Blob> Chunks::read_former(const ChunkId& id) {
  if (auto chunk = read_from_failed_drive(id)) return chunk;
  const auto read = services_.former_body;  // a copy, as it may be cleared meanwhile
  if (!read) return std::nullopt;
  Result<Blob> chunk = services_.runtime.offload([&] { return read(key_of_chunk(id)); });
  if (!chunk.ok()) return std::nullopt;
  return std::move(*chunk);
}

bool Chunks::here(uint32_t shard, const shard::LargeBody& body) const {
  const auto arriving = arriving_.find({shard, body.number});
  if (arriving == arriving_.end()) return false;
  const auto& crcs = arriving->second.crcs;
  if (!arriving->second.durable) return false;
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

std::vector<shard::LargeBody> Chunks::incomplete(uint32_t shard,
                                                 std::vector<shard::LargeBody> bodies) {
  std::erase_if(bodies, [&](const shard::LargeBody& body) {
    if (here(shard, body)) return true;
    const auto lacking = try_finish(shard, body);
    used(shard, body.number);
    return lacking.ok() && lacking->empty();
  });
  return bodies;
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

// Forgets bodies that are not asked for any more, and drafts that were dropped long ago. An entry
// that uses a body may be applied again.
void Chunks::forget_old() {
  const Instant now = services_.runtime.clock().now();
  readers_.forget_old();
  std::erase_if(arriving_, [&](const auto& arriving) {
    return now - arriving.second.last >
           (arriving.second.used ? kForgetPause : 2 * services_.options.draft_patience);
  });
}

// Asks again whether the body is gone, because the state that said so may have been discarded
// since.
Status Chunks::remove(uint32_t shard, uint64_t body,
                      const std::optional<drives::DeletionProof>& of_holders) {
  using drives::Testimony;
  DRUMLIN_ASSIGN(const shard::BodyFate fate, fate_of(shard, body));
  if (fate == shard::BodyFate::kCopied) return {};
  const Testimony own =
      fate == shard::BodyFate::kDeleted ? Testimony::kUnneeded : Testimony::kUnknown;
  const auto proof = of_holders ? of_holders : drives::decide(file_of_copy(shard, body), own).proof;
  if (!proof) return {kCoded, "the body is coded"};
  DRUMLIN_TRY(store_.remove(*proof));
  removed_.Increment();
  return {};
}

Result<std::vector<uint64_t>> Chunks::list_strays(uint32_t shard) {
  if (storing_[shard] > 0) return Status(Code::kUnavailable, "chunks are still being written");
  return store_.list(shard);
}

Status Chunks::remove_all(uint32_t shard) {
  DRUMLIN_ASSIGN(const std::vector<uint64_t> bodies, list_strays(shard));
  for (const uint64_t body : bodies) {
    forget(shard, body);
    const auto by_operator =
        drives::decide(file_of_copy(shard, body), drives::Testimony::kUnneeded);
    DRUMLIN_TRY(store_.remove(by_operator.proof.value()));
  }
  return {};
}

Status Chunks::remove_stray(const drives::DeletionProof& proof) {
  return groups_.at(GroupId(proof.file().shard))->life().while_vacant([&] {
    forget(proof.file().shard, proof.file().body);
    return store_.remove(proof);
  });
}

}  // namespace drumlin::replica
