#include "s3/body/body.h"

#include <algorithm>
#include <charconv>
#include <memory>

#include "base/hash/digest.h"
#include "base/rope.h"
#include "runtime/run_cpu.h"
#include "runtime/spans.h"
#include "s3/body/aws_chunked.h"

namespace drumlin::s3 {
namespace {

// The MD5 of smaller bodies costs little more than their way through the queue.
constexpr size_t kQueuedMd5Bytes = 48 << 10;
// Room for the framing of the usual chunks, so that a small body is read at once.
constexpr size_t kFramingBytes = 1024;

Outcome<uint64_t> decoded_length(const http::Headers& headers) {
  const auto text = headers.find("x-amz-decoded-content-length");
  if (!text.has_value()) return ErrorCode::kMissingContentLength;
  uint64_t length = 0;
  const auto parsed = std::from_chars(text->data(), text->data() + text->size(), length);
  if (text->empty() || parsed.ec != std::errc() || parsed.ptr != text->data() + text->size()) {
    return invalid_argument("The x-amz-decoded-content-length header is not a number.",
                            "x-amz-decoded-content-length", *text);
  }
  return length;
}

Outcome<uint64_t> body_size(const Request& request, bool required) {
  const http::RequestHead& head = request.head;
  if (auth::is_streaming(request.auth.payload)) return decoded_length(head.headers);
  if (head.headers.has("x-amz-decoded-content-length") && head.content_length.has_value()) {
    DRUMLIN_S3_ASSIGN(const uint64_t decoded, decoded_length(head.headers));
    if (decoded != *head.content_length) {
      return Error(ErrorCode::kInvalidRequest,
                   "x-amz-decoded-content-length without a streaming x-amz-content-sha256");
    }
  }
  if (head.content_length.has_value()) return *head.content_length;
  if (head.chunked || required) return ErrorCode::kMissingContentLength;
  return uint64_t{0};
}

AwsChunkedDecoder::Form form_of(const Request& request, const BodyPlan& plan) {
  const auth::PayloadKind kind = request.auth.payload;
  AwsChunkedDecoder::Form form;
  form.decoded_length = plan.size;
  form.with_trailer = kind != auth::PayloadKind::kStreamingSigned;
  if (kind != auth::PayloadKind::kStreamingUnsignedTrailer) {
    form.chain.emplace(request.auth.context, request.auth.signature);
  }
  form.trailers = plan.checksum.trailers;
  return form;
}

Error bad_checksum(ChecksumKind kind) {
  std::string name(checksum_name(kind));
  for (char& c : name)
    c = c >= 'a' && c <= 'z' ? static_cast<char>(c - 32) : c;
  return {ErrorCode::kBadDigest,
          "The " + name + " you specified did not match the calculated checksum."};
}

}  // namespace

Error read_error(const Status& status) {
  return status.is(Code::kTimeout) ? ErrorCode::kRequestTimeout : ErrorCode::kIncompleteBody;
}

Error body_too_large(uint64_t bytes, uint64_t most) {
  return Error(ErrorCode::kEntityTooLarge)
      .with("ProposedSize", std::to_string(bytes))
      .with("MaxSizeAllowed", std::to_string(most));
}

Outcome<BodyPlan> plan_body(const Request& request, uint64_t max_bytes, bool required) {
  BodyPlan plan;
  plan.streaming = auth::is_streaming(request.auth.payload);
  DRUMLIN_S3_ASSIGN(plan.size, body_size(request, required));
  if (plan.size > max_bytes) return body_too_large(plan.size, max_bytes);
  DRUMLIN_S3_ASSIGN(plan.checksum, plan_checksum(request.head.headers));
  const bool trailer_form =
      plan.streaming && request.auth.payload != auth::PayloadKind::kStreamingSigned;
  if (plan.checksum.in_trailer.has_value() && !trailer_form) {
    return Error(ErrorCode::kInvalidRequest,
                 "x-amz-trailer needs an x-amz-content-sha256 that ends in -TRAILER.");
  }
  if (const auto md5_header = request.head.headers.find("Content-MD5")) {
    std::string raw;
    if (!base64_decode(*md5_header, raw) || raw.size() != std::tuple_size_v<Md5Digest>) {
      return ErrorCode::kInvalidDigest;
    }
    plan.md5 = std::move(raw);
  }
  return plan;
}

// More than the user's share is the whole share: the largest bodies in memory fit, what comes on
// top is little.
Outcome<Memory> acquire_body_bytes(Context& context, uint64_t size, Instant deadline) {
  if (size == 0) return Memory();
  const size_t bytes = std::min<uint64_t>(size, context.settings.body_bytes_per_user);
  const uint64_t user = context.caller.user();
  const ScopedSpan span(context.runtime, "reserve memory");
  const auto taken = context.store.ask(store::TakeMemory{user, bytes}, store::for_front(deadline));
  if (!taken.ok()) {
    return from_store({Code::kExhausted,
                       "no memory for the body in time: see limits.body_bytes_in_flight and "
                       "limits.body_bytes_per_user"});
  }
  return Memory(context.store, user, bytes);
}

struct BodyReader::Work {
  std::optional<AwsChunkedDecoder> decoder;
  Buffer framed;
  std::string_view unread;  // of `framed`
  bool ended = false;       // of what is framed
  Buffer decoded;
  std::span<char> unfilled;  // of `decoded`
  Check outcome = good();

  std::optional<Hasher> md5;
  std::optional<Hasher> sha256;
  std::optional<Checksummer> checksum;

  void decode() { outcome = decoder->feed(unread, unfilled); }
  bool exhausted() const { return ended && unread.empty(); }
  bool hashes() const { return md5 || sha256 || checksum; }
  void hash(std::string_view piece) {
    if (md5.has_value()) md5->update(piece);
    if (sha256.has_value()) sha256->update(piece);
    if (checksum.has_value()) checksum->update(piece);
  }
};

BodyReader::BodyReader(Context& context, const Request& request, const BodyPlan& plan,
                       std::optional<ChecksumKind> also)
    : context_(context),
      request_(request),
      plan_(plan),
      work_(std::make_shared<Work>()),
      left_(plan.size) {
  if (plan.size >=
      context.runtime.buggify("s3.all_md5_queued", kQueuedMd5Bytes, size_t{0}, size_t{1})) {
    md5_.emplace(context.intake.md5, context.runtime);
  } else {
    work_->md5.emplace(Hasher::Kind::kMd5);
  }
  if (plan.streaming) work_->decoder.emplace(form_of(request, plan));
  if (request.auth.payload == auth::PayloadKind::kExact) {
    work_->sha256.emplace(Hasher::Kind::kSha256);
  }
  if (plan.checksum.expected.has_value()) {
    also = plan.checksum.expected->kind;
  } else if (plan.checksum.in_trailer.has_value()) {
    also = plan.checksum.in_trailer;
  }
  if (also.has_value()) work_->checksum.emplace(*also);
}

BodyReader::~BodyReader() = default;

// Decodes what was read and is left, or else reads up to `wanted` bytes, fewer only at the end.
Check BodyReader::decode_more(size_t wanted) {
  Work& work = *work_;
  if (work.unread.empty()) {
    wanted = std::min(wanted, kOffloadBytes);
    if (work.framed.size() < wanted) work.framed = context_.intake.buffers.take(wanted);
    size_t have = 0;
    while (have < wanted && !work.ended) {
      const auto n = request_.body.read(work.framed.bytes().first(wanted).subspan(have));
      if (!n.ok()) return read_error(n.status());
      work.ended = *n == 0;
      have += *n;
    }
    work.unread = work.framed.view().substr(0, have);
  }
  run_cpu(context_.runtime, work.unread.size(), [w = work_] { w->decode(); });
  return work.outcome;
}

Outcome<size_t> BodyReader::fill_decoded(Buffer& into) {
  Work& work = *work_;
  work.decoded = std::move(into);
  work.unfilled = work.decoded.bytes();
  while (!work.unfilled.empty()) {
    if (work.exhausted()) return ErrorCode::kIncompleteBody;
    DRUMLIN_S3_TRY(decode_more(work.unfilled.size() + kFramingBytes));
  }
  into = std::move(work.decoded);
  return into.size();
}

Outcome<size_t> BodyReader::fill_plain(std::span<char> into) {
  size_t have = 0;
  while (have < into.size()) {
    const auto n = request_.body.read(into.subspan(have));
    if (!n.ok()) return read_error(n.status());
    if (*n == 0 && !request_.body.tells_its_end()) return ErrorCode::kIncompleteBody;
    if (*n == 0) return left_ = have;  // the end, before all that could have come
    have += *n;
  }
  return have;
}

Outcome<Blob> BodyReader::next(uint64_t most) {
  const ScopedSpan span(context_.runtime, "receive body");
  most = std::min(most, left_);
  const BufferPool& buffers = context_.intake.buffers;
  const bool large = most >= Rope::kMinSharedBytes || context_.runtime.buggify("s3.small_bodies");
  Buffer buffer = large ? buffers.take_for_body(most) : buffers.take(most);
  DRUMLIN_S3_ASSIGN(const size_t size,
                    plan_.streaming ? fill_decoded(buffer) : fill_plain(buffer.bytes()));
  // A form may end long before its limit, and a few bytes must not keep the whole buffer.
  Blob piece = 2 * size > most ? std::move(buffer).into_blob(size)
                               : Blob(std::string(buffer.view().substr(0, size)));
  left_ -= piece.size();
  if (md5_.has_value()) md5_->add(piece);
  if (work_->hashes()) {
    run_cpu(context_.runtime, piece.size(), [w = work_, piece] { w->hash(piece.view()); });
  }
  return piece;
}

// At once, or in the trailer.
Outcome<std::optional<Checksum>> BodyReader::promised() const {
  if (!plan_.checksum.in_trailer.has_value()) return plan_.checksum.expected;
  const std::string name = checksum_header(*plan_.checksum.in_trailer);
  std::optional<Checksum> out;
  for (const auto& [key, value] : work_->decoder->trailers()) {
    if (key == name) out = Checksum{*plan_.checksum.in_trailer, value};
  }
  if (!out.has_value()) return ErrorCode::kMalformedTrailer;
  if (!well_formed(*out)) {
    return Error(ErrorCode::kInvalidRequest, "Value for " + name + " trailing header is invalid.");
  }
  return out;
}

// A source that was read to the byte has not told yet whether it ends there, and as it must.
Check BodyReader::expect_end() {
  char more = 0;
  const auto n = request_.body.read({&more, 1});
  if (!n.ok()) return read_error(n.status());
  return *n == 0 ? good() : Check(ErrorCode::kEntityTooLarge);
}

Outcome<Digests> BodyReader::finish() {
  DRUMLIN_CHECK_EQ(left_, 0u);
  Work& work = *work_;
  if (plan_.streaming) {
    // The decoder refuses data beyond the announced length, so it needs no room for any.
    while (!work.exhausted())
      DRUMLIN_S3_TRY(decode_more(kFramingBytes));
    DRUMLIN_S3_TRY(work.decoder->finish());
  }
  if (request_.body.tells_its_end()) DRUMLIN_S3_TRY(expect_end());
  DRUMLIN_S3_ASSIGN(const std::optional<Checksum> expected, promised());
  const std::string md5 = md5_ ? std::string(as_view(md5_->finish())) : work.md5->finish();
  if (work.sha256.has_value()) {
    const std::string sha256 = hex(work.sha256->finish());
    if (sha256 != request_.auth.payload_sha256) {
      return Error(ErrorCode::kXAmzContentSha256Mismatch)
          .with("ClientComputedContentSHA256", request_.auth.payload_sha256)
          .with("S3ComputedContentSHA256", sha256);
    }
  }
  if (plan_.md5.has_value() && *plan_.md5 != md5) {
    return Error(ErrorCode::kBadDigest)
        .with("ExpectedDigest", base64_encode(*plan_.md5))
        .with("CalculatedDigest", base64_encode(md5));
  }
  Digests out;
  out.md5_hex = hex(md5);
  if (work.checksum.has_value()) {
    out.checksum = Checksum{work.checksum->kind(), work.checksum->finish()};
    if (expected.has_value() && expected->base64 != out.checksum->base64) {
      return bad_checksum(expected->kind);
    }
  }
  return out;
}

Outcome<Body> read_body(Context& context, const Request& request, const BodyPlan& plan) {
  BodyReader reader(context, request, plan);
  Body out;
  DRUMLIN_S3_ASSIGN(out.blob, reader.next(plan.size));
  out.bytes = out.blob.view();
  DRUMLIN_S3_ASSIGN(out.digests, reader.finish());
  return out;
}

}  // namespace drumlin::s3
