#include "sim/cli/play/play.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json.hpp>
#include <cstdio>
#include <fstream>
#include <optional>

#include "base/hash/digest.h"
#include "base/text/text.h"
#include "sim/cli/interrupts.h"
#include "sim/cli/plan_file.h"
#include "sim/cli/play/lessons.h"
#include "sim/cli/play/loopback_server.h"
#include "sim/cli/play/paused_run.h"
#include "sim/explain/page.h"
#include "sim/plan/rules.h"
#include "sim/plan/script.h"

namespace drumlin::sim {
namespace {

using Response = LoopbackServer::Response;

constexpr Duration kLongestPlay = 10min;

// Runs the plans of a reader's clicks. Each is the last one with one more line, so two runs of the
// last one wait: at the time of its last line, and at the start, for a reader who goes back.
class PlanRunner {
 public:
  explicit PlanRunner(const Limits& limits) : limits_(limits) {}

  Result<std::string> recording_of(const std::string& text) {
    DRUMLIN_ASSIGN(const Plan plan, parse_plan(text));
    if (!plan.script.empty() && script_length(plan) > kLongestPlay) {
      return Status(Code::kInvalidArgument,
                    "the page runs at most ten simulated minutes: start again, lower duration_ms, "
                    "or use drumlin-sim explain");
    }
    for (std::optional<PausedRun>* const run : {&at_last_line_, &at_start_}) {
      if (*run && !(*run)->fits(plan)) run->reset();
    }
    std::optional<PausedRun>& run = at_last_line_ ? at_last_line_ : at_start_;
    if (!run) run.emplace(plan, Duration(), limits_);
    Result<std::string> recording = run->finish(plan);
    run.reset();
    if (recording.ok() && !plan.script.empty()) answered_ = plan;
    return recording;
  }

  // Call it when the answer has been sent, which it would delay.
  void prepare_for_next_click() {
    if (!answered_) return;
    at_last_line_.emplace(*answered_, Action::parse(answered_->script.back())->at, limits_);
    if (!at_start_) at_start_.emplace(*answered_, Duration(), limits_);
    answered_.reset();
  }

 private:
  const Limits limits_;
  std::optional<Plan> answered_;
  std::optional<PausedRun> at_last_line_;
  std::optional<PausedRun> at_start_;
};

// `recordings`: a JSON object, or null if there is a server.
std::string page_with(const PlayOptions& options, const std::string& recordings) {
  boost::json::object rules;
  for (const Rule& rule : kRules)
    rules[rule.name] = rule.demand;
  std::vector<std::string> each;
  for (const Lesson& lesson : lessons())
    each.emplace_back(lesson.json);
  const boost::json::object setup{
      {"lesson", options.lesson},
      {"plan", options.plan},
      {"rules", std::move(rules)},
      {"keys", boost::json::array(kScriptKeys.begin(), kScriptKeys.end())},
      {"maxNodes", kMaxScriptNodes}};
  return assembled("play.html",
                   fmt::format(R"({{"lessons":[{}],"recordings":{},{})", join(each, ","),
                               recordings, boost::json::serialize(setup).substr(1)));
}

// The page's own script and style are the only ones that may run.
std::string policy_for(std::string_view page) {
  const auto hash_of = [page](const std::string& tag) {
    const size_t begin = page.find("<" + tag + ">") + tag.size() + 2;
    const Sha256Digest digest =
        sha256(page.substr(begin, page.find("</" + tag + ">", begin) - begin));
    return base64_encode(std::string(digest.begin(), digest.end()));
  };
  return fmt::format(
      "default-src 'none'; script-src 'sha256-{}'; style-src 'sha256-{}'; connect-src 'self'; "
      "img-src data:; base-uri 'none'; form-action 'none'",
      hash_of("script"), hash_of("style"));
}

int fail(const std::string& why) {
  std::fprintf(stderr, "drumlin-sim: %s\n", why.c_str());
  return kExitUsage;
}

}  // namespace

int play(const PlayOptions& options) {
  LoopbackServer server;
  Status listens = server.listen(options.port.value_or(kUsualPlayPort));
  if (!listens.ok() && !options.port) listens = server.listen(0);
  if (!listens.ok()) return fail(listens.message() + "; choose another --port");
  Response page{200, "text/html; charset=utf-8", page_with(options, "null")};
  page.policy = policy_for(page.body);
  PlanRunner runner(options.limits);
  const auto answer = [&](const http::RequestHead& head, const std::string& body) -> Response {
    const std::string_view path = std::string_view(head.target).substr(0, head.target.find('?'));
    if (head.method == "GET" && path == "/") return page;
    if (head.method != "POST" || path != "/run")
      return LoopbackServer::refusal(404, "there are only GET / and POST /run");
    Result<std::string> recording = runner.recording_of(body);
    if (recording.ok()) return {200, "application/json", std::move(*recording)};
    return LoopbackServer::refusal(recording.is(Code::kInvalidArgument) ? 400 : 422,
                                   recording.status().message());
  };
  Interrupts interrupts;
  std::printf("Open http://127.0.0.1:%u/ in a browser. Ctrl-C ends the server.\n", server.port());
  std::fflush(stdout);
  while (!interrupts.any()) {
    server.serve(answer);
    runner.prepare_for_next_click();
  }
  return kExitHeld;
}

int record_lessons(const std::string& out, const Limits& limits) {
  PlanRunner runner(limits);
  std::vector<std::string> members;
  for (const Lesson& lesson : lessons()) {
    const auto with = runner.recording_of(std::string(lesson.plan));
    const auto without =
        runner.recording_of(fmt::format("{}without {}\n", lesson.plan, lesson.rule));
    for (const Status& status : {with.status(), without.status()}) {
      if (!status.ok()) return fail(fmt::format("lesson {}: {}", lesson.name, status.message()));
    }
    members.push_back(fmt::format(R"("{}":[{},{}])", lesson.name, *with, *without));
  }
  std::ofstream file(out, std::ios::binary);
  file << page_with({}, "{" + join(members, ",") + "}");
  return file.flush() ? kExitHeld : fail("cannot write " + out);
}

}  // namespace drumlin::sim
