#include "sim/workload/call_recorder.h"

#include <fmt/format.h>

#include <algorithm>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/utc.h"
#include "http/date.h"
#include "sim/check/linearizability/judge.h"
#include "sim/workload/keys.h"
#include "sim/workload/messages.h"

namespace drumlin::sim {
namespace {

using linearizability::Answer;
using linearizability::Conditions;
using linearizability::Content;
using linearizability::Request;
using linearizability::Text;
using linearizability::Verb;

int64_t seconds(WallTime time) {
  return std::chrono::floor<std::chrono::seconds>(time.time_since_epoch()).count();
}

std::optional<int64_t> http_date(const http::Headers& headers, std::string_view name) {
  const auto time = http::parse_date(headers.get(name));
  return time ? std::optional(seconds(*time)) : std::nullopt;
}

// Of XML, such as "2026-12-20T08:15:00.000Z".
std::optional<int64_t> iso_date(std::string_view text) {
  const auto time = parse_rfc3339(text);
  return time ? std::optional(seconds(*time)) : std::nullopt;
}

std::vector<std::string> tags_in(std::string_view xml) {
  std::vector<std::string> out;
  for (const std::string& tag : xml_elements(xml, "Tag")) {
    const auto keys = xml_elements(tag, "Key");
    const auto values = xml_elements(tag, "Value");
    out.push_back(xml_unescape(keys.empty() ? "" : keys.front()) + "=" +
                  xml_unescape(values.empty() ? "" : values.front()));
  }
  return out;
}

// User metadata, and the headers that S3 stores with an object.
std::string description_in(const http::Headers& headers) {
  static const std::set<std::string_view> kStored = {"cache-control",    "content-disposition",
                                                     "content-encoding", "content-language",
                                                     "content-type",     "expires"};
  std::vector<std::string> lines;
  for (const http::Header& header : headers) {
    const std::string name = lower(header.name);
    const bool stored = kStored.contains(name) && header.value != "aws-chunked";
    if (stored || name.starts_with("x-amz-meta-"))
      lines.push_back(fmt::format("{}: {}", name, header.value));
  }
  std::sort(lines.begin(), lines.end());
  return fmt::format("{}", fmt::join(lines, ", "));
}

}  // namespace

size_t CallRecorder::on_request(uint32_t client, Instant now, const http::RequestHead& head,
                                std::string_view body) {
  Sent sent;
  sent.begun = ++events_;
  sent.client = client;
  sent.at = now;
  const Target target(head.target);
  if (buckets_.contains(target.bucket)) {
    sent.bucket = target.bucket;
    if (!target.key.empty()) {
      on_object_request(sent, target, head, body);
    } else if (target.has("delete")) {
      on_delete_many_request(sent, target, body);
    } else if (head.method == "GET" && target.has("uploads")) {
      on_uploads_page_request(sent, target);
    } else if (head.method == "GET" && target.get("encoding-type") == "url") {
      sent.kind = Kind::kListing;
      sent.prefix = target.get("prefix");
      sent.after = target.has("marker") ? target.get("marker") : target.get("start-after");
      sent.continues = target.has("continuation-token");
      sent.grouped = target.has("delimiter");
    }
  }
  sent_.push_back(std::move(sent));
  return sent_.size() - 1;
}

size_t CallRecorder::add(const Sent& sent, std::string object, Request request) {
  for (const Content& content : request.writes)
    tags_[object].insert({content.tags, content.tag_count});
  RecordedCall heard;
  heard.object = std::move(object);
  heard.call.begun = sent.begun;
  heard.call.client = sent.client;
  heard.call.at = sent.at;
  heard.call.request = std::move(request);
  calls_.push_back(std::move(heard));
  return calls_.size() - 1;
}

void CallRecorder::add_once(Sent& sent, std::string object, Request request,
                            const std::string& id) {
  const auto known = id.empty() ? ids_.end() : ids_.find(id);
  if (known != ids_.end()) {
    sent.calls.push_back(known->second);
    ++calls_[known->second].requests;
    return;
  }
  sent.calls.push_back(add(sent, std::move(object), std::move(request)));
  if (!id.empty()) ids_[id] = sent.calls.back();
}

void CallRecorder::on_object_request(Sent& sent, const Target& target,
                                     const http::RequestHead& head, std::string_view body) {
  sent.kind = Kind::kObject;
  sent.head = head.method == "HEAD";
  Request request;
  if (target.has("tagging")) {
    request.verb = head.method == "GET" ? Verb::kGetTags : Verb::kSetTags;
    if (request.verb == Verb::kSetTags) set_tags(request.writes.emplace_back(), tags_in(body));
    sent.calls.push_back(add(sent, target.object(), std::move(request)));
  } else if (target.has("uploads")) {
    sent.kind = Kind::kUpload;
    sent.upload.key = target.key;
    sent.content = described(head.headers);
  } else if (target.has("partNumber")) {
    on_part_request(sent, target, body);
  } else if (head.method == "PUT") {
    on_put_request(sent, target, head, body);
  } else if (head.method == "POST") {
    on_complete_request(sent, target, head, body);
  } else if (target.has("uploadId")) {
    sent.kind = head.method == "DELETE" ? Kind::kAbort : Kind::kParts;
    sent.upload = {target.key, target.get("uploadId")};
    if (sent.kind == Kind::kParts) on_parts_page_request(sent, target);
  } else {
    request.verb = head.method == "DELETE" ? Verb::kDelete : Verb::kRead;
    request.when = conditions(head.headers);
    add_once(sent, target.object(), std::move(request),
             std::string(head.headers.get("amz-sdk-invocation-id")));
  }
}

void CallRecorder::on_put_request(Sent& sent, const Target& target, const http::RequestHead& head,
                                  std::string_view body) {
  if (target.has("partNumber")) {
    sent.kind = Kind::kOther;
    uploads_[target.upload()].parts[{target.get("partNumber"), hex(as_view(md5(body)))}] = body;
    return;
  }
  if (head.headers.has("x-amz-copy-source")) return on_copy_request(sent, target, head);
  Request request;
  request.verb = Verb::kPut;
  request.when = conditions(head.headers);
  request.writes = {described(head.headers)};
  set_bytes(request.writes.front(), body);
  add_once(sent, target.object(), std::move(request),
           std::string(head.headers.get("amz-sdk-invocation-id")));
}

// REQUIRES: x-amz-copy-source-if-match, which identifies the bytes.
void CallRecorder::on_copy_request(Sent& sent, const Target& target,
                                   const http::RequestHead& head) {
  sent.kind = Kind::kCopy;
  const Target from(head.headers.get("x-amz-copy-source"));
  Request read;
  read.when.if_match = condition(head.headers.get("x-amz-copy-source-if-match"));
  const Bytes bytes = bytes_[*read.when.if_match];
  sent.calls.push_back(add(sent, from.object(), std::move(read)));

  Request put;
  put.verb = Verb::kPut;
  put.when = conditions(head.headers);
  Content& content = put.writes.emplace_back(described(head.headers));
  content.body = bytes.body;
  content.size = bytes.size;
  content.etag = bytes.md5;  // even if the source was uploaded in parts
  const auto keeps = [&](std::string_view directive) {
    return head.headers.get(directive) != "REPLACE";
  };
  copies_.push_back({calls_.size(), from.object(), keeps("x-amz-metadata-directive"),
                     keeps("x-amz-tagging-directive")});
  if (!copies_.back().keeps_description) descriptions_[content.body].insert(content.description);
  bytes_[content.etag] = bytes;
  sent.calls.push_back(add(sent, target.object(), std::move(put)));
}

void CallRecorder::on_delete_many_request(Sent& sent, const Target& target, std::string_view body) {
  sent.kind = Kind::kDeleteMany;
  for (const std::string& object : xml_elements(body, "Object")) {
    Request request;
    request.verb = Verb::kDelete;
    for (const std::string& etag : xml_elements(object, "ETag"))
      request.when.if_match = condition(xml_unescape(etag));
    for (const std::string& size : xml_elements(object, "Size"))
      request.when.if_size = number<uint64_t>(size);
    for (const std::string& time : xml_elements(object, "LastModifiedTime"))
      request.when.if_modified_at = seconds(http::parse_date(time).value_or(WallTime()));
    const std::string key = xml_unescape(xml_elements(object, "Key").at(0));
    sent.calls.push_back(add(sent, target.bucket + "/" + key, std::move(request)));
  }
}

void CallRecorder::set_bytes(Content& content, std::string_view bytes) {
  content.body = texts_.of(fmt::format("{:016x}", xxh3(bytes)));
  content.size = bytes.size();
  content.etag = texts_.of(hex(as_view(md5(bytes))));
  bytes_[content.etag] = {content.body, content.size, content.etag};
  descriptions_[content.body].insert(content.description);
}

void CallRecorder::set_tags(Content& content, std::vector<std::string> tags) {
  std::sort(tags.begin(), tags.end());
  content.tags = texts_.of(fmt::format("{}", fmt::join(tags, ", ")));
  content.tag_count = static_cast<uint32_t>(tags.size());
}

// The metadata and tags that a request sets.
Content CallRecorder::described(const http::Headers& headers) {
  Content content;
  std::string description = description_in(headers);
  if (!headers.has("Content-Type")) {
    http::Headers all = headers;
    all.append("Content-Type", "binary/octet-stream");
    description = description_in(all);
  }
  content.description = texts_.of(description);
  std::vector<std::string> tags;
  for (std::string_view rest = headers.get("x-amz-tagging"); !rest.empty();) {
    const size_t end = std::min(rest.find('&'), rest.size());
    tags.push_back(uri_decode(rest.substr(0, end)));
    rest.remove_prefix(std::min(end + 1, rest.size()));
  }
  set_tags(content, std::move(tags));
  return content;
}

Text CallRecorder::condition(std::string_view etag) {
  return etag == "*" ? Conditions::kAny : texts_.of(bare(etag));
}

Conditions CallRecorder::conditions(const http::Headers& headers) {
  Conditions when;
  if (const auto etag = headers.find("If-Match")) when.if_match = condition(*etag);
  if (const auto etag = headers.find("If-None-Match")) when.if_none_match = condition(*etag);
  when.if_modified_since = http_date(headers, "If-Modified-Since");
  when.if_unmodified_since = http_date(headers, "If-Unmodified-Since");
  if (const auto size = headers.find("x-amz-if-match-size")) when.if_size = number<uint64_t>(*size);
  when.if_modified_at = http_date(headers, "x-amz-if-match-last-modified-time");
  return when;
}

void CallRecorder::on_response(size_t request, const S3Answer& answer) {
  ++events_;
  Sent& sent = sent_[request];
  sent.heard = true;
  switch (sent.kind) {
    case Kind::kOther:
      return;
    case Kind::kObject:
      return on_object_response(sent, answer);
    case Kind::kUpload:
    case Kind::kPart:
    case Kind::kAbort:
      return on_upload_response(sent, answer);
    case Kind::kUploads:
      return on_uploads_page_response(sent, answer);
    case Kind::kParts:
      return on_parts_page_response(sent, answer);
    case Kind::kCopy:
      return on_copy_response(sent, answer);
    case Kind::kDeleteMany:
      return on_delete_many_response(sent, answer);
    case Kind::kListing:
      return on_listing_response(sent, answer);
  }
}

void CallRecorder::tell(size_t call, Answer told) {
  linearizability::Call& heard = calls_[call].call;
  if (heard.told) return;  // the answer to a repeated request
  heard.told = told;
  heard.ended = events_;
}

void CallRecorder::on_object_response(const Sent& sent, const S3Answer& answer) {
  const size_t call = sent.calls.front();
  const Verb verb = calls_[call].call.request.verb;
  const bool of_another = answer.code == "NoSuchBucket" || answer.code == "NoSuchUpload";
  const bool of_state = answer.ok() || answer.status == 304 || answer.status == 412 ||
                        answer.status == 416 || (answer.status == 404 && !of_another);
  if (!of_state) {
    if (answer.outcome == Outcome::kNotDone) ++calls_[call].undone;
  } else if (verb == Verb::kRead) {
    tell(call, read_answer(answer, sent.head));
  } else if (verb == Verb::kGetTags && answer.ok()) {
    Content content;
    set_tags(content, tags_in(answer.body));
    Answer told;
    told.status = 200;
    told.tags = content.tags;
    tell(call, told);
  } else {
    tell(call, write_answer(answer));
  }
  if (!sent.upload.id.empty()) on_end_response(sent, answer);
}

Answer CallRecorder::read_answer(const S3Answer& answer, bool head) {
  Answer told;
  told.status = answer.ok() || answer.status == 416 ? 200 : answer.status;
  const std::string_view range = answer.headers.get("Content-Range");
  if (answer.status == 416) told.size = number<uint64_t>(range.substr(range.find('/') + 1));
  if (answer.status == 304) {
    // The answer need not include them.
    if (const auto etag = answer.headers.find("ETag")) told.etag = texts_.of(bare(*etag));
    told.modified = http_date(answer.headers, "Last-Modified");
  }
  if (!answer.ok()) return told;
  told.etag = texts_.of(bare(answer.headers.get("ETag")));
  told.description = texts_.of(description_in(answer.headers));
  told.tag_count = number<uint32_t>(answer.headers.get("x-amz-tagging-count"));
  told.modified = http_date(answer.headers, "Last-Modified");
  told.size = answer.status == 206 ? number<uint64_t>(range.substr(range.find('/') + 1))
                                   : answer.content_length;
  if (answer.status == 200 && !head)
    told.body = texts_.of(fmt::format("{:016x}", xxh3(answer.body)));
  return told;
}

Answer CallRecorder::write_answer(const S3Answer& answer) {
  Answer told;
  told.status = answer.ok() ? 200 : answer.status;
  if (!answer.ok()) return told;
  if (const auto etag = answer.headers.find("ETag")) told.etag = texts_.of(bare(*etag));
  for (const std::string& etag : xml_elements(answer.body, "ETag"))
    told.etag = texts_.of(bare(etag));
  for (const std::string& time : xml_elements(answer.body, "LastModified"))
    told.modified = iso_date(time);
  return told;
}

void CallRecorder::on_copy_response(const Sent& sent, const S3Answer& answer) {
  const size_t read = sent.calls[0];
  const size_t put = sent.calls[1];
  Answer told;
  told.status = answer.ok() ? 200 : answer.status;
  const bool of_source =
      calls_[put].call.request.when.none() && (answer.status == 412 || answer.code == "NoSuchKey");
  if (answer.ok() || of_source) tell(read, told);
  if (answer.ok()) tell(put, write_answer(answer));
  if (!answer.ok() && answer.outcome == Outcome::kNotDone) ++calls_[put].undone;
}

void CallRecorder::on_delete_many_response(const Sent& sent, const S3Answer& answer) {
  std::map<std::string, std::string> errors;  // by key
  for (const std::string& error : xml_elements(answer.body, "Error")) {
    for (const std::string& key : xml_elements(error, "Key"))
      errors[xml_unescape(key)] = xml_elements(error, "Code").at(0);
  }
  for (const size_t call : sent.calls) {
    const std::string& object = calls_[call].object;
    const auto error = errors.find(object.substr(object.find('/') + 1));
    Answer told;
    const bool missing = error != errors.end() && error->second == "NoSuchKey";
    const int refusal = missing ? 404 : 412;
    told.status = error == errors.end() ? 200 : refusal;
    if (!answer.ok()) {
      if (answer.outcome == Outcome::kNotDone) ++calls_[call].undone;
    } else if (error == errors.end() || missing || error->second == "PreconditionFailed") {
      tell(call, told);
    } else if (error->second != "InternalError") {
      ++calls_[call].undone;
    }
  }
}

void CallRecorder::observe(const Sent& sent, std::string object, Answer told) {
  tell(add(sent, std::move(object), {}), told);
}

// A key is missing if it falls into the page's range. A continuation begins at an unknown position
// before its first key.
void CallRecorder::on_listing_response(const Sent& sent, const S3Answer& answer) {
  if (!answer.ok()) return;
  const auto keys = xml_elements(answer.body, "Key");
  const auto etags = xml_elements(answer.body, "ETag");
  const auto sizes = xml_elements(answer.body, "Size");
  const auto times = xml_elements(answer.body, "LastModified");
  std::set<std::string> listed;
  for (size_t i = 0; i < keys.size(); ++i) {
    const std::string key = uri_decode(keys[i]);
    Answer told;
    told.status = 200;
    told.etag = texts_.of(bare(etags.at(i)));
    told.size = number<uint64_t>(sizes.at(i));
    told.modified = iso_date(times.at(i));
    observe(sent, sent.bucket + "/" + key, told);
    listed.insert(key);
  }
  const bool truncated = answer.body.find("<IsTruncated>true<") != std::string::npos;
  if (sent.grouped || (listed.empty() && (sent.continues || truncated))) return;
  const std::string after = sent.continues ? *listed.begin() : sent.after;
  Answer missing;
  missing.status = 404;
  std::vector<std::string> gone;
  for (const auto& [object, tags] : tags_) {
    if (!object.starts_with(sent.bucket + "/" + sent.prefix)) continue;
    const std::string key = object.substr(sent.bucket.size() + 1);
    if (key > after && !listed.contains(key) && (!truncated || key < *listed.rbegin()))
      gone.push_back(object);
  }
  for (std::string& object : gone)
    observe(sent, std::move(object), missing);
}

// The source of a copy can be a copy itself, so this repeats until no object is added.
void CallRecorder::resolve_copies() {
  for (bool more = true; std::exchange(more, false);) {
    for (const Copy& copy : copies_) {
      if (!copy.keeps_tags) continue;
      const auto from = tags_[copy.from];
      auto& to = tags_[calls_[copy.call].object];
      const size_t before = to.size();
      to.insert(from.begin(), from.end());
      more = more || to.size() > before;
    }
  }
  for (const Copy& copy : copies_) {
    std::vector<Content>& writes = calls_[copy.call].call.request.writes;
    const Content own = writes.front();
    std::set<Text> descriptions = {own.description};
    if (copy.keeps_description) descriptions = descriptions_[own.body];
    std::set<std::pair<Text, uint32_t>> tags = {{own.tags, own.tag_count}};
    if (copy.keeps_tags) tags = tags_[copy.from];
    writes.clear();
    for (const Text description : descriptions) {
      for (const auto& [text, count] : tags) {
        Content& content = writes.emplace_back(own);
        content.description = description;
        content.tags = text;
        content.tag_count = count;
      }
    }
  }
}

void CallRecorder::judge(Verdict& verdict) {
  for (size_t i = 0; i < sent_.size(); ++i) {
    if (!sent_[i].heard) on_response(i, {});  // the run ended before an answer
  }
  upload_pages_.judge(verdict);
  resolve_copies();
  std::map<std::string, std::vector<linearizability::Call>> objects;
  for (const RecordedCall& heard : calls_) {
    if (!heard.call.told && heard.undone == heard.requests) continue;
    std::vector<linearizability::Call>& calls = objects[heard.object];
    calls.push_back(heard.call);
    if (!ids_expire_ || heard.requests == 1) continue;
    // An id is kept for 15 minutes (docs/S3.md); after that each request may take effect.
    calls.back().told.reset();
    calls.back().ended = linearizability::Call::kNever;
    calls.insert(calls.end(), heard.requests - 1, linearizability::Call(calls.back()));
  }
  for (auto& [object, calls] : objects)
    linearizability::judge(verdict, texts_, object, std::move(calls));
}

}  // namespace drumlin::sim
