// Typed requests, between two nodes without a network.
#include "rpc/nodes.h"

#include <gtest/gtest.h>

#include "tests/support/channels.h"
#include "tests/support/world.h"

namespace drumlin::rpc {
namespace {

struct Sum {
  uint64_t value = 0;
  NodeId asker;
  void fields(auto& a) { a(value, asker); }
};
struct Add {
  static constexpr rpc::Kind kKind{
      .number = 70, .lane = rpc::Lane::kBulk, .prompt = true, .patient = false, .versioned = false};
  using Answer = Sum;
  uint32_t first = 0;
  uint32_t second = 0;
  void fields(auto& a) {
    a(first);
    if (a.more()) a(second);
  }
};
struct Refuse {
  static constexpr rpc::Kind kKind{.number = 71,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = void;
};
struct TakesTheNumberOfAdd {
  static constexpr rpc::Kind kKind{.number = 70,
                                   .lane = rpc::Lane::kBulk,
                                   .prompt = false,
                                   .patient = false,
                                   .versioned = false};
  using Answer = void;
};

struct NodesTest : ::testing::Test {
  NodesTest() {
    one.set_peers({{NodeId(2), &channel}});
    for (Nodes* const nodes : {&one, &two}) {
      nodes->serve<Add>([](NodeId from, const Add& add) {
        return Sum{add.first + add.second, from};
      });
    }
    two.serve<Refuse>([](const Refuse&) { return Status(Code::kNoSpace, "full"); });
  }

  drumlin::test::World world;
  Nodes one{world, NodeId(1)};
  Nodes two{world, NodeId(2)};
  drumlin::test::DirectChannel channel{NodeId(1), two};
};

TEST_F(NodesTest, AnotherNodeAndThisOneAnswerAlike) {
  for (const NodeId node : {NodeId(1), NodeId(2)}) {
    const Sum sum = one.call(node, Add{3, 4}, kNever).value();
    EXPECT_EQ(sum.value, 7U);
    EXPECT_EQ(sum.asker, NodeId(1));
  }
}

TEST_F(NodesTest, ErrorsKeepTheirCodes) {
  EXPECT_EQ(one.call(NodeId(2), Refuse{}, kNever).code(), Code::kNoSpace);
  EXPECT_EQ(one.call(NodeId(1), Refuse{}, kNever).code(), Code::kUnsupported);
  EXPECT_EQ(one.call(NodeId(3), Refuse{}, kNever).code(), Code::kUnavailable);
  EXPECT_EQ(two.on_request(NodeId(1), 72, {}).code(), Code::kUnsupported);
}

TEST_F(NodesTest, RequestsOfEarlierAndLaterReleasesAreUnderstood) {
  const auto sum_of = [this](const std::string& bytes) -> Result<uint64_t> {
    DRUMLIN_ASSIGN(const Rope answer, two.on_request(NodeId(1), Add::kKind.number, bytes));
    return decode_plain<Sum>(answer.joined(), "sum").value().value;
  };
  const std::string whole = encode_plain(Add{3, 4});
  EXPECT_EQ(sum_of(whole.substr(0, 4)).value(), 3U);
  EXPECT_EQ(sum_of(whole + "a later field").value(), 7U);
  EXPECT_EQ(sum_of(whole.substr(0, 6)).code(), Code::kCorrupt);
}

TEST_F(NodesTest, ACallToAllNamesEachFailure) {
  channel.up = false;
  world.run([this] {
    const auto replies = one.call_all({NodeId(1), NodeId(2)}, Add{1, 1}, kNever);
    EXPECT_EQ(replies.at(NodeId(1))->value, 2U);
    EXPECT_EQ(replies.at(NodeId(2)).status().message(), "node 2 is not connected");
  });
  EXPECT_TRUE(one.connected_peers().empty());
}

TEST_F(NodesTest, TheServerLearnsWhichRequestsArePrompt) {
  EXPECT_TRUE(two.is_prompt(Add::kKind.number));
  EXPECT_FALSE(two.is_prompt(Refuse::kKind.number));
}

TEST_F(NodesTest, ANumberCannotBeRegisteredTwice) {
  EXPECT_DEATH(two.serve<TakesTheNumberOfAdd>([](const TakesTheNumberOfAdd&) { return Status(); }),
               "number_is_free");
}

}  // namespace
}  // namespace drumlin::rpc
