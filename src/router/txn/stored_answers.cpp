// The answers that anchors store under the names that clients give their transactions.
#include "router/txn/requests.h"

namespace drumlin::router {

Result<store::Transacted> TransactionRequests::stored_answer(std::string_view bytes) {
  DRUMLIN_ASSIGN(auto first, shard::decode_named_answer(bytes));
  DRUMLIN_ASSIGN(auto ranges, store::decode_range_results(first.ranges));
  return transacted(std::move(first.results), std::move(ranges), std::move(first.note));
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
