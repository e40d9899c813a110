#include "sim/check/serial/mirror.h"

#include <fmt/format.h>

namespace drumlin::sim::serial {

Mirror::Mirror(const Page& listed) {
  for (const Item& item : listed.items)
    versions_[item.key] = item.version;
}

uint64_t Mirror::version_of(const std::string& key) const {
  const auto found = versions_.find(key);
  return found == versions_.end() ? 0 : found->second;
}

std::string Mirror::apply(const Change& change) {
  const uint64_t known = version_of(change.key);
  if (change.before != known) {
    return fmt::format(
        "a change is missing or repeated ({} was {} at version {} and had version {} before, but "
        "the list and the earlier changes give {})",
        change.key, change.deleted ? "deleted" : "written", change.version, change.before, known);
  }
  if (change.deleted) {
    versions_.erase(change.key);
  } else {
    versions_[change.key] = change.version;
  }
  return {};
}

std::string Mirror::compare(const Page& listed) const {
  const Mirror other(listed);
  for (const Mirror* side : {this, &other}) {
    for (const auto& [key, version] : side->versions_) {
      if (version_of(key) == other.version_of(key)) continue;
      return fmt::format(
          "a list and its changes do not give the final state ({} has version {}, not {})", key,
          other.version_of(key), version_of(key));
    }
  }
  return {};
}

}  // namespace drumlin::sim::serial
