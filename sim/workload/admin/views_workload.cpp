#include "sim/workload/admin/views_workload.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <set>

#include "node/parts.h"
#include "sim/plan/draw_drill.h"

namespace drumlin::sim {

void ViewsWorkload::spawn(Duration longest_pause) {
  // These checks do not allow for an oracle's operator, who removes nodes and restarts shards.
  if (plan_.operator_steps == 0 || plan_.oracle != 0 || drill_of(plan_) != Drill::kNone) return;
  ++busy_;
  Runtime& runtime = world_.client_runtime("viewer");
  runtime.spawn("viewer", [this, &runtime, longest_pause] {
    ApiClient client(runtime, world_.stream(fmt::format("viewer/{}", clients_++)), cluster_, 1,
                     plan_.nodes);
    for (const auto check : {&ViewsWorkload::check_shard_log, &ViewsWorkload::check_history,
                             &ViewsWorkload::check_bundle}) {
      (void)runtime.sleep_for(client.rng.duration_between(Duration(0), longest_pause));
      (this->*check)(client);
    }
    --busy_;
  });
}

std::optional<boost::json::value> ViewsWorkload::get(ApiClient& client, const std::string& target) {
  client.choose_node();
  asked_ = world_.now();
  ApiClient::Answer answer = client.ask("GET", target, "");
  if (!client.expect("views", answer, {200})) return std::nullopt;
  body_ = std::move(answer.body);
  return boost::json::parse(body_);
}

void ViewsWorkload::require(bool holds, std::string_view what) {
  cluster_.verdict().evaluated("views");
  if (!holds) cluster_.verdict().safety("views", fmt::format("{}: {:.600}", what, body_));
}

// With other members than the plan's nodes, the views have other nodes too.
bool ViewsWorkload::all_must_answer() const {
  return cluster_.is_calm_and_complete(asked_) && !plan_.changes_members();
}

void ViewsWorkload::check_shard_log(ApiClient& client) {
  const uint64_t shard = client.rng.below(plan_.shards);
  const uint64_t limit = client.rng.between(1, 20);
  const auto log = get(client, fmt::format("/v1/shards/{}/log?limit={}", shard, limit));
  if (!log) return;
  const boost::json::array& entries = log->at("entries").as_array();
  require(entries.size() <= limit, "more entries than the limit");
  for (size_t i = 1; i < entries.size(); ++i) {
    require(entries[i].at("index").as_int64() == entries[i - 1].at("index").as_int64() + 1,
            "the entries are not consecutive");
  }
  std::set<int64_t> led_terms;
  for (const boost::json::value& replica : log->at("replicas").as_array()) {
    require(replica.at("role") != "down" || !all_must_answer(), "a replica is shown as down");
    if (replica.at("role") == "leader")
      require(led_terms.insert(replica.at("term").as_int64()).second, "two leaders of one term");
  }
}

void ViewsWorkload::check_history(ApiClient& client) {
  const auto history = get(client, "/v1/history");
  if (!history) return;
  require(history->at("nodes").as_array().size() == plan_.nodes || !all_must_answer(),
          "the history lacks a node");
  int64_t before = -1;
  for (const boost::json::value& sample : history->at("samples").as_array()) {
    const int64_t time = sample.at("time").as_int64();
    require(time > std::exchange(before, time), "the samples are out of order");
  }
}

void ViewsWorkload::check_bundle(ApiClient& client) {
  const auto bundle = get(client, "/v1/health/bundle");
  if (!bundle) return;
  require(body_.find(kSecretKey) == std::string::npos, "the bundle has root's secret key");
  if (cluster_.takes_part(client.node())) {
    const std::string& secret = cluster_.node(client.node())->parts().config.cluster_secret;
    require(secret.empty() || body_.find(secret) == std::string::npos,
            "the bundle has the cluster's secret");
  }
  for (const boost::json::value& node : bundle->at("nodes").as_array())
    require(node.as_object().contains("details") || !all_must_answer(), "a node has no details");
}

}  // namespace drumlin::sim
