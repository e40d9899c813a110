// The conditions that a verification has found. Pure. They describe the moment of that check, so
// they are not part of the node's own list.
#pragma once

#include <boost/json/fwd.hpp>

#include "node/health/condition.h"

namespace drumlin::node::health {

// `report`: the answer of GET /v1/verify, of this release or an earlier one.
Conditions judge_verification(const boost::json::object& report);

}  // namespace drumlin::node::health
