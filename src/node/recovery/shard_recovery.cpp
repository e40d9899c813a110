#include "node/recovery/shard_recovery.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "placement/disks.h"
#include "placement/restart_rules.h"
#include "replica/copies/sole_copies.h"
#include "replica/read_state.h"
#include "router/router.h"
#include "runtime/fan_out.h"
#include "shard/placement.h"
#include "shard/recovery/lock_search.h"
#include "shard/recovery/own_key.h"
#include "shard/recovery/restart.h"
#include "shard/recovery/settings.h"

namespace drumlin::node {
namespace {

using placement::ReplicaView;
using placement::ShardRestart;
using Step = RecoveryStep::Task;

constexpr Duration kRecoveryStepTimeout = 60s;
constexpr Duration kViewsTimeout = 5s;
constexpr size_t kRecoveryStepsAtOnce = 8;
constexpr size_t kRowsOfLockSearch = 100'000;  // in one step
constexpr Duration kLockSearchTime = 3min;     // for the whole search, which delays recovery

bool is_on_new_disk(const ShardRecovery::Parts& parts, GroupId group) {
  return parts.services.superblock.get().has_loss(group, wal::Loss::Cause::kNewDisk);
}

ReplicaView view_of(const ShardRecovery::Parts& parts, const replica::Group& group) {
  using Copy = ReplicaView::Copy;
  const raft::Raft& core = group.core();
  const bool on_new_disk = is_on_new_disk(parts, group.id());
  const bool votes = core.is_voter();
  ReplicaView out;
  if (!parts.peer_disks.admitted()) {
    out.copy = Copy::kUnused;
  } else if (group.life().vacant() || (on_new_disk && group.applied() == LogIndex())) {
    out.copy = Copy::kNone;
  } else if (group.life().set_aside()) {
    out.copy = Copy::kSetAside;
  } else if (on_new_disk || (core.state_lost() && !votes)) {
    out.copy = Copy::kFilling;
  } else {
    out.copy = core.state_lost() ? Copy::kDamaged : Copy::kWhole;
  }
  out.has_state = out.copy != Copy::kNone && out.copy != Copy::kUnused && !core.state_lost();
  out.leads = core.role() == raft::Role::kLeader;
  out.term = core.term().value();
  out.last_term = core.log().last_term().value();
  out.last_index = core.last_index().value();
  out.voters = core.members().voters;
  out.outgoing = core.members().outgoing;
  for (const auto& [node, disk] : core.members().disks) {
    if (core.members().votes(node)) out.disks.emplace(node, disk);
  }
  out.shortened = core.damage().mark != 0;
  return out;
}

bool is_without_majority(const placement::ShardViews& catalogue, const std::vector<NodeId>& hosts,
                         WallTime now) {
  const auto restart = placement::plan_restart(shard::kCatalogueShard, catalogue, hosts, now);
  return !restart.ok() || restart->has_value();
}

}  // namespace

// --- What each node does

ShardRecovery::ShardRecovery(const Parts& parts) : parts_(parts) {
  parts.nodes.serve<RecoveryStep>(std::bind_front(&ShardRecovery::answer, this));
}

std::string ShardRecovery::own_views() const {
  ReplicaViews out;
  for (const auto& [id, group] : parts_.replicas.groups())
    out.shards.push_back(view_of(parts_, *group));
  return encode_plain(out);
}

// The newer of this node's replica and its copy. Empty: it has neither.
Result<std::string> ShardRecovery::own_catalogue() {
  replica::Group& group = *parts_.replicas.group(shard::kCatalogueShard);
  std::optional<shard::Catalogue> newest;
  if (view_of(parts_, group).has_state && group.applied() != LogIndex()) {
    DRUMLIN_ASSIGN(newest, replica::read_state(parts_.services, group, shard::read_catalogue));
  }
  const std::optional<shard::Catalogue>& copy = parts_.catalogue_copy.get();
  if (copy && (!newest || !newest->is_newer_than(*copy))) newest = copy;
  if (copy) newest->own_key = copy->own_key;
  return newest ? shard::encode(*newest) : std::string();
}

Result<std::string> ShardRecovery::answer(const RecoveryStep& step) {
  if (parts_.config.feature_level < shard::kCatalogueRecovery || !parts_.services.kv.durable())
    return Status(Code::kUnsupported, "this node cannot restart shards");
  replica::Group* const group = parts_.replicas.group(step.shard);
  if (group == nullptr) return Status(Code::kInvalidArgument, "no such shard");
  switch (step.task) {
    case Step::kViews:
      return own_views();
    case Step::kContents: {
      DRUMLIN_ASSIGN(const shard::Contents contents,
                     replica::read_state(parts_.services, *group, shard::read_contents));
      return shard::encode(contents);
    }
    case Step::kCatalogue:
      return own_catalogue();
    case Step::kApplyLog:
      DRUMLIN_TRY(
          group->life().apply_whole_log(after(parts_.runtime.clock(), kRecoveryStepTimeout)));
      return std::string();
    case Step::kRestart: {
      DRUMLIN_ASSIGN(const shard::Restart order, shard::decode_restart(step.order));
      DRUMLIN_TRY(raft::Membership::decode(order.members).status());
      DRUMLIN_TRY(
          group->life().restart(order, after(parts_.runtime.clock(), kRecoveryStepTimeout / 2)));
      return std::string();
    }
    case Step::kOwnKey:
      return parts_.router.own_key_in_memory();
    case Step::kLacking: {
      DRUMLIN_ASSIGN(const auto bodies, parts_.replicas.copy_proof().lacking(*group));
      return encode_value(
          LackingBodies{group->core().last_index().value(), {bodies.begin(), bodies.end()}});
    }
    case Step::kLocks: {
      DRUMLIN_ASSIGN(const auto search, decode_value<shard::LockSearch>(step.order, "search"));
      const auto read = [&](const kv::View& view, const shard::Keys& keys) -> Result<std::string> {
        return encode_value(shard::search_locks(view, keys, search, kRowsOfLockSearch));
      };
      return replica::read_state(parts_.services, *group, read);
    }
    default:
      return Status(Code::kUnsupported, "unknown step of a recovery");
  }
}

// --- What the node does that got the command

Result<std::string> ShardRecovery::ask(NodeId node, const RecoveryStep& step) {
  const Duration timeout = step.task == Step::kViews ? kViewsTimeout : kRecoveryStepTimeout;
  return parts_.nodes.call(node, step, after(parts_.runtime.clock(), timeout));
}

Status ShardRecovery::add_views(NodeId node, Views& views) {
  DRUMLIN_ASSIGN(const std::string bytes, ask(node, {Step::kViews}));
  DRUMLIN_ASSIGN(const auto theirs,
                 decode_plain(bytes, "views of replicas",
                              ReplicaViews{std::vector<ReplicaView>(views.size())}));
  for (size_t shard = 0; shard < views.size(); ++shard) {
    ReplicaView& view = views[shard][node] = theirs.shards[shard];
    // The handshake has refused any other disk.
    const auto& records = parts_.registry.get().nodes;
    if (records.contains(node)) view.disk = records.at(node).disk;
    // A fresh disk does not know yet that it replaces another.
    if (view.copy == ReplicaView::Copy::kUnused && !parts_.peer_disks.retired(node).empty())
      view.copy = ReplicaView::Copy::kNone;
  }
  return {};
}

Result<ShardRecovery::Plan> ShardRecovery::plan(placement::Nodes lost,
                                                const placement::Nodes& absent) {
  // Any node may have the newest registry, with the last ids that were given out.
  placement::Nodes informed{parts_.config.id};
  for (const NodeId peer : parts_.nodes.peers()) {
    if (!lost.contains(peer) && parts_.registry.exchange(peer).ok()) informed.insert(peer);
  }
  const placement::Registry registry = parts_.registry.get();
  lost.merge(placement::nodes_without_disk(registry));
  Plan out{lost, {}, {}, {}, true, /*has_absent=*/!absent.empty()};
  Views views(registry.shards.size());
  std::vector<NodeId> hosts;
  for (const auto& [node, record] : registry.nodes) {
    if (lost.contains(node)) continue;
    if (absent.contains(node)) {
      out.remaining.insert(node);
      // An outdated log may name it in other shards too, where its vote would never come.
      for (size_t shard = 0; shard < views.size(); ++shard) {
        if (registry.shards[shard].holders.contains(node))
          views[shard][node] = {.copy = ReplicaView::Copy::kWhole, .term = 1, .disk = record.disk};
      }
      continue;
    }
    out.fenced = out.fenced && (informed.contains(node) || !registry.names_disks);
    const Status answered = add_views(node, views);
    if (answered.is(Code::kUnsupported)) {
      return Status(Code::kUnsupported,
                    fmt::format("node {} cannot restart shards. That needs a storage.kv other than "
                                "\"memory\", and feature level {}: upgrade the node, or remove its "
                                "setting cluster.features",
                                node.value(), shard::kCatalogueRecovery));
    }
    if (!answered.ok()) {
      return Status(Code::kUnavailable,
                    fmt::format("node {} does not answer, and may have a copy: start it. If its "
                                "disk is lost, name it in `drumlin admin replace` ({})",
                                node.value(), answered.message()));
    }
    out.remaining.insert(node);
    // A fresh disk, which has seen no election, takes no part yet.
    const bool takes_part = std::ranges::any_of(
        views, [id = node](const auto& of_shard) { return of_shard.at(id).term != 0; });
    if (record.state == placement::NodeRecord::State::kActive && takes_part) hosts.push_back(node);
  }
  if (hosts.empty()) hosts.push_back(parts_.config.id);
  const WallTime now = parts_.replicas.clocks()->now().time;
  if (!registry.names_disks && (placement::can_return_without_leader(registry, lost) ||
                                !is_without_majority(views[shard::kCatalogueShard], hosts, now))) {
    // Voters with shortened logs can wait for the new disks, which keeps cursors and sessions.
    for (placement::ShardViews& of_shard : views) {
      for (auto& [node, view] : of_shard)
        view.shortened = false;
    }
  }
  for (uint32_t number = 0; number < views.size(); ++number) {
    out.sources.push_back(placement::best_copy(views[number]));
    DRUMLIN_ASSIGN(const auto restart,
                   placement::plan_restart_in(registry, number, views[number], hosts, now));
    if (restart) out.restarts.push_back(*restart);
  }
  return out;
}

Status ShardRecovery::find_catalogue(const Plan& plan, Remains& remains) {
  const NodeId source = plan.sources[shard::kCatalogueShard];
  const bool lost = plan.restarts_catalogue() || source == NodeId();
  for (const NodeId node : lost ? plan.remaining : placement::Nodes{source}) {
    DRUMLIN_ASSIGN(const std::string bytes, ask(node, {Step::kCatalogue}));
    if (bytes.empty()) continue;
    DRUMLIN_ASSIGN(shard::Catalogue found, shard::decode_catalogue(bytes));
    const bool same = remains.catalogue_date && found.digest == remains.catalogue.digest;
    if (same) remains.catalogue_date = std::max(*remains.catalogue_date, found.date);
    if (remains.catalogue_date && !found.is_newer_than(remains.catalogue)) continue;
    if (!same) remains.catalogue_date = found.date;
    remains.catalogue = std::move(found);
  }
  remains.catalogue.date = remains.catalogue_date.value_or(parts_.replicas.clocks()->now().time);
  return {};
}

Result<std::string> ShardRecovery::find_own_key(const Plan& plan) {
  const uint32_t number = shard::shard_of_own_key(parts_.config.shards);
  if (!plan.restarts_shard(number)) return std::string();
  for (const NodeId node : plan.remaining) {
    DRUMLIN_ASSIGN(const std::string bytes, ask(node, {Step::kCatalogue}));
    if (bytes.empty()) continue;
    DRUMLIN_ASSIGN(shard::Catalogue found, shard::decode_catalogue(bytes));
    if (!found.own_key.empty()) return std::move(found.own_key);
  }
  // A node can use the key before its copy of the catalogue has it. The key's shard is down, so no
  // further node learns it: if none has it now, no write that is in progress uses it either.
  for (const NodeId node : plan.remaining) {
    Result<std::string> key = ask(node, {Step::kOwnKey});
    // For nodes of earlier releases, the report of the loss asks for a restart.
    if (key.ok() ? !key->empty() : !key.is(Code::kUnsupported)) return key;
  }
  return std::string();
}

Result<Remains> ShardRecovery::gather(const Plan& plan) {
  Remains out;
  const auto answers =
      results_of(parts_.runtime, "ask for contents", plan.sources.size(), kRecoveryStepsAtOnce,
                 [this, sources = plan.sources](size_t i) -> Result<std::string> {
                   if (sources[i] == NodeId()) return std::string();
                   return ask(sources[i], {Step::kContents, static_cast<uint32_t>(i)});
                 });
  for (const Result<std::string>& bytes : answers) {
    DRUMLIN_TRY(bytes.status());
    std::optional<shard::Contents>& contents = out.shards.emplace_back();
    if (bytes->empty()) continue;
    DRUMLIN_ASSIGN(contents, shard::decode_contents(*bytes));
  }
  DRUMLIN_ASSIGN(out.own_key, find_own_key(plan));
  DRUMLIN_TRY(find_catalogue(plan, out));
  if (plan.restarts_catalogue() && !plan.restarts.front().lossless) {
    out.differences = shard::reconcile(out.catalogue, out.shards);
    if (!out.own_key.empty())
      shard::add_bucket_of_own_key(out.catalogue, plan.restarts.front().index);
  }
  return out;
}

Result<std::string> ShardRecovery::cost_of(const Plan& plan, bool restarts) {
  DRUMLIN_ASSIGN(Remains remains, gather(plan));
  if (!restarts) remains.differences = {};
  DRUMLIN_ASSIGN(const std::string copies, cost_of_copies(plan));
  return copies + describe_restarts(plan.restarts, plan.remaining, remains);
}

// The bodies that the best replica of the shard lacks, and that no other remaining one confirms.
Result<size_t> ShardRecovery::count_sole_copies(uint32_t shard, NodeId source,
                                                const placement::Nodes& remaining) {
  const Result<std::string> bytes = ask(source, {Step::kLacking, shard});
  if (bytes.is(Code::kUnsupported))
    return size_t{0};  // an earlier release, whose log waits for bodies
  DRUMLIN_TRY(bytes.status());
  DRUMLIN_ASSIGN(LackingBodies lacking, decode_value<LackingBodies>(*bytes, "list of bodies"));
  for (const NodeId other : placement::Nodes(parts_.registry.get().shards[shard].holders)) {
    if (other == source || !remaining.contains(other)) continue;
    lacking.numbers = replica::unconfirmed_by(other, parts_.replicas.copy_proof(),
                                              {shard, lacking.last_index}, lacking.numbers);
  }
  return lacking.numbers.size();
}

// A replica with every entry may still lack their bodies. All shards count, because a lost node may
// have had strays of any, from a former replica or an adopted drive.
Result<std::string> ShardRecovery::cost_of_copies(const Plan& plan) {
  const auto count = [this, plan](size_t shard) -> Result<size_t> {
    if (plan.sources[shard] == NodeId()) return size_t{0};
    return count_sole_copies(static_cast<uint32_t>(shard), plan.sources[shard], plan.remaining);
  };
  size_t bodies = 0;
  for (const Result<size_t>& each : results_of(parts_.runtime, "ask for bodies",
                                               plan.sources.size(), kRecoveryStepsAtOnce, count)) {
    DRUMLIN_TRY(each.status());
    bodies += *each;
  }
  if (bodies == 0) return std::string();
  return fmt::format(
      "  - {} large objects or parts{}, which the remaining nodes have not fetched yet. Keep the "
      "data drives of the lost nodes: `drumlin admin drive add --adopt` can make these readable "
      "again\n",
      bodies, parts_.registry.get().packing.changes == 0 ? "" : ", or packs of many small objects");
}

Result<std::vector<uint64_t>> ShardRecovery::count_unreadable(const Plan& plan) {
  DRUMLIN_ASSIGN(const Remains remains, gather(plan));
  return unreadable_bodies(plan.remaining, remains);
}

// A record that was made from the rows of partitions lacks an object lock without a default
// retention. The first locked version ends the search for a bucket.
Status ShardRecovery::keep_object_locks(const Plan& plan, Remains& remains) {
  const shard::Differences& found = remains.differences;
  std::set<std::string> outdated(found.created.begin(), found.created.end());
  outdated.insert(found.reconfigured.begin(), found.reconfigured.end());
  std::map<uint64_t, shard::BucketRecord*> unsure;  // by incarnation
  for (shard::BucketRecord& bucket : remains.catalogue.buckets) {
    if (outdated.contains(bucket.name) && shard::may_lack_object_lock(bucket))
      unsure.emplace(bucket.incarnation, &bucket);
  }
  if (unsure.empty()) return {};
  const Instant deadline = after(parts_.runtime.clock(), kLockSearchTime);
  bool complete = true;
  const auto search_shard = [&](size_t number) -> Status {
    if (plan.sources[number] == NodeId()) return {};
    shard::LockSearch search;
    for (const auto& [incarnation, bucket] : unsure)
      search.open.push_back(incarnation);
    while (!unsure.empty() && !search.open.empty()) {
      const Result<std::string> bytes =
          ask(plan.sources[number],
              {Step::kLocks, static_cast<uint32_t>(number), encode_value(search)});
      if (bytes.is(Code::kUnsupported)) break;  // an earlier release
      DRUMLIN_TRY(bytes.status());
      DRUMLIN_ASSIGN(search, decode_value<shard::LockSearch>(*bytes, "search"));
      for (const uint64_t incarnation : search.locked) {
        const auto bucket = unsure.extract(incarnation);
        if (!bucket.empty()) shard::keep_object_lock(*bucket.mapped());
      }
      if (parts_.runtime.clock().now() >= deadline) break;
    }
    complete = complete && search.open.empty();
    return {};
  };
  DRUMLIN_TRY(first_failure(results_of(parts_.runtime, "search locks", plan.sources.size(),
                                       kRecoveryStepsAtOnce, search_shard)));
  if (complete) return {};
  for (const auto& [incarnation, bucket] : unsure) {
    parts_.services.observer.log.warn(
        "recovery",
        "not all versions were searched for locks: if the bucket had object lock, enable it again",
        {{"bucket", bucket->name}});
  }
  return {};
}

Status ShardRecovery::restart(const ShardRestart& restart, const Remains& remains) {
  const raft::Membership members{{restart.host}, {}, restart.learners, restart.disks};
  shard::Restart order{restart.term, restart.index, members.encode()};
  if (restart.lossless)
    return ask(restart.host, {Step::kRestart, restart.shard, shard::encode(order)}).status();
  const auto shards = static_cast<uint32_t>(remains.shards.size());
  for (const shard::BucketRecord& bucket : remains.catalogue.buckets) {
    if (shard::partition_in(bucket.name, restart.shard, shards) < bucket.partitions)
      order.buckets.push_back(bucket);
  }
  if (restart.shard == shard::kCatalogueShard) order.catalogue = remains.catalogue;
  if (restart.shard == shard::shard_of_own_key(shards)) order.own_key = remains.own_key;
  return ask(restart.host, {Step::kRestart, restart.shard, shard::encode(order)}).status();
}

Result<ShardRecovery::Approved> ShardRecovery::approve(Plan plan, bool costs_too_much) {
  if (plan.restarts.empty()) return Approved(std::move(plan));
  if (costs_too_much) return Status(Code::kUnavailable, "some have lost their majority meanwhile");
  if (plan.has_absent)
    return Status(Code::kUnavailable, "a node that was not asked may have the newest log");
  // Such a node could still form a majority with a lost disk that returns.
  if (!plan.fenced)
    return Status(Code::kUnavailable, "a node has not confirmed that it refuses them");
  return Approved(std::move(plan));
}

Status ShardRecovery::carry_out(const Approved& approved) {
  const Plan& plan = approved.plan();
  const std::vector<ShardRestart>& restarts = plan.restarts;
  if (restarts.empty()) return {};
  DRUMLIN_TRY(first_failure(results_of(
      parts_.runtime, "apply log", restarts.size(), kRecoveryStepsAtOnce,
      [this, restarts](size_t i) {
        const ShardRestart& each = restarts[i];
        return each.empty ? Status() : ask(each.host, {Step::kApplyLog, each.shard}).status();
      })));
  DRUMLIN_ASSIGN(Remains gathered, gather(plan));
  DRUMLIN_TRY(keep_object_locks(plan, gathered));
  const auto remains = std::make_shared<const Remains>(std::move(gathered));
  const membership::RegistryUpdater::Edit record = [&](placement::Registry& registry) {
    placement::record_restarts(registry, restarts, plan.lost);
    return Status();
  };
  const size_t first = plan.restarts_catalogue() ? 1 : 0;
  const Instant deadline = after(parts_.runtime.clock(), kRecoveryStepTimeout);
  DRUMLIN_TRY(plan.restarts_catalogue() ? parts_.registry.impose(record)
                                        : parts_.registry.change(record, deadline));
  // If a host is lost after it has gone on alone, only the registry tells the others so.
  for (const NodeId node : plan.remaining) {
    if (node != parts_.config.id && parts_.registry.get().names_disks)
      DRUMLIN_TRY(parts_.registry.exchange(node));
  }
  if (plan.restarts_catalogue()) DRUMLIN_TRY(restart(restarts.front(), *remains));
  return first_failure(results_of(parts_.runtime, "restart shard", restarts.size() - first,
                                  kRecoveryStepsAtOnce, [this, restarts, remains, first](size_t i) {
                                    return restart(restarts[first + i], *remains);
                                  }));
}

// --- drumlin admin recover

Result<std::string> ShardRecovery::give_up_copy(uint32_t number, const placement::ShardViews& views,
                                                bool dry_run) {
  const NodeId other = placement::best_copy(views);
  if (other == NodeId() || views.at(other).copy != ReplicaView::Copy::kWhole) {
    return Status(Code::kUnavailable,
                  fmt::format("no other node that answers has a whole copy of shard {}, so this "
                              "one is not given up: start them",
                              number));
  }
  const auto copies = parts_.replicas.copy_proof().ask(other, {number});
  const char* const bodies =
      copies.ok() && copies->complete
          ? ""
          : " So are the large bodies that only this copy has: that node "
            "lacks some, or has not checked yet. Run `drumlin admin repair` there first.";
  replica::Group& group = *parts_.replicas.group(number);
  if (!group.life().set_aside())  // the question above has yielded
    return Status(Code::kFailedPrecondition, "another command has given this copy up meanwhile");
  if (!dry_run) {
    DRUMLIN_TRY(group.life().give_up_copy(
        [&] { return parts_.replicas.chunk_store().remove_all(number); }));
  }
  return fmt::format(
      "This node's copy of shard {} is deleted, and filled again from node {}. The acknowledged "
      "writes that only this copy has are lost.{}\n",
      number, other.value(), bodies);
}

// This node has no state to go on with, and the shard no leader: disks were replaced by a command
// that was interrupted, or that left the shard waiting.
Result<std::string> ShardRecovery::restart_without_copy(uint32_t number, bool dry_run) {
  placement::Nodes lost;
  for (const Member& member : parts_.config.members) {
    if (parts_.peer_disks.awaits_new_disk(member.id)) lost.insert(member.id);
  }
  DRUMLIN_ASSIGN(const Plan planned, plan(lost));
  if (!planned.restarts_shard(number)) {
    return Status(Code::kUnavailable,
                  planned.sources[number] == NodeId()
                      ? fmt::format("no replica of shard {} has a state: stop its nodes, and run "
                                    "`drumlin admin salvage`",
                                    number)
                      : fmt::format("this node has no copy of shard {}, and its other nodes are a "
                                    "majority: run this on those that name the shard",
                                    number));
  }
  return restart_with_loss(number, planned, dry_run);
}

Result<std::string> ShardRecovery::restart_with_loss(uint32_t number, const Plan& planned,
                                                     bool dry_run) {
  DRUMLIN_ASSIGN(const std::string cost, cost_of(planned));
  if (!dry_run) {
    DRUMLIN_ASSIGN(const Approved approved, approve(planned, /*costs_too_much=*/false));
    DRUMLIN_TRY(carry_out(approved));
  }
  return fmt::format("Shard {} has lost its majority. Going on loses:\n{}", number, cost);
}

Result<std::string> ShardRecovery::accept_loss(uint32_t number, bool dry_run) {
  replica::Group* const group = parts_.replicas.group(number);
  if (group == nullptr || !(group->life().held() || group->life().set_aside()))
    return Status(Code::kNotFound, fmt::format("this node holds no shard {}", number));
  const bool has_loss = group->life().set_aside() || group->core().damage().mark != 0;
  const raft::Membership& members = group->core().members();
  if (!group->life().set_aside() &&
      !placement::removed_voters(parts_.registry.get(), members.voters, members.outgoing).empty()) {
    const Result<Plan> planned = plan({});
    if (planned.ok() && planned->restarts_shard(number))
      return restart_with_loss(number, *planned, dry_run);
    if (!has_loss) DRUMLIN_TRY(planned.status());
  }
  if (!has_loss) {
    return Status(Code::kFailedPrecondition,
                  fmt::format("shard {} has lost nothing on this node", number));
  }
  Views all(parts_.config.shards);
  bool all_know_views = true;
  for (const Member& member : std::vector(parts_.config.members)) {
    if (add_views(member.id, all).is(Code::kUnsupported)) all_know_views = false;
  }
  const placement::ShardViews& views = all[number];
  const NodeId best = placement::best_copy(views);
  // An empty disk that forgot its loss could be elected, and would replace the remaining copies.
  const bool led = best != NodeId() && views.at(best).leads;
  const bool is_new = is_on_new_disk(parts_, group->id()) && best != parts_.config.id;
  if (!led && !group->life().set_aside() && all_know_views && (best == NodeId() || is_new))
    return restart_without_copy(number, dry_run);

  const auto own = replica::read_state(parts_.services, *group, shard::read_contents);
  std::string holds =
      own.ok() ? fmt::format("This node's copy holds {}.\n", describe_contents(*own)) : "";
  if (const LogIndex last = group->core().last_index(); last > group->applied()) {
    holds += fmt::format("Its log has {} further entries, whose writes are not counted.\n",
                         last.value() - group->applied().value());
  }
  if (group->life().set_aside()) {
    DRUMLIN_ASSIGN(const std::string cost, give_up_copy(number, views, dry_run));
    return cost + holds;
  }
  // Replicas that forget their losses could elect one of them against that leader's log.
  if (led) {
    return fmt::format(
        "Nothing is lost: node {} leads shard {}, and restores this replica by itself.\n",
        best.value(), number);
  }
  const std::string cost = fmt::format(
      "Shard {} goes on without what this node has lost ({}). Every acknowledged write that none "
      "of its running replicas has is lost, and a replica that is down must not be needed again.\n",
      number, group->life().loss());
  // Without this bound the replica could elect a log that lacks what a running one has.
  raft::LogEnd newest;
  if (best != NodeId() && views.at(best).copy != ReplicaView::Copy::kSetAside)
    newest = {Term(views.at(best).last_term), LogIndex(views.at(best).last_index)};
  if (!dry_run) DRUMLIN_TRY(group->life().accept_loss(newest));
  return cost + holds;
}

}  // namespace drumlin::node
