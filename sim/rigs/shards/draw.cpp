// A schedule uses few features, on very few keys. It consists of windows: a trap catches a message
// of one request, other requests and faults follow, and then the message goes on. Windows nest, so
// states that need two or three coincidences are common.
#include "sim/rigs/shards/draw.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <numeric>
#include <string>
#include <vector>

#include "sim/rigs/shards/layout.h"

namespace drumlin::sim::routers {
namespace {

// What a client or the environment does next.
enum Move : uint8_t {
  kTransact,
  kWrite,
  kRetry,
  kLookup,
  kGet,
  kList,
  kFollow,
  kPull,
  kAck,
  kGroup,
  kCut,
  kBackup,
  kCreate,
  kDrop,
  kRule,
  kEmpty,
  kUpkeep,
  kWait,
  kMoves
};
enum Fault : uint8_t { kLeader, kRestart, kSnapshot, kDisconnect, kRare, kFaults };

enum class Focus : uint8_t {
  kTransactions,
  kReads,
  kNames,
  kLists,
  kFeeds,
  kGroups,
  kCuts,
  kBackups,
  kBuckets,
  kTimesToLive,
  kRules
};

struct Theme {
  Focus focus;
  uint32_t weight;
  std::vector<std::pair<Move, uint32_t>> moves;
  std::vector<std::string_view> rare = {};
};

// clang-format off
std::vector<Theme> all_themes() {
  return {
      {Focus::kTransactions, 3, {{kTransact, 6}, {kWrite, 3}, {kGet, 2}, {kWait, 1}},
       {"router.gives_up"}},
      {Focus::kReads, 1, {{kTransact, 4}, {kWrite, 3}, {kGet, 5}}},
      {Focus::kNames, 2, {{kTransact, 3}, {kWrite, 2}, {kRetry, 5}, {kLookup, 1}, {kWait, 1}},
       {"router.gives_up"}},
      {Focus::kLists, 3, {{kTransact, 6}, {kWrite, 1}, {kList, 4}}, {"router.few_keys_asked"}},
      {Focus::kFeeds, 3, {{kTransact, 6}, {kWrite, 3}, {kFollow, 6}, {kUpkeep, 1}}},
      {Focus::kGroups, 2,
       {{kTransact, 2}, {kWrite, 3}, {kPull, 5}, {kAck, 4}, {kUpkeep, 2}, {kWait, 1}, {kRule, 1}}},
      {Focus::kCuts, 1, {{kTransact, 5}, {kWrite, 2}, {kCut, 4}}, {"router.cut_without_pause"}},
      {Focus::kBackups, 1, {{kTransact, 4}, {kWrite, 4}, {kBackup, 4}, {kUpkeep, 2}},
       {"router.cut_without_pause", "router.small_backup_pages"}},
      {Focus::kBuckets, 3,
       {{kDrop, 9}, {kCreate, 2}, {kWrite, 3}, {kEmpty, 4}, {kTransact, 1}, {kGet, 1}, {kList, 1},
        {kRule, 1}, {kWait, 1}},
       {"router.early_sweep", "router.gives_up"}},
      {Focus::kTimesToLive, 1, {{kTransact, 4}, {kWrite, 4}, {kGet, 1}, {kWait, 3}}},
      {Focus::kRules, 1, {{kTransact, 2}, {kWrite, 4}, {kRule, 2}, {kWait, 4}}},
  };
}
// clang-format on

// The calls that a move causes, more than once if they matter more.
std::vector<std::string_view> calls_of(Move move) {
  switch (move) {
    case kTransact:
    case kRetry:
    case kEmpty:
      return {"prepare", "prepare", "decide", "decide", "finish", "finish"};
    case kWrite:
      return {"write"};
    case kLookup:
      return {"outcome"};
    case kGet:
      return {"get"};
    case kList:
      return {"list"};
    case kFollow:
      return {"feed", "feed", "news"};
    case kPull:
      return {"progress", "lease"};
    case kAck:
      return {"ack"};
    case kCut:
      return {"position"};
    case kBackup:
      return {"position", "position", "progress", "get", "list", "ack"};
    case kCreate:
      return {"create", "install", "install", "activate"};
    case kDrop:
      return {"begin-drop", "close", "close", "decide-drop", "decide-drop", "remove", "reopen"};
    case kGroup:
    case kRule:
      return {"configure", "reopen", "reopen", "activate"};
    case kUpkeep:
      return {"upkeep"};
    case kWait:
    case kMoves:
      break;
  }
  return {"ask", "fence", "finish", "forget", "write", "expire", "list"};  // background work
}

struct TrapChoice {
  std::string command;
  bool lasting = false;  // it stays until `heal`
};

class Drawing {
 public:
  explicit Drawing(Rng rng);
  Schedule take() &&;

 private:
  bool has(Focus focus) const { return std::ranges::find(foci_, focus) != foci_.end(); }
  uint64_t node() { return rng_.between(1, nodes_); }
  uint64_t shard() { return rng_.below(shards_); }
  template <typename T>
  T one_of(std::initializer_list<T> values) {
    return values.begin()[rng_.below(values.size())];
  }
  void adopt(const Theme& theme);
  void prepare();
  void run(uint64_t ms);
  void settle() { run(rng_.chance(hurry_, 8) ? rng_.between(1, 14) : 50); }
  void window(int depth);
  TrapChoice draw_trap(Move move);
  void make(Move move);
  void inject_fault();
  std::vector<Key> some_keys(uint64_t count);
  std::string accesses(uint64_t count);

  Rng rng_;
  Schedule out_;
  uint64_t nodes_ = 0;
  uint64_t shards_ = 0;
  uint64_t partitions_ = 0;
  uint64_t keys_ = 0;
  std::vector<Focus> foci_;
  std::array<uint32_t, kMoves> moves_{};
  std::array<uint32_t, kFaults> faults_{};
  std::array<uint32_t, 6> actions_{};  // of traps, in the order of draw_trap()
  std::vector<std::string_view> rare_;
  // Probabilities, in eighths.
  uint64_t hurry_ = 0;  // the next command comes before a request has ended
  uint64_t conditions_ = 0;
  uint64_t deletes_ = 0;
  uint64_t checks_ = 0;
  uint64_t renames_ = 0;
  uint64_t names_ = 0;
  uint64_t same_traps_ = 0;  // a move meets the same trap as the last time
  uint64_t free_keys_ = 0;   // a write avoids the keys of the open windows, which may be locked
  uint64_t overlaps_ = 0;    // a window stays open
  bool shuffles_ = false;
  bool is_namespace_ = false;
  std::array<TrapChoice, kMoves> last_traps_;
  std::vector<Key> last_keys_;
  std::vector<Key> busy_keys_;
};

Drawing::Drawing(Rng rng) : rng_(rng) {
  const std::vector<Theme> themes = all_themes();
  std::vector<uint32_t> weights;
  for (const Theme& theme : themes)
    weights.push_back(theme.weight);
  adopt(themes[draw_weighted(rng_, weights)]);
  if (has(Focus::kGroups) && rng_.chance(1, 4)) {
    // A backup is a second consumer.
    adopt(*std::ranges::find(themes, Focus::kBackups, &Theme::focus));
  } else if (rng_.chance(1, 4)) {
    adopt(themes[draw_weighted(rng_, weights)]);
  }
  if (has(Focus::kGroups) && has(Focus::kBuckets)) moves_[kGroup] = 4;
  nodes_ = rng_.between(2, 3);
  shards_ = one_of({2U, 2U, 3U});
  partitions_ = rng_.chance(3, 4) ? shards_ : shards_ - 1;
  keys_ = has(Focus::kBuckets) ? 2 : rng_.between(partitions_ + 1, 2 * partitions_ + 2);
  for (uint32_t& weight : faults_)
    weight = one_of({0U, 0U, 1U});
  for (uint32_t& weight : actions_)
    weight = one_of({0U, 1U, 3U});
  actions_.at(rng_.below(2)) += 3;
  hurry_ = one_of({0U, 1U, 3U, 6U});
  conditions_ = one_of({0U, 0U, 2U, 6U});
  deletes_ = has(Focus::kReads) ? 4 : one_of({0U, 1U, 3U});
  checks_ = one_of({0U, 0U, 2U});
  renames_ = one_of({0U, 0U, 0U, 3U});
  names_ = has(Focus::kNames) ? 7 : one_of({0U, 0U, 2U});
  same_traps_ = one_of({0U, 4U, 7U});
  free_keys_ = one_of({0U, 6U, 8U});
  overlaps_ = one_of({0U, 2U, 4U});
  shuffles_ = rng_.chance(2, 3);
  is_namespace_ = foci_ == std::vector{Focus::kLists} && rng_.chance(1, 2);
  // A moved value loses its ETag, by which the model knows it.
  if (is_namespace_) renames_ = 0;
  if (is_namespace_ && rng_.chance(1, 2)) {
    // One partition is read in one answer. Only names bring other shards into its transactions.
    partitions_ = 1;
    names_ = 6;
  }
}

void Drawing::adopt(const Theme& theme) {
  foci_.push_back(theme.focus);
  for (const auto& [move, weight] : theme.moves)
    moves_.at(move) += weight * one_of({1U, 1U, 2U});
  rare_.insert(rare_.end(), theme.rare.begin(), theme.rare.end());
}

Schedule Drawing::take() && {
  prepare();
  for (const uint64_t length = out_.size() + rng_.between(25, 60); out_.size() < length;)
    window(0);
  return std::move(out_);
}

void Drawing::prepare() {
  const uint64_t deadline = one_of({1000U, 3000U, 10000U, 10000U});
  const uint64_t day = has(Focus::kRules) ? 1000 : 86'400'000;
  out_.push_back(fmt::format("routers {} {} {} {} {} {}{}", nodes_, shards_, partitions_, keys_,
                             deadline, day, is_namespace_ ? " namespace" : ""));
  const auto first = [&](std::string command) {
    out_.push_back(std::move(command));
    out_.emplace_back("run 150 0");
  };
  first("create 1");
  if (has(Focus::kFeeds)) first("follow 1 0 1 0");
  if (has(Focus::kGroups)) first("group 1");
  if (has(Focus::kRules)) first("rule 1 1");
  if (has(Focus::kBackups) && rng_.chance(1, 2)) first("backup 1");
  if (has(Focus::kBuckets) && rng_.chance(1, 2)) first("write 1 0" + accesses(1));
  if (!rare_.empty() && rng_.chance(1, 3)) {
    const std::string_view point = rng_.pick(rare_);
    if (point != "router.gives_up") out_.push_back(fmt::format("rare {} 30", point));
  }
}

void Drawing::run(uint64_t ms) {
  out_.push_back(fmt::format("run {} {}", ms, shuffles_ ? rng_.between(1, 999) : 0));
}

void Drawing::window(int depth) {
  const auto move = static_cast<Move>(draw_weighted(rng_, moves_));
  if (depth > 2 || rng_.chance(depth == 0 ? 1 : 2, 3)) {
    make(move);
    return;
  }
  TrapChoice& trap = last_traps_.at(move);
  if (trap.command.empty() || !rng_.chance(same_traps_, 8)) trap = draw_trap(move);
  const bool lasting = trap.lasting;
  out_.push_back(trap.command);
  make(move);
  const size_t busy_before = busy_keys_.size();
  if (move == kTransact) busy_keys_.insert(busy_keys_.end(), last_keys_.begin(), last_keys_.end());
  for (uint64_t inner = rng_.between(1, 4); inner > 0; --inner) {
    if (rng_.chance(1, 4)) inject_fault();
    window(depth + 1);
  }
  // Long enough for a retry, a resolver, or a sweep.
  if (rng_.chance(lasting ? 6 : 1, 8)) run(one_of({800U, 2100U, 3600U, 3600U, 4200U, 5200U}));
  if (!lasting && rng_.chance(overlaps_, 8)) return;
  busy_keys_.resize(busy_before);
  if (lasting || rng_.chance(1, 6)) {
    out_.emplace_back("heal");
  } else {
    out_.push_back(fmt::format("release {}", rng_.below(6)));
  }
  settle();
}

TrapChoice Drawing::draw_trap(Move move) {
  constexpr std::array<std::string_view, 6> kActions = {"hold", "stall",  "lose",
                                                        "late", "refuse", "overload"};
  const size_t action = draw_weighted(rng_, actions_);
  const std::string_view stage = action >= 4    ? "request"
                                 : action >= 2  ? one_of({"request", "reply"})
                                 : move == kGet ? "entry"
                                                : one_of({"request", "request", "entry", "reply"});
  const std::vector<std::string_view> calls = calls_of(move);
  const bool lasting = rng_.chance(action >= 2 ? 2 : 1, 4) && action != 1;
  const std::string_view kind = rng_.chance(1, 10) ? one_of({"any", "record"}) : rng_.pick(calls);
  // These go to one shard, and most others to several.
  const bool to_one = kind == "decide" || kind == "write" || kind.ends_with("-drop") ||
                      kind == "activate" || kind == "create" || kind == "configure" ||
                      kind == "record" || kind == "outcome" || kind == "ack";
  const std::string where = to_one || rng_.chance(1, 2) ? "any" : std::to_string(shard());
  const uint64_t skip = kind == "position" ? rng_.below(4) : one_of({0U, 0U, 0U, 0U, 1U});
  return {fmt::format("{} {} {} {} {} {}", kActions.at(action), stage, kind, where, skip,
                      lasting ? 200 : 1),
          lasting};
}

void Drawing::inject_fault() {
  if (std::accumulate(faults_.begin(), faults_.end(), 0U) == 0) return;
  const uint64_t at = node();
  const uint64_t of = shard();
  const uint64_t kept = rng_.below(3);
  switch (static_cast<Fault>(draw_weighted(rng_, faults_))) {
    case kLeader:
      out_.push_back(fmt::format("leader {} {} {} {}", of, at, kept, rng_.below(2)));
      break;
    case kRestart:
      out_.push_back(fmt::format("restart {} {}", at, kept));
      break;
    case kSnapshot:
      out_.push_back(fmt::format("snapshot {}", of));
      break;
    case kDisconnect:
      out_.push_back(fmt::format("disconnect {}", at));
      run(one_of({5U, 300U, 900U}));
      out_.push_back(fmt::format("reconnect {}", at));
      break;
    case kRare:
    case kFaults:
      if (!rare_.empty()) out_.push_back(fmt::format("rare {} 2", rng_.pick(rare_)));
      break;
  }
}

std::vector<Key> Drawing::some_keys(uint64_t count) {
  std::vector<Key> out(keys_);
  std::iota(out.begin(), out.end(), 0);
  rng_.shuffle(out);
  out.resize(std::min(count, keys_));
  return out;
}

std::string Drawing::accesses(uint64_t count) {
  std::vector<Key> keys = some_keys(keys_);
  if (rng_.chance(free_keys_, 8)) {
    std::stable_partition(keys.begin(), keys.end(), [&](Key key) {
      return std::ranges::find(busy_keys_, key) == busy_keys_.end();
    });
  }
  // Mostly across shards.
  if (keys.size() > 2 && keys[0] % partitions_ == keys[1] % partitions_)
    std::swap(keys[1], keys[2]);
  keys.resize(std::min(count, keys_));
  last_keys_ = keys;
  std::string out;
  while (!keys.empty()) {
    out += {' ', letter_of(keys.back())};
    keys.pop_back();
    bool conditional = rng_.chance(conditions_, 8);
    if (!keys.empty() && rng_.chance(renames_, 8)) {
      out += {'<', letter_of(keys.back())};
      keys.pop_back();
    } else if (count > 1 && rng_.chance(checks_, 8)) {
      out += '?';
      conditional = true;
    } else if (rng_.chance(deletes_, 8)) {
      out += '-';
    } else {
      out += '=';
      if (has(Focus::kTimesToLive) && rng_.chance(2, 3)) out += one_of({"30", "400", "1500"});
    }
    if (conditional) out += one_of({'~', '~', '~', '~', '!', '+'});
  }
  return out;
}

void Drawing::make(Move move) {
  const uint64_t at = node();
  const uint64_t who = rng_.below(2);
  const uint64_t limit = one_of({1U, 1U, 2U, 100U});
  const int named = rng_.chance(names_, 8) ? 1 : 0;
  const auto add = [&](std::string_view verb, const std::string& rest = {}) {
    out_.push_back(fmt::format("{} {}{}", verb, at, rest));
  };
  std::string keys;
  switch (move) {
    case kTransact:
    case kWrite:
      add("write",
          fmt::format(" {}{}", named, accesses(move == kWrite ? 1 : one_of({2U, 2U, 3U}))));
      break;
    case kEmpty:
      for (Key key = 0; key < keys_; ++key)
        keys += {' ', letter_of(key), '-'};
      add("write", " 0" + keys);
      break;
    case kRetry:
    case kLookup:
      add(move == kRetry ? "retry" : "lookup", one_of({" 0", " 0", " 1"}));
      break;
    case kGet:
      for (const Key key : some_keys(one_of<uint64_t>({1, keys_, keys_})))
        keys += {' ', letter_of(key)};
      add("get", keys);
      break;
    case kFollow:
      add("follow", fmt::format(" {} {} {}", rng_.chance(1, 4) ? 1 : 0, limit, who * 300));
      break;
    case kPull:
      add("pull", fmt::format(" {} {} {}", who, limit, one_of({30U, 200U, 2000U})));
      break;
    case kAck:
      add("ack", fmt::format(" {} {}", who, one_of({0, 1, 1})));
      break;
    case kRule:
      add("rule", fmt::format(" {}", who));
      break;
    case kList:
      add("list");
      break;
    case kGroup:
      add("group");
      break;
    case kCut:
    case kBackup:
      add(move == kCut ? "cut" : "backup");
      if (move == kBackup && !rng_.chance(hurry_, 8)) run(150);
      break;
    case kCreate:
    case kDrop:
      add(move == kCreate ? "create" : "drop");
      break;
    case kUpkeep:
      for (uint64_t of = shards_ - partitions_; of < shards_; ++of)
        out_.push_back(fmt::format("upkeep {} {}", of, who));
      break;
    case kWait:
    case kMoves:
      run(one_of({300U, 800U, 1500U, 3600U}));
      return;
  }
  settle();
}

}  // namespace

Schedule draw_schedule(Rng rng) {
  return Drawing(rng).take();
}

}  // namespace drumlin::sim::routers
