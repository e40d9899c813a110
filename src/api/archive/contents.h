// The objects that a request for an archive selects. They are listed before the response begins, so
// that a selection that is too large or cannot be listed gets an ordinary error. Internal to the
// room.
#pragma once

#include <cstddef>
#include <deque>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "api/archive/zip_format.h"
#include "api/s3_requests.h"
#include "base/arena.h"
#include "store/memory.h"

namespace drumlin::api {

// A ZIP file ends with a directory of all entries, which must stay in memory until then.
inline constexpr size_t kMaxArchiveObjects = 250'000;
inline constexpr size_t kMaxArchiveNameBytes = 16 << 20;  // with version ids

struct ArchiveQuery {
  std::string bucket;
  std::string prefix;              // empty, or ends in "/"
  std::vector<std::string> names;  // ascending, and none inside another; empty: all
  std::optional<WallTime> as_of;
};

struct ArchiveItem {
  std::string_view key;      // without the query's prefix
  std::string_view version;  // empty: the present one
  zip::Entry entry;          // until the object is read: size and time as listed

  bool is_folder() const { return key.ends_with('/') && entry.size == 0; }
};

struct ArchiveContents {
  std::deque<ArchiveItem> items;  // ascending by key
  Arena texts;
  std::vector<store::Memory> memory;  // of the caller's share
};

// kNotFound if the prefix or a name selects nothing. Yields.
Result<ArchiveContents> list_archive(const AdminCall& call, const S3Requests& s3,
                                     const ArchiveQuery& query);

// The request that reads an item.
http::RequestHead request_for(const ArchiveQuery& query, const ArchiveItem& item);

}  // namespace drumlin::api
