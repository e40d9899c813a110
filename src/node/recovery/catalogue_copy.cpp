#include "node/recovery/catalogue_copy.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "drives/labels.h"
#include "node/recovery/checked_file.h"
#include "replica/read_state.h"
#include "router/objects/own_key.h"
#include "router/router.h"
#include "router/site_gate.h"
#include "shard/placement.h"
#include "shard/recovery/own_key.h"

namespace drumlin::node {
namespace {

constexpr const char* kCataloguePath = "catalogue";
constexpr const char* kFormerKeyPath = "former-key";
constexpr std::string_view kCatalogueMagic = "DrCa";
constexpr Duration kMinCopyInterval = 400ms;
constexpr Duration kCopyTimeout = 10s;
constexpr Duration kOwnKeyTimeout = 500ms;      // the catalogue is not stored meanwhile
constexpr size_t kCopiedBytesPerMs = 16 << 10;  // to all nodes together

// The file has a line for each key, oldest first: it may be the last copy of any of them.
Status keep_former_key(BlockingDisk& disk, const std::string& key) {
  const Result<std::string> older = drives::read_small_file(disk, kFormerKeyPath);
  if (!older.ok() && !older.is(Code::kNotFound)) return older.status();
  const std::string lines = older.ok() ? *older : std::string();
  const std::string line = "cluster " + base64_encode(key) + "\n";
  // Written even if it is listed: an earlier attempt may have failed before its last sync.
  const bool listed = lines.find(line) != std::string::npos;
  return drives::write_small_file(disk, kFormerKeyPath, listed ? lines : lines + line);
}

// Salvage may have lost the key while this node was stopped, and a standby that is filled again
// gets that of its primary. If the cluster has another one now, the former stays in a file of its
// own. Returns the cluster's key.
Result<std::string> put_own_key_back(const CatalogueCopy::Parts& parts, const std::string& kept) {
  const Instant deadline = after(parts.runtime.clock(), kOwnKeyTimeout);
  DRUMLIN_ASSIGN(std::string key, router::offer_own_key(parts.router, kept, deadline));
  if (key == kept) return key;
  DRUMLIN_TRY(parts.runtime.offload(
      [&] { return keep_former_key(parts.runtime.disk().blocking(), kept); }));
  if (parts.router.site().known().record.follows()) {
    parts.observer.log.warn("catalogue",
                            "the primary's own key for encryption has replaced that of this "
                            "standby. The former key is kept",
                            {{"file", kFormerKeyPath}});
    return key;
  }
  parts.observer.log.error(
      "catalogue",
      "the cluster has lost its own key for encryption, and has made another: objects "
      "that were encrypted before cannot be read. The former key is kept",
      {{"file", kFormerKeyPath}});
  return key;
}

}  // namespace

CatalogueCopy::CatalogueCopy(const Parts& parts)
    : parts_(parts), reading_(parts.runtime.scheduler(), parts.runtime.clock()) {
  parts.nodes.serve<GetCatalogue>(std::bind_front(&CatalogueCopy::answer, this));
}

Duration CatalogueCopy::interval(size_t bytes) const {
  const size_t ms = bytes * parts_.config.members.size() / kCopiedBytesPerMs;
  return std::max<Duration>(kMinCopyInterval, std::chrono::milliseconds(ms));
}

void CatalogueCopy::load() {
  if (parts_.config.members.size() == 1) return;
  const auto bytes = read_checked_file(parts_.runtime, kCataloguePath, kCatalogueMagic);
  auto copy = bytes.ok() ? shard::decode_catalogue(*bytes) : bytes.status();
  if (copy.ok()) {
    copy_ = std::move(*copy);
    copy_bytes_ = bytes->size();
  } else if (!copy.is(Code::kNotFound)) {
    parts_.observer.log.warn("catalogue",
                             "the copy of the catalogue is unreadable, and is fetched again",
                             {{"why", copy.status().message()}});
  }
}

Result<std::string> CatalogueCopy::answer(const GetCatalogue& request) {
  const Mutex::Guard guard(reading_);
  replica::Group& group = *parts_.replicas.group(shard::kCatalogueShard);
  const raft::Raft& core = group.core();
  if (core.role() != raft::Role::kLeader || core.state_lost() ||
      group.applier().applied_term() != core.term()) {
    return Status(Code::kUnavailable, "this node does not lead shard 0");
  }
  const WallTime now = parts_.replicas.clocks()->now().time;
  if (offered_.index == group.applied().value()) {
    offered_.date = now;
  } else if (parts_.runtime.clock().now() >= offered_until_ ||
             offered_.term != core.term().value()) {
    std::string bytes;
    const auto read = [&](const kv::View& view,
                          const shard::Keys& keys) -> Result<shard::Catalogue> {
      DRUMLIN_ASSIGN(shard::Catalogue whole, shard::read_catalogue(view, keys));
      whole.date = now;
      bytes = shard::encode(whole);
      return shard::Catalogue{whole.term, whole.index, whole.date, whole.digest};
    };
    const uint64_t state = group.life().states_discarded();
    DRUMLIN_ASSIGN(shard::Catalogue head, replica::read_state(parts_.services, group, read));
    if (state != group.life().states_discarded())
      return Status(Code::kUnavailable, "the state was wrong");
    offered_ = std::move(head);
    offered_bytes_ = std::move(bytes);
    offered_until_ = after(parts_.runtime.clock(), interval(offered_bytes_.size()) / 2);
  }
  return request.digest == offered_.digest ? shard::encode(offered_) : offered_bytes_;
}

Status CatalogueCopy::fetch(NodeId from) {
  DRUMLIN_ASSIGN(const std::string bytes,
                 parts_.nodes.call(from, GetCatalogue{copy_ ? copy_->digest : 0},
                                   after(parts_.runtime.clock(), kCopyTimeout)));
  DRUMLIN_ASSIGN(shard::Catalogue next, shard::decode_catalogue(bytes));
  if (copy_ && copy_->digest == next.digest) {
    next.buckets = std::move(copy_->buckets);
    next.user_rows = std::move(copy_->user_rows);
  } else {
    copy_bytes_ = bytes.size();
    stored_ = false;
  }
  if (copy_) next.own_key = std::move(copy_->own_key);
  copy_ = std::move(next);
  return {};
}

// A key that the copy has is checked by run(). After a failure the next round tries again.
void CatalogueCopy::fetch_own_key() {
  if (!copy_->own_key.empty() ||
      std::ranges::count(copy_->buckets, shard::kOwnKeyBucket, &shard::BucketRecord::name) == 0) {
    return;
  }
  auto key = router::read_own_key(parts_.router, after(parts_.runtime.clock(), kOwnKeyTimeout));
  if (!key.ok() || !*key) return;
  copy_->own_key = std::move(**key);
  stored_ = false;
}

Status CatalogueCopy::store() {
  const std::string bytes = checked_file_of(kCatalogueMagic, shard::encode(*copy_));
  Status written = parts_.runtime.offload([&] {
    return drives::write_small_file(parts_.runtime.disk().blocking(), kCataloguePath, bytes);
  });
  stored_ = written.ok();
  if (stored_) parts_.runtime.probe("catalogue.copied");
  return written;
}

void CatalogueCopy::run(Cancellation& stop) {
  NodeId source;
  bool key_is_checked = !copy_ || copy_->own_key.empty();
  uint64_t fill = 0;
  while (parts_.runtime.sleep_for(interval(copy_bytes_), &stop).ok()) {
    // A standby answers no read until it is filled, so the check sees the new contents.
    const uint64_t present_fill = parts_.router.site().known().record.fill;
    if (std::exchange(fill, present_fill) != present_fill)
      key_is_checked = !copy_ || copy_->own_key.empty();
    if (!key_is_checked) {
      const auto key = put_own_key_back(parts_, copy_->own_key);
      key_is_checked = key.ok();
      if (key.ok() && std::exchange(copy_->own_key, *key) != *key) stored_ = false;
    }
    const placement::Registry& registry = parts_.registry.get();
    const placement::Nodes voters = registry.shards[shard::kCatalogueShard].voters;
    const size_t nodes = registry.nodes.size();
    if (nodes == 1 || (registry.version == 0 && nodes == voters.size())) continue;
    // The last source first, as leaders change rarely.
    std::vector<NodeId> sources(voters.begin(), voters.end());
    std::stable_partition(sources.begin(), sources.end(),
                          [&](NodeId node) { return node == source; });
    Status done(Code::kUnavailable);
    for (size_t i = 0; i < sources.size() && !done.ok() && !done.is(Code::kTooLarge); ++i) {
      source = sources[i];
      done = fetch(source);
    }
    if (!done.ok() && !done.is(Code::kTooLarge)) continue;
    if (done.ok()) fetch_own_key();
    if (done.ok() && !stored_) done = store();
    if (!done.ok() && why_outdated_.empty()) {
      parts_.observer.log.warn("catalogue",
                               "the copy of the catalogue cannot be brought up to date",
                               {{"why", done.message()}});
    }
    why_outdated_ = done.message();
  }
}

}  // namespace drumlin::node
