// Feature levels: which commands and fields all replicas of a shard can apply.
//
// A release knows the levels up to kNewestLevel. A shard is at a level, which is part of its
// replicated state and only rises: by the entry RaiseLevel, once every replica's node has said that
// it knows the next one (replica/group_level.cpp). A command of a level is proposed, and a field of
// a level is written to the state, only in shards that have reached it; so releases live side by
// side, and the replicas of a shard hold the same bytes whichever release applies them.
//
// To add a level: one more line and its constant here, which go into `kLevel` of the commands that
// need it (command.h), and into the added fields that commands may have from then on (codec.h).
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::shard {

// What each level has brought, in words for people.
inline constexpr std::array<std::string_view, 12> kFeatures = {
    "the first release",
    "feature levels",
    "object tags",
    "transactions and key-value namespaces",
    "bucket configuration and object versions",
    "access control lists, encryption and lifecycle rules",
    "policies of users and groups",
    "change feeds and times to live",
    "consumers, indexes and backups",
    "bodies in files of the log",
    "unique upload ids, and safe expiry of older versions",
    "new versions after a restore, and more details of changes",
};
inline constexpr uint32_t kObjectTags = 2;
inline constexpr uint32_t kTransactions = 3;
inline constexpr uint32_t kConfiguration = 4;
inline constexpr uint32_t kAccessLists = 5;
inline constexpr uint32_t kUserPolicies = 6;
inline constexpr uint32_t kChangeFeeds = 7;
inline constexpr uint32_t kCapture = 8;
// Changes nothing that is replicated. It keeps earlier releases, which would overwrite such files, off the disk.
inline constexpr uint32_t kBodiesInLog = 9;
inline constexpr uint32_t kUniqueUploads = 10;
inline constexpr uint32_t kSafeExpiry = 10;
inline constexpr uint32_t kVersionsAfterRestore = 11;
inline constexpr uint32_t kDerivedWrappingKeys = 11;  // of all nodes, since any node decrypts
inline constexpr uint32_t kEventDetails = 11;         // metadata, and the address of the client
// A delete with an ETag tells a missing object from a changed one, and the mode of a retention
// changes only by a bypass.
inline constexpr uint32_t kStrictObjectChecks = 11;
inline constexpr uint32_t kNewestLevel = kFeatures.size() - 1;

// Why a node that knows levels up to `known` cannot serve a shard at `level`.
inline Status needs_level(uint32_t level, std::string_view name, uint32_t known) {
  return {Code::kUnsupported,
          "the shard uses feature level " + std::to_string(level) + " (" + std::string(name) +
              "), and this node serves levels up to " + std::to_string(known) + ": " +
              (level <= kNewestLevel ? "remove the setting cluster.features"
                                     : "run the release that the other nodes run, or a later one")};
}

}  // namespace drumlin::shard
