// Drives and erasure coding, as operators see them: the parts of answers, and their warnings.
// Nothing here yields.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "membership/survey.h"
#include "node/health/monitor.h"
#include "schema/schema.h"

namespace drumlin::node {

// As commands take it. Empty for the system drive, and for an unlabelled directory.
std::string id_text_of(const drives::DriveEntry& drive);
schema::Drive describe_drive(const LocalNode& self, const replica::Space& system,
                             const drives::DriveEntry& drive);

// The state of erasure coding in the whole cluster.
schema::Coding cluster_coding(const placement::Registry& registry,
                              const membership::Survey& survey);
// The same for the shards that this node leads. Its costs are those of their large bodies.
schema::Coding led_coding(const placement::Registry& registry, const replica::CodingReport& report);
// The conditions of coded bodies, for the whole cluster.
std::vector<std::string> coding_warnings(const health::Monitor& monitor,
                                         const membership::Survey& survey);

// The state of packing in the shards of the report.
schema::Packing describe_packing(const placement::Registry& registry,
                                 const replica::PackingReport& report);

// What the coded bodies and the backlog of a report take on all drives.
uint64_t stored_bytes_of(const placement::Registry& registry, const replica::CodingReport& report);

}  // namespace drumlin::node
