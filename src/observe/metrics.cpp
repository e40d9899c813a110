#include "observe/metrics.h"

#include <fmt/format.h>

#include <algorithm>
#include <cmath>
#include <deque>
#include <iterator>
#include <limits>
#include <string_view>

#include "base/check.h"
#include "base/concurrency/flag_lock.h"

namespace drumlin::observe {
namespace {

// All metrics of one name. Deque and map leave their elements in place: callers keep references.
template <typename Metric>
struct Family {
  std::string name;
  std::string help;
  std::map<Labels, Metric> series;
};

template <typename Metric>
using Families = std::deque<Family<Metric>>;

template <typename Metric>
Family<Metric>* find(Families<Metric>& families, const std::string& name) {
  const auto found = std::ranges::find(families, name, &Family<Metric>::name);
  return found == families.end() ? nullptr : &*found;
}

// [a-zA-Z_:][a-zA-Z0-9_:]*, labels without the colon. Two underscores in front are Prometheus' own.
bool is_name(std::string_view name, bool is_label) {
  const auto is_letter = [&](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || c == '_' || (c == ':' && !is_label);
  };
  return !name.empty() && is_letter(name.front()) && !name.starts_with("__") &&
         std::ranges::all_of(name, [&](char c) { return is_letter(c) || (c >= '0' && c <= '9'); });
}

std::string escaped(std::string_view text, bool is_label) {
  std::string out;
  for (const char c : text) {
    if (c == '\\' || (c == '"' && is_label)) out += '\\';
    if (c == '\n') {
      out += "\\n";
    } else {
      out += c;
    }
  }
  return out;
}

std::string text_of(double value) {
  if (std::isnan(value)) return "NaN";
  if (std::isinf(value)) return value > 0 ? "+Inf" : "-Inf";
  return fmt::format("{:.16g}", value);
}

// `{op="get",le="0.1"}`, or nothing for no labels.
std::string text_of(const Labels& labels, std::string_view last = {}) {
  std::string out;
  for (const auto& [name, value] : labels)
    out += (out.empty() ? "" : ",") + name + "=\"" + escaped(value, true) + '"';
  if (!last.empty()) out += (out.empty() ? "" : ",") + std::string(last);
  return out.empty() ? out : '{' + out + '}';
}

template <typename Metric>
void render(const std::string& name, const Labels& labels, const Metric& metric, std::string& out) {
  out += name + text_of(labels) + ' ' + text_of(metric.Value()) + '\n';
}

void render(const std::string& name, const Labels& labels, const Histogram& metric,
            std::string& out) {
  const auto [buckets, sum] = metric.Collect().histogram;
  const auto at = std::back_inserter(out);
  const std::string plain = text_of(labels);
  fmt::format_to(at, "{}_count{} {}\n", name, plain, buckets.back().cumulative_count);
  fmt::format_to(at, "{}_sum{} {}\n", name, plain, text_of(sum));
  for (const auto [upper_bound, count] : buckets) {
    const std::string with_bound = text_of(labels, "le=\"" + text_of(upper_bound) + '"');
    fmt::format_to(at, "{}_bucket{} {}\n", name, with_bound, count);
  }
}

template <typename Metric>
void render(const Families<Metric>& families, std::string_view type, std::string& out) {
  for (const auto& [name, help, series] : families) {
    if (!help.empty()) out += "# HELP " + name + ' ' + escaped(help, false) + '\n';
    fmt::format_to(std::back_inserter(out), "# TYPE {} {}\n", name, type);
    for (const auto& [labels, metric] : series)
      render(name, labels, metric, out);
  }
}

}  // namespace

Histogram::Histogram(std::vector<double> upper_bounds)
    : upper_bounds_(std::move(upper_bounds)), counts_(upper_bounds_.size() + 1) {
  DRUMLIN_CHECK(std::ranges::is_sorted(upper_bounds_));
}

void Histogram::Observe(double value) {
  const auto bucket = std::ranges::lower_bound(upper_bounds_, value) - upper_bounds_.begin();
  const FlagLock lock(busy_);
  ++counts_[static_cast<size_t>(bucket)];
  sum_ += value;
}

Histogram::Snapshot Histogram::Collect() const {
  Snapshot out;
  auto& [buckets, sum] = out.histogram;
  buckets.reserve(counts_.size());
  uint64_t count = 0;
  const FlagLock lock(busy_);
  for (size_t i = 0; i < counts_.size(); ++i) {
    count += counts_[i];
    const bool last = i == upper_bounds_.size();
    buckets.push_back({last ? std::numeric_limits<double>::infinity() : upper_bounds_[i], count});
  }
  sum = sum_;
  return out;
}

struct Metrics::Registry {
  mutable LockFlag busy;  // guards the next three
  Families<Counter> counters;
  Families<Gauge> gauges;
  Families<Histogram> histograms;

  template <typename Metric, typename... Arguments>
  Metric& add(Families<Metric>& families, const std::string& name, const std::string& help,
              const Labels& labels, const Arguments&... arguments) {
    DRUMLIN_CHECK(is_name(name, false), "metric ", name);
    for (const auto& [label, value] : labels)
      DRUMLIN_CHECK(is_name(label, true), "label ", label, " of metric ", name);
    const FlagLock lock(busy);
    Family<Metric>* family = find(families, name);
    if (family == nullptr) {
      const bool taken = find(counters, name) || find(gauges, name) || find(histograms, name);
      DRUMLIN_CHECK(!taken, "metric ", name, " has another type already");
      family = &families.emplace_back(Family<Metric>{name, help, {}});
    }
    return family->series.try_emplace(labels, arguments...).first->second;
  }
};

Metrics::Metrics() : registry_(std::make_unique<Registry>()) {}
Metrics::~Metrics() = default;

Counter& Metrics::counter(const std::string& name, const std::string& help, const Labels& labels) {
  return registry_->add(registry_->counters, name, help, labels);
}

Gauge& Metrics::gauge(const std::string& name, const std::string& help, const Labels& labels) {
  return registry_->add(registry_->gauges, name, help, labels);
}

Histogram& Metrics::latency(const std::string& name, const std::string& help,
                            const Labels& labels) {
  static const std::vector<double> kSeconds{50e-6, 100e-6, 250e-6, 500e-6, 1e-3, 2.5e-3,
                                            5e-3,  10e-3,  25e-3,  50e-3,  0.1,  0.25,
                                            0.5,   1,      2.5,    5,      10};
  return registry_->add(registry_->histograms, name, help, labels, kSeconds);
}

void Metrics::remove_gauges(const std::string& name) {
  const FlagLock lock(registry_->busy);
  if (Family<Gauge>* const family = find(registry_->gauges, name)) family->series.clear();
}

void Metrics::read_gauges(const GaugeReader& reader) const {
  const FlagLock lock(registry_->busy);
  for (const Family<Gauge>& family : registry_->gauges) {
    for (const auto& [labels, gauge] : family.series)
      reader(family.name, labels, gauge.Value());
  }
}

double Metrics::total(const std::string& name,
                      const std::pair<std::string, std::string>& label) const {
  double out = 0;
  const auto add = [&](auto& families, const auto& value_of) {
    const auto* const family = find(families, name);
    if (family == nullptr) return;
    for (const auto& [labels, metric] : family->series) {
      const auto found = labels.find(label.first);
      if (label.first.empty() || (found != labels.end() && found->second == label.second))
        out += value_of(metric);
    }
  };
  const FlagLock lock(registry_->busy);
  add(registry_->counters, [](const Counter& each) { return each.Value(); });
  add(registry_->histograms, [](const Histogram& each) { return each.Collect().histogram.sum; });
  return out;
}

std::string Metrics::render() const {
  std::string out;
  const FlagLock lock(registry_->busy);
  observe::render(registry_->counters, "counter", out);
  observe::render(registry_->gauges, "gauge", out);
  observe::render(registry_->histograms, "histogram", out);
  return out;
}

}  // namespace drumlin::observe
