#include "s3/access/sts.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "auth/canonical.h"
#include "auth/policy/user_policy.h"
#include "base/hash/digest.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/date.h"

namespace drumlin::s3 {
namespace {

constexpr std::string_view kStsNamespace = "https://sts.amazonaws.com/doc/2011-06-15/";
constexpr size_t kMaxFormBytes = 64 << 10;
constexpr size_t kMaxSessionPolicyBytes = 2048;
constexpr uint64_t kMinSeconds = 900;
constexpr uint64_t kDefaultSeconds = 3600;
constexpr uint64_t kMaxSeconds = auth::kMaxSessionDuration / 1s;
constexpr size_t kMaxSessionName = 64;
constexpr std::string_view kWithWebIdentity = "AssumeRoleWithWebIdentity";

bool is_form(std::string_view content_type) {
  constexpr std::string_view kForm = "application/x-www-form-urlencoded";
  return http::iequals(trim(content_type.substr(0, content_type.find(';'))), kForm);
}

std::string_view find(const Parameters& form, std::string_view name) {
  const auto found =
      std::find_if(form.begin(), form.end(), [&](const auto& each) { return each.first == name; });
  return found == form.end() ? std::string_view() : std::string_view(found->second);
}

std::optional<Parameters> query_of(const http::RequestHead& head) {
  return parse_query(cut(head.target, '?').second);
}

// A limit that is misspelt or given twice would be dropped, and the session could do more than
// was meant. Returns an empty string if no parameter is ambiguous.
std::string ambiguous_parameter(const Parameters& form) {
  for (const std::string_view known :
       {"Action", "DurationSeconds", "Policy", "RoleSessionName", "WebIdentityToken"}) {
    size_t count = 0;
    for (const auto& [name, value] : form) {
      if (http::iequals(name, known) && (name != known || ++count > 1)) return std::string(known);
    }
  }
  return {};
}

bool valid_session_name(std::string_view name) {
  return name.size() >= 2 && name.size() <= kMaxSessionName &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return (c >= 'A' && c <= 'Z') || (c >= 'a' && c <= 'z') || (c >= '0' && c <= '9') ||
                  std::string_view("_+=,.@-").find(c) != std::string_view::npos;
         });
}

}  // namespace

struct Sts::Failure {
  int status = 400;
  std::string_view code;  // a literal
  std::string message;
};

struct Sts::ParsedRequest {
  Parameters form;
  auth::Principal who;
  std::string access_key;  // that signed the request
  bool temporary = false;  // that key belongs to a session
  WallTime now{};
  std::optional<oidc::Identity> identity;  // instead of a signature
  auth::Session session;                   // to be issued
};

Sts::Sts(Runtime& runtime, const Settings& settings, Callers& callers,
         identity::Authenticator& authenticator)
    : runtime_(runtime),
      settings_(settings),
      callers_(callers),
      authenticator_(authenticator),
      // One service for all regions.
      verifier_{.region = {}, .lookup = nullptr, .presigned_v2 = false, .service = "sts"} {}

bool Sts::is_for(const http::RequestHead& head) {
  if (cut(head.target, '?').first != "/") return false;
  if (head.method == "POST" && is_form(head.headers.get("Content-Type"))) return true;
  if (head.method != "POST" && head.method != "GET") return false;
  return !find(query_of(head).value_or(Parameters()), "Action").empty();
}

std::optional<Sts::Failure> Sts::read(const http::RequestHead& head, BodySource& body,
                                      std::string& form) {
  if (!head.has_body()) return std::nullopt;
  if (!head.content_length || *head.content_length > kMaxFormBytes) {
    return Failure{
        400, "ValidationError",
        "The form needs a Content-Length of at most " + std::to_string(kMaxFormBytes) + " bytes"};
  }
  form.resize(*head.content_length);
  for (size_t have = 0; have < form.size();) {
    const auto count = body.read(std::span(form).subspan(have));
    if (!count.ok() || *count == 0) {
      return Failure{400, "ValidationError", "The form has fewer bytes than its Content-Length"};
    }
    have += *count;
  }
  return std::nullopt;
}

std::optional<Sts::Failure> Sts::parse(const http::RequestHead& head, const std::string& form,
                                       ParsedRequest& asked) {
  auto all = query_of(head);
  const auto of_form = parse_query(form);
  if (!all || !of_form) {
    return Failure{400, "ValidationError", "The form has a \"%\" without two hexadecimal digits"};
  }
  all->insert(all->end(), of_form->begin(), of_form->end());
  asked.form = std::move(*all);
  if (const std::string name = ambiguous_parameter(asked.form); !name.empty()) {
    return Failure{400, "ValidationError", "Give the parameter " + name + " once, spelt like this"};
  }
  const std::string action(find(asked.form, "Action"));
  if (action == kWithWebIdentity || action == "AssumeRole" || action == "GetSessionToken" ||
      action == "GetCallerIdentity") {
    return std::nullopt;
  }
  return Failure{400, "InvalidAction",
                 "Could not find operation " + action +
                     "; known: AssumeRole, AssumeRoleWithWebIdentity, GetSessionToken, "
                     "GetCallerIdentity"};
}

std::optional<Sts::Failure> Sts::verify(const http::RequestHead& head, const std::string& form,
                                        ParsedRequest& asked) {
  std::vector<auth::HeaderView> views;
  for (const http::Header& header : head.headers)
    views.push_back({header.name, header.value});
  const std::string digest = hex(sha256(form));
  auth::RequestView request{head.method, head.target, views,
                            http::parse_date(head.headers.get("Date"))};
  request.body_sha256 = digest;
  const std::string_view token = head.headers.has("Authorization")
                                     ? head.headers.get(kSecurityTokenHeader)
                                     : find(asked.form, "X-Amz-Security-Token");
  const Instant deadline = after(runtime_.clock(), settings_.request_timeout);
  Callers::Found found;
  const auto verdict = verifier_.verify(request, asked.now, [&](std::string_view access_key) {
    return callers_.secret_of(access_key, token, deadline, found);
  });
  asked.access_key = found.access_key;
  if (found.refused) {
    const ErrorInfo& refused = info(found.refused->code);
    return Failure{refused.status, refused.name, found.refused->message};
  }
  if (const auto* error = std::get_if<auth::AuthError>(&verdict)) {
    using enum auth::AuthFailure;
    const bool unknown = error->failure == kUnknownAccessKey;
    const bool missing = error->failure == kMissing;
    return Failure{403,
                   unknown   ? "InvalidClientTokenId"
                   : missing ? "MissingAuthenticationToken"
                             : "SignatureDoesNotMatch",
                   error->message};
  }
  const auth::Verified& verified = std::get<auth::Verified>(verdict);
  if (!form.empty() && verified.payload_sha256 != digest) {
    return Failure{403, "SignatureDoesNotMatch",
                   "The signature must cover the SHA-256 of the form that was sent"};
  }
  asked.who = std::move(found.who);
  asked.session.parent_key = verified.access_key;
  asked.temporary = !token.empty();
  return std::nullopt;
}

std::optional<Sts::Failure> Sts::verify_web_identity(ParsedRequest& asked) {
  // SDKs send the token's file as it is, often with a line break at its end.
  const std::string_view token = trim(find(asked.form, "WebIdentityToken"), " \t\r\n");
  if (token.empty()) return Failure{400, "ValidationError", "WebIdentityToken is missing"};
  const auto identity = authenticator_.verify(token);
  if (!identity.ok()) {
    const std::string_view code = identity.is(Code::kUnavailable)          ? "IDPCommunicationError"
                                  : identity.is(Code::kFailedPrecondition) ? "ExpiredTokenException"
                                                                           : "InvalidIdentityToken";
    return Failure{400, code, identity.status().message()};
  }
  const Instant deadline = after(runtime_.clock(), settings_.request_timeout);
  const auto session = authenticator_.session_of(*identity, deadline);
  const auto who =
      session.ok() ? authenticator_.principal_of(*session, deadline) : session.status();
  if (!who.ok()) {
    const ErrorInfo& error =
        info(who.is(Code::kNotFound) ? ErrorCode::kAccessDenied : from_store(who.status()).code);
    return Failure{error.status, error.name, who.status().message()};
  }
  asked.identity = *identity;
  asked.session = *session;
  asked.who = *who;
  return std::nullopt;
}

std::optional<Sts::Failure> Sts::issue_credentials(ParsedRequest& asked, const XmlNode& result) {
  const auto invalid = [](std::string message) {
    return Failure{400, "ValidationError", std::move(message)};
  };
  if (asked.temporary) {
    return Failure{403, "AccessDenied", "Temporary credentials cannot make others"};
  }
  for (const auto& [name, value] : asked.form) {
    for (const std::string_view prefix :
         {"PolicyArns.", "Tags.", "TransitiveTagKeys.", "ProvidedContexts.", "SerialNumber",
          "TokenCode", "SourceIdentity"}) {
      if (name.starts_with(prefix)) return invalid("The parameter " + name + " is not supported");
    }
  }
  auth::Session& session = asked.session;
  session.name = find(asked.form, "RoleSessionName");
  if (!session.name.empty() && !valid_session_name(session.name)) {
    return invalid("RoleSessionName is 2 to 64 letters, digits or one of _ + = , . @ -");
  }
  if (session.name.empty()) session.name = "session";
  const std::string_view given = find(asked.form, "DurationSeconds");
  const uint64_t seconds = given.empty() ? kDefaultSeconds : parse_unsigned(given).value_or(0);
  if (seconds < kMinSeconds || seconds > kMaxSeconds) {
    return invalid("DurationSeconds is a number from " + std::to_string(kMinSeconds) + " to " +
                   std::to_string(kMaxSeconds));
  }
  session.policy = find(asked.form, "Policy");
  // A script with an unset variable must not get a session without limits.
  const bool named = std::any_of(asked.form.begin(), asked.form.end(),
                                 [](const auto& each) { return each.first == "Policy"; });
  if (named && session.policy.empty()) {
    return invalid("Policy is empty. Leave it out for a session without limits");
  }
  if (session.policy.size() > kMaxSessionPolicyBytes) {
    return Failure{
        400, "PackedPolicyTooLarge",
        "The policy of a session has at most " + std::to_string(kMaxSessionPolicyBytes) + " bytes"};
  }
  if (!session.policy.empty()) {
    std::string detail;
    const auto policy = auth::UserPolicy::parse_new(session.policy, &detail);
    if (!policy.ok()) {
      return Failure{400, "MalformedPolicyDocument",
                     policy.status().message() + (detail.empty() ? "" : " (" + detail + ")")};
    }
  }
  const std::string token = authenticator_.issue(session, std::chrono::seconds(seconds),
                                                 auth::SessionTokens::Use::kToken);
  if (asked.identity) {
    result.text("SubjectFromWebIdentityToken", asked.identity->subject);
    result.text("Audience", asked.identity->audience);
    result.text("Provider", asked.identity->issuer);
  }
  if (find(asked.form, "Action").starts_with("AssumeRole")) {
    const XmlNode user = result.child("AssumedRoleUser");
    user.text("AssumedRoleId", session.access_key + ":" + session.name);
    user.text("Arn", "arn:aws:sts::" + auth::account_of_user(asked.who.user) + ":assumed-role/" +
                         asked.who.name + "/" + session.name);
  }
  const XmlNode keys = result.child("Credentials");
  keys.text("AccessKeyId", session.access_key);
  keys.text("SecretAccessKey", authenticator_.tokens().secret_key_of(session.access_key));
  keys.text("SessionToken", token);
  keys.time("Expiration", session.expires);
  return std::nullopt;
}

void Sts::describe_caller(const ParsedRequest& asked, const XmlNode& result) const {
  const auth::PolicyCaller caller = auth::policy_caller(asked.who, settings_.access_key);
  result.text("Arn", caller.arn());
  result.text("UserId", caller.id);
  result.text("Account", caller.account);
}

Sts::Answer Sts::answer(const http::RequestHead& head, BodySource& body, WallTime now,
                        std::string_view request_id) {
  Answer out;
  out.response.headers.append("Content-Type", "text/xml");
  ParsedRequest asked;
  asked.now = now;
  std::string form;
  std::optional<Failure> failed = read(head, body, form);
  if (!failed) failed = parse(head, form, asked);
  const std::string action(failed ? "" : find(asked.form, "Action"));
  if (!failed)
    failed = action == kWithWebIdentity ? verify_web_identity(asked) : verify(head, form, asked);
  out.user = asked.who.name;
  out.kind = asked.who.kind;
  if (!action.empty()) out.action = "sts:" + action;
  out.access_key = asked.access_key;
  if (!failed) {
    const XmlDocument document(action + "Response", kStsNamespace);
    const XmlNode result = document.root().child(action + "Result");
    if (action == "GetCallerIdentity") {
      describe_caller(asked, result);
    } else {
      failed = issue_credentials(asked, result);
    }
    document.root().child("ResponseMetadata").text("RequestId", request_id);
    out.issued_key = asked.session.access_key;
    if (!failed) out.response.text = document.to_string();
  }
  if (!failed) return out;
  out.error = failed->code;
  out.why = failed->message;
  out.response.status = failed->status;
  const XmlDocument document("ErrorResponse", kStsNamespace);
  const XmlNode error = document.root().child("Error");
  error.text("Type", failed->status < 500 ? "Sender" : "Receiver");
  error.text("Code", failed->code);
  error.text("Message", failed->message);
  document.root().text("RequestId", request_id);
  out.response.text = document.to_string();
  return out;
}

}  // namespace drumlin::s3
