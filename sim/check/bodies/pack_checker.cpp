#include "sim/check/bodies/pack_checker.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "shard/packs/inline_owners.h"
#include "shard/packs/rows.h"
#include "shard/read_value.h"

namespace drumlin::sim {

PackChecker::PackChecker(const Plan& plan, Cluster& cluster, AppliedCommands& commands)
    : plan_(plan), cluster_(cluster) {
  if (!plan.has(FaultKind::kPacking)) return;
  commands.listen([this](const AppliedCommands::Entry& entry) { applied(entry); });
  cluster.replica_events().listen([this](const ReplicaEvent& event) { check_synced(event); });
  cluster.replica_events().listen_to_receipts(
      [this](const ConfirmedBody& confirmed) { check_voters(confirmed); });
  cluster.add_condition([this](Cluster::Nodes set) {
    std::string why;
    for (uint32_t shard = 0; shard < cluster_.shards() && why.empty(); ++shard)
      why = unfinished(shard, set);
    return why;
  });
}

void PackChecker::fail(GroupId group, const std::string& what) {
  cluster_.verdict().safety("packs", fmt::format("shard {}: {}", group.value(), what));
}

size_t PackChecker::fewest_voters(GroupId group) const {
  const raft::Membership members = cluster_.raft().members(group);
  return std::min(members.voters.size(), members.joint() ? members.outgoing.size() : SIZE_MAX);
}

void PackChecker::note_written(const AppliedCommands::Entry& entry) {
  const auto add = [&](std::string_view body) {
    if (!body.empty()) written_[{entry.group, entry.index.value()}].push_back(xxh3(body));
  };
  const shard::Payload& payload = entry.command.payload;
  const auto* const batch = get_if<shard::Batch>(&payload);
  const auto* const prepare = get_if<shard::Prepare>(&payload);
  if (const shard::Put* const put = shard::put_of(payload)) add(put->body);
  if (batch != nullptr || prepare != nullptr) {
    for (const shard::Operation& op : batch != nullptr ? batch->operations : prepare->operations)
      add(op.body);
  }
  if (const auto* const stage = get_if<shard::Stage>(&payload)) {
    for (const shard::SiteItem& item : stage->items)
      add(item.bytes);
  }
}

void PackChecker::applied(const AppliedCommands::Entry& entry) {
  note_written(entry);
  for (uint32_t node = 1; plan_.pack_drill == 2 && node <= cluster_.nodes(); ++node)
    drill_has_filled_ = drill_has_filled_ || cluster_.machine(node).disk().limited();
  if (get_if<shard::ScanForPacks>(&entry.command.payload) != nullptr)
    first_scan_.try_emplace(entry.group, entry.index.value());
  if (get_if<shard::BeginPack>(&entry.command.payload) != nullptr) {
    voters_at_draft_[{entry.group, shard::decode_reply(entry.reply).value().version}] =
        fewest_voters(entry.group);
  }
  const auto* const keep = get_if<shard::KeepPack>(&entry.command.payload);
  if (keep == nullptr || shard::decode_reply(entry.reply).value().code != Code::kOk) return;
  cluster_.verdict().evaluated("packs");
  to_be_synced_.emplace(entry.group, entry.index);
  const bool has_pack = keep->large.size > 0;
  check_members(entry.group, keep->large.number,
                has_pack ? check_copies(entry.group, *keep) : std::nullopt);
}

std::optional<std::string> PackChecker::copy_on(uint32_t node, const drives::FileId& id,
                                                const shard::LargeBody& pack) {
  return read_intact(cluster_.machine(node), id, {pack.size, pack.chunk_bytes, pack.crcs});
}

bool PackChecker::is_excused(uint32_t node, const drives::FileId& id) const {
  // A replica that is new, or has lost its log or state, stores copies in rows until it learns the
  // feature level. The rows of a node that is down cannot be searched.
  const bool may_lack_level = plan_.sync != LogSync::kAlways || plan_.oracle != 0 ||
                              plan_.old_nodes != 0 || plan_.changes_members() ||
                              cluster_.diverges();
  const bool may_hide_rows = may_lack_level && !cluster_.takes_part(node);
  return cluster_.may_have_lost(node, id.path()) ||
         cluster_.may_have_lost(node, std::string(drives::kLabelFile)) || may_hide_rows ||
         has_rows_of(cluster_, node, id);
}

void PackChecker::check_voters(const ConfirmedBody& confirmed) {
  const drives::FileId id{static_cast<uint32_t>(confirmed.group.value()), confirmed.body.number};
  for (const NodeId voter : confirmed.members.all()) {
    const auto node = static_cast<uint32_t>(voter.value());
    if (!confirmed.members.votes(voter) || copy_on(node, id, confirmed.body) ||
        is_excused(node, id))
      continue;
    fail(confirmed.group,
         fmt::format("pack {} is about to be kept, and voter {} has no durable copy", id.path(),
                     node));
  }
}

std::optional<std::string> PackChecker::check_copies(GroupId group, const shard::KeepPack& keep) {
  const shard::LargeBody& pack = keep.large;
  const drives::FileId id{static_cast<uint32_t>(group.value()), pack.number};
  std::optional<std::string> bytes;
  size_t holders = 0;
  for (uint32_t node = 1; node <= cluster_.nodes(); ++node) {
    auto own = copy_on(node, id, pack);
    holders += own || is_excused(node, id) ? 1 : 0;
    if (own) bytes = std::move(own);
  }
  // The members may have changed since the proposal, and new voters fetch what they lack.
  const size_t voters = std::min(fewest_voters(group), voters_at_draft_[{group, pack.number}]);
  const bool may_be_short = plan_.may_be_full() || plan_.fill_kib != 0 || drill_has_filled_;
  const size_t needed = may_be_short && keep.sources.empty() ? raft::majority_of(voters) : voters;
  if (holders < needed) {
    fail(group, fmt::format("pack {} is kept with {} durable copies, for {} voters", id.path(),
                            holders, voters));
  }
  return bytes;
}

void PackChecker::check_members(GroupId group, uint64_t pack,
                                const std::optional<std::string>& bytes) {
  const shard::Keys keys(static_cast<uint32_t>(group.value()), 1);
  const auto rows = cluster_.newest_rows(group, keys.all());
  if (rows == nullptr) return;
  if (const std::string wrong = shard::check_packs(*rows, keys).value(); !wrong.empty())
    fail(group, wrong);
  const auto members = shard::members_of(*rows, keys, pack).value();
  if (!bytes || !members) return;
  for (const auto& [id, place] : *members) {
    const uint64_t hash = xxh3(std::string_view(*bytes).substr(place.offset, place.size));
    if (std::ranges::contains(written_[{group, id.index}], hash)) continue;
    fail(group, fmt::format("pack {} has other bytes than entry {} for its body {}",
                            shard::body_name(pack), id.index, id.ordinal));
  }
}

void PackChecker::check_synced(const ReplicaEvent& event) {
  if (event.what != ReplicaEvent::What::kApplied ||
      to_be_synced_.erase({event.group, event.index}) == 0 ||
      !would_lose_entry(cluster_, event.node, event.group, event.index)) {
    return;
  }
  fail(event.group,
       fmt::format("node {} applies the pack of entry {}, which a power cut would lose",
                   event.node.value(), event.index.value()));
}

// The scan may miss an older body that passes from one owner to another, as in a rename.
std::string PackChecker::forgotten_body(const kv::View& rows, const shard::Keys& keys,
                                        const shard::PackTotals& totals) const {
  const auto since = first_scan_.find(GroupId(keys.shard()));
  if (since == first_scan_.end()) return {};
  for (const shard::InlinePage all = shard::read_inline_page(rows, keys, "", UINT32_MAX).value();
       const shard::OwnedInline& body : all.bodies) {
    if (body.id.index > since->second && totals.covers(body.size) &&
        !shard::read_waiting(rows, keys, body.id).value() &&
        !shard::read_member(rows, keys, body.id).value()) {
      return fmt::format("the body of entry {} neither waits nor is packed", body.id.index);
    }
  }
  return {};
}

// The bounds are computed here once more, so that a mistake in the product's is noticed.
std::string PackChecker::unfinished(uint32_t shard, Cluster::Nodes set) {
  const GroupId group(shard);
  const auto is_present = [set](NodeId node) {
    return Cluster::holds(set, static_cast<uint32_t>(node.value()));
  };
  const placement::PackingChoice& choice = cluster_.registry().packing;
  const shard::Keys keys(shard, 1);
  const auto rows = cluster_.newest_rows(group, keys.all());
  if (rows == nullptr || !cluster_.is_observed() || !cluster_.serves_all_features() ||
      !std::ranges::all_of(cluster_.replicas_of(shard), is_present)) {
    return {};
  }
  const shard::PackTotals totals = shard::count_packs(*rows, keys).value();
  const shard::PackLimits& limits = cluster_.config(1).packs;
  std::string why = forgotten_body(*rows, keys, totals);
  if (choice.on && !shard::read_packing(*rows, keys).value().scanned) why = "it is not scanned";
  if (choice.on &&
      (totals.waiting_bodies >= limits.max_bodies || totals.waiting_bytes >= limits.min_bytes))
    why = fmt::format("{} bodies wait for a pack", totals.waiting_bodies);
  const auto check = [&](Reader key, const shard::PackUse& use) {
    if (3 * use.member_bytes <= 2 * use.bytes)
      why = fmt::format("pack {} has a third of waste", shard::body_name(key.u64_be()));
    return Status();
  };
  DRUMLIN_CHECK_OK(
      shard::each_row<shard::PackUse>(*rows, keys.packs(shard::Keys::PackRow::kUse), check));
  return why.empty() ? why : fmt::format("shard {}: {}", shard, why);
}

}  // namespace drumlin::sim
