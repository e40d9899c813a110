#include "router/buckets/users.h"

#include <utility>

#include "shard/placement.h"
#include "shard/query.h"

namespace drumlin::router {
namespace {

// Deadline of a read in the background.
constexpr Duration kBackgroundTime = 2s;

}  // namespace

Users::Users(Runtime& runtime, observe::Observer observer, ShardClient& shards)
    : runtime_(runtime),
      shards_(shards),
      refreshed_(runtime.scheduler(), runtime.clock()),
      reads_(observer.metrics.counter("drumlin_router_user_reads_total",
                                      "Reads of the table of users from shard 0")) {}

Result<store::UserTablePtr> Users::users(Instant deadline) {
  const Instant now = runtime_.clock().now();
  if (!known(now - kFresh, needed_)) return wait_for(now - kFresh, needed_, deadline);
  if (now - as_of_ >= kRefreshAfter) begin_refresh(after(runtime_.clock(), kBackgroundTime));
  return table_;
}

Result<store::UserTablePtr> Users::latest(Instant deadline) {
  if (table_ == nullptr) return users(deadline);
  if (last_refresh_.ok()) {
    users(std::min(deadline, after(runtime_.clock(), kFresh))).status().ignore();
  } else {
    begin_refresh(after(runtime_.clock(), kBackgroundTime));
  }
  return table_;
}

store::UserTablePtr Users::cached(Instant now) const {
  return published_.with([now](const Published& known) -> store::UserTablePtr {
    return now < known.until ? known.table : nullptr;
  });
}

// Compares numbers and not times, because two reads can begin at the same instant.
Result<store::UserTablePtr> Users::users_now(Instant deadline) {
  return wait_for(runtime_.clock().now(), begun_ + 1, deadline);
}

// A read in progress may have begun too early, or may fail for lack of time: then another one is
// started.
Result<store::UserTablePtr> Users::wait_for(Instant since, uint64_t read, Instant deadline) {
  const uint64_t before = begun_;
  while (!known(since, read)) {
    begin_refresh(deadline);
    if (refreshed_.wait(deadline) != Wake::kNotified) {
      return Status(Code::kUnavailable, "shard 0 did not answer about users in time");
    }
    if (!last_refresh_.ok() && begun_ > before && !known(since, read)) return last_refresh_;
  }
  return table_;
}

// In a fiber of its own, because the first caller may give up first.
void Users::begin_refresh(Instant deadline) {
  if (refreshing_) return;
  refreshing_ = true;
  ++begun_;
  runtime_.spawn("users refresh", [this, deadline] {
    last_refresh_ = refresh(deadline);
    refreshing_ = false;
    refreshed_.notify_all();
  });
}

Status Users::refresh(Instant deadline) {
  const Instant began = runtime_.clock().now();
  reads_.Increment();
  replica::QueryRequest request;
  request.shard = shard::kCatalogueShard;
  request.query =
      shard::encode_query(shard::GetUsers{table_ == nullptr ? UINT64_MAX : table_->version()});
  DRUMLIN_ASSIGN(const auto answer, shards_.read(std::move(request), deadline));
  DRUMLIN_ASSIGN(shard::GetUsersReply reply, shard::decode_get_users_reply(answer.reply));
  if (reply.users) {
    table_ = std::make_shared<const store::UserTable>(
        reply.version, std::move(*reply.users), std::move(reply.policies), std::move(reply.groups),
        table_.get(), std::move(reply.tenants), std::move(reply.entities));
  }
  if (table_ == nullptr) return {Code::kCorrupt, "an answer without the table that was asked for"};
  as_of_ = began;
  as_of_read_ = begun_;
  if (as_of_read_ >= needed_) published_.set({table_, as_of_ + kRefreshAfter});
  return {};
}

Result<shard::Reply> Users::change(shard::Payload command, Instant deadline) {
  shard::Command whole;
  whole.payload = std::move(command);
  auto reply = shards_.write(shard::kCatalogueShard, std::move(whole), deadline);
  needed_ = begun_ + 1;  // whether the change succeeded or not
  published_.set({});
  return reply;
}

}  // namespace drumlin::router
