#include "router/objects/older_levels/kept_relocations.h"

#include <algorithm>
#include <set>

#include "router/objects/body_reader.h"

namespace drumlin::router {
namespace {

constexpr Duration kUnreadKept = 60s;
constexpr Duration kLookupTime = 2s;  // by which a download may begin later
constexpr size_t kMaxKeptBytes = 32U << 20U;

size_t memory_of(const shard::Relocation& row) {
  return sizeof(row) + row.owner.size() + (row.stored ? row.stored->name.size() : 0) +
         (row.body.crcs.size() * sizeof(uint32_t));
}

}  // namespace

void KeptRelocations::keep(uint32_t shard, const shard::BodyId& object,
                           const std::vector<shard::ObjectPart>& parts, Instant deadline) {
  deadline = std::min(deadline, after(runtime_.clock(), kLookupTime));
  const Name owner(shard, object.index);
  std::set<uint64_t> unknown;
  for (const shard::ObjectPart& part : parts) {
    if (part.body != 0 && !note_read(shard, part.body)) unknown.insert(part.body);
  }
  while (!unknown.empty() && kept_bytes_ < kMaxKeptBytes && runtime_.clock().now() < deadline) {
    const shard::ReadRelocations query{*unknown.begin(), *unknown.rbegin(),
                                       static_cast<uint32_t>(unknown.size())};
    auto rows = read_relocations(shards_, shard, query, deadline);
    if (!rows.ok() || rows->each.empty()) return;
    const uint64_t last = rows->each.back().body.number;
    // The rows of other objects lie in between.
    for (shard::Relocation& row : rows->each) {
      const Name body(shard, row.body.number);
      if (!unknown.contains(body.second) || !has_left_its_place(row) || kept_.contains(body))
        continue;
      kept_bytes_ += memory_of(row);
      kept_[body] = {std::make_shared<const shard::Relocation>(std::move(row)), owner};
      read_at_[owner] = runtime_.clock().now();
    }
    unknown.erase(unknown.begin(), unknown.upper_bound(last));
  }
}

std::shared_ptr<const shard::Relocation> KeptRelocations::note_read(uint32_t shard, uint64_t body) {
  const auto found = kept_.find({shard, body});
  if (found == kept_.end()) return nullptr;
  read_at_[found->second.object] = runtime_.clock().now();
  return found->second.row;
}

void KeptRelocations::forget_old() {
  const Instant now = runtime_.clock().now();
  std::erase_if(read_at_, [&](const auto& each) { return now - each.second > kUnreadKept; });
  std::erase_if(kept_, [&](const auto& each) {
    if (read_at_.contains(each.second.object)) return false;
    kept_bytes_ -= memory_of(*each.second.row);
    return true;
  });
}

}  // namespace drumlin::router
