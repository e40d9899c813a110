#include "replica/copies/adoption.h"

#include <algorithm>
#include <optional>
#include <span>
#include <string>

#include "drives/file_reader.h"

namespace drumlin::replica {
namespace {

// A body's number is used twice only after the end of a log was lost. So all files below one that
// matches come from the same log. Some more are compared, in case equal bytes were uploaded twice.
constexpr size_t kMatchesPerShard = 4;
// So many more files that differ show another cluster, without reading all of its files.
constexpr size_t kMaxSurplusOfOthers = 1000;

struct AdoptionTally {
  size_t files = 0;
  size_t same = 0;
  std::vector<drives::FileId> others;
  // Of log entries that the cluster has lost. A new body may get the same number.
  std::vector<drives::FileId> ahead;

  bool is_hopeless() const { return others.size() > same + kMaxSurplusOfOthers; }
};

// The newest bodies come first.
Result<std::vector<drives::FileId>> list_foreign(drives::DriveQueue& drive, uint32_t shard) {
  const auto entries =
      drive.run([shard](BlockingDisk& disk) { return disk.list(drives::directory_of(shard)); },
                drives::DriveQueue::Length::kLong);
  std::vector<drives::FileId> out;
  if (entries.is(Code::kNotFound)) return out;
  DRUMLIN_TRY(entries.status());
  for (const DirEntry& entry : *entries) {
    if (const auto id = drives::FileId::of_name(shard, entry.name)) out.push_back(*id);
  }
  std::ranges::sort(out, std::greater());
  return out;
}

Status compare_files(drives::DriveQueue& drive, std::span<const drives::FileId> files,
                     const std::vector<shard::LargeBody>& rows, size_t enough,
                     AdoptionTally& tally) {
  for (const drives::FileId& id : files) {
    if (tally.same >= enough) break;
    const auto row = std::ranges::find(rows, id.body, &shard::LargeBody::number);
    if (row == rows.end()) continue;
    DRUMLIN_ASSIGN(const auto reader, drive.run([id](BlockingDisk& disk) {
      return drives::FileReader::open(disk, id);
    }));
    // A file with a damaged trailer is only ever read by the checksums of its row.
    const std::optional<drives::Trailer>& trailer = reader->trailer();
    const FileMatch match = trailer ? compare_file(*trailer, *row) : FileMatch::kUndecided;
    if (match == FileMatch::kSame) ++tally.same;
    if (match == FileMatch::kOther) tally.others.push_back(id);
  }
  return {};
}

Status compare_shard(drives::DriveQueue& drive, uint32_t shard, CopyProof& proof,
                     AdoptionTally& tally) {
  DRUMLIN_ASSIGN(const std::vector<drives::FileId> files, list_foreign(drive, shard));
  if (files.empty()) return {};
  tally.files += files.size();
  DRUMLIN_ASSIGN(const CopyProof::Members members, proof.members_of(shard));
  const auto known = std::ranges::find_if(files, [&](const drives::FileId& id) {
    return shard::begun_at(id.body) <= members.committed.index;
  });
  tally.ahead.insert(tally.ahead.end(), files.begin(), known);
  const size_t enough = tally.same + kMatchesPerShard;
  for (std::span<const drives::FileId> rest(known, files.end());
       !rest.empty() && tally.same < enough && !tally.is_hopeless();) {
    const auto some = rest.first(std::min(rest.size(), CopyProof::kBodiesPerRequest));
    rest = rest.subspan(some.size());
    AskCopies request{shard, 0, {}, /*only_rows=*/true};
    for (const drives::FileId& id : some)
      request.bodies.push_back(id.body);
    const Result<CopyAnswers> answers = proof.ask(members.leader, request);
    if (answers.is(Code::kUnsupported))
      return {Code::kUnsupported, "node " + members.leader.to_string() + " needs an upgrade"};
    DRUMLIN_TRY(answers.status());
    DRUMLIN_TRY(compare_files(drive, some, answers->rows, enough, tally));
  }
  return {};
}

}  // namespace

FileMatch compare_file(const drives::Trailer& file, const shard::LargeBody& row) {
  const drives::Content& content = file.content;
  if (file.id.is_copy()) {
    const bool same = content == drives::Content{row.size, row.chunk_bytes, row.crcs};
    return same ? FileMatch::kSame : FileMatch::kOther;
  }
  if (file.id.attempt != row.coding.attempt) return FileMatch::kUndecided;
  // The row has the checksums of all fragments, one after the other.
  const std::vector<uint32_t>& all = row.coding.crcs;
  const auto found = std::search(all.begin(), all.end(), content.crcs.begin(), content.crcs.end());
  return found == all.end() || content.crcs.empty() ? FileMatch::kOther : FileMatch::kSame;
}

Result<std::vector<drives::FileId>> check_for_adoption(drives::DriveQueue& drive, uint32_t shards,
                                                       CopyProof& proof) {
  AdoptionTally tally;
  for (uint32_t shard = 0; shard < shards && !tally.is_hopeless(); ++shard) {
    const Status compared = compare_shard(drive, shard, proof, tally);
    if (compared.ok()) continue;
    return Status(Code::kFailedPrecondition,
                  "its files cannot be compared with the cluster's objects: " + compared.message() +
                      ". Nothing was changed; try again when that is mended");
  }
  if (tally.files == 0 || tally.same > tally.others.size()) {
    tally.others.insert(tally.others.end(), tally.ahead.begin(), tally.ahead.end());
    return std::move(tally.others);
  }
  const char* const why = tally.others.empty()
                              ? "none of its files matches how this cluster stores its objects now "
                                "(deletes and conversions outdate files)"
                              : "its files differ from the objects of this cluster";
  return Status(
      Code::kFailedPrecondition,
      std::string(why) +
          ", and another cluster may need them. Nothing was changed. To use this path, mount an "
          "empty drive there, and add that");
}

}  // namespace drumlin::replica
