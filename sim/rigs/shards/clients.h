// Clients: the requests of rig.h. Each runs on a fiber of its node, calls the router as a front
// does, and hands the answer to the models. A restart of the node leaves its outcome unknown.
#pragma once

#include <array>
#include <cstdint>
#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/rigs/shards/change_model.h"
#include "sim/rigs/shards/cluster.h"

namespace drumlin::sim::routers {

class Clients {
 public:
  static constexpr uint32_t kFollowers = 2;
  static constexpr uint32_t kWorkers = 2;

  // `layout` and `environment` must outlive it.
  Clients(Environment& environment, const Layout& layout);

  Cluster& cluster() { return cluster_; }
  const Model& model() const { return model_; }

  // clients.cpp
  void create(NodeId node);
  void drop(NodeId node);
  void set_rule(NodeId node, bool on);
  void write(NodeId node, std::vector<Access> accesses, bool named);
  // `back`: 0 is the last named write; it wraps around.
  void retry(NodeId node, size_t back);
  void look_up(NodeId node, size_t back);
  void get(NodeId node, std::vector<Key> keys);
  void list(NodeId node);

  // change_clients.cpp. A follower and the backup make one request at a time, and skip others.
  void follow(NodeId node, uint32_t follower, size_t limit, Duration wait);
  void declare_group(NodeId node);
  void pull(NodeId node, uint32_t worker, size_t limit, Duration lease);
  void ack(NodeId node, uint32_t worker, bool all);
  void cut(NodeId node);
  void back_up(NodeId node);
  // From now on followers may be told that they have missed changes.
  void allow_gaps() { gaps_allowed_ = true; }

  size_t running() const { return running_; }
  // Requests that have ended with an error other than a missing bucket.
  size_t failures() const { return failures_; }
  // The catalogue's record, read without a request.
  std::optional<shard::BucketRecord> bucket_record();
  // Begins requests for the changes that followers or the group lack. False: they lack none.
  bool fetch_missing_changes(NodeId node);

 private:
  // What a request runs with.
  struct Request {
    store::Store& store;
    Tick began = 0;
    Instant asked{};
    Duration deadline{};
    Clock& clock;
    store::Call call() const;
    template <typename T>
    Result<typename T::Answer> ask(T request) const {
      return store.ask(std::move(request), call());
    }
  };
  struct Follower {
    bool busy = false;
    std::string cursor;  // empty: it has none
    Followed followed;
  };
  struct Backup {
    uint64_t incarnation = 0;  // 0: not enrolled
    uint64_t id = 0;
    std::vector<shard::FeedCursor> cursors;    // by partition
    std::map<std::string, std::string> image;  // bodies by key
  };

  // Runs `body` until it first waits. `busy`, if any, is true until it ends.
  void start(NodeId node, std::string_view name, std::function<Status(const Request&)> body,
             bool* busy = nullptr);
  void require(bool holds, std::string_view otherwise);
  Status object_request_ended(const Request& request, Status status);
  void attempt(NodeId node, Write& write);
  Result<store::Transacted> send(const Request& request, const Write& write);
  store::Operation operation_of(const Write& write, const Access& access) const;
  void answered(Write& write, const store::Transacted& answer);
  void got(const Request& request, Key key, const store::GotObject& object);

  Status read_changes(const Request& request, Follower& follower, size_t limit, Duration wait);
  Status enrol(const Request& request);
  Status copy_changes(const Request& request);

  Environment& environment_;
  const Layout& layout_;
  Model model_;
  ChangeModel changes_;
  size_t running_ = 0;
  size_t requests_ = 0;
  size_t failures_ = 0;
  std::vector<Write*> named_;
  size_t rules_begun_ = 0;  // requests that set the rule
  size_t rules_open_ = 0;   // those that are running, or have failed
  std::array<Follower, kFollowers> followers_;
  bool gaps_allowed_ = false;
  std::array<std::deque<Lease*>, kWorkers> unacknowledged_;
  Backup backup_;
  bool backup_busy_ = false;
  size_t enrolments_open_ = 0;  // that are running, or have failed
  Cluster cluster_;             // last: its fibers use all other members until it ends
};

}  // namespace drumlin::sim::routers
