#include "salvage/replay.h"

#include <utility>

#include "shard/large/codec.h"
#include "shard/shard.h"

namespace drumlin::salvage {
namespace {

// Shows an empty description for a large body whose row is missing, so that its object can be
// overwritten or deleted. Shows the drafts that were begun before the replay, too.
class LenientView final : public kv::View {
 public:
  LenientView(const ShardRows& rows, LogIndex start) : rows_(rows), start_(start) {}

  Result<std::optional<std::string>> get(std::string_view key) const override {
    DRUMLIN_ASSIGN(std::optional<std::string> value, rows_.view().get(key));
    const shard::Keys& keys = rows_.keys;
    if (value) return value;
    if (key.starts_with(keys.large_bodies())) value = encode_value(shard::LargeBody());
    if (key.starts_with(keys.all_parts_of_objects())) {
      value = encode_value(shard::ObjectParts());
    }
    if (key.starts_with(keys.drafts()) &&
        shard::begun_at(Reader(key.substr(keys.drafts().size())).u64_be()) <= start_) {
      value = encode_value(shard::Draft());
    }
    return value;
  }
  std::unique_ptr<kv::Cursor> cursor(std::string_view lower,
                                     std::string_view upper) const override {
    return rows_.view().cursor(lower, upper);
  }

 private:
  const ShardRows& rows_;
  const LogIndex start_;
};

// Gives a write the epoch that its bucket's row has now.
template <typename Write>
Status adjust_epochs(const ShardRows& rows, Write& write) {
  if constexpr (requires { write.operations; }) {
    for (auto& operation : write.operations)
      DRUMLIN_TRY(adjust_epochs(rows, operation));
  } else if constexpr (requires { write.bucket, write.incarnation, write.epoch; } &&
                       !std::is_base_of_v<shard::InstallRow, Write>) {
    DRUMLIN_ASSIGN(const auto row, rows.get<shard::BucketRow>(rows.keys.row(write.bucket)));
    if (row && row->incarnation == write.incarnation) write.epoch = row->epoch;
  }
  return {};
}

Result<std::string> with_present_epochs(const ShardRows& rows, const std::string& encoded) {
  if (encoded.empty()) return encoded;
  DRUMLIN_ASSIGN(shard::Command command, shard::decode_command(encoded));
  DRUMLIN_TRY(command.payload.visit([&](auto& write) { return adjust_epochs(rows, write); }));
  return shard::encode(command);
}

class Replay {
 public:
  // `bases`: null unless the replay is lenient.
  Replay(ShardRows& rows, const VersionBases* bases)
      : rows_(rows), bases_(bases), lenient_(bases != nullptr) {}

  Status run(const ShardLog& log, LogIndex last) {
    auto entry = log.entries.upper_bound(rows_.state.applied);
    if (entry == log.entries.end()) return {};
    const LenientView lenient_view(rows_, entry->first - 1);
    for (; entry != log.entries.end() && entry->first <= last; ++entry) {
      const auto& [index, stored] = *entry;
      const bool rebased = lenient_ && stored.command.length > 0 &&
                           use_known_base(rows_.state, stored.term, *bases_);
      if (rebased || !shard_ || shard_->applied() + 1 != index) DRUMLIN_TRY(load(index - 1));
      DRUMLIN_ASSIGN(std::string command, stored.command.read());
      if (lenient_) {
        DRUMLIN_ASSIGN(command, with_present_epochs(rows_, command));
      }
      kv::Batch batch;
      if (!stored.members.empty()) batch.put(rows_.keys.members(), stored.members);
      const kv::View& view = lenient_ ? static_cast<const kv::View&>(lenient_view) : rows_.view();
      const Status applied = shard_->apply(view, batch, index, stored.term, command).status();
      if (lenient_ && applied.is(Code::kCorrupt)) continue;
      DRUMLIN_TRY(applied.with_context("entry " + index.to_string()));
      DRUMLIN_TRY(write(batch));
      shard_->commit_applied();
    }
    return {};
  }

 private:
  Status load(LogIndex applied) {
    DRUMLIN_CHECK(lenient_ || applied == rows_.state.applied);
    if (lenient_) DRUMLIN_TRY(rows_.remove_outdated_replies());
    rows_.state.applied = applied;
    rows_.set(rows_.keys.meta(), shard::encode(rows_.state));
    shard_.emplace(rows_.keys.shard(), ShardRows::kGeneration);
    const Status loaded = shard_->load(rows_.view());
    rows_.remove(rows_.keys.meta());
    return loaded;
  }

  // An entry that is applied again releases the body that it gives to its own object. So a lenient
  // replay keeps all descriptions of bodies, and reconcile() removes those without an owner.
  Status write(const kv::Batch& batch) {
    const shard::Keys& keys = rows_.keys;
    kv::Batch kept;
    for (const kv::Batch::Change& change : batch.changes()) {
      const bool describes_body =
          change.key.starts_with(keys.large_bodies()) ||
          change.key.starts_with(keys.all_parts_of_objects()) ||
          change.key.starts_with(keys.remote(shard::Keys::RemoteRow::kRelocation));
      if (change.key == keys.meta()) {
        DRUMLIN_ASSIGN(rows_.state, shard::decode_state(change.value->joined()));
      } else if (change.value || !lenient_ || !describes_body) {
        kept.add(change);
      }
    }
    rows_.write(kept);
    return {};
  }

  ShardRows& rows_;
  const VersionBases* const bases_;
  const bool lenient_;
  std::optional<shard::Shard> shard_;
};

}  // namespace

Status replay(ShardRows& rows, const ShardLog& log, LogIndex last) {
  return Replay(rows, nullptr).run(log, last);
}

Status replay_leniently(ShardRows& rows, const ShardLog& log, LogIndex last,
                        const VersionBases& bases) {
  DRUMLIN_TRY(Replay(rows, &bases).run(log, last));
  // Snapshots take the members from this row, which may be lost or outdated.
  std::string members = last >= log.start ? log.members_at(last) : "";
  if (!members.empty()) rows.set(rows.keys.members(), std::move(members));
  return {};
}

bool use_known_base(shard::State& state, Term term, const VersionBases& bases) {
  const auto base = bases.find(term);
  if (base == bases.end() || state.dated == term || state.level < shard::kVersionsAfterRestore) {
    return false;
  }
  state.era = {state.applied.value(), base->second};
  state.dated = term;
  return true;
}

}  // namespace drumlin::salvage
