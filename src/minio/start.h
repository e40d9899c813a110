// Translates the way in which MinIO is started, its flags and MINIO_ variables, to Drumlin's
// settings (docs/MOVING.md). Pure.
#pragma once

#include <functional>
#include <map>
#include <span>
#include <string>
#include <string_view>
#include <vector>

#include "base/status.h"
#include "setup/declaration.h"

namespace drumlin::minio {

struct Flag {
  std::string_view name;
  std::string_view value;
  std::string_view help;
};
// The flags that `drumlin server` takes for MinIO's sake.
std::span<const Flag> flags();

struct Invocation {
  std::map<std::string, std::string> flags;  // those of flags() that were given
  std::map<std::string, std::string> environment;
  std::function<Result<std::string>(const std::string& path)> read_file;
};

struct Assignment {
  std::string setting;
  std::string value;
  std::string source = {};  // the flag or variable; empty: a default of MinIO's
};

struct Start {
  std::vector<Assignment> keys;  // root's access key and secret key, or none
  std::vector<Assignment> settings;
  // For a node that uses `keys`, or has one of flags(). They come after `settings`.
  std::vector<Assignment> defaults;
  std::string directory;  // empty: none is named
  std::map<std::string, setup::Bucket> buckets;
  std::vector<std::string> warnings;
};

// kInvalidArgument names the flag or variable, and shows no secret.
Result<Start> translate(const Invocation& invocation);

// A store whose first start used Start::keys gets a file of this name, and these defaults for good.
inline constexpr std::string_view kMarkerFile = "first-started-as-minio";
std::vector<Assignment> lasting_defaults();

// kInvalidArgument, with the command that imports it, if `entries` are those of MinIO's data.
Status refuse_foreign_data(const std::string& directory, const std::vector<std::string>& entries);

// Whether the arguments begin with "minio server", as MinIO's image allows.
bool begins_with_program_name(std::span<char* const> arguments);

}  // namespace drumlin::minio
