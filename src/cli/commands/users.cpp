// The flags of `drumlin admin users`, `keys`, `groups` and `policy`.
#include "cli/admin/users.h"
#include "cli/admin/apply.h"
#include "cli/admin/policy.h"
#include "cli/admin/user_policies.h"
#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

// `admin users` or `admin keys` with their verbs.
void add_users(CLI::App& admin, bool keys, Arguments& args, UsersCommand& own) {
  CLI::App& group = keys ? add_group(admin, "keys", "manage the access keys of users")
                         : add_group(admin, "users", "manage users other than root");
  const auto add = [&](const char* verb, const char* help, const char* what,
                       const char* what_help) {
    CLI::App& command =
        add_json_command(group, verb, help, args, [&own, keys, verb](const Settings& s, bool json) {
          own.keys = keys;
          own.verb = verb;
          own.json = json;
          return run_admin_users(s, own);
        });
    CLI::Option* const name = command.add_option(what, own.name, what_help);
    if (std::string(verb) != "list" && !(keys && std::string(verb) == "create")) name->required();
    return &command;
  };
  if (keys) {
    add("list", "list the keys that you may see, without their secrets", "USER",
        "list only this user's keys");
    CLI::App* create = add("create", "create a key, and print its secret this one time", "USER",
                           "the owner of the key; default: you");
    create->add_option("--access-key", own.access_key, "the new access key; default: random");
    create->add_option("--secret-key", own.secret_key,
                       "the new secret key; default: random; \"-\": read it from standard input");
    CLI::App* update =
        add("update", "change the given properties of a key", "KEY", "the access key");
    update->add_option("--secret-key", own.secret_key,
                       "a new secret key, which ends the key's sessions; \"-\": read it from "
                       "standard input");
    for (CLI::App* const command : {create, update}) {
      command->add_option("--name", own.key_name, "a name to recognise the key by");
      command->add_option("--description", own.description, "what the key is for");
      command
          ->add_option("--expires", own.expires,
                       "when the key expires: 90d, 2030-01-31, 2030-01-31T12:00:00Z or never")
          ->type_name("WHEN");
      command
          ->add_option(
              "--policy", own.policy_file,
              "a JSON policy that limits the key to part of the user's rights, or \"none\"")
          ->type_name("FILE");
    }
    add("delete", "delete a key permanently; all nodes refuse it within a second", "KEY",
        "the access key");
    add("disable", "disable a key; all nodes refuse it within a second", "KEY", "the access key");
    add("enable", "enable a disabled key", "KEY", "the access key");
  } else {
    add("list", "list users", "USER", "list only this user");
    add("create", "create a user; then give it a key with `drumlin admin keys create`", "USER",
        "1 to 64 letters, digits or +=,.@_-; in a tenant, TENANT/NAME");
    add("delete", "delete a user and its keys; fails while the user owns a bucket", "USER",
        "the user's name");
    add("disable", "disable a user; all nodes refuse its keys within a second", "USER",
        "the user's name");
    add("enable", "enable a disabled user, so that its keys work again", "USER", "the user's name");
  }
}

// The verbs of `admin policy` that concern users and groups.
void add_user_policies(CLI::App& policy, Arguments& args, UserPolicyCommand& own) {
  const auto add = [&](const char* verb, const char* help, bool named) -> CLI::App& {
    CLI::App& command = add_client_command(policy, verb, help, args);
    if (named) add_argument(command, "NAME", own.name, "the policy's name");
    set_action(command, args, [&args, &own, verb](const Settings& s) {
      own.verb = verb;
      own.json = args.json;
      return run_admin_user_policies(s, own);
    });
    return command;
  };
  add_json(add("list", "list policies and the users and groups they are attached to", false), args);
  add("show", "print a policy", true);
  add_argument(add("put", "create or replace a policy", true), "FILE", own.file,
               "the policy, as JSON");
  add("delete", "delete a policy that is not attached", true);
  for (CLI::App* const command :
       {&add("attach",
             "attach a policy; the user or group may then do only what its policies allow", true),
        &add("detach", "detach a policy from a user or group", true)}) {
    command->add_option("--user", own.user, "the user")->type_name("USER");
    command->add_option("--group", own.group, "the group")->type_name("GROUP");
  }
}

void add_groups(CLI::App& admin, Arguments& args, GroupsCommand& own) {
  CLI::App& groups = add_group(admin, "groups", "manage groups, whose members share policies");
  const auto add = [&](const char* verb, const char* help, bool with_user) {
    CLI::App& command = add_client_command(groups, verb, help, args);
    if (std::string_view(verb) == "list") {
      add_json(command, args);
    } else {
      add_argument(command, "GROUP", own.group, "the group's name");
    }
    if (with_user) add_argument(command, "USER", own.user, "the user's name");
    set_action(command, args, [&args, &own, verb](const Settings& s) {
      own.verb = verb;
      own.json = args.json;
      return run_admin_groups(s, own);
    });
  };
  add("list", "list groups with their policies and members", false);
  add("create", "create a group", false);
  add("delete", "delete a group that has no members", false);
  add("disable", "suspend what a group allows; what it denies stays denied", false);
  add("enable", "let a disabled group allow again", false);
  add("add", "add a user to a group", true);
  add("remove", "remove a user from a group", true);
}

void add_policy(CLI::App& admin, Arguments& args, UserPolicyCommand& of_users,
                SimulateCommand& own) {
  CLI::App& policy =
      add_group(admin, "policy", "manage the policies of users and groups, or test a policy");
  add_user_policies(policy, args, of_users);
  CLI::App* const simulate = policy.add_subcommand(
      "simulate", "explain whether a policy allows a request; exit code 0 if it does");
  add_argument(*simulate, "FILE", own.file, "the policy, as JSON");
  simulate->add_option("--action", own.action, "the action, such as s3:GetObject")
      ->required()
      ->type_name("ACTION");
  simulate->add_option("--resource", own.resource, "BUCKET, BUCKET/KEY, or an ARN")
      ->required()
      ->type_name("NAME");
  simulate->add_option("--user", own.user, "the requesting user; default: anonymous")
      ->type_name("USER");
  simulate
      ->add_option("--with", own.given,
                   "the value of a condition key, such as aws:SourceIp=192.0.2.1")
      ->type_name("KEY=VALUE");
  simulate->callback([&] { args.run = [&] { return run_simulate(own); }; });
}

void add_apply(CLI::App& admin, Arguments& args) {
  auto& file = args.make<std::string>();
  auto& dry_run = args.make<bool>();
  CLI::App& command = add_client_command(
      admin, "apply", "create or update the buckets, users and policies of a file", args);
  add_argument(command, "FILE", file, "the declarations, in TOML; see docs/SETUP.md");
  command.add_flag("--dry-run", dry_run, "only print what would change");
  set_action(command, args,
             [&file, &dry_run](const Settings& s) { return run_admin_apply(s, file, dry_run); });
}

}  // namespace

void add_user_commands(CLI::App& admin, Arguments& args) {
  add_apply(admin, args);
  add_users(admin, /*keys=*/false, args, args.make<UsersCommand>());
  add_users(admin, /*keys=*/true, args, args.make<UsersCommand>());
  add_groups(admin, args, args.make<GroupsCommand>());
  add_policy(admin, args, args.make<UserPolicyCommand>(), args.make<SimulateCommand>());
}

}  // namespace drumlin::cli
