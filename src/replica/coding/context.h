// What the parts of a shard's leader that work on fragments share (shard_coder.h).
#pragma once

#include <cstdint>

#include "replica/chunks/chunks.h"
#include "replica/coding/coded_reader.h"
#include "replica/group.h"

namespace drumlin::replica {

// The nodes that may have fragments: all but those whose disk an operator has given up.
std::vector<uint64_t> all_nodes(const Services& services);

// Of one shard, while this node leads it in one term. Calls yield, unless they are const.
class CodingContext {
 public:
  // Of the node. All must outlive the context.
  struct Parts {
    Services& services;
    Chunks& chunks;
    CodedReader& reader;
    Cancellation& stop;
  };
  CodingContext(const Parts& of_node, Group& of_shard)
      : parts(of_node), group(of_shard), term_(of_shard.core().term()) {}

  uint32_t shard() const { return static_cast<uint32_t>(group.id().value()); }
  Runtime& runtime() const { return parts.services.runtime; }
  Instant now() const { return runtime().clock().now(); }
  Instant deadline() const;  // for one request
  // Whether the node still leads in that term, and is not stopping.
  bool leads() const;

  // Reads `stripes` again, unless nothing was applied since.
  Status refresh();
  // Returns Reply::version, and refreshes. kAborted: the shard has refused the command.
  Result<uint64_t> propose(shard::Payload command);
  // Also of a retired body. Null: the body is forgotten, or has whole copies.
  Result<CodedBodyPtr> coded_body(uint64_t number);
  // Waits until the bytes fit the node's rate for coding.
  Status throttle(uint64_t bytes);

  Status store_cell(const CodedBody& body, uint32_t slot, const shard::Assignment& to,
                    uint32_t stripe, uint32_t crc, const Blob& bytes);
  // Makes the fragment durable; its holder compares it with the checksums of `body`.
  Status finish_fragment(const CodedBody& body, uint32_t slot, const shard::Assignment& to);

  const Parts parts;
  Group& group;
  shard::Stripes stripes;

 private:
  const Term term_;
  LogIndex refreshed_at_;
};

}  // namespace drumlin::replica
