// What all lists of a partition's keys share. Internal to the room.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shard/read/read.h"

namespace drumlin::shard {

// Where to begin, relative to the bucket's first key. Nothing: no key can fit the request.
std::optional<std::string> first_listed(const ListPartition& request);

// Where to cut the key, if it belongs to a common prefix.
std::optional<size_t> group_in(const ListPartition& request, std::string_view key);

// What lists show of an object.
ListedKey listed(std::string_view key, ObjectRecord&& object);

size_t bytes_of(const ListedKey& item);

// Versions of each key. Whether it went as far as the request says; else a bound of the shard came
// first.
Result<bool> list_versions(const Source& from, const ListPartition& request,
                           std::vector<ListedKey>& out);

// Fills `code`, `detail` and `items`. REQUIRES: the request has `search`.
Status search(const Source& from, const ListPartition& request, ListPartitionReply& out);

}  // namespace drumlin::shard
