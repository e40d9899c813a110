// Monitor: gathers the facts of a running node. All calls run on the first reactor.
#pragma once

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "audit/log.h"
#include "membership/peer_disks.h"
#include "node/configured_files.h"
#include "node/data_directory.h"
#include "node/health/condition.h"
#include "node/recovery/catalogue_copy.h"
#include "node/recovery/completeness.h"
#include "node/secrets/rotation.h"
#include "remote/remotes.h"
#include "router/router.h"
#include "site/site.h"

namespace drumlin::node::health {

struct Facts;

inline constexpr Duration kStartPollInterval = 20ms;  // of those that wait for the node to start

class Monitor {
 public:
  struct Parts : LocalNode {
    Hooks& hooks;
    const ConfiguredFiles& configured;
    const DataDirectory& data;
    const membership::LocalRegistry& registry;
    const membership::PeerDisks& peer_disks;
    const membership::Agreement& agreement;
    const replica::Services& services;
    replica::ReplicaSet& replicas;
    router::Router& router;
    const CatalogueCopy& catalogue_copy;
    const Completeness& completeness;
    const Rotation& rotation;
    const remote::Remotes& remotes;
    const audit::Log* audit;                  // may be null
    const std::unique_ptr<site::Site>& site;  // null until the node serves
  };
  explicit Monitor(const Parts& parts) : parts_(parts) {}

  // Watches what takes time to know, until `stop`, in a fiber of its own: for how long peers are
  // away, and whether shard 0 has a leader if this node has no replica of it. Calls `watched`
  // after each round.
  void run(Cancellation& stop, const std::function<void()>& watched);
  // Looks for trust policies that earlier releases have accepted, and this one would refuse. In a
  // fiber of its own, until `stop`.
  void watch_roles(Cancellation& stop);
  // The same for buckets with too few partitions, and for backups that have not run.
  void watch_buckets(Cancellation& stop);
  // Runs Hooks::prepare once the node can serve, and then Hooks::ready, unless the node stops. In a
  // fiber of its own.
  void become_ready();

  // Brings remotes() up to date if its last survey is missing or incomplete. Returns whether it
  // then covers all that this site sends. Yields.
  bool complete_remotes() const;

  // These do not yield.
  Facts facts() const;
  Conditions conditions() const;
  const shard::SiteView& site() const;
  const store::RemoteListing& remotes() const { return parts_.remotes.known(); }

 private:
  bool is_away(NodeId node) const;
  bool ask_catalogue();
  void count_dropped_log_lines();
  void add_replicas(Facts& out) const;
  void add_peers(Facts& out) const;
  void add_storage(Facts& out) const;
  void add_services(Facts& out) const;

  const Parts parts_;
  std::map<NodeId, Instant> connected_at_;  // when each peer was last seen connected
  NodeId catalogue_leader_;
  std::optional<Instant> catalogue_answered_at_;
  bool catalogue_answers_ = false;
  std::string setup_error_;
  std::vector<std::string> open_roles_;
  std::vector<store::NarrowBucket> narrow_buckets_;
  Duration backup_lag_{};
};

}  // namespace drumlin::node::health
