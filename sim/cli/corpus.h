// Corpus: plans that failed once. Each is a plan file whose comment describes the failure:
//
//   # class: safety/bucket      what the run's report said before the fix (required)
//   # found: ...                what was wrong, for people (required)
#pragma once

#include <string>

#include "sim/cli/children.h"

namespace drumlin::sim {

struct CorpusOptions {
  std::string directory = "scenarios/corpus";
  size_t jobs = 1;
  Limits limits;
  bool prints_json = true;  // else only the plans that do not hold, and their number
};

// Runs every *.plan of the directory, and prints a line of JSON for each and a summary. The exit
// code is that of the gravest outcome; kExitUsage if the directory has no plan, or one that cannot
// be read.
int verify_corpus(const CorpusOptions& options);

}  // namespace drumlin::sim
