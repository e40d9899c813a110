// Feature levels: which commands and fields all replicas of a shard can apply.
//
// A release knows the levels up to kNewestLevel. A shard's level is part of its replicated state
// and only rises, by the entry RaiseLevel, once the nodes of all replicas support the next level
// (replica/leader_duties.cpp). A command or field of a level is used only in shards that have
// reached that level. So different releases can run side by side, and their replicas hold the same
// bytes.
//
// To add a level, add a line and a constant here. Use the constant in the traits of new commands
// (command_traits.h) and as the level of their added fields (codec.h).
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>

#include "base/status.h"

namespace drumlin::shard {

// What each level adds, as shown to operators.
inline constexpr std::array<std::string_view, 33> kFeatures = {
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
    "changes of membership",
    "tenants, quotas and single sign-on",
    "roles, and imported keys, dates and version ids",
    "ranges, counters, queues and commits in one round",
    "body files and erasure coding",
    "a recoverable catalogue, and transactions dated by their commit",
    "keys with policies, and a larger table of users",
    "disabled groups",
    "appending to objects",
    "a second site",
    "remotes, bucket replication and tiers",
    "several nodes on a host",
    "members that are disks",
    "owners of remotes, and sites that remember their partners",
    "deleted objects that stay for their readers",
    "entries that do not wait for their bodies",
    "ages that do not follow a clock that jumps",
    "quick ranges of objects with many appends",
    "packs of small bodies",
    "tags of an authorised version, and receipts that outlast a restore",
    "stricter checks of locks, lifecycle rules, quotas and consumers",
};
inline constexpr uint32_t kFirstRelease = 0;
inline constexpr uint32_t kObjectTags = 2;
inline constexpr uint32_t kTransactions = 3;
inline constexpr uint32_t kConfiguration = 4;
inline constexpr uint32_t kAccessLists = 5;
inline constexpr uint32_t kUserPolicies = 6;
inline constexpr uint32_t kChangeFeeds = 7;
inline constexpr uint32_t kCapture = 8;
// Changes nothing that is replicated. It keeps earlier releases, which would overwrite such files,
// off the disk.
inline constexpr uint32_t kBodiesInLog = 9;
inline constexpr uint32_t kUniqueUploads = 10;
inline constexpr uint32_t kSafeExpiry = 10;
inline constexpr uint32_t kVersionsAfterRestore = 11;
inline constexpr uint32_t kDerivedWrappingKeys = 11;  // of all nodes, since any node decrypts
inline constexpr uint32_t kEventDetails = 11;         // metadata, and the address of the client
// A delete with an ETag tells a missing object from a changed one, and the mode of a retention
// changes only by a bypass.
inline constexpr uint32_t kStrictObjectChecks = 11;
inline constexpr uint32_t kMembership = 12;
inline constexpr uint32_t kTenants = 13;
inline constexpr uint32_t kImports = 14;  // of what other servers have stored
inline constexpr uint32_t kKeyPrimitives = 15;
// Changes nothing that is replicated. It keeps earlier releases, which would not find these bodies,
// off the disk.
inline constexpr uint32_t kBodyFiles = 16;
inline constexpr uint32_t kErasureCoding = 16;
inline constexpr uint32_t kCatalogueRecovery = 17;
inline constexpr uint32_t kCommitTimes = 17;
inline constexpr uint32_t kReplacementTimes = 17;
inline constexpr uint32_t kKeyDetails = 18;
inline constexpr uint32_t kUsersJournal = 18;  // and limits in bytes instead of records
inline constexpr uint32_t kGroupNames = 18;    // base/text/group_name.h
inline constexpr uint32_t kMetadataUsage = 18;
inline constexpr uint32_t kQuotasOfDeleted = 18;
inline constexpr uint32_t kDisabledGroups = 19;
inline constexpr uint32_t kAppends = 20;
inline constexpr uint32_t kSites = 21;
inline constexpr uint32_t kRemotes = 22;
inline constexpr uint32_t kHosts = 23;
inline constexpr uint32_t kNamedDisks = 24;   // in the registry, and in changes of members
inline constexpr uint32_t kFormerSites = 25;  // and owners of remotes
inline constexpr uint32_t kSiteRights = 25;   // revocations at a fenced site, and in its feed
inline constexpr uint32_t kSharedParts = 25;  // of appends: in tiers, and at a standby
// A bucket outlasts the deletes that it must repeat.
inline constexpr uint32_t kAwaitedDeletes = 25;
inline constexpr uint32_t kFloorByClock = 25;  // of versions, after a change of sites
inline constexpr uint32_t kEventOrigins = 25;  // and events that travel to a standby
inline constexpr uint32_t kRechecks = 25;      // of destinations, after unanswered requests
inline constexpr uint32_t kDoubts = 25;        // rows for the changes that no version shows
inline constexpr uint32_t kTierEtags = 25;
inline constexpr uint32_t kRemoteAbilities = 25;     // temporary keys, no tags, tiers with versions
inline constexpr uint32_t kStagedMoves = 25;         // to tiers, at a standby
inline constexpr uint32_t kJoinedCreations = 25;     // of buckets: the reply says who came second
inline constexpr uint32_t kFirstSettings = 25;       // of a bucket, in the command that creates it
inline constexpr uint32_t kCheckedDeletes = 25;      // of users, groups and policies
inline constexpr uint32_t kGroupIds = 25;            // that outlast a rename
inline constexpr uint32_t kNotices = 25;             // of tiers and replication, and removed tags
inline constexpr uint32_t kRulesWithoutKms = 25;     // of replication
inline constexpr uint32_t kPins = 26;                // replica/pins/messages.h
inline constexpr uint32_t kRenewedCreations = 26;    // of buckets, after a fail-back
inline constexpr uint32_t kReceipts = 27;            // replica/chunks/receipts.h
inline constexpr uint32_t kOutcomesOnDisk = 27;      // deduplication/outcomes.h
inline constexpr uint32_t kUncountedInternals = 27;  // namespaces, in an owner's limit of buckets
inline constexpr uint32_t kTimeBounds = 28;          // time/log_time.h
inline constexpr uint32_t kStepsOfOneEpoch = 28;     // Command::site_epoch
inline constexpr uint32_t kShortcuts = 29;           // large/types.h
inline constexpr uint32_t kQueryShards = 29;         // of nodes: replica/transport/query_shards.h
inline constexpr uint32_t kPacks = 30;               // packs/types.h
inline constexpr uint32_t kGuardedTags = 31;         // SetTags::version
inline constexpr uint32_t kRestoredSkips = 31;       // RestoredVersion::skipped_at
inline constexpr uint32_t kOutdatedCopies = 31;      // after an object's metadata was replaced
inline constexpr uint32_t kUniqueGroupIds = 32;      // Consumer::id
inline constexpr uint32_t kGapsAtBothSites = 32;     // Consumer::inherited_gap
inline constexpr uint32_t kGuardedSettings = 32;     // of SetQuota, PutPolicy and PutEntity
inline constexpr uint32_t kNamedDeletionSteps = 32;  // api/kv/delete_prefix.cpp
inline constexpr uint32_t kDatedMoves = 32;          // of values
inline constexpr uint32_t kLockedNulls = 32;         // no write replaces a locked "null" version
inline constexpr uint32_t kCountedVersions = 32;     // DeleteIf::place, SetLabel::place
inline constexpr uint32_t kCheckedAborts = 32;       // of uploads, against the epoch of the bucket
inline constexpr uint32_t kCalendarYears = 32;       // Retention::years
inline constexpr uint32_t kUnstoredLockRefusals = 32;  // under the id of a request
inline constexpr uint32_t kRestoredAges = 32;          // NewVersion::ages_from_now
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
