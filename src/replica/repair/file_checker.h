// FileChecker: finds the files of the kv's values (segments/, bodies/) that are missing, too short
// or unreadable, and has Repair fetch the lost values. The census does that for large/.
//
// It runs a pass of kv::Upkeep::check_files() at the start, at intervals, and on request, and keeps
// the result in MissingBodies. A fault counts as soon as it is found. It stops counting when a
// whole pass has not found it, and the repaired values are durable.
#pragma once

#include <cstdint>

#include "replica/disk/space.h"
#include "replica/repair/repair.h"
#include "replica/services.h"

namespace drumlin::replica {

class FileChecker {
 public:
  // All arguments must outlive it.
  FileChecker(Services& services, Space& space, Repair& repair);

  // Checks until `stop`, in a fiber of its own.
  void run(Cancellation& stop);
  // Returns when a pass that began after this call has ended. That pass asks again for the values
  // that were given up. Yields. False: the node stops.
  bool check_now(Cancellation& stop);

 private:
  // Returns the time that the kv has taken.
  Duration pass(Cancellation& stop);
  bool await_room(Cancellation& stop);
  void end_pass(FaultyFiles found);

  Services& services_;
  Space& space_;
  Repair& repair_;
  WaitQueue changed_;
  uint64_t begun_ = 0;  // passes
  uint64_t ended_ = 0;
  uint64_t wanted_ = 0;       // the pass for which check_now() waits
  uint64_t with_losses_ = 0;  // consecutive passes that have found lost values
};

}  // namespace drumlin::replica
