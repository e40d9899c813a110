#include "node/node.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>

#include "encryption/transit/client.h"
#include "node/access.h"
#include "node/membership/join.h"
#include "node/membership/rpc_options.h"
#include "node/parts.h"
#include "node/recovery/commit_file.h"
#include "node/views/shard_log.h"
#include "replica/disk/open_groups.h"
#include "tls/stream.h"

namespace drumlin::node {
namespace {

rpc::Identity identity_of(const Config& config, const wal::Superblock& block) {
  rpc::Identity identity;
  identity.cluster_id = config.cluster_id();
  identity.node = config.id;
  identity.incarnation = block.incarnation;
  identity.boot = block.boot_counter;
  identity.run = block.runs.front();
  identity.earlier_runs.assign(block.runs.begin() + 1, block.runs.end());
  identity.secret = config.cluster_secret;
  if (config.cluster_secrets().size() > 1) identity.new_secret = config.new_cluster_secret;
  return identity;
}

replica::Options replica_options(const Config& config) {
  replica::Options out;
  out.log_cache_bytes = config.limits.log_cache_bytes;
  out.self = config.id;
  out.tick = config.timers.tick;
  out.heartbeat_ticks = config.timers.heartbeat_ticks;
  out.election_ticks_min = config.timers.election_ticks_min;
  out.election_ticks_max = config.timers.election_ticks_max;
  out.disk_stall_ticks = config.timers.disk_stall_ticks;
  out.leader_balance = config.timers.leader_balance;
  out.audit = config.timers.audit;
  out.known_level = config.feature_level;
  out.reader_patience = config.timers.reader_patience;
  out.draft_patience = config.timers.draft_patience;
  out.leftovers = config.timers.leftovers;
  out.feeds = {config.changes_kept, config.changes_bytes, config.consumer_bytes,
               config.backup_bytes};
  out.scrub = config.timers.scrub;
  out.scrub_bytes_per_s = config.limits.scrub_bytes_per_s;
  out.uncommitted_bytes = config.limits.uncommitted_bytes;
  out.uncommitted_bytes_total = config.limits.uncommitted_bytes_total;
  out.append_bytes = config.limits.append_bytes;
  out.append_inflight_bytes = config.limits.append_inflight_bytes;
  out.append_inflight_messages = config.limits.append_inflight_messages;
  out.request_timeout = config.limits.request_timeout;
  out.kv_flush_wal_bytes = config.kv_flush_wal_bytes;
  out.wal_retain_bytes = config.wal_retain_bytes;
  out.wal_max_bytes = config.wal_max_bytes;
  out.reserve_bytes = config.reserve_bytes;
  out.copies_in_files = config.kv_engine == "segment" && config.compression == "none";
  out.coding_age = config.timers.coding_age;
  out.uncoded_bytes = config.inline_bytes;
  out.fragment_check = config.timers.fragment_check;
  out.coding_bytes_per_s = config.limits.coding_bytes_per_s;
  out.snapshot_bytes_per_s = config.limits.snapshot_bytes_per_s;
  out.catch_up_bytes_per_s = config.limits.catch_up_bytes_per_s;
  return out;
}

observe::Level level_of(const Config& config) {
  observe::Level level = observe::Level::kInfo;
  DRUMLIN_CHECK(observe::parse_level(config.log_level, level));
  return level;
}

// The simulator writes a debug log only on request. That must not change the support bundle, and
// thereby the run.
bool keeps_recent_log(const Config& config, const Hooks& hooks) {
  return hooks.trace == nullptr || level_of(config) != observe::Level::kDebug;
}

// For damage of a kv whose data no other node may have.
Status with_salvage_remedy(const Status& damage) {
  return damage.with_suffix(
      ". This node may have the last copy of its data, and has deleted nothing: run `drumlin admin "
      "salvage`");
}

// How long a stop waits for the last responses, after requests in progress have ended.
constexpr Duration kAnswerTime = 500ms;
// If fibers still run after this time, the log names them.
constexpr Duration kEndOfFibers = 5s;

// How long a start waits for the address of node.listen to resolve.
constexpr Duration kOwnName = 20s;

}  // namespace

Node::Parts::Parts(Runtime& r, Config g, Config c, Hooks h)
    : runtime(r),
      given(std::move(g)),
      config(std::move(c)),
      hooks(std::move(h)),
      log(r.clock(), config.id, level_of(config),
          keeps_recent_log(config, hooks) ? recent_log.tee(hooks.log) : hooks.log,
          config.log_lines_per_s),
      observer{log, metrics, hooks.trace} {}

Node::Parts::~Parts() = default;

Node::Node(Runtime& runtime, Config config, Hooks hooks)
    : parts_(std::make_unique<Parts>(runtime, config, config, std::move(hooks))) {}

Node::~Node() = default;

Status Node::Parts::read_ring() {
  if (config.key_file.empty()) return {};
  Result<std::string> text = Status(Code::kCancelled);
  runtime.offload([&text, read = hooks.read_file, path = config.key_file] { text = read(path); });
  if (!text.ok()) return text.status().with_context("encryption.key_file");
  auto read = encryption::Ring::parse(*text);
  if (!read.ok()) {
    return read.status().with_context("encryption.key_file " + config.key_file);
  }
  if (read->empty()) {
    return {Code::kInvalidArgument, "encryption.key_file " + config.key_file + " has no key"};
  }
  ring = std::move(*read);
  return {};
}

Status Node::Parts::open_key_server() {
  if (config.transit_url.empty()) return {};
  transit::Options options{config.transit_url, config.transit_token_file, config.transit_ca_file,
                           config.transit_key, hooks.read_file};
  DRUMLIN_ASSIGN(key_server, transit::open_client(runtime, observer, std::move(options)));
  return {};
}

Status Node::Parts::read_webhooks() {
  DRUMLIN_ASSIGN(auto targets, notify::parse_targets(config.webhooks));
  const bool https = std::ranges::any_of(targets, &notify::Target::https);
  webhook_settings = {std::move(targets),      config.private_networks, nullptr,
                      config.webhook_attempts, config.webhook_retry,    config.region,
                      config.owner_key()};
  if (!https) return {};
  DRUMLIN_ASSIGN(webhook_settings.tls, read_webhook_issuers());
  return {};
}

Result<std::shared_ptr<const tls::Context>> Node::Parts::read_webhook_issuers() {
  const std::string& path = config.webhook_ca_file;
  Result<std::string> text = Status(Code::kCancelled);
  runtime.offload([&] { text = hooks.read_file(path); });
  auto context = text.ok()
                     ? tls::Context::client(runtime, {*text, path}, tls::Context::Trust::kIssuer)
                     : text.status();
  if (!context.ok()) return context.status().with_context("notifications.ca_file");
  return context;
}

Status Node::Parts::read_files() {
  DRUMLIN_TRY(read_ring());
  DRUMLIN_TRY(open_key_server());
  if (!config.tls_certificate.empty()) {
    tls = std::make_unique<TlsIdentity>(runtime, observer, config, hooks.read_file);
    DRUMLIN_TRY(tls->load());
  }
  return read_webhooks();
}

// Runs before anything on the disk is changed, so that a port in use or a bad certificate does not
// raise the boot counter.
Status Node::Parts::bind(Cancellation& stop) {
  DRUMLIN_TRY(read_files());
  auto found = runtime.network().resolve(config.listen, after(runtime.clock(), kOwnName), &stop);
  if (!found.ok()) return found.status().with_context("node.listen");
  std::vector<std::string>& addresses = *found;
  if (addresses.front() == config.listen) return bind_to(config.listen);
  // All listeners use one address, and users expect "localhost" to be 127.0.0.1.
  std::stable_partition(addresses.begin(), addresses.end(), [](const std::string& address) {
    return address.find(':') == std::string::npos;
  });
  for (const std::string& address : addresses) {
    const Status bound = bind_to(address);
    if (bound.is(Code::kInvalidArgument)) continue;  // the address does not belong to this machine
    // Debian's /etc/hosts has 127.0.1.1 for the machine's own name.
    if (bound.ok() && config.members.size() > 1 && is_loopback(address) &&
        !is_loopback(config.listen)) {
      observer.log.warn("node",
                        "node.listen stands for a loopback address: no other machine can connect",
                        {{"listen", config.listen}, {"address", address}});
    }
    return bound;
  }
  return {Code::kInvalidArgument,
          fmt::format("node.listen = {}: the name stands for {}, which is no address of this "
                      "machine; name this machine, or listen on 0.0.0.0, all of its addresses",
                      config.listen, fmt::join(addresses, ", "))};
}

Status Node::Parts::bind_to(const std::string& address) {
  if (config.cluster_secret.empty() && config.members.size() > 1 && !config.joins &&
      !is_loopback(address)) {
    return {Code::kFailedPrecondition,
            fmt::format("cluster.secret is needed: node.listen = {} is {}, not a loopback address",
                        config.listen, address)};
  }
  const auto listen = [&](const char* setting, uint16_t port, std::unique_ptr<Listener>& out) {
    auto listener = runtime.network().listen({address, port});
    if (!listener.ok()) {
      return listener.status().with_context(
          fmt::format("{} = {} on {}", setting, port, config.listen));
    }
    out = std::move(*listener);
    return Status();
  };
  DRUMLIN_TRY(listen("ports.s3", config.s3_port, s3_listener));
  DRUMLIN_TRY(listen("ports.api", config.api_port, api_listener));
  return listen("ports.peer", config.peer_port, peer_listener);
}

Status Node::Parts::note_damaged_kv() {
  return superblock->change([](wal::Superblock& block) { block.kv_damaged = true; });
}

// Sets a damaged kv aside, and begins an empty one for the log and the other replicas to fill. Not
// without other replicas, unless the disk has never voted, as after an interrupted first start.
Status Node::Parts::open_or_rebuild_kv() {
  const bool known = superblock != nullptr && superblock->get().kv_damaged && !has_last_copy();
  Status opened = known ? Status(Code::kCorrupt, "damaged") : open_kv(false);
  if (!opened.is(Code::kCorrupt)) return opened;
  if (superblock == nullptr && hard_states->changes() == 0) return open_kv(true);
  if (superblock == nullptr) return opened;
  if (has_last_copy()) return with_salvage_remedy(opened);
  observer.log.error("node", "the key-value store is damaged: setting it aside and rebuilding it",
                     {{"why", known ? "an earlier run has found it so" : opened.message()}});
  runtime.probe("node.kv_begun_anew");
  DRUMLIN_TRY(note_damaged_kv());
  DRUMLIN_TRY(open_kv(true));
  return superblock->change([](wal::Superblock& block) { block.kv_damaged = false; });
}

Status Node::Parts::open_kv(bool set_aside) {
  DRUMLIN_ASSIGN(Storage opened, open_storage(runtime, metrics, config, hooks, set_aside));
  kv = std::move(opened.kv);
  segments = std::move(opened.segments);
  values = std::move(opened.values);
  quarantine = std::move(opened.quarantine);
  return {};
}

void Node::Parts::adopt_from_quarantine() {
  const auto stores = quarantine == nullptr ? nullptr : quarantine->stores();
  if (stores == nullptr) return;
  services->former_body = [stores](const bodies::BodyKey& body) {
    return bodies::KvBodyStore::assemble(
        body, [&](const auto& piece, const auto& accept) { return stores->offer(piece, accept); });
  };
}

// The kv knows the last applied entry of each shard, after which its log must continue.
Result<replica::RecoveredLogs> Node::Parts::known_logs(const replica::ReplicaSet::Voters& voters) {
  std::map<GroupId, replica::RecoveredLogs::Base> bases;
  Status read;
  runtime.offload([&] {
    for (const auto& [group, founders] : voters) {
      const auto base = replica::Applier::base(*kv, static_cast<uint32_t>(group.value()));
      read = base.status();
      if (!read.ok()) return;
      bases.emplace(group, *base);
    }
  });
  DRUMLIN_TRY(read);
  // Keeps entries in memory for followers that are slightly behind.
  return replica::RecoveredLogs(bases,
                                config.members.size() == 1 ? 0 : config.limits.log_cache_bytes);
}

// The torn tail, which is removed right after this, may have held acknowledged entries. They are
// recorded as lost if the shard has other replicas.
Status Node::Parts::note_torn_end(const wal::Hole& hole,
                                  const replica::ReplicaSet::Voters& voters) {
  return superblock->change([&](wal::Superblock& block) {
    for (const auto& [group, founders] : voters) {
      const bool named =
          std::any_of(hole.groups.begin(), hole.groups.end(),
                      [&, id = group](const auto& affected) { return affected.group == id; });
      const bool alone = registry->get().shards[group.value()].holders == raft::Nodes{config.id};
      if (alone || !(hole.any_group || named)) continue;
      if (!replica::has_taken_part(*hard_states, group, founders, config.id)) continue;
      wal::Loss& loss = block.losses[group];
      loss.mark = block.boot_counter + 1;
      loss.known_term = Term();
      loss.known_index = LogIndex();
      if (loss.where == replica::kSetAside) continue;  // only an operator may end that
      loss.where = hole.file + " at offset " + std::to_string(hole.offset);
    }
  });
}

// The log did not wait for its syncs, and the node was not stopped in order: each shard may lack
// the entries that this node acknowledged last.
Status Node::Parts::note_lost_end(const replica::ReplicaSet::Voters& voters) {
  observer.log.warn("wal", "the last run did not stop in order: the end of its log may be lost",
                    {{"storage.sync", "was not always"}});
  wal::Hole everywhere;
  everywhere.file = "the end of the log";
  everywhere.any_group = everywhere.torn = true;
  return note_torn_end(everywhere, voters);
}

Status Node::Parts::open_log(const InitialDisk& found, const replica::ReplicaSet::Voters& voters,
                             replica::RecoveredLogs& logs, Cancellation& stop) {
  wal::Wal::Options options;
  options.segment_bytes = config.wal_segment_bytes;
  options.grow_bytes = config.wal_grow_bytes;
  options.spare_files = config.wal_spare_files;
  options.sync = *wal::sync_policy(config.wal_sync);
  // Under another policy few entries are synced when they are applied, and each would keep a file.
  if (config.kv_engine == "segment" && config.compression == "none" &&
      options.sync == wal::SyncPolicy::kAlways) {
    options.lend_bytes = config.write_once_bytes;
    options.lend_percent = config.write_once_percent;
  }
  options.direct_io = config.direct_io;
  options.sync_interval = config.wal_sync_interval;
  options.gather = std::chrono::microseconds(config.wal_gather_us);
  options.queue_bytes = config.limits.wal_queue_bytes;
  options.epoch = found.block.boot_counter + 1;
  options.must_exist = !found.fresh;
  const Instant began = runtime.clock().now();
  const auto visit = [&](const wal::Record& record, const wal::Location&) -> Status {
    if (found.fresh) {
      return {Code::kCorrupt, "there is a log, but no superblock: refusing to start as a new node"};
    }
    if (stop.cancelled()) return {Code::kCancelled, "stopped while reading the log"};
    if ((logs.records() + 1) % 1'000'000 == 0) {
      observer.log.info("wal", "reading the log", {{"records", logs.records() + 1}});
    }
    return logs.visit(record);
  };
  const auto hole = [&](const wal::Hole& lost, const wal::Wal::Reread& reread) -> Status {
    if (found.fresh) return {Code::kCorrupt, "there is a damaged log, but no superblock"};
    return lost.torn ? note_torn_end(lost, voters) : logs.hole(lost, reread);
  };
  DRUMLIN_ASSIGN(wal, wal::Wal::open(runtime, observer, options, visit, hole));
  DRUMLIN_TRY(logs.finish());
  observer.log.info("wal", "log read",
                    {{"records", logs.records()},
                     {"bytes", wal->bytes_appended()},
                     {"ms", to_ms(runtime.clock().now() - began)}});
  return {};
}

Status Node::Parts::open_disk(Cancellation& stop) {
  DRUMLIN_ASSIGN(const InitialDisk found, inspect_disk(runtime, config));
  DRUMLIN_TRY(fit_sizes_to_reserve(runtime, config));
  registry = std::make_unique<LocalRegistry>(*this);
  const placement::ShardTable table = planned_table(config);
  replica::ReplicaSet::Voters voters;
  for (size_t shard = 0; shard < table.shards(); ++shard)
    voters.emplace(GroupId(shard), table.replicas[shard]);
  if (!found.fresh) {
    DRUMLIN_ASSIGN(superblock, wal::SuperblockStore::open(runtime, observer));
  }
  wal::HardStateStore::Options slots;
  slots.must_exist = !found.fresh;
  DRUMLIN_ASSIGN(hard_states, wal::HardStateStore::open(runtime, observer, slots,
                                                        static_cast<uint32_t>(table.shards())));
  DRUMLIN_TRY(open_or_rebuild_kv());
  auto known = known_logs(voters);
  if (known.is(Code::kCorrupt) && !kv->upkeep().damage().ok() && !has_last_copy()) {
    DRUMLIN_TRY(note_damaged_kv());
    kv.reset();
    DRUMLIN_TRY(open_or_rebuild_kv());
    known = known_logs(voters);
  }
  if (known.is(Code::kCorrupt) && has_last_copy()) return with_salvage_remedy(known.status());
  DRUMLIN_ASSIGN(replica::RecoveredLogs logs, std::move(known));
  // It is not known whether only the process died, or unsynced writes were lost too. A disk that
  // the cluster has not admitted yet has acknowledged nothing.
  const bool end_lost = found.block.loose && !found.block.clean && found.block.admitted;
  if (end_lost) DRUMLIN_TRY(note_lost_end(voters));
  DRUMLIN_TRY(open_log(found, voters, logs, stop));
  DRUMLIN_TRY(enter_disk(runtime, observer, config, found, superblock));
  if (hooks.identified) DRUMLIN_TRY(hooks.identified(config));
  DRUMLIN_TRY(open_drives());
  build_services(found);

  replicas =
      std::make_unique<replica::ReplicaSet>(*services, std::move(voters), replica::Outbox::Peers());
  router = std::make_unique<router::Router>(
      runtime, observer, router::Origin{config.id, identity.boot}, registry->table(), *replicas,
      nodes,
      router::Settings{config.limits.buckets_per_user, config.limits.remembered_buckets,
                       config.chunk_bytes, config.limits.body_bytes_in_flight,
                       config.limits.user_body_bytes(), ring, config.encrypts, config.lifecycle_day,
                       config.changes_kept, key_server.get(), config.bucket_partitions,
                       user_settings(config)});
  registry->apply();
  const Status replicas_opened = replicas->open(logs);
  if (!replicas_opened.ok() && !kv->upkeep().damage().ok() && !has_last_copy())
    DRUMLIN_TRY(note_damaged_kv());
  if (replicas_opened.is(Code::kCorrupt) && has_last_copy())
    return with_salvage_remedy(replicas_opened);
  DRUMLIN_TRY(replicas_opened);
  if (services->options.reset_members) registry->members_were_reset();
  load_commits(*this);
  catalogue_copy.load();

  completeness = std::make_unique<Completeness>(*this);
  replacement = std::make_unique<Replacement>(runtime, observer, config, *registry, *peer_disks,
                                              *replicas, nodes, recovery);
  agreement = std::make_unique<Agreement>(runtime, observer, config, nodes, [this](NodeId node) {
    const auto seen = peer_disks->seen().find(node);
    return seen == peer_disks->seen().end() ? 0 : seen->second.run;
  });
  services->level_of = [this](NodeId node) { return agreement->level_of(node); };
  reports = std::make_unique<Reports>(*this);
  controller = std::make_unique<Controller>(*this);
  register_handlers();
  return {};
}

Status Node::Parts::open_drives() {
  if (!kv->durable()) return {};
  drives::DriveSet::Options options{config.drives, config.id.value(), superblock->get().incarnation,
                                    config.reserve_bytes, [this] { return has_last_copy(); }};
  options.direct_io = config.direct_io;
  options.max_partial_files = config.limits.partial_files;
  auto opened = drives::DriveSet::open(runtime, observer, std::move(options));
  if (!opened.ok()) return opened.status().with_context("drives");
  drives = std::move(*opened);
  files = std::make_unique<drives::BodyFiles>(runtime, observer, *drives);
  return {};
}

void Node::Parts::build_services(const InitialDisk& found) {
  identity = identity_of(config, superblock->get());
  identity.other_cluster_ids = other_cluster_ids(given, config);
  identity.found = {wal->found().value(), hard_states->changes()};
  if (config.peer_tls) identity.encrypt = std::bind_front(&Parts::encrypt, this);
  services = std::make_unique<replica::Services>(
      replica::Services{runtime, observer, *wal, *hard_states, *kv, bodies, hooks.replicas,
                        *superblock, nodes, replica_options(config)});
  services->options.log_may_be_short = found.block.loose && !found.block.clean;
  services->options.reset_members = registry->enrollment().resets_members;
  services->files = files.get();
  services->protects_files = true;
  adopt_from_quarantine();
  peer_disks = std::make_unique<PeerDisks>(
      runtime, observer, config, *superblock,
      PeerDisks::Events{[this] { replicas->admit(); },
                        [this](const Status& why) { not_wanted(why); },
                        [this] {
                          return rpc::DiskPosition{wal->synced().value(), hard_states->changes()};
                        },
                        [this] { runtime.spawn("join", [this] { join(); }); }});
  services->newest_boot = [this](NodeId node) -> uint64_t {
    if (node == config.id) return identity.boot;
    if (registry->get().was_removed(node)) return UINT64_MAX;
    const auto seen = peer_disks->seen().find(node);
    return seen == peer_disks->seen().end() ? 0 : seen->second.boot;
  };
}

void Node::Parts::register_handlers() {
  serve_shard_log(*this);
}

void Node::Parts::set_peers() {
  peers.update(config.members, config.id, [this](const Member& member) {
    return std::make_unique<rpc::Peer>(runtime, observer, identity, *peer_disks, member.id,
                                       member.peer, peer_options_of(config, frame_buffers));
  });
  replicas->set_peers(peers.by_id());
  nodes.set_peers({peers.by_id().begin(), peers.by_id().end()});
  peer_disks->forget_removed();
}

// Ends all communication with other nodes, because this disk may contradict promises that it has
// forgotten.
void Node::Parts::not_wanted(const Status& why) {
  if (!fatal.ok()) return;
  fatal = why;
  peer_server->stop();
  peers.stop();
  router->stop();
  failed.cancel();
}

void Node::Parts::start() {
  replicas->start();
  rpc::ServerOptions server_options = server_options_of(config, frame_buffers);
  server_options.on_join = std::bind_front(serve_join, std::ref(*this));
  peer_server = std::make_unique<rpc::Server>(runtime, observer, identity, *peer_disks, nodes,
                                              std::move(peer_listener), server_options);
  peer_server->start();
  peers.start();
  if (peer_disks->admitted()) runtime.spawn("introduction", [this] { take_part(); });
  runtime.spawn("settings of peers", [this] { agreement->run(failed); });
  runtime.spawn("completeness", [this] { completeness->run(failed); });
  start_membership();
  services->on_news = [this](uint32_t shard) { router->on_news(shard); };
  router->start();
  rotation.start();
  if (key_server) runtime.spawn("transit token", [this] { key_server->watch_token(failed); });
  webhooks = std::make_unique<notify::Webhooks>(runtime, observer, *router, webhook_settings);
  webhooks->start();
  gauges = std::make_unique<Gauges>(*this);
  runtime.spawn("health", [this] { monitor.run(failed); });
  runtime.spawn("open roles", [this] { monitor.watch_roles(failed); });
  runtime.spawn("history", [this] { history.run(failed); });
  if (const Status opened = audit ? audit->start() : Status(); !opened.ok()) {
    fatal = opened.with_context("audit.file");
    failed.cancel();
  }
  fronts = std::make_unique<Frontends>(*this);
  fronts->start();
  observer.log.info("node", "serving",
                    {{"s3", Endpoint{config.listen, config.s3_port}.to_string()},
                     {"api", Endpoint{config.listen, config.api_port}.to_string()},
                     {"peer", Endpoint{config.listen, config.peer_port}.to_string()},
                     {"console", fmt::format("{}://{}/console/", tls ? "https" : "http",
                                             Endpoint{config.listen, config.api_port}.to_string())},
                     {"tls", tls != nullptr},
                     {"reactors", 1 + runtime.other_reactors().size()},
                     {"shards", config.shards},
                     {"nodes", config.members.size()},
                     {"version", hooks.version},
                     {"boot", identity.boot},
                     {"incarnation", identity.incarnation}});
  if ((hooks.ready || hooks.prepare) && !failed.cancelled())
    runtime.spawn("say when ready", [this] { monitor.become_ready(); });
}

Status Node::Parts::stop_in_order() {
  observer.log.info("node", "stopping");
  stopping = true;
  fronts->stop();
  webhooks->stop();
  replicas->hand_over();
  const Instant limit = after(runtime.clock(), config.limits.stop_timeout);
  if (!fronts->settle(limit)) {
    observer.log.warn("node", "requests were cut off",
                      {{"after_ms", to_ms(config.limits.stop_timeout)}});
  }
  // Ends requests that wait for a majority, which may have stopped before this node.
  router->stop();
  peer_server->stop();
  peers.stop();
  replicas->stop();
  fronts->drain(after(runtime.clock(), kAnswerTime));
  if (audit) audit->stop();
  // In a cluster that has changed, the lost disk may have had a replica of any shard.
  std::vector<GroupId> lost_groups;
  for (const auto& [id, group] : replicas->groups()) {
    if (lost_disk && (config.enrolled || group->held())) lost_groups.push_back(id);
  }
  if (lost_disk) {
    // The lost disk may have voted in this term, so this node records a vote for itself, and cannot
    // vote for another.
    for (const GroupId group : lost_groups) {
      if (lost_disk->terms[group] != Term())
        hard_states->put(group, {lost_disk->terms[group], config.id});
    }
  }
  DRUMLIN_TRY(hard_states->close());
  DRUMLIN_TRY(wal->close());
  Status flushed;
  runtime.offload([&] { flushed = kv->flush(); });
  DRUMLIN_TRY(flushed);
  DRUMLIN_TRY(peer_disks->write_records());
  if (lost_disk) DRUMLIN_TRY(take_over(*superblock, *lost_disk, lost_groups));
  DRUMLIN_TRY(superblock->change([](wal::Superblock& block) { block.clean = true; }));
  observer.log.info("node", "stopped");
  return {};
}

void await_fibers(Runtime& runtime, const observe::Log& log) {
  Instant say = after(runtime.clock(), kEndOfFibers);
  while (runtime.domain().fibers() > 1) {
    (void)runtime.sleep_for(1ms);
    if (runtime.clock().now() < say) continue;
    log.warn("node", "still at work", {{"fibers", fiber_names(runtime.domain())}});
    say = kNever;
  }
}

// Starts again after a join, and after learning that the disk replaces a lost one.
Status Node::run(Cancellation& stop) {
  for (;;) {
    Parts& last = *parts_;
    DRUMLIN_ASSIGN(Config config,
                   last.joined ? *last.joined : config_from_disk(last.runtime, last.given));
    parts_ = std::make_unique<Parts>(last.runtime, last.given, std::move(config), last.hooks);
    const Status ended = parts_->run(stop);
    if (!(parts_->lost_disk || parts_->joined) || !ended.ok() || stop.cancelled()) return ended;
  }
}

Status Node::Parts::run(Cancellation& stop) {
  DRUMLIN_ASSIGN(audit, make_audit_log(*this));
  DRUMLIN_TRY(bind(stop));
  DRUMLIN_ASSIGN(const bool looks, looks_for_cluster(runtime, config));
  if (looks) return find_cluster(stop);
  DRUMLIN_TRY(open_disk(stop));
  start();
  // One fiber waits for both a stop and a failure, so the failure is forwarded to it.
  WaitQueue ended(runtime.scheduler(), runtime.clock());
  runtime.spawn("watch for failure", [&] {
    WaitQueue nobody(runtime.scheduler(), runtime.clock());
    (void)nobody.wait(kNever, &failed);
    ended.notify_all();
  });
  (void)ended.wait(kNever, &stop);
  const Status reason = fatal;
  failed.cancel();
  Status stopped = stop_in_order();
  await_fibers(runtime, log);
  return reason.ok() ? stopped : reason;
}

Status Node::check_files() {
  return parts_->read_files();
}

void Node::reload() {
  if (parts_->tls == nullptr) {
    parts_->log.info("tls", "asked to reload, but there is no certificate to reload");
  } else {
    parts_->tls->reload();
  }
}

}  // namespace drumlin::node
