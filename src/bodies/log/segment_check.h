// SegmentCheck: finds the segments that are missing, too short or unreadable, and the keys of the
// values that are lost with them. See kv::Upkeep::check_files().
//
// A pass compares one listing of the directory with the summaries. It reads the rows of a segment
// only if these two differ, or if the summary has no end yet: usually that of the two files that
// were growing when the node stopped. Only rows prove a fault, since the cleaner may remove a file
// at any time. A file that has returned is used again.
#pragma once

#include <cstdint>
#include <deque>
#include <optional>
#include <set>
#include <string>

#include "bodies/api/values.h"
#include "bodies/log/segments.h"
#include "bodies/log/summaries.h"

namespace drumlin::bodies {

class SegmentCheck {
 public:
  // The references must outlive it.
  SegmentCheck(Segments& segments, Summaries& summaries)
      : segments_(segments), summaries_(summaries) {}

  // Blocks. For one thread at a time.
  Result<kv::FileFindings> step(bool begins, Values::Rows& rows);

 private:
  struct Suspect {
    Summaries::ExpectedFile expected;
    std::optional<DirEntry> file;
    std::string from = {};  // where the scan of its rows continues
    uint64_t end = 0;       // of the last value so far; 0: there was none
    bool faulty = false;
  };
  Status find_suspects(Values::Rows& rows);
  Status scan_some(Values::Rows& rows, kv::FileFindings& out);

  Segments& segments_;
  Summaries& summaries_;
  std::deque<Suspect> suspects_;
  std::set<uint32_t> differing_;  // from their summaries, in the last listing
};

}  // namespace drumlin::bodies
