// Names, bodies and retry times that the files of the workload share. Internal to sim/workload.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>

#include "base/hash/digest.h"
#include "base/rng.h"
#include "sim/plan/plan.h"
#include "sim/workload/keys.h"
#include "sim/workload/s3_workload.h"

namespace drumlin::sim {

inline constexpr int kAttempts = 3;
inline constexpr Duration kPause = 200ms;

// The body for an id: it can be derived from the id alone. Half of the bodies are compressible.
inline std::string body_of(std::string_view id, size_t bytes) {
  std::string out;
  out.reserve(bytes + 8);
  const uint64_t mask = xxh3(id) % 2 == 0 ? UINT64_MAX : 0xffffff;
  for (Rng rng(xxh3(id)); out.size() < bytes;) {
    const uint64_t word = rng.next() & mask;
    out.append(reinterpret_cast<const char*>(&word), sizeof(word));
  }
  out.resize(bytes);
  return out;
}

// The i-th of n parts of about the same size.
inline std::string_view part_of(std::string_view body, size_t i, size_t n) {
  const size_t begin = body.size() * i / n;
  return body.substr(begin, body.size() * (i + 1) / n - begin);
}

// ETag of an object that was uploaded in this number of parts.
inline std::string composite_etag(std::string_view body, size_t parts) {
  std::string digests;
  for (size_t i = 0; i < parts; ++i)
    digests += as_view(md5(part_of(body, i, parts)));
  return fmt::format("{}-{}", hex(as_view(md5(digests))), parts);
}

inline std::string unquoted(std::string_view etag) {
  if (etag.size() >= 2 && etag.front() == '"' && etag.back() == '"')
    etag = etag.substr(1, etag.size() - 2);
  return std::string(etag);
}

// The answer to a HEAD has no error code (docs/S3.md); S3Workload checks that its 403 has a reason.
inline bool too_skewed(const S3Answer& answer) {
  return answer.status == 403 && (answer.code == "RequestTimeTooSkewed" || answer.code.empty());
}

// Whether another node may succeed: this one did not answer, was unavailable, or has a wrong clock.
inline bool worth_another_node(const S3Answer& answer) {
  if (too_skewed(answer)) return true;
  return answer.outcome == Outcome::kNotDone && (answer.status == 0 || answer.status == 503);
}

struct S3Workload::Client {
  Client(Runtime& r, uint32_t n) : runtime(r), number(n) {}
  Runtime& runtime;
  uint32_t number;
  S3Client* s3 = nullptr;  // on its fiber's stack, as connections end with the world
  uint64_t puts = 0;
  uint32_t node = 1;  // the node that answered last, for persist()
};

}  // namespace drumlin::sim
