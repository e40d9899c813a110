#include "shard/replication/rules.h"

#include <algorithm>
#include <set>

#include "base/format/archive.h"
#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/consumers/types.h"

namespace drumlin::shard {
namespace {

bool is_replica_header(const Pairs::value_type& header) {
  return header.first == kReplicationStatusHeader;
}

// The second byte of a seal is its encryption::Kind, in a room that this one does not know.
bool uses_kms(const ObjectAttributes& attributes) {
  constexpr char kNamedKey = 2;
  return attributes.seal.size() > 1 && attributes.seal[1] == kNamedKey;
}

}  // namespace

bool is_replica(const ObjectAttributes& attributes) {
  return std::ranges::any_of(attributes.headers, is_replica_header);
}

void forget_replica(ObjectAttributes& attributes) {
  std::erase_if(attributes.headers, is_replica_header);
}

// Disabled rules declare their consumers too, so that enabling one copies what it has missed.
std::string Replication::encode() const {
  std::set<std::string> remotes;
  for (const ReplicationRule& rule : rules)
    remotes.insert(rule.remote);
  return join({remotes.begin(), remotes.end()}, " ") + "\n" + encode_value(*this);
}

Result<Replication> Replication::decode(std::string_view item) {
  if (item.empty()) return Replication();
  return decode_value<Replication>(cut(item, '\n').second, "replication rules");
}

Result<Replication> Replication::of(const BucketRecord& bucket) {
  return decode(bucket.setting(kReplicationItem));
}

const ReplicationRule* Replication::deciding_rule(std::string_view remote, std::string_view key,
                                                  const Pairs* tags) const {
  const auto has_tag = [&](const auto& tag) { return tags == nullptr || contains(*tags, tag); };
  const ReplicationRule* best = nullptr;
  for (const ReplicationRule& rule : rules) {
    const bool matches = rule.enabled && rule.remote == remote && key.starts_with(rule.prefix) &&
                         std::ranges::all_of(rule.tags, has_tag);
    if (matches && (best == nullptr || rule.priority > best->priority)) best = &rule;
  }
  return best;
}

const ReplicationRule* Replication::rule_for(std::string_view remote, std::string_view key,
                                             const ObjectRecord& version, bool marker) const {
  const CopyReceipt* const receipt = receipt_for(version, remote);
  if (is_replica(version.attributes) || (receipt != nullptr && receipt->skipped)) return nullptr;
  const ReplicationRule* const best =
      deciding_rule(remote, key, marker ? nullptr : &version.attributes.tags);
  if (best == nullptr || (marker && !best->markers)) return nullptr;
  if (best->without_kms && uses_kms(version.attributes)) return nullptr;
  return receipt != nullptr || best->existing ? best : nullptr;
}

CopyStatus Replication::state_of(std::string_view key, const ObjectRecord& version,
                                 bool marker) const {
  std::set<std::string_view> seen;
  CopyStatus out = CopyStatus::kUncovered;
  for (const ReplicationRule& each : rules) {
    if (!seen.insert(each.remote).second) continue;
    if (const ReplicationRule* const rule = rule_for(each.remote, key, version, marker))
      out = std::max(out, state_under(*rule, version));
  }
  return out;
}

CopyStatus state_under(const ReplicationRule& rule, const ObjectRecord& version) {
  const CopyReceipt* const receipt = receipt_for(version, rule.remote);
  if (receipt == nullptr || receipt->target != rule.target) return CopyStatus::kMissing;
  if (receipt->failed) return CopyStatus::kFailed;
  if (receipt->ids.empty() || receipt->buried) return CopyStatus::kMissing;
  CopyReceipt now;
  note_tags_and_lock(now, version);
  return now.tags == receipt->tags && now.lock == receipt->lock ? CopyStatus::kCompleted
                                                                : CopyStatus::kOtherTagsOrLock;
}

std::string_view status_text(CopyStatus state) {
  if (state == CopyStatus::kUncovered) return {};
  if (state == CopyStatus::kCompleted) return "COMPLETED";
  return state == CopyStatus::kFailed ? "FAILED" : "PENDING";
}

const CopyReceipt* receipt_for(const ObjectRecord& version, std::string_view remote) {
  const auto found = std::ranges::find(version.receipts, remote, &CopyReceipt::remote);
  return found == version.receipts.end() ? nullptr : &*found;
}

void note_tags_and_lock(CopyReceipt& receipt, const ObjectRecord& version) {
  const ObjectAttributes& attributes = version.attributes;
  std::string tags;
  Encoder of_tags(tags);
  of_tags(attributes.tags);
  receipt.tags = crc32c(tags);
  std::string lock;
  Encoder of_lock(lock);
  of_lock(attributes.lock.mode, attributes.lock.until, attributes.lock.hold);
  receipt.lock = crc32c(lock);
}

uint64_t scan_reason(const BucketRecord& bucket, std::string_view consumer, uint64_t salt) {
  const std::string resync = std::string(kResyncItem).append(cut(consumer, ':').second);
  return xxh3(bucket.setting(kReplicationItem), xxh3(bucket.setting(resync), salt)) | 1U;
}

}  // namespace drumlin::shard
