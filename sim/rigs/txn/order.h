// SerialOrder: checks a history for strict serializability. It records transactions, writes and
// reads, the version of each key that they read or wrote, and when they began and were answered.
//
// Strict serializability is refuted by a cycle of operations that must each come before the next. A
// writer comes before the next writer of the key, and before each reader of its value. A reader
// comes before the writer that replaces what it has read. An operation that was answered before
// another began comes before that one.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/rigs/txn/fingerprint.h"

namespace drumlin::sim {

class SerialOrder {
 public:
  using Op = size_t;

  Op begin(std::string name);
  void answered(Op op) { ops_[op].answered = ++clock_; }
  const std::string& name(Op op) const { return ops_[op].name; }

  // Records that `op` replaces the key's current value.
  void wrote(Op op, uint32_t key) { writers_[key].push_back(op); }
  // Records that `op` read the key's current value.
  void saw(Op op, uint32_t key) { seen_.push_back({op, key, writers_[key].size()}); }
  // The reads of an aborted operation do not count, later ones neither. REQUIRES: it never writes.
  void aborted(Op op) { ops_[op].aborted = true; }

  // The operations of a cycle as text, if there is a cycle.
  std::optional<std::string> cycle() const;
  // Covers what cycle() depends on, now and after further operations. REQUIRES: different names.
  Fingerprint fingerprint() const;

 private:
  struct Event {
    std::string name;
    Fingerprint of_name;
    uint64_t begun = 0;
    uint64_t answered = UINT64_MAX;
    bool aborted = false;
  };
  struct Seen {
    Op op;
    uint32_t key;
    size_t writers;  // of the key at that time
  };
  std::vector<std::vector<Op>> edges() const;

  uint64_t clock_ = 0;
  std::vector<Event> ops_;
  std::map<uint32_t, std::vector<Op>> writers_;
  std::vector<Seen> seen_;
};

}  // namespace drumlin::sim
