#include "api/changes/change_json.h"

#include <array>
#include <utility>

#include "shard/buckets/namespaces.h"
#include "store/version_id.h"

namespace drumlin::api {
namespace {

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

schema::Change describe_change(std::string_view bucket, const feed::Change& change, bool before) {
  const shard::Event& event = *change.event;
  schema::Change out{.change = std::string(kind_name(event.what)),
                     .key = event.key,
                     .version = event.version,
                     .time = event.time,
                     .by = event.by.user,
                     .means = std::string(means_name(event.by.means)),
                     .created = event.created,
                     .etag = event.etag,
                     .delete_marker = event.named && event.named->marker,
                     .transaction = event.transaction};
  shard::name_bucket(bucket, out);
  // Values have no ETag.
  if (!event.etag.empty() || event.what == ChangeKind::kWritten) out.size = event.size;
  if (event.named) out.version_id = store::version_text(event.named->id, event.named->source_id);
  if (!before || !event.before) return out;
  out.before = {event.before->version, event.before->etag, event.before->size};
  if (event.named)
    out.before->version_id = store::version_text(event.before->id, event.before->source_id);
  return out;
}

}  // namespace drumlin::api
