// The drives of this node.
#include <fmt/format.h>
#include <fmt/ranges.h>

#include "node/admin/admin.h"
#include "node/admin/capacity.h"
#include "replica/copies/adoption.h"

namespace drumlin::node {
namespace {

Status no_drives() {
  return {Code::kFailedPrecondition, "storage.kv is \"memory\": the node has no drives"};
}

void count_files(const DriveAdmin& parts, const drives::DrivePtr& drive, schema::Drive& out) {
  uint64_t files = 0;
  uint64_t bytes = 0;
  for (uint32_t shard = 0; shard < parts.config.shards; ++shard) {
    const auto listed = parts.data.files->list(shard, drive);
    if (!listed.ok()) return;
    files += listed->size();
    for (const drives::BodyFiles::Listed& file : *listed)
      bytes += file.bytes;
  }
  out.files = files;
  out.file_bytes = bytes;
}

// Only the leaders know which fragments a node should have.
bool is_refilling(const DriveAdmin& parts) {
  if (parts.replicas.missing_bodies().fetching()) return true;
  return parts.replicas.uses_coding() &&
         parts.reports.survey().coding().refilling.contains(parts.config.id);
}

schema::DriveList list_drives(const DriveAdmin& parts, bool with_files, schema::Strings cost = {}) {
  schema::DriveList out{.node = parts.config.id.value(), .cost = std::move(cost)};
  for (const drives::DrivePtr& drive : std::vector(parts.data.drives->all())) {
    out.drives.push_back(describe_drive(parts, parts.replicas.space(), *drive));
    if (with_files && drive->usable()) count_files(parts, drive, out.drives.back());
  }
  out.moving_files = !parts.replicas.files_in_place();
  out.refilling = is_refilling(parts);
  out.bodies_in_segments = parts.replicas.chunk_upkeep().bodies_in_rows();
  out.warnings = health::warnings_of(parts.monitor.conditions(), "drive");
  return out;
}

Status add_drive(const DriveAdmin& parts, const std::string& path, bool adopt) {
  if ((path + "/").starts_with(parts.runtime.disk().root() + "/")) {
    return {Code::kFailedPrecondition,
            path + " is the data directory or in it: use a directory outside it"};
  }
  if (!adopt) return parts.data.drives->add(path);
  return parts.data.drives->add(path, [&parts](drives::DriveQueue& drive) {
    return replica::check_for_adoption(drive, parts.config.shards, parts.replicas.copy_proof());
  });
}

// Returns what it costs. Files are given up without `force` only if that costs nothing.
Result<std::vector<std::string>> remove_drive(const DriveAdmin& parts,
                                              const api::ChangeDrive& request) {
  const bool force = request.task == api::ChangeDrive::Task::kForceRemove;
  DRUMLIN_ASSIGN(const drives::DrivePtr drive, parts.data.drives->find(request.drive));
  const bool gives_up = force || drive->queue == nullptr;
  const auto unconfirmed =
      gives_up && !request.dry_run ? parts.replicas.copy_proof().stop_confirming() : nullptr;
  std::vector<std::string> cost;
  if (gives_up) cost = parts.costs.of_giving_up(drive);
  if (request.dry_run) return cost;
  if (!force && !cost.empty()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("{} Bring {} back, or the other nodes; --force gives its files up",
                              fmt::join(cost, " "), drive->path));
  }
  DRUMLIN_TRY(parts.data.drives->remove(request.drive, force));
  return cost;
}

}  // namespace

Result<schema::DriveList> DriveAdmin::on(const api::GetDrives& request) const {
  if (data.drives == nullptr) return no_drives();
  return list_drives(*this, request.count_files);
}

Result<schema::DriveList> DriveAdmin::on(const api::ChangeDrive& request) const {
  using Task = api::ChangeDrive::Task;
  if (data.drives == nullptr) return no_drives();
  std::vector<std::string> cost;
  if (request.task == Task::kAdd || request.task == Task::kAdopt) {
    DRUMLIN_TRY(add_drive(*this, request.drive, request.task == Task::kAdopt));
  } else {
    DRUMLIN_ASSIGN(cost, remove_drive(*this, request));
  }
  return list_drives(*this, /*with_files=*/false, cost);
}

}  // namespace drumlin::node
