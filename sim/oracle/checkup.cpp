#include "sim/oracle/checkup.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>
#include <string>

#include "node/parts.h"
#include "sim/check/stored_bodies.h"
#include "sim/workload/api_client.h"

namespace drumlin::sim {
namespace {

// A connection to an isolated node, and the sizes in reports, last longest.
constexpr Duration kCheckupLimit = 40s;
constexpr Duration kCheckupPause = 500ms;
constexpr Duration kHalfOfUnusualLag = 30s;

using JsonValue = boost::json::value;

// What the simulator knows of a cluster at rest.
class RestingCluster {
 public:
  RestingCluster(Cluster& cluster, Cluster::Nodes present)
      : cluster_(cluster), registry_(cluster.registry()) {
    for (const auto& [id, record] : registry_.nodes)
      (Cluster::holds(present, static_cast<uint32_t>(id.value())) ? up_ : away_).insert(id);
    for (uint32_t shard = 0; shard < cluster.shards(); ++shard) {
      const raft::Nodes members = cluster.replicas_of(shard);
      const auto is_up = [this](NodeId id) { return up_.contains(id); };
      const auto copies = static_cast<size_t>(std::ranges::count_if(members, is_up));
      shards_.push_back({members, leader_of(shard), copies, ShardBodies::of(cluster, shard)});
    }
  }

  struct Shard {
    raft::Nodes members;
    NodeId leader;
    size_t copies = 0;  // on nodes that are up
    std::optional<ShardBodies> bodies;
  };
  struct Coded {
    uint64_t bodies = 0;
    uint64_t bytes = 0;
    uint64_t degraded = 0;
    uint64_t unreadable = 0;
  };

  const placement::Registry& registry() const { return registry_; }
  const raft::Nodes& up() const { return up_; }
  const raft::Nodes& away() const { return away_; }
  const std::vector<Shard>& shards() const { return shards_; }
  bool knows_bodies() const {
    return std::ranges::all_of(shards_, [](const Shard& each) { return each.bodies.has_value(); });
  }
  size_t count(const std::function<bool(const Shard&)>& is_such) const {
    return static_cast<size_t>(std::ranges::count_if(shards_, is_such));
  }

  // In the shards that `leader` leads, or in all; if the node `without` were away too.
  // REQUIRES: knows_bodies().
  Coded coded(NodeId leader = {}, NodeId without = {}) const {
    Coded out;
    for (const Shard& shard : shards_) {
      if (!shard.bodies || (leader != NodeId() && shard.leader != leader)) continue;
      for (const auto& [number, body] : shard.bodies->live) {
        if (!body.coded()) continue;
        const shard::StripeSet& set = shard.bodies->set_of(body);
        const auto left = static_cast<size_t>(std::ranges::count_if(set.slots, [&](auto& slot) {
          return up_.contains(NodeId(slot.holder.node)) && NodeId(slot.holder.node) != without;
        }));
        ++out.bodies;
        out.bytes += body.size;
        out.degraded += left < set.slots.size() ? 1 : 0;
        out.unreadable += left < set.scheme.data ? 1 : 0;
      }
    }
    return out;
  }

  // The largest difference between the clocks of two nodes that are up.
  Duration clocks_apart() const {
    std::set<Duration> errors;
    for (const NodeId id : up_)
      errors.insert(cluster_.machine(static_cast<uint32_t>(id.value())).wall_error());
    return *errors.rbegin() - *errors.begin();
  }

  bool keeps_majorities_without(NodeId node) const {
    const auto helps = [&](NodeId voter) { return voter != node && up_.contains(voter); };
    for (uint32_t shard = 0; shard < shards_.size(); ++shard) {
      if (!cluster_.raft().members(GroupId(shard)).has_quorum(helps)) return false;
    }
    return true;
  }

 private:
  NodeId leader_of(uint32_t shard) const {
    for (const NodeId id : up_) {
      const auto node = static_cast<uint32_t>(id.value());
      if (!cluster_.takes_part(node)) continue;
      const replica::Group* const group = cluster_.node(node)->parts().replicas->group(shard);
      if (group != nullptr && group->core().role() == raft::Role::kLeader) return id;
    }
    return {};
  }

  Cluster& cluster_;
  const placement::Registry registry_;
  raft::Nodes up_;
  raft::Nodes away_;
  std::vector<Shard> shards_;
};

// One look at all views of one node.
class Examination {
 public:
  Examination(const Plan& plan, Cluster& cluster, Cluster::Nodes present, ApiClient& client,
              uint32_t node)
      : plan_(plan), cluster_(cluster), client_(client), node_(node), truth_(cluster, present) {}

  // Returns the first difference, or an empty string.
  std::string run() {
    for (const auto check :
         {&Examination::check_status, &Examination::check_health, &Examination::check_cluster,
          &Examination::check_copies, &Examination::check_coding, &Examination::check_drives,
          &Examination::check_can_stop, &Examination::check_metrics}) {
      if (difference_.empty()) (this->*check)();
    }
    return difference_;
  }

 private:
  using Shard = RestingCluster::Shard;

  NodeId self() const { return NodeId(node_); }
  bool is_led(const Shard& shard) const { return shard.leader == self(); }
  // Null: the node does not take part.
  replica::ReplicaSet* replicas_on(NodeId id) const {
    const auto node = static_cast<uint32_t>(id.value());
    return cluster_.takes_part(node) ? &*cluster_.node(node)->parts().replicas : nullptr;
  }
  // The simulator's own reads count too, and a slow scrub may not halt the node during a run.
  bool has_met_damaged_rows(NodeId id) const {
    const auto node = static_cast<uint32_t>(id.value());
    return cluster_.takes_part(node) &&
           !cluster_.node(node)->parts().services->kv.upkeep().damage().ok();
  }
  // Whether a node or a drive may be unable to give or to take a body.
  bool may_hinder_bodies() const {
    return !truth_.away().empty() || plan_.oracle + plan_.final_repair > 0 ||
           std::ranges::any_of(truth_.up(), [this](NodeId id) {
             const auto node = static_cast<uint32_t>(id.value());
             return plan_.setup_of(node).drive_kib != 0 ||
                    cluster_.machine(node).drives().ever_troubled();
           });
  }
  bool is_repair_hindered(NodeId id) const {
    replica::ReplicaSet* const replicas = replicas_on(id);
    return may_hinder_bodies() && replicas != nullptr && replicas->repair().awaits_repair();
  }

  // Null, and a difference, unless the answer is 200.
  std::optional<std::string> fetch(const std::string& target) {
    target_ = target;
    client_.use_node(node_);
    ApiClient::Answer answer = client_.ask("GET", target, "");
    expect("the status code of " + answer.body.substr(0, 200), answer.status, 200);
    return answer.status == 200 ? std::optional(std::move(answer.body)) : std::nullopt;
  }
  JsonValue get(const std::string& target) {
    const auto body = fetch(target);
    return body ? boost::json::parse(*body) : JsonValue();
  }
  void expect(std::string_view what, const JsonValue& shown, const JsonValue& right) {
    cluster_.verdict().evaluated("checkup");
    if (shown == right || !difference_.empty()) return;
    difference_ = fmt::format("{} on node {}: {} is {}, not {}", target_, node_, what,
                              boost::json::serialize(shown), boost::json::serialize(right));
  }
  // A missing field is shown as null.
  void expect_field(const JsonValue& object, std::string_view name, const JsonValue& right) {
    const JsonValue* const shown = object.as_object().if_contains(name);
    expect(name, shown == nullptr ? JsonValue() : *shown, right);
  }
  static JsonValue ids_of(const raft::Nodes& nodes) {
    boost::json::array out;
    for (const NodeId node : nodes)
      out.emplace_back(node.value());
    return out;
  }
  static NodeId id_in(const JsonValue& object) {
    return NodeId(object.at("id").to_number<uint64_t>());
  }

  void check_status() {
    const JsonValue status = get("/v1/status");
    if (status.is_null()) return;
    expect_field(status, "node", node_);
    expect_field(status, "admitted", true);
    expect_field(status, "ready", true);
    expect_field(status, "known_feature_level", cluster_.config(node_).feature_level);
    expect("members", status.at("members").as_array().size(), truth_.registry().nodes.size());
    for (const JsonValue& member : status.at("members").as_array())
      expect_field(member, "connected", truth_.up().contains(id_in(member)));
    expect("shards", status.at("shards").as_array().size(),
           truth_.count([this](const Shard& each) { return each.members.contains(self()); }));
    for (const JsonValue& row : status.at("shards").as_array()) {
      const Shard& shard = truth_.shards().at(row.at("shard").to_number<size_t>());
      expect_field(row, "leader", shard.leader.value());
      expect_field(row, "role", is_led(shard) ? "leader" : "follower");
      expect_field(row, "copies", is_led(shard) ? JsonValue(shard.copies) : JsonValue());
      expect_field(row, "lost", nullptr);
    }
    check_conditions(status.at("conditions").as_array());
  }

  // True: the node must report the condition. False: it may.
  std::map<std::string, bool> right_conditions() const {
    const placement::Registry& registry = truth_.registry();
    std::map<std::string, bool> out;
    const auto must = [&](const char* id, bool holds) { holds ? void(out[id] = true) : void(); };
    const auto may = [&](const char* id, bool holds) { holds ? void(out[id] = false) : void(); };
    const bool some_away = !truth_.away().empty();
    must("node_unreachable", some_away);
    must("copies_missing", truth_.count([&](const Shard& each) {
      return is_led(each) && each.copies < registry.copies();
    }) > 0);
    must("few_copies", registry.copies() < 3);
    std::set<std::string> zones;
    for (const NodeId node : registry.active())
      zones.insert(registry.nodes.at(node).zone);
    must("two_zones", zones.size() == 2);
    may("zone_vital", zones.size() > 2);
    may("zones_ignored", zones.size() > 2 && registry.balance != placement::Registry::Balance::kOn);
    must("coding_degraded", truth_.coded(self()).degraded > 0);
    may("coding_degraded", some_away && !truth_.knows_bodies());
    const bool some_leave = registry.active().size() < registry.nodes.size();
    may("node_drained", some_leave);
    const bool lacks_hosts =
        plan_.has_hosts() && plan_.hosts_among(registry.active()) < registry.copies();
    may("moves_stuck", some_leave || some_away || lacks_hosts);
    may("catalogue_copies_missing", some_away);
    const size_t placed = registry.shards.at(0).target.all().size();
    may("catalogue_copies_unplaced",
        placed >= registry.copies() && placed < registry.catalogue_copies());
    may("fragments_moving", truth_.count([this](const Shard& each) {
      return is_led(each) && (!each.bodies || std::ranges::any_of(each.bodies->stripes.sets,
                                                                  &shard::StripeSet::moving));
    }) > 0);
    may("strays_unconfirmed", some_away);
    may("coding_blocked", registry.coding.changes != 0);
    may("packing_blocked", registry.packing.on && may_hinder_bodies());
    must("store_damaged", has_met_damaged_rows(self()));
    may("damage_awaits_repair", is_repair_hindered(self()));
    // A scrub at the usual rate ends long before the checkup does.
    const replica::ReplicaSet* const replicas = replicas_on(self());
    may("damage_not_checked", plan_.scrub_kib != Plan().scrub_kib && replicas != nullptr &&
                                  replicas->damage_record().awaits_scrub());
    const bool some_are_older = std::ranges::any_of(registry.nodes, [this](const auto& each) {
      return cluster_.config(static_cast<uint32_t>(each.first.value())).feature_level <
             cluster_.config(node_).feature_level;
    });
    // A node that is away may have been upgraded before its shards have heard of it.
    may("upgrade_pending", some_are_older || !cluster_.serves_all_features() ||
                               (plan_.older_levels != 0 && some_away));
    must("upgrade_pending", cluster_.config(node_).feature_level < shard::kNewestLevel);
    // A standby falls behind while a shard of its primary has no majority. The lag is the
    // difference of two nodes' times, so it includes the difference of their clocks.
    may("site_lagging", some_away || truth_.clocks_apart() > kHalfOfUnusualLag);
    may("site_writes_stopped", plan_.max_lag_ms != 0 && some_away);
    may("clock_wrong", plan_.has(FaultKind::kClock));
    const Duration before_start = cluster_.last_boot().time_since_epoch();
    may("clock_jumped", plan_.has(FaultKind::kClock) || before_start > kClockSteps.ordinary_stop);
    may("cluster_secret_changing", plan_.has(FaultKind::kChangeSecret));
    may("host_shared", plan_.has_hosts());
    const Machine& machine = cluster_.machine(node_);
    may("drive_not_used",
        machine.drives().ever_troubled() || plan_.oracle + plan_.final_repair > 0);
    may("drives_get_only_fragments", !plan_.has_copies_in_files());
    must("drives_get_only_fragments", !plan_.has_copies_in_files() &&
                                          disks_of(machine).size() > 1 &&
                                          !machine.drives().ever_troubled());
    for (const char* id : {"drives_full", "drives_nearly_full"})
      may(id, plan_.setup_of(node_).drive_kib != 0);
    return out;
  }

  void check_conditions(const boost::json::array& conditions) {
    const std::map<std::string, bool> right = right_conditions();
    for (const JsonValue& condition : conditions) {
      const std::string id(condition.at("id").as_string());
      reported_.insert(id);
      expect("the presence of " + boost::json::serialize(condition), true, right.contains(id));
    }
    for (const auto& [id, is_required] : right) {
      if (is_required) expect("the condition " + id, reported_.contains(id), true);
    }
  }

  void check_health() {
    fetch("/health/ready");
    fetch("/health/caught-up");
    const JsonValue health = get("/v1/health");
    if (health.is_null()) return;
    expect("nodes", health.at("nodes").as_array().size(), truth_.registry().nodes.size());
    for (const JsonValue& node : health.at("nodes").as_array())
      expect_field(node, "checked", truth_.up().contains(id_in(node)));
    std::multiset<std::string> ids;
    bool only_notices = true;
    for (const JsonValue& condition : health.at("conditions").as_array()) {
      ids.emplace(condition.at("id").as_string());
      only_notices = only_notices && condition.at("severity") == "notice";
    }
    expect_field(health, "healthy", only_notices);
    expect("node_not_checked", ids.count("node_not_checked"), truth_.away().size());
    for (const std::string& id : reported_)
      expect("its own condition " + id, ids.contains(id), true);
  }

  void check_cluster() {
    const JsonValue view = get("/v1/cluster");
    if (view.is_null()) return;
    expect("nodes", view.at("nodes").as_array().size(), truth_.registry().nodes.size());
    for (const JsonValue& node : view.at("nodes").as_array()) {
      const NodeId id = id_in(node);
      expect_field(node, "up", truth_.up().contains(id));
      expect_field(node, "leaders",
                   truth_.count([id](const Shard& each) { return each.leader == id; }));
      expect_field(node, "replicas",
                   truth_.count([id](const Shard& each) { return each.members.contains(id); }));
    }
    expect("shards", view.at("shards").as_array().size(), plan_.shards);
    for (const JsonValue& row : view.at("shards").as_array()) {
      const auto number = row.at("shard").to_number<uint32_t>();
      expect_field(row, "leader", truth_.shards().at(number).leader.value());
      expect_field(row, "holders", ids_of(truth_.shards().at(number).members));
      expect_field(row, "voters", ids_of(cluster_.raft().members(GroupId(number)).voters));
    }
    expect_field(view, "moving", boost::json::array());
  }

  void check_copies() {
    const JsonValue copies = get("/v1/copies");
    if (copies.is_null()) return;
    const size_t wanted = truth_.registry().copies();
    std::map<std::string, uint64_t> shards;
    for (const Shard& shard : truth_.shards())
      ++shards[std::to_string(std::min(shard.copies, wanted))];
    expect_field(copies, "wanted", wanted);
    expect_field(copies, "shards", boost::json::value_from(shards));
  }

  void check_coding() {
    if (truth_.registry().coding.changes == 0 || !truth_.knows_bodies()) return;
    const JsonValue coding = get("/v1/coding");
    if (coding.is_null()) return;
    const RestingCluster::Coded coded = truth_.coded();
    expect_field(coding, "coded_bodies", coded.bodies);
    expect_field(coding, "coded_bytes", coded.bytes);
    expect_field(coding, "degraded_bodies", coded.degraded);
    expect_field(coding, "unreadable_bodies", coded.unreadable);
    // An absent node can keep a shard below the feature level of coding.
    size_t below_level = 0;
    for (uint32_t shard = 0; shard < truth_.shards().size(); ++shard) {
      const auto leader = static_cast<uint32_t>(truth_.shards()[shard].leader.value());
      if (leader == 0 || !cluster_.takes_part(leader)) continue;
      replica::Group* const group = cluster_.node(leader)->parts().replicas->group(shard);
      if (group != nullptr && group->applier().level() < shard::kErasureCoding) ++below_level;
    }
    expect_field(coding, "uncounted_shards", below_level);
  }

  void check_drives() {
    if (plan_.kv == KvEngine::kMemory) return;
    const JsonValue view = get("/v1/drives?count");
    if (view.is_null()) return;
    expect_field(view, "refilling", false);
    Machine& machine = cluster_.machine(node_);
    for (const JsonValue& drive : view.at("drives").as_array()) {
      if (drive.at("state") != "active") continue;
      const DevicePtr device = machine.drives().at(drive.at("path").as_string());
      const bool is_system = drive.at("system").as_bool();
      expect("the device of an active drive", is_system || (device && !device->broken), true);
      if (!is_system && device == nullptr) continue;
      const std::vector<StoredFile> files =
          body_files_on(is_system ? machine.disk() : device->disk);
      expect_field(drive, "files", std::ranges::count(files, false, &StoredFile::partial));
    }
  }

  void check_can_stop() {
    const std::vector<NodeId> candidates(truth_.up().begin(), truth_.up().end());
    const NodeId other = client_.rng.pick(candidates);
    const JsonValue verdict = get(fmt::format("/v1/can-stop?node={}", other.value()));
    if (verdict.is_null() || !truth_.knows_bodies()) return;
    const bool is_safe =
        truth_.keeps_majorities_without(other) && truth_.coded({}, other).unreadable == 0;
    // A node without room for large bodies does not count.
    const bool all_have_room =
        std::ranges::count(plan_.setups, 0U, &NodeSetup::drive_kib) == std::ssize(plan_.setups);
    const bool all_are_sound = std::ranges::none_of(truth_.up(), [this](NodeId id) {
      return has_met_damaged_rows(id) || is_repair_hindered(id);
    });
    if (!is_safe || (all_have_room && all_are_sound))
      expect(boost::json::serialize(verdict), verdict.at("can_stop"), is_safe);
  }

  void check_metrics() {
    const auto text = fetch("/metrics");
    if (!text) return;
    const auto expect_gauge = [&](const std::string& series, uint64_t right) {
      const size_t at = text->find("\n" + series + " ");
      const bool is_there = at != std::string::npos;
      expect(
          series,
          is_there ? JsonValue(std::stod(text->substr(at + series.size() + 2, 30))) : JsonValue(),
          static_cast<double>(right));
    };
    expect_gauge("drumlin_ready", 1);
    expect_gauge("drumlin_shards_leaderless", 0);
    expect_gauge("drumlin_shards_damaged", 0);
    expect_gauge("drumlin_moves_left", 0);
    expect_gauge("drumlin_shards_short_of_copies", truth_.count([this](const Shard& each) {
      return is_led(each) &&
             each.copies < std::min(truth_.registry().copies(), each.members.size());
    }));
    for (const auto& [id, record] : truth_.registry().nodes) {
      if (id == self()) continue;
      expect_gauge(fmt::format("drumlin_peer_connected{{peer=\"{}\"}}", id.value()),
                   truth_.up().contains(id) ? 1 : 0);
    }
    expect_gauge(R"(drumlin_condition{id="node_unreachable",severity="warning"})",
                 truth_.away().empty() ? 0 : 1);
    if (truth_.knows_bodies())
      expect_gauge("drumlin_coding_degraded_bodies", truth_.coded(self()).degraded);
  }

  const Plan& plan_;
  Cluster& cluster_;
  ApiClient& client_;
  const uint32_t node_;
  const RestingCluster truth_;
  std::string target_;  // of the last request
  std::set<std::string> reported_;
  std::string difference_;
};

}  // namespace

void run_checkup(World& world, const Plan& plan, Cluster& cluster, Cluster::Nodes present) {
  Verdict& verdict = cluster.verdict();
  const auto done = std::make_shared<bool>(false);
  Runtime& runtime = world.client_runtime("checkup");
  runtime.spawn("checkup", [&world, &plan, &cluster, &verdict, &runtime, present, done] {
    const Instant limit = world.now() + kCheckupLimit;
    ApiClient client(runtime, world.stream(fmt::format("checkup/{}", present)), cluster, 1,
                     plan.nodes);
    client.choose_node();
    while (!Cluster::holds(present, client.node()) || cluster.was_removed(client.node()))
      client.next_node();
    const uint32_t node = client.node();
    std::string difference;
    while (difference = Examination(plan, cluster, present, client, node).run(),
           !difference.empty() && world.now() < limit) {
      runtime.sleep_for(kCheckupPause).ignore();
    }
    if (!difference.empty()) verdict.safety("checkup", difference);
    *done = true;
  });
  world.run_until([&] { return *done || verdict.violated(); }, kNever);
}

}  // namespace drumlin::sim
