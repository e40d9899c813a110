#include "sim/check/access.h"

#include <fmt/format.h>

namespace drumlin::sim {

void AccessChecker::used(const std::string& key, Instant began, bool refused) {
  verdict_.evaluated("access");
  const auto explains = [&](const UsersState& state) {
    return (state.usable(key) == nullptr) == refused;
  };
  if (catalogue_.users().held(began - kUsersAge, explains)) return;
  verdict_.safety("access",
                  fmt::format("key {} was {}, although it has been {} for over a second", key,
                              refused ? "refused" : "taken", refused ? "valid" : "revoked"));
}

void AccessChecker::intruded(const std::string& what, bool granted, const std::string& answer) {
  verdict_.evaluated("owner");
  if (granted) verdict_.safety("owner", fmt::format("{} by another user: {}", what, answer));
}

}  // namespace drumlin::sim
