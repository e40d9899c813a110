// `drumlin admin remote` and `drumlin admin tier`. Each returns 0, or 1 with the reason on standard
// error.
#pragma once

#include <map>
#include <optional>
#include <string>
#include <vector>

#include "cli/answer.h"
#include "cli/settings.h"

namespace drumlin::cli {

struct RemoteCommand {
  bool of_tier = false;
  std::string name;
  std::vector<std::string> urls;
  std::map<std::string, std::optional<std::string>> texts;  // by their names in the API
  std::optional<std::vector<std::string>> tenants;
  std::optional<std::string> bytes_per_s;
  std::optional<bool> restore_required;
  std::optional<bool> plain;
  std::optional<bool> no_tags;
  bool no_check = false;
};

// Adds the remote, or changes what the command gives.
int run_admin_remote_put(const Settings& settings, const RemoteCommand& command, bool adds);
// `task`: "remove", "pause", "resume" or "check".
int run_admin_remote_change(const Settings& settings, const std::string& name,
                            const std::string& task, bool of_tier);
// `folder`: the id of a cluster; empty: that of this one.
int run_admin_tier_unused(const Settings& settings, const std::string& name,
                          const std::string& folder, bool as_json);
int run_admin_remote_list(const Settings& settings, bool only_tiers, bool json);

// The table of `remote list`, for the list of GET /v1/remotes.
std::string remotes_in_words(const std::vector<schema::Remote>& remotes);

}  // namespace drumlin::cli
