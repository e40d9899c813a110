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

// What an S3 server did when it was last tried (remote/abilities.h). The defaults assume nothing.
struct Abilities {
  enum class Versions : uint8_t {
    kUnknown = 0,
    kNone = 1,
    kKept = 2,
    kIdsOnly = 3,  // answers have version ids, but a request cannot name one
  };
  enum class Answer : uint8_t { kNotTried = 0, kYes = 1, kNo = 2 };
  Answer writes = Answer::kNotTried;
  Answer tags = Answer::kNotTried;
  Answer verifies_md5 = Answer::kNotTried;  // it refuses objects and parts with a wrong Content-MD5
  Versions versions = Versions::kUnknown;
  bool virtual_hosts = false;  // the bucket must be in the host name
  std::string region = {};     // empty: it was never tried
  // It was not tried, and the address may be that of the bucket itself. Earlier releases have put
  // the bucket into the path even so, and their objects must be found again.
  bool may_be_bucket_host = false;

  bool operator==(const Abilities&) const = default;
  void fields(auto& a) {
    a(writes, tags, verifies_md5, versions, virtual_hosts, region, may_be_bucket_host);
  }
};
constexpr bool is_valid(Abilities::Versions versions) {
  return versions <= Abilities::Versions::kIdsOnly;
}
constexpr bool is_valid(Abilities::Answer answer) {
  return answer <= Abilities::Answer::kNo;
}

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
  std::string session_token = {};  // of temporary keys; as secret as `secret`
  std::string role = {};           // in place of keys: each node assumes it with its web identity
  bool omits_tags = false;         // of a destination: copies get no tags
  Abilities abilities = {};

  // Of brokers.
  std::string topic = {};   // or subject
  std::string sasl = {};    // Kafka's mechanism
  bool plain_nats = false;  // without JetStream

  bool operator==(const Remote&) const = default;
  bool is_broker() const { return kind == Kind::kKafka || kind == Kind::kNats; }
  void clear_secrets() {
    secret.clear();
    session_token.clear();
  }
  void fields(auto& a) {
    a(name, kind, id, urls, user, secret, tenants, paused, removed, bucket, prefix, region);
    a(bytes_per_s, source_bucket, storage_class, restore_required, topic, sasl, plain_nats);
    a.added(1, owner);
    a.added(2, session_token);
    a.added(3, role);
    a.added(4, omits_tags);
    a.added(5, abilities);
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
