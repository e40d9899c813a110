// TimeRecorder: keeps the counted time (time_bounds.h) in a file of the data directory, so that the
// next start can tell an ordinary stop from a clock that has jumped. See docs/formats/recovery.md.
// After a long stop, and without a record, it asks the nodes that have kept running.
#pragma once

#include <string_view>
#include <vector>

#include "replica/cluster_time.h"
#include "replica/services.h"
#include "rpc/kind.h"

namespace drumlin::replica {

// kUnavailable: the node sees no step, but cannot confirm the clocks either. It has not counted its
// stop yet, or has had no record and has simply believed the clocks a short time ago.
struct GetCountedTime {
  static constexpr rpc::Kind kKind{.number = 100,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = true,
                                   .patient = false,
                                   .versioned = false};
  struct Answer {
    WallTime counted{};
    void fields(auto& a) { a(counted); }
  };
};

class TimeRecorder {
 public:
  static constexpr std::string_view kFile = "time";

  TimeRecorder(Services& services, ClusterTime& clocks);

  // Gives the recorded time to the clocks. A damaged file counts as absent, but one that the node
  // may not open is an error. Yields.
  Status load();
  void run(Cancellation& stop);

 private:
  std::vector<WallTime> ask_other_nodes();
  void confirm_stop();
  void learn_of_missed_step();

  Services& services_;
  ClusterTime& clocks_;
  Instant answers_from_ = kNever;
  int questions_left_ = 0;  // for learn_of_missed_step()
};

}  // namespace drumlin::replica
