#include "sim/workload/append/append_log.h"

#include <fmt/format.h>

#include <algorithm>
#include <set>

#include "base/text/text.h"
#include "sim/workload/names.h"

namespace drumlin::sim {

AppendLog::Record& AppendLog::add(uint64_t offset, size_t size) {
  const std::string number = fmt::format("{:0{}}", records_.size(), kMinBytes);
  return records_.emplace_back(
      Record{offset, number + body_of(number, size - kMinBytes), Record::State::kUnknown, {}});
}

uint64_t AppendLog::acknowledged() const {
  uint64_t out = 0;
  for (const Record& record : records_) {
    if (record.state == Record::State::kAcknowledged) out = std::max(out, record.end());
  }
  return out;
}

std::string AppendLog::judge(std::string_view content, uint64_t min_size) const {
  std::set<uint64_t> found;
  for (uint64_t at = 0; at < content.size();) {
    const uint64_t number = parse_unsigned(content.substr(at, kMinBytes)).value_or(UINT64_MAX);
    if (number >= records_.size() || !content.substr(at).starts_with(records_[number].bytes))
      return fmt::format("at offset {} it has bytes that no client has appended", at);
    const Record& record = records_[number];
    if (record.offset != at)
      return fmt::format("append {} is at offset {}, and not at {}", number, at, record.offset);
    if (record.state == Record::State::kRefused)
      return fmt::format("it has append {}, which was refused", number);
    found.insert(number);
    at = record.end();
  }
  const uint64_t required = std::max<uint64_t>(min_size, content.size());
  for (size_t number = 0; number < records_.size(); ++number) {
    const Record& record = records_[number];
    if (record.state == Record::State::kAcknowledged && record.offset < required &&
        !found.contains(number)) {
      return fmt::format("it lacks append {} at offset {}", number, record.offset);
    }
  }
  return {};
}

}  // namespace drumlin::sim
