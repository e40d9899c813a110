#include "node/health/unreadable_objects.h"

#include <algorithm>
#include <set>

namespace drumlin::node::health {
namespace {

constexpr Duration kUnreadableTimeout = 2s;

void keep_first_names(shard::Unreadable& out, const std::set<std::string>& names) {
  out.count = std::max<uint64_t>(out.count, names.size());
  out.names.assign(names.begin(), names.end());
  out.names.resize(std::min(names.size(), shard::Unreadable::kMaxNames));
}

}  // namespace

UnreadableObjects::UnreadableObjects(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<GetUnreadable>([this](const GetUnreadable&) { return own(); });
}

shard::Unreadable UnreadableObjects::own() const {
  replica::Repair& repair = parts_.replicas.repair();
  shard::Unreadable out;
  if (repair.has_unrepairable()) {
    const std::vector<std::string> damaged = repair.unrepairable();
    keep_first_names(out, {damaged.begin(), damaged.end()});
  }
  // The objects of damaged rows can be neither named nor counted.
  if (!repair.lost_rows().empty()) out.count = std::max<uint64_t>(out.count, 1);
  const replica::MissingBodies::Summary missing = parts_.replicas.missing_bodies();
  out.count = std::max<uint64_t>(
      {out.count, missing.lost, missing.away, parts_.replicas.coding_report().unreadable_bodies});
  return out;
}

// Several replicas report the same object, so the counts are not added.
shard::Unreadable UnreadableObjects::find() const {
  shard::Unreadable out = own();
  std::set<std::string> names(out.names.begin(), out.names.end());
  const auto answers = parts_.nodes.call_all(parts_.nodes.connected_peers(), GetUnreadable{},
                                             after(parts_.runtime.clock(), kUnreadableTimeout));
  for (const auto& [node, answer] : answers) {
    if (!answer.ok()) continue;
    out.count = std::max(out.count, answer->count);
    names.insert(answer->names.begin(), answer->names.end());
  }
  keep_first_names(out, names);
  for (const store::RemoteState& state : parts_.remotes.known().each) {
    if (state.remote.kind == shard::Remote::Kind::kTier) out.count += state.failed;
  }
  return out;
}

}  // namespace drumlin::node::health
