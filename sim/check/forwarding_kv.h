// ForwardingKv: passes all calls to another store. Checkers and faults override some of them.
#pragma once

#include <memory>
#include <utility>

#include "kv/api/kv.h"

namespace drumlin::sim {

class ForwardingKv : public kv::Kv {
 public:
  explicit ForwardingKv(std::unique_ptr<kv::Kv> store) : store_(std::move(store)) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    return store_->get(key);
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return store_->cursor(lower, upper);
  }
  std::unique_ptr<kv::View> snapshot(kv::Access access) const override {
    return store_->snapshot(access);
  }
  Status write(const kv::Batch& batch, kv::Access access) override {
    return store_->write(batch, access);
  }
  Status write_logged(const kv::Batch& batch) override { return store_->write_logged(batch); }
  Status sync_log() override { return store_->sync_log(); }
  Status flush() override { return store_->flush(); }
  bool durable() const override { return store_->durable(); }
  std::string_view engine() const override { return store_->engine(); }
  kv::Upkeep& upkeep() override { return store_->upkeep(); }

 private:
  std::unique_ptr<kv::Kv> store_;
};

}  // namespace drumlin::sim
