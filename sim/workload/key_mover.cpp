#include "sim/workload/key_mover.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <utility>

namespace drumlin::sim {
namespace {

namespace json = boost::json;

constexpr uint32_t kCoins = 4;
constexpr uint32_t kBoxes = 5;
constexpr std::string_view kMoves = "/v1/transactions";

std::string coin_in(uint64_t coin, uint64_t box) {
  return fmt::format("coin {} in {}", coin, box);
}

std::string coin_of(const std::string& name) {
  return name.substr(0, name.find(" in "));
}

json::object transaction(json::array writes) {
  return {{"namespace", "bank"}, {"writes", std::move(writes)}};
}

}  // namespace

bool KeyMover::create_keys(ApiClient& client) {
  json::array writes;
  for (uint32_t i = 0; i < kCoins; ++i)
    writes.push_back({{"key", coin_in(i, 0)}, {"value", coin_in(i, 0)}});
  // The transaction is named, so that a late retry does not create the keys again.
  json::object request = transaction(std::move(writes));
  request["name"] = "coins";
  return client
             .retry_until_answered("POST", std::string(kMoves), json::serialize(request), stopped_)
             .status == 200;
}

std::optional<std::set<std::string>> KeyMover::look(ApiClient& client) {
  const auto answer =
      client.retry_until_answered("GET", "/v1/kv/bank?prefix=coin&limit=100", "", stopped_);
  json::error_code error;
  const json::value body = json::parse(answer.body, error);
  if (!client.expect("coins", answer, {200}) || error) return std::nullopt;
  verdict_.evaluated("coins");
  std::set<std::string> names;
  std::map<std::string, int> seen;
  for (const json::value& each : body.at("keys").as_array()) {
    const std::string name(each.at("key").as_string());
    names.insert(name);
    ++seen[coin_of(name)];
  }
  const bool once =
      std::all_of(seen.begin(), seen.end(), [](const auto& coin) { return coin.second == 1; });
  if (!once || seen.size() != kCoins) {
    verdict_.safety("coins",
                    fmt::format("a list shows not every coin once: {}", fmt::join(names, ", ")));
  }
  return names;
}

void KeyMover::move(ApiClient& client) {
  const auto names = look(client);
  if (!names || names->size() < 2) return;
  auto one = names->begin();
  std::advance(one, client.rng.below(names->size()));
  auto other = names->begin();
  std::advance(other, client.rng.below(names->size()));
  const auto moved = [](const std::string& from, const std::string& to) {
    return json::object{{"key", to}, {"move_from", {{"key", from}}}};
  };
  json::array writes;
  if (one != other && client.rng.chance(1, 4)) {
    // Each gets the value that the other one had.
    writes = {moved(*one, *other), moved(*other, *one)};
  } else {
    const uint64_t box = client.rng.below(kBoxes);
    writes = {moved(*one, coin_of(*one) + fmt::format(" in {}", box))};
  }
  const std::string request = json::serialize(transaction(std::move(writes)));
  // 412: another client has moved the coin meanwhile.
  client.expect("coins",
                client.retry_until_answered("POST", std::string(kMoves), request, stopped_),
                {200, 412});
}

}  // namespace drumlin::sim
