#include "router/objects/large.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "router/objects/body_pins.h"
#include "router/objects/body_reader.h"
#include "router/objects/encryptor.h"
#include "router/objects/expiry.h"
#include "router/retry_while_full.h"
#include "runtime/run_cpu.h"

namespace drumlin::router {
namespace {

using store::Call;
using store::Done;
using store::Written;

// Time to tell a shard that a draft is dropped. If that fails, its leader finds out
// (replica/pins/leftover_remover.h).
constexpr Duration kDropTime = 30s;

// A new bucket of the same name may have another encryption, no object lock, or the key in another
// shard, where the draft's number means another body.
Status check_same_bucket(const OpenDraft& draft, const shard::BucketRecord& bucket) {
  if (bucket.incarnation <= draft.incarnation) return {};  // the partition refuses an older one
  return {Code::kNotFound, "bucket \"" + bucket.name + "\" was deleted during the upload"};
}

template <typename T>
T write_of(const shard::BucketRecord& bucket, const std::string& key,
           const shard::ObjectAttributes& attributes, const store::WriteTerms& terms) {
  T out;
  out.bucket = bucket.name;
  out.incarnation = bucket.incarnation;
  out.epoch = bucket.epoch;
  out.key = key;
  out.attributes = attributes;
  out.when = terms.when;
  out.request = terms.request;
  out.source = terms.source;
  return out;
}

}  // namespace

Result<std::shared_ptr<OpenDraft>> LargeRequests::open_draft(const store::Draft& draft) const {
  const auto found = drafts_.find(draft);
  if (found == drafts_.end()) return Status(Code::kUnavailable, "the body was given up");
  return found->second;
}

Result<store::BegunBody> LargeRequests::on(store::BeginBody& request, const Call& call) {
  const auto begin = [&](const shard::BucketRecord& record) -> Result<store::BegunBody> {
    // Only a check: the room is reserved when the body has arrived.
    if (request.size != 0) {
      const uint64_t objects = request.part == 0 && !request.appends ? 1 : 0;
      const Quotas::Write write{
          &record, {request.size, objects}, request.part == 0 ? request.key : ""};
      DRUMLIN_TRY(access_.reserve(write, call.deadline).status());
    }
    shard::Command command = command_of(shard::BeginBody{
        record.name, record.incarnation, record.epoch, origin_.node.value(), origin_.boot});
    BodyPins::Lookup lookup = pins_.begin_lookup(access_.shard_of(record, request.key));
    DRUMLIN_ASSIGN(const Written begun,
                   access_.write_object(record, request.key, std::move(command), call));
    const auto draft = std::make_shared<OpenDraft>();
    draft->pin = pins_.pin_draft(std::exchange(lookup, {}), begun.version);
    const auto sealing = request.seal
                             ? encryptor_.join(*request.seal, request.encryption, call.deadline)
                             : encryptor_.begin(record, request.encryption, call.deadline);
    DRUMLIN_TRY(sealing.status());
    draft->data_key = sealing->data_key;
    draft->seal = sealing->seal;
    // An object keeps its data key in a restore, where the numbers of its bodies come again. No
    // body's number has the highest bit.
    if (request.appends && !draft->seal.empty())
      draft->sealed_as = runtime_.secure_u64() | uint64_t{1} << 63;
    draft->label = request.bucket + "/" + request.key;
    if (request.part != 0) draft->label += fmt::format(".part{:05}", request.part);
    draft->incarnation = record.incarnation;
    draft->body.number = begun.version;
    draft->body.chunk_bytes = chunk_bytes_;
    const store::Draft name{access_.shard_of(record, request.key), begun.version};
    drafts_.insert_or_assign(name, draft);
    const auto tag = static_cast<uint32_t>(draft->data_key.empty() ? 0 : shard::kSealTagBytes);
    return store::BegunBody{name, chunk_bytes_ - tag, draft->seal};
  };
  return access_.with_bucket<store::BegunBody>(request.bucket, request.key, call, begin);
}

Result<Done> LargeRequests::on(store::StoreChunk& request, const Call& call) {
  DRUMLIN_ASSIGN(const auto draft, open_draft(request.draft));
  shard::LargeBody& body = draft->body;
  uint32_t crc = 0;
  if (draft->data_key.empty()) {
    crc = request.bytes.crc32c();
  } else {
    const uint64_t number = draft->sealed_as != 0 ? draft->sealed_as : body.number;
    run_cpu(runtime_, request.bytes.size(), [&, key = draft->data_key] {
      request.bytes =
          Blob(encryption::encrypt_chunk(key, number, request.number, request.bytes.view()));
      crc = request.bytes.crc32c();
    });
  }
  DRUMLIN_CHECK_LE(request.bytes.size(), body.chunk_bytes);
  if (body.crcs.size() <= request.number) body.crcs.resize(request.number + 1);
  body.crcs[request.number] = crc;
  body.size += request.bytes.size();
  DRUMLIN_TRY(chunks_.store(draft->replication, shards_.leader(request.draft.shard),
                            {{request.draft.shard, body.number, request.number},
                             crc,
                             request.bytes,
                             draft->label,
                             body.chunk_bytes},
                            call.deadline));
  return Done{};
}

Result<Done> LargeRequests::on(store::FinishBody& request, const Call& call) {
  DRUMLIN_ASSIGN(const auto draft, open_draft(request.draft));
  const uint32_t shard = request.draft.shard;
  const Status finished =
      chunks_.finish(draft->replication, shards_.leader(shard), shard, draft->body, call.deadline);
  // The shard may have left the nodes that took the chunks. Callers would report a missing bucket.
  if (finished.is(Code::kNotFound)) return Status(Code::kUnavailable, finished.message());
  DRUMLIN_TRY(finished);
  return Done{};
}

void LargeRequests::end_body(const store::Draft& draft) {
  const auto found = drafts_.find(draft);
  if (found == drafts_.end()) return;
  const bool used = found->second->used;
  drafts_.erase(found);
  if (used) return;
  runtime_.spawn("drop body", [this, draft] {
    const Instant deadline = after(runtime_.clock(), kDropTime);
    const shard::DropBody drop{draft.body};
    (void)retry_while_full(runtime_, &stopping_, deadline,
                           [&] { return shards_.write(draft.shard, command_of(drop), deadline); });
  });
}

// A chunk that is encrypted can be read as a whole alone.
Result<Blob> LargeRequests::read_sealed(const store::ReadBody& request, const Call& call) {
  const shard::ObjectPart& part = request.part;
  const uint64_t plain = part.chunk_bytes - shard::kSealTagBytes;
  const auto number = static_cast<uint32_t>(request.first / plain);
  const uint64_t within = request.first % plain;
  const uint64_t size = std::min(plain, part.size - number * plain);
  const replica::ReadChunk wanted{
      {request.shard, part.body, number}, 0, size + shard::kSealTagBytes};
  const bool in_part = within > 0 || request.count < size;
  DRUMLIN_ASSIGN(const Blob bytes, bodies_.read(wanted, call.deadline, request.count, in_part));
  std::optional<std::string> opened;
  run_cpu(runtime_, bytes.size(), [&] {
    opened = encryption::decrypt_chunk(request.data_key, part.nonce(), number, bytes.view());
  });
  if (!opened) return Status(Code::kCorrupt, "a chunk does not fit the tag that it ends with");
  const Blob whole(std::move(*opened));
  return whole.share(whole.view().substr(within, request.count));
}

Result<Blob> LargeRequests::on(store::ReadBody& request, const Call& call) {
  DRUMLIN_CHECK_LT(request.first, request.part.size);
  auto bytes = request.data_key.empty() ? read_clear(request, call) : read_sealed(request, call);
  if (bytes.is(Code::kNotFound)) pins_.note_gone(request.shard, request.part.body);
  return bytes;
}

Result<Blob> LargeRequests::read_clear(const store::ReadBody& request, const Call& call) {
  const shard::ObjectPart& part = request.part;
  const auto [chunk, first, count] =
      store::in_first_chunk(request.shard, part, request.first, request.count);
  const replica::ReadChunk wanted{{chunk.shard, chunk.index, chunk.n}, first, count};
  DRUMLIN_ASSIGN(Blob bytes, bodies_.read(wanted, call.deadline, request.count));
  if (bytes.size() != wanted.count) return Status(Code::kCorrupt, "a chunk is too short");
  return bytes;
}

Result<Blob> LargeRequests::on(store::ReadCached& request, const Call& /*call*/) {
  return local_.read_cached(runtime_, request.body, request.first, request.count);
}

Result<Written> LargeRequests::write_with_retry(const shard::BucketRecord& bucket,
                                                std::string_view key, shard::Command command,
                                                const Call& call) {
  return retry_while_full(runtime_, &stopping_, call.deadline,
                          [&] { return access_.write_object(bucket, key, command, call); });
}

// An earlier attempt with the same id may have stored another body, which the object has now.
Result<Written> LargeRequests::on(store::PutLarge& request, const Call& call) {
  // No draft has the number 0: a quota has refused to begin one.
  if (request.draft.body == 0) {
    return access_.with_bucket<Written>(request.bucket, request.key, call, [&](const auto& record) {
      return access_.repeat_answer(record, request.key, request.terms.request, call.deadline);
    });
  }
  DRUMLIN_ASSIGN(const auto draft, open_draft(request.draft));
  const std::string acl = request.attributes.acl;
  const auto put = [&](const shard::BucketRecord& record) -> Result<Written> {
    DRUMLIN_TRY(check_same_bucket(*draft, record));
    DRUMLIN_TRY(access_.policies().own(record, call, acl, request.attributes));
    auto large = write_of<shard::PutLarge>(record, request.key, request.attributes, request.terms);
    large.large = draft->body;
    large.attributes.seal = draft->seal;
    const uint64_t size = draft->body.clear_size(!draft->seal.empty());
    const auto expiry = expiry_.of_new(record, request.key, size, request.attributes,
                                       request.terms.source.modified);
    shard::Command command = command_of(std::move(large));
    command.author.means = request.terms.means;
    DRUMLIN_ASSIGN(Written written,
                   write_with_retry(record, request.key, std::move(command), call));
    written.expiry = expiry;
    return written;
  };
  auto written = access_.with_bucket<Written>(request.bucket, request.key, call, put);
  const bool done = written.ok() && written->outcome == Written::Outcome::kDone;
  draft->used = done && !request.terms.request;
  if (written.ok()) written->seal = draft->seal;
  return written;
}

Result<Written> LargeRequests::on(store::Append& request, const Call& call) {
  auto draft = std::make_shared<OpenDraft>();
  if (request.draft) {
    DRUMLIN_ASSIGN(draft, open_draft(*request.draft));
  }
  const std::string acl = request.attributes.acl;
  const auto write = [&](const shard::BucketRecord& record) -> Result<Written> {
    if (request.draft) DRUMLIN_TRY(check_same_bucket(*draft, record));
    if (!request.onto) DRUMLIN_TRY(access_.policies().own(record, call, acl, request.attributes));
    if (request.onto && request.draft) {
      const Status may = access_.policies().may_extend(record, call, request.attributes);
      if (!may.ok()) DRUMLIN_TRY(access_.check_unchanged(record, call.deadline));
      DRUMLIN_TRY(may);
      DRUMLIN_ASSIGN(const bool allowed, encryptor_.may_extend(record, draft->seal));
      if (!allowed) DRUMLIN_TRY(access_.check_unchanged(record, call.deadline));
      if (!allowed) return Written{Written::Outcome::kKept};
    }
    auto append = write_of<shard::Append>(record, request.key, request.attributes, request.terms);
    append.large = draft->body;
    append.attributes.seal = draft->seal;
    append.offset = request.offset;
    append.onto = request.onto;
    append.sealed_as = draft->sealed_as;
    const auto expiry =
        expiry_.of_new(record, request.key, append.object_size(), request.attributes, std::nullopt);
    DRUMLIN_ASSIGN(Written written,
                   write_with_retry(record, request.key, command_of(std::move(append)), call));
    if (request.draft) written.expiry = expiry;
    written.seal = request.draft ? draft->seal : request.attributes.seal;
    return written;
  };
  auto written = access_.with_bucket<Written>(request.bucket, request.key, call, write);
  // As with PutLarge, the answer may be that to an earlier attempt.
  draft->used =
      written.ok() && written->outcome == Written::Outcome::kDone && !request.terms.request;
  return written;
}

Result<Written> LargeRequests::on(store::ReplaceMetadata& request, const Call& call) {
  const std::string acl = request.attributes.acl;
  const auto describe = [&](const shard::BucketRecord& record) -> Result<Written> {
    DRUMLIN_TRY(access_.policies().own(record, call, acl, request.attributes));
    if (!encryptor_.matches_default(record, request.seal)) return Written{Written::Outcome::kKept};
    auto put =
        write_of<shard::ReplaceMetadata>(record, request.key, request.attributes, request.terms);
    put.version = request.version;
    shard::Command command = command_of(std::move(put));
    command.author.means = request.terms.means;
    return access_.write_object(record, request.key, command, call);
  };
  return access_.with_bucket<Written>(request.bucket, request.key, call, describe);
}

Result<store::BegunUpload> LargeRequests::on(store::BeginUpload& request, const Call& call) {
  const std::string acl = request.attributes.acl;
  const auto begin = [&](const shard::BucketRecord& record) -> Result<store::BegunUpload> {
    DRUMLIN_TRY(access_.policies().own(record, call, acl, request.attributes));
    DRUMLIN_ASSIGN(const auto sealing, encryptor_.begin(record, request.encryption, call.deadline));
    request.attributes.seal = sealing.seal;
    shard::Command command =
        command_of(shard::BeginUpload{record.name, record.incarnation, record.epoch, request.key,
                                      request.attributes, request.checksum});
    DRUMLIN_ASSIGN(const Written begun,
                   access_.write_object(record, request.key, std::move(command), call));
    return store::BegunUpload{
        begun.version, sealing.seal,
        expiry_.of_upload(record, request.key, local_.cluster_time(runtime_.clock()))};
  };
  return access_.with_bucket<store::BegunUpload>(request.bucket, request.key, call, begin);
}

Result<Written> LargeRequests::on(store::PutPart& request, const Call& call) {
  DRUMLIN_ASSIGN(const auto draft, open_draft(request.draft));
  const bool empty = draft->body.size == 0;
  const auto put = [&](const shard::BucketRecord& record) -> Result<Written> {
    DRUMLIN_TRY(check_same_bucket(*draft, record));
    return write_with_retry(
        record, request.key,
        command_of(shard::PutPart{record.name, record.incarnation, record.epoch, request.key,
                                  request.upload, request.number, request.etag, request.checksums,
                                  empty ? shard::LargeBody() : draft->body,
                                  !draft->data_key.empty()}),
        call);
  };
  auto written = access_.with_bucket<Written>(request.bucket, request.key, call, put);
  draft->used = !empty && written.ok() && written->outcome == Written::Outcome::kDone;
  return written;
}

Result<Written> LargeRequests::on(store::CompleteUpload& request, const Call& call) {
  return access_.with_bucket<Written>(request.bucket, request.key, call, [&](const auto& record) {
    auto complete =
        write_of<shard::CompleteUpload>(record, request.key, request.attributes, request.terms);
    complete.upload = request.upload;
    complete.parts = request.parts;
    shard::Command command = command_of(std::move(complete));
    command.author.means = shard::Author::Means::kUpload;
    return access_.write_object(record, request.key, command, call);
  });
}

Result<Written> LargeRequests::on(store::AbortUpload& request, const Call& call) {
  return access_.with_bucket<Written>(request.bucket, request.key, call, [&](const auto& record) {
    shard::Command command = command_of(shard::AbortUpload{
        record.name, record.incarnation, record.epoch, request.key, request.upload});
    return access_.write_object(record, request.key, std::move(command), call);
  });
}

}  // namespace drumlin::router
