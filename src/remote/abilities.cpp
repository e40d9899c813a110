#include "remote/abilities.h"

#include <fmt/format.h>

#include <utility>

#include "base/hash/digest.h"
#include "shard/replication/types.h"
#include "transfer/listing.h"
#include "transfer/upload.h"
#include "xml/element.h"

namespace drumlin::remote {
namespace {

using Answer = shard::Abilities::Answer;
using Versions = shard::Abilities::Versions;

constexpr std::string_view kTrialContent = "Drumlin tries this bucket, and deletes this object.";
constexpr Duration kCleanUpTime = 4s;

Answer answer_of(bool yes) {
  return yes ? Answer::kYes : Answer::kNo;
}

// The requests about the object of one trial.
class TrialObject {
 public:
  TrialObject(Context& c, const shard::Remote& remote, S3Server& server, Instant deadline)
      : c_(c),
        remote_(remote),
        server_(server),
        name_(name_for_trial(c, remote)),
        deadline_(deadline) {}

  Status try_as_tier(Trial& out);
  Status try_as_destination(Trial& out);

 private:
  Result<transfer::Response> send(transfer::Request request, std::string* code = nullptr) {
    request.deadline = deadline_;
    if (remote_.kind == shard::Remote::Kind::kBucket && request.method != "GET")
      request.headers.set(shard::kReplicaHeader, "true");
    return server_.client().send(request, code);
  }
  transfer::Request put_request(std::string_view digest_of, std::string query = {}) const {
    transfer::Request put = server_.request("PUT", name_, {}, std::move(query));
    put.body = kTrialContent;
    put.headers.set("Content-MD5", base64_encode(as_view(md5(digest_of))));
    if (put.query.empty() && !remote_.storage_class.empty())
      put.headers.set(shard::kStorageClassHeader, remote_.storage_class);
    return put;
  }
  Status read_range();
  Result<bool> refuses_wrong_md5(std::string query);
  Result<bool> try_upload_in_parts();
  Status try_reads_and_uploads(Trial& out);
  Result<Versions> remove(const std::string& id, std::string& marker);

  Context& c_;
  const shard::Remote& remote_;
  S3Server& server_;
  const std::string name_;
  Instant deadline_;
};

Status TrialObject::read_range() {
  transfer::Request get = server_.request("GET", name_);
  get.headers.set("Range", fmt::format("bytes=1-{}", kTrialContent.size() - 1));
  const auto read = send(std::move(get));
  if (!read.ok()) return read.status().with_context("an object cannot be read at once");
  if (read->body == kTrialContent.substr(1)) return {};
  return {Code::kUnsupported, read->body == kTrialContent
                                  ? "it ignores the header Range"
                                  : "it returns other bytes than it was given"};
}

Result<bool> TrialObject::refuses_wrong_md5(std::string query) {
  std::string code;
  const Status sent = send(put_request("other bytes", std::move(query)), &code).status();
  if (!sent.ok() && !is_refusal(sent)) return sent;
  return !sent.ok() && (code == "BadDigest" || code == "InvalidDigest");
}

// Returns whether the digests of parts are verified.
Result<bool> TrialObject::try_upload_in_parts() {
  const auto begun = send(server_.request("POST", name_, {}, "uploads="));
  if (!begun.ok()) return begun.status().with_context("no upload in parts can begin");
  DRUMLIN_ASSIGN(const XmlElement upload, parse_xml(begun->body, "InitiateMultipartUploadResult"));
  if (upload.get("UploadId").empty())
    return Status(Code::kCorrupt, "the server's answer has no UploadId");
  std::string query = "partNumber=1";
  transfer::add_parameter(query, "uploadId", upload.get("UploadId"));
  Result<bool> verifies = refuses_wrong_md5(std::move(query));
  // This finds the upload, and any other that a repeated request has begun.
  DRUMLIN_TRY(server_.abort_uploads(name_).with_context("uploads cannot be listed and aborted"));
  return verifies;
}

Status TrialObject::try_reads_and_uploads(Trial& out) {
  DRUMLIN_TRY(read_range());
  DRUMLIN_ASSIGN(const bool of_objects, refuses_wrong_md5({}));
  DRUMLIN_ASSIGN(const bool of_parts, try_upload_in_parts());
  out.abilities.verifies_md5 = answer_of(of_objects && of_parts);
  return {};
}

// Deletes the key. A version id proves nothing: the server keeps versions if that one is still
// there afterwards.
Result<Versions> TrialObject::remove(const std::string& id, std::string& marker) {
  deadline_ = std::max(deadline_, after(c_.runtime.clock(), kCleanUpTime));
  const auto deleted = send(server_.request("DELETE", name_));
  if (!deleted.ok()) return deleted.status().with_context("an object cannot be deleted");
  if (id.empty()) return Versions::kNone;
  marker = version_in(*deleted);
  const Status read = send(server_.request("GET", name_, id)).status();
  if (read.ok()) return Versions::kKept;
  if (read.is(Code::kPermissionDenied)) return Versions::kUnknown;
  if (is_refusal(read)) return Versions::kIdsOnly;
  return read;
}

Status TrialObject::try_as_tier(Trial& out) {
  DRUMLIN_ASSIGN(const transfer::Response stored, send(put_request(kTrialContent)));
  out.abilities.writes = Answer::kYes;
  Status tried = try_reads_and_uploads(out);
  std::string marker;
  const Result<Versions> versions = remove(version_in(stored), marker);
  const bool may_keep =
      versions.ok() && (*versions == Versions::kKept || *versions == Versions::kUnknown);
  const Status purged = may_keep ? server_.purge(name_, deadline_) : Status();
  DRUMLIN_TRY(tried);
  DRUMLIN_ASSIGN(out.abilities.versions, versions);
  if (!may_keep) return {};
  const bool is_left = purged.ok() && send(server_.request("GET", name_, version_in(stored))).ok();
  if (purged.ok() && !is_left) return {};
  return {Code::kUnsupported,
          fmt::format("its bucket keeps versions, and a deletion would free nothing ({}). Allow "
                      "s3:ListBucketVersions and s3:DeleteObjectVersion, or use a bucket without "
                      "versions and locks",
                      is_left ? "a deleted version is still there" : purged.message())};
}

Status TrialObject::try_as_destination(Trial& out) {
  transfer::Request tagged = put_request(kTrialContent);
  tagged.headers.set(transfer::kTags, "drumlin=trial");
  const auto with_tags = send(std::move(tagged));
  const auto stored = is_refusal(with_tags.status()) ? send(put_request(kTrialContent)) : with_tags;
  if (!stored.ok()) {
    if (is_refusal(stored.status())) out.abilities.writes = Answer::kNo;
    out.warnings.push_back(fmt::format("{} could not be written, so copies may fail too: {}", name_,
                                       stored.status().message()));
    return {};
  }
  out.abilities.writes = Answer::kYes;
  Status keeps_tags = with_tags.status();
  // Some servers accept the header, and ignore it.
  if (const auto read = send(server_.request("GET", name_, {}, "tagging="));
      keeps_tags.ok() && read.is(Code::kUnsupported)) {
    keeps_tags = read.status();
  }
  out.abilities.tags = answer_of(keeps_tags.ok());
  if (!keeps_tags.ok() && !remote_.omits_tags) {
    out.warnings.push_back(fmt::format("tags cannot be copied ({}). {}", keeps_tags.message(),
                                       how_to_omit_tags(remote_)));
  }
  std::string marker;
  const Result<Versions> versions = remove(version_in(*stored), marker);
  Status removed = versions.status();
  if (versions.ok()) out.abilities.versions = *versions;
  if (removed.ok() && *versions != Versions::kNone && *versions != Versions::kIdsOnly) {
    for (const std::string& id : {version_in(*stored), marker}) {
      if (removed.ok() && !id.empty())
        removed = send(server_.request("DELETE", name_, id)).status();
    }
  }
  if (!removed.ok())
    out.warnings.push_back(
        fmt::format("a version of {} stays there: {}", name_, removed.message()));
  return {};
}

}  // namespace

std::string name_for_trial(Context& c, const shard::Remote& remote) {
  const std::string folder = remote.kind == shard::Remote::Kind::kTier
                                 ? fmt::format("{}{}/", remote.prefix, c.settings.cluster_id())
                                 : ".drumlin-";
  return fmt::format("{}check-{:016x}", folder, c.runtime.secure_u64());
}

Result<Trial> try_s3_server(Context& c, const shard::Remote& remote, S3Server& server,
                            Instant deadline) {
  DRUMLIN_TRY(server.probe(deadline));
  Trial out;
  TrialObject object(c, remote, server, deadline);
  DRUMLIN_TRY(remote.kind == shard::Remote::Kind::kTier ? object.try_as_tier(out)
                                                        : object.try_as_destination(out));
  const transfer::Route route = server.client().route_of(remote.bucket);
  out.abilities.virtual_hosts = route.virtual_hosts;
  out.abilities.region = route.region;
  return out;
}

}  // namespace drumlin::remote
