// The remotes that the rules of a bucket may name. Internal to the room.
#pragma once

#include <vector>

#include "s3/protocol/operations.h"

namespace drumlin::s3 {

// As store::ListUsableRemotes. Yields.
inline Outcome<std::vector<shard::Remote>> usable_remotes(const Context& context,
                                                          const Request& request) {
  // A caller who may not change the rules must not learn from the answer which remotes exist.
  const auto may = context.ask(store::GetBucket{request.target.bucket});
  auto listing =
      may.ok() ? context.ask(store::ListUsableRemotes{request.target.bucket}) : may.status();
  if (!listing.ok()) return bucket_error(listing.status(), request.target.bucket);
  std::vector<shard::Remote> out;
  for (store::RemoteState& each : listing->each)
    out.push_back(std::move(each.remote));
  return out;
}

}  // namespace drumlin::s3
