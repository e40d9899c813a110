#include "sim/workload/ledger/ledger_workload.h"
#include <fmt/format.h>
#include <algorithm>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include "sim/plan/old_release.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

constexpr uint64_t kRanks = 10;
constexpr size_t kMinValueBytes = 20;
constexpr std::array<std::string_view, 2> kIndexedFields = {"rank", "tier"};
constexpr char kIndexTarget[] = "/v1/indexes/rank?namespace=ledger";
constexpr std::string_view kNotification =
    "<NotificationConfiguration><QueueConfiguration><Queue>arn:aws:sqs:::receiver</Queue>"
    "<Event>s3:ObjectCreated:*</Event><Event>s3:ObjectRemoved:*</Event></QueueConfiguration></"
    "NotificationConfiguration>";
constexpr std::string_view kVersioning =
    "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>";

json::object place_of(const std::string& key) {
  return {{Ledger::in_bucket(key) ? "bucket" : "namespace", kLedger}, {"key", key}};
}

}  // namespace

LedgerWorkload::LedgerWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      verdict_(verdict),
      receiver_(plan.ledger_steps > 0 ? &world.client_runtime("webhook") : nullptr),
      unchecked_({}, false),
      catalogue_(verdict),
      by_workers_(ledger_, false),
      by_webhook_(ledger_, true) {
  if (plan.ledger_steps > 0) catalogue_.follow(world, cluster);
}

void LedgerWorkload::spawn(void (LedgerWorkload::*body)(Client&)) {
  ++busy_;
  const uint32_t number = ++clients_;
  const std::string name = fmt::format("ledger-{}", number);
  Runtime& runtime = world_.client_runtime(name);
  runtime.spawn("ledger", [this, &runtime, name, number, body] {
    Client client{
        {world_, runtime, cluster_, unchecked_, name, 700 + number, stopped_},
        {runtime, world_.stream(name + "/api"), cluster_, 1 + number % plan_.nodes, plan_.nodes}};
    (this->*body)(client);
    --busy_;
  });
}

void LedgerWorkload::start() {
  if (receiver_ == nullptr) return;
  receiver_->spawn("webhook", [this] { receive(); });
  spawn(&LedgerWorkload::write);
}

void LedgerWorkload::read_back() {
  if (!opened_ || std::exchange(settling_, true)) return;
  stopped_ = false;
  spawn(&LedgerWorkload::settle);
}

// Both consumers exist before the first step.
bool LedgerWorkload::open(Client& client) {
  const auto until_done = [&](const auto& request) {
    while (!stopped_ && request() / 100 != 2)
      (void)client.api.runtime.sleep_for(300ms);
  };
  const auto by_api = [&](const char* target) {
    until_done([&] { return client.api.retry_until_answered("PUT", target, {}, stopped_).status; });
  };
  const auto by_s3 = [&](const char* target, std::string_view body) {
    until_done([&] {
      return client.s3
          .retry_until_answered([&](const Endpoint& node) {
            return client.s3.s3.put(node, target, body, "ledger", Encoding::kSigned);
          })
          .status;
    });
  };
  source_ = body_of("ledger", std::min<size_t>(plan_.inline_bytes, 20'000) + 2000);
  by_api("/v1/kv/ledger");
  by_api("/v1/consumers/workers?namespace=ledger");
  by_s3("/ledger", {});
  by_s3("/ledger/object%20source", source_);
  if (client.api.rng.chance(1, 2)) by_s3("/ledger?versioning", kVersioning);
  by_s3("/ledger?notification", kNotification);
  begin_to_follow(client);
  open_queue(client);
  return !stopped_;
}

void LedgerWorkload::write(Client& client) {
  opened_ = open(client);
  if (!opened_) return;
  spawn(&LedgerWorkload::work);
  spawn(&LedgerWorkload::work);
  spawn(&LedgerWorkload::back_up);
  if (follower_) spawn(&LedgerWorkload::follow);
  for (int i = 0; jobs_ && i < 3; ++i)
    spawn(&LedgerWorkload::work_on_jobs);
  Rng& rng = client.api.rng;
  while (writing()) {
    // Most steps follow each other at once, so that backup cuts and index builds overlap with some.
    if (rng.chance(1, 2)) (void)client.api.runtime.sleep_for(think_time(rng));
    add_step(rng);
    if (!send_step(client)) return;
    if (rng.chance(1, 5)) check_lag(client);
    if (!rng.chance(1, 3) || !search(client)) continue;
    const uint64_t what = rng.below(4);
    if (what == 0) client.api.ask("DELETE", kIndexTarget, {});
    if (what == 1) declare_index(client);
  }
}

void LedgerWorkload::add_step(Rng& rng) {
  const size_t number = ledger_.steps.size();
  const auto value = [&] {
    const uint64_t tier = rng.below(kRanks);
    return fmt::format(R"({{"tier":{},"rank":{:<{}}}})", tier, rng.below(kRanks),
                       kMinValueBytes + number);
  };
  const Ledger::Content now = ledger_.content();
  Ledger::Step step{{{Ledger::marker(number), value()}}, world_.true_time()};
  for (uint64_t i = rng.below(4); i > 0; --i) {
    const bool object = rng.chance(1, 2);
    const std::string key =
        fmt::format("{}{}", object ? "object" : "value", rng.below(kLedgerKeys));
    step.writes[key] = object && rng.chance(1, 4) ? source_ : value();
    if (now.contains(key) && rng.chance(1, 4)) step.writes[key].clear();
  }
  step.is_dated_by_commit = plan_.old_nodes == 0 ||
                            old_feature_level(plan_) >= shard::kCommitTimes ||
                            cluster_.serves_all_features();
  ledger_.steps.push_back(std::move(step));
  step_in_doubt_ = false;
}

// False: the clients were stopped before the answer.
bool LedgerWorkload::send_step(Client& client) {
  json::array writes;
  for (const auto& [key, value] : ledger_.steps.back().writes) {
    json::object write = place_of(key);
    if (value.empty()) {
      write["delete"] = true;
    } else if (value == source_) {
      write["copy_from"] = place_of(kLedgerSource);
    } else {
      write["value"] = value;
    }
    writes.push_back(std::move(write));
  }
  json::object once = place_of(Ledger::marker(ledger_.steps.size() - 1));
  once["absent"] = true;
  json::object request{{"writes", std::move(writes)}};
  request["conditions"].emplace_array().push_back(std::move(once));
  while (!stopped_) {
    const Instant began = world_.now();
    const auto answer = client.api.retry_until_answered("POST", "/v1/transactions",
                                                        json::serialize(request), stopped_);
    step_in_doubt_ =
        step_in_doubt_ || answer.repeated || answer.status == 0 || answer.status == 500;
    // The marker exists only if an attempt with an unknown outcome has created it.
    if (answer.status == 200 || (answer.status == 412 && step_in_doubt_)) {
      ledger_.steps.back().answered = world_.true_time();
      return true;
    }
    if (answer.status / 100 == 4 && !met_change(answer, began))
      verdict_.safety("bank", "a step of the ledger was refused: " + answer.body);
    (void)client.api.runtime.sleep_for(200ms);
  }
  return false;
}

bool LedgerWorkload::met_change(const ApiClient::Answer& answer, Instant began) {
  return answer.is("ConcurrentChange") && (catalogue_.may_be_changing("ledger", began) ||
                                           catalogue_.may_be_changing("~ledger", began));
}

// Creates the index, or replaces it by one of another field.
void LedgerWorkload::declare_index(Client& client) {
  const std::string_view field = client.api.rng.pick(kIndexedFields);
  client.api.ask("PUT", fmt::format("{}&field=json:/{}&type=number", kIndexTarget, field), {});
}

// Declares the index if it is missing. Returns false without a complete answer.
bool LedgerWorkload::search(Client& client) {
  const uint64_t min = client.api.rng.below(kRanks / 2);
  const std::string target =
      fmt::format("/v1/search?namespace=ledger&where=rank%3E={}&limit={}&after=", min,
                  client.api.rng.between(4, 30));
  using Found = std::vector<std::pair<uint64_t, std::string>>;
  Found found;
  const Instant began = world_.now();
  const auto was_indexed = [&](std::string_view field) {
    return catalogue_.bucket("~ledger").held(began, [&](const BucketSnapshot& state) {
      const std::string& spec = state.setting("index:rank").value;
      return field.empty() ? spec.empty() : spec.find(fmt::format("/{}", field)) != spec.npos;
    });
  };
  for (std::string next;;) {
    const auto answer = client.api.retry_until_answered("GET", target + next, {}, stopped_);
    // A search needs its index, and all its pages the same one.
    if (answer.status == 400 &&
        (was_indexed("") || std::ranges::all_of(kIndexedFields, was_indexed))) {
      declare_index(client);
      return false;
    }
    // Existing objects are indexed in the background (docs/KEY_VALUE.md).
    if (answer.is("IndexNotReady") || met_change(answer, began)) return false;
    if (!client.api.expect("index", answer, {200})) return false;
    const json::object page = json::parse(answer.body).as_object();
    for (const json::value& each : page.at("objects").as_array())
      found.emplace_back(each.at("field").to_number<uint64_t>(), each.at("key").as_string());
    if (!page.contains("next")) break;
    next = page.at("next").as_string();
  }
  verdict_.evaluated("index");
  for (const std::string_view field : kIndexedFields) {
    if (!was_indexed(field)) continue;
    Found stored;
    for (const auto& [key, value] : ledger_.content()) {
      if (Ledger::in_bucket(key)) continue;
      const auto number = json::parse(value).at(field).to_number<uint64_t>();
      if (number >= min) stored.emplace_back(number, key);
    }
    std::sort(stored.begin(), stored.end());
    if (found == stored) return true;
  }
  verdict_.safety("index", fmt::format("a search for a field >= {} found {} keys, which are not "
                                       "those that are stored",
                                       min, found.size()));
  return true;
}

void LedgerWorkload::settle(Client& client) {
  Runtime& runtime = client.api.runtime;
  if (ledger_.answered() < ledger_.steps.size()) send_step(client);
  spawn(&LedgerWorkload::restore);
  while (!search(client))
    (void)runtime.sleep_for(500ms);
  if (jobs_) drain_queue(client);
  while (!by_workers_.all())
    pull(client);
  while (follower_ && !follower_->missed && !follower_->received.all())
    read_changes(client);
  while (!by_webhook_.all())
    (void)runtime.sleep_for(200ms);
  // A group that lags would keep the nodes from becoming idle.
  while (client.api
             .retry_until_answered("DELETE", "/v1/consumers/workers?namespace=ledger", {}, stopped_)
             .status != 204)
    (void)runtime.sleep_for(200ms);
}

}  // namespace drumlin::sim
