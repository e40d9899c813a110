// Overlay: a view of the kv with unwritten changes on top, like a write batch with an index. All
// changes of an entry go through it, so a command reads its own writes.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "kv/api/kv.h"

namespace drumlin::shard {

class Overlay final : public kv::View {
 public:
  explicit Overlay(const kv::View& below) : below_(below) {}

  Result<std::optional<std::string>> get(std::string_view key) const override;
  // Sees the changes made before this call. Rows behind the cursor may be changed while it is open;
  // rows ahead of it must not.
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower, std::string_view upper) const override;

  void put(std::string_view key, std::string value);
  // As put(), if the stored value `before` is known. Saves a read in flush().
  void replace(std::string_view key, std::string_view before, std::string value);
  void remove(std::string_view key);
  // As remove(), if the stored value is known.
  void remove(std::string_view key, std::string_view before);
  // As put() for a row that does not exist below.
  void insert(std::string_view key, std::string value);

  // The changed rows in the order of their keys; null: removed. Valid until the next change.
  std::vector<std::pair<std::string_view, const std::string*>> changes() const;
  const kv::View& below() const { return below_; }

  // Moves all changes into `batch`, in the order of their keys; the overlay is empty then. Returns
  // what they add to the sum of the hashes of all rows (state_hash.h). REQUIRES: no cursor is open.
  Result<uint64_t> flush(kv::Batch& batch);

 private:
  struct Row {
    std::optional<uint64_t> before;  // hash of the stored row, 0 if absent; nullopt: not read yet
    bool changed = false;
    std::optional<std::string> value;  // of a changed row; nullopt: removed
  };
  using Rows = std::map<std::string, Row, std::less<>>;
  class Merged;
  Row& row(std::string_view key) const;
  Result<uint64_t> hash_below(std::string_view key) const;

  const kv::View& below_;
  mutable uint32_t open_cursors_ = 0;
  mutable Rows rows_;  // get() remembers hashes, so that flush() need not read again
};

}  // namespace drumlin::shard
