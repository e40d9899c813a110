// The result of verifying a token of an identity provider.
#pragma once

#include <string>
#include <vector>

#include "base/time.h"

namespace drumlin::oidc {

// What a verified token says about its holder. The names of groups and policies are without their
// tenant, and need not exist.
struct Identity {
  std::string provider;  // its name
  std::string issuer;
  std::string subject;
  std::string audience;  // the one that was accepted
  std::string name;      // for people; neither unique nor stable
  std::string tenant;
  std::vector<std::string> groups;
  std::vector<std::string> policies;
  WallTime expires{};  // the token does
};

}  // namespace drumlin::oidc
