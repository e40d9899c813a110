// Clients: followers, the workers of the consumer group, and backups.
#include <utility>

#include "backup/protocol_codec.h"
#include "sim/rigs/shards/clients.h"

namespace drumlin::sim::routers {
namespace {

constexpr char kGroupItem[] = "group:workers";
constexpr char kBackupName[] = "copy";
constexpr size_t kLargePage = 100;

template <typename T, typename Request>
Result<typename T::Answer> backup_step(const Request& request, T step) {
  DRUMLIN_ASSIGN(const Blob answer,
                 request.ask(store::BackupStep{Blob(backup::encode(std::move(step)))}));
  return decode_value<typename T::Answer>(answer.view(), "answer to a backup");
}

void copy_version(const backup::Version& version, std::map<std::string, std::string>& image) {
  image.erase(version.key);
  if (version.what == backup::Version::What::kObject) image.emplace(version.key, version.body);
}

}  // namespace

// -- Followers.

void Clients::follow(NodeId node, uint32_t follower, size_t limit, Duration wait) {
  Follower& own = followers_.at(follower);
  const auto body = [this, &own, limit, wait](const Request& request) {
    return read_changes(request, own, limit, wait);
  };
  start(node, "follow", body, &own.busy);
}

Status Clients::read_changes(const Request& request, Follower& follower, size_t limit,
                             Duration wait) {
  store::ReadChanges read{layout_.bucket, {}, std::nullopt, limit, wait};
  if (!follower.cursor.empty()) read.after = feed::parse_position(follower.cursor).value();
  const auto page = request.ask(read);
  const bool outlived = read.after && follower.followed.incarnation != model_.incarnation();
  if (page.is(Code::kNotFound)) {
    require(outlived || model_.was_missing(request.began), "a follower misses its bucket");
    follower.cursor.clear();
  }
  DRUMLIN_TRY(page.status());
  require(!page->gap || gaps_allowed_ || outlived,
          "a follower is told of missed changes, but none were removed");
  if (!read.after || page->gap)
    follower.followed = {page->position.incarnation, request.began, model_.now()};
  changes_.followed(follower.followed, page->changes);
  follower.cursor = feed::to_text(page->position);
  return {};
}

// -- The consumer group.

void Clients::declare_group(NodeId node) {
  start(node, "group", [this](const Request& request) {
    const auto record = request.ask(store::Configure{layout_.bucket, kGroupItem, "/"});
    if (record.ok()) changes_.group_declared(record->incarnation);
    return object_request_ended(request, record.status());
  });
}

void Clients::pull(NodeId node, uint32_t worker, size_t limit, Duration lease) {
  start(node, "pull", [this, worker, limit, lease](const Request& request) {
    // Only a pull that waits asks for notifications, and accepts the answer of a deposed leader.
    const Duration wait = worker == 0 ? 0ms : 100ms;
    const auto pulled =
        request.ask(store::PullChanges{layout_.bucket, kGroupItem, limit, lease, wait});
    if (pulled.is(Code::kFailedPrecondition)) return Status();  // the bucket has no group
    if (!pulled.ok()) return object_request_ended(request, pulled.status());
    for (const store::Delivery& delivery : pulled->each) {
      unacknowledged_.at(worker).push_back(
          &changes_.pulled(request.asked, lease, pulled->bucket.incarnation, delivery));
    }
    return Status();
  });
}

void Clients::ack(NodeId node, uint32_t worker, bool all) {
  std::deque<Lease*>& leases = unacknowledged_.at(worker);
  if (leases.empty()) return;
  Lease& lease = *leases.front();
  leases.pop_front();
  if (!all) lease.keep_first_change();
  start(node, "ack", [this, &lease](const Request& request) {
    changes_.acknowledging(lease);
    const auto done = request.ask(
        store::AckChanges{layout_.bucket, kGroupItem, lease.incarnation, {lease.receipt}});
    if (done.ok()) changes_.acknowledged(lease);
    if (!done.is(Code::kFailedPrecondition)) return object_request_ended(request, done.status());
    require(lease.incarnation != model_.incarnation(), "an acknowledgement misses its group");
    return Status();
  });
}

bool Clients::fetch_missing_changes(NodeId node) {
  bool lacking = false;
  for (uint32_t i = 0; i < kFollowers; ++i) {
    const Follower& follower = followers_.at(i);
    if (follower.cursor.empty() || changes_.has_all(follower.followed)) continue;
    follow(node, i, kLargePage, 1s);
    lacking = true;
  }
  if (changes_.group_has_all()) return lacking;
  if (unacknowledged_.back().empty()) pull(node, kWorkers - 1, kLargePage, 1s);
  while (!unacknowledged_.back().empty())
    ack(node, kWorkers - 1, true);
  return true;
}

// -- Backups.

void Clients::cut(NodeId node) {
  start(node, "cut", [this](const Request& request) -> Status {
    DRUMLIN_ASSIGN(const backup::Cut cut, backup_step(request, backup::TakeCut{}));
    changes_.cut_taken(request.began, cut);
    return {};
  });
}

void Clients::back_up(NodeId node) {
  const auto body = [this](const Request& request) {
    if (backup_.incarnation == 0) DRUMLIN_TRY(enrol(request));
    return copy_changes(request);
  };
  start(node, "backup", body, &backup_busy_);
}

Status Clients::enrol(const Request& request) {
  DRUMLIN_ASSIGN(const backup::Cut catalogue, backup_step(request, backup::TakeCut{true}));
  if (catalogue.buckets.empty()) return {Code::kNotFound, "no bucket"};
  const uint64_t incarnation = catalogue.buckets.front().incarnation;
  ++enrolments_open_;
  DRUMLIN_ASSIGN(const auto enrolment,
                 backup_step(request, backup::Enrol{layout_.bucket, incarnation, kBackupName}));
  --enrolments_open_;
  Backup fresh{incarnation, enrolment.id, enrolment.cursors, {}};
  for (uint32_t partition = 0; partition < layout_.partitions; ++partition) {
    backup::Scan scan{{layout_.bucket, incarnation, partition}};
    do {
      DRUMLIN_ASSIGN(const auto page, backup_step(request, scan));
      for (const backup::Version& version : page.versions)
        copy_version(version, fresh.image);
      scan.after_key = page.last_key;
      scan.after_rank = page.last_rank;
    } while (!scan.after_key.empty());
  }
  backup_ = std::move(fresh);
  return {};
}

Status Clients::copy_changes(const Request& request) {
  const Tick began = model_.now();
  DRUMLIN_ASSIGN(const backup::Cut cut, backup_step(request, backup::TakeCut{}));
  changes_.cut_taken(began, cut);
  Backup next = backup_;
  for (uint32_t partition = 0; partition < layout_.partitions; ++partition) {
    for (bool more = true; more;) {
      const auto page =
          backup_step(request, backup::ReadLog{{layout_.bucket, next.incarnation, partition},
                                               kBackupName,
                                               next.id,
                                               next.cursors[partition],
                                               cut.applied[layout_.shard_of(partition)]});
      if (page.is(Code::kAborted)) {
        // A failed enrolment may still end the present one.
        require(enrolments_open_ > 0 || next.incarnation != model_.incarnation(),
                "a backup must enrol again without a reason: " + page.status().message());
        backup_ = {};
      }
      DRUMLIN_TRY(page.status());
      for (const backup::Version& version : page->changes)
        copy_version(version, next.image);
      next.cursors[partition] = page->through;
      more = !page->changes.empty();
    }
  }
  changes_.backed_up(cut, next.incarnation, next.image);
  backup_ = next;
  for (uint32_t partition = 0; partition < layout_.partitions; ++partition) {
    const backup::Confirm confirm{{layout_.bucket, next.incarnation, partition},
                                  kBackupName,
                                  next.id,
                                  next.cursors[partition],
                                  cut.settled[layout_.shard_of(partition)]};
    DRUMLIN_TRY(backup_step(request, confirm).status());
  }
  return {};
}

}  // namespace drumlin::sim::routers
