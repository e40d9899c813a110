// The join of a new node: both sides of it, and the tokens that allow it.
//
//   new node                        any member
//   Hello, with the token's id  ->                  rpc/handshake.h
//   == TLS, under the token's secret half or the cluster's secret ==
//   its address and settings    ->                  checks them, adds the node to the registry
//                               <-  id, founders, registry, disks, secret, root keys, region
//                                   (never those that are being introduced)
//
// The new node formats its disk with that, and starts. It takes part once the controller has
// recorded the disk in the registry. Until then the join can be repeated, with the same id.
//
// A token is a random id and a MAC of that id, so the registry holds no secret.
#pragma once

#include <memory>
#include <string>
#include "membership/address_book.h"
#include "membership/registry_updater.h"

namespace drumlin::membership {

// The text that `drumlin admin token` prints. REQUIRES: the node is enrolled, so that it has the
// cluster's final secret.
std::string token_text(const Config& config, uint64_t id);

// What a new node formats its disk with.
struct Joined {
  Config config;
  KnownDisks disks = {};
};
// Joins the cluster at `cluster.join`. Retries for half a minute while that cluster cannot answer.
// `ring`: the fingerprint of its keys for encryption. Yields. Errors name cause and remedy.
Result<Joined> request_join(const LocalNode& self, const rpc::Encrypt& encrypt,
                            const std::string& ring, Cancellation& stop,
                            const std::function<void(const Status&)>& on_retry);

// Whether the node is to join, or is a sole founder with an empty disk and `cluster.join`. Yields.
Result<bool> looks_for_cluster(Runtime& runtime, const Config& config);
// Whether a node answers at `cluster.join` within a few seconds. Yields.
bool finds_cluster(Runtime& runtime, const Config& config, Cancellation& stop);

// Sends a member's address book (address_book.h) to the node at `cluster.join` in the same way, as
// its id is not known, and returns that node's. Yields until its deadline, even at a stop.
Result<Addresses> exchange_addresses(const LocalNode& self, const rpc::Encrypt& encrypt,
                                     const Addresses& addresses, Instant deadline);

// The member's side.
struct JoinHost : LocalNode {
  RegistryUpdater& registry;
  const replica::ReplicaSet& replicas;
  const PeerDisks& peer_disks;
  AddressBook& address_book;
  rpc::Encrypt encrypt;
  std::string ring;
};
// As rpc::ServerOptions::on_join.
void serve_join(const JoinHost& parts, std::unique_ptr<Stream>& stream, uint64_t token,
                Instant deadline);

}  // namespace drumlin::membership
