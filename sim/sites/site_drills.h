// SiteDrills: the very last steps of a plan with a standby or remotes (`step drill NAME`). An
// operator tries the commands after which the other checkers could not go on.
#pragma once

#include <string>

#include "sim/sites/operator.h"
#include "sim/sites/remotes/workload.h"

namespace drumlin::sim {

class SiteDrills {
 public:
  // All must outlive it. `remotes`: null if the plan has none.
  SiteDrills(SitePair& pair, const SiteRoles& roles, SiteOperator& site_operator,
             RemoteWorkload* remotes)
      : pair_(pair), roles_(roles), operator_(site_operator), remotes_(remotes) {}

  // A drill that the plan does not allow has no effect. Yields.
  // REQUIRES: faults have ended, and no other client works.
  void run(SiteClient& client, SiteDrill drill);
  // What the drill in progress waits for.
  const std::string& activity() const { return activity_; }

 private:
  void damage_one_site(SiteClient& client);
  void compare_values(SiteClient& client);
  void remove_tier(SiteClient& client);
  void detach_standby(SiteClient& client);
  void abandon_primary(SiteClient& client);
  // Repeats the request until it succeeds.
  SiteClient::Answer until_ok(SiteClient& client, uint32_t site, std::string_view method,
                              const std::string& target, std::string_view body = {});

  SitePair& pair_;
  const SiteRoles& roles_;
  SiteOperator& operator_;
  RemoteWorkload* remotes_;
  bool paired_ = pair_.sites() > 1;
  std::string activity_;
};

}  // namespace drumlin::sim
