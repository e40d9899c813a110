#include "node/recovery/loss_report.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <map>
#include <set>

#include "base/text/text.h"
#include "base/text/utc.h"
#include "shard/buckets/namespaces.h"
#include "shard/placement.h"
#include "shard/recovery/own_key.h"

namespace drumlin::node {
namespace {

using placement::ShardRestart;

std::string bucket_title(const std::string& name) {
  if (!shard::is_namespace(name)) return "bucket " + name;
  return "namespace " + std::string(shard::namespace_of_bucket(name));
}

template <typename Names>
std::string bucket_titles(const Names& names) {
  std::vector<std::string> titles(names.size());
  std::ranges::transform(names, titles.begin(), bucket_title);
  return fmt::format("{}", fmt::join(titles, ", "));
}

// Keys are spread evenly, so the remaining partitions tell how much the lost ones had.
std::string lost_objects(const std::set<uint32_t>& empty, const Remains& remains) {
  if (empty.empty()) return {};
  std::map<std::pair<std::string, uint64_t>, uint64_t> objects;  // by name and incarnation
  for (const auto& contents : remains.shards) {
    if (!contents) continue;
    for (const auto& [name, row] : contents->rows)
      objects[{name, row.incarnation}] += row.usage.objects;
  }
  std::string out = fmt::format("  - ALL objects of {} without any copy left: {}\n",
                                with_noun(empty.size(), "shard"), fmt::join(empty, ", "));
  const auto shards = static_cast<uint32_t>(remains.shards.size());
  for (const shard::BucketRecord& bucket : remains.catalogue.buckets) {
    const auto lost = static_cast<uint64_t>(std::ranges::count_if(empty, [&](uint32_t number) {
      return shard::partition_in(bucket.name, number, shards) < bucket.partitions;
    }));
    if (lost == 0 || bucket.state == shard::BucketState::kRemoving) continue;
    if (bucket.name == shard::kOwnKeyBucket) continue;  // see lost_own_key()
    const uint64_t kept = objects[{bucket.name, bucket.incarnation}];
    const uint64_t others = bucket.partitions - lost;
    out += fmt::format("      {}: {} of {}, {}\n", bucket_title(bucket.name), lost,
                       with_noun(bucket.partitions, "partition"),
                       others == 0 ? "all its objects"
                                   : fmt::format("about {}; {} remain",
                                                 with_noun(kept * lost / others, "object"), kept));
  }
  return out;
}

// Without a copy of the catalogue it is not known whether the cluster had a key.
std::string lost_own_key(const std::set<uint32_t>& empty, const Remains& remains) {
  const auto shards = static_cast<uint32_t>(remains.shards.size());
  const bool had_one = std::ranges::count(remains.catalogue.buckets, shard::kOwnKeyBucket,
                                          &shard::BucketRecord::name) > 0;
  if (!remains.own_key.empty() || !empty.contains(shard::shard_of_own_key(shards)) ||
      (!had_one && remains.catalogue_date))
    return {};
  return fmt::format(
      "  - the cluster's own key{}, and so, in ALL shards, the objects that were encrypted without "
      "a key ring. Afterwards restart all nodes, and before any object is encrypted restore a "
      "bucket from a backup, which brings the key back\n",
      had_one ? "" : ", if it had one");
}

std::string lost_writes(const std::vector<ShardRestart>& restarts, const Remains& remains) {
  std::map<NodeId, std::vector<uint32_t>> by_host;
  std::set<std::string> buckets;
  size_t count = 0;
  for (const ShardRestart& restart : restarts) {
    if (restart.empty) continue;
    ++count;
    by_host[restart.host].push_back(restart.shard);
    for (const auto& [name, row] : remains.shards[restart.shard].value().rows) {
      if (row.state != shard::RowState::kTombstone) buckets.insert(name);
    }
  }
  if (count == 0) return {};
  std::string out = fmt::format(
      "  - in {}, the acknowledged writes that had not reached the remaining copy: those of the "
      "last moments, or more if its node was down or behind\n",
      with_noun(count, "shard"));
  for (const auto& [host, shards] : by_host) {
    WallTime oldest = WallTime::max();
    for (const uint32_t number : shards)
      oldest = std::min(oldest, remains.shards[number].value().date);
    out += fmt::format("      node {} has shard{} {}", host.value(), shards.size() == 1 ? "" : "s",
                       fmt::join(shards, ", "));
    out +=
        oldest == WallTime() ? "\n" : ", with all writes at least until " + rfc3339(oldest) + "\n";
  }
  if (!buckets.empty()) out += "      this concerns " + bucket_titles(buckets) + "\n";
  return out;
}

std::string valid_keys(const shard::Catalogue& catalogue) {
  std::string out;
  const auto users = catalogue.users();
  if (!users.ok()) return "      check all keys afterwards: " + users.status().message() + "\n";
  for (const shard::UserRecord& user : *users) {
    for (const shard::AccessKey& key : user.keys) {
      if (user.state == shard::UserState::kActive && key.state == shard::UserState::kActive)
        out += fmt::format("        {} of user {}\n", key.id, user.name);
    }
  }
  if (out.empty()) return out;
  return "      these keys will be valid, even if they were revoked later:\n" + out;
}

std::string lost_catalogue(const Remains& remains) {
  std::string out =
      remains.catalogue_date
          ? fmt::format("  - changes of buckets' settings, users, keys and policies after {}\n{}",
                        rfc3339(*remains.catalogue_date), valid_keys(remains.catalogue))
          : "  - ALL users, keys, policies and settings of buckets: no node has a copy of the "
            "catalogue\n";
  const shard::Differences& found = remains.differences;
  if (!found.created.empty()) {
    out += "      newer, and kept with their objects, but owned by root and without settings: " +
           bucket_titles(found.created) + "\n";
  }
  if (!found.reconfigured.empty()) {
    out += "      changed later, and kept with older settings and without lifecycle rules: " +
           bucket_titles(found.reconfigured) + "\n";
  }
  return out;
}

std::string lost_fragments(const placement::Nodes& remaining, const Remains& remains) {
  uint64_t bodies = 0;
  for (const uint64_t of_shard : unreadable_bodies(remaining, remains))
    bodies += of_shard;
  if (bodies == 0) return {};
  return fmt::format(
      "  - {} erasure-coded objects or parts, which have too few fragments on the remaining "
      "nodes (a pack of small objects counts as one). Keep the data drives of the lost nodes: "
      "`drumlin admin drive add --adopt` can make "
      "these readable again\n",
      bodies);
}

}  // namespace

std::vector<uint64_t> unreadable_bodies(const placement::Nodes& remaining, const Remains& remains) {
  std::vector<uint64_t> out;
  for (const auto& contents : remains.shards) {
    uint64_t& bodies = out.emplace_back();
    if (!contents) continue;
    for (const shard::StripeSet& set : contents->stripe_sets) {
      const auto lost = std::ranges::count_if(set.slots, [&](const shard::Slot& slot) {
        return !remaining.contains(NodeId(slot.holder.node));
      });
      if (lost > set.scheme.parity) bodies += set.bodies;
    }
  }
  return out;
}

std::string describe_restarts(const std::vector<ShardRestart>& restarts,
                              const placement::Nodes& remaining_nodes, const Remains& remains) {
  if (restarts.empty()) return lost_fragments(remaining_nodes, remains);
  std::set<uint32_t> empty;
  bool catalogue = false;
  for (const ShardRestart& restart : restarts) {
    if (restart.empty) empty.insert(restart.shard);
    catalogue = catalogue || restart.shard == shard::kCatalogueShard;
  }
  return lost_objects(empty, remains) + lost_own_key(empty, remains) +
         lost_writes(restarts, remains) + (catalogue ? lost_catalogue(remains) : "") +
         lost_fragments(remaining_nodes, remains) +
         "  - the part of any transaction that is among these writes; its other parts stay\n"
         "Until their copies are rebuilt, these shards survive no further failure.\n";
}

std::string describe_objects(const std::map<std::string, uint64_t>& by_bucket) {
  std::vector<std::string> buckets;
  for (const auto& [name, objects] : by_bucket)
    buckets.push_back(fmt::format("{} ({})", bucket_title(name), with_noun(objects, "object")));
  return buckets.empty() ? "no bucket" : fmt::format("{}", fmt::join(buckets, ", "));
}

std::string describe_contents(const shard::Contents& contents) {
  std::map<std::string, uint64_t> by_bucket;
  for (const auto& [name, row] : contents.rows) {
    if (row.state != shard::RowState::kTombstone) by_bucket[name] = row.usage.objects;
  }
  return describe_objects(by_bucket);
}

}  // namespace drumlin::node
