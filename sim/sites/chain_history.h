// ChainHistory: judges what both sites show of chains of writes.
//
// A chain has one writer, which overwrites kChainKeys keys in turn, each after the one before was
// written. So one write names a whole state of its chain: an index, with the files before it. After
// a promotion the writer goes on from an earlier write, and the chain becomes a tree.
//
// A floor is a write of each chain that all later reads must show, or a successor of it. A read of
// a standby raises the floor of both sites, because no promotion may lose what it has shown. Other
// reads, and acknowledgements, raise only that of their site.
#pragma once

#include <array>
#include <cstdint>
#include <map>
#include <optional>
#include <set>
#include <string>
#include <vector>

#include "sim/sites/client.h"

namespace drumlin::sim {

inline constexpr uint32_t kChains = 3;
inline constexpr uint32_t kChainKeys = 6;

class ChainHistory {
 public:
  using Id = size_t;  // of a write; 0: the state before the first
  using Floor = std::array<Id, kChains>;

  // Both must outlive it.
  ChainHistory(SitePair& pair, const SiteRoles& roles) : pair_(pair), roles_(roles) {}

  static std::string key_name(uint32_t chain, uint32_t key);
  uint32_t next_key(Id id) const { return (writes_[id].depth + 1) % kChainKeys; }
  Id later_of(Id one, Id other) const {
    return writes_[one].depth >= writes_[other].depth ? one : other;
  }
  // What the key holds right after `head`.
  Id value_after(Id head, uint32_t key) const;

  Id begin_write(uint32_t chain, Id parent, uint32_t site);
  // `tag`: the version of a value, or the ETag of an object.
  void acknowledged(Id id, const std::string& tag);

  struct Read {
    uint32_t site = 0;
    uint64_t tenure = 0;
    Floor shared{};
    Floor local{};
  };
  Read begin_read(uint32_t site);
  struct Found {
    uint32_t chain = 0;
    uint32_t key = 0;
    Id id = 0;
    std::string tag;
  };
  // `found`: all of one moment.
  void end_read(Read read, const std::vector<Found>& found, std::optional<WallTime> as_of);

  // What `site lost` has listed. `complete`: it lacks nothing of the site's present tenure.
  void listed_as_lost(const std::string& key, const std::string& tag) { lost_.emplace(key, tag); }
  void lost_list_is_incomplete(uint32_t site) { excused_.emplace(site, roles_.tenure.at(site)); }
  // Each acknowledged write of the chain is `head` or before it, or else was listed as lost.
  void judge_losses(uint32_t chain, Id head);

 private:
  struct Write {
    uint32_t chain = 0;
    Id parent = 0;
    uint32_t depth = 0;
    uint32_t site = 0;
    uint64_t tenure = 0;
    Instant begun{};
    Floor known{};  // what its site had shown or acknowledged by then
    std::string tag;
    std::optional<WallTime> acknowledged;
  };
  bool leads_to(Id earlier, Id later) const;
  Floor& local_floor(uint32_t site) { return local_[{site, roles_.tenure.at(site)}]; }
  void raise_floor(Floor& floor, Id id) const;
  void note_tag(Id id, const std::string& tag);
  Floor acknowledged_before(uint32_t site, WallTime time) const;
  void check_floor(const Found& found, const Floor& floor, uint32_t site, std::string_view why);
  std::string describe(Id id) const;

  SitePair& pair_;
  const SiteRoles& roles_;
  std::vector<Write> writes_{1};
  Floor shared_{};
  std::map<std::pair<uint32_t, uint64_t>, Floor> local_;  // by site and tenure
  using KeyAndTag = std::pair<std::string, std::string>;
  std::map<KeyAndTag, Id> tags_;
  std::set<KeyAndTag> lost_;
  std::set<std::pair<uint32_t, uint64_t>> excused_;  // sites, and up to which tenure
};

}  // namespace drumlin::sim
