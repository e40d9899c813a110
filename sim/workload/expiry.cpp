#include "sim/workload/expiry.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "sim/plan/old_release.h"
#include "sim/workload/names.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kWriters = 2;
constexpr size_t kMaxNoteBytes = 2000;
constexpr std::string_view kFirstRule = "short/";  // the prefixes of the rule
constexpr std::string_view kSecondRule = "later/";
constexpr std::string_view kNoRule = "keep/";
constexpr Duration kTimeToLive = 2s;
// Longer than the end phase waits for an object whose date lies this far ahead.
constexpr Duration kFarAhead = 20s;

bool has_rule_for(const BucketSnapshot& state, const std::string& key) {
  const std::string prefix = key.substr(0, key.find('/') + 1);
  return state.setting(shard::kLifecycleItem).value.find(prefix) != std::string::npos;
}

}  // namespace

ExpiryWorkload::ExpiryWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict)
    : world_(world),
      cluster_(cluster),
      verdict_(verdict),
      wanted_(has_first_release(plan) ? 0 : plan.revisions / 2),
      unchecked_({}, false),
      catalogue_(verdict) {
  if (wanted_ > 0) catalogue_.follow(world, cluster);
}

void ExpiryWorkload::spawn(uint32_t number, void (ExpiryWorkload::*body)(PersistentClient&)) {
  ++busy_;
  const std::string name = fmt::format("ephemera-{}", number);
  Runtime& runtime = world_.client_runtime(name);
  runtime.spawn("ephemera", [this, &runtime, name, number, body] {
    PersistentClient client(world_, runtime, cluster_, unchecked_, name, 200 + number, stopped_);
    (this->*body)(client);
    --busy_;
  });
}

void ExpiryWorkload::start() {
  if (wanted_ > 0) spawn(0, &ExpiryWorkload::open);
}

void ExpiryWorkload::read_back() {
  if (opened_) spawn(kWriters + 1, &ExpiryWorkload::verify_all);
}

void ExpiryWorkload::open(PersistentClient& client) {
  while (!stopped_ && !opened_) {
    client.retry_until_answered(
        [&](const Endpoint& node) { return client.s3.call(node, "PUT", "/notes"); });
    opened_ = set_rule(client, kFirstRule);
    if (!opened_) (void)client.runtime.sleep_for(1s);
  }
  for (uint32_t c = 1; c <= kWriters && opened_; ++c)
    spawn(c, &ExpiryWorkload::write_notes);
  if (!opened_ || client.rng.chance(1, 2)) return;
  // Before the first objects are due, or while they are.
  (void)client.runtime.sleep_for(client.rng.duration_between(0ms, 3 * kSimulatedDay / 2));
  if (!stopped_) set_rule(client, kSecondRule);
}

bool ExpiryWorkload::set_rule(PersistentClient& client, std::string_view prefix) {
  const std::string rule = fmt::format(
      "<LifecycleConfiguration><Rule><ID>a-day</ID><Filter><Prefix>{}</Prefix></Filter>"
      "<Status>Enabled</Status><Expiration><Days>1</Days></Expiration></Rule>"
      "</LifecycleConfiguration>",
      prefix);
  const http::Headers digest = {{"Content-MD5", base64_encode(as_view(md5(rule)))}};
  client.choose_node();
  return client
      .retry_until_answered([&](const Endpoint& node) {
        return client.s3.put(node, "/notes?lifecycle", rule, {}, Encoding::kSigned, digest);
      })
      .ok();
}

// Writes new keys. Then each is read just before it may expire, or overwritten just when it does.
void ExpiryWorkload::write_notes(PersistentClient& client) {
  struct Task {
    std::string key;
    bool overwrites = false;
  };
  std::multimap<Instant, Task> tasks;
  Rng& rng = client.rng;
  while (!stopped_ && written_ < wanted_) {
    constexpr std::array kPrefixes = {kFirstRule, kFirstRule, kSecondRule, kNoRule, kNoRule};
    const std::string_view prefix = rng.pick(kPrefixes);
    const std::string key = fmt::format("{}{}", prefix, ++written_);
    const bool timed = prefix == kNoRule && rng.chance(3, 4);
    (void)client.runtime.sleep_for(think_time(rng));
    if (!write(client, key, timed)) continue;
    const Instant old_enough = notes_.at(key).begun + (timed ? kTimeToLive : kSimulatedDay);
    if (rng.chance(1, 2)) {
      tasks.insert({old_enough - clock_error(cluster_) - 100ms, {key}});
    } else if (timed) {
      tasks.insert({old_enough + rng.duration_between(0ms, 100ms), {key, true}});
    } else {
      // A rule acts after the next midnight, in a walk that begins within half a second.
      const Duration since_epoch =
          world_.true_time().time_since_epoch() + (old_enough - world_.now());
      const Instant midnight = old_enough + kSimulatedDay - since_epoch % kSimulatedDay;
      tasks.insert({midnight + rng.duration_between(0ms, 500ms), {key, true}});
    }
  }
  while (!stopped_ && !tasks.empty()) {
    const auto next = tasks.extract(tasks.begin());
    const Task& task = next.mapped();
    (void)client.runtime.sleep_until(next.key());
    client.choose_node();
    if (!task.overwrites) {
      read(client, task.key);
    } else if (!stopped_ && write(client, task.key, /*timed=*/false)) {
      tasks.insert({world_.now() + 300ms, {task.key}});
    }
  }
}

bool ExpiryWorkload::write(PersistentClient& client, const std::string& key, bool timed) {
  http::Headers more;
  if (timed) more.append("x-drumlin-ttl", std::to_string(to_ms(kTimeToLive) / 1000));
  const std::string id = std::to_string(client.rng.next());
  const std::string body = body_of(id, 1 + client.rng.below(kMaxNoteBytes));
  const S3Answer answer = client.retry_until_answered([&](const Endpoint& node) {
    return client.s3.put(node, "/notes/" + key, body, id, Encoding::kSigned, more);
  });
  if (answer.outcome != Outcome::kNotDone)
    notes_[key] = {answer.ok() ? body : "", client.asked(), timed};
  const bool aborted =
      answer.code == "OperationAborted" && catalogue_.may_be_changing("notes", client.asked());
  if (!aborted) client.expect("ephemera", answer, {200});
  return answer.ok();
}

bool ExpiryWorkload::may_have_expired(const std::string& key) {
  const Note& note = notes_.at(key);
  const Instant due =
      note.begun + (note.timed ? kTimeToLive : kSimulatedDay) - clock_error(cluster_);
  if (world_.now() < due) return false;
  const auto has_rule = [&](const BucketSnapshot& state) { return has_rule_for(state, key); };
  return note.timed || catalogue_.bucket("notes").held(std::max(due, note.begun), has_rule);
}

bool ExpiryWorkload::read(PersistentClient& client, const std::string& key) {
  Note& note = notes_.at(key);
  if (note.body.empty()) return true;
  const S3Answer answer = client.retry_until_answered(
      [&](const Endpoint& node) { return client.s3.call(node, "GET", "/notes/" + key); });
  if (!tells_something(answer)) return false;
  if (answer.code == "OperationAborted" && catalogue_.may_be_changing("notes", client.asked()))
    return false;
  verdict_.evaluated("ephemera");
  if (answer.status == 200 && answer.body == note.body && !note.gone) return true;
  note.gone = answer.code == "NoSuchKey" && may_have_expired(key);
  if (note.gone) return true;
  verdict_.safety("ephemera", fmt::format("{} was answered with {} and {} bytes, {:.2f} s after it "
                                          "was written",
                                          key, answer.status, answer.body.size(),
                                          to_seconds(world_.now() - note.begun)));
  return true;
}

void ExpiryWorkload::verify_all(PersistentClient& client) {
  stopped_ = false;
  const auto until = [&](const auto& settled) {
    while (!settled())
      (void)client.runtime.sleep_for(500ms);
  };
  const auto expires = [&](const std::string& key) {
    const auto note = notes_.find(key);
    return (note != notes_.end() && note->second.timed) ||
           has_rule_for(catalogue_.bucket("notes").latest(), key);
  };
  for (const auto& note : notes_) {
    if (!expires(note.first)) until([&] { return read(client, note.first); });
  }
  // Objects keep the dates that a wrong clock has given them (docs/OPERATING.md).
  if (clock_error(cluster_) > kFarAhead) return;
  until([&] {
    const S3Answer answer = client.retry_until_answered(
        [&](const Endpoint& node) { return client.s3.call(node, "GET", "/notes?list-type=2"); });
    return answer.ok() && std::ranges::none_of(xml_elements(answer.body, "Key"), expires);
  });
}

}  // namespace drumlin::sim
