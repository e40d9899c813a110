// The brokers of RemoteServers. They share no code with the clients in src/notify.
#include <fmt/format.h>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "sim/sites/remotes/servers.h"

namespace drumlin::sim {
namespace {

constexpr uint16_t kProduceKey = 0;
constexpr uint16_t kMetadataKey = 3;
constexpr uint16_t kNotLeaderError = 6;
constexpr uint16_t kTimedOutError = 7;
constexpr uint16_t kTooFewReplicasError = 19;
constexpr Duration kDuplicateWindow = 3s;

void put_name(Writer& writer, std::string_view name) {
  writer.u16_be(static_cast<uint16_t>(name.size()));
  writer.raw(name);
}

size_t take_varint(Reader& reader) {
  size_t number = 0;
  for (uint32_t shift = 0, byte = 0x80; byte >= 0x80; shift += 7) {
    byte = reader.u8();
    number |= size_t{byte & 0x7fU} << shift;
  }
  return number / 2;
}

std::vector<std::string> values_in_batch(std::string_view batch) {
  Reader reader(batch);
  reader.raw(8 + 4 + 4 + 1);
  const uint32_t crc = reader.u32_be();
  DRUMLIN_CHECK_EQ(crc, crc32c(batch.substr(reader.position())));
  reader.raw(2 + 4 + 8 + 8 + 8 + 2 + 4);
  std::vector<std::string> out(reader.u32_be());
  for (std::string& value : out) {
    Reader record(reader.raw(take_varint(reader)));
    record.u8();
    take_varint(record);
    take_varint(record);
    record.raw(take_varint(record));
    value = record.raw(take_varint(record));
  }
  DRUMLIN_CHECK(reader.done());
  return out;
}

std::string api_versions(const BrokerHabits& habits) {
  std::string out;
  Writer writer(out);
  writer.u16_be(0);
  writer.u32_be(2);
  for (const uint16_t key : {kProduceKey, kMetadataKey}) {
    writer.u16_be(key);
    writer.u16_be(3);
    writer.u16_be(key == kProduceKey ? habits.newest_produce : habits.newest_metadata);
  }
  return out;
}

// Removes `count` bytes, or a line with its end, from `input`, which it fills from the stream.
Result<std::string> take_input(Stream& stream, std::string& input, std::optional<size_t> count) {
  const auto size = [&] { return count.value_or(std::min(input.find('\n'), input.size()) + 1); };
  for (std::array<char, 4096> more{}; input.size() < size();) {
    DRUMLIN_ASSIGN(const size_t got, stream.read_some(more));
    if (got == 0) return Status(Code::kClosed);
    input.append(more.data(), got);
  }
  std::string out = input.substr(0, size());
  input.erase(0, out.size());
  return out;
}

}  // namespace

bool RemoteServers::is_dead(uint32_t server) {
  BrokerHabits& habits = broker_habits_;
  habits.has_lost_listed |=
      habits.loses_listed && has_faults() && !kafka.messages.empty() && !nats.messages.empty();
  return habits.has_lost_listed && server == 0;
}

uint32_t RemoteServers::kafka_leader(uint32_t partition) {
  return is_dead(0) ? 1 : kafka_leaders_.at(partition);
}

std::string RemoteServers::kafka_metadata(uint16_t version) {
  std::string out;
  Writer writer(out);
  writer.u32_be(0);
  writer.u32_be(2);
  for (const uint32_t broker : {0U, 1U}) {
    writer.u32_be(broker);
    put_name(writer, host_);
    writer.u32_be(kKafkaPort + broker);
    put_name(writer, "rack");
  }
  put_name(writer, "cluster");
  writer.u32_be(0);
  writer.u32_be(1);
  writer.u16_be(0);
  put_name(writer, "events");
  writer.u8(0);
  writer.u32_be(static_cast<uint32_t>(kafka_leaders_.size()));
  for (uint32_t partition = 0; partition < kafka_leaders_.size(); ++partition) {
    writer.u16_be(0);
    writer.u32_be(partition);
    writer.u32_be(kafka_leader(partition));
    if (version >= 7) writer.u32_be(0);  // epoch
    writer.u64_be(0);                    // no replicas, and none in sync
    if (version >= 5) writer.u32_be(0);  // none offline
  }
  return out;
}

// Without the throttle time.
std::string RemoteServers::kafka_produce(std::string_view request, uint16_t version,
                                         uint32_t broker) {
  Reader reader(request);
  reader.raw(2 + 2 + 4 + 4);
  std::string out;
  Writer writer(out);
  writer.u32_be(1);
  put_name(writer, reader.raw(reader.u16_be()));
  uint32_t left = reader.u32_be();
  for (writer.u32_be(left); left > 0; --left) {
    const uint32_t partition = reader.u32_be();
    const std::vector<std::string> values = values_in_batch(reader.raw(reader.u32_be()));
    uint16_t error = strikes(Fault::kLossy, 3) ? kTooFewReplicasError : 0;
    if (kafka_leader(partition) != broker) error = kNotLeaderError;
    if (error == 0) kafka.messages.insert(kafka.messages.end(), values.begin(), values.end());
    writer.u32_be(partition);
    writer.u16_be(strikes(Fault::kLossy, 10) ? kTimedOutError : error);
    writer.raw(std::string((version >= 5 ? 3 : 2) * sizeof(uint64_t), '\0'));
  }
  return out;
}

Status RemoteServers::serve_kafka(Stream& stream, uint32_t broker) {
  BrokerHabits& habits = broker_habits_;
  Instant muted_until{};
  for (std::string input;;) {
    DRUMLIN_ASSIGN(const std::string size, take_input(stream, input, 4));
    DRUMLIN_ASSIGN(const std::string request, take_input(stream, input, Reader(size).u32_be()));
    if (world_.now() < muted_until) kafka.complaint = "a client ignores Kafka's throttle time";
    if (is_dead(broker)) return {};
    DRUMLIN_TRY(before_request());
    Reader reader(request);
    const uint16_t key = reader.u16_be();
    const uint16_t version = reader.u16_be();
    if (version > (key == kProduceKey ? habits.newest_produce : habits.newest_metadata)) {
      kafka.complaint = "a client uses a version that Kafka does not serve";
      return {};
    }
    std::string answer(reader.raw(4));
    reader.raw(reader.u16_be());
    if (key == kProduceKey) {
      answer += kafka_produce(reader.rest(), version, broker);
      const bool throttles = habits.has_quota && habits.rng.chance(1, 16);
      const Duration throttle = throttles ? habits.rng.duration_between(50ms, 1s) : Duration();
      Writer(answer).u32_be(static_cast<uint32_t>(to_ms(throttle)));
      // Half of it, because the client's clock may run fast.
      if (version >= 6) muted_until = world_.now() + throttle / 2;
      if (version < 6 && throttles) DRUMLIN_TRY(runtime_.sleep_for(throttle));
    } else {
      answer += key == kMetadataKey ? kafka_metadata(version) : api_versions(habits);
    }
    if (strikes(Fault::kLossy, 10)) return {};
    std::string framed;
    Writer(framed).u32_be(static_cast<uint32_t>(answer.size()));
    DRUMLIN_TRY(stream.write_all(framed + answer));
  }
}

std::string RemoteServers::nats_publish(std::string_view reply, const std::string& head,
                                        std::string payload) {
  if (strikes(Fault::kLossy, 8))
    return fmt::format("HMSG {} 1 16 16\r\nNATS/1.0 503\r\n\r\n\r\n", reply);
  std::string answer = R"({"error":{"code":503,"err_code":10077,"description":"full"}})";
  NatsId& id = nats_ids_[head];
  if (world_.now() < id.until) {
    answer = fmt::format(R"({{"stream":"S","seq":{},"duplicate":true}})", id.sequence);
  } else if (strikes(Fault::kLossy, 8) || strikes(Fault::kRefuses, 4)) {
    // A replicated stream remembers the id before it finds that it is full.
    if (rng_.chance(1, 2)) id = {world_.now() + kDuplicateWindow, 0};
  } else {
    nats.messages.push_back(std::move(payload));
    id = {world_.now() + kDuplicateWindow, nats.messages.size()};
    answer = fmt::format(R"({{"stream":"S","seq":{}}})", id.sequence);
  }
  return fmt::format("{}MSG {} 1 {}\r\n{}\r\n", rng_.chance(1, 20) ? "PING\r\n" : "", reply,
                     answer.size(), answer);
}

Status RemoteServers::serve_nats(Stream& stream, uint32_t server) {
  const auto info = [&](bool lame_duck) {
    return fmt::format(R"(INFO {{"headers":true,"max_payload":1048576,"ldm":{},)"
                       R"("connect_urls":["{}","{}"]}}{})",
                       lame_duck, Endpoint{host_, kNatsPort}.to_string(),
                       Endpoint{host_, kNatsPort + 1}.to_string(), "\r\n");
  };
  if (is_dead(server)) return {};
  DRUMLIN_TRY(stream.write_all(info(false)));
  for (std::string input;;) {
    DRUMLIN_ASSIGN(const std::string line, take_input(stream, input, std::nullopt));
    const std::vector<std::string_view> words = split(trim(line, "\r\n"), ' ');
    if (words.at(0) == "PING") DRUMLIN_TRY(stream.write_all("PONG\r\n"));
    if (words.at(0) != "HPUB") continue;
    const size_t head = parse_unsigned(words.at(3)).value();
    const size_t size = parse_unsigned(words.at(4)).value();
    DRUMLIN_ASSIGN(const std::string message, take_input(stream, input, size + 2));
    if (is_dead(server)) return {};
    if (broker_habits_.has_lame_ducks && broker_habits_.rng.chance(1, 20))
      DRUMLIN_TRY(stream.write_all(info(true)));
    DRUMLIN_TRY(before_request());
    const std::string answer =
        nats_publish(words.at(2), message.substr(0, head), message.substr(head, size - head));
    if (strikes(Fault::kLossy, 20)) return {};
    DRUMLIN_TRY(stream.write_all(answer));
  }
}

}  // namespace drumlin::sim
