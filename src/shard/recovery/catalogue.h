// Catalogue: the rows of shard 0 that describe buckets, users, keys, policies and tenants, without
// its objects and without the registry. Every node keeps a copy, from which shard 0 is restarted if
// its replicas are lost. Pure.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/status.h"
#include "kv/api/kv.h"
#include "shard/coding/types.h"
#include "shard/keys.h"
#include "shard/types.h"
#include "shard/users/types.h"

namespace drumlin::shard {

struct Catalogue {
  uint64_t term = 0;  // of the entry after which it was read
  uint64_t index = 0;
  WallTime date{};      // it has all changes until then
  uint64_t digest = 0;  // of the two lists as they were read
  std::vector<BucketRecord> buckets = {};
  Pairs user_rows = {};  // keys from their class on, and values
  // Only in a node's copy: see own_key.h. Empty: the cluster has none, or the node has not read it.
  std::string own_key = {};

  bool is_newer_than(const Catalogue& other) const {
    return std::pair(term, index) > std::pair(other.term, other.index);
  }
  Result<std::vector<UserRecord>> users() const;  // kCorrupt
  void fields(auto& a) {
    a(term, index, date, digest, buckets, user_rows);
    a.added(1, own_key);
  }
};
// The prefixes of the rows in Catalogue::user_rows. One is the site's role: a standby must stay
// one.
std::vector<std::string> user_row_prefixes(const Keys& keys);
// Block for the disk. kCorrupt, kIo.
Result<Catalogue> read_catalogue(const kv::View& view, const Keys& keys);
std::string encode(const Catalogue& catalogue);
Result<Catalogue> decode_catalogue(std::string_view bytes);  // kCorrupt, kUnsupported

// What one shard holds, in summary.
struct Contents {
  WallTime date{};  // of its last applied command
  std::vector<std::pair<std::string, BucketRow>> rows = {};
  std::vector<StripeSet> stripe_sets = {};
  void fields(auto& a) { a(date, rows, stripe_sets); }
};
Result<Contents> read_contents(const kv::View& view, const Keys& keys);
std::string encode(const Contents& contents);
Result<Contents> decode_contents(std::string_view bytes);

// How the partitions' rows differed from an older catalogue, by the names of the buckets.
struct Differences {
  std::vector<std::string> created;       // they get a record, owned by root, without settings
  std::vector<std::string> reconfigured;  // they lose their lifecycle rules, which delete objects
  std::vector<std::string> deleted;
};
// Makes the records of an older catalogue fit the partitions' rows, so that every bucket with rows
// can be reached. Records that it changes are left in a state that the bucket sweep completes.
// `shards`: of each shard of the cluster; nothing if it has no copy left.
Differences reconcile(Catalogue& catalogue, const std::vector<std::optional<Contents>>& shards);

// A node may have the own key (own_key.h) in memory, although no catalogue or row of its bucket is
// left. Adds that bucket's record if it is missing. `index`, the log index at which shard 0
// restarts, becomes the bucket's incarnation, because no other bucket was created at that index.
void add_bucket_of_own_key(Catalogue& catalogue, uint64_t index);

// The number of the bucket's partition in that shard. The bucket may have fewer partitions.
uint32_t partition_in(std::string_view bucket, uint32_t shard, uint32_t shards);

}  // namespace drumlin::shard
