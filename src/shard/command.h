// Commands: what a shard's log entries hold, and what the proposer hears.
//
//   u8 format | u8 kind | i64 log time | session: u64 node, boot, number, low water | payload
//
// The format is 1. If the payload has a field of a feature level (codec.h), it is 0x80 + that
// level, so that a release before that level refuses the command and does not drop the field.
//
// A write of a client is sent under one session number for all of its attempts: whichever arrives
// first is applied, the others get its reply (Ongaro's thesis 6.3). Numbers up to low_water will
// not be asked about again.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "base/buffer.h"
#include "base/one_of.h"
#include "base/status.h"
#include "shard/backups/types.h"
#include "shard/coding/types.h"
#include "shard/consumers/types.h"
#include "shard/features.h"
#include "shard/feed/types.h"
#include "shard/indexes/types.h"
#include "shard/large/types.h"
#include "shard/packs/types.h"
#include "shard/registry/types.h"
#include "shard/replication/types.h"
#include "shard/site/types.h"
#include "shard/tiers/types.h"
#include "shard/time/log_time.h"
#include "shard/txn/types.h"
#include "shard/types.h"
#include "shard/users/types.h"

namespace drumlin::shard {

struct Session {
  uint64_t node = 0;  // 0: no session, applied each time it comes
  uint64_t boot = 0;  // a later life of the node replaces the earlier
  uint64_t number = 0;
  uint64_t low_water = 0;
  bool operator==(const Session&) const = default;
};

// Each kind of command declares its `kTraits` (command_traits.h).

// Objects. (incarnation, epoch) are the bucket's as the sender knows them. kRetained: the write or
// delete would replace a locked "null" version.
struct Put {
  static constexpr CommandTraits kTraits{"Put",
                                         kFirstRelease,
                                         Locking::kKey,
                                         SpaceUse::kGrows,
                                         Syncing::kByPolicy,
                                         LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  ObjectAttributes attributes;
  std::string_view body;  // not owned: of the sender, or of the decoded bytes
};
struct Delete {
  static constexpr CommandTraits kTraits{"Delete",        kFirstRelease,      Locking::kKey,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
};

// The same under a condition, or under an id of the client's own: then what was answered is
// remembered (outcomes.h) and a retry of the client gets it again.
struct PutIf : Put {
  static constexpr CommandTraits kTraits{"PutIf",          kFirstRelease,      Locking::kKey,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  Precondition when;
  RequestDigest request;
  SourceVersion source = {};
};
struct DeleteIf : Delete {
  static constexpr CommandTraits kTraits{"DeleteIf",      kFirstRelease,      Locking::kKey,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  Precondition when;
  RequestDigest request;
  std::optional<uint64_t> id = {};  // deletes that version for good: see ObjectRecord::id
  bool bypasses = false;            // the caller may set a retention of governance aside
  // Only a delete marker that no older version lies behind; else kCondition.
  bool only_marker = false;
  // Only while the key still has the later version of this rank; else kCondition. 0: always.
  uint64_t behind = 0;
  SourceVersion source = {};  // of the delete marker; only without `id`
  // Only while it is noncurrent, and at this place or a later one among those of its key; else
  // kCondition. The newest has the place 1. 0: always.
  uint32_t place = 0;
};

// The same with a large body, which is a draft until then: kNoBody.
struct PutLarge : PutIf {
  static constexpr CommandTraits kTraits{"PutLarge",       kFirstRelease,      Locking::kKey,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNamed};
  LargeBody large;
};
// Adds bytes to the end of an object, or creates it. Of `Put::attributes` an existing object takes
// checksums and lock; `etag` is that of the new bytes. The reply's message is the object's ETag.
// kWrongOffset, kTooManyParts, kNoBody; kCondition with kNotFound: there is no object at an offset
// above 0; kPartChanged: the object is not `onto`, or `large` is empty.
struct Append : PutLarge {
  static constexpr CommandTraits kTraits{"Append",         kAppends,           Locking::kKey,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNamed};
  uint64_t offset = 0;              // the size that the object must have
  std::optional<BodyId> onto = {};  // its body as the sender has seen it
  uint64_t sealed_as = 0;           // as in ObjectPart

  // False: `large` has all bytes of the new object, because an inline body cannot be a part.
  bool extends() const { return offset != 0 && onto && onto->kind != BodyKind::kInline; }
  uint64_t part_size() const { return large.clear_size(!attributes.seal.empty()); }
  uint64_t object_size() const { return part_size() + (extends() ? offset : 0); }
};
// An object out of parts of an upload, which ends. They are all that is read of `Put::attributes`
// but etag and checksums: what else an object has was said at the beginning. kNoUpload,
// kPartChanged.
struct CompleteUpload : PutIf {
  static constexpr CommandTraits kTraits{"CompleteUpload", kFirstRelease,      Locking::kKey,
                                         SpaceUse::kNone,  Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t upload = 0;
  std::vector<ChosenPart> parts;  // ascending by number; else kInvalidArgument
};
// Gives the object other attributes; its bytes stay what they are. kPartChanged: it is not that
// version any more.
struct ReplaceMetadata : PutIf {
  static constexpr CommandTraits kTraits{"ReplaceMetadata", kFirstRelease,      Locking::kKey,
                                         SpaceUse::kGrows,  Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t version = 0;
};

// Replaces only the tags of an object. kNotFound: the object does not exist. kPartChanged: the
// object's version is no longer `version`.
struct SetTags {
  static constexpr CommandTraits kTraits{"SetTags",        kObjectTags,        Locking::kKey,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  Pairs tags;
  std::optional<uint64_t> id = {};  // of that version; else of the present object
  // ObjectRecord::version, if the sender's permission depends on the object. 0: any.
  uint64_t version = 0;
};

// Changes the object lock of a version: its retention, or its legal hold. kNotFound, kRetained.
struct SetLock {
  static constexpr CommandTraits kTraits{"SetLock",       kConfiguration,     Locking::kKey,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  std::optional<uint64_t> id = {};  // else of the present object
  bool of_hold = false;             // else its retention
  ObjectLock lock;                  // of which only that counts
  bool bypasses = false;
};

// Replaces the access control list of a version. kNotFound; kPartChanged: it is not what the sender
// has seen, who may have had the right to change it from the former list.
struct SetAcl {
  static constexpr CommandTraits kTraits{"SetAcl",         kAccessLists,       Locking::kKey,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string key;
  std::optional<uint64_t> id = {};  // else of the present object
  std::string acl;
  uint64_t version = 0;  // ObjectRecord::version until now
};

// The catalogue record of a bucket (shard 0). kPermissionDenied if the user does not exist any
// more, or the bucket is another owner's. CREATING of the same owner is joined.
struct CreateBucket {
  static constexpr CommandTraits kTraits{"CreateBucket",   kFirstRelease,      Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
  uint32_t partitions = 1;
  uint64_t owner = 0;
  // How many buckets, in whatever state, the sender's configuration lets an owner have: kTooLarge
  // if there are as many without this one.
  uint64_t most = UINT64_MAX;
  bool of_namespace = false;  // by its name (namespaces.h); needs feature level 3
  Pairs settings = {};        // first items of BucketRecord::configuration; needs kFirstSettings
};
struct ActivateBucket {
  static constexpr CommandTraits kTraits{"ActivateBucket", kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone,  Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
  uint64_t incarnation = 0;
  // A partition has refused this incarnation. The bucket gets a new one, and is not active yet.
  bool renews = false;
};
struct BeginDelete {
  static constexpr CommandTraits kTraits{"BeginDelete",   kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
};
// Compare-and-set: DELETING(epoch) -> REMOVING(epoch), or -> REOPENING(epoch + 1).
struct DecideDelete {
  static constexpr CommandTraits kTraits{"DecideDelete",  kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  bool remove = false;
};
struct FinishRemove {
  static constexpr CommandTraits kTraits{"FinishRemove",  kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
  uint64_t incarnation = 0;
};
struct FinishReopen {
  static constexpr CommandTraits kTraits{"FinishReopen",  kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
};

// Sets one item of BucketRecord::configuration, or removes it (empty). ACTIVE(epoch) ->
// REOPENING(epoch + 1): the partitions learn the new epoch as after a delete that was given up, so
// any driver can finish the change. kAborted: the record is another one.
struct Configure {
  static constexpr CommandTraits kTraits{"Configure",      kConfiguration,     Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  std::string item;
  std::string value;
  bool declares = false;  // consumers or an index; needs feature level 8. kTooLarge: too many
};

// The row of a bucket in one of its partitions.
struct InstallRow {
  static constexpr CommandTraits kTraits{"InstallRow",    kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t incarnation = 0;
  uint64_t epoch = 0;
  bool of_namespace = false;  // as CreateBucket's
  Versioning versioning = Versioning::kNever;
  Retention retention = {};
  WallTime feed_until{};  // as FeedState::until
  std::vector<std::string> consumers = {};
  std::vector<IndexSpec> indexes = {};
};
// kFailedPrecondition: it has objects, or with kCut: deletes that `awaited` remotes must repeat.
struct CloseRowIfEmpty : InstallRow {
  static constexpr CommandTraits kTraits{"CloseRowIfEmpty", kFirstRelease,      Locking::kBucket,
                                         SpaceUse::kNone,   Syncing::kByPolicy, LargeBodies::kNone};
  std::vector<std::string> awaited = {};
};
struct ReopenRow : InstallRow {
  static constexpr CommandTraits kTraits{"ReopenRow",     kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
};
struct RemoveRow : InstallRow {
  static constexpr CommandTraits kTraits{"RemoveRow",     kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
};

// As BeginDelete, by a user: kPermissionDenied if the bucket is another owner's by then.
struct BeginOwnedDelete {
  static constexpr CommandTraits kTraits{"BeginOwnedDelete", kFirstRelease,
                                         Locking::kNone,     SpaceUse::kNone,
                                         Syncing::kByPolicy, LargeBodies::kNone};
  std::string name;
  uint64_t owner = 0;
};

// What the leader of the shard asks all replicas: do they hold the same? Changes nothing. `hash` is
// what a majority has held after the question at `index`; 0: there is nothing to say. See
// replica/repair/audit.h.
struct Audit {
  static constexpr CommandTraits kTraits{"Audit",         kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint64_t index = 0;
  uint64_t hash = 0;
};

// The leader's answer to a date of the shard that lies in the future: the date falls to the entry's
// log time. See log_time.h.
struct CorrectTime {
  static constexpr CommandTraits kTraits{
      "CorrectTime", 1, Locking::kNone, SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
};

// Deletes objects whose time to live is over, some at a time. From the leader.
struct ExpireObjects {
  static constexpr CommandTraits kTraits{"ExpireObjects", kChangeFeeds,       Locking::kSelfManaged,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
};

// The shard is at feature level `level` from this entry on. `name` is for a node that does not know
// it.
struct RaiseLevel {
  static constexpr CommandTraits kTraits{"RaiseLevel",    kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  uint32_t level = 0;
  std::string name;
};

// From this entry on the changes of the bucket count (shard/buckets/usage.h). For buckets of before feature
// level 1.
struct BeginCount {
  static constexpr CommandTraits kTraits{
      "BeginCount", 1, Locking::kNone, SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  bool retained = false;  // counts BucketRow::retained instead of BucketRow::usage
  bool metadata = false;  // counts BucketRow::metadata instead
};
// What the bucket held right after the entry `since`, a BeginCount.
struct EndCount {
  static constexpr CommandTraits kTraits{
      "EndCount", 1, Locking::kNone, SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
  std::string bucket;
  uint64_t since = 0;
  uint64_t objects = 0;
  uint64_t bytes = 0;
  bool retained = false;
  bool metadata = false;
};

// A kind that earlier builds had, and no released one has written. Its number is not used again.
template <int N>
struct Retired {
  static constexpr CommandTraits kTraits{"retired",       kFirstRelease,      Locking::kNone,
                                         SpaceUse::kNone, Syncing::kByPolicy, LargeBodies::kNone};
};

// The index is the kind on the wire: append only.
using Payload = OneOf<
    Put, Delete, Retired<2>, ActivateBucket, BeginDelete, DecideDelete, FinishRemove, FinishReopen,
    InstallRow, CloseRowIfEmpty, ReopenRow, RemoveRow, PutIf, DeleteIf, Retired<14>,
    BeginOwnedDelete, CreateUser, DeleteUser, SetUserState, CreateKey, DeleteKey, SetKeyState,
    CreateBucket, Audit, BeginBody, DropBody, PutLarge, BeginUpload, PutPart, CompleteUpload,
    AbortUpload, ReplaceMetadata, CorrectTime, RaiseLevel, BeginCount, EndCount, SetTags, Batch,
    Prepare, Decide, Finish, Forget, Fence, Configure, SetLock, SetAcl, PutPolicy, DeletePolicy,
    CreateGroup, DeleteGroup, AttachPolicy, JoinGroup, TrimFeed, ExpireObjects, LeaseFeed, AckFeed,
    BuildIndex, DropIndex, ReleaseHeld, RestoreUsers, PutRegistry, CreateTenant, DeleteTenant,
    SetQuota, PutEntity, DeleteProvider, ExtendLease, ResendEvent, BeginCoding, FinishCoding,
    MoveSlot, SwitchSlot, ForgetFragments, UpdateKey, RecordKeyUses, RecordSignIn, Rename, Append,
    ChangeSite, SetSite, TrimSiteFeed, BeginCopy, KeepCopy, Stage, Publish, DropStaged, NoteCopy,
    ForgetRemovals, SetLabel, BeginMove, FinishMove, BeginLocalCopy, KeepLocalCopy, NoteTierError,
    ForgetRetired, ChangeDoubts, ScanForPacks, HurryPacks, BeginPack, KeepPack>;

struct Command {
  WallTime log_time{};
  Session session;
  Payload payload;
  Author author = {};  // only if the bucket is followed (shard/feed/types.h)
  // Not encoded. For encode_around_body(): a body in the payload is a view of exactly these bytes.
  Blob body = {};
  TimeDoubt doubt = {};  // of the leader, about `log_time`
  // For a step of a bucket's change: ShardSite::epoch from before the record that calls for it was
  // read. A fail-back may have given that record up since. Epochs up to 1 are written as 0.
  uint64_t site_epoch = 0;
};
Command command_of(Payload payload, Session session = Session(), WallTime log_time = WallTime());

const CommandTraits& traits_of(const Payload& payload);
// The write in a payload, with or without a condition; null if it is another kind. Its body may be
// elsewhere.
const Put* put_of(const Payload& payload);
const PutIf* put_if_of(const Payload& payload);
const Delete* delete_of(const Payload& payload);
RequestDigest request_of(const Payload& payload);

// How long a command took at the leader, in microseconds from when it entered the log.
struct LogTimes {
  uint32_t synced = 0;     // the leader's own log had it on disk
  uint32_t committed = 0;  // a majority had it
  uint32_t applied = 0;
  bool operator==(const LogTimes&) const = default;
  void fields(auto& a) { a(synced, committed, applied); }
};

struct Reply {
  Code code = Code::kOk;
  Detail detail = Detail::kNone;
  uint64_t version = 0;  // of an object (eras.h); else the index of the entry
  std::string message;
  std::optional<BucketRecord> bucket;         // of the catalogue commands, as it is now
  std::vector<OperationResult> results = {};  // Batch and Prepare: of each operation
  std::vector<PreparedAt> prepared = {};      // Decide, if somebody asks and it is committed
  uint64_t lock_wait_us = 0;  // how long the leader let the command wait for locked keys
  // What a write of an object has made or deleted, if its bucket has versions.
  std::optional<NamedVersion> named = {};
  // Prepare, and kStaged: Prepared::date. With `prepared`: Decided::date.
  WallTime date = {};
  LogTimes log_times = {};  // all 0 from an earlier release
  // The leader of a primary's shard adds its ShardSite::revision, for router/site_gate.h.
  uint64_t site_revision = 0;
};
Reply refused(Detail why);  // ABORTED

std::string encode(const Command& command);
// The same bytes, if possible without a copy of Command::body: see Buffer::around().
Buffer encode_around_body(const Command& command);
// Whether the state is larger for good once the command has been applied: SpaceUse, but for those
// that say more. REQUIRES: made by encode(), of any release.
bool takes_space(std::string_view encoded);
// The name of the command's type, such as "Put".
std::string_view kind_name(std::string_view encoded);
// The feature level that a shard must have reached before the command is proposed. The same
// requirement; UINT32_MAX: this release does not know the command.
uint32_t level_of(std::string_view encoded);
// If the command is one. Made by encode(), of any release.
std::optional<Audit> audit_in(std::string_view encoded);
// The index of the command's type in Payload. The same requirement.
size_t kind_of(std::string_view encoded);
template <typename T>
bool is_kind(std::string_view encoded) {
  return kind_of(encoded) == Payload::kIndexOf<T>;
}
// Whether the command must be synced under every policy of the log. The same requirement.
bool needs_sync(std::string_view encoded);
// The large bodies that a quorum must have before the command is proposed.
// Made by encode(), of any release.
std::vector<LargeBody> chunks_in(std::string_view encoded);
// Puts the leader's time into an encoded command. REQUIRES: one made by encode().
void stamp(std::span<char> encoded, WallTime log_time);
// The same with the leader's doubt, for which the command is encoded anew. Errors as
// decode_command().
Status stamp(Buffer& encoded, const EntryTime& time);
// Bounded; kCorrupt, kUnsupported. A Put's body is a view into `bytes`.
Result<Command> decode_command(std::string_view bytes);

std::string encode(const Reply& reply);
Result<Reply> decode_reply(std::string_view bytes);
// kLocked: as if the command had never been in the log.
bool was_locked(std::string_view encoded_reply);
// These set fields that are no part of what the replicas agree on. REQUIRES: the field is not set.
void add_lock_wait(std::string& encoded_reply, uint64_t microseconds);
void add_log_times(std::string& encoded_reply, const LogTimes& times);
void add_site_revision(std::string& encoded_reply, uint64_t revision);
// Removes both again. Errors as decode_reply().
Result<std::string> without_times(std::string_view encoded_reply);

}  // namespace drumlin::shard
