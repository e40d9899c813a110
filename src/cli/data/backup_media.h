// Where `drumlin backup` keeps its files: in a directory, or on an S3 server.
#pragma once

#include <memory>
#include <string>
#include "backup/files.h"
#include "cli/data/remotes.h"

namespace drumlin::cli {

// `place`: a directory, or "s3://BUCKET[/PREFIX]" on the server `remote`. kInvalidArgument.
Result<std::unique_ptr<backup::Medium>> open_medium(Runtime& runtime, const std::string& place,
                                                    const RemoteFlags& remote);

}  // namespace drumlin::cli
