#include "sim/cli/vary.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <cstddef>
#include <optional>

#include "base/rng.h"
#include "base/text/text.h"
#include "sim/cli/edges/edge_plans.h"
#include "sim/cli/plan_edits.h"

namespace drumlin::sim {
namespace {

// A run's duration grows with its operations, and a campaign needs many runs.
constexpr size_t kMaxOps = 1500;
constexpr size_t kMaxFaults = 300;
constexpr size_t kMaxAims = 4;
// Aims may strike while the cluster starts for the first time, which must succeed within 90 s.
constexpr uint64_t kMaxAimed_ms = 70'000;

// Excludes faults that destroy data, since what they require of the plan depends on their time, and
// clock faults, since large errors must end. Joins and numbers of copies limit the other faults.
bool is_movable(const Fault& fault) {
  constexpr std::array kFixed = {FaultKind::kRot,     FaultKind::kImage,   FaultKind::kRollback,
                                 FaultKind::kReplace, FaultKind::kNewDisk, FaultKind::kDiverge,
                                 FaultKind::kUpgrade, FaultKind::kMove,    FaultKind::kClock};
  return std::find(kFixed.begin(), kFixed.end(), fault.kind) == kFixed.end() &&
         fault.kind != FaultKind::kJoin && fault.kind != FaultKind::kReplicas;
}

void sort_faults(Plan& plan) {
  std::stable_sort(plan.faults.begin(), plan.faults.end(),
                   [](const Fault& a, const Fault& b) { return a.at_ms < b.at_ms; });
}

// The fault that ends this one, if it needs one.
std::optional<Fault> end_of(const Fault& fault) {
  switch (fault.kind) {
    case FaultKind::kCrash:
    case FaultKind::kPower:
    case FaultKind::kPowerAll:
      return Fault{0, FaultKind::kRestart, fault.a, 0, 0};
    case FaultKind::kPartition:
    case FaultKind::kOneWay:
      return Fault{0, FaultKind::kHeal, 0, 0, 0};
    default:
      return std::nullopt;
  }
}

// A moved fault may now come after the fault that ended it.
void end_faults(Rng& rng, Plan& plan) {
  std::vector<Fault> ends;
  for (size_t i = 0; i < plan.faults.size(); ++i) {
    const Fault& fault = plan.faults[i];
    auto end = end_of(fault);
    const auto after = plan.faults.begin() + static_cast<std::ptrdiff_t>(i);
    if (!end || std::any_of(after, plan.faults.end(), [&](const Fault& later) {
          return later.kind == end->kind && later.a == end->a;
        })) {
      continue;
    }
    end->at_ms = std::min(plan.duration_ms,
                          fault.at_ms + 200 + static_cast<uint32_t>(rng.log_uniform(20, 2500)));
    ends.push_back(*end);
  }
  plan.faults.insert(plan.faults.end(), ends.begin(), ends.end());
  sort_faults(plan);
}

bool has_timeouts(const Plan& plan) {
  uint64_t aimed_ms = 0;
  for (const Aim& aim : plan.aims)
    aimed_ms += uint64_t{aim.times} * aim.lasts_ms;
  return aimed_ms <= kMaxAimed_ms;
}

// An interval of the plan. Related faults, such as a crash and its restart, are often in the same
// one.
struct Stretch {
  uint32_t begin = 0, end = 0, then = 0;

  static Stretch draw(Rng& rng, const Plan& plan) {
    const auto at = [&] { return static_cast<uint32_t>(rng.below(plan.duration_ms + 1)); };
    Stretch out;
    out.begin = at();
    out.end = out.begin + static_cast<uint32_t>(rng.log_uniform(500, 8000));
    out.then = at();
    return out;
  }
  bool holds(const Fault& fault) const {
    return fault.at_ms >= begin && fault.at_ms < end && is_movable(fault);
  }
  Fault moved(Fault fault, const Plan& plan) const {
    fault.at_ms = std::min(plan.duration_ms, fault.at_ms - begin + then);
    return fault;
  }
};

void move_faults(Rng& rng, Plan& plan) {
  const Stretch stretch = Stretch::draw(rng, plan);
  for (Fault& fault : plan.faults) {
    if (stretch.holds(fault)) fault = stretch.moved(fault, plan);
  }
}

void repeat_faults(Rng& rng, Plan& plan) {
  const Stretch stretch = Stretch::draw(rng, plan);
  std::vector<Fault> more;
  for (const Fault& fault : plan.faults) {
    if (stretch.holds(fault) && plan.faults.size() + more.size() < kMaxFaults)
      more.push_back(stretch.moved(fault, plan));
  }
  plan.faults.insert(plan.faults.end(), more.begin(), more.end());
}

// Makes aims fire more often, with another delay, or on a further event.
void repeat_aims(Rng& rng, Plan& plan) {
  if (plan.aims.empty()) return;
  Aim& aim = rng.pick(plan.aims);
  switch (rng.below(3)) {
    case 0:
      aim.times *= 2;
      aim.every = std::max(1u, aim.every / 2);
      break;
    case 1:
      aim.after_ms = static_cast<uint32_t>(rng.chance(1, 2) ? 0 : rng.log_uniform(1, 200));
      aim.lasts_ms = static_cast<uint32_t>(rng.log_uniform(200, 2000));
      break;
    default: {
      if (plan.aims.size() >= kMaxAims) break;
      constexpr std::array kMoments = {Moment::kElected,     Moment::kProposed, Moment::kCommitted,
                                       Moment::kOverwritten, Moment::kVoted,    Moment::kInstalled,
                                       Moment::kStarted};
      Aim another = aim;
      another.when = rng.pick(kMoments);
      plan.aims.push_back(another);
    }
  }
}

// Duplicates some consecutive operations, to raise the load at that time.
void repeat_ops(Rng& rng, Plan& plan) {
  if (plan.ops.empty()) return;
  const size_t begin = rng.below(plan.ops.size());
  const size_t max = std::min(plan.ops.size() - begin, plan.ops.size() / 4 + 1);
  const size_t end = begin + rng.between(1, max);
  if (plan.ops.size() + end - begin > kMaxOps) return;
  const auto at = [&](size_t i) { return plan.ops.begin() + static_cast<std::ptrdiff_t>(i); };
  std::vector<Op> again(at(begin), at(end));
  for (Op& op : again)
    op.think_ms /= 4;
  plan.ops.insert(at(end), again.begin(), again.end());
}

void change(Rng& rng, Plan& plan) {
  constexpr std::array kChanges = {move_faults, repeat_faults, repeat_aims, repeat_aims,
                                   repeat_ops};
  for (uint64_t changes = rng.below(4); changes > 0; --changes)
    rng.pick(kChanges)(rng, plan);
  sort_faults(plan);
  end_faults(rng, plan);
}

}  // namespace

Plan vary(const Plan& plan, uint32_t number) {
  const bool fair = within_budget(plan);
  Rng rng = Rng(plan.seed).stream(fmt::format("variation {}", number));
  Plan out = plan;
  // 48 bits, so that programs that store numbers as doubles can read the seed.
  // The seed also chooses the weak node, which the plan's other faults rely on.
  do {
    out.seed = rng.next() >> 16;
  } while (fair && !within_budget(out));
  Plan changed = out;
  change(rng, changed);
  const bool valid = Plan::decode(changed.encode()).ok() &&
                     (has_timeouts(changed) || !has_timeouts(plan)) &&
                     (!fair || within_budget(changed));
  return valid ? changed : out;
}

Plan Origin::plan(const Scenario& scenario) const {
  Scenario drawn = scenario;
  drawn.without.clear();  // or it would not be the default mix any more
  std::optional<Plan> stored = edge_plan_for(seed, drawn);
  Plan out = stored ? std::move(*stored) : generate(seed, drawn);
  out.without = scenario.without;
  for (const uint32_t number : variations)
    out = vary(out, number);
  return out;
}

std::string Origin::text(std::string_view between) const {
  return fmt::format("{}", fmt::join(variations, between));
}

Result<std::vector<uint32_t>> Origin::decode(std::string_view text) {
  std::vector<uint32_t> out;
  for (const std::string_view piece : split(text, ',')) {
    const auto number = parse_unsigned(piece);
    if (!number || *number > UINT32_MAX) {
      return Status(Code::kInvalidArgument,
                    fmt::format("the numbers of variations are such as 7,3, not {}", text));
    }
    out.push_back(static_cast<uint32_t>(*number));
  }
  return out;
}

}  // namespace drumlin::sim
