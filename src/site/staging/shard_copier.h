// ShardCopier: stages, in one shard of the standby, what the same shard of the primary has.
//
// A comparison sees each page at another time. The feed from before its first page then corrects
// all that has changed since, so the staged rows are exact at any cut after the last page: the
// horizon.
#pragma once

#include <deque>
#include <optional>
#include <string>

#include "site/staging/body_copier.h"

namespace drumlin::site {

class ShardCopier {
 public:
  ShardCopier(Session& session, BodyCopier& bodies, uint32_t shard, const shard::CopyState& stored)
      : s_(session),
        bodies_(bodies),
        shard_(shard),
        progress_(stored.progress),
        steps_(stored.steps),
        has_staged_(stored.staged > 0) {}

  const shard::CopyProgress& progress() const { return progress_; }
  bool has_staged() const { return has_staged_; }
  bool has_other_history() const { return other_history_; }

  // All of the following yield. kFailedPrecondition: an operator must act.

  // Completes the comparison, if one is due.
  Status compare();
  // Compares the page after that name, for `site verify`. Advances the name; nullopt at the end.
  // Adds the number of items to `count`.
  Status verify_page(std::optional<std::string>& after, uint64_t& count);
  // Returns whether the staged rows are those of the cut. If not, a later cut is needed.
  Result<bool> stage_up_to(const shard::Cut& cut);
  // Applies all staged rows, and adds the differences that verify_page() has found.
  Status publish(bool quiet, shard::Verification& verification);
  Status drop_staged();

 private:
  // The items point into `bytes`.
  struct Page {
    std::deque<std::string> bytes;
    shard::SitePage content;
  };
  template <typename Query>
  Result<shard::SitePage> ask_primary(Query query, std::deque<std::string>& bytes);
  Result<shard::Reply> write(shard::Stage command);
  Status begin_comparison();
  Result<std::optional<std::string>> compare_page(const std::string& after, bool verifies,
                                                  uint64_t& count);
  Result<bool> stage(Page& page, shard::CopyProgress next, bool verifies);
  Result<bool> fetch_body(shard::SiteItem& item, Page& page, shard::CopyProgress& next);
  uint64_t page_bytes() const;

  Session& s_;
  BodyCopier& bodies_;
  const uint32_t shard_;
  // At least what the shard has stored. What is lost of it is only done again.
  shard::CopyProgress progress_;
  uint64_t steps_;  // as in CopyState
  bool has_staged_;
  bool differed_ = false;  // the last page did, so the next one probably will
  bool other_history_ = false;
  uint32_t unsaved_pages_ = 0;
};

}  // namespace drumlin::site
