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

// OpenSSL keeps state for each thread that uses a context, so each reactor has its own. That of
// another reactor ends there, with its last connection.
rpc::Encrypt peer_encryption(Runtime& first) {
  struct Contexts {
    std::shared_ptr<const tls::Context> of_first;
    std::vector<std::weak_ptr<const tls::Context>> of_others;  // each uses only its own element
  };
  const auto contexts = std::make_shared<Contexts>();
  contexts->of_others.resize(first.other_reactors().size());
  return [&first, contexts](Runtime& reactor, std::unique_ptr<Stream> below, std::string key,
                            bool accepting) {
    const std::span<Runtime* const> others = first.other_reactors();
    const auto other = static_cast<size_t>(std::ranges::find(others, &reactor) - others.begin());
    auto context = &reactor == &first ? contexts->of_first : contexts->of_others.at(other).lock();
    if (context == nullptr) context = tls::Context::shared_key(reactor);
    if (&reactor == &first) {
      contexts->of_first = context;
    } else {
      contexts->of_others[other] = context;
    }
    reactor.probe("rpc.encrypted");
    return tls::shared_key_stream(reactor, context, std::move(key), accepting, std::move(below));
  };
}

}  // namespace drumlin::node
