#include "sim/check/disk_owners.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>
#include <vector>

#include "base/codec.h"
#include "bodies/keys/piece_key.h"
#include "node/parts.h"
#include "router/site_gate.h"
#include "shard/invariants/row_owners.h"
#include "sim/check/forwarding_kv.h"

namespace drumlin::sim {
namespace {

class RemovalRecorder final : public ForwardingKv {
 public:
  RemovalRecorder(std::unique_ptr<kv::Kv> store, std::set<std::string>& removed)
      : ForwardingKv(std::move(store)), removed_(removed) {}

  Status write(const kv::Batch& batch, kv::Access access) override {
    for (const auto& [key, value] : batch.changes()) {
      if (!value && bodies::PieceKey::is_piece(key)) removed_.insert(key);
    }
    return ForwardingKv::write(batch, access);
  }

 private:
  std::set<std::string>& removed_;
};

std::vector<DirEntry> files_in(const SimDisk& disk, const std::string& directory) {
  auto entries = disk.list(directory);
  return entries.ok() ? std::move(*entries) : std::vector<DirEntry>();
}

std::string no_owner_for(const std::string& directory, const DirEntry& file) {
  return fmt::format("no owner for file {}{}{}", directory, directory.empty() ? "" : "/",
                     file.name);
}

Result<std::string> unowned_row(node::Node::Parts& parts, const kv::View& view,
                                const std::optional<std::set<uint64_t>>& recorded) {
  const auto cursor = view.cursor({}, {});
  while (cursor->valid()) {
    const std::string key(cursor->key());
    const uint32_t number = Reader(key).u16_be();
    // The record of the generation stays when a replica is dropped.
    const bool is_record = key == shard::Keys(number, 0).meta();
    if (!is_record && !parts.replicas->holds(number)) return "no replica for row " + hex(key);
    const shard::Keys& keys = parts.replicas->group(number)->applier().keys();
    const std::string chunks = bodies::PieceKey::prefix(number, bodies::BodyKey::kChunks);
    if (is_record) {
      cursor->next();
    } else if (key.starts_with(chunks)) {
      cursor->seek(shard::Keys::after_prefix(chunks));
    } else if (key.starts_with(keys.all())) {
      DRUMLIN_ASSIGN(const std::string found, shard::check_row_owners(view, keys, recorded));
      // The row of the fault `diverge`, which is the last. Audits remove it, if they can.
      if (!found.empty() && !found.ends_with("row 7f"))
        return fmt::format("shard {}: {}", number, found);
      cursor->seek(shard::Keys::after_prefix(keys.all()));
    } else {
      return fmt::format("shard {}: a row of another generation, {}", number, hex(key));
    }
  }
  DRUMLIN_TRY(cursor->status());
  return std::string();
}

// After a failed write RocksDB leaves an earlier MANIFEST, or a small temporary file.
bool is_of_rocksdb(const std::string& name) {
  for (const char* start : {"MANIFEST-", "OPTIONS-", "CURRENT", "IDENTITY", "LOCK"}) {
    if (name.starts_with(start)) return true;
  }
  return name == "drumlin-kv" || name == "drumlin-flushed" || name.ends_with(".sst") ||
         name.ends_with(".log") || name.ends_with(".dbtmp");
}

std::string unowned_file(const node::Node::Parts& parts, const SimDisk& disk,
                         const std::set<std::string>& taken_away) {
  std::set<std::string> top = {"superblock", "hardstate.a", "hardstate.b", "wal"};
  if (parts.data->kv->durable()) top.insert({"kv", "large", "scrub-rows", "scrub-files"});
  if (parts.data->kv->durable()) top.insert({"drives", "drives.new", "time", "time.new"});
  if (parts.data->kv->durable()) top.insert({"damage", "damage.new"});
  top.insert({"catalogue", "catalogue.new", "commits", "rotation", "rotation.new"});
  // A refill can replace the own key for encryption.
  if (parts.router->site().known().record.fill != 0) top.insert({"former-key", "former-key.new"});
  if (parts.audit != nullptr) top.insert({parts.config.audit_file, "audit.head"});
  if (parts.data->values != nullptr)
    top.insert(parts.data->segments != nullptr ? "segments" : "bodies");
  for (const DirEntry& file : files_in(disk, "")) {
    if (!top.contains(file.name)) return no_owner_for("", file);
  }
  for (const DirEntry& file : files_in(disk, "kv")) {
    if (!is_of_rocksdb(file.name)) return no_owner_for("kv", file);
  }
  if (parts.data->segments == nullptr) return {};
  std::set<std::string> known;
  for (const auto& segment : parts.data->segments->report().segments)
    known.insert(segment.name);
  for (const DirEntry& file : files_in(disk, "segments")) {
    if (known.erase("segments/" + file.name) == 0) return no_owner_for("segments", file);
  }
  std::erase_if(known, [&](const std::string& path) { return taken_away.contains(path); });
  return known.empty() ? "" : "no file for " + *known.begin();
}

// How the names of a body's files begin (bodies/file/home.h). Without the generation, because a
// rebuilt node adopts files of other generations.
std::string stem_of(std::string_view key) {
  const bodies::BodyKey body = bodies::PieceKey::decode(key)->body;
  if (body.generation == bodies::BodyKey::kChunks)
    return fmt::format("{}.{}.large", body.shard, shard::body_name(body.index));
  return fmt::format("{}.{}", body.shard, body.index);
}

}  // namespace

std::unique_ptr<kv::Kv> DiskOwners::watch(std::unique_ptr<kv::Kv> store) {
  removed_.clear();
  return std::make_unique<RemovalRecorder>(std::move(store), removed_);
}

Result<std::string> DiskOwners::unowned_body_file(const kv::View& view, const SimDisk& disk) const {
  std::set<std::string> stems;
  for (const std::string& key : removed_)
    stems.insert(stem_of(key));
  const auto cursor = view.cursor({}, {});
  for (; cursor->valid(); cursor->next()) {
    if (bodies::PieceKey::is_piece(cursor->key())) stems.insert(stem_of(cursor->key()));
  }
  DRUMLIN_TRY(cursor->status());
  for (const DirEntry& bucket : files_in(disk, "bodies")) {
    if (!bucket.is_directory) return no_owner_for("bodies", bucket);
    for (const DirEntry& file : files_in(disk, "bodies/" + bucket.name)) {
      // "<key>@<shard>.<index or number>[.large]", then more after "." or "~"
      std::string name = file.name.substr(file.name.rfind('@') + 1);
      const size_t large = name.find(".large");
      const size_t end = std::min(name.find_first_of(".~", name.find('.') + 1), name.size());
      name.erase(large != std::string::npos ? large + 6 : end);
      if (!stems.contains(name)) return no_owner_for("bodies/" + bucket.name, file);
    }
  }
  return std::string();
}

std::string DiskOwners::find_unowned(node::Node::Parts& parts, const SimDisk& disk,
                                     const std::optional<std::set<uint64_t>>& recorded) const {
  Result<std::string> found = unowned_file(parts, disk, taken_away_);
  const auto view = parts.data->kv->snapshot(kv::Access::kBlocking);
  if (found->empty()) found = unowned_row(parts, *view, recorded);
  if (found.ok() && found->empty() && parts.config.kv_engine == "file")
    found = unowned_body_file(*view, disk);
  return found.ok() ? *found : std::string();  // damage from `rot`, which the next reader reports
}

}  // namespace drumlin::sim
