#include "node/health/verdicts.h"

#include <fmt/format.h>

#include <algorithm>

#include "node/health/rules.h"

namespace drumlin::node::health {
namespace {

struct Consequence {
  std::string_view id;
  const char* cause;
};
constexpr Consequence kConsequences[] = {
    {"copies_missing", "shards lack copies, so the next failure may stop them"},
    {"catalogue_copies_missing", "shard 0, the catalogue, lacks copies"},
    {"coding_degraded", "coded bodies lack fragments, so their reads are slower"},
    {"copies_not_counted", "shards are changing leaders"},
    {"fragments_not_counted", "new leaders have not counted their fragments"},
    {"node_not_checked", "what cannot be reached was not checked"},
};

bool is_absence_of(const Condition& condition, NodeId node) {
  return condition.id == "node_unreachable" &&
         condition.cause.starts_with(fmt::format("node {} ", node.value()));
}

// A node that hangs is not checked either, and one that misses no node has other reasons.
bool is_explained(const Condition& condition, const Conditions& all) {
  return std::ranges::all_of(condition.nodes, [&](NodeId node) {
    return std::ranges::any_of(all, [&](const Condition& each) {
      if (each.id != "node_unreachable") return false;
      return condition.id == "node_not_checked" ? is_absence_of(each, node)
                                                : each.nodes.contains(node);
    });
  });
}

// By shard: what its leader of the highest term says. Null: no node that has answered leads it.
std::vector<const LedShard*> leaders_in(const NodeViews& views, size_t shards) {
  std::vector<const LedShard*> out(shards);
  for (const auto& [node, view] : views) {
    for (const LedShard& shard : view.led) {
      if (shard.number >= shards) continue;
      const LedShard*& known = out[shard.number];
      if (known == nullptr || known->term < shard.term) known = &shard;
    }
  }
  return out;
}

bool has_room_for_bodies(const NodeViews& views, NodeId voter) {
  const auto view = views.find(voter);
  return view != views.end() && !view->second.short_for_bodies;
}

// A body that all replicas lack must not prevent a restart. But a voter that has given a body up
// does not know at once that the other node has found it again, for example on an adopted drive.
bool lacks_bodies_of(const NodeView& voter, const NodeView& other, uint32_t shard) {
  if (!other.lists_unusable || !voter.unusable.contains(shard)) return false;
  if (!other.unusable.contains(shard)) return true;
  const UnusableBodies& own = voter.unusable.at(shard);
  const UnusableBodies& theirs = other.unusable.at(shard);
  const auto is_usable_there = [&](uint64_t body) {
    const bool is_unlisted =
        theirs.first.size() == UnusableBodies::kMaxListed && body > theirs.first.back();
    return !is_unlisted && !std::ranges::binary_search(theirs.first, body);
  };
  return own.count > theirs.count || std::ranges::any_of(own.first, is_usable_there);
}

bool misses(const NodeViews& views, NodeId node, NodeId other) {
  return std::ranges::any_of(views.at(node).conditions,
                             [other](const Condition& each) { return is_absence_of(each, other); });
}

// Whether one of `voters` could lead: it and those that it is connected with are a majority.
bool have_a_leader(const NodeViews& views, const raft::Membership& members,
                   const raft::Nodes& voters) {
  return std::ranges::any_of(voters, [&](NodeId leader) {
    return members.has_quorum([&](NodeId voter) {
      return voters.contains(voter) && !misses(views, leader, voter) &&
             !misses(views, voter, leader);
    });
  });
}

// Why a voter would not help to serve the shard without the node `stopping`. Empty: it would.
std::string_view why_no_help(const NodeViews& views, const LedShard& shard, NodeId voter,
                             NodeId stopping) {
  const auto view = views.find(voter);
  if (view == views.end()) return "does not answer";
  if (view->second.stopping) return "is stopping";
  if (find(view->second.conditions, "disk_hangs") != nullptr) return "has a disk that hangs";
  if (find(view->second.conditions, "store_damaged") != nullptr) return "has a damaged store";
  if (view->second.refuses_entries) return "has a full disk";
  // If large bodies are refused already, the restart that makes room must not wait.
  if (view->second.short_for_bodies &&
      shard.members.has_quorum([&](NodeId each) { return has_room_for_bodies(views, each); })) {
    return "has no room for large bodies";
  }
  if (!shard.complete.contains(voter)) return "is not known to have caught up";
  if (view->second.fetches_bodies) return "still looks for bodies, or fetches them";
  if (view->second.files == NodeView::Files::kUnusable) return "cannot read its files of bodies";
  // If both have lost files, and neither can give the other anything, waiting does not help.
  if (view->second.files == NodeView::Files::kLost && views.contains(stopping) &&
      views.at(stopping).files != NodeView::Files::kLost)
    return "lacks files of bodies that this node may have";
  if (views.contains(stopping) && lacks_bodies_of(view->second, views.at(stopping), shard.number))
    return "lacks large bodies that this node may have";
  return {};
}

void check_fragments(const placement::Registry& registry, const NodeViews& views, NodeId asked,
                     StopVerdict& out) {
  if (registry.coding.changes == 0) return;
  uint64_t shards = 0;
  uint64_t bodies = 0;
  for (const auto& [node, view] : views) {
    shards += view.coding_shards;
    bodies += view.unreadable_without;
    // The leaders count its fragments until its connections close.
    if (view.stopping && node != asked)
      out.obstacles.push_back(
          fmt::format("node {} is stopping, and may have fragments", node.value()));
  }
  if (bodies > 0) {
    out.obstacles.push_back(counted(bodies, "coded body", "coded bodies") +
                            " would have too few fragments");
  }
  if (shards < registry.shards.size()) {
    out.obstacles.push_back(
        fmt::format("the fragments of {} are not counted yet",
                    counted(registry.shards.size() - shards, "shard", "shards")));
  }
}

// Only a notice, because TLS is turned on node by node.
void compare_tls(const NodeViews& views, NodeView::Tls NodeView::*which, const Finding& finding,
                 Conditions& out) {
  Condition condition{finding, "tls_differs", Severity::kNotice, {}};
  bool some_have_it = false;
  for (const auto& [node, view] : views) {
    if (view.*which == NodeView::Tls::kOff) condition.nodes.insert(node);
    some_have_it = some_have_it || view.*which == NodeView::Tls::kOn;
  }
  if (some_have_it && !condition.nodes.empty()) merge(out, {condition});
}

// Only a replica knows that its shard has no leader, so no node reports a shard that none holds.
// `known`: the conditions of all nodes. If one was not checked, it may have any shard.
Conditions unreported_outages(const placement::Registry& registry, const NodeViews& views,
                              const Conditions& known) {
  for (const char* const id : {"node_not_checked", "node_outdated", "starting", "shards_down"}) {
    if (find(known, id) != nullptr) return {};
  }
  const std::vector<const LedShard*> leaders = leaders_in(views, registry.shards.size());
  uint64_t unled = 0;
  uint64_t unheld = 0;
  placement::Nodes holders;
  placement::Nodes former_voters;
  for (uint32_t shard = 0; shard < leaders.size(); ++shard) {
    if (leaders[shard] != nullptr) continue;
    bool is_held = false;
    for (const auto& [node, view] : views) {
      // A release that does not report on TLS may not list its replicas either.
      const bool is_unlisted = view.held.empty() && view.client_tls == NodeView::Tls::kUnknown;
      if (!is_unlisted && !std::ranges::contains(view.held, shard)) continue;
      is_held = true;
      holders.insert(node);
    }
    ++(is_held ? unled : unheld);
    if (!is_held) former_voters.insert_range(registry.shards[shard].voters);
  }
  if (unheld > 0) {
    return {{{counted(unheld, "shard has", "shards have") + " no replica on any node",
              "requests for their keys get 503, and so do listings that include them",
              fmt::format("if `drumlin admin replace {}` was interrupted, repeat it on another "
                          "node. Otherwise check the data directories of these nodes",
                          nodes_arguments(former_voters))},
             "shards_down",
             Severity::kCritical,
             former_voters}};
  }
  if (unled == 0 || !is_healthy(known)) return {};
  return {{{"no leader has reported on " + counted(unled, "shard", "shards"),
            "requests may wait briefly", "ask again in a few seconds"},
           "copies_not_counted",
           Severity::kWarning,
           holders}};
}

Conditions conditions_of_nodes(const placement::Registry& registry, const NodeViews& views) {
  Conditions out;
  for (const auto& [node, view] : views)
    merge(out, view.conditions);
  compare_tls(views, &NodeView::client_tls,
              {"these nodes serve clients without TLS, and others with it",
               "requests fail if one address leads to both kinds",
               "set tls.certificate and tls.key on all nodes"},
              out);
  compare_tls(views, &NodeView::peer_tls,
              {"cluster.tls is off on these nodes, and on at others",
               "none, but the traffic of these nodes with all others is not encrypted",
               "remove the setting cluster.tls on these nodes"},
              out);
  for (const auto& [node, record] : registry.nodes) {
    const auto view = views.find(node);
    if (view == views.end()) {
      merge(out, {{{fmt::format("node {} has not answered, so it was not checked", node.value()),
                    "not known",
                    "start it. If it runs, ask it with `drumlin admin status`, and read its log"},
                   "node_not_checked",
                   Severity::kWarning,
                   {node}}});
    } else if (view->second.earlier_release) {
      merge(out,
            {{{fmt::format("node {} runs an earlier release, so it was not checked", node.value()),
               "not known", "ask it with its own `drumlin admin status`, and upgrade it"},
              "node_outdated",
              Severity::kWarning,
              {node}}});
    }
  }
  return out;
}

}  // namespace

Conditions cluster_conditions(const placement::Registry& registry, const NodeViews& views) {
  Conditions out = conditions_of_nodes(registry, views);
  merge(out, unreported_outages(registry, views, out));
  return out;
}

bool has_unreported_outage(const placement::Registry& registry, const NodeViews& views) {
  return !unreported_outages(registry, views, conditions_of_nodes(registry, views)).empty();
}

Conditions take_consequences(Conditions& conditions) {
  const Conditions all = conditions;
  Conditions out;
  for (const auto& [id, cause] : kConsequences) {
    Condition summary{{cause, {}, {}}, std::string(id), Severity::kWarning, {}};
    std::erase_if(conditions, [&](const Condition& each) {
      if (each.id != summary.id || !is_explained(each, all)) return false;
      summary.nodes.insert(each.nodes.begin(), each.nodes.end());
      return true;
    });
    if (!summary.nodes.empty()) out.push_back(std::move(summary));
  }
  return out;
}

StopVerdict judge_stop(const placement::Registry& registry, const NodeViews& views, NodeId node) {
  const std::vector<const LedShard*> leaders = leaders_in(views, registry.shards.size());
  uint64_t unled = 0;
  uint64_t too_few_voters = 0;
  uint64_t endangered = 0;
  std::map<std::string_view, std::set<NodeId>> causes;
  const auto stays = [node](NodeId voter) { return voter != node; };
  const auto own = views.find(node);
  // The registry may be outdated, so only the node itself can rule out that it has a replica.
  const auto may_hold = [&](size_t number) {
    return registry.shards[number].holders.contains(node) || own == views.end() ||
           std::ranges::count(own->second.held, number) > 0;
  };
  StopVerdict out;
  for (size_t number = 0; number < leaders.size(); ++number) {
    const LedShard* const shard = leaders[number];
    if (shard == nullptr) {
      if (may_hold(number)) ++unled;
      continue;
    }
    if (!shard->members.votes(node)) continue;
    if (!shard->members.has_quorum(stays)) {
      ++too_few_voters;
      const raft::Membership target{registry.shards[number].target.voters, {}, {}};
      if (!target.has_quorum(stays) && registry.backlog.moves == 0) out.waiting_helps = false;
      continue;
    }
    const auto helps = [&](NodeId voter) {
      return voter != node && why_no_help(views, *shard, voter, node).empty();
    };
    raft::Nodes helpers = shard->members.all();
    std::erase_if(helpers,
                  [&](NodeId each) { return !shard->members.votes(each) || !helps(each); });
    if (have_a_leader(views, shard->members, helpers)) continue;
    ++endangered;
    if (shard->members.has_quorum(helps)) causes["is cut off from other voters"].merge(helpers);
    for (const NodeId voter : shard->members.all()) {
      if (voter != node && shard->members.votes(voter) && !helps(voter))
        causes[why_no_help(views, *shard, voter, node)].insert(voter);
    }
  }
  if (too_few_voters > 0) {
    out.obstacles.push_back(
        counted(too_few_voters, "shard has", "shards have") +
        " no majority without it: that takes three nodes and three copies, on different hosts");
  }
  if (endangered > 0) {
    std::string why;
    for (const auto& [cause, nodes] : causes) {
      for (const NodeId each : nodes)
        why += fmt::format("{}node {} {}", why.empty() ? "" : ", and ", each.value(), cause);
    }
    out.obstacles.push_back(
        fmt::format("{} would stop, because {}", counted(endangered, "shard", "shards"), why));
  }
  if (unled > 0) {
    out.obstacles.push_back(fmt::format(
        "no leader has reported on {} of its shards: they are down, or elect one", unled));
  }
  check_fragments(registry, views, node, out);
  return out;
}

std::string why_behind(const Facts& facts, const NodeViews& views) {
  if (facts.space != replica::Space::Level::kPlenty) return {};
  const std::vector<const LedShard*> leaders = leaders_in(views, facts.registry->shards.size());
  uint64_t behind = 0;
  for (uint32_t number = 0; number < leaders.size(); ++number) {
    const auto own = facts.replicas.find(number);
    const bool held = own != facts.replicas.end();
    if (held && own->second.set_aside) continue;
    if (const LedShard* const shard = leaders[number]) {
      if (shard->all_or_none && !facts.away.empty()) continue;  // it would wait for the absent node
      if (shard->members.votes(facts.self) && !shard->complete.contains(facts.self)) ++behind;
    } else if (held && !own->second.down) {
      ++behind;
    }
  }
  if (behind > 0)
    return counted(behind, "shard is", "shards are") + " not known to have caught up here";
  const bool drive_hangs =
      std::ranges::count(facts.drives, drives::DriveEntry::State::kStalled, &DriveFacts::state) > 0;
  const bool may_not_end = facts.short_for_bodies || drive_hangs || !facts.away.empty();
  return facts.fetches_bodies && !may_not_end ? "bodies are still being checked or fetched" : "";
}

}  // namespace drumlin::node::health
