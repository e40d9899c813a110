#include "node/health/usage_gauges.h"

#include <array>

#include "store/usage.h"

namespace drumlin::node {
namespace {

constexpr Duration kUsageValidFor = 2s;
constexpr Duration kScrapeTimeout = 250ms;

struct UsageMetric {
  const char* name;
  const char* help;
};
constexpr std::array kUsageMetrics = {
    UsageMetric{"drumlin_usage_bytes", "Bytes that a tenant, user, bucket or namespace stores"},
    UsageMetric{"drumlin_usage_objects", "Its objects, older versions and unfinished uploads"},
    UsageMetric{"drumlin_quota_bytes", "Its quota of bytes"},
    UsageMetric{"drumlin_quota_objects", "Its quota of objects"}};

}  // namespace

UsageGauges::UsageGauges(const LocalNode& self, store::Store& store)
    : self_(self), store_(store), measured_(self.runtime.scheduler(), self.runtime.clock()) {}

void UsageGauges::refresh() {
  Runtime& runtime = self_.runtime;
  if (measuring_ || runtime.clock().now() < valid_until_) return;
  measuring_ = true;
  runtime.spawn("usage gauges", [this] {
    measure();
    measuring_ = false;
    valid_until_ = after(self_.runtime.clock(), kUsageValidFor);
    measured_.notify_all();
  });
  (void)measured_.wait(after(runtime.clock(), kScrapeTimeout));
}

void UsageGauges::measure() {
  const store::Call call{after(self_.runtime.clock(), self_.config.limits.request_timeout),
                         {auth::Principal::root(), "admin:ViewUsage"}};
  const auto report = store::report_usage(store_, call);
  for (const UsageMetric& metric : kUsageMetrics)
    self_.observer.metrics.remove_gauges(metric.name);
  if (!report.ok()) return;
  const auto publish = [&](const char* kind, const auto& rows, bool only_with_quota) {
    for (const store::UsageReport::Row& row : rows) {
      if (only_with_quota && !row.quota.limits_storage()) continue;
      const std::array values = {row.bytes, row.objects, row.quota.bytes, row.quota.objects};
      for (size_t i = 0; i < values.size(); ++i) {
        if (values.at(i) == shard::Quota::kNone) continue;
        const UsageMetric& metric = kUsageMetrics.at(i);
        self_.observer.metrics.gauge(metric.name, metric.help, {{"kind", kind}, {"name", row.name}})
            .Set(static_cast<double>(values.at(i)));
      }
    }
  };
  publish("tenant", report->tenants, false);
  publish("user", report->users, false);
  // There may be very many.
  publish("bucket", report->buckets, true);
  publish("namespace", report->namespaces, true);
}

}  // namespace drumlin::node
