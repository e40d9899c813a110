#include "cli/admin/remotes/remote_commands.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <cstdio>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "cli/api_call.h"
#include "cli/shell/units.h"
#include "host/host.h"
#include "server/config/numbers.h"

namespace drumlin::cli {
namespace {

std::string path_of_remote(const std::string& name) {
  return "/v1/remotes/" + percent_encode(name, false);
}

Status wrong_flags(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Result<schema::Remote> get_remote(Runtime& runtime, const Settings& settings,
                                  const std::string& name, bool of_tier) {
  DRUMLIN_ASSIGN(schema::Remote out, ask_node(runtime, settings, "GET", path_of_remote(name)));
  if (of_tier && !out.tier) return wrong_flags(name + " is no tier: use `drumlin admin remote`");
  return out;
}

// The path of an address is its bucket and prefix, or its topic.
Status take_urls(const RemoteCommand& command, json::object& out) {
  json::array urls;
  for (const std::string& url : command.urls) {
    const size_t mark = url.find("://");
    if (mark == std::string::npos)
      return wrong_flags("an address begins with https://, http://, kafka:// or nats://");
    const std::string scheme = lower(url.substr(0, mark));
    const auto [host, path] = cut(std::string_view(url).substr(mark + 3), '/');
    urls.emplace_back(fmt::format("{}://{}", scheme, host));
    const bool is_broker = !scheme.starts_with("http");
    if (is_broker && command.of_tier) return wrong_flags("a tier is on an S3 server");
    if (!out.contains("kind"))
      out["kind"] = is_broker ? cut(scheme, '+').first : (command.of_tier ? "tier" : "bucket");
    if (path.empty()) continue;
    const auto [bucket, prefix] = cut(path, '/');
    out[is_broker ? "topic" : "bucket"] = is_broker ? path : bucket;
    if (!is_broker && !prefix.empty()) out["prefix"] = prefix;
  }
  if (!urls.empty()) out["urls"] = std::move(urls);
  return {};
}

Status take_flags(const RemoteCommand& command, json::object& out) {
  DRUMLIN_TRY(take_urls(command, out));
  for (const auto& [name, text] : command.texts) {
    if (text) out[name] = *text;
  }
  // Keys and a role replace each other.
  const auto gives = [&](const char* name) { return !command.texts.at(name).value_or("").empty(); };
  if (gives("role") && !gives("user")) out.erase("user");
  if (gives("user") && !gives("role")) out.erase("role");
  for (const char* const name : {"secret", "session_token"}) {
    if (optional_text(out, name) != "-") continue;
    std::string line;
    for (int c = std::getchar(); c != EOF && c != '\n'; c = std::getchar())
      line += static_cast<char>(c);
    out[name] = line.substr(0, line.find('\r'));
  }
  if (command.tenants) {
    std::vector<std::string> tenants = *command.tenants;
    std::erase(tenants, "");
    out["tenants"] = json::value_from(tenants);
  }
  if (command.restore_required) out["restore_required"] = *command.restore_required;
  if (command.no_tags) out["no_tags"] = *command.no_tags;
  if (command.plain) out["plain"] = *command.plain;
  if (!command.bytes_per_s) return {};
  const auto bytes = server::parse_rate(*command.bytes_per_s);
  if (!bytes) return wrong_flags("--bytes-per-s is a size, such as 50MiB; 0: no limit");
  out["bytes_per_s"] = *bytes;
  return {};
}

// Flags are visible to the other users of the machine.
void take_keys_from_environment(json::object& out) {
  const std::string_view kind = optional_text(out, "kind");
  if ((kind != "bucket" && kind != "tier") || out.contains("role") || out.contains("user") ||
      out.contains("secret"))
    return;
  auto environment = host::environment();
  if (environment["AWS_ACCESS_KEY_ID"].empty() && !environment["AWS_ROLE_ARN"].empty()) {
    out["role"] = environment["AWS_ROLE_ARN"];
    return;
  }
  if (!out.contains("session_token")) out["session_token"] = environment["AWS_SESSION_TOKEN"];
  out["user"] = environment["AWS_ACCESS_KEY_ID"];
  out["secret"] = environment["AWS_SECRET_ACCESS_KEY"];
}

std::string abilities_in_words(const schema::RemoteAbilities& abilities) {
  std::vector<std::string> out{"region " + name_for_terminal(abilities.region)};
  if (abilities.virtual_hosts) out.emplace_back("bucket in the host name");
  const auto add = [&](std::optional<bool> tried, const char* yes, const char* no) {
    if (tried) out.emplace_back(*tried ? yes : no);
  };
  add(abilities.writes, "takes writes", "refuses writes");
  add(abilities.tags, "takes tags", "refuses tags");
  add(abilities.verifies_md5, "verifies checksums", "verifies no checksums");
  if (const std::string_view versions = abilities.versions; !versions.empty())
    out.emplace_back(versions == "kept" ? "keeps versions" : "keeps no versions");
  return fmt::format("  when last tried: {}\n", join(out, ", "));
}

void print_findings(const schema::RemoteChange& done) {
  if (done.abilities) fmt::print("{}", abilities_in_words(*done.abilities));
  for (const std::string& each : done.warnings)
    fmt::print(stderr, "warning: {}\n", name_for_terminal(each));
}

std::string place_of(const json::object& settings) {
  std::vector<std::string> urls = json::value_to<std::vector<std::string>>(settings.at("urls"));
  std::string out = join(urls, ",");
  for (const char* const part : {"bucket", "prefix", "topic"}) {
    if (settings.contains(part)) out += "/" + text_in(settings, part);
  }
  return out;
}

}  // namespace

int run_admin_remote_put(const Settings& settings, const RemoteCommand& command, bool adds) {
  return run_steps([&](Runtime& runtime) -> Status {
    const std::string path = path_of_remote(command.name);
    json::object wanted;
    std::string condition;
    if (!adds) {
      DRUMLIN_ASSIGN(const schema::Remote now,
                     get_remote(runtime, settings, command.name, command.of_tier));
      if (!now.settings) return wrong_flags("the remote does not exist: add it");
      wanted = now.settings->as_object();
      // The request replaces all settings, and must not undo the change of another.
      if (now.version) condition = "&if-version=" + *now.version;
    }
    DRUMLIN_TRY(take_flags(command, wanted));
    if (adds) take_keys_from_environment(wanted);
    const std::string target =
        fmt::format("{}?only-new={}&no-check={}{}", path, adds, command.no_check, condition);
    DRUMLIN_ASSIGN(const schema::RemoteChange done,
                   ask_node(runtime, settings, "PUT", target, json::serialize(wanted)));
    fmt::print("{} {} {}\n", command.of_tier ? "tier" : "remote", command.name, done.outcome);
    print_findings(done);
    if (!optional_text(wanted, "session_token").empty()) {
      fmt::print(stderr,
                 "warning: these keys are temporary. Set new ones before they expire, or use a "
                 "permanent key or --role\n");
    }
    return {};
  });
}

int run_admin_remote_change(const Settings& settings, const std::string& name,
                            const std::string& task, bool of_tier) {
  return run_steps([&](Runtime& runtime) -> Status {
    const std::string path = path_of_remote(name);
    DRUMLIN_ASSIGN(const schema::Remote now, get_remote(runtime, settings, name, of_tier));
    const bool removes = task == "remove";
    DRUMLIN_ASSIGN(const schema::RemoteChange done,
                   ask_node(runtime, settings, removes ? "DELETE" : "POST",
                            removes ? path : path + "/" + task));
    if (task != "check") {
      fmt::print("{} {}d\n", name, task);
      return {};
    }
    fmt::print("{} {}\n", name, now.tier ? "works" : "answers and accepts the keys");
    print_findings(done);
    if (!now.error.empty()) fmt::print("  last error: {}\n", name_for_terminal(now.error));
    return {};
  });
}

int run_admin_tier_unused(const Settings& settings, const std::string& name,
                          const std::string& folder, bool as_json) {
  return run_steps([&](Runtime& runtime) -> Status {
    const std::string first = path_of_remote(name) + "/unused?folder=" + percent_encode(folder);
    uint64_t listed = 0;
    uint64_t unused = 0;
    uint64_t bytes = 0;
    for (std::string target = first;;) {
      DRUMLIN_ASSIGN(const schema::UnusedObjects page, ask_node(runtime, settings, "GET", target));
      listed += page.listed;
      for (const schema::UnusedObject& each : page.objects) {
        ++unused;
        bytes += each.size;
        fmt::print("{}", as_json ? schema::text_of(each) : name_for_terminal(each.key) + "\n");
      }
      if (!page.next.empty()) {
        target = first + "&after=" + percent_encode(page.next);
        continue;
      }
      fmt::print(stderr, "{} of {} objects ({}) below {}/{} are not needed here\n", unused, listed,
                 format_bytes(bytes), name_for_terminal(page.bucket),
                 name_for_terminal(page.folder));
      if (unused == 0) return {};
      fmt::print(stderr,
                 "Only this cluster was asked, and its present and former sites if they answered. "
                 "Before you delete the objects, be sure that {}\n",
                 page.own_folder
                     ? "no other cluster has that id: one that an earlier release has restored or "
                       "detached may have it"
                     : "the cluster with that id will never run again: if it was detached, they "
                       "may be its only copies");
      return {};
    }
  });
}

std::string remotes_in_words(const std::vector<schema::Remote>& remotes) {
  constexpr std::string_view kRow = "{:<20} {:<7} {:<8} {:>9} {:>7}  {}\n";
  std::string out = fmt::format(kRow, "remote", "kind", "state", "backlog", "failed", "address");
  for (const schema::Remote& remote : remotes) {
    const std::optional<json::value>& settings = remote.settings;
    out += fmt::format(kRow, remote.name, settings ? text_in(*settings, "kind") : "-", remote.state,
                       remote.backlog, remote.failed,
                       settings ? place_of(settings->as_object()) : "-");
    if (const uint64_t limit = settings ? optional_count(*settings, "bytes_per_s") : 0)
      out += fmt::format("  limited to {} per second\n", format_bytes(limit));
    if (settings && optional_flag(*settings, "no_tags")) out += "  copies get no tags\n";
    if (remote.abilities) out += abilities_in_words(*remote.abilities);
    if (const auto& tier = remote.tier) {
      out += fmt::format("  stores {} in {}; {} wait to be moved; {} to be deleted\n",
                         format_bytes(tier->bytes), with_noun(tier->bodies, "object"),
                         format_bytes(tier->backlog_bytes), with_noun(tier->to_delete, "object"));
    }
    for (const auto& sender : remote.buckets.value_or(std::vector<schema::RemoteSender>())) {
      if (sender.scanning)
        out += fmt::format("  all keys of {} are being looked at\n", sender.bucket);
    }
    if (!remote.error.empty()) {
      out += fmt::format("  error: {}\n  next: {}\n", name_for_terminal(remote.error),
                         remote.remedy.value_or(""));
    }
  }
  return out;
}

int run_admin_remote_list(const Settings& settings, bool only_tiers, bool json) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(schema::RemoteList all, ask_node(runtime, settings, "GET", "/v1/remotes"));
    std::erase_if(all.remotes,
                  [&](const schema::Remote& each) { return only_tiers && !each.tier; });
    fmt::print("{}", json ? schema::text_of(all) : remotes_in_words(all.remotes));
    if (!json && !all.complete)
      fmt::print("some shards do not answer, so these figures are lower bounds\n");
    return {};
  });
}

}  // namespace drumlin::cli
