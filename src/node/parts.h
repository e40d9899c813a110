// The parts of a running node, in the order in which they are built. Only its start and stop
// (node.cpp, admission.cpp), the simulator's checkers and tests include this file. Each part names
// the others that it uses.
#pragma once

#include <memory>
#include <optional>

#include "audit/log.h"
#include "membership/address_book.h"
#include "membership/cluster_state.h"
#include "membership/controller.h"
#include "membership/join.h"
#include "node/admin/admin.h"
#include "node/frontends.h"
#include "node/health/unreadable_objects.h"
#include "node/peer_set.h"
#include "node/port_keeper.h"
#include "node/secrets/rotation.h"
#include "remote/remotes.h"
#include "router/router.h"

namespace drumlin::node {

struct Node::Parts {
  // `config`: `given`, completed by what the disk or a join says (membership/enrollment.h).
  Parts(Runtime& runtime, Config given, Config config, Hooks hooks);
  ~Parts();

  Status run(Cancellation& stop);

  Runtime& runtime;
  const Config given;
  Config config;  // `members` change with the registry
  Hooks hooks;
  health::RecentLog recent_log;
  observe::Log log;
  observe::Metrics metrics;
  observe::Observer observer;
  const rpc::Encrypt encrypt;
  rpc::Identity identity;
  rpc::Nodes nodes{runtime, config.id};
  Cancellation failed;  // cancelled when this node must stop; `fatal` has the reason
  const LocalNode self{runtime, observer, given, config, identity, nodes, failed};

  ConfiguredFiles configured;
  Listeners listeners;
  std::optional<PortKeeper> ports;
  std::unique_ptr<membership::LocalRegistry> registry;
  std::unique_ptr<DataDirectory> data;

  BufferPool frame_buffers;
  std::unique_ptr<membership::PeerDisks> peer_disks;
  PeerSet peers;
  std::unique_ptr<membership::Agreement> agreement;
  std::unique_ptr<membership::ClusterState> cluster;
  std::unique_ptr<replica::Services> services;
  std::unique_ptr<replica::ReplicaSet> replicas;
  std::unique_ptr<rpc::Server> peer_server;
  std::unique_ptr<router::Router> router;
  std::unique_ptr<remote::Remotes> remotes;

  std::unique_ptr<membership::RegistryUpdater> updater;
  std::unique_ptr<membership::DiskExchange> disk_exchange;
  std::unique_ptr<membership::AddressBook> address_book;
  std::unique_ptr<membership::Reports> reports;
  std::unique_ptr<membership::Controller> controller;
  std::unique_ptr<CatalogueCopy> catalogue_copy;
  std::unique_ptr<ShardRecovery> recovery;
  std::unique_ptr<DiskViews> disk_views;
  std::unique_ptr<OlderReplacement> older_replacement;
  std::unique_ptr<Replacement> replacement;
  std::unique_ptr<Completeness> completeness;
  std::unique_ptr<Rotation> rotation;

  std::unique_ptr<audit::Log> audit;  // null: none is configured
  std::unique_ptr<health::Monitor> monitor;
  std::unique_ptr<StatusPage> status;
  std::unique_ptr<health::Doctor> doctor;
  std::unique_ptr<History> history;
  std::unique_ptr<RecentEvents> recent_events;
  std::unique_ptr<NodeDetails> details;
  std::unique_ptr<ShardLogs> shard_logs;
  std::unique_ptr<tracing::Tracer> tracer;
  std::unique_ptr<SlowRequests> slow_requests;
  std::unique_ptr<health::UnreadableObjects> unreadable;
  std::unique_ptr<site::Site> site;
  std::unique_ptr<Gauges> gauges;
  std::unique_ptr<Admin> admin;
  std::unique_ptr<Frontends> fronts;

  // Set when our disk replaces a lost one, and the node must start again.
  std::optional<LostDiskBounds> lost_disk;
  // Set by find_cluster(): the node must start again with this configuration.
  std::optional<membership::Joined> joined;
  // Of the join before this start.
  membership::KnownDisks granted_disks;

 private:
  // `uses`: the members of Part::Parts.
  template <typename Part, typename... Uses>
  void build(std::unique_ptr<Part>& part, Uses&&... uses) {
    part = std::make_unique<Part>(typename Part::Parts{self, std::forward<Uses>(uses)...});
  }
  Status open(Cancellation& stop);
  void build_identity();
  void build_replicas(const InitialDisk& found, replica::Voters voters);
  void build_membership();
  void build_views();
  void start();
  void store_enrollment(const membership::Enrollment& next);
  void registry_changed();
  // After the registry or the address book has changed. Neither yields.
  void update_members();
  void set_peers();
  void not_wanted(const Status& why);
  Status stop_in_order();

  // admission.cpp
  Status find_cluster(Cancellation& stop);
  void start_membership();
  void admit_if_due();
  void take_part();
  void join();
  void restart_on_new_disk(LostDiskBounds bounds);
  void await_copies();

  Status fatal;
  bool stopping = false;  // in order; it still answers its peers for some seconds
};

}  // namespace drumlin::node
