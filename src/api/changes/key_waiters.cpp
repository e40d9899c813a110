#include "api/changes/key_waiters.h"

#include <utility>

#include "auth/principal.h"

namespace drumlin::api {

KeyWaiters::Waiter::Waiter(KeyWaiters& all, std::string bucket, const std::string& key)
    : all_(all),
      bucket_(std::move(bucket)),
      group_(all.groups_.try_emplace(bucket_, all.runtime_).first->second),
      place_(group_.by_key.emplace(key, this)),
      number_(++all.waiters_made_),
      woken_(all.runtime_.scheduler(), all.runtime_.clock()) {}

KeyWaiters::Waiter::~Waiter() {
  group_.idle.erase(number_);  // if its fiber is killed in wait()
  group_.by_key.erase(place_);
  if (group_.by_key.empty()) all_.groups_.erase(bucket_);
}

Status KeyWaiters::Waiter::arm() {
  const uint64_t failures = group_.failures;
  while (!group_.cursor) {
    if (group_.failures != failures) return group_.failure;
    if (group_.reading) {
      (void)group_.read_ended.wait();
    } else {
      read_feed(Duration(0));
      pass_turn();
    }
  }
  changed_ = false;
  return {};
}

bool KeyWaiters::Waiter::wait(Instant until) {
  const Clock& clock = all_.runtime_.clock();
  while (!changed_ && clock.now() < until) {
    if (!group_.reading) {
      read_feed(until - clock.now());
      continue;
    }
    group_.idle.emplace(number_, this);
    (void)woken_.wait(until);
    group_.idle.erase(number_);
  }
  pass_turn();
  return changed_;
}

void KeyWaiters::Waiter::read_feed(Duration timeout) {
  const store::Call as_node{after(all_.runtime_.clock(), timeout + all_.timeout_),
                            {auth::Principal::root(), "drumlin:Serve"}};
  store::ReadChanges read{bucket_, {}, group_.cursor};
  read.wait = timeout;
  group_.reading = true;
  auto found = all_.store_.ask(std::move(read), as_node);
  group_.reading = false;
  group_.read_ended.notify_all();
  if (found.ok()) {
    group_.cursor = std::move(found->position);
  } else {
    group_.cursor.reset();
    group_.failure = found.status();
    ++group_.failures;
  }
  if (!found.ok() || found->gap) {
    for (const auto& [key, waiter] : group_.by_key)
      waiter->wake();
    return;
  }
  for (const feed::Change& change : found->changes) {
    const auto [first, end] = group_.by_key.equal_range(change.event->key);
    for (auto each = first; each != end; ++each)
      each->second->wake();
  }
}

void KeyWaiters::Waiter::wake() {
  changed_ = true;
  woken_.notify_one();
}

// Wakes another waiter to read the feed. If that one leaves instead, it calls this too.
void KeyWaiters::Waiter::pass_turn() {
  if (!group_.reading && !group_.idle.empty()) group_.idle.begin()->second->woken_.notify_one();
}

}  // namespace drumlin::api
