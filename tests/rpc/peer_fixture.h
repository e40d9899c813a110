// A Peer that has dialled a Server over byte pipes, in virtual time.
#pragma once

#include <gtest/gtest.h>

#include <functional>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "rpc/peer.h"
#include "rpc/server.h"
#include "tests/rpc/pipes.h"

namespace drumlin::rpc::test {

inline constexpr uint8_t kEcho = 1;
inline constexpr uint8_t kRefuse = 2;
inline constexpr uint8_t kSlow = 3;  // answers after 3 s
inline constexpr uint8_t kHuge = 4;  // answers with more than a frame carries
inline const Endpoint kThere{"10.0.0.2", 9002};

struct EveryoneIsWelcome final : PeerAdmission {
  Status check_member(NodeId) const override { return {}; }
  DiskPosition position() const override { return disk; }
  Judgement admit(const PeerIdentity&) override { return {}; }
  bool current(const PeerIdentity&) const override { return !former; }
  void advanced(NodeId, const DiskPosition& position) override { heard.push_back(position); }
  void parted(NodeId) override { ++partings; }
  void recorded_by(NodeId) override {}
  void refused_by(NodeId, const Status& why, bool) override { refusals.push_back(why.message()); }
  std::vector<std::string> refusals;
  DiskPosition disk;
  bool former = false;  // a later run of whoever it is has been let in
  std::vector<DiskPosition> heard;
  int partings = 0;
};

struct Echo final : Handler {
  explicit Echo(World& w) : world(w) {}
  void on_message(NodeId from, uint8_t kind, Buffer payload) override {
    messages.push_back(from.to_string() + "/" + std::to_string(kind) + "/" +
                       std::string(payload.view()));
  }
  Result<Rope> on_request(NodeId from, uint8_t kind, Buffer payload) override {
    ++requests;
    if (kind == kRefuse) return Status(Code::kNotLeader, "3");
    if (kind == kSlow) DRUMLIN_TRY(world.sleep_for(3s));
    if (kind == kHuge) return Rope(std::string(kMaxFramePayloadBytes + 1, 'h'));
    return Rope(from.to_string() + ":", std::move(payload).into_blob());
  }
  bool is_prompt(uint8_t kind) const override { return kind == prompt; }
  World& world;
  uint8_t prompt = 0;
  std::vector<std::string> messages;
  size_t requests = 0;
};

inline Identity identity(uint64_t node, const std::string& secret) {
  Identity out;
  out.node = NodeId(node);
  out.incarnation = node;
  out.secret = secret;
  return out;
}

struct PeerTest : ::testing::Test {
  void serve() {
    server = std::make_unique<Server>(world, world.observer(), two, theirs, echo,
                                      *world.listen(kThere), server_options);
    server->start();
  }
  void dial() {
    peer =
        std::make_unique<Peer>(world, world.observer(), one, members, NodeId(2), kThere, options);
    peer->start();
  }
  // Everything happens inside; afterwards both ends are stopped so that virtual time can end.
  void run(std::function<void()> body) {
    world.run([&] {
      serve();
      dial();
      ASSERT_TRUE(world.sleep_for(10ms).ok());
      body();
      peer->stop();
      server->stop();
    });
  }
  Result<std::string> call(uint8_t kind, std::string payload, Duration patience = 5s) {
    const Kind traits{kind, chunks.contains(kind) ? Lane::kChunks : Lane::kBulk,
                      kind == echo.prompt, kind == patient, false};
    DRUMLIN_ASSIGN(const Blob reply,
                   peer->call(traits, std::move(payload), after(world.clock(), patience)));
    return std::string(reply.view());
  }
  bool up() const { return peer->connected(Lane::kControl) && peer->connected(Lane::kBulk); }

  World world;
  Identity one = identity(1, "secret");
  Identity two = identity(2, "secret");
  EveryoneIsWelcome members;
  EveryoneIsWelcome theirs;  // the server's
  Echo echo{world};
  std::set<uint8_t> chunks;
  uint8_t patient = 0;
  PeerOptions options;
  ServerOptions server_options;
  std::unique_ptr<Server> server;
  std::unique_ptr<Peer> peer;
};

}  // namespace drumlin::rpc::test
