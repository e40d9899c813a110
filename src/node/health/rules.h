// The judgement of a node's health. Pure.
//
// To add a condition:
//   1. add what it needs to Facts, and fill that in Monitor::facts();
//   2. write a function that adds its findings, and a row for it, in the file of its subject:
//      service_rules.cpp, cluster_rules.cpp, storage_rules.cpp, or another *_rules.cpp;
//   3. add a case to tests/node/health/rules_test.cpp, and a row to docs/HEALTH.md.
#pragma once

#include <span>
#include <string_view>
#include <vector>

#include "node/health/condition.h"
#include "node/health/facts.h"

namespace drumlin::node::health {

using Findings = std::vector<Finding>;

struct Rule {
  std::string_view id;
  Severity severity;
  void (*find)(const Facts& facts, Findings& out);
};

std::span<const Rule> service_rules();  // whether requests can be served
std::span<const Rule> cluster_rules();  // nodes, copies and moves
std::span<const Rule> storage_rules();  // disks, drives, damage and coded bodies
std::span<const Rule> secret_rules();   // changes of secrets
std::span<const Rule> site_rules();     // a standby and its primary
std::span<const Rule> remote_rules();   // brokers, bucket replication and tiers
// In this order, which decides what a node that is not ready names first.
std::vector<Rule> all_rules();

// The most severe come first. With `prefix`, only the rules whose ids begin with it are applied.
Conditions judge(const Facts& facts, std::string_view prefix = {});

// How the cause of node_unreachable begins.
std::string unreachable_text(NodeId node);
// The paths of these nodes in Facts::machine, as a command takes them.
std::string drive_paths(const Facts& facts, const placement::Nodes& nodes);
// The next step for copies or fragments that the nodes which are away may have. `otherwise` if all
// nodes are there.
std::string next_for_absent_nodes(const Facts& facts, std::string_view otherwise);

inline constexpr const char* kClientsNoticeNothing = "none";
inline constexpr const char* kNextForLostFragments =
    "bring back the nodes and drives that `drumlin admin doctor` names, or adopt former ones with "
    "`drumlin admin drive add --adopt`; wipe none of them. If there are none, upload again or "
    "delete the objects that `drumlin admin verify` names";
inline constexpr const char* kNextForMissingFiles =
    "if the files still exist elsewhere, copy them back, but overwrite no other file; the node may "
    "keep running. Otherwise keep all nodes running: `drumlin admin repair` fetches their bodies, "
    "or names the lost objects";
inline constexpr const char* kNextForUnreadableFiles =
    "give the files and their directories to the user that runs the node, with `chown -R`; then "
    "run `drumlin admin verify`";
inline constexpr const char* kNextForLostRows =
    "keep the disk; stop the node, and run `drumlin admin salvage`, which deletes nothing";
inline constexpr const char* kNextForDamagedObjects =
    "start all nodes, adopt former drives with `drumlin admin drive add --adopt`, and run "
    "`drumlin admin verify --deep`; upload again the objects that it still names, abort such "
    "uploads, and run it once more";

}  // namespace drumlin::node::health
