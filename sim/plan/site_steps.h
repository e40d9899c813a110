// The steps of a plan with a standby or remotes: what the operator of the sites does, and faults
// that belong to it. In a plan each is a line, such as "step link down 3000". They are taken in
// their order, from the start of the clock phase, while the plan's other faults strike both
// clusters. Site 0 has the data at first. A step that is impossible has no effect.
//
//   run MS              time passes
//   settle              all faults end, and the operator pairs the sites; then they must be equal.
//                       The first one is the run's end phase, which also comes when `duration_ms`
//                       is over. The remaining steps follow the phase "judge"
//
// The operator does one task after another, while the steps go on:
//
//   follow              pairs the sites, also after a promotion, and awaits a complete copy
//   enrol               the same, without waiting
//   switch, promote     at the standby. With `op` lines only after `settle`, because the checkers
//                       of those clients read the logs of site 0
//   verify              at the standby
//   await MS            time passes until the tasks are done, but no longer than this
//   hasty               promotes the standby at once, whatever the other task is
//   drill NAME          at the very end of the run, wherever it stands; see SiteDrill
//
// Faults, each for MS:
//
//   kill|power|stop|pause|isolate SITE NODE MS     NODE 0: all; isolate: from its own site only.
//                       After `stop` the service manager chooses the time, so MS must be 0
//   depose SITE NODE MS pauses the node and hides its successors, as a cut begins
//   link down|one_way|silent|reset|slow MS         between the sites
//   remote down|hang|lossy|refuses|garbles|slow MS    see sim/sites/remotes/servers.h
//   skew SITE MS [behind]      the clocks of the site are wrong from now on
//   aim PROBE SKIP MS FAULT [hasty]   when a node reaches the probe, such as site.staged, after
//                       SKIP times. FAULT: kill, power, pause, isolate, or down for the link
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

#include "base/time.h"

namespace drumlin::sim {

enum class NodeFault : uint8_t { kKill, kPower, kStop, kSuspend, kIsolate, kDepose };
enum class LinkFault : uint8_t { kDown, kOneWay, kSilent, kReset, kSlow };
enum class RemoteFault : uint8_t {
  kDown,     // closes connections
  kHang,     // answers nothing
  kLossy,    // throttles, fails, loses answers, and applies requests late
  kRefuses,  // some writes for good, and moves the leaders of Kafka
  kGarbles,  // stores other bytes in the tier
  kSlow,     // answers after a second or two
};

enum class SiteDrill : uint8_t {
  kRot,           // rot: one site loses a body, and must get it from the other
  kRemoveTier,    // remove_tier: refused while the standby needs it, and possible afterwards
  kFork,          // fork: a detached standby takes writes, and leaves the remotes alone
  kAbandon,       // abandon: a former primary is fenced although its successor has detached
  kDeleteBucket,  // delete_bucket: permanent deletes still reach a destination that was away
  kLoseCopies,    // lose_copies: a resync brings back what the destination has lost
  kDamageTier,    // damage_tier: damaged objects of the tier are never served, and can be put back
  kRestore,       // restore: a restored marker of a lifecycle rule is still not copied
  kDescribe,      // describe: metadata that is replaced without rules is copied later
  kCompare,       // compare: a comparison tells values of one size and date apart
};

struct SiteStep {
  enum class Kind : uint8_t {
    kRun,
    kAwait,
    kSettle,
    kFollow,
    kEnrol,
    kSwitch,
    kPromote,
    kVerify,
    kHasty,
    kLink,
    kRemote,
    kSkew,
    kAim,
    kDrill,
    kNodeFault,
  };
  Kind kind = Kind::kSettle;
  Duration length{};  // kSkew: the error, with its sign
  uint32_t site = 0;
  uint32_t node = 0;
  std::optional<NodeFault> of_node;  // kAim without it: the link goes down
  LinkFault of_link = LinkFault::kDown;
  RemoteFault of_remotes = RemoteFault::kDown;
  SiteDrill drill = SiteDrill::kRot;
  std::string probe;
  uint32_t skip = 0;
  bool hasty = false;

  bool promotes() const { return kind == Kind::kPromote || kind == Kind::kHasty || hasty; }
  bool changes_roles() const { return kind == Kind::kSwitch || promotes(); }

  // Nothing: the line is no step, or a number is out of range.
  static std::optional<SiteStep> parse(std::string_view line);
};

}  // namespace drumlin::sim
