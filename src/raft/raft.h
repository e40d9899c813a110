// Raft: one group's consensus as a pure state machine. Calls go in (tick, step, propose, completions),
// one Output comes out: what to persist, what to send, what has become known. No I/O, no time.
//
// The core itself holds back what must wait for a disk, so everything in Output.messages may be sent at
// once:
//   - a message of term T (all but pre-votes) leaves once {term, vote} is durable as it is now;
//   - an append is acknowledged up to min(durable, verified equal) and no further;
//   - a candidate counts its own vote, and a leader its own log, only once they are durable. A leader
//     sends entries to others before its own disk has them: the disks work in parallel.
//
// A replica whose disk has lost entries votes by a bound on what it had (damage.h), and votes.h says
// when that elects a leader. If a majority has certainly lost entries that no candidate is known to
// have, the group stands still until accept_loss().
//
// Pre-vote, check-quorum and the leader's lease on votes keep a node that was away from disturbing
// (Ongaro's thesis 4.2.3, 9.6). Reads are ReadIndex (6.4): confirmed by a round of heartbeats that
// began after the request.
//
// A leader can hand over to a follower (3.10): it takes no proposals until the follower has its whole
// log and has been elected, or until an election timeout has passed.
//
// A replica follows only a leader that addresses its disk, and its answers count only where the log
// names that disk. So a new disk inherits neither the vote nor the acknowledgements of a lost one.
//
// A change of membership (membership.h) takes effect on a replica as soon as it is in its log, and is
// undone if it is truncated. Every replica answers votes and appends, whatever its own log says about
// the members: that log may be behind. A leader that is no longer a voter resigns once that is
// committed, and an undamaged voter has the committed log. After a long time without a leader, a
// replica that is no voter campaigns too, as its log may be the only one that can win.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <optional>
#include <vector>

#include "base/probe.h"
#include "base/rng.h"
#include "base/status.h"
#include "raft/log.h"
#include "raft/membership.h"
#include "raft/progress.h"
#include "raft/quorum.h"
#include "raft/types.h"
#include "raft/votes.h"

namespace drumlin::raft {

struct Proposed {
  Term term;
  LogIndex index;
};

struct Output {
  struct Append {
    uint64_t id;                 // for log_persisted()
    std::vector<Entry> entries;  // the first replaces the log's suffix at its index
  };
  struct Fetch {
    LogIndex first;
    LogIndex last;
    size_t max_bytes = 0;
    NodeId peer;
  };
  // The peer needs a snapshot: entries that it lacks are not in our log any more. Whoever sends it tells
  // with snapshot_sent() how that ended.
  struct Snapshot {
    NodeId peer;
    Term term;         // of our leadership: once that is over the snapshot is not wanted any more
    DiskId disk = {};  // of the peer
  };
  struct ReadReady {
    uint64_t id;
    LogIndex index;  // the read may be served once this is applied
  };

  std::optional<HardState> hard_state;  // to the hard-state file; supersedes earlier ones
  std::vector<Append> appends;          // to the write-ahead log, in this order
  std::vector<Message> messages;        // to the network, now
  std::vector<Fetch> fetches;           // entries to be read back: see fetched()
  std::vector<Snapshot> snapshots;
  std::vector<ReadReady> reads_ready;
  std::vector<uint64_t> reads_failed;  // leadership was lost before they were confirmed
  bool commit_changed = false;
  bool role_changed = false;
  Nodes passed_over;  // it has won a full election, and may lack what these replicas have lost
  uint64_t healed =
      0;  // the mark of a Damage that is over: once that is on the disk, see mark_cleared()
};

class Raft {
 public:
  struct Config {
    NodeId self;
    std::vector<NodeId> voters;  // the founders: they vote until the log says otherwise
    uint32_t heartbeat_ticks = 2;
    uint32_t election_ticks_min = 8;
    uint32_t election_ticks_max = 16;
    size_t max_append_bytes = 1u << 20;  // a message; one entry may exceed it
    size_t max_inflight_bytes = 32u << 20;
    size_t max_inflight_messages = 256;
    size_t max_uncommitted_bytes = 64u << 20;
    Rng rng{0};
    ProbeSink* probes = nullptr;
    // The nodes that vote or may come to, by a durable record outside the log, whose changes of
    // members may be among the lost entries. A leader's must name a node before it is promoted.
    // Null: the members never change.
    std::function<Nodes()> witnesses = nullptr;
    DiskId disk = {};  // of this replica. The founders' are 0
    // Whether an operator has given this disk up for good. Null: none.
    std::function<bool(NodeId, DiskId)> is_retired = nullptr;
  };

  // From what the disk holds: all of `log` is durable; `commit` is known to be committed (applied).
  // The caller stores damage() afterwards, or the bound would rise with each start.
  Raft(Config config, HardState hard_state, Log log, LogIndex commit, Damage damage = {});

  void tick() { tick(ticks_ + 1); }
  // The same for a caller that leaves ticks out. Groups that get the same numbers send their
  // heartbeats together.
  void tick(uint64_t number);
  // Whether nothing is under way, and no replica is known to lack anything. Such a group may be
  // ticked slowly, as long as all of its replicas are.
  bool is_idle() const;
  // Sets the election timer as if a heartbeat of `leader` had arrived `ticks_ago`. Does nothing
  // unless this replica follows that node.
  void heard_of_leader(NodeId leader, uint32_t ticks_ago);
  // Whether writes of this node's disk hang. A leader whose disk does so steps down: its followers' disks could
  // go on, but it would never know of its own. And nobody campaigns with such a disk. A group that votes alone
  // takes no notice.
  void set_disk_stalled(bool stalled);
  // The first entry that refers to data outside the log which this replica lacks; 0: none. It
  // changes no vote and no commit, only is_complete() and copies().
  void set_lacks_from(LogIndex entry) { lacks_from_ = entry; }
  // Whether the state machine has lost its state, so that entries cannot be applied until a
  // snapshot arrives. Such a replica votes and accepts entries. It campaigns only after a long time
  // without a leader, as its log may be the only complete one. If elected, it accepts no proposals
  // and no reads, replicates its log to the others, and then steps down.
  void set_state_lost(bool lost);
  // Whether this replica accepts a transfer of leadership, if it is otherwise able to. It does not
  // affect elections after a timeout.
  void set_willing_to_lead(bool willing) { willing_ = willing; }
  void set_cache_bytes(size_t bytes) { log_.set_cache_bytes(bytes); }
  // For a disk that gets its id after the start. REQUIRES: it has not taken part yet.
  void set_disk(DiskId disk) { config_.disk = disk; }
  // Whether a leader has sent it to another disk of this node. step() ignores such a message.
  bool is_for_other_disk(const Message& message) const;
  void step(Message message);
  // kNotLeader, also during a transfer; kExhausted while max_uncommitted_bytes wait for their
  // commit, including those that former leaders left in the log.
  Result<Proposed> propose(Blob data);
  // kNotLeader. Else `id` comes back in reads_ready or reads_failed.
  Status read_index(uint64_t id);
  // The same without a round of heartbeats, for a read that comes from another replica. `term` is
  // one that `asker` had after the read began. Returns the index if the two nodes are a majority of
  // this term; else use read_index().
  std::optional<LogIndex> read_index_with(NodeId asker, Term term, DiskId disk = {}) const;
  // Nobody waits for the read any more: it may still come back, but does not wait for a round that cannot
  // begin.
  void forget_read(uint64_t id);
  // Begins to hand over. kNotLeader; kUnavailable during another transfer; kFailedPrecondition
  // unless can_transfer_to().
  Status transfer_leadership(NodeId to);
  // Whether this is the leader, the peer is complete and willing, and a majority could elect it.
  bool can_transfer_to(NodeId peer) const;

  // Changes of membership, one at a time. kNotLeader; kUnavailable until the previous change and an
  // entry of this term are committed; kFailedPrecondition with the reason.
  Status add_learner(NodeId node, DiskId disk = {});
  Status remove_learner(NodeId node);
  // Enters the joint state, which this or a later leader leaves by itself. New voters must be
  // complete learners. Former voters become learners.
  Status change_voters(const Nodes& voters);
  // Of a leader: whether the replica answers, has lost nothing, and has all but the newest entries,
  // with their data.
  bool is_complete(NodeId node) const;
  // Nothing unless this is the leader, and has applied an entry of its term and the latest change.
  std::optional<CommittedMembers> committed_members() const;
  // For a replica that has been removed: its log now begins, empty, after `proof.index`, and its
  // state counts as lost. The write-ahead log must say so before any data is deleted. The replica
  // then votes only for candidates that know of the removal, so it may forget what it has
  // acknowledged. False: `proof` is older than what this replica knows, or includes it.
  bool leave(const CommittedMembers& proof);
  // If this replica's term is higher, rejects an append at `index`, which ends that leader's term.
  // A removed replica must do so unasked: it hears from no leader, and only a proof of at least its
  // own term lets it leave.
  void tell_term(NodeId leader, Term its_term, LogIndex index);

  // For replicas of a history that Raft cannot continue, because disks have lost what they promised.
  void step_down() { become_follower(term_, NodeId()); }
  void enter_term(Term term) { become_follower(term, NodeId()); }
  // Takes the whole durable log for committed. REQUIRES: no leader will ever contradict it.
  void commit_alone();
  // The log is empty now, and the state lost. The write-ahead log must say so.
  void forget_log(const Damage& damage);

  // Completions, in the order in which the work was given out.
  void log_persisted(uint64_t append_id);
  void hard_state_persisted(HardState state);
  // The disk does not know of that damage any more.
  void mark_cleared(uint64_t mark);
  // An operator gives up what lies beyond `newest`, the end of the best log that is left anywhere.
  // That becomes the bound, unless this log has reached it. Committed entries may be gone for good.
  void accept_loss(LogEnd newest = {});
  // The answer to a Fetch; empty if it failed (it will be asked for again).
  void fetched(const Output::Fetch& wanted, std::vector<Entry> entries);
  // The end of an Output::Snapshot: what it holds is durable there up to `index`; 0: it did not get there.
  void snapshot_sent(const Output::Snapshot& wanted, LogIndex index);
  // Applied up to here: these need not stay in the cache.
  void applied(LogIndex index);
  // The log may begin after `index`: the state machine has all before it for good. Followers that need
  // more will get a snapshot. REQUIRES: applied, and durable in our log.
  void compact(LogIndex index);
  // The state machine has, for good, become what a leader has sent: the state after entry `index`, of that
  // term. True if the log begins there now, and the write-ahead log must say so; what was being written
  // and does not follow it counts no more. False if our own log has all of that and goes on as it was.
  // `members`: the sender's members_at(index); nothing stands for the founders.
  bool install_snapshot(LogIndex index, Term term, const std::optional<Membership>& members = {});

  bool has_output() const { return has_output_; }
  Output take_output();

  Role role() const { return role_; }
  Term term() const { return term_; }
  NodeId vote() const { return vote_; }
  NodeId leader() const { return leader_; }          // 0: unknown
  NodeId transferee() const { return transferee_; }  // 0: no transfer is in progress
  LogIndex commit() const { return commit_; }
  LogIndex durable() const { return durable_; }
  LogIndex last_index() const { return log_.last_index(); }
  LogEnd log_end() const { return {log_.last_term(), log_.last_index()}; }
  // Whether it has led the term of its last entry since its start.
  bool has_whole_last_term() const;
  size_t uncommitted_bytes() const { return uncommitted_bytes_; }  // of a leader; else 0
  // The newest in the log, committed or not.
  const Membership& members() const { return members_at(log_.last_index()); }
  const Membership& members_at(LogIndex index) const;  // REQUIRES: index >= log().start()
  // Whether members() names this node with this disk.
  bool is_member() const { return !is_mistaken() && members().contains(config_.self); }
  bool is_voter() const { return !is_mistaken() && members().votes(config_.self); }
  DiskId disk() const { return config_.disk; }
  const Log& log() const { return log_; }
  const Damage& damage() const { return damage_; }
  bool state_lost() const { return state_lost_; }
  const std::map<NodeId, Progress>& progress() const { return progress_; }
  // Of a leader: how many replicas, with itself, have all that was committed a moment ago, and nothing that is lost.
  // 0: it does not know yet, or is no leader.
  size_t copies() const;

 private:
  struct PendingAppend {
    uint64_t id;
    LogIndex last;
  };
  struct PendingRead {
    uint64_t id;
    LogIndex index;
  };

  // Elections (election.cpp)
  void become_follower(Term term, NodeId leader);
  void campaign();
  void become_candidate(bool transfer = false);
  void begin_ballot(bool transfer);
  void request_votes();
  void become_leader();
  void count_votes();
  void check_quorum();
  void reset_election_timer();
  bool in_lease() const;
  bool up_to_date(const Message& m) const;
  void time_out();
  bool may_campaign() const;
  void end_standing_in();
  Votes::Vote own_vote() const { return grant_for(log_end(), has_whole_last_term()); }
  void handle_vote_request(const Message& m);
  void handle_vote_reply(const Message& m);
  void set_role(Role role);
  void set_hard_state(Term term, NodeId vote);

  // Log and followers (replication.cpp)
  void append_own(EntryKind kind, Blob data);
  void count_uncommitted(LogIndex index, size_t bytes);
  void hand_to_log(Entry entry);
  void truncate_from(LogIndex first);
  void drop_handed_out(LogIndex last);
  void reset_log(LogIndex index, Term term, const std::optional<Membership>& members);
  void handle_append(Message& m);
  void handle_append_reply(const Message& m);
  void reject_append(const Message& m);
  void acknowledge();
  void send_appends(NodeId to);
  void send_append(NodeId to, Progress& progress, std::vector<Entry> entries);
  void send_check(NodeId to, const Progress& progress);
  void want_snapshot(NodeId to, Progress& progress);
  void note_losses(const Message& m, Progress& progress);
  bool may_send(const Progress& progress) const;
  void advance_commit(LogIndex to);
  void commit_by_majority();

  // Heartbeats and reads (reads.cpp)
  void broadcast_heartbeat();
  void handle_heartbeat(const Message& m);
  void handle_heartbeat_reply(const Message& m);
  void begin_read_round();
  void end_read_round();
  void fail_reads();

  // Transfers of leadership (transfer.cpp)
  bool can_lead() const;
  bool has_log(NodeId node) const;
  bool has_data(NodeId node) const;
  void note_ability(const Message& m);
  void continue_transfer();
  void abandon_transfer();
  void tick_transfer();
  void handle_timeout_now(const Message& m);

  // Changes of membership (reconfiguration.cpp)
  LogIndex members_index() const;
  // Whether the members have another disk of this node, for which this one must not speak.
  bool is_mistaken() const { return members().has_other_disk(config_.self, config_.disk); }
  bool alone() const;  // whether this replica is a quorum by itself
  bool may_be_voter() const;
  Status may_change_members() const;
  void append_membership(const Membership& next);
  void track_members(LogIndex next);
  void continue_change();
  void resign();

  // Lost entries (damage.cpp)
  void set_damage(Damage damage);
  void report_if_healed();
  Votes::Vote grant_for(LogEnd candidate, bool has_whole_term) const;

  // older_peers.cpp
  void restore_older_peer(const Message& m, Progress& progress);
  static uint64_t healed_mark_of_older_peer(const Progress& progress);
  bool refuses_older_peer(const Message& request) const;

  bool check_term(const Message& message);
  void send(Message message);
  void gate(Message message);
  void release_gated();
  void probe(std::string_view name) const { drumlin::probe(config_.probes, name); }
  Output& output() {
    has_output_ = true;
    return output_;
  }

  Config config_;
  Membership founders_;
  Log log_;
  Term term_;
  NodeId vote_;
  HardState durable_state_;     // {term, vote} on disk
  std::vector<Message> gated_;  // of the present term, waiting for {term, vote}: see gate()
  LogIndex commit_;
  LogIndex applied_;
  LogIndex durable_;  // of our own log
  std::deque<PendingAppend> pending_;
  uint64_t next_append_id_ = 1;

  uint64_t ticks_ = 0;
  bool disk_stalled_ = false;
  LogIndex lacks_from_;
  bool willing_ = true;
  Damage damage_;
  Term damaged_in_;  // leaders up to this term may count on entries that are lost here
  Term led_term_;    // the last since the start
  bool state_lost_ = false;
  Role role_ = Role::kFollower;
  NodeId leader_;
  LogIndex verified_;  // follower: equal to the leader's log up to here
  uint32_t election_elapsed_ = 0;
  uint32_t election_timeout_ = 0;
  uint32_t leaderless_timeouts_ = 0;  // in a row
  uint32_t standing_in_ticks_ = 0;
  Votes votes_;
  Nodes asked_;  // in this ballot
  bool ballot_is_transfer_ = false;

  std::map<NodeId, Progress> progress_;  // leader: of the others
  uint32_t quorum_elapsed_ = 0;
  NodeId transferee_;
  uint32_t transfer_elapsed_ = 0;
  bool resigning_ = false;
  // The commit index at the last check of the quorum, and at the one before it. 0: there was none.
  LogIndex checked_commit_;
  LogIndex settled_;
  std::deque<std::pair<LogIndex, size_t>> uncommitted_;  // leader: index, bytes
  size_t uncommitted_bytes_ = 0;

  std::vector<uint64_t> reads_waiting_;  // for the next round
  std::vector<PendingRead> reads_in_round_;
  uint64_t round_ = 0;
  bool round_open_ = false;

  Output output_;
  bool has_output_ = false;
};

}  // namespace drumlin::raft
