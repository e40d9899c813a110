#include "sim/cli/plan_edits.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <numeric>
#include <set>
#include <string_view>
#include <utility>

#include "sim/plan/draw_capacity.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/draw_membership.h"
#include "sim/plan/draw_oracle.h"
#include "sim/plan/draw_uneven.h"

namespace drumlin::sim {
namespace {

uint32_t all_nodes(const Plan& plan) {
  return (1u << plan.nodes) - 1;
}

bool holds(uint32_t set, uint64_t node) {
  return ((set >> (node - 1)) & 1) != 0;
}

std::set<uint32_t> struck_by(const Plan& plan, std::initializer_list<FaultKind> kinds) {
  std::set<uint32_t> out;
  for (const Fault& fault : plan.faults) {
    if (std::find(kinds.begin(), kinds.end(), fault.kind) != kinds.end()) out.insert(fault.a);
  }
  return out;
}

bool may_diverge(const Plan& plan, const placement::ShardTable& table, uint32_t at_the_end) {
  const std::set<uint32_t> lossy = struck_by(
      plan, {FaultKind::kRot, FaultKind::kRollback, FaultKind::kReplace, FaultKind::kNewDisk});
  std::set<std::pair<uint32_t, int64_t>> replicas;
  for (const Fault& fault : plan.faults) {
    if (fault.kind != FaultKind::kDiverge) continue;
    replicas.emplace(fault.a, fault.b);
    const std::vector<NodeId>& voters = table.replicas.at(static_cast<size_t>(fault.b));
    if (count_in(at_the_end, voters) < 3) return false;
    for (const NodeId voter : voters) {
      const auto node = static_cast<uint32_t>(voter.value());
      if (node != fault.a && lossy.contains(node)) return false;
    }
  }
  return replicas.size() <= 1;
}

// -- Operations with absolute due times, so that editing some does not delay others.

std::vector<uint64_t> due_times(const Plan& plan) {
  std::vector<uint64_t> last(plan.clients);
  std::vector<uint64_t> out;
  for (const Op& op : plan.ops)
    out.push_back(last[op.client] += op.think_ms);
  return out;
}

void set_due_times(Plan& plan, const std::vector<uint64_t>& due) {
  std::vector<size_t> order(plan.ops.size());
  std::iota(order.begin(), order.end(), size_t{0});
  std::stable_sort(order.begin(), order.end(), [&](size_t a, size_t b) { return due[a] < due[b]; });
  std::vector<uint64_t> last(plan.clients);
  std::vector<Op> ops;
  for (const size_t i : order) {
    Op op = plan.ops[i];
    op.think_ms = static_cast<uint32_t>(due[i] - std::exchange(last[op.client], due[i]));
    ops.push_back(op);
  }
  plan.ops = std::move(ops);
}

// `gone(i)`: whether the i-th operation is removed.
template <typename F>
void remove_ops(Plan& plan, const F& gone) {
  const std::vector<uint64_t> due = due_times(plan);
  std::vector<Op> ops;
  std::vector<uint64_t> kept_due;
  for (size_t i = 0; i < plan.ops.size(); ++i) {
    if (gone(i)) continue;
    ops.push_back(plan.ops[i]);
    kept_due.push_back(due[i]);
  }
  plan.ops = std::move(ops);
  set_due_times(plan, kept_due);
}

// Distributes the operations of all clients among the first `count` of those that have any.
void use_clients(Plan& plan, uint32_t count) {
  const std::vector<uint64_t> due = due_times(plan);
  std::vector<uint32_t> number(plan.clients, UINT32_MAX);
  uint32_t used = 0;
  for (Op& op : plan.ops) {
    if (number[op.client] == UINT32_MAX) number[op.client] = used++;
    op.client = number[op.client] % count;
  }
  set_due_times(plan, due);
  plan.clients = std::max(1u, std::min(used, count));
}

uint64_t last_due(const Plan& plan) {
  const std::vector<uint64_t> due = due_times(plan);
  uint64_t last = due.empty() ? 0 : *std::max_element(due.begin(), due.end());
  for (const Fault& fault : plan.faults)
    last = std::max<uint64_t>(last, fault.at_ms);
  for (const Plan& standby : plan.standby)
    last = std::max(last, last_due(standby));
  return last;
}

// Removes everything due after `ms`. The run stays the same until then, event for event, so this
// works even for failures that any other edit hides.
void end_at(Plan& plan, uint64_t ms) {
  const std::vector<uint64_t> due = due_times(plan);
  remove_ops(plan, [&](size_t i) { return due[i] > ms; });
  std::erase_if(plan.faults, [&](const Fault& fault) { return fault.at_ms > ms; });
  for (Plan& standby : plan.standby)
    end_at(standby, ms);
}

// Compresses the plan's times.
void hurry(Plan& plan, uint32_t times) {
  std::vector<uint64_t> due = due_times(plan);
  for (uint64_t& ms : due)
    ms /= times;
  set_due_times(plan, due);
  for (Fault& fault : plan.faults)
    fault.at_ms /= times;
}

// -- Nodes, shards and buckets

bool strikes_set(FaultKind kind) {
  return kind == FaultKind::kPartition || kind == FaultKind::kOneWay ||
         kind == FaultKind::kReaddress;
}

bool strikes_network(FaultKind kind) {
  return kind == FaultKind::kHeal || kind == FaultKind::kLatency || kind == FaultKind::kReset ||
         kind == FaultKind::kCorrupt || kind == FaultKind::kPartialIo;
}

bool strikes_pair(FaultKind kind) {
  return kind == FaultKind::kCut || kind == FaultKind::kHalfOpen ||
         kind == FaultKind::kMoveReplica || kind == FaultKind::kDisplace ||
         kind == FaultKind::kSlowLink;
}

// Removes a node and its faults, renumbers the later nodes, and reassigns its operations.
void remove_node(Plan& plan, uint32_t node) {
  if (plan.nodes < 2 || node > plan.nodes) return;
  const auto moved = [&](uint32_t n) { return n > node ? n - 1 : n; };
  const auto moved_set = [&](uint32_t set) {
    const uint32_t low = (1u << (node - 1)) - 1;
    return (set & low) | ((set >> 1) & ~low);
  };
  std::vector<Fault> faults;
  for (Fault fault : plan.faults) {
    if (strikes_set(fault.kind)) {
      fault.a = moved_set(fault.a);
      const bool all = fault.a == (1u << (plan.nodes - 1)) - 1;
      if (fault.a == 0 || (all && fault.kind != FaultKind::kReaddress)) continue;
    } else if (!strikes_network(fault.kind)) {
      if (fault.a == node || (strikes_pair(fault.kind) && fault.b == node)) continue;
      fault.a = moved(fault.a);
      if (strikes_pair(fault.kind)) fault.b = moved(static_cast<uint32_t>(fault.b));
    }
    faults.push_back(fault);
  }
  plan.faults = std::move(faults);
  for (Op& op : plan.ops)
    op.node = op.node == node ? 1 + op.node % (plan.nodes - 1) : moved(op.node);
  const bool everybody = plan.core == all_nodes(plan);
  plan.core = moved_set(plan.core);
  plan.old_nodes = moved_set(plan.old_nodes);
  plan.survivor = plan.survivor == node ? 0 : moved(plan.survivor);
  plan.full_node = plan.full_node == node ? 0 : moved(plan.full_node);
  std::erase_if(plan.setups, [node](const NodeSetup& setup) { return setup.node == node; });
  for (NodeSetup& setup : plan.setups)
    setup.node = moved(setup.node);
  if (node > plan.founders() || plan.founders() == 1) --plan.joiners;
  --plan.nodes;
  std::erase_if(plan.faults, [&](const Fault& fault) {
    return fault.kind == FaultKind::kJoin && fault.a <= plan.founders();
  });
  if (everybody) plan.core = all_nodes(plan);
}

void use_nodes(Plan& plan, uint32_t count) {
  while (plan.nodes > count)
    remove_node(plan, plan.nodes);
}

void use_shards(Plan& plan, uint32_t count) {
  plan.shards = std::min(plan.shards, count);
  for (Fault& fault : plan.faults) {
    if (fault.kind == FaultKind::kDiverge) fault.b %= plan.shards;
    if (fault.kind == FaultKind::kMoveReplica) fault.c %= plan.shards;
  }
  for (Aim& aim : plan.aims)
    aim.shard %= plan.shards;
  for (Plan& standby : plan.standby) {
    standby.shards = plan.shards;
    use_shards(standby, plan.shards);
    standby.shards = Plan().shards;  // as decode() leaves it
  }
}

void use_buckets(Plan& plan, uint32_t count) {
  if (plan.buckets <= count) return;
  for (Op& op : plan.ops)
    op.bucket = op.bucket < plan.buckets ? op.bucket % count : op.bucket - plan.buckets + count;
  plan.buckets = count;
}

void use_users(Plan& plan, uint32_t count) {
  plan.users = std::min(plan.users, count);
  const auto impossible = [&](size_t i) {
    const OpKind kind = plan.ops[i].kind;
    return (kind == OpKind::kIntrude && plan.users < 2) ||
           (kind > OpKind::kIntrude && plan.users < 1);
  };
  remove_ops(plan, impossible);
}

// -- Settings

void remove_faults(Plan& plan) {
  plan.faults.clear();
  plan.aims.clear();
  plan.holds.clear();
  for (Plan& standby : plan.standby)
    remove_faults(standby);
}

bool is_name_fault(const Fault& fault) {
  return fault.kind == FaultKind::kNameLost || fault.kind == FaultKind::kNameSlow ||
         fault.kind == FaultKind::kMove;
}

std::vector<std::string_view> lines_of(std::string_view text) {
  std::vector<std::string_view> out;
  while (!text.empty()) {
    const size_t end = std::min(text.find('\n'), text.size() - 1) + 1;
    out.push_back(text.substr(0, end));
    text.remove_prefix(end);
  }
  return out;
}

std::string_view name_of(std::string_view line) {
  return line.substr(0, line.find(' '));
}

// Edited as numbers, or part of the budget, or the seed.
bool is_plain_setting(std::string_view name) {
  constexpr std::array<std::string_view, 21> kOthers = {
      "drumlin-plan", "seed",        "op",      "fault",   "aim",  "hold",     "nodes",
      "shards",       "clients",     "buckets", "users",   "core", "comeback", "survivor",
      "budget",       "duration_ms", "history", "standby", "step", "at",       "without"};
  return std::find(kOthers.begin(), kOthers.end(), name) == kOthers.end();
}

// Deletes the lines of these settings from the text, so that new settings need no code here.
void set_defaults(Plan& plan, const std::set<std::string, std::less<>>& names) {
  std::string text;
  const std::string old = plan.encode();
  for (const std::string_view line : lines_of(old)) {
    if (!names.contains(name_of(line))) text += line;
  }
  auto decoded = Plan::decode(text);
  if (decoded.ok()) plan = std::move(*decoded);
}

std::set<std::string, std::less<>> unusual_settings(const Plan& plan) {
  std::set<std::string, std::less<>> out;
  const std::string text = short_text(plan);
  for (const std::string_view line : lines_of(text)) {
    if (is_plain_setting(name_of(line))) out.emplace(name_of(line));
  }
  return out;
}

void use_addresses(Plan& plan) {
  std::erase_if(plan.faults, is_name_fault);
  plan.names = 0;
}

void simplify_settings(Plan& plan) {
  use_addresses(plan);
  use_users(plan, 0);
  set_defaults(plan, unusual_settings(plan));
}

bool has_body(const Op& op) {
  return op.kind == OpKind::kPut || op.kind == OpKind::kPutAbsent || op.kind == OpKind::kPutMatch ||
         op.kind == OpKind::kUpload || op.kind == OpKind::kBeginUpload;
}

// An earlier edit may have shortened the list.
template <typename T>
void erase_range(std::vector<T>& list, size_t begin, size_t end) {
  const auto at = [&](size_t i) {
    return list.begin() + static_cast<std::ptrdiff_t>(std::min(i, list.size()));
  };
  list.erase(at(begin), at(end));
}

void add_shapes(const Plan& plan, std::vector<Edit>& out) {
  for (uint32_t n = plan.nodes; n >= 1; --n)
    out.emplace_back([n](Plan& p) { remove_node(p, n); });
  for (const uint32_t shards : {1u, 2u, plan.shards / 2, plan.shards - 1}) {
    if (shards >= 1) out.emplace_back([shards](Plan& p) { use_shards(p, shards); });
  }
  for (const uint32_t clients : {1u, 2u, plan.clients / 2, plan.clients}) {
    if (clients >= 1) out.emplace_back([clients](Plan& p) { use_clients(p, clients); });
  }
  out.emplace_back([](Plan& p) { use_buckets(p, 1); });
  out.emplace_back([](Plan& p) { use_users(p, 0); });
  out.emplace_back([](Plan& p) { use_users(p, 1); });
}

void add_settings(const Plan& plan, std::vector<Edit>& out) {
  out.emplace_back(simplify_settings);
  out.emplace_back(use_addresses);
  out.emplace_back([](Plan& p) { p.buggify /= 2; });
  for (const std::string& name : unusual_settings(plan))
    out.emplace_back([name](Plan& p) { set_defaults(p, {name}); });
  out.emplace_back([](Plan& p) { p.core = all_nodes(p); });
  out.emplace_back([](Plan& p) { p.core = 0; });
  out.emplace_back([](Plan& p) { p.survivor = 0; });
}

// A lower percentage keeps a subset of the sites, and each site draws its times by itself.
void add_holds(const Plan& plan, std::vector<Edit>& out) {
  for (size_t i = plan.holds.size(); i-- > 0;) {
    const auto edit = [&](void (*change)(HoldRule&)) {
      out.emplace_back([=](Plan& p) {
        if (i < p.holds.size()) change(p.holds[i]);
        std::erase_if(p.holds, [](const HoldRule& hold) { return hold.percent == 0; });
      });
    };
    edit([](HoldRule& hold) { hold.percent = 0; });
    edit([](HoldRule& hold) { hold.percent /= 2; });
  }
}

void add_times_and_sizes(std::vector<Edit>& out) {
  for (const uint32_t times : {10u, 2u})
    out.emplace_back([times](Plan& p) { hurry(p, times); });
  for (const uint32_t times : {100u, 4u}) {
    out.emplace_back([times](Plan& p) {
      for (Op& op : p.ops)
        op.number = has_body(op) ? (op.number + times - 1) / times : op.number;
    });
  }
  out.emplace_back([](Plan& p) {
    for (Op& op : p.ops)
      op.encoding = Encoding::kSigned;
  });
  out.emplace_back([](Plan& p) {
    p.duration_ms = std::min(p.duration_ms, static_cast<uint32_t>(last_due(p)) + 1000);
  });
}

// Its nodes, settings and faults are edited as those of the first cluster.
void add_standby(const Plan& plan, size_t parts, std::vector<Edit>& out) {
  if (plan.standby.empty()) return;
  out.emplace_back([](Plan& p) { p.standby.clear(); });
  for (Edit& edit : edits(plan.standby[0], parts)) {
    out.emplace_back([own = std::move(edit)](Plan& p) {
      if (p.standby.empty()) return;
      // Edits read the text of a plan, which must be valid by itself.
      Plan whole = standby_of(p);
      own(whole);
      Plan changed = p;
      changed.standby = {std::move(whole)};
      if (auto decoded = Plan::decode(changed.encode()); decoded.ok()) p = std::move(*decoded);
    });
  }
}

}  // namespace

std::string short_text(const Plan& plan) {
  const std::string usual = Plan().encode();
  const std::vector<std::string_view> defaults = lines_of(usual);
  const std::string text = plan.encode();
  std::string out;
  for (const std::string_view line : lines_of(text)) {
    const bool needed = out.empty() || name_of(line) == "seed";
    const bool comment = line.starts_with('#');
    const bool usual_line = std::find(defaults.begin(), defaults.end(), line) != defaults.end();
    if (needed || !(comment || usual_line)) out += line;
  }
  return out;
}

uint64_t weight(const Plan& plan) {
  uint64_t more = 0;
  for (const HoldRule& hold : plan.holds)
    more += hold.percent;
  for (const Plan& standby : plan.standby)
    more += uint64_t{20} * standby.nodes;
  return short_text(plan).size() + more +
         uint64_t{20} * (plan.nodes + plan.shards + plan.clients + plan.buckets + plan.users);
}

bool within_budget(const Plan& plan) {
  if (!plan.standby.empty() && !within_budget(standby_of(plan))) return false;
  if (plan.oracle != 0) return oracle_sees_all(plan);
  const placement::ShardTable table = table_of(plan);
  const uint32_t all = all_nodes(plan);
  const auto led = [&](const std::vector<NodeId>& voters) {
    return count_in(plan.core, voters) * 2 > voters.size();
  };
  if (plan.core != 0 && !std::all_of(table.replicas.begin(), table.replicas.end(), led)) {
    return false;
  }
  if (plan.budget == 0) return true;
  if (plan.changes_members() && !membership_within_budget(plan)) return false;
  if (!capacity_within_budget(plan) || !uneven_within_budget(plan)) return false;
  const std::set<uint32_t> rotten = struck_by(plan, {FaultKind::kRot});
  const std::set<uint32_t> swapped = struck_by(plan, {FaultKind::kRollback, FaultKind::kReplace});
  const std::set<uint32_t> replaced = struck_by(plan, {FaultKind::kNewDisk});
  std::set<uint32_t> lossy = rotten;
  lossy.insert(swapped.begin(), swapped.end());
  const bool full_core = plan.core == all;
  const bool all_at_the_end = plan.comeback != 0 || full_core;
  if (!may_diverge(plan, table, all_at_the_end ? all : plan.core)) return false;
  if (plan.survivor != 0 && (plan.nodes < 2 || !all_at_the_end || !lossy.empty())) return false;
  if (!replaced.empty()) {
    return replaced.size() == 1 && lossy.empty() && full_core && plan.nodes >= 2 && plan.early == 0;
  }
  if (lossy.empty()) return true;
  if (lossy.size() > 1 || plan.core == 0) return false;
  if (!holds(plan.core, *lossy.begin()))
    return plan.comeback == 0 && plan.early * swapped.size() == 0;
  return swapped.empty() && full_core && plan.nodes >= 3;
}

std::vector<Edit> cuts(const Plan& plan) {
  std::vector<Edit> out;
  const uint64_t last = last_due(plan);
  for (const uint64_t eighths : {1u, 2u, 4u, 6u, 7u})
    out.emplace_back([=](Plan& p) { end_at(p, last * eighths / 8); });
  return out;
}

std::vector<Edit> leaps(const Plan& plan) {
  std::vector<Edit> out;
  for (const bool simple : {true, false}) {
    for (const bool faults : {false, true}) {
      for (const uint32_t nodes : {1u, 2u, 3u}) {
        if (nodes > plan.nodes) continue;
        out.emplace_back([=](Plan& p) {
          if (simple) simplify_settings(p);
          if (!faults) remove_faults(p);
          use_nodes(p, nodes);
          use_shards(p, 1);
        });
      }
    }
  }
  return out;
}

void leap_at_random(Plan& plan, Rng rng) {
  plan.seed += rng.below(1000);
  if (rng.chance(2, 3)) simplify_settings(plan);
  if (!rng.chance(1, 4)) use_nodes(plan, rng.chance(1, 4) ? 2 : 3);
  if (!rng.chance(1, 4)) use_shards(plan, rng.chance(1, 4) ? 2 : 1);
  hurry(plan, static_cast<uint32_t>(rng.between(1, 4)));
  // From all to an eighth of the operations, and from all to a quarter of the faults.
  const uint64_t ops = uint64_t{1} << rng.below(4);
  const uint64_t faults = uint64_t{1} << rng.below(3);
  remove_ops(plan, [&](size_t) { return !rng.chance(1, ops); });
  std::erase_if(plan.faults, [&](const Fault&) { return !rng.chance(1, faults); });
  std::erase_if(plan.aims, [&](const Aim&) { return !rng.chance(1, faults); });
  std::erase_if(plan.holds, [&](const HoldRule&) { return !rng.chance(1, faults); });
}

std::vector<Edit> edits(const Plan& plan, size_t parts) {
  std::vector<Edit> out;
  // From the end, so that the positions of the others remain.
  const auto divide = [&](size_t size, const auto& remove) {
    const size_t chunk = std::max<size_t>(1, (size + parts - 1) / parts);
    for (size_t end = size; end > 0; end -= std::min(end, chunk))
      out.emplace_back([=](Plan& p) { remove(p, end - std::min(end, chunk), end); });
  };
  divide(plan.history.size(),
         [](Plan& p, size_t begin, size_t end) { erase_range(p.history, begin, end); });
  divide(plan.script.size(),
         [](Plan& p, size_t begin, size_t end) { erase_range(p.script, begin, end); });
  divide(plan.steps.size(),
         [](Plan& p, size_t begin, size_t end) { erase_range(p.steps, begin, end); });
  divide(plan.ops.size(), [](Plan& p, size_t begin, size_t end) {
    remove_ops(p, [&](size_t i) { return i >= begin && i < end; });
  });
  out.emplace_back(remove_faults);
  for (size_t i = plan.aims.size(); i-- > 0;) {
    out.emplace_back([i](Plan& p) {
      if (i < p.aims.size()) p.aims.erase(p.aims.begin() + static_cast<std::ptrdiff_t>(i));
    });
  }
  divide(plan.faults.size(),
         [](Plan& p, size_t begin, size_t end) { erase_range(p.faults, begin, end); });
  add_standby(plan, parts, out);
  add_holds(plan, out);
  add_shapes(plan, out);
  add_settings(plan, out);
  add_times_and_sizes(out);
  for (uint32_t client = 0; client < plan.clients && plan.clients > 1; ++client) {
    out.emplace_back(
        [client](Plan& p) { remove_ops(p, [&](size_t i) { return p.ops[i].client == client; }); });
  }
  return out;
}

}  // namespace drumlin::sim
