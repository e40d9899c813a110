// FileTable: the segments of one moment, by number. It never changes, so readers need no lock. A
// changed table shares all pages but one with its original.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <span>
#include <vector>

#include "bodies/log/open_files.h"

namespace drumlin::bodies {

class FileTable {
 public:
  using File = std::shared_ptr<SegmentFile>;

  FileTable() = default;
  explicit FileTable(std::span<const File> files);

  // Null if there is none.
  File find(uint32_t number) const;
  // The numbers above `number`, in ascending order.
  std::vector<uint32_t> numbers_after(uint32_t number, size_t max = SIZE_MAX) const;
  // A copy in which the number has this file, or none if it is null.
  FileTable with(uint32_t number, File file) const;

 private:
  static constexpr uint32_t kPage = 256;  // numbers
  using Page = std::map<uint32_t, File>;
  std::map<uint32_t, std::shared_ptr<const Page>> pages_;  // by number / kPage; none is empty
};

}  // namespace drumlin::bodies
