#include "s3/body/large_body.h"

#include <algorithm>
#include <utility>

#include "s3/protocol/conditions.h"
#include "s3/protocol/operations.h"

namespace drumlin::s3 {
namespace {

constexpr size_t kStoredAtOnce = 3;                      // they share syncs of the disk
constexpr uint64_t kChunksInMemory = kStoredAtOnce + 2;  // one that is read, one that waits
constexpr uint64_t kFewestChunks = 2;  // one that is read, one that is stored or sent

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

Error stored_body_error(const Status& status) {
  if (status.is(Code::kNotFound)) return from_store(Status(Code::kUnavailable, status.message()));
  if (status.is(Code::kCorrupt) && !status.is(Reason::kTooFewFragments)) {
    Error error(ErrorCode::kInternalError,
                "The object cannot be read: stored data is damaged, and no intact copy was found.");
    error.why = status.message();
    return error;
  }
  return from_store(status);
}

Outcome<Memory> acquire_chunks(Context& context, uint64_t bytes, Instant deadline,
                               uint64_t streams) {
  const auto need = [&](uint64_t chunks) {
    return streams * std::min<uint64_t>(bytes, chunks * context.settings.chunk_bytes);
  };
  if (need(kFewestChunks) < need(kChunksInMemory)) {
    // The budget is shared by all reactors, so whether it has room is known only by taking it.
    const uint64_t ample =
        std::max<uint64_t>(need(kChunksInMemory), context.settings.body_bytes_per_user / 4 * 3);
    if (!context.runtime.buggify("s3.frugal_transfer")) {
      Outcome<Memory> memory = acquire_body_bytes(context, ample, context.runtime.clock().now());
      if (memory.ok()) {
        memory->shrink(need(kChunksInMemory));
        return memory;
      }
    }
    context.runtime.probe("s3.frugal_transfer");
    context.frugal = true;
  }
  return acquire_body_bytes(context, need(kFewestChunks), deadline);
}

struct DraftWriter::Pipe {
  struct Chunk {
    uint32_t number = 0;
    Blob bytes;
  };
  Pipe(const Context& context, store::Draft begun)
      : chunks(context.runtime.scheduler(), context.runtime.clock(), 1),
        storing(context.runtime.scheduler(), context.runtime.clock()),
        progress(context.runtime.scheduler(), context.runtime.clock()),
        calls(context),
        store(context.store),
        draft(begun),
        frugal(context.frugal) {}

  // On fibers of their own.
  void carry() {
    while (status.ok()) {
      auto chunk = chunks.receive();
      if (!chunk.ok()) break;
      const auto stored =
          store.ask(store::StoreChunk{draft, chunk->number, std::move(chunk->bytes)}, calls.next());
      if (!stored.ok() && status.ok()) status = stored.status();
      ++answered;
      progress.notify_all();
    }
    chunks.close();
    storing.done();
  }

  Channel<Chunk> chunks;
  WaitGroup storing;
  WaitQueue progress;
  Calls calls;
  store::Store& store;
  const store::Draft draft;
  const bool frugal;
  uint32_t answered = 0;  // chunks
  Status status;
};

DraftWriter::DraftWriter(std::shared_ptr<Pipe> pipe, uint32_t chunk_bytes)
    : pipe_(std::move(pipe)), chunk_bytes_(chunk_bytes) {}

Outcome<std::unique_ptr<DraftWriter>> DraftWriter::begin(Context& context, store::BeginBody draft,
                                                         uint64_t size) {
  draft.size = size;
  const std::string bucket = draft.bucket;
  const auto begun = context.ask(std::move(draft));
  if (!begun.ok()) return bucket_error(begun.status(), bucket);
  const auto pipe = std::make_shared<Pipe>(context, begun->draft);
  for (size_t i = 0; i < (context.frugal ? 1 : kStoredAtOnce); ++i) {
    pipe->storing.add();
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
  return stored_body_error(pipe_->status);
}

Check DraftWriter::add(Blob chunk) {
  // Does not block for ever: the fiber that stores the chunks has a deadline.
  while (pipe_->frugal && pipe_->status.ok() && pipe_->answered < chunks_)
    (void)pipe_->progress.wait();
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

Outcome<Digests> DraftWriter::take(BodyReader& reader, uint64_t size, std::string_view before) {
  uint64_t left = size;
  while (!before.empty()) {
    std::string chunk(before.substr(0, chunk_bytes()));
    before.remove_prefix(chunk.size());
    if (const uint64_t room = std::min<uint64_t>(left, chunk_bytes() - chunk.size()); room > 0) {
      DRUMLIN_S3_ASSIGN(const Blob bytes, reader.next(room));
      left -= bytes.size();
      chunk += bytes.view();
    }
    DRUMLIN_S3_TRY(add(Blob(std::move(chunk))));
  }
  while (left > 0) {
    DRUMLIN_S3_ASSIGN(Blob bytes, reader.next(std::min<uint64_t>(left, chunk_bytes())));
    if (bytes.empty()) break;  // less has come than could have
    left -= bytes.size();
    DRUMLIN_S3_TRY(add(std::move(bytes)));
  }
  DRUMLIN_S3_ASSIGN(Digests digests, reader.finish());
  DRUMLIN_S3_TRY(finish());
  return digests;
}

Outcome<Digests> discard_body(Context& context, const Request& request, const BodyPlan& plan) {
  BodyReader reader(context, request, plan);
  for (uint64_t left = plan.size; left > 0;) {
    DRUMLIN_S3_ASSIGN(const Blob bytes,
                      reader.next(std::min<uint64_t>(left, context.settings.chunk_bytes)));
    if (bytes.empty()) break;
    left -= bytes.size();
  }
  return reader.finish();
}

bool may_be_retry(const Request& request, const store::WriteTerms& terms, const Error& refusal) {
  return refusal.code == ErrorCode::kQuotaExceeded &&
         static_cast<bool>(request_digest(request, request.target.key, terms.when, {}));
}

Outcome<Result<store::Written>> answer_to_retry(Context& context, const Request& request,
                                                const store::WriteTerms& terms,
                                                const Error& refusal) {
  const Target& target = request.target;
  auto written = context.ask(store::PutLarge{target.bucket, target.key, {}, store::Draft{}, terms});
  if (written.status().is(Reason::kOverQuota)) return refusal;
  if (!written.ok() || written->outcome != store::Written::Outcome::kDone) return written;
  // The shard does not keep these with its answer.
  store::GetObject get{target.bucket, target.key};
  auto got = context.ask(get);
  if (got.ok() && got->object.version != written->version && written->named) {
    get.id = written->named->id;
    got = context.ask(get);
  }
  if (got.ok() && got->found && (get.id || got->object.version == written->version)) {
    written->seal = got->object.attributes.seal;
    written->expiry = got->expiry;
  }
  return written;
}

namespace {

// Reads a chunk when it is asked for.
class ChunkStream final : public BodyStream {
 public:
  ChunkStream(const Context& context, const store::GotObject& got, uint64_t first, uint64_t count)
      : calls_(context),
        store_(context.store),
        shard_(got.shard),
        parts_(got.parts),
        pin_(got.pin),
        data_key_(got.data_key),
        first_(first),
        left_(count) {
    // Held for as long as the client takes.
    for (shard::ObjectPart& part : parts_)
      part.checksums = {};
  }

  bool ended() const { return left_ == 0; }

  Result<Blob> next() override {
    DRUMLIN_TRY(find_part());
    return read(store::ReadBody{shard_, parts_[part_], first_, left_, data_key_});
  }

  // Ends at the next multiple of `slice` in its chunk. Errors as store::ReadCached; the position
  // then stays. REQUIRES: the object is not encrypted.
  Result<Blob> next_cached(uint64_t slice) {
    DRUMLIN_TRY(find_part());
    store::ReadCached wanted = store::in_first_chunk(shard_, parts_[part_], first_, left_);
    wanted.count = std::min(wanted.count, slice - wanted.first % slice);
    return read(wanted);
  }

 private:
  Status find_part() {
    while (part_ < parts_.size() && first_ >= parts_[part_].size)
      first_ -= parts_[part_++].size;
    if (ended() || part_ == parts_.size()) return {Code::kCorrupt, "the object has too few parts"};
    return {};
  }

  template <typename Read>
  Result<Blob> read(Read request) {
    DRUMLIN_ASSIGN(Blob bytes, store_.ask(std::move(request), calls_.next()));
    first_ += bytes.size();
    left_ -= bytes.size();
    return bytes;
  }

  Calls calls_;
  store::Store& store_;
  const uint32_t shard_;
  std::vector<shard::ObjectPart> parts_;
  const store::Pin pin_;
  const std::string data_key_;
  size_t part_ = 0;
  uint64_t first_;  // in that part
  uint64_t left_;
};

// A fiber reads ahead; it ends when the stream is destroyed.
class ReadAhead final : public BodyStream {
 public:
  ReadAhead(Runtime& runtime, std::shared_ptr<ChunkStream> source)
      : chunks_(std::make_shared<Channel<Result<Blob>>>(runtime.scheduler(), runtime.clock(), 1)) {
    runtime.spawn("read chunks", [chunks = chunks_, source = std::move(source)] {
      while (!source->ended()) {
        Result<Blob> bytes = source->next();
        const bool ok = bytes.ok();
        if (!chunks->send(std::move(bytes)).ok() || !ok) return;
      }
    });
  }
  ~ReadAhead() override { chunks_->close(); }
  ReadAhead(const ReadAhead&) = delete;
  ReadAhead& operator=(const ReadAhead&) = delete;

  Result<Blob> next() override {
    DRUMLIN_ASSIGN(Result<Blob> chunk, chunks_->receive());
    return chunk;
  }

 private:
  std::shared_ptr<Channel<Result<Blob>>> chunks_;
};

std::unique_ptr<BodyStream> by_chunks(Runtime& runtime, bool frugal,
                                      std::unique_ptr<ChunkStream> chunks) {
  if (frugal) return chunks;
  return std::make_unique<ReadAhead>(runtime, std::move(chunks));
}

// Reads slices from the caches. One miss may only mean that the body's file is not open, which an
// ordinary read changes. After two in a row the rest is probably not cached, and comes by chunks.
class CachedFirst final : public BodyStream {
 public:
  CachedFirst(const Context& context, std::unique_ptr<ChunkStream> chunks)
      : runtime_(context.runtime), frugal_(context.frugal), chunks_(std::move(chunks)) {}

  Result<Blob> next() override {
    if (rest_ == nullptr) {
      auto bytes = chunks_->next_cached(
          runtime_.buggify("s3.short_slice", kSliceBytes, uint64_t{100}, uint64_t{100'000}));
      const bool missed_before = std::exchange(missed_, !bytes.ok());
      if (bytes.ok()) return bytes;
      if (!missed_before) return chunks_->next();
      rest_ = by_chunks(runtime_, frugal_, std::move(chunks_));
    }
    return rest_->next();
  }

 private:
  // Bounds the time for which a read holds the reactor. Smaller slices cost more CPU time.
  static constexpr uint64_t kSliceBytes = 1 << 20;

  Runtime& runtime_;
  const bool frugal_;
  std::unique_ptr<ChunkStream> chunks_;
  std::unique_ptr<BodyStream> rest_;
  bool missed_ = false;  // the last slice
};

}  // namespace

std::unique_ptr<BodyStream> read_large(const Context& context, const store::GotObject& got,
                                       uint64_t first, uint64_t count) {
  return by_chunks(context.runtime, context.frugal,
                   std::make_unique<ChunkStream>(context, got, first, count));
}

std::unique_ptr<BodyStream> send_large(const Context& context, const store::GotObject& got,
                                       uint64_t first, uint64_t count) {
  if (!got.data_key.empty()) return read_large(context, got, first, count);
  return std::make_unique<CachedFirst>(context,
                                       std::make_unique<ChunkStream>(context, got, first, count));
}

}  // namespace drumlin::s3
