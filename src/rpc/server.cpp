#include "rpc/server.h"

#include "rpc/session_frames.h"

#include <algorithm>
#include <deque>
#include <vector>

#include "base/codec.h"
#include "runtime/message_chaos.h"

namespace drumlin::rpc {
namespace {

// Only in simulation.
void await_injected_delay(Runtime& runtime, NodeId sender, NodeId receiver, MessageKind kind) {
  const Duration delay = injected_delay(runtime.probes(), sender, receiver, kind);
  if (delay > Duration(0)) (void)runtime.sleep_for(delay, nullptr, CallSite{});
}

}  // namespace

// The requests of one peer that are in progress.
struct Server::Load {
  size_t requests = 0;
  size_t bytes = 0;  // of their frames
};

// The share of one request in that load, released by the destructor.
class Server::Admission {
 public:
  Admission(std::shared_ptr<Load> load, size_t bytes) : load_(std::move(load)), bytes_(bytes) {
    ++load_->requests;
    load_->bytes += bytes_;
  }
  ~Admission() {
    --load_->requests;
    load_->bytes -= bytes_;
  }
  Admission(const Admission&) = delete;
  Admission& operator=(const Admission&) = delete;

 private:
  std::shared_ptr<Load> load_;
  size_t bytes_;
};

// Shared by the reading fiber, the writing fiber and every running request.
struct Server::Connection {
  Connection(Runtime& runtime, std::unique_ptr<Frames> of_session, const Session& session)
      : who(session.peer),
        peer(session.peer.node),
        lane(session.lane),
        frames(std::move(of_session)),
        work(runtime.scheduler(), runtime.clock()),
        room(runtime.scheduler(), runtime.clock()) {}

  // Ends both fibers. Idempotent.
  void end() {
    frames->close();
    gone.cancel();
  }

  struct Reply {
    Frame frame;
    std::shared_ptr<Admission> admission;  // null if the request was not admitted
  };

  PeerIdentity who;
  NodeId peer;
  uint8_t lane;
  std::unique_ptr<Frames> frames;
  std::deque<Reply> replies;
  size_t reply_bytes = 0;  // bytes of unwritten replies
  WaitQueue work;          // notified when there are replies
  WaitQueue room;          // notified when replies were written
  Cancellation gone;
};

// Forwards to the real PeerAdmission, and records the dialer's progress: check_member() is called
// when its Hello has arrived, admit() when it has proven the secret.
class Server::Arrival final : public PeerAdmission {
 public:
  Arrival(Server& server, Stream& stream)
      : server_(server),
        stream_(stream),
        id_(server.next_connection_++),
        limit_(after(server.runtime_.clock(), server.options_.handshake_timeout)) {
    server_.make_room_for_a_stranger();
    server_.strangers_.emplace(id_, PendingHandshake{&stream, false});
    server_.streams_.emplace(id_, &stream);
    stream.set_write_deadline(limit_);
    stream.set_read_deadline(
        std::min(limit_, after(server.runtime_.clock(), server.options_.hello_timeout)));
  }
  ~Arrival() override { let_go(); }
  // From now on the server does not close the stream.
  void let_go() {
    server_.strangers_.erase(id_);
    server_.streams_.erase(id_);
  }
  Arrival(const Arrival&) = delete;
  Arrival& operator=(const Arrival&) = delete;

  Status check_member(NodeId node) const override {
    DRUMLIN_TRY(server_.admission_.check_member(node));
    const auto stranger = server_.strangers_.find(id_);
    if (stranger != server_.strangers_.end()) stranger->second.greeted = true;
    stream_.set_read_deadline(limit_);
    return {};
  }
  Judgement admit(const PeerIdentity& peer) override {
    server_.strangers_.erase(id_);
    return server_.admission_.admit(peer);
  }
  DiskPosition position() const override { return server_.admission_.position(); }
  Standing standing() const override { return server_.admission_.standing(); }
  bool current(const PeerIdentity& peer) const override { return server_.admission_.current(peer); }
  void advanced(NodeId peer, const DiskPosition& disk) override {
    server_.admission_.advanced(peer, disk);
  }
  void mistaken_by(NodeId dialer) override { server_.admission_.mistaken_by(dialer); }
  void parted(NodeId peer) override { server_.admission_.parted(peer); }
  void recorded_by(NodeId peer) override { server_.admission_.recorded_by(peer); }
  void refused_by(NodeId peer, const Status& why, bool outdated) override {
    server_.admission_.refused_by(peer, why, outdated);
  }

 private:
  Server& server_;
  Stream& stream_;
  const uint64_t id_;
  const Instant limit_;
};

Server::Server(Runtime& runtime, observe::Observer observer, const Identity& self,
               PeerAdmission& admission, Handler& handler, std::unique_ptr<Listener> listener,
               ServerOptions options)
    : runtime_(runtime),
      observer_(observer),
      self_(self),
      admission_(admission),
      handler_(handler),
      listener_(std::move(listener)),
      options_(options),
      refused_(
          observer.metrics.counter("drumlin_rpc_requests_refused_total",
                                   "Requests of other nodes beyond what is taken of one at once")) {
  options_.peer_requests =
      runtime.buggify("rpc.few_peer_requests", options_.peer_requests, size_t{1}, size_t{8});
}

Server::~Server() = default;

void Server::start() {
  runtime_.spawn("rpc accept", [this] { accept_loop(); });
}

void Server::stop() {
  if (std::exchange(stopping_, true)) return;
  listener_->close();
  for (auto& [id, stream] : streams_)
    stream->close();
  for (auto& [key, connection] : conversations_)
    connection->end();
}

size_t Server::requests_in_progress() const {
  size_t requests = 0;
  for (const auto& [peer, load] : loads_)
    requests += load->requests;
  return requests;
}

void Server::accept_loop() {
  while (!stopping_) {
    auto stream = listener_->accept();
    if (!stream.ok()) {
      if (stopping_ || stream.is(Code::kCancelled)) return;
      observer_.log.warn("rpc", "accept failed", {{"why", stream.status().to_string()}});
      (void)runtime_.sleep_for(100ms);
      continue;
    }
    // A std::function is copyable, a stream is not.
    auto shared = std::make_shared<std::unique_ptr<Stream>>(std::move(*stream));
    runtime_.spawn("rpc connection", [this, shared] { serve(std::move(*shared)); });
    // Lets the new connection drop an older one before the next is accepted.
    runtime_.scheduler().yield();
  }
}

void Server::make_room_for_a_stranger() {
  while (!strangers_.empty() && strangers_.size() >= options_.max_handshakes) {
    auto victim = std::find_if(strangers_.begin(), strangers_.end(),
                               [](const auto& entry) { return !entry.second.greeted; });
    if (victim == strangers_.end()) victim = strangers_.begin();
    victim->second.stream->close();
    strangers_.erase(victim);
  }
}

void Server::serve(std::unique_ptr<Stream> stream) {
  if (stopping_) return;
  Arrival arrival(*this, *stream);
  auto session = accept_handshake(runtime_, *stream, self_, arrival);
  if (!session.ok()) {
    observer_.log.warn(
        "rpc", "refused a peer",
        {{"from", stream->peer().to_string()}, {"why", session.status().to_string()}});
    return;
  }
  if (session->join_token) {
    const Instant deadline = after(runtime_.clock(), options_.handshake_timeout);
    if (options_.on_join && !stopping_) options_.on_join(stream, *session->join_token, deadline);
    return;
  }
  if (stopping_ || !admission_.current(session->peer)) return;
  stream->set_read_deadline(kNever);
  stream->set_write_deadline(kNever);
  arrival.let_go();
  auto frames = frames_for(
      runtime_, self_, *session, std::move(stream),
      {.accepting = true, .buffers = options_.buffers, .busy_percent = options_.busy_percent});
  converse(std::make_shared<Connection>(runtime_, std::move(frames), *session));
}

void Server::converse(const std::shared_ptr<Connection>& connection) {
  struct Registration {
    Registration(Server& owner, Connection& mine)
        : server(owner), connection(mine), key(mine.peer, mine.lane) {
      Connection*& slot = server.conversations_[key];
      // The peer has dialled again, so the old connection is dead, although it may look open here.
      if (slot != nullptr) slot->end();
      slot = &connection;
    }
    ~Registration() {
      const auto slot = server.conversations_.find(key);
      if (slot != server.conversations_.end() && slot->second == &connection)
        server.conversations_.erase(slot);
    }
    Server& server;
    Connection& connection;
    std::pair<NodeId, uint8_t> key;
  };
  const Registration registration(*this, *connection);
  runtime_.spawn("rpc replies", [this, connection] { write_replies(*connection); });
  read_frames(connection);
  connection->end();
  admission_.parted(connection->peer);
}

void Server::read_frames(const std::shared_ptr<Connection>& connection) {
  while (!connection->gone.cancelled() && !stopping_) {
    auto frame = connection->frames->read();
    if (!frame.ok()) {
      if (frame.is(Code::kCorrupt)) {
        observer_.log.error("rpc", "bad frame, closing",
                            {{"peer", connection->peer}, {"why", frame.status().message()}});
      }
      return;
    }
    if (connection->gone.cancelled() || is_former(*connection)) return;
    if (frame->type == FrameType::kMessage && frame->kind == kPosition) {
      if (!take_position(*connection, frame->payload.view())) return;
    } else if (frame->type == FrameType::kMessage) {
      handler_.on_message(connection->peer, frame->kind, std::move(frame->payload));
    } else {
      if (frame->type != FrameType::kRequest) return;  // dialers send only messages and requests
      if (!await_reader_of_replies(*connection)) return;
      take_request(connection, std::move(*frame));
    }
    if (connection->frames->should_yield()) runtime_.scheduler().yield();
  }
}

// Whether a later boot of the peer was admitted since: messages of this one are ignored.
bool Server::is_former(Connection& connection) const {
  if (admission_.current(connection.who)) return false;
  runtime_.probe("rpc.former_run_dropped");
  observer_.log.warn("rpc", "dropped messages of an earlier run of a peer",
                     {{"peer", connection.peer}, {"boot", connection.who.boot}});
  return true;
}

bool Server::take_position(const Connection& connection, std::string_view payload) {
  Reader in(payload);
  DiskPosition disk;
  disk.lsn = in.u64();
  disk.votes = in.u64();
  if (!in.done()) return false;
  admission_.advanced(connection.peer, disk);
  return true;
}

// Waits until the peer reads its replies. False: the connection has ended.
bool Server::await_reader_of_replies(Connection& connection) const {
  while (connection.replies.size() >=
         options_.peer_requests + options_.max_small_replies_per_connection) {
    if (connection.room.wait(kNever, &connection.gone) != Wake::kNotified) return false;
  }
  return !connection.gone.cancelled();
}

void Server::take_request(const std::shared_ptr<Connection>& connection, ReceivedFrame frame) {
  if (frame.kind == kPing) {
    Frame answer{FrameType::kReply, kPing, Code::kOk, frame.call, {}};
    Writer(answer.payload.own()).i64(unix_nanos(runtime_.clock().wall()));
    reply(*connection, std::move(answer), nullptr);
    return;
  }
  auto admission = admit(connection->peer, frame);
  if (admission == nullptr) {
    refuse(*connection, frame);
    return;
  }
  auto request = std::make_shared<ReceivedFrame>(std::move(frame));
  runtime_.spawn("rpc request", [this, connection, request, admission]() mutable {
    run_request(*connection, *request, std::move(admission));
  });
}

// Returns null if the limits of the peer are reached.
std::shared_ptr<Server::Admission> Server::admit(NodeId peer, const ReceivedFrame& request) {
  const bool prompt = handler_.is_prompt(request.kind);
  const size_t bytes = request.wire_bytes();
  std::shared_ptr<Load>& load = loads_[{peer, rank_of(request.kind, prompt)}];
  if (load == nullptr) load = std::make_shared<Load>();
  if (runtime_.scheduler().crowded() || (!prompt && crowded())) return nullptr;
  if (load->requests > 0 && (load->requests >= options_.peer_requests ||
                             load->bytes + bytes > options_.peer_request_bytes)) {
    return nullptr;
  }
  return std::make_shared<Admission>(load, bytes);
}

// Simulates a server without room for longer than a call may take, and then with room for a while. Its
// requests may wait for prompt ones, which have room of their own.
bool Server::crowded() {
  const Instant now = runtime_.clock().now();
  if (now >= next_crowd_) {
    crowded_until_ = now + runtime_.buggify("rpc.crowded", Duration(0), 100ms, 6s);
    if (crowded_until_ > now) next_crowd_ = crowded_until_ + 60s;
  }
  return now < crowded_until_;
}

// The handler has not seen the request, so the caller may safely try again.
void Server::refuse(Connection& connection, const ReceivedFrame& request) {
  runtime_.probe("rpc.request_refused");
  refused_.Increment();
  const std::string why = "node " + self_.node.to_string() + " has as many requests of node " +
                          connection.peer.to_string() + std::string(kBusyReply);
  reply(connection, Frame{FrameType::kReply, request.kind, Code::kUnavailable, request.call, why},
        nullptr);
}

void Server::run_request(Connection& connection, ReceivedFrame& request,
                         std::shared_ptr<Admission> admission) {
  await_injected_delay(runtime_, connection.peer, self_.node,
                       {MessageKind::Family::kRequest, request.kind});
  while (connection.reply_bytes >= options_.max_reply_bytes_per_connection) {
    if (connection.room.wait(kNever, &connection.gone) != Wake::kNotified) return;
  }
  if (is_former(connection)) {
    connection.end();
    return;
  }
  auto answer = handler_.on_request(connection.peer, request.kind, std::move(request.payload));
  await_injected_delay(runtime_, self_.node, connection.peer,
                       {MessageKind::Family::kReply, request.kind});
  if (connection.gone.cancelled()) return;
  Frame out{FrameType::kReply, request.kind, answer.code(), request.call, {}};
  out.payload = answer.ok() ? std::move(*answer) : Rope(answer.status().message());
  if (out.payload.size() > kMaxFramePayloadBytes) {
    out.code = Code::kTooLarge;
    out.payload =
        "an answer of " + std::to_string(out.payload.size()) + " bytes does not fit a frame";
  }
  reply(connection, std::move(out), std::move(admission));
}

void Server::reply(Connection& connection, Frame frame, std::shared_ptr<Admission> admission) {
  connection.reply_bytes += frame.wire_bytes();
  connection.replies.push_back({std::move(frame), std::move(admission)});
  connection.work.notify_one();
}

void Server::write_replies(Connection& connection) {
  std::vector<Frame> batch;
  std::vector<std::shared_ptr<Admission>> admissions;
  while (!connection.gone.cancelled()) {
    if (connection.replies.empty()) {
      (void)connection.work.wait(kNever, &connection.gone);
      continue;
    }
    size_t bytes = 0;
    while (!connection.replies.empty() && batch.size() < 64 && bytes < (1u << 20)) {
      Connection::Reply& next = connection.replies.front();
      bytes += next.frame.wire_bytes();
      batch.push_back(std::move(next.frame));
      admissions.push_back(std::move(next.admission));
      connection.replies.pop_front();
    }
    if (!connection.frames->write(batch, after(runtime_.clock(), options_.write_timeout)).ok())
      break;
    connection.reply_bytes -= bytes;
    batch.clear();
    admissions.clear();
    connection.room.notify_all();
  }
  connection.end();
  connection.replies.clear();
}

}  // namespace drumlin::rpc
