// RightsClients: create and delete keys of one user, and judge what the two sites promise about
// revocations.
//
// After each deletion the key's name is written into an object. A standby must never show that
// object to that key, and a promotion may bring the key back only if `site lost` has listed that.
#pragma once

#include <cstdint>
#include <set>
#include <string>

#include "sim/sites/client.h"

namespace drumlin::sim {

inline constexpr std::string_view kSiteReader = "site-reader";

class RightsClients {
 public:
  // Both must outlive it.
  RightsClients(SitePair& pair, const SiteRoles& roles) : pair_(pair), roles_(roles) {}

  // These yield.
  void revoke_a_key(SiteClient& client);
  void read_at_standby(SiteClient& client);
  // REQUIRES: no client works, and the sites are paired.
  void judge_losses(SiteClient& client);

  // What `site lost` has said.
  void listed_as_lost(const std::string& key) { listed_.insert(key); }
  void lost_list_is_incomplete() { listed_.insert(revoked_.begin(), revoked_.end()); }

 private:
  void judge_read(const std::string& key) const;

  SitePair& pair_;
  const SiteRoles& roles_;
  uint64_t keys_ = 0;
  std::set<std::string> revoked_;  // one site has acknowledged the deletion, and then the object
  std::set<std::string> shown_;    // a standby has shown them the object with their name
  std::set<std::string> listed_;
};

}  // namespace drumlin::sim
