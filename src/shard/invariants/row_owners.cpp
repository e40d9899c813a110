#include "shard/invariants/row_owners.h"

#include <algorithm>
#include <map>
#include <utility>

#include "base/hash/digest.h"
#include "bodies/keys/piece_key.h"
#include "shard/indexes/rows.h"
#include "shard/objects/versions.h"
#include "shard/read_value.h"
#include "shard/txn/codec.h"
#include "shard/users/codec.h"

namespace drumlin::shard {
namespace {

class RowOwners {
 public:
  RowOwners(const kv::View& view, const Keys& keys,
            const std::optional<std::set<uint64_t>>& recorded)
      : view_(view), keys_(keys), recorded_(recorded) {}

  // One pass is enough, because the owners of a class of rows are in lower classes.
  Result<std::string> run() {
    const auto cursor = view_.cursor(keys_.all(), Keys::after_prefix(keys_.all()));
    for (; cursor->valid(); cursor->next()) {
      DRUMLIN_ASSIGN(const bool owned, is_owned(*cursor));
      if (!owned) return "no owner for row " + hex(cursor->key().substr(Keys::kPrefixBytes));
    }
    DRUMLIN_TRY(cursor->status());
    for (const auto& [body, stored] : inline_bodies_) {
      if (!stored) return "no row for the inline body of entry " + std::to_string(body.first);
    }
    for (const auto& [incarnation, row] : buckets_) {
      if (row.feed.bytes == event_bytes_[incarnation]) continue;
      return "bucket " + std::to_string(incarnation) + " has other events than its row counts";
    }
    return std::string();
  }

 private:
  Result<bool> is_owned(const kv::Cursor& row) {
    Reader key(row.key().substr(Keys::kPrefixBytes));
    const uint8_t of_class = key.u8();
    switch (of_class) {
      case 0x00:  // check_rows.h finds their owners
        if (key.u8() == static_cast<uint8_t>(Keys::PackRow::kMember))
          packed_.insert({key.u64_be(), key.u32_be()});
        return true;
      case 0x01:  // the shard's own records
      case 0x05:
      case 0x09:
      case 0x0a:
      case 0x0b:
        return key.done();
      case 0x03:  // loaded into memory: see Shard::compare_with_rows()
      case 0x04:
      case 0x07:
      case 0x21:  // dropped by the leader
      case 0x0f:  // a standby keeps the parts of an upload as long as its primary does
      case 0x0c:  // see check_rows.h
      case 0x02:
      case 0x22:
      case 0x23:
      case 0x25:
      case 0x29:
      case 0x2f:
        return true;
      case 0x06:
        return add_prepared(row.value());
      case 0x08:
        return is_owned_dependency(key.u64_be());
      case 0x11:
        return add_bucket(row.value());
      case 0x30:
        return is_owned_piece(row.key());
      default:
        break;
    }
    if (of_class >= 0x10 && of_class <= 0x1f) {
      return keys_.shard() == 0 ? in_catalogue(of_class, key, row.value()) : false;
    }
    return in_bucket(of_class, key, row.value());
  }

  Result<bool> in_catalogue(uint8_t of_class, Reader key, std::string_view value) {
    if (of_class == 0x10) {
      DRUMLIN_ASSIGN(const BucketRecord record, decode_value<BucketRecord>(value, "bucket record"));
      ++records_[record.owner];
      return exists(record.owner);
    }
    if (of_class == 0x12) {
      DRUMLIN_ASSIGN(const UserRecord user, decode_value<UserRecord>(value, "user record"));
      DRUMLIN_ASSIGN(const auto named,
                     read_value<UserRef>(view_, keys_.user_name(user.name), "user"));
      return named && named->id == user.id;
    }
    if (of_class == 0x13 || of_class == 0x14) {
      DRUMLIN_ASSIGN(const UserRef of, decode_value<UserRef>(value, "index of users"));
      DRUMLIN_ASSIGN(const auto user, read_value<UserRecord>(view_, keys_.user(of.id), "user"));
      const std::string_view name = key.rest();
      const auto is_it = [&](const AccessKey& each) { return each.id == name; };
      return user &&
             (of_class == 0x13 ? user->name == name : std::ranges::any_of(user->keys, is_it));
    }
    if (of_class == 0x16) {
      DRUMLIN_ASSIGN(const BucketCount count, decode_value<BucketCount>(value, "count of buckets"));
      const uint64_t owner = key.u64_be();
      return count.buckets == records_[owner] ? exists(owner) : false;
    }
    return true;  // policies and groups stay until a client deletes them
  }

  // The keys of these classes begin with the incarnation of a bucket.
  Result<bool> in_bucket(uint8_t of_class, Reader key, std::string_view value) {
    const uint64_t incarnation = key.u64_be();
    const auto bucket = buckets_.find(incarnation);
    if (bucket == buckets_.end()) return false;
    const BucketRow& row = bucket->second;
    switch (of_class) {
      case 0x20: {
        DRUMLIN_ASSIGN(const ObjectRecord object, decode_value<ObjectRecord>(value, "object"));
        return row.state == RowState::kOpen && add_body(object.body, object.body_bytes());
      }
      case 0x24:
        return row.state != RowState::kTombstone;
      case 0x26: {
        DRUMLIN_ASSIGN(const KeptVersion kept, decode_value<KeptVersion>(value, "version"));
        return row.state == RowState::kOpen && add_body(kept.object.body, kept.object.body_bytes());
      }
      case 0x27: {
        const std::string version = keys_.version(incarnation, key.rest(), Reader(value).u64());
        DRUMLIN_ASSIGN(const auto kept, read_value<KeptVersion>(view_, version, "version"));
        return kept && kept->object.id == 0;
      }
      case 0x28:  // a tombstone keeps them for readers of the feed
        event_bytes_[incarnation] += value.size();
        return true;
      case 0x2a:
        return row.state != RowState::kTombstone && row.capture.consumed;
      case 0x2b:
        return row.state != RowState::kTombstone && row.indexed;
      case 0x2c: {
        DRUMLIN_ASSIGN(const IndexList list, read_indexes(view_, keys_, incarnation));
        return std::ranges::count(list.each, key.u64_be(), &Index::id) > 0;
      }
      case 0x2d: {
        DRUMLIN_ASSIGN(const ObjectRecord held, decode_value<ObjectRecord>(value, "held body"));
        return row.capture.backed_up && row.capture.saved < held.version &&
               add_body(held.body, held.body_bytes());
      }
      case 0x2e:
        return is_owned_source_id(incarnation, key.rest(), Reader(value).u64());
      default:
        return false;
    }
  }

  Result<bool> is_owned_source_id(uint64_t incarnation, std::string_view rest, uint64_t id) const {
    const size_t end = rest.find('\0');
    if (end == std::string_view::npos) return false;
    DRUMLIN_ASSIGN(const auto found,
                   find_version(view_, keys_, incarnation, std::string(rest.substr(0, end)), id));
    return found && found->version.object.source_id == rest.substr(end + 1);
  }

  Result<bool> exists(uint64_t user) const {
    if (user == kRootUser) return true;
    DRUMLIN_ASSIGN(const auto record, view_.get(keys_.user(user)));
    return record.has_value();
  }

  // A tombstone stays for good, to refuse late commands.
  Result<bool> add_bucket(std::string_view value) {
    DRUMLIN_ASSIGN(const BucketRow row, decode_value<BucketRow>(value, "bucket row"));
    buckets_[row.incarnation] = row;
    return row.state == RowState::kTombstone || !recorded_ || recorded_->contains(row.incarnation);
  }

  // The one class that comes before its owners.
  Result<bool> is_owned_dependency(uint64_t incarnation) const {
    bool found = false;
    DRUMLIN_TRY(each_row<BucketRow>(view_, keys_.row(""), [&](auto, const BucketRow& row) {
      found = found || (row.incarnation == incarnation && row.state != RowState::kTombstone);
      return Status();
    }));
    return found;
  }

  Result<bool> add_prepared(std::string_view value) {
    DRUMLIN_ASSIGN(const Prepared prepared, decode_value<Prepared>(value, "prepared transaction"));
    return std::ranges::all_of(prepared.writes, [this](const PreparedWrite& write) {
      return add_body(write.body, write.body_bytes());
    });
  }

  // False if the body has an owner already.
  bool add_body(const BodyId& body, uint64_t size) {
    if (body.kind != BodyKind::kInline || size == 0) return true;
    const std::pair id(body.index, body.ordinal);
    return inline_bodies_.emplace(id, packed_.contains(id)).second;
  }

  bool is_owned_piece(std::string_view key) {
    const auto piece = bodies::PieceKey::decode(key);
    if (!piece) return false;
    const auto body = inline_bodies_.find({piece->body.index, piece->body.n});
    if (body == inline_bodies_.end() || packed_.contains(body->first)) return false;
    body->second = true;
    return true;
  }

  const kv::View& view_;
  const Keys& keys_;
  const std::optional<std::set<uint64_t>>& recorded_;
  std::map<uint64_t, BucketRow> buckets_;     // by incarnation
  std::map<uint64_t, uint64_t> event_bytes_;  // the same
  std::map<uint64_t, uint64_t> records_;      // number of buckets, by owner
  // By index and ordinal: whether a piece or a member row was found.
  std::map<std::pair<uint64_t, uint32_t>, bool> inline_bodies_;
  std::set<std::pair<uint64_t, uint32_t>> packed_;
};

}  // namespace

Result<std::set<uint64_t>> recorded_buckets(const kv::View& view, const Keys& catalogue) {
  std::set<uint64_t> out;
  DRUMLIN_TRY(
      each_row<BucketRecord>(view, catalogue.records(), [&](auto, const BucketRecord& each) {
        out.insert(each.incarnation);
        return Status();
      }));
  return out;
}

Result<std::string> check_row_owners(const kv::View& view, const Keys& keys,
                                     const std::optional<std::set<uint64_t>>& recorded) {
  return RowOwners(view, keys, recorded).run();
}

std::string first_row_of(const BodyId& body, uint32_t generation) {
  return bodies::PieceKey{{body.shard, generation, body.index, body.ordinal}, 0}.encode();
}

}  // namespace drumlin::shard
