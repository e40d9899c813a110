// BodyFinder: finds the bytes of bodies in the data directories of stopped nodes. All bytes that it
// returns have matched a checksum.
//
// Most bodies are found through their rows or in the log. For the others, search_files() reads all
// body files, which needs no rows: a segment holds the key of each value, and the name of a body's
// own file contains its number. All calls block.
//
// An inline body is named by the index of its entry, and the files may also have that of an entry
// which was lost or replaced. So what a search finds must not contradict a row.
#pragma once

#include <map>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <tuple>
#include <vector>

#include "bodies/log/compress.h"
#include "drives/file_reader.h"
#include "salvage/logs.h"
#include "salvage/old_stores.h"
#include "salvage/owners.h"
#include "shard/large/types.h"

namespace drumlin::salvage {

// The data directory of a stopped node.
struct DataDirectory {
  NodeId node;
  BlockingDisk* disk = nullptr;
  std::shared_ptr<const OldStores> stores;
  std::vector<BlockingDisk*> drives = {};  // its data drives, as far as they are at hand
};

class BodyFinder {
 public:
  // `directories` must outlive this object. They are searched in order.
  explicit BodyFinder(const std::vector<DataDirectory>& directories) : directories_(directories) {}

  std::optional<Blob> inline_body(const Owner& owner, const ShardLog& log);
  std::optional<Blob> chunk(uint32_t shard, const shard::LargeBody& body, uint32_t number);
  // Whether the first directory has a body file with all chunks intact.
  bool has_own_file(uint32_t shard, const shard::LargeBody& body);
  // As DescribeBody of reconcile.h.
  std::optional<shard::LargeBody> describe(uint32_t shard, uint64_t number, uint64_t size,
                                           bool sealed);

  // The number of lookups that found no body.
  size_t misses() const { return misses_; }
  // The first obstacle (access.h) that a lookup has met. After one, a miss does not mean a loss.
  const Status& obstacle() const { return obstacle_; }
  // Looks for the bodies that were not found so far, so that later calls find them.
  Status search_files();

 private:
  using BodyName = std::tuple<uint32_t, bool, uint64_t>;  // shard, whether it is large, number
  static BodyName name_of(const bodies::BodyKey& body);
  struct Record {
    FileSpan data;
    bodies::Codec codec = bodies::Codec::kNone;
  };
  // The locations at which search_files() has found parts of a body.
  struct Places {
    std::multimap<std::pair<uint32_t, uint32_t>, Record> pieces;  // by chunk or ordinal, and piece
    std::vector<FileSpan> commands;                               // in former files of the log
    std::vector<FileName> files;                                  // files that hold only this body
  };

  using Files = std::vector<std::shared_ptr<const drives::FileReader>>;
  Files files_of(std::span<const DataDirectory> directories, uint32_t shard, uint64_t body);
  Result<Blob> read_chunk(const drives::FileReader& file, const shard::LargeBody& body,
                          uint32_t number) const;
  void note_obstacle(const Status& status);
  std::string read_part(const FileName& name, uint64_t offset, uint64_t length);
  enum class Records : uint8_t { kNone, kNewest, kOldest };  // for pieces that no row leads to
  std::optional<Blob> assemble(const bodies::BodyKey& body, Records records = Records::kNewest);
  std::optional<Blob> logged_body(const FileSpan& command, const Owner& owner);
  bool contradicts_rows(const bodies::BodyKey& key, const Blob& bytes) const;
  std::optional<Blob> searched_body(const bodies::BodyKey& key, const Owner& owner);
  const Places& places_of(const bodies::BodyKey& body) const;
  std::optional<Blob> missed(const bodies::BodyKey& body);
  Status search_segment(BlockingDisk& disk, const std::string& path);
  Status search_own_files(BlockingDisk& disk);

  const std::vector<DataDirectory>& directories_;
  std::map<BodyName, Places> wanted_;
  const Places nowhere_{};
  const BufferPool buffers_;
  size_t misses_ = 0;
  Status obstacle_;
};

}  // namespace drumlin::salvage
