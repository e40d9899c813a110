// Elections of raft::Raft.
#include <algorithm>

#include "raft/raft.h"

namespace drumlin::raft {
namespace {

constexpr uint32_t kPatientTimeouts = 8;

}  // namespace

void Raft::set_role(Role role) {
  if (role_ == role) return;
  if (role_ == Role::kLeader) {
    fail_reads();
    progress_.clear();
    uncommitted_.clear();
    uncommitted_bytes_ = 0;
    checked_commit_ = settled_ = LogIndex();
    transferee_ = NodeId();
    resigning_ = false;
  }
  role_ = role;
  output().role_changed = true;
}

void Raft::set_hard_state(Term term, NodeId vote) {
  DRUMLIN_CHECK_GE(term, term_);
  if (term == term_) {
    DRUMLIN_CHECK(vote_ == NodeId() || vote_ == vote);  // one vote in a term
  } else {
    gated_.clear();  // they speak for a term that is over
  }
  if (term == term_ && vote == vote_) return;
  term_ = term;
  vote_ = vote;
  output().hard_state = HardState{term, vote};
}

void Raft::reset_election_timer() {
  election_elapsed_ = 0;
  election_timeout_ = static_cast<uint32_t>(
      config_.rng.between(config_.election_ticks_min, config_.election_ticks_max));
}

void Raft::become_follower(Term term, NodeId leader) {
  set_role(Role::kFollower);
  if (term > term_) {
    set_hard_state(term, NodeId());
    verified_ = LogIndex();
  }
  leader_ = leader;
  reset_election_timer();
}

// First asks whether an election could be won, without entering a new term: a node that cannot win
// would only depose a working leader.
void Raft::campaign() {
  reset_election_timer();
  leader_ = NodeId();
  set_role(Role::kPreCandidate);
  votes_.reset();
  votes_.record(config_.self, own_vote());
  if (members().tally(votes_) == Tally::kWon) {
    become_candidate();
    return;
  }
  Message request;
  request.type = MessageType::kPreVote;
  request.term = term_ + 1;
  request_votes(std::move(request));
}

void Raft::become_candidate(bool transfer) {
  reset_election_timer();
  leader_ = NodeId();
  verified_ = LogIndex();
  set_role(Role::kCandidate);
  votes_.reset();
  set_hard_state(term_ + 1, config_.self);  // our own vote counts once it is durable
  Message request;
  request.type = MessageType::kVote;
  request.transfer = transfer;
  request_votes(std::move(request));
}

void Raft::request_votes(Message request) {
  request.index = log_.last_index();
  request.log_term = log_.last_term();
  for (const NodeId node : members().all()) {
    request.to = node;
    if (node != config_.self && members().votes(node)) send(request);
  }
}

void Raft::become_leader() {
  DRUMLIN_CHECK(role_ == Role::kCandidate);
  set_role(Role::kLeader);
  leader_ = config_.self;
  quorum_elapsed_ = 0;
  progress_.clear();
  track_members(log_.last_index() + 1);
  // What former leaders left is held in memory like our own, or every term could add as much again. What
  // is not cached (since a restart) takes none.
  for (LogIndex i = commit_ + 1; i <= log_.last_index(); ++i) {
    if (const auto entry = log_.cached(i)) count_uncommitted(i, entry->data.size());
  }
  // Only an entry of its own term tells a leader what is committed (Raft, fig. 8).
  append_own(EntryKind::kNoop, Blob());
  for (const auto& [peer, unused] : progress_)
    send_appends(peer);
}

// A leader that a majority no longer answers may have been replaced without knowing.
void Raft::check_quorum() {
  quorum_elapsed_ = 0;
  for (auto& [peer, progress] : progress_)
    progress.active = std::exchange(progress.recently_active, false);
  settled_ = std::exchange(checked_commit_, commit_);
  const auto active = [this](NodeId node) {
    return node == config_.self || progress_.at(node).active;
  };
  if (members().has_quorum(active)) return;
  probe("raft.quorum_lost");
  become_follower(term_, NodeId());
}

size_t Raft::copies() const {
  if (settled_ == LogIndex()) return 0;
  const auto whole = std::count_if(progress_.begin(), progress_.end(), [&](const auto& entry) {
    const Progress& progress = entry.second;
    return progress.active && progress.mark == 0 && !progress.sending_state &&
           progress.match >= settled_;
  });
  return static_cast<size_t>(whole) + (state_lost_ || damage_.mark != 0 ? 0 : 1);
}

bool Raft::in_lease() const {
  if (role_ == Role::kLeader) return true;
  return leader_ != NodeId() && election_elapsed_ < config_.election_ticks_min;
}

bool Raft::up_to_date(const Message& m) const {
  const std::pair ours(log_.last_term(), log_.last_index());
  const std::pair known(damage_.known_term, damage_.known_index);
  return std::pair(m.log_term, m.index) >= std::max(ours, known);
}

bool Raft::may_lead() const {
  return !damage_.certain && !state_lost_;
}

// A candidate may count this learner as a voter, by a change that a later leader has overwritten
// here. If another voter has lost entries, the candidate cannot win without this vote, and only the
// learner's log can. Not with fewer than three voters: a sole voter that has lost committed entries
// would elect the learner alone.
bool Raft::blocks_elections() const {
  return refusals_as_learner_ > kPatientTimeouts && members().learners.contains(config_.self) &&
         members().voters.size() >= 3 && !members().joint();
}

// At a timeout of one that may not lead.
bool Raft::is_interim_leader() {
  leaderless_timeouts_ = leader_ == NodeId() ? leaderless_timeouts_ + 1 : 0;
  leader_ = NodeId();
  return leaderless_timeouts_ > kPatientTimeouts && !damage_.certain && !alone();
}

// Once a majority has what our log has, one of them can lead. If it does not come to that, others may try.
void Raft::end_standing_in() {
  const bool done = commit_ == log_.last_index();
  if (!done && ++standing_in_ticks_ < kPatientTimeouts * config_.election_ticks_max) return;
  if (done) probe("raft.stood_in");
  standing_in_ticks_ = leaderless_timeouts_ = 0;
  become_follower(term_, NodeId());
}

// Of an only voter it is asked only if it may lead: then its torn tail was never acknowledged, or nobody can
// tell.
Votes::Vote Raft::own_vote() const {
  const bool remembers = damage_.mark == 0 || damage_.known_index != LogIndex() || alone();
  return remembers ? Votes::Vote::kYes : Votes::Vote::kForgetful;
}

void Raft::handle_vote_request(const Message& m) {
  const bool pre = m.type == MessageType::kPreVote;
  // Whoever hears from a leader has no reason to elect another.
  if (m.term > term_ && in_lease() && !m.transfer) {
    probe("raft.vote_refused_by_lease");
    return;
  }
  if (m.term >= term_ && !up_to_date(m)) {
    probe("raft.vote_refused_by_log");
    if (members().learners.contains(config_.self)) ++refusals_as_learner_;
  }
  if (!pre && m.term > term_) become_follower(m.term, NodeId());
  Message reply;
  reply.type = pre ? MessageType::kPreVoteReply : MessageType::kVoteReply;
  reply.to = m.from;
  if (m.term < term_) {
    reply.term = term_;
    reply.reject = true;
  } else if (pre) {
    reply.reject = m.term <= term_ || !up_to_date(m);
    reply.term = reply.reject ? term_ : m.term;
  } else {
    const bool free = vote_ == NodeId() || vote_ == m.from;
    reply.reject = !free || !up_to_date(m);
    if (!reply.reject) {
      set_hard_state(term_, m.from);
      reset_election_timer();
    }
  }
  // Not by own_vote(): a log that has lost its changes of members may wrongly say that we are alone.
  if (!reply.reject && damage_.known_index == LogIndex()) reply.mark = damage_.mark;
  send(std::move(reply));
}

void Raft::handle_vote_reply(const Message& m) {
  const bool pre = m.type == MessageType::kPreVoteReply;
  if (role_ != (pre ? Role::kPreCandidate : Role::kCandidate)) return;
  if (pre && !m.reject && m.term != term_ + 1) return;  // of an earlier campaign
  const auto granted = m.mark == 0 ? Votes::Vote::kYes : Votes::Vote::kForgetful;
  if (!m.reject && m.mark != 0) probe("raft.forgetful_vote");
  votes_.record(m.from, m.reject ? Votes::Vote::kNo : granted);
  count_votes();
}

void Raft::count_votes() {
  switch (members().tally(votes_)) {
    case Tally::kPending:
      break;
    case Tally::kWon:
      if (role_ == Role::kPreCandidate) {
        become_candidate();
      } else {
        become_leader();
      }
      break;
    case Tally::kLost:
      probe("raft.election_lost");
      become_follower(term_, NodeId());
      break;
  }
}

}  // namespace drumlin::raft
