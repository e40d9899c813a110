// The `drumlin admin` commands that show and change the nodes of a cluster. Each returns the exit
// code.
#pragma once

#include <boost/json/fwd.hpp>
#include <cstdint>
#include <string>
#include "server/config/config_file.h"

namespace drumlin::server {

struct ClusterOutput {
  bool json = false;     // prints the API's answer, and does not wait
  bool no_wait = false;  // returns once the change is recorded, before replicas have moved
};

// A line from the fields moves_left, bytes_left and seconds_left.
std::string progress_of_moves(const boost::json::value& cluster);

int run_admin_cluster(const Settings& settings, bool json);
int run_admin_token(const Settings& settings, uint64_t lifetime_s, bool json);
int run_admin_drain(const Settings& settings, uint64_t node, ClusterOutput output);
int run_admin_resume(const Settings& settings, uint64_t node, bool json);
int run_admin_remove(const Settings& settings, uint64_t node, bool json);
int run_admin_replicas(const Settings& settings, uint64_t count, ClusterOutput output);
int run_admin_move(const Settings& settings, uint64_t shard, uint64_t from, uint64_t to,
                   ClusterOutput output);
// `mode`: "on", "off" or "dry-run".
int run_admin_balance(const Settings& settings, const std::string& mode, ClusterOutput output);

}  // namespace drumlin::server
