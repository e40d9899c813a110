// Describes the steps of a transaction for readers who do not know two-phase commit.
#pragma once

#include <string>

#include "schema/schema.h"

namespace drumlin::cli {

std::string describe_steps(const std::vector<schema::TransactionStep>& steps);

}  // namespace drumlin::cli
