// A cluster as the router sees it: nodes 2 and 3 answer over rpc, with real state machines that
// both of them share, one log entry a proposal. Node 1, where the router runs, holds no shard. What
// goes wrong is the test's choice. All in virtual time.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <map>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "placement/planner.h"
#include "replica/packs/packed_reads.h"
#include "replica/replica_set.h"
#include "router/router.h"
#include "router/shard_client.h"
#include "rpc/peer.h"
#include "rpc/server.h"
#include "shard/query.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::router::test {

inline constexpr uint32_t kShards = 8;

using store::Call;
using store::GotObject;
using store::ListObjects;
using store::WriteTerms;
using store::Written;

// All of a bucket on one page.
inline ListObjects whole(std::string bucket) {
  ListObjects out;
  out.bucket = std::move(bucket);
  return out;
}

struct EveryoneIsWelcome final : rpc::PeerAdmission {
  Status check_member(NodeId) const override { return {}; }
  rpc::DiskPosition position() const override { return {}; }
  rpc::Judgement admit(const rpc::PeerIdentity&) override { return {}; }
  bool current(const rpc::PeerIdentity&) const override { return true; }
  void advanced(NodeId, const rpc::DiskPosition&) override {}
  void parted(NodeId) override {}
  void recorded_by(NodeId) override {}
  void refused_by(NodeId, const Status&, bool) override {}
};

// With short forms of what is asked most.
struct Router : router::Router {
  using router::Router::Router;
  Status check_bucket(std::string bucket, const Call& call) {
    return ask(store::CheckBucket{std::move(bucket), {}}, call).status();
  }
  Status create_bucket(std::string bucket, const Call& call) {
    return ask(store::CreateBucket{std::move(bucket)}, call).status();
  }
  Status delete_bucket(std::string bucket, const Call& call) {
    return ask(store::DeleteBucket{std::move(bucket)}, call).status();
  }
  Result<Written> put_object(std::string bucket, std::string key,
                             shard::ObjectAttributes attributes, Blob body, WriteTerms terms,
                             const Call& call) {
    return ask(store::PutObject{std::move(bucket), std::move(key), std::move(attributes),
                                std::move(body), std::move(terms)},
               call);
  }
  Result<GotObject> get_object(std::string bucket, std::string key, bool with_body, ByteRange range,
                               uint64_t max_body, const Call& call) {
    return ask(store::GetObject{std::move(bucket), std::move(key), with_body, range, max_body},
               call);
  }
  Result<Written> delete_object(std::string bucket, std::string key, WriteTerms terms,
                                const Call& call) {
    return ask(store::DeleteObject{std::move(bucket), std::move(key), std::move(terms)}, call);
  }
};

class Cluster {
 public:
  static constexpr uint64_t kEnough = UINT64_MAX;

  explicit Cluster(uint64_t seed = 1, bool takes_part = true)
      : world(seed), services(storage.services(world, world.observer())), local(services, {}, {}) {
    for (uint32_t s = 0; s < kShards; ++s) {
      appliers.push_back(*replica::Applier::open(services, s));
      leaders.push_back(NodeId(2 + s % 2));
      table.replicas.push_back({NodeId(2), NodeId(3)});
    }
    for (const uint64_t id : {2u, 3u})
      nodes.emplace(NodeId(id), std::make_unique<Node>(*this, NodeId(id)));
    if (takes_part) local.admit();
  }
  ~Cluster() { world.scheduler().kill(world.domain()); }

  // Runs `body` with the nodes up and connected.
  void run(const std::function<void()>& body) {
    world.run([&] {
      for (auto& [id, node] : nodes)
        node->start();
      for (auto& [id, node] : nodes) {
        peers.push_back(std::make_unique<rpc::Peer>(world, world.observer(), self, members, id,
                                                    node->endpoint, peer_options));
        peers.back()->start();
        connected.emplace(id, peers.back().get());
      }
      for (rpc::Nodes& client : clients)
        client.set_peers(connected);
      ASSERT_TRUE(world.sleep_for(10ms).ok());
      body();
      for (auto& peer : peers)
        peer->stop();
      for (auto& [id, node] : nodes)
        node->server->stop();
    });
  }
  // A deadline, and a call of root's.
  struct In {
    Instant at;
    operator Instant() const { return at; }  // NOLINT(google-explicit-constructor)
    operator Call() const {                  // NOLINT(google-explicit-constructor)
      return {at, {auth::Principal::root(), "s3:ListBucket"}};
    }
  };
  In in(Duration d) { return {after(world.clock(), d)}; }
  Call as_user(uint64_t user, auth::Action action = "s3:ListBucket") {
    return {in(5s), {auth::Principal::of_user(user, "user " + std::to_string(user)), action}};
  }
  // Each with sessions of its own, as on different nodes.
  std::unique_ptr<ShardClient> client() { return client(local); }
  std::unique_ptr<ShardClient> client(replica::LocalReplicas& own) {
    const Origin origin = next_origin();
    return std::make_unique<ShardClient>(world, world.observer(), origin, table.replicas, own,
                                         nodes_of(origin));
  }
  std::unique_ptr<Router> router() {
    const Origin origin = next_origin();
    return std::make_unique<Router>(world, world.observer(), origin, table, local,
                                    nodes_of(origin));
  }
  uint64_t last_origin = 100;  // node id of the client made last

  // Set before run().
  rpc::PeerOptions peer_options;
  rpc::ServerOptions server_options;

  // --- what goes wrong ---
  uint64_t budget = kEnough;  // proposals that are still taken; later ones: kUnavailable
  uint64_t lost_replies = 0;  // proposals that are applied and answered with kOutcomeUnknown
  std::string stuck_bucket;   // proposals that hold these bytes fail with `stuck_code`
  Code stuck_code = Code::kUnavailable;
  std::string replace_reply;  // if not empty: what proposals are answered with
  Status refuse_proposals;    // if not OK: the answer to each
  Status refuse_chunks;
  std::map<uint32_t, Status> refuse_queries;
  bool hints = true;  // not-leaders name the leader
  NodeId false_hint;  // if set: they name this one
  std::function<void(uint32_t shard, const shard::Command&)> before_apply;
  std::function<void(const shard::Query&)> before_query;
  std::map<uint8_t, std::function<Rope()>> answers;  // to other requests, by their kind

  // --- what happened ---
  uint64_t proposals = 0;  // that reached a leader, refused or not
  uint64_t attempts = 0;   // that reached anybody

  std::optional<shard::BucketRecord> record(const std::string& name) {
    const auto reply = ask(0, shard::GetBucket{name});
    return shard::decode_get_bucket_reply(reply).value().record;
  }
  std::string ask(uint32_t shard, const shard::Query& query) {
    replica::QueryRequest request;
    request.query = shard::encode_query(query);
    replica::PackedReads none;
    return appliers[shard]->query(request, kNever, none).value().reply;
  }
  LogIndex applied(uint32_t shard) const { return appliers[shard]->applied(); }
  size_t transactions(uint32_t shard) const { return appliers[shard]->transactions().size(); }

  drumlin::test::World world;
  drumlin::test::Storage storage;
  replica::Services services;
  replica::ReplicaSet local;
  placement::ShardTable table;
  std::vector<NodeId> leaders;

 private:
  struct Node final : rpc::Handler {
    Node(Cluster& c, NodeId id) : cluster(c), endpoint{"10.0.0." + id.to_string(), 9002} {
      identity.node = id;
    }
    void start() {
      server = std::make_unique<rpc::Server>(
          cluster.world, cluster.world.observer(), identity, cluster.members, *this,
          *cluster.world.listen(endpoint), cluster.server_options);
      server->start();
    }
    void on_message(NodeId, uint8_t, Buffer) override {}
    Result<Rope> on_request(NodeId, uint8_t kind, Buffer payload) override {
      if (cluster.answers.contains(kind)) return cluster.answers.at(kind)();
      // Chunks are taken, and forgotten.
      if (kind == replica::StoreChunk::kKind.number || kind == replica::FinishBody::kKind.number) {
        DRUMLIN_TRY(cluster.refuse_chunks);
        return Rope();
      }
      return kind == replica::ProposeRequest::kKind.number || kind == rpc::kUnlock
                 ? cluster.propose(identity.node, std::move(payload))
                 : cluster.query(identity.node, payload.view());
    }
    Cluster& cluster;
    Endpoint endpoint;
    rpc::Identity identity;
    std::unique_ptr<rpc::Server> server;
  };

  Origin next_origin() { return {NodeId(++last_origin), 1}; }
  rpc::Nodes& nodes_of(Origin origin) {
    clients.emplace_back(world, origin.node).set_peers(connected);
    return clients.back();
  }
  Status leads(NodeId node, uint32_t shard) const {
    if (leaders[shard] == node) return {};
    if (false_hint != NodeId()) return replica::not_leader(false_hint);
    return replica::not_leader(hints ? leaders[shard] : NodeId());
  }
  Result<Rope> propose(NodeId node, Buffer payload) {
    ++attempts;
    DRUMLIN_ASSIGN(auto request, replica::ProposeRequest::decode(std::move(payload)));
    const Blob command = std::move(request.command).into_blob();
    DRUMLIN_TRY(leads(node, request.shard));
    ++proposals;
    DRUMLIN_TRY(refuse_proposals);
    if (!stuck_bucket.empty() && command.view().find(stuck_bucket) != std::string::npos) {
      return Status(stuck_code, "the test says so");
    }
    if (budget == 0) return Status(Code::kUnavailable, "the test says so");
    if (budget != kEnough) --budget;
    if (before_apply) before_apply(request.shard, shard::decode_command(command.view()).value());
    replica::Applier& applier = *appliers[request.shard];
    std::string reply;
    const raft::Entry entry{Term(1), applier.applied() + 1, raft::EntryKind::kCommand, command};
    const Status at_once = applier.try_apply(entry, reply);
    DRUMLIN_CHECK_OK(at_once.is(Code::kWouldBlock) ? applier.apply(entry, reply) : at_once);
    if (lost_replies > 0) {
      --lost_replies;
      return Status(Code::kOutcomeUnknown, "the reply is lost");
    }
    return Rope(replace_reply.empty() ? reply : replace_reply);
  }
  Result<Rope> query(NodeId node, std::string_view payload) {
    DRUMLIN_ASSIGN(const auto request, replica::QueryRequest::decode(payload));
    DRUMLIN_TRY(leads(node, request.shard));
    const auto refused = refuse_queries.find(request.shard);
    if (refused != refuse_queries.end()) return refused->second;
    if (before_query) before_query(shard::decode_query(request.query).value());
    replica::PackedReads none;
    DRUMLIN_ASSIGN(const auto reply, appliers[request.shard]->query(request, kNever, none));
    return replica::encode(reply);
  }

  EveryoneIsWelcome members;
  rpc::Identity self{{}, NodeId(1), 1, 1, 1, {}, {}, ""};
  std::vector<std::unique_ptr<replica::Applier>> appliers;
  std::map<NodeId, std::unique_ptr<Node>> nodes;
  std::vector<std::unique_ptr<rpc::Peer>> peers;
  rpc::Nodes::Channels connected;
  std::deque<rpc::Nodes> clients;
};

// Brings all shards to the newest feature level.
inline void raise_all(Cluster& c) {
  const auto client = c.client();
  const shard::RaiseLevel raise{shard::kNewestLevel, "a name"};
  for (uint32_t s = 0; s < kShards; ++s)
    ASSERT_TRUE(client->write(s, command_of(raise), c.in(5s)).ok());
}

}  // namespace drumlin::router::test
