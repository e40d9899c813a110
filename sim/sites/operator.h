// SiteOperator: changes the roles of the sites by the commands of docs/SITES.md, and knows only
// what their status says.
#pragma once

#include <array>
#include <boost/json/object.hpp>
#include <cstdint>
#include <optional>
#include <string>

#include "sim/sites/chain_history.h"
#include "sim/sites/rights.h"

namespace drumlin::sim {

class SiteOperator {
 public:
  // All references must outlive it.
  SiteOperator(SitePair& pair, SiteRoles& roles, ChainHistory& history, RightsClients& rights)
      : pair_(pair), roles_(roles), history_(history), rights_(rights) {}

  // All of the following yield. This one updates the roles for the clients.
  void look(SiteClient& client);
  // Makes one step towards a primary with a standby. Returns whether there is one, and whether it
  // has a complete copy.
  enum class Pairing : uint8_t { kNone, kFilling, kComplete };
  Pairing pair_sites(SiteClient& client);
  // Sends `switch` or `promote` to the site that is no primary. It may be refused.
  void change_roles(SiteClient& client, std::string_view task);
  // Returns whether it has ended. Differences are a violation.
  bool verify(SiteClient& client, Duration patience);
  // Writes a mark at the primary, and waits until the standby shows it.
  void await_standby(SiteClient& client);

  // What the sites have said last.
  std::string describe() const;

 private:
  struct View {
    std::string role;
    std::string step;
    uint64_t epoch = 0;
    bool paired = false;
    boost::json::object all;
  };
  std::optional<View> status(SiteClient& client, uint32_t site);
  void begin_tenure(uint32_t site);
  void follow(SiteClient& client, uint32_t site, bool discards);
  void check_fenced(SiteClient& client, uint32_t site);
  bool list_lost(SiteClient& client, uint32_t site);

  SitePair& pair_;
  SiteRoles& roles_;
  ChainHistory& history_;
  RightsClients& rights_;
  bool limited_ = true;                        // the sites obey `Plan::max_lag_ms`
  uint64_t epoch_ = 0;                         // of `roles_.primary`
  std::array<uint32_t, 2> changing_ = {0, 0};  // requests that may let the site take writes
  std::array<std::string, 2> said_;
};

}  // namespace drumlin::sim
