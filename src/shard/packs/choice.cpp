#include "shard/packs/choice.h"

#include <algorithm>
#include <functional>

#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

// The release of a pack reads a row for each of its former members.
constexpr size_t kMaxUnusedPacks = 8;

struct PackCandidate {
  uint64_t pack = 0;
  PackUse use;

  double waste_share() const {
    return static_cast<double>(use.waste_bytes()) / static_cast<double>(use.bytes);
  }
};

bool was_by(uint64_t index, uint64_t last) {
  return index != 0 && index <= last;
}

bool is_requested_source(const PackUse& use, const Packing& packing) {
  return was_by(use.wasteful_since, packing.hurried_at) ||
         (was_by(use.waste_since, packing.rewritten_at) &&
          100 * use.waste_bytes() >= packing.waste_percent * use.bytes);
}

// Any two of these fit into one pack, so each merge lowers their number.
bool is_small_pack(const PackUse& use, const PackLimits& limits) {
  return 2 * use.member_bytes < limits.min_bytes && 2 * use.members <= limits.max_bodies;
}

// Whether the packs that were begun up to the entry `last` are worth a merge.
bool fill_a_pack(const std::vector<PackCandidate>& small, const PackLimits& limits, uint64_t last) {
  uint64_t bytes = 0;
  uint64_t bodies = 0;
  for (const PackCandidate& each : small) {
    if (begun_at(each.pack).value() > last) break;
    bytes += each.use.member_bytes;
    bodies += each.use.members;
  }
  return bytes >= limits.min_bytes || bodies >= limits.max_bodies;
}

std::vector<uint64_t> first_that_fit(const std::vector<PackCandidate>& candidates,
                                     const PackLimits& limits) {
  std::vector<uint64_t> out;
  uint64_t bytes = 0;
  uint64_t bodies = 0;
  for (const PackCandidate& each : candidates) {
    bytes += each.use.member_bytes;
    bodies += each.use.members;
    if (!out.empty() && (bytes > limits.max_bytes || bodies > limits.max_bodies)) break;
    out.push_back(each.pack);
  }
  return out;
}

}  // namespace

Result<ChosenBodies> choose_waiting(const kv::View& view, const Keys& keys,
                                    const PackLimits& limits, uint64_t aged,
                                    const std::set<InlineId>& skipped) {
  ChosenBodies out;
  const std::string rows = keys.packs(Keys::PackRow::kWaiting);
  const auto cursor = view.cursor(rows, keys.waiting_body(aged, UINT32_MAX));
  for (; cursor->valid() && !out.is_full; cursor->next()) {
    Reader key(cursor->key().substr(rows.size()));
    const InlineId id{key.u64_be(), key.u32_be()};
    if (skipped.contains(id)) continue;
    DRUMLIN_ASSIGN(const auto body, decode_value<WaitingBody>(cursor->value(), "waiting body"));
    out.is_full = !out.bodies.empty() && out.bytes + body.size > limits.max_bytes;
    if (out.is_full) break;
    out.bodies.push_back({id, body.size});
    out.bytes += body.size;
    out.is_full = out.bodies.size() >= limits.max_bodies;
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

Result<ChosenSources> choose_sources(const kv::View& view, const Keys& keys,
                                     const SourceRules& rules) {
  ChosenSources out;
  std::vector<PackCandidate> wasteful;
  std::vector<PackCandidate> small;
  const uint64_t aged = std::max(rules.aged, rules.packing.hurried_at);
  const auto classify = [&](Reader key, const PackUse& use) {
    const uint64_t pack = key.u64_be();
    const bool is_requested = is_requested_source(use, rules.packing);
    if (use.members > 0 && rules.skipped.contains(pack)) return Status();
    out.is_requested = out.is_requested || is_requested;
    if (use.members == 0) {
      if (out.unused.size() < kMaxUnusedPacks) out.unused.push_back(pack);
    } else if (rules.lost.contains(pack)) {
      out.sources = {pack};
    } else if (is_requested || was_by(use.wasteful_since, aged)) {
      wasteful.push_back({pack, use});
    } else if (is_small_pack(use, rules.limits) && begun_at(pack).value() <= aged) {
      small.push_back({pack, use});
    }
    return Status();
  };
  DRUMLIN_TRY(each_row<PackUse>(view, keys.packs(Keys::PackRow::kUse), classify));
  if (rules.needs_room) small.clear();
  out.is_requested = out.is_requested || fill_a_pack(small, rules.limits, rules.packing.hurried_at);
  std::ranges::stable_sort(wasteful, std::greater(), &PackCandidate::waste_share);
  if (rules.needs_room && !wasteful.empty()) wasteful.resize(1);
  if (out.sources.empty()) out.sources = first_that_fit(wasteful, rules.limits);
  if (out.sources.empty() && fill_a_pack(small, rules.limits, aged))
    out.sources = first_that_fit(small, rules.limits);
  return out;
}

}  // namespace drumlin::shard
