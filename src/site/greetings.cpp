#include "site/greetings.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "site/link.h"
#include "site/roles.h"

namespace drumlin::site {
namespace {

constexpr Duration kGreetingPoll = 250ms;
constexpr Duration kGreetPartnerEvery = 3s;
constexpr Duration kGreetFormerSitesEvery = 15s;

// Stores what follows from the other's standing, and applies it to `site`.
Status obey_greeting(Context& c, shard::SiteView& site, const std::string& pair,
                     const std::string& key, const Standing& other) {
  const std::string id = c.settings.cluster_id();
  if (!accepts_greeting(site, pair, id, other) ||
      (!knows_pair(site, pair) && !c.settings.has_final_id()))
    return {Code::kFailedPrecondition, "it is no longer paired with this cluster"};
  const uint64_t owner = site.record.owner;
  auto change = react(site, pair, key, id, other, c.draw_owner());
  const bool fences = change && change->record && change->record->role == shard::SiteRole::kFenced;
  if (!change || (site.level < shard::kFormerSites && !fences)) return {};
  if (fences) {
    c.runtime.probe("site.fenced_by_greeting");
    // If neither site knows a common moment, `site lost` must list all objects.
    if (change->cut->shards.empty()) change->cut->shards.resize(c.shards.shards());
  }
  DRUMLIN_TRY(c.change_role(site, std::move(*change)));
  if (site.record.owner != owner && takes_writes(site.record.role)) {
    c.observer.log.warn("site",
                        "the former primary had detached this cluster: it stays independent, and "
                        "its remotes are paused");
  }
  return {};
}

Status greet(Context& c, Link& link, const shard::SiteRecord& linked, const shard::SiteView& site) {
  const std::string id = c.settings.cluster_id();
  const std::string& pair = linked.pair;
  const Result<Standing> answer = link.ask(Greet{standing_of(site, pair, id)}, kShortRequestTime);
  c.unfenced_copies.erase(pair);
  if (answer.is(Code::kRefused) && takes_writes(site.record.role))
    c.unfenced_copies[pair] = router::addresses_of_peer(linked);
  DRUMLIN_TRY(answer.status());
  const Standing& other = *answer;
  // The answer may be older than this site's record, so the decision reads that again.
  DRUMLIN_ASSIGN(shard::SiteView now, c.read_site());
  DRUMLIN_TRY(obey_greeting(c, now, pair, linked.key, other));
  const shard::OtherSiteReport report{other.unreadable, other.cluster == id};
  if (!is_partner(now.record, pair) || report == now.other || now.level < shard::kFormerSites)
    return {};
  return c.change(now, {.other = report});
}

// Runs `round(site)` at these intervals, and at once after a start or a change of the epoch.
void in_rounds(Context& c, Duration every,
               const std::function<void(const shard::SiteView&)>& round) {
  Instant due{};
  uint64_t epoch = 0;
  while (c.runtime.sleep_for(kGreetingPoll, &c.stopping).ok() && !c.stopping.cancelled()) {
    if (!c.leads()) c.unfenced_copies.clear();
    if (!c.leads() || !c.local.holds(0) || c.local.site(0).revision == 0) continue;
    if (c.runtime.clock().now() < due && c.local.site(0).epoch == epoch) continue;
    const auto site = c.read_site();
    if (!site.ok()) continue;
    epoch = site->record.epoch;
    std::erase_if(c.unfenced_copies, [&](const auto& each) {
      return !takes_writes(site->record.role) || !knows_pair(*site, each.first);
    });
    round(*site);
    due = after(c.runtime.clock(), every);
  }
}

}  // namespace

void greet_partner(Context& c) {
  std::optional<Link> link;
  shard::SiteRecord linked;
  in_rounds(c, kGreetPartnerEvery, [&](const shard::SiteView& site) {
    const shard::SiteRecord& record = site.record;
    if (record.key != linked.key || record.peer != linked.peer) link.reset();
    if (record.key.empty()) return;
    if (!link) link.emplace(c, linked = record);
    greet(c, *link, linked, site).ignore();
  });
}

void greet_former_sites(Context& c) {
  size_t round = 0;
  uint64_t epoch = 0;
  in_rounds(c, kGreetFormerSitesEvery, [&](const shard::SiteView& site) {
    const bool is_new = std::exchange(epoch, site.record.epoch) != site.record.epoch;
    // After a promotion the former primary gets one round to answer. It may have detached this
    // site, which then is a fork and has no say over others.
    if (!takes_writes(site.record.role) ||
        (is_new && site.record.step == shard::SiteStep::kFencing))
      return;
    ++round;
    for (const shard::FormerSite& former : site.formers.each) {
      if (former.peer.empty()) continue;
      shard::SiteRecord record = link_record_of(former);
      // An address that hangs uses up a round, so each begins with another.
      const auto first = static_cast<std::ptrdiff_t>(round % record.peer.size());
      std::rotate(record.peer.begin(), record.peer.begin() + first, record.peer.end());
      Link link(c, record);
      greet(c, link, record, site).ignore();
    }
  });
}

Result<Standing> answer_greeting(Context& c, const std::string& pair, const std::string& key,
                                 const Standing& other) {
  DRUMLIN_ASSIGN(shard::SiteView site, c.read_site());
  const bool took_writes = takes_writes(site.record.role);
  DRUMLIN_TRY(obey_greeting(c, site, pair, key, other));
  Standing out = standing_of(site, pair, c.settings.cluster_id());
  out.just_fenced = took_writes && site.record.role == shard::SiteRole::kFenced;
  if (is_partner(site.record, pair)) out.unreadable = c.settings.find_unreadable();
  return out;
}

}  // namespace drumlin::site
