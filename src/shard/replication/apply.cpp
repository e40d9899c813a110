#include "shard/replication/apply.h"

#include <algorithm>

#include "base/hash/digest.h"
#include "base/search.h"
#include "base/text/uri.h"
#include "shard/apply.h"
#include "shard/feed/apply.h"
#include "shard/feed/rows.h"
#include "shard/objects/kept_versions.h"
#include "shard/replication/rules.h"
#include "shard/txn/codec.h"

namespace drumlin::shard {
namespace {

constexpr size_t kMaxForgottenRemovals = 500;

// As at Amazon, what lifecycle rules delete stays at the destination.
bool is_passed_on(const Author& author) {
  return author.means != Author::Means::kRule && author.means != Author::Means::kReplica;
}

Result<bool> is_destination(const kv::View& view, const Keys& keys, uint64_t incarnation,
                            std::string_view remote) {
  DRUMLIN_ASSIGN(const ConsumerList consumers, read_consumers(view, keys, incarnation));
  return find_named(consumers.each, std::string(kReplicationConsumer).append(remote)) != nullptr;
}

void replace_receipt(ObjectRecord& version, const CopyReceipt& receipt) {
  const auto found = std::ranges::find(version.receipts, receipt.remote, &CopyReceipt::remote);
  if (found == version.receipts.end()) {
    version.receipts.push_back(receipt);
  } else {
    *found = receipt;
  }
}

// A version that has failed is tried again each hour, but only its first failure is news.
Status note_outcome(Context& c, const ObjectName& name, const KeptVersion& version,
                    const CopyReceipt& receipt) {
  const CopyReceipt* const before = receipt_for(version.object, receipt.remote);
  const bool is_news = receipt.failed ? before == nullptr || !before->failed
                                      : before == nullptr || *before != receipt;
  if (!is_news) return {};
  return record_notice(c, name, version,
                       receipt.failed ? Event::What::kCopyFailed : Event::What::kCopied,
                       {receipt.remote});
}

// A destination puts each new copy on top, so the later versions must be copied again. Returns
// whether there were any.
Result<bool> bury_later_copies(Context& c, const NoteCopy& note) {
  const ObjectName name = ObjectName::of(note);
  std::vector<FoundVersion> later;
  DRUMLIN_ASSIGN(FoundObject present, read_object(c, name));
  if (present && rank_of(*present) > note.rank) later.push_back({{std::move(*present)}, {}});
  {
    const auto cursor = c.rows.cursor(c.keys.versions_of(note.incarnation, note.key),
                                      c.keys.version(note.incarnation, note.key, note.rank));
    for (; cursor->valid(); cursor->next()) {
      DRUMLIN_ASSIGN(KeptVersion kept, decode_value<KeptVersion>(cursor->value(), "version"));
      const CopyReceipt* const receipt = receipt_for(kept.object, note.receipt.remote);
      if (receipt == nullptr || receipt->ids.empty() || receipt->buried) continue;
      const uint64_t rank = ~Reader(cursor->key().substr(cursor->key().size() - 8)).u64_be();
      later.push_back({std::move(kept), rank});
    }
    DRUMLIN_TRY(cursor->status());
  }
  bool any = false;
  for (FoundVersion& found : later) {
    for (CopyReceipt& receipt : found.version.object.receipts) {
      if (receipt.remote != note.receipt.remote || receipt.ids.empty() || receipt.buried) continue;
      any = receipt.buried = true;
      rewrite_version(c, name, found);
    }
  }
  return any;
}

std::string row_of_doubt(const Keys& keys, uint64_t incarnation, std::string_view remote,
                         const Doubt& doubt) {
  std::string out = keys.doubts(incarnation, remote);
  Writer writer(out);
  writer.u64_be(static_cast<uint64_t>(unix_nanos(doubt.change.time)));
  writer.u64_be(xxh3(encode_value(doubt)));
  return out;
}

// It has what is needed to recognise a copy of the version.
Doubt doubt_of_deleted(const Context& c, const ObjectName& name, const KeptVersion& version) {
  Doubt out;
  out.change.what = Event::What::kVersionDeleted;
  out.change.by.means = c.author.means;
  out.change.key = name.key;
  out.change.version = version.object.version;
  out.change.named = NamedVersion{version.object.id, version.marker};
  out.change.etag = version.object.attributes.etag;
  out.change.size = version.object.size;
  return out;
}

}  // namespace

void add_doubt(Context& c, uint64_t incarnation, std::string_view remote, Doubt doubt) {
  if (c.state.level < kDoubts) return;
  doubt.change.time = c.date();
  c.write(row_of_doubt(c.keys, incarnation, remote, doubt), doubt);
}

void await_copies(const Context& c, const BucketRow& row, ObjectRecord& version, bool marker) {
  if (row.capture.destinations.empty() || is_replica(version.attributes)) return;
  for (const std::string& remote : row.capture.destinations) {
    if (marker && receipt_for(version, remote) != nullptr) continue;  // from a backup
    version.receipts.push_back({.remote = remote, .skipped = marker && !is_passed_on(c.author)});
  }
}

Status note_removal(Context& c, const ObjectName& name, const KeptVersion& version) {
  DRUMLIN_ASSIGN(const auto row, c.bucket_row(name.bucket));
  if (!row || is_replica(version.object.attributes)) return {};
  for (const std::string& remote : row->capture.destinations) {
    const CopyReceipt* const receipt = receipt_for(version.object, remote);
    // Lifecycle rules delete a version without a copy only if no rule would send it.
    if (c.author.means != Author::Means::kRule || (receipt != nullptr && !receipt->ids.empty()))
      add_doubt(c, name.incarnation, remote, doubt_of_deleted(c, name, version));
    if (!is_passed_on(c.author)) continue;
    Removal removal{{}, version.marker};
    removal.object.id = version.object.id;
    removal.object.attributes.tags = version.object.attributes.tags;
    if (receipt != nullptr) removal.object.receipts = {*receipt};
    c.write(c.keys.removal(name.incarnation, remote, name.key, version.object.id), removal);
  }
  return {};
}

Result<Reply> apply(Context& c, const NoteCopy& note) {
  CopyReceipt receipt = note.receipt;
  if (c.state.level < kSharedParts) receipt.etag.clear();  // an earlier release would drop it
  DRUMLIN_ASSIGN(auto found, find_version(c.rows, c.keys, note.incarnation, note.key, note.id));
  if (found && rank_of(found->version.object) == note.rank) {
    DRUMLIN_TRY(note_outcome(c, ObjectName::of(note), found->version, receipt));
    replace_receipt(found->version.object, receipt);
    rewrite_version(c, ObjectName::of(note), *found);
  } else {
    const std::string row =
        c.keys.removal(note.incarnation, note.receipt.remote, note.key, note.id);
    DRUMLIN_ASSIGN(auto removal, c.read<Removal>(row, "removal"));
    if (!removal) return reply_of(Code::kNotFound, Detail::kNone, c.index());
    probe(c.probes, "replication.deleted_during_copy");
    replace_receipt(removal->object, receipt);
    c.write(row, *removal);
  }
  DRUMLIN_ASSIGN(const bool buried, note.on_top ? bury_later_copies(c, note) : Result<bool>(false));
  return reply_of(Code::kOk, buried ? Detail::kCut : Detail::kNone, c.index());
}

Result<Reply> apply(Context& c, const ForgetRemovals& forget) {
  for (const uint64_t id : forget.ids)
    c.rows.remove(c.keys.removal(forget.incarnation, forget.remote, forget.key, id));
  Reply reply = reply_of(Code::kOk, Detail::kNone, c.index());
  DRUMLIN_ASSIGN(const bool needed,
                 is_destination(c.rows, c.keys, forget.incarnation, forget.remote));
  if (needed || !forget.key.empty()) return reply;
  const std::string rows = c.keys.removals(forget.incarnation, forget.remote);
  const auto cursor = c.rows.cursor(rows, Keys::after_prefix(rows));
  for (size_t n = 0; cursor->valid() && n < kMaxForgottenRemovals; cursor->next(), ++n)
    c.rows.remove(cursor->key());
  DRUMLIN_TRY(cursor->status());
  if (cursor->valid()) reply.detail = Detail::kCut;
  return reply;
}

Result<Reply> apply(Context& c, const ChangeDoubts& change) {
  for (const Doubt& each : change.forgotten)
    c.rows.remove(row_of_doubt(c.keys, change.incarnation, change.remote, each));
  for (const Doubt& each : change.added)
    add_doubt(c, change.incarnation, change.remote, each);
  return reply_of(Code::kOk, Detail::kNone, c.index());
}

Result<std::vector<ForgetRemovals>> removals_to_forget(const kv::View& view, const Keys& keys) {
  std::vector<ForgetRemovals> out;
  const std::string rows = keys.remote(Keys::RemoteRow::kRemoval);
  const auto cursor = view.cursor(rows, Keys::after_prefix(rows));
  while (cursor->valid()) {
    Reader key(cursor->key().substr(rows.size()));
    const uint64_t incarnation = key.u64_be();
    const std::string remote(cut(key.rest(), '\0').first);
    DRUMLIN_ASSIGN(const bool needed, is_destination(view, keys, incarnation, remote));
    if (!needed) out.push_back({incarnation, remote});
    cursor->seek(Keys::after_prefix(keys.removals(incarnation, remote)));
  }
  DRUMLIN_TRY(cursor->status());
  return out;
}

}  // namespace drumlin::shard
