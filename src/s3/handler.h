// S3Handler: the S3 API of a node. Takes HTTP exchanges, authenticates them, answers from a Store.
//
// A request is judged in this order: signature, target, operation, headers, caller, body, store.
// The signature of an upload by form is in the first part of its body, which is read before all that.
// Whatever fails first is the answer, and the body is not asked for ("100 Continue") before the
// headers have passed. Every answer carries a request id that is also in the log.
//
// No more than Settings::max_requests are served at once; one beyond that waits a second for its
// turn, then it is told to slow down. A turn is taken once the signature is known to be right:
// strangers cannot use them up.
#pragma once

#include <memory>
#include <string>
#include <string_view>

#include "audit/log.h"
#include "auth/sigv4.h"
#include "http/server.h"
#include "identity/shared.h"
#include "observe/observer.h"
#include "observe/request_metrics.h"
#include "oidc/token_note.h"
#include "runtime/runtime.h"
#include "s3/access/caller.h"
#include "s3/access/sts.h"
#include "s3/access_log.h"
#include "s3/config/cors.h"
#include "s3/config/website.h"
#include "s3/protocol/operations.h"
#include "s3/protocol/request.h"
#include "s3/protocol/virtual_host.h"
#include "s3/settings.h"
#include "s3/trace.h"
#include "s3/vendor/veeam.h"
#include "store/store.h"

namespace drumlin::s3 {

// What the handlers of a node share, if it has one on each reactor.
struct Shared {
  // `first`: the reactor that outlives the others.
  Shared(Runtime& first, const Settings& settings, std::shared_ptr<identity::Shared> of_callers,
         audit::Log* audit_log = nullptr)
      : turns(settings.max_requests),
        intake{{}, Md5Queue(first), WriteBacklogs(settings.body_bytes_per_user)},
        callers(std::move(of_callers)),
        audit(audit_log) {}
  SharedSemaphore turns;  // in use: the requests that are being served
  const Intake intake;
  const std::shared_ptr<identity::Shared> callers;
  audit::Log* const audit;  // null: there is none
};

class S3Handler {
 public:
  // All references outlive the handler, and the handler every exchange that it was given. Without
  // `shared` it is the only handler. REQUIRES: `free_bytes`, if Settings::veeam_sosapi is set.
  S3Handler(Runtime& runtime, observe::Observer observer, store::Store& store, Settings settings,
            std::shared_ptr<Shared> shared = nullptr, GetFreeBytes free_bytes = nullptr);
  S3Handler(const S3Handler&) = delete;
  S3Handler& operator=(const S3Handler&) = delete;

  // One request, from its head to the end of the answer. On a fiber; yields.
  void handle(http::Exchange& exchange);
  // The same for a request that the API port has authenticated. `target` is in path style.
  void handle_as(http::Exchange& exchange, std::string target, auth::Principal who,
                 std::string access_key, oidc::TokenNote token);

  // Whether the request's host names a bucket, so that its whole path is a key.
  bool names_bucket_in_host(const http::RequestHead& head) const {
    return !PathStyle(head, settings_).bucket_in_host().empty();
  }

  // Writes what access logs have gathered. Once no requests come any more. Yields.
  void flush_logs(Instant deadline) { access_log_.flush(deadline); }

  // For http::Server: words what HTTP itself refuses as S3 errors. Does not yield.
  void http_error(int status, std::string_view reason, http::ResponseHead& head, std::string& body);

 private:
  void answer(http::Exchange& exchange, const http::RequestHead& asked, Outcome<Response> outcome,
              Trace& trace);
  Outcome<Response> serve(const PathStyle& request, BodySource& body, Trace& trace, Permits& turn);
  Outcome<Response> serve_as(auth::Principal who, const auth::Verified& verified,
                             const http::RequestHead& sent, BodySource& body, Trace& trace,
                             Permits& turn);
  // The bucket that is named like the whole host and has a website, or an empty string. Yields.
  std::string website_named_by_host(const http::RequestHead& head);
  // A request for the website of a bucket.
  Response serve_page(const http::RequestHead& head, BodySource& body, Trace& trace, Permits& turn);
  // Once it is known who asks for what.
  Outcome<Response> perform(auth::Principal who, Operation operation, const Request& request,
                            Trace& trace);
  // As run(), with the extensions of s3/vendor. Both are in s3/vendor/dispatch.cpp.
  Outcome<Response> carry_out(Operation operation, Context& context, const Request& request,
                              const Trace& trace);
  Outcome<Response> put_entry(const auth::Principal& who, const Request& entry,
                              const Trace& of_archive);
  Outcome<Response> serve_form(PostedForm& form, const std::string& bucket, Trace& trace,
                               Permits& turn);
  Outcome<auth::Verified> authenticate(const PathStyle& asked, auth::Principal& principal,
                                       Trace& trace);
  Outcome<auth::Verified> authenticate(const PostedForm& form, auth::Principal& principal,
                                       Trace& trace);
  template <typename Verify>
  Outcome<auth::Verified> identify(const Verify& verify, bool by_header, std::string_view token,
                                   auth::Principal& principal, Trace& trace);
  // For temporary credentials, and the IAM API.
  Response serve_sts(const http::RequestHead& head, BodySource& body, Trace& trace);
  void inform(Caller& caller, const AdmissionRequest& asking) const;
  // Applies the caller's rates, and takes a turn.
  Check admit(const auth::Principal& who, Trace& trace, Permits& turn);
  Check take_turn(Permits& turn);
  Outcome<Response> answer_preflight(const http::RequestHead& head, Trace& trace, Permits& turn);
  void add_cors(const http::RequestHead& head, const Trace& trace, http::Headers& headers);
  static Status send(http::Exchange& exchange, http::ResponseHead head, Response& response);
  static Status send_endless(http::Exchange& exchange, const http::ResponseHead& head,
                             BodyStream& stream);
  Response error_response(const Error& error, const http::RequestHead& head, const Trace& trace);
  Trace new_trace(http::Exchange* exchange = nullptr);
  // By which signatures are judged.
  WallTime now() const;
  void add_common(http::Headers& headers, const Trace& trace);
  void record(const http::Exchange& exchange, const http::RequestHead& asked, const Trace& trace);

  Runtime& runtime_;
  observe::Observer observer_;
  store::Store& store_;
  const Settings settings_;
  const std::shared_ptr<Shared> shared_;
  const GetFreeBytes free_bytes_;
  identity::Authenticator authenticator_;
  Callers callers_;
  Sts sts_;
  Cors cors_;
  Website website_;
  const auth::Verifier verifier_;  // each request brings its lookup
  Rng ids_;
  observe::RequestMetrics metrics_;
  AccessLog access_log_;
};

}  // namespace drumlin::s3
