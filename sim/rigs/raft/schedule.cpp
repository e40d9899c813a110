#include "sim/rigs/raft/schedule.h"

#include <algorithm>
#include <array>
#include <memory>

#include "sim/rigs/raft/commands.h"
#include "sim/rigs/raft/invariants.h"
#include "sim/rigs/raft/naive_model.h"

namespace drumlin::raft::sim {
namespace {

// The cores did not recover.
struct NoProgress : Violation {
  using Violation::Violation;
};

bool changes_members(const std::string& command) {
  return command.starts_with("add-learner ") || command.starts_with("remove-learner ") ||
         command.starts_with("voters ") || command.find(" founders=") != std::string::npos;
}

// The model has fixed members, no disks that lose data or hang, and no truncated logs.
bool beyond_the_model(const std::string& command) {
  if (changes_members(command)) return true;
  constexpr std::array<std::string_view, 8> kWords = {
      "wipe ", "accept-loss ", "rot ", "lose ", "forget-state ", "compact ", "snapshot ", "stall "};
  return std::any_of(kWords.begin(), kWords.end(), [&](std::string_view word) {
    return std::string_view(command).starts_with(word);
  });
}

class Play {
 public:
  Play(const Schedule& schedule, const ScheduleListener& listener)
      : listener_(listener),
        cluster_(options(schedule, listener)),
        invariants_(shown(cluster_, listener)) {
    if (std::none_of(schedule.begin(), schedule.end(), beyond_the_model))
      model_ = std::make_unique<NaiveModel>(cluster_);
  }

  void command(const std::string& line) {
    if (listener_.command) listener_.command(line);
    try {
      say(run_command(cluster_, line));
    } catch (const Violation&) {
      for (const std::string& event : cluster_.take_events())
        say(event);
      throw;
    }
  }

  // With a working network, working disks and time, the cores recover from whatever has happened.
  void recover() {
    command("heal");
    for (const NodeId id : cluster_.ids()) {
      if (cluster_.node(id).stalled) command("unstall " + id.to_string());
      command("restart " + id.to_string());
    }
    // Earlier vote requests are still in flight, and may depose a leader that all follow.
    command("stabilize");
    if (!reaches_order()) call_operator();
    await_order();
    serve();
    let_all_vote();
    hand_over();
  }
  uint64_t committed() const { return invariants_.committed().size(); }
  uint64_t reads() const { return invariants_.reads_served(); }

 private:
  // The listener is registered first, so that it also sees the step that violates an invariant.
  static Cluster& shown(Cluster& cluster, const ScheduleListener& listener) {
    if (listener.begins) listener.begins(cluster);
    return cluster;
  }
  static Cluster::Options options(const Schedule& schedule, const ScheduleListener& listener) {
    if (schedule.empty()) throw std::invalid_argument("a schedule begins with: cluster N");
    Cluster::Options out = parse_cluster(schedule.front());
    out.record = listener.event != nullptr;
    return out;
  }
  void say(const std::string& text) const {
    if (listener_.event && !text.empty()) listener_.event(text);
  }

  // Only if the newest log names voters of which a majority has certainly lost entries.
  void call_operator() {
    const auto is_lost = [this](const Nodes& half) {
      const auto lost = std::ranges::count_if(
          half, [this](NodeId id) { return cluster_.node(id).disk.damage.certain(); });
      return 2 * static_cast<size_t>(lost) > half.size();
    };
    const auto end = [this](NodeId id) { return end_of(cluster_.node(id).disk.log); };
    const NodeId newest = std::ranges::max(cluster_.ids(), {}, end);
    const Membership& members = cluster_.node(newest).raft->members();
    if (!is_lost(members.voters) && !is_lost(members.outgoing)) return;
    // Without any copy a node does not accept the loss: it restarts the shard in a higher term.
    if (end(newest) == LogEnd()) throw PermittedLoss();
    for (const NodeId id : cluster_.ids())
      command("accept-loss " + id.to_string());
  }
  static constexpr int kTicks = 400;
  bool reaches_order() {
    for (int i = 0; i < kTicks && !in_order(); ++i) {
      for (const NodeId id : cluster_.ids()) {
        cluster_.tick(id);
        cluster_.send_snapshot(id, /*fails=*/false);
      }
      command("stabilize");
    }
    return in_order();
  }
  void await_order() {
    if (!reaches_order()) {
      throw NoProgress("no leader whose log all have, " + std::to_string(kTicks) +
                       " ticks after the last fault");
    }
  }
  // Nodes that were removed return with whatever their disks have.
  void let_all_vote() {
    const auto members = [this] { return cluster_.node(cluster_.leader()).raft->members(); };
    for (size_t round = 0; members().voters.size() < cluster_.ids().size(); ++round) {
      // A node that returns with a higher term deposes the leader, which may undo a change.
      if (round > 3 * cluster_.ids().size()) throw NoProgress("the voters cannot be changed");
      const Membership now = members();
      const auto absent = std::find_if(cluster_.ids().begin(), cluster_.ids().end(),
                                       [&](NodeId id) { return !now.contains(id); });
      command(absent == cluster_.ids().end() ? "voters leader"
                                             : "add-learner leader " + absent->to_string());
      command("stabilize");
      await_order();
      // The leader learns from the next answers that a replica has been healed.
      cluster_.tick(cluster_.leader(), cluster_.options().knobs.heartbeat_ticks);
      command("stabilize");
      await_order();
    }
  }
  bool in_order() const {
    const NodeId id = cluster_.leader();
    if (id == NodeId()) return false;
    const Raft& raft = *cluster_.node(id).raft;
    if (raft.transferee() != NodeId() || raft.members().joint()) return false;
    if (raft.commit() != raft.last_index() || !cluster_.node(id).snapshots.empty()) return false;
    return std::all_of(cluster_.ids().begin(), cluster_.ids().end(), [&](NodeId peer) {
      const Cluster::Node& node = cluster_.node(peer);
      if (!raft.members().contains(peer)) return true;
      return node.raft->durable() == raft.last_index() && node.raft->commit() == raft.commit() &&
             node.disk.damage.mark == 0 && !node.disk.state_lost;
    });
  }
  void serve() {
    const std::string id = cluster_.leader().to_string();
    const uint64_t reads_before = reads();
    const uint64_t committed_before = committed();
    command("propose " + id + " last");
    command("read " + id + " 1000000");
    command("stabilize");
    // A round of reads may have been lost before the faults ended; the next heartbeat repeats it.
    const NodeId leader = cluster_.leader();
    if (leader == NodeId()) throw NoProgress("the leader steps down although all is well");
    cluster_.tick(leader, cluster_.options().knobs.heartbeat_ticks);
    command("stabilize");
    if (committed() != committed_before + 1) throw NoProgress("a proposal is not committed");
    if (reads() <= reads_before) throw NoProgress("a read is not served");
    const Raft& raft = *cluster_.node(cluster_.leader()).raft;
    if (raft.uncommitted_bytes() != 0) {
      throw NoProgress("all is committed, and the leader counts uncommitted bytes");
    }
    for (const auto& [peer, progress] : raft.progress()) {
      if (progress.in_flight_bytes != 0 || progress.fetching || progress.sending_state) {
        throw NoProgress("nothing is under way to " + peer.to_string() +
                         ", and the leader counts something");
      }
    }
  }
  // Needs no tick, so clients wait for no timeout.
  void hand_over() {
    const NodeId from = cluster_.leader();
    const NodeId to(from.value() % cluster_.ids().size() + 1);
    command("transfer " + from.to_string() + " " + to.to_string());
    command("stabilize");
    if (cluster_.leader() != to) throw NoProgress("a transfer of leadership does not succeed");
  }

  const ScheduleListener& listener_;
  Cluster cluster_;
  Invariants invariants_;
  std::unique_ptr<NaiveModel> model_;
};

std::optional<Failure> play_for_rig(const Schedule& schedule, uint64_t& checks,
                                    const drumlin::sim::ScheduleListener& listener) {
  Totals totals;
  std::optional<Failure> failure = play(schedule, totals, ScheduleListener{listener, {}});
  checks += totals.commands;
  if (failure) {
    // Most messages begin with the number of a node.
    const bool numbered = failure->what.front() >= '0' && failure->what.front() <= '9';
    failure->what.insert(0, numbered ? "shard 0: node " : "shard 0: ");
  }
  return failure;
}

}  // namespace

std::optional<Failure> play(const Schedule& schedule, Totals& totals,
                            const ScheduleListener& listener) {
  size_t at = 0;
  try {
    Play run(schedule, listener);
    while (++at < schedule.size())
      run.command(schedule[at]);
    run.recover();
    totals.commands += schedule.size();
    totals.committed += run.committed();
    totals.reads += run.reads();
    return std::nullopt;
  } catch (const PermittedLoss&) {
    totals.commands += at;
    return std::nullopt;
  } catch (const NoProgress& failure) {
    return Failure{true, at, failure.what()};
  } catch (const Violation& failure) {
    return Failure{false, at, failure.what()};
  }
}

size_t nodes_of(const Schedule& schedule) {
  return schedule.empty() ? 0 : parse_cluster(schedule.front()).nodes;
}

const drumlin::sim::Rig kRig{"raft", draw_schedule, play_for_rig};

}  // namespace drumlin::raft::sim
