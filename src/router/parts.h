// The parts of the router. Internal to the room.
#pragma once

#include "router/backup/backup_reads.h"
#include "router/backup/requests.h"
#include "router/backup/restore_drafts.h"
#include "router/body_budget.h"
#include "router/bucket_access.h"
#include "router/buckets/key_uses.h"
#include "router/buckets/requests.h"
#include "router/buckets/users.h"
#include "router/changes/consumers.h"
#include "router/changes/feeds.h"
#include "router/changes/handlers.h"
#include "router/changes/indexes.h"
#include "router/cut/short_cut.h"
#include "router/feature_levels.h"
#include "router/frontends.h"
#include "router/objects/body_reader.h"
#include "router/objects/encryptor.h"
#include "router/objects/expiry.h"
#include "router/objects/large.h"
#include "router/objects/listing.h"
#include "router/objects/pack_client.h"
#include "router/objects/requests.h"
#include "router/router.h"
#include "router/site_gate.h"
#include "router/txn/requests.h"
#include "router/txn/transactions.h"

namespace drumlin::router {

struct Router::Parts {
  Parts(store::Store& store, Runtime& node_runtime, observe::Observer node_observer, Origin self,
        const placement::ShardTable& table, replica::LocalReplicas& replicas, rpc::Nodes& nodes,
        const Settings& settings);

  // Passes the request through the site's gate to its handler.
  template <typename Request>
  Result<typename Request::Answer> on(Request& request, const store::Call& call);

  Runtime& runtime;
  const observe::Observer observer;
  const Origin origin;
  replica::LocalReplicas& local;
  const FeatureLevels levels;
  ShardClient shards;
  ShortCuts cuts;
  SiteGate site;
  Transactions transactions;
  ChunkClient chunks;
  RemoteRequests remote_requests;  // a handler
  BodyReader bodies;
  BodyPins pins;
  PackClient packs{origin, shards, chunks, pins};
  BackupReads backup_reads;
  RestoreDrafts restore_drafts;
  Buckets buckets;
  Users users;
  Quotas quotas;
  Encryptor encryptor;
  Expiry expiry;
  Feeds feeds;
  Backlogs backlogs;
  Consumers consumers;
  Indexes indexes;
  BodyBudget body_bytes;
  Cancellation stopping;
  BucketAccess access;

  // The handlers. Exactly one has an on() for each type of store::Request. It may move strings out
  // of the request.
  ObjectRequests object_requests;
  LargeRequests large_requests;
  ListRequests list_requests;
  BucketRequests bucket_requests;
  TransactionRequests transaction_requests;
  ChangeRequests change_requests;
  BackupRequests backup_requests;
  FrontendRequests frontend_requests;
  KeyUses key_uses;
};

}  // namespace drumlin::router
