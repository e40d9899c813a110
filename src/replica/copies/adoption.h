// The check before a node takes over the drive of another data directory.
//
// The label cannot decide that: a removed node leaves no record, and a cluster that was made from a
// survivor has another id. So the files are compared with the checksums in the shards' rows. The
// drive of another cluster must be refused, because its files would be deleted as garbage here.
#pragma once

#include <cstdint>
#include <vector>

#include "drives/body_file.h"
#include "drives/drive_queue.h"
#include "replica/copies/proof.h"

namespace drumlin::replica {

enum class FileMatch : uint8_t { kUndecided, kSame, kOther };
// Whether the file has the bytes of the body with its number. Pure.
FileMatch compare_file(const drives::Trailer& file, const shard::LargeBody& row);

// As drives::DriveSet::CheckFiles. Reads the drive, and does not change it. Yields.
// kFailedPrecondition: the files are not of this cluster, or a shard cannot be asked.
Result<std::vector<drives::FileId>> check_for_adoption(drives::DriveQueue& drive, uint32_t shards,
                                                       CopyProof& proof);

}  // namespace drumlin::replica
