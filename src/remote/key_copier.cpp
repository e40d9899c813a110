#include "remote/key_copier.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "base/search.h"
#include "shard/site/items.h"

namespace drumlin::remote {
namespace {

using shard::CopyReceipt;
using shard::CopyStatus;

constexpr uint32_t kVersionsAtOnce = 100;
constexpr size_t kMaxCopiesOfVersion = 16;  // that a receipt lists

// The receipt of that very remote, or an empty one.
CopyReceipt receipt_of(const shard::ObjectRecord& version, const shard::Remote& remote) {
  const CopyReceipt* const found = shard::receipt_for(version, remote.name);
  if (found == nullptr || found->target != remote.id) return {remote.name, remote.id};
  CopyReceipt out = *found;
  // The ids may be from before the server was tried.
  if (!can_name_versions(remote) && !out.ids.empty()) out.ids = {""};
  return out;
}

// The ETag of an object in parts depends on their sizes.
bool is_copy_of(const std::string& etag, uint64_t size, const Destination::Current& shown) {
  const bool has_parts = (etag + shown.etag).find('-') != std::string::npos;
  return size == shown.size && (has_parts || etag == shown.etag);
}

bool has_caused(const shard::Event& change, const std::optional<Destination::Current>& shown) {
  if (!shown) return change.what == shard::Event::What::kDeleted;
  return change.what == shard::Event::What::kWritten &&
         is_copy_of(change.etag, change.size, *shown);
}

bool is_copy_of_deleted(const shard::Event& change,
                        const std::optional<Destination::Current>& shown) {
  if (change.what != shard::Event::What::kVersionDeleted) return false;
  if (change.named && change.named->marker) return !shown;
  return shown && !change.etag.empty() && is_copy_of(change.etag, change.size, *shown);
}

// Events of the feed can have large details.
shard::Doubt doubt_to_check(const shard::Event& change) {
  shard::Doubt out;
  out.must_check = true;
  out.change.what = change.what;
  out.change.key = change.key;
  out.change.named = change.named;
  out.change.etag = change.etag;
  out.change.size = change.size;
  out.change.by.means = change.by.means;
  out.change.resent = change.resent;
  return out;
}

}  // namespace

KeyCopier::KeyCopier(Work& work, const shard::Replication& rules, shard::Scan& scan)
    : work_(work),
      rules_(rules),
      scan_(scan),
      remote_(work.to->record.name),
      shard_(work.shard()),
      destination_(work) {}

Result<shard::KeyVersions> KeyCopier::read(const std::string& key, uint64_t from_rank,
                                           bool since_copy) const {
  const uint32_t limit = work_.c.runtime.buggify("remote.few_versions", kVersionsAtOnce, 1U, 2U);
  return work_.c.read<shard::KeyVersions>(
      shard_,
      shard::ReadVersions{work_.bucket->incarnation, key, from_rank, limit, remote_, since_copy});
}

Status KeyCopier::run(Task task) {
  const auto has_copy = [&](const shard::VersionRecord& version) {
    return !receipt_of(version.object, work_.to->record).ids.empty();
  };
  bool may_be_misordered = false;
  for (bool first = true;; first = false) {
    DRUMLIN_TRY(work_.check_lease());
    DRUMLIN_ASSIGN(const shard::KeyVersions page, read(task.key, task.from_rank, first));
    bool buried = false;
    for (auto each = page.versions.begin(); each != page.versions.end() && !buried; ++each) {
      const bool is_covered_over =
          page.more || std::any_of(each + 1, page.versions.end(), has_copy);
      const uint64_t failed = scan_.failed;
      const bool is_latest = !page.more && each + 1 == page.versions.end();
      DRUMLIN_ASSIGN(buried, visit(task, *each, is_covered_over, is_latest));
      // A copy that has failed may be there all the same, above later ones.
      may_be_misordered = may_be_misordered || (is_covered_over && scan_.failed != failed);
      task.from_rank = shard::rank_of(each->object) + 1;
    }
    const bool checks_top = may_be_misordered || task.care >= Care::kTop || task.rechecks;
    if (buried || checks_top) task.through_rank = UINT64_MAX;
    if (page.more && task.from_rank - 1 > task.through_rank) return {};
    if (buried || page.more) continue;
    if (page.removals.empty()) return checks_top ? check_top(task, may_be_misordered) : Status();
    const uint64_t failed = scan_.failed;
    DRUMLIN_TRY(repeat_removals(task.key, page.removals));
    // A removal that has failed stays, and would come again.
    if (scan_.failed != failed) return {};
  }
}

Result<bool> KeyCopier::insist(const std::string& key, const std::function<Status()>& step) {
  const auto gives_up = [&](const Status& failure) {
    return is_refusal(failure) ||
           (failure.is(Code::kIo) && work_.delivery.failures >= work_.c.settings.attempts);
  };
  Status done = step();
  if (gives_up(done)) {
    // With wrong keys, or without its bucket, the destination refuses everything.
    DRUMLIN_TRY(work_.to->server->probe());
    done = step();
  }
  if (done.ok()) return true;
  if (!gives_up(done)) return done;
  work_.c.runtime.probe("replication.failed");
  work_.c.count_error(remote_);
  work_.c.observer.log.warn(
      "replication", "a version has failed, and will be tried again later",
      {{"bucket", work_.bucket->name}, {"key", key}, {"remote", remote_}, {"why", done.message()}});
  ++scan_.failed;
  scan_.failure = fmt::format("{:.200}: {}", observe::json_safe(key), done.message());
  return false;
}

Result<bool> KeyCopier::note(const Destination::Version& version, const CopyReceipt& receipt,
                             bool on_top) const {
  const shard::ObjectRecord& object = version.record.object;
  DRUMLIN_ASSIGN(
      const shard::Reply reply,
      work_.c.write(shard_,
                    shard::NoteCopy{work_.bucket->name, work_.bucket->incarnation, version.key,
                                    object.id, shard::rank_of(object), receipt, on_top}));
  if (reply.code != Code::kOk && reply.code != Code::kNotFound)
    return Status(Code::kUnavailable, "the receipt of a copy could not be stored");
  return reply.detail == shard::Detail::kCut;
}

Result<std::optional<Destination::EarlierCopy>> KeyCopier::earlier_copy(
    const Destination::Version& version) const {
  const shard::ObjectRecord& object = version.record.object;
  std::optional<Destination::EarlierCopy> out;
  // A server that copies too slowly fails like one that is down, so a later attempt sends all.
  if (object.body.kind != shard::BodyKind::kParts || object.size <= transfer::kMinPartBytes ||
      work_.delivery.failures > 0) {
    return out;
  }
  DRUMLIN_ASSIGN(const shard::KeyVersions page, read(version.key, shard::rank_of(object), true));
  for (const shard::VersionRecord& each : page.versions) {
    if (shard::rank_of(each.object) >= shard::rank_of(object)) break;
    const CopyReceipt receipt = receipt_of(each.object, work_.to->record);
    if (receipt.ids.empty() || receipt.etag.empty()) continue;
    out = Destination::EarlierCopy{shard::content_of(each.object),
                                   {receipt.ids.back(), receipt.etag, each.object.size}};
  }
  return out;
}

Result<bool> KeyCopier::copy(const Destination::Version& version, CopyReceipt receipt) {
  DRUMLIN_ASSIGN(const auto earlier, earlier_copy(version));
  std::optional<Destination::Copy> made;
  DRUMLIN_ASSIGN(const bool done, insist(version.key, [&]() -> Status {
                   DRUMLIN_ASSIGN(made, destination_.put(version, earlier));
                   return {};
                 }));
  if (done && !made) return false;
  receipt.failed = !done;
  receipt.buried = !done && !receipt.ids.empty();
  if (done && made) {
    std::erase(receipt.ids, made->id);
    receipt.ids.push_back(made->id);
    if (version.record.object.size >= transfer::kMinPartBytes &&
        work_.c.shard_level(shard_) >= shard::kSharedParts)
      receipt.etag = made->etag;
    if (receipt.ids.size() > kMaxCopiesOfVersion) receipt.ids.erase(receipt.ids.begin());
    if (receipt.ids.size() == 1) shard::note_tags_and_lock(receipt, version.record.object);
    ++scan_.copied;
    scan_.copied_bytes += version.record.object.size;
    work_.c.count_sent(remote_, 1, made->sent_bytes);
    work_.c.runtime.probe("replication.copied");
  }
  DRUMLIN_ASSIGN(const bool buried, note(version, receipt, done));
  CopyReceipt wanted = receipt;
  shard::note_tags_and_lock(wanted, version.record.object);
  if (!done || wanted == receipt) return buried;
  // This comes after the receipt, so that a failure cannot leave the new copy unknown.
  DRUMLIN_ASSIGN(const bool updated, update_earlier(version, receipt, wanted.lock != receipt.lock));
  receipt.failed = !updated;
  DRUMLIN_TRY(note(version, updated ? wanted : receipt, false).status());
  return buried;
}

// A hold that stayed on an earlier copy would refuse its permanent delete. A copy that is gone
// needs no replacement, and one without an id was overwritten.
Result<bool> KeyCopier::update_earlier(const Destination::Version& version,
                                       const CopyReceipt& receipt, bool lock_changed) {
  return insist(version.key, [&]() -> Status {
    for (size_t i = 0; i + 1 < receipt.ids.size() && !version.record.marker; ++i) {
      const std::string& id = receipt.ids[i];
      if (id.empty()) continue;
      // A destination that was lost and set up again may have given the id to another version.
      DRUMLIN_ASSIGN(const auto copy, destination_.find(version.key, id));
      if (!copy) continue;
      DRUMLIN_ASSIGN(const auto newest, destination_.find(version.key, receipt.ids.back()));
      if (copy->etag == version.record.object.attributes.etag ||
          (newest && copy->etag == newest->etag))
        DRUMLIN_TRY(destination_.update(version, id, lock_changed).status());
    }
    return {};
  });
}

Result<bool> KeyCopier::visit(const Task& task, const shard::VersionRecord& record,
                              bool is_covered_over, bool is_latest) {
  const shard::ReplicationRule* const rule =
      rules_.rule_for(remote_, task.key, record.object, record.marker);
  if (rule == nullptr) return false;
  const CopyStatus status = shard::state_under(*rule, record.object);
  const bool doubts = task.care == Care::kAll || contains(task.changed, record.object.id);
  if (status == CopyStatus::kCompleted && !doubts) return false;
  // If the count is 0, a crash has lost it, and no scan would try the version again.
  if (status == CopyStatus::kFailed && task.care == Care::kNew && scan_.failed > 0) return false;
  const Destination::Version version{task.key, record, *rule};
  CopyReceipt receipt = receipt_of(record.object, work_.to->record);
  if (receipt.ids.empty() || receipt.buried) return copy(version, std::move(receipt));
  // A destination without versions has only the latest copy.
  const bool is_overwritten = receipt.ids.back().empty() && is_covered_over;
  CopyReceipt wanted;
  shard::note_tags_and_lock(wanted, record.object);
  const bool lock_changed =
      wanted.lock != receipt.lock || contains(task.relocked, record.object.id);
  bool is_there = true;
  DRUMLIN_ASSIGN(bool done, insist(task.key, [&]() -> Status {
                   if (is_overwritten) return {};
                   DRUMLIN_ASSIGN(is_there,
                                  destination_.update(version, receipt.ids.back(), lock_changed));
                   if (is_there || is_latest || !receipt.ids.back().empty()) return {};
                   // It may have the only copy of a later version, which has expired here.
                   DRUMLIN_ASSIGN(const auto shown, destination_.current(task.key));
                   is_there = shown.has_value();
                   return {};
                 }));
  if (!is_there) return copy(version, std::move(receipt));
  if (done) {
    DRUMLIN_ASSIGN(done, update_earlier(version, receipt, lock_changed));
  }
  if (done && status == CopyStatus::kCompleted) return false;
  receipt.failed = !done;
  if (done) shard::note_tags_and_lock(receipt, record.object);
  return note(version, receipt, false);
}

Status KeyCopier::repeat_removals(const std::string& key,
                                  const std::vector<shard::Removal>& removals) {
  shard::ForgetRemovals forget{work_.bucket->incarnation, remote_, key};
  const shard::ReplicationRule* repeated = nullptr;
  bool had_copy = false;
  for (const shard::Removal& removal : removals) {
    const auto* const rule = rules_.rule_for(remote_, key, removal.object, removal.marker);
    if (rule != nullptr && rule->deletes) {
      const CopyReceipt receipt = receipt_of(removal.object, work_.to->record);
      DRUMLIN_ASSIGN(const bool done,
                     insist(key, [&] { return destination_.remove(key, receipt.ids); }));
      if (!done) continue;
      repeated = rule;
      had_copy = had_copy || !receipt.ids.empty();
    }
    if (undoes_their_delete(key, removal)) {
      DRUMLIN_ASSIGN(const bool done, insist(key, [&] { return uncover(key); }));
      if (!done) continue;
    }
    forget.ids.push_back(removal.object.id);
  }
  if (repeated != nullptr) {
    const auto may_hide = [&](const Destination::Current& shown, bool has_versions) {
      return shown.id.empty() ? had_copy : repeated->markers && !has_versions;
    };
    DRUMLIN_ASSIGN(const bool done,
                   insist(key, [&] { return restore_top(key, *repeated, {may_hide}); }));
    if (!done) return {};
  }
  return forget.ids.empty() ? Status() : work_.c.write(shard_, std::move(forget)).status();
}

// A marker that was not copied may have come from the destination, which then has its original.
bool KeyCopier::undoes_their_delete(const std::string& key, shard::Removal removal) const {
  if (!removal.marker || removal.object.receipts.empty() ||
      !std::exchange(removal.object.receipts.front().skipped, false)) {
    return false;
  }
  const auto* const rule = rules_.rule_for(remote_, key, removal.object, /*marker=*/true);
  return rule != nullptr && rule->deletes;
}

Status KeyCopier::uncover(const std::string& key) {
  DRUMLIN_ASSIGN(const store::GotObject got,
                 work_.c.ask(store::GetObject{work_.bucket->name, key}));
  if (!got.found) return {};
  return destination_.uncover(key, got.object.attributes.etag);
}

// A former primary may have copied versions that this site never got.
Status KeyCopier::check_top(const Task& task, bool may_be_misordered) {
  const std::string& key = task.key;
  const shard::ReplicationRule* const rule = rules_.deciding_rule(remote_, key);
  if (rule == nullptr) return {};
  Remedies remedies;
  // Other objects without a version here have expired here, or are another writer's.
  remedies.may_hide = [&](const Destination::Current& shown, bool has_versions) {
    const auto is_given_up = [&](const auto& each) {
      return (each->resent || (rule->deletes && !has_versions)) && has_caused(*each, shown);
    };
    return rule->markers && !shown.id.empty() &&
           ((task.erased && !has_versions) || std::ranges::any_of(task.doubted, is_given_up));
  };
  remedies.may_cover = [&](const Shown& shown, bool is_current) -> Result<bool> {
    if (may_be_misordered) return true;
    // The destination may show a later version, which has expired here.
    if (shown && !is_current) return false;
    if (task.care >= Care::kTop || task.erased) return true;
    return is_earlier_change(task, shown);
  };
  DRUMLIN_ASSIGN(const bool done, insist(key, [&] { return restore_top(key, *rule, remedies); }));
  if (done || task.doubted.empty()) return {};
  // The scan that tries failed versions again would not know of these changes.
  std::vector<shard::Doubt> kept;
  for (const auto& each : task.doubted)
    kept.push_back(doubt_to_check(*each));
  return work_.change_doubts(std::move(kept));
}

Result<bool> KeyCopier::is_earlier_change(const Task& task, const Shown& shown) const {
  for (uint64_t rank = 0;;) {
    DRUMLIN_ASSIGN(const shard::KeyVersions page, read(task.key, rank, false));
    for (const shard::VersionRecord& each : page.versions) {
      const shard::ObjectRecord& object = each.object;
      rank = shard::rank_of(object) + 1;
      if (shown ? !each.marker && is_copy_of(object.attributes.etag, object.size, *shown)
                : each.marker)
        return true;
    }
    if (!page.more) break;
  }
  return std::ranges::any_of(task.doubted, [&](const auto& each) {
    return has_caused(*each, shown) || is_copy_of_deleted(*each, shown);
  });
}

// After a removal the destination may still show the version: it keeps no versions, or it has a
// second copy, whose answer was lost. Such a copy cannot be told from another writer's object, so
// it is covered, and not deleted.
Status KeyCopier::restore_top(const std::string& key, const shard::ReplicationRule& rule,
                              const Remedies& remedies) {
  std::optional<shard::VersionRecord> top;
  bool has_versions = false;
  bool top_is_current = false;
  bool is_deleted = false;  // by a marker above `top` that was not copied
  for (uint64_t rank = UINT64_MAX, more = 1; more != 0;) {
    DRUMLIN_ASSIGN(shard::KeyVersions page, read(key, rank, rank == UINT64_MAX));
    for (shard::VersionRecord& each : page.versions) {
      rank = shard::rank_of(each.object) + 1;
      has_versions = true;
      const bool has_copy = !receipt_of(each.object, work_.to->record).ids.empty();
      is_deleted = each.marker && !has_copy;
      top_is_current = has_copy || shard::is_replica(each.object.attributes);
      if (top_is_current) top = std::move(each);
    }
    more = page.more ? 1 : 0;
  }
  // The destination may be where that version came from.
  if (top && shard::is_replica(top->object.attributes)) return {};
  DRUMLIN_ASSIGN(const std::optional<Destination::Current> shown, destination_.current(key));
  // It may be on its way here. If it were covered, each side would end up with the other's version.
  if (shown && shown->is_original) return {};
  if (!top) {
    if (!shown || !remedies.may_hide(*shown, has_versions)) return {};
    DRUMLIN_TRY(destination_.announce(shard::Event::What::kDeleted, key));
    return destination_.hide(key).status();
  }
  // The marker came from the destination, or lifecycle rules have made one on each side.
  if (is_deleted && !shown) return {};
  CopyReceipt receipt = receipt_of(top->object, work_.to->record);
  const bool matches = top->marker
                           ? !shown
                           : shown && ((!shown->id.empty() && contains(receipt.ids, shown->id)) ||
                                       shown->etag == top->object.attributes.etag ||
                                       (!receipt.etag.empty() && shown->etag == receipt.etag));
  if (matches) return {};
  if (remedies.may_cover) {
    DRUMLIN_ASSIGN(const bool covers, remedies.may_cover(shown, top_is_current));
    if (!covers) return {};
  }
  work_.c.runtime.probe("replication.top_restored");
  const auto* const own_rule = rules_.rule_for(remote_, key, top->object, top->marker);
  const Destination::Version version{key, *top, own_rule != nullptr ? *own_rule : rule};
  using What = shard::Event::What;
  DRUMLIN_TRY(destination_.announce(top->marker ? What::kDeleted : What::kWritten, key, &version));
  return copy(version, std::move(receipt)).status();
}

}  // namespace drumlin::remote
