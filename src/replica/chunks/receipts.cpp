#include "replica/chunks/receipts.h"

#include <algorithm>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "runtime/hedge.h"

namespace drumlin::replica {
namespace {

constexpr size_t kReceiptsPerHalf = 1024;

}  // namespace

std::string receipt_for(GroupId shard, const shard::LargeBody& body) {
  std::string out;
  Writer(out).u64(xxh3(encode(FinishBody{static_cast<uint32_t>(shard.value()), body})));
  return out;
}

void Receipts::send(const Group& group, const shard::LargeBody& body) {
  const NodeId leader = group.core().leader();
  if (leader != NodeId() && leader != services_.options.self)
    outbox_.tell(leader, kReceipt, receipt_for(group.id(), body));
}

void Receipts::take(NodeId from, std::string_view message) {
  if (message.size() == sizeof(uint64_t)) note(from, std::string(message));
}

void Receipts::note(NodeId from, std::string receipt) {
  if (senders_[0].size() >= kReceiptsPerHalf) senders_[1] = std::exchange(senders_[0], {});
  senders_[0][std::move(receipt)].insert(from);
}

Status Receipts::await(const Group& group, const shard::LargeBody& body, Needed needed,
                       Instant deadline) {
  const std::string receipt = receipt_for(group.id(), body);
  raft::Nodes confirmed{services_.options.self};
  // Each is used once. The repetition of a write may come after the sender has lost its drive.
  for (auto& half : senders_) {
    if (auto found = half.extract(receipt)) confirmed.merge(found.mapped());
  }
  const auto has_confirmed = [&](NodeId node) { return confirmed.contains(node); };
  const auto is_enough = [&] {
    const raft::Membership& members = group.core().members();
    if (needed == Needed::kQuorum) return members.has_quorum(has_confirmed);
    return std::ranges::all_of(members.voters, has_confirmed) &&
           std::ranges::all_of(members.outgoing, has_confirmed);
  };
  if (is_enough()) return {};
  services_.runtime.probe("receipts.requested");
  std::vector<NodeId> asked;
  for (const NodeId node : group.core().members().all()) {
    if (group.core().members().votes(node) && !has_confirmed(node)) asked.push_back(node);
  }
  const FinishBody request{static_cast<uint32_t>(group.id().value()), body};
  Hedged<std::pair<NodeId, Status>> answers(
      services_.runtime, "ask for receipt", asked.size(), Duration(0),
      [&nodes = services_.nodes, asked, request, deadline](size_t i) {
        return std::pair(asked[i], nodes.call(asked[i], request, deadline));
      });
  Status why(Code::kUnavailable, "too few voters have the body");
  while (const auto answer = answers.next()) {
    if (answer->second.ok()) confirmed.insert(answer->first);
    if (answer->second.is(Code::kNoSpace)) why = answer->second;
    if (is_enough()) return {};
  }
  return why;
}

}  // namespace drumlin::replica
