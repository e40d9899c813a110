// CopyObject and UploadPartCopy. Bytes of another object, of any bucket that the caller may use,
// come through this node; an object that is copied onto itself gets other attributes and keeps its
// bytes.
#include <algorithm>

#include "s3/access/actions.h"
#include "s3/access/request_context.h"
#include "s3/body/large_body.h"
#include "s3/config/acl.h"
#include "s3/config/encryption.h"
#include "s3/config/lifecycle.h"
#include "s3/config/lock.h"
#include "s3/config/website.h"
#include "s3/multipart/upload.h"
#include "s3/object/tiers.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/range.h"
#include "s3/protocol/tags.h"
#include "s3/protocol/version_id.h"
#include "s3/xml.h"

namespace drumlin::s3 {
namespace {

constexpr int kCopyRounds = 4;  // the source may change while memory for it is waited for
constexpr std::string_view kSourceHeader = "x-amz-copy-source";

Outcome<Target> source_of(const http::Headers& headers) {
  DRUMLIN_S3_ASSIGN(Target source, parse_copy_source(headers.get(kSourceHeader)));
  const auto version = source.query.find("versionId");
  if (version.has_value() && !is_version_id(*version)) {
    return invalid_argument("Invalid version id specified", "versionId", *version);
  }
  return source;
}

struct Source {
  store::GotObject got;  // with its body, unless it is a large one
  Memory memory;         // for that
};

// x-amz-source-expected-bucket-owner: the source is then read from a bucket of that owner, and no
// other.
Check expect_owner(const Context& context, const http::Headers& headers, const Target& source,
                   store::Call& call) {
  const auto expected = headers.find("x-amz-source-expected-bucket-owner");
  if (!expected.has_value()) return good();
  const auto bucket = context.store.ask(store::GetBucket{source.bucket}, call);
  if (!bucket.ok()) return bucket_error(bucket.status(), source.bucket);
  if (auth::canonical_user_id(bucket->owner, context.settings.access_key) != *expected) {
    return ErrorCode::kAccessDenied;
  }
  call.access.in.expected_owner = bucket->owner;
  return good();
}

Error no_source(const Target& source, const store::GotObject& got) {
  const std::string_view version = source.query.get("versionId");
  if (got.named && got.named->marker && !version.empty()) {
    return {ErrorCode::kInvalidRequest,
            "The source of a copy request may not specifically refer to a delete marker by "
            "version id."};
  }
  if (version.empty() || version == "null") {
    return Error(ErrorCode::kNoSuchKey).with("Key", source.key);
  }
  return Error(ErrorCode::kNoSuchVersion)
      .with("Key", source.key)
      .with("VersionId", std::string(version));
}

// The call that reads the source, with `action` for it. Whose bucket the target is expected to be
// says nothing of the source's.
store::Call call_on_source(const Context& context, const Target& source, auth::Action action) {
  store::Call call = context.call();
  const auto keys = with_version(call.access.in.context, source.query.find("versionId"));
  call.access = {call.access.who, action, {}, {{}, keys}};
  return call;
}

Check may_read_tags(const Context& context, const Target& source) {
  const auto named = source.query.find("versionId");
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, source));
  const auth::Action get =
      named ? auth::Action("s3:GetObjectVersionTagging") : auth::Action("s3:GetObjectTagging");
  const auto read =
      context.store.ask(store::GetObject{source.bucket, source.key, false, {}, 0, version},
                        call_on_source(context, source, get));
  return read.ok() ? good() : Check(bucket_error(read.status(), source.bucket));
}

// Memory for the body is taken before it is asked for, as with a GET; `times` as much where its
// bytes are moved, too. A request that holds some and waits for more could deadlock with another.
Outcome<Source> open(Context& context, const Request& request, const Target& target,
                     uint64_t times) {
  const auto named = target.query.find("versionId");
  store::Call call = call_on_source(context, target, read_action(named.has_value()));
  DRUMLIN_S3_TRY(expect_owner(context, request.head.headers, target, call));
  DRUMLIN_S3_ASSIGN(const auto version, version_asked(context, target));
  DRUMLIN_S3_ASSIGN(const std::string key, customer_key_of(request.head.headers, kSourcePrefix));
  Source out;
  uint64_t room = 0;
  for (int round = 0; round < kCopyRounds; ++round) {
    auto got = context.store.ask(
        store::GetObject{target.bucket, target.key, /*with_body=*/true, {}, room, version, key},
        call);
    if (got.is(Code::kCorrupt)) return stored_body_error(got.status());
    if (!got.ok()) return bucket_error(got.status(), target.bucket);
    if (!got->found) return no_source(target, *got);
    DRUMLIN_S3_TRY(check_key(*got, key));
    DRUMLIN_S3_TRY(check_restored(*got));
    DRUMLIN_S3_TRY(check_conditions(request.head.headers, kSourceHeader, got->object));
    out.got = std::move(*got);
    if (!out.got.body_left_out) return out;
    out.memory.shrink(0);
    if (!out.got.parts.empty()) return out;
    room = out.got.object.size;
    DRUMLIN_S3_ASSIGN(out.memory, acquire_body_bytes(context, times * room, context.deadline()));
  }
  return from_store({Code::kExhausted, "the source grew each time that it was read"});
}

// What the bytes of a copy are found to be, as far as somebody wants to know. Shared with offload
// jobs.
struct Digesting {
  std::optional<Hasher> md5;
  std::optional<Checksummer> checksum;

  bool any() const { return md5.has_value() || checksum.has_value(); }
  void update(std::string_view bytes) {
    if (md5.has_value()) md5->update(bytes);
    if (checksum.has_value()) checksum->update(bytes);
  }
};

// Writes them to the draft, in chunks of its own size. Without one they are digested only.
class ChunkCopier {
 public:
  ChunkCopier(Context& context, DraftWriter* writer, std::shared_ptr<Digesting> digesting)
      : context_(context),
        writer_(writer),
        chunk_bytes_(writer != nullptr ? writer->chunk_bytes() : context.settings.chunk_bytes),
        digesting_(std::move(digesting)) {}

  Check add(const Blob& piece) {
    // Most are chunks already.
    if (chunk_.empty() && piece.size() == chunk_bytes_) return pass(piece);
    return add(piece.view());
  }
  Check add(std::string_view bytes) {
    while (!bytes.empty()) {
      const size_t room = chunk_bytes_ - chunk_.size();
      chunk_.append(bytes.substr(0, room));
      bytes.remove_prefix(std::min(room, bytes.size()));
      if (chunk_.size() == chunk_bytes_) DRUMLIN_S3_TRY(flush());
    }
    return good();
  }
  Check finish() {
    DRUMLIN_S3_TRY(flush());
    return writer_ != nullptr ? writer_->finish() : good();
  }

 private:
  Check flush() { return chunk_.empty() ? good() : pass(Blob(std::exchange(chunk_, {}))); }
  // It is digested while it is stored, and the next one read.
  Check pass(const Blob& chunk) {
    if (writer_ != nullptr) DRUMLIN_S3_TRY(writer_->add(chunk));
    if (digesting_->any()) {
      context_.runtime.offload([chunk, d = digesting_] { d->update(chunk.view()); });
    }
    return good();
  }
  Context& context_;
  DraftWriter* writer_;
  size_t chunk_bytes_;
  std::shared_ptr<Digesting> digesting_;
  std::string chunk_;
};

Check pour(Context& context, const Source& source, const Span& span, DraftWriter* writer,
           const std::shared_ptr<Digesting>& digesting) {
  ChunkCopier copier(context, writer, digesting);
  if (source.got.parts.empty()) {
    DRUMLIN_S3_TRY(copier.add(source.got.body.view().substr(span.first, span.count)));
    return copier.finish();
  }
  const auto stream = read_large(context, source.got, span.first, span.count);
  for (uint64_t left = span.count; left > 0;) {
    const auto piece = stream->next();
    if (!piece.ok()) return stored_body_error(piece.status());
    left -= piece->size();
    DRUMLIN_S3_TRY(copier.add(*piece));
  }
  return copier.finish();
}

// Without `modified` if that could not be read: no clock but the log's gives it.
Response result(std::string_view name, std::string_view etag, std::optional<WallTime> modified,
                const shard::Pairs& checksums) {
  XmlDocument document(name, kNamespace);
  const XmlNode root = document.root();
  root.quoted("ETag", etag);
  if (modified) root.time("LastModified", *modified);
  add_checksums(root, checksums);
  if (!checksums.empty()) root.text("ChecksumType", checksum_type(checksums));
  Response response;
  response.headers.append("Content-Type", "application/xml");
  response.text = document.to_string();
  return response;
}

void add_source_version(const std::optional<shard::NamedVersion>& named, http::Headers& headers) {
  if (named)
    headers.append("x-amz-copy-source-version-id", version_text(named->id, named->source_id));
}

Outcome<shard::Pairs> tags_for(const http::Headers& headers,
                               const shard::ObjectAttributes& of_source) {
  const std::string_view directive = headers.get(kTaggingDirective);
  if (directive == "REPLACE") return tags_of(headers);
  if (directive.empty() || directive == "COPY") return of_source.tags;
  return invalid_argument("Unknown tagging directive.", kTaggingDirective, directive);
}

// What the copy is to be known by: the source's attributes, or the request's.
Outcome<shard::ObjectAttributes> attributes_for(const Request& request, bool onto_itself,
                                                const shard::ObjectAttributes& of_source) {
  const std::string_view directive = request.head.headers.get("x-amz-metadata-directive");
  if (directive != "" && directive != "COPY" && directive != "REPLACE") {
    return invalid_argument("Unknown metadata directive.", "x-amz-metadata-directive", directive);
  }
  const http::Headers& headers = request.head.headers;
  DRUMLIN_S3_ASSIGN(shard::Pairs tags, tags_for(headers, of_source));
  if (directive != "REPLACE") {
    const bool changes = headers.has("x-amz-server-side-encryption") ||
                         headers.has(std::string(kCustomerPrefix) + "algorithm") ||
                         headers.has(std::string(kSourcePrefix) + "algorithm") ||
                         headers.has(shard::kStorageClassHeader) || headers.has(kRedirectHeader) ||
                         headers.has(kTtlHeader);
    if (onto_itself && !changes) {
      return Error(ErrorCode::kInvalidRequest,
                   "This copy request is illegal because it is trying to copy an object to itself "
                   "without changing the object's metadata, storage class, website redirect "
                   "location or encryption attributes.");
    }
    shard::ObjectAttributes out = of_source;
    shard::forget_replica(out);
    DRUMLIN_S3_TRY(set_storage_class(headers, out));
    DRUMLIN_S3_TRY(set_redirect(headers, out));
    DRUMLIN_S3_ASSIGN(out.ttl_ms, ttl_of(headers));
    out.tags = std::move(tags);
    return out;
  }
  DRUMLIN_S3_ASSIGN(shard::ObjectAttributes out, attributes_of(headers));
  out.etag = of_source.etag;
  out.checksums = of_source.checksums;
  out.tags = std::move(tags);
  return out;
}

// What a copy is known by is of all its bytes: it has no parts. What the source has not got like
// that is made on the way, and so is a checksum that the request asks for.
Outcome<std::shared_ptr<Digesting>> missing_digests(const Request& request,
                                                    const shard::ObjectAttributes& of_source) {
  const auto out = std::make_shared<Digesting>();
  if (of_source.etag.find('-') != std::string::npos) out->md5.emplace(Hasher::Kind::kMd5);
  DRUMLIN_S3_ASSIGN(auto kind, checksum_algorithm(request.head.headers));
  if (!kind.has_value() && !of_source.checksums.empty()) {
    kind = checksum_kind(of_source.checksums.front().first);
  }
  if (!kind.has_value()) return out;
  const std::string known = checksum_of(of_source.checksums, *kind);
  if (known.empty() || known.find('-') != std::string::npos) out->checksum.emplace(*kind);
  return out;
}

struct Copying {
  Context& context;
  const Request& request;
  Source source;
  shard::ObjectAttributes attributes;
  store::WriteTerms terms;
  std::shared_ptr<Digesting> digesting;
  encryption::EncryptionRequest encryption;
  bool onto_itself = false;

  // `in_place`: the bytes stay where they are, unless the bucket wants them written again.
  Outcome<Result<store::Written>> write(bool in_place) {
    const Target& target = request.target;
    const shard::ObjectRecord& object = source.got.object;
    if (in_place) {
      DRUMLIN_S3_TRY(digest());
      auto written = context.ask(store::ReplaceMetadata{
          target.bucket, target.key, attributes, object.version, terms, object.attributes.seal});
      if (!written.ok()) return written;
      written->seal = object.attributes.seal;
      if (written->outcome != store::Written::Outcome::kKept) return written;
      digesting = std::make_shared<Digesting>();  // `attributes` have the digests now
    }
    return !source.got.parts.empty() && object.size > 0 ? in_chunks() : whole();
  }

 private:
  // The old bytes must not replace what was written to their key since they were read.
  store::WriteTerms terms_for_bytes() const {
    store::WriteTerms out = terms;
    if (onto_itself) out.when.versions = {source.got.object.version};
    return out;
  }

  Outcome<Result<store::Written>> whole() {
    const Target& target = request.target;
    DRUMLIN_S3_TRY(digest());
    return context.ask(store::PutObject{target.bucket, target.key, attributes,
                                        std::move(source.got.body), terms_for_bytes(), encryption});
  }

  Outcome<Result<store::Written>> in_chunks() {
    const uint64_t size = source.got.object.size;
    DRUMLIN_S3_ASSIGN(const auto memory,
                      acquire_chunks(context, size, context.deadline(), /*streams=*/2));
    auto begun = DraftWriter::begin(
        context, {request.target.bucket, request.target.key, 0, encryption}, size);
    if (!begun.ok() && may_be_retry(request, terms, begun.error())) {
      if (digesting->any())
        DRUMLIN_S3_TRY(pour(context, source, Span{0, size}, nullptr, digesting));
      describe();
      return answer_to_retry(context, request, terms, begun.error());
    }
    DRUMLIN_S3_ASSIGN(const auto writer, std::move(begun));
    DRUMLIN_S3_TRY(pour(context, source, Span{0, size}, writer.get(), digesting));
    describe();
    return context.ask(store::PutLarge{request.target.bucket, request.target.key, attributes,
                                       writer->draft(), terms_for_bytes()});
  }

  void describe() {
    if (digesting->md5.has_value()) attributes.etag = hex(digesting->md5->finish());
    if (auto& checksum = digesting->checksum; checksum.has_value()) {
      attributes.checksums = {{std::string(checksum_name(checksum->kind())), checksum->finish()}};
    }
    terms.request =
        request_digest(request, request.target.key, terms.when, content_of(attributes, encryption));
  }

  // Of bytes that are not moved here.
  Check digest() {
    if (digesting->any()) {
      Memory memory;
      const uint64_t size = source.got.object.size;
      if (!source.got.parts.empty()) {
        DRUMLIN_S3_ASSIGN(memory, acquire_chunks(context, size, context.deadline()));
      }
      DRUMLIN_S3_TRY(pour(context, source, Span{0, size}, nullptr, digesting));
    }
    describe();
    return good();
  }
};

}  // namespace

Outcome<Response> copy_object(Context& context, const Request& request) {
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(const Target from, source_of(request.head.headers));
  store::WriteTerms terms;
  terms.means = shard::Author::Means::kCopy;
  DRUMLIN_S3_ASSIGN(terms.when, put_condition(request.head.headers));
  DRUMLIN_S3_ASSIGN(Source source, open(context, request, from, 1));
  const shard::ObjectRecord& object = source.got.object;
  if (object.size > context.settings.max_put_bytes) {
    return Error(ErrorCode::kInvalidRequest,
                 "The specified copy source is larger than the maximum allowable size for a copy "
                 "source: 5368709120");
  }
  const bool has_versions = source.got.named.has_value();
  const auto from_version = source.got.named;
  // An earlier version becomes the present one by such a copy.
  const bool same_key = from.bucket == target.bucket && from.key == target.key;
  const bool same = same_key && !(has_versions && from.query.has("versionId"));
  DRUMLIN_S3_ASSIGN(shard::ObjectAttributes attributes,
                    attributes_for(request, same, object.attributes));
  const bool copies_tags =
      !attributes.tags.empty() && request.head.headers.get(kTaggingDirective) != "REPLACE";
  // Policies may grant access by tags, so only a caller who may read and set tags copies them.
  Caller writer = context.caller;
  if (copies_tags && !same) {
    DRUMLIN_S3_TRY(may_read_tags(context, from));
    writer.access.also.push_back("s3:PutObjectTagging");
    writer.access.in.context = with_new_tags(writer.access.in.context, attributes.tags);
  }
  Context writing = context.as(writer);
  DRUMLIN_S3_ASSIGN(attributes.lock, lock_of(context, request));
  DRUMLIN_S3_ASSIGN(attributes.acl, acl_of_new_object(context, request));
  DRUMLIN_S3_ASSIGN(const auto digesting, missing_digests(request, object.attributes));
  DRUMLIN_S3_ASSIGN(encryption::EncryptionRequest encryption, encryption_of(request.head.headers));
  const std::string old_seal = object.attributes.seal;
  attributes.seal.clear();
  // Versions do not change, and to be encrypted in another way the bytes must be written again.
  const bool by_customer = request.head.headers.has(std::string(kSourcePrefix) + "algorithm");
  const bool in_place = same && !has_versions && !encryption.kind && !by_customer;
  if (same_key && !old_seal.empty() && !encryption.kind && !by_customer) {
    // New metadata, or the return to an earlier version, must not store the bytes in clear.
    const auto old = encryption::decode(old_seal);
    if (!old.ok()) return from_store(old.status());
    const std::optional<bool> has_bucket_key = encryption.has_bucket_key;
    encryption = encryption::request_like(*old);
    encryption.has_bucket_key = has_bucket_key;
    encryption.after_default = true;
  }
  Copying copying{writing,          request,   std::move(source),     std::move(attributes),
                  std::move(terms), digesting, std::move(encryption), same};
  DRUMLIN_S3_ASSIGN(const auto written, copying.write(in_place));
  if (!written.ok()) return bucket_error(written.status(), target.bucket);
  const store::Written& done = *written;
  if (done.outcome == store::Written::Outcome::kRetained) return locked_error();
  if (done.outcome == store::Written::Outcome::kChanged) return ErrorCode::kOperationAborted;
  if (done.outcome != store::Written::Outcome::kDone) {
    if (!copying.terms.when.any()) return ErrorCode::kOperationAborted;  // by terms_for_bytes()
    return refused(done, target.key, condition_name(copying.terms.when));
  }
  // Its time is the log's.
  const auto now = context.ask(store::GetObject{target.bucket, target.key});
  const bool known = now.ok() && now->found && now->object.version == done.version;
  Response response = result("CopyObjectResult", copying.attributes.etag,
                             known ? std::optional(now->object.modified) : std::nullopt,
                             copying.attributes.checksums);
  response.headers.append(kVersionHeader, std::to_string(done.version));
  add_new_version(done.named, response.headers);
  add_source_version(from_version, response.headers);
  add_new_encryption(done.seal, response.headers);
  if (known) add_expiry(now->expiry, response.headers);
  return response;
}

Outcome<Response> upload_part_copy(Context& context, const Request& request) {
  const Target& target = request.target;
  DRUMLIN_S3_ASSIGN(const uint64_t upload, upload_of(request));
  DRUMLIN_S3_ASSIGN(const uint32_t number, part_number_of(request));
  DRUMLIN_S3_ASSIGN(const Target from, source_of(request.head.headers));
  const auto known = context.ask(store::ListParts{target.bucket, target.key, upload});
  if (!known.ok()) return bucket_error(known.status(), target.bucket);
  if (!known->found) return no_such_upload(request);
  const std::string& seal = known->upload.attributes.seal;
  DRUMLIN_S3_ASSIGN(const std::string key, customer_key_of(request.head.headers));
  DRUMLIN_S3_TRY(check_part_key(seal, key));
  DRUMLIN_S3_ASSIGN(Source source, open(context, request, from, 3));
  Span span{0, source.got.object.size};
  if (const auto text = request.head.headers.find("x-amz-copy-source-range")) {
    const auto range = parse_range(*text);
    if (!range.has_value() || !range->first || !range->last) {
      return invalid_argument(
          "The x-amz-copy-source-range value must be of the form bytes=first-last where first and "
          "last are the zero-based offsets of the first and last bytes to copy",
          "x-amz-copy-source-range", *text);
    }
    if (*range->last >= span.count) {
      return invalid_argument(
          "Range specified is not valid for source object of size: " + std::to_string(span.count),
          "x-amz-copy-source-range", *text);
    }
    span = {*range->first, *range->last - *range->first + 1};
  }
  if (span.count > context.settings.max_put_bytes) {
    return Error(ErrorCode::kEntityTooLarge)
        .with("ProposedSize", std::to_string(span.count))
        .with("MaxSizeAllowed", std::to_string(context.settings.max_put_bytes));
  }
  const auto digesting = std::make_shared<Digesting>();
  digesting->md5.emplace(Hasher::Kind::kMd5);
  const UploadChecksum checksum = UploadChecksum::decode(known->upload.checksum);
  if (checksum.kind.has_value()) digesting->checksum.emplace(*checksum.kind);
  Memory memory;
  if (!source.got.parts.empty()) {
    DRUMLIN_S3_ASSIGN(memory,
                      acquire_chunks(context, span.count, context.deadline(), /*streams=*/2));
  }
  DRUMLIN_S3_ASSIGN(const auto writer,
                    DraftWriter::begin(context, part_draft(target, number, seal, key), span.count));
  DRUMLIN_S3_TRY(pour(context, source, span, writer.get(), digesting));
  const std::string etag = hex(digesting->md5->finish());
  shard::Pairs checksums;
  if (checksum.kind.has_value()) {
    checksums.emplace_back(checksum_name(*checksum.kind), digesting->checksum->finish());
  }
  const auto put = context.ask(
      store::PutPart{target.bucket, target.key, upload, number, etag, checksums, writer->draft()});
  if (!put.ok()) return bucket_error(put.status(), target.bucket);
  if (put->outcome != store::Written::Outcome::kDone) return no_such_upload(request);
  // Its time is the log's, too, and what ListParts says. The part may have been replaced, or the
  // upload ended.
  const auto now = context.ask(store::ListParts{target.bucket, target.key, upload, number - 1, 1});
  const bool there = now.ok() && now->found && !now->parts.empty() &&
                     now->parts.front().number == number && now->parts.front().etag == etag;
  Response response =
      result("CopyPartResult", etag,
             there ? std::optional(now->parts.front().modified) : std::nullopt, checksums);
  add_source_version(source.got.named, response.headers);
  add_encryption(seal, response.headers);
  return response;
}

}  // namespace drumlin::s3
