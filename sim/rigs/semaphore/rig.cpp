#include "sim/rigs/semaphore/rig.h"

#include <deque>
#include <sstream>
#include <stdexcept>

#include "sim/runtime/world.h"

namespace drumlin::sim {
namespace {

struct Taker {
  size_t wanted = 0;
  Instant due{};
  Cancellation stop;
  enum class State : uint8_t { kWaits, kHolds, kGone } state = State::kWaits;
};

struct Violation : std::runtime_error {
  using std::runtime_error::runtime_error;
};

void require(bool holds, const std::string& what) {
  if (!holds) throw Violation(what);
}

class Play {
 public:
  Play(size_t total, const ScheduleListener& listener)
      : listener_(listener),
        runtime_(world_.client_runtime("permits")),
        permits_(world_.scheduler(), runtime_.clock(), total) {}
  // The fibers end while their permits still exist.
  ~Play() { let_go(); }
  Play(const Play&) = delete;
  Play& operator=(const Play&) = delete;

  void command(const std::string& line) {
    if (listener_.command) listener_.command(line);
    std::istringstream in(line);
    std::string word;
    size_t n = 0;
    in >> word >> n;
    if (word == "take") {
      int64_t ms = 0;
      in >> ms;
      take(n, std::chrono::milliseconds(ms));
    } else if (word == "pass") {
      world_.run_for(std::chrono::milliseconds(n));
    } else if (word == "give" || word == "cancel") {
      if (n == 0 || n > takers_.size()) in.setstate(std::ios::failbit);
      if (in) word == "give" ? give(takers_[n - 1]) : takers_[n - 1].stop.cancel();
    } else {
      in.setstate(std::ios::failbit);
    }
    if (!in) throw std::invalid_argument("not a command of permits: " + line);
    world_.run_for(Duration(0));
    check();
  }

  void let_go() {
    for (Taker& taker : takers_) {
      taker.stop.cancel();
      world_.run_for(Duration(0));
      give(taker);
      world_.run_for(Duration(0));
    }
  }
  void recover() {
    let_go();
    require(permits_.available() == permits_.total(), "all was given back, and some permits lack");
  }

 private:
  using State = Taker::State;

  void take(size_t n, Duration timeout) {
    const size_t number = takers_.size() + 1;
    Taker& taker = takers_.emplace_back();
    taker.wanted = n;
    taker.due = world_.now() + timeout;
    runtime_.spawn("taker", [this, number, &taker] {
      const Status status = permits_.acquire(taker.wanted, taker.due, &taker.stop);
      taker.state = status.ok() ? State::kHolds : State::kGone;
      if (status.is(Code::kTimeout) && world_.now() < taker.due) too_early_ = number;
      if (listener_.event) listener_.event(std::to_string(number) + ": " + status.to_string());
    });
  }
  void give(Taker& taker) {
    if (taker.state != State::kHolds) return;
    taker.state = State::kGone;
    permits_.release(taker.wanted);
  }

  void check() const {
    size_t held = 0;
    const Taker* first = nullptr;
    for (const Taker& taker : takers_) {
      if (taker.state == State::kHolds) {
        held += taker.wanted;
        require(first == nullptr, "a fiber got its permits before one that had come earlier");
      } else if (taker.state == State::kWaits) {
        require(taker.due > world_.now(), "a fiber waits after its deadline");
        require(!taker.stop.cancelled(), "a fiber waits after it was cancelled");
        if (first == nullptr) first = &taker;
      }
    }
    require(too_early_ == 0, "a fiber gave up before its deadline");
    require(permits_.available() + held == permits_.total(), "permits are lost or invented");
    require(first == nullptr || first->wanted > permits_.available(),
            "the first fiber in line waits for permits that are free");
  }

  const ScheduleListener& listener_;
  World world_{1};
  Runtime& runtime_;
  Semaphore permits_;
  std::deque<Taker> takers_;
  size_t too_early_ = 0;
};

size_t total_of(const Schedule& schedule) {
  std::istringstream in(schedule.empty() ? "" : schedule.front());
  std::string word;
  size_t total = 0;
  if (!(in >> word >> total) || word != "permits" || total == 0)
    throw std::invalid_argument("a schedule of permits begins with: permits TOTAL");
  return total;
}

std::optional<Failure> play(const Schedule& schedule, uint64_t& checks,
                            const ScheduleListener& listener) {
  size_t at = 0;
  try {
    Play run(total_of(schedule), listener);
    while (++at < schedule.size())
      run.command(schedule[at]);
    run.recover();
    checks += schedule.size();
    return std::nullopt;
  } catch (const Violation& violation) {
    return Failure{false, at, violation.what()};
  }
}

Schedule draw(Rng rng) {
  const uint64_t total = rng.between(1, 12);
  Schedule out = {"permits " + std::to_string(total)};
  const uint64_t commands = rng.between(5, 30);
  for (uint64_t takers = 0; out.size() < commands;) {
    const uint64_t kind = takers == 0 ? 0 : rng.below(8);
    const std::string any = std::to_string(takers == 0 ? 1 : rng.between(1, takers));
    if (kind < 3) {
      const uint64_t wanted = rng.between(1, total);
      out.push_back("take " + std::to_string(wanted) + " " + std::to_string(rng.below(40)));
      ++takers;
    } else if (kind < 6) {
      out.push_back("give " + any);
    } else {
      out.push_back(kind == 6 ? "cancel " + any : "pass " + std::to_string(rng.below(20)));
    }
  }
  return out;
}

}  // namespace

const Rig kPermitsRig{"permits", draw, play};

}  // namespace drumlin::sim
