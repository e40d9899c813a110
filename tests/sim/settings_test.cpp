// Settings whose effect needs whole nodes: their drives, each other, or a second site.
#include <gtest/gtest.h>

#include <set>

#include "node/parts.h"
#include "router/site_gate.h"
#include "sim/rocksdb/rocksdb.h"
#include "tests/sim/harness.h"

namespace drumlin::sim::test {
namespace {

constexpr size_t kChunkBytes = 32 << 10;
constexpr size_t kBodyBytes = 4 << 20;

// Clusters of one shard, without faults. Machines are numbered from 1, across clusters.
class Clusters {
 public:
  using Parts = node::Node::Parts;

  // All fibers are unwound while what they use is still there.
  ~Clusters() {
    for (const auto& [id, machine] : world_.machines())
      machine->power_off();
    world_.run_for(1ms);
  }

  // Returns when it serves.
  void add(uint32_t nodes, node::Config config) {
    config.cluster_secret = "between us";
    config.access_key = "SIMULATOR";
    config.secret_key = "simulated-secret";
    config.kv_path = "kv";
    config.shards = 1;
    config.inline_bytes = config.chunk_bytes = kChunkBytes;
    config.log_level = "error";
    const size_t before = world_.machines().size();
    for (uint32_t id = 1; id <= nodes; ++id) {
      const std::string ip = "10.0.0." + std::to_string(before + id);
      config.members.push_back(
          {NodeId(id), {ip, config.peer_port}, {ip, config.s3_port}, {ip, config.api_port}});
    }
    for (const node::Member& member : config.members) {
      config.id = member.id;
      config.listen = member.peer.host;
      boot(before + member.id.value(), config);
    }
    world_.run_for(20s);
  }

  // `body` runs on a fiber of that machine, to its end.
  void run(uint64_t machine, const std::function<void(Parts&)>& body) {
    bool done = false;
    parts(machine).runtime.spawn("test", [&] {
      body(parts(machine));
      done = true;
    });
    DRUMLIN_CHECK(world_.run_until([&] { return done; }, world_.now() + 10min));
  }
  // The seconds until `done`, or ten minutes.
  double seconds_until(const std::function<bool()>& done) {
    const Instant began = world_.now();
    while (!done() && world_.now() - began < 10min)
      world_.run_for(10ms);
    return to_seconds(world_.now() - began);
  }
  void wait(Duration length) { world_.run_for(length); }
  Parts& parts(uint64_t machine) { return nodes_.at(machine)->parts(); }
  double total(const std::string& counter) const {
    double sum = 0;
    for (const auto& [machine, each] : nodes_)
      sum += each->parts().metrics.total(counter);
    return sum;
  }

 private:
  void boot(uint64_t machine, node::Config config) {
    DRUMLIN_CHECK_OK(config.validate());
    world_.add_machine(NodeId(machine)).boot([this, machine, config](Runtime& runtime) {
      node::Hooks hooks;
      hooks.open_rocksdb = [&runtime](const kv::RocksOptions& options) {
        return open_rocksdb(runtime, options);
      };
      node::Node node(runtime, config, std::move(hooks));
      nodes_[machine] = &node;
      Cancellation stop;
      const Status ended = node.run(stop);
      DRUMLIN_UNREACHABLE("a node has stopped: " + ended.to_string());
    });
  }

  World world_{1, plain()};
  std::map<uint64_t, node::Node*> nodes_;
};

void put_large_object(Clusters::Parts& node) {
  const store::Call call{after(node.runtime.clock(), 1min),
                         {auth::Principal::root(), "s3:PutObject"}};
  store::Store& store = *node.router;
  ASSERT_TRUE(store.ask(store::CreateBucket{"bucket"}, call).ok());
  const store::Draft draft = store.ask(store::BeginBody{"bucket", "key"}, call).value().draft;
  for (uint32_t i = 0; i < kBodyBytes / kChunkBytes; ++i)
    ASSERT_TRUE(store.ask(store::StoreChunk{draft, i, Blob(pattern(kChunkBytes, i))}, call).ok());
  ASSERT_TRUE(store.ask(store::FinishBody{draft}, call).ok());
  ASSERT_TRUE(store.ask(store::PutLarge{"bucket", "key", {}, draft, {}}, call).ok());
  store.tell(store::EndBody{draft});
}

void turn_on_coding(Clusters::Parts& node) {
  const auto answer = node.admin->coding.on(api::ChangeCoding{"4+2"});
  ASSERT_TRUE(answer.ok()) << answer.status().to_string();
}

double seconds_until_coded(Clusters& clusters) {
  return clusters.seconds_until(
      [&] { return clusters.total("drumlin_coding_converted_bytes_total") >= kBodyBytes; });
}

double seconds_for_body(uint64_t bytes_per_s) {
  return bytes_per_s == 0 ? 0 : kBodyBytes / static_cast<double>(bytes_per_s);
}

TEST(NodeSettings, ABodyIsCodedAtThatAge) {
  for (const Duration age : {10s, 60s}) {
    node::Config config;
    config.timers.coding_age = age;
    Clusters clusters;
    clusters.add(3, config);
    clusters.run(1, turn_on_coding);
    clusters.wait(2 * age);  // the age of the node does not count
    clusters.run(1, put_large_object);
    const double seconds = seconds_until_coded(clusters);
    EXPECT_GT(seconds, to_seconds(age) - 1);          // the age counts from the upload's beginning
    EXPECT_LT(seconds, to_seconds(age * 9 / 8) + 2);  // as exact as AppliedHistory
  }
}

TEST(NodeSettings, BodiesAreCodedAtThatRate) {
  for (const uint64_t rate : {0U, 128U << 10, 512U << 10}) {
    node::Config config;
    config.timers.coding_age = 1s;
    config.limits.coding_bytes_per_s = rate;
    Clusters clusters;
    clusters.add(3, config);
    clusters.run(1, put_large_object);
    clusters.wait(5s);
    clusters.run(1, turn_on_coding);
    // The coder takes a moment to notice, and does not wait for the time of the last stripe.
    EXPECT_NEAR(seconds_until_coded(clusters), seconds_for_body(rate) + 1, 1.5) << rate;
  }
}

TEST(NodeSettings, AScrubReadsTheFilesOfADriveAtItsRate) {
  for (const uint64_t rate : {0U, 128U << 10, 512U << 10}) {
    node::Config config;
    config.limits.scrub_bytes_per_s = rate;
    Clusters clusters;
    clusters.add(1, config);
    clusters.run(1, put_large_object);
    replica::Scrub& scrub = clusters.parts(1).replicas->scrub();
    uint64_t number = 0;
    clusters.run(1, [&](Clusters::Parts& /*node*/) { number = scrub.begin(); });
    EXPECT_NEAR(clusters.seconds_until([&] { return scrub.last().number == number; }),
                seconds_for_body(rate), 0.5);
    EXPECT_GE(scrub.last().bytes, kBodyBytes);
  }
}

TEST(NodeSettings, TheMomentsOfAStandbyAreThatFarApart) {
  for (const Duration interval : {300ms, 4000ms}) {
    node::Config of_standby;
    of_standby.site_cut_interval = interval;
    Clusters clusters;
    clusters.add(1, {});
    clusters.add(1, of_standby);
    clusters.run(2, [](Clusters::Parts& standby) {
      const auto answer = standby.site->follow({.primary = {"http://10.0.0.1:9001"},
                                                .own = {"http://10.0.0.2:9001"},
                                                .plain_http = true});
      ASSERT_TRUE(answer.ok()) << answer.status().to_string();
    });
    clusters.run(1, put_large_object);
    clusters.wait(20s);  // for the first copy

    std::set<WallTime> seen;
    clusters.run(2, [&](Clusters::Parts& standby) {
      for (int i = 0; i < 100; ++i) {
        seen.insert(standby.router->site().read(after(standby.runtime.clock(), 1s))->moment.time);
        standby.runtime.sleep_for(interval / 10).ignore();
      }
    });
    const std::vector<WallTime> moments(seen.begin(), seen.end());
    ASSERT_GE(moments.size(), 10U);
    for (size_t i = 1; i < moments.size(); ++i)
      EXPECT_NEAR(to_seconds(moments[i] - moments[i - 1]), to_seconds(interval), 0.05);
  }
}

}  // namespace
}  // namespace drumlin::sim::test
