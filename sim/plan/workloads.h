// The workloads of a seed's plan, and the fibers that it holds; part of generate().
//
// A bug of a feature needs several of its operations inside one short window. So half of the plans
// have only the S3 clients, and the others run one or two more workloads intensely, with few S3
// operations. No seed pays for a workload that it does not use.
#pragma once

#include "base/rng.h"
#include "sim/plan/plan.h"
#include "sim/plan/themes.h"

namespace drumlin::sim {

struct Workloads {
  bool bank = false;           // Plan::transfers
  bool versions = false;       // Plan::revisions
  bool configuration = false;  // Plan::curator_steps
  bool ledger = false;         // Plan::ledger_steps
  bool model = false;          // Plan::model_steps
  bool tenants = false;        // Plan::tenant_steps
  bool serial = false;         // Plan::serial_steps
  bool reactions = false;      // Plan::reactions; only with `serial`
  bool keys = false;           // Plan::key_steps
  bool appends = false;        // Plan::appenders
  bool races = false;          // Plan::races
  bool many_shards = false;    // enough for a namespace of 16 partitions

  bool any() const { return bank || need_buckets(); }
  bool need_buckets() const {
    return versions || configuration || ledger || model || tenants || serial || keys || appends ||
           races;
  }
};

Workloads draw_workloads(uint64_t seed, Theme theme, const Scenario& scenario);
// Chooses the sizes that the scenario leaves at their defaults.
Scenario with_workloads(const Workloads& workloads, Theme theme, Scenario scenario);
// REQUIRES: the plan has its operations, faults and limits.
void add_workloads(Rng rng, const Workloads& workloads, const Scenario& scenario, Plan& plan);
// Mostly in the code that the workloads use.
void draw_holds(Rng rng, const Workloads& workloads, const Scenario& scenario, Plan& plan);

}  // namespace drumlin::sim
