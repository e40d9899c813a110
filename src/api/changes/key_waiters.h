// KeyWaiters: the requests of one frontend that wait for a key to change. Internal to the room.
//
// The waiters of a namespace share one cursor in its change feed. One of them at a time reads the
// feed, and wakes only the waiters of the keys that have changed.
//
// No change is missed: a waiter is registered, and the cursor exists, before it reads its key. So
// every change after that read comes after the cursor, and finds the waiter.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "runtime/runtime.h"
#include "store/store.h"

namespace drumlin::api {

class KeyWaiters {
  struct Group;

 public:
  // `timeout`: of a request to the store. References outlive the object.
  KeyWaiters(Runtime& runtime, store::Store& store, Duration timeout)
      : runtime_(runtime), store_(store), timeout_(timeout) {}

  // One request. The feed is read without the caller's permissions, so it must learn nothing from a
  // Waiter but when to read its key.
  class Waiter {
   public:
    Waiter(KeyWaiters& all, std::string bucket, const std::string& key);
    ~Waiter();
    Waiter(const Waiter&) = delete;
    Waiter& operator=(const Waiter&) = delete;

    // Call it before each read of the key: wait() then notices every later change. Yields. Errors
    // of store::ReadChanges.
    Status arm();
    // Returns true if the key may have changed since arm(), and false at `until`. Yields.
    bool wait(Instant until);

   private:
    void read_feed(Duration max_wait);
    void wake();
    void pass_turn();

    KeyWaiters& all_;
    const std::string bucket_;
    Group& group_;
    const std::multimap<std::string, Waiter*>::iterator place_;  // in Group::by_key
    const uint64_t number_;
    WaitQueue woken_;
    bool changed_ = false;
  };

 private:
  // The waiters of one namespace.
  struct Group {
    explicit Group(Runtime& runtime) : read_ended(runtime.scheduler(), runtime.clock()) {}
    std::multimap<std::string, Waiter*> by_key;
    std::map<uint64_t, Waiter*> idle;  // those in wait() that could read the feed, by number
    std::optional<feed::Position> cursor;
    bool reading = false;   // a waiter reads the feed
    uint64_t failures = 0;  // counts the reads that have failed
    Status failure;         // of the last of them
    WaitQueue read_ended;   // for those in arm()
  };

  Runtime& runtime_;
  store::Store& store_;
  const Duration timeout_;
  uint64_t waiters_made_ = 0;
  std::map<std::string, Group> groups_;  // by bucket
};

}  // namespace drumlin::api
