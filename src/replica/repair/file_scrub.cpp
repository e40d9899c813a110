#include "replica/repair/file_scrub.h"

#include <algorithm>

#include "base/codec.h"
#include "drives/body_files.h"
#include "drives/scrub_position.h"
#include "runtime/fan_out.h"

namespace drumlin::replica {
namespace {

constexpr Duration kNoteFilePosition = 10s;

std::string scrub_key_of(uint32_t shard, uint64_t body) {
  std::string key;
  Writer out(key);
  out.u32_be(shard);
  out.u64_be(body);
  return key;
}

void note_position(const drives::DrivePtr& drive, std::string next) {
  if (!drive->usable()) return;
  const auto write = [position = drives::ScrubPosition{{}, std::move(next)}](BlockingDisk& disk) {
    return position.write(disk, drives::kScrubOfFiles);
  };
  drive->queue->run(write).ignore();  // the next start then reads more
}

// A drive that becomes unusable is left out: its files no longer count.
Status scrub_drive(const FileScrub& scrub, Services& services, const drives::DrivePtr& drive,
                   uint32_t shards, Cancellation& stop) {
  std::string from;
  if (scrub.resumes && drive->usable()) {
    const auto found = drive->queue->run([](BlockingDisk& disk) -> Result<std::string> {
      return drives::ScrubPosition::read(disk, drives::kScrubOfFiles).next;
    });
    if (found.ok()) from = *found;
  }
  RateLimiter rate;
  const auto throttle = [&](uint64_t bytes) -> Status {
    scrub.read(bytes);
    if (scrub.interrupted()) return Status(Code::kCancelled);
    return rate.pass(services.runtime, bytes, services.options.scrub_bytes_per_s, &stop);
  };
  Instant noted = services.runtime.clock().now();
  for (uint32_t shard = 0; shard < shards && drive->usable(); ++shard) {
    if (scrub.interrupted()) return Status(Code::kCancelled);
    if (scrub_key_of(shard, UINT64_MAX) < from) continue;
    const auto files = services.files->list(shard, drive);
    if (!files.ok() && drive->usable()) scrub.file_done({shard}, Status(Code::kCorrupt));
    for (size_t i = 0; files.ok() && i < files->size(); ++i) {
      const std::string key = scrub_key_of(shard, (*files)[i].id.body);
      if (key < from) continue;
      if (services.runtime.clock().now() - noted >= kNoteFilePosition) {
        note_position(drive, key);
        noted = services.runtime.clock().now();
      }
      Status read = services.files->verify((*files)[i], throttle);
      if (read.is(Code::kCancelled)) return read;
      if (!read.is(Code::kNotFound)) scrub.file_done((*files)[i].id, read);
    }
  }
  return {};
}

}  // namespace

// A drive that is done keeps its last position, so that it is not read again after a restart.
bool FileScrub::run(Services& services, uint32_t shards, Cancellation& stop) const {
  const std::vector<drives::DrivePtr> all = services.files->drives().all();
  const auto results = results_of(services.runtime, "scrub drive", all.size(), all.size(),
                                  [this, &services, all, shards, &stop](size_t i) {
                                    if (!resumes) note_position(all[i], {});
                                    Status done =
                                        scrub_drive(*this, services, all[i], shards, stop);
                                    if (done.ok()) note_position(all[i], scrub_key_of(shards, 0));
                                    return done;
                                  });
  return std::ranges::all_of(results, &Status::ok);
}

}  // namespace drumlin::replica
