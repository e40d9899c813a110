// Children: executes runs in child processes, so that a crash, an endless loop or a run that uses
// all memory still gives one line of JSON, and does not affect other runs.
#pragma once

#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "sim/run/run.h"

namespace drumlin::sim {

struct Limits {
  uint64_t cpu_seconds = 300;
  uint64_t memory_bytes = uint64_t{4} << 30;  // of address space; not under sanitizers
};

struct ChildResult {
  int id = 0;  // as start() returned it
  uint64_t seed = 0;
  std::string line;                    // JSON, without the newline
  std::string errors;                  // its standard error output
  int exit_code = 0;                   // of drumlin-sim
  std::vector<std::string> own_steps;  // of its report
  std::vector<std::string> sent;       // by Children::send(), even if the child has crashed since
};

class Children {
 public:
  explicit Children(Limits limits) : limits_(limits) {}
  ~Children();
  Children(const Children&) = delete;
  Children& operator=(const Children&) = delete;

  // Starts a child that executes `body` and reports the result. `replay`: the command for the
  // report. Returns its id, which no other running child has.
  int start(uint64_t seed, std::string replay, std::function<Report()> body);
  // For the body of a child: passes a text without line feeds to the parent.
  static void send(std::string_view line);
  size_t running() const { return children_.size(); }
  // Waits until a child has ended. REQUIRES: running() > 0.
  ChildResult wait();
  // As wait(), but for about a second at most.
  std::optional<ChildResult> wait_a_moment();
  // Ends all children, without results.
  void drop();

 private:
  struct Child {
    uint64_t seed = 0;
    std::string replay;
    int out = -1;
    int err = -1;
    std::string out_bytes;
    std::string err_bytes;
    double started_s = 0;
  };
  void pump();
  static ChildResult bury(int pid, Child child, int wait_status);

  Limits limits_;
  std::map<int, Child> children_;  // by process id
};

// The graver of two exit codes: safety, then crashes, liveness, resources, and inconclusive last.
int graver(int a, int b);
// Seconds of real time since a fixed moment.
double real_seconds();
// Quotes the text for a shell if necessary.
std::string shell_quoted(const std::string& text);

}  // namespace drumlin::sim
