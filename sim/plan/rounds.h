// What a plan with `operator_steps` does besides the operator's requests. It follows from the
// plan's seed and other lines, so it has no line of its own.
#pragma once

#include <cstdint>

#include "base/rng.h"
#include "sim/plan/plan.h"

namespace drumlin::sim {

// The model against which one client checks its answers.
enum class RoundKind : uint8_t {
  kNone,
  kIam,        // sim/workload/admin/iam_workload.h
  kUsers,      // sim/workload/rounds/users_round.h
  kVersions,   // sim/workload/rounds/versions_round.h
  kLifecycle,  // sim/workload/rounds/lifecycle_round.h
};

// Whether `operator_steps` counts requests, and does not choose a drill.
bool has_rounds(const Plan& plan);
RoundKind round_kind(const Plan& plan);
// The number of that client's steps.
uint32_t round_steps(const Plan& plan);
// Whether the bucket of a round of versions is backed up, pruned and restored.
bool round_has_backups(const Plan& plan);
// Whether no other client has users. Then nodes run with auth.strict, and users can be restored.
bool round_owns_users(const Plan& plan);

// Gives the buckets of some suitable plans to root, so that round_owns_users(), and gives rounds to
// some plans with old nodes.
// REQUIRES: the plan has all its operations and faults.
void draw_rounds(Rng rng, Plan& plan);

}  // namespace drumlin::sim
