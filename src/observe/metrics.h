// Metrics of one node: counters, gauges and histograms in Prometheus' model, rendered on demand by the API's
// /metrics. Take the reference once and keep it: registration is slow, Increment() is not.
// Names: drumlin_<area>_<what>_<unit or total>. Any thread may call anything here: jobs count too.
#pragma once

#include <atomic>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "base/concurrency/flag_lock.h"

namespace drumlin::observe {

// Only grows, from zero at the start of the process.
class Counter {
 public:
  // A negative amount is left out.
  void Increment(double by = 1) {
    if (by > 0) value_.fetch_add(by, std::memory_order_relaxed);
  }
  double Value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<double> value_ = 0;
};

class Gauge {
 public:
  void Increment(double by = 1) { value_.fetch_add(by, std::memory_order_relaxed); }
  void Decrement(double by = 1) { value_.fetch_sub(by, std::memory_order_relaxed); }
  void Set(double value) { value_.store(value, std::memory_order_relaxed); }
  double Value() const { return value_.load(std::memory_order_relaxed); }

 private:
  std::atomic<double> value_ = 0;
};

// Counts observations by size, and adds them up.
class Histogram {
 public:
  struct Bucket {
    double upper_bound;         // inclusive; the last is infinite
    uint64_t cumulative_count;  // of all observations up to it
  };
  // What was observed until one moment: the buckets and the sum are of the same observations.
  struct Snapshot {
    struct {
      std::vector<Bucket> bucket;
      double sum;
    } histogram;
  };

  explicit Histogram(std::vector<double> upper_bounds);  // ascending, without the infinite one
  void Observe(double value);
  Snapshot Collect() const;

 private:
  const std::vector<double> upper_bounds_;
  mutable LockFlag busy_;         // guards the next two
  std::vector<uint64_t> counts_;  // one for each bucket, not cumulative
  double sum_ = 0;
};

using Labels = std::map<std::string, std::string>;

// The same name and labels give the same metric again, whatever `help` says then. Names are part of the program:
// one that Prometheus does not allow, or that has another type already, fails a CHECK.
class Metrics {
 public:
  Metrics();
  ~Metrics();
  Counter& counter(const std::string& name, const std::string& help, const Labels& labels = {});
  Gauge& gauge(const std::string& name, const std::string& help, const Labels& labels = {});
  // Buckets in seconds from 50 us to 10 s.
  Histogram& latency(const std::string& name, const std::string& help, const Labels& labels = {});
  // Removes the gauges of that name, for labels that come and go. References to them dangle.
  void remove_gauges(const std::string& name);
  // Calls `reader` for each gauge with its present value. It may not call anything here.
  using GaugeReader =
      std::function<void(const std::string& name, const Labels& labels, double value)>;
  void read_gauges(const GaugeReader& reader) const;
  // The sum of the counters of that name, or of the observations of such histograms. With `label`,
  // only of those that have this label and value.
  double total(const std::string& name,
               const std::pair<std::string, std::string>& label = {}) const;

  // Text exposition format, version 0.0.4: counters, gauges, histograms; each in the order of registration, and
  // with one name by labels.
  std::string render() const;

 private:
  struct Registry;
  std::unique_ptr<Registry> registry_;
};

}  // namespace drumlin::observe
