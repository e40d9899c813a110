#include "site/context.h"

#include "runtime/fan_out.h"
#include "site/roles.h"

namespace drumlin::site {
namespace {

// Until all nodes are upgraded, a site changes its role as the earlier releases do.
void leave_out_newer_fields(shard::ChangeSite& change) {
  change.formers.reset();
  change.other.reset();
  if (change.report) change.report->verification.unreadable = {};
  if (!change.record) return;
  change.record->owner = change.record->takeovers = change.record->pairings = 0;
  change.record->partner_fenced = false;
  change.record->origin.clear();
}

}  // namespace

Result<shard::Reply> Context::write(uint32_t shard, shard::Payload command) const {
  DRUMLIN_ASSIGN(shard::Reply reply,
                 shards.write(shard, shard::command_of(std::move(command)), deadline()));
  if (reply.code == Code::kOk) return reply;
  if (reply.code == Code::kAborted)
    return Status(Code::kAborted, "the role of this site has changed meanwhile");
  return Status(reply.code, "shard " + std::to_string(shard) +
                                " has refused a command: " + std::string(code_name(reply.code)));
}

Status Context::change(shard::SiteView& site, shard::ChangeSite change) const {
  change.revision = site.record.revision;
  if (site.level < shard::kFormerSites) leave_out_newer_fields(change);
  DRUMLIN_ASSIGN(const shard::Reply reply, write(0, change));
  apply_change(site, std::move(change));
  site.record.revision = reply.version;
  return {};
}

Status Context::change_role(shard::SiteView& site, shard::ChangeSite change) const {
  const bool fences = change.record && change.record->role == shard::SiteRole::kFenced;
  DRUMLIN_TRY(this->change(site, std::move(change)));
  if (fences) {
    observer.log.warn("site", "the standby was promoted: this cluster takes no more writes",
                      {{"epoch", site.record.epoch}});
  }
  return settle(site);
}

Status Context::settle(const shard::SiteView& site) const {
  return each_shard([this, &site](uint32_t shard) -> Status {
    if (local.holds(shard) && local.site(shard).revision == site.record.revision) return {};
    return write(shard, shard::SetSite::of(site.record, site.cut, shard)).status();
  });
}

Status Context::each_shard(const std::function<Status(uint32_t)>& step) const {
  Status failed;
  fan_out(runtime, "site shard", shards.shards(), kShardsAtOnce, [&](size_t shard) {
    if (!failed.ok()) return;
    const Status done = step(static_cast<uint32_t>(shard));
    if (failed.ok()) failed = done;
  });
  return failed;
}

}  // namespace drumlin::site
