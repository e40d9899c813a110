#include "sim/oracle/history/operator.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <boost/json.hpp>

#include "node/health/condition.h"
#include "sim/oracle/advice.h"

namespace drumlin::sim {
namespace {

constexpr Duration kCommandPause = 700ms;
constexpr Duration kAwaitTimeout = 10s;
constexpr Duration kRemovalTimeout = 20s;
// The manual lets all remaining nodes run so long before a loss is accepted.
constexpr Duration kRunBeforeLoss = 10s;
// After this time the operator looks for what is in the way. A join tries one address for 30 s.
constexpr Duration kUsualProcedureTime = 40s;
constexpr Duration kProcedureLimit = 150s;
// Several replicas may each need a few MiB, at 12 KiB/s.
constexpr Duration kThrottledRepairLimit = 600s;

bool says(const ApiClient::Answer& answer, std::string_view phrase) {
  return answer.body.find(phrase) != std::string::npos;
}

}  // namespace

bool HistoryOperator::wait(Duration time) {
  const Instant end = world_.now() + time;
  world_.at(end, [] {});
  world_.run_until([&] { return cluster_.verdict().violated() || world_.now() >= end; }, kNever);
  return !cluster_.verdict().violated();
}

ApiClient::Answer HistoryOperator::ask(uint32_t node, std::string_view method,
                                       const std::string& target) {
  Answer answer;
  bool done = false;
  runtime_.spawn("operator", [&] {
    answer = ApiClient(runtime_, rng_, cluster_, node, cluster_.nodes()).ask(method, target, "");
    done = true;
  });
  world_.run_until([&] { return done; }, kNever);
  if (method != "GET") {
    cluster_.log_event(fmt::format("{} {} on node {}: {} {}", method, target, node, answer.status,
                                   answer.status == 200 ? "" : answer.body));
  }
  return answer;
}

ApiClient::Answer HistoryOperator::ask_member(std::string_view method, const std::string& target) {
  const std::vector<uint32_t> nodes = fleet_.contacts();
  if (nodes.empty()) return {.body = "no member runs", .unsent = true};
  return ask(rng_.pick(nodes), method, target);
}

void HistoryOperator::await_ready(uint32_t node) {
  const Instant limit = world_.now() + kAwaitTimeout;
  while (world_.now() < limit && wait(100ms)) {
    if (ask(node, "GET", "/health/ready").status == 200) return;
  }
}

// The newest list that a member has.
std::optional<NodeNumbers> HistoryOperator::list_nodes() {
  std::optional<NodeNumbers> out;
  uint64_t newest = 0;
  for (const uint32_t node : fleet_.contacts()) {
    const Answer answer = ask(node, "GET", "/v1/cluster");
    if (answer.status != 200) continue;
    const boost::json::value cluster = boost::json::parse(answer.body);
    const auto version = cluster.at("version").to_number<uint64_t>();
    if (version < newest) continue;
    newest = version;
    NodeNumbers& listed = out.emplace();
    for (const boost::json::value& each : cluster.at("nodes").as_array())
      listed.insert(each.at("id").to_number<uint32_t>());
  }
  return out;
}

void HistoryOperator::set_replicas(uint32_t count) {
  if (ask_member("POST", fmt::format("/v1/cluster/replicas?count={}", count)).status == 200)
    world_.counters().both("replicas");
}

void HistoryOperator::drain(uint32_t node) {
  if (ask_member("POST", fmt::format("/v1/cluster/nodes/{}/drain", node)).status == 200)
    world_.counters().both("drain");
}

bool HistoryOperator::try_removal(uint32_t node) {
  if (fleet_.is_last_member(node)) return false;
  fleet_.set_leaving(node, true);
  const Answer answer = ask_member("DELETE", fmt::format("/v1/cluster/nodes/{}", node));
  if (answer.is_definite()) {
    removing_.erase(node);
  } else if (!answer.unsent) {
    removing_.insert(node);
  }
  const bool removed = answer.status == 200 || answer.status == 404;
  removed ? fleet_.give_up(node) : fleet_.set_leaving(node, removing_.contains(node));
  return removed;
}

void HistoryOperator::remove(uint32_t node) {
  const Instant limit = world_.now() + kRemovalTimeout;
  do {
    drain(node);
  } while (wait(kCommandPause) && !try_removal(node) && world_.now() < limit);
}

bool HistoryOperator::lacks_disk(uint32_t node) const {
  const Fleet::DiskPtr disk = fleet_.current(node);
  return !disk || !(disk->expected || disk->served);
}

// Step 1 of "A majority is lost". Afterwards `named` has the cluster's nodes that cannot answer.
void HistoryOperator::gather(NodeNumbers& named, bool overdue) {
  if (overdue) fleet_.heal();
  for (const uint32_t node : fleet_.numbers()) {
    if (overdue || !named.contains(node)) fleet_.restore(node);
  }
  const std::optional<NodeNumbers> listed = list_nodes();
  if (!listed) return;
  named.clear();
  for (const uint32_t node : fleet_.numbers()) {
    const bool cannot_join = overdue && listed->contains(node) && fleet_.is_blank(node);
    if (!lacks_disk(node) && !cannot_join) continue;
    fleet_.give_up(node);
    if (listed->contains(node)) named.insert(node);
  }
}

void HistoryOperator::replace(const NodeNumbers& nodes) {
  NodeNumbers named;
  for (const uint32_t node : nodes) {
    if (fleet_.is_last_member(node)) continue;
    named.insert(node);
    fleet_.give_up(node);
    if (!fleet_.is_cut_off(node)) fleet_.dismiss(node);
  }
  const Instant began = world_.now();
  Instant accepts_from = kNever;
  while (!named.empty()) {
    const std::string target = fmt::format("/v1/replace?nodes={}", fmt::join(named, ","));
    Answer answer = ask_member("POST", target);
    if (answer.status == 409 && says(answer, "--accept-loss") && world_.now() >= accepts_from) {
      world_.counters().both("accepted_loss");
      fleet_.accept_loss();
      checker_.begin_loss();
      answer = ask_member("POST", target + "&accept-loss");
    }
    if (answer.status == 200) break;
    const bool overdue = world_.now() > began + kUsualProcedureTime;
    if (overdue || !says(answer, "ten seconds")) {
      gather(named, overdue);
      accepts_from = std::min(accepts_from, world_.now() + kRunBeforeLoss);
    }
    if (world_.now() > began + kProcedureLimit) {
      cluster_.verdict().liveness(
          "procedure", fmt::format("{} still gets {} {}", target, answer.status, answer.body));
    }
    if (!wait(kCommandPause)) return;
  }
  fleet_.replaced(named);
  checker_.end_loss(world_.now());
}

// Returns whether any node lacked one.
bool HistoryOperator::insert_disks(const NodeNumbers& listed) {
  NodeNumbers lacking = listed;
  std::erase_if(lacking, [this](uint32_t node) { return !lacks_disk(node); });
  if (lacking.empty()) return false;
  const auto was_replaced = [this](uint32_t node) { return fleet_.expects_disk(node); };
  if (!std::ranges::all_of(lacking, was_replaced)) replace(lacking);
  for (const uint32_t node : listed) {
    if (was_replaced(node)) fleet_.start_empty(node);
  }
  return true;
}

// Returns whether the cluster is healthy, and all moves have ended.
bool HistoryOperator::follow_doctor(bool overdue) {
  const Answer answer = ask_member("GET", "/v1/health");
  trouble_ = fmt::format("doctor gets {} {}", answer.status, answer.body);
  if (answer.status != 200) return false;
  const auto conditions =
      node::health::conditions_from_json(boost::json::parse(answer.body).at("conditions")).value();
  trouble_.clear();
  for (const node::health::Condition& each : conditions) {
    trouble_ += fmt::format("[{}, {}] {}: {}; ", each.id, node::health::nodes_text(each.nodes),
                            each.cause, each.next);
    for (const AdminCommand& command : commands_in(each.next)) {
      const auto request = command.request();
      if (overdue && request && command.name == "resume")
        ask_member(request->method, request->target);
    }
  }
  return node::health::is_healthy(conditions) &&
         node::health::find(conditions, "moving") == nullptr;
}

void HistoryOperator::repair() {
  cluster_.verdict().evaluated("procedure");
  for (const uint32_t node : fleet_.numbers())
    fleet_.restore(node);
  const Instant began = world_.now();
  const Duration limit = fleet_.is_throttled() ? kThrottledRepairLimit : kProcedureLimit;
  Instant waits_since = began;
  while (wait(kCommandPause)) {
    if (world_.now() > std::min(waits_since, began + kProcedureLimit) + limit)
      return cluster_.verdict().liveness("procedure", "the cluster is not repaired: " + trouble_);
    for (const uint32_t node : NodeNumbers(removing_))
      try_removal(node);
    trouble_ = "no member lists the nodes";
    const std::optional<NodeNumbers> listed = list_nodes();
    if (!listed) continue;
    if (insert_disks(*listed)) waits_since = world_.now();
    if (!follow_doctor(world_.now() > waits_since + kUsualProcedureTime)) continue;
    if (*listed == fleet_.members()) return;
    trouble_ = fmt::format("it has the nodes {}, but {} have served", *listed, fleet_.members());
  }
}

}  // namespace drumlin::sim
