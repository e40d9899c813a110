// The judgement of a cluster from the views of its nodes, and the bundle.
#include "node/health/verdicts.h"

#include <gtest/gtest.h>

#include <functional>

#include "node/config/setting_table.h"
#include "node/health/bundle.h"
#include "node/health/rules.h"
#include "tests/node/health/registries.h"

namespace drumlin::node::health {
namespace {

// Node N leads shard N - 1, and all replicas are complete.
struct WellCluster {
  explicit WellCluster(uint64_t nodes) : registry(ring_of(nodes)) {
    for (uint32_t shard = 0; shard < nodes; ++shard) {
      const placement::Nodes& voters = registry.shards[shard].voters;
      view(shard + 1).led = {{shard, Term(1), {voters, {}, {}}, voters}};
      view(shard + 1).coding_shards = 1;
    }
  }
  NodeView& view(uint64_t node) { return views[NodeId(node)]; }
  LedShard& shard(uint64_t number) { return view(number + 1).led.at(0); }
  // Node 1 takes over its shard.
  void stop(uint64_t node) {
    view(1).led.push_back(view(node).led.at(0));
    views.erase(NodeId(node));
  }

  placement::Registry registry;
  NodeViews views;
};

TEST(ClusterConditions, OnlyWhatAnUnreachableNodeExplainsIsItsConsequence) {
  WellCluster cluster(6);
  cluster.registry.balance = placement::Registry::Balance::kFixed;  // shard 0 keeps three voters
  cluster.views.erase(NodeId(5));                                   // it hangs
  cluster.views.erase(NodeId(6));
  for (uint64_t node = 1; node <= 3; ++node) {
    Facts facts;
    facts.self = NodeId(node);
    facts.registry = &cluster.registry;
    if (node != 3) facts.away = ids({6});
    facts.coding.degraded_bodies = node;
    cluster.view(node).conditions = judge(facts);
  }
  const auto listed = [](const Conditions& conditions) {
    std::string out;
    for (const Condition& each : conditions)
      out += each.id + " " + nodes_arguments(each.nodes) + "; ";
    return out;
  };
  Conditions conditions = cluster_conditions(cluster.registry, cluster.views);
  EXPECT_EQ(listed(take_consequences(conditions)), "coding_degraded 1 2; node_not_checked 6; ");
  EXPECT_EQ(listed(conditions), "node_unreachable 1 2; coding_degraded 3; node_not_checked 5; ");
}

TEST(CanStop, OnlyIfEachShardKeepsAMajorityThatHasCaughtUp) {
  using C = WellCluster&;
  const struct {
    uint64_t nodes;
    std::function<void(C)> change;
    std::string obstacle;  // to a stop of node 2
  } cases[] = {
      {3, [](C) {}, ""},
      {3, [](C c) { c.stop(3); }, "3 shards would stop, because node 3 does not answer"},
      {3, [](C c) { c.stop(2); }, ""},
      {6, [](C c) { c.stop(5); }, ""},  // they share no shard
      {3,
       [](C c) {
         c.shard(0).complete = ids({1, 2});
       },
       "1 shard would stop, because node 3 is not known to have caught up"},
      {3,
       [](C c) {
         c.shard(0).complete = ids({1, 3});
       },
       ""},
      {3, [](C c) { c.view(3).fetches_bodies = true; }, "node 3 still looks for bodies"},
      {3, [](C c) { c.view(3).files = NodeView::Files::kUnusable; },
       "node 3 cannot read its files"},
      {3, [](C c) { c.view(3).files = NodeView::Files::kLost; }, "node 3 lacks files of bodies"},
      {3, [](C c) { c.view(2).fetches_bodies = true; }, ""},
      {3, [](C c) { c.view(1).refuses_entries = true; }, "node 1 has a full disk"},
      {3, [](C c) { c.view(1).stopping = true; }, "node 1 is stopping"},
      {3, [](C c) { c.view(3).short_for_bodies = true; }, "node 3 has no room for large bodies"},
      {3, [](C c) { c.view(2).short_for_bodies = true; }, ""},
      {3, [](C c) { c.view(1).short_for_bodies = c.view(3).short_for_bodies = true; }, ""},
      {3, [](C c) { c.view(3).led.clear(); }, "no leader has reported on 1 of its shards"},
      {6, [](C c) { c.view(4).led.clear(); }, ""},
      // The registry is outdated: the shard has moved to the node.
      {6, [](C c) { c.view(4).led.clear(), c.view(2).held = {3}; }, "no leader has reported on 1"},
      {6, [](C c) { c.view(4).led.clear(), c.stop(2); }, "no leader has reported on 1"},
      // A deposed leader still remembers complete followers.
      {3,
       [](C c) {
         c.view(3).led.push_back({0, Term(2), {ids({1, 2, 3}), {}, {}}, ids({2, 3})});
       },
       "node 1 is not known"},
      // In a joint state both halves count, and a learner does not.
      {6,
       [](C c) {
         c.shard(0).members = {ids({1, 3, 4}), ids({1, 2, 5}), {}};
       },
       "node 5 is not known"},
      {3,
       [](C c) {
         c.shard(0).members = {ids({1, 2}), {}, ids({3})};
       },
       "no majority without it"},
      {3,
       [](C c) {
         c.shard(0).members = {ids({1}), {}, ids({2})};
       },
       ""},
      {6,
       [](C c) {
         c.stop(5), c.shard(0).members.voters = c.shard(0).complete = ids({1, 2, 3, 4, 5});
       },
       ""},
      {6, [](C c) { c.registry.coding.changes = 1; }, ""},
      {6, [](C c) { c.view(5).stopping = true; }, ""},
      {6, [](C c) { c.registry.coding.changes = 1, c.view(2).stopping = true; }, ""},
      {6, [](C c) { c.registry.coding.changes = 1, c.view(5).stopping = true; },
       "node 5 is stopping, and may have fragments"},
      {6, [](C c) { c.registry.coding.changes = 1, c.view(5).unreadable_without = 7; },
       "7 coded bodies would have too few fragments"},
      {6, [](C c) { c.registry.coding.changes = 1, c.view(5).coding_shards = 0; },
       "the fragments of 1 shard are not counted"},
  };
  for (const auto& each : cases) {
    SCOPED_TRACE(&each - cases);
    WellCluster cluster(each.nodes);
    each.change(cluster);
    for (auto& [node, view] : cluster.views) {
      view.client_tls = NodeView::Tls::kOff;  // as this release sends it, with the later fields
      view = decode_plain<NodeView>(encode_plain(view), "view").value();
    }
    const StopVerdict verdict = judge_stop(cluster.registry, cluster.views, NodeId(2));
    EXPECT_TRUE(verdict.waiting_helps);
    if (each.obstacle.empty()) {
      EXPECT_EQ(verdict.obstacles, std::vector<std::string>());
    } else {
      ASSERT_EQ(verdict.obstacles.size(), 1U);
      EXPECT_PRED2(says, verdict.obstacles[0], each.obstacle);
    }
  }
}

TEST(CanStop, NotIfTheOtherVotersCannotWorkTogether) {
  const auto obstacles = [](const std::function<void(Facts&)>& change_node_3) {
    WellCluster cluster(3);
    Facts facts;
    facts.self = NodeId(3);
    facts.registry = &cluster.registry;
    change_node_3(facts);
    cluster.view(3).conditions = judge(facts);
    return judge_stop(cluster.registry, cluster.views, NodeId(2)).obstacles;
  };
  EXPECT_PRED2(says, obstacles([](Facts& f) { f.hanging_disk = "/data"; }).at(0), "hangs");
  EXPECT_PRED2(says, obstacles([](Facts& f) { f.away = ids({1}); }).at(0), "node 3 is cut off");
  EXPECT_TRUE(obstacles([](Facts& f) { f.away = ids({2}); }).empty());
}

TEST(CanStop, NotWhileTheNodeMayHaveABodyThatTheOthersHaveGivenUp) {
  const auto numbers = [](uint64_t from, uint64_t count) {
    UnusableBodies out{count};
    for (uint64_t i = 0; i < std::min<uint64_t>(count, UnusableBodies::kMaxListed); ++i)
      out.first.push_back(from + i);
    return out;
  };
  const struct {
    UnusableBodies of_others;
    UnusableBodies of_node;
    bool can_stop = false;
  } cases[] = {
      {numbers(5, 2), numbers(5, 2), true},      {numbers(5, 2), numbers(4, 3), true},
      {numbers(5, 2), numbers(0, 0), false},     {numbers(5, 2), numbers(5, 1), false},
      {numbers(5, 2), numbers(6, 9), false},     {numbers(5, 2), numbers(1, 5), false},
      {numbers(0, 0), numbers(5, 2), true},      {numbers(5, 900), numbers(1, 904), true},
      {numbers(5, 900), numbers(5, 899), false}, {numbers(5, 900), numbers(6, 900), false},
  };
  for (const auto& each : cases) {
    WellCluster cluster(3);
    for (uint64_t node = 1; node <= 3; ++node) {
      const UnusableBodies& bodies = node == 2 ? each.of_node : each.of_others;
      cluster.view(node).lists_unusable = true;
      if (bodies.count > 0) cluster.view(node).unusable[1] = bodies;
    }
    const auto can_stop = [&] {
      return judge_stop(cluster.registry, cluster.views, NodeId(2)).obstacles.empty();
    };
    EXPECT_EQ(can_stop(), each.can_stop) << &each - cases;
    // An earlier release cannot say what it lacks, and must be able to stop for its upgrade.
    cluster.view(2).lists_unusable = false;
    EXPECT_TRUE(can_stop());
  }
}

TEST(CanStop, WaitingDoesNotHelpWithOneOrTwoVoters) {
  for (const uint64_t nodes : {1U, 2U}) {
    WellCluster cluster(nodes);
    EXPECT_FALSE(judge_stop(cluster.registry, cluster.views, NodeId(1)).waiting_helps) << nodes;
  }
}

TEST(CaughtUp, NeedsTheWordOfEachLeader) {
  WellCluster cluster(3);
  Facts facts;
  facts.self = NodeId(2);
  facts.registry = &cluster.registry;
  facts.replicas = {{0, {NodeId(1)}}, {1, {NodeId(2)}}, {2, {NodeId(3)}}};
  EXPECT_EQ(why_behind(facts, cluster.views), "");
  cluster.views.erase(NodeId(3));
  EXPECT_NE(why_behind(facts, cluster.views), "");
  facts.replicas[2].down = true;
  EXPECT_EQ(why_behind(facts, cluster.views), "");
  facts.fetches_bodies = true;
  EXPECT_NE(why_behind(facts, cluster.views), "");
  facts.fetches_bodies = false;
  cluster.shard(0).complete.erase(NodeId(2));
  EXPECT_NE(why_behind(facts, cluster.views), "");
}

TEST(CaughtUp, DoesNotWaitForWhatMayNeverCome) {
  const std::function<void(Facts&, WellCluster&)> cases[] = {
      [](Facts& f, WellCluster&) { f.short_for_bodies = true; },
      [](Facts& f, WellCluster&) { f.away = ids({3}); },
      [](Facts& f, WellCluster&) {
        f.drives = {{"/a", "1", drives::DriveEntry::State::kStalled}};
      },
      [](Facts& f, WellCluster& c) {
        f.space = replica::Space::Level::kFull, c.shard(0).complete = ids({1, 3});
      },
      [](Facts& f, WellCluster& c) {
        f.fetches_bodies = false;
        f.replicas[0].set_aside = true;
        c.shard(0).complete = ids({1, 3});
      },
  };
  for (const auto& change : cases) {
    WellCluster cluster(3);
    Facts facts;
    facts.self = NodeId(2);
    facts.registry = &cluster.registry;
    facts.fetches_bodies = true;
    change(facts, cluster);
    EXPECT_EQ(why_behind(facts, cluster.views), "") << &change - cases;
  }
}

TEST(ClusterConditions, ANodeThatWasNotCheckedIsNotHealthy) {
  WellCluster cluster(3);
  EXPECT_TRUE(cluster_conditions(cluster.registry, cluster.views).empty());
  cluster.view(2).earlier_release = true;
  cluster.views.erase(NodeId(3));
  const Conditions conditions = cluster_conditions(cluster.registry, cluster.views);
  ASSERT_EQ(conditions.size(), 2U);
  EXPECT_EQ(conditions[0].id, "node_outdated");
  EXPECT_EQ(conditions[1].id, "node_not_checked");
  EXPECT_FALSE(is_healthy(conditions));
}

TEST(ClusterConditions, AShardThatNoNodeLeadsIsNotHealthy) {
  WellCluster cluster(6);
  for (auto& [node, view] : cluster.views)
    view.held = {0};
  cluster.view(4).led.clear();
  const auto first = [&] { return cluster_conditions(cluster.registry, cluster.views).at(0); };
  EXPECT_EQ(first().id, "shards_down");
  EXPECT_PRED2(says, first().next, "`drumlin admin replace 4 5 6`");
  cluster.view(5).held = {3};
  EXPECT_EQ(first().id, "copies_not_counted");
  cluster.views.erase(NodeId(5));
  EXPECT_EQ(first().id, "node_not_checked");
  EXPECT_FALSE(has_unreported_outage(cluster.registry, cluster.views));
}

TEST(ClusterConditions, NameTheNodesWithoutTlsIfOthersHaveIt) {
  using Tls = NodeView::Tls;
  for (const auto which : {&NodeView::client_tls, &NodeView::peer_tls}) {
    WellCluster cluster(3);
    const auto conditions_with = [&](Tls first, Tls second) {
      cluster.view(1).*which = first;
      cluster.view(2).*which = second;
      return cluster_conditions(cluster.registry, cluster.views);
    };
    EXPECT_TRUE(conditions_with(Tls::kOff, Tls::kOff).empty());
    EXPECT_TRUE(conditions_with(Tls::kOn, Tls::kOn).empty());
    const Conditions mixed = conditions_with(Tls::kOn, Tls::kOff);
    ASSERT_EQ(mixed.size(), 1U);
    EXPECT_EQ(mixed[0].id, "tls_differs");
    EXPECT_EQ(mixed[0].nodes, ids({2}));
  }
}

TEST(NodeView, ATruncatedOneIsRefused) {
  const std::string whole = encode_plain(WellCluster(3).view(1));
  const size_t without_shards = whole.size() - 4;  // as an earlier release sends it
  for (size_t size = 0; size < whole.size(); ++size) {
    EXPECT_EQ(decode_plain<NodeView>(whole.substr(0, size), "view").ok(), size == without_shards)
        << size;
  }
}

TEST(Bundle, HasNoSecretEvenIfTheLogHasOne) {
  Config config;
  config.region = "visible-region";
  config.access_key = "hush-access-key";
  for (const Setting& setting : settings_of(config)) {
    if (!setting.secret) continue;
    if (auto* const text = setting.field.get_if<std::string*>()) **text = "hush\"of-text";
    if (auto* const list = setting.field.get_if<std::vector<std::string>*>())
      **list = {"name https://host/hush-in-url token=hush-of-option"};
  }
  const std::string details = details_json(
      config, R"({"why":"https://host/hush-in-url fails"})",
      {R"({"msg":"hush\"of-text and hush-of-option"})", "hush-access-key, in no JSON"});
  EXPECT_FALSE(says(details, "hush"));
  EXPECT_PRED2(says, details, "visible-region");
  EXPECT_PRED2(says, details, "(secret) fails");
}

TEST(Bundle, AFloodOfLinesDoesNotDisplaceAWarning) {
  RecentLog recent;
  size_t passed = 0;
  const observe::LogSink sink = recent.tee([&](observe::Level, std::string_view) { ++passed; });
  sink(observe::Level::kWarn, "early");
  for (size_t i = 0; i < 200; ++i)
    sink(observe::Level::kDebug, std::string(1024, 'x'));
  sink(observe::Level::kError, "late");
  const std::vector<std::string> lines = recent.lines();
  EXPECT_EQ(passed, 202U);
  EXPECT_EQ(lines.size(), 2 + RecentLog::kMaxBytes / 1024);
  EXPECT_EQ(lines.front(), "early");
  EXPECT_EQ(lines.back(), "late");
}

}  // namespace
}  // namespace drumlin::node::health
