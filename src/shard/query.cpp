#include "shard/query.h"

#include <vector>

#include "shard/buckets/namespaces.h"
#include "shard/codec.h"
#include "shard/large/codec.h"
#include "shard/txn/codec.h"
#include "shard/users/codec.h"

namespace drumlin::shard {

template <typename A>
void fields(A& a, GetObject& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key);
  a.required(128, "version", v.id, kConfiguration);
  a.required(129, "held body", v.held, kCapture);
  a.required(130, "source id", v.source_id, kImports);
  a.added(1, v.max_ahead, kTimeBounds);
}
template <typename A>
void fields(A& a, ListPartition::Versions& v) {
  a(v.after_rank, v.after_id);
}
template <typename A>
void fields(A& a, ListPartition& v) {
  a(v.bucket, v.incarnation, v.epoch, v.prefix, v.delimiter, v.after, v.after_is_prefix, v.limit);
  a.required(128, "versions", v.versions, kConfiguration);
  a.required(129, "search", v.search, kCapture);
  a.added(1, v.before);
  a.required(130, "descending", v.descending, kKeyPrimitives);
  a.added(2, v.value_bytes);
  a.required(131, "locked", v.locked, kKeyPrimitives);
  a.added(3, v.restores);
}
template <typename A>
void fields(A& a, ListedState& v) {
  a(v.applied, v.base, v.last_delete);
}
template <typename A>
void fields(A& a, GetBucket& v) {
  a(v.name);
}
template <typename A>
void fields(A& a, ListBuckets& v) {
  a(v.prefix, v.after, v.limit, v.owner);
}
template <typename A>
void fields(A& a, GetUsage& v) {
  a(v.first, v.last);
}
template <typename A>
void fields(A& a, BucketUsage& v) {
  a(v.bucket, v.incarnation, v.objects, v.bytes);
  a.added(1, v.retained_objects, kTenants);
  a.added(2, v.retained_bytes, kTenants);
  a.added(3, v.metadata_bytes, kMetadataUsage);
}
template <typename A>
void fields(A& a, GetUsageReply& v) {
  a(v.buckets, v.more, v.counted);
  a.added(1, v.counts_retained, kTenants);
}
template <typename A>
void fields(A& a, GetObjectReply& v) {
  a(v.code, v.detail, v.version, v.object);
  if (v.object && v.object->body.kind != BodyKind::kInline) a(v.parts);
  a.added(1, v.named, kConfiguration);
  a.added(2, v.marked, kConfiguration);
}
constexpr bool is_valid(GetOutcomeReply::State s) {
  return s <= GetOutcomeReply::State::kAnswered;
}
template <typename A>
void fields(A& a, GetOutcome& v) {
  a(v.request);
}
template <typename A>
void fields(A& a, GetOutcomeReply& v) {
  a(v.state, v.reply);
}
template <typename A>
void fields(A& a, GetObjects& v) {
  a(v.bucket, v.incarnation, v.epoch, v.keys);
  a.required(128, "locked", v.locked, kKeyPrimitives);
  a.added(1, v.max_ahead, kTimeBounds);
}
template <typename A>
void fields(A& a, GetObjectsReply::Item& v) {
  a(v.version, v.object);
}
template <typename A>
void fields(A& a, GetObjectsReply& v) {
  a(v.code, v.detail, v.items);
}
template <typename A>
void fields(A& a, ListPartitionReply& v) {
  a(v.code, v.detail, v.items);
  a.added(1, v.seen, kTransactions);
  a.added(2, v.needs, kTransactions);
  a.added(3, v.state, kKeyPrimitives);
}
template <typename A>
void fields(A& a, GetBucketReply& v) {
  a(v.record);
}
template <typename A>
void fields(A& a, ListBucketsReply& v) {
  constexpr uint8_t kEnd = 0, kAfterLast = 1, kAfterNamed = 2;
  const bool named = v.records.empty() || v.next != v.records.back().name;
  uint8_t more = !v.more ? kEnd : named ? kAfterNamed : kAfterLast;
  a(v.records, more);
  v.more = more != kEnd;
  if (more == kAfterNamed) a(v.next);
  if (more == kAfterLast && !v.records.empty()) v.next = v.records.back().name;
  const bool leads_on = !v.next.empty() && (v.records.empty() || v.next >= v.records.back().name);
  if (more > kAfterNamed || (v.more && !leads_on)) a.fail();
  if (more == kAfterNamed && !v.records.empty() && v.next == v.records.back().name) a.fail();
}

std::string encode_query(const Query& query) {
  std::string out;
  out.reserve(kUsualBytes);
  Writer writer(out);
  writer.u8(kFormatVersion);
  writer.u8(static_cast<uint8_t>(query.index()));
  Encoder encoder(out);
  query.visit([&](const auto& q) {
    using T = std::decay_t<decltype(q)>;
    fields(encoder, const_cast<T&>(q));
  });
  encoder.finish();
  return out;
}

Result<Query> decode_query(std::string_view bytes) {
  if (bytes.size() < 2) return Status(Code::kCorrupt, "a query is too short");
  if (static_cast<uint8_t>(bytes[0]) != kFormatVersion) {
    return Status(Code::kUnsupported, "unknown format version of a query");
  }
  Query out;
  Decoder decoder(bytes.substr(2));
  const auto kind = static_cast<uint8_t>(bytes[1]);
  if (!out.emplace_index(kind))
    return Status(Code::kUnsupported, "unknown kind of query: " + std::to_string(kind));
  DRUMLIN_TRY(out.visit([&](auto& query) {
    fields(decoder, query);
    return decoder.finish(query, "query");
  }));
  return out;
}

std::string encode(const GetObjectReply& reply) {
  return encode_value(reply);
}
std::string encode(const GetOutcomeReply& reply) {
  return encode_value(reply);
}
Result<GetOutcomeReply> decode_get_outcome_reply(std::string_view bytes) {
  return decode_value<GetOutcomeReply>(bytes, "answer about a request");
}
std::string encode(const GetObjectsReply& reply) {
  return encode_value(reply);
}
Result<GetObjectsReply> decode_get_objects_reply(std::string_view bytes) {
  return decode_value<GetObjectsReply>(bytes, "answer about objects");
}
std::string encode(const ListPartitionReply& reply) {
  return encode_value(reply);
}
std::string encode(const GetBucketReply& reply) {
  return encode_value(reply);
}
std::string encode(const ListBucketsReply& reply) {
  return encode_value(reply);
}

std::string encode(const GetUsersReply& reply) {
  return encode_value(reply);
}
std::string encode(const ListUploadsReply& reply) {
  return encode_value(reply);
}
std::string encode(const ListPartsReply& reply) {
  return encode_value(reply);
}

std::string encode(const ReadFeedReply& reply) {
  return encode_value(reply);
}
Result<ReadFeedReply> decode_read_feed_reply(std::string_view bytes) {
  return decode_value<ReadFeedReply>(bytes, "answer about changes");
}

std::string encode(const GetUsageReply& reply) {
  return encode_value(reply);
}
Result<GetUsageReply> decode_get_usage_reply(std::string_view bytes) {
  return decode_value<GetUsageReply>(bytes, "usage of buckets");
}
Result<GetObjectReply> decode_get_object_reply(std::string_view bytes) {
  return decode_value<GetObjectReply>(bytes, "answer about an object");
}
Result<ListPartitionReply> decode_list_partition_reply(std::string_view bytes) {
  Arena texts;
  DRUMLIN_ASSIGN(auto out,
                 decode_value<ListPartitionReply>(texts.copy(bytes), "listing of a partition"));
  out.texts = std::move(texts);
  return out;
}
Result<GetBucketReply> decode_get_bucket_reply(std::string_view bytes) {
  return decode_value<GetBucketReply>(bytes, "answer about a bucket");
}
Result<ListBucketsReply> decode_list_buckets_reply(std::string_view bytes) {
  return decode_value<ListBucketsReply>(bytes, "list of buckets");
}

Result<GetUsersReply> decode_get_users_reply(std::string_view bytes) {
  return decode_value<GetUsersReply>(bytes, "table of users");
}
Result<GetKeyUsesReply> decode_get_key_uses_reply(std::string_view bytes) {
  return decode_value<GetKeyUsesReply>(bytes, "last uses of keys");
}
Result<ListUploadsReply> decode_list_uploads_reply(std::string_view bytes) {
  return decode_value<ListUploadsReply>(bytes, "list of uploads");
}
Result<ListPartsReply> decode_list_parts_reply(std::string_view bytes) {
  return decode_value<ListPartsReply>(bytes, "list of parts");
}

namespace {

// Nodes of level 0 may be of the first release, which knows no storage classes in listings.
template <typename Items>
void leave_out_classes(uint32_t level, Items& items) {
  if (level > 0) return;
  for (auto& item : items)
    item.storage_class = {};
}

}  // namespace

Result<std::string> reply_for_level(uint32_t level, std::string_view query, std::string reply) {
  DRUMLIN_ASSIGN(const Query asked, decode_query(query));
  if (holds_alternative<GetObject>(asked)) {
    DRUMLIN_ASSIGN(const auto object, decode_get_object_reply(reply));
    return encode_value(object, level);
  }
  if (holds_alternative<ListPartition>(asked)) {
    DRUMLIN_ASSIGN(auto listing, decode_list_partition_reply(reply));
    leave_out_classes(level, listing.items);
    return encode_value(listing, level);
  }
  if (holds_alternative<ListUploads>(asked)) {
    DRUMLIN_ASSIGN(auto uploads, decode_list_uploads_reply(reply));
    leave_out_classes(level, uploads.items);
    return encode_value(uploads, level);
  }
  if (holds_alternative<ListParts>(asked)) {
    DRUMLIN_ASSIGN(const auto parts, decode_list_parts_reply(reply));
    return encode_value(parts, level);
  }
  if (holds_alternative<ListBuckets>(asked) && level < kConfiguration) {
    DRUMLIN_ASSIGN(auto buckets, decode_list_buckets_reply(reply));
    if (level < kTransactions) {
      std::erase_if(buckets.records, [](const auto& each) { return is_namespace(each.name); });
    }
    // Such a node cannot serve a bucket that is configured, but it can name it.
    for (BucketRecord& bucket : buckets.records)
      bucket.configuration.clear();
    return encode_value(buckets, level);
  }
  return reply;
}

Result<std::optional<ObjectRecord>> object_in_reply(std::string_view reply) {
  DRUMLIN_ASSIGN(GetObjectReply decoded, decode_get_object_reply(reply));
  return std::move(decoded.object);
}

namespace {

// Decodes the query only if it is a T.
template <typename T>
std::optional<T> query_as(std::string_view query) {
  if (query.size() < 2 || static_cast<uint8_t>(query[1]) != Query(T()).index()) return std::nullopt;
  auto decoded = decode_query(query);
  if (!decoded.ok()) return std::nullopt;
  return get<T>(std::move(*decoded));
}

}  // namespace

std::optional<uint64_t> node_to_tell(std::string_view query) {
  uint64_t node = 0;
  if (const auto feed = query_as<ReadFeed>(query)) node = feed->tell;
  if (const auto consumers = query_as<ReadConsumers>(query)) node = consumers->tell;
  return node != 0 ? std::optional(node) : std::nullopt;
}

std::optional<Duration> pause_in(std::string_view query) {
  const auto get = query_as<GetPosition>(query);
  if (!get || !get->pause_ms) return std::nullopt;
  return std::chrono::milliseconds(*get->pause_ms);
}

std::string with_max_ahead(std::string_view query, Duration ahead) {
  Result<Query> decoded = decode_query(query);
  if (!decoded.ok()) return std::string(query);  // the shard reports the error
  decoded->visit([&](auto& asked) {
    if constexpr (requires { asked.max_ahead; }) asked.max_ahead = ahead;
  });
  return encode_query(*decoded);
}

bool is_for_several(std::string_view query) {
  return query.size() > 1 && static_cast<uint8_t>(query[1]) == Query(GetObjects()).index();
}

}  // namespace drumlin::shard
