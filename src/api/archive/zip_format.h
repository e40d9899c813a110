// The records of a ZIP file whose entries are stored and have UTF-8 names. A file is, for each
// entry, local_header(), its data and data_descriptor(); then central_header() for each entry; then
// end_records(). ZIP64 is used only where a number needs it. Pure.
// https://pkware.cachefly.net/webdocs/casestudies/APPNOTE.TXT
#pragma once

#include <cstdint>
#include <string>
#include <string_view>

#include "base/time.h"

namespace drumlin::api::zip {

struct Entry {
  uint64_t size = 0;
  uint64_t offset = 0;  // of its local header
  WallTime modified{};
  uint32_t crc = 0;
};

// A name that ends in "/" is a folder. Needs only `size` and `modified`.
std::string local_header(std::string_view name, const Entry& entry);
std::string data_descriptor(const Entry& entry);
std::string central_header(std::string_view name, const Entry& entry);
// `offset` and `size` are those of the central directory.
std::string end_records(uint64_t entries, uint64_t offset, uint64_t size);

// The end of a file that cannot be completed, with `reason` as text. No reader accepts such a file.
std::string broken_end(std::string_view reason);

}  // namespace drumlin::api::zip
