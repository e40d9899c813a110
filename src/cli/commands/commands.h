// Declares the commands and their flags. CLI11 is slow to compile, so this folder is compiled in
// one batch with server/main.cpp, and the code that runs the commands does not include it.
#pragma once

#include <CLI/CLI.hpp>
#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "cli/data/remotes.h"
#include "server/config/sources.h"

namespace drumlin::cli {

using server::Role;
using server::Sources;

inline constexpr int kUsage = 2;  // the exit code for an invalid command line or configuration

// The parsed command line. Commands share the fields of their common flags.
struct Arguments {
  Sources sources;
  bool json = false;
  // The program that `kv lock` runs. CLI11 does not see it: it would split "[a,b]" into two words.
  std::vector<std::string> after_dashes;
  std::function<int()> run;  // the selected command
  std::vector<std::shared_ptr<void>> storage;

  // Creates storage for the flags of one command. It lives as long as this object.
  template <typename T>
  T& make() {
    return *static_cast<T*>(storage.emplace_back(std::make_shared<T>()).get());
  }
};

// Prints why the settings cannot be read, and returns the exit code.
int report_settings_error(const Status& status);

// Runs a command with the settings that were read for it. Returns the exit code.
using CommandAction = std::function<int(const Settings&)>;
int run_with_settings(const Arguments& args, const CommandAction& action,
                      Role role = Role::kClient);
void set_action(CLI::App& command, Arguments& args, CommandAction action,
                Role role = Role::kClient);

// Adds a command that talks to a running node, with --ca and the flags of add_sources().
CLI::App& add_client_command(CLI::App& group, const char* name, const char* help, Arguments& args);
// The same for a command that also has --json, with its action.
using JsonAction = std::function<int(const Settings&, bool json)>;
CLI::App& add_json_command(CLI::App& group, const char* name, const char* help, Arguments& args,
                           JsonAction action);
// Adds a command that only has subcommands.
CLI::App& add_group(CLI::App& parent, const char* name, const char* help);

// Adds a required positional argument.
template <typename T>
CLI::Option* add_argument(CLI::App& command, const char* name, T& value, const char* help) {
  return command.add_option(name, value, help)->required()->type_name("");
}
// For transform(): turns a duration such as 5m, or a number of seconds, into seconds.
CLI::Validator duration_in_seconds(uint32_t min, uint32_t max);
// For check(): an unset shell variable must not turn a condition, a limit or encryption off.
std::string refuse_empty_value(const std::string& value);
// Adds --config, --data, --listen, --port and --set.
void add_sources(CLI::App& command, Sources& sources);
void add_json(CLI::App& command, Arguments& args);
// Adds the flag `name` for the URL of another S3 server, and --s3-region and --s3-ca.
CLI::Option* add_remote_flags(CLI::App& command, const char* name, const char* help,
                              RemoteFlags& flags);

// One function for each file of this folder.
void add_admin_commands(CLI::App& admin, Arguments& args);
void add_cluster_commands(CLI::App& admin, Arguments& args);
void add_capacity_commands(CLI::App& admin, Arguments& args);
void add_site_commands(CLI::App& admin, Arguments& args);
void add_remote_commands(CLI::App& admin, Arguments& args);
void add_user_commands(CLI::App& admin, Arguments& args);
void add_tenant_commands(CLI::App& admin, Arguments& args);
void add_kv_commands(CLI::App& app, Arguments& args);
void add_transfer_commands(CLI::App& app, Arguments& args);
void add_capture_commands(CLI::App& app, CLI::App& admin, Arguments& args);
// Call it after all admin commands are declared.
void add_admin_help(CLI::App& admin);

}  // namespace drumlin::cli
