#include "sim/oracle/history/clients.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kHistoryKeys = 24;
// The others keep their first value, so that no later write hides its loss.
constexpr uint32_t kOverwrittenKeys = 16;
constexpr Duration kHealthyAnswerLimit = 30s;

std::string history_target(uint32_t key) {
  return fmt::format("/history/key-{}", key);
}

std::string history_body(RegisterChecker::Value value, size_t bytes) {
  std::string out = fmt::format("{} ", value);
  for (Rng rng(value); out.size() < bytes;)
    out += fmt::format("{:x}", rng.next());
  return out;
}

}  // namespace

void HistoryClients::start() {
  for (const uint32_t node : fleet_.numbers()) {
    if (started_.insert(node).second) runtime_.spawn("client", [this, node] { work(node); });
  }
}

void HistoryClients::work(uint32_t node) {
  S3Client client(runtime_, unchecked_, 0);
  while (runtime_.sleep_for(rng_.duration_between(10ms, 700ms)).ok()) {
    if (!cluster_.running(node)) continue;
    const auto key = static_cast<uint32_t>(rng_.below(kHistoryKeys));
    if (key < kOverwrittenKeys && rng_.chance(1, 2)) write(client, node, key, draw_size());
    read(client, node, key);
    if (rng_.chance(1, 8)) check_status(client, node);
  }
}

size_t HistoryClients::draw_size() {
  constexpr uint32_t kLargest = 16 << 10;
  const size_t bytes = rng_.between(10, 200);
  return bytes + (rng_.chance(1, 8) ? std::min(plan_.inline_bytes, kLargest) : 0);
}

// `disk`: the one that was in the machine when the request began.
bool HistoryClients::is_judged(uint32_t node, const Fleet::DiskPtr& disk) const {
  return disk && disk == fleet_.inserted(node) && !disk->split_off;
}

void HistoryClients::note_service(uint32_t node) {
  if (cluster_.takes_part(node)) fleet_.inserted(node)->took_part = true;
  if (std::exchange(fleet_.inserted(node)->served, true)) return;
  cluster_.verdict().evaluated("admission");
  if (!fleet_.misses_a_member(node)) return;
  cluster_.verdict().safety(
      "admission", fmt::format("node {} serves on a new disk, but was never replaced", node));
}

bool HistoryClients::write(S3Client& client, uint32_t node, uint32_t key, size_t bytes) {
  const Fleet::DiskPtr disk = fleet_.inserted(node);
  const bool fenced = disk && disk->fenced;
  const Instant began = world_.now();
  const RegisterChecker::Value value = checker_.begin_write(key);
  sizes_[value] = bytes;
  const S3Answer answer = client.put(cluster_.s3(node), history_target(key),
                                     history_body(value, bytes), "", Encoding::kUnsigned);
  if (answer.outcome == Outcome::kNotDone || (fenced && disk == fleet_.inserted(node))) {
    checker_.rule_out(value);
  } else if (answer.ok() && is_judged(node, disk)) {
    checker_.acknowledge({key, value, node, began, world_.now()});
    note_service(node);
  }
  // At the beginning, and after the loss of the catalogue.
  if (answer.code == "NoSuchBucket") client.call(cluster_.s3(node), "PUT", "/history");
  last_answer_ = fmt::format("a write of key {} with {} {}", key, answer.status, answer.body);
  return answer.ok();
}

bool HistoryClients::read(S3Client& client, uint32_t node, uint32_t key) {
  const Fleet::DiskPtr disk = fleet_.inserted(node);
  const Instant began = world_.now();
  const S3Answer answer = client.call(cluster_.s3(node), "GET", history_target(key));
  if (answer.status != 200 && answer.status != 404) {
    last_answer_ = fmt::format("a read of key {} with {} {}", key, answer.status, answer.body);
    return false;
  }
  if (!is_judged(node, disk)) return true;
  Verdict& verdict = cluster_.verdict();
  verdict.evaluated("register");
  RegisterChecker::Value value = RegisterChecker::kAbsent;
  if (answer.ok()) {
    value = parse_unsigned(answer.body.substr(0, answer.body.find(' '))).value_or(0);
    if (!sizes_.contains(value) || answer.body != history_body(value, sizes_.at(value)))
      verdict.safety("register", fmt::format("key {} has wrong bytes through node {}", key, node));
  }
  const std::string why = checker_.check({key, value, node, began, world_.now()});
  if (!why.empty()) verdict.safety("register", why);
  note_service(node);
  return true;
}

void HistoryClients::check_status(S3Client& client, uint32_t node) {
  const Fleet::DiskPtr disk = fleet_.inserted(node);
  const S3Answer status = client.api(cluster_.api(node), "GET", "/v1/status", "");
  if (!status.ok() || !is_judged(node, disk)) return;
  cluster_.verdict().evaluated("aside");
  if (status.body.find("\"copy_set_aside\"") != std::string::npos)
    cluster_.verdict().safety("aside", fmt::format("node {} has set a good copy aside", node));
}

void HistoryClients::run_client(const std::function<void(S3Client&)>& job) {
  bool done = false;
  runtime_.spawn("client", [&] {
    S3Client client(runtime_, unchecked_, 0);
    job(client);
    done = true;
  });
  world_.run_until([&] { return done; }, kNever);
}

void HistoryClients::insist(uint32_t node, const std::function<bool()>& request) {
  const Instant limit = world_.now() + kHealthyAnswerLimit;
  while (!cluster_.verdict().violated() && !request()) {
    if (world_.now() > limit) {
      cluster_.verdict().liveness(
          "register", fmt::format("node {} of a healthy cluster answers {}", node, last_answer_));
    }
    runtime_.sleep_for(300ms).ignore();
  }
}

void HistoryClients::write_all_keys() {
  run_client([this](S3Client& client) {
    for (uint32_t key = 0; key < kHistoryKeys; ++key) {
      const uint32_t node = 1 + (key % plan_.nodes);
      insist(node, [&] { return write(client, node, key, draw_size()); });
    }
  });
}

void HistoryClients::write_one_key(uint32_t count, uint32_t kib) {
  run_client([&](S3Client& client) {
    const auto key = static_cast<uint32_t>(rng_.below(kOverwrittenKeys));
    for (uint32_t written = 0, failed = 0; written < count && failed < 3;) {
      const std::vector<uint32_t> nodes = fleet_.contacts();
      if (nodes.empty()) return;
      ++(write(client, rng_.pick(nodes), key, size_t{kib} << 10) ? written : failed);
    }
  });
}

void HistoryClients::read_all_keys() {
  run_client([this](S3Client& client) {
    const NodeNumbers members = fleet_.members();
    const std::vector<uint32_t> nodes(members.begin(), members.end());
    for (uint32_t key = 0; key < kHistoryKeys; ++key) {
      const uint32_t node = rng_.pick(nodes);
      insist(node, [&] { return read(client, node, key); });
    }
    for (const uint32_t node : nodes) {
      const auto key = static_cast<uint32_t>(rng_.below(kOverwrittenKeys));
      insist(node,
             [&] { return write(client, node, key, draw_size()) && read(client, node, key); });
    }
  });
}

}  // namespace drumlin::sim
