#include "api/admin/node_routes.h"

#include <optional>
#include <vector>

#include "api/answers.h"
#include "api/openapi/document.h"
#include "base/text/text.h"
#include "base/text/uri.h"

namespace drumlin::api {
namespace {

std::string_view query_of(const AdminCall& call) {
  return cut(call.exchange.head().target, '?').second;
}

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

void answer_replacement(const AdminCall& call, bool dry_run) {
  auto request = parse_replacement(call);
  if (!request) {
    return answer_error(
        call.exchange, 400, "BadRequest",
        "wanted: ?nodes=N, or several with commas between them, and &accept-loss if what "
        "only their disks had may be lost");
  }
  request->dry_run = dry_run;
  const auto done = call.node(*request);
  if (done.is(Code::kInvalidArgument))
    return answer_error(call.exchange, 400, "InvalidArgument", done.status().message());
  if (done.is(Code::kFailedPrecondition))
    return answer_error(call.exchange, 409, "Refused", done.status().message());
  answer_with(call.exchange, done);
}

void answer_probe(const AdminCall& call, GetReady::Probe probe, std::string_view no,
                  std::string_view yes) {
  const auto passed = call.node(GetReady{probe});
  if (!passed.ok()) return answer_error(call.exchange, 503, no, passed.status().message());
  answer(call.exchange, 200, kJson, yes);
}

void answer_loss(const AdminCall& call, bool dry_run) {
  const auto shard = static_cast<uint32_t>(parse_unsigned(call.names[0]).value());
  const auto done = call.node(AcceptLoss{shard, dry_run});
  if (done.is(Code::kNotFound))
    return answer_error(call.exchange, 404, "NoSuchShard", done.status().message());
  if (done.is(Code::kFailedPrecondition))
    return answer_error(call.exchange, 409, "NothingLost", done.status().message());
  answer_with(call.exchange, done);
}

void answer_segments(const AdminCall& call, int status, const Result<std::string>& segments) {
  if (segments.ok()) return answer(call.exchange, status, kJson, *segments);
  if (segments.is(Code::kNoSpace))
    return answer_error(call.exchange, 507, "InsufficientStorage", segments.status().message());
  answer_error(call.exchange, 409, "NoSegments", segments.status().message());
}

void answer_undelivered(const AdminCall& call, Undelivered::Task task) {
  const std::string_view target = call.exchange.head().target;
  answer_with(call.exchange,
              call.node(Undelivered{task, parameter_of(target, "bucket").value_or(""),
                                    parameter_of(target, "after").value_or("")}));
}

}  // namespace

void get_live(const AdminCall& call) {
  answer(call.exchange, 200, kJson, "{\"live\":true}\n");
}

void get_ready(const AdminCall& call) {
  answer_probe(call, GetReady::Probe::kReady, "NotReady", "{\"ready\":true}\n");
}

void get_caught_up(const AdminCall& call) {
  answer_probe(call, GetReady::Probe::kCaughtUp, "NotCaughtUp", "{\"caught_up\":true}\n");
}

void probe_can_stop(const AdminCall& call) {
  answer_probe(call, GetReady::Probe::kCanStop, "CannotStop", "{\"can_stop\":true}\n");
}

void get_health(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetHealth{}));
}

void get_health_bundle(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetHealth{/*bundle=*/true}));
}

void get_can_stop(const AdminCall& call) {
  const std::optional<std::string> given = call.parameter("node");
  const uint64_t node = parse_unsigned(given.value_or("")).value_or(0);
  if (given && node == 0)
    return answer_error(call.exchange, 400, "BadRequest", "wanted: ?node=N, the id of a node");
  const auto verdict = call.node(CanStop{node});
  // Not 404, by which clients know an earlier release.
  if (verdict.is(Code::kNotFound))
    return answer_error(call.exchange, 400, "InvalidArgument", verdict.status().message());
  answer_with(call.exchange, verdict);
}

void get_metrics(const AdminCall& call) {
  const auto metrics = call.node(GetMetrics{});
  if (!metrics.ok()) return answer_with(call.exchange, metrics);
  answer(call.exchange, 200, "text/plain; version=0.0.4; charset=utf-8", *metrics);
}

void get_status(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetStatus{}));
}

void get_openapi(const AdminCall& call) {
  answer(call.exchange, 200, kJson, make_openapi_document(route_table(), description_files()).text);
}

void get_migrations(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetMigrations{}));
}

void get_history(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetHistory{}));
}

void get_shard_log(const AdminCall& call) {
  constexpr uint64_t kMaxEntries = 200;
  const uint64_t limit = parse_unsigned(call.parameter("limit").value_or("50")).value_or(0);
  if (limit == 0 || limit > kMaxEntries)
    return answer_error(call.exchange, 400, "BadRequest", "wanted: ?limit=N, from 1 to 200");
  const auto shard = static_cast<uint32_t>(parse_unsigned(call.names[0]).value());
  const auto log = call.node(GetShardLog{shard, static_cast<uint32_t>(limit)});
  if (log.is(Code::kNotFound))
    return answer_error(call.exchange, 404, "NoSuchShard", log.status().message());
  answer_with(call.exchange, log);
}

void verify_audit_log(const AdminCall& call) {
  const auto verified = call.node(VerifyAudit{});
  if (verified.is(Code::kFailedPrecondition))
    return answer_error(call.exchange, 409, "NoAuditFile", verified.status().message());
  answer_with(call.exchange, verified);
}

void get_verification(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetVerified{}));
}

void start_verification(const AdminCall& call) {
  const auto deep = call.flag("deep");
  const auto repair = call.flag("repair");
  if (!deep || !repair)
    return answer_error(call.exchange, 400, "BadRequest", "deep and repair are true or false");
  const auto started = call.node(Verify{*deep, *repair});
  if (!started.ok())
    return answer_error(call.exchange, 409, "UnderWay", started.status().message());
  answer(call.exchange, 202, kJson, *started);
}

void get_segments(const AdminCall& call) {
  answer_segments(call, 200, call.node(GetSegments{}));
}

void count_segments(const AdminCall& call) {
  answer_segments(call, 202, call.node(CompactSegments{}));
}

void compact_segments(const AdminCall& call) {
  const auto [name, digits] = cut(query_of(call), '=');
  const uint64_t waste = parse_unsigned(digits).value_or(0);
  if (name != "waste" || waste < 1 || waste > 50) {
    return answer_error(call.exchange, 400, "BadRequest",
                        "wanted: ?waste=P, a percentage from 1 to 50");
  }
  answer_segments(call, 202, call.node(CompactSegments{static_cast<uint32_t>(waste)}));
}

void get_copies(const AdminCall& call) {
  answer_with(call.exchange, call.node(GetCopies{}));
}

void replace_disks(const AdminCall& call) {
  answer_replacement(call, false);
}

void get_replacement_cost(const AdminCall& call) {
  answer_replacement(call, true);
}

void accept_loss(const AdminCall& call) {
  answer_loss(call, false);
}

void get_loss(const AdminCall& call) {
  answer_loss(call, true);
}

void list_undelivered(const AdminCall& call) {
  answer_undelivered(call, Undelivered::Task::kList);
}

void resend_undelivered(const AdminCall& call) {
  answer_undelivered(call, Undelivered::Task::kResend);
}

void discard_undelivered(const AdminCall& call) {
  answer_undelivered(call, Undelivered::Task::kDiscard);
}

}  // namespace drumlin::api
