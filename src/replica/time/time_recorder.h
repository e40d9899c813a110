// TimeRecorder: keeps the counted time (time_bounds.h) in a file of the data directory, so that the
// next start can tell an ordinary stop from a clock that has jumped. See docs/formats/recovery.md.
#pragma once

#include <string_view>

#include "replica/cluster_time.h"
#include "replica/services.h"

namespace drumlin::replica {

class TimeRecorder {
 public:
  static constexpr std::string_view kFile = "time";

  TimeRecorder(Services& services, ClusterTime& clocks) : services_(services), clocks_(clocks) {}

  // Gives the recorded time to the clocks. A damaged file counts as absent. Yields.
  void load();
  void run(Cancellation& stop);

 private:
  Services& services_;
  ClusterTime& clocks_;
};

}  // namespace drumlin::replica
