// The object is read first, because the new bytes are encrypted with its key and continue its
// checksum. Its shard decides whether it is still that object, and makes every refusal that depends
// on the offset, so that a retry gets the first answer.
#include "s3/object/append.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "s3/body/body.h"
#include "s3/body/large_body.h"
#include "s3/config/acl.h"
#include "s3/config/encryption.h"
#include "s3/config/lifecycle.h"
#include "s3/config/lock.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/version_id.h"

namespace drumlin::s3 {
namespace {

// An existing object keeps its metadata. Content-Type and its like are not refused, because many
// clients send them with every request.
Check check_metadata(const Request& request, const shard::ObjectAttributes& sent,
                     const shard::ObjectAttributes& kept) {
  if (!sent.user.empty()) {
    return Error(ErrorCode::kInvalidRequest,
                 "Cannot specify both a write offset value and user-defined object metadata for "
                 "existing objects.");
  }
  const bool other_class = request.head.headers.has(shard::kStorageClassHeader) &&
                           shard::storage_class(sent) != shard::storage_class(kept);
  // These two are stored as no ACL, and policies often demand the second.
  const bool means_none = sent.acl == "private" || sent.acl == "bucket-owner-full-control";
  const bool other_acl =
      !sent.acl.empty() && sent.acl != kept.acl && !(means_none && kept.acl.empty());
  if (other_class || other_acl || (!sent.tags.empty() && sent.tags != kept.tags) ||
      (sent.ttl_ms != 0 && sent.ttl_ms != kept.ttl_ms)) {
    return Error(ErrorCode::kInvalidRequest,
                 "An append cannot change the tags, ACL, storage class or time to live of an "
                 "object. Leave these headers out.");
  }
  return good();
}

Check check_encryption(const encryption::EncryptionRequest& sent, const store::GotObject& got) {
  const std::string& text = got.object.attributes.seal;
  if (text.empty()) return sent.kind ? Check(ErrorCode::kEncryptionTypeMismatch) : good();
  const auto seal = encryption::decode(text);
  if (!seal.ok()) return from_store(seal.status());
  const bool same_kind =
      sent.kind ? sent.kind == seal->kind : seal->kind != encryption::Kind::kCustomer;
  if (!same_kind || (!sent.name.empty() && sent.name != seal->name))
    return ErrorCode::kEncryptionTypeMismatch;
  return check_key(got, sent.customer_key);
}

// The object's checksum if it can be continued, which only a CRC of all its bytes can.
Outcome<std::optional<Checksum>> checksum_to_continue(const BodyPlan& plan,
                                                      const shard::Pairs& checksums) {
  if (checksums.empty()) return std::optional<Checksum>();
  const auto& [name, value] = checksums.front();
  const auto kind = checksum_kind(name);
  const auto sent =
      plan.checksum.expected ? plan.checksum.expected->kind : plan.checksum.in_trailer;
  if (sent && sent != kind) {
    return Error(ErrorCode::kInvalidRequest,
                 fmt::format("Checksum Type mismatch occurred, expected checksum Type: {}, actual "
                             "checksum Type: {}",
                             name, checksum_name(*sent)));
  }
  if (!kind || !is_crc(*kind) || !well_formed({*kind, value})) return std::optional<Checksum>();
  return std::optional(Checksum{*kind, value});
}

std::string continued(const Checksum& former, const Checksum& added, uint64_t added_bytes) {
  std::string first;
  std::string second;
  DRUMLIN_CHECK(base64_decode(former.base64, first) && base64_decode(added.base64, second));
  return base64_encode(combine_crcs(former.kind, first, second, added_bytes));
}

class Appender {
 public:
  Appender(Context& context, const Request& request) : context_(context), request_(request) {}

  Outcome<Response> run() {
    DRUMLIN_S3_TRY(read_headers());
    DRUMLIN_S3_ASSIGN(const store::GotObject got, read_object(0));
    const shard::ObjectRecord& object = got.object;
    append_.attributes.seal = object.attributes.seal;  // for the answer to a retry
    if (object.size != append_.offset) return refuse();
    if (!got.found) return write(nullptr, {});
    DRUMLIN_S3_TRY(check_metadata(request_, append_.attributes, object.attributes));
    DRUMLIN_S3_TRY(check_encryption(encryption_, got));
    DRUMLIN_S3_ASSIGN(checksum_, checksum_to_continue(plan_, object.attributes.checksums));
    if (object.size == 0 || object.body.kind != shard::BodyKind::kInline) return write(&object, {});
    return rewrite(object);
  }

 private:
  Check read_headers() {
    const http::Headers& headers = request_.head.headers;
    const Settings& settings = context_.settings;
    if (!settings.large_bodies || request_.form != nullptr)
      return header_not_implemented(kWriteOffsetHeader);
    for (const std::string_view name : {kSourceDateHeader, kSourceIdHeader}) {
      if (headers.has(name)) return header_not_implemented(name);
    }
    const std::string_view text = headers.get(kWriteOffsetHeader);
    const auto offset = parse_unsigned(text);
    if (!offset) {
      return invalid_argument("The write offset must be the size of the object in bytes.",
                              kWriteOffsetHeader, text);
    }
    append_.bucket = request_.target.bucket;
    append_.key = request_.target.key;
    append_.offset = *offset;
    DRUMLIN_S3_ASSIGN(append_.attributes, attributes_of(headers));
    DRUMLIN_S3_ASSIGN(append_.attributes.tags, tags_of(headers));
    DRUMLIN_S3_ASSIGN(append_.attributes.lock, lock_of(context_, request_));
    DRUMLIN_S3_ASSIGN(append_.attributes.acl, acl_of_new_object(context_, request_));
    DRUMLIN_S3_ASSIGN(append_.terms.when, put_condition(headers));
    DRUMLIN_S3_ASSIGN(encryption_, encryption_of(headers));
    DRUMLIN_S3_ASSIGN(plan_, plan_body(request_, settings.max_put_bytes, /*required=*/true));
    if (plan_.size != 0) return good();
    return Error(ErrorCode::kInvalidRequest,
                 "Request body cannot be empty when 'write offset' is specified.");
  }

  // By the permission to write: the client gets none of what is read.
  Outcome<store::GotObject> read_object(uint64_t body_bytes) {
    auto got = context_.ask(store::GetObject{append_.bucket,
                                             append_.key,
                                             body_bytes > 0,
                                             {},
                                             body_bytes,
                                             std::nullopt,
                                             encryption_.customer_key});
    if (!got.ok()) return bucket_error(got.status(), append_.bucket);
    return std::move(*got);
  }

  // An inline body cannot be a part, so the first append to it stores its bytes again.
  Outcome<Response> rewrite(const shard::ObjectRecord& object) {
    const uint64_t chunks = 2 * uint64_t{context_.settings.chunk_bytes};
    context_.frugal = true;
    DRUMLIN_S3_ASSIGN(
        memory_,
        acquire_body_bytes(context_, object.size + std::min(chunks, object.size + plan_.size),
                           context_.deadline()));
    DRUMLIN_S3_ASSIGN(const store::GotObject got, read_object(object.size));
    if (!got.found || got.object.body != object.body) return refuse();
    DRUMLIN_CHECK_EQ(got.body.size(), object.size);
    return write(&object, got.body.view());
  }

  Check reserve_memory() {
    if (memory_) return good();
    DRUMLIN_S3_ASSIGN(memory_, acquire_chunks(context_, plan_.size, context_.deadline()));
    return good();
  }

  // `object`: null if the append creates it. `before`: its bytes, if they are stored again.
  Outcome<Response> write(const shard::ObjectRecord* object, std::string_view before) {
    DRUMLIN_S3_TRY(reserve_memory());
    store::BeginBody begin{append_.bucket, append_.key, 0, encryption_};
    begin.appends = true;
    if (object != nullptr) begin.seal = object->attributes.seal;
    DRUMLIN_S3_ASSIGN(const auto writer,
                      DraftWriter::begin(context_, std::move(begin), plan_.size));
    BodyReader reader(context_, request_, plan_,
                      checksum_ ? std::optional(checksum_->kind) : std::nullopt);
    DRUMLIN_S3_ASSIGN(const Digests digests, writer->take(reader, plan_.size, before));
    identify(digests);
    shard::ObjectAttributes& attributes = append_.attributes;
    if (object != nullptr) {
      append_.onto = object->body;
      // Quotas and lifecycle rules judge the object as it will be.
      const shard::ObjectLock lock = attributes.lock;
      attributes = object->attributes;
      attributes.lock = lock;
      attributes.checksums.clear();
    }
    attributes.etag = digests.md5_hex;
    if (const auto& added = digests.checksum; added && (append_.offset == 0 || checksum_)) {
      attributes.checksums = {
          {std::string(checksum_name(added->kind)),
           append_.offset == 0 ? added->base64 : continued(*checksum_, *added, plan_.size)}};
    }
    append_.draft = writer->draft();
    return send(digests);
  }

  // An earlier attempt of the same request may be why the offset is wrong. The request's digest
  // covers its body, so only a request with an id has to be read.
  Outcome<Response> refuse() {
    if (!digest_of("")) return send({});
    DRUMLIN_S3_TRY(reserve_memory());
    DRUMLIN_S3_ASSIGN(const Digests digests, discard_body(context_, request_, plan_));
    identify(digests);
    return send(digests);
  }

  // The offset is a condition, so the id that an SDK gives its attempts counts.
  shard::RequestDigest digest_of(std::string_view content) const {
    shard::Precondition when = append_.terms.when;
    when.size = append_.offset;
    return request_digest(request_, append_.key, when, content);
  }

  void identify(const Digests& digests) {
    append_.terms.request =
        digest_of("append " + digests.md5_hex + content_of(append_.attributes, encryption_));
  }

  Outcome<Response> send(const Digests& digests) {
    const auto written = context_.ask(append_);
    if (!written.ok()) return bucket_error(written.status(), append_.bucket);
    if (written->outcome != store::Written::Outcome::kDone) return error_of(*written);
    Response response;
    http::Headers& headers = response.headers;
    headers.append("ETag", "\"" + written->etag + "\"");
    headers.append("x-amz-object-size", std::to_string(append_.offset + plan_.size));
    if (digests.checksum && (plan_.checksum.expected || plan_.checksum.in_trailer))
      headers.append(checksum_header(digests.checksum->kind), digests.checksum->base64);
    headers.append(kVersionHeader, std::to_string(written->version));
    add_new_version(written->named, headers);
    add_encryption(written->seal, headers);
    add_expiry(written->expiry, headers);
    return response;
  }

  Error error_of(const store::Written& written) const {
    using enum store::Written::Outcome;
    if (written.outcome == kWrongOffset) return ErrorCode::kInvalidWriteOffset;
    if (written.outcome == kTooManyParts) return ErrorCode::kTooManyParts;
    if (written.outcome == kRetained) return locked_error();
    if (written.outcome == kChanged) return ErrorCode::kOperationAborted;
    if (written.outcome == kKept) {
      return {ErrorCode::kEncryptionTypeMismatch,
              "New bytes in this bucket are encrypted, and the object is not. Copy the object onto "
              "itself with x-amz-server-side-encryption first."};
    }
    return refused(written, append_.key, condition_name(append_.terms.when));
  }

  Context& context_;
  const Request& request_;
  store::Append append_;
  encryption::EncryptionRequest encryption_;
  BodyPlan plan_;
  std::optional<Checksum> checksum_;  // of the existing object, if it is continued
  std::optional<Memory> memory_;
};

}  // namespace

Outcome<Response> append_object(Context& context, const Request& request) {
  return Appender(context, request).run();
}

}  // namespace drumlin::s3
