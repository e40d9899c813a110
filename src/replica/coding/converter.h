// Converter: turns the large bodies of one shard into fragments of the wanted scheme, in batches.
// The source is this node's whole copy, or the fragments of another scheme.
//
// A body is switched only after all its fragments are durable. Nothing of the converter is durable:
// a new leader finds the same work in the rows.
#pragma once

#include <cstdint>
#include <map>
#include <vector>

#include "replica/coding/context.h"
#include "replica/coding/stripe.h"

namespace drumlin::replica {

class Converter {
 public:
  struct Goal {
    coding::Scheme scheme;
    bool of_copies = false;      // else only bodies that are coded otherwise
    uint64_t uncoded_bytes = 0;  // copies up to this size stay: six tiny files would cost more
    bool operator==(const Goal&) const = default;
  };
  struct Backlog {
    uint64_t bodies = 0;
    uint64_t bytes = 0;
    uint64_t copied_bytes = 0;  // of those with whole copies
  };

  // `context` must outlive it.
  explicit Converter(CodingContext& context);

  // The next bodies to convert, of those that were begun by entry `aged`; none unless
  // `wanted`. Also counts the backlog, if that is due. Yields.
  Result<std::vector<shard::LargeBody>> next_batch(const Goal& goal, LogIndex aged, bool wanted);
  void count_soon() { count_again_ = {}; }
  // Converts them into that set, which is created if its id is 0. Yields.
  Status convert(const std::vector<shard::LargeBody>& bodies, const shard::StripeSet& set);
  // Of all ages. It is counted every few seconds.
  const Backlog& backlog() const { return backlog_; }
  bool skips_bodies() const { return !unreadable_.empty(); }

 private:
  struct Scan;
  Result<CodedBodyPtr> convert_body(const shard::LargeBody& body, bool& holders_failed);
  Status finish_fragments(const CodedBodyPtr& body);
  Result<Stripe> make_stripe(const shard::LargeBody& body, const CodedBodyPtr& former,
                             coding::Scheme scheme, uint32_t stripe);

  CodingContext& context_;
  const BufferPool buffers_;
  Goal goal_;
  uint64_t cursor_ = 0;  // no body below this number needs conversion, now or later
  Backlog backlog_;
  LogIndex counted_at_;  // the applied entry at the last count
  Instant count_again_{};
  uint64_t first_young_ = UINT64_MAX;       // the first body that was too young at the last scan
  bool drained_ = false;                    // the last scan has found nothing to convert
  std::map<uint64_t, Instant> unreadable_;  // bodies that are skipped until then
  observe::Counter& converted_;
};

}  // namespace drumlin::replica
