// What Raft is made of (Ongaro and Ousterhout, ATC'14; Ongaro's thesis for pre-vote and ReadIndex).
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "base/blob.h"
#include "base/strong_id.h"
#include "raft/damage.h"

namespace drumlin::raft {

enum class EntryKind : uint8_t {
  kNoop = 1,        // a new leader's first entry
  kCommand = 2,     // for the state machine
  kMembership = 5,  // see membership.h. The write-ahead log uses 3 and 4 for its own records
};

struct Entry {
  Term term;
  LogIndex index;
  EntryKind kind = EntryKind::kNoop;
  Blob data;
  bool operator==(const Entry&) const = default;
  // Empty for other kinds.
  std::string_view command() const { return kind == EntryKind::kCommand ? data.view() : ""; }
};

// What must survive a crash besides the log.
struct HardState {
  Term term;
  NodeId vote;  // in `term`; 0: none
  bool operator==(const HardState&) const = default;
};

enum class Role : uint8_t { kFollower, kPreCandidate, kCandidate, kLeader };

enum class MessageType : uint8_t {
  kPreVote = 1,   // term: the one it would campaign in; index, log_term: its last entry
  kPreVoteReply,  // term: as asked, or the answerer's if rejected
  kVote,          // index, log_term: the candidate's last entry
  kVoteReply,
  kAppend,          // index, log_term: the entry before `entries`; commit
  kAppendReply,     // index: durable and equal up to here. Rejected: index as asked, and the hints
  kHeartbeat,       // commit: never beyond what the receiver has acknowledged; round
  kHeartbeatReply,  // round: as asked
  kTimeoutNow,      // the leader hands over. index, log_term: its last entry
};

struct Message {
  MessageType type = MessageType::kHeartbeat;
  NodeId from;
  NodeId to;
  bool reject = false;
  Term term;
  LogIndex index;
  Term log_term;
  LogIndex commit;
  LogIndex hint_index;  // the receiver's last entry that may be equal...
  Term hint_term;       // ...and its term
  uint64_t round = 0;   // of read confirmation
  // Answers: the sender's Damage::mark; of a vote only if it is doubtful. Heartbeat: see
  // older_peers.cpp.
  uint64_t mark = 0;
  bool needs_snapshot = false;  // answers to leaders: the sender has a log, but its state is lost
  bool can_lead = false;  // answers to leaders: the sender would accept a transfer of leadership
  // Vote requests: the leader has asked for this election. Rejected appends: the sender has left
  // the leader's term only because of its damage, and asks for one.
  bool transfer = false;
  bool has_whole_term = false;          // vote requests: the sender has every entry of `log_term`
  bool from_older_peer = false;         // its release has no bounds: see older_peers.cpp
  LossKind loss = LossKind::kPossible;  // doubtful grants
  std::vector<Entry> entries;
  std::vector<NodeId> witnesses = {};  // grants: as Raft::Config::witnesses
  DiskId from_disk = {};
  DiskId to_disk = {};       // of a leader's messages: the disk that its log names
  LogIndex lacks_from = {};  // answers to leaders: see Raft::set_lacks_from()
};

std::string to_string(Role role);
// One line, for transcripts and traces.
std::string to_string(const Message& message);

}  // namespace drumlin::raft
