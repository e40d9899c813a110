// Encryptor: decides which objects are encrypted at rest, and holds the keys.
//
// The key ring comes from the node's configuration. Without one the cluster generates its own key
// when the first object is to be encrypted, and stores it in the bucket "~.keys", which no API can
// change. Nodes keep a copy in their data directories, so that key protects only data drives, and
// serves clients that ask for encryption.
//
// A key server, if there is one, wraps the data keys of new SSE-KMS objects. The seal of each
// object names what wrapped its key, so older objects stay readable.
#pragma once

#include <string>
#include <string_view>

#include "base/blob.h"
#include "encryption/api/bucket_default.h"
#include "encryption/api/encryption.h"
#include "encryption/api/key_server.h"
#include "encryption/api/ring.h"
#include "router/feature_levels.h"
#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::router {

// The bucket that holds the cluster's own key.
inline constexpr std::string_view kKeysBucket = "~.keys";

class Encryptor {
 public:
  // `encrypts`: the default if neither the request nor the bucket has a setting. `server` may be
  // null. It and the references must outlive this object.
  Encryptor(Runtime& runtime, store::Store& store, encryption::Ring ring,
            encryption::KeyServer* server, bool encrypts, const FeatureLevels& levels)
      : runtime_(runtime),
        store_(store),
        ring_(std::move(ring)),
        server_(server),
        encrypts_(encrypts),
        levels_(levels) {}

  // How an object that is being written is encrypted.
  struct Sealing {
    std::string data_key;  // empty: the object is not encrypted
    std::string seal;      // shard::ObjectAttributes::seal
  };
  // All yield. kUnavailable; kFailedPrecondition: the ring or the key server lacks the key.
  // kPermissionDenied: the bucket blocks SSE-C.
  Result<Sealing> begin(const shard::BucketRecord& bucket,
                        const encryption::EncryptionRequest& requested, Instant deadline);
  // For a further part of the object. kPermissionDenied: the client's key does not match.
  Result<Sealing> join(const std::string& seal, const encryption::EncryptionRequest& requested,
                       Instant deadline);
  // Encrypts the body of a single-part object, unless it already has a seal.
  Status seal(const shard::BucketRecord& bucket, const encryption::EncryptionRequest& requested,
              std::string& seal, Blob& body, Instant deadline);
  // False: seal() would do nothing. Any reactor may call it.
  bool may_seal(const shard::BucketRecord& bucket,
                const encryption::EncryptionRequest& requested) const {
    return requested.kind || default_for(bucket).kind;
  }
  // Whether an object with this seal, or without one, is encrypted as the defaults ask.
  bool matches_default(const shard::BucketRecord& bucket, std::string_view seal) const;
  // Whether bytes may be appended to such an object: not in clear if the defaults encrypt.
  // kPermissionDenied: the bucket blocks SSE-C.
  Result<bool> may_extend(const shard::BucketRecord& bucket, std::string_view seal) const;
  // Unwraps the data key.
  Result<std::string> open(const encryption::Seal& seal, std::string_view customer_key,
                           Instant deadline);
  // Replaces the encrypted body in `out` by the requested range of its plain text.
  Status decrypt(const store::GetObject& request, Instant deadline, store::GotObject& out);

  // The other site may have made another own key.
  void forget_own_key();
  // Empty: this node has not needed the cluster's own key since it started.
  std::string own_key_in_memory() const { return own_.empty() ? "" : own_.newest_bytes(); }

 private:
  // The encryption of objects whose request specifies none.
  encryption::EncryptionRequest default_for(const shard::BucketRecord& bucket) const;
  Status load(Instant deadline);
  Result<Sealing> begin_on_server(encryption::Seal seal, Instant deadline);
  Result<std::string> open_on_server(const encryption::Seal& seal, Instant deadline);

  Runtime& runtime_;
  store::Store& store_;
  const encryption::Ring ring_;
  encryption::Ring own_;  // the cluster's own key, once it was read
  encryption::KeyServer* const server_;
  const bool encrypts_;
  const FeatureLevels& levels_;
};

}  // namespace drumlin::router
