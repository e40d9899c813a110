// The audit file of one node is rotated, and the new one cannot be written for a while. See
// "Failures" in docs/AUDIT.md.
#include <boost/json/parse.hpp>

#include "audit/chain.h"
#include "sim/cluster/node_hooks.h"
#include "sim/workload/drills/audit_workload.h"
#include "sim/workload/drills/drill_operator.h"

namespace drumlin::sim {
namespace {

constexpr std::string_view kRotatedAuditFile = "audit.log.1";

class AuditDrill {
 public:
  AuditDrill(DrillOperator& client, uint32_t node)
      : client_(client), node_(node), disk_(client.cluster.machine(node).disk()) {}

  void run() {
    client_.await([&] { return client_.api(node_, "PUT", "/v1/kv/audited").ok(); }, "no namespace");
    client_.expect_api(200, node_, "GET", "/health/ready");
    // A copy takes the plus for a space. It fails, but has a line all the same.
    client_.s3(node_, "PUT", "/unaudited/copy", {}, {{"x-amz-copy-source", "unaudited/a+b"}});
    put_and_find("/v1/kv/audited/before");
    client_.require(!has_text(text_of(kAuditFile), "unaudited/a+b"),
                    "the audit file names another source than the one that a copy reads");
    const bool was_intact = is_intact();
    // A directory of its name makes each attempt to open the file fail.
    DRUMLIN_CHECK_OK(disk_.rename(kAuditFile, kRotatedAuditFile));
    DRUMLIN_CHECK_OK(disk_.create_dir(kAuditFile));
    const bool waits = client_.api(node_, "PUT", "/v1/kv/audited/waits", "value").ok();
    client_.pause(kLineDelay);
    client_.cluster.config(node_).audit_required ? check_refusals() : check_warning();
    DRUMLIN_CHECK_OK(disk_.remove(kAuditFile));
    client_.pause(2 * kLineDelay);
    check_recovery();
    client_.require(!waits || has_audit_line(text_of(kAuditFile), "/v1/kv/audited/waits"),
                    "a line that has waited for the audit file is lost");
    if (was_intact) check_chain();
    DRUMLIN_CHECK_OK(disk_.remove(kRotatedAuditFile));
    disk_.flip_bit(kAuditFile, client_.rng.below(text_of(kAuditFile).size() - 1), 0);
    client_.require(!is_intact(), "an audit file with a flipped bit counts as intact");
  }

 private:
  // The manual says "about 20 ms", and a failed write is repeated after 100 ms.
  static constexpr Duration kLineDelay = 100ms;

  std::string text_of(std::string_view path) const { return disk_.cache_read(path, 0, SIZE_MAX); }
  bool is_intact() { return client_.json(node_, "GET", "/v1/audit/verify").at("intact").as_bool(); }

  void put_and_find(const std::string& target) {
    client_.expect_api(204, node_, "PUT", target, "value");
    client_.pause(kLineDelay);
    // An attempt that was refused has a line of its own, before that of the success.
    const std::string text = text_of(kAuditFile);
    const size_t last = text.rfind('\n', text.rfind(target)) + 1;
    client_.require(has_audit_line(std::string_view(text).substr(last), target),
                    "the line of a change is late");
  }

  void check_refusals() {
    const auto names_cause = [](const S3Answer& answer) {
      return answer.status == 503 && has_text(answer.body, "audit");
    };
    client_.require(names_cause(client_.api(node_, "DELETE", "/v1/kv/audited/before")) &&
                        names_cause(client_.s3(node_, "PUT", "/unaudited")),
                    "a change is not refused for a failing audit file");
    client_.expect_api(200, node_, "GET", "/v1/kv/audited/before");
    client_.expect_s3(404, node_, "HEAD", "/unaudited");
    client_.require(names_cause(client_.api(node_, "GET", "/health/ready")),
                    "readiness does not name a failing audit file");
    client_.require(client_.probe_s3(node_, "/minio/health/cluster").status == 503,
                    "the probe of the S3 port ignores a failing audit file");
    client_.require(has_text(client_.condition(node_, "audit_file_failing"), "is a directory"),
                    "health does not say why the audit file fails");
  }

  void check_warning() {
    client_.expect_api(204, node_, "DELETE", "/v1/kv/audited/before");
    client_.expect_api(200, node_, "GET", "/health/ready");
    client_.require(has_text(client_.condition(node_, "audit_entries_at_risk"), "is a directory"),
                    "health does not say why the audit file fails");
  }

  void check_recovery() {
    client_.json(node_, "GET", "/v1/health");
    client_.require(!has_text(client_.last.body, "audit"), "a repaired audit file still fails");
    client_.expect_api(200, node_, "GET", "/health/ready");
    put_and_find("/v1/kv/audited/after");
    const size_t size = text_of(kAuditFile).size();
    client_.pause(1s + kLineDelay);
    client_.require(disk_.durable(kAuditFile, 0, size),
                    "a power cut could take lines of the audit file that are older than a second");
    client_.require(is_intact(), "the audit file is broken after its rotation");
  }

  void check_chain() {
    audit::Verifier verifier;
    for (const std::string_view path : {kRotatedAuditFile, kAuditFile}) {
      client_.require(verifier.read(text_of(path)).ok() && verifier.end_file().ok(),
                      "the new audit file does not continue the rotated one");
    }
  }

  DrillOperator& client_;
  const uint32_t node_;
  SimDisk& disk_;
};

}  // namespace

void audit_drill(DrillOperator& client) {
  AuditDrill(client, client.rng.pick(client.nodes)).run();
}

}  // namespace drumlin::sim
