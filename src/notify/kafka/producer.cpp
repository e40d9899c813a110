#include "notify/kafka/producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "notify/kafka/scram.h"
#include "notify/kafka/wire.h"

namespace drumlin::notify::kafka {
namespace {

constexpr size_t kMessagesAtOnce = 500;
constexpr uint32_t kMaxAnswerBytes = 8U << 20U;
constexpr Duration kConnectTime = 3s;  // so that another address is tried in time
constexpr Duration kMetadataAge = 5min;
constexpr Duration kRetryPause = 250ms;
constexpr int kTries = 3;

struct Connection {
  std::unique_ptr<Stream> stream;
  uint32_t calls = 0;

  Result<std::string> call(Api api, std::string_view request, Instant deadline) {
    stream->set_write_deadline(deadline);
    stream->set_read_deadline(deadline);
    DRUMLIN_TRY(stream->write_all(frame(api, ++calls, request)));
    std::array<char, 8> head{};
    if (const Status read = stream->read_exact(head); !read.ok())
      return read.is(Code::kClosed) ? closed() : read;
    Reader reader({head.data(), head.size()});
    const uint32_t size = reader.u32_be();
    if (size < 4 || size > kMaxAnswerBytes || reader.u32_be() != calls) return closed();
    std::string answer(size - 4, '\0');
    DRUMLIN_TRY(stream->read_exact(answer));
    return answer;
  }
  // That is all that a broker says if a client does not sign in, or is wrong about TLS.
  static Status closed() {
    return {Code::kClosed,
            "the broker has closed the connection: if that goes on, check whether its listener "
            "uses TLS and SASL"};
  }
};

struct Session {
  std::map<Endpoint, Connection> connections;
  Metadata metadata;
  Instant metadata_until{};
};

class Producer final : public Publisher {
 public:
  Producer(Runtime& runtime, const shard::Remote& remote, const DialSettings& dial)
      : runtime_(runtime),
        remote_(remote),
        urls_(parse_broker_urls(remote).value()),
        dialer_(runtime, dial),
        sessions_(runtime) {}

  size_t batch_size() const override { return kMessagesAtOnce; }
  void stop() override { dialer_.stop(); }

  Status check() override {
    return retry(after(runtime_.clock(), kPublishTime), [&](Session& session, Instant deadline) {
      session = {};
      DRUMLIN_TRY(read_metadata(session, deadline));
      return leader_of(session, 0, deadline).status();
    });
  }

  // A batch that is refused is halved, until the message at fault is alone.
  Published publish(std::span<const Message> messages) override {
    const Instant end = after(runtime_.clock(), kPublishTime);
    for (;; messages = messages.first(messages.size() / 2)) {
      std::vector<const Message*> left;
      for (const Message& message : messages)
        left.push_back(&message);
      const Status sent = retry(
          end, [&](Session& session, Instant deadline) { return send(session, left, deadline); });
      if (sent.ok()) return {messages.size()};
      if (!sent.is(Code::kRefused) || messages.size() == 1) return {0, sent};
    }
  }

 private:
  // Leaders change and idle connections are closed, so a first failure means little.
  template <typename Use>
  Status retry(Instant deadline, const Use& use) {
    for (int tries = 1;; ++tries) {
      Status used = sessions_.with_session(
          deadline, dialer_.stopping(), [&](Session& session) { return use(session, deadline); });
      const bool passes = used.is(Code::kNotLeader) || used.is(Code::kClosed);
      if (!passes || tries == kTries || after(runtime_.clock(), kRetryPause) >= deadline ||
          !runtime_.sleep_for(kRetryPause, &dialer_.stopping()).ok()) {
        return used;
      }
    }
  }

  Status sign_in(Connection& connection, Instant deadline) {
    DRUMLIN_ASSIGN(const auto offer,
                   connection.call(kSaslHandshake, sasl_handshake_request(remote_.sasl), deadline));
    DRUMLIN_TRY(check_sasl_handshake(offer));
    const auto say = [&](const std::string& bytes) -> Result<std::string> {
      DRUMLIN_ASSIGN(
          const auto answer,
          connection.call(kSaslAuthenticate, sasl_authenticate_request(bytes), deadline));
      return parse_sasl_authenticate(answer);
    };
    const auto hash = Scram::hash_of(remote_.sasl);
    if (!hash) return say('\0' + remote_.user + '\0' + remote_.secret).status();
    const auto scram = std::make_shared<Scram>(*hash, remote_.user, remote_.secret,
                                               hex(runtime_.secure_bytes(16)));
    DRUMLIN_ASSIGN(const auto challenge, say(scram->first_message()));
    DRUMLIN_ASSIGN(const auto proof, runtime_.offload([scram, challenge] {
      return scram->final_message(challenge);
    }));
    DRUMLIN_ASSIGN(const auto last, say(proof));
    return scram->check_server(last);
  }

  Result<Connection> open(const Endpoint& to, Instant deadline) {
    const bool is_listed = std::ranges::any_of(
        urls_, [&](const BrokerUrl& url) { return url.endpoint.host == to.host; });
    Connection out;
    DRUMLIN_ASSIGN(out.stream, dialer_.connect(to, urls_.front().tls, deadline,
                                               is_listed ? Dialer::NamedBy::kOperator
                                                         : Dialer::NamedBy::kServer));
    DRUMLIN_ASSIGN(const auto versions, out.call(kApiVersions, {}, deadline));
    DRUMLIN_TRY(check_api_versions(versions));
    if (!remote_.sasl.empty()) DRUMLIN_TRY(sign_in(out, deadline));
    return out;
  }

  Result<Connection*> connection_to(Session& session, const Endpoint& to, Instant deadline) {
    if (!session.connections.contains(to)) {
      auto opened = open(to, std::min(deadline, after(runtime_.clock(), kConnectTime)));
      if (!opened.ok()) return opened.status().with_context(to.to_string());
      session.connections.emplace(to, std::move(*opened));
    }
    return &session.connections.at(to);
  }

  Status read_metadata(Session& session, Instant deadline) {
    Result<Connection*> connection = Status(Code::kUnavailable);
    for (size_t tried = 0; tried < urls_.size() && !connection.ok(); ++tried) {
      const size_t url = preferred_url_;
      connection = connection_to(session, urls_[url].endpoint, deadline);
      if (!connection.ok()) preferred_url_ = (url + 1) % urls_.size();
    }
    DRUMLIN_TRY(connection.status());
    DRUMLIN_ASSIGN(const auto answer,
                   (*connection)->call(kMetadata, metadata_request(remote_.topic), deadline));
    DRUMLIN_ASSIGN(session.metadata, parse_metadata(answer));
    session.metadata_until = after(runtime_.clock(), kMetadataAge);
    return {};
  }

  Result<Connection*> leader_of(Session& session, int32_t partition, Instant deadline) {
    constexpr int16_t kLeaderNotAvailable = 5;
    const int32_t leader = session.metadata.leaders.at(static_cast<size_t>(partition));
    if (leader < 0) return status_of(kLeaderNotAvailable);
    return connection_to(session, session.metadata.brokers.at(leader), deadline);
  }

  // Removes from `left` what was accepted.
  Status send(Session& session, std::vector<const Message*>& left, Instant deadline) {
    if (runtime_.clock().now() >= session.metadata_until)
      DRUMLIN_TRY(read_metadata(session, deadline));
    const std::vector<int32_t>& leaders = session.metadata.leaders;
    std::map<int32_t, Batches> by_leader;
    for (const Message* const message : std::exchange(left, {})) {
      const int32_t partition = partition_of(message->key, leaders.size());
      by_leader[leaders[static_cast<size_t>(partition)]][partition].push_back(message);
    }
    Status failed;
    for (auto& [leader, batches] : by_leader) {
      if (failed.ok()) failed = produce(session, batches, deadline);
      for (const auto& [partition, messages] : batches)
        left.insert(left.end(), messages.begin(), messages.end());
    }
    return failed;
  }

  // Removes the batches that were accepted. OK: all of them.
  Status produce(Session& session, Batches& batches, Instant deadline) {
    DRUMLIN_ASSIGN(Connection* const leader, leader_of(session, batches.begin()->first, deadline));
    const std::string request =
        produce_request(remote_.topic, batches, runtime_.clock().wall(), kPublishTime / 2);
    DRUMLIN_ASSIGN(const auto answer, leader->call(kProduce, request, deadline));
    DRUMLIN_ASSIGN(const auto errors, parse_produce(answer));
    Status failed(Code::kCorrupt, "the broker's answer lacks a partition");
    for (const auto& [partition, error] : errors) {
      if (error == 0) batches.erase(partition);
      if (error != 0) failed = status_of(error);
    }
    return batches.empty() ? Status() : failed;
  }

  Runtime& runtime_;
  const shard::Remote remote_;
  const std::vector<BrokerUrl> urls_;
  size_t preferred_url_ = 0;
  Dialer dialer_;
  SessionPool<Session> sessions_;
};

}  // namespace

std::unique_ptr<Publisher> make_producer(Runtime& runtime, const shard::Remote& remote,
                                         const DialSettings& dial) {
  return std::make_unique<Producer>(runtime, remote, dial);
}

}  // namespace drumlin::notify::kafka
