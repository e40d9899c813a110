// Asks a node for the open transactions of the shards that it leads.
#pragma once

#include "rpc/kind.h"
#include "shard/txn/codec.h"
#include "store/open_transactions.h"

namespace drumlin::store {

void fields(auto& a, OpenTransaction& v) {
  a.nested([&](auto& in) { in(v.id, v.shard, v.decided, v.others, v.keys, v.age); });
}
void fields(auto& a, AwaitedLock& v) {
  a.nested([&](auto& in) {
    in(v.shard, v.incarnation, v.key, v.prefix, v.holders, v.requests, v.longest);
  });
}
void fields(auto& a, OpenTransactions& v) {
  a(v.transactions, v.waits);
}

}  // namespace drumlin::store

namespace drumlin::router {

struct GetOpenTransactions {
  static constexpr rpc::Kind kKind{.number = 17,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = store::OpenTransactions;
};

struct PeerList {
  std::vector<NodeId> nodes;
  void fields(auto& a) { a(nodes); }
};
// A node that was away may not know yet who has joined meanwhile.
struct GetPeers {
  static constexpr rpc::Kind kKind{.number = 91,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = PeerList;
};

}  // namespace drumlin::router
