#include <algorithm>
#include <array>

#include "base/rng.h"
#include "sim/plan/draw_capacity.h"
#include "sim/plan/draw_drill.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/draw_history.h"
#include "sim/plan/draw_hosts.h"
#include "sim/plan/draw_membership.h"
#include "sim/plan/draw_oracle.h"
#include "sim/plan/draw_packs.h"
#include "sim/plan/draw_reactions.h"
#include "sim/plan/draw_sites.h"
#include "sim/plan/draw_uneven.h"
#include "sim/plan/plan.h"
#include "sim/plan/rounds.h"
#include "sim/plan/themes.h"
#include "sim/plan/workloads.h"

namespace drumlin::sim {
namespace {

bool on_bucket(OpKind kind) {
  return kind == OpKind::kCreateBucket || kind == OpKind::kDeleteBucket ||
         kind == OpKind::kHeadBucket;
}

// The frequency of each kind of operation: from the scenario, else drawn around a usual value. Some
// kinds are left out, but never puts.
class OpMix {
 public:
  OpMix(Rng rng, const Scenario& scenario) {
    add(rng, OpKind::kPut, scenario.puts, 28, true);
    add(rng, OpKind::kPutAbsent, scenario.conditional, 8, false);
    add(rng, OpKind::kPutMatch, scenario.conditional, 6, false);
    add(rng, OpKind::kDeleteMatch, scenario.conditional, 2, false);
    add(rng, OpKind::kGet, scenario.gets, 25, false);
    add(rng, OpKind::kHead, scenario.heads, 7, false);
    add(rng, OpKind::kDelete, scenario.deletes, 6, false);
    add(rng, OpKind::kDeleteMany, scenario.deletes, 3, false);
    add(rng, OpKind::kList, scenario.listings, 5, false);
    add(rng, OpKind::kListV1, scenario.listings, 2, false);
    const uint64_t churn = draw(rng, scenario.bucket_churn, 8, false);
    kinds_.push_back({OpKind::kCreateBucket, churn * 3});
    kinds_.push_back({OpKind::kDeleteBucket, churn * 3});
    kinds_.push_back({OpKind::kHeadBucket, churn * 2});
    for (const auto& [kind, weight] : kinds_)
      total_ += weight;
  }

  OpKind pick(Rng& rng) const {
    uint64_t roll = rng.below(total_);
    for (const auto& [kind, weight] : kinds_) {
      if (roll < weight) return kind;
      roll -= weight;
    }
    DRUMLIN_UNREACHABLE("weights");
  }

 private:
  static uint64_t draw(Rng& rng, uint32_t fixed, uint64_t usual, bool always) {
    const bool left_out = rng.chance(1, 10);
    const uint64_t drawn = rng.log_uniform(std::max<uint64_t>(1, usual / 4), usual * 3);
    if (fixed != Scenario::kDrawn) return fixed;
    return left_out && !always ? 0 : std::max(drawn, always ? usual / 2 : 1);
  }
  void add(Rng& rng, OpKind kind, uint32_t fixed, uint64_t usual, bool always) {
    kinds_.push_back({kind, 8 * draw(rng, fixed, usual, always)});
  }

  std::vector<std::pair<OpKind, uint64_t>> kinds_;
  uint64_t total_ = 0;
};

// Replaces some operations by operations on users. Draws from a stream of its own, so that the
// other operations do not depend on it.
void draw_access(Rng& rng, const Plan& plan, Op& op) {
  if (plan.users == 0 || !rng.chance(1, 10)) return;
  const uint64_t roll = rng.below(100);
  if (roll < 60 && plan.users > 1) {
    op.kind = OpKind::kIntrude;
  } else {
    op.kind = roll < 85 ? OpKind::kOldKey : OpKind::kRotateKey;
  }
  op.number = static_cast<uint32_t>(rng.below(1000));
}

// Turns some puts into multipart uploads or copies. Also from a stream of its own. A kv in memory
// has no uploads, and its plans have no copies either.
void draw_large(Rng& rng, const Plan& plan, Op& op) {
  const uint64_t roll = rng.below(100);
  if (op.kind != OpKind::kPut || plan.kv == KvEngine::kMemory) return;
  if (roll < 20) op.kind = OpKind::kUpload;
  if (roll >= 20 && roll < 32) op.kind = OpKind::kCopy;
  if (roll >= 28 && roll < 32) op.number = op.key;  // onto itself, which takes another path
}

// Turns some puts and reads into those of tags. Also from a stream of its own.
void draw_tags(Rng& rng, Op& op) {
  const uint64_t roll = rng.below(100);
  if (op.kind == OpKind::kPut && roll < 8) op.kind = OpKind::kSetTags;
  if (op.kind == OpKind::kGet && roll < 10) op.kind = OpKind::kGetTags;
}

// Turns some operations into rarer ones of the same sort. Also from a stream of its own.
void draw_rarer(Rng& rng, const Plan& plan, Op& op) {
  const uint64_t roll = rng.below(100);
  const auto number = static_cast<uint32_t>(rng.below(1000));
  const auto page = static_cast<uint32_t>(rng.between(1, 5));
  const bool uploads = plan.kv != KvEngine::kMemory;
  const auto become = [&](uint64_t percent, OpKind kind, uint32_t with) {
    if (roll >= percent) return;
    op.kind = kind;
    op.number = with;
  };
  switch (op.kind) {
    case OpKind::kGet:
    case OpKind::kHead:
      return become(30, OpKind::kReadIf, number);
    case OpKind::kDelete:
      return become(30, OpKind::kDeleteIf, number);
    case OpKind::kDeleteMany:
      return become(40, OpKind::kDeleteManyIf, op.number);
    case OpKind::kCopy:
      return become(40, OpKind::kCopyAsIs, op.number);
    case OpKind::kUpload:
      return become(30, OpKind::kBeginUpload, op.number);
    case OpKind::kList:
      if (uploads) become(30, OpKind::kListUploads, page);
      if (uploads) become(8, OpKind::kAbortUpload, number);
      return;
    case OpKind::kListV1:
      if (uploads) become(40, OpKind::kListParts, page);
      return;
    case OpKind::kHeadBucket:
      return become(30, OpKind::kListBuckets, page);
    default:
      return;
  }
}

constexpr uint32_t kBurst = 5;  // operations of each client

void draw_ops(Rng rng, const Scenario& scenario, Plan& plan) {
  const OpMix mix(rng.stream("mix"), scenario);
  const auto most_bytes =
      std::max<uint64_t>(2, scenario.max_body_bytes >> (rng.chance(1, 3) ? rng.below(8) : 0));
  // Operations are due within four fifths of the time, so that delayed clients can catch up in the
  // rest.
  Rng access = rng.stream("access");
  Rng in_use = rng.stream("in use");
  Rng large = rng.stream("large");
  Rng tags = rng.stream("tags");
  Rng rarer = rng.stream("rarer");
  const uint32_t per_client = std::max(1u, scenario.ops / plan.clients);
  const uint32_t think = std::max(2u, plan.duration_ms * 4 / 5 / per_client);
  // Few keys with unequal frequency, so that operations conflict.
  for (uint32_t i = 0; i < scenario.ops; ++i) {
    Op op;
    op.client = i % plan.clients;
    // In bursts, so that operations overlap and faults meet operations in progress.
    op.think_ms = static_cast<uint32_t>(rng.chance(1, 2) ? rng.below(8) : rng.below(4 * think));
    if (scenario.bursts != 0) {
      const bool first = i / plan.clients % kBurst == 0;
      // With few operations for each client, the first burst must still come in time.
      const uint32_t pause = std::min((kBurst - 1) * think, plan.duration_ms * 4 / 5);
      op.think_ms = first ? pause : op.think_ms % 4;
    }
    op.node = static_cast<uint32_t>(rng.between(1, plan.nodes));
    op.kind = mix.pick(rng);
    op.bucket = on_bucket(op.kind) || rng.chance(1, 20)
                    ? plan.buckets + static_cast<uint32_t>(rng.below(plan.churn_buckets()))
                    : static_cast<uint32_t>(rng.below(plan.buckets));
    // Buckets in use are closed for that, and opened again.
    if (op.kind == OpKind::kDeleteBucket && in_use.chance(1, 2))
      op.bucket = static_cast<uint32_t>(in_use.below(plan.buckets));
    const uint64_t key = rng.below(kKeysPerBucket);
    op.key = static_cast<uint32_t>(std::min(key, rng.below(kKeysPerBucket)));
    switch (op.kind) {
      case OpKind::kPut:
      case OpKind::kPutAbsent:
      case OpKind::kPutMatch:
        op.number = rng.chance(1, 16) ? 0 : static_cast<uint32_t>(rng.log_uniform(1, most_bytes));
        op.encoding = static_cast<Encoding>(rng.below(4));
        break;
      case OpKind::kGet:
        op.number = rng.chance(1, 4) ? static_cast<uint32_t>(rng.log_uniform(1, 5000)) : 0;
        break;
      case OpKind::kDeleteMany:
        op.number = static_cast<uint32_t>(rng.between(1, 4));
        break;
      case OpKind::kList:
      case OpKind::kListV1:
        op.number = rng.chance(1, 3) ? static_cast<uint32_t>(rng.between(1, 5)) : 1000;
        break;
      default:
        break;
    }
    draw_large(large, plan, op);
    draw_tags(tags, op);
    draw_rarer(rarer, plan, op);
    draw_access(access, plan, op);
    plan.ops.push_back(op);
  }
}

// Every shard has three replicas at most, so more nodes add cost but few new cases.
uint32_t draw_nodes(Rng& rng, const Scenario& scenario) {
  const auto drawn = static_cast<uint32_t>(rng.between(scenario.nodes_min, scenario.nodes_max));
  const bool is_three = rng.chance(1, 3);
  // Most installations are single nodes, but aims, themes and hosts need more.
  if (rng.stream("single").chance(1, 10)) return scenario.nodes_min;
  return is_three ? std::clamp(3u, scenario.nodes_min, scenario.nodes_max) : drawn;
}

// Usually few shards, sometimes many, and rarely all 256, which give each node the load of a full
// one.
uint32_t draw_shards(Rng rng, const Scenario& scenario) {
  const bool all = rng.chance(1, 100);
  const auto drawn =
      static_cast<uint32_t>(rng.log_uniform(scenario.shards_min, scenario.shards_max));
  const bool free = scenario.shards_min != scenario.shards_max && scenario.shards_max >= 64;
  if (!free) return drawn;
  // Workloads and themes have few shards, so the other plans must make up for them.
  return all ? 256 : rng.chance(1, 12) ? scenario.shards_max : drawn;
}

// Mostly too large to be filled; otherwise a few bodies fill it while a disk is slow.
uint32_t draw_wal_queue(Rng rng, const Scenario& scenario) {
  if (scenario.wal_queue_kib != 0) return scenario.wal_queue_kib;
  const bool small = rng.chance(1, 3);
  const auto drawn = static_cast<uint32_t>(rng.log_uniform(16, 512));
  return small ? drawn : Plan().wal_queue_kib;
}

LogSync draw_sync(Rng rng, const Scenario& scenario) {
  if (scenario.sync) return *scenario.sync;
  if (!rng.chance(1, 8)) return LogSync::kAlways;
  return rng.chance(1, 2) ? LogSync::kInterval : LogSync::kNever;
}

// Flushes and compactions of RocksDB must fit into half of it; a log alone needs less.
uint32_t draw_reserve(Rng rng, const Scenario& scenario, const Plan& plan) {
  if (scenario.reserve_kib != 0) return scenario.reserve_kib;
  const uint32_t least =
      plan.kv == KvEngine::kMemory ? 256 : std::max(2048u, 2 * plan.kv_buffer_kib);
  return static_cast<uint32_t>(rng.log_uniform(least, 4 * least));
}

// Sometimes so slow that no scrub is ever completed, because a node must also stop during a scrub.
uint32_t draw_scrub(Rng rng) {
  const bool slow = rng.chance(1, 4);
  const auto drawn = static_cast<uint32_t>(rng.log_uniform(1, 64));
  return slow ? drawn : Plan().scrub_kib;
}

// In some plans leaders stay where they were elected, as they do with older releases.
uint32_t draw_balance(Rng rng) {
  return rng.chance(1, 3) ? 0 : static_cast<uint32_t>(rng.log_uniform(50, 3000));
}

// Some plans have no effective limit; in the others an owner can have some of the buckets
// that come and go, but never all of them.
uint32_t draw_buckets_per_user(Rng rng, const Scenario& scenario, const Plan& plan) {
  if (scenario.buckets_per_user != 0) return scenario.buckets_per_user;
  const bool bounded = rng.chance(3, 5);
  const uint32_t churn = 4 / std::max(1u, plan.users);
  const auto more = static_cast<uint32_t>(rng.between(1, std::max(2u, churn) - 1));
  return bounded ? plan.own_buckets() + more : 0;
}

// Two of three plans have bodies in chunks, which are small enough that a body has several.
void draw_chunks(Rng rng, const Scenario& scenario, Plan& plan) {
  const bool any = !rng.chance(1, 3);
  const auto most = static_cast<uint32_t>(rng.log_uniform(256, 16384));
  const auto chunk = static_cast<uint32_t>(rng.log_uniform(1024, 16384));
  if (any) plan.inline_bytes = most;
  plan.chunk_bytes = chunk;
  if (scenario.inline_bytes != 0) plan.inline_bytes = scenario.inline_bytes;
  if (scenario.chunk_bytes != 0) plan.chunk_bytes = scenario.chunk_bytes;
}

void draw_engine(Rng rng, const Scenario& scenario, Plan& plan) {
  const uint64_t which = rng.below(8);
  plan.kv = scenario.kv.value_or(which < 4   ? KvEngine::kSegment
                                 : which < 6 ? KvEngine::kFile
                                             : KvEngine::kRocksDb);
  plan.segment_kib = static_cast<uint32_t>(rng.log_uniform(8, 512));
  if (plan.kv == KvEngine::kSegment) {
    plan.compression = static_cast<uint32_t>(rng.below(kCompressions));
  }
}

// Limits far below the product's, as simulated bodies are small. With fewer than three nodes, rot
// spares a log that has the only copy of bodies, so such plans copy them.
void draw_write_once(Rng rng, Plan& plan) {
  if (plan.kv != KvEngine::kSegment || rng.chance(2, 5)) return;
  if (plan.nodes < 3 && plan.has(FaultKind::kRot)) return;
  plan.compression = 0;
  plan.write_once_bytes = static_cast<uint32_t>(rng.log_uniform(512, 2048));
  plan.write_once_percent = rng.chance(3, 4) ? 0 : static_cast<uint32_t>(rng.log_uniform(1, 90));
}

// What a cluster's plan may have, given the rest of its world.
struct Allowed {
  bool workloads = true;  // beside the S3 clients
  bool drills = true;
  bool memory = true;  // a key-value store in memory, which cannot take large bodies
};

Plan draw_once(uint64_t seed, const Rng& root, Scenario asked, Allowed allowed) {
  Plan plan;
  plan.seed = seed;
  const bool has_history = choose_history(root.stream("has history"), asked);
  const bool has_oracle = choose_oracle(root.stream("has oracle"), asked);
  if (!has_oracle && allowed.workloads) choose_reactions(root.stream("has reactions"), asked);
  const Theme wanted = draw_theme(root.stream("theme"), asked);
  const Theme theme = wanted == Theme::kSpace && !allowed.memory ? Theme::kNone : wanted;
  const Workloads workloads =
      has_history || !allowed.workloads ? Workloads() : draw_workloads(seed, theme, asked);
  const Scenario scenario =
      with_focus(root.stream("aims"), with_theme(theme, with_workloads(workloads, theme, asked)));
  Rng rng = root.stream("plan");
  plan.nodes = draw_nodes(rng, scenario);
  plan.shards = draw_shards(root.stream("shards"), scenario);
  plan.clients = scenario.clients;
  plan.duration_ms = scenario.duration_ms;
  plan.users = scenario.users;
  // Small sizes make rare cases common: files end, caches overflow, windows fill.
  const auto size = [&](uint32_t fixed, uint64_t low, uint64_t high) {
    const auto drawn = static_cast<uint32_t>(rng.log_uniform(low, high));
    return fixed != 0 ? fixed : drawn;
  };
  plan.wal_segment_kib = size(scenario.wal_segment_kib, 8, 1024);
  plan.log_cache_kib = size(scenario.log_cache_kib, 4, 1024);
  plan.append_kib = size(scenario.append_kib, 1, 1024);
  plan.inflight_messages = size(scenario.inflight_messages, 1, 256);
  plan.wal_grow_kib = rng.chance(1, 2) ? static_cast<uint32_t>(rng.log_uniform(1, 64)) : 0;
  plan.early = rng.chance(1, 3) ? 1 : 0;
  draw_engine(root.stream("kv"), scenario, plan);
  plan.sync = draw_sync(root.stream("sync"), scenario);
  plan.kv_buffer_kib = size(scenario.kv_buffer_kib, 64, 1024);
  plan.kv_cache_kib = size(scenario.kv_cache_kib, 16, 4096);
  plan.kv_flush_kib = size(scenario.kv_flush_kib, 16, 1024);
  plan.odd_keys = rng.chance(1, 2) ? 1 : 0;
  plan.client_skew_s = static_cast<uint32_t>(rng.chance(1, 2) ? rng.between(1, 300) : 0);
  plan.comeback = rng.chance(1, 2) ? 1 : 0;
  plan.budget = scenario.budget;
  plan.schedules = scenario.schedules;
  plan.tight = root.stream("tight").chance(1, 3) ? 1 : 0;
  plan.reactors = scenario.reactors != 0
                      ? scenario.reactors
                      : static_cast<uint32_t>(root.stream("reactors").between(1, 4));
  plan.slow_clients = root.stream("slow clients").chance(1, 3) ? 1 : 0;
  const auto points = static_cast<uint32_t>(rng.chance(1, 4) ? 0 : rng.between(5, 60));
  plan.buggify = scenario.buggify != Scenario::kDrawn ? scenario.buggify
                 : scenario.fault_every_ms == 0       ? 0
                                                      : points;
  plan.reserve_kib = draw_reserve(root.stream("reserve"), scenario, plan);
  plan.wal_queue_kib = draw_wal_queue(root.stream("wal queue"), scenario);
  if (!workloads.need_buckets())
    plan.buckets_per_user = draw_buckets_per_user(root.stream("buckets per user"), scenario, plan);
  draw_chunks(root.stream("chunks"), scenario, plan);
  plan.wal_spares = static_cast<uint32_t>(root.stream("spares").below(4));
  plan.core = draw_core(root.stream("core"), plan);
  draw_ops(root.stream("ops"), scenario, plan);
  draw_faults(root.stream("faults"), scenario, plan);
  draw_theme_faults(root.stream("theme faults"), theme, plan);
  plan.audit_ms = static_cast<uint32_t>(root.stream("audit").log_uniform(300, 5000));
  plan.balance_ms = draw_balance(root.stream("balance"));
  draw_new_disk(root.stream("new disk"), scenario, plan);
  draw_divergence(root.stream("diverge"), scenario, plan);
  draw_survivor(root.stream("survivor"), scenario, plan);
  draw_damage_all(root.stream("damage all"), scenario, plan);
  if (wants(scenario, "rot") && scenario.fault_every_ms != 0)
    plan.damaged_log = static_cast<uint32_t>(root.stream("damaged log").below(4));
  draw_stops(root.stream("stops"), scenario, plan);
  plan.scrub_kib = draw_scrub(root.stream("scrub"));
  draw_upgrades(root.stream("upgrades"), scenario, plan);
  draw_names(root.stream("names"), scenario, plan);
  draw_write_once(root.stream("write once"), plan);
  // Less often with old nodes, which then cannot be of the first release.
  plan.encrypted = root.stream("encrypted").chance(1, plan.old_nodes == 0 ? 3 : 6) ? 1 : 0;
  plan.listed_milliseconds = root.stream("milliseconds").chance(1, 2) ? 1 : 0;
  draw_aims(root.stream("aims"), asked, plan);
  add_workloads(root.stream("intensity"), workloads, scenario, plan);
  draw_holds(root.stream("holds"), workloads, scenario, plan);
  plan.peer_tls = root.stream("peer tls").chance(1, 16) ? 1 : 0;
  draw_membership(root.stream("membership"), scenario, plan);
  draw_capacity(root.stream("capacity"), scenario, plan);
  if (has_oracle) draw_oracle(root.stream("oracle"), scenario, plan);
  draw_uneven(root.stream("uneven"), scenario, plan);
  draw_delays(root.stream("delays"), scenario, plan);
  draw_aim_at_acknowledgements(root.stream("acknowledgements"), scenario, plan);
  draw_secret_change(root.stream("secret change"), scenario, plan);
  draw_rounds(root.stream("rounds"), plan);
  if (allowed.drills) draw_drill(root.stream("drill"), scenario, plan);
  draw_final_repair(root.stream("final repair"), scenario, plan);
  const bool loses_disks = has_history || plan.survivor != 0 || plan.has(FaultKind::kNewDisk) ||
                           plan.has(FaultKind::kReplace);
  if (loses_disks && plan.old_nodes == 0)
    plan.older_levels = root.stream("older levels").below(100) < scenario.older_levels ? 1 : 0;
  if (has_history) draw_history(root.stream("history"), scenario, plan);
  draw_theme_prelude(root.stream("theme prelude"), theme, plan);
  return plan;
}

// The budget confines the loss of files to one node, which is needless where the oracle can judge.
Plan draw_cluster(uint64_t seed, const Rng& root, Scenario asked, Allowed allowed) {
  Plan plan = draw_once(seed, root, asked, allowed);
  if (plan.oracle != 0 || asked.oracle != Scenario::kDrawn || !wants(asked, "lose_node") ||
      !loses_files(plan) || !oracle_sees_all(plan)) {
    return plan;
  }
  asked.oracle = 100;
  return draw_once(seed, root, asked, allowed);
}

}  // namespace

Plan generate(uint64_t seed, const Scenario& given) {
  const Rng root(seed);
  const bool is_default_mix = given == Scenario();
  Scenario asked = given;
  const bool has_hosts = choose_hosts(root.stream("has hosts"), is_default_mix, asked);
  const SiteChoice sites = choose_sites(root.stream("has sites"), is_default_mix, asked);
  Plan plan = draw_cluster(seed, root, asked,
                           {.workloads = !sites.only_site_clients && given.ops != 0,
                            .drills = !sites.any() && !has_hosts,
                            .memory = !sites.any()});
  if (has_hosts) draw_hosts(root.stream("hosts"), asked, plan);
  if (sites.standby) {
    const Rng own = root.stream("standby");
    const Scenario scenario = scenario_of_standby(own.stream("scenario"), asked, plan);
    plan.standby = {draw_cluster(seed, own, scenario, {.workloads = false, .drills = false})};
  }
  if (sites.any()) draw_sites(root.stream("sites"), sites, asked, plan);
  draw_packs(root.stream("packs"), given, plan, plan);
  if (sites.standby) draw_packs(root.stream("packs of the standby"), given, plan.standby[0], plan);
  return plan;
}

}  // namespace drumlin::sim
