#include "api/admin/backup.h"
#include "api/admin/users_json.h"
#include "api/answers.h"

namespace drumlin::api {

Status check_backup_caller(KvCall& call) {
  if (!auth::authorize(call.as(call.permission.action).access, {}).ok()) {
    return call.refuse(403, "Forbidden",
                       "only root, and users with admin:Backup, may back up and restore");
  }
  call.who = auth::Principal::root();  // a backup has all data of all tenants
  return {};
}

Result<Response> post_backup_step(const KvCall& call) {
  constexpr size_t kMaxBytes = 64u << 20;  // the table of users comes in one step
  // A page of another origin can make a browser send a form, but not this type.
  if (call.exchange.head().headers.get("Content-Type") != "application/octet-stream")
    return call.bad_request("this route is for `drumlin backup` and `drumlin restore`");
  auto body = read_body(call.exchange, kMaxBytes);
  if (!body.ok()) return call.bad_request(body.status().message());
  const auto done = call.ask(store::BackupStep{Blob(std::move(*body))});
  DRUMLIN_TRY(call.translate(done.status(), {{Code::kCorrupt, 412, "Damaged"},
                                             {Code::kFailedPrecondition, 412, "PreconditionFailed"},
                                             {Code::kTooLarge, 412, "PreconditionFailed"}}));
  return Response{.head = head_of(200, "application/octet-stream"), .blob = *done};
}

}  // namespace drumlin::api
