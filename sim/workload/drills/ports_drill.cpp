// A node gets drawn limits for its ports, and a client goes to each limit and just beyond it. See
// the section "limits" of docs/SETTINGS.md.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <deque>

#include "auth/basic.h"
#include "sim/workload/drills/drill_operator.h"
#include "sim/workload/drills/raw_connection.h"

namespace drumlin::sim {
namespace {

class PortsDrill {
 public:
  explicit PortsDrill(DrillOperator& client)
      : client_(client),
        node_(client.rng.pick(client.nodes)),
        limits_(client.cluster.edit_config(node_).limits) {}

  void run() {
    client_.await([&] { return client_.api(node_, "PUT", "/v1/kv/ports").ok(); }, "no namespace");
    const node::Limits usual = limits_;
    draw_limits();
    client_.restart(node_);
    check_connections();
    check_strangers();
    const Endpoint port = client_.rng.chance(1, 2) ? s3() : api();
    check_idle(port);
    check_slow_head(port);
    check_large_heads(port);
    check_unwanted_bodies(port);
    check_linger(port);
    check_stalled_body();
    check_slow_bodies();
    limits_ = usual;
    check_stop();
    client_.start(node_);
  }

 private:
  static constexpr Duration kLate = 250ms;  // for the network, and a busy node
  static constexpr Duration kAnswer = 8s;
  static constexpr Duration kStep = 20ms;
  static constexpr std::string_view kRequestLine = "GET /nothing HTTP/1.1\r\n";

  Endpoint s3() const { return client_.cluster.s3(node_); }
  Endpoint api() const { return client_.cluster.api(node_); }

  // The timeouts all differ, so that none can stand in for another.
  void draw_limits() {
    std::array<Duration, 6> timeouts = {800ms, 1100ms, 1400ms, 1700ms, 2000ms, 2300ms};
    Rng& rng = client_.rng;
    rng.shuffle(timeouts);
    limits_.idle_timeout = timeouts[0];
    limits_.head_timeout = timeouts[1];
    limits_.stall_timeout = timeouts[2];
    limits_.linger_timeout = timeouts[3];
    limits_.peer_hello_timeout = timeouts[4];
    limits_.stop_timeout = stop_timeout_ = timeouts[5];
    limits_.max_connections = rng.between(1, 5);
    limits_.refused_connections = rng.between(1, 3);
    limits_.peer_handshakes = rng.between(2, 5);
    limits_.head_bytes = rng.between(4096, 9000);
    limits_.max_headers = rng.between(16, 40);
    limits_.drain_bytes = rng.between(1, 20'000);
    limits_.linger_bytes = rng.between(20'000, 60'000);
    limits_.min_bytes_per_s = min_bytes_per_s_ = rng.between(4, 40) * 100;
  }

  void require_age(Duration age, Duration promised, std::string_view setting) {
    client_.require(age >= promised && age <= promised + kLate,
                    fmt::format("limits.{} is {}, but took effect after {} ms", setting,
                                to_ms(promised), to_ms(age)));
  }

  void require_status(RawConnection& connection, int status, std::string_view subject) {
    const int got = connection.read_response(kAnswer);
    client_.require(got == status, fmt::format("{} gets {} instead of {}", subject, got, status));
  }

  // Pauses between them, because several reactors may accept connections in any order.
  void open(std::deque<RawConnection>& connections, const Endpoint& port, size_t count) {
    for (size_t i = 0; i < count; ++i) {
      connections.emplace_back(client_.runtime, port);
      client_.pause(kStep);
    }
  }

  void check_connections() {
    std::deque<RawConnection> all;
    open(all, s3(), limits_.max_connections + limits_.refused_connections + 1);
    for (size_t i = 0; i < limits_.max_connections; ++i) {
      client_.require(!all[i].ends_within(1ms),
                      "a connection within limits.max_connections is closed");
    }
    for (size_t i = limits_.max_connections; i + 1 < all.size(); ++i)
      require_status(all[i], 503, "a connection beyond limits.max_connections");
    require_status(all.back(), 0, "a connection beyond limits.refused_connections");
    client_.require(all.back().age() < kLate, "a refused connection stays open");
    all.clear();
    client_.pause(kLate);
  }

  void check_strangers() {
    const node::Config& config = client_.cluster.config(node_);
    client_.pause(2s);  // until the other nodes have connected, whose handshakes would count too
    std::deque<RawConnection> all;
    open(all, {config.listen, config.peer_port}, limits_.peer_handshakes + 1);
    client_.require(all.front().ends_within(kLate),
                    "the oldest connection beyond limits.peer_handshakes stays open");
    all.back().ends_within(kAnswer);
    require_age(all.back().age(), limits_.peer_hello_timeout, "peer_hello_timeout_ms");
  }

  void check_idle(const Endpoint& port) {
    RawConnection connection(client_.runtime, port);
    connection.ends_within(kAnswer);
    require_age(connection.age(), limits_.idle_timeout, "idle_timeout_ms");
  }

  void check_slow_head(const Endpoint& port) {
    RawConnection connection(client_.runtime, port);
    connection.send(kRequestLine);
    // Further bytes must not extend the time.
    client_.pause(limits_.head_timeout / 2);
    connection.send("Host: drill\r\n");
    require_status(connection, 408, "a head that never ends");
    require_age(connection.age(), limits_.head_timeout, "head_timeout_ms");
  }

  static std::string head_of(size_t headers, size_t least_bytes) {
    std::string head = std::string(kRequestLine) + "Host: drill\r\n";
    for (size_t i = 2; i < headers; ++i)
      head += fmt::format("X-{}: 1\r\n", i);
    head += "X-Padding: p";
    head.resize(std::max(head.size() + 4, least_bytes) - 4, 'p');
    return head + "\r\n\r\n";
  }

  int status_of(const Endpoint& port, const std::string& request) {
    client_.pause(kStep);  // until the previous connection no longer counts
    RawConnection connection(client_.runtime, port);
    connection.send(request);
    return connection.read_response(kAnswer);
  }

  void check_large_heads(const Endpoint& port) {
    const int largest = status_of(port, head_of(limits_.max_headers, limits_.head_bytes));
    client_.require(largest != 0 && largest != 431, "a head at both limits is refused");
    client_.require(status_of(port, head_of(limits_.max_headers + 1, 0)) == 431,
                    "a head beyond limits.max_headers does not get 431");
    client_.require(status_of(port, head_of(2, limits_.head_bytes + 1)) == 431,
                    "a head beyond limits.head_bytes does not get 431");
  }

  // Whether the connection serves another request after one without credentials.
  bool survives_body(const Endpoint& port, size_t bytes) {
    client_.pause(kStep);
    RawConnection connection(client_.runtime, port);
    connection.send(fmt::format(
        "PUT /v1/kv/ports/key HTTP/1.1\r\nHost: drill\r\nContent-Length: {}\r\n\r\n", bytes));
    client_.require(connection.read_response(kAnswer) >= 400, "a stranger's write is not refused");
    connection.send(std::string(bytes, 'b') + head_of(2, 0));
    return connection.read_response(kAnswer) != 0;
  }

  void check_unwanted_bodies(const Endpoint& port) {
    // A buggify point closes connections between requests, as any server may.
    client_.require(survives_body(port, limits_.drain_bytes) || client_.plan.buggify != 0,
                    "a refused body within limits.drain_bytes ends its connection");
    client_.require(!survives_body(port, limits_.drain_bytes + 1),
                    "a refused body beyond limits.drain_bytes is read");
  }

  // After a malformed request, sends so many bytes in each step until the server takes no more.
  Duration time_until_reset(const Endpoint& port, size_t bytes) {
    client_.pause(kStep);
    RawConnection connection(client_.runtime, port);
    connection.send("no request\r\n\r\n");
    require_status(connection, 400, "a malformed request");
    while (connection.age() < kAnswer && connection.send(std::string(bytes, 'b')))
      client_.pause(kStep);
    return connection.age();
  }

  void check_linger(const Endpoint& port) {
    require_age(time_until_reset(port, 1), limits_.linger_timeout, "linger_timeout_ms");
    constexpr int kSteps = 10;
    const Duration age = time_until_reset(port, limits_.linger_bytes / kSteps);
    client_.require(age >= (kSteps - 1) * kStep && age <= kSteps * kStep + kLate,
                    fmt::format("limits.linger_bytes were sent after {} ms, but the connection "
                                "ended after {}",
                                to_ms(kSteps * kStep), to_ms(age)));
  }

  // The node asks for the body once it has checked the caller. Returns the connection's age then.
  Duration begin_write(RawConnection& connection, size_t bytes) {
    connection.send(
        fmt::format("PUT /v1/kv/ports/key HTTP/1.1\r\nHost: drill\r\nAuthorization: {}\r\n"
                    "Expect: 100-continue\r\nContent-Length: {}\r\n\r\n",
                    auth::make_basic(client_.keys), bytes));
    require_status(connection, 100, "a write of root");
    return connection.age();
  }

  void await_service() { client_.expect_api(204, node_, "PUT", "/v1/kv/ports/key", "value"); }

  void check_stalled_body() {
    await_service();
    RawConnection connection(client_.runtime, api());
    const Duration asked = begin_write(connection, 100);
    const int status = connection.read_response(kAnswer);
    client_.require(status != 204, "a write without its body is acknowledged");
    // The node's count began a moment before its request for the body arrived.
    require_age(connection.age() - asked + kStep, limits_.stall_timeout, "stall_timeout_ms");
  }

  // Sends a body at this percentage of the least rate, for three times the stall timeout.
  bool accepts_rate(size_t percent) {
    constexpr Duration kEvery = 100ms;
    const auto steps = static_cast<size_t>(3 * limits_.stall_timeout / kEvery);
    const std::string piece(min_bytes_per_s_ * percent / 1000, 'b');
    RawConnection connection(client_.runtime, api());
    begin_write(connection, steps * piece.size());
    for (size_t i = 0; i < steps && connection.send(piece); ++i)
      client_.pause(kEvery);
    const int status = connection.read_response(kAnswer);
    return status == 204 || status >= 500;  // the shard may be changing its leader
  }

  void check_slow_bodies() {
    if (client_.rng.chance(1, 2)) {
      client_.require(accepts_rate(100), "a body at limits.min_bytes_per_s is aborted");
    } else {
      client_.require(!accepts_rate(50), "a body at half of limits.min_bytes_per_s is read");
    }
  }

  // A request that keeps to all other limits holds up the stop for just the promised time.
  void check_stop() {
    await_service();
    RawConnection connection(client_.runtime, api());
    begin_write(connection, 100'000);
    client_.cluster.hold_down(node_, true);
    const Instant told = client_.world.now();
    client_.cluster.stop(node_);
    while (!connection.ends_within(100ms) && connection.age() < kAnswer)
      connection.send(std::string(min_bytes_per_s_ / 8, 'b'));
    const Duration took = client_.world.now() - told;
    // Before that time the node hands over its leaders, and afterwards it sends its last answers.
    client_.require(took >= stop_timeout_ && took <= stop_timeout_ + 2500ms,
                    fmt::format("limits.stop_timeout_ms is {}, but a request was cut off after {}",
                                to_ms(stop_timeout_), to_ms(took)));
    client_.stop(node_);
  }

  DrillOperator& client_;
  const uint32_t node_;
  node::Limits& limits_;  // for the node's next start
  // Those in force until the stop.
  Duration stop_timeout_{};
  uint64_t min_bytes_per_s_ = 0;
};

}  // namespace

void ports_drill(DrillOperator& client) {
  PortsDrill(client).run();
}

}  // namespace drumlin::sim
