#include "sim/workload/drills/drill_operator.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "auth/basic.h"

namespace drumlin::sim {

DrillOperator::DrillOperator(World& its_world, const Plan& its_plan, Cluster& its_cluster,
                             Runtime& its_runtime, std::vector<uint32_t> present)
    : world(its_world),
      plan(its_plan),
      cluster(its_cluster),
      runtime(its_runtime),
      nodes(std::move(present)),
      rng(world.stream("drill")),
      keys{std::string(kAccessKey), std::string(kSecretKey)} {}

// Each request has its own connection, because drills restart nodes.
const S3Answer& DrillOperator::api(uint32_t node, std::string_view method,
                                   const std::string& target, std::string_view body) {
  request_ = fmt::format("{} {} to node {}", method, target, node);
  http::RequestHead head;
  head.method = method;
  head.target = target;
  head.headers.append("Authorization", auth::make_basic(keys));
  http::Client connection(runtime, cluster.api(node), http::ClientLimits());
  auto response =
      connection.request(head, body, after(runtime.clock(), S3Client::kPatience), 64U << 20U);
  last = {};
  if (!response.ok()) return last;
  last.status = response->head.status;
  last.body = std::move(response->body);
  return last;
}

const S3Answer& DrillOperator::s3(uint32_t node, std::string_view method, const std::string& target,
                                  std::string_view body, const http::Headers& headers) {
  request_ = fmt::format("{} {} to the S3 port of node {}", method, target, node);
  S3Client connection(runtime, unchecked_, 0);
  connection.keys = keys;
  last = body.empty()
             ? connection.call(cluster.s3(node), method, target, headers)
             : connection.put(cluster.s3(node), target, body, "drill", Encoding::kSigned, headers);
  return last;
}

const S3Answer& DrillOperator::probe_s3(uint32_t node, const std::string& target) {
  request_ = fmt::format("GET {} to the S3 port of node {}", target, node);
  last = S3Client(runtime, unchecked_, 0).get_anonymously(cluster.s3(node), target);
  return last;
}

void DrillOperator::expect(int status, const std::function<int()>& request) {
  const std::string otherwise = fmt::format("the status is not {}", status);
  await(
      [&] {
        const int got = request();
        return got == status || (got != 0 && got < 500);
      },
      otherwise);
  require(last.status == status, otherwise);
}

void DrillOperator::expect_api(int status, uint32_t node, std::string_view method,
                               const std::string& target, std::string_view body) {
  expect(status, [&] { return api(node, method, target, body).status; });
}

void DrillOperator::expect_s3(int status, uint32_t node, std::string_view method,
                              const std::string& target, std::string_view body,
                              const http::Headers& headers) {
  expect(status, [&] { return s3(node, method, target, body, headers).status; });
}

boost::json::value DrillOperator::json(uint32_t node, std::string_view method,
                                       const std::string& target) {
  expect_api(200, node, method, target);
  return boost::json::parse(last.body);
}

bool DrillOperator::is_dispensable(uint32_t node, uint32_t absent) const {
  for (uint32_t shard = 0; shard < plan.shards; ++shard) {
    const raft::Nodes voters = cluster.raft().members(GroupId(shard)).voters;
    const size_t gone = 1 + voters.count(NodeId(absent));
    if (voters.contains(NodeId(node)) && 2 * gone >= voters.size()) return false;
  }
  return true;
}

std::string DrillOperator::condition(uint32_t node, std::string_view id) {
  const boost::json::value health = json(node, "GET", "/v1/health");
  for (const boost::json::value& each : health.at("conditions").as_array()) {
    const boost::json::array& affected = each.at("nodes").as_array();
    if (each.at("id").as_string() != id ||
        std::count(affected.begin(), affected.end(), boost::json::value(node)) == 0) {
      continue;
    }
    require(each.at("severity") == "notice" || !health.at("healthy").as_bool(),
            "the cluster counts as healthy in spite of a warning");
    return fmt::format("{}: {}", each.at("cause").as_string().c_str(),
                       each.at("next").as_string().c_str());
  }
  return {};
}

void DrillOperator::stop(uint32_t node) {
  cluster.hold_down(node, true);
  cluster.stop(node);
  await([&] { return !cluster.running(node); }, fmt::format("node {} does not stop", node));
}

void DrillOperator::start(uint32_t node) {
  node::Config checked = cluster.config(node);
  const Status valid = checked.validate();
  require(valid.ok(), "the settings of the manual are refused: " + valid.to_string());
  cluster.hold_down(node, false);
  world.at(world.now(), [&target = cluster, node] { target.boot(node); });
  await([&] { return cluster.takes_part(node); }, fmt::format("node {} does not start", node));
}

void DrillOperator::restart(uint32_t node) {
  stop(node);
  start(node);
}

void DrillOperator::require(bool holds, std::string_view otherwise) {
  cluster.verdict().evaluated("drill");
  if (!holds) fail(Class::kSafety, otherwise);
}

void DrillOperator::await(const std::function<bool()>& holds, std::string_view otherwise,
                          Duration timeout) {
  cluster.verdict().evaluated("drill");
  const Instant limit = world.now() + timeout;
  for (Duration delay = 10ms; !holds(); delay = std::min<Duration>(2 * delay, 160ms)) {
    if (world.now() > limit) fail(Class::kLiveness, otherwise);
    pause(delay);
  }
}

// The run ends at a violation, and unwinds this fiber.
void DrillOperator::fail(Class kind, std::string_view what) {
  const std::string text = fmt::format("{}; last request: {}, answer: {} {:.900}", what, request_,
                                       last.status, last.body);
  kind == Class::kSafety ? cluster.verdict().safety("drill", text)
                         : cluster.verdict().liveness("drill", text);
  for (;;)
    pause(1h);
}

}  // namespace drumlin::sim
