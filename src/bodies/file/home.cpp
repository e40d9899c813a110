#include "bodies/file/home.h"

#include "base/check.h"
#include "base/hash/digest.h"
#include "bodies/keys/piece_key.h"
#include "bodies/kv/kv_body_store.h"

namespace drumlin::bodies {

Home PieceHomes::operator()(std::string_view key, std::string_view value) const {
  const auto at = PieceKey::decode(key);
  DRUMLIN_CHECK(at.has_value(), hex(key));
  const BodyKey& body = at->body;
  Home home;
  home.head_bytes = KvBodyStore::kHeaderBytes;
  home.offset = at->piece * KvBodyStore::kPieceBytes;
  home.rows = std::string(key.substr(0, PieceKey::kIndexEnd));
  home.name = std::to_string(body.shard) + ".";
  const bool chunk = body.generation == BodyKey::kChunks;
  home.in_chunks = chunk;
  home.name += chunk ? large_name(body.index) + ".large" : std::to_string(body.index);
  if (chunk && (value.empty() || KvBodyStore::size_of(value) <= chunk_bytes)) {
    home.offset += uint64_t{body.n} * chunk_bytes;
    if (!usual_chunk_bytes) home.name += ".by" + std::to_string(chunk_bytes);
    return home;
  }
  if (body.generation > 1) home.name += ".g" + std::to_string(body.generation);
  if (chunk || body.n > 0) home.name += "." + std::to_string(body.n);
  return home;
}

// A snapshot fills the generation after the present one, and earlier ones are removed gradually.
std::vector<std::string> PieceHomes::twins(std::string_view key) {
  const BodyKey body = PieceKey::decode(key).value().body;
  std::vector<std::string> out;
  if (body.generation == BodyKey::kChunks) return out;
  for (uint32_t generation = 1; generation <= body.generation + 1; ++generation) {
    if (generation != body.generation)
      out.push_back(PieceKey::prefix(body.shard, generation, body.index));
  }
  return out;
}

}  // namespace drumlin::bodies
