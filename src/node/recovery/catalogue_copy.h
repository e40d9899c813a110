// CatalogueCopy: this node's copy of the catalogue (shard/recovery/catalogue.h), in the file
// `catalogue`, with the cluster's own key for encryption. Each is used only if its shard loses its
// majority for good: see shard_recovery.h.
//
// The node asks the leader of shard 0 at intervals, and gets the whole catalogue if its digest has
// changed. The interval grows with the size of catalogue and cluster, so that the leader's work is
// bounded. Three founders keep no copies, as each of them has a replica.
#pragma once

#include <optional>
#include <string>

#include "membership/local_registry.h"
#include "node/node.h"
#include "replica/replica_set.h"
#include "shard/recovery/catalogue.h"

namespace drumlin::router {
class Router;
}  // namespace drumlin::router

namespace drumlin::node {

// To the leader of shard 0. The answer is the encoded catalogue, without its lists if the asker has
// them.
struct GetCatalogue {
  static constexpr rpc::Kind kKind{.number = 52,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = std::string;
  uint64_t digest = 0;  // of the asker's copy
  void fields(auto& a) { a(digest); }
};

class CatalogueCopy {
 public:
  struct Parts : LocalNode {
    const membership::LocalRegistry& registry;
    replica::Services& services;
    replica::ReplicaSet& replicas;
    router::Router& router;
  };
  explicit CatalogueCopy(const Parts& parts);

  // Reads the file. Yields.
  void load();
  // Keeps the copy up to date until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  // Nothing: this node has none. The content changes at any wait.
  const std::optional<shard::Catalogue>& get() const { return copy_; }
  // Why the file cannot be brought up to date although shard 0 answers. Empty: it can.
  const std::string& why_outdated() const { return why_outdated_; }

 private:
  Result<std::string> answer(const GetCatalogue& request);
  Duration interval(size_t bytes) const;
  Status fetch(NodeId from);
  void fetch_own_key();
  Status store();

  const Parts parts_;
  std::optional<shard::Catalogue> copy_;
  size_t copy_bytes_ = 0;
  bool stored_ = true;
  std::string why_outdated_;

  // What this node sends as the leader of shard 0.
  Mutex reading_;
  shard::Catalogue offered_;  // without its lists
  std::string offered_bytes_;
  Instant offered_until_{};
};

}  // namespace drumlin::node
