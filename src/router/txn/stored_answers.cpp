// The answers that anchors store under the names that clients give their transactions.
#include <algorithm>
#include <map>

#include "router/txn/locked_ranges.h"
#include "router/txn/requests.h"

namespace drumlin::router {
namespace {

constexpr Duration kPendingPoll = 10ms;
// Copying the sources may have used up the time of the request.
constexpr Duration kMinTimeToFind = 1s;

// Checks that a caller may get a stored answer. Names belong to users, so the first attempt may
// have come with a wider key or session.
class AnswerAccess {
 public:
  AnswerAccess(BucketAccess& access, const store::Transact& request, const store::Call& call)
      : access_(access), request_(request), call_(call) {}

  Status check_operations() {
    for (const store::Operation& op : request_.operations)
      DRUMLIN_TRY(check(op.bucket, op.key, {call_.deadline, store::access_of(op, call_.access)}));
    for (const store::RangeOperation& range : request_.ranges)
      DRUMLIN_TRY(check(range.list.bucket, {}, listing_call(call_)));
    return {};
  }
  Status check_pages(const store::Transacted& first) {
    for (size_t i = 0; i < std::min(request_.ranges.size(), first.ranges.size()); ++i) {
      const std::string& bucket = request_.ranges[i].list.bucket;
      const store::Call reading{call_.deadline, store::reading(bucket, call_.access)};
      for (const shard::ListedKey& item : first.ranges[i].page.items) {
        if (!item.common_prefix) DRUMLIN_TRY(check(bucket, item.key, reading));
      }
    }
    return {};
  }

 private:
  Status check(const std::string& bucket, std::string_view key, const store::Call& call) {
    if (!records_.contains(bucket)) {
      auto found = access_.lookup_for(bucket, key, call, /*fresh=*/false);
      if (!found.is(Code::kNotFound)) DRUMLIN_TRY(found.status());
      // A deleted bucket counts as the user's own, so that the caller's policies decide alone.
      shard::BucketRecord deleted;
      deleted.name = bucket;
      deleted.owner = call.access.who.user;
      records_.emplace(bucket, found.ok() ? std::move(*found) : std::move(deleted));
    }
    return access_.may_use_now(records_.at(bucket), key, call);
  }

  BucketAccess& access_;
  const store::Transact& request_;
  const store::Call& call_;
  std::map<std::string, shard::BucketRecord> records_;
};

// Whether a client would take the failure to mean that no attempt of its request was applied. A
// denial is about the caller, and must stand.
bool seems_final(const Status& failure) {
  constexpr Code kOthers[] = {Code::kPermissionDenied, Code::kReadOnly, Code::kOutcomeUnknown,
                              Code::kUnavailable,      Code::kTimeout,  Code::kCancelled,
                              Code::kExhausted};
  return !std::ranges::contains(kOthers, failure.code());
}

}  // namespace

Result<store::Transacted> TransactionRequests::stored_answer(std::string_view bytes) {
  DRUMLIN_ASSIGN(auto first, shard::decode_named_answer(bytes));
  DRUMLIN_ASSIGN(auto ranges, store::decode_range_results(first.ranges));
  return transacted(std::move(first.results), std::move(ranges), std::move(first.note));
}

// The answer of the anchor to a request whose operations have passed their access checks.
Result<store::Transacted> TransactionRequests::checked_answer(std::string_view bytes,
                                                              const store::Transact& request,
                                                              const store::Call& call) {
  DRUMLIN_ASSIGN(auto first, stored_answer(bytes));
  const Status may = AnswerAccess(access_, request, call).check_pages(first);
  if (may.ok()) return first;
  // This very attempt may have committed.
  return may.is(Code::kPermissionDenied) ? may : Status(Code::kOutcomeUnknown, may.message());
}

// An earlier attempt may have succeeded, and have used up the room or the source of this one.
Result<store::Transacted> TransactionRequests::first_answer_or(const Status& failure,
                                                               const store::Transact& request,
                                                               const store::Call& call) {
  using State = store::FoundTransaction::State;
  if (!request.name || !seems_final(failure)) return failure;
  const store::Call finding{std::max(call.deadline, after(runtime_.clock(), kMinTimeToFind)),
                            call.access};
  store::FindTransaction find{request.name};
  for (;;) {
    DRUMLIN_ASSIGN(auto found, on(find, finding));
    if (found.state == State::kUnknown) return failure;
    if (found.state == State::kEnded) {
      AnswerAccess may(access_, request, finding);
      DRUMLIN_TRY(may.check_operations());
      DRUMLIN_TRY(may.check_pages(found.transacted));
      return std::move(found.transacted);
    }
    // The pending attempt may be the one that has just failed, whose abort is under way.
    DRUMLIN_TRY(runtime_.sleep_for(kPendingPoll));
    if (runtime_.clock().now() >= finding.deadline)
      return Status(Code::kOutcomeUnknown, "an earlier attempt is still in progress");
  }
}

// The anchor follows from the name, so that any node can find the transaction.
uint32_t TransactionRequests::anchor_of(const shard::RequestDigest& name) const {
  return static_cast<uint32_t>(name.low % shards_.shards());
}

Result<shard::GetOutcomeReply> TransactionRequests::outcome_under(const shard::RequestDigest& name,
                                                                  Instant deadline) {
  return stored_outcome(shards_, anchor_of(name), name, deadline);
}

// The shard stores the text as the answer to a refused transaction, so no new command is needed.
Result<Blob> TransactionRequests::on(store::Remember& request, const store::Call& call) {
  if (request.text.empty()) {
    DRUMLIN_ASSIGN(const auto found, outcome_under(request.name, call.deadline));
    if (found.state != shard::GetOutcomeReply::State::kAnswered) return Blob();
    DRUMLIN_ASSIGN(shard::Reply kept, shard::decode_reply(found.reply));
    return Blob(std::move(kept.message));
  }
  const auto refusal = shard::Decide::to_remember(request.name, std::move(request.text));
  DRUMLIN_ASSIGN(shard::Reply reply,
                 shards_.write(anchor_of(request.name), command_of(refusal), call.deadline));
  if (reply.detail != shard::Detail::kAnswered) return Status(Code::kUnavailable, reply.message);
  return Blob(std::move(reply.message));
}

Result<store::FoundTransaction> TransactionRequests::on(store::FindTransaction& request,
                                                        const store::Call& call) {
  using State = store::FoundTransaction::State;
  DRUMLIN_ASSIGN(const auto found, outcome_under(request.name, call.deadline));
  if (found.state == shard::GetOutcomeReply::State::kUnderWay) return {{State::kPending, {}}};
  if (found.state == shard::GetOutcomeReply::State::kUnknown) return {{State::kUnknown, {}}};
  DRUMLIN_ASSIGN(const shard::Reply reply, shard::decode_reply(found.reply));
  DRUMLIN_ASSIGN(auto first, stored_answer(reply.message));
  return {{State::kEnded, std::move(first)}};
}

}  // namespace drumlin::router
