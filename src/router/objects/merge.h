// Page: merges the listings of a bucket's partitions into one page. Without I/O.
//
// Keys are distributed over partitions by their hash, so a page needs about the same number from
// each: every partition is first asked for quota() items, not for a whole page. If the items of a
// partition run out before the page is full, it is asked for more (wants()); that is rare. The
// second answer may show a later state, as answers of different partitions do anyway.
#pragma once

#include <cstddef>
#include <optional>
#include <string_view>
#include <vector>

#include "shard/types.h"
#include "store/objects.h"

namespace drumlin::router {

class Page {
 public:
  // `grouped`: with common prefixes, which several partitions may share.
  // `costly`: items have values, so fewer are requested in reserve.
  Page(size_t partitions, size_t limit, bool grouped, bool descending = false, bool costly = false);

  // Number of items to request from a partition, at first and later.
  size_t quota() const { return quota_; }
  size_t refill() const { return costly_ ? quota_ : limit_ + 1; }

  // Adds the next items of a partition, in the order of the page and after its earlier ones. `more`:
  // further items may follow. The page shares their `texts`. REQUIRES: items, or no `more`.
  void add(size_t partition, std::vector<shard::ListedKey> items, bool more, const Arena& texts);
  // The partition has given nothing yet.
  void forget(size_t partition);
  // A partition whose further items are needed to complete the page, if there is one. REQUIRES:
  // each partition has added its first items.
  std::optional<size_t> wants();
  // The last item that the partition added. REQUIRES: there is one.
  const shard::ListedKey& last_of(size_t partition) const { return parts_[partition].items.back(); }

  // Returns the page. A common prefix of several partitions is listed once. REQUIRES: !wants().
  store::Listing take() &&;

 private:
  struct Part {
    std::vector<shard::ListedKey> items;
    bool more = false;  // further items may follow
    Arena texts;
  };
  struct Place {
    size_t part = 0;
    size_t at = 0;
    std::string_view key = {};  // of that item
  };
  // The progress of wants(), which continues after a partition has added what was wanted.
  struct Merge {
    std::vector<Place> merged;
    std::vector<Place> heads;    // a heap of the parts' next items
    std::vector<Place> missing;  // next items that are not in the heap yet
  };
  const shard::ListedKey& item(const Place& place) const {
    return parts_[place.part].items[place.at];
  }

  size_t limit_;
  bool descending_;
  bool costly_;
  size_t quota_;
  std::vector<Part> parts_;
  std::optional<Merge> merge_;
};

}  // namespace drumlin::router
