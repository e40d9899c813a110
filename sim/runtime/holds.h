// Holds: keeps single fibers of a node waiting, while its other fibers go on. This opens the window
// between any two steps of the product for as long as a race needs.
//
// Fibers are chosen by the site of their wait (runtime/call_site.h), such as
// "router/txn/transactions.cpp:take_step". A disk call has the name of its fiber: "disk:wal".
//
// A chosen site is armed at random times, and then holds one of the next fibers that pass. So a
// site that is passed twice in a run holds about as many fibers as one that is passed constantly.
#pragma once

#include <cstdint>
#include <functional>
#include <list>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "base/time.h"
#include "runtime/call_site.h"

namespace drumlin::sim {

class Parked;
class World;
struct Host;

// As CallSite::file of disk calls.
inline constexpr const char* kDiskSite = "disk";

// The name by which plans choose the site. Empty if the site is not in the product.
std::string name_of(CallSite site);

class Holds {
 public:
  struct Rule {
    std::string prefix = {};  // of the names of sites
    uint32_t percent = 100;   // of the sites with that prefix,
    uint32_t salt = 0;        // which this number selects in the same way for every seed
    Duration every{};         // mean time after a hold until the site is armed again
    Duration longest{};       // of a hold
  };
  struct Hold {
    size_t rule = 0;
    uint32_t node = 0;
    std::string_view site;
    Duration length{};
  };
  using Listener = std::function<void(const Hold&)>;

  explicit Holds(World& world) : world_(world) {}

  // The first rule that chooses a site applies. `listener` is called on the fiber before it is
  // held.
  void begin(std::vector<Rule> rules, Listener listener);
  // Releases all fibers, and holds no more.
  void end();

  // As WaitObserver's, for a fiber of the node on `host`.
  void after_wait(Host& host, CallSite site);

 private:
  struct Site {
    std::string name;
    size_t rule;
    Rng rng;
    Instant armed_at{};
  };
  Site* chosen(CallSite site);  // null: no rule chooses it
  Site* choose(const std::string& name);
  void hold(Host& host, Site& site);

  World& world_;
  std::vector<Rule> rules_;
  Listener listener_;
  Instant began_{};
  std::map<std::string, Site> sites_;
  // By CallSite's file and function. Never iterated, as the order of addresses varies.
  std::map<const char*, std::map<std::string, Site*, std::less<>>> cache_;
  std::list<Parked*> held_;
};

}  // namespace drumlin::sim
