#include "sim/check/last_copy_checker.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>

#include "bodies/kv/kv_body_store.h"

namespace drumlin::sim {
namespace {

constexpr size_t kSampleBytes = 16;

void add_samples(std::string_view bytes, std::vector<std::string>& samples) {
  if (bytes.size() < 2 * kSampleBytes) return;
  samples.emplace_back(bytes.substr(0, kSampleBytes));
  samples.emplace_back(bytes.substr(bytes.size() - kSampleBytes));
}

// A spare file of the log is about to be overwritten.
bool is_spare(std::string_view path) {
  return path.starts_with("wal/free-");
}

}  // namespace

bool LastCopyChecker::Piece::is_in(std::string_view bytes) const {
  return std::ranges::any_of(samples, [&](const std::string& sample) {
    return memmem(bytes.data(), bytes.size(), sample.data(), sample.size()) != nullptr;
  });
}

void LastCopyChecker::watch(std::string object, std::string_view value) {
  Piece piece{std::move(object), {}};
  add_samples(value.substr(bodies::KvBodyStore::kHeaderBytes), piece.samples);
  if (piece.samples.empty()) return;
  if (const auto packed = bodies::compress(codec_, value)) add_samples(*packed, piece.samples);
  pieces_.push_back(std::move(piece));
}

void LastCopyChecker::remove_found(const SimDisk& disk, const std::string& directory,
                                   std::string_view except, std::vector<const Piece*>& pieces) {
  for (const DirEntry& entry : disk.list(directory).value()) {
    const std::string path = directory.empty() ? entry.name : directory + "/" + entry.name;
    if (pieces.empty()) return;
    if (entry.is_directory) {
      remove_found(disk, path, except, pieces);
    } else if (path != except && !is_spare(path)) {
      const std::string bytes = disk.cache_read(path, 0, SIZE_MAX);
      std::erase_if(pieces, [&](const Piece* piece) { return piece->is_in(bytes); });
    }
  }
}

void LastCopyChecker::before(uint32_t node, const IoCall& call) {
  const bool becomes_spare = call.kind == IoKind::kRename && call.path.starts_with("wal/wal-");
  if (call.kind != IoKind::kRemove && call.kind != IoKind::kTruncate && !becomes_spare) return;
  if (is_spare(call.path)) return;
  verdict_.evaluated("last_copy");
  const SimDisk& own = *disks_.at(node - 1);
  const std::string file = own.cache_read(call.path, 0, SIZE_MAX);
  const std::string_view kept = std::string_view(file).substr(0, call.offset);
  std::vector<const Piece*> going;
  for (const Piece& piece : pieces_) {
    if (piece.is_in(file) && !piece.is_in(kept)) going.push_back(&piece);
  }
  for (const SimDisk* disk : disks_)
    remove_found(*disk, "", disk == &own ? call.path : "", going);
  for (const SimDisk* disk : data_drives_())
    remove_found(*disk, "", "", going);
  if (going.empty()) return;
  verdict_.safety("last_copy",
                  fmt::format("node {} deletes {}, which has the last copy of a part of {}", node,
                              call.path, going.front()->object));
}

}  // namespace drumlin::sim
