// The node's answers to the API's requests about drives and erasure coding.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include <boost/json.hpp>

#include "node/parts.h"
#include "node/views/capacity.h"
#include "node/views/costs.h"
#include "placement/changes.h"
#include "placement/slots.h"
#include "replica/copies/adoption.h"

namespace drumlin::node {
namespace {

constexpr Duration kCodingChangeTimeout = 10s;

Status no_drives() {
  return {Code::kFailedPrecondition, "storage.kv is \"memory\": the node has no drives"};
}

void count_files(Node::Parts& parts, const drives::DrivePtr& drive, boost::json::object& out) {
  uint64_t files = 0;
  uint64_t bytes = 0;
  for (uint32_t shard = 0; shard < parts.registry->table().shards(); ++shard) {
    const auto listed = parts.files->list(shard, drive);
    if (!listed.ok()) return;
    files += listed->size();
    for (const drives::BodyFiles::Listed& file : *listed)
      bytes += file.bytes;
  }
  out["files"] = files;
  out["file_bytes"] = bytes;
}

std::string nodes_text(size_t count) {
  return count == 1 ? "one node" : fmt::format("{} nodes", count);
}

// The fewest nodes with which the scheme survives the loss of any two.
size_t nodes_for_two_losses(coding::Scheme scheme) {
  return scheme.slots() - (scheme.parity - 2);
}

void note_tolerance(const placement::Registry& cluster, placement::Tolerance tolerance,
                    boost::json::array& notes) {
  const coding::Scheme scheme = cluster.coding.scheme;
  const size_t nodes = cluster.active().size();
  notes.emplace_back(fmt::format(
      "On these {} nodes, coded bodies survive the loss of any {}{}.", nodes,
      nodes_text(tolerance.nodes),
      tolerance.zones == 0 ? "" : fmt::format(", or of any {} of the zones", tolerance.zones)));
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
void note_metadata(size_t copies, size_t survived_nodes, boost::json::array& notes) {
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
      copies < 5 && survived_nodes >= 2
          ? " With `drumlin admin replicas 5`, all serve without any two nodes."
          : ""));
}

// Adds what the scheme costs and survives on this cluster.
void describe_scheme(const placement::Registry& cluster, boost::json::object& out) {
  const coding::Scheme scheme = cluster.coding.scheme;
  boost::json::array notes;
  if (scheme.data == 0) {
    notes.emplace_back(fmt::format(
        "Each replica of a shard has its bodies whole, so a byte costs {}.", cluster.copies()));
    out["notes"] = std::move(notes);
    return;
  }
  const double cost = static_cast<double>(scheme.slots()) / scheme.data;
  out["scheme_cost"] = cost;
  notes.emplace_back(fmt::format("A byte of a large body costs {} once it is coded, and {} before.",
                                 cost, cluster.copies()));
  placement::Tolerance tolerance;
  if (cluster.active().size() >= placement::nodes_needed(scheme)) {
    tolerance = placement::tolerance_of(cluster, scheme);
    out["survives_nodes"] = tolerance.nodes;
    out["survives_zones"] = tolerance.zones;
    note_tolerance(cluster, tolerance, notes);
  } else {
    notes.emplace_back(fmt::format("Nothing is coded until {} nodes are active.",
                                   placement::nodes_needed(scheme)));
  }
  note_metadata(cluster.copies(), tolerance.nodes, notes);
  out["notes"] = std::move(notes);
}

Result<coding::Scheme> parse_scheme(const std::string& text) {
  if (text == "off") return coding::Scheme();
  for (const coding::Scheme scheme : {coding::Scheme{4, 2}, coding::Scheme{8, 3}}) {
    if (text == scheme.name()) return scheme;
  }
  return Status(Code::kInvalidArgument, "the scheme must be 4+2, 8+3 or off");
}

std::string with_cost(boost::json::object out, const std::vector<std::string>& cost) {
  if (!cost.empty()) out["cost"] = boost::json::value_from(cost);
  return boost::json::serialize(out) + "\n";
}

boost::json::object drives_json(Node::Parts& parts, bool with_files) {
  boost::json::array list;
  for (const drives::DrivePtr& drive : std::vector(parts.drives->all())) {
    boost::json::object out = drive_json(parts, *drive);
    if (with_files && drive->usable()) count_files(parts, drive, out);
    list.emplace_back(std::move(out));
  }
  replica::ReplicaSet& replicas = *parts.replicas;
  return {{"node", parts.config.id.value()},
          {"drives", std::move(list)},
          {"moving_files", !replicas.files_in_place()},
          {"refilling", !replicas.chunk_upkeep().up_to_date() || replicas.repair().fetching()},
          {"bodies_in_segments", replicas.chunk_upkeep().bodies_in_rows()},
          {"warnings", boost::json::value_from(drive_warnings(parts))}};
}

Status add_drive(Node::Parts& parts, const std::string& path, bool adopt) {
  if ((path + "/").starts_with(parts.runtime.disk().root() + "/")) {
    return {Code::kFailedPrecondition,
            path + " is the data directory or in it: use a directory outside it"};
  }
  if (!adopt) return parts.drives->add(path);
  return parts.drives->add(path, [&parts](drives::DriveQueue& drive) {
    return replica::check_for_adoption(drive, parts.config.shards, parts.replicas->copy_proof());
  });
}

// Returns what it costs. Files are given up without `force` only if that costs nothing.
Result<std::vector<std::string>> remove_drive(Node::Parts& parts, const api::ChangeDrive& request) {
  const bool force = request.task == api::ChangeDrive::Task::kForceRemove;
  DRUMLIN_ASSIGN(const drives::DrivePtr drive, parts.drives->find(request.drive));
  std::vector<std::string> cost;
  if (force || drive->queue == nullptr) cost = cost_of_giving_up(parts, drive);
  if (request.dry_run) return cost;
  if (!force && !cost.empty()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("{} Bring {} back, or the other nodes; --force gives its files up",
                              fmt::join(cost, " "), drive->path));
  }
  DRUMLIN_TRY(parts.drives->remove(request.drive, force));
  return cost;
}

boost::json::object coding_json(const Node::Parts& parts, const placement::Registry& cluster,
                                const Survey& survey) {
  boost::json::object out = cluster_coding_json(cluster, survey);
  out["active_nodes"] = cluster.active().size();
  describe_scheme(cluster, out);
  out["warnings"] = boost::json::value_from(coding_warnings(parts, survey));
  return out;
}

}  // namespace

Result<std::string> Node::Parts::answer(const api::GetDrives& request) {
  if (drives == nullptr) return no_drives();
  return with_cost(drives_json(*this, request.count_files), {});
}

Result<std::string> Node::Parts::answer(const api::ChangeDrive& request) {
  using Task = api::ChangeDrive::Task;
  if (drives == nullptr) return no_drives();
  std::vector<std::string> cost;
  if (request.task == Task::kAdd || request.task == Task::kAdopt) {
    DRUMLIN_TRY(add_drive(*this, request.drive, request.task == Task::kAdopt));
  } else {
    DRUMLIN_ASSIGN(cost, remove_drive(*this, request));
  }
  return with_cost(drives_json(*this, /*with_files=*/false), cost);
}

Result<std::string> Node::Parts::answer(const api::GetCoding& /*request*/) {
  const Survey survey = reports->survey();
  return with_cost(coding_json(*this, registry->get(), survey), {});
}

Result<std::string> Node::Parts::answer(const api::ChangeCoding& request) {
  std::optional<coding::Scheme> scheme;
  if (!request.scheme.empty()) {
    DRUMLIN_ASSIGN(scheme, parse_scheme(request.scheme));
  }
  const bool turns_on = scheme && scheme->data != 0;
  if (!turns_on && registry->get().version == 0) return answer(api::GetCoding());
  if (turns_on && registry->get().coding.changes == 0)
    DRUMLIN_TRY(registry->check_upgraded(shard::kErasureCoding));
  const auto edit = [&](placement::Registry& edited) -> Status {
    if (scheme) DRUMLIN_TRY(placement::set_coding(edited, *scheme));
    if (request.now) placement::hurry_coding(edited);
    return {};
  };
  const placement::Registry before = registry->get();
  placement::Registry next = before;
  DRUMLIN_TRY(request.dry_run
                  ? edit(next)
                  : registry->change(edit, after(runtime.clock(), kCodingChangeTimeout)));
  if (!request.dry_run) next = registry->get();
  const std::vector<std::string> cost = cost_of_change(*this, before, next);
  return with_cost(coding_json(*this, next, reports->survey()), cost);
}

}  // namespace drumlin::node
