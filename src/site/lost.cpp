#include "site/lost.h"

#include <map>
#include <set>

#include "base/hash/digest.h"
#include "runtime/fan_out.h"
#include "shard/buckets/namespaces.h"
#include "shard/replication/rules.h"
#include "shard/replication/types.h"
#include "shard/site/items.h"
#include "shard/site/rights.h"
#include "shard/txn/codec.h"
#include "site/link.h"
#include "store/version_id.h"

namespace drumlin::site {
namespace {

constexpr Duration kWriterPoll = 50ms;
constexpr uint32_t kReportedAtOnce = 128;
constexpr size_t kQueuedAtOnce = 8;

struct LostCursor {
  uint32_t shard = 0;
  uint64_t after = 0;
  std::string last;
  bool revocations = false;  // a first pass over shard 0 lists only those
  void fields(auto& a) {
    a(shard, after, last);
    a.added(1, revocations);
  }
};

// nullopt: the item is no change that a client has made.
Result<std::optional<schema::LostChange>> describe_lost(const shard::SiteItem& item,
                                                        const shard::Cut::Shard& kept) {
  const shard::ItemKind kind = shard::kind_of_item(item.name);
  schema::LostChange out{item.time};
  if (kind == shard::ItemKind::kBucketRecord) {
    out.change = item.value ? "bucket" : "bucket_deleted";
    shard::name_bucket(std::string_view(item.name).substr(1), out);
  } else if (kind == shard::ItemKind::kVersion) {
    const shard::VersionName name = shard::VersionName::parse(item.name);
    out.change = "deleted";
    shard::name_bucket(item.bucket, out);
    out.key = name.key;
    if (name.id != 0) out.version_id = store::version_text(name.id);
    if (!item.value) return std::optional(std::move(out));
    DRUMLIN_ASSIGN(const auto version, shard::VersionItem::decode(*item.value, name.id));
    const shard::ObjectRecord& object = version.kept.object;
    // It has only become the present version, or has ceased to be.
    if (!item.fresh && object.version <= kept.settled) return std::optional<schema::LostChange>();
    out.change = version.kept.marker ? "delete_marker" : item.fresh ? "written" : "metadata";
    if (!object.source_id.empty()) out.version_id = object.source_id;
    out.version = object.version;
    if (!version.kept.marker) out.size = object.size;
    if (!version.kept.marker) out.etag = object.attributes.etag;
  } else {
    return std::optional<schema::LostChange>();
  }
  return std::optional(std::move(out));
}

Status add_changes_of_rights(const shard::SiteItem& item, bool revocations,
                             std::vector<schema::LostChange>& out) {
  DRUMLIN_ASSIGN(const auto changes, shard::changes_of_rights(item));
  for (const shard::RightsChange& each : changes) {
    if (each.revokes != revocations) continue;
    out.push_back({.time = item.time,
                   .change = "users",
                   .kind = std::string(each.kind),
                   .name = each.name,
                   .what = std::string(each.what),
                   .subject = each.subject,
                   .revokes = each.revokes});
  }
  return {};
}

// One change of a bucket takes several entries.
bool repeats(schema::LostChange change, const schema::LostChange& before) {
  change.time = before.time;
  return change == before;
}

Result<LostCursor> parse_cursor(std::string_view text, uint32_t shards) {
  if (text.empty()) return LostCursor{.last = {}, .revocations = true};
  std::string bytes;
  if (!base64url_decode(text, bytes)) bytes.clear();
  auto cursor = decode_value<LostCursor>(bytes, "cursor");
  if (cursor.ok() && cursor->shard < shards) return cursor;
  return Status(Code::kInvalidArgument, "\"after\" must be the \"next\" of the page before");
}

Result<shard::SitePage> read_lost(const Context& c, const shard::Cut& kept, const LostCursor& at,
                                  uint32_t limit, Instant deadline) {
  const shard::ListLost query{kept.shards[at.shard], kept.indexes(), at.after, at.last, limit};
  for (;;) {
    DRUMLIN_ASSIGN(auto page, c.ask<shard::SitePage>(at.shard, query));
    if (!page.waiting && page.state != shard::SitePage::State::kNotPrimary) return page;
    if (c.runtime.clock().now() >= deadline)
      return Status(Code::kUnavailable, "the last writes of this site have not ended yet");
    DRUMLIN_TRY(c.runtime.sleep_for(kWriterPoll));
  }
}

// Adds what bucket replication needs to know of a lost change of a version.
Status add_lost_event(const shard::SiteItem& item, const shard::Cut::Shard& kept,
                      std::vector<shard::Event>& out) {
  using What = shard::Event::What;
  const shard::VersionName name = shard::VersionName::parse(item.name);
  shard::Event event;
  event.what = What::kVersionDeleted;
  event.key = name.key;
  event.time = item.time;
  event.named.emplace().id = name.id;
  if (item.value) {
    DRUMLIN_ASSIGN(const auto version, shard::VersionItem::decode(*item.value, name.id));
    const shard::ObjectRecord& object = version.kept.object;
    const bool is_unchanged = !item.fresh && object.version <= kept.settled;
    if (is_unchanged || shard::is_replica(object.attributes)) return {};
    event.what = version.kept.marker ? What::kDeleted : item.fresh ? What::kWritten : What::kTagged;
    event.etag = object.attributes.etag;
    event.size = object.size;
  }
  out.push_back(std::move(event));
  return {};
}

// Adds what this site may have sent, although no item of a version tells of it.
Status add_doubted_events(const shard::SiteItem& item, const shard::Cut::Shard& kept, bool has_feed,
                          std::vector<shard::Event>& out) {
  using What = shard::Event::What;
  if (!item.value) return {};
  DRUMLIN_ASSIGN(auto doubt, decode_value<shard::Doubt>(*item.value, "doubt"));
  shard::Event& change = doubt.change;
  // A version that was copied again need not be lost, and the successor checks all that it has.
  if (change.what == What::kWritten && !change.resent) return {};
  if (change.what == What::kVersionDeleted && has_feed && !change.resent) return {};
  out.push_back(change);
  if (change.what != What::kVersionDeleted || change.version <= kept.settled) return {};
  change.what = change.named && change.named->marker ? What::kDeleted : What::kWritten;
  out.push_back(std::move(change));
  return {};
}

// The consumers of the bucket that replicate it.
Result<std::vector<std::string>> destinations_of(const Context& c, const GiveUpChanges& changes) {
  const shard::ReadConsumers query{changes.bucket, changes.incarnation, UINT64_MAX};
  DRUMLIN_ASSIGN(const auto all, c.ask<shard::ReadConsumersReply>(changes.shard, query));
  std::vector<std::string> out;
  for (const auto& each : all.consumers) {
    if (each.consumer.name.starts_with(shard::kReplicationConsumer))
      out.push_back(each.consumer.name);
  }
  return out;
}

Status report_page(uint32_t number, const shard::SitePage& page, const shard::Cut::Shard& kept,
                   Link& successor) {
  std::map<uint64_t, GiveUpChanges> by_bucket;
  for (const shard::SiteItem& item : page.items) {
    const shard::ItemKind kind = shard::kind_of_item(item.name);
    const bool is_doubt = kind == shard::ItemKind::kDoubt;
    if (kind != shard::ItemKind::kVersion && !is_doubt) continue;
    if (item.bucket.empty() || shard::is_namespace(item.bucket)) continue;
    const uint64_t incarnation = is_doubt ? shard::incarnation_of_doubt(item.name)
                                          : shard::VersionName::parse(item.name).incarnation;
    GiveUpChanges& request =
        by_bucket.try_emplace(incarnation, GiveUpChanges{number, item.bucket, incarnation, {}})
            .first->second;
    const bool has_feed = page.state != shard::SitePage::State::kGap;
    DRUMLIN_TRY(is_doubt ? add_doubted_events(item, kept, has_feed, request.changes)
                         : add_lost_event(item, kept, request.changes));
    if (request.changes.size() < kReportedAtOnce) continue;
    DRUMLIN_TRY(successor.ask(request).status());
    request.changes.clear();
  }
  for (const auto& [incarnation, request] : by_bucket) {
    if (!request.changes.empty()) DRUMLIN_TRY(successor.ask(request).status());
  }
  return {};
}

}  // namespace

Status report_lost_keys(const Context& c, const shard::SiteView& site, Link& successor) {
  const shard::Cut& kept = site.cut;
  if (kept.shards.size() != c.shards.shards()) return {};
  DRUMLIN_TRY(c.settle(site));
  const Status told = c.each_shard([&](uint32_t number) -> Status {
    for (LostCursor at{number, 0, {}};;) {
      DRUMLIN_ASSIGN(const auto page, read_lost(c, kept, at, kReportedAtOnce, c.deadline()));
      if (page.state == shard::SitePage::State::kGap) c.runtime.probe("site.lost_without_feed");
      DRUMLIN_TRY(report_page(number, page, kept.shards[number], successor));
      if (!page.more) return {};
      at = {number, page.through.index, page.last};
    }
  });
  // An earlier release does not know the request, or its key. The enrolment checks the key again.
  return told.is(Code::kUnsupported) || told.is(Code::kPermissionDenied) ? Status() : told;
}

Status queue_lost_keys(const Context& c, const GiveUpChanges& request) {
  DRUMLIN_ASSIGN(const auto consumers, destinations_of(c, request));
  for (const std::string& consumer : consumers) {
    const auto queue = [&](size_t i) {
      const shard::ResendEvent resend{request.bucket, request.incarnation, consumer,
                                      request.changes[i]};
      const Status queued = c.write(request.shard, resend).status();
      return queued.is(Code::kNotFound) ? Status() : queued;  // the rule was removed meanwhile
    };
    DRUMLIN_TRY(first_failure(
        results_of(c.runtime, "lost keys", request.changes.size(), kQueuedAtOnce, queue)));
  }
  return {};
}

Result<schema::LostChanges> list_lost(const Context& c, const shard::SiteView& site,
                                      std::string_view after, uint32_t limit) {
  const shard::Cut& kept = site.cut;
  if (kept.shards.size() != c.shards.shards()) {
    return Status(Code::kFailedPrecondition,
                  "shard 0 has lost the moment that the new primary has kept, so nothing can be "
                  "listed");
  }
  DRUMLIN_ASSIGN(LostCursor at, parse_cursor(after, c.shards.shards()));
  schema::LostChanges out{site.moment.time, /*complete=*/true};
  std::vector<schema::LostChange>& changes = out.changes;
  std::set<std::pair<std::string, uint64_t>> listed;
  const Instant deadline = c.deadline();
  while (at.shard < kept.shards.size() && changes.size() < limit) {
    const shard::Cut::Shard& of_shard = kept.shards[at.shard];
    DRUMLIN_ASSIGN(const auto page, read_lost(c, kept, at, limit, deadline));
    if (page.state == shard::SitePage::State::kGap) out.complete = false;
    for (const shard::SiteItem& item : page.items) {
      DRUMLIN_TRY(add_changes_of_rights(item, at.revocations, changes));
      if (at.revocations) continue;
      DRUMLIN_ASSIGN(auto change, describe_lost(item, of_shard));
      // A receipt of replication, or a later version, rewrites a version's row without changing it.
      if (change && change->version && !listed.emplace(item.name, *change->version).second)
        continue;
      if (change && (changes.empty() || !repeats(*change, changes.back())))
        changes.emplace_back(std::move(*change));
    }
    at = page.more ? LostCursor{at.shard, page.through.index, page.last, at.revocations}
                   : LostCursor{at.shard + (at.revocations ? 0 : 1), 0, {}};
  }
  if (at.shard < kept.shards.size()) out.next = base64url_encode(encode_value(at));
  return out;
}

}  // namespace drumlin::site
