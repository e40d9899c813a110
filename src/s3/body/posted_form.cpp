#include "s3/body/posted_form.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/search.h"
#include "base/text/text.h"
#include "s3/access/post_policy.h"
#include "s3/access/request_context.h"
#include "s3/body/body.h"
#include "s3/protocol/attributes.h"
#include "s3/protocol/tags.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kFieldPiece = 8 << 10;
constexpr size_t kFilePiece = 64 << 10;
constexpr uint64_t kLastLineBreak = 2;  // after the last delimiter; most clients send it
constexpr std::string_view kFilename = "${filename}";

// Fields that become the header of the same name. So do x-minio-* and x-amz-*, except for the
// signature.
constexpr std::array<std::string_view, 7> kHeaderFields = {
    "cache-control", "content-disposition", "content-encoding", "content-language",
    "content-md5",   "content-type",        "expires"};
constexpr std::array<std::string_view, 4> kSignatureFields = {"x-amz-algorithm", "x-amz-credential",
                                                              "x-amz-date", "x-amz-signature"};
constexpr std::array<std::string_view, 2> kOldSignatureFields = {"awsaccesskeyid", "signature"};

Error body_too_small(uint64_t bytes, uint64_t min) {
  return Error(ErrorCode::kEntityTooSmall)
      .with("ProposedSize", std::to_string(bytes))
      .with("MinSizeAllowed", std::to_string(min));
}

Error missing_field(std::string_view name) {
  return invalid_argument("Bucket POST must contain a field named '" + std::string(name) +
                              "'.  If it is specified, please check the order of the fields.",
                          name, "");
}

Error too_many_fields() {
  return Error(ErrorCode::kMaxPostPreDataLengthExceeded)
      .with("MaxSizeAllowed", std::to_string(FormParser::kMaxFieldBytes));
}

// The name of a file without the path that some clients send with it.
std::string_view base_name(std::string_view path) {
  return path.substr(path.find_last_of("/\\") + 1);
}

// Grows a little beyond what all values together may have, and no further.
std::string with_filename(std::string_view text, std::string_view filename) {
  std::string out;
  for (size_t at; (at = text.find(kFilename)) != std::string::npos;) {
    if (out.size() > FormParser::kMaxFieldBytes) return out;
    out.append(text.substr(0, at)).append(filename);
    text.remove_prefix(at + kFilename.size());
  }
  return out.append(text);
}

Outcome<std::string> tags_as_header(std::string_view document) {
  DRUMLIN_S3_ASSIGN(const shard::Pairs tags, tags_in(document));
  return tagging_header(tags);
}

}  // namespace

std::string_view PostedForm::get(std::string_view name) const {
  const auto found = std::find_if(fields_.begin(), fields_.end(),
                                  [&](const auto& field) { return field.first == name; });
  return found == fields_.end() ? std::string_view() : std::string_view(found->second);
}

Check PostedForm::open(const std::string& bucket) {
  const auto boundary = form_boundary(sent_.headers.get("Content-Type"));
  if (!boundary) {
    return Error(ErrorCode::kPreconditionFailed)
        .with("Condition", "Bucket POST must be of the enclosure-type multipart/form-data");
  }
  if (boundary->empty()) {
    return Error(ErrorCode::kMalformedPostRequest,
                 "The Content-Type of your POST request names no valid boundary.");
  }
  if (!sent_.content_length.has_value()) return ErrorCode::kMissingContentLength;
  parser_.emplace(*boundary);
  DRUMLIN_S3_TRY(read_fields());
  DRUMLIN_S3_TRY(merge_fields());
  if (get("key").empty()) return missing_field("key");
  DRUMLIN_S3_ASSIGN(target_, parse_target("/" + bucket + "/" + percent_encode(get("key"))));
  return good();
}

Check PostedForm::read_fields() {
  piece_.resize(kFieldPiece);
  while (parser_->state() == FormParser::State::kFields) {
    const auto n = body_.read(piece_);
    if (!n.ok()) return read_error(n.status());
    if (*n == 0) return ErrorCode::kMalformedPostRequest;
    parser_->feed(std::string_view(piece_).substr(0, *n));
  }
  switch (parser_->state()) {
    case FormParser::State::kMalformed:
      return ErrorCode::kMalformedPostRequest;
    case FormParser::State::kTooLong:
      return too_many_fields();
    case FormParser::State::kNoFile:
      return invalid_argument("POST requires exactly one file upload per request.", "file", "0");
    default:
      return good();
  }
}

// Values of the same name are joined, and the policy sees the joined value.
Check PostedForm::merge_fields() {
  const std::string_view filename = base_name(parser_->filename());
  size_t bytes = 0;
  for (const FormField& field : parser_->fields()) {
    std::string name = lower(field.name);
    std::string value = with_filename(field.value, filename);
    bytes += value.size();
    if (bytes > FormParser::kMaxFieldBytes) return too_many_fields();
    const auto same = std::find_if(fields_.begin(), fields_.end(),
                                   [&](const auto& each) { return each.first == name; });
    if (same == fields_.end()) {
      fields_.emplace_back(std::move(name), std::move(value));
    } else {
      same->second.append(",").append(value);
    }
  }
  return good();
}

bool PostedForm::is_signed() const {
  return std::any_of(fields_.begin(), fields_.end(), [](const auto& field) {
    return field.first == "policy" || contains(kSignatureFields, field.first) ||
           contains(kOldSignatureFields, field.first);
  });
}

Outcome<auth::SignedPolicy> PostedForm::signed_policy() const {
  auth::SignedPolicy out;
  out.policy = get("policy");
  if (out.policy.empty()) return missing_field("policy");
  out.access_key = get("awsaccesskeyid");
  if (!out.access_key.empty()) {
    out.signature = get("signature");
    if (out.signature.empty()) return missing_field("Signature");
    return out;
  }
  const std::pair<std::string_view, std::string_view*> fields[] = {
      {"X-Amz-Algorithm", &out.algorithm},
      {"X-Amz-Credential", &out.credential},
      {"X-Amz-Date", &out.date},
      {"X-Amz-Signature", &out.signature}};
  for (const auto& [name, value] : fields) {
    *value = get(lower(name));
    if (value->empty()) return missing_field(name);
  }
  return out;
}

Check PostedForm::check_policy(WallTime now) {
  if (!is_signed()) return make_headers();
  DRUMLIN_S3_ASSIGN(const PostPolicy policy, PostPolicy::parse(get("policy")));
  // The bucket in the URL overrides a field of that name.
  Parameters fields = fields_;
  std::erase_if(fields, [](const auto& field) { return field.first == "bucket"; });
  fields.emplace_back("bucket", target_.bucket);
  DRUMLIN_S3_TRY(policy.check(fields, now));
  min_ = policy.min_bytes();
  max_ = policy.max_bytes();
  return make_headers();
}

Check PostedForm::make_headers() {
  head_.method = sent_.method;
  head_.target = sent_.target;
  copy_client_headers(sent_.headers, head_.headers);
  for (const auto& [name, value] : fields_) {
    std::string header = name;
    std::string text(trim(value));
    if (name == "if-match" || name == "if-none-match") {
      return not_implemented("A condition in a form");
    } else if (name == "acl") {
      header = "x-amz-acl";
    } else if (name == "tagging") {
      header = kTaggingHeader;
      DRUMLIN_S3_ASSIGN(text, tags_as_header(value));
    } else if (!contains(kHeaderFields, name) && !name.starts_with("x-minio-") &&
               (!name.starts_with("x-amz-") || contains(kSignatureFields, name))) {
      continue;
    }
    if (!can_be_header(header, text)) {
      return invalid_argument("A field holds characters that the header of its name cannot hold.",
                              name, value);
    }
    head_.headers.append(header, text);
  }
  return good();
}

Check PostedForm::declare_payload(auth::Verified& verified) const {
  constexpr std::string_view kField = "x-amz-content-sha256";
  const auto declared = head_.headers.find(kField);
  if (!declared) return good();
  if (auth::read_payload(*declared, verified) || auth::is_streaming(verified.payload)) {
    return invalid_argument("In a form it is the SHA-256 of the file, or UNSIGNED-PAYLOAD.", kField,
                            *declared);
  }
  return good();
}

// More fields may follow the file, within the same limit as those before it. So the file's length
// is known only at its end; until then there is only an upper bound.
Check PostedForm::limit(uint64_t max) {
  max_ = std::min(max_, max);
  while (parser_->state() == FormParser::State::kFile && parser_->ready() == 0) {
    if (const Status status = fetch(); !status.ok()) {
      return refusal_ ? *refusal_ : read_error(status);
    }
  }
  const uint64_t rest = *sent_.content_length - parser_->file_begins();
  const uint64_t bound = rest - std::min<uint64_t>(rest, parser_->end_bytes());
  const bool is_known = parser_->file_ended();
  expected_ = is_known ? parser_->ready() : bound - std::min(bound, kLastLineBreak);
  const uint64_t allowance = is_known ? 0 : FormParser::kMaxFieldBytes;
  if (expected_ > max_ && expected_ - max_ > allowance) return body_too_large(expected_, max_);
  head_.content_length = is_known ? expected_ : std::min(bound, max_);
  return good();
}

Status PostedForm::refuse(Error error) {
  refusal_ = std::move(error);
  return Status(Code::kInvalidArgument, "the file is refused");
}

// The next bytes of the body, for the parser.
Status PostedForm::fetch() {
  piece_.resize(kFilePiece);
  DRUMLIN_ASSIGN(const size_t n, body_.read(piece_));
  if (n > 0) parser_->feed(std::string_view(piece_).substr(0, n));
  if (n == 0 || parser_->state() == FormParser::State::kMalformed) {
    return refuse(ErrorCode::kMalformedPostRequest);
  }
  return {};
}

Result<size_t> PostedForm::read(std::span<char> into) {
  if (refusal_) return Status(Code::kInvalidArgument, "the file was refused");
  size_t n = 0;
  while ((n = parser_->take(into)) == 0 && parser_->state() == FormParser::State::kFile) {
    DRUMLIN_TRY(fetch());
  }
  taken_ += n;
  if (taken_ > max_) return refuse(body_too_large(std::max(taken_, expected_), max_));
  if (n == 0 && taken_ < min_) return refuse(body_too_small(taken_, min_));
  // No room is left for what must follow the file.
  if (taken_ > *head_.content_length) return refuse(ErrorCode::kMalformedPostRequest);
  return n;
}

}  // namespace drumlin::s3
