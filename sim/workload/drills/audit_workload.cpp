#include "sim/workload/drills/audit_workload.h"

#include <fmt/format.h>

#include <algorithm>
#include <boost/json/parse.hpp>

#include "audit/chain.h"
#include "sim/cluster/node_hooks.h"
#include "sim/plan/draw_drill.h"
#include "sim/workload/drills/drill_operator.h"

namespace drumlin::sim {
namespace {

constexpr uint32_t kAuditedChanges = 20;

// Whether the text is a chain of lines, with at most the beginning of one more.
bool is_clean_audit_file(std::string_view text) {
  const size_t end = text.rfind('\n') + 1;
  const std::string_view rest = text.substr(end);
  constexpr std::string_view kStart = R"({"time":")";
  return audit::Verifier().read(text.substr(0, end)).ok() &&
         kStart.starts_with(rest.substr(0, std::min(rest.find('\0'), kStart.size())));
}

}  // namespace

bool has_audit_line(std::string_view text, std::string_view target) {
  const size_t at = text.find(fmt::format(R"("resource":"{}")", target));
  if (at == std::string_view::npos) return false;
  const size_t begin = text.rfind('\n', at) + 1;
  const size_t end = text.find('\n', at);
  const std::string_view line = text.substr(begin, end - begin);
  return end != std::string_view::npos && has_text(line, R"("user":"root")") &&
         has_text(line, R"("method":"PUT")") && has_text(line, R"("result":"success")") &&
         !has_text(line, std::string_view("\0", 1));
}

AuditWorkload::AuditWorkload(World& world, const Plan& plan, Cluster& cluster)
    : world_(world), plan_(plan), cluster_(cluster), active_(drill_of(plan) == Drill::kAudit) {
  if (!active_) return;
  cluster.on_exit([this](uint32_t node, Exit how) { exited(node, how); });
  cluster.on_boot([this](uint32_t node) { booting(node); });
}

void AuditWorkload::spawn(void (AuditWorkload::*body)(ApiClient&)) {
  if (!active_) return;
  ++busy_;
  Runtime& runtime = world_.client_runtime("auditor");
  runtime.spawn("auditor", [this, &runtime, body] {
    ApiClient client(runtime, world_.stream(fmt::format("auditor/{}", clients_++)), cluster_, 1,
                     plan_.nodes);
    (this->*body)(client);
    --busy_;
  });
}

void AuditWorkload::work(ApiClient& client) {
  const Duration pause = std::chrono::milliseconds(plan_.duration_ms / kAuditedChanges);
  for (uint32_t i = 0; i < kAuditedChanges && !stopped_; ++i) {
    client.choose_node();
    put(client);
    client.runtime.sleep_for(client.rng.duration_between(Duration(0), pause)).ignore();
  }
}

bool AuditWorkload::put(ApiClient& client) {
  if (!has_namespace_ &&
      !client.expect("audit_file", client.ask("PUT", "/v1/kv/audited", ""), {200, 201})) {
    return false;
  }
  has_namespace_ = true;
  const Machine& machine = cluster_.machine(client.node());
  const uint64_t boots = machine.boots();
  const Endpoint address = cluster_.api(client.node());
  std::string target = fmt::format("/v1/kv/audited/{}", puts_++);
  if (!client.expect("audit_file", client.ask("PUT", target, "value"), {204})) return false;
  if (machine.running() && machine.boots() == boots && cluster_.api(client.node()) == address)
    changes_.push_back({client.node(), std::move(target)});
  return true;
}

std::string AuditWorkload::file_of(uint32_t node) const {
  return cluster_.machine(node).disk().cache_read(kAuditFile, 0, SIZE_MAX);
}

void AuditWorkload::exited(uint32_t node, Exit how) {
  const bool in_order = how == Exit::kReturned && !cluster_.machine(node).felt_disk_error();
  const std::string text = file_of(node);
  std::erase_if(changes_, [&](const Change& change) {
    return change.node == node && change.line == Change::Line::kQueued && !in_order &&
           !has_audit_line(text, change.target);
  });
  for (Change& change : changes_) {
    if (change.node == node && change.line == Change::Line::kQueued)
      change.line = in_order ? Change::Line::kSynced : Change::Line::kWritten;
  }
}

void AuditWorkload::booting(uint32_t node) {
  if (cluster_.machine(node).powered()) return;
  const std::string text = file_of(node);
  std::erase_if(changes_, [&](const Change& change) {
    return change.node == node && change.line == Change::Line::kWritten &&
           !has_audit_line(text, change.target);
  });
  // A failed sync loses lines that audit.head may count later.
  if (!is_clean_audit_file(text) || plan_.has(FaultKind::kSyncError)) torn_.insert(node);
}

std::string AuditWorkload::missing_line(uint32_t node) const {
  const std::string text = file_of(node);
  for (const Change& change : changes_) {
    if (change.node == node && !has_audit_line(text, change.target)) return change.target;
  }
  return {};
}

void AuditWorkload::check_files(ApiClient& client) {
  constexpr int kLooks = 100;
  Verdict& verdict = cluster_.verdict();
  for (uint32_t node = 1; node <= plan_.nodes; ++node) {
    if (!cluster_.is_sound(node)) continue;
    client.use_node(node);
    // The node may be cut off from the clients.
    if (!put(client)) continue;
    for (int i = 0; i < kLooks && !missing_line(node).empty(); ++i)
      client.runtime.sleep_for(30ms).ignore();
    verdict.evaluated("audit_file");
    if (const std::string target = missing_line(node); !target.empty())
      verdict.safety("audit_file", fmt::format("node {} has no line for PUT {}", node, target));
    const ApiClient::Answer answer = client.ask("GET", "/v1/audit/verify", "");
    if (!client.expect("audit_file", answer, {200}) || torn_.contains(node)) continue;
    if (!boost::json::parse(answer.body).at("intact").as_bool())
      verdict.safety("audit_file", fmt::format("node {} says {}", node, answer.body));
  }
}

}  // namespace drumlin::sim
