#include "kv/rocksdb/pending_rows.h"

#include <algorithm>
#include <iterator>
#include <utility>

#include "base/check.h"

namespace drumlin::kv {
namespace {

using Tables = PendingRows::Tables;

// Room for what a busy turn of the reactor writes before the job can start.
constexpr size_t kMaxTables = 4;
// Readers seal tables before they are full, and each table slows reads down.
constexpr size_t kMaxSealed = 32;
constexpr size_t kFewPerTable = 8;  // "few" rows are an eighth of a table
constexpr size_t kCursorsWorthASort = 16;

std::optional<RowView> find_in(const Tables& tables, std::string_view key) {
  for (auto table = tables.rbegin(); table != tables.rend(); ++table) {
    if (auto row = (*table)->find(key)) return row;
  }
  return std::nullopt;
}

// Merges rows of tables with a cursor. For a key in both, the table's row wins.
class MergedCursor final : public Cursor {
 public:
  // `rows`: of `tables`, in ascending order.
  MergedCursor(Tables tables, std::vector<RowView> rows, std::unique_ptr<Cursor> below)
      : tables_(std::move(tables)), rows_(std::move(rows)), below_(std::move(below)) {
    settle();
  }

  bool valid() const override { return on_row_ || below_->valid(); }
  void next() override {
    if (on_row_) {
      ++at_;
    } else {
      below_->next();
    }
    settle();
  }
  void seek(std::string_view key) override {
    at_ = first_from(key);
    below_->seek(key);
    settle();
  }
  void seek_before(std::string_view limit) override {
    on_row_ = false;
    for (at_ = first_from(limit), below_->seek_before(limit); at_ > 0 && status().ok(); --at_) {
      const RowView& row = rows_[at_ - 1];
      if (below_->valid() && below_->key() > row.key) return;
      if (row.value) return seek(row.key);
      if (below_->valid() && below_->key() == row.key) below_->seek_before(row.key);
    }
  }
  std::string_view key() const override { return on_row_ ? rows_[at_].key : below_->key(); }
  std::string_view value() const override {
    return on_row_ ? rows_[at_].value.value_or(std::string_view()) : below_->value();
  }
  Status status() const override { return below_->status(); }

 private:
  size_t first_from(std::string_view key) const {
    const auto first = std::ranges::lower_bound(rows_, key, {}, &RowView::key);
    return static_cast<size_t>(first - rows_.begin());
  }
  // Moves to the first key at or after both positions.
  void settle() {
    on_row_ = false;
    for (; at_ < rows_.size() && status().ok(); ++at_) {
      const RowView& row = rows_[at_];
      if (below_->valid() && below_->key() < row.key) return;
      if (below_->valid() && below_->key() == row.key) below_->next();
      on_row_ = row.value && status().ok();
      if (on_row_) return;
    }
  }

  const Tables tables_;
  const std::vector<RowView> rows_;
  const std::unique_ptr<Cursor> below_;
  size_t at_ = 0;        // the first of `rows_` that is not before the position
  bool on_row_ = false;  // else the position is that of `below_`
};

std::vector<RowView> sorted_rows(const Tables& tables, std::string_view lower,
                                 std::string_view upper) {
  std::vector<RowView> rows;
  for (const auto& table : tables) {
    std::vector<RowView> merged;
    // For equal keys, the union takes the row of its first range.
    std::ranges::set_union(table->sorted(lower, upper), rows, std::back_inserter(merged), {},
                           &RowView::key, &RowView::key);
    rows = std::move(merged);
  }
  return rows;
}

std::unique_ptr<Cursor> merged_cursor(const Tables& tables, std::vector<RowView> rows,
                                      std::unique_ptr<Cursor> below) {
  if (rows.empty()) return below;
  return std::make_unique<MergedCursor>(tables, std::move(rows), std::move(below));
}

class MergedView final : public View {
 public:
  MergedView(Tables tables, std::unique_ptr<View> below)
      : tables_(std::move(tables)), below_(std::move(below)) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    const auto row = find_in(tables_, key);
    if (!row) return below_->get(key);
    return std::optional<std::string>(row->value);
  }
  std::unique_ptr<Cursor> cursor(std::string_view lower, std::string_view upper) const override {
    return merged_cursor(tables_, rows_in(lower, upper), below_->cursor(lower, upper));
  }

 private:
  // Finding a range in hash tables reads all their rows, and a job may open thousands of cursors.
  std::vector<RowView> rows_in(std::string_view lower, std::string_view upper) const {
    if (++cursors_ < kCursorsWorthASort) return sorted_rows(tables_, lower, upper);
    if (cursors_ == kCursorsWorthASort) all_ = sorted_rows(tables_, {}, {});
    const auto first = std::ranges::lower_bound(all_, lower, {}, &RowView::key);
    if (upper.empty()) return {first, all_.end()};
    return {first, std::ranges::lower_bound(first, all_.end(), upper, {}, &RowView::key)};
  }

  const Tables tables_;
  const std::unique_ptr<View> below_;
  mutable size_t cursors_ = 0;
  mutable std::vector<RowView> all_;
};

}  // namespace

void PendingRows::State::seal() {
  if (!open.empty()) sealed.push_back(std::make_shared<const RowTable>(std::exchange(open, {})));
}

size_t PendingRows::State::bytes() const {
  size_t out = open.bytes();
  for (const auto& table : sealed)
    out += table->bytes();
  return out;
}

bool PendingRows::add(const Batch& batch) {
  if (batch.bytes() > table_bytes_ / kFewPerTable) return false;
  return state_.with([&](State& state) {
    if (state.sealed.size() >= kMaxSealed ||
        state.bytes() + batch.bytes() > kMaxTables * table_bytes_)
      return false;
    std::string scratch;
    for (const auto& [key, value] : batch.changes())
      state.open.set({key, value ? std::optional(value->flat(scratch)) : std::nullopt});
    return true;
  });
}

std::optional<std::optional<std::string>> PendingRows::find(std::string_view key) const {
  return state_.with([&](const State& state) {
    std::optional<RowView> row = state.open.find(key);
    if (!row) row = find_in(state.sealed, key);
    std::optional<std::optional<std::string>> out;
    if (row) out.emplace(row->value);
    return out;
  });
}

bool PendingRows::due() const {
  return state_.with([this](const State& state) {
    return !state.sealed.empty() || (!state.open.empty() && state.open.bytes() >= table_bytes_);
  });
}

bool PendingRows::few() const {
  return state_.with([this](const State& state) {
    return (!state.open.empty() || !state.sealed.empty()) &&
           state.bytes() <= table_bytes_ / kFewPerTable;
  });
}

Status PendingRows::write_all(const std::function<Status(const RowTable&)>& write) {
  for (const auto& table : freeze([] {})) {
    DRUMLIN_TRY(write(*table));
    state_.with([&](State& state) {
      DRUMLIN_CHECK(state.sealed.front() == table, "two threads write tables");
      state.sealed.erase(state.sealed.begin());
    });
  }
  return {};
}

// While the lock is held, no table can be dropped, so RocksDB cannot get a later batch. It may
// already have the oldest table, which changes nothing.
Tables PendingRows::freeze(const std::function<void()>& open_below) {
  return state_.with([&](State& state) {
    state.seal();
    open_below();
    return state.sealed;
  });
}

std::unique_ptr<View> view_with(Tables tables, std::unique_ptr<View> below) {
  if (tables.empty()) return below;
  return std::make_unique<MergedView>(std::move(tables), std::move(below));
}

std::unique_ptr<Cursor> cursor_with(const Tables& tables, std::unique_ptr<Cursor> below,
                                    std::string_view lower, std::string_view upper) {
  return merged_cursor(tables, sorted_rows(tables, lower, upper), std::move(below));
}

}  // namespace drumlin::kv
