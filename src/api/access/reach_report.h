// One page of the answer to "who can reach this bucket?". Pure, and too slow for a reactor.
//
// The first page starts with the public, root, the owner and the users of hidden tenants. Groups
// follow by name, and then users and roles. A user who can do only what every user can is left out.
#pragma once

#include <cstddef>
#include <string>
#include <string_view>

#include "schema/schema.h"
#include "store/users.h"

namespace drumlin::api {

struct ReachQuery {
  shard::BucketRecord bucket;
  store::UserTablePtr table;
  std::string root_access_key;
  WallTime now{};
  bool sees_all_tenants = false;  // otherwise only that of the bucket
  bool has_providers = false;     // of single sign-on
  std::string after;              // the "next" of the page before, or empty
  size_t limit = 100;             // of groups, users and roles
};

// Whether the text may be ReachQuery::after.
bool is_reach_cursor(std::string_view text);

// A page also ends when it has taken much work, so one with a "next" may be short or empty.
schema::AccessPage report_reach(const ReachQuery& query);

}  // namespace drumlin::api
