// What each command adds to a quota. A new command does not compile until this file declares it, so
// none escapes quotas by being forgotten.
#include "router/buckets/quotas.h"
#include "shard/buckets/metadata_size.h"

namespace drumlin::router {
namespace {

namespace s = shard;
using s::metadata_size;

template <typename T, typename... Types>
constexpr bool kIsAnyOf = (std::is_same_v<T, Types> || ...);

template <typename T>
constexpr bool kAddsNothing =
    // They free space, change what has a fixed size, or use what was counted before.
    kIsAnyOf<T, s::SetLock, s::BeginBody, s::DropBody, s::CompleteUpload, s::AbortUpload,
             s::ExpireObjects> ||
    // Their operations reserve room one by one: see txn/operations.cpp.
    kIsAnyOf<T, s::Batch, s::Prepare, s::Decide, s::Finish, s::Forget, s::Fence> ||
    // Buckets, users and their settings have limits of their own.
    kIsAnyOf<T, s::CreateBucket, s::ActivateBucket, s::BeginDelete, s::BeginOwnedDelete,
             s::DecideDelete, s::FinishRemove, s::FinishReopen, s::InstallRow, s::CloseRowIfEmpty,
             s::ReopenRow, s::RemoveRow, s::Configure, s::CreateUser, s::DeleteUser,
             s::SetUserState, s::CreateKey, s::DeleteKey, s::SetKeyState, s::UpdateKey,
             s::RecordKeyUses, s::RecordSignIn, s::Rename, s::PutPolicy, s::DeletePolicy,
             s::CreateGroup, s::DeleteGroup, s::AttachPolicy, s::JoinGroup, s::RestoreUsers,
             s::CreateTenant, s::DeleteTenant, s::SetQuota, s::PutEntity, s::DeleteProvider> ||
    // The cluster's own work.
    kIsAnyOf<T, s::Audit, s::CorrectTime, s::RaiseLevel, s::BeginCount, s::EndCount, s::TrimFeed,
             s::LeaseFeed, s::AckFeed, s::ExtendLease, s::ResendEvent, s::BuildIndex, s::DropIndex,
             s::ReleaseHeld, s::PutRegistry, s::BeginCoding, s::FinishCoding, s::MoveSlot,
             s::SwitchSlot, s::ForgetFragments, s::Retired<2>, s::Retired<14>> ||
    // Quotas count an object wherever its bytes are.
    kIsAnyOf<T, s::NoteCopy, s::ForgetRemovals, s::ChangeDoubts, s::SetLabel, s::BeginMove,
             s::FinishMove, s::BeginLocalCopy, s::KeepLocalCopy, s::NoteTierError, s::ForgetRetired,
             s::ScanForPacks, s::HurryPacks, s::BeginPack, s::KeepPack> ||
    // The primary has obeyed the quotas.
    kIsAnyOf<T, s::ChangeSite, s::SetSite, s::TrimSiteFeed, s::BeginCopy, s::KeepCopy, s::Stage,
             s::Publish, s::DropStaged>;

struct Growth {
  using Write = Quotas::Write;
  using Replaces = Quotas::Replaces;

  // This is chosen before the overload for a base class, so a command inherits no declaration.
  template <typename Command>
  std::optional<Write> operator()(const Command& /*command*/) const {
    static_assert(kAddsNothing<Command>, "declare here what this command adds to a quota");
    return std::nullopt;
  }
  std::optional<Write> operator()(const s::Put& put) const { return object(put, put.body.size()); }
  std::optional<Write> operator()(const s::PutIf& put) const {
    return object(put, put.body.size());
  }
  std::optional<Write> operator()(const s::PutLarge& put) const {
    return object(put, put.large.clear_size(!put.attributes.seal.empty()));
  }
  std::optional<Write> operator()(const s::Append& append) const {
    if (append.large.size == 0) return std::nullopt;  // it cannot succeed
    // Each version counts with its whole size, although versions share bytes.
    if (!append.onto || bucket.versioning() != s::Versioning::kNever)
      return object(append, append.object_size());
    return Write{&bucket, {append.object_size() - append.offset}};
  }
  std::optional<Write> operator()(const s::PutPart& put) const {
    return Write{&bucket, {put.body.clear_size(put.encrypted), 0, s::kRecordBytes}};
  }
  std::optional<Write> operator()(const s::BeginUpload& begin) const {
    return Write{&bucket, {0, 1, metadata_size(begin.key, begin.attributes)}};
  }
  std::optional<Write> operator()(const s::ReplaceMetadata& set) const {
    return Write{
        &bucket, {0, 0, metadata_size(set.key, set.attributes)}, set.key, Replaces::kAttributes};
  }
  std::optional<Write> operator()(const s::SetTags& set) const {
    return Write{&bucket, {0, 0, metadata_size(set.tags)}, set.key, Replaces::kTags, set.id};
  }
  std::optional<Write> operator()(const s::SetAcl& set) const {
    return Write{&bucket, {0, 0, set.acl.size()}, set.key, Replaces::kAcl, set.id};
  }
  std::optional<Write> operator()(const s::Delete& del) const { return marker(del); }
  std::optional<Write> operator()(const s::DeleteIf& del) const {
    return del.id ? std::nullopt : marker(del);
  }

  Write object(const s::Put& put, uint64_t size) const {
    return {&bucket, {size, 1, metadata_size(put.key, put.attributes)}, put.key};
  }
  std::optional<Write> marker(const s::Delete& del) const {
    if (bucket.versioning() == s::Versioning::kNever) return std::nullopt;
    return Quotas::deletion(bucket, del.key);
  }

  const s::BucketRecord& bucket;
};

}  // namespace

std::optional<Quotas::Write> Quotas::write_of(const shard::BucketRecord& bucket,
                                              const shard::Payload& command) {
  return command.visit(Growth{bucket});
}

}  // namespace drumlin::router
