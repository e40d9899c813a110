#include "replica/packs/pack_writer.h"

#include <algorithm>
#include <optional>
#include <ranges>
#include <span>
#include <utility>

#include "replica/packs/pack_reader.h"
#include "replica/read_state.h"
#include "runtime/fan_out.h"

namespace drumlin::replica {
namespace {

constexpr size_t kMembersReadAtOnce = 32;

// Moves bodies from the front of `rest` into `builder`, until it has a complete chunk. A damaged
// piece is noted for its repair by the read itself.
Status fill_chunk(const Services& services, const kv::View& view, const shard::Keys& keys,
                  std::span<const shard::PackedBody>& rest, PackBuilder& builder,
                  std::vector<shard::InlineId>& left_out) {
  for (; !rest.empty() && !builder.has_chunks(); rest = rest.subspan(1)) {
    const shard::PackedBody& body = rest.front();
    const bodies::BodyKey key{keys.shard(), keys.generation(), body.id.index, body.id.ordinal};
    const Result<Blob> read = services.bodies.read(key, 0, body.size, view);
    if (read.is(Code::kIo)) return read.status();
    if (read.ok() && read->size() == body.size) {
      builder.add(body.id, read->view());
    } else {
      left_out.push_back(body.id);
    }
  }
  return {};
}

}  // namespace

PackWriter::PackWriter(Services& services, Group& group, PackTransport::Upload& upload,
                       Options options, Cancellation& stop)
    : services_(services),
      group_(group),
      upload_(upload),
      options_(options),
      stop_(stop),
      shard_(static_cast<uint32_t>(group.id().value())),
      builder_(services.options.chunk_bytes) {}

Instant PackWriter::deadline() const {
  return after(services_.runtime.clock(), services_.options.request_timeout);
}

Status PackWriter::store_chunk(const Blob& bytes) {
  if (stop_.cancelled() || group_.core().role() != raft::Role::kLeader) return not_leader({});
  shard::LargeBody& large = pack_.large;
  large.number = upload_.number();
  large.chunk_bytes = services_.options.chunk_bytes;
  const ChunkId id{shard_, large.number, static_cast<uint32_t>(large.crcs.size())};
  large.size += bytes.size();
  large.crcs.push_back(bytes.crc32c());
  if (!options_.is_urgent) {
    DRUMLIN_TRY(services_.coding_rate.pass(services_.runtime, bytes.size(),
                                           services_.options.coding_bytes_per_s, &stop_));
  }
  return upload_.store(
      {id, large.crcs.back(), bytes, "(pack)", large.chunk_bytes, options_.frees_space},
      deadline());
}

Status PackWriter::store_chunks() {
  for (const Blob& chunk : builder_.take_chunks())
    DRUMLIN_TRY(store_chunk(chunk));
  return {};
}

Status PackWriter::add(const shard::InlineId& id, const Blob& bytes) {
  builder_.add(id, bytes.view());
  return store_chunks();
}

// The job also copies and sums the bytes, which would delay the reactor's requests.
Result<std::vector<shard::InlineId>> PackWriter::add_waiting(
    const std::vector<shard::PackedBody>& bodies) {
  std::vector<shard::InlineId> left_out;
  for (std::span<const shard::PackedBody> rest = bodies; !rest.empty();) {
    DRUMLIN_TRY(read_state(services_, group_, [&](const auto& view, const auto& keys) {
      return fill_chunk(services_, view, keys, rest, builder_, left_out);
    }));
    DRUMLIN_TRY(store_chunks());
  }
  return left_out;
}

// Reads whole chunks: each once, in order, and with one timeout if it is lost.
Result<std::vector<shard::InlineId>> PackWriter::add_members_of(uint64_t pack) {
  DRUMLIN_ASSIGN(const auto members,
                 read_state(services_, group_, [&](const auto& view, const auto& keys) {
                   return shard::members_of(view, keys, pack);
                 }));
  std::optional<ChunkId> last;
  Result<Blob> chunk = Blob();
  const auto read_range = [&](const ReadChunk& range) -> Result<Blob> {
    if (std::exchange(last, range.id) != range.id)
      chunk = services_.pack_transport->read({range.id, 0, UINT32_MAX}, deadline());
    DRUMLIN_TRY(chunk.status());
    return chunk->slice(chunk->view().substr(std::min(range.first, chunk->size()), range.count));
  };
  std::vector<shard::InlineId> left_out;
  std::vector<shard::PlacedBody> in_damaged_chunks;
  bool is_away = false;
  for (const shard::PlacedBody& body : members.value_or(std::vector<shard::PlacedBody>())) {
    if (stop_.cancelled()) return not_leader({});
    if (is_away || services_.runtime.buggify("packs.member_unreadable")) {
      left_out.push_back(body.id);
      continue;
    }
    const Result<Blob> bytes = read_packed_body(services_, shard_, body, read_range, deadline());
    if (bytes.ok()) {
      DRUMLIN_TRY(add(body.id, *bytes));
    } else if (bytes.is(Code::kCorrupt)) {
      in_damaged_chunks.push_back(body);
    } else {
      // Its drive or its holders are away, which must not hold up the shard's other packs.
      is_away = true;
      left_out.push_back(body.id);
    }
  }
  // Damage mostly hits a few members of a chunk, and a read of the others' ranges avoids it.
  const auto read_exactly = [&](const ReadChunk& range) {
    return services_.pack_transport->read(range, deadline());
  };
  for (const auto some : in_damaged_chunks | std::views::chunk(kMembersReadAtOnce)) {
    if (stop_.cancelled()) return not_leader({});
    const std::span<const shard::PlacedBody> bodies(some);
    const auto read =
        results_of(services_.runtime, "read member", bodies.size(), bodies.size(), [&](size_t i) {
          return read_packed_body(services_, shard_, bodies[i], read_exactly, deadline());
        });
    for (size_t i = 0; i < bodies.size(); ++i) {
      if (!read[i].ok()) left_out.push_back(bodies[i].id);
      if (read[i].ok()) DRUMLIN_TRY(add(bodies[i].id, *read[i]));
    }
  }
  return left_out;
}

Result<shard::KeepPack> PackWriter::finish() {
  pack_.bodies = builder_.finish();
  DRUMLIN_TRY(store_chunks());
  if (pack_.large.size > 0) DRUMLIN_TRY(upload_.finish(pack_.large, deadline()));
  return std::move(pack_);
}

}  // namespace drumlin::replica
