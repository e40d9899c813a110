// Linear searches in any range, for lists that are too short for a map.
#pragma once

#include <algorithm>
#include <string_view>

namespace drumlin {

bool contains(const auto& items, const auto& wanted) {
  return std::find(std::begin(items), std::end(items), wanted) != std::end(items);
}

// The first item that matches, or null.
auto find_or_null(auto& items, const auto& matches) -> decltype(&*std::begin(items)) {
  const auto found = std::find_if(std::begin(items), std::end(items), matches);
  return found == std::end(items) ? nullptr : &*found;
}

auto* find_named(auto& items, std::string_view name) {
  return find_or_null(items, [name](const auto& each) { return each.name == name; });
}

}  // namespace drumlin
