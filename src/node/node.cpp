#include "node/node.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/concurrency/no_yield.h"
#include "membership/disks/disk_admission.h"
#include "membership/join.h"
#include "node/access.h"
#include "node/parts.h"
#include "node/recovery/commit_file.h"
#include "node/rpc_options.h"
#include "remote/remotes.h"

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
  out.clock_steps = {config.timers.clock_step, config.timers.ordinary_stop};
  out.feeds = {config.changes_kept, config.changes_bytes, config.consumer_bytes,
               config.backup_bytes, config.site_feed_bytes};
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
  out.copies_in_files = config.keeps_copies_in_files();
  out.packs = config.packs;
  out.chunk_bytes = config.chunk_bytes;
  out.coding_age = config.timers.coding_age;
  out.uncoded_bytes = config.inline_bytes;
  out.fragment_check = config.timers.fragment_check;
  out.coding_bytes_per_s = config.limits.coding_bytes_per_s;
  out.snapshot_bytes_per_s = config.limits.snapshot_bytes_per_s;
  out.catch_up_bytes_per_s = config.limits.catch_up_bytes_per_s;
  return out;
}

router::Settings router_settings(const Config& config, const ConfiguredFiles& files,
                                 const Hooks& hooks) {
  return {.buckets_per_user = config.limits.buckets_per_user,
          .remembered_buckets = config.limits.remembered_buckets,
          .chunk_bytes = config.chunk_bytes,
          .body_bytes = config.limits.body_bytes_in_flight,
          .body_bytes_per_user = config.limits.user_body_bytes(),
          .ring = files.ring,
          .encrypts = config.encrypts,
          .lifecycle_day = config.lifecycle_day,
          .feed_age = config.changes_kept,
          .key_server = files.key_server.get(),
          .bucket_partitions = config.bucket_partitions,
          .users = user_settings(config),
          .reader_patience = config.timers.reader_patience,
          .draft_patience = config.timers.draft_patience,
          .watch = hooks.router};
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

// How long a stop waits for the last responses, after requests in progress have ended.
constexpr Duration kAnswerTime = 500ms;
}  // namespace

Node::Parts::Parts(Runtime& r, Config g, Config c, Hooks h)
    : runtime(r),
      given(std::move(g)),
      config(std::move(c)),
      hooks(std::move(h)),
      log(r.clock(), config.id, level_of(config),
          keeps_recent_log(config, hooks) ? recent_log.tee(hooks.log) : hooks.log,
          config.log_lines_per_s),
      observer{log, metrics, hooks.trace},
      encrypt(peer_encryption(r)) {}

Node::Parts::~Parts() = default;

Node::Node(Runtime& runtime, Config config, Hooks hooks)
    : parts_(std::make_unique<Parts>(runtime, config, config, std::move(hooks))) {}

Node::~Node() = default;

Status Node::Parts::open(Cancellation& stop) {
  DRUMLIN_ASSIGN(InitialDisk found, inspect_disk(runtime, config));
  DRUMLIN_TRY(check_founders_settings(runtime, given, config, found.block));
  if (found.fresh) {
    found.block.peers = granted_disks.present;
    found.block.retired = granted_disks.retired;
  }
  if (found.fresh && !config.may_found && !config.enrolled && config.members.size() == 1) {
    return {Code::kFailedPrecondition,
            fmt::format("data directory {} is empty, and cluster.may_found is false. Mount the "
                        "node's disk, or replace it and start with --join. To start a new cluster, "
                        "remove that setting",
                        runtime.disk().root())};
  }
  DRUMLIN_TRY(fit_sizes_to_reserve(runtime, config));
  registry = std::make_unique<membership::LocalRegistry>(
      runtime, config,
      membership::LocalRegistry::Events{std::bind_front(&Parts::store_enrollment, this),
                                        [this] { registry_changed(); }});
  const placement::ShardTable table = membership::planned_table(config);
  replica::Voters voters;
  for (size_t shard = 0; shard < table.shards(); ++shard)
    voters.emplace(GroupId(shard), table.replicas[shard]);
  data = std::make_unique<DataDirectory>(self, hooks, *registry);
  DRUMLIN_ASSIGN(replica::RecoveredLogs logs, data->open(found, voters, stop));
  build_identity();
  build_replicas(found, std::move(voters));
  if (const Status opened = replicas->open(logs); !opened.ok()) return data->explain(opened);
  if (services->options.reset_members) registry->members_were_reset();
  registry->store_settings_id();
  load_commits(self, replicas->groups());
  build_membership();
  return {};
}

void Node::Parts::build_identity() {
  identity = identity_of(config, data->superblock->get());
  identity.other_cluster_ids = other_cluster_ids(given, config);
  identity.found = {data->found_end_of_log().value(), data->hard_states->changes()};
  if (config.peer_tls) identity.encrypt = encrypt;
  peer_disks = std::make_unique<membership::PeerDisks>(
      runtime, observer, config, registry->get(), *data->superblock,
      membership::PeerDisks::Events{
          [this] {
            if (!failed.cancelled()) replicas->admit();
          },
          [this](const Status& why) { not_wanted(why); },
          [this] {
            return rpc::DiskPosition{data->wal->synced().value(), data->hard_states->changes()};
          },
          [this] { runtime.spawn("join", [this] { join(); }); }});
  agreement = std::make_unique<membership::Agreement>(
      runtime, observer, config, nodes, [this](NodeId node) {
        const auto seen = peer_disks->seen().find(node);
        return seen == peer_disks->seen().end() ? 0 : seen->second.run;
      });
  agreement->set_key_ring(configured.ring.fingerprint());
}

void Node::Parts::build_replicas(const InitialDisk& found, replica::Voters voters) {
  build(cluster, *registry, *peer_disks, *agreement);
  services = std::make_unique<replica::Services>(replica::Services{
      runtime, observer, *data->wal, *data->hard_states, *data->kv, data->bodies, hooks.replicas,
      *data->superblock, nodes, *cluster, replica_options(config)});
  services->options.log_may_be_short = found.block.loose && !found.block.clean;
  if (const auto* const own = registry->record_of_disk(identity.incarnation))
    services->options.disk = own->disk;
  services->options.reset_members = registry->enrollment().resets_members;
  services->options.alone = registry->has_sole_copies();
  services->files = data->files.get();
  services->protects_files = true;
  if (const auto stores = data->quarantine == nullptr ? nullptr : data->quarantine->stores()) {
    services->former_body = [stores](const bodies::BodyKey& body) {
      return bodies::KvBodyStore::assemble(body, [&](const auto& piece, const auto& accept) {
        return stores->offer(piece, accept);
      });
    };
  }
  replicas =
      std::make_unique<replica::ReplicaSet>(*services, std::move(voters), replica::Outbox::Peers());
  router = std::make_unique<router::Router>(
      runtime, observer, router::Origin{config.id, identity.boot, identity.run}, registry->table(),
      *replicas, nodes, router_settings(config, configured, hooks));
  if (data->kv->durable()) services->pack_transport = &router->packs();
  remotes =
      std::make_unique<remote::Remotes>(runtime, observer, router::Origin{config.id, identity.boot},
                                        *router, *replicas, configured.remotes);
  set_peers();
}

void Node::Parts::build_membership() {
  build(updater, *registry, router->shards(), *replicas, *peer_disks, data->kv->durable());
  build(disk_exchange, *peer_disks);
  build(address_book, *registry, *peer_disks, encrypt, [this] { update_members(); });
  build(reports, *registry, *peer_disks, *replicas, data->drives.get());
  build(controller, *updater, *reports, *replicas);
  build(catalogue_copy, *registry, *services, *replicas, *router);
  catalogue_copy->load();
  build(recovery, *updater, *services, *replicas, *peer_disks, *catalogue_copy, *router);
  build(disk_views, *peer_disks, *replicas);
  build(older_replacement, *updater, *peer_disks, *disk_exchange, *services, *replicas, *disk_views,
        *recovery);
  build(replacement, *updater, *replicas, *disk_views, *recovery, *older_replacement);
  build(completeness, *registry, *data, *services, *replicas);
  build(rotation, *registry, *agreement, *router);
}

void Node::Parts::build_views() {
  build(monitor, hooks, configured, *data, *registry, *peer_disks, *agreement, *services, *replicas,
        *router, *catalogue_copy, *completeness, *rotation, *remotes, audit.get(), site);
  status = std::make_unique<StatusPage>(StatusPage{
      self, hooks.version, *data, *registry, *peer_disks, *replicas, *completeness, *monitor});
  build(doctor, *registry, *replicas, *monitor, *status, recent_log, stopping);
  build(history, *replicas);
  build(recent_events, hooks.version, *registry, *replicas, *monitor);
  build(details, hooks, *data, *replicas);
  build(shard_logs, *registry, *replicas);
  tracer = std::make_unique<tracing::Tracer>(
      runtime, observer, configured.tracing,
      tracing::Resource{config.id.value(), std::string(hooks.version)});
  build(slow_requests, *tracer);
  build(unreadable, *replicas, *remotes);
}

void Node::Parts::store_enrollment(const membership::Enrollment& next) {
  const placement::Registry& last = registry->get();
  bool lacks_copies = false;
  for (const auto& [id, node] : next.registry.nodes) {
    const auto before = last.nodes.find(id);
    if (!last.names_disks || before == last.nodes.end() ||
        before->second.boot_range == node.boot_range) {
      continue;
    }
    lacks_copies = true;
    log.warn("membership", "an operator has replaced a peer's disk: the old one is refused",
             {{"peer", id}, {"incarnation", before->second.incarnation}});
  }
  // A disk that has taken part under one id must not go on under another: it may have founded a
  // second cluster before it met this one.
  const bool names_other_disk = membership::names_other_disk(
      next.registry, config.id, identity.incarnation, replicas->disk());
  data->change_superblock([&](wal::Superblock& block) {
    if (block.admitted && names_other_disk) {
      block.outdated = fmt::format(
          "the cluster has been told that this disk of node {0} is lost (drumlin admin replace "
          "{0}), and goes on without it: start node {0} with an empty data directory",
          config.id.value());
    }
    block.enrollment = next.encode();
    block.cluster_id = next.registry.cluster_id;
    block.others_lack = block.others_lack || lacks_copies;
  });
}

// Passes a newer registry to the parts that depend on it.
void Node::Parts::registry_changed() {
  const placement::Registry& now = registry->get();
  // The first registry has the cluster's final id, and gives a single node a secret to grow with.
  if (!config.enrolled) {
    config.enrolled = {now.cluster_id, {}, membership::planned_table(config).encode(), {}};
    if (config.cluster_secret.empty()) config.cluster_secret = registry->enrollment().secret;
    identity.cluster_id = now.cluster_id;
    identity.secret = config.cluster_secret;
    agreement->set_own(config);
  }
  if (!now.nodes.contains(config.id)) {
    log.warn("membership", "this node was removed from the cluster, and stops", {});
    runtime.probe("membership.removed");
    failed.cancel();
    return;
  }
  if (const std::string& why = data->superblock->get().outdated; !why.empty()) {
    not_wanted({Code::kRefused, why});
    return;
  }
  config.enrolled->last_id = now.last_id;
  cluster->update();
  services->options.alone = registry->has_sole_copies();
  update_members();
  admit_if_due();
}

void Node::Parts::update_members() {
  const NoYield no_yield;
  if (!registry->get().nodes.contains(config.id)) return;
  placement::Registry addressed;
  addressed.nodes = registry->get().nodes;
  address_book->correct(addressed.nodes);
  config.members = membership::members_of(addressed, given.members);
  set_peers();
}

void Node::Parts::set_peers() {
  peers.update(config.members, config.id, [this](const Member& member) {
    return std::make_unique<rpc::Peer>(runtime, observer, identity, *peer_disks, member.id,
                                       member.peer, peer_options_of(config, frame_buffers));
  });
  replicas->set_peers(peers.by_id());
  replica::ClusterTime::Hosts hosts;
  for (const auto& [id, node] : registry->get().nodes) {
    if (!node.host.empty()) hosts[id] = node.host;
  }
  replicas->set_hosts(std::move(hosts));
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
  server_options.on_join =
      std::bind_front(membership::serve_join,
                      membership::JoinHost{self, *updater, *replicas, *peer_disks, *address_book,
                                           encrypt, configured.ring.fingerprint()});
  peer_server = std::make_unique<rpc::Server>(runtime, observer, identity, *peer_disks, nodes,
                                              std::move(listeners.peer), server_options);
  peer_server->start();
  peers.start();
  if (peer_disks->admitted()) runtime.spawn("introduction", [this] { take_part(); });
  runtime.spawn("settings of peers", [this] { agreement->run(failed); });
  runtime.spawn("completeness", [this] { completeness->run(failed); });
  start_membership();
  services->on_news = [this](uint32_t shard) { router->on_news(shard); };
  router->start();
  rotation->start();
  if (configured.key_server)
    runtime.spawn("transit token", [this] { configured.key_server->watch_token(failed); });
  site::Settings of_site = site_settings(self, hooks, configured);
  of_site.find_unreadable = [this] { return unreadable->find(); };
  of_site.read_tiers = [this] { return remotes->read_tiers(); };
  site = std::make_unique<site::Site>(runtime, observer, router::Origin{config.id, identity.boot},
                                      *router, *replicas, std::move(of_site));
  services->from_other_site = std::bind_front(&router::OtherSite::read_body, &site->other_site());
  remotes->start(site->other_site());
  site->start();
  build(gauges, hooks.version, *data, *registry, *services, *replicas, *router, peers, *peer_server,
        *monitor, [this] { return fronts->s3_requests(); });
  ports.emplace(listeners, hooks.machine);
  if (hooks.machine != nullptr)
    runtime.spawn("shared ports", [this] { ports->follow_launcher(runtime, failed); });
  runtime.spawn("health", [this] {
    monitor->run(failed, [this] {
      recent_events->look();
      if (ports->has_ports()) ports->update(monitor->conditions());
    });
  });
  runtime.spawn("open roles", [this] { monitor->watch_roles(failed); });
  runtime.spawn("narrow buckets", [this] { monitor->watch_buckets(failed); });
  runtime.spawn("history", [this] { history->run(failed); });
  runtime.spawn("traces", [this] { tracer->run(failed); });
  if (const Status opened = audit ? audit->start() : Status(); !opened.ok()) {
    fatal = opened.with_context("audit.file");
    failed.cancel();
  }
  const Costs costs{self, *registry, *reports, *services, *replicas, *router};
  admin = std::make_unique<Admin>(
      Admin{*status,
            *doctor,
            *gauges,
            *history,
            *recent_events,
            *details,
            *shard_logs,
            {self, *updater, *reports, *replicas, *monitor, costs, hooks.machine},
            {self, *updater, *reports, *monitor, costs},
            {self, *data, *replicas, *reports, *monitor, costs},
            {self, *data, *replicas, *completeness, *updater},
            {*registry, *reports, *replacement, *recovery, hooks.machine, runtime},
            {config, *remotes, audit.get()},
            *slow_requests,
            {*site}});
  build(fronts, hooks, listeners, configured, *router, *admin, audit.get(), rotation->root_keys(),
        data->kv->durable(), *tracer);
  fronts->start();
  const Endpoint peer_address =
      config.is_drive_of_machine() ? config.self().peer : Endpoint{config.listen, config.peer_port};
  observer.log.info("node", "serving",
                    {{"s3", Endpoint{config.listen, config.s3_port}.to_string()},
                     {"api", Endpoint{config.listen, config.api_port}.to_string()},
                     {"peer", peer_address.to_string()},
                     {"console", fmt::format("{}://{}/console/", configured.tls ? "https" : "http",
                                             Endpoint{config.listen, config.api_port}.to_string())},
                     {"tls", configured.tls != nullptr},
                     {"reactors", 1 + runtime.other_reactors().size()},
                     {"shards", config.shards},
                     {"nodes", config.members.size()},
                     {"version", hooks.version},
                     {"boot", identity.boot},
                     {"incarnation", identity.incarnation}});
  if ((hooks.ready || hooks.prepare) && !failed.cancelled())
    runtime.spawn("say when ready", [this] { monitor->become_ready(); });
}

Status Node::Parts::stop_in_order() {
  observer.log.info("node", "stopping");
  stopping = true;
  fronts->stop();
  site->stop();
  replicas->hand_over();
  const Instant limit = after(runtime.clock(), config.limits.stop_timeout);
  if (!fronts->settle(limit)) {
    observer.log.warn("node", "requests were cut off",
                      {{"after_ms", to_ms(config.limits.stop_timeout)}});
  }
  remotes->stop();  // not earlier, since requests may read from a tier
  // Ends requests that wait for a majority, which may have stopped before this node.
  router->stop();
  peer_server->stop();
  peers.stop();
  replicas->stop();
  fronts->drain(after(runtime.clock(), kAnswerTime));
  if (audit) audit->stop();
  // Below the level of named disks, the new disk stands in for the lost one. In a cluster that has
  // changed, that may have had a replica of any shard.
  std::vector<GroupId> lost_groups;
  for (const auto& [id, group] : replicas->groups()) {
    if (lost_disk && lost_disk->stands_in && (config.enrolled || group->life().held()))
      lost_groups.push_back(id);
  }
  if (lost_disk) {
    // The lost disk may have voted in this term, so this node records a vote for itself, and cannot
    // vote for another.
    for (const GroupId group : lost_groups) {
      if (lost_disk->terms[group] != Term())
        data->hard_states->put(group, {lost_disk->terms[group], config.id});
    }
  }
  // Before the flush, which an entry that is being applied may miss.
  const bool all_applied = std::ranges::all_of(replicas->groups(), [](const auto& each) {
    const replica::Group& group = *each.second;
    return group.life().vacant() || group.applied() >= group.core().last_index();
  });
  DRUMLIN_TRY(data->hard_states->close());
  DRUMLIN_TRY(data->wal->close());
  DRUMLIN_TRY(runtime.offload([&] { return data->kv->flush(); }));
  DRUMLIN_TRY(peer_disks->write_records());
  if (lost_disk) DRUMLIN_TRY(take_over(*data->superblock, *lost_disk, lost_groups));
  DRUMLIN_TRY(data->superblock->change([&](wal::Superblock& block) {
    block.clean = true;
    block.all_applied = all_applied;
  }));
  observer.log.info("node", "stopped");
  return {};
}

// Starts again after a join, and after learning that the disk replaces a lost one.
Status Node::run(Cancellation& stop) {
  for (;;) {
    Parts& last = *parts_;
    DRUMLIN_ASSIGN(Config config,
                   last.joined ? last.joined->config : config_from_disk(last.runtime, last.given));
    auto next = std::make_unique<Parts>(last.runtime, last.given, std::move(config), last.hooks);
    if (last.joined) next->granted_disks = last.joined->disks;
    parts_ = std::move(next);
    const Status ended = parts_->run(stop);
    if (!(parts_->lost_disk || parts_->joined) || !ended.ok() || stop.cancelled()) return ended;
  }
}

Status Node::Parts::run(Cancellation& stop) {
  // Before anything on the disk is changed, so that a port in use or a bad certificate does not
  // raise the boot counter.
  DRUMLIN_ASSIGN(audit, make_audit_log(self, hooks));
  DRUMLIN_ASSIGN(configured, read_configured_files(self, hooks));
  DRUMLIN_ASSIGN(listeners, bind_listeners(self, stop));
  DRUMLIN_ASSIGN(const bool looks, membership::looks_for_cluster(runtime, config));
  if (looks) return find_cluster(stop);
  DRUMLIN_TRY(open(stop));
  build_views();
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
  return read_configured_files(parts_->self, parts_->hooks).status();
}

void Node::reload() {
  if (parts_->configured.tls == nullptr) {
    parts_->log.info("tls", "asked to reload, but there is no certificate to reload");
  } else {
    parts_->configured.tls->reload();
  }
}

}  // namespace drumlin::node
