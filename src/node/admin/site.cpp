#include "node/admin/admin.h"

namespace drumlin::node {

Result<schema::Site> SiteAdmin::on(const api::GetSite& /*request*/) const {
  return site.status();
}

Result<schema::Site> SiteAdmin::on(const api::FollowSite& request) const {
  site::Follow follow{request.primary, request.own};
  if (request.max_lag_ms) follow.max_lag = std::chrono::milliseconds(*request.max_lag_ms);
  follow.bytes_per_s = request.bytes_per_s;
  follow.plain_http = request.plain_http;
  follow.discard_lost = request.discard_lost;
  return site.follow(follow);
}

Result<schema::Site> SiteAdmin::on(const api::ChangeSite& request) const {
  switch (request.task) {
    case api::ChangeSite::Task::kSwitch:
      return site.switch_roles();
    case api::ChangeSite::Task::kPromote:
      return site.promote();
    case api::ChangeSite::Task::kDetach:
      return site.detach();
    case api::ChangeSite::Task::kVerify:
      return site.verify();
  }
  DRUMLIN_UNREACHABLE("task");
}

Result<schema::LostChanges> SiteAdmin::on(const api::ListLostChanges& request) const {
  return site.lost(request.after, request.limit);
}

Result<api::AnswerOtherSite::Answer> SiteAdmin::on(const api::AnswerOtherSite& request) const {
  return site.answer_peer(request.request);
}

}  // namespace drumlin::node
