// `drumlin admin consumers` and `drumlin admin undelivered`. Both return the exit code.
#pragma once

#include <string>
#include "cli/settings.h"

namespace drumlin::cli {

int run_admin_consumers(const Settings& settings, bool as_json);

struct UndeliveredCommand {
  std::string bucket;   // empty: all
  bool resend = false;  // the exit code is 1 if a message fails again
  bool discard = false;
  bool json = false;
};
int run_admin_undelivered(const Settings& settings, const UndeliveredCommand& command);

}  // namespace drumlin::cli
