#include "sim/faults/environment.h"

#include <algorithm>

#include "sim/faults/body_damage.h"
#include "sim/faults/delays.h"

namespace drumlin::sim {
namespace {

std::chrono::milliseconds ms(int64_t n) {
  return std::chrono::milliseconds(n);
}

constexpr size_t kRead = 0;
constexpr size_t kWrite = 1;
constexpr size_t kSync = 2;
constexpr size_t kOpen = 3;
// Header of the newest file, without which it cannot be read.
constexpr uint64_t kLogHeaderBytes = 64;
// Together with a client's 5 minutes still below the 15 that S3 allows.
constexpr Duration kResidualClock = 8min;

bool is_client(const Host& host) {
  return host.tag >= 1000;
}

void apply_wind(const Fault& wind, uint32_t site, const Host& from, const Host& to,
                LinkModel& model) {
  switch (wind.kind) {
    case FaultKind::kLatency:
      model.latency_min += ms(wind.a);
      model.latency_max += ms(wind.a);
      break;
    case FaultKind::kSlowLink:
      if (slows(wind, site, from, to))
        model.slowed_by = std::max<Duration>(model.slowed_by, ms(wind.d));
      break;
    case FaultKind::kReset:
      model.reset_per_million = std::max(model.reset_per_million, wind.a);
      break;
    case FaultKind::kCorrupt:
      model.corrupt_per_million = std::max(model.corrupt_per_million, wind.a);
      break;
    case FaultKind::kPartialIo:
      model.partial_per_1024 = std::max(model.partial_per_1024, wind.a);
      break;
    case FaultKind::kClog:
      if (from.tag != machine_number(site, wind.a) && to.tag != machine_number(site, wind.a)) break;
      model.clogged = true;
      model.bytes_per_second =
          std::min(model.bytes_per_second, static_cast<uint64_t>(wind.b) << 10);
      break;
    default:
      break;
  }
}

}  // namespace

EnvironmentFaults::EnvironmentFaults(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster), clocks_(world.stream("clocks")) {
  for (uint32_t n = 1; n <= cluster.nodes(); ++n) {
    cluster.machine(n).disk().set_fault_hook(
        [this, n](const IoCall& call) { return meet_trap(n, call); });
  }
}

bool EnvironmentFaults::strike(const Fault& fault) {
  if (strike_network(fault)) return true;
  if (fault.a < 1 || fault.a > cluster_.nodes()) return false;
  Machine& machine = cluster_.machine(fault.a);
  return strike_machine(fault, machine) || strike_disk(fault, machine);
}

void EnvironmentFaults::in(int64_t after_ms, std::function<void()> action) {
  world_.at(world_.now() + ms(after_ms), [this, season = season_, act = std::move(action)] {
    if (season == season_) act();
  });
}

bool EnvironmentFaults::strike_machine(const Fault& fault, Machine& machine) {
  switch (fault.kind) {
    case FaultKind::kPause:
      machine.pause(ms(fault.b));
      return true;
    case FaultKind::kSlowCpu: {
      machine.set_event_cost(std::chrono::microseconds(fault.b));
      uint32_t& slow = overlapping_[{fault.a, fault.kind}];
      ++slow;
      in(fault.c, [&slow, &machine] {
        if (--slow == 0) machine.set_event_cost(Duration(0));
      });
      return true;
    }
    case FaultKind::kClock:
      machine.set_clock(ms(fault.b), static_cast<int32_t>(fault.c));
      return true;
    case FaultKind::kRefuse:
      machine.refuse_until(world_.now() + ms(fault.b), /*lacks_sockets=*/fault.c != 0);
      return true;
    default:
      return false;
  }
}

bool EnvironmentFaults::strike_disk(const Fault& fault, Machine& machine) {
  switch (fault.kind) {
    case FaultKind::kReadError:
      set_trap(fault.a, fault.c == 0 ? kRead : kOpen, fault.b);
      if (fault.c != 0) traps_[fault.a].of_opens = static_cast<ReadErrorForm>(fault.c);
      return true;
    case FaultKind::kWriteError:
      set_trap(fault.a, kWrite, fault.b);
      return true;
    case FaultKind::kSyncError:
      if (cluster_.may_lose_syncs(fault.a)) set_trap(fault.a, kSync, fault.b);
      return true;
    case FaultKind::kFull: {
      cluster_.limit_disk(fault.a, static_cast<uint64_t>(fault.b) << 10, fault.d != 0);
      uint32_t& full = overlapping_[{fault.a, fault.kind}];
      ++full;
      in(fault.c, [&full, &machine] {
        if (--full == 0) machine.disk().limit_free(SimDisk::kNoLimit);
      });
      return true;
    }
    case FaultKind::kSlowDisk: {
      machine.disk().set_slowdown(static_cast<uint32_t>(std::clamp<int64_t>(fault.b, 1, 1000)));
      uint32_t& slow = overlapping_[{fault.a, fault.kind}];
      ++slow;
      in(fault.c, [&slow, &machine] {
        if (--slow == 0) machine.disk().set_slowdown(1);
      });
      return true;
    }
    case FaultKind::kStall:
      machine.disk().stall_until(world_.now() + ms(fault.b), /*only_changes=*/fault.c != 0);
      hangs_.watch(fault.a);
      return true;
    case FaultKind::kRot:
      fault.d == 0 ? rot(machine, fault) : file_loss_.strike(fault);
      return true;
    default:
      return false;
  }
}

void EnvironmentFaults::set_trap(uint32_t node, size_t kind, int64_t calls) {
  traps_[node].left[kind] = static_cast<uint64_t>(std::max<int64_t>(1, calls));
}

Status EnvironmentFaults::meet_trap(uint32_t node, const IoCall& call) {
  const auto trap = traps_.find(node);
  if (trap == traps_.end()) return {};
  // The sync of a directory must open it too.
  if (call.kind == IoKind::kOpen || call.kind == IoKind::kList || call.kind == IoKind::kSyncDir) {
    if (uint64_t& left = trap->second.left[kOpen]; left > 0 && --left == 0) {
      world_.counters().both("read_error");
      world_.chaos().reached("sim.open_failed");
      if (trap->second.of_opens != ReadErrorForm::kForbidden)
        return {Code::kExhausted, "too many open files"};
      // The node must get such a value from the others, as it does a damaged one.
      if (call.path.starts_with("segments/") || call.path.starts_with("bodies/"))
        cluster_.raft().damaged(NodeId(node));
      return {Code::kPermissionDenied, "permission denied"};
    }
  }
  size_t kind = 0;
  const char* family = nullptr;
  switch (call.kind) {
    case IoKind::kRead:
      kind = kRead;
      family = "read_error";
      break;
    case IoKind::kWrite:
    case IoKind::kTruncate:
    case IoKind::kPreallocate:
    case IoKind::kLink:
      kind = kWrite;
      family = "write_error";
      break;
    case IoKind::kSync:
    case IoKind::kSyncDir:
      kind = kSync;
      family = "sync_error";
      break;
    default:
      return {};
  }
  uint64_t& left = trap->second.left[kind];
  if (left == 0 || --left > 0) return {};
  // The trap may have been set while the node was stopped in order.
  if (kind == kSync && !cluster_.may_lose_syncs(node)) return {};
  world_.counters().both(family);
  return {Code::kIo, "input/output error"};
}

// Flips bits of stored data, each in a file of its own. Damage to the last batch of the log looks like
// a torn tail (wal/wal.h), and must be repaired from other replicas, as must damage to the kv: with fewer
// than three nodes both are spared. Data with two copies is hit only once.
void EnvironmentFaults::rot(Machine& machine, const Fault& fault) {
  Rng rng = world_.stream("rot/" + std::to_string(fault.a) + "/" + std::to_string(fault.b));
  rot_one(machine, fault.a, rng, {"", "wal", "kv", "segments"});
  // The others only strike bodies: a node whose log and marks are all damaged may need an operator.
  for (int64_t bits = fault.c; bits > 1; --bits)
    rot_one(machine, fault.a, rng, {"segments"});
}

void EnvironmentFaults::rot_one(Machine& machine, uint32_t node, Rng& rng,
                                std::vector<std::string> directories) {
  SimDisk& disk = machine.disk();
  const auto bodies = disk.list("bodies");
  if (bodies.ok() && !bodies->empty()) directories.push_back("bodies/" + rng.pick(*bodies).name);
  std::vector<std::vector<std::pair<std::string, uint64_t>>> places;
  std::string newest;
  const bool others = plan_.nodes >= 3;
  for (const std::string& directory : directories) {
    auto entries = disk.list(directory);
    if (!entries.ok() || (directory.empty() && rotten_twins_)) continue;
    const bool has_bodies = directory != "wal" || plan_.write_once_bytes != 0;
    if (!directory.empty() && has_bodies && !others) continue;
    if (directory == "wal" && !entries->empty()) {
      newest = "wal/" + entries->back().name;
      if (!others) entries->pop_back();
    }
    std::vector<std::pair<std::string, uint64_t>> files;
    for (const DirEntry& entry : *entries) {
      if (entry.is_directory || entry.size_bytes == 0) continue;
      // Such a file is struck under its other name, by the rules for the log.
      if (directory == "segments" && is_in_log(disk, "segments/" + entry.name)) continue;
      files.emplace_back(directory.empty() ? entry.name : directory + "/" + entry.name,
                         entry.size_bytes);
    }
    if (!files.empty()) places.push_back(std::move(files));
  }
  world_.counters().injected("rot");
  if (places.empty()) return;
  const auto& [path, size] = rng.pick(rng.pick(places));
  const uint64_t offset = rng.below(size);
  // Without these a node refuses to start, and only an operator can help.
  if ((path == newest && offset < kLogHeaderBytes) || path == "rotation") return;
  rotten_twins_ = rotten_twins_ || path.find('/') == std::string::npos;
  if (!disk.flip_bit(path, offset, static_cast<unsigned>(rng.below(8)))) return;
  world_.counters().effective("rot");
  world_.event(nullptr, "rot", machine.id().value(), offset, path);
  cluster_.damaged(node);
}

SimNetwork::Hosts EnvironmentFaults::clients() const {
  SimNetwork::Hosts out;
  // Those of the plan, the one that reads back, and before them the receiver of a ledger's webhook.
  const uint32_t hosts = plan_.clients + (plan_.ledger_steps > 0 ? 2 : 1);
  for (uint32_t c = 1; c <= hosts; ++c)
    out.push_back("10.0.1." + std::to_string(c));
  return out;
}

bool EnvironmentFaults::strike_network(const Fault& fault) {
  SimNetwork& network = world_.network();
  const auto ip = [&](int64_t node) -> SimNetwork::Hosts {
    if (node < 1 || node > cluster_.nodes()) return {};
    return {cluster_.machine(static_cast<uint32_t>(node)).ip()};
  };
  switch (fault.kind) {
    case FaultKind::kCutClients:
      world_.counters().injected("client_cut");
      if (network.cut(ip(fault.a), clients()) > 0) world_.counters().effective("client_cut");
      return true;
    case FaultKind::kHalfOpen:
      network.vanish(ip(fault.a), fault.b == 0 ? clients() : ip(fault.b));
      return true;
    case FaultKind::kClog:
      world_.counters().injected("clog");
      blow(fault, fault.c);
      return true;
    case FaultKind::kSlowLink:
      world_.counters().injected("slow_link");
      blow(fault, fault.c);
      return true;
    case FaultKind::kLatency: {
      world_.counters().injected("latency");
      in(fault.b, [this, events = world_.events()] {
        // Heartbeats alone are dozens of packets per second; without any event there was no message
        // to delay.
        if (world_.events() > events) world_.counters().effective("latency");
      });
      blow(fault, fault.b);
      return true;
    }
    case FaultKind::kReset:
    case FaultKind::kCorrupt:
    case FaultKind::kPartialIo:
      blow(fault, fault.b);
      return true;
    default:
      return false;
  }
}

void EnvironmentFaults::blow(const Fault& fault, int64_t for_ms) {
  const uint64_t number = next_wind_++;
  winds_.emplace(number, fault);
  apply_winds();
  in(for_ms, [this, number] {
    winds_.erase(number);
    apply_winds();
  });
}

// A site's faults also affect the links between the sites, but not those within the other.
void EnvironmentFaults::apply_winds() {
  const uint32_t site = cluster_.site();
  const auto rule = [site, winds = winds_](const Host& from, const Host& to, LinkModel model) {
    const auto has_end_at = [&](uint32_t one) {
      return is_of_site(from.tag, one) || is_of_site(to.tag, one);
    };
    const bool leaves = has_end_at(other_site(site));
    if (leaves && !has_end_at(site)) return model;
    for (const auto& [number, wind] : winds) {
      // Only between the nodes of a cluster are all bytes protected.
      if (wind.kind != FaultKind::kCorrupt || !(leaves || is_client(from) || is_client(to)))
        apply_wind(wind, site, from, to, model);
    }
    return model;
  };
  world_.network().set_link_rule(rule, site);
}

void EnvironmentFaults::clear() {
  ++season_;
  traps_.clear();
  winds_.clear();
  overlapping_.clear();
  world_.network().set_link_rule(nullptr, cluster_.site());
  const bool clocks = plan_.has(FaultKind::kClock);
  clocks_corrected_ = clocks && clocks_.chance(1, 2);
  for (uint32_t n = 1; n <= cluster_.nodes(); ++n) {
    Machine& machine = cluster_.machine(n);
    machine.disk().limit_free(SimDisk::kNoLimit);
    machine.disk().set_slowdown(1);
    machine.disk().end_stall();
    machine.set_event_cost(Duration(0));
    machine.refuse_until(world_.now());
    const Duration off = clocks_.duration_between(Duration(0), 2 * kResidualClock) - kResidualClock;
    machine.set_clock(clocks && !clocks_corrected_ ? off : Duration(0), 0);
  }
}

}  // namespace drumlin::sim
