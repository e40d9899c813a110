// Where `drumlin backup` keeps its files: in a directory, or on an S3 server.
#pragma once

#include <memory>
#include <optional>
#include <string>
#include "backup/files.h"
#include "backup/save.h"
#include "cli/data/remotes.h"

namespace drumlin::cli {

// Nothing unless `place` is "s3://BUCKET[/PREFIX]".
std::optional<backup::BucketPlace> bucket_place(std::string_view place);

// `place`: a directory, or "s3://BUCKET[/PREFIX]" on the server `remote`. kInvalidArgument.
Result<std::unique_ptr<backup::Medium>> open_medium(Runtime& runtime, const std::string& place,
                                                    const RemoteFlags& remote);

}  // namespace drumlin::cli
