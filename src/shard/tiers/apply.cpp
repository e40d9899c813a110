#include "shard/tiers/apply.h"

#include <algorithm>
#include <utility>

#include "base/search.h"
#include "shard/apply.h"
#include "shard/feed/apply.h"
#include "shard/large/apply.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/large/rows.h"
#include "shard/objects/kept_versions.h"
#include "shard/tiers/rows.h"

namespace drumlin::shard {
namespace {

// Changes rows of tiers, and keeps the queues and the usage in step with them.
class TierRows {
 public:
  // Runs `change(rows)`, which returns a Status.
  template <typename Change>
  static Status edit(Context& c, const Change& change) {
    DRUMLIN_ASSIGN(TierUsages usages, read_tier_usages(c.rows, c.keys));
    TierRows rows(c, usages);
    DRUMLIN_TRY(change(rows));
    std::erase_if(usages.each, [](const TierUsage& each) { return each.is_empty(); });
    const std::string key = c.keys.remote(Keys::RemoteRow::kTierUsage);
    usages.each.empty() ? c.rows.remove(key) : c.write(key, usages);
    return {};
  }

  // Removes the row of a body. The caller passes it to put() or to end().
  Result<std::optional<Relocation>> take(uint64_t body) {
    DRUMLIN_ASSIGN(auto row, read_relocation(c_.rows, c_.keys, body));
    if (!row) return row;
    c_.rows.remove(c_.keys.relocation(body));
    if (row->step != MoveStep::kNone)
      c_.rows.remove(c_.keys.due_move(row->queue(), row->due, body));
    count_relocation(usages_, *row, -1);
    return row;
  }

  Status put(Relocation row) {
    if (row.attempt && row.attempt->tier != row.wanted.tier) DRUMLIN_TRY(retire(row.attempt, true));
    if (row.wanted.tier.empty() && row.local != 0) DRUMLIN_TRY(retire(row.stored, false));
    DRUMLIN_CHECK(row.local != 0 || row.stored, "a body without bytes");
    if (row.wanted.tier.empty() && row.local == row.body.number) return {};
    row.step = row.step_at(c_.date());
    row.due = std::max(c_.date(), row.not_before);
    if (row.step == MoveStep::kNone && !row.wanted.tier.empty() && row.local != 0) {
      row.step = MoveStep::kReleaseLocal;
      row.due = row.wanted.restored_until;
    }
    if (row.step != MoveStep::kNone)
      c_.rows.put(c_.keys.due_move(row.queue(), row.due, row.body.number), {});
    count_relocation(usages_, row, 1);
    c_.write(c_.keys.relocation(row.body.number), row);
    return {};
  }

  Status end(Relocation& row) {
    DRUMLIN_TRY(retire(row.attempt, true));
    return retire(row.stored, false);
  }

  // Leaves `object` empty.
  Status retire(std::optional<TierObject>& object, bool unfinished) {
    if (!object) return {};
    const RetiredObject retired{*std::exchange(object, std::nullopt), c_.date(), unfinished};
    DRUMLIN_ASSIGN(const auto same, c_.rows.get(key_of(c_.keys, retired)));
    if (!same) ++usage(retired.object.tier).retired;
    c_.write(key_of(c_.keys, retired), retired);
    return {};
  }

  TierUsage& usage(const std::string& tier) { return usage_of(usages_, tier); }

 private:
  TierRows(Context& c, TierUsages& usages) : c_(c), usages_(usages) {}

  Context& c_;
  TierUsages& usages_;
};

void forget_failures(Relocation& row) {
  row.failures = 0;
  row.not_before = {};
}

Status set_wanted(Context& c, TierRows& rows, uint64_t number, const SharedBody::Waiting& version,
                  const TierLabel& label) {
  DRUMLIN_ASSIGN(auto row, rows.take(number));
  if (!row && label.tier.empty()) return {};
  if (!row) {
    DRUMLIN_ASSIGN(auto body, read_large_body(c.rows, c.keys, number));
    if (!body || body->size == 0) return {};  // lost in a salvage
    body->coding = {};
    row = Relocation{std::move(*body), version.bucket + "/" + version.key, {}, number};
  }
  row->wanted = label;
  row->restored_for.reset();
  if (c.state.level >= kNotices && label.restored_until > c.date()) row->restored_for = version;
  forget_failures(*row);
  return rows.put(std::move(*row));
}

// Only one of the versions behind each owner can end up with the parts, so a few are enough.
void wait_for_parts(Context& c, const BodyId& body, SharedBody shared,
                    const SharedBody::Waiting& version) {
  constexpr size_t kMaxWaiting = 8;
  if (c.state.level < kSharedParts || contains(shared.waiting, version)) return;
  if (shared.waiting.size() == kMaxWaiting) shared.waiting.erase(shared.waiting.begin() + 1);
  shared.waiting.push_back(version);
  c.write(c.keys.shared(body), shared);
}

Status set_wanted(Context& c, const BodyId& body, const SharedBody::Waiting& version,
                  const TierLabel& label) {
  return TierRows::edit(c, [&](TierRows& rows) -> Status {
    for (std::optional<BodyId> next = body; next;) {
      DRUMLIN_ASSIGN(auto shared, c.read<SharedBody>(c.keys.shared(*next), "shared body"));
      if (shared && !label.tier.empty()) {
        wait_for_parts(c, *next, std::move(*shared), version);
        break;
      }
      DRUMLIN_ASSIGN(const ObjectParts list, list_of(c.rows, c.keys, *next, false));
      for (const ObjectPart& part : list.parts) {
        if (part.body != 0) DRUMLIN_TRY(set_wanted(c, rows, part.body, version, label));
      }
      next = list.previous;
    }
    return {};
  });
}

// Runs `change(rows, row)` on the relocation of a body, and stores it. It returns a Result<bool>:
// whether the command applies. Without such a relocation the command does not.
template <typename Change>
Result<Reply> change_relocation(Context& c, uint64_t body, const Change& change) {
  bool applies = false;
  DRUMLIN_TRY(TierRows::edit(c, [&](TierRows& rows) -> Status {
    DRUMLIN_ASSIGN(auto row, rows.take(body));
    if (!row) return {};
    DRUMLIN_ASSIGN(applies, change(rows, *row));
    return rows.put(std::move(*row));
  }));
  return applies ? reply_of(Code::kOk, Detail::kNone, c.index()) : refused(Detail::kNone);
}

// Tells of a restore that has brought the body back, or has released it. A version gets one
// notice: when all its parts are back, and when the last of them is released.
Status note_restore(Context& c, const SharedBody::Waiting& of, uint64_t body, Event::What what) {
  DRUMLIN_ASSIGN(const auto found, find_version(c.rows, c.keys, of.incarnation, of.key, of.id));
  if (!found || found->version.marker) return {};
  const ObjectRecord& object = found->version.object;
  const auto parts = parts_of(c.rows, c.keys, object.body, false);
  if (parts.is(Code::kCorrupt)) return {};  // a salvage has lost some
  DRUMLIN_TRY(parts.status());
  auto part = std::ranges::find(*parts, body, &ObjectPart::body);
  if (part == parts->end()) return {};
  if (what == Event::What::kRestored) {
    DRUMLIN_ASSIGN(const bool whole, is_local(c.rows, c.keys, object.body));
    if (!whole || object.label.restored_until <= c.date()) return {};
  } else if (std::any_of(++part, parts->end(), [](const ObjectPart& it) { return it.size > 0; })) {
    return {};
  }
  return record_notice(c, ObjectName::of(of), found->version, what,
                       {object.label.tier, object.label.restored_until});
}

Status note_label(Context& c, const SetLabel& set, const KeptVersion& version) {
  const TierLabel& label = version.object.label;
  const auto note = [&](Event::What what) {
    return record_notice(c, ObjectName::of(set), version, what, {label.tier, label.restored_until});
  };
  if (!set.tier.empty()) return note(Event::What::kTransitioned);
  DRUMLIN_TRY(note(Event::What::kRestoreBegun));
  const Result<bool> whole = is_local(c.rows, c.keys, version.object.body);
  if (!whole.ok()) return whole.is(Code::kCorrupt) ? Status() : whole.status();
  return *whole ? note(Event::What::kRestored) : Status();
}

}  // namespace

Status follow_label(Context& c, const ObjectName& name, const ObjectRecord& version) {
  return set_wanted(c, version.body, {name.bucket, name.incarnation, name.key, version.id},
                    version.label);
}

Status move_unshared_parts(Context& c) {
  for (const SharedBody::Waiting& each : std::exchange(c.unshared, {})) {
    DRUMLIN_ASSIGN(const auto found,
                   find_version(c.rows, c.keys, each.incarnation, each.key, each.id));
    if (!found || found->version.marker || found->version.object.label.tier.empty()) continue;
    probe(c.probes, "tier.parts_unshared");
    DRUMLIN_TRY(follow_label(c, ObjectName::of(each), found->version.object));
  }
  return {};
}

// All parts get their label at once, and the last ones first, so one part tells for all.
Status recall(Context& c, const BodyId& body) {
  if (c.state.level < kRemotes) return {};
  DRUMLIN_ASSIGN(const ObjectParts list, list_of(c.rows, c.keys, body, false));
  const auto part = std::ranges::find_if(list.parts, [](const auto& it) { return it.body != 0; });
  if (part == list.parts.end()) return {};
  DRUMLIN_ASSIGN(const auto row, read_relocation(c.rows, c.keys, part->body));
  return row && !row->wanted.tier.empty() ? set_wanted(c, body, SharedBody::Waiting(), {})
                                          : Status();
}

Result<uint64_t> end_relocation(Context& c, uint64_t body) {
  if (c.state.level < kRemotes) return body;
  DRUMLIN_ASSIGN(const auto found, read_relocation(c.rows, c.keys, body));
  if (!found) return body;
  DRUMLIN_TRY(TierRows::edit(c, [&](TierRows& rows) -> Status {
    DRUMLIN_ASSIGN(auto row, rows.take(body));
    return row ? rows.end(*row) : Status();
  }));
  return found->local;
}

Result<Reply> apply(Context& c, const SetLabel& set) {
  DRUMLIN_ASSIGN(const Detail why, c.refuse_write(set.bucket, set.incarnation, set.epoch));
  if (why != Detail::kNone) return refused(why);
  DRUMLIN_ASSIGN(auto found, find_version(c.rows, c.keys, set.incarnation, set.key, set.id));
  if (!found || found->version.marker) return reply_of(Code::kNotFound, Detail::kCondition, 0);
  ObjectRecord& version = found->version.object;
  if (version.version != set.version) return refused(Detail::kPartChanged);
  if (version.body.kind == BodyKind::kInline || (set.tier.empty() && version.label.tier.empty()))
    return reply_of(Code::kFailedPrecondition, Detail::kCondition, version.version);
  DRUMLIN_ASSIGN(const bool is_old, has_reached_place(c, ObjectName::of(set), *found, set.place));
  if (!is_old) return reply_of(Code::kFailedPrecondition, Detail::kCondition, version.version);
  const bool is_news = set.tier != version.label.tier;
  if (set.tier.empty()) {
    version.label.restored_until = set.restored_until;
  } else {
    version.label.tier = set.tier;
  }
  rewrite_version(c, ObjectName::of(set), *found);
  DRUMLIN_TRY(follow_label(c, ObjectName::of(set), version));
  if (is_news) DRUMLIN_TRY(note_label(c, set, found->version));
  return reply_of(Code::kOk, Detail::kNone, version.version);
}

Result<Reply> apply(Context& c, const BeginMove& begin) {
  return change_relocation(c, begin.body, [&](TierRows& rows, Relocation& row) -> Result<bool> {
    const bool is_there =
        row.stored && row.stored->tier == row.wanted.tier && (row.local == 0 || row.failures == 0);
    if (row.wanted.tier != begin.object.tier || is_there || row.attempt == begin.object)
      return false;
    DRUMLIN_TRY(rows.retire(row.attempt, true));
    row.attempt = begin.object;
    return true;
  });
}

Result<Reply> apply(Context& c, const FinishMove& finish) {
  std::optional<SharedBody::Waiting> released;
  const auto switch_over = [&](TierRows& rows, Relocation& row) -> Result<bool> {
    if (row.attempt == finish.object) {
      DRUMLIN_TRY(rows.retire(row.stored, false));
      row.stored = std::exchange(row.attempt, std::nullopt);
    }
    if (row.stored != finish.object) return false;
    row.etag = finish.etag;
    forget_failures(row);
    if (row.step_at(c.date()) != MoveStep::kReleaseLocal) return true;
    DRUMLIN_TRY(release_chunks(c, std::exchange(row.local, 0)));
    released = std::exchange(row.restored_for, std::nullopt);
    return true;
  };
  DRUMLIN_ASSIGN(const Reply reply, change_relocation(c, finish.body, switch_over));
  if (released) DRUMLIN_TRY(note_restore(c, *released, finish.body, Event::What::kRestoreEnded));
  if (reply.code == Code::kOk) return reply;
  // It was retired before, but the tier may have deleted it before the upload ended.
  probe(c.probes, "tier.move_overtaken");
  std::optional<TierObject> late = finish.object;
  DRUMLIN_TRY(TierRows::edit(c, [&](TierRows& rows) { return rows.retire(late, false); }));
  return reply;
}

Result<Reply> apply(Context& c, const BeginLocalCopy& begin) {
  return reply_of(Code::kOk, Detail::kNone, begin_draft(c, begin.node, begin.boot));
}

Result<Reply> apply(Context& c, const KeepLocalCopy& keep) {
  std::optional<SharedBody::Waiting> restored;
  const auto take_copy = [&](TierRows& /*rows*/, Relocation& row) -> Result<bool> {
    LargeBody expected = row.body;
    expected.number = keep.large.number;
    if (row.local != 0 || keep.large != expected) return false;
    DRUMLIN_ASSIGN(const bool taken, take_draft(c, keep.large));
    if (!taken) return false;
    row.local = keep.large.number;
    forget_failures(row);
    restored = row.restored_for;
    return true;
  };
  DRUMLIN_ASSIGN(const Reply reply, change_relocation(c, keep.body, take_copy));
  if (restored) DRUMLIN_TRY(note_restore(c, *restored, keep.body, Event::What::kRestored));
  return reply;
}

Result<Reply> apply(Context& c, const NoteTierError& note) {
  DRUMLIN_TRY(TierRows::edit(c, [&](TierRows& rows) -> Status {
    rows.usage(note.tier).error = note.error;
    DRUMLIN_ASSIGN(auto row, rows.take(note.body));
    if (!row) return {};
    if (note.damaged) ++row->failures;
    row->not_before = c.date() + std::clamp<Duration>(note.delay, {}, 24h);
    return rows.put(std::move(*row));
  }));
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const ForgetRetired& forget) {
  DRUMLIN_TRY(TierRows::edit(c, [&](TierRows& rows) -> Status {
    for (const RetiredObject& retired : forget.objects) {
      DRUMLIN_ASSIGN(const auto there, c.rows.get(key_of(c.keys, retired)));
      if (!there) continue;
      c.rows.remove(key_of(c.keys, retired));
      --rows.usage(retired.object.tier).retired;
    }
    return {};
  }));
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

}  // namespace drumlin::shard
