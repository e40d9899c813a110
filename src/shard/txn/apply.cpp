// Batches, and this shard's part in transactions (types.h). Shard::perform() tests the locks before
// any of these commands runs.
#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "base/text/decimal.h"
#include "shard/apply.h"
#include "shard/backups/apply.h"
#include "shard/buckets/namespaces.h"
#include "shard/large/apply.h"
#include "shard/objects/apply.h"
#include "shard/objects/kept_versions.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

struct Evaluation {
  OperationResult result;
  Boxed<ObjectRecord> found;  // a transaction has thousands of these, and most find nothing
  NewVersion as = {};
  bool ok() const { return result.code == Code::kOk; }
  FoundObject copy_found() const { return found ? FoundObject(*found) : FoundObject(); }
  FoundObject take_found() { return found ? FoundObject(std::move(*found)) : FoundObject(); }
};

// `named`: the drafts that earlier operations will take. Adds those of `op`.
Result<bool> has_drafts(const Context& c, const Operation& op, std::set<uint64_t>& named) {
  for (const LargePiece& piece : op.large) {
    if (piece.body.size == 0) continue;
    if (!named.insert(piece.body.number).second) return false;
    DRUMLIN_ASSIGN(const auto draft, c.rows.get(c.keys.draft(piece.body.number)));
    if (!draft) return false;
  }
  return true;
}

void evaluate_addition(const Addition& add, Evaluation& out) {
  std::string_view current = "0";
  if (out.found && out.found->size <= kMaxDecimalBytes && !out.found->has_value()) {
    current = add.known;
    if (add.known_version != out.found->version) {
      out.result = {Code::kAborted, Detail::kValueApart, out.found->version};
      return;
    }
  } else if (out.found) {
    current = out.found->value;
  }
  auto sum = add_decimals(current, add.amount);
  if (!sum) out.result = {Code::kInvalidArgument, Detail::kNotANumber, out.result.version};
  if (sum) out.result.sum = std::move(*sum);
}

// A counter keeps its expiry unless the operation sets a time to live. An expiry is the date plus
// whole milliseconds, so the date is rounded down to keep it exact.
void keep_expiry(const Context& c, const Operation& op, const Evaluation& judged,
                 ObjectAttributes& attributes, std::optional<WallTime>& modified) {
  if (!op.add || attributes.ttl_ms != 0 || !judged.found || judged.found->expires == WallTime())
    return;
  using std::chrono::milliseconds;
  const WallTime expires = judged.found->expires;
  const auto left =
      std::max(milliseconds(1), std::chrono::ceil<milliseconds>(expires - c.state.time.instant));
  attributes.ttl_ms = static_cast<uint64_t>(left.count());
  modified = expires - left - c.ahead();
}

// A value that a transaction moves is dated like any write, or conditions on its date would miss
// the change. Its expiry is its date plus its time to live, and stays.
void date_move(const Context& c, const Operation& op, ObjectAttributes& attributes,
               std::optional<WallTime>& modified) {
  if (!op.modified || c.state.level < kDatedMoves || !is_namespace(op.bucket)) return;
  if (attributes.ttl_ms == 0) return modified.reset();
  const int64_t age_ms =
      std::chrono::floor<std::chrono::milliseconds>(c.date() - *op.modified).count();
  const int64_t used_ms = std::min(age_ms, static_cast<int64_t>(attributes.ttl_ms) - 1);
  modified = *op.modified + std::chrono::milliseconds(used_ms);
  attributes.ttl_ms = static_cast<uint64_t>(static_cast<int64_t>(attributes.ttl_ms) - used_ms);
}

// Whether the fields of restores, counters and ranges are used as types.h says.
bool is_well_formed(const Context& c, const Operation& op, bool prepares) {
  using Kind = Operation::Kind;
  if (op.extends && (prepares || !op.restored || op.kind != Kind::kPut || op.large.empty()))
    return false;
  if (!op.add && !op.range) return true;
  if (c.state.level < kKeyPrimitives || !is_namespace(op.bucket) || !op.large.empty()) return false;
  if (op.add) return op.kind == Kind::kPut && !op.range;
  return prepares && (op.kind == Kind::kCheck || op.kind == Kind::kDelete) &&
         op.range->contains(op.range->first);
}

Result<Evaluation> judge(const Context& c, const Operation& op, std::set<uint64_t>& drafts,
                         bool prepares) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(op.bucket, op.incarnation, op.epoch));
  if (why != Detail::kNone) return Evaluation{{Code::kAborted, why, 0}, {}};
  if (!is_well_formed(c, op, prepares)) return Evaluation{{Code::kInvalidArgument}, {}};
  if (op.range) return Evaluation{};
  DRUMLIN_ASSIGN(FoundObject found, read_object(c, ObjectName::of(op)));
  Precondition when = op.when;
  if (op.kind == Operation::Kind::kDescribe) when.present = true;
  const Reply verdict = judge(c, when, found);
  Evaluation out{{verdict.code, verdict.detail, verdict.version}, std::move(found)};
  if (!out.ok()) return out;
  DRUMLIN_ASSIGN(out.as, new_version(c, op.bucket));
  if (op.kind == Operation::Kind::kDescribe && !may_change(*out.found, out.as.versioning)) {
    out.result = {Code::kUnsupported, Detail::kKeptVersion, out.result.version};
    return out;
  }
  // A restore skips a version that is there already.
  if (op.kind != Operation::Kind::kCheck && !op.restored) {
    DRUMLIN_ASSIGN(const bool locked,
                   replaces_locked(c, ObjectName::of(op), out.found, out.as.versioning));
    if (locked) {
      out.result = {Code::kPermissionDenied, Detail::kRetained, out.result.version};
      return out;
    }
  }
  if (op.add) evaluate_addition(*op.add, out);
  if (op.extends) {
    DRUMLIN_ASSIGN(const bool possible, can_restore_extension(c, op, out.copy_found()));
    if (!possible) out.result = {Code::kFailedPrecondition, Detail::kCondition, out.result.version};
  }
  DRUMLIN_ASSIGN(const bool has_all, has_drafts(c, op, drafts));
  if (!has_all) out.result = {Code::kAborted, Detail::kNoBody, 0};
  return out;
}

// Takes over the drafts of the operation. REQUIRES: has_drafts().
Result<Stored> take_large(Context& c, const Operation& op, const FoundObject& present) {
  Stored stored;
  ObjectParts list;
  if (op.extends) {
    DRUMLIN_ASSIGN(list, list_after(c, present->body));
    stored.size = present->size;
  }
  for (const LargePiece& piece : op.large) {
    const LargeBody& body = piece.body;
    DRUMLIN_ASSIGN(const bool taken, take_draft(c, body));
    DRUMLIN_CHECK(taken, "body ", body.number, " comes twice");
    const uint64_t size = body.clear_size(!op.attributes.seal.empty());
    list.parts.push_back(
        {piece.number, body.number, size, body.chunk_bytes, piece.checksums, piece.sealed_as});
    stored.size += size;
  }
  if (list.count() == 1 && op.large.front().number == 0 && op.large.front().sealed_as == 0) {
    stored.body = {c.keys.shard(), op.large.front().body.number, BodyKind::kLarge, 0};
  } else {
    stored.body = c.new_list_of_parts();
    c.write(c.keys.parts_of_object(stored.body), list);
  }
  return stored;
}

// Stores the body with this entry, even if a later entry creates the object.
Result<Stored> store_body(Context& c, const Operation& op, const Evaluation& judged) {
  DRUMLIN_CHECK(op.kind == Operation::Kind::kPut);
  Stored stored;
  if (op.large.empty()) {
    stored = store_inline(c, ObjectName::of(op), op.add ? judged.result.sum : op.body);
  } else {
    DRUMLIN_ASSIGN(stored, take_large(c, op, judged.copy_found()));
  }
  stored.modified = op.modified;
  return stored;
}

void describe(Context& c, const ObjectName& name, ObjectRecord before,
              const ObjectAttributes& attributes, const NewVersion& as) {
  ObjectRecord after = before;
  after.attributes = attributes;
  after.attributes.seal = before.attributes.seal;  // of the bytes, which stay
  after.attributes.terms = before.attributes.terms;
  after.modified = c.date();
  after.source_date = false;
  after.version = as.version;
  const auto named = as.versioning == Versioning::kNever
                         ? std::nullopt
                         : std::optional(NamedVersion::of(after, false));
  update_metadata(c, name, std::move(before), std::move(after), named, Change::Aspect::kAll);
}

Status execute(Context& c, const Operation& op, Evaluation& judged, bool in_transaction) {
  DRUMLIN_CHECK(judged.ok(), "a refused operation is executed");
  if (op.kind == Operation::Kind::kCheck) return {};
  if (op.restored) {
    DRUMLIN_ASSIGN(const auto as, restored_as(c, op));
    if (!as) return {};
    judged.as = *as;
  }
  judged.result.version = c.version();
  judged.result.named = named_by(judged.as, op.kind == Operation::Kind::kDelete);
  if (op.kind == Operation::Kind::kDelete) {
    return remove_object(c, ObjectName::of(op), judged.take_found(), judged.as);
  }
  if (op.kind == Operation::Kind::kDescribe) {
    DRUMLIN_CHECK(judged.found, "judge() demands the object");
    describe(c, ObjectName::of(op), std::move(*judged.found), op.attributes, judged.as);
    return {};
  }
  DRUMLIN_ASSIGN(Stored stored, store_body(c, op, judged));
  ObjectAttributes attributes = op.attributes;
  keep_expiry(c, op, judged, attributes, stored.modified);
  // A restore is no transaction, and keeps the dates.
  if (in_transaction) date_move(c, op, attributes, stored.modified);
  return write_object(c, ObjectName::of(op), judged.take_found(), std::move(attributes), stored,
                      judged.as);
}

// The first refused operation gives the reply its code.
Reply combined_reply(Context& c, const std::vector<Evaluation>& judged) {
  Reply reply = reply_of(Code::kOk, Detail::kNone, c.index());
  reply.results.reserve(judged.size());
  for (const Evaluation& each : judged) {
    reply.results.push_back(each.result);
    if (reply.code != Code::kOk || each.ok()) continue;
    reply.code = each.result.code;
    reply.detail = each.result.detail;
  }
  return reply;
}

Result<Reply> apply_in_sequence(Context& c, const Batch& batch) {
  Reply reply = reply_of(Code::kOk, Detail::kNone, c.version());
  reply.results.reserve(batch.operations.size());
  c.applied.changes.reserve(batch.operations.size());
  // Keys with an addition that will be sent again. Their later operations must follow it.
  std::set<std::pair<uint64_t, std::string_view>> postponed;
  for (const Operation& op : batch.operations) {
    std::set<uint64_t> drafts;
    DRUMLIN_ASSIGN(Evaluation judged, judge(c, op, drafts, /*prepares=*/false));
    if (judged.result.detail == Detail::kValueApart) postponed.emplace(op.incarnation, op.key);
    if (postponed.contains({op.incarnation, op.key}))
      judged.result = {Code::kAborted, Detail::kValueApart};
    if (judged.ok()) DRUMLIN_TRY(execute(c, op, judged, /*in_transaction=*/false));
    reply.results.push_back(judged.result);
  }
  return reply;
}

Result<std::vector<Evaluation>> evaluate_all(const Context& c,
                                             const std::vector<Operation>& operations,
                                             bool prepares) {
  std::vector<Evaluation> out;
  out.reserve(operations.size());
  std::set<uint64_t> drafts;
  std::set<std::pair<uint64_t, std::string_view>> written;
  for (const Operation& op : operations) {
    DRUMLIN_ASSIGN(Evaluation judged, judge(c, op, drafts, prepares));
    // A second write would work on the object from before the first.
    const bool again = op.kind != Operation::Kind::kCheck && !op.range &&
                       !written.emplace(op.incarnation, op.key).second;
    if (again && judged.ok()) judged.result = {Code::kInvalidArgument, Detail::kNone, 0};
    out.push_back(std::move(judged));
  }
  return out;
}

// Removes the row of Prepare and releases its locks. nullopt: the transaction is not prepared here.
Result<std::optional<Prepared>> take_prepared(Context& c, const txn::TransactionId& id) {
  const std::string row = c.keys.prepared(id);
  DRUMLIN_ASSIGN(auto prepared, c.read<Prepared>(row, "prepared transaction"));
  if (!prepared) return prepared;
  c.author = prepared->author;
  c.transaction = id.to_string();
  c.rows.remove(row);
  c.locks.finish(id);
  return prepared;
}

Status write_one(Context& c, const PreparedWrite& write, uint64_t version) {
  const ObjectName name = ObjectName::of(write);
  DRUMLIN_ASSIGN(NewVersion as, new_version_at(c, write.bucket, version));
  as.versioning = write.versioning;
  DRUMLIN_ASSIGN(FoundObject before, read_object(c, name));
  switch (write.kind) {
    case Operation::Kind::kPut:
      return write_object(c, name, std::move(before), write.attributes,
                          {write.size, write.body, write.modified, write.value}, as);
    case Operation::Kind::kDelete:
      return remove_object(c, name, std::move(before), as);
    case Operation::Kind::kDescribe:
      DRUMLIN_CHECK(before, "a locked object is gone");
      describe(c, name, std::move(*before), write.attributes, as);
      return {};
    case Operation::Kind::kCheck:
      break;
  }
  DRUMLIN_UNREACHABLE("a prepared write");
}

Status delete_range(Context& c, const PreparedWrite& write, const Prepared& prepared) {
  std::set<std::string_view> written;
  for (const PreparedWrite& other : prepared.writes) {
    if (!other.range && other.incarnation == write.incarnation) written.insert(other.key);
  }
  const std::string base = c.keys.objects(write.incarnation);
  const KeyRange& range = *write.range;
  const auto cursor = c.rows.cursor(
      base + range.first, range.end.empty() ? Keys::after_prefix(base) : base + range.end);
  std::vector<std::string> keys;
  for (; cursor->valid(); cursor->next())
    keys.emplace_back(cursor->key().substr(base.size()));
  DRUMLIN_TRY(cursor->status());
  PreparedWrite one = write;
  for (std::string& key : keys) {
    one.key = std::move(key);
    if (!written.contains(one.key)) DRUMLIN_TRY(write_one(c, one, prepared.version()));
  }
  return {};
}

// See Dependencies.
Status depend_on(Context& c, uint64_t incarnation, const std::vector<PreparedAt>& prepared) {
  const std::string row = c.keys.dependencies(incarnation);
  DRUMLIN_ASSIGN(auto known, c.read<Dependencies>(row, "dependencies of a bucket"));
  std::map<uint32_t, uint64_t> latest;
  for (const PreparedAt& each : known ? known->each : std::vector<PreparedAt>())
    latest[each.shard] = each.index;
  for (const PreparedAt& each : prepared) {
    uint64_t& index = latest[each.shard];
    index = std::max(index, each.index);
  }
  Dependencies now;
  for (const auto& [shard, index] : latest)
    now.each.push_back({shard, index});
  c.write(row, now);
  return {};
}

// The clocks of shards differ, so the date is kept between the Prepare and this entry. The keys
// were locked for that time, and so the dates of each stay in order.
Duration time_since_commit(const Context& c, const Prepared& prepared, WallTime date) {
  if (prepared.date == WallTime()) return {};
  return std::max(c.state.time.date - std::max(date, prepared.date), Duration(0));
}

Status write_all(Context& c, const Prepared& prepared, const std::vector<PreparedAt>& by_all,
                 WallTime date) {
  c.participants = by_all;
  c.late = time_since_commit(c, prepared, date);
  c.was_ahead = prepared.ahead;
  std::set<uint64_t> buckets;
  for (const PreparedWrite& write : prepared.writes) {
    DRUMLIN_TRY(write.range ? delete_range(c, write, prepared)
                            : write_one(c, write, prepared.version()));
    buckets.insert(write.incarnation);
  }
  for (const uint64_t incarnation : buckets)
    DRUMLIN_TRY(depend_on(c, incarnation, by_all));
  return {};
}

Status drop_bodies(Context& c, const Prepared& prepared) {
  DRUMLIN_CHECK(c.applied.changes.empty(), "an aborted transaction made changes");
  for (const PreparedWrite& write : prepared.writes) {
    if (write.kind == Operation::Kind::kPut)
      DRUMLIN_TRY(release(c, {write.body_bytes(), write.body}));
  }
  return {};
}

// `exists` comes from the lock table, which saves reading the row.
template <typename Row>
void write_row(Context& c, const std::string& key, const Row& row, bool exists) {
  exists ? c.write(key, row) : c.rows.insert(key, encode_value(row));
}

void remember_commit(Context& c, const Prepared& prepared, const std::vector<PreparedAt>& by_all,
                     WallTime date) {
  if (prepared.others.empty()) return;
  const Decided record{prepared.id, prepared.others, by_all, date};
  write_row(c, c.keys.decided(prepared.id), record, c.locks.decided(prepared.id));
  c.locks.decide(record);
}

// The answer to a question about a staged transaction. REQUIRES: it is prepared here.
Result<Reply> vote_again(const Context& c, const txn::TransactionId& id) {
  DRUMLIN_ASSIGN(const auto prepared,
                 c.read<Prepared>(c.keys.prepared(id), "prepared transaction"));
  if (!prepared) return Status(Code::kCorrupt, "a prepared transaction has no row");
  Reply reply = reply_of(Code::kUnavailable, Detail::kStaged, prepared->index);
  reply.date = prepared->date;
  return reply;
}

Reply answered(const Context& c, Code code, const Decide& decide) {
  Reply reply = reply_of(code, Detail::kAnswered, c.index());
  reply.message = decide.answer;
  return reply;
}

}  // namespace

Result<Reply> apply(Context& c, const Batch& batch) {
  if (!batch.together) return apply_in_sequence(c, batch);
  DRUMLIN_ASSIGN(std::vector<Evaluation> judged,
                 evaluate_all(c, batch.operations, /*prepares=*/false));
  if (std::all_of(judged.begin(), judged.end(), [](const Evaluation& each) { return each.ok(); })) {
    std::map<uint64_t, int> writes;  // by bucket
    c.applied.changes.reserve(judged.size());
    for (size_t i = 0; i < judged.size(); ++i) {
      const Operation& op = batch.operations[i];
      DRUMLIN_TRY(execute(c, op, judged[i], /*in_transaction=*/true));
      if (op.kind != Operation::Kind::kCheck) ++writes[op.incarnation];
    }
    // A listing may read one shard several times, and must not see half of the batch.
    for (const auto& [incarnation, count] : writes) {
      if (count > 1) DRUMLIN_TRY(depend_on(c, incarnation, {{c.keys.shard(), c.index()}}));
    }
  }
  return combined_reply(c, judged);
}

Result<Reply> apply(Context& c, const Prepare& prepare) {
  DRUMLIN_ASSIGN(std::vector<Evaluation> judged,
                 evaluate_all(c, prepare.operations, /*prepares=*/true));
  Prepared prepared{.id = prepare.id,
                    .index = c.index(),
                    .others = prepare.others,
                    .claims = claims_of(Payload(prepare)),
                    .writes = {},
                    .author = c.author,
                    .base = c.state.era.base,
                    .staged = prepare.staged,
                    .numbers = prepare.numbers};
  const Reply verdict = combined_reply(c, judged);
  if (verdict.code != Code::kOk) return verdict;
  if (c.state.level >= kCommitTimes) prepared.date = c.date();
  prepared.ahead = c.ahead();
  prepared.writes.reserve(judged.size());
  for (size_t i = 0; i < judged.size(); ++i) {
    const Operation& op = prepare.operations[i];
    if (op.kind == Operation::Kind::kCheck) continue;
    judged[i].result.version = c.version();
    judged[i].result.named = named_by(judged[i].as, op.kind == Operation::Kind::kDelete);
    PreparedWrite write{.kind = op.kind,
                        .bucket = op.bucket,
                        .incarnation = op.incarnation,
                        .key = op.key,
                        .attributes = op.attributes,
                        .size = 0,
                        .body = {},
                        .modified = {}};
    write.range = op.range;
    write.versioning = judged[i].as.versioning;
    if (op.kind == Operation::Kind::kPut) {
      DRUMLIN_ASSIGN(const Stored stored, store_body(c, op, judged[i]));
      write.size = stored.size;
      write.value = stored.value;
      write.body = stored.body;
      write.modified = stored.modified;
      keep_expiry(c, op, judged[i], write.attributes, write.modified);
      date_move(c, op, write.attributes, write.modified);
    }
    prepared.writes.push_back(std::move(write));
  }
  DRUMLIN_CHECK(c.applied.changes.empty(), "nothing is visible before the decision");
  DRUMLIN_CHECK_EQ(prepared.version(), c.version());
  write_row(c, c.keys.prepared(prepare.id), prepared, c.locks.prepared(prepare.id));
  c.locks.prepare(prepared);
  Reply reply = combined_reply(c, judged);
  reply.date = prepared.date;
  return reply;
}

Result<Reply> apply(Context& c, const Decide& decide) {
  DRUMLIN_ASSIGN(auto decided, c.read<Decided>(c.keys.decided(decide.id), "decided transaction"));
  if (decided) {
    Reply reply = reply_of(Code::kOk, Detail::kNone, c.index());
    reply.prepared = std::move(decided->prepared);
    reply.date = decided->date;
    return reply;
  }
  if (c.locks.staged_at(decide.id) && !decide.commit && !decide.withdraws)
    return vote_again(c, decide.id);
  DRUMLIN_ASSIGN(const auto prepared, take_prepared(c, decide.id));
  const bool answers = decide.request && !decide.answer.empty();
  if (!decide.commit) {
    if (prepared) DRUMLIN_TRY(drop_bodies(c, *prepared));
    if (answers) return answered(c, Code::kFailedPrecondition, decide);
    return reply_of(prepared ? Code::kAborted : Code::kNotFound, Detail::kNone, c.index());
  }
  if (!prepared) return reply_of(Code::kNotFound, Detail::kNone, c.index());
  DRUMLIN_TRY(write_all(c, *prepared, decide.prepared, decide.date));
  remember_commit(c, *prepared, decide.prepared, decide.date);
  return answers ? answered(c, Code::kOk, decide) : reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const Finish& finish) {
  DRUMLIN_ASSIGN(const auto prepared, take_prepared(c, finish.id));
  if (prepared && finish.commit) DRUMLIN_TRY(write_all(c, *prepared, finish.prepared, finish.date));
  if (prepared && finish.commit && prepared->staged)
    remember_commit(c, *prepared, finish.prepared, finish.date);
  if (prepared && !finish.commit) DRUMLIN_TRY(drop_bodies(c, *prepared));
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const Forget& forget) {
  for (const txn::TransactionId& id : forget.ids) {
    c.rows.remove(c.keys.decided(id));
    c.locks.forget(id);
  }
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const Fence& /*fence*/) {
  return reply_of(Code::kAborted, Detail::kNone, c.index());
}

}  // namespace drumlin::shard
