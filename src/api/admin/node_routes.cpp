#include "api/admin/node_routes.h"

#include <optional>
#include <vector>

#include "api/answers.h"
#include "api/openapi/document.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::api {
namespace {

// As split(), but a separator may also end the list.
std::vector<std::string_view> items_in(std::string_view list, char separator) {
  std::vector<std::string_view> out = split(list, separator);
  if (out.back().empty()) out.pop_back();
  return out;
}

std::optional<ReplaceDisks> parse_replacement(const AdminCall& call) {
  const auto accepts_loss = call.flag("accept-loss");
  if (!accepts_loss) return std::nullopt;
  ReplaceDisks out{{}, *accepts_loss};
  for (const auto& [name, value] : parameters_of(call.exchange.head().target)) {
    if (name != "nodes") continue;
    for (const std::string_view digits : items_in(value, ',')) {
      const auto node = parse_unsigned(digits);
      if (!node) return std::nullopt;
      out.nodes.push_back(*node);
    }
  }
  if (out.nodes.empty()) return std::nullopt;
  return out;
}

Result<Response> answer_replacement(const AdminCall& call, bool dry_run) {
  auto request = parse_replacement(call);
  if (!request) {
    return call.bad_request(
        "wanted: ?nodes=N, or several with commas between them, and &accept-loss if what "
        "only their disks had may be lost");
  }
  request->dry_run = dry_run;
  return call.relay(*request, {{Code::kInvalidArgument, 400, "InvalidArgument"},
                               {Code::kFailedPrecondition, 409, "Refused"}});
}

Result<Response> answer_probe(const AdminCall& call, GetReady::Probe probe, std::string_view no,
                              std::string_view yes) {
  DRUMLIN_TRY(call.ask_node(GetReady{probe}, {}, {503, no}).status());
  return text_response(std::string(yes));
}

Result<Response> answer_loss(const AdminCall& call, bool dry_run) {
  const auto shard = static_cast<uint32_t>(parse_unsigned(call.names[0]).value());
  return call.relay(AcceptLoss{shard, dry_run}, {{Code::kNotFound, 404, "NoSuchShard"},
                                                 {Code::kFailedPrecondition, 409, "NothingLost"}});
}

Result<Response> answer_segments(const AdminCall& call, int status, auto request) {
  return respond_with(
      call.ask_node(request, {{Code::kNoSpace, 507, "InsufficientStorage"}}, {409, "NoSegments"}),
      status);
}

}  // namespace

Result<Response> get_live(const AdminCall& /*call*/) {
  return text_response("{\"live\":true}\n");
}

Result<Response> get_ready(const AdminCall& call) {
  return answer_probe(call, GetReady::Probe::kReady, "NotReady", "{\"ready\":true}\n");
}

Result<Response> get_caught_up(const AdminCall& call) {
  return answer_probe(call, GetReady::Probe::kCaughtUp, "NotCaughtUp", "{\"caught_up\":true}\n");
}

Result<Response> probe_can_stop(const AdminCall& call) {
  return answer_probe(call, GetReady::Probe::kCanStop, "CannotStop", "{\"can_stop\":true}\n");
}

Result<Response> get_health_bundle(const AdminCall& call) {
  return call.relay(GetHealth{/*bundle=*/true});
}

Result<Response> get_can_stop(const AdminCall& call) {
  const std::optional<std::string> given = call.parameter("node");
  const uint64_t node = parse_unsigned(given.value_or("")).value_or(0);
  if (given && node == 0) return call.bad_request("wanted: ?node=N, the id of a node");
  // Not 404, by which clients know an earlier release.
  return call.relay(CanStop{node}, {{Code::kNotFound, 400, "InvalidArgument"}});
}

Result<Response> get_metrics(const AdminCall& call) {
  DRUMLIN_ASSIGN(std::string text, call.ask_node(GetMetrics{}));
  return text_response(std::move(text), 200, "text/plain; version=0.0.4; charset=utf-8");
}

Result<Response> get_openapi(const AdminCall& /*call*/) {
  return text_response(make_openapi_document(route_table(), description_files()).text);
}

Result<Response> get_shard_log(const AdminCall& call) {
  constexpr uint64_t kMaxEntries = 200;
  const uint64_t limit = parse_unsigned(call.parameter("limit").value_or("50")).value_or(0);
  if (limit == 0 || limit > kMaxEntries) return call.bad_request("wanted: ?limit=N, from 1 to 200");
  const auto shard = static_cast<uint32_t>(parse_unsigned(call.names[0]).value());
  return call.relay(GetShardLog{shard, static_cast<uint32_t>(limit)},
                    {{Code::kNotFound, 404, "NoSuchShard"}});
}

Result<Response> verify_audit_log(const AdminCall& call) {
  return call.relay(VerifyAudit{}, {{Code::kFailedPrecondition, 409, "NoAuditFile"}});
}

Result<Response> start_verification(const AdminCall& call) {
  const auto deep = call.flag("deep");
  const auto repair = call.flag("repair");
  if (!deep || !repair) return call.bad_request("deep and repair are true or false");
  return respond_with(call.ask_node(Verify{*deep, *repair}, {}, {409, "UnderWay"}), 202);
}

Result<Response> get_segments(const AdminCall& call) {
  return answer_segments(call, 200, GetSegments{});
}

Result<Response> count_segments(const AdminCall& call) {
  return answer_segments(call, 202, CompactSegments{});
}

Result<Response> compact_segments(const AdminCall& call) {
  const auto [name, digits] = cut(cut(call.exchange.head().target, '?').second, '=');
  const uint64_t waste = parse_unsigned(digits).value_or(0);
  if (name != "waste" || waste < 1 || waste > 50)
    return call.bad_request("wanted: ?waste=P, a percentage from 1 to 50");
  return answer_segments(call, 202, CompactSegments{static_cast<uint32_t>(waste)});
}

Result<Response> replace_disks(const AdminCall& call) {
  return answer_replacement(call, false);
}

Result<Response> get_replacement_cost(const AdminCall& call) {
  return answer_replacement(call, true);
}

Result<Response> accept_loss(const AdminCall& call) {
  return answer_loss(call, false);
}

Result<Response> get_loss(const AdminCall& call) {
  return answer_loss(call, true);
}

Result<Response> handle_undelivered(const AdminCall& call, Undelivered::Task task) {
  return call.relay(Undelivered{task, call.parameter("bucket").value_or(""),
                                call.parameter("after").value_or("")});
}

Result<Response> list_unused_objects(const AdminCall& call) {
  return call.relay(ListUnusedObjects{call.names[0], call.parameter("folder").value_or(""),
                                      call.parameter("after").value_or("")},
                    {{Code::kNotFound, 404, "NotFound"},
                     {Code::kInvalidArgument, 400, "InvalidArgument"},
                     {Code::kUnsupported, 501, "NotSupportedYet"}});
}

}  // namespace drumlin::api
