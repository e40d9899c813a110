// Lost entries and lost disks.

#include <algorithm>

#include "node/admin/admin.h"
#include "node/recovery/coded_loss.h"
#include "schema/schema.h"

namespace drumlin::node {
namespace {

constexpr Duration kMaxSilenceWait = 40s;
constexpr Duration kSilencePoll = 500ms;

// The nodes are down, so the leaders already count without their fragments. They also know of
// failed drives, which `by_slots` does not. But a new leader has not counted yet.
uint64_t total_unreadable(const membership::Survey& survey, const std::vector<uint64_t>& by_slots) {
  const replica::CodingReport counted = survey.coding();
  if (counted.shards >= by_slots.size()) return counted.unreadable_bodies;
  const auto leaders = survey.leaders(by_slots.size());
  uint64_t led = 0;
  uint64_t leaderless = 0;
  for (size_t shard = 0; shard < by_slots.size(); ++shard)
    (leaders[shard].second == nullptr ? leaderless : led) += by_slots[shard];
  return leaderless + std::max(led, counted.unreadable_bodies);
}

// The old drive is given up only if the new one is there. But with `accept_loss` the operator may
// need the service back before that.
Status check_new_drives(const MachineDrives& drives, const std::vector<NodeId>& lost,
                        bool accepts_loss) {
  for (const NodeId node : lost) {
    const MachineDrive* const drive = drive_of(drives, node);
    if (drive == nullptr || drive->may_be_formatted) continue;
    // Giving up lost drives brings their shards back, which must not wait for new drives.
    if (accepts_loss && !drive->problem.empty()) continue;
    // No peer hears a node that still reads its log.
    const std::string why = drive->problem.empty()
                                ? "the drive " + drive->path +
                                      " is in use: to replace it, first mount an empty one there"
                                : drive->problem + ": " + drive->remedy;
    return {Code::kFailedPrecondition, "nothing was changed, because " + why};
  }
  return {};
}

}  // namespace

Result<schema::AcceptedLoss> RecoveryAdmin::on(const api::AcceptLoss& request) const {
  DRUMLIN_ASSIGN(const std::string loss, recovery.accept_loss(request.shard, request.dry_run));
  return schema::AcceptedLoss{!request.dry_run, loss};
}

Result<schema::Replacement> RecoveryAdmin::on(const api::ReplaceDisks& request) const {
  const std::vector<NodeId> lost(request.nodes.begin(), request.nodes.end());
  MachineDrives drives = drives_of(machine);
  // The launcher knows that such a drive is gone, but the peers need some seconds of silence, and
  // new leaders must count their fragments.
  const bool are_empty = !lost.empty() && std::ranges::all_of(lost, [&](NodeId node) {
    return drive_of(drives, node) != nullptr && drive_of(drives, node)->may_be_formatted;
  });
  const Instant limit = after(runtime.clock(), kMaxSilenceWait);
  const auto knows_cost = [&] {
    return replacement.replace(lost, request.accept_loss, /*dry_run=*/true).ok() &&
           (lost.size() > 1 || registry.get().coding.changes == 0 ||
            loss_by_counts(reports.survey(), registry.get().shards.size()).ok());
  };
  while (are_empty && runtime.clock().now() < limit && !knows_cost())
    DRUMLIN_TRY(runtime.sleep_for(kSilencePoll));
  drives = drives_of(machine);
  if (!request.dry_run) DRUMLIN_TRY(check_new_drives(drives, lost, request.accept_loss));
  std::string coded_loss;
  if (registry.get().coding.changes != 0) {
    DRUMLIN_ASSIGN(Replaced cost, replacement.replace(lost, request.accept_loss, /*dry_run=*/true));
    const auto by_counts = loss_by_counts(reports.survey(), registry.get().shards.size());
    if (cost.loss.empty() && (by_counts.ok() || !request.accept_loss)) {
      DRUMLIN_ASSIGN(coded_loss, by_counts);
    }
    cost.loss = coded_loss;
    if (!coded_loss.empty() && !request.accept_loss && !request.dry_run)
      return DiskSurvey{lost, {}, {}}.refuse_loss(cost);
  }
  DRUMLIN_ASSIGN(Replaced replaced,
                 replacement.replace(lost, request.accept_loss, request.dry_run));
  if (replaced.loss.empty()) replaced.loss = coded_loss;
  const uint64_t unreadable = total_unreadable(reports.survey(), replaced.unreadable);
  schema::Replacement out{replaced.shards,    replaced.one_copy, replaced.no_copy,
                          replaced.restarted, unreadable,        replaced.loss};
  for (const NodeId node : lost) {
    const MachineDrive* const drive = drive_of(drives, node);
    if (drive == nullptr) continue;
    out.drives.push_back(drive->path);
    if (!request.dry_run && drive->may_be_formatted) machine->format_drive(node);
  }
  return out;
}

Result<schema::Copies> RecoveryAdmin::on(const api::GetCopies& /*request*/) const {
  const CopyCounts copies = replacement.copies();
  schema::Copies out{registry.get().copies(), copies.incomplete};
  for (const auto& [whole, count] : copies.shards)
    out.shards[std::to_string(whole)] = count;
  return out;
}

}  // namespace drumlin::node
