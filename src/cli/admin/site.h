// `drumlin admin site`. Each returns 0, or 1 with the reason on standard error.
#pragma once

#include <string>
#include <vector>

#include "cli/answer.h"
#include "cli/settings.h"

namespace drumlin::cli {

struct FollowFlags {
  std::vector<std::string> urls;
  std::vector<std::string> own_urls;
  std::string max_lag;      // empty: as before
  std::string bytes_per_s;  // the same
  bool plain_http = false;
  bool discard_lost = false;
  bool no_wait = false;
};
// Waits for the first complete copy.
int run_admin_site_follow(const Settings& settings, const FollowFlags& flags, bool json);
int run_admin_site_status(const Settings& settings, bool json);
// `task`: "switch", "promote" or "detach". Waits for its end.
int run_admin_site_change(const Settings& settings, const std::string& task, bool json);
// Waits for the end. 1 also if there were differences.
int run_admin_site_verify(const Settings& settings, bool json);
// With `json`, one change on each line.
int run_admin_site_lost(const Settings& settings, bool json);

// The lines of `site status`, for the answer of GET /v1/site.
std::string site_in_words(const schema::Site& site);

}  // namespace drumlin::cli
