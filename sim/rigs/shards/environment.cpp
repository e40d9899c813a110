#include "sim/rigs/shards/environment.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

namespace drumlin::sim::routers {

void Environment::arm(Timer& timer, Instant at) {
  at == kNever ? timer.disarm() : timers_.arm(timer, std::max(at, now_));
}

bool Environment::fire_next(Instant until) {
  if (timers_.empty() || timers_.top().at() > until) {
    now_ = std::max(now_, until);
    return false;
  }
  Timer& timer = timers_.pop();
  now_ = timer.at();
  timer.fire();
  scheduler_.run_ready();
  return true;
}

bool Environment::strikes(std::string_view point) {
  const auto left = rare_.find(point);
  if (left == rare_.end() || left->second == 0) return false;
  --left->second;
  if (reports()) report(fmt::format("rare branch {}", point));
  return true;
}

void Environment::probe(std::string_view name) {
  if (name.starts_with("never.")) fail(fmt::format("the branch {} was taken", name));
}

void Environment::fail(std::string what) {
  if (!violation_) violation_ = std::move(what);
}

void Environment::report(std::string_view event) const {
  listener_.event(fmt::format("{} ms: {}", to_ms(now_ - kBeginning), event));
}

NodeRuntime::NodeRuntime(Environment& environment, uint64_t seed)
    : environment_(environment), random_(seed), secret_(random_.stream("secret")) {
  chaos_ = &environment;
}

Network& NodeRuntime::network() {
  DRUMLIN_UNREACHABLE("a router opens no sockets");
}

Disk& NodeRuntime::disk() {
  DRUMLIN_UNREACHABLE("a router opens no files");
}

void NodeRuntime::secure_random(std::span<char> into) {
  for (char& c : into)
    c = static_cast<char>(secret_.next() >> 56);
}

void NodeRuntime::halt(std::string_view reason) {
  DRUMLIN_UNREACHABLE("a router halts its node: ", reason);
}

}  // namespace drumlin::sim::routers
