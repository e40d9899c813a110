// One call of a running node's API, as the admin commands make it, with root's credentials.
#pragma once

#include <functional>
#include <optional>
#include <string>
#include <string_view>

#include "cli/answer.h"
#include "cli/settings.h"
#include "http/message.h"
#include "runtime/runtime.h"

namespace drumlin::cli {

// Asks the node of `settings`. Yields. A status outside 2xx is an error whose message has the node's own, but for
// `accepted_status`.
struct ApiAnswer {
  int status = 0;
  std::string body;
};
Result<ApiAnswer> call_api(Runtime& runtime, const Settings& settings, std::string_view method,
                           std::string_view target, std::string_view body,
                           const http::Headers& headers, int accepted_status);
// The same for those who want the body.
Result<std::string> ask_api(Runtime& runtime, const Settings& settings, std::string_view method,
                            std::string_view target, std::string_view body = {},
                            const http::Headers& headers = {});
// The same for an answer that is a JSON object. Throws if it is not.
Result<json::object> ask_json(Runtime& runtime, const Settings& settings, std::string_view method,
                              std::string_view target, std::string_view body = {});
// The same for an answer that schema.h declares.
Result<AnyAnswer> ask_node(Runtime& runtime, const Settings& settings, std::string_view method,
                           std::string_view target, std::string_view body = {});

// Runs `command` on a runtime of its own. What it returns, 1 if there can be no runtime, or 130 at once when the process is to
// end (SIGINT, SIGTERM). If `command` throws, as Boost.JSON does for an unexpected answer, it reports that and returns 1.
int run_client(const std::function<int(Runtime&)>& command);
// The same for a command that returns its error, which is printed.
int run_steps(const std::function<Status(Runtime&)>& command);

// Commands of one request. They return the exit code.
struct ApiRequest {
  std::string method;
  std::string target;
  std::string body = {};
};
// Prints the answer as it is with `as_json`, and otherwise by `print`.
int ask_and_print(const Settings& settings, const ApiRequest& request, bool as_json,
                  const std::function<void(const AnyAnswer&)>& print);
// Prints the line `done` if the request succeeds.
int ask_and_confirm(const Settings& settings, const ApiRequest& request, const std::string& done);

// The reason on standard error. 1.
int print_error(const Status& status);
// kIo: something that was printed to standard output is lost, as on a full disk.
Status flush_output();

// Detects a node restart while a task is polled.
class RestartDetector {
 public:
  // kUnavailable if its boot is not that of the first call.
  Status check(uint64_t boot) {
    if (!boot_) boot_ = boot;
    if (boot == *boot_) return {};
    return {Code::kUnavailable, "the node has started anew meanwhile: begin again"};
  }

 private:
  std::optional<uint64_t> boot_;
};

}  // namespace drumlin::cli
