#include "sim/script/script_run.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "node/parts.h"
#include "sim/rules/missing_rule.h"
#include "sim/script/script_clients.h"
#include "sim/script/script_disks.h"
#include "sim/script/script_faults.h"

namespace drumlin::sim {
namespace {

constexpr Duration kLatencyOfNodes = 10ms;
constexpr Duration kLatencyOfClients = 1ms;
constexpr Duration kScriptStepLimit = 90s;
constexpr Duration kScriptLookEvery = 100ms;
constexpr uint32_t kScriptLinkRule = kSites;  // the lower ones are those of each site's faults

class NoObserver final : public RunObserver {
 public:
  void on_begin(World& /*world*/, Cluster& /*cluster*/) override {}
  void on_phase(std::string_view /*phase*/) override {}
  void on_fault(const Fault& /*fault*/) override {}
  void on_request(uint32_t /*client*/, const Op& /*op*/, uint32_t /*node*/) override {}
  void on_response(uint32_t /*client*/, const S3Answer& /*answer*/) override {}
  void on_violation() override {}
};

World::Options script_world(const RunOptions& options) {
  World::Options out;
  LinkModel& link = out.network.link;
  link.latency_min = link.latency_max = kLatencyOfNodes;
  link.spike_per_million = link.partial_per_1024 = 0;
  out.trace = options.trace;
  out.meter = options.meter;
  return out;
}

// Empty for requests, which the observer is told of when they are sent.
std::string action_words(const Action& action) {
  using enum Action::Verb;
  const uint32_t node = action.node;
  const std::string others =
      action.other == 0 ? "the others" : fmt::format("node {}", action.other);
  const int64_t length_ms = to_ms(action.length);
  switch (action.verb) {
    case kKill:
      return fmt::format("the process of node {} is killed", node);
    case kPower:
      return fmt::format("the power of node {} is cut", node);
    case kStart:
      return fmt::format("node {} is started", node);
    case kPause:
      return fmt::format("node {} is paused for {} ms", node, length_ms);
    case kStall:
      return fmt::format("the disk of node {} completes no write for {} ms", node, length_ms);
    case kCut:
      return fmt::format("node {} is cut off from {}", node, others);
    case kMute:
      return fmt::format("what node {} sends to {} no longer arrives", node, others);
    case kHeal:
      return node == 0 ? "all links work again"
                       : fmt::format("node {} reaches {} again", node, others);
    case kHold:
      return fmt::format("each {} from node {} to {} is held for up to {} ms",
                         kHeldKinds.at(action.kind), node, others, length_ms);
    case kDamage:
      return fmt::format("the disk of node {} is damaged", node);
    case kWipe:
      return fmt::format("node {} loses its disk, and starts with an empty one", node);
    case kReplace:
      return fmt::format("an operator begins to replace the disk of node {}", node);
    case kAdd:
      return "a new node starts, and asks to join";
    default:
      return {};
  }
}

class ScriptRun {
 public:
  ScriptRun(const Plan& plan, const RunOptions& options)
      : plan_(plan),
        options_(options),
        world_(std::make_unique<World>(plan.seed, script_world(options))),
        first_(*world_, plan, verdict_, options.log, 0),
        second_(plan.standby.empty() ? nullptr
                                     : std::make_unique<CheckedCluster>(*world_, standby_of(plan),
                                                                        verdict_, options.log, 1)),
        nodes_(second_ ? std::vector{&first_, second_.get()} : std::vector{&first_}) {
    for (CheckedCluster* const site : nodes_.sites())
      set_up(*site);
    verdict_.on_violation([this] {
      const Destruction& destruction = disks_.destruction();
      if (destruction.excuses(verdict_.kind() == Class::kLiveness)) excuse_ = destruction.words;
      if (excuse_.empty()) observer_.on_violation();
    });
    const auto has_quick_clients = [](const Host& from, const Host& to, LinkModel model) {
      const auto is_node = [](const Host& host) { return host.tag < machine_number(kSites, 0); };
      if (!is_node(from) || !is_node(to)) model.latency_min = model.latency_max = kLatencyOfClients;
      return model;
    };
    world_->network().set_link_rule(has_quick_clients, kScriptLinkRule);
  }
  // Unwinds all fibers while the objects that they use still exist.
  ~ScriptRun() { world_.reset(); }
  ScriptRun(const ScriptRun&) = delete;
  ScriptRun& operator=(const ScriptRun&) = delete;

  Report go(std::vector<Trace::Entry>* trace_out) {
    std::optional<MissingRule> missing;
    if (prepare()) {
      missing.emplace(plan_.without);
      clock();
    } else {
      pause();
    }
    if (!verdict_.violated()) end();
    world_->trace().event(world_->now(), 0, "end", 0, 0, verdict_.what());
    const Report result = report();
    if (trace_out != nullptr) *trace_out = world_->trace().recorded();
    if (options_.on_early_verdict && world_->now() < script_ends_) {
      options_.on_early_verdict(result);
      play_until(script_ends_, /*stops_at_violation=*/false);
    }
    return result;
  }

 private:
  void set_up(CheckedCluster& site) {
    Cluster& cluster = site.cluster();
    observer_.on_begin(*world_, cluster);
    cluster.on_boot([this, &cluster](uint32_t node) {
      node::Config& config = cluster.edit_config(node);
      config.limits.append_bytes = 1;
      config.lifecycle_day = node::Config().lifecycle_day;
      config.log_level = options_.log && !options_.only_warnings ? "debug" : "warn";
    });
    cluster.replica_events().listen([this, &cluster](const ReplicaEvent& event) {
      if (event.what == ReplicaEvent::What::kAppended)
        has_appended(nodes_.number_of(cluster.site(), static_cast<uint32_t>(event.node.value())));
    });
    if (!nodes_.has_standby()) return;
    // A site rightly refuses requests because of its role or its lag, however calm it is.
    cluster.expect_other_role();
    site.faults().liveness().excuse_all();
  }

  void own_step(const std::string& words) {
    observer_.on_own_step(words);
    own_steps_.push_back(words);
  }

  // Runs until `why_not` returns an empty text. If that takes too long, `what` is violated.
  bool await(const std::string& what, const std::function<std::string()>& why_not) {
    verdict_.evaluated("progress");
    const Instant limit = world_->now() + kScriptStepLimit;
    for (std::string why = why_not(); !why.empty() && !verdict_.violated(); why = why_not()) {
      if (world_->now() >= limit) verdict_.liveness(what, "not within the time owed; " + why);
      run_until(world_->now() + kScriptLookEvery);
    }
    return !verdict_.violated();
  }

  void run_until(Instant time) {
    if (!world_->run_until([this] { return verdict_.violated(); }, time)) world_->run_until(time);
  }

  bool await_clients(const std::string& what) {
    return await(what, [this] { return clients_.done() ? "" : "a client has no answer"; });
  }

  std::string behind() const {
    for (CheckedCluster* const site : nodes_.sites()) {
      Cluster& cluster = site->cluster();
      if (std::string why = cluster.behind(cluster.everybody()); !why.empty()) return why;
      if (!cluster.serves_all_features()) return "a shard lacks features";
      if (!cluster.registry().names_disks) return "the registry does not name the disks";
    }
    return {};
  }

  // So that a script can say which node it strikes, whoever has won the first elections.
  std::string place_leaders() {
    Cluster& cluster = first_.cluster();
    std::string why;
    for (uint32_t shard = 0; shard < plan_.shards; ++shard) {
      const raft::Nodes members = cluster.replicas_of(shard);
      const NodeId wanted = *std::next(members.begin(), shard % std::ssize(members));
      const auto replicas_on = [&cluster](NodeId node) -> replica::ReplicaSet& {
        return *cluster.node(static_cast<uint32_t>(node.value()))->parts().replicas;
      };
      const NodeId leader = replicas_on(wanted).leader(shard);
      if (leader == wanted) continue;
      why = fmt::format("node {} does not lead shard {}", wanted.value(), shard);
      if (leader == NodeId()) continue;
      replica::Group* const group = replicas_on(leader).group(shard);
      cluster.machine(static_cast<uint32_t>(leader.value())).runtime().spawn("transfer", [=] {
        group->transfer_leadership(wanted).ignore();
      });
    }
    return why;
  }

  bool prepare() {
    observer_.on_phase("prepare");
    for (CheckedCluster* const site : nodes_.sites())
      site->cluster().boot_all(site->cluster().everybody());
    if (!await("prepare", [this] { return behind(); })) return false;
    if (!await("prepare", [this] { return place_leaders(); })) return false;
    clients_.prepare();
    if (!await_clients("prepare")) return false;
    run_until(std::chrono::ceil<std::chrono::seconds>(world_->now() + 500ms));
    return !verdict_.violated();
  }

  void clock() {
    observer_.on_phase("clock");
    script_begins_ = world_->now();
    if (options_.pause_at > Duration())
      play_until(script_begins_ + options_.pause_at - Duration(1), /*stops_at_violation=*/true);
    pause();
    script_ends_ = script_begins_ + script_length(plan_);
    play_until(script_ends_, /*stops_at_violation=*/true);
  }

  void pause() {
    if (!options_.on_pause) return;
    options_.on_pause();
    actions_ = actions_of(plan_);
  }

  // An action gets its timer only when its time has come, so nothing depends on later lines.
  void play_until(Instant time, bool stops_at_violation) {
    const auto stops = [&] { return stops_at_violation && verdict_.violated(); };
    while (next_ < actions_.size() && script_begins_ + actions_[next_].at <= time) {
      const Duration at = actions_[next_].at;
      if (world_->run_until(stops, script_begins_ + at)) return;
      for (; next_ < actions_.size() && actions_[next_].at == at; ++next_) {
        const Action& action = begun_.emplace_back(actions_[next_]);
        world_->at(world_->now(), [this, &action] {
          action.when_appends == 0 ? take(action) : waiting_.push_back(&action);
        });
      }
    }
    (void)world_->run_until(stops, time);
  }

  void has_appended(uint32_t node) {
    std::erase_if(waiting_, [&](const Action* action) {
      if (action->when_appends != node) return false;
      world_->at(world_->now(), [this, action] { take(*action); });
      return true;
    });
  }

  void take(const Action& action) {
    using enum Action::Verb;
    if (action.verb <= kTransfer || action.verb == kPromote) return clients_.send(action);
    world_->event(nullptr, "action", action.node, action.other, action.word());
    const bool needs_process = action.verb == kKill || action.verb == kPause;
    if ((needs_process || action.verb == kStart) &&
        nodes_.at(action.node).machine().running() != needs_process) {
      own_step(fmt::format("left out \"{} {}\", because that node {}", action.word(), action.node,
                           needs_process ? "was down" : "was running"));
      // A node that has stopped by itself must not be started again either.
      if (action.verb == kKill) faults_.strike(action);
      return;
    }
    observer_.on_action(action.word(), action.node, action.length, action_words(action));
    action.verb <= kHold ? faults_.strike(action) : disks_.take(action);
  }

  void end_faults() {
    for (const Action* const action : std::exchange(waiting_, {})) {
      own_step(fmt::format("left out \"{}\", because node {} appended nothing", action->word(),
                           action->when_appends));
    }
    run_until(std::max(world_->now(), faults_.lasts_until()));
    if (faults_.heal_all()) own_step("restored all links");
    for (uint32_t number = 1; number <= nodes_.size(); ++number) {
      const ScriptNodes::Place place = nodes_.at(number);
      if (!place.machine().running()) own_step(fmt::format("started node {}", number));
      place.cluster().hold_down(place.node, false);
      place.cluster().boot(place.node);
    }
  }

  void end() {
    observer_.on_phase("end");
    end_faults();
    if (!await_clients("clients")) return;
    for (CheckedCluster* const site : nodes_.sites())
      site->cluster().expect_steady_entries();  // of audits, and of a standby's moments
    own_step("waited until all replicas had caught up");
    const auto repair_and_look = [this] {
      for (const uint32_t node : disks_.abandoned()) {
        own_step(fmt::format("began to replace the disk of node {}, as an operator would", node));
        disks_.replace(node);
      }
      return behind();
    };
    if (!await("converge", repair_and_look)) return;
    own_step("read every key");
    clients_.read_back();
    if (!await_clients("read_back")) return;
    observer_.on_phase("judge");
    for (CheckedCluster* const site : nodes_.sites())
      site->cluster().check_digests(/*converged=*/true);
  }

  Report report() {
    Report out = report_of(*world_, verdict_, clients_.counts());
    out.own_steps = own_steps_;
    if (!excuse_.empty()) {
      out.call_not_survivable(excuse_);
    } else if (!verdict_.violated() && clients_.gave_up()) {
      out.outcome = RunOutcome::kInconclusive;
      out.failure_class = "unchecked";
      out.detail = "too many writes have no answer to check all their orders";
    }
    return out;
  }

  const Plan& plan_;
  const RunOptions& options_;
  NoObserver nobody_;
  RunObserver& observer_ = options_.run_observer != nullptr ? *options_.run_observer : nobody_;
  std::vector<Action> actions_ = actions_of(plan_);
  size_t next_ = 0;           // in `actions_`
  std::deque<Action> begun_;  // timers and clients refer to these
  Verdict verdict_;
  std::unique_ptr<World> world_;
  CheckedCluster first_;
  const std::unique_ptr<CheckedCluster> second_;  // null without a standby
  const ScriptNodes nodes_;
  ScriptClients clients_{*world_, plan_, nodes_, observer_};
  ScriptFaults faults_{*world_, nodes_};
  ScriptDisks disks_{*world_, first_, [this](const std::string& words) { own_step(words); }};
  std::vector<const Action*> waiting_;  // for an append
  std::vector<std::string> own_steps_;
  Instant script_begins_{};
  Instant script_ends_{};
  std::string excuse_;  // why the violation says nothing about the product
};

}  // namespace

Report run_script(const Plan& plan, const RunOptions& options,
                  std::vector<Trace::Entry>* trace_out) {
  return ScriptRun(plan, options).go(trace_out);
}

}  // namespace drumlin::sim
