// The reads of ModelClient.
#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>

#include "base/text/text.h"
#include "sim/workload/model/model_client.h"

namespace drumlin::sim {
namespace {

// A bucket has the first three, the namespace the last three.
constexpr std::array<KeyModel::Index, 5> kModelIndexes = {{
    {"colour", "meta:colour", false, false},
    {"colour-down", "meta:colour", false, true},
    {"size", "size", true, false},
    {"n", "json:/n", true, true},
    {"s", "json:/s", false, true},
}};
constexpr std::array<std::string_view, 4> kKeyPrefixes = {"", "", "a", "a/"};
// Bounds a loop over pages that never ends.
constexpr int kMaxPages = 30;

uint64_t number_at(const boost::json::value& object, std::string_view field) {
  return object.at(field).to_number<uint64_t>();
}

std::string text_at(const boost::json::value& object, std::string_view field) {
  return std::string(object.at(field).as_string());
}

KeyModel::Filter draw_filter(Rng& rng, const KeyModel::Index& index) {
  constexpr std::array<std::string_view, 6> kRelations = {"=", "<", "<=", ">", ">=", "^="};
  KeyModel::Filter out{index, kRelations.at(rng.below(index.numeric ? 5 : 6)), {}};
  if (index.field == "size") {
    out.term.number = static_cast<int64_t>(rng.below(5)) * 20;
  } else if (index.numeric) {
    out.term.number = static_cast<int64_t>(rng.below(7)) - 3;
  } else {
    out.term.text = rng.chance(1, 4) ? "r" : rng.pick(kModelWords);
  }
  return out;
}

}  // namespace

void ModelClient::check_value(const Place& place, const boost::json::object& got) {
  const KeyModel::Value* const value = model_.find(place);
  if (!require(got.contains("absent") == (value == nullptr), place.key + " is absent or not") ||
      value == nullptr) {
    return;
  }
  // The bytes of an object in chunks are left out.
  const bool same = got.contains("value") ? text_at(got, "value") == value->bytes
                                          : number_at(got, "size") == value->bytes.size() &&
                                                value->bytes.size() > plan_.inline_bytes;
  require(same && number_at(got, "version") == value->version, place.key + " has another value");
}

void ModelClient::read_key(const Place& place) {
  const KeyModel::Value* const value = model_.find(place);
  const std::string path = fmt::format("/{}/{}", kModelStores.at(place.store), place.key);
  if (place.store == KeyModel::kNamespace) {
    const ApiClient::Answer got = ask("GET", "/v1/kv" + path);
    if (!require_status(value == nullptr ? 404 : 200) || value == nullptr) return;
    require(got.body == value->bytes && unquoted(got.etag) == std::to_string(value->version),
            "another value or version");
    return;
  }
  const S3Answer got = ask_s3("GET", path);
  if (!require_status(value == nullptr ? 404 : 200) || value == nullptr) return;
  require(got.body == value->bytes && got.version == value->version, "other bytes or version");
  require(got.headers.get("x-amz-meta-colour") == value->colour.value_or(""), "other metadata");
  require(unquoted(got.headers.get("ETag")) == hex(as_view(md5(value->bytes))) ||
              !got.headers.get("x-amz-server-side-encryption").empty(),
          "another ETag");
}

void ModelClient::list() {
  const std::string_view prefix = rng().pick(kKeyPrefixes);
  std::string after(rng().chance(1, 3) ? rng().pick(kModelKeys) : "");
  const std::string_view before = rng().chance(1, 3) ? rng().pick(kModelKeys) : "z";
  const uint64_t limit = rng().between(1, 4);
  const bool values = rng().chance(1, 2);
  std::vector<std::string> expected;
  for (const auto& [key, value] : model_.keys(KeyModel::kNamespace)) {
    if (key.starts_with(prefix) && key > after && key < before) expected.push_back(key);
  }
  std::vector<std::string> found;
  for (int pages = 0; require(pages < kMaxPages, "the pages do not end"); ++pages) {
    ask("GET", fmt::format("/v1/kv/{}?prefix={}&after={}&before={}&limit={}&values={}",
                           kModelStores[0], prefix, after, before, limit, values));
    if (!require_status(200)) return;
    const boost::json::value page = boost::json::parse(answer_.body);
    require(page.at("keys").as_array().size() <= limit, "the page is too long");
    for (const boost::json::value& item : page.at("keys").as_array()) {
      const Place place{KeyModel::kNamespace, found.emplace_back(text_at(item, "key"))};
      const KeyModel::Value* const value = model_.find(place);
      require(value != nullptr && number_at(item, "version") == value->version &&
                  number_at(item, "size") == value->bytes.size(),
              "a key is listed wrongly");
      if (values) check_value(place, item.as_object());
    }
    if (!page.at("truncated").as_bool()) break;
    after = text_at(page, "next");
  }
  require(found == expected, "the model lists other keys");
}

// Counts lag behind a transaction until its participants have finished (docs/KEY_VALUE.md).
void ModelClient::count(Store store) {
  constexpr Duration kFinishes = 20s;
  const Instant began = api_.runtime.clock().now();
  while (knows_state() && !counts_match(store)) {
    const Instant now = api_.runtime.clock().now();
    if (now - kFinishes > std::max(began, cluster_.calm_since())) {
      require(false, "the model has other counts");
      return;
    }
    (void)api_.runtime.sleep_for(kPause);
  }
}

// The counts of the bucket with versioning include earlier versions, which the model does not keep.
bool ModelClient::counts_match(Store store) {
  const bool of_namespace = store == KeyModel::kNamespace;
  ask("GET", fmt::format(fmt::runtime(of_namespace ? "/v1/kv/{}" : "/v1/buckets?prefix={}"),
                         kModelStores.at(store)));
  if (!require_status(200)) return true;
  const boost::json::value answer = boost::json::parse(answer_.body);
  const boost::json::value& usage = of_namespace ? answer : answer.at("buckets").at(0);
  const uint64_t keys = number_at(usage, of_namespace ? "keys" : "objects");
  uint64_t bytes = 0;
  for (const auto& [key, value] : model_.keys(store))
    bytes += value.bytes.size();
  const bool exact = keys == model_.keys(store).size() && number_at(usage, "bytes") == bytes;
  const bool more = keys >= model_.keys(store).size() && number_at(usage, "bytes") >= bytes;
  return store == KeyModel::kVersioned ? more : exact;
}

// No index is replaced or deleted, so a late attempt changes nothing.
void ModelClient::create_index(Store store) {
  const size_t number = rng().below(3) + (store == KeyModel::kNamespace ? 2 : 0);
  const KeyModel::Index& index = kModelIndexes.at(number);
  ask("PUT", fmt::format("/v1/indexes/{}?{}&field={}&type={}&order={}", index.name,
                         parameter_of(store), index.field, index.numeric ? "number" : "string",
                         index.descending ? "descending" : "ascending"));
  if (require(answer_.status / 100 == 2, "the index is refused"))
    state_.indexes.at(store).try_emplace(number, false);
}

void ModelClient::check_indexes(Store store) {
  ask("GET", "/v1/indexes?" + parameter_of(store));
  if (!require_status(200)) return;
  const boost::json::array listed = boost::json::parse(answer_.body).at("indexes").as_array();
  require(listed.size() == state_.indexes.at(store).size(), "the model has other indexes");
  for (auto& [number, ready] : state_.indexes.at(store)) {
    const std::string_view name = kModelIndexes.at(number).name;
    const auto* const found = std::ranges::find_if(
        listed, [&](const boost::json::value& index) { return text_at(index, "name") == name; });
    if (!require(found != listed.end(), "an index is missing")) return;
    require(!ready || found->at("ready").as_bool(), "an index is no longer ready");
    ready = found->at("ready").as_bool();
  }
}

void ModelClient::search(Store store) {
  std::map<size_t, bool>& indexes = state_.indexes.at(store);
  if (indexes.empty()) create_index(store);
  if (rng().chance(1, 3)) check_indexes(store);
  if (indexes.empty()) return;
  bool ready = true;
  const auto draw_index = [&] {
    const auto chosen = std::next(indexes.begin(), static_cast<int>(rng().below(indexes.size())));
    ready = ready && chosen->second;
    return kModelIndexes.at(chosen->first);
  };
  const KeyModel::Index order = draw_index();
  const std::string_view prefix = rng().pick(kKeyPrefixes);
  const uint64_t limit = rng().between(1, 4);
  std::string target = fmt::format("/v1/search?{}&order={}&prefix={}&limit={}", parameter_of(store),
                                   order.name, prefix, limit);
  std::vector<KeyModel::Filter> filters;
  for (uint64_t n = rng().below(3); n > 0; --n) {
    const KeyModel::Filter& filter = filters.emplace_back(draw_filter(rng(), draw_index()));
    target +=
        fmt::format("&where={}{}{}", filter.index.name, uri_encode(filter.relation, false),
                    filter.index.numeric ? std::to_string(filter.term.number) : filter.term.text);
  }
  std::vector<std::string> found;
  std::string after;
  for (int pages = 0; require(pages < kMaxPages, "the pages do not end"); ++pages) {
    if (ask("GET", target + after).is("IndexNotReady") && !ready) return;
    if (!require_status(200)) return;
    const boost::json::value page = boost::json::parse(answer_.body);
    for (const boost::json::value& item : page.at("objects").as_array()) {
      const KeyModel::Value* const value =
          model_.find({store, found.emplace_back(text_at(item, "key"))});
      const auto term = value == nullptr ? std::nullopt : order.term_of(*value);
      require(term && number_at(item, "version") == value->version &&
                  (order.numeric ? item.at("field") == term->number
                                 : text_at(item, "field") == term->text),
              "an object is found wrongly");
    }
    if (!page.as_object().contains("next")) break;
    after = "&after=" + uri_encode(text_at(page, "next"), false);
  }
  require(found == model_.search(store, order, filters, prefix), "the model finds other keys");
}

void ModelClient::check_change(Store store, const boost::json::object& change) {
  auto& pending = model_.changes(store);
  const auto of_key = pending.find(text_at(change, "key"));
  if (!require(of_key != pending.end(), "a change that was not made, or comes twice")) return;
  const KeyModel::Change expected = of_key->second.front();
  of_key->second.pop_front();
  const bool is_last = of_key->second.empty();
  if (is_last) pending.erase(of_key);
  const uint64_t before = change.contains("before") ? number_at(change.at("before"), "version") : 0;
  require(text_at(change, "change") == expected.kind && before == expected.before &&
              (expected.version == 0 || number_at(change, "version") == expected.version),
          fmt::format("the next change of {} is \"{}\", from version {} to {}",
                      text_at(change, "key"), expected.kind, expected.before, expected.version));
  if (store == KeyModel::kNamespace) check_change_value(expected, is_last, change);
}

void ModelClient::check_change_value(const KeyModel::Change& expected, bool is_last,
                                     const boost::json::object& change) {
  require(change.contains("created") && number_at(change, "created") == expected.created,
          fmt::format("the key of a change was created at version {}", expected.created));
  if (expected.kind == "deleted") {
    require(!change.contains("value") && !change.contains("superseded"), "a deletion has a value");
  } else if (change.contains("superseded")) {
    const bool kept = change.contains("created") && expected.bytes.size() <= kMaxBytesInChange;
    require(!is_last && !kept, "a change lacks its value");
  } else {
    require(change.contains("value") && text_at(change, "value") == expected.bytes,
            "a change has another value than was written");
  }
}

// True if no change is outstanding.
bool ModelClient::follow(Store store) {
  std::string& cursor = state_.cursors.at(store);
  std::string target = fmt::format("/v1/changes?{}&before=true&limit={}", parameter_of(store),
                                   rng().chance(1, 4) ? 3 : 1000);
  if (store == KeyModel::kNamespace) target += "&values=true";
  if (cursor.empty()) {
    // A transaction that has been answered may finish after a first cursor. Reads wait for it.
    for (const std::string_view key : kModelKeys)
      read_key({store, std::string(key)});
    model_.changes(store).clear();
  } else {
    target += "&after=" + uri_encode(cursor, false);
  }
  const ApiClient::Answer answer = ask("GET", target);
  if (!require_status(200)) return true;
  for (const std::string_view line : split(answer.body, '\n')) {
    if (line.empty()) continue;
    const boost::json::object fields = boost::json::parse(line).as_object();
    if (fields.contains("change")) {
      check_change(store, fields);
      continue;
    }
    require(!fields.contains("missed"), "changes were missed");
    cursor = text_at(fields, "next");
  }
  return model_.changes(store).empty();
}

}  // namespace drumlin::sim
