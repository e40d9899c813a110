#include "sim/cli/play/paused_run.h"

#include <fmt/format.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <cerrno>
#include <vector>

#include "sim/cli/fields.h"
#include "sim/explain/page.h"
#include "sim/plan/script.h"

namespace drumlin::sim {
namespace {

constexpr std::string_view kSavedPlan = "drumlin-sim replay play.plan";
constexpr int kMaxDescriptors = 1024;  // far more than the server's connections

// All that decides a run before `at`. The recorder knows the number of nodes from the start.
std::string past_of(Plan plan, Duration at) {
  const bool has_script = !plan.script.empty();
  const auto added = std::ranges::count(actions_of(plan), Action::Verb::kAdd, &Action::verb);
  std::erase_if(plan.script, [at](const auto& line) { return Action::parse(line)->at >= at; });
  return fmt::format("{} {}\n{}", has_script, added, plan.encode());
}

// A waiting child must not keep the server's port and connections open.
void close_sockets_except(int kept) {
  for (int fd = STDERR_FILENO + 1; fd < kMaxDescriptors; ++fd) {
    struct stat status = {};
    if (fd != kept && fstat(fd, &status) == 0 && S_ISSOCK(status.st_mode)) close(fd);
  }
}

// Ends the process if the server has ended.
std::vector<std::string> receive_script(int socket) {
  std::string text;
  std::array<char, 4096> buffer{};
  while (!text.ends_with('\0')) {
    const ssize_t count = read(socket, buffer.data(), buffer.size());
    if (count < 0 && errno == EINTR) continue;
    if (count <= 0) _exit(kExitUsage);
    text.append(buffer.data(), static_cast<size_t>(count));
  }
  text.pop_back();
  return Plan::decode(text).value().script;
}

Report record(Plan plan, Duration at, int socket) {
  close_sockets_except(socket);
  Recorder recorder(plan);
  const auto send = [&](const Report& report) {
    Children::send(data_of(recorder, report, std::string(kSavedPlan)));
  };
  RunOptions options = recorder.options();
  options.on_early_verdict = send;
  options.pause_at = at;
  options.on_pause = [&] { plan.script = receive_script(socket); };
  Report report = run(plan, options);
  send(report);
  return report;
}

}  // namespace

PausedRun::PausedRun(const Plan& plan, Duration at, const Limits& limits)
    : at_(at), past_(past_of(plan, at)), limits_(limits), child_(limits) {
  std::array<int, 2> ends{};
  DRUMLIN_CHECK_EQ(socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends.data()), 0);
  child_.start(plan.seed, std::string(kSavedPlan), [&] { return record(plan, at, ends[1]); });
  close(ends[1]);
  socket_ = ends[0];
}

PausedRun::~PausedRun() {
  close(socket_);
}

bool PausedRun::fits(const Plan& plan) const {
  return past_of(plan, at_) == past_ && at_ <= script_length(plan);
}

Result<std::string> PausedRun::finish(const Plan& plan) {
  DRUMLIN_CHECK(fits(plan));
  const std::string text = plan.script.empty() ? std::string() : plan.encode() + '\0';
  for (std::string_view rest = text; !rest.empty();) {
    const ssize_t count = send(socket_, rest.data(), rest.size(), MSG_NOSIGNAL);
    if (count < 0 && errno != EINTR) break;  // the child has crashed, as its result will say
    rest.remove_prefix(static_cast<size_t>(std::max<ssize_t>(count, 0)));
  }
  ChildResult result = child_.wait();
  if (!result.sent.empty()) return std::move(result.sent.back());
  if (result.exit_code == kExitResources) {
    return Status(Code::kExhausted,
                  fmt::format("the run needs more than {} s of CPU time, or too much memory: "
                              "shorten the plan, or raise --cpu-limit",
                              limits_.cpu_seconds));
  }
  const boost::json::object report = object_of(result.line);
  return Status(Code::kAborted, fmt::format("the run crashed ({}): {}", text_in(report, "class"),
                                            text_in(report, "detail")));
}

}  // namespace drumlin::sim
