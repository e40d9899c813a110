// Every change of a site's role. Pure: a function gets what shard 0 has, and returns what it is to
// store by compare-and-set, or why nothing may change. tests/site/role_enumeration_test.cpp
// searches all histories of three clusters.
//
//   alone --follow--> standby --promote--> alone, and calls the former primary until it is fenced
//   primary --switch--> frozen --> standby         standby --switch--> frozen --> primary
//   primary --> fenced --follow--> standby         standby or fenced --detach--> alone, as a fork
//
// Clusters with one SiteRecord::owner continue one history, and only one of them may take writes.
// When two that take writes meet, the one with the lower epoch is fenced. But a standby that its
// primary had detached was meant to be apart, so its promotion makes a fork instead.
#pragma once

#include <optional>
#include <string>
#include <vector>

#include "site/protocol.h"

namespace drumlin::site {

using shard::ChangeSite;
using shard::SiteView;

// Does to the view what shard 0 does to its rows, except for the revision.
void apply_change(SiteView& site, ChangeSite change);

// --- Commands of operators. kFailedPrecondition, with a message for them

Result<ChangeSite> begin_switch(const SiteView& site);
Result<ChangeSite> begin_promotion(const SiteView& site);
Result<ChangeSite> begin_verification(const SiteView& site);
// Nothing: there is nothing to detach. `new_owner`: a random number, for a fork.
Result<std::optional<ChangeSite>> detach(const SiteView& site, uint64_t new_owner);
// An empty cluster takes no writes while it enrols. `new_pair`: a random name.
ChangeSite begin_enrolment(const SiteView& site, const std::vector<std::string>& primary,
                           const std::string& new_pair);
// The primary has accepted `asked`. `record`: the site's, with the link to that primary.
ChangeSite become_standby(const SiteView& site, shard::SiteRecord record, const Enrol& asked,
                          const Enrolled& primary);

// --- Steps of the leader of shard 0

// Completes a promotion, or the detachment of a standby.
ChangeSite end_following(const SiteView& site, uint64_t new_owner);
// The standby has all writes of the frozen primary, or gives its step up.
ChangeSite begin_yield(const SiteView& site);
ChangeSite give_up_step(const SiteView& site, std::string why);
// The primary has stepped down. `start`: as Yield::start.
ChangeSite end_switch(const SiteView& site, const shard::Cut& start);
// A frozen site takes writes again, as the other has not gone on.
ChangeSite thaw(const SiteView& site);
ChangeSite end_fencing(const SiteView& site);

// --- Requests of another site. Where the change is optional, the request was obeyed before

Status check_is_primary(const shard::SiteRecord& record, uint64_t epoch);
// These two check only roles and histories.
Status check_takes_standby(const SiteView& site, const std::string& pair);
Status check_enrolment(const SiteView& site, const std::string& pair, const Enrol& request);
// `cluster`: the id of this one.
Enrolled answer_to_enrolment(const SiteView& site, const std::string& pair,
                             const std::string& cluster);
// REQUIRES: the checks have passed.
ChangeSite accept_standby(const SiteView& site, const std::string& pair, const std::string& key,
                          const Enrol& request, Enrolled answer);
Result<std::optional<ChangeSite>> freeze(const SiteView& site, const Freeze& request);
Result<std::optional<ChangeSite>> step_down(const SiteView& site, const Yield& request,
                                            WallTime now);
Result<std::optional<ChangeSite>> obey_promotion(const SiteView& site, const FencePeer& request);
// `kept`: what the successor has of this site's log; without shards if that is not known.
ChangeSite fence(const SiteView& site, uint64_t epoch, shard::Cut kept);
// The primary's side of a detachment.
ChangeSite forget_partner(const SiteView& site, uint64_t new_owner);

// --- Greetings

// Whether the pair is the present one.
bool is_partner(const shard::SiteRecord& record, const std::string& pair);
// Null if the pair is the present one, or unknown.
const shard::FormerSite* find_former(const SiteView& site, const std::string& pair);
bool knows_pair(const SiteView& site, const std::string& pair);
// Whether the site answers a greeting in that pair. It does if it knows the pair, or if the other
// continues its history: then this site has started from a directory from before the pairing.
// `cluster`, here and below: the id of this one.
bool accepts_greeting(const SiteView& site, const std::string& pair, const std::string& cluster,
                      const Standing& other);
// What the site says to the other member of that pair.
Standing standing_of(const SiteView& site, const std::string& pair, const std::string& cluster);
// What follows from the other's standing. `key`: the one that the greeting was signed with.
// REQUIRES: accepts_greeting().
std::optional<ChangeSite> react(const SiteView& site, const std::string& pair,
                                const std::string& key, const std::string& cluster,
                                const Standing& other, uint64_t new_owner);

}  // namespace drumlin::site
