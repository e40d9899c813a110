// LargeRequests: handles the requests of store/uploads.h that write and read large bodies and
// multipart uploads. It owns the drafts that the clients of this node are writing.
#pragma once

#include <map>
#include <memory>
#include <string>

#include "router/bucket_access.h"
#include "router/objects/chunk_client.h"
#include "store/uploads.h"

namespace drumlin::router {

class BodyPins;
class BodyReader;
class Encryptor;
class Expiry;

// State of a draft that a front writes. Shared with the calls in progress for it.
struct OpenDraft {
  std::string label;         // see kv::Batch
  uint64_t incarnation = 0;  // of the bucket in which it was begun
  shard::LargeBody body;
  store::Pin pin;
  std::shared_ptr<QuorumWriter::Body> replication = std::make_shared<QuorumWriter::Body>();
  std::string data_key;  // empty: it is not encrypted
  std::string seal;
  uint64_t sealed_as = 0;  // as in shard::ObjectPart
  bool used = false;       // an object or a part owns it
};

class LargeRequests {
 public:
  // All references must outlive it.
  LargeRequests(Runtime& runtime, Origin origin, BucketAccess& access, ShardClient& shards,
                ChunkClient& chunks, BodyReader& bodies, BodyPins& pins,
                replica::LocalReplicas& local, Encryptor& encryptor, Expiry& expiry,
                uint32_t chunk_bytes, Cancellation& stopping)
      : runtime_(runtime),
        origin_(origin),
        access_(access),
        shards_(shards),
        chunks_(chunks),
        bodies_(bodies),
        pins_(pins),
        local_(local),
        encryptor_(encryptor),
        expiry_(expiry),
        chunk_bytes_(chunk_bytes),
        stopping_(stopping) {}

  Result<store::BegunBody> on(store::BeginBody& request, const store::Call& call);
  Result<store::Done> on(store::StoreChunk& request, const store::Call& call);
  Result<store::Done> on(store::FinishBody& request, const store::Call& call);
  Result<Blob> on(store::ReadBody& request, const store::Call& call);
  Result<Blob> on(store::ReadCached& request, const store::Call& call);
  Result<store::Written> on(store::PutLarge& request, const store::Call& call);
  Result<store::Written> on(store::ReplaceMetadata& request, const store::Call& call);
  Result<store::BegunUpload> on(store::BeginUpload& request, const store::Call& call);
  Result<store::Written> on(store::PutPart& request, const store::Call& call);
  Result<store::Written> on(store::Append& request, const store::Call& call);
  Result<store::Written> on(store::CompleteUpload& request, const store::Call& call);
  Result<store::Written> on(store::AbortUpload& request, const store::Call& call);
  // As store::EndBody. Does not yield.
  void end_body(const store::Draft& draft);

  // kUnavailable: no such draft is being written on this node.
  Result<std::shared_ptr<OpenDraft>> open_draft(const store::Draft& draft) const;
  size_t open_drafts() const { return drafts_.size(); }

 private:
  Result<Blob> read_clear(const store::ReadBody& request, const store::Call& call);
  Result<Blob> read_sealed(const store::ReadBody& request, const store::Call& call);
  // As BucketAccess::write_object(), but retries while the shard's queue is full.
  Result<store::Written> write_with_retry(const shard::BucketRecord& bucket, std::string_view key,
                                          shard::Command command, const store::Call& call);

  Runtime& runtime_;
  const Origin origin_;
  BucketAccess& access_;
  ShardClient& shards_;
  ChunkClient& chunks_;
  BodyReader& bodies_;
  BodyPins& pins_;
  replica::LocalReplicas& local_;
  Encryptor& encryptor_;
  Expiry& expiry_;
  const uint32_t chunk_bytes_;
  Cancellation& stopping_;
  std::map<store::Draft, std::shared_ptr<OpenDraft>> drafts_;
};

}  // namespace drumlin::router
