// OtherSite: what the rest of a node may ask of the second site. site::Site implements it.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "base/blob.h"
#include "bodies/keys/piece_key.h"
#include "router/tier_census.h"
#include "shard/tiers/types.h"

namespace drumlin::router {

struct RemoteRecords {
  struct Each {
    std::string key;
    std::string value;  // an encoded shard::Remote
    uint64_t version = 0;
    void fields(auto& a) { a(key, value, version); }
  };
  std::vector<Each> each;
  void fields(auto& a) { a(each); }
};

// All calls yield. kUnavailable: there is such a site, and it does not answer.
class OtherSite {
 public:
  virtual ~OtherSite() = default;

  // Its copy of an inline body or a chunk of this site. The caller must verify the bytes.
  // kNotFound: it has none, or there is no other site.
  virtual Result<Blob> read_body(const bodies::BodyKey& body, Instant deadline) = 0;
  // What the standby has in a tier, once it has got all that was written here before the call.
  // Nothing: this cluster has no standby.
  virtual Result<std::optional<TierCensus>> standby_in_tier(const std::string& tier) = 0;
  // Its answer to that query of a shard. Empty if there is no other site.
  virtual Result<shard::NamedTierObjects> find_tier_objects(uint32_t shard,
                                                            const shard::FindTierObjects& find) = 0;
  // At a standby: the present records of the primary's tiers.
  virtual Result<RemoteRecords> tiers_of_primary() = 0;
};

}  // namespace drumlin::router
