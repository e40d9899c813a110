// CutParticipant: the part of one shard's leader in a short cut (router/cut/short_cut.h).
#pragma once

#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "raft/raft.h"
#include "replica/applier.h"
#include "replica/write_pause.h"
#include "rpc/kind.h"
#include "shard/site/cut.h"

namespace drumlin::replica {

// Where a leader's log ends. The entry may not be committed yet.
struct LogEnd {
  uint32_t shard = 0;
  Term term;
  LogIndex index;
  bool operator==(const LogEnd&) const = default;
  void fields(auto& a) { a(shard, term, index); }
};

struct LogEnds {
  std::vector<LogEnd> each;
  void fields(auto& a) { a(each); }
};
struct ShardPositions {
  std::map<uint32_t, shard::ShardPosition> by_shard;
  void fields(auto& a) { a(by_shard); }
};

// Pauses proposals in all shards that the node leads.
struct PauseShards {
  static constexpr rpc::Kind kKind{
      .number = 92, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = LogEnds;
  Duration pause{};  // after which they go on by themselves
  void fields(auto& a) { a(pause); }
};
// Ends the pauses. The answer has those shards whose logs are confirmed to have ended there.
struct ResumeShards {
  static constexpr rpc::Kind kKind{
      .number = 93, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = ShardPositions;
  std::vector<LogEnd> ends;
  Duration timeout{};  // 0: the cut was given up, and nothing is confirmed
  void fields(auto& a) { a(ends, timeout); }
};
// What the shards that the node leads have applied. It pauses and confirms nothing.
struct SurveyShards {
  static constexpr rpc::Kind kKind{
      .number = 94, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = ShardPositions;
};

class CutParticipant {
 public:
  // Returns once a majority has confirmed, after the call began, that this replica leads.
  using ConfirmLeadership = std::function<Status(Instant deadline)>;

  // All references must outlive it. `applied` is notified after each entry.
  CutParticipant(uint32_t shard, const raft::Raft& core, const Applier& applier, WritePause& pause,
                 WaitQueue& applied, ConfirmLeadership confirm)
      : shard_(shard),
        core_(core),
        applier_(applier),
        pause_(pause),
        applied_(applied),
        confirm_(std::move(confirm)) {}

  // nullopt: this replica does not lead.
  std::optional<LogEnd> pause(Duration length);
  // Returns whether nothing was appended since pause() returned `end`.
  bool resume(const LogEnd& end);
  // After resume(): waits until that entry is applied, and no other leader can have existed during
  // the pause. Yields. kNotLeader, kTimeout.
  Result<shard::ShardPosition> confirm(const LogEnd& end, Instant deadline);

  void on_applied(LogIndex index);
  // Then no later entry may be applied before on_applied() of this one.
  bool wants_position_after(LogIndex index) const;

 private:
  std::optional<LogEnd> log_end() const;

  const uint32_t shard_;
  const raft::Raft& core_;
  const Applier& applier_;
  WritePause& pause_;
  WaitQueue& applied_;
  const ConfirmLeadership confirm_;
  // Of the latest pauses. Later entries may be applied before confirm() runs.
  std::map<std::pair<Term, LogIndex>, std::optional<shard::ShardPosition>> positions_;
};

}  // namespace drumlin::replica
