// Checks wal::explain(), which `drumlin inspect` prints, on the files of a log that was closed.
#pragma once

#include <string>

#include "sim/rigs/wal/findings.h"
#include "sim/rigs/wal/log_model.h"
#include "sim/runtime/disk.h"

namespace drumlin::sim {

// Each file must be explained as sound, and as damaged once a bit of it is flipped. The log's files
// together must show each entry of `logs`. REQUIRES: no fault has left damage on the disk.
void inspect_files(const SimDisk& disk, const std::string& directory, const GroupLogs& logs,
                   Findings& findings);

}  // namespace drumlin::sim
