#include "sim/sites/site_workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "sim/plan/rounds.h"
#include "sim/sites/churn.h"

namespace drumlin::sim {
namespace {

using StepKind = SiteStep::Kind;
using Pairing = SiteOperator::Pairing;

constexpr Duration kStepPoll = 10ms;
constexpr Duration kIndexTime = 15s;  // each site looks for indexes to build every 5 s
constexpr Duration kTaskTimeout = 15s;

}  // namespace

SiteWorkload::SiteWorkload(World& world, const Plan& plan, std::vector<Cluster*> clusters)
    : world_(world), pair_(world, plan, std::move(clusters)) {
  for (const std::string& line : plan.steps) {
    const SiteStep step = SiteStep::parse(line).value();
    if (step.kind == StepKind::kDrill) due_drills_.push_back(step.drill);
    steps_.push_back(step);
  }
  // A last `settle` needs no stage after it for these.
  while (!steps_.empty() && steps_.back().kind == StepKind::kDrill)
    steps_.pop_back();
  if (plan.remotes != 0) remotes_.emplace(pair_, roles_);
  drills_.emplace(pair_, roles_, operator_, remotes_ ? &*remotes_ : nullptr);
  world.chaos().listen(std::bind_front(&SiteWorkload::reached, this));
}

void SiteWorkload::prepare() {
  SiteClient::spawn(pair_, "operator of the sites", [this](SiteClient& client) {
    for (;; client.pause(20ms)) {
      if (tasks_.empty()) continue;
      tasks_.front().work(client);
      tasks_.pop_front();
    }
  });
  tasks_.push_back({"creates buckets and remotes", [this](SiteClient& client) {
                      while (!pair_.cluster(0).serves_all_features())
                        client.pause(200ms);
                      ChainClients::prepare(client);
                      if (remotes_) remotes_->prepare(client);
                      prepared_ = true;
                    }});
  if (pair_.sites() > 1) {
    add_client("monitor", 300ms, [this](SiteClient& client) { operator_.look(client); });
    add_client("stray writer", 40ms,
               std::bind_front(&ChainClients::write_at_starting_node, &chains_));
  }
  remotes_ ? start_clients_of_remotes() : start_clients();
}

// The client repeats the step, except while the sites rest.
void SiteWorkload::add_client(const std::string& name, Duration longest_pause, const Work& step) {
  // Beside other workloads, which bring writes of their own, these would take most of the time.
  const Duration pause = pair_.plan().ops.empty() ? longest_pause : 3 * longest_pause;
  SiteClient::spawn(pair_, name, [=, this](SiteClient& client) {
    for (;; client.pause(resting_ ? 400ms : pause)) {
      if (resting_ || !prepared_) continue;
      ++working_;
      step(client);
      --working_;
    }
  });
}

void SiteWorkload::start_clients() {
  for (uint32_t chain = 0; chain < kChains; ++chain) {
    writers_.at(chain) = {chain, chain % 2 == 0, 0, {}, {}};
    add_client(fmt::format("writer {}", chain), 200ms,
               [this, chain](SiteClient& client) { chains_.write(client, writers_.at(chain)); });
  }
  for (uint32_t site = 0; site < pair_.sites(); ++site) {
    add_client(fmt::format("transfers {}", site), 150ms,
               [this](SiteClient& client) { chains_.transfer(client); });
    add_client(fmt::format("reader {}", site), 100ms, [this, site](SiteClient& client) {
      if (site == roles_.primary) client.pause(300ms);
      chains_.read(client, site);
      if (client.rng.chance(1, 4)) check_some_object(client, site, pair_.verdict());
    });
  }
  // A round has a model of all users.
  add_client("churn", 150ms, [this](SiteClient& client) {
    change_something(client, roles_.primary, /*may_change_users=*/!has_rounds(pair_.plan()));
    const bool has_newest_level = pair_.plan().old_nodes == 0 && pair_.plan().older_levels == 0;
    if (has_newest_level && client.rng.chance(1, 10))
      check_foreign_receipt(client, roles_.primary, pair_.verdict());
  });
  if (pair_.sites() == 1 || has_rounds(pair_.plan())) return;
  add_client("revoker", 300ms, std::bind_front(&RightsClients::revoke_a_key, &rights_));
  add_client("revoked reader", 200ms, std::bind_front(&RightsClients::read_at_standby, &rights_));
}

// With one chain, whose object is moved to the tier.
void SiteWorkload::start_clients_of_remotes() {
  add_client("writer", 400ms, [this](SiteClient& client) { chains_.write(client, writers_[0]); });
  for (const uint32_t number : {0U, 1U}) {
    add_client(fmt::format("remote writer {}", number), 300ms,
               [this](SiteClient& client) { remotes_->change(client); });
    add_client(fmt::format("reader {}", number), 300ms,
               [this, site = number % pair_.sites()](SiteClient& client) {
                 client.rng.chance(1, 4) ? chains_.read(client, site)
                                         : remotes_->read(client, site);
               });
  }
}

void SiteWorkload::take_steps() {
  resting_ = false;
  stepping_ = true;
  awaits_tasks_until_ = {};
  world_.at(world_.now(), [this, stage = ++stage_] { advance(stage); });
}

void SiteWorkload::advance(uint64_t stage) {
  const auto go_on_after = [this, stage](Duration pause) {
    world_.at(world_.now() + pause, [this, stage] { advance(stage); });
  };
  if (stage != stage_) return;
  while (prepared_ && (tasks_.empty() || world_.now() >= awaits_tasks_until_)) {
    awaits_tasks_until_ = {};
    const size_t number = next_step_;
    if (has_steps()) ++next_step_;
    if (number == steps_.size() || steps_[number].kind == StepKind::kSettle) {
      stepping_ = false;
      return;
    }
    pair_.cluster(0).log_event("step " + pair_.plan().steps[number]);
    if (steps_[number].kind == StepKind::kRun) return go_on_after(steps_[number].length);
    take(steps_[number]);
  }
  go_on_after(kStepPoll);
}

void SiteWorkload::take(const SiteStep& step) {
  if (step.site >= pair_.sites()) return;
  if (step.changes_roles()) pair_.cluster(0).expect_other_role();
  switch (step.kind) {
    case StepKind::kAwait:
      awaits_tasks_until_ = world_.now() + step.length;
      return;
    case StepKind::kDrill:
      return;
    case StepKind::kSkew:
      return pair_.skew(step.site, step.length);
    case StepKind::kAim:
      return aims_.push_back(step);
    case StepKind::kNodeFault:
      return strike(step);
    case StepKind::kRemote:
      if (remotes_) remotes_->servers().strike(step.of_remotes, step.length);
      return;
    default:
      if (pair_.sites() > 1) give_task(step);
  }
}

void SiteWorkload::give_task(const SiteStep& step) {
  if (step.kind == StepKind::kLink) return pair_.strike(step.of_link, step.length);
  if (step.kind == StepKind::kHasty) return promote_at_once();
  if (step.kind == StepKind::kVerify) {
    tasks_.push_back(
        {"verifies", [this](SiteClient& client) { operator_.verify(client, kTaskTimeout); }});
  } else if (step.changes_roles()) {
    const std::string_view command = step.promotes() ? "promote" : "switch";
    if (remotes_ && step.promotes()) remotes_->note_promotion();
    tasks_.push_back({"changes the roles", [this, command](SiteClient& client) {
                        operator_.change_roles(client, command);
                      }});
  } else {
    const Pairing goal = step.kind == StepKind::kFollow ? Pairing::kComplete : Pairing::kFilling;
    tasks_.push_back({"pairs the sites", [this, goal](SiteClient& client) {
                        const Instant end = world_.now() + kTaskTimeout;
                        while (operator_.pair_sites(client) < goal && world_.now() < end)
                          client.pause(100ms);
                      }});
  }
}

// Any number names a node, so that the step stays valid when a plan loses nodes.
void SiteWorkload::strike(const SiteStep& step) {
  const uint32_t nodes = pair_.nodes(step.site);
  const bool strikes_all = step.node == 0 && step.of_node != NodeFault::kDepose;
  for (uint32_t node = 1; node <= nodes; ++node) {
    if (strikes_all || node == 1 + ((std::max(step.node, 1U) - 1) % nodes))
      pair_.strike(step.of_node.value(), {step.site, node}, step.length);
  }
}

void SiteWorkload::promote_at_once() {
  if (remotes_) remotes_->note_promotion();
  ++working_;
  SiteClient::spawn(pair_, fmt::format("hasty operator {}", ++hasty_), [this](SiteClient& client) {
    operator_.change_roles(client, "promote");
    --working_;
  });
}

void SiteWorkload::reached(uint32_t machine, std::string_view probe) {
  const SitePair::Place place{site_of_machine(machine), node_on_machine(machine)};
  if (probe == "site.fenced_read") pair_.note_fenced_read(place);
  if (probe == "site.lost_without_feed" && remotes_) remotes_->note_incomplete_report();
  if (probe == "site.lost_data" && !world_.chaos().probes().contains("replica.restarted")) {
    pair_.verdict().safety(
        "lost",
        fmt::format("site {} has lost a part of its copy, but no shard was restarted", place.site));
  }
  const auto aimed = std::ranges::find(aims_, probe, &SiteStep::probe);
  if (aimed == aims_.end() || aimed->skip-- > 0) return;
  world_.at(world_.now(), [this, place, stage = stage_, aim = *aimed] {
    if (stage != stage_) return;
    pair_.cluster(0).log_event(
        fmt::format("node {} of site {} has reached {}", place.node, place.site, aim.probe));
    if (aim.of_node) pair_.strike(*aim.of_node, place, aim.length);
    if (pair_.sites() == 1) return;
    if (!aim.of_node) pair_.strike(LinkFault::kDown, aim.length);
    if (aim.hasty) promote_at_once();
  });
  aims_.erase(aimed);
}

void SiteWorkload::rest() {
  ++stage_;
  stepping_ = false;
  resting_ = true;
  aims_.clear();
  pair_.heal();
  if (remotes_) remotes_->servers().heal();
  tasks_.push_back({"waits for the last requests", [this](SiteClient& client) {
                      while (working_ > 0)
                        client.pause(50ms);
                    }});
  if (pair_.sites() == 1) return;
  tasks_.push_back({"pairs the sites", [this](SiteClient& client) {
                      while (operator_.pair_sites(client) != Pairing::kComplete)
                        client.pause(200ms);
                      operator_.await_standby(client);
                    }});
}

void SiteWorkload::compare() {
  if (remotes_)
    tasks_.push_back(
        {"waits for the remotes", std::bind_front(&RemoteWorkload::judge, &*remotes_)});
  tasks_.push_back({"compares the sites", [this](SiteClient& client) {
                      chains_.judge_losses(client);
                      rights_.judge_losses(client);
                      if (!has_steps()) stop_changes(client, roles_.primary);
                      if (pair_.sites() > 1) compare_sites(client);
                      finished_ = !has_steps();
                    }});
}

// Keys expire and indexes are built meanwhile, so only a difference that stays counts.
void SiteWorkload::compare_sites(SiteClient& client) {
  // Each keeps its objects in a tier under its id, and an operator deletes those of a lost cluster.
  if (pair_.cluster(0).registry().cluster_id == pair_.cluster(1).registry().cluster_id)
    return pair_.verdict().safety("tier", "both sites have the same cluster id");
  std::string before;
  for (Instant since = world_.now();; client.pause(4s)) {
    const auto wanted = describe_site(client, roles_.primary);
    operator_.await_standby(client);
    const auto found = describe_site(client, other_site(roles_.primary));
    pair_.verdict().evaluated("equal", wanted.size());
    if (found == wanted) break;
    const auto [ours, theirs] = std::ranges::mismatch(wanted, found);
    const std::string difference =
        fmt::format("the primary has {}\nand the standby {}", ours == wanted.end() ? "" : *ours,
                    theirs == found.end() ? "" : *theirs);
    tasks_.front().what = "compares the sites: " + difference;
    if (std::exchange(before, difference) != difference) since = world_.now();
    if (world_.now() - since >= kIndexTime) return pair_.verdict().safety("equal", before);
  }
  while (!has_steps() && !operator_.verify(client, 4 * kTaskTimeout))
    client.pause(200ms);
}

bool SiteWorkload::begin_drill() {
  if (due_drills_.empty()) return false;
  tasks_.push_back({"runs a drill", [this, drill = due_drills_.front()](SiteClient& client) {
                      drills_->run(client, drill);
                    }});
  due_drills_.pop_front();
  return true;
}

bool SiteWorkload::done() const {
  return !stepping_ && (!resting_ || tasks_.empty());
}

std::string SiteWorkload::activity() const {
  const std::string& drill = drills_->activity();
  return fmt::format("the operator still {}{}{}; {}",
                     tasks_.empty() ? "takes steps" : tasks_.front().what,
                     drill.empty() ? "" : ": ", drill, operator_.describe());
}

std::string SiteWorkload::untidy() {
  if (!finished_) return {};
  const std::string why = remotes_ ? remotes_->untidy() : "";
  return why.empty() ? pair_.untidy() : why;
}

}  // namespace drumlin::sim
