// The flags of `drumlin admin tenants`, `quota`, `usage` and `audit`.
#include "cli/admin/tenants.h"

#include <algorithm>

#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

void add_tenants(CLI::App& admin, Arguments& args, std::string& name) {
  CLI::App& group =
      add_group(admin, "tenants", "manage tenants, which isolate sets of users from each other");
  const auto add = [&](const char* verb, const char* help) -> CLI::App& {
    CLI::App& command = add_client_command(group, verb, help, args);
    set_action(command, args, [&args, &name, verb](const Settings& s) {
      return run_admin_tenants(s, verb, name, args.json);
    });
    return command;
  };
  add_json(add("list", "list all tenants except the default one"), args);
  for (CLI::App* const command :
       {&add("create", "create a tenant; its users, groups and policies are named TENANT/NAME"),
        &add("delete", "delete a tenant that has no users, with its groups and policies")}) {
    add_argument(*command, "TENANT", name, "the tenant's name");
  }
}

void add_usage(CLI::App& group, const char* name, const char* help, bool only_quotas,
               Arguments& args) {
  add_json_command(group, name, help, args, [only_quotas](const Settings& s, bool json) {
    return run_admin_usage(s, only_quotas, json);
  });
}

// A flag that becomes the API's parameter of the same name.
void add_parameter(CLI::App& command, const std::string& flag, const char* type,
                   const std::string& help, std::map<std::string, std::string>& into) {
  std::string parameter = flag;
  std::replace(parameter.begin(), parameter.end(), '-', '_');
  command
      .add_option_function<std::string>(
          "--" + flag, [&into, parameter](const std::string& value) { into[parameter] = value; },
          help)
      ->type_name(type);
}

void add_quota(CLI::App& admin, Arguments& args, QuotaCommand& own) {
  CLI::App& group =
      add_group(admin, "quota", "limit the storage and requests of a bucket, user or tenant");
  add_usage(group, "list", "list quotas with their usage", true, args);
  CLI::App& set = add_client_command(
      group, "set", "change the given limits; the value \"none\" removes one", args);
  CLI::App& remove = add_client_command(group, "remove", "remove all limits", args);
  for (CLI::App* const command : {&set, &remove}) {
    for (const std::string kind : {"bucket", "namespace", "user", "tenant"})
      add_parameter(*command, kind, "NAME", "the quota of this " + kind, own.holder);
    set_action(*command, args, [&own, removes = command == &remove](const Settings& s) {
      return run_admin_quota(s, own, removes);
    });
  }
  add_parameter(set, "bytes", "SIZE",
                "maximum size, such as 10GiB, including versions and unfinished uploads",
                own.limits);
  add_parameter(set, "objects", "N",
                "maximum number of objects, including versions and unfinished uploads", own.limits);
  add_parameter(set, "requests-per-s", "N",
                "maximum request rate of a user or tenant, on each node", own.limits);
  add_parameter(set, "bytes-per-s", "SIZE",
                "maximum traffic of a user or tenant, sent and received, on each node", own.limits);
}

void add_audit(CLI::App& admin, Arguments& args, std::vector<std::string>& files) {
  CLI::App& group = add_group(admin, "audit", "check that the audit log was not altered");
  CLI::App& verify = add_client_command(
      group, "verify", "find removed or altered lines in the node's audit file; exit code 1 if any",
      args);
  verify.add_option("FILE", files, "verify these files instead, oldest first, without a node")
      ->type_name("");
  add_json(verify, args);
  verify.callback([&args, &files] {
    args.run = [&args, &files] {
      if (!files.empty()) return run_audit_verify_files(files, args.json);
      return run_with_settings(
          args, [&args](const Settings& s) { return run_audit_verify(s, args.json); });
    };
  });
}

}  // namespace

void add_tenant_commands(CLI::App& admin, Arguments& args) {
  add_tenants(admin, args, args.make<std::string>());
  add_quota(admin, args, args.make<QuotaCommand>());
  add_usage(admin, "usage", "show how much each tenant, user and bucket stores", false, args);
  add_audit(admin, args, args.make<std::vector<std::string>>());
}

}  // namespace drumlin::cli
