// Erasure coding.
#include <fmt/format.h>

#include "node/admin/admin.h"
#include "node/admin/capacity.h"
#include "placement/changes.h"
#include "placement/slots.h"

namespace drumlin::node {
namespace {

constexpr Duration kCodingChangeTimeout = 10s;

std::string nodes_text(size_t count) {
  return count == 1 ? "one node" : fmt::format("{} nodes", count);
}

// The fewest nodes with which the scheme survives the loss of any two.
size_t nodes_for_two_losses(coding::Scheme scheme) {
  return scheme.slots() - (scheme.parity - 2);
}

void note_tolerance(const placement::Registry& cluster, placement::Tolerance tolerance,
                    schema::Strings& notes) {
  const coding::Scheme scheme = cluster.coding.scheme;
  const size_t nodes = cluster.active().size();
  notes.emplace_back(fmt::format(
      "On these {} nodes, coded bodies survive the loss of any {}{}.", nodes,
      nodes_text(tolerance.nodes),
      tolerance.zones == 0 ? "" : fmt::format(", or of any {} of the zones", tolerance.zones)));
  if (cluster.active_hosts() < nodes) {
    notes.emplace_back(
        "They survive the loss of any one host, but may have no redundancy while it is down.");
  }
  if (tolerance.nodes > 1) return;
  const bool bare = (scheme.slots() + nodes - 1) / nodes >= scheme.parity;
  notes.emplace_back(bare ? "While a node is down, they have no redundancy: a damaged sector or a "
                            "failed drive then loses data."
                          : "While a node is down, they may not survive the loss of another.");
  if (nodes >= nodes_for_two_losses(scheme)) return;
  notes.emplace_back(
      fmt::format("With {} nodes they survive the loss of two.", nodes_for_two_losses(scheme)));
}

// A coded body is found through its shard, so it is only as safe as that.
void note_metadata(const placement::Registry& cluster, bool five_would_help,
                   schema::Strings& notes) {
  const size_t copies = cluster.copies();
  if (cluster.packing.changes != 0)
    notes.emplace_back("Small bodies count as large ones once they are packed.");
  if (copies == 1) {
    notes.emplace_back(
        "Metadata and small bodies have one copy: the loss of a node loses its shards with all "
        "their objects, coded or not. `drumlin admin replicas 3` prevents that.");
    return;
  }
  const size_t majority_lost = (copies + 1) / 2;
  notes.emplace_back(fmt::format(
      "Metadata and small bodies keep {} copies: with {} down, some shards stop, and none of their "
      "objects can be read.{}",
      copies, nodes_text(majority_lost),
      copies < 5 && five_would_help
          ? " With `drumlin admin replicas 5`, all serve without any two nodes."
          : ""));
}

// Adds what the scheme costs and survives on this cluster.
void describe_scheme(const placement::Registry& cluster, schema::Coding& out) {
  const coding::Scheme scheme = cluster.coding.scheme;
  schema::Strings& notes = out.notes.emplace();
  if (scheme.data == 0) {
    notes.emplace_back(fmt::format(
        "Each replica of a shard has its bodies whole, so a byte costs {}.", cluster.copies()));
    return;
  }
  const double cost = static_cast<double>(scheme.slots()) / scheme.data;
  out.scheme_cost = cost;
  notes.emplace_back(fmt::format("A byte of a large body costs {} once it is coded, and {} before.",
                                 cost, cluster.copies()));
  placement::Tolerance tolerance;
  if (cluster.active_hosts() >= placement::nodes_needed(scheme)) {
    tolerance = placement::tolerance_of(cluster, scheme);
    out.survives_nodes = tolerance.nodes;
    out.survives_zones = tolerance.zones;
    note_tolerance(cluster, tolerance, notes);
  } else {
    notes.emplace_back(fmt::format("Nothing is coded until {} {} are active.",
                                   placement::nodes_needed(scheme), cluster.hosts_word()));
  }
  note_metadata(cluster, tolerance.nodes >= 2 && cluster.active_hosts() >= 5, notes);
}

Result<coding::Scheme> parse_scheme(const std::string& text) {
  if (text == "off") return coding::Scheme();
  for (const coding::Scheme scheme : placement::kOfferedSchemes) {
    if (text == scheme.name()) return scheme;
  }
  return Status(Code::kInvalidArgument, "the scheme must be 2+2, 4+2, 8+3 or off");
}

// In the registry, a founder counts as a host of its own until it has recorded its node.host.
Status check_certain_hosts(size_t hosts, coding::Scheme scheme) {
  if (hosts >= placement::nodes_needed(scheme)) return {};
  return {Code::kFailedPrecondition,
          fmt::format("{} needs {} active hosts to survive the loss of one, and the nodes that "
                      "answer run on {}: start all nodes, or join more hosts first",
                      scheme.name(), placement::nodes_needed(scheme), hosts)};
}

schema::Coding show_coding(const health::Monitor& monitor, const placement::Registry& cluster,
                           const membership::Survey& survey, schema::Strings cost = {}) {
  schema::Coding out = cluster_coding(cluster, survey);
  out.active_nodes = cluster.active().size();
  describe_scheme(cluster, out);
  out.warnings = coding_warnings(monitor, survey);
  out.cost = std::move(cost);
  return out;
}

}  // namespace

Result<schema::Coding> CodingAdmin::on(const api::GetCoding& /*request*/) const {
  const membership::Survey survey = reports.survey();
  return show_coding(monitor, registry.get(), survey);
}

Result<schema::Coding> CodingAdmin::on(const api::ChangeCoding& request) const {
  std::optional<coding::Scheme> scheme;
  if (!request.scheme.empty()) {
    DRUMLIN_ASSIGN(scheme, parse_scheme(request.scheme));
  }
  const bool turns_on = scheme && scheme->data != 0;
  if (!turns_on && registry.get().version == 0) return on(api::GetCoding());
  if (turns_on && registry.get().coding.changes == 0)
    DRUMLIN_TRY(registry.check_upgraded(shard::kErasureCoding));
  const membership::Survey survey = turns_on ? reports.survey() : membership::Survey();
  const auto edit = [&](placement::Registry& edited) -> Status {
    const bool is_new = turns_on && *scheme != edited.coding.scheme;
    if (scheme) DRUMLIN_TRY(placement::set_coding(edited, *scheme));
    if (is_new) DRUMLIN_TRY(check_certain_hosts(survey.certain_hosts(edited), *scheme));
    if (request.now) placement::hurry_coding(edited);
    return {};
  };
  const placement::Registry before = registry.get();
  placement::Registry next = before;
  DRUMLIN_TRY(request.dry_run
                  ? edit(next)
                  : registry.change(edit, after(runtime.clock(), kCodingChangeTimeout)));
  if (!request.dry_run) next = registry.get();
  const std::vector<std::string> cost = costs.of_change(before, next);
  return show_coding(monitor, next, reports.survey(), cost);
}

}  // namespace drumlin::node
