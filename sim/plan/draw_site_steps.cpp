// Arguments of one call are drawn in separate statements, since their order is unspecified.
#include "sim/plan/draw_site_steps.h"

#include <fmt/format.h>

#include <array>
#include <span>
#include <utility>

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

class SiteStepDrawer {
 public:
  SiteStepDrawer(Rng rng, const Plan& plan)
      : rng_(rng), plan_(plan), roles_may_change_(plan.ops.empty()) {}

  std::vector<std::string> draw() {
    if (rng_.chance(1, 8)) skew();
    run(3000);
    if (plan_.remotes != 0) {
      episodes_with_remotes();
    } else {
      pair_sites();
      episodes(rng_.between(1, roles_may_change_ ? 3 : 2));
    }
    if (!roles_may_change_ && !plan_.standby.empty()) {
      // The other site must also be able to take over what the other workloads have left.
      settle();
      rng_.chance(1, 2) ? exchange() : disaster();
    }
    drills();
    return std::move(out_);
  }

 private:
  using Episode = void (SiteStepDrawer::*)();

  void episodes(uint64_t count) {
    // The frequent ones are listed several times. The first four keep the roles.
    static constexpr std::array<Episode, 10> kEpisodes = {
        &SiteStepDrawer::faults,   &SiteStepDrawer::faults,   &SiteStepDrawer::outage,
        &SiteStepDrawer::verify,   &SiteStepDrawer::exchange, &SiteStepDrawer::exchange,
        &SiteStepDrawer::disaster, &SiteStepDrawer::disaster, &SiteStepDrawer::interrupt,
        &SiteStepDrawer::interrupt};
    for (uint64_t left = count; left > 0; --left) {
      (this->*kEpisodes.at(rng_.below(roles_may_change_ ? kEpisodes.size() : 4)))();
      if (left > 1 && roles_may_change_ && rng_.chance(1, 6)) settle();
    }
  }

  // Most have no change of roles, after which less is promised.
  void episodes_with_remotes() {
    const bool has_standby = !plan_.standby.empty();
    if (has_standby) task("follow");
    for (uint64_t left = rng_.between(3, 7); left > 0; --left) {
      if (rng_.chance(3, 4)) remote_fault();
      if (rng_.chance(1, 3)) aim(kRemoteProbes, /*promotes=*/false);
      if (rng_.chance(1, 4)) fault();
      run(3000);
      if (has_standby && roles_may_change_ && rng_.chance(1, 3))
        rng_.chance(1, 3) ? exchange() : disaster();
    }
  }

  void drills() {
    const bool has_standby = !plan_.standby.empty();
    const bool has_remotes = plan_.remotes != 0;
    Rng of_remotes = Rng(plan_.seed).stream("drills of remotes");
    if (has_remotes && of_remotes.chance(1, 3)) out_.emplace_back("drill lose_copies");
    if (has_remotes && of_remotes.chance(1, 3)) out_.emplace_back("drill damage_tier");
    if (has_remotes && of_remotes.chance(1, 4)) out_.emplace_back("drill restore");
    if (has_remotes && of_remotes.chance(1, 4)) out_.emplace_back("drill describe");
    if (has_standby && rng_.chance(1, 2)) out_.emplace_back("drill rot");
    if (has_standby && has_remotes && rng_.chance(1, 2)) out_.emplace_back("drill remove_tier");
    if (has_standby && rng_.chance(has_remotes ? 3 : 1, 4))
      out_.emplace_back(rng_.chance(has_remotes ? 3 : 1, 4) ? "drill fork" : "drill abandon");
    if (has_remotes && rng_.chance(1, 3)) out_.emplace_back("drill delete_bucket");
    if (has_standby && !has_remotes && plan_.feed_bytes != 0) out_.emplace_back("drill compare");
  }

  void settle() {
    out_.emplace_back("settle");
    roles_may_change_ = true;
  }

  void skew() {
    const uint64_t site = rng_.below(1 + plan_.standby.size());
    const uint64_t error = rng_.log_uniform(10, 5000);
    // The other workloads expect right clocks unless the plan has the fault `clock`.
    if (site == 0 && !plan_.ops.empty()) return;
    out_.push_back(fmt::format("skew {} {}{}", site, error, rng_.chance(1, 2) ? " behind" : ""));
  }

  void remote_fault() {
    static constexpr std::array<std::string_view, 8> kOfRemotes = {
        "down", "hang", "lossy", "lossy", "lossy", "refuses", "garbles", "slow"};
    const std::string_view kind = rng_.pick(kOfRemotes);
    out_.push_back(fmt::format("remote {} {}", kind, rng_.between(500, 9000)));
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
    if (!plan_.standby.empty() && rng_.chance(1, 3))
      return out_.push_back(fmt::format("link {} {}", rng_.pick(kOfLink), length));
    const uint64_t site = rng_.below(1 + plan_.standby.size());
    const uint64_t node = rng_.below(7);
    const std::string_view kind = rng_.pick(kOfNodes);
    out_.push_back(fmt::format("{} {} {} {}", kind, site, node, kind == "stop" ? 0 : length));
  }

  void aim(Probes probes, bool promotes) {
    static constexpr std::array<std::string_view, 6> kFaults = {"kill",  "power",   "power",
                                                                "pause", "isolate", "down"};
    const std::string_view probe = rng_.pick(probes);
    const uint64_t skip =
        probes.data() == kCycleProbes.data() || probes.data() == kRemoteProbes.data()
            ? rng_.below(8)
            : 0;
    const uint64_t length = rng_.between(100, 2500);
    out_.push_back(fmt::format("aim {} {} {} {}{}", probe, skip, length, rng_.pick(kFaults),
                               promotes && roles_may_change_ ? " hasty" : ""));
  }

  // A promotion in the middle of a fill must be refused.
  void pair_sites() {
    if (rng_.chance(1, 3)) aim(kCycleProbes, /*promotes=*/rng_.chance(1, 2));
    if (roles_may_change_ && rng_.chance(1, 5)) {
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

  void switch_roles() {
    primary_ = 1 - primary_;
    task("switch");
  }

  // A primary gives up a switch after 15 s, and takes writes again. The fault lasts longer, so the
  // standby's next request is for a switch that the primary must refuse.
  void outlast_the_freeze() {
    static constexpr std::array<std::string_view, 4> kFaults = {"down", "down", "pause", "kill"};
    const std::string_view probe = rng_.chance(2, 3) ? "site.yielding" : rng_.pick(kSwitchProbes);
    const uint64_t length = rng_.between(15'500, 19'000);
    out_.push_back(fmt::format("aim {} 0 {} {}", probe, length, rng_.pick(kFaults)));
    out_.emplace_back("switch");
    out_.push_back(fmt::format("run {}", length + 2000));
    task("follow");
  }

  void exchange() {
    if (rng_.chance(1, 4)) return outlast_the_freeze();
    if (rng_.chance(2, 3)) aim(kSwitchProbes, rng_.chance(1, 3));
    switch_roles();
    run(1500);
    task("follow");
  }

  // The former primary dies with a backlog, and runs again long before its link does.
  void return_before_link() {
    const uint64_t longest_wait = plan_.max_lag_ms + 1000;
    const uint32_t former = std::exchange(primary_, 1 - primary_);
    if (plan_.remotes != 0) out_.emplace_back("remote down 3000");
    out_.emplace_back("run 2500");
    out_.push_back(fmt::format("link down {}", longest_wait + rng_.between(9000, 14'000)));
    out_.push_back(fmt::format("kill {} 0 {}", former, longest_wait + rng_.between(500, 4000)));
    task("promote");
    out_.emplace_back("run 5000");
    for (uint64_t restarts = rng_.below(3); restarts > 0; --restarts) {
      out_.push_back(fmt::format("kill {} 0 100", former));
      run(2500);
    }
    pair_sites();
  }

  void disaster() {
    if (rng_.chance(plan_.max_lag_ms + plan_.remotes != 0 ? 3 : 1, 5)) return return_before_link();
    primary_ = 1 - primary_;
    if (rng_.chance(3, 4)) out_.push_back(fmt::format("link down {}", rng_.between(500, 9000)));
    run(1500);
    if (rng_.chance(1, 3)) aim(kPromotionProbes, /*promotes=*/false);
    task("promote");
    run(1500);
    pair_sites();
    if (rng_.chance(1, 3)) switch_roles();
  }

  void interrupt() {
    primary_ = 1 - primary_;
    aim(kCycleProbes, /*promotes=*/true);
    out_.emplace_back("run 3000");
    pair_sites();
  }

  void verify() {
    if (rng_.chance(1, 2)) aim(kCycleProbes, /*promotes=*/false);
    task("verify");
  }

  Rng rng_;
  const Plan& plan_;
  bool roles_may_change_;
  uint32_t primary_ = 0;  // if the changes of roles have succeeded
  std::vector<std::string> out_;
};

}  // namespace

std::vector<std::string> draw_site_steps(Rng rng, const Plan& plan) {
  return SiteStepDrawer(rng, plan).draw();
}

}  // namespace drumlin::sim
