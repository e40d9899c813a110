// Admin: answers the requests of api/admin/node.h, which documents them. Each subject has a struct
// with an on() for its requests, and a file of its own.
#pragma once

#include <string>

#include "node/admin/costs.h"
#include "node/admin/history.h"
#include "node/admin/node_details.h"
#include "node/admin/recent_events.h"
#include "node/admin/shard_log.h"
#include "node/admin/slow_requests.h"
#include "node/health/doctor.h"
#include "node/health/gauges.h"
#include "node/recovery/replacement.h"
#include "remote/remotes.h"
#include "site/site.h"

namespace drumlin::node {

struct ClusterAdmin : LocalNode {
  Result<schema::Cluster> on(const api::GetCluster& request) const;
  Result<schema::Cluster> on(const api::ChangeCluster& request) const;
  Result<schema::JoinToken> on(const api::CreateToken& request) const;

  membership::RegistryUpdater& registry;
  membership::Reports& reports;
  const replica::ReplicaSet& replicas;
  const health::Monitor& monitor;
  Costs costs;
  Machine* machine;  // may be null
};

struct CodingAdmin : LocalNode {
  Result<schema::Coding> on(const api::GetCoding& request) const;
  Result<schema::Coding> on(const api::ChangeCoding& request) const;
  Result<schema::Packing> on(const api::GetPacking& request) const;
  Result<schema::Packing> on(const api::ChangePacking& request) const;

  membership::RegistryUpdater& registry;
  membership::Reports& reports;
  const health::Monitor& monitor;
  Costs costs;
};

struct DriveAdmin : LocalNode {
  Result<schema::DriveList> on(const api::GetDrives& request) const;
  Result<schema::DriveList> on(const api::ChangeDrive& request) const;

  const DataDirectory& data;
  replica::ReplicaSet& replicas;
  membership::Reports& reports;
  const health::Monitor& monitor;
  Costs costs;
};

struct StorageAdmin : LocalNode {
  Result<schema::Verification> on(const api::Verify& request) const;
  Result<schema::Verification> on(const api::GetVerified& request) const;
  Result<schema::SegmentReport> on(const api::GetSegments& request) const;
  Result<schema::SegmentReport> on(const api::CompactSegments& request) const;
  Result<schema::Migrations> on(const api::GetMigrations& request) const;

  const Storage& storage;
  replica::ReplicaSet& replicas;
  const Completeness& completeness;
  membership::RegistryUpdater& registry;
};

struct RecoveryAdmin {
  Result<schema::AcceptedLoss> on(const api::AcceptLoss& request) const;
  Result<schema::Replacement> on(const api::ReplaceDisks& request) const;
  Result<schema::Copies> on(const api::GetCopies& request) const;

  const membership::LocalRegistry& registry;
  membership::Reports& reports;
  Replacement& replacement;
  ShardRecovery& recovery;
  Machine* machine;  // may be null
  Runtime& runtime;
};

struct EventAdmin {
  Result<schema::UndeliveredPage> on(const api::Undelivered& request) const;
  Result<schema::UnusedObjects> on(const api::ListUnusedObjects& request) const;
  Result<schema::AuditVerification> on(const api::VerifyAudit& request) const;

  const Config& config;
  remote::Remotes& remotes;
  audit::Log* audit;  // may be null
};

struct SiteAdmin {
  Result<schema::Site> on(const api::GetSite& request) const;
  Result<schema::Site> on(const api::FollowSite& request) const;
  Result<schema::Site> on(const api::ChangeSite& request) const;
  Result<schema::LostChanges> on(const api::ListLostChanges& request) const;
  Result<api::AnswerOtherSite::Answer> on(const api::AnswerOtherSite& request) const;

  site::Site& site;
};

// NOLINTNEXTLINE(cppcoreguidelines-pro-type-member-init): an aggregate of references
struct Admin {
  // On the first reactor. May yield.
  Result<std::any> answer(const api::NodeRequest& request);

  const StatusPage& status;
  health::Doctor& doctor;
  Gauges& gauges;
  const History& history;
  const RecentEvents& recent_events;
  const NodeDetails& details;
  const ShardLogs& shard_logs;
  ClusterAdmin cluster;
  CodingAdmin coding;
  DriveAdmin drives;
  StorageAdmin storage;
  RecoveryAdmin recovery;
  EventAdmin events;
  const SlowRequests& slow_requests;
  SiteAdmin sites;
};

}  // namespace drumlin::node
