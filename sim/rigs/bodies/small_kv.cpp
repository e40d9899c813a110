#include "sim/rigs/bodies/small_kv.h"

#include <algorithm>
#include <utility>

#include "base/check.h"

namespace drumlin::sim {
namespace {

using kv::Access;
using Rows = DurableKv::Rows;

void change_rows(const kv::Batch& batch, Rows& rows) {
  for (const kv::Batch::Change& change : batch.changes()) {
    if (change.value) {
      rows.insert_or_assign(change.key,
                            std::make_shared<const std::string>(change.value->joined()));
    } else {
      rows.erase(change.key);
    }
  }
}

Result<std::optional<std::string>> find(const Rows& rows, std::string_view key) {
  const auto row = rows.find(key);
  return row == rows.end() ? std::optional<std::string>() : std::optional(*row->second);
}

class RowCursor final : public kv::Cursor {
 public:
  RowCursor(std::shared_ptr<const Rows> rows, std::string_view lower, std::string_view upper,
            Status refused)
      : rows_(std::move(rows)), lower_(lower), upper_(upper), refused_(std::move(refused)) {
    seek(lower);
  }
  bool valid() const override {
    return refused_.ok() && at_ != rows_->end() && (upper_.empty() || at_->first < upper_);
  }
  void next() override {
    DRUMLIN_CHECK(valid());
    ++at_;
  }
  void seek(std::string_view key) override {
    at_ = rows_->lower_bound(std::max<std::string_view>(key, lower_));
  }
  std::string_view key() const override { return at_->first; }
  std::string_view value() const override { return *at_->second; }
  Status status() const override { return refused_; }

 private:
  const std::shared_ptr<const Rows> rows_;
  const std::string lower_;
  const std::string upper_;
  const Status refused_;
  Rows::const_iterator at_;
};

class RowView final : public kv::View {
 public:
  explicit RowView(std::shared_ptr<const Rows> rows) : rows_(std::move(rows)) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    return find(*rows_, key);
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return std::make_unique<RowCursor>(rows_, lower, upper, Status());
  }

 private:
  const std::shared_ptr<const Rows> rows_;
};

}  // namespace

void DurableKv::crash(size_t left) {
  auto rows = std::make_shared<Rows>(*flushed_);
  const size_t end = std::min(logged_.size(), synced_ + left);
  for (size_t i = 0; i < end; ++i)
    change_rows(logged_[i], *rows);
  flushed_ = std::move(rows);
  logged_.clear();
  synced_ = 0;
}

void DurableKv::drop_from(std::string_view key) {
  flushed_ = std::make_shared<Rows>(flushed_->begin(), flushed_->lower_bound(key));
}

Status SmallKv::refusal(Access access) const {
  if (access == Access::kBlocking || refusals_ == 0) return {};
  --refusals_;
  return {Code::kWouldBlock, "the kv needs the disk"};
}

Result<std::optional<std::string>> SmallKv::get(std::string_view key) const {
  DRUMLIN_TRY(refusal(Access::kNonBlocking));
  auto out = find(*rows_, key);
  hooks_.got();
  return out;
}

std::unique_ptr<kv::Cursor> SmallKv::cursor(std::string_view lower, std::string_view upper) const {
  return std::make_unique<RowCursor>(rows_, lower, upper, refusal(Access::kNonBlocking));
}

std::unique_ptr<kv::View> SmallKv::snapshot(Access /*access*/) const {
  hooks_.snapshot();
  return std::make_unique<RowView>(rows_);
}

Status SmallKv::write(const kv::Batch& batch, Access access) {
  DRUMLIN_TRY(failure_);
  if (batch.empty()) return {};
  DRUMLIN_TRY(refusal(access));
  if (rows_.use_count() > 1) rows_ = std::make_shared<Rows>(*rows_);
  change_rows(batch, *rows_);
  return {};
}

Status SmallKv::write_logged(const kv::Batch& batch) {
  DRUMLIN_TRY(write(batch, Access::kBlocking));
  durable_kv_.logged_.push_back(batch);
  return {};
}

Status SmallKv::sync_log() {
  DRUMLIN_TRY(failure_);
  const size_t logged = durable_kv_.logged_.size();
  DRUMLIN_TRY(file_->sync());
  durable_kv_.synced_ = std::max(durable_kv_.synced_, std::min(logged, durable_kv_.logged_.size()));
  return {};
}

// What is written during the flush is not part of it.
Status SmallKv::flush() {
  DRUMLIN_TRY(failure_);
  const std::shared_ptr<const Rows> sealed = rows_;
  const size_t logged = durable_kv_.logged_.size();
  Status done = hooks_.before_flush();
  if (done.ok()) {
    hooks_.snapshot();
    const bool lived = hooks_.alive();
    done = file_->sync();
    // A process that dies at the end of a call does not get its result.
    if (!done.ok() && !(lived && !hooks_.alive())) return failure_ = done;
    durable_kv_.flushed_ = sealed;
    durable_kv_.logged_.erase(durable_kv_.logged_.begin(),
                              durable_kv_.logged_.begin() + static_cast<std::ptrdiff_t>(logged));
    durable_kv_.synced_ -= std::min(durable_kv_.synced_, logged);
  }
  if (!done.ok()) failure_ = done;
  return done;
}

}  // namespace drumlin::sim
