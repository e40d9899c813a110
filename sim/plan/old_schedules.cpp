#include "sim/plan/old_schedules.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <string>

#include "base/rng.h"
#include "base/text/text.h"
#include "sim/plan/draw_faults.h"
#include "sim/plan/draw_hosts.h"
#include "sim/plan/site_steps.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kOldMaxNodes = 6;
constexpr uint32_t kOldTaskMs = 500;  // about what a task of the operator took
constexpr uint32_t kOldPutEveryMs = 500;

// One line: its name, its plain numbers, and the other words, with their values or 1.
struct OldCommand {
  explicit OldCommand(std::string_view line) {
    for (const std::string_view word : split(line, ' ')) {
      const size_t equals = std::min(word.find('='), word.size());
      const std::string_view value = equals < word.size() ? word.substr(equals + 1) : "1";
      if (name.empty()) {
        name = word;
      } else if (const auto number = parse_unsigned(word)) {
        numbers.push_back(static_cast<uint32_t>(*number));
      } else if (!word.empty()) {
        named.emplace(word.substr(0, equals), parse_unsigned(value).value_or(UINT32_MAX));
      }
    }
  }
  bool is(std::string_view wanted, size_t count) const {
    return name == wanted && numbers.size() == count;
  }
  uint32_t take(std::string_view key, uint32_t otherwise) {
    const auto found = named.extract(key);
    return found.empty() ? otherwise : static_cast<uint32_t>(found.mapped());
  }

  std::string_view name;
  std::vector<uint32_t> numbers;
  std::map<std::string_view, uint64_t> named;
};

class OldSchedule {
 public:
  // Each returns whether the line was understood.
  bool begin(OldCommand first) {
    const bool has_hosts = first.is("hosts", 3);
    if (!has_hosts && !first.is("sites", 3)) return false;
    plan_.nodes = first.numbers[0];
    plan_.shards = first.numbers[has_hosts ? 1 : 2];
    plan_.seed = first.take("seed", 1);
    plan_.reactors = first.take("reactors", 1);
    plan_.buggify = first.take("buggify", 0);
    plan_.kv = KvEngine::kSegment;
    plan_.chunk_bytes = 2048;
    plan_.inline_bytes = first.take("inline", has_hosts ? 1024 : 2048);
    plan_.clients = 1;
    plan_.duration_ms = UINT32_MAX;  // until finish() knows it
    if (has_hosts) {
      layout_ = std::to_string(first.numbers[2]);
      plan_.dead_after_ms = 2000;
    } else {
      add_standby(first);
    }
    const bool has_nodes = plan_.nodes >= 1 && plan_.nodes <= kOldMaxNodes && first.numbers[1] >= 1;
    return first.named.empty() && has_nodes && (!has_hosts || layout_.size() == kOldMaxNodes);
  }

  bool add(const std::string& line) {
    const OldCommand command(line);
    if (command.is("run", 1)) now_ms_ += command.numbers[0];
    if (!layout_.empty()) return command.is("run", 1) || add_for_hosts(command);
    if (command.is("await", 1)) now_ms_ += kOldTaskMs;
    if (command.is("hold", 2) && command.named.size() == 1) return add_hold(command);
    if (command.is("grow", 1) || command.is("code", 1) || command.is("drain", 2)) {
      const uint32_t site = command.numbers[0];
      reshape(command.name, site == 0 ? plan_ : plan_.standby[0], command.numbers.back());
      return site <= 1;
    }
    const bool stops = command.is("stop", 3);
    plan_.steps.push_back(
        stops ? fmt::format("stop {} {} 0", command.numbers[0], command.numbers[1]) : line);
    return SiteStep::parse(plan_.steps.back()).has_value();
  }

  Plan finish() {
    plan_.duration_ms = now_ms_ + (layout_.empty() ? 60'000 : 1000);
    for (Fault& fault : plan_.faults)
      fault.at_ms = std::min(fault.at_ms, plan_.duration_ms);
    plan_.core = (1U << plan_.nodes) - 1;
    for (uint32_t node = 1; node <= plan_.nodes && !layout_.empty(); ++node)
      plan_.setups.push_back({.node = node, .host = host_of(node)});
    for (uint32_t i = 0; i <= now_ms_ / kOldPutEveryMs && !layout_.empty(); ++i) {
      const auto bytes = static_cast<uint32_t>(Rng(i).log_uniform(200, 8000));
      plan_.ops.push_back({0, kOldPutEveryMs, 1, OpKind::kPut, 0, i % kKeysPerBucket, bytes});
    }
    return std::move(plan_);
  }

 private:
  uint32_t host_of(uint32_t node) const {
    return static_cast<uint32_t>(layout_.at(node - 1) - '0');
  }

  void add_standby(OldCommand& first) {
    Plan& standby = plan_.standby.emplace_back();
    standby.nodes = first.numbers[1];
    standby.kv = first.take("rocksdb", 0) != 0 ? KvEngine::kRocksDb : KvEngine::kSegment;
    standby.inline_bytes = 2 * plan_.inline_bytes;
    standby.chunk_bytes = 2 * plan_.chunk_bytes;
    plan_.cut_ms = first.take("cut", 1000);
    plan_.link_ms = first.take("link", 1);
    plan_.feed_bytes = first.take("feed", 0);
    plan_.max_lag_ms = first.take("max_lag", 0);
    plan_.copy_bytes_per_s = first.take("budget", 0);
    plan_.encrypted = first.take("encrypted", 0);
    plan_.remotes = first.take("remotes", 0);
    plan_.gaps = first.take("gaps", 0);
  }

  bool add_hold(const OldCommand& command) {
    const std::string_view part = command.named.begin()->first;
    const uint32_t percent = part == "site/" ? 50 : part.ends_with('/') ? 15 : 100;
    plan_.holds = {{std::string(part), percent, static_cast<uint32_t>(plan_.seed),
                    command.numbers[0], command.numbers[1]}};
    return true;
  }

  // Any number names one of the nodes that were started so far.
  static uint32_t node_in(const Plan& cluster, uint32_t number) {
    return 1 + ((std::max(number, 1U) - 1) % cluster.nodes);
  }

  void reshape(std::string_view name, Plan& cluster, uint32_t node) const {
    if (name == "code") insert(cluster, {now_ms_, FaultKind::kCoding, 1, 4, 1});
    if (name == "drain") insert(cluster, {now_ms_, FaultKind::kDrain, node_in(cluster, node)});
    if (name != "grow" || cluster.nodes >= kOldMaxNodes) return;
    ++cluster.joiners;
    insert(cluster, {now_ms_, FaultKind::kJoin, ++cluster.nodes});
  }

  bool add_for_hosts(const OldCommand& command) {
    const std::vector<uint32_t>& numbers = command.numbers;
    if (command.is("grow", 0) || command.is("code", 0) || command.is("drain", 1)) {
      reshape(command.name, plan_, numbers.empty() ? 0 : numbers[0]);
    } else if (command.is("move", 3)) {
      insert(plan_, {now_ms_, FaultKind::kMoveReplica, node_in(plan_, numbers[1]),
                     node_in(plan_, numbers[2]), numbers[0]});
    } else if (command.is("kill", 2)) {
      strike_together(plan_, FaultKind::kCrash, 1U << (node_in(plan_, numbers[0]) - 1), now_ms_,
                      numbers[1]);
    } else {
      return numbers.size() == 2 && strike_host(command.name, numbers[0], numbers[1]);
    }
    return true;
  }

  bool strike_host(std::string_view name, uint32_t host, uint32_t length_ms) {
    const auto* const kind = std::ranges::find_if(kHostFaults, [name](FaultKind each) {
      return word_of(each) == (name == "isolate" ? "partition" : name);
    });
    uint32_t nodes = 0;
    for (uint32_t node = 1; node <= plan_.nodes; ++node)
      nodes |= host_of(node) == host ? 1U << (node - 1) : 0;
    if (kind != kHostFaults.end()) strike_together(plan_, *kind, nodes, now_ms_, length_ms);
    return kind != kHostFaults.end();
  }

  Plan plan_;
  std::string layout_;  // a digit for each node; empty: the schedule is of two sites
  uint32_t now_ms_ = 0;
};

}  // namespace

Result<Plan> convert_old_schedule(const Plan& old) {
  OldSchedule schedule;
  for (const std::string& line : old.schedule) {
    const bool is_first = &line == &old.schedule.front();
    if (!(is_first ? schedule.begin(OldCommand(line)) : schedule.add(line)))
      return Status(Code::kInvalidArgument, fmt::format("\"sites {}\" is not understood", line));
  }
  if (!old.ops.empty() || !old.faults.empty()) {
    return Status(
        Code::kInvalidArgument,
        "a plan with \"sites\" lines has no others: use \"standby\" and \"step\" instead");
  }
  return schedule.finish();
}

std::vector<Plan> plans_of_old_counts(const Plan& plan) {
  std::vector<Plan> out;
  Rng rng = Rng(plan.seed).stream("old schedules");
  for (const auto& [count, option] : {std::pair(plan.site_schedules, &Scenario::standbys),
                                      {plan.remote_schedules, &Scenario::remotes},
                                      {plan.host_schedules, &Scenario::hosts}}) {
    Scenario scenario;
    scenario.ops = scenario.schedules = 0;
    scenario.*option = 100;
    for (uint32_t i = 0; i < count; ++i)
      out.push_back(generate(rng.next(), scenario));
  }
  return out;
}

}  // namespace drumlin::sim
