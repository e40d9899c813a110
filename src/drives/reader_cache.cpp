#include "drives/reader_cache.h"

#include <utility>

namespace drumlin::drives {

const OpenBodyFile* ReaderCache::Files::use(const FileId& id) {
  const auto found = by_id.find(id);
  if (found == by_id.end()) return nullptr;
  by_use.splice(by_use.begin(), by_use, found->second);
  return &found->second->second;
}

OpenBodyFile ReaderCache::find(const FileId& id) {
  return files_.with([&](Files& files) {
    const OpenBodyFile* const file = files.use(id);
    return file == nullptr ? OpenBodyFile() : *file;
  });
}

std::shared_ptr<const FileReader> ReaderCache::find_reader(const FileId& id) {
  return files_.with([&](Files& files) {
    const OpenBodyFile* const file = files.use(id);
    return file == nullptr ? nullptr : file->reader;
  });
}

// Files are closed outside the lock.
void ReaderCache::put(const FileId& id, OpenBodyFile file) {
  take(id);
  files_.with([&](Files& files) {
    files.by_use.emplace_front(id, std::exchange(file, {}));
    files.by_id[id] = files.by_use.begin();
    if (files.by_use.size() <= kMaxFiles) return;
    file = std::move(files.by_use.back().second);
    files.by_id.erase(files.by_use.back().first);
    files.by_use.pop_back();
  });
}

OpenBodyFile ReaderCache::take(const FileId& id) {
  return files_.with([&](Files& files) {
    const auto found = files.by_id.find(id);
    if (found == files.by_id.end()) return OpenBodyFile();
    OpenBodyFile out = std::move(found->second->second);
    files.by_use.erase(found->second);
    files.by_id.erase(found);
    return out;
  });
}

void ReaderCache::clear() {
  Files old;
  files_.with([&](Files& files) { std::swap(files, old); });
}

}  // namespace drumlin::drives
