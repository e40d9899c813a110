#include "transfer/web_identity.h"

#include <algorithm>
#include <utility>

#include "base/text/text.h"
#include "http/date.h"
#include "transfer/text.h"
#include "xml/element.h"

namespace drumlin::transfer {
namespace {

constexpr Duration kAskAgainAfter = 1s;
constexpr Duration kEarlyRenewalTime = 3s;

Remote as_token_service(Remote remote) {
  remote.api = Remote::Api::kTokenService;
  remote.attempts = 3;
  return remote;
}

}  // namespace

WebIdentity::WebIdentity(Runtime& runtime, Remote service, std::string role,
                         std::function<Result<std::string>()> read_token)
    : runtime_(runtime),
      service_(runtime, as_token_service(std::move(service))),
      role_(std::move(role)),
      read_token_(std::move(read_token)),
      renewing_(runtime.scheduler(), runtime.clock()) {}

Status WebIdentity::renew(Instant deadline) {
  DRUMLIN_ASSIGN(const std::string token, read_token_());
  std::string form = "Action=AssumeRoleWithWebIdentity&Version=2011-06-15&RoleSessionName=drumlin";
  add_parameter(form, "RoleArn", role_);
  add_parameter(form, "WebIdentityToken", trim(token, kXmlSpace));
  Request request{"POST", {}, {}, {}, {{"Content-Type", "application/x-www-form-urlencoded"}},
                  form};
  request.deadline = deadline;
  const Instant asked = runtime_.clock().now();
  DRUMLIN_ASSIGN(const Response answer, service_.send(request));
  DRUMLIN_ASSIGN(const XmlElement root, parse_xml(answer.body));
  const XmlElement result{{}, {}, root.items("AssumeRoleWithWebIdentityResult")};
  const XmlElement given{{}, {}, result.items("Credentials")};
  const auto expiry = parse_time(given.get("Expiration"));
  if (!expiry || given.get("AccessKeyId").empty())
    return {Code::kCorrupt, "the answer of " + service_.url() + " has no keys"};
  // By the service's clock, because this machine's may be wrong.
  const WallTime now =
      http::parse_date(answer.head.headers.get("Date")).value_or(runtime_.clock().wall());
  const Duration life = std::clamp(*expiry, now + kAskAgainAfter, now + 24h) - now;
  keys_ = {{given.get("AccessKeyId"), given.get("SecretAccessKey")}, given.get("SessionToken")};
  renew_at_ = asked + life / 2;
  expires_ = asked + life;
  return {};
}

Result<Keys> WebIdentity::keys(Instant deadline) {
  const Clock& clock = runtime_.clock();
  // While one fiber renews them, the others go on with the present keys.
  if (clock.now() < expires_ && (clock.now() < renew_at_ || renewing_.locked())) return keys_;
  if (!renewing_.lock(deadline).ok())
    return Status(Code::kUnavailable, "no keys from " + service_.url() + " in time");
  const Mutex::Guard guard(renewing_, Mutex::Adopt{});
  if (clock.now() >= renew_at_) {
    // The caller must keep time for its own request, if the present keys allow that.
    if (clock.now() < expires_) deadline = std::min(deadline, after(clock, kEarlyRenewalTime));
    failure_ = renew(deadline);
    if (!failure_.ok()) renew_at_ = after(clock, kAskAgainAfter);
  }
  if (failure_.ok() || clock.now() < expires_) return keys_;
  return Status(Code::kUnavailable,
                "the role " + printable(role_) + " cannot be assumed: " + failure_.message());
}

void WebIdentity::discard(const Keys& keys) {
  if (keys.session_token == keys_.session_token) renew_at_ = expires_ = {};
}

}  // namespace drumlin::transfer
