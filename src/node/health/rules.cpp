#include "node/health/rules.h"

#include <algorithm>

#include "base/text/text.h"

namespace drumlin::node::health {

std::vector<Rule> all_rules() {
  std::vector<Rule> out;
  for (const std::span<const Rule> rules : {service_rules(), cluster_rules(), storage_rules(),
                                            secret_rules(), site_rules(), remote_rules()})
    out.insert(out.end(), rules.begin(), rules.end());
  return out;
}

std::string unreachable_text(NodeId node) {
  return "node " + node.to_string() + " cannot be reached";
}

std::string drive_paths(const Facts& facts, const placement::Nodes& nodes) {
  std::vector<std::string> out;
  for (const NodeId node : nodes) {
    const MachineDrive* const drive = drive_of(facts.machine, node);
    out.push_back(drive == nullptr || drive->path.empty() ? node.to_string() : drive->path);
  }
  return join(out, " ");
}

// A node that is down is drained because it will not return.
std::string next_for_absent_nodes(const Facts& facts, std::string_view otherwise) {
  if (facts.away.empty()) return std::string(otherwise);
  if (!facts.machine.empty()) return "bring back or replace " + drive_paths(facts, facts.away);
  placement::Nodes expected = facts.away;
  for (const auto& [id, node] : facts.registry->nodes) {
    if (node.state == placement::NodeRecord::State::kDraining) expected.erase(id);
  }
  if (!expected.empty()) return "start " + nodes_text(expected);
  return "keep the other nodes running until the drain of " + nodes_text(facts.away) + " ends";
}

Conditions judge(const Facts& facts, std::string_view prefix) {
  Conditions out;
  for (const Rule& rule : all_rules()) {
    if (!rule.id.starts_with(prefix)) continue;
    Findings findings;
    rule.find(facts, findings);
    for (Finding& finding : findings) {
      if (!facts.machine.empty()) {
        finding.cause = with_drive_paths(finding.cause, facts.machine);
        finding.next = with_drive_paths(finding.next, facts.machine);
      }
      out.push_back({std::move(finding), std::string(rule.id), rule.severity, {facts.self}});
    }
  }
  std::ranges::stable_sort(out, std::greater(), &Condition::severity);
  return out;
}

}  // namespace drumlin::node::health
