// The conditions that a verification has found. Pure. They describe the moment of that check, so
// they are not part of the node's own list.
#pragma once

#include "node/health/condition.h"

namespace drumlin::node::health {

Conditions judge_verification(const schema::Verification& report);

}  // namespace drumlin::node::health
