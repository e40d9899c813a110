// Commands on large bodies and multipart uploads (types.h). The commands that turn them into
// objects are in objects/apply.cpp.
#include "shard/apply.h"
#include "shard/buckets/metadata_size.h"
#include "shard/buckets/usage.h"
#include "shard/coding/apply.h"
#include "shard/large/apply.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/tiers/apply.h"

namespace drumlin::shard {
namespace {

Reply answer_of(Code code, Detail detail, uint64_t version) {
  Reply reply;
  reply.code = code;
  reply.detail = detail;
  reply.version = version;
  return reply;
}

}  // namespace

Status release_large(Context& c, uint64_t number) {
  DRUMLIN_ASSIGN(const uint64_t local, end_relocation(c, number));
  return release_chunks(c, local);
}

Status release_chunks(Context& c, uint64_t number) {
  if (number == 0) return {};
  DRUMLIN_TRY(retire_if_coded(c, number));
  c.rows.remove(c.keys.large_body(number));
  c.applied.gone.push_back(number);
  return {};
}

Status release_parts(Context& c, const BodyId& body) {
  for (std::optional<BodyId> next = body; next;) {
    const std::string row = c.keys.shared(*next);
    DRUMLIN_ASSIGN(auto shared, c.read<SharedBody>(row, "shared body"));
    if (shared) {
      --shared->owners == 1 ? c.rows.remove(row) : c.write(row, *shared);
      if (shared->owners == 1)
        c.unshared.insert(c.unshared.end(), shared->waiting.begin(), shared->waiting.end());
      return {};
    }
    DRUMLIN_ASSIGN(const ObjectParts list, list_of(c.rows, c.keys, *next, false));
    for (const ObjectPart& part : list.parts)
      DRUMLIN_TRY(release_large(c, part.body));
    if (next->kind == BodyKind::kParts) c.rows.remove(c.keys.parts_of_object(*next));
    next = list.previous;
  }
  return {};
}

Result<ObjectParts> list_after(Context& c, const BodyId& body) {
  DRUMLIN_CHECK(body.kind != BodyKind::kInline);
  DRUMLIN_TRY(recall(c, body));
  DRUMLIN_ASSIGN(const ObjectParts list, list_of(c.rows, c.keys, body, false));
  const std::string row = c.keys.shared(body);
  DRUMLIN_ASSIGN(const auto found, c.read<SharedBody>(row, "shared body"));
  SharedBody shared = found.value_or(SharedBody{1});
  ++shared.owners;
  c.write(row, shared);
  ObjectParts out{{}, body, list.count()};
  if (c.state.level >= kShortcuts) {
    DRUMLIN_ASSIGN(out.shortcut, shortcut_after(c.rows, c.keys, list));
  }
  return out;
}

uint64_t begin_draft(Context& c, uint64_t node, uint64_t boot) {
  const uint64_t number = body_number(c.state.applied, c.state.applied_term);
  // Replicas tell by begun_at() whether chunks without a row can be deleted.
  DRUMLIN_CHECK_EQ(begun_at(number), c.state.applied);
  c.write(c.keys.draft(number), (Draft{node, boot, c.date()}));
  return number;
}

Result<bool> take_draft(Context& c, const LargeBody& body) {
  DRUMLIN_CHECK(body.sound());  // its row could not be decoded otherwise
  if (body.size == 0) return true;
  const std::string row = c.keys.draft(body.number);
  DRUMLIN_ASSIGN(const auto draft, c.rows.get(row));
  if (!draft || body.coded()) return false;
  c.rows.remove(row);
  c.write(c.keys.large_body(body.number), body);
  return true;
}

Result<Reply> apply(Context& c, const BeginBody& begin) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(begin.bucket, begin.incarnation, begin.epoch));
  if (why != Detail::kNone) return refused(why);
  const uint64_t number = begin_draft(c, begin.node, begin.boot);
  return answer_of(Code::kOk, Detail::kNone, number);
}

Result<Reply> apply(Context& c, const DropBody& drop) {
  const std::string row = c.keys.draft(drop.number);
  DRUMLIN_ASSIGN(const auto draft, c.rows.get(row));
  if (draft) {
    c.rows.remove(row);
    c.applied.gone.push_back(drop.number);
  }
  return answer_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const BeginUpload& begin) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(begin.bucket, begin.incarnation, begin.epoch));
  if (why != Detail::kNone) return refused(why);
  // Applications use upload ids as keys of their own tables, so ids must be unique across shards.
  const uint64_t shard = c.state.level >= kUniqueUploads ? c.keys.shard() : 0;
  const uint64_t number = (shard << kUploadIndexBits) | index_of_upload(c.version());
  const Upload upload{begin.bucket, begin.attributes, begin.checksum, c.date()};
  c.write(c.keys.upload(begin.incarnation, begin.key, number), (upload));
  const auto metadata = static_cast<int64_t>(metadata_size(begin.key, begin.attributes));
  DRUMLIN_TRY(count_retained(c, begin.bucket, begin.incarnation, 1, 0, metadata));
  return answer_of(Code::kOk, Detail::kNone, number);
}

Result<Reply> apply(Context& c, const PutPart& put) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(put.bucket, put.incarnation, put.epoch));
  if (why != Detail::kNone) return refused(why);
  DRUMLIN_ASSIGN(const auto upload,
                 c.read<Upload>(c.keys.upload(put.incarnation, put.key, put.upload), "upload"));
  if (!upload) return answer_of(Code::kFailedPrecondition, Detail::kNoUpload, 0);
  const uint64_t size = put.body.clear_size(!upload->attributes.seal.empty());
  DRUMLIN_ASSIGN(const bool taken, take_draft(c, put.body));
  if (!taken) return refused(Detail::kNoBody);
  const std::string row = c.keys.part(put.upload, put.part);
  DRUMLIN_ASSIGN(const auto before, c.read<Part>(row, "part"));
  if (before) DRUMLIN_TRY(release_large(c, before->body));
  const Part part{.number = put.part,
                  .etag = put.etag,
                  .checksums = put.checksums,
                  .body = put.body.number,
                  .size = size,
                  .chunk_bytes = put.body.chunk_bytes,
                  .modified = c.date()};
  c.write(row, (part));
  const auto growth = static_cast<int64_t>(size - (before ? before->size : 0));
  DRUMLIN_TRY(count_retained(c, put.bucket, put.incarnation, 0, growth,
                             before ? 0 : int64_t{kRecordBytes}));
  return answer_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const AbortUpload& abort) {
  DRUMLIN_ASSIGN(const auto upload,
                 c.rows.get(c.keys.upload(abort.incarnation, abort.key, abort.upload)));
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(abort.bucket, abort.incarnation, abort.epoch));
  if (!upload) {
    if (why != Detail::kNone) return refused(why);
    return answer_of(Code::kFailedPrecondition, Detail::kNoUpload, 0);
  }
  // The sender may follow a lifecycle rule or a policy that the bucket no longer has.
  if (why == Detail::kStaleBucket && abort.epoch != 0 && c.state.level >= kCheckedAborts)
    return refused(why);
  DRUMLIN_TRY(end_upload(c, abort.bucket, abort.incarnation, abort.key, abort.upload, {}));
  return answer_of(Code::kOk, Detail::kNone, c.index());
}

Status end_upload(Context& c, const std::string& bucket, uint64_t incarnation, std::string_view key,
                  uint64_t upload, const std::vector<uint64_t>& kept) {
  const std::string row = c.keys.upload(incarnation, key, upload);
  DRUMLIN_ASSIGN(const auto ended, c.read<Upload>(row, "upload"));
  DRUMLIN_CHECK(ended.has_value());
  uint64_t metadata = metadata_size(key, ended->attributes);
  c.rows.remove(row);
  const std::string rows = c.keys.parts(upload);
  const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
  auto next = kept.begin();  // `kept` is in the order of the rows
  int64_t bytes = 0;
  for (; cursor->valid(); cursor->next()) {
    DRUMLIN_ASSIGN(const Part part, decode_value<Part>(cursor->value(), "part"));
    c.rows.remove(cursor->key());
    bytes += static_cast<int64_t>(part.size);
    metadata += kRecordBytes;
    if (next != kept.end() && *next == part.body) {
      ++next;
    } else {
      DRUMLIN_TRY(release_large(c, part.body));
    }
  }
  DRUMLIN_TRY(cursor->status());
  return count_retained(c, bucket, incarnation, -1, -bytes, -static_cast<int64_t>(metadata));
}

}  // namespace drumlin::shard
