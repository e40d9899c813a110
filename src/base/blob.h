// Blob: immutable bytes with shared ownership. A body or log entry is allocated once and then shared
// by the Raft log cache, the write-ahead log's queue and the messages that carry it.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

namespace drumlin {

class FileCalls;  // runtime/disk.h

// Where bytes that were just read and verified lie in a file, which never changes them.
// A socket can then take them from the page cache, without a copy (Stream::write_some_from_file()).
struct FileOrigin {
  std::weak_ptr<FileCalls> file;
  uint64_t offset = 0;
  // Scheduler::switches() at the read; 0: unknown. The origin may be used only until the fiber
  // yields: later the cache may have read the pages again, and nothing has verified those.
  uint64_t turn = 0;
};

struct BodyMemory;

class Blob {
 public:
  Blob() = default;  // empty
  explicit Blob(std::string bytes) : size_(bytes.size()) {
    if (bytes.empty()) return;
    const auto owner = std::make_shared<const std::string>(std::move(bytes));
    data_ = {owner, owner->data()};
  }
  // `owner` keeps `bytes` alive, and does not change them any more.
  Blob(const std::shared_ptr<const void>& owner, std::string_view bytes)
      : data_(owner, bytes.data()), size_(bytes.size()) {}

  std::string_view view() const {
    return data_ ? std::string_view(data_.get(), size_) : std::string_view();
  }
  size_t size() const { return view().size(); }
  bool empty() const { return size() == 0; }
  bool operator==(const Blob& other) const { return view() == other.view(); }

  // A blob with these bytes. It shares them if they lie in this blob, and else has a copy.
  Blob slice(std::string_view part) const;
  // The same, but it shares them only if they are most of this blob's, so that a few bytes never
  // keep many in memory.
  Blob share(std::string_view part) const;

  // The same bytes, of which the first is at `origin`. Slices that share them know their origin
  // too.
  Blob with_origin(FileOrigin origin) const;
  std::optional<FileOrigin> origin() const;

  // As drumlin::crc32c().
  uint32_t crc32c(uint32_t seed = 0) const;
  // Whether it lies in memory of BufferPool::take_for_body(), so that crc32c() needs no pass over
  // it.
  bool checksummed() const { return body_ != nullptr && !empty(); }

 private:
  friend class Buffer;
  std::shared_ptr<const char> data_;
  size_t size_ = 0;
  BodyMemory* body_ = nullptr;  // kept alive by data_
};

// Whether `part` is in the memory of `whole`.
bool lies_in(std::string_view part, std::string_view whole);

}  // namespace drumlin
