#include "membership/enrollment.h"

#include <fmt/format.h>
#include <algorithm>
#include "base/codec.h"
#include "placement/changes.h"

namespace drumlin::membership {

std::string Enrollment::encode() const {
  std::string bytes;
  Writer out(bytes);
  out.bytes(registry.encode());
  out.u8(joined ? 1 : 0);
  out.u8(resets_members ? 1 : 0);
  for (const std::string* text : {&secret, &access_key, &secret_key, &region})
    out.bytes(*text);
  if (!settings_id.empty() || !founders.empty()) out.bytes(settings_id);
  for (const NodeId founder : founders)
    out.u64(founder.value());
  return bytes;
}

Result<Enrollment> Enrollment::decode(std::string_view bytes) {
  Reader in(bytes);
  Enrollment out;
  DRUMLIN_ASSIGN(out.registry, placement::Registry::decode(in.bytes()));
  out.joined = in.u8() != 0;
  out.resets_members = in.u8() != 0;
  for (std::string* text : {&out.secret, &out.access_key, &out.secret_key, &out.region})
    *text = in.bytes();
  if (out.registry.names_disks && in.remaining() > 0) out.settings_id = in.bytes();
  while (in.ok() && in.remaining() > 0 && out.registry.names_disks)
    out.founders.insert(NodeId(in.u64()));
  if (!in.done()) return Status(Code::kCorrupt, "malformed enrollment");
  return out;
}

placement::ShardTable planned_table(const Config& config) {
  if (config.enrolled) return placement::ShardTable::decode(config.enrolled->founders).value();
  std::vector<NodeId> nodes;
  for (const Member& member : config.members)
    nodes.push_back(member.id);
  return placement::plan(std::move(nodes), config.shards, config.replication());
}

placement::NodeAddress address_of(const Member& member) {
  return {member.peer.host, member.peer.port, member.s3.port, member.api.port};
}

std::vector<Member> members_of(const placement::Registry& registry,
                               const std::vector<Member>& listed) {
  std::vector<Member> out;
  for (const auto& [id, node] : registry.nodes) {
    const auto& [host, peer, s3, api] = node.address;
    // cluster.nodes need not name these two ports, and then their addresses are unknown.
    out.push_back({id, {host, peer}, {s3 == 0 ? "" : host, s3}, {api == 0 ? "" : host, api}});
    // A list of one is only the node's own address, which it keeps up to date in the registry.
    const auto own = std::ranges::find(listed, id, &Member::id);
    if (listed.size() < 2 || own == listed.end()) continue;
    // If a later node has joined at a founder's listed address, only the registry can know better.
    const NodeId there = placement::node_at(registry, address_of(*own));
    if (there == NodeId() || std::ranges::count(listed, there, &Member::id) > 0) out.back() = *own;
  }
  return out;
}

Result<Config> enrolled_config(const Config& given, NodeId id, std::string founders,
                               std::string enrollment) {
  DRUMLIN_ASSIGN(const Enrollment stored, Enrollment::decode(enrollment));
  DRUMLIN_TRY(placement::ShardTable::decode(founders).status());
  const placement::Registry& registry = stored.registry;
  // The default id 1 says nothing about a node that got its id from the cluster, and neither does
  // that of a sole founder that has joined again.
  const bool unnamed =
      given.id == NodeId() || (stored.joined && given.members.size() <= 1 &&
                               (given.id == NodeId(1) || (!given.joins && !given.join.empty())));
  if (!unnamed && given.id != id) {
    return Status(Code::kFailedPrecondition, fmt::format("it belongs to node {}, this is node {}",
                                                         id.value(), given.id.value()));
  }
  if (!stored.joined && given.shards != registry.shards.size()) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("it was made with cluster.shards = {}", registry.shards.size()));
  }
  if (!registry.nodes.contains(id)) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("node {} was removed from its cluster. To add this machine again, "
                              "join with an empty data directory",
                              id.value()));
  }
  Config out = given;
  out.id = id;
  out.joins = false;
  out.shards = static_cast<uint32_t>(registry.shards.size());
  out.members = members_of(registry, given.members);
  if (out.cluster_secret.empty()) out.cluster_secret = stored.secret;
  if (out.access_key.empty()) {
    out.access_key = stored.access_key;
    out.secret_key = stored.secret_key;
  }
  if (out.access_key.empty()) {
    return Status(Code::kFailedPrecondition,
                  "it is a founder's: auth.access_key and auth.secret_key must be set");
  }
  if (stored.joined && out.region == Config().region) out.region = stored.region;
  out.enrolled = {registry.cluster_id, registry.last_id, std::move(founders),
                  std::move(enrollment)};
  return out;
}

}  // namespace drumlin::membership
