#include "replica/collector/collector.h"

#include <algorithm>
#include <set>

#include "replica/coding/decisions.h"
#include "replica/collector/read_back.h"
#include "replica/group.h"
#include "replica/repair/check_interval.h"

namespace drumlin::replica {
namespace {

using drives::Testimony;
using shard::Verdict;

constexpr Duration kCollectorTick = 250ms;
constexpr Duration kIncompleteBodyPause = 10s;
constexpr Duration kJudgeTimeout = 5s;
constexpr Duration kAskAgainAfter = 2s;
// Each question about strays makes all holders list their files, so the pauses between the
// questions grow up to this, and further with the files of the shard.
constexpr Duration kMaxReleasePause = 16s;
constexpr Duration kReleasePausePerFile = 100ms;
constexpr Duration kIdleAfter = 60s;  // a partial file without new chunks
constexpr Duration kIdleFilesPause = 20s;
constexpr size_t kJudgedAtOnce = 1024;
constexpr size_t kMaxStraysInMessage = 64 << 10;

shard::FragmentName fragment_name_of(const drives::FileId& id) {
  return {id.body, id.attempt, id.slot, id.assignment};
}

// Visits runs of at most `max` files, until `visit` returns false.
template <typename Visit>
void in_batches(const std::vector<drives::FileId>& files, size_t max, const Visit& visit) {
  for (auto first = files.begin(); first != files.end();) {
    const auto end = first + std::min(static_cast<ptrdiff_t>(max), files.end() - first);
    if (!visit(std::vector(first, end))) return;
    first = end;
  }
}

// The voters of the shard's present history would call the fragments of the other one garbage.
bool is_set_aside(const Services& services, uint32_t shard) {
  return services.superblock.get().has_loss(GroupId(shard), wal::Loss::Cause::kSetAside);
}

}  // namespace

std::vector<NodeId> possible_leaders(const Services& services, uint32_t shard) {
  const ShardPlacement& placement = services.cluster.placement_of(GroupId(shard));
  raft::Nodes all = placement.holders;
  all.insert(placement.voters.begin(), placement.voters.end());
  return {all.begin(), all.end()};
}

Collector::Collector(Services& services, const Groups& groups, ChunkUpkeep& upkeep, Chunks& chunks,
                     CopyProof& proof)
    : services_(services),
      groups_(groups),
      upkeep_(upkeep),
      chunks_(chunks),
      proof_(proof),
      strays_(services, groups, chunks, proof),
      listing_(services.runtime.scheduler(), services.runtime.clock()),
      removed_(services.observer.metrics.counter("drumlin_fragments_removed_total",
                                                 "Fragments that were deleted as garbage")) {
  upkeep.on_coded([this](uint32_t shard, const std::vector<uint64_t>& bodies) {
    work_[shard].coded.insert_range(bodies);
    work_[shard].coded_due = {};
  });
}

void Collector::check(const CheckFragments& hint) {
  Work& work = work_[hint.shard];
  for (const shard::FragmentName& name : hint.fragments) {
    if (name.attempt != 0) work.files[file_of(hint.shard, name)] = {++doubts_};
  }
  if (hint.fragments.empty()) work.unlisted = true;
  work.applied = std::max(work.applied, hint.applied);
  work.due = {};
}

void Collector::check_later(uint32_t shard, const shard::FragmentName& fragment) {
  Work& work = work_[shard];
  work.files[file_of(shard, fragment)] = {++doubts_};
  work.due = std::min(work.due, after(services_.runtime.clock(), services_.options.leftovers));
}

void Collector::check_all() {
  for (auto& [shard, work] : work_)
    check({shard, 0, {}});
}

void Collector::drives_changed() {
  for (auto& [shard, work] : work_)
    work.judged = false;
  check_all();
  strays_.forget_damage();
  for (const auto& [id, group] : groups_) {
    if (group->life().vacant()) replica_dropped(static_cast<uint32_t>(id.value()));
  }
}

void Collector::replica_dropped(uint32_t shard, Strays::Origin origin) {
  strays_.set_origin(shard, origin);
  work_[shard].copies_in_doubt = ++doubts_;
  work_[shard].copies_due = {};
}

size_t Collector::shards_with_stray_copies() const {
  return static_cast<size_t>(std::ranges::count_if(
      work_, [](const auto& each) { return each.second.copies_in_doubt != 0; }));
}

size_t Collector::unjudged_shards() const {
  if (services_.files == nullptr || services_.cluster.coding().changes == 0) return 0;
  const auto judged =
      std::ranges::count_if(work_, [](const auto& each) { return each.second.judged; });
  return services_.cluster.shards() - static_cast<size_t>(judged);
}

size_t Collector::stray_slots() const {
  size_t out = 0;
  for (const auto& [shard, work] : work_)
    out += work.stray_slots;
  return out;
}

void Collector::run(Cancellation& stop) {
  Runtime& runtime = services_.runtime;
  // In a fiber of its own, so that a silent holder does not delay the other files.
  runtime.spawn("coded copies", [this, &runtime, &stop] {
    while (services_.files != nullptr && runtime.sleep_for(2 * kCollectorTick, &stop).ok()) {
      for (const auto& [shard, work] : work_)
        collect_coded_copies(shard, stop);
    }
  });
  for (Instant idle_due{}; runtime.sleep_for(kCollectorTick, &stop).ok();) {
    if (services_.files != nullptr && runtime.clock().now() >= idle_due) {
      close_idle_files();
      idle_due = after(runtime.clock(), kIdleFilesPause);
    }
    for (auto each = work_.begin(); each != work_.end() && !stop.cancelled(); ++each) {
      if (each->second.copies_in_doubt != 0) collect_copies(each->first, stop);
    }
    if (services_.files == nullptr || services_.cluster.coding().changes == 0) continue;
    for (uint32_t shard = 0; shard < services_.cluster.shards() && !stop.cancelled(); ++shard)
      collect_fragments(shard, stop);
  }
}

// The partial file of a needed body may have chunks that no other node has any more.
void Collector::close_idle_files() {
  for (const drives::FileId& id :
       services_.files->idle_since(services_.runtime.clock().now() - kIdleAfter)) {
    services_.files->close_partial(id);
    if (!id.is_copy()) {
      work_[id.shard].files.try_emplace(id, Doubt{.number = ++doubts_, .partial = true});
      work_[id.shard].due = {};
    } else if (groups_.at(GroupId(id.shard))->life().vacant()) {
      replica_dropped(id.shard, strays_.origin(id.shard));
    } else {
      upkeep_.remove_if_gone(id.shard, id.body);
    }
  }
}

void Collector::collect_copies(uint32_t shard, Cancellation& stop) {
  const Clock& clock = services_.runtime.clock();
  Work& work = work_[shard];
  const Instant began = clock.now();
  if (began < work.copies_due) return;
  const uint64_t doubt = work.copies_in_doubt;
  const bool cleared = strays_.clear(shard, stop);
  if (work.copies_in_doubt != doubt) return;  // files may have appeared meanwhile
  work.copies_due = after(clock, std::max(kAskAgainAfter / 2, clock.now() - began));
  if (cleared) work.copies_in_doubt = 0;
}

void Collector::collect_coded_copies(uint32_t shard, const Cancellation& stop) {
  Work& work = work_[shard];
  if (work.coded.empty() || services_.runtime.clock().now() < work.coded_due) return;
  std::set<uint64_t> bodies = std::exchange(work.coded, {});
  // The newest first. After one failure the others could each wait for the same silent holder.
  const auto release = [&](const auto& ask, Duration delay) {
    std::vector<drives::DeletionProof> proofs;
    for (; !bodies.empty() && !stop.cancelled(); bodies.erase(*bodies.rbegin())) {
      const uint64_t body = *bodies.rbegin();
      const auto proof = decide(file_of_copy(shard, body), ask(body), drives::Quorum::kAll).proof;
      if (!proof) break;
      proofs.push_back(*proof);
    }
    upkeep_.remove_coded(proofs, delay);
  };
  // These copies need not wait for their readers, who go on with the fragments.
  release([&](uint64_t body) { return proof_.fragments().ask_holders(shard, body); }, Duration());
  if (bodies.empty() || stop.cancelled()) return;
  services_.runtime.probe("chunks.coded_body_incomplete");
  const Result<bool> suffice = proof_.fragments().all_readable(shard);
  const std::vector leader{suffice.ok() && *suffice ? Testimony::kStored : Testimony::kUnknown};
  release([&](uint64_t /*body*/) { return leader; }, chunks_.readers().delay(shard));
  // More may have come during the check, and those are due at once.
  if (work.coded.empty() && !bodies.empty())
    work.coded_due = after(services_.runtime.clock(), suffice.ok() ? kIncompleteBodyPause : 1s);
  work.coded.merge(bodies);
}

void Collector::collect_fragments(uint32_t shard, Cancellation& stop) {
  Work& work = work_[shard];
  const Instant began = services_.runtime.clock().now();
  if (began >= work.all_due) check({shard, 0, {}});
  if (began < work.due || is_set_aside(services_, shard)) return;
  const bool all = work.unlisted;
  work.due = kNever;
  judge_doubts(shard, stop);
  std::set<uint32_t> slots;
  for (const auto& [id, doubt] : work.files) {
    if (doubt.stray && !doubt.duplicate && !doubt.partial) slots.insert(id.slot);
  }
  work.stray_slots = slots.size();
  const auto is_judged = [](const auto& each) { return each.second.stray || each.second.partial; };
  if (!work.unlisted && std::ranges::all_of(work.files, is_judged)) work.judged = true;
  const Instant now = services_.runtime.clock().now();
  if (work.unlisted || !work.files.empty()) work.due = std::min(work.due, now + kAskAgainAfter);
  if (!all) return;
  work.all_due = now + check_interval(services_.options.fragment_check, now - began,
                                      services_.cluster.shards());
}

// Puts all fragments of the shard in doubt, if that was asked for.
Status Collector::list(uint32_t shard) {
  const Mutex::Guard guard(listing_);
  Work& work = work_[shard];
  if (!std::exchange(work.unlisted, false)) return {};
  const auto listed = services_.files->list(shard);
  if (!listed.ok()) {
    work.unlisted = true;
    return listed.status();
  }
  for (const drives::BodyFiles::Listed& file : *listed) {
    if (file.id.is_copy()) continue;
    work.files[file.id].number = ++doubts_;
    work.files[file.id].partial = false;
  }
  work.listed = listed->size();
  return {};
}

Result<FoundStrays> Collector::find(const FindStrays& request) {
  DRUMLIN_TRY(list(request.shard));
  const std::map<drives::FileId, Doubt>& files = work_[request.shard].files;
  FoundStrays out;
  const auto add = [&](const drives::FileId& id) {
    if (!services_.files->damaged().contains(id)) out.fragments.push_back(fragment_name_of(id));
  };
  if (request.body != 0) {
    for (auto file = files.lower_bound({request.shard, request.body});
         file != files.end() && file->first.body == request.body; ++file) {
      if (!file->second.partial) add(file->first);
    }
    if (out.fragments.empty() && services_.files->drives().away())
      return Status(Code::kUnavailable, Reason::kDriveAway, "a drive is away");
  } else if (!files.empty()) {
    // The asker will not read them, so it must not be told of a file that is gone.
    DRUMLIN_ASSIGN(const auto listed, services_.files->list(request.shard));
    for (const drives::BodyFiles::Listed& file : listed) {
      if (file.id.body < request.from_body || !files.contains(file.id)) continue;
      if (out.fragments.size() >= kMaxStraysInMessage &&
          out.fragments.back().body != file.id.body) {
        out.next_body = file.id.body;
        break;
      }
      add(file.id);
    }
  }
  return out;
}

void Collector::judge_doubts(uint32_t shard, Cancellation& stop) {
  if (!list(shard).ok()) return;
  Work& work = work_[shard];
  const bool with_strays = services_.runtime.clock().now() >= work.strays_due;
  std::vector<drives::FileId> files;
  for (const auto& [id, doubt] : work.files) {
    if (with_strays || !doubt.stray) files.push_back(id);
  }
  std::vector<drives::FileId> strays;
  in_batches(files, kJudgedAtOnce, [&](const std::vector<drives::FileId>& batch) {
    return judge(shard, batch, strays) && !stop.cancelled();
  });
  if (strays.empty()) return;
  in_batches(strays, kMaxStraysInMessage, [&](const std::vector<drives::FileId>& batch) {
    return !stop.cancelled() && release(shard, batch, stop);
  });
  const bool kept = std::ranges::any_of(
      strays, [&](const drives::FileId& id) { return work.files.contains(id); });
  const Duration longest = std::min<Duration>(
      1h, kMaxReleasePause + kReleasePausePerFile * static_cast<int64_t>(work.listed));
  work.strays_pause =
      kept ? std::clamp(2 * work.strays_pause, kAskAgainAfter, longest) : Duration(0);
  work.strays_due = after(services_.runtime.clock(), work.strays_pause);
}

CheckFragments Collector::question(uint32_t shard, const std::vector<drives::FileId>& files) {
  CheckFragments out{shard, work_[shard].applied, {}, services_.nodes.self().value()};
  for (const drives::FileId& id : files)
    out.fragments.push_back(fragment_name_of(id));
  return out;
}

// Acts on the voters' verdicts, and adds to `strays`. False: no majority has answered.
bool Collector::judge(uint32_t shard, const std::vector<drives::FileId>& files,
                      std::vector<drives::FileId>& strays) {
  Work& work = work_[shard];
  const uint64_t asked = doubts_;
  const std::vector<std::vector<Verdict>> votes = ask_voters(question(shard, files));
  for (size_t i = 0; i < votes.size(); ++i) {
    const drives::FileId& id = files[i];
    Doubt& doubt = work.files.at(id);
    const Verdict verdict = verdict_of_majority(votes[i]);
    if (const auto proof = decide(id, testimonies_of(votes[i]), drives::Quorum::kMajority).proof) {
      remove(*proof);
    } else if (verdict == Verdict::kStray) {
      doubt.stray = true;
      strays.push_back(id);
    } else if (verdict == Verdict::kNeeded && doubt.number <= asked) {
      work.files.erase(id);
    }
  }
  return !votes.empty();
}

// False: no leader has answered.
bool Collector::release(uint32_t shard, const std::vector<drives::FileId>& strays,
                        Cancellation& stop) {
  const auto verdicts =
      ask_leader(services_.runtime, services_.nodes, possible_leaders(services_, shard),
                 ReleaseStrays{question(shard, strays)});
  if (!verdicts.ok() || verdicts->each.size() != strays.size()) return false;
  for (size_t i = 0; i < strays.size(); ++i) {
    const bool is_complete = verdicts->each[i] == static_cast<uint8_t>(Verdict::kGarbage);
    const Testimony holder =
        is_complete
            ? read_back_fragment(services_, possible_leaders(services_, shard), strays[i], stop)
            : Testimony::kUnknown;
    if (const auto proof = decide(strays[i], holder).proof) {
      remove(*proof);
    } else {
      services_.runtime.probe("coding.stray_kept");
      work_[shard].files.at(strays[i]).duplicate =
          verdicts->each[i] == static_cast<uint8_t>(Verdict::kStray);
    }
  }
  return true;
}

// The file may be written again meanwhile, and then stays in doubt.
void Collector::remove(const drives::DeletionProof& proof) {
  const drives::FileId& id = proof.file();
  DRUMLIN_CHECK(!id.is_copy());  // no verdict is about a whole copy
  const uint64_t began = doubts_;
  if (!services_.files->remove(proof).ok()) return;
  services_.runtime.probe("coding.fragment_removed");
  removed_.Increment();
  std::map<drives::FileId, Doubt>& files = work_[id.shard].files;
  if (files.at(id).number <= began) files.erase(id);
}

// For each fragment, the verdicts of the voters; empty if no majority has answered. The registry's
// voters may be outdated, but what any replica has applied is committed.
std::vector<std::vector<Verdict>> Collector::ask_voters(const CheckFragments& request) {
  const raft::Nodes& set = services_.cluster.placement_of(GroupId(request.shard)).voters;
  const std::vector<NodeId> voters(set.begin(), set.end());
  std::vector<Verdicts> answers;
  for (auto& [voter, answer] : services_.nodes.call_all(
           voters, JudgeFragments{request}, after(services_.runtime.clock(), kJudgeTimeout))) {
    if (answer.ok() && answer->each.size() == request.fragments.size())
      answers.push_back(std::move(*answer));
  }
  // As a voter whose state is wrong, which the others must outvote.
  if (voters.size() >= 3 && !answers.empty() && services_.runtime.buggify("coding.wrong_voter"))
    std::ranges::fill(answers.front().each, static_cast<uint8_t>(Verdict::kGarbage));
  std::vector<std::vector<Verdict>> out;
  std::vector<Verdict> votes(voters.size(), Verdict::kUndecided);
  for (size_t i = 0; answers.size() > voters.size() / 2 && i < request.fragments.size(); ++i) {
    for (size_t voter = 0; voter < answers.size(); ++voter)
      votes[voter] = static_cast<Verdict>(answers[voter].each[i]);
    out.push_back(votes);
  }
  return out;
}

}  // namespace drumlin::replica
