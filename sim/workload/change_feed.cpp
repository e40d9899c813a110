#include "sim/workload/change_feed.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/hash/digest.h"
#include "base/text/uri.h"
#include "sim/plan/old_release.h"
#include "sim/workload/names.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kFeedReaders = 2;
constexpr uint32_t kFeedWriters = 2;
constexpr uint32_t kKeysOfWriter = 3;
constexpr size_t kMaxWireBytes = 3000;
constexpr uint32_t kFewChanges = 3;
constexpr uint32_t kManyChanges = 1000;
constexpr std::string_view kWire = "/wire";

}  // namespace

ChangeFeedWorkload::ChangeFeedWorkload(World& world, const Plan& plan, Cluster& cluster,
                                       Verdict& verdict)
    : world_(world),
      cluster_(cluster),
      verdict_(verdict),
      wanted_(has_first_release(plan) ? 0 : plan.revisions),
      unchecked_({}, false),
      catalogue_(verdict),
      readers_(kFeedReaders) {
  if (wanted_ > 0) catalogue_.follow(world, cluster);
}

void ChangeFeedWorkload::spawn(uint32_t number,
                               void (ChangeFeedWorkload::*body)(PersistentClient&, uint32_t)) {
  ++busy_;
  const std::string name = fmt::format("follower-{}", number);
  Runtime& runtime = world_.client_runtime(name);
  runtime.spawn("follower", [this, &runtime, name, number, body] {
    PersistentClient client(world_, runtime, cluster_, unchecked_, name, 400 + number, stopped_);
    (this->*body)(client, number);
    --busy_;
  });
}

void ChangeFeedWorkload::start() {
  if (wanted_ > 0) spawn(0, &ChangeFeedWorkload::open);
}

void ChangeFeedWorkload::read_back() {
  if (!opened_) return;
  stopped_ = false;
  for (uint32_t r = 1; r <= kFeedReaders; ++r)
    spawn(r, &ChangeFeedWorkload::read_again);
}

// Every reader has its first cursor before the first write.
void ChangeFeedWorkload::open(PersistentClient& client, uint32_t /*number*/) {
  const auto create = [&] {
    return client
        .retry_until_answered(
            [&](const Endpoint& node) { return client.s3.call(node, "PUT", std::string(kWire)); })
        .ok();
  };
  while (!create()) {
    if (stopped_) return;
    (void)client.runtime.sleep_for(500ms);
  }
  ApiClient api(client.runtime, world_.stream("wire"), cluster_, 1, cluster_.nodes());
  for (Reader& reader : readers_) {
    while (reader.cursor.empty()) {
      if (stopped_) return;
      if (!read(api, reader, kManyChanges)) (void)client.runtime.sleep_for(500ms);
    }
    reader.first = reader.cursor;
  }
  opened_ = true;
  writers_ = kFeedWriters;
  for (uint32_t r = 1; r <= kFeedReaders; ++r)
    spawn(r, &ChangeFeedWorkload::follow);
  for (uint32_t w = 1; w <= kFeedWriters; ++w)
    spawn(kFeedReaders + w, &ChangeFeedWorkload::write);
}

void ChangeFeedWorkload::write(PersistentClient& client, uint32_t number) {
  uint64_t first_key = 0;
  // A write without an answer may take effect late (docs/S3.md), so other keys are used after it.
  const auto succeeded = [&](const S3Answer& answer) {
    if (answer.outcome == Outcome::kUnknown) first_key += kKeysOfWriter;
    // A reader's first request starts the recording, which is a change of the bucket.
    if (answer.code == "OperationAborted" && catalogue_.may_be_changing("wire", client.asked()))
      return false;
    return client.expect("feed", answer, {200, 204});
  };
  while (!stopped_ && written_ < wanted_) {
    (void)client.runtime.sleep_for(think_time(client.rng));
    const std::string key =
        fmt::format("{}-{}", number, first_key + client.rng.below(kKeysOfWriter));
    const std::string target = fmt::format("{}/{}", kWire, key);
    std::vector<Seen>& changes = answered_[key];
    const bool exists = !changes.empty() && !changes.back().etag.empty();
    const std::string id = fmt::format("{}#{}", key, ++written_);
    if (exists && client.rng.chance(1, 4)) {
      const S3Answer gone = client.retry_until_answered(
          [&](const Endpoint& node) { return client.s3.call(node, "DELETE", target); });
      if (succeeded(gone)) changes.push_back({gone.version, {}});
      continue;
    }
    const std::string body = body_of(id, 1 + client.rng.below(kMaxWireBytes));
    const std::string etag = hex(as_view(md5(body)));
    begun_[key].insert(etag);
    const S3Answer answer = client.retry_until_answered([&](const Endpoint& node) {
      return client.s3.put(node, target, body, id, Encoding::kSigned);
    });
    if (succeeded(answer)) changes.push_back({answer.version, etag});
  }
  --writers_;
}

void ChangeFeedWorkload::follow(PersistentClient& client, uint32_t number) {
  Reader& reader = readers_[number - 1];
  ApiClient api(client.runtime, world_.stream(fmt::format("wire/{}", number)), cluster_,
                1 + (number - 1) % cluster_.nodes(), cluster_.nodes());
  while (!stopped_ && !(writers_ == 0 && knows_all(reader))) {
    if (!read(api, reader, client.rng.chance(1, 2) ? kManyChanges : kFewChanges)) {
      (void)client.runtime.sleep_for(200ms);
    }
  }
}

bool ChangeFeedWorkload::read(ApiClient& api, Reader& reader, uint32_t limit) {
  std::string target = fmt::format("/v1/changes?bucket={}&wait=1&limit={}", kWire.substr(1), limit);
  if (!reader.cursor.empty()) target += "&after=" + reader.cursor;
  const ApiClient::Answer answer = api.retry_until_answered("GET", target, {}, stopped_);
  if (answer.status == 0 || answer.status >= 500) return false;
  if (answer.status != 200) {
    verdict_.safety("feed", fmt::format("{} was answered with {}", target, answer.status));
    return false;
  }
  std::string_view lines = answer.body;
  while (!lines.empty()) {
    const auto [line, rest] = cut(lines, '\n');
    lines = rest;
    const boost::json::object said = boost::json::parse(line).as_object();
    if (const auto* const next = said.if_contains("next")) {
      reader.cursor = next->as_string();
      if (!said.contains("missed")) continue;
      reader.missed = true;
      if (!clocks_may_have_skipped(cluster_, kChangesKept))
        verdict_.safety("feed", "a reader has missed changes");
      continue;
    }
    const auto* const etag = said.if_contains("etag");
    add_change(reader, std::string(said.at("key").as_string()),
               {said.at("version").to_number<uint64_t>(),
                etag == nullptr ? std::string() : std::string(etag->as_string())});
  }
  return true;
}

void ChangeFeedWorkload::add_change(Reader& reader, const std::string& key, Seen seen) {
  verdict_.evaluated("feed");
  std::vector<Seen>& changes = reader.changes[key];
  if (!changes.empty() && changes.back().version >= seen.version) {
    verdict_.safety("feed", fmt::format("{}: version {} was told after version {}", key,
                                        seen.version, changes.back().version));
  }
  if (!seen.etag.empty() && !begun_[key].contains(seen.etag)) {
    verdict_.safety("feed", fmt::format("{}: nobody has written {}", key, seen.etag));
  }
  const uint64_t version = seen.version;
  changes.push_back(std::move(seen));
  if (!reader.missed && !knows(reader, key, version))
    verdict_.safety("feed",
                    fmt::format("{}: a change before version {} was skipped", key, version));
}

// A retried delete is reported with the version of the attempt that took effect.
bool ChangeFeedWorkload::knows(const Reader& reader, const std::string& key,
                               uint64_t before) const {
  const auto answered = answered_.find(key);
  if (answered == answered_.end()) return true;
  const std::vector<Seen>& writes = answered->second;
  const auto told = reader.changes.find(key);
  for (size_t i = 0; i < writes.size() && writes[i].version < before; ++i) {
    const Seen& write = writes[i];
    const auto is_it = [&](const Seen& each) {
      if (!write.etag.empty()) return each == write;
      return each.etag.empty() && each.version > writes[i - 1].version &&
             each.version <= write.version;
    };
    if (told == reader.changes.end() || std::ranges::none_of(told->second, is_it)) return false;
  }
  return true;
}

bool ChangeFeedWorkload::knows_all(const Reader& reader) const {
  return reader.missed || std::ranges::all_of(answered_, [&](const auto& of_key) {
           return knows(reader, of_key.first, UINT64_MAX);
         });
}

void ChangeFeedWorkload::read_again(PersistentClient& client, uint32_t number) {
  Reader& reader = readers_[number - 1];
  ApiClient api(client.runtime, world_.stream(fmt::format("wire again/{}", number)), cluster_,
                1 + number % cluster_.nodes(), cluster_.nodes());
  const auto until = [&](const auto& settled, Reader& who) {
    while (!settled() && !who.missed) {
      if (!read(api, who, kFewChanges)) (void)client.runtime.sleep_for(500ms);
    }
  };
  until([&] { return knows_all(reader); }, reader);
  if (reader.missed) return;
  Reader again;
  again.first = again.cursor = reader.first;
  until([&] { return again.cursor == reader.cursor || knows_all(again); }, again);
  verdict_.evaluated("feed");
  if (again.missed) return;
  for (const auto& [key, changes] : again.changes) {
    const std::vector<Seen>& before = reader.changes[key];
    const size_t both = std::min(before.size(), changes.size());
    if (std::equal(changes.begin(), changes.begin() + static_cast<std::ptrdiff_t>(both),
                   before.begin())) {
      continue;
    }
    verdict_.safety("feed", fmt::format("{}: the second reading tells another story", key));
  }
}

}  // namespace drumlin::sim
