#include "remote/s3_server.h"

#include <algorithm>
#include <array>
#include <utility>

#include "base/search.h"
#include "transfer/listing.h"
#include "transfer/upload.h"
#include "transfer/web_identity.h"
#include "xml/element.h"

namespace drumlin::remote {
namespace {

constexpr uint64_t kUploadMemory = 128U << 20U;
constexpr uint64_t kMaxUploads = 64;
constexpr Duration kAnswerTime = 20s;

transfer::Remote server_at(const transfer::Url& url, const Settings& settings,
                           notify::Dialer& dialer) {
  using NamedBy = notify::Dialer::NamedBy;
  transfer::Remote out;
  out.endpoint = url.endpoint;
  out.proxy = settings.proxies.of_scheme(url.https);
  out.attempts = 3;  // the callers back off, and report the error meanwhile
  out.silence = kAnswerTime;
  out.stopping = &dialer.stopping();
  out.connect = [&dialer](const Endpoint& to, bool is_proxy, Instant deadline) {
    return dialer.connect(to, /*with_tls=*/false, deadline,
                          is_proxy ? NamedBy::kSetting : NamedBy::kOperator);
  };
  if (url.https) out.start_tls = std::bind_front(&notify::Dialer::start_tls, &dialer);
  return out;
}

// Token and service come only from the node's settings. Or else the right to manage remotes would
// send any file to any address.
std::shared_ptr<transfer::WebIdentity> identity_for(Runtime& runtime, const std::string& role,
                                                    const Settings& settings,
                                                    notify::Dialer& dialer) {
  const Result<transfer::Url> service = transfer::parse_url(settings.sts_url);
  Status missing = service.status().with_context("AWS_ENDPOINT_URL_STS");
  if (!settings.read_web_identity_token) {
    missing = {Code::kUnavailable,
               "the node has no web identity: set remotes.web_identity_token_file on all nodes"};
  }
  return std::make_shared<transfer::WebIdentity>(
      runtime, server_at(service.ok() ? *service : transfer::Url(), settings, dialer), role,
      [missing, read = settings.read_web_identity_token]() -> Result<std::string> {
        DRUMLIN_TRY(missing);
        return read();
      });
}

transfer::Remote endpoint_of(Runtime& runtime, const shard::Remote& remote,
                             const Settings& settings, notify::Dialer& dialer) {
  transfer::Remote out =
      server_at(transfer::parse_url(remote.urls.at(0)).value(), settings, dialer);
  out.credentials = {remote.user, remote.secret};
  out.session_token = remote.session_token;
  if (!remote.role.empty()) out.web_identity = identity_for(runtime, remote.role, settings, dialer);
  if (!remote.abilities.region.empty()) {
    out.region = remote.abilities.region;
  } else if (!remote.region.empty()) {
    out.region = remote.region;
  }
  out.virtual_hosts = remote.abilities.virtual_hosts;
  out.may_be_bucket_host = remote.abilities.may_be_bucket_host;
  return out;
}

}  // namespace

S3Server::S3Server(Runtime& runtime, const shard::Remote& remote, const Settings& settings)
    : bucket_(remote.bucket),
      prefix_(remote.prefix),
      dialer_(runtime, settings.dial),
      client_(runtime, endpoint_of(runtime, remote, settings, dialer_)),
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

Status S3Server::abort_uploads(const std::string& key, std::string* code) {
  transfer::Request list = request("GET", {}, {}, "uploads=");
  transfer::add_parameter(list.query, "prefix", key);
  DRUMLIN_ASSIGN(const transfer::Response answer, client_.send(list, code));
  DRUMLIN_ASSIGN(const XmlElement uploads, parse_xml(answer.body, "ListMultipartUploadsResult"));
  for (const XmlElement& each : uploads.children) {
    if (each.name != "Upload" || each.get("Key") != key || each.get("UploadId").empty()) continue;
    DRUMLIN_TRY(transfer::abort_upload(client_, {bucket_, key}, each.get("UploadId")));
  }
  return {};
}

Status S3Server::purge(const std::string& key, Instant deadline) {
  const auto history = transfer::history_of(client_, bucket_, key);
  if (!history.ok()) return history.status().with_context("versions cannot be listed");
  // The markers go last, so that an interruption uncovers no object.
  for (const transfer::Version& each : *history) {
    transfer::Request erase = request("DELETE", key, each.id);
    erase.deadline = deadline;
    const Status erased = client_.send(erase).status();
    if (!erased.ok() && !erased.is(Code::kNotFound))
      return erased.with_context("a version cannot be deleted");
  }
  return {};
}

Status S3Server::with_memory(uint64_t bytes, const std::function<Status()>& send) {
  const uint64_t permits = std::clamp(bytes, kUploadMemory / kMaxUploads, kUploadMemory);
  DRUMLIN_TRY(memory_.acquire(permits, kNever, &dialer_.stopping()));
  Status sent = send();
  memory_.release(permits);
  return sent;
}

std::string version_in(const transfer::Response& answer) {
  const std::string_view id = answer.head.headers.get("x-amz-version-id");
  return id == transfer::kNullVersion ? "" : std::string(id);
}

std::string how_to_omit_tags(const shard::Remote& remote) {
  return "To copy objects without their tags, run `drumlin admin remote set " + remote.name +
         " --no-tags`";
}

bool is_refusal(const Status& failure) {
  constexpr std::array kRefusals = {
      Code::kPermissionDenied, Code::kNotFound, Code::kInvalidArgument,    Code::kUnsupported,
      Code::kAlreadyExists,    Code::kTooLarge, Code::kFailedPrecondition, Code::kCorrupt};
  return contains(kRefusals, failure.code()) && !failure.is(Reason::kOverQuota);
}

}  // namespace drumlin::remote
