// What the leader of a shard does by itself, with each tick. A duty proposes at most one command
// and does not wait for it. It keeps nothing that the next leader needs.
#pragma once

#include <functional>

#include "replica/applier.h"
#include "replica/cluster_time.h"
#include "replica/services.h"
#include "replica/write_pause.h"

namespace drumlin::replica {

// The parts of a group that duties use.
struct LedShard {
  Services& services;
  Loop& loop;
  GroupId id;
  raft::Raft& core;
  const Applier& applier;
  const WritePause& pause;
  std::function<Result<raft::Proposed>(shard::Payload command)> propose;
};

class LeaderDuty {
 public:
  explicit LeaderDuty(LedShard shard) : shard_(std::move(shard)) {}
  virtual ~LeaderDuty() = default;
  // Does not yield. REQUIRES: this node leads the shard.
  virtual void tick() = 0;

 protected:
  const LedShard shard_;
};

// The highest level of a shard that one of its replicas allows. `served`: as
// ClusterView::level_of(). `leaves`: the registry wants the replica removed. Pure.
uint32_t level_allowed_by(std::optional<uint32_t> served, bool leaves);

// Raises the shard's feature level (shard/features.h) once all its replicas support a higher one.
class LevelRaiser final : public LeaderDuty {
 public:
  using LeaderDuty::LeaderDuty;
  void tick() override;
  // Whether the log may have a higher level than the shard has applied.
  bool may_be_rising() const;

 private:
  Term raised_in_;          // the last term in which this leader proposed a higher level...
  uint32_t raised_to_ = 0;  // ...and which one
};

// Takes the next step towards the shard's target: see members/member_change.h.
class Mover final : public LeaderDuty {
 public:
  Mover(LedShard shard, const LevelRaiser& raiser)
      : LeaderDuty(std::move(shard)), raiser_(raiser) {}
  void tick() override;

 private:
  const LevelRaiser& raiser_;
};

// Corrects the shard's date if it has been in the future for a while.
class DateCorrector final : public LeaderDuty {
 public:
  using LeaderDuty::LeaderDuty;
  // Called before each tick, and on followers too, so that a new leader need not wait again.
  void watch();
  void tick() override;

 private:
  Instant ahead_since_ = kNever;
};

// Gives the times that the leader puts into entries. It measures the shard's instant
// (shard/time/log_time.h) by the monotonic clock, for when the wall clocks have gone back.
class EntryClock final : public LeaderDuty {
 public:
  using LeaderDuty::LeaderDuty;
  void tick() override;
  shard::EntryTime now();
  // What the instant of an entry would be now, or less at a level whose entries cannot say so.
  WallTime instant();
  // How far the instant is ahead of the clocks now. A follower may call it too, and gets less.
  Duration ahead();
  WallTime earliest() const { return range(cluster_time().time).earliest; }

 private:
  ClusterTime::Now cluster_time() const;
  TimeRange range(WallTime time) const;
  WallTime time_reached(WallTime time) const;
  WallTime measure(WallTime reached);

  Term term_;  // in which `instant_` is measured
  WallTime instant_{};
  Instant measured_{};
};

// Has objects deleted whose time to live is over.
class Expirer final : public LeaderDuty {
 public:
  Expirer(LedShard shard, EntryClock& clock) : LeaderDuty(std::move(shard)), clock_(clock) {}
  void tick() override;
  bool is_due(Duration late_by = {}) const;
  void became_leader() { proposed_ = LogIndex(); }

 private:
  bool has_unlogged_time() const;

  EntryClock& clock_;
  LogIndex proposed_;  // the last command in this term
};

}  // namespace drumlin::replica
