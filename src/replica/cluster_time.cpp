#include "replica/cluster_time.h"

#include <algorithm>

namespace drumlin::replica {

ClusterTime::ClusterTime(Runtime& runtime, observe::Observer observer, NodeId self, Peers peers,
                         TimeBounds::Options steps)
    : runtime_(runtime),
      observer_(observer),
      self_(self),
      bounds_(TimeBounds(steps)),
      own_gauge_(observer.metrics.gauge(
          "drumlin_clock_offset_seconds",
          "How far this node's clock is ahead of the median of the cluster's clocks")),
      peer_gauge_(observer.metrics.gauge(
          "drumlin_clock_peer_offset_seconds",
          "Offset from the median of the peer's clock that is furthest from it")) {
  set_peers(std::move(peers));
}

void ClusterTime::set_peers(Peers peers) {
  const bool was_alone = peers_.empty();
  peers_ = std::move(peers);
  if (peers_.empty()) {
    agreed_.reset();
    median_.set(Median{.alone = true});
  } else if (was_alone) {
    median_.set(std::nullopt);
  }
}

WallTime ClusterTime::at_zero(WallTime now) const {
  return now - runtime_.clock().now().time_since_epoch();
}

ClusterTime::Readings ClusterTime::read() const {
  Readings out;
  out[self_] = {runtime_.clock().wall(), Duration(0)};
  for (const auto& [node, clock] : peers_) {
    if (const auto reading = clock->read(runtime_.clock().now())) out[node] = *reading;
  }
  return out;
}

ClusterTime::Median ClusterTime::median(const Readings& readings) const {
  std::vector<WallTime> times;
  std::set<std::string_view> counted;
  const auto is_first_of_host = [&](NodeId node) {
    const auto host = hosts_.find(node);
    return host == hosts_.end() || counted.insert(host->second).second;
  };
  for (const auto& [node, reading] : readings) {
    if (is_first_of_host(node)) times.push_back(at_zero(reading.time));
  }
  size_t silent = 0;
  for (const auto& [node, clock] : peers_) {
    if (!readings.contains(node) && is_first_of_host(node)) ++silent;
  }
  std::sort(times.begin(), times.end());
  const WallTime low = times[(times.size() - 1) / 2];
  const WallTime high = times[times.size() / 2];
  const bool majority = times.size() > silent;
  Median out{low, high, high - low, times.size(), majority, runtime_.clock().now()};
  out.majority = majority;
  const size_t quorum = ((times.size() + silent) / 2) + 1;
  out.shown =
      majority ? TimeRange{times[times.size() - quorum], times[quorum - 1]} : TimeRange{low, high};
  if (agreed_) {
    out.earliest = out.latest = majority ? out.nearest(*agreed_) : *agreed_;
  } else if (out.clocks == 1) {
    out.earliest = WallTime::min();  // our own clock cannot confirm itself
    out.latest = WallTime::max();
  } else if (out.apart > kBound) {
    out.sure = false;
  }
  return out;
}

ClusterTime::Now ClusterTime::now(const Clock& clock) const {
  const WallTime own = clock.wall();
  const std::optional<Median> last = median_.get();
  if (!last || last->alone) return {own, 1, last.has_value()};
  const Duration up = clock.now().time_since_epoch();
  const WallTime middle = last->nearest(own - up) + up;
  // After a pause of the process, all readings are too old.
  const bool recent = clock.now() - last->taken <= rpc::PeerClock::kSilence;
  return {std::clamp(own, middle - kBound, middle + kBound), recent ? last->clocks : 1,
          recent && last->sure};
}

ClusterTime::Report ClusterTime::report() const {
  const Readings readings = read();
  const WallTime own = at_zero(readings.at(self_).time);
  const WallTime middle = median(readings).nearest(own);
  Report out{now(), own - middle, {}, bounds_.get().step(runtime_.clock().now())};
  for (const auto& [node, reading] : readings) {
    if (node != self_) out.peers.push_back({node, at_zero(reading.time) - middle});
  }
  return out;
}

TimeRange ClusterTime::range(const Clock& clock, WallTime time) const {
  return bounds_.get().range(clock.now(), time);
}

WallTime ClusterTime::reached(const Clock& clock, WallTime time) const {
  return bounds_.get().reached(clock.now(), time);
}

WallTime ClusterTime::without_last_step(const Clock& clock, WallTime time) const {
  return bounds_.get().without_last_step(clock.now(), time);
}

bool ClusterTime::is_about_to_count_its_stop() const {
  const TimeBounds bounds = bounds_.get();
  if (!bounds.awaits_witnesses()) return false;
  const WallTime time = now().time;
  return bounds.range(runtime_.clock().now(), time).earliest < time;
}

void ClusterTime::confirm_stop(WallTime counted_elsewhere) {
  TimeBounds bounds = bounds_.get();
  bounds.confirm_stop(runtime_.clock().now(), counted_elsewhere);
  bounds_.set(bounds);
}

void ClusterTime::share_doubt(WallTime counted_elsewhere) {
  TimeBounds bounds = bounds_.get();
  bounds.share_doubt(runtime_.clock().now(), counted_elsewhere);
  bounds_.set(bounds);
}

std::optional<TimeBounds::Record> ClusterTime::record() const {
  return bounds_.get().record(runtime_.clock().now());
}

void ClusterTime::resume(TimeBounds::Record record) {
  TimeBounds bounds = bounds_.get();
  bounds.resume(runtime_.clock().now(), record);
  bounds_.set(bounds);
}

void ClusterTime::observe(TimeRange shown, bool majority) {
  using Witnesses = TimeBounds::Witnesses;
  const Instant now = runtime_.clock().now();
  first_look_ = first_look_.value_or(now);
  const bool has_waited = now - *first_look_ > rpc::PeerClock::kSilence;
  const Witnesses few = has_waited ? Witnesses::kAllThatRun : Witnesses::kFew;
  TimeBounds bounds = bounds_.get();
  bounds.observe(now, shown, majority ? Witnesses::kMajority : few);
  bounds_.set(bounds);
  const std::optional<TimeBounds::Step> step = bounds.step(now);
  if (has_jumped_ == step.has_value()) return;
  has_jumped_ = step.has_value();
  if (!step) return observer_.log.info("clock", "the time is no longer in doubt", {});
  runtime_.probe("clock.jumped");
  observer_.log.warn("clock",
                     "the time has jumped, or the node was stopped for long: nothing ends because "
                     "of that until it has lasted for timers.clock_step_ms. Check the date",
                     {{"step_s", to_seconds(step->size)}});
}

void ClusterTime::look() {
  const WallTime own = runtime_.clock().wall();
  if (peers_.empty()) return observe({own, own}, /*majority=*/true);
  const Readings readings = read();
  const Median found = median(readings);
  median_.set(found);
  const Duration up = runtime_.clock().now().time_since_epoch();
  observe({found.shown.earliest + up, found.shown.latest + up}, found.majority);
  const WallTime middle = found.nearest(at_zero(readings.at(self_).time));
  if (found.sure) agreed_ = middle;
  Duration furthest{};
  for (const auto& [node, reading] : readings) {
    const Duration ahead = at_zero(reading.time) - middle;
    if (found.sure) judge(node, ahead, reading.error);
    if (node == self_) {
      own_gauge_.Set(to_seconds(ahead));
    } else if (std::chrono::abs(ahead) > std::chrono::abs(furthest)) {
      furthest = ahead;
    }
  }
  peer_gauge_.Set(to_seconds(furthest));
  judge(found);
}

void ClusterTime::judge(NodeId node, Duration ahead, Duration error) {
  const Duration off = std::chrono::abs(ahead);
  const bool was = wrong_.contains(node);
  // Hysteresis, so that a clock close to a limit does not fill the log.
  if (was ? off + error > kBound / 2 : off - error <= kBound) return;
  if (was) {
    wrong_.erase(node);
    observer_.log.warn("clock", "the clock of node " + node.to_string() + " is right again",
                       {{"wrong_node", node}, {"ahead_s", to_seconds(ahead)}});
    return;
  }
  wrong_.insert(node);
  runtime_.probe("clock.wrong");
  const std::string what = node == self_
                               ? "this node's clock is wrong, and the median of all clocks counts "
                                 "for Last-Modified and signatures: check NTP on node "
                               : "the clock of another node is wrong: check NTP on node ";
  observer_.log.warn("clock", what + node.to_string(),
                     {{"wrong_node", node}, {"ahead_s", to_seconds(ahead)}});
}

// Two clocks, or two halves of all clocks, contradict each other, and there is no earlier agreement
// that decides which is right.
void ClusterTime::judge(const Median& now) {
  const bool undecided = !now.sure && now.clocks > 1 && now.apart > kBound;
  if (undecided == undecided_) return;
  undecided_ = undecided;
  if (undecided) runtime_.probe("clock.undecided");
  observer_.log.warn("clock",
                     undecided ? "the clocks of the nodes differ, and no majority says which is "
                                 "right: check NTP on all"
                               : "the median of the clocks decides the time again",
                     {{"apart_s", to_seconds(now.apart)}, {"clocks", now.clocks}});
}

}  // namespace drumlin::replica
