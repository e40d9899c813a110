// What brokers answer, and the stored records of remotes and of the rules that name them.
#include <algorithm>
#include <string>
#include <tuple>
#include <vector>

#include "base/check.h"
#include "fuzz/targets/targets.h"
#include "lifecycle/rules.h"
#include "notify/broker.h"
#include "notify/kafka/scram.h"
#include "notify/kafka/wire.h"
#include "notify/nats/wire.h"
#include "shard/remotes/remote.h"
#include "shard/replication/rules.h"
#include "tests/notify/kafka_answers.h"

namespace drumlin::fuzz {
namespace {

// An answer has exactly one length.
template <typename Parse>
void check_kafka_answer(std::string_view input, const Parse& parse) {
  if (parse(input).is(Code::kCorrupt)) return;
  DRUMLIN_CHECK(parse(input.substr(0, input.size() - 1)).is(Code::kCorrupt));
  DRUMLIN_CHECK(parse(std::string(input) + '\0').is(Code::kCorrupt));
}

void check_nats_payload(const notify::nats::Operation& operation) {
  const auto info = notify::nats::parse_info(operation.text);
  DRUMLIN_CHECK(info.ok() ? info->max_payload > 0 : info.is(Code::kCorrupt));
  const Status stored = notify::nats::check_acknowledgement(operation);
  DRUMLIN_CHECK(stored.ok() || stored.is(Code::kRefused) || stored.is(Code::kUnavailable));
  // The server's words end up in rows and logs.
  DRUMLIN_CHECK_LE(stored.message().size(), 256U);
  DRUMLIN_CHECK(stored.message().find('\n') == std::string::npos);
}

// The operations, and whether the input is corrupt after them.
auto nats_operations(std::string_view input, size_t piece) {
  using notify::nats::Operation;
  std::vector<std::tuple<Operation::Kind, std::string, std::string, std::string>> out;
  size_t taken = 0;
  for (size_t end = 0; end < input.size();) {
    end = std::min(end + piece, input.size());
    std::string_view rest = input.substr(taken, end - taken);
    auto next = notify::nats::take_operation(rest);
    for (; next.ok() && *next; next = notify::nats::take_operation(rest)) {
      const Operation& each = **next;
      check_nats_payload(each);
      out.emplace_back(each.kind, each.subject, each.headers, each.text);
    }
    if (next.is(Code::kCorrupt)) return std::pair(out, true);
    DRUMLIN_CHECK_OK(next.status());
    taken = end - rest.size();
  }
  return std::pair(out, false);
}

}  // namespace

void kafka_answers(std::string_view input) {
  namespace kafka = notify::kafka;
  check_kafka_answer(input, kafka::parse_api_versions);
  check_kafka_answer(input, kafka::check_sasl_handshake);
  check_kafka_answer(input, kafka::parse_sasl_authenticate);
  for (int16_t version = kafka::kOldestProduce; version <= kafka::kProduce.version; ++version)
    check_kafka_answer(input,
                       [&](const auto& bytes) { return kafka::parse_produce(bytes, version); });
  for (int16_t version = kafka::kOldestMetadata; version <= kafka::kMetadata.version; ++version) {
    check_kafka_answer(input,
                       [&](const auto& bytes) { return kafka::parse_metadata(bytes, version); });
    const auto metadata = kafka::parse_metadata(input, version);
    if (!metadata.ok()) continue;
    DRUMLIN_CHECK(!metadata->leaders.empty());
    for (const int32_t leader : metadata->leaders)
      DRUMLIN_CHECK(leader == -1 || metadata->brokers.contains(leader));
  }
}

void scram_challenge(std::string_view input) {
  const std::string nonce = kafka_test::kClientNonce;
  notify::kafka::Scram scram(Hasher::Kind::kSha256, "user", "pencil", nonce);
  const auto answer = scram.final_message(input);
  if (answer.ok()) {
    DRUMLIN_CHECK(answer->starts_with("c=biws,r=" + nonce), *answer);
    DRUMLIN_CHECK_EQ(std::ranges::count(*answer, ','), 2);
  } else {
    DRUMLIN_CHECK(answer.is(Code::kCorrupt));
  }
  // The proof covers the challenge, so no challenge contains it.
  DRUMLIN_CHECK(scram.check_server(input).is(Code::kPermissionDenied));
}

void nats_stream(std::string_view input) {
  // Each piece is searched from the start of its operation, so long inputs would be slow.
  input = input.substr(0, 8192);
  DRUMLIN_CHECK(nats_operations(input, 1) == nats_operations(input, input.size()));
}

void remote_records(std::string_view input) {
  if (const auto remote = shard::decode_remote(input); remote.ok()) {
    DRUMLIN_CHECK(shard::decode_remote(shard::encode(*remote)).value() == *remote);
    // A topic goes into a line of the protocol of NATS as it is.
    if (remote->is_broker() && notify::check_broker(*remote).ok())
      DRUMLIN_CHECK(remote->topic.find_first_of(" \t\r\n") == std::string::npos);
  } else {
    DRUMLIN_CHECK(is_verdict(remote.status()));
  }
  if (auto replication = shard::Replication::decode(input); replication.ok()) {
    for (shard::ReplicationRule& rule : replication->rules)
      std::erase(rule.remote, '\n');  // no name of a remote has one
    const std::string item = replication->encode();
    DRUMLIN_CHECK(shard::Replication::decode(item).value().encode() == item);
  } else {
    DRUMLIN_CHECK(is_verdict(replication.status()));
  }
  if (const auto stored = lifecycle::decode(input); stored.ok()) {
    const std::string item = lifecycle::encode(stored->rules, stored->document);
    const auto again = lifecycle::decode(item).value();
    DRUMLIN_CHECK(lifecycle::encode(again.rules, again.document) == item);
  } else {
    DRUMLIN_CHECK(is_verdict(stored.status()));
  }
}

}  // namespace drumlin::fuzz
