#include "api/kv/search.h"
#include <algorithm>
#include <array>
#include <cmath>
#include "api/answers.h"
#include "api/bucket_query.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/utc.h"
#include "feed/position.h"
#include "observe/log.h"

namespace drumlin::api {
namespace {

using IndexSource = shard::IndexSpec::Source;
using Relation = shard::IndexRange::Relation;

constexpr std::array<std::string_view, 4> kSourceNames = {"meta", "tag", "json", "size"};
constexpr std::pair<std::string_view, Relation> kRelations[] = {
    {"<=", Relation::kAtMost}, {">=", Relation::kAtLeast}, {"^=", Relation::kBeginsWith},
    {"<", Relation::kLess},    {">", Relation::kGreater},  {"=", Relation::kEqual}};
constexpr size_t kMaxFieldBytes = 512;
constexpr uint32_t kMaxFound = 1000;
// Of a search with filters, so that a page with a small limit still gets far.
constexpr size_t kMinFiltered = 200;
constexpr size_t kBytesPerFound = 4096;  // of memory

Status bad_search(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Result<shard::IndexSpec> spec_in(const BucketQuery& query, std::string_view name) {
  const std::string text = query.text("field");
  const auto [source, field] = cut(text, ':');
  const auto* const known = std::find(kSourceNames.begin(), kSourceNames.end(), source);
  if (known == kSourceNames.end() || field.empty() != (source == "size") ||
      field.size() > kMaxFieldBytes) {
    return bad_search(
        "wanted: field=meta:NAME, tag:NAME, json:/POINTER or size, with at most 512 bytes");
  }
  shard::IndexSpec out{std::string(name), static_cast<IndexSource>(known - kSourceNames.begin()),
                       std::string(field)};
  if (out.source == IndexSource::kJson && !shard::is_namespace(query.bucket())) {
    return bad_search(
        "only values of namespaces are read as JSON: index metadata or tags of objects");
  }
  if (out.source == IndexSource::kJson && !field.starts_with('/')) {
    return bad_search("a JSON pointer begins with a slash, as in json:/address/city");
  }
  if (out.source == IndexSource::kMetadata) {
    out.field = lower(out.field);
    constexpr std::string_view kHeader = "x-amz-meta-";
    if (out.field.starts_with(kHeader)) out.field.erase(0, kHeader.size());
  }
  const std::string type = query.text("type");
  const std::string order = query.text("order");
  if (!type.empty() && type != "string" && type != "number")
    return bad_search("type is string or number");
  if (!order.empty() && order != "ascending" && order != "descending")
    return bad_search("order is ascending or descending");
  out.numeric = type.empty() ? out.source == IndexSource::kSize : type == "number";
  out.descending = order == "descending";
  return out;
}

// One for each index that the query names; the first gives the order.
Result<std::vector<shard::IndexRange>> ranges_in(const BucketQuery& query,
                                                 const std::vector<shard::IndexSpec>& specs) {
  std::vector<shard::IndexRange> out;
  const auto range_of = [&](std::string_view name) -> Result<shard::IndexRange*> {
    for (shard::IndexRange& range : out) {
      if (range.index.name == name) return &range;
    }
    for (const shard::IndexSpec& spec : specs) {
      if (spec.name == name) return &out.emplace_back(shard::IndexRange{spec});
    }
    return bad_search("there is no index " + api::in_quotes(name) + ": GET /v1/indexes lists them");
  };
  if (const std::string order = query.text("order"); !order.empty())
    DRUMLIN_TRY(range_of(order).status());
  for (const auto& parameter : query.all()) {
    if (parameter.first != "where") continue;
    const std::string_view text = parameter.second;
    const size_t at = std::min(text.size(), text.find_first_of("<>=^!"));
    const auto* const relation =
        std::find_if(std::begin(kRelations), std::end(kRelations),
                     [&](const auto& each) { return text.substr(at).starts_with(each.first); });
    if (relation == std::end(kRelations))
      return bad_search(
          "a condition is INDEX=VALUE, or the same with <, <=, >, >= or ^= (begins with)");
    std::string_view value = text.substr(at + relation->first.size());
    if (text.substr(0, at).ends_with(' ')) value = trim(value);  // as in "colour = red"
    DRUMLIN_ASSIGN(shard::IndexRange* const range, range_of(trim(text.substr(0, at))));
    DRUMLIN_TRY(range->narrow(relation->second, value));
  }
  if (out.empty()) return bad_search("wanted: where=INDEX=VALUE, or order=INDEX");
  return out;
}

Result<schema::SearchHit> describe_hit(const shard::IndexSpec& order,
                                       const shard::ListedKey& item) {
  const auto entry = shard::split_entry(order, item.key);
  if (!entry) return Status(Code::kCorrupt, "malformed entry of an index");
  schema::SearchHit out{std::string(entry->key),
                        boost::json::value(observe::json_safe(entry->text)),
                        item.version,
                        item.size,
                        item.modified,
                        std::string(item.etag)};
  if (order.numeric) out.field = entry->number;
  if (order.numeric && entry->number == std::floor(entry->number) &&
      std::abs(entry->number) <= 0x1p53)
    out.field = static_cast<int64_t>(entry->number);
  return out;
}

Result<schema::SearchPage> search_page(const KvCall& call, const BucketQuery& query, size_t limit) {
  DRUMLIN_ASSIGN(const auto bucket,
                 call.store.ask(store::GetBucket{query.bucket()}, query.store_call()));
  store::ListObjects list{query.bucket(), query.text("prefix"), {}, {}, false, limit};
  DRUMLIN_ASSIGN(list.search, ranges_in(query, shard::indexes_of(bucket)));
  if (list.search.size() > 1 || !list.prefix.empty()) list.limit = std::max(limit, kMinFiltered);
  const shard::IndexSpec order = list.search.front().index;
  const std::string mark = std::to_string(crc32c(shard::index_setting(order))) + ":";
  if (const std::string token = query.text("after"); !token.empty()) {
    const std::string bytes = feed::from_token(token).value_or("");
    if (!bytes.starts_with(mark))
      return bad_search("after must be the \"next\" of a search in the order of the same index");
    list.after = bytes.substr(mark.size());
  }
  DRUMLIN_ASSIGN(const auto memory, call.take_memory(list.limit * kBytesPerFound));
  DRUMLIN_ASSIGN(const store::Listing page, call.store.ask(std::move(list), query.store_call()));
  schema::SearchPage out;
  size_t taken = 0;
  for (; taken < page.items.size() && out.objects.size() < limit; ++taken) {
    if (page.items[taken].common_prefix) continue;
    DRUMLIN_ASSIGN(out.objects.emplace_back(), describe_hit(order, page.items[taken]));
  }
  if (page.truncated || taken < page.items.size())
    out.next = feed::to_token(mark + std::string(page.items.at(taken - 1).key));
  return out;
}

}  // namespace

Result<Response> list_indexes(const KvCall& call) {
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  const auto list = call.store.ask(store::ListIndexes{query.bucket()}, query.store_call());
  DRUMLIN_TRY(translate_for_bucket(call, query.bucket(), list.status(), "search"));
  schema::IndexList out;
  for (const shard::Index& index : list->each) {
    const shard::IndexSpec& spec = index.spec;
    std::string field(kSourceNames.at(static_cast<size_t>(spec.source)));
    if (!spec.field.empty()) field += ":" + observe::json_safe(spec.field);
    out.indexes.push_back({spec.name, field, spec.numeric ? "number" : "string",
                           spec.descending ? "descending" : "ascending", index.ready});
  }
  return respond_with(out);
}

Result<Response> search_objects(const KvCall& call) {
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  DRUMLIN_ASSIGN(const uint32_t limit, query.number("limit", kMaxFound, 1, kMaxFound));
  const auto page = search_page(call, query, limit);
  if (page.is(Code::kFailedPrecondition)) {
    return call.refuse(409, "IndexNotReady",
                       "an index is still being built: GET /v1/indexes says when it is ready");
  }
  DRUMLIN_TRY(translate_for_bucket(call, query.bucket(), page.status(), "search"));
  return respond_with(*page);
}

Result<Response> change_index(const KvCall& call) {
  const std::string& name = call.names[0];
  DRUMLIN_TRY(check_name(call, name));
  DRUMLIN_ASSIGN(const auto query, BucketQuery::of(call));
  store::Configure change{query.bucket(), std::string(shard::kIndexItem).append(name), {}};
  if (call.exchange.head().method == "PUT") {
    DRUMLIN_ASSIGN(const auto spec, spec_in(query, name));
    change.value = shard::index_setting(spec);
  }
  const auto done = call.store.ask(std::move(change), query.store_call());
  DRUMLIN_TRY(translate_for_bucket(call, query.bucket(), done.status(), "change the indexes of"));
  return no_content();
}

}  // namespace drumlin::api
