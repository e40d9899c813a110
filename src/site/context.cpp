#include "site/context.h"

#include "runtime/fan_out.h"

namespace drumlin::site {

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
  DRUMLIN_ASSIGN(const shard::Reply reply, write(0, change));
  if (change.record) site.record = std::move(*change.record);
  if (change.moment) site.moment = *change.moment;
  if (change.cut) site.cut = std::move(*change.cut);
  if (change.report) site.report = std::move(*change.report);
  site.record.revision = reply.version;
  return {};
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
