#include "sim/rigs/txn/checked_shard.h"

#include <algorithm>
#include <memory>

#include "shard/invariants/check_rows.h"
#include "shard/invariants/lock_holders.h"
#include "shard/invariants/row_owners.h"

namespace drumlin::sim {
namespace {

using RowMap = std::map<std::string, std::string, std::less<>>;

class RowMapCursor final : public kv::Cursor {
 public:
  RowMapCursor(const RowMap& rows, std::string_view lower, std::string_view upper)
      : rows_(rows), lower_(lower), upper_(upper), at_(rows.lower_bound(lower)) {}

  bool valid() const override {
    return at_ != rows_.end() && (upper_.empty() || at_->first < upper_);
  }
  void next() override { ++at_; }
  void seek(std::string_view key) override {
    at_ = rows_.lower_bound(std::max<std::string_view>(key, lower_));
  }
  std::string_view key() const override { return at_->first; }
  std::string_view value() const override { return at_->second; }
  Status status() const override { return {}; }

 private:
  const RowMap& rows_;
  std::string lower_;
  std::string upper_;
  RowMap::const_iterator at_;
};

// The map must not change while a cursor is open.
class RowMapView final : public kv::View {
 public:
  explicit RowMapView(const RowMap& rows) : rows_(rows) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    const auto row = rows_.find(key);
    return row == rows_.end() ? std::optional<std::string>() : std::optional(row->second);
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return std::make_unique<RowMapCursor>(rows_, lower, upper);
  }

 private:
  const RowMap& rows_;
};

void require_no(const Result<std::string>& violation) {
  if (!violation.ok()) throw BrokenTransaction(violation.status().to_string());
  if (!violation->empty()) throw BrokenTransaction(*violation);
}

}  // namespace

ShardCommand::ShardCommand(uint32_t to, const shard::Session& session, shard::Payload payload)
    : shard(to), command(command_of(std::move(payload), session)), bytes(shard::encode(command)) {
  fingerprint.add(shard, bytes);
}

CheckedShard::CheckedShard(uint32_t number) : shard_(number, 1) {
  apply({number, {}, shard::RaiseLevel{shard::kNewestLevel, "the newest"}});
  apply({number, {}, shard::InstallRow{kBucket, kIncarnation, 1}});
}

EntryResult CheckedShard::apply(const ShardCommand& command) {
  kv::Batch batch;
  const auto applied =
      shard_.apply(RowMapView(rows_), batch, shard_.applied() + 1, Term(1), command.bytes);
  DRUMLIN_CHECK_OK(applied.status());
  for (const auto& [key, value] : batch.changes()) {
    if (value) rows_[key] = value->joined();
    if (!value) rows_.erase(key);
  }
  for (const shard::BodyEffect& body : applied->bodies) {
    const std::string key = shard::first_row_of(body.id, 1);
    if (body.put ? rows_.emplace(key, body.bytes).second : rows_.erase(key) > 0) continue;
    throw BrokenTransaction(body.put ? "a body is stored twice"
                                     : "a body is removed that is not there");
  }
  shard_.commit_applied();
  end_checked_ = false;
  check_memory();
  EntryResult out;
  if (shard::was_locked(applied->reply)) return out;
  out.reply = *shard::decode_reply(applied->reply);
  const shard::Session& by = command.command.session;
  out.repeated = by.node != 0 && !numbers_.emplace(by.node, by.boot, by.number).second;
  if (out.repeated && !(applied->changes.empty() && applied->bodies.empty())) {
    throw BrokenTransaction("a command was applied twice");
  }
  for (const shard::Change& change : applied->changes) {
    EntryResult::Write& write = out.writes.emplace_back();
    write.key = change.key;
    if (change.after) write.etag = change.after->attributes.etag;
  }
  const auto* const prepare = get_if<shard::Prepare>(&command.command.payload);
  if (prepare != nullptr && !out.repeated && out.reply->code == Code::kOk) check_claims(*prepare);
  return out;
}

void CheckedShard::check_memory() const {
  const RowMapView view(rows_);
  require_no(shard::check_lock_holders(view, shard_.keys(), locks()));
  require_no(shard_.compare_with_rows(view));
}

// check_memory() keeps these locks in place until the transaction ends.
void CheckedShard::check_claims(const shard::Prepare& prepare) const {
  for (const shard::Operation& op : prepare.operations) {
    // The weakest claim that must be refused.
    const bool exclusive = op.kind == shard::Operation::Kind::kCheck;
    if (locks().refuse(shard::Claim{shard::lock_name(op.incarnation, op.key), exclusive, false}))
      continue;
    throw BrokenTransaction("a transaction is prepared without its lock on " + op.key);
  }
}

void CheckedShard::reload() {
  shard::Shard again(shard_.keys().shard(), 1);
  DRUMLIN_CHECK_OK(again.load(RowMapView(rows_)));
  shard_ = std::move(again);
  check_memory();
}

void CheckedShard::check_end() {
  if (std::exchange(end_checked_, true)) return;
  const RowMapView view(rows_);
  require_no(shard::check_row_owners(view, shard_.keys()));
  require_no(shard::check_rows(view, shard_.keys()));
}

shard::GetObjectReply CheckedShard::object(const std::string& key) const {
  const std::string query = shard::encode_query(shard::GetObject{kBucket, kIncarnation, 1, key});
  return *shard::decode_get_object_reply(shard_.query(RowMapView(rows_), query).value());
}

shard::LogPosition CheckedShard::position() const {
  const std::string query = shard::encode_query(shard::GetPosition{});
  return *shard::decode_log_position(shard_.query(RowMapView(rows_), query).value());
}

Fingerprint CheckedShard::fingerprint() const {
  // Stops compiling when a member is added.
  const auto& [rows, memory, numbers, end_checked] = *this;
  Fingerprint out;
  out.add(rows.size(), memory.last_event().value(),
          static_cast<uint64_t>(unix_nanos(memory.next_expiry())));
  for (const auto& [key, value] : rows)
    out.add(key, value);
  for (const auto& [node, boot, number] : numbers)
    out.add(node, boot, number);
  return out;
}

}  // namespace drumlin::sim
