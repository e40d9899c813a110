// Server: accepts connections from other nodes and passes their frames to a Handler.
#pragma once

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>

#include "observe/observer.h"
#include "rpc/frame.h"
#include "rpc/handshake.h"
#include "rpc/identity.h"
#include "runtime/runtime.h"

namespace drumlin::rpc {

class Handler {
 public:
  virtual ~Handler() = default;
  // Runs on the connection's fiber, frame by frame in order; should not yield.
  virtual void on_message(NodeId from, uint8_t kind, Buffer payload) = 0;
  // Runs on a fiber of its own and may yield. The value or Status is sent as the reply.
  virtual Result<Rope> on_request(NodeId from, uint8_t kind, Buffer payload) = 0;
  // As Kind::prompt.
  virtual bool is_prompt(uint8_t /*kind*/) const { return false; }
};

struct ServerOptions {
  Duration hello_timeout = 2s;      // from the connection's arrival to the dialer's Hello
  Duration handshake_timeout = 5s;  // the whole handshake
  Duration write_timeout = 10s;
  // Limit of connections that have not proven the secret yet. A further one replaces the oldest,
  // preferably one without a Hello. Peers that have proven the secret do not count: a peer has one
  // connection per lane, and a new one replaces the old.
  size_t max_handshakes = 64;
  // Limits for one peer, over all its connections, including closed ones whose requests still run.
  // Beyond a limit, requests are answered with kUnavailable without calling the handler, and
  // reading continues, because entries share the lane. A single request is always accepted. A
  // request counts until its reply is written. Each Rank (kind.h) has these limits for itself.
  size_t peer_requests = 512;
  size_t peer_request_bytes = 256u << 20;             // frames of those requests
  size_t max_reply_bytes_per_connection = 64u << 20;  // unwritten; beyond it further requests wait
  // Limit for one connection of unwritten answers to pings and of refusals. A peer that lets so
  // many accumulate is not reading; its connection is not read until that changes or it times out.
  size_t max_small_replies_per_connection = 4096;
  BufferPool buffers = {};    // for messages and requests
  uint32_t busy_percent = 0;  // see FramesOptions
  // Serves a node that wants to join, within `deadline`. It may replace the stream by one that owns
  // it. Yields. Null: such connections are closed.
  std::function<void(std::unique_ptr<Stream>& stream, uint64_t token, Instant deadline)> on_join =
      nullptr;
};

class Server {
 public:
  Server(Runtime& runtime, observe::Observer observer, const Identity& self,
         PeerAdmission& admission, Handler& handler, std::unique_ptr<Listener> listener,
         ServerOptions options = {});
  ~Server();
  // Spawns the accepting fiber. stop() closes listener and connections; neither yields.
  void start();
  void stop();
  // The number of requests that are being served, or whose replies are not written yet.
  size_t requests_in_progress() const;

 private:
  struct Connection;
  struct Load;
  class Admission;
  class Arrival;
  // A connection whose dialer has not proven the secret yet.
  struct PendingHandshake {
    Stream* stream = nullptr;
    bool greeted = false;  // its Hello was valid for this node
  };
  void accept_loop();
  void serve(std::unique_ptr<Stream> stream);
  void make_room_for_a_stranger();
  void converse(const std::shared_ptr<Connection>& connection);
  void read_frames(const std::shared_ptr<Connection>& connection);
  bool is_former(Connection& connection) const;
  bool take_position(const Connection& connection, std::string_view payload);
  bool await_reader_of_replies(Connection& connection) const;
  void take_request(const std::shared_ptr<Connection>& connection, ReceivedFrame frame);
  std::shared_ptr<Admission> admit(NodeId peer, const ReceivedFrame& request);
  bool crowded();
  void refuse(Connection& connection, const ReceivedFrame& request);
  static void reply(Connection& connection, Frame frame, std::shared_ptr<Admission> admission);
  void run_request(Connection& connection, ReceivedFrame& request,
                   std::shared_ptr<Admission> admission);
  void write_replies(Connection& connection);

  Runtime& runtime_;
  observe::Observer observer_;
  const Identity& self_;
  PeerAdmission& admission_;
  Handler& handler_;
  std::unique_ptr<Listener> listener_;
  ServerOptions options_;
  std::map<uint64_t, Stream*> streams_;             // in a handshake or join, by arrival
  std::map<uint64_t, PendingHandshake> strangers_;  // those that have not proven the secret
  std::map<std::pair<NodeId, uint8_t>, Connection*> conversations_;  // by peer and lane
  std::map<std::pair<NodeId, Rank>, std::shared_ptr<Load>> loads_;
  observe::Counter& refused_;
  uint64_t next_connection_ = 0;
  Instant crowded_until_{};  // crowded()
  Instant next_crowd_{};
  bool stopping_ = false;
};

}  // namespace drumlin::rpc
