// What `mc replicate` and `mc ilm tier` share. Internal to the room.
#pragma once

#include <boost/json/object.hpp>
#include <string>
#include <string_view>

#include "minio/admin/call.h"
#include "store/remotes.h"

namespace drumlin::minio {

// kInvalidArgument unless the body is an object.
Result<boost::json::object> remote_request_in(std::string_view body);
// These two return what is empty for a member that is missing, or has another type.
std::string member_text(const boost::json::object& object, std::string_view name);
boost::json::object member_object(const boost::json::object& object, std::string_view name);

// The record of that kind. Yields.
Result<shard::Remote> find_remote(AdminCall& call, std::string_view name, shard::Remote::Kind kind);

}  // namespace drumlin::minio
