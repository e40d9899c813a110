#include "kv/rocksdb/store_directory.h"

#include <algorithm>
#include <memory>
#include <string_view>
#include <vector>

#include "kv/rocksdb/manifest.h"
#include "kv/rocksdb/rocksdb.h"
#include "kv/rocksdb/status.h"

namespace drumlin::kv {
namespace {

constexpr const char* kMarker = "drumlin-kv";
constexpr const char* kNewMarker = "drumlin-kv.new";
constexpr std::string_view kFormat = "drumlin kv 1\n";

std::string parent_of(const std::string& path) {
  const size_t end = path.find_last_not_of('/');
  const size_t slash = end == std::string::npos ? end : path.rfind('/', end);
  if (slash == std::string::npos) return path.starts_with('/') ? "/" : ".";
  return slash == 0 ? "/" : path.substr(0, slash);
}

Status sync_directory(rocksdb::Env& env, const std::string& path) {
  std::unique_ptr<rocksdb::Directory> directory;
  DRUMLIN_TRY(status_of(env.NewDirectory(path, &directory)));
  return status_of(directory->Fsync());
}

std::string twice(std::string_view text) {
  return std::string(text) + std::string(text);
}

Status claim(rocksdb::Env& env, const std::string& path) {
  const std::string fresh = path + "/" + kNewMarker;
  DRUMLIN_TRY(status_of(rocksdb::WriteStringToFile(&env, twice(kFormat), fresh,
                                                   /*should_sync=*/true)));
  DRUMLIN_TRY(status_of(env.RenameFile(fresh, path + "/" + kMarker)));
  DRUMLIN_TRY(sync_directory(env, path));
  return sync_directory(env, parent_of(path));
}

}  // namespace

Status prepare_directory(rocksdb::Env& env, const std::string& path) {
  DRUMLIN_TRY(status_of(env.CreateDirIfMissing(path)));
  std::vector<std::string> names;
  DRUMLIN_TRY(status_of(env.GetChildren(path, &names)));
  std::ranges::sort(names);
  const auto has = [&](std::string_view name) { return std::ranges::contains(names, name); };
  if (!has(kMarker)) {
    for (const std::string& name : names) {
      if (name == "." || name == ".." || name == "lost+found" || name == kNewMarker) continue;
      if (name.starts_with(kDamagedStorePrefix)) continue;
      return {Code::kFailedPrecondition,
              "the directory is not ours: it has a file " + name + ", but no " + kMarker};
    }
    return claim(env, path);
  }
  std::string format;
  DRUMLIN_TRY(status_of(rocksdb::ReadFileToString(&env, path + "/" + kMarker, &format)));
  const bool ours = format.contains(kFormat);
  const std::string half = format.substr(0, format.find('\n') + 1);
  if (!ours && format.size() == 2 * kFormat.size() && format != half + half) {
    return {Code::kCorrupt, "both copies in its " + std::string(kMarker) + " differ"};
  }
  if (!ours) {
    return {Code::kUnsupported, "its format is \"" + format.substr(0, format.find('\n')) +
                                    "\", and this build knows \"drumlin kv 1\" only"};
  }
  // RocksDB would begin anew, and delete the rest.
  const auto table =
      std::ranges::find_if(names, [](const std::string& name) { return name.ends_with(".sst"); });
  if (!has("CURRENT") && table != names.end()) {
    return {Code::kCorrupt, "there is " + *table + ", but no file CURRENT"};
  }
  DRUMLIN_ASSIGN(const bool lacks_a_flush, manifest_lacks_a_flush(env, path));
  if (lacks_a_flush) {
    return {Code::kCorrupt, "its MANIFEST is damaged, or shorter than after the last flush"};
  }
  return {};
}

}  // namespace drumlin::kv
