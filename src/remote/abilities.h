// Finds out what an S3 server can do, by doing it with a small object of its own. No vendor is
// known by name. Internal to the room.
#pragma once

#include <string>
#include <vector>

#include "remote/context.h"

namespace drumlin::remote {

struct Trial {
  shard::Abilities abilities;
  std::vector<std::string> warnings = {};
};

// A key that nothing else uses.
std::string name_for_trial(Context& c, const shard::Remote& remote);

// Fails if a tier lacks anything that the mover needs. A destination must only answer and list,
// because its keys may be limited to some objects. Yields.
Result<Trial> try_s3_server(Context& c, const shard::Remote& remote, S3Server& server,
                            Instant deadline);

}  // namespace drumlin::remote
