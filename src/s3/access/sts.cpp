#include "s3/access/sts.h"

#include <algorithm>
#include <span>
#include <utility>
#include <vector>

#include "auth/canonical.h"
#include "auth/policy/user_policy.h"
#include "base/hash/digest.h"
#include "base/text/ascii.h"
#include "base/text/role_name.h"
#include "base/text/text.h"
#include "base/text/uri.h"
#include "http/date.h"
#include "iam/roles.h"
#include "iam/service.h"
#include "identity/rate_limits.h"

namespace drumlin::s3 {
namespace {

constexpr std::string_view kStsNamespace = "https://sts.amazonaws.com/doc/2011-06-15/";
constexpr size_t kMaxFormBytes = 64 << 10;
constexpr size_t kMaxSessionPolicyBytes = 2048;
constexpr uint64_t kMinSeconds = auth::kMinSessionDuration / 1s;
constexpr uint64_t kDefaultSeconds = 3600;
constexpr uint64_t kMaxSeconds = auth::kMaxSessionDuration / 1s;
constexpr size_t kMaxActionBytes = 100;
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
  for (const std::string_view known : {"Action", "DurationSeconds", "ExternalId", "Policy",
                                       "RoleArn", "RoleSessionName", "WebIdentityToken"}) {
    size_t count = 0;
    for (const auto& [name, value] : form) {
      if (http::iequals(name, known) && (name != known || ++count > 1)) return std::string(known);
    }
  }
  return {};
}

std::string session_name(const Parameters& form) {
  const std::string_view given = find(form, "RoleSessionName");
  return std::string(given.empty() ? "session" : given);
}

// SDKs send the token's file as it is, often with a line break at its end.
std::string_view web_token_in(const Parameters& form) {
  return trim(find(form, "WebIdentityToken"), " \t\r\n");
}

// A token may be meant for single sign-on or for a role, so both causes are told.
Status token_failure(const Status& of_sign_on, const Status& of_role) {
  if (!of_sign_on.is(Code::kInvalidArgument)) return of_sign_on;
  if (!of_role.is(Code::kNotFound) && !of_role.is(Code::kInvalidArgument)) return of_role;
  return {Code::kInvalidArgument,
          "For single sign-on: " + of_sign_on.message() + ". For a role: " + of_role.message()};
}

std::string assumed_role_arn(const auth::Principal& who, const std::string& session) {
  return "arn:aws:sts::" +
         (who.account_id.empty() ? auth::account_of_user(who.user) : who.account_id) +
         ":assumed-role/" + (is_role_name(who.name) ? role_of_user(who.name) : who.name) + "/" +
         session;
}

bool valid_session_name(std::string_view name) {
  return name.size() >= 2 && name.size() <= kMaxSessionName &&
         std::all_of(name.begin(), name.end(), [](char c) {
           return is_alphanumeric(c) ||
                  std::string_view("_+=,.@-").find(c) != std::string_view::npos;
         });
}

}  // namespace

struct Sts::Failure {
  int status = 400;
  std::string_view code;  // a literal
  std::string message;

  static Failure of_store(const Status& failed) {
    const ErrorInfo& error = info(from_store(failed).code);
    return {error.status, error.name, failed.message()};
  }

  static Failure of_token(const Status& failed) {
    if (failed.is(Code::kPermissionDenied)) return of_store(failed);
    const std::string_view code = failed.is(Code::kUnavailable)          ? "IDPCommunicationError"
                                  : failed.is(Code::kFailedPrecondition) ? "ExpiredTokenException"
                                                                         : "InvalidIdentityToken";
    return {400, code, failed.message()};
  }
};

struct Sts::ParsedRequest {
  ParsedRequest(const http::RequestHead& its_head, const Origin& its_origin)
      : head(its_head), origin(its_origin) {}

  const http::RequestHead& head;
  const Origin& origin;
  Instant deadline{};
  Parameters form;
  std::string action;  // once it is known to be one
  bool of_iam = false;
  auth::Principal who;
  std::string access_key;                  // that signed the request
  std::string token;                       // of that key's session, if it is temporary
  std::optional<oidc::Identity> identity;  // instead of a signature
  oidc::TokenNote token_note;
  store::UserTablePtr table;          // which the role points into
  std::optional<iam::Subject> role;   // to be assumed
  auth::Session session;              // to be issued
  std::vector<std::string> warnings;  // of a policy in the request
};

Sts::Sts(Runtime& runtime, const Settings& settings, Callers& callers,
         identity::Authenticator& authenticator, store::Store& store, oidc::Client* providers)
    : runtime_(runtime),
      settings_(settings),
      callers_(callers),
      authenticator_(authenticator),
      store_(store),
      providers_(providers),
      // One service for all regions.
      verifier_{.region = {}, .lookup = nullptr, .presigned_v2 = false, .service = "sts"},
      iam_verifier_{.region = {}, .lookup = nullptr, .presigned_v2 = false, .service = "iam"} {}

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
  asked.of_iam = find(asked.form, "Version") == iam::kVersion;
  if (const std::string name = ambiguous_parameter(asked.form); !name.empty()) {
    return Failure{400, "ValidationError", "Give the parameter " + name + " once, spelt like this"};
  }
  const std::string action(find(asked.form, "Action"));
  if (asked.of_iam || action == kWithWebIdentity || action == "AssumeRole" ||
      action == "GetSessionToken" || action == "GetCallerIdentity") {
    asked.action = action.substr(0, kMaxActionBytes);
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
  Callers::Found found;
  const auth::Verifier& verifier = asked.of_iam ? iam_verifier_ : verifier_;
  const auto verify = [&](const auth::SecretLookup& lookup) {
    return verifier.verify(request, asked.origin.now, lookup);
  };
  const auto verdict = callers_.verify(verify, token, asked.deadline, found);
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
  authenticator_.note_use(asked.who);
  asked.session.parent_key = asked.who.credential->key;
  asked.session.parent_stamp = asked.who.credential->stamp;
  asked.token = token;
  return std::nullopt;
}

auth::PolicyContext Sts::context_of(const ParsedRequest& asked) const {
  const Origin& origin = asked.origin;
  const Target no_target{};
  const auth::Verified no_signature{};
  http::Headers headers;
  copy_client_headers(asked.head.headers, headers);
  auth::PolicyContext out =
      *policy_context({Operation::kSecurityToken, no_target, headers, no_signature, origin.from,
                       origin.now, origin.tls_version, origin.forwarded_tls},
                      asked.who, settings_);
  if (!asked.action.starts_with("AssumeRole")) return out;
  out.add({auth::PolicyKey::kOfTrust, std::string(auth::kSessionNameKey)},
          session_name(asked.form));
  if (const std::string_view id = find(asked.form, "ExternalId"); !id.empty())
    out.add({auth::PolicyKey::kOfTrust, std::string(auth::kExternalIdKey)}, std::string(id));
  return out;
}

// In the current table: if a new role were missed, the session would get the caller's rights.
std::optional<Sts::Failure> Sts::find_role(ParsedRequest& asked) {
  const std::string_view arn = find(asked.form, "RoleArn");
  if (arn.empty()) return std::nullopt;  // as MinIO's clients ask for the caller's own rights
  const auto table = store_.ask(store::GetUsers{/*now=*/true}, store::for_front(asked.deadline));
  if (!table.ok()) return Failure::of_store(table.status());
  asked.table = *table;
  // The request is unsigned: without a valid token it must learn nothing about roles.
  if (asked.action == kWithWebIdentity) {
    const std::string_view token = web_token_in(asked.form);
    const Status of_sign_on = authenticator_.verify(token).status();
    const Status of_role = of_sign_on.ok() || providers_ == nullptr
                               ? of_sign_on
                               : iam::verify_for_arn(*asked.table, arn,
                                                     {runtime_, *providers_, token,
                                                      asked.origin.now, asked.token_note});
    if (!of_role.ok()) return Failure::of_token(token_failure(of_sign_on, of_role));
  }
  auto role = iam::find_role(*asked.table, arn, asked.who);
  if (!role.ok()) return Failure::of_store(role.status());
  asked.role = std::move(*role);
  return std::nullopt;
}

auth::RequestFacts Sts::facts_of(const ParsedRequest& asked) const {
  return {{}, std::make_shared<const auth::PolicyContext>(context_of(asked))};
}

// For credentials with the caller's own rights.
std::optional<Sts::Failure> Sts::check_denials(const ParsedRequest& asked) const {
  const std::string name = "sts:" + asked.action;
  auth::IdentityAction action{name};
  const std::string_view role = iam::name_in_arn(find(asked.form, "RoleArn"), iam::Type::kRole);
  if (!role.empty()) action.target = {"role/" + std::string(role)};
  const Status allowed = auth::authorize_identity(asked.who, action, facts_of(asked));
  return allowed.ok() ? std::nullopt : std::optional(Failure::of_store(allowed));
}

std::optional<Sts::Failure> Sts::assume_role(ParsedRequest& asked) {
  if (auto failed = find_role(asked)) return failed;
  if (!asked.role) return std::nullopt;
  const Status trusted = iam::admit_caller(*asked.table, *asked.role, asked.who, facts_of(asked));
  if (!trusted.ok()) return Failure::of_store(trusted);
  asked.session.user = asked.role->user->id;
  return std::nullopt;
}

Result<oidc::Identity> Sts::verify_token(std::string_view token, ParsedRequest& asked) {
  if (!asked.role || providers_ == nullptr) {
    asked.role.reset();
    return authenticator_.verify(token);
  }
  return iam::admit_token(*asked.table, *asked.role,
                          {runtime_, *providers_, token, asked.origin.now, asked.token_note},
                          context_of(asked));
}

std::optional<Sts::Failure> Sts::verify_web_identity(ParsedRequest& asked) {
  const std::string_view token = web_token_in(asked.form);
  if (token.empty()) return Failure{400, "ValidationError", "WebIdentityToken is missing"};
  if (auto failed = find_role(asked)) return failed;
  const auto identity = verify_token(token, asked);
  if (!identity.ok()) return Failure::of_token(identity.status());
  asked.identity = *identity;
  if (asked.role) {
    asked.session.user = asked.role->user->id;
    asked.who = asked.table->principal(*asked.role->user);
    return std::nullopt;
  }
  // Fetching the provider's keys may have used up the request's time.
  const Instant deadline = after(runtime_.clock(), settings_.request_timeout);
  const auto session = authenticator_.session_of(*identity, deadline, asked.token_note);
  const auto who =
      session.ok() ? authenticator_.principal_of(*session, deadline) : session.status();
  if (!who.ok()) {
    const ErrorInfo& error =
        info(who.is(Code::kNotFound) ? ErrorCode::kAccessDenied : from_store(who.status()).code);
    return Failure{error.status, error.name, who.status().message()};
  }
  asked.session = *session;
  asked.who = *who;
  // Only now is the caller's tenant known, whose roles an ARN may name without it.
  if (!asked.table) return std::nullopt;
  const auto role = iam::find_role(*asked.table, find(asked.form, "RoleArn"), asked.who);
  if (!role.ok()) return Failure::of_store(role.status());
  if (!*role) return std::nullopt;
  return Failure{403, "AccessDenied",
                 "With a token, the ARN must name the role's tenant: " + (*role)->arn({})};
}

std::optional<Sts::Failure> Sts::issue_credentials(ParsedRequest& asked, const XmlNode& result) {
  const auto invalid = [](std::string message) {
    return Failure{400, "ValidationError", std::move(message)};
  };
  if (!asked.token.empty()) {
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
  session.name = session_name(asked.form);
  if (!valid_session_name(session.name)) {
    return invalid("RoleSessionName is 2 to 64 letters, digits or one of _ + = , . @ -");
  }
  const std::string_view given = find(asked.form, "DurationSeconds");
  const uint64_t seconds = given.empty() ? kDefaultSeconds : parse_unsigned(given).value_or(0);
  const uint64_t max = asked.role ? asked.role->max_session_seconds() : kMaxSeconds;
  if (seconds < kMinSeconds || seconds > max) {
    return invalid("DurationSeconds is a number from " + std::to_string(kMinSeconds) + " to " +
                   std::to_string(max) + (asked.role ? ", the role's MaxSessionDuration" : ""));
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
    asked.warnings = policy->warnings();
  }
  Duration lifetime = std::chrono::seconds(seconds);
  if (asked.who.credential)
    lifetime = asked.who.credential->lifetime(lifetime, authenticator_.latest());
  const std::string token =
      authenticator_.issue(session, lifetime, auth::SessionTokens::Use::kToken);
  if (asked.identity) {
    result.text("SubjectFromWebIdentityToken", asked.identity->subject);
    result.text("Audience", asked.identity->audience);
    result.text("Provider", asked.identity->issuer);
  }
  if (asked.action.starts_with("AssumeRole")) {
    const XmlNode user = result.child("AssumedRoleUser");
    const auth::Principal holder =
        asked.role ? asked.table->principal(*asked.role->user) : asked.who;
    const std::string id = asked.role && !holder.account_id.empty()
                               ? auth::canonical_user_id(holder.user, settings_.access_key)
                               : session.access_key;
    user.text("AssumedRoleId", id + ":" + session.name);
    user.text("Arn", assumed_role_arn(holder, session.name));
  }
  const XmlNode keys = result.child("Credentials");
  keys.text("AccessKeyId", session.access_key);
  keys.text("SecretAccessKey", authenticator_.tokens().secret_key_of(session));
  keys.text("SessionToken", token);
  keys.time("Expiration", session.expires);
  return std::nullopt;
}

void Sts::describe_caller(const ParsedRequest& asked, const XmlNode& result) const {
  const auth::PolicyCaller caller = auth::policy_caller(asked.who, settings_.access_key);
  const bool of_role = !caller.session.empty();
  result.text("Arn", of_role ? assumed_role_arn(asked.who, caller.session) : caller.arn());
  if (caller.account_id.empty()) {
    result.text("UserId", caller.id);
    result.text("Account", caller.account);
    return;
  }
  result.text("UserId", asked.who.is_root() ? caller.account_id
                        : of_role           ? caller.id + ":" + caller.session
                                            : caller.id);
  result.text("Account", caller.account_id);
}

std::optional<Sts::Failure> Sts::answer_sts(ParsedRequest& asked, Answer& out) {
  if (asked.action == "AssumeRole") {
    if (auto failed = assume_role(asked)) return failed;
  }
  const XmlDocument document(asked.action + "Response", kStsNamespace);
  const XmlNode result = document.root().child(asked.action + "Result");
  if (asked.action == "GetCallerIdentity") {
    describe_caller(asked, result);
  } else {
    if (auto failed = asked.role ? std::nullopt : check_denials(asked)) return failed;
    if (auto failed = issue_credentials(asked, result)) return failed;
    out.resource = asked.session.access_key;
    out.changes = true;
  }
  document.root().child("ResponseMetadata").text("RequestId", asked.origin.request_id);
  out.response.text = document.to_string();
  return std::nullopt;
}

std::optional<Sts::Failure> Sts::answer_iam(ParsedRequest& asked, Answer& out) {
  out.changes = !iam::only_reads(asked.action);
  if (!asked.origin.within_rate(asked.who))
    return Failure{503, "Throttling", std::string(identity::RateLimits::kRefusal)};
  if (!settings_.iam)
    return Failure{403, "AccessDenied", "auth.admin_on_s3_port is off: use the API port"};
  // Proxies log the URL of a GET, and may repeat the request.
  if (*out.changes && asked.head.method != "POST")
    return Failure{400, "ValidationError", "Send " + asked.action + " by POST"};
  iam::Answer answer = iam::answer({runtime_, store_, providers_, settings_.access_key,
                                    asked.action, asked.form, asked.who, facts_of(asked),
                                    asked.origin.request_id, asked.origin.now, asked.deadline});
  out.resource = std::move(answer.resource);
  out.related = std::move(answer.related);
  asked.warnings = std::move(answer.warnings);
  if (!answer.error.empty()) return Failure{answer.status, answer.error, std::move(answer.text)};
  out.response.text = std::move(answer.text);
  return std::nullopt;
}

Sts::Answer Sts::answer(const http::RequestHead& head, BodySource& body, const Origin& origin) {
  Answer out;
  out.response.headers.append("Content-Type", "text/xml");
  ParsedRequest asked(head, origin);
  std::string form;
  std::optional<Failure> failed = read(head, body, form);
  asked.deadline = after(runtime_.clock(), settings_.request_timeout);
  if (!failed) failed = parse(head, form, asked);
  const bool by_token = !asked.of_iam && asked.action == kWithWebIdentity;
  if (!failed) failed = by_token ? verify_web_identity(asked) : verify(head, form, asked);
  out.user = asked.who.name;
  out.kind = asked.who.kind;
  if (!asked.action.empty()) out.action = (asked.of_iam ? "iam:" : "sts:") + asked.action;
  out.access_key = asked.access_key;
  out.token = asked.token_note;
  if (!failed) failed = asked.of_iam ? answer_iam(asked, out) : answer_sts(asked, out);
  if (asked.role) out.related.push_back(asked.role->resource());
  if (asked.role && asked.identity)
    out.related.push_back(asked.identity->issuer + " " + asked.identity->subject);
  if (!failed && !asked.warnings.empty())
    out.response.headers.append(auth::kWarningHeader, auth::warning_header_value(asked.warnings));
  if (!failed) return out;
  out.error = failed->code;
  out.why = failed->message;
  out.response.status = failed->status;
  const XmlDocument document("ErrorResponse", asked.of_iam ? iam::kXmlNamespace : kStsNamespace);
  const XmlNode error = document.root().child("Error");
  error.text("Type", failed->status < 500 ? "Sender" : "Receiver");
  error.text("Code", failed->code);
  error.text("Message", failed->message);
  document.root().text("RequestId", origin.request_id);
  out.response.text = document.to_string();
  return out;
}

}  // namespace drumlin::s3
