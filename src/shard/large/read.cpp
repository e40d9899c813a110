#include <algorithm>

#include "shard/large/codec.h"
#include "shard/read.h"
#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

constexpr uint32_t kMaxLargeListingItems = 1000;
constexpr size_t kMaxLargeListingBytes = 2 << 20;

}  // namespace

Result<std::string> answer(const Source& from, const ListUploads& list) {
  ListUploadsReply reply;
  DRUMLIN_ASSIGN(reply.detail, refuse_read(from, list.bucket, list.incarnation, list.epoch));
  if (reply.detail == Detail::kStaleBucket) {
    reply.code = Code::kAborted;
    return encode(reply);
  }
  const std::string base = from.keys.uploads(list.incarnation);
  std::string first = base + list.prefix;
  if (!list.after.empty()) {
    const std::string after =
        list.after_upload != 0
            ? from.keys.upload(list.incarnation, list.after, list.after_upload + 1)
            : base + list.after + '\1';
    first = std::max(first, after);
  }
  const std::string end = Keys::after_prefix(base + list.prefix);
  if (first >= end) return encode(reply);
  const auto cursor = from.view.cursor(first, end);
  size_t bytes = 0;
  for (; cursor->valid(); cursor->next()) {
    reply.more = reply.items.size() >= std::min(list.limit, kMaxLargeListingItems) ||
                 bytes > kMaxLargeListingBytes;
    if (reply.more) break;
    DRUMLIN_ASSIGN(Upload upload, decode_value<Upload>(cursor->value(), "upload"));
    Reader key(cursor->key().substr(base.size()));
    ListedUpload item;
    item.key = key.raw(key.remaining() - 9);
    key.u8();
    item.upload = key.u64_be();
    item.begun = upload.begun;
    item.storage_class = storage_class(upload.attributes);
    item.owner = upload.attributes.owner;
    item.checksum = std::move(upload.checksum);
    bytes += item.key.size() + sizeof(item);
    reply.items.push_back(std::move(item));
  }
  DRUMLIN_TRY(cursor->status());
  return encode(reply);
}

Result<std::string> answer(const Source& from, const ListParts& list) {
  ListPartsReply reply;
  DRUMLIN_ASSIGN(reply.detail, refuse_read(from, list.bucket, list.incarnation, list.epoch));
  if (reply.detail == Detail::kStaleBucket) {
    reply.code = Code::kAborted;
    return encode(reply);
  }
  DRUMLIN_ASSIGN(
      auto upload,
      read_value<Upload>(from.view, from.keys.upload(list.incarnation, list.key, list.upload),
                         "upload"));
  if (!upload) {
    reply.code = Code::kNotFound;
    reply.detail = Detail::kNoUpload;
    return encode(reply);
  }
  reply.upload = std::move(*upload);
  if (list.after >= kMaxParts) return encode(reply);
  const std::string rows = from.keys.parts(list.upload);
  const auto cursor =
      from.view.cursor(from.keys.part(list.upload, list.after + 1), Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next()) {
    reply.more = reply.parts.size() >= std::min(list.limit, kMaxParts);
    if (reply.more) break;
    DRUMLIN_ASSIGN(Part part, decode_value<Part>(cursor->value(), "part"));
    reply.parts.push_back(std::move(part));
  }
  DRUMLIN_TRY(cursor->status());
  return encode(reply);
}

}  // namespace drumlin::shard
