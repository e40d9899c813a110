// Remote: a name for a server outside the cluster, with its keys. Administrators create remotes;
// the rules of buckets use only their names. They are values of an internal namespace, so backups
// and a standby copy them.
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"

namespace drumlin::shard {

// A remote's key is its name. A tier that was removed stays under "NAME/ID", because a standby, or
// a move that was in progress, may still have objects there.
inline constexpr std::string_view kRemotesBucket = "~.remotes";
inline constexpr std::string_view kAllTenants = "*";

struct Remote {
  enum class Kind : uint8_t { kBucket = 0, kTier = 1, kKafka = 2, kNats = 3 };
  std::string name;
  Kind kind = Kind::kBucket;
  // Receipts and moved bodies have it, so that another remote of this name inherits nothing. That
  // of a tier follows from name, bucket and prefix: a lost record can be entered again.
  uint64_t id = 0;
  std::vector<std::string> urls = {};
  std::string user = {};                  // or access key. Empty with a secret: that is a token
  std::string secret = {};                // never in an answer
  std::vector<std::string> tenants = {};  // whose users may name it, besides administrators
  bool paused = false;  // nothing is sent, restored or deleted; clients still read a tier
  bool removed = false;
  uint64_t owner = 0;  // it counts as paused in a cluster that has another SiteRecord::owner

  // Of S3 servers.
  std::string bucket = {};
  std::string prefix = {};
  std::string region = {};
  uint64_t bytes_per_s = 0;        // that the cluster sends; 0: no limit
  std::string source_bucket = {};  // for which `mc replicate add` has created it
  std::string storage_class = {};  // of a tier's objects
  bool restore_required = false;   // of a tier: clients must call RestoreObject before they read

  // Of brokers.
  std::string topic = {};   // or subject
  std::string sasl = {};    // Kafka's mechanism
  bool plain_nats = false;  // without JetStream

  bool operator==(const Remote&) const = default;
  bool is_broker() const { return kind == Kind::kKafka || kind == Kind::kNats; }
  void fields(auto& a) {
    a(name, kind, id, urls, user, secret, tenants, paused, removed, bucket, prefix, region);
    a(bytes_per_s, source_bucket, storage_class, restore_required, topic, sasl, plain_nats);
    a.added(1, owner);
  }
};
constexpr bool is_valid(Remote::Kind kind) {
  return kind <= Remote::Kind::kNats;
}

// "bucket", "tier", "kafka" or "nats".
std::string_view name_of(Remote::Kind kind);

std::string encode(const Remote& remote);
// kCorrupt, kUnsupported.
Result<Remote> decode_remote(std::string_view value);

}  // namespace drumlin::shard
