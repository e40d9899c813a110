#include "shard/overlay.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "shard/state_hash.h"

namespace drumlin::shard {

// Merges the changes with the stored rows. For a key in both, the change wins.
class Overlay::Merged final : public kv::Cursor {
 public:
  Merged(const Overlay& overlay, std::unique_ptr<kv::Cursor> below, std::string_view lower,
         std::string_view upper)
      : rows_(overlay.rows_),
        open_cursors_(overlay.open_cursors_),
        below_(std::move(below)),
        lower_(lower),
        upper_(upper) {
    ++open_cursors_;
    change_ = rows_.lower_bound(lower_);
    settle();
  }
  ~Merged() override { --open_cursors_; }

  bool valid() const override { return on_change_ || below_->valid(); }
  void next() override {
    if (on_change_) {
      ++change_;
    } else {
      below_->next();
    }
    settle();
  }
  void seek(std::string_view key) override {
    below_->seek(key);
    change_ = rows_.lower_bound(std::max(key, std::string_view(lower_)));
    settle();
  }
  std::string_view key() const override {
    return on_change_ ? std::string_view(change_->first) : below_->key();
  }
  std::string_view value() const override {
    if (!on_change_) return below_->value();
    DRUMLIN_CHECK(change_->second.value.has_value(), "the row under the cursor was removed");
    return *change_->second.value;
  }
  Status status() const override { return below_->status(); }

 private:
  // Moves to the first row at or after both positions.
  void settle() {
    on_change_ = false;
    while (below_->status().ok()) {
      while (change_ != rows_.end() && !change_->second.changed)
        ++change_;
      if (change_ == rows_.end() || (!upper_.empty() && change_->first >= upper_)) return;
      if (below_->valid() && below_->key() < change_->first) return;
      if (below_->valid() && below_->key() == change_->first) below_->next();
      on_change_ = change_->second.value.has_value();
      if (on_change_) return;
      ++change_;
    }
  }
  const Rows& rows_;
  uint32_t& open_cursors_;
  std::unique_ptr<kv::Cursor> below_;
  const std::string lower_;
  const std::string upper_;
  Rows::const_iterator change_;
  bool on_change_ = false;  // else the position is that of `below_`
};

Overlay::Row& Overlay::row(std::string_view key) const {
  const auto found = rows_.lower_bound(key);
  if (found != rows_.end() && found->first == key) return found->second;
  return rows_.emplace_hint(found, key, Row())->second;
}

Result<std::optional<std::string>> Overlay::get(std::string_view key) const {
  Row& known = row(key);
  if (known.changed) return known.value;
  auto value = below_.get(key);
  if (value.ok()) known.before = *value ? row_hash(key, **value) : 0;
  return value;
}

std::unique_ptr<kv::Cursor> Overlay::cursor(std::string_view lower, std::string_view upper) const {
  return std::make_unique<Merged>(*this, below_.cursor(lower, upper), lower, upper);
}

void Overlay::put(std::string_view key, std::string value) {
  Row& changed = row(key);
  changed.changed = true;
  changed.value = std::move(value);
}

void Overlay::replace(std::string_view key, std::string_view before, std::string value) {
  Row& changed = row(key);
  if (!changed.before) changed.before = row_hash(key, before);
  changed.changed = true;
  changed.value = std::move(value);
}

void Overlay::remove(std::string_view key) {
  Row& changed = row(key);
  changed.changed = true;
  changed.value.reset();
}

void Overlay::remove(std::string_view key, std::string_view before) {
  Row& changed = row(key);
  if (!changed.before) changed.before = row_hash(key, before);
  changed.changed = true;
  changed.value.reset();
}

void Overlay::insert(std::string_view key, std::string value) {
  Row& changed = row(key);
  if (!changed.before) changed.before = 0;
  DRUMLIN_CHECK(*changed.before == 0, "insert() of a row that was read before");
  changed.changed = true;
  changed.value = std::move(value);
}

std::vector<std::pair<std::string_view, const std::string*>> Overlay::changes() const {
  std::vector<std::pair<std::string_view, const std::string*>> out;
  for (const auto& [key, row] : rows_) {
    if (row.changed) out.emplace_back(key, row.value ? &*row.value : nullptr);
  }
  return out;
}

Result<uint64_t> Overlay::hash_below(std::string_view key) const {
  DRUMLIN_ASSIGN(const auto value, below_.get(key));
  return value ? row_hash(key, *value) : 0;
}

Result<uint64_t> Overlay::flush(kv::Batch& batch) {
  DRUMLIN_CHECK_EQ(open_cursors_, 0u);  // they point into rows_
  uint64_t added = 0;
  while (!rows_.empty()) {
    auto node = rows_.extract(rows_.begin());
    std::string& key = node.key();
    Row& row = node.mapped();
    if (!row.changed) continue;
    if (!row.before) {
      DRUMLIN_ASSIGN(row.before, hash_below(key));
    }
    added -= *row.before;
    if (row.value) added += row_hash(key, *row.value);
    batch.add({std::move(key), std::move(row.value)});
  }
  return added;
}

}  // namespace drumlin::shard
