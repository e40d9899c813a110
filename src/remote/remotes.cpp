#include "remote/remotes.h"

#include <algorithm>
#include <utility>

#include "base/search.h"
#include "base/tenant.h"
#include "remote/changes.h"
#include "remote/delivery_loop.h"
#include "remote/survey.h"
#include "remote/tiers/tier_mover.h"
#include "remote/tiers/unused_objects.h"
#include "remote/undelivered.h"

namespace drumlin::remote {
namespace {

constexpr Duration kRefreshEvery = 2s;
constexpr Duration kSurveyEvery = 10s;
// Without any remote, a survey can only find rules that were restored without theirs.
constexpr Duration kIdleSurveyEvery = 5min;

// The shard that knows of an error may be one of those that have not answered.
void keep_errors(const store::RemoteListing& known, store::RemoteListing& partial) {
  for (const store::RemoteState& old : known.each) {
    if (old.error.empty()) continue;
    store::RemoteState* const state = find_or_null(partial.each, [&](const auto& each) {
      return each.remote.name == old.remote.name && each.remote.id == old.remote.id &&
             each.remote.removed == old.remote.removed;
    });
    if (state == nullptr || (!state->error.empty() && state->failed >= old.failed)) continue;
    state->error = old.error;
    state->remedy = old.remedy;
    state->failed = std::max(state->failed, old.failed);
  }
}

}  // namespace

struct Remotes::Parts {
  Context c;
  DeliveryLoop deliveries{c};
  TierReader reader{c};
  TierMover mover{c, reader};
  store::RemoteListing known = {};
};

Remotes::Remotes(Runtime& runtime, observe::Observer observer, router::Origin origin,
                 router::Router& router, const replica::LocalReplicas& local, Settings settings)
    // NOLINTNEXTLINE(modernize-make-unique): an aggregate that cannot be moved
    : parts_(new Parts{{runtime, observer, origin, router, local, std::move(settings)}}) {
  router.attach(*this);
  undelivered_messages(observer.metrics);
  missed_changes(observer.metrics);
}

Remotes::~Remotes() = default;

void Remotes::start(router::OtherSite& other_site) {
  parts_->c.other_site = &other_site;
  Runtime& runtime = parts_->c.runtime;
  runtime.spawn("remotes", [this] { watch(); });
  runtime.spawn("delivery loop", [this] { parts_->deliveries.run(); });
  runtime.spawn("tiers", [this] { parts_->mover.run(); });
}

void Remotes::stop() {
  parts_->c.stopping.cancel();
  parts_->c.directory.stop();
}

void Remotes::watch() {
  Context& c = parts_->c;
  Instant surveyed = c.runtime.clock().now() - kSurveyEvery;
  while (c.runtime.sleep_for(kRefreshEvery, &c.stopping).ok()) {
    if (!c.directory.refresh().ok()) {
      parts_->known.complete = false;
      continue;
    }
    const bool is_idle = c.directory.remotes().empty() && parts_->known.each.empty();
    if (c.runtime.clock().now() - surveyed < (is_idle ? kIdleSurveyEvery : kSurveyEvery)) continue;
    note_survey(survey(c, parts_->reader));
    surveyed = c.runtime.clock().now();
  }
}

void Remotes::note_survey(store::RemoteListing listing) {
  if (!listing.complete) keep_errors(parts_->known, listing);
  for (store::RemoteState& state : listing.each)
    state.unknown_object = parts_->mover.unknown_object_in(key_of(state.remote));
  publish_gauges(parts_->c.observer.metrics, listing);
  parts_->known = std::move(listing);
}

Result<router::RemoteRecords> Remotes::read_tiers() {
  Directory& directory = parts_->c.directory;
  DRUMLIN_TRY(directory.refresh());
  router::RemoteRecords out;
  for (const auto& [key, entry] : directory.remotes()) {
    if (entry->record.kind == shard::Remote::Kind::kTier)
      out.each.push_back({key, shard::encode(entry->record), entry->version});
  }
  return out;
}

const store::RemoteListing& Remotes::known() const {
  return parts_->known;
}

Result<schema::UndeliveredPage> Remotes::undelivered(Task task, const std::string& bucket,
                                                     const std::string& after) {
  return handle_undelivered(parts_->c, task, bucket, after);
}

Result<schema::UnusedObjects> Remotes::unused(const std::string& tier, const std::string& folder,
                                              const std::string& after) {
  return list_unused_objects(parts_->c, tier, folder, after);
}

Result<store::RemoteListing> Remotes::on(store::ListRemotes& request, const store::Call& call) {
  Context& c = parts_->c;
  DRUMLIN_TRY(auth::authorize(call.access, {}));
  DRUMLIN_TRY(c.directory.refresh());
  if (request.with_state) {
    note_survey(survey(c, parts_->reader));
    return parts_->known;
  }
  store::RemoteListing out = list_records(c);
  std::erase_if(out.each, [](const store::RemoteState& each) { return each.remote.removed; });
  return out;
}

Result<store::RemoteListing> Remotes::on(store::ListUsableRemotes& request,
                                         const store::Call& call) {
  Context& c = parts_->c;
  DRUMLIN_TRY(c.directory.refresh());
  DRUMLIN_ASSIGN(const auto bucket, c.ask(store::GetBucket{request.bucket}));
  const std::set<std::string> named = remotes_named_by(bucket);
  const auth::Principal& who = call.access.who;
  const bool administers = auth::authorize(who, store::kManageRemotes, {}, call.access.in).ok();
  const bool is_user = who.kind == auth::Principal::Kind::kUser;
  store::RemoteListing out = list_records(c);
  std::erase_if(out.each, [&](const store::RemoteState& each) {
    const shard::Remote& remote = each.remote;
    const bool is_open = is_user && (contains(remote.tenants, shard::kAllTenants) ||
                                     contains(remote.tenants, tenant_of_name(who.name)));
    return remote.removed || !(administers || is_open || named.contains(remote.name));
  });
  return out;
}

Result<store::RemoteChange> Remotes::on(store::ChangeRemote& request, const store::Call& call) {
  DRUMLIN_TRY(auth::authorize(call.access, {}));
  return change_remote(parts_->c, parts_->reader, std::move(request));
}

Result<Blob> Remotes::read_from_tier(const shard::Relocation& body, const ChunkRead& read) {
  return parts_->reader.read(body, read);
}

bool Remotes::requires_restore(std::string_view tier) const {
  const EntryPtr found = parts_->c.directory.find(tier);
  return found && found->record.restore_required;
}

}  // namespace drumlin::remote
