// S3Workload: multipart uploads and copies. An upload counts as one write, which takes effect when it
// is completed, or never.
#include <fmt/format.h>

#include <algorithm>

#include "sim/workload/names.h"

#include "sim/plan/old_release.h"

namespace drumlin::sim {

namespace {

// Number of parts. The ETag contains it, so the checks can derive it.
size_t parts_for(const Op& op) {
  return 1 + op.choice(5);
}

std::string complete_xml(const std::vector<std::string>& etags) {
  std::string out = "<CompleteMultipartUpload>";
  for (size_t i = 0; i < etags.size(); ++i) {
    out += fmt::format("<Part><PartNumber>{}</PartNumber><ETag>\"{}\"</ETag></Part>", 2 * i + 1,
                       etags[i]);
  }
  return out + "</CompleteMultipartUpload>";
}

bool tells_etag(const S3Answer& answer, std::string_view etag) {
  const std::vector<std::string> told = xml_elements(answer.body, "ETag");
  return told.size() == 1 &&
         (told[0] == fmt::format("&quot;{}&quot;", etag) || told[0] == fmt::format("\"{}\"", etag));
}

}  // namespace

// Headers that S3 stores with some objects, and tags for others.
http::Headers S3Workload::attributes(std::string_view id) const {
  http::Headers out;
  const uint64_t some = xxh3(id, 1);
  if (some % 2 == 0) out.append("Cache-Control", fmt::format("max-age={}", some % 1000));
  if (some % 3 == 0) out.append("Content-Disposition", fmt::format("attachment; filename={}", id));
  if (some % 5 == 0) out.append("Content-Language", "de, en");
  if (some % 7 == 0) out.append("Expires", "Thu, 01 Dec 2033 16:00:00 GMT");
  // The first release stores no tags.
  if (some % 4 == 1 && !has_first_release(plan_))
    out.append("x-amz-tagging", fmt::format("id={}&of-{}=put", id, id));
  return out;
}

// Asks one node after the other until one gives a definite answer. `uncertain`: an earlier attempt
// may have succeeded.
S3Answer S3Workload::retry_until_answered(Client& client, uint32_t& node, bool& uncertain,
                                          const std::function<S3Answer(const Endpoint&)>& ask) {
  S3Answer answer;
  for (int attempt = 0; attempt < kAttempts; ++attempt) {
    if (attempt > 0) (void)client.runtime.sleep_for(kPause);
    answer = ask(cluster_.s3(1 + (node - 1) % plan_.nodes));
    uncertain = uncertain || answer.outcome == Outcome::kUnknown;
    if (answer.outcome != Outcome::kUnknown && !worth_another_node(answer)) break;
    ++node;
  }
  return answer;
}

S3Answer S3Workload::upload(Client& client, const Op& op, uint32_t node) {
  const std::string id = fmt::format("c{}-{}", client.number, client.puts++);
  const std::string body = body_of(id, op.body_bytes());
  const std::string target = object_target(op);
  bool ignored = false;
  S3Answer begun = retry_until_answered(client, node, ignored, [&](const Endpoint& where) {
    http::Headers headers = attributes(id);
    headers.append("x-amz-meta-id", id);
    return client.s3->call(where, "POST", target + "?uploads", std::move(headers));
  });
  // The upload is not visible yet, so a failure means that nothing was done.
  const auto undone = [&](S3Answer answer) {
    if (answer.status == 0 || answer.status >= 500) answer.outcome = Outcome::kNotDone;
    return answer;
  };
  const auto ids = xml_elements(begun.body, "UploadId");
  if (!begun.ok() || ids.size() != 1) return undone(std::move(begun));
  const std::string upload = target + "?uploadId=" + ids.front();

  std::vector<std::string> etags;
  bool older_in_doubt = false;
  const size_t count = parts_for(op);
  for (size_t i = 0; i < count; ++i) {
    const std::string_view part = part_of(body, i, count);
    // Sometimes another part is uploaded first under the same number.
    const int times = xxh3(id, i) % 4 == 0 ? 2 : 1;
    for (int round = 0; round < times; ++round) {
      const bool older = round + 1 < times;
      const std::string bytes = older ? body_of(id + "-old", part.size()) : std::string(part);
      bool& in_doubt = older ? older_in_doubt : ignored;
      const S3Answer sent =
          retry_until_answered(client, node, in_doubt, [&](const Endpoint& where) {
            return client.s3->put(where, fmt::format("{}&partNumber={}", upload, 2 * i + 1), bytes,
                                  {}, op.encoding);
          });
      if (!sent.ok()) {
        (void)client.s3->call(cluster_.s3(1 + (node - 1) % plan_.nodes), "DELETE", upload);
        return undone(sent);
      }
    }
    etags.push_back(hex(as_view(md5(part))));
  }

  const std::string bucket = bucket_name(op.bucket);
  const std::string key = key_of(op.key);
  const History::Value value{id, composite_etag(body, count), op.body_bytes()};
  const History::Start start = history_.begin(bucket, key);
  bool uncertain = false;
  S3Answer answer = retry_until_answered(client, node, uncertain, [&](const Endpoint& where) {
    return client.s3->post(where, upload, complete_xml(etags));
  });
  if (older_in_doubt && answer.code == "InvalidPart") {
    // An attempt without an answer may be completed at any time, even after the one that replaces
    // it.
    (void)client.s3->call(cluster_.s3(1 + (node - 1) % plan_.nodes), "DELETE", upload);
    answer = {};
    answer.outcome = Outcome::kNotDone;
  }
  if (uncertain && !answer.ok()) answer.outcome = Outcome::kUnknown;
  if (answer.ok() && !tells_etag(answer, value.etag)) {
    verdict_.safety("body", fmt::format("the upload of {} ended with {}", id, answer.body));
  }
  history_.wrote(start, bucket, key, value, answer.outcome, answer.version);
  if (answer.ok()) etags_[target] = value.etag;
  note_bucket(start, op, answer);
  // Simulates a lost answer.
  if (answer.ok() && xxh3(id) % 3 == 0) {
    const S3Answer again =
        client.s3->post(cluster_.s3(1 + node % plan_.nodes), upload, complete_xml(etags));
    if (again.ok() || again.body.find("NoSuchUpload") != std::string::npos) {
      const auto in_words = [](const S3Answer& a) {
        return a.ok() ? fmt::format("done as version {}", a.version) : "there is no such upload";
      };
      history_.answered_again(start, bucket, key, in_words(answer), in_words(again));
    }
  }
  return answer;
}

// Copies the last known version of another key, if the key still has it. The copy gets metadata of
// its own, or that of the source, and then tags of its own.
S3Answer S3Workload::copy(Client& client, const Op& op, const Endpoint& node) {
  const bool as_is = op.kind == OpKind::kCopyAsIs;
  Op from = op;
  from.key = op.choice(kKeysPerBucket);
  // A copy onto itself must change something.
  if (as_is && from.key == op.key) from.key = (op.key + 1) % kKeysPerBucket;
  const auto known = etags_.find(object_target(from));
  const auto content = known == etags_.end() ? contents_.end() : contents_.find(known->second);
  from.number = 0;
  if (content == contents_.end()) return get(client, from, node);
  const std::string id = fmt::format("c{}-{}", client.number, client.puts++);
  // Other clients may write meanwhile. A copy has no parts, even if its source has: its ETag is the
  // MD5 of its bytes.
  const std::string body = content->second.id;
  const uint64_t size = content->second.size;
  History::Value value{id, hex(as_view(md5(body_of(body, size)))), size};
  http::Headers headers = {{"x-amz-copy-source", object_target(from)},
                           {"x-amz-copy-source-if-match", fmt::format("\"{}\"", known->second)}};
  if (!as_is) {
    headers.append("x-amz-metadata-directive", "REPLACE");
    headers.append("x-amz-meta-id", id);
    headers.append("x-amz-meta-body", body);
  } else if (!has_first_release(plan_)) {
    headers.append("x-amz-tagging-directive", "REPLACE");
    headers.append("x-amz-tagging", fmt::format("id={}", id));
  }
  const std::string bucket = bucket_name(op.bucket);
  const std::string key = key_of(op.key);
  const History::Start start = history_.begin(bucket, key);
  S3Answer answer = client.s3->call(node, "PUT", object_target(op), std::move(headers));
  if (answer.ok() && !tells_etag(answer, value.etag)) {
    verdict_.safety("body", fmt::format("the copy {} ended with {}", id, answer.body));
  }
  if (answer.ok()) etags_[object_target(op)] = value.etag;
  if (as_is) {
    value.id.clear();
    history_.copied(start, bucket, key, std::move(value), answer.outcome, answer.version);
  } else {
    history_.wrote(start, bucket, key, std::move(value), answer.outcome, answer.version);
  }
  note_bucket(start, op, answer);
  return answer;
}

}  // namespace drumlin::sim
