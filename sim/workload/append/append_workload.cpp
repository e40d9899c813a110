#include "sim/workload/append/append_workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "backup/header.h"
#include "backup/prune.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "sim/workload/backup_node.h"
#include "sim/workload/ledger/memory_medium.h"

namespace drumlin::sim {
namespace {

constexpr std::string_view kAppendBucket = "appends";
constexpr std::string_view kRestoredAppends = "appends-restored";
constexpr uint32_t kAppendsPerClient = 8;
constexpr size_t kLargestAppend = 22'000;
constexpr size_t kSmallPacks = 4096;  // so that a prune keeps some, and copies from others

std::string path_of(std::string_view bucket, size_t log) {
  return fmt::format("/{}/log-{}", bucket, log);
}

bool is_transient(const Status& failed) {
  return failed.is(Code::kUnavailable) || failed.is(Code::kNoSpace) || failed.is(Code::kAborted);
}

}  // namespace

void AppendWorkload::spawn(void (AppendWorkload::*body)(Client&)) {
  ++busy_;
  const uint32_t number = ++clients_;
  const std::string name = fmt::format("append-{}", number);
  Runtime& runtime = world_.client_runtime("append");
  runtime.spawn("append", [this, &runtime, name, number, body] {
    Client client(world_, runtime, cluster_, unchecked_, name, 1200 + number, stopped_);
    (this->*body)(client);
    --busy_;
  });
}

void AppendWorkload::start() {
  if (plan_.appenders > 0) spawn(&AppendWorkload::maintain);
}

void AppendWorkload::read_back() {
  if (!opened_) return;
  stopped_ = false;
  spawn(&AppendWorkload::settle);
}

void AppendWorkload::report(const std::string& what, const std::string& wrong) {
  cluster_.verdict().evaluated("append");
  if (!wrong.empty()) cluster_.verdict().safety("append", what + ": " + wrong);
}

S3Answer AppendWorkload::ask(Client& client, std::string_view method, const std::string& target,
                             std::string_view body, const http::Headers& headers) {
  for (;;) {
    S3Answer answer = client.retry_until_answered([&](const Endpoint& node) {
      if (body.empty()) return client.s3.call(node, method, target, headers);
      return client.s3.put(node, target, body, "", Encoding::kSigned, headers);
    });
    if (answer.code == "OperationAborted") answer.status = 0;
    // 501: a node is not upgraded yet.
    if (tells_something(answer) || stopped_) return answer;
    client.next_node();
    (void)client.runtime.sleep_for(kPause);
  }
}

// The first object begins with a PUT, which is mostly inline.
bool AppendWorkload::open(Client& client) {
  if (!client.expect("append", ask(client, "PUT", fmt::format("/{}", kAppendBucket)), {200, 409}))
    return false;
  if (client.rng.chance(1, 2)) set_versioning(client, true);
  Record& first = logs_[0].add(0, client.rng.between(AppendLog::kMinBytes, 3000));
  const S3Answer put =
      ask(client, "PUT", path_of(kAppendBucket, 0), first.bytes, {{"If-None-Match", "*"}});
  if (!client.expect("append", put, {200, 412})) return false;
  first.state = Record::State::kAcknowledged;
  return true;
}

void AppendWorkload::set_versioning(Client& client, bool enabled) {
  const std::string document =
      fmt::format("<VersioningConfiguration><Status>{}</Status></VersioningConfiguration>",
                  enabled ? "Enabled" : "Suspended");
  client.expect("append",
                ask(client, "PUT", fmt::format("/{}?versioning", kAppendBucket), document), {200});
}

void AppendWorkload::append(Client& client) {
  for (uint32_t i = 0; i < kAppendsPerClient && !stopped_; ++i) {
    (void)client.runtime.sleep_for(think_time(client.rng) * 3);
    client.choose_node();
    const size_t log = client.rng.below(logs_.size());
    append_once(client, log);
    if (client.rng.chance(1, 4)) read(client, kAppendBucket, log, logs_.at(log).acknowledged());
  }
  --appending_;
}

void AppendWorkload::append_once(Client& client, size_t log) {
  const std::string path = path_of(kAppendBucket, log);
  const S3Answer head = ask(client, "HEAD", path);
  if (!client.expect("append", head, {200, 404})) return;
  // Only bodies above the inline size are coded.
  const size_t large = std::min<size_t>(plan_.inline_bytes + 2000, kLargestAppend);
  Record& record = logs_.at(log).add(
      head.ok() ? head.content_length : 0,
      client.rng.chance(1, 4) ? large : client.rng.between(AppendLog::kMinBytes, 300));
  const S3Answer answer = ask(client, "PUT", path, record.bytes,
                              {{"x-amz-write-offset-bytes", std::to_string(record.offset)},
                               {"x-drumlin-request-id", fmt::format("append-{}", ++requests_)}});
  if (answer.code == "InvalidWriteOffset") {
    world_.chaos().reached("sim.append_refused");
    // A shard that has forgotten the id refuses the retry of an append that it has done.
    if (!clocks_may_have_skipped(cluster_, kNamesKept)) record.state = Record::State::kRefused;
  } else if (client.expect("append", answer, {200})) {
    record.state = Record::State::kAcknowledged;
    if (const auto id = answer.headers.get("x-amz-version-id"); id != "null")
      record.version_id = id;
    const bool right = answer.headers.get("x-amz-object-size") == std::to_string(record.end());
    report(path, right ? "" : "an append was answered with a wrong size");
  }
}

void AppendWorkload::read(Client& client, std::string_view bucket, size_t log, uint64_t min_size) {
  const std::string path = path_of(bucket, log);
  const S3Answer got = ask(client, "GET", path);
  if (!client.expect("append", got, {200, 404})) return;
  report(path, logs_.at(log).judge(got.ok() ? std::string_view(got.body) : "", min_size));
  if (!got.ok() || got.body.empty()) return;
  const uint64_t first = client.rng.below(got.body.size());
  const uint64_t last = client.rng.between(first, got.body.size() - 1);
  const S3Answer range =
      ask(client, "GET", path, {}, {{"Range", fmt::format("bytes={}-{}", first, last)}});
  if (!client.expect("append", range, {206})) return;
  report(path, range.body == got.body.substr(first, last - first + 1) ? "" : "a range differs");
}

void AppendWorkload::read_version(Client& client, std::string_view bucket, size_t log,
                                  const Record& record) {
  if (record.version_id.empty()) return;
  const std::string path = path_of(bucket, log) + "?versionId=" + record.version_id;
  const S3Answer got = ask(client, "GET", path);
  if (!client.expect("append", got, {200})) return;
  report(path, got.body.size() == record.end() ? logs_.at(log).judge(got.body, record.end())
                                               : "the version has changed its size");
}

void AppendWorkload::delete_older_version(Client& client, size_t log) {
  auto& records = logs_.at(log).records();
  if (records.empty()) return;
  Record& record = records[client.rng.below(records.size())];
  read_version(client, kAppendBucket, log, record);
  if (record.version_id.empty() || record.end() == logs_.at(log).acknowledged()) return;
  const std::string target =
      path_of(kAppendBucket, log) + "?versionId=" + std::exchange(record.version_id, {});
  client.expect("append", ask(client, "DELETE", target), {204});
}

// The final comparison of the replicas then finds any part that has lost its owner.
void AppendWorkload::delete_all_versions(Client& client, std::string_view bucket, size_t log) {
  const std::string target = path_of(bucket, log) + "?versionId=";
  for (const Record& record : logs_.at(log).records()) {
    if (record.version_id.empty()) continue;
    client.expect("append", ask(client, "DELETE", target + record.version_id), {204});
  }
  client.expect("append", ask(client, "DELETE", target + "null"), {204});
}

void AppendWorkload::maintain(Client& client) {
  opened_ = open(client);
  if (!opened_) return;
  for (appending_ = 0; appending_ < plan_.appenders; ++appending_)
    spawn(&AppendWorkload::append);
  while (appending_ > 0 && !stopped_) {
    (void)client.runtime.sleep_for(client.rng.duration_between(50ms, 800ms));
    const uint64_t roll = client.rng.below(10);
    if (roll == 0) set_versioning(client, client.rng.chance(2, 3));
    if (roll >= 1 && roll < 4) save(client);
    if (roll >= 4) delete_older_version(client, client.rng.below(logs_.size()));
  }
}

void AppendWorkload::check_all(Client& client, std::string_view bucket) {
  for (size_t log = 0; log < logs_.size(); ++log) {
    read(client, bucket, log, logs_.at(log).acknowledged());
    for (const Record& record : logs_.at(log).records())
      read_version(client, bucket, log, record);
  }
}

// Only once, since SalvageDrill expects the objects to stay as they are.
void AppendWorkload::settle(Client& client) {
  check_all(client, kAppendBucket);
  if (!std::exchange(settled_, true)) restore(client);
}

bool AppendWorkload::save(Client& client) {
  backup::Node node = backup_node(client.runtime, client.rng, cluster_, stopped_);
  // A prune may run beside a backup, so one comes between some of its accesses.
  MemoryMedium medium(files_, [&] {
    if (has_cut_ && client.rng.chance(1, 4)) prune(client);
    return !settled_ && client.rng.chance(1, 20);
  });
  const Status saved =
      backup::save(node, medium, {.only = {std::string(kAppendBucket)}, .pack_bytes = kSmallPacks})
          .status();
  report("a backup", saved.ok() || is_transient(saved) ? "" : saved.to_string());
  has_cut_ = has_cut_ || saved.ok();
  return saved.ok();
}

void AppendWorkload::prune(Client& client) {
  if (std::exchange(pruning_, true)) return;
  MemoryMedium medium(files_, [] { return false; });
  const auto pruned = backup::prune(client.runtime, medium, {.pack_bytes = kSmallPacks});
  report("a prune", pruned.ok() ? "" : pruned.status().to_string());
  pruning_ = false;
}

void AppendWorkload::restore(Client& client) {
  while (!save(client)) {
    // A backup needs a feature level, and that waits until all founders have been up together.
    if (plan_.early != 0 && plan_.old_nodes == 0 && !cluster_.serves_all_features()) return;
    (void)client.runtime.sleep_for(kPause);
  }
  MemoryMedium medium(files_, [] { return false; });
  if (client.rng.chance(1, 2)) prune(client);
  backup::Node node = backup_node(client.runtime, client.rng, cluster_, stopped_);
  const backup::RestoreOptions options{
      .only = {{std::string(kAppendBucket), std::string(kRestoredAppends)}}, .versions_at_once = 1};
  for (;;) {
    const Status restored = backup::restore(node, medium, options).status();
    if (restored.ok()) break;
    if (!is_transient(restored)) return report("a restore", restored.to_string());
    (void)client.runtime.sleep_for(kPause);
  }
  check_all(client, kRestoredAppends);
  delete_all_versions(client, kRestoredAppends, client.rng.below(logs_.size()));
  while (!backup::withdraw(node, backup::read_name(medium).value()).ok())
    (void)client.runtime.sleep_for(kPause);
}

}  // namespace drumlin::sim
