// Webhooks and the audit log.

#include "node/admin/admin.h"
#include "remote/remotes.h"

namespace drumlin::node {

Result<schema::UndeliveredPage> EventAdmin::on(const api::Undelivered& request) const {
  using Task = remote::Remotes::Task;
  Task task = Task::kList;
  if (request.task == api::Undelivered::Task::kResend) task = Task::kResend;
  if (request.task == api::Undelivered::Task::kDiscard) task = Task::kDiscard;
  return remotes.undelivered(task, request.bucket, request.after);
}

Result<schema::UnusedObjects> EventAdmin::on(const api::ListUnusedObjects& request) const {
  return remotes.unused(request.tier, request.folder, request.after);
}

Result<schema::AuditVerification> EventAdmin::on(const api::VerifyAudit& /*request*/) const {
  if (audit == nullptr) return Status(Code::kFailedPrecondition, "this node has no audit.file");
  const auto verified = audit->verify();
  if (!verified.is(Code::kCorrupt)) DRUMLIN_TRY(verified.status());
  if (!verified.ok()) {
    return schema::AuditVerification{.file = config.audit_file,
                                     .problem = verified.status().message()};
  }
  return schema::AuditVerification{config.audit_file, true, verified->first,
                                   verified->last.sequence, verified->last.hash};
}

}  // namespace drumlin::node
