#include "replica/coding/holder.h"

#include "base/codec.h"

namespace drumlin::replica {
namespace {

constexpr size_t kMaxListedFragments = 128 << 10;

// Attempt 0 would name a whole copy.
Result<drives::FileId> checked_file_of(const Services& services, const FragmentId& id) {
  if (id.name.attempt == 0 || id.shard >= services.cluster.shards())
    return Status(Code::kInvalidArgument, "not the name of a fragment");
  return file_of(id.shard, id.name);
}

}  // namespace

Holder::Holder(Services& services, Space& space, Collector& collector)
    : services_(services),
      space_(space),
      collector_(collector),
      base_epoch_(services.runtime.secure_u64()),
      stored_(services.observer.metrics.counter("drumlin_fragment_bytes_stored_total",
                                                "Bytes of fragments written on this node")) {}

HolderEpochs Holder::on(const GetEpochs& /*request*/) const {
  return {base_epoch_, {added_epochs_.begin(), added_epochs_.end()}};
}

Status Holder::on(const CheckFragments& hint) {
  if (hint.shard < services_.cluster.shards()) collector_.check(hint);
  return {};
}

Result<FoundStrays> Holder::on(const FindStrays& request) {
  if (request.shard >= services_.cluster.shards())
    return Status(Code::kInvalidArgument, "no such shard");
  return collector_.find(request);
}

// Fragments may use part of the reserve: they restore redundancy, or free copies.
Status Holder::on(const StoreCell& request) {
  const Blob& bytes = request.bytes;
  DRUMLIN_ASSIGN(const drives::FileId id, checked_file_of(services_, request.id));
  DRUMLIN_TRY(space_.admit_body(bytes.size(), /*wanted=*/true, /*to_file=*/true));
  std::vector<drives::FileId> siblings;
  for (const shard::FragmentName& name : request.siblings)
    siblings.push_back(file_of(id.shard, name));
  DRUMLIN_TRY(services_.files->write(id, request.chunk_bytes, request.stripe, request.crc, bytes,
                                     siblings));
  stored_.Increment(static_cast<double>(bytes.size()));
  return {};
}

Status Holder::on(const FinishFragment& request) {
  DRUMLIN_ASSIGN(const drives::FileId id, checked_file_of(services_, request.id));
  const drives::Content content{request.size, request.chunk_bytes, request.crcs};
  if (!content.sound()) return {Code::kInvalidArgument, "wrong number of checksums"};
  Status finished = services_.files->finish(id, content);
  // The attempt may fail, or have failed already, and then no leader knows of this file.
  collector_.check_later(id.shard, request.id.name);
  return finished;
}

Result<Blob> Holder::on(const ReadCell& request) {
  DRUMLIN_ASSIGN(const drives::FileId id, checked_file_of(services_, request.id));
  Result<Blob> bytes = services_.files->read(id, request.stripe, request.first, request.count);
  // The file may have been deleted from outside. A leader that is rebuilding it asks too, and must
  // not cause a listing each time.
  if (bytes.is(Code::kNotFound) && services_.runtime.clock().now() >= next_doubt_[id.shard]) {
    next_doubt_[id.shard] = after(services_.runtime.clock(), services_.options.leftovers);
    fragment_damaged(id.shard);
  }
  return bytes;
}

Result<ListedFragments> Holder::on(const ListFragments& request) {
  if (request.shard >= services_.cluster.shards())
    return Status(Code::kInvalidArgument, "no such shard");
  ListedFragments out{on(GetEpochs{}).of(request.shard), {}, 0};
  DRUMLIN_ASSIGN(const auto files, services_.files->list(request.shard));
  const size_t max =
      services_.runtime.buggify("coding.short_listing", kMaxListedFragments, size_t{1}, size_t{3});
  for (const drives::BodyFiles::Listed& file : files) {
    const drives::FileId& id = file.id;
    if (id.is_copy() || id.slot != request.slot || id.assignment != request.assignment ||
        id.body < request.from_body || services_.files->damaged().contains(id)) {
      continue;
    }
    if (out.fragments.size() >= max && out.fragments.back().first != id.body) {
      out.next_body = id.body;
      break;
    }
    out.fragments.emplace_back(id.body, id.attempt);
    out.file_bytes.push_back(file.bytes);
  }
  return out;
}

}  // namespace drumlin::replica
