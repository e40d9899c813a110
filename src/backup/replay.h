// Computes the state of a partition from the versions and changes in a backup. Without I/O.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>
#include "backup/files.h"

namespace drumlin::backup {

// Each change describes one version completely, so it does not matter whether the scan had seen it.
// An append does not, but is saved as such only if the version that it extends has come before.
class Replay {
 public:
  void apply(SavedVersion change);
  // Ascending by key; the versions of a key oldest first.
  std::vector<SavedVersion> take() &&;

 private:
  void add_earlier_parts(SavedVersion& append);

  std::map<std::pair<std::string, uint64_t>, SavedVersion> versions_;  // by key and id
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
