// Computes the state of a partition from the versions and changes in a backup. Without I/O.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <tuple>
#include <vector>
#include "backup/files.h"

namespace drumlin::backup {

// Each change describes one version completely, so it does not matter whether the scan had seen it.
// But an append may list only its new parts (Version::extends). It gets the others when the version
// that has them is removed, so that thousands of versions of one object do not each list all parts.
class Replay {
 public:
  void apply(SavedVersion change);
  // Ascending by key; the versions of a key oldest first. One that extends another follows it
  // directly, and neither is lost.
  std::vector<SavedVersion> take() &&;
  size_t size() const { return versions_.size(); }
  // Forgets the last key, and returns it. Nothing: it is the only one. REQUIRES: size() > 0.
  std::optional<std::string> drop_last_key();

 private:
  void pass_on_parts(SavedVersion removed);

  std::map<std::pair<std::string, uint64_t>, SavedVersion> versions_;  // by key and id
  // For each version with Version::extends: its key, that body, and its id.
  std::set<std::tuple<std::string, shard::BodyId, uint64_t>> extensions_;
};

// Selects the changes between two cuts that belong to a point in time: those up to that time, the
// rest of their transactions, and all earlier changes of the keys that these write. The clocks of
// shards differ, and a transaction ends in each at another time, so the time alone would divide it.
class PointInTime {
 public:
  explicit PointInTime(WallTime time) : time_(time) {}

  // Call it for all changes, and repeat until it returns false for every one.
  bool extend(const std::string& bucket, const Version& change);
  bool includes(const std::string& bucket, const Version& change) const;

 private:
  const WallTime time_;
  std::set<std::string> batches_;
  // The serial of the last included change, by bucket and key.
  std::map<std::pair<std::string, std::string>, uint64_t> last_;
};

}  // namespace drumlin::backup
