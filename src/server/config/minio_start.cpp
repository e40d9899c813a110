#include "server/config/minio_start.h"

#include <fmt/format.h>

#include "base/text/text.h"
#include "host/host.h"
#include "host/operator.h"
#include "server/config/drive_label.h"
#include "server/config/local_dir.h"

namespace drumlin::server {
namespace {

constexpr size_t kMinRootSecretBytes = 8;

std::string marker_path(const Settings& settings) {
  return fmt::format("{}/{}", settings.data_dir, minio::kMarkerFile);
}

bool has_store(const Settings& settings) {
  return host::is_file(settings.data_dir + "/superblock");
}

// MinIO separates them by spaces. Earlier releases took all for one directory.
std::vector<std::string> volumes_in(const std::string& text) {
  if (host::is_directory(text)) return {text};
  std::vector<std::string> out;
  for (const std::string_view word : split(text, ' ')) {
    if (!word.empty()) out.emplace_back(word);
  }
  return out;
}

}  // namespace

Result<MinioStart> MinioStart::read(const Sources& sources, Role role) {
  auto start = minio::translate({sources.minio_flags, host::environment(), host::read_file});
  // A command must not fail because of variables that are meant for a server.
  if (!start.ok() && role == Role::kNode) return start.status();
  return MinioStart(sources, role, start.ok() ? std::move(*start) : minio::Start());
}

void MinioStart::warn(const std::string& text) const {
  if (role_ == Role::kNode) fmt::print(stderr, "drumlin: warning: {}\n", text);
}

Status MinioStart::apply_directory_and_keys(Settings& settings) {
  for (const std::string& warning : start_.warnings)
    warn(warning);
  if (!start_.directory.empty() && role_ == Role::kNode) {
    if (settings.given.contains("node.data") || !settings.directories.empty()) {
      warn(fmt::format("MinIO's variable for the data directory is ignored, because {} is set",
                       settings.directories.empty() ? "node.data" : "node.directories"));
    } else {
      DRUMLIN_TRY(apply_directories({.directories = volumes_in(start_.directory)}, settings));
    }
  }
  // The launcher looks at its drives itself, because one may hang.
  const bool is_single = settings.directories.empty() && !has_drive_label(settings.data_dir);
  const bool is_local = is_single && is_local_node(settings.data_dir);
  // The node would start a new, empty cluster beside its data.
  if (role_ == Role::kNode && is_single && !sources_.config_file.empty() && !has_store(settings) &&
      host::is_file(settings.data_dir + "/node-1/superblock")) {
    return {Code::kInvalidArgument,
            fmt::format("{0} was made without a configuration file, so its data is in {0}/node-1: "
                        "set node.data to that",
                        settings.data_dir)};
  }
  if (role_ == Role::kNode && is_single && !is_local && !has_store(settings)) {
    if (const auto entries = host::list_directory(settings.data_dir); entries.ok())
      DRUMLIN_TRY(minio::refuse_foreign_data(settings.data_dir, *entries));
  }
  if (start_.keys.empty()) return {};
  const minio::Assignment& access = start_.keys.at(0);
  const minio::Assignment& secret = start_.keys.at(1);
  const node::Config& config = settings.config;
  std::string winner;
  if (!config.join_token.empty()) winner = "a node that joins gets the keys of its cluster";
  if (is_local && sources_.config_file.empty()) winner = settings.data_dir + " has stored keys";
  if (!config.access_key.empty() || !config.secret_key.empty()) winner = "auth.access_key is set";
  if (!winner.empty()) {
    warn(fmt::format("{} and {} are ignored, because {}", access.source, secret.source, winner));
    return {};
  }
  if (access.value.empty() || secret.value.size() < kMinRootSecretBytes) {
    return bad_input(fmt::format("{} must be set, and {} must have at least {} characters",
                                 access.source, secret.source, kMinRootSecretBytes));
  }
  uses_keys_ = true;
  return assign(start_.keys, settings);
}

Status MinioStart::assign(const std::vector<minio::Assignment>& assignments,
                          Settings& settings) const {
  for (const minio::Assignment& each : assignments) {
    if (!settings.given.contains(each.setting)) {
      const Status set = apply_setting(each.setting, each.value, settings);
      if (!set.ok()) return set.with_context(each.source.empty() ? "--address" : each.source);
    } else if (!each.source.empty()) {
      warn(fmt::format("{} does not change {}, which is set", each.source, each.setting));
    }
  }
  return {};
}

Status MinioStart::apply_settings(Settings& settings) const {
  if (role_ == Role::kClient && !uses_keys_) return {};
  DRUMLIN_TRY(assign(start_.settings, settings));
  if (uses_keys_ || sources_.minio_flags.contains("--console-address"))
    DRUMLIN_TRY(assign(start_.defaults, settings));
  if (role_ == Role::kClient) return {};
  // What a file declares about a bucket says more.
  settings.setup.buckets.insert(start_.buckets.begin(), start_.buckets.end());
  if (!settings.directories.empty() || has_drive_label(settings.data_dir)) {
    settings.marks_as_minio = uses_keys_;  // only a first start records it, in the labels
    return {};
  }
  settings.marks_as_minio = uses_keys_ && !has_store(settings);
  if (!settings.marks_as_minio && !host::is_file(marker_path(settings))) return {};
  return assign(minio::lasting_defaults(), settings);
}

Status mark_as_minio(const Settings& settings) {
  if (!settings.marks_as_minio) return {};
  std::string text = "While this file exists, these settings have other defaults:\n";
  for (const minio::Assignment& each : minio::lasting_defaults())
    text += fmt::format("{} = {}\n", each.setting, each.value);
  return host::write_private_file(marker_path(settings), text, host::Existing::kReplace);
}

}  // namespace drumlin::server
