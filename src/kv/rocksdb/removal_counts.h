// RemovalCounts: where rows have been removed, so that a compaction can drop their tombstones once
// the removals have ended. RocksDB compacts by the size of its levels, to which tombstones add
// little.
//
// Removals are counted by cluster: the keys with the same first bytes, which in a node are the rows
// of one class of a shard. The counts are estimates, and only in memory. Callable from any thread.
#pragma once

#include <atomic>
#include <cstdint>
#include <map>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/concurrency/guarded.h"
#include "kv/api/kv.h"

namespace drumlin::kv {

class RemovalCounts {
 public:
  // The maximum number of bytes that a compaction may rewrite per tombstone that it drops.
  static constexpr uint64_t kBytesPerTombstone = 2048;

  // A table of the last level, with its share of the bytes above it.
  struct Table {
    std::string last_key;
    uint64_t bytes = 0;
  };
  struct Span {
    std::string first;
    std::optional<std::string> last;  // included. Nothing: it has no end
    bool operator==(const Span&) const = default;
  };

  // `min_tombstones`: fewer are not worth a compaction of any size.
  explicit RemovalCounts(uint64_t min_tombstones) : min_tombstones_(min_tombstones) {}

  void wrote(const Batch& batch);
  // Records the tombstones that a cursor has skipped, which may be older than this process.
  void found(std::string_view first, std::string_view last, uint64_t tombstones);
  // A cluster rests if it had no removal since the previous call.
  void end_period();

  // Whether take_spans() may find something new.
  bool due() const { return due_; }
  // The spans of those tables that the resting clusters pay for, in order. These clusters are
  // forgotten. `tables` are in order, and the last one also stands for all later keys.
  std::vector<Span> take_spans(std::span<const Table> tables);

 private:
  enum class Phase : uint8_t { kChanging, kUnchanged, kResting };
  struct Cluster {
    std::string first;
    std::string last;
    uint64_t tombstones = 0;
    Phase phase = Phase::kChanging;
  };
  using Clusters = std::map<std::string, Cluster, std::less<>>;  // by their first bytes
  static Cluster& cluster_with(Clusters& clusters, std::string_view first, std::string_view last);

  const uint64_t min_tombstones_;
  Guarded<Clusters> clusters_;
  std::atomic<bool> due_ = false;
};

}  // namespace drumlin::kv
