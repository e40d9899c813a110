// Cluster: Raft cores with disks and a network that do nothing by themselves. Their driver (a
// transcript, a schedule) says which message arrives, which write completes, which node loses power.
// What happens is written down line by line; watchers see every input and output and throw
// Violation.
#pragma once

#include <deque>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <sstream>
#include <stdexcept>
#include <string>
#include <vector>

#include "raft/raft.h"

namespace drumlin::raft::sim {

// A promise of Raft does not hold.
struct Violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

// A message for require(), which puts it into words only if it must.
struct Line {
  const Message& message;
  friend std::ostream& operator<<(std::ostream& out, const Line& line) {
    return out << to_string(line.message);
  }
};

template <typename... Parts>
void require(bool holds, const Parts&... parts) {
  if (holds) return;
  std::ostringstream out;
  (out << ... << parts);
  throw Violation(out.str());
}

// Replaces the suffix of `log` from the first entry's index on, as a write-ahead log does.
void write_to(std::vector<Entry>& log, const std::vector<Entry>& entries);
bool holds(const std::vector<Entry>& log, LogIndex index, Term term);  // true for index 0
LogEnd end_of(const std::vector<Entry>& log);
Entry noop(uint64_t index, uint64_t term);
std::string show(const std::vector<Entry>& entries);  // "3@1 4@2"

struct Disk {
  HardState state;             // durable, like all up to the blank line
  std::vector<Entry> records;  // in the order written; one may replace earlier ones
  std::vector<Entry> log;      // what the records amount to
  LogIndex applied;
  Damage damage;
  Nodes witnesses;  // stands for the registry: only the leader that promotes a node learns of it
  std::vector<Entry> passable;  // lost in a way that a full election may pass over
  std::vector<Entry> in_holes;
  // `records` begin after this entry; `log` still has what was cut off, for comparisons.
  LogIndex start;
  bool state_lost = false;  // of the state machine: nothing is applied until a snapshot has come

  std::deque<HardState> states_under_way;
  std::deque<Output::Append> appends_under_way;

  std::vector<Entry> written() const;  // the log once all that is under way is done
};

class Cluster;

// Sees what goes into each core, and after it what came out.
class Watcher {
 public:
  virtual ~Watcher() = default;
  virtual void ticked(NodeId) {}
  virtual void stepped(NodeId, const Message&) {}
  virtual void proposed(NodeId, const Blob&, const Result<Proposed>&) {}
  virtual void read_asked(NodeId, uint64_t, const Status&) {}
  virtual void state_persisted(NodeId, const HardState&) {}
  virtual void log_persisted(NodeId, const Output::Append&) {}
  virtual void crashed(NodeId) {}
  virtual void restarted(NodeId) {}
  virtual void output(NodeId, const Output&) {}
  virtual void settled(NodeId) {}  // after each of the above and its outputs
};

class Cluster {
 public:
  struct Options {
    size_t nodes = 3;
    size_t founders = 0;  // K: nodes 1 to K vote at first; 0: all do
    Raft::Config knobs;   // self, voters and rng are set for each node
    size_t cache_bytes = 1u << 20;
    bool record = true;  // false: take_events() has nothing, which saves most of the time
  };
  struct Node {
    std::unique_ptr<Raft> raft;  // none: it is down
    Disk disk;
    std::deque<Output::Fetch> fetches;
    std::deque<Output::Snapshot> snapshots;
    uint64_t starts = 0;
    bool stalled = false;  // writes of its disk hang
  };

  explicit Cluster(Options options);
  // In the order of registration. Not owned; must outlive the cluster.
  void watch(Watcher& watcher);

  // Inputs of one core. A node that is down does nothing.
  void tick(NodeId id);
  void tick(NodeId id, size_t times) {
    for (size_t i = 0; i < times; ++i)
      tick(id);
  }
  void propose(NodeId id, std::string data);
  void read(NodeId id, uint64_t read);
  void transfer(NodeId id, NodeId to);
  void add_learner(NodeId id, NodeId learner);
  void remove_learner(NodeId id, NodeId learner);
  // Nothing happens if fewer than three would vote while a replica lacks its state.
  void change_voters(NodeId id, const Nodes& voters);
  bool persist_state(NodeId id);  // the oldest under way; false: there is none
  bool persist_log(NodeId id);    // likewise
  bool fetch(NodeId id, bool fails = false);
  bool apply(NodeId id);  // what is committed and durable
  // Of what was under way, the oldest `states` and `appends` reach the disk. A last append may be
  // cut short: only `part` of its entries if that is not 0.
  void crash(NodeId id, size_t states = 0, size_t appends = 0, size_t part = 0);
  // The disk of a node that is down has lost all entries after `keep`, and knows it: see Damage.
  void lose(NodeId id, size_t keep, LossKind kind, bool known);
  // The same for its newest `last` entries, as far as they are not applied. Nothing happens if the
  // node runs, or a replica has lost its state and the beginning of its log, which needs salvage.
  void rot(NodeId id, size_t last, LossKind kind, bool known);
  // The same for its whole log and state: an operator has replaced the disk.
  void wipe(NodeId id);
  // An operator gives up what no running replica has.
  void accept_loss(NodeId id);
  bool has_accepted_loss() const { return has_accepted_loss_; }
  void restart(NodeId id);
  // The state machine has lost its state. Nothing happens if the cluster would not survive this: another
  // replica has lost its state, or has lost entries while this log was cut.
  void forget_state(NodeId id);
  // Its log begins after entry `index`, or after the last applied one before that.
  void compact(NodeId id, LogIndex index);
  // The oldest snapshot that it wants to send arrives and is installed, or does not arrive. False:
  // it wants to send none.
  bool send_snapshot(NodeId id, bool fails);
  // Writes of its disk hang, or do so no more.
  void stall(NodeId id, bool stalled);

  // The network. `which` counts from 0 among those under way from one node to the other.
  size_t under_way(NodeId from, NodeId to) const;
  bool deliver(NodeId from, NodeId to, size_t which = 0);
  bool drop(NodeId from, NodeId to, size_t which = 0);
  bool duplicate(NodeId from, NodeId to, size_t which = 0);
  // Any part of its log that a leader might send: `count` entries after `after`. Raft does not say
  // which are sent when, and a follower must bear them all. False if it does not lead.
  bool send_part(NodeId from, NodeId to, size_t after, size_t count);
  void cut(NodeId a, NodeId b);  // what they send each other from now on is lost
  void heal() { cuts_.clear(); }
  bool is_cut(NodeId a, NodeId b) const { return cuts_.contains({std::min(a, b), std::max(a, b)}); }

  // Lets writes complete and messages arrive among `nodes` until nothing is left. The disk of a
  // slow node only completes what it is told to.
  void stabilize(const std::set<NodeId>& nodes);
  void set_slow(NodeId id, bool slow);
  // Lets the leases of `voters` run out and `id` campaign; delivers what they say about votes, and
  // nothing else, until it leads. Its first append is then under way.
  void elect(NodeId id, const std::set<NodeId>& voters);

  const Options& options() const { return options_; }
  const std::vector<NodeId>& ids() const { return ids_; }
  const Membership& founders() const { return founders_; }
  const Node& node(NodeId id) const { return nodes_.at(id); }
  bool is_up(NodeId id) const { return nodes_.at(id).raft != nullptr; }
  const std::vector<Message>& network() const { return network_; }
  // The highest term of any node that is up.
  Term newest_term() const;
  NodeId leader() const;  // of the newest term among its members; 0: none
  std::vector<std::string> take_events();

 private:
  Raft& raft(NodeId id) { return *nodes_.at(id).raft; }
  std::vector<Message>::iterator find(NodeId from, NodeId to, size_t which);
  void request(NodeId id, const std::string& what, const std::function<Status(Raft&)>& call);
  bool needs_other_logs() const;
  bool finish_disk(NodeId id);
  static void begin_after(Disk& disk, LogIndex index);
  void install(NodeId id, const Disk& from, LogIndex index);
  bool leads(NodeId id) const { return is_up(id) && node(id).raft->role() == Role::kLeader; }
  void campaign(NodeId id);
  void deliver_votes(NodeId from, NodeId to);
  // `line` is a function, so that the text is only built if events are recorded.
  template <typename Line>
  void cause(Line line) {
    if (options_.record) events_.push_back(line());
  }
  template <typename Line>
  void effect(Line line) {
    if (options_.record) events_.push_back("  " + line());
  }
  void settle(NodeId id);
  void describe(const Node& node, const Output& output);
  void take(NodeId id, Output output);
  template <typename Call>
  void tell(Call call) {
    for (Watcher* watcher : watchers_)
      call(*watcher);
  }

  Options options_;
  std::vector<NodeId> ids_;
  Membership founders_;
  size_t fewest_voters_ = 0;  // of all memberships so far
  bool has_accepted_loss_ = false;
  std::map<NodeId, Node> nodes_;
  std::vector<Message> network_;  // in the order sent
  std::set<std::pair<NodeId, NodeId>> cuts_;
  std::set<NodeId> slow_;
  std::vector<Watcher*> watchers_;
  std::vector<std::string> events_;
};

}  // namespace drumlin::raft::sim
