#include "remote/tiers/stored_chunks.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "transfer/attributes.h"

namespace drumlin::remote {
namespace {

constexpr size_t kMaxEtagBytes = 80;

Status lost_object(const std::string& name, std::string_view how) {
  return {Code::kCorrupt, fmt::format("the object {} of the tier {}", name, how)};
}

// Only the code proves a loss: a missing bucket, or a proxy, answers 404 too.
Status loss_by_code(const std::string& name, const std::string& code) {
  if (code == "NoSuchKey") return lost_object(name, "is missing");
  return code == "InvalidRange" ? lost_object(name, "is too short") : Status();
}

// Cuts the bytes of one or more answers into chunks.
class ChunkAssembler {
 public:
  ChunkAssembler(const std::string& name, const shard::LargeBody& body, ChunkRange& range)
      : name_(name), body_(body), range_(range) {}

  uint64_t offset() const { return (uint64_t{range_.next} * body_.chunk_bytes) + partial_.size(); }

  Status add(std::string_view piece) {
    while (!piece.empty() && range_.next < range_.end) {
      const size_t size = body_.size_of_chunk(range_.next);
      const size_t taken = std::min(size - partial_.size(), piece.size());
      partial_.reserve(size);
      partial_ += piece.substr(0, taken);
      piece.remove_prefix(taken);
      if (partial_.size() < size) break;
      Blob chunk(std::exchange(partial_, {}));
      if (chunk.crc32c() != body_.crcs.at(range_.next))
        return lost_object(name_, "has other bytes");
      if (range_.on_chunk) range_.on_chunk(range_.next, std::move(chunk));
      ++range_.next;
    }
    return piece.empty() ? Status()
                         : Status(Code::kUnavailable, "it sends more than was asked for");
  }

 private:
  const std::string& name_;
  const shard::LargeBody& body_;
  ChunkRange& range_;
  std::string partial_;
};

}  // namespace

Status fetch_chunks(S3Server& server, const std::string& name, const shard::LargeBody& body,
                    ChunkRange& range) {
  const uint64_t last = std::min(uint64_t{range.end} * body.chunk_bytes, body.size) - 1;
  ChunkAssembler chunks(name, body, range);
  while (range.next < range.end) {
    const uint64_t begin = chunks.offset();
    transfer::Request get = server.request("GET", name);
    get.headers.set("Range", fmt::format("bytes={}-{}", begin, last));
    get.silence = range.patience;
    if (range.patience != Duration())
      get.deadline = after(server.client().runtime().clock(), range.patience);
    Status wrong;
    get.sink = [&](const http::ResponseHead& head, std::string_view piece) {
      if (range.on_bytes) range.on_bytes();
      wrong = head.status == 206 || begin == 0
                  ? chunks.add(piece)
                  : Status(Code::kUnavailable, "the tier ignores the header Range");
      return wrong;
    };
    std::string code;
    const Status sent = server.client().send(get, &code).status();
    if (range.next == range.end) break;
    DRUMLIN_TRY(wrong);
    if (!sent.ok()) DRUMLIN_TRY(loss_by_code(name, code));
    if (chunks.offset() > begin) continue;
    return sent.ok() ? lost_object(name, "is too short")
                     : Status(Code::kUnavailable, sent.message());
  }
  return {};
}

Result<std::string> stored_etag(S3Server& server, const std::string& name,
                                const shard::LargeBody& body, Duration persistence) {
  transfer::Request get = server.request("GET", name);
  get.headers.set("Range", fmt::format("bytes={0}-{0}", body.size - 1));
  get.persistence = persistence;
  std::string code;
  const auto answer = server.client().send(get, &code);
  if (!answer.ok()) DRUMLIN_TRY(loss_by_code(name, code));
  if (answer.is(Code::kNotFound)) return Status(Code::kUnavailable, answer.status().message());
  DRUMLIN_TRY(answer.status());
  const http::Headers& headers = answer->head.headers;
  const std::optional<uint64_t> size =
      answer->head.status == 206 ? parse_unsigned(cut(headers.get("Content-Range"), '/').second)
                                 : answer->body.size();
  if (!size) return Status(Code::kUnavailable, "the tier does not say how large an object is");
  if (*size != body.size) return lost_object(name, "has another size");
  return kept_etag(headers.get("ETag"));
}

std::string kept_etag(std::string_view header) {
  return transfer::bare_etag(header.substr(0, kMaxEtagBytes));
}

}  // namespace drumlin::remote
