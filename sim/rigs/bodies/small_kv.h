// SmallKv: replaces the node's kv in the rig `bodies`. It implements the contract of kv/rocksdb
// with a map, so that a schedule controls when it flushes, when it refuses a call that may not
// block, and what survives a crash: the last flush, and a prefix of the batches logged since.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <vector>

#include "kv/api/kv.h"
#include "runtime/disk.h"

namespace drumlin::sim {

using Text = std::shared_ptr<const std::string>;

// The state that survives the process.
class DurableKv {
 public:
  using Rows = std::map<std::string, Text, std::less<>>;

  std::shared_ptr<const Rows> flushed() const { return flushed_; }
  // Simulates a crash that keeps the first `left` of the logged but unsynced batches.
  void crash(size_t left);
  // Removes the rows from this key on. REQUIRES: right after crash().
  void drop_from(std::string_view key);
  size_t unsynced() const { return logged_.size() - synced_; }

 private:
  friend class SmallKv;
  std::shared_ptr<const Rows> flushed_ = std::make_shared<Rows>();
  std::vector<kv::Batch> logged_;  // since the last flush
  size_t synced_ = 0;              // how many of these are durable
};

class SmallKv final : public kv::Kv, private kv::Upkeep {
 public:
  struct Hooks {
    std::function<Status()> before_flush;  // as RocksOptions::before_flush
    std::function<bool()> alive;           // whether the process lives
    std::function<void()> snapshot;        // called in snapshot() and flush()
    std::function<void()> got;             // called at the end of get()
  };
  // Syncs `file` with each flush, so that a crash at a disk call can come before or after it.
  SmallKv(DurableKv& durable_kv, std::unique_ptr<BlockingFile> file, Hooks hooks)
      : durable_kv_(durable_kv),
        file_(std::move(file)),
        hooks_(std::move(hooks)),
        rows_(std::make_shared<DurableKv::Rows>(*durable_kv.flushed_)) {}

  Result<std::optional<std::string>> get(std::string_view key) const override;
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower, std::string_view upper) const override;
  std::unique_ptr<kv::View> snapshot(kv::Access access) const override;
  Status write(const kv::Batch& batch, kv::Access access) override;
  Status write_logged(const kv::Batch& batch) override;
  Status sync_log() override;
  Status flush() override;
  bool durable() const override { return true; }
  std::string_view engine() const override { return "small"; }
  kv::Upkeep& upkeep() override { return *this; }

  const DurableKv::Rows& rows() const { return *rows_; }
  // Refuses the next `calls` calls that may not block.
  void refuse(uint32_t calls) { refusals_ = calls; }

 private:
  Status refusal(kv::Access access) const;

  DurableKv& durable_kv_;
  const std::unique_ptr<BlockingFile> file_;
  const Hooks hooks_;
  std::shared_ptr<DurableKv::Rows> rows_;  // copied before a change if a reader has it
  mutable uint32_t refusals_ = 0;
  Status failure_;  // a failed flush; all later ones fail, too
};

}  // namespace drumlin::sim
