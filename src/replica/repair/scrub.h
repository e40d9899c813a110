// Scrub: reads all data of this node, the kv and then the body files, so that damage is found and
// repaired before a client reads it.
//
// Its position and the time of its last end are kept on disk. So all data is read in time, even if
// the node restarts more often than it scrubs.
#pragma once

#include <cstdint>
#include <string>

#include "drives/scrub_position.h"
#include "replica/group.h"
#include "replica/repair/repair.h"
#include "replica/services.h"

namespace drumlin::replica {

class Scrub {
 public:
  // All arguments must outlive it.
  Scrub(Services& services, const Groups& groups, Repair& repair);

  // Scrubs at intervals and on request until `stop`, in a fiber of its own.
  void run(Cancellation& stop);

  struct Report {
    uint64_t number = 0;  // counts scrubs since the start
    bool running = false;
    uint64_t rows = 0;  // and files
    uint64_t bytes = 0;
    uint64_t damaged = 0;
    uint64_t repaired = 0;  // known at the end
    size_t shards = 0;      // read so far
    uint64_t unread = 0;    // files whose drive did not answer
  };
  // Starts a scrub now. A running one is restarted, since the caller wants the current state
  // checked. Returns the scrub's number. Does not yield.
  uint64_t begin();
  const Report& report() const { return report_; }
  const Report& last() const { return last_; }  // the last one that was completed

 private:
  Instant first_due();
  void note_position();
  void scrub(Cancellation& stop);
  bool read_rows(Cancellation& stop);
  bool read_some(const kv::View& view, std::string& from);

  Services& services_;
  const Groups& groups_;
  Repair& repair_;
  WaitQueue wanted_;
  bool asked_ = false;
  Report report_;
  Report last_;
  drives::ScrubPosition position_;
  RateLimiter reading_;
  unsigned skipping_ = 0;  // number of consecutive skips over damage of the kv
};

}  // namespace drumlin::replica
