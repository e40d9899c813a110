#include "node/health/doctor.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "api/admin/remotes.h"
#include "membership/survey.h"
#include "node/health/rules.h"
#include "node/health/verdicts.h"
#include "node/recovery/replacement.h"
#include "site/figures.h"

namespace drumlin::node::health {
namespace {

constexpr Duration kViewTimeout = 2s;
constexpr Duration kProbePause = 200ms;

Conditions check_remotes(const Monitor& monitor) {
  const bool complete = monitor.complete_remotes();
  const Facts facts = monitor.facts();
  Conditions out = judge(facts, "tier_");
  merge(out, judge(facts, "remote_"));
  if (complete) return out;
  out.push_back({{"some shards have not reported on remotes and tiers", "not known",
                  "ask again; `drumlin admin remote list` shows what is known"},
                 "remotes_not_checked",
                 Severity::kWarning,
                 {facts.self}});
  return out;
}

}  // namespace

Doctor::Doctor(const Parts& parts)
    : parts_(parts), probing_(parts.runtime.scheduler(), parts.runtime.clock()) {
  parts.nodes.serve<GetView>(std::bind_front(&Doctor::own_view, this));
}

NodeView Doctor::own_view(const GetView& request) const {
  parts_.replicas.refresh_coding_report();
  const Facts facts = parts_.monitor.facts();
  NodeView out;
  out.version = parts_.status.version;
  out.conditions = judge(facts);
  out.fetches_bodies = facts.fetches_bodies || facts.awaits_repair;
  out.refuses_entries = facts.space == replica::Space::Level::kFull;
  out.short_for_bodies = facts.short_for_bodies;
  out.stopping = parts_.stopping;
  if (!facts.files.lost.empty()) out.files = NodeView::Files::kLost;
  if (!facts.files.unreadable.empty() || !facts.files.error.empty())
    out.files = NodeView::Files::kUnusable;
  out.client_tls = facts.certificate_left ? NodeView::Tls::kOn : NodeView::Tls::kOff;
  out.peer_tls = parts_.config.peer_tls ? NodeView::Tls::kOn : NodeView::Tls::kOff;
  for (const auto& [shard, replica] : facts.replicas)
    out.held.push_back(shard);
  for (const auto& [id, group] : parts_.replicas.groups()) {
    const raft::Raft& core = group->core();
    if (core.role() != raft::Role::kLeader || core.state_lost()) continue;
    out.led.push_back({static_cast<uint32_t>(id.value()), core.term(), core.members(),
                       parts_.replicas.complete_replicas(*group)});
  }
  if (request.without != NodeId()) {
    const replica::CodingReport loss = parts_.replicas.coding_without(request.without);
    out.coding_shards = loss.shards;
    out.unreadable_without = loss.unreadable_bodies;
    out.lists_unusable = true;
    for (const uint32_t shard : out.held) {
      const std::set<uint64_t> bodies = parts_.replicas.repair().unusable_bodies(shard);
      if (bodies.empty()) continue;
      UnusableBodies& listed = out.unusable[shard] = {bodies.size()};
      std::copy_n(bodies.begin(), std::min(bodies.size(), UnusableBodies::kMaxListed),
                  std::back_inserter(listed.first));
    }
  }
  if (request.details)
    out.details = details_json(parts_.config, schema::text_of(parts_.status.on(api::GetStatus{})),
                               parts_.recent_log.lines());
  return out;
}

// Such a leader counts complete copies and degraded bodies, but does not name the nodes. So either
// all replicas count as complete or none, and any degraded body as endangered.
NodeView Doctor::view_of_earlier_release(NodeId peer, Instant deadline) const {
  NodeView out;
  out.earlier_release = true;
  if (const auto report = parts_.nodes.call(peer, membership::GetReport{}, deadline); report.ok()) {
    out.coding_shards = report->coding.shards;
    out.unreadable_without = report->coding.degraded_bodies;
  }
  const auto copies = parts_.nodes.call(peer, CountCopies{}, deadline);
  if (!copies.ok()) return out;
  const std::vector<placement::ShardRecord>& shards = parts_.registry.get().shards;
  for (const auto& [number, complete] : copies->shards) {
    if (number >= shards.size()) continue;
    const placement::ShardRecord& shard = shards[number];
    const bool all = !shard.moving && complete >= shard.holders.size();
    out.led.push_back({number,
                       Term(),
                       {shard.voters, {}, {}},
                       all ? shard.voters : raft::Nodes(),
                       /*all_or_none=*/true});
  }
  return out;
}

NodeViews Doctor::gather(const GetView& request) const {
  const Instant deadline = after(parts_.runtime.clock(), kViewTimeout);
  const std::vector<NodeId> peers = parts_.nodes.peers();
  // Not call_all(): a peer that hangs must not use up the time for asking an older one again.
  auto views = results_of(parts_.runtime, "call nodes", peers.size(), peers.size(),
                          [this, peers, request, deadline](size_t i) -> Result<NodeView> {
                            if (!parts_.nodes.connected(peers[i]))
                              return Status(Code::kUnavailable);
                            auto view = parts_.nodes.call(peers[i], request, deadline);
                            if (!view.is(Code::kUnsupported)) return view;
                            return view_of_earlier_release(peers[i], deadline);
                          });
  NodeViews out;
  for (size_t i = 0; i < peers.size(); ++i) {
    if (views[i].ok()) out.emplace(peers[i], std::move(*views[i]));
  }
  out.emplace(parts_.config.id, own_view(request));
  return out;
}

// Probes need no credentials, so they share rounds, and these are spaced. No probe gets the answer
// of a round that began before it.
const NodeViews& Doctor::gather_for_probe() {
  const uint64_t probe = ++probes_;
  const Mutex::Guard guard(probing_);
  if (probes_served_ < probe) {
    parts_.runtime.sleep_for(kProbePause, &parts_.failed).ignore();
    probes_served_ = probes_;
    probed_ = gather({parts_.config.id, false});
  }
  return probed_;
}

Result<std::monostate> Doctor::on(const api::GetReady& request) {
  using Probe = api::GetReady::Probe;
  const std::string why_not = request.probe == Probe::kCanStop ? why_not_stop()
                              : request.probe == Probe::kCaughtUp
                                  ? why_not_caught_up()
                                  : why_not_ready(parts_.monitor.conditions());
  if (!why_not.empty()) return Status(Code::kUnavailable, why_not);
  return std::monostate();
}

Result<schema::Health> Doctor::on(const api::GetHealth& request) {
  const bool details = request.bundle;
  NodeViews views = gather({NodeId(), details});
  // The views are not of one instant, so a change of leaders or a move may fall between two.
  if (has_unreported_outage(parts_.registry.get(), views)) {
    parts_.runtime.sleep_for(kProbePause, &parts_.failed).ignore();
    views = gather({NodeId(), details});
  }
  Conditions conditions = cluster_conditions(parts_.registry.get(), views);
  // Otherwise the verdict is settled, and a survey might wait for shards that are down.
  if (is_healthy(conditions)) merge(conditions, check_remotes(parts_.monitor));
  schema::Health out{.healthy = is_healthy(conditions),
                     .conditions = to_schema(conditions),
                     .remotes = api::describe_remotes(parts_.monitor.remotes())};
  for (const auto& [id, record] : parts_.registry.get().nodes) {
    const auto view = views.find(id);
    const bool checked = view != views.end() && !view->second.earlier_release;
    out.nodes.push_back({id.value(), checked});
    if (checked) out.nodes.back().version = view->second.version;
    if (checked && details) out.nodes.back().details = schema::parse_or_null(view->second.details);
  }
  if (const shard::SiteView& view = parts_.monitor.site(); !view.record.key.empty())
    out.site = site::describe(view, parts_.replicas.cluster_time(parts_.runtime.clock()));
  return out;
}

Result<schema::StopVerdict> Doctor::on(const api::CanStop& request) {
  const NodeId node = request.node == 0 ? parts_.config.id : NodeId(request.node);
  if (!parts_.registry.get().nodes.contains(node))
    return Status(Code::kNotFound, "this cluster has no node " + node.to_string());
  const NodeViews views = gather({node, false});
  const StopVerdict verdict = judge_stop(parts_.registry.get(), views, node);
  return schema::StopVerdict{node.value(), verdict.obstacles.empty(), verdict.obstacles,
                             verdict.waiting_helps};
}

std::string Doctor::why_not_stop() {
  const NodeViews& views = gather_for_probe();
  const StopVerdict verdict = judge_stop(parts_.registry.get(), views, parts_.config.id);
  return fmt::format("{}", fmt::join(verdict.obstacles, "; "));
}

std::string Doctor::why_not_caught_up() {
  const NodeViews& views = gather_for_probe();
  const Facts facts = parts_.monitor.facts();
  const std::string not_ready = why_not_ready(judge(facts));
  return not_ready.empty() ? why_behind(facts, views) : not_ready;
}

}  // namespace drumlin::node::health
