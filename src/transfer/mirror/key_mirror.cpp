#include "transfer/mirror/key_mirror.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/source_id.h"
#include "base/text/uri.h"
#include "transfer/mirror/etag_check.h"
#include "transfer/mirror/history.h"
#include "transfer/upload.h"
#include "xml/element.h"

namespace drumlin::transfer {
namespace {

constexpr const char* kSourceDate = "x-amz-drumlin-source-modified";
constexpr const char* kSourceId = "x-amz-drumlin-source-version-id";
constexpr Duration kMaxSkew = 10min;  // the target refuses dates that are 15 minutes ahead

// What the journal knows about a version of the target.
struct CopyRecord {
  std::string origin;    // empty: it is not a copy
  std::string metadata;  // the fingerprint of what was written; empty if unknown
  std::string etag;

  std::string encode() const { return fmt::format("{}/{}/{}", origin, metadata, etag); }
  static CopyRecord decode(std::string_view text) {
    const auto [first, rest] = cut(text, '/');
    const auto [second, third] = cut(rest, '/');
    return {std::string(first), std::string(second), std::string(third)};
  }
};

Status difference(std::string what) {
  return {Code::kAlreadyExists, std::move(what)};
}

Status raced() {
  return {Code::kAborted, "it changed while it was copied"};
}

// A fingerprint of the metadata that cannot be changed without writing the object again.
std::string fixed_metadata(Attributes attributes) {
  attributes.erase(kTags);
  return metadata_fingerprint(without_lock(std::move(attributes)));
}

// Only the latest version has a time to live that counts.
bool is_kept_like(const Version& original, ObjectInfo wanted, ObjectInfo stored) {
  if (!original.is_latest) {
    wanted.attributes.erase(kExpiry);
    stored.attributes.erase(kExpiry);
  }
  return is_kept_alike(wanted.attributes, stored.attributes);
}

class KeyMirror : private MirrorContext {
 public:
  KeyMirror(const MirrorContext& context, KeyTask task)
      : MirrorContext(context),
        task_(std::move(task)),
        id_(fingerprint({task_.bucket, task_.key})) {}

  Status run() {
    HistoryPlan plan = make_plan();
    if (task_.source.empty() && !plan.foreign.empty() && plan.stale.empty() && !interrupted()) {
      ++counts.pass.only_in_target;
      return {};
    }
    if (needs_fresh_listings(plan)) {
      const size_t listed = task_.source.size();
      DRUMLIN_ASSIGN(task_.source, history_of(source, task_.bucket, task_.key));
      // Usually a concurrent deletion. If the source's listings always disagree, verification
      // fails.
      if (task_.source.size() < listed) return raced();
      DRUMLIN_ASSIGN(task_.target, history_of(target, task_.bucket, task_.key));
      DRUMLIN_TRY(recover());
      plan = make_plan();
    }
    if (!task_.target.empty()) present_etag_ = task_.target.back().etag;
    DRUMLIN_TRY(check_conflicts(plan));
    DRUMLIN_TRY(adopt(plan));
    count_new_names(plan);
    covers_foreign_ = plan.hidden && task_.versioned;
    may_write_null_ = !has_copy(kNullVersion) ||
                      (options.remove && std::ranges::any_of(plan.stale, [&](size_t t) {
                         return task_.target[t].id == kNullVersion;
                       }));
    const bool appends = plan.copy_from < task_.source.size();
    for (size_t s = plan.copy_from; s < task_.source.size(); ++s)
      DRUMLIN_TRY(copy(task_.source[s]));
    if (plan.hidden && !appends && !task_.source.empty()) DRUMLIN_TRY(copy(task_.source.back()));
    for (const size_t t : plan.stale) {
      const bool replaced = wrote_null_ && task_.target[t].id == kNullVersion;
      if (!replaced) DRUMLIN_TRY(remove(task_.target[t]));
    }
    if (task_.depth == Depth::kListing) return {};
    for (const HistoryPlan::Pair& pair : plan.pairs)
      DRUMLIN_TRY(compare(task_.source[pair.source], task_.target[pair.target]));
    return {};
  }

 private:
  std::string record_name(const std::string& version) const { return id_ + "/v/" + version; }
  std::string intent_name() const { return id_ + "/intent"; }
  std::string upload_name() const { return id_ + "/upload"; }
  bool interrupted() const {
    return !journal.get(intent_name()).empty() || !journal.get(upload_name()).empty();
  }

  // Servers without versions may refuse the id "null".
  ObjectName name_of(const Version& version) const {
    const bool plain = version.id == kNullVersion && version.is_latest;
    return {task_.bucket, task_.key, plain ? std::string() : version.id};
  }

  CopyRecord record_of(const Version& copy) const {
    const CopyRecord record = CopyRecord::decode(journal.get(record_name(copy.id)));
    return record.etag == copy.etag ? record : CopyRecord();
  }

  HistoryPlan make_plan() const {
    std::vector<std::string> origins;
    for (const Version& version : task_.target)
      origins.push_back(record_of(version).origin);
    return plan_history(task_.source, task_.target, origins);
  }

  // The listings of a pass are trusted only for doing nothing, and for the first write of a key,
  // which is conditional.
  bool needs_fresh_listings(const HistoryPlan& plan) const {
    if (interrupted()) return true;
    if (task_.target.empty()) return task_.source.size() != 1 || task_.source[0].is_marker;
    return plan.gap || plan.pairs.size() != task_.source.size() ||
           plan.pairs.size() != task_.target.size();
  }

  // Completes the records of a copy that was interrupted.
  Status recover() {
    if (const std::string upload_id = journal.get(upload_name()); !upload_id.empty()) {
      DRUMLIN_TRY(abort_upload(target, {task_.bucket, task_.key}, upload_id));
    }
    const CopyRecord intent = CopyRecord::decode(journal.get(intent_name()));
    if (!intent.origin.empty() && !task_.target.empty()) {
      const Version& newest = task_.target.back();
      if (newest.etag == intent.etag && record_of(newest).origin.empty()) {
        DRUMLIN_TRY(journal.set(record_name(newest.id), intent.encode()));
      }
    }
    return clear_intent();
  }

  Status clear_intent() {
    DRUMLIN_TRY(journal.set(upload_name(), ""));
    return journal.set(intent_name(), "");
  }

  Status check_conflicts(const HistoryPlan& plan) const {
    if (task_.source.empty()) return {};
    if (plan.gap) {
      return difference(
          "the target lacks an older version, which cannot be inserted: delete all "
          "versions of the key in the target, and import again");
    }
    if (!plan.foreign.empty() && !options.overwrite) {
      return difference(
          "the target has content that this import did not write, and keeps it: "
          "--overwrite writes over it");
    }
    for (const Version& version : task_.source) {
      // Versioning was enabled in the source after this pass began.
      if (version.id != kNullVersion && !task_.versioned) return raced();
    }
    return {};
  }

  // Records versions as copies that were in the target before, if their metadata are equal too.
  Status adopt(const HistoryPlan& plan) {
    for (const HistoryPlan::Pair& pair : plan.pairs) {
      const Version& original = task_.source[pair.source];
      const Version& found = task_.target[pair.target];
      if (!record_of(found).origin.empty()) continue;
      CopyRecord record{origin_of(original), "", found.etag};
      if (!found.is_marker) {
        DRUMLIN_ASSIGN(const ObjectInfo wanted,
                       stat_object(source, name_of(original), Tags::kAlwaysAsk));
        DRUMLIN_ASSIGN(const ObjectInfo stored, stat_object(target, name_of(found)));
        record.metadata = metadata_fingerprint(wanted.attributes);
        DRUMLIN_TRY(check_unmodified(stored, record));
      }
      DRUMLIN_TRY(journal.set(record_name(found.id), record.encode()));
    }
    return {};
  }

  Status check_unmodified(const ObjectInfo& stored, const CopyRecord& record) const {
    if (options.overwrite || metadata_fingerprint(stored.attributes) == record.metadata) return {};
    return difference(
        "the target has metadata, tags or a legal hold that this import did not "
        "write, and keeps them: --overwrite replaces them");
  }

  void count_new_names(const HistoryPlan& plan) {
    for (const HistoryPlan::Pair& pair : plan.pairs) {
      const Version& original = task_.source[pair.source];
      const Version& found = task_.target[pair.target];
      if (parse_time(original.modified) != parse_time(found.modified)) ++counts.pass.new_dates;
      if (original.id != found.id) ++counts.pass.new_ids;
    }
  }

  bool has_copy(const std::string& id) const {
    return std::ranges::count(task_.target, id, &Version::id) > 0;
  }

  // Asks the target to keep the date and id of the original, as far as it can.
  void add_source(const Version& original, http::Headers& headers) const {
    // Lifecycle rules would count the target's own version as replaced since that date.
    const auto date = covers_foreign_ ? std::nullopt : parse_time(original.modified);
    if (date && *date <= target.runtime().clock().wall() + kMaxSkew)
      headers.set(kSourceDate, original.modified);
    const bool keeps_id = original.id == kNullVersion
                              ? may_write_null_
                              : is_source_id(original.id) && !has_copy(original.id);
    if (task_.versioned && keeps_id) headers.set(kSourceId, original.id);
  }

  // Without the permission or the feature level, the copy gets a new date and id.
  Result<Response> send_as(const Version& original, const Request& plain) {
    if (!counts.may_keep_source) return target.send(plain);
    Request request = plain;
    add_source(original, request.headers);
    auto response = target.send(request);
    const bool denied = response.is(Code::kPermissionDenied);
    if (!denied && !response.is(Code::kUnsupported)) return response;
    DRUMLIN_ASSIGN(Response second, target.send(plain));
    // The cause may also be a lock on the "null" version that it would have replaced.
    if (denied && task_.versioned && original.id == kNullVersion && has_copy(kNullVersion))
      return second;
    counts.may_keep_source = counts.may_keep_source && !denied;
    if (counts.source_refused.empty()) {
      counts.source_refused = denied ? "keeping them needs root's keys, or the action admin:Backup"
                                     : response.status().message();
      options.report("note: copies get new dates and version ids: " + counts.source_refused);
    }
    return second;
  }

  Status copy(const Version& original) {
    CopyRecord record{origin_of(original), "", ""};
    DRUMLIN_ASSIGN(const Uploaded written, original.is_marker ? write_marker(original, record)
                                                              : write_object(original, record));
    present_etag_ = record.etag = written.etag;
    covers_foreign_ = false;
    wrote_null_ = wrote_null_ || written.version == kNullVersion;
    ++counts.copied;
    counts.bytes += original.size;
    DRUMLIN_TRY(journal.set(record_name(written.version), record.encode()));
    return clear_intent();
  }

  Result<Uploaded> write_marker(const Version& original, const CopyRecord& record) {
    if (!task_.versioned) return raced();
    DRUMLIN_TRY(journal.set(intent_name(), record.encode()));
    Request request{"DELETE", task_.bucket, task_.key};
    if (!present_etag_.empty()) request.headers.set("If-Match", '"' + present_etag_ + '"');
    target.add_request_id(request.headers);
    DRUMLIN_ASSIGN(const Response response, send_as(original, request));
    return Uploaded{"", std::string(response.head.headers.get("x-amz-version-id"))};
  }

  Result<Uploaded> write_object(const Version& original, CopyRecord& record) {
    DRUMLIN_ASSIGN(const Download content, download(source, name_of(original)));
    const ObjectInfo& info = content.info;
    const bool encrypted = info.attributes.contains(kEncryption);
    // The ETag of an encrypted object need not be an MD5, nor the same in listings.
    if (!encrypted && (info.etag != original.etag || info.size != original.size)) return raced();
    record.metadata = metadata_fingerprint(info.attributes);
    Upload what{task_.bucket, task_.key, info, present_etag_};
    if (!original.is_latest) what.info.attributes.erase(kExpiry);
    DRUMLIN_TRY(kms_keys.replace_in(task_.bucket, what.info.attributes));
    EtagCheck check(source, name_of(original), content, options.report);
    what.on_multipart = [&](const std::string& id) { return journal.set(upload_name(), id); };
    what.before_commit = [&](const std::string& etag) {
      DRUMLIN_TRY(check.judge(etag));
      record.etag = etag;
      return journal.set(intent_name(), record.encode());
    };
    what.send_commit = [&](const Request& request) { return send_as(original, request); };
    return upload(target, what, check.body());
  }

  Status remove(const Version& copy) {
    if (!options.remove) {
      return difference(
          "the source has deleted a version that was copied: --delete deletes the copy");
    }
    if (task_.source.empty()) {
      // MinIO omits "a/b" from listings while there is an object "a".
      const auto found = stat_object(source, {task_.bucket, task_.key});
      if (found.ok()) return Status(Code::kAborted, "the source has it, but does not list it");
      if (!found.is(Code::kNotFound)) return found.status();
    }
    Request request{"DELETE", task_.bucket, task_.key};
    add_parameter(request.query, "versionId", copy.id);
    if (copy.id == kNullVersion && !copy.is_marker && !task_.versioned) {
      request.headers.set("If-Match", '"' + copy.etag + '"');
    }
    DRUMLIN_TRY(target.send(request).status());
    ++counts.removed;
    return journal.set(record_name(copy.id), "");
  }

  Status compare(const Version& original, const Version& found) {
    if (original.is_marker) return {};
    DRUMLIN_ASSIGN(const ObjectInfo wanted,
                   stat_object(source, name_of(original), Tags::kAlwaysAsk));
    DRUMLIN_ASSIGN(const ObjectInfo stored, stat_object(target, name_of(found)));
    if (wanted.size != stored.size || stored.etag != found.etag) return raced();
    CopyRecord record = record_of(found);
    if (metadata_fingerprint(wanted.attributes) != metadata_fingerprint(stored.attributes)) {
      DRUMLIN_TRY(check_unmodified(stored, record));
      if (fixed_metadata(wanted.attributes) != fixed_metadata(stored.attributes)) {
        if (!task_.versioned) return copy(original);
        return difference(
            "the metadata of a version differ: delete all versions of the key in the "
            "target, and import again");
      }
    }
    if (!is_kept_like(original, wanted, stored)) {
      if (!task_.versioned && options.overwrite) return copy(original);
      return difference(std::string("the target has another encryption or time to live: ") +
                        (task_.versioned ? "delete all versions of the key there, and import again"
                                         : "--overwrite writes over it"));
    }
    DRUMLIN_TRY(update(found, wanted.attributes, stored.attributes));
    record.metadata = metadata_fingerprint(wanted.attributes);
    DRUMLIN_TRY(journal.set(record_name(found.id), record.encode()));
    if (task_.depth != Depth::kContent) return {};
    DRUMLIN_ASSIGN(const std::string expected, content_hash(source, original));
    DRUMLIN_ASSIGN(const std::string actual, content_hash(target, found));
    if (expected == actual) return {};
    return difference("the content differs: delete the key in the target, and import again");
  }

  Result<std::string> content_hash(Client& client, const Version& version) const {
    DRUMLIN_ASSIGN(const Download content, download(client, name_of(version)));
    return sha256_of(client.runtime(), content.body);
  }

  // Tags, legal hold and retention. A retention is never shortened or removed.
  Status update(const Version& copy, const Attributes& wanted, const Attributes& stored) {
    const auto put = [&](std::string query, const std::string& document) {
      add_parameter(query, "versionId", name_of(copy).version);
      DRUMLIN_TRY(target.put_document(task_.bucket, task_.key, query, document));
      ++counts.updated;
      return Status();
    };
    const auto differs = [&](const char* name) {
      return value_of(wanted, name) != value_of(stored, name);
    };
    if (differs(kTags)) DRUMLIN_TRY(put("tagging=", tagging_document(value_of(wanted, kTags))));
    if (differs(kLegalHold)) {
      const char* const status = wanted.contains(kLegalHold) ? "ON" : "OFF";
      DRUMLIN_TRY(put("legal-hold=", xml_element("LegalHold", xml_text("Status", status))));
    }
    const std::string date = value_of(wanted, kLockDate);
    const auto until = parse_time(date);  // nothing if it is centuries away
    const bool covered =
        until ? until <= parse_time(value_of(stored, kLockDate)) : !differs(kLockDate);
    if (date.empty() || (covered && !differs(kLockMode))) return {};
    return put("retention=",
               xml_element("Retention", xml_text("Mode", value_of(wanted, kLockMode)) +
                                            xml_text("RetainUntilDate", date)));
  }

  KeyTask task_;
  const std::string id_;
  std::string present_etag_;     // in the target; empty if there is no object
  bool covers_foreign_ = false;  // the next copy hides a version that is not a copy
  bool may_write_null_ = false;  // the target has no "null" version that must stay
  bool wrote_null_ = false;
};

}  // namespace

Status mirror_key(const MirrorContext& context, KeyTask task) {
  Status status = KeyMirror(context, std::move(task)).run();
  if (status.is(Code::kNotFound) || status.is(Code::kFailedPrecondition)) {
    return {Code::kAborted, status.message()};
  }
  return status;
}

}  // namespace drumlin::transfer
