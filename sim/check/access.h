// Access: checks users' access to buckets, as the clients observed it.
//
//   access   a node accepts or refuses a key only as the catalogue did at some time from a second
//            before the request on
//   owner    no user can read, write, list, create or delete another user's objects and buckets, or
//            learn which keys exist
//
// Times are those of the world: the error of a node's clock is smaller than the margin that nodes
// keep (router/buckets/users.h).
#pragma once

#include <string>

#include "base/time.h"
#include "sim/check/catalogue_history.h"
#include "sim/check/verdict.h"

namespace drumlin::sim {

class AccessChecker {
 public:
  AccessChecker(Verdict& verdict, const CatalogueHistory& catalogue)
      : verdict_(verdict), catalogue_(catalogue) {}

  // A request that was signed with a user's key has just been answered. `refused`: it got a 403
  // because the key is not valid. Not for answers that do not show this (none, 503).
  void used(const std::string& key, Instant began, bool refused);

  // A user attempted an operation that only the owner may do. `granted`: any answer that shows more
  // than that the bucket is taken or missing.
  void intruded(const std::string& what, bool granted, const std::string& answer);

 private:
  Verdict& verdict_;
  const CatalogueHistory& catalogue_;
};

}  // namespace drumlin::sim
