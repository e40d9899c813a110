#include "sim/run/run.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <bit>
#include <boost/json.hpp>
#include <functional>
#include <memory>
#include <optional>

#include "node/parts.h"
#include "sim/check/body_retention_checker.h"
#include "sim/check/file_census.h"
#include "sim/check/fragment_checker.h"
#include "sim/check/recovery_checker.h"
#include "sim/check/refusal_checker.h"
#include "sim/check/registry_checker.h"
#include "sim/check/state_probes.h"
#include "sim/check/two_phase_checker.h"
#include "sim/check/unequal_nodes.h"
#include "sim/faults/faults.h"
#include "sim/faults/salvage_drill.h"
#include "sim/faults/uneven/space_drill.h"
#include "sim/oracle/checkup.h"
#include "sim/oracle/history/history.h"
#include "sim/oracle/supervision.h"
#include "sim/oracle/survivor_drill.h"
#include "sim/plan/draw_drill.h"
#include "sim/rocksdb/rocksdb.h"
#include "sim/run/schedules.h"
#include "sim/run/version.h"
#include "sim/workload/admin/iam_workload.h"
#include "sim/workload/admin/views_workload.h"
#include "sim/workload/append/append_workload.h"
#include "sim/workload/bank.h"
#include "sim/workload/bucket_config.h"
#include "sim/workload/change_feed.h"
#include "sim/workload/drills/audit_workload.h"
#include "sim/workload/drills/drill.h"
#include "sim/workload/expiry.h"
#include "sim/workload/ledger/ledger_workload.h"
#include "sim/workload/model/model_workload.h"
#include "sim/workload/operator.h"
#include "sim/workload/own_keys/own_keys.h"
#include "sim/workload/races.h"
#include "sim/workload/rounds/round_workload.h"
#include "sim/workload/serial/serial_workload.h"
#include "sim/workload/tenants/tenant_workload.h"
#include "sim/workload/user_policy.h"
#include "sim/workload/versioning.h"
#include "tls/version.h"

namespace drumlin::sim {
namespace {

constexpr Duration kPrepareLimit = 90s;
constexpr Duration kHealLimit = 60s;
constexpr Duration kMovePatience = 5min;  // docs/SCALING.md, "Dead nodes"
constexpr Duration kOvertime = 20s;
constexpr Duration kTimeHeals = 30s;
constexpr Duration kStopLimit = 8s;  // slightly more than limits.stop_timeout

class OneRun {
 public:
  OneRun(const Plan& plan, const RunOptions& options)
      : plan_(plan),
        observer_(options.run_observer),
        world_(std::make_unique<World>(plan.seed, world_options(plan, options))),
        cluster_(*world_, plan_, verdict_, options.log),
        history_(verdict_, cluster_.raft(), plan.shards,
                 cluster_.config(1).limits.buckets_per_user),
        faults_(*world_, plan_, cluster_),
        states_(cluster_.replica_events(), cluster_.raft(),
                [this](std::string_view probe) { world_->chaos().reached(probe); }),
        refusals_(*world_, verdict_, faults_.liveness(), options.run_observer),
        calm_(world_->stream("calm")) {
    cluster_.set_calm_source([this] {
      const Instant since = faults_.liveness().calm_since();
      return Cluster::Calm{since, faults_.liveness().away()};
    });
    faults_.liveness().set_endangered(
        [this](Cluster::Nodes away) { return fragments_.endangered(away); });
    if (plan.oracle != 0) supervise();
    refusals_.on_begin(*world_, cluster_);
    check_unequal_nodes(plan_, cluster_);
    s3_.watch(&refusals_);
    faults_.on_strike([this](const Fault& fault) { refusals_.on_fault(fault); });
    verdict_.on_violation([this] { refusals_.on_violation(); });
  }
  // Unwinds all fibers while the objects that they use still exist.
  ~OneRun() { world_.reset(); }
  OneRun(const OneRun&) = delete;
  OneRun& operator=(const OneRun&) = delete;

  Report go() {
    const bool prepared = prepare();
    if (prepared && !verdict_.violated()) {
      clock();
      end();
    } else {
      verdict_.liveness(
          "prepare", "the cluster did not come up: " + cluster_.unconverged(cluster_.everybody()));
    }
    if (!verdict_.violated()) {
      enter("judge");
      cluster_.check_digests(/*converged=*/plan_.budget != 0 && !stuck());
      history_.check();
      s3_.judge();
      serial_.judge();
    }
    if (!verdict_.violated() && !stuck() && plan_.budget != 0) conclude();
    const OpCounts& counts = s3_.counts();
    world_->trace().event(world_->now(), 0, "end", counts.answered, counts.succeeded,
                          verdict_.what());
    return report();
  }

  const Trace& trace() { return world_->trace(); }

 private:
  static World::Options world_options(const Plan& plan, const RunOptions& options) {
    World::Options out;
    constexpr size_t kSmallBuffer = 16 << 10;  // so that nodes feel how slowly a client reads
    if (plan.slow_clients != 0) {
      out.network.send_buffer = out.network.receive_buffer = kSmallBuffer;
    }
    out.reactors = plan.reactors;
    out.trace = options.trace;
    out.meter = options.meter;
    return out;
  }

  void supervise() {
    Supervision& supervision = supervision_.emplace(*world_, plan_, cluster_);
    faults_.intercept(std::bind_front(&Supervision::strike, &supervision));
    fragments_.on_removal(std::bind_front(&Supervision::before_removal, &supervision));
    faults_.liveness().set_endangered([this](Cluster::Nodes away) {
      return supervision_->hides_data() || (away != 0 && fragments_.endangered(away));
    });
  }

  // The steps after the history has been judged, whose requests no checker records.
  void conclude() {
    // After a salvage with losses, nodes rightly report damage until objects are deleted.
    if (!drill_.complete()) return;
    // These leave other keys and settings behind.
    if (drill_of(plan_) == Drill::kSecrets || drill_of(plan_) == Drill::kServices) return;
    if (!plan_.history.empty()) {
      enter("history");
      faults_.liveness().excuse_all();
      return run_history(*world_, plan_, cluster_);
    }
    run_checkup(*world_, plan_, cluster_, present_);
    Cluster::Nodes all = cluster_.everybody();
    if (plan_.final_repair != 0 && !verdict_.violated()) {
      supervise();
      supervision_->take_over(present_);
      faults_.bring_back();
      if (!supervision_->repair([] { return true; }) || !converge(all) || stuck()) return;
      run_checkup(*world_, plan_, cluster_, all);
    }
    if (supervision_ && !verdict_.violated()) supervision_->conclude([&] { return converge(all); });
    if (survives_alone_ && !verdict_.violated()) run_survivor_drill(*world_, plan_, cluster_);
  }

  void enter(std::string_view phase) { refusals_.on_phase(phase); }

  // Runs until `done`, a violation, or the limit.
  bool until(const std::function<bool()>& done, Instant limit) {
    return world_->run_until([&] { return verdict_.violated() || done(); }, limit);
  }

  bool prepare() {
    enter("prepare");
    if (plan_.early != 0) faults_.schedule();
    cluster_.boot_all(cluster_.everybody());
    s3_.prepare();
    return until([&] { return s3_.done(); }, world_->now() + kPrepareLimit);
  }

  void clock() {
    enter("clock");
    if (plan_.early == 0) faults_.schedule();
    faults_.begin_holds([this](const Holds::Hold& hold) {
      if (observer_ != nullptr) observer_->on_hold(hold);
      if (supervision_) supervision_->held(hold);
    });
    if (supervision_) supervision_->start();
    for (Workload* workload : workloads_)
      workload->start();
    const Instant end = world_->now() + std::chrono::milliseconds(plan_.duration_ms);
    until([&] { return clients_done(); }, end);
  }

  // If the faults have kept the cluster down for most of the run, the clients go on for a while, so
  // that the checkers have answers to judge.
  void stop_clients(Cluster::Nodes& nodes) {
    const auto enough = [&] {
      complete(nodes);
      return clients_done() || s3_.counts().succeeded * 4 > s3_.counts().begun;
    };
    if (plan_.budget != 0 && s3_.counts().succeeded * 4 <= s3_.counts().begun)
      until(enough, world_->now() + kOvertime);
    for (Workload* workload : workloads_)
      workload->stop();
  }

  bool clients_done() const { return std::ranges::all_of(workloads_, &Workload::done); }

  Cluster::Nodes core() const {
    if (plan_.core != 0) return plan_.core;
    if (plan_.nodes < 3 || plan_.oracle != 0) return cluster_.everybody();
    return cluster_.everybody() & ~(1u << (world_->stream("spare").between(1, plan_.nodes) - 1));
  }

  // First the core runs alone, then the other nodes too, if they may. Then all of them lose power,
  // in half of the runs after an orderly stop, and all answers must still hold.
  void end() {
    Cluster::Nodes& nodes = present_ = core();
    if (!cluster_.holds_majorities(nodes)) {
      verdict_.crash("the plan's core is no majority of every shard");
      return;
    }
    enter("end");
    faults_.heal(nodes);
    if (supervision_ && !supervision_->repair([&] { return faults_.commands_done(); })) return;
    stop_clients(nodes);
    if (plan_.budget == 0) {
      // No progress is required, but any answers must be correct.
      until([&] { return clients_done(); }, world_->now() + kHealLimit);
      return;
    }
    if (!owed(
            "clients", [&] { return clients_done() && faults_.commands_done(); }, nodes) ||
        !writes(nodes) || !answers(nodes)) {
      return;
    }
    if (plan_.comeback != 0 && nodes != cluster_.everybody()) {
      nodes = cluster_.everybody();
      faults_.bring_back();
      if (!converge(nodes)) return;
    }
    if (stuck() || (world_->stream("last stop").chance(1, 2) && !stops(nodes))) return;
    faults_.cut_power(nodes);
    world_->run_for(100ms);
    faults_.start(nodes);
    if (!answers(nodes) || stuck()) return;
    if (run_drill(*world_, plan_, cluster_, nodes)) {
      converge(nodes);
    } else if (plan_.survivor != 0 && cluster_.registry().version != 0 &&
               !cluster_.registry().is_fixed()) {
      survives_alone_ = !cluster_.was_removed(plan_.survivor) && plan_.buckets_per_user == 0;
    } else if (plan_.survivor != 0) {
      lose_the_majority(nodes);
    } else if (plan_.damaged_bits != 0 && cluster_.registry().nodes.size() == plan_.nodes &&
               nodes == cluster_.everybody()) {
      damage_all(nodes);
    } else if (nodes == cluster_.everybody() && run_space_drill(*world_, plan_, cluster_)) {
      converge(nodes);
    } else if (nodes == cluster_.everybody() && faults_.break_drives(plan_.dead_drives)) {
      answers(nodes);
    }
  }

  // If salvage has lost nothing, clients must get the same answers as before.
  void damage_all(Cluster::Nodes nodes) {
    drill_.begin();
    if (world_->stream("stop before the damage").chance(2, 3) && !stops(nodes)) return;
    faults_.keep_down(nodes);
    faults_.cut_power(nodes);
    world_->run_for(100ms);
    drill_.damage_and_salvage();
    const auto caught_up = [&] { return cluster_.behind(nodes).empty(); };
    if (verdict_.violated() ||
        !(drill_.complete() ? answers(nodes) : owed("converge", caught_up, nodes))) {
      return;
    }
    if (!stuck()) drill_.judge();
  }

  // All disks but one are lost for good. As all had the same data, the survivor has all
  // acknowledged writes. The new cluster must have them too, even if the survivor dies while it is
  // created.
  void lose_the_majority(Cluster::Nodes nodes) {
    const auto equal = [&] { return cluster_.same_terms() && cluster_.unconverged(nodes).empty(); };
    if (!owed("converge", equal, nodes) || stuck()) return;
    // A restart that was still due must not read a disk that is about to be lost.
    for (bool any_runs = true; std::exchange(any_runs, false);) {
      faults_.cut_power(nodes);
      world_->run_for(100ms);
      for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
        any_runs = any_runs || (Cluster::holds(nodes, node) && cluster_.machine(node).running());
    }
    cluster_.lose_all_but(plan_.survivor);
    Rng dies = world_->stream("survivor");
    for (uint64_t times = dies.below(3); times > 0; --times) {
      const uint64_t call = dies.between(1, 30);
      const bool loses_power = dies.chance(1, 2) && plan_.sync == LogSync::kAlways;
      cluster_.machine(plan_.survivor).crash_at_io(call, loses_power);
      cluster_.boot(plan_.survivor);
      world_->run_for(200ms);
      cluster_.machine(plan_.survivor).kill();
      world_->run_for(10ms);
    }
    cluster_.machine(plan_.survivor).crash_at_io(0, false);
    faults_.start(nodes);
    if (answers(nodes)) world_->counters().effective("survivor");
  }

  // Nodes must stop soon after they are told to, whatever they are doing.
  bool stops(Cluster::Nodes nodes) {
    verdict_.evaluated("stop");
    faults_.stop_in_order(nodes);
    const auto ended = [&] { return cluster_.still_stopping(nodes).empty(); };
    if (until(ended, world_->now() + kStopLimit)) return !verdict_.violated();
    verdict_.liveness("stop", "still at work: " + cluster_.still_stopping(nodes));
    return false;
  }

  // A founder takes part only after all others have answered it once. Faults that begin with the
  // first start can prevent that until the end.
  bool awaits_first_admission(Cluster::Nodes nodes) {
    if (plan_.early == 0 || cluster_.raft().somebody_swapped()) return false;
    for (uint32_t number = 1; number <= plan_.founders(); ++number) {
      node::Node* const founder = Cluster::holds(nodes, number) ? cluster_.node(number) : nullptr;
      if (founder == nullptr || founder->parts().peer_disks == nullptr) continue;
      if (!founder->parts().peer_disks->admitted()) return true;
    }
    return false;
  }

  // If a disk may have forgotten something, the votes of all replicas are needed once, so the nodes
  // outside the core return. A node with another disk never does; then no progress is required, as
  // an operator must decide.
  void complete(Cluster::Nodes& nodes) {
    if (world_->now() < next_look_) return;
    next_look_ = world_->now() + 100ms;
    look_for_witnesses();
    if (nodes == cluster_.everybody()) return;
    const auto in_set = [&](NodeId node) {
      return Cluster::holds(nodes, static_cast<uint32_t>(node.value()));
    };
    if (!cluster_.raft().needs_more(in_set) && !awaits_first_admission(nodes)) return;
    if (cluster_.raft().somebody_swapped()) {
      world_->chaos().reached("sim.core_cannot_be_completed");
      // Until then the remaining nodes continue, and are checked.
      stuck_from_ = std::min(stuck_from_, world_->now() + 5s);
      return;
    }
    world_->chaos().reached("sim.core_completed");
    nodes = cluster_.everybody();
    faults_.bring_back();
  }

  // Two replicas that may both have lost entries recover only if there is a leader. An election may
  // also need all voters, and a node with a damaged log may refuse to start.
  void look_for_witnesses() {
    const auto can_vote = [this](NodeId id) {
      return !cluster_.refuses_to_start(static_cast<uint32_t>(id.value()));
    };
    if (!cluster_.raft().witnesses_lost() && !cluster_.raft().needs_damaged_voter(can_vote)) {
      witnesses_lost_since_ = kNever;
    } else if (witnesses_lost_since_ == kNever) {
      witnesses_lost_since_ = world_->now();
    } else if (world_->now() - witnesses_lost_since_ > 10s) {
      world_->chaos().reached("sim.witnesses_lost");
      stuck_from_ = std::min(stuck_from_, world_->now());
    }
  }

  // A disk that was full must accept writes again. Half a minute after the clocks were corrected,
  // new objects must have the right time, if enough nodes run to determine it.
  bool writes(Cluster::Nodes& nodes) {
    const bool known = 2 * std::popcount(nodes) > static_cast<int>(plan_.nodes);
    const bool corrected = faults_.clocks_corrected() && known;
    if (!plan_.may_be_full() && !corrected) return true;
    if (corrected) {
      // The first release cannot correct a date that a majority of the clocks has put into the future.
      const bool can_correct = plan_.old_nodes == 0 || cluster_.serves_all_features();
      world_->run_for(kTimeHeals);
      if (can_correct) history_.expect_right_times(world_->true_time());
    }
    s3_.write_again();
    return owed(
        "room", [&] { return s3_.done(); }, nodes);
  }

  bool stuck() const { return world_->now() >= stuck_from_; }

  // Every key can be read, every shard has a leader, and the replicas are equal. In half of the cases
  // the cluster converges before the reads, too, so that none may be refused (RefusalChecker).
  bool answers(Cluster::Nodes& nodes) {
    std::optional<RecoveryChecker> recoveries;
    if (calm_.chance(1, 2)) {
      if (!converge(nodes)) return false;
      if (!stuck()) {
        faults_.liveness().converged();
        recoveries.emplace(*world_, cluster_);
      }
    }
    for (Workload* workload : workloads_)
      workload->read_back();
    const auto read = [&] { return clients_done(); };
    if (!owed("read_back", read, nodes)) return false;
    if (recoveries) recoveries->judge();
    return converge(nodes);
  }

  bool owed(const std::string& what, const std::function<bool()>& done, Cluster::Nodes& nodes) {
    verdict_.evaluated("progress");
    const auto done_or_more = [&] {
      complete(nodes);
      return stuck() || done();
    };
    if (until(done_or_more, world_->now() + kHealLimit)) return !verdict_.violated();
    verdict_.liveness(what, "not within the time owed; " + cluster_.unconverged(nodes));
    return false;
  }

  // Whether a move is to fill a node that stays away, and is never declared dead.
  bool move_awaits_absent_node(Cluster::Nodes nodes) const {
    const auto awaits = [&](const placement::ShardRecord& shard) {
      return shard.moving && std::ranges::any_of(shard.target.all(), [&](NodeId id) {
               return !shard.voters.contains(id) &&
                      !Cluster::holds(nodes, static_cast<uint32_t>(id.value()));
             });
    };
    return plan_.dead_after_ms == 0 && std::ranges::any_of(cluster_.registry().shards, awaits);
  }

  bool converge(Cluster::Nodes& nodes) {
    if (move_awaits_absent_node(nodes)) {
      const auto redirected = [&] {
        complete(nodes);
        return stuck() || !move_awaits_absent_node(nodes);
      };
      until(redirected, world_->now() + kMovePatience);
    }
    // Limits how often the condition is evaluated, as it is expensive.
    Instant next = world_->now();
    Duration pause = 50ms;
    return owed(
        "converge",
        [&] {
          if (world_->now() < next) return false;
          next = world_->now() + pause;
          pause = std::min<Duration>(2 * pause, 400ms);
          return cluster_.unconverged(nodes).empty();
        },
        nodes);
  }

  Report report() {
    Report out;
    out.seed = plan_.seed;
    out.trace_hash = world_->trace().hash();
    out.events = world_->events();
    out.ops = s3_.counts();
    out.faults = world_->counters().all();
    out.probes = world_->chaos().probes();
    out.evaluations = verdict_.evaluations();
    out.simulated_s = to_seconds(world_->now().time_since_epoch()) - 1;  // the world begins at 1 s
    judge(out);
    return out;
  }

  void judge(Report& out) const {
    if (verdict_.violated()) {
      static constexpr std::array<std::string_view, 4> kNames = {"none", "safety", "liveness",
                                                                 "crash"};
      out.outcome = RunOutcome::kFail;
      out.failure_class =
          fmt::format("{}/{}", kNames[static_cast<size_t>(verdict_.kind())], verdict_.checker());
      out.detail = verdict_.what();
      return;
    }
    out.outcome = RunOutcome::kInconclusive;
    if (plan_.ops.empty() || out.ops.begun == 0) {
      out.failure_class = "no operations";
      return;
    }
    for (const char* checker :
         {"election", "vote", "completeness", "commit", "durability", "gate", "apply", "recovery",
          "floor", "linearizable", "digest", "progress"}) {
      if (verdict_.evaluations().contains(checker)) continue;
      if (plan_.founders() == 1 && std::string_view(checker) == "gate") continue;  // no peers
      // No progress is required.
      if (plan_.budget == 0 && std::string_view(checker) == "progress") continue;
      out.failure_class = "unchecked";
      out.detail = fmt::format("checker \"{}\" never ran", checker);
      return;
    }
    // Many requests are answered as they must be, but do not succeed: those for missing objects, and those of
    // strangers.
    if (out.ops.answered * 5 < out.ops.begun || out.ops.succeeded * 20 < out.ops.begun) {
      out.failure_class = "too few operations";
      out.detail = fmt::format("{} of {} were answered, {} succeeded", out.ops.answered,
                               out.ops.begun, out.ops.succeeded);
      return;
    }
    const bool felt = std::any_of(out.faults.begin(), out.faults.end(),
                                  [](const auto& family) { return family.second.effective > 0; });
    if (!plan_.faults.empty() && !felt) {
      out.failure_class = "no fault was felt";
      return;
    }
    out.outcome = RunOutcome::kPass;
  }

  const Plan& plan_;
  RunObserver* const observer_;  // may be null
  Verdict verdict_;
  std::unique_ptr<World> world_;
  Cluster cluster_;
  History history_;
  LedgerWorkload ledger_{*world_, plan_, cluster_, verdict_};  // must create the first client
  S3Workload s3_{*world_, plan_, cluster_, history_, verdict_};
  BankWorkload bank_{*world_, plan_, cluster_, verdict_};
  VersioningWorkload versioning_{*world_, plan_, cluster_, verdict_};
  BucketConfigWorkload bucket_config_{*world_, plan_, cluster_, verdict_};
  ExpiryWorkload expiry_{*world_, plan_, cluster_, verdict_};
  UserPolicyWorkload user_policy_{*world_, plan_, cluster_, verdict_};
  ChangeFeedWorkload change_feed_{*world_, plan_, cluster_, verdict_};
  ModelWorkload model_{*world_, plan_, cluster_};
  OperatorWorkload operator_{*world_, plan_, cluster_};
  TenantWorkload tenants_{*world_, plan_, cluster_};
  SerialWorkload serial_{*world_, plan_, cluster_};
  IamWorkload iam_{*world_, plan_, cluster_};
  ViewsWorkload views_{*world_, plan_, cluster_};
  OwnKeysWorkload own_keys_{*world_, plan_, cluster_};
  RoundWorkload rounds_{*world_, plan_, cluster_};
  AuditWorkload audit_{*world_, plan_, cluster_};
  AppendWorkload appends_{*world_, plan_, cluster_};
  RaceWorkload races_{*world_, plan_, cluster_};
  // The order is that of their fibers, so changing it changes the trace of every seed.
  const std::vector<Workload*> workloads_ = {
      &s3_,       &bank_,   &versioning_, &bucket_config_, &expiry_, &user_policy_, &change_feed_,
      &ledger_,   &model_,  &operator_,   &tenants_,       &serial_, &iam_,         &views_,
      &own_keys_, &rounds_, &audit_,      &appends_,       &races_};
  Cluster::Nodes present_ = 0;   // in the end phase: the core, or all
  bool survives_alone_ = false;  // the run ends with run_survivor_drill()
  Instant next_look_{};
  Instant witnesses_lost_since_ = kNever;
  Instant stuck_from_ = kNever;  // since when no progress is required any more
  FaultDriver faults_;
  SalvageDrill drill_{*world_, plan_, cluster_, faults_};
  StateProbes states_;
  AppliedCommands commands_{cluster_};
  BodyRetentionChecker retention_{*world_, cluster_, commands_};
  TwoPhaseChecker two_phase_{commands_, verdict_};
  RegistryChecker registry_{*world_, plan_, cluster_, commands_};
  FragmentChecker fragments_{*world_, plan_, cluster_, commands_};
  FileCensus files_{*world_, plan_, cluster_};
  RefusalChecker refusals_;
  std::optional<Supervision> supervision_;
  Rng calm_;
};

std::string_view name_of(RunOutcome outcome) {
  switch (outcome) {
    case RunOutcome::kPass:
      return "pass";
    case RunOutcome::kFail:
      return "fail";
    case RunOutcome::kInconclusive:
      return "inconclusive";
  }
  DRUMLIN_UNREACHABLE("outcome");
}

}  // namespace

Report run(const Plan& plan, const RunOptions& options, std::vector<Trace::Entry>* trace_out) {
  Report played = play_schedules(plan, options);
  const bool has_schedules =
      plan.schedules + plan.cluster_schedules() > 0 || !plan.schedule.empty();
  if (played.outcome != RunOutcome::kPass || (plan.ops.empty() && has_schedules)) return played;
  OneRun one(plan, options);
  Report report = one.go();
  report.evaluations.merge(played.evaluations);
  // The other probes of the two sites would claim that this plan's features have met them.
  std::erase_if(played.probes, [](const auto& each) {
    constexpr std::array<std::string_view, 5> kOwn = {"site", "tier.", "replication.", "remote.",
                                                      "sim.host_"};
    return std::ranges::none_of(
        kOwn, [&](auto part) { return each.first.find(part) != std::string::npos; });
  });
  report.probes.merge(played.probes);
  if (trace_out != nullptr) *trace_out = one.trace().recorded();
  return report;
}

Report no_report(uint64_t seed, RunOutcome outcome, std::string failure_class, std::string detail) {
  Report out;
  out.seed = seed;
  out.outcome = outcome;
  out.failure_class = std::move(failure_class);
  out.detail = std::move(detail);
  return out;
}

std::string Report::to_json(double wall_s, const std::string& replay) const {
  namespace json = boost::json;
  json::object out;
  out["seed"] = seed;
  out["outcome"] = name_of(outcome);
  out["class"] = failure_class;
  if (!detail.empty()) out["detail"] = detail;
  out["trace_hash"] = fmt::format("{:016x}", trace_hash);
  out["events"] = events;
  out["ops"] = ops.begun;
  out["ops_answered"] = ops.answered;
  out["ops_succeeded"] = ops.succeeded;
  out["ops_unknown"] = ops.unknown;
  json::object families;
  for (const auto& [name, count] : faults) {
    families[name] = json::object{{"injected", count.injected}, {"effective", count.effective}};
  }
  out["faults"] = std::move(families);
  json::object checks;
  for (const auto& [name, count] : evaluations)
    checks[name] = count;
  out["checks"] = std::move(checks);
  json::object reached;
  for (const auto& [name, count] : probes)
    reached[name] = count;
  out["probes"] = std::move(reached);
  if (!schedule.empty()) {
    out["rig"] = rig;
    out["schedule"] = json::array(schedule.begin(), schedule.end());
  }
  out["simulated_s"] = simulated_s;
  out["wall_s"] = wall_s;
  out["replay"] = replay;
  out["version"] = kVersion;
  out["rocksdb"] = rocksdb_version();
  out["openssl"] = tls::openssl_version();
  out["compiler"] = __VERSION__;
  return json::serialize(out);
}

int Report::exit_code() const {
  if (outcome == RunOutcome::kPass) return kExitHeld;
  if (outcome == RunOutcome::kInconclusive) return kExitInconclusive;
  if (failure_class.starts_with("safety")) return kExitSafety;
  if (failure_class.starts_with("liveness")) return kExitLiveness;
  if (failure_class.starts_with("resources")) return kExitResources;
  return kExitCrash;
}

}  // namespace drumlin::sim
