#include "router/backup/backups.h"
#include <fmt/format.h>
#include "backup/protocol_codec.h"
#include "base/text/text.h"
#include "router/ask_shard.h"
#include "router/backup/backup_reads.h"
#include "router/cut/long_cut.h"
#include "router/cut/short_cut.h"
#include "router/objects/body_pins.h"
#include "router/objects/body_reader.h"
#include "runtime/fan_out.h"
#include "shard/users/whole_table.h"

namespace drumlin::router {
namespace {

using backup::Version;

constexpr uint32_t kSavedAtOnce = 500;      // versions in an answer
constexpr uint64_t kSavedBytes = 4u << 20;  // of their bodies, not counting the last
constexpr size_t kFetchedAtOnce = 16;
constexpr Duration kOpenTransactionPoll = 20ms;

Status enrol_again(std::string_view why) {
  return {Code::kAborted, std::string(why)};
}

// What a version adds to an answer. Appended objects may have thousands of tiny parts, and their
// ETag ends with the number.
uint64_t weight_of(uint64_t size, std::string_view etag) {
  constexpr uint64_t kPartBytes = 64;
  const size_t dash = etag.find('-');
  if (dash == std::string_view::npos) return size;
  return size + kPartBytes * parse_unsigned(etag.substr(dash + 1)).value_or(0);
}

std::string consumer_of(const std::string& backup) {
  return std::string(shard::kBackupConsumer) + backup;
}

// Reads the version with the id of `version.object`, or its body if that is `held`, and fills in
// the bytes or parts. nullopt: it is gone, or replaced by a larger one.
Result<std::optional<shard::ObjectRecord>> fetch(const BackupCall& c, const backup::Partition& from,
                                                 Version& version,
                                                 std::optional<shard::BodyId> held,
                                                 bool takes_lost) {
  replica::QueryRequest query;
  query.shard = c.shard_of(from);
  query.query = shard::encode_query(shard::GetObject{from.bucket, from.incarnation, UINT64_MAX,
                                                     version.key, version.object.id, held});
  query.want_body = true;
  query.max_body = version.object.size;
  if (version.extends) query.range.last = 1;  // the last byte, and so the last part
  const BodyPins::Lookup lookup = c.pins.begin_lookup(query.shard);
  auto read = c.shards.read(query, c.call.deadline);
  // If the record can be read without the body, only the body is damaged.
  if (read.is(Code::kCorrupt) && takes_lost) {
    version.lost = "it is damaged, and there is no other copy";
    query.want_body = false;
    read = c.shards.read(std::move(query), c.call.deadline);
  }
  DRUMLIN_TRY(backup::explain_read_error(version, read.status()));
  const replica::QueryReply& answer = *read;
  DRUMLIN_ASSIGN(auto reply, shard::decode_get_object_reply(answer.reply));
  if (answer.body_left_out && reply.parts.empty()) reply.object.reset();
  version.body = answer.body.view();
  version.parts = std::move(reply.parts);
  if (version.extends && !version.parts.empty())
    version.parts.erase(version.parts.begin(), version.parts.end() - 1);
  if (reply.object && !version.parts.empty())
    c.reads.keep(*lookup, c.pins.try_to_pin(lookup, reply.object->body), version.parts);
  return std::move(reply.object);
}

void add_changes(uint32_t shard, const shard::ReadFeedReply::Item& item,
                 std::vector<Version>& out) {
  using What = shard::Event::What;
  const shard::Event& event = item.event;
  Version change{Version::What::kRemoved, event.key, {}};
  change.time = event.time;
  change.serial = event.serial;
  change.batch =
      event.transaction.empty() ? fmt::format("{}/{}", shard, item.index) : event.transaction;
  if (event.what == What::kVersionDeleted || !event.image) {
    change.object.id = event.named ? event.named->id : 0;
    out.push_back(change);
  }
  if (!event.image) return;
  change.object = *event.image;
  change.what = Version::What::kDescribed;
  if (event.what == What::kWritten) change.what = Version::What::kObject;
  if (event.what == What::kDeleted) change.what = Version::What::kMarker;
  out.push_back(std::move(change));
}

// Buckets and users are those of the cut if they are the same before and after it: their epochs and
// the table's version only rise. kAborted: they kept changing.
Status take_short_cut(const BackupCall& c, const std::function<Status()>& read_catalogue,
                      backup::Cut& out) {
  constexpr int kAttempts = 3;
  const auto catalogue = [&out] {
    return std::pair(encode_value(backup::Cut{{}, {}, {}, out.buckets, {}}), out.users.version);
  };
  DRUMLIN_TRY(read_catalogue());
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    const auto before = catalogue();
    DRUMLIN_ASSIGN(const shard::Cut cut, c.cuts.take(c.call.deadline));
    DRUMLIN_TRY(read_catalogue());
    if (catalogue() != before) continue;
    out.time = cut.time;
    for (const shard::Cut::Shard& each : cut.shards) {
      if (each.open) out.open.push_back(static_cast<uint32_t>(out.applied.size()));
      out.applied.push_back(each.at.index);
      out.settled.push_back(each.settled);
    }
    c.runtime.probe("backup.short_cut");
    return {};
  }
  return Status(Code::kAborted);
}

Result<backup::Cut> serve(const BackupCall& c, const backup::TakeCut& request) {
  backup::Cut out;
  const auto read_catalogue = [&]() -> Status {
    DRUMLIN_ASSIGN(out.buckets,
                   c.buckets.find([](const auto& /*bucket*/) { return true; }, c.call.deadline));
    DRUMLIN_ASSIGN(const auto users,
                   ask_shard(c.shards, 0, shard::kGetWholeTable, c.call.deadline));
    DRUMLIN_ASSIGN(out.users, shard::decode_get_users_reply(users));
    out.users.has_journal = false;  // a property of this cluster, and not of the saved table
    DRUMLIN_ASSIGN(out.time, c.store.ask(store::GetTime{}, c.call));
    DRUMLIN_ASSIGN(const WallTime earliest,
                   c.store.ask(store::GetTime{.which = store::GetTime::Which::kEarliest}, c.call));
    out.earliest = earliest < out.time ? std::optional(earliest) : std::nullopt;
    return {};
  };
  if (request.only_catalogue) {
    DRUMLIN_TRY(read_catalogue());
    out.shards = c.shards.shards();
    return out;
  }
  if (request.takes_open && c.levels.all_serve(shard::kSites) &&
      !c.runtime.buggify("backup.long_cut")) {
    const Status taken = take_short_cut(c, read_catalogue, out);
    if (taken.ok()) return out;
    if (!taken.is(Code::kAborted)) return taken;
  }
  DRUMLIN_ASSIGN(const auto positions,
                 take_cut(c.runtime, c.shards, read_catalogue, c.call.deadline));
  for (const shard::LogPosition& position : positions) {
    out.applied.push_back(position.applied);
    out.settled.push_back(position.settled);
  }
  return out;
}

Result<backup::Nothing> serve(const BackupCall& c, const backup::Withdraw& request) {
  return router::serve(c, backup::SetItem{request.bucket, consumer_of(request.backup), {}});
}

Result<backup::Enrolment> serve(const BackupCall& c, const backup::Enrol& request) {
  const std::string consumer = consumer_of(request.backup);
  DRUMLIN_TRY(serve(c, backup::Withdraw{request.bucket, request.backup}).status());
  DRUMLIN_ASSIGN(const auto bucket,
                 c.store.ask(store::Configure{request.bucket, consumer, "/"}, c.call));
  backup::Enrolment out;
  for (uint32_t i = 0; i < bucket.partitions; ++i) {
    const auto reply = c.consumers.read({bucket.name, request.incarnation, UINT64_MAX, consumer}, i,
                                        c.call.deadline);
    if (reply.is(Code::kFailedPrecondition)) return enrol_again("the enrolment was ended");
    DRUMLIN_TRY(reply.status());
    out.id = reply->consumers.front().consumer.id;
    out.cursors.push_back(reply->consumers.front().consumer.acked);
  }
  return out;
}

// A listing lacks them, and they say which destinations must not get this delete marker.
Result<std::vector<shard::CopyReceipt>> receipts_of(const BackupCall& c,
                                                    const backup::Partition& from,
                                                    const shard::ListedKey& marker) {
  const std::vector<shard::CopyReceipt> none;
  const shard::ReadVersions read{from.incarnation, std::string(marker.key), marker.of->rank, 1};
  const auto answer = ask_shard(c.shards, c.shard_of(from), read, c.call.deadline);
  if (answer.is(Code::kUnsupported)) return none;  // by a release without replication
  DRUMLIN_TRY(answer.status());
  DRUMLIN_ASSIGN(const auto found, decode_value<shard::KeyVersions>(*answer, "versions"));
  if (found.versions.empty() || found.versions.front().object.id != marker.of->id) return none;
  return found.versions.front().object.receipts;
}

// A version that changes meanwhile may be left out: the log has that change.
Result<backup::Scanned> serve(const BackupCall& c, const backup::Scan& request) {
  const backup::Partition& from = request.partition;
  const uint32_t limit = c.runtime.buggify("router.small_backup_pages", kSavedAtOnce, 1U, 3U);
  shard::ListPartition list{.bucket = from.bucket,
                            .incarnation = from.incarnation,
                            .epoch = UINT64_MAX,
                            .prefix = {},
                            .delimiter = {},
                            .after = request.after_key,
                            .after_is_prefix = false,
                            .limit = limit};
  list.versions.emplace();
  if (!request.after_key.empty()) list.versions->after_rank = request.after_rank;
  DRUMLIN_ASSIGN(const auto answer, ask_shard(c.shards, c.shard_of(from), list, c.call.deadline));
  DRUMLIN_ASSIGN(const auto page, shard::decode_list_partition_reply(answer));
  if (page.code != Code::kOk) return enrol_again("the bucket was deleted");
  size_t count = 0;
  for (uint64_t bytes = 0; count < page.items.size() && bytes < kSavedBytes; ++count)
    bytes += weight_of(page.items[count].size, page.items[count].etag);
  const auto read = [&](size_t i) -> Result<Version> {
    const shard::ListedKey& item = page.items[i];
    Version version{Version::What::kMarker,
                    std::string(item.key),
                    {{}, item.size, item.version, item.modified, {}, item.of->id}};
    version.object.source_id = item.source_id;
    version.object.source_date = item.source_date;
    if (!item.of->marker) {
      DRUMLIN_ASSIGN(auto object, fetch(c, from, version, std::nullopt, request.takes_lost));
      version.what = object ? Version::What::kObject : Version::What::kRemoved;
      if (object) version.object = std::move(*object);
    } else {
      DRUMLIN_ASSIGN(version.object.receipts, receipts_of(c, from, item));
    }
    if (item.of->id == 0) version.object.rank = item.of->rank;
    return version;
  };
  backup::Scanned out;
  for (Result<Version>& each : results_of(c.runtime, "backup", count, kFetchedAtOnce, read)) {
    DRUMLIN_TRY(each.status());
    if (each->what != Version::What::kRemoved) out.versions.push_back(std::move(*each));
  }
  if (count > 0) {
    out.last_key = page.items[count - 1].key;
    out.last_rank = page.items[count - 1].of->rank;
  }
  return out;
}

Result<shard::ReadConsumersReply> read_events(const BackupCall& c, const backup::ReadLog& request,
                                              const shard::FeedCursor& after) {
  const backup::Partition& from = request.partition;
  const uint32_t limit = c.runtime.buggify("router.small_backup_pages", kSavedAtOnce, 1U, 3U);
  auto page = c.consumers.read(
      {from.bucket, from.incarnation, UINT64_MAX, consumer_of(request.backup), limit, after},
      from.number, c.call.deadline);
  if (page.is(Code::kFailedPrecondition) ||
      (page.ok() && page->consumers.front().consumer.id != request.id)) {
    return enrol_again("the cluster has stopped keeping changes for this backup");
  }
  DRUMLIN_TRY(page.status());
  if (after.base != 0 && page->eras.base_at(after.index) != after.base)
    return enrol_again("the cluster may have gone back to a state before the last cut");
  if (page->missed > 0) return enrol_again("its changes have exceeded changes.consumer_bytes");
  return page;
}

// The next events after the cut that belong to it. None: there are no more.
Result<shard::ReadConsumersReply> read_late_events(const BackupCall& c,
                                                   const backup::ReadLog& request) {
  const backup::Partition& from = request.partition;
  const shard::ReadFeed ask_open{from.bucket, from.incarnation, 0, 0, {}};
  for (;;) {
    DRUMLIN_ASSIGN(const auto bytes,
                   ask_shard(c.shards, c.shard_of(from), ask_open, c.call.deadline));
    DRUMLIN_ASSIGN(const auto feed, shard::decode_read_feed_reply(bytes));
    if (!shard::has_open_prepare(feed.open, request.until)) break;
    DRUMLIN_TRY(c.runtime.sleep_for(kOpenTransactionPoll));
  }
  for (shard::FeedCursor after = request.after;;) {
    DRUMLIN_ASSIGN(auto page, read_events(c, request, after));
    const bool ended =
        page.items.empty() || !shard::has_open_prepare(page.items.back().event.open, request.until);
    std::erase_if(page.items, [&](const auto& item) {
      return !shard::is_late_part_of(request.cut, item.event.prepared);
    });
    if (!page.items.empty()) c.runtime.probe("backup.late_transaction");
    if (ended || !page.items.empty()) return page;
    after = page.through;
  }
}

// A page without changes would end the backup. So this skips those that have only notices, and
// moves `after` behind them.
Result<shard::ReadConsumersReply> read_changes(const BackupCall& c, const backup::ReadLog& request,
                                               shard::FeedCursor& after) {
  for (;;) {
    DRUMLIN_ASSIGN(auto page, read_events(c, request, after));
    const auto is_skipped = [&](const auto& item) {
      return item.event.is_notice() && item.index <= request.until;
    };
    if (page.items.empty() || !std::ranges::all_of(page.items, is_skipped)) return page;
    after = page.through;
    after.base = page.eras.base_at(after.index).value_or(0);
  }
}

Result<backup::Logged> serve(const BackupCall& c, const backup::ReadLog& request) {
  const backup::Partition& from = request.partition;
  const bool late = !request.cut.empty();
  backup::Logged out{{}, request.after};
  const auto page = late ? read_late_events(c, request) : read_changes(c, request, out.through);
  DRUMLIN_TRY(page.status());
  uint64_t bytes = 0;
  for (const auto& item : page->items) {
    if ((item.index > request.until && !late) || bytes >= kSavedBytes) break;
    const shard::Event& event = item.event;
    if (!event.is_notice()) add_changes(c.shard_of(from), item, out.changes);
    if (event.extended && request.has_bodies_after &&
        shard::entry_that_made(*event.extended).value() > *request.has_bodies_after &&
        !std::ranges::binary_search(request.except_keys, event.key)) {
      out.changes.back().extends = event.extended;
    } else if (event.what == shard::Event::What::kWritten) {
      bytes += weight_of(event.size, event.etag);
    }
    out.through = {item.index, item.event.serial, page->eras.base_at(item.index).value_or(0)};
  }
  const auto read = [&](size_t i) -> Status {
    Version& change = out.changes[i];
    if (change.what != Version::What::kObject || change.object.size == 0) return {};
    DRUMLIN_ASSIGN(const auto found,
                   fetch(c, from, change, change.object.body, request.takes_lost));
    if (found && found->body == change.object.body) return {};
    return enrol_again(
        "overwritten objects have exceeded changes.backup_bytes, or a disk was full");
  };
  for (const Status& each :
       results_of(c.runtime, "backup", out.changes.size(), kFetchedAtOnce, read))
    DRUMLIN_TRY(each);
  return out;
}

Result<backup::Chunk> serve(const BackupCall& c, const backup::ReadChunk& request) {
  const uint32_t shard = c.shard_of(request.partition);
  const replica::ReadChunk wanted{{shard, request.body, request.number}, 0, request.size};
  c.reads.note_read(shard, request.body);
  DRUMLIN_ASSIGN(const Blob bytes, c.bodies.read(wanted, c.call.deadline));
  if (bytes.size() != request.size) return Status(Code::kCorrupt, "a chunk is too short");
  return backup::Chunk{std::string(bytes.view())};
}

Result<backup::Nothing> serve(const BackupCall& c, const backup::Confirm& request) {
  const backup::Partition& of = request.partition;
  shard::AckFeed ack{of.bucket, of.incarnation, consumer_of(request.backup), request.id,
                     0,         request.through};
  ack.saved = request.settled;
  // If the consumer is gone, the next ReadLog says so.
  DRUMLIN_TRY(c.shards.write(c.shard_of(of), command_of(std::move(ack)), c.call.deadline).status());
  return backup::Nothing{};
}

}  // namespace

Result<Blob> BackupRequests::on(store::BackupStep& request, const store::Call& call) const {
  DRUMLIN_TRY(auth::authorize(call.access, {}));
  DRUMLIN_TRY(levels.require(shard::kCapture));
  const BackupCall c{*this, call};
  DRUMLIN_ASSIGN(const backup::Request step, backup::decode_request(request.request.view()));
  const auto answer = [&](const auto& each) -> Result<std::string> {
    const auto out = serve(c, each);
    // A bucket, a chunk or a draft.
    if (out.is(Code::kNotFound)) return enrol_again(out.status().message());
    DRUMLIN_TRY(out.status());
    return encode_value(*out);
  };
  DRUMLIN_ASSIGN(std::string encoded, step.visit(answer));
  return Blob(std::move(encoded));
}

}  // namespace drumlin::router
