#include "sim/rigs/txn/rig.h"

#include <array>
#include <sstream>
#include <stdexcept>

#include "sim/rigs/txn/commands.h"
#include "sim/rigs/txn/harness.h"

namespace drumlin::sim {
namespace {

std::optional<Failure> play(const Schedule& schedule, uint64_t& checks,
                            const ScheduleListener& listener) {
  std::istringstream first(schedule.empty() ? "" : schedule.front());
  std::string word;
  uint32_t shards = 0;
  uint32_t keys = 0;
  if (!(first >> word >> shards >> keys) || word != "transactions" || shards == 0 ||
      shards > TxnHarness::kMaxShards || keys == 0) {
    throw std::invalid_argument("a schedule of transactions begins with: transactions SHARDS KEYS");
  }
  size_t at = 0;
  try {
    TxnHarness harness(shards, keys, listener);
    while (++at < schedule.size()) {
      if (listener.command) listener.command(schedule[at]);
      if (!run_command(harness, schedule[at])) {
        throw std::invalid_argument("not a command of transactions: " + schedule[at]);
      }
      harness.check();
    }
    if (!harness.recover()) return Failure{true, at, "transactions do not end"};
    checks += schedule.size() + harness.committed();
  } catch (const BrokenTransaction& broken) {
    return Failure{false, at, broken.what()};
  }
  return std::nullopt;
}

// Weights of: transactions, writes, reads; then deliver, deafen, despair, restart, resolve, reload.
using Profile = std::array<uint32_t, 9>;
constexpr std::array<Profile, 5> kProfiles = {{
    {10, 5, 6, 50, 4, 3, 1, 2, 1},   // some of all
    {14, 4, 8, 60, 0, 0, 0, 0, 0},   // nothing but conflicts
    {10, 3, 4, 40, 6, 14, 1, 4, 0},  // a bad network
    {10, 2, 4, 40, 2, 2, 8, 10, 2},  // nodes stop
    {8, 2, 4, 40, 4, 4, 0, 16, 1},   // live coordinators that are presumed dead
}};

std::string draw_transaction(Rng& rng, uint64_t keys) {
  std::string out = "begin " + std::to_string(rng.between(1, 2));
  out += rng.chance(1, 3) ? " in-order" : rng.chance(1, 3) ? " at-once" : " staged";
  const uint64_t first = rng.below(keys);
  const uint64_t count = rng.between(1, std::min<uint64_t>(keys, 4));
  for (uint64_t i = 0; i < count; ++i) {
    const uint64_t kind = rng.below(8);
    out += " " + std::to_string((first + i) % keys + 1) + (kind < 4 ? "=" : kind < 7 ? "?" : "-");
  }
  return out;
}

// The messages of one wide transaction wait, while those of resolvers overtake them.
Schedule draw_overtaken(Rng& rng) {
  const std::string shards = std::to_string(rng.between(3, 4));
  Schedule out = {"transactions " + shards + " " + shards};
  for (uint64_t rounds = rng.between(1, 3); rounds > 0; --rounds) {
    out.push_back(std::string("begin 1 ") + (rng.chance(1, 4) ? "at-once" : "staged") +
                  " 1= 2= 3=" + (shards == "4" ? " 4=" : ""));
    out.emplace_back("deliver " + std::to_string(rng.chance(2, 3) ? 1 : rng.between(1, 3)));
    out.emplace_back("resolve");
    for (uint64_t steps = rng.between(4, 10); steps > 0; --steps) {
      const uint64_t roll = rng.below(12);
      out.push_back(roll < 8    ? "newest 1"
                    : roll < 11 ? "deliver " + std::to_string(rng.between(1, 3))
                                : "resolve");
    }
    out.insert(out.end(), 12, "deliver 1");
  }
  return out;
}

Schedule draw(Rng rng) {
  if (rng.stream("overtaken").chance(1, 6)) return draw_overtaken(rng);
  const uint64_t shards = rng.between(1, 4);
  const uint64_t keys = rng.between(2, 6);
  Schedule out = {"transactions " + std::to_string(shards) + " " + std::to_string(keys)};
  const Profile& profile = kProfiles[rng.below(kProfiles.size())];
  const uint64_t commands = rng.between(10, 80);
  while (out.size() < commands) {
    const std::string node = std::to_string(rng.between(1, 2));
    const std::string key = std::to_string(rng.between(1, keys));
    // Mostly early messages: those that stay queued for long meet a later state.
    const std::string message =
        std::to_string(rng.chance(1, 2) ? rng.between(1, 2) : rng.between(1, 12));
    const std::string shard = std::to_string(rng.below(shards));
    switch (draw_weighted(rng, profile)) {
      case 0:
        out.push_back(draw_transaction(rng, keys));
        break;
      case 1:
        out.push_back("write " + node + " " + key);
        break;
      case 2:
        out.push_back("read " + key);
        break;
      case 3:
        out.push_back("deliver " + message);
        break;
      case 4:
        out.push_back("deafen " + message);
        break;
      case 5:
        out.push_back("despair " + message);
        break;
      case 6:
        out.push_back("restart " + node);
        break;
      case 7:
        out.push_back("resolve");
        break;
      default:
        out.push_back("reload " + shard);
    }
  }
  return out;
}

}  // namespace

const Rig kTransactionsRig{"transactions", draw, play};

}  // namespace drumlin::sim
