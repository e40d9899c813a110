// The export of traces to a scripted collector, in memory and in virtual time.
#include <fmt/format.h>
#include <gtest/gtest.h>

#include <deque>

#include "tests/support/world.h"
#include "tracing/tracer.h"

namespace drumlin::tracing {
namespace {

class Export : public ::testing::Test {
 protected:
  struct Answer {
    std::string head = "200 ";
    std::string body = {};
    Duration delay{};
  };

  // Sends one trace to a collector that gives these answers, and then 200. Returns the times of
  // its requests.
  std::vector<Instant> run(std::deque<Answer> answers, Duration until_stop = 5min) {
    answers_ = std::move(answers);
    const std::shared_ptr<Listener> listener = world_.listen({"127.0.0.1", 4318}).value();
    world_.spawn("collector", [this, listener] {
      for (auto next = listener->accept(); next.ok(); next = listener->accept()) {
        world_.spawn("connection", [this, stream = std::shared_ptr<Stream>(std::move(*next))] {
          serve(*stream).ignore();
        });
      }
    });
    Tracer tracer(world_, world_.observer(),
                  {Collector::parse("http://127.0.0.1:4318", {}).value(), 0, 1h}, {});
    Trace trace;
    trace.parent = {1, 1, 0, true};
    trace.content = SpanLog(Instant()).close(Instant());
    tracer.add(std::make_shared<const Trace>(std::move(trace)));
    Cancellation stop;
    world_.spawn("stop", [&] {
      world_.sleep_for(until_stop).ignore();
      stop.cancel();
    });
    world_.run([&] {
      tracer.run(stop);
      ended_ = world_.clock().now();
    });
    return requests_;
  }

  Status serve(Stream& stream) {
    for (std::string input(1U << 16U, '\0');;) {
      DRUMLIN_ASSIGN(const size_t got, stream.read_some(input));
      if (got == 0) return {};
      requests_.push_back(world_.clock().now());
      const Answer answer = answers_.empty() ? Answer() : answers_.front();
      if (!answers_.empty()) answers_.pop_front();
      DRUMLIN_TRY(world_.sleep_for(answer.delay));
      DRUMLIN_TRY(stream.write_all(fmt::format("HTTP/1.1 {}\r\nContent-Length: {}\r\n\r\n{}",
                                               answer.head, answer.body.size(), answer.body)));
    }
  }

  double counted(const char* name) {
    return world_.observer().metrics.counter(fmt::format("drumlin_{}_total", name), "").Value();
  }

  std::deque<Answer> answers_;
  std::vector<Instant> requests_;
  Instant ended_{};
  test::World world_;
};

TEST_F(Export, WaitsAsRetryAfterSays) {
  const std::vector<Instant> requests = run({{"429 \r\nRetry-After: 90"}});
  ASSERT_EQ(requests.size(), 2U);
  EXPECT_EQ(requests[1] - requests[0], 90s);
  EXPECT_EQ(counted("traces_sent"), 1);
}

TEST_F(Export, CountsRejectedSpansAndDoesNotRepeatThem) {
  EXPECT_EQ(run({{.body = R"({"partialSuccess":{"rejectedSpans":"3"}})"}}).size(), 1U);
  EXPECT_EQ(counted("trace_spans_rejected"), 3);
}

TEST_F(Export, WaitsForASlowAnswer) {
  EXPECT_EQ(run({{.delay = 9s}}).size(), 1U);
  EXPECT_EQ(counted("traces_sent"), 1);
}

TEST_F(Export, RepeatsAnUnansweredBatchOnce) {
  EXPECT_EQ(run({{.delay = 1min}, {.delay = 1min}}).size(), 2U);
  EXPECT_EQ(counted("traces_dropped"), 1);
}

TEST_F(Export, DelaysAStopByThreeSecondsAtMost) {
  run({{.delay = 1min}}, 2s);
  EXPECT_EQ(ended_, Instant(5s));
}

TEST(CollectorAnswers, HaveANumberInEitherFormAndAMessage) {
  const auto said = [](std::string_view body) {
    const CollectorAnswer answer = parse_collector_answer(body);
    return fmt::format("{} {}", answer.rejected_spans, answer.message);
  };
  EXPECT_EQ(said(R"({"partialSuccess":{"rejectedSpans":2,"errorMessage":"old"}})"), "2 old");
  EXPECT_EQ(said(R"({"partialSuccess":{"rejectedSpans":"2"}})"), "2 ");
  EXPECT_EQ(said(R"({"code":3,"message":"bad"})"), "0 bad");
  for (const char* body : {"", "{}", "[]", "<html>", R"({"partialSuccess":{"rejectedSpans":-1}})"})
    EXPECT_EQ(said(body), "0 ") << body;
}

}  // namespace
}  // namespace drumlin::tracing
