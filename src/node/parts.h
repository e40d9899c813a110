// The parts of a running node, in the order in which they are built. Public for checkers and tests;
// all other code uses node.h.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "api/admin/node.h"
#include "audit/log.h"
#include "bodies/kv/kv_body_store.h"
#include "drives/body_files.h"
#include "encryption/api/ring.h"
#include "encryption/transit/client.h"
#include "node/agreement.h"
#include "node/frontends.h"
#include "node/gauges.h"
#include "node/health/bundle.h"
#include "node/health/doctor.h"
#include "node/health/monitor.h"
#include "node/identity.h"
#include "node/membership/address_book.h"
#include "node/membership/controller.h"
#include "node/membership/local_registry.h"
#include "node/membership/reports.h"
#include "node/node.h"
#include "node/peer_set.h"
#include "node/recovery/catalogue_copy.h"
#include "node/recovery/completeness.h"
#include "node/recovery/peer_disks.h"
#include "node/recovery/replacement.h"
#include "node/recovery/shard_recovery.h"
#include "node/secrets/rotation.h"
#include "node/storage.h"
#include "node/tls_identity.h"
#include "node/views/history.h"
#include "node/views/usage_gauges.h"
#include "notify/webhooks.h"
#include "placement/planner.h"
#include "replica/replica_set.h"
#include "router/router.h"
#include "rpc/peer.h"
#include "rpc/server.h"
#include "tls/context.h"
#include "wal/hardstate.h"
#include "wal/superblock.h"
#include "wal/wal.h"

namespace drumlin::node {

struct Node::Parts {
  // `config`: `given`, completed by what the disk or a join says (membership/enrollment.h).
  Parts(Runtime& runtime, Config given, Config config, Hooks hooks);
  ~Parts();

  Status run(Cancellation& stop);
  Status bind(Cancellation& stop);
  Status read_files();
  Status read_ring();
  Status open_key_server();
  Status read_webhooks();
  Result<std::shared_ptr<const tls::Context>> read_webhook_issuers();
  Status bind_to(const std::string& address);
  Status find_cluster(Cancellation& stop);
  Status open_disk(Cancellation& stop);
  // As replica::has_last_copy().
  bool has_last_copy() const {
    return registry->has_sole_copies() || (superblock != nullptr && superblock->get().others_lack);
  }
  void await_copies();
  Status open_kv(bool set_aside);
  Status open_or_rebuild_kv();
  void adopt_from_quarantine();
  Status note_damaged_kv();
  Status open_log(const InitialDisk& found, const replica::ReplicaSet::Voters& voters,
                  replica::RecoveredLogs& logs, Cancellation& stop);
  Status note_torn_end(const wal::Hole& hole, const replica::ReplicaSet::Voters& voters);
  Status note_lost_end(const replica::ReplicaSet::Voters& voters);
  Result<replica::RecoveredLogs> known_logs(const replica::ReplicaSet::Voters& voters);
  Status open_drives();
  void build_services(const InitialDisk& found);
  void register_handlers();
  // Passes config.members to the parts that talk to other nodes. Does not yield.
  void set_peers();
  // As rpc::Encrypt.
  std::unique_ptr<Stream> encrypt(Runtime& reactor, std::unique_ptr<Stream> below, std::string key,
                                  bool accepting);
  void start();
  // The fibers of the parts in node/membership and node/recovery.
  void start_membership();
  void admit_if_due();
  void take_part();
  void join();
  void not_wanted(const Status& why);
  Status stop_in_order();

  // answers.cpp
  Status no_segments() const;
  Result<std::string> answer(const api::GetReady& request);
  Result<std::string> answer(const api::GetHealth& request);
  Result<std::string> answer(const api::CanStop& request);
  Result<std::string> answer(const api::GetMetrics& request);
  Result<std::string> answer(const api::GetStatus& request);
  Result<std::string> answer(const api::AcceptLoss& request);
  Result<std::string> answer(const api::Verify& request);
  Result<std::string> answer(const api::GetVerified& request);
  Result<std::string> answer(const api::GetSegments& request);
  Result<std::string> answer(const api::CompactSegments& request);
  Result<std::string> answer(const api::ReplaceDisks& request);
  Result<std::string> answer(const api::GetCopies& request);
  Result<std::string> answer(const api::GetMigrations& request);
  Result<std::string> answer(const api::Undelivered& request);
  Result<std::string> answer(const api::GetHistory& request);
  Result<std::string> answer(const api::GetShardLog& request);
  Result<std::string> answer(const api::VerifyAudit& request);
  // membership/cluster_answers.cpp
  Result<std::string> answer(const api::GetCluster& request);
  Result<std::string> answer(const api::ChangeCluster& request);
  Result<std::string> answer(const api::CreateToken& request);
  // capacity_answers.cpp
  Result<std::string> answer(const api::GetDrives& request);
  Result<std::string> answer(const api::ChangeDrive& request);
  Result<std::string> answer(const api::GetCoding& request);
  Result<std::string> answer(const api::ChangeCoding& request);

  Runtime& runtime;
  const Config given;
  Config config;  // `members` change with the registry
  Hooks hooks;
  health::RecentLog recent_log;
  observe::Log log;
  observe::Metrics metrics;
  observe::Observer observer;
  mutable rpc::Nodes nodes{runtime, config.id};
  std::unique_ptr<LocalRegistry> registry;
  std::shared_ptr<const tls::Context> peer_tls;  // made at its first use
  // The same for the other reactors. Each uses only its own element.
  std::vector<std::weak_ptr<const tls::Context>> other_peer_tls{runtime.other_reactors().size()};

  std::unique_ptr<TlsIdentity> tls;  // null: plain HTTP
  std::unique_ptr<Listener> s3_listener;
  std::unique_ptr<Listener> api_listener;
  std::unique_ptr<Listener> peer_listener;

  std::unique_ptr<wal::HardStateStore> hard_states;
  std::unique_ptr<kv::Kv> kv;
  std::shared_ptr<bodies::SegmentValues> segments;  // null with another engine
  std::shared_ptr<bodies::Values> values;           // as Storage's
  std::shared_ptr<salvage::Quarantine> quarantine;
  bodies::KvBodyStore bodies;
  std::unique_ptr<wal::Wal> wal;
  std::unique_ptr<wal::SuperblockStore> superblock;
  std::unique_ptr<drives::DriveSet> drives;  // both are null if the kv is in memory
  std::unique_ptr<drives::BodyFiles> files;

  rpc::Identity identity;
  BufferPool frame_buffers;
  std::unique_ptr<PeerDisks> peer_disks;
  PeerSet peers;
  std::unique_ptr<replica::Services> services;
  std::unique_ptr<replica::ReplicaSet> replicas;
  std::unique_ptr<Replacement> replacement;
  ShardRecovery recovery{*this};
  CatalogueCopy catalogue_copy{*this};
  AddressBook address_book{*this};
  std::unique_ptr<Agreement> agreement;
  Rotation rotation{*this};
  std::unique_ptr<Completeness> completeness;
  std::unique_ptr<Reports> reports;
  std::unique_ptr<Controller> controller;
  std::unique_ptr<rpc::Server> peer_server;
  encryption::Ring ring;                        // of the configuration
  std::unique_ptr<transit::Client> key_server;  // null: none is configured
  std::unique_ptr<router::Router> router;
  notify::WebhookSettings webhook_settings;
  std::unique_ptr<notify::Webhooks> webhooks;
  std::unique_ptr<Gauges> gauges;
  UsageGauges usage_gauges{*this};
  History history{*this};
  health::Monitor monitor{*this};
  health::Doctor doctor{*this};
  std::unique_ptr<audit::Log> audit;  // null: none is configured
  std::unique_ptr<Frontends> fronts;

  Cancellation failed;  // cancelled when this node must stop; `fatal` has the reason
  Status fatal;
  bool stopping = false;  // in order; it still answers its peers for some seconds
  // Set when our disk replaces a lost one, and the node must start again.
  std::optional<LostDiskBounds> lost_disk;
  // Set by find_cluster(): the node must start again with this configuration.
  std::optional<Config> joined;
};

// Waits until all other fibers of the calling fiber's reactor have ended, because they use parts.
void await_fibers(Runtime& runtime, const observe::Log& log);

}  // namespace drumlin::node
