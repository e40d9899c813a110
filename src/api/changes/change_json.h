// Changes of a bucket or namespace as JSON. Internal to the room.
#pragma once

#include <optional>
#include <string_view>

#include "feed/window.h"
#include "schema/schema.h"

namespace drumlin::api {

// The names in the parameter `kinds`: "written", "deleted", ...
std::string_view kind_name(shard::Event::What what);
std::optional<shard::Event::What> kind_named(std::string_view name);

// `bucket` may be a namespace. `before`: include the previous state of the object.
schema::Change describe_change(std::string_view bucket, const feed::Change& change, bool before);

}  // namespace drumlin::api
