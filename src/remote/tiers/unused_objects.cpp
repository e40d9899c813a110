#include "remote/tiers/unused_objects.h"

#include <algorithm>
#include <charconv>
#include <map>
#include <set>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "runtime/fan_out.h"
#include "transfer/listing.h"

namespace drumlin::remote {
namespace {

constexpr size_t kUnusedAskedAtOnce = 16;
constexpr size_t kClusterIdDigits = 32;

using Candidates = std::map<uint32_t, shard::FindTierObjects>;  // by shard

// `rest`: the name after the folder, which the mover makes as "SHARD/BODY-RANDOM". Any other object
// is not the mover's, and is left alone.
bool add_candidate(const std::string& name, std::string_view rest, uint32_t shards,
                   Candidates& out) {
  const auto [number, file] = cut(rest, '/');
  uint32_t shard = UINT32_MAX;
  std::from_chars(number.data(), number.data() + number.size(), shard);
  const auto body = shard::parse_body_name(cut(file, '-').first);
  if (!body || std::to_string(shard) != number) return false;
  // A cluster with more shards may have had that folder.
  if (shard < shards) out[shard].each.push_back({name, *body});
  return true;
}

Result<std::set<std::string>> find_needed(Context& c, const Candidates& candidates) {
  const std::vector<std::pair<uint32_t, shard::FindTierObjects>> queries(candidates.begin(),
                                                                         candidates.end());
  std::set<std::string> out;
  const auto ask = [&](size_t i) -> Status {
    const auto& [shard, find] = queries[i];
    DRUMLIN_ASSIGN(const auto ours, c.read<shard::NamedTierObjects>(shard, find));
    out.insert(ours.names.begin(), ours.names.end());
    if (ours.names.size() >= find.each.size()) return {};
    DRUMLIN_ASSIGN(const auto theirs, c.other_site->find_tier_objects(shard, find));
    out.insert(theirs.names.begin(), theirs.names.end());
    return {};
  };
  DRUMLIN_TRY(first_failure(
      results_of(c.runtime, "unused objects", queries.size(), kUnusedAskedAtOnce, ask)));
  return out;
}

}  // namespace

Result<schema::UnusedObjects> list_unused_objects(Context& c, const std::string& tier,
                                                  std::string folder, const std::string& after) {
  DRUMLIN_TRY(c.router.require_level(shard::kFormerSites));
  DRUMLIN_TRY(c.directory.refresh());
  const EntryPtr entry = c.directory.find(tier);
  if (!entry || entry->record.kind != shard::Remote::Kind::kTier)
    return Status(Code::kNotFound, "there is no tier of that name");
  if (folder.ends_with('/')) folder.pop_back();
  folder = folder.empty() ? c.settings.cluster_id() : lower(folder);
  if (folder.size() != kClusterIdDigits ||
      folder.find_first_not_of("0123456789abcdef") != std::string::npos) {
    return Status(Code::kInvalidArgument,
                  "a folder is named by the id of a cluster: 32 hexadecimal digits");
  }
  const std::string prefix = entry->record.prefix + folder + "/";
  transfer::Request list = entry->server->request("GET", {}, {}, "list-type=2&encoding-type=url");
  transfer::add_parameter(list.query, "prefix", prefix);
  if (!after.empty()) transfer::add_parameter(list.query, "start-after", after);
  list.deadline = c.deadline();
  const auto answer = entry->server->client().send(list);
  if (!answer.ok())
    return Status(Code::kUnavailable, "the tier cannot be listed: " + answer.status().message());
  DRUMLIN_ASSIGN(transfer::ListingPage page, transfer::parse_listing(answer->body));

  schema::UnusedObjects out{entry->record.bucket, prefix, folder == c.settings.cluster_id(),
                            page.versions.size()};
  if (!page.continuation.empty() && !page.versions.empty()) out.next = page.versions.back().key;
  Candidates candidates;
  std::erase_if(page.versions, [&](const transfer::Version& each) {
    return !each.key.starts_with(prefix) ||
           !add_candidate(each.key, std::string_view(each.key).substr(prefix.size()),
                          c.router.shards().shards(), candidates);
  });
  DRUMLIN_ASSIGN(const std::set<std::string> needed, find_needed(c, candidates));
  for (const transfer::Version& each : page.versions) {
    if (!needed.contains(each.key)) out.objects.push_back({each.key, each.size, each.modified});
  }
  return out;
}

Result<std::string> find_unknown_object(Context& c, const std::string& tier) {
  constexpr int kMaxPages = 100;
  std::string after;
  for (int pages = 0; pages < kMaxPages; ++pages) {
    DRUMLIN_ASSIGN(const schema::UnusedObjects page, list_unused_objects(c, tier, {}, after));
    const EntryPtr entry = c.directory.find(tier);
    if (!entry) break;
    for (const schema::UnusedObject& each : page.objects) {
      // This cluster may have deleted it after the listing.
      const auto head = entry->server->client().send(entry->server->request("HEAD", each.key));
      if (head.ok()) return each.key;
      if (!head.is(Code::kNotFound)) return head.status();
    }
    if (page.next.empty()) break;
    after = page.next;
  }
  return std::string();
}

}  // namespace drumlin::remote
