#include "sim/rigs/shards/rig.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <set>
#include <stdexcept>

#include "base/text/text.h"
#include "sim/rigs/shards/clients.h"
#include "sim/rigs/shards/draw.h"
#include "sim/rigs/shards/scheduled_rig.h"

namespace drumlin::sim::routers {
namespace {

constexpr uint64_t kMaxNumber = 1'000'000'000;
constexpr uint64_t kMaxMs = 600'000;
// Covers the longest deadline of a client, and a few rounds of the slowest background work.
constexpr Duration kRecovery = 60s;

// The words of a command, taken from left to right. Each call throws if the next word does not fit.
class Words {
 public:
  explicit Words(std::string_view line) : line_(line), rest_(line) {}

  [[noreturn]] void reject() const {
    throw std::invalid_argument("not a command of routers: " + std::string(line_));
  }
  bool empty() const { return rest_.empty(); }
  std::string_view next() {
    const std::string_view word = rest_.substr(0, rest_.find(' '));
    if (word.empty()) reject();
    rest_.remove_prefix(std::min(rest_.size(), word.size() + 1));
    return word;
  }
  uint32_t number_in(std::string_view word, uint64_t low, uint64_t high) const {
    const auto value = parse_unsigned(word);
    if (!value || *value < low || *value > high) reject();
    return static_cast<uint32_t>(*value);
  }
  uint32_t number(uint64_t low = 0, uint64_t high = kMaxNumber) {
    return number_in(next(), low, high);
  }
  bool flag() { return number(0, 1) == 1; }
  Duration time(uint64_t low = 0) { return std::chrono::milliseconds(number(low, kMaxMs)); }

 private:
  const std::string_view line_;
  std::string_view rest_;
};

Layout layout_of(const Schedule& schedule) {
  Words in(schedule.empty() ? std::string_view() : schedule.front());
  if (in.next() != "routers") in.reject();
  Layout out;
  out.nodes = in.number(1, 8);
  out.shards = in.number(1, 8);
  out.partitions = in.number(1, out.shards);
  out.keys = in.number(2, 26);
  out.deadline = std::chrono::milliseconds(in.number(1, 20'000));
  out.day = std::chrono::milliseconds(in.number(100));
  out.is_namespace = !in.empty();
  if (out.is_namespace && (in.next() != "namespace" || !in.empty())) in.reject();
  out.choose_names();
  return out;
}

template <typename T, size_t N>
std::optional<T> named(const std::array<std::string_view, N>& names, std::string_view word) {
  const auto found = std::ranges::find(names, word);
  return found == names.end() ? std::nullopt : std::optional(static_cast<T>(found - names.begin()));
}

class Play {
 public:
  Play(Environment& environment, const Layout& layout)
      : environment_(environment), layout_(layout), clients_(environment, layout) {}

  void command(std::string_view line) {
    Words in(line);
    const std::string_view verb = in.next();
    if (!fault(verb, in) && !request(verb, in)) in.reject();
    if (!in.empty()) in.reject();
    environment_.scheduler().run_ready();
  }

  // Ends all faults. Returns what does not recover; empty: nothing.
  std::string recover();

 private:
  Cluster& cluster() { return clients_.cluster(); }
  NodeId node(Words& in) const { return NodeId(in.number(1, layout_.nodes)); }
  uint32_t shard(Words& in) const { return in.number(0, layout_.shards - 1); }
  Key key(const Words& in, char letter) const {
    if (letter < 'a' || letter >= letter_of(layout_.keys)) in.reject();
    return static_cast<Key>(letter - 'a');
  }
  Access access(Words& in) const;
  std::vector<Access> accesses(Words& in) const;
  Trap trap(Trap::Action action, Words& in) const;
  bool fault(std::string_view verb, Words& in);
  bool request(std::string_view verb, Words& in);
  std::string unfinished();

  Environment& environment_;
  const Layout& layout_;
  Clients clients_;
};

Access Play::access(Words& in) const {
  std::string_view word = in.next();
  if (word.size() < 2) in.reject();
  Access out;
  out.key = key(in, word[0]);
  const char kind = word[1];
  word.remove_prefix(2);
  if (word.ends_with('!')) out.when = Access::When::kAbsent;
  if (word.ends_with('+')) out.when = Access::When::kPresent;
  if (word.ends_with('~')) {
    out.etag = clients_.model().etag_of(out.key);
    out.when = out.etag.empty() ? Access::When::kAbsent : Access::When::kEtag;
  }
  if (out.when != Access::When::kAlways) word.remove_suffix(1);
  if (kind == '=') {
    out.kind = Access::Kind::kPut;
    if (!word.empty()) out.ttl = std::chrono::milliseconds(in.number_in(word, 1, 10'000));
  } else if (kind == '<' && word.size() == 1 && !layout_.is_namespace) {
    out.kind = Access::Kind::kMove;
    out.source = key(in, word[0]);
  } else if ((kind == '-' || kind == '?') && word.empty()) {
    out.kind = kind == '-' ? Access::Kind::kDelete : Access::Kind::kCheck;
  } else {
    in.reject();
  }
  return out;
}

// A write names each key once.
std::vector<Access> Play::accesses(Words& in) const {
  std::vector<Access> out;
  std::set<Key> keys;
  do {
    const Access& added = out.emplace_back(access(in));
    if (!keys.insert(added.key).second) in.reject();
    if (added.kind == Access::Kind::kMove && !keys.insert(added.source).second) in.reject();
  } while (!in.empty());
  return out;
}

Trap Play::trap(Trap::Action action, Words& in) const {
  Trap out;
  out.action = action;
  const auto stage =
      named<Stage>(std::array<std::string_view, 3>{"request", "entry", "reply"}, in.next());
  if (!stage) in.reject();
  out.stage = *stage;
  // A log loses entries only at a change of leader, and only a request can be refused.
  const bool only_delays = action == Trap::Action::kHold || action == Trap::Action::kStall;
  if (out.stage == Stage::kEntry && !only_delays) in.reject();
  if (out.stage != Stage::kRequest && action >= Trap::Action::kRefuse) in.reject();
  if (const std::string_view kind = in.next(); kind != "any") {
    if (!is_kind(kind)) in.reject();
    out.kind = kind;
  }
  if (const std::string_view word = in.next(); word != "any")
    out.shard = in.number_in(word, 0, layout_.shards - 1);
  out.skip = in.number();
  out.count = in.number(1);
  return out;
}

bool Play::fault(std::string_view verb, Words& in) {
  constexpr std::array<std::string_view, 6> kActions = {"hold", "stall",  "lose",
                                                        "late", "refuse", "overload"};
  if (verb == "run") {
    const Duration length = in.time();
    cluster().run(length, in.number());
  } else if (verb == "step") {
    cluster().step(in.number());
  } else if (const auto action = named<Trap::Action>(kActions, verb)) {
    cluster().messages().set(trap(*action, in));
  } else if (verb == "release") {
    cluster().messages().release(in.number());
  } else if (verb == "leader") {
    const uint32_t of = shard(in);
    const NodeId to = node(in);
    const size_t kept = in.number();
    cluster().change_leader(of, to, kept, in.flag());
  } else if (verb == "restart") {
    const NodeId id = node(in);
    cluster().restart(id, in.number());
  } else if (verb == "snapshot") {
    cluster().reload(shard(in));
  } else if (verb == "upkeep") {
    const uint32_t of = shard(in);
    shard::FeedLimits limits;
    if (in.flag()) {
      limits.bytes = 0;
      clients_.allow_gaps();
    }
    cluster().upkeep(of, limits);
  } else if (verb == "disconnect") {
    cluster().disconnect(node(in));
  } else if (verb == "reconnect") {
    cluster().reconnect(node(in));
  } else if (verb == "rare") {
    const std::string_view point = in.next();
    environment_.make_rare(point, in.number());
  } else if (verb == "heal") {
    cluster().heal();
  } else {
    return false;
  }
  return true;
}

bool Play::request(std::string_view verb, Words& in) {
  const NodeId at = node(in);
  if (verb == "write") {
    const bool has_name = in.flag();
    clients_.write(at, accesses(in), has_name);
  } else if (verb == "get") {
    std::vector<Key> keys;
    do {
      const std::string_view word = in.next();
      keys.push_back(key(in, word.size() == 1 ? word[0] : ' '));
    } while (!in.empty());
    clients_.get(at, std::move(keys));
  } else if (verb == "follow") {
    const uint32_t follower = in.number(0, Clients::kFollowers - 1);
    const size_t limit = in.number(1, 1000);
    clients_.follow(at, follower, limit, in.time());
  } else if (verb == "pull") {
    const uint32_t worker = in.number(0, Clients::kWorkers - 1);
    const size_t limit = in.number(1, 1000);
    clients_.pull(at, worker, limit, std::chrono::milliseconds(in.number(1, 10'000)));
  } else if (verb == "ack") {
    const uint32_t worker = in.number(0, Clients::kWorkers - 1);
    clients_.ack(at, worker, in.flag());
  } else if (verb == "retry") {
    clients_.retry(at, in.number());
  } else if (verb == "lookup") {
    clients_.look_up(at, in.number());
  } else if (verb == "rule") {
    clients_.set_rule(at, in.flag());
  } else if (verb == "list") {
    clients_.list(at);
  } else if (verb == "create") {
    clients_.create(at);
  } else if (verb == "drop") {
    clients_.drop(at);
  } else if (verb == "group") {
    clients_.declare_group(at);
  } else if (verb == "cut") {
    clients_.cut(at);
  } else if (verb == "backup") {
    clients_.back_up(at);
  } else {
    return false;
  }
  return true;
}

// Work that the nodes must complete by themselves.
std::string Play::unfinished() {
  if (clients_.running() > 0) return "a request does not end";
  if (cluster().messages().waiting() > 0) return "the nodes never stop sending messages";
  for (uint32_t shard = 0; shard < layout_.shards; ++shard) {
    if (cluster().log(shard).state().locks().size() > 0)
      return fmt::format("a transaction stays open in shard {}", shard);
  }
  const auto record = clients_.bucket_record();
  if (record && record->state != shard::BucketState::kActive)
    return "a change of the bucket stays unfinished";
  const bool has_rule = record && !record->setting(shard::kLifecycleItem).empty();
  return clients_.model().outstanding(has_rule && layout_.day < kRecovery / 4);
}

std::string Play::recover() {
  const NodeId first(1);
  const Instant until = environment_.now() + kRecovery;
  const auto idle = [&] { return clients_.running() == 0; };
  const auto at_rest = [&] { return idle() && cluster().messages().waiting() == 0; };
  const auto in_time = [&] { return environment_.now() < until && !environment_.violation(); };
  cluster().heal();
  cluster().run(kRecovery, 0, at_rest);
  while (!unfinished().empty()) {
    if (!in_time()) return unfinished();
    cluster().run(250ms, 0);
    cluster().run(1s, 0, at_rest);
  }
  const size_t failures = clients_.failures();
  while (clients_.fetch_missing_changes(first)) {
    if (!in_time()) return "a follower or the consumer group does not get all changes";
    cluster().run(kRecovery, 0, idle);
  }
  // A lock, a queue or a closed partition that is left would make these fail.
  clients_.list(first);
  std::vector<Access> all;
  for (Key key = 0; key < layout_.keys; ++key)
    all.push_back({key, Access::Kind::kCheck});
  clients_.write(first, std::move(all), false);
  cluster().run(kRecovery, 0, idle);
  return idle() && clients_.failures() == failures ? "" : "a request fails without any fault";
}

std::optional<Failure> play_on(Scheduler& scheduler, const Schedule& schedule, uint64_t& checks,
                               const ScheduleListener& listener) {
  const Layout layout = layout_of(schedule);
  if (listener.command) listener.command(schedule.front());
  Environment environment(scheduler, listener);
  Play play(environment, layout);
  size_t at = 0;
  while (!environment.violation() && ++at < schedule.size()) {
    if (listener.command) listener.command(schedule[at]);
    play.command(schedule[at]);
  }
  const std::string stuck = environment.violation() ? std::string() : play.recover();
  checks += environment.checks();
  if (environment.violation()) return Failure{false, at, *environment.violation()};
  if (!stuck.empty()) return Failure{true, at, stuck};
  return std::nullopt;
}

}  // namespace
}  // namespace drumlin::sim::routers

namespace drumlin::sim {

const Rig kRoutersRig = routers::scheduled_rig<routers::play_on>("routers", routers::draw_schedule);

}  // namespace drumlin::sim
