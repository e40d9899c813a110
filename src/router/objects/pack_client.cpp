#include "router/objects/pack_client.h"

#include <utility>

#include "router/objects/body_pins.h"
#include "router/objects/chunk_client.h"
#include "router/shard_client.h"

namespace drumlin::router {
namespace {

class PackUpload final : public replica::PackTransport::Upload {
 public:
  PackUpload(ShardClient& shards, ChunkClient& chunks, uint32_t shard, uint64_t number,
             store::Pin pin)
      : shards_(shards), chunks_(chunks), shard_(shard), number_(number), pin_(std::move(pin)) {}

  uint64_t number() const override { return number_; }
  Status store(const replica::StoreChunk& chunk, Instant deadline) override {
    return chunks_.store(spread_, shards_.leader(shard_), chunk, deadline);
  }
  Status finish(const shard::LargeBody& body, Instant deadline) override {
    return chunks_.finish(spread_, shards_.leader(shard_), shard_, body, deadline);
  }
  void drop(Instant deadline) override {
    shards_.write(shard_, shard::command_of(shard::DropBody{number_}), deadline).status().ignore();
  }

 private:
  ShardClient& shards_;
  ChunkClient& chunks_;
  const uint32_t shard_;
  const uint64_t number_;
  const store::Pin pin_;
  const std::shared_ptr<QuorumWriter::Body> spread_ = std::make_shared<QuorumWriter::Body>();
};

}  // namespace

Result<std::unique_ptr<PackClient::Upload>> PackClient::begin(uint32_t shard, Instant deadline) {
  const BodyPins::Lookup lookup = pins_.begin_lookup(shard);
  const shard::BeginPack begin{origin_.node.value(), origin_.boot};
  DRUMLIN_ASSIGN(const shard::Reply begun,
                 shards_.write(shard, shard::command_of(begin), deadline));
  if (begun.code != Code::kOk) return Status(Code::kUnavailable, "the shard takes no pack now");
  return std::unique_ptr<Upload>(std::make_unique<PackUpload>(
      shards_, chunks_, shard, begun.version, pins_.pin_draft(lookup, begun.version)));
}

Result<Blob> PackClient::read(const replica::ReadChunk& wanted, Instant deadline) {
  return chunks_.read(shards_.leader(wanted.id.shard), wanted, deadline);
}

}  // namespace drumlin::router
