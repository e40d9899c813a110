#include "shard/site/items.h"

#include <functional>

#include "base/hash/digest.h"
#include "shard/buckets/namespaces.h"
#include "shard/feed/rows.h"
#include "shard/indexes/rows.h"
#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

// Classes of rows: see keys.h.
constexpr std::string_view kRemovalRows("\x02\x00", 2);
constexpr char kRecordClass = 0x10;
constexpr char kBucketRowClass = 0x11;
constexpr char kFirstUsersClass = 0x12;
constexpr char kRegistryClass = 0x19;
constexpr char kLastUsersClass = 0x1e;
constexpr char kObjectClass = 0x20;
constexpr char kEventClass = 0x28;
constexpr char kConsumersClass = 0x2a;
constexpr size_t kNumberBytes = sizeof(uint64_t);
constexpr size_t kBeforeKey = 1 + kNumberBytes;  // in the name of a version
constexpr size_t kAfterKey = 1 + kNumberBytes;

Result<std::optional<std::string>> bucket_item(const kv::View& view, const Keys& keys,
                                               std::string_view stored) {
  DRUMLIN_ASSIGN(const BucketRow row, decode_value<BucketRow>(stored, "bucket row"));
  if (row.state == RowState::kTombstone) return std::optional<std::string>();
  BucketItem out{
      row.incarnation, row.epoch, row.state, row.versioning, row.retention, row.feed.until,
      row.rank_offset, {},        {}};
  DRUMLIN_ASSIGN(const ConsumerList consumers, read_consumers(view, keys, row.incarnation));
  for (const Consumer& each : consumers.each) {
    if (!each.name.starts_with(kBackupConsumer)) out.consumers.push_back(each.name);
  }
  DRUMLIN_ASSIGN(const IndexList indexes, read_indexes(view, keys, row.incarnation));
  for (const Index& each : indexes.each)
    out.indexes.emplace_back(each.spec, each.first_id());
  return std::optional(encode_value(out));
}

// Each site stores bodies where it likes, and fills in the terms of older values by itself.
uint64_t hash_of_version(std::string_view name, VersionItem item) {
  item.kept.object.body = {};
  item.kept.object.attributes.terms.clear();
  return xxh3(encode_value(item), xxh3(name));
}

// Merges the classes of rows that hold items. In each of them the order of rows is that of names.
class ItemLister {
 public:
  ItemLister(const kv::View& view, const Keys& keys, std::string_view after, std::string_view until,
             size_t limit)
      : view_(view), keys_(keys), after_(after), last_(until), limit_(limit) {}

  Status add_published() {
    DRUMLIN_TRY(walk(keys_.all(), std::max(after_, std::string(kRemovalRows)),
                     Keys::after_prefix(kRemovalRows), &ItemLister::of_row));
    DRUMLIN_TRY(walk(keys_.all(), std::max(after_, std::string(1, kRecordClass)),
                     std::string(1, kLastUsersClass + 1), &ItemLister::of_row));
    if (after_ >= std::string(1, kObjectClass + 1)) return {};
    const bool in_versions = kind_of_item(after_) == ItemKind::kVersion;
    const std::string whole = in_versions ? after_.substr(1) : "";
    const std::string key = in_versions ? whole.substr(0, whole.size() - kAfterKey) : "";
    DRUMLIN_TRY(walk(keys_.all_objects(), key, {}, &ItemLister::of_present));
    DRUMLIN_TRY(walk(keys_.all_versions(), whole, {}, &ItemLister::of_kept));
    return walk(keys_.all_null_versions(), key, {}, &ItemLister::of_null);
  }
  Status add_staged(uint64_t generation) {
    return walk(keys_.staged(generation), after_, std::string(1, kObjectClass + 1),
                &ItemLister::of_staged);
  }

  ItemList take(std::string_view until) {
    ItemList out;
    for (auto& [name, hash] : found_) {
      if (!last_.empty() && name > last_) break;
      if (!hash) continue;
      if (out.hashes.size() == limit_) {
        last_ = out.hashes.back().first;
        break;
      }
      out.hashes.emplace_back(name, *hash);
    }
    if (last_ != until) out.last = last_;
    return out;
  }

 private:
  struct Found {
    std::string name;              // empty: the row is listed by another class
    std::optional<uint64_t> hash;  // nullopt: there is no such item
  };
  using Parse = Result<Found> (ItemLister::*)(std::string_view rest, std::string_view value) const;

  // A class that has more than `limit_` rows left ends the page, since its next ones are not known.
  Status walk(const std::string& prefix, const std::string& first, const std::string& end,
              Parse parse) {
    if (!end.empty() && first >= end) return {};
    const auto cursor =
        view_.cursor(prefix + first, end.empty() ? Keys::after_prefix(prefix) : prefix + end);
    for (size_t count = 0; cursor->valid(); cursor->next()) {
      DRUMLIN_ASSIGN(Found row,
                     (this->*parse)(cursor->key().substr(prefix.size()), cursor->value()));
      if (row.name.empty() || row.name <= after_) continue;
      if (!last_.empty() && row.name > last_) break;
      found_[row.name] = row.hash;
      if (++count < limit_) continue;
      last_ = row.name;
      break;
    }
    return cursor->status();
  }

  Result<Found> of_row(std::string_view name, std::string_view value) const {
    const ItemKind kind = kind_of_item(name);
    if (kind == ItemKind::kMalformed) return Found{};
    if (kind != ItemKind::kBucketRow) return Found{std::string(name), xxh3(value, xxh3(name))};
    DRUMLIN_ASSIGN(const auto item, bucket_item(view_, keys_, value));
    if (!item) return Found{std::string(name), std::nullopt};
    return Found{std::string(name), xxh3(*item, xxh3(name))};
  }
  static Found version_found(std::string_view bucket_and_key, VersionItem item) {
    Reader in(bucket_and_key);
    const uint64_t incarnation = in.u64_be();
    std::string name = VersionName{incarnation, std::string(in.rest()), item.kept.object.id}.text();
    const uint64_t hash = hash_of_version(name, std::move(item));
    return {std::move(name), hash};
  }
  // NOLINTNEXTLINE(readability-convert-member-functions-to-static): it is a Parse
  Result<Found> of_present(std::string_view rest, std::string_view value) const {
    DRUMLIN_ASSIGN(ObjectRecord object, decode_value<ObjectRecord>(value, "object record"));
    return version_found(rest, {{std::move(object)}, true});
  }
  // The row of a "null" version lies at its rank, and so out of order.
  // NOLINTNEXTLINE(readability-convert-member-functions-to-static): it is a Parse
  Result<Found> of_kept(std::string_view rest, std::string_view value) const {
    DRUMLIN_ASSIGN(KeptVersion kept, decode_value<KeptVersion>(value, "version of an object"));
    if (kept.object.id == 0) return Found{};
    return version_found(rest.substr(0, rest.size() - kAfterKey), {std::move(kept), false});
  }
  Result<Found> of_null(std::string_view rest, std::string_view /*value*/) const {
    Reader in(rest);
    const uint64_t incarnation = in.u64_be();
    DRUMLIN_ASSIGN(auto found, find_version(view_, keys_, incarnation, std::string(in.rest()), 0));
    if (!found) return Found{};
    return version_found(rest, VersionItem::of(std::move(*found)));
  }
  // NOLINTNEXTLINE(readability-convert-member-functions-to-static): it is a Parse
  Result<Found> of_staged(std::string_view name, std::string_view value) const {
    DRUMLIN_ASSIGN(const StagedItem staged, decode_value<StagedItem>(value, "staged item"));
    if (!staged.value) return Found{std::string(name), std::nullopt};
    DRUMLIN_ASSIGN(const uint64_t hash, hash_of_item(name, *staged.value));
    return Found{std::string(name), hash};
  }

  const kv::View& view_;
  const Keys& keys_;
  const std::string after_;
  std::string last_;  // empty: no bound
  const size_t limit_;
  std::map<std::string, std::optional<uint64_t>> found_;
};

}  // namespace

uint64_t digest_of(const LargeBody& body) {
  std::string bytes;
  Writer writer(bytes);
  writer.u64(body.size);
  for (const uint32_t crc : body.crcs)
    writer.u32(crc);
  return xxh3(bytes);
}

ItemKind kind_of_item(std::string_view name) {
  if (name.empty()) return ItemKind::kMalformed;
  const char of_class = name.front();
  if (name.starts_with(kRemovalRows)) {
    // The key of a doubt, which follows the name of the remote, is empty.
    const size_t end = name.find('\0', kRemovalRows.size() + kNumberBytes);
    const bool has_key = end == std::string_view::npos || !name.substr(end + 1).starts_with('\0');
    return has_key ? ItemKind::kRemoval : ItemKind::kDoubt;
  }
  if (of_class == kRecordClass) return ItemKind::kBucketRecord;
  if (of_class == kBucketRowClass) return ItemKind::kBucketRow;
  if (of_class >= kFirstUsersClass && of_class <= kLastUsersClass && of_class != kRegistryClass)
    return ItemKind::kUsers;
  if (of_class == kConsumersClass && name.size() == kBeforeKey) return ItemKind::kAcks;
  if (of_class == kEventClass && name.size() == kBeforeKey + kNumberBytes + sizeof(uint32_t))
    return ItemKind::kEvent;
  const bool is_version = of_class == kObjectClass && name.size() > kBeforeKey + kAfterKey &&
                          name.find('\0', kBeforeKey) == name.size() - kAfterKey;
  return is_version ? ItemKind::kVersion : ItemKind::kMalformed;
}

uint64_t incarnation_of_doubt(std::string_view name) {
  return Reader(name.substr(kRemovalRows.size())).u64_be();
}

std::string item_of_event(uint64_t incarnation, const EventOrigin& origin) {
  std::string out(1, kEventClass);
  Writer writer(out);
  writer.u64_be(incarnation);
  writer.u64_be(origin.version);
  writer.u32_be(origin.number);
  return out;
}

VersionName VersionName::parse(std::string_view name) {
  return {Reader(name.substr(1)).u64_be(),
          std::string(name.substr(kBeforeKey, name.size() - kBeforeKey - kAfterKey)),
          ~Reader(name.substr(name.size() - kNumberBytes)).u64_be()};
}

std::string VersionName::text() const {
  std::string out(1, kObjectClass);
  Writer writer(out);
  writer.u64_be(incarnation);
  writer.raw(key);
  writer.u8(0);
  writer.u64_be(~id);
  return out;
}

Result<VersionItem> VersionItem::decode(std::string_view value, uint64_t id) {
  DRUMLIN_ASSIGN(VersionItem out, decode_value<VersionItem>(value, "version of the other site"));
  const ObjectRecord& object = out.kept.object;
  const bool sound = object.id == id && (object.value.empty() || object.has_value()) &&
                     (!out.kept.marker || (!out.present && object.size == 0));
  if (!sound) return Status(Code::kCorrupt, "a malformed version of the other site");
  return out;
}

uint64_t content_of(const ObjectRecord& object) {
  std::string bytes;
  Writer writer(bytes);
  writer.u64(object.size);
  writer.i64(unix_nanos(object.modified));
  writer.bytes(object.attributes.etag);
  writer.bytes(object.attributes.seal);
  writer.bytes(object.value);
  return xxh3(bytes);
}

Result<std::optional<ObjectRecord>> body_of_staged(std::string_view row, const StagedItem& staged) {
  const std::string_view name = row.substr(std::min(row.size(), kNumberBytes));
  if (!staged.owns_body || !staged.value || kind_of_item(name) != ItemKind::kVersion)
    return std::optional<ObjectRecord>();
  DRUMLIN_ASSIGN(VersionItem item, VersionItem::decode(*staged.value, VersionName::parse(name).id));
  return std::optional(std::move(item.kept.object));
}

Result<std::optional<std::string>> read_item(const kv::View& view, const Keys& keys,
                                             std::string_view name) {
  const ItemKind kind = kind_of_item(name);
  if (kind == ItemKind::kMalformed || is_for_consumers(kind)) return std::optional<std::string>();
  if (kind == ItemKind::kVersion) {
    const VersionName version = VersionName::parse(name);
    DRUMLIN_ASSIGN(auto found,
                   find_version(view, keys, version.incarnation, version.key, version.id));
    if (!found) return std::optional<std::string>();
    return std::optional(encode_value(VersionItem::of(std::move(*found))));
  }
  DRUMLIN_ASSIGN(auto row, view.get(keys.all() + std::string(name)));
  if (row && kind == ItemKind::kBucketRow) return bucket_item(view, keys, *row);
  return row;
}

Result<uint64_t> hash_of_item(std::string_view name, std::string_view value) {
  if (kind_of_item(name) != ItemKind::kVersion) return xxh3(value, xxh3(name));
  DRUMLIN_ASSIGN(VersionItem item, VersionItem::decode(value, VersionName::parse(name).id));
  return hash_of_version(name, std::move(item));
}

Result<ItemList> list_items(const kv::View& view, const Keys& keys,
                            std::optional<uint64_t> generation, std::string_view after,
                            std::string_view until, size_t limit) {
  ItemLister lister(view, keys, after, until, std::max<size_t>(limit, 1));
  DRUMLIN_TRY(lister.add_published());
  if (generation) DRUMLIN_TRY(lister.add_staged(*generation));
  return lister.take(until);
}

Result<std::string> BucketNames::of(uint64_t incarnation) {
  if (!names_) {
    std::map<uint64_t, std::string> names;
    DRUMLIN_TRY(each_row<BucketRow>(view_, keys_.row(""), [&](Reader name, const BucketRow& row) {
      names[row.incarnation] = name.rest();
      return Status();
    }));
    names_ = std::move(names);
  }
  const auto found = names_->find(incarnation);
  return found == names_->end() ? std::string() : found->second;
}

std::string describe_item(std::string_view name, std::string_view bucket) {
  const auto shown = [](std::string_view stored) {
    return is_namespace(stored) ? "namespace " + std::string(namespace_of_bucket(stored))
                                : "bucket " + std::string(stored);
  };
  switch (kind_of_item(name)) {
    case ItemKind::kVersion:
      return "key \"" + VersionName::parse(name).key + "\" in " +
             (bucket.empty() ? "a deleted bucket" : shown(bucket));
    case ItemKind::kBucketRow:
    case ItemKind::kBucketRecord:
      return shown(name.substr(1));
    case ItemKind::kUsers:
      return "users, keys or policies";
    case ItemKind::kRemoval:
      return "a delete that waits for bucket replication";
    case ItemKind::kDoubt:
      return "a change that bucket replication may have to check";
    case ItemKind::kAcks:
      return "the progress of consumers";
    case ItemKind::kEvent:
      return "an event";
    case ItemKind::kMalformed:
      break;
  }
  return "a malformed item";
}

}  // namespace drumlin::shard
