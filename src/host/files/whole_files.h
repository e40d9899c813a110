// Whole files of a client command, at any path. All calls block; errors name the file.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>
#include "base/status.h"

namespace drumlin::host {

// Creates the file (0600) and its directories, atomically and durably. kAlreadyExists.
Status publish_file(const std::string& path, std::string_view bytes);
// The same, but over an existing file. Both write "PATH.tmp-XXXXXX" first, which a kill leaves.
Status replace_file(const std::string& path, std::string_view bytes);

// OK if the file does not exist. Not durable.
Status remove_file(const std::string& path);

struct ListedFile {
  std::string name;
  uint64_t size = 0;
};
// The regular files of a directory whose names begin with `prefix`; none if it does not exist.
// Makes their names durable where it can, because their writer may have been killed before it did.
Result<std::vector<ListedFile>> list_directory(const std::string& path, std::string_view prefix);

// Fewer bytes only at the end of the file. kNotFound.
Result<std::string> read_file_range(const std::string& path, uint64_t offset, uint64_t size);

}  // namespace drumlin::host
