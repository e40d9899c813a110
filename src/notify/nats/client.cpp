#include "notify/nats/client.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "notify/nats/wire.h"

namespace drumlin::notify::nats {
namespace {

using Kind = Operation::Kind;

constexpr size_t kMessagesAtOnce = 500;
constexpr size_t kReadBytes = 16U << 10U;
constexpr Duration kConnectTime = 3s;  // so that another address is tried in time

struct Session {
  std::unique_ptr<Stream> stream;
  ServerInfo server;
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

  // Skips other operations, and answers the server's pings.
  Result<Operation> await(Kind wanted) {
    for (;;) {
      std::string_view rest = std::string_view(input).substr(taken);
      DRUMLIN_ASSIGN(std::optional<Operation> next, take_operation(rest));
      taken = input.size() - rest.size();
      if (!next) {
        DRUMLIN_TRY(read_more());
      } else if (next->kind == wanted) {
        return std::move(*next);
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
        urls_(parse_broker_urls(remote).value()),
        dialer_(runtime, dial),
        sessions_(runtime) {}

  size_t batch_size() const override { return kMessagesAtOnce; }
  void stop() override { dialer_.stop(); }

  Status check() override {
    Session session;
    return connect(session, after(runtime_.clock(), kPublishTime));
  }

  Published publish(std::span<const Message> messages) override {
    const Instant deadline = after(runtime_.clock(), kPublishTime);
    if (!remote_.plain_nats) messages = with_distinct_keys(messages);
    Published out;
    out.failure = sessions_.with_session(deadline, dialer_.stopping(), [&](Session& session) {
      if (session.stream) {
        // The server closes a connection that has not answered its pings.
        Status sent = send(session, messages, deadline, out.count);
        if (!sent.is(Code::kClosed)) return sent;
      }
      DRUMLIN_TRY(connect(session, deadline));
      return send(session, messages, deadline, out.count);
    });
    return out;
  }

 private:
  Status open(Session& session, const BrokerUrl& url, Instant deadline) {
    session = {};
    DRUMLIN_ASSIGN(session.stream, dialer_.connect(url.endpoint, false, deadline));
    session.set_deadline(deadline);
    DRUMLIN_ASSIGN(const Operation info, session.await(Kind::kInfo));
    DRUMLIN_ASSIGN(session.server, parse_info(info.text));
    const ServerInfo& server = session.server;
    if (!server.headers) return {Code::kUnsupported, "the server is older than NATS 2.2"};
    if (server.tls_required && !url.tls)
      return {Code::kUnavailable, "the server requires TLS: use nats+tls://"};
    if (url.tls && !server.tls_required && !server.tls_available)
      return {Code::kUnavailable, "the server offers no TLS: turn it on, or use nats://"};
    if (url.tls) {
      // What came before the handshake is not authenticated.
      session.taken = session.input.size();
      DRUMLIN_ASSIGN(session.stream,
                     dialer_.start_tls(std::move(session.stream), url.endpoint.host, deadline));
      session.set_deadline(deadline);
    }
    session.inbox = fmt::format("_INBOX.{}.", hex(runtime_.secure_bytes(12)));
    return session.flush(connect_line(remote_.user, remote_.secret) +
                         (remote_.plain_nats ? "" : fmt::format("SUB {}* 1\r\n", session.inbox)));
  }

  Status connect(Session& session, Instant deadline) {
    Status failed;
    for (size_t tried = 0; tried < urls_.size(); ++tried) {
      const size_t url = preferred_url_;
      failed = open(session, urls_[url], std::min(deadline, after(runtime_.clock(), kConnectTime)));
      if (failed.ok()) break;
      failed = failed.with_context(urls_[url].endpoint.to_string());
      preferred_url_ = (url + 1) % urls_.size();
    }
    return failed;
  }

  Status send(Session& session, std::span<const Message> messages, Instant deadline,
              size_t& accepted) const {
    session.set_deadline(deadline);
    const uint64_t first = session.sent;
    std::string text;
    for (const Message& message : messages) {
      const size_t before = text.size();
      const std::string reply =
          remote_.plain_nats ? "" : session.inbox + std::to_string(session.sent);
      if (append_publication(text, remote_.topic, reply, message) > session.server.max_payload) {
        text.resize(before);
        break;
      }
      ++session.sent;
    }
    const size_t count = session.sent - first;
    if (count == 0) return {Code::kRefused, "the message is too large: raise max_payload of NATS"};
    if (remote_.plain_nats) {
      DRUMLIN_TRY(session.flush(text));
      accepted = count;
      return {};
    }
    DRUMLIN_TRY(session.stream->write_all(text));
    std::vector<std::optional<Status>> answers(count);
    for (accepted = 0; accepted < count;) {
      if (const std::optional<Status>& answer = answers[accepted]) {
        DRUMLIN_TRY(*answer);
        ++accepted;
        continue;
      }
      DRUMLIN_ASSIGN(const Operation answer, session.await(Kind::kMessage));
      if (!answer.subject.starts_with(session.inbox)) continue;
      const auto number = parse_unsigned(answer.subject.substr(session.inbox.size()));
      if (number && *number - first < count && !answers[*number - first])
        answers[*number - first] = check_acknowledgement(answer);
    }
    return {};
  }

  Runtime& runtime_;
  const shard::Remote remote_;
  const std::vector<BrokerUrl> urls_;
  size_t preferred_url_ = 0;
  Dialer dialer_;
  SessionPool<Session> sessions_;
};

}  // namespace

std::unique_ptr<Publisher> make_client(Runtime& runtime, const shard::Remote& remote,
                                       const DialSettings& dial) {
  return std::make_unique<Client>(runtime, remote, dial);
}

}  // namespace drumlin::notify::nats
