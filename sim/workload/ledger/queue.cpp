// LedgerWorkload: a work queue, whose jobs are the markers of the steps.
#include <fmt/format.h>
#include <algorithm>
#include <boost/json/parse.hpp>
#include "base/text/uri.h"
#include "sim/workload/ledger/ledger_workload.h"

namespace drumlin::sim {
namespace {

constexpr Duration kJobLease = 2s;

std::string jobs_target(std::string_view path, std::string_view parameters = {}) {
  return fmt::format("/v1/consumers/jobs{}?namespace=ledger{}", path, parameters);
}

bool always_fails(const JobHistory::Job& job) {
  return job.key.ends_with('3');
}

}  // namespace

// Only in half of the runs: a second group that lags keeps changes for the first, which would hide
// their being removed too early.
void LedgerWorkload::open_queue(Client& client) {
  Rng rng = world_.stream("ledger/queue");
  if (plan_.old_nodes != 0 || rng.chance(1, 2)) return;
  const auto max_attempts = static_cast<uint32_t>(rng.between(1, 3));
  // Attempts are counted only once a shard has reached its feature level.
  while (!stopped_ && !cluster_.serves_all_features())
    (void)client.api.runtime.sleep_for(300ms);
  const std::string target =
      jobs_target("", fmt::format("&prefix=step/&max_attempts={}", max_attempts));
  while (!stopped_ && client.api.retry_until_answered("PUT", target, {}, stopped_).status != 204)
    (void)client.api.runtime.sleep_for(300ms);
  jobs_.emplace(max_attempts);
}

void LedgerWorkload::work_on_jobs(Client& client) {
  while (writing()) {
    take_jobs(client);
    if (client.api.rng.chance(1, 6)) handle_set_aside(client);
  }
}

void LedgerWorkload::take_jobs(Client& client) {
  Rng& rng = client.api.rng;
  const Instant asked = world_.now();
  const std::string target = jobs_target(
      "/pull", fmt::format("&wait=1s&lease={}ms&limit={}", to_ms(kJobLease), rng.between(1, 12)));
  const auto answer = client.api.retry_until_answered("POST", target, {}, stopped_);
  // Another worker may have ended the queue since this one began.
  if (settling_ && answer.is("NoSuchGroup")) return;
  if (!client.api.expect("consumer", answer, {200})) return;
  std::vector<JobHistory::Job> jobs;
  std::string receipt;
  for (std::string_view lines = answer.body; !lines.empty(); lines = cut(lines, '\n').second) {
    const boost::json::object said = boost::json::parse(cut(lines, '\n').first).as_object();
    if (said.contains("receipt")) {
      receipt = "&receipt=" + std::string(said.at("receipt").as_string());
      continue;
    }
    jobs.push_back({std::string(said.at("key").as_string()),
                    said.contains("attempt") ? said.at("attempt").to_number<uint32_t>() : 0,
                    said.contains("resent")});
  }
  if (jobs.empty()) return (void)client.api.ask("POST", jobs_target("/ack", receipt), {});
  JobHistory::Pull& pull = jobs_->add_pull({std::move(jobs), world_.now(), asked + kJobLease});
  const auto check = [&] {
    verdict_.evaluated("consumer");
    const std::string wrong = jobs_->check(pull, clock_error(cluster_));
    if (!wrong.empty()) verdict_.safety("consumer", wrong);
  };
  const auto pause = [&](Duration min, Duration max) {
    (void)client.api.runtime.sleep_for(rng.duration_between(min, max));
  };
  check();
  bool gives_back =
      !settling_ && (std::ranges::any_of(pull.jobs, always_fails) || rng.chance(1, 10));
  if (gives_back && rng.chance(1, 2)) return;  // the worker has died
  if (!settling_ && rng.chance(1, 4)) {
    // The job takes longer than its lease, which the worker extends only sometimes.
    pause(0ms, kJobLease * 3 / 2);
    if (rng.chance(1, 2) && !extend_lease(client, pull, receipt)) gives_back = true;
    pause(0ms, kJobLease * 3 / 2);
  }
  gives_back ? release_jobs(client, pull, receipt) : acknowledge_jobs(client, pull, receipt);
  check();
}

// False: the lease is lost.
bool LedgerWorkload::extend_lease(Client& client, JobHistory::Pull& pull,
                                  const std::string& receipt) {
  constexpr Duration kExtension = 3 * kJobLease;
  const Instant asked = world_.now();
  const auto answer = client.api.retry_until_answered(
      "POST", jobs_target("/extend", fmt::format("{}&lease={}ms", receipt, to_ms(kExtension))), {},
      stopped_);
  if (settling_ || !client.api.expect("consumer", answer, {204, 409})) return true;
  if (answer.status == 204) {
    pull.held_until = std::max(pull.held_until, asked + kExtension);
  } else if (world_.now() < pull.held_until - clock_error(cluster_)) {
    verdict_.safety("consumer", "a lease was lost before its end");
  }
  return answer.status == 204;
}

void LedgerWorkload::release_jobs(Client& client, JobHistory::Pull& pull,
                                  const std::string& receipt) {
  const int64_t delay_ms = client.api.rng.chance(1, 2) ? 0 : to_ms(2 * kJobLease);
  const Instant due = world_.now() + std::chrono::milliseconds(delay_ms);
  pull.held_until = std::min(pull.held_until, due);
  const auto answer = client.api.retry_until_answered(
      "POST", jobs_target("/release", fmt::format("{}&delay={}ms&error=failed", receipt, delay_ms)),
      {}, stopped_);
  if (settling_ || !client.api.expect("consumer", answer, {200, 204})) return;
  if (answer.status == 204) pull.held_until = due;
}

void LedgerWorkload::acknowledge_jobs(Client& client, JobHistory::Pull& pull,
                                      const std::string& receipt) {
  for (const JobHistory::Job& job : pull.jobs)
    jobs_->finish(job.key);
  const std::string target = jobs_target("/ack", receipt);
  const auto answer = client.api.retry_until_answered("POST", target, {}, stopped_);
  if (settling_ || !client.api.expect("consumer", answer, {200, 204})) return;
  if (answer.status == 200) {
    world_.chaos().reached("sim.late_acknowledgement");
    if (world_.now() < pull.held_until - clock_error(cluster_))
      verdict_.safety("consumer", "an acknowledgement during its lease was called late");
    return;
  }
  pull.acknowledged_in_time = true;
  if (client.api.rng.chance(1, 4) && client.api.ask("POST", target, {}).status == 200)
    verdict_.safety("consumer", "an acknowledgement was called late when it was repeated");
}

// Lists the jobs that were set aside, and resends or discards some. At the end it resends all.
void LedgerWorkload::handle_set_aside(Client& client) {
  const auto answer =
      client.api.retry_until_answered("GET", jobs_target("/undelivered"), {}, stopped_);
  if (settling_ && answer.is("NoSuchGroup")) return;
  if (!client.api.expect("consumer", answer, {200})) return;
  const boost::json::value page = boost::json::parse(answer.body);
  for (const boost::json::value& each : page.at("changes").as_array()) {
    const std::string key(each.at("key").as_string());
    verdict_.evaluated("consumer");
    const std::string wrong = jobs_->add_set_aside(key, each.at("attempts").to_number<uint32_t>());
    if (!wrong.empty()) verdict_.safety("consumer", wrong);
    if (!key.starts_with("step/"))
      verdict_.safety("consumer", key + " was set aside, though it is outside the group's prefix");
    if (!settling_ && client.api.rng.chance(1, 2)) continue;
    const bool discards = !settling_ && client.api.rng.chance(1, 4);
    discards ? jobs_->finish(key) : jobs_->may_be_resent(key);
    const std::string target =
        jobs_target("/undelivered", "&id=" + std::string(each.at("id").as_string()));
    client.api.expect(
        "consumer",
        client.api.retry_until_answered(discards ? "DELETE" : "POST", target, {}, stopped_),
        {200, 404});
  }
}

// No job fails any more, so this ends unless one was lost.
void LedgerWorkload::drain_queue(Client& client) {
  while (jobs_->finished() < ledger_.steps.size()) {
    handle_set_aside(client);
    take_jobs(client);
  }
  while (client.api.retry_until_answered("DELETE", jobs_target(""), {}, stopped_).status != 204)
    (void)client.api.runtime.sleep_for(200ms);
}

}  // namespace drumlin::sim
