// rpc::MovingFrames: connections that change between real threads while they are in use.
#include "rpc/moving_frames.h"

#include <gtest/gtest.h>

#include <memory>
#include <string>

#include "tests/host/fixture.h"
#include "tls/stream.h"

namespace drumlin::host::test {
namespace {

constexpr uint64_t kFrames = 3000;

// Some frames are larger than the queue between the reactors, so that a writer waits there.
std::string payload_of(uint64_t number) {
  std::string payload(number % 97 == 0 ? 300'000 : number % 200, static_cast<char>(number));
  return payload;
}

// A connection whose ends each change their reactor after a few frames.
struct Ends {
  Ends(Runtime& first, bool encrypted) {
    const auto listener = first.network().listen({"127.0.0.1", 0}).value();
    auto client = first.network().connect(listener->local(), after(first.clock(), 10s)).value();
    auto server = listener->accept().value();
    if (encrypted) {
      const auto context = tls::Context::shared_key(first);
      client = tls::shared_key_stream(first, context, key, false, std::move(client));
      server = tls::shared_key_stream(first, context, key, true, std::move(server));
    }
    dialer = moving(first, 0, std::move(client), 5);
    acceptor = moving(first, 1, std::move(server), 13);
  }
  std::unique_ptr<rpc::Frames> moving(Runtime& first, size_t other, std::unique_ptr<Stream> stream,
                                      size_t period) const {
    return std::make_unique<rpc::MovingFrames>(
        first, *first.other_reactors()[other],
        std::make_unique<rpc::FrameStream>(std::move(stream), key, key, 4),
        [period, reads = size_t{0}]() mutable { return ++reads / period % 2 == 1; });
  }

  const std::string key = std::string(32, 'k');
  std::unique_ptr<rpc::Frames> dialer;
  std::unique_ptr<rpc::Frames> acceptor;
};

Status send(Runtime& first, rpc::Frames& to, uint64_t number) {
  rpc::Frame frame{rpc::FrameType::kMessage, 1, Code::kOk, number, payload_of(number)};
  return to.write({&frame, 1}, after(first.clock(), 60s));
}

void expect_frame(rpc::Frames& from, uint64_t number) {
  const auto frame = from.read();
  ASSERT_TRUE(frame.ok()) << frame.status().to_string();
  ASSERT_EQ(frame->call, number);
  ASSERT_TRUE(frame->payload.view() == payload_of(number));
}

class MovingConnection : public testing::TestWithParam<bool> {
 protected:
  static void run(const std::function<void(Runtime&)>& body) {
    Host::Options options;
    options.reactors = 3;
    Host::create(options).value()->run([&](Runtime& first, Cancellation& /*stop*/) {
      body(first);
      return 0;
    });
  }
};

TEST_P(MovingConnection, KeepsAllFramesInOrder) {
  run([](Runtime& first) {
    const Ends ends(first, GetParam());
    Semaphore window(first.scheduler(), first.clock(), 4);
    Fibers fibers(first);
    fibers.spawn([&] {
      for (uint64_t number = 0; number < kFrames; ++number) {
        ASSERT_TRUE(window.acquire(1, after(first.clock(), 60s)).ok());
        ASSERT_TRUE(send(first, *ends.dialer, number).ok());
      }
    });
    fibers.spawn([&] {
      for (uint64_t number = 0; number < kFrames && !HasFailure(); ++number) {
        expect_frame(*ends.acceptor, number);
        EXPECT_TRUE(send(first, *ends.acceptor, number).ok());
      }
    });
    for (uint64_t number = 0; number < kFrames && !HasFailure(); ++number) {
      expect_frame(*ends.dialer, number);
      window.release(1);
    }
    ends.dialer->close();
    ends.acceptor->close();
    fibers.wait();
  });
}

TEST_P(MovingConnection, ACloseEndsTheReadsOfBothSidesWhereverTheConnectionIs) {
  run([](Runtime& first) {
    for (uint64_t frames = 1; frames < 40; ++frames) {
      const Ends ends(first, GetParam());
      Fibers fibers(first);
      fibers.spawn([&] {
        for (auto frame = ends.acceptor->read(); frame.ok(); frame = ends.acceptor->read())
          send(first, *ends.acceptor, frame->call).ignore();
      });
      for (uint64_t number = 1; number <= frames; ++number) {
        EXPECT_TRUE(send(first, *ends.dialer, number).ok());
        expect_frame(*ends.dialer, number);
      }
      fibers.spawn([&] { EXPECT_FALSE(ends.dialer->read().ok()); });
      first.scheduler().yield();
      (frames % 2 == 0 ? ends.dialer : ends.acceptor)->close();
      fibers.wait();
      ends.dialer->close();
      EXPECT_FALSE(send(first, *ends.dialer, 0).ok());
    }
  });
}

INSTANTIATE_TEST_SUITE_P(WithAndWithoutTls, MovingConnection, testing::Bool());

}  // namespace
}  // namespace drumlin::host::test
