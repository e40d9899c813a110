#include "api/changes/change_json.h"

#include <array>
#include <utility>

#include "base/text/utc.h"
#include "observe/log.h"
#include "shard/buckets/namespaces.h"
#include "store/version_id.h"

namespace drumlin::api {
namespace {

namespace json = boost::json;
using ChangeKind = shard::Event::What;
using ChangedBy = shard::Author::Means;

constexpr std::array<std::pair<ChangeKind, std::string_view>, 7> kKinds = {{
    {ChangeKind::kWritten, "written"},
    {ChangeKind::kDescribed, "described"},
    {ChangeKind::kTagged, "tagged"},
    {ChangeKind::kAclSet, "acl"},
    {ChangeKind::kLockSet, "locked"},
    {ChangeKind::kDeleted, "deleted"},
    {ChangeKind::kVersionDeleted, "version-deleted"},
}};

std::string_view means_name(ChangedBy means) {
  switch (means) {
    case ChangedBy::kRequest:
      return "request";
    case ChangedBy::kCopy:
      return "copy";
    case ChangedBy::kForm:
      return "form";
    case ChangedBy::kUpload:
      return "upload";
    case ChangedBy::kRule:
      return "lifecycle";
    case ChangedBy::kExpiry:
      return "expiry";
    case ChangedBy::kReplica:
      return "replication";
  }
  return "request";
}

}  // namespace

std::string_view kind_name(ChangeKind what) {
  for (const auto& [each, name] : kKinds) {
    if (each == what) return name;
  }
  return "changed";
}

std::optional<ChangeKind> kind_named(std::string_view name) {
  for (const auto& [each, known] : kKinds) {
    if (known == name) return each;
  }
  return std::nullopt;
}

json::object change_json(std::string_view bucket, const feed::Change& change, bool before) {
  const shard::Event& event = *change.event;
  const bool is_namespace = shard::is_namespace(bucket);
  json::object out{{"change", kind_name(event.what)},
                   {is_namespace ? "namespace" : "bucket",
                    is_namespace ? shard::namespace_of_bucket(bucket) : bucket},
                   {"key", observe::json_safe(event.key)},
                   {"version", event.version},
                   {"time", rfc3339(event.time)},
                   {"by", observe::json_safe(event.by.user)},
                   {"means", means_name(event.by.means)}};
  if (event.created != 0) out["created"] = event.created;
  if (!event.etag.empty()) out["etag"] = event.etag;
  // Values have no ETag.
  if (!event.etag.empty() || event.what == ChangeKind::kWritten) out["size"] = event.size;
  if (event.named) {
    out["version_id"] = store::version_text(event.named->id, event.named->source_id);
    if (event.named->marker) out["delete_marker"] = true;
  }
  if (!event.transaction.empty()) out["transaction"] = event.transaction;
  if (before && event.before) {
    json::object former{{"version", event.before->version},
                        {"etag", event.before->etag},
                        {"size", event.before->size}};
    if (event.named)
      former["version_id"] = store::version_text(event.before->id, event.before->source_id);
    out["before"] = std::move(former);
  }
  return out;
}

}  // namespace drumlin::api
