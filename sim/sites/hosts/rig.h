// The rig of hosts: one cluster whose nodes share machines, with a client that writes all the time.
// Nodes and hosts count from 1. Times are in ms.
//
//   hosts FOUNDERS SHARDS LAYOUT   must be first. LAYOUT has a digit for each of six nodes: its
//                                  host. It takes seed=N, reactors=N and buggify=PERCENT
//   run MS                         time passes
//   grow                           the next node joins
//   drain NODE, move SHARD FROM TO, code    the operator's commands, which may be refused
//   kill NODE MS                   one process dies
//   power|pause|isolate|stall|full HOST MS  all nodes of the host; stall, full: their disks
//
// At the end, faults and drains end, and all copies must be in place (checker.h). With three
// hosts, the clock of the largest then goes wrong, which must not change the cluster's time. Last,
// a host is lost, and every acknowledged write must be read without it.
#pragma once

#include "sim/sites/rig.h"

namespace drumlin::sim {

inline constexpr std::string_view kHostsCommand = "hosts";

Schedule draw_hosts_schedule(Rng rng);
// As play_sites().
SitesRun play_hosts(const Schedule& schedule, const ScheduleListener& listener,
                    const observe::LogSink& log, Meter* meter);

}  // namespace drumlin::sim
