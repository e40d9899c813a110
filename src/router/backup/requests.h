// BackupRequests: handles BackupStep, which carries the requests of backups and restores
// (backup/protocol.h). Between two requests, the node keeps only pins.
#pragma once

#include "router/origin.h"
#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::router {

class BackupReads;
class Buckets;
class BodyPins;
class BodyReader;
class ChunkClient;
class Consumers;
class Encryptor;
class FeatureLevels;
class RestoreDrafts;
class ShardClient;
class ShortCuts;

struct BackupRequests {
  Result<Blob> on(store::BackupStep& request, const store::Call& call) const;

  Runtime& runtime;
  Origin origin;
  ShardClient& shards;
  ChunkClient& chunks;
  BodyReader& bodies;
  Buckets& buckets;
  Consumers& consumers;
  Encryptor& encryptor;
  const FeatureLevels& levels;
  store::Store& store;
  ShortCuts& cuts;
  BodyPins& pins;
  BackupReads& reads;
  RestoreDrafts& drafts;
};

}  // namespace drumlin::router
