#include "salvage/merge.h"

#include <algorithm>
#include <functional>
#include <span>
#include <utility>

#include "salvage/replay.h"
#include "shard/command.h"
#include "shard/objects/versions.h"
#include "shard/txn/codec.h"

namespace drumlin::salvage {
namespace {

constexpr size_t kPrefixBytes = shard::Keys::kPrefixBytes;

// Visits the rows that the state's hash covers: all but the pieces of bodies. No class of rows
// follows the pieces, but a replica that has diverged can have any key.
Status scan_state(const kv::DamagedStore& store, uint32_t shard, uint32_t generation,
                  const std::function<bool(kv::DamagedStore::Row)>& visit) {
  const shard::Keys keys(shard, generation);
  const std::string pieces = bodies::PieceKey::prefix(shard, generation);
  DRUMLIN_TRY(store.scan(keys.all(), pieces, visit));
  return store.scan(shard::Keys::after_prefix(pieces), shard::Keys::after_prefix(keys.all()),
                    visit);
}

// Joins gaps that overlap, so that a report names each range once.
std::vector<Gap> joined(std::vector<Gap> gaps) {
  std::ranges::sort(gaps, {}, &Gap::after);
  std::vector<Gap> out;
  for (Gap& gap : gaps) {
    if (out.empty() || (!out.back().before.empty() && out.back().before <= gap.after)) {
      out.push_back(std::move(gap));
    } else if (!out.back().before.empty()) {
      out.back().before = gap.before.empty() ? "" : std::max(out.back().before, gap.before);
    }
  }
  return out;
}

std::vector<Gap> gaps_between(const kv::DamagedStore& store, const std::string& prefix,
                              const std::string& end) {
  const auto suffix = [&](const std::string& key) {
    return key.starts_with(prefix) && key < end ? key.substr(kPrefixBytes) : std::string();
  };
  std::vector<Gap> out;
  for (const Gap& gap : store.gaps()) {
    if (gap.after >= end || (!gap.before.empty() && gap.before <= prefix)) continue;
    out.push_back({suffix(gap.after), suffix(gap.before), gap.sequence});
  }
  return out;
}

std::vector<Gap> common_gaps(const std::vector<Gap>& left, const std::vector<Gap>& right) {
  std::vector<Gap> out;
  for (const Gap& a : left) {
    for (const Gap& b : right) {
      const bool a_ends_first = b.before.empty() || (!a.before.empty() && a.before < b.before);
      Gap both{std::max(a.after, b.after), a_ends_first ? a.before : b.before, 0};
      if (both.before.empty() || both.after < both.before) out.push_back(std::move(both));
    }
  }
  return joined(std::move(out));
}

// The object or version in this row; an empty one for other rows.
shard::ObjectRecord object_in(const shard::Keys& keys, const std::string& key,
                              std::string_view value) {
  if (key.starts_with(keys.all_objects())) {
    auto object = decode_value<shard::ObjectRecord>(value, "object");
    if (object.ok()) return std::move(*object);
  } else if (key.starts_with(keys.all_versions())) {
    auto kept = decode_value<shard::KeptVersion>(value, "version");
    if (kept.ok()) return std::move(kept->object);
  }
  return {};
}

// An object has the version of the entry that brought its body, or a higher one.
VersionBases bases_in(std::span<const RecoveredState> all, const shard::Keys& keys,
                      const ShardLog& log) {
  VersionBases bases;
  for (const RecoveredState& recovered : all) {
    for (const auto& [suffix, row] : recovered.rows) {
      const shard::ObjectRecord object =
          object_in(keys, keys.all() + suffix, row.value.value_or(""));
      const Term term = log.term_at(LogIndex(object.body.index));
      if (object.body.kind != shard::BodyKind::kInline || term == Term()) continue;
      const uint64_t base = object.version - object.body.index;
      const auto known = bases.try_emplace(term, base).first;
      known->second = std::min(known->second, base);
    }
  }
  for (const RecoveredState& recovered : all) {
    const std::optional<shard::State>& state = recovered.state;
    if (state && state->dated == state->applied_term) bases[state->dated] = state->era.base;
  }
  return bases;
}

// A verdict of an audit (replica/repair/audit.h) shows that its question is committed. A state with
// losses must include that question: applying it again would give another hash than the verdict
// has, and the replica would discard the state.
Result<LogIndex> last_audited(const ShardLog& log, LogIndex after) {
  constexpr size_t kMaxAuditBytes = 256;
  LogIndex last = after;
  for (auto entry = log.entries.upper_bound(after); entry != log.entries.end(); ++entry) {
    if (entry->second.command.length > kMaxAuditBytes) continue;
    DRUMLIN_ASSIGN(const std::string command, entry->second.command.read());
    if (const auto audit = shard::audit_in(command)) last = std::max(last, LogIndex(audit->index));
  }
  return last;
}

class Merger {
 public:
  Merger(const ShardLog& log, const MergeOptions& options)
      : log_(log), options_(options), out_(options.shard), rows_(out_.rows) {}

  Result<Merged> run(std::span<const RecoveredState> recovered) {
    LogIndex last = options_.only_voter ? log_.last() : log_.start;
    if (!recovered.empty()) last = std::max(last, recovered.back().applied);
    if (!std::ranges::all_of(recovered, &RecoveredState::exact))
      bases_ = bases_in(recovered, rows_.keys, log_);
    for (size_t i = 0; i < recovered.size(); ++i) {
      const bool needed = std::ranges::none_of(recovered.subspan(i + 1), &RecoveredState::exact);
      if (needed) DRUMLIN_TRY(advance_to(recovered.subspan(i)));
    }
    if (log_.missing(rows_.state.applied, last) > 0) out_.exact = false;
    if (!out_.exact) {
      DRUMLIN_ASSIGN(last, last_audited(log_, last));
      out_.lost_entries = log_.missing(rows_.state.applied, last);
      if (rows_.state.applied == LogIndex()) rows_.state.level = options_.level;
      DRUMLIN_TRY(options_.add_bucket_rows(rows_));
    }
    DRUMLIN_TRY(out_.exact ? replay(rows_, log_, last)
                           : replay_leniently(rows_, log_, last, bases_));
    if (out_.exact) return std::move(out_);
    rows_.state.applied = last;
    if (log_.term_at(last) != Term()) rows_.state.applied_term = log_.term_at(last);
    use_known_base(rows_.state, rows_.state.applied_term, bases_);
    return std::move(out_);
  }

 private:
  // Advances the rows to the first of these states.
  Status advance_to(std::span<const RecoveredState> recovered) {
    const RecoveredState& next = recovered.front();
    const bool connected = log_.missing(rows_.state.applied, next.applied) == 0;
    if (out_.exact && connected && !next.exact) return replay(rows_, log_, next.applied);
    if (!connected || next.exact) {
      out_.gaps = {Gap()};
      // The rows so far are too old to fill the gaps, so later replicas must do that.
      for (auto later = recovered.rbegin(); later != recovered.rend(); ++later)
        overlay(*later, /*fill_gaps=*/true);
      if (matches(next)) return {};
      DRUMLIN_TRY(rewind(next));
    }
    DRUMLIN_TRY(options_.add_bucket_rows(rows_));
    DRUMLIN_TRY(replay_leniently(rows_, log_, next.applied, bases_));
    overlay(next, /*fill_gaps=*/false);
    if (matches(next)) return {};
    out_.gaps = common_gaps(out_.gaps, next.gaps);
    if (next.state && next.state->applied == next.applied) rows_.state = *next.state;
    rows_.state.applied = next.applied;
    return {};
  }

  // `fill_gaps`: rows that may be outdated are taken where there is no row so far.
  void overlay(const RecoveredState& recovered, bool fill_gaps) {
    rows_.each_raw(rows_.keys.all(), [&](const std::string& key, std::string_view /*value*/) {
      const std::string_view suffix = std::string_view(key).substr(kPrefixBytes);
      const auto in_gap = [&](const Gap& gap) { return gap.contains(suffix); };
      if (!recovered.rows.contains(suffix) && std::ranges::none_of(recovered.gaps, in_gap)) {
        rows_.remove(key);
      }
    });
    for (const auto& [suffix, row] : recovered.rows) {
      const std::string key = rows_.keys.all() + suffix;
      if (row.certain || (fill_gaps && !rows_.has(key))) rows_.set(key, row.value);
    }
  }

  bool matches(const RecoveredState& recovered) {
    out_.exact = recovered.state && recovered.state->applied == recovered.applied &&
                 recovered.state->rows == rows_.hash();
    if (!out_.exact) return false;
    rows_.state = *recovered.state;
    out_.gaps.clear();
    return true;
  }

  // Prepares rows that are newer than `rows_.state` for a replay. Remembered replies and later
  // locks would keep entries from being applied again.
  Status rewind(const RecoveredState& next) {
    const shard::Keys& keys = rows_.keys;
    rows_.state.level = next.state ? next.state->level : options_.level;
    rows_.clear(keys.replies());
    rows_.clear(keys.outcomes());
    const auto first = log_.entries.upper_bound(rows_.state.applied);
    const LogIndex replayed = first == log_.entries.end() ? next.applied + 1 : first->first;
    return rows_.each<shard::Prepared>(
        keys.all_prepared(), [&](const std::string& key, Reader, const shard::Prepared& prepared) {
          if (LogIndex(prepared.index) >= replayed) rows_.remove(key);
          return Status();
        });
  }

  const ShardLog& log_;
  const MergeOptions& options_;
  VersionBases bases_;
  Merged out_;
  ShardRows& rows_;
};

}  // namespace

// If the record that names the generation is lost, takes the generation with the most rows: the
// others are partial snapshots.
Result<std::optional<uint32_t>> generation_of(const OldStores::Store& store, uint32_t shard) {
  const std::string record = shard::Keys(shard, 0).meta();
  DRUMLIN_ASSIGN(const auto named, store.rows->get(record));
  if (named && named->certain && named->value) {
    DRUMLIN_ASSIGN(const shard::Installed installed, shard::decode_installed(*named->value));
    return std::optional(installed.generation);
  }
  std::optional<uint32_t> best;
  const auto generations = store.generations.find(shard);
  if (generations == store.generations.end()) return best;
  size_t best_rows = 1;
  for (const uint32_t generation : generations->second) {
    if (generation == bodies::BodyKey::kChunks) continue;
    size_t rows = 0;
    DRUMLIN_TRY(scan_state(*store.rows, shard, generation, [&](const auto& row) {
      if (row.value) ++rows;
      return true;
    }));
    if (rows >= best_rows) std::tie(best, best_rows) = std::pair(generation, rows);
  }
  return best;
}

Result<std::optional<RecoveredState>> read_recovered_state(const OldStores::Store& store,
                                                           uint32_t shard) {
  DRUMLIN_ASSIGN(const auto generation, generation_of(store, shard));
  if (!generation) return std::optional<RecoveredState>();
  const shard::Keys keys(shard, *generation);
  const std::string end = bodies::PieceKey::prefix(shard, *generation);
  RecoveredState out;
  std::optional<std::string> meta;
  uint64_t hash = 0;
  DRUMLIN_TRY(scan_state(*store.rows, shard, *generation, [&](kv::DamagedStore::Row row) {
    if (row.key == keys.meta()) {
      meta = std::move(row.value);
      return true;
    }
    if (row.value) {
      hash += shard::row_hash(row.key, *row.value);
      out.applied =
          std::max(out.applied, shard::entry_that_made(object_in(keys, row.key, *row.value).body));
    }
    out.rows.emplace(row.key.substr(kPrefixBytes),
                     RecoveredState::Row{std::move(row.value), row.certain});
    return true;
  }));
  if (meta) {
    DRUMLIN_ASSIGN(out.state, shard::decode_state(*meta));
    out.exact = out.state->rows == hash;
    out.applied = std::max(out.applied, out.state->applied);
  }
  if (out.applied == LogIndex() && out.rows.empty()) return std::optional<RecoveredState>();
  if (!out.exact) out.gaps = gaps_between(*store.rows, keys.all(), end);
  // A whole file is missing, or the rows were wrong when they were written.
  const bool unexplained = !out.exact && out.gaps.empty();
  if (unexplained) out.gaps = {Gap()};
  for (auto& [key, row] : out.rows)
    row.certain = out.exact || (row.certain && !unexplained);
  return std::optional(std::move(out));
}

Result<Merged> merge(std::vector<RecoveredState> recovered, const ShardLog& log,
                     const MergeOptions& options) {
  // A state without a meta record may seem older than it is, and must not precede the log.
  for (RecoveredState& each : recovered) {
    if (!each.state && !log.entries.empty()) {
      each.applied = std::max(each.applied, std::min(log.start, log.entries.begin()->first - 1));
    }
  }
  std::ranges::stable_sort(recovered, {}, [](const RecoveredState& each) {
    return std::pair(each.applied, each.exact);
  });
  return Merger(log, options).run(recovered);
}

}  // namespace drumlin::salvage
