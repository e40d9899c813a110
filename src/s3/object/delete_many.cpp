// DeleteObjects: many keys in one request, each deleted on its own, and told of on its own; or all in
// one transaction.
#include <algorithm>
#include <memory>
#include <optional>
#include <set>
#include <vector>

#include "runtime/fan_out.h"
#include "s3/access/actions.h"
#include "s3/access/request_context.h"
#include "s3/body/body.h"
#include "s3/config/lock.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kMaxObjects = 1000;
constexpr uint64_t kMaxRequestBytes = 2 << 20;
// Deletes under way at once: many share a sync of the log, and one request must not fill its queue.
constexpr size_t kWorkers = 32;
// "true": all keys are deleted in one transaction, or none.
constexpr std::string_view kAtomicHeader = "x-drumlin-atomic";

struct Entry {
  std::string key;
  std::string version_id = {};           // as the client names it; empty: the present object
  std::optional<std::string> etag = {};  // of its condition, as the client names it
  std::optional<shard::NamedVersion> deleted = {};
  store::WriteTerms terms;
  std::optional<Error> error;
};

// Drumlin's own ids are also accepted in upper case.
std::string shown_id(const Entry& entry) {
  const auto own = parse_version(entry.version_id);
  return own ? version_text(*own) : entry.version_id;
}

struct Batch {
  std::vector<Entry> entries;
  bool quiet = false;
};

Outcome<Entry> read_object(const XmlElement& object) {
  Entry entry;
  std::optional<std::string_view> etag;
  std::optional<std::string_view> size;
  std::optional<std::string_view> modified;
  for (const XmlElement& child : object.children) {
    if (child.name == "Key") {
      entry.key = child.text;
    } else if (child.name == "VersionId") {
      if (child.text.empty()) continue;
      entry.version_id = child.text;
      if (!is_version_id(child.text)) entry.error = ErrorCode::kNoSuchVersion;
    } else if (child.name == "ETag") {
      etag = child.text;
      entry.etag = child.text;
    } else if (child.name == "Size") {
      size = child.text;
    } else {
      modified = child.text;
    }
  }
  if (entry.key.empty() || !valid_utf8(entry.key) || entry.key.find('\0') != std::string::npos) {
    return ErrorCode::kMalformedXml;
  }
  if (entry.key.size() > kMaxKeyBytes) entry.error = ErrorCode::kKeyTooLong;
  DRUMLIN_S3_ASSIGN(entry.terms.when, delete_condition(etag, size, modified));
  return entry;
}

Outcome<Batch> parse(const Request& request, std::string_view body) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(body, "Delete"));
  Batch out;
  for (const XmlElement& child : root.children) {
    if (child.name == "Quiet") {
      out.quiet = child.text == "true" || child.text == "1";
      if (!out.quiet && child.text != "false" && child.text != "0") return ErrorCode::kMalformedXml;
      continue;
    }
    DRUMLIN_S3_ASSIGN(Entry entry, read_object(child));
    entry.terms.request = request_digest(request, entry.key, entry.terms.when, entry.version_id);
    out.entries.push_back(std::move(entry));
  }
  if (out.entries.empty() || out.entries.size() > kMaxObjects) return ErrorCode::kMalformedXml;
  return out;
}

// Of the fibers that do it.
struct Work {
  void delete_one(size_t i) {
    Entry& entry = entries[i];
    if (entry.error.has_value()) return;
    store::Call own = call;
    std::optional<uint64_t> version;
    if (!entry.version_id.empty()) {
      const auto found = find_version(store, call.deadline, bucket, entry.key, entry.version_id);
      if (!found.ok()) {
        entry.error = found.error();
        return;
      }
      version = *found;
      own.access.in.context = with_version(own.access.in.context, shown_id(entry));
    }
    own.access.action = delete_action(version.has_value());
    if (entry.etag) {
      own.access.in.context =
          with_value(own.access.in.context, auth::PolicyKey::kIfMatch, *entry.etag);
    }
    // Whether a condition holds tells something of the object.
    if (entry.terms.when.any()) own.access.also.push_back(read_action(false));
    const auto written =
        store.ask(store::DeleteObject{bucket, entry.key, entry.terms, version, bypasses}, own);
    if (!written.ok()) {
      entry.error = bucket_error(written.status(), bucket);
    } else if (written->outcome == store::Written::Outcome::kRetained) {
      entry.error = locked_error();
    } else if (written->outcome != store::Written::Outcome::kDone) {
      entry.error = refused_delete(*written, entry.key, entry.version_id, entry.terms.when);
    } else {
      entry.deleted = written->named;
    }
  }
  store::Store& store;
  const std::string bucket;
  const store::Call call;
  std::vector<Entry> entries;
  const bool bypasses;  // governance
};

Outcome<bool> wants_all_or_none(const http::Headers& headers) {
  const std::string_view value = headers.get(kAtomicHeader);
  if (http::iequals(value, "true")) return true;
  if (value.empty() || http::iequals(value, "false")) return false;
  return invalid_argument("It is \"true\" or \"false\".", kAtomicHeader, value);
}

// A retry under the same id is answered as the first attempt.
shard::RequestDigest name_of(const Request& request, const std::vector<Entry>& entries) {
  std::string all;
  for (const Entry& entry : entries) {
    if (entry.terms.request) {
      all += std::to_string(entry.terms.request.high) + "." +
             std::to_string(entry.terms.request.low) + " ";
    }
  }
  return all.empty() ? shard::RequestDigest() : request_digest_under(all, request, {}, {}, {});
}

void refuse_others(std::vector<Entry>& entries) {
  for (Entry& entry : entries) {
    if (entry.error.has_value()) continue;
    entry.error =
        Error(ErrorCode::kOperationAborted, "Nothing was deleted: another key was refused.");
  }
}

void delete_together(Context& context, const Request& request, const shard::BucketRecord& bucket,
                     std::vector<Entry>& entries) {
  for (Entry& entry : entries) {
    const bool only_one = bucket.versioning() == shard::Versioning::kNever;
    if (entry.version_id.empty() || entry.error || (only_one && entry.version_id == "null"))
      continue;
    entry.error = Error(ErrorCode::kNotImplemented,
                        "Versions cannot be deleted all or none: leave out x-drumlin-atomic.");
  }
  const bool unsound = std::any_of(entries.begin(), entries.end(),
                                   [](const Entry& e) { return e.error.has_value(); });
  if (unsound) return refuse_others(entries);
  using Kind = store::Operation::Kind;
  store::Transact transact;
  std::set<std::string_view> keys;
  for (const Entry& entry : entries) {
    store::Operation& op = transact.operations.emplace_back();
    // A key may come twice.
    op.kind = keys.insert(entry.key).second ? Kind::kDelete : Kind::kCheck;
    op.bucket = request.target.bucket;
    op.key = entry.key;
    op.when = entry.terms.when;
  }
  transact.name = name_of(request, entries);
  const auto done = context.ask(std::move(transact));
  for (size_t i = 0; i < entries.size(); ++i) {
    if (!done.ok()) {
      entries[i].error = bucket_error(done.status(), request.target.bucket);
    } else if (done->results[i].detail == shard::Detail::kRetained) {
      entries[i].error = locked_error();
    } else if (done->results[i].code != Code::kOk) {
      const bool gone = done->results[i].code == Code::kNotFound;
      entries[i].error = gone ? ErrorCode::kNoSuchKey : ErrorCode::kPreconditionFailed;
    } else {
      entries[i].deleted = done->results[i].named;
    }
  }
  if (done.ok() && done->outcome != Code::kOk) refuse_others(entries);
}

void describe_error(const Entry& entry, const Error& error, const XmlNode& node) {
  node.text("Key", entry.key);
  if (!entry.version_id.empty()) node.text("VersionId", entry.version_id);
  node.text("Code", info(error.code).name);
  node.text("Message",
            error.message.empty() ? info(error.code).message : std::string_view(error.message));
}

void describe_deleted(const Entry& entry, const XmlNode& node) {
  node.text("Key", entry.key);
  if (!entry.version_id.empty()) node.text("VersionId", shown_id(entry));
  if (!entry.deleted || !entry.deleted->marker) return;
  node.boolean("DeleteMarker", true);
  node.text("DeleteMarkerVersionId", version_text(entry.deleted->id, entry.deleted->source_id));
}

Response report(std::vector<Entry> entries, bool quiet) {
  constexpr size_t kEscapedBytes = 5;  // of one byte: "&amp;"
  constexpr size_t kMarkupBytes = 400;
  size_t most_bytes = kMarkupBytes;
  for (const Entry& entry : entries)
    most_bytes += (kEscapedBytes * (entry.key.size() + entry.version_id.size())) + kMarkupBytes;
  XmlDocument document("DeleteResult", kNamespace);
  document.reserve(most_bytes);
  Response response;
  for (Entry& entry : entries) {
    if (entry.error.has_value()) {
      document.root().item("Error",
                           [&](const XmlNode& node) { describe_error(entry, *entry.error, node); });
    } else if (!quiet) {
      document.root().item("Deleted", [&](const XmlNode& node) { describe_deleted(entry, node); });
    }
    const auto error = entry.error ? std::optional(entry.error->code) : std::nullopt;
    response.deleted.push_back(
        {std::move(entry.key), std::move(entry.version_id), error,
         entry.deleted ? version_text(entry.deleted->id, entry.deleted->source_id) : ""});
  }
  response.headers.append("Content-Type", "application/xml");
  response.text = std::move(document).into_string();
  return response;
}

}  // namespace

Outcome<Response> delete_objects(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const bool all_or_none, wants_all_or_none(request.head.headers));
  const uint64_t limit = std::min(kMaxRequestBytes, context.settings.max_body_bytes);
  DRUMLIN_S3_ASSIGN(const BodyPlan plan, plan_body(request, limit, true));
  if (!plan.md5.has_value() && !plan.checksum.expected.has_value() &&
      !plan.checksum.in_trailer.has_value()) {
    return Error(ErrorCode::kInvalidRequest,
                 "Missing required header for this request: Content-MD5");
  }
  // Until the answer has left, which names all keys again.
  DRUMLIN_S3_ASSIGN(auto memory, acquire_body_bytes(context, plan.size, context.deadline()));
  Batch batch;
  {
    DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
    DRUMLIN_S3_ASSIGN(batch, parse(request, body.bytes));
  }
  const std::string& bucket = request.target.bucket;
  const auto found = context.ask(store::GetBucket{bucket});
  if (!found.ok()) return bucket_error(found.status(), bucket);
  if (all_or_none) {
    delete_together(context, request, *found, batch.entries);
  } else {
    const size_t n = batch.entries.size();
    const auto work =
        std::make_shared<Work>(Work{context.store, bucket, context.call(), std::move(batch.entries),
                                    bypasses_governance(request.head.headers)});
    fan_out(context.runtime, "delete objects", n, kWorkers,
            [work](size_t i) { work->delete_one(i); });
    batch.entries = std::move(work->entries);
  }
  // The bucket was deleted after the look above, and before any key.
  const auto lacks_bucket = [](const Entry& entry) {
    return entry.error && entry.error->code == ErrorCode::kNoSuchBucket;
  };
  if (std::ranges::all_of(batch.entries, lacks_bucket))
    return Error(ErrorCode::kNoSuchBucket).with("BucketName", bucket);
  Response response = report(std::move(batch.entries), batch.quiet);
  response.memory = std::move(memory);
  return response;
}

}  // namespace drumlin::s3
