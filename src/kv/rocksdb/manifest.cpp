#include "kv/rocksdb/manifest.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "kv/rocksdb/file_formats.h"

namespace drumlin::kv {
namespace {

constexpr const char* kNote = "drumlin-flushed";
constexpr const char* kNew = "drumlin-flushed.new";
constexpr const char* kNewManifest = "drumlin-manifest.new";

// Whole and durable, or as it was before.
rocksdb::Status replace(rocksdb::Env& env, const std::string& path, const char* fresh,
                        const std::string& name, const std::string& bytes) {
  rocksdb::Status s = rocksdb::WriteStringToFile(&env, bytes, path + "/" + fresh, true);
  if (s.ok()) s = env.RenameFile(path + "/" + fresh, path + "/" + name);
  std::unique_ptr<rocksdb::Directory> directory;
  if (s.ok()) s = env.NewDirectory(path, &directory);
  if (s.ok()) s = directory->Fsync();
  return s;
}

// With a checksum of its own: a damaged note must not make anything look torn.
std::string note(const std::string& manifest, uint64_t size) {
  const std::string said = manifest + " " + std::to_string(size);
  return said + " " + std::to_string(crc32c(said)) + "\n";
}

struct Manifest {
  std::string name;
  std::string bytes;
  uint64_t flushed = 0;  // its length after the last flush
};

// Nothing if the file is missing or damaged. RocksDB has no codes for a lack of permissions or
// descriptors, but these show when a file is opened, and bad sectors when it is read.
Result<std::optional<std::string>> read_if_sound(rocksdb::Env& env, const std::string& path) {
  constexpr size_t kPieceBytes = 8192;
  const std::optional<std::string> nothing;
  std::unique_ptr<rocksdb::SequentialFile> file;
  const rocksdb::Status opened = env.NewSequentialFile(path, &file, rocksdb::EnvOptions());
  if (opened.IsPathNotFound() || opened.IsNotFound()) return nothing;
  if (!opened.ok()) return Status(Code::kIo, opened.ToString());
  std::string bytes;
  std::string scratch(kPieceBytes, '\0');
  for (rocksdb::Slice piece; file->Read(scratch.size(), &piece, scratch.data()).ok();) {
    if (piece.empty()) return std::optional(std::move(bytes));
    bytes.append(piece.data(), piece.size());
  }
  return nothing;
}

// Nothing if the current MANIFEST is missing or cannot be read, or no intact note is about it.
Result<std::optional<Manifest>> read_manifest(rocksdb::Env& env, const std::string& path) {
  const std::optional<Manifest> nothing;
  Manifest out;
  DRUMLIN_ASSIGN(const auto current, read_if_sound(env, path + "/CURRENT"));
  if (!current) return nothing;
  out.name = *current;
  if (out.name.ends_with('\n')) out.name.pop_back();
  DRUMLIN_ASSIGN(const auto noted, read_if_sound(env, path + "/" + kNote));
  if (!noted || !noted->starts_with(out.name + " ")) return nothing;
  const auto fields = split(std::string_view(*noted).substr(out.name.size() + 1), ' ');
  out.flushed = parse_unsigned(fields.front()).value_or(0);
  if (*noted != note(out.name, out.flushed)) return nothing;
  DRUMLIN_ASSIGN(auto bytes, read_if_sound(env, path + "/" + out.name));
  if (!bytes) return nothing;
  out.bytes = std::move(*bytes);
  return std::optional(std::move(out));
}

}  // namespace

rocksdb::Status note_flushed(rocksdb::DB& db, rocksdb::Env& env, const std::string& path) {
  std::vector<std::string> files;
  uint64_t size = 0;
  rocksdb::Status s = db.GetLiveFiles(files, &size, /*flush_memtable=*/false);
  if (!s.ok()) return s;
  const auto manifest = std::find_if(files.begin(), files.end(), [](const std::string& name) {
    return name.starts_with("/MANIFEST-");
  });
  if (manifest == files.end()) return rocksdb::Status::Corruption("it has no MANIFEST");
  return replace(env, path, kNew, kNote, note(manifest->substr(1), size));
}

bool cut_torn_manifest(rocksdb::Env& env, const std::string& path) {
  const auto read = read_manifest(env, path);
  if (!read.ok() || !*read) return false;
  const std::optional<Manifest>& manifest = *read;
  const size_t whole = whole_records(manifest->bytes);
  if (whole == manifest->bytes.size() || whole < manifest->flushed) return false;
  return replace(env, path, kNewManifest, manifest->name, manifest->bytes.substr(0, whole)).ok();
}

Result<bool> manifest_lacks_a_flush(rocksdb::Env& env, const std::string& path) {
  DRUMLIN_ASSIGN(const std::optional<Manifest> manifest, read_manifest(env, path));
  return manifest && whole_records(manifest->bytes) < manifest->flushed;
}

}  // namespace drumlin::kv
