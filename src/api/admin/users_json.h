// Helpers of the routes for users, policies and groups. Internal to the
// room.
#pragma once

#include <map>
#include <string>
#include <string_view>

#include "api/admin/call.h"
#include "http/exchange.h"

namespace drumlin::api {

// For each name in the `list` of any record, the names of the records that have it.
using Holders = std::map<std::string_view, schema::Strings>;
template <typename Records, typename List>
Holders holders_in(const Records& records, List list) {
  Holders out;
  for (const auto& record : records) {
    for (const std::string& name : record.*list)
      out[name].emplace_back(record.name);
  }
  return out;
}

// kTooLarge: the body exceeds `max_bytes`. Yields.
Result<std::string> read_body(http::Exchange& exchange, size_t max_bytes);

// Parses {"name": ...}.
Result<std::string> read_name(std::string_view body);

// As RouteCall::translate(), for a change to the user table or to a bucket's settings. `in_use` is
// the error code for deleting something that is still referenced.
Status translate_change_error(const RouteCall& call, const Status& outcome,
                              std::string_view in_use);

// Changes the table of users, and logs `what` with the name `of`. Yields.
Status try_change(const AdminCall& request, std::string_view what, std::string_view of,
                  store::ChangeUsers change);
// The same, with the response 204.
Result<Response> change_users(const AdminCall& request, std::string_view what, std::string_view of,
                              store::ChangeUsers change);

}  // namespace drumlin::api
