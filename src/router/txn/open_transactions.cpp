// The open transactions of the whole cluster: see store/open_transactions.h. The node that is asked
// asks all others.
#include "router/txn/open_transactions.h"

#include <algorithm>
#include <set>

#include "router/txn/requests.h"
#include "router/txn/transactions.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::router {
namespace {

constexpr Duration kAnswerOfOthers = 2s;
constexpr size_t kBucketsAtOnce = 1000;

template <typename T>
void append(std::vector<T>& to, std::vector<T> more) {
  std::move(more.begin(), more.end(), std::back_inserter(to));
}

// The members that others know, and that were not asked.
std::set<NodeId> unknown_members(const rpc::Nodes& nodes, const std::vector<NodeId>& asked,
                                 Instant until) {
  std::set<NodeId> out;
  for (const auto& [node, theirs] : nodes.call_all(asked, GetPeers{}, until)) {
    if (theirs.ok()) out.insert(theirs->nodes.begin(), theirs->nodes.end());
  }
  out.erase(nodes.self());
  for (const NodeId node : asked)
    out.erase(node);
  return out;
}

}  // namespace

Result<store::OpenTransactions> TransactionRequests::on(store::ListTransactions& /*request*/,
                                                        const store::Call& call) {
  // The list covers the transactions of all users.
  DRUMLIN_TRY(auth::authorize(call.access, {}));
  store::OpenTransactions out = transactions_.open();
  const Instant until = std::min(call.deadline, after(runtime_.clock(), kAnswerOfOthers));
  const std::vector<NodeId> asked = nodes_.peers();
  for (auto& [node, theirs] : nodes_.call_all(asked, GetOpenTransactions{}, until)) {
    if (!theirs.ok()) {
      out.silent.push_back({node.value(), theirs.status().message()});
      continue;
    }
    append(out.transactions, std::move(theirs->transactions));
    append(out.waits, std::move(theirs->waits));
  }
  for (const NodeId node : unknown_members(nodes_, asked, until))
    out.silent.push_back({node.value(), "this node does not know it as a member: ask again"});
  DRUMLIN_TRY(name_buckets(out.waits, call));
  return out;
}

// A lock has only the incarnation of its bucket. Lists buckets until all names are found.
Status TransactionRequests::name_buckets(std::vector<store::AwaitedLock>& waits,
                                         const store::Call& call) {
  const auto is_nameless = [](const store::AwaitedLock& wait) {
    return wait.incarnation != 0 && wait.bucket.empty();
  };
  for (const bool namespaces : {true, false}) {
    store::ListBuckets page;
    page.limit = kBucketsAtOnce;
    page.namespaces = namespaces;
    if (namespaces) page.prefix = shard::kNamespaceMark;
    for (bool more = true; more && std::any_of(waits.begin(), waits.end(), is_nameless);) {
      DRUMLIN_ASSIGN(const store::BucketListing found, buckets_.list(page, call));
      for (const shard::BucketRecord& bucket : found.buckets) {
        for (store::AwaitedLock& wait : waits) {
          if (wait.incarnation == bucket.incarnation) wait.bucket = bucket.name;
        }
      }
      more = found.truncated;
      if (more) page.after = found.buckets.back().name;
    }
  }
  return {};
}

}  // namespace drumlin::router
