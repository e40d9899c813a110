// Elections of raft::Raft.
#include <algorithm>

#include "base/rule.h"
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
  begin_ballot(/*transfer=*/false);
  votes_.record(config_.self, own_vote());
  count_votes();
}

void Raft::become_candidate(bool transfer) {
  reset_election_timer();
  leader_ = NodeId();
  verified_ = LogIndex();
  set_role(Role::kCandidate);
  begin_ballot(transfer);
  set_hard_state(term_ + 1, config_.self);  // our own vote counts once it is durable
  request_votes();
}

void Raft::begin_ballot(bool transfer) {
  votes_ = {};
  asked_ = {config_.self};
  ballot_is_transfer_ = transfer;
  if (!config_.is_retired) return;
  for (const NodeId node : members().all()) {
    if (config_.is_retired(node, members().disk_of(node))) votes_.record_retired(node);
  }
}

// Called again after each answer, which may name further witnesses.
void Raft::request_votes() {
  Message request;
  request.type = role_ == Role::kCandidate ? MessageType::kVote : MessageType::kPreVote;
  request.term = role_ == Role::kCandidate ? term_ : term_ + 1;
  request.transfer = ballot_is_transfer_;
  request.index = log_.last_index();
  request.log_term = log_.last_term();
  request.has_whole_term = has_whole_last_term();
  for (const NodeId node : votes_.electorate(members())) {
    request.to = node;
    if (asked_.insert(node).second) send(request);
  }
}

void Raft::become_leader() {
  DRUMLIN_CHECK(role_ == Role::kCandidate);
  set_role(Role::kLeader);
  leader_ = config_.self;
  led_term_ = term_;
  leaderless_timeouts_ = 0;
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
           progress.match >= settled_ && has_data(entry.first);
  });
  return static_cast<size_t>(whole) + (is_complete(config_.self) ? 1 : 0);
}

bool Raft::in_lease() const {
  if (role_ == Role::kLeader) return true;
  return leader_ != NodeId() && election_elapsed_ < config_.election_ticks_min;
}

bool Raft::up_to_date(const Message& m) const {
  if (!DRUMLIN_RULE("up-to-date-vote")) return true;
  return LogEnd(m.log_term, m.index) >= log_end() && !refuses_older_peer(m);
}

// Any log may be the newest, and so the only one that can win. But voters with a state come first,
// because other leaders only pass their log on.
bool Raft::may_campaign() const {
  if (is_mistaken()) return false;  // its own vote would count as that of the other disk
  if (alone() ? state_lost_ : disk_stalled_) return false;
  const bool has_nothing = log_.last_index() == (state_lost_ ? log_.start() : LogIndex());
  // If all copies are lost, an operator must restart the group: it must not begin again at entry 1.
  if (has_nothing && (damage_.certain() || !may_be_voter())) return false;
  return (may_be_voter() && !state_lost_) || leaderless_timeouts_ > kPatientTimeouts;
}

void Raft::time_out() {
  ++leaderless_timeouts_;
  if (may_campaign()) {
    campaign();
    return;
  }
  // As a candidate does: else the shard would seem to serve for ever. A replica that waits for
  // its first snapshot knows no members, and needs the name to accept that.
  if (is_member()) leader_ = NodeId();
  reset_election_timer();
}

// Once a majority has what our log has, one of them can lead. If it does not come to that, others may try.
void Raft::end_standing_in() {
  const bool done = commit_ == log_.last_index();
  if (!done && ++standing_in_ticks_ < kPatientTimeouts * config_.election_ticks_max) return;
  if (done) probe("raft.stood_in");
  standing_in_ticks_ = 0;
  become_follower(term_, NodeId());
}

void Raft::handle_vote_request(const Message& m) {
  const bool pre = m.type == MessageType::kPreVote;
  // Whoever hears from a leader has no reason to elect another.
  if (m.term > term_ && in_lease() && !m.transfer) {
    probe("raft.vote_refused_by_lease");
    return;
  }
  if (m.term >= term_ && !up_to_date(m)) probe("raft.vote_refused_by_log");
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
  if (!reply.reject) {
    const Votes::Vote vote = grant_for({m.log_term, m.index}, m.has_whole_term);
    if (vote.doubt) reply.mark = damage_.mark;
    reply.loss = vote.doubt.value_or(LossKind::kPossible);
    reply.witnesses.assign(vote.witnesses.begin(), vote.witnesses.end());
  }
  send(std::move(reply));
}

void Raft::handle_vote_reply(const Message& m) {
  const bool pre = m.type == MessageType::kPreVoteReply;
  if (role_ != (pre ? Role::kPreCandidate : Role::kCandidate)) return;
  if (pre && !m.reject && m.term != term_ + 1) return;  // of an earlier campaign
  if (members().has_other_disk(m.from, m.from_disk)) return;
  if (!m.reject && m.mark != 0) probe("raft.forgetful_vote");
  votes_.record(m.from, {!m.reject,
                         m.mark == 0 ? std::nullopt : std::optional(m.loss),
                         {m.witnesses.begin(), m.witnesses.end()}});
  count_votes();
}

void Raft::count_votes() {
  const Tally tally = votes_.tally(members());
  if (tally == Tally::kWonInFull && role_ == Role::kCandidate) {
    probe("raft.full_election");
    output().passed_over = votes_.doubtful();
  }
  switch (tally) {
    case Tally::kPending:
      request_votes();
      break;
    case Tally::kWon:
    case Tally::kWonInFull:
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
