#include "s3/large_body.h"

#include <algorithm>
#include <utility>

#include "s3/operations.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kStoredAtOnce = 3;                      // they share syncs of the disk
constexpr uint64_t kChunksInMemory = kStoredAtOnce + 2;  // one that is read, one that waits

// Calls for one chunk after the other, each with its own deadline; outlives the request's context.
struct Calls {
  explicit Calls(const Context& context)
      : clock(context.runtime.clock()),
        timeout(context.settings.request_timeout),
        like(context.call()) {}
  store::Call next() const {
    store::Call call = like;
    call.deadline = after(clock, timeout);
    return call;
  }
  Clock& clock;
  Duration timeout;
  store::Call like;
};

}  // namespace

Error large_body_error(const Status& status) {
  if (status.is(Code::kNotFound)) return from_store(Status(Code::kUnavailable));
  if (status.is(Code::kCorrupt)) {
    return {ErrorCode::kInternalError, "The object is damaged, and there is no other copy of it."};
  }
  return from_store(status);
}

uint64_t large_body_memory(const Context& context, uint64_t bytes) {
  return std::min<uint64_t>(bytes, kChunksInMemory * context.settings.chunk_bytes);
}

struct DraftWriter::Pipe {
  struct Chunk {
    uint32_t number = 0;
    Blob bytes;
  };
  Pipe(const Context& context, store::Draft begun)
      : chunks(context.runtime.scheduler(), context.runtime.clock(), 1),
        storing(context.runtime.scheduler(), context.runtime.clock()),
        calls(context),
        store(context.store),
        draft(begun) {}

  // On fibers of their own.
  void carry() {
    while (status.ok()) {
      auto chunk = chunks.receive();
      if (!chunk.ok()) break;
      const auto stored =
          store.ask(store::StoreChunk{draft, chunk->number, std::move(chunk->bytes)}, calls.next());
      if (!stored.ok() && status.ok()) status = stored.status();
    }
    chunks.close();
    storing.done();
  }

  Channel<Chunk> chunks;
  WaitGroup storing;
  Calls calls;
  store::Store& store;
  const store::Draft draft;
  Status status;
};

DraftWriter::DraftWriter(std::shared_ptr<Pipe> pipe, uint32_t chunk_bytes)
    : pipe_(std::move(pipe)), chunk_bytes_(chunk_bytes) {}

Outcome<std::unique_ptr<DraftWriter>> DraftWriter::begin(Context& context, store::BeginBody draft) {
  const std::string bucket = draft.bucket;
  const auto begun = context.ask(std::move(draft));
  if (!begun.ok()) return bucket_error(begun.status(), bucket);
  const auto pipe = std::make_shared<Pipe>(context, begun->draft);
  pipe->storing.add(kStoredAtOnce);
  for (size_t i = 0; i < kStoredAtOnce; ++i) {
    context.runtime.spawn("store chunks", [pipe] { pipe->carry(); });
  }
  return std::unique_ptr<DraftWriter>(new DraftWriter(pipe, begun->chunk_bytes));
}

DraftWriter::~DraftWriter() {
  pipe_->chunks.close();
  pipe_->store.tell(store::EndBody{pipe_->draft});
}

store::Draft DraftWriter::draft() const {
  return pipe_->draft;
}

Check DraftWriter::failed() const {
  return large_body_error(pipe_->status);
}

Check DraftWriter::add(Blob chunk) {
  // Does not block for ever: the fiber that stores the chunks has a deadline.
  return pipe_->chunks.send({chunks_++, std::move(chunk)}).ok() ? good() : failed();
}

Check DraftWriter::finish() {
  pipe_->chunks.close();
  (void)pipe_->storing.wait();
  if (pipe_->status.ok() && chunks_ > 0) {
    pipe_->status = pipe_->store.ask(store::FinishBody{pipe_->draft}, pipe_->calls.next()).status();
  }
  return pipe_->status.ok() ? good() : failed();
}

Outcome<Digests> DraftWriter::take(BodyReader& reader, uint64_t size) {
  for (uint64_t left = size; left > 0;) {
    DRUMLIN_S3_ASSIGN(Blob bytes, reader.next(std::min<uint64_t>(left, chunk_bytes())));
    if (bytes.empty()) break;  // less has come than could have
    left -= bytes.size();
    DRUMLIN_S3_TRY(add(std::move(bytes)));
  }
  DRUMLIN_S3_ASSIGN(Digests digests, reader.finish());
  DRUMLIN_S3_TRY(finish());
  return digests;
}

namespace {

// A fiber reads ahead; it ends when the stream is destroyed.
class LargeBodyStream final : public BodyStream {
 public:
  LargeBodyStream(const Context& context, const store::GotObject& got, uint64_t first,
                  uint64_t count)
      : ahead_(std::make_shared<Ahead>(context, got, first, count)) {
    context.runtime.spawn("read chunks", [ahead = ahead_] { ahead->read(); });
  }
  ~LargeBodyStream() override { ahead_->chunks.close(); }
  LargeBodyStream(const LargeBodyStream&) = delete;
  LargeBodyStream& operator=(const LargeBodyStream&) = delete;

  Result<Blob> next() override {
    DRUMLIN_ASSIGN(Result<Blob> chunk, ahead_->chunks.receive());
    return chunk;
  }

 private:
  struct Ahead {
    Ahead(const Context& context, const store::GotObject& got, uint64_t f, uint64_t c)
        : chunks(context.runtime.scheduler(), context.runtime.clock(), 1),
          calls(context),
          store(context.store),
          shard(got.shard),
          parts(got.parts),
          data_key(got.data_key),
          first(f),
          left(c) {
      // Held for as long as the client takes.
      for (shard::ObjectPart& part : parts)
        part.checksums = {};
    }
    void read() {
      for (const shard::ObjectPart& part : parts) {
        while (left > 0 && first < part.size) {
          auto bytes = store.ask(store::ReadBody{shard, part, first, left, data_key}, calls.next());
          const bool ok = bytes.ok();
          if (ok) {
            first += bytes->size();
            left -= bytes->size();
          }
          if (!chunks.send(std::move(bytes)).ok() || !ok) return;
        }
        first -= part.size;  // what was before the range, or nothing
      }
    }
    Channel<Result<Blob>> chunks;
    Calls calls;
    store::Store& store;
    const uint32_t shard;
    std::vector<shard::ObjectPart> parts;
    const std::string data_key;
    uint64_t first;  // in the present part
    uint64_t left;
  };
  std::shared_ptr<Ahead> ahead_;
};

}  // namespace

std::unique_ptr<BodyStream> read_large(const Context& context, const store::GotObject& got,
                                       uint64_t first, uint64_t count) {
  return std::make_unique<LargeBodyStream>(context, got, first, count);
}

}  // namespace drumlin::s3
