// Entry: what the audit log says about one request.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "base/time.h"

namespace drumlin::audit {

// No field may hold a secret. Text of clients may have any bytes.
struct Entry {
  WallTime time{};
  std::string_view port;  // "s3" or "api"
  std::string_view request_id;
  std::string_view user;        // empty: the caller was not authenticated
  std::string_view access_key;  // only one that exists: a mistyped one could be a secret
  std::string_view address;
  std::string_view method;
  std::string_view action;  // as in policies, if the request got that far
  std::string_view resource;
  int status = 0;                          // 0: the client left before the answer
  std::string_view error = {};             // its code
  std::string_view source = {};            // of a copy or a rename
  std::span<const std::string> keys = {};  // that a request for several has named for changes
  bool denied = false;                     // although its status is not 401, 403 or 429
  bool root = false;                       // the caller is root, whose name a user may have, too
};

// Appends a JSON object without its closing brace, and without a line break.
void append_fields(std::string& out, const Entry& entry, uint64_t node);

}  // namespace drumlin::audit
