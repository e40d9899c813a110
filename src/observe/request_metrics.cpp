#include "observe/request_metrics.h"
#include <algorithm>

namespace drumlin::observe {

RequestMetrics::RequestMetrics(Metrics& metrics, const Names& names,
                               std::span<const std::string_view> operations) {
  static constexpr std::array<const char*, 6> kClasses = {"0xx", "1xx", "2xx", "3xx", "4xx", "5xx"};
  for (const std::string_view each : operations) {
    const std::string operation(each);
    Instruments& instruments = instruments_.emplace_back();
    for (size_t c = 2; c < kClasses.size(); ++c) {
      instruments.by_class[c] =
          &metrics.counter(names.total, names.api + " requests answered.",
                           {{"operation", operation}, {"class", kClasses[c]}});
    }
    instruments.latency = &metrics.latency(
        names.seconds, "From the end of a request's head to the end of its answer.",
        {{"operation", operation}});
  }
}

void RequestMetrics::record(size_t operation, int status, Duration took) {
  const Instruments& instruments = instruments_[operation];
  instruments.by_class.at(static_cast<size_t>(std::max(status, 200)) / 100)->Increment();
  instruments.latency->Observe(to_seconds(took));
}

}  // namespace drumlin::observe
