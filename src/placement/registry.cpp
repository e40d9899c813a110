#include "placement/registry.h"

#include <algorithm>
#include "base/codec.h"
#include "base/hash/digest.h"

namespace drumlin::placement {
namespace {

constexpr uint8_t kRegistryFormat = 1;
// With a CodingChoice at its end. Earlier releases, which could not read coded bodies, refuse it.
constexpr uint8_t kRegistryFormatWithCoding = 2;
// With the nodes' hosts after that. Earlier releases, which would ignore them, refuse it.
constexpr uint8_t kRegistryFormatWithHosts = 3;
// With the nodes' declined slots after that.
constexpr uint8_t kRegistryFormatWithSlots = 4;
// With the nodes' disks after that.
constexpr uint8_t kRegistryFormatWithDisks = 5;
// With `names_disks` and a PackingChoice after that.
constexpr uint8_t kRegistryFormatWithPacking = 6;
constexpr uint8_t kMoving = 1;
constexpr uint8_t kPinned = 2;
// From kRegistryFormatWithDisks on. All shards of a lost disk move at once, and must fit into the
// superblock.
constexpr uint8_t kVotersOfTarget = 4;
constexpr uint8_t kHoldersOfTarget = 8;

void put_nodes(Writer& out, const Nodes& nodes) {
  out.u8(static_cast<uint8_t>(nodes.size()));
  for (const NodeId node : nodes)
    out.u32(static_cast<uint32_t>(node.value()));
}

Nodes take_nodes(Reader& in) {
  Nodes out;
  for (size_t left = in.u8(); left > 0 && in.ok(); --left)
    out.emplace(in.u32());
  return out;
}

void put_node(Writer& out, const NodeRecord& node) {
  out.u8(static_cast<uint8_t>(node.state));
  out.bytes(node.address.host);
  out.u16(node.address.peer_port);
  out.u16(node.address.s3_port);
  out.u16(node.address.api_port);
  out.bytes(node.zone);
  out.u64(node.incarnation);
}

NodeRecord take_node(Reader& in) {
  NodeRecord out;
  out.state = static_cast<NodeRecord::State>(in.u8());
  out.address = {std::string(in.bytes()), in.u16(), in.u16(), in.u16()};
  out.zone = in.bytes();
  out.incarnation = in.u64();
  return out;
}

// A shard that does not move is where its target says.
void put_shard(Writer& out, const ShardRecord& shard, uint8_t format) {
  unsigned flags = (shard.moving ? kMoving : 0U) | (shard.pinned ? kPinned : 0U);
  if (shard.moving && format >= kRegistryFormatWithDisks) {
    if (shard.voters == shard.target.voters) flags |= kVotersOfTarget;
    if (shard.holders == shard.target.all()) flags |= kHoldersOfTarget;
  }
  out.u8(static_cast<uint8_t>(flags));
  put_nodes(out, shard.target.voters);
  put_nodes(out, shard.target.learners);
  if (!shard.moving) return;
  if ((flags & kVotersOfTarget) == 0) put_nodes(out, shard.voters);
  if ((flags & kHoldersOfTarget) == 0) put_nodes(out, shard.holders);
}

ShardRecord take_shard(Reader& in) {
  ShardRecord out;
  const uint8_t flags = in.u8();
  out.moving = (flags & kMoving) != 0;
  out.pinned = (flags & kPinned) != 0;
  out.target = {take_nodes(in), take_nodes(in)};
  out.voters = out.moving && (flags & kVotersOfTarget) == 0 ? take_nodes(in) : out.target.voters;
  out.holders = out.moving && (flags & kHoldersOfTarget) == 0 ? take_nodes(in) : out.target.all();
  return out;
}

// The lowest that can hold it.
uint8_t format_of(const Registry& registry) {
  if (registry.packing.changes != 0) return kRegistryFormatWithPacking;
  if (registry.names_disks) return kRegistryFormatWithDisks;
  const auto declines = [](const auto& each) { return each.second.declined_slots > 0; };
  if (std::ranges::any_of(registry.nodes, declines)) return kRegistryFormatWithSlots;
  if (registry.has_hosts()) return kRegistryFormatWithHosts;
  return registry.coding.changes == 0 ? kRegistryFormat : kRegistryFormatWithCoding;
}

bool is_consistent(const Registry& registry) {
  const auto valid_node = [&](const auto& each) {
    return each.first != NodeId() && each.first <= registry.last_id &&
           each.second.state <= NodeRecord::State::kDead &&
           each.second.declined_slots <= NodeRecord::kAllSlots &&
           each.second.disk.value() <= registry.version;
  };
  const auto valid_shard = [&](const ShardRecord& shard) {
    const Nodes all = shard.target.all();
    return !shard.target.voters.empty() && !shard.voters.empty() &&
           all.size() == shard.target.voters.size() + shard.target.learners.size() &&
           std::ranges::includes(shard.holders, all) &&
           std::ranges::includes(shard.holders, shard.voters) &&
           std::ranges::all_of(shard.holders,
                               [&](NodeId id) { return registry.nodes.contains(id); });
  };
  const coding::Scheme scheme = registry.coding.scheme;
  const bool valid_scheme = scheme == coding::Scheme() || (scheme.sound() && scheme.parity > 0);
  const auto last_balance =
      registry.names_disks ? Registry::Balance::kFixed : Registry::Balance::kOff;
  return valid_scheme && registry.factor > 0 && registry.balance <= last_balance &&
         !registry.shards.empty() && std::ranges::all_of(registry.nodes, valid_node) &&
         std::ranges::all_of(registry.shards, valid_shard);
}

}  // namespace

std::string_view name_of(NodeRecord::State state) {
  constexpr std::array<std::string_view, 4> kNames = {"joining", "active", "draining", "dead"};
  return kNames.at(static_cast<size_t>(state));
}

Nodes Replicas::all() const {
  Nodes out = voters;
  out.insert(learners.begin(), learners.end());
  return out;
}

void ShardRecord::retarget(Replicas next) {
  holders.merge(next.all());
  target = std::move(next);
  moving = true;
}

Registry Registry::of_founders(std::map<NodeId, NodeRecord> founders, const ShardTable& table) {
  Registry out;
  out.last_id = founders.rbegin()->first;
  out.nodes = std::move(founders);
  for (const std::vector<NodeId>& replicas : table.replicas) {
    const Nodes voters(replicas.begin(), replicas.end());
    out.shards.push_back({{voters, {}}, voters, voters});
  }
  return out;
}

Nodes Registry::active() const {
  Nodes out;
  for (const auto& [id, node] : nodes) {
    if (node.state == NodeRecord::State::kActive) out.insert(id);
  }
  return out;
}

bool Registry::needs_level_of_hosts() const {
  return format_of(*this) >= kRegistryFormatWithHosts;
}

bool Registry::has_hosts() const {
  return std::ranges::any_of(nodes, [](const auto& each) { return !each.second.host.empty(); });
}

Nodes Registry::one_per_host(const Nodes& among) const {
  Nodes out;
  std::set<std::string_view> seen;
  for (const NodeId id : among) {
    const std::string& host = nodes.at(id).host;
    if (host.empty() || seen.insert(host).second) out.insert(id);
  }
  return out;
}

size_t Registry::copies() const {
  Nodes counted = active();
  for (const auto& [id, node] : nodes) {
    if (node.state == NodeRecord::State::kDead) counted.insert(id);
  }
  size_t out = one_per_host(counted).size();
  // Shard 0 may have more voters than the cluster has copies.
  for (size_t shard = shards.size() > 1 ? 1 : 0; shard < shards.size(); ++shard) {
    // The target has more voters while a disk is replaced.
    out = std::max({out, shards[shard].voters.size(), shards[shard].target.voters.size()});
  }
  return std::min<size_t>(out, factor);
}

size_t Registry::catalogue_copies() const {
  std::map<std::string, size_t> zones;
  for (const NodeId id : one_per_host(active()))
    ++zones[nodes.at(id).zone];
  // With fewer than three zones no placement survives the loss of each.
  const size_t max_in_zone = zones.size() < 3 ? kCatalogueVoters : kCatalogueVoters / 2;
  size_t possible = 0;
  for (const auto& [zone, count] : zones)
    possible += std::min(count, max_in_zone);
  return factor > 1 && possible >= kCatalogueVoters ? kCatalogueVoters : copies();
}

size_t Registry::copies_of(uint32_t shard) const {
  return shard == 0 ? std::max(copies(), shards[0].target.all().size()) : copies();
}

size_t Registry::shards_held_by(NodeId node) const {
  return static_cast<size_t>(std::ranges::count_if(
      shards, [node](const ShardRecord& shard) { return shard.holders.contains(node); }));
}

ShardTable Registry::voters() const {
  ShardTable out;
  for (const ShardRecord& shard : shards)
    out.replicas.emplace_back(shard.voters.begin(), shard.voters.end());
  return out;
}

std::string Registry::encode() const {
  std::string bytes;
  Writer out(bytes);
  const uint8_t format = format_of(*this);
  out.u8(format);
  out.u64(version);
  out.raw(as_view(cluster_id));
  out.u32(static_cast<uint32_t>(last_id.value()));
  out.u32(factor);
  out.u8(static_cast<uint8_t>(balance));
  out.u32(backlog.moves);
  out.u64(backlog.bytes);
  out.u64(backlog.seconds);
  out.u32(static_cast<uint32_t>(nodes.size()));
  for (const auto& [id, node] : nodes) {
    out.u32(static_cast<uint32_t>(id.value()));
    put_node(out, node);
  }
  out.u32(static_cast<uint32_t>(shards.size()));
  for (const ShardRecord& shard : shards)
    put_shard(out, shard, format);
  out.u32(static_cast<uint32_t>(tokens.size()));
  for (const auto& [id, token] : tokens) {
    out.u64(id);
    out.i64(unix_nanos(token.expires));
    out.u32(static_cast<uint32_t>(token.used_by.value()));
  }
  if (format < kRegistryFormatWithCoding) return bytes;
  out.u64(coding.changes);
  out.u8(coding.scheme.data);
  out.u8(coding.scheme.parity);
  out.u64(coding.hurried);
  if (format < kRegistryFormatWithHosts) return bytes;
  for (const auto& [id, node] : nodes)
    out.bytes(node.host);
  if (format < kRegistryFormatWithSlots) return bytes;
  for (const auto& [id, node] : nodes)
    out.u8(node.declined_slots);
  if (format < kRegistryFormatWithDisks) return bytes;
  for (const auto& [id, node] : nodes) {
    out.u64(node.disk.value());
    out.u32(node.boot_range);
  }
  if (format < kRegistryFormatWithPacking) return bytes;
  out.u8(names_disks ? 1 : 0);
  out.u64(packing.changes);
  out.u8(packing.on ? 1 : 0);
  out.u64(packing.hurries);
  out.u64(packing.rewrites);
  out.u8(packing.waste_percent);
  return bytes;
}

Result<Registry> Registry::decode(std::string_view bytes) {
  Reader in(bytes);
  const uint8_t format = in.u8();
  if (in.ok() && (format < kRegistryFormat || format > kRegistryFormatWithPacking))
    return Status(Code::kUnsupported, "the registry has format " + std::to_string(format));
  Registry out;
  out.version = in.u64();
  std::ranges::copy(in.raw(out.cluster_id.size()), out.cluster_id.begin());
  out.last_id = NodeId(in.u32());
  out.factor = in.u32();
  out.balance = static_cast<Balance>(in.u8());
  out.backlog = {in.u32(), in.u64(), in.u64()};
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const NodeId id(in.u32());
    out.nodes[id] = take_node(in);
  }
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left)
    out.shards.push_back(take_shard(in));
  for (uint32_t left = in.u32(); left > 0 && in.ok(); --left) {
    const uint64_t id = in.u64();
    out.tokens[id] = {WallTime(Duration(in.i64())), NodeId(in.u32())};
  }
  if (format >= kRegistryFormatWithCoding) out.coding = {in.u64(), {in.u8(), in.u8()}, in.u64()};
  for (auto& [id, node] : out.nodes) {
    if (format >= kRegistryFormatWithHosts) node.host = in.bytes();
  }
  for (auto& [id, node] : out.nodes) {
    if (format >= kRegistryFormatWithSlots) node.declined_slots = in.u8();
  }
  out.names_disks = format >= kRegistryFormatWithDisks;
  for (auto& [id, node] : out.nodes) {
    if (!out.names_disks) break;
    node.disk = DiskId(in.u64());
    node.boot_range = in.u32();
  }
  if (format >= kRegistryFormatWithPacking) {
    out.names_disks = in.u8() != 0;
    out.packing = {in.u64(), in.u8() != 0, in.u64(), in.u64(), in.u8()};
  }
  if (!in.done() || format != format_of(out) || !is_consistent(out))
    return Status(Code::kCorrupt, "malformed registry");
  return out;
}

}  // namespace drumlin::placement
