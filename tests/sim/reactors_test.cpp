// Several reactors of a simulated node: calls, shared permits, and the dispatch of connections.
#include "runtime/reactors.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>
#include <vector>

#include "http/dispatcher.h"
#include "runtime/reactor_queue.h"
#include "tests/sim/harness.h"

namespace drumlin::sim::test {
namespace {

class SimReactors : public ::testing::Test {
 protected:
  static World::Options three_reactors() {
    World::Options options = plain();
    options.reactors = 3;
    options.fibers.max_fibers = 25;
    return options;
  }
  static Runtime& reactor(Runtime& first, size_t number) {
    return number == 0 ? first : *first.other_reactors()[number - 1];
  }
  // Starts a fiber on that reactor, and lets it run until it waits.
  static void start(Runtime& first, size_t number, std::function<void(Runtime&)> body) {
    Runtime& there = reactor(first, number);
    there.post(
        [&there, run = std::move(body)] { there.spawn("test", [&there, run] { run(there); }); });
    first.sleep_for(10ms).ignore();
  }
  void take(Runtime& first, size_t number, const std::string& name, size_t n, Duration timeout) {
    start(first, number, [=, this](Runtime& own) {
      const Status taken = permits.acquire(own, n, after(own.clock(), timeout));
      lines.push_back(taken.ok() ? name : name + " gives up");
    });
  }
  using Lines = std::vector<std::string>;

  SharedSemaphore permits{10};
  Lines lines;
  World world{1, three_reactors()};
  Machine& machine = world.add_machine(NodeId(1));
};

TEST_F(SimReactors, ACallMayYieldAndTakesTime) {
  run_on(world, machine, [](Runtime& first) {
    Runtime& other = reactor(first, 2);
    const Instant began = first.clock().now();
    size_t fibers_there = 0;
    drumlin::run_on(first, other, "test", [&] {
      other.sleep_for(1s).ignore();
      fibers_there = other.domain().fibers();
    });
    EXPECT_EQ(fibers_there, 1u);
    EXPECT_GT(first.clock().now() - began, 1s);
  });
}

TEST_F(SimReactors, ReachingIntoAnotherReactorIsAFailedCheck) {
  const auto spawns = [](Runtime& first) { reactor(first, 1).spawn("test", [] {}); };
  EXPECT_DEATH(run_on(world, machine, spawns), "without post");
  const auto wakes = [](Runtime& first) {
    WaitQueue queue(first.scheduler(), first.clock());
    start(first, 1, [&queue](Runtime&) { (void)queue.wait(); });
    queue.notify_one();
  };
  EXPECT_DEATH(run_on(world, machine, wakes), "without post");
}

TEST_F(SimReactors, PermitsAreGrantedInOrderOfArrivalAcrossReactors) {
  run_on(world, machine, [this](Runtime& first) {
    take(first, 1, "a", 8, 1h);
    take(first, 2, "b", 6, 1h);
    take(first, 0, "c", 1, 1h);
    EXPECT_EQ(lines, Lines{"a"}) << "c would fit, but must not overtake b";
    permits.release(8);
    first.sleep_for(10ms).ignore();
    EXPECT_EQ(lines.size(), 3u);
    EXPECT_EQ(permits.in_use(), 7u);
    EXPECT_TRUE(permits.acquire(first, 11, kNever).is(Code::kInvalidArgument));
  });
}

TEST_F(SimReactors, AWaiterThatGivesUpLetsTheNextOnePass) {
  run_on(world, machine, [this](Runtime& first) {
    take(first, 1, "a", 8, 1h);
    take(first, 2, "b", 6, 1s);
    take(first, 0, "c", 1, 1h);
    first.sleep_for(2s).ignore();
    EXPECT_EQ(lines, (Lines{"a", "b gives up", "c"}));
    EXPECT_EQ(permits.in_use(), 9u);
  });
}

TEST_F(SimReactors, PermitsThatArriveTooLateAreReturned) {
  run_on(world, machine, [this](Runtime& first) {
    ASSERT_TRUE(permits.acquire(first, 10, kNever).ok());
    const Instant deadline = after(first.clock(), 1s);
    start(first, 1, [=, this](Runtime& own) {
      lines.push_back(permits.acquire(own, 4, deadline).ok() ? "has them" : "gives up");
    });
    first.sleep_until(deadline - 1us).ignore();  // less than a posted task takes
    permits.release(10);
    first.sleep_for(10ms).ignore();
    EXPECT_EQ(lines, Lines{"gives up"});
    EXPECT_EQ(permits.in_use(), 0u);
  });
}

TEST_F(SimReactors, ACrashEndsTheFibersOfAllReactors) {
  run_on(world, machine, [this](Runtime& first) {
    ASSERT_TRUE(permits.acquire(first, 8, kNever).ok());
    take(first, 1, "a", 6, 1h);
    take(first, 2, "b", 1, 1h);
  });
  EXPECT_EQ(lines, Lines{});
  EXPECT_EQ(permits.in_use(), 8u);
}

TEST_F(SimReactors, AFullQueueHoldsItsProducerUntilItIsEmptiedOrClosed) {
  run_on(world, machine, [this](Runtime& first) {
    const auto queue = std::make_shared<ReactorQueue<int>>(reactor(first, 1), first, 10);
    start(first, 1, [this, queue](Runtime&) {
      Status pushed;
      for (int i = 0; i < 100 && pushed.ok(); ++i)
        pushed = queue->push(i, 4);
      lines.emplace_back(pushed.message());
    });
    std::vector<int> items;
    ASSERT_TRUE(queue->pop_all(items).ok());
    EXPECT_EQ(items, (std::vector{0, 1, 2}));
    first.sleep_for(1s).ignore();
    queue->close({Code::kClosed, "first"});
    queue->close({Code::kCancelled, "second"});
    first.sleep_for(1s).ignore();
    EXPECT_EQ(lines, Lines{"first"});
    ASSERT_TRUE(queue->pop_all(items).ok());
    EXPECT_EQ(items, (std::vector{3, 4, 5}));
    EXPECT_TRUE(queue->pop_all(items).is(Code::kClosed));
  });
}

class SimDispatcher : public SimReactors {
 protected:
  // The node keeps each connection until its client closes it.
  void serve() {
    machine.boot([this](Runtime& first) {
      observe::Log log(first.clock(), NodeId(1), observe::Level::kError, {});
      observe::Metrics metrics;
      const http::Occupancy occupancy({.ordinary = 100});
      http::Dispatcher dispatcher(first, {log, metrics}, *first.network().listen(port), occupancy);
      for (size_t number = 0; number < 3; ++number) {
        start(first, number, [&, number](Runtime& own) { accept(own, dispatcher, number); });
      }
      dispatcher.start();
      first.sleep_for(1h).ignore();
    });
    world.run_for(1s);
  }
  void accept(Runtime& own, const http::Dispatcher& dispatcher, size_t number) {
    const auto listener = dispatcher.listener(number);
    for (;;) {
      const std::shared_ptr<Stream> stream = *listener->accept();
      went_to += std::to_string(number);
      own.spawn("connection", [stream] {
        char byte = 0;
        (void)stream->read_some({&byte, 1});
      });
    }
  }
  void connect(size_t count) {
    for (size_t i = 0; i < count; ++i) {
      client.spawn("client",
                   [this] { streams.push_back(*client.network().connect(port, kNever)); });
      world.run_for(100ms);
    }
  }
  void close(size_t connection) {
    streams.at(connection).reset();
    world.run_for(100ms);
  }

  const Endpoint port{"10.0.0.1", 9000};
  Runtime& client = world.client_runtime("client");
  std::vector<std::unique_ptr<Stream>> streams;
  std::string went_to;  // the number of the reactor of each connection
};

TEST_F(SimDispatcher, TheFirstReactorGetsTheFirstConnectionAndFewOthers) {
  serve();
  connect(14);
  EXPECT_EQ(went_to, "01212120121212");
}

TEST_F(SimDispatcher, AConnectionThatHasEndedCountsNoMore) {
  serve();
  connect(5);
  close(2);
  connect(1);
  close(0);
  connect(1);
  EXPECT_EQ(went_to, "0121220");
}

// In simulation all reactors count their fibers together.
TEST_F(SimDispatcher, AReactorWithTooManyFibersLeavesConnectionsToTheFirst) {
  serve();
  connect(30);
  EXPECT_TRUE(went_to.ends_with("00000000")) << went_to;
}

// No connection of this fixture takes a place.
TEST_F(SimDispatcher, AcceptingPausesWhileTooManyConnectionsHaveNoPlace) {
  serve();
  connect(35);
  EXPECT_EQ(went_to.size(), 32u);
  close(1);
  EXPECT_EQ(went_to.size(), 33u);
}

}  // namespace
}  // namespace drumlin::sim::test
