// The node's answers to the API's requests about drives and erasure coding.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "node/parts.h"
#include "placement/changes.h"
#include "placement/slots.h"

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

boost::json::array drive_warnings(const Node::Parts& parts) {
  boost::json::array out;
  std::map<uint64_t, std::string> file_systems;
  for (const drives::DrivePtr& drive : parts.drives->all()) {
    if (drive->is_system() || !drive->usable()) continue;
    const auto [first, fresh] = file_systems.try_emplace(drive->file_system, drive->path);
    if (fresh) continue;
    out.emplace_back(
        fmt::format("{} and {} are on one file system: they share their space, and fail together",
                    first->second, drive->path));
  }
  if (parts.drives->has_data_drives() && !parts.services->options.copies_in_files) {
    out.emplace_back(
        "with this storage.kv or storage.compression, whole copies stay in the data "
        "directory: the drives get only fragments");
  }
  return out;
}

Result<coding::Scheme> parse_scheme(const std::string& text) {
  if (text == "off") return coding::Scheme();
  for (const coding::Scheme scheme : {coding::Scheme{4, 2}, coding::Scheme{8, 3}}) {
    if (text == scheme.name()) return scheme;
  }
  return Status(Code::kInvalidArgument, "the scheme must be 4+2, 8+3 or off");
}

}  // namespace

Result<std::string> Node::Parts::answer(const api::GetDrives& request) {
  if (drives == nullptr) return no_drives();
  boost::json::array list;
  for (const drives::DrivePtr& drive : std::vector(drives->all())) {
    if (drive->is_system())
      drive->space = {replicas->space().free_bytes(), replicas->space().total_bytes()};
    boost::json::object out{{"path", drive->is_system() ? runtime.disk().root() : drive->path},
                            {"id", drive->id == 0 ? "" : fmt::format("{:016x}", drive->id)},
                            {"system", drive->is_system()},
                            {"state", name_of(drive->state())},
                            {"problem", drive->problem}};
    if (drive->usable()) {
      out["free_bytes"] = drive->space.free_bytes;
      out["total_bytes"] = drive->space.total_bytes;
      if (request.count_files) count_files(*this, drive, out);
    }
    list.emplace_back(std::move(out));
  }
  const boost::json::object out{
      {"node", config.id.value()},
      {"drives", std::move(list)},
      {"moving_files", !replicas->files_in_place()},
      {"refilling", !replicas->chunk_upkeep().up_to_date() || replicas->repair().completing()},
      {"bodies_in_segments", replicas->chunk_upkeep().bodies_in_rows()},
      {"warnings", drive_warnings(*this)}};
  return boost::json::serialize(out) + "\n";
}

Result<std::string> Node::Parts::answer(const api::ChangeDrive& request) {
  using Task = api::ChangeDrive::Task;
  if (drives == nullptr) return no_drives();
  DRUMLIN_TRY(request.task == Task::kAdd
                  ? drives->add(request.drive)
                  : drives->remove(request.drive, request.task == Task::kForceRemove));
  return answer(api::GetDrives());
}

Result<std::string> Node::Parts::answer(const api::GetCoding& /*request*/) {
  const Survey survey = reports->survey();
  const placement::Registry& cluster = registry->get();
  const coding::Scheme scheme = cluster.coding.scheme;
  const replica::CodingReport report = survey.coding();
  uint64_t object_bytes = 0;
  for (const placement::ShardLoad& shard : survey.load(cluster.shards.size()).shards)
    object_bytes += shard.bytes;
  // The sizes of shards are some seconds old, and leave out older versions and open uploads.
  object_bytes = std::max(object_bytes, report.coded_bytes + report.copied_bytes);
  const uint64_t stored_bytes =
      report.fragment_bytes + (object_bytes - report.coded_bytes) * cluster.copies();
  const uint64_t uncounted =
      cluster.coding.changes == 0
          ? 0
          : cluster.shards.size() - std::min<uint64_t>(report.shards, cluster.shards.size());
  boost::json::object out{
      {"scheme", scheme.data == 0 ? "off" : scheme.name()},
      {"copies", cluster.copies()},
      {"active_nodes", cluster.active().size()},
      {"object_bytes", object_bytes},
      {"stored_bytes", stored_bytes},
      {"cost_per_byte",
       object_bytes == 0 ? 0.0
                         : static_cast<double>(stored_bytes) / static_cast<double>(object_bytes)},
      {"coded_bodies", report.coded_bodies},
      {"coded_bytes", report.coded_bytes},
      {"fragment_bytes", report.fragment_bytes},
      {"backlog_bodies", report.backlog_bodies},
      {"backlog_bytes", report.backlog_bytes},
      {"retired_bodies", report.retired_bodies},
      {"degraded_bodies", report.degraded_bodies},
      {"unreadable_bodies", report.unreadable_bodies},
      {"fragments_to_restore", report.fragments_to_restore},
      {"moving_slots", report.moving_slots},
      {"uncounted_shards", uncounted},
      {"problem", report.problem}};
  if (scheme.data != 0) out["scheme_cost"] = static_cast<double>(scheme.slots()) / scheme.data;
  if (scheme.data != 0 && cluster.active().size() >= placement::nodes_needed(scheme)) {
    const placement::Tolerance tolerance = placement::tolerance_of(cluster, scheme);
    out["survives_nodes"] = tolerance.nodes;
    out["survives_zones"] = tolerance.zones;
  }
  return boost::json::serialize(out) + "\n";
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
  const auto edit = [&](placement::Registry& next) -> Status {
    if (scheme) DRUMLIN_TRY(placement::set_coding(next, *scheme));
    if (request.now) placement::hurry_coding(next);
    return {};
  };
  DRUMLIN_TRY(registry->change(edit, after(runtime.clock(), kCodingChangeTimeout)));
  return answer(api::GetCoding());
}

}  // namespace drumlin::node
