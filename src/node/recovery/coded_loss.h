// What giving up a silent disk costs in coded bodies, by the counts of the shards' leaders. Pure.
//
// The slots do not show fragments that a new disk or drive is still to get back. Only these counts
// do, so the loss is not known until every shard has a leader that has counted.
#pragma once

#include <string>

#include "membership/survey.h"

namespace drumlin::node {

// Returns a line for Replaced::loss, or nothing. kFailedPrecondition: the loss is not known.
Result<std::string> loss_by_counts(const membership::Survey& survey, size_t shards);

}  // namespace drumlin::node
