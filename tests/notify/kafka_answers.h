// Answers of a Kafka broker, written from https://kafka.apache.org/protocol, and the SCRAM exchange
// of RFC 7677. For tests and for the seeds of the fuzzers.
#pragma once

#include <array>
#include <cstdint>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace drumlin::kafka_test {

inline constexpr char kClientNonce[] = "rOprNGfwEbeRWgbNEkqO";
inline constexpr char kChallenge[] =
    "r=rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0,s=W22ZaJ0SNY7soEsUEjb6gQ==,i=4096";

inline std::string big_endian(int64_t number, int bytes) {
  std::string out;
  for (int left = bytes; left > 0; --left)
    out += static_cast<char>(static_cast<uint64_t>(number) >> (8 * (left - 1)));
  return out;
}
inline std::string i16(int64_t number) {
  return big_endian(number, 2);
}
inline std::string i32(int64_t number) {
  return big_endian(number, 4);
}
inline std::string i64(int64_t number) {
  return big_endian(number, 8);
}
inline std::string sized(std::string_view text) {
  return i16(std::ssize(text)).append(text);
}

// Each API has its key, and its lowest and highest version.
inline std::string api_versions(int error, const std::vector<std::array<int, 3>>& apis) {
  std::string out = i16(error) + i32(std::ssize(apis));
  for (const auto& [key, lowest, highest] : apis)
    out += i16(key) + i16(lowest) + i16(highest);
  return out;
}

inline std::string sasl_handshake(int error) {
  return i16(error) + i32(2) + sized("PLAIN") + sized("SCRAM-SHA-256");
}

inline std::string sasl_authenticate(int error, std::string_view bytes) {
  return i16(error) + i16(-1) + i32(std::ssize(bytes)).append(bytes);
}

// Of the brokers 1 and 2. Each partition has its number and its leader.
inline std::string metadata(int error, const std::vector<std::pair<int, int>>& partitions,
                            int version = 7) {
  std::string out = i32(0) + i32(2);
  out += i32(1) + sized("one.test") + i32(9092) + i16(-1);
  out += i32(2) + sized("two.test") + i32(65535) + sized("rack");
  out += sized("cluster") + i32(1);
  out += i32(1) + i16(error) + sized("events") + '\0' + i32(std::ssize(partitions));
  for (const auto& [number, leader] : partitions) {
    out += i16(0) + i32(number) + i32(leader) + (version >= 7 ? i32(7) : "");
    out += i32(2) + i32(1) + i32(2) + i32(1) + i32(1);  // replicas: all, and in sync
    if (version >= 5) out += i32(0);                    // offline
  }
  return out;
}

// Each partition has its number and its error.
inline std::string produced(const std::vector<std::pair<int, int>>& partitions, int version = 7,
                            int throttle_ms = 0) {
  std::string out = i32(1) + sized("events") + i32(std::ssize(partitions));
  for (const auto& [number, error] : partitions)
    out += i32(number) + i16(error) + i64(41) + i64(-1) + (version >= 5 ? i64(0) : "");
  return out + i32(throttle_ms);
}

}  // namespace drumlin::kafka_test
