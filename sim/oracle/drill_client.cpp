#include "sim/oracle/drill_client.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "node/health/condition.h"
#include "sim/check/host_checker.h"

namespace drumlin::sim {

void DrillClient::choose_member() {
  api.choose_node();
  for (uint32_t left = cluster_.nodes(); left > 0; --left, api.next_node()) {
    if (cluster_.running(api.node()) && !cluster_.was_removed(api.node())) return;
  }
}

S3Answer DrillClient::ask_s3(std::string_view method, const std::string& name,
                             std::string_view body) {
  choose_member();
  S3Client s3(api.runtime, unchecked_, 0);
  const Endpoint node = cluster_.s3(api.node());
  return body.empty() ? s3.call(node, method, "/" + name)
                      : s3.put(node, "/" + name, body, name, Encoding::kUnsigned);
}

ApiClient::Answer DrillClient::ask_api(std::string_view method, const std::string& target,
                                       std::string_view body) {
  choose_member();
  return api.ask(method, target, body);
}

void DrillClient::create_bucket(const std::string& name) {
  while (!ask_s3("HEAD", name).ok() && !ask_s3("PUT", name).ok())
    pause();
}

void DrillClient::put(const std::string& name, std::string_view body) {
  while (!ask_s3("PUT", name, body).ok())
    pause();
}

std::string DrillClient::get_api(const std::string& target) {
  for (;; pause()) {
    ApiClient::Answer answer = ask_api("GET", target);
    if (answer.status == 200) return std::move(answer.body);
  }
}

bool DrillClient::is_healthy() {
  const ApiClient::Answer answer = ask_api("GET", "/v1/health");
  last_health = answer.body;
  if (answer.status != 200) return false;
  const boost::json::value health = boost::json::parse(answer.body);
  const auto conditions = node::health::conditions_from_json(health.at("conditions")).value();
  // After a restart a node warns of a drive that was removed, but is still in its settings.
  return std::ranges::all_of(conditions, [&](const node::health::Condition& each) {
    return each.severity == node::health::Severity::kNotice || needs_another_host(cluster_, each) ||
           (each.id == "drive_not_used" && each.effect == "none");
  });
}

std::string DrillClient::random_bytes(size_t count) {
  std::string out(count, '\0');
  for (char& byte : out)
    byte = static_cast<char>(api.rng.below(256));
  return out;
}

void DrillSteps::spawn(std::function<void(DrillClient&)> step) {
  ++busy_;
  Runtime& runtime = world_.client_runtime(name_ + " drill");
  const Rng rng = world_.stream(fmt::format("{} drill/{}", name_, spawned_++));
  runtime.spawn("drill", [this, &runtime, rng, work = std::move(step)] {
    DrillClient client(runtime, rng, cluster_);
    work(client);
    --busy_;
  });
}

void DrillSteps::require(bool holds, const std::string& what) {
  cluster_.verdict().evaluated(name_);
  if (!holds) cluster_.verdict().safety(name_, what);
}

}  // namespace drumlin::sim
