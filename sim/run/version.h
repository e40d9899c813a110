// The version and commit of this build, as server/version.h has them for the daemon.
#pragma once

namespace drumlin::sim {

extern const char* const kVersion;

}  // namespace drumlin::sim
