// Workers: runs a stream of tasks on a bounded number of fibers. There is no queue, so the memory
// in use is that of the running tasks. For a number of steps known in advance: runtime/fan_out.h.
#pragma once

#include <functional>
#include <set>
#include <string>

#include "runtime/runtime.h"

namespace drumlin::transfer {

class Workers {
 public:
  // Calls `produce`, which starts tasks, and then waits for all of them. Returns the first error
  // of a task, else the result of `produce`. Tasks may refer to the caller's variables, but not to
  // those of `produce`. Yields.
  static Status run(Runtime& runtime, size_t parallel,
                    const std::function<Status(Workers&)>& produce);

  // Waits for a free fiber and for the end of a running task with the same `key`, then starts
  // `task`. After a task has failed, starts nothing and returns that error.
  Status start(const std::string& key, std::function<Status()> task);
  // Waits for all running tasks. Returns the first error.
  Status wait();

 private:
  Workers(Runtime& runtime, size_t parallel);

  Runtime& runtime_;
  const size_t parallel_;
  std::set<std::string> running_;
  WaitQueue ended_;
  Status failure_;
};

// Runs `job`, which hashes or encodes `bytes` bytes: with Runtime::offload if they are many.
void compute(Runtime& runtime, size_t bytes, const std::function<void()>& job);

}  // namespace drumlin::transfer
