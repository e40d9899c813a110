#include "cli/commands/commands.h"

#include <cstdio>

#include "base/text/duration.h"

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

CLI::Validator duration_in_seconds(uint32_t min, uint32_t max) {
  const auto convert = [min_ms = min * uint64_t{1000},
                        max_ms = max * uint64_t{1000}](std::string& text) {
    const auto ms = parse_duration_ms(text, 1000);
    if (!ms || *ms < min_ms || *ms > max_ms || *ms % 1000 != 0) {
      return "give a duration in whole seconds, such as 30s, 5m or 1h30m, from " +
             format_duration_ms(min_ms) + " to " + format_duration_ms(max_ms);
    }
    text = std::to_string(*ms / 1000);
    return std::string();
  };
  return {convert, ""};
}

std::string refuse_empty_value(const std::string& value) {
  return value.empty() ? "the value is empty" : "";
}

void add_sources(CLI::App& command, Sources& sources) {
  command.add_option("--config", sources.config_file, "the node's configuration file, in TOML")
      ->type_name("FILE");
  command.add_option("--data", sources.data, "data directory (node.data)")->type_name("DIR");
  command
      .add_option("--listen", sources.listen, "address of the S3, API and peer ports (node.listen)")
      ->type_name("ADDRESS");
  command
      .add_option("--port", sources.port,
                  "the S3 port (ports.s3); the next two are the API and peer ports")
      ->type_name("N")
      ->check(CLI::Range(0, 65533).description(""));
  command
      .add_option("--set", sources.set,
                  "set any setting, such as log.level=debug; see `drumlin server --settings`")
      ->type_name("NAME=VALUE");
}

CLI::App& add_client_command(CLI::App& group, const char* name, const char* help, Arguments& args) {
  CLI::App* const command = group.add_subcommand(name, help);
  add_sources(*command, args.sources);
  command
      ->add_option("--ca", args.sources.ca_file,
                   "use TLS, and trust the CA certificates in this PEM file")
      ->type_name("FILE");
  return *command;
}

CLI::App& add_json_command(CLI::App& group, const char* name, const char* help, Arguments& args,
                           JsonAction action) {
  CLI::App& command = add_client_command(group, name, help, args);
  add_json(command, args);
  set_action(command, args, [&args, action = std::move(action)](const Settings& s) {
    return action(s, args.json);
  });
  return command;
}

CLI::App& add_group(CLI::App& parent, const char* name, const char* help) {
  return *parent.add_subcommand(name, help)->require_subcommand(1);
}

void add_json(CLI::App& command, Arguments& args) {
  command.add_flag("--json", args.json, "print the API's JSON response");
}

}  // namespace drumlin::cli
