// What `mc replicate` and `mc ilm tier` share. Internal to the room.
#pragma once

#include <boost/json/object.hpp>
#include <functional>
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
// Changes some settings of a remote, and keeps what other requests change meanwhile. `edit` gets
// the record without its secrets, maybe several times.
Status edit_remote(AdminCall& call, const std::string& name, shard::Remote::Kind kind,
                   const std::function<void(shard::Remote&)>& edit);

}  // namespace drumlin::minio
