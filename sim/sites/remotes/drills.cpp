// RemoteWorkload: the drills at the end of a run.
#include <fmt/format.h>

#include <algorithm>
#include <iterator>
#include <utility>

#include "sim/sites/remotes/objects.h"
#include "sim/sites/remotes/workload.h"

namespace drumlin::sim {
namespace {

constexpr Duration kDeliveryTime = 5s;  // far more than a calm cluster takes

void erase_all_versions(SiteClient& client, uint32_t site) {
  for (;; client.pause(100ms)) {
    const auto versions =
        versions_in(client.insist(site, "GET", fmt::format("{}?versions", kMirrored)));
    if (versions.empty()) return;
    for (const XmlElement& version : versions) {
      const std::string target = target_of_version(version);
      if (client.ask(site, "DELETE", target, {}, {{kBypassHeader, "true"}}).status == 403)
        client.ask(site, "PUT", target + "&legal-hold", legal_hold_document(false));
    }
  }
}

}  // namespace

void RemoteWorkload::move_to_another_tier(SiteClient& client) {
  add_remote(client, "COLDER", "tier",
             R"("bucket":"tier","prefix":"colder","user":"u","secret":"s")");
  const std::string to_tier = xml_text("StorageClass", "COLDER");
  for (const char* const bucket : {kMirrored, "/v1/s3/cold", "/v1/s3/plain"}) {
    put_until_ok(client, roles_.primary, fmt::format("{}?lifecycle", bucket),
                 moving_rule(xml_element("Transition", to_tier) +
                             xml_element("NoncurrentVersionTransition", to_tier)));
  }
}

void RemoteWorkload::judge_fork(SiteClient& client, uint32_t site) {
  const std::string key = "of-the-fork";
  erase_all_versions(client, site);
  put_until_ok(client, site, fmt::format("{}/{}", kMirrored, key), remote_content(++writes_));
  client.runtime().sleep_for(kDeliveryTime).ignore();
  const auto has_event = [&](const RemoteServers::Broker& broker) {
    return std::ranges::any_of(broker.messages, [&](const std::string& message) {
      return message.find(key) != std::string::npos;
    });
  };
  if (has_event(servers_.kafka) || has_event(servers_.nats))
    pair_.verdict().safety("events", "a detached standby uses the brokers of its primary");
  if (servers_.s3.copies.contains(key))
    pair_.verdict().safety("replication", "a detached standby uses the primary's destination");
  judge_copies(client);
}

void RemoteWorkload::delete_bucket(SiteClient& client) {
  const std::string key = "last";
  const std::string target = fmt::format("{}/{}", kMirrored, key);
  // A repeated request could leave a second version, whose copy stays when it expires.
  if (!client.ask(roles_.primary, "PUT", target, remote_content(++writes_)).ok()) return;
  await_deliveries(client);
  servers_.strike(RemoteFault::kDown, kDeliveryTime);
  erase_all_versions(client, roles_.primary);
  for (;; client.pause(2s)) {
    const SiteClient::Answer answer = client.insist(roles_.primary, "DELETE", kMirrored);
    if (answer.ok() || answer.status == 404) break;
  }
  if (servers_.s3.copies.contains(key))
    pair_.verdict().safety("replication",
                           "the bucket is deleted, but an erased version has a copy");
}

// The second destination loses nothing, and must not be disturbed by the resync of the first.
void RemoteWorkload::lose_copies(SiteClient& client) {
  MockS3::Bucket& copies = servers_.s3.copies;
  for (auto each = copies.begin(); each != copies.end();) {
    const uint64_t one_in = client.rng.between(1, 4);
    std::erase_if(each->second, [&](const MockS3::Version& copy) {
      return used_keys_.contains(each->first) && !copy.etag.empty() && client.rng.chance(1, one_in);
    });
    each = each->second.empty() ? copies.erase(each) : std::next(each);
  }
  put_until_ok(client, roles_.primary, resync_target(), {});
  await_deliveries(client);
  judge_copies(client);
}

// The readers of the other site have ended, so only this client meets the damage.
void RemoteWorkload::damage_tier(SiteClient& client) {
  MockS3::Bucket& tier = servers_.s3.tier;
  MockS3::Bucket intact;
  for (auto each = tier.begin(); each != tier.end();) {
    std::string& bytes = each->second.back().bytes;
    const uint64_t harm = bytes.empty() ? 3 : client.rng.below(6);
    if (harm < 3) intact.insert(*each);
    if (harm == 0) ++bytes[client.rng.below(bytes.size())];
    if (harm == 1) bytes.resize(client.rng.below(bytes.size()));
    each = harm == 2 ? tier.erase(each) : std::next(each);
  }
  // False if the object cannot be read.
  const auto read = [&](uint32_t key) {
    const std::string target = fmt::format("/v1/s3/cold/k{}", key);
    const SiteClient::Answer got = client.ask(roles_.primary, "GET", target);
    pair_.verdict().evaluated("remotes");
    if (got.ok() && !is_whole(got.body))
      pair_.verdict().safety("tier", target + " has the bytes of a damaged tier");
    return got.is_definite();
  };
  client.expects_damage = true;
  for (uint32_t key = 0; key < 2 * kRemoteKeys; ++key) {
    if (!read(key)) pair_.world().chaos().reached("sim.tier_object_damaged");
  }
  client.pause(kDeliveryTime);
  // Those that the cluster has replaced meanwhile stay deleted.
  const std::set<std::string> needed = stored_names();
  for (auto& [name, versions] : intact) {
    if (needed.contains(name)) tier[name] = std::move(versions);
  }
  for (uint32_t key = 0; key < 2 * kRemoteKeys; ++key) {
    while (!read(key))
      client.pause(1s);
  }
  client.expects_damage = false;
}

}  // namespace drumlin::sim
