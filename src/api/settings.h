// Settings of the API port of a node.
#pragma once

#include <cstdint>
#include <string>
#include <vector>

#include "auth/credentials.h"
#include "base/time.h"

namespace drumlin::api {

struct Settings {
  // Root's owner ID derives from the access key. It signs only without identity::Shared::root.
  auth::Credentials root;
  std::string metrics_token = {};            // empty: there is none
  Duration request_timeout = 10s;            // of each call to the store
  size_t body_bytes_per_user = 128U << 20U;  // as for S3: s3/settings.h
  bool tls = false;                          // clients connect by HTTPS
  std::string region = {};
  std::vector<std::string> cors_origins = {};  // in lower case; "*": all
  // How clients reach the two ports, without a slash at the end. Empty: by the request's host.
  std::string api_url = {};
  std::string s3_url = {};
  uint16_t s3_port = 0;
  Duration lifecycle_day = 24h;
  std::vector<std::string> webhooks = {};  // the names that buckets may send events to
  bool encrypts = false;                   // objects of buckets without a setting for that
};

}  // namespace drumlin::api
