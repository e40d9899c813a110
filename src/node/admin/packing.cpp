// The packing of small bodies.
#include <fmt/format.h>

#include <algorithm>

#include "node/admin/admin.h"
#include "node/admin/capacity.h"
#include "node/health/condition.h"
#include "placement/changes.h"
#include "placement/slots.h"

namespace drumlin::node {
namespace {

constexpr Duration kPackingChangeTimeout = 10s;

schema::Strings notes_on_packing(const placement::Registry& cluster, const Config& config) {
  schema::Strings notes;
  const std::string bodies = fmt::format("Bodies from {} KiB up to storage.inline_bytes",
                                         config.packs.min_body_bytes >> 10U);
  const std::string copies = health::counted(cluster.copies(), "copy", "copies");
  if (!cluster.packing.on) {
    notes.push_back(fmt::format("{} stay on the system drives, in {}.{}", bodies, copies,
                                cluster.packing.changes == 0 ? "" : " Existing packs stay."));
    return notes;
  }
  notes.push_back(bodies + " move into packs, which are stored like large bodies.");
  const coding::Scheme scheme = cluster.coding.scheme;
  if (scheme.data == 0) {
    notes.push_back(
        fmt::format("Packs have {}, until `drumlin admin coding` sets a scheme.", copies));
    return notes;
  }
  notes.push_back(fmt::format(
      "Packs are coded {}, so a byte costs {} instead of {}, and up to half as much again after "
      "deletes. New packs have copies until they are converted, and very small ones until they are "
      "merged.",
      scheme.name(), static_cast<double>(scheme.slots()) / scheme.data, cluster.copies()));
  notes.emplace_back(
      "Packed objects then survive only the losses that `drumlin admin coding` names. One "
      "surviving node no longer has them.");
  return notes;
}

// A leader that has an older registry may not know of the last request.
schema::Packing show_packing(const placement::Registry& cluster, const Config& config,
                             const membership::Survey& survey) {
  replica::PackingReport all;
  uint64_t counted = 0;
  for (const auto& [node, report] : survey.nodes) {
    all.add(report.packing);
    if (report.version >= cluster.version) counted += report.packing.shards;
  }
  schema::Packing out = describe_packing(cluster, all);
  const size_t shards = cluster.packing.changes == 0 ? 0 : cluster.shards.size();
  out.uncounted_shards = shards - std::min<size_t>(shards, counted);
  out.busy_shards = all.requested;
  out.notes = notes_on_packing(cluster, config);
  return out;
}

Status check_copies_in_files(const membership::Survey& survey) {
  for (const auto& [node, report] : survey.nodes) {
    if (!report.copies_in_rows) continue;
    return {Code::kFailedPrecondition,
            fmt::format("node {} keeps large bodies on its system drive, so packs would free "
                        "nothing: it needs storage.kv = \"segment\" and storage.compression = "
                        "\"none\"",
                        node.value())};
  }
  return {};
}

}  // namespace

schema::Packing describe_packing(const placement::Registry& registry,
                                 const replica::PackingReport& report) {
  const shard::PackTotals& totals = report.totals;
  return {.enabled = registry.packing.on,
          .backlog_bodies = totals.waiting_bodies,
          .backlog_bytes = totals.waiting_bytes,
          .packed_bodies = totals.members,
          .packed_bytes = totals.member_bytes,
          .packs = totals.packs,
          .waste_bytes = totals.waste_bytes(),
          .scanning_shards = report.unscanned,
          .problem = report.problem};
}

Result<schema::Packing> CodingAdmin::on(const api::GetPacking& /*request*/) const {
  const membership::Survey survey = reports.survey();
  return show_packing(registry.get(), config, survey);
}

Result<schema::Packing> CodingAdmin::on(const api::ChangePacking& request) const {
  const bool turns_on = request.on.value_or(false);
  if (!turns_on && registry.get().packing.changes == 0) {
    if (!request.now) return on(api::GetPacking());
    return Status(Code::kFailedPrecondition,
                  "packing is off: run `drumlin admin packing on --now`");
  }
  if (turns_on && !registry.get().packing.on) {
    DRUMLIN_TRY(registry.check_upgraded(shard::kPacks));
    DRUMLIN_TRY(check_copies_in_files(reports.survey()));
  }
  const auto edit = [&](placement::Registry& edited) {
    if (request.on) placement::set_packing(edited, *request.on);
    if (request.now) placement::hurry_packing(edited);
    return Status();
  };
  DRUMLIN_TRY(registry.change(edit, after(runtime.clock(), kPackingChangeTimeout)));
  return on(api::GetPacking());
}

}  // namespace drumlin::node
