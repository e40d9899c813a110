// BodyCopier: copies large bodies of the primary, chunk by chunk, into a shard of the standby. Each
// part of an object is kept as soon as it is complete, so an interruption costs only those in
// progress.
#pragma once

#include <string>
#include <vector>

#include "site/session.h"

namespace drumlin::site {

class BodyCopier {
 public:
  explicit BodyCopier(Session& session);

  // Copies the parts that the shard lacks for these items and uploads. If the primary
  // has lost one, or has deleted it, `unreadable` says so, and the others are copied anyway.
  // Yields.
  Status copy_missing(uint32_t shard, const std::vector<shard::SiteItem>& items,
                      const std::vector<shard::SourcePart>& uploaded, Status& unreadable);

 private:
  Status copy(uint32_t shard, const shard::SourcePart& source, const std::string& label);
  Status fill(uint32_t shard, const shard::SourcePart& source, const std::string& label,
              shard::LargeBody& body);
  Result<std::string> fetch_chunk(uint32_t shard, const shard::SourcePart& source, uint32_t number);

  Session& s_;
  const uint64_t in_flight_;  // bytes
  Semaphore bytes_;           // of the bodies in progress, in all shards
};

}  // namespace drumlin::site
