// LastCopyChecker: whenever a file is deleted, checks that every watched body is still in some file
// on some disk. It searches the files for samples of the bytes, so it does not depend on rows or on
// a node's idea of what is garbage.
#pragma once

#include <functional>
#include <string>
#include <string_view>
#include <vector>

#include "bodies/log/compress.h"
#include "sim/check/verdict.h"
#include "sim/runtime/disk.h"

namespace drumlin::sim {

class LastCopyChecker {
 public:
  // `disks[i]` belongs to node i + 1. `codec`: the compression of values in segments.
  LastCopyChecker(Verdict& verdict, std::vector<const SimDisk*> disks, bodies::Codec codec)
      : verdict_(verdict), disks_(std::move(disks)), codec_(codec) {}

  // Files may move to the data drives that are present at that time.
  using Disks = std::function<std::vector<const SimDisk*>()>;
  void search_also(Disks data_drives) { data_drives_ = std::move(data_drives); }
  // `value`: one piece of the body, as read from the kv. Pieces too short to recognize are ignored.
  void watch(std::string object, std::string_view value);
  // Call before the disk call takes effect. Evaluates "last_copy".
  void before(uint32_t node, const IoCall& call);

 private:
  struct Piece {
    std::string object;
    std::vector<std::string> samples;  // several, as a flipped bit may hit one
    bool is_in(std::string_view bytes) const;
  };
  // Removes from `pieces` those found in a file below `directory`, other than `except`.
  static void remove_found(const SimDisk& disk, const std::string& directory,
                           std::string_view except, std::vector<const Piece*>& pieces);

  Verdict& verdict_;
  const std::vector<const SimDisk*> disks_;
  const bodies::Codec codec_;
  Disks data_drives_ = [] { return std::vector<const SimDisk*>(); };
  std::vector<Piece> pieces_;
};

}  // namespace drumlin::sim
