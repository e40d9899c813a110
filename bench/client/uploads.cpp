#include "bench/client/uploads.h"

#include <fmt/format.h>

#include "base/text/uri.h"

namespace drumlin::bench {

// Each part begins one byte later in the same bytes, so all differ and many need no more memory.
Uploads::Uploads(Bucket& bucket, size_t workers, size_t parts, size_t part_bytes, Payload payload)
    : bucket_(bucket), bytes_(random_bytes(part_bytes + parts, part_bytes)), uploads_(workers) {
  for (size_t i = 0; i < parts; ++i)
    parts_.emplace_back(std::string_view(bytes_).substr(i, part_bytes), payload);
}

std::optional<Prepared> Uploads::next(size_t worker) {
  Upload& upload = uploads_[worker];
  if (upload.awaited && !upload.id.empty()) return clean_up(worker);
  upload.awaited = true;
  if (upload.id.empty()) return create(worker);
  return upload.parts < parts_.size() ? send_part(worker) : complete(worker);
}

std::optional<Prepared> Uploads::clean_up(size_t worker) {
  const Upload upload = std::exchange(uploads_[worker], {});
  if (upload.id.empty()) return std::nullopt;
  Prepared out = bucket_.maker().make("DELETE", bucket_.target(worker) + "?uploadId=" + upload.id);
  out.status = 204;
  out.counts = false;
  return out;
}

Prepared Uploads::create(size_t worker) {
  const Body nothing({}, Payload::kSigned);
  Prepared out = bucket_.maker().make({.method = "POST",
                                       .target = bucket_.target(worker) + "?uploads=",
                                       .body = &nothing,
                                       .encrypt = bucket_.encrypted(),
                                       .announce_crc32 = !parts_.front().checksum.empty()});
  out.mark = "<UploadId>";
  out.marks = 1;
  out.counts = false;
  return out;
}

Prepared Uploads::send_part(size_t worker) {
  const Upload& upload = uploads_[worker];
  const std::string target = fmt::format("{}?partNumber={}&uploadId={}", bucket_.target(worker),
                                         upload.parts + 1, upload.id);
  Prepared out =
      bucket_.maker().make({.method = "PUT", .target = target, .body = &parts_[upload.parts]});
  if (bucket_.encrypted()) out.etag.clear();
  return out;
}

Prepared Uploads::complete(size_t worker) {
  const Upload& upload = uploads_[worker];
  std::string list =
      fmt::format(R"(<CompleteMultipartUpload xmlns="http://s3.amazonaws.com/doc/2006-03-01/">{})"
                  "</CompleteMultipartUpload>",
                  upload.listed);
  Prepared out =
      bucket_.maker().make("POST", bucket_.target(worker) + "?uploadId=" + upload.id, list);
  out.body = {};
  out.pieces.push_back({std::move(list), {}});
  out.mark = "<CompleteMultipartUploadResult";  // an error may come with status 200, too
  out.marks = 1;
  out.counts = false;
  return out;
}

std::string Uploads::accept(size_t worker, const AnswerReader& answer) {
  Upload& upload = uploads_[worker];
  if (!upload.awaited) return {};  // it was aborted
  if (upload.id.empty()) {
    upload.id = percent_encode(text_between(answer.text(), "<UploadId>", "</UploadId>"), false);
    if (upload.id.empty()) return "answer: no UploadId";
  } else if (upload.parts < parts_.size()) {
    if (answer.etag().empty()) return "answer: no ETag";
    const std::string& checksum = parts_[upload.parts++].checksum;
    upload.listed += fmt::format(
        R"(<Part><PartNumber>{}</PartNumber><ETag>"{}"</ETag>{}</Part>)", upload.parts,
        answer.etag(), checksum.empty() ? "" : "<ChecksumCRC32>" + checksum + "</ChecksumCRC32>");
  } else {
    upload = {};
  }
  upload.awaited = false;
  return {};
}

}  // namespace drumlin::bench
