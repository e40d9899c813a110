#include "sim/workload/races.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <array>
#include <memory>
#include <optional>
#include <utility>

#include "base/hash/digest.h"
#include "sim/workload/rounds/version_list.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kRaceClientNumber = 1300;
constexpr int kMaxRivalRequests = 8;
constexpr size_t kLargestRacedCopy = 22'000;
constexpr std::string_view kRaceVersioning =
    "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";
// More simulated days than a wrong clock jumps, and fewer than have passed since 1980.
constexpr std::string_view kRaceLifecycle =
    "<LifecycleConfiguration><Rule><ID>old</ID><Filter><Prefix>to-</Prefix></Filter>"
    "<Status>Enabled</Status><NoncurrentVersionExpiration><NoncurrentDays>10000000</NoncurrentDays>"
    "</NoncurrentVersionExpiration></Rule></LifecycleConfiguration>";

// Repeats the request only while it has had no effect.
S3Answer ask_in_race(PersistentClient& client, std::string_view method, const std::string& target,
                     std::string_view body = {}, http::Headers headers = {}) {
  if (!body.empty()) headers.set("Content-MD5", base64_encode(as_view(md5(body))));
  client.choose_node();
  S3Answer answer = client.retry_until_answered([&](const Endpoint& node) {
    if (body.empty()) return client.s3.call(node, method, target, headers);
    return client.s3.put(node, target, body, "", Encoding::kSigned, headers);
  });
  if (answer.code == "OperationAborted") answer.status = 0;
  return answer;
}

bool put_in_race(PersistentClient& client, const std::string& target, std::string_view body,
                 const http::Headers& headers = {}) {
  return client.expect("race", ask_in_race(client, "PUT", target, body, headers), {200});
}

}  // namespace

void RaceWorkload::spawn(std::function<void(Client&)> body) {
  ++busy_;
  runtime_->spawn("race", [this, number = ++clients_, run = std::move(body)] {
    Client client(world_, *runtime_, cluster_, unchecked_, fmt::format("race-{}", number),
                  kRaceClientNumber + number, stopped_);
    run(client);
    --busy_;
  });
}

void RaceWorkload::start() {
  if (plan_.races == 0) return;
  runtime_ = &world_.client_runtime("race");
  spawn([this](Client& client) { play(client); });
}

void RaceWorkload::read_back() {
  // A salvage may lose rows.
  if (kept_.empty() || plan_.damaged_bits != 0) return;
  stopped_ = false;
  spawn([this](Client& client) {
    client.stay_with_node();
    for (const Kept& kept : kept_) {
      while (!check(client, kept))
        (void)client.runtime.sleep_for(200ms);
    }
  });
}

bool RaceWorkload::open(Client& client) {
  return client.expect("race", ask_in_race(client, "PUT", "/races"), {200, 409}) &&
         (!versioned_ || (put_in_race(client, "/races?versioning", kRaceVersioning) &&
                          put_in_race(client, "/races?lifecycle", kRaceLifecycle)));
}

void RaceWorkload::play(Client& client) {
  // With versions, a copy onto itself writes the bytes again.
  versioned_ = client.rng.chance(3, 4);
  while (!stopped_ && !open(client))
    (void)client.runtime.sleep_for(200ms);
  if (plan_.kv != KvEngine::kMemory) spawn([this](Client& own) { play_with_large_bodies(own); });
  for (uint32_t i = 0; i < plan_.races && !stopped_; ++i) {
    const std::string from = fmt::format("/races/from-{}", i);
    const std::string to = fmt::format("/races/to-{}", i);
    const size_t checked = kept_.size();
    const uint64_t roll = client.rng.below(versioned_ ? 7 : 6);
    if (roll < 4) race_with_rename(client, from, to);
    if (roll == 4 || roll == 5) race_with_copy(client, from);
    if (roll == 6) rename_onto_marker(client, from, to);
    for (size_t at = checked; at < kept_.size() && !stopped_; ++at)
      check(client, Kept(kept_[at]));  // a copy, as the other client adds to them
    (void)client.runtime.sleep_for(think_time(client.rng) * 3);
  }
}

bool RaceWorkload::put_during(Client& client, const std::string& path,
                              const std::function<void()>& rival) {
  const auto acknowledged = std::make_shared<std::optional<bool>>();
  spawn([path, acknowledged](Client& writer) {
    (void)writer.runtime.sleep_for(writer.rng.duration_between(Duration(0), 3ms));
    *acknowledged = put_in_race(writer, path, "new");
  });
  for (int sent = 0; sent < kMaxRivalRequests && !acknowledged->has_value() && !stopped_; ++sent) {
    (void)client.runtime.sleep_for(client.rng.duration_between(Duration(0), 3ms));
    rival();
  }
  while (!acknowledged->has_value())
    (void)client.runtime.sleep_for(20ms);
  return acknowledged->value_or(false);
}

void RaceWorkload::rename(Client& client, const std::string& from, const std::string& to,
                          bool is_taken) {
  http::Headers headers;
  headers.set("x-amz-rename-source", from);
  if (is_taken) headers.set("If-None-Match", "*");
  if (client.rng.chance(3, 4)) headers.set("x-amz-client-token", fmt::format("race-{}", ++tokens_));
  client.expect("race", ask_in_race(client, "PUT", to + "?renameObject", {}, headers),
                {is_taken ? 412 : 200, 404});
}

// Either the source appears while the target is taken, or it is replaced while the target is free.
void RaceWorkload::race_with_rename(Client& client, const std::string& from,
                                    const std::string& to) {
  const bool is_taken = client.rng.chance(2, 3);
  if (!put_in_race(client, is_taken ? to : from, "old")) return;
  if (is_taken) kept_.push_back({{to}, "old"});
  if (put_during(client, from, [&] { rename(client, from, to, is_taken); }))
    kept_.push_back({{from, to}, "new"});
}

void RaceWorkload::race_with_copy(Client& client, const std::string& path) {
  const bool large = plan_.kv != KvEngine::kMemory && client.rng.chance(1, 4);
  const size_t size = large ? std::min<size_t>(plan_.inline_bytes + 2000, kLargestRacedCopy) : 3;
  if (!put_in_race(client, path, std::string(size, 'o'))) return;
  http::Headers headers;
  headers.set("x-amz-copy-source", path);
  headers.set("x-amz-metadata-directive", "REPLACE");
  if (put_during(client, path, [&] { put_in_race(client, path, {}, headers); }))
    kept_.push_back({{path}, "new"});
}

// The renamed object keeps its date, which must not count as the time of the replacement.
void RaceWorkload::rename_onto_marker(Client& client, const std::string& from,
                                      const std::string& to) {
  const S3Answer put = ask_in_race(client, "PUT", to, "deleted");
  if (!client.expect("race", put, {200})) return;
  kept_.push_back(
      {{fmt::format("{}?versionId={}", to, put.headers.get("x-amz-version-id"))}, "deleted"});
  if (!client.expect("race", ask_in_race(client, "DELETE", to), {204})) return;
  http::Headers headers;
  headers.set(kSourceDateHeader, "1980-01-01T00:00:00Z");
  if (put_in_race(client, from, "old", headers)) rename(client, from, to, /*is_taken=*/false);
}

void RaceWorkload::play_with_large_bodies(Client& client) {
  for (uint32_t i = 0; i < plan_.races / 2 && !stopped_; ++i) {
    if (plan_.inline_bytes < kLargestRacedCopy && client.rng.chance(1, 4)) {
      race_with_deletion(client, fmt::format("/races-{}", i));
    } else {
      race_with_completion(client, fmt::format("/races/parts-{}", i));
    }
    (void)client.runtime.sleep_for(think_time(client.rng) * 3);
  }
}

std::pair<S3Answer, S3Answer> RaceWorkload::ask_both(Client& client, const Ask& first,
                                                     const Ask& second, Duration spread) {
  const auto answer = std::make_shared<std::optional<S3Answer>>();
  spawn([second, spread, answer](Client& rival) {
    (void)rival.runtime.sleep_for(rival.rng.duration_between(Duration(0), spread));
    *answer = second(rival);
  });
  (void)client.runtime.sleep_for(client.rng.duration_between(Duration(0), spread));
  S3Answer own = first(client);
  while (!answer->has_value())
    (void)client.runtime.sleep_for(20ms);
  return {std::move(own), answer->value_or(S3Answer())};
}

void RaceWorkload::race_with_completion(Client& client, const std::string& path) {
  const auto ids = xml_elements(ask_in_race(client, "POST", path + "?uploads").body, "UploadId");
  if (ids.empty()) return;
  const std::string upload = fmt::format("{}?uploadId={}", path, ids.front());
  const auto send_part = [upload](Client& own, std::string_view bytes) {
    return ask_in_race(own, "PUT", upload + "&partNumber=1", bytes);
  };
  const auto complete = [upload](Client& own, const S3Answer& part) {
    const std::string list = fmt::format(
        "<CompleteMultipartUpload><Part><PartNumber>1</PartNumber><ETag>{}</ETag></Part>"
        "</CompleteMultipartUpload>",
        part.headers.get("ETag"));
    own.choose_node();
    return own.retry_until_answered(
        [&](const Endpoint& node) { return own.s3.post(node, upload, list); });
  };
  const S3Answer part = send_part(client, "old");
  if (!client.expect("race", part, {200})) return;
  enum Rival : uint8_t { kNewPart, kAbort, kCompletion };
  const auto rival = static_cast<Rival>(client.rng.below(3));
  const Ask completion = [=](Client& own) { return complete(own, part); };
  const std::array<Ask, 3> rivals = {
      [=](Client& own) { return send_part(own, "new"); },
      [=](Client& own) { return ask_in_race(own, "DELETE", upload); }, completion};
  // A part takes about two round trips more than a completion.
  const auto [completed, other] =
      ask_both(client, completion, rivals.at(rival), client.rng.chance(1, 2) ? 3ms : 20ms);
  client.expect("race", completed, {200, 400, 404});
  client.expect("race", other, {rival == kAbort ? 204 : 200, 404});
  if (rival == kCompletion ? completed.status == 404 && other.status == 404
                           : completed.ok() && other.ok()) {
    return cluster_.verdict().safety(
        "race", fmt::format("the completion of {} got {}, and its rival {} got {}", path,
                            completed.status, static_cast<int>(rival), other.status));
  }
  if (completed.ok() || (rival == kCompletion && other.ok())) {
    keep(client, {{path}, "old"});
  } else if (rival == kNewPart && other.ok() &&
             client.expect("race", complete(client, other), {200})) {
    keep(client, {{path}, "new"});
  }
}

// The new bucket may have the key in the same shard, where the draft of the PUT is still open.
void RaceWorkload::race_with_deletion(Client& client, const std::string& bucket) {
  if (!client.expect("race", ask_in_race(client, "PUT", bucket), {200, 409})) return;
  const std::string bytes(kLargestRacedCopy, 's');
  const Ask recreate = [bucket](Client& own) {
    const S3Answer deleted = ask_in_race(own, "DELETE", bucket);
    return deleted.ok() ? ask_in_race(own, "PUT", bucket) : deleted;
  };
  const Ask put_slowly = [bucket, bytes](Client& own) {
    own.s3.slow = true;
    return ask_in_race(own, "PUT", bucket + "/slow", bytes);
  };
  const S3Answer put = ask_both(client, recreate, put_slowly, 50ms).second;
  if (client.expect("race", put, {200, 404}) && put.ok()) keep(client, {{bucket + "/slow"}, bytes});
}

void RaceWorkload::keep(Client& client, const Kept& kept) {
  kept_.push_back(kept);
  if (!stopped_) check(client, kept);
}

bool RaceWorkload::check(Client& client, const Kept& kept) {
  for (const std::string& path : kept.paths) {
    const S3Answer got = ask_in_race(client, "GET", path);
    if (!client.expect("race", got, {200, 404})) return tells_something(got);
    cluster_.verdict().evaluated("race");
    if (got.ok() && got.body == kept.bytes) return true;
  }
  cluster_.verdict().safety("race", fmt::format("the acknowledged content \"{:.20}\" is not in {}",
                                                kept.bytes, fmt::join(kept.paths, " or ")));
  return true;
}

}  // namespace drumlin::sim
