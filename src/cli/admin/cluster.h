// The `drumlin admin` commands that show and change the nodes of a cluster. Each returns the exit
// code.
#pragma once

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>

#include "cli/answer.h"
#include "cli/settings.h"
#include "runtime/runtime.h"

namespace drumlin::cli {

struct ClusterOutput {
  bool json = false;     // prints the API's answer, and does not wait
  bool no_wait = false;  // returns once the change is recorded, before replicas have moved
  bool dry_run = false;  // only says what the change would cost
};

std::string warning_lines(const schema::Strings& warnings);

// Sends the request. With `json` it prints the answer, and else passes it to `report`.
using ReportAnswer = std::function<Status(Runtime&, const AnyAnswer&)>;
int run_request(const Settings& settings, std::string_view method, const std::string& target,
                bool json, const ReportAnswer& report);
// The same for a change that may have a cost, which it prints before it sends the request. If a
// dry run finds none, `caveat` may return what to say instead of an approval.
using Caveat = std::function<std::string(const AnyAnswer&)>;
int run_costly_request(const Settings& settings, std::string_view method, const std::string& target,
                       ClusterOutput output, const ReportAnswer& report, const Caveat& caveat = {});

// Whether the awaited state is reached. An error ends the wait.
using Awaited = std::function<Result<bool>(const AnyAnswer& answer)>;
// Gets `target` at intervals, also across a restart of the node. Yields.
Status await_answer(Runtime& runtime, const Settings& settings, std::string_view target,
                    Duration interval, const Awaited& awaited);

// Prints the progress of a wait when it has changed, but not too often.
class ProgressLines {
 public:
  explicit ProgressLines(Runtime& runtime) : runtime_(runtime) {}
  void show(const std::string& lines);

 private:
  Runtime& runtime_;
  std::string shown_;
  Instant next_{};
};

std::string progress_of_moves(const schema::MoveBacklog& left);

int run_admin_cluster(const Settings& settings, bool json);
int run_admin_token(const Settings& settings, uint64_t lifetime_s, bool json);
int run_admin_drain(const Settings& settings, uint64_t node, ClusterOutput output);
int run_admin_resume(const Settings& settings, uint64_t node, bool json);
int run_admin_remove(const Settings& settings, uint64_t node, bool json);
int run_admin_replicas(const Settings& settings, uint64_t count, ClusterOutput output);
int run_admin_move(const Settings& settings, uint64_t shard, uint64_t from, uint64_t to,
                   ClusterOutput output);
// `mode`: "on", "off" or "dry-run".
int run_admin_balance(const Settings& settings, const std::string& mode, ClusterOutput output);

}  // namespace drumlin::cli
