// Both sides give up a handshake that takes too long.
#include <gtest/gtest.h>

#include "tests/rpc/peer_fixture.h"

namespace drumlin::rpc::test {
namespace {

using HandshakeTimeoutTest = PeerTest;

TEST_F(HandshakeTimeoutTest, EitherSideEndsAStalledHandshakeAfterThatTime) {
  world.run([&] {
    for (const Duration timeout : {3s, 11s}) {
      options.handshake_timeout = server_options.handshake_timeout = timeout;
      const auto milliseconds_until_closed = [&](Stream& stream, Instant began) {
        drumlin::test::read_all(stream, world.clock());
        return to_ms(world.clock().now() - began);
      };

      // The dialer gets no answer to its first message.
      auto listener = world.listen(kThere).value();
      dial();
      const auto accepted = listener->accept().value();
      const Instant dialled = world.clock().now();
      std::string hello(4096, '\0');
      hello.resize(accepted->read_some(hello).value());
      EXPECT_EQ(milliseconds_until_closed(*accepted, dialled), to_ms(timeout));
      peer->stop();
      listener.reset();

      // The acceptor gets that message late, and nothing after it.
      serve();
      const auto stream = world.connect(kThere, kNever).value();
      const Instant connected = world.clock().now();
      world.sleep_for(server_options.hello_timeout / 2).ignore();
      const std::string_view pieces[] = {hello};
      EXPECT_EQ(stream->write_some(pieces).value(), hello.size());
      EXPECT_EQ(milliseconds_until_closed(*stream, connected), to_ms(timeout));
      server->stop();
      world.sleep_for(1s).ignore();  // for their fibers to end
      server.reset();
    }
  });
}

}  // namespace
}  // namespace drumlin::rpc::test
