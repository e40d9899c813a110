#include "salvage/owners.h"

#include <fmt/format.h>

#include <utility>

#include "shard/large/codec.h"
#include "shard/objects/versions.h"
#include "shard/site/items.h"
#include "shard/txn/codec.h"

namespace drumlin::salvage {
namespace {

class OwnerList {
 public:
  OwnerList(const ShardRows& rows, std::map<uint64_t, std::string> buckets)
      : rows_(rows), keys_(rows.keys), buckets_(std::move(buckets)) {}

  Result<std::vector<Owner>> run() {
    DRUMLIN_TRY(rows_.each<shard::ObjectRecord>(
        keys_.all_objects(), [&](const std::string& row, Reader rest, const auto& object) {
          const uint64_t incarnation = rest.u64_be();
          add(row, incarnation, std::string(rest.rest()), "", object);
          return Status();
        }));
    DRUMLIN_TRY(rows_.each<shard::KeptVersion>(
        keys_.all_versions(), [&](const std::string& row, Reader rest, const auto& kept) {
          const NumberedKey at(rest);
          if (!kept.marker) add(row, at.incarnation, at.key, ", an earlier version", kept.object);
          return Status();
        }));
    DRUMLIN_TRY(rows_.each<shard::ObjectRecord>(
        keys_.all_held(), [&](const std::string& row, Reader rest, const auto& held) {
          add(row, rest.u64_be(), "", ", a deleted object that waits for a backup or a reader",
              held);
          return Status();
        }));
    DRUMLIN_TRY(rows_.each<shard::Prepared>(
        keys_.all_prepared(), [&](const std::string& row, Reader, const auto& prepared) {
          for (const shard::PreparedWrite& write : prepared.writes) {
            if (write.kind != shard::Operation::Kind::kPut) continue;
            add(row, write.incarnation, write.key, ", in an open transaction", write);
          }
          return Status();
        }));
    DRUMLIN_TRY(add_staged());
    DRUMLIN_TRY(rows_.each<shard::Upload>(keys_.all_uploads(),
                                          [&](const std::string&, Reader rest, const auto& upload) {
                                            return add_parts(NumberedKey(rest), upload);
                                          }));
    return std::move(owners_);
  }

 private:
  std::string name_of(uint64_t incarnation, const std::string& key) const {
    const auto bucket = buckets_.find(incarnation);
    return fmt::format("{}/{}", bucket == buckets_.end() ? "(unknown bucket)" : bucket->second,
                       key);
  }
  template <typename Object>
  void add(const std::string& row, uint64_t incarnation, const std::string& key, const char* what,
           const Object& object) {
    owners_.push_back({row, name_of(incarnation, key) + what, key, object.body, object.body_bytes(),
                       !object.attributes.seal.empty(), object.attributes.etag, incarnation});
  }
  Status add_staged() {
    DRUMLIN_TRY(rows_.each<shard::StagedItem>(
        keys_.all_staged(), [&](const std::string& row, Reader rest, const auto& item) -> Status {
          DRUMLIN_ASSIGN(const auto owned, shard::body_of_staged(Reader(rest).rest(), item));
          if (!owned) return {};
          rest.u64_be();  // the generation
          const auto name = shard::VersionName::parse(rest.rest());
          add(row, name.incarnation, name.key, ", of the primary and not published yet", *owned);
          return {};
        }));
    const std::string name = "an object of the primary that is not published yet";
    return rows_.each<shard::CopiedPart>(
        keys_.all_copied(), [&](const std::string& row, Reader, const shard::CopiedPart& copy) {
          const shard::BodyId body{keys_.shard(), copy.body, shard::BodyKind::kLarge, 0};
          owners_.push_back({row, name, {}, body, copy.size, false, {}});
          return Status();
        });
  }
  Status add_parts(const NumberedKey& at, const shard::Upload& upload) {
    return rows_.each<shard::Part>(
        keys_.parts(at.number), [&](const std::string& row, Reader, const shard::Part& part) {
          const std::string name = fmt::format("{}, part {} of an upload that has not ended",
                                               name_of(at.incarnation, at.key), part.number);
          const shard::BodyId body{keys_.shard(), part.body, shard::BodyKind::kLarge, 0};
          owners_.push_back(
              {row, name, at.key, body, part.size, !upload.attributes.seal.empty(), part.etag});
          return Status();
        });
  }

  const ShardRows& rows_;
  const shard::Keys& keys_;
  const std::map<uint64_t, std::string> buckets_;
  std::vector<Owner> owners_;
};

}  // namespace

Result<std::map<uint64_t, std::string>> bucket_names(const ShardRows& rows) {
  std::map<uint64_t, std::string> names;
  DRUMLIN_TRY(rows.each<shard::BucketRow>(
      rows.keys.row(""), [&](const std::string&, Reader name, const shard::BucketRow& row) {
        names.emplace(row.incarnation, name.rest());
        return Status();
      }));
  return names;
}

Result<std::vector<Owner>> owners_in(const ShardRows& rows) {
  DRUMLIN_ASSIGN(auto buckets, bucket_names(rows));
  return OwnerList(rows, std::move(buckets)).run();
}

}  // namespace drumlin::salvage
