#include "sim/runtime/holds.h"

#include <algorithm>

#include "sim/runtime/parked.h"
#include "sim/runtime/world.h"

namespace drumlin::sim {

std::string name_of(CallSite site) {
  constexpr std::string_view kProduct = "src/";
  std::string_view file = site.file;
  if (file != kDiskSite) {
    // Not only at the beginning: a mutant's files are compiled in another folder.
    const size_t at = file.rfind(kProduct);
    if (at == std::string_view::npos) return {};
    file.remove_prefix(at + kProduct.size());
  }
  // GCC adds the arguments of a template.
  const std::string_view function = site.function;
  std::string name = std::string(file) + ":" + std::string(function.substr(0, function.find('<')));
  std::ranges::replace(name, ' ', '_');  // a name is one word of a plan
  return name;
}

void Holds::begin(std::vector<Rule> rules, Listener listener) {
  rules_ = std::move(rules);
  listener_ = std::move(listener);
  began_ = world_.now();
}

void Holds::end() {
  rules_.clear();
  for (Parked* const fiber : held_)
    fiber->wake();
}

Holds::Site* Holds::choose(const std::string& name) {
  if (name.empty()) return nullptr;
  if (const auto known = sites_.find(name); known != sites_.end()) return &known->second;
  for (size_t i = 0; i < rules_.size(); ++i) {
    const Rule& rule = rules_[i];
    if (!name.starts_with(rule.prefix)) continue;
    if (Rng(rule.salt).stream(name).below(100) >= rule.percent) continue;
    Site site{name, i, world_.stream("hold/" + name)};
    site.armed_at = began_ + site.rng.duration_between(Duration(0), rule.every);
    return &sites_.emplace(name, std::move(site)).first->second;
  }
  return nullptr;
}

Holds::Site* Holds::chosen(CallSite site) {
  auto& functions = cache_[site.file];
  const auto found = functions.find(std::string_view(site.function));
  if (found != functions.end()) return found->second;
  return functions[site.function] = choose(name_of(site));
}

void Holds::after_wait(Host& host, CallSite site) {
  if (rules_.empty()) return;
  Site* const place = chosen(site);
  if (place == nullptr || world_.now() < place->armed_at) return;
  // One function may wait several times in a row, and its later waits matter as much as its first.
  if (rules_[place->rule].every == Duration(0) || place->rng.chance(1, 2)) hold(host, *place);
}

void Holds::hold(Host& host, Site& site) {
  const Rule& rule = rules_[site.rule];
  const Duration length = site.rng.duration_between(rule.longest / 4, rule.longest);
  site.armed_at = world_.now() + site.rng.duration_between(Duration(0), 2 * rule.every);
  world_.counters().both("hold");
  world_.chaos().reached("hold." + site.name);
  world_.event(&host, "hold", static_cast<uint64_t>(length.count()), 0, site.name);
  if (listener_) listener_({site.rule, host.tag, site.name, length});
  Parked fiber(world_, host);
  // A destructor, because the fiber may be killed while it is held.
  const struct Entry {
    ~Entry() { held.erase(at); }
    std::list<Parked*>& held;
    std::list<Parked*>::iterator at;
  } entry{held_, held_.insert(held_.end(), &fiber)};
  (void)fiber.wait(world_.now() + length);
}

}  // namespace drumlin::sim
