// The header traceparent, and the spans that fibers record.
#include <gtest/gtest.h>

#include "runtime/fan_out.h"
#include "tests/support/world.h"
#include "tracing/tracer.h"

namespace drumlin::tracing {
namespace {

TEST(TraceParentHeader, IsParsedAsTheSpecificationSays) {
  const std::string ids = "-0123456789abcdef00000000000000ff-00000000000000a1-";
  const TraceParent sampled{0x0123456789abcdef, 0xff, 0xa1, true};
  EXPECT_EQ(parse_traceparent("00" + ids + "01"), sampled);
  EXPECT_EQ(parse_traceparent("00" + ids + "03"), sampled) << "other flags are ignored";
  EXPECT_EQ(parse_traceparent("07" + ids + "01-later"), sampled);
  EXPECT_FALSE(parse_traceparent("00" + ids + "00").value().sampled);
  for (const std::string& wrong :
       {std::string(), "00" + ids + "0", "00" + ids + "01-more", "07" + ids + "01x",
        "ff" + ids + "01", "00" + ids + "0A", "+0" + ids + "01",
        "00-" + std::string(32, '0') + "-00000000000000a1-01",
        "00-" + std::string(32, 'a') + "-0000000000000000-01"}) {
    EXPECT_EQ(parse_traceparent(wrong), std::nullopt) << wrong;
  }
}

TEST(CollectorSetting, GetsTheUsualPathAndRefusesBrokenHeaders) {
  EXPECT_EQ(Collector::parse("http://host:4318", {})->url.path, "/v1/traces");
  EXPECT_EQ(Collector::parse("https://host/otlp/v1/traces", {"X-Key: a:b"})->headers.get("X-Key"),
            "a:b");
  for (const char* header : {"secret", ": secret", "A B: secret", "A: secret\r\nB: c"}) {
    const Status refused = Collector::parse("http://host", {header}).status();
    EXPECT_TRUE(refused.is(Code::kInvalidArgument));
    EXPECT_EQ(refused.message().find("secret"), std::string::npos);
  }
}

template <typename Body>
SpanLog::Content record(test::World& world, const Body& body) {
  SpanLog::Content out;
  world.run([&] {
    const auto log = std::make_shared<SpanLog>(world.clock().now());
    span_context(*world.scheduler().current()) = {log};
    body();
    out = log->close(world.clock().now());
    const ScopedSpan late(world, "late");
    EXPECT_FALSE(late.recorded());
  });
  return out;
}

TEST(Spans, NestAcrossTheFibersOfARequest) {
  test::World world;
  const SpanLog::Content content = record(world, [&] {
    const ScopedSpan outer(world, "outer");
    fan_out(world, "part", 2, 2, [&](size_t i) {
      const ScopedSpan inner(world, "inner");
      (void)world.sleep_for(i == 0 ? 1s : 2s);
    });
  });
  ASSERT_EQ(content.spans.size(), 4U);
  EXPECT_EQ(content.spans[1].end - content.spans[1].begin, 2s);
  for (const size_t i : {2U, 3U}) {
    EXPECT_EQ(content.spans[i].parent, 1U);
    EXPECT_EQ(content.spans[i].end - content.spans[i].begin, i == 2 ? 1s : 2s);
  }
  world.run([&] { EXPECT_FALSE(is_recorded(world)) << "a reused fiber forgets its request"; });
}

TEST(Spans, BeyondTheLimitAreCounted) {
  test::World world;
  const SpanLog::Content content = record(world, [&] {
    for (size_t i = 0; i < SpanLog::kMaxSpans + 9; ++i)
      const ScopedSpan span(world, "chunk");
  });
  EXPECT_EQ(content.spans.size(), SpanLog::kMaxSpans);
  EXPECT_EQ(content.dropped, 10U);
}

}  // namespace
}  // namespace drumlin::tracing
