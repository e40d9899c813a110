// ListObjectsV2, ListObjects for the clients that still use it, and ListObjectVersions.
#include <algorithm>
#include <optional>
#include <utility>

#include "base/text/text.h"
#include "identity/authenticator.h"
#include "s3/access/canonical_users.h"
#include "s3/body/body.h"
#include "s3/bucket/list_metadata.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/list_token.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxKeys = 1000;
// Of memory: partitions give more than is asked for, and XML repeats it.
constexpr size_t kItemBytes = 2048;
constexpr std::string_view kOptionalAttributesHeader = "x-amz-optional-object-attributes";

// What both versions have in common.
struct Listed {
  std::string_view bucket;
  std::string_view prefix;
  std::string_view delimiter;
  size_t max_keys = kMaxKeys;
  bool url_encoded = false;
  bool with_metadata = false;
  bool milliseconds = false;
  bool with_restores = false;
  WallTime now{};  // with them
  store::Listing page;
  std::vector<ListedMetadata> metadata;  // of each item, if it was asked for
  Memory memory;                         // for the page, then for the answer

  std::string encoded(std::string_view text) const {
    return url_encoded ? percent_encode(text) : std::string(text);
  }
};

Outcome<Listed> parse_common(const Context& context, const Request& request) {
  const Query& query = request.target.query;
  Listed out;
  out.bucket = request.target.bucket;
  out.prefix = query.get("prefix");
  out.delimiter = query.get("delimiter");
  DRUMLIN_S3_ASSIGN(out.max_keys, parse_limit(query, "max-keys", kMaxKeys));
  const std::string_view encoding = query.get("encoding-type");
  if (!encoding.empty() && encoding != "url") {
    return invalid_argument("Invalid Encoding Method specified in Request", "encoding-type",
                            encoding);
  }
  out.url_encoded = !encoding.empty();
  out.with_metadata = query.get("metadata") == "true";
  out.milliseconds = context.settings.listed_milliseconds;
  for (const std::string_view names : request.head.headers.all(kOptionalAttributesHeader)) {
    for (const std::string_view name : split(names, ',')) {
      if (trim(name).empty()) continue;
      if (trim(name) != "RestoreStatus") {
        return invalid_argument("Invalid attribute name specified: there is only RestoreStatus.",
                                kOptionalAttributesHeader, names);
      }
      out.with_restores = true;
    }
  }
  return out;
}

Check fetch(Context& context, const ListPosition& after, Listed& out,
            const std::optional<shard::ListPartition::Versions>& versions = {}) {
  if (out.max_keys == 0) {
    // Nothing to list, but the bucket must be there.
    const auto bucket = context.ask(store::GetBucket{std::string(out.bucket)});
    return bucket.ok() ? good() : Check(bucket_error(bucket.status(), out.bucket));
  }
  store::ListObjects list;
  list.bucket = out.bucket;
  list.prefix = out.prefix;
  list.delimiter = out.delimiter;
  list.after = after.key;
  list.after_is_prefix = after.common_prefix;
  list.limit = out.max_keys;
  list.versions = versions;
  list.restores = out.with_restores;
  const size_t item_bytes = kItemBytes + (out.with_metadata ? kListedMetadataBytes : 0);
  const size_t memory = std::min(out.max_keys * item_bytes, context.settings.body_bytes_per_user);
  DRUMLIN_S3_ASSIGN(out.memory, acquire_body_bytes(context, memory, context.deadline()));
  auto page = context.ask(std::move(list));
  if (!page.ok()) return bucket_error(page.status(), out.bucket);
  out.page = std::move(page).value();
  // A client that is told to go on must be told where.
  out.page.truncated = out.page.truncated && !out.page.items.empty();
  if (out.with_restores) {
    const auto now = context.ask(store::GetTime{});
    if (!now.ok()) return from_store(now.status());
    out.now = *now;
  }
  if (out.with_metadata) {
    DRUMLIN_S3_ASSIGN(out.metadata,
                      read_metadata(context, out.bucket, out.page, versions.has_value()));
  }
  return good();
}

ListPosition last_of(const Listed& listed) {
  const shard::ListedKey& last = listed.page.items.back();
  return {std::string(last.key), last.common_prefix};
}

// A marker is a bare string: if it is what the delimiter makes of a key it is the common prefix
// that was listed last.
ListPosition position_of(std::string_view marker, const Listed& listed) {
  ListPosition out{std::string(marker), false};
  if (listed.delimiter.empty() || !marker.starts_with(listed.prefix)) return out;
  const size_t at = marker.find(listed.delimiter, listed.prefix.size());
  out.common_prefix = at != std::string_view::npos && at + listed.delimiter.size() == marker.size();
  return out;
}

// `listed`: as shard::ListedKey has it.
void add_checksum_kind(const XmlNode& node, std::string_view listed) {
  if (listed.empty()) return;
  const bool composite = listed.ends_with('-');
  if (composite) listed.remove_suffix(1);
  const auto kind = checksum_kind(listed);
  if (!kind) return;
  node.text("ChecksumAlgorithm",
            checksum_element(*kind).substr(std::string_view("Checksum").size()));
  node.text("ChecksumType", composite ? "COMPOSITE" : "FULL_OBJECT");
}

// `people`: the owner is shown, too.
void describe(const XmlNode& node, const shard::ListedKey& item, const Listed& listed,
              CanonicalUsers* owners, bool versions) {
  if (listed.url_encoded) {
    node.text("Key", percent_encode(item.key));
  } else {
    node.text("Key", item.key);
  }
  if (versions) {
    node.text("VersionId", version_text(item.of ? item.of->id : 0, item.source_id));
    node.boolean("IsLatest", !item.of || item.of->latest);
  }
  // Sync tools compare the milliseconds that the source has listed with the times of files.
  listed_time(node, "LastModified", item.modified, item.source_date || listed.milliseconds);
  const uint64_t owner = item.owner.value_or(listed.page.owner);
  if (item.of && item.of->marker) return owners->describe(node.child("Owner"), owner);
  node.quoted("ETag", item.etag);
  add_checksum_kind(node, item.checksum);
  node.number("Size", item.size);
  if (owners != nullptr) owners->describe(node.child("Owner"), owner);
  node.text("StorageClass", shown_storage_class(item.storage_class));
  if (item.restored_until <= listed.now) return;
  const XmlNode restore = node.child("RestoreStatus");
  restore.boolean("IsRestoreInProgress", item.restoring);
  if (!item.restoring) restore.time("RestoreExpiryDate", item.restored_until);
}

void add_contents(const XmlNode& root, const Listed& listed, CanonicalUsers* owners,
                  bool versions = false) {
  for (size_t i = 0; i < listed.page.items.size(); ++i) {
    const shard::ListedKey& item = listed.page.items[i];
    if (item.common_prefix) continue;
    const bool marker = item.of && item.of->marker;
    root.item(marker     ? "DeleteMarker"
              : versions ? "Version"
                         : "Contents",
              [&](const XmlNode& node) {
                describe(node, item, listed, owners, versions);
                if (listed.with_metadata) add_metadata(node, listed.metadata[i]);
              });
  }
  for (const shard::ListedKey& item : listed.page.items) {
    if (item.common_prefix) root.child("CommonPrefixes").text("Prefix", listed.encoded(item.key));
  }
}

Response xml_response(const Context& context, const XmlDocument& document, Listed& listed) {
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.headers.append("x-amz-bucket-region", context.settings.region);
  response.text = document.to_string();
  response.memory = std::move(listed.memory);
  response.memory.shrink(response.text.size());
  return response;
}

}  // namespace

Outcome<Response> list_objects_v2(Context& context, const Request& request) {
  const Query& query = request.target.query;
  DRUMLIN_S3_ASSIGN(Listed listed, parse_common(context, request));
  const std::string_view token = query.get("continuation-token");
  const std::string_view start_after = query.get("start-after");
  ListPosition after{std::string(start_after), false};
  if (!token.empty()) {
    auto position = read_list_token(token, listed.bucket, context.authenticator.root());
    if (!position.has_value()) {
      return invalid_argument("The continuation token provided is incorrect", "continuation-token",
                              token);
    }
    after = std::move(*position);
  }
  DRUMLIN_S3_TRY(fetch(context, after, listed));
  XmlDocument document("ListBucketResult", kNamespace);
  const XmlNode root = document.root();
  root.text("Name", listed.bucket);
  root.text("Prefix", listed.encoded(listed.prefix));
  if (!start_after.empty()) root.text("StartAfter", listed.encoded(start_after));
  if (!token.empty()) root.text("ContinuationToken", token);
  if (listed.page.truncated) {
    root.text("NextContinuationToken",
              make_list_token(last_of(listed), listed.bucket,
                              context.authenticator.root().issuing_secret()));
  }
  root.number("KeyCount", listed.page.items.size());
  root.number("MaxKeys", listed.max_keys);
  if (!listed.delimiter.empty()) root.text("Delimiter", listed.encoded(listed.delimiter));
  if (listed.url_encoded) root.text("EncodingType", "url");
  root.boolean("IsTruncated", listed.page.truncated);
  const bool fetch_owner = query.get("fetch-owner") == "true";
  CanonicalUsers owners(context);
  add_contents(root, listed, fetch_owner ? &owners : nullptr);
  return xml_response(context, document, listed);
}

Outcome<Response> list_objects(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(Listed listed, parse_common(context, request));
  const std::string_view marker = request.target.query.get("marker");
  DRUMLIN_S3_TRY(fetch(context, position_of(marker, listed), listed));
  XmlDocument document("ListBucketResult", kNamespace);
  const XmlNode root = document.root();
  root.text("Name", listed.bucket);
  root.text("Prefix", listed.encoded(listed.prefix));
  root.text("Marker", listed.encoded(marker));
  // As at Amazon: without a delimiter clients go on from the last key.
  if (listed.page.truncated && !listed.delimiter.empty()) {
    root.text("NextMarker", listed.encoded(last_of(listed).key));
  }
  root.number("MaxKeys", listed.max_keys);
  if (!listed.delimiter.empty()) root.text("Delimiter", listed.encoded(listed.delimiter));
  if (listed.url_encoded) root.text("EncodingType", "url");
  root.boolean("IsTruncated", listed.page.truncated);
  CanonicalUsers owners(context);
  add_contents(root, listed, &owners);
  return xml_response(context, document, listed);
}

Outcome<Response> list_object_versions(Context& context, const Request& request) {
  const Query& query = request.target.query;
  DRUMLIN_S3_ASSIGN(Listed listed, parse_common(context, request));
  const std::string_view key_marker = query.get("key-marker");
  const std::string_view version_marker = query.get("version-id-marker");
  if (!version_marker.empty() && key_marker.empty()) {
    return invalid_argument("A version-id marker cannot be specified without a key marker.",
                            "version-id-marker", version_marker);
  }
  shard::ListPartition::Versions after;
  if (!version_marker.empty()) {
    if (!is_version_id(version_marker)) {
      return invalid_argument("Invalid version id specified", "version-id-marker", version_marker);
    }
    DRUMLIN_S3_ASSIGN(after.after_id,
                      find_version(context.store, context.deadline(), request.target.bucket,
                                   std::string(key_marker), version_marker));
  }
  DRUMLIN_S3_TRY(fetch(context, position_of(key_marker, listed), listed, after));
  XmlDocument document("ListVersionsResult", kNamespace);
  const XmlNode root = document.root();
  root.text("Name", listed.bucket);
  root.text("Prefix", listed.encoded(listed.prefix));
  root.text("KeyMarker", listed.encoded(key_marker));
  root.text("VersionIdMarker", version_marker);
  if (listed.page.truncated) {
    const ListPosition last = last_of(listed);
    root.text("NextKeyMarker", listed.encoded(last.key));
    const auto& version = listed.page.items.back().of;
    if (!last.common_prefix) {
      // Unlike a source's id, this one marks the place even after the version is deleted.
      root.text("NextVersionIdMarker", version_text(version ? version->id : 0));
    }
  }
  root.number("MaxKeys", listed.max_keys);
  if (!listed.delimiter.empty()) root.text("Delimiter", listed.encoded(listed.delimiter));
  if (listed.url_encoded) root.text("EncodingType", "url");
  root.boolean("IsTruncated", listed.page.truncated);
  CanonicalUsers owners(context);
  add_contents(root, listed, &owners, /*versions=*/true);
  return xml_response(context, document, listed);
}

}  // namespace drumlin::s3
