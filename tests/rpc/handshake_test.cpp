// The handshake: who may talk to whom, and what each side is told when not.
#include "rpc/handshake.h"

#include <gtest/gtest.h>

#include <optional>
#include <vector>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "rpc/capnp.h"
#include "rpc/frame.h"
#include "rpc/handshake.capnp.h"
#include "tests/rpc/pipes.h"
#include "tests/support/bytes.h"

namespace drumlin::rpc::test {
namespace {

using drumlin::test::each_flip;
using drumlin::test::from_hex;
using drumlin::test::to_hex;

// Knows nodes 1..3, and notes what it is told.
struct Notes final : PeerAdmission {
  explicit Notes(NodeId node) : self(node) {}
  Status check_member(NodeId node) const override {
    if (node.value() < 1 || node.value() > 3) {
      return {Code::kRefused, "this cluster has no node " + node.to_string()};
    }
    return {};
  }
  DiskPosition position() const override { return {1000 * self.value(), 100 * self.value()}; }
  Judgement admit(const PeerIdentity& peer) override {
    if (!refuse.ok()) return {refuse, outdated};
    admitted.push_back(peer);
    return {};
  }
  bool current(const PeerIdentity&) const override { return true; }
  void advanced(NodeId, const DiskPosition&) override {}
  void parted(NodeId) override {}
  void recorded_by(NodeId peer) override { recorded.push_back(peer); }
  void refused_by(NodeId peer, const Status& why, bool proven) override {
    refusals.emplace_back(peer, why);
    if (proven) ++proofs;
  }

  NodeId self;
  Status refuse;
  bool outdated = false;
  std::vector<PeerIdentity> admitted;
  std::vector<NodeId> recorded;
  std::vector<std::pair<NodeId, Status>> refusals;
  int proofs = 0;  // of refusals: our disk is outdated
};

Identity identity_of(uint64_t node, std::string secret = "secret") {
  Identity out;
  out.cluster_id.fill(0xc1);
  out.node = NodeId(node);
  out.incarnation = 0x1000 + node;
  out.boot = 0x10 + node;
  out.run = 0x2000 + node;
  out.earlier_runs = {0x3000 + node, 0x4000 + node};
  out.found = {900 + node, 90 + node};
  out.secret = std::move(secret);
  return out;
}

struct HandshakeTest : ::testing::Test {
  // Runs both sides; what cannot be answered because the other side is gone ends as kClosed.
  void shake(NodeId wanted = NodeId(2)) {
    world.run([&] {
      Pipes pipes(world);
      WaitGroup both(world.scheduler(), world.clock());
      both.add(2);
      world.spawn("dialer", [&] {
        dialed = dial_handshake(world, *pipes.near, one, first, wanted, 1);
        pipes.near->close();
        both.done();
      });
      world.spawn("acceptor", [&] {
        accepted = accept_handshake(world, *pipes.far, two, second);
        pipes.far->close();
        both.done();
      });
      (void)both.wait();
    });
  }
  void expect_refused(const std::string& message) {
    EXPECT_TRUE(dialed.is(Code::kRefused)) << dialed.status().to_string();
    EXPECT_NE(dialed.status().message().find(message), std::string::npos)
        << dialed.status().message();
    EXPECT_FALSE(accepted.ok());
    EXPECT_TRUE(first.recorded.empty());
    EXPECT_TRUE(second.recorded.empty());
    EXPECT_TRUE(second.admitted.empty());
  }

  World world;
  Identity one = identity_of(1);
  Identity two = identity_of(2);
  Notes first{NodeId(1)};
  Notes second{NodeId(2)};
  Result<Session> dialed = Status(Code::kCancelled);
  Result<Session> accepted = Status(Code::kCancelled);
};

TEST_F(HandshakeTest, BothSidesKnowEachOtherAndShareKeys) {
  shake();
  ASSERT_TRUE(dialed.ok()) << dialed.status().to_string();
  ASSERT_TRUE(accepted.ok()) << accepted.status().to_string();
  EXPECT_EQ(dialed->peer, (PeerIdentity{NodeId(2),
                                        two.incarnation,
                                        two.boot,
                                        two.run,
                                        two.earlier_runs,
                                        two.found,
                                        {2000, 200}}));
  EXPECT_EQ(accepted->peer, (PeerIdentity{NodeId(1),
                                          one.incarnation,
                                          one.boot,
                                          one.run,
                                          one.earlier_runs,
                                          one.found,
                                          {1000, 100}}));
  EXPECT_EQ(first.admitted, std::vector<PeerIdentity>{dialed->peer});
  EXPECT_EQ(second.admitted, std::vector<PeerIdentity>{accepted->peer});
  EXPECT_EQ(accepted->lane, 1);
  EXPECT_EQ(dialed->version, kProtocolMax);
  EXPECT_EQ(accepted->version, kProtocolMax);
  EXPECT_EQ(dialed->send_key.size(), 32u);
  EXPECT_EQ(dialed->send_key, accepted->receive_key);
  EXPECT_EQ(dialed->receive_key, accepted->send_key);
  EXPECT_NE(dialed->send_key, dialed->receive_key);
  EXPECT_EQ(first.recorded, std::vector<NodeId>{NodeId(2)});
  EXPECT_EQ(second.recorded, std::vector<NodeId>{NodeId(1)});
}

TEST_F(HandshakeTest, WithoutASecretThereAreNoKeys) {
  one.secret = two.secret = "";
  shake();
  ASSERT_TRUE(dialed.ok() && accepted.ok());
  EXPECT_TRUE(dialed->send_key.empty());
  EXPECT_TRUE(accepted->receive_key.empty());
}

TEST_F(HandshakeTest, WrongSecretIsFoundByTheDialer) {
  two.secret = "another";
  shake();
  expect_refused("cluster.secret differs");
  EXPECT_TRUE(first.refusals.empty()) << "nobody refused us: we did";
  EXPECT_TRUE(first.admitted.empty()) << "nothing is recorded of who has proven nothing";
}

// Before a change of the secret, after its first step and after its second; and with a mistake.
TEST_F(HandshakeTest, NodesConnectIfTheyShareASecretAndUseTheNewest) {
  struct Held {
    std::string secret;
    std::string new_secret;
  };
  const Held before{"old", ""};
  const Held both{"old", "new"};
  const Held after{"new", ""};
  const Held mistyped{"old", "nwe"};
  const auto key_between = [&](const Held& dialer, const Held& acceptor) {
    std::tie(one.secret, one.new_secret) = std::tie(dialer.secret, dialer.new_secret);
    std::tie(two.secret, two.new_secret) = std::tie(acceptor.secret, acceptor.new_secret);
    shake();
    EXPECT_EQ(dialed.ok(), accepted.ok());
    if (!dialed.ok() || !accepted.ok()) return std::string();
    EXPECT_EQ(dialed->send_key, accepted->receive_key);
    return dialed->send_key;
  };
  // The nonces of this world are constant, so the key shows which secret was used.
  const std::string old_key = key_between(before, before);
  const std::string new_key = key_between(after, after);
  ASSERT_TRUE(!old_key.empty() && !new_key.empty() && old_key != new_key);
  for (const auto& [a, b, key] : {std::tuple(before, both, old_key),
                                  {both, both, new_key},
                                  {both, after, new_key},
                                  {both, mistyped, old_key},
                                  {before, after, ""},
                                  {mistyped, after, ""}}) {
    EXPECT_EQ(key_between(a, b), key) << a.secret << a.new_secret << b.secret << b.new_secret;
    EXPECT_EQ(key_between(b, a), key) << b.secret << b.new_secret << a.secret << a.new_secret;
  }
}

TEST_F(HandshakeTest, AnEmptyNewSecretIsNone) {
  one.secret = "";
  shake();
  expect_refused("cluster.secret differs");
  std::swap(one.secret, two.secret);
  shake();
  expect_refused("cluster.secret differs");
}

TEST_F(HandshakeTest, AnOutdatedDiskIsProvenWithTheNewSecret) {
  two.new_secret = one.secret = "new";
  first.refuse = {Code::kRefused, "node 1 has seen a later start"};
  first.outdated = true;
  shake();
  EXPECT_EQ(second.proofs, 1);
}

TEST_F(HandshakeTest, EitherSideMayKnowTheClusterByAnotherId) {
  two.cluster_id[0] = 1;
  one.other_cluster_ids = {ClusterId{}, two.cluster_id};
  shake();
  EXPECT_TRUE(dialed.ok() && accepted.ok());
  one.other_cluster_ids = {ClusterId{}};
  shake();
  EXPECT_TRUE(dialed.is(Code::kRefused));
  two.other_cluster_ids = {one.cluster_id};
  shake();
  EXPECT_TRUE(dialed.ok() && accepted.ok());
}

TEST_F(HandshakeTest, AnotherClusterIsRefused) {
  two.cluster_id[0] = 1;
  shake();
  expect_refused("another cluster (secret, node ids, shards or name differ)");
  ASSERT_EQ(first.refusals.size(), 1u);
  EXPECT_EQ(first.refusals[0].first, NodeId(2));
}

TEST_F(HandshakeTest, WrongNumberIsRefused) {
  shake(NodeId(3));
  expect_refused("this is node 2, not node 3");
}

TEST_F(HandshakeTest, TwoNodesWithOneIdAndTalkToOneselfAreRefused) {
  one.node = NodeId(2);
  shake();
  expect_refused("two nodes are configured with id 2");
}

TEST_F(HandshakeTest, StrangersAreRefused) {
  one.node = NodeId(9);
  shake();
  expect_refused("this cluster has no node 9");
}

TEST_F(HandshakeTest, AcceptorThatKnowsAnotherDiskRefusesAtTheEnd) {
  second.refuse = {Code::kRefused, "node 2 knows node 1 by another disk"};
  shake();
  EXPECT_TRUE(dialed.is(Code::kRefused));
  ASSERT_EQ(first.refusals.size(), 1u);
  EXPECT_NE(first.refusals[0].second.message().find("by another disk"), std::string::npos);
  EXPECT_TRUE(first.recorded.empty());
  EXPECT_TRUE(second.recorded.empty()) << "it has refused, so it takes no promise";
}

TEST_F(HandshakeTest, AcceptorsPassingTroubleIsNoRefusal) {
  second.refuse = {Code::kIo, "the disk is in trouble"};
  shake();
  EXPECT_TRUE(dialed.is(Code::kUnavailable)) << dialed.status().to_string();
  EXPECT_TRUE(first.refusals.empty());
  EXPECT_TRUE(first.recorded.empty());
}

TEST_F(HandshakeTest, DialerThatKnowsAnotherDiskRefuses) {
  first.refuse = {Code::kRefused, "node 1 knows node 2 by another disk"};
  shake();
  EXPECT_TRUE(dialed.is(Code::kRefused));
  EXPECT_TRUE(accepted.is(Code::kRefused)) << accepted.status().to_string();
  EXPECT_NE(accepted.status().message().find("by another disk"), std::string::npos);
  EXPECT_TRUE(second.refusals.empty()) << "not proven: only noted";
  EXPECT_TRUE(second.admitted.empty());
  EXPECT_TRUE(second.recorded.empty());
}

// Either side may find the other's disk outdated, and proves that it is one of the cluster who says so.
TEST_F(HandshakeTest, OutdatedDiskIsToldWithProofByTheAcceptor) {
  second.refuse = {Code::kRefused, "node 2 has seen a later start"};
  second.outdated = true;
  shake();
  expect_refused("a later start");
  ASSERT_EQ(first.refusals.size(), 1u);
  EXPECT_EQ(first.proofs, 1);
  EXPECT_TRUE(second.refusals.empty());
}

TEST_F(HandshakeTest, OutdatedDiskIsToldWithProofByTheDialer) {
  first.refuse = {Code::kRefused, "node 1 has seen a later start"};
  first.outdated = true;
  shake();
  EXPECT_TRUE(dialed.is(Code::kRefused));
  EXPECT_TRUE(accepted.is(Code::kRefused));
  ASSERT_EQ(second.refusals.size(), 1u);
  EXPECT_EQ(second.refusals[0].first, NodeId(1));
  EXPECT_NE(second.refusals[0].second.message().find("a later start"), std::string::npos);
  EXPECT_EQ(second.proofs, 1);
  EXPECT_TRUE(second.recorded.empty());
}

TEST_F(HandshakeTest, WithoutASecretNothingIsProven) {
  one.secret = two.secret = "";
  second.refuse = {Code::kRefused, "node 2 has seen a later start"};
  second.outdated = true;
  shake();
  expect_refused("a later start");
  EXPECT_EQ(first.refusals.size(), 1u);
  EXPECT_EQ(first.proofs, 0);
}

TEST_F(HandshakeTest, WithoutASecretADialersRefusalIsOnlyNoted) {
  one.secret = two.secret = "";
  first.refuse = {Code::kRefused, "node 1 has seen a later start"};
  first.outdated = true;
  shake();
  EXPECT_TRUE(accepted.is(Code::kRefused));
  EXPECT_TRUE(second.refusals.empty());
}

TEST_F(HandshakeTest, TroubleIsNoProofOfAnOutdatedDisk) {
  second.refuse = {Code::kIo, "the disk is in trouble"};
  second.outdated = true;
  shake();
  EXPECT_TRUE(first.refusals.empty());
}

// --- one side played by the test ---

void send(Stream& stream, capnp::MessageBuilder& message) {
  const std::string payload = flatten(message);
  char head[8];
  store_le(head, static_cast<uint32_t>(payload.size()));
  store_le(head + 4, crc32c(payload, crc32c({head, 4})));
  ASSERT_TRUE(stream.write_all(std::string(head, 8) + payload).ok());
}
std::string receive(Stream& stream) {
  char head[8];
  if (!stream.read_exact(head).ok()) return {};
  std::string payload(load_le<uint32_t>(head), '\0');
  return stream.read_exact(payload).ok() ? payload : std::string();
}

struct HelloOptions {
  uint16_t min = kProtocolMin;
  uint16_t max = kProtocolMax;
  std::string nonce = std::string(16, 'n');
  uint8_t lane = 0;
};
void send_hello(Stream& stream, const Identity& self, const HelloOptions& options) {
  capnp::MallocMessageBuilder message;
  auto hello = message.initRoot<wire::Hello>();
  hello.setVersionMin(options.min);
  hello.setVersionMax(options.max);
  hello.setClusterId(as_data(as_view(self.cluster_id)));
  hello.setFrom(self.node.value());
  hello.setTo(2);
  hello.setLane(options.lane);
  hello.setNonce(as_data(options.nonce));
  send(stream, message);
}

// What an acceptor says to a hello, or "welcome".
std::string answer_to(World& world, const HelloOptions& options) {
  std::string said;
  world.run([&] {
    Pipes pipes(world);
    const Identity two = identity_of(2);
    Notes second(NodeId(2));
    send_hello(*pipes.near, identity_of(1), options);
    world.spawn("acceptor", [&] {
      (void)accept_handshake(world, *pipes.far, two, second).ok();
      pipes.far->close();
    });
    const std::string bytes = receive(*pipes.near);
    DRUMLIN_CHECK_OK(parse<wire::Welcome>(bytes, [&](wire::Welcome::Reader welcome) {
      said = welcome.isRefused() ? welcome.getRefused().getMessage().cStr() : "welcome";
      return Status();
    }));
    pipes.near->close();
    world.scheduler().yield();
  });
  return said;
}

TEST(HandshakeVersions, AreNegotiated) {
  World world;
  EXPECT_EQ(answer_to(world, {}), "welcome");
  EXPECT_EQ(answer_to(world, {3, 7}), "welcome") << "a later node that still speaks ours";
  EXPECT_EQ(answer_to(world, {5, 7}),
            "no common protocol version: it speaks 5 to 7, this node 3 to 4. Run the same release "
            "on both");
  EXPECT_EQ(answer_to(world, {1, 1}),
            "no common protocol version: it speaks 1 to 1, this node 3 to 4. Run the same release "
            "on both");
  EXPECT_EQ(answer_to(world, {0, 0}),
            "no common protocol version: it speaks 0 to 0, this node 3 to 4. Run the same release "
            "on both");
  EXPECT_EQ(answer_to(world, {3, 3, "short"}), "bad nonce");
}

TEST(HandshakeLanes, AreThoseThatThereAre) {
  World world;
  HelloOptions options;
  for (const auto& [lane, said] : {std::pair{0, "welcome"},
                                   {1, "welcome"},
                                   {2, "welcome"},
                                   {3, "bad lane"},
                                   {255, "bad lane"}}) {
    options.lane = static_cast<uint8_t>(lane);
    EXPECT_EQ(answer_to(world, options), said) << lane;
  }
}

TEST(HandshakeVersions, AnAcceptorCannotChooseWhatWasNotOffered) {
  World world;
  Result<Session> dialed = Status(Code::kCancelled);
  world.run([&] {
    Pipes pipes(world);
    const Identity one = identity_of(1, "");
    Notes first(NodeId(1));
    world.spawn("acceptor", [&] {
      (void)receive(*pipes.far);
      capnp::MallocMessageBuilder message;
      auto ok = message.initRoot<wire::Welcome>().initOk();
      ok.setVersion(kProtocolMax + 1);
      send(*pipes.far, message);
      pipes.far->shutdown_write();
    });
    dialed = dial_handshake(world, *pipes.near, one, first, NodeId(2), 0);
  });
  EXPECT_TRUE(dialed.is(Code::kRefused));
  EXPECT_NE(dialed.status().message().find("protocol version 5"), std::string::npos)
      << dialed.status().message();
}

TEST(HandshakeBytes, ForeignersAreTurnedAway) {
  for (const std::string& bytes :
       {std::string("GET / HTTP/1.1\r\n\r\n"), std::string(4, '\0'), std::string(64, '\xff'),
        from_hex("08000000 ffffffffffffffff"), from_hex("05000000 00000000 0102030405")}) {
    World world;
    Result<Session> accepted = Status(Code::kCancelled);
    world.run([&] {
      Pipes pipes(world);
      const Identity two = identity_of(2);
      Notes second(NodeId(2));
      Pipes::feed(*pipes.there, bytes);
      pipes.near->shutdown_write();
      accepted = accept_handshake(world, *pipes.far, two, second);
      EXPECT_TRUE(second.admitted.empty());
    });
    EXPECT_FALSE(accepted.ok());
  }
}

// A stranger's word on how much will come costs no memory, on either side.
TEST(HandshakeBytes, LengthIsBounded) {
  for (const uint32_t length : {uint32_t{4097}, kMaxFramePayloadBytes, UINT32_MAX}) {
    World world;
    std::string head(8, '\0');
    store_le(head.data(), length);
    const auto expect_refusal = [&](const Status& status) {
      EXPECT_TRUE(status.is(Code::kCorrupt));
      EXPECT_EQ(status.message(),
                "not a drumlin peer: handshake of " + std::to_string(length) + " bytes");
    };
    world.run([&] {
      Pipes pipes(world);
      Notes notes(NodeId(2));
      Pipes::feed(*pipes.there, head);
      expect_refusal(accept_handshake(world, *pipes.far, identity_of(2), notes).status());
      Pipes::feed(*pipes.back, head);
      expect_refusal(
          dial_handshake(world, *pipes.near, identity_of(1), notes, NodeId(2), 0).status());
    });
  }
}

// The bytes of a whole handshake, either direction; secure_random gives 'x' in this world.
struct Recorded {
  std::string dialer;
  std::string acceptor;
};
Recorded record() {
  World world;
  Recorded out;
  world.run([&] {
    // Two connections with the test in between as a relay.
    Pipes left(world);
    Pipes right(world);
    const Identity one = identity_of(1);
    const Identity two = identity_of(2);
    Notes first(NodeId(1));
    Notes second(NodeId(2));
    WaitGroup ends(world.scheduler(), world.clock());
    ends.add(4);
    const auto relay = [&](Stream& from, Stream& to, std::string& note) {
      char block[512];
      for (;;) {
        const auto n = from.read_some(block);
        if (!n.ok() || *n == 0) break;
        note.append(block, *n);
        if (!to.write_all(std::string_view(block, *n)).ok()) break;
      }
      to.shutdown_write();
      ends.done();
    };
    world.spawn("there", [&] { relay(*left.far, *right.near, out.dialer); });
    world.spawn("back", [&] { relay(*right.near, *left.far, out.acceptor); });
    world.spawn("dialer", [&] {
      EXPECT_TRUE(dial_handshake(world, *left.near, one, first, NodeId(2), 1).ok());
      left.near->shutdown_write();
      ends.done();
    });
    world.spawn("acceptor", [&] {
      EXPECT_TRUE(accept_handshake(world, *right.far, two, second).ok());
      right.far->shutdown_write();
      ends.done();
    });
    (void)ends.wait();
  });
  return out;
}

TEST(HandshakeBytes, Golden) {
  const Recorded recorded = record();
  EXPECT_EQ(to_hex(recorded.dialer),
            "c00000009c7a2ce90000000017000000000000000c00040003000400010000000100000000000000"
            "0200000000000000011000000000000011000000000000000120000000000000e803000000000000"
            "640000000000000085030000000000005b0000000000000000000000000000000000000000000000"
            "0d0000008200000019000000820000000d000000150000000000000000000000c1c1c1c1c1c1c1c1"
            "c1c1c1c1c1c1c1c10130000000000000014000000000000078787878787878787878787878787878"
            "400000003ee115630000000007000000000000000100010001000000000000000100000002010000"
            "ebfd52287e77f4848cc316ba23bd998213eabfad0945e92b8bae57c2617aa19d");
  EXPECT_EQ(to_hex(recorded.acceptor),
            "b80000008ff73c5b0000000016000000000000000900040001000400010000000210000000000000"
            "12000000000000000220000000000000d007000000000000c8000000000000008603000000000000"
            "5c000000000000000000000000000000150000008200000019000000020100000500000015000000"
            "00000000000000000230000000000000024000000000000078787878787878787878787878787878"
            "d438bb3bb2e31e212857a94f76ecc8cd6799c028d3321b49e1f7a2d1ce88067d20000000b1742cb6"
            "0000000003000000000000000100010001000000000000000000000000000000");
}

// The dialer's bytes as releases with protocol 3 wrote them. They skip the answer's added field.
TEST(HandshakeBytes, AnEarlierReleaseGetsTheAnswersThatItKnows) {
  World world;
  Pipes pipes(world);
  world.run([&] {
    Pipes::feed(
        *pipes.there,
        from_hex("a80000001d2256180000000014000000000000000a00030003000300010000000100000000000000"
                 "0200000000000000011000000000000011000000000000000120000000000000e803000000000000"
                 "640000000000000085030000000000005b0000000000000009000000820000001500000082000000"
                 "0900000015000000c1c1c1c1c1c1c1c1c1c1c1c1c1c1c1c101300000000000000140000000000000"
                 "7878787878787878787878787878787840000000d72f2c3600000000070000000000000001000100"
                 "010000000000000001000000020100007e510098114e299238edb47b86f554c205e8fab28ba29fcf"
                 "b1547905aa2ce469"));
    Notes second(NodeId(2));
    EXPECT_EQ(accept_handshake(world, *pipes.far, identity_of(2), second).value().version, 3);
  });
  EXPECT_EQ(to_hex(Pipes::drain(*pipes.back)),
            "b800000008d6163e0000000016000000000000000900040001000300000000000210000000000000"
            "12000000000000000220000000000000d007000000000000c8000000000000008603000000000000"
            "5c000000000000000000000000000000150000008200000019000000020100000500000015000000"
            "00000000000000000230000000000000024000000000000078787878787878787878787878787878"
            "64bfa8f5b6ace4e302e042df73afae7ca464db19ccea28fa7987c53f90333a4a20000000b1742cb6"
            "0000000003000000000000000100010001000000000000000000000000000000");
}

// An acceptor that has welcomed a dialer and then refuses its disk. Whoever stands between them may bend the
// refusal as it likes: it is no proof any more, and ends nobody.
int proofs_after(const std::function<void(std::string&)>& bend) {
  World world;
  int proofs = 0;
  world.run([&] {
    Pipes left(world);
    Pipes right(world);
    const Identity one = identity_of(1);
    const Identity two = identity_of(2);
    Notes first(NodeId(1));
    Notes second(NodeId(2));
    second.refuse = {Code::kRefused, "node 2 has seen a later start"};
    second.outdated = true;
    WaitGroup ends(world.scheduler(), world.clock());
    ends.add(2);
    world.spawn("dialer", [&] {
      EXPECT_FALSE(dial_handshake(world, *left.near, one, first, NodeId(2), 1).ok());
      left.near->close();
      ends.done();
    });
    world.spawn("acceptor", [&] {
      EXPECT_FALSE(accept_handshake(world, *right.far, two, second).ok());
      right.far->close();
      ends.done();
    });
    const auto pass = [](Stream& from, Stream& to,
                         const std::function<void(std::string&)>& change) {
      std::string payload = receive(from);
      if (change) change(payload);
      char head[8];
      store_le(head, static_cast<uint32_t>(payload.size()));
      store_le(head + 4, crc32c(payload, crc32c({head, 4})));
      ASSERT_TRUE(to.write_all(std::string(head, 8) + payload).ok());
    };
    pass(*left.far, *right.near, nullptr);  // Hello
    pass(*right.near, *left.far, nullptr);  // Welcome
    pass(*left.far, *right.near, nullptr);  // Proof
    pass(*right.near, *left.far, bend);     // Ready: refused
    (void)ends.wait();
    proofs = first.proofs;
  });
  return proofs;
}

TEST(HandshakeBytes, ABentRefusalProvesNothing) {
  EXPECT_EQ(proofs_after(nullptr), 1);
  for (const char* const word : {"later", "node"}) {
    EXPECT_EQ(proofs_after([&](std::string& ready) {
                const size_t at = ready.find(word);
                ASSERT_NE(at, std::string::npos);
                ready[at] = 'X';
              }),
              0);
  }
  EXPECT_EQ(proofs_after([](std::string& ready) {
              // The proof is the last of the message, in whole words of 8 bytes.
              ready[ready.size() - 1] = static_cast<char>(ready[ready.size() - 1] ^ 1);
            }),
            0);
}

// Damage is no refusal either: a node takes that for final.
TEST(HandshakeBytes, ChangedBytesMakeNoSession) {
  const std::string good = record().dialer;
  const auto accept = [](const std::string& bytes) {
    World world;
    Result<Session> accepted = Status(Code::kCancelled);
    world.run([&] {
      Pipes pipes(world);
      const Identity two = identity_of(2);
      Notes second(NodeId(2));
      Pipes::feed(*pipes.there, bytes);
      pipes.near->shutdown_write();
      accepted = accept_handshake(world, *pipes.far, two, second);
    });
    return accepted;
  };
  ASSERT_TRUE(accept(good).ok());
  each_flip(good, [&](const std::string& bytes) {
    const auto accepted = accept(bytes);
    EXPECT_FALSE(accepted.ok());
    EXPECT_FALSE(accepted.is(Code::kRefused)) << accepted.status().to_string();
  });
}

}  // namespace
}  // namespace drumlin::rpc::test
