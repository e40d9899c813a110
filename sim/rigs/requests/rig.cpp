#include "sim/rigs/requests/rig.h"

#include <fmt/format.h>

#include <algorithm>
#include <stdexcept>
#include <utility>

#include "base/text/text.h"
#include "sim/rigs/requests/draw.h"
#include "sim/rigs/requests/serial_order.h"
#include "sim/rigs/shards/scheduled_rig.h"

namespace drumlin::sim::requests {
namespace {

constexpr uint32_t kNodes = 2;
constexpr size_t kMaxOverlapping = 6;  // each doubles the orders to try
// A request that has not ended after this time waits for a held call.
constexpr Duration kBlocked = 60ms;
// Resolvers and sweeps end what an interrupted request has left, a few seconds after it.
constexpr Duration kCleanUp = 12s;
constexpr Duration kLongestWait = 60s;
constexpr std::string_view kBeforeOtherWay = " ~~ ";

// The second part is empty if the text has only one.
std::pair<std::string_view, std::string_view> first_way_and_rest(std::string_view text) {
  const size_t at = text.find(kBeforeOtherWay);
  if (at == std::string_view::npos) return {text, {}};
  return {text.substr(0, at), text.substr(at + kBeforeOtherWay.size())};
}

// The words of a command, taken from left to right. Each call throws if the next word does not fit.
class Command {
 public:
  explicit Command(std::string_view line) : line_(line), rest_(line) {}

  [[noreturn]] void reject() const {
    throw std::invalid_argument("not a command of requests: " + std::string(line_));
  }
  std::string_view word() {
    const std::string_view out = rest_.substr(0, rest_.find(' '));
    if (out.empty()) reject();
    rest_.remove_prefix(std::min(rest_.size(), out.size() + 1));
    return out;
  }
  uint32_t number(uint64_t low, uint64_t high) {
    const auto value = parse_unsigned(word());
    if (!value || *value < low || *value > high) reject();
    return static_cast<uint32_t>(*value);
  }
  template <typename T>
  T choice(std::initializer_list<std::pair<std::string_view, T>> choices) {
    const auto found = std::ranges::find(choices, word(), &std::pair<std::string_view, T>::first);
    if (found == choices.end()) reject();
    return found->second;
  }
  NodeId node() { return NodeId(number(1, kNodes)); }
  std::string_view rest() { return std::exchange(rest_, {}); }

 private:
  const std::string_view line_;
  std::string_view rest_;
};

routers::Layout layout_of(const Schedule& schedule) {
  Command in(schedule.empty() ? std::string_view() : schedule.front());
  if (in.word() != "requests") in.reject();
  routers::Layout out{.nodes = kNodes, .day = 24h};
  out.shards = in.number(1, 8);
  out.partitions = in.choice<uint32_t>({{"1", 1}, {"4", 4}});
  if (!in.rest().empty()) in.reject();
  return out;
}

routers::Trap trap_of(Command& in) {
  using Action = routers::Trap::Action;
  using routers::Stage;
  routers::Trap out;
  out.action = in.choice<Action>(
      {{"hold", Action::kHold}, {"lose", Action::kLose}, {"late", Action::kLate}});
  out.stage = in.choice<Stage>(
      {{"request", Stage::kRequest}, {"entry", Stage::kEntry}, {"reply", Stage::kReply}});
  if (out.stage == Stage::kEntry && out.action != Action::kHold) in.reject();
  out.skip = in.number(0, 1000);
  return out;
}

class Play {
 public:
  Play(Scheduler& scheduler, const routers::Layout& layout, const ScheduleListener& listener)
      : scheduler_(scheduler), layout_(layout), service_(scheduler, layout, listener) {}

  routers::Environment& environment() { return service_.environment(); }
  void command(std::string_view line);
  // Ends the overlap, if there is one, and judges its requests.
  void end();

 private:
  void require(const std::string& problem) {
    if (!environment().check(problem.empty())) environment().fail(problem);
  }
  // The nodes take turns, so that each reads with caches that the other's changes have outdated.
  State look() { return {service_, NodeId(++looks_ % kNodes + 1), watched_}; }
  const State& state() { return state_ ? *state_ : state_.emplace(look()); }
  void begin(NodeId node, std::string_view text);
  void ask(NodeId node, std::string_view text);
  Answer ask_alone(NodeId node, std::string_view text);
  void ask_both_ways(NodeId node, std::string_view text);
  void after_fault();
  void judge(const Episode& episode, bool compares);

  Scheduler& scheduler_;
  const routers::Layout& layout_;
  Service service_;
  Watched watched_;
  std::optional<State> state_;  // before the requests that are not judged yet
  uint64_t looks_ = 0;
  std::optional<Episode> overlap_;
  std::vector<Service::Pending> pending_;  // by request of the overlap
  bool interrupted_ = false;               // the overlap has met a fault
};

void Play::command(std::string_view line) {
  Command in(line);
  const std::string_view verb = in.word();
  if (verb == "watch" || verb == "versions") {
    end();
    (verb == "watch" ? watched_.requests : watched_.buckets).emplace_back(in.rest());
    state_.reset();
  } else if (verb == "ask") {
    const NodeId node = in.node();
    ask(node, in.rest());
  } else if (verb == "begin") {
    end();
    const NodeId node = in.node();
    const routers::Trap trap = trap_of(in);
    state();
    overlap_.emplace(Episode{service_.image(), {}, true});
    interrupted_ = trap.action != routers::Trap::Action::kHold;
    service_.cluster().messages().set(trap);
    begin(node, in.rest());
    service_.cluster().messages().remove_traps();
  } else if (verb == "end") {
    end();
  } else if (verb == "restart") {
    service_.restart(in.node());
    after_fault();
  } else if (verb == "leader") {
    const uint32_t shard = in.number(0, layout_.shards - 1);
    service_.cluster().change_leader(shard, in.node(), 1, false);
    after_fault();
  } else {
    in.reject();
  }
  if (!in.rest().empty()) in.reject();
}

void Play::begin(NodeId node, std::string_view text) {
  const Request request = Request::parse(state().with_versions(text));
  overlap_->requests.push_back({request});
  service_.await(pending_.emplace_back(service_.begin(node, request)), kBlocked);
}

void Play::ask(NodeId node, std::string_view text) {
  if (text.contains(kBeforeOtherWay)) return ask_both_ways(node, text);
  // Only the first request may overlap others, and one with an unknown outcome has not ended.
  const auto is_open = [](const Service::Pending& each) {
    return !*each || (*each)->has_unknown_outcome();
  };
  if (pending_.size() == kMaxOverlapping || (pending_.size() > 1 && is_open(pending_.back())))
    end();
  if (overlap_) return begin(node, text);
  ask_alone(node, text);
}

Answer Play::ask_alone(NodeId node, std::string_view text) {
  const Request request = Request::parse(state().with_versions(text));
  // A comparison needs new nodes, which cost more than several requests.
  const bool compares = looks_ % 3 == 0 && !(watched_.requests.empty() && watched_.buckets.empty());
  Episode episode{compares ? service_.image() : Service::Image(), {}};
  episode.requests.push_back({request, service_.ask(node, request)});
  service_.drain();
  judge(episode, compares);
  return episode.requests.front().answer;
}

void Play::ask_both_ways(NodeId node, std::string_view text) {
  end();
  const auto [plain, rest] = first_way_and_rest(text);
  const auto [other, secret] = first_way_and_rest(rest);
  if (ask_alone(node, plain).status != 403) return;
  const Answer answer = ask_alone(node, other);
  const bool holds = secret.empty() ? answer.status == 403 : !answer.body.contains(secret);
  require(holds ? "" : fmt::format("{} is denied, but {} gets {}", plain, other, answer.essence()));
}

void Play::after_fault() {
  interrupted_ = true;
  if (overlap_ || !state_) return;
  const std::string difference = look().difference_from(*state_);
  require(difference.empty() ? "" : "without any request, the state has " + difference);
}

void Play::end() {
  if (!overlap_) return;
  service_.cluster().heal();
  for (size_t i = 0; i < pending_.size(); ++i) {
    if (!service_.await(pending_[i], kLongestWait)) return require("a request does not end");
    overlap_->requests[i].answer = **pending_[i];
    interrupted_ = interrupted_ || (*pending_[i])->status >= 500;
  }
  service_.drain();
  if (interrupted_) service_.cluster().run(kCleanUp, 0);
  pending_.clear();
  judge(*std::exchange(overlap_, std::nullopt), true);
}

void Play::judge(const Episode& episode, bool compares) {
  const State before = std::exchange(*state_, look());
  bool bypassed = false;
  bool unheld = false;
  bool all_refused = true;
  for (const auto& [request, answer] : episode.requests) {
    if (environment().reports())
      environment().report(
          fmt::format("{} {}: {}", request.method, request.target, answer.essence()));
    require(episode.disturbed ||
                    (answer.status != 0 && (answer.status < 500 || answer.status == 501))
                ? ""
                : "a request fails without any fault: " + answer.body);
    if (answer.is_refusal()) continue;
    all_refused = false;
    bypassed = bypassed || request.headers.has("x-amz-bypass-governance-retention");
    unheld = unheld || request.body.find("<Status>OFF<") != std::string::npos;
  }
  require(before.broken_lock(*state_, bypassed, unheld));
  const auto& [first, answer] = episode.requests.front();
  if (episode.requests.size() == 1 && first.method == "DELETE" && answer.status == 204 &&
      watched_.buckets == std::vector{first.target.substr(1)}) {
    require(before.has_versions() ? "a bucket with versions is deleted" : "");
  }
  if (all_refused) {
    const std::string difference = state_->difference_from(before);
    require(difference.empty() ? "" : "after a refusal, the state has " + difference);
  }
  if (!compares) return;
  const std::string why = why_no_order_fits(scheduler_, layout_, watched_, episode, *state_);
  require(why.empty() ? "" : "no order of the requests on new nodes has this result: " + why);
}

std::optional<Failure> play_on(Scheduler& scheduler, const Schedule& schedule, uint64_t& checks,
                               const ScheduleListener& listener) {
  const routers::Layout layout = layout_of(schedule);
  if (listener.command) listener.command(schedule.front());
  Play play(scheduler, layout, listener);
  const std::optional<std::string>& violation = play.environment().violation();
  size_t at = 0;
  while (!violation && ++at < schedule.size()) {
    if (listener.command) listener.command(schedule[at]);
    play.command(schedule[at]);
  }
  if (!violation) play.end();
  checks += play.environment().checks();
  if (violation) return Failure{false, at, *violation};
  return std::nullopt;
}

}  // namespace
}  // namespace drumlin::sim::requests

namespace drumlin::sim {

const Rig kRequestsRig =
    routers::scheduled_rig<requests::play_on>("requests", requests::draw_schedule);

}  // namespace drumlin::sim
