// Ledger: an exactly known history of writes, against which consumers, webhooks, searches and
// backups are checked.
//
// One writer runs one transaction at a time, over a namespace and a bucket. Step N also creates the
// key "step/N" on the condition that it is absent. So a step can be retried and still happens once,
// and any copy of the data shows which steps it has. A value's size identifies its step.
#pragma once

#include <cstdint>
#include <map>
#include <set>
#include <string>
#include <vector>
#include "base/time.h"

namespace drumlin::sim {

inline constexpr char kLedger[] = "ledger";               // name of namespace and bucket
inline constexpr char kLedgerSource[] = "object source";  // large; steps copy it
inline constexpr uint32_t kLedgerKeys = 4;                // in each of the two

struct Ledger {
  using Content = std::map<std::string, std::string>;  // by key
  using Sizes = std::map<std::string, uint64_t>;
  struct Step {
    Content writes;  // an empty value deletes
    WallTime begun{};
    WallTime answered = WallTime::max();
    // Release 0.1.0 dates the writes of a transaction when it is finished, after its answer.
    bool is_dated_by_commit = true;
  };

  static bool in_bucket(const std::string& key) { return key.starts_with("object"); }
  static std::string marker(size_t step) { return "step/" + std::to_string(step); }
  static Sizes sizes_of(const Content& content);

  size_t answered() const;  // steps
  // The number of changes that all steps make to the bucket, or to the namespace.
  size_t changes(bool of_bucket) const;
  // The steps whose markers a copy has.
  std::set<size_t> steps_in(const Sizes& copy) const;
  // The content after these steps.
  Content content(const std::set<size_t>& of) const;
  Content content() const;  // of all steps

  std::vector<Step> steps;  // all but the last are answered
};

// The changes of the ledger's namespace or bucket that one consumer has received.
class ReceivedChanges {
 public:
  ReceivedChanges(const Ledger& ledger, bool of_bucket) : ledger_(ledger), of_bucket_(of_bucket) {}
  // `order` grows with each change of the key; `size` is 0 for a delete. A change may be repeated,
  // but a new one must be the next of its key. Returns the violation; empty if there is none.
  std::string add_change(const std::string& key, uint64_t order, uint64_t size);
  size_t count() const { return changes_; }
  bool all() const { return changes_ == ledger_.changes(of_bucket_); }

 private:
  const Ledger& ledger_;
  const bool of_bucket_;
  std::map<std::string, std::map<uint64_t, uint64_t>> sizes_;  // by key and order
  size_t changes_ = 0;
};

}  // namespace drumlin::sim
