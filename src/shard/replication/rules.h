// The replication configuration of a bucket: which versions go to which remote. Pure.
// https://docs.aws.amazon.com/AmazonS3/latest/userguide/replication-add-config.html
#pragma once

#include <cstdint>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "shard/types.h"

namespace drumlin::shard {

// This item, followed by the name of a remote, asks to check all copies there. Its value is the id
// of the request, a space, and its time.
inline constexpr std::string_view kResyncItem = "resync:";

struct ReplicationRule {
  bool enabled = false;
  uint32_t priority = 0;  // the highest of the matching rules for a remote decides
  std::string prefix;
  Pairs tags;  // all must match, except for delete markers
  std::string arn;
  std::string remote;
  uint64_t target = 0;    // Remote::id
  bool markers = false;   // delete markers are copied
  bool deletes = false;   // permanent deletes of versions are repeated there
  bool existing = false;  // also versions from before the remote was a destination of the bucket
  std::string storage_class;
  std::string kms_key;       // for the copies of encrypted objects; empty: SSE-S3
  bool without_kms = false;  // versions with SSE-KMS are left out
  void fields(auto& a) {
    a(enabled, priority, prefix, tags, arn, remote, target, markers, deletes, existing);
    a(storage_class, kms_key);
    // A release that ignored it would send away what must stay.
    a.required(128, "without SSE-KMS", without_kms, kRulesWithoutKms);
  }
};

// Ascending by urgency.
enum class CopyStatus : uint8_t { kUncovered, kCompleted, kOtherTagsOrLock, kMissing, kFailed };

struct Replication {
  std::vector<ReplicationRule> rules;
  std::string document;  // as GetBucketReplication answers

  // For kReplicationItem.
  std::string encode() const;
  // No rules if the bucket has none. kCorrupt, kUnsupported.
  static Result<Replication> of(const BucketRecord& bucket);
  static Result<Replication> decode(std::string_view item);

  // Of the enabled rules of the remote that match, the one with the highest priority; or null.
  // Without `tags`, as for a delete marker, only the key must match.
  const ReplicationRule* deciding_rule(std::string_view remote, std::string_view key,
                                       const Pairs* tags = nullptr) const;
  // The rule by which the remote gets the version; null: it does not.
  const ReplicationRule* rule_for(std::string_view remote, std::string_view key,
                                  const ObjectRecord& version, bool marker) const;
  // The most urgent state at any destination.
  CopyStatus state_of(std::string_view key, const ObjectRecord& version, bool marker) const;
  void fields(auto& a) { a(rules, document); }
};

// The state at the remote of a rule that covers the version.
CopyStatus state_under(const ReplicationRule& rule, const ObjectRecord& version);
// The value of x-amz-replication-status; empty for kUncovered.
std::string_view status_text(CopyStatus state);

// Null: the version has none for that remote.
const CopyReceipt* receipt_for(const ObjectRecord& version, std::string_view remote);
// Sets the digests to those of the version.
void note_tags_and_lock(CopyReceipt& receipt, const ObjectRecord& version);

// For Scan::reason; never 0. `salt`: rises with a change of the remote, and of the sites' roles,
// because the other site may have acknowledged changes whose copies it left to a scan.
uint64_t scan_reason(const BucketRecord& bucket, std::string_view consumer, uint64_t salt);

}  // namespace drumlin::shard
