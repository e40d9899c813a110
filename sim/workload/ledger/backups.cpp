// LedgerWorkload: runs the product's backup and restore against the ledger.
#include <fmt/format.h>
#include <algorithm>
#include <boost/json/parse.hpp>
#include <ranges>
#include "backup/header.h"
#include "backup/replay.h"
#include "backup/restore.h"
#include "backup/save.h"
#include "sim/workload/backup_node.h"
#include "sim/workload/ledger/ledger_workload.h"
#include "sim/workload/ledger/memory_medium.h"
#include "sim/workload/tolerances.h"

namespace drumlin::sim {
namespace {

constexpr Duration kHangingStep = 200ms;

bool is_passing(const Status& failed) {
  return failed.is(Code::kUnavailable) || failed.is(Code::kNoSpace) || failed.is(Code::kAborted);
}

}  // namespace

// Each backup begins during a step, and at once if a step hangs, as its transaction may then be
// half done.
void LedgerWorkload::back_up(Client& client) {
  while (writing()) {
    const size_t seen = ledger_.steps.size();
    const size_t step = seen + client.api.rng.between(1, 8);
    const auto hangs = [&] {
      return ledger_.steps.size() > std::max(seen, ledger_.answered()) &&
             world_.true_time() - ledger_.steps.back().begun > kHangingStep;
    };
    while (writing() && ledger_.steps.size() < step && !hangs())
      (void)client.api.runtime.sleep_for(10ms);
    if (!stopped_) save(client);
  }
}

bool LedgerWorkload::save(Client& client) {
  backup::Node node = backup_node(client.api.runtime, client.api.rng, cluster_, stopped_);
  MemoryMedium medium(files_, [&] { return !settling_ && client.api.rng.chance(1, 10); });
  // The ledger is far below the limits, so only a disk that is short of space excuses a gap
  // (docs/BACKUP.md).
  const auto report = [this](const std::string& line) {
    if (line.find("have exceeded") != std::string::npos && !plan_.may_be_full())
      verdict_.safety("backup", line);
    if (line.find("gone back") != std::string::npos) verdict_.safety("backup", line);
  };
  const size_t answered = ledger_.answered();
  const auto manifest =
      backup::save(node, medium, {{kLedger, std::string("~") + kLedger}, 4, report});
  if (manifest.ok()) {
    check_cut(*manifest, answered);
  } else if (!is_passing(manifest.status())) {
    verdict_.safety("backup", manifest.status().to_string());
  }
  return manifest.ok();
}

void LedgerWorkload::check_cut(const backup::Manifest& manifest, size_t answered_before) {
  verdict_.evaluated("backup");
  MemoryMedium medium(files_, [] { return false; });
  backup::Replay replay;  // the bucket and the namespace have different keys
  bool continues = true;
  for (const backup::SavedBucket& bucket : manifest.buckets) {
    if (bucket.record.name == backup::kOwnKeys) continue;
    std::vector<backup::Extent>& pages = pages_[bucket.record.name];
    if (bucket.full) pages.clear();
    continues = continues && !bucket.full;
    for (const backup::SavedPartition& partition : bucket.partitions)
      pages.insert(pages.end(), partition.pages.begin(), partition.pages.end());
    for (const backup::Extent& extent : pages) {
      auto page = backup::read_page(medium, extent);
      if (!page.ok()) return verdict_.safety("backup", page.status().to_string());
      for (backup::SavedVersion& each : page->versions)
        replay.apply(std::move(each));
    }
  }
  Ledger::Sizes sizes;
  for (const backup::SavedVersion& each : std::move(replay).take())
    sizes[each.version.key] = each.version.object.size;
  std::erase_if(sizes,
                [](const auto& each) { return each.second == 0 || each.first == kLedgerSource; });
  const std::set<size_t> steps = ledger_.steps_in(sizes);
  const std::string what =
      fmt::format("cut {} has the steps [{}]", manifest.number, fmt::join(steps, " "));
  if (steps.size() < answered_before || (!steps.empty() && *steps.rbegin() >= steps.size())) {
    verdict_.safety(
        "backup", fmt::format("{}, which is no state of its time: {} were answered before it", what,
                              answered_before));
  }
  if (sizes != Ledger::sizes_of(ledger_.content(steps)))
    verdict_.safety("backup", what + ", but not what these have written");
  cuts_.push_back({manifest.date(), steps.size(), continues});
}

void LedgerWorkload::restore(Client& client) {
  Rng& rng = client.api.rng;
  while (!save(client))
    (void)client.api.runtime.sleep_for(200ms);
  size_t cut = rng.below(cuts_.size());
  // After the dates have gone back, the search for a moment must pass cuts with later dates.
  const auto goes_back = std::ranges::is_sorted_until(cuts_, {}, &SavedCut::date);
  if (goes_back != cuts_.end()) cut = std::max(cut, static_cast<size_t>(goes_back - cuts_.begin()));
  backup::RestoreOptions options{
      cut + 1, {}, {{kLedger, "restored"}, {std::string("~") + kLedger, "~restored"}}};
  options.versions_at_once = 1 + cut;
  if (cut + 1 < cuts_.size() && cuts_[cut + 1].continues &&
      cuts_[cut + 1].steps > cuts_[cut].steps) {
    // When a transaction's client gets its answer, some shards have not yet applied it.
    const size_t step = rng.between(cuts_[cut].steps, cuts_[cut + 1].steps - 1);
    WallTime at = ledger_.steps[step].answered - rng.duration_between(0ms, 3ms);
    // Any other moment mostly falls into an outage, during which a transaction is unfinished.
    const Duration between = std::max<Duration>(cuts_[cut + 1].date - cuts_[cut].date, 0ms);
    if (rng.chance(1, 2)) at = cuts_[cut].date + rng.duration_between(0ms, between);
    // Otherwise two other cuts may enclose the moment, after a jump of the clocks.
    const bool are_neighbours = std::ranges::none_of(cuts_, [&](const SavedCut& other) {
      return other.date > cuts_[cut].date && other.date < cuts_[cut + 1].date;
    });
    if (are_neighbours && at > cuts_[cut].date && at < cuts_[cut + 1].date) options.at = at;
  }
  backup::Node node = backup_node(client.api.runtime, client.api.rng, cluster_, stopped_);
  uint64_t reads = rng.between(1, 40);
  MemoryMedium medium(files_, [&] {
    if (--reads == 0) world_.chaos().reached("sim.restore_interrupted");
    return reads == 0;
  });
  Result<Ledger::Content> content = Status(Code::kUnavailable);
  while (!content.ok()) {
    if (!is_passing(content.status()))
      return verdict_.safety("backup", content.status().to_string());
    (void)client.api.runtime.sleep_for(100ms);
    auto restored = backup::restore(node, medium, options);
    if (options.at && restored.is(Code::kInvalidArgument) && time_may_be_in_doubt(cluster_)) {
      options.at.reset();  // a moment is refused before anything is written
      restored = backup::restore(node, medium, options);
    }
    if (restored.ok() && cuts_[restored->cut - 1].date != cuts_[cut].date) {
      return verdict_.safety("backup", fmt::format("a moment after cut {} is restored from cut {}",
                                                   cut + 1, restored->cut));
    }
    content = restored.ok() ? read_restored(client) : restored.status();
  }
  verdict_.evaluated("backup");
  const std::set<size_t> steps = ledger_.steps_in(Ledger::sizes_of(*content));
  if (*content != ledger_.content(steps) || (!options.at && steps.size() != cuts_[cut].steps)) {
    verdict_.safety(
        "backup",
        fmt::format("the restore of {}cut {} has the steps [{}], and differs from the ledger",
                    options.at ? "a moment after " : "", cut + 1, fmt::join(steps, " ")));
  }
  if (options.at) check_moment(steps, cut, *options.at);
  if (cuts_.size() % 4 == 2) save_without_a_manifest(client);
  while (!backup::withdraw(node, backup::read_name(medium).value()).ok())
    (void)client.api.runtime.sleep_for(200ms);
}

// The last cut but one is lost, so the new cut can be restored only with a scan after that one.
void LedgerWorkload::save_without_a_manifest(Client& client) {
  const size_t lost = cuts_.size() - 1;
  auto file = files_.extract(backup::FileName{backup::FileName::Kind::kCut, lost}.text());
  while (!save(client))
    (void)client.api.runtime.sleep_for(200ms);
  files_.insert(std::move(file));
  if (std::ranges::all_of(cuts_ | std::views::drop(lost), &SavedCut::continues))
    verdict_.safety("backup", fmt::format("a new cut builds on cut {}, which is missing", lost));
}

void LedgerWorkload::check_moment(const std::set<size_t>& steps, size_t cut, WallTime at) {
  world_.chaos().reached("sim.moment_restored");
  // A moment orders changes only as well as the nodes' clocks agree (docs/BACKUP.md).
  const Duration error = clock_error(cluster_);
  for (size_t i = 0; i < ledger_.steps.size(); ++i) {
    const bool before = i < cuts_[cut].steps || (ledger_.steps[i].is_dated_by_commit &&
                                                 ledger_.steps[i].answered < at - error);
    const bool later = i >= cuts_[cut + 1].steps || ledger_.steps[i].begun > at + error;
    if (steps.contains(i) ? later : before) {
      verdict_.safety("backup",
                      fmt::format("the restore of a moment after cut {} {} step {}", cut + 1,
                                  steps.contains(i) ? "has the later" : "lacks the earlier", i));
    }
  }
}

Result<Ledger::Content> LedgerWorkload::read_restored(Client& client) {
  const auto values =
      client.api.retry_until_answered("GET", "/v1/kv/restored?values=true", {}, stopped_);
  if (!client.api.expect("backup", values, {200})) return Status(Code::kUnavailable);
  Ledger::Content out;
  const boost::json::value page = boost::json::parse(values.body);
  for (const boost::json::value& each : page.at("keys").as_array())
    out[std::string(each.at("key").as_string())] = each.at("value").as_string();
  for (uint32_t i = 0; i < kLedgerKeys; ++i) {
    const std::string key = fmt::format("object{}", i);
    const S3Answer object = client.s3.retry_until_answered(
        [&](const Endpoint& node) { return client.s3.s3.call(node, "GET", "/restored/" + key); });
    if (!tells_something(object)) return Status(Code::kUnavailable);
    if (object.code != "NoSuchKey" && client.s3.expect("backup", object, {200}))
      out[key] = object.body;
  }
  return out;
}

}  // namespace drumlin::sim
