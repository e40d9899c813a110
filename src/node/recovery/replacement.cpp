#include "node/recovery/replacement.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "base/codec.h"
#include "raft/quorum.h"
#include "replica/transport/wire.h"

namespace drumlin::node {
namespace {

constexpr Duration kReplacementTimeout = 5s;
constexpr Duration kReplacementRetryDelay = 200ms;

std::vector<uint64_t> values_of(const std::vector<NodeId>& nodes) {
  std::vector<uint64_t> out;
  for (const NodeId node : nodes)
    out.push_back(node.value());
  return out;
}

// Decodes the result of encode_bounds_of(). False: it is malformed.
bool merge_bounds(std::string_view answer, LostDiskBounds& lost_disk, bool& replaces) {
  Reader in(answer);
  const bool knows = in.u8() != 0;
  const uint64_t boot = in.u64();
  std::map<GroupId, Term> terms;
  const uint32_t groups = in.u32();
  for (uint32_t i = 0; i < groups && in.ok(); ++i) {
    const GroupId group(in.u64());
    terms[group] = Term(in.u64());
  }
  if (!in.done()) return false;
  replaces = replaces || knows;
  lost_disk.boot = std::max(lost_disk.boot, boot);
  for (const auto& [group, term] : terms)
    lost_disk.terms[group] = std::max(lost_disk.terms[group], term);
  return true;
}

Status malformed(NodeId from) {
  return {Code::kCorrupt, "malformed answer of node " + from.to_string()};
}

}  // namespace

// What one node knows about the disks in question and the shards.
struct Replacement::View {
  struct Disk {
    uint64_t known = 0;  // incarnation of the disk that it knows; 0: none
    bool heard = false;
    std::vector<uint64_t> retired;
  };
  bool has_listened = false;
  std::map<NodeId, Disk> disks;
  std::set<uint32_t> whole;  // shards of which it has a complete replica
  std::set<uint32_t> led;

  std::string encode() const {
    std::string bytes;
    Writer out(bytes);
    out.u8(has_listened ? 1 : 0);
    out.u32(static_cast<uint32_t>(disks.size()));
    for (const auto& [node, disk] : disks) {
      out.u64(node.value());
      out.u64(disk.known);
      out.u8(disk.heard ? 1 : 0);
      out.u32(static_cast<uint32_t>(disk.retired.size()));
      for (const uint64_t incarnation : disk.retired)
        out.u64(incarnation);
    }
    for (const auto* shards : {&whole, &led}) {
      out.u32(static_cast<uint32_t>(shards->size()));
      for (const uint32_t shard : *shards)
        out.u32(shard);
    }
    return bytes;
  }
  static std::optional<View> decode(std::string_view bytes) {
    Reader in(bytes);
    View out;
    out.has_listened = in.u8() != 0;
    const uint32_t disks = in.u32();
    for (uint32_t i = 0; i < disks && in.ok(); ++i) {
      Disk& disk = out.disks[NodeId(in.u64())];
      disk.known = in.u64();
      disk.heard = in.u8() != 0;
      const uint32_t retired = in.u32();
      for (uint32_t j = 0; j < retired && in.ok(); ++j)
        disk.retired.push_back(in.u64());
    }
    for (auto* shards : {&out.whole, &out.led}) {
      const uint32_t count = in.u32();
      for (uint32_t i = 0; i < count && in.ok(); ++i)
        shards->insert(in.u32());
    }
    if (!in.done()) return std::nullopt;
    return out;
  }
};

Replacement::View Replacement::view(const std::vector<NodeId>& nodes) const {
  View out;
  out.has_listened = peer_disks_.has_listened();
  for (const NodeId node : nodes) {
    View::Disk& disk = out.disks[node];
    const auto seen = peer_disks_.seen().find(node);
    if (seen != peer_disks_.seen().end()) {
      disk.known = seen->second.incarnation;
      disk.heard = peer_disks_.hears(node, disk.known);
    }
    for (const wal::Retired& retired : peer_disks_.retired(node))
      disk.retired.push_back(retired.incarnation);
  }
  for (const replica::ShardStatus& shard : replicas_.status()) {
    // A fresh disk has lost nothing, but has no data either.
    if (peer_disks_.admitted() && shard.loss.empty()) out.whole.insert(shard.shard);
    if (shard.role == raft::Role::kLeader) out.led.insert(shard.shard);
  }
  return out;
}

Result<std::string> Replacement::ask(rpc::Peer& peer, uint8_t kind, std::string payload) {
  DRUMLIN_ASSIGN(const Blob answer,
                 peer.call(kind, std::move(payload), after(runtime_.clock(), kReplacementTimeout)));
  return std::string(answer.view());
}

Result<std::map<NodeId, Replacement::View>> Replacement::ask_others(
    const std::vector<NodeId>& nodes) {
  std::string request;
  Writer out(request);
  for (const NodeId node : nodes)
    out.u64(node.value());
  std::map<NodeId, View> views{{config_.id, view(nodes)}};
  for (rpc::Peer* const peer : peers_.all()) {
    if (std::find(nodes.begin(), nodes.end(), peer->node()) != nodes.end()) continue;
    const auto answer = ask(*peer, replica::kViewDisks, request);
    if (!answer.ok()) {
      std::vector<uint64_t> all = values_of(nodes);
      all.push_back(peer->node().value());
      return Status(
          Code::kUnavailable,
          fmt::format("node {} does not answer, and all others must agree that a disk is lost: "
                      "start it and ask again. If its disk is lost too, replace both at once: "
                      "drumlin admin replace {} ({})",
                      peer->node().value(), fmt::join(all, " "), answer.status().message()));
    }
    auto theirs = View::decode(*answer);
    if (!theirs) return malformed(peer->node());
    views.emplace(peer->node(), std::move(*theirs));
  }
  return views;
}

// Acknowledged writes are on a majority of each shard's disks. If the lost disks include a
// majority, they may have had the only copies, unless there is a leader, which has all writes.
// Returns the number of such shards.
size_t Replacement::count(const std::vector<NodeId>& nodes, const std::map<NodeId, View>& views,
                          Replaced& out) const {
  size_t in_doubt = 0;
  for (size_t shard = 0; shard < registry_.table().shards(); ++shard) {
    const auto& voters = registry_.table().replicas[shard];
    const auto lost = [&](NodeId voter) {
      return std::find(nodes.begin(), nodes.end(), voter) != nodes.end();
    };
    if (std::none_of(voters.begin(), voters.end(), lost)) continue;
    const auto number = static_cast<uint32_t>(shard);
    size_t whole = 0;
    size_t whole_voters = 0;  // a learner may lack acknowledged writes, and cannot elect a leader
    bool led = false;
    for (const auto& [node, view] : views) {
      whole += view.whole.contains(number) ? 1 : 0;
      if (view.whole.contains(number) && std::ranges::count(voters, node) != 0) ++whole_voters;
      led = led || view.led.contains(number);
    }
    ++out.shards;
    out.one_copy += whole == 1 ? 1 : 0;
    out.no_copy += whole == 0 ? 1 : 0;
    const size_t lacking = voters.size() - whole_voters;
    in_doubt += !led && lacking >= raft::majority_of(voters.size()) ? 1 : 0;
  }
  return in_doubt;
}

// Fills `out` with what the loss of the nodes costs, and returns the restarts that it needs.
Result<ShardRecovery::Plan> Replacement::weigh(const std::vector<NodeId>& nodes,
                                               const std::map<NodeId, View>& views,
                                               bool accept_loss, Replaced& out) {
  const size_t in_doubt = count(nodes, views, out);
  auto plan = recovery_.plan({nodes.begin(), nodes.end()});
  if (plan.is(Code::kUnsupported) && out.no_copy == 0) plan = ShardRecovery::Plan();
  if (plan.is(Code::kUnsupported))
    return Status(Code::kFailedPrecondition,
                  "some shards have no copy left, and " + plan.status().message());
  DRUMLIN_TRY(plan.status());
  // Shards with a copy can also wait for the new disks, which vote with it. Founders that never
  // changed do so, as they need no shard 0 to return, and so does one of two voters unless the
  // operator insists, or a new disk would have to join, which takes a leader of shard 0.
  const bool disks_can_return = !plan->restarts_catalogue() ||
                                placement::can_return_without_leader(registry_.get(), plan->lost);
  const bool waits_for_disks =
      (registry_.get().version == 0 || (in_doubt == 0 && !accept_loss && disks_can_return)) &&
      std::ranges::none_of(plan->restarts, &placement::ShardRestart::empty);
  if (!plan->restarts.empty() && (in_doubt > 0 || !waits_for_disks)) {
    DRUMLIN_ASSIGN(out.loss, recovery_.cost_of(*plan, !waits_for_disks));
  } else if (in_doubt > 0) {
    out.loss = fmt::format(
        "  - in {} shards with too few whole copies, the acknowledged writes that only these disks "
        "had\n",
        in_doubt);
  }
  if (waits_for_disks) plan->restarts.clear();
  // Coded bodies can be lost although every shard keeps its majority.
  if (out.loss.empty() && registry_.get().coding.changes != 0 && !plan->remaining.empty()) {
    DRUMLIN_ASSIGN(out.loss, recovery_.cost_of(*plan));
  }
  out.restarted = plan->restarts.size();
  return plan;
}

Status Replacement::retire(const std::map<NodeId, std::vector<uint64_t>>& lost) {
  for (const auto& [node, disks] : lost) {
    std::string order;
    Writer writer(order);
    writer.u64(node.value());
    for (const uint64_t disk : disks)
      writer.u64(disk);
    for (rpc::Peer* const peer : peers_.all()) {
      if (!lost.contains(peer->node()))
        DRUMLIN_TRY(ask(*peer, replica::kRetireDisk, order).status());
    }
    DRUMLIN_TRY(peer_disks_.retire(node, disks));
  }
  return {};
}

Result<Replaced> Replacement::replace(const std::vector<NodeId>& nodes, bool accept_loss,
                                      bool dry_run) {
  if (nodes.empty()) return Status(Code::kInvalidArgument, "no node was named");
  for (const NodeId node : nodes) {
    if (node == config_.id) {
      return Status(Code::kInvalidArgument,
                    fmt::format("this is node {} itself, and it has a disk: ask another node",
                                config_.id.value()));
    }
    if (!peer_disks_.is_member(node))
      return Status(Code::kInvalidArgument, "this cluster has no node " + node.to_string());
  }
  DRUMLIN_ASSIGN(const auto views, ask_others(nodes));
  // Disks that only some nodes have retired are left from an interrupted attempt.
  std::map<NodeId, std::vector<uint64_t>> lost;
  for (const NodeId node : nodes) {
    std::set<uint64_t> known;
    std::set<uint64_t> retired;
    for (const auto& [who, view] : views) {
      const View::Disk& disk = view.disks.at(node);
      if (disk.known != 0) known.insert(disk.known);
      retired.insert(disk.retired.begin(), disk.retired.end());
    }
    const bool unfinished = std::any_of(known.begin(), known.end(),
                                        [&](uint64_t disk) { return retired.contains(disk); });
    for (const auto& [who, view] : views) {
      const View::Disk& disk = view.disks.at(node);
      if (!disk.heard || (unfinished && !retired.contains(disk.known))) continue;
      if (!unfinished && !retired.empty()) {
        return Status(Code::kFailedPrecondition,
                      fmt::format("node {} runs on a new disk already: node {} hears it. Only if "
                                  "that one is lost, too, stop the node, and ask again ten seconds "
                                  "later",
                                  node.value(), who.value()));
      }
      return Status(Code::kFailedPrecondition,
                    fmt::format("node {} still runs on its disk: node {} hears it. Stop it first, "
                                "and ask again ten seconds later",
                                node.value(), who.value()));
    }
    std::vector<uint64_t>& disks = lost[node];
    for (const uint64_t disk : known) {
      if (!unfinished || retired.contains(disk)) disks.push_back(disk);
    }
    // Nodes that have never met the disk must refuse it, too.
    for (const uint64_t disk : retired) {
      if (!known.contains(disk)) disks.push_back(disk);
    }
  }
  for (const auto& [who, view] : views) {
    if (view.has_listened) continue;
    return Status(
        Code::kFailedPrecondition,
        fmt::format("node {} has just started, and cannot say yet whether the lost disk is "
                    "silent: ask again ten seconds later",
                    who.value()));
  }
  Replaced out;
  DRUMLIN_ASSIGN(const ShardRecovery::Plan plan, weigh(nodes, views, accept_loss, out));
  if (dry_run) return out;
  if (!out.loss.empty() && !accept_loss) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("going on without the disk of node {} loses:\n{}Nothing was changed. "
                              "If a disk can be brought back, start its node instead. Else repeat "
                              "the command with --accept-loss",
                              fmt::join(values_of(nodes), " and "), out.loss));
  }
  DRUMLIN_TRY(retire(lost));
  const Status restarted = recovery_.carry_out(plan);
  if (restarted.ok()) return out;
  return Status(Code::kUnavailable, "the disks are retired, but not all shards are restarted: " +
                                        restarted.message() + ". Repeat the command");
}

std::optional<LostDiskBounds> Replacement::lost_disk_bounds(Cancellation& stop) {
  LostDiskBounds lost_disk;
  bool replaces = false;
  // The peers may know of further nodes, which must be asked too.
  for (std::set<NodeId> answered;;) {
    const std::vector<rpc::Peer*> peers = peers_.all();
    const auto next = std::ranges::find_if(
        peers, [&](const rpc::Peer* peer) { return !answered.contains(peer->node()); });
    if (next == peers.end()) break;
    // An older release does not know these requests.
    const Status exchanged = registry_.exchange(**next);
    const auto answer = exchanged.ok() || exchanged.is(Code::kUnsupported)
                            ? ask(**next, replica::kLostDiskBounds, {})
                            : exchanged;
    if (answer.is(Code::kUnsupported) ||
        (answer.ok() && merge_bounds(*answer, lost_disk, replaces))) {
      answered.insert((*next)->node());
    } else if (!runtime_.sleep_for(kReplacementRetryDelay, &stop).ok()) {
      return std::nullopt;
    }
  }
  if (!replaces) return std::nullopt;
  return lost_disk;
}

std::string Replacement::encode_bounds_of(NodeId node) const {
  const auto& retired = peer_disks_.retired(node);
  uint64_t boot = 0;
  for (const wal::Retired& disk : retired)
    boot = std::max(boot, disk.boot);
  std::string bytes;
  Writer out(bytes);
  out.u8(retired.empty() ? 0 : 1);
  out.u64(boot);
  out.u32(static_cast<uint32_t>(replicas_.groups().size()));
  for (const auto& [id, group] : replicas_.groups()) {
    out.u64(id.value());
    out.u64(group->core().term().value());
  }
  return bytes;
}

// Encodes pairs of shard and number of complete copies.
std::string Replacement::led() const {
  std::string bytes;
  Writer out(bytes);
  for (const replica::ShardStatus& shard : replicas_.status()) {
    if (shard.copies == 0) continue;
    out.u32(shard.shard);
    out.u32(static_cast<uint32_t>(shard.copies));
  }
  return bytes;
}

CopyCounts Replacement::copies() {
  std::vector<std::string> answers{led()};
  for (rpc::Peer* const peer : peers_.all()) {
    if (!peer->connected(rpc::Lane::kBulk)) continue;
    auto answer = ask(*peer, replica::kCopies, {});
    if (answer.ok()) answers.push_back(std::move(*answer));
  }
  std::map<uint32_t, size_t> by_shard;
  for (size_t shard = 0; shard < registry_.table().shards(); ++shard)
    by_shard[static_cast<uint32_t>(shard)] = 0;
  for (const std::string& answer : answers) {
    Reader in(answer);
    while (in.remaining() >= 8) {
      const uint32_t shard = in.u32();
      const size_t whole = in.u32();
      if (by_shard.contains(shard)) by_shard[shard] = std::max(by_shard[shard], whole);
    }
  }
  const placement::Registry& registry = registry_.get();
  const size_t usual = registry.copies();
  CopyCounts out;
  for (const auto& [shard, whole] : by_shard) {
    ++out.shards[std::min(whole, usual)];
    if (whole < (shard == 0 ? registry.copies_of(0) : usual)) ++out.incomplete;
  }
  return out;
}

void Replacement::register_handlers(RequestDispatcher& dispatcher) {
  dispatcher.add(replica::kViewDisks, [this](NodeId /*from*/, std::string_view request) {
    Reader in(request);
    std::vector<NodeId> nodes;
    while (in.remaining() >= 8)
      nodes.emplace_back(in.u64());
    return view(nodes).encode();
  });
  dispatcher.add(replica::kRetireDisk,
                 [this](NodeId /*from*/, std::string_view request) -> Result<std::string> {
                   Reader in(request);
                   const NodeId node(in.u64());
                   std::vector<uint64_t> disks;
                   while (in.remaining() >= 8)
                     disks.push_back(in.u64());
                   if (!in.done() || node == config_.id) {
                     return Status(Code::kInvalidArgument, "malformed");
                   }
                   DRUMLIN_TRY(peer_disks_.retire(node, disks));
                   return std::string();
                 });
  dispatcher.add(replica::kLostDiskBounds, [this](NodeId from, std::string_view /*question*/) {
    return encode_bounds_of(from);
  });
  dispatcher.add(replica::kCopies,
                 [this](NodeId /*from*/, std::string_view /*question*/) { return led(); });
}

Status take_over(wal::SuperblockStore& superblock, const LostDiskBounds& lost_disk,
                 const std::vector<GroupId>& groups) {
  return superblock.change([&](wal::Superblock& block) {
    if (lost_disk.boot > block.boot_counter) {
      block.boot_counter = lost_disk.boot;
      // `runs` is indexed by the distance from the boot counter, which changes here.
      block.runs.clear();
    }
    for (const GroupId group : groups) {
      block.losses[group] = {block.boot_counter + 1, true, Term(), LogIndex(), kDiskWasReplaced};
    }
    block.admitted = true;
  });
}

}  // namespace drumlin::node
