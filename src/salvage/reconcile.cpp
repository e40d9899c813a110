#include "salvage/reconcile.h"

#include <fmt/format.h>

#include <algorithm>
#include <map>
#include <set>

#include "salvage/owners.h"
#include "salvage/pack_rows.h"
#include "shard/buckets/namespaces.h"
#include "shard/coding/rows.h"
#include "shard/coding/types.h"
#include "shard/consumers/types.h"
#include "shard/feed/rows.h"
#include "shard/indexes/rows.h"
#include "shard/large/codec.h"
#include "shard/large/parts.h"
#include "shard/objects/versions.h"
#include "shard/site/items.h"
#include "shard/tiers/rows.h"
#include "shard/txn/codec.h"

namespace drumlin::salvage {
namespace {

class Reconciler {
 public:
  Reconciler(Merged& merged, const DescribeBody& describe, Losses& losses)
      : gaps_(merged.gaps),
        rows_(merged.rows),
        keys_(merged.rows.keys),
        describe_(describe),
        losses_(losses) {}

  Status run() {
    DRUMLIN_ASSIGN(buckets_, bucket_names(rows_));
    // Each of the two steps may remove rows on which the other relies.
    DRUMLIN_TRY(reconcile_bodies());
    DRUMLIN_TRY(reconcile_versions());
    DRUMLIN_TRY(reconcile_bodies());
    DRUMLIN_TRY(reconcile_packs(rows_, describe_));
    DRUMLIN_TRY(reconcile_stripes());
    DRUMLIN_TRY(reconcile_tiers());
    DRUMLIN_TRY(rebuild_source_ids());
    DRUMLIN_TRY(reconcile_era());
    DRUMLIN_TRY(rows_.remove_outdated_replies());
    rows_.clear(keys_.expiries());
    rows_.clear(keys_.all_index_entries());
    const auto reconcile_row = [&](const std::string& key, Reader name, shard::BucketRow row) {
      const Status done = reconcile_bucket(std::string(name.rest()), row);
      rows_.put(key, row);
      return done;
    };
    DRUMLIN_TRY(rows_.each<shard::BucketRow>(keys_.row(""), reconcile_row));
    report_other_rows();
    // No lost delete can be later than this.
    rows_.state.last_delete = rows_.state.version();
    rows_.state.site.forget_progress(rows_.state.applied.value());
    // A standby that was detached may follow again, and still has its copy.
    rows_.state.site.feed.salvaged = rows_.state.site.role != shard::SiteRole::kStandby;
    rows_.state.rows = rows_.hash();
    return {};
  }

 private:
  // The rows that describe one body, without those of the body that it extends.
  struct Description {
    std::vector<std::string> rows;
    std::optional<shard::BodyId> previous;
  };

  // Nothing: a row cannot be rebuilt. `size`: as clients see it.
  Result<std::optional<Description>> describe(const shard::BodyId& id, uint64_t size, bool sealed) {
    std::optional<Description> out(std::in_place);
    std::vector<shard::ObjectPart> parts;
    if (id.kind == shard::BodyKind::kLarge) {
      parts.push_back({0, id.index, size, 0, {}});
    } else if (id.kind == shard::BodyKind::kParts) {
      out->rows.push_back(keys_.parts_of_object(id));
      DRUMLIN_ASSIGN(auto list, rows_.get<shard::ObjectParts>(out->rows.back()));
      if (!list) return std::optional<Description>();
      parts = std::move(list->parts);
      out->previous = list->previous;
    }
    for (const shard::ObjectPart& part : parts) {
      if (part.body == 0) continue;  // it is empty
      rows_.remove(keys_.draft(part.body));
      DRUMLIN_ASSIGN(const bool relocated, describe_relocated(part.body, *out));
      if (relocated) continue;
      out->rows.push_back(keys_.large_body(part.body));
      if (rows_.has(out->rows.back())) continue;
      const auto body = describe_(part.body, part.size, sealed);
      if (!body) return std::optional<Description>();
      rows_.put(out->rows.back(), *body);
    }
    return out;
  }

  // False: the body has no relocation.
  Result<bool> describe_relocated(uint64_t number, Description& out) {
    DRUMLIN_ASSIGN(const auto row, rows_.get<shard::Relocation>(keys_.relocation(number)));
    if (!row) return false;
    out.rows.push_back(keys_.relocation(number));
    if (row->local == 0) return true;
    out.rows.push_back(keys_.large_body(row->local));
    rows_.remove(keys_.draft(row->local));
    shard::LargeBody local = row->body;
    local.number = row->local;
    if (!rows_.has(out.rows.back())) rows_.put(out.rows.back(), local);
    return true;
  }

  // The remote objects of lost rows stay on their tiers: in doubt nothing is deleted.
  Status reconcile_tiers() {
    using Row = shard::Keys::RemoteRow;
    std::set<std::string> live;
    DRUMLIN_TRY(rows_.each<shard::Relocation>(keys_.remote(Row::kRelocation),
                                              [&](const std::string&, Reader, const auto& row) {
                                                if (row.stored) live.insert(row.stored->name);
                                                if (row.attempt) live.insert(row.attempt->name);
                                                return Status();
                                              }));
    DRUMLIN_TRY(rows_.each<shard::RetiredObject>(
        keys_.remote(Row::kRetired), [&](const std::string& key, Reader, const auto& retired) {
          if (live.contains(retired.object.name)) rows_.remove(key);
          return Status();
        }));
    rows_.clear(keys_.remote(Row::kDueMove));
    rows_.clear(keys_.remote(Row::kTierUsage));
    DRUMLIN_ASSIGN(auto derived, shard::derive_tier_rows(rows_.view(), keys_));
    for (auto& [key, value] : derived)
      rows_.set(key, std::move(value));
    return {};
  }

  // The owner's body and those that it extends, up to the first that is `known`. Nothing: the
  // description of one cannot be rebuilt.
  using Chain = std::vector<std::pair<shard::BodyId, Description>>;
  Result<std::optional<Chain>> chain_of(const Owner& owner,
                                        const std::map<shard::BodyId, uint32_t>& known) {
    std::optional<Chain> out(std::in_place);
    uint64_t size = owner.size;
    for (std::optional<shard::BodyId> id = owner.body; id && !known.contains(*id);) {
      DRUMLIN_ASSIGN(auto description, describe(*id, size, owner.sealed));
      if (!description) return std::optional<Chain>();
      if (description->previous) {
        DRUMLIN_ASSIGN(const auto list, shard::list_of(rows_.view(), keys_, *id, owner.sealed));
        for (const shard::ObjectPart& part : list.parts)
          size -= std::min(size, part.size);
      }
      id = out->emplace_back(*id, std::move(*description)).second.previous;
    }
    return out;
  }

  // A staged version that only changes attributes leaves its body to the published one. If that is
  // lost, the staged one must keep the body, or it would be published without bytes.
  Status pass_bodies_to_staged() {
    return rows_.each<shard::StagedItem>(
        keys_.all_staged(), [&](const std::string& row, Reader rest, auto staged) -> Status {
          if (std::exchange(staged.owns_body, true)) return {};
          DRUMLIN_ASSIGN(const auto object, shard::body_of_staged(Reader(rest).rest(), staged));
          if (!object || object->body_bytes() == 0) return {};
          rest.u64_be();  // the generation
          const auto name = shard::VersionName::parse(rest.rest());
          DRUMLIN_ASSIGN(
              const auto published,
              shard::find_version(rows_.view(), keys_, name.incarnation, name.key, name.id));
          if (!published || published->version.object.body != object->body) rows_.put(row, staged);
          return {};
        });
  }

  // Each body gets exactly one owner, besides the lists that extend it. A second one is an outdated
  // row, or a copy that a replay made.
  Status reconcile_bodies() {
    DRUMLIN_TRY(pass_bodies_to_staged());
    DRUMLIN_ASSIGN(const std::vector<Owner> owners, owners_in(rows_));
    std::set<std::string> used;  // keys of owners and of descriptions
    DRUMLIN_ASSIGN(const std::set<uint64_t> packs, named_packs(rows_));
    for (const uint64_t pack : packs)
      used.insert(keys_.large_body(pack));
    std::set<shard::BodyId> owned;
    std::map<shard::BodyId, uint32_t> references;
    for (const Owner& owner : owners) {
      DRUMLIN_ASSIGN(const auto chain, chain_of(owner, references));
      const bool has_bucket =
          !owner.row.starts_with(keys_.all_objects()) ||
          buckets_.contains(Reader(owner.row.substr(keys_.all_objects().size())).u64_be());
      if (!chain || !has_bucket) {
        losses_.objects.push_back(owner.name);
        rows_.remove(owner.row);
        continue;
      }
      const auto is_used = [&](const auto& link) {
        return std::ranges::any_of(link.second.rows, [&](auto& key) { return used.contains(key); });
      };
      if (owned.contains(owner.body) || std::ranges::any_of(*chain, is_used))
        rows_.remove(owner.row);
      if (!rows_.has(owner.row)) continue;
      used.insert(owner.row);
      // All empty parts of uploads have this body.
      if (owner.body.kind == shard::BodyKind::kLarge && owner.body.index == 0) continue;
      owned.insert(owner.body);
      ++references[owner.body];
      for (const auto& [id, description] : *chain) {
        used.insert(description.rows.begin(), description.rows.end());
        if (description.previous) ++references[*description.previous];
      }
    }
    for (const auto& rows : {keys_.large_bodies(), keys_.all_parts_of_objects(), keys_.all_parts(),
                             keys_.remote(shard::Keys::RemoteRow::kRelocation)}) {
      rows_.each_raw(rows, [&](const std::string& key, std::string_view /*value*/) {
        if (!used.contains(key)) rows_.remove(key);
      });
    }
    rows_.clear(keys_.all_shared());
    for (const auto& [id, count] : references) {
      if (count > 1) rows_.put(keys_.shared(id), shard::SharedBody{count});
    }
    return {};
  }

  // The sets get the counts of the bodies that are left. A body without a set cannot be read, and
  // is reported with those whose bytes are missing.
  Status reconcile_stripes() {
    DRUMLIN_TRY(rows_.each<shard::RetiredBody>(
        keys_.all_retired(),
        [&](const std::string& key, Reader, const shard::RetiredBody& row) -> Status {
          DRUMLIN_ASSIGN(const auto live,
                         rows_.get<shard::LargeBody>(keys_.large_body(row.body.number)));
          DRUMLIN_ASSIGN(const shard::Stripes stripes, shard::read_stripes(rows_.view(), keys_));
          const bool outdated = live && live->coding.attempt == row.body.coding.attempt;
          if (outdated || stripes.find(row.body.coding.set) == nullptr) rows_.remove(key);
          return {};
        }));
    DRUMLIN_ASSIGN(shard::Stripes counted, shard::count_stripes(rows_.view(), keys_));
    counted.attempt = counted.attempt_set = 0;
    std::erase_if(counted.sets,
                  [](const shard::StripeSet& set) { return set.bodies + set.retired == 0; });
    counted.sets.empty() ? rows_.remove(keys_.stripes()) : rows_.put(keys_.stripes(), counted);
    return {};
  }

  // If the latest version is lost, a delete marker takes its place. An earlier version must not,
  // since clients would mistake it for the latest.
  Status reconcile_versions() {
    rows_.clear(keys_.null_version(0, "").substr(0, shard::Keys::kPrefixBytes + 1));
    std::string previous;
    return rows_.each<shard::KeptVersion>(
        keys_.all_versions(), [&](const std::string& row, Reader rest, const auto& kept) -> Status {
          const NumberedKey at(rest);
          const uint64_t rank = ~at.number;
          const std::string object = keys_.object(at.incarnation, at.key);
          const bool latest = std::exchange(previous, object) != object;
          DRUMLIN_ASSIGN(const auto present, rows_.get<shard::ObjectRecord>(object));
          const std::string null_row = keys_.null_version(at.incarnation, at.key);
          if ((present && present->id == kept.object.id) ||
              (kept.object.id == 0 && rows_.has(null_row))) {
            rows_.remove(row);
            return {};
          }
          if (kept.object.id == 0) {
            std::string value;
            Writer(value).u64(rank);
            rows_.set(null_row, std::move(value));
          }
          if (!latest || present || kept.marker) return {};
          shard::KeptVersion marker{{}, true};
          marker.object.id = rank + 1;
          marker.object.version = kept.object.version + 1;
          marker.object.modified = kept.object.modified;
          rows_.put(keys_.version(at.incarnation, at.key, rank + 1), marker);
          losses_.objects.push_back(
              fmt::format("{}/{}, the latest version", buckets_[at.incarnation], at.key));
          return {};
        });
  }

  Status rebuild_source_ids() {
    rows_.clear(keys_.all_source_ids());
    const auto add = [&](uint64_t incarnation, std::string_view key,
                         const shard::ObjectRecord& object) {
      if (object.source_id.empty()) return Status();
      std::string id;
      Writer(id).u64(object.id);
      rows_.set(keys_.source_id(incarnation, key, object.source_id), std::move(id));
      return Status();
    };
    DRUMLIN_TRY(rows_.each<shard::KeptVersion>(
        keys_.all_versions(), [&](const std::string&, Reader rest, const auto& kept) {
          const NumberedKey at(rest);
          return add(at.incarnation, at.key, kept.object);
        }));
    return rows_.each<shard::ObjectRecord>(
        keys_.all_objects(), [&](const std::string&, Reader rest, const auto& object) {
          const uint64_t incarnation = rest.u64_be();
          return add(incarnation, rest.rest(), object);
        });
  }

  // New versions must be above all that exist. Without the former eras older cursors count as lost.
  Status reconcile_era() {
    shard::State& state = rows_.state;
    rows_.remove(keys_.eras());
    if (state.level < shard::kVersionsAfterRestore) return {};
    return rows_.each<shard::ObjectRecord>(keys_.all_objects(),
                                           [&](const std::string&, Reader, const auto& object) {
                                             const uint64_t applied = state.applied.value();
                                             if (object.version > state.version())
                                               state.era = {applied, object.version - applied};
                                             return Status();
                                           });
  }

  Status reconcile_bucket(const std::string& name, shard::BucketRow& row) {
    const uint64_t applied = rows_.state.applied.value();
    const uint64_t incarnation = row.incarnation;
    DRUMLIN_ASSIGN(const auto indexes, shard::read_indexes(rows_.view(), keys_, incarnation));
    shard::Usage usage{0, 0, row.usage.since != 0 ? row.usage.since : applied, false};
    uint64_t rank = 0;
    DRUMLIN_TRY(rows_.each<shard::ObjectRecord>(
        keys_.objects(incarnation), [&](const std::string&, Reader rest, const auto& object) {
          const std::string key(rest.rest());
          ++usage.objects;
          usage.bytes += object.size;
          rank = std::max(rank, object.id);
          if (object.expires != WallTime()) {
            rows_.set(keys_.expiry(object.expires, incarnation, key), name);
          }
          for (const shard::Index& index : indexes.each) {
            const auto term = shard::term_of(index.spec, object);
            if (term) rows_.set(keys_.index_entries(incarnation, index.id) + *term + key, "");
          }
          return Status();
        }));
    rows_.each_raw(keys_.versions(incarnation), [&](const std::string& key, std::string_view) {
      rank = std::max(rank, ~NumberedKey(Reader(key.substr(keys_.all_versions().size()))).number);
    });
    report_ranges(name, row, usage.objects);
    if (rows_.state.level > 0) row.usage = usage;
    row.retained = row.metadata = {};  // the shard's leader counts them again
    const uint64_t version = rows_.state.version();
    if (rank > version) row.rank_offset = std::max(row.rank_offset, rank - version);
    return reconcile_feed(row);
  }

  // Events may be lost, so followers and consumers must be told that they have missed some.
  Status reconcile_feed(shard::BucketRow& row) {
    if (!row.capture.consumed && row.feed == shard::FeedState()) return {};
    row.feed.since = rows_.state.applied.value();
    row.feed.bytes = 0;
    rows_.each_raw(keys_.events(row.incarnation), [&](const std::string&, std::string_view value) {
      row.feed.bytes += value.size();
    });
    DRUMLIN_ASSIGN(auto consumers, shard::read_consumers(rows_.view(), keys_, row.incarnation));
    row.capture.count = std::max(row.capture.count, consumers.dropped);
    for (const shard::Consumer& consumer : consumers.each)
      row.capture.count = std::max(row.capture.count, consumer.acked.serial);
    if (!row.capture.consumed) return {};
    ++row.capture.count;
    if (rows_.state.site.revision == 0 || rows_.state.level < shard::kGapsAtBothSites) return {};
    // The other site hears only of the gap before a consumer's next event, and may take over before
    // the consumer has reached this one.
    for (shard::Consumer& consumer : consumers.each) {
      ++consumer.inherited_gap;
      consumer.lease = 0;  // an earlier receipt must not end the gap
    }
    rows_.put(keys_.consumers(row.incarnation), consumers);
    return {};
  }

  // The gaps among the rows that begin with `rows`, with their ends relative to that prefix.
  std::vector<Gap> gaps_in(const std::string& rows) const {
    const std::string prefix = rows.substr(shard::Keys::kPrefixBytes);
    const auto rest_of = [&](const std::string& key) {
      return key.starts_with(prefix) ? key.substr(prefix.size()) : std::string();
    };
    std::vector<Gap> out;
    for (const Gap& gap : gaps_) {
      if (gap.after >= shard::Keys::after_prefix(prefix)) continue;
      if (!gap.before.empty() && gap.before <= prefix) continue;
      out.push_back({rest_of(gap.after), rest_of(gap.before), gap.sequence});
    }
    return out;
  }

  void report_ranges(const std::string& bucket, const shard::BucketRow& row, uint64_t objects) {
    if (row.state == shard::RowState::kTombstone) return;
    const std::string own_row = keys_.row(bucket).substr(shard::Keys::kPrefixBytes);
    const bool row_is_certain =
        std::ranges::none_of(gaps_, [&](const Gap& gap) { return gap.contains(own_row); });
    std::optional<uint64_t> missing;
    if (row_is_certain && row.usage.complete())
      missing = row.usage.objects - std::min(row.usage.objects, objects);
    for (const Gap& gap : gaps_in(keys_.objects(row.incarnation)))
      losses_.ranges.push_back({bucket, gap.after, gap.before, missing});
    if (shard::is_namespace(bucket)) return;
    if (row_is_certain && row.versioning == shard::Versioning::kNever) return;
    // A zero byte and the rank follow the key. The keys at both ends may have lost versions too.
    const auto key_of = [](const std::string& rest) { return rest.substr(0, rest.find('\0')); };
    for (const Gap& gap : gaps_in(keys_.versions(row.incarnation)))
      losses_.versions.push_back({bucket, key_of(gap.after), key_of(gap.before)});
  }

  // These rows can be neither rebuilt nor named.
  void report_other_rows() {
    using RemoteRow = shard::Keys::RemoteRow;
    const auto note = [&](std::initializer_list<std::string> classes, std::string_view text) {
      const auto has_gap = [&](const std::string& rows) { return !gaps_in(rows).empty(); };
      if (std::ranges::any_of(classes, has_gap)) losses_.notes.emplace_back(text);
    };
    const auto all_like = [](const std::string& row) {
      return row.substr(0, shard::Keys::kPrefixBytes + 1);
    };
    note({keys_.all_uploads(), keys_.all_parts()},
         "incomplete uploads or their parts may be missing or outdated: begin them again");
    note({keys_.all_prepared(), keys_.all_decided()},
         "transactions that were in progress may be applied only in part: check their keys");
    note({keys_.outcomes()},
         "the answers to request ids may be missing: a repeated request may be applied twice");
    note({all_like(keys_.consumers(0))},
         "the positions of consumers may be missing or outdated: check what they have received");
    note({keys_.all_indexes()},
         "indexes may be missing or outdated: delete them, and declare them again");
    note({keys_.remote(RemoteRow::kRemoval)},
         "deletes that were not replicated yet may be forgotten: compare the destinations");
    note({keys_.remote(RemoteRow::kRetired)}, "tiers may keep the bytes of deleted objects");
  }

  const std::vector<Gap>& gaps_;
  ShardRows& rows_;
  const shard::Keys& keys_;
  const DescribeBody& describe_;
  Losses& losses_;
  std::map<uint64_t, std::string> buckets_;
};

}  // namespace

Status reconcile(Merged& merged, const DescribeBody& describe, Losses& losses) {
  return Reconciler(merged, describe, losses).run();
}

}  // namespace drumlin::salvage
