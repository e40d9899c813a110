// Workloads over keys whose bodies never change: key i has body i mod kBodies. So a GET can compare
// byte for byte, whatever is written meanwhile.
#pragma once

#include <memory>
#include <string>
#include <vector>

#include "bench/client/bucket.h"
#include "bench/client/workload.h"

namespace drumlin::bench {

// It and its bucket must outlive its workloads.
class Keyspace {
 public:
  Keyspace(Bucket& bucket, size_t keys, size_t body_bytes);

  // Writes each key once, and ends.
  std::unique_ptr<Workload> fill() const;
  // Each worker walks its own share of the keys, if there are enough.
  std::unique_ptr<Workload> puts(size_t workers, Payload payload) const;
  std::unique_ptr<Workload> gets(size_t workers) const;
  // At random offsets of random keys. REQUIRES: 0 < size <= body_bytes.
  std::unique_ptr<Workload> ranges(size_t size, uint64_t seed) const;
  // Pages from several places on, which are full where they can be.
  std::unique_ptr<Workload> lists(size_t workers) const;

 private:
  static constexpr size_t kBodies = 16;
  std::string_view body(size_t key) const { return bodies_[key % bodies_.size()]; }

  Bucket& bucket_;
  size_t keys_;
  std::vector<std::string> bodies_;
};

}  // namespace drumlin::bench
