#include "backup/range_replay.h"

#include <algorithm>
#include <optional>
#include <string>

#include "backup/replay.h"

namespace drumlin::backup {
namespace {

constexpr size_t kMaxReadings = 16;
constexpr size_t kVersionsPerRequest = 64;  // reading a page costs as much as decoding these

class PageIndex {
 public:
  // No effect for a page that is known. REQUIRES: all earlier ones are.
  void add(size_t number, const Page& page) {
    if (number < spans_.size()) return;
    Span& span = spans_.emplace_back();
    if (page.versions.empty()) return;
    span.first = page.versions.front().version.key;
    for (const SavedVersion& each : page.versions) {
      span.first = std::min(span.first, each.version.key);
      span.last = std::max(span.last, each.version.key);
    }
    if (span.first < highest_) unsorted_ += page.versions.size() + kVersionsPerRequest;
    highest_ = std::max(highest_, span.last);
  }

  bool excludes(size_t number, const std::string& from,
                const std::optional<std::string>& until) const {
    return number < spans_.size() &&
           (spans_[number].last < from || (until && spans_[number].first >= *until));
  }

  // The cost of the pages that every pass may have to read, in versions.
  size_t unsorted() const { return unsorted_; }

 private:
  struct Span {
    std::string first;
    std::string last;
  };
  std::vector<Span> spans_;
  std::string highest_;
  size_t unsorted_ = 0;
};

}  // namespace

Status RangeReplay::run(const Visit& visit) const {
  PageIndex index;
  for (std::string from;;) {
    Replay replay;
    std::optional<std::string> until;  // only falls, so each key before it has got all its changes
    for (size_t number = 0; number < pages; ++number) {
      if (index.excludes(number, from, until)) continue;
      DRUMLIN_ASSIGN(Page page, read(number));
      index.add(number, page);
      for (SavedVersion& change : page.versions) {
        const std::string& key = change.version.key;
        if (key >= from && (!until || key < *until)) replay.apply(std::move(change));
      }
      while (replay.size() > std::max(min_versions, index.unsorted() / kMaxReadings)) {
        auto dropped = replay.drop_last_key();
        if (!dropped) break;
        until = std::move(dropped);
      }
    }
    DRUMLIN_TRY(visit(std::move(replay).take()));
    if (!until) return {};
    from = std::move(*until);
  }
}

}  // namespace drumlin::backup
