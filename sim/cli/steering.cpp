#include "sim/cli/steering.h"

#include <algorithm>

#include "sim/cli/fields.h"

namespace drumlin::sim {
namespace {

constexpr size_t kParents = 4;        // kept for each probe
constexpr size_t kMaxVariations = 8;  // one after another
constexpr uint64_t kRare = 8;         // reached in fewer than one of 8 runs
// With fewer runs it is unknown what is rare, and a new seed finds more than a variation.
constexpr uint64_t kEnoughRuns = 100;
// Failed variations allowed before a probe is given up, and again for each that reached it.
constexpr uint64_t kMaxFailedVariations = 10;

}  // namespace

void Steering::add(const Origin& origin, const boost::json::object& line) {
  ++runs_;
  const Parent parent{origin, whole_in(line, "events")};
  // Variations of a failure would mostly be the same failure.
  const bool usable =
      text_in(line, "outcome") == "pass" && origin.variations.size() < kMaxVariations;
  for (const auto& [name, count] : object_in(line, "probes")) {
    // Which of these probes are active is drawn for each run.
    if (name.starts_with("buggify.")) continue;
    Place& place = places_[std::string(name)];
    ++place.runs;
    if (!origin.variations.empty()) ++place.varied;
    if (usable) keep(place, parent);
  }
}

// Keep the shortest runs, as more of them fit into the time.
void Steering::keep(Place& place, const Parent& parent) const {
  if (place.runs * kRare > runs_ + kRare * kParents) {
    place.parents.clear();  // the probe is not rare
    return;
  }
  const auto after =
      std::upper_bound(place.parents.begin(), place.parents.end(), parent,
                       [](const Parent& a, const Parent& b) { return a.events < b.events; });
  place.parents.insert(after, parent);
  if (place.parents.size() > kParents) place.parents.pop_back();
}

// States come first: variations reach them much more often than new seeds do, unlike other probes.
std::optional<Origin> Steering::next() {
  if (runs_ < kEnoughRuns) return std::nullopt;
  Place* best = nullptr;
  for (const bool states : {true, false}) {
    for (auto& [name, place] : places_) {
      const bool rare = place.runs * kRare <= runs_;
      const bool barren = place.tries >= kMaxFailedVariations * (1 + place.varied);
      if (place.parents.empty() || !rare || barren || name.starts_with("state.") != states)
        continue;
      if (best == nullptr || place.runs + place.tries < best->runs + best->tries) best = &place;
    }
    if (best != nullptr) break;
  }
  if (best == nullptr) return std::nullopt;
  Origin out = best->parents[best->tries++ % best->parents.size()].origin;
  out.variations.push_back(++variations_);
  return out;
}

}  // namespace drumlin::sim
