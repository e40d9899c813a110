#include "sim/runtime/names.h"

#include <algorithm>
#include <utility>

#include "base/check.h"
#include "runtime/network.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

void SimNames::add(const std::string& name, const Host& host) {
  const auto [entry, added] = entries_.try_emplace(name);
  DRUMLIN_CHECK(added, name, " is taken");
  entry->second.host = &host;
}

SimNames::Entry& SimNames::must_find(const std::string& name) {
  const auto it = entries_.find(name);
  DRUMLIN_CHECK(it != entries_.end(), "no name ", name);
  return it->second;
}

void SimNames::lose(const std::string& name, Instant until, bool silent) {
  Entry& entry = must_find(name);
  entry.lost_until = until;
  entry.silent = silent;
  world_.counters().injected("name_lost");
  world_.event(entry.host, "name.lost", silent ? 1 : 0);
}

void SimNames::slow_down(const std::string& name, Duration by, Instant until) {
  Entry& entry = must_find(name);
  entry.slow_until = until;
  entry.slow_by = by;
  world_.counters().injected("name_slow");
  world_.event(entry.host, "name.slow", static_cast<uint64_t>(by.count()));
}

void SimNames::keep_former(const std::string& name, std::string address, bool alone,
                           Instant until) {
  Entry& entry = must_find(name);
  entry.former_until = until;
  entry.former = std::move(address);
  entry.former_alone = alone;
}

void SimNames::heal() {
  for (auto& [name, entry] : entries_) {
    entry.lost_until = entry.slow_until = entry.former_until = world_.now();
  }
}

bool SimNames::sound(const std::string& name) const {
  const auto it = entries_.find(name);
  if (it == entries_.end()) return true;
  const Entry& entry = it->second;
  return std::max({entry.lost_until, entry.slow_until, entry.former_until, entry.delayed_until}) <=
         world_.now();
}

bool SimNames::belongs_to(const std::string& name, const Host& host) const {
  const auto it = entries_.find(name);
  return it != entries_.end() && it->second.host == &host;
}

Instant SimNames::answered_at(const std::string& name) {
  const NetworkModel& model = world_.network().model();
  Rng rng = world_.stream("lookup/" + std::to_string(++lookups_));
  const Instant now = world_.now();
  const Instant usual = now + rng.duration_between(model.lookup_min, model.lookup_max);
  const auto it = entries_.find(name);
  if (it == entries_.end()) return usual;
  Entry& entry = it->second;
  const bool lost = entry.lost_until > now && entry.silent;
  if (!lost && entry.slow_until <= now) return usual;
  world_.counters().effective(lost ? "name_lost" : "name_slow");
  const Instant late = lost ? entry.lost_until + (usual - now) : usual + entry.slow_by;
  entry.delayed_until = std::max(entry.delayed_until, late);
  return late;
}

Result<std::vector<std::string>> SimNames::answer(const std::string& name) {
  const auto it = entries_.find(name);
  if (it == entries_.end()) return unresolved(name, "no such name");
  const Entry& entry = it->second;
  if (entry.lost_until > world_.now()) {
    if (!entry.silent) world_.counters().effective("name_lost");
    return unresolved(name, "no such name for now");
  }
  if (entry.former_until <= world_.now()) return std::vector<std::string>{entry.host->ip};
  if (entry.former_alone) return std::vector<std::string>{entry.former};
  return std::vector<std::string>{entry.former, entry.host->ip};
}

}  // namespace drumlin::sim
