// Exchange: one request and its response, as a handler sees them. Made by Server, lives on the
// connection's fiber. Every call that moves bytes may yield and waits at most Limits::stall_timeout
// for progress, less for who falls below Limits::min_bytes_per_s (http/minimum_rate.h).
//
// The response is one of
//   respond(head, body)                                  all at once
//   begin(head, length), write() ..., finish()           exactly `length` bytes
//   begin_chunked(head), write() ..., finish()           unknown length (HTTP/1.0: until close)
// begin*() sends nothing: the head leaves with the first write(), flush() or finish(). Until then
// respond() or another begin*() replaces it, so what fails before the first byte can still become
// an error. Afterwards an unfinished response can only be broken off: a handler that returns
// without finish() closes the connection, and the client sees that it got less than it was
// promised.
//
// HEAD, 204, 304: write the same code as for GET; bytes of the body are accepted and dropped, and
// finish() does not insist on them.
#pragma once

#include <cstdint>
#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>
#include <utility>

#include "base/blob.h"
#include "base/status.h"
#include "base/time.h"
#include "http/message.h"
#include "http/reader.h"
#include "runtime/runtime.h"

namespace drumlin::http {

struct Limits {
  size_t head_bytes = 32 << 10;  // request line and headers; also one run of trailers
  size_t max_headers = 128;
  size_t max_connections = 10000;
  size_t max_refusing = 64;      // connections over that limit that are told so at a time
  Duration head_timeout = 15s;   // from the first byte of a head to its last (slow loris)
  Duration idle_timeout = 60s;   // for the first byte of the next request
  Duration stall_timeout = 30s;  // without a byte of progress while a body is read or written
  // Of a body, either way; it may fall behind by stall_timeout. 0: any.
  uint64_t min_bytes_per_s = 1024;
  // A body that the handler does not want is read and thrown away up to here, to keep the
  // connection.
  size_t drain_bytes = 256 << 10;
  // Before a connection is closed, what still arrives is thrown away for this long, up to so many
  // bytes: closing on unread data makes TCP reset, and the reset can overtake our response.
  Duration linger_timeout = 2s;
  size_t linger_bytes = 16 << 20;
};

// What a trusted proxy says about its client.
struct Forwarded {
  std::string address;  // empty: unknown
  std::optional<bool> tls;
};

class Exchange {
 public:
  // `head` and all references outlive the exchange. `stopping`: the server wants connections
  // closed.
  Exchange(Stream& stream, MessageReader& reader, Runtime& runtime, const Limits& limits,
           const RequestHead& head, const bool& stopping);
  Exchange(const Exchange&) = delete;
  Exchange& operator=(const Exchange&) = delete;

  const RequestHead& head() const { return head_; }
  Endpoint peer() const { return stream_.peer(); }
  std::string_view tls_version() const { return stream_.tls_version(); }
  void set_forwarded(Forwarded forwarded) { forwarded_ = std::move(forwarded); }
  const Forwarded& forwarded() const { return forwarded_; }
  // For policies and logs: the peer's, unless that is a trusted proxy.
  std::string client_address() const {
    return forwarded_.address.empty() ? peer().host : forwarded_.address;
  }
  // The same for logs, with the port if it is known.
  std::string describe_client() const {
    return forwarded_.address.empty() ? peer().to_string() : forwarded_.address;
  }
  Instant started() const { return started_; }  // when the head was complete

  // At least one byte of the request's body, or 0 at its end. Sends "100 Continue" first if the
  // client waits for it, so a body that is not wanted need not be sent: answer without reading.
  // Read (some of) an expected body before the response begins. kTimeout when stalled, kClosed if
  // the client left, kInvalidArgument if the chunk framing is broken; errors are final.
  Result<size_t> read_body(std::span<char> into);
  // Bytes still to come; nothing if chunked and not at the end.
  std::optional<uint64_t> body_left() const { return reader_.body_left(); }
  const Headers& trailers() const { return reader_.trailers(); }  // after the end of a chunked body

  // Adds Content-Length, Connection and Date (unless given). kFailedPrecondition if responded().
  // In the answer to HEAD Content-Length is head.content_length if set, else the size of `body`.
  // An error of any call below is final for the response; the connection will be closed.
  // `origin`: as for write().
  Status respond(ResponseHead head, std::string_view body, std::optional<FileOrigin> origin = {});
  Status begin(ResponseHead head, uint64_t content_length);
  Status begin_chunked(ResponseHead head);
  // kInvalidArgument beyond content_length. The bytes are sent from `origin`, if that is still
  // allowed.
  Status write(std::string_view bytes, const std::optional<FileOrigin>& origin = {});
  Status flush();   // the head, if it has not left yet
  Status finish();  // kFailedPrecondition if bytes are missing

  // The next respond() calls `review` first, which may yield, and may change status and body.
  using Review = std::function<void(int& status, std::string& body)>;
  void before_response(Review review) { review_ = std::move(review); }

  // A header for whichever response is given.
  void add_header(std::string_view name, std::string_view value) {
    append_header(common_headers_, name, value);
  }
  // `meter` is told the size of each piece of either body, and may yield to slow it down.
  void meter_bodies(std::function<void(size_t bytes)> meter) { meter_ = std::move(meter); }

  // Answers 101, after which the connection speaks another protocol until the handler returns: write()
  // sends bytes as they are.
  Status upgrade(const Headers& headers);
  // As Stream::read_some(), after upgrade().
  Result<size_t> read_upgraded(std::span<char> into, Instant deadline);

  // Part of the response has (or may have) left; no other can be given.
  bool responded() const { return sent_; }
  // The server wants connections to end. Answers without an end must look.
  bool stopping() const { return stopping_; }
  // Whether the client has closed the connection. For a request that has waited long, and whose
  // body was read. Yields for a millisecond.
  bool client_gone();
  int status() const { return status_; }  // of the response; 0 before there is one
  uint64_t body_sent() const { return body_sent_; }
  uint64_t body_received() const { return body_received_; }

 private:
  friend class Server;
  enum class Phase : unsigned char { kWaiting, kBegun, kFinished, kBroken };
  Status compose(const ResponseHead& head, std::optional<uint64_t> length);
  void seal(bool body_is_over);
  Status send(std::span<std::string_view> pieces);
  Status send_with_head(std::string_view bytes, const std::optional<FileOrigin>& origin);
  Status broken(Code code, const char* message);
  bool rest_is_small();
  // After the handler: gets rid of the rest of the request's body. True if another request may
  // follow.
  bool settle();
  bool finished() const { return phase_ == Phase::kFinished; }

  Stream& stream_;
  MessageReader& reader_;
  Scheduler& scheduler_;
  const Clock& clock_;
  MinimumRate reading_;
  MinimumRate writing_;
  const Limits& limits_;
  const RequestHead& head_;
  const bool& stopping_;
  const Instant started_;
  Forwarded forwarded_;
  Review review_;
  std::function<void(size_t)> meter_;
  std::string common_headers_;
  std::string out_;  // the head until it leaves
  Phase phase_ = Phase::kWaiting;
  bool client_waits_;  // for "100 Continue"
  bool sent_ = false;
  bool bodyless_ = false;
  bool chunked_ = false;
  bool close_ = false;
  int status_ = 0;
  std::optional<uint64_t> left_;  // of content_length, if that is known
  uint64_t body_sent_ = 0;
  uint64_t body_received_ = 0;
};

}  // namespace drumlin::http
