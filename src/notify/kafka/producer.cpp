#include "notify/kafka/producer.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>

#include "base/codec.h"
#include "notify/batch.h"
#include "notify/kafka/scram.h"
#include "notify/kafka/wire.h"
#include "notify/server_list.h"

namespace drumlin::notify::kafka {
namespace {

constexpr size_t kMessagesAtOnce = 500;
constexpr uint32_t kMaxAnswerBytes = 8U << 20U;
constexpr Duration kConnectTime = 3s;   // so that another address is tried in time
constexpr Duration kMetadataTime = 5s;  // the same
constexpr Duration kMetadataAge = 5min;
constexpr Duration kRetryPause = 250ms;
constexpr int kTries = 3;

struct Connection {
  std::unique_ptr<Stream> stream;
  uint32_t calls = 0;
  Versions versions;
  Instant fresh_until{};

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
        with_tls_(parse_broker_urls(remote).value().front().tls),
        servers_(runtime.clock(), listed_servers(remote)),
        dialer_(runtime, servers_.with_own_networks(dial)),
        sessions_(runtime) {}

  size_t batch_size() const override { return kMessagesAtOnce; }
  ServerList* servers() override { return &servers_; }
  void stop() override { dialer_.stop(); }

  Status check() override {
    return retry(after(runtime_.clock(), kPublishTime), [&](Session& session, Instant deadline) {
      session = {};
      DRUMLIN_TRY(read_metadata(session, deadline));
      DRUMLIN_ASSIGN(const Endpoint leader, leader_of(session, 0));
      return connection_to(session, leader, deadline).status().with_context(leader.to_string());
    });
  }

  // A batch that is refused is halved, until the message at fault is alone.
  Published publish(std::span<const Message> messages) override {
    const Instant end = after(runtime_.clock(), kPublishTime);
    Batch batch(messages, accepted_);
    for (size_t limit = messages.size(); batch.count() < limit; limit /= 2) {
      Instant resume = kNever;
      const Status sent = retry(end, [&](Session& session, Instant deadline) {
        return send(session, batch, limit, resume, deadline);
      });
      if (sent.ok() && batch.count() == 0) {
        Published out = batch.finish({Code::kUnavailable, "a quota of Kafka is used up: wait"});
        out.resume = resume;
        return out;
      }
      if (!sent.is(Code::kRefused) || limit == 1) return batch.finish(sent);
    }
    return batch.finish({});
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
    Connection out;
    DRUMLIN_ASSIGN(out.stream, dialer_.connect(to, with_tls_, deadline, servers_.named_by(to)));
    DRUMLIN_ASSIGN(const auto versions, out.call(kApiVersions, {}, deadline));
    DRUMLIN_ASSIGN(out.versions, parse_api_versions(versions));
    if (!remote_.sasl.empty()) DRUMLIN_TRY(sign_in(out, deadline));
    return out;
  }

  // A quota is of the user or the client, so it holds for all connections to the broker.
  Instant throttled_until(const Endpoint& broker) const {
    const auto found = throttled_until_.find(broker);
    return found == throttled_until_.end() ? Instant() : found->second;
  }

  void throttle(const Endpoint& broker, Duration time) {
    const Instant now = runtime_.clock().now();
    std::erase_if(throttled_until_, [&](const auto& each) { return each.second <= now; });
    if (time > Duration()) throttled_until_[broker] = std::max(throttled_until(broker), now + time);
  }

  Result<Connection*> connection_to(Session& session, const Endpoint& to, Instant deadline) {
    const Instant now = runtime_.clock().now();
    // A broker that throttles may not read from an earlier connection.
    std::erase_if(session.connections, [&](const auto& each) {
      return each.second.fresh_until <= now || (each.first == to && now < throttled_until(to));
    });
    if (!session.connections.contains(to)) {
      auto opened = open(to, std::min(deadline, now + kConnectTime));
      // kRefused, as from TLS, would blame the message.
      if (opened.is(Code::kRefused)) return Status(Code::kUnavailable, opened.status().message());
      DRUMLIN_TRY(opened.status());
      session.connections.emplace(to, std::move(*opened));
    }
    Connection& connection = session.connections.at(to);
    connection.fresh_until = after(runtime_.clock(), kMaxIdleTime);
    return &connection;
  }

  Status read_metadata(Session& session, Instant deadline) {
    Result<Metadata> metadata = Status(Code::kUnavailable);
    DRUMLIN_TRY(servers_.try_in_turn(deadline, [&](const Endpoint& to) -> Status {
      DRUMLIN_ASSIGN(Connection* const connection, connection_to(session, to, deadline));
      const Api api = connection->versions.metadata;
      const Instant limit = std::min(deadline, after(runtime_.clock(), kMetadataTime));
      const auto answer = connection->call(api, metadata_request(remote_.topic), limit);
      if (!answer.ok()) {
        session.connections.erase(to);
        return answer.status();
      }
      metadata = parse_metadata(*answer, api.version);
      if (metadata.ok()) throttle(to, metadata->throttle);
      return {};
    }));
    DRUMLIN_ASSIGN(session.metadata, std::move(metadata));
    session.metadata_until = after(runtime_.clock(), kMetadataAge);
    std::vector<Endpoint> named;
    for (const auto& [id, broker] : session.metadata.brokers)
      named.push_back(broker);
    servers_.learn(std::move(named));
    return {};
  }

  static Result<Endpoint> leader_of(const Session& session, int32_t partition) {
    constexpr int16_t kLeaderNotAvailable = 5;
    const int32_t leader = session.metadata.leaders.at(static_cast<size_t>(partition));
    if (leader < 0) return status_of(kLeaderNotAvailable);
    return session.metadata.brokers.at(leader);
  }

  // Sends what waits of the first `limit` messages. It leaves out the brokers that throttle, and
  // lowers `resume` to the time when the first of them has ended that.
  Status send(Session& session, Batch& batch, size_t limit, Instant& resume, Instant deadline) {
    if (runtime_.clock().now() >= session.metadata_until)
      DRUMLIN_TRY(read_metadata(session, deadline));
    const std::vector<int32_t>& leaders = session.metadata.leaders;
    std::map<int32_t, Batches> by_leader;
    for (const Message* const message : batch.waiting(limit)) {
      const int32_t partition = partition_of(message->key, leaders.size());
      by_leader[leaders[static_cast<size_t>(partition)]][partition].push_back(message);
    }
    for (const auto& [id, batches] : by_leader) {
      DRUMLIN_ASSIGN(const Endpoint leader, leader_of(session, batches.begin()->first));
      if (const Instant until = throttled_until(leader); runtime_.clock().now() < until) {
        resume = std::min(resume, until);
      } else if (const Status sent = produce(session, leader, batches, batch, deadline);
                 !sent.ok()) {
        if (sent.is(Code::kTimeout)) servers_.note_failure(leader);
        return sent.with_context(leader.to_string());
      }
    }
    return {};
  }

  // OK: all were accepted.
  Status produce(Session& session, const Endpoint& to, const Batches& batches, Batch& batch,
                 Instant deadline) {
    DRUMLIN_ASSIGN(Connection* const leader, connection_to(session, to, deadline));
    const Api api = leader->versions.produce;
    const std::string request =
        produce_request(remote_.topic, batches, runtime_.clock().wall(), kPublishTime / 2);
    DRUMLIN_ASSIGN(const auto answer, leader->call(api, request, deadline));
    DRUMLIN_ASSIGN(const Produced produced, parse_produce(answer, api.version));
    throttle(to, produced.throttle);
    Status failed;
    for (const auto& [partition, messages] : batches) {
      const auto error = produced.errors.find(partition);
      if (error == produced.errors.end()) {
        failed = {Code::kCorrupt, "the broker's answer lacks a partition"};
      } else if (error->second != 0) {
        failed = status_of(error->second);
      } else {
        for (const Message* const message : messages)
          batch.accept(message);
      }
    }
    return failed;
  }

  Runtime& runtime_;
  const shard::Remote remote_;
  const bool with_tls_;
  ServerList servers_;
  std::map<Endpoint, Instant> throttled_until_;
  Batch::Memory accepted_;
  Dialer dialer_;
  SessionPool<Session> sessions_;
};

}  // namespace

std::unique_ptr<Publisher> make_producer(Runtime& runtime, const shard::Remote& remote,
                                         const DialSettings& dial) {
  return std::make_unique<Producer>(runtime, remote, dial);
}

}  // namespace drumlin::notify::kafka
