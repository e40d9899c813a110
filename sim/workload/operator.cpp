#include "sim/workload/operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "node/parts.h"
#include "sim/plan/draw_drill.h"

namespace drumlin::sim {
namespace {

// "id shard state keys others", as far as the API shows them.
std::string describe_transaction(const boost::json::object& open) {
  const auto number = [&](std::string_view field) {
    return open.contains(field) ? open.at(field).to_number<uint64_t>() : 0;
  };
  return fmt::format("{} {} {} {} {}", std::string_view(open.at("id").as_string()), number("shard"),
                     std::string_view(open.at("state").as_string()), number("locked_keys"),
                     open.contains("others") ? open.at("others").as_array().size() : 0);
}

}  // namespace

void OperatorWorkload::spawn(void (OperatorWorkload::*body)(ApiClient&)) {
  if (plan_.operator_steps == 0 || drill_of(plan_) != Drill::kNone) return;
  ++busy_;
  Runtime& runtime = world_.client_runtime("operator");
  runtime.spawn("operator", [this, &runtime, body] {
    ApiClient client(runtime, world_.stream(fmt::format("operator/{}", clients_++)), cluster_, 1,
                     plan_.nodes);
    (this->*body)(client);
    --busy_;
  });
}

void OperatorWorkload::start() {
  spawn(&OperatorWorkload::work);
}

void OperatorWorkload::read_back() {
  spawn(&OperatorWorkload::verify_to_the_end);
}

void OperatorWorkload::require(bool holds, const std::string& what,
                               const ApiClient::Answer& answer) {
  cluster_.verdict().evaluated("operator");
  if (!holds) cluster_.verdict().safety("operator", what + ": " + answer.body.substr(0, 600));
}

void OperatorWorkload::work(ApiClient& client) {
  constexpr std::array kPages = {"/v1/status",     "/metrics",      "/v1/buckets",
                                 "/v1/migrations", "/v1/consumers", "/v1/kv"};
  const Duration pause = std::chrono::milliseconds(plan_.duration_ms / plan_.operator_steps);
  for (uint32_t i = 0; i < plan_.operator_steps && !stopped_; ++i) {
    client.choose_node();
    const uint64_t roll = client.rng.below(20);
    if (roll < 11) {
      list_transactions(client);
    } else if (roll < 13) {
      start_verification(client);
    } else if (roll < 15) {
      check_verification(client);
    } else if (roll < 16) {
      check_copies(client);
    } else if (roll < 17) {
      client.expect("operator", client.ask("POST", "/v1/segments/compact?waste=1", ""), {202, 409});
    } else {
      client.expect("operator", client.ask("GET", client.rng.pick(kPages), ""), {200});
    }
    (void)client.runtime.sleep_for(client.rng.duration_between(Duration(0), pause));
  }
}

// "node boot term: " and describe_transaction(), for each transaction in each leader.
std::set<std::string> OperatorWorkload::open_transactions() {
  std::set<std::string> out;
  for (uint32_t number = 1; number <= plan_.nodes; ++number) {
    if (!cluster_.takes_part(number)) continue;
    node::Node::Parts& parts = cluster_.node(number)->parts();
    for (const replica::ShardStatus& shard : parts.replicas->status()) {
      replica::Group& group = *parts.replicas->group(shard.shard);
      if (shard.leader != NodeId(number) || group.applier().locked()) continue;
      for (const shard::Locks::Open& open : group.applier().transactions().open()) {
        out.insert(fmt::format("{} {} {}: {} {} {} {} {}", number, parts.identity.boot,
                               group.core().term().value(), open.id.to_string(), shard.shard,
                               open.decided ? "decided" : "prepared", open.decided ? 0 : open.keys,
                               shard.shard == open.id.anchor ? open.others.size() : 0));
      }
    }
  }
  return out;
}

// "node boots"
std::set<std::string> OperatorWorkload::dead_nodes() {
  std::set<std::string> out;
  for (uint32_t node = 1; node <= plan_.founders(); ++node) {
    if (!cluster_.running(node) && !cluster_.was_removed(node))
      out.insert(fmt::format("{} {}", node, cluster_.machine(node).boots()));
  }
  return out;
}

void OperatorWorkload::list_transactions(ApiClient& client) {
  const Instant asked = world_.now();
  const std::set<std::string> open_before = open_transactions();
  const std::set<std::string> dead_before = dead_nodes();
  std::set<std::string> known;  // to the node that is asked
  if (cluster_.takes_part(client.node())) {
    for (const auto& member : cluster_.node(client.node())->parts().config.members)
      known.insert(std::to_string(member.id.value()));
  }
  const ApiClient::Answer answer = client.ask("GET", "/v1/transactions", "");
  if (!client.expect("operator", answer, {200})) return;
  const boost::json::value list = boost::json::parse(answer.body);
  std::set<std::string> silent;
  for (const boost::json::value& node : list.at("silent_nodes").as_array())
    silent.insert(std::to_string(node.at("node").to_number<uint64_t>()));
  const auto is_silent = [&](const std::string& text) {
    return silent.contains(text.substr(0, text.find(' ')));
  };
  for (const std::string& node : dead_nodes())
    require(!dead_before.contains(node) || is_silent(node), "a dead node is not silent", answer);
  require(silent.empty() || !cluster_.is_calm_and_complete(asked), "a node is silent", answer);
  std::set<std::string> listed;
  for (const boost::json::value& open : list.at("transactions").as_array())
    listed.insert(describe_transaction(open.as_object()));
  for (const std::string& open : open_transactions()) {
    if (!open_before.contains(open) || is_silent(open)) continue;
    // A node that is cut off says so, but cannot name a node that has joined meanwhile.
    if (!silent.empty() && !known.contains(open.substr(0, open.find(' ')))) continue;
    require(listed.contains(open.substr(open.find(':') + 2)), "not listed: " + open, answer);
  }
  for (const boost::json::value& wait : list.at("waits").as_array()) {
    const double longest = wait.at("longest_s").to_number<double>();
    require(wait.at("requests").to_number<uint64_t>() > 0 && longest >= 0 && longest < 60,
            "an impossible wait", answer);
  }
}

ApiClient::Answer OperatorWorkload::start_verification(ApiClient& client) {
  // A slow scrub would outlast the run.
  const bool deep = plan_.scrub_kib == Plan().scrub_kib && client.rng.chance(2, 3);
  ApiClient::Answer answer = client.ask("POST", deep ? "/v1/verify?deep" : "/v1/verify", "");
  client.expect("operator", answer, {202, 409});
  return answer;
}

// False if the check is still running, or there is no answer.
bool OperatorWorkload::check_verification(ApiClient& client) {
  const ApiClient::Answer answer = client.ask("GET", "/v1/verify", "");
  if (!client.expect("operator", answer, {200})) return false;
  const boost::json::value report = boost::json::parse(answer.body);
  const auto number = [&](std::string_view field) {
    return report.at(field).to_number<uint64_t>();
  };
  if (report.at("running").as_bool()) return false;
  // A check that a stop or a read error has interrupted reports what it had.
  const Machine& machine = cluster_.machine(client.node());
  if (!cluster_.is_sound(client.node()) || machine.felt_disk_error() ||
      machine.drives().ever_troubled()) {
    return true;
  }
  require(number("shards_done") == number("shards"), "shards were skipped", answer);
  require(report.at("wrong").as_string().empty(), "a contradiction", answer);
  require(number("damaged") == 0 && report.at("damaged_objects").as_array().empty(),
          "damage on a sound disk", answer);
  require(!report.at("deep").as_bool() || number("read_shards") == number("shards"),
          "shards were not read", answer);
  return true;
}

void OperatorWorkload::verify_to_the_end(ApiClient& client) {
  client.choose_node();
  if (!start_verification(client).is_definite()) return;
  while (!check_verification(client) && cluster_.running(client.node()))
    (void)client.runtime.sleep_for(200ms);
  // A new leader counts its copies only after two checks of its quorum.
  constexpr int kCounts = 25;
  const Instant asked = world_.now();
  for (int i = 0; i < kCounts; ++i) {
    if (check_copies(client) || !cluster_.is_calm_and_complete(asked)) return;
    (void)client.runtime.sleep_for(200ms);
  }
  cluster_.verdict().liveness("operator", "a shard of a calm cluster is counted as without copies");
}

// False if a shard is counted as without copies.
bool OperatorWorkload::check_copies(ApiClient& client) {
  const ApiClient::Answer answer = client.ask("GET", "/v1/copies", "");
  if (!client.expect("operator", answer, {200})) return true;
  const boost::json::value copies = boost::json::parse(answer.body);
  uint64_t shards = 0;
  for (const auto& [count, of_shards] : copies.at("shards").as_object())
    shards += of_shards.to_number<uint64_t>();
  require(shards == plan_.shards, "not every shard is counted once", answer);
  return !copies.at("shards").as_object().contains("0");
}

}  // namespace drumlin::sim
