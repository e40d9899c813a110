#include "shard/invariants/check_rows.h"

#include <functional>
#include <map>
#include <set>
#include <utility>

#include "base/codec.h"
#include "shard/buckets/usage.h"
#include "shard/coding/rows.h"
#include "shard/indexes/rows.h"
#include "shard/large/codec.h"
#include "shard/objects/versions.h"
#include "shard/packs/rows.h"
#include "shard/read_value.h"
#include "shard/site/items.h"
#include "shard/tiers/rows.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

class Owners {
 public:
  Owners(const kv::View& view, const Keys& keys) : view_(view), keys_(keys) {}

  Result<std::string> run() {
    DRUMLIN_TRY(each_row<LargeBody>(view_, keys_.large_bodies(),
                                    [&](auto, const LargeBody& body) -> Status {
                                      owners_[body.number] = 0;
                                      return {};
                                    }));
    DRUMLIN_TRY(relocations());
    DRUMLIN_TRY(each_row<Draft>(view_, keys_.drafts(), [&](Reader key, const Draft&) -> Status {
      const uint64_t number = key.u64_be();
      if (owners_.contains(number)) say("a draft is somebody's already: body", number);
      return {};
    }));
    for (const std::string& rows : {keys_.all_objects(), keys_.all_held()}) {
      DRUMLIN_TRY(each_row<ObjectRecord>(
          view_, rows, [&](auto, const ObjectRecord& object) { return add(object.body); }));
    }
    DRUMLIN_TRY(
        each_row<KeptVersion>(view_, keys_.all_versions(), [&](auto, const KeptVersion& kept) {
          return kept.marker ? Status() : add(kept.object.body);
        }));
    const auto prepared = [&](auto, const Prepared& transaction) -> Status {
      for (const PreparedWrite& write : transaction.writes)
        DRUMLIN_TRY(add(write.body));
      return {};
    };
    DRUMLIN_TRY(each_row<Prepared>(view_, keys_.all_prepared(), prepared));
    DRUMLIN_TRY(uploads());
    DRUMLIN_TRY(staged());
    DRUMLIN_TRY(packs());
    DRUMLIN_TRY(compare_shared());
    DRUMLIN_TRY(each_row<ObjectParts>(view_, keys_.all_parts_of_objects(),
                                      [&](Reader key, const ObjectParts&) -> Status {
                                        const std::string list(key.rest());
                                        if (!lists_.contains(list))
                                          say("nobody has the parts of an object:", index_in(list));
                                        return {};
                                      }));
    for (const auto& [number, count] : owners_) {
      if (count == 0) say("nobody has body", number);
      if (count > 1) say("several have body", number);
    }
    return wrong_;
  }

 private:
  void say(const char* what, uint64_t number) {
    if (wrong_.empty()) wrong_ = std::string(what) + " " + std::to_string(number);
  }
  static uint64_t index_in(std::string_view list) { return Reader(list).u64_be(); }
  void own(uint64_t number) {
    if (number == 0) return;  // an empty one
    const auto body = owners_.find(number);
    if (body == owners_.end()) return say("somebody has what is not there: body", number);
    ++body->second;
  }
  Status add(const BodyId& body) {
    // Only the first owner of a body counts as the owner of its parts.
    for (std::optional<BodyId> id = body; id && id->kind != BodyKind::kInline;) {
      if (++references_[keys_.shared(*id)] > 1) return {};
      if (id->kind == BodyKind::kLarge) {
        own(id->index);
        return {};
      }
      const std::string row = keys_.parts_of_object(*id);
      lists_.insert(row.substr(keys_.all_parts_of_objects().size()));
      DRUMLIN_ASSIGN(const auto list, read_value<ObjectParts>(view_, row, "parts of an object"));
      if (!list) say("an object without its parts:", id->index);
      if (!list) return {};
      for (const ObjectPart& part : list->parts)
        own(part.body);
      id = list->previous;
    }
    return {};
  }
  // A relocation takes the place of its body, and owns the local copy.
  Status relocations() {
    return each_row<Relocation>(view_, keys_.remote(Keys::RemoteRow::kRelocation),
                                [&](Reader, const Relocation& row) {
                                  const uint64_t number = row.body.number;
                                  if (owners_.contains(number) != (row.local == number))
                                    say("a relocation contradicts body", number);
                                  if (row.local != number) own(row.local);
                                  owners_[number] = 0;
                                  return Status();
                                });
  }
  Status compare_shared() {
    const std::string prefix = keys_.all_shared();
    DRUMLIN_TRY(each_row<SharedBody>(view_, prefix, [&](Reader key, const SharedBody& shared) {
      const std::string body(key.rest());
      if (std::exchange(references_[prefix + body], 1) != shared.owners || shared.owners < 2)
        say("the owners are miscounted of body", index_in(body));
      return Status();
    }));
    for (const auto& [row, count] : references_) {
      if (count > 1) say("several have body", index_in(row.substr(prefix.size())));
    }
    return {};
  }
  Status staged() {
    DRUMLIN_TRY(each_row<StagedItem>(
        view_, keys_.all_staged(), [&](Reader row, const StagedItem& item) -> Status {
          DRUMLIN_ASSIGN(const auto owned, body_of_staged(row.rest(), item));
          return owned ? add(owned->body) : Status();
        }));
    return each_row<CopiedPart>(view_, keys_.all_copied(), [&](auto, const CopiedPart& copy) {
      own(copy.body);
      return Status();
    });
  }
  Status packs() {
    return each_row<PackUse>(view_, keys_.packs(Keys::PackRow::kUse),
                             [&](Reader key, const PackUse&) {
                               own(key.u64_be());
                               return Status();
                             });
  }
  Status uploads() {
    std::set<uint64_t> open;
    DRUMLIN_TRY(
        each_row<Upload>(view_, keys_.all_uploads(), [&](Reader key, const Upload&) -> Status {
          (void)key.raw(key.remaining() - 8);
          open.insert(key.u64_be());
          return {};
        }));
    return each_row<Part>(view_, keys_.all_parts(), [&](Reader key, const Part& part) -> Status {
      const uint64_t upload = key.u64_be();
      if (!open.contains(upload)) say("a part of an upload that has ended:", upload);
      own(part.body);
      return {};
    });
  }

  const kv::View& view_;
  const Keys& keys_;
  std::map<uint64_t, int> owners_;            // how many each body has
  std::set<std::string, std::less<>> lists_;  // keys of the parts of objects, without their prefix
  std::map<std::string, uint32_t> references_;  // by Keys::shared()
  std::string wrong_;
};

}  // namespace

namespace {

// Each object with a time to live has its row, and there are no others.
Result<std::string> check_expiries(const kv::View& view, const Keys& keys) {
  std::set<std::string> expected;
  DRUMLIN_TRY(each_row<ObjectRecord>(
      view, keys.all_objects(), [&](Reader row, const ObjectRecord& object) -> Status {
        const uint64_t incarnation = row.u64_be();
        if (object.expires == WallTime()) return {};
        expected.insert(keys.expiry(object.expires, incarnation, row.rest()));
        return {};
      }));
  const std::string rows = keys.expiries();
  size_t found = 0;
  const auto cursor = view.cursor(rows, Keys::after_prefix(rows));
  for (; cursor->valid(); cursor->next(), ++found) {
    if (!expected.contains(std::string(cursor->key())))
      return std::string("an expiry of no object");
  }
  DRUMLIN_TRY(cursor->status());
  return std::string(found == expected.size() ? "" : "an object without a row for its expiry");
}

}  // namespace

Result<std::string> check_rows(const kv::View& view, const Keys& keys) {
  DRUMLIN_ASSIGN(std::string wrong, Owners(view, keys).run());
  if (wrong.empty()) {
    DRUMLIN_ASSIGN(wrong, check_versions(view, keys));
  }
  if (wrong.empty()) {
    DRUMLIN_ASSIGN(wrong, check_expiries(view, keys));
  }
  if (wrong.empty()) {
    DRUMLIN_ASSIGN(wrong, check_indexes(view, keys));
  }
  if (wrong.empty()) {
    DRUMLIN_ASSIGN(wrong, check_tiers(view, keys));
  }
  if (wrong.empty()) {
    DRUMLIN_ASSIGN(wrong, check_packs(view, keys));
  }
  if (wrong.empty()) {
    DRUMLIN_ASSIGN(const Stripes counted, count_stripes(view, keys));
    DRUMLIN_ASSIGN(const Stripes stored, read_stripes(view, keys));
    if (counted != stored) wrong = "a stripe set has wrong counts";
  }
  return wrong.empty() ? check_usage(view, keys) : wrong;
}

}  // namespace drumlin::shard
