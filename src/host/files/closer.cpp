#include "host/files/closer.h"

#include <pthread.h>
#include <sys/stat.h>

#include <string>
#include <system_error>
#include <utility>

namespace drumlin::host {
namespace {

// Files are shared between threads, so a file cannot know which one will close it.
thread_local Closer* closer_of_this_thread = nullptr;

bool is_deleted(const Fd& file) {
  struct stat info {};
  return ::fstat(file.get(), &info) == 0 && info.st_nlink == 0;
}

}  // namespace

Closer::Scope::Scope(Closer& closer) {
  closer_of_this_thread = &closer;
}

bool Closer::serves_this_thread() {
  return closer_of_this_thread != nullptr;
}

Closer::Scope::~Scope() {
  closer_of_this_thread = nullptr;
}

Status Closer::start() {
  try {
    thread_ = std::thread([this] { work(); });
  } catch (const std::system_error& e) {
    return {Code::kExhausted, "cannot start a thread: " + std::string(e.what())};
  }
  return {};
}

void Closer::stop() {
  {
    const ThreadLock lock(mutex_);
    stopping_ = true;
  }
  arrived_.notify_one();
  if (thread_.joinable()) thread_.join();
}

void Closer::close(Fd file) {
  if (closer_of_this_thread != nullptr && is_deleted(file))
    closer_of_this_thread->add(std::move(file));
}

// A file that is not taken is closed after the lock is released.
void Closer::add(Fd file) {
  const ThreadLock lock(mutex_);
  if (stopping_ || waiting_.size() >= kMaxWaiting) return;
  waiting_.push_back(std::move(file));
  arrived_.notify_one();
}

// Not valid once the closer has stopped and no file waits.
Fd Closer::take() {
  const ThreadLock lock(mutex_);
  while (waiting_.empty() && !stopping_)
    arrived_.wait(mutex_);
  if (waiting_.empty()) return {};
  Fd file = std::move(waiting_.front());
  waiting_.pop_front();
  return file;
}

void Closer::work() noexcept {
  ::pthread_setname_np(::pthread_self(), "drumlin-closer");
  for (Fd file = take(); file.valid(); file = take())
    file.reset();
}

}  // namespace drumlin::host
