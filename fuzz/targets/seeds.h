// Seeds: writes the first inputs of the fuzz targets.
#pragma once

#include <filesystem>
#include <fstream>
#include <string>
#include <utility>

#include "base/check.h"

namespace drumlin::fuzz {

class Seeds {
 public:
  explicit Seeds(std::filesystem::path root) : root_(std::move(root)) {}
  void add(const std::string& target, const std::string& name, const std::string& bytes) {
    std::filesystem::create_directories(root_ / target);
    std::ofstream out(root_ / target / ("seed-" + name), std::ios::binary);
    out << bytes;
    DRUMLIN_CHECK(out.good(), target, name);
  }

 private:
  std::filesystem::path root_;
};

void add_remote_seeds(Seeds& seeds);

}  // namespace drumlin::fuzz
