#include "transfer/workers.h"

#include <utility>

namespace drumlin::transfer {

Workers::Workers(Runtime& runtime, size_t parallel)
    : runtime_(runtime), parallel_(parallel), ended_(runtime.scheduler(), runtime.clock()) {
  DRUMLIN_CHECK(parallel > 0);
}

Status Workers::run(Runtime& runtime, size_t parallel,
                    const std::function<Status(Workers&)>& produce) {
  Workers workers(runtime, parallel);
  Status produced = produce(workers);
  DRUMLIN_TRY(workers.wait());
  return produced;
}

Status Workers::start(const std::string& key, std::function<Status()> task) {
  while (running_.size() >= parallel_ || running_.contains(key))
    (void)ended_.wait();
  DRUMLIN_TRY(failure_);
  running_.insert(key);
  runtime_.spawn("transfer", [this, key, task = std::move(task)] {
    const Status status = task();
    if (failure_.ok()) failure_ = status;
    running_.erase(key);
    ended_.notify_all();
  });
  return {};
}

Status Workers::wait() {
  while (!running_.empty())
    (void)ended_.wait();
  return failure_;
}

void compute(Runtime& runtime, size_t bytes, const std::function<void()>& job) {
  constexpr size_t kInlineBytes = 64 << 10;
  if (bytes <= kInlineBytes) return job();
  runtime.offload(job);
}

}  // namespace drumlin::transfer
