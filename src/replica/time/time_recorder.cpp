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
// In a new cluster no node can answer, so a node without a record does not ask for ever.
constexpr int kQuestionsWithoutRecord = 10;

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
        // A time from before a step cannot confirm the clocks, so it is safe to tell.
        const bool is_unsure =
            services_.runtime.clock().now() < answers_from_ || !clocks_.has_counted_its_stop();
        if (!record || (is_unsure && !clocks_.report().step))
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
  questions_left_ = kQuestionsWithoutRecord;
  if (!bytes.ok()) return {};
  Reader in(*bytes);
  const TimeBounds::Record record{WallTime(Duration(in.i64())), in.u8() != 0};
  if (*bytes != encode_record(record)) return {};
  clocks_.resume(record);
  answers_from_ = runtime.clock().now();
  questions_left_ = 0;
  return {};
}

std::vector<WallTime> TimeRecorder::ask_other_nodes() {
  const auto answers = services_.nodes.call_all(services_.nodes.connected_peers(), GetCountedTime{},
                                                after(services_.runtime.clock(), kLookInterval));
  std::vector<WallTime> out;
  for (const auto& [node, answer] : answers) {
    if (answer.ok()) out.push_back(answer->counted);
  }
  return out;
}

// One node that is in doubt too keeps this one waiting.
void TimeRecorder::confirm_stop() {
  const std::vector<WallTime> times = ask_other_nodes();
  if (!times.empty()) clocks_.confirm_stop(std::ranges::min(times));
}

// One node that has counted up to this node's time is enough to keep that.
void TimeRecorder::learn_of_missed_step() {
  if (services_.nodes.connected_peers().empty()) return;
  --questions_left_;
  const std::vector<WallTime> times = ask_other_nodes();
  if (times.empty()) return;
  questions_left_ = 0;
  const WallTime own = clocks_.now().time;
  clocks_.share_doubt(
      std::ranges::min(times, {}, [own](WallTime each) { return std::chrono::abs(each - own); }));
}

void TimeRecorder::run(Cancellation& stop) {
  Runtime& runtime = services_.runtime;
  const Duration interval =
      std::max(services_.options.clock_steps.ordinary_stop / kRecordsPerStop, kLookInterval);
  std::optional<TimeBounds::Record> written;
  while (runtime.sleep_for(kLookInterval, &stop).ok()) {
    if (clocks_.doubts_its_stop()) confirm_stop();
    if (questions_left_ > 0) learn_of_missed_step();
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
