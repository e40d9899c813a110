#include "sim/workload/serial/serial_workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>
#include <utility>

#include "base/text/text.h"
#include "base/text/uri.h"
#include "shard/features.h"
#include "sim/check/serial/search.h"
#include "sim/plan/old_release.h"
#include "sim/workload/names.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

constexpr std::array<std::string_view, 3> kSerialNamespaces = {"x", "y", "z"};
constexpr uint32_t kSerialClients = 4;
constexpr uint32_t kSceneClients = 3;
constexpr uint32_t kBursts = 10;
constexpr size_t kMaxFollowers = 16;
constexpr uint64_t kMaxSearchSteps = 50'000;
// For how long a calm cluster may take to finish a transaction and report its changes.
constexpr Duration kChangesArrive = 20s;

serial::Request list_of_all(const std::string& root) {
  return {serial::Request::Form::kPlain,
          {{serial::Operation::Kind::kRead, {root, /*range=*/true}}}};
}

// Whether the API promises that the request has no effect.
bool is_not_done(const ApiClient::Answer& answer) {
  return answer.unsent || answer.status > 500 || answer.is("ConcurrentChange");
}

// A shard below the level of fencing tokens does not keep `created` when a key is overwritten.
void forget_tokens(serial::Reply& reply) {
  const auto forget = [](serial::Page& page) {
    for (serial::Item& item : page.items)
      item.created = 0;
  };
  for (serial::Call& call : reply.calls) {
    for (serial::Operation& op : call.operations) {
      op.written.created = 0;
      forget(op.page);
    }
  }
  for (serial::Reply::Digest& digest : reply.digests)
    forget(digest.page);
}

}  // namespace

void SerialWorkload::spawn(std::function<void(Client&)> body) {
  ++busy_;
  const uint32_t number = clients_++;
  const std::string name = fmt::format("serial-{}", number);
  Runtime& runtime = world_.client_runtime(name);
  runtime.spawn("serial", [this, &runtime, number, name, run = std::move(body)] {
    Client client{number,
                  {runtime, world_.stream(name), cluster_, 1 + number % plan_.nodes, plan_.nodes}};
    run(client);
    --busy_;
  });
}

void SerialWorkload::start() {
  began_ = world_.now();
  if (plan_.serial_steps + plan_.reactions > 0) spawn([this](Client& client) { open(client); });
}

// Nodes of an earlier release refuse namespaces until they are upgraded.
bool SerialWorkload::create_namespace(Client& client, std::string_view name, uint32_t partitions) {
  while (partitions > plan_.shards)
    partitions /= 4;
  const std::string target = fmt::format("/v1/kv/{}?partitions={}", name, partitions);
  while (client.api.retry_until_answered("PUT", target, {}, stopped_).status / 100 != 2) {
    if (stopped_) return false;
    (void)client.api.runtime.sleep_for(kPause);
  }
  return true;
}

void SerialWorkload::open(Client& client) {
  if (plan_.reactions > 0) {
    if (!create_namespace(client, kSceneNamespaces[0], 1)) return;
    if (!create_namespace(client, kSceneNamespaces[1], 4)) return;
    for (uint32_t i = 0; i < kSceneClients; ++i)
      spawn([this](Client& each) { play_scenes(each); });
  }
  if (plan_.serial_steps == 0) return;
  for (const std::string_view name : kSerialNamespaces) {
    const uint32_t partitions = client.api.rng.chance(1, 5)   ? 1
                                : client.api.rng.chance(1, 3) ? 4
                                                              : 16;
    if (!create_namespace(client, name, partitions)) return;
  }
  for (uint32_t i = 0; i < kSerialClients; ++i)
    spawn([this](Client& each) { work(each); });
}

// The first round has a namespace to itself, so that its ranges can have an empty prefix.
SerialWorkload::CheckedRound& SerialWorkload::current_round(Rng& rng) {
  if (current_ != nullptr && !current_->round.full()) return *current_;
  const size_t n = rounds_.size();
  const auto root = [&](size_t i) {
    return fmt::format("{}:{}-", kSerialNamespaces.at(1 + i % 2), n);
  };
  const std::string first =
      current_ == nullptr ? fmt::format("{}:", kSerialNamespaces[0]) : root(n);
  current_ = &rounds_.emplace_back(
      CheckedRound{serial::Round({first, root(n + 1)}, /*plain=*/rng.chance(1, 3))});
  return *current_;
}

void SerialWorkload::work(Client& client) {
  Rng& rng = client.api.rng;
  Runtime& runtime = client.api.runtime;
  while (!stopped_ && steps_ < plan_.serial_steps) {
    ++steps_;
    if (rng.chance(1, 3)) client.api.choose_node();
    CheckedRound& round = current_round(rng);
    if (followers_.size() < kMaxFollowers && rng.chance(1, 12)) {
      begin_to_follow(client, round);
    } else {
      send(client, round, round.round.draw(rng));
    }
    // Bursts spread the requests over the time of the faults, and make them overlap. After an
    // outage the clients catch up.
    const uint32_t burst = std::min(kBursts - 1, kBursts * steps_ / plan_.serial_steps);
    const Instant due =
        began_ + std::chrono::milliseconds(plan_.duration_ms) * 3 / 4 * burst / kBursts;
    if (const Instant now = runtime.clock().now(); now < due) (void)runtime.sleep_for(due - now);
    (void)runtime.sleep_for(rng.duration_between(0ms, rng.chance(1, 4) ? 10ms : 1ms));
  }
}

// Records the request in the round's history. Returns nullopt without a definite answer.
std::optional<serial::Reply> SerialWorkload::send(Client& client, CheckedRound& round,
                                                  const serial::Request& request) {
  serial::HttpRequest http = serial::encode(request);
  const uint64_t begun = ++position_;
  const Instant at = client.api.runtime.clock().now();
  const WallTime sent = world_.true_time();
  const bool writes = std::ranges::any_of(request.operations, &serial::Operation::writes);
  const bool has_id = writes && request.may_have_id && client.api.rng.chance(1, 2);
  if (has_id) http.headers.append("x-drumlin-request-id", fmt::format("serial-{}", begun));
  const auto record = [&](std::vector<serial::Call> calls) {
    const uint64_t ended = ++position_;
    for (serial::Call& call : calls) {
      call.client = client.number;
      call.at = at;
      call.begun = begun;
      call.ended = ended;
      round.round.record(std::move(call));
    }
  };
  ApiClient::Answer answer;
  bool answered = false;
  bool may_be_done = false;
  for (int attempt = 0; attempt < kAttempts && (has_id || !may_be_done); ++attempt) {
    round.repeated = round.repeated || may_be_done;
    answer = client.api.ask(http.method, http.target, http.body, http.headers);
    answered = answer.is_definite() && !is_not_done(answer);
    // As if the answer were lost.
    const bool repeats = answered && has_id && attempt == 0 && client.api.rng.chance(1, 5);
    if (repeats) answered = false;
    if (answered) break;
    may_be_done = may_be_done || (writes && !is_not_done(answer));
    if (stopped_) break;
    client.api.next_node();
    if (!repeats) (void)client.api.runtime.sleep_for(kPause / 2);
  }
  if (!answered) {
    if (may_be_done) record(serial::unanswered(request));
    return std::nullopt;
  }
  Result<serial::Reply> reply = serial::decode(request, answer);
  if (!reply.ok()) {
    constexpr size_t kShown = 600;
    cluster_.verdict().safety(
        "serializable",
        fmt::format("{}: {} {} {} was answered with {} {}", reply.status().message(), http.method,
                    http.target, http.body.substr(0, kShown), answer.status,
                    answer.body.substr(0, kShown)));
    return std::nullopt;
  }
  if (plan_.old_nodes != 0 && old_feature_level(plan_) < shard::kKeyPrimitives)
    forget_tokens(*reply);
  // Any other list shows each partition at its own moment.
  if (request.consistent) record(reply->calls);
  // An earlier release dates a transaction by its last entry.
  if (plan_.old_nodes == 0) dates_.on_reply(*reply, sent, world_.true_time());
  for (const serial::Reply::Digest& digest : reply->digests)
    round.round.remember(digest);
  return std::move(*reply);
}

std::optional<serial::Page> SerialWorkload::list_all(Client& client, CheckedRound& round,
                                                     size_t root) {
  serial::Request request = list_of_all(round.round.roots().at(root));
  request.values = true;
  const auto reply = send(client, round, request);
  if (!reply) return std::nullopt;
  return reply->calls.front().operations.front().page;
}

void SerialWorkload::begin_to_follow(Client& client, CheckedRound& round) {
  serial::Request request = list_of_all(round.round.roots()[0]);
  request.cursor = true;
  request.values = client.api.rng.chance(1, 2);
  const auto reply = send(client, round, request);
  if (!reply) return;
  const serial::Mirror mirror(reply->calls.front().operations.front().page);
  Follower& follower = followers_.emplace_back(Follower{&round, reply->cursor, mirror});
  if (client.api.rng.chance(1, 2)) read_changes(client, follower);
}

void SerialWorkload::read_changes(Client& client, Follower& follower) {
  const std::string& root = follower.round->round.roots()[0];
  const std::string_view space = serial::namespace_of(root);
  const std::string cursor = follower.cursor;
  const ApiClient::Answer answer = client.api.retry_until_answered(
      "GET",
      fmt::format("/v1/changes?namespace={}&prefix={}&before=true&after={}", space,
                  serial::key_of(root), uri_encode(cursor, false)),
      {}, stopped_);
  if (is_not_done(answer) || !client.api.expect("list_cursor", answer, {200})) return;
  if (follower.cursor != cursor) return;  // another client has read these changes meanwhile
  Verdict& verdict = cluster_.verdict();
  for (const std::string_view line : split(answer.body, '\n')) {
    if (line.empty()) continue;
    const boost::json::object said = boost::json::parse(line).as_object();
    follower.missed = follower.missed || said.contains("missed");
    if (follower.missed) {
      if (!clocks_may_have_skipped(cluster_, kChangesKept))
        verdict.safety("list_cursor", "changes after the cursor of a list were missed");
      return;
    }
    if (said.contains("next")) {
      follower.cursor = said.at("next").as_string();
      continue;
    }
    verdict.evaluated("list_cursor");
    const std::string wrong = follower.mirror.apply(
        {fmt::format("{}:{}", space, std::string_view(said.at("key").as_string())),
         said.contains("before") ? said.at("before").at("version").to_number<uint64_t>() : 0,
         said.at("version").to_number<uint64_t>(), said.at("change") == "deleted"});
    if (!wrong.empty()) verdict.safety("list_cursor", wrong);
  }
}

// The list is repeated, because a write of unknown outcome may still take effect.
void SerialWorkload::follow_to_end(Client& client, Follower& follower) {
  Runtime& runtime = client.api.runtime;
  const Instant began = runtime.clock().now();
  for (;; (void)runtime.sleep_for(kPause)) {
    read_changes(client, follower);
    if (follower.missed) return;
    serial::Request request = list_of_all(follower.round->round.roots()[0]);
    request.consistent = false;
    const auto reply = send(client, *follower.round, request);
    if (!reply) continue;
    const std::string wrong = follower.mirror.compare(reply->calls.front().operations.front().page);
    if (wrong.empty()) return cluster_.verdict().evaluated("list_cursor");
    if (runtime.clock().now() - kChangesArrive > std::max(began, cluster_.calm_since()))
      return cluster_.verdict().safety("list_cursor", wrong);
  }
}

void SerialWorkload::read_back() {
  if (rounds_.empty()) return;
  stopped_ = false;
  steps_ = plan_.serial_steps;
  scenes_ = plan_.reactions;
  if (plan_.reactions > 0 && cluster_.calm_since() <= world_.now())
    spawn([this](Client& client) { burst_when_calm(client); });
  spawn([this](Client& client) {
    // A node that is still of an earlier release keeps some shards from serving ranges.
    const auto may_be_refused = [&] {
      return plan_.old_nodes != 0 && !cluster_.serves_all_features();
    };
    for (CheckedRound& round : rounds_) {
      for (size_t root = 0; root < round.round.roots().size(); ++root) {
        while (!list_all(client, round, root)) {
          if (may_be_refused()) return;
        }
      }
    }
    // Each follower needs to be checked only once.
    for (; followed_ < followers_.size(); ++followed_)
      follow_to_end(client, followers_[followed_]);
  });
}

void SerialWorkload::judge() const {
  Verdict& verdict = cluster_.verdict();
  for (const CheckedRound& each : rounds_) {
    // A shard that has forgotten a request id applies the write again.
    if (each.repeated && clocks_may_have_skipped(cluster_, kNamesKept)) continue;
    const std::vector<serial::Call>& history = each.round.history();
    const serial::Ruling ruling = serial::search(history, kMaxSearchSteps);
    if (ruling.kind == serial::Ruling::Kind::kGaveUp) {
      verdict.evaluated("unsearched");
      continue;
    }
    verdict.evaluated("serializable", history.size());
    if (ruling.kind == serial::Ruling::Kind::kIllegal)
      verdict.safety("serializable", serial::explain(history, ruling));
  }
}

}  // namespace drumlin::sim
