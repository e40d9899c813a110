#include "api/s3_requests.h"

#include <fmt/format.h>

#include <utility>

#include "base/backoff.h"
#include "http/parser.h"
#include "runtime/sync.h"
#include "xml/element.h"

namespace drumlin::api {
namespace {

constexpr Duration kBetweenStopChecks = 200ms;
// Policies and access logs use these.
constexpr std::string_view kHeadersOfClient[] = {"Host", "User-Agent", "Referer"};

// The connection of one inner request. It parses the response that the S3 handler writes.
class ResponseStream final : public Stream {
 public:
  ResponseStream(const http::Exchange& outer, bool to_head, const S3Requests::Receiver& receiver)
      : outer_(outer), to_head_(to_head), receiver_(receiver) {}

  Result<size_t> write_some(std::span<const std::string_view> pieces) override {
    size_t taken = 0;
    for (const std::string_view piece : pieces) {
      if (failure_.ok()) failure_ = take(piece);
      DRUMLIN_TRY(failure_);
      taken += piece.size();
    }
    return taken;
  }
  Result<size_t> read_some(std::span<char> /*into*/) override { return size_t{0}; }
  // The outer exchange has the deadlines and the connection.
  void set_read_deadline(Instant /*deadline*/) override {}
  void set_write_deadline(Instant /*deadline*/) override {}
  void shutdown_write() override {}
  void close() override {}
  Endpoint peer() const override { return outer_.peer(); }
  std::string_view tls_version() const override { return outer_.tls_version(); }

  const Status& failure() const { return failure_; }
  int status() const { return head_.status; }
  bool is_complete() const {
    return has_head_ && (to_head_ || head_.content_length == body_bytes_);
  }
  const std::string& error_document() const { return text_; }

 private:
  Status take(std::string_view piece) {
    if (has_head_) return take_body(piece);
    const size_t before = text_.size();
    text_.append(piece);
    const size_t blank_line = text_.find("\r\n\r\n");
    if (blank_line == std::string::npos) return {};
    text_.resize(blank_line + 4);
    piece.remove_prefix(text_.size() - before);
    if (const auto malformed = http::Parser().response(text_, to_head_, head_))
      return {Code::kCorrupt, "the S3 response cannot be read: " + malformed->reason};
    has_head_ = true;
    text_.clear();
    if (head_.status == 200 && receiver_.head) DRUMLIN_TRY(receiver_.head(head_));
    return take_body(piece);
  }

  Status take_body(std::string_view piece) {
    body_bytes_ += piece.size();
    if (head_.status == 200 && !piece.empty()) return receiver_.body(piece);
    text_.append(piece);
    return {};
  }

  const http::Exchange& outer_;
  const bool to_head_;
  const S3Requests::Receiver& receiver_;
  Status failure_;
  std::string text_;  // the head until it is complete, then the body of an error
  bool has_head_ = false;
  http::ResponseHead head_;
  uint64_t body_bytes_ = 0;
};

Status refusal_of(const AdminCall& call, const ResponseStream& response, std::string_view subject) {
  const int status = response.status();
  const auto error = parse_xml(response.error_document(), "Error");
  const std::string message =
      fmt::format("{}: {}", subject,
                  error.ok() ? fmt::format("{} ({})", error->get("Message"), error->get("Code"))
                             : std::string(http::reason_phrase(status)));
  if (status == 403) return call.refuse(403, "Forbidden", message);
  if (status == 404) return call.refuse(404, "NotFound", message);
  if (status == 412) return call.refuse(409, "ConcurrentChange", message);
  if (status == 503) return call.refuse(503, "Unavailable", message);
  return status < 500 ? call.bad_request(message) : call.refuse(500, "InternalError", message);
}

}  // namespace

// A request that waits for its byte rate must end when the node stops. An Exchange learns that
// through a reference, which the outer one does not give out.
struct S3Requests::StopWatcher {
  bool stopping = false;
  bool ended = false;
  Cancellation wake;
};

S3Requests::S3Requests(const AdminCall& call)
    : call_(call), stop_(std::make_shared<StopWatcher>()) {
  call.exchange.meter_bodies({});
  Runtime& runtime = call.services.runtime;
  runtime.spawn("stop watcher", [&runtime, &outer = call.exchange, stop = stop_] {
    while (runtime.sleep_for(kBetweenStopChecks, &stop->wake).ok() && !stop->ended)
      stop->stopping = outer.stopping();
  });
}

S3Requests::~S3Requests() {
  stop_->ended = true;
  stop_->wake.cancel();
}

Status S3Requests::send(http::RequestHead request, std::string_view subject,
                        const Receiver& receiver) const {
  const Services& services = call_.services;
  if (!services.s3) return {Code::kUnsupported, "this port does not serve S3"};
  const http::Exchange& outer = call_.exchange;
  for (const std::string_view name : kHeadersOfClient) {
    if (const auto value = outer.head().headers.find(name)) request.headers.append(name, *value);
  }
  const oidc::TokenNote& token = call_.note.details.token;
  const http::Limits limits;
  const Instant deadline = call_.deadline();
  for (Backoff backoff(1s);;) {
    auto who = confirm_caller(call_.caller.who, services.authenticator, call_.deadline());
    DRUMLIN_TRY(translate_caller_error(call_, who.status()));
    ResponseStream response(outer, request.method == "HEAD", receiver);
    http::MessageReader no_body(response, limits.head_bytes);
    http::Exchange inner(response, no_body, services.runtime, limits, request, stop_->stopping);
    inner.set_forwarded(outer.forwarded());
    services.s3(inner, request.target, std::move(*who), call_.note.access_key,
                {token.issuer, token.subject});
    DRUMLIN_TRY(response.failure());
    if (!response.is_complete())
      return {Code::kUnavailable,
              fmt::format("{}: its data could not be read to the end", subject)};
    if (response.status() == 200) return {};
    if (response.status() != 503 || services.runtime.clock().now() >= deadline || outer.stopping())
      return refusal_of(call_, response, subject);
    DRUMLIN_TRY(services.runtime.sleep_for(backoff.next()));
  }
}

}  // namespace drumlin::api
