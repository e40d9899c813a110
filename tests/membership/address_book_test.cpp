// When a node asks at cluster.join for the addresses of its peers.
#include "membership/address_book.h"

#include <gtest/gtest.h>

#include "tests/node/configs.h"
#include "tests/support/channels.h"
#include "tests/support/storage.h"
#include "tests/support/world.h"

namespace drumlin::membership {
namespace {

// The connections that node 1 of three, whose own record is correct, begins within ten seconds.
size_t searches(const std::string& join, bool reaches_2, bool reaches_3) {
  drumlin::test::World world;
  drumlin::test::Storage storage;
  Config config = node::test::cluster(3);
  DRUMLIN_CHECK_OK(config.validate());
  config.join = join;
  rpc::Nodes nodes(world, config.id);
  drumlin::test::DirectChannel to_2(config.id, nodes);
  drumlin::test::DirectChannel to_3(config.id, nodes);
  to_2.up = reaches_2;
  to_3.up = reaches_3;
  nodes.set_peers({{NodeId(2), &to_2}, {NodeId(3), &to_3}});
  const rpc::Identity identity;
  Cancellation stop;
  LocalRegistry registry(world, config, {[](const Enrollment&) {}, [] {}});
  const PeerDisks disks(world, world.observer(), config, registry.get(),
                        storage.services(world, world.observer()).superblock, {});
  AddressBook book({{world, world.observer(), config, config, identity, nodes, stop},
                    registry,
                    disks,
                    nullptr,
                    [] {}});
  world.run([&] {
    placement::Registry first = registry.get();
    first.version = 1;
    registry.adopt(first);
    world.spawn("addresses", [&] { book.run(stop); });
    ASSERT_TRUE(world.sleep_for(10s).ok());
    stop.cancel();
  });
  return world.connects;
}

TEST(AddressBook, ANodeWithACorrectRecordStillLooksForLostPeers) {
  EXPECT_EQ(searches("10.0.0.9:9002", false, false), 3U) << "after 0, 2 and 6 seconds";
  EXPECT_EQ(searches("10.0.0.9:9002", true, false), 3U);
  EXPECT_EQ(searches("10.0.0.9:9002", true, true), 0U);
  EXPECT_EQ(searches("127.0.0.1:9022", true, false), 0U)
      << "that is node 2, which has our registry";
  EXPECT_EQ(searches("", false, false), 0U);
}

}  // namespace
}  // namespace drumlin::membership
