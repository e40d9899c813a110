#include "api/kv/namespaces.h"

#include <algorithm>
#include <utility>

#include "api/admin/buckets.h"
#include "api/answers.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "base/text/utf8.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::api {
namespace {

constexpr uint32_t kPartitions[] = {1, 4, 16, 64, 256};

// `rest`: the further members of the answer.
template <typename Answer>
Answer describe_namespace(const shard::BucketRecord& bucket, const store::UserTable& users,
                          auto... rest) {
  return {std::string(shard::namespace_of_bucket(bucket.name)),
          std::string(owner_name(users, bucket.owner)), bucket.created, bucket.partitions, rest...};
}

// Returns 0 if the query has no such parameter, and nullopt if its value is invalid.
std::optional<uint32_t> partitions_in(std::string_view target) {
  const auto given = parameter_of(target, "partitions");
  if (!given) return 0;
  const auto* const found = std::ranges::find(kPartitions, parse_unsigned(*given).value_or(0));
  return found == std::end(kPartitions) ? std::nullopt : std::optional(*found);
}

Status check_key_in_path(const KvCall& call) {
  if (call.key.empty()) {
    return call.refuse(
        400, "InvalidKey",
        "the key is empty: nothing follows " + std::string(kKvPath) + "/" + call.name + "/");
  }
  const bool valid = call.key.size() <= kMaxKeyBytes && valid_utf8(call.key) &&
                     call.key.find('\0') == std::string::npos;
  if (valid) return {};
  return call.refuse(400, "InvalidKey", "a key has 1 to 1024 bytes of UTF-8 without a zero byte");
}

}  // namespace

Status parse_kv_path(KvCall& call) {
  const std::string_view path = call.path().substr(kKvPath.size() + 1);
  const auto [encoded_name, encoded_key] = cut(path, '/');
  auto name = percent_decode(encoded_name, false);
  auto key = percent_decode(encoded_key, false);
  if (!name || !key) {
    return call.bad_request(
        "the path has a \"%\" without two hexadecimal digits: write %25 for it");
  }
  call.name = std::move(*name);
  call.bucket = shard::bucket_of_namespace(call.name);
  call.key = std::move(*key);
  const std::string& method = call.exchange.head().method;
  const bool writes =
      method == "DELETE" || (method != "GET" && method != "HEAD" && path != encoded_name);
  if (writes && shard::is_internal(call.bucket)) {
    return call.refuse(
        403, "Forbidden",
        "namespaces that begin with a dot belong to the cluster, and cannot be changed");
  }
  return path == encoded_name ? Status() : check_key_in_path(call);
}

Status parse_namespace_path(KvCall& call) {
  call.name = call.names[0];
  call.bucket = shard::bucket_of_namespace(call.name);
  return {};
}

Result<Response> list_namespaces(const KvCall& call) {
  auto page = page_of_buckets(call.exchange.head().target);
  if (!page)
    return call.bad_request("known: prefix=P, after=NAMESPACE and limit=N, from 1 to 1000");
  page->namespaces = true;
  page->prefix = shard::bucket_of_namespace(page->prefix);
  page->after = shard::bucket_of_namespace(page->after);
  DRUMLIN_ASSIGN(const auto usage, call.ask(store::ListUsage{*page}));
  DRUMLIN_ASSIGN(const auto users, call.ask(store::GetUsers{}));
  schema::NamespacePage out{{}, usage.truncated, usage.counted};
  for (const store::BucketUsage& each : usage.buckets)
    out.namespaces.push_back(
        describe_namespace<schema::NamespaceUsage>(each.bucket, *users, each.objects, each.bytes));
  return respond_with(out);
}

Result<Response> show_namespace(const KvCall& call) {
  // GetBucket tells a missing namespace from another user's. ListUsage has only the caller's.
  DRUMLIN_TRY(call.ask(store::GetBucket{call.bucket}).status());
  DRUMLIN_ASSIGN(const auto usage, call.ask(store::ListUsage{{call.bucket, "", 1, true}}));
  if (usage.buckets.empty() || usage.buckets[0].bucket.name != call.bucket)
    return Status(Code::kNotFound);
  DRUMLIN_ASSIGN(const auto users, call.ask(store::GetUsers{}));
  const store::BucketUsage& found = usage.buckets[0];
  return respond_with(describe_namespace<schema::NamespaceUsage>(
      found.bucket, *users, found.objects, found.bytes, usage.counted));
}

Result<Response> create_namespace(const KvCall& call) {
  if (!shard::valid_namespace(call.name)) {
    return call.refuse(400, "InvalidNamespace",
                       "the name of a namespace has 1 to 62 lower-case letters, digits, \"-\", "
                       "\"_\" and \".\", and begins with a letter or digit");
  }
  const auto partitions = partitions_in(call.exchange.head().target);
  if (!partitions) return call.bad_request("known: partitions=N, which is 1, 4, 16, 64 or 256");
  const Status made =
      call.ask(store::CreateBucket{call.bucket, *partitions, /*only_new=*/true}).status();
  if (made.is(Code::kTooLarge)) {
    return call.refuse(409, "LimitReached",
                       "you have as many buckets and namespaces as a user may have: "
                       "limits.buckets_per_user");
  }
  if (made.is(Code::kFailedPrecondition)) return Status(Code::kPermissionDenied);
  if (!made.is(Code::kAlreadyExists)) DRUMLIN_TRY(made);
  // The creator need not have the permission to read the namespace.
  const auth::Action read_action =
      made.ok() ? call.permission.action : auth::Action("kv:GetNamespace");
  auto found = call.ask(read_action, store::GetBucket{call.bucket});
  if (found.is(Code::kNotFound)) {
    if (made.ok()) return json_response({{"name", call.name}}, 201);  // and deleted since
    return Status(Code::kAborted, "the namespace was deleted meanwhile: try again");
  }
  DRUMLIN_ASSIGN(const auto record, std::move(found));
  if (*partitions != 0 && record.partitions != *partitions) {
    return call.refuse(409, "AlreadyExists",
                       "the namespace " + in_quotes(call.name) + " is there, with " +
                           std::to_string(record.partitions) +
                           " partitions; their number never changes");
  }
  DRUMLIN_ASSIGN(const auto users, call.ask(read_action, store::GetUsers{}));
  return respond_with(describe_namespace<schema::Namespace>(record, *users), made.ok() ? 201 : 200);
}

Result<Response> delete_namespace(const KvCall& call) {
  const Status gone = call.ask(store::DeleteBucket{call.bucket}).status();
  if (gone.is(Code::kFailedPrecondition)) {
    return call.refuse(409, "NotEmpty",
                       "the namespace " + in_quotes(call.name) + " has keys: delete them first");
  }
  DRUMLIN_TRY(gone);
  return no_content();
}

}  // namespace drumlin::api
