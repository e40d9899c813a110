// LifecycleRound: root fills a bucket with versions, delete markers and open uploads, gives it
// random lifecycle rules (docs/S3.md), and watches them work. Violations ("lifecycle"): a version
// or upload that no rule covers is deleted, an upload is aborted early, or a list has an item that
// was never written. All that is due must be deleted in the end.
//
// Each version is imported with a date long ago, or is too new for any rule. So the final state
// does not depend on when, or in how many walks, the rules are applied.
//
// At last, in a second bucket, it deletes a kept version or a rule in the middle of a walk.
#pragma once

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "sim/plan/plan.h"
#include "sim/workload/rounds/round.h"

namespace drumlin::sim {

class LifecycleRound final : public Round {
 public:
  LifecycleRound(const Plan& plan, uint32_t number, Rng& rng);

  bool step(RoundClient& client) override;
  // False while something that is due is still there.
  bool compare_all(RoundClient& client) override;

 private:
  struct Version {
    std::string id;
    bool marker = false;
    bool old = false;
    bool tagged = false;
    bool large = false;
    bool held = false;
  };
  using Versions = std::vector<Version>;  // the latest is last
  struct Filter {
    std::string prefix;
    bool needs_tag = false;
    bool needs_size = false;

    bool fits(const std::string& key, const Version& version) const;
    std::string xml() const;
  };
  // The lines of ListObjectVersions before the rules have done anything, and after all.
  struct Lines {
    std::vector<std::string> possible;
    std::vector<std::string> final;
  };

  static Filter draw_filter(Rng& rng);
  void prepare(RoundClient& client);
  void write(RoundClient& client);
  bool set_rules(RoundClient& client, bool for_versions);
  void add_lines(const std::string& key, Versions versions, Lines& lines) const;
  // Both return whether the state is the final one.
  bool compare_versions(RoundClient& client);
  bool compare_uploads(RoundClient& client);

  const std::string bucket_;  // "/NAME"
  const bool has_uploads_;
  const bool versioned_;
  const bool has_lock_;
  const Filter expiring_;            // current objects
  const Filter noncurrent_;          // older versions...
  const uint64_t keeps_;             // ...but not this many of the newest
  const std::string marker_prefix_;  // lone delete markers
  enum class Phase : uint8_t { kNew, kFilling, kExpiring, kDone } phase_ = Phase::kNew;
  uint32_t writes_ = 0;
  std::map<std::string, Versions> keys_;
  std::map<std::string, Instant> uploads_;  // by key: when it was asked for
};

}  // namespace drumlin::sim
