#include "cli/api_call.h"

#include <fmt/format.h>

#include <cstdio>
#include <exception>
#include <memory>
#include <optional>

#include "cli/data/remotes.h"
#include "client/documents.h"
#include "host/host.h"
#include "observe/escape.h"

namespace drumlin::cli {
namespace {

constexpr int kInterrupted = 130;  // as shells have it
constexpr Duration kAnswerTime = 20s;
constexpr size_t kMaxAnswerBytes = 512U << 20;  // the values of a transaction, escaped as JSON

Code code_of(int status) {
  if (status == 400) return Code::kInvalidArgument;
  if (status == 401 || status == 403) return Code::kPermissionDenied;
  if (status == 404) return Code::kNotFound;
  if (status == 409 || status == 412) return Code::kFailedPrecondition;
  return status == 500 ? Code::kOutcomeUnknown : Code::kUnavailable;
}

// The node has not answered: where it was asked, why, and what to look at.
Status no_answer(const Status& why, const Endpoint& api, const Settings& settings) {
  const bool over_tls = !settings.ca_file.empty() || !settings.config.tls_certificate.empty();
  std::string_view next;
  if (why.is(Reason::kTlsHandshake)) {
    next =
        ". TLS is used because of --ca or tls.certificate: the node must speak it, with a "
        "certificate that these vouch for. After a timeout, see in its log whether it is still "
        "starting or joining";
  } else if (!over_tls && why.is(Reason::kClosedByServer)) {
    next = ". If the node speaks TLS there, use its own --config, or --ca FILE";
  } else if (why.is(Code::kUnavailable)) {
    next = ". Is the node running? It is asked at node.listen and ports.api";
  } else if (why.is(Code::kOutcomeUnknown)) {
    next = ". The node did not answer: see its log, and /health/ready";
  }
  return {why.code(), fmt::format("{}: {}{}", api.to_string(), why.message(), next)};
}

}  // namespace

Result<ApiAnswer> call_api(Runtime& runtime, const Settings& settings, std::string_view method,
                           std::string_view target, std::string_view body,
                           const http::Headers& headers, int accepted_status) {
  DRUMLIN_ASSIGN(const transfer::Remote node,
                 own_remote(runtime, settings, transfer::Remote::Api::kKeyValue));
  client::ApiClient api(runtime, transfer::connector(runtime, node), node.basic_credentials());
  http::RequestHead head;
  head.method = method;
  head.target = target;
  head.headers = headers;
  // Exceed the server's timeout, so that its error arrives.
  const Duration timeout = settings.config.limits.request_timeout + kAnswerTime;
  DRUMLIN_ASSIGN(auto sent, api.send(std::move(head), body, timeout, kMaxAnswerBytes));
  if (!sent.response.ok()) return no_answer(sent.response.status(), node.endpoint, settings);
  const int status = sent.response->head.status;
  std::string& answer = sent.response->body;
  if ((status < 200 || status > 299) && status != accepted_status) {
    const auto error = client::parse_error_document(answer);
    return Status(code_of(status), fmt::format("{} answers {}: {}", node.endpoint.to_string(),
                                               status, error ? error->message : answer));
  }
  return ApiAnswer{status, std::move(answer)};
}

Result<std::string> ask_api(Runtime& runtime, const Settings& settings, std::string_view method,
                            std::string_view target, std::string_view body,
                            const http::Headers& headers) {
  DRUMLIN_ASSIGN(ApiAnswer answer, call_api(runtime, settings, method, target, body, headers,
                                            /*accepted_status=*/200));
  return std::move(answer.body);
}

Result<json::object> ask_json(Runtime& runtime, const Settings& settings, std::string_view method,
                              std::string_view target, std::string_view body) {
  DRUMLIN_ASSIGN(const std::string answer, ask_api(runtime, settings, method, target, body));
  return std::move(json::parse(answer).as_object());
}

Result<AnyAnswer> ask_node(Runtime& runtime, const Settings& settings, std::string_view method,
                           std::string_view target, std::string_view body) {
  DRUMLIN_ASSIGN(json::object answer, ask_json(runtime, settings, method, target, body));
  return AnyAnswer{std::move(answer)};
}

int print_error(const Status& status) {
  std::fprintf(stderr, "drumlin: %s\n", observe::escape_controls(status.message()).c_str());
  return 1;
}

Status flush_output() {
  if (std::fflush(stdout) == 0 && std::ferror(stdout) == 0) return {};
  return {Code::kIo, "the output is incomplete: its disk is full or fails, or its pipe is closed"};
}

int run_client(const std::function<int(Runtime&)>& command) {
  host::Host::Options options;  // without a data directory: this is only a client
  auto created = host::Host::create(options);
  if (!created.ok()) return print_error(created.status());
  return (*created)->run([&](Runtime& runtime, Cancellation& interrupted) {
    struct Ended {
      explicit Ended(Runtime& on) : changed(on.scheduler(), on.clock()) {}
      std::optional<int> code;
      WaitQueue changed;
    };
    const auto ended = std::make_shared<Ended>(runtime);
    runtime.spawn("command", [&command, &runtime, ended] {
      try {
        ended->code = command(runtime);
      } catch (
          const std::exception& e) {  // Boost.JSON: no JSON, a field missing or of another type
        std::fprintf(stderr, "drumlin: the node answers otherwise than this program expects: %s\n",
                     e.what());
        ended->code = 1;
      }
      ended->changed.notify_one();
    });
    while (!ended->code && ended->changed.wait(kNever, &interrupted) == Wake::kNotified) {
    }
    if (!ended->code) std::fprintf(stderr, "\ndrumlin: interrupted; what the node does goes on\n");
    return ended->code.value_or(kInterrupted);
  });
}

int run_steps(const std::function<Status(Runtime&)>& command) {
  return run_client([&](Runtime& runtime) {
    const Status done = command(runtime);
    return done.ok() ? 0 : print_error(done);
  });
}

int ask_and_print(const Settings& settings, const ApiRequest& request, bool as_json,
                  const std::function<void(const AnyAnswer&)>& print) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_ASSIGN(const std::string answer,
                   ask_api(runtime, settings, request.method, request.target, request.body));
    if (as_json) {
      fmt::print("{}", answer);
    } else {
      print({json::parse(answer)});
    }
    return {};
  });
}

int ask_and_confirm(const Settings& settings, const ApiRequest& request, const std::string& done) {
  return run_steps([&](Runtime& runtime) -> Status {
    DRUMLIN_TRY(ask_api(runtime, settings, request.method, request.target, request.body).status());
    fmt::print("{}\n", done);
    return {};
  });
}

}  // namespace drumlin::cli
