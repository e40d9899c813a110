// The handshake of a connection between two nodes.
//
//   dialer                         acceptor
//   Hello  ->                                   who I am, whom I want, which versions, a nonce
//                                  <- Welcome   who I am, a nonce, proof of the secret
//   Proof  ->                                   proof of the secret; your disk is recorded here
//                                  <- Ready     your disk is recorded here
//
// "Who I am" is node, incarnation, boot, run, standing and how far the disk is (rpc/identity.h).
//
// A proof is HMAC-SHA256(secret, role | Hello | nonce of the acceptor | its identity), so neither
// side can be replayed or reflected. Each direction then has its own frame key. A refusal may
// replace any answer; it has a message for the operator of the refused node. A refusal because of
// an outdated disk stops that node, and so has a proof of its own: HMAC-SHA256(secret, role of a
// refusal | the same | code | message). Without a secret nothing can be proven, and a refusal stops
// no node.
//
// While the secret is being changed, the Welcome has a proof for each of the two. The dialer picks
// the newest that it has too, and its Proof shows which. Earlier releases see only the first.
//
// From protocol 5 on the connection continues in TLS, with a pre-shared key made like the proofs.
// The proofs cover the offered versions, so a third party cannot force an older one.
//
// A node that wants to join sends a Hello that says so. After the Welcome the connection belongs to
// membership/join.h.
#pragma once

#include <optional>
#include <string>

#include "base/status.h"
#include "rpc/identity.h"
#include "rpc/kind.h"
#include "runtime/runtime.h"

namespace drumlin::rpc {

// Oldest and newest supported version.
inline constexpr uint16_t kProtocolMin = 3;
inline constexpr uint16_t kProtocolMax = 4;
// Offered instead of kProtocolMax by a node that has a secret and can encrypt.
inline constexpr uint16_t kProtocolWithTls = 5;

struct Session {
  PeerIdentity peer;
  uint16_t version = 0;
  uint8_t lane = 0;      // below kLanes
  std::string send_key;  // 32 bytes each; empty without a secret
  std::string receive_key;
  std::string tls_key = {};  // instead of those two, from protocol 5 on
  // Set if the dialer wants to join. Then nothing else is, and it has proven nothing.
  std::optional<uint64_t> join_token = {};
  bool takes_chunk_lane = false;  // the acceptor does; known only to the dialer
};

// Both yield. The caller sets and clears the stream's deadlines. kRefused: this node or the peer
// refuses the connection for good; after other errors, try again. The peer's refusal of this node
// and the recording of our disk are reported to `admission`.
Result<Session> dial_handshake(Runtime& runtime, Stream& stream, const Identity& self,
                               PeerAdmission& admission, NodeId peer, uint8_t lane);
Result<Session> accept_handshake(Runtime& runtime, Stream& stream, const Identity& self,
                                 PeerAdmission& admission);

// Asks to join. Yields. kRefused: the other side is a node of an older release; kCorrupt: it is no
// peer port.
Status dial_to_join(Stream& stream, uint64_t token);

}  // namespace drumlin::rpc
