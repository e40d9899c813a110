#include "sim/script/script_clients.h"

#include <fmt/format.h>

#include <boost/json.hpp>
#include <charconv>
#include <numeric>
#include <utility>

#include "base/text/text.h"

namespace drumlin::sim {
namespace {

constexpr Duration kScriptRetryPause = 200ms;
constexpr int kForbidden = 403;  // of a site that takes no writes
constexpr int kNotDone = 503;

std::string key_target(size_t key) {
  return fmt::format("/v1/kv/{}/{}", kScriptNamespace, kScriptKeys.at(key));
}

std::string request_words(const Action& action) {
  const auto key = [&](size_t position) { return kScriptKeys.at(action.keys.at(position)); };
  if (action.verb == Action::Verb::kPut) return fmt::format("write {} = {}", key(0), action.number);
  if (action.verb == Action::Verb::kTransfer)
    return fmt::format("transfer {} from {} to {}", action.number, key(0), key(1));
  std::vector<std::string> names;
  names.reserve(action.keys.size());
  for (const size_t each : action.keys)
    names.emplace_back(kScriptKeys.at(each));
  return "read " + join(names);
}

ApiClient::Answer ask_for(ApiClient& client, const Action& action) {
  if (action.verb == Action::Verb::kPut)
    return client.ask("PUT", key_target(action.keys[0]), std::to_string(action.number));
  if (action.keys.size() == 1) return client.ask("GET", key_target(action.keys[0]), "");
  const bool reads = action.verb == Action::Verb::kGet;
  boost::json::array operations;
  for (const size_t key : action.keys) {
    boost::json::object operation{{"key", kScriptKeys.at(key)}};
    if (!reads) operation["add"] = operations.empty() ? -action.number : action.number;
    operations.push_back(std::move(operation));
  }
  const boost::json::object body{{"namespace", kScriptNamespace},
                                 {reads ? "reads" : "writes", std::move(operations)}};
  return client.ask("POST", "/v1/transactions", boost::json::serialize(body));
}

// The text at this JSON pointer, or an empty one.
std::string text_in_body(const std::string& body, const std::string& pointer) {
  boost::json::error_code error;
  const boost::json::value all = boost::json::parse(body, error);
  const boost::json::value* const found = all.find_pointer(pointer, error);
  return found != nullptr && found->is_string() ? std::string(found->get_string()) : "";
}

// Nothing if the answer lacks a number.
std::optional<Balances> balances_in(const Action& action, const std::string& body) {
  Balances out{};
  for (size_t i = 0; i < action.keys.size(); ++i) {
    const std::string_view list = action.verb == Action::Verb::kGet ? "reads" : "writes";
    std::string text = text_in_body(body, fmt::format("/{}/{}/value", list, i));
    if (action.keys.size() == 1)
      text = action.verb == Action::Verb::kPut ? std::to_string(action.number) : body;
    const char* const end = text.data() + text.size();
    const auto read = std::from_chars(text.data(), end, out.at(action.keys[i]));
    if (read.ec != std::errc() || read.ptr != end) return std::nullopt;
  }
  return out;
}

bool has_no_effect(const ApiClient::Answer& answer) {
  return answer.unsent || answer.status == kNotDone || answer.is_definite();
}

std::string failure_words(const ApiClient::Answer& answer, bool writes) {
  if (answer.unsent) return "not sent: the node cannot be reached";
  if (answer.status == 0) return writes ? "no answer: the outcome is unknown" : "no answer";
  const std::string_view verdict = has_no_effect(answer) || !writes ? "refused" : "outcome unknown";
  return fmt::format("{}: {}", verdict, text_in_body(answer.body, "/message"));
}

ApiClient::Answer insist(ApiClient& client, std::string_view method, const std::string& target,
                         const std::string& body = "") {
  for (;; client.runtime.sleep_for(kScriptRetryPause).ignore()) {
    ApiClient::Answer answer = client.ask(method, target, body);
    if (answer.status / 100 == 2) return answer;
  }
}

}  // namespace

ScriptClients::ScriptClients(World& world, const Plan& plan, const ScriptNodes& nodes,
                             RunObserver& observer)
    : world_(world), plan_(plan), nodes_(nodes), observer_(observer) {}

void ScriptClients::spawn(uint32_t node, std::function<void(ApiClient&)> work) {
  ++busy_;
  runtime_.spawn("client", [this, place = nodes_.at(node), work = std::move(work)] {
    ApiClient client(runtime_, world_.stream("script"), place.cluster(), place.node,
                     place.cluster().nodes());
    work(client);
    --busy_;
  });
}

void ScriptClients::prepare() {
  spawn(1, [this](ApiClient& client) {
    insist(client, "PUT", fmt::format("/v1/kv/{}", kScriptNamespace));
    for (size_t key = 0; key < kScriptKeys.size(); ++key)
      insist(client, "PUT", key_target(key), std::to_string(kFirstBalance));
    // Each node then knows the namespace, and need not ask shard 0 in the middle of a lesson.
    for (uint32_t node = 1; node <= plan_.nodes; ++node) {
      client.use_node(node);
      insist(client, "GET", key_target(0));
    }
    if (nodes_.has_standby()) spawn(nodes_.number_of(1, 1), [this](auto& own) { pair_sites(own); });
  });
}

void ScriptClients::pair_sites(ApiClient& client) {
  std::string target = fmt::format("/v1/site/follow?plain-http&max-lag={}ms", plan_.max_lag_ms);
  for (uint32_t number = 1; number <= nodes_.size(); ++number) {
    const ScriptNodes::Place place = nodes_.at(number);
    target += fmt::format("&{}=http://{}", place.cluster().site() == 1 ? "own-url" : "url",
                          place.cluster().api(place.node).to_string());
  }
  insist(client, "POST", target);
  while (!insist(client, "GET", "/v1/site").body.contains("\"lag_s\""))
    client.runtime.sleep_for(kScriptRetryPause).ignore();
}

void ScriptClients::send(const Action& action) {
  if (action.verb == Action::Verb::kPromote) {
    const uint32_t node = nodes_.number_of(1, 1);
    return spawn(node, [this, node](ApiClient& client) { promote(client, node); });
  }
  spawn(action.node, [this, action](ApiClient& client) { request(client, action); });
}

void ScriptClients::read_back() {
  const auto read_at = [this](uint32_t node) {
    Action action;
    action.verb = Action::Verb::kGet;
    action.node = node;
    action.keys.resize(kScriptKeys.size());
    std::ranges::iota(action.keys, size_t{0});
    spawn(node, [this, action](ApiClient& client) {
      while (!request(client, action))
        client.runtime.sleep_for(1s).ignore();
    });
  };
  if (!nodes_.has_standby()) return read_at(1);
  const uint32_t standby = nodes_.number_of(1, 1);
  spawn(standby, [=](ApiClient& client) {
    const bool is_promoted =
        text_in_body(insist(client, "GET", "/v1/site").body, "/role") == "primary";
    read_at(is_promoted ? standby : 1);
  });
}

size_t ScriptClients::begin(uint32_t node, const std::string& words) {
  observer_.on_script_request(node, words);
  return counts_.begun++;
}

void ScriptClients::promote(ApiClient& client, uint32_t node) {
  const size_t number = begin(node, "promote the standby");
  ApiClient::Answer answer = client.ask("POST", "/v1/site/promote", "");
  // The promotion continues after the request has timed out, so poll the site's status.
  for (bool asks = !has_no_effect(answer); asks;
       client.runtime.sleep_for(kScriptRetryPause).ignore()) {
    const ApiClient::Answer site = client.ask("GET", "/v1/site", "");
    if (site.status == 200 && text_in_body(site.body, "/role") == "primary") answer = site;
    asks = site.status == 200 && text_in_body(site.body, "/step") == "promoting";
  }
  const bool succeeded = answer.status / 100 == 2;
  ++(has_no_effect(answer) ? counts_.answered : counts_.unknown);
  counts_.succeeded += succeeded ? 1 : 0;
  observer_.on_script_answer(number, answer.status,
                             succeeded ? "done" : failure_words(answer, true), "");
}

bool ScriptClients::request(ApiClient& client, const Action& action) {
  const Cluster& cluster = nodes_.at(action.node).cluster();
  BalanceChecker& checker = checkers_.at(cluster.site());
  const Instant began = world_.now();
  const size_t number = begin(action.node, request_words(action));
  checker.begin(number, action);
  const ApiClient::Answer answer = ask_for(client, action);
  ++(has_no_effect(answer) ? counts_.answered : counts_.unknown);
  const auto seen = answer.status / 100 == 2 ? balances_in(action, answer.body) : std::nullopt;
  if (seen) {
    ++counts_.succeeded;
    const std::string wrong = judge(number, action, *seen, began);
    const std::string values = words_for(*seen, action.keys);
    observer_.on_script_answer(number, answer.status,
                               action.verb == Action::Verb::kGet ? values : "done: " + values,
                               wrong);
    return true;
  }
  if (has_no_effect(answer)) checker.refused(number);
  const bool is_explained =
      !answer.is_definite() || (answer.status == kForbidden && nodes_.has_standby());
  const std::string wrong = is_explained ? "" : "nothing explains this answer: " + answer.body;
  if (!is_explained) nodes_.primary().verdict().safety("answer", wrong);
  observer_.on_script_answer(number, answer.status,
                             failure_words(answer, action.verb != Action::Verb::kGet), wrong);
  return false;
}

std::string ScriptClients::judge(size_t request, const Action& action, const Balances& seen,
                                 Instant began) {
  const uint32_t site = nodes_.at(action.node).cluster().site();
  const bool writes = action.verb != Action::Verb::kGet;
  if (site == 1 && !standby_writes_from_) checkers_[1].allow(checkers_[0].past());
  if (site == 1 && writes && !standby_writes_from_) standby_writes_from_ = world_.now();
  std::string checker = "balances";
  std::string wrong = checkers_.at(site).done(request, seen);
  if (site == 0 && writes && plan_.max_lag_ms != 0 &&
      began > standby_writes_from_.value_or(kNever)) {
    checker = "two_writers";
    wrong = "the former primary takes this write, although the standby has taken one before";
  }
  Verdict& verdict = nodes_.primary().verdict();
  verdict.evaluated("balances");
  if (!wrong.empty())
    verdict.safety(checker,
                   fmt::format("node {}, {}: {}", action.node, request_words(action), wrong));
  return wrong;
}

}  // namespace drumlin::sim
