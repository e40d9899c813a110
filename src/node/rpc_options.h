// The options of a node's connections to other nodes, from its settings.
#pragma once

#include "node/config/config.h"
#include "rpc/peer.h"
#include "rpc/server.h"

namespace drumlin::node {

rpc::PeerOptions peer_options_of(const Config& config, const BufferPool& buffers);
// Without ServerOptions::on_join.
rpc::ServerOptions server_options_of(const Config& config, const BufferPool& buffers);

// The TLS between nodes. `first` is the first reactor.
rpc::Encrypt peer_encryption(Runtime& first);

}  // namespace drumlin::node
