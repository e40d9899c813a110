// RemoteServers: models of an S3 server, of two brokers of Kafka and of a NATS server, on one host.
// Only drills destroy what they have accepted.
#pragma once

#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <map>
#include <set>
#include <string>
#include <vector>

#include "sim/plan/site_steps.h"
#include "sim/runtime/world.h"
#include "sim/sites/remotes/broker_habits.h"
#include "sim/sites/remotes/mock_s3.h"

namespace drumlin::sim {

inline constexpr std::string_view kDistantBucket = "distant";

class RemoteServers {
 public:
  static constexpr uint16_t kS3Port = 80;
  static constexpr uint16_t kKafkaPort = 9092;  // and the next
  static constexpr uint16_t kNatsPort = 4222;   // the same

  using Fault = RemoteFault;
  struct Broker {
    std::vector<std::string> messages;
    std::string complaint;  // about a client
  };

  // The world must be destroyed first.
  explicit RemoteServers(World& world);

  const std::string& host() const { return host_; }
  bool has_faults() const { return world_.now() < std::ranges::max(until_); }
  void strike(Fault fault, Duration length);
  void heal() { until_ = {}; }

  MockS3 s3;
  // A second destination, under kDistantBucket. It is always slower, and so behind the first.
  MockS3 distant;
  Broker kafka;
  Broker nats;
  std::set<std::string> late_tier_deletes;  // the names whose DELETE a fault has delayed
  // Called for each change of a bucket, as a line for the log.
  std::function<void(std::string_view)> on_change;
  // Called when the request to delete an object of the tier arrives.
  std::function<void(const Endpoint& from, const std::string& name)> on_tier_delete;

 private:
  bool has(Fault fault) const { return world_.now() < until_.at(static_cast<size_t>(fault)); }
  bool strikes(Fault fault, uint32_t one_in) { return has(fault) && rng_.chance(1, one_in); }
  void listen(uint16_t port, const std::function<Status(Stream&)>& serve);
  // Fails if the connection is to be closed. Yields.
  Status before_request();
  Status serve_s3(Stream& stream);
  Status send_answer(Stream& stream, const std::string& head, std::string_view body);
  MockS3::Reply apply_s3(const MockS3::Request& request);
  MockS3::Reply answer_s3(MockS3::Request request);
  // mock_brokers.cpp
  Status serve_kafka(Stream& stream, uint32_t broker);
  bool is_dead(uint32_t server);
  uint32_t kafka_leader(uint32_t partition);
  std::string kafka_metadata(uint16_t version);
  std::string kafka_produce(std::string_view request, uint16_t version, uint32_t broker);
  Status serve_nats(Stream& stream, uint32_t server);
  std::string nats_publish(std::string_view reply, const std::string& head, std::string payload);

  // What JetStream remembers of a message's id, to recognise duplicates.
  struct NatsId {
    Instant until{};
    size_t sequence = 0;  // 0: the message could not be stored
  };

  World& world_;
  Runtime& runtime_;
  const std::string host_;
  Rng rng_;
  BrokerHabits broker_habits_{world_.stream("broker habits")};
  std::array<Instant, 6> until_{};
  std::array<uint32_t, 3> kafka_leaders_ = {0, 1, 0};  // of each partition
  std::map<std::string, NatsId> nats_ids_;             // by the head that has the id
};

}  // namespace drumlin::sim
