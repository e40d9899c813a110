#include "node/health/verification.h"

#include "node/health/rules.h"

namespace drumlin::node::health {

Conditions judge_verification(const schema::Verification& report) {
  Conditions out;
  const auto add = [&](const char* id, Severity severity, Finding finding) {
    out.push_back({std::move(finding), id, severity, {}});
  };
  if (report.unreadable_bodies > 0) {
    add("coding_unreadable", Severity::kCritical,
        {"coded bodies have too few fragments", "reads of their objects fail",
         kNextForLostFragments});
  }
  if (!report.missing_files.empty()) {
    add("files_missing", Severity::kWarning,
        {"files of bodies are missing here, or too short",
         "reads fail if no other node has the bodies", kNextForMissingFiles});
  }
  if (!report.unreadable_files.empty()) {
    add("files_unreadable", Severity::kWarning,
        {"the node may not read or write files of bodies",
         "reads fail if no other node has the bodies, and writes may fail",
         kNextForUnreadableFiles});
  }
  // Damaged rows count as damage that was not mended, and may look like a contradiction.
  const bool has_lost_rows = !report.store_damage.empty();
  if (has_lost_rows) {
    add("store_damaged", Severity::kCritical,
        {"the key-value store is damaged: " + report.store_damage, "some requests get 500",
         kNextForLostRows});
  }
  if (!report.damaged_objects.empty() || (report.damaged > report.mended && !has_lost_rows)) {
    const bool lacks_files = !report.missing_files.empty() || !report.unreadable_files.empty();
    const std::string first =
        lacks_files ? "restore the files that are missing or not readable. Otherwise " : "";
    add("objects_damaged", Severity::kCritical,
        {"objects are damaged here, and no other node has given a good copy",
         "reads of them may fail", first + kNextForDamagedObjects});
  }
  if (!report.wrong.empty() && !has_lost_rows) {
    add("metadata_inconsistent", Severity::kCritical,
        {"the metadata contradict each other", "not known",
         "report it as a bug, with the file of `drumlin admin doctor --bundle FILE`"});
  }
  if (report.incomplete_bodies > 0 && report.repair) {
    add("bodies_incomplete", Severity::kWarning,
        {"large bodies lack their copy here, and no other node has given it",
         "reads of their objects may fail",
         "start all nodes, mount all drives, and copy back the files that were taken from large/. "
         "If none of that is possible, upload the objects above again, or delete them"});
  } else if (report.incomplete_bodies > 0 || report.incomplete_coded_bodies > 0) {
    add("bodies_incomplete", Severity::kWarning,
        {"large bodies lack their copy or a fragment here", "reads fail if no other node has them",
         "with all nodes running and all drives mounted, run `drumlin admin repair`. If files of "
         "large/ were moved away, copy them back"});
  }
  if (report.lost_shards > 0) {
    add("entries_lost", Severity::kWarning,
        {"shards have lost entries here", "none while the shards have leaders",
         "`drumlin admin status` names them"});
  }
  if (!report.unchecked.empty()) {
    add("not_verified", Severity::kWarning,
        {"some data could not be checked", "not known",
         "remove the causes that `drumlin admin doctor` names, and repeat this"});
  }
  return out;
}

}  // namespace drumlin::node::health
