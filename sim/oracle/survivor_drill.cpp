#include "sim/oracle/survivor_drill.h"

#include <fmt/format.h>

#include <functional>
#include <map>
#include <optional>
#include <string>

#include "node/recovery/new_cluster.h"
#include "sim/oracle/drill_client.h"

namespace drumlin::sim {
namespace {

constexpr Duration kSurvivorStepLimit = 60s;

class SurvivorDrill {
 public:
  SurvivorDrill(World& world, const Plan& plan, Cluster& cluster)
      : world_(world), plan_(plan), cluster_(cluster) {}

  void run() {
    if (!step("writes before the loss", [this](DrillClient& client) { write(client); })) return;
    // The survivor may not have been in the majority of the last writes.
    world_.run_for(2s);
    bool has_all_shards = true;
    for (uint32_t shard = 0; shard < plan_.shards; ++shard)
      has_all_shards &= cluster_.replicas_of(shard).contains(NodeId(plan_.survivor));
    cluster_.stop_observing();
    for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
      cluster_.hold_down(node, true);
      cluster_.machine(node).kill();
    }
    world_.run_for(100ms);
    const Result<node::Survivor> survivor = examine();
    steps_.require(
        survivor.ok() == has_all_shards,
        fmt::format("the disk has {} shards, and the command says: {}",
                    has_all_shards ? "all" : "only some", survivor.status().to_string()));
    if (!survivor.ok()) return;
    world_.counters().effective("survivor");
    cluster_.lose_all_but(plan_.survivor);
    cluster_.hold_down(plan_.survivor, false);
    cluster_.boot(plan_.survivor);
    // The size from which the operator was warned that objects are lost.
    uint64_t coded_from = survivor->has_used_coding ? plan_.inline_bytes + 1 : UINT64_MAX;
    if (survivor->has_used_coding && survivor->has_used_packing)
      coded_from = std::min<uint64_t>(coded_from, plan_.pack_from_bytes);
    step("reads from the survivor",
         [this, coded_from](DrillClient& client) { compare(client, coded_from); });
  }

 private:
  bool step(const std::string& activity, std::function<void(DrillClient&)> work) {
    Verdict& verdict = cluster_.verdict();
    steps_.spawn(std::move(work));
    const auto ended = [&] { return verdict.violated() || steps_.done(); };
    if (!world_.run_until(ended, world_.now() + kSurvivorStepLimit))
      verdict.liveness("survivor", "the operator still " + activity);
    return !verdict.violated();
  }

  void write(DrillClient& client) {
    client.create_bucket("survivor");
    for (uint32_t number = 0; number < 8; ++number) {
      const std::string name = fmt::format("survivor/{}", number);
      objects_[name] = client.random_bytes(100 + (number % 2 == 0 ? 0 : plan_.inline_bytes));
      client.put(name, objects_[name]);
    }
    users_ = client.get_api("/v1/users");
  }

  Result<node::Survivor> examine() {
    // As the manual says for such a cluster.
    node::Config& config = cluster_.edit_config(plan_.survivor);
    std::erase_if(config.members, [&](const node::Member& each) { return each.id != config.id; });
    std::optional<Result<node::Survivor>> out;
    Machine& machine = cluster_.machine(plan_.survivor);
    machine.boot([&](Runtime& runtime) { out = node::examine_survivor(runtime, config); });
    world_.run_until([&] { return !machine.running(); }, kNever);
    world_.run_for(10ms);
    DRUMLIN_CHECK(out.has_value());
    return std::move(*out);
  }

  void compare(DrillClient& client, uint64_t coded_from) {
    client.create_bucket("after-the-loss");
    client.put("after-the-loss/object", client.random_bytes(100 + plan_.inline_bytes));
    steps_.require(client.get_api("/v1/users") == users_, "the users have changed");
    for (const auto& [name, value] : objects_) {
      if (value.size() >= coded_from) continue;
      S3Answer answer;
      while (answer = client.ask_s3("GET", name), answer.status == 0 || answer.status == 503)
        client.pause();
      steps_.require(
          answer.status == 200 && answer.body == value,
          fmt::format("GET {} is answered with {} {}", name, answer.status, answer.code));
    }
  }

  World& world_;
  const Plan& plan_;
  Cluster& cluster_;
  DrillSteps steps_{world_, cluster_, "survivor"};
  std::map<std::string, std::string> objects_;
  std::string users_;
};

}  // namespace

void run_survivor_drill(World& world, const Plan& plan, Cluster& cluster) {
  SurvivorDrill(world, plan, cluster).run();
}

}  // namespace drumlin::sim
