// Checks by listings that a tier has objects, which takes one request for up to 1000 of them.
// Internal to the room.
#pragma once

#include <map>
#include <set>
#include <string>

#include "remote/s3_server.h"

namespace drumlin::remote {

struct ExpectedObject {
  uint64_t size = 0;
  std::string etag;
};

// The names that the tier lists as expected. Nothing follows for the others, because a listing may
// have failed or be late. Yields.
std::set<std::string> find_listed(S3Server& server,
                                  const std::map<std::string, ExpectedObject>& expected);

}  // namespace drumlin::remote
