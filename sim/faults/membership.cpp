#include "sim/faults/membership.h"

#include <fmt/format.h>

#include <boost/json/parse.hpp>

namespace drumlin::sim {
namespace {

constexpr Duration kOperatorPause = 300ms;
constexpr int kRemovalAttempts = 25;
constexpr int kMoveAttempts = 12;

// The node `first` of the set, or else the next one. REQUIRES: the set is not empty.
uint64_t next_node(int64_t first, const placement::Nodes& set) {
  const auto found = set.lower_bound(NodeId(static_cast<uint64_t>(first)));
  return (found == set.end() ? *set.begin() : *found).value();
}

// The request for a move, adapted to the replicas, which a plan cannot know. Empty: every active
// node has a replica.
std::string move_of(const Fault& fault, const placement::Registry& registry) {
  if (registry.shards.empty()) return {};
  const placement::Nodes holders = registry.shards.at(static_cast<size_t>(fault.c)).target.all();
  placement::Nodes others = registry.active();
  std::erase_if(others, [&](NodeId node) { return holders.contains(node); });
  if (others.empty()) return {};
  return fmt::format("/v1/cluster/moves?shard={}&from={}&to={}", fault.c,
                     next_node(fault.a, holders), next_node(fault.b, others));
}

std::string token_in(const std::string& answer) {
  return boost::json::parse(answer).at("token").as_string().c_str();
}

// A restart of shard 0 may lose its last writes, and a node with a wrong clock may issue a token
// that has expired. The refusal of the join then asks for a new token.
bool has_lost_token(World& world, const Plan& plan, const Cluster& cluster, uint32_t node) {
  const std::string& token = cluster.config(node).join_token;
  return !token.empty() &&
         (world.chaos().probes().contains("replica.restarted") || plan.has(FaultKind::kClock)) &&
         std::ranges::none_of(cluster.registry().tokens, [&](const auto& each) {
           return token.starts_with(fmt::format("{:016x}", each.first)) &&
                  each.second.expires > world.true_time();
         });
}

}  // namespace

bool MembershipFaults::strike(const Fault& fault) {
  if (fault.kind < FaultKind::kJoin) return false;
  if (fault.kind == FaultKind::kJoin) {
    // Ids are never reused, so a node cannot join after one with a higher id.
    for (uint32_t node = plan_.founders() + 1; node <= fault.a; ++node) {
      if (joining_.insert(node).second) spawn({0, FaultKind::kJoin, node, fault.b});
    }
  } else {
    spawn(fault);
  }
  return true;
}

void MembershipFaults::end() {
  ended_ = true;
  if (plan_.joiners == 0 && plan_.oracle == 0 && !plan_.has_site_clients() && cluster_.site() == 0)
    return;
  // Joiners too: with `older_levels`, upgraded founders would rightly give them no replica.
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node)
    cluster_.upgrade(node);
  if (plan_.joiners > 0) strike({0, FaultKind::kJoin, plan_.nodes});
}

void MembershipFaults::spawn(const Fault& fault) {
  ++busy_;
  world_.counters().injected(word_of(fault.kind));
  Runtime& runtime = world_.client_runtime("administrator");
  runtime.spawn("administrator", [this, &runtime, fault] {
    ApiClient client(runtime, world_.stream(fmt::format("administrator/{}", clients_++)), cluster_,
                     1, plan_.nodes);
    client.choose_node();
    run(client, fault);
    --busy_;
  });
}

bool MembershipFaults::command(ApiClient& client, std::string_view method,
                               const std::string& target, std::string* answer) {
  const ApiClient::Answer last = client.retry_until_answered(method, target, "", false);
  client.expect("membership", last, {200, 404, 409});
  if (answer != nullptr && last.status == 200) *answer = last.body;
  return last.status == 200;
}

void MembershipFaults::run(ApiClient& client, const Fault& fault) {
  const std::string node = fmt::format("/v1/cluster/nodes/{}", fault.a);
  std::string target = node + (fault.kind == FaultKind::kDrain ? "/drain" : "/resume");
  if (fault.kind == FaultKind::kJoin) return join(client, fault.a, fault.b != 0);
  if (fault.kind == FaultKind::kMoveReplica) {
    // The cluster refuses while the shard is moving, as it often is after a join.
    for (int i = 0; i < kMoveAttempts && !ended_; ++i) {
      const std::string move = move_of(fault, cluster_.registry());
      if (!move.empty() && command(client, "POST", move))
        return world_.counters().effective("move_replica");
      client.runtime.sleep_for(kOperatorPause).ignore();
    }
    return;
  }
  if (fault.kind == FaultKind::kReplicas)
    target = fmt::format("/v1/cluster/replicas?count={}", fault.b);
  if (!command(client, "POST", target)) return;
  world_.counters().effective(word_of(fault.kind));
  if (fault.kind != FaultKind::kDrain || fault.b == 0) return;
  for (int i = 0; i < kRemovalAttempts && !command(client, "DELETE", node); ++i)
    client.runtime.sleep_for(kOperatorPause).ignore();
}

void MembershipFaults::join(ApiClient& client, uint32_t node, bool with_token) {
  while (!cluster_.has_joined(node - 1))
    client.runtime.sleep_for(kOperatorPause / 10).ignore();
  std::string token;
  if (with_token && !ended_ && command(client, "POST", "/v1/cluster/tokens", &token))
    token = token_in(token);
  cluster_.let_join(node, token);
  world_.at(world_.now(), [this, node] { cluster_.boot(node); });
  while (!cluster_.has_joined(node)) {
    if (has_lost_token(world_, plan_, cluster_, node) &&
        command(client, "POST", "/v1/cluster/tokens", &token))
      cluster_.let_join(node, token_in(token));
    client.runtime.sleep_for(kOperatorPause).ignore();
  }
  world_.counters().effective("join");
}

}  // namespace drumlin::sim
