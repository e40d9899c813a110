#include "replica/coding/fragment_collector.h"

#include <algorithm>

#include "runtime/fan_out.h"

namespace drumlin::replica {
namespace {

using shard::Verdict;

constexpr Duration kCollectorTick = 500ms;
constexpr Duration kJudgeTimeout = 5s;
constexpr Duration kAskAgainAfter = 2s;
constexpr Duration kAbandonedAfter = 60s;  // a partial fragment without new cells
constexpr size_t kJudgedAtOnce = 1024;

}  // namespace

FragmentCollector::FragmentCollector(Services& services, const NodeCalls& nodes)
    : services_(services),
      nodes_(nodes),
      removed_(services.observer.metrics.counter("drumlin_fragments_removed_total",
                                                 "Fragments that were deleted as garbage")) {}

void FragmentCollector::add(uint32_t shard, Work more) {
  Work& work = work_[shard];
  work.all = work.all || more.all;
  work.files.merge(more.files);
  work.applied = std::max(work.applied, more.applied);
  work.due = std::min(work.due, more.due);
}

void FragmentCollector::check(const CheckFragments& hint) {
  Work work{hint.fragments.empty(), {}, hint.applied, services_.runtime.clock().now()};
  for (const shard::FragmentName& name : hint.fragments) {
    if (name.attempt != 0) work.files.insert(file_of(hint.shard, name));
  }
  add(hint.shard, std::move(work));
}

void FragmentCollector::check_later(uint32_t shard, const shard::FragmentName& fragment) {
  const Instant due = after(services_.runtime.clock(), services_.options.leftovers);
  add(shard, {false, {file_of(shard, fragment)}, 0, due});
}

void FragmentCollector::check_all() {
  for (uint32_t shard = 0; shard < services_.placements.size(); ++shard)
    check({shard, 0, {}});
}

void FragmentCollector::run(Cancellation& stop) {
  Runtime& runtime = services_.runtime;
  Instant next_of_all = runtime.clock().now();
  while (runtime.sleep_for(kCollectorTick, &stop).ok()) {
    if (services_.coding.changes == 0) continue;
    const Instant now = runtime.clock().now();
    if (now >= next_of_all) {
      check_all();
      next_of_all = now + services_.options.fragment_check;
    }
    for (const drives::FileId& id : services_.files->idle_since(now - kAbandonedAfter)) {
      if (!id.is_copy()) services_.files->abandon(id);
    }
    std::vector<uint32_t> due;
    for (const auto& [shard, work] : work_) {
      if (work.due <= now) due.push_back(shard);
    }
    for (const uint32_t shard : due) {
      Work left = collect(shard, std::move(work_.extract(shard).mapped()), stop);
      left.due = after(runtime.clock(), kAskAgainAfter);
      if (left.all || !left.files.empty()) add(shard, std::move(left));
    }
  }
}

// Returns the work that is left.
FragmentCollector::Work FragmentCollector::collect(uint32_t shard, Work work,
                                                   const Cancellation& stop) {
  if (work.all && !stop.cancelled()) {
    const auto listed = services_.files->list(shard);
    if (!listed.ok()) return work;
    for (const drives::BodyFiles::Listed& file : *listed) {
      if (!file.id.is_copy()) work.files.insert(file.id);
    }
    work.all = false;
  }
  const std::vector<drives::FileId> files(work.files.begin(), work.files.end());
  for (size_t first = 0; first < files.size() && !stop.cancelled(); first += kJudgedAtOnce) {
    CheckFragments request{shard, work.applied, {}};
    for (size_t i = first; i < std::min(files.size(), first + kJudgedAtOnce); ++i)
      request.fragments.push_back(
          {files[i].body, files[i].attempt, files[i].slot, files[i].assignment});
    const std::vector<Verdict> verdicts = ask_voters(request);
    if (verdicts.empty()) break;
    for (size_t i = 0; i < verdicts.size(); ++i) {
      const drives::FileId& id = files[first + i];
      if (verdicts[i] == Verdict::kUndecided) continue;
      if (verdicts[i] == Verdict::kGarbage) {
        if (!services_.files->remove(id).ok()) continue;
        services_.runtime.probe("coding.fragment_removed");
        removed_.Increment();
      }
      work.files.erase(id);
    }
  }
  return work;
}

// The verdicts of the majority; empty if no majority has answered. The registry's voters may be
// outdated, but what any replica has applied is committed.
std::vector<Verdict> FragmentCollector::ask_voters(const CheckFragments& request) {
  const raft::Nodes& set = services_.placement_of(GroupId(request.shard)).voters;
  const std::vector<NodeId> voters(set.begin(), set.end());
  const size_t majority = voters.size() / 2 + 1;
  const Instant deadline = after(services_.runtime.clock(), kJudgeTimeout);
  auto answers =
      results_of(services_.runtime, "judge fragments", voters.size(), voters.size(),
                 [this, voters, request, deadline](size_t i) -> Result<Verdicts> {
                   if (!nodes_.connected(voters[i])) return Status(Code::kUnavailable);
                   return ask_node<Verdicts>(nodes_, voters[i], kJudgeFragments, request, deadline);
                 });
  std::erase_if(answers, [&](const Result<Verdicts>& answer) {
    return !answer.ok() || answer->each.size() != request.fragments.size();
  });
  // As a voter whose state is wrong, which the others must outvote.
  if (voters.size() >= 3 && !answers.empty() && services_.runtime.buggify("coding.wrong_voter"))
    std::ranges::fill(answers.front()->each, static_cast<uint8_t>(Verdict::kGarbage));
  std::vector<Verdict> out;
  for (size_t i = 0; answers.size() >= majority && i < request.fragments.size(); ++i) {
    const auto votes_for = [&](Verdict verdict) {
      return static_cast<size_t>(
          std::ranges::count_if(answers, [&](const Result<Verdicts>& answer) {
            return answer->each[i] == static_cast<uint8_t>(verdict);
          }));
    };
    // A single vote for garbage may come from a voter that is ahead of the others.
    const bool needed =
        votes_for(Verdict::kNeeded) >= majority && votes_for(Verdict::kGarbage) == 0;
    out.push_back(votes_for(Verdict::kGarbage) >= majority ? Verdict::kGarbage
                  : needed                                 ? Verdict::kNeeded
                                                           : Verdict::kUndecided);
  }
  return out;
}

}  // namespace drumlin::replica
