#include "notify/nats/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "notify/batch.h"
#include "notify/nats/wire.h"
#include "notify/server_list.h"

namespace drumlin::notify::nats {
namespace {

using Kind = Operation::Kind;

constexpr size_t kMessagesAtOnce = 500;
constexpr size_t kReadBytes = 16U << 10U;
constexpr Duration kConnectTime = 3s;  // so that another address is tried in time

struct Session {
  std::unique_ptr<Stream> stream;
  Endpoint address;
  ServerInfo server;  // without max_payload before its greeting
  Instant fresh_until{};
  std::string inbox;  // answers have this subject, and then the number of their message
  uint64_t sent = 0;
  std::string input;
  size_t taken = 0;  // of `input`

  void set_deadline(Instant deadline) const {
    stream->set_read_deadline(deadline);
    stream->set_write_deadline(deadline);
  }

  Status read_more() {
    input.erase(0, std::exchange(taken, 0));
    const size_t had = input.size();
    input.resize(had + kReadBytes);
    DRUMLIN_ASSIGN(const size_t got, stream->read_some(std::span(input).subspan(had)));
    input.resize(had + got);
    return got > 0 ? Status() : Status(Code::kClosed, "the server has closed the connection");
  }

  bool was_greeted() const { return server.max_payload > 0; }

  // Skips other operations, answers the server's pings, and notes its news.
  Result<Operation> await(Kind wanted) {
    for (;;) {
      std::string_view rest = std::string_view(input).substr(taken);
      DRUMLIN_ASSIGN(std::optional<Operation> next, take_operation(rest));
      taken = input.size() - rest.size();
      if (!next) {
        DRUMLIN_TRY(read_more());
      } else if (next->kind == wanted) {
        return std::move(*next);
      } else if (next->kind == Kind::kInfo) {
        DRUMLIN_ASSIGN(server, parse_info(next->text));
      } else if (next->kind == Kind::kPing) {
        DRUMLIN_TRY(stream->write_all("PONG\r\n"));
      } else if (next->kind == Kind::kError) {
        return Status(Code::kClosed, fmt::format("NATS answers \"{:.200}\"", next->text));
      }
    }
  }

  // Once the server answers, it has read all that was sent.
  Status flush(const std::string& text) {
    DRUMLIN_TRY(stream->write_all(text + "PING\r\n"));
    return await(Kind::kPong).status();
  }
};

// JetStream may store a message although it has refused the one before, so a key's next message
// waits for the answer.
std::span<const Message> with_distinct_keys(std::span<const Message> messages) {
  std::set<std::string_view> keys;
  size_t count = 0;
  while (count < messages.size() && keys.insert(messages[count].key).second)
    ++count;
  return messages.first(count);
}

class Client final : public Publisher {
 public:
  Client(Runtime& runtime, const shard::Remote& remote, const DialSettings& dial)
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
    Session session;
    return connect(session, after(runtime_.clock(), kPublishTime));
  }

  Published publish(std::span<const Message> messages) override {
    const Instant deadline = after(runtime_.clock(), kPublishTime);
    if (!remote_.plain_nats) messages = with_distinct_keys(messages);
    Batch batch(messages, accepted_);
    if (batch.count() == messages.size()) return batch.finish({});
    return batch.finish(sessions_.with_session(deadline, dialer_.stopping(), [&](Session& session) {
      if (runtime_.clock().now() < session.fresh_until) {
        // The server closes a connection that has not answered its pings.
        Status sent = use(session, batch, deadline);
        if (!sent.is(Code::kClosed)) return sent;
      }
      DRUMLIN_TRY(connect(session, deadline));
      return use(session, batch, deadline);
    }));
  }

 private:
  Status start_tls(Session& session, Instant deadline) {
    // What came before the handshake is not authenticated.
    session.taken = session.input.size();
    // Nor are the servers that it names, so they must have a certificate for a listed host.
    const bool is_listed = servers_.named_by(session.address) == Dialer::NamedBy::kOperator;
    const std::string host = (is_listed ? session.address : servers_.listed().front()).host;
    DRUMLIN_ASSIGN(session.stream, dialer_.start_tls(std::move(session.stream), host, deadline));
    session.set_deadline(deadline);
    return {};
  }

  // Leaves the session without a stream if the server cannot be reached.
  Status open(Session& session, const Endpoint& to, bool tls_first, Instant deadline) {
    deadline = std::min(deadline, after(runtime_.clock(), kConnectTime));
    session = {};
    session.address = to;
    DRUMLIN_ASSIGN(session.stream, dialer_.connect(to, false, deadline, servers_.named_by(to)));
    session.set_deadline(deadline);
    if (tls_first) DRUMLIN_TRY(start_tls(session, deadline));
    DRUMLIN_ASSIGN(const Operation info, session.await(Kind::kInfo));
    DRUMLIN_ASSIGN(session.server, parse_info(info.text));
    const ServerInfo& server = session.server;
    if (!server.headers) return {Code::kUnsupported, "the server is older than NATS 2.2"};
    if (server.tls_required && !with_tls_)
      return {Code::kUnavailable, "the server requires TLS: use nats+tls://"};
    if (with_tls_ && !tls_first) {
      if (!server.tls_required && !server.tls_available)
        return {Code::kUnavailable, "the server offers no TLS: turn it on, or use nats://"};
      DRUMLIN_TRY(start_tls(session, deadline));
    }
    session.inbox = fmt::format("_INBOX.{}.", hex(runtime_.secure_bytes(12)));
    return session.flush(connect_line(remote_.user, remote_.secret) +
                         (remote_.plain_nats ? "" : fmt::format("SUB {}* 1\r\n", session.inbox)));
  }

  // A server with handshake_first, or behind a proxy for TLS, greets only after the handshake. Any
  // other greets before it. Nothing but trying tells them apart.
  Status open_either_way(Session& session, const Endpoint& to, Instant deadline) {
    const bool tls_first = tls_first_;
    Status first = open(session, to, tls_first, deadline);
    if (!session.stream || session.was_greeted()) return first;
    if (!with_tls_) {
      return {first.code(),
              fmt::format("the server does not greet ({}): if it has handshake_first, use "
                          "nats+tls://",
                          first.message())};
    }
    Status second = open(session, to, !tls_first, deadline);
    if (session.was_greeted()) tls_first_ = !tls_first;
    // The failure of a handshake says more than silence.
    return tls_first && !session.was_greeted() ? first : second;
  }

  Status connect(Session& session, Instant deadline) {
    DRUMLIN_TRY(servers_.try_in_turn(
        deadline, [&](const Endpoint& to) { return open_either_way(session, to, deadline); }));
    servers_.learn(std::exchange(session.server.cluster, {}));
    return {};
  }

  Status use(Session& session, Batch& batch, Instant deadline) {
    Status sent = send(session, batch, deadline);
    servers_.learn(std::exchange(session.server.cluster, {}));
    // A server that is cut off from its cluster still answers, but finds no stream.
    const bool is_suspect = !sent.ok() && !sent.is(Code::kRefused) && !sent.is(Code::kClosed);
    const bool leaves = session.server.lame_duck;
    if (is_suspect || leaves) servers_.note_failure(session.address);
    session.fresh_until = after(runtime_.clock(), kMaxIdleTime);
    if (leaves) session = {};
    return sent;
  }

  // Fails as the first message that is not accepted.
  Status send(Session& session, Batch& batch, Instant deadline) const {
    session.set_deadline(deadline);
    const std::vector<const Message*> messages = batch.waiting();
    const uint64_t first = session.sent;
    std::string text;
    for (const Message* const message : messages) {
      const size_t before = text.size();
      const std::string reply =
          remote_.plain_nats ? "" : session.inbox + std::to_string(session.sent);
      if (append_publication(text, remote_.topic, reply, *message) > session.server.max_payload) {
        text.resize(before);
        break;
      }
      ++session.sent;
    }
    const size_t count = session.sent - first;
    if (count == 0) return {Code::kRefused, "the message is too large: raise max_payload of NATS"};
    if (remote_.plain_nats) {
      DRUMLIN_TRY(session.flush(text));
      for (size_t i = 0; i < count; ++i)
        batch.accept(messages[i]);
      return {};
    }
    DRUMLIN_TRY(session.stream->write_all(text));
    std::vector<std::optional<Status>> answers(count);
    for (size_t answered = 0; answered < count;) {
      DRUMLIN_ASSIGN(const Operation answer, session.await(Kind::kMessage));
      if (!answer.subject.starts_with(session.inbox)) continue;
      const auto number = parse_unsigned(answer.subject.substr(session.inbox.size()));
      if (!number || *number - first >= count || answers[*number - first]) continue;
      ++answered;
      if (answers[*number - first].emplace(check_acknowledgement(answer)).ok())
        batch.accept(messages[*number - first]);
    }
    for (const std::optional<Status>& answer : answers)
      DRUMLIN_TRY(*answer);
    return {};
  }

  Runtime& runtime_;
  const shard::Remote remote_;
  const bool with_tls_;
  bool tls_first_ = false;  // as at the last greeting
  ServerList servers_;
  Batch::Memory accepted_;
  Dialer dialer_;
  SessionPool<Session> sessions_;
};

}  // namespace

std::unique_ptr<Publisher> make_client(Runtime& runtime, const shard::Remote& remote,
                                       const DialSettings& dial) {
  return std::make_unique<Client>(runtime, remote, dial);
}

}  // namespace drumlin::notify::nats
