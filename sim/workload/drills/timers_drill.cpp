// All nodes get drawn values for the settings that promise a delay or an interval, and the operator
// measures each. See docs/SETTINGS.md.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "node/parts.h"
#include "sim/runtime/process.h"
#include "sim/workload/drills/drill_operator.h"
#include "sim/workload/drills/mock_services.h"

namespace drumlin::sim {
namespace {

class TimersDrill {
 public:
  explicit TimersDrill(DrillOperator& client)
      : client_(client),
        node_(client.rng.pick(client.nodes)),
        audit_(client.rng.duration_between(300ms, 900ms)),
        scrub_(client.rng.duration_between(1s, 2s)),
        kept_(client.rng.duration_between(2s, 4s)),
        retry_(std::chrono::milliseconds(client.rng.between(10, 30))),
        services_(MockServices::start(client.runtime, kPort, client.rng.stream("services"))) {}

  void run() {
    client_.await([&] { return client_.api(node_, "PUT", "/v1/kv/timers?partitions=1").ok(); },
                  "no namespace");
    for (const uint32_t node : client_.nodes)
      client_.stop(node);
    check_request_timeout();
    check_other_region();
    for (const uint32_t node : client_.nodes) {
      configure(client_.cluster.edit_config(node));
      client_.start(node);
    }
    check_scrubs();
    check_replica_checks();
    // These two go by the cluster's time.
    if (client_.plan.has(FaultKind::kClock)) return;
    check_kept_changes();
    check_last_changes();
    check_webhook_retries();
  }

 private:
  static constexpr uint16_t kPort = 8200;
  static constexpr Duration kLate = 250ms;  // for the network, and a busy node

  void configure(node::Config& config) const {
    config.timers.audit = audit_;
    config.timers.scrub = scrub_;
    config.limits.scrub_bytes_per_s = 0;
    config.changes_kept = kept_;
    config.webhook_retry = retry_;
    config.webhooks.push_back(fmt::format("timers http://{}:{}/events",
                                          static_cast<Process&>(client_.runtime).host().ip, kPort));
  }

  Instant now() const { return client_.world.now(); }
  void write() { client_.expect_api(204, node_, "PUT", "/v1/kv/timers/key", "value"); }

  // The node runs alone, so it has no majority unless it is the only voter.
  void check_request_timeout() {
    Duration& timeout = client_.cluster.edit_config(node_).limits.request_timeout;
    const Duration usual = std::exchange(timeout, client_.rng.duration_between(1s, 2s));
    client_.start(node_);
    const Instant asked = now();
    const int status = client_.api(node_, "GET", "/v1/kv/timers/key").status;
    client_.require(status != 0 && now() - asked <= timeout + kLate,
                    fmt::format("limits.request_timeout_ms is {}, but a request took {}",
                                to_ms(timeout), to_ms(now() - asked)));
    client_.stop(node_);
    timeout = usual;
  }

  // While all others are stopped, neither of two nodes is outnumbered.
  void check_other_region() {
    const uint32_t other =
        node_ == client_.nodes.front() ? client_.nodes.back() : client_.nodes.front();
    // A node that has joined keeps its region in its data directory.
    if (other == node_ || client_.cluster.config(other).joins) return;
    const std::string usual = std::exchange(client_.cluster.edit_config(other).region, "another");
    client_.start(node_);
    client_.start(other);
    client_.await([&] { return !client_.condition(node_, "settings_differ").empty(); },
                  "two nodes with different regions report no condition");
    client_.stop(other);
    client_.stop(node_);
    client_.cluster.edit_config(other).region = usual;
  }

  void check_scrubs() {
    constexpr Duration kStep = 10ms;
    const replica::Scrub& scrub = client_.cluster.node(node_)->parts().replicas->scrub();
    const uint64_t before = scrub.last().number;
    const Instant limit = now() + 30s;
    while (scrub.last().number == before && now() < limit)
      client_.pause(kStep);
    const Instant ended = now();
    const uint64_t number = scrub.last().number;
    while (scrub.report().number == number && now() < limit)
      client_.pause(kStep);
    const Duration pause = now() - ended;
    client_.require(number != before && pause >= scrub_ - kStep && pause <= scrub_ + kLate,
                    fmt::format("timers.scrub_ms is {}, but the next scrub began after {}",
                                to_ms(scrub_), to_ms(pause)));
  }

  uint64_t agreed_checks() const {
    const auto& probes = client_.world.chaos().probes();
    const auto found = probes.find("replica.audit_agreed");
    return found == probes.end() ? 0 : found->second;
  }

  // It rises with each election, after which a leader's timers start again.
  uint64_t sum_of_terms() const {
    uint64_t sum = 0;
    for (const uint32_t node : client_.nodes) {
      for (const auto& [id, group] : client_.cluster.node(node)->parts().replicas->groups())
        sum += group->core().term().value();
    }
    return sum;
  }

  // One shard gets writes all the time, and any other may.
  void check_replica_checks() {
    constexpr uint64_t kIntervals = 5;
    for (uint32_t shard = 0; shard < client_.plan.shards; ++shard) {
      if (client_.cluster.replicas_of(shard).size() < 2) return;
    }
    write();
    const uint64_t terms = sum_of_terms();
    const uint64_t before = agreed_checks();
    const Instant began = now();
    while (now() < began + kIntervals * audit_) {
      write();
      client_.pause(audit_ / 6);
    }
    const uint64_t checks = agreed_checks() - before;
    const uint64_t max_checks =
        client_.plan.shards * static_cast<uint64_t>((now() - began) / audit_ + 2);
    client_.require(terms != sum_of_terms() || (checks >= kIntervals - 2 && checks <= max_checks),
                    fmt::format("timers.audit_ms is {}, but {} ms had {} checks of replicas",
                                to_ms(audit_), to_ms(now() - began), checks));
  }

  boost::json::object changes_after(const std::string& cursor) {
    const std::string query = cursor.empty() ? "" : "&after=" + cursor;
    return client_.json(node_, "GET", "/v1/changes?namespace=timers&format=json" + query)
        .as_object();
  }

  void check_kept_changes() {
    const std::string cursor(changes_after("").at("next").as_string());
    const Instant written = now();
    bool missed = false;
    while (!missed && now() < written + kept_ + 20s) {
      write();
      client_.pause(200ms);
      const boost::json::object page = changes_after(cursor);
      missed = page.contains("missed") && page.at("missed") == true;
    }
    client_.require(missed && now() - written >= kept_,
                    fmt::format("changes.keep_ms is {}, but after {} a change is {}", to_ms(kept_),
                                to_ms(now() - written), missed ? "gone" : "still kept"));
  }

  // The node has followed the namespace for longer than its first record of it lasts.
  void check_last_changes() {
    const uint64_t terms = sum_of_terms();
    const Instant began = now();
    const std::string target = "/v1/changes?namespace=timers&wait=1&after=" +
                               std::string(changes_after("").at("next").as_string());
    const auto shows_delete = [&] {
      const S3Answer& answer = client_.api(node_, "GET", target);
      return answer.ok() && has_text(answer.body, "deleted");
    };
    if (!client_.api(node_, "DELETE", "/v1/kv/timers/key").ok() || !shows_delete() ||
        !client_.api(node_, "DELETE", "/v1/kv/timers").ok()) {
      return;
    }
    const bool is_lost = !shows_delete() && client_.last.status == 404;
    client_.require(!is_lost || terms != sum_of_terms() || now() - began >= kept_ / 2,
                    "a reader does not get the last change of a deleted namespace");
  }

  void check_webhook_retries() {
    constexpr size_t kAttempts = 9;
    constexpr size_t kDoublings = 6;
    client_.await([&] { return client_.s3(node_, "PUT", "/timers").ok() || owns_bucket(); },
                  "no bucket");
    client_.expect_s3(200, node_, "PUT", "/timers?notification",
                      "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::timers"
                      "</Queue><Event>s3:ObjectCreated:*</Event></QueueConfiguration>"
                      "</NotificationConfiguration>");
    services_->mode = MockServices::Mode::kSealed;
    const uint64_t terms = sum_of_terms();
    client_.expect_s3(200, node_, "PUT", "/timers/key", "value");
    const std::vector<Instant>& attempts = services_->events;
    client_.await([&] { return attempts.size() >= kAttempts; }, "a webhook is not retried", 60s);
    for (size_t i = 1; i < kAttempts && terms == sum_of_terms(); ++i) {
      const Duration promised = retry_ * (1U << std::min(i - 1, kDoublings));
      const Duration pause = attempts[i] - attempts[i - 1];
      client_.require(pause >= promised && pause <= promised + 2 * kLate,
                      fmt::format("notifications.retry_ms is {}, but retry {} came after {}",
                                  to_ms(retry_), i, to_ms(pause)));
    }
    services_->mode = MockServices::Mode::kSound;
    const size_t refused = attempts.size();
    client_.await([&] { return attempts.size() > refused; }, "a webhook is given up");
  }

  bool owns_bucket() const { return client_.last.code == "BucketAlreadyOwnedByYou"; }

  DrillOperator& client_;
  const uint32_t node_;
  const Duration audit_;
  const Duration scrub_;
  const Duration kept_;
  const Duration retry_;
  const std::shared_ptr<MockServices> services_;
};

}  // namespace

void timers_drill(DrillOperator& client) {
  TimersDrill(client).run();
}

}  // namespace drumlin::sim
