// How many more bytes of objects the disks of a cluster take.
#pragma once

#include <cstdint>
#include <string_view>

namespace drumlin::node {

// `cluster`: the answer to api::GetCluster. New objects spread evenly over the shards, so the node
// that has the least space for each of its replicas is full first. Nodes that are down are left
// out. Erasure coding is too, since a body is first stored as whole copies.
uint64_t free_bytes_of(std::string_view cluster);

}  // namespace drumlin::node
