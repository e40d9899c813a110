// The settings of a node for webhooks and remotes.
#pragma once

#include <functional>
#include <string>
#include <vector>

#include "notify/dialer.h"
#include "notify/targets.h"
#include "proxy/proxy.h"

namespace drumlin::remote {

struct Settings {
  std::vector<notify::Target> webhooks = {};
  notify::DialSettings dial = {};
  uint32_t attempts = 10;     // after which a refused message is set aside
  Duration first_retry = 1s;  // doubles up to 64 times that
  std::string region = {};
  std::string root_access_key = {};  // for the canonical ids of owners
  Duration day = 24h;                // of lifecycle rules
  Duration delete_delay = 7 * 24h;   // for which a tier keeps an object that nothing names
  uint32_t check_days = 1;           // between two checks of a tier's objects
  std::function<std::string()> cluster_id = {};
  Proxies proxies = {};  // for S3 servers
  // For remotes with a role: the token service, and this node's token. Without one it is empty.
  std::string sts_url = {};
  std::function<Result<std::string>()> read_web_identity_token = {};
};

}  // namespace drumlin::remote
