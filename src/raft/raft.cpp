#include "raft/raft.h"

#include <algorithm>

namespace drumlin::raft {
namespace {

bool is_of_leader(MessageType type) {
  return type == MessageType::kAppend || type == MessageType::kHeartbeat ||
         type == MessageType::kTimeoutNow;
}

}  // namespace

Raft::Raft(Config config, HardState hard_state, Log log, LogIndex commit, Damage damage)
    : config_(std::move(config)),
      founders_{{config_.voters.begin(), config_.voters.end()}, {}, {}},
      log_(std::move(log)),
      // An entry of a term proves that the term has begun, even if its hard state was never ours.
      term_(std::max(hard_state.term, log_.last_term())),
      vote_(term_ == hard_state.term ? hard_state.vote : NodeId()),
      durable_state_(hard_state),
      commit_(commit),
      applied_(commit),
      durable_(log_.last_index()) {
  DRUMLIN_CHECK(!founders_.voters.empty());
  DRUMLIN_CHECK_LE(commit_, log_.last_index());
  DRUMLIN_CHECK_GE(commit_, log_.start());
  if (HardState{term_, vote_} != durable_state_) output().hard_state = HardState{term_, vote_};
  set_damage(damage);
  reset_election_timer();
  // Nobody else could lead: no reason to wait.
  if (alone()) election_timeout_ = 1;
}

Output Raft::take_output() {
  has_output_ = false;
  return std::exchange(output_, Output{});
}

// Pre-votes promise nothing and change nothing; everything else speaks for a term and must not be
// said by a node that could forget, in a crash, that it has entered that term or voted in it.
void Raft::send(Message message) {
  message.from = config_.self;
  message.from_disk = config_.disk;
  if (is_of_leader(message.type)) message.to_disk = members().disk_of(message.to);
  if (message.type == MessageType::kAppendReply || message.type == MessageType::kHeartbeatReply) {
    message.mark = damage_.mark;
    message.needs_snapshot = state_lost_;
    message.can_lead = can_lead();
    message.lacks_from = lacks_from_;
  }
  const bool pre_vote =
      message.type == MessageType::kPreVote || message.type == MessageType::kPreVoteReply;
  if (!pre_vote) {
    message.term = term_;
    if (durable_state_ != HardState{term_, vote_}) {
      gate(std::move(message));
      return;
    }
  }
  output().messages.push_back(std::move(message));
}

// While the disk hangs, peers ask again and again: only the newest message of each kind to a peer waits.
// To drop the older is what a network may do, so nothing that is said becomes false; nor is any missed:
//   vote             there is one a term and peer
//   vote reply       the first answer to a candidate counts; a later one of the same verdict is equal
//   append reply     yes: the index only grows within a term. no: it answers the leader's newest
//                    attempt; older ones are over. Neither stands for the other, so both may wait
//   heartbeat reply  rounds only grow; if an old heartbeat came late, the next one asks again
// A leader's own messages never wait: it leads because its vote is durable.
void Raft::gate(Message message) {
  std::erase_if(gated_, [&](const Message& older) {
    return older.to == message.to && older.type == message.type && older.reject == message.reject;
  });
  gated_.push_back(std::move(message));
}

void Raft::release_gated() {
  for (Message& message : std::exchange(gated_, {}))
    output().messages.push_back(std::move(message));
}

void Raft::hard_state_persisted(HardState state) {
  // A superseded state says nothing about the present one: the file has, or will have, a later one.
  if (state != HardState{term_, vote_}) return;
  durable_state_ = state;
  release_gated();
  report_if_healed();
  if (role_ == Role::kCandidate && vote_ == config_.self) {
    votes_.record(config_.self, own_vote());
    count_votes();
  }
}

void Raft::tick(uint64_t number) {
  // The ticks that were left out count as time in which a follower has been able to lead.
  for (auto& [peer, progress] : progress_) {
    if (progress.can_lead && number > ticks_) progress.can_lead_ticks += number - ticks_ - 1;
  }
  ticks_ = number;
  if (role_ == Role::kLeader && state_lost_) end_standing_in();
  if (role_ == Role::kLeader) {
    if (++quorum_elapsed_ >= config_.election_ticks_max) check_quorum();
    if (role_ != Role::kLeader) return;
    tick_transfer();
    end_read_round();  // a change of members may have left fewer to wait for
    // By the count of all ticks, not since the last heartbeat: the groups of a node, which are ticked
    // together, then speak in the same tick and share a frame to each peer.
    if (ticks_ % config_.heartbeat_ticks == 0) broadcast_heartbeat();
    continue_change();
    return;
  }
  if (++election_elapsed_ >= election_timeout_) time_out();
}

bool Raft::is_idle() const {
  const LogIndex last = log_.last_index();
  if (!can_lead() || lacks_from_ != LogIndex() || commit_ != last || durable_ != last) return false;
  if (role_ != Role::kLeader) return role_ == Role::kFollower && leader_ != NodeId() && is_member();
  if (transferee_ != NodeId() || members().joint() || round_open_) return false;
  return copies() == progress_.size() + 1 && std::ranges::all_of(progress_, [&](const auto& peer) {
           const Progress& progress = peer.second;
           return progress.match == last && progress.sound && progress.can_lead &&
                  progress.state == Progress::State::kReplicate;
         });
}

void Raft::heard_of_leader(NodeId leader, uint32_t ticks_ago) {
  if (role_ == Role::kFollower && leader_ == leader && leader != NodeId())
    election_elapsed_ = ticks_ago;
}

void Raft::set_disk_stalled(bool stalled) {
  disk_stalled_ = stalled;
  if (!stalled || alone() || role_ == Role::kFollower) return;
  probe("raft.stepped_down_for_disk");
  become_follower(term_, NodeId());
}

void Raft::set_state_lost(bool lost) {
  state_lost_ = lost;
  if (!lost || role_ == Role::kFollower) return;
  become_follower(term_, NodeId());
}

// Enters a later term, and answers the leader of an earlier one. False: the message is done with.
bool Raft::check_term(const Message& message) {
  const MessageType type = message.type;
  const bool from_leader = type == MessageType::kAppend || type == MessageType::kHeartbeat;
  // Not already at the start: a replica that was removed meanwhile would get ahead of its group.
  if (from_leader && message.term == term_ && term_ <= damaged_in_) {
    probe("raft.damage_ends_term");
    become_follower(term_ + 1, NodeId());
  }
  if (message.term > term_) {
    // A granted pre-vote carries the term that we would campaign in: not yet anybody's.
    const bool hypothetical = type == MessageType::kPreVoteReply && !message.reject;
    const bool stands_again = role_ == Role::kLeader && message.transfer;
    if (!hypothetical) {
      become_follower(message.term, from_leader ? message.from : NodeId());
    }
    if (!stands_again) return true;
    become_candidate(/*transfer=*/true);  // at once, so that clients wait for no timeout
  } else if (message.term < term_ && from_leader) {
    // A leader of the past, or one whose follower has moved on without it.
    tell_term(message.from, message.term, message.index);
  }
  return message.term == term_;
}

void Raft::tell_term(NodeId leader, Term its_term, LogIndex index) {
  if (its_term >= term_) return;
  Message reply;
  reply.type = MessageType::kAppendReply;
  reply.to = leader;
  reply.reject = true;
  reply.index = index;
  reply.transfer = its_term == damaged_in_ && term_ == damaged_in_ + 1 && vote_ == NodeId() &&
                   leader_ == NodeId();
  send(std::move(reply));
}

bool Raft::is_for_other_disk(const Message& message) const {
  return is_of_leader(message.type) && message.to_disk != config_.disk;
}

void Raft::step(Message message) {
  DRUMLIN_CHECK_EQ(message.to, config_.self);
  if (message.from == config_.self || is_for_other_disk(message)) return;
  const MessageType type = message.type;
  const bool vote_request = type == MessageType::kPreVote || type == MessageType::kVote;
  if (vote_request) {
    handle_vote_request(message);
    return;
  }
  if (!check_term(message)) return;
  const bool answer = type == MessageType::kAppendReply || type == MessageType::kHeartbeatReply;
  if (answer && !progress_.contains(message.from)) return;  // not our follower, or not any more
  if (answer && members().has_other_disk(message.from, message.from_disk)) return;
  switch (type) {
    case MessageType::kPreVoteReply:
    case MessageType::kVoteReply:
      handle_vote_reply(message);
      break;
    case MessageType::kAppend:
      handle_append(message);
      break;
    case MessageType::kAppendReply:
      handle_append_reply(message);
      break;
    case MessageType::kHeartbeat:
      handle_heartbeat(message);
      break;
    case MessageType::kHeartbeatReply:
      handle_heartbeat_reply(message);
      break;
    case MessageType::kTimeoutNow:
      handle_timeout_now(message);
      break;
    case MessageType::kPreVote:
    case MessageType::kVote:
      break;
  }
  if (answer) note_ability(message);
  continue_change();
}

Result<Proposed> Raft::propose(Blob data) {
  if (role_ != Role::kLeader) return Status::not_leader(leader_.value());
  if (state_lost_ || transferee_ != NodeId()) return Status::not_leader(0);
  // One proposal is always taken, however large: else it could never be.
  if (uncommitted_bytes_ > 0 && uncommitted_bytes_ + data.size() > config_.max_uncommitted_bytes) {
    return Status(Code::kExhausted, "too many bytes wait for their commit");
  }
  append_own(EntryKind::kCommand, std::move(data));
  for (const auto& [peer, unused] : progress_)
    send_appends(peer);
  return Proposed{term_, log_.last_index()};
}

void Raft::applied(LogIndex index) {
  DRUMLIN_CHECK_LE(index, commit_);
  applied_ = std::max(applied_, index);
  log_.evict(std::min(applied_, durable_));
}

}  // namespace drumlin::raft
