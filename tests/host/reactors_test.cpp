// host: several reactors, on real threads.
#include "runtime/reactors.h"

#include <gtest/gtest.h>
#include <sched.h>

#include <array>
#include <atomic>
#include <numeric>
#include <set>
#include <thread>
#include <vector>

#include "runtime/reactor_queue.h"
#include "tests/host/fixture.h"

namespace drumlin::host::test {
namespace {

void on_three_reactors(const std::function<void(Runtime&)>& body) {
  Host::Options options;
  options.reactors = 3;
  const auto host = Host::create(options);
  ASSERT_TRUE(host.ok()) << host.status().to_string();
  (*host)->run([&](Runtime& first, Cancellation&) {
    body(first);
    return 0;
  });
}

// Runs `fibers` of `body` on each reactor, all at the same time.
void on_each_reactor(Runtime& first, size_t fibers, const std::function<void(Runtime&)>& body) {
  std::vector<Runtime*> all{&first};
  all.insert(all.end(), first.other_reactors().begin(), first.other_reactors().end());
  Fibers running(first);
  for (size_t i = 0; i < fibers * all.size(); ++i) {
    running.spawn(
        [&, &there = *all[i % all.size()]] { run_on(first, there, "test", [&] { body(there); }); });
  }
  running.wait();
}

TEST(HostReactors, EachHasItsOwnThreadAndRandomNumbers) {
  on_three_reactors([](Runtime& first) {
    Guarded<std::set<std::thread::id>> threads;
    Guarded<std::set<uint64_t>> numbers;
    on_each_reactor(first, 2, [&](Runtime& own) {
      threads.with([](auto& all) { all.insert(std::this_thread::get_id()); });
      numbers.with([&own](auto& all) { all.insert(own.random().stream("ids").next()); });
    });
    EXPECT_EQ(threads.get().size(), 3u);
    EXPECT_EQ(numbers.get().size(), 3u);
  });
}

TEST(HostReactors, PostedTasksRunInOrder) {
  on_three_reactors([](Runtime& first) {
    Runtime& other = *first.other_reactors()[0];
    std::vector<int> expected(1000);
    std::iota(expected.begin(), expected.end(), 0);
    std::vector<int> ran;
    for (const int i : expected)
      other.post([&ran, i] { ran.push_back(i); });
    run_on(first, other, "test", [] {});
    EXPECT_EQ(ran, expected);
  });
}

// With one fiber each, the reactors fall asleep all the time: a lost wake-up would hang.
TEST(HostReactors, CallsAndJobsOfAllReactorsAreAnswered) {
  on_three_reactors([](Runtime& first) {
    for (const size_t fibers : {1u, 16u}) {
      size_t calls = 0;  // only for the first reactor
      on_each_reactor(first, fibers, [&](Runtime& own) {
        for (size_t i = 0; i < 4000 / fibers; ++i) {
          size_t from_job = 0;
          own.offload([&from_job] { from_job = 1; });
          run_on(own, first, "test", [&] { calls += from_job; });
        }
      });
      EXPECT_EQ(calls, 3 * 4000u);
    }
  });
}

// A small queue makes both sides wait all the time: a lost wake-up would hang.
TEST(HostReactors, AQueuePassesAllItemsInOrder) {
  on_three_reactors([](Runtime& first) {
    Runtime& other = *first.other_reactors()[0];
    const auto queue = std::make_shared<ReactorQueue<size_t>>(other, first, 8);
    other.post([&other, queue] {
      other.spawn("producer", [queue] {
        for (size_t i = 0; i < 20'000; ++i)
          EXPECT_TRUE(queue->push(i, i % 5).ok());
        queue->close({Code::kClosed, "done"});
      });
    });
    size_t next = 0;
    for (std::vector<size_t> items; queue->pop_all(items).ok();) {
      for (const size_t item : items)
        ASSERT_EQ(item, next++);
    }
    EXPECT_EQ(next, 20'000U);
  });
}

TEST(HostReactors, SharedPermitsAreNeverExceededOrLost) {
  on_three_reactors([](Runtime& first) {
    SharedSemaphore permits(5);
    std::atomic<size_t> held = 0;
    std::atomic<size_t> refused = 0;
    on_each_reactor(first, 8, [&](Runtime& own) {
      for (size_t i = 0; i < 600; ++i) {
        const size_t n = 1 + i % 3;
        // Some waits time out at once, which races with a grant by another thread.
        const Instant deadline = i % 4 == 0 ? own.clock().now() : kNever;
        if (!permits.acquire(own, n, deadline).ok()) {
          ++refused;
          continue;
        }
        EXPECT_LE(held += n, 5u);
        own.scheduler().yield();
        held -= n;
        permits.release(n);
      }
    });
    EXPECT_GT(refused, 0u);
    EXPECT_EQ(permits.in_use(), 0u);
  });
}

TEST(HostReactors, AnAdoptedStreamHasTheBytesThatCameBefore) {
  on_three_reactors([](Runtime& first) {
    const auto listener = first.network().listen({"127.0.0.1", 0});
    ASSERT_TRUE(listener.ok());
    const auto client = first.network().connect((*listener)->local(), after(first.clock(), 10s));
    ASSERT_TRUE(client.ok());
    ASSERT_TRUE((*client)->write_all("ping").ok());
    auto accepted = (*listener)->accept();
    ASSERT_TRUE(accepted.ok());
    const Endpoint peer = (*accepted)->peer();
    (*accepted)->detach();
    Runtime& other = *first.other_reactors()[1];
    Fibers server(first);
    server.spawn([&] {
      run_on(first, other, "test", [&] {
        const auto stream = other.network().adopt(std::move(*accepted));
        ASSERT_TRUE(stream.ok());
        EXPECT_EQ((*stream)->peer(), peer);
        std::array<char, 4> bytes{};
        while ((*stream)->read_exact(bytes).ok())
          ASSERT_TRUE((*stream)->write_all({bytes.data(), bytes.size()}).ok());
      });
    });
    std::string echo(4, ' ');
    EXPECT_TRUE((*client)->read_exact(echo).ok());
    EXPECT_EQ(echo, "ping");
    EXPECT_TRUE((*client)->write_all("pong").ok());
    EXPECT_TRUE((*client)->read_exact(echo).ok());
    EXPECT_EQ(echo, "pong");
    (*client)->close();
    server.wait();
  });
}

TEST(HostReactors, FibersThatAreLeftEndOnTheirOwnThread) {
  std::thread::id ran_on;
  std::thread::id ended_on;
  on_three_reactors([&](Runtime& first) {
    Runtime& other = *first.other_reactors()[0];
    run_on(first, other, "test", [&] {
      other.spawn("left", [&] {
        ran_on = std::this_thread::get_id();
        const std::shared_ptr<void> at_end(nullptr,
                                           [&](void*) { ended_on = std::this_thread::get_id(); });
        other.sleep_for(1h).ignore();
      });
      other.scheduler().yield();
    });
  });
  EXPECT_NE(ran_on, std::thread::id());
  EXPECT_EQ(ended_on, ran_on);
}

TEST(HostReactors, UsableCoresFollowTheAffinity) {
  cpu_set_t before;
  ASSERT_EQ(::sched_getaffinity(0, sizeof before, &before), 0);
  EXPECT_LE(usable_cores(), static_cast<size_t>(CPU_COUNT(&before)));
  cpu_set_t one;
  CPU_ZERO(&one);
  CPU_SET(static_cast<size_t>(::sched_getcpu()), &one);
  ASSERT_EQ(::sched_setaffinity(0, sizeof one, &one), 0);
  EXPECT_EQ(usable_cores(), 1u);
  ASSERT_EQ(::sched_setaffinity(0, sizeof before, &before), 0);
}

}  // namespace
}  // namespace drumlin::host::test
