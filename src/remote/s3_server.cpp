#include "remote/s3_server.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/search.h"

namespace drumlin::remote {
namespace {

constexpr uint64_t kUploadMemory = 128U << 20U;
constexpr uint64_t kMaxUploads = 64;
constexpr Duration kAnswerTime = 20s;

transfer::Remote endpoint_of(const shard::Remote& remote, notify::Dialer& dialer) {
  const transfer::Url url = transfer::parse_url(remote.urls.at(0)).value();
  transfer::Remote out;
  out.endpoint = url.endpoint;
  out.credentials = {remote.user, remote.secret};
  if (!remote.region.empty()) out.region = remote.region;
  // For an idle connection that was closed, and for the region. The callers back off.
  out.attempts = 3;
  out.timeout = kAnswerTime;
  out.connects_with_tls = url.https;
  out.connect = [&dialer, https = url.https](const Endpoint& to, Instant deadline) {
    return dialer.connect(to, https, deadline);
  };
  return out;
}

}  // namespace

S3Server::S3Server(Runtime& runtime, const shard::Remote& remote, const notify::DialSettings& dial)
    : bucket_(remote.bucket),
      prefix_(remote.prefix),
      dialer_(runtime, dial),
      client_(runtime, endpoint_of(remote, dialer_)),
      memory_(runtime.scheduler(), runtime.clock(), kUploadMemory) {}

transfer::Request S3Server::request(std::string method, std::string key, std::string_view version,
                                    std::string query) const {
  transfer::add_parameter(query, "versionId", version);
  return {std::move(method), bucket_, std::move(key), std::move(query)};
}

Status S3Server::probe(Instant deadline) {
  transfer::Request list = request("GET", {}, {}, "list-type=2&max-keys=1");
  transfer::add_parameter(list.query, "prefix", prefix_);
  list.deadline = deadline;
  DRUMLIN_ASSIGN(const transfer::Response answer, client_.send(list));
  if (answer.body.find("ListBucketResult") != std::string::npos) return {};
  return {Code::kUnavailable, client_.url() + " is no S3 server: check the port"};
}

Status S3Server::with_memory(uint64_t bytes, const std::function<Status()>& send) {
  const uint64_t permits = std::clamp(bytes, kUploadMemory / kMaxUploads, kUploadMemory);
  DRUMLIN_TRY(memory_.acquire(permits, kNever, &dialer_.stopping()));
  Status sent = send();
  memory_.release(permits);
  return sent;
}

bool is_refusal(const Status& failure) {
  constexpr std::array kRefusals = {
      Code::kPermissionDenied, Code::kNotFound, Code::kInvalidArgument,    Code::kUnsupported,
      Code::kAlreadyExists,    Code::kTooLarge, Code::kFailedPrecondition, Code::kCorrupt};
  return contains(kRefusals, failure.code()) && !failure.is(Reason::kOverQuota);
}

}  // namespace drumlin::remote
