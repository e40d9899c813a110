#include "host/pool.h"

#include <pthread.h>

#include <system_error>

#include "base/check.h"

namespace drumlin::host {

Pool::Pool(Reactor& reactor, std::string name, size_t threads)
    : reactor_(reactor), name_(std::move(name)), size_(threads) {}

Pool::~Pool() {
  stop();
}

Status Pool::start() {
  try {
    for (size_t i = 0; i < size_; ++i) {
      threads_.emplace_back([this] { work(); });
    }
  } catch (const std::system_error& e) {
    return {Code::kExhausted, "cannot start a thread: " + std::string(e.what())};
  }
  return {};
}

void Pool::stop() {
  {
    ThreadLock lock(mutex_);
    stopping_ = true;
    queue_.clear();
  }
  arrived_.notify_all();
  for (std::thread& thread : threads_)
    thread.join();
  threads_.clear();
}

void Pool::run(Reactor& caller, std::function<void()> work) {
  Scheduler& scheduler = caller.scheduler();
  Job job{std::move(work), caller, scheduler.current()};
  DRUMLIN_CHECK(job.fiber != nullptr, "only a fiber can wait for a job");
  {
    ThreadLock lock(mutex_);
    if (!stopping_) queue_.push_back(&job);
  }
  arrived_.notify_one();
  scheduler.suspend();
}

void Pool::work() noexcept {
  ::pthread_setname_np(::pthread_self(), name_.c_str());
  while (Job* job = take()) {
    job->work();
    job->caller.post([job] { job->caller.scheduler().wake(job->fiber); });
  }
}

Pool::Job* Pool::take() {
  ThreadLock lock(mutex_);
  while (queue_.empty() && !stopping_)
    arrived_.wait(mutex_);
  if (stopping_) return nullptr;
  Job* job = queue_.front();
  queue_.pop_front();
  return job;
}

}  // namespace drumlin::host
