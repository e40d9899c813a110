// BodyBudget: limits a node's memory for received and sent bodies and for listings. Each user has a
// limited share, so that a slow user cannot occupy all of it. The users of a tenant have one share
// together, except in the default tenant.
//
// A request waits first for room in its user's share, in a queue per user, and then for room in the
// total, in order of arrival, so that small bodies cannot starve a large one. Bytes that wait for
// the total already count in the share. All reactors of the node use it.
#pragma once

#include <cstdint>
#include <map>

#include "base/concurrency/guarded.h"
#include "runtime/reactors.h"

namespace drumlin::router {

class BodyBudget {
 public:
  // A share larger than the total is reduced to the total.
  BodyBudget(size_t total, size_t share);
  ~BodyBudget();
  BodyBudget(const BodyBudget&) = delete;
  BodyBudget& operator=(const BodyBudget&) = delete;

  // Waits for n bytes of the user's share, then of the total. kTimeout; kInvalidArgument if n
  // exceeds share() and can never fit. `runtime`: of the calling fiber. Yields.
  Status take(Runtime& runtime, uint64_t user, size_t n, Instant deadline);
  // REQUIRES: the user has taken at least n bytes.
  void give_back(uint64_t user, size_t n);

  size_t share() const { return share_; }  // the limit of one user
  size_t in_use() const { return whole_.in_use(); }
  size_t users() const;  // that have or wait for bytes

 private:
  // Exists while its user has or waits for bytes.
  struct Share {
    explicit Share(size_t max) : bytes(max) {}
    SharedSemaphore bytes;
    size_t in_use = 0;  // taken, or waiting
  };
  using Shares = std::map<uint64_t, Share>;
  void leave(uint64_t user, size_t n, bool taken);

  SharedSemaphore whole_;
  const size_t share_;
  Guarded<Shares> shares_;
};

}  // namespace drumlin::router
