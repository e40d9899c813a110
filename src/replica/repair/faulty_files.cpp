#include "replica/repair/faulty_files.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "base/search.h"

namespace drumlin::replica {

void FaultyFiles::List::add(std::string path) {
  if (contains(first, path)) return;
  if (first.size() < kMaxNamed) return first.push_back(std::move(path));
  has_more = true;
}

std::string FaultyFiles::List::text() const {
  return fmt::format("{}{}", fmt::join(first, ", "), has_more ? " and others" : "");
}

}  // namespace drumlin::replica
