#include "api/admin/cluster_routes.h"

#include <algorithm>

#include "api/answers.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::api {
namespace {

using ClusterTask = ChangeCluster::Task;

constexpr uint64_t kTokenSeconds = 3600;
constexpr uint64_t kMaxTokenSeconds = uint64_t{30} * 24 * 3600;

std::optional<uint64_t> number_in_query(const AdminCall& call, std::string_view name) {
  return parse_unsigned(parameter_of(call.exchange.head().target, name).value_or(""));
}

Result<Response> ask_for_change(const AdminCall& call, auto request) {
  return call.relay(std::move(request), {{Code::kNotFound, 404, "NotFound"},
                                         {Code::kInvalidArgument, 400, "InvalidArgument"},
                                         {Code::kFailedPrecondition, 409, "Refused"}});
}

// For the changes that may lower what the cluster survives.
template <typename Change>
Result<Response> change_or_estimate(const AdminCall& call, Change change) {
  const auto dry_run = call.flag("dry-run");
  if (!dry_run) return call.bad_request("dry-run takes no value");
  change.dry_run = *dry_run;
  return ask_for_change(call, std::move(change));
}

}  // namespace

Result<Response> create_token(const AdminCall& call) {
  const bool given = parameter_of(call.exchange.head().target, "lifetime").has_value();
  const uint64_t seconds = given ? number_in_query(call, "lifetime").value_or(0) : kTokenSeconds;
  if (seconds == 0 || seconds > kMaxTokenSeconds)
    return call.bad_request("wanted: ?lifetime=S, seconds from 1 to 2592000 (30 days)");
  return ask_for_change(call, CreateToken{seconds});
}

Result<Response> show_node(const AdminCall& call) {
  return call.relay(
      GetNode{parse_unsigned(call.names[0]).value()},
      {{Code::kNotFound, 404, "NotFound"}, {Code::kUnsupported, 501, "NotSupportedYet"}});
}

Result<Response> set_replicas(const AdminCall& call) {
  const auto count = number_in_query(call, "count");
  if (!count) return call.bad_request("wanted: ?count=1, 3 or 5");
  return change_or_estimate(call, ChangeCluster{ClusterTask::kSetReplicas, 0, *count});
}

Result<Response> move_replica(const AdminCall& call) {
  const auto shard = number_in_query(call, "shard");
  const auto from = number_in_query(call, "from");
  const auto to = number_in_query(call, "to");
  if (!shard || !from || !to) return call.bad_request("wanted: ?shard=N&from=NODE&to=NODE");
  return ask_for_change(call, ChangeCluster{ClusterTask::kMove, *from, *shard, *to});
}

Result<Response> set_balance(const AdminCall& call) {
  const auto off = call.flag("off");
  const auto dry_run = call.flag("dry-run");
  if (!off || !dry_run || (*off && *dry_run))
    return call.bad_request("wanted: no query, ?off or ?dry-run");
  if (*dry_run) return call.relay(GetCluster{true});
  const ClusterTask task = *off ? ClusterTask::kBalanceOff : ClusterTask::kBalanceOn;
  return ask_for_change(call, ChangeCluster{task});
}

Result<Response> get_drives(const AdminCall& call) {
  const auto count = call.flag("count");
  if (!count) return call.bad_request("wanted: no query, or ?count");
  return ask_for_change(call, GetDrives{*count});
}

Result<Response> add_drive(const AdminCall& call) {
  const std::string path = call.parameter("path").value_or("");
  const auto adopt = call.flag("adopt");
  if (path.empty() || !adopt) return call.bad_request("wanted: ?path=PATH, and optionally &adopt");
  const auto task = *adopt ? ChangeDrive::Task::kAdopt : ChangeDrive::Task::kAdd;
  return ask_for_change(call, ChangeDrive{task, path});
}

Result<Response> remove_drive(const AdminCall& call) {
  const std::string drive = call.parameter("drive").value_or("");
  const auto force = call.flag("force");
  if (drive.empty() || !force)
    return call.bad_request("wanted: ?drive=PATH or ?drive=ID, and optionally &force");
  const auto task = *force ? ChangeDrive::Task::kForceRemove : ChangeDrive::Task::kRemove;
  return change_or_estimate(call, ChangeDrive{task, drive});
}

Result<Response> change_coding(const AdminCall& call) {
  std::optional<std::string> scheme = call.parameter("scheme");
  const auto now = call.flag("now");
  if (!now || (scheme ? scheme->empty() : !*now))
    return call.bad_request("wanted: ?scheme=2+2, 4+2, 8+3 or off; ?now; or both");
  // In a query, a "+" that was not encoded is a space.
  if (scheme) std::ranges::replace(*scheme, ' ', '+');
  return change_or_estimate(call, ChangeCoding{scheme.value_or(""), *now});
}

Result<Response> change_packing(const AdminCall& call) {
  const std::optional<std::string> mode = call.parameter("mode");
  const auto now = call.flag("now");
  if (!now || (mode ? *mode != "on" && *mode != "off" : !*now))
    return call.bad_request("wanted: ?mode=on or off; ?now; or both");
  return ask_for_change(call,
                        ChangePacking{mode ? std::optional(*mode == "on") : std::nullopt, *now});
}

Result<Response> change_node(const AdminCall& call, ClusterTask task) {
  return change_or_estimate(call, ChangeCluster{task, parse_unsigned(call.names[0]).value()});
}

}  // namespace drumlin::api
