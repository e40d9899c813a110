#include "node/health/verification.h"

#include <boost/json.hpp>

#include "node/health/rules.h"

namespace drumlin::node::health {
namespace {

// A number, or the size of a list or text. 0: an earlier release does not have the member.
uint64_t amount_in(const boost::json::object& report, std::string_view name) {
  const boost::json::value* const value = report.if_contains(name);
  if (value == nullptr) return 0;
  if (value->is_array()) return value->get_array().size();
  if (value->is_string()) return value->get_string().size();
  boost::json::error_code error;
  return value->to_number<uint64_t>(error);
}

}  // namespace

Conditions judge_verification(const boost::json::object& report) {
  const auto has = [&](std::string_view name) { return amount_in(report, name) > 0; };
  Conditions out;
  const auto add = [&](const char* id, Severity severity, Finding finding) {
    out.push_back({std::move(finding), id, severity, {}});
  };
  if (has("unreadable_bodies")) {
    add("coding_unreadable", Severity::kCritical,
        {"coded bodies have too few fragments", "reads of their objects fail",
         kNextForLostFragments});
  }
  if (has("damaged_objects") || amount_in(report, "damaged") > amount_in(report, "mended")) {
    add("objects_damaged", Severity::kCritical,
        {"objects are damaged here, and no other node has given a good copy",
         "reads of them may fail", kNextForDamagedObjects});
  }
  if (has("wrong")) {
    add("metadata_inconsistent", Severity::kCritical,
        {"the metadata contradict each other", "not known",
         "report it as a bug, with the file of `drumlin admin doctor --bundle FILE`"});
  }
  if (has("incomplete_bodies") || has("incomplete_coded_bodies")) {
    add("bodies_incomplete", Severity::kWarning,
        {"large bodies lack their copy or a fragment here", "none while other nodes have them",
         "with all nodes running and all drives mounted, run `drumlin admin repair`"});
  }
  if (has("lost_shards")) {
    add("entries_lost", Severity::kWarning,
        {"shards have lost entries here", "none while the shards have leaders",
         "`drumlin admin status` names them"});
  }
  if (has("unchecked")) {
    add("not_verified", Severity::kWarning,
        {"some data could not be checked", "not known",
         "repeat this when `drumlin admin doctor` shows no node or shard that is down"});
  }
  return out;
}

}  // namespace drumlin::node::health
