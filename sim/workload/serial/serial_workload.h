// SerialWorkload: concurrent clients use single requests, batches, transactions and consistent
// lists on a few keys, ranges and counters, with and without request ids. Their history must be
// strictly serializable ("serializable"). A list with a cursor, and the changes after that cursor,
// must give the final state ("list_cursor").
//
// The clients move on to new keys after some dozen requests, or a few of unknown outcome, which
// keeps each search small.
#pragma once

#include <cstdint>
#include <deque>
#include <functional>
#include <optional>
#include <string>

#include "sim/check/serial/mirror.h"
#include "sim/cluster/cluster.h"
#include "sim/plan/plan.h"
#include "sim/runtime/world.h"
#include "sim/workload/api_client.h"
#include "sim/workload/serial/round.h"
#include "sim/workload/workload.h"

namespace drumlin::sim {

class SerialWorkload final : public Workload {
 public:
  SerialWorkload(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  // Creates the namespaces, and then sends the plan's `serial_steps` requests.
  void start() override;
  // Lists all keys, and follows the changes after each cursor.
  void read_back() override;
  // Searches for a serial order of each round's history.
  void judge() const;

 private:
  struct Client {
    uint32_t number = 0;
    ApiClient api;
  };
  struct CheckedRound {
    serial::Round round;
    bool repeated = false;  // a write that may have been applied was sent again under its id
  };
  struct Follower {
    CheckedRound* round;
    std::string cursor;
    serial::Mirror mirror;
    bool missed = false;
  };

  void spawn(std::function<void(Client&)> body);
  void open(Client& client);
  void work(Client& client);
  CheckedRound& current_round(Rng& rng);
  std::optional<serial::Reply> send(Client& client, CheckedRound& round,
                                    const serial::Request& request);
  std::optional<serial::Page> list_all(Client& client, CheckedRound& round, size_t root);
  void begin_to_follow(Client& client, CheckedRound& round);
  void read_changes(Client& client, Follower& follower);
  void follow_to_end(Client& client, Follower& follower);

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  std::deque<CheckedRound> rounds_;
  std::deque<Follower> followers_;
  size_t followed_ = 0;  // followers that have reached the final state
  Instant began_{};
  uint32_t clients_ = 0;
  uint32_t steps_ = 0;
  uint64_t position_ = 0;  // in the sequence of all requests and answers
};

}  // namespace drumlin::sim
