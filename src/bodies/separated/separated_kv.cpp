#include "bodies/separated/separated_kv.h"

#include <algorithm>
#include <atomic>
#include <map>
#include <optional>
#include <set>
#include <utility>

#include "base/concurrency/flag_lock.h"

namespace drumlin::bodies {
namespace {

using kv::Access;

// Enough to pay for a job, and little enough to stay in the processor's cache.
constexpr uint64_t kWriteBackBytes = 256 << 10;

// The end of a cursor that must not show the engine's own rows.
std::string_view before_own_keys(std::string_view upper) {
  return upper.empty() ? Values::kOwnKeys : std::min(upper, Values::kOwnKeys);
}

// Keys of the values that were found damaged, in any thread.
class Damage {
 public:
  void note(std::string_view key) {
    const FlagLock lock(changing_);
    if (keys_.size() < kMost) keys_.emplace(key);
  }
  std::vector<std::string> peek() {
    const FlagLock lock(changing_);
    return {keys_.begin(), keys_.end()};
  }
  std::vector<std::string> take() {
    const FlagLock lock(changing_);
    std::vector<std::string> out(keys_.begin(), keys_.end());
    keys_.clear();
    return out;
  }

 private:
  static constexpr size_t kMost = 10'000;  // later readers report any further ones
  LockFlag changing_;
  std::set<std::string> keys_;
};

// How values are read: the place, and whether the caller may block.
struct Reading {
  std::shared_ptr<const Values> values;
  std::shared_ptr<const Values::Reader> reader;
  Access access;
  std::shared_ptr<Damage> damage;

  // The whole value for what the lower kv has under the key.
  Result<std::string> whole(std::string_view key, std::string value) const {
    return values->is_row(value) ? judge(key, reader->read(key, value, access))
                                 : Result<std::string>(std::move(value));
  }
  template <typename T>
  Result<T> judge(std::string_view key, Result<T> read) const {
    // These codes are about a file here. Callers would take them for answers about the object.
    if (read.is(Code::kNotFound) || read.is(Code::kPermissionDenied))
      read = Status(Code::kCorrupt, read.status().message());
    if (read.is(Code::kCorrupt)) damage->note(key);
    return read;
  }
};

// Reads values only on demand, because most callers that walk over bodies need only the keys.
class SeparatedCursor final : public kv::Cursor {
 public:
  SeparatedCursor(std::unique_ptr<kv::Cursor> below, Reading reading)
      : below_(std::move(below)), reading_(std::move(reading)) {}

  bool valid() const override { return failed_.ok() && below_->valid(); }
  void next() override {
    value_.reset();
    below_->next();
  }
  void seek(std::string_view key) override {
    value_.reset();
    failed_ = Status();
    below_->seek(key);
  }
  void seek_before(std::string_view limit) override {
    value_.reset();
    failed_ = Status();
    below_->seek_before(limit);
  }
  std::string_view key() const override { return below_->key(); }
  std::string_view value() const override {
    if (value_) return *value_;
    if (!reading_.values->is_row(below_->value())) return below_->value();
    Result<std::string> read = reading_.whole(below_->key(), std::string(below_->value()));
    if (!read.ok()) {
      failed_ = read.status();
      return {};
    }
    value_ = std::move(*read);
    return *value_;
  }
  Result<kv::Copied> copy_value(std::span<char> into) const override {
    if (!reading_.values->is_row(below_->value())) return below_->copy_value(into);
    return reading_.judge(
        key(), reading_.reader->read_into(key(), below_->value(), reading_.access, into));
  }
  Status status() const override { return failed_.ok() ? below_->status() : failed_; }

 private:
  std::unique_ptr<kv::Cursor> below_;
  Reading reading_;
  mutable std::optional<std::string> value_;
  mutable Status failed_;
};

class SeparatedView final : public kv::View {
 public:
  SeparatedView(std::unique_ptr<kv::View> below, Reading reading)
      : below_(std::move(below)), reading_(std::move(reading)) {}
  Result<std::optional<std::string>> get(std::string_view key) const override {
    DRUMLIN_ASSIGN(std::optional<std::string> value, below_->get(key));
    if (!value) return value;
    DRUMLIN_ASSIGN(value, reading_.whole(key, std::move(*value)));
    return value;
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return std::make_unique<SeparatedCursor>(below_->cursor(lower, before_own_keys(upper)),
                                             reading_);
  }

 private:
  std::unique_ptr<kv::View> below_;
  Reading reading_;
};

class SeparatedKv final : public kv::Kv, private kv::Upkeep, private Values::Rows {
 public:
  SeparatedKv(std::unique_ptr<kv::Kv> below, std::shared_ptr<Values> values,
              SeparatedOptions options)
      : below_(std::move(below)), values_(std::move(values)), options_(std::move(options)) {}

  Result<std::optional<std::string>> get(std::string_view key) const override;
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    std::unique_ptr<kv::Cursor> below;
    auto reader = values_->reader([&] { below = below_->cursor(lower, before_own_keys(upper)); });
    return std::make_unique<SeparatedCursor>(std::move(below),
                                             reading(std::move(reader), Access::kNonBlocking));
  }
  std::unique_ptr<kv::View> snapshot(Access access) const override {
    std::unique_ptr<kv::View> below;
    auto reader = values_->reader([&] { below = below_->snapshot(access); });
    return std::make_unique<SeparatedView>(std::move(below), reading(std::move(reader), access));
  }

  Status write(const kv::Batch& batch, Access access) override {
    const FlagLock lock(writing_, access == Access::kBlocking);
    if (!lock.had()) return {Code::kWouldBlock, "another thread writes"};
    return write_now(batch, access);
  }
  Status write_logged(const kv::Batch& batch) override;
  Status sync_log() override;
  Status flush() override { return below_->flush(); }
  bool durable() const override { return below_->durable(); }
  std::string_view engine() const override { return options_.engine; }
  kv::Upkeep& upkeep() override { return *this; }

 private:
  // kv::Upkeep
  bool write_back_due() const override {
    return buffered_bytes() >= kWriteBackBytes || below_->upkeep().write_back_due();
  }
  uint64_t buffered_bytes() const override { return values_->buffered_bytes(); }
  Status write_back() override {
    if (below_->upkeep().write_back_due()) DRUMLIN_TRY(below_->upkeep().write_back());
    return values_->write_back();
  }
  Status flush_ahead() override { return values_->sync(); }
  Room room_needed() const override {
    Room room = below_->upkeep().room_needed();
    room.flush_bytes += buffered_bytes();
    return room;
  }
  bool untidy(bool tight) const override {
    tight_ = tight;
    return values_->untidy(tight) || below_->upkeep().untidy(tight);
  }
  // In turns, because one may have no room until the other has made some.
  Status tidy() override {
    tidied_below_ = below_->upkeep().untidy(tight_) && !(tidied_below_ && values_->untidy(tight_));
    return tidied_below_ ? below_->upkeep().tidy() : values_->tidy(*this);
  }
  void end_period() override { below_->upkeep().end_period(); }
  Status damage() const override { return below_->upkeep().damage(); }
  std::vector<std::string> take_damaged() override { return damage_->take(); }
  std::vector<std::string> peek_damaged() const override { return damage_->peek(); }
  Result<kv::FileFindings> check_files(bool begins) override {
    return values_->check_files(begins, *this);
  }
  Status restore(std::string_view key, const std::string& value) override;
  // Values::Rows; flush() is above.
  std::unique_ptr<kv::View> snapshot() const override {
    return below_->snapshot(Access::kBlocking);
  }
  Status alone(const std::function<Status(kv::Kv& rows)>& change) override {
    const FlagLock lock(writing_);
    return change(*below_);
  }
  void damaged(std::string_view key) override { damage_->note(key); }

  Reading reading(std::shared_ptr<const Values::Reader> reader, Access access) const {
    return {values_, std::move(reader), access, damage_};
  }
  bool is_separated(const kv::Batch::Change& change) const {
    if (!change.value || !options_.keys(change.key)) return false;
    // A value that looks like a row must not be mistaken for one.
    std::string scratch;
    return change.value->size() >= options_.least_bytes ||
           values_->is_row(change.value->flat(scratch));
  }
  std::optional<std::string> row_to_adopt(const kv::Batch::Change& change) const;
  Status write_now(const kv::Batch& batch, Access access);
  Status log_rows(const std::vector<std::string>& keys);
  Status rows_of(const std::vector<std::string>& keys, kv::Batch& rows) const;

  std::unique_ptr<kv::Kv> below_;
  std::shared_ptr<Values> values_;
  const SeparatedOptions options_;
  std::shared_ptr<Damage> damage_ = std::make_shared<Damage>();
  LockFlag writing_;
  // In writing_: keys that were passed to write_logged() and are not logged yet.
  std::vector<std::string> to_log_;
  LockFlag logging_;
  mutable std::atomic<bool> tight_ = false;  // at the last untidy()
  bool tidied_below_ = false;                // in the last tidy()
};

Result<std::optional<std::string>> SeparatedKv::get(std::string_view key) const {
  DRUMLIN_ASSIGN(std::optional<std::string> value, below_->get(key));
  for (;;) {
    if (!value || !values_->is_row(*value)) return value;
    const Reading now = reading(values_->reader(), Access::kNonBlocking);
    Result<std::string> read = now.reader->read(key, *value, now.access);
    if (read.is(Code::kNotFound)) {
      DRUMLIN_ASSIGN(std::optional<std::string> again, below_->get(key));
      if (again != value) {  // the value was moved in between
        value = std::move(again);
        continue;
      }
    }
    DRUMLIN_ASSIGN(value, now.judge(key, std::move(read)));
    return value;
  }
}

std::optional<std::string> SeparatedKv::row_to_adopt(const kv::Batch::Change& change) const {
  if (!options_.former_rows) return std::nullopt;
  std::string scratch;
  for (std::string& row : options_.former_rows(change.key)) {
    if (!values_->is_row(row) || !values_->may_adopt(change.key, row, *below_)) continue;
    const auto stored = values_->reader()->read(change.key, row, Access::kBlocking);
    if (stored.ok() && *stored == change.value->flat(scratch)) return std::move(row);
  }
  return std::nullopt;
}

// Called in writing_.
Status SeparatedKv::write_now(const kv::Batch& batch, Access access) {
  const auto is_piece = [this](const kv::Batch::Change& each) { return options_.keys(each.key); };
  if (std::ranges::none_of(batch.changes(), is_piece)) return below_->write(batch, access);
  // Later changes of a key win. The engine must not store a value that never gets a row.
  std::map<std::string_view, size_t> last;
  for (size_t i = 0; i < batch.changes().size(); ++i) {
    if (is_piece(batch.changes()[i])) last[batch.changes()[i].key] = i;
  }
  std::vector<Values::Value> apart;
  std::map<size_t, std::string> adopted;  // rows, by the number of the change
  std::vector<Values::Lost> lost;
  for (size_t i = 0; i < batch.changes().size(); ++i) {
    const kv::Batch::Change& change = batch.changes()[i];
    if (!is_piece(change) || last[change.key] != i) continue;
    if (!is_separated(change)) {
      lost.push_back({change.key, !change.value});
    } else if (auto row = access == Access::kBlocking ? row_to_adopt(change) : std::nullopt) {
      adopted.emplace(i, std::move(*row));
    } else {
      apart.push_back({change.key, &*change.value, batch.label_of(i), batch.tail_of(i)});
    }
  }
  if (!lost.empty()) DRUMLIN_TRY(values_->forget(lost, *below_, access));
  if (apart.empty() && adopted.empty()) return values_->write_rows(batch, *below_, access);
  std::vector<std::string> rows;
  if (!apart.empty()) DRUMLIN_TRY(values_->append(apart, *below_, access, rows));
  kv::Batch below;
  below.reserve(batch.changes().size());
  auto row = rows.begin();
  for (size_t i = 0; i < batch.changes().size(); ++i) {
    const kv::Batch::Change& change = batch.changes()[i];
    if (is_piece(change) && last[change.key] != i) continue;
    if (is_separated(change)) {
      below.put(change.key, std::move(adopted.contains(i) ? adopted[i] : *row++));
    } else {
      below.add(change);
    }
  }
  return values_->write_rows(below, *below_, access);
}

Status SeparatedKv::write_logged(const kv::Batch& batch) {
  const FlagLock lock(writing_);
  for (const kv::Batch::Change& change : batch.changes())
    to_log_.push_back(change.key);
  return write_now(batch, Access::kBlocking);
}

// One sync serves many callers: those that arrive during it wait, and then find most of their work
// done.
Status SeparatedKv::sync_log() {
  const FlagLock one(logging_);
  std::vector<std::string> keys;
  {
    const FlagLock lock(writing_);
    keys.swap(to_log_);
  }
  const Status logged = log_rows(keys);
  if (logged.ok()) return below_->sync_log();
  const FlagLock lock(writing_);
  to_log_.insert(to_log_.end(), keys.begin(), keys.end());
  return logged;
}

// Values must be durable before the log has their rows, or a crash in between would look like
// damage.
Status SeparatedKv::log_rows(const std::vector<std::string>& keys) {
  if (keys.empty()) return {};
  kv::Batch rows;
  DRUMLIN_TRY(rows_of(keys, rows));
  DRUMLIN_TRY(values_->sync());
  const FlagLock lock(writing_);
  kv::Batch now;
  DRUMLIN_TRY(rows_of(keys, now));
  if (now != rows) DRUMLIN_TRY(values_->sync());  // some values were moved meanwhile
  return values_->log_rows(now, *below_);
}

// Reads the rows that the lower kv has under the keys.
Status SeparatedKv::rows_of(const std::vector<std::string>& keys, kv::Batch& rows) const {
  const auto view = below_->snapshot(Access::kBlocking);
  for (const std::string& key : keys) {
    DRUMLIN_ASSIGN(std::optional<std::string> row, view->get(key));
    if (row) {
      rows.put(key, std::move(*row));
    } else {
      rows.remove(key);
    }
  }
  return {};
}

// The value is accepted only if it matches the checksum in the row.
Status SeparatedKv::restore(std::string_view key, const std::string& value) {
  const FlagLock lock(writing_);
  DRUMLIN_ASSIGN(const auto row, below_->snapshot(Access::kBlocking)->get(key));
  if (!row || !values_->is_row(*row) || !values_->matches(*row, value)) {
    return {Code::kFailedPrecondition, "not the value that was there"};
  }
  kv::Batch batch;
  batch.put(key, value);
  return write_now(batch, Access::kBlocking);
}

}  // namespace

std::unique_ptr<kv::Kv> separate_values(std::unique_ptr<kv::Kv> below,
                                        std::shared_ptr<Values> values, SeparatedOptions options) {
  return std::make_unique<SeparatedKv>(std::move(below), std::move(values), std::move(options));
}

}  // namespace drumlin::bodies
