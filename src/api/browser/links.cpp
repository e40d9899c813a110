// POST /v1/links: a presigned GET on the S3 port. Browsers have no secret key to sign one with.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <boost/json.hpp>

#include "api/answers.h"
#include "api/browser/session.h"
#include "auth/sigv4.h"
#include "base/text/text.h"
#include "base/text/utc.h"
#include "shard/buckets/namespaces.h"

namespace drumlin::api {
namespace {

constexpr std::string_view kDefaultLinkSeconds = "3600";

std::string s3_url_for(const AdminCall& call) {
  const Settings& settings = call.services.settings;
  if (!settings.s3_url.empty()) return settings.s3_url;
  std::string_view host = call.exchange.head().headers.get("Host");
  if (!host.ends_with(']')) host = host.substr(0, host.rfind(':'));
  // Browsers leave the scheme's own port out of the header Host, which is signed.
  const bool usual_port = settings.s3_port == (settings.tls ? 443 : 80);
  return fmt::format("{}://{}{}", settings.tls ? "https" : "http", host,
                     usual_port ? "" : fmt::format(":{}", settings.s3_port));
}

// To a caller without rights, an object that is missing looks like one that exists.
Status may_read(const AdminCall& call, const std::string& bucket, const std::string& key,
                bool of_version) {
  store::Store& store = call.services.store;
  store::Call asking{call.deadline(), call.access};
  if (of_version) asking.access.action = "s3:GetObjectVersion";
  Status may = store.ask(store::CheckBucket{bucket, key, {}, /*conclusive=*/true}, asking).status();
  if (!may.is(Code::kPermissionDenied) || of_version) return may;
  // The object's own ACL or tags may allow it.
  DRUMLIN_ASSIGN(const auto got, store.ask(store::GetObject{bucket, key}, asking));
  return got.found ? Status() : may;
}

}  // namespace

Result<Response> create_link(const AdminCall& call) {
  const std::string bucket = call.parameter("bucket").value_or("");
  const std::string key = call.parameter("key").value_or("");
  const auto version = call.parameter("version");
  const uint64_t seconds =
      parse_unsigned(call.parameter("lifetime").value_or(std::string(kDefaultLinkSeconds)))
          .value_or(0);
  if (bucket.empty() || shard::is_namespace(bucket) || key.empty() || seconds == 0 ||
      seconds > auth::kMaxPresignedSeconds) {
    return call.bad_request(
        "wanted: ?bucket=B&key=K, and optionally version=V and lifetime=S, in "
        "seconds from 1 to 604800 (7 days)");
  }
  const Status may = may_read(call, bucket, key, version.has_value());
  if (may.is(Code::kPermissionDenied))
    return call.refuse(403, "Forbidden", "you may not read this object");
  DRUMLIN_TRY(may);

  identity::Authenticator& authenticator = call.services.authenticator;
  const WallTime now = authenticator.now();
  const WallTime latest = authenticator.latest();
  const auth::Credential& credential = *call.caller.who.credential;
  auth::Session session = credential.derive();
  Duration lifetime = credential.lifetime(std::chrono::seconds(seconds), latest);
  // Only a caller who has shown a lasting secret may make a link that outlives its session.
  if (credential.session && !(call.caller.by_cookie && session.user == 0))
    lifetime = std::clamp<Duration>(
        std::chrono::floor<std::chrono::seconds>(session.expires - latest), 1s, lifetime);
  const std::string token =
      authenticator.issue(session, lifetime, auth::SessionTokens::Use::kToken);
  const std::string base = s3_url_for(call);
  // Browsers would remove such segments from the path, unless their slashes are encoded.
  const std::string enclosed = "/" + key + "/";
  const bool keep_slashes =
      enclosed.find("/./") == std::string::npos && enclosed.find("/../") == std::string::npos;
  const std::string target =
      fmt::format("/{}/{}?{}X-Amz-Security-Token={}", percent_encode(bucket, false),
                  percent_encode(key, keep_slashes),
                  version ? "versionId=" + percent_encode(*version, false) + "&" : "",
                  percent_encode(token, false));
  const std::array<auth::HeaderView, 1> headers{
      {{"host", std::string_view(base).substr(base.find("//") + 2)}}};
  const std::string signed_target = auth::presign(
      {"GET", target, headers}, {session.access_key, authenticator.tokens().secret_key_of(session)},
      call.services.settings.region, now, static_cast<uint64_t>(lifetime / 1s));
  call.note.keys = {session.access_key};  // under which the log shows the link's use
  return respond_with(schema::Link{base + signed_target, session.expires});
}

}  // namespace drumlin::api
