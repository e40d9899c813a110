// The command Append. How bodies are shared: large/types.h.
#include <algorithm>

#include "base/hash/digest.h"
#include "shard/apply.h"
#include "shard/large/apply.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/objects/apply.h"
#include "shard/objects/kept_versions.h"
#include "shard/site/items.h"
#include "shard/tiers/apply.h"

namespace drumlin::shard {
namespace {

Result<Reply> judge_append(const Context& c, const Append& append, const FoundObject& before) {
  Reply verdict = judge(c, append.when, before);
  if (verdict.code != Code::kOk) return verdict;
  if (!before && append.offset != 0)
    return reply_of(Code::kNotFound, Detail::kCondition, verdict.version);
  if (before && before->size != append.offset)
    return reply_of(Code::kFailedPrecondition, Detail::kWrongOffset, verdict.version);
  // The sender has encrypted, copied and checksummed for the bytes that it has seen.
  const bool as_seen = before ? append.onto == before->body : !append.onto;
  if (!as_seen || append.large.size == 0) return refused(Detail::kPartChanged);
  return verdict;
}

// As that of an upload in parts, it is no digest of the bytes, and ends with the number of parts.
// The writer gets it, and may have no right to read. So it must not follow from the former bytes.
std::string etag_after(const Context& c, const Append& append, uint32_t parts) {
  const std::string unique = std::to_string(c.version()) + " " +
                             std::to_string(unix_nanos(c.date())) + " " + append.attributes.etag;
  return hex(as_view(md5(unique))) + "-" + std::to_string(parts);
}

ObjectAttributes attributes_after(const Context& c, const Append& append, const FoundObject& before,
                                  uint32_t parts) {
  if (!before) return append.attributes;
  ObjectAttributes out = before->attributes;
  out.etag = etag_after(c, append, parts);
  out.checksums = append.attributes.checksums;
  out.lock = append.attributes.lock;  // a lock belongs to one version
  out.terms.clear();                  // only inline bodies are indexed
  if (c.state.level >= kRemotes) forget_replica(out);
  return out;
}

}  // namespace

Result<Reply> apply(Context& c, const Append& append) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(append.bucket, append.incarnation, append.epoch));
  if (why != Detail::kNone) return refused(why);
  const ObjectName name = ObjectName::of(append);
  DRUMLIN_ASSIGN(FoundObject before, read_object(c, name));
  DRUMLIN_ASSIGN(Reply reply, judge_append(c, append, before));
  if (reply.code != Code::kOk) return reply;
  DRUMLIN_ASSIGN(const NewVersion as, new_version(c, append.bucket));
  DRUMLIN_ASSIGN(const bool locked, replaces_locked(c, name, before, as.versioning));
  if (locked) return reply_of(Code::kPermissionDenied, Detail::kRetained, reply.version);

  uint32_t number = 1;
  if (append.extends()) {
    DRUMLIN_ASSIGN(const ObjectParts former, list_of(c.rows, c.keys, before->body, false));
    if (former.count() >= kMaxParts)
      return reply_of(Code::kFailedPrecondition, Detail::kTooManyParts, before->version);
    // An upload may have left out numbers.
    number += std::max(former.count(), former.parts.empty() ? 0 : former.parts.back().number);
  }
  DRUMLIN_ASSIGN(const bool taken, take_draft(c, append.large));
  if (!taken) return refused(Detail::kNoBody);
  ObjectParts list;
  if (append.extends()) {
    DRUMLIN_ASSIGN(list, list_after(c, before->body));
    // That has recalled its parts. If the former version is kept, it waits to move them again.
    if (!before->label.tier.empty()) DRUMLIN_TRY(follow_label(c, name, *before));
  }
  const LargeBody& body = append.large;
  list.parts.push_back(
      {number, body.number, append.part_size(), body.chunk_bytes, {}, append.sealed_as});
  if (append.extends() && c.state.level >= kSharedParts)
    list.parts.back().onto = content_of(*before);
  const Stored stored{append.object_size(), c.new_list_of_parts()};
  c.write(c.keys.parts_of_object(stored.body), list);

  ObjectAttributes attributes = attributes_after(c, append, before, list.count());
  reply.version = c.version();
  reply.named = named_by(as, false);
  reply.message = attributes.etag;
  DRUMLIN_TRY(write_object(c, name, std::move(before), std::move(attributes), stored, as));
  c.applied.changes.back().extended = list.previous;
  return reply;
}

}  // namespace drumlin::shard
