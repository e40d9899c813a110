#include "host/reactor_runtime.h"

#include <pthread.h>
#include <unistd.h>

#include <cstring>
#include <system_error>
#include <utility>

#include "host/host.h"
#include "host/system.h"

namespace drumlin::host {
namespace {

uint64_t random_seed() {
  char bytes[sizeof(uint64_t)];
  fill_random(bytes);
  uint64_t seed = 0;
  std::memcpy(&seed, bytes, sizeof seed);
  return seed;
}

}  // namespace

ReactorRuntime::ReactorRuntime(Reactor& reactor, SharedThreads shared, NameLookup lookup)
    : reactor_(reactor),
      shared_(shared),
      resolver_(reactor, lookup ? std::move(lookup) : NameLookup(look_up)),
      sockets_(reactor, resolver_),
      rng_(random_seed()) {}

Status ReactorRuntime::open() {
  DRUMLIN_ASSIGN(boot_id_, read_boot_id());
  DRUMLIN_TRY(reactor_.open());
  return resolver_.start();
}

void ReactorRuntime::secure_random(std::span<char> into) {
  fill_random(into);
}

void ReactorRuntime::halt(std::string_view reason) {
  write_stderr("drumlin: halted: " + std::string(reason));
  ::_exit(kHaltedExitCode);
}

ReactorThread::ReactorThread(size_t max_fibers, SharedThreads shared, NameLookup lookup)
    : reactor_(max_fibers), runtime_(reactor_, shared, std::move(lookup)), closer_(shared.closer) {}

Status ReactorThread::start() {
  DRUMLIN_TRY(runtime_.open());
  try {
    thread_ = std::thread([this] { run(); });
  } catch (const std::system_error& e) {
    return {Code::kExhausted, "cannot start a thread: " + std::string(e.what())};
  }
  return {};
}

void ReactorThread::run() noexcept {
  ::pthread_setname_np(::pthread_self(), "drumlin-front");
  const Closer::Scope closing(closer_);
  while (!pausing_)
    reactor_.turn();
  paused_.set_value();
  may_end_.wait();
  reactor_.scheduler().kill(runtime_.domain());
  reactor_.drop_posted();
}

void ReactorThread::pause() {
  if (!thread_.joinable() || !has_paused_.valid()) return;
  reactor_.post([this] { pausing_ = true; });
  has_paused_.get();
}

void ReactorThread::end() {
  if (!thread_.joinable()) return;
  pause();
  ending_.set_value();
  thread_.join();
}

}  // namespace drumlin::host
