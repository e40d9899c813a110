// Deletes the keys of a namespace that begin with a prefix.
#include <boost/json.hpp>
#include <string>
#include <utility>

#include "api/answers.h"
#include "api/kv/call.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::api {
namespace {

// Half of what fits a step, so that keys may be added between its list and its deletion.
constexpr size_t kKeysOfStep = store::kMaxRangeKeys / 2;
constexpr int kMaxSteps = 1000;
constexpr uint64_t kDeletionMemory = 5 << 20;

// `note`: as in store::Transact.
Result<store::Transacted> delete_range(const KvCall& call, store::ListObjects range,
                                       shard::RequestDigest name, std::string note) {
  store::Transact transact{{}, name, false, std::move(note)};
  transact.ranges.push_back({store::RangeOperation::Kind::kDelete, std::move(range)});
  return call.ask(std::move(transact));
}

Result<uint64_t> delete_first_keys(const KvCall& call, store::ListObjects range) {
  range.limit = kKeysOfStep;
  DRUMLIN_ASSIGN(const store::Listing first, call.ask("kv:ListKeys", range));
  if (first.items.empty()) return uint64_t{0};
  range.before = std::string(first.items.back().key) + '\0';
  DRUMLIN_ASSIGN(const store::Transacted done, delete_range(call, std::move(range), {}, {}));
  return done.ranges.at(0).deleted;
}

Result<boost::json::object> delete_all(const KvCall& call, const store::ListObjects& range,
                                       shard::RequestDigest name) {
  uint64_t deleted = 0;
  for (int step = 0; step < kMaxSteps; ++step) {
    // Only the last step is stored for a retry, so its note has the count of the earlier ones.
    const auto last = delete_range(call, range, name, step == 0 ? "" : std::to_string(deleted));
    if (last.ok()) {
      const uint64_t earlier = name ? parse_unsigned(last->note).value_or(0) : deleted;
      return boost::json::object{{"deleted", earlier + last->ranges.at(0).deleted},
                                 {"atomic", step == 0 && last->note.empty()}};
    }
    const auto done = last.is(Code::kTooLarge) ? delete_first_keys(call, range) : last.status();
    if (!done.ok() && deleted == 0) return done.status();
    if (!done.ok()) {
      return Status(
          Code::kOutcomeUnknown,
          std::to_string(deleted) + " keys are deleted, and then: " + done.status().message());
    }
    deleted += *done;
  }
  return Status(Code::kOutcomeUnknown,
                std::to_string(deleted) + " keys are deleted, and more are left: send it again");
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
