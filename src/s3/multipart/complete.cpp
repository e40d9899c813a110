// CompleteMultipartUpload: the object is made of the parts that the client lists. Whether they are
// what it takes them for is judged here, with good messages; that they still are when the object is
// made, by the shard.
#include <fmt/format.h>

#include <algorithm>
#include <charconv>
#include <vector>

#include "base/hash/digest.h"
#include "s3/body/body.h"
#include "s3/config/encryption.h"
#include "s3/config/lifecycle.h"
#include "s3/config/lock.h"
#include "s3/multipart/upload.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/version_id.h"
#include "s3/protocol/virtual_host.h"

namespace drumlin::s3 {
namespace {

constexpr uint64_t kMaxListBytes = 4 << 20;
constexpr int kCompleteRounds = 4;  // a part may be replaced while we look

struct Chosen {
  uint32_t number = 0;
  std::string etag;
  std::optional<Checksum> checksum;
};

std::string unquoted(std::string_view text) {
  if (text.size() >= 2 && text.front() == '"' && text.back() == '"') {
    text = text.substr(1, text.size() - 2);
  }
  return std::string(text);
}

Outcome<Chosen> read_part(const XmlElement& element) {
  Chosen out;
  for (const XmlElement& child : element.children) {
    if (child.name == "PartNumber") {
      const char* const end = child.text.data() + child.text.size();
      const auto parsed = std::from_chars(child.text.data(), end, out.number);
      if (parsed.ec != std::errc() || parsed.ptr != end) return ErrorCode::kMalformedXml;
    } else if (child.name == "ETag") {
      out.etag = unquoted(child.text);
    } else {
      const auto kind = checksum_kind(child.name.substr(8));
      if (!kind.has_value()) return not_implemented("The element " + child.name);
      out.checksum = Checksum{*kind, child.text};
    }
  }
  if (out.number < 1 || out.number > shard::kMaxParts || out.etag.empty()) {
    return ErrorCode::kMalformedXml;
  }
  return out;
}

Outcome<std::vector<Chosen>> parse(std::string_view body) {
  DRUMLIN_S3_ASSIGN(const XmlElement root, read_xml(body, "CompleteMultipartUpload"));
  std::vector<Chosen> out;
  for (const XmlElement& child : root.children) {
    DRUMLIN_S3_ASSIGN(Chosen part, read_part(child));
    if (!out.empty() && part.number <= out.back().number) return ErrorCode::kInvalidPartOrder;
    out.push_back(std::move(part));
  }
  if (out.empty()) {
    return Error(ErrorCode::kMalformedXml, "You must specify at least one part");
  }
  return out;
}

std::string raw_of(std::string_view base64) {
  std::string raw;
  return base64_decode(base64, raw) ? raw : std::string();
}

// MD5 of the parts' MD5s, and their number.
std::string etag_of(const std::vector<Chosen>& chosen) {
  Hasher hasher(Hasher::Kind::kMd5);
  for (const Chosen& part : chosen) {
    std::string raw;
    for (size_t i = 0; i + 1 < part.etag.size(); i += 2) {
      unsigned char byte = 0;
      std::from_chars(part.etag.data() + i, part.etag.data() + i + 2, byte, 16);
      raw.push_back(static_cast<char>(byte));
    }
    hasher.update(raw);
  }
  return fmt::format("{}-{}", hex(hasher.finish()), chosen.size());
}

std::optional<std::string> checksum_of_all(const UploadChecksum& checksum,
                                           const std::vector<const shard::Part*>& parts) {
  if (!checksum.kind.has_value()) return std::nullopt;
  std::string whole;
  Checksummer composite(*checksum.kind);
  for (const shard::Part* part : parts) {
    const std::string raw = raw_of(checksum_of(part->checksums, *checksum.kind));
    if (raw.empty()) return std::nullopt;
    composite.update(raw);
    if (checksum.full_object) {
      whole = whole.empty() ? raw : combine_crcs(*checksum.kind, whole, raw, part->size);
    }
  }
  if (checksum.full_object) return base64_encode(whole);
  return fmt::format("{}-{}", composite.finish(), parts.size());
}

Error invalid_part(const Request& request, const Chosen& part) {
  return Error(ErrorCode::kInvalidPart)
      .with("UploadId", std::string(request.target.query.get("uploadId")))
      .with("PartNumber", std::to_string(part.number))
      .with("ETag", part.etag);
}

// Of the upload's parts those that the client has chosen, if they are as it says.
Outcome<std::vector<const shard::Part*>> match(Context& context, const Request& request,
                                               const std::vector<Chosen>& chosen,
                                               const std::vector<shard::Part>& parts) {
  std::vector<const shard::Part*> out;
  uint64_t size = 0;
  for (const Chosen& want : chosen) {
    const auto part =
        std::lower_bound(parts.begin(), parts.end(), want.number,
                         [](const shard::Part& p, uint32_t number) { return p.number < number; });
    if (part == parts.end() || part->number != want.number || part->etag != want.etag) {
      return invalid_part(request, want);
    }
    if (want.checksum.has_value() &&
        checksum_of(part->checksums, want.checksum->kind) != want.checksum->base64) {
      return invalid_part(request, want);
    }
    if (&want != &chosen.back() && part->size < context.settings.least_part_bytes) {
      return Error(ErrorCode::kEntityTooSmall)
          .with("ProposedSize", std::to_string(part->size))
          .with("MinSizeAllowed", std::to_string(context.settings.least_part_bytes))
          .with("PartNumber", std::to_string(part->number))
          .with("ETag", part->etag);
    }
    size += part->size;
    out.push_back(&*part);
  }
  const std::string_view expected = request.head.headers.get("x-amz-mp-object-size");
  if (!expected.empty() && expected != std::to_string(size)) {
    return Error(ErrorCode::kInvalidRequest,
                 fmt::format("The provided 'x-amz-mp-object-size' header value {} does not match "
                             "what was computed: {}",
                             expected, size));
  }
  return out;
}

Response result(const Context& context, const Request& request,
                const shard::ObjectAttributes& attributes, const store::Written& written) {
  const Target& target = request.target;
  XmlDocument document("CompleteMultipartUploadResult", kNamespace);
  const XmlNode root = document.root();
  root.text("Location", object_url(request.head.headers.get("Host"), target, context.settings));
  root.text("Bucket", target.bucket);
  root.text("Key", target.key);
  root.quoted("ETag", attributes.etag);
  add_checksums(root, attributes.checksums);
  if (!attributes.checksums.empty()) root.text("ChecksumType", checksum_type(attributes.checksums));
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.headers.append("x-amz-bucket-region", context.settings.region);
  response.headers.append(kVersionHeader, std::to_string(written.version));
  add_new_version(written.named, response.headers);
  add_encryption(attributes.seal, response.headers);
  response.text = document.to_string();
  return response;
}

// When a rule of the bucket will have the new object deleted. Few buckets have rules, and only then is
// the object looked at.
void add_expiry_of(const Context& context, const Target& target, uint64_t version,
                   http::Headers& headers) {
  const auto bucket = context.ask(store::GetBucket{target.bucket});
  if (!bucket.ok() || bucket->setting(shard::kLifecycleItem).empty()) return;
  const auto now = context.ask(store::GetObject{target.bucket, target.key});
  if (now.ok() && now->found && now->object.version == version) add_expiry(now->expiry, headers);
}

struct Completing {
  Context& context;
  const Request& request;
  uint64_t upload;
  std::vector<Chosen> chosen;
  std::optional<Checksum> promised;  // of the whole object
  store::WriteTerms terms;

  Result<store::Written> send(std::vector<shard::ChosenPart> parts,
                              const shard::ObjectAttributes& attributes) {
    return context.ask(store::CompleteUpload{request.target.bucket, request.target.key, upload,
                                             std::move(parts), attributes, terms});
  }

  // The upload has ended. If it was by this very request, then the answer is the same again.
  Outcome<Response> again() {
    const Target& target = request.target;
    const auto written = send({}, {});
    if (!written.ok()) return bucket_error(written.status(), target.bucket);
    if (written->outcome != store::Written::Outcome::kDone) return no_such_upload(request);
    const auto id = written->named ? std::optional(written->named->id) : std::nullopt;
    const auto got = context.ask(store::GetObject{target.bucket, target.key, false, {}, 0, id});
    if (!got.ok()) return bucket_error(got.status(), target.bucket);
    shard::ObjectAttributes attributes;
    attributes.etag = etag_of(chosen);
    // Not by its number, which tags and locks change.
    const bool same = got->found && got->object.attributes.etag == attributes.etag;
    if (same) attributes = got->object.attributes;
    Response response = result(context, request, attributes, *written);
    if (same) add_expiry(got->expiry, response.headers);
    return response;
  }

  // What the client says of the whole object. Of a composite one it may leave out the number of
  // parts.
  Check check_promise(const UploadChecksum& checksum,
                      const shard::ObjectAttributes& attributes) const {
    const std::string_view type = request.head.headers.get("x-amz-checksum-type");
    if (checksum.kind.has_value() && !type.empty() && !http::iequals(type, checksum.type())) {
      return Error(ErrorCode::kBadDigest,
                   fmt::format("The upload was begun with the checksum type {}.", checksum.type()));
    }
    if (!promised.has_value()) return good();
    // Amazon accepts these without a check if the upload was begun without an algorithm.
    if (!checksum.kind.has_value() && promised->kind != ChecksumKind::kCrc64Nvme) return good();
    if (promised->kind != checksum.kind) {
      return Error(ErrorCode::kInvalidRequest,
                   fmt::format("The upload was not begun with the checksum algorithm {}.",
                               checksum_name(promised->kind)));
    }
    const std::string whole = checksum_of(attributes.checksums, promised->kind);
    if (whole.substr(0, whole.find('-')) == promised->base64) return good();
    return Error(ErrorCode::kBadDigest,
                 "The checksum that you specified did not match the calculated checksum.");
  }

  std::optional<Response> done(const std::string& seal, shard::ObjectAttributes attributes,
                               const store::Written& written) const {
    attributes.seal = seal;
    Response response = result(context, request, attributes, written);
    add_expiry_of(context, request.target, written.version, response.headers);
    return response;
  }

  // Nothing: a part has changed while we looked.
  Outcome<std::optional<Response>> once() {
    const Target& target = request.target;
    const auto listed = context.ask(
        store::ListParts{target.bucket, target.key, upload, /*after=*/0, shard::kMaxParts});
    if (!listed.ok()) return bucket_error(listed.status(), target.bucket);
    if (!listed->found) {
      DRUMLIN_S3_ASSIGN(Response response, again());
      return std::optional<Response>(std::move(response));
    }
    DRUMLIN_S3_ASSIGN(const auto parts, match(context, request, chosen, listed->parts));
    UploadChecksum checksum = UploadChecksum::decode(listed->upload.checksum);
    // Amazon's default algorithm need not be named at the start, if the parts have it.
    const UploadChecksum by_default{ChecksumKind::kCrc64Nvme, /*full_object=*/true};
    if (!checksum.kind.has_value() && promised.has_value() && promised->kind == by_default.kind &&
        checksum_of_all(by_default, parts).has_value()) {
      checksum = by_default;
    }
    shard::ObjectAttributes attributes;
    attributes.etag = etag_of(chosen);
    if (const auto whole = checksum_of_all(checksum, parts)) {
      attributes.checksums.emplace_back(checksum_name(*checksum.kind), *whole);
    }
    DRUMLIN_S3_TRY(check_promise(checksum, attributes));
    std::vector<shard::ChosenPart> ids;
    for (const shard::Part* part : parts)
      ids.push_back({part->number, part->body});
    const auto written = send(std::move(ids), attributes);
    if (!written.ok()) return bucket_error(written.status(), target.bucket);
    switch (written->outcome) {
      case store::Written::Outcome::kDone:
        return done(listed->upload.attributes.seal, std::move(attributes), *written);
      case store::Written::Outcome::kNoUpload:
        return no_such_upload(request);
      case store::Written::Outcome::kChanged:
        return std::optional<Response>();
      case store::Written::Outcome::kRetained:
        return locked_error();
      default:
        return refused(*written, target.key, condition_name(terms));
    }
  }
};

}  // namespace

Outcome<Response> complete_upload(Context& context, const Request& request) {
  DRUMLIN_S3_ASSIGN(const uint64_t upload, upload_of(request));
  const uint64_t limit = std::min(kMaxListBytes, context.settings.max_body_bytes);
  // A checksum header is the object's here, not the body's.
  const http::RequestHead& head = request.head;
  DRUMLIN_S3_ASSIGN(BodyPlan plan, plan_body(request, limit, true));
  Completing completing{context, request, upload, {}, plan.checksum.expected, {}};
  plan.checksum.expected.reset();
  DRUMLIN_S3_ASSIGN(completing.terms.when, put_condition(head.headers));
  DRUMLIN_S3_ASSIGN(completing.terms.source, source_version_of(context, request));
  DRUMLIN_S3_ASSIGN(const auto memory,
                    acquire_body_bytes(context, 4 * plan.size, context.deadline()));
  std::string listed;
  {
    DRUMLIN_S3_ASSIGN(const Body body, read_body(context, request, plan));
    DRUMLIN_S3_ASSIGN(completing.chosen, parse(body.bytes));
  }
  for (const Chosen& part : completing.chosen)
    listed += fmt::format("{} {}\n", part.number, part.etag);
  completing.terms.request = request_digest_under(
      "complete " + upload_id(upload), request, request.target.key, completing.terms.when, listed);
  for (int round = 0; round < kCompleteRounds; ++round) {
    DRUMLIN_S3_ASSIGN(std::optional<Response> response, completing.once());
    if (response.has_value()) return std::move(*response);
  }
  return ErrorCode::kOperationAborted;
}

}  // namespace drumlin::s3
