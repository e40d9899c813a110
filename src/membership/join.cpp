#include "membership/join.h"

#include <fmt/format.h>
#include <algorithm>
#include <cctype>
#include <charconv>
#include "base/format/archive.h"
#include "base/hash/digest.h"
#include "membership/older_levels/disk_exchange.h"
#include "placement/changes.h"
#include "rpc/handshake.h"

namespace drumlin::membership {
namespace {

constexpr Duration kJoinTimeout = 30s;
constexpr Duration kSearchTimeout = 3s;
constexpr Duration kJoinAttempt = 10s;
constexpr Duration kJoinRetryDelay = 500ms;
constexpr int kFailedHandshakes = 3;  // a damaged packet looks like a wrong key
constexpr size_t kIdDigits = 16;
constexpr size_t kKeyDigits = 32;
constexpr uint32_t kMaxJoinMessageBytes = 1 << 20;
// Begins the message of a member that exchanges addresses. A request to join has its feature level
// there, so older releases refuse this one.
constexpr std::string_view kAddressesMark("\0\0\0\0", 4);
// In place of a token's id, which is odd: both sides use the newest secret that they have. It
// allows only the exchange of addresses.
constexpr uint64_t kNewestSecret = 2;

bool is_token(uint64_t id) {
  return id != 0 && id != kNewestSecret;
}

std::string secret_for(const Config& config, uint64_t token) {
  return token == kNewestSecret ? config.cluster_secrets().back() : config.cluster_secret;
}

std::string join_key(const Config& config, uint64_t token) {
  std::string input;
  Writer out(input);
  out.bytes("join");
  out.u64(token);
  // The root key stands in for the secret in a cluster that has none.
  if (is_token(token)) out.bytes(config.secret_key);
  return hex(hmac_sha256(secret_for(config, token), input)).substr(0, kKeyDigits);
}

struct JoinCredential {
  uint64_t token = 0;
  std::string key;
};

Result<JoinCredential> credential_of(const Config& config) {
  std::string text;
  for (const char each : config.join_token) {
    const auto c = static_cast<unsigned char>(each);
    if (std::isspace(c) == 0) text += static_cast<char>(std::tolower(c));
  }
  if (text.empty() && !config.cluster_secret.empty()) return JoinCredential{0, join_key(config, 0)};
  JoinCredential out;
  if (text.size() == kIdDigits + kKeyDigits &&
      text.find_first_not_of("0123456789abcdef") == std::string::npos) {
    std::from_chars(text.data(), text.data() + kIdDigits, out.token, 16);
    out.key = text.substr(kIdDigits);
  }
  if (is_token(out.token)) return out;
  return Status(Code::kInvalidArgument,
                "--join needs --token with the last word that `drumlin admin token` prints (48 "
                "hexadecimal digits), or the setting cluster.secret");
}

struct JoinRequest {
  placement::Applicant applicant;
  uint32_t level = 0;
  std::string dialed;  // the host under which it has reached the member
  std::string engine;
  std::string ring;  // fingerprint
  // Empty: to be taken from the cluster.
  std::string secret;
  std::string access_key;
  std::string secret_key;
  std::string region;

  void fields(auto& a) {
    placement::NodeAddress& address = applicant.address;
    a(level, applicant.wanted_id, address.peer_port, address.s3_port, address.api_port,
      address.host);
    a(applicant.zone, dialed, engine, ring, secret, access_key, secret_key, region);
    if (a.more(!applicant.host.empty())) a(applicant.host);
  }
};

struct JoinGrant {
  NodeId id;
  std::string founders;
  std::string enrollment;
  std::string first_access_key;
  KnownDisks disks;

  void fields(auto& a) {
    a(id, founders, enrollment);
    if (a.more()) a(first_access_key);
    if (a.more()) a(disks);
  }
};

Status send_join_message(Stream& stream, std::string_view message) {
  std::string bytes;
  Writer(bytes).bytes(message);
  return stream.write_all(bytes);
}

Result<std::string> receive_join_message(Stream& stream) {
  std::array<char, sizeof(uint32_t)> length{};
  DRUMLIN_TRY(stream.read_exact(length));
  const auto size = load_le<uint32_t>(length.data());
  if (size > kMaxJoinMessageBytes) return Status(Code::kCorrupt, "too long a message of a join");
  std::string message(size, '\0');
  DRUMLIN_TRY(stream.read_exact(message));
  return message;
}

void set_deadlines(Stream& stream, Instant deadline) {
  stream.set_read_deadline(deadline);
  stream.set_write_deadline(deadline);
}

// --- The new node

JoinRequest join_request_of(const LocalNode& self, const std::string& ring,
                            const Endpoint& member) {
  const Config& config = self.config;
  return {{address_of(self.given.self()), config.zone, config.id, 0, config.host},
          config.feature_level,
          member.host,
          config.kv_engine,
          ring,
          config.cluster_secret,
          config.access_key,
          config.secret_key,
          config.region == Config().region ? "" : config.region};
}

// The answer is a u8 code, and then a message or the result.
// kFailedPrecondition: the cluster has refused. kRefused, kCorrupt: a handshake has failed.
Result<std::string> ask_member(const LocalNode& self, const rpc::Encrypt& encrypt,
                               const Endpoint& member, const JoinCredential& credential,
                               std::string_view request, Instant deadline) {
  DRUMLIN_ASSIGN(auto stream, self.runtime.network().connect(member, deadline));
  set_deadlines(*stream, deadline);
  const Status greeted = rpc::dial_to_join(*stream, credential.token);
  if (greeted.is(Code::kRefused)) return Status(Code::kFailedPrecondition, greeted.message());
  if (greeted.is(Code::kCorrupt))
    return Status(Code::kCorrupt, "it is no peer port (usually the S3 port plus 2)");
  // The S3 port and the API port wait for more bytes. A node that is starting is silent too.
  if (greeted.is(Code::kTimeout)) {
    return Status(Code::kTimeout,
                  "no answer: is it a peer port (usually the S3 port plus 2) of a running node?");
  }
  DRUMLIN_TRY(greeted);
  stream = encrypt(self.runtime, std::move(stream), credential.key, /*accepting=*/false);
  set_deadlines(*stream, deadline);
  const Status sent = send_join_message(*stream, request);
  if (sent.is(Code::kRefused)) {
    return Status(Code::kRefused,
                  !is_token(credential.token)
                      ? "cluster.secret is not that of this cluster"
                      : "the token is not of this cluster, or is older than its secrets: get one "
                        "with `drumlin admin token`");
  }
  DRUMLIN_TRY(sent);
  DRUMLIN_ASSIGN(const std::string answer, receive_join_message(*stream));
  Reader in(answer);
  const auto code = static_cast<Code>(in.u8());
  if (code != Code::kOk) {
    return Status(code == Code::kFailedPrecondition ? code : Code::kUnavailable,
                  std::string(in.rest()));
  }
  return std::string(in.rest());
}

Result<Joined> try_join(const LocalNode& self, const rpc::Encrypt& encrypt, const std::string& ring,
                        const Endpoint& member, const JoinCredential& credential) {
  DRUMLIN_ASSIGN(const std::string granted,
                 ask_member(self, encrypt, member, credential,
                            encode_plain(join_request_of(self, ring, member)),
                            after(self.runtime.clock(), kJoinAttempt)));
  DRUMLIN_ASSIGN(auto grant, decode_plain<JoinGrant>(granted, "answer to a join"));
  DRUMLIN_ASSIGN(Config config,
                 enrolled_config(self.given, grant.id, grant.founders, grant.enrollment));
  if (config.first_access_key.empty()) config.first_access_key = grant.first_access_key;
  grant.disks.forget(grant.id);
  return Joined{std::move(config), std::move(grant.disks)};
}

// --- The member

Status cannot_join(std::string why) {
  return {Code::kFailedPrecondition, std::move(why)};
}

// A member without replicas cannot see the shards' levels. They rise to what all nodes serve.
uint32_t level_in_use(const JoinHost& parts) {
  const std::vector<replica::ShardStatus> shards = parts.replicas.status();
  uint32_t level = 0;
  for (const replica::ShardStatus& shard : shards)
    level = std::max(level, shard.level);
  if (shards.empty()) {
    level = parts.config.feature_level;
    for (const Member& member : parts.config.members)
      level = std::min(level, parts.replicas.level_of(member.id).value_or(level));
  }
  const placement::Registry& registry = parts.registry.get();
  if (registry.names_disks) return std::max(level, shard::kNamedDisks);
  return std::max(level, registry.needs_level_of_hosts() ? shard::kHosts : shard::kMembership);
}

Status check_settings(const JoinHost& parts, const JoinRequest& request) {
  const Config& config = parts.config;
  const uint32_t level = level_in_use(parts);
  if (request.level < level) {
    return cannot_join(
        fmt::format("the cluster uses feature level {}, and the new node serves {}: "
                    "upgrade it, or remove its setting cluster.features",
                    level, request.level));
  }
  if (request.engine == "memory")
    return cannot_join("a node with storage.kv = \"memory\" cannot be filled: remove that setting");
  if (request.ring != parts.ring)
    return cannot_join("encryption.key_file differs: give the new node a copy of the cluster's");
  for (const auto& [name, theirs, ours] :
       {std::tuple("cluster.secret", request.secret, config.cluster_secret),
        std::tuple("auth.access_key", request.access_key, config.access_key),
        std::tuple("auth.secret_key", request.secret_key, config.secret_key),
        std::tuple("node.region", request.region, config.region)}) {
    if (theirs.empty() || theirs == ours) continue;
    return cannot_join(fmt::format(
        "{} differs from the cluster's: copy it from a member, or remove the setting", name));
  }
  return {};
}

Status check_reachable(const placement::Registry& registry, const placement::NodeAddress& address) {
  for (const auto& [id, node] : registry.nodes) {
    const std::string& host = node.address.host;
    if (!node::is_wildcard(host) && node::is_loopback(host) == node::is_loopback(address.host))
      continue;
    return cannot_join(fmt::format(
        "node {} has the address {}, and the new node {}: not all nodes could reach each other. "
        "Start nodes on several machines with --listen ADDRESS, or set node.advertise",
        id.value(), host, address.host));
  }
  return {};
}

// A new disk for a node whose old one `drumlin admin replace` has retired.
bool replaces_lost_disk(const JoinHost& parts, NodeId node) {
  return parts.registry.get().nodes.contains(node) && parts.peer_disks.awaits_new_disk(node);
}

Result<NodeId> enter(const JoinHost& parts, placement::Registry& registry,
                     const JoinRequest& request) {
  const placement::Applicant& applicant = request.applicant;
  const auto own = registry.nodes.find(parts.config.id);
  // A node that listens on all of its addresses learns here under which one others reach it.
  if (own != registry.nodes.end() && node::is_wildcard(parts.given.self().peer.host)) {
    std::string& host = own->second.address.host;
    if (node::is_wildcard(host) || node::is_loopback(host)) host = request.dialed;
  }
  if (!applicant.host.empty()) {
    DRUMLIN_TRY(parts.registry.check_hosts());
    // A single node has not recorded its host yet, and would get a second copy beside its own.
    if (own != registry.nodes.end()) own->second.host = parts.config.host;
  }
  DRUMLIN_TRY(check_reachable(registry, applicant.address));
  const WallTime now = parts.replicas.time_range(parts.runtime.clock()).latest;
  if (replaces_lost_disk(parts, applicant.wanted_id)) {
    DRUMLIN_TRY(placement::use_token(registry, applicant.token, applicant.wanted_id, now));
    registry.nodes.at(applicant.wanted_id).address = applicant.address;
    return applicant.wanted_id;
  }
  return placement::join(registry, applicant, now);
}

Result<std::string> grant_join(const JoinHost& parts, JoinRequest request, const Endpoint& from,
                               Instant deadline) {
  DRUMLIN_TRY(check_settings(parts, request));
  std::string& host = request.applicant.address.host;
  if (node::is_wildcard(host)) host = from.host;
  NodeId id;
  DRUMLIN_TRY(parts.registry.change(
      [&](placement::Registry& registry) -> Status {
        DRUMLIN_ASSIGN(id, enter(parts, registry, request));
        return {};
      },
      deadline));
  parts.runtime.probe("membership.joined");
  parts.observer.log.info("membership", "a node joins", {{"peer", id}, {"host", host}});
  const Config& config = parts.config;
  const Enrollment enrollment{.registry = parts.registry.get(),
                              .joined = true,
                              .resets_members = false,
                              .secret = config.cluster_secret,
                              .access_key = config.access_key,
                              .secret_key = config.secret_key,
                              .region = config.region,
                              .founders = parts.registry.enrollment().founders};
  return encode_plain(JoinGrant{id, config.enrolled->founders, enrollment.encode(),
                                config.first_access_key,
                                disks_to_pass_on(parts, parts.peer_disks)});
}

Result<std::string> answer_addresses(AddressBook& book, std::string_view request) {
  DRUMLIN_ASSIGN(const auto theirs, decode_plain<Addresses>(request, "addresses"));
  DRUMLIN_ASSIGN(const Addresses ours, book.answer(theirs));
  return encode_plain(ours);
}

}  // namespace

std::string token_text(const Config& config, uint64_t id) {
  return fmt::format("{:016x}{}", id, join_key(config, id));
}

Result<Joined> request_join(const LocalNode& self, const rpc::Encrypt& encrypt,
                            const std::string& ring, Cancellation& stop,
                            const std::function<void(const Status&)>& on_retry) {
  DRUMLIN_ASSIGN(const JoinCredential credential, credential_of(self.config));
  DRUMLIN_ASSIGN(const Endpoint member, Endpoint::parse(self.config.join));
  const Instant limit = after(self.runtime.clock(), kJoinTimeout);
  bool logged = false;
  for (int failed_handshakes = 0;;) {
    auto joined = try_join(self, encrypt, ring, member, credential);
    if (joined.ok()) return joined;
    const Status why = joined.status().with_context("cannot join " + self.config.join);
    if (why.is(Code::kRefused) || why.is(Code::kCorrupt)) ++failed_handshakes;
    if (why.is(Code::kFailedPrecondition) || failed_handshakes == kFailedHandshakes ||
        self.runtime.clock().now() >= limit) {
      return why;
    }
    on_retry(why);
    if (failed_handshakes == 0 && !std::exchange(logged, true))
      self.observer.log.warn("membership", "the join will be tried again",
                             {{"why", why.message()}});
    DRUMLIN_TRY(self.runtime.sleep_for(kJoinRetryDelay, &stop));
  }
}

Result<Addresses> exchange_addresses(const LocalNode& self, const rpc::Encrypt& encrypt,
                                     const Addresses& addresses, Instant deadline) {
  DRUMLIN_ASSIGN(const Endpoint member, Endpoint::parse(self.config.join));
  const auto ask = [&](uint64_t token) {
    return ask_member(self, encrypt, member, {token, join_key(self.config, token)},
                      std::string(kAddressesMark) + encode_plain(addresses), deadline);
  };
  Result<std::string> answer = ask(0);
  // During a change of the secret, one of the two nodes may have only the new one.
  if (answer.is(Code::kRefused)) answer = ask(kNewestSecret);
  DRUMLIN_TRY(answer.status());
  return decode_plain<Addresses>(*answer, "addresses");
}

Result<bool> looks_for_cluster(Runtime& runtime, const Config& config) {
  if (config.joins) return true;
  if (config.join.empty() || config.enrolled || config.members.size() != 1) return false;
  DRUMLIN_ASSIGN(const auto block, wal::SuperblockStore::read(runtime));
  return !block.has_value();
}

bool finds_cluster(Runtime& runtime, const Config& config, Cancellation& stop) {
  const Endpoint member = Endpoint::parse(config.join).value();
  const Instant limit = after(runtime.clock(), kSearchTimeout);
  do {
    const auto stream = runtime.network().connect(member, limit);
    if (!stream.ok()) continue;
    set_deadlines(**stream, after(runtime.clock(), kJoinAttempt));
    if (rpc::dial_to_join(**stream, 0).ok()) return true;
  } while (runtime.clock().now() < limit && runtime.sleep_for(kJoinRetryDelay, &stop).ok());
  return false;
}

void serve_join(const JoinHost& parts, std::unique_ptr<Stream>& stream, uint64_t token,
                Instant deadline) {
  std::string key = join_key(parts.config, token);
  // Without a secret anybody could compute that key.
  if (!is_token(token) && secret_for(parts.config, token).empty()) parts.runtime.secure_random(key);
  stream = parts.encrypt(parts.runtime, std::move(stream), std::move(key), /*accepting=*/true);
  set_deadlines(*stream, deadline);
  const auto message = receive_join_message(*stream);
  const auto reply = [&](const Result<std::string>& result) {
    set_deadlines(*stream, after(parts.runtime.clock(), kJoinAttempt));
    const Status status = result.status();
    const std::string code(1, static_cast<char>(status.code()));
    send_join_message(*stream, code + (result.ok() ? *result : status.message())).ignore();
  };
  // Only the cluster's secret proves a member; a token does not.
  if (!is_token(token) && message.ok() && message->starts_with(kAddressesMark))
    return reply(answer_addresses(parts.address_book, message->substr(kAddressesMark.size())));
  if (token == kNewestSecret) return;
  auto request =
      message.ok() ? decode_plain<JoinRequest>(*message, "request to join") : message.status();
  Result<std::string> granted = request.status().ok() ? Status(Code::kCancelled) : request.status();
  if (request.ok()) {
    request->applicant.token = token;
    granted = grant_join(parts, std::move(*request), stream->peer(), deadline);
    reply(granted);
  }
  if (granted.ok()) return;
  parts.observer.log.warn(
      "membership", "refused a join",
      {{"from", stream->peer().to_string()}, {"why", granted.status().message()}});
}

}  // namespace drumlin::membership
