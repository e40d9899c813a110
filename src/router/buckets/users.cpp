#include "router/buckets/users.h"

#include <utility>

#include "router/ask_shard.h"
#include "shard/placement.h"
#include "shard/query.h"
#include "shard/users/whole_table.h"

namespace drumlin::router {
namespace {

// Deadline of a read in the background.
constexpr Duration kBackgroundTime = 2s;
// A larger answer is decoded in a job, since that takes the reactor about 10 ms per MiB.
constexpr size_t kLargeReplyBytes = 256U << 10U;

// Removes the condition that needs the level kGuardedSettings. Returns whether there was one.
bool drop_guard(shard::Payload& command) {
  if (auto* const set = command.get_if<shard::SetQuota>())
    return std::exchange(set->before, std::nullopt).has_value();
  if (auto* const put = command.get_if<shard::PutPolicy>())
    return std::exchange(put->only_new, false);
  auto* const put = command.get_if<shard::PutEntity>();
  return put != nullptr && !std::exchange(put->replaced_text, {}).empty();
}

Result<store::UserTablePtr> next_table(std::string_view answer, const store::UserTablePtr& before,
                                       const store::UserSettings& settings) {
  DRUMLIN_ASSIGN(shard::GetUsersReply reply, shard::decode_get_users_reply(answer));
  if (before == nullptr && (!reply.users || reply.removed))
    return Status(Code::kCorrupt, "an answer without the table that was asked for");
  if (!reply.users && reply.has_journal == before->has_journal()) return before;
  return std::make_shared<const store::UserTable>(std::move(reply), before.get(), settings);
}

}  // namespace

Users::Users(Runtime& runtime, observe::Observer observer, ShardClient& shards,
             store::UserSettings settings, RouterObserver* watch)
    : runtime_(runtime),
      shards_(shards),
      settings_(std::move(settings)),
      watch_(watch),
      refreshed_(runtime.scheduler(), runtime.clock()),
      reads_(observer.metrics.counter("drumlin_router_user_reads_total",
                                      "Reads of the table of users from shard 0")),
      read_bytes_(observer.metrics.counter("drumlin_router_user_read_bytes_total",
                                           "Bytes of the answers to those reads")) {}

Result<store::UserTablePtr> Users::users(Instant deadline) {
  const Instant now = runtime_.clock().now();
  if (!known(now - kFresh, needed_)) {
    DRUMLIN_TRY(wait_for(now - kFresh, needed_, deadline).status());
  } else if (now - as_of_ >= kRefreshAfter) {
    begin_refresh(after(runtime_.clock(), kBackgroundTime));
  }
  if (watch_ != nullptr) watch_->users_served(table_->version(), runtime_.clock().now() - now);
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
  store::UserTablePtr table = published_.with([now](const Published& known) -> store::UserTablePtr {
    return now < known.until ? known.table : nullptr;
  });
  if (watch_ != nullptr && table != nullptr) watch_->users_served(table->version(), Duration(0));
  return table;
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
  const auto read = [&](const shard::GetUsers& query) -> Result<store::UserTablePtr> {
    DRUMLIN_ASSIGN(const std::string answer,
                   ask_shard(shards_, shard::kCatalogueShard, query, deadline));
    read_bytes_.Increment(static_cast<double>(answer.size()));
    Result<store::UserTablePtr> table = table_;
    const auto build = [&] { table = next_table(answer, table_, settings_); };
    answer.size() > kLargeReplyBytes ? runtime_.offload(build) : build();
    return table;
  };
  const bool had_journal = table_ != nullptr && table_->has_journal();
  DRUMLIN_ASSIGN(store::UserTablePtr next,
                 read(table_ == nullptr ? shard::kGetWholeTable
                                        : shard::GetUsers{table_->version(), had_journal}));
  // The level has risen, and the shard has taken this node for one of an earlier release.
  if (table_ != nullptr && !had_journal && next->has_journal()) {
    DRUMLIN_ASSIGN(next, read(shard::kGetWholeTable));
  }
  table_ = std::move(next);
  as_of_ = began;
  as_of_read_ = begun_;
  if (as_of_read_ >= needed_) published_.set({table_, as_of_ + kRefreshAfter});
  return {};
}

Result<shard::Reply> Users::change(shard::Payload command, Instant deadline) {
  shard::Command whole;
  whole.payload = command;
  // During an upgrade these changes work as in the earlier release, also while a node is down.
  if (drop_guard(command)) {
    DRUMLIN_ASSIGN(const bool guards, has_reached_level(shards_, shard::kCatalogueShard,
                                                        shard::kGuardedSettings, deadline));
    if (!guards) whole.payload = std::move(command);
  }
  auto reply = shards_.write(shard::kCatalogueShard, std::move(whole), deadline);
  needed_ = begun_ + 1;  // whether the change succeeded or not
  published_.set({});
  return reply;
}

}  // namespace drumlin::router
