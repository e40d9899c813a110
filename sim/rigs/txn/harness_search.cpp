// What the search (enumerate.h) asks of a harness. The fingerprints take their structs apart by
// structured bindings, which stop compiling when a member is added.
#include <algorithm>

#include "sim/rigs/txn/harness.h"

namespace drumlin::sim {
namespace {

template <typename Ids>
Fingerprint fingerprint_of_ids(const Ids& ids) {
  Fingerprint out;
  for (const auto& [anchor, node, boot, number] : ids)
    out.add(anchor, node, boot, number);
  return out;
}

}  // namespace

TxnHarness::Choices TxnHarness::choices(size_t message) const {
  const Message& queued = messages_.at(message - 1);
  const ShardCommand& command = *queued.command;
  const bool arrives = cache_->step(shards_[command.shard], command).result.reply.has_value();
  return {arrives, arrives && queued.sender != Sender::kGone, may_time_out(queued)};
}

bool TxnHarness::awaits_reply(uint32_t node) const {
  return std::ranges::any_of(messages_, [=](const Message& each) {
    return each.node == node && each.sender != Sender::kGone;
  });
}

Fingerprint TxnHarness::fingerprint_of(const Request& request) {
  // `op` stands for the name `value`.
  const auto& [value, node, in_order, staged, parts, puts, visible_in, id, numbers, decision, op] =
      request;
  Fingerprint out;
  out.add(value, node, in_order, staged, puts, visible_in, id.to_string(), decision, parts.size());
  for (const auto& [shard, operations] : parts)
    out.add(ShardCommand(shard, {}, shard::Batch{operations, true, {}}).fingerprint);
  for (const auto& [shard, number] : numbers)
    out.add(shard, number);
  return out;
}

Fingerprint TxnHarness::fingerprint_of(const Message& message) const {
  const auto& [sender, transaction, step, resolver, unfinished, node, owns_number, command] =
      message;
  return Fingerprint()
      .add(static_cast<uint64_t>(sender), transactions_[transaction].of_request,
           static_cast<uint64_t>(step), resolver ? cache_->number_of(*resolver) : 0, node,
           owns_number, command->fingerprint)
      .add_list(unfinished);
}

Fingerprint TxnHarness::fingerprint() const {
  const auto& [listener, cache, keys, shards, nodes, messages, transactions, reads, reads_begun,
               floor, cut, order] = *this;
  Fingerprint out;
  for (const StateCache::Frozen& each : shards)
    out.add(each.fingerprint);
  for (const auto& [id, boot, last, outstanding] : nodes) {
    out.add(id, boot, outstanding.size()).add_list(last);
    for (const auto& [shard, number] : outstanding)
      out.add(shard, number);
  }
  Fingerprint queued;
  for (const Message& each : messages)
    queued.include(fingerprint_of(each));
  Fingerprint begun;
  for (const Transaction& each : transactions) {
    const auto& [request, of_request, coordinator, told, committed, put, visible, in_cut] = each;
    begun.include(Fingerprint().add(of_request, coordinator ? cache->number_of(*coordinator) : 0,
                                    static_cast<uint64_t>(told), committed, put, visible, in_cut));
  }
  out.add(keys, queued, begun, reads_begun, reads.size(), order.fingerprint()).add_list(floor);
  for (const auto& [key, op, writers] : reads)
    out.add(key, order.name(op), fingerprint_of_ids(writers));
  const auto& [asked, moved, prepared, decided] = cut;
  return out.add(asked, moved, fingerprint_of_ids(prepared), fingerprint_of_ids(decided));
}

}  // namespace drumlin::sim
