#include "replica/cut/cut_participant.h"

#include <algorithm>

#include "replica/transport/wire.h"

namespace drumlin::replica {
namespace {

constexpr size_t kMaxPositions = 8;  // more than there are cuts at once

}  // namespace

std::optional<LogEnd> CutParticipant::log_end() const {
  if (core_.role() != raft::Role::kLeader) return std::nullopt;
  return LogEnd{shard_, core_.term(), core_.last_index()};
}

std::optional<LogEnd> CutParticipant::pause(Duration length) {
  const std::optional<LogEnd> end = log_end();
  if (!end) return std::nullopt;
  pause_.hold_all(length);
  if (positions_.size() >= kMaxPositions) positions_.erase(positions_.begin());
  auto& position = positions_[{end->term, end->index}];
  if (applier_.applied() == end->index) position = applier_.position();
  return end;
}

bool CutParticipant::resume(const LogEnd& end) {
  pause_.hold_all(Duration(0));
  return log_end() == end;
}

void CutParticipant::on_applied(LogIndex index) {
  const auto wanted = positions_.find({applier_.applied_term(), index});
  if (wanted == positions_.end()) return;
  DRUMLIN_CHECK_EQ(applier_.applied(), index);
  wanted->second = applier_.position();
}

bool CutParticipant::wants_position_after(LogIndex index) const {
  return std::ranges::any_of(positions_,
                             [index](const auto& each) { return each.first.second == index; });
}

Result<shard::ShardPosition> CutParticipant::confirm(const LogEnd& end, Instant deadline) {
  DRUMLIN_TRY(confirm_(deadline));
  for (;;) {
    const auto wanted = positions_.find({end.term, end.index});
    // A confirmation in a later term says nothing about the pause.
    if (core_.term() != end.term || wanted == positions_.end()) return not_leader({});
    if (wanted->second) return *wanted->second;
    if (applied_.wait(deadline) != Wake::kNotified)
      return Status(Code::kTimeout, "the end of the log was not applied in time");
  }
}

}  // namespace drumlin::replica
