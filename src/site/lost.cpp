#include "site/lost.h"

#include "base/hash/digest.h"
#include "base/text/utc.h"
#include "shard/buckets/namespaces.h"
#include "shard/site/items.h"
#include "shard/site/rights.h"
#include "store/version_id.h"

namespace drumlin::site {
namespace {

constexpr Duration kWriterPoll = 50ms;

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

void name_bucket(boost::json::object& out, std::string_view stored) {
  if (shard::is_namespace(stored)) {
    out["namespace"] = shard::namespace_of_bucket(stored);
  } else if (!stored.empty()) {
    out["bucket"] = stored;
  }
}

// nullopt: the item is no change that a client has made.
Result<std::optional<boost::json::object>> describe_lost(const shard::SiteItem& item,
                                                         const shard::Cut::Shard& kept) {
  const shard::ItemKind kind = shard::kind_of_item(item.name);
  boost::json::object out{{"time", rfc3339(item.time)}};
  if (kind == shard::ItemKind::kBucketRecord) {
    out["change"] = item.value ? "bucket" : "bucket_deleted";
    name_bucket(out, std::string_view(item.name).substr(1));
  } else if (kind == shard::ItemKind::kVersion) {
    const shard::VersionName name = shard::VersionName::parse(item.name);
    out["change"] = "deleted";
    name_bucket(out, item.bucket);
    out["key"] = observe::json_safe(name.key);
    if (name.id != 0) out["version_id"] = store::version_text(name.id);
    if (!item.value) return std::optional(std::move(out));
    DRUMLIN_ASSIGN(const auto version, shard::VersionItem::decode(*item.value, name.id));
    const shard::ObjectRecord& object = version.kept.object;
    // It has only become the present version, or has ceased to be.
    if (!item.fresh && object.version <= kept.settled) return std::optional<boost::json::object>();
    out["change"] = version.kept.marker ? "delete_marker" : item.fresh ? "written" : "metadata";
    if (!object.source_id.empty()) out["version_id"] = observe::json_safe(object.source_id);
    out["version"] = object.version;
    if (!version.kept.marker) out["size"] = object.size;
    if (!version.kept.marker) out["etag"] = observe::json_safe(object.attributes.etag);
  } else {
    return std::optional<boost::json::object>();
  }
  return std::optional(std::move(out));
}

Status add_changes_of_rights(const shard::SiteItem& item, bool revocations,
                             boost::json::array& out) {
  DRUMLIN_ASSIGN(const auto changes, shard::changes_of_rights(item));
  for (const shard::RightsChange& each : changes) {
    if (each.revokes != revocations) continue;
    boost::json::object change{
        {"time", rfc3339(item.time)}, {"change", "users"},
        {"kind", each.kind},          {"name", observe::json_safe(each.name)},
        {"what", each.what},          {"revokes", each.revokes}};
    if (!each.subject.empty()) change["subject"] = observe::json_safe(each.subject);
    out.emplace_back(std::move(change));
  }
  return {};
}

// One change of a bucket takes several entries.
bool repeats(boost::json::object change, const boost::json::object& before) {
  change["time"] = before.at("time");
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

}  // namespace

Result<boost::json::object> list_lost(const Context& c, const shard::SiteView& site,
                                      std::string_view after, uint32_t limit) {
  const shard::Cut& kept = site.cut;
  if (kept.shards.size() != c.shards.shards()) {
    return Status(Code::kFailedPrecondition,
                  "shard 0 has lost the moment that the new primary has kept, so nothing can be "
                  "listed");
  }
  DRUMLIN_ASSIGN(LostCursor at, parse_cursor(after, c.shards.shards()));
  boost::json::array changes;
  bool complete = true;
  const Instant deadline = c.deadline();
  while (at.shard < kept.shards.size() && changes.size() < limit) {
    const shard::Cut::Shard& of_shard = kept.shards[at.shard];
    const shard::ListLost query{of_shard, kept.indexes(), at.after, at.last, limit};
    DRUMLIN_ASSIGN(const auto page, c.ask<shard::SitePage>(at.shard, query));
    if (page.waiting || page.state == shard::SitePage::State::kNotPrimary) {
      if (c.runtime.clock().now() >= deadline)
        return Status(Code::kUnavailable, "the last writes of this site have not ended yet");
      DRUMLIN_TRY(c.runtime.sleep_for(kWriterPoll));
      continue;
    }
    complete = complete && page.state != shard::SitePage::State::kGap;
    for (const shard::SiteItem& item : page.items) {
      DRUMLIN_TRY(add_changes_of_rights(item, at.revocations, changes));
      if (at.revocations) continue;
      DRUMLIN_ASSIGN(auto change, describe_lost(item, of_shard));
      if (change && (changes.empty() || !repeats(*change, changes.back().as_object())))
        changes.emplace_back(std::move(*change));
    }
    at = page.more ? LostCursor{at.shard, page.through.index, page.last, at.revocations}
                   : LostCursor{at.shard + (at.revocations ? 0 : 1), 0, {}};
  }
  boost::json::object out{{"as_of", rfc3339(site.moment.time)},
                          {"complete", complete},
                          {"changes", std::move(changes)}};
  if (at.shard < kept.shards.size()) out["next"] = base64url_encode(encode_value(at));
  return out;
}

}  // namespace drumlin::site
