// The conditions of a second site. All nodes report them in the same words, so they name no figure
// that changes by the second; `drumlin admin site status` has those.
#include <fmt/format.h>

#include <algorithm>

#include "base/text/duration.h"
#include "node/health/rules.h"

namespace drumlin::node::health {
namespace {

constexpr Duration kUnusualLag = 60s;
constexpr const char* kSeeSiteStatus =
    "`drumlin admin site status` at the standby shows its progress and what stops it";

bool is_standby(const Facts& facts) {
  return facts.site.role == "standby";
}

void site_writes_stopped(const Facts& facts, Findings& out) {
  if (!facts.site.stops_writes || is_standby(facts)) return;
  out.push_back({"the standby is further behind than --max-lag allows", "writes get 503",
                 "bring the standby back, or give it up with `drumlin admin site detach`"});
}

void site_fenced(const Facts& facts, Findings& out) {
  if (facts.site.role != "fenced") return;
  out.push_back({"the other site has taken over, and this cluster is fenced",
                 "writes are refused, and reads lack what the new primary has written",
                 fmt::format("send clients to the new primary, run `drumlin admin site lost`, and "
                             "then `drumlin admin site follow {}`",
                             facts.site_peer.empty() ? "URL" : facts.site_peer),
                 true});  // not ready
}

void site_not_fenced(const Facts& facts, Findings& out) {
  if (facts.site.step != "fencing") return;
  out.push_back({"the former primary has not heard of the promotion",
                 "if it runs, it takes writes that this cluster never gets",
                 "keep clients away from it until this cluster reaches it. If it is gone for good, "
                 "run `drumlin admin site detach`"});
}

void site_two_writers(const Facts& facts, Findings& out) {
  for (const std::string& addresses : facts.unfenced_copies) {
    out.push_back({"an older copy of a former primary runs at " + addresses +
                       ", and cannot be fenced, because it has another root secret",
                   "it takes writes that this cluster never gets, and may change the same remotes",
                   "stop it at once. To get its writes, start it with this cluster's root secret, "
                   "and run `drumlin admin site lost` there"});
  }
}

void site_lagging(const Facts& facts, Findings& out) {
  if (facts.site.lag <= kUnusualLag) return;
  out.push_back({"the standby is more than " + format_duration_ms(to_ms(kUnusualLag)) + " behind" +
                     (facts.clocks_agree ? "" : ", or seems so because the clocks differ"),
                 "reads of the standby are outdated, and a promotion would lose more",
                 kSeeSiteStatus});
}

void site_problem(const Facts& facts, Findings& out) {
  // A lasting one shows as lag, once there is a moment to lag behind.
  if (!is_standby(facts) || facts.site_problem.empty() || facts.site.lag) return;
  out.push_back({"the standby cannot get its first copy", "it serves no reads", kSeeSiteStatus});
}

void site_feed_full(const Facts& facts, Findings& out) {
  const site::Figures& site = facts.site;
  if (site.overflowed) {
    out.push_back({"the primary has dropped changes that the standby lacks",
                   "the standby stays at its moment until it has compared all records",
                   "bring the standby back; if that happens often, raise site.feed_bytes"});
  } else if (site.feed_room && *site.feed_room < site.feed_limit / 4) {
    out.push_back({"the primary's feed for the standby is more than three quarters full",
                   "none yet; when it is full, the standby must compare all records",
                   kSeeSiteStatus});
  }
}

void site_no_way_back(const Facts& facts, Findings& out) {
  if (is_standby(facts) || !facts.site.paired || facts.site_problem.empty()) return;
  out.push_back({"the standby follows, but this primary cannot reach it",
                 "a switch would be refused",
                 "`drumlin admin site status` here shows the cause and the remedy"});
}

void site_keys_differ(const Facts& facts, Findings& out) {
  if (!facts.site.other_keys) return;
  out.push_back({"the primary has other encryption keys",
                 "the standby cannot read objects that are encrypted with a key that it lacks",
                 "give all nodes of both sites the same encryption.key_file, and restart them"});
}

void site_other_unreadable(const Facts& facts, Findings& out) {
  if (facts.site.other.unreadable.count == 0) return;
  out.push_back({"the other site cannot read some objects, or has lost their bytes in a tier",
                 "this site may have their only good copies",
                 "`drumlin admin site status` names them. That site fetches them from this one; "
                 "`drumlin admin repair` on its nodes hurries that"});
}

void tier_folder_shared(const Facts& facts, Findings& out) {
  for (const store::RemoteState& each : facts.remotes) {
    if (each.unknown_object.empty()) continue;
    out.push_back(
        {"this cluster's folder in the tier " + each.remote.name +
             " has objects that it does not know, such as " + each.unknown_object,
         "none; but they may belong to another cluster with the same id, and deleting the "
         "folder would destroy the objects of both",
         "never delete a tier's folder. If `drumlin admin status` shows this id at no other "
         "living cluster, delete what `drumlin admin tier unused " +
             each.remote.name + "` lists"});
  }
}

void site_shares_id(const Facts& facts, Findings& out) {
  const auto is_tier = [](const store::RemoteState& each) {
    return each.remote.kind == shard::Remote::Kind::kTier;
  };
  if (!facts.site.other.same_id || std::ranges::none_of(facts.remotes, is_tier)) return;
  out.push_back({"both sites have the same cluster id, and so the same folder in each tier",
                 "none; but deleting that folder after the loss of one site would destroy the "
                 "objects of the other",
                 "never delete a tier's folder: `drumlin admin tier unused` lists what may go. A "
                 "standby that is set up anew gets an id of its own"});
}

void site_filling(const Facts& facts, Findings& out) {
  if (!facts.site.paired || facts.site.lag) return;
  out.push_back({"the standby has no complete copy yet",
                 "it serves no reads, and cannot be promoted", kSeeSiteStatus});
}

void site_changing_roles(const Facts& facts, Findings& out) {
  if (facts.site.step.empty() || facts.site.step == "fencing") return;
  out.push_back(
      {fmt::format("the role of this site is changing: {}", facts.site.step),
       "writes may get 503 for some seconds",
       "wait; if a switch does not end because the other site is gone, run `drumlin admin "
       "site promote` at the standby"});
}

constexpr Rule kSiteRules[] = {
    {"site_writes_stopped", Severity::kCritical, site_writes_stopped},
    {"site_fenced", Severity::kCritical, site_fenced},
    {"site_two_writers", Severity::kCritical, site_two_writers},
    {"site_not_fenced", Severity::kWarning, site_not_fenced},
    {"site_lagging", Severity::kWarning, site_lagging},
    {"site_stuck", Severity::kWarning, site_problem},
    {"site_feed_full", Severity::kWarning, site_feed_full},
    {"site_no_way_back", Severity::kWarning, site_no_way_back},
    {"site_keys_differ", Severity::kWarning, site_keys_differ},
    {"site_other_unreadable", Severity::kWarning, site_other_unreadable},
    {"site_shares_id", Severity::kNotice, site_shares_id},
    {"tier_folder_shared", Severity::kNotice, tier_folder_shared},
    {"site_filling", Severity::kNotice, site_filling},
    {"site_changing_roles", Severity::kNotice, site_changing_roles},
};

}  // namespace

std::span<const Rule> site_rules() {
  return kSiteRules;
}

}  // namespace drumlin::node::health
