#include "node/membership/rpc_options.h"

namespace drumlin::node {

rpc::PeerOptions peer_options_of(const Config& config, const BufferPool& buffers) {
  rpc::PeerOptions options;
  options.queue_bytes = config.limits.peer_queue_bytes;
  options.requests = config.limits.peer_requests;
  options.request_bytes = config.limits.peer_request_bytes;
  options.buffers = buffers;
  options.handshake_timeout = config.limits.peer_handshake_timeout;
  return options;
}

rpc::ServerOptions server_options_of(const Config& config, const BufferPool& buffers) {
  rpc::ServerOptions options;
  options.peer_requests = config.limits.peer_requests;
  options.peer_request_bytes = config.limits.peer_request_bytes;
  options.buffers = buffers;
  options.max_reply_bytes_per_connection = config.limits.peer_reply_bytes;
  options.max_small_replies_per_connection = config.limits.peer_small_replies;
  options.max_handshakes = config.limits.peer_handshakes;
  options.hello_timeout = config.limits.peer_hello_timeout;
  options.handshake_timeout = config.limits.peer_handshake_timeout;
  return options;
}

}  // namespace drumlin::node
