#include "remote/changes.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/text.h"
#include "remote/abilities.h"
#include "remote/named_servers.h"
#include "remote/survey.h"
#include "remote/tiers/tier_steps.h"
#include "router/site_gate.h"

namespace drumlin::remote {
namespace {

using Kind = shard::Remote::Kind;
using Task = store::ChangeRemote::Task;
using ChangeOutcome = store::RemoteChange::Outcome;

constexpr Duration kCheckTime = 12s;

Status cannot(std::string message) {
  return {Code::kFailedPrecondition, std::move(message)};
}

// Another server would pass the other checks, and then no address would have all bodies.
Status check_has_bodies(Context& c, const shard::Remote& tier, S3Server& server, Instant deadline) {
  for (uint32_t shard = 0; shard < c.router.shards().shards(); ++shard) {
    const auto work = c.read<shard::TierWork>(shard, shard::ReadTierWork{}, deadline);
    DRUMLIN_TRY(work.status());
    const shard::TierUsage* const usage = find_named(work->usage.each, tier.name);
    // The rows of other tiers lie in between.
    for (shard::ReadRelocations query{0, UINT64_MAX, 64}; usage != nullptr && usage->bodies > 0;) {
      DRUMLIN_ASSIGN(const auto rows, c.read<shard::Relocations>(shard, query, deadline));
      if (rows.each.empty()) break;
      for (const shard::Relocation& row : rows.each) {
        if (row.stored && row.stored->id == tier.id && row.failures == 0)
          return check_present(server, row).with_context("it lacks what was moved to this tier");
      }
      query.first = rows.each.back().body.number + 1;
    }
  }
  return {};
}

// A tier with the name, bucket and prefix of a removed one takes over its pending deletions.
Status check_predecessor(Context& c, const TierReader& reader, const shard::Remote& tier) {
  const EntryPtr removed = c.directory.tier_of({tier.name, tier.id, {}});
  if (!removed || removed->record.urls == tier.urls) return {};
  const store::RemoteListing states = survey(c, reader);
  if (!states.complete) return {Code::kUnavailable, "not all shards say what the tier stores"};
  for (const store::RemoteState& state : states.each) {
    if (state.remote.name != tier.name || state.usage.retired == 0) continue;
    return cannot(
        "a removed tier of this name, bucket and prefix still has objects to delete at another "
        "address: choose another prefix, or give --no-check if that server has moved here");
  }
  return {};
}

// What a trial could not find out stays as it was known.
shard::Abilities updated(const shard::Remote& remote, shard::Abilities found) {
  const shard::Abilities& known = remote.abilities;
  if (found.tags == shard::Abilities::Answer::kNotTried) found.tags = known.tags;
  // A tier whose versioning is suspended still has the versions from before.
  if (found.versions == shard::Abilities::Versions::kUnknown ||
      (remote.kind == Kind::kTier && known.versions == shard::Abilities::Versions::kKept)) {
    found.versions = known.versions;
  }
  return found;
}

// Sets the remote's abilities, and returns the warnings.
Result<std::vector<std::string>> try_remote(Context& c, shard::Remote& remote, bool dry_run) {
  shard::Remote unknown = remote;
  unknown.abilities = {.may_be_bucket_host = true};
  const EntryPtr entry = Entry::of(c, unknown, 1);
  const Instant deadline = after(c.runtime.clock(), kCheckTime);
  const auto attempt = [&]() -> Result<std::vector<std::string>> {
    recall_named_servers(c, *entry);
    if (entry->publisher || (dry_run && remote.kind == Kind::kBucket)) {
      DRUMLIN_TRY(entry->publisher ? entry->publisher->check() : entry->server->probe(deadline));
      if (!dry_run) DRUMLIN_TRY(store_named_servers(c, *entry));
      return std::vector<std::string>();
    }
    DRUMLIN_ASSIGN(Trial trial, try_s3_server(c, unknown, *entry->server, deadline));
    if (remote.kind == Kind::kTier)
      DRUMLIN_TRY(check_has_bodies(c, remote, *entry->server, c.deadline()));
    remote.abilities = updated(remote, std::move(trial.abilities));
    return std::move(trial.warnings);
  };
  auto warnings = attempt();
  if (warnings.ok()) return warnings;
  return cannot(fmt::format("{} does not work: {}", remote.name, warnings.status().message()));
}

// An earlier release would ignore these, and so fail, or keep what it should delete.
bool needs_all_nodes_upgraded(const shard::Remote& remote) {
  return !remote.session_token.empty() || !remote.role.empty() || remote.omits_tags ||
         remote.abilities.virtual_hosts ||
         (remote.kind == Kind::kTier &&
          remote.abilities.versions == shard::Abilities::Versions::kKept);
}

// `version`: the version that the stored record must have; 0 if no record may exist.
Status store_record(Context& c, const shard::Remote& remote, std::optional<uint64_t> version) {
  const std::string bucket(shard::kRemotesBucket);
  store::PutObject put{bucket, key_of(remote), {}, Blob(encode(remote)), {}};
  put.terms.when.absent = version == 0U;
  if (version.value_or(0) != 0) put.terms.when.versions = {*version};
  auto stored = c.ask(put);
  if (stored.is(Code::kNotFound)) {
    const Status created = c.ask(store::CreateBucket{bucket, 1}).status();
    if (!created.is(Code::kAlreadyExists)) DRUMLIN_TRY(created);
    stored = c.ask(put);
  }
  DRUMLIN_TRY(stored.status());
  if (stored->outcome == store::Written::Outcome::kDone) return {};
  return {Code::kAborted, "the remote was changed meanwhile: try again"};
}

std::string objects_in_words(const router::TierCensus& census) {
  std::vector<std::string> names;
  for (const std::string& owner : census.owners)
    names.push_back(observe::json_safe(owner));
  const std::string count = fmt::format("{} objects or parts", census.bodies);
  return names.empty() ? count : fmt::format("{} (such as {})", count, join(names, ", "));
}

Result<router::TierCensus> own_census(Context& c, const std::string& tier) {
  return router::take_census(c.runtime, c.router.shards(), tier, c.deadline());
}

// The standby has objects of its own in the tier, and may not have moved them yet.
Result<std::optional<router::TierCensus>> census_of_standby(Context& c, const std::string& tier) {
  auto census = c.other_site->standby_in_tier(tier);
  if (census.ok()) return census;
  return cannot(fmt::format(
      "the standby may still need the tier, and cannot tell ({}). Wait until it has caught up. If "
      "it is gone for good, run `drumlin admin site detach`",
      census.status().message()));
}

// What is moved after the operator has copied the tier's objects would be only on the old server.
Status check_new_address(Context& c, const shard::Remote& remote, const shard::Remote& old) {
  if (old.kind != Kind::kTier || remote.urls == old.urls) return {};
  // Its answer proves that it has got the pause, too.
  DRUMLIN_ASSIGN(const auto standby, census_of_standby(c, old.name));
  if (old.paused) return {};
  const auto own = own_census(c, old.name);
  if (own.ok() && own->bodies == 0 && (!standby || standby->bodies == 0)) return {};
  return cannot(fmt::format(
      "the tier is not paused, so its newest objects may be only at the present address: run "
      "\"drumlin admin tier pause {}\", copy them, set the address, and resume",
      old.name));
}

Status check_unused(Context& c, const shard::Remote& remote) {
  store::ListBuckets list;
  for (bool more = true; more;) {
    DRUMLIN_ASSIGN(const auto page, c.ask(list));
    for (const shard::BucketRecord& bucket : page.buckets) {
      list.after = bucket.name;
      if (remotes_named_by(bucket).contains(remote.name))
        return cannot(
            fmt::format("the rules of the bucket {} name it: change them first", bucket.name));
    }
    more = page.truncated;
  }
  if (remote.kind != Kind::kTier) return {};
  DRUMLIN_ASSIGN(const router::TierCensus own, own_census(c, remote.name));
  if (own.bodies > 0) {
    return cannot(objects_in_words(own) +
                  " belong there: delete them, or move them to another tier");
  }
  DRUMLIN_ASSIGN(const auto standby, census_of_standby(c, remote.name));
  if (!standby || standby->bodies == 0) return {};
  return cannot(objects_in_words(*standby) +
                " of the standby are still there: wait until `drumlin admin tier list` at the "
                "standby shows that it has moved them");
}

Status remove_remote(Context& c, const Entry& old) {
  if (old.record.kind == Kind::kTier) {
    shard::Remote kept = old.record;
    kept.removed = true;
    kept.paused = false;
    DRUMLIN_TRY(store_record(c, kept, std::nullopt));
  }
  store::DeleteObject del{std::string(shard::kRemotesBucket), old.record.name, {}};
  del.terms.when.versions = {old.version};
  forget_named_servers(c, old);
  DRUMLIN_ASSIGN(const auto deleted, c.ask(std::move(del)));
  if (deleted.outcome == store::Written::Outcome::kDone) return {};
  return {Code::kAborted, "the remote was changed meanwhile: try again"};
}

// Completes the wanted record.
Status settle_record(Context& c, shard::Remote& remote, const shard::Remote* old) {
  for (char& letter : remote.sasl)
    letter = letter >= 'a' && letter <= 'z' ? static_cast<char>(letter - 'a' + 'A') : letter;
  if (!remote.prefix.empty() && !remote.prefix.ends_with('/')) remote.prefix += '/';
  remote.removed = false;
  // All nodes must address the bucket alike.
  remote.abilities = {.may_be_bucket_host = !remote.is_broker() &&
                                            c.router.require_level(shard::kRemoteAbilities).ok()};
  if (old != nullptr && remote.urls == old->urls) remote.abilities = old->abilities;
  if (old != nullptr && remote.region != old->region && !remote.abilities.region.empty() &&
      !remote.region.empty()) {
    remote.abilities.region = remote.region;
  }
  remote.paused = old != nullptr && old->paused;
  remote.owner = old != nullptr ? old->owner : c.router.site().known().record.owner;
  if (old == nullptr) {
    if (c.directory.is_webhook(remote.name))
      return {Code::kAlreadyExists, "a webhook of notifications.webhooks has that name"};
    if (c.directory.remotes().size() >= kMaxRemotes)
      return cannot("a cluster has at most 1000 remotes");
    const std::string place = fmt::format("{}/{}/{}", remote.name, remote.bucket, remote.prefix);
    remote.id = (remote.kind == Kind::kTier ? xxh3(place) : c.runtime.secure_u64()) | 1U;
    return {};
  }
  if (remote.kind != old->kind || remote.bucket != old->bucket || remote.prefix != old->prefix)
    return cannot("the kind, bucket and prefix of a remote cannot change: add another remote");
  remote.id = old->id;
  if (remote.source_bucket.empty()) remote.source_bucket = old->source_bucket;
  if (!remote.secret.empty() || old->secret.empty() || !remote.role.empty()) return {};
  // Or else the right to manage remotes would reveal their secrets.
  if (remote.user == old->user && remote.urls == old->urls && remote.sasl == old->sasl) {
    remote.secret = old->secret;
    if (remote.session_token.empty()) remote.session_token = old->session_token;
  } else if (!remote.user.empty() || old->user.empty()) {
    return {Code::kInvalidArgument,
            "with another address, user or mechanism, give the secret again"};
  }
  return {};
}

// Whether the keys of `copies` find an object that was written to the tier.
Result<bool> share_bucket(Context& c, const shard::Remote& tier, const shard::Remote& copies) {
  const Instant deadline = after(c.runtime.clock(), kCheckTime);
  const auto send = [&](const shard::Remote& to, const char* method, const std::string& name) {
    const EntryPtr entry = Entry::of(c, to, 1);
    transfer::Request request = entry->server->request(method, name);
    request.deadline = deadline;
    return entry->server->client().send(request).status();
  };
  const std::string name = name_for_trial(c, tier);
  DRUMLIN_TRY(send(tier, "PUT", name));
  const Status found = send(copies, "HEAD", name);
  DRUMLIN_TRY(delete_object(*Entry::of(c, tier, 1), TierDeletion::of_trial(name)));
  if (!found.is(Code::kNotFound)) DRUMLIN_TRY(found);
  return found.ok();
}

// Users choose the keys of their copies, and could overwrite the only copy of a moved body.
// `asks_servers`: a server may have several addresses.
Status check_apart(Context& c, const shard::Remote& remote, bool asks_servers) {
  std::vector<shard::Remote> others;  // the directory can change while a server is asked
  for (const auto& [key, entry] : c.directory.remotes()) {
    const shard::Remote& other = entry->record;
    if (other.kind != remote.kind && !other.is_broker() && !other.removed &&
        other.bucket == remote.bucket)
      others.push_back(other);
  }
  for (const shard::Remote& other : others) {
    Result<bool> shares = other.urls == remote.urls;
    if (!*shares && asks_servers) {
      shares = remote.kind == Kind::kTier ? share_bucket(c, remote, other)
                                          : share_bucket(c, other, remote);
    }
    if (!shares.ok()) {
      return cannot(fmt::format(
          "{} has a bucket of that name, and it cannot be checked whether that is the same: {}",
          other.name, shares.status().message()));
    }
    if (!*shares) continue;
    return cannot(fmt::format(
        "{} uses that bucket, and a tier cannot share one with replication: choose another bucket",
        other.name));
  }
  return {};
}

bool connects_alike(const shard::Remote& one, const shard::Remote& other) {
  const auto fields = [](const shard::Remote& it) {
    return std::tie(it.urls, it.user, it.secret, it.session_token, it.role, it.region,
                    it.storage_class, it.topic, it.sasl);
  };
  return fields(one) == fields(other);
}

Result<ChangeOutcome> put_remote(Context& c, const TierReader& reader, store::ChangeRemote& request,
                                 const EntryPtr& old, std::vector<std::string>& warnings) {
  shard::Remote& remote = request.remote;
  if (old && request.task == Task::kCreate)
    return Status(Code::kAlreadyExists, fmt::format("the remote {} exists", remote.name));
  DRUMLIN_TRY(settle_record(c, remote, old ? &old->record : nullptr));
  DRUMLIN_TRY(check_remote(remote));
  if (old && remote == old->record) return ChangeOutcome::kUnchanged;
  DRUMLIN_TRY(c.router.require_level(shard::kRemotes));
  DRUMLIN_TRY(check_apart(c, remote, false));
  if (request.checks && !old) DRUMLIN_TRY(check_predecessor(c, reader, remote));
  if (request.checks && !(old && connects_alike(remote, old->record))) {
    DRUMLIN_ASSIGN(warnings, try_remote(c, remote, request.dry_run));
  }
  if (needs_all_nodes_upgraded(remote))
    DRUMLIN_TRY(c.router.require_level(shard::kRemoteAbilities));
  if (request.checks && !(old && old->record.urls == remote.urls))
    DRUMLIN_TRY(check_apart(c, remote, true));
  if (old) DRUMLIN_TRY(check_new_address(c, remote, old->record));
  if (!request.dry_run) DRUMLIN_TRY(store_record(c, remote, old ? old->version : 0));
  return old ? ChangeOutcome::kChanged : ChangeOutcome::kCreated;
}

Result<ChangeOutcome> check_again(Context& c, store::ChangeRemote& request, const Entry& old,
                                  std::vector<std::string>& warnings) {
  // A standby must not write among the copies of its primary, and cannot change the record.
  const bool only_looks = request.dry_run || !c.router.site().takes_writes();
  const bool is_ours = old.record.owner == c.router.site().known().record.owner;
  DRUMLIN_ASSIGN(warnings, try_remote(c, request.remote, only_looks || !is_ours));
  DRUMLIN_TRY(check_apart(c, old.record, true));
  if (only_looks || request.remote == old.record) return ChangeOutcome::kUnchanged;
  Status stored = needs_all_nodes_upgraded(request.remote)
                      ? c.router.require_level(shard::kRemoteAbilities)
                      : Status();
  if (stored.ok()) stored = store_record(c, request.remote, old.version);
  if (!stored.ok()) warnings.push_back("what it can do was not stored: " + stored.message());
  return ChangeOutcome::kUnchanged;
}

Result<ChangeOutcome> act_on(Context& c, store::ChangeRemote& request, const Entry& old,
                             std::vector<std::string>& warnings) {
  request.remote = old.record;
  if (request.task == Task::kCheck) return check_again(c, request, old, warnings);
  if (request.task == Task::kRemove) DRUMLIN_TRY(check_unused(c, old.record));
  // Also without a change it is stored: its new version starts a scan.
  request.remote.paused = request.task == Task::kPause;
  if (request.task == Task::kResume) request.remote.owner = c.router.site().known().record.owner;
  if (!request.dry_run) {
    DRUMLIN_TRY(request.task == Task::kRemove ? remove_remote(c, old)
                                              : store_record(c, request.remote, old.version));
  }
  return ChangeOutcome::kChanged;
}

}  // namespace

Result<store::RemoteChange> change_remote(Context& c, const TierReader& reader,
                                          store::ChangeRemote request) {
  // This node may not have heard of a fork yet, which changes the owner.
  if (c.router.site().known().record.revision != 0)
    DRUMLIN_TRY(c.router.site().read(c.deadline()).status());
  DRUMLIN_TRY(c.directory.refresh());
  const EntryPtr old = c.directory.find(request.remote.name);
  const bool puts = request.task == Task::kCreate || request.task == Task::kPut;
  if (!old && (!puts || request.if_version))
    return Status(Code::kNotFound, "there is no remote of that name");
  if (request.if_version && *request.if_version != old->version)
    return Status(Code::kAborted, "the remote was changed meanwhile: try again");
  std::vector<std::string> warnings;
  DRUMLIN_ASSIGN(const ChangeOutcome outcome, puts ? put_remote(c, reader, request, old, warnings)
                                                   : act_on(c, request, *old, warnings));
  c.directory.refresh().ignore();
  request.remote.clear_secrets();
  return store::RemoteChange{outcome, std::move(request.remote), std::move(warnings)};
}

}  // namespace drumlin::remote
