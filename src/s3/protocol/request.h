// What passes between the handler and the operations: a request that is authenticated and parsed,
// and a response as a value. Internal to the room.
#pragma once

#include <cstdint>
#include <memory>
#include <optional>
#include <span>
#include <string>
#include <utility>
#include <vector>

#include "auth/access.h"
#include "auth/sigv4.h"
#include "base/blob.h"
#include "base/buffer_pool.h"
#include "http/message.h"
#include "runtime/reactors.h"
#include "runtime/runtime.h"
#include "s3/body/md5_queue.h"
#include "s3/body/write_backlog.h"
#include "s3/protocol/errors.h"
#include "s3/protocol/uri.h"
#include "s3/settings.h"
#include "store/memory.h"
#include "store/store.h"

namespace drumlin::identity {
class Authenticator;
}

namespace drumlin::s3 {

using store::Memory;

// The body of a request. read(): as http::Exchange::read_body; yields.
class BodySource {
 public:
  virtual ~BodySource() = default;
  virtual Result<size_t> read(std::span<char> into) = 0;
  // The body is over when read() says so, and Content-Length is only the most that may come.
  virtual bool tells_its_end() const { return false; }
};

// The body of an answer that does not fit into memory.
class BodyStream {
 public:
  virtual ~BodyStream() = default;
  // At least one byte more. Yields. REQUIRES: not all have come. Errors are final. A body without an end
  // may have nothing at the moment, and ends with an error.
  virtual Result<Blob> next() = 0;
};

class PostedForm;

struct Request {
  const http::RequestHead& head;
  const Target& target;
  const auth::Verified& auth;
  BodySource& body;
  PostedForm* form = nullptr;  // of PostObject, unless it was signed like other requests
};

// Who a request is from, and what it asks to do.
struct Caller {
  auth::Access access;
  bool could_list = false;  // the bucket, before its DeleteObject

  uint64_t user() const { return access.who.user; }
  const std::string& name() const { return access.who.name; }
};

// What all uploads of a node share.
struct Intake {
  BufferPool buffers;
  Md5Queue md5;
  WriteBacklogs backlogs;
};

// What operations need of the node.
struct Context {
  Runtime& runtime;
  store::Store& store;
  const Settings& settings;
  const Caller& caller;
  const Intake& intake;
  identity::Authenticator& authenticator;
  bool frugal = false;  // it has memory for two chunks of a large body only: see acquire_chunks()
  WallTime* as_of = nullptr;  // as in store::Call

  Context as(const Caller& other) const {
    return {runtime, store, settings, other, intake, authenticator, frugal, as_of};
  }
  Instant deadline() const { return after(runtime.clock(), settings.request_timeout); }
  store::Call call() const { return {deadline(), caller.access, as_of}; }
  // The store, on the caller's behalf. Yields.
  template <typename T>
  Result<typename T::Answer> ask(T request, CallSite site = CallSite::here()) const {
    runtime.may_wait(site);
    return store.ask(std::move(request), call());
  }
};

// Permits of a semaphore, given back on destruction.
class Permits {
 public:
  Permits() = default;
  // Already acquired.
  Permits(SharedSemaphore& semaphore, size_t n) : semaphore_(&semaphore), n_(n) {}
  Permits(Permits&& other) noexcept
      : semaphore_(std::exchange(other.semaphore_, nullptr)), n_(other.n_) {}
  Permits& operator=(Permits&& other) noexcept {
    std::swap(semaphore_, other.semaphore_);
    std::swap(n_, other.n_);
    return *this;
  }
  ~Permits() {
    if (semaphore_ != nullptr) semaphore_->release(n_);
  }

 private:
  SharedSemaphore* semaphore_ = nullptr;
  size_t n_ = 0;
};

// What became of one key of a DeleteObjects, for the logs.
struct DeletedKey {
  std::string key;
  std::string version_id;
  std::optional<ErrorCode> error;
  std::string affected = {};  // the version that was deleted, or the new delete marker
};

struct Response {
  int status = 200;
  http::Headers headers;
  std::string text;  // the body, unless `blob` has it
  Blob blob;
  // Or this one, of `content_length` bytes; without a length it has no end.
  std::unique_ptr<BodyStream> stream;
  Blob first;  // what has come of it so far
  std::string_view body() const { return blob.empty() ? std::string_view(text) : blob.view(); }
  std::optional<uint64_t> content_length;  // for HEAD: of what GET would send; and of `stream`
  Memory memory;                           // held until the body has been sent
  std::vector<DeletedKey> deleted;
};

}  // namespace drumlin::s3
