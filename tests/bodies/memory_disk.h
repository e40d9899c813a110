// A disk that is a map, whose tests decide what is cached, and how a sync ends.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>

#include "base/rng.h"
#include "runtime/disk.h"

namespace drumlin::bodies {

using Bytes = std::shared_ptr<std::string>;

class MemoryFile final : public BlockingFile {
 public:
  // What its disk does: see there.
  struct Ways {
    bool cached = true;
    Status read;
    Status write;
    Status sync;
    std::function<void()> on_read;
    mutable size_t open_now = 0;
  };
  MemoryFile(Bytes bytes, const Ways& ways) : bytes_(std::move(bytes)), ways_(ways) {
    ++ways_.open_now;
  }
  ~MemoryFile() override { --ways_.open_now; }
  Result<size_t> read_at(uint64_t offset, std::span<char> into) override {
    if (ways_.on_read) ways_.on_read();
    DRUMLIN_TRY(ways_.read);
    if (offset >= bytes_->size()) return size_t{0};
    return bytes_->copy(into.data(), into.size(), offset);
  }
  bool read_cached(uint64_t offset, std::span<char> into) override {
    return ways_.cached && read_at(offset, into).value() == into.size();
  }
  Status write_at(uint64_t offset, std::string_view bytes) override {
    if (!ways_.write.ok()) bytes = bytes.substr(0, bytes.size() / 2);  // as on a full disk
    if (bytes_->size() < offset + bytes.size()) bytes_->resize(offset + bytes.size());
    bytes_->replace(offset, bytes.size(), bytes);
    return ways_.write;
  }
  Status sync() override { return ways_.sync; }
  Status truncate(uint64_t size) override {
    bytes_->resize(size);
    return {};
  }
  Status preallocate(uint64_t) override { return {}; }
  Result<uint64_t> size() override { return uint64_t{bytes_->size()}; }
  Status drop_cache() override { return {}; }

 private:
  Bytes bytes_;
  const Ways& ways_;
};

class MemoryDisk final : public BlockingDisk, public MemoryFile::Ways {
 public:
  Result<std::unique_ptr<BlockingFile>> open(std::string_view path, OpenMode mode) override {
    ++opened;
    const bool there = files.contains(std::string(path));
    if (there && mode == OpenMode::kCreateNew) return Status(Code::kAlreadyExists, "there");
    if (!there && (mode == OpenMode::kRead || mode == OpenMode::kReadWrite)) {
      return Status(Code::kNotFound, "not there");
    }
    if (path == forbidden) return Status(Code::kPermissionDenied, "not ours");
    Bytes& bytes = files[std::string(path)];
    if (!bytes) bytes = std::make_shared<std::string>();
    return std::unique_ptr<BlockingFile>(std::make_unique<MemoryFile>(bytes, *this));
  }
  Status rename(std::string_view, std::string_view) override { return {}; }
  Status link(std::string_view from, std::string_view to) override {
    if (!links) return {Code::kPermissionDenied, "no hard links"};
    const auto file = files.find(std::string(from));
    if (file == files.end()) return {Code::kNotFound, "not there"};
    files.emplace(to, file->second);
    return {};
  }
  Status remove(std::string_view path) override {
    if (path == stays) return {Code::kNoSpace, "to remove it takes room, too"};
    return files.erase(std::string(path)) == 1 ? Status() : Status(Code::kNotFound, "gone");
  }
  Status create_dir(std::string_view) override { return {}; }
  Status sync_dir(std::string_view) override { return {}; }
  Result<std::vector<DirEntry>> list(std::string_view path) override {
    std::vector<DirEntry> out;
    for (const auto& [name, bytes] : files) {
      if (!name.starts_with(std::string(path) + "/")) continue;
      const std::string rest = name.substr(path.size() + 1);
      const size_t slash = rest.find('/');
      const std::string entry = rest.substr(0, slash);
      if (!out.empty() && out.back().name == entry) continue;
      const bool is_directory = slash != std::string::npos;
      out.push_back({entry, is_directory, is_directory ? 0 : bytes->size(), name != forbidden});
    }
    return out;
  }
  Result<DiskSpace> space() override { return DiskSpace{free_bytes, 0}; }

  std::map<std::string, Bytes> files;
  std::string stays;               // a file that cannot be removed
  std::string forbidden = "none";  // one that cannot be opened
  uint64_t free_bytes = 0;
  bool links = true;
  size_t opened = 0;  // calls of open()
};

inline std::string noise(size_t size, uint64_t seed) {
  Rng rng(seed);
  std::string out;
  while (out.size() < size)
    out.push_back(static_cast<char>(rng.next()));
  return out;
}

}  // namespace drumlin::bodies
