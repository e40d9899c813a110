// FaultyFiles: the files of bodies that this node must have, and cannot use. Plain data.
#pragma once

#include <cstddef>
#include <string>
#include <vector>

namespace drumlin::replica {

struct FaultyFiles {
  static constexpr size_t kMaxNamed = 4;
  struct List {
    std::vector<std::string> first = {};  // their paths
    bool has_more = false;

    bool empty() const { return first.empty(); }
    void add(std::string path);
    // "A, B and others".
    std::string text() const;
  };

  List lost = {};              // missing, or shorter than their values
  List unreadable = {};        // because of their owner and mode
  bool checked = true;         // false: the first check since the start has not ended
  bool restoring = false;      // other replicas may have lost values that are not fetched yet
  bool have_returned = false;  // the lost ones are there, but Repair has not read their values yet
  std::string error = {};      // why the last check has failed

  bool none() const { return checked && error.empty() && lost.empty() && unreadable.empty(); }
};

}  // namespace drumlin::replica
