#include "sim/sites/hosts/rig.h"

#include <array>
#include <set>

#include "base/search.h"
#include "node/parts.h"
#include "sim/rigs/wal/words.h"
#include "sim/sites/client.h"
#include "sim/sites/harness.h"
#include "sim/sites/hosts/checker.h"

namespace drumlin::sim {
namespace {

constexpr Duration kHostsSettleLimit = 90s;
constexpr std::array<std::string_view, 5> kHostFaults = {"power", "pause", "isolate", "stall",
                                                         "full"};

PairOptions hosts_options(Words& words) {
  PairOptions out;
  out.founders = {in_range(words.next(), 1, kMaxNodesOfSite), 0};
  out.shards = in_range(words.next(), 1, 256);
  out.hosts = std::to_string(in_range(words.next(), 111'111, 999'999));
  out.feed_bytes = 1U << 20U;
  out.inline_bytes = 1024;
  return out;
}

class HostsHarness {
 public:
  HostsHarness(Words& first, const observe::LogSink& log, Meter* meter)
      : world_(make_world(first.number("seed", 1), first.number("reactors", 1), meter)),
        pair_(*world_, verdict_, hosts_options(first), log) {}
  // Unwinds all fibers while the objects that they use still exist.
  ~HostsHarness() { world_.reset(); }
  HostsHarness(const HostsHarness&) = delete;
  HostsHarness& operator=(const HostsHarness&) = delete;

  SitesRun play(const Schedule& schedule, uint32_t buggify, const ScheduleListener& listener) {
    world_->chaos().set_percent(buggify);
    as_client([this](SiteClient& client) { write(client); });
    // Founders name their hosts one by one, and until then a replica may move to a shared one.
    await([this] { return checker_.unsettled(); });
    watch();
    size_t command = 0;
    while (!verdict_.violated() && ++command < schedule.size()) {
      if (listener.command) listener.command(schedule[command]);
      execute(schedule[command]);
    }
    settle();
    if (!verdict_.violated() && checker_.hosts().size() >= 3) {
      check_clocks();
      lose_a_host();
    }
    as_client([this](SiteClient& client) { read_all(client); });
    await_clients("acknowledged writes cannot be read");
    return run_of(*world_, verdict_, command);
  }

 private:
  static std::string target_of_write(uint64_t number) {
    return fmt::format("/v1/s3/data/{}", number);
  }
  static std::string bytes_of_write(uint64_t number) {
    return fmt::format("{:.>{}}", number, Rng(number).log_uniform(200, 8000));
  }

  void as_client(const std::function<void(SiteClient&)>& work) {
    ++working_;
    SiteClient::spawn(pair_, fmt::format("client {}", ++clients_),
                      [this, work](SiteClient& client) {
                        work(client);
                        --working_;
                      });
  }

  void write(SiteClient& client) {
    client.insist(0, "PUT", "/v1/s3/data");
    for (uint64_t number = 1; !settling_; ++number, client.pause(500ms)) {
      if (client.ask(0, "PUT", target_of_write(number), bytes_of_write(number)).ok())
        acknowledged_.push_back(number);
    }
  }

  void read_all(SiteClient& client) {
    for (const uint64_t number : acknowledged_) {
      verdict_.evaluated("hosts");
      if (client.insist(0, "GET", target_of_write(number)).body != bytes_of_write(number))
        verdict_.safety("hosts", target_of_write(number) + " was acknowledged, and is lost");
    }
  }

  void watch() {
    checker_.look();
    world_->at(world_->now() + 20ms, [this] { watch(); });
  }

  void pass(Duration time) {
    world_->run_until([this] { return verdict_.violated(); }, world_->now() + time);
  }

  void await(const std::function<std::string()>& obstacle) {
    const Instant end = world_->now() + kHostsSettleLimit;
    for (std::string why; !verdict_.violated() && !(why = obstacle()).empty(); pass(200ms)) {
      if (world_->now() >= end) verdict_.liveness("hosts", why);
    }
  }

  void await_clients(const std::string& otherwise) {
    await([&] { return working_ == 0 ? std::string() : otherwise; });
  }

  void administer(const std::string& target) {
    as_client([target](SiteClient& client) { client.insist(0, "POST", target); });
  }

  uint32_t node_in(Words& words) const {
    return 1 + ((in_range(words.next(), 1, kMaxNodesOfSite) - 1) % pair_.nodes(0));
  }

  void execute(const std::string& line) {
    Words words(line);
    const std::string_view name = words.name();
    if (name == "run") {
      pass(milliseconds_of(words.next()));
    } else if (name == "grow") {
      pair_.add_node(0);
    } else if (name == "drain") {
      administer(fmt::format("/v1/cluster/nodes/{}/drain", *drained_.insert(node_in(words)).first));
    } else if (name == "move") {
      const uint64_t shard = words.next();
      const uint32_t from = node_in(words);
      administer(
          fmt::format("/v1/cluster/moves?shard={}&from={}&to={}", shard, from, node_in(words)));
    } else if (name == "code") {
      administer("/v1/coding?scheme=4%2B2&now");
    } else if (name == "kill") {
      const uint32_t node = node_in(words);
      pair_.strike(SitePair::NodeFault::kKill, {0, node}, milliseconds_of(words.next()));
    } else if (contains(kHostFaults, name)) {
      const auto host = static_cast<char>('0' + in_range(words.next(), 1, 9));
      strike(name, checker_.hosts()[host], milliseconds_of(words.next()));
    } else {
      throw std::invalid_argument("not a command: " + line);
    }
    words.end();
  }

  void strike(std::string_view fault, const std::vector<uint32_t>& nodes, Duration length) {
    for (const uint32_t node : nodes) {
      if (fault == "power") pair_.strike(SitePair::NodeFault::kPower, {0, node}, length);
      if (fault == "pause") pair_.strike(SitePair::NodeFault::kSuspend, {0, node}, length);
      if (fault == "stall") pair_.machine({0, node}).disk().stall_until(world_->now() + length);
      if (fault == "full") fill(pair_.machine({0, node}), length);
      for (uint32_t other = 1; fault == "isolate" && other <= pair_.nodes(0); ++other) {
        if (!contains(nodes, other)) pair_.separate({0, node}, other, length);
      }
    }
    faults_end_ = std::max(faults_end_, world_->now() + length);
  }

  // Leaves less than the reserve, with which a node must refuse writes and go on.
  void fill(Machine& machine, Duration length) {
    machine.disk().limit_free(3U << 20U);
    world_->at(world_->now() + length,
               [&machine] { machine.disk().limit_free(SimDisk::kNoLimit); });
  }

  void settle() {
    if (faults_end_ > world_->now()) pass(faults_end_ - world_->now());
    pair_.heal();
    settling_ = true;
    await_clients("requests do not end");
    for (const uint32_t node : drained_)
      administer(fmt::format("/v1/cluster/nodes/{}/resume", node));
    await_clients("a drain cannot be undone");
    await([this] { return checker_.unsettled(); });
  }

  void check_clocks() {
    const auto hosts = checker_.hosts();
    const std::vector<uint32_t>& wrong = std::ranges::max_element(hosts, {}, [](const auto& each) {
                                           return each.second.size();
                                         })->second;
    for (const uint32_t node : wrong)
      pair_.machine({0, node}).set_clock(1min, 0);
    pass(2s);
    for (uint32_t number = 1; number <= pair_.nodes(0); ++number) {
      node::Node* const node = pair_.serving({0, number});
      if (node == nullptr || contains(wrong, number)) continue;
      const Clock& clock = node->parts().runtime.clock();
      verdict_.evaluated("hosts");
      if (std::chrono::abs(node->parts().replicas->cluster_time(clock) - clock.wall()) > 2s)
        verdict_.safety("hosts",
                        fmt::format("node {} follows the wrong clock of one host", number));
    }
  }

  void lose_a_host() {
    const auto hosts = checker_.hosts();
    const auto lost =
        std::next(hosts.begin(), static_cast<ptrdiff_t>(world_->seed() % hosts.size()));
    world_->chaos().reached("sim.host_lost");
    strike("power", lost->second, 1h);
  }

  Verdict verdict_;
  std::unique_ptr<World> world_;
  SitePair pair_;
  HostChecker checker_{pair_};
  std::vector<uint64_t> acknowledged_;
  std::set<uint32_t> drained_;
  Instant faults_end_{};
  uint32_t clients_ = 0;
  uint32_t working_ = 0;
  bool settling_ = false;
};

// Arguments are drawn in separate statements, since their order in a call is unspecified.
std::string draw_host_command(Rng& rng, uint64_t shards) {
  const uint64_t node = rng.between(1, kMaxNodesOfSite);
  const uint64_t other = rng.between(1, kMaxNodesOfSite);
  const uint64_t length = rng.between(300, 5000);
  const uint64_t kind = rng.below(10);
  if (kind < 2) return fmt::format("drain {}", node);
  if (kind < 4) return fmt::format("move {} {} {}", rng.below(shards), node, other);
  if (kind < 5) return fmt::format("kill {} {}", node, length);
  return fmt::format("{} {} {}", rng.pick(kHostFaults), 1 + (node % 3), length);
}

}  // namespace

Schedule draw_hosts_schedule(Rng rng) {
  static constexpr std::array<uint32_t, 10> kLayouts = {112233, 123123, 123111, 111123, 121311,
                                                        112123, 123412, 122334, 112212, 123451};
  static constexpr std::array<uint32_t, 6> kFounders = {1, 1, 3, 3, 4, 6};
  const uint32_t founders = rng.pick(kFounders);
  const uint32_t layout = rng.pick(kLayouts);
  const uint64_t shards = rng.between(2, 6);
  const uint64_t buggify = rng.chance(1, 2) ? rng.between(5, 40) : 0;
  const uint64_t reactors = rng.between(1, 4);
  Schedule out{fmt::format("{} {} {} {} seed={} buggify={} reactors={}", kHostsCommand, founders,
                           shards, layout, rng.below(UINT32_MAX), buggify, reactors)};
  const auto step = [&](std::string command) {
    out.push_back(std::move(command));
    out.push_back(fmt::format("run {}", rng.between(200, 1200)));
  };
  for (uint32_t nodes = founders; nodes < kMaxNodesOfSite; ++nodes) {
    step("grow");
    if (rng.chance(1, 6)) step(draw_host_command(rng, shards));
  }
  if (rng.chance(2, 3)) step("code");
  for (uint64_t left = rng.between(2, 5); left > 0; --left)
    step(draw_host_command(rng, shards));
  return out;
}

SitesRun play_hosts(const Schedule& schedule, const ScheduleListener& listener,
                    const observe::LogSink& log, Meter* meter) {
  if (listener.command) listener.command(schedule.front());
  Words first(schedule.front());
  const uint32_t buggify = in_range(first.number("buggify", 0), 0, 100);
  HostsHarness harness(first, log, meter);
  first.end();
  return harness.play(schedule, buggify, listener);
}

}  // namespace drumlin::sim
