// S3Workload: conditional writes, with an SDK's retries, and DeleteObjects.
#include <fmt/format.h>

#include "http/date.h"
#include "sim/workload/names.h"

namespace drumlin::sim {
namespace {

// Whether the condition caused the refusal.
bool is_refusal(const S3Answer& answer) {
  return answer.status == 412 || (answer.status == 404 && answer.code == "NoSuchKey");
}

std::string in_words(const S3Answer& answer) {
  return fmt::format("{} {} {} {}", answer.status, answer.code, answer.version,
                     answer.headers.get("ETag"));
}

}  // namespace

// What an object must be for its deletion.
struct S3Workload::Fact {
  std::string etag;
  std::optional<uint64_t> size;
  std::string modified;
};

// Something that is known of the object, or the same a little wrong.
S3Workload::Fact S3Workload::fact_about(const std::string& target, uint32_t choice) const {
  const bool wrong = choice % 2 == 1;
  const auto etag = etags_.find(target);
  const auto date = dates_.find(target);
  const auto content = etag == etags_.end() ? contents_.end() : contents_.find(etag->second);
  Fact out;
  if (choice % 6 < 2) {
    out.etag = wrong || etag == etags_.end() ? std::string(32, '0') : etag->second;
  } else if (choice % 6 < 4) {
    out.size = (content == contents_.end() ? 0 : content->second.size) + (wrong ? 1 : 0);
  } else {
    const WallTime time = date == dates_.end() ? world_.true_time() : date->second;
    out.modified = http::format_date(wrong ? time + 1s : time);
  }
  return out;
}

struct S3Workload::Conditional {
  std::string id;
  std::string body;
  std::optional<History::Value> value;  // for a put
  History::Demand demand;
  http::Headers headers;
};

S3Workload::Conditional S3Workload::conditional(Client& client, const Op& op) const {
  Conditional out;
  out.id = fmt::format("c{}-{}", client.number, client.puts++);
  if (op.kind != OpKind::kDeleteMatch && op.kind != OpKind::kDeleteIf) {
    out.body = body_of(out.id, op.body_bytes());
    out.value = History::Value{out.id, hex(as_view(md5(out.body))), op.body_bytes()};
  }
  out.headers.append("amz-sdk-invocation-id", out.id);
  if (op.kind == OpKind::kPutAbsent) {
    out.demand.absent = true;
    out.headers.append("If-None-Match", "*");
    return out;
  }
  if (op.kind == OpKind::kDeleteIf) {
    const Fact fact = fact_about(object_target(op), op.number);
    out.demand = {false, fact.etag, fact.size, !fact.modified.empty()};
    if (!fact.etag.empty()) out.headers.append("If-Match", fmt::format("\"{}\"", fact.etag));
    if (fact.size) out.headers.append("x-amz-if-match-size", std::to_string(*fact.size));
    if (!fact.modified.empty())
      out.headers.append("x-amz-if-match-last-modified-time", fact.modified);
    return out;
  }
  const auto known = etags_.find(object_target(op));
  if (known != etags_.end()) out.demand.etag = known->second;
  out.headers.append("If-Match",
                     known == etags_.end() ? "*" : fmt::format("\"{}\"", known->second));
  return out;
}

S3Answer S3Workload::send(Client& client, const Op& op, uint32_t node, const Conditional& write) {
  const Endpoint where = cluster_.s3(1 + (node - 1) % plan_.nodes);
  S3Answer answer = write.value
                        ? client.s3->put(where, object_target(op), write.body, write.id,
                                         op.encoding, write.headers)
                        : client.s3->call(where, "DELETE", object_target(op), write.headers);
  if (write.value && answer.ok() && unquoted(answer.headers.get("ETag")) != write.value->etag) {
    verdict_.safety("body", fmt::format("put of {} answered with ETag {}", write.id,
                                        answer.headers.get("ETag")));
  }
  return answer;
}

S3Answer S3Workload::write_if(Client& client, const Op& op, uint32_t node) {
  const Conditional write = conditional(client, op);
  const History::Start start = history_.begin(bucket_name(op.bucket), key_of(op.key));
  S3Answer answer;
  bool uncertain = false;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (attempt > 0) (void)client.runtime.sleep_for(kPause);
    answer = send(client, op, node++, write);
    uncertain = uncertain || answer.outcome == Outcome::kUnknown;
    if (answer.outcome != Outcome::kUnknown && !worth_another_node(answer)) break;
  }
  // An error that is neither a refusal by the condition nor an answer of the shard does not show
  // whether an earlier attempt succeeded.
  if (uncertain && !answer.ok() && !is_refusal(answer)) answer.outcome = Outcome::kUnknown;
  note_conditional(start, op, write, answer);
  note_bucket(start, op, answer);
  // Simulates a lost answer.
  if ((answer.ok() || is_refusal(answer)) && xxh3(write.id) % 3 == 0) {
    const S3Answer again = send(client, op, node, write);
    if (again.ok() || is_refusal(again)) {
      history_.answered_again(start, bucket_name(op.bucket), key_of(op.key), in_words(answer),
                              in_words(again));
    }
  }
  return answer;
}

void S3Workload::note_conditional(const History::Start& start, const Op& op,
                                  const Conditional& write, const S3Answer& answer) {
  const std::string bucket = bucket_name(op.bucket);
  const std::string key = key_of(op.key);
  if (is_refusal(answer)) {
    history_.refused(start, bucket, key, write.value, write.demand, answer.version);
    return;
  }
  if (answer.ok() && write.value) etags_[object_target(op)] = write.value->etag;
  history_.wrote_if(start, bucket, key, write.value, write.demand, answer.outcome, answer.version);
}

// A key of DeleteObjects may fail only as a single delete may.
void S3Workload::check_key_error(const Op& op, Instant began, const std::string& code) {
  const std::string bucket = bucket_name(op.bucket);
  if (code == "InternalError" || code == "ServiceUnavailable" || code == "SlowDown" ||
      (code == "InsufficientStorage" && can_be_full_) ||
      ((code == "PreconditionFailed" || code == "NoSuchKey") && op.kind == OpKind::kDeleteManyIf) ||
      (code == "NoSuchBucket" && catalogue_.may_be_missing(bucket, began)) ||
      (code == "OperationAborted" && catalogue_.may_be_changing(bucket, began))) {
    return;
  }
  verdict_.safety("answer", fmt::format("a key of DeleteObjects in {}: {}", bucket, code));
}

S3Answer S3Workload::remove_many(Client& client, const Op& op, const Endpoint& node) {
  const std::string bucket = bucket_name(op.bucket);
  std::vector<std::string> keys;
  std::string body = "<Delete>";
  for (uint32_t i = 0; i < op.keys(); ++i) {
    std::string key = key_of((op.key + i) % kKeysPerBucket);
    if (!fits_xml(key)) {
      if (op.keys() > 1) continue;
      key = key_of(0);
    }
    body += fmt::format("<Object><Key>{}</Key>", xml_escape(key));
    if (op.kind == OpKind::kDeleteManyIf) {
      // Half of the requests demand the same of all keys.
      const bool alike = client.puts % 2 == 0 && !keys.empty();
      const std::string target =
          fmt::format("/{}/{}", bucket, uri_encode(alike ? keys.front() : key, true));
      const Fact fact = fact_about(target, alike ? op.key : op.key + i);
      if (!fact.etag.empty()) body += fmt::format("<ETag>{}</ETag>", fact.etag);
      if (fact.size) body += fmt::format("<Size>{}</Size>", *fact.size);
      if (!fact.modified.empty())
        body += fmt::format("<LastModifiedTime>{}</LastModifiedTime>", fact.modified);
    }
    body += "</Object>";
    keys.push_back(std::move(key));
  }
  const History::Start start = history_.begin();
  const Instant began = world_.now();
  // SDKs send such an id with every request.
  const http::Headers id{
      {"amz-sdk-invocation-id", fmt::format("d{}-{}", client.number, client.puts++)}};
  S3Answer answer =
      client.s3->post(node, fmt::format("/{}?delete", bucket), body + "</Delete>", id);
  note_bucket(start, op, answer);
  if (!answer.ok()) {
    for (const std::string& key : keys)
      history_.deleted(start, bucket, key, answer.outcome);
    return answer;
  }
  std::map<std::string, std::string> errors;  // by key
  for (const std::string& error : xml_elements(answer.body, "Error")) {
    const auto key = xml_elements(error, "Key");
    const auto code = xml_elements(error, "Code");
    if (key.size() == 1 && code.size() == 1) errors[xml_unescape(key.front())] = code.front();
  }
  const size_t done = xml_elements(answer.body, "Deleted").size();
  if (done + errors.size() != keys.size()) {
    verdict_.safety("answer",
                    fmt::format("DeleteObjects of {} keys: {}", keys.size(), answer.body));
    return answer;
  }
  for (const std::string& key : keys) {
    const auto error = errors.find(key);
    if (error != errors.end()) check_key_error(op, began, error->second);
    const Outcome outcome = error == errors.end()              ? Outcome::kDone
                            : error->second == "InternalError" ? Outcome::kUnknown
                                                               : Outcome::kNotDone;
    history_.deleted(start, bucket, key, outcome);
  }
  return answer;
}

}  // namespace drumlin::sim
