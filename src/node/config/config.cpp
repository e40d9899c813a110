#include "node/config/config.h"

#include <algorithm>

#include "auth/policy/context.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "bodies/log/compress.h"
#include "http/url.h"
#include "identity/trusted_proxies.h"
#include "node/config/setting_table.h"
#include "notify/targets.h"
#include "observe/log.h"
#include "oidc/provider.h"
#include "proxy/proxy.h"
#include "tracing/tracer.h"
#include "transfer/remote.h"
#include "wal/wal.h"

namespace drumlin::node {
namespace {

Status bad(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

// Refuses hosts that can never be resolved, as the node would retry them for ever. `s3` and `api`
// are only displayed, and never resolved.
Status validate_hosts(const Config& config) {
  const auto check = [](const std::string& setting, const std::string& host) {
    if (host_kind(host) != HostKind::kNeither) return Status();
    return bad(setting + ": \"" + host + "\" is neither an IP address nor a host name");
  };
  DRUMLIN_TRY(check("node.listen", config.listen));
  for (const auto& [name, domains] :
       {std::pair{"server.domains", &config.domains},
        std::pair{"server.website_domains", &config.website_domains}}) {
    for (const std::string& domain : *domains) {
      if (host_kind(domain) == HostKind::kName) continue;
      return bad(std::string(name) + ": \"" + domain + "\" is no host name");
    }
  }
  for (const std::string& domain : config.website_domains) {
    if (std::count(config.domains.begin(), config.domains.end(), domain) == 0) continue;
    return bad("\"" + domain + "\" cannot be in server.domains and in server.website_domains");
  }
  for (const Member& member : config.members) {
    DRUMLIN_TRY(check("cluster.nodes: id " + member.id.to_string() + ", peer", member.peer.host));
  }
  return {};
}

Status validate_joining(const Config& config) {
  constexpr size_t kMaxZoneBytes = 63;
  if (config.zone.size() > kMaxZoneBytes) return bad("node.zone must have at most 63 bytes");
  if (config.host.size() > kMaxZoneBytes) return bad("node.host must have at most 63 bytes");
  if (!config.is_drive_of_machine() && config.host.empty() &&
      (config.host_nodes > 1 || config.shares_s3_port))
    return bad(
        "node.host_nodes and ports.shared need node.host: give all nodes of the machine the same "
        "name");
  if (!config.host.empty() && config.kv_engine == "memory")
    return bad("node.host needs replicas that can move: remove it, or storage.kv = \"memory\"");
  const std::string& host = config.advertise;
  if (!host.empty() && (host_kind(host) == HostKind::kNeither || is_wildcard(host))) {
    return bad("node.advertise: \"" + host + "\" is no address or host name that others can reach");
  }
  const uint32_t partitions = config.bucket_partitions;
  if (partitions != 0 && partitions != 16 && partitions != 64 && partitions != 256)
    return bad("cluster.bucket_partitions must be 0, 16, 64 or 256");
  if (config.join.empty()) {
    return config.join_token.empty() ? Status() : bad("--token needs --join HOST:PEER_PORT");
  }
  if (Endpoint::parse(config.join).ok()) return {};
  return bad("--join (cluster.join) wants HOST:PEER_PORT of a node, such as 10.0.0.1:9002, not \"" +
             config.join + "\"");
}

Status validate_new_secrets(const Config& config) {
  if (!config.new_cluster_secret.empty() && config.new_cluster_secret.size() < 16)
    return bad("cluster.new_secret must have at least 16 characters");
  if (!config.new_secret_key.empty() && config.new_secret_key.size() < 8)
    return bad("auth.new_secret_key must have at least 8 characters");
  if (config.new_access_key.find(':') != std::string::npos)
    return bad("auth.new_access_key must not contain a colon (HTTP Basic ends it there)");
  if (!config.new_access_key.empty() && config.new_access_key != config.access_key &&
      config.first_access_key.empty()) {
    return bad(
        "auth.new_access_key would change root's owner ID, which policies and clients may name: "
        "also set auth.first_access_key, to root's access key before its first change, and keep "
        "that setting");
  }
  return {};
}

// The messages do not repeat the given values, because they are secret.
Status validate_keys(const Config& config) {
  // A node that joins gets them from the cluster.
  const bool given = !config.joins || !config.access_key.empty() || !config.secret_key.empty();
  if (given && (config.access_key.empty() || config.secret_key.empty())) {
    return bad("auth.access_key and auth.secret_key must be set");
  }
  if (config.access_key.find(':') != std::string::npos) {
    return bad("auth.access_key must not contain a colon (HTTP Basic ends it there)");
  }
  if (given && config.secret_key.size() < 8)
    return bad("auth.secret_key must have at least 8 characters");
  DRUMLIN_TRY(validate_new_secrets(config));
  if (!config.account_id.empty() && !auth::is_account_id(config.account_id))
    return bad("auth.account_id must be empty or have 12 digits, such as \"123456789012\"");
  const std::string& token = config.metrics_token;
  if (token.empty()) return {};
  if (token.size() < 16) {
    return bad("auth.metrics_token must be empty or have at least 16 characters, not " +
               std::to_string(token.size()));
  }
  // Characters allowed for a token in HTTP's Authorization header; no request could send any other.
  const bool sendable = std::all_of(token.begin(), token.end(), [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ||
           std::string_view("-._~+/=").find(c) != std::string_view::npos;
  });
  if (!sendable) return bad("auth.metrics_token may have letters, digits and -._~+/= only");
  if (token == config.secret_key || token == config.new_secret_key) {
    return bad("auth.metrics_token must not be auth.secret_key, which may do everything");
  }
  return {};
}

// Checks limits of connections, from clients and peers.
Status validate_connections(const Limits& limits) {
  constexpr size_t kMost = 65536;  // each needs a file descriptor
  for (const auto& [name, number] : {std::pair{"refused_connections", limits.refused_connections},
                                     std::pair{"peer_handshakes", limits.peer_handshakes}}) {
    if (number > kMost) {
      return bad(std::string("limits.") + name + " must be at most " + std::to_string(kMost) +
                 ", not " + std::to_string(number));
    }
  }
  if (limits.peer_handshake_timeout < limits.peer_hello_timeout) {
    return bad("limits.peer_handshake_timeout_ms must be at least limits.peer_hello_timeout_ms (" +
               std::to_string(to_ms(limits.peer_hello_timeout)) + "), not " +
               std::to_string(to_ms(limits.peer_handshake_timeout)));
  }
  return {};
}

// Checks limits of bodies: the largest must fit.
Status validate_bodies(const Limits& limits) {
  const size_t share = limits.user_body_bytes();
  if (share < kObjectBytes || share > limits.body_bytes_in_flight) {
    return bad("limits.body_bytes_per_user must be 0 (half of all) or " +
               std::to_string(kObjectBytes) + " (8 MiB, one object) to " +
               std::to_string(limits.body_bytes_in_flight) +
               " (limits.body_bytes_in_flight), not " + std::to_string(share));
  }
  return {};
}

// Checks sizes with which a part would fail a CHECK, or could never work.
Status validate_sizes(const Config& config) {
  if (!wal::sync_policy(config.wal_sync)) {
    return bad("storage.sync must be \"always\", \"interval\" or \"never\", not \"" +
               config.wal_sync + "\"");
  }
  if (config.wal_max_bytes < config.wal_retain_bytes) {
    return bad("storage.wal_max_bytes must be at least storage.wal_retain_bytes (" +
               std::to_string(config.wal_retain_bytes) + "), not " +
               std::to_string(config.wal_max_bytes));
  }
  // A flush must fit into the half of the reserve that only the kv may use.
  const uint64_t least = config.kv_engine == "memory" ? 0 : 2 * config.kv_write_buffer_bytes;
  if (config.reserve_bytes != 0 && config.reserve_bytes < least) {
    return bad("storage.reserve_bytes must be 0 or at least twice storage.kv_write_buffer_bytes (" +
               std::to_string(least) + "), not " + std::to_string(config.reserve_bytes));
  }
  if (config.inline_bytes >= kObjectBytes) {
    return bad("storage.inline_bytes must be less than " + std::to_string(kObjectBytes) +
               " (8 MiB), not " + std::to_string(config.inline_bytes));
  }
  const Limits& limits = config.limits;
  if (limits.uncommitted_bytes_total < limits.uncommitted_bytes) {
    return bad("limits.uncommitted_bytes_total must be at least limits.uncommitted_bytes (" +
               std::to_string(limits.uncommitted_bytes) + "), not " +
               std::to_string(limits.uncommitted_bytes_total));
  }
  DRUMLIN_TRY(validate_bodies(limits));
  return validate_connections(limits);
}

// Also removes slashes at the ends. Other spellings of a path would escape the comparisons.
Status validate_drives(Config& config) {
  if (config.veeam_sosapi && config.kv_engine == "memory") {
    return bad(
        "server.veeam_sosapi reports the space of disks, which storage.kv = \"memory\" does not "
        "use: turn it off");
  }
  if (!config.drives.empty() && config.kv_engine == "memory")
    return bad("storage.drives does not work with storage.kv = \"memory\", which has no files");
  std::vector<std::string> seen;
  for (std::string& path : config.drives) {
    while (path.size() > 1 && path.ends_with('/'))
      path.pop_back();
    const std::string closed = path + "/";
    const auto has = [&](std::string_view part) { return closed.find(part) != std::string::npos; };
    if (!path.starts_with('/') || has("//") || has("/./") || has("/../") || has("\n")) {
      return bad("storage.drives: \"" + path +
                 "\" must be a plain absolute path of a directory, such as /mnt/drive1");
    }
    for (const std::string& other : seen) {
      if (other == path) return bad("storage.drives: " + path + " appears twice");
      if (closed.starts_with(other + "/") || other.starts_with(closed))
        return bad("storage.drives: one of " + other + " and " + path + " is inside the other");
    }
    seen.push_back(path);
  }
  return {};
}

Status validate_changes(const Config& config) {
  if (config.changes_kept < 1s) return bad("changes.keep_ms must be at least 1000");
  if (config.consumer_bytes == 0) return bad("changes.consumer_bytes must not be 0");
  if (config.site_feed_bytes == 0) return bad("site.feed_bytes must not be 0");
  if (config.site_cut_interval < 50ms || config.site_cut_interval > 60s)
    return bad("site.cut_ms must be from 50 to 60000");
  if (config.tier_delete_delay < 1s) return bad("tiers.delete_delay_ms must be at least 1000");
  if (config.tier_check_days < 1 || config.tier_check_days > 365)
    return bad("tiers.check_days must be 1 to 365");
  DRUMLIN_TRY(
      Proxy::choose(config.remotes_proxy, {}, {}, {}).status().with_context("remotes.proxy"));
  if (!config.sts_url.empty())
    DRUMLIN_TRY(transfer::parse_url(config.sts_url).status().with_context("remotes.sts_url"));
  if (config.webhook_attempts == 0) return bad("notifications.attempts must be at least 1");
  if (config.webhook_retry < 10ms || config.webhook_retry > 1h)
    return bad("notifications.retry_ms must be from 10 to 3600000");
  DRUMLIN_TRY(
      notify::parse_targets(config.webhooks).status().with_context("notifications.webhooks"));
  return notify::check_networks(config.private_networks)
      .with_context("notifications.private_networks");
}

// As browsers write an origin: in lower case, without a path and without the scheme's own port.
Status make_origin(std::string& text, std::string_view setting) {
  auto url = http::Url::parse(text);
  if (!url.ok()) return url.status().with_context(setting);
  if (url->path != "/")
    return {Code::kInvalidArgument, std::string(setting) + ": the URL must have no path"};
  const std::string_view usual_port = url->https ? ":443" : ":80";
  if (url->host.ends_with(usual_port)) url->host.resize(url->host.size() - usual_port.size());
  text = lower(url->origin());
  return {};
}

// Also gives the URLs their plain form.
Status validate_access(Config& config) {
  if (!config.api_url.empty()) DRUMLIN_TRY(make_origin(config.api_url, "server.api_url"));
  if (!config.s3_url.empty()) DRUMLIN_TRY(make_origin(config.s3_url, "server.s3_url"));
  for (std::string& origin : config.cors_origins) {
    if (origin != "*") DRUMLIN_TRY(make_origin(origin, "server.cors_origins"));
  }
  for (std::string& origin : config.bucket_cors_origins) {
    if (origin.ends_with('/') && !origin.ends_with("://"))
      origin.pop_back();  // no browser sends it
    if (std::ranges::count(origin, '*') <= 1) continue;
    return {Code::kInvalidArgument,
            "server.bucket_cors_origins: \"" + origin + "\" has more than one \"*\""};
  }
  DRUMLIN_TRY(identity::TrustedProxies::parse(config.trusted_proxies)
                  .status()
                  .with_context("server.trusted_proxies"));
  DRUMLIN_TRY(oidc::parse_providers(config.oidc_providers, config.oidc_rules).status());
  DRUMLIN_TRY(Proxy::choose(config.oidc_proxy, {}, {}, {}).status().with_context("oidc.proxy"));
  if (!config.audit_webhook.empty()) {
    const auto target = notify::parse_target("audit " + config.audit_webhook);
    DRUMLIN_TRY(target.status().with_context("audit.webhook"));
  }
  // No file of the store has such a name.
  const std::string& file = config.audit_file;
  const bool own_name =
      file.find('/') == std::string::npos && (file.ends_with(".log") || file.ends_with(".jsonl"));
  if (file.empty() || file.starts_with('/') || own_name) return {};
  return {Code::kInvalidArgument,
          "audit.file must be an absolute path, or a name in the data directory that ends in .log "
          "or .jsonl"};
}

}  // namespace

bool is_loopback(const std::string& host) {
  if (host == "localhost" || host == "::1") return true;
  return host_kind(host) == HostKind::kAddress && host.starts_with("127.");
}

bool is_wildcard(const std::string& host) {
  return host == "0.0.0.0" || host == "::";
}

size_t Limits::user_body_bytes() const {
  if (body_bytes_per_user != 0) return body_bytes_per_user;
  return std::max(body_bytes_in_flight / 2, kObjectBytes);
}

Status Config::validate() {
  DRUMLIN_TRY(validate_joining(*this));
  if (id == NodeId() && !joins) return bad("node.id must be 1 or more");
  if (members.empty() && !joins) members.push_back(self());
  std::sort(members.begin(), members.end(),
            [](const Member& a, const Member& b) { return a.id < b.id; });
  for (size_t i = 0; i < members.size(); ++i) {
    if (members[i].id == NodeId()) return bad("cluster.nodes: id must be 1 or more");
    if (members[i].id.value() > UINT32_MAX) return bad("cluster.nodes: id is too large");
    if (i > 0 && members[i].id == members[i - 1].id) {
      return bad("cluster.nodes: id " + members[i].id.to_string() + " appears twice");
    }
  }
  if (!joins &&
      std::none_of(members.begin(), members.end(), [&](const Member& m) { return m.id == id; })) {
    return bad("cluster.nodes does not name this node (node.id = " + id.to_string() + ")");
  }
  if (members.size() > 64) return bad("cluster.nodes: at most 64 nodes");
  DRUMLIN_TRY(validate_hosts(*this));
  // The superblock stores a table of the shards, and the losses of each.
  if (shards < 1 || shards > 512) return bad("cluster.shards must be 1..512");
  if (feature_level > shard::kNewestLevel) {
    return bad("cluster.features: this release knows levels up to " +
               std::to_string(shard::kNewestLevel));
  }
  if (cluster_secret.empty() && members.size() > 1 && !joins && !is_loopback(listen)) {
    return bad("cluster.secret is needed when node.listen is not a loopback address");
  }
  DRUMLIN_TRY(validate_keys(*this));
  if (tls_certificate.empty() != tls_key.empty()) {
    return bad(std::string("tls.certificate and tls.key are set together or not at all; ") +
               (tls_key.empty() ? "tls.key" : "tls.certificate") + " is missing");
  }
  if (s3_port == api_port || s3_port == peer_port || api_port == peer_port) {
    return bad("ports.s3, ports.api and ports.peer must differ");
  }
  if (kv_engine != "segment" && kv_engine != "file" && kv_engine != "rocksdb" &&
      kv_engine != "memory") {
    return bad("storage.kv must be \"segment\", \"file\", \"rocksdb\" or \"memory\", not \"" +
               kv_engine + "\"");
  }
  if (!bodies::codec_named(compression)) {
    return bad("storage.compression must be \"none\", \"lz4\" or \"zstd\", not \"" + compression +
               "\"");
  }
  if (compression != "none" && kv_engine != "segment") {
    return bad("storage.compression works with storage.kv = \"segment\" only");
  }
  for (const Setting& setting : settings_of(*this))
    DRUMLIN_TRY(check_range(setting));
  DRUMLIN_TRY(validate_sizes(*this));
  DRUMLIN_TRY(validate_drives(*this));
  if (transit_url.empty() && !transit_token_file.empty()) {
    return bad("encryption.transit_token_file needs encryption.transit_url");
  }
  if (tracing_url.empty() && !tracing_headers.empty())
    return bad("tracing.headers needs tracing.url");
  if (!tracing_url.empty())
    DRUMLIN_TRY(tracing::Collector::parse(tracing_url, tracing_headers).status());
  if (lifecycle_day < 100ms) return bad("lifecycle.day_ms must be at least 100");
  DRUMLIN_TRY(validate_changes(*this));
  DRUMLIN_TRY(validate_access(*this));
  observe::Level level;
  if (!observe::parse_level(log_level, level)) {
    return bad("log.level must be debug, info, warn or error, not \"" + log_level + "\"");
  }
  if (timers.tick <= Duration::zero() || timers.election_ticks_min <= timers.heartbeat_ticks ||
      timers.election_ticks_max < timers.election_ticks_min || timers.heartbeat_ticks == 0) {
    return bad("timers: 0 < heartbeat < election_min <= election_max must hold");
  }
  return {};
}

Member Config::self() const {
  for (const Member& m : members) {
    if (m.id == id && advertise.empty()) return m;
  }
  const std::string& address = advertise.empty() ? listen : advertise;
  return {id, {address, peer_port}, {address, s3_port}, {address, api_port}};
}

rpc::ClusterId Config::cluster_id() const {
  return enrolled ? enrolled->cluster_id : id_of_founders(cluster_secret, members);
}

rpc::ClusterId Config::id_of_founders(const std::string& secret,
                                      const std::vector<Member>& founders) const {
  std::string bytes;
  Writer w(bytes);
  w.bytes("drumlin cluster id");
  w.bytes(cluster_name);
  w.u32(shards);
  for (const Member& m : founders)
    w.u64(m.id.value());
  const auto digest = hmac_sha256(secret, bytes);
  rpc::ClusterId out;
  std::copy_n(digest.begin(), out.size(), out.begin());
  return out;
}

std::vector<std::string> Config::cluster_secrets() const {
  if (new_cluster_secret.empty() || new_cluster_secret == cluster_secret) return {cluster_secret};
  return {cluster_secret, new_cluster_secret};
}

std::vector<auth::Credentials> Config::root_keys() const {
  const auth::Credentials current{access_key, secret_key};
  const auth::Credentials next{new_access_key.empty() ? access_key : new_access_key,
                               new_secret_key.empty() ? secret_key : new_secret_key};
  if (next.access_key == access_key && next.secret_key == secret_key) return {current};
  return {current, next};
}

}  // namespace drumlin::node
