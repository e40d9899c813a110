#include <array>
#include <numeric>
#include <vector>

#include "sim/rigs/raft/schedule.h"

namespace drumlin::raft::sim {
namespace {

enum class Kind : uint8_t {
  kDeliver,
  kDeliverOne,
  kTick,
  kPersist,
  kPersistOne,
  kPropose,
  kRead,
  kStabilize,
  kElect,
  kDrop,
  kDuplicate,
  kCrash,
  kRestart,
  kCut,
  kIsolate,
  kHeal,
  kApply,
  kFetch,
  kExpire,
  kSend,
  kRot,
  kForgetState,
  kCompact,
  kSnapshot,
  kStall,
};
constexpr size_t kKinds = 25;
using Profile = std::array<uint32_t, kKinds>;

// Swarm testing: each profile stresses some kinds of commands and omits others.
constexpr std::array<Profile, 8> kProfiles = {{
    // In the order of Kind. The first five use only what the naive model supports.
    {20, 6, 12, 10, 4, 8, 5, 2, 2, 2, 1, 2, 4, 1, 1, 2, 2, 2, 1, 2},                // some of all
    {22, 2, 14, 12, 0, 10, 8, 4, 0, 0, 0, 0, 0, 1, 1, 3, 2, 2, 0, 0},               // partitions
    {14, 20, 8, 8, 8, 10, 6, 0, 2, 6, 10, 0, 0, 0, 0, 0, 1, 2, 1, 6},               // a bad network
    {16, 4, 8, 6, 12, 10, 4, 2, 6, 1, 1, 8, 10, 0, 0, 0, 2, 2, 1, 0},               // crashes
    {10, 6, 4, 4, 8, 10, 4, 1, 14, 4, 2, 4, 6, 0, 2, 3, 1, 1, 4, 8},                // elections
    {14, 4, 6, 10, 4, 10, 3, 6, 8, 1, 1, 8, 8, 1, 2, 4, 2, 2, 1, 0, 8, 1},          // lost entries
    {14, 4, 6, 10, 2, 10, 3, 6, 6, 1, 1, 3, 6, 1, 2, 4, 8, 2, 1, 0, 1, 2, 8, 8},    // snapshots
    {14, 4, 10, 8, 4, 8, 4, 5, 4, 1, 1, 2, 4, 1, 1, 2, 2, 2, 1, 0, 1, 1, 2, 2, 6},  // hanging disks
}};

std::string any_voters(Rng& rng, uint64_t nodes) {
  std::string out;
  for (uint64_t id = 1; id <= nodes; ++id) {
    if (rng.chance(2, 3)) out += " " + std::to_string(id);
  }
  return out.empty() ? " 1" : out;
}

std::string cluster_line(Rng& rng, uint64_t nodes) {
  std::string out = "cluster " + std::to_string(nodes);
  for (const char* knob : {" append-bytes=1", " inflight-messages=2", " cache-bytes=0",
                           " uncommitted-bytes=8", " inflight-bytes=60"}) {
    if (rng.chance(1, 3)) out += knob;
  }
  return out;
}

// `place` makes the ids of reads and the data of proposals distinct.
std::string draw_command(Rng& rng, const Profile& profile, uint64_t nodes, size_t place) {
  const uint64_t first = rng.between(1, nodes);
  const uint64_t other = nodes == 1 ? 1 : (first + rng.below(nodes - 1)) % nodes + 1;
  const std::string a = std::to_string(first);
  const std::string b = std::to_string(other);
  const std::string link = a + "->" + b;
  const std::string which = " #" + std::to_string(rng.between(1, 4));
  // Faults and requests have the most effect on the leader.
  const std::string leader = rng.chance(2, 3) ? "leader" : a;
  const std::string at = std::to_string(place);
  // Each command uses only some of these.
  const uint64_t n = rng.below(240);
  const bool coin = rng.chance(1, 2);
  const bool rarely = rng.chance(1, 3);
  const auto up_to = [n](uint64_t max) { return " " + std::to_string(1 + n % max); };
  const auto below = [n](const char* what, uint64_t end) { return what + std::to_string(n % end); };
  switch (static_cast<Kind>(drumlin::sim::draw_weighted(rng, profile))) {
    case Kind::kDeliver:
      return "deliver " + link;
    case Kind::kDeliverOne:
      return "deliver " + link + which;
    case Kind::kTick:
      return "tick " + a + up_to(4);
    case Kind::kPersist:
      return "persist " + a;
    case Kind::kPersistOne:
      return "persist " + a + (coin ? " log 1" : " state 1");
    case Kind::kPropose:
      return "propose " + leader + " x" + at;
    case Kind::kRead:
      return "read " + leader + " " + at;
    case Kind::kStabilize:
      return "stabilize" + any_voters(rng, nodes);
    case Kind::kElect:
      return "elect " + a + any_voters(rng, nodes);
    case Kind::kDrop:
      return "drop " + link + which;
    case Kind::kDuplicate:
      return "duplicate " + link + which;
    case Kind::kCrash:
      return "crash " + leader + below(" state=", 3) + below(" log=", 4) + below(" part=", 5);
    case Kind::kRestart:
      return "restart " + a;
    case Kind::kCut:
      return "cut " + a + " " + b;
    case Kind::kIsolate:
      return "isolate " + leader;
    case Kind::kHeal:
      return "heal";
    case Kind::kApply:
      return "apply " + a;
    case Kind::kFetch:
      return "fetch " + a + (rarely ? " fail" : "");
    case Kind::kExpire:
      return "tick " + a + " 32";
    case Kind::kSend:
      return "send " + link + below(" after=", 8) + below(" count=", 5);
    case Kind::kRot:
      if (n >= 200) return "wipe " + a;
      // The last entry of a torn log is never known.
      return "rot " + a + " last=" + std::to_string(n % 5) +
             (coin     ? " torn"
              : rarely ? " known"
                       : "");
    case Kind::kForgetState:
      return "forget-state " + a;
    case Kind::kCompact:
      return "compact " + a + up_to(30);
    case Kind::kSnapshot:
      return "snapshot " + a + (rarely ? " fail" : "");
    case Kind::kStall:
      return (coin ? "stall " : "unstall ") + a;
  }
  DRUMLIN_UNREACHABLE("kind");
}

// Isolates the leader, which still appends entries while the others elect a new one. Their logs
// then differ by up to a dozen entries, which independently drawn commands rarely achieve.
void draw_divergence(Rng& rng, uint64_t nodes, Schedule& out) {
  const auto propose = [&](uint64_t max) {
    for (uint64_t n = rng.log_uniform(1, max); n > 0; --n)
      out.push_back("propose leader x" + std::to_string(out.size()));
  };
  out.emplace_back("isolate leader");
  propose(12);
  if (rng.chance(2, 3)) out.emplace_back("persist leader");
  out.push_back("elect " + std::to_string(rng.between(1, nodes)) + any_voters(rng, nodes));
  propose(6);
  if (rng.chance(2, 3)) out.push_back("stabilize" + any_voters(rng, nodes));
  out.emplace_back("heal");
}

// A leader appends entries while another node is isolated. Returns that node.
std::string draw_straggler(Rng& rng, uint64_t nodes, Schedule& out) {
  const uint64_t straggler = rng.between(1, nodes);
  std::string election = "elect " + std::to_string(straggler % nodes + 1);
  out.emplace_back("heal");
  for (uint64_t id = 1; id <= nodes; ++id) {
    out.push_back("restart " + std::to_string(id));
    election += " " + std::to_string(id);
  }
  out.push_back(election);
  out.emplace_back("stabilize");
  out.push_back("isolate " + std::to_string(straggler));
  for (uint64_t n = rng.between(1, 3); n > 0; --n)
    out.push_back("propose leader x" + std::to_string(out.size()));
  return std::to_string(straggler);
}

// A replica loses entries that not all have, and an election follows before it has them back.
void draw_loss(Rng& rng, uint64_t nodes, Schedule& out) {
  const std::string straggler = draw_straggler(rng, nodes, out);
  const std::string loser = std::to_string(rng.between(1, nodes));
  for (uint64_t id = 1; id <= nodes; ++id) {
    if (std::to_string(id) != loser) out.push_back("deliver " + std::to_string(id) + "->" + loser);
  }
  constexpr std::array kHow = {"", " torn", " known"};
  const std::string loss =
      rng.chance(1, 4) ? "wipe " + loser : "rot " + loser + " last=4" + rng.pick(kHow);
  out.insert(out.end(), {"persist " + loser, "deliver " + loser + "->leader", "persist leader",
                         "crash " + loser, loss, "restart " + loser, "heal"});
  const std::string candidate = rng.chance(2, 3) ? straggler : loser;
  out.push_back("elect " + candidate + any_voters(rng, nodes));
}

std::string draw_voters(Rng& rng, uint64_t nodes, size_t fewest) {
  std::vector<uint64_t> ids(nodes);
  std::iota(ids.begin(), ids.end(), 1);
  rng.shuffle(ids);
  ids.resize(rng.between(fewest, nodes));
  std::string out = "voters leader";
  for (const uint64_t id : ids)
    out += " " + std::to_string(id);
  return out;
}

// Mostly after a calm moment, as a leader refuses a change unless its members are complete. The
// commands that follow find the change at any of its steps.
void draw_change(Rng& rng, uint64_t nodes, size_t fewest, Schedule& out) {
  const auto any_node = [&] { return std::to_string(rng.between(1, nodes)); };
  if (rng.chance(1, 2)) {
    out.insert(out.end(), {"heal", "restart " + any_node(), "elect " + any_node(), "stabilize"});
    for (uint64_t id = 1; id <= nodes; ++id) {
      if (rng.chance(3, 4))
        out.insert(out.end(), {"add-learner leader " + std::to_string(id), "stabilize"});
    }
    out.insert(out.end(), {"tick leader 2", "stabilize"});
  }
  const uint64_t what = rng.below(16);
  out.push_back(what < 3    ? "add-learner leader " + any_node()
                : what < 6  ? "remove-learner leader " + any_node()
                : what == 6 ? "voters leader none"
                            : draw_voters(rng, nodes, fewest));
  for (uint64_t steps = rng.below(4); steps > 0; --steps) {
    const std::string peer = any_node();
    out.insert(out.end(), {"persist leader", "deliver leader->" + peer, "persist " + peer,
                           "deliver " + peer + "->leader"});
  }
}

// Often with entries that the successor does not have yet.
void draw_transfer(Rng& rng, uint64_t nodes, Schedule& out) {
  if (rng.chance(1, 2)) out.insert(out.end(), {"tick leader 2", "stabilize"});
  if (rng.chance(1, 2)) out.push_back("propose leader x" + std::to_string(out.size()));
  out.push_back("transfer leader " + std::to_string(rng.between(1, nodes)));
}

// The leader truncates its log beyond the end of a follower's.
void draw_snapshot(Rng& rng, uint64_t nodes, Schedule& out) {
  draw_straggler(rng, nodes, out);
  out.insert(out.end(), {"stabilize", "compact leader 1000", "heal", "tick leader 4", "stabilize",
                         "tick leader 4", "stabilize"});
  if (rng.chance(1, 2)) out.emplace_back("snapshot leader fail");
}

}  // namespace

Schedule draw_schedule(Rng rng) {
  constexpr std::array<uint64_t, 8> kNodes = {1, 2, 3, 3, 3, 3, 4, 5};
  const uint64_t nodes = rng.pick(kNodes);
  const Profile& profile = rng.pick(kProfiles);
  Schedule out = {cluster_line(rng, nodes)};
  const bool changes = nodes > 1 && rng.chance(1, 3);
  const size_t fewest = nodes < 3 || rng.chance(2, 3) ? 1 : 3;
  if (changes) out.front() += " founders=" + std::to_string(rng.between(fewest, nodes));
  const bool diverges = nodes > 1 && rng.chance(1, 2);
  const bool transfers = nodes > 1 && rng.chance(1, 2);
  const auto now_and_then = [&](Kind kind) {
    return nodes > 1 && rng.chance(profile.at(static_cast<size_t>(kind)), 500);
  };
  for (uint64_t commands = rng.log_uniform(16, 255); commands > 0; --commands) {
    if (diverges && rng.chance(1, 20)) draw_divergence(rng, nodes, out);
    if (changes && rng.chance(1, 12)) draw_change(rng, nodes, fewest, out);
    if (transfers && rng.chance(1, 16)) draw_transfer(rng, nodes, out);
    if (now_and_then(Kind::kRot)) draw_loss(rng, nodes, out);
    if (now_and_then(Kind::kSnapshot)) draw_snapshot(rng, nodes, out);
    out.push_back(draw_command(rng, profile, nodes, out.size()));
  }
  return out;
}

}  // namespace drumlin::raft::sim
