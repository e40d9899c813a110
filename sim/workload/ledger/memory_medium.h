// MemoryMedium: the files of a backup in memory. `fails` interrupts the program that uses them.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "backup/files.h"

namespace drumlin::sim {

class MemoryMedium final : public backup::Medium {
 public:
  MemoryMedium(std::map<std::string, std::string>& files, std::function<bool()> fails)
      : files_(files), fails_(std::move(fails)) {}

  Status create(const std::string& name, std::string_view bytes) override {
    const bool is_marker = bytes.empty();
    if (!is_marker && fails_()) return Status(Code::kUnavailable);
    return files_.emplace(name, bytes).second ? Status() : Status(Code::kAlreadyExists);
  }
  Result<std::string> read(const std::string& name, uint64_t offset, uint64_t size) override {
    if (name.starts_with("packs/") && fails_()) return Status(Code::kUnavailable);
    const auto file = files_.find(name);
    if (file == files_.end()) return Status(Code::kNotFound);
    return file->second.substr(offset, size);
  }
  Status replace(const std::string& name, std::string_view bytes) override {
    files_[name] = bytes;
    return {};
  }
  Status remove(const std::string& name) override {
    files_.erase(name);
    return {};
  }
  Result<std::vector<Entry>> list(const std::string& prefix) override {
    std::vector<Entry> out;
    for (const auto& [name, bytes] : files_) {
      if (name.starts_with(prefix)) out.push_back({name, bytes.size()});
    }
    return out;
  }

 private:
  std::map<std::string, std::string>& files_;
  const std::function<bool()> fails_;
};

}  // namespace drumlin::sim
