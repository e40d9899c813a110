// EntryNames: turns the keys of an archive into distinct paths that stay inside the folder into
// which it is extracted. Pure.
//
// A segment of a key is renamed if it is empty or only dots and spaces, begins like a drive, has a
// backslash, a control character or invalid UTF-8, or names both a file and a folder. Those
// characters are then percent-encoded, and "~N" is appended if the name is taken.
#pragma once

#include <cstddef>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace drumlin::api {

class EntryNames {
 public:
  // Returns the first key that is not less than the argument, or an empty one.
  using FirstKeyFrom = std::function<std::string_view(std::string_view)>;

  explicit EntryNames(FirstKeyFrom first_key_from);

  // Fastest with keys in ascending order. `is_folder`: the key ends in "/" and has no data.
  std::string name_of(std::string_view key, bool is_folder);

 private:
  struct Folder {
    size_t key_size = 0;
    size_t name_size = 0;
  };

  bool has_folder(const std::string& key) const;
  std::string segment_name(std::string_view segment, bool is_file) const;

  const FirstKeyFrom first_key_from_;
  // The folder of the previous key, and the folders that lead to it.
  std::string key_;
  std::string name_;
  std::vector<Folder> folders_ = {{}};
};

}  // namespace drumlin::api
