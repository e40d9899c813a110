#include "replica/chunks/census.h"

#include <algorithm>
#include <set>

#include "base/codec.h"
#include "replica/chunks/copy_store.h"
#include "shard/large/rows.h"

namespace drumlin::replica {
namespace {

Result<uint64_t> chunks_without_rows(const kv::View& view, const bodies::BodyStore& bodies,
                                     uint32_t shard, const shard::LargeBody& body) {
  uint64_t out = 0;
  for (uint32_t number = 0; number < body.crcs.size(); ++number) {
    DRUMLIN_ASSIGN(const bool has, bodies.has(key_of_chunk({shard, body.number, number}), view));
    if (!has) ++out;
  }
  return out;
}

}  // namespace

Result<Census> Census::count(const kv::View& view, const bodies::BodyStore& bodies,
                             const shard::Keys& state, LogIndex applied,
                             const std::map<uint64_t, uint64_t>& files) {
  Census out;
  DRUMLIN_ASSIGN(const std::set<uint64_t> with_rows, bodies_with_rows(view, state.shard()));
  std::set<uint64_t> unclaimed = with_rows;
  for (const auto& [body, bytes] : files)
    unclaimed.insert(body);
  if (!unclaimed.empty()) out.newest = shard::begun_at(*unclaimed.rbegin());
  auto cursor = view.cursor(state.drafts(), shard::Keys::after_prefix(state.drafts()));
  for (; cursor->valid(); cursor->next(), ++out.drafts)
    unclaimed.erase(Reader(cursor->key().substr(state.drafts().size())).u64_be());
  DRUMLIN_TRY(cursor->status());
  cursor = view.cursor(state.large_bodies(), shard::Keys::after_prefix(state.large_bodies()));
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(shard::LargeBody body, shard::decode_large_body(cursor->value()));
    if (body.coded() && unclaimed.contains(body.number)) out.coded.push_back(body.number);
    if (body.coded()) continue;
    unclaimed.erase(body.number);
    const auto file = files.find(body.number);
    const bool has_file = file != files.end() && body.size > 0 &&
                          file->second >= drives::file_bytes(body.size, body.chunk_bytes);
    uint64_t lacking = has_file ? 0 : body.crcs.size();
    if (with_rows.contains(body.number)) {
      if (lacking > 0) {
        DRUMLIN_ASSIGN(lacking, chunks_without_rows(view, bodies, state.shard(), body));
      }
      if (lacking == 0) out.in_rows.push_back(body.number);
    }
    out.lacking_chunks += lacking;
    if (lacking > 0) out.lacking.push_back(std::move(body));
  }
  DRUMLIN_TRY(cursor->status());
  std::ranges::copy_if(unclaimed, std::back_inserter(out.orphans),
                       [&](uint64_t body) { return shard::begun_at(body) <= applied; });
  return out;
}

Result<Census> Census::take(Services& services, Group& group, const drives::DriveEntry* without) {
  const shard::Keys keys = group.applier().keys();
  const LogIndex applied = group.applied();
  const auto view = services.kv.snapshot(kv::Access::kBlocking);
  std::map<uint64_t, uint64_t> files;
  if (services.files != nullptr) {
    DRUMLIN_ASSIGN(const auto listed, services.files->list_without(keys.shard(), without));
    for (const drives::BodyFiles::Listed& file : listed) {
      if (file.id.is_copy()) files.emplace(file.id.body, file.bytes);
    }
  }
  return services.runtime.offload(
      [&] { return count(*view, services.bodies, keys, applied, files); });
}

}  // namespace drumlin::replica
