// Md5Queue: computes the MD5 of the bodies that a front receives, off the reactor and many at once
// (base/md5_lanes.h). As with group commit, the pieces that come during one job share the next, so the
// cost of a byte falls with the load, and a single upload never waits for others to come.
#pragma once

#include <cstddef>
#include <memory>

#include "base/blob.h"
#include "base/digest.h"
#include "runtime/runtime.h"

namespace drumlin::s3 {

class Md5Queue {
  struct Shared;
  struct Message;

 public:
  // `runtime` outlives the queue and its streams.
  explicit Md5Queue(Runtime& runtime);

  // The digest of one body. Destroying it drops the pieces that wait.
  class Stream {
   public:
    explicit Stream(const Md5Queue& queue);
    ~Stream();
    Stream(const Stream&) = delete;
    Stream& operator=(const Stream&) = delete;

    // Yields until the earlier pieces are hashed, so that the caller can read the next piece while
    // this one is.
    void add(Blob piece);
    // Once, at the end. Yields.
    Md5Digest finish();

   private:
    std::shared_ptr<Shared> shared_;
    std::shared_ptr<Message> message_;
  };

 private:
  std::shared_ptr<Shared> shared_;  // with its fibers
};

}  // namespace drumlin::s3
