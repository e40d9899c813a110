// The rig of sites (src/site): two whole clusters in one world, with clients and an operator. Site
// 0 has the data at first. Nodes count from 1 in each site. Times are in ms.
//
//   sites NODES NODES SHARDS  must be first: the founders of both sites. It takes seed=N, cut=MS,
//                             link=MS (one way), feed=BYTES, inline=BYTES, buggify=PERCENT,
//                             max_lag=MS, budget=BYTES, reactors=N, and the flags encrypted,
//                             rocksdb, remotes (remotes/workload.h) and gaps (consumers miss
//                             changes)
//   run MS                    time passes. Clients work all the time (chains.h, churn.h)
//   settle                    faults end, and the operator pairs the sites; then they must be equal
//
// The operator does one task after another, while the schedule goes on:
//
//   follow                    pairs the sites, also after a promotion, and awaits a complete copy
//   enrol                     the same, without waiting
//   switch, promote, verify   at the standby
//   await MS                  time passes until the tasks are done, but no longer than this
//   hasty                     promotes the standby at once, whatever the other task is
//   grow SITE                 a new node joins
//   drain SITE NODE           drains it, and makes it active again when the sites settle
//   code SITE                 turns erasure coding on
//
// Faults, each for MS:
//
//   kill|power|stop|pause|isolate SITE NODE MS     NODE 0: all; isolate: from its own site only
//   link down|one_way|silent|reset|slow MS         between the sites
//   remote down|hang|lossy|refuses|garbles MS      see remotes/servers.h
//   depose SITE NODE MS       pauses the node and hides its successors, as a cut begins
//   skew SITE MS [behind]     the clocks of the site are wrong from now on
//   hold PART EVERY LONGEST   single fibers wait; PART: site/, router/, replica/, router/site_gate
//   aim PROBE SKIP MS FAULT [hasty]   when a node reaches the probe, such as site.staged, after
//                             SKIP times. FAULT: kill, power, pause, isolate or down (the link)
//
// A schedule that begins with `hosts` has one cluster, and the commands of hosts/rig.h.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>

#include "observe/log.h"
#include "sim/rigs/rig.h"

namespace drumlin::sim {

struct Meter;

inline constexpr std::string_view kSitesRig = "sites";

Schedule draw_sites_schedule(Rng rng, bool with_remotes);

struct SitesRun {
  std::optional<Failure> failure;
  uint64_t checks = 0;
  uint64_t trace_hash = 0;
  uint64_t events = 0;
  std::map<std::string, uint64_t, std::less<>> probes;
};
// `log` gets the nodes' lines, and `meter` counts events; both may be null. Throws
// std::invalid_argument for an invalid command.
SitesRun play_sites(const Schedule& schedule, const ScheduleListener& listener,
                    const observe::LogSink& log, Meter* meter);

}  // namespace drumlin::sim
