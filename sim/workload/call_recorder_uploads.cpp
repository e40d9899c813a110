// CallRecorder: multipart uploads.
#include <fmt/format.h>

#include "base/hash/digest.h"
#include "sim/workload/messages.h"

namespace drumlin::sim {

using linearizability::UploadChecker;

void CallRecorder::on_part_request(Sent& sent, const Target& target, std::string_view body) {
  sent.kind = Kind::kPart;
  sent.upload = {target.key, target.get("uploadId")};
  const std::string number_text = target.get("partNumber");
  sent.part = {number<uint32_t>(number_text), hex(as_view(md5(body))), body.size()};
  uploads_[target.upload()].parts[{number_text, sent.part.etag}] = body;
}

// The parts are assembled once, as a repeated request is the same call.
void CallRecorder::on_complete_request(Sent& sent, const Target& target,
                                       const http::RequestHead& head, std::string_view body) {
  sent.upload = {target.key, target.get("uploadId")};
  const std::string id = target.upload();
  Upload& upload = uploads_[id];
  if (!ids_.contains(id)) put_together(upload, body);
  linearizability::Request request;
  request.verb = linearizability::Verb::kPut;
  request.when = conditions(head.headers);
  request.writes = {upload.content};
  add_once(sent, target.object(), std::move(request), id);
}

// The object that these parts form. Its ETag is the MD5 of their MD5s, and their count.
void CallRecorder::put_together(Upload& upload, std::string_view chosen) {
  const auto numbers = xml_elements(chosen, "PartNumber");
  const auto etags = xml_elements(chosen, "ETag");
  std::string bytes;
  std::string digests;
  for (size_t i = 0; i < numbers.size(); ++i) {
    const std::string& part = upload.parts[{numbers[i], bare(etags.at(i))}];
    bytes += part;
    digests += as_view(md5(part));
  }
  upload.parts.clear();
  set_bytes(upload.content, bytes);
  const Bytes known = bytes_[upload.content.etag];
  upload.content.etag = texts_.of(fmt::format("{}-{}", hex(as_view(md5(digests))), numbers.size()));
  bytes_[upload.content.etag] = known;
}

void CallRecorder::on_uploads_page_request(Sent& sent, const Target& target) {
  sent.kind = Kind::kUploads;
  sent.page.bucket = target.bucket;
  sent.page.prefix = target.get("prefix");
  sent.page.after = {target.get("key-marker"), target.get("upload-id-marker")};
  sent.page.limit = number<size_t>(target.get("max-uploads"));
}

void CallRecorder::on_parts_page_request(Sent& sent, const Target& target) {
  sent.parts.after = number<uint32_t>(target.get("part-number-marker"));
  sent.parts.limit = number<size_t>(target.get("max-parts"));
}

// The answer to a completion or an abort. A refused request has not ended the upload.
void CallRecorder::on_end_response(const Sent& sent, const S3Answer& answer) {
  const UploadChecker::Span span{sent.begun, events_, sent.client, sent.at};
  if (answer.code == "NoSuchUpload") upload_pages_.missed(sent.bucket, sent.upload, span);
  if (answer.outcome == Outcome::kNotDone) return;
  upload_pages_.ended(
      sent.bucket, sent.upload,
      {sent.begun, answer.ok() ? events_ : UploadChecker::kNever, sent.client, sent.at});
}

void CallRecorder::on_upload_response(const Sent& sent, const S3Answer& answer) {
  if (sent.kind == Kind::kAbort) return on_end_response(sent, answer);
  const bool undone = !answer.ok() && answer.outcome == Outcome::kNotDone;
  if (sent.kind == Kind::kPart && answer.code == "NoSuchUpload")
    upload_pages_.missed(sent.bucket, sent.upload, {sent.begun, events_, sent.client, sent.at});
  UploadChecker::Span span{sent.begun, answer.ok() ? events_ : UploadChecker::kNever, sent.client,
                           sent.at};
  if (undone) return;
  if (sent.kind == Kind::kPart) {
    upload_pages_.wrote_part(sent.bucket, sent.upload, sent.part, span);
  } else if (!answer.ok()) {
    upload_pages_.maybe_created(sent.bucket, sent.upload.key, sent.begun);
  }
  if (sent.kind != Kind::kUpload) return;
  for (const std::string& id : xml_elements(answer.body, "UploadId")) {
    const std::string object = sent.bucket + "/" + sent.upload.key;
    uploads_[object + "?" + id].content = sent.content;
    upload_pages_.created(sent.bucket, {sent.upload.key, id}, span);
  }
}

void CallRecorder::on_uploads_page_response(const Sent& sent, const S3Answer& answer) {
  if (!answer.ok()) return;
  UploadChecker::Page page = sent.page;
  page.asked = {sent.begun, events_, sent.client, sent.at};
  for (const std::string& upload : xml_elements(answer.body, "Upload")) {
    page.items.push_back(
        {uri_decode(xml_elements(upload, "Key").at(0)), xml_elements(upload, "UploadId").at(0)});
  }
  const auto keys = xml_elements(answer.body, "NextKeyMarker");
  const auto ids = xml_elements(answer.body, "NextUploadIdMarker");
  page.truncated = xml_elements(answer.body, "IsTruncated").at(0) == "true";
  if (!keys.empty() && !ids.empty()) page.next = {uri_decode(keys.front()), ids.front()};
  upload_pages_.listed(std::move(page));
}

void CallRecorder::on_parts_page_response(const Sent& sent, const S3Answer& answer) {
  if (answer.code == "NoSuchUpload")
    upload_pages_.missed(sent.bucket, sent.upload, {sent.begun, events_, sent.client, sent.at});
  if (!answer.ok()) return;
  UploadChecker::PartsPage page = sent.parts;
  page.asked = {sent.begun, events_, sent.client, sent.at};
  for (const std::string& part : xml_elements(answer.body, "Part")) {
    page.items.push_back({number<uint32_t>(xml_elements(part, "PartNumber").at(0)),
                          bare(xml_elements(part, "ETag").at(0)),
                          number<uint64_t>(xml_elements(part, "Size").at(0))});
  }
  page.truncated = xml_elements(answer.body, "IsTruncated").at(0) == "true";
  for (const std::string& next : xml_elements(answer.body, "NextPartNumberMarker"))
    page.next = number<uint32_t>(next);
  upload_pages_.listed_parts(sent.bucket, sent.upload, std::move(page));
}

}  // namespace drumlin::sim
