// The end of a schedule: without faults the store must work, and reclaim its space.
#include <algorithm>
#include <map>

#include "bodies/log/format.h"
#include "sim/rigs/bodies/harness.h"

namespace drumlin::sim {

namespace {

constexpr uint32_t kPercent = 10;  // waste allowed after compact()

}  // namespace

void BodyHarness::recover() {
  crash_at(0, /*power=*/false);
  failing_ = {};
  armed_.clear();
  readers_.clear();
  fill_disk(std::nullopt);
  refuse(0);
  repair();
  check(model_.now().maybe_damaged.empty(), [] { return "a damaged value is not reported"; });
  drain();
  compact_all(kPercent);
  check_space();
  check_count();
  check_files();
  restart(/*power=*/false);
  scrub();

  Change all;
  for (const auto& [key, value] : model_.now().contents->rows) {
    if (key == BodyModel::number_key()) continue;
    const std::string body = BodyModel::key_of(bodies::PieceKey::decode(key)->body);
    check(contents().bodies.contains(body), [] { return "a removed body has left a piece"; });
    all.batch.remove(key);
  }
  for (const auto& [key, bytes] : model_.now().contents->bodies)
    all.dropped.push_back(key);
  write(std::move(all));
  check_nothing_left();
}

// Tidies until no work is left.
void BodyHarness::drain() {
  constexpr int kMax = 1000;  // a schedule makes a few dozen files
  for (int i = 0; i < kMax; ++i) {
    if (!node_.kv().upkeep().untidy(/*tight=*/false)) return;
    tidy(1);
  }
  throw NoProgress("tidying does not end");
}

void BodyHarness::compact_all(uint32_t percent) {
  // Segments with damaged values are skipped once.
  for (int rounds = damage_events_ > 0 ? 2 : 1; rounds > 0; --rounds) {
    compact(percent);
    drain();
  }
}

// REQUIRES: no reader is open, and no value is damaged.
void BodyHarness::check_space() {
  uint64_t rows = 0;
  uint64_t live = 0;
  for (const auto& [key, value] : model_.now().contents->rows) {
    if (!bodies::PieceKey::is_piece(key) || value->size() < node_.options().least_bytes) continue;
    ++rows;
    live += bodies::record_bytes(key.size(), value->size());
  }
  const auto files = node_.files();
  uint64_t bytes = 0;
  for (const auto& file : files)
    bytes += file.bytes;
  ++checks_;
  if (node_.options().engine == "file") {
    // Files that lost their last value are removed together.
    if (files.size() < rows + node_.options().tidy_rows) return;
  } else {
    const uint64_t needed = live + files.size() * bodies::kFileHeaderBytes;
    if (bytes * (100 - kPercent) <= needed * 100) return;
  }
  throw NoProgress(std::to_string(rows) + " values of " + std::to_string(live) + " bytes take " +
                   std::to_string(files.size()) + " files of " + std::to_string(bytes));
}

// Counting the segments' live bytes must change nothing, and must match the rows.
void BodyHarness::check_count() {
  if (node_.segments() == nullptr) return;
  const size_t files = node_.files().size();
  compact(std::nullopt);
  drain();
  uint64_t live = 0;
  for (const auto& [key, row] : node_.below().rows()) {
    if (const auto place = bodies::decode_place(*row))
      live += bodies::record_bytes(key.size(), place->length);
  }
  uint64_t counted = 0;
  for (const auto& segment : node_.segments()->report().segments)
    counted += segment.live_bytes.value_or(0);
  check(counted == live && node_.files().size() == files, [&] {
    return "of " + std::to_string(live) + " live bytes " + std::to_string(counted) +
           " are counted, and of " + std::to_string(files) + " files there are " +
           std::to_string(node_.files().size());
  });
}

// Files must be readable without the kv: each body has a file with its name and only its bytes.
void BodyHarness::check_files() {
  if (node_.options().engine != "file") return;
  std::multimap<std::string, std::string> contents;  // by the name without label and number
  for (const auto& file : node_.files()) {
    const std::string name = file.path.substr(file.path.find_last_of("/@") + 1);
    contents.emplace(name.substr(0, name.find('~')),
                     node_.machine().disk().cache_read(file.path, 0, file.bytes));
  }
  for (const auto& [key, bytes] : model_.now().contents->bodies) {
    // A body that replaced one of several pieces may be in several files.
    if (BodyModel::is_chunk(key) || bytes->size() > bodies::KvBodyStore::kPieceBytes) continue;
    if (bytes->size() + bodies::KvBodyStore::kHeaderBytes < node_.options().least_bytes) continue;
    const std::string name = node_.homes()(key, {}).name;
    const auto [first, end] = contents.equal_range(name);
    const bool found =
        std::any_of(first, end, [&text = *bytes](const auto& file) { return file.second == text; });
    check(found, [&] { return "no file " + name + " has just the bytes of its body"; });
  }
}

// Without bodies no file may remain, even if the disk accepts no more writes.
void BodyHarness::check_nothing_left() {
  (void)write_back();
  fill_disk(0);
  compact_all(1);
  if (node_.options().engine == "file") {  // it looks for leftovers at start
    flush();
    restart(/*power=*/false);
    drain();
  }
  ++checks_;
  const auto files = node_.files();
  const DurableKv::Rows& rows = node_.below().rows();
  // The mark stays for ever, so that no number of a segment is used twice.
  const auto is_of_summary = [](const auto& row) { return row.first != bodies::key_of_mark(); };
  if (files.empty() &&
      std::any_of(rows.lower_bound(bodies::Values::kOwnKeys), rows.end(), is_of_summary))
    throw NoProgress("there are no segments, and still rows of summaries");
  if (files.empty()) return;
  throw NoProgress("there are no bodies, and still " + std::to_string(files.size()) +
                   " files, as " + files.front().path);
}

}  // namespace drumlin::sim
