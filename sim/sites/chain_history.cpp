#include "sim/sites/chain_history.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/utc.h"

namespace drumlin::sim {

std::string ChainHistory::key_name(uint32_t chain, uint32_t key) {
  return fmt::format("c{}k{}", chain, key);
}

std::string ChainHistory::describe(Id id) const {
  const Write& write = writes_[id];
  return id == 0 ? "nothing"
                 : fmt::format("write {} (step {}, site {})", id, write.depth, write.site);
}

ChainHistory::Id ChainHistory::value_after(Id head, uint32_t key) const {
  while (head != 0 && writes_[head].depth % kChainKeys != key)
    head = writes_[head].parent;
  return head;
}

bool ChainHistory::leads_to(Id earlier, Id later) const {
  while (writes_[later].depth > writes_[earlier].depth)
    later = writes_[later].parent;
  return later == earlier;
}

void ChainHistory::raise_floor(Floor& floor, Id id) const {
  if (id == 0) return;
  const Write& write = writes_[id];
  for (uint32_t chain = 0; chain < kChains; ++chain)
    floor.at(chain) = later_of(floor.at(chain), chain == write.chain ? id : write.known.at(chain));
}

ChainHistory::Id ChainHistory::begin_write(uint32_t chain, Id parent, uint32_t site) {
  writes_.push_back({chain,
                     parent,
                     writes_[parent].depth + 1,
                     site,
                     roles_.tenure.at(site),
                     pair_.world().now(),
                     local_floor(site),
                     {},
                     {}});
  return writes_.size() - 1;
}

void ChainHistory::note_tag(Id id, const std::string& tag) {
  Write& write = writes_[id];
  const std::string key = key_name(write.chain, write.depth % kChainKeys);
  if (write.tag.empty()) write.tag = tag;
  const Id named = tags_.try_emplace({key, tag}, id).first->second;
  if (write.tag != tag)
    pair_.verdict().safety("version",
                           fmt::format("{} is both {} and {}", describe(id), write.tag, tag));
  if (named != id) {
    pair_.verdict().safety("version", fmt::format("version {} of {} names both {} and {}", tag, key,
                                                  describe(named), describe(id)));
  }
}

void ChainHistory::acknowledged(Id id, const std::string& tag) {
  note_tag(id, tag);
  Write& write = writes_[id];
  write.acknowledged = pair_.world().true_time();
  if (write.tenure != roles_.tenure.at(write.site)) return;
  raise_floor(local_floor(write.site), id);
  if (write.begun >= roles_.read_only_since.at(write.site))
    pair_.verdict().safety("two_writers",
                           describe(id) + " was accepted by a site that is no primary");
}

ChainHistory::Read ChainHistory::begin_read(uint32_t site) {
  return {site, roles_.tenure.at(site), shared_, local_floor(site)};
}

ChainHistory::Floor ChainHistory::acknowledged_before(uint32_t site, WallTime time) const {
  Floor out{};
  for (Id id = writes_.size() - 1; id > 0 && std::ranges::count(out, 0) > 0; --id) {
    const Write& write = writes_[id];
    if (write.site != site || write.tenure != roles_.tenure.at(site)) continue;
    if (write.acknowledged && *write.acknowledged < time && out.at(write.chain) == 0)
      out.at(write.chain) = id;
  }
  return out;
}

void ChainHistory::check_floor(const Found& found, const Floor& floor, uint32_t site,
                               std::string_view why) {
  const Id required = value_after(floor.at(found.chain), found.key);
  pair_.verdict().evaluated("chains");
  if (leads_to(required, found.id)) return;
  pair_.verdict().safety(
      "chains",
      fmt::format("site {} shows {} in {}, and not {}, although {}", site, describe(found.id),
                  key_name(found.chain, found.key), describe(required), why));
}

void ChainHistory::end_read(Read read, const std::vector<Found>& found,
                            std::optional<WallTime> as_of) {
  const bool same_tenure = read.tenure == roles_.tenure.at(read.site);
  Floor together{};
  for (const Found& each : found) {
    if (each.id >= writes_.size() || value_after(each.id, each.key) != each.id ||
        (each.id != 0 && writes_[each.id].chain != each.chain)) {
      return pair_.verdict().safety("chains",
                                    key_name(each.chain, each.key) + " has a foreign value");
    }
    if (each.id != 0) note_tag(each.id, each.tag);
    raise_floor(together, each.id);
  }
  const Floor promised =
      as_of ? acknowledged_before(other_site(read.site), *as_of - pair_.largest_skew()) : Floor();
  for (const Found& each : found) {
    check_floor(each, together, read.site, "the same read shows a write that began later");
    check_floor(each, read.shared, read.site, "a standby has shown that or a later write");
    if (as_of) check_floor(each, promised, read.site, "it is as of " + rfc3339(*as_of));
    if (!as_of && same_tenure)
      check_floor(each, read.local, read.site, "it has shown that or a later write");
    if (as_of || same_tenure) raise_floor(as_of ? shared_ : local_floor(read.site), each.id);
  }
}

void ChainHistory::judge_losses(uint32_t chain, Id head) {
  std::set<Id> kept;
  for (Id id = head; id != 0; id = writes_[id].parent)
    kept.insert(id);
  for (Id id = 1; id < writes_.size(); ++id) {
    const Write& write = writes_[id];
    if (write.chain != chain || !write.acknowledged) continue;
    pair_.verdict().evaluated("lost");
    const bool listed = lost_.contains({key_name(chain, write.depth % kChainKeys), write.tag});
    const auto excuse = excused_.lower_bound({write.site, write.tenure});
    if (excuse != excused_.end() && excuse->first == write.site) continue;
    if (listed && kept.contains(id))
      pair_.verdict().safety("lost", describe(id) + " was listed as lost, but is kept");
    if (!listed && !kept.contains(id))
      pair_.verdict().safety("lost",
                             describe(id) + " was acknowledged, and is lost without notice");
  }
}

}  // namespace drumlin::sim
