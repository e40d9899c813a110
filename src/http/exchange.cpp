#include "http/exchange.h"

#include <algorithm>
#include <array>
#include <charconv>

#include "http/date.h"

namespace drumlin::http {
namespace {

constexpr std::string_view kContinue = "HTTP/1.1 100 Continue\r\n\r\n";
// A larger body would leave the processor's cache while other requests run.
constexpr size_t kMaxCohortBodyBytes = 32 << 10;

}  // namespace

Exchange::Exchange(Stream& stream, MessageReader& reader, Runtime& runtime, const Limits& limits,
                   const RequestHead& head, const bool& stopping)
    : stream_(stream),
      reader_(reader),
      scheduler_(runtime.scheduler()),
      clock_(runtime.clock()),
      reading_(clock_, limits.stall_timeout, limits.min_bytes_per_s),
      writing_(clock_, limits.stall_timeout, limits.min_bytes_per_s, MinimumRate::kUnseenByWriter),
      limits_(limits),
      head_(head),
      stopping_(stopping),
      started_(clock_.now()),
      client_waits_(head.expect_continue && head.has_body()) {}

Result<size_t> Exchange::read_body(std::span<char> into) {
  if (into.empty() || reader_.body_done()) return size_t{0};
  if (client_waits_ && reader_.buffered().empty() && !sent_) {
    std::string_view line = kContinue;
    const Status asked = write_pieces(stream_, writing_, {&line, 1});
    if (!asked.ok()) {
      phase_ = Phase::kBroken;
      return asked;
    }
  }
  client_waits_ = false;
  stream_.set_read_deadline(reading_.begin());
  auto n = reader_.read_body(into);
  const size_t received = n.ok() ? *n : 0;
  reading_.moved(received);
  body_received_ += received;
  if (meter_ && received > 0) meter_(received);
  return n;
}

// Whether the rest of the request's body, which nobody wants, can be read away.
bool Exchange::rest_is_small() {
  if (reader_.discard_buffered()) return true;
  // A client that still waits for our "100 Continue" may send the body or not: there is no telling
  // where the next request begins.
  return !reader_.failed() && !client_waits_ &&
         reader_.body_left().value_or(0) <= limits_.drain_bytes;
}

// Puts the head into out_, but for what only seal() can tell. `length`: nothing = chunked.
Status Exchange::compose(const ResponseHead& head, std::optional<uint64_t> length) {
  if (phase_ == Phase::kBroken) return {Code::kClosed, "connection broken"};
  if (sent_) return {Code::kFailedPrecondition, "already responded"};
  DRUMLIN_CHECK(head.status >= 200 && head.status <= 999, "status ", head.status);
  phase_ = Phase::kBegun;
  status_ = head.status;
  left_ = length;
  bodyless_ = head_.method == "HEAD" || !status_has_body(head.status);
  const bool old_client = head_.version == 10;
  chunked_ = !length && !old_client;
  // The end of the connection is the end of the body, if nothing else can be.
  close_ = head.close || !head_.keep_alive || (!length && old_client);

  out_.clear();
  // Nothing has to be said to a client that waits with an empty body. But botocore (boto3, aws) asks for such bodies
  // too, and a final answer at once spoils its connection: it takes the next answer for one without an end, and stalls
  // for a minute (botocore issue 3755).
  if (head_.expect_continue && !head_.has_body()) out_.append(kContinue);
  append_status_line(out_, head.status);
  append_headers(out_, head.headers);
  out_.append(common_headers_);
  if (!head.headers.has("Date")) append_header(out_, "Date", format_date(clock_.wall()));
  if (status_has_body(head.status)) {
    if (length) append_header(out_, "Content-Length", *length);
    if (chunked_) append_header(out_, "Transfer-Encoding", "chunked");
  }
  return {};
}

// Ends the head, which leaves now. `body_is_over`: the handler reads no more.
void Exchange::seal(bool body_is_over) {
  if (sent_) return;
  close_ = close_ || stopping_ || reader_.failed();
  if (body_is_over) {
    close_ = !rest_is_small() || close_;
  } else {
    close_ = close_ || (client_waits_ && reader_.buffered().empty());
  }
  if (close_) append_header(out_, "Connection", "close");
  out_.append("\r\n");
}

Status Exchange::broken(Code code, const char* message) {
  phase_ = Phase::kBroken;
  return {code, message};
}

Status Exchange::send(std::span<std::string_view> pieces) {
  sent_ = true;
  Status status = write_pieces(stream_, writing_, pieces);
  if (!status.ok()) phase_ = Phase::kBroken;
  out_.clear();
  return status;
}

// What the socket does not take from the file at once is sent from memory.
Status Exchange::send_with_head(std::string_view bytes, const std::optional<FileOrigin>& origin) {
  std::array<std::string_view, 2> pieces = {out_, bytes};
  const bool fresh = origin && origin->turn == scheduler_.switches() && !bytes.empty();
  if (const auto file = fresh ? origin->file.lock() : nullptr) {
    sent_ = true;
    stream_.set_write_deadline(writing_.begin());
    const Result<size_t> sent =
        stream_.write_some_from_file(out_, *file, origin->offset, bytes.size());
    if (!sent.ok()) {
      phase_ = Phase::kBroken;
      return sent.status();
    }
    writing_.moved(*sent);
    const size_t of_head = std::min(*sent, out_.size());
    pieces = {pieces[0].substr(of_head), bytes.substr(*sent - of_head)};
  }
  return send(pieces);
}

Status Exchange::respond(ResponseHead head, std::string_view body,
                         std::optional<FileOrigin> origin) {
  std::string reviewed;
  if (review_) {
    reviewed = body;
    std::exchange(review_, nullptr)(head.status, reviewed);
    body = reviewed;
    origin.reset();
  }
  const bool to_head = head_.method == "HEAD";
  const uint64_t length = to_head ? head.content_length.value_or(body.size()) : body.size();
  DRUMLIN_TRY(compose(head, length));
  if (bodyless_) body = {};
  if (meter_ && !body.empty()) meter_(body.size());
  if (body.size() <= kMaxCohortBodyBytes) scheduler_.join_cohort();
  seal(true);
  DRUMLIN_TRY(send_with_head(body, origin));
  body_sent_ = body.size();
  phase_ = Phase::kFinished;
  return {};
}

Status Exchange::begin(ResponseHead head, uint64_t content_length) {
  return compose(head, content_length);
}

Status Exchange::begin_chunked(ResponseHead head) {
  return compose(head, std::nullopt);
}

Status Exchange::upgrade(const Headers& headers) {
  if (phase_ != Phase::kWaiting) return {Code::kFailedPrecondition, "already responded"};
  phase_ = Phase::kBegun;
  status_ = 101;
  close_ = true;
  append_status_line(out_, status_);
  append_headers(out_, headers);
  append_header(out_, "Connection", "Upgrade");
  out_.append("\r\n");
  std::string_view head = out_;
  return send({&head, 1});
}

Result<size_t> Exchange::read_upgraded(std::span<char> into, Instant deadline) {
  stream_.set_read_deadline(deadline);
  return stream_.read_some(into);
}

bool Exchange::client_gone() {
  if (!reader_.body_done()) return false;
  stream_.set_read_deadline(after(clock_, 1ms));
  const Result<size_t> read = reader_.fill();  // keeps the beginning of a pipelined request
  return read.ok() ? *read == 0 : read.is(Code::kClosed);
}

Status Exchange::write(std::string_view bytes, const std::optional<FileOrigin>& origin) {
  if (phase_ == Phase::kBroken) return {Code::kClosed, "connection broken"};
  if (phase_ != Phase::kBegun) return {Code::kFailedPrecondition, "write outside a response"};
  if (bytes.empty()) return {};
  if (bodyless_) return flush();
  if (left_ && bytes.size() > *left_) {
    return broken(Code::kInvalidArgument, "more bytes than Content-Length");
  }
  if (meter_) meter_(bytes.size());
  seal(false);
  if (chunked_) {
    char size[20];
    char* end = std::to_chars(size, size + sizeof(size) - 2, bytes.size(), 16).ptr;
    *end++ = '\r';
    *end++ = '\n';
    std::array<std::string_view, 4> pieces = {
        out_, std::string_view(size, static_cast<size_t>(end - size)), bytes, "\r\n"};
    DRUMLIN_TRY(send(pieces));
  } else {
    DRUMLIN_TRY(send_with_head(bytes, origin));
    if (left_) *left_ -= bytes.size();
  }
  body_sent_ += bytes.size();
  return {};
}

Status Exchange::flush() {
  if (phase_ == Phase::kBroken) return {Code::kClosed, "connection broken"};
  if (out_.empty()) return {};
  seal(false);
  std::string_view head = out_;
  return send({&head, 1});
}

Status Exchange::finish() {
  if (phase_ == Phase::kBroken) return {Code::kClosed, "connection broken"};
  if (phase_ != Phase::kBegun) return {Code::kFailedPrecondition, "finish outside a response"};
  if (!bodyless_ && left_.value_or(0) > 0)
    return broken(Code::kFailedPrecondition, "bytes are missing");
  seal(true);
  const bool last_chunk = chunked_ && !bodyless_;
  std::array<std::string_view, 2> pieces = {out_, last_chunk ? "0\r\n\r\n" : ""};
  DRUMLIN_TRY(send(pieces));
  phase_ = Phase::kFinished;
  return {};
}

bool Exchange::settle() {
  if (phase_ != Phase::kFinished || close_ || !rest_is_small()) return false;
  stream_.set_read_deadline(after(clock_, limits_.stall_timeout));  // for all of it
  std::array<char, 16 * 1024> scratch;
  size_t drained = 0;
  while (!reader_.body_done()) {
    if (drained > limits_.drain_bytes) return false;
    const auto n = reader_.read_body(scratch);
    if (!n.ok()) return false;
    drained += *n;
  }
  return true;
}

}  // namespace drumlin::http
