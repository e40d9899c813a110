#include "sim/workload/bank.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <utility>

#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

namespace json = boost::json;

constexpr uint32_t kAccounts = 6;
constexpr int64_t kFirst = 100;  // initial balance of each account
constexpr uint32_t kClients = 3;

std::string account(uint32_t number) {
  return "account " + std::to_string(number % kAccounts);
}

json::object place(uint32_t number) {
  return {{"key", account(number)}};
}

std::string request(json::object fields) {
  fields["namespace"] = "bank";
  return json::serialize(fields);
}

std::optional<json::object> parse_answer(const std::string& body) {
  json::error_code error;
  json::value value = json::parse(body, error);
  if (error || !value.is_object()) return std::nullopt;
  return std::move(value.get_object());
}

}  // namespace

BankWorkload::BankWorkload(World& world, const Plan& plan, Cluster& cluster, Verdict& verdict)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      verdict_(verdict),
      key_mover_(verdict, stopped_) {}

void BankWorkload::spawn(uint32_t number, void (BankWorkload::*body)(ApiClient&)) {
  ++busy_;
  Runtime& runtime = world_.client_runtime(fmt::format("bank-{}", number));
  runtime.spawn("bank", [this, &runtime, number, body] {
    ApiClient client(runtime, world_.stream(fmt::format("bank/{}", number)), cluster_,
                     1 + number % plan_.nodes, plan_.nodes);
    (this->*body)(client);
    --busy_;
  });
}

void BankWorkload::start() {
  if (plan_.transfers > 0) spawn(0, &BankWorkload::open);
}

void BankWorkload::read_back() {
  if (opened_) spawn(kClients + 1, &BankWorkload::verify_all);
}

void BankWorkload::open(ApiClient& client) {
  json::array writes;
  for (uint32_t i = 0; i < kAccounts; ++i)
    writes.push_back({{"key", account(i)}, {"value", std::to_string(kFirst)}});
  const std::string money = request({{"name", "open"}, {"writes", std::move(writes)}});
  while (!stopped_ && !opened_) {
    const int made = client.retry_until_answered("PUT", "/v1/kv/bank", "", stopped_).status;
    if (made == 200 || made == 201) {
      opened_ =
          client.retry_until_answered("POST", "/v1/transactions", money, stopped_).status == 200 &&
          key_mover_.create_keys(client);
    }
    if (!opened_) (void)client.runtime.sleep_for(1s);
  }
  for (uint32_t c = 1; c <= kClients && opened_; ++c)
    spawn(c, &BankWorkload::trade);
}

void BankWorkload::trade(ApiClient& client) {
  while (!stopped_ && transfers_ < plan_.transfers) {
    ++transfers_;
    (void)client.runtime.sleep_for(think_time(client.rng));
    if (client.rng.chance(1, 4)) {
      watch_coins(client);
    } else if (client.rng.chance(1, 3)) {
      audit(client);
    } else {
      transfer(client);
    }
  }
}

std::optional<std::map<std::string, BankWorkload::Account>> BankWorkload::read(ApiClient& client,
                                                                               uint32_t first,
                                                                               uint32_t count) {
  json::array reads;
  for (uint32_t i = 0; i < count; ++i)
    reads.push_back(place(first + i));
  const ApiClient::Answer answer = client.retry_until_answered(
      "POST", "/v1/transactions", request({{"reads", std::move(reads)}}), stopped_);
  const auto body = parse_answer(answer.body);
  if (!client.expect("bank", answer, {200}) || !body) return std::nullopt;
  std::map<std::string, Account> out;
  const json::array& values = body->at("reads").as_array();
  for (uint32_t i = 0; i < count; ++i) {
    const json::object& value = values.at(i).as_object();
    if (!value.contains("value")) {
      verdict_.safety("bank", account(first + i) + " is gone");
      return std::nullopt;
    }
    out[account(first + i)] = {std::stoll(std::string(value.at("value").as_string())),
                               value.at("version").to_number<uint64_t>()};
  }
  return out;
}

// False: no answer.
bool BankWorkload::audit(ApiClient& client) {
  const auto accounts = read(client, 0, kAccounts);
  if (!accounts) return false;
  verdict_.evaluated("bank");
  int64_t sum = 0;
  for (const auto& [name, each] : *accounts)
    sum += each.money;
  if (sum != kFirst * kAccounts) {
    verdict_.safety("bank", fmt::format("all accounts together have {} instead of {}", sum,
                                        kFirst * kAccounts));
  }
  return true;
}

void BankWorkload::transfer(ApiClient& client) {
  const auto from = static_cast<uint32_t>(client.rng.below(kAccounts));
  const auto accounts = read(client, from, 2);
  if (!accounts) return;
  const auto amount = static_cast<int64_t>(client.rng.below(20));
  json::array conditions, writes;
  for (uint32_t i = 0; i < 2; ++i) {
    const Account& now = accounts->at(account(from + i));
    conditions.push_back({{"key", account(from + i)}, {"version", now.version}});
    writes.push_back({{"key", account(from + i)},
                      {"value", std::to_string(now.money + (i == 0 ? -amount : amount))}});
  }
  const std::string name = fmt::format("transfer {}", outcomes_.size());
  outcomes_[name] = Outcome::kNothing;
  const std::string body = request(
      {{"name", name}, {"conditions", std::move(conditions)}, {"writes", std::move(writes)}});
  if (client.rng.chance(1, 4)) repeat(client.runtime, name, body);
  const ApiClient::Answer answer =
      client.retry_until_answered("POST", "/v1/transactions", body, stopped_);
  note(client, name, answer);
  if (answer.status == 200) check_versions(client, from, answer.body);
  if (client.rng.chance(1, 3)) check_name(client, name);
  if (outcomes_.size() % 4 == 0) reuse_name(client, name);
}

// If this transaction were applied, it would destroy money.
void BankWorkload::reuse_name(ApiClient& client, const std::string& name) {
  // A clock that jumps during the request would let the name expire, and the money vanish.
  const bool may_jump = plan_.has(FaultKind::kClock);
  if (outcomes_.at(name) == Outcome::kNothing || may_jump) return;
  json::array writes;
  writes.push_back(json::object{{"key", account(0)}, {"value", "-1000000"}});
  const ApiClient::Answer answer = client.ask(
      "POST", "/v1/transactions", request({{"name", name}, {"writes", std::move(writes)}}));
  if (answer.status == 0 || answer.status >= 500) return;
  verdict_.evaluated("named");
  if (answer.status != 409) {
    verdict_.safety("named", fmt::format("{} was used for other writes: {}", name, answer.body));
  }
}

// Keeps listing the coins while other clients move them.
void BankWorkload::watch_coins(ApiClient& client) {
  constexpr int kMovers = 2, kMoves = 3, kMaxLooks = 24;
  const auto moving = std::make_shared<int>(kMovers);
  for (int i = 0; i < kMovers; ++i) {
    const std::string name = fmt::format("mover-{}-{}", transfers_, i);
    const uint32_t first = 1 + (transfers_ + static_cast<uint32_t>(i)) % plan_.nodes;
    Runtime& runtime = client.runtime;
    ++busy_;
    runtime.spawn("bank", [this, &runtime, moving, name, first] {
      ApiClient mover(runtime, world_.stream(name), cluster_, first, plan_.nodes);
      for (int move = 0; move < kMoves && !stopped_; ++move)
        key_mover_.move(mover);
      --*moving;
      --busy_;
    });
  }
  for (int looks = 0; looks < kMaxLooks && *moving != 0 && key_mover_.look(client); ++looks)
    (void)client.runtime.sleep_for(client.rng.duration_between(0ms, 5ms));
}

// Simulates a client that retries early: the same transaction, concurrently through another node.
void BankWorkload::repeat(Runtime& runtime, const std::string& name, const std::string& body) {
  ++busy_;
  runtime.spawn("bank", [this, &runtime, name, body] {
    ApiClient client(runtime, world_.stream(name), cluster_,
                     1 + static_cast<uint32_t>(outcomes_.size()) % plan_.nodes, plan_.nodes);
    note(client, name, client.ask("POST", "/v1/transactions", body));
    --busy_;
  });
}

// Names are kept for 15 minutes (docs/KEY_VALUE.md).
bool BankWorkload::names_may_expire() const {
  return clocks_may_have_skipped(cluster_, kNamesKept);
}

void BankWorkload::note(ApiClient& client, const std::string& name,
                        const ApiClient::Answer& answer) {
  if (!client.expect("bank", answer, {200, 412})) return;
  const Outcome now = answer.status == 200 ? Outcome::kCommitted : Outcome::kAborted;
  Outcome& told = outcomes_.at(name);
  if (told != Outcome::kNothing && told != now && !names_may_expire()) {
    verdict_.safety("named", name + " was answered with 200 and with 412");
  }
  told = now;
}

// A client that was given a version must not read an earlier one. Readers take no locks.
void BankWorkload::check_versions(ApiClient& client, uint32_t from, const std::string& answer) {
  const auto body = parse_answer(answer);
  if (!body) return;
  for (uint32_t i = 0; i < 2; ++i) {
    const json::value& written = body->at("writes").as_array().at(i);
    const auto wanted = written.as_object().at("version").to_number<uint64_t>();
    const ApiClient::Answer got = client.retry_until_answered(
        "POST", "/v1/batch", request({{"operations", json::array{place(from + i)}}}), stopped_);
    const auto now = parse_answer(got.body);
    if (!client.expect("bank", got, {200}) || !now) continue;
    verdict_.evaluated("bank");
    const json::object& value = now->at("results").as_array().at(0).as_object();
    if (!value.contains("version") || value.at("version").to_number<uint64_t>() < wanted) {
      verdict_.safety("bank", fmt::format("{} was written with version {}, and later has {}",
                                          account(from + i), wanted, got.body));
    }
  }
}

// False: no answer.
bool BankWorkload::check_name(ApiClient& client, const std::string& name) {
  const Outcome told = outcomes_.at(name);
  if (told == Outcome::kNothing || names_may_expire()) return true;
  std::string target = "/v1/transactions/" + name;
  target.replace(target.find(' '), 1, "%20");
  const ApiClient::Answer answer = client.retry_until_answered("GET", target, "", stopped_);
  const auto body = parse_answer(answer.body);
  if (answer.status == 0 || answer.status >= 500 || !body) return false;
  if (names_may_expire()) return true;
  verdict_.evaluated("named");
  const json::value* const state = body->if_contains("state");
  const std::string_view wanted = told == Outcome::kCommitted ? "committed" : "aborted";
  if (state == nullptr || state->as_string() != wanted) {
    verdict_.safety("named", fmt::format("{}: the client was told \"{}\", and now: {}", name,
                                         wanted, answer.body));
  }
  return true;
}

void BankWorkload::verify_all(ApiClient& client) {
  stopped_ = false;
  while (!audit(client) || !key_mover_.look(client))
    (void)client.runtime.sleep_for(200ms);
  for (const auto& [name, told] : outcomes_) {
    while (!check_name(client, name))
      (void)client.runtime.sleep_for(200ms);
  }
}

}  // namespace drumlin::sim
