// drumlin: the daemon and the admin commands. Only this file, offline/commands.cpp and cli/commands/
// use CLI11: they declare the commands, and pass the arguments to the files that do the work.
#include <CLI/CLI.hpp>
#include <algorithm>
#include <cstdio>
#include <string>
#include <string_view>
#include <vector>

#include "cli/api_call.h"
#include "cli/commands/commands.h"
#include "cli/shell/command.h"
#include "cli/shell/completion.h"
#include "minio/start.h"
#include "server/config/settings_page.h"
#include "server/config/suggestions.h"
#include "server/daemon.h"
#include "server/launcher/launcher.h"
#include "server/offline/commands.h"
#include "server/version.h"

namespace {

using namespace drumlin::cli;
using namespace drumlin::server;

int list_settings(const Sources& sources) {
  Settings settings;
  if (const drumlin::Status read = read_unchecked_settings(sources, settings); !read.ok())
    return report_settings_error(read);
  for (const auto& [name, value] : describe(settings))
    std::printf("%s = %s\n", name.c_str(), value.c_str());
  return 0;
}

int run_server(const Settings& settings, bool only_check) {
  if (settings.config.is_drive_of_machine()) {
    return report_settings_error(bad_input(settings.data_dir + " belongs to one of " +
                                           std::to_string(settings.config.members.size()) +
                                           " drives that serve together: name them all"));
  }
  if (!settings.directories.empty())
    return only_check ? check_launcher(settings) : run_launcher(settings);
  return only_check ? check_daemon(settings) : run_daemon(settings);
}

void add_server(CLI::App& app, Arguments& args) {
  CLI::App* const server =
      app.add_subcommand("server", "run one node, or one on each drive, until SIGINT or SIGTERM");
  add_sources(*server, args.sources);
  server
      ->add_option("DIR", args.sources.directories,
                   "same as --data; without a configuration or keys, the node creates both there. "
                   "With 3 to 16, such as /d{1...4}, the server survives the loss of any one")
      ->type_name("");
  server
      ->add_option("--join", args.sources.join,
                   "join this node's cluster, or find it again after addresses have changed")
      ->type_name("HOST:PEER_PORT");
  server
      ->add_option("--token", args.sources.token,
                   "the token for --join, from `drumlin admin token`")
      ->type_name("TOKEN");
  server->add_flag("--beside-minio", args.sources.beside_minio,
                   "allow a first start on several directories that hold MinIO's data");
  server->add_flag("--quiet", args.sources.quiet, "do not print addresses, keys and examples");
  for (const drumlin::minio::Flag& flag : drumlin::minio::flags()) {
    const std::string name(flag.name);
    const auto keep = [&args, name](const std::string& value) {
      args.sources.minio_flags[name] = value;
    };
    server->add_option_function<std::string>(name, keep, std::string(flag.help))
        ->type_name(std::string(flag.value));
  }
  CLI::Option* const list =
      server->add_flag("--settings")
          ->description("list all settings with their effective values, without secrets");
  CLI::Option* const check = server->add_flag("--check")->description(
      "check the configuration and its files, and start nothing");
  check->excludes(list);
  server->callback([&args, list, check] {
    args.run = [&args, list, check] {
      if (*list) return list_settings(args.sources);
      const auto run = [check](const Settings& s) { return run_server(s, check->count() > 0); };
      return run_with_settings(args, run, Role::kNode);
    };
  });
  server->add_flag_callback(
      "--explain-settings",
      [] {
        std::fputs(settings_page().c_str(), stdout);
        throw CLI::Success();
      },
      "print the reference of all settings as Markdown and exit");
}

// -- the commands as data

Value value_of(const CLI::Option& option) {
  if (option.get_items_expected_max() == 0) return Value::kNone;
  const std::string type = option.get_positional() ? option.get_name() : option.get_type_name();
  if (type == "FILE") return Value::kFile;
  if (type == "DIR" || type == "PATH" || type == "PLACE") return Value::kDirectory;
  return type == "NAME=VALUE" ? Value::kSetting : Value::kText;
}

Command tree_of(const CLI::App& app) {
  Command out{app.get_name(), app.get_description(), {}, {}};
  for (const CLI::Option* option : app.get_options()) {
    Flag flag{"", option->get_description(), value_of(*option), {}};
    if (!option->get_lnames().empty()) flag.name = "--" + option->get_lnames().front();
    // CLI11 shows the values of IsMember() only in the type's name, as "TEXT:{on,off}".
    if (const std::string type = option->get_type_name(); type.ends_with('}')) {
      const size_t first = type.find('{') + 1;
      flag.value = Value::kOneOf;
      flag.choices = CLI::detail::split(type.substr(first, type.size() - first - 1), ',');
    }
    out.flags.push_back(std::move(flag));
  }
  for (const CLI::App* sub : app.get_subcommands([](const CLI::App*) { return true; }))
    out.commands.push_back(tree_of(*sub));
  return out;
}

void add_completion(CLI::App& app, Arguments& args, std::string& shell) {
  CLI::App* const command = app.add_subcommand("completion", "print a shell completion script");
  command->add_option("SHELL", shell, "bash, zsh or fish")
      ->required()
      ->check(CLI::IsMember(kShells));
  command->callback([&] {
    args.run = [&] {
      std::fputs(completion(tree_of(app), setting_names(), shell).c_str(), stdout);
      return 0;
    };
  });
}

// -- usage errors

// The deepest command that the arguments name. CLI11 reports an unknown command only as a missing one.
struct ResolvedCommand {
  Command command;
  std::string path;     // "drumlin admin"
  std::string unknown;  // the first argument that is not one of its subcommands
};

ResolvedCommand resolve_command(const CLI::App& app, int argc, char** argv) {
  ResolvedCommand out{tree_of(app), "drumlin", ""};
  for (int i = 1; i < argc && !out.command.commands.empty(); ++i) {
    const std::string word = argv[i];
    if (word.starts_with("-")) break;
    bool found = false;
    for (const Command& sub : std::vector(out.command.commands)) {
      if (sub.name != word) continue;
      out.command = sub;
      out.path += " " + word;
      found = true;
      break;
    }
    if (!found) {
      out.unknown = word;
      break;
    }
  }
  return out;
}

// Lists the subcommands when none was given.
int print_commands(const ResolvedCommand& at, const CLI::App& admin) {
  if (at.path == "drumlin") {
    std::fprintf(stderr,
                 "Drumlin %s: a strongly consistent, S3-compatible object store\n\n"
                 "  drumlin server        start a node here, with generated keys\n"
                 "  drumlin admin status  show the status of a running node\n"
                 "  drumlin kv            read and write small values from the shell\n"
                 "  drumlin watch         print the changes of a bucket as they happen\n"
                 "  drumlin import        move data in, from an archive or another S3 server\n"
                 "  drumlin --help        all commands\n",
                 kVersion);
    return kUsage;
  }
  std::fprintf(stderr, "drumlin: \"%s\" wants one of its commands:\n", at.path.c_str());
  if (at.path == "drumlin admin") {
    std::fprintf(stderr, "\n%s\n", admin.get_footer().c_str());
    return kUsage;
  }
  for (const Command& sub : at.command.commands)
    std::fprintf(stderr, "  %s %-10s %s\n", at.path.c_str(), sub.name.c_str(), sub.help.c_str());
  return kUsage;
}

// Without their dashes.
std::vector<std::string> flags_of(const Command& command) {
  std::vector<std::string> out;
  for (const Flag& flag : command.flags) {
    if (!flag.name.empty()) out.push_back(flag.name.substr(2));
  }
  return out;
}

int report_unknown_command(const ResolvedCommand& at) {
  std::vector<std::string> names;
  std::string list;
  for (const Command& sub : at.command.commands) {
    names.push_back(sub.name);
    list += (list.empty() ? "" : ", ") + sub.name;
  }
  // `drumlin version` is meant as a flag.
  for (const std::string& flag : flags_of(at.command))
    names.push_back("--" + flag);
  const std::string near = nearest(at.unknown, names);
  std::fprintf(stderr, "drumlin: unknown command \"%s\"%s (%s)\n", at.unknown.c_str(),
               did_you_mean(near.empty() ? near : "\"" + at.path + " " + near + "\"").c_str(),
               list.c_str());
  return kUsage;
}

// Returns false if none of the arguments that CLI11 could not match is a flag.
bool report_unknown_flag(const ResolvedCommand& at, const std::vector<std::string>& not_placed) {
  for (const std::string& word : not_placed) {
    if (!word.starts_with("-") || word == "--") continue;
    const std::string flag = word.substr(0, word.find('='));
    const std::string args = flag.substr(std::min(flag.find_first_not_of('-'), flag.size()));
    const std::string near = nearest(args, flags_of(at.command));
    const std::string hint = did_you_mean(near.empty() ? near : "--" + near);
    std::fprintf(stderr, "drumlin: unknown flag %s%s (%s --help lists them)\n", flag.c_str(),
                 hint.c_str(), at.path.c_str());
    return true;
  }
  return false;
}

// CLI11 would drop the argument "++", which for it ends a subcommand.
bool has_bare_pluses(const Command& command, int argc, char** argv) {
  for (int i = 1; i < argc && std::string_view(argv[i]) != "--"; ++i) {
    const auto takes_it = [&](const Flag& flag) {
      return flag.value != Value::kNone && !flag.name.empty() && flag.name == argv[i - 1];
    };
    if (std::string_view(argv[i]) == "++" && std::ranges::none_of(command.flags, takes_it))
      return true;
  }
  return false;
}

}  // namespace

int main(int argc, char** argv) {
  if (argc > 0 && drumlin::minio::begins_with_program_name({argv + 1, argv + argc})) {
    ++argv;
    --argc;
  }
  CLI::App app("Drumlin: a strongly consistent, S3-compatible object store", "drumlin");
  app.require_subcommand(1);
  app.set_version_flag("--version", std::string("drumlin ") + kVersion);

  Arguments args;
  std::string shell;
  add_server(app, args);
  CLI::App& admin = add_group(app, "admin", "inspect and manage a node and its cluster");
  add_admin_commands(admin, args);
  add_cluster_commands(admin, args);
  add_capacity_commands(admin, args);
  add_site_commands(admin, args);
  add_remote_commands(admin, args);
  add_user_commands(admin, args);
  add_tenant_commands(admin, args);
  add_kv_commands(app, args);
  add_transfer_commands(app, args);
  add_capture_commands(app, admin, args);
  add_offline_commands(app, admin, args);
  add_admin_help(admin);
  add_completion(app, args, shell);

  const ResolvedCommand at = resolve_command(app, argc, argv);
  if (!at.unknown.empty()) return report_unknown_command(at);
  if (at.path == "drumlin kv lock") {
    char** const dashes = std::find(argv, argv + argc, std::string_view("--"));
    args.after_dashes.assign(std::min(dashes + 1, argv + argc), argv + argc);
    argc = static_cast<int>(dashes - argv);
  }
  if (has_bare_pluses(at.command, argc, argv)) {
    std::fputs("drumlin: put -- before the argument ++\n", stderr);
    return kUsage;
  }
  try {
    app.parse(argc, argv);
  } catch (const CLI::RequiredError& e) {
    if (report_unknown_flag(at, app.remaining(/*recurse=*/true))) return kUsage;
    if (!at.command.commands.empty()) return print_commands(at, admin);
    return app.exit(e) == 0 ? 0 : kUsage;
  } catch (const CLI::ParseError& e) {
    if (e.get_exit_code() != 0 && report_unknown_flag(at, app.remaining(/*recurse=*/true)))
      return kUsage;
    return app.exit(e) == 0 ? 0 : kUsage;
  }
  const int code = args.run();
  // A server's exit code tells its service manager only how the node has ended.
  if (code != 0 || at.path == "drumlin server") return code;
  const drumlin::Status printed = flush_output();
  return printed.ok() ? 0 : print_error(printed);
}
