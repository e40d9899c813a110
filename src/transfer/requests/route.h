// Route: where the requests for one bucket go, and how they are signed. Nothing here yields.
#pragma once

#include <optional>
#include <string>
#include <string_view>

#include "transfer/remote.h"
#include "transfer/requests/refusal.h"

namespace drumlin::transfer {

struct Route {
  Endpoint endpoint;
  std::string region;
  bool virtual_hosts = false;  // the bucket is in the host name, not in the path
  bool operator==(const Route&) const = default;

  Endpoint endpoint_for(std::string_view bucket) const;
};

// Where a refusal sends the client; `from` itself if it says nothing new.
Route route_after(const Route& from, bool https, std::string_view bucket, const Refusal& refusal);

// Whether keys that were given for `named` may be used by that route: the hosts differ in nothing
// but a region.
bool may_follow(const Endpoint& named, const Route& to);

}  // namespace drumlin::transfer
