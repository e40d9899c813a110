#include "api/changes/watch_stream.h"
#include <utility>
#include "api/answers.h"
#include "http/websocket.h"

namespace drumlin::api {
namespace {

class EventStream final : public WatchStream {
 public:
  explicit EventStream(http::Exchange& exchange) : exchange_(exchange) {}

  void add(std::string_view event, const std::string& data) override {
    last_ = text_.size();
    text_ += "event: " + std::string(event) + "\ndata: " + data + "\n\n";
  }
  // The cursor goes with the last event, so that a client that has received only some of the events
  // gets all of them again.
  void add_cursor(const std::string& cursor) override {
    const std::string id = "id: " + cursor + "\n";
    text_.empty() ? text_ = id + "\n" : text_.insert(last_, id);
  }
  bool flush() override { return exchange_.write(std::exchange(text_, {})).ok(); }
  void finish() override { exchange_.finish().ignore(); }

 private:
  http::Exchange& exchange_;
  std::string text_;
  size_t last_ = 0;  // where the last event begins
};

// Its messages are the lines of /v1/changes.
class SocketStream final : public WatchStream {
 public:
  explicit SocketStream(http::WebSocket socket) : socket_(std::move(socket)) {}

  void add(std::string_view /*event*/, const std::string& data) override { socket_.add(data); }
  void add_cursor(const std::string& cursor) override {
    socket_.add("{\"next\":\"" + cursor + "\"}");
  }
  bool flush() override { return socket_.flush().ok(); }
  void finish() override { socket_.close(http::WebSocket::kGoingAway); }

 private:
  http::WebSocket socket_;
};

}  // namespace

Result<std::unique_ptr<WatchStream>> WatchStream::open(const KvCall& call) {
  http::Exchange& exchange = call.exchange;
  std::unique_ptr<WatchStream> out;
  if (http::WebSocket::is_requested(exchange.head())) {
    DRUMLIN_TRY(http::WebSocket::check(exchange.head()));
    auto socket = http::WebSocket(exchange, call.runtime.clock());
    if (socket.accept().ok()) out = std::make_unique<SocketStream>(std::move(socket));
  } else if (exchange.begin_chunked(head_of(200, "text/event-stream")).ok()) {
    out = std::make_unique<EventStream>(exchange);
  }
  return out;
}

}  // namespace drumlin::api
