#include "node/health/condition.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/check.h"
#include "observe/log.h"

namespace drumlin::node::health {
namespace {

std::string joined_ids(const std::set<NodeId>& nodes, std::string_view separator) {
  std::string out;
  for (const NodeId node : nodes)
    out.append(out.empty() ? "" : separator).append(node.to_string());
  return out;
}

}  // namespace

std::string_view name_of(Severity severity) {
  switch (severity) {
    case Severity::kNotice:
      return "notice";
    case Severity::kWarning:
      return "warning";
    case Severity::kCritical:
      return "critical";
  }
  DRUMLIN_UNREACHABLE("severity");
}

bool is_healthy(const Conditions& conditions) {
  return std::ranges::all_of(
      conditions, [](const Condition& each) { return each.severity == Severity::kNotice; });
}

std::string why_not_ready(const Conditions& conditions) {
  for (const Condition& each : conditions) {
    if (each.not_ready) return each.cause;
  }
  return {};
}

const Condition* find(const Conditions& conditions, std::string_view id) {
  const auto found = std::ranges::find(conditions, id, &Condition::id);
  return found == conditions.end() ? nullptr : &*found;
}

std::vector<std::string> warnings_of(const Conditions& conditions, std::string_view prefix) {
  std::vector<std::string> out;
  for (const Condition& each : conditions) {
    if (each.id.starts_with(prefix))
      out.push_back(observe::json_safe(each.cause + ": " + each.next));
  }
  return out;
}

void merge(Conditions& into, const Conditions& more) {
  for (const Condition& added : more) {
    const auto same = std::ranges::find_if(into, [&](const Condition& each) {
      return each.id == added.id && each.cause == added.cause && each.next == added.next &&
             each.not_ready == added.not_ready;
    });
    if (same == into.end()) {
      into.push_back(added);
    } else {
      same->nodes.insert(added.nodes.begin(), added.nodes.end());
    }
  }
  std::ranges::stable_sort(into, std::greater(), &Condition::severity);
}

std::vector<schema::HealthCondition> to_schema(const Conditions& conditions) {
  std::vector<schema::HealthCondition> out;
  for (const Condition& each : conditions) {
    out.push_back({each.id, std::string(name_of(each.severity)), each.nodes, each.cause,
                   each.effect, each.next, each.not_ready});
  }
  return out;
}

Conditions from_schema(const std::vector<schema::HealthCondition>& list) {
  Conditions out;
  for (const schema::HealthCondition& each : list) {
    out.push_back({{each.cause, each.effect, each.next, each.not_ready},
                   each.id,
                   Severity::kWarning,
                   each.nodes});
    for (const Severity known : {Severity::kNotice, Severity::kCritical}) {
      if (each.severity == name_of(known)) out.back().severity = known;
    }
  }
  return out;
}

Result<Conditions> conditions_from_json(const boost::json::value& list) {
  std::vector<schema::HealthCondition> read;
  DRUMLIN_TRY(from_json(list, read));
  return from_schema(read);
}

std::string nodes_text(const std::set<NodeId>& nodes) {
  return (nodes.size() == 1 ? "node " : "nodes ") + joined_ids(nodes, ", ");
}

std::string nodes_arguments(const std::set<NodeId>& nodes) {
  return joined_ids(nodes, " ");
}

std::string counted(uint64_t count, std::string_view one, std::string_view many) {
  return fmt::format("{} {}", count, count == 1 ? one : many);
}

}  // namespace drumlin::node::health
