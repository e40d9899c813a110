// One whole pass of kv::Upkeep::check_files().
#pragma once

#include <gtest/gtest.h>

#include <map>
#include <set>
#include <string>

#include "kv/api/kv.h"

namespace drumlin::bodies {

struct FilePass {
  using Fault = kv::FileFindings::Fault;
  using Faults = std::map<std::string, Fault>;
  using Keys = std::set<std::string>;

  explicit FilePass(kv::Kv& kv) {
    for (bool done = false; !done; ++steps) {
      const Result<kv::FileFindings> step = kv.upkeep().check_files(steps == 0);
      EXPECT_TRUE(step.ok()) << step.status().to_string();
      if (!step.ok()) return;
      for (const kv::FileFindings::File& file : step->files)
        faults[file.path] = file.fault;
      lost.insert(step->lost_keys.begin(), step->lost_keys.end());
      done = step->done;
    }
  }

  Faults faults;
  Keys lost;
  size_t steps = 0;
};

}  // namespace drumlin::bodies
