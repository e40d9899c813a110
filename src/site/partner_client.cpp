#include "site/partner_client.h"

#include <utility>

#include "runtime/fan_out.h"

namespace drumlin::site {
namespace {

constexpr Duration kAwayFor = 5s;
constexpr Duration kPlacesFreshFor = 5s;  // a body that they lack is looked for again after that
constexpr Duration kPlacesKeptFor = 1min;
constexpr size_t kMaxKeptPlaces = 500'000;  // besides those of the last scan
constexpr Duration kCatchUpPoll = 200ms;

}  // namespace

PartnerClient::PartnerClient(Context& c)
    : c_(c), on_scan_end_(c.runtime.scheduler(), c.runtime.clock()) {}

std::shared_ptr<Link> PartnerClient::link_to(const shard::SiteRecord& record) {
  if (link_ == nullptr || record.key != linked_.key || record.peer != linked_.peer) {
    linked_ = record;
    link_ = std::make_shared<Link>(c_, record);
  }
  return link_;
}

Status PartnerClient::scan(uint32_t shard, Places& out) {
  shard::LocateBodies query;
  do {
    if (c_.stopping.cancelled()) return {Code::kUnavailable, "the node is stopping"};
    DRUMLIN_ASSIGN(auto page, c_.ask<shard::LocatedBodies>(shard, query));
    for (shard::LocatedBodies::Each& each : page.each)
      out.of_body.emplace(each.body, std::move(each.place));
    query.after = std::move(page.last);
  } while (!query.after.empty());
  return {};
}

void PartnerClient::scan_and_keep(uint32_t shard) {
  Places places;
  places.failure = scan(shard, places);
  const Instant scanned = places.scanned = c_.runtime.clock().now();
  size_t kept = 0;
  for (const auto& [number, each] : places_)
    kept += each.of_body.size();
  if (kept > kMaxKeptPlaces) places_.clear();
  places_[shard] = std::move(places);
  scanning_ = false;
  on_scan_end_.notify_all();
  c_.runtime.sleep_for(kPlacesKeptFor, &c_.stopping).ignore();
  const auto own = places_.find(shard);
  if (own != places_.end() && own->second.scanned == scanned) places_.erase(own);
}

// The scan has its own fiber, because it may take longer than any one caller can wait.
Result<shard::BodyPlace> PartnerClient::locate(const shard::BodyId& body, Instant deadline) {
  for (;;) {
    if (const auto known = places_.find(body.shard); known != places_.end()) {
      const Places& places = known->second;
      if (const auto found = places.of_body.find(body); found != places.of_body.end())
        return found->second;
      if (c_.runtime.clock().now() - places.scanned < kPlacesFreshFor) {
        DRUMLIN_TRY(places.failure);
        return Status(Code::kNotFound, "no version has this body");
      }
    }
    if (c_.stopping.cancelled()) return Status(Code::kUnavailable, "the node is stopping");
    if (!std::exchange(scanning_, true))
      c_.runtime.spawn("places of bodies", [this, shard = body.shard] { scan_and_keep(shard); });
    if (on_scan_end_.wait(deadline) != Wake::kNotified)
      return Status(Code::kUnavailable, "the version of this body is still being looked for");
  }
}

Result<std::string> PartnerClient::read_place(Link& link, const ReadPlace& request) {
  auto bytes = link.ask(request, kShortRequestTime);
  unanswered_.reset();
  if (bytes.is(Code::kUnavailable)) {
    away_until_ = after(c_.runtime.clock(), kAwayFor);
    unanswered_ = request;
  }
  return bytes;
}

Result<Blob> PartnerClient::read_body(const bodies::BodyKey& body, Instant deadline) {
  if (!c_.gate.is_known())
    return Status(Code::kUnavailable, "the role of this site is not known yet");
  if (c_.gate.known().record.key.empty()) return Status(Code::kNotFound, "there is no other site");
  if (c_.runtime.clock().now() < away_until_)
    return Status(Code::kUnavailable, "the other site does not answer");
  const std::shared_ptr<Link> link = link_to(c_.gate.known().record);
  const bool is_large = body.generation == bodies::BodyKey::kChunks;
  const shard::BodyId id{body.shard, body.index,
                         is_large ? shard::BodyKind::kLarge : shard::BodyKind::kInline,
                         is_large ? 0 : body.n};
  // A scan is of no use while the other site is away.
  if (const auto again = unanswered_; again && !places_.contains(body.shard)) {
    const auto answer = read_place(*link, *again);
    if (answer.is(Code::kUnavailable)) return answer.status();
  }
  DRUMLIN_ASSIGN(shard::BodyPlace place, locate(id, deadline));
  DRUMLIN_ASSIGN(std::string bytes,
                 read_place(*link, {body.shard, std::move(place), is_large ? body.n : 0}));
  c_.runtime.probe("site.body_of_other_site");
  return Blob(std::move(bytes));
}

Result<std::optional<router::TierCensus>> PartnerClient::standby_in_tier(const std::string& tier) {
  const std::optional<router::TierCensus> none;
  const auto site = c_.gate.read(c_.deadline());
  if (site.is(Code::kUnsupported)) return none;
  DRUMLIN_TRY(site.status());
  if (site->record.role == shard::SiteRole::kAlone || site->record.follows() ||
      site->record.role == shard::SiteRole::kFenced) {
    return none;
  }
  const CountTier request{tier, c_.now()};
  // The standby shows that moment after a cycle or two.
  const Instant end = after(c_.runtime.clock(), 2 * c_.settings.cut_interval + 2s);
  for (;;) {
    auto census = link_to(site->record)->ask(request, kShortRequestTime);
    if (census.ok()) return std::optional(std::move(*census));
    const bool may_pass = census.is(Code::kNotFound) || census.is(Code::kUnavailable);
    if (!may_pass || c_.runtime.clock().now() >= end) return census.status();
    DRUMLIN_TRY(c_.runtime.sleep_for(kCatchUpPoll, &c_.stopping));
  }
}

// The operator has given these sites up, so one that is silent does not hold the answer back.
shard::NamedTierObjects PartnerClient::ask_former_sites(
    const shard::FormerSites& formers, const AskShard<shard::FindTierObjects>& request) {
  shard::NamedTierObjects out;
  std::erase_if(silent_until_,
                [&](const auto& each) { return each.second <= c_.runtime.clock().now(); });
  fan_out(c_.runtime, "former site", formers.each.size(), shard::FormerSites::kMax, [&](size_t i) {
    const shard::FormerSite& former = formers.each[i];
    if (former.peer.empty() || silent_until_.contains(former.pair)) return;
    const Instant asked = c_.runtime.clock().now();
    const auto answer = Link(c_, link_record_of(former)).ask(request, kShortRequestTime);
    if (c_.runtime.clock().now() - asked >= kShortRequestTime)
      silent_until_[former.pair] = after(c_.runtime.clock(), kAwayFor);
    if (!answer.ok()) return;
    const auto named = decode_value<shard::NamedTierObjects>(*answer, "answer of a former site");
    if (named.ok()) out.names.insert(out.names.end(), named->names.begin(), named->names.end());
  });
  return out;
}

Result<shard::NamedTierObjects> PartnerClient::find_tier_objects(
    uint32_t shard, const shard::FindTierObjects& find) {
  DRUMLIN_ASSIGN(const shard::SiteView site, c_.read_site());
  const AskShard<shard::FindTierObjects> request{shard, find};
  shard::NamedTierObjects out = ask_former_sites(site.formers, request);
  if (site.record.key.empty()) return out;
  const auto answer = link_to(site.record)->ask(request);
  if (!answer.ok()) {
    return Status(Code::kUnavailable,
                  "the other site may need these objects, and cannot tell (" +
                      answer.status().message() +
                      "). If it is gone for good, run `drumlin admin site detach`");
  }
  DRUMLIN_ASSIGN(const auto named,
                 decode_value<shard::NamedTierObjects>(*answer, "answer of the other site"));
  out.names.insert(out.names.end(), named.names.begin(), named.names.end());
  return out;
}

Result<router::RemoteRecords> PartnerClient::tiers_of_primary() {
  const shard::SiteRecord& record = c_.gate.known().record;
  return link_to(record)->ask(GetTiers{record.epoch}, kShortRequestTime);
}

}  // namespace drumlin::site
