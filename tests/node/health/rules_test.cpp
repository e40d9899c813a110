// The judgement of one node's facts.
#include "node/health/rules.h"

#include <gtest/gtest.h>

#include <boost/json.hpp>
#include <functional>

#include "node/health/verification.h"
#include "tests/node/health/registries.h"

namespace drumlin::node::health {
namespace {

using DriveState = drives::DriveEntry::State;

// A node on which all is well. It leads its first shard.
struct WellNode {
  explicit WellNode(uint64_t nodes = 3, uint64_t self = 1) : registry(ring_of(nodes)) {
    facts.self = NodeId(self);
    facts.registry = &registry;
    for (uint32_t shard = 0; shard < registry.shards.size(); ++shard) {
      const placement::Nodes& voters = registry.shards[shard].voters;
      if (!voters.contains(facts.self)) continue;
      const bool leads = facts.replicas.empty();
      facts.replicas[shard] = {leads ? facts.self : NodeId(self % nodes + 1)};
      if (leads) facts.replicas[shard].copies = 3;
    }
  }
  void lose(std::initializer_list<uint64_t> nodes) { facts.away = ids(nodes); }
  void stop_shard(uint32_t shard) { facts.replicas.at(shard) = {NodeId(), true}; }

  std::string found() const {
    std::string out;
    for (const Condition& each : judge(facts))
      out += (out.empty() ? "" : " ") + each.id;
    return out;
  }
  Condition condition(std::string_view id) const {
    const Conditions all = judge(facts);
    return find(all, id) == nullptr ? Condition() : *find(all, id);
  }

  placement::Registry registry;
  Facts facts;
};

enum class Outcome : uint8_t { kHealthy, kReady, kUnready };

struct RuleCase {
  std::string_view ids;
  Outcome outcome;
  std::function<void(WellNode&)> change;
};

std::vector<RuleCase> cases_of_states() {
  using enum Outcome;
  using N = WellNode&;
  constexpr auto kDay = std::chrono::hours(24);
  return {
      {"", kHealthy, [](N) {}},
      {"starting", kUnready, [](N n) { n.facts.takes_part = false; }},
      {"starting", kUnready,
       [](N n) {
         n.facts.disk_admitted = false, n.lose({2, 3}), n.stop_shard(0);
       }},
      {"expected_elsewhere", kUnready,
       [](N n) { n.facts.former_peer = NodeId(2), n.facts.first_boot = true; }},
      {"expected_elsewhere", kReady, [](N n) { n.facts.former_peer = NodeId(2); }},
      {"no_sound_state", kUnready, [](N n) { n.facts.without_sound_state = "none"; }},
      {"shards_down", kUnready, [](N n) { n.stop_shard(1); }},
      {"shards_down catalogue_down", kUnready, [](N n) { n.stop_shard(0); }},
      // The followers of a leader that has just died still name it.
      {"node_unreachable", kReady, [](N n) { n.lose({2}); }},
      {"directory_not_used", kReady,
       [](N n) {
         n.facts.machine = {{"/d9", NodeId(), "the drive /d9 is empty", "mount it"}};
       }},
      {"leaders_unreachable node_unreachable", kUnready,
       [](N n) { n.lose({2}), n.facts.long_away = ids({2}); }},
      {"node_unreachable", kReady, [](N n) { n.lose({3}), n.facts.long_away = ids({3}); }},
      {"disk_hangs", kUnready, [](N n) { n.facts.hanging_disk = "/data"; }},
      {"settings_differ", kUnready, [](N n) { n.facts.settings_differ = "region"; }},
      {"settings_differ", kReady,
       [](N n) { n.facts.settings_differ = "region", n.facts.settings_tie = true; }},
      {"audit_file_failing", kUnready, [](N n) { n.facts.audit_refuses = true; }},
      {"audit_entries_at_risk", kReady, [](N n) { n.facts.audit_error = "full"; }},
      {"setup_pending", kUnready, [](N n) { n.facts.setup_pending = ""; }},
      {"certificate_expired", kReady, [=](N n) { n.facts.certificate_left = -kDay; }},
      {"certificate_expires", kReady, [=](N n) { n.facts.certificate_left = 13 * kDay; }},
      {"", kHealthy, [=](N n) { n.facts.certificate_left = 15 * kDay; }},
      {"key_server_down", kReady, [](N n) { n.facts.key_server_down = true; }},
      {"key_server_token_expires", kReady, [](N n) { n.facts.key_server_token_expires = true; }},
      {"copies_missing", kReady, [](N n) { n.facts.replicas[0].copies = 2; }},
      {"copies_not_counted", kReady, [](N n) { n.facts.replicas[0].copies = 0; }},
      {"copies_not_counted", kReady, [](N n) { n.facts.replicas[1].leader = NodeId(); }},
      {"moves_stuck", kReady,
       [](N n) { n.registry.nodes[NodeId(3)].state = NodeState::kDraining; }},
      {"moving", kHealthy,
       [](N n) {
         n.registry.nodes[NodeId(3)].state = NodeState::kDraining, n.registry.backlog.moves = 3;
       }},
      {"node_unreachable moves_stuck", kReady,
       [](N n) {
         n.registry.nodes[NodeId(4)] = {};
         n.registry.shards[1].retarget({ids({1, 2, 4}), {}});
         n.facts.away = n.facts.long_away = ids({4});
       }},
      {"node_drained", kHealthy,
       [](N n) { n.registry.nodes[NodeId(4)].state = NodeState::kDraining; }},
      {"node_unreachable", kReady,
       [](N n) { n.facts.away = n.facts.small_packets_only = ids({3}); }},
      {"clock_wrong", kReady, [](N n) { n.facts.clock_ahead = -600ms; }},
      {"", kHealthy, [](N n) { n.facts.clock_ahead = 400ms; }},
      {"clock_wrong", kReady, [](N n) { n.facts.clocks_agree = false; }},
      {"clock_jumped", kReady,
       [](N n) {
         n.facts.clock_step = {{9000h, 59min}};
       }},
      {"clock_jumped", kReady,
       [](N n) {
         n.facts.clock_step = {{-10min, std::nullopt}};
       }},
      {"upgrade_pending", kHealthy, [](N n) { n.facts.replicas[1].level_held_back = true; }},
      {"", kHealthy, [](N n) { n.facts.replicas[1].below_level = true; }},
      {"upgrade_pending", kHealthy, [](N n) { n.facts.feature_limit = 23; }},
      {"backup_stale", kHealthy, [](N n) { n.facts.backup_lag = 100h; }},
      {"few_copies", kHealthy, [](N n) { n.registry.factor = 1; }},
      {"two_zones", kHealthy, [](N n) { n.registry.nodes[NodeId(1)].zone = "a"; }},
      {"zones_ignored", kReady,
       [](N n) {
         n.registry.balance = placement::Registry::Balance::kFixed;
         for (const uint64_t node : {4U, 5U})
           n.registry.nodes[NodeId(node)].zone = std::to_string(node);
       }},
      {"zone_vital", kHealthy,
       [](N n) {
         n.registry.balance = placement::Registry::Balance::kOn;
         for (const uint64_t node : {4U, 5U})
           n.registry.nodes[NodeId(node)].zone = std::to_string(node);
       }},
      {"host_shared", kReady, [](N n) { n.facts.host = "unrecorded"; }},
      {"host_shared", kReady,
       [](N n) { n.registry.nodes[NodeId(2)].host = n.registry.nodes[NodeId(3)].host = "a"; }},
      {"bucket_narrow", kHealthy,
       [](N n) {
         n.facts.narrow_buckets.push_back({"b", 16, 64});
       }},
  };
}

std::vector<RuleCase> cases_of_storage() {
  using enum Outcome;
  using N = WellNode&;
  return {
      {"disk_full", kReady, [](N n) { n.facts.space = replica::Space::Level::kShort; }},
      {"disk_nearly_full", kReady,
       [](N n) {
         n.facts.disk = {9, 100};
       }},
      {"entries_lost", kReady, [](N n) { n.facts.replicas[1].loss = "somewhere"; }},
      {"copy_set_aside", kReady, [](N n) { n.facts.replicas[1].set_aside = true; }},
      {"catalogue_copy_outdated", kReady, [](N n) { n.facts.catalogue_copy_problem = "why"; }},
      {"catalogue_copies_missing", kReady,
       [](N n) {
         n.registry.nodes[NodeId(4)] = n.registry.nodes[NodeId(5)] = {};
         n.registry.shards[0].target.learners = ids({4, 5});
         n.facts.replicas[0] = {n.facts.self, false, "", 3};
       }},
      {"catalogue_copies_unplaced", kHealthy,
       [](N n) { n.registry.nodes[NodeId(4)] = n.registry.nodes[NodeId(5)] = {}; }},
      {"store_set_aside", kReady, [](N n) { n.facts.damaged_store = "why"; }},
      {"bodies_missing", kReady, [](N n) { n.facts.bodies_given_up = 1; }},
      {"bodies_on_absent_drive", kReady, [](N n) { n.facts.bodies_on_absent_drives = 1; }},
      {"strays_unconfirmed", kHealthy, [](N n) { n.facts.stray_shards = 1; }},
      {"objects_damaged", kReady, [](N n) { n.facts.has_unrepairable = true; }},
      {"store_damaged", kReady, [](N n) { n.facts.store_damage = "why"; }},
      {"damage_awaits_repair", kReady, [](N n) { n.facts.awaits_repair = true; }},
      {"damage_not_checked", kReady, [](N n) { n.facts.awaits_scrub = true; }},
      {"files_missing", kReady, [](N n) { n.facts.files.lost.add("/a/segments/1.seg"); }},
      {"files_unreadable", kReady, [](N n) { n.facts.files.unreadable.add("/a/large/1"); }},
      {"files_not_checked", kReady, [](N n) { n.facts.files.error = "why"; }},
      {"bodies_catching_up", kReady, [](N n) { n.facts.fetches_bodies = true; }},
      {"drive_not_used", kReady,
       [](N n) {
         n.facts.drives = {{"/a", "1", DriveState::kMissing}};
       }},
      {"drives_full", kReady,
       [](N n) {
         n.facts.drive_space = {0, 100};
       }},
      {"drives_nearly_full", kReady,
       [](N n) {
         n.facts.drive_space = {9, 100};
       }},
      {"drives_share_file_system", kHealthy,
       [](N n) {
         n.facts.drives = {{"/a", "1"}, {"/b", "2"}};
       }},
      {"drives_get_only_fragments", kHealthy,
       [](N n) {
         n.facts.drives = {{"/a", "1"}}, n.facts.copies_in_files = false;
       }},
      {"coding_unreadable", kReady,
       [](N n) { n.facts.coding.degraded_bodies = n.facts.coding.unreadable_bodies = 1; }},
      {"coding_degraded", kReady, [](N n) { n.facts.coding.degraded_bodies = 1; }},
      {"coding_blocked", kHealthy, [](N n) { n.facts.coding.problem = "why"; }},
      {"fragments_moving", kHealthy, [](N n) { n.facts.coding.moving_slots = 1; }},
      {"packing_blocked", kHealthy,
       [](N n) { n.facts.packs = true, n.facts.packing_blocked_for = 5min; }},
      {"", kHealthy, [](N n) { n.facts.packs = true, n.facts.packing_blocked_for = 1min; }},
      {"fragments_not_counted", kReady, [](N n) { n.registry.coding.changes = 1; }},
  };
}

std::vector<RuleCase> cases_of_sites() {
  using enum Outcome;
  using shard::SiteRole;
  using Site = shard::SiteView&;
  static constexpr WallTime kNow{std::chrono::hours(1)};
  // Changes a site whose standby is one second behind.
  const auto site = [](SiteRole role, void (*change)(Site)) {
    return [=](WellNode& n) {
      shard::SiteView view;
      view.record.role = role;
      view.record.key = "key";
      view.moment.time = view.moment.local = kNow - 1s;
      view.report.feed = {.time = kNow, .limit = 100};
      change(view);
      n.facts.site = site::figures_of(view, kNow);
      n.facts.site_problem = view.report.problem;
    };
  };
  return {
      {"", kHealthy, site(SiteRole::kPrimary, [](Site) {})},
      {"", kHealthy, site(SiteRole::kStandby, [](Site s) { s.report.problem = "brief"; })},
      {"site_writes_stopped", kReady,
       site(SiteRole::kPrimary, [](Site s) { s.record.max_lag = 1ms; })},
      {"site_fenced", kUnready, site(SiteRole::kFenced, [](Site) {})},
      {"site_two_writers", kReady, [](WellNode& n) { n.facts.unfenced_copies = {"http://old"}; }},
      {"site_not_fenced", kReady,
       site(SiteRole::kAlone, [](Site s) { s.record.step = shard::SiteStep::kFencing; })},
      {"site_lagging", kReady, site(SiteRole::kStandby, [](Site s) { s.moment.local -= 60s; })},
      {"site_stuck site_filling", kReady,
       site(SiteRole::kStandby, [](Site s) { s.moment = {}, s.report.problem = "why"; })},
      {"site_feed_full", kReady,
       site(SiteRole::kPrimary, [](Site s) { s.report.feed.fullest = 80; })},
      {"site_feed_full", kReady,
       site(SiteRole::kPrimary, [](Site s) { s.report.feed.overflowed = true; })},
      {"site_no_way_back", kReady,
       site(SiteRole::kPrimary, [](Site s) { s.report.problem = "why"; })},
      {"site_keys_differ", kReady,
       site(SiteRole::kStandby, [](Site s) { s.report.other_keys = true; })},
      {"site_other_unreadable", kReady,
       site(SiteRole::kPrimary,
            [](Site s) { s.record.key = "key", s.other.unreadable.count = 1; })},
      {"site_shares_id", kHealthy,
       [](WellNode& n) {
         n.facts.site.other.same_id = true;
         n.facts.remotes.push_back({{"COLD", shard::Remote::Kind::kTier}});
       }},
      {"tier_folder_shared", kHealthy,
       [](WellNode& n) {
         n.facts.remotes.push_back({{"COLD", shard::Remote::Kind::kTier}});
         n.facts.remotes.back().unknown_object = "id/3/7.1-00000000000000aa";
       }},
      {"site_filling", kHealthy, site(SiteRole::kPrimary, [](Site s) { s.moment = {}; })},
      {"site_changing_roles", kHealthy,
       site(SiteRole::kFrozen, [](Site s) { s.record.step = shard::SiteStep::kSwitching; })},
  };
}

std::vector<RuleCase> cases_of_remotes() {
  using enum Outcome;
  using enum shard::Remote::Kind;
  using R = store::RemoteState&;
  const auto remote = [](shard::Remote::Kind kind, void (*change)(R)) {
    return [=](WellNode& n) {
      store::RemoteState state{.remote = {.name = "far", .kind = kind}, .remedy = "start it"};
      change(state);
      n.facts.remotes = {state};
    };
  };
  return {
      {"", kHealthy, remote(kBucket, [](R r) { r.age = 5min; })},
      {"remote_lagging", kReady, remote(kBucket, [](R r) { r.age = 5min + 1s; })},
      {"remote_failing", kReady, remote(kKafka, [](R r) { r.error = "down", r.age = 1h; })},
      {"remote_failing", kReady, remote(kTier, [](R r) { r.error = "down"; })},
      {"remote_failing", kReady, remote(kBucket, [](R r) { r.error = "403", r.failed = 1; })},
      {"tier_body_failed", kReady, remote(kTier, [](R r) { r.error = "404", r.failed = 1; })},
      {"remote_paused", kHealthy, remote(kNats, [](R r) { r.remote.paused = true, r.age = 1h; })},
      {"remote_paused", kHealthy,
       remote(kNats, [](R r) { r.remote.paused = true, r.error = "down"; })},
  };
}

std::vector<RuleCase> rule_cases() {
  std::vector<RuleCase> out = cases_of_states();
  std::ranges::move(cases_of_storage(), std::back_inserter(out));
  std::ranges::move(cases_of_sites(), std::back_inserter(out));
  std::ranges::move(cases_of_remotes(), std::back_inserter(out));
  out.push_back(
      {"roles_open_to_all", Outcome::kReady, [](WellNode& n) { n.facts.open_roles = {"deploy"}; }});
  out.push_back({"access_settings_differ", Outcome::kReady,
                 [](WellNode& n) { n.facts.other_access = {NodeId(2)}; }});
  out.push_back({"key_rings_differ", Outcome::kReady,
                 [](WellNode& n) { n.facts.other_key_ring = {NodeId(2)}; }});
  out.push_back({"cluster_secret_changing", Outcome::kHealthy,
                 [](WellNode& n) { n.facts.cluster_secret.with_both = {ids({1})}; }});
  out.push_back({"root_key_changing", Outcome::kHealthy,
                 [](WellNode& n) { n.facts.root_key.with_both = {ids({1})}; }});
  return out;
}

TEST(HealthRules, EachStateHasItsConditions) {
  for (const RuleCase& each : rule_cases()) {
    SCOPED_TRACE(each.ids);
    WellNode node;
    each.change(node);
    const Conditions conditions = judge(node.facts);
    EXPECT_EQ(node.found(), each.ids);
    EXPECT_EQ(is_healthy(conditions), each.outcome == Outcome::kHealthy);
    EXPECT_EQ(why_not_ready(conditions).empty(), each.outcome != Outcome::kUnready);
    for (const Condition& found : conditions)
      EXPECT_FALSE(found.cause.empty() || found.effect.empty() || found.next.empty());
  }
}

TEST(HealthRules, EachRuleHasACaseAndAnIdOfItsOwn) {
  std::set<std::string_view> seen;
  const std::vector<RuleCase> cases = rule_cases();
  for (const Rule& rule : all_rules()) {
    EXPECT_TRUE(seen.insert(rule.id).second) << rule.id;
    const auto covers = [&](const RuleCase& each) {
      return each.ids.find(rule.id) != std::string_view::npos;
    };
    EXPECT_TRUE(std::ranges::any_of(cases, covers)) << rule.id;
  }
}

TEST(HealthRules, ANodeOnTheLargerSideStaysReadyAndNamesShardsThatItDoesNotHold) {
  WellNode node(6, 1);
  node.lose({4, 5});
  EXPECT_EQ(why_not_ready(judge(node.facts)), "");
  EXPECT_EQ(node.condition("shards_down").cause,
            "2 of 6 shards are down: they need one of nodes 4, 5");
}

TEST(HealthRules, OnSeveralDirectoriesTheTextsNameTheirPaths) {
  WellNode node;
  node.facts.machine = {{"/d1", NodeId(1)},
                        {"/d2", NodeId(2), "the drive /d2 is empty", "mount it"},
                        {"/d3", NodeId(3)}};
  node.lose({2});
  EXPECT_EQ(node.condition("node_unreachable").cause,
            "node 2 (/d2) cannot be reached: the drive /d2 is empty");
  EXPECT_EQ(node.condition("node_unreachable").next, "mount it");
  EXPECT_EQ(with_drive_paths("2 shards need nodes 2, 3, and 1 more; node 12", node.facts.machine),
            "2 shards need nodes 2 (/d2), 3 (/d3), and 1 more; node 12");
}

TEST(HealthRules, AFullSystemDriveBesideEmptyDataDrivesNamesTheSmallBodies) {
  WellNode node;
  node.facts.space = replica::Space::Level::kShort;
  EXPECT_FALSE(node.condition("disk_full").cause.contains("inline_bytes"));
  node.facts.drives = {{"/mnt/1", "1"}};
  node.facts.drive_space = {100, 100};
  EXPECT_TRUE(node.condition("disk_full").cause.contains("inline_bytes"));
}

TEST(HealthRules, AChangeOfTheSecretNamesTheNextStep) {
  const auto next = [](const membership::HeldSecrets& held) {
    WellNode node;
    node.facts.cluster_secret = change_of(held);
    node.facts.with_one_secret_only = ids({3});
    return node.condition("cluster_secret_changing").next;
  };
  const membership::HeldSecret both{"old", "new"};
  const auto with = [&](std::optional<membership::HeldSecret> second,
                        std::optional<membership::HeldSecret> third) {
    return next({{NodeId(1), both}, {NodeId(2), std::move(second)}, {NodeId(3), std::move(third)}});
  };
  EXPECT_PRED2(says, with(membership::HeldSecret{"old"}, both), "step 1 of 2 on node 2: set");
  EXPECT_PRED2(says, with(both, membership::HeldSecret{"old"}), "upgrade node 3, then step 1");
  EXPECT_PRED2(says, with(std::nullopt, both), "step 1 of 2 on node 2: start it");
  EXPECT_PRED2(says, with(membership::HeldSecret{"old", "nwe"}, both),
               "make cluster.new_secret equal");
  EXPECT_PRED2(says, with(membership::HeldSecret{"new"}, both), "step 2 of 2 on nodes 1, 3");
}

TEST(HealthRules, ADrainIsNotAdvisedIfTheFirstChangeWouldWaitForTheLostNode) {
  // In a ring of six, nodes 1 and 4 share no shard.
  WellNode far(6, 1);
  far.registry.version = 0;
  far.lose({4});
  EXPECT_FALSE(says(far.condition("node_unreachable").next, "drain"));
  EXPECT_PRED2(says, far.condition("node_unreachable").next, "`drumlin admin replace 4`");
  WellNode near(5, 1);
  near.registry.version = 0;
  near.lose({4});
  EXPECT_PRED2(says, near.condition("node_unreachable").next, "`drumlin admin drain 4`");
  near.facts.replicas[1].below_level = true;  // node 4 was lost before its upgrade
  EXPECT_PRED2(says, near.condition("node_unreachable").next, "`drumlin admin replace 4`");
}

TEST(HealthRules, ALostNodeIsReplacedIfItsDrainWaitsForBodies) {
  WellNode node(6, 1);
  node.registry.version = 1;
  node.facts.bodies_overdue = 1;
  node.lose({2});
  EXPECT_PRED2(says, node.condition("node_unreachable").next, "admin drain 2");
  node.registry.nodes[NodeId(2)].state = NodeState::kDraining;
  EXPECT_PRED2(says, node.condition("node_unreachable").next, "admin replace 2");
  node.facts.bodies_overdue = 0;
  EXPECT_PRED2(says, node.condition("node_unreachable").next, "admin drain 2");
}

TEST(HealthRules, ANodeThatIsDownAndDrainedNeedNotStart) {
  WellNode node(6, 1);
  node.facts.replicas[0].copies = 2;
  node.facts.coding.degraded_bodies = 1;
  node.registry.nodes[NodeId(2)].state = NodeState::kDraining;
  for (const char* const id : {"copies_missing", "coding_degraded"}) {
    node.lose({2});
    EXPECT_PRED2(says, node.condition(id).next, "until the drain of node 2 ends");
    node.lose({2, 5});
    EXPECT_EQ(node.condition(id).next, "start node 5");
  }
}

TEST(HealthRules, ACopyWithoutAHostAsksForAnotherHost) {
  WellNode node;
  for (auto& [id, record] : node.registry.nodes)
    record.host = id == NodeId(1) ? "a" : "b";
  node.facts.replicas[0].copies = 2;
  EXPECT_PRED2(says, node.condition("copies_missing").next, "while the copies are filled");
  node.registry.shards[0].retarget({ids({1, 2}), {}});
  for (const char* const id : {"copies_missing", "moves_stuck"}) {
    EXPECT_PRED2(says, node.condition(id).cause, "3 copies need as many active hosts");
    EXPECT_EQ(node.condition(id).next, "join a node on another host");
  }
}

TEST(HealthRules, AnUnfinishedJoinWaitsForShardZero) {
  WellNode node;
  node.registry.nodes[NodeId(4)].state = NodeState::kJoining;
  const auto advice = [&] { return judge(node.facts, "node_unreachable").back().next; };
  node.lose({4});
  EXPECT_PRED2(says, advice(), "`drumlin admin remove 4`");
  node.lose({2, 3, 4});
  EXPECT_PRED2(says, advice(), "start nodes 2, 3");
  EXPECT_PRED2(says, advice(), "`drumlin admin replace 2 3 4`");
}

TEST(HealthRules, WithoutMajoritiesTheAdviceIsNoDrain) {
  WellNode node(6, 1);
  node.lose({4});
  EXPECT_PRED2(says, node.condition("node_unreachable").next, "`drumlin admin drain 4`");
  node.lose({4, 5});
  EXPECT_FALSE(says(node.condition("node_unreachable").next, "drain"));
  EXPECT_PRED2(says, node.condition("shards_down").next,
               "`drumlin admin replace 4 5 --accept-loss`");
}

TEST(HealthRules, ANodeWithoutAReplicaOfShardZeroIsNotReadyWhileThatIsDown) {
  WellNode node(6, 5);
  node.facts.catalogue_answers = false;
  EXPECT_TRUE(node.condition("catalogue_down").not_ready);
  node.facts.catalogue_answers = true;
  node.lose({2, 3});
  EXPECT_PRED2(says, node.condition("catalogue_down").cause, "it needs one of nodes 2, 3");
}

TEST(HealthRules, ALossIsAcceptedOnlyWhenNobodyElseCanHaveTheEntries) {
  WellNode node;
  node.stop_shard(1);
  node.facts.replicas[1].loss = "somewhere";
  EXPECT_PRED2(says, node.condition("shards_down").next, "recover --shard 1`");
  node.lose({3});
  EXPECT_PRED2(says, node.condition("shards_down").next, "start node 3");
  EXPECT_FALSE(says(node.condition("shards_down").next, "recover"));
}

TEST(HealthRules, AnOutageNamesAVoterThatTheRegistryDoesNotKnowYet) {
  WellNode node(6, 1);
  node.stop_shard(0);
  node.facts.replicas[0].loss = "somewhere";
  node.facts.replicas[0].members = {
      {NodeId(1), NodeId(2), NodeId(6)}, {NodeId(1), NodeId(2), NodeId(3)}, {}};
  node.facts.away = {NodeId(6)};
  EXPECT_PRED2(says, node.condition("catalogue_down").cause, "it needs node 6");
  EXPECT_PRED2(says, node.condition("catalogue_down").next, "admin replace 6`");
}

TEST(HealthRules, AnOutageAdvisesARecoveryIfALogNamesARemovedVoter) {
  WellNode node(3, 1);
  node.stop_shard(0);
  node.registry.last_id = NodeId(4);
  node.facts.replicas[0].members = {{NodeId(1), NodeId(4)}, {}, {}};
  EXPECT_PRED2(says, node.condition("catalogue_down").cause, "the removed node 4");
  EXPECT_PRED2(says, node.condition("catalogue_down").next, "admin recover --shard 0`");
}

TEST(HealthRules, ANewDiskNamesTheShardsThatOnlyTheFormerOneHad) {
  WellNode node;
  node.facts.replicas.erase(1);
  node.facts.on_former_disk = {1};
  EXPECT_EQ(node.found(), "") << "the other two voters are a majority";
  node.registry.shards[1].voters = ids({1});
  EXPECT_PRED2(says, node.condition("shards_down").next, "replace 1` was interrupted");
  EXPECT_FALSE(node.condition("shards_down").not_ready);
  node.facts.on_former_disk.clear();
  EXPECT_EQ(node.found(), "") << "the registry has not heard of a move yet";
}

TEST(HealthRules, AVerificationIsHealthyOnlyIfItFoundAndSkippedNothing) {
  const std::pair<const char*, const char*> cases[] = {
      {R"({"damaged":2,"mended":2,"wrong":"","damaged_objects":[],"orphaned_bodies":3})", ""},
      {R"({"damaged":2,"mended":1})", "objects_damaged"},
      {R"({"damaged_objects":["a/b"]})", "objects_damaged"},
      {R"({"damaged":1,"wrong":"shard 1","store_damage":"why"})", "store_damaged"},
      {R"({"missing_files":["/a/b"]})", "files_missing"},
      {R"({"unreadable_files":["/a/b"]})", "files_unreadable"},
      {R"({"unreadable_bodies":1})", "coding_unreadable"},
      {R"({"wrong":"shard 1"})", "metadata_inconsistent"},
      {R"({"incomplete_bodies":1})", "bodies_incomplete"},
      {R"({"incomplete_coded_bodies":1})", "bodies_incomplete"},
      {R"({"lost_shards":1})", "entries_lost"},
      {R"({"unchecked":["shard 1"]})", "not_verified"},
  };
  for (const auto& [report, id] : cases) {
    boost::json::value whole = to_json(schema::Verification());
    const boost::json::value given = boost::json::parse(report);
    for (const auto& member : given.as_object())
      whole.as_object()[member.key()] = member.value();
    const Conditions found =
        judge_verification(schema::parse<schema::Verification>(schema::text_of(whole)).value());
    EXPECT_EQ(found.empty() ? "" : found.front().id, id) << report;
    EXPECT_EQ(is_healthy(found), found.empty()) << report;
  }
}

TEST(HealthConditions, ACrowdedCatalogueNeedsAnotherHost) {
  WellNode node;
  for (auto& [id, record] : node.registry.nodes)
    record.host = id == NodeId(1) ? "a" : "b";
  node.facts.host = "a";
  // The other shards were restarted with one voter, so the cluster counts on two copies.
  for (size_t shard = 1; shard < node.registry.shards.size(); ++shard)
    node.registry.shards[shard].voters = node.registry.shards[shard].target.voters = ids({1});
  ASSERT_EQ(node.registry.copies(), 2U);
  EXPECT_EQ(node.condition("host_shared").next, "join a node on another host");
}

TEST(HealthConditions, SurviveJsonAndMergeByTheirWords) {
  WellNode one(3, 1);
  WellNode two(3, 2);
  one.lose({3});
  two.lose({3});
  two.facts.audit_refuses = true;
  const auto read = conditions_from_json(to_json(to_schema(judge(two.facts))));
  ASSERT_TRUE(read.ok());
  Conditions all = judge(one.facts);
  merge(all, *read);
  ASSERT_EQ(all.size(), 2U);
  EXPECT_EQ(all[0].id, "audit_file_failing");
  EXPECT_TRUE(all[0].not_ready);
  EXPECT_EQ(all[1].nodes, ids({1, 2}));
  EXPECT_FALSE(conditions_from_json(boost::json::parse(R"([{"id":1}])")).ok());
}

}  // namespace
}  // namespace drumlin::node::health
