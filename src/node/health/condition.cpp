#include "node/health/condition.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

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

bool read_text(const boost::json::object& from, std::string_view name, std::string& out) {
  const boost::json::value* const value = from.if_contains(name);
  if (value == nullptr || !value->is_string()) return false;
  out = value->get_string();
  return true;
}

bool read_condition(const boost::json::object& from, Condition& out) {
  std::string severity;
  const boost::json::value* const nodes = from.if_contains("nodes");
  const boost::json::value* const not_ready = from.if_contains("not_ready");
  if (!read_text(from, "id", out.id) || !read_text(from, "severity", severity) ||
      !read_text(from, "cause", out.cause) || !read_text(from, "effect", out.effect) ||
      !read_text(from, "next", out.next) || nodes == nullptr || !nodes->is_array()) {
    return false;
  }
  out.severity = Severity::kWarning;
  for (const Severity known : {Severity::kNotice, Severity::kCritical}) {
    if (severity == name_of(known)) out.severity = known;
  }
  out.not_ready = not_ready != nullptr && not_ready->is_bool() && not_ready->get_bool();
  for (const boost::json::value& node : nodes->get_array()) {
    boost::json::error_code error;
    out.nodes.emplace(node.to_number<uint64_t>(error));
    if (error) return false;
  }
  return true;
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

boost::json::array to_json(const Conditions& conditions) {
  boost::json::array out;
  for (const Condition& each : conditions) {
    boost::json::array nodes;
    for (const NodeId node : each.nodes)
      nodes.emplace_back(node.value());
    out.emplace_back(boost::json::object{{"id", each.id},
                                         {"severity", name_of(each.severity)},
                                         {"nodes", std::move(nodes)},
                                         {"cause", observe::json_safe(each.cause)},
                                         {"effect", observe::json_safe(each.effect)},
                                         {"next", observe::json_safe(each.next)},
                                         {"not_ready", each.not_ready}});
  }
  return out;
}

Result<Conditions> conditions_from_json(const boost::json::value& list) {
  const Status malformed(Code::kCorrupt, "malformed list of conditions");
  if (!list.is_array()) return malformed;
  Conditions out;
  for (const boost::json::value& item : list.get_array()) {
    if (!item.is_object() || !read_condition(item.get_object(), out.emplace_back()))
      return malformed;
  }
  return out;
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
