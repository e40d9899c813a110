// Lists of versions: the present objects and the kept versions, merged by key.

#include "shard/codec.h"
#include "shard/objects/listing.h"
#include "shard/objects/versions.h"
#include "shard/read_value.h"

namespace drumlin::shard {
namespace {

class VersionLister {
 public:
  VersionLister(const Source& from, const ListPartition& request)
      : from_(from),
        request_(request),
        present_base_(from.keys.objects(request.incarnation)),
        kept_base_(from.keys.versions(request.incarnation)) {}

  Result<bool> run(ListPartitionReply& reply) {
    std::vector<ListedKey>& out = reply.items;
    DRUMLIN_ASSIGN(const bool any, begin());
    if (!any) return true;
    size_t bytes = 0;
    while (out.size() < request_.limit && (present_->valid() || kept_->valid())) {
      // A failed cursor looks exhausted, and the list would go on without its rows.
      DRUMLIN_TRY(status());
      if (out.size() == kMaxListedKeys || bytes >= from_.max_listed_bytes) return false;
      const bool is_present = present_->valid() && (!kept_->valid() || present_key() <= kept_key());
      const std::string key(is_present ? present_key() : kept_key());
      if (!key.starts_with(request_.prefix)) break;
      ListedKey item;
      if (const auto cut = group_in(request_, key)) {
        const std::string group = key.substr(0, *cut);
        item = listed_prefix(group, reply.texts);
        present_->seek(Keys::after_prefix(present_base_ + group));
        kept_->seek(Keys::after_prefix(kept_base_ + group));
        // `after` may lie inside a group: the group itself does not come after it.
        if (item.key <= request_.after) continue;
      } else {
        DRUMLIN_ASSIGN(item,
                       is_present ? take_present(key, reply.texts) : take_kept(key, reply.texts));
        last_ = key;
      }
      bytes += bytes_of(item);
      out.push_back(item);
    }
    DRUMLIN_TRY(status());
    return true;
  }

 private:
  static constexpr size_t kRankBytes = 9;  // with the zero before it

  Status status() const {
    DRUMLIN_TRY(present_->status());
    return kept_->status();
  }
  std::string_view present_key() const { return present_->key().substr(present_base_.size()); }
  std::string_view kept_key() const {
    const std::string_view row = kept_->key().substr(kept_base_.size());
    return row.substr(0, row.size() - kRankBytes);
  }

  Result<bool> begin() {
    const auto first = first_listed(request_);
    if (!first) return false;
    std::string present_first = present_base_ + *first;
    // A kept version's row has a zero behind the key. Keys have none, so a zero in `first` means
    // that the key before it is done, with all its versions.
    const size_t zero = first->find('\0');
    std::string kept_first = kept_base_ + first->substr(0, zero);
    if (zero != std::string::npos) kept_first += '\1';
    DRUMLIN_ASSIGN(const auto rank, last_rank());
    if (rank && request_.after >= request_.prefix) {
      kept_first = from_.keys.version(request_.incarnation, request_.after, *rank - 1);
      // If later versions were deleted since, the next one is the present object by now.
      const std::string row = present_base_ + request_.after;
      DRUMLIN_ASSIGN(const auto now, read_value<ObjectRecord>(from_.view, row, "object record"));
      if (now && rank_of(*now) < *rank) present_first = row;
      // Or it is a delete marker, which is then the latest version although it is not listed first.
      DRUMLIN_ASSIGN(const auto kept,
                     latest_kept(from_.view, from_.keys, request_.incarnation, request_.after));
      if (now || (kept && kept->rank >= rank)) last_ = request_.after;
    }
    present_ = from_.view.cursor(present_first, Keys::after_prefix(present_base_));
    kept_ = from_.view.cursor(kept_first, Keys::after_prefix(kept_base_));
    return true;
  }

  // The rank of the last listed version of the key `after`. nullopt: that key is done.
  Result<std::optional<uint64_t>> last_rank() const {
    const ListPartition::Versions& versions = *request_.versions;
    if (versions.after_rank || !versions.after_id || *versions.after_id != 0) {
      return versions.after_rank ? versions.after_rank : versions.after_id;
    }
    DRUMLIN_ASSIGN(const auto found,
                   find_version(from_.view, from_.keys, request_.incarnation, request_.after, 0));
    // If it was deleted since, versions may be listed again, and none is left out.
    if (!found) return std::optional(UINT64_MAX);
    return std::optional(found->rank.value_or(rank_of(found->version.object)));
  }

  Result<ListedKey> take_present(std::string_view key, Arena& texts) {
    DRUMLIN_ASSIGN(const ObjectRecord object,
                   decode_value<ObjectRecord>(present_->value(), "object record"));
    const ListedVersion of{object.id, rank_of(object), false, true};
    present_->next();
    ListedKey item = listed(key, object, texts);
    DRUMLIN_TRY(add_restore(from_, request_, object.label, object.body, item));
    item.source_id = texts.copy(object.source_id);
    item.of = of;
    return item;
  }
  Result<ListedKey> take_kept(std::string_view key, Arena& texts) {
    DRUMLIN_ASSIGN(const KeptVersion kept,
                   decode_value<KeptVersion>(kept_->value(), "version of an object"));
    const uint64_t rank = ~Reader(kept_->key().substr(kept_->key().size() - 8)).u64_be();
    const ListedVersion of{kept.object.id, rank, kept.marker, last_ != key};
    kept_->next();
    ListedKey item = listed(key, kept.object, texts);
    DRUMLIN_TRY(add_restore(from_, request_, kept.object.label, kept.object.body, item));
    item.replaced = kept.replaced;
    item.source_id = texts.copy(kept.object.source_id);
    item.of = of;
    return item;
  }

  const Source& from_;
  const ListPartition& request_;
  const std::string present_base_;
  const std::string kept_base_;
  std::unique_ptr<kv::Cursor> present_;
  std::unique_ptr<kv::Cursor> kept_;
  std::optional<std::string> last_;  // the key whose latest version has been passed
};

}  // namespace

Result<bool> list_versions(const Source& from, const ListPartition& request,
                           ListPartitionReply& out) {
  return VersionLister(from, request).run(out);
}

}  // namespace drumlin::shard
