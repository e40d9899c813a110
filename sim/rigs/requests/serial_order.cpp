#include "sim/rigs/requests/serial_order.h"

#include <fmt/format.h>

#include <algorithm>
#include <numeric>
#include <set>

namespace drumlin::sim::requests {
namespace {

// A request that has met another, or a fault, may tell its client to try again.
bool may_have_given_up(const Answer& answer) {
  const bool changed_meanwhile =
      answer.status == 412 && answer.body.find("try again") != std::string::npos;
  // DeleteObjects reports a 409 of its transaction for each key.
  const bool aborted_all = answer.body.find("<Code>OperationAborted</Code>") != std::string::npos &&
                           answer.body.find("<Deleted>") == std::string::npos;
  return answer.has_unknown_outcome() || answer.status == 503 || answer.status == 409 ||
         changed_meanwhile || aborted_all;
}

// A request that finds the deletion of its bucket under way completes it, and shares its answer.
bool may_have_joined(const Episode& episode, size_t number) {
  const Request& request = episode.requests[number].request;
  std::string_view name = std::string_view(request.target).substr(1);
  if (name.starts_with("v1/kv/")) name.remove_prefix(std::string_view("v1/kv/").size());
  const auto is_same = [&](const Served& other) {
    return other.request.method == request.method && other.request.target == request.target;
  };
  const bool is_of_bucket = name.find_first_of("/?") == std::string_view::npos;
  return request.method == "DELETE" && is_of_bucket &&
         std::ranges::count_if(episode.requests, is_same) > 1;
}

// Whether a caller may learn that a key is missing is asked after the read (docs/GUARANTEES.md), so
// a change of the bucket in between decides which of these two refusals it gets.
bool differs_in_discretion(const Episode& episode, const std::string& own,
                           const std::string& alone) {
  const auto changes_bucket = [](const Served& other) {
    const std::string& target = other.request.target;
    return other.request.method != "GET" && !other.answer.is_refusal() &&
           target.find('/', 1) == std::string::npos;
  };
  return std::set{own, alone} == std::set<std::string>{"403 AccessDenied", "404 NoSuchKey"} &&
         std::ranges::any_of(episode.requests, changes_bucket);
}

struct Misfit {
  size_t answers = 0;  // that fit before it
  std::string what = {};
};

// `left_out`: a bit for each request that has no effect.
Misfit try_order(Service& service, const Watched& watched, const Episode& episode,
                 const std::vector<size_t>& order, uint32_t left_out, const State& after) {
  const NodeId node(1);
  Misfit out;
  for (const size_t number : order) {
    if ((left_out >> number & 1) != 0) continue;
    const auto& [request, answer] = episode.requests[number];
    const std::string alone = service.ask(node, request).essence();
    service.drain();
    const bool may_differ =
        (episode.disturbed && answer.has_unknown_outcome()) ||
        (number == 0 && differs_in_discretion(episode, answer.essence(), alone));
    if (alone != answer.essence() && !may_differ) {
      out.what = fmt::format("{} {} got [{}] instead of [{}]", request.method, request.target,
                             answer.essence(), alone);
      return out;
    }
    ++out.answers;
  }
  const std::string difference = after.difference_from(State(service, node, watched));
  if (!difference.empty()) out.what = "the state has " + difference;
  return out;
}

}  // namespace

std::string why_no_order_fits(Scheduler& scheduler, const routers::Layout& layout,
                              const Watched& watched, const Episode& episode, const State& after) {
  const size_t count = episode.requests.size();
  uint32_t optional = 0;
  for (size_t number = 0; number < count && episode.disturbed; ++number) {
    if (may_have_given_up(episode.requests[number].answer) || may_have_joined(episode, number))
      optional |= 1U << number;
  }
  const ScheduleListener nobody;
  Misfit closest;
  for (uint32_t left_out = optional;; left_out = (left_out - 1) & optional) {
    // The first request was held, so it most likely took effect last.
    for (size_t place = count; place-- > 0;) {
      std::vector<size_t> order(count - 1);
      std::iota(order.begin(), order.end(), 1);
      order.insert(order.begin() + static_cast<std::ptrdiff_t>(place), 0);
      Service service(scheduler, layout, nobody, &episode.before);
      Misfit misfit = try_order(service, watched, episode, order, left_out, after);
      if (misfit.what.empty()) return {};
      if (closest.what.empty() || misfit.answers > closest.answers) closest = std::move(misfit);
      if ((left_out & 1) != 0) break;
    }
    if (left_out == 0) return closest.what;
  }
}

}  // namespace drumlin::sim::requests
