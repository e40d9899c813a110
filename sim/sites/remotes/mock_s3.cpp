#include "sim/sites/remotes/mock_s3.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "transfer/attributes.h"
#include "xml/element.h"

namespace drumlin::sim {
namespace {

std::string version_line(const MockS3::Version& version) {
  return version.id.empty() ? "" : fmt::format("x-amz-version-id: {}\r\n", version.id);
}

MockS3::Lock lock_in(const http::Headers& headers) {
  return {headers.get(transfer::kLegalHold) == "ON", std::string(headers.get(transfer::kLockDate))};
}

std::string lock_lines(const MockS3::Lock& lock) {
  std::string out = lock.holds ? fmt::format("{}: ON\r\n", transfer::kLegalHold) : "";
  if (lock.until.empty()) return out;
  return fmt::format("{}{}: GOVERNANCE\r\n{}: {}\r\n", out, transfer::kLockMode,
                     transfer::kLockDate, lock.until);
}

MockS3::Reply change_lock(const MockS3::Request& request, MockS3::Lock& lock) {
  const XmlElement document = parse_xml(request.body).value();
  if (request.query.contains("legal-hold")) {
    lock.holds = document.get("Status") == "ON";
    return {};
  }
  const std::string until = document.get("RetainUntilDate");
  if (until < lock.until && !request.headers.has("x-amz-bypass-governance-retention"))
    return MockS3::Reply::error(403, "AccessDenied");
  lock.until = until;
  return {};
}

MockS3::Reply read_version(const MockS3::Request& request, const MockS3::Version& version) {
  MockS3::Reply out{200, version.bytes,
                    fmt::format("ETag: \"{}\"\r\n{}{}", version.etag, version_line(version),
                                lock_lines(version.lock))};
  if (!request.headers.has("Range")) return out;
  const auto [first, last] = cut(cut(request.headers.get("Range"), '=').second, '-');
  const uint64_t begin = parse_unsigned(first).value();
  if (begin >= out.body.size()) return MockS3::Reply::error(416, "InvalidRange");
  out.body = out.body.substr(begin, parse_unsigned(last).value() + 1 - begin);
  out.headers += fmt::format("Content-Range: bytes {}-{}/{}\r\n", begin,
                             begin + out.body.size() - 1, version.bytes.size());
  out.status = 206;
  return out;
}

std::string parameter(const MockS3::Request& request, const std::string& name) {
  const auto found = request.query.find(name);
  return found == request.query.end() ? "" : found->second;
}

std::string listed(std::string_view element, const std::string& key, const MockS3::Version& version,
                   const std::string& more = {}) {
  return xml_element(element, xml_text("Key", key) + xml_text("ETag", version.etag) +
                                  xml_text("Size", std::to_string(version.bytes.size())) + more);
}

}  // namespace

MockS3::Request MockS3::Request::of(const http::RequestHead& head, std::string body) {
  const auto [path, query] = cut(head.target, '?');
  const auto [bucket, key] = cut(path.substr(1), '/');
  const Parameters parameters = parse_query(query).value();
  return {head.method,
          std::string(bucket),
          percent_decode(key, false).value(),
          {parameters.begin(), parameters.end()},
          head.headers,
          std::move(body)};
}

MockS3::Reply MockS3::Reply::error(int status, std::string_view code) {
  return {status, xml_element("Error", xml_text("Code", code))};
}

bool MockS3::has_uploads(std::string_view bucket) const {
  return std::ranges::any_of(uploads_, [&](const auto& each) {
    return each.second.bucket == bucket && !is_of_trial(each.second.key);
  });
}

// The versions of a key come on one page. A continuation token is the last key.
MockS3::Reply MockS3::list(const Bucket& bucket, const Request& request) const {
  if (request.query.contains("uploads")) return list_uploads(request);
  const bool of_versions = request.query.contains("versions");
  if (of_versions && versions_of(bucket) != S3Versions::kKept)
    return Reply::error(501, "NotImplemented");
  const std::string prefix = parameter(request, "prefix");
  const std::string after =
      std::max(parameter(request, "start-after"), parameter(request, "continuation-token"));
  std::string found;
  std::string last;
  size_t count = 0;
  for (auto each = bucket.lower_bound(std::max(prefix, after));
       each != bucket.end() && each->first.starts_with(prefix); ++each) {
    const auto& [key, versions] = *each;
    if (key == after || (!of_versions && versions.back().etag.empty())) continue;
    if (!of_versions && count++ == habits.listed_keys) {
      found += xml_text("IsTruncated", "true") + xml_text("NextContinuationToken", last);
      break;
    }
    last = key;
    if (!of_versions) found += listed("Contents", key, versions.back());
    for (auto it = versions.rbegin(); of_versions && it != versions.rend(); ++it) {
      found += listed(it->etag.empty() ? "DeleteMarker" : "Version", key, *it,
                      xml_text("VersionId", it->id) +
                          xml_text("IsLatest", it == versions.rbegin() ? "true" : "false"));
    }
  }
  return {200, xml_element(of_versions ? "ListVersionsResult" : "ListBucketResult", found)};
}

MockS3::Reply MockS3::list_uploads(const Request& request) const {
  std::string found;
  for (const auto& [id, upload] : uploads_) {
    if (upload.key.starts_with(request.query.at("prefix")))
      found += xml_element("Upload", xml_text("Key", upload.key) + xml_text("UploadId", id));
  }
  return {200, xml_element("ListMultipartUploadsResult", found)};
}

MockS3::Reply MockS3::add(Bucket& bucket, const std::string& key, Version version) {
  if (versions_of(bucket) != S3Versions::kNone) version.id = fmt::format("v{}", ++names_);
  if (versions_of(bucket) != S3Versions::kKept) bucket.erase(key);
  if (&bucket == &copies) ever_copied.insert(version.bytes);
  if (&bucket == &tier && habits.hides_md5 && !version.etag.empty())
    version.etag = hex(md5(std::to_string(++names_)));
  bucket[key].push_back(version);
  return {200, "", fmt::format("ETag: \"{}\"\r\n{}", version.etag, version_line(version))};
}

MockS3::Reply MockS3::remove(Bucket& bucket, const Request& request) {
  const auto id = request.query.find("versionId");
  if (id == request.query.end() && versions_of(bucket) == S3Versions::kKept)
    return {204, "", add(bucket, request.key, {}).headers};
  std::erase_if(bucket[request.key], [&](const Version& each) {
    return id == request.query.end() || each.id == id->second;
  });
  if (bucket[request.key].empty()) bucket.erase(request.key);
  return {204};
}

MockS3::Reply MockS3::change_upload(Bucket& bucket, const Request& request) {
  const auto found = uploads_.find(request.query.at("uploadId"));
  if (found == uploads_.end()) return Reply::error(404, "NoSuchUpload");
  if (request.method == "PUT") {
    found->second.parts[parse_unsigned(request.query.at("partNumber")).value()] = request.body;
    return {200, "", "ETag: \"part\"\r\n"};
  }
  const Upload upload = std::move(uploads_.extract(found).mapped());
  if (request.method == "DELETE") return {204};
  Version whole{{}, {}, {}, upload.tags, {}, upload.lock};
  std::string digests;
  for (const auto& [number, bytes] : upload.parts) {
    whole.bytes += bytes;
    digests += as_view(md5(bytes));
  }
  whole.etag = fmt::format("{}-{}", hex(md5(digests)), upload.parts.size());
  Reply out = add(bucket, upload.key, whole);
  out.body = xml_element("CompleteMultipartUploadResult",
                         xml_text("ETag", bucket[upload.key].back().etag));
  return out;
}

MockS3::Reply MockS3::apply(const Request& request) {
  Bucket& bucket = request.bucket == kCopiesBucket ? copies : tier;
  if (request.key.empty()) return list(bucket, request);
  if (habits.verifies_md5 && request.headers.has("Content-MD5") &&
      request.headers.get("Content-MD5") != base64_encode(as_view(md5(request.body)))) {
    return Reply::error(400, "BadDigest");
  }
  if (!request.query.contains("versionId")) return apply_to_object(bucket, request);
  if (versions_of(bucket) == S3Versions::kRefusedIds) return Reply::error(501, "NotImplemented");
  Request understood = request;
  if (versions_of(bucket) != S3Versions::kKept) understood.query.erase("versionId");
  return apply_to_object(bucket, understood);
}

MockS3::Reply MockS3::apply_to_object(Bucket& bucket, const Request& request) {
  const std::string tags(request.headers.get(transfer::kTags));
  if (request.query.contains("uploadId")) return change_upload(bucket, request);
  if (request.method == "DELETE") return remove(bucket, request);
  if (request.method == "POST") {
    const std::string id = fmt::format("u{}", ++names_);
    uploads_[id] = {request.bucket, request.key, tags, lock_in(request.headers)};
    return {200, xml_element("InitiateMultipartUploadResult", xml_text("UploadId", id))};
  }
  const bool of_tags = request.query.contains("tagging");
  const bool of_lock = request.query.contains("legal-hold") || request.query.contains("retention");
  if (request.method == "PUT" && !of_tags && !of_lock) {
    const std::string checksum(request.headers.get(kSha256Header));
    return add(bucket, request.key,
               {{},
                request.body,
                hex(md5(request.body)),
                tags,
                checksum,
                lock_in(request.headers),
                std::string(request.headers.get(kNoteHeader))});
  }
  const auto history = bucket.find(request.key);
  if (history == bucket.end()) return Reply::error(404, "NoSuchKey");
  const auto id = request.query.find("versionId");
  const bool by_id = id != request.query.end();
  Version* const version =
      by_id ? find_or_null(history->second, [&](const auto& each) { return each.id == id->second; })
            : &history->second.back();
  if (version == nullptr) return Reply::error(404, "NoSuchVersion");
  if (version->etag.empty())
    return by_id ? Reply::error(405, "MethodNotAllowed") : Reply::error(404, "NoSuchKey");
  if (of_lock) return change_lock(request, version->lock);
  if (!of_tags) return read_version(request, *version);
  if (request.method == "GET") return {200, transfer::tagging_document(version->tags)};
  version->tags = transfer::parse_tagging(request.body).value();
  return {};
}

}  // namespace drumlin::sim
