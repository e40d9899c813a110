// Merges what minio::translate() makes of MinIO's flags and variables into the settings. Drumlin's
// own settings and stored keys win. Warnings go to standard error, for a node only.
#pragma once

#include "minio/start.h"
#include "server/config/sources.h"

namespace drumlin::server {

class MinioStart {
 public:
  // `sources` must outlive it.
  static Result<MinioStart> read(const Sources& sources, Role role);

  // Before a local node is looked for, because keys decide whether there is one.
  Status apply_directory_and_keys(Settings& settings);
  // After all other sources.
  Status apply_settings(Settings& settings) const;

 private:
  MinioStart(const Sources& sources, Role role, minio::Start start)
      : sources_(sources), role_(role), start_(std::move(start)) {}
  Status assign(const std::vector<minio::Assignment>& assignments, Settings& settings) const;
  void warn(const std::string& text) const;

  const Sources& sources_;
  const Role role_;
  const minio::Start start_;
  bool uses_keys_ = false;
};

// Writes the file that keeps minio::lasting_defaults() on, if Settings::marks_as_minio. Blocks.
Status mark_as_minio(const Settings& settings);

}  // namespace drumlin::server
