#include "transfer/bucket_mirror.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/serialize.hpp>

#include "transfer/format.h"
#include "transfer/xml.h"

namespace drumlin::transfer {
namespace {

// In the order of writing: the policy may deny the other requests.
constexpr const char* kCopiedSettings[] = {
    "encryption", "object-lock",       "tagging",           "cors",  "website",
    "lifecycle",  "ownershipControls", "publicAccessBlock", "policy"};
// They refer to queues, servers and buckets of the source.
constexpr const char* kUncopiedSettings[] = {"notification", "replication", "logging"};

constexpr std::string_view kLockEnabled =
    "<ObjectLockConfiguration><ObjectLockEnabled>Enabled</ObjectLockEnabled></"
    "ObjectLockConfiguration>";

// The arrays of a policy are sets, which servers return in any order.
std::string canonical_policy(const boost::json::value& value) {
  std::vector<std::string> parts;
  if (value.is_object()) {
    for (const auto& member : value.get_object())
      parts.push_back(std::string(member.key()) + ":" + canonical_policy(member.value()));
  } else if (value.is_array()) {
    for (const boost::json::value& item : value.get_array())
      parts.push_back(canonical_policy(item));
  } else {
    parts.push_back(boost::json::serialize(value));
  }
  std::sort(parts.begin(), parts.end());
  return fmt::format("({})", fmt::join(parts, ","));
}

struct Setting {
  std::string document;
  std::string canonical;  // empty: not configured
};

Result<Setting> read_setting(Client& client, const std::string& bucket, const std::string& name) {
  const auto response = client.send({"GET", bucket, "", name + "="});
  if (response.is(Code::kNotFound) || response.is(Code::kUnsupported)) return Setting();
  DRUMLIN_TRY(response.status());
  const std::string& document = response->body;
  if (document.empty()) return Setting();
  if (const auto policy = parse_json_object(document); policy.ok()) {
    return Setting{document, canonical_policy(*policy)};
  }
  DRUMLIN_ASSIGN(const Xml root, parse_xml(document));
  // A server that does not know the parameter lists the bucket.
  if (root.name == "ListBucketResult") return Setting();
  return Setting{document, root.canonical()};
}

// "Enabled", "Suspended" or empty.
Result<std::string> versioning_of(Client& client, const std::string& bucket) {
  DRUMLIN_ASSIGN(const Setting setting, read_setting(client, bucket, "versioning"));
  if (setting.canonical.empty()) return std::string();
  DRUMLIN_ASSIGN(const Xml root, parse_xml(setting.document));
  return root.get("Status");
}

Status set_versioning(Client& client, const std::string& bucket, std::string_view status) {
  return client.put_document(bucket, "", "versioning=",
                             xml_element("VersioningConfiguration", xml_text("Status", status)));
}

// The journal has the fingerprints of both sides as they were after the last copy.
Status copy_setting(const MirrorContext& context, const std::string& bucket,
                    const std::string& name, bool shared) {
  DRUMLIN_ASSIGN(const Setting wanted, read_setting(context.source, bucket, name));
  DRUMLIN_ASSIGN(Setting stored, read_setting(context.target, bucket, name));
  const std::string record_name = fmt::format("bucket/{}/{}", bucket, name);
  const std::string record = context.journal.get(record_name);
  const auto both = [&] {
    return fingerprint({wanted.canonical}) + fingerprint({stored.canonical});
  };
  const bool is_copy = record.ends_with(fingerprint({stored.canonical}));
  if (record == both() || (wanted.canonical.empty() && !is_copy)) return {};
  if (wanted.canonical != stored.canonical) {
    const bool unset = stored.canonical.empty() || stored.canonical == kLockEnabled;
    if (!unset && !is_copy && !context.options.overwrite) {
      return {Code::kAlreadyExists,
              "the target has its own, and keeps it: --overwrite replaces it"};
    }
    if (shared && (name == "lifecycle" || name == "policy") && !context.options.overwrite) {
      return {Code::kAlreadyExists,
              "it would also apply to objects that are not copies: --overwrite sets it anyway"};
    }
    DRUMLIN_TRY(wanted.canonical.empty()
                    ? context.target.send({"DELETE", bucket, "", name + "="}).status()
                    : context.target.put_document(bucket, "", name + "=", wanted.document));
    DRUMLIN_ASSIGN(stored, read_setting(context.target, bucket, name));
  }
  return context.journal.set(record_name, both());
}

// Set while versioning is enabled only because the import needs it.
std::string enabled_record(const std::string& bucket) {
  return fmt::format("bucket/{}/enabled-versioning", bucket);
}

}  // namespace

Result<bool> prepare_bucket(const MirrorContext& context, const std::string& bucket) {
  DRUMLIN_TRY(context.source.send({"GET", bucket, "", "max-keys=1"}).status());
  DRUMLIN_ASSIGN(const std::string wanted, versioning_of(context.source, bucket));
  DRUMLIN_TRY(context.target.ensure_bucket(bucket));
  DRUMLIN_ASSIGN(const std::string stored, versioning_of(context.target, bucket));
  if (wanted.empty()) return stored == "Enabled";
  if (stored != "Enabled") {
    DRUMLIN_TRY(context.journal.set(enabled_record(bucket), "yes"));
    DRUMLIN_TRY(set_versioning(context.target, bucket, "Enabled"));
  }
  DRUMLIN_ASSIGN(const Setting source_lock, read_setting(context.source, bucket, "object-lock"));
  DRUMLIN_ASSIGN(const Setting target_lock, read_setting(context.target, bucket, "object-lock"));
  if (!source_lock.canonical.empty() && target_lock.canonical.empty()) {
    DRUMLIN_TRY(context.target.put_document(bucket, "", "object-lock=", kLockEnabled));
  }
  return true;
}

Result<std::vector<std::string>> finish_bucket(const MirrorContext& context,
                                               const Selection& selection, bool shared) {
  const std::string& bucket = selection.name;
  DRUMLIN_ASSIGN(const std::string versioning, versioning_of(context.source, bucket));
  if (versioning == "Suspended" && !context.journal.get(enabled_record(bucket)).empty()) {
    DRUMLIN_TRY(set_versioning(context.target, bucket, versioning));
    DRUMLIN_TRY(context.journal.set(enabled_record(bucket), ""));
  }
  std::vector<std::string> differences;
  if (!selection.prefix.empty()) return differences;
  for (const char* name : kCopiedSettings) {
    Status status = copy_setting(context, bucket, name, shared);
    if (is_outage(status)) return status;
    if (!status.ok())
      differences.push_back(fmt::format("{} is not copied: {}", name, status.message()));
  }
  for (const char* name : kUncopiedSettings) {
    const auto setting = read_setting(context.source, bucket, name);
    if (!setting.ok() || setting->canonical.empty()) continue;
    context.options.report(
        fmt::format("{}: note: {} is configured in the source, and is not copied",
                    display_name(bucket, ""), name));
  }
  return differences;
}

}  // namespace drumlin::transfer
