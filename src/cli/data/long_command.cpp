#include "cli/data/long_command.h"

#include <cstdio>
#include <optional>
#include <utility>

#include "cli/api_call.h"
#include "host/host.h"
#include "observe/escape.h"

namespace drumlin::cli {

void print_notice(const std::string& line) {
  std::fprintf(stderr, "drumlin: %s\n", observe::escape_controls(line).c_str());
}

int run_long_command(const LongCommand& command) {
  auto created = host::Host::create({});
  if (!created.ok()) return print_error(created.status());
  const auto progress = [&] { return command.progress ? command.progress() : std::string(); };
  // These outlive the fibers, which are killed at the end of run().
  std::optional<Status> result;
  std::optional<WaitQueue> ended;
  return (*created)->run([&](Runtime& runtime, Cancellation& signalled) {
    ended.emplace(runtime.scheduler(), runtime.clock());
    runtime.spawn("command", [&] {
      result = command.run(runtime, signalled);
      ended->notify_one();
    });
    Cancellation* const interruption = command.handles_signal ? nullptr : &signalled;
    std::string shown = progress();
    for (Wake wake = Wake::kTimeout; wake == Wake::kTimeout && !result;) {
      wake = ended->wait(after(runtime.clock(), 10s), interruption);
      const std::string now = progress();
      if (std::exchange(shown, now) != now) print_notice(now);
    }
    if (result) return result->ok() ? 0 : print_error(*result);
    print_notice("interrupted. " + command.how_to_resume);
    return 130;
  });
}

}  // namespace drumlin::cli
