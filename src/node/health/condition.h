// Condition: something about a node or its cluster that an operator should know (decision 71).
// Status, readiness, metrics, alerts, `doctor` and the console all show the same list of them.
//
//   facts.h      what a node knows, as values
//   rules.h      the pure function from facts to conditions, and how to add one
//   monitor.h    gathers the facts of a running node
//   verdicts.h   judges the cluster, and whether a node can stop, from the views of all nodes
//   doctor.h     gathers those views
#pragma once

#include <cstdint>
#include <set>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "base/strong_id.h"
#include "schema/schema.h"

namespace drumlin::node::health {

enum class Severity : uint8_t {
  kNotice,    // work in progress, or a choice of the operator: the cluster is healthy
  kWarning,   // data lacks redundancy, requests will fail unless somebody acts, or it is not known
  kCritical,  // some requests fail now
};
std::string_view name_of(Severity severity);

// The texts are phrases in lower case, without a full stop.
struct Finding {
  std::string cause;
  std::string effect;  // what clients notice
  // What to do, with a command in backticks where there is one. It must work in this state, and
  // must not destroy what may still be needed.
  std::string next;
  bool not_ready = false;  // load balancers should use other nodes
};

struct Condition : Finding {
  std::string id;  // stable: scripts and alerts depend on it
  Severity severity = Severity::kNotice;
  std::set<NodeId> nodes;  // that report it
};
using Conditions = std::vector<Condition>;

// Whether there are only notices.
bool is_healthy(const Conditions& conditions);
// The cause of the first condition that makes the node not ready. Empty: it is ready.
std::string why_not_ready(const Conditions& conditions);
// Null: none has that id.
const Condition* find(const Conditions& conditions, std::string_view id);
// "CAUSE: NEXT" of each condition whose id begins with `prefix`, for the API's lists of warnings.
std::vector<std::string> warnings_of(const Conditions& conditions, std::string_view prefix);

// Adds the conditions of another node. Those that both report in the same words become one. The
// most severe come first.
void merge(Conditions& into, const Conditions& more);

// The form of the API, in which nodes also exchange them.
std::vector<schema::HealthCondition> to_schema(const Conditions& conditions);
// A severity of a later release counts as a warning.
Conditions from_schema(const std::vector<schema::HealthCondition>& list);
// The same from JSON. kCorrupt.
Result<Conditions> conditions_from_json(const boost::json::value& list);

// For the texts: "node 2" or "nodes 2, 3"; "2 3", as commands take them; "1 shard" or "2 shards".
std::string nodes_text(const std::set<NodeId>& nodes);
std::string nodes_arguments(const std::set<NodeId>& nodes);
std::string counted(uint64_t count, std::string_view one, std::string_view many);

}  // namespace drumlin::node::health
