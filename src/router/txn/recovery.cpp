#include "router/txn/recovery.h"

#include <algorithm>
#include <utility>

#include "base/concurrency/no_yield.h"

namespace drumlin::router {

namespace {

using txn::Send;
using txn::Sends;

constexpr Duration kAnswerOfShard = 2s;

}  // namespace

store::OpenTransactions TransactionRecovery::open() const {
  store::OpenTransactions out;
  const Instant now = runtime_.clock().now();
  for (auto& [shard, open] : local_.open_transactions()) {
    const auto seen = seen_.find({shard, open.id, open.decided});
    const Duration age = seen == seen_.end() ? Duration(0) : now - seen->second.since;
    out.transactions.push_back({open.id, shard, open.decided, open.others, open.keys, age});
  }
  for (auto& [shard, wait] : local_.lock_waits()) {
    const auto [incarnation, key] = shard::parts_of_lock_name(wait.claim.name);
    out.waits.push_back({shard,
                         incarnation,
                         {},
                         std::string(key),
                         wait.claim.all,
                         std::move(wait.holders),
                         wait.requests,
                         now - wait.since});
  }
  return out;
}

void TransactionRecovery::scan() {
  const NoYield no_yield;
  std::map<Open, Seen> still;
  const Instant now = runtime_.clock().now();
  for (const auto& [shard, open] : local_.open_transactions()) {
    const Open each{shard, open.id, open.decided};
    const auto before = seen_.find(each);
    Seen seen = before == seen_.end() ? Seen{now, false} : before->second;
    seen.lost = seen.lost || !shards_.reaches(NodeId(each.id.node), each.id.boot);
    still.emplace(each, seen);
    const Duration timeout = seen.lost ? kTimeoutAfterDisconnect : kTimeout;
    if (now - seen.since < timeout || !resolving_.insert(each).second) continue;
    runtime_.spawn("resolve", [this, each, found = open] {
      resolve(each.shard, found);
      resolving_.erase(each);
    });
  }
  seen_ = std::move(still);
}

void TransactionRecovery::resolve(uint32_t shard, shard::Locks::Open open) {
  const auto write = [this](uint32_t to, shard::Payload payload) {
    const auto reply = shards_.write(to, shard::command_of(std::move(payload)),
                                     after(runtime_.clock(), kAnswerOfShard));
    return reply.ok();
  };
  if (open.decided) {
    const bool all = std::ranges::all_of(open.others, [&](uint32_t other) {
      return write(other, shard::Finish{open.id, true, open.prepared, open.date});
    });
    if (all && write(shard, shard::Forget{{open.id}})) resolved_.Increment();
    return;
  }
  const bool derives = !open.numbers.empty();
  txn::Resolver resolver(open.id, shard, derives ? open.others : std::vector<uint32_t>());
  open.prepared = {{shard, open.index}};
  for (Sends next = resolver.start(); !next.empty();) {
    const auto after_that = ask(resolver, next.front(), open);
    if (!after_that || resolver.waits()) return;  // the next scan tries again
    next = *after_that;
  }
  if (derives && resolver.committed()) runtime_.probe("router.commit_derived");
  if (resolver.committed()) runtime_.probe("router.transaction_completed");
  if (!resolver.committed()) runtime_.probe("router.transaction_given_up");
  resolved_.Increment();
  observer_.log.info("transaction", "ended in place of its coordinator",
                     {{"id", open.id.to_string()}, {"committed", resolver.committed()}});
}

// nullopt: the shard does not answer.
std::optional<Sends> TransactionRecovery::ask(txn::Resolver& resolver, const Send& step,
                                              shard::Locks::Open& open) {
  using Answer = txn::Resolver::Answer;
  using Fenced = txn::Resolver::Fenced;
  const txn::TransactionId& id = open.id;
  const Instant until = after(runtime_.clock(), kAnswerOfShard);
  if (step.what == Send::What::kFence) {
    const auto reply =
        shards_.write_as(step.shard, {id.node, id.boot, open.number_in(step.shard), 0},
                         command_of(shard::Fence()), until);
    // A site that has stopped taking writes has refused the Prepare.
    if (reply.is(Code::kReadOnly)) return resolver.fenced(Fenced::kNeverPrepared);
    if (!reply.ok()) return std::nullopt;
    const bool kept_out = reply->code != Code::kOk && reply->detail != shard::Detail::kSession;
    return resolver.fenced(kept_out ? Fenced::kNeverPrepared : Fenced::kUnclear);
  }
  std::ranges::sort(open.prepared, {}, &shard::PreparedAt::shard);
  shard::Payload payload = shard::Decide::to_ask(id);
  const WallTime date = step.commit ? open.date : WallTime();
  if (step.what == Send::What::kFinish)
    payload = shard::Finish{id, step.commit, open.prepared, date};
  if (step.what == Send::What::kDecide)
    payload = step.commit ? shard::Decide::to_commit(id, open.prepared, date)
                          : shard::Decide::to_withdraw(id, open.prepared);
  const auto reply = shards_.write(step.shard, command_of(std::move(payload)), until);
  if (!reply.ok() || reply->detail == shard::Detail::kSession) return std::nullopt;
  if (step.what != Send::What::kAsk) return Sends();
  if (reply->detail == shard::Detail::kStaged) {
    open.prepared.push_back({step.shard, reply->version});
    open.date = shard::later_date(open.date, reply->date);
    return resolver.asked(Answer::kStaged);
  }
  if (reply->code == Code::kOk) {
    open.prepared = reply->prepared;
    open.date = reply->date;
  }
  return resolver.asked(reply->code == Code::kOk         ? Answer::kCommitted
                        : reply->code == Code::kNotFound ? Answer::kMissing
                                                         : Answer::kAborted);
}

}  // namespace drumlin::router
