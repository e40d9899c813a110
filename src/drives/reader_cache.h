// ReaderCache: the body files that were used last, kept open. With it any reactor can read their
// bytes from the page cache. Callable from any thread.
#pragma once

#include <list>
#include <map>
#include <memory>

#include "base/concurrency/guarded.h"
#include "drives/file_reader.h"

namespace drumlin::drives {

struct DriveEntry;

struct OpenBodyFile {
  std::shared_ptr<const FileReader> reader;  // null: there is no such file
  std::shared_ptr<DriveEntry> drive;         // only for the first reactor
};

class ReaderCache {
 public:
  static constexpr size_t kMaxFiles = 96;

  OpenBodyFile find(const FileId& id);
  // Does not touch the drive's entry, so that the last reference to it ends on the first reactor.
  std::shared_ptr<const FileReader> find_reader(const FileId& id);
  // The others are for the first reactor.
  void put(const FileId& id, OpenBodyFile file);
  OpenBodyFile take(const FileId& id);
  void clear();

 private:
  struct Files {
    using List = std::list<std::pair<FileId, OpenBodyFile>>;
    List by_use;  // the latest first
    std::map<FileId, List::iterator> by_id;
    const OpenBodyFile* use(const FileId& id);
  };
  Guarded<Files> files_;
};

}  // namespace drumlin::drives
