#include "server/config/local_dir.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/json/value.hpp>

#include "base/search.h"
#include "host/host.h"
#include "host/operator.h"
#include "host/system.h"

namespace drumlin::server {
namespace {

constexpr std::string_view kKeys = "keys.json";
constexpr std::string_view kAwsKeys = "aws-credentials";
constexpr std::string_view kUpper = "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789";
constexpr std::string_view kAll = "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789";

std::string random_text(size_t length, std::string_view letters) {
  std::string out;
  while (out.size() < length) {
    char drawn = 0;
    host::fill_random({&drawn, 1});
    const auto number = static_cast<unsigned char>(drawn);
    // Reject the highest values, to avoid modulo bias.
    if (number < 256 / letters.size() * letters.size()) out += letters[number % letters.size()];
  }
  return out;
}

// Ignores the lost+found of a new file system, and the half-written key file of a killed start.
bool is_empty(const std::vector<std::string>& names) {
  return std::all_of(names.begin(), names.end(), [](const std::string& name) {
    return name == "lost+found" || (name.starts_with(kKeys) && name.ends_with(".new"));
  });
}

Status read_keys(const std::string& directory, Settings& settings) {
  const std::string path = fmt::format("{}/{}", directory, kKeys);
  DRUMLIN_ASSIGN(const std::string text, host::read_file(path));
  boost::json::error_code error;
  const boost::json::value parsed = boost::json::parse(text, error);
  const boost::json::object* const keys = error ? nullptr : parsed.if_object();
  const auto field = [&](const char* name) -> std::string {
    const boost::json::value* const value = keys == nullptr ? nullptr : keys->if_contains(name);
    return value != nullptr && value->is_string() ? std::string(value->get_string()) : "";
  };
  settings.config.access_key = field("access_key");
  settings.config.secret_key = field("secret_key");
  settings.config.cluster_secret = field("cluster_secret");
  const boost::json::value* const nodes = keys == nullptr ? nullptr : keys->if_contains("nodes");
  if (settings.config.access_key.empty() || settings.config.secret_key.empty() ||
      !keys->contains("cluster_secret") || nodes == nullptr || !nodes->is_int64()) {
    return bad_input(
        path + ": must be a JSON object with access_key, secret_key, cluster_secret and nodes");
  }
  if (nodes->get_int64() != 1) {
    return bad_input(
        fmt::format("{0} holds a cluster of {1} nodes: start it with tools/run --nodes {1} --data "
                    "{0}, or choose "
                    "another directory with --data",
                    directory, nodes->get_int64()));
  }
  return {};
}

std::string config_path(const std::string& directory) {
  return directory + "/node-1.toml";
}

// Loads the settings that were fixed at the first start. If the file is missing or broken the
// defaults apply, and the node reports any mismatch with its data.
void keep_fixed(const std::string& directory, Settings& settings) {
  if (!host::is_file(local_data_dir(settings) + "/superblock")) return;
  const auto text = host::read_file(config_path(directory));
  Settings last;
  if (!text.ok() || !apply_toml(*text, config_path(directory), last).ok()) return;
  settings.config.id = last.config.id;
  settings.config.cluster_name = last.config.cluster_name;
  settings.config.cluster_secret = last.config.cluster_secret;
  settings.config.shards = last.config.shards;
  settings.config.kv_engine = last.config.kv_engine;
}

Status write_keys(const std::string& directory, const node::Config& config,
                  host::Existing existing) {
  const auto quoted = [](const std::string& text) {
    return boost::json::serialize(boost::json::string(text));
  };
  return host::write_private_file(
      fmt::format("{}/{}", directory, kKeys),
      fmt::format("{{\n \"access_key\": {},\n \"secret_key\": {},\n \"cluster_secret\": {},\n "
                  "\"nodes\": 1\n}}\n",
                  quoted(config.access_key), quoted(config.secret_key),
                  quoted(config.cluster_secret)),
      existing);
}

// Given keys apply to one start. But if the last start had them as its new ones, or a cluster has
// them, they replace a retired key, which the next start must not bring back.
Status keep_changed_keys(const Settings& settings) {
  const std::string& directory = settings.local_dir;
  const auto text = host::read_file(config_path(directory));
  Settings last;
  if (!text.ok() || !apply_toml(*text, config_path(directory), last).ok()) return {};
  const node::Config& now = settings.config;
  const std::vector<auth::Credentials> keys = last.config.root_keys();
  const bool announced = keys.size() > 1 && keys.back().access_key == now.access_key &&
                         keys.back().secret_key == now.secret_key;
  const bool new_key = announced || (now.enrolled && settings.local_keys_given);
  if (!new_key && last.config.cluster_secret == now.cluster_secret) return {};
  Settings kept;
  DRUMLIN_TRY(read_keys(directory, kept));
  kept.config.cluster_secret = now.cluster_secret;
  return write_keys(directory, new_key ? now : kept.config, host::Existing::kReplace);
}

// The beginning of an aws command that works in any shell, whatever AWS settings it has.
std::string aws_command(const Settings& settings, const std::string& directory, bool first) {
  const node::Config& config = settings.config;
  std::string out;
  // With --profile, aws ignores unrelated keys in the environment.
  std::string profile = " --profile drumlin";
  if (first && !settings.local_keys_given && !node::is_loopback(config.listen)) {
    // This may be a container, whose files the user's shell cannot read.
    out = fmt::format(
        "env -u AWS_PROFILE -u AWS_SESSION_TOKEN AWS_ACCESS_KEY_ID={} AWS_SECRET_ACCESS_KEY={} "
        "AWS_DEFAULT_REGION={} aws",
        config.access_key, config.secret_key, shell_word(config.region));
    profile.clear();
  } else {
    out = fmt::format("AWS_SHARED_CREDENTIALS_FILE={} aws",
                      shell_word(fmt::format("{}/{}", directory, kAwsKeys)));
  }
  out += profile + " --endpoint-url " + local_url(settings, config.s3_port);
  if (!config.tls_certificate.empty()) {
    out += " --ca-bundle " + shell_word(host::absolute_path(config.tls_certificate));
  }
  return out;
}

}  // namespace

std::string shell_word(const std::string& text) {
  const bool plain =
      text.find_first_not_of(
          "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789/._-+:@%,") ==
      std::string::npos;
  if (plain && !text.empty()) return text;
  std::string out = "'";
  for (const char c : text)
    out += c == '\'' ? std::string("'\\''") : std::string(1, c);
  return out + "'";
}

GeneratedSecrets generate_secrets() {
  GeneratedSecrets out;
  out.access_key = random_text(20, kUpper);
  out.secret_key = random_text(40, kAll);
  out.cluster_secret = random_text(64, "0123456789abcdef");
  return out;
}

std::string local_url(const Settings& settings, uint16_t port) {
  const std::string& listen = settings.config.listen;
  const std::string host = node::is_wildcard(listen) ? "127.0.0.1" : listen;
  return (settings.config.tls_certificate.empty() ? "http://" : "https://") +
         Endpoint{host, port}.to_string();
}

Result<std::optional<Settings>> local_settings(const Settings& given) {
  const std::string& directory = given.data_dir;
  const bool has_access = !given.config.access_key.empty();
  const bool has_secret = !given.config.secret_key.empty();
  if (has_access != has_secret)
    return std::optional<Settings>();  // validation reports the missing key
  DRUMLIN_ASSIGN(std::vector<std::string> names, host::list_directory(directory));
  if (contains(names, "superblock")) {
    if (has_access) return std::optional<Settings>();
    return Status(bad_input(
        fmt::format("{} holds the data of a node that was started with keys of its own: give "
                    "them again, in a file (--config) or as "
                    "DRUMLIN_AUTH_ACCESS_KEY and DRUMLIN_AUTH_SECRET_KEY",
                    directory)));
  }
  Settings out;
  out.local_dir = directory;
  out.local_is_new = !contains(names, kKeys);
  if (!out.local_is_new) {
    DRUMLIN_TRY(read_keys(directory, out));
    keep_fixed(directory, out);
    return std::optional(std::move(out));
  }
  if (has_access) return std::optional<Settings>();
  // The keys come with the join. A failed attempt may have left the data directory and the log.
  const bool joins = !given.config.join.empty();
  if (joins)
    std::erase_if(names, [](const std::string& name) { return name.starts_with("node-1"); });
  if (!is_empty(names)) {
    return Status(
        bad_input(fmt::format("{} is not empty, and has no {} of a node: choose a new or an empty "
                              "directory with --data, or give a "
                              "configuration with --config",
                              directory, kKeys)));
  }
  if (joins) return std::optional(std::move(out));
  const GeneratedSecrets drawn = generate_secrets();
  out.config.access_key = drawn.access_key;
  out.config.secret_key = drawn.secret_key;
  out.config.cluster_secret = drawn.cluster_secret;
  return std::optional(std::move(out));
}

Result<std::optional<Settings>> local_client_settings(const Settings& given) {
  if (!given.config.access_key.empty() || !given.config.secret_key.empty())
    return std::optional<Settings>();
  const std::string path = config_path(given.data_dir);
  const auto text = host::read_file(path);
  Settings out;
  // The configuration is written only once the node has been ready.
  if (text.is(Code::kNotFound)) {
    if (!is_local_node(given.data_dir)) return std::optional<Settings>();
    DRUMLIN_TRY(read_keys(given.data_dir, out));
    return std::optional(std::move(out));
  }
  DRUMLIN_TRY(text.status());
  DRUMLIN_TRY(apply_toml(*text, path, out));
  return std::optional(std::move(out));
}

bool is_local_node(const std::string& directory) {
  return host::is_file(fmt::format("{}/{}", directory, kKeys));
}

std::string local_data_dir(const Settings& settings) {
  return settings.local_dir + "/node-1";
}

Status make_local_keys(const Settings& settings) {
  if (!settings.local_is_new) return {};
  const Status made = write_keys(settings.local_dir, settings.config, host::Existing::kKeep);
  if (!made.is(Code::kAlreadyExists)) return made;
  return {Code::kFailedPrecondition, "another process has just made a node in " +
                                         settings.local_dir + ": start again to run that"};
}

Status write_local_config(const Settings& settings) {
  const std::string& directory = settings.local_dir;
  DRUMLIN_TRY(keep_changed_keys(settings));
  Settings absolute = settings;
  absolute.config.join.clear();
  absolute.config.join_token.clear();
  // The file is read from any working directory.
  for (std::string* path :
       {&absolute.data_dir, &absolute.config.tls_certificate, &absolute.config.tls_key}) {
    if (!path->empty()) *path = host::absolute_path(*path);
  }
  DRUMLIN_TRY(host::write_private_file(
      config_path(directory),
      "# Written by `drumlin server` and tools/run at each start; changes are lost.\n" +
          to_toml(absolute),
      host::Existing::kReplace));
  return host::write_private_file(
      fmt::format("{}/{}", directory, kAwsKeys),
      fmt::format("[drumlin]\naws_access_key_id = {}\naws_secret_access_key = {}\nregion = {}\n",
                  settings.config.access_key, settings.config.secret_key, settings.config.region),
      host::Existing::kReplace);
}

std::string local_welcome(const Settings& settings, bool first) {
  const node::Config& config = settings.config;
  const std::string directory = host::absolute_path(settings.local_dir);
  std::string out =
      fmt::format("S3     {}\nAPI    {}   (health, metrics, status)\n",
                  local_url(settings, config.s3_port), local_url(settings, config.api_port));
  out += fmt::format("Web    {}/console/\n", local_url(settings, config.api_port));
  if (settings.local_keys_given) {
    out += "Keys   those that were given for this start\n";
  } else if (first && config.join.empty()) {
    out += fmt::format(
        "Keys   access key {}\n       secret key {}\n       made now, and kept in {}/{}\n",
        config.access_key, config.secret_key, directory, kKeys);
  } else {
    out += fmt::format("Keys   in {}/{}\n", directory, kKeys);
  }
  const std::string aws = aws_command(settings, directory, first);
  // After the first start the example bucket may exist already.
  const std::string bucket = first && config.join.empty()
                                 ? "first"
                                 : "try-" + random_text(6, "abcdefghijklmnopqrstuvwxyz0123456789");
  out += "\nTry, in another terminal:\n\n";
  out += fmt::format("  {} s3 mb s3://{}\n", aws, bucket);
  out += fmt::format("  {} s3 cp /etc/os-release s3://{}/\n", aws, bucket);
  out += fmt::format("  {} s3 ls s3://{}\n\n", aws, bucket);
  return out;
}

}  // namespace drumlin::server
