#include "sim/oracle/packs/packed_objects.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "shard/large/body_owners.h"
#include "shard/packs/rows.h"
#include "shard/placement.h"
#include "shard/read_value.h"

namespace drumlin::sim {

std::string PackedObjects::new_name() {
  for (;;) {
    const std::string key = fmt::format("packed-{:05}", next_key_++);
    if (shard::shard_of(bucket_, key, partitions_, cluster_.shards()) == shard_)
      return bucket_ + "/" + key;
  }
}

void PackedObjects::change_packing(DrillClient& client, const std::string& query) {
  for (;; client.pause()) {
    const ApiClient::Answer answer = client.ask_api("POST", "/v1/packing?" + query);
    if (answer.status == 200) return;
    steps_.activity = fmt::format("asks for packing with {}: {}", query, answer.body);
  }
}

void PackedObjects::store(DrillClient& client, uint32_t packs) {
  change_packing(client, "mode=off");
  steps_.activity = "stores small objects";
  if (partitions_ == 0) choose_shard(client);
  add(client, packs);
}

void PackedObjects::choose_shard(DrillClient& client) {
  client.create_bucket(bucket_);
  partitions_ = boost::json::parse(client.get_api("/v1/buckets?prefix=" + bucket_))
                    .at("buckets")
                    .at(0)
                    .at("partitions")
                    .to_number<uint32_t>();
  const auto partition = static_cast<uint32_t>(client.api.rng.below(partitions_));
  shard_ = shard::shard_of_partition(bucket_, partition, cluster_.shards());
}

void PackedObjects::add(DrillClient& client, uint32_t packs) {
  constexpr uint64_t kMaxBodiesOfPack = 8;
  constexpr uint64_t kMaxBytes = 6000;
  // Large enough that packs are coded, and that bodies span chunks.
  const uint64_t max_size = std::max<uint64_t>(
      plan_.pack_from_bytes,
      std::min<uint64_t>({plan_.inline_bytes, 2UL * plan_.chunk_bytes, kMaxBytes}));
  const uint64_t min_size = std::max<uint64_t>(plan_.pack_from_bytes, max_size / 2);
  for (uint64_t left = packs * std::min<uint64_t>(plan_.pack_bodies, kMaxBodiesOfPack); left > 0;
       --left) {
    const std::string name = new_name();
    objects_[name] = client.random_bytes(client.api.rng.between(min_size, max_size));
    client.put(name, objects_[name]);
  }
}

bool PackedObjects::await_requests(DrillClient& client) {
  const bool has_small_drives = std::ranges::any_of(plan_.setups, &NodeSetup::drive_kib);
  for (bool is_busy = true; is_busy;) {
    client.pause();
    const std::string status = client.get_api("/v1/packing");
    steps_.activity = "waits for packs: " + status;
    const boost::json::value fields = boost::json::parse(status);
    const boost::json::value* const problem = fields.as_object().if_contains("problem");
    if (has_small_drives && problem != nullptr && problem->as_string().ends_with(" full"))
      return false;
    is_busy = fields.at("busy_shards") != 0 || fields.at("uncounted_shards") != 0;
  }
  return true;
}

bool PackedObjects::pack(DrillClient& client) {
  change_packing(client, "mode=on&now");
  if (!await_requests(client)) return false;
  std::set<std::string> packed;
  for (auto& [pack, names] : members(client))
    packed.merge(names);
  for (const auto& [name, value] : objects_)
    steps_.require(packed.contains(name), name + " is not packed, although no shard is busy");
  return true;
}

void PackedObjects::remove_all(DrillClient& client) {
  steps_.activity = "deletes the small objects";
  while (!objects_.empty())
    remove(client, objects_.begin()->first);
}

void PackedObjects::remove(DrillClient& client, const std::string& name) {
  while (!client.ask_s3("DELETE", name).ok())
    client.pause();
  objects_.erase(std::string(name));  // `name` may be the key that is erased
}

std::map<uint64_t, std::set<std::string>> PackedObjects::members(DrillClient& client) {
  const shard::Keys keys(shard_, 1);
  const std::string prefix = keys.all();
  auto rows = cluster_.newest_rows(GroupId(shard_), prefix);
  for (; rows == nullptr; rows = cluster_.newest_rows(GroupId(shard_), prefix))
    client.pause();
  std::set<shard::BodyName> packs;
  DRUMLIN_CHECK_OK(shard::each_row<shard::PackUse>(*rows, keys.packs(shard::Keys::PackRow::kUse),
                                                   [&](Reader key, const shard::PackUse&) {
                                                     packs.insert({key.u64_be(), /*large=*/true});
                                                     return Status();
                                                   }));
  std::map<uint64_t, std::set<std::string>> out;
  for (const shard::BodyOwners owners = shard::owners_of(*rows, keys, packs).value();
       const auto& [pack, name] : owners)
    out[pack.index].insert(name);
  return out;
}

}  // namespace drumlin::sim
