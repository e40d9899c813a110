#include "notify/record.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/text/uri.h"
#include "base/text/utc.h"
#include "observe/log.h"
#include "store/version_id.h"

namespace drumlin::notify {
namespace {

namespace json = boost::json;
using What = shard::Event::What;
using Means = shard::Author::Means;

std::string_view creation_by(Means means) {
  switch (means) {
    case Means::kCopy:
      return "s3:ObjectCreated:Copy";
    case Means::kForm:
      return "s3:ObjectCreated:Post";
    case Means::kUpload:
      return "s3:ObjectCreated:CompleteMultipartUpload";
    default:
      return "s3:ObjectCreated:Put";
  }
}

// Form encoding that keeps slashes: "a b/c+" is "a+b/c%2B".
std::string encoded_key(std::string_view key) {
  std::string out;
  for (const char c : key)
    out += c == ' ' ? "+" : percent_encode(std::string_view(&c, 1));
  return out;
}

// MinIO's additions to Amazon's record.
void add_description(const shard::Event& event, json::object& object) {
  json::object metadata;
  if (!event.content_type.empty()) {
    object["contentType"] = observe::json_safe(event.content_type);
    metadata["content-type"] = observe::json_safe(event.content_type);
  }
  for (const auto& [name, value] : event.user)
    metadata[observe::json_safe(metadata_header(name))] = observe::json_safe(value);
  object["userMetadata"] = std::move(metadata);
}

// Amazon's additions to the records of some events. Each kind has raised the record's version.
void add_notice(const shard::Event& event, json::object& record) {
  const shard::NoticeDetails& notice = event.notice;
  if (event.what == What::kRestored) {
    const json::object data{{"lifecycleRestorationExpiryTime", rfc3339(notice.restored_until)},
                            {"lifecycleRestoreStorageClass", notice.remote}};
    record["glacierEventData"].emplace_object()["restoreEventData"] = data;
  } else if (event.what == What::kTransitioned) {
    record["eventVersion"] = "2.3";
    const json::object data{{"destinationStorageClass", notice.remote}};
    record["lifecycleEventData"].emplace_object()["transitionEventData"] = data;
  } else if (event.what == What::kCopied || event.what == What::kCopyFailed) {
    record["eventVersion"] = "2.2";
    record["replicationEventData"].emplace_object()["destinationBucket"] =
        "arn:aws:s3:::" + notice.remote;
  }
}

}  // namespace

std::string metadata_header(std::string_view name) {
  std::string out = "X-Amz-Meta-";
  for (const char c : name) {
    const bool begins_word = out.back() == '-' && c >= 'a' && c <= 'z';
    out += begins_word ? static_cast<char>(c - 'a' + 'A') : c;
  }
  return out;
}

std::string_view event_name(const shard::Event& event) {
  const bool marker = event.named && event.named->marker && event.what == What::kDeleted;
  switch (event.what) {
    case What::kWritten:
      return creation_by(event.by.means);
    case What::kDescribed:  // S3 does that by copying an object onto itself
      return "s3:ObjectCreated:Copy";
    case What::kTagged:
      return event.untagged ? "s3:ObjectTagging:Delete" : "s3:ObjectTagging:Put";
    case What::kAclSet:
      return "s3:ObjectAcl:Put";
    case What::kTransitioned:
      return "s3:LifecycleTransition";
    case What::kRestoreBegun:
      return "s3:ObjectRestore:Post";
    case What::kRestored:
      return "s3:ObjectRestore:Completed";
    case What::kRestoreEnded:
      return "s3:ObjectRestore:Delete";
    case What::kCopyFailed:
      return "s3:Replication:OperationFailedReplication";
    case What::kCopied:
    case What::kLockSet:
      return {};
    case What::kDeleted:
    case What::kVersionDeleted:
      break;
  }
  if (event.by.means == Means::kRule || event.by.means == Means::kExpiry) {
    return marker ? "s3:LifecycleExpiration:DeleteMarkerCreated" : "s3:LifecycleExpiration:Delete";
  }
  return marker ? "s3:ObjectRemoved:DeleteMarkerCreated" : "s3:ObjectRemoved:Delete";
}

std::string_view minio_event_name(const shard::Event& event) {
  if (event.what == What::kTransitioned) return "s3:ObjectTransition:Complete";
  return event.what == What::kCopied ? "s3:Replication:OperationCompletedReplication" : "";
}

bool is_wanted(const std::vector<std::string>& wanted, std::string_view name) {
  return std::any_of(wanted.begin(), wanted.end(), [&](std::string_view each) {
    if (each.ends_with('*')) return name.starts_with(each.substr(0, each.size() - 1));
    return each == name;
  });
}

json::object record(const Source& source, const feed::Change& change, KeyForm form) {
  const shard::Event& event = *change.event;
  const std::string id =
      fmt::format("{:016X}", event.origin.version != 0 ? event.origin.version : change.index);
  const std::string key =
      form == KeyForm::kEncoded ? encoded_key(event.key) : observe::json_safe(event.key);
  // Of two changes of a key the later one has the greater sequencer.
  json::object object{{"key", key}, {"sequencer", id}};
  if (!event.etag.empty()) {
    object["size"] = event.size;
    object["eTag"] = event.etag;
    add_description(event, object);
  }
  if (event.named)
    object["versionId"] = store::version_text(event.named->id, event.named->source_id);
  const json::object bucket{{"name", source.bucket},
                            {"ownerIdentity", json::object{{"principalId", source.owner}}},
                            {"arn", "arn:aws:s3:::" + source.bucket}};
  const std::string user = observe::json_safe(event.by.user);
  // Parsers of these records insist on an address.
  const std::string address = event.by.address.empty() ? "0.0.0.0" : event.by.address;
  json::object out{
      {"eventVersion", "2.1"},
      {"eventSource", "aws:s3"},
      {"awsRegion", source.region},
      {"eventTime", rfc3339(event.time)},
      {"eventName", event_name(event)},
      {"userIdentity", json::object{{"principalId", user}}},
      {"requestParameters", json::object{{"principalId", user}, {"sourceIPAddress", address}}},
      {"responseElements", json::object{{"x-amz-request-id", id}, {"x-amz-id-2", id}}},
      {"s3", json::object{{"s3SchemaVersion", "1.0"},
                          {"configurationId", "Config"},
                          {"bucket", bucket},
                          {"object", std::move(object)}}}};
  add_notice(event, out);
  return out;
}

}  // namespace drumlin::notify
