#include "http/client.h"

#include <algorithm>
#include <array>
#include <span>
#include <utility>

#include "http/reader.h"

namespace drumlin::http {
namespace {

// Keeps the reasons by which callers tell a mistake about TLS from a server that is down.
Status failed_as(Code code, const Status& cause) {
  for (const Reason reason : {Reason::kTlsHandshake, Reason::kClosedByServer}) {
    if (cause.is(reason)) return {code, reason, cause.to_string()};
  }
  return {code, cause.to_string()};
}

constexpr size_t kInlineBody = 4 * 1024;  // less than any connection takes before it is read
constexpr size_t kBodyBlock = 64 * 1024;
constexpr uint64_t kMaxBufferedBytes = 8 << 20;  // by both ends, and by what lies in between
constexpr uint64_t kSlowestBytesPerSecond = 64 << 10;

bool fits_request_line(std::string_view part) {
  const auto bad = [](char c) { return static_cast<unsigned char>(c) <= ' ' || c == 0x7f; };
  return !part.empty() && std::none_of(part.begin(), part.end(), bad);
}

bool repeatable(std::string_view method) {
  return method == "GET" || method == "HEAD";
}

}  // namespace

struct Client::Connection {
  Connection(Runtime& runtime, std::unique_ptr<Stream> byte_stream, size_t head_bytes)
      : clock(runtime.clock()),
        stream(std::move(byte_stream)),
        reader(*stream, head_bytes),
        writers(runtime.scheduler(), runtime.clock()) {}

  // Sets the stream's deadlines. Called at the start of a request, and whenever bytes have moved.
  void renew_deadlines() const {
    Instant until = deadline;
    if (silence != Duration()) {
      const uint64_t buffered = answered ? 0 : std::min(sent, kMaxBufferedBytes);
      until = std::min(
          until, after(clock, silence + std::chrono::seconds(buffered / kSlowestBytesPerSecond)));
    }
    stream->set_read_deadline(std::min(until, continue_deadline));
    stream->set_write_deadline(until);
  }
  void note_progress() const {
    if (silence != Duration()) renew_deadlines();
  }

  Clock& clock;
  std::unique_ptr<Stream> stream;
  MessageReader reader;
  WaitGroup writers;    // fibers that send a body
  uint64_t sent = 0;    // bytes of the request under way
  bool reused = false;  // it has carried a request before
  bool closed = false;  // by close()
  // Of the request under way.
  Instant deadline = kNever;
  Instant continue_deadline = kNever;
  Duration silence{};
  bool answered = false;
};

struct Client::Attempt {
  const RequestHead& head;
  std::string_view body;
  const Options& options;
  std::shared_ptr<Connection> connection = nullptr;
  Instant began{};
  bool doubts_connection = false;  // Options::silence_if_reused applies
  bool answer_begun = false;       // a byte of it came
  bool answered = false;           // a final head came
  bool lost = false;               // failed because the connection ended, or seems to have
  bool body_held_back = false;
};

Client::Client(Runtime& runtime, Endpoint endpoint, ClientLimits limits, Connect connect)
    : runtime_(runtime),
      endpoint_(std::move(endpoint)),
      limits_(limits),
      connect_(std::move(connect)) {}

Client::~Client() {
  close();
}

void Client::close() {
  ++closes_;
  if (connection_ == nullptr) return;
  connection_->closed = true;
  connection_->stream->close();
  connection_.reset();
}

bool Client::connected() const {
  return connection_ != nullptr;
}

Result<Client::Response> Client::request(const RequestHead& head, std::string_view body,
                                         const Options& options) {
  struct Busy {
    explicit Busy(bool& f) : flag(f) {
      DRUMLIN_CHECK(!flag, "one request at a time");
      flag = true;
    }
    ~Busy() { flag = false; }
    bool& flag;
  };
  const Busy busy(busy_);
  if (!fits_request_line(head.method) || !fits_request_line(head.target)) {
    return Status(Code::kInvalidArgument, "method or target");
  }
  Attempt first{head, body, options};
  auto response = attempt(first);
  if (response.ok() || first.connection == nullptr) return response;
  const bool stale = first.connection->reused && first.lost && !first.answer_begun;
  if (!stale || !repeatable(head.method)) return response;
  Attempt second{head, body, options};
  return attempt(second);
}

Result<std::shared_ptr<Client::Connection>> Client::connect(Instant deadline) {
  const uint64_t closes = closes_;
  const Instant limit = std::min(deadline, after(runtime_.clock(), limits_.connect_timeout));
  auto stream =
      connect_ ? connect_(endpoint_, limit) : runtime_.network().connect(endpoint_, limit);
  if (!stream.ok()) return failed_as(Code::kUnavailable, stream.status());
  if (closes != closes_) return Status(Code::kUnavailable, "closed while connecting");
  return std::make_shared<Connection>(runtime_, std::move(*stream), limits_.head_bytes);
}

Result<Client::Response> Client::attempt(Attempt& attempt) {
  const Options& options = attempt.options;
  const Instant head_deadline = std::min(options.deadline, options.head_deadline);
  if (connection_ == nullptr) {
    DRUMLIN_ASSIGN(connection_, connect(head_deadline));
  }
  const std::shared_ptr<Connection> connection = attempt.connection = connection_;
  connection->sent = 0;
  attempt.began = runtime_.clock().now();
  attempt.doubts_connection = connection->reused && repeatable(attempt.head.method) &&
                              options.silence_if_reused != Duration();
  connection->deadline = head_deadline;
  connection->silence = attempt.doubts_connection ? options.silence_if_reused : options.silence;
  connection->answered = false;
  connection->renew_deadlines();

  Response response;
  const Status status = exchange(attempt, response);
  const bool whole = status.ok() && !attempt.body_held_back && connection->writers.count() == 0;
  if (whole && !response.head.close && !connection->closed &&
      connection->reader.buffered().empty()) {
    connection->reused = true;
    return response;
  }
  connection->stream->close();
  if (connection_ == connection) connection_.reset();
  (void)connection->writers.wait();  // they send from our caller's memory
  if (status.ok()) return response;
  if (limits_.head_is_enough && attempt.answered) {
    response.body.clear();
    return response;
  }
  if (status.is(Code::kTooLarge)) return status;
  const bool seems_dropped = attempt.doubts_connection && status.is(Code::kTimeout) &&
                             runtime_.clock().now() < head_deadline;
  attempt.lost =
      !connection->closed && (status.is(Code::kClosed) || status.is(Code::kIo) || seems_dropped);
  return failed_as(connection->sent > 0 ? Code::kOutcomeUnknown : Code::kUnavailable, status);
}

// One request and its answer. A write that fails is not the end: the server may have answered
// before it stopped reading.
Status Client::exchange(Attempt& attempt, Response& response) {
  Connection& connection = *attempt.connection;
  const bool small = attempt.body.size() <= kInlineBody;
  attempt.body_held_back = attempt.head.expect_continue && !attempt.body.empty();
  const bool with_body = small && !attempt.body_held_back;
  Status sent = send(connection, compose(attempt), with_body ? attempt.body : "");
  if (!sent.ok() && connection.sent == 0) return sent;
  if (attempt.body_held_back) {
    DRUMLIN_TRY(await_continue(attempt, response));
    if (!attempt.answered) attempt.body_held_back = false;
  }
  if (!attempt.answered) {
    if (!with_body && sent.ok()) send_aside(attempt);
    do {
      DRUMLIN_TRY(read_head(attempt, response));
    } while (!attempt.answered);
  }
  response.waited = runtime_.clock().now() - attempt.began;
  connection.deadline = attempt.options.deadline;
  connection.silence = attempt.options.silence;
  connection.answered = true;
  connection.renew_deadlines();
  if (attempt.options.sink && response.head.status / 100 == 2)
    return pass_body(attempt, response.head);
  return read_body(attempt, response);
}

std::string Client::compose(const Attempt& attempt) const {
  const RequestHead& head = attempt.head;
  std::string out = head.method + " " + head.target + " HTTP/1.1\r\n";
  if (!head.headers.has("Host")) append_header(out, "Host", endpoint_.to_string());
  append_headers(out, head.headers);
  const bool usually_has_body =
      head.method == "PUT" || head.method == "POST" || head.method == "PATCH";
  if (!attempt.body.empty() || usually_has_body) {
    append_header(out, "Content-Length", attempt.body.size());
  }
  if (attempt.body_held_back && !head.headers.has("Expect")) {
    append_header(out, "Expect", "100-continue");
  }
  out.append("\r\n");
  return out;
}

Status Client::send(Connection& connection, std::string_view first, std::string_view second) {
  while (!first.empty()) {
    const std::array<std::string_view, 2> pieces = {first, second};
    DRUMLIN_ASSIGN(const size_t n,
                   connection.stream->write_some(std::span(pieces).first(second.empty() ? 1 : 2)));
    connection.sent += n;
    connection.note_progress();
    const size_t of_first = std::min(n, first.size());
    first.remove_prefix(of_first);
    second.remove_prefix(n - of_first);
    if (first.empty()) std::swap(first, second);
  }
  return {};
}

// From a fiber of its own, so that the answer can be read meanwhile: a server that streams its
// answer while it reads would otherwise wait for us as we wait for it.
void Client::send_aside(const Attempt& attempt) {
  attempt.connection->writers.add();
  runtime_.spawn("http request body", [connection = attempt.connection, body = attempt.body] {
    send(*connection, body, "").ignore();  // the reading side finds out
    connection->writers.done();
  });
}

// Returns when the body may be sent, or (attempt.answered) need not be.
Status Client::await_continue(Attempt& attempt, Response& response) {
  Connection& connection = *attempt.connection;
  connection.continue_deadline = after(runtime_.clock(), limits_.continue_timeout);
  connection.renew_deadlines();
  for (;;) {
    const Status status = read_head(attempt, response);
    if (status.is(Code::kTimeout) && connection.continue_deadline < connection.deadline) break;
    if (!status.ok()) return status;
    if (attempt.answered || response.head.status == 100) break;
  }
  connection.continue_deadline = kNever;
  connection.renew_deadlines();
  return {};
}

// The next head, be it an interim one.
Status Client::read_head(Attempt& attempt, Response& response) {
  MessageReader& reader = attempt.connection->reader;
  for (;;) {
    const HeadScanner::Found found = reader.next_head();
    if (found == HeadScanner::Found::kHead) break;
    if (found == HeadScanner::Found::kMalformed) {
      return {Code::kInvalidArgument,
              "malformed answer: " + std::string(reader.scanner().reason())};
    }
    const auto n = reader.fill();
    if (n.is(Code::kTooLarge)) return {Code::kInvalidArgument, "head of the answer over the limit"};
    if (!n.ok()) return n.status();
    if (*n == 0)
      return {Code::kClosed, Reason::kClosedByServer, "the server closed the connection"};
    attempt.answer_begun = true;
    attempt.connection->note_progress();
  }
  const auto malformed = reader.take_response(attempt.head.method == "HEAD", response.head);
  if (malformed) return {Code::kInvalidArgument, "malformed answer: " + malformed->reason};
  if (response.head.status == 101) return {Code::kInvalidArgument, "the server changes protocol"};
  attempt.answered = response.head.status >= 200;
  return {};
}

Status Client::read_body(const Attempt& attempt, Response& response) {
  MessageReader& reader = attempt.connection->reader;
  const Status too_large(Code::kTooLarge, "answer over the limit");
  if (reader.body_left().value_or(0) > attempt.options.max_response_bytes) return too_large;
  std::string& body = response.body;
  size_t have = 0;
  while (!reader.body_done()) {
    const auto expected = static_cast<size_t>(reader.body_left().value_or(0));
    body.resize(have + std::max(expected, kBodyBlock));
    DRUMLIN_ASSIGN(const size_t n, reader.read_body({body.data() + have, body.size() - have}));
    have += n;
    attempt.connection->note_progress();
    if (have > attempt.options.max_response_bytes) return too_large;
  }
  body.resize(have);
  return {};
}

Status Client::pass_body(const Attempt& attempt, const ResponseHead& head) {
  MessageReader& reader = attempt.connection->reader;
  std::string block(std::min<uint64_t>(reader.body_left().value_or(kBodyBlock), kBodyBlock), '\0');
  while (!reader.body_done()) {
    DRUMLIN_ASSIGN(const size_t n, reader.read_body(block));
    if (n > 0) DRUMLIN_TRY(attempt.options.sink(head, {block.data(), n}));
    attempt.connection->note_progress();
  }
  return {};
}

}  // namespace drumlin::http
