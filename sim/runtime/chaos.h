// SimChaos: the Chaos of one process (runtime/chaos.h). The run and the point's name decide whether
// a point is active, and how often it takes effect; the process decides when.
#pragma once

#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "base/rng.h"
#include "runtime/message_chaos.h"
#include "sim/runtime/faults.h"
#include "sim/runtime/sites.h"

namespace drumlin::sim {

class World;

// The state that all processes of a world share.
class ChaosTable {
 public:
  explicit ChaosTable(uint64_t seed) : root_(Rng(seed).stream("buggify")) {}

  // Sets the percentage of active points; initially 0.
  void set_percent(uint32_t percent) { percent_ = percent; }
  uint32_t percent() const { return percent_; }
  // Until the next call, this point takes effect in `odds` of 1024 calls, whatever the percentage.
  void force(std::string_view point = {}, uint32_t odds = 0) {
    forced_ = {std::string(point), odds};
  }
  // How many of 1024 calls take effect; 0: none. Called once for each call.
  uint32_t odds(std::string_view point);

  void reached(std::string_view probe, uint64_t n = 1);
  const std::map<std::string, uint64_t, std::less<>>& probes() const { return probes_; }
  // Called with each probe that a process reaches, and the number of its machine.
  using Listener = std::function<void(uint32_t machine, std::string_view probe)>;
  void listen(Listener listener) { listeners_.push_back(std::move(listener)); }
  void reached_by(uint32_t machine, std::string_view probe) {
    reached(probe);
    for (const Listener& listener : listeners_)
      listener(machine, probe);
  }

  // Decides the delays of messages between the nodes of a site; null: there are none.
  using Delays = std::function<Duration(NodeId sender, NodeId receiver, MessageKind kind)>;
  void set_delays(Delays delays, uint32_t site = 0) { delays_.at(site) = std::move(delays); }
  Duration delay_of(uint32_t site, NodeId sender, NodeId receiver, MessageKind kind) const {
    return delays_.at(site) ? delays_.at(site)(sender, receiver, kind) : Duration(0);
  }

 private:
  struct Point {
    uint32_t roll = 0;  // active if below the percentage
    uint32_t odds = 0;
    uint32_t calls = 0;
  };
  Rng root_;
  uint32_t percent_ = 0;
  std::pair<std::string, uint32_t> forced_;
  std::map<std::string, Point, std::less<>> points_;
  std::map<std::string, uint64_t, std::less<>> probes_;
  std::vector<Listener> listeners_;
  std::array<Delays, kSites> delays_;
};

class SimChaos final : public MessageChaos {
 public:
  SimChaos(World& world, uint32_t machine, const std::string& process);
  bool strikes(std::string_view point) override;
  uint64_t draw(std::string_view point, uint64_t low, uint64_t high) override;
  void probe(std::string_view name) override;
  Duration delay_of(NodeId sender, NodeId receiver, MessageKind kind) override;

 private:
  Rng& rng(std::string_view point);
  World& world_;
  const uint32_t machine_;
  Rng root_;
  std::map<std::string, Rng, std::less<>> rngs_;
};

}  // namespace drumlin::sim
