// ClusterTime: the wall time according to the clocks of all nodes, one of which may be wrong.
//
// The median of all clocks that answer, including our own, counts as correct; our own clock is
// clamped to within kBound of the median. With an even number of clocks, any time between the
// middle two is a median: the last agreed time, advanced by the monotonic clock, decides between
// them. So two remaining nodes keep the time on which three had agreed. The same applies without
// answers from a majority. A node that has never agreed with others uses its own clock. See
// decision 26.
//
// The median itself can jump. range() tells what the time can be then.
#pragma once

#include <algorithm>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "base/concurrency/guarded.h"
#include "base/strong_id.h"
#include "observe/observer.h"
#include "replica/time/time_bounds.h"
#include "rpc/peer_clock.h"
#include "runtime/runtime.h"

namespace drumlin::replica {

class ClusterTime {
 public:
  static constexpr Duration kBound = 500ms;

  // The clocks of all other nodes. They must outlive this object.
  using Peers = std::map<NodeId, const rpc::PeerClock*>;
  ClusterTime(Runtime& runtime, observe::Observer observer, NodeId self, Peers peers,
              TimeBounds::Options steps = {});
  void set_peers(Peers peers);
  // The nodes of one host have one clock, which counts once. A node without a host has its own.
  using Hosts = std::map<NodeId, std::string>;
  void set_hosts(Hosts hosts) { hosts_ = std::move(hosts); }

  struct Now {
    WallTime time{};
    size_t clocks = 1;  // number of clocks asked, including our own
    // A majority of the nodes answered, and their median is unambiguous. Only then may a date be
    // corrected backwards.
    bool sure = false;
  };
  // The time according to the median of the last look(). Cheap, as every log entry gets this
  // timestamp.
  Now now() const { return now(runtime_.clock()); }
  // The same for any reactor of the node, with its clock.
  Now now(const Clock& clock) const;

  // These are as TimeBounds', which has seen each look(). `time`: of now().
  TimeRange range(const Clock& clock, WallTime time) const;
  WallTime reached(const Clock& clock, WallTime time) const;
  WallTime without_last_step(const Clock& clock, WallTime time) const;
  bool has_counted_its_stop() const { return bounds_.get().has_counted_its_stop(); }
  // Whether the earliest time lacks the last stop only until the other clocks have answered, which
  // takes at most PeerClock::kSilence.
  bool is_about_to_count_its_stop() const;
  bool doubts_its_stop() const { return bounds_.get().doubts_its_stop(); }
  void confirm_stop(WallTime counted_elsewhere);
  void share_doubt(WallTime counted_elsewhere);
  std::optional<TimeBounds::Record> record() const;
  void resume(TimeBounds::Record record);

  // Called with each tick. Reads all clocks, updates the metrics, and logs when a clock becomes
  // wrong or right again. Does not yield.
  void look();

  struct Offset {
    NodeId node;
    Duration ahead{};  // offset from the median
  };
  struct Report {
    Now now;
    Duration own{};             // how far our clock is ahead of the median
    std::vector<Offset> peers;  // the nodes that answer
    std::optional<TimeBounds::Step> step;
  };
  Report report() const;

 private:
  struct Median {
    // The wall time at which our monotonic clock was zero. Every time between the two is equally
    // plausible; they differ as long as the clocks do not agree.
    WallTime earliest{};
    WallTime latest{};
    Duration apart{};  // distance between the two clocks in the middle
    size_t clocks = 1;
    bool sure = false;
    Instant taken{};
    bool alone = false;  // the cluster has no other node
    bool majority = false;
    TimeRange shown{};  // as TimeBounds::observe() takes it, whatever was agreed earlier

    WallTime nearest(WallTime to) const { return std::clamp(to, earliest, latest); }
  };
  using Readings = std::map<NodeId, rpc::PeerClock::Reading>;
  Readings read() const;
  Median median(const Readings& readings) const;
  WallTime at_zero(WallTime now) const;
  void judge(NodeId node, Duration ahead, Duration error);
  void judge(const Median& now);
  void observe(TimeRange shown, bool majority);

  Runtime& runtime_;
  observe::Observer observer_;
  const NodeId self_;
  Peers peers_;
  Hosts hosts_;
  Guarded<std::optional<Median>> median_;  // at the last look
  std::optional<WallTime> agreed_;         // the last median that was sure
  std::set<NodeId> wrong_;                 // nodes whose clocks were logged as wrong
  bool undecided_ = false;                 // a contradiction of the clocks was logged
  Guarded<TimeBounds> bounds_;
  std::optional<Instant> first_look_;
  bool has_jumped_ = false;  // a step was logged
  observe::Gauge& own_gauge_;
  observe::Gauge& peer_gauge_;
};

}  // namespace drumlin::replica
