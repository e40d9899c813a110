// Draws schedules for the rig of sites: episodes, each with a task of the operator and faults
// around it. Arguments of one call are drawn in separate statements, since their order is
// unspecified.
#include <fmt/format.h>

#include <array>
#include <span>

#include "sim/sites/rig.h"

namespace drumlin::sim {
namespace {

using Probes = std::span<const std::string_view>;
constexpr std::array<std::string_view, 5> kCycleProbes = {"site.staged", "site.cut_recorded",
                                                          "site.rows_published", "site.published",
                                                          "site.body_copied"};
constexpr std::array<std::string_view, 5> kSwitchProbes = {
    "site.frozen", "site.yielding", "site.yielded", "site.switched", "site.rows_published"};
constexpr std::array<std::string_view, 2> kPromotionProbes = {"site.promoted", "site.fenced"};
constexpr std::array<std::string_view, 7> kRemoteProbes = {
    "tier.move_begun", "tier.move_begun",    "tier.uploaded",     "tier.object_deleted",
    "tier.restored",   "replication.copied", "replication.copied"};

class SitesDrawer {
 public:
  SitesDrawer(Rng rng, bool with_remotes) : rng_(rng), with_remotes_(with_remotes) {}

  Schedule draw() {
    begin();
    run(3000);
    if (with_remotes_) return draw_for_remotes();
    pair_sites();
    static constexpr std::array kEpisodes = {&SitesDrawer::faults,    &SitesDrawer::outage,
                                             &SitesDrawer::exchange,  &SitesDrawer::disaster,
                                             &SitesDrawer::interrupt, &SitesDrawer::reshape,
                                             &SitesDrawer::verify};
    static constexpr std::array<uint32_t, kEpisodes.size()> kWeights = {4, 2, 4, 3, 4, 3, 1};
    for (uint64_t left = rng_.between(1, 3); left > 0; --left) {
      (this->*kEpisodes.at(draw_weighted(rng_, kWeights)))();
      if (left > 1 && rng_.chance(1, 4)) out_.emplace_back("settle");
    }
    return std::move(out_);
  }

 private:
  // Most have no change of roles, after which less is promised.
  Schedule draw_for_remotes() {
    const bool has_standby = rng_.chance(1, 3);
    if (has_standby) task("follow");
    for (uint64_t left = rng_.between(3, 7); left > 0; --left) {
      if (rng_.chance(3, 4)) remote_fault();
      if (rng_.chance(1, 3)) aim(kRemoteProbes, /*promotes=*/false);
      if (rng_.chance(1, 3)) fault();
      run(3000);
      if (rng_.chance(1, 15)) reshape();
      if (has_standby && rng_.chance(1, 5)) rng_.chance(1, 2) ? exchange() : disaster();
    }
    return std::move(out_);
  }

  void remote_fault() {
    static constexpr std::array<std::string_view, 7> kOfRemotes = {
        "down", "hang", "lossy", "lossy", "lossy", "refuses", "garbles"};
    const std::string_view kind = rng_.pick(kOfRemotes);
    out_.push_back(fmt::format("remote {} {}", kind, rng_.between(500, 9000)));
  }

  void begin() {
    static constexpr std::array<std::array<int, 2>, 6> kSizes = {
        {{1, 1}, {3, 1}, {3, 1}, {1, 3}, {3, 3}, {4, 2}}};
    nodes_ = rng_.pick(kSizes);
    std::string line = fmt::format("sites {} {} {}", nodes_[0], nodes_[1], rng_.log_uniform(2, 8));
    const auto add = [&](std::string_view name, uint64_t value) {
      line += fmt::format(" {}={}", name, value);
    };
    add("seed", rng_.below(UINT32_MAX));
    add("reactors", rng_.stream("reactors").between(1, 4));
    add("cut", rng_.log_uniform(100, 700));
    add("link", rng_.log_uniform(1, 50));
    add("inline", rng_.log_uniform(256, 8192));
    if (rng_.chance(1, 3)) add("feed", rng_.log_uniform(8192, 65'536));
    if (rng_.chance(3, 4)) add("buggify", rng_.between(5, 60));
    if (rng_.chance(1, 6)) add("max_lag", 5000);
    // A small budget also makes comparisons take many pages.
    if (rng_.chance(1, 3)) add("budget", rng_.log_uniform(200'000, 800'000));
    if (rng_.chance(1, 4)) line += " encrypted";
    if (rng_.chance(1, 6)) line += " rocksdb";
    if (with_remotes_) line += rng_.chance(1, 3) ? " remotes gaps" : " remotes";
    out_.push_back(std::move(line));
    if (rng_.chance(1, 8)) {
      const uint64_t site = rng_.below(2);
      const uint64_t error = rng_.log_uniform(10, 5000);
      out_.push_back(fmt::format("skew {} {}{}", site, error, rng_.chance(1, 2) ? " behind" : ""));
    }
    if (rng_.chance(1, 3)) {
      const std::string_view part = rng_.chance(1, 2)   ? (with_remotes_ ? "remote/" : "site/")
                                    : rng_.chance(1, 2) ? "router/"
                                                        : "replica/";
      const uint64_t every = rng_.log_uniform(500, 5000);
      out_.push_back(fmt::format("hold {} {} {}", part, every, rng_.log_uniform(20, 1500)));
    } else if (rng_.chance(1, 3)) {
      out_.emplace_back("hold router/site_gate 20 150");
    }
  }

  void run(uint64_t longest) { out_.push_back(fmt::format("run {}", rng_.between(1, longest))); }
  void task(std::string_view name) {
    out_.emplace_back(name);
    if (rng_.chance(1, 4)) {
      run(400);
      fault();
    }
    out_.emplace_back("await 10000");
  }

  void fault() {
    static constexpr std::array<std::string_view, 7> kOfNodes = {
        "kill", "power", "stop", "pause", "isolate", "depose", "power"};
    static constexpr std::array<std::string_view, 5> kOfLink = {"down", "one_way", "silent",
                                                                "reset", "slow"};
    const uint64_t length = rng_.between(400, 3000);
    if (rng_.chance(1, 3))
      return out_.push_back(fmt::format("link {} {}", rng_.pick(kOfLink), length));
    const uint64_t site = with_remotes_ && rng_.chance(1, 2) ? 0 : rng_.below(2);
    const uint64_t node = rng_.below(7);
    out_.push_back(fmt::format("{} {} {} {}", rng_.pick(kOfNodes), site, node, length));
  }

  void aim(Probes probes, bool promotes, uint64_t longest = 2500) {
    static constexpr std::array<std::string_view, 6> kFaults = {"kill",  "power",   "power",
                                                                "pause", "isolate", "down"};
    const std::string_view probe = rng_.pick(probes);
    const uint64_t skip =
        probes.data() == kCycleProbes.data() || probes.data() == kRemoteProbes.data()
            ? rng_.below(8)
            : 0;
    const uint64_t length = rng_.between(100, longest);
    out_.push_back(fmt::format("aim {} {} {} {}{}", probe, skip, length, rng_.pick(kFaults),
                               promotes ? " hasty" : ""));
  }

  // A promotion in the middle of a fill must be refused.
  void pair_sites() {
    if (rng_.chance(1, 3)) aim(kCycleProbes, /*promotes=*/rng_.chance(1, 2));
    if (rng_.chance(1, 5)) {
      task("enrol");
      task(rng_.chance(3, 4) ? "promote" : "switch");
    }
    task("follow");
    run(1000);
  }

  void faults() {
    for (uint64_t left = rng_.between(1, 4); left > 0; --left) {
      rng_.chance(1, 3) ? aim(kCycleProbes, /*promotes=*/false) : fault();
      run(1500);
    }
  }

  // Long enough for kept cuts, an overflow, or the limit of the lag.
  void outage() {
    const uint64_t length = rng_.between(2000, 7000);
    out_.push_back(fmt::format("link down {}", length));
    out_.push_back(fmt::format("run {}", length));
    if (rng_.chance(1, 2)) aim(kCycleProbes, /*promotes=*/rng_.chance(1, 3));
    run(3000);
  }

  void exchange() {
    // A primary thaws after 15 s.
    const uint64_t longest = rng_.chance(1, 6) ? 25'000 : 2500;
    if (rng_.chance(2, 3)) aim(kSwitchProbes, rng_.chance(1, 3), longest);
    task("switch");
    run(1500);
    task("follow");
  }

  void disaster() {
    if (rng_.chance(3, 4)) out_.push_back(fmt::format("link down {}", rng_.between(500, 9000)));
    run(1500);
    if (rng_.chance(1, 3)) aim(kPromotionProbes, /*promotes=*/false);
    task("promote");
    run(1500);
    pair_sites();
    if (rng_.chance(1, 3)) task("switch");
  }

  void interrupt() {
    aim(kCycleProbes, /*promotes=*/true);
    out_.emplace_back("run 3000");
    pair_sites();
  }

  // Coding needs three nodes, and a drain four.
  void reshape() {
    uint64_t site = rng_.below(2);
    if (nodes_.at(site) < 3 && rng_.chance(3, 4)) site = 1 - site;
    const bool codes = rng_.chance(1, 2);
    if (codes) task(fmt::format("code {}", site));
    if (nodes_.at(site) < 4 || rng_.chance(1, 2)) {
      ++nodes_.at(site);
      out_.push_back(fmt::format("grow {}", site));
      out_.emplace_back("run 1000");
    }
    if (!codes || rng_.chance(1, 2)) task(fmt::format("drain {} {}", site, rng_.between(1, 3)));
    if (rng_.chance(1, 2)) fault();
    run(2000);
  }

  void verify() {
    if (rng_.chance(1, 2)) aim(kCycleProbes, /*promotes=*/false);
    task("verify");
  }

  Rng rng_;
  const bool with_remotes_;
  Schedule out_;
  std::array<int, 2> nodes_{};
};

}  // namespace

Schedule draw_sites_schedule(Rng rng, bool with_remotes) {
  return SitesDrawer(rng, with_remotes).draw();
}

}  // namespace drumlin::sim
