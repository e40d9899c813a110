// What takes the place of MinIO's variables that are not translated. Internal to the room.
#pragma once

#include <string>
#include <string_view>

namespace drumlin::minio {

// For a warning: names Drumlin's setting, or says that there is none.
std::string counterpart_of(std::string_view variable);

}  // namespace drumlin::minio
