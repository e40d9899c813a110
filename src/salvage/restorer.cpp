#include "salvage/restorer.h"

#include <algorithm>
#include <set>
#include <tuple>
#include <utility>

#include "salvage/replay.h"
#include "shard/coding/rows.h"
#include "shard/command.h"
#include "shard/invariants/check_rows.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/packs/rows.h"
#include "shard/placement.h"
#include "shard/tiers/types.h"

namespace drumlin::salvage {
namespace {

// The node applies the later entries itself. They would be refused if their drafts are lost.
Status add_lost_drafts(ShardRows& rows, const ShardLog& log) {
  for (auto at = log.entries.upper_bound(rows.state.applied); at != log.entries.end(); ++at) {
    DRUMLIN_ASSIGN(const std::string command, at->second.command.read());
    for (const shard::LargeBody& body : shard::chunks_in(command)) {
      const std::string draft = rows.keys.draft(body.number);
      if (body.size == 0 || shard::begun_at(body.number) > rows.state.applied) continue;
      if (!rows.has(draft)) rows.put(draft, shard::Draft());
    }
  }
  return {};
}

}  // namespace

Restorer::Restorer(std::vector<DataDirectory> directories, kv::Kv* target, Options options)
    : directories_(std::move(directories)),
      target_(target),
      options_(std::move(options)),
      catalogue_(static_cast<uint32_t>(options_.replicas.size())),
      finder_(directories_) {}

Result<std::unique_ptr<Restorer>> Restorer::open(std::vector<DataDirectory> directories,
                                                 kv::Kv* target, Options options) {
  std::unique_ptr<Restorer> out(new Restorer(std::move(directories), target, std::move(options)));
  for (const DataDirectory& directory : out->directories_) {
    DRUMLIN_TRY(out->logs_.add(*directory.disk));
    for (const OldStores::Store& store : directory.stores->stores())
      DRUMLIN_TRY(out->catalogue_.add_partitions(store));
  }
  for (uint32_t shard = 0; shard < out->options_.replicas.size(); ++shard)
    DRUMLIN_TRY(out->catalogue_.add_log(out->logs_.of(shard)));
  // Every shard may need the records of the buckets, also if this node has no replica of them.
  std::vector<std::string> notes;
  const ShardLog log = out->logs_.of(shard::kCatalogueShard);
  DRUMLIN_TRY(out->merged(shard::kCatalogueShard, log, notes).status());
  return out;
}

Result<Merged> Restorer::merged(uint32_t shard, const ShardLog& log,
                                std::vector<std::string>& notes) {
  std::vector<RecoveredState> recovered;
  for (const DataDirectory& directory : directories_) {
    for (const OldStores::Store& store : directory.stores->stores()) {
      DRUMLIN_ASSIGN(auto found, read_recovered_state(store, shard));
      if (found) recovered.push_back(std::move(*found));
    }
  }
  const MergeOptions options{shard, options_.votes_alone.contains(shard), options_.level,
                             [this](ShardRows& rows) { return catalogue_.add_bucket_rows(rows); }};
  DRUMLIN_ASSIGN(Merged out, merge(std::move(recovered), log, options));
  if (shard == shard::kCatalogueShard) {
    DRUMLIN_ASSIGN(notes, catalogue_.take_records(out.rows, out.exact));
  }
  if (!out.exact) DRUMLIN_TRY(catalogue_.add_bucket_rows(out.rows));
  return out;
}

bool Restorer::may_lose(uint32_t shard) const {
  if (options_.accept_loss) return true;
  return std::ranges::all_of(options_.replicas[shard], [this](NodeId node) {
    return std::ranges::find(directories_, node, &DataDirectory::node) != directories_.end();
  });
}

Status Restorer::search_files() {
  searched_ = true;
  return finder_.search_files();
}

Result<std::optional<ShardReport>> Restorer::restore(uint32_t shard) {
  const size_t misses = finder_.misses();
  const ShardLog log = logs_.of(shard);
  ShardReport report;
  DRUMLIN_ASSIGN(Merged state, merged(shard, log, report.losses.notes));
  if (!state.exact) {
    const auto describe = [&](uint64_t number, uint64_t size, bool sealed) {
      return finder_.describe(shard, number, size, sealed);
    };
    DRUMLIN_TRY(add_lost_drafts(state.rows, log));
    DRUMLIN_TRY(reconcile(state, describe, report.losses));
    if (!catalogue_.complete()) report.losses.ranges.emplace_back();
    DRUMLIN_ASSIGN(const std::string wrong, shard::check_rows(state.rows.view(), state.rows.keys));
    if (!wrong.empty()) report.losses.notes.push_back("rows contradict each other: " + wrong);
  }
  report.shard = shard;
  report.applied = state.rows.state.applied;
  report.exact = state.exact;
  report.losses.entries = state.lost_entries;
  DRUMLIN_TRY(restore_bodies(state, log, report));
  DRUMLIN_TRY(finder_.obstacle());
  if (!searched_ && finder_.misses() != misses) return std::optional<ShardReport>();
  report.written = report.complete() || may_lose(shard);
  if (report.written && target_ != nullptr) {
    if (!report.complete()) DRUMLIN_TRY(options_.record_losses(report));
    DRUMLIN_TRY(write_state(state.rows));
  }
  return std::optional(std::move(report));
}

// Losses are judged by the state after the whole log: a later entry may delete an object, which
// explains its missing body, or write one whose body is lost. An object whose body is missing keeps
// its row, so that clients get an error instead of "no such key".
Status Restorer::restore_bodies(const Merged& state, const ShardLog& log, ShardReport& report) {
  const ShardRows& rows = state.rows;
  ShardRows latest = rows.copy();
  LogIndex last = rows.state.applied;
  while (log.entries.contains(last + 1))
    ++last;
  DRUMLIN_TRY(state.exact ? replay(latest, log, last) : replay_leniently(latest, log, last, {}));
  restored_.clear();
  // A body is needed in each of its places, since the entry that packs it may not be committed.
  std::set<std::pair<shard::BodyId, uint64_t>> done;
  for (const ShardRows* each : {&std::as_const(latest), &rows}) {
    DRUMLIN_ASSIGN(const std::vector<Owner> owners, owners_in(*each));
    for (const Owner& owner : owners) {
      const shard::BodyId& id = owner.body;
      const bool is_inline = id.kind == shard::BodyKind::kInline;
      std::optional<shard::PackMember> member;
      if (is_inline) {
        DRUMLIN_ASSIGN(member,
                       shard::read_member(each->view(), each->keys, shard::InlineId::of(id)));
      }
      const bool first = done.emplace(id, member ? member->pack : 0).second;
      const bool from_log = is_inline && LogIndex(id.index) > rows.state.applied;
      Result<bool> whole = true;
      if (first && member) {
        whole = restore_packed(*each, *member, owner.name);
      } else if (first && !from_log && owner.size > 0) {
        whole = restore_body(*each, log, owner);
      }
      DRUMLIN_TRY(whole.status());
      if (each != &latest) continue;
      *whole ? void(++report.objects) : report.losses.objects.push_back(owner.name);
    }
  }
  return {};
}

// Returns whether the whole body was found.
Result<bool> Restorer::restore_body(const ShardRows& rows, const ShardLog& log,
                                    const Owner& owner) {
  const uint32_t shard = rows.keys.shard();
  if (owner.body.kind == shard::BodyKind::kInline) {
    const std::optional<Blob> body = finder_.inline_body(owner, log);
    const bodies::BodyKey key{shard, ShardRows::kGeneration, owner.body.index, owner.body.ordinal};
    if (body) DRUMLIN_TRY(write_body(key, *body, owner.name));
    return body.has_value();
  }
  bool whole = true;
  DRUMLIN_ASSIGN(const auto parts, shard::parts_of(rows.view(), rows.keys, owner.body, false));
  for (const shard::ObjectPart& part : parts) {
    DRUMLIN_ASSIGN(const auto moved, rows.get<shard::Relocation>(rows.keys.relocation(part.body)));
    const uint64_t local = moved ? moved->local : part.body;
    DRUMLIN_ASSIGN(const auto body, rows.get<shard::LargeBody>(rows.keys.large_body(local)));
    if (!body) continue;  // an empty part, or one that only a tier has
    DRUMLIN_ASSIGN(const bool found, restore_large(rows, *body, owner.name));
    whole = whole && found;
  }
  return whole;
}

Result<bool> Restorer::restore_packed(const ShardRows& rows, const shard::PackMember& member,
                                      const std::string& name) {
  DRUMLIN_ASSIGN(const auto pack, rows.get<shard::LargeBody>(rows.keys.large_body(member.pack)));
  return pack ? restore_large(rows, *pack, name) : false;
}

Result<bool> Restorer::restore_large(const ShardRows& rows, const shard::LargeBody& body,
                                     const std::string& name) {
  // Its bytes are with the holders of its fragments: only the row that names these can be lost.
  if (body.coded()) return shard::layout_of(rows.view(), rows.keys, body.number).ok();
  // The versions of an appended object share parts, and the members of a pack share that.
  const auto [found, is_new] = restored_.try_emplace(body.number, true);
  if (is_new && !finder_.has_own_file(rows.keys.shard(), body)) {
    DRUMLIN_ASSIGN(found->second, restore_chunks(rows.keys.shard(), body, name));
  }
  return found->second;
}

// Returns whether all chunks were found.
Result<bool> Restorer::restore_chunks(uint32_t shard, const shard::LargeBody& body,
                                      const std::string& name) {
  bool all = true;
  for (uint32_t n = 0; n < body.crcs.size(); ++n) {
    const std::optional<Blob> chunk = finder_.chunk(shard, body, n);
    const bodies::BodyKey key{shard, bodies::BodyKey::kChunks, body.number, n};
    if (chunk) DRUMLIN_TRY(write_body(key, *chunk, name));
    all = all && chunk;
  }
  return all;
}

Status Restorer::write_body(const bodies::BodyKey& key, const Blob& bytes,
                            const std::string& name) {
  if (target_ == nullptr) return {};
  DRUMLIN_ASSIGN(const bool written, bodies_.has(key, *target_->snapshot(kv::Access::kBlocking)));
  if (written) return {};  // before the files were searched
  kv::Batch batch;
  batch.set_label(name);
  DRUMLIN_TRY(bodies_.put(key, bytes, batch));
  return target_->write(batch, kv::Access::kBlocking);
}

// The record of the generation comes last, so a crash leaves the whole state or none.
Status Restorer::write_state(const ShardRows& rows) {
  constexpr size_t kBatchBytes = 1 << 20;
  const shard::State& state = rows.state;
  if (state.applied == LogIndex()) return {};
  kv::Batch batch;
  const auto cursor = rows.view().cursor({}, {});
  for (; cursor->valid(); cursor->next()) {
    batch.put(cursor->key(), std::string(cursor->value()));
    if (batch.bytes() < kBatchBytes) continue;
    DRUMLIN_TRY(target_->write(batch, kv::Access::kBlocking));
    batch.clear();
  }
  batch.put(rows.keys.meta(), shard::encode(state));
  batch.put(
      shard::Keys(rows.keys.shard(), 0).meta(),
      shard::encode(shard::Installed{ShardRows::kGeneration, state.applied, state.applied_term}));
  return target_->write(batch, kv::Access::kBlocking);
}

}  // namespace drumlin::salvage
