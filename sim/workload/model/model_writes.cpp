// The writes of ModelClient.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <map>
#include <set>

#include "base/text/text.h"
#include "base/text/utc.h"
#include "sim/workload/model/model_client.h"

namespace drumlin::sim {
namespace {

using WriteKind = KeyModel::Operation::Kind;

uint64_t version_of_result(const boost::json::value& result) {
  const boost::json::value* const version = result.as_object().if_contains("version");
  return version == nullptr ? 0 : version->to_number<uint64_t>();
}

}  // namespace

KeyModel::Value ModelClient::draw_value(Store store) {
  KeyModel::Value out;
  if (store != KeyModel::kNamespace && rng().chance(3, 4)) out.colour = rng().pick(kModelWords);
  if (rng().chance(1, 6)) {
    out.bytes = std::string(rng().below(3) * 20, '#');
    return out;
  }
  // The other fields have the same names at another depth.
  boost::json::object fields{{"inner", boost::json::object{{"n", 99}, {"s", "inner"}}},
                             {"list", boost::json::array{1, "n", nullptr}}};
  if (rng().chance(5, 6)) fields["n"] = *(out.n = static_cast<int64_t>(rng().below(7)) - 3);
  if (rng().chance(5, 6)) fields["s"] = *(out.s = rng().pick(kModelWords));
  out.bytes = boost::json::serialize(fields);
  if (store == KeyModel::kNamespace && out.n > 1) out.bytes.resize(kMaxBytesInChange + 1, ' ');
  return out;
}

// Most conditions hold.
void ModelClient::draw_condition(Operation& op) {
  const KeyModel::Value* const now = model_.find(op.place);
  const bool wrong = rng().chance(1, 5);
  if ((now == nullptr) != wrong && rng().chance(now == nullptr ? 2 : 1, 2)) {
    op.absent = true;
  } else if (!(wrong && now != nullptr) && rng().chance(1, 3)) {
    op.present = true;
  } else {
    op.version = (now == nullptr ? 0 : now->version) + (wrong ? 1 : 0);
  }
}

KeyModel::Operation ModelClient::draw_operation(const Place& place, bool in_transaction) {
  Operation op{WriteKind::kPut, place, false, false, 0, draw_value(place.store)};
  const uint64_t roll = rng().below(in_transaction ? 10 : 5);
  if (roll == 0) {
    op.kind = WriteKind::kDelete;
    op.value = {};
  } else if (roll == 5 && op.value.colour) {
    op.kind = WriteKind::kDescribe;
  } else if (roll > 5) {
    op.kind = roll < 8 ? WriteKind::kCopy : WriteKind::kMove;
    op.source = draw_place();
    for (int tries = 0; tries < 3 && model_.find(op.source) == nullptr; ++tries)
      op.source = draw_place();
    if (const auto* const source = model_.find(op.source); source != nullptr && rng().chance(1, 3))
      op.source_version = source->version + (rng().chance(1, 5) ? 1 : 0);
    if (roll == 6) {
      op.source = {KeyModel::kUploads, rng().chance(3, 4) ? "large" : "small"};
      op.source_version = 0;
    }
    if (rng().chance(2, 3)) op.value.colour.reset();
  }
  if (rng().chance(1, 3)) draw_condition(op);
  return op;
}

boost::json::object ModelClient::json_of(const Operation& op) {
  boost::json::object out = json_of(op.place);
  if (op.absent) out["absent"] = true;
  if (op.present) out["present"] = true;
  if (op.version != 0) out["version"] = op.version;
  if (op.kind == WriteKind::kPut) out["value"] = op.value.bytes;
  if (op.kind == WriteKind::kDelete) out["delete"] = true;
  if (op.kind == WriteKind::kCopy || op.kind == WriteKind::kMove) {
    boost::json::object source = json_of(op.source);
    if (op.source_version != 0) source["version"] = op.source_version;
    out[op.kind == WriteKind::kCopy ? "copy_from" : "move_from"] = std::move(source);
  }
  if (op.value.colour) out["metadata"] = boost::json::object{{"colour", *op.value.colour}};
  return out;
}

void ModelClient::commit(const std::vector<Operation>& operations,
                         const std::vector<uint64_t>& versions) {
  for (size_t i = 0; i < operations.size(); ++i) {
    const Operation& op = operations[i];
    if (op.kind == WriteKind::kDelete || op.kind == WriteKind::kCheck) continue;
    const KeyModel::Value* const old = model_.find(op.place);
    // In a namespace, the writes of one batch share a version.
    const bool shared = old != nullptr && versions[i] == old->version &&
                        op.place.store == KeyModel::kNamespace && in_batch_.contains(op.place);
    require(shared || versions[i] > (old == nullptr ? 0 : old->version), "a version must grow");
  }
  model_.apply(operations, versions);
}

void ModelClient::write_key() {
  Operation op = draw_operation({KeyModel::kNamespace, std::string(rng().pick(kModelKeys))}, false);
  std::string target = fmt::format("/v1/kv/{}/{}", kModelStores[0], op.place.key);
  std::string_view method = op.kind == WriteKind::kPut ? "PUT" : "DELETE";
  if (rng().chance(1, 4) && model_.find(op.place) != nullptr) {
    op.kind = WriteKind::kDescribe;
    op.value = {};
    method = "PATCH";
    target += rng().chance(1, 2) ? "?ttl=none" : "?ttl=3153600000000";
  }
  http::Headers headers = with_id();
  if (op.absent) headers.append("If-None-Match", "*");
  if (op.present) headers.append("If-Match", "*");
  if (op.version != 0) headers.append("If-Match", fmt::format("\"{}\"", op.version));
  const ApiClient::Answer answer = ask(method, target, op.value.bytes, headers);
  const bool allowed = model_.allows(op);
  if (require_status(allowed ? 204 : 412) && allowed)
    commit({op}, {parse_unsigned(unquoted(answer.etag)).value_or(0)});
}

// A refusal tells what was found.
void ModelClient::check_result(const Operation& op, const boost::json::object& result) {
  if (!require(result.contains("error") != model_.allows(op), "the model has another outcome"))
    return;
  const KeyModel::Value* const now = model_.find(op.place);
  if (result.contains("error") || op.kind == WriteKind::kCheck)
    require(version_of_result(result) == (now == nullptr ? 0 : now->version), "a wrong version");
}

// Unlike a transaction, it may write a key several times.
void ModelClient::batch() {
  std::vector<Place> reads;
  std::vector<Operation> writes;
  boost::json::array operations;
  for (uint64_t n = rng().between(1, 5); n > 0; --n) {
    const Place place = !writes.empty() && rng().chance(1, 3) ? writes.back().place : draw_place();
    writes.push_back(draw_operation(place, /*in_transaction=*/false));
    operations.push_back(json_of(writes.back()));
  }
  for (uint64_t n = rng().below(3); n > 0; --n)
    operations.push_back(json_of(reads.emplace_back(draw_place())));
  const boost::json::object request{{"operations", std::move(operations)}};
  ask("POST", "/v1/batch", boost::json::serialize(request), with_id());
  if (!require_status(200)) return;
  const boost::json::array results = boost::json::parse(answer_.body).at("results").as_array();
  for (size_t i = 0; i < reads.size(); ++i)
    check_value(reads[i], results.at(writes.size() + i).as_object());
  for (size_t i = 0; i < writes.size(); ++i) {
    check_result(writes[i], results.at(i).as_object());
    if (!model_.allows(writes[i])) continue;
    commit({writes[i]}, {version_of_result(results.at(i))});
    in_batch_.insert(writes[i].place);
  }
  in_batch_.clear();
}

void ModelClient::transaction() {
  std::vector<Operation> all;  // the conditions, then the writes
  std::vector<Place> reads;
  boost::json::object request;
  const auto list = [&](std::string_view name) -> boost::json::array& {
    return request.emplace(name, boost::json::array()).first->value().as_array();
  };
  const size_t conditions = rng().below(5) / 2;
  while (all.size() < conditions) {
    draw_condition(all.emplace_back(Operation{WriteKind::kCheck, draw_place()}));
    list("conditions").push_back(json_of(all.back()));
  }
  std::set<Place> written;
  for (uint64_t n = rng().chance(1, 8) ? 0 : rng().between(1, 4); n > 0; --n) {
    // Often the source of the last write, as in a swap.
    const bool chains = !all.empty() && !all.back().source.key.empty() &&
                        all.back().source.store != KeyModel::kUploads && rng().chance(1, 3);
    const Place place = chains ? all.back().source : draw_place();
    if (!written.insert(place).second) continue;
    all.push_back(draw_operation(place, /*in_transaction=*/true));
    list("writes").push_back(json_of(all.back()));
  }
  for (uint64_t n = all.empty() ? 3 : rng().below(3); n > 0; --n)
    list("reads").push_back(json_of(reads.emplace_back(draw_place())));
  const bool explains = rng().chance(1, 3);
  if (explains) request["explain"] = true;
  const bool allowed = std::ranges::all_of(all, [&](const auto& op) { return model_.allows(op); });
  const bool dates_moves = plan_.older_levels == 0 && cluster_.serves_all_features();
  const WallTime sent = world_.true_time();
  ask("POST", "/v1/transactions", boost::json::serialize(request),
      written.empty() ? http::Headers() : with_id());
  if (!require_status(allowed ? 200 : 412)) return;
  const boost::json::value answer = boost::json::parse(answer_.body);
  if (explains && !answer_.repeated) check_steps(answer.at("steps").as_array(), allowed);
  std::vector<uint64_t> versions;
  for (size_t i = 0; i < all.size(); ++i) {
    const boost::json::value& result =
        i < conditions ? answer.at("conditions").at(i) : answer.at("writes").at(i - conditions);
    versions.push_back(version_of_result(result));
    // A refusal does not wait for the votes of other shards.
    if (i < conditions && (allowed || !result.as_object().empty()))
      check_result(all[i], result.as_object());
  }
  if (!allowed) return;
  for (size_t i = 0; i < reads.size(); ++i)
    check_value(reads[i], answer.at("reads").at(i).as_object());
  commit(all, versions);
  for (const Operation& op : all) {
    if (dates_moves && op.kind == WriteKind::kMove && op.place.store == KeyModel::kNamespace)
      check_date(op.place.key, sent);
  }
}

// `sent`: the true time at which the request that has written the key was first sent.
void ModelClient::check_date(const std::string& key, WallTime sent) {
  ask("GET", fmt::format("/v1/kv/{}?prefix={}&limit=1", kModelStores[0], key));
  if (!require_status(200)) return;
  const boost::json::array keys = boost::json::parse(answer_.body).at("keys").as_array();
  if (!require(!keys.empty(), "a moved value is not listed")) return;
  const auto date = parse_rfc3339(std::string(keys.front().at("modified").as_string()));
  constexpr Duration kRounding = 2ms;
  require(date && *date + kRounding >= sent - clock_error(cluster_),
          "a value is dated before its move");
}

// A commit has a step that decided so, in an attempt that no shard has refused, or a staged attempt
// that all shards have prepared and the anchor has not aborted.
void ModelClient::check_steps(const boost::json::array& steps, bool committed) {
  bool decided = false;
  std::set<int64_t> refused;                          // attempts
  std::map<int64_t, std::map<int64_t, bool>> staged;  // by attempt and shard: it is prepared
  for (const boost::json::value& step : steps) {
    const auto attempt = step.at("attempt").to_number<int64_t>();
    const bool yes = step.at("answer") == "yes";
    require(step.at("sent_ms").to_number<double>() <= step.at("answered_ms").to_number<double>(),
            "a step is answered before it is sent");
    require(!yes || step.as_object().contains("entry"), "a step has no entry");
    if (step.at("step") == "prepare" && step.at("answer") == "condition") refused.insert(attempt);
    const auto shard = step.at("shard").to_number<int64_t>();
    if (step.at("step") == "prepare" && step.at("staged") == true) staged[attempt][shard] = yes;
    if (staged.contains(attempt) && step.at("step") == "fence")
      staged[attempt][shard] = step.at("answer") == "already";
    if (step.at("step") == "decide" && step.at("commit") == false && yes) refused.insert(attempt);
    const bool commits =
        step.at("step") == "write" || (step.at("step") == "decide" && step.at("commit") == true);
    const bool repeats = step.at("answer") == "already";
    if (commits && yes) require(!refused.contains(attempt), "a commit despite a refusal");
    decided = decided || (commits && yes) || (committed && repeats);
  }
  for (const auto& [attempt, shards] : staged) {
    const bool all = std::ranges::all_of(shards, [](const auto& each) { return each.second; });
    decided = decided || (all && !refused.contains(attempt));
  }
  require(decided == committed, "the steps explain another outcome");
}

}  // namespace drumlin::sim
