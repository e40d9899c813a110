// `drumlin admin verify` and `repair`.
#include <fmt/format.h>

#include <cstdio>

#include "cli/admin/admin.h"
#include "cli/api_call.h"
#include "cli/health/doctor.h"
#include "cli/shell/units.h"
#include "host/operator.h"
#include "node/health/verification.h"

namespace drumlin::cli {
namespace {

constexpr Duration kLook = 200ms;
constexpr uint64_t kLooksPerLine = 50;
constexpr size_t kMaxNamedObjects = 2048;  // by a node, in each list of its report

// A terminal shows one line that changes. A pipe or a file gets a new line now and then.
void print_progress(const schema::Verification& report, bool running, uint64_t look) {
  const bool terminal = host::stderr_is_terminal();
  if (running && !terminal && look % kLooksPerLine != 0) return;
  std::string line = fmt::format("{} of {} shards", report.shards_done, report.shards);
  if (report.deep) {
    line += fmt::format(", all bytes of {} of {} read ({} MiB)", report.read_shards, report.shards,
                        report.read_bytes >> 20);
  }
  if (report.repair) {
    line += fmt::format(", {} large bodies and {} shards are not whole ", report.incomplete_bodies,
                        report.lost_shards);
  }
  fmt::print(stderr, "{}{}{}", terminal ? "\r" : "", line, running && terminal ? "" : "\n");
  std::fflush(stderr);
}

void print_objects(const schema::Strings& names) {
  for (const std::string& object : names)
    fmt::print("  {}\n", name_for_terminal(object));
  if (names.size() == kMaxNamedObjects)
    fmt::print("  (the list ends at {} objects: there may be more)\n", kMaxNamedObjects);
}

void print_coded(const schema::Verification& report) {
  if (const uint64_t bodies = report.unreadable_bodies; bodies > 0) {
    fmt::print(
        "coded bodies with too few fragments: {} (start all nodes, mount all drives, and adopt "
        "those "
        "of former nodes; only if none is left, upload the objects again, or delete them)\n",
        bodies);
    print_objects(report.unreadable_objects);
  }
  if (const uint64_t bodies = report.incomplete_coded_bodies; bodies > 0) {
    fmt::print("coded bodies that can be read, but lack a fragment here: {} ({})\n", bodies,
               report.repair ? "they cannot be rebuilt now: see `drumlin admin status`"
                             : "`drumlin admin repair` waits until they are rebuilt");
    print_objects(report.incomplete_coded_objects);
  }
  if (const uint64_t bodies = report.degraded_bodies; bodies > 0)
    fmt::print("coded bodies that can be read, but lack a fragment on another node: {}\n", bodies);
}

void print_verified(const schema::Verification& report) {
  const bool repair = report.repair;
  fmt::print("shards looked at: {}\n", report.shards_done);
  if (report.lost_shards > 0) {
    fmt::print("shards that lack something here: {} (see `drumlin admin status`)\n",
               report.lost_shards);
  }
  fmt::print("large bodies with bytes missing here: {}{}\n", report.incomplete_bodies,
             report.incomplete_bodies == 0 ? ""
             : repair                      ? " (no other node gives them now)"
                                           : " (`drumlin admin repair` asks other nodes for them)");
  print_objects(report.incomplete_objects);
  print_coded(report);
  fmt::print("large bodies that nobody needs any more: {} (they go by themselves)\n",
             report.orphaned_bodies);
  fmt::print("large bodies that are coming in, or were given up: {}\n", report.drafts);
  if (report.deep) {
    fmt::print("read: {} values, {} bytes; damaged: {}, of which {} are whole again\n",
               report.read_rows, report.read_bytes, report.damaged, report.mended);
  }
  const bool lacks_files = !report.missing_files.empty() || !report.unreadable_files.empty();
  for (const std::string& name : report.damaged_objects) {
    fmt::print("{} is damaged, and there is no good copy: {}{}\n", name_for_terminal(name),
               lacks_files ? "restore the files below. If that does not help, " : "",
               name.ends_with("an earlier version") ? "delete the version that cannot be read"
               : name.contains("that waits for a backup")
                   ? "it goes by itself, at the latest with the next backup"
                   : "upload it again");
  }
  for (const std::string& path : report.missing_files)
    fmt::print("missing or too short: {}\n", name_for_terminal(path));
  for (const std::string& path : report.unreadable_files)
    fmt::print("wrong owner or mode: {}\n", name_for_terminal(path));
  for (const std::string& what : report.unchecked)
    fmt::print("NOT checked: {}\n", name_for_terminal(what));
  if (!report.wrong.empty()) fmt::print("WRONG: {}\n", report.wrong);
}

int verify(Runtime& runtime, const Settings& settings, const std::string& target, bool as_json) {
  auto answer = ask_api(runtime, settings, "POST", target);
  RestartDetector node;
  for (uint64_t look = 0;; ++look) {
    if (!answer.ok()) return print_error(answer.status());
    const schema::Verification report = AnyAnswer{json::parse(*answer)};
    const Status still = node.check(report.boot);
    if (!still.ok()) return print_error(still);
    const bool running = report.running;
    if (!as_json) print_progress(report, running, look);
    if (!running) {
      if (as_json) std::fputs(answer->c_str(), stdout);
      if (!as_json) print_verified(report);
      const node::health::Conditions found = node::health::judge_verification(report);
      if (!as_json) fmt::print("{}", conditions_text(found, /*name_nodes=*/false));
      if (!as_json && found.empty()) fmt::print("This node lacks nothing that was checked.\n");
      return node::health::is_healthy(found) ? 0 : 1;
    }
    if (!runtime.sleep_for(kLook).ok()) return 1;
    answer = ask_api(runtime, settings, "GET", "/v1/verify");
  }
}

}  // namespace

int run_admin_verify(const Settings& settings, bool deep, bool repair, bool as_json) {
  return run_client([&](Runtime& runtime) {
    const std::string target = std::string("/v1/verify") + (deep ? "?deep" : "") +
                               (repair ? deep ? "&repair" : "?repair" : "");
    return verify(runtime, settings, target, as_json);
  });
}

}  // namespace drumlin::cli
