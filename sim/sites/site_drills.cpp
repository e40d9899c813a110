#include "sim/sites/site_drills.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "shard/types.h"
#include "sim/faults/body_damage.h"

namespace drumlin::sim {
namespace {

constexpr Duration kUntilHealed = 1h;
constexpr Duration kTierMoveTime = 12s;  // for a few objects; the drill asks nothing of their speed
constexpr size_t kRecognizedBytes = 32;
// A shard keeps a date that is ahead by less than LogTime::kTolerated.
constexpr Duration kKeptStepBack = 8s;
constexpr uint32_t kLargestFeedToFill = 65'536;

}  // namespace

void SiteDrills::run(SiteClient& client, SiteDrill drill) {
  pair_.verdict().evaluated("site_drill");
  if (drill == SiteDrill::kDeleteBucket) {
    activity_ = "deletes the replicated bucket";
    // Without the changes, no scan can tell which keys were deleted.
    if (remotes_ != nullptr && pair_.plan().gaps == 0) remotes_->delete_bucket(client);
    return;
  }
  if (drill == SiteDrill::kLoseCopies || drill == SiteDrill::kDamageTier) {
    if (remotes_ == nullptr) return;
    activity_ = drill == SiteDrill::kLoseCopies ? "resyncs" : "reads from the tier";
    drill == SiteDrill::kLoseCopies ? remotes_->lose_copies(client) : remotes_->damage_tier(client);
    return;
  }
  if (drill == SiteDrill::kRestore || drill == SiteDrill::kDescribe) {
    if (remotes_ == nullptr || !pair_.cluster(roles_.primary).serves_all_features()) return;
    activity_ = drill == SiteDrill::kRestore ? "restores a marker" : "replaces metadata";
    drill == SiteDrill::kRestore ? remotes_->restore_marker(client)
                                 : remotes_->replace_metadata(client);
    return;
  }
  if (!paired_) return;
  if (drill == SiteDrill::kRot) return damage_one_site(client);
  if (drill == SiteDrill::kCompare) return compare_values(client);
  if (drill == SiteDrill::kRemoveTier) return remove_tier(client);
  paired_ = false;
  pair_.cluster(0).expect_other_role();
  drill == SiteDrill::kFork ? detach_standby(client) : abandon_primary(client);
}

SiteClient::Answer SiteDrills::until_ok(SiteClient& client, uint32_t site, std::string_view method,
                                        const std::string& target, std::string_view body) {
  for (;; client.pause(500ms)) {
    SiteClient::Answer answer = client.ask(site, method, target, body);
    if (answer.ok()) return answer;
    activity_ = fmt::format("{} {} at site {} gets {} {}", method, target, site, answer.status,
                            answer.body);
  }
}

// All copies of one body at one site are damaged, so only the other site can supply it.
void SiteDrills::damage_one_site(SiteClient& client) {
  const std::string target = "/v1/s3/versioned/rot";
  std::string bytes(client.rng.log_uniform(kRecognizedBytes, 40'000), '\0');
  for (char& byte : bytes)
    byte = static_cast<char>(client.rng.next());
  until_ok(client, roles_.primary, "PUT", target, bytes);
  operator_.await_standby(client);
  client.pause(3s);
  // A site does not ask the other while a node that may have the body is away.
  const uint32_t site = pair_.plan().comeback != 0 && client.rng.chance(1, 2) ? 0 : 1;
  const size_t from = client.rng.below(bytes.size() - kRecognizedBytes + 1);
  Cluster& cluster = pair_.cluster(site);
  const auto lost_before = bodies_without_intact_files(cluster);
  if (damage_bodies_with(cluster, bytes.substr(from, kRecognizedBytes)) > 0)
    pair_.world().chaos().reached("sim.site_body_damaged");
  if (until_ok(client, site, "GET", target).body != bytes)
    pair_.verdict().safety("content", fmt::format("site {} serves a damaged body", site));
  // Damage to a pack also hits other objects, and the next drill may cut the link.
  activity_ = fmt::format("waits until site {} has replaced its damaged pack", site);
  while (cluster.registry().packing.changes != 0 &&
         !std::ranges::includes(lost_before, bodies_without_intact_files(cluster))) {
    client.pause(1s);
  }
}

// After a step back of the clocks a shard's date stands still, so two values of a key get the same.
// The standby has the first, and learns of the second only by a comparison. The clocks stay wrong.
void SiteDrills::compare_values(SiteClient& client) {
  const uint32_t feed_bytes = pair_.plan().feed_bytes;
  if (feed_bytes == 0 || feed_bytes > kLargestFeedToFill || pair_.largest_skew() != Duration(0))
    return;
  const uint32_t primary = roles_.primary;
  const std::string space = "/v1/kv/alike";
  // A write that fails may still take effect, so none is repeated.
  const auto put = [&](const std::string& key, const std::string& value) {
    return client.ask(primary, "PUT", space + "/" + key, value).ok();
  };
  const std::string first(shard::kMaxValueInRecord + 1, 'a');
  const std::string second(first.size(), 'b');
  activity_ = "writes two values with one date";
  until_ok(client, primary, "PUT", space + "?partitions=1");
  pair_.skew(primary, -kKeptStepBack);
  client.pause(2s);
  if (!put("key", first)) return;
  operator_.await_standby(client);
  pair_.strike(LinkFault::kDown, kUntilHealed);
  const bool is_replaced = put("key", second);
  // The feed has the bytes only of values that are in their records.
  const std::string filler(shard::kMaxValueInRecord, 'f');
  for (size_t filled = 0; filled <= feed_bytes; filled += filler.size()) {
    if (!put(std::to_string(filled), filler)) break;
  }
  for (int left = 10; left > 0; --left, client.pause(1s)) {
    if (client.ask(primary, "GET", "/v1/site").says(R"("feed_overflowed":true)")) break;
  }
  pair_.heal();
  activity_ = "waits for the comparison";
  operator_.await_standby(client);
  if (is_replaced && until_ok(client, other_site(primary), "GET", space + "/key").body != second)
    pair_.verdict().safety("equal", "after a comparison, the standby has a value's former bytes");
}

// The primary moves all bodies to another tier while the standby cannot follow.
void SiteDrills::remove_tier(SiteClient& client) {
  if (remotes_ == nullptr || pair_.plan().max_lag_ms != 0) return;
  const std::string tier = "/v1/remotes/COLD";
  const bool is_needed = remotes_->has_bodies_in_tier(other_site(roles_.primary));
  pair_.strike(LinkFault::kDown, kUntilHealed);
  activity_ = "moves to another tier";
  remotes_->move_to_another_tier(client);
  const Instant end = pair_.world().now() + kTierMoveTime;
  for (; pair_.world().now() < end; client.pause(3s)) {
    if (client.ask(roles_.primary, "DELETE", tier).ok() && is_needed)
      return pair_.verdict().safety("tier", "a tier is removed that the standby still needs");
  }
  pair_.heal();
  for (;; client.pause(3s)) {
    const SiteClient::Answer answer = client.insist(roles_.primary, "DELETE", tier);
    if (answer.ok() || answer.status == 404) return;
    activity_ = "the former tier cannot be removed: " + answer.body;
  }
}

void SiteDrills::detach_standby(SiteClient& client) {
  const uint32_t detached = other_site(roles_.primary);
  activity_ = "detaches the standby";
  while (!client.ask(detached, "PUT", "/v1/s3/plain/fork", "of the former standby").ok()) {
    client.ask(detached, "POST", "/v1/site/detach");
    client.pause(500ms);
  }
  // The primary may not have heard of it, and then waits for its standby.
  while (!client.ask(roles_.primary, "PUT", "/v1/s3/plain/fork", "of the primary").ok()) {
    client.ask(roles_.primary, "POST", "/v1/site/detach");
    client.pause(500ms);
  }
  activity_ = "empties the replicated bucket at the fork";
  if (remotes_ != nullptr) remotes_->judge_fork(client, detached);
}

// The new primary gives up the former one, which then returns.
void SiteDrills::abandon_primary(SiteClient& client) {
  const uint32_t former = roles_.primary;
  pair_.strike(LinkFault::kDown, kUntilHealed);
  activity_ = "promotes the standby";
  while (roles_.primary == former)
    operator_.change_roles(client, "promote");
  activity_ = "detaches the new primary";
  while (until_ok(client, roles_.primary, "GET", "/v1/site").says("fencing"))
    client.ask(roles_.primary, "POST", "/v1/site/detach");
  // The requests that are held back would fence it.
  client.pause(40s);
  pair_.strike(LinkFault::kReset, {});
  pair_.heal();
  until_ok(client, former, "GET", "/v1/site/lost");
  if (client.insist(former, "PUT", "/v1/s3/plain/late", "of the former primary").ok())
    pair_.verdict().safety("two_writers", "a fenced site has accepted a write");
}

}  // namespace drumlin::sim
