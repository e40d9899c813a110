// Router: the store of one node, as its fronts see it. Any node accepts any request: the router
// determines the shard, and the shard client finds its leader.
//
// This class only owns the parts (router/parts.h), and passes each request to the one that has an
// on() for its type.
#pragma once

#include <memory>

#include "observe/observer.h"
#include "router/origin.h"
#include "router/settings.h"
#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::placement {
struct ShardTable;
}
namespace drumlin::replica {
class LocalReplicas;
class PackTransport;
}  // namespace drumlin::replica
namespace drumlin::rpc {
class Nodes;
}

namespace drumlin::router {

class Backlogs;
class BodyPins;
class BodyReader;
class Buckets;
class ChunkClient;
class RemoteService;
class ShardClient;
class ShortCuts;
class SiteGate;

class Router : public store::Store {
 public:
  // All references must outlive it. The table changes in place.
  Router(Runtime& runtime, observe::Observer observer, Origin origin,
         const placement::ShardTable& table, replica::LocalReplicas& local, rpc::Nodes& nodes,
         const Settings& settings = {});
  ~Router() override;

  // Starts the background fibers: for interrupted bucket changes, lifecycle rules, consumers and
  // indexes, and the recovery of transactions.
  void start();
  void stop();
  // For the node's own requests to shards.
  ShardClient& shards();
  Buckets& buckets();
  Backlogs& backlogs();
  ChunkClient& chunks();
  BodyPins& pins();
  replica::PackTransport& packs();
  BodyReader& bodies();
  ShortCuts& cuts();
  SiteGate& site();
  // As FeatureLevels::require().
  Status require_level(uint32_t level) const;
  // `remotes` must outlive the router's fibers.
  void attach(RemoteService& remotes);
  // The cluster's own key for encryption, if this node has read it: a recovery can put it back.
  std::string own_key_in_memory() const;
  // As replica::Services::on_news.
  void on_news(uint32_t shard);

  // Memory that requests have taken for bodies and listings.
  size_t body_bytes_in_use() const;
  // Large bodies that clients of this node are writing.
  size_t open_drafts() const;
  // Parts of large bodies that are still being sent to slow replicas.
  uint64_t chunk_bytes_behind() const;

  void tell(const store::Notice& notice) override;

 protected:
  Result<store::Answer> answer_to(store::Request request, const store::Call& call) override;

 private:
  friend class RemoteStore;
  struct Parts;

  void sweep_loop();
  void maintenance_loop();

  const std::unique_ptr<Parts> parts_;
};

}  // namespace drumlin::router
