#include "sim/workload/rounds/round.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <utility>

#include "base/hash/digest.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kRoundClientNumber = 700;

// A bucket refuses a change while a node still finishes the one before.
bool meets_bucket_change(const S3Answer& answer) {
  return answer.status == 409 && (answer.code == "OperationAborted" ||
                                  answer.body.find("\"ConcurrentChange\"") != std::string::npos);
}

}  // namespace

RoundClient::RoundClient(World& world, Runtime& of, Cluster& in, CallRecorder& recorder,
                         std::string checker, const bool& stopped)
    : runtime(of),
      cluster(in),
      rng(world.stream("rounds")),
      world_(world),
      checker_(std::move(checker)),
      stopped_(stopped),
      s3_(world, of, in, recorder, "rounds s3", kRoundClientNumber, stopped),
      api_(of, world.stream("rounds api"), in, 1, in.nodes()) {}

bool RoundClient::has_newest_level() const {
  return cluster.config(1).feature_level >= shard::kNewestLevel && cluster.serves_all_features();
}

S3Answer RoundClient::send(const Request& request) {
  if (request.target.starts_with("/v1/")) {
    api_.choose_node();
    ApiClient::Answer got = api_.ask(request.method, request.target, request.body, request.headers);
    S3Answer answer;
    answer.status = got.status;
    answer.code = "API";  // a 403 without a code would count as a wrong clock
    answer.body = std::move(got.body);
    if (got.unsent || got.status > 500) answer.outcome = Outcome::kNotDone;
    return answer;
  }
  s3_.choose_node();
  return s3_.retry_until_answered([&](const Endpoint& node) {
    if (request.body.empty())
      return s3_.s3.call(node, request.method, request.target, request.headers);
    http::Headers headers = request.headers;
    headers.set("Content-MD5", base64_encode(as_view(md5(request.body))));
    return s3_.s3.put(node, request.target, request.body, request.body, Encoding::kSigned, headers);
  });
}

std::optional<S3Answer> RoundClient::ask(const Request& request) {
  for (repeated_ = false; !in_doubt && !stopped_; repeated_ = true) {
    S3Answer answer = send(request);
    if (tells_something(answer) && !meets_bucket_change(answer)) return answer;
    // An old node lacks the feature.
    if (answer.status == 501) break;
    in_doubt =
        answer.outcome == Outcome::kUnknown && request.method != "GET" && !tells_something(answer);
    (void)runtime.sleep_for(100ms);
  }
  return std::nullopt;
}

std::optional<S3Answer> RoundClient::expect(int status, const Request& request) {
  std::optional<S3Answer> answer = ask(request);
  if (!answer) return answer;
  cluster.verdict().evaluated(checker_);
  // A namespace whose creation got 503 may be completed all the same. The repetition then finds it.
  if (status == 201 && answer->status == 200 && repeated_) return answer;
  if (answer->status == status) return answer->ok() ? std::move(answer) : std::nullopt;
  std::string sent = fmt::format("{} {}", request.method, request.target);
  for (const http::Header& header : request.headers)
    sent += fmt::format(" [{}: {}]", header.name, header.value);
  if (request.target != "/v1/backup") sent += " " + request.body;
  violation(fmt::format("{} was answered with {} instead of {}: {}", sent, answer->status, status,
                        answer->body));
  in_doubt = true;
  return std::nullopt;
}

void RoundClient::compare(std::string_view what, const std::vector<std::string>& found,
                          const std::vector<std::string>& expected) {
  cluster.verdict().evaluated(checker_);
  if (found == expected) return;
  violation(fmt::format("{} has [{}] instead of [{}]", what, fmt::join(found, "; "),
                        fmt::join(expected, "; ")));
}

std::string first_xml_element(std::string_view xml, std::string_view name) {
  const std::vector<std::string> all = xml_elements(xml, name);
  return all.empty() ? std::string() : all.front();
}

}  // namespace drumlin::sim
