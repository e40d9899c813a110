#include "sim/workload/model/model_client.h"

#include <fmt/format.h>

#include <boost/json.hpp>

namespace drumlin::sim {

ModelClient::ModelClient(World& world, const Plan& plan, Cluster& cluster, Runtime& runtime,
                         ModelState& state)
    : world_(world),
      plan_(plan),
      cluster_(cluster),
      state_(state),
      model_(state.model),
      s3_(world, runtime, cluster, unchecked_, "model/s3", 800, never_),
      api_(runtime, world.stream(fmt::format("model/{}", state.clients++)), cluster, 1,
           plan.nodes) {}

bool ModelClient::knows_state() const {
  return !clocks_may_have_skipped(cluster_, kNamesKept);
}

bool ModelClient::require(bool holds, std::string_view what) {
  if (!knows_state()) return false;
  cluster_.verdict().evaluated("model");
  if (holds) return true;
  constexpr size_t kShown = 600;
  cluster_.verdict().safety(
      "model", fmt::format("{}: {} was answered with {} {}", what, request_.substr(0, kShown),
                           answer_.status, answer_.body.substr(0, kShown)));
  return false;
}

bool ModelClient::require_status(int status) {
  return require(answer_.status == status, fmt::format("the model expects {}", status));
}

ApiClient::Answer ModelClient::ask(std::string_view method, const std::string& target,
                                   const std::string& body, const http::Headers& headers) {
  request_ = fmt::format("{} {} {}", method, target, body);
  for (;;) {
    answer_ = api_.retry_until_answered(method, target, body, never_, headers);
    if (answer_.is_definite() && !answer_.is("ConcurrentChange")) return answer_;
    (void)api_.runtime.sleep_for(kPause);
  }
}

// Only for requests that may be repeated without an id.
S3Answer ModelClient::ask_s3(std::string_view method, const std::string& target,
                             std::string_view body, const http::Headers& headers) {
  request_ = fmt::format("{} {}", method, target);
  for (;;) {
    S3Answer answer = s3_.retry_until_answered([&](const Endpoint& node) {
      if (body.empty()) return s3_.s3.call(node, method, target);
      return s3_.s3.put(node, target, body, "model", Encoding::kSigned, headers);
    });
    answer_ = {answer.status, answer.ok() ? "" : answer.body};
    if (tells_something(answer) && answer.code != "OperationAborted") return answer;
    s3_.next_node();
    (void)api_.runtime.sleep_for(kPause);
  }
}

http::Headers ModelClient::with_id() {
  return {{"x-drumlin-request-id", fmt::format("model-{}", ++state_.requests)}};
}

// A late attempt writes the same bytes again, so only the version is uncertain.
bool ModelClient::upload(const std::string& key, size_t bytes) {
  Operation op{Operation::Kind::kPut, {KeyModel::kUploads, key}};
  op.value.bytes = "#" + hex(body_of(key, bytes / 2));
  op.value.colour = "red";
  ask_s3("PUT", fmt::format("/{}/{}", kModelStores[KeyModel::kUploads], key), op.value.bytes,
         {{"x-amz-meta-colour", "red"}});
  if (!require_status(200)) return false;
  commit({op}, {1});
  return true;
}

// Whether the request has succeeded.
bool ModelClient::ask_once(std::string_view method, const std::string& target,
                           const std::string& body, const http::Headers& headers) {
  request_ = fmt::format("{} {} {}", method, target, body);
  answer_ = api_.ask(method, target, body, headers);
  return answer_.status / 100 == 2;
}

// False also without a definite answer.
bool ModelClient::repeats_answer(const std::string& target, const std::string& body,
                                 const http::Headers& id, const std::string& first) {
  ask_once("POST", target, body, id);
  return answer_.is_definite() && !answer_.is("ConcurrentChange") &&
         require(answer_.body == first, "a retry must get the first answer, " + first);
}

// The namespace is not in the model. The first failure ends this, because a late attempt could
// delete or create the namespace at any time.
void ModelClient::retry_around_deletion() {
  const std::string space = "/v1/kv/model-gone";
  const std::string writes = R"({"namespace":"model-gone","writes":[{"key":"a","delete":true}]})";
  const http::Headers id = with_id();
  if (!ask_once("PUT", space + "?partitions=1")) return;
  if (!ask_once("POST", "/v1/transactions", writes, id)) return;
  const std::string committed = answer_.body;
  const uint32_t with_old_record = api_.node();
  api_.next_node();
  if (!ask_once("DELETE", space)) return;
  if (!repeats_answer("/v1/transactions", writes, id, committed)) return;

  if (plan_.shards < 4 || !ask_once("PUT", space + "?partitions=4")) return;
  const std::string values = R"({"namespace":"model-gone","operations":[{"key":"a","value":"1"},)"
                             R"({"key":"b","value":"1"},{"key":"c","value":"1"},)"
                             R"({"key":"d","value":"1"}]})";
  const http::Headers batch_id = with_id();
  api_.use_node(with_old_record);
  if (!ask_once("POST", "/v1/batch", values, batch_id)) return;
  const std::string written = answer_.body;
  repeats_answer("/v1/batch", values, batch_id, written);
}

bool ModelClient::open(const bool& stopped) {
  uint32_t partitions = 1U << (2 * rng().below(3));
  while (partitions > plan_.shards)
    partitions /= 4;
  ask("PUT", fmt::format("/v1/kv/{}?partitions={}", kModelStores[0], partitions));
  if (answer_.status != 200 && !require_status(201)) return false;
  for (const std::string_view bucket : std::span(kModelStores).subspan(1)) {
    if (stopped) return false;
    const S3Answer made = ask_s3("PUT", fmt::format("/{}", bucket));
    if (made.code != "BucketAlreadyOwnedByYou" && !require_status(200)) return false;
  }
  if (!stopped && rng().chance(1, 2)) retry_around_deletion();
  ask_s3("PUT", fmt::format("/{}?versioning", kModelStores[KeyModel::kVersioned]),
         "<VersioningConfiguration><Status>Enabled</Status></VersioningConfiguration>");
  // Three such values must fit the 64 KiB that a request with an id may read.
  const size_t large = plan_.inline_bytes <= 16384 ? plan_.inline_bytes + 3000 : 3000;
  return require_status(200) && upload("large", large) && upload("small", 40);
}

KeyModel::Store ModelClient::draw_store() {
  return static_cast<Store>(rng().below(KeyModel::kWritableStores));
}

KeyModel::Place ModelClient::draw_place() {
  const Store store = draw_store();
  return {store, std::string(rng().pick(kModelKeys))};
}

std::string ModelClient::parameter_of(Store store) {
  return fmt::format("{}={}", store == KeyModel::kNamespace ? "namespace" : "bucket",
                     kModelStores.at(store));
}

boost::json::object ModelClient::json_of(const Place& place) {
  return {
      {place.store == KeyModel::kNamespace ? "namespace" : "bucket", kModelStores.at(place.store)},
      {"key", place.key}};
}

void ModelClient::step(bool any_node) {
  if (any_node) {
    api_.choose_node();
    s3_.choose_node();
  }
  const uint64_t roll = rng().below(100);
  if (roll < 30) return transaction();
  if (roll < 42) return batch();
  if (roll < 50) return write_key();
  if (roll < 58) return read_key(draw_place());
  if (roll < 64) return list();
  if (roll < 68) return count(draw_store());
  if (roll < 74) return create_index(draw_store());
  if (roll < 90) return search(draw_store());
  follow(draw_store());
}

void ModelClient::check_everything() {
  for (uint8_t number = 0; number < KeyModel::kWritableStores; ++number) {
    const auto store = static_cast<Store>(number);
    for (const std::string_view key : kModelKeys)
      read_key({store, std::string(key)});
    count(store);
    search(store);
    // If a change never comes, the run fails as "read_back".
    while (!state_.cursors.at(store).empty() && !follow(store))
      (void)api_.runtime.sleep_for(kPause);
  }
}

}  // namespace drumlin::sim
