// What all lists of a partition's keys share. Internal to the room.
#pragma once

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

#include "shard/read.h"

namespace drumlin::shard {

// The first key to read, without the bucket's prefix. nullopt: no key can match the request.
std::optional<std::string> first_listed(const ListPartition& request);

// Where to cut the key, if it belongs to a common prefix.
std::optional<size_t> group_in(const ListPartition& request, std::string_view key);

// What lists show of an ObjectRecord or ObjectRecordView.
template <typename Record>
ListedKey listed(std::string_view key, const Record& object, Arena& texts) {
  ListedKey item;
  item.key = texts.copy(key);
  item.size = object.size;
  item.version = object.version;
  item.modified = object.modified;
  item.source_date = object.source_date;
  item.created = object.created;
  item.etag = texts.copy(object.attributes.etag);
  item.storage_class = texts.copy(storage_class_of(object));
  item.in_tier = !object.label.tier.empty();
  item.owner = object.attributes.owner;
  if (!object.attributes.checksums.empty()) {
    const auto& [name, value] = object.attributes.checksums.front();
    const bool of_parts = value.find('-') != std::string_view::npos;
    item.checksum = of_parts ? texts.copy(std::string(name) + '-') : texts.copy(name);
  }
  return item;
}

// If the request asks for it, adds the state of the version's restore to its item.
Status add_restore(const Source& from, const ListPartition& request, const TierLabel& label,
                   const BodyId& body, ListedKey& item);

// The item for a common prefix.
ListedKey listed_prefix(std::string_view prefix, Arena& texts);

size_t bytes_of(const ListedKey& item);

// Lists the versions of each key. Returns false if a limit of the shard ended the list before the
// request's own.
Result<bool> list_versions(const Source& from, const ListPartition& request,
                           ListPartitionReply& out);

// Fills `code`, `detail` and `items`. REQUIRES: the request has `search`.
Status search(const Source& from, const ListPartition& request, ListPartitionReply& out);

}  // namespace drumlin::shard
