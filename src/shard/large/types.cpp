#include "shard/large/types.h"

#include <charconv>

#include "base/check.h"
#include "shard/large/codec.h"
#include "shard/large/rows.h"
#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

constexpr unsigned kTermBits = 16;  // of a body's number

}  // namespace

uint64_t body_number(LogIndex begun, Term term) {
  DRUMLIN_CHECK_LT(begun.value(), uint64_t{1} << (64 - kTermBits));
  return begun.value() << kTermBits | (term.value() & ((1U << kTermBits) - 1));
}

LogIndex begun_at(uint64_t body) {
  return LogIndex(body >> kTermBits);
}

LogIndex entry_that_made(const BodyId& body) {
  return body.kind == BodyKind::kLarge ? begun_at(body.index) : LogIndex(body.index);
}

std::string body_name(uint64_t body) {
  return begun_at(body).to_string() + "." + std::to_string(body & ((1U << kTermBits) - 1));
}

std::optional<uint64_t> parse_body_name(std::string_view name) {
  const char* const end = name.data() + name.size();
  uint64_t index = 0;
  uint64_t term = 0;
  const char* const dot = std::from_chars(name.data(), end, index).ptr;
  if (dot == end) return std::nullopt;
  std::from_chars(dot + 1, end, term);
  const uint64_t body = index << kTermBits | term;
  return body_name(body) == name ? std::optional(body) : std::nullopt;
}

bool LargeBody::sound() const {
  if (size == 0) return number == 0 && crcs.empty();
  return number != 0 && chunk_bytes != 0 && crcs.size() == (size - 1) / chunk_bytes + 1;
}

std::string encode(const LargeBody& body) {
  return encode_value(body);
}

Result<LargeBody> decode_large_body(std::string_view value) {
  return decode_value<LargeBody>(value, "large body");
}

Result<std::optional<LargeBody>> large_body_in_row(std::string_view key, std::string_view value) {
  const std::string of_one = Keys(0, 0).large_bodies().substr(Keys::kPrefixBytes);
  if (!key.starts_with(of_one)) return std::optional<LargeBody>();
  DRUMLIN_ASSIGN(LargeBody body, decode_large_body(value));
  return std::optional<LargeBody>(std::move(body));
}

Result<std::optional<LargeBody>> read_large_body(const kv::View& view, const Keys& keys,
                                                 uint64_t number) {
  return read_value<LargeBody>(view, keys.large_body(number), "large body");
}

Result<BodyFate> fate_of_body(const kv::View& view, const Keys& keys, uint64_t number) {
  // Read the draft first: an entry that is applied in between may turn it into a body.
  DRUMLIN_ASSIGN(const auto draft, view.get(keys.draft(number)));
  if (draft) return BodyFate::kCopied;
  DRUMLIN_ASSIGN(const auto body, read_large_body(view, keys, number));
  if (!body) return BodyFate::kDeleted;
  return body->coded() ? BodyFate::kCoded : BodyFate::kCopied;
}

Result<bool> needs_copies(const kv::View& view, const Keys& keys, uint64_t number) {
  DRUMLIN_ASSIGN(const BodyFate fate, fate_of_body(view, keys, number));
  return fate == BodyFate::kCopied;
}

Result<Leftovers> leftovers(const kv::View& view, const Keys& keys) {
  Leftovers out;
  const size_t prefix = keys.drafts().size();
  const auto drafts = view.cursor(keys.drafts(), Keys::after_prefix(keys.drafts()));
  for (; drafts->valid(); drafts->next()) {
    DRUMLIN_ASSIGN(const Draft draft, decode_value<Draft>(drafts->value(), "draft"));
    Reader number(drafts->key().substr(prefix));
    out.drafts.push_back({number.u64_be(), draft});
  }
  DRUMLIN_TRY(drafts->status());
  const auto uploads = view.cursor(keys.all_uploads(), Keys::after_prefix(keys.all_uploads()));
  while (uploads->valid()) {
    DRUMLIN_ASSIGN(const Upload upload, decode_value<Upload>(uploads->value(), "upload"));
    Reader key(uploads->key().substr(prefix));
    AbortUpload abort;
    abort.bucket = upload.bucket;
    abort.incarnation = key.u64_be();
    DRUMLIN_ASSIGN(const auto bucket,
                   read_value<BucketRow>(view, keys.row(upload.bucket), "bucket row"));
    if (bucket && bucket->incarnation == abort.incarnation &&
        bucket->state != RowState::kTombstone) {
      uploads->seek(Keys::after_prefix(
          keys.uploads(abort.incarnation)));  // the bucket exists: skip its uploads
      continue;
    }
    abort.key = key.raw(key.remaining() - 9);
    key.u8();
    abort.upload = key.u64_be();
    out.uploads.push_back(std::move(abort));
    uploads->next();
  }
  DRUMLIN_TRY(uploads->status());
  return out;
}

}  // namespace drumlin::shard
