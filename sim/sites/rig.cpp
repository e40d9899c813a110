#include "sim/sites/rig.h"

#include <fmt/format.h>

#include <algorithm>
#include <deque>
#include <functional>
#include <set>
#include <stdexcept>

#include "sim/rigs/wal/words.h"
#include "sim/sites/chains.h"
#include "sim/sites/churn.h"
#include "sim/sites/harness.h"
#include "sim/sites/operator.h"
#include "sim/sites/remotes/workload.h"

namespace drumlin::sim {
namespace {

using NodeFault = SitePair::NodeFault;
using LinkFault = SitePair::LinkFault;

constexpr Duration kSettleLimit = 120s;
constexpr Duration kIndexTime = 15s;  // each site looks for indexes to build every 5 s
constexpr Duration kTidyLimit = 40s;
constexpr Duration kTaskTimeout = 15s;

constexpr std::array<std::string_view, 5> kNodeFaults = {"kill", "power", "stop", "pause",
                                                         "isolate"};
constexpr std::array<std::string_view, 5> kLinkFaults = {"down", "one_way", "silent", "reset",
                                                         "slow"};

constexpr std::array<std::string_view, 5> kRemoteFaults = {"down", "hang", "lossy", "refuses",
                                                           "garbles"};

template <typename Fault>
std::optional<Fault> flag_among(Words& words, const std::array<std::string_view, 5>& names) {
  for (size_t i = 0; i < names.size(); ++i) {
    if (words.flag(names.at(i))) return static_cast<Fault>(i);
  }
  return std::nullopt;
}

struct Setting {
  explicit Setting(std::string_view line) {
    Words words(line);
    if (words.name() != kSitesRig) throw std::invalid_argument("the first command is `sites`");
    for (uint32_t& founders : pair.founders)
      founders = in_range(words.next(), 1, kMaxNodesOfSite);
    pair.shards = in_range(words.next(), 1, 256);
    seed = words.number("seed", 1);
    reactors = words.number("reactors", 1);
    pair.cut_interval = milliseconds_of(in_range(words.number("cut", 1000), 100, 10'000));
    pair.link_latency = milliseconds_of(words.number("link", 1));
    pair.feed_bytes = in_range(words.number("feed", 1U << 24U), 4096, UINT32_MAX);
    pair.inline_bytes = in_range(words.number("inline", 2048), 256, 1U << 16U);
    pair.encrypted = words.flag("encrypted");
    pair.rocksdb = words.flag("rocksdb");
    pair.drops_changes = words.flag("gaps");
    remotes = words.flag("remotes");
    buggify = in_range(words.number("buggify", 0), 0, 100);
    link = {milliseconds_of(words.number("max_lag", 0)), words.number("budget", 0)};
    words.end();
  }
  PairOptions pair;
  SiteOperator::Options link;
  uint64_t seed = 0;
  uint64_t reactors = 1;
  uint32_t buggify = 0;
  bool remotes = false;
};

class SitesHarness {
 public:
  SitesHarness(const Setting& setting, const ScheduleListener& listener,
               const observe::LogSink& log, Meter* meter)
      : listener_(listener),
        world_(make_world(setting.seed, setting.reactors, meter)),
        pair_(*world_, verdict_, setting.pair, log),
        operator_(pair_, roles_, history_, setting.link) {
    if (setting.remotes) remotes_.emplace(pair_, roles_);
    world_->chaos().set_percent(setting.buggify);
    world_->chaos().listen(std::bind_front(&SitesHarness::reached, this));
  }
  // Unwinds all fibers while the objects that they use still exist.
  ~SitesHarness() { world_.reset(); }
  SitesHarness(const SitesHarness&) = delete;
  SitesHarness& operator=(const SitesHarness&) = delete;

  SitesRun play(const Schedule& schedule) {
    size_t command = 0;
    start();
    while (!verdict_.violated() && ++command < schedule.size()) {
      if (listener_.command) listener_.command(schedule[command]);
      execute(schedule[command]);
    }
    if (!verdict_.violated()) settle(/*last=*/true);
    return run_of(*world_, verdict_, command);
  }

 private:
  using Task = std::function<void(SiteClient&)>;
  struct Aim {
    std::string probe;
    uint64_t skip = 0;
    std::function<void(SitePair::Place)> strike;
  };

  bool until(const std::function<bool()>& done, Duration limit) {
    return world_->run_until([&] { return verdict_.violated() || done(); }, world_->now() + limit);
  }
  void require(const std::function<bool()>& done, const std::string& what) {
    if (!until(done, kSettleLimit)) verdict_.liveness("settle", what + "; " + operator_.describe());
  }
  void perform(const std::string& what, Task task) {
    tasks_.push_back(std::move(task));
    require([this] { return tasks_.empty(); }, what);
  }

  // The client repeats the step, except while the sites settle.
  void add_client(const std::string& name, Duration longest_pause, const Task& step) {
    SiteClient::spawn(pair_, name, [=, this](SiteClient& client) {
      for (;; client.pause(resting_ ? 200ms : longest_pause)) {
        if (resting_) continue;
        ++working_;
        step(client);
        --working_;
      }
    });
  }

  void start() {
    SiteClient::spawn(pair_, "operator", [this](SiteClient& client) {
      for (;; client.pause(20ms)) {
        if (tasks_.empty()) continue;
        tasks_.front()(client);
        tasks_.pop_front();
      }
    });
    perform("site 0 does not start", ChainClients::prepare);
    add_client("monitor", 300ms, [this](SiteClient& client) { operator_.look(client); });
    if (remotes_) return start_remotes();
    for (uint32_t chain = 0; chain < kChains; ++chain) {
      writers_.at(chain) = {chain, chain % 2 == 0, 0, {}, {}};
      add_client(fmt::format("writer {}", chain), 200ms,
                 [this, chain](SiteClient& client) { chains_.write(client, writers_.at(chain)); });
    }
    for (const uint32_t site : {0U, 1U}) {
      add_client(fmt::format("transfers {}", site), 150ms,
                 [this](SiteClient& client) { chains_.transfer(client); });
      add_client(fmt::format("reader {}", site), 100ms, [this, site](SiteClient& client) {
        if (site == roles_.primary) client.pause(300ms);
        chains_.read(client, site);
        if (client.rng.chance(1, 4)) check_some_object(client, site, verdict_);
      });
    }
    add_client("churn", 150ms,
               [this](SiteClient& client) { change_something(client, roles_.primary); });
  }

  // With one chain, whose object is moved to the tier.
  void start_remotes() {
    perform("the remotes cannot be set up", std::bind_front(&RemoteWorkload::prepare, &*remotes_));
    add_client("writer", 400ms, [this](SiteClient& client) { chains_.write(client, writers_[0]); });
    for (const uint32_t site : {0U, 1U}) {
      add_client(fmt::format("remote writer {}", site), 300ms,
                 [this](SiteClient& client) { remotes_->change(client); });
      add_client(fmt::format("reader {}", site), 300ms, [this, site](SiteClient& client) {
        client.rng.chance(1, 4) ? chains_.read(client, site) : remotes_->read(client, site);
      });
    }
  }

  void execute(const std::string& line) {
    Words words(line);
    const std::string_view name = words.name();
    if (name == "run" || name == "await") {
      const Instant end = world_->now() + milliseconds_of(words.next());
      until([&] { return name == "await" && tasks_.empty(); }, end - world_->now());
    } else if (name == "settle") {
      settle(/*last=*/false);
    } else if (!operate(words) && !strike(words, line)) {
      throw std::invalid_argument("not a command: " + line);
    }
    words.end();
  }

  bool operate(Words& words) {
    const std::string name(words.name());
    if (name == "follow" || name == "enrol") {
      const auto goal =
          name == "follow" ? SiteOperator::Pairing::kComplete : SiteOperator::Pairing::kFilling;
      tasks_.emplace_back([this, goal](SiteClient& client) {
        const Instant end = world_->now() + kTaskTimeout;
        while (operator_.pair_sites(client) < goal && world_->now() < end)
          client.pause(100ms);
      });
    } else if (name == "switch" || name == "promote") {
      if (remotes_ && name == "promote") remotes_->note_promotion();
      tasks_.emplace_back(
          [this, name](SiteClient& client) { operator_.change_roles(client, name); });
    } else if (name == "verify") {
      tasks_.emplace_back([this](SiteClient& client) { operator_.verify(client, kTaskTimeout); });
    } else if (name == "hasty") {
      promote_at_once();
    } else if (name == "grow") {
      pair_.add_node(in_range(words.next(), 0, 1));
    } else if (name == "drain") {
      const uint32_t site = in_range(words.next(), 0, 1);
      const std::string node = fmt::format("/v1/cluster/nodes/{}", words.next());
      drained_.emplace(site, node);
      administer(site, node + "/drain");
    } else if (name == "code") {
      administer(in_range(words.next(), 0, 1), "/v1/coding?scheme=4%2B2&now");
    } else {
      return false;
    }
    return true;
  }

  // It is refused if the site has too few nodes.
  void administer(uint32_t site, const std::string& target) {
    tasks_.emplace_back([=, this](SiteClient& client) {
      if (client.ask(site, "POST", target).ok()) world_->chaos().reached("sim.site_reshaped");
    });
  }

  void promote_at_once() {
    if (remotes_) remotes_->note_promotion();
    ++working_;
    SiteClient::spawn(pair_, fmt::format("hasty operator {}", ++hasty_),
                      [this](SiteClient& client) {
                        operator_.change_roles(client, "promote");
                        --working_;
                      });
  }

  SitePair::Place place_in(Words& words) const {
    const uint32_t site = in_range(words.next(), 0, 1);
    const uint64_t node = words.next();
    return {site, node == 0 ? 0 : static_cast<uint32_t>(1 + ((node - 1) % pair_.nodes(site)))};
  }

  bool strike(Words& words, std::string_view line) {
    const std::string_view name = words.name();
    if (const auto* const fault = std::ranges::find(kNodeFaults, name);
        fault != kNodeFaults.end()) {
      const SitePair::Place place = place_in(words);
      const Duration length = milliseconds_of(words.next());
      for (uint32_t node = 1; node <= pair_.nodes(place.site); ++node) {
        if (place.node == 0 || place.node == node)
          pair_.strike(static_cast<NodeFault>(fault - kNodeFaults.begin()), {place.site, node},
                       length);
      }
    } else if (name == "link") {
      const auto kind = flag_among<LinkFault>(words, kLinkFaults);
      if (!kind) return false;
      pair_.strike(*kind, milliseconds_of(words.next()));
    } else if (name == "remote") {
      const auto kind = flag_among<RemoteServers::Fault>(words, kRemoteFaults);
      if (!kind || !remotes_) return false;
      remotes_->servers().strike(*kind, milliseconds_of(words.next()));
    } else if (name == "depose") {
      const SitePair::Place place = place_in(words);
      depose(place.site, std::max(place.node, 1U), milliseconds_of(words.next()));
    } else if (name == "skew") {
      const uint32_t site = in_range(words.next(), 0, 1);
      const Duration error = milliseconds_of(words.next());
      pair_.skew(site, words.flag("behind") ? -error : error);
    } else if (name == "hold") {
      return hold(words);
    } else {
      return name == "aim" && aim(words, line);
    }
    return true;
  }

  // When the node wakes up, it still believes that it leads, and another node is taking a cut. That
  // one hears of it, but not of all successors.
  void depose(uint32_t site, uint32_t node, Duration length) {
    const uint32_t successor = 1 + (node % pair_.nodes(site));
    if (successor == node) return;
    pair_.strike(NodeFault::kSuspend, {site, node}, length);
    pair_.separate({site, node}, successor, length + 500ms);
    world_->at(world_->now() + length - 300ms, [=, this] {
      pair_.strike(NodeFault::kSuspend, {site, successor}, 600ms);
    });
  }

  bool hold(Words& words) {
    for (const char* part : {"site/", "remote/", "router/", "replica/", "router/site_gate"}) {
      if (!words.flag(part)) continue;
      const Duration every = milliseconds_of(words.next());
      const uint32_t percent = std::string_view(part) == "site/"       ? 50
                               : std::string_view(part).ends_with('/') ? 15
                                                                       : 100;
      world_->holds().end();
      world_->holds().begin({{part, percent, static_cast<uint32_t>(world_->seed()), every,
                              milliseconds_of(words.next())}},
                            [](const Holds::Hold& /*hold*/) {});
      return true;
    }
    return false;
  }

  bool aim(Words& words, std::string_view line) {
    const size_t begin = std::min(line.find(' '), line.size() - 1) + 1;
    const std::string probe(line.substr(begin, line.find(' ', begin) - begin));
    if (!words.flag(probe)) return false;
    const uint64_t skip = words.next();
    const Duration length = milliseconds_of(words.next());
    const auto fault = flag_among<NodeFault>(words, kNodeFaults);
    if (!fault && !words.flag("down")) return false;
    aims_.push_back({probe, skip, [=, this, hasty = words.flag("hasty")](SitePair::Place place) {
                       if (listener_.event) listener_.event("aimed at " + probe);
                       fault ? pair_.strike(*fault, place, length)
                             : pair_.strike(LinkFault::kDown, length);
                       if (hasty) promote_at_once();
                     }});
    return true;
  }

  void reached(uint32_t machine, std::string_view probe) {
    if (probe.starts_with("never.")) verdict_.safety("never", std::string(probe));
    if (probe == "site.fenced_read") pair_.note_fenced_read(SitePair::place_of(machine));
    const auto aimed = std::ranges::find(aims_, probe, &Aim::probe);
    if (aimed == aims_.end() || aimed->skip-- > 0) return;
    world_->at(world_->now(),
               std::bind_front(std::move(aimed->strike), SitePair::place_of(machine)));
    aims_.erase(aimed);
  }

  void settle(bool last) {
    aims_.clear();
    pair_.heal();
    if (remotes_) remotes_->servers().heal();
    resting_ = true;
    require([this] { return working_ == 0 && tasks_.empty(); }, "requests do not end");
    perform("the sites are not paired", [this](SiteClient& client) {
      for (const auto& [site, node] : std::exchange(drained_, {}))
        client.insist(site, "POST", node + "/resume");
      while (operator_.pair_sites(client) != SiteOperator::Pairing::kComplete)
        client.pause(200ms);
      operator_.await_standby(client);
    });
    if (remotes_)
      perform("the remotes do not catch up", std::bind_front(&RemoteWorkload::judge, &*remotes_));
    perform("the sites cannot be compared", [this, last](SiteClient& client) {
      chains_.judge_losses(client);
      if (last) stop_changes(client, roles_.primary);
      compare(client);
      while (last && !operator_.verify(client, kSettleLimit))
        client.pause(200ms);
    });
    resting_ = last;
    if (last && !verdict_.violated()) await_rest();
  }

  // Keys expire and indexes are built meanwhile, so only a difference that stays counts.
  void compare(SiteClient& client) {
    std::string before;
    for (Instant since = world_->now(); world_->now() - since < kIndexTime; client.pause(4s)) {
      const auto wanted = describe_site(client, roles_.primary);
      operator_.await_standby(client);
      const auto found = describe_site(client, other_site(roles_.primary));
      verdict_.evaluated("equal", wanted.size());
      if (found == wanted) return;
      const auto [ours, theirs] = std::ranges::mismatch(wanted, found);
      const std::string difference =
          fmt::format("the primary has {}\nand the standby {}", ours == wanted.end() ? "" : *ours,
                      theirs == found.end() ? "" : *theirs);
      if (std::exchange(before, difference) != difference) since = world_->now();
    }
    verdict_.safety("equal", before);
  }

  void await_rest() {
    const Instant end = world_->now() + kTidyLimit;
    const auto untidy = [this] {
      const std::string why = remotes_ ? remotes_->untidy() : "";
      return why.empty() ? pair_.untidy() : why;
    };
    for (std::string why; !(why = untidy()).empty() && !verdict_.violated();) {
      if (world_->now() >= end) return verdict_.liveness("tidy", why);
      world_->run_for(1s);
    }
  }

  const ScheduleListener& listener_;
  Verdict verdict_;
  std::unique_ptr<World> world_;
  SitePair pair_;
  SiteRoles roles_;
  ChainHistory history_{pair_, roles_};
  ChainClients chains_{pair_, roles_, history_};
  SiteOperator operator_;
  std::optional<RemoteWorkload> remotes_;
  std::array<ChainClients::Writer, kChains> writers_{};
  std::deque<Task> tasks_;  // the first is in progress
  std::vector<Aim> aims_;
  std::set<std::pair<uint32_t, std::string>> drained_;
  bool resting_ = false;
  uint32_t working_ = 0;  // clients in a step
  uint32_t hasty_ = 0;
};

}  // namespace

SitesRun play_sites(const Schedule& schedule, const ScheduleListener& listener,
                    const observe::LogSink& log, Meter* meter) {
  const Setting setting(schedule.empty() ? "" : schedule.front());
  if (listener.command) listener.command(schedule.front());
  return SitesHarness(setting, listener, log, meter).play(schedule);
}

}  // namespace drumlin::sim
