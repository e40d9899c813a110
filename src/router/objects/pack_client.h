// PackClient: writes and reads packs for this node's replicas (replica/packs/pack_transport.h).
#pragma once

#include "replica/packs/pack_transport.h"
#include "router/origin.h"

namespace drumlin::router {

class BodyPins;
class ChunkClient;
class ShardClient;

class PackClient final : public replica::PackTransport {
 public:
  // All references must outlive it.
  PackClient(Origin origin, ShardClient& shards, ChunkClient& chunks, BodyPins& pins)
      : origin_(origin), shards_(shards), chunks_(chunks), pins_(pins) {}

  Result<std::unique_ptr<Upload>> begin(uint32_t shard, Instant deadline) override;
  Result<Blob> read(const replica::ReadChunk& wanted, Instant deadline) override;

 private:
  const Origin origin_;
  ShardClient& shards_;
  ChunkClient& chunks_;
  BodyPins& pins_;
};

}  // namespace drumlin::router
