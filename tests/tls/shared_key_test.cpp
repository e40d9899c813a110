// TLS under a key that both sides know, as between nodes.
#include <gtest/gtest.h>

#include "tests/tls/fixture.h"

namespace drumlin::tls::test {
namespace {

struct SharedKeyTest : ::testing::Test {
  std::unique_ptr<Stream> end(bool accepting) {
    return std::make_unique<PipeStream>(world.clock(), accepting ? there : back,
                                        accepting ? back : there);
  }
  std::unique_ptr<Stream> keyed(std::string own, bool accepting) {
    return shared_key_stream(world, Context::shared_key(world), std::move(own), accepting,
                             end(accepting));
  }
  // What the server hears when the client says "hello".
  std::string talk(const std::unique_ptr<Stream>& client, const std::unique_ptr<Stream>& server) {
    std::string heard;
    world.spawn("server", [&] { heard = hear(*server).text; });
    world.run([&] {
      if (client->write_all("hello").ok()) client->shutdown_write();
    });
    return heard;
  }

  World world;
  std::shared_ptr<Pipe> there = std::make_shared<Pipe>(world.scheduler(), world.clock());
  std::shared_ptr<Pipe> back = std::make_shared<Pipe>(world.scheduler(), world.clock());
  const std::string key = noise(32);
};

TEST_F(SharedKeyTest, TheSameKeyConnects) {
  EXPECT_EQ(talk(keyed(key, false), keyed(key, true)), "hello");
}

TEST_F(SharedKeyTest, AnotherKeyDoesNot) {
  EXPECT_EQ(talk(keyed(noise(32, 2), false), keyed(key, true)), "");
}

TEST_F(SharedKeyTest, ACertificateDoesNotReplaceTheKey) {
  EXPECT_EQ(talk(keyed(key, false), server_stream(world, server_context(world), end(true), {})),
            "");
}

}  // namespace
}  // namespace drumlin::tls::test
