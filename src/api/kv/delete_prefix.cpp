// Deletes the keys of a namespace that begin with a prefix.
//
// Too many keys for one transaction take several steps. With a request id, each step has one name,
// whether an attempt runs it as the last or not. So all attempts follow the same stored answers,
// and a slow one deletes nothing after another has been answered.
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "api/answers.h"
#include "api/kv/call.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/features.h"

namespace drumlin::api {
namespace {

// Half of what fits a step, so that keys may be added between its list and its deletion.
constexpr size_t kKeysOfStep = store::kMaxRangeKeys / 2;
constexpr int kMaxSteps = 1000;
constexpr uint64_t kDeletionMemory = 5 << 20;

// The note of a step that is not the last. That of the last is DeletionStep::unnamed, if not 0.
constexpr std::string_view kMoreSteps = "more";

struct DeletionStep {
  bool is_last = false;
  bool is_named = false;
  uint64_t deleted = 0;
  uint64_t unnamed = 0;  // of the last: the keys that earlier steps without a name have deleted
};

// The result is that of the first step under the name, which may differ from `wanted`.
Result<DeletionStep> delete_range(const KvCall& call, store::ListObjects range,
                                  shard::RequestDigest name, DeletionStep wanted) {
  store::Transact transact{{}, name};
  transact.ranges.push_back({store::RangeOperation::Kind::kDelete, std::move(range)});
  if (wanted.unnamed != 0) transact.note = std::to_string(wanted.unnamed);
  if (name && !wanted.is_last) {
    transact.note = kMoreSteps;
    transact.note_level = shard::kNamedDeletionSteps;
  }
  DRUMLIN_ASSIGN(const store::Transacted done, call.ask(std::move(transact)));
  const uint64_t deleted = done.ranges.at(0).deleted;
  if (!name) return DeletionStep{wanted.is_last, false, deleted, wanted.unnamed};
  return DeletionStep{done.note != kMoreSteps, true, deleted,
                      parse_unsigned(done.note).value_or(0)};
}

Result<DeletionStep> delete_first_keys(const KvCall& call, store::ListObjects range,
                                       shard::RequestDigest name) {
  range.limit = kKeysOfStep;
  DRUMLIN_ASSIGN(const store::Listing first, call.ask("kv:ListKeys", range));
  if (first.items.empty()) return DeletionStep();
  range.before = std::string(first.items.back().key) + '\0';
  const auto done = delete_range(call, range, name, {});
  // An earlier release would take the stored step for the last one.
  return name && done.is(Code::kUnsupported) ? delete_range(call, range, {}, {}) : done;
}

Result<boost::json::object> delete_all(const KvCall& call, const store::ListObjects& range,
                                       shard::RequestDigest name) {
  uint64_t named = 0;
  uint64_t unnamed = 0;
  const auto unfinished = [&](const std::string& why) {
    return Status(Code::kOutcomeUnknown,
                  std::to_string(named + unnamed) + " keys are deleted, and " + why);
  };
  // Stored steps do not count, so that a retry gets further.
  for (int steps = 0; steps < kMaxSteps;) {
    auto step = delete_range(call, range, name, {.is_last = true, .unnamed = unnamed});
    if (step.is(Code::kTooLarge)) {
      step = delete_first_keys(call, range, name);
      ++steps;
    }
    if (!step.ok() && named + unnamed == 0) return step.status();
    if (!step.ok()) return unfinished("then: " + step.status().message());
    if (step->is_last) {
      const uint64_t earlier = named + step->unnamed;
      return boost::json::object{{"deleted", earlier + step->deleted}, {"atomic", earlier == 0}};
    }
    (step->is_named ? named : unnamed) += step->deleted;
    if (step->is_named) name = name_for(call.who.user, "next step", bytes_of(name));
  }
  return unfinished("more are left: send it again");
}

}  // namespace

Result<Response> delete_keys(const KvCall& call) {
  const auto prefix = parameter_of(call.exchange.head().target, "prefix");
  if (!prefix) {
    return call.bad_request(
        "wanted: ?prefix=P to delete keys, or no query to delete the namespace");
  }
  shard::RequestDigest name;
  if (const std::string_view id = call.request_id(); !id.empty()) {
    name = name_for(call.who.user, "deletion by prefix", id, call.name + "/" + *prefix);
    DRUMLIN_TRY(call.bind_id(name));
  }
  DRUMLIN_ASSIGN(call.memory, call.take_memory(kDeletionMemory));
  DRUMLIN_ASSIGN(const auto done, delete_all(call, {call.bucket, *prefix, {}, {}}, name));
  return json_response(done);
}

}  // namespace drumlin::api
