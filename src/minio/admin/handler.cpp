#include "minio/admin/handler.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "audit/policy_recorder.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "http/date.h"
#include "identity/policy_context.h"
#include "minio/admin/call.h"
#include "minio/admin/requests.h"
#include "minio/admin/routes.h"

namespace drumlin::minio {
namespace {

constexpr size_t kMaxAdminBodyBytes = 64 << 10;
// Of a path in logs and errors. Strangers can send longer ones.
constexpr size_t kShownPathBytes = 200;

AdminError error_of(const Status& failed) {
  switch (failed.code()) {
    case Code::kInvalidArgument:
    case Code::kTooLarge:
      return {400, "XMinioAdminInvalidArgument"};
    case Code::kNotFound:
      return {404, "XMinioAdminResourceNotFound"};
    case Code::kAlreadyExists:
    case Code::kFailedPrecondition:
      return {409, "XMinioAdminConflict"};
    case Code::kPermissionDenied:
    case Code::kReadOnly:
      return {403, "AccessDenied"};
    case Code::kUnsupported:
      return {501, "NotImplemented"};
    case Code::kExhausted:
      return {503, "SlowDown"};
    default:
      return {503, "ServiceUnavailable"};
  }
}

AdminError error_of(auth::AuthFailure failure) {
  using enum auth::AuthFailure;
  if (failure == kUnknownAccessKey) return {403, "InvalidAccessKeyId"};
  if (failure == kSignatureMismatch) return {403, "SignatureDoesNotMatch"};
  return {403, failure == kTimeSkewed ? "RequestTimeTooSkewed" : "AccessDenied"};
}

std::string shown_path(const http::RequestHead& head) {
  return percent_encode(cut(head.target, '?').first.substr(0, kShownPathBytes));
}

Result<Parameters> read_parameters(const http::RequestHead& head, const AdminRoute& route) {
  auto parameters = parse_query(cut(head.target, '?').second);
  if (!parameters) return Status(Code::kInvalidArgument, "the query has a broken escape");
  std::vector<std::string_view> unused = split(route.parameters, ' ');
  for (const auto& [name, value] : *parameters) {
    if (std::ranges::count(unused, name + "...") != 0) continue;
    if (std::erase(unused, name) != 0 || value.empty() || value == "false") continue;
    return Status(Code::kUnsupported, "the parameter \"" + percent_encode(name) +
                                          "\" is repeated or not supported: omit it");
  }
  return std::move(*parameters);
}

Result<std::string> read_signed_body(http::Exchange& exchange, std::string_view signed_sha256) {
  std::string body(kMaxAdminBodyBytes + 1, '\0');
  size_t size = 0;
  for (size_t more = 1; more != 0; size += more) {
    if (size > kMaxAdminBodyBytes)
      return Status(Code::kTooLarge,
                    fmt::format("a body has at most {} bytes", kMaxAdminBodyBytes));
    DRUMLIN_ASSIGN(more, exchange.read_body(std::span(body).subspan(size)));
  }
  body.resize(size);
  if (hex(sha256(body)) != signed_sha256)
    return Status(Code::kInvalidArgument, "x-amz-content-sha256 must be the SHA-256 of the body");
  return body;
}

}  // namespace

AdminHandler::AdminHandler(Runtime& runtime, observe::Log& log, store::Store& store,
                           AdminShared& shared, GetNodeStatus node_status)
    : runtime_(runtime),
      log_(log),
      store_(store),
      shared_(shared),
      node_status_(std::move(node_status)),
      authenticator_(runtime, store, shared.callers.root_or(shared.root), shared.callers.providers),
      request_ids_(runtime.random().stream("minio.request_ids")) {}

void AdminHandler::handle(http::Exchange& exchange) {
  const http::RequestHead& request = exchange.head();
  const AdminRoute* const route =
      find_admin_route(request.method, admin_command_of(request.target));
  const std::string request_id = fmt::format("{:016X}", request_ids_.next());
  audit::Details details;
  audit::PolicyRecorder store(store_, details);
  AdminCall call{runtime_, store, shared_, node_status_};
  Signer signer;
  Result<std::string> body = serve(exchange, route, call, signer);

  http::ResponseHead head;
  head.headers.append("Server", "Drumlin");
  head.headers.append("Cache-Control", "no-store");
  head.headers.append("x-amz-request-id", request_id);
  const bool encrypted = body.ok() && route->is(AdminRoute::kEncryptedResponse);
  head.headers.append("Content-Type", encrypted ? "application/octet-stream" : "application/json");
  if (body.ok()) {
    head.status = route->is(AdminRoute::kNoContent) ? 204 : 200;
  } else {
    if (call.error.status == 0) call.error = error_of(body.status());
    head.status = call.error.status;
    body = boost::json::serialize(boost::json::object{{"Code", call.error.code},
                                                      {"Message", body.status().message()},
                                                      {"Resource", shown_path(request)},
                                                      {"RequestId", request_id}});
  }
  exchange.respond(std::move(head), *body).ignore();  // the client has left
  record(exchange, route, call, signer, request_id, details);
}

Result<std::string> AdminHandler::serve(http::Exchange& exchange, const AdminRoute* route,
                                        AdminCall& call, Signer& signer) {
  const http::RequestHead& request = exchange.head();
  DRUMLIN_TRY(authenticate(exchange, call, signer));
  auth::Access& access = call.access;
  signer.over_rate = !shared_.callers.rates.admit(runtime_, access.who, exchange);
  if (signer.over_rate)
    return Status(Code::kExhausted, std::string(identity::RateLimits::kRefusal));
  if (!shared_.enabled)
    return Status(Code::kPermissionDenied, "auth.admin_on_s3_port is off: use drumlin admin");
  if (route == nullptr)
    return Status(Code::kUnsupported, alternative_to(admin_command_of(request.target)));
  if (request.method != "GET" && shared_.audit != nullptr && shared_.audit->failing())
    return Status(Code::kUnavailable, std::string(audit::Log::kRefusal));
  DRUMLIN_ASSIGN(call.parameters, read_parameters(request, *route));
  call.name_in_path = admin_command_of(request.target).substr(route->command.size());
  access.action = route->action;
  access.in.context = identity::policy_context(
      exchange, access.who, {authenticator_.root().first_access_key(), shared_.region, shared_.tls},
      authenticator_.now());
  if (!route->is(AdminRoute::kOwnKeys) ||
      !auth::authorize(access.who, auth::kManageOwnKeys, {}, access.in).ok()) {
    DRUMLIN_TRY(auth::authorize(access, {}));
  }
  DRUMLIN_ASSIGN(call.body, read_signed_body(exchange, signer.body_sha256));
  return perform(*route, call, signer);
}

Status AdminHandler::authenticate(const http::Exchange& exchange, AdminCall& call, Signer& signer) {
  const http::RequestHead& head = exchange.head();
  std::vector<auth::HeaderView> headers;
  for (const http::Header& header : head.headers)
    headers.push_back({header.name, header.value});
  const auth::RequestView request{head.method, head.target, headers,
                                  http::parse_date(head.headers.get("Date"))};
  Result<identity::Authenticator::Key> key = Status(Code::kNotFound);
  const auto find_secret = [&](std::string_view access_key) -> std::optional<std::string> {
    key = authenticator_.find_key(access_key, head.headers.get("x-amz-security-token"),
                                  call.deadline());
    if (!key.ok()) return std::nullopt;
    signer.access_key = access_key;
    return key->secret;
  };
  auth::VerifyResult result = verifier_.verify(request, authenticator_.now(), find_secret);
  if (const auto* const second = key.ok() ? authenticator_.second_key(key->who, result) : nullptr) {
    key = *second;
    result = verifier_.verify(request, authenticator_.now(),
                              auth::single_key({signer.access_key, second->secret}));
  }
  if (key.is(Code::kInvalidArgument) || key.is(Code::kFailedPrecondition))
    return call.refuse({403, "InvalidTokenId"}, key.status().message());
  if (!key.ok() && !key.is(Code::kNotFound)) return key.status();
  if (const auto* const refused = std::get_if<auth::AuthError>(&result))
    return call.refuse(error_of(refused->failure), refused->message);
  signer.secret_key = std::move(key->secret);
  signer.body_sha256 = std::get<auth::Verified>(result).payload_sha256;
  authenticator_.note_use(key->who);
  call.access.who = std::move(key->who);
  call.access.who.address = exchange.client_address();
  return {};
}

// The response uses the request's key, so nothing is left to fail after a change has been made.
Result<std::string> AdminHandler::perform(const AdminRoute& route, AdminCall& call,
                                          const Signer& signer) {
  BodyKey key;
  if (route.is(AdminRoute::kEncryptedRequest)) {
    DRUMLIN_ASSIGN(KeyParameters parameters, key_parameters_of(call.body));
    DRUMLIN_ASSIGN(key, derive_key(signer, std::move(parameters)));
    DRUMLIN_ASSIGN(call.body, decrypt_body(key, call.body));
  } else if (route.is(AdminRoute::kEncryptedResponse)) {
    DRUMLIN_ASSIGN(key, derive_key(signer, {call.runtime.secure_bytes(kSaltBytes)}));
  }
  if (!route.is(AdminRoute::kWithoutUsers)) {
    DRUMLIN_ASSIGN(call.table, call.ask(store::GetUsers{/*now=*/true}));
  }
  DRUMLIN_ASSIGN(std::string body, route.function(call));
  if (!route.is(AdminRoute::kEncryptedResponse)) return body;
  const std::string nonce = call.runtime.secure_bytes(kStreamNonceBytes);
  runtime_.offload([&] { body = encrypt_body(key, nonce, body); });
  return body;
}

Result<BodyKey> AdminHandler::derive_key(const Signer& signer, KeyParameters parameters) {
  const Instant deadline = after(runtime_.clock(), shared_.request_timeout);
  if (!shared_.derivations.acquire(runtime_, 1, deadline).ok())
    return Status(Code::kExhausted, "too many encrypted requests are waiting: try again");
  Result<BodyKey> key =
      runtime_.offload([&] { return derive_body_key(signer.secret_key, std::move(parameters)); });
  shared_.derivations.release(1);
  return key;
}

void AdminHandler::record(const http::Exchange& exchange, const AdminRoute* route,
                          const AdminCall& call, const Signer& signer, std::string_view request_id,
                          const audit::Details& details) {
  const http::RequestHead& request = exchange.head();
  const auth::Principal& who = call.access.who;
  const bool changes = request.method != "GET";
  std::string resource = shown_path(request);
  char separator = '?';
  for (const auto& [name, value] : call.parameters)
    resource.append(1, std::exchange(separator, '&')).append(name).append("=").append(value);
  const bool notable = (changes || call.error.status != 0) && !signer.over_rate;
  log_.write(notable ? observe::Level::kInfo : observe::Level::kDebug, "minio", "admin request",
             {{"request_id", request_id},
              {"peer", exchange.describe_client()},
              {"user", who.name},
              {"path", shown_path(request)},
              {"status", exchange.status()},
              {"error", call.error.code}});
  if (shared_.audit == nullptr ||
      !shared_.audit->wants(changes || signer.over_rate, exchange.status()))
    return;
  shared_.audit->add({.time = authenticator_.now(),
                      .port = "s3",
                      .request_id = request_id,
                      .user = who.name,
                      .access_key = signer.access_key,
                      .address = exchange.client_address(),
                      .method = request.method,
                      .action = route != nullptr ? route->action.name() : std::string_view(),
                      .resource = resource,
                      .status = exchange.status(),
                      .error = call.error.code,
                      .keys = call.subjects,
                      .denied = signer.over_rate,
                      .root = who.is_root(),
                      .details = &details});
}

}  // namespace drumlin::minio
