// How a node knows its data drives: each has a label with a random id, and a table in the data
// directory lists the ids. So paths may change, and an empty mount point is not taken for a drive.
// Both are small text files (docs/formats/body-file.md). Calls with a disk block.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "runtime/disk.h"

namespace drumlin::drives {

inline constexpr std::string_view kLabelFile = "drumlin-drive";
inline constexpr std::string_view kTableFile = "drives";

struct Label {
  uint64_t id = 0;
  uint64_t node = 0;         // for people
  uint64_t incarnation = 0;  // of that node's data directory
  bool operator==(const Label&) const = default;

  std::string encode() const;
  static Result<Label> decode(std::string_view text);  // kCorrupt
};

struct TableRow {
  enum class State : uint8_t { kActive, kDraining, kFailed };
  uint64_t id = 0;
  State state = State::kActive;
  std::string path;  // where the drive was last seen
  bool operator==(const TableRow&) const = default;
};
std::string encode_table(const std::vector<TableRow>& rows);
Result<std::vector<TableRow>> decode_table(std::string_view text);  // kCorrupt

// kNotFound, and other errors of the disk.
Result<std::string> read_small_file(BlockingDisk& disk, std::string_view name);
// Replaces a file in the top directory, atomically and durably.
Status write_small_file(BlockingDisk& disk, std::string_view name, std::string_view text);

}  // namespace drumlin::drives
