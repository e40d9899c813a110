#include "remote/tiers/tier_steps.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "remote/tiers/stored_chunks.h"
#include "router/objects/body_pins.h"
#include "router/objects/body_reader.h"
#include "transfer/text.h"
#include "transfer/upload.h"

namespace drumlin::remote {
namespace {

constexpr uint64_t kPartBytes = 16U << 20U;

Status no_such_tier() {
  return {Code::kUnavailable,
          "the tier has no record: add it again, with its name, bucket and prefix"};
}

Result<Blob> read_chunk(Context& c, uint32_t shard, const shard::LargeBody& body, uint32_t number) {
  const uint64_t left = body.size - (uint64_t{number} * body.chunk_bytes);
  const replica::ReadChunk wanted{
      {shard, body.number, number}, 0, std::min<uint64_t>(left, body.chunk_bytes)};
  Result<Blob> bytes = c.router.bodies().read(wanted, c.deadline(), left);
  if (bytes.ok() && bytes->crc32c() == body.crcs.at(number)) return bytes;
  if (bytes.is(Code::kNotFound)) return bytes;
  // A tier may have lost the object, or may have been removed while this site was away.
  auto theirs =
      c.other_site->read_body({shard, bodies::BodyKey::kChunks, body.number, number}, c.deadline());
  if (theirs.ok() && theirs->crc32c() == body.crcs.at(number)) return theirs;
  DRUMLIN_TRY(bytes.status());
  return Status(Code::kCorrupt, "a chunk does not match its checksum");
}

// Reads the object back from chunk `first` on, and compares its size. Returns its ETag.
Result<std::string> verify(S3Server& server, const std::string& name, const shard::LargeBody& body,
                           uint32_t first, Duration persistence = {}) {
  ChunkRange range{first, static_cast<uint32_t>(body.crcs.size())};
  DRUMLIN_TRY(fetch_chunks(server, name, body, range));
  return stored_etag(server, name, body, persistence);
}

Result<std::string> verify_stored(const Entry& tier, const shard::Relocation& row, uint32_t first) {
  if (tier.record.id == row.stored->id)
    return verify(*tier.server, row.stored->name, row.body, first);
  return Status(Code::kCorrupt,
                fmt::format("the object {} is in a former tier of this name", row.stored->name));
}

uint32_t last_chunk(const shard::LargeBody& body) {
  return static_cast<uint32_t>(body.crcs.size() - 1);
}

Status finish_move(Context& c, uint32_t shard, const shard::Relocation& row,
                   const shard::TierObject& object, std::string etag, const Entry& tier) {
  // Another node may have changed the address, and reads would not find the object there.
  DRUMLIN_TRY(c.directory.refresh());
  if (tier.replaced.cancelled()) return {Code::kUnavailable, "the tier was changed during a move"};
  // The command releases the local copy, so the object must be in the tier that was verified.
  DRUMLIN_CHECK_EQ(object.id, tier.record.id);
  if (c.shard_level(shard) < shard::kTierEtags) etag.clear();
  return c.write(shard, shard::FinishMove{row.body.number, object, std::move(etag)}).status();
}

Status upload_body(Context& c, uint32_t shard, const shard::Relocation& row, Entry& tier) {
  const shard::Remote& record = tier.record;
  const shard::TierObject object{
      record.name, record.id,
      fmt::format("{}{}/{}/{}-{:016x}", record.prefix, c.settings.cluster_id(), shard,
                  shard::body_name(row.body.number), c.runtime.secure_u64())};
  transfer::Upload what{record.bucket, object.name, {}};
  what.info.size = row.body.size;
  what.exact_part_bytes =
      c.runtime.buggify("tier.small_parts", kPartBytes, row.body.size / 4 + 1, row.body.size);
  if (!record.storage_class.empty())
    what.info.attributes[std::string(shard::kStorageClassHeader)] = record.storage_class;
  std::string expected_etag;
  what.before_commit = [&](const std::string& etag) {
    expected_etag = etag;
    return Status();
  };
  uint32_t next = 0;
  const transfer::Body body = [&]() -> Result<std::string> {
    if (next == row.body.crcs.size()) return std::string();
    DRUMLIN_ASSIGN(const Blob chunk, read_chunk(c, shard, row.body, next++));
    DRUMLIN_TRY(c.pace(tier, chunk.size()));
    return std::string(chunk.view());
  };
  return tier.server->with_memory(transfer::bytes_in_memory(what), [&]() -> Status {
    DRUMLIN_ASSIGN(const auto begun, c.write(shard, shard::BeginMove{row.body.number, object}));
    if (begun.code != Code::kOk) return {};
    c.runtime.probe("tier.move_begun");
    DRUMLIN_ASSIGN(const auto stored, transfer::upload(tier.server->client(), what, body));
    // Either shows that the server has hashed the same bytes. Encryption can change the ETag.
    const bool is_proved = stored.etag == expected_etag ||
                           record.abilities.verifies_md5 == shard::Abilities::Answer::kYes;
    const uint32_t unproved = is_proved ? last_chunk(row.body) + 1 : 0;
    DRUMLIN_ASSIGN(std::string etag, verify(*tier.server, object.name, row.body, unproved,
                                            transfer::kUploadPersistence));
    // The request that begins an upload in parts is repeated if its answer is lost.
    if (what.exact_part_bytes < row.body.size) DRUMLIN_TRY(tier.server->abort_uploads(object.name));
    c.runtime.probe("tier.uploaded");
    c.count_sent(record.name, 1, row.body.size);
    return finish_move(c, shard, row, object, std::move(etag), tier);
  });
}

// No read has used the tier's object since the restore, so all of it is checked.
Status release_local(Context& c, uint32_t shard, const shard::Relocation& row, Entry& tier) {
  const Result<std::string> etag = verify_stored(tier, row, 0);
  if (etag.is(Code::kCorrupt) && row.failures > 0 && !tier.record.removed)
    return upload_body(c, shard, row, tier);
  DRUMLIN_TRY(etag.status());
  return finish_move(c, shard, row, *row.stored, *etag, tier);
}

Status fill_local_copy(Context& c, uint32_t shard, const shard::Relocation& row, uint64_t number) {
  shard::LargeBody copy = row.body;
  copy.number = number;
  router::ChunkClient& chunks = c.router.chunks();
  const auto spread = std::make_shared<router::QuorumWriter::Body>();
  const auto leader = [&] { return c.router.shards().leader(shard); };
  for (uint32_t i = 0; i < copy.crcs.size(); ++i) {
    DRUMLIN_ASSIGN(const Blob bytes, read_chunk(c, shard, row.body, i));
    DRUMLIN_TRY(chunks.store(spread, leader(),
                             {{shard, number, i}, copy.crcs[i], bytes, row.owner, copy.chunk_bytes},
                             c.deadline()));
  }
  DRUMLIN_TRY(chunks.finish(spread, leader(), shard, copy, c.deadline()));
  DRUMLIN_ASSIGN(const auto kept, c.write(shard, shard::KeepLocalCopy{row.body.number, copy}));
  return kept.code == Code::kOk ? Status() : Status(Code::kAborted);
}

Status fetch_body(Context& c, uint32_t shard, const shard::Relocation& row) {
  router::BodyPins::Lookup lookup = c.router.pins().begin_lookup(shard);
  DRUMLIN_ASSIGN(const auto begun,
                 c.write(shard, shard::BeginLocalCopy{c.origin.node.value(), c.origin.boot}));
  if (begun.code != Code::kOk) return {Code::kUnavailable, "the shard takes no local copy now"};
  const store::Pin pin = c.router.pins().pin_draft(std::exchange(lookup, {}), begun.version);
  const Status filled = fill_local_copy(c, shard, row, begun.version);
  if (filled.ok()) c.runtime.probe("tier.restored");
  // If this fails, the leader drops the draft later.
  if (!filled.ok()) c.write(shard, shard::DropBody{begun.version}).status().ignore();
  return filled.is(Code::kAborted) ? Status() : filled;
}

}  // namespace

Result<bool> move_body(Context& c, uint32_t shard, const shard::Relocation& row) {
  // A fail-back can discard the record of the tier that stores it. The bytes then come from the
  // other site, and move to the tier that has that name now, if they belong in one.
  const EntryPtr source = c.directory.tier_of(row.stored.value_or(shard::TierObject()));
  const EntryPtr tier =
      row.step == shard::MoveStep::kUpload || !source ? c.directory.find(row.wanted.tier) : source;
  if (tier && tier->record.paused) return false;
  if (row.step == shard::MoveStep::kFetch) {
    DRUMLIN_TRY(fetch_body(c, shard, row));
    return true;
  }
  if (!tier || tier->record.kind != shard::Remote::Kind::kTier) return no_such_tier();
  if (row.step == shard::MoveStep::kUpload) DRUMLIN_TRY(upload_body(c, shard, row, *tier));
  if (row.step == shard::MoveStep::kReleaseLocal) DRUMLIN_TRY(release_local(c, shard, row, *tier));
  return true;
}

Status fetch_from_other_site(Context& c, uint32_t shard, const shard::Relocation& row) {
  const bodies::BodyKey first{shard, bodies::BodyKey::kChunks, row.body.number, 0};
  DRUMLIN_TRY(c.other_site->read_body(first, c.deadline()).status());
  return fetch_body(c, shard, row);
}

Status check_present(S3Server& server, const shard::Relocation& row) {
  return verify(server, row.stored->name, row.body, last_chunk(row.body) + 1).status();
}

Status check_stored(Context& c, uint32_t shard, const shard::Relocation& row, const Entry& tier) {
  uint32_t first = 0;
  if (row.failures == 0) {
    DRUMLIN_ASSIGN(const std::string etag, verify_stored(tier, row, last_chunk(row.body) + 1));
    if (etag == row.etag || c.shard_level(shard) < shard::kTierEtags) return {};
    // An upgrade must not download the whole tier, which its provider may charge for.
    if (row.etag.empty()) first = last_chunk(row.body);
  }
  // Equal bytes can have another ETag, as after a copy to another server.
  DRUMLIN_ASSIGN(std::string etag, verify_stored(tier, row, first));
  // If this fails, the next check reads the object again.
  finish_move(c, shard, row, *row.stored, std::move(etag), tier).ignore();
  return {};
}

// The answer decides, since versioning may have been enabled after the tier was tried. The plain
// deletion also ends an object that a listing does not show yet.
Status delete_object(const Entry& tier, const TierDeletion& proof, std::string* code) {
  const std::string& name = proof.name();
  S3Server& server = *tier.server;
  const auto deleted = server.client().send(server.request("DELETE", name), code);
  const auto versions = tier.record.abilities.versions;
  if (versions == shard::Abilities::Versions::kIdsOnly ||
      (!deleted.ok() && !deleted.is(Code::kNotFound)))
    return deleted.status();
  if (versions == shard::Abilities::Versions::kKept ||
      (deleted.ok() && !version_in(*deleted).empty())) {
    if (code != nullptr && *code == "NoSuchKey") code->clear();
    return server.purge(name);
  }
  if (!deleted.ok() || deleted->head.headers.get("x-amz-delete-marker") != "true")
    return deleted.status();
  // Versioning is suspended. Only an object from before has a version, and keys that may not look
  // for it were enough so far.
  const Status purged = server.purge(name);
  return purged.is(Code::kPermissionDenied) ? Status() : purged;
}

Result<bool> delete_retired(Context& c, const shard::RetiredObject& retired) {
  const EntryPtr tier = c.directory.tier_of(retired.object);
  if (!tier) return no_such_tier();
  const Result<TierDeletion> proof = TierDeletion::of_retired(tier->record, retired);
  if (proof.is(Code::kFailedPrecondition)) return false;
  DRUMLIN_TRY(proof.status());
  std::string code;
  Status deleted =
      retired.unfinished ? tier->server->abort_uploads(proof->name(), &code) : Status();
  if (deleted.ok()) deleted = delete_object(*tier, *proof, &code);
  // The operator may delete the bucket of a tier that was removed.
  const bool is_gone = code == "NoSuchKey" || (code == "NoSuchBucket" && tier->record.removed);
  if (!is_gone) DRUMLIN_TRY(deleted);
  c.runtime.probe("tier.object_deleted");
  return true;
}

}  // namespace drumlin::remote
