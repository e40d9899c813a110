// The flags of `drumlin admin site`.
#include "cli/admin/site.h"

#include "cli/commands/commands.h"

namespace drumlin::cli {
namespace {

void add_site_follow(CLI::App& group, Arguments& args, FollowFlags& own) {
  CLI::App& follow = add_json_command(
      group, "follow", "make this cluster the standby of another, or change a standby's settings",
      args, [&](const Settings& s, bool json) { return run_admin_site_follow(s, own, json); });
  add_argument(follow, "URL", own.urls, "of the primary's API port; name several of its nodes");
  follow
      .add_option("--own-url", own.own_urls,
                  "where the primary reaches this cluster's API; default: as before, at first the "
                  "node that is asked")
      ->type_name("URL")
      ->delimiter(',')
      ->allow_extra_args(false);
  follow
      .add_option("--bytes-per-s", own.bytes_per_s,
                  "fetch at most this much per second, such as 50MiB; 0: no limit")
      ->type_name("SIZE");
  follow
      .add_option("--max-lag", own.max_lag,
                  "the primary takes no writes while the standby is further behind; 0: no limit")
      ->check(refuse_empty_value)
      ->type_name("DURATION");
  follow.add_flag("--plain-http", own.plain_http, "allow URLs without TLS to other machines");
  follow.add_flag("--discard-lost", own.discard_lost,
                  "give up the changes that only this cluster has; `site lost` lists them");
  follow.add_flag("--no-wait", own.no_wait, "do not wait for the first complete copy");
}

}  // namespace

void add_site_commands(CLI::App& admin, Arguments& args) {
  CLI::App& group = add_group(admin, "site", "keep a standby cluster, and fail over to it");
  add_json_command(group, "status", "show the role of this cluster, and the standby's lag", args,
                   run_admin_site_status);
  add_site_follow(group, args, args.make<FollowFlags>());
  const auto add_change = [&](const char* task, const char* help) {
    add_json_command(group, task, help, args, [task](const Settings& s, bool json) {
      return run_admin_site_change(s, task, json);
    });
  };
  add_change("switch", "at the standby: exchange the roles, without losing a write");
  add_change("promote", "at the standby: take writes, without asking the primary");
  add_json_command(group, "lost", "at a former primary: list what the promoted site lacks", args,
                   run_admin_site_lost);
  add_json_command(group, "verify", "at the standby: compare all records with the primary's", args,
                   run_admin_site_verify);
  add_change("detach", "make this cluster independent of the other site");
}

}  // namespace drumlin::cli
