// Drives and erasure coding, as operators see them: the parts of JSON answers, and their warnings.
// Nothing here yields.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "membership/survey.h"
#include "node/health/monitor.h"

namespace drumlin::node {

// As commands take it. Empty for the system drive, and for an unlabelled directory.
std::string id_text_of(const drives::DriveEntry& drive);
boost::json::object drive_json(const LocalNode& self, const replica::Space& system,
                               const drives::DriveEntry& drive);

// The state of erasure coding in the whole cluster.
boost::json::object cluster_coding_json(const placement::Registry& registry,
                                        const membership::Survey& survey);
// The same for the shards that this node leads. Its costs are those of their large bodies.
boost::json::object led_coding_json(const placement::Registry& registry,
                                    const replica::CodingReport& report);
// The conditions of coded bodies, for the whole cluster.
std::vector<std::string> coding_warnings(const health::Monitor& monitor,
                                         const membership::Survey& survey);

// The text of an answer, with what the command costs.
std::string with_cost(boost::json::object out, const std::vector<std::string>& cost);

// What the coded bodies and the backlog of a report take on all drives.
uint64_t stored_bytes_of(const placement::Registry& registry, const replica::CodingReport& report);

}  // namespace drumlin::node
