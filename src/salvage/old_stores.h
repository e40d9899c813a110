// OldStores: the possibly damaged key-value stores of one data directory, and the bodies that their
// rows refer to. Read-only. All calls block, and may run on several threads at once.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "bodies/api/values.h"
#include "bodies/kv/kv_body_store.h"
#include "kv/rocksdb/damaged_store.h"

namespace drumlin::salvage {

class OldStores {
 public:
  struct Store {
    std::unique_ptr<kv::DamagedStore> rows;
    // Of each shard, the generations that have rows, in ascending order.
    std::map<uint32_t, std::vector<uint32_t>> generations;
  };

  // `values`: the engine with the bodies of this data directory; null if the stores have them.
  // `disk` must outlive the result.
  static Result<std::shared_ptr<const OldStores>> open(
      BlockingDisk& disk, const std::vector<std::string>& directories,
      std::shared_ptr<const bodies::Values> values);

  const std::vector<Store>& stores() const { return stores_; }
  // Is told the status of each read.
  using OnRead = std::function<void(const Status&)>;
  // The stores' values for the key of this piece, in any generation. Unreadable rows are left out.
  std::vector<std::string> rows_of(const bodies::PieceKey& piece, const OnRead& on_read = {}) const;
  // For each of these that refers to a file, whether it has the checksum of this value.
  std::vector<bool> compare_with_rows(const bodies::PieceKey& piece, std::string_view value) const;
  // As bodies::KvBodyStore::Candidates.
  bool offer(const bodies::PieceKey& piece, const bodies::KvBodyStore::Accept& accept,
             const OnRead& on_read = {}) const;

 private:
  std::vector<Store> stores_;
  std::shared_ptr<const bodies::Values> values_;
};

}  // namespace drumlin::salvage
