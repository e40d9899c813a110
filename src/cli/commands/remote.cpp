// The flags of `drumlin admin remote` and `drumlin admin tier`.
#include "cli/admin/remotes/remote_commands.h"
#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

void add_remote_settings(CLI::App& command, RemoteCommand& own) {
  const auto text = [&](const char* flag, const char* field, const char* type, const char* help) {
    command.add_option(flag, own.texts[field], help)->type_name(type);
  };
  text("--access-key,--user", "user", "NAME",
       "default for a new S3 remote: AWS_ACCESS_KEY_ID, with AWS_SECRET_ACCESS_KEY and "
       "AWS_SESSION_TOKEN");
  text("--secret-key,--secret", "secret", "SECRET",
       "also a password, or a token of NATS; \"-\": read it from standard input");
  text("--session-token", "session_token", "TOKEN",
       "of temporary keys; \"-\": read it from standard input, after the secret");
  text("--role", "role", "ARN", "in place of keys: the nodes assume it with their web identity");
  text("--bucket", "bucket", "BUCKET", "at the S3 server; or give it as the path of the URL");
  text("--region", "region", "REGION", "of the S3 server; default: the one that it asks for");
  command
      .add_option("--bytes-per-s", own.bytes_per_s,
                  "send at most this much per second to the S3 server, such as 50MiB; 0: no limit")
      ->type_name("SIZE");
  if (own.of_tier) {
    text("--prefix", "prefix", "PREFIX", "of the objects in that bucket");
    text("--storage-class", "storage_class", "CLASS", "of these objects; it must allow reads");
    command.add_flag("--restore-required,!--read-through", own.restore_required,
                     "clients must call RestoreObject before they read a moved object");
  } else {
    command.add_flag("--no-tags,!--tags", own.no_tags,
                     "copy objects without their tags, for a server that refuses tags");
    text("--topic,--subject", "topic", "NAME", "of a broker; or give it as the path of the URL");
    text("--sasl", "sasl", "MECHANISM", "for Kafka: PLAIN, SCRAM-SHA-256 or SCRAM-SHA-512");
    command.add_flag("--plain,!--jetstream", own.plain,
                     "NATS without JetStream, which drops what no subscriber hears");
  }
  command
      .add_option("--tenant", own.tenants,
                  "whose users may name it in their rules: default, another tenant, or \"*\"; "
                  "default: only administrators")
      ->type_name("NAME")
      ->delimiter(',')
      ->allow_extra_args(false);
  command.add_flag("--no-check", own.no_check, "do not try the address and the keys");
}

void add_remote_group(CLI::App& group, Arguments& args, bool of_tier) {
  RemoteCommand& own = args.make<RemoteCommand>();
  own.of_tier = of_tier;
  const auto add = [&](const char* name, const char* help, CommandAction action) -> CLI::App& {
    CLI::App& command = add_client_command(group, name, help, args);
    add_argument(command, "NAME", own.name, "by which the rules of buckets name it");
    set_action(command, args, std::move(action));
    return command;
  };
  const char* const url_help =
      of_tier ? "https://HOST/BUCKET[/PREFIX]"
              : "https://HOST/BUCKET, or several of kafka[+tls]://HOST or nats[+tls]://HOST";
  CLI::App& create = add("add", "add one, after trying its address and keys",
                         [&own](const Settings& s) { return run_admin_remote_put(s, own, true); });
  add_argument(create, "URL", own.urls, url_help)->delimiter(',');
  add_remote_settings(create, own);
  add_json_command(
      group, "list", "show backlogs, errors and remedies", args,
      [of_tier](const Settings& s, bool json) { return run_admin_remote_list(s, of_tier, json); });
  CLI::App& set = add("set", "change the settings that are given",
                      [&own](const Settings& s) { return run_admin_remote_put(s, own, false); });
  set.add_option("URL", own.urls, url_help)->type_name("")->delimiter(',');
  add_remote_settings(set, own);
  for (const auto& [task, help] :
       {std::pair("check", "try it from one node, and store what it can do"),
        std::pair("pause", "stop sending to it"),
        std::pair("resume", "send again, and retry the versions that have failed"),
        std::pair("remove", "remove one that nothing uses")}) {
    add(task, help, [&own, of_tier, verb = task](const Settings& s) {
      return run_admin_remote_change(s, own.name, verb, of_tier);
    });
  }
  if (!of_tier) return;
  std::string& folder = args.make<std::string>();
  CLI::App& unused = add_json_command(group, "unused", "list its objects that no version needs",
                                      args, [&own, &folder](const Settings& s, bool json) {
                                        return run_admin_tier_unused(s, own.name, folder, json);
                                      });
  add_argument(unused, "NAME", own.name, "of the tier");
  unused.add_option("--folder", folder, "that of the cluster with this id, instead of this one's")
      ->type_name("ID");
}

}  // namespace

void add_remote_commands(CLI::App& admin, Arguments& args) {
  add_remote_group(
      add_group(admin, "remote", "name brokers, and destinations of bucket replication"), args,
      false);
  add_remote_group(
      add_group(admin, "tier", "name S3 servers to which lifecycle rules move objects"), args,
      true);
}

}  // namespace drumlin::cli
