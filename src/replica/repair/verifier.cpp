#include "replica/repair/verifier.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/concurrency/no_yield.h"
#include "replica/coding/coder.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/body_owners.h"

namespace drumlin::replica {
namespace {

constexpr Duration kLook = 100ms;
constexpr Duration kPause = 1s;
constexpr Duration kRepairPatience = 60s;
constexpr Duration kLeaderPatience = 10s;
constexpr Duration kRestoreTimeout = 20s;
constexpr size_t kMaxNamed = 2048;   // the objects of two packs
constexpr size_t kMaxUnchecked = 4;  // shards, which mostly have one cause

void add_names(const std::vector<std::string>& more, std::set<std::string>& names) {
  for (size_t i = 0; i < more.size() && names.size() < kMaxNamed; ++i)
    names.insert(more[i]);
}

}  // namespace

Status Verifier::begin(Task task) {
  const NoYield no_yield;
  if (report_.running) return {Code::kFailedPrecondition, "a verification is under way"};
  report_ = {};
  report_.task = task;
  report_.running = true;
  std::vector<Group*> held;
  for (const auto& [id, group] : groups_) {
    if (group->life().held()) held.push_back(group.get());
  }
  report_.shards = static_cast<uint32_t>(held.size());
  services_.runtime.spawn("verify", [this, held = std::move(held)] { run(held); });
  return {};
}

Verifier::Report Verifier::report() const {
  Report out = report_;
  if (reading_) out.read = scrub_.report();
  // The scrub also passes over the shards that this node does not hold.
  out.read.shards = out.read.shards * out.shards / groups_.size();
  return out;
}

void Verifier::run(const std::vector<Group*>& held) {
  drives::BodyFiles* const files = services_.files;
  const uint64_t drive_changes = files == nullptr ? 0 : files->drives().changes();
  if (coder_ != nullptr) coder_->look_for_strays();
  std::vector<Group*> incomplete;
  for (Group* const group : held) {
    if (stop_.cancelled()) return;
    const Census census = check(*group);
    ++report_.shards_done;
    const bool lost = !group->life().loss().empty();
    report_.lost += lost ? 1 : 0;
    report_.incomplete += census.lacking.size();
    report_.orphans += census.orphans.size();
    report_.drafts += census.drafts;
    if (lost || !census.lacking.empty()) incomplete.push_back(group);
    const bool amiss = !census.lacking.empty() || (report_.task.repair && !census.orphans.empty());
    if (amiss) upkeep_.reconcile(static_cast<uint32_t>(group->id().value()));
  }
  if (report_.task.repair && !await_repair(std::move(incomplete))) return;
  if (!check_files()) return;
  if (report_.task.deep && !read_all()) return;
  if (coder_ != nullptr && services_.cluster.coding().changes != 0 && !check_coded()) return;
  if (files != nullptr && files->drives().changes() != drive_changes)
    report_.unchecked.emplace_back("the files of a drive that came or went during the check");
  repair_.rename_unrepairable();
  check_inline_bodies();
  report_.unrepairable = repair_.unrepairable();
  report_.lost_rows = repair_.lost_rows();
  report_.running = false;
}

// Returns false if the node stops. Clients may write to these shards meanwhile, so progress means
// that the number of missing chunks reaches a new minimum.
bool Verifier::await_repair(std::vector<Group*> incomplete) {
  uint64_t least = UINT64_MAX;
  Instant deadline = after(services_.runtime.clock(), kRepairPatience);
  while (!std::ranges::all_of(incomplete, [](const auto& each) { return each->life().alone(); }) &&
         services_.runtime.clock().now() < deadline) {
    if (!services_.runtime.sleep_for(kPause, &stop_).ok()) return false;
    uint64_t bodies = 0;
    uint64_t missing = 0;
    uint32_t shards = 0;
    report_.incomplete_objects.clear();
    std::erase_if(incomplete, [&](Group* group) {
      const Census census = check(*group);
      const bool lost = !group->life().loss().empty();
      shards += lost ? 1 : 0;
      bodies += census.lacking.size();
      missing += census.lacking_chunks + (lost ? 1 : 0);
      return !lost && census.lacking.empty();
    });
    report_.lost = shards;
    report_.incomplete = bodies;
    if (missing < least) deadline = after(services_.runtime.clock(), kRepairPatience);
    least = std::min(least, missing);
  }
  return true;
}

// Returns false if the node stops.
bool Verifier::check_files() {
  if (!file_checker_.check_now(stop_)) return false;
  // A deep check repairs too, and any check waits for files that have just been copied back. All go
  // on for as long as values arrive.
  bool repairs =
      report_.task.repair || report_.task.deep || repair_.missing().files().have_returned;
  while (repairs && !repair_.missing().files().lost.empty()) {
    const uint64_t restored = repair_.tally().restored;
    (void)repair_.restore_lost(after(services_.runtime.clock(), kRestoreTimeout));
    if (!file_checker_.check_now(stop_)) return false;
    repairs = repair_.tally().restored > restored;
  }
  report_.files = repair_.faulty_files();
  if (!report_.files.error.empty())
    report_.unchecked.push_back("the files of bodies: " + report_.files.error);
  return true;
}

void Verifier::check_inline_bodies() {
  const Result<size_t> open = repair_.restore_absent();
  if (!open.ok() && report_.wrong.empty())
    report_.unchecked.push_back("whether all small bodies are here: " + open.status().message());
  if (open.ok() && *open > 0) {
    report_.unchecked.push_back(fmt::format(
        "{} small bodies that are missing here: start all nodes, and make room on this one",
        *open));
  }
}

// Returns false if the node stops.
bool Verifier::read_all() {
  const uint64_t number = scrub_.begin();
  reading_ = true;
  while (scrub_.last().number < number) {
    if (!services_.runtime.sleep_for(kLook, &stop_).ok()) return false;
  }
  reading_ = false;
  report_.read = scrub_.last();
  if (report_.read.unread > 0)
    report_.unchecked.push_back(
        fmt::format("{} files whose drive did not answer", report_.read.unread));
  return true;
}

// Only a shard's leader knows whether this node holds one of its slots, so all are asked. Returns
// false if the node stops.
bool Verifier::check_coded() {
  const Clock& clock = services_.runtime.clock();
  std::vector<Result<InspectedShard>> shards(groups_.size(), Status(Code::kCancelled));
  Instant deadline = kNever;
  for (uint64_t least = UINT64_MAX; clock.now() < deadline;) {
    const auto is_open = [&](const Result<InspectedShard>& shard) {
      return !shard.ok() || (report_.task.repair && shard->incomplete > 0);
    };
    uint64_t incomplete = 0;
    for (uint32_t shard = 0; shard < shards.size() && !stop_.cancelled(); ++shard) {
      if (is_open(shards[shard])) shards[shard] = coder_->inspect(shard);
      if (shards[shard].ok() && report_.task.repair) incomplete += shards[shard]->incomplete;
    }
    if (std::ranges::none_of(shards, is_open)) break;
    if (incomplete < least)
      deadline = clock.now() + (incomplete > 0 ? kRepairPatience : kLeaderPatience);
    least = std::min(least, incomplete);
    if (!services_.runtime.sleep_for(kPause, &stop_).ok()) return false;
  }
  std::vector<uint32_t> unanswered;
  for (uint32_t shard = 0; shard < shards.size(); ++shard) {
    if (!shards[shard].ok()) {
      unanswered.push_back(shard);
      continue;
    }
    report_.unreadable += shards[shard]->unreadable;
    report_.incomplete_coded += shards[shard]->incomplete;
    report_.degraded += shards[shard]->degraded;
    add_names(shards[shard]->unreadable_objects, report_.unreadable_objects);
    add_names(shards[shard]->incomplete_objects, report_.incomplete_coded_objects);
  }
  if (!unanswered.empty()) {
    report_.unchecked.push_back(fmt::format("the fragments of {} shards, such as shard {}: {}",
                                            unanswered.size(), unanswered.front(),
                                            shards[unanswered.front()].status().message()));
  }
  return true;
}

void Verifier::name_owners(Group& group, const std::vector<uint64_t>& bodies,
                           std::set<std::string>& names) {
  if (bodies.empty()) return;
  std::set<shard::BodyName> wanted;
  for (const uint64_t body : bodies)
    wanted.insert({body, true});
  const shard::Keys keys = group.applier().keys();
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  Result<shard::BodyOwners> found =
      services_.runtime.offload([&] { return owners_of(*view, keys, wanted); });
  if (!found.ok()) return;
  for (const auto& [body, owner] : *found) {
    if (names.size() < kMaxNamed) names.insert(owner);
  }
}

// Under load, the slowest replica always has some entries before their bodies. Those count only if
// they do not arrive in the usual time, after which they leave that state.
Result<Census> Verifier::take_census(Group& group) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  const MissingBodies& missing = repair_.missing();
  const std::set<uint64_t> arriving = missing.in_state(shard, MissingBodies::State::kArriving);
  DRUMLIN_ASSIGN(Census census, Census::take(services_, group));
  // A replica that has left its shard since the check began needs no body any more.
  if (!group.life().held()) return Census();
  std::erase_if(census.lacking, [&](const shard::LargeBody& body) {
    if (!arriving.contains(body.number)) return false;
    while (missing.in_state(shard, MissingBodies::State::kArriving).contains(body.number)) {
      if (!services_.runtime.sleep_for(kLook, &stop_).ok()) return false;
    }
    return !missing.contains(shard, body.number);
  });
  return census;
}

// Unreadable or contradictory data is noted in the report.
Census Verifier::check(Group& group) {
  const auto shard = static_cast<uint32_t>(group.id().value());
  Result<Census> census = take_census(group);
  const shard::Keys keys = group.applier().keys();
  const auto view = services_.kv.snapshot(kv::Access::kBlocking);
  Result<std::string> owners =
      services_.runtime.offload([&] { return shard::check_rows(*view, keys); });
  std::vector<uint64_t> lacking;
  for (size_t i = 0; census.ok() && i < census->lacking.size(); ++i)
    lacking.push_back(census->lacking[i].number);
  name_owners(group, lacking, report_.incomplete_objects);
  // A directory that cannot be listed says nothing about the metadata.
  const bool is_unchecked = !census.ok() && !census.is(Code::kCorrupt);
  if (is_unchecked && report_.unchecked.size() < kMaxUnchecked) {
    std::string what =
        fmt::format("the large bodies of shard {}: {}", shard, census.status().message());
    if (!std::ranges::contains(report_.unchecked, what))
      report_.unchecked.push_back(std::move(what));
  }
  std::string wrong = census.ok() || is_unchecked ? "" : census.status().message();
  if (wrong.empty()) wrong = owners.ok() ? *owners : owners.status().message();
  if (!wrong.empty() && report_.wrong.empty()) {
    report_.wrong = "shard " + std::to_string(shard) + ": " + wrong;
  }
  return census.ok() ? std::move(*census) : Census();
}

}  // namespace drumlin::replica
