// Mover: copies the live values of a segment to the newest one, and changes their rows. It finds
// them by the rows, not by the records of the file, so that damage hides none. Compressed values
// stay compressed.
#pragma once

#include <atomic>
#include <cstdint>
#include <string>
#include <vector>

#include "base/probe.h"
#include "bodies/api/values.h"
#include "bodies/log/segments.h"
#include "bodies/log/summaries.h"

namespace drumlin::bodies {

class Mover {
 public:
  // All arguments must outlive it. `probes` may be null.
  Mover(Segments& segments, Summaries& summaries, ProbeSink* probes)
      : segments_(segments), summaries_(summaries), probes_(probes) {}

  enum class Outcome : uint8_t {
    kMore,     // call again with the same `from`
    kEmpty,    // no row refers to the segment any more
    kDamaged,  // a value cannot be read, and was reported
  };
  // Moves a few MiB, and blocks. `from`: as for rows_in_ranges(). REQUIRES: the segment gets no
  // further rows, and Summaries::count() had a result for it.
  Result<Outcome> move_some(uint32_t segment, std::string& from, Values::Rows& rows);
  // Since the start. For any thread.
  uint64_t moved_bytes() const { return moved_bytes_; }

 private:
  struct Moving {
    PlacedRow row;
    Rope data;
  };
  Status move(const std::vector<Moving>& moving, kv::Kv& rows);

  Segments& segments_;
  Summaries& summaries_;
  ProbeSink* const probes_;
  std::atomic<uint64_t> moved_bytes_ = 0;
};

}  // namespace drumlin::bodies
