#include "notify/kafka/wire.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/text.h"

namespace drumlin::notify::kafka {
namespace {

constexpr uint16_t kNullString = UINT16_MAX;
constexpr uint32_t kMaxPartitions = 100'000;

struct KnownError {
  int16_t number;
  Code code;
  std::string_view text;
};
constexpr auto kKnownErrors = std::to_array<KnownError>({
    {3, Code::kNotLeader, "it has no such topic: create the topic"},
    {5, Code::kNotLeader, "a partition has no leader: start its brokers"},
    {6, Code::kNotLeader, "the broker does not lead the partition"},
    {7, Code::kUnavailable, "the replicas of a partition are too slow"},
    {10, Code::kRefused, "the message is too large: raise the topic's max.message.bytes"},
    {17, Code::kUnavailable, "the name of the topic is not allowed"},
    {18, Code::kRefused, "the message is too large: raise the topic's segment.bytes"},
    {19, Code::kUnavailable, "too few replicas are in sync: start the brokers that are down"},
    {20, Code::kUnavailable, "too few replicas are in sync: start the brokers that are down"},
    {29, Code::kUnavailable, "the user may not write to the topic: grant Write and Describe"},
    {32, Code::kUnavailable, "the time of the message is refused: compare the clocks"},
    {33, Code::kUnavailable, "the listener does not offer this SASL mechanism"},
    {34, Code::kUnavailable, "the listener does not use SASL: remove the user from the remote"},
    {44, Code::kUnavailable, "a policy forbids it: at Azure Event Hubs, add throughput units"},
    {56, Code::kNotLeader, "the broker's disk has failed"},
    {58, Code::kUnavailable, "the user or the secret is wrong"},
    {87, Code::kRefused, "the broker rejects the record"},
});

void put_string(Writer& writer, std::string_view text) {
  writer.u16_be(static_cast<uint16_t>(text.size()));
  writer.raw(text);
}

void put_bytes(Writer& writer, std::string_view bytes) {
  writer.u32_be(static_cast<uint32_t>(bytes.size()));
  writer.raw(bytes);
}

// Zigzag, of a number that is not negative.
void put_varint(Writer& writer, size_t number) {
  for (number *= 2; number >= 0x80; number >>= 7U)
    writer.u8(static_cast<uint8_t>(number | 0x80U));
  writer.u8(static_cast<uint8_t>(number));
}

void put_field(Writer& writer, std::string_view bytes) {
  put_varint(writer, bytes.size());
  writer.raw(bytes);
}

int16_t take_i16(Reader& reader) {
  return static_cast<int16_t>(reader.u16_be());
}

int32_t take_i32(Reader& reader) {
  return static_cast<int32_t>(reader.u32_be());
}

std::string_view take_string(Reader& reader) {
  const uint16_t size = reader.u16_be();
  return size == kNullString ? std::string_view() : reader.raw(size);
}

// `take` reads one element, so a wrong count ends with the input.
template <typename Take>
void take_array(Reader& reader, const Take& take) {
  for (int32_t left = take_i32(reader); left > 0 && reader.ok(); --left)
    take();
}

// Before version 6 of both Produce and Metadata, the broker has already delayed its answer.
Duration take_throttle(Reader& reader, int16_t version) {
  const Duration asked = std::chrono::milliseconds(take_i32(reader));
  return version < 6 ? Duration() : std::clamp(asked, Duration(), kLongestAskedPause);
}

Status malformed() {
  return {Code::kCorrupt, "the server does not speak Kafka's protocol: check the address and TLS"};
}

std::string record_batch(const std::vector<const Message*>& messages, WallTime now) {
  const auto time = static_cast<uint64_t>(unix_nanos(now) / 1'000'000);
  std::string checked;
  Writer writer(checked);
  writer.u16_be(0);  // attributes: no compression
  writer.u32_be(static_cast<uint32_t>(messages.size() - 1));
  writer.u64_be(time);
  writer.u64_be(time);
  writer.u64_be(UINT64_MAX);  // no producer id, epoch and sequence
  writer.u16_be(UINT16_MAX);
  writer.u32_be(UINT32_MAX);
  writer.u32_be(static_cast<uint32_t>(messages.size()));
  std::string record;
  for (size_t i = 0; i < messages.size(); ++i) {
    record.assign(2, '\0');  // attributes, and the delta of the time
    Writer fields(record);
    put_varint(fields, i);
    put_field(fields, messages[i]->key);
    put_field(fields, messages[i]->body);
    put_varint(fields, 1);  // headers
    put_field(fields, "id");
    put_field(fields, messages[i]->id);
    put_field(writer, record);
  }
  std::string out;
  Writer head(out);
  head.u64_be(0);  // the broker assigns the offset
  head.u32_be(static_cast<uint32_t>(4 + 1 + 4 + checked.size()));
  head.u32_be(UINT32_MAX);  // and the leader's epoch
  head.u8(2);               // format
  head.u32_be(crc32c(checked));
  head.raw(checked);
  return out;
}

}  // namespace

std::string frame(Api api, uint32_t correlation, std::string_view request) {
  constexpr std::string_view kClient = "drumlin";
  std::string out;
  Writer writer(out);
  writer.u32_be(static_cast<uint32_t>(2 + 2 + 4 + 2 + kClient.size() + request.size()));
  writer.u16_be(static_cast<uint16_t>(api.key));
  writer.u16_be(static_cast<uint16_t>(api.version));
  writer.u32_be(correlation);
  put_string(writer, kClient);
  writer.raw(request);
  return out;
}

Status status_of(int16_t error) {
  if (error == 0) return {};
  const auto* const known = std::ranges::find(kKnownErrors, error, &KnownError::number);
  if (known == kKnownErrors.end())
    return {Code::kUnavailable, fmt::format("Kafka answers error {}: see the broker's log", error)};
  return {known->code, fmt::format("Kafka answers error {}, {}", error, known->text)};
}

Result<Versions> parse_api_versions(std::string_view answer) {
  Reader reader(answer);
  const int16_t error = take_i16(reader);
  std::map<int16_t, std::pair<int16_t, int16_t>> served;
  take_array(reader, [&] {
    auto& range = served[take_i16(reader)];
    range.first = take_i16(reader);
    range.second = take_i16(reader);
  });
  if (!reader.done()) return malformed();
  DRUMLIN_TRY(status_of(error));
  const auto agree = [&](Api newest, int16_t oldest, std::string_view name) -> Result<Api> {
    const auto [lowest, highest] = served[newest.key];
    const int16_t version = std::min(newest.version, highest);
    if (version >= std::max(oldest, lowest)) return Api{newest.key, version};
    return Status(Code::kUnsupported,
                  fmt::format("the broker serves {} in the versions {} to {}, but one of {} to {} "
                              "is needed: use Kafka 1.0 to 4",
                              name, lowest, highest, oldest, newest.version));
  };
  Versions out;
  DRUMLIN_ASSIGN(out.produce, agree(kProduce, kOldestProduce, "Produce"));
  DRUMLIN_ASSIGN(out.metadata, agree(kMetadata, kOldestMetadata, "Metadata"));
  return out;
}

std::string sasl_handshake_request(std::string_view mechanism) {
  std::string out;
  Writer writer(out);
  put_string(writer, mechanism);
  return out;
}

Status check_sasl_handshake(std::string_view answer) {
  Reader reader(answer);
  const int16_t error = take_i16(reader);
  take_array(reader, [&] { take_string(reader); });
  return reader.done() ? status_of(error) : malformed();
}

std::string sasl_authenticate_request(std::string_view bytes) {
  std::string out;
  Writer writer(out);
  put_bytes(writer, bytes);
  return out;
}

Result<std::string> parse_sasl_authenticate(std::string_view answer) {
  Reader reader(answer);
  const int16_t error = take_i16(reader);
  take_string(reader);
  const std::string_view bytes = reader.raw(reader.u32_be());
  if (!reader.done()) return malformed();
  DRUMLIN_TRY(status_of(error));
  return std::string(bytes);
}

std::string metadata_request(std::string_view topic) {
  std::string out;
  Writer writer(out);
  writer.u32_be(1);
  put_string(writer, topic);
  writer.u8(1);  // the broker creates the topic, if its settings allow that
  return out;
}

Result<Metadata> parse_metadata(std::string_view answer, int16_t version) {
  Metadata out;
  Reader reader(answer);
  out.throttle = take_throttle(reader, version);
  take_array(reader, [&] {
    Endpoint& broker = out.brokers[take_i32(reader)];
    broker.host = take_string(reader);
    broker.port = static_cast<uint16_t>(take_i32(reader));
    take_string(reader);  // rack
  });
  take_string(reader);  // cluster id
  take_i32(reader);     // controller
  if (take_i32(reader) != 1) return malformed();
  const int16_t error = take_i16(reader);
  take_string(reader);  // topic
  reader.u8();          // is it internal
  std::map<uint32_t, int32_t> leaders;
  take_array(reader, [&] {
    take_i16(reader);  // its error shows in the leader
    int32_t& leader = leaders[reader.u32_be()];
    leader = take_i32(reader);
    if (version >= 7) take_i32(reader);  // epoch
    // Replicas: all, in sync, offline.
    for (int list = 0; list < (version >= 5 ? 3 : 2); ++list)
      take_array(reader, [&] { take_i32(reader); });
  });
  if (!reader.done()) return malformed();
  DRUMLIN_TRY(status_of(error));
  if (leaders.empty() || leaders.size() > kMaxPartitions ||
      leaders.rbegin()->first != leaders.size() - 1) {
    return malformed();
  }
  for (const auto& [partition, leader] : leaders)
    out.leaders.push_back(out.brokers.contains(leader) ? leader : -1);
  return out;
}

// MurmurHash2 with Kafka's seed.
int32_t partition_of(std::string_view key, size_t partitions) {
  constexpr uint32_t kFactor = 0x5bd1e995;
  uint32_t hash = 0x9747b28c ^ static_cast<uint32_t>(key.size());
  for (; key.size() >= 4; key.remove_prefix(4)) {
    const uint32_t word = load_le<uint32_t>(key.data()) * kFactor;
    hash = (hash * kFactor) ^ ((word ^ (word >> 24U)) * kFactor);
  }
  for (size_t i = 0; i < key.size(); ++i)
    hash ^= uint32_t{static_cast<uint8_t>(key[i])} << (8 * i);
  if (!key.empty()) hash *= kFactor;
  hash = (hash ^ (hash >> 13U)) * kFactor;
  return static_cast<int32_t>(((hash ^ (hash >> 15U)) & 0x7fffffffU) % partitions);
}

std::string produce_request(std::string_view topic, const Batches& batches, WallTime now,
                            Duration timeout) {
  std::string out;
  Writer writer(out);
  writer.u16_be(kNullString);  // no transaction
  writer.u16_be(UINT16_MAX);   // acks=all
  writer.u32_be(static_cast<uint32_t>(to_ms(timeout)));
  writer.u32_be(1);
  put_string(writer, topic);
  writer.u32_be(static_cast<uint32_t>(batches.size()));
  for (const auto& [partition, messages] : batches) {
    writer.u32_be(static_cast<uint32_t>(partition));
    put_bytes(writer, record_batch(messages, now));
  }
  return out;
}

Result<Produced> parse_produce(std::string_view answer, int16_t version) {
  Produced out;
  Reader reader(answer);
  take_array(reader, [&] {
    take_string(reader);
    take_array(reader, [&] {
      int16_t& error = out.errors[take_i32(reader)];
      error = take_i16(reader);
      reader.raw((version >= 5 ? 3 : 2) * sizeof(uint64_t));  // offsets and time
    });
  });
  out.throttle = take_throttle(reader, version);
  if (!reader.done()) return malformed();
  return out;
}

}  // namespace drumlin::notify::kafka
