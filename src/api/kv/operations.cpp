#include "api/kv/operations.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <functional>
#include <utility>
#include <vector>

#include "api/answers.h"
#include "api/json_writer.h"
#include "api/kv/key_page.h"
#include "api/kv/operation_json.h"
#include "api/kv/operation_notes.h"
#include "api/kv/transaction_steps.h"
#include "base/text/uri.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

constexpr size_t kMaxRequestBytes = 32u << 20;
// The layers below need many times the memory of its JSON for an operation, and each thread keeps
// what it has freed. So reads, and the writes of a long batch, go to the store in slices.
constexpr size_t kMaxUnslicedOperations = 1024;
constexpr size_t kSliceOperations = 256;
constexpr size_t kSliceBytes = 256 << 10;    // without values
constexpr size_t kMaxReadBytes = 32u << 20;  // after which no further slice is read
constexpr size_t kRangeMemory = 2 * (kPageValueBytes + kMaxValueBytes);
// How often a transaction is tried if the keys that it has read change before it writes.
constexpr int kReadRounds = 20;
// How often a read-only transaction is tried without locks.
constexpr int kLockFreeRounds = 3;

Status translate_for_operations(const KvCall& call, const Status& status) {
  if (status.is(Code::kNotFound)) {
    return call.refuse(404, "NoSuchNamespace",
                       "a bucket or namespace of the request does not exist: " + status.message());
  }
  if (status.is(Code::kPermissionDenied)) {
    return call.refuse(403, "Forbidden",
                       "a bucket or namespace of the request is another user's, or the policy of "
                       "the bucket does not allow this");
  }
  const std::string_view too_large =
      status.is(Reason::kValueTooLarge) ? "ValueTooLarge" : "TooLarge";
  return call.translate(status, {{Code::kInvalidArgument, 400, "BadRequest"},
                                 {Code::kTooLarge, 413, too_large},
                                 kAlreadyUsed});
}

Status request_too_large() {
  return {Code::kTooLarge, "a request has at most 32 MiB: send several"};
}

// Passes the unread part of the body to `take`.
Status read_pieces(const KvCall& call, const std::function<Status(std::string_view)>& take) {
  if (call.exchange.head().content_length.value_or(0) > kMaxRequestBytes)
    return request_too_large();
  char piece[16 << 10];
  for (size_t total = 0;;) {
    DRUMLIN_ASSIGN(const size_t n, call.exchange.read_body(piece));
    if (n == 0) return {};
    total += n;
    if (total > kMaxRequestBytes) return request_too_large();
    DRUMLIN_TRY(take({piece, n}));
  }
}

Result<Operations> read_operations(const KvCall& call, OperationsReader::Kind kind) {
  OperationsReader reader(kind);
  DRUMLIN_TRY(read_pieces(call, [&](std::string_view piece) { return reader.write(piece); }));
  return reader.finish();
}

// The memory that a running request takes, as measured: the layers below copy keys
// and attributes many times, and values once. They hold one slice of a batch at a time.
size_t estimate(OperationsReader::Kind kind, size_t operations, size_t field_bytes,
                size_t value_bytes) {
  constexpr size_t kPerOperation = 4 << 10;
  constexpr size_t kCopiesOfFields = 10;
  const bool sliced = kind == OperationsReader::Kind::kBatch;
  return 2 * value_bytes + field_bytes +
         kPerOperation * (sliced ? std::min(operations, kMaxUnslicedOperations) : operations) +
         kCopiesOfFields * (sliced ? std::min(field_bytes, kSliceBytes) : field_bytes);
}

size_t memory_for(const Operations& parsed, OperationsReader::Kind kind) {
  size_t field_bytes = parsed.metadata_entries * sizeof(shard::Pairs::value_type);
  for (size_t i = 0; i < parsed.others.size(); ++i)
    field_bytes += parsed.others.packed_bytes(i);
  for (const store::GetObjects::Name& read : parsed.reads)
    field_bytes += read.key.size();
  return estimate(kind, parsed.reads.size() + parsed.others.size(), field_bytes,
                  parsed.value_bytes);
}

// The estimate before the body is read. It leaves half of the user's share for the sources of
// copies.
size_t max_memory(const KvCall& call, OperationsReader::Kind kind) {
  constexpr size_t kShortestOperation = std::string_view(R"({"key":"k"},)").size();
  const size_t bytes = std::min<uint64_t>(
      call.exchange.head().content_length.value_or(kMaxRequestBytes), kMaxRequestBytes);
  const size_t operations = std::min(bytes / kShortestOperation, OperationsReader::kMaxOperations);
  const size_t worst = estimate(kind, operations, bytes, bytes);
  return std::max(bytes, std::min(worst, call.settings.body_bytes_per_user / 2));
}

// The part of a store::GotObject that responses need.
struct ReadValue {
  bool found = false;
  uint64_t version = 0;
  std::optional<uint64_t> size_left_out;  // too large for this answer: GET it
  Blob body;
  uint64_t created = 0;  // 0: it is an object
};
using ReadValues = std::vector<ReadValue>;

json::object object_of(const ReadValue& got) {
  if (!got.found) return {{"absent", true}};
  json::object out{{"version", got.version}};
  if (got.created != 0) out["created"] = got.created;
  if (got.size_left_out) {
    out["size"] = *got.size_left_out;
  } else {
    put_value_into(got.body.view(), out);
  }
  return out;
}

std::string_view error_of(shard::Detail refusal) {
  if (refusal == shard::Detail::kRetained) return "ObjectLocked";
  return refusal == shard::Detail::kNotANumber ? "NotANumber" : "PreconditionFailed";
}

// `checks_absence`: the operation is only the condition that its key is absent.
json::object object_of(const shard::OperationResult& result, bool checks_absence = false) {
  json::object out;
  if (result.skipped) return out;
  // The shard tells the version of its last delete, which is not one of this key.
  if (checks_absence && result.code == Code::kOk) return {{"version", 0}, {"absent", true}};
  if (result.code != Code::kOk) out["error"] = error_of(result.detail);
  if (result.code == Code::kNotFound) {
    out["absent"] = true;
  } else {
    out["version"] = result.version;
  }
  if (!result.sum.empty()) out["value"] = result.sum;
  return out;
}

json::object object_of(const store::RangeOperation& range, const store::RangeResult& result,
                       bool committed) {
  using Kind = store::RangeOperation::Kind;
  using State = store::RangeResult::State;
  if (result.state == State::kFails) return {{"error", "PreconditionFailed"}};
  if (result.state == State::kUnread) return {};
  if (range.kind == Kind::kRead)
    return json::parse(page_json(range.list, result.page)).get_object();
  if (range.kind == Kind::kDelete && committed) return {{"deleted", result.deleted}};
  return {};
}

Result<ReadValues> read_all(const KvCall& call, const Operations& parsed, bool with_bodies = true) {
  ReadValues out;
  size_t bytes = 0;
  for (std::span rest(parsed.reads); !rest.empty();
       rest = std::span(parsed.reads).subspan(out.size())) {
    if (bytes >= kMaxReadBytes)
      return Status(Code::kTooLarge,
                    "the values have more than 32 MiB together: read fewer at once");
    const auto names = rest.first(std::min(rest.size(), kMaxUnslicedOperations));
    DRUMLIN_ASSIGN(const store::GotObjects got,
                   call.ask(store::GetObjects{{names.begin(), names.end()}, with_bodies}));
    for (const store::GotObject& each : got.objects) {
      const bool is_value = shard::is_namespace(parsed.reads[out.size()].bucket);
      out.push_back({each.found, each.version,
                     each.body_left_out ? std::optional(each.object.size) : std::nullopt, each.body,
                     is_value ? shard::created_of(each.object) : 0});
      bytes += each.body.size();
    }
  }
  return out;
}

Status too_much_to_keep() {
  return {Code::kTooLarge,
          "nothing was done: with x-drumlin-request-id and writes a request reads at most 64 "
          "KiB, which are kept for retries; read in a request of its own"};
}

// The values read, for the response: the current ones, or those that the first attempt with the
// same id has stored.
class Reads {
 public:
  explicit Reads(ReadValues got) : got_(std::move(got)) {}
  const ReadValues& got() const { return got_; }
  json::value at(size_t i) const { return kept_.empty() ? object_of(got_[i]) : kept_.at(i); }

  // Empty: the values are too large to be kept.
  std::string text_to_keep() const {
    std::string out;
    for (const ReadValue& each : got_) {
      if (each.body.size() > kMaxKeptBytes) return {};
      out += (out.empty() ? "" : ",") + json::serialize(object_of(each));
      if (out.size() > kMaxKeptBytes) return {};
    }
    return "[" + out + "]";
  }
  Status use_kept(std::string_view text) {
    if (text.empty()) return too_much_to_keep();
    json::error_code error;
    json::value kept = json::parse(text, error);
    if (!kept.is_array() || kept.get_array().size() != got_.size())
      return {Code::kCorrupt, "malformed values under a request id"};
    kept_ = std::move(kept.get_array());
    return {};
  }

 private:
  ReadValues got_;
  json::array kept_;
};

// --- batches ---

// The end of the operations from `first` on that fit one slice.
size_t end_of_slice(const OperationList& all, size_t first) {
  const size_t max = all.size() <= kMaxUnslicedOperations ? all.size() : kSliceOperations;
  size_t end = first;
  for (size_t bytes = 0; end < all.size() && end - first < max && bytes < kSliceBytes; ++end)
    bytes += all.packed_bytes(end);
  return end;
}

std::vector<store::Operation> slice_of(const OperationList& all, size_t first) {
  const size_t end = end_of_slice(all, first);
  std::vector<store::Operation> out;
  out.reserve(end - first);
  for (size_t i = first; i < end; ++i)
    out.push_back(all.at(i));
  return out;
}

// `request`: its digest, if it has an id.
Result<std::vector<shard::OperationResult>> write_slices(const KvCall& call,
                                                         const OperationList& all,
                                                         shard::RequestDigest request) {
  // Validate all slices before the first is written.
  size_t indexed_bytes = 0;
  const bool sliced = end_of_slice(all, 0) < all.size();
  for (size_t first = 0; sliced && first < all.size();) {
    store::RunBatch check{slice_of(all, first), request, /*only_check=*/true};
    first += check.operations.size();
    DRUMLIN_ASSIGN(const store::Transacted checked, call.ask(std::move(check)));
    indexed_bytes += checked.indexed_bytes;
    if (indexed_bytes > store::kMaxWrittenBytes) return store::writes_too_much();
  }
  std::vector<shard::OperationResult> out;
  while (out.size() < all.size()) {
    store::RunBatch slice{slice_of(all, out.size())};
    if (request)
      slice.request =
          name_for(call.who.user, "slice", bytes_of(request), std::to_string(out.size()));
    const auto done = call.ask(std::move(slice));
    if (!done.ok() && !out.empty())
      return Status(Code::kOutcomeUnknown, "only a part is done: " + done.status().message());
    DRUMLIN_TRY(done.status());
    out.insert(out.end(), done->results.begin(), done->results.end());
  }
  return out;
}

using OperationResults = std::vector<shard::OperationResult>;

// Sends the response, unless it returns an error.
Status run_batch(const KvCall& call, const Operations& parsed, OperationResults& results) {
  const std::string_view id = call.request_id();
  const bool keeps = !id.empty() && parsed.others.size() > 0;
  auto got = read_all(call, parsed);
  // An earlier attempt may have read less. Its values still need the permissions.
  const bool too_large = keeps && got.is(Code::kTooLarge);
  if (too_large) got = read_all(call, parsed, /*with_bodies=*/false);
  DRUMLIN_TRY(got.status());
  Reads reads(std::move(*got));
  shard::RequestDigest request;
  if (!id.empty()) {
    request = name_for(call.who.user, "batch", id, parsed.digest());
    const std::string text = keeps && !too_large ? reads.text_to_keep() : "";
    DRUMLIN_ASSIGN(const std::string first, call.ids().bind(call.who.user, id, request, text));
    if (keeps) DRUMLIN_TRY(reads.use_kept(first));
  }
  DRUMLIN_ASSIGN(results, write_slices(call, parsed.others, request));
  size_t next_read = 0;
  size_t next_write = 0;
  JsonWriter out(call, 200);
  out.add_list("results", parsed.is_read.size(), [&](size_t i) {
    if (parsed.is_read[i]) return reads.at(next_read++);
    const size_t write = next_write++;
    return json::value(object_of(results[write], parsed.checks_absence[write]));
  });
  out.finish();
  return {};
}

// --- transactions ---

// Names of transactions are scoped by user.
shard::RequestDigest name_of(const KvCall& call, std::string_view name) {
  return name_for(call.who.user, "transaction", name);
}

struct Refusal {
  shard::Detail detail = shard::Detail::kCondition;
  std::string message = "nothing was done";
};

// "nothing was done: key "a" has version 9": the first condition that does not hold.
Refusal why_refused(const Operations& parsed, const store::Transacted& done) {
  const OperationList& all = parsed.others;
  for (size_t i = 0; i < std::min(all.size(), done.results.size()); ++i) {
    const shard::OperationResult& result = done.results[i];
    if (result.code == Code::kOk) continue;
    const store::Operation op = all.at(i);
    const std::string key = api::in_quotes(op.from && !op.when.any() ? op.from->key : op.key);
    std::string why = "key " + key + " has version " + std::to_string(result.version);
    if (op.when.created)
      why += ", and must have been created at " + std::to_string(*op.when.created);
    if (result.code == Code::kNotFound) why = "there is no key " + key;
    if (result.detail == shard::Detail::kNotANumber)
      why = "the value of key " + key + " is no decimal number, or the sum has over 36 digits";
    if (result.detail == shard::Detail::kRetained)
      why = "the write of key " + api::in_quotes(op.key) + " would replace a locked version";
    return {result.detail, "nothing was done: " + why};
  }
  for (size_t i = 0; i < done.ranges.size(); ++i) {
    if (done.ranges[i].state != store::RangeResult::State::kFails) continue;
    using Kind = store::RangeOperation::Kind;
    const store::RangeOperation& range = parsed.ranges[i];
    return {shard::Detail::kCondition,
            fmt::format("nothing was done: the range with the prefix {} {}",
                        api::in_quotes(range.list.prefix),
                        range.kind == Kind::kDigest   ? "has changed"
                        : range.kind == Kind::kAbsent ? "has keys"
                                                      : "has no keys")};
  }
  return {};
}

// One request to /v1/transactions.
class TransactionRun {
 public:
  // `results` receives those of a commit.
  TransactionRun(const KvCall& call, const Operations& parsed, OperationResults& results)
      : call_(call), parsed_(parsed), results_(results), steps_(call.runtime.clock()) {}

  // Sends the response, unless it returns an error.
  Status run() {
    DRUMLIN_TRY(identify());
    if (parsed_.others.size() == 0 && parsed_.ranges.empty() && !parsed_.reads.empty() &&
        !parsed_.explain) {
      DRUMLIN_ASSIGN(auto got, read_twice());
      if (got) return answer_outcome({}, Reads(std::move(*got)));
    }
    for (int round = 0; round < kReadRounds; ++round) {
      auto got = read_all(call_, parsed_);
      if (!name_) DRUMLIN_TRY(got.status());
      const Status read = got.status();
      Reads reads(read.ok() ? std::move(*got) : ReadValues(parsed_.reads.size()));
      DRUMLIN_ASSIGN(const store::Transacted done, attempt(reads, read));
      // Without a note the name has no answer yet, or one from an earlier release.
      if (!done.note.empty()) {
        if (!done.note.starts_with(digest_)) return name_in_use();
        DRUMLIN_TRY(reads.use_kept(std::string_view(done.note).substr(digest_.size())));
      }
      if (done.results.size() != parsed_.others.size() + parsed_.reads.size() ||
          done.ranges.size() != parsed_.ranges.size()) {
        return name_in_use();
      }
      const bool reads_hold =
          std::ranges::all_of(std::span(done.results).last(parsed_.reads.size()),
                              [](const auto& each) { return each.code == Code::kOk; });
      if (reads_hold) return answer_outcome(done, reads);
    }
    return {Code::kExhausted, "others change what the transaction reads all the time"};
  }

 private:
  static Status name_in_use() {
    return {Code::kAlreadyExists,
            "nothing was done: this name was used for another transaction; give each a new name"};
  }

  Status identify() {
    const std::string_view id = call_.request_id();
    if (id.empty() && parsed_.name.empty()) return {};
    digest_ = parsed_.digest();
    if (!id.empty()) {
      const auto request = name_for(call_.who.user, "transaction with an id", id, digest_);
      DRUMLIN_TRY(call_.ids().bind(call_.who.user, id, request).status());
      if (parsed_.others.size() + parsed_.ranges_of("writes") > parsed_.conditions) name_ = request;
    }
    if (!parsed_.name.empty()) name_ = name_of(call_, parsed_.name);
    return {};
  }

  // Reads without locks or a log entry: if two passes find the same versions, these all existed at
  // a moment between the passes. Returns nullopt if concurrent writes spoil every round.
  Result<std::optional<ReadValues>> read_twice() const {
    for (int round = 0; round < kLockFreeRounds; ++round) {
      DRUMLIN_ASSIGN(ReadValues got, read_all(call_, parsed_));
      DRUMLIN_ASSIGN(const ReadValues again, read_all(call_, parsed_, /*with_bodies=*/false));
      const bool same = std::ranges::equal(got, again, [](const auto& a, const auto& b) {
        return a.found == b.found && a.version == b.version;
      });
      if (same) return std::optional(std::move(got));
    }
    return std::optional<ReadValues>();
  }

  // The store has no reads in transactions: each value read becomes a condition on its version.
  // If the values could not be `read`, only the answer to an earlier attempt can succeed.
  Result<store::Transacted> attempt(const Reads& reads, const Status& read) {
    store::Transact transact{{}, name_, parsed_.explain, {}, parsed_.reads.size(), parsed_.ranges};
    if (name_) transact.note = digest_ + reads.text_to_keep();
    // An earlier attempt may have read less.
    if (name_ && transact.note == digest_) transact.refusal = too_much_to_keep();
    if (!read.ok()) transact.refusal = read;
    transact.operations.reserve(parsed_.others.size() + parsed_.reads.size());
    for (size_t i = 0; i < parsed_.others.size(); ++i)
      transact.operations.push_back(parsed_.others.at(i));
    for (size_t i = 0; i < parsed_.reads.size(); ++i) {
      const ReadValue& seen = reads.got()[i];
      store::Operation& check = transact.operations.emplace_back();
      check.bucket = parsed_.reads[i].bucket;
      check.key = parsed_.reads[i].key;
      check.when.absent = !seen.found;
      if (seen.found) check.when.versions = {seen.version};
    }
    steps_.begin_call();
    DRUMLIN_ASSIGN(store::Transacted done, call_.ask(std::move(transact)));
    steps_.add(done.steps);
    return done;
  }

  // Writes one list of the response: the results of `keys` keys, and of the ranges between them.
  void add_results(JsonWriter& out, std::string_view list, size_t keys,
                   const store::Transacted& done,
                   const std::function<json::value(size_t)>& of_key) const {
    const auto ranges = parsed_.ranges_in.find(list);
    size_t key = 0;
    out.add_list(list, keys + parsed_.ranges_of(list), [&](size_t i) -> json::value {
      if (ranges == parsed_.ranges_in.end() || !ranges->second.contains(i)) return of_key(key++);
      const size_t range = ranges->second.at(i);
      return object_of(parsed_.ranges[range], done.ranges[range], done.outcome == Code::kOk);
    });
  }

  Status answer_outcome(const store::Transacted& done, const Reads& reads) {
    const bool committed = done.outcome == Code::kOk;
    if (committed && call_.note.wanted) results_ = done.results;
    const Refusal why = committed ? Refusal{{}, {}} : why_refused(parsed_, done);
    const int refused = error_of(why.detail) == "PreconditionFailed" ? 412 : 409;
    JsonWriter out(call_, committed ? 200 : refused);
    out.add("committed", committed);
    add_results(out, "conditions", parsed_.conditions, done,
                [&](size_t i) { return object_of(done.results[i], parsed_.checks_absence[i]); });
    add_results(out, "writes", parsed_.others.size() - parsed_.conditions, done, [&](size_t i) {
      // A write that was not done has no version, only maybe a condition that did not hold.
      const shard::OperationResult& result = done.results[parsed_.conditions + i];
      return committed || result.code != Code::kOk ? object_of(result) : json::object();
    });
    if (!committed) {
      out.add("error", json::value(error_of(why.detail)));
      out.add("message", json::value(why.message));
    }
    if (parsed_.reads.size() + parsed_.ranges_of("reads") > 0)
      add_results(out, "reads", parsed_.reads.size(), done, [&](size_t i) { return reads.at(i); });
    if (parsed_.explain) out.add("steps", steps_.to_json());
    out.finish();
    return {};
  }

  const KvCall& call_;
  const Operations& parsed_;
  OperationResults& results_;
  std::string digest_;         // of `parsed_`, if it has a name or an id
  shard::RequestDigest name_;  // under which its answer is kept
  TransactionSteps steps_;
};

schema::OpenTransaction describe_open(const store::OpenTransaction& open) {
  schema::OpenTransaction out{open.id.to_string(), open.shard,
                              open.decided ? "decided" : "prepared", open.id.node,
                              to_seconds(open.age)};
  if (!open.decided) out.locked_keys = open.keys;
  if (open.shard == open.id.anchor) out.others.emplace(open.others.begin(), open.others.end());
  return out;
}

schema::LockWait describe_wait(const store::AwaitedLock& wait) {
  schema::LockWait out{wait.shard, {}, wait.requests, to_seconds(wait.longest)};
  for (const txn::TransactionId& id : wait.holders)
    out.held_by.push_back(id.to_string());
  shard::name_bucket(wait.bucket, out);
  if (wait.incarnation != 0) (wait.prefix ? out.prefix : out.key) = wait.key;
  return out;
}

Result<Response> read_and_run(const KvCall& call, OperationsReader::Kind kind) {
  using Kind = OperationsReader::Kind;
  // Reserve all memory at once: requests that hold some and wait for more could deadlock.
  DRUMLIN_ASSIGN(call.memory, call.take_memory(max_memory(call, kind)));
  const auto parsed = read_operations(call, kind);
  if (!parsed.ok()) {
    call.send(translate_for_operations(call, parsed.status()));
    call.memory.shrink(0);
    // Many clients read the answer only when they have sent all of the body.
    read_pieces(call, [](std::string_view /*piece*/) { return Status(); }).ignore();
    return already_sent();
  }
  call.memory.shrink(memory_for(*parsed, kind));
  if (!parsed->ranges.empty()) {
    // The length of the body says nothing about ranges. Release first, so as not to hold and wait.
    call.memory.shrink(0);
    const size_t of_ranges = kRangeMemory * (1 + parsed->ranges_of("reads"));
    DRUMLIN_ASSIGN(call.memory, call.take_memory(memory_for(*parsed, kind) + of_ranges));
  }
  OperationResults results;
  const Status done = kind == Kind::kBatch ? run_batch(call, *parsed, results)
                                           : TransactionRun(call, *parsed, results).run();
  if (call.note.wanted)
    note_operations(*parsed, results, done.is(Code::kPermissionDenied), call.note);
  DRUMLIN_TRY(translate_for_operations(call, done));
  return already_sent();
}

}  // namespace

Result<Response> post_batch(const KvCall& call) {
  return read_and_run(call, OperationsReader::Kind::kBatch);
}

Result<Response> post_transaction(const KvCall& call) {
  return read_and_run(call, OperationsReader::Kind::kTransaction);
}

Result<Response> find_transaction(const KvCall& call) {
  const auto name = percent_decode(call.names[0], false);
  if (!name || name->empty()) return call.bad_request("wanted: /v1/transactions/NAME");
  const auto found = call.ask(store::FindTransaction{name_of(call, *name)});
  DRUMLIN_TRY(translate_for_operations(call, found.status()));
  using State = store::FoundTransaction::State;
  if (found->state == State::kUnknown) {
    return call.refuse(404, "UnknownTransaction",
                       "no transaction \"" + *name +
                           "\" is known: there was none, or its result is forgotten. Results are "
                           "kept for 15 minutes, up to a million in a shard");
  }
  if (found->state == State::kPending) return json_response({{"state", "pending"}});
  const store::Transacted& done = found->transacted;
  JsonWriter out(call, 200);
  out.add("state", done.outcome == Code::kOk ? "committed" : "aborted");
  // A name belongs to the user, and its stored results do not say which keys they are of. So a key
  // with a policy of its own cannot be shown to have the right to read a counter.
  const bool is_narrowed = call.who.rights && !call.who.rights->limits.empty();
  out.add_list("results", done.results.size(), [&](size_t i) {
    json::object result = object_of(done.results[i]);
    if (is_narrowed) result.erase("value");
    return result;
  });
  out.finish();
  return already_sent();
}

Result<Response> list_transactions(const KvCall& call) {
  const auto open = call.ask(store::ListTransactions{});
  if (open.is(Code::kPermissionDenied)) {
    return call.refuse(403, "Forbidden",
                       "only root, and users with admin:ViewStatus, see the transactions of all");
  }
  DRUMLIN_TRY(translate_for_operations(call, open.status()));
  schema::OpenTransactions out;
  for (const store::OpenTransaction& each : open->transactions)
    out.transactions.push_back(describe_open(each));
  for (const store::AwaitedLock& each : open->waits)
    out.waits.push_back(describe_wait(each));
  for (const auto& each : open->silent)
    out.silent_nodes.push_back({each.node, each.why});
  return respond_with(out);
}

}  // namespace drumlin::api
