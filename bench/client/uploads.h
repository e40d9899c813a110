// Uploads: each worker creates a multipart upload to a key of its own, sends the parts one after
// the other, completes it, and begins again. Only the parts count as answers. An upload is aborted
// after an error, and when the time is over.
#pragma once

#include <string>
#include <vector>

#include "bench/client/bucket.h"
#include "bench/client/workload.h"

namespace drumlin::bench {

class Uploads final : public Workload {
 public:
  Uploads(Bucket& bucket, size_t workers, size_t parts, size_t part_bytes, Payload payload);

  std::optional<Prepared> next(size_t worker) override;
  std::optional<Prepared> clean_up(size_t worker) override;
  std::string accept(size_t worker, const AnswerReader& answer) override;

 private:
  struct Upload {
    std::string id;  // encoded for a query; empty: there is none
    size_t parts = 0;
    std::string listed;    // those parts, as the completion names them
    bool awaited = false;  // the last request has had no good answer
  };

  Prepared create(size_t worker);
  Prepared send_part(size_t worker);
  Prepared complete(size_t worker);

  Bucket& bucket_;
  std::string bytes_;
  std::vector<Body> parts_;
  std::vector<Upload> uploads_;
};

}  // namespace drumlin::bench
