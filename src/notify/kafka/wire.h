// The producer's part of Kafka's protocol, in the versions of Kafka 1.0 to 2.1, which 4.x still
// serves.
// Requests and answers are without their size and header. Pure.
// https://kafka.apache.org/protocol
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "notify/publisher.h"
#include "runtime/network.h"

namespace drumlin::notify::kafka {

struct Api {
  int16_t key = 0;
  int16_t version = 0;
};
// Their requests are the same from the oldest to the newest version; only the answers differ.
inline constexpr Api kProduce{0, 7};
inline constexpr Api kMetadata{3, 7};
inline constexpr int16_t kOldestProduce = 3;
inline constexpr int16_t kOldestMetadata = 4;
inline constexpr Api kSaslHandshake{17, 1};
inline constexpr Api kApiVersions{18, 0};
inline constexpr Api kSaslAuthenticate{36, 0};

// With its size and header.
std::string frame(Api api, uint32_t correlation, std::string_view request);

// OK for 0. kRefused: the messages are too large or invalid. kNotLeader: it may pass once the
// metadata is read again. Else kUnavailable. The message has a remedy.
Status status_of(int16_t error);

// All functions that read an answer return kCorrupt if it is malformed.

// The newest versions that both sides have.
struct Versions {
  Api produce = kProduce;
  Api metadata = kMetadata;
};
// kUnsupported if there are none.
Result<Versions> parse_api_versions(std::string_view answer);

std::string sasl_handshake_request(std::string_view mechanism);
Status check_sasl_handshake(std::string_view answer);
std::string sasl_authenticate_request(std::string_view bytes);
Result<std::string> parse_sasl_authenticate(std::string_view answer);

struct Metadata {
  std::map<int32_t, Endpoint> brokers;
  std::vector<int32_t> leaders;  // of each partition, at least one; -1: it has none
  Duration throttle{};           // as in Produced
};
std::string metadata_request(std::string_view topic);
Result<Metadata> parse_metadata(std::string_view answer, int16_t version);

// As Kafka's own producer chooses it.
int32_t partition_of(std::string_view key, size_t partitions);

// By partition. A broker appends the messages of a partition all or not at all.
using Batches = std::map<int32_t, std::vector<const Message*>>;
std::string produce_request(std::string_view topic, const Batches& batches, WallTime now,
                            Duration timeout);
struct Produced {
  std::map<int32_t, int16_t> errors;  // of each partition
  // A quota is exceeded: the broker reads nothing from the connection for this long (KIP-219).
  Duration throttle{};
};
Result<Produced> parse_produce(std::string_view answer, int16_t version);

}  // namespace drumlin::notify::kafka
