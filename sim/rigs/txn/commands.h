// Parses the commands of the rig of transactions, which rig.h describes.
#pragma once

#include <string>

#include "sim/rigs/txn/harness.h"

namespace drumlin::sim {

// Runs any command but the first of a schedule. For an invalid one it returns false, or throws
// std::invalid_argument. Throws BrokenTransaction.
bool run_command(TxnHarness& harness, const std::string& line);

}  // namespace drumlin::sim
