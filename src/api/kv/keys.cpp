// Lists the keys of a namespace: a page as one JSON document, or all of them as JSON Lines.
#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <string>
#include <utility>

#include "api/answers.h"
#include "api/kv/call.h"
#include "api/kv/key_page.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utf8.h"
#include "feed/position.h"
#include "observe/log.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;

// Memory for kPageKeys: keys as JSON; values in the answers of shards, and as JSON.
constexpr uint64_t kKeysMemory = 512 << 10;
constexpr uint64_t kCopiesOfValues = 3;
constexpr std::string_view kKnown =
    "known: prefix=P, after=KEY, before=KEY, delimiter=D, order=ascending or descending, limit=N "
    "(1 to 1000; 10000 with consistent=true; any with format=jsonl), values=true, consistent=true, "
    "cursor=true, format=json or jsonl, and count=true without limit, values, cursor and format";

struct Range {
  store::ListObjects list;
  std::optional<uint64_t> limit;
  bool values = false;
  bool lines = false;
  bool count = false;
  bool cursor = false;
};

std::optional<bool> flag_in(std::string_view text) {
  if (lower(text) == "true" || text == "1" || text.empty()) return true;
  if (lower(text) == "false" || text == "0") return false;
  return std::nullopt;
}

bool read_parameter(const std::string& name, std::string value, Range& out) {
  store::ListObjects& list = out.list;
  if (name == "prefix" || name == "after" || name == "before") {
    (name == "prefix"  ? list.prefix
     : name == "after" ? list.after
                       : list.before) = std::move(value);
    return true;
  }
  if (name == "delimiter") {
    list.delimiter = std::move(value);
    return valid_utf8(list.delimiter);
  }
  if (name == "limit") {
    out.limit = parse_unsigned(value);
    return out.limit.value_or(0) > 0;
  }
  if (name == "format") {
    out.lines = value == "jsonl";
    return out.lines || value == "json";
  }
  if (name == "order") {
    list.descending = value == "descending";
    return list.descending || value == "ascending";
  }
  for (const auto& [known, field] :
       {std::pair("values", &out.values), std::pair("count", &out.count),
        std::pair("cursor", &out.cursor), std::pair("consistent", &list.consistent)}) {
    if (name != known) continue;
    *field = flag_in(value).value_or(false);
    return flag_in(value).has_value();
  }
  return false;
}

std::optional<Range> range_in(const KvCall& call) {
  auto query = parse_query(cut(call.exchange.head().target, '?').second);
  if (!query) return std::nullopt;
  Range out;
  store::ListObjects& list = out.list;
  for (auto& [name, value] : *query) {
    if (!read_parameter(name, std::move(value), out)) return std::nullopt;
  }
  list.bucket = call.bucket;
  list.consistent = list.consistent || out.cursor;
  const uint64_t max = list.consistent ? store::kMaxRangeKeys : kPageKeys;
  if (out.count && (out.limit || out.values || out.lines || out.cursor)) return std::nullopt;
  if (!out.lines && out.limit.value_or(0) > max) return std::nullopt;
  list.limit = std::min(max, out.limit.value_or(out.lines || out.count ? max : kPageKeys));
  // A consistent stream has no second page, so a low limit must not leave less room for values.
  const uint64_t keys = out.lines ? max : list.limit;
  if (out.values) list.value_bytes = kPageValueBytes * ((keys + kPageKeys - 1) / kPageKeys);
  return out;
}

struct Page {
  store::Listing keys;
  std::string cursor = {};
};

// The first request for changes makes the partitions record them, so it must precede the list.
Result<Page> page_with_cursor(const KvCall& call, const store::ListObjects& list) {
  DRUMLIN_ASSIGN(store::Changes changes,
                 call.ask("kv:WatchNamespace", store::ReadChanges{call.bucket, list.prefix, {}}));
  DRUMLIN_ASSIGN(store::Listing keys, call.ask(list));
  feed::Position& position = changes.position;
  if (keys.incarnation != position.incarnation)
    return Status(Code::kUnavailable, "the namespace was replaced during the list: try again");
  position.marks.clear();
  for (size_t i = 0; i < keys.states.size(); ++i) {
    position.delivered.at(i) = keys.states[i].applied;
    position.marks.push_back(feed::mark_of(keys.states[i].base));
  }
  return Page{std::move(keys), feed::to_text(position)};
}

Result<Page> next_page(const KvCall& call, const Range& range) {
  Page out;
  if (range.cursor) {
    DRUMLIN_ASSIGN(out, page_with_cursor(call, range.list));
  } else {
    DRUMLIN_ASSIGN(out.keys, call.ask(range.list));
  }
  const bool wants_more = out.keys.truncated && (range.lines || range.count) &&
                          out.keys.items.size() < range.limit.value_or(UINT64_MAX);
  if (!wants_more || !range.list.consistent) return out;
  return Status(Code::kTooLarge,
                "one moment has room for 10000 keys and 10 MiB of values: narrow the range, or "
                "read pages with format=json, the first with cursor=true, and follow the changes");
}

Result<Response> answer_page(const KvCall& call, const Range& range) {
  DRUMLIN_ASSIGN(const Page page, next_page(call, range));
  return text_response(page_json(range.list, page.keys, page.cursor) + '\n');
}

// An error after the first page can only be reported in the last line.
Result<Response> answer_lines(const KvCall& call, Range range) {
  uint64_t left = range.limit.value_or(UINT64_MAX);
  auto page = next_page(call, range);
  DRUMLIN_TRY(page.status());
  call.announce_moment();
  if (!call.exchange.begin_chunked(head_of(200, "application/jsonl")).ok()) return already_sent();
  json::object last;
  for (;;) {
    const store::Listing& keys = page->keys;
    std::string lines;
    for (const shard::ListedKey& each : keys.items) {
      append_entry(each, range.values, lines);
      lines += '\n';
    }
    left -= keys.items.size();
    if (!lines.empty() && !call.exchange.write(lines).ok()) return already_sent();
    last = {{"complete", !keys.truncated}};
    if (keys.truncated) last["next"] = keys.items.back().key;
    if (range.cursor) last["cursor"] = page->cursor;
    if (!keys.truncated || left == 0) break;
    range.list.after = keys.items.back().key;
    range.list.limit = std::min(left, kPageKeys);
    page = next_page(call, range);
    if (!page.ok()) {
      last["error"] = error_code_of(page.code()).name;
      last["message"] = observe::json_safe(page.status().message());
      break;
    }
  }
  if (call.exchange.write(json::serialize(last) + "\n").ok()) call.exchange.finish().ignore();
  return already_sent();
}

Result<Response> answer_count(const KvCall& call, Range range) {
  uint64_t count = 0;
  for (bool more = true; more;) {
    DRUMLIN_ASSIGN(const auto page, next_page(call, range));
    count += page.keys.items.size();
    more = page.keys.truncated;
    if (more) range.list.after = page.keys.items.back().key;
  }
  return json_response({{"count", count}});
}

}  // namespace

Result<Response> list_keys(const KvCall& call) {
  auto range = range_in(call);
  if (!range) return call.bad_request(kKnown);
  const uint64_t bytes = range->values
                             ? kCopiesOfValues * (range->list.value_bytes + kMaxValueBytes)
                             : kKeysMemory * ((range->list.limit + kPageKeys - 1) / kPageKeys);
  DRUMLIN_ASSIGN(call.memory, call.take_memory(bytes));
  auto out = range->count   ? answer_count(call, std::move(*range))
             : range->lines ? answer_lines(call, std::move(*range))
                            : answer_page(call, *range);
  if (out.is(Code::kTooLarge)) return call.refuse(413, "TooLarge", out.status().message());
  return out;
}

}  // namespace drumlin::api
