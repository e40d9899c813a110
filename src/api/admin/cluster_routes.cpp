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

void answer_change(const AdminCall& call, const Result<std::string>& done) {
  const std::string message = done.status().message();
  if (done.is(Code::kNotFound)) return answer_error(call.exchange, 404, "NotFound", message);
  if (done.is(Code::kInvalidArgument))
    return answer_error(call.exchange, 400, "InvalidArgument", message);
  if (done.is(Code::kFailedPrecondition))
    return answer_error(call.exchange, 409, "Refused", message);
  answer_with(call.exchange, done);
}

// For the changes that may lower what the cluster survives.
template <typename Change>
void change_or_estimate(const AdminCall& call, Change change) {
  const auto dry_run = call.flag("dry-run");
  if (!dry_run) return answer_error(call.exchange, 400, "BadRequest", "dry-run takes no value");
  change.dry_run = *dry_run;
  answer_change(call, call.node(std::move(change)));
}

void change_node(const AdminCall& call, ClusterTask task) {
  change_or_estimate(call, ChangeCluster{task, parse_unsigned(call.names[0]).value()});
}

}  // namespace

void get_cluster(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetCluster{}));
}

void create_token(const AdminCall& call) {
  const bool given = parameter_of(call.exchange.head().target, "lifetime").has_value();
  const uint64_t seconds = given ? number_in_query(call, "lifetime").value_or(0) : kTokenSeconds;
  if (seconds == 0 || seconds > kMaxTokenSeconds) {
    return answer_error(call.exchange, 400, "BadRequest",
                        "wanted: ?lifetime=S, seconds from 1 to 2592000 (30 days)");
  }
  answer_change(call, call.node(CreateToken{seconds}));
}

void drain_node(const AdminCall& call) {
  change_node(call, ClusterTask::kDrain);
}

void resume_node(const AdminCall& call) {
  change_node(call, ClusterTask::kResume);
}

void remove_node(const AdminCall& call) {
  change_node(call, ClusterTask::kRemove);
}

void set_replicas(const AdminCall& call) {
  const auto count = number_in_query(call, "count");
  if (!count) return answer_error(call.exchange, 400, "BadRequest", "wanted: ?count=1, 3 or 5");
  change_or_estimate(call, ChangeCluster{ClusterTask::kSetReplicas, 0, *count});
}

void move_replica(const AdminCall& call) {
  const auto shard = number_in_query(call, "shard");
  const auto from = number_in_query(call, "from");
  const auto to = number_in_query(call, "to");
  if (!shard || !from || !to)
    return answer_error(call.exchange, 400, "BadRequest", "wanted: ?shard=N&from=NODE&to=NODE");
  answer_change(call, call.node(ChangeCluster{ClusterTask::kMove, *from, *shard, *to}));
}

void set_balance(const AdminCall& call) {
  const auto off = call.flag("off");
  const auto dry_run = call.flag("dry-run");
  if (!off || !dry_run || (*off && *dry_run))
    return answer_error(call.exchange, 400, "BadRequest", "wanted: no query, ?off or ?dry-run");
  if (*dry_run) return answer_with(call.exchange, call.node(GetCluster{true}));
  const ClusterTask task = *off ? ClusterTask::kBalanceOff : ClusterTask::kBalanceOn;
  answer_change(call, call.node(ChangeCluster{task}));
}

void get_drives(const AdminCall& call) {
  const auto count = call.flag("count");
  if (!count) return answer_error(call.exchange, 400, "BadRequest", "wanted: no query, or ?count");
  answer_change(call, call.node(GetDrives{*count}));
}

void add_drive(const AdminCall& call) {
  const std::string path = call.parameter("path").value_or("");
  const auto adopt = call.flag("adopt");
  if (path.empty() || !adopt) {
    return answer_error(call.exchange, 400, "BadRequest",
                        "wanted: ?path=PATH, and optionally &adopt");
  }
  const auto task = *adopt ? ChangeDrive::Task::kAdopt : ChangeDrive::Task::kAdd;
  answer_change(call, call.node(ChangeDrive{task, path}));
}

void remove_drive(const AdminCall& call) {
  const std::string drive = call.parameter("drive").value_or("");
  const auto force = call.flag("force");
  if (drive.empty() || !force) {
    return answer_error(call.exchange, 400, "BadRequest",
                        "wanted: ?drive=PATH or ?drive=ID, and optionally &force");
  }
  const auto task = *force ? ChangeDrive::Task::kForceRemove : ChangeDrive::Task::kRemove;
  change_or_estimate(call, ChangeDrive{task, drive});
}

void get_coding(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetCoding{}));
}

void change_coding(const AdminCall& call) {
  std::optional<std::string> scheme = call.parameter("scheme");
  const auto now = call.flag("now");
  if (!now || (scheme ? scheme->empty() : !*now)) {
    return answer_error(call.exchange, 400, "BadRequest",
                        "wanted: ?scheme=4+2, 8+3 or off; ?now; or both");
  }
  // In a query, a "+" that was not encoded is a space.
  if (scheme) std::ranges::replace(*scheme, ' ', '+');
  change_or_estimate(call, ChangeCoding{scheme.value_or(""), *now});
}

}  // namespace drumlin::api
