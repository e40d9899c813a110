#include "sim/run/run.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <bit>
#include <functional>
#include <memory>
#include <optional>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "sim/check/body_names.h"
#include "sim/check/recovery_checker.h"
#include "sim/check/refusal_checker.h"
#include "sim/faults/log_drill.h"
#include "sim/faults/salvage_drill.h"
#include "sim/faults/uneven/space_drill.h"
#include "sim/oracle/checkup.h"
#include "sim/oracle/history/history.h"
#include "sim/oracle/packs/pack_drill.h"
#include "sim/oracle/survivor_drill.h"
#include "sim/plan/draw_drill.h"
#include "sim/plan/old_schedules.h"
#include "sim/plan/outlasting.h"
#include "sim/plan/survival.h"
#include "sim/rules/missing_rule.h"
#include "sim/run/checked_cluster.h"
#include "sim/run/schedules.h"
#include "sim/script/script_run.h"
#include "sim/sites/site_workload.h"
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

namespace drumlin::sim {
namespace {

constexpr Duration kPrepareLimit = 90s;
constexpr Duration kHealLimit = 60s;
constexpr Duration kSettleLimit = 120s;   // for a first copy, or a comparison of two sites
constexpr Duration kMovePatience = 5min;  // docs/SCALING.md, "Dead nodes"
constexpr Duration kOvertime = 20s;
constexpr Duration kTimeHeals = 30s;
constexpr Duration kMaxThreadDelay = 3s;  // Jobs::lateness()
constexpr Duration kStopLimit = 8s;       // slightly more than limits.stop_timeout

class OneRun {
 public:
  OneRun(const Plan& plan, const RunOptions& options)
      : plan_(plan),
        options_(options),
        world_(std::make_unique<World>(plan.seed, world_options(plan, options))),
        first_(*world_, plan, verdict_, options.log, 0) {
    if (!plan.standby.empty()) add_standby();
    if (plan.has_site_clients()) add_site_clients();
    CheckedCluster& observed = *sites_.at(options.observed_site);
    refusals_.on_begin(*world_, cluster_);
    if (observer() != nullptr) observer()->on_begin(*world_, observed.cluster());
    s3_.watch(&refusals_);
    observed.faults().on_strike([this](const Fault& fault) { refusals_.on_fault(fault); });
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
      check_digests();
      if (cluster_.keeps_role()) history_.check();
      s3_.judge();
      serial_.judge();
    }
    if (site_clients_ && !verdict_.violated() && !stuck()) take_remaining_steps();
    if (stuck()) own_step("required no progress, because only an operator could restore it");
    if (!verdict_.violated() && !stuck() && plan_.budget != 0) conclude();
    const OpCounts& counts = this->counts();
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

  RunObserver* observer() const { return options_.run_observer; }

  // The S3 clients and the other workloads know only site 0, and need it to stay the primary.
  bool has_only_site_clients() const { return plan_.has_site_clients() && plan_.ops.empty(); }
  const OpCounts& counts() const {
    return has_only_site_clients() ? site_clients_->counts() : s3_.counts();
  }

  // Settings are not copied, so the manual says to give both sites the same.
  void add_standby() {
    sites_.push_back(&second_.emplace(*world_, standby_of(plan_), verdict_, options_.log, 1));
    for (uint32_t node = 1; node <= second_->cluster().nodes(); ++node)
      second_->cluster().edit_config(node).strict = cluster_.config(1).strict;
  }

  void add_site_clients() {
    std::vector<Cluster*> clusters;
    for (CheckedCluster* const site : sites_)
      clusters.push_back(&site->cluster());
    SiteWorkload& clients = site_clients_.emplace(*world_, plan_, std::move(clusters));
    cluster_.add_condition([&clients](Cluster::Nodes /*set*/) { return clients.untidy(); });
    if (has_only_site_clients()) workloads_.clear();
  }

  void check_digests() {
    for (CheckedCluster* const site : sites_) {
      // Only all replicas together can outvote a wrong state.
      const bool misses_a_node = site->plan().comeback != 0 && !site->may_come_back();
      site->cluster().check_digests(/*converged=*/plan_.budget != 0 && !stuck() && !misses_a_node);
    }
  }

  // The faults of the plan are over, so these stages have only those of their steps.
  void take_remaining_steps() {
    while (site_clients_->has_steps()) {
      enter("sites");
      world_->chaos().set_percent(plan_.buggify);
      begin_holds();
      site_clients_->take_steps();
      until([&] { return site_clients_->done(); }, kNever);
      world_->chaos().set_percent(0);
      world_->holds().end();
      site_clients_->rest();
      if (!await_site_clients() || !compare_sites()) return;
      check_digests();
    }
  }

  bool await_site_clients() {
    return owed(
        "settle", [&] { return site_clients_->done(); }, [&] { return site_clients_->activity(); },
        kSettleLimit);
  }

  bool compare_sites() {
    site_clients_->compare();
    return await_site_clients() && converge() && !stuck();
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
    own_step("compared the status and the metrics of the nodes with the truth");
    for (CheckedCluster* const site : sites_) {
      if (!verdict_.violated()) check_body_names(site->cluster());
      if (!verdict_.violated())
        run_checkup(*world_, site->plan(), site->cluster(), site->present());
    }
    if (!verdict_.violated() && first_.is_complete() && run_pack_drill(*world_, plan_, cluster_))
      converge();
    if (plan_.final_repair != 0 && !verdict_.violated()) {
      Supervision& supervision = first_.supervise();
      supervision.take_over(nodes());
      first_.bring_back();
      if (!supervision.repair([] { return true; }) || !converge() || stuck()) return;
      run_checkup(*world_, plan_, cluster_, nodes());
    }
    for (CheckedCluster* const site : sites_) {
      if (site->supervision() != nullptr && !verdict_.violated())
        site->supervision()->conclude([&] { return converge(); });
    }
    if (survives_alone_ && !verdict_.violated()) run_survivor_drill(*world_, plan_, cluster_);
    if (first_.hosts() != nullptr && !verdict_.violated()) first_.hosts()->check_clocks();
    if (site_clients_) run_site_drills();
  }

  void run_site_drills() {
    for (CheckedCluster* const site : sites_) {
      if (site->supervision() != nullptr) site->supervision()->stop_judging();
    }
    while (!verdict_.violated() && !stuck() && site_clients_->begin_drill())
      await_site_clients();
  }

  void enter(std::string_view phase) { refusals_.on_phase(phase); }

  void own_step(std::string words) {
    if (observer() != nullptr) observer()->on_own_step(words);
    own_steps_.push_back(std::move(words));
  }

  // "node 2", or "nodes 2, 3".
  std::string words_for(Cluster::Nodes set) const {
    std::vector<uint32_t> numbers;
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      if (Cluster::holds(set, node)) numbers.push_back(node);
    }
    return fmt::format("node{} {}", numbers.size() == 1 ? "" : "s", fmt::join(numbers, ", "));
  }

  void report_end_of_faults() {
    for (const std::string& why : faults_.skipped_swaps())
      own_step("left out " + why);
    for (const std::string& lines : lines_left_out(plan_, world_->now() - faults_began_))
      own_step("left out " + lines);
    own_step("ended all faults");
    const Cluster::Nodes off = cluster_.everybody() & ~nodes() & ~faults_.isolated();
    if (off != 0) own_step(fmt::format("switched off {}", words_for(off)));
    if (faults_.isolated() != 0)
      own_step(fmt::format("cut off {} from the others", words_for(faults_.isolated())));
  }

  // Runs until `done`, a violation, or the limit.
  bool until(const std::function<bool()>& done, Instant limit) {
    return world_->run_until([&] { return verdict_.violated() || done(); }, limit);
  }

  bool prepare() {
    enter("prepare");
    faults_began_ = world_->now();
    if (plan_.early != 0) faults_.schedule();
    for (CheckedCluster* const site : sites_)
      site->cluster().boot_all(site->cluster().everybody());
    if (!has_only_site_clients()) s3_.prepare();
    if (site_clients_) site_clients_->prepare();
    // A fault may wipe a disk at once. No node could then join, unless the cluster has already
    // recorded the feature level of the wiped node.
    const auto has_begun = [](CheckedCluster* site) {
      const Cluster& cluster = site->cluster();
      return site->plan().early != 0 || (cluster.has_begun() && (site->plan().old_nodes != 0 ||
                                                                 cluster.serves_all_features()));
    };
    return until(
        [&] { return s3_.done() && (!site_clients_ || std::ranges::all_of(sites_, has_begun)); },
        world_->now() + kPrepareLimit);
  }

  // The plan's rules apply to the fibers of both sites.
  void begin_holds() {
    std::vector<Holds::Rule> rules;
    for (const HoldRule& hold : plan_.holds) {
      rules.push_back({hold.sites == "*" ? "" : hold.sites, hold.percent, hold.salt,
                       std::chrono::milliseconds(hold.every_ms),
                       std::chrono::milliseconds(hold.longest_ms)});
    }
    world_->holds().begin(std::move(rules), [this](Holds::Hold hold) {
      const uint32_t site = site_of_machine(hold.node);
      hold.node = node_on_machine(hold.node);
      if (observer() != nullptr && site == options_.observed_site) observer()->on_hold(hold);
      sites_.at(site)->held(hold, plan_.holds.at(hold.rule).then);
    });
  }

  void clock() {
    enter("clock");
    if (plan_.early == 0) faults_began_ = world_->now();
    for (CheckedCluster* const site : sites_) {
      if (site->plan().early == 0) site->faults().schedule();
    }
    begin_holds();
    for (CheckedCluster* const site : sites_) {
      if (site->supervision() != nullptr) site->supervision()->start();
    }
    for (Workload* workload : workloads_)
      workload->start();
    if (site_clients_) site_clients_->take_steps();
    const Instant end = world_->now() + std::chrono::milliseconds(plan_.duration_ms);
    until([&] { return clients_done() && (!site_clients_ || site_clients_->done()); }, end);
  }

  // If the faults have kept the cluster down for most of the run, the clients go on for a while, so
  // that the checkers have answers to judge.
  void stop_clients() {
    const auto enough = [&] {
      watch_cores();
      return clients_done() || s3_.counts().succeeded * 4 > s3_.counts().begun;
    };
    if (plan_.budget != 0 && s3_.counts().succeeded * 4 <= s3_.counts().begun)
      until(enough, world_->now() + kOvertime);
    for (Workload* workload : workloads_)
      workload->stop();
  }

  bool clients_done() const { return std::ranges::all_of(workloads_, &Workload::done); }

  // Of site 0 in the end phase: the core, or all.
  Cluster::Nodes nodes() const { return first_.present(); }

  // Site 1 comes first, because the end of its faults also ends those of all names.
  bool end_faults() {
    if (site_clients_) site_clients_->rest();
    if (second_) second_->heal();
    first_.heal();
    report_end_of_faults();
    return std::ranges::all_of(sites_, [this](CheckedCluster* site) {
      // A standby needs its primary, whose core may need the other nodes for an election.
      const auto primary_is_stuck = [&] {
        if (site == &first_) return false;
        first_.watch_core();
        return first_.stuck();
      };
      return site->supervision() == nullptr ||
             site->supervision()->repair([site] { return site->faults().commands_done(); },
                                         primary_is_stuck);
    });
  }

  bool commands_done() const {
    return std::ranges::all_of(sites_,
                               [](CheckedCluster* site) { return site->faults().commands_done(); });
  }

  // In half of the runs after an orderly stop. A standby always loses its power.
  bool restart_all() {
    if (world_->stream("last stop").chance(1, 2) && !stops()) return false;
    own_step(fmt::format("cut the power of {}, and restored it", words_for(nodes())));
    for (CheckedCluster* const site : sites_)
      site->faults().cut_power(site->present());
    world_->run_for(100ms);
    for (CheckedCluster* const site : sites_)
      site->faults().start(site->present());
    return true;
  }

  // First the core runs alone, then the other nodes too, if they may. Then all of them lose power,
  // and all answers must still hold.
  void end() {
    enter("end");
    if (!end_faults()) return;
    stop_clients();
    // Shorter delays fit into the time that each step has.
    const Duration delay = time_until_delays_end(plan_, world_->now() - faults_began_);
    if (delay > kHealLimit / 2) {
      own_step(fmt::format("waited {} s for a long delay to end", delay / 1s));
      until([] { return false; }, world_->now() + delay);
    }
    if (plan_.budget == 0) {
      // No progress is required, but any answers must be correct.
      until([&] { return clients_done(); }, world_->now() + kHealLimit);
      return;
    }
    if (!owed("clients", [&] { return clients_done() && commands_done(); })) return;
    // Sites have features that wait for every node, also in a new cluster whose nodes have not
    // been up together yet. Without early faults they have, whatever nodes show that are starting.
    const bool may_be_new = plan_.early != 0 && !cluster_.serves_all_features();
    if (site_clients_ && (plan_.old_nodes != 0 || may_be_new)) first_.bring_back();
    if ((site_clients_ && !await_site_clients()) || !writes() || !answers()) return;
    if (first_.may_come_back() && !first_.is_complete()) {
      own_step(fmt::format("brought back {}", words_for(cluster_.everybody() & ~nodes())));
      first_.bring_back();
      if (!converge()) return;
    }
    if (stuck() || !restart_all() || !answers() || stuck()) return;
    const bool damaged = first_.is_complete() && run_log_drill(*world_, plan_, cluster_, faults_);
    if (damaged && (!answers() || stuck())) return;
    last_trial();
    if (site_clients_ && !verdict_.violated()) compare_sites();
  }

  void last_trial() {
    if (run_drill(*world_, plan_, cluster_, nodes())) {
      converge();
    } else if (plan_.survivor != 0 && cluster_.registry().version != 0 &&
               !cluster_.registry().is_fixed()) {
      survives_alone_ = !cluster_.was_removed(plan_.survivor) && plan_.buckets_per_user == 0;
    } else if (plan_.survivor != 0 && !first_.is_complete()) {
      own_step("left out `survivor`, because a node has stayed away");
    } else if (plan_.survivor != 0) {
      lose_the_majority();
    } else if (!first_.is_complete()) {
      return;
    } else if (plan_.damaged_bits != 0 && cluster_.registry().nodes.size() == plan_.nodes) {
      damage_all();
    } else if (run_space_drill(*world_, plan_, cluster_)) {
      converge();
    } else if (faults_.break_drives(plan_.dead_drives)) {
      answers();
    } else if (first_.hosts() != nullptr) {
      lose_a_host(first_.hosts()->expendable_host());
    }
  }

  void lose_a_host(Cluster::Nodes lost) {
    if (lost == 0) return;
    world_->chaos().reached("sim.host_lost");
    faults_.keep_down(lost);
    faults_.cut_power(lost);
    if (!read_back()) return;
    faults_.start(lost);
    converge();
  }

  // If salvage has lost nothing, clients must get the same answers as before.
  void damage_all() {
    drill_.begin();
    if (world_->stream("stop before the damage").chance(2, 3) && !stops()) return;
    faults_.keep_down(nodes());
    faults_.cut_power(nodes());
    world_->run_for(100ms);
    drill_.damage_and_salvage();
    const auto caught_up = [&] { return cluster_.behind(nodes()).empty(); };
    if (verdict_.violated() || !(drill_.complete() ? answers() : owed("converge", caught_up))) {
      return;
    }
    if (!stuck()) drill_.judge();
  }

  // All disks but one are lost for good. As all had the same data, the survivor has all
  // acknowledged writes. The new cluster must have them too, even if the survivor dies while it is
  // created.
  void lose_the_majority() {
    const auto equal = [&] {
      return cluster_.same_terms() && cluster_.unconverged(nodes()).empty();
    };
    if (!owed("converge", equal) || stuck()) return;
    // A restart that was still due must not read a disk that is about to be lost.
    for (bool any_runs = true; std::exchange(any_runs, false);) {
      faults_.cut_power(nodes());
      world_->run_for(100ms);
      for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
        any_runs = any_runs || (Cluster::holds(nodes(), node) && cluster_.machine(node).running());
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
    faults_.start(nodes());
    if (answers()) world_->counters().effective("survivor");
  }

  // Nodes must stop soon after they are told to, whatever they are doing.
  bool stops() {
    verdict_.evaluated("stop");
    own_step(fmt::format("told {} to stop", words_for(nodes())));
    faults_.stop_in_order(nodes());
    const auto ended = [&] { return cluster_.still_stopping(nodes()).empty(); };
    // The simulator itself delays RocksDB's threads, which is not the node's fault.
    const auto only_threads_are_late = [&] {
      const std::string busy = cluster_.still_stopping(nodes());
      return std::ranges::all_of(split(busy, ';'), [](auto node) {
        return std::ranges::all_of(split(cut(node, ':').second, ','),
                                   [](auto fiber) { return fiber == " rocksdb jobs"; });
      });
    };
    if (until(ended, world_->now() + kStopLimit) ||
        (only_threads_are_late() && until(ended, world_->now() + kMaxThreadDelay))) {
      return !verdict_.violated();
    }
    verdict_.liveness("stop", "still at work: " + cluster_.still_stopping(nodes()));
    return false;
  }

  // A disk that was full must accept writes again. Half a minute after the clocks were corrected,
  // new objects must have the right time, if enough nodes run to determine it.
  bool writes() {
    if (has_only_site_clients()) return true;
    const bool known = 2 * std::popcount(nodes()) > static_cast<int>(plan_.nodes);
    const bool corrected = faults_.clocks_corrected() && known;
    if (!plan_.may_be_full() && !corrected) return true;
    if (corrected) {
      // The first release cannot correct a date that a majority of the clocks has put into the future.
      const bool can_correct = plan_.old_nodes == 0 || cluster_.serves_all_features();
      world_->run_for(kTimeHeals);
      // The half minute begins again for a leader that has started meanwhile (docs/OPERATING.md).
      const Instant settled = cluster_.last_boot() + kTimeHeals;
      if (settled > world_->now()) world_->run_for(settled - world_->now());
      if (can_correct) history_.expect_right_times(world_->true_time());
    }
    s3_.write_again();
    return owed("room", [&] { return s3_.done(); });
  }

  bool stuck() const { return std::ranges::any_of(sites_, &CheckedCluster::stuck); }

  // Every key can be read, every shard has a leader, and the replicas are equal. In half of the cases
  // the cluster converges before the reads, too, so that none may be refused (RefusalChecker).
  bool answers() {
    std::optional<RecoveryChecker> recoveries;
    if (calm_.chance(1, 2)) {
      if (!converge()) return false;
      if (!stuck()) {
        faults_.liveness().converged();
        recoveries.emplace(*world_, cluster_);
      }
    }
    if (!read_back()) return false;
    if (recoveries) recoveries->judge();
    return converge();
  }

  bool read_back() {
    if (!stuck()) own_step("read every key");
    for (Workload* workload : workloads_)
      workload->read_back();
    return owed("read_back", [&] { return clients_done(); });
  }

  void watch_cores() {
    for (CheckedCluster* const site : sites_)
      site->watch_core();
  }

  std::string unconverged() {
    std::string why = cluster_.unconverged(nodes());
    if (!why.empty() || !second_) return why;
    why = second_->cluster().unconverged(second_->present());
    return why.empty() ? why : "site 1: " + why;
  }

  bool owed(const std::string& what, const std::function<bool()>& done,
            const std::function<std::string()>& why_not, Duration limit) {
    verdict_.evaluated("progress");
    const auto done_or_more = [&] {
      watch_cores();
      return stuck() || done();
    };
    if (until(done_or_more, world_->now() + limit)) return !verdict_.violated();
    verdict_.liveness(what, "not within the time owed; " + why_not());
    return false;
  }
  bool owed(const std::string& what, const std::function<bool()>& done) {
    return owed(
        what, done, [this] { return unconverged(); }, kHealLimit);
  }

  bool converge() {
    if (first_.move_awaits_absent_node()) {
      const auto redirected = [&] {
        watch_cores();
        return stuck() || !first_.move_awaits_absent_node();
      };
      until(redirected, world_->now() + kMovePatience);
    }
    for (CheckedCluster* const site : sites_) {
      if (second_) site->cluster().expect_steady_entries();
    }
    // Limits how often the condition is evaluated, as it is expensive. The longest pauses
    // alternate, so that it does not always meet the same moment of some periodic work.
    Instant next = world_->now();
    Duration pause = 50ms;
    std::string why;
    const auto converged = [&] {
      if (world_->now() < next) return false;
      next = world_->now() + pause;
      pause = pause == 401ms ? 373ms : std::min<Duration>(2 * pause, 401ms);
      why = unconverged();
      return why.empty();
    };
    return owed(
        "converge", converged, [&] { return why; }, kHealLimit);
  }

  Report report() {
    Report out = report_of(*world_, verdict_, counts());
    out.own_steps = own_steps_;
    if (out.outcome == RunOutcome::kPass) out.require_evidence(plan_);
    if (out.outcome != RunOutcome::kFail &&
        std::ranges::any_of(sites_, &CheckedCluster::lacks_majority)) {
      out.call_not_survivable("the nodes that are left at the end are no majority of every shard");
    } else if (out.outcome == RunOutcome::kFail) {
      const Destruction destruction = destruction_of(plan_);
      if (destruction.excuses(verdict_.kind() == Class::kLiveness))
        out.call_not_survivable(destruction.words);
    }
    return out;
  }

  const Plan& plan_;
  const RunOptions& options_;
  Verdict verdict_;
  std::unique_ptr<World> world_;
  CheckedCluster first_;
  Cluster& cluster_ = first_.cluster();
  FaultDriver& faults_ = first_.faults();
  History history_{verdict_, cluster_.raft(), plan_.shards,
                   cluster_.config(1).limits.buckets_per_user};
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
  std::vector<Workload*> workloads_ = {
      &s3_,       &bank_,   &versioning_, &bucket_config_, &expiry_, &user_policy_, &change_feed_,
      &ledger_,   &model_,  &operator_,   &tenants_,       &serial_, &iam_,         &views_,
      &own_keys_, &rounds_, &audit_,      &appends_,       &races_};
  std::optional<CheckedCluster> second_;
  std::vector<CheckedCluster*> sites_ = {&first_};
  std::optional<SiteWorkload> site_clients_;
  std::vector<std::string> own_steps_;
  Instant faults_began_{};
  bool survives_alone_ = false;  // the run ends with run_survivor_drill()
  SalvageDrill drill_{*world_, plan_, cluster_, faults_};
  RefusalChecker refusals_{*world_, verdict_, faults_.liveness(), options_.run_observer};
  Rng calm_ = world_->stream("calm");
};

}  // namespace

Report run(const Plan& plan, const RunOptions& options, std::vector<Trace::Entry>* trace_out) {
  if (!plan.script.empty()) return run_script(plan, options, trace_out);
  const MissingRule missing(plan.without);
  Report played = play_schedules(plan, options);
  if (played.outcome != RunOutcome::kPass) return played;
  for (const Plan& earlier : plans_of_old_counts(plan)) {
    played = OneRun(earlier, {.meter = options.meter}).go();
    if (played.outcome == RunOutcome::kFail) return played;
  }
  const uint32_t schedules =
      plan.schedules + plan.site_schedules + plan.remote_schedules + plan.host_schedules;
  if (plan.ops.empty() && !plan.has_site_clients() && (schedules > 0 || !plan.schedule.empty()))
    return played;
  OneRun one(plan, options);
  Report report = one.go();
  report.evaluations.merge(played.evaluations);
  if (trace_out != nullptr) *trace_out = one.trace().recorded();
  return report;
}

}  // namespace drumlin::sim
