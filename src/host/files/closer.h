// Closer: a thread that closes deleted files for the reactors. The last close() of such a file
// frees its blocks, which waits for a file system that is busy or frozen.
#pragma once

#include <deque>
#include <thread>

#include "base/status.h"
#include "host/fd.h"
#include "host/mutex.h"

namespace drumlin::host {

class Closer {
 public:
  // Further descriptors are closed by their own thread, so that the process does not run out.
  static constexpr size_t kMaxWaiting = 64;

  // While this object exists, close() on its thread uses `closer`.
  class Scope {
   public:
    explicit Scope(Closer& closer);
    ~Scope();
    Scope(const Scope&) = delete;
    Scope& operator=(const Scope&) = delete;
  };

  Closer() = default;
  ~Closer() { stop(); }
  Closer(const Closer&) = delete;
  Closer& operator=(const Closer&) = delete;

  // kExhausted when out of threads.
  Status start();
  // Returns when the thread has closed what it was given. Later files are closed at once.
  // Idempotent.
  void stop();

  // Closes `file` soon if it is deleted and this thread has a Scope, and otherwise at once. Not for
  // a descriptor that holds a lock.
  static void close(Fd file);
  // Whether this thread has a Scope, as each reactor does. Such a thread must not wait.
  static bool serves_this_thread();

 private:
  void add(Fd file);
  Fd take();
  void work() noexcept;

  std::thread thread_;
  ThreadMutex mutex_;
  ThreadCondition arrived_;
  std::deque<Fd> waiting_ DRUMLIN_GUARDED_BY(mutex_);
  bool stopping_ DRUMLIN_GUARDED_BY(mutex_) = false;
};

}  // namespace drumlin::host
