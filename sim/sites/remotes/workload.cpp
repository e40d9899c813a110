#include "sim/sites/remotes/workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "base/hash/digest.h"
#include "base/search.h"
#include "shard/consumers/types.h"
#include "shard/read_value.h"
#include "sim/sites/remotes/objects.h"
#include "sim/sites/remotes/tier_rows.h"
#include "transfer/attributes.h"
#include "xml/element.h"

namespace drumlin::sim {
namespace {

constexpr Duration kNextKeyTime = 2s;
constexpr Duration kDoubtTime = 15s;  // for which nodes remember a deleted version, at least
constexpr std::array kOperatedRemotes = {"COLD", "far", "kafka", "nats"};
constexpr std::string_view kUncopiedPrefix = "private";

// They copy the same as one rule for all keys, except those with kUncopiedPrefix. The rule for "k0"
// must win by its priority: the one for "k" copies no deletes.
std::string filtered_rules() {
  const auto rule = [](int priority, std::string_view prefix, bool enabled, bool deletes) {
    const auto state = [](std::string_view name, bool on) {
      return xml_element(name, xml_text("Status", on ? "Enabled" : "Disabled"));
    };
    return xml_element(
        "Rule", xml_text("Status", enabled ? "Enabled" : "Disabled") +
                    xml_text("Priority", std::to_string(priority)) +
                    xml_element("Filter", xml_text("Prefix", prefix)) +
                    state("DeleteMarkerReplication", deletes) +
                    state("DeleteReplication", deletes) + state("ExistingObjectReplication", true) +
                    xml_element("Destination", xml_text("Bucket", "arn:aws:s3:::far")));
  };
  return rule(2, "k", true, false) + rule(3, "k0", true, true) + rule(1, "k00", true, false) +
         rule(4, "o", true, true) + rule(5, "last", true, true) + rule(6, "", false, false);
}

// Its legal hold and retention, as MockS3 has them.
MockS3::Lock lock_shown_by(const SiteClient::Answer& object) {
  return {object.header(transfer::kLegalHold) == "ON", object.header(transfer::kLockDate)};
}

// A former primary may have copied a lock that the promotion has lost. The copy keeps it.
bool is_lock_of_copy(const MockS3::Lock& copy, const MockS3::Lock& own, bool was_promoted) {
  if (!was_promoted) return copy == own;
  return (copy.holds || !own.holds) && copy.until >= own.until;
}

}  // namespace

RemoteWorkload::RemoteWorkload(SitePair& pair, const SiteRoles& roles)
    : pair_(pair),
      roles_(roles),
      servers_(pair.world()),
      has_two_destinations_(pair.world().stream("destinations").chance(1, 3)),
      has_locks_(pair.world().stream("replicated locks").chance(1, 3)),
      has_filters_(pair.world().stream("replication filters").chance(1, 3)),
      has_operator_(pair.world().stream("operator of remotes").chance(1, 3)) {
  servers_.on_tier_delete = std::bind_front(&RemoteWorkload::judge_delete, this);
  servers_.on_change = std::bind_front(&Cluster::log_event, &pair.cluster(0));
}

void RemoteWorkload::add_remote(SiteClient& client, std::string_view name, std::string_view kind,
                                std::string_view more) const {
  const std::string_view scheme = kind == "tier" || kind == "bucket" ? "http" : kind;
  put_until_ok(
      client, roles_.primary, fmt::format("/v1/remotes/{}", name),
      fmt::format(R"({{"kind":"{}","urls":["{}://{}"],{}}})", kind, scheme, servers_.host(), more));
}

void RemoteWorkload::prepare(SiteClient& client) {
  const auto configure = [&](const std::string& target, const std::string& body) {
    put_until_ok(client, 0, target, body);
  };
  add_remote(client, "COLD", "tier", R"("bucket":"tier","user":"u","secret":"s")");
  add_remote(client, "far", "bucket", R"("bucket":"copies","user":"u","secret":"s")");
  add_remote(client, "kafka", "kafka", R"("topic":"events")");
  add_remote(client, "nats", "nats", R"("topic":"events")");
  const std::string mirrored = kMirrored;
  for (const std::string& bucket : {mirrored, std::string("/v1/s3/cold")})
    client.insist(0, "PUT", bucket);
  const auto on = [](std::string_view name) {
    return xml_element(name, xml_text("Status", "Enabled"));
  };
  configure(mirrored + "?versioning", on("VersioningConfiguration"));
  const auto rule = [&](const std::string& remote, const std::string& options) {
    return xml_element(
        "Rule", xml_text("Status", "Enabled") + options + on("ExistingObjectReplication") +
                    xml_element("Destination", xml_text("Bucket", "arn:aws:s3:::" + remote)));
  };
  if (has_locks_) {
    configure(mirrored + "?object-lock",
              xml_element("ObjectLockConfiguration", xml_text("ObjectLockEnabled", "Enabled")));
  }
  std::string rules = has_filters_ ? filtered_rules() : rule("far", on("DeleteReplication"));
  if (has_two_destinations_) {
    add_remote(client, "farther", "bucket", R"("bucket":"distant","user":"u","secret":"s")");
    rules += rule("farther", "");
  }
  configure(mirrored + "?replication", xml_element("ReplicationConfiguration", rules));
  std::string queues;
  for (const std::string broker : {"kafka", "nats"}) {
    queues += xml_element("QueueConfiguration", xml_text("Queue", "arn:aws:sqs:::" + broker) +
                                                    xml_text("Event", "s3:ObjectCreated:*"));
  }
  configure(mirrored + "?notification", xml_element("NotificationConfiguration", queues));
  const std::string to_tier = xml_text("StorageClass", "COLD");
  configure(
      mirrored + "?lifecycle",
      moving_rule(xml_element("NoncurrentVersionTransition", to_tier) +
                  xml_element("NoncurrentVersionExpiration", xml_text("NoncurrentDays", "1"))));
  for (const char* const bucket : {"/v1/s3/cold", "/v1/s3/plain"})
    configure(fmt::format("{}?lifecycle", bucket), moving_rule(xml_element("Transition", to_tier)));
}

// Keys fall out of use one by one, because a later write would hide a wrong copy.
std::string RemoteWorkload::key_in_use(Rng& rng) const {
  const auto first = static_cast<uint64_t>(pair_.world().now().time_since_epoch() / kNextKeyTime);
  return fmt::format("k{:04}", first + rng.below(kRemoteKeys));
}

void RemoteWorkload::put(SiteClient& client, const std::string& bucket, const std::string& key) {
  const std::string bytes = remote_content(++writes_);
  http::Headers headers;
  if (client.rng.chance(1, 3)) headers.append(kSha256Header, base64_encode(as_view(sha256(bytes))));
  if (has_locks_ && bucket == kMirrored && client.rng.chance(1, 8))
    headers.append(transfer::kLegalHold, "ON");
  const auto answer = client.ask(roles_.primary, "PUT", bucket + "/" + key, bytes, headers);
  if (answer.ok() && headers.has(kSha256Header)) checksums_[bytes] = headers.get(kSha256Header);
  if (answer.ok() && bucket == kMirrored && !key.starts_with(kUncopiedPrefix))
    acknowledged_[answer.header("x-amz-version-id")] = {key, bytes};
}

// Often twice, so that a copy that has a hold or a retention must follow its release or shortening.
void RemoteWorkload::change_lock(SiteClient& client, const std::string& version) const {
  const bool is_hold = client.rng.chance(1, 2);
  const auto set = [&](bool strict) {
    const std::string until = fmt::format("{}-01-01T00:00:00Z", strict ? 2101 : 2100);
    const std::string retention = xml_element(
        "Retention", xml_text("Mode", "GOVERNANCE") + xml_text("RetainUntilDate", until));
    client.ask(roles_.primary, "PUT", version + (is_hold ? "&legal-hold" : "&retention"),
               is_hold ? legal_hold_document(strict) : retention, {{kBypassHeader, "true"}});
  };
  set(/*strict=*/true);
  if (client.rng.chance(1, 3)) return;
  client.pause(2s);
  set(/*strict=*/false);
}

// None of these commands may cost a copy, an event or a body.
void RemoteWorkload::operate(SiteClient& client) const {
  const std::string remote = fmt::format("/v1/remotes/{}", client.rng.pick(kOperatedRemotes));
  const uint64_t kind = client.rng.below(4);
  if (kind == 0) client.ask(roles_.primary, "PUT", resync_target());
  if (kind == 1) client.ask(roles_.primary, "POST", remote + "/check");
  if (kind < 2) return;
  client.ask(roles_.primary, "POST", remote + "/pause");
  client.pause(2s);
  client.ask(roles_.primary, "POST", remote + "/resume");
}

void RemoteWorkload::change(SiteClient& client) {
  const uint32_t site = roles_.primary;
  if (has_operator_ && client.rng.chance(1, 20)) return operate(client);
  if (has_filters_ && client.rng.chance(1, 15))
    return put(client, kMirrored, fmt::format("{}{}", kUncopiedPrefix, client.rng.below(2)));
  // No later event names such a key, so after a gap only a scan finds it.
  if (pair_.plan().gaps != 0 && client.rng.chance(1, 4))
    return put(client, kMirrored, fmt::format("once{}", writes_));
  const bool is_cold = client.rng.chance(1, 3);
  const std::string bucket = is_cold ? "/v1/s3/cold" : kMirrored;
  const std::string key =
      is_cold ? fmt::format("k{}", client.rng.below(2 * kRemoteKeys)) : key_in_use(client.rng);
  if (!is_cold) used_keys_.insert(key);
  const std::string target = bucket + "/" + key;
  const uint64_t kind = client.rng.below(10);
  if (kind < (is_cold ? 4 : 5)) return put(client, bucket, key);
  if (kind == 5) {
    client.ask(site, "DELETE", target);
  } else if (kind == 6) {
    const auto head = client.ask(site, "HEAD", target);
    if (!head.ok() || head.header("Content-Length").size() > 4) return;
    client.ask(site, "PUT", target, remote_content(++writes_),
               {{"x-amz-write-offset-bytes", head.header("Content-Length")}});
  } else if (is_cold) {
    client.ask(site, "POST", target + "?restore",
               "<RestoreRequest><Days>1</Days></RestoreRequest>");
  } else if (const auto listing = client.ask(site, "GET", bucket + "?versions&prefix=" + key);
             listing.ok() && !versions_in(listing).empty()) {
    const std::vector<XmlElement> versions = versions_in(listing);
    const XmlElement& version =
        client.rng.chance(1, 2) ? versions.front() : client.rng.pick(versions);
    if (has_locks_ && client.rng.chance(1, 2))
      return change_lock(client, target_of_version(version));
    if (kind == 7) {
      client.ask(site, "PUT", target_of_version(version) + "&tagging",
                 fmt::format("<Tagging><TagSet><Tag><Key>n</Key><Value>{}</Value></Tag></TagSet>"
                             "</Tagging>",
                             ++writes_));
      return;
    }
    deleted_.insert(version.get("VersionId"));
    client.ask(site, "DELETE", target_of_version(version), {},
               has_locks_ ? http::Headers{{kBypassHeader, "true"}} : http::Headers());
    judge_parts();  // an older version may now be their only owner
  }
}

void RemoteWorkload::read(SiteClient& client, uint32_t site) {
  const std::string target =
      client.rng.chance(1, 2) ? fmt::format("{}/{}", kMirrored, key_in_use(client.rng))
                              : fmt::format("/v1/s3/cold/k{}", client.rng.below(2 * kRemoteKeys));
  const auto answer = client.ask(site, "GET", target);
  if (!answer.ok()) return;
  pair_.verdict().evaluated("remotes");
  if (!is_whole(answer.body)) pair_.verdict().safety("tier", target + " has other bytes");
  if (answer.header("x-amz-replication-status") == "COMPLETED" && !was_copied(answer.body))
    pair_.verdict().safety("replication", target + " is COMPLETED, but was never copied");
}

bool RemoteWorkload::was_copied(const std::string& bytes) const {
  return servers_.s3.ever_copied.contains(bytes) &&
         (!has_two_destinations_ || servers_.distant.ever_copied.contains(bytes));
}

void RemoteWorkload::judge_parts() const {
  pair_.each_shard(roles_.primary, [this](const kv::View& view, const shard::Keys& keys) {
    pair_.verdict().evaluated("remotes");
    const std::string left = part_left_behind(view, keys);
    if (!left.empty()) pair_.verdict().safety("tier", left);
  });
}

// The node has just read that the object is retired.
void RemoteWorkload::judge_delete(const Endpoint& from, const std::string& name) {
  pair_.verdict().evaluated("remotes");
  pair_.each_replica_at(from.host, [&](const kv::View& view, const shard::Keys& keys) {
    each_relocation(view, keys, [&](const shard::Relocation& row) {
      if (row.stored && row.stored->name == name)
        pair_.verdict().safety("tier",
                               fmt::format("{} is deleted, which {} needs", name, row.owner));
    });
  });
}

bool RemoteWorkload::awaits_recheck() const {
  bool out = false;
  const auto look = [&](const kv::View& view, const shard::Keys& keys) {
    const auto rows = view.cursor(keys.consumers(0), keys.consumers(UINT64_MAX));
    for (; rows->valid(); rows->next()) {
      const auto all = decode_value<shard::ConsumerList>(rows->value(), "consumers").value();
      for (const shard::Consumer& each : all.each)
        out = out || !each.scan.rechecks.empty();
      const uint64_t incarnation =
          Reader(rows->key().substr(shard::Keys::kPrefixBytes + 1)).u64_be();
      const std::string doubts = keys.doubts(incarnation, "far");
      out = out || view.cursor(doubts, shard::Keys::after_prefix(doubts))->valid();
    }
  };
  pair_.each_shard(roles_.primary, look);
  return out;
}

void RemoteWorkload::await_deliveries(SiteClient& client) const {
  const auto is_done = [](const boost::json::value& each) {
    const boost::json::object& remote = each.as_object();
    const boost::json::value* const senders = remote.if_contains("buckets");
    return senders == nullptr || (remote.at("backlog") == 0 && remote.at("state") == "ok" &&
                                  std::ranges::none_of(senders->as_array(), [](const auto& it) {
                                    return it.at("scanning") == true;
                                  }));
  };
  // A scan that a gap has asked for begins with the next delivery.
  for (int in_a_row = 0; in_a_row < 2; client.runtime().sleep_for(1500ms).ignore()) {
    const boost::json::object all = client.insist(roles_.primary, "GET", "/v1/remotes").json();
    const bool done = !awaits_recheck() && all.at("complete") == true &&
                      std::ranges::all_of(all.at("remotes").as_array(), is_done);
    in_a_row = done ? in_a_row + 1 : 0;
  }
}

// The limit of decision 103: only a former primary had the version, and has deleted it so long
// before its fail-back that neither its feed nor its doubts name it.
bool RemoteWorkload::may_be_forgotten(const MockS3::Version& copy) const {
  return copy.written + kDoubtTime <= last_incomplete_report_;
}

void RemoteWorkload::judge_copies(SiteClient& client) {
  const auto wrong = [&](const XmlElement& version, std::string_view what) {
    pair_.verdict().safety("replication", fmt::format("{} {}", target_of_version(version), what));
  };
  for (const std::string& key : used_keys_) {
    const auto listing =
        client.insist(roles_.primary, "GET", fmt::format("{}?versions&prefix={}", kMirrored, key));
    const auto found = servers_.s3.copies.find(key);
    const auto copies =
        found == servers_.s3.copies.end() ? MockS3::Bucket::mapped_type() : found->second;
    auto copy = copies.rbegin();
    const std::vector<XmlElement> versions = versions_in(listing);
    if (versions.empty() && copy != copies.rend() && may_be_forgotten(*copy)) continue;
    pair_.verdict().evaluated("remotes");
    const bool is_deleted = versions.empty() || versions.front().name == "DeleteMarker";
    if (is_deleted && copy != copies.rend() && !copy->etag.empty())
      pair_.verdict().safety("replication", key + " is deleted, but its copy is not");
    for (const XmlElement& version : versions) {
      if (version.name != "Version") continue;
      const auto got = client.insist(roles_.primary, "GET", target_of_version(version));
      const auto tags =
          client.insist(roles_.primary, "GET", target_of_version(version) + "&tagging");
      if (!got.ok() || !tags.ok()) continue;  // it has expired
      if (got.header("x-amz-replication-status") != "COMPLETED")
        return wrong(version, "is not COMPLETED");
      const std::string wanted_tags = transfer::parse_tagging(tags.body).value();
      const bool is_current = &version == &versions.front();
      if (is_current && (copy == copies.rend() || copy->bytes != got.body))
        return wrong(version, "is not the current version at the destination");
      // A second copy, whose answer was lost, keeps the tags and the lock that it came with.
      copy = std::find_if(copy, copies.rend(), [&](const MockS3::Version& each) {
        return each.bytes == got.body && each.tags == wanted_tags &&
               is_lock_of_copy(each.lock, lock_shown_by(got), was_promoted_);
      });
      if (copy == copies.rend())
        return wrong(version, "has no copy with its tags and its lock in its place");
      const auto checksum = checksums_.find(got.body);
      if (checksum != checksums_.end() && copy->sha256 != checksum->second)
        return wrong(version, "has a copy without its checksum");
    }
  }
  for (const auto& [key, copies] : servers_.s3.copies) {
    if (key.starts_with(kUncopiedPrefix))
      pair_.verdict().safety("replication", key + " was copied, although no rule matches it");
  }
  for (const auto& [id, write] : acknowledged_) {
    if (!was_promoted_ && !deleted_.contains(id) && !was_copied(write.bytes))
      pair_.verdict().safety("replication",
                             fmt::format("{} of {} was never copied", id, write.key));
  }
}

void RemoteWorkload::judge_events(std::string_view name,
                                  const RemoteServers::Broker& broker) const {
  if (!broker.complaint.empty()) pair_.verdict().safety("events", broker.complaint);
  std::set<std::string> seen;
  std::map<std::string, std::string> last;  // sequencer, by key
  for (const std::string& message : broker.messages) {
    const boost::json::value object =
        boost::json::parse(message).at_pointer("/Records/0/s3/object");
    const auto text = [&](std::string_view field) {
      return std::string(object.at(field).as_string());
    };
    if (!seen.insert(text("versionId")).second) continue;
    pair_.verdict().evaluated("remotes");
    // After a gap, a message that was late can be the first of its change.
    if (std::exchange(last[text("key")], text("sequencer")) > text("sequencer") &&
        pair_.plan().gaps == 0)
      pair_.verdict().safety("events", fmt::format("{} has {} out of order", name, text("key")));
  }
  for (const auto& [id, write] : acknowledged_) {
    if (!seen.contains(id) && pair_.plan().gaps == 0)
      pair_.verdict().safety("events", fmt::format("{} lacks {} of {}", name, id, write.key));
  }
}

void RemoteWorkload::judge(SiteClient& client) {
  // A resume may have failed, or been lost with its site.
  for (const char* const name : kOperatedRemotes) {
    const std::string resume = fmt::format("/v1/remotes/{}/resume", name);
    while (has_operator_ && !client.insist(roles_.primary, "POST", resume).ok())
      client.pause(300ms);
  }
  await_deliveries(client);
  judge_copies(client);
  judge_parts();
  if (was_promoted_) return;
  judge_events("Kafka", servers_.kafka);
  judge_events("NATS", servers_.nats);
}

bool RemoteWorkload::has_bodies_in_tier(uint32_t site) const {
  bool out = false;
  pair_.each_shard(site, [&](const kv::View& view, const shard::Keys& keys) {
    each_relocation(view, keys, [&](const shard::Relocation& row) { out = out || row.stored; });
  });
  return out;
}

std::set<std::string> RemoteWorkload::stored_names() const {
  std::set<std::string> out;
  for (uint32_t site = 0; site < pair_.sites(); ++site) {
    pair_.each_shard(site, [&](const kv::View& view, const shard::Keys& keys) {
      each_relocation(view, keys, [&](const shard::Relocation& row) {
        if (row.stored) out.insert(row.stored->name);
      });
    });
  }
  return out;
}

std::string RemoteWorkload::untidy() {
  std::string why;
  std::set<std::string> named;
  const MockS3::Bucket& tier = servers_.s3.tier;
  const auto look = [&](const kv::View& view, const shard::Keys& keys) {
    each_relocation(view, keys, [&](const shard::Relocation& row) {
      if (row.step != shard::MoveStep::kNone) why = row.owner + " is still to be moved";
      if (!row.stored) return;
      named.insert(row.stored->name);
      const auto object = tier.find(row.stored->name);
      if (object == tier.end() || object->second.back().bytes.size() != row.body.size)
        why = "the tier lacks " + row.owner;
    });
  };
  for (uint32_t site = 0; site < pair_.sites(); ++site) {
    if (!pair_.each_shard(site, look)) return "a shard has no replica with all entries";
  }
  for (const auto& [name, versions] : tier) {
    // Its sender has given up on such a request, and has deleted the object with another one.
    const bool is_late_marker =
        servers_.late_tier_deletes.contains(name) &&
        std::ranges::all_of(versions, [](const auto& each) { return each.etag.empty(); });
    if (why.empty() && !named.contains(name) && !MockS3::is_of_trial(name) && !is_late_marker)
      why = "the tier has an object that nothing names: " + name;
  }
  return why.empty() && servers_.s3.has_uploads(kTierBucket) ? "the tier has an unfinished upload"
                                                             : why;
}

}  // namespace drumlin::sim
