// ObjectRequests: handles the requests about a single object whose body fits one message.
//
// PutObject, GetObject and DeleteObject may run on any reactor, with its BucketAccess.
#pragma once

#include "router/bucket_access.h"
#include "store/remotes.h"

namespace drumlin::router {

class BodyPins;
class BodyReader;
class Encryptor;
class Expiry;
class RemoteRequests;

class ObjectRequests {
 public:
  // All references must outlive it.
  ObjectRequests(BucketAccess& access, ShardClient& shards, BodyReader& bodies, BodyPins& pins,
                 Encryptor& encryptor, Expiry& expiry, const RemoteRequests& remotes)
      : access_(access),
        shards_(shards),
        bodies_(bodies),
        pins_(pins),
        encryptor_(encryptor),
        expiry_(expiry),
        remotes_(remotes) {}

  Result<store::Written> on(store::PutObject& request, const store::Call& call);
  Result<store::GotObject> on(store::GetObject& request, const store::Call& call);
  Result<store::GotObject> on(store::FindSourceId& request, const store::Call& call);
  Result<store::Written> on(store::DeleteObject& request, const store::Call& call);
  Result<store::Written> on(store::SetTags& request, const store::Call& call);
  Result<store::Written> on(store::SetLock& request, const store::Call& call);
  Result<store::Written> on(store::SetAcl& request, const store::Call& call);
  Result<store::Restoration> on(store::RestoreObject& request, const store::Call& call);

 private:
  Status add_details(const shard::BucketRecord& bucket, const store::GetObject& request,
                     Instant deadline, store::GotObject& got);
  Status add_tier_state(Instant deadline, store::GotObject& got);
  Result<std::optional<uint64_t>> authorised_version(const shard::BucketRecord& bucket,
                                                     const std::string& key,
                                                     std::optional<uint64_t> id,
                                                     const store::Call& call);

  BucketAccess& access_;
  ShardClient& shards_;
  BodyReader& bodies_;
  BodyPins& pins_;
  Encryptor& encryptor_;
  Expiry& expiry_;
  const RemoteRequests& remotes_;
};

}  // namespace drumlin::router
