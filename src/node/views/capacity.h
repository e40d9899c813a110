// Drives and erasure coding, as operators see them: the parts of JSON answers, and their warnings.
// Nothing here yields.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <string>
#include <vector>

#include "drives/drive_set.h"
#include "node/membership/reports.h"
#include "placement/registry.h"
#include "replica/coding/report.h"

namespace drumlin::node {

// As commands take it. Empty for the system drive, and for an unlabelled directory.
std::string id_text_of(const drives::DriveEntry& drive);
boost::json::object drive_json(const Node::Parts& parts, const drives::DriveEntry& drive);
// The data drives of this node whose files do not count as stored.
uint32_t count_unusable_drives(const Node::Parts& parts);
// The conditions of this node's drives, each with cause and remedy.
std::vector<std::string> drive_warnings(const Node::Parts& parts);

// The state of erasure coding in the whole cluster.
boost::json::object cluster_coding_json(const placement::Registry& registry, const Survey& survey);
// The same for the shards that this node leads. Its costs are those of their large bodies.
boost::json::object led_coding_json(const placement::Registry& registry,
                                    const replica::CodingReport& report);
// The conditions of coded bodies, for the whole cluster.
std::vector<std::string> coding_warnings(const Node::Parts& parts, const Survey& survey);

// What the coded bodies and the backlog of a report take on all drives.
uint64_t stored_bytes_of(const placement::Registry& registry, const replica::CodingReport& report);

}  // namespace drumlin::node
