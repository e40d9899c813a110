// BucketRows: a cache of bucket rows. Every read and write of an object needs its bucket's row, and
// this saves the lookup in the kv.
//
// The cache matches the kv at applied(). A change is pending, and visible only to its entry, until
// commit(). A full cache is cleared.
#pragma once

#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "shard/types.h"

namespace drumlin::shard {

class BucketRows {
 public:
  static constexpr size_t kMaxRows = 256;
  using Rows = std::map<std::string, BucketRow, std::less<>>;

  const Rows& rows() const { return rows_; }
  bool operator==(const BucketRows&) const = default;

  // Null: not cached. The row may still exist.
  const BucketRow* find(std::string_view bucket) const {
    const auto it = rows_.find(bucket);
    return it == rows_.end() ? nullptr : &it->second;
  }
  const BucketRow* find_pending(std::string_view bucket) const {
    for (const auto& [name, row] : pending_) {
      if (name == bucket) return &row;
    }
    return nullptr;
  }

  // `row` was read from the kv, at applied().
  void keep(std::string_view bucket, const BucketRow& row) {
    const auto it = rows_.find(bucket);
    if (it != rows_.end()) {
      it->second = row;
      return;
    }
    if (rows_.size() >= kMaxRows) rows_.clear();
    rows_.emplace(bucket, row);
  }
  void change(std::string_view bucket, const BucketRow& row) {
    for (auto& [name, pending] : pending_) {
      if (name != bucket) continue;
      pending = row;
      return;
    }
    pending_.emplace_back(bucket, row);
  }
  void commit() {
    for (const auto& [bucket, row] : pending_)
      keep(bucket, row);
    pending_.clear();
  }
  void discard() { pending_.clear(); }
  void clear() {
    rows_.clear();
    pending_.clear();
  }

 private:
  Rows rows_;
  std::vector<std::pair<std::string, BucketRow>> pending_;  // an entry changes few buckets
};

}  // namespace drumlin::shard
