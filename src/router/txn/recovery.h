// TransactionRecovery: resolves transactions whose coordinator has failed (txn/resolver.h).
//
// Every node scans the shards that it leads. If a transaction has been open there for too long, the
// node presumes that its coordinator has failed, and asks the anchor for the outcome. The anchor
// aborts the transaction unless it has decided, or the transaction is staged.
#pragma once

#include <compare>
#include <cstdint>
#include <map>
#include <optional>
#include <set>

#include "observe/observer.h"
#include "replica/local_replicas.h"
#include "router/shard_client.h"
#include "store/open_transactions.h"
#include "txn/resolver.h"

namespace drumlin::router {

class TransactionRecovery {
 public:
  // How long a transaction may stay open. The longer timeout allows for a busy cluster, and applies
  // while the coordinator's node stays connected.
  static constexpr Duration kTimeout = 3s;
  static constexpr Duration kTimeoutAfterDisconnect = 500ms;

  // All references must outlive it.
  TransactionRecovery(Runtime& runtime, observe::Observer observer, ShardClient& shards,
                      replica::LocalReplicas& local)
      : runtime_(runtime),
        observer_(observer),
        shards_(shards),
        local_(local),
        resolved_(observer.metrics.counter(
            "drumlin_transactions_resolved_total",
            "Transactions that this node has ended in place of their coordinator")) {}

  // Call it several times per kTimeoutAfterDisconnect. Does not yield.
  void scan();
  // The open transactions and lock waits in the shards that this node leads.
  store::OpenTransactions open() const;

 private:
  struct Open {
    uint32_t shard = 0;
    txn::TransactionId id;
    bool decided = false;
    auto operator<=>(const Open&) const = default;
  };
  void resolve(uint32_t shard, shard::Locks::Open open);
  // Collects the entries that have prepared the transaction in `open.prepared`.
  std::optional<txn::Sends> ask(txn::Resolver& resolver, const txn::Send& step,
                                shard::Locks::Open& open);

  Runtime& runtime_;
  observe::Observer observer_;
  ShardClient& shards_;
  replica::LocalReplicas& local_;
  struct Seen {
    Instant since;
    bool lost = false;  // the connection to the coordinator's node, at least once
  };
  std::map<Open, Seen> seen_;
  std::set<Open> resolving_;
  observe::Counter& resolved_;
};

}  // namespace drumlin::router
