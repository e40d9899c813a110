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

void TimeRecorder::load() {
  Runtime& runtime = services_.runtime;
  const Result<std::string> bytes =
      runtime.offload([&] { return drives::read_small_file(runtime.disk().blocking(), kFile); });
  if (!bytes.ok()) return;
  Reader in(*bytes);
  const TimeBounds::Record record{WallTime(Duration(in.i64())), in.u8() != 0};
  if (*bytes == encode_record(record)) clocks_.resume(record);
}

void TimeRecorder::run(Cancellation& stop) {
  Runtime& runtime = services_.runtime;
  const Duration interval =
      std::max(services_.options.clock_steps.ordinary_stop / kRecordsPerStop, kLookInterval);
  std::optional<TimeBounds::Record> written;
  while (runtime.sleep_for(kLookInterval, &stop).ok()) {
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
