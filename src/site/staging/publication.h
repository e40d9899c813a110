// When a standby may publish a cut, and how that changes its moment. Pure.
//
// A publication cannot be undone: readers see it, and the primary drops the changes before it.
#pragma once

#include <optional>
#include <span>

#include "site/roles.h"

namespace drumlin::site {

// What one shard has staged for a cut.
struct Staging {
  bool exact = false;  // it has left nothing out, and has nothing of a later entry
  shard::CopyProgress progress = {};
};

// A cut whose rows are staged in all shards, as the argument of its publication.
class StagedCut {
 public:
  // Nothing: a later cut is needed. A cut without shards is the published one at a later time.
  static std::optional<StagedCut> of(shard::Cut cut, std::span<const Staging> shards);
  shard::Cut cut;

 private:
  explicit StagedCut(shard::Cut staged) : cut(std::move(staged)) {}
};

// `now`: the latest that the time can be. `local`: as SiteMoment::local. REQUIRES: no publication
// is in progress.
ChangeSite begin_publication(const SiteView& site, StagedCut staged, WallTime now, WallTime local);
// All shards have applied their rows.
shard::SiteMoment end_publication(const SiteView& site);
// Until a primary with a `max_lag` has stopped its writes. Never much more than `max_lag`, whatever
// the clocks show.
Duration wait_before_promotion(const SiteView& site, WallTime earliest);
// Whether a shard has gone back behind the recorded cut, as after it has accepted a loss.
bool has_lost_cut(const SiteView& site, std::span<const shard::CopyState> shards);

}  // namespace drumlin::site
