#include "cli/commands/commands.h"

#include <cstdio>

namespace drumlin::cli {

int report_settings_error(const Status& status) {
  std::fprintf(stderr, "drumlin: %s\n", status.message().c_str());
  return status.is(Code::kInvalidArgument) ? kUsage : 1;
}

int run_with_settings(const Arguments& args, const CommandAction& action, Role role) {
  Settings settings;
  const Status read = read_settings(args.sources, role, settings);
  return read.ok() ? action(settings) : report_settings_error(read);
}

void set_action(CLI::App& command, Arguments& args, CommandAction action, Role role) {
  command.callback([&args, role, action = std::move(action)] {
    args.run = [&args, role, action] { return run_with_settings(args, action, role); };
  });
}

void add_sources(CLI::App& command, Sources& sources) {
  command.add_option("--config", sources.config_file, "TOML file")->type_name("FILE");
  command.add_option("--data", sources.data, "data directory (node.data)")->type_name("DIR");
  command.add_option("--listen", sources.listen, "address of the three listeners (node.listen)")
      ->type_name("ADDRESS");
  command.add_option("--port", sources.port, "ports.s3; ports.api and ports.peer follow it")
      ->type_name("N")
      ->check(CLI::Range(0, 65533).description(""));
  command.add_option("--set", sources.set, "any setting: --set log.level=debug (see --settings)")
      ->type_name("NAME=VALUE");
}

CLI::App& add_client_command(CLI::App& group, const char* name, const char* help, Arguments& args) {
  CLI::App* const command = group.add_subcommand(name, help);
  add_sources(*command, args.sources);
  command
      ->add_option("--ca", args.sources.ca_file,
                   "PEM file: speak TLS, believe whom these have issued")
      ->type_name("FILE");
  return *command;
}

void add_json(CLI::App& command, Arguments& args) {
  command.add_flag("--json", args.json, "as the API answers it");
}

}  // namespace drumlin::cli
