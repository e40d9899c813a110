#include "shard/command.h"

#include <algorithm>
#include <array>
#include <type_traits>
#include <utility>

#include "shard/codec.h"
#include "shard/features.h"
#include "shard/large/codec.h"
#include "shard/remotes/remote.h"
#include "shard/txn/codec.h"
#include "shard/users/codec.h"

namespace drumlin::shard {

template <typename A>
void fields(A& a, Session& v) {
  a(v.node, v.boot, v.number, v.low_water);
}
template <typename A>
void fields(A& a, Put& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.attributes, v.body);
}
template <typename A>
void fields(A& a, Delete& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key);
}
template <typename A>
void fields(A& a, PutIf& v) {
  fields(a, static_cast<Put&>(v));
  a(v.when, v.request);
  a.required(131, "source version", v.source, kImports);
}
template <typename A>
void fields(A& a, DeleteIf& v) {
  fields(a, static_cast<Delete&>(v));
  a(v.when, v.request);
  a.required(128, "version", v.id, kConfiguration);
  a.added(1, v.bypasses, kConfiguration);
  a.required(129, "lonely marker", v.only_marker, kAccessLists);
  a.required(130, "behind a version", v.behind, kSafeExpiry);
  a.required(131, "source version", v.source, kImports);
  a.required(132, "place of a version", v.place, kCountedVersions);
}
template <typename A>
void fields(A& a, PutLarge& v) {
  fields(a, static_cast<PutIf&>(v));
  a(v.large);
}
template <typename A>
void fields(A& a, Append& v) {
  fields(a, static_cast<PutLarge&>(v));
  a(v.offset, v.onto, v.sealed_as);
}
template <typename A>
void fields(A& a, CompleteUpload& v) {
  fields(a, static_cast<PutIf&>(v));
  a(v.upload, v.parts);
}
template <typename A>
void fields(A& a, ReplaceMetadata& v) {
  fields(a, static_cast<PutIf&>(v));
  a(v.version);
}
template <typename A>
void fields(A& a, SetTags& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.tags);
  a.required(128, "version", v.id, kConfiguration);
  a.required(129, "authorised version", v.version, kGuardedTags);
}
template <typename A>
void fields(A& a, CreateBucket& v) {
  a(v.name, v.partitions, v.owner, v.most);
  a.added(1, v.of_namespace, kTransactions);
  a.required(128, "first settings", v.settings, kFirstSettings);
}
template <typename A>
void fields(A& a, ActivateBucket& v) {
  a(v.name, v.incarnation);
  a.required(128, "renewal", v.renews, kRenewedCreations);
}
template <typename A>
void fields(A& a, BeginDelete& v) {
  a(v.name);
}
template <typename A>
void fields(A& a, DecideDelete& v) {
  a(v.name, v.incarnation, v.epoch, v.remove);
}
template <typename A>
void fields(A& a, FinishRemove& v) {
  a(v.name, v.incarnation);
}
template <typename A>
void fields(A& a, FinishReopen& v) {
  a(v.name, v.incarnation, v.epoch);
}
template <typename A, typename Row>
requires std::is_base_of_v<InstallRow, Row>
void fields(A& a, Row& v) {
  a(v.bucket, v.incarnation, v.epoch);
  a.added(1, v.of_namespace, kTransactions);
  a.required(128, "versioning", v.versioning, kConfiguration);
  a.required(129, "retention", v.retention, kConfiguration);
  a.added(2, v.feed_until, kChangeFeeds);
  a.added(3, v.consumers, kCapture);
  a.added(4, v.indexes, kCapture);
  if constexpr (requires { v.awaited; }) a.added(6, v.awaited, kAwaitedDeletes);
  // Only for its level: earlier releases would give new versions no receipts.
  bool replicates = std::ranges::any_of(
      v.consumers, [](const std::string& name) { return name.starts_with(kReplicationConsumer); });
  a.added(5, replicates, kRemotes);
  // The same: they would install the row without versioning.
  if constexpr (std::is_same_v<Row, InstallRow>) {
    bool has_versioning = v.versioning != Versioning::kNever;
    a.required(130, "first versioning", has_versioning, kFirstSettings);
  }
}
template <typename A>
void fields(A& a, SetLock& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.id, v.of_hold, v.lock, v.bypasses);
}
template <typename A>
void fields(A& a, SetAcl& v) {
  a(v.bucket, v.incarnation, v.epoch, v.key, v.id, v.acl, v.version);
}
template <typename A>
void fields(A& a, Configure& v) {
  a(v.name, v.incarnation, v.epoch, v.item, v.value);
  a.added(1, v.declares, kCapture);
}
template <typename A>
void fields(A& a, Audit& v) {
  a(v.index, v.hash);
}
template <typename A>
void fields(A& /*a*/, CorrectTime& /*v*/) {}
template <typename A>
void fields(A& /*a*/, ExpireObjects& /*v*/) {}
template <typename A>
void fields(A& a, RaiseLevel& v) {
  a(v.level, v.name);
}
template <typename A>
void fields(A& a, BeginCount& v) {
  a(v.bucket);
  a.added(1, v.retained, kTenants);
  a.required(128, "metadata", v.metadata, kMetadataUsage);
}
template <typename A>
void fields(A& a, EndCount& v) {
  a(v.bucket, v.since, v.objects, v.bytes);
  a.added(1, v.retained, kTenants);
  a.required(128, "metadata", v.metadata, kMetadataUsage);
}
template <typename A, int N>
void fields(A& a, Retired<N>& /*v*/) {
  a.fail();
}
template <typename A>
void fields(A& a, BeginOwnedDelete& v) {
  a(v.name, v.owner);
}
constexpr uint8_t kLockWaitField = 3;
constexpr uint8_t kLogTimesField = 6;
constexpr uint8_t kSiteRevisionField = 7;
template <typename A>
void fields(A& a, Reply& v) {
  a(v.code, v.detail, v.version, v.message, v.bucket);
  a.added(1, v.results, kTransactions);
  a.added(2, v.prepared, kTransactions);
  a.added(kLockWaitField, v.lock_wait_us);
  a.added(4, v.named, kConfiguration);
  a.added(5, v.date, kCommitTimes);
  a.added(kLogTimesField, v.log_times);
  a.added(kSiteRevisionField, v.site_revision);
}

namespace {

// The payload, and behind it who has sent it and what the leader has added.
template <typename T>
struct Authored {
  T& payload;
  Author& author;
  TimeDoubt& doubt;
  uint64_t& site_epoch;
};
template <typename A, typename T>
void fields(A& a, Authored<T>& v) {
  constexpr uint8_t kAuthor = 100;  // beyond the added fields of payloads
  constexpr uint8_t kDoubt = 101;
  constexpr uint8_t kSiteEpoch = 102;
  fields(a, v.payload);
  a.added(kAuthor, v.author, kChangeFeeds);
  a.added(kDoubt, v.doubt, kTimeBounds);
  a.added(kSiteEpoch, v.site_epoch, kStepsOfOneEpoch);
}

constexpr uint8_t kHasLevel = 0x80;
constexpr size_t kKindAt = 1;
constexpr size_t kLogTimeAt = 2;
constexpr size_t kFixedBytes = 2 + 8 + 4 * 8;

static_assert(Payload::kCount <= 256, "the kind is one byte");
static_assert(kNewestLevel < kHasLevel, "the level shares a byte with kHasLevel");

template <typename T>
constexpr bool kIsRetired = false;
template <int N>
constexpr bool kIsRetired<Retired<N>> = true;

Status decode_payload(uint8_t kind, Decoder& decoder, Command& out) {
  const auto unknown = [kind] {
    return Status(Code::kUnsupported, "unknown kind of command: " + std::to_string(kind));
  };
  if (!out.payload.emplace_index(kind)) return unknown();
  return out.payload.visit([&]<typename T>(T& payload) {
    if constexpr (kIsRetired<T>) {
      return unknown();
    } else {
      Authored<T> authored{payload, out.author, out.doubt, out.site_epoch};
      fields(decoder, authored);
      return decoder.finish(authored, "command");
    }
  });
}

template <typename T>
constexpr uint8_t kKindOf = Payload::kIndexOf<T>;

template <typename T>
constexpr bool kHasOperations = requires(T command) {
  command.operations;
};
template <typename T>
constexpr bool kHasLargeBody = requires(T command) {
  command.large;
};

template <typename T>
consteval CommandTraits checked_traits() {
  constexpr CommandTraits kOwn = T::kTraits;
  if constexpr (std::is_base_of_v<Put, T> || std::is_base_of_v<Delete, T>)
    static_assert(kOwn.locking == Locking::kKey, "a write of one object locks its key");
  static_assert((kOwn.locking == Locking::kOperations) == kHasOperations<T>,
                "a command with operations locks their keys");
  static_assert((kOwn.bodies == LargeBodies::kNamed) ==
                    (kHasOperations<T> || kHasLargeBody<T> || std::is_same_v<T, PutPart>),
                "chunks_in() finds large bodies only in `operations`, `large` and PutPart::body");
  return kOwn;
}

// Inherited traits are the same object as those of the base, so they give the same Declaration.
template <const CommandTraits*>
struct Declaration {};

// "Duplicate base type" here: a command inherits kTraits from another one. Declare its own.
template <typename... Commands>
struct EachCommandDeclaresItsOwnTraits : Declaration<&Commands::kTraits>... {
  static constexpr std::array kByKind = {checked_traits<Commands>()...};
};

constexpr auto kTraitsByKind = Payload::with_types(
    []<typename... T>() { return EachCommandDeclaresItsOwnTraits<T...>::kByKind; });

// Null: the bytes are too short, or the command is of a later release.
const CommandTraits* traits_in(std::string_view encoded) {
  const size_t kind = kind_of(encoded);
  return kind < kTraitsByKind.size() ? &kTraitsByKind.at(kind) : nullptr;
}

// The level of the newest field in an encoded command.
uint32_t level_of_fields(std::string_view encoded) {
  const auto format = static_cast<uint8_t>(encoded[0]);
  return (format & kHasLevel) != 0 ? format & ~kHasLevel : 0;
}

}  // namespace

// What the payload is, or is more than; null if it is neither.
template <typename T>
const T* as(const Payload& payload) {
  return payload.visit([](const auto& p) -> const T* {
    if constexpr (std::is_base_of_v<T, std::decay_t<decltype(p)>>) return &p;
    return nullptr;
  });
}

const CommandTraits& traits_of(const Payload& payload) {
  return kTraitsByKind.at(payload.index());
}

const Put* put_of(const Payload& payload) {
  return as<Put>(payload);
}

const PutIf* put_if_of(const Payload& payload) {
  return as<PutIf>(payload);
}

const Delete* delete_of(const Payload& payload) {
  return as<Delete>(payload);
}

Command command_of(Payload payload, Session session, WallTime log_time) {
  return {log_time, session, std::move(payload)};
}

Reply refused(Detail why) {
  Reply reply;
  reply.code = Code::kAborted;
  reply.detail = why;
  return reply;
}

RequestDigest request_of(const Payload& payload) {
  if (const PutIf* put = put_if_of(payload)) return put->request;
  if (const auto* del = as<DeleteIf>(payload)) return del->request;
  if (const auto* batch = as<Batch>(payload)) return batch->request;
  if (const auto* prepare = as<Prepare>(payload)) return prepare->request;
  if (const auto* decide = as<Decide>(payload)) return decide->request;
  return {};
}

namespace {

size_t usual_bytes(const Batch& batch) {
  constexpr size_t kOtherFields = 160;
  size_t out = kOtherFields;
  for (const Operation& op : batch.operations)
    out += kOtherFields + op.key.size() + op.body.size();
  return out;
}

// Returns where in `out` the bytes of `left_out` belong, if they are a field.
std::optional<size_t> encode_without(std::string_view left_out, const Command& command,
                                     std::string& out) {
  if (const Put* put = put_of(command.payload))
    out.reserve((left_out.empty() ? put->body.size() : 0) + 1024);
  if (const auto* batch = get_if<Batch>(&command.payload)) out.reserve(usual_bytes(*batch));
  Writer writer(out);
  writer.u8(kFormatVersion);
  writer.u8(static_cast<uint8_t>(command.payload.index()));
  Encoder encoder(out);
  encoder.leave_out(left_out);
  WallTime log_time = command.log_time;
  Session session = command.session;
  TimeDoubt doubt = command.doubt;
  uint64_t site_epoch = command.site_epoch;
  encoder(log_time);
  fields(encoder, session);
  DRUMLIN_CHECK_EQ(out.size(), kFixedBytes);  // stamp() and chunks_in() use fixed offsets
  command.payload.visit([&](const auto& payload) {
    using T = std::decay_t<decltype(payload)>;
    Authored<T> authored{const_cast<T&>(payload), const_cast<Author&>(command.author), doubt,
                         site_epoch};
    fields(encoder, authored);
  });
  encoder.finish();
  DRUMLIN_CHECK_LE(encoder.level(), kNewestLevel);  // decode_command() would refuse the command
  if (encoder.level() > 0) out[0] = static_cast<char>(kHasLevel | encoder.level());
  return encoder.gap();
}

}  // namespace

std::string encode(const Command& command) {
  std::string out;
  (void)encode_without({}, command, out);
  return out;
}

Buffer encode_around_body(const Command& command) {
  if (!command.body.checksummed()) return encode(command);
  std::string rest;
  const std::optional<size_t> gap = encode_without(command.body.view(), command, rest);
  if (!gap) return rest;
  const std::string_view bytes = rest;
  return Buffer::around(bytes.substr(0, *gap), command.body, bytes.substr(*gap));
}

std::string_view kind_name(std::string_view encoded) {
  DRUMLIN_CHECK_GE(encoded.size(), kFixedBytes);
  const CommandTraits* const traits = traits_in(encoded);
  return traits != nullptr ? traits->name : "unknown";
}

namespace {

// Removing an item, such as a consumer or an index; and the items that delete data or stop writers.
bool can_make_room(const Configure& configure) {
  const std::string& item = configure.item;
  return configure.value.empty() || item == kLifecycleItem || item == kQuotaItem ||
         item == kPolicyItem ||
         (item == kVersioningItem && configure.value == kVersioningSuspended);
}

}  // namespace

bool takes_space(std::string_view encoded) {
  if (encoded.size() < kFixedBytes) return true;
  const auto kind = static_cast<uint8_t>(encoded[kKindAt]);
  const CommandTraits* const traits = traits_in(encoded);
  if (traits == nullptr) return true;  // what a later release sends may be large
  if (kind == kKindOf<Configure>) {
    const auto command = decode_command(encoded);
    return !command.ok() || !can_make_room(get<Configure>(command->payload));
  }
  // Resuming or repairing a tier frees the disks. Only administrators write there.
  if (kind == kKindOf<PutIf>) {
    const auto command = decode_command(encoded);
    return !command.ok() || get<PutIf>(command->payload).bucket != kRemotesBucket;
  }
  // A full primary must not keep the former one from following it.
  if (kind == kKindOf<ResendEvent>) {
    const auto command = decode_command(encoded);
    return !command.ok() ||
           !get<ResendEvent>(command->payload).consumer.starts_with(kReplicationConsumer);
  }
  if (kind == kKindOf<SetTags>) {
    const auto command = decode_command(encoded);
    return !command.ok() || !get<SetTags>(command->payload).tags.empty();
  }
  if (kind == kKindOf<Stage>) {
    const auto command = decode_command(encoded);
    return !command.ok() ||
           std::ranges::any_of(get<Stage>(command->payload).items, [](const SiteItem& item) {
             return item.body == SiteItem::Body::kAttached;
           });
  }
  if (kind != kKindOf<Batch> && kind != kKindOf<Prepare>) return traits->space == SpaceUse::kGrows;
  const auto command = decode_command(encoded);
  const auto any_put = [](const auto& operations) {
    return std::any_of(operations.begin(), operations.end(),
                       [](const Operation& op) { return op.kind == Operation::Kind::kPut; });
  };
  if (!command.ok()) return true;
  const auto* const batch = get_if<Batch>(&command->payload);
  return any_put(batch != nullptr ? batch->operations : get<Prepare>(command->payload).operations);
}

uint32_t level_of(std::string_view encoded) {
  DRUMLIN_CHECK_GE(encoded.size(), kFixedBytes);
  const CommandTraits* const traits = traits_in(encoded);
  return traits != nullptr ? std::max(traits->level, level_of_fields(encoded)) : UINT32_MAX;
}

std::optional<Audit> audit_in(std::string_view encoded) {
  if (encoded.size() < kFixedBytes || static_cast<uint8_t>(encoded[kKindAt]) != kKindOf<Audit>)
    return std::nullopt;
  const auto command = decode_command(encoded);
  if (!command.ok()) return std::nullopt;
  return get<Audit>(command->payload);
}

size_t kind_of(std::string_view encoded) {
  return encoded.size() > kKindAt ? static_cast<uint8_t>(encoded[kKindAt]) : SIZE_MAX;
}

bool needs_sync(std::string_view encoded) {
  const CommandTraits* const traits = traits_in(encoded);
  return traits != nullptr && traits->syncing == Syncing::kAlways;
}

std::vector<LargeBody> chunks_in(std::string_view encoded) {
  const CommandTraits* const traits = encoded.size() > kFixedBytes ? traits_in(encoded) : nullptr;
  if (traits == nullptr || traits->bodies == LargeBodies::kNone) return {};
  // The first byte of operations says whether any has a large body (txn/codec.h).
  if (traits->locking == Locking::kOperations && encoded[kFixedBytes] == 0) return {};
  const auto command = decode_command(encoded);
  if (!command.ok()) return {};
  std::vector<LargeBody> out;
  const auto add = [&](const LargeBody& body) {
    if (body.size > 0) out.push_back(body);
  };
  command->payload.visit([&](const auto& payload) {
    if constexpr (requires { payload.operations; }) {
      for (const Operation& op : payload.operations) {
        for (const LargePiece& piece : op.large)
          add(piece.body);
      }
    } else if constexpr (requires { payload.large; }) {
      add(payload.large);
    } else if constexpr (std::is_same_v<std::decay_t<decltype(payload)>, PutPart>) {
      add(payload.body);
    }
  });
  return out;
}

void stamp(std::span<char> encoded, WallTime log_time) {
  DRUMLIN_CHECK_GE(encoded.size(), kFixedBytes);
  store_le(encoded.data() + kLogTimeAt, unix_nanos(log_time));
}

Status stamp(Buffer& encoded, const EntryTime& time) {
  stamp(encoded.bytes(), time.stamp);
  // A command that is proposed again may have the doubt of its first attempt.
  if (!time.has_doubt() && level_of_fields(encoded.view()) < kTimeBounds) return {};
  DRUMLIN_ASSIGN(Command command, decode_command(encoded.view()));
  command.doubt = time.doubt;
  encoded = encode(command);
  return {};
}

Result<Command> decode_command(std::string_view bytes) {
  if (bytes.size() < kFixedBytes) return Status(Code::kCorrupt, "a command is too short");
  const uint32_t level = level_of_fields(bytes);
  if (level > kNewestLevel) {
    return Status(Code::kUnsupported, "a command uses feature level " + std::to_string(level) +
                                          ", and this release knows levels up to " +
                                          std::to_string(kNewestLevel));
  }
  if (level == 0 && static_cast<uint8_t>(bytes[0]) != kFormatVersion) {
    return Status(Code::kUnsupported, "unknown format version of a command");
  }
  Command out;
  Decoder decoder(bytes.substr(kLogTimeAt));
  decoder(out.log_time);
  fields(decoder, out.session);
  const auto kind = static_cast<uint8_t>(bytes[kKindAt]);
  DRUMLIN_TRY(decode_payload(kind, decoder, out));
  return out;
}

std::string encode(const Reply& reply) {
  return encode_value(reply);
}

Result<Reply> decode_reply(std::string_view bytes) {
  return decode_value<Reply>(bytes, "reply of a shard");
}

// The format version, the code and the detail come first.
bool was_locked(std::string_view reply) {
  return reply.size() > 2 && static_cast<Code>(reply[1]) == Code::kAborted &&
         static_cast<Detail>(reply[2]) == Detail::kLocked;
}

namespace {

// Added fields come last, in any order.
Writer begin_field(std::string& reply, uint8_t field, uint32_t bytes) {
  Writer out(reply);
  out.u32(0);  // the record: the reply itself
  out.u8(field);
  out.u32(bytes);
  return out;
}

}  // namespace

void add_lock_wait(std::string& reply, uint64_t microseconds) {
  begin_field(reply, kLockWaitField, sizeof(microseconds)).u64(microseconds);
}

void add_log_times(std::string& reply, const LogTimes& times) {
  if (times == LogTimes()) return;  // a default is never encoded
  Writer out = begin_field(reply, kLogTimesField, 3 * sizeof(uint32_t));
  out.u32(times.synced);
  out.u32(times.committed);
  out.u32(times.applied);
}

void add_site_revision(std::string& reply, uint64_t revision) {
  begin_field(reply, kSiteRevisionField, sizeof(revision)).u64(revision);
}

Result<std::string> without_times(std::string_view encoded_reply) {
  DRUMLIN_ASSIGN(Reply reply, decode_reply(encoded_reply));
  reply.lock_wait_us = 0;
  reply.log_times = {};
  reply.site_revision = 0;
  return encode(reply);
}

}  // namespace drumlin::shard
