#include "replica/time/time_recorder.h"

#include <algorithm>

#include "base/codec.h"
#include "base/hash/digest.h"
#include "drives/labels.h"

namespace drumlin::replica {
namespace {

constexpr Duration kLookInterval = 1s;
// The age of the record is taken for a part of the stop.
constexpr int kRecordsPerStop = 24;

std::string encode_record(const TimeBounds::Record& record) {
  std::string out;
  Writer(out).i64(unix_nanos(record.counted));
  Writer(out).u8(record.awaits_step ? 1 : 0);
  const uint32_t crc = crc32c(out);
  Writer(out).u32(crc);
  return out;
}

}  // namespace

TimeRecorder::TimeRecorder(Services& services, ClusterTime& clocks)
    : services_(services), clocks_(clocks) {
  services.nodes.serve<GetCountedTime>(
      [this](const GetCountedTime&) -> Result<GetCountedTime::Answer> {
        const std::optional<TimeBounds::Record> record = clocks_.record();
        if (!record || services_.runtime.clock().now() < answers_from_)
          return Status(Code::kUnavailable, "this node has not counted the time for long enough");
        return GetCountedTime::Answer{record->counted};
      });
}

Status TimeRecorder::load() {
  Runtime& runtime = services_.runtime;
  const Result<std::string> bytes =
      runtime.offload([&] { return drives::read_small_file(runtime.disk().blocking(), kFile); });
  if (bytes.is(Code::kPermissionDenied) || bytes.is(Code::kExhausted)) return bytes.status();
  answers_from_ = after(runtime.clock(), services_.options.clock_steps.step_wait);
  if (!bytes.ok()) return {};
  Reader in(*bytes);
  const TimeBounds::Record record{WallTime(Duration(in.i64())), in.u8() != 0};
  if (*bytes != encode_record(record)) return {};
  clocks_.resume(record);
  answers_from_ = runtime.clock().now();
  return {};
}

// One node that is in doubt too keeps this one waiting.
void TimeRecorder::ask_other_nodes() {
  const auto answers = services_.nodes.call_all(services_.nodes.connected_peers(), GetCountedTime{},
                                                after(services_.runtime.clock(), kLookInterval));
  WallTime earliest = WallTime::max();
  for (const auto& [node, answer] : answers) {
    if (answer.ok()) earliest = std::min(earliest, answer->counted);
  }
  if (earliest != WallTime::max()) clocks_.confirm_stop(earliest);
}

void TimeRecorder::run(Cancellation& stop) {
  Runtime& runtime = services_.runtime;
  const Duration interval =
      std::max(services_.options.clock_steps.ordinary_stop / kRecordsPerStop, kLookInterval);
  std::optional<TimeBounds::Record> written;
  while (runtime.sleep_for(kLookInterval, &stop).ok()) {
    if (clocks_.doubts_its_stop()) ask_other_nodes();
    const std::optional<TimeBounds::Record> record = clocks_.record();
    if (!record) continue;
    if (written && written->awaits_step == record->awaits_step &&
        std::chrono::abs(record->counted - written->counted) < interval) {
      continue;
    }
    const std::string bytes = encode_record(*record);
    // If this fails, as on a full disk, the older record stays, and the next attempt follows later.
    runtime.offload(
        [&] { drives::write_small_file(runtime.disk().blocking(), kFile, bytes).ignore(); });
    written = record;
  }
}

}  // namespace drumlin::replica
