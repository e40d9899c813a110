#include "sim/sites/remotes/servers.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include "sim/runtime/process.h"
#include "sim/workload/drills/read_request.h"

namespace drumlin::sim {
namespace {

constexpr Duration kSlowestAnswer = 2s;
// With the short simulated day, nodes take a signature to have expired after 15 s.
constexpr Duration kLatestRequest = 12s;
constexpr Duration kDroppedAfter = 5s;  // without a request

}  // namespace

RemoteServers::RemoteServers(World& world)
    : world_(world),
      runtime_(world.client_runtime("remotes")),
      host_(dynamic_cast<Process&>(runtime_).host().ip),
      rng_(world.stream("remotes")) {
  distant.habits = s3.habits = S3Habits::draw(world.stream("s3 habits"));
  if (s3.habits.of_tier == S3Versions::kIgnoredIds) distant.habits.of_copies = s3.habits.of_tier;
  listen(kS3Port, std::bind_front(&RemoteServers::serve_s3, this));
  listen(kKafkaPort, [this](Stream& stream) { return serve_kafka(stream, 0); });
  listen(kKafkaPort + 1, [this](Stream& stream) { return serve_kafka(stream, 1); });
  listen(kNatsPort, [this](Stream& stream) { return serve_nats(stream, 0); });
  listen(kNatsPort + 1, [this](Stream& stream) { return serve_nats(stream, 1); });
}

void RemoteServers::listen(uint16_t port, const std::function<Status(Stream&)>& serve) {
  const std::shared_ptr<Listener> listener = runtime_.network().listen({host_, port}).value();
  runtime_.spawn("remote server", [this, listener, serve] {
    for (auto accepted = listener->accept(); accepted.ok(); accepted = listener->accept()) {
      runtime_.spawn("remote connection",
                     [serve, stream = std::shared_ptr<Stream>(std::move(*accepted))] {
                       serve(*stream).ignore();
                     });
    }
  });
}

void RemoteServers::strike(Fault fault, Duration length) {
  until_.at(static_cast<size_t>(fault)) = world_.now() + length;
  if (fault != Fault::kRefuses) return;
  for (uint32_t& leader : kafka_leaders_)
    leader = static_cast<uint32_t>(rng_.below(2));
}

Status RemoteServers::before_request() {
  if (has(Fault::kDown)) return Status(Code::kClosed);
  if (has(Fault::kSlow)) return runtime_.sleep_for(rng_.duration_between(1s, kSlowestAnswer));
  if (strikes(Fault::kLossy, 6))
    return runtime_.sleep_for(rng_.duration_between(1ms, kSlowestAnswer));
  if (!has(Fault::kHang)) return {};
  while (has(Fault::kHang))
    DRUMLIN_TRY(runtime_.sleep_for(200ms));
  return Status(Code::kClosed);
}

MockS3::Reply RemoteServers::apply_s3(const MockS3::Request& request) {
  const uint64_t versions = s3.versions_made();
  MockS3::Reply reply = s3.apply(request);
  const auto copies = s3.copies.find(request.key);
  if (copies != s3.copies.end() && copies->second.back().id == fmt::format("v{}", versions + 1))
    copies->second.back().written = world_.now();
  if (request.method != "GET" && request.method != "HEAD") {
    on_change(fmt::format("the bucket {} answers {} {} {} of {} bytes with {} {:?}", request.bucket,
                          request.method, request.key, request.query, request.body.size(),
                          reply.status, reply.headers));
  }
  return reply;
}

MockS3::Reply RemoteServers::answer_s3(MockS3::Request request) {
  const bool writes = request.method == "PUT" || request.method == "DELETE";
  if (strikes(Fault::kLossy, 6)) return MockS3::Reply::error(503, "SlowDown");
  if (s3.habits.throttles && rng_.chance(1, 10)) {
    MockS3::Reply out = MockS3::Reply::error(503, "SlowDown");
    if (rng_.chance(1, 10)) out.headers = "Retry-After: 1\r\n";
    return out;
  }
  if (s3.habits.has_region &&
      request.headers.get("Authorization").find("/north/") == std::string::npos) {
    MockS3::Reply out = MockS3::Reply::error(400, "AuthorizationHeaderMalformed");
    out.headers = "x-amz-bucket-region: north\r\n";
    return out;
  }
  if (writes && has(Fault::kRefuses) && !request.key.empty() && request.key.back() % 2 == 0)
    return MockS3::Reply::error(403, "AccessDenied");
  if (request.bucket == kDistantBucket) {
    runtime_.sleep_for(rng_.duration_between(20ms, 200ms)).ignore();
    request.bucket = kCopiesBucket;
    return distant.apply(request);
  }
  if (request.bucket == kTierBucket && !request.body.empty() && request.method == "PUT" &&
      strikes(Fault::kGarbles, 2)) {
    ++request.body.front();
  }
  // As behind a proxy that gives up, but has passed the request on.
  if (writes && request.bucket != kTierBucket && strikes(Fault::kLossy, 12)) {
    runtime_.spawn("late request",
                   [this, request, delay = rng_.duration_between(1ms, kLatestRequest)] {
                     if (runtime_.sleep_for(delay).ok()) apply_s3(request);
                   });
    return {504, "upstream timed out"};
  }
  const MockS3::Reply reply = apply_s3(request);
  return strikes(Fault::kLossy, 10) ? MockS3::Reply::error(500, "InternalError") : reply;
}

Status RemoteServers::send_answer(Stream& stream, const std::string& head, std::string_view body) {
  if (body.size() < 100 || (!s3.habits.trickles && !has(Fault::kLossy)))
    return stream.write_all(head + std::string(body));
  DRUMLIN_TRY(stream.write_all(head));
  while (!body.empty()) {
    if (strikes(Fault::kLossy, 6)) return Status(Code::kClosed);
    const size_t size = std::min<size_t>(body.size(), 100 + rng_.below(body.size()));
    DRUMLIN_TRY(stream.write_all(body.substr(0, size)));
    body.remove_prefix(size);
    if (!body.empty()) DRUMLIN_TRY(runtime_.sleep_for(rng_.duration_between(1ms, 50ms)));
  }
  return {};
}

Status RemoteServers::serve_s3(Stream& stream) {
  for (http::MessageReader reader(stream, 8U << 10U);;) {
    http::RequestHead head;
    const Instant idle_since = world_.now();
    DRUMLIN_ASSIGN(std::string body, read_request(reader, head));
    if (s3.habits.drops_idle && world_.now() - idle_since > kDroppedAfter)
      return read_request(reader, head).status();  // until the client gives up
    auto request = MockS3::Request::of(head, std::move(body));
    const bool deletes_in_tier = request.method == "DELETE" && request.bucket == kTierBucket &&
                                 !request.query.contains("uploadId");
    if (deletes_in_tier) on_tier_delete(stream.peer(), request.key);
    const Instant arrived = world_.now();
    DRUMLIN_TRY(before_request());
    if (deletes_in_tier && world_.now() > arrived) late_tier_deletes.insert(request.key);
    const MockS3::Reply reply = answer_s3(std::move(request));
    if (strikes(Fault::kLossy, 6)) return {};
    const std::string length =
        reply.status == 204 ? "" : fmt::format("Content-Length: {}\r\n", reply.body.size());
    DRUMLIN_TRY(send_answer(
        stream, fmt::format("HTTP/1.1 {} \r\n{}{}\r\n", reply.status, length, reply.headers),
        head.method == "HEAD" ? "" : reply.body));
  }
}

}  // namespace drumlin::sim
