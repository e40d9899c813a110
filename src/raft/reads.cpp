// Heartbeats and reads of raft::Raft.
#include <algorithm>

#include "base/rule.h"
#include "raft/raft.h"

namespace drumlin::raft {

void Raft::broadcast_heartbeat() {
  for (const auto& [peer, progress] : progress_) {
    Message m;
    m.type = MessageType::kHeartbeat;
    m.to = peer;
    // Beyond its match the follower may hold other entries than ours.
    m.commit = std::min(commit_, progress.match);
    m.round = round_;
    m.mark = healed_mark_of_older_peer(progress);
    send(std::move(m));
  }
}

void Raft::handle_heartbeat(const Message& m) {
  DRUMLIN_CHECK(role_ != Role::kLeader);  // two leaders of one term
  if (role_ != Role::kFollower) become_follower(term_, m.from);
  leader_ = m.from;
  election_elapsed_ = leaderless_timeouts_ = 0;
  advance_commit(std::min(m.commit, log_.last_index()));
  Message reply;
  reply.type = MessageType::kHeartbeatReply;
  reply.to = m.from;
  reply.round = m.round;
  send(std::move(reply));
}

void Raft::handle_heartbeat_reply(const Message& m) {
  Progress& progress = progress_.at(m.from);
  progress.recently_active = true;
  note_losses(m, progress);
  progress.round = std::max(progress.round, m.round);
  end_read_round();
  // An append or its answer may have been lost: a probe is sent again, a window is looked into.
  if (progress.state == Progress::State::kProbe) {
    progress.probe_sent = false;
  } else if (progress.state == Progress::State::kReplicate && progress.next <= log_.start()) {
    want_snapshot(m.from, progress);  // nothing can be said of the entry before the next one
  } else if (progress.state == Progress::State::kReplicate && progress.match < log_.last_index() &&
             !progress.fetching && (!may_send(progress) || progress.next > log_.last_index())) {
    probe("raft.window_checked");
    send_check(m.from, progress);
  }
  send_appends(m.from);
}

// A read is confirmed by a round that began after it came: an earlier round proves nothing about the
// time since.
Status Raft::read_index(uint64_t id) {
  if (role_ != Role::kLeader) return Status::not_leader(leader_.value());
  if (state_lost_) return Status::not_leader(0);
  reads_waiting_.push_back(id);
  begin_read_round();
  return {};
}

// A later leader needs a vote of `asker` or of this node. Neither had given one when the read began.
std::optional<LogIndex> Raft::read_index_with(NodeId asker, Term term, DiskId disk) const {
  if (role_ != Role::kLeader || state_lost_ || term != term_) return std::nullopt;
  if (log_.term_at(commit_) != term_ || members().has_other_disk(asker, disk)) return std::nullopt;
  const auto confirms = [&](NodeId node) { return node == config_.self || node == asker; };
  return members().has_quorum(confirms) ? std::optional(commit_) : std::nullopt;
}

void Raft::forget_read(uint64_t id) {
  std::erase(reads_waiting_, id);
}

void Raft::begin_read_round() {
  if (round_open_ || reads_waiting_.empty()) return;
  // Before its own first commit a leader does not know what is committed.
  if (log_.term_at(commit_) != term_) return;
  ++round_;
  round_open_ = true;
  for (const uint64_t id : std::exchange(reads_waiting_, {}))
    reads_in_round_.push_back({id, commit_});
  broadcast_heartbeat();
  end_read_round();
}

void Raft::end_read_round() {
  if (!round_open_) return;
  const auto confirms = [this](NodeId node) {
    return node == config_.self || progress_.at(node).round >= round_;
  };
  if (DRUMLIN_RULE("confirmed-read") && !members().has_quorum(confirms)) return;
  round_open_ = false;
  for (const PendingRead& read : std::exchange(reads_in_round_, {})) {
    output().reads_ready.push_back({read.id, read.index});
  }
  begin_read_round();
}

void Raft::fail_reads() {
  if (!reads_in_round_.empty() || !reads_waiting_.empty()) probe("raft.reads_failed");
  for (const PendingRead& read : std::exchange(reads_in_round_, {})) {
    output().reads_failed.push_back(read.id);
  }
  for (const uint64_t id : std::exchange(reads_waiting_, {}))
    output().reads_failed.push_back(id);
  round_open_ = false;
}

}  // namespace drumlin::raft
