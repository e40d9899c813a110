// Large bodies on their way through a node: a few chunks of them are in memory at a time, however
// large they are. While one is stored, or sent, the next one is read. Internal to the room.
#pragma once

#include <cstdint>
#include <memory>
#include <vector>

#include "s3/body/body.h"
#include "s3/protocol/request.h"

namespace drumlin::s3 {

// Reserves memory for `streams` transfers of `bytes` each; call it before they begin. A transfer
// may keep its memory for minutes. So once a quarter of the user's share is in use, a new transfer
// gets two chunks and does not read ahead (Context::frugal): the other transfers keep the node
// busy.
// Yields. As acquire_body_bytes().
Outcome<Memory> acquire_chunks(Context& context, uint64_t bytes, Instant deadline,
                               uint64_t streams = 1);

// Writes a draft, and ends it on destruction: the store drops it unless it has become something.
class DraftWriter {
 public:
  // Yields. As Store's errors for the bucket.
  static Outcome<std::unique_ptr<DraftWriter>> begin(Context& context, store::BeginBody draft,
                                                     uint64_t size);
  ~DraftWriter();
  DraftWriter(const DraftWriter&) = delete;
  DraftWriter& operator=(const DraftWriter&) = delete;

  // All yield. Chunks are whole, but for the last; it may still be on its way when this returns.
  Check add(Blob chunk);
  // All chunks are where they belong.
  Check finish();
  // The whole of a request's body, after the bytes `before`: reads, adds, and finishes.
  Outcome<Digests> take(BodyReader& reader, uint64_t size, std::string_view before = {});

  store::Draft draft() const;
  uint32_t chunk_bytes() const { return chunk_bytes_; }

 private:
  struct Pipe;
  DraftWriter(std::shared_ptr<Pipe> pipe, uint32_t chunk_bytes);
  Check failed() const;

  std::shared_ptr<Pipe> pipe_;  // with the fibers that store
  const uint32_t chunk_bytes_;
  uint32_t chunks_ = 0;  // added
};

// Reads and checks a request's body, and keeps none of it. Reserve with acquire_chunks(). Yields.
Outcome<Digests> discard_body(Context& context, const Request& request, const BodyPlan& plan);

// Whether a put that DraftWriter::begin() has refused may still get the answer to an earlier
// attempt, which needs no room under a quota. Only the digests of its bytes can tell.
bool may_be_retry(const Request& request, const store::WriteTerms& terms, const Error& refusal);
// That answer, or else `refusal`. `terms` must have the request's digest. Yields.
Outcome<Result<store::Written>> answer_to_retry(Context& context, const Request& request,
                                                const store::WriteTerms& terms,
                                                const Error& refusal);

// The bytes [first, first + count) of an object that has parts, as they come. Of `got` it takes what it
// needs.
std::unique_ptr<BodyStream> read_large(const Context& context, const store::GotObject& got,
                                       uint64_t first, uint64_t count);
// The same for a client. As long as this node has the bytes in its caches, they come in slices that
// are read just before they are sent.
std::unique_ptr<BodyStream> send_large(const Context& context, const store::GotObject& got,
                                       uint64_t first, uint64_t count);

}  // namespace drumlin::s3
