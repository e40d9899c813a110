// Webhooks and the audit log.
#include <boost/json.hpp>

#include "node/admin/admin.h"
#include "remote/remotes.h"

namespace drumlin::node {

Result<std::string> EventAdmin::on(const api::Undelivered& request) const {
  using Task = remote::Remotes::Task;
  Task task = Task::kList;
  if (request.task == api::Undelivered::Task::kResend) task = Task::kResend;
  if (request.task == api::Undelivered::Task::kDiscard) task = Task::kDiscard;
  DRUMLIN_ASSIGN(const auto page, remotes.undelivered(task, request.bucket, request.after));
  return boost::json::serialize(page) + "\n";
}

Result<std::string> EventAdmin::on(const api::ListUnusedObjects& request) const {
  DRUMLIN_ASSIGN(const auto page, remotes.unused(request.tier, request.folder, request.after));
  return boost::json::serialize(page) + "\n";
}

Result<std::string> EventAdmin::on(const api::VerifyAudit& /*request*/) const {
  if (audit == nullptr) return Status(Code::kFailedPrecondition, "this node has no audit.file");
  const auto verified = audit->verify();
  if (!verified.is(Code::kCorrupt)) DRUMLIN_TRY(verified.status());
  boost::json::object out{{"file", config.audit_file}, {"intact", verified.ok()}};
  if (verified.ok()) {
    out["first"] = verified->first;
    out["last"] = verified->last.sequence;
    out["hash"] = verified->last.hash;
  } else {
    out["problem"] = verified.status().message();
  }
  return boost::json::serialize(out) + "\n";
}

}  // namespace drumlin::node
