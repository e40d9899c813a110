// The `play` command: serves a page on which a reader breaks a simulated cluster. The page only
// edits a plan and shows recordings. For each click it sends the whole plan, which is run again.
//
//   GET /        the page, with the lessons
//   POST /run    the body is a plan; the answer is its recording (sim/explain/page.h), or an error
//                as plain text
#pragma once

#include <cstdint>
#include <optional>
#include <string>

#include "sim/cli/children.h"

namespace drumlin::sim {

inline constexpr uint16_t kUsualPlayPort = 9042;

struct PlayOptions {
  std::string lesson;            // the one that the page opens; empty: none
  std::string plan;              // the text of the first plan, if it is no lesson's; may be empty
  std::optional<uint16_t> port;  // 0: any that is free. Default: the usual one, or else any
  Limits limits{.cpu_seconds = 20};
};

// Serves until a signal arrives. Returns the exit code.
int play(const PlayOptions& options);

// Writes the page with the recordings of all lessons, so that it needs no server.
int record_lessons(const std::string& out, const Limits& limits);

}  // namespace drumlin::sim
