#include "api/kv/operation_json.h"

#include <algorithm>
#include <array>
#include <boost/json/value.hpp>
#include <set>
#include <utility>

#include "api/kv/call.h"
#include "api/kv/key_page.h"
#include "base/codec.h"
#include "base/hash/digest.h"
#include "base/text/ascii.h"
#include "base/text/decimal.h"
#include "base/text/duration.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utf8.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;
using FieldType = JsonField::Type;

constexpr size_t kMaxNameBytes = 256;
constexpr size_t kMaxMetadataBytes = 2048;  // as S3 clients may send
// Per request. Each entry takes a few hundred bytes of memory, however short it is.
constexpr size_t kMaxMetadataEntries = 100'000;
constexpr size_t kMaxContentTypeBytes = 32 << 10;  // as much as fits the head of a PUT
constexpr size_t kMaxRanges = 100;
constexpr size_t kMaxRangesRead = 16;
constexpr std::string_view kFieldsOfRanges[] = {"prefix", "after", "before", "delimiter",
                                                "order",  "limit", "digest"};
constexpr size_t kMaxBase64Bytes = (kMaxValueBytes + 2) / 3 * 4;

constexpr JsonField kSourceFields[] = {{"namespace", FieldType::kString, kMaxNameBytes},
                                       {"bucket", FieldType::kString, kMaxNameBytes},
                                       {"key", FieldType::kString, kMaxKeyBytes},
                                       {"version", FieldType::kNumber}};
constexpr JsonSchema kSourceSchema{kSourceFields};
constexpr JsonField kOperationFields[] = {
    {"key", FieldType::kString, kMaxKeyBytes},
    {"value", FieldType::kString, kMaxValueBytes, nullptr, kValueTooLarge},
    {"value_base64", FieldType::kString, kMaxBase64Bytes, nullptr, kValueTooLarge},
    {"namespace", FieldType::kString, kMaxNameBytes},
    {"bucket", FieldType::kString, kMaxNameBytes},
    {"version", FieldType::kNumber},
    {"absent", FieldType::kFlag},
    {"present", FieldType::kFlag},
    {"delete", FieldType::kFlag},
    {"ttl", FieldType::kNumeral, kMaxDecimalBytes},
    {"add", FieldType::kNumeral, kMaxDecimalBytes},
    {"created", FieldType::kNumber},
    {"prefix", FieldType::kString, kMaxKeyBytes},
    {"after", FieldType::kString, kMaxKeyBytes},
    {"before", FieldType::kString, kMaxKeyBytes},
    {"delimiter", FieldType::kString, kMaxKeyBytes},
    {"order", FieldType::kString, kMaxNameBytes},
    {"limit", FieldType::kNumber},
    {"digest", FieldType::kString, kMaxNameBytes},
    {"content_type", FieldType::kString, kMaxContentTypeBytes},
    {"metadata", FieldType::kStrings, kMaxMetadataBytes},
    {"copy_from", FieldType::kObject, 0, &kSourceSchema},
    {"move_from", FieldType::kObject, 0, &kSourceSchema}};
constexpr JsonSchema kOperationSchema{kOperationFields};
constexpr JsonField kBatchFields[] = {{"namespace", FieldType::kString, kMaxNameBytes},
                                      {"operations", FieldType::kList, 0, &kOperationSchema}};
constexpr JsonSchema kBatchSchema{kBatchFields};
constexpr JsonField kTransactionFields[] = {{"name", FieldType::kString, kMaxNameBytes},
                                            {"namespace", FieldType::kString, kMaxNameBytes},
                                            {"reads", FieldType::kList, 0, &kOperationSchema},
                                            {"conditions", FieldType::kList, 0, &kOperationSchema},
                                            {"writes", FieldType::kList, 0, &kOperationSchema},
                                            {"explain", FieldType::kFlag}};
constexpr JsonSchema kTransactionSchema{kTransactionFields};

Status wrong(std::string message) {
  return {Code::kInvalidArgument, std::move(message)};
}

Status too_many_operations() {
  return {Code::kTooLarge, "a request has at most 10000 operations: send several"};
}

Status set_namespace(std::string_view name, std::string& bucket) {
  // Names that begin with a dot are reserved for the cluster.
  if (name.front() == '.') return wrong("no namespace has the name " + in_quotes(name));
  bucket = shard::bucket_of_namespace(name);
  return {};
}

// The bucket stays empty for the namespace of the request, which may come later in the text.
Status parse_place(const json::object& from, std::string& bucket, std::string& key) {
  key = string_in(from, "key");
  bucket = string_in(from, "bucket");
  const std::string_view name = string_in(from, "namespace");
  if (key.empty() || key.find('\0') != std::string::npos) {
    return wrong("each operation needs a \"key\" of 1 to 1024 bytes without a zero byte");
  }
  if (!name.empty() && !bucket.empty()) {
    return wrong("key " + api::in_quotes(key) +
                 " is in a \"namespace\" or in a \"bucket\", not in both");
  }
  if (shard::is_namespace(bucket)) return wrong("no bucket has the name " + api::in_quotes(bucket));
  return name.empty() ? Status() : set_namespace(name, bucket);
}

bool is_of_value(const store::Operation& op) {
  return op.bucket.empty() || shard::is_namespace(op.bucket);
}

Status parse_condition(const json::object& from, shard::Precondition& out) {
  out.absent = is_set(from, "absent");
  out.present = is_set(from, "present");
  if (const json::value* const version = from.if_contains("version")) {
    const auto number = version->to_number<uint64_t>();
    if (number == 0) out.absent = true;
    if (number != 0) out.versions = {number};
  }
  if (const json::value* const created = from.if_contains("created")) {
    const auto number = created->to_number<uint64_t>();
    if (number == 0) out.absent = true;
    if (number != 0) out.created = number;
  }
  if (out.absent && (out.present || !out.versions.empty() || out.created)) {
    return wrong("\"absent\" and \"version\" 0 contradict \"present\" and other versions");
  }
  return {};
}

Status parse_value(const json::object& from, bool text, store::Operation& out) {
  std::string value(string_in(from, "value"));
  if (!text && !base64_decode(string_in(from, "value_base64"), value)) {
    return wrong("\"value_base64\" of key " + api::in_quotes(out.key) + " is no Base64");
  }
  if (value.size() > kMaxValueBytes)
    return {Code::kTooLarge, Reason::kValueTooLarge, kValueTooLarge};
  // S3 clients expect an ETag. Namespaces have versions instead.
  if (!is_of_value(out)) out.attributes.etag = hex(as_view(md5(value)));
  out.body = Blob(std::move(value));
  return {};
}

Status parse_source(const json::object& source, bool moves, store::Operation& out) {
  store::Operation::Source& from = out.from.emplace(store::Operation::Source{{}, {}, 0, moves});
  DRUMLIN_TRY(parse_place(source, from.bucket, from.key));
  const json::value* const version = source.if_contains("version");
  if (version == nullptr) return {};
  from.version = version->to_number<uint64_t>();
  if (from.version != 0) return {};
  return wrong("no source has \"version\" 0: leave it out to take any version");
}

bool printable(std::string_view text) {
  return std::none_of(text.begin(), text.end(), [](char c) { return c < ' ' || c == '\x7f'; });
}

// S3 clients receive each entry as the header x-amz-meta-NAME.
Status parse_metadata(const json::object& metadata, store::Operation& out) {
  if (is_of_value(out)) {
    return wrong("the value of key " + api::in_quotes(out.key) +
                 " has no metadata: only objects have");
  }
  std::set<std::string> names;
  out.attributes.user.reserve(metadata.size());
  for (const auto& [field, value] : metadata) {
    std::string name(field);
    const bool sound = !name.empty() && std::all_of(name.begin(), name.end(), [](char c) {
      return is_alphanumeric(c) || c == '-' || c == '_' || c == '.';
    });
    if (!sound)
      return wrong("the name " + api::in_quotes(name) + " in \"metadata\" cannot be a header");
    if (!printable(value.get_string())) {
      return wrong("\"metadata\": " + api::in_quotes(name) +
                   " must be a string without control characters");
    }
    name = lower(name);
    // A client that copied the object with its metadata would have it unpacked.
    if (name == "snowball-auto-extract")
      return wrong("the name " + api::in_quotes(name) +
                   " in \"metadata\" is reserved: use another");
    if (!names.insert(name).second) {
      return wrong("\"metadata\" has " + api::in_quotes(name) + " twice: its names have no case");
    }
    out.attributes.user.emplace_back(std::move(name), value.get_string());
  }
  out.replaces_metadata = true;
  return {};
}

Status parse_addition(const json::object& from, store::Operation& out) {
  out.add = add_decimals(string_in(from, "add"), "0").value_or("");
  if (!out.add.empty()) return {};
  return wrong("\"add\" of key " + api::in_quotes(out.key) +
               " must be a decimal number of at most 36 digits, such as 1, -5 or \"0.25\"");
}

// 0: the text is no duration.
uint64_t ttl_of(std::string_view text) {
  // JSON may write the number 1000 as 1e3 or 1000.0.
  const std::string number = add_decimals(text, "0").value_or("");
  const auto [whole, fraction] = cut(number, '.');
  const bool is_whole =
      !number.empty() && fraction.find_first_not_of('0') == std::string_view::npos;
  return parse_duration_ms(is_whole ? whole : text, 1).value_or(0);
}

Status parse_write(const json::object& from, store::Operation& out) {
  using Kind = store::Operation::Kind;
  static constexpr std::string_view kWays[] = {"value", "value_base64", "add", "copy_from",
                                               "move_from"};
  const bool deletes = is_set(from, "delete");
  std::string_view way;
  for (const std::string_view each : kWays) {
    if (!from.contains(each)) continue;
    if (!way.empty() || deletes) {
      return wrong("key " + api::in_quotes(out.key) +
                   " has several of \"value\", \"value_base64\", \"add\", \"copy_from\", "
                   "\"move_from\" and "
                   "\"delete\"");
    }
    way = each;
  }
  if (deletes) out.kind = Kind::kDelete;
  if (!way.empty()) out.kind = Kind::kPut;
  if (way.starts_with("value")) DRUMLIN_TRY(parse_value(from, way == "value", out));
  if (way == "add") DRUMLIN_TRY(parse_addition(from, out));
  if (way.ends_with("_from"))
    DRUMLIN_TRY(parse_source(from.at(way).get_object(), way == "move_from", out));
  const std::string_view type = string_in(from, "content_type");
  if (!printable(type)) {
    return wrong("\"content_type\" of key " + api::in_quotes(out.key) + " has control characters");
  }
  if (!type.empty()) out.attributes.headers.emplace_back("Content-Type", type);
  if (const json::value* const metadata = from.if_contains("metadata"))
    DRUMLIN_TRY(parse_metadata(metadata->get_object(), out));
  if (from.contains("ttl")) {
    out.attributes.ttl_ms = ttl_of(string_in(from, "ttl"));
    if (out.attributes.ttl_ms < 1 || out.attributes.ttl_ms > kMaxTtlMs || out.kind != Kind::kPut ||
        way == "move_from") {
      return wrong(
          "\"ttl\" is a duration such as \"30s\", or a number of milliseconds, from 1 to "
          "3153600000000, of a value that is written or copied");
    }
  }
  const bool described = out.replaces_metadata || !out.attributes.headers.empty();
  if (described && deletes) {
    return wrong("key " + api::in_quotes(out.key) + " is deleted: it takes no description");
  }
  if (out.kind == Kind::kCheck && described) out.kind = Kind::kDescribe;
  return {};
}

Status wrong_in(std::string_view list, const store::Operation& op, std::string_view why) {
  return wrong(std::string(list) + ", key " + api::in_quotes(op.key) + ": " + std::string(why));
}

bool is_check(const store::Operation& op) {
  return op.kind == store::Operation::Kind::kCheck;
}

// The fields that a range may have in that list of a transaction.
bool fits_range(std::string_view list, std::string_view field) {
  if (field == "namespace" || field == "prefix" || field == "after" || field == "before" ||
      field == "order") {
    return true;
  }
  if (list == "writes") return field == "delete";
  if (field == "limit" || field == "delimiter") return true;
  return list == "conditions" && (field == "absent" || field == "present" || field == "digest");
}

Result<store::RangeOperation::Kind> kind_of_range(std::string_view list, const json::object& from) {
  using Kind = store::RangeOperation::Kind;
  if (list == "reads") return Kind::kRead;
  if (list == "writes") {
    if (is_set(from, "delete")) return Kind::kDelete;
    return wrong("say \"delete\": true, the only write of a range");
  }
  const std::array given = {is_set(from, "absent"), is_set(from, "present"),
                            from.contains("digest")};
  if (std::ranges::count(given, true) != 1)
    return wrong("say one of \"absent\", \"present\" and \"digest\"");
  if (!given[2]) return given[0] ? Kind::kAbsent : Kind::kPresent;
  if (store::items_of_digest(string_in(from, "digest"))) return Kind::kDigest;
  return wrong("\"digest\" must be that of a list, or of a range that a transaction has read");
}

// The bucket stays empty as in parse_place().
Result<store::RangeOperation> parse_range(std::string_view list, const json::object& from) {
  for (const auto& member : from) {
    const bool unset = member.value().is_bool() && !member.value().get_bool();
    if (unset || fits_range(list, member.key())) continue;
    return wrong("a range of a namespace has no " + api::in_quotes(member.key()) + " here");
  }
  store::RangeOperation out;
  DRUMLIN_ASSIGN(out.kind, kind_of_range(list, from));
  out.digest = string_in(from, "digest");
  out.list.prefix = string_in(from, "prefix");
  out.list.after = string_in(from, "after");
  out.list.before = string_in(from, "before");
  out.list.delimiter = string_in(from, "delimiter");
  const std::string_view order = string_in(from, "order");
  out.list.descending = order == "descending";
  if (!order.empty() && !out.list.descending && order != "ascending")
    return wrong("\"order\" is \"ascending\" or \"descending\"");
  if (const json::value* const limit = from.if_contains("limit"))
    out.list.limit = limit->to_number<uint64_t>();
  if (list == "reads") out.list.value_bytes = kPageValueBytes;
  if (out.list.limit < 1 || out.list.limit > (list == "reads" ? kPageKeys : store::kMaxRangeKeys))
    return wrong("\"limit\" is 1 to 1000");
  const std::string_view name = string_in(from, "namespace");
  if (!name.empty()) DRUMLIN_TRY(set_namespace(name, out.list.bucket));
  return out;
}

// Refuses what only a range has, and what only a namespace has.
Status check_fields_of_key(const json::object& from, const store::Operation& op) {
  for (const auto& member : from) {
    if (std::ranges::count(kFieldsOfRanges, std::string_view(member.key())) == 0) continue;
    return wrong("key " + api::in_quotes(op.key) + " has " + api::in_quotes(member.key()) +
                 ", which is for ranges: those have a \"prefix\" instead of a \"key\"");
  }
  if (is_of_value(op) || (op.add.empty() && !from.contains("created"))) return {};
  return wrong("\"add\" and \"created\" are for namespaces, and key " + api::in_quotes(op.key) +
               " is in a bucket");
}

Status check_written_once(const Operations& all) {
  std::set<std::pair<std::string, std::string>> written;
  for (size_t i = all.conditions; i < all.others.size(); ++i) {
    const store::Operation op = all.others.at(i);
    if (!written.emplace(op.bucket, op.key).second) return wrong_in("writes", op, "it comes twice");
  }
  return {};
}

}  // namespace

// Nodes of different releases compare this digest, so its input must not change.
std::string Operations::digest() const {
  Hasher hasher(Hasher::Kind::kSha256);
  std::string bytes;
  Writer writer(bytes);
  for (const size_t count : {reads.size(), others.size(), conditions, is_read.size()})
    writer.u64(count);
  for (const bool each : is_read)
    writer.u8(each ? 1 : 0);
  writer.bytes(name);
  hasher.update(bytes);
  for (const store::GetObjects::Name& read : reads) {
    bytes.clear();
    writer.bytes(read.bucket);
    writer.bytes(read.key);
    hasher.update(bytes);
  }
  others.hash_into(hasher);
  bytes.clear();
  for (const auto& [list, places] : ranges_in) {
    for (const auto& [place, index] : places) {
      const store::RangeOperation& range = ranges[index];
      const store::ListObjects& of = range.list;
      for (const std::string* text :
           {&list, &of.bucket, &of.prefix, &of.after, &of.before, &of.delimiter, &range.digest})
        writer.bytes(*text);
      for (const size_t number : {place, of.limit, static_cast<size_t>(range.kind)})
        writer.u64(number);
      writer.u8(of.descending ? 1 : 0);
    }
  }
  hasher.update(bytes);
  return hasher.finish();
}

size_t Operations::ranges_of(std::string_view list) const {
  const auto places = ranges_in.find(list);
  return places == ranges_in.end() ? 0 : places->second.size();
}

OperationsReader::OperationsReader(Kind kind)
    : kind_(kind),
      json_(kind == Kind::kBatch ? kBatchSchema : kTransactionSchema,
            [this](std::string_view list, const json::object& item) { return add(list, item); }) {}

Status OperationsReader::add_range(std::string_view list, const json::object& item) {
  if (kind_ == Kind::kBatch) return wrong("a batch has no ranges: use a transaction or a list");
  auto range = parse_range(list, item);
  const std::string prefix(string_in(item, "prefix"));
  if (!range.ok())
    return range.status().with_context(std::string(list) + ", prefix " + api::in_quotes(prefix));
  if (out_.ranges.size() == kMaxRanges ||
      (list == "reads" && out_.ranges_of(list) == kMaxRangesRead))
    return {Code::kTooLarge, "a transaction has at most 100 ranges, and reads at most 16"};
  if (needs_namespace_.empty() && range->list.bucket.empty()) needs_namespace_ = prefix + "*";
  const size_t keys = list == "reads"        ? out_.reads.size()
                      : list == "conditions" ? out_.conditions
                                             : out_.others.size() - out_.conditions;
  const size_t place = keys + out_.ranges_of(list);
  out_.ranges_in[std::string(list)][place] = out_.ranges.size();
  out_.ranges.push_back(std::move(*range));
  return {};
}

Status OperationsReader::add(std::string_view list, const json::object& item) {
  if (!item.contains("key") && item.contains("prefix")) return add_range(list, item);
  store::Operation op;
  DRUMLIN_TRY(parse_place(item, op.bucket, op.key));
  DRUMLIN_TRY(parse_condition(item, op.when));
  DRUMLIN_TRY(parse_write(item, op));
  DRUMLIN_TRY(check_fields_of_key(item, op));
  if (needs_namespace_.empty() && op.bucket.empty()) needs_namespace_ = op.key;
  if (needs_namespace_.empty() && op.from && op.from->bucket.empty())
    needs_namespace_ = op.from->key;
  out_.value_bytes += op.body.size();
  out_.metadata_entries += op.attributes.user.size();
  if (out_.metadata_entries > kMaxMetadataEntries) {
    return {Code::kTooLarge, "a request has at most 100000 entries of metadata: send several"};
  }
  if (kind_ == Kind::kTransaction) return add_to_transaction(list, std::move(op));
  if (out_.is_read.size() == kMaxOperations) return too_many_operations();
  out_.is_read.push_back(is_check(op) && !op.when.any());
  if (out_.is_read.back()) {
    out_.reads.push_back({std::move(op.bucket), std::move(op.key)});
  } else {
    out_.checks_absence.push_back(is_check(op) && op.when.absent);
    out_.others.add(std::move(op));
  }
  return {};
}

Status OperationsReader::add_to_transaction(std::string_view list, store::Operation op) {
  if (list == "reads") {
    if (!is_check(op) || op.when.any()) return wrong_in(list, op, "it has only a place");
    if (out_.reads.size() == kMaxOperations) return too_many_operations();
    out_.reads.push_back({std::move(op.bucket), std::move(op.key)});
    return {};
  }
  if (list == "conditions") {
    if (!is_check(op) || !op.when.any())
      return wrong_in(list, op,
                      "say \"version\", \"created\", \"absent\" or \"present\", and no value");
    if (out_.conditions++ == kMaxOperations) return too_many_operations();
    out_.checks_absence.push_back(op.when.absent);
  } else {
    if (is_check(op)) {
      return wrong_in(
          list, op,
          "say \"value\", \"add\", \"copy_from\", \"move_from\", \"metadata\" or \"delete\"");
    }
    if (out_.others.size() - out_.conditions == kMaxOperations) return too_many_operations();
  }
  out_.others.add(std::move(op));
  return {};
}

Result<Operations> OperationsReader::finish() {
  DRUMLIN_ASSIGN(const json::object request, json_.finish());
  const std::string_view space = string_in(request, "namespace");
  if (!needs_namespace_.empty()) {
    if (space.empty()) {
      return wrong("say where the key " + api::in_quotes(needs_namespace_) +
                   " is: \"namespace\" or \"bucket\"");
    }
    std::string bucket;
    DRUMLIN_TRY(set_namespace(space, bucket));
    for (store::GetObjects::Name& read : out_.reads) {
      if (read.bucket.empty()) read.bucket = bucket;
    }
    for (store::RangeOperation& range : out_.ranges) {
      if (range.list.bucket.empty()) range.list.bucket = bucket;
    }
    out_.others.set_default_bucket(std::move(bucket));
  }
  if (kind_ == Kind::kBatch) return std::move(out_);
  out_.others.move_conditions_to_front();
  DRUMLIN_TRY(check_written_once(out_));
  out_.name = string_in(request, "name");
  out_.explain = is_set(request, "explain");
  if (out_.name.empty() && request.contains("name"))
    return wrong("\"name\" must be a string of 1 to 256 bytes");
  if (!out_.name.empty() && out_.reads.size() + out_.ranges_of("reads") > 0) {
    return wrong("a transaction with a \"name\" has no \"reads\": use x-drumlin-request-id");
  }
  return std::move(out_);
}

void put_value_into(std::string_view value, json::object& out) {
  if (valid_utf8(value)) {
    out["value"] = value;
  } else {
    out["value_base64"] = base64_encode(value);
  }
}

}  // namespace drumlin::api
