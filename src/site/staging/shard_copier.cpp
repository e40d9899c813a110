#include "site/staging/shard_copier.h"

#include <algorithm>
#include <set>
#include <utility>

#include "shard/buckets/namespaces.h"
#include "shard/site/items.h"

namespace drumlin::site {
namespace {

using shard::SiteItem;
using State = shard::SitePage::State;

constexpr uint64_t kPageBytes = uint64_t{1} << 20U;
constexpr uint64_t kSmallestPageBytes = uint64_t{16} << 10U;
// A page that differs costs 8 bytes for each of its items.
constexpr uint32_t kComparedAtOnce = 256;
constexpr uint32_t kPagesBetweenSaves = 64;
constexpr Duration kTransactionPoll = 20ms;
constexpr Duration kTransactionTimeout = 5s;  // of those pauses; a resolver is faster
constexpr size_t kMaxExamples = 10;

}  // namespace

// With a small budget, the pages of all shards together must not exceed it for long.
uint64_t ShardCopier::page_bytes() const {
  const uint64_t budget = s_.site.record.bytes_per_s;
  const uint64_t usual =
      budget == 0 ? kPageBytes : std::clamp(budget / kShardsAtOnce, kSmallestPageBytes, kPageBytes);
  return s_.c.runtime.buggify("site.small_pages", usual, uint64_t{1}, uint64_t{2000});
}

// The state of the page is kOk or kGap.
template <typename Query>
Result<shard::SitePage> ShardCopier::ask_primary(Query query, std::deque<std::string>& bytes) {
  query.reader = {s_.site.record.epoch, progress_.horizon};
  DRUMLIN_ASSIGN(std::string answer, s_.fetch(AskShard<Query>{shard_, std::move(query)}));
  DRUMLIN_ASSIGN(shard::SitePage page,
                 decode_value<shard::SitePage>(bytes.emplace_back(std::move(answer)),
                                               "answer of the primary"));
  if (page.state == State::kNotPrimary)
    return Status(Code::kUnavailable, "the other site is not the primary at present");
  other_history_ = page.state == State::kOtherHistory;
  if (other_history_) {
    s_.c.runtime.probe("site.other_history");
    // A promotion needs a complete copy, and a detachment drops what is only staged.
    const char* const keep =
        s_.site.moment.exists()
            ? "Keep them with `drumlin admin site promote`"
            : "Its copy is not complete: keep what it had before that began with `drumlin admin "
              "site detach`";
    return Status(Code::kFailedPrecondition,
                  "shard " + std::to_string(shard_) +
                      " of the primary has gone back to an earlier state, or cannot prove that it "
                      "has not. This standby may have writes that it has lost. " +
                      keep +
                      ", or give them up with `drumlin admin site follow URL --discard-lost`");
  }
  return page;
}

Result<shard::Reply> ShardCopier::write(shard::Stage command) {
  command.step = steps_;
  Result<shard::Reply> reply = s_.write(shard_, std::move(command));
  if (reply.ok()) ++steps_;
  return reply;
}

// The shard must know of it before it goes on: it then counts no differences, and drops useless
// copies at the end. If the write fails, the next cycle meets the gap again.
Status ShardCopier::begin_comparison() {
  const shard::CopyProgress next{"", {}, progress_.horizon};
  DRUMLIN_TRY(write({s_.revision(), {}, {}, next}).status());
  progress_ = next;
  return {};
}

Status ShardCopier::compare() {
  for (uint64_t count = 0; progress_.scan;) {
    const std::string after = *progress_.scan;
    DRUMLIN_TRY(compare_page(after, /*verifies=*/false, count).status());
  }
  return {};
}

Status ShardCopier::verify_page(std::optional<std::string>& after, uint64_t& count) {
  DRUMLIN_ASSIGN(after, compare_page(std::string(*after), /*verifies=*/true, count));
  return {};
}

// Returns the name after which the comparison goes on.
Result<std::optional<std::string>> ShardCopier::compare_page(const std::string& after,
                                                             bool verifies, uint64_t& count) {
  const uint32_t limit = s_.c.runtime.buggify("site.small_pages", kComparedAtOnce, 1U, 4U);
  DRUMLIN_ASSIGN(const auto ours,
                 s_.c.ask<shard::ItemList>(shard_, shard::ListItems{after, limit}));
  shard::CompareItems request{{}, after, ours.last, {}, {}, page_bytes(), !verifies};
  Page page;
  shard::SitePage& theirs = page.content;
  theirs.differs = true;
  if (!differed_ && !ours.hashes.empty()) {
    request.sum = 0;
    for (const auto& [name, hash] : ours.hashes)
      *request.sum += hash;
    DRUMLIN_ASSIGN(theirs, ask_primary(request, page.bytes));
    theirs.matched.assign(ours.hashes.size(), 1);
  }
  if (theirs.differs) {
    request.sum.reset();
    for (const auto& [name, hash] : ours.hashes)
      request.hashes.push_back(hash);
    DRUMLIN_ASSIGN(theirs, ask_primary(std::move(request), page.bytes));
  }
  if (theirs.matched.size() != ours.hashes.size() || (theirs.more && theirs.last <= after))
    return Status(Code::kCorrupt, "a malformed answer of the primary");
  std::set<std::string> sent;
  for (const SiteItem& item : theirs.items)
    sent.insert(item.name);
  count += sent.size();
  for (size_t i = 0; i < ours.hashes.size(); ++i) {
    const std::string& name = ours.hashes[i].first;
    if (theirs.more && name > theirs.last) break;
    count += static_cast<uint64_t>(theirs.matched[i] != 0);
    if (theirs.matched[i] == 0 && !sent.contains(name))
      theirs.items.push_back({name, std::nullopt, s_.c.now()});
  }
  for (SiteItem& item : theirs.items) {
    item.announced = theirs.announced;
    // A value has no ETag, and a move keeps its date, so only the same write proves equal bytes.
    item.fresh = shard::is_namespace(item.bucket);
  }
  std::ranges::reverse(theirs.items);  // an append needs the older version that it extends
  differed_ = !theirs.items.empty();
  const auto goes_on = theirs.more ? std::optional(theirs.last) : std::nullopt;
  shard::CopyProgress next = progress_;
  next.horizon.raise_to(theirs.at);
  if (!verifies) next.scan = goes_on;
  if (!verifies && after.empty()) next.cursor = theirs.at;
  if (differed_ || (!verifies && (!goes_on || ++unsaved_pages_ >= kPagesBetweenSaves))) {
    DRUMLIN_TRY(stage(page, std::move(next), verifies).status());
  } else {
    progress_ = std::move(next);
  }
  return goes_on;
}

Result<bool> ShardCopier::stage_up_to(const shard::Cut& cut) {
  if (progress_.scan) return false;
  const shard::Cut::Shard& goal = cut.shards[shard_];
  const bool same_era = goal.at.base == progress_.cursor.base;
  // In another era only the primary can tell whether its log has gone back.
  if (same_era && progress_.horizon.index > goal.at.index) return false;
  if (same_era && !goal.open && goal.newest <= progress_.cursor.index) return true;
  shard::ReadSiteFeed read{{}, progress_.cursor.index, goal.at, {}, 0};
  if (goal.open) read.cut = cut.indexes();
  const bool reachable = progress_.horizon.index <= goal.at.index;
  Duration waited{};
  for (bool exact = true;;) {
    read.max_bytes = page_bytes();
    Page page;
    DRUMLIN_ASSIGN(page.content, ask_primary(read, page.bytes));
    const shard::SitePage& found = page.content;
    if (found.state == State::kGap) {
      s_.c.runtime.probe("site.gap");
      DRUMLIN_TRY(begin_comparison());
      return false;
    }
    if (!reachable) return false;
    shard::CopyProgress next = progress_;
    next.horizon.raise_to(found.through);
    // Entries beyond the cut are read again, because only some of them belong to it.
    next.cursor = found.through.index < goal.at.index ? found.through : goal.at;
    if (found.through.index > goal.at.index && !found.items.empty())
      s_.c.runtime.probe("site.read_beyond_cut");
    read.after = found.through.index;
    if (!found.items.empty() || !found.uploaded.empty() || !found.dropped.empty() ||
        next.cursor != progress_.cursor) {
      DRUMLIN_ASSIGN(const bool whole, stage(page, std::move(next), /*verifies=*/false));
      exact = exact && whole;
    }
    if (!found.more) return exact;
    if (!found.waiting) continue;
    if ((waited += kTransactionPoll) > kTransactionTimeout)
      return Status(Code::kUnavailable, "a transaction in shard " + std::to_string(shard_) +
                                            " of the primary does not end");
    if (!s_.wait_for(kTransactionPoll))
      return Status(Code::kCancelled, "the role of this site has changed");
  }
}

// Returns false if a version was left out, because the primary has deleted its body. A later entry
// has replaced that version, so the horizon is raised to include that entry.
Result<bool> ShardCopier::stage(Page& page, shard::CopyProgress next, bool verifies) {
  std::vector<SiteItem>& items = page.content.items;
  bool whole = std::erase_if(items, [](const SiteItem& item) {
                 return item.body == SiteItem::Body::kGone;
               }) == 0;
  if (!whole) next.horizon.raise_to(page.content.at);
  Status unreadable;  // the shard will say which item lacks a body
  DRUMLIN_TRY(bodies_.copy_missing(shard_, items, page.content.uploaded, unreadable));
  for (bool fetched = false;;) {
    has_staged_ = has_staged_ || !items.empty();
    // Even a command that stages nothing stores the horizon.
    progress_.horizon = next.horizon;
    DRUMLIN_ASSIGN(const shard::Reply reply,
                   write({s_.revision(), items, page.content.dropped, next, verifies}));
    if (reply.version >= items.size()) break;
    if (fetched && reply.version == 0)
      return Status(Code::kUnavailable, "shard " + std::to_string(shard_) + " has lost a copy");
    items.erase(items.begin(), items.begin() + static_cast<std::ptrdiff_t>(reply.version));
    DRUMLIN_ASSIGN(fetched, fetch_body(items.front(), page, next));
    if (!fetched) {
      // Its parts may live on in the next version, so the primary would not call them dropped.
      for (const shard::SourcePart& source : items.front().parts)
        page.content.dropped.push_back(source.part.body);
      items.erase(items.begin());
    }
    whole = whole && fetched;
  }
  s_.c.runtime.probe("site.staged");
  if (!whole) s_.c.runtime.probe("site.body_gone");
  progress_ = std::move(next);
  unsaved_pages_ = 0;
  return whole;
}

// Returns false if the version has been replaced, and its body cannot be read any more.
Result<bool> ShardCopier::fetch_body(SiteItem& item, Page& page, shard::CopyProgress& next) {
  s_.c.runtime.probe("site.body_fetched_apart");
  const auto unreadable = [&](const Status& why) {
    return Status(Code::kFailedPrecondition,
                  "the primary cannot read " + shard::describe_item(item.name, item.bucket) + " (" +
                      why.message() + "): repair or delete it there");
  };
  // The second round tells a body that was deleted meanwhile from one that is lost.
  Status failed;
  for (;;) {
    auto found = ask_primary(shard::FetchBody{{}, item.name, item.value.value_or("")}, page.bytes);
    if (found.is(Code::kCorrupt)) return unreadable(found.status());
    if (!found.ok())
      return found.status().with_context(shard::describe_item(item.name, item.bucket));
    if (found->items.size() != 1) return Status(Code::kUnavailable, "the primary has changed");
    if (found->items[0].body == SiteItem::Body::kGone || (!failed.ok() && !found->current)) {
      next.horizon.raise_to(found->at);
      return false;
    }
    if (!failed.ok()) return unreadable(failed);
    item.body = found->items[0].body;
    item.bytes = found->items[0].bytes;
    item.parts = std::move(found->items[0].parts);
    item.extends.reset();
    DRUMLIN_TRY(bodies_.copy_missing(shard_, {item}, {}, failed));
    if (failed.ok()) return true;
  }
}

Status ShardCopier::publish(bool quiet, shard::Verification& verification) {
  for (std::string after; has_staged_;) {
    const uint32_t rows = s_.c.runtime.buggify("site.small_publications", UINT32_MAX, 1U, 3U);
    DRUMLIN_ASSIGN(const shard::Reply reply,
                   s_.write(shard_, shard::Publish{s_.revision(), after, quiet, rows}));
    DRUMLIN_ASSIGN(shard::Published done,
                   decode_value<shard::Published>(reply.message, "reply of a shard"));
    s_.c.runtime.probe("site.rows_published");
    after = std::move(done.last);
    has_staged_ = reply.detail == shard::Detail::kCut;
    verification.differences += done.differences;
    if (done.differences > 0 && verification.examples.size() < kMaxExamples)
      verification.examples.push_back(std::move(done.example));
  }
  return {};
}

Status ShardCopier::drop_staged() {
  for (;;) {
    DRUMLIN_ASSIGN(const shard::Reply reply, s_.write(shard_, shard::DropStaged{s_.revision()}));
    if (reply.detail != shard::Detail::kCut) return {};
  }
}

}  // namespace drumlin::site
