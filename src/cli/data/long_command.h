// Runs a client command that can take hours: progress lines, signals and the exit code.
#pragma once

#include <functional>
#include <string>

#include "runtime/runtime.h"

namespace drumlin::cli {

struct LongCommand {
  // `signalled` is cancelled by the first SIGINT or SIGTERM. A second one ends the process.
  std::function<Status(Runtime& runtime, Cancellation& signalled)> run;
  // Optional. Printed every 10 s and at the end, if it has changed.
  std::function<std::string()> progress = {};
  std::string how_to_resume = {};  // printed after an interruption
  bool handles_signal = false;     // else the first signal ends the command at once
};

// Returns the exit code: 0, 1 after printing an error, or 130 if it was interrupted.
int run_long_command(const LongCommand& command);

// Prints "drumlin: LINE" to standard error.
void print_notice(const std::string& line);

}  // namespace drumlin::cli
