// How the contents of a shard travel from a primary to its standby.
//
// An item is the unit of copying: a version of an object, a bucket's row in a partition, or a row
// of the catalogue (items.h). What a site derives or decides for itself is no item: usage, index
// entries, the places of bodies, and the registry. Events travel as items too (events.h), but are
// not compared.
//
//   primary   ReadSiteFeed: the items that entries have changed    CompareItems: those that differ
//   standby   BeginCopy, KeepCopy: large bodies --> Stage --> staged rows --> Publish
//
// An item says what its name has now, and not how that came about. So staging one again, or staging
// the feed over a scan that saw later states, ends in the state after the feed's last entry.
#pragma once

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "shard/large/types.h"
#include "shard/site/record.h"

namespace drumlin::shard {

// A large body of the primary.
struct SourcePart {
  ObjectPart part;
  uint64_t stored_bytes = 0;
  uint64_t digest = 0;  // digest_of() it: a primary that goes back in time uses numbers again
  void fields(auto& a) { a(part, stored_bytes, digest); }
};
uint64_t digest_of(const LargeBody& body);

// The version whose parts come before those of an object that was appended to.
struct AppendBase {
  uint64_t id = 0;
  uint64_t content = 0;  // content_of() it
  void fields(auto& a) { a(id, content); }
};

struct SiteItem {
  enum class Body : uint8_t {
    kLeftOut = 0,
    kAttached = 1,  // in `bytes` or `parts`
    kGone = 2,      // a later entry has replaced the version, and its body is deleted
  };
  std::string name;
  std::optional<std::string> value;  // nullopt: deleted
  WallTime time{};                   // of its entry
  // The next three are of versions in the feed.
  bool fresh = false;   // its entry has made the body; in a comparison: it may have
  uint64_t former = 0;  // otherwise: content_of() the version before that entry
  std::optional<AppendBase> extends = {};
  // Queries add the rest.
  std::string bucket = {};
  Body body = Body::kLeftOut;
  std::string_view bytes = {};  // not owned: of the answer, or of the command
  std::vector<SourcePart> parts = {};
  // Of a row of users in the feed: the value that its entry has replaced; empty if there was none.
  std::optional<std::string> before = {};
  bool announced = false;  // its events are items too, so the standby derives none
  void fields(auto& a) {
    a(name, value, time, fresh, former, extends, bucket, body, bytes, parts);
    a.added(1, before, kSiteRights);
    a.added(2, announced, kEventOrigins);
  }
};
constexpr bool is_valid(SiteItem::Body body) {
  return body <= SiteItem::Body::kGone;
}

// -- Queries of the primary's shards. Each is answered with a SitePage.

// Who asks.
struct SiteReader {
  uint64_t epoch = 0;
  LogMark horizon;  // as in CopyProgress
  void fields(auto& a) { a(epoch, horizon); }
};

struct SitePage {
  enum class State : uint8_t {
    kOk = 0,
    kNotPrimary = 1,    // of that epoch, or not yet
    kGap = 2,           // the feed does not reach back so far
    kOtherHistory = 3,  // the shard may have lost something that the reader has
  };
  State state = State::kOk;
  LogMark at;  // the entry after which it was read
  std::vector<SiteItem> items;
  bool more = false;
  // ReadSiteFeed:
  LogMark through;
  bool waiting = false;              // `more` must wait for a transaction to end
  std::vector<SourcePart> uploaded;  // of unfinished uploads, to be copied ahead of their objects
  std::vector<uint64_t> dropped;     // numbers of large bodies that are gone
  // CompareItems, and ListLost without the feed:
  std::string last;        // the page covers the names up to this one, if there are `more`
  bool differs = false;    // `sum` is another, and nothing else is answered
  std::string matched;     // for each of `hashes`: 1 if the primary has that item, else 0
  bool announced = false;  // as in SiteItem, for all differences
  // FetchBody:
  bool current = false;  // the body is still that of the version
  void fields(auto& a) {
    a(state, at, items, more, through, waiting, uploaded, dropped, last, differs, matched, current);
    a.added(1, announced);
  }
};
constexpr bool is_valid(SitePage::State state) {
  return state <= SitePage::State::kOtherHistory;
}

// The changes after an entry that belong to a cut, in the order of the log.
struct ReadSiteFeed {
  SiteReader reader;
  uint64_t after = 0;
  LogMark until;
  std::vector<uint64_t> cut;  // Cut::indexes(), if a transaction was open at `until`
  uint64_t max_bytes = 0;     // the last entry may exceed it
  void fields(auto& a) { a(reader, after, until, cut, max_bytes); }
};

// The items with names in (after, until] that the reader lacks. An empty `until` is no bound.
struct CompareItems {
  SiteReader reader;
  std::string after;
  std::string until;
  std::optional<uint64_t> sum;   // of the hashes of the reader's items: only asks if all are equal
  std::vector<uint64_t> hashes;  // else each of them
  uint64_t max_bytes = 0;
  bool with_events = false;  // those that consumers await come after the last item
  void fields(auto& a) {
    a(reader, after, until, sum, hashes, max_bytes);
    a.added(1, with_events);
  }
};

// The whole body of a version, as the only item.
struct FetchBody {
  SiteReader reader;
  std::string name;
  std::string value;
  void fields(auto& a) { a(reader, name, value); }
};

// -- Queries by which a site gets a lost body from the other. They work in every role.

// Where a body lies, in terms that are equal at both sites.
struct BodyPlace {
  std::string name;      // of the version's item
  uint64_t content = 0;  // content_of() it
  uint32_t part = 0;     // its position among the version's parts
  void fields(auto& a) { a(name, content, part); }
};
// A page of the bodies of all versions.
struct LocateBodies {
  std::string after;  // LocatedBodies::last
  void fields(auto& a) { a(after); }
};
struct LocatedBodies {
  struct Each {
    BodyId body;  // inline or large
    BodyPlace place;
    void fields(auto& a) { a(body, place); }
  };
  std::vector<Each> each;
  std::string last;  // empty: no page follows
  void fields(auto& a) { a(each, last); }
};
struct FindPart {
  BodyPlace place;
  void fields(auto& a) { a(place); }
};
// Both are empty if the shard has no such version.
struct FoundPart {
  std::string bytes;  // of an inline body
  std::optional<SourcePart> large;
  void fields(auto& a) { a(bytes, large); }
};

// At a fenced site: the changes that do not belong to the cut, without bodies. If the feed has a
// gap, or the cut is of another history, the state is kGap, and the items are the versions that are
// later than the cut.
struct ListLost {
  Cut::Shard kept;
  std::vector<uint64_t> cut;
  uint64_t after = 0;  // SitePage::through
  std::string last;    // SitePage::last
  uint32_t limit = 0;
  void fields(auto& a) { a(kept, cut, after, last, limit); }
};

// Removes the feed up to `through`, and beyond that while it has more than `max_bytes`. kCut: there
// is more to remove.
struct TrimSiteFeed {
  static constexpr CommandTraits kTraits{"TrimSiteFeed",  kSites,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t through = 0;
  uint64_t saved = 0;  // as in SiteFeedState
  uint64_t max_bytes = UINT64_MAX;
  void fields(auto& a) { a(through, saved, max_bytes); }
};

// -- The standby's shards. Its commands get kAborted unless the shard is a standby at `revision`.

// Query: a page of items, as they will be once the staged rows are published.
struct ListItems {
  std::string after;
  uint32_t limit = 0;
  void fields(auto& a) { a(after, limit); }
};
struct ItemList {
  std::vector<std::pair<std::string, uint64_t>> hashes;  // ascending by name
  std::string last;  // the page covers the names up to this one; empty: all that follow
  void fields(auto& a) { a(hashes, last); }
};

// Query: which of these large bodies must be copied before the items can be staged.
struct FindCopies {
  std::vector<SiteItem> items;
  std::vector<SourcePart> uploaded;
  void fields(auto& a) { a(items, uploaded); }
};
struct MissingCopies {
  std::vector<uint64_t> bodies;  // their numbers at the primary
  void fields(auto& a) { a(bodies); }
};

// As BeginBody.
struct BeginCopy {
  static constexpr CommandTraits kTraits{"BeginCopy",      kSites,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kAlways, LargeBodies::kNone};
  uint64_t revision = 0;
  uint64_t node = 0;
  uint64_t boot = 0;
  void fields(auto& a) { a(revision, node, boot); }
};
// Keeps a draft as the copy of a large body of the primary, until an item takes it. kNotFound: the
// draft is gone.
struct KeepCopy {
  static constexpr CommandTraits kTraits{"KeepCopy",       kSites,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kAlways, LargeBodies::kNamed};
  uint64_t revision = 0;
  uint64_t source = 0;
  LargeBody large;
  void fields(auto& a) { a(revision, source, large); }
};

// Stages the items in order, up to the first whose body the shard lacks. Reply::version is the
// number of staged ones. Of `progress` only the horizon is stored unless these are all.
// kInvalidArgument: an item is malformed.
struct Stage {
  static constexpr CommandTraits kTraits{"Stage",          kSites,           Locking::kNone,
                                         SpaceUse::kGrows, Syncing::kAlways, LargeBodies::kNone};
  uint64_t revision = 0;
  std::vector<SiteItem> items;
  std::vector<uint64_t> dropped;  // as in SitePage
  CopyProgress progress;
  bool verifies = false;  // the items count as differences, unless the feed has them too
  uint64_t step = 0;      // kAborted unless it is CopyState::steps
  void fields(auto& a) { a(revision, items, dropped, progress, verifies, step); }
};

// Applies some staged rows. Reply::message is an encoded Published. kCut: there are more.
struct Publish {
  static constexpr CommandTraits kTraits{"Publish",       kSites,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t revision = 0;
  std::string after;   // Published::last
  bool quiet = false;  // makes no events: the items are no changes, but the first contents
  uint32_t rows = 0;   // about so many; at least 1
  void fields(auto& a) { a(revision, after, quiet, rows); }
};
struct Published {
  std::string last;
  uint64_t differences = 0;  // see Stage::verifies
  std::string example;
  void fields(auto& a) { a(last, differences, example); }
};

// Deletes some staged rows and copies. kCut: there are more.
struct DropStaged {
  static constexpr CommandTraits kTraits{"DropStaged",    kSites,           Locking::kNone,
                                         SpaceUse::kNone, Syncing::kAlways, LargeBodies::kNone};
  uint64_t revision = 0;
  void fields(auto& a) { a(revision); }
};

}  // namespace drumlin::shard
