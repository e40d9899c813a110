// Recorder: records one run for the page that explains it (page.h). It uses tables of numbers,
// since a run has a hundred thousand steps. The page's data.js reads the same columns.
#pragma once

#include <cstdint>
#include <deque>
#include <initializer_list>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

#include "sim/run/run.h"
#include "txn/id.h"

namespace drumlin::sim {

// Rows of equal width in one vector. Times are microseconds since the start of the simulation.
class Table {
 public:
  explicit Table(size_t width) : width_(width) {}
  void add(std::initializer_list<int64_t> row) { cells_.insert(cells_.end(), row); }
  size_t width() const { return width_; }
  size_t rows() const { return cells_.size() / width_; }
  int64_t& cell(size_t row, size_t column) { return cells_.at(row * width_ + column); }
  const std::vector<int64_t>& cells() const { return cells_; }

 private:
  size_t width_;
  std::vector<int64_t> cells_;
};

// What a replica did. The first values match ReplicaEvent::What, without those for messages.
enum class Step : uint8_t {
  kStarted,    // index, term: before the log's first entry; extra: its last index
  kElected,    // index: the end of its log
  kAppended,   // one entry, which ends the log; extra: its text
  kDurable,    // index, term
  kVoted,      // term; extra: for whom
  kCommitted,  // index, term
  kApplied,    // index, term; extra: the version in its reply
  kInstalled,  // index, term
  kServed,     // index
  kHeld,       // after kStarted: entries from `index` on, up to `extra`, are of this term
  kRole,       // term; extra: raft::Role
  kAudited,    // index; extra: the text of the state's hash
};

class ScheduleRecorder;
class TransactionRecorder;

class Recorder : public RunObserver {
 public:
  // `site`: the cluster that it is told of. With a script it is told of both, and the nodes and
  // shards of the standby get the numbers after those of the primary.
  explicit Recorder(const Plan& plan, uint32_t site = 0);
  ~Recorder() override;

  void on_begin(World& world, Cluster& cluster) override;
  void on_phase(std::string_view phase) override;
  void on_fault(const Fault& fault) override;
  void on_hold(const Holds::Hold& hold) override;
  void on_request(uint32_t client, const Op& op, uint32_t node) override;
  void on_response(uint32_t client, const S3Answer& answer) override;
  void on_violation() override;
  void on_own_step(std::string_view words) override;

  // Only for plans with a script, in script_recording.cpp.
  void on_action(std::string_view verb, uint32_t node, Duration length,
                 std::string_view words) override;
  void on_script_request(uint32_t node, std::string_view words) override;
  void on_script_answer(size_t request, int status, std::string_view words,
                        std::string_view wrong) override;

  // Only for plans with a schedule.
  void on_raft_cluster(raft::sim::Cluster& cores) override;
  void on_command(std::string_view line) override;
  void on_event(std::string_view line) override;

  // Those of a run that it records.
  RunOptions options();

  const Plan& plan() const { return plan_; }
  int64_t now() const;
  bool is_over() const { return over_; }
  bool shows_both_sites() const { return !plan_.script.empty() && !plan_.standby.empty(); }
  // "no. 3" for the third that was named.
  std::string name_of(const txn::TransactionId& id);
  int64_t shard_number(uint32_t site, uint64_t shard) const;
  size_t nodes() const;                  // also if the plan only has a schedule
  int64_t text(std::string_view words);  // interns into `texts`; returns the index
  // at, node, shard, Step, index, term, extra
  Table steps{7};
  // at, time until it arrived (-1: never), shard, 2 * MessageType + reject, from, to, term, index,
  // number of entries
  Table messages{9};
  // at, node, what (0: ended, 1: started, 2: paused), pause length or kind of exit, text
  Table processes{5};
  // at, name, a, b, c
  Table faults{6};
  // at, from, to, whether traffic in that direction is blocked from now on. If `from` and `to` are
  // 0, all links are restored
  Table cuts{4};
  // at, time until the answer (-1: none yet), client, node, text, shard (-1: several), status,
  // version, text of the answer
  Table requests{9};
  // at, node (0: the run), text
  Table notes{3};
  // What a node asks of a shard's leader: at, time until the reply (-1: none), shard, from, to,
  // text of the command's kind, text of the reply's code
  Table calls{7};
  // Each change of a transaction in a shard: at, shard, and the texts of its id, its name, its
  // state, its writes (only at first), and the keys that it has locked now
  Table transactions{7};
  // The committed members, whenever they change: at, shard, bit sets of the voters and of all
  Table members{4};
  // With a script: at, row of the message, for how long it is held
  Table held{3};
  // With a script, whenever it changes: at, node, text of what else is to be known about it
  Table conditions{3};
  // at, row of the request, text
  Table wrong_answers{3};
  std::vector<std::string> texts;
  // Numbers of steps, messages and microseconds at the violation.
  struct Violation {
    size_t steps = 0;
    size_t messages = 0;
    int64_t at = 0;
  };
  std::optional<Violation> violation;

 private:
  // Identifies a message, as far as the page needs to.
  using Sent = std::tuple<uint64_t, uint64_t, uint64_t, uint64_t, uint64_t, size_t>;
  struct InFlight {
    Sent sent;
    size_t row = 0;
  };

  int64_t node_number(uint32_t site, uint64_t node) const;
  bool shows(uint32_t site) const { return site == site_ || shows_both_sites(); }
  void on_log(std::string_view line);
  void traced_hold(const Trace::Entry& entry);
  void note_conditions();
  void note(uint64_t node, std::string_view words);
  void happened(const ReplicaEvent& event);
  void step(const ReplicaEvent& event, Step what, int64_t extra = 0);
  void note_members(const Cluster& cluster, GroupId group);
  void began(const ReplicaEvent& event);
  void appended(const ReplicaEvent& event);
  std::string words_for(GroupId group, const raft::Entry& entry);
  void sent(const ReplicaEvent& event);
  void arrived(const ReplicaEvent& event);
  void traced(const Trace::Entry& entry);
  void traced_network(const Trace::Entry& entry);
  void traced_call(const Trace::Entry& entry, uint32_t site, int64_t node);
  void ended(uint32_t node, Exit how, std::string_view reason);

  const Plan& plan_;
  const uint32_t site_;
  const World* world_ = nullptr;
  std::unique_ptr<ScheduleRecorder> schedule_;
  std::vector<std::unique_ptr<TransactionRecorder>> of_transactions_;
  bool over_ = false;  // later events are irrelevant to the violation
  std::map<std::string, int64_t, std::less<>> numbers_;  // of the texts
  std::map<std::pair<NodeId, GroupId>, Term> terms_;     // newest known
  std::map<std::tuple<NodeId, NodeId, GroupId>, std::deque<InFlight>> in_flight_;
  // The first entry of each proposal: by shard, and the node, boot and number of its session.
  std::map<std::tuple<GroupId, uint64_t, uint64_t, uint64_t>, LogIndex> proposals_;
  std::map<int64_t, std::pair<int64_t, int64_t>> members_;        // the last row of each shard
  std::map<std::pair<int64_t, int64_t>, int64_t> next_warnings_;  // times, by node and text
  std::vector<Cluster*> clusters_;
  std::map<int64_t, int64_t> conditions_;  // the last text of each node
  int64_t next_look_ = 0;
  std::map<txn::TransactionId, size_t> attempts_;
  std::map<uint32_t, size_t> asked_;  // by client: the row of its open request
  // The rows of open calls, by their machine and the two numbers of their trace events.
  std::multimap<std::tuple<uint32_t, uint64_t, uint64_t>, size_t> open_calls_;
};

}  // namespace drumlin::sim
