#include "node/rpc_options.h"

#include <algorithm>

#include "tls/stream.h"

namespace drumlin::node {

rpc::PeerOptions peer_options_of(const Config& config, const BufferPool& buffers) {
  rpc::PeerOptions options;
  options.queue_bytes = config.limits.peer_queue_bytes;
  options.requests = config.limits.peer_requests;
  options.request_bytes = config.limits.peer_request_bytes;
  options.buffers = buffers;
  options.busy_percent = config.busy_reactor_percent;
  options.handshake_timeout = config.limits.peer_handshake_timeout;
  return options;
}

rpc::ServerOptions server_options_of(const Config& config, const BufferPool& buffers) {
  rpc::ServerOptions options;
  options.peer_requests = config.limits.peer_requests;
  options.peer_request_bytes = config.limits.peer_request_bytes;
  options.buffers = buffers;
  options.busy_percent = config.busy_reactor_percent;
  options.max_reply_bytes_per_connection = config.limits.peer_reply_bytes;
  options.max_small_replies_per_connection = config.limits.peer_small_replies;
  options.max_handshakes = config.limits.peer_handshakes;
  options.hello_timeout = config.limits.peer_hello_timeout;
  options.handshake_timeout = config.limits.peer_handshake_timeout;
  return options;
}

rpc::Encrypt peer_encryption(Runtime& first) {
  // Made on demand, because a single node never needs it.
  const auto context = std::make_shared<std::shared_ptr<const tls::Context>>();
  return [&first, context](Runtime& reactor, std::unique_ptr<Stream> below, std::string key,
                           bool accepting) {
    if (*context == nullptr) *context = tls::Context::shared_key(first);
    reactor.probe("rpc.encrypted");
    return tls::shared_key_stream(reactor, *context, std::move(key), accepting, std::move(below));
  };
}

}  // namespace drumlin::node
