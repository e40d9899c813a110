// The limits that control groups set for this process: see cgroups(7). A group is also limited by
// each group above it.
#pragma once

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>

namespace drumlin::host {

// `root`: the directory with proc/ and sys/. nullopt: there is no limit, or it cannot be read.
// All block.

// Bytes, by version 2 or 1. memory.high counts too, because the kernel throttles a group above it.
std::optional<uint64_t> memory_limit(const std::string& root = "");
// The same, but at most the memory of the machine.
std::optional<uint64_t> usable_memory(const std::string& root = "");
// Whole cores, by version 2 or 1. May be 0.
std::optional<uint64_t> cpu_limit(const std::string& root = "");

}  // namespace drumlin::host
