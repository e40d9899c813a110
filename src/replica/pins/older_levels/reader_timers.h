// ReaderTimers: guesses from recent reads which deleted bodies are still being read. It stands in
// for pins (../messages.h) while a shard or a node is below the feature level kPins.
//
// All calls but note_read() run on the first reactor. None yields.
#pragma once

#include <cstdint>
#include <map>
#include <utility>

#include "base/concurrency/guarded.h"
#include "replica/group.h"
#include "replica/services.h"

namespace drumlin::replica {

class ReaderTimers {
 public:
  // Both must outlive it.
  ReaderTimers(const Services& services, const Groups& groups)
      : services_(services), groups_(groups) {}

  // How long the files of a deleted body stay after its deletion and its last read. 0: all readers
  // pin what they use.
  Duration delay(uint32_t shard) const;
  // For any reactor.
  void note_read(uint32_t shard, uint64_t body, Instant now);
  bool has_reader(uint32_t shard, uint64_t body) const;
  void forget_old();

 private:
  const Services& services_;
  const Groups& groups_;
  Guarded<std::map<std::pair<uint32_t, uint64_t>, Instant>> read_at_;
};

}  // namespace drumlin::replica
