#include "s3/config/replication.h"

#include <fmt/format.h>

#include <set>
#include <utility>

#include "auth/reach/reach.h"
#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "s3/config/remotes.h"
#include "s3/protocol/attributes.h"
#include "s3/xml.h"
#include "shard/replication/rules.h"
#include "store/access_settings.h"

namespace drumlin::s3 {
namespace {

using shard::ReplicationRule;

constexpr size_t kMaxDestinations = 8;  // each version has a receipt for each
constexpr size_t kMaxRuleIdBytes = 255;

// Of the Status in a child. Nothing: it has none.
Outcome<std::optional<bool>> switch_in(const XmlElement& parent, std::string_view child) {
  const XmlElement* const element = child.empty() ? &parent : find_named(parent.children, child);
  const std::string status = element == nullptr ? "" : element->get("Status");
  if (status.empty()) return std::optional<bool>();
  if (status != "Enabled" && status != "Disabled")
    return malformed_xml("Status is Enabled or Disabled.");
  return std::optional(status == "Enabled");
}

// MinIO's clients also send the conditions that are not used, as empty elements.
Check read_replication_filter(const XmlElement& filter, ReplicationRule& out) {
  size_t conditions = 0;
  for (const XmlElement& each : filter.children) {
    if (each.children.empty() && each.text.empty()) continue;
    ++conditions;
    if (each.name == "And") DRUMLIN_S3_TRY(read_replication_filter(each, out));
    if (each.name == "Prefix") out.prefix = each.text;
    if (each.name != "Tag") continue;
    if (each.get("Key").empty()) return malformed_xml("A Tag needs a Key.");
    out.tags.emplace_back(each.get("Key"), each.get("Value"));
  }
  if (conditions > 1 && filter.name != "And")
    return malformed_xml("Put several conditions of a Filter in And.");
  return good();
}

// "arn:aws:s3:::NAME", where NAME may also be the bucket of only one remote, or
// "arn:minio:replication:REGION:NAME:BUCKET".
Outcome<const shard::Remote*> remote_in(const std::string& arn,
                                        const std::vector<shard::Remote>& usable) {
  const std::vector<std::string_view> parts = split(arn, ':');
  const bool is_arn = parts.size() == 6 && parts[0] == "arn";
  const bool of_minio = is_arn && parts[1] == "minio";
  std::vector<const shard::Remote*> with_bucket;
  for (const shard::Remote& remote : usable) {
    if (!is_arn || remote.kind != shard::Remote::Kind::kBucket) continue;
    if (remote.name == parts[of_minio ? 4 : 5]) return &remote;
    if (!of_minio && remote.bucket == parts[5]) with_bucket.push_back(&remote);
  }
  if (with_bucket.size() == 1) return with_bucket.front();
  return invalid_argument(
      "The destination must be arn:aws:s3:::NAME, with the name of a remote that you may use. An "
      "administrator adds one with `drumlin admin remote add`",
      "Bucket", arn);
}

Check read_destination(const XmlElement& element, const std::vector<shard::Remote>& usable,
                       ReplicationRule& out) {
  for (const char* const name : {"Account", "AccessControlTranslation"}) {
    if (find_named(element.children, name) != nullptr)
      return not_implemented(fmt::format("{} (copies belong to the remote's user)", name));
  }
  DRUMLIN_S3_ASSIGN(const auto timed, switch_in(element, "ReplicationTime"));
  if (timed.value_or(false)) return not_implemented("ReplicationTime");
  out.arn = trim(element.get("Bucket"));
  DRUMLIN_S3_ASSIGN(const shard::Remote* const remote, remote_in(out.arn, usable));
  out.remote = remote->name;
  out.target = remote->id;
  out.storage_class = element.get("StorageClass");
  if (const XmlElement* const keys = find_named(element.children, "EncryptionConfiguration"))
    out.kms_key = keys->get("ReplicaKmsKeyID");
  if (!can_be_header("a", out.storage_class + out.kms_key))
    return malformed_xml("StorageClass and ReplicaKmsKeyID are one line.");
  return good();
}

Outcome<ReplicationRule> read_replication_rule(const XmlElement& element,
                                               const std::vector<shard::Remote>& usable) {
  ReplicationRule out;
  const XmlElement* const filter = find_named(element.children, "Filter");
  const XmlElement* const destination = find_named(element.children, "Destination");
  DRUMLIN_S3_ASSIGN(const auto enabled, switch_in(element, {}));
  if (!enabled || destination == nullptr)
    return malformed_xml("A Rule needs Status and Destination.");
  out.enabled = *enabled;
  out.prefix = element.get("Prefix");
  if (filter != nullptr && !out.prefix.empty())
    return malformed_xml("A Rule has either Filter or Prefix.");
  if (filter != nullptr) DRUMLIN_S3_TRY(read_replication_filter(*filter, out));
  const std::string priority = element.get("Priority");
  const auto number = priority.empty() ? uint64_t{0} : parse_unsigned(priority);
  if (!number || *number > INT32_MAX) return malformed_xml("Priority is a number from 0 on.");
  out.priority = static_cast<uint32_t>(*number);
  DRUMLIN_S3_ASSIGN(const auto markers, switch_in(element, "DeleteMarkerReplication"));
  DRUMLIN_S3_ASSIGN(const auto deletes, switch_in(element, "DeleteReplication"));
  DRUMLIN_S3_ASSIGN(const auto existing, switch_in(element, "ExistingObjectReplication"));
  // Rules of the first form, without a Filter, copy delete markers.
  out.markers = markers.value_or(filter == nullptr);
  out.deletes = deletes.value_or(false);
  out.existing = existing.value_or(false);
  DRUMLIN_S3_TRY(read_destination(*destination, usable, out));
  if (const XmlElement* const source = find_named(element.children, "SourceSelectionCriteria")) {
    DRUMLIN_S3_ASSIGN(const auto encrypted, switch_in(*source, "SseKmsEncryptedObjects"));
    out.without_kms = !encrypted.value_or(true);
    DRUMLIN_S3_ASSIGN(const auto sent_back, switch_in(*source, "ReplicaModifications"));
    // Every `mc replicate add` asks for it by default.
    if (sent_back.value_or(false) && !out.arn.starts_with("arn:minio:"))
      return not_implemented("ReplicaModifications (changes of a replica are not sent back)");
  }
  return out;
}

// The cluster reads the objects with its own rights, so the writer of the rules is judged instead.
Check may_read_replicated(const Context& context, const std::string& name,
                          const std::vector<ReplicationRule>& rules) {
  const auto bucket = context.ask(store::GetBucket{name});
  if (!bucket.ok()) return bucket_error(bucket.status(), name);
  const store::AccessSettings settings(*bucket);
  const auth::Reach reach =
      auth::BucketReach(name, bucket->owner, settings.rules(), context.settings.access_key)
          .of_request(context.call().access);
  for (const ReplicationRule& rule : rules) {
    for (const auth::Action action :
         {auth::Action("s3:GetObject"), auth::Action("s3:GetObjectVersion")}) {
      if (reach.has_all_objects(action, rule.prefix, settings.rules().ownership)) continue;
      return Error(ErrorCode::kAccessDenied,
                   fmt::format("A replication rule needs {} on all objects with its prefix \"{}\"",
                               action.name(), rule.prefix));
    }
  }
  return good();
}

}  // namespace

Outcome<std::string> read_replication(const Context& context, const Request& request,
                                      std::string_view document) {
  DRUMLIN_S3_ASSIGN(XmlElement root, read_xml(document, "ReplicationConfiguration"));
  DRUMLIN_S3_ASSIGN(const auto usable, usable_remotes(context, request));
  shard::Replication out;
  std::set<std::string> ids;
  std::set<std::string> remotes;
  std::set<std::pair<std::string, uint32_t>> priorities;
  for (XmlElement& element : root.children) {
    if (element.name != "Rule") continue;
    DRUMLIN_S3_ASSIGN(ReplicationRule rule, read_replication_rule(element, usable));
    if (element.get("ID").empty()) {
      std::erase_if(element.children, [](const XmlElement& each) { return each.name == "ID"; });
      const std::string id = hex(md5(std::to_string(ids.size()) + element.canonical()));
      element.children.insert(element.children.begin(), {"ID", id, {}});
    }
    if (element.get("ID").size() > kMaxRuleIdBytes || !ids.insert(element.get("ID")).second)
      return Error(ErrorCode::kInvalidArgument, "Rule ID must be unique, and at most 255 bytes");
    if (!element.get("Priority").empty() && !priorities.emplace(rule.remote, rule.priority).second)
      return Error(ErrorCode::kInvalidRequest,
                   "Found duplicate priority in rules of a destination");
    remotes.insert(rule.remote);
    out.rules.push_back(std::move(rule));
  }
  if (out.rules.empty()) return malformed_xml("There is no Rule.");
  if (remotes.size() > kMaxDestinations)
    return Error(ErrorCode::kInvalidRequest, "A bucket has at most 8 destinations");
  DRUMLIN_S3_TRY(may_read_replicated(context, request.target.bucket, out.rules));
  XmlDocument kept("ReplicationConfiguration", kNamespace);
  copy_children(root, kept.root());
  out.document = kept.to_string();
  return out.encode();
}

std::string show_replication(std::string_view kept) {
  auto read = shard::Replication::decode(kept);
  return read.ok() ? std::move(read->document) : std::string();
}

Check mark_replica(const Context& context, const Request& request,
                   shard::ObjectAttributes& attributes) {
  const http::Headers& headers = request.head.headers;
  // Drumlin's own header is part of the request's permission. Earlier releases have ignored the
  // other one, so it is no reason to refuse.
  if (!headers.has(shard::kReplicaHeader)) {
    if (headers.get(shard::kReplicationStatusHeader) != "REPLICA") return good();
    store::Call call = context.call();
    call.access.also.emplace_back("s3:ReplicateObject");
    const auto may = context.store.ask(
        store::CheckBucket{request.target.bucket, request.target.key, {}, true}, call);
    if (may.is(Code::kPermissionDenied)) return good();
    if (!may.ok()) return bucket_error(may.status(), request.target.bucket);
  }
  attributes.headers.emplace_back(shard::kReplicationStatusHeader, "REPLICA");
  return good();
}

}  // namespace drumlin::s3
